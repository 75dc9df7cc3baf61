"""The settings of a cluster in files, read-only mode, and the findings of `caisson doctor`. These tests have their
own cluster, because they compare all of its settings."""
import json
import subprocess

import pytest

import caisson
import command
from caisson import Cluster, expect, wait_until

CONFIG = "/api/v1/config"


@pytest.fixture(scope="module")
def nodes(binary):
    assert binary
    cluster = Cluster(extra="remote_networks: [127.0.0.1]\n")
    wait_until(lambda: cluster.status(1)["level"] >= 6, 30, "all members know the commands")
    yield cluster
    cluster.close()


def put(cluster, path, body, status=200):
    answer = cluster.call(1, f"/api/v1/{path}", "PUT", body)
    assert answer.status == status, answer


@pytest.fixture(scope="module")
def filled(nodes):
    """A cluster with settings of most kinds, created with the usual commands."""
    grant = [{"repositories": "dev/**", "actions": ["pull", "push"]}]
    put(nodes, "users/ann", {"password": "ann's password", "bindings": grant}, 201)
    put(nodes, "robots/ci", {"person": "ann", "bindings": grant}, 201)
    put(nodes, "groups/inner", {"members": ["ann"]})
    put(nodes, "groups/web", {"members": ["group:inner", "ci"], "bindings": grant,
                              "deny": [{"repositories": "dev/secret", "actions": ["pull"]}]})
    put(nodes, "quotas", {"repositories": "dev/**", "max_bytes": 1 << 40})
    put(nodes, "caches", {"repositories": "cache/**", "max_bytes": 1 << 30})
    put(nodes, "retention/builds", {"repositories": ["dev/**"], "keep": {"newest": 100, "within": "90061s"}})
    put(nodes, "settings", {"repositories": "scratch/**", "copies": 2, "write_quorum": 1})
    put(nodes, "gc/settings", {"untagged": "90061s", "repositories": "scratch/**"})
    put(nodes, "gc/settings", {"audit": "400d"})
    put(nodes, "remotes/hub", {"upstream": "http://127.0.0.1:9", "fresh": "90s", "serves": []})
    put(nodes, "virtuals/all", {"members": ["apps", "hub"], "claims": {"apps": ["acme/**"]}, "push": "apps"})
    put(nodes, "signing-keys/hq", {"key": "0123456789abcdef" * 4}, 204)
    put(nodes, "scanners/ci", {}, 204)
    put(nodes, "webhooks/argo", {"url": "http://127.0.0.1:9", "repositories": ["prod/**"], "paused": True})
    put(nodes, "pipelines/shop", {"pipeline": "shop", "stages": [
        {"name": "test", "repos": "shop-test/*", "write": "open"},
        {"name": "prod", "repos": "shop-prod/*", "write": "promotion-only", "from": "test"}]})
    return nodes


def export(cluster, folder):
    command.run(cluster, "config", "export", "--to", str(folder))
    return folder


def listed(cluster, kind):
    return cluster.call(3, CONFIG).json()["settings"][kind]


def write(folder, kind, entries):
    (folder / f"{kind}.yaml").write_text("\n---\n".join(json.dumps({"kind": kind, **entry}) for entry in entries))


def diff(cluster, folder, *more, code=1):
    said = command.run(cluster, "config", "diff", "-f", str(folder), "-o", "json", *more, code=code)
    return json.loads(said)["changes"]


# --- files --------------------------------------------------------------------------------------------------------

def test_what_was_exported_is_no_difference(filled, tmp_path):
    folder = export(filled, tmp_path / "settings")
    assert diff(filled, folder, "--prune", code=0) == []
    assert "already match the files" in command.run(filled, "apply", "-f", str(folder), "--prune")
    assert "\nname: web\n" in (folder / "groups.yaml").read_text()
    assert {"repositories": "scratch/**", "kept": "90061s"} in listed(filled, "untagged")
    texts = "".join(path.read_text() for path in folder.glob("*.yaml"))
    assert "ann's password" not in texts and "hash" not in texts


def test_times_for_the_history(filled, tmp_path):
    assert "between 30d" in command.run(filled, "gc", "update", "--promotions", "29d", "--force", code=64)
    assert "whole cluster" in command.run(filled, "gc", "update", "--audit", "90d", "--repositories", "a", code=64)
    command.run(filled, "gc", "update", "--tag-history", "90d")
    assert "audit trail: 400d\nhistory of tags: 90d\nclosed promotions: forever" in command.run(filled, "gc", "show")
    write(tmp_path, "gc", [{"audit": "9600h"}])
    command.run(filled, "apply", "-f", str(tmp_path))
    assert listed(filled, "history") == [{"audit": "400d", "tag_history": "forever", "promotions": "forever"}]
    assert "setting.removed" in command.run(filled, "audit", "list", "--object", "history tag_history")


def test_drift_shows_and_goes_away(filled, tmp_path):
    folder = export(filled, tmp_path / "settings")
    put(filled, "users/ann", {"bindings": [{"repositories": "by/hand", "actions": ["push"]}]})
    put(filled, "quotas", {"repositories": "dev/**", "max_bytes": 1 << 41})
    changes = diff(filled, folder)
    assert {(change["kind"], change["name"], change["action"]) for change in changes} == {
        ("users", "ann", "change"), ("quotas", "dev/**", "change")}
    quota = next(change for change in changes if change["kind"] == "quotas")
    assert (quota["before"], quota["after"]) == ({"max_bytes": 1 << 41}, {"max_bytes": "1TiB"})
    said = command.run(filled, "apply", "-f", str(folder))
    assert "~ user ann" in said and "2 changes made." in said
    assert diff(filled, folder, code=0) == []
    assert b"by/hand" not in filled.call(3, "/api/v1/users/ann").body
    # The password stayed.
    assert filled.call(2, "/v2/", auth=("ann", "ann's password")).status == 200


def test_new_things_that_need_each_other_come_at_once(filled, tmp_path):
    write(tmp_path, "group", [{"name": "a-outer", "members": ["group:z-inner"]},
                              {"name": "z-inner", "members": ["bob"]}])
    write(tmp_path, "user", [{"name": "bob"}])
    command.run(filled, "apply", "-f", str(tmp_path))
    assert filled.call(2, "/api/v1/groups/a-outer").json()["members"] == ["group:z-inner"]
    entries = filled.call(1, "/api/v1/audit/entries?n=1000").json()["entries"]
    added = [entry for entry in entries if entry.get("object") in ("bob", "a-outer", "z-inner")]
    assert len(added) == 3 and {entry["actor"] for entry in added} == {"admin"}, added


def test_all_or_nothing(filled, tmp_path):
    write(tmp_path, "user", [{"name": "carl"}])
    write(tmp_path, "group", [{"name": "late", "members": ["carl", "nobody-at-all"]}])
    said = command.run(filled, "apply", "-f", str(tmp_path), code=1)
    assert "the group late" in said and "nobody-at-all" in said
    assert filled.call(2, "/api/v1/users/carl").status == 404


def test_prune_removes_what_its_kind_lacks(filled, tmp_path):
    put(filled, "quotas", {"repositories": "old/**", "max_tags": 5})
    write(tmp_path, "quota", [{"name": "dev/**", "max_bytes": 1 << 40}])
    assert diff(filled, tmp_path, code=0) == []
    command.run(filled, "apply", "-f", str(tmp_path), "--prune")
    globs = [quota["repositories"] for quota in filled.call(3, "/api/v1/quotas").json()["quotas"]]
    assert globs == ["cache/**", "dev/**"]  # The size of a cache is a setting of the cache.
    assert filled.call(3, "/api/v1/users/ann").status == 200
    write(tmp_path, "user", [{"name": "ann"}])
    assert "your own account" in command.run(filled, "apply", "-f", str(tmp_path), "--prune", code=4)


def test_a_removed_remote_is_gone_whole(filled, tmp_path):
    put(filled, "remotes/short", {"upstream": "http://127.0.0.1:9", "serves": []})
    (tmp_path / "remote.yaml").write_text(command.run(filled, "remote", "show", "hub", "-o", "yaml"))
    command.run(filled, "apply", "-f", str(tmp_path), "--prune")
    assert filled.call(2, "/api/v1/remotes/short").status == 404
    put(filled, "remotes/short", {"upstream": "http://127.0.0.1:9", "serves": []})  # This name is free.
    expect(filled.call(1, "/api/v1/remotes/short", "DELETE"), 204)


def test_what_somebody_else_changed_meanwhile_stays(filled):
    wanted = {"settings": {"quotas": [{"repositories": "mine/**", "max_tags": 1}]}}
    seen = filled.call(1, CONFIG, "POST", wanted).json()["revision"]
    put(filled, "quotas", {"repositories": "theirs/**", "max_bytes": 1 << 39})
    late = filled.call(2, CONFIG, "POST", {**wanted, "revision": seen})
    assert late.status == 409 and "in the meantime" in late.error()[1], late
    filled.push_image(1, "dev/web", "1.0", "pushes change no settings")
    seen = filled.call(1, CONFIG, "POST", wanted).json()["revision"]
    filled.push_image(1, "dev/web", "1.1", "nor does this one")
    expect(filled.call(3, CONFIG, "POST", {**wanted, "revision": seen}), 200)


@pytest.mark.parametrize("settings, said", [
    ({"quota": []}, "did you mean quotas?"),
    ({"quotas": {}}, "is not a list"),
    ({"quotas": [{"repositories": "a"}]}, "max_bytes"),
    ({"quotas": [{"repositories": "a", "max_tags": 1}] * 2}, "twice"),
    ({"users": [{"name": "ann", "password": "another one"}]}, "password"),
    ({"groups": ["web"]}, "name"),
])
def test_wrong_settings_are_named(filled, settings, said):
    answer = filled.call(1, CONFIG, "POST", {"settings": settings})
    assert answer.status == 400 and said in answer.error()[1], answer


def test_only_administrators_see_all_settings(filled):
    ann = ("ann", "ann's password")
    assert filled.call(1, CONFIG, auth=ann).status == 403
    assert filled.call(1, CONFIG, "POST", {"settings": {}}, auth=ann).status == 403


# --- read-only mode -----------------------------------------------------------------------------------------------

def test_read_only_refuses_changes_with_its_text(nodes):
    digest = nodes.push_image(1, "still/web", "1.0", "before")
    command.run(nodes, "read-only", "create", "still/**", "--reason", "back at 9")
    try:
        nodes.wait_same_state()  # A node that is behind would open the upload, and refuse its end.
        for node in (1, 2, 3):
            start = nodes.call(node, "/v2/still/web/blobs/uploads/", "POST", b"")
            assert start.status == 403 and "back at 9" in start.error()[1], start
            gone = nodes.call(node, "/v2/still/web/manifests/1.0", "DELETE")
            assert gone.status == 403 and "back at 9" in gone.error()[1], gone
            assert nodes.call(node, f"/v2/still/web/manifests/{digest}").status == 200
        nodes.push_image(2, "moving/web", "1.0", "elsewhere")
        assert "back at 9" in command.run(nodes, "read-only", "list")
        assert "still/**" in command.run(nodes, "read-only", "list")
    finally:
        command.run(nodes, "read-only", "delete", "still/**")
    nodes.push_image(3, "still/web", "1.1", "after")
    assert "nothing is read-only" in command.run(nodes, "read-only", "list")


# --- doctor -------------------------------------------------------------------------------------------------------

def doctor(cluster, *arguments):
    """Returns the exit code and the output."""
    done = subprocess.run([caisson.BINARY, "doctor", "-o", "json", *arguments], env=command.environment(cluster),
                          capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, json.loads(done.stdout)


def test_doctor_looks_at_machine_and_cluster(nodes):
    wait_until(lambda: nodes.status(2)["can_lose_a_node"]["yes"], 60, "a node may go")
    nodes.wait_copies(2, 60)
    _, found = doctor(nodes, "--config", str(nodes.dir / "node-1.yaml"))
    about = {one["about"] for one in found["findings"]}
    assert {"configuration", "node", "disk", "file system", "members"} <= about, found
    assert all(one["level"] == "good" for one in found["findings"] if one["about"] in ("node", "members")), found


def test_doctor_names_a_wrong_key_of_the_configuration(nodes, tmp_path):
    (tmp_path / "wrong.yaml").write_text("data_dri: /srv/caisson\n")
    done = subprocess.run([caisson.BINARY, "doctor", "--config", str(tmp_path / "wrong.yaml")],
                          env=command.environment(nodes), capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 1 and "data_dri" in done.stdout.splitlines()[0], done


def test_doctor_says_what_it_could_not_look_at(nodes):
    environment = {**command.environment(nodes), "CAISSON_PASSWORD": "a wrong one"}
    done = subprocess.run([caisson.BINARY, "doctor", "--server", nodes.url(1)], env=environment,
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 1 and "not checked: the user name or the password" in done.stdout.splitlines()[0], done


def test_doctor_names_a_taken_port_before_a_node_lives_there(nodes, tmp_path):
    """Including a port that only other nodes would use."""
    taken = nodes.url(2).removeprefix("http://")
    (tmp_path / "data").mkdir()
    for keys in ({"listen": taken}, {"listen": "127.0.0.1:0", "raft_listen": taken}):
        (tmp_path / "node.yaml").write_text(json.dumps({"data_dir": str(tmp_path / "data"), **keys}))
        _, found = doctor(nodes, "--config", str(tmp_path / "node.yaml"))
        said = [one["what"] for one in found["findings"] if one["about"] == "ports"]
        assert len(said) == 1 and f"cannot listen on {taken}" in said[0], found
