"""The audit trail: who changed what, from which address, and the value before."""
import json
import re
import subprocess
import uuid

import pytest

import caisson
from accounts import new_user
from command import environment, run

KEYS = ["time", "actor", "from", "action", "object", "before", "after"]


@pytest.fixture(name="name")
def fixture_name():
    return "a" + uuid.uuid4().hex[:8]


def trail(cluster, *arguments, **options):
    return json.loads(run(cluster, "audit", "list", "-o", "json", *arguments, **options))["entries"]


def change_everything(cluster, name):
    """Makes one change of each kind; returns the actions and objects that the trail must contain."""
    repository = f"{name}/web"
    run(cluster, "group", "create", "g" + name, "--grant", f"pull:{name}/**")
    run(cluster, "group", "delete", "g" + name)
    new_user(cluster, "u" + name, ["pull"], f"{name}/**")
    run(cluster, "access", "grant", "u" + name, f"push:{name}/**")
    assert cluster.call(1, f"/api/v1/users/u{name}", "DELETE").status == 204
    run(cluster, "quota", "create", f"{name}/**", "--tags", "7")
    run(cluster, "quota", "delete", f"{name}/**")
    assert cluster.call(3, "/api/v1/join-tokens", "POST", {"ttl_ms": 60000}).status in (200, 201)
    image = cluster.push_image(1, repository, "1.0", name)
    assert cluster.call(2, f"/v2/{repository}/manifests/1.0", "DELETE").status == 202
    assert cluster.call(3, f"/v2/{repository}/manifests/{image}", "DELETE").status == 202
    return [("group.added", "g" + name), ("group.removed", "g" + name), ("user.added", "u" + name),
            ("user.changed", "u" + name), ("user.removed", "u" + name),
            ("quota.added", f"{name}/**"), ("quota.removed", f"{name}/**"),
            ("join-token.added", "join-token"), ("tag.removed", f"{repository}:1.0"),
            ("manifest.removed", f"{repository}@{image}")]


def test_each_change_has_its_entry_on_every_node(cluster, name):
    wanted = change_everything(cluster, name)
    entries = trail(cluster, "--since", "10m")
    found = [entry for entry in entries if (entry["action"], entry["object"]) in wanted and entry["actor"] != "cluster"]
    assert [(entry["action"], entry["object"]) for entry in found
            if name in entry["object"]] == [one for one in wanted if name in one[1]]
    assert {entry["action"] for entry in found} == {action for action, _ in wanted}
    for entry in found:
        assert set(KEYS) <= set(entry)
        assert (entry["actor"], entry["from"]) == ("admin", "127.0.0.1"), entry
    changed = next(entry for entry in found if entry["action"] == "user.changed")
    assert changed["before"]["grants"] == [f"pull:{name}/**"]
    assert any("push" in grant for grant in changed["after"]["grants"])
    texts = [cluster.call(node, "/api/v1/audit/entries?n=1000&object=u" + name).json()["entries"]
             for node in (1, 2, 3)]
    assert texts[0] == texts[1] == texts[2] and len(texts[0]) == 3


def test_filters(cluster, name):
    user = new_user(cluster, "u" + name, ["pull", "push"], f"{name}/**")
    cluster.push_image(1, f"{name}/web", "1.0", name)
    path = f"/v2/{name}/web/manifests/1.0"
    assert cluster.call(2, path, "DELETE", auth=user).status == 202
    by_user = trail(cluster, "--actor", user[0])
    assert [entry["object"] for entry in by_user] == [f"{name}/web:1.0"]
    assert trail(cluster, "--object", f"{name}/web:1.0", "--action", "tag.removed") == by_user
    assert not trail(cluster, "--actor", user[0], "--from", "192.0.2.1")
    assert not trail(cluster, "--actor", user[0], "--since", "2099-01-01T00:00:00Z")
    table = run(cluster, "audit", "list", "--actor", user[0])
    assert table.startswith("ENTRY") and f"{name}/web:1.0" in table
    assert "--since" in run(cluster, "audit", "list", "--since", "yesterday", code=64)
    assert not run(cluster, "audit", "list", "--until", "2001-01-01", "-q")
    assert "--until" in run(cluster, "audit", "list", "--until", "1h", "--follow", code=64)
    assert cluster.call(1, "/api/v1/audit/entries?since=soon").status == 400


def test_robots_and_proxies(cluster, name):
    new_user(cluster, "u" + name, ["pull"], f"{name}/**")
    key = run(cluster, "robot", "create", "r" + name, "--person", "u" + name, "--for", "1d",
              "--grant", f"pull:{name}/**").strip()
    entries = trail(cluster, "--object", "r" + name)
    assert [entry["action"] for entry in entries] == ["user.added", "robot-key.added"]
    assert set(entries[1]["after"]) == {"made", "ends"} and key not in json.dumps(entries)
    # A proxy on the node's machine names its client.
    headers = {"X-Forwarded-For": "198.51.100.1, 192.0.2.9"}
    assert cluster.call(3, f"/api/v1/users/u{name}", "PUT", {"bindings": []},
                        headers).status == 200
    assert [entry["action"] for entry in trail(cluster, "--from", "192.0.2.9")] == ["user.changed"]


def test_trusted_proxies_name_the_client(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="trusted_proxies: [10.1.0.0/16, 'fd00::/8']\n")
    chains = {
        "198.51.100.1, 192.0.2.1": "192.0.2.1",  # The client sent the first address.
        "198.51.100.1, 192.0.2.2, 10.1.2.3": "192.0.2.2",
        "198.51.100.1,192.0.2.3:4711 , fd00::7,10.1.2.3": "192.0.2.3",
        "198.51.100.1, 2001:db8::4, 10.1.2.3": "2001:db8::4",
        "192.0.2.5, 10.2.0.1, 10.1.2.3": "10.2.0.1",  # Not a trusted proxy.
        "192.0.2.6, unknown, 10.1.2.3": "10.1.2.3",
        "192.0.2.7, , 10.1.2.4": "10.1.2.4",
        "10.1.0.1, 10.1.0.2": "10.1.0.1",
        "unknown": "127.0.0.1",
    }
    for i, chain in enumerate(chains):
        answer = cluster.call(1, f"/api/v1/users/u{i}", "PUT", {"password": "12345678", "bindings": []},
                              {"X-Forwarded-For": chain})
        assert answer.status in (200, 201), answer
    entries = cluster.call(1, "/api/v1/audit/entries?action=user.added").json()["entries"]
    seen = {entry["object"]: entry["from"] for entry in entries}
    assert [seen[f"u{i}"] for i in range(len(chains))] == list(chains.values())


def test_a_misspelt_question_is_refused(cluster):
    said = run(cluster, "audit", "list", "--action", "tag.remove", code=64)
    assert "did you mean tag.removed?" in said
    assert " vulnerability webhook (" in run(cluster, "audit", "list", "--action", "everything", code=64)
    assert "192.0.2.7" in run(cluster, "audit", "list", "--from", "node-1", code=64)
    for query in ("action=user.add", "kind=promotion", "from=10.0.0"):
        assert cluster.call(1, f"/api/v1/audit/entries?{query}").status == 400, query
    assert not trail(cluster, "--from", "2001:DB8:0::9")


def test_each_action_may_be_asked_for():
    """The sources write exactly the actions that the trail knows."""
    written = set()
    for part in ("store", "promotion"):
        for path in (caisson.ROOT / part).rglob("*.c"):
            text = path.read_text()
            if "audit_append" in text:
                written.update(re.findall(r'"([a-z-]+\.[a-z-]+)"', text))
    refusals = (caisson.ROOT / "promotion/record/refusal.h").read_text()
    written.update(re.findall(r'#define REFUSED_\w+ +"(.+)"', refusals))
    known = re.findall(r'"([a-z-]+\.[a-z-]+)"',
                       (caisson.ROOT / "store/catalog/audit/kinds.c").read_text())
    assert written and sorted(written) == known


def test_auditors_may_read_it(cluster, name):
    assert trail(cluster, "--since", "1s", auth=new_user(cluster, "a" + name, ["audit"], "**")) \
        is not None
    run(cluster, "audit", "list", auth=new_user(cluster, "p" + name, ["pull"], "**"), code=2)


def test_follow(cluster, name):
    command = [caisson.BINARY, "audit", "list", "--follow", "-o", "json", "--object", "u" + name]
    with subprocess.Popen(command, env=environment(cluster), stdout=subprocess.PIPE,
                          text=True) as follower:
        try:
            new_user(cluster, "u" + name, ["pull"], f"{name}/**")
            first = json.loads(follower.stdout.readline())
            assert cluster.call(3, f"/api/v1/users/u{name}", "DELETE").status == 204
            second = json.loads(follower.stdout.readline())
        finally:
            follower.kill()
    assert [first["action"], second["action"]] == ["user.added", "user.removed"]
    assert second["before"]["grants"] == [f"pull:{name}/**"] and second["after"] is None


@pytest.mark.slow
def test_a_follower_waits_through_an_outage_but_ends_if_the_history_has_changed(binary, name):
    cluster = caisson.Cluster(nodes=2)
    command = [caisson.BINARY, "audit", "list", "--follow", "-o", "json", "--action", "user.added",
               "--object", name, "--server", cluster.url(1)]
    with subprocess.Popen(command, env=environment(cluster), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as follower:
        try:
            new_user(cluster, name, ["pull"], "**")
            assert json.loads(follower.stdout.readline())["object"] == name
            cluster.kill(1)
            cluster.kill(2)
            subprocess.run([caisson.BINARY, "cluster", "recover", "--data-dir", cluster.data_dir(1)], check=True,
                           capture_output=True, timeout=120)
            cluster.restart(1)
            printed, errors = follower.communicate(timeout=60 * caisson.BUSY)
            assert follower.returncode == 1 and not printed and "recovered or restored" in errors, errors
        finally:
            follower.kill()
            cluster.close()
