"""Scheduled mirrors of other registries, and a second site that follows the first. All registries belong to the
tests, on loopback: mocks (tests/support/programs/upstream.py) and other clusters."""
import contextlib
import json
import random
import signal
import time

import pytest

import caisson
from api import put_json
from caches import APP, NODES, Mirror, Mood, Remote, at, numbers
from caisson import Cluster, wait_until
from command import run
from pipelines import ask, new_approver, new_pipeline


@pytest.fixture(scope="module")
def logins(tmp_path_factory):
    return tmp_path_factory.mktemp("logins")


@pytest.fixture(scope="module")
def nodes(binary, logins):
    assert binary
    cluster = Cluster(extra=f"remote_networks: [127.0.0.1]\nremote_credentials: {logins}\n")
    yield cluster
    cluster.close()


@pytest.fixture(autouse=True)
def _mirrors_end_with_their_test(nodes):
    yield
    for mirror in nodes.call(1, "/api/v1/mirrors").json()["mirrors"]:
        assert nodes.call(1, f"/api/v1/mirrors/{mirror['name']}", "DELETE").status == 204


@pytest.fixture
def remote(nodes, hub):
    return Remote(nodes, hub)


# --- images -------------------------------------------------------------------------------------------------------

def test_images_are_there_when_their_registry_is_not(nodes, hub, remote):
    for tag in ("1.1", "1.2", "latest"):
        hub.push(APP, tag, [tag.encode()])
    signature = hub.push(APP, layers=[b"signed"], subject=hub.repository(APP).tags["1.2"])
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP], tags={"newest": 2})
    looks = mirror.settle()
    assert looks[f"{remote.name}/{APP}"]["tags"] == 2, looks
    assert mirror.api().json()["state"]["failed"] == 0
    hub.mood.fail = "close"
    for node in NODES:
        for tag in ("1.1", "1.2"):
            assert remote.digest(tag, node) == hub.repository(APP).tags[tag]
            assert remote.blob(tag.encode(), node).body == tag.encode()
        assert remote.digest(signature, node) == signature
        assert remote.get("manifests/latest", node).status == 503


def test_a_quarantined_layer_holds_back_no_other_tag(nodes, hub, remote):
    """Failures in a row end a look, since the registry may be down. These must not: the repaired image follows."""
    for number in range(5):
        hub.push_index(APP, f"1.{number}", {"linux/amd64": [b"a bad base", b"%d" % number]})
    hub.push_index(APP, "2.0", {"linux/amd64": [b"a repaired base"]})
    run(nodes, "image", "quarantine", caisson.digest_of(b"a bad base"), "--reason", "has a backdoor")
    [look] = Mirror(nodes, remote=remote.name, repositories=[APP]).trouble("has a backdoor")
    assert look["trouble"].startswith("5 failures"), look
    hub.mood.fail = "close"
    assert remote.blob(b"a repaired base", 1).body == b"a repaired base"


@pytest.mark.slow
def test_tags_that_move_and_tags_that_are_deleted(nodes, hub, remote):
    hub.push(APP, "old", [b"soon deleted"])
    old = hub.repository(APP).tags["old"]
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP])
    mirror.settle()
    hub.delete_tag(APP, "old")
    new = hub.push(APP, "1.0", [b"a newer layer"])
    hub.forget()
    mirror.settle()
    assert hub.count("manifest") == 1  # Only the changed image.
    hub.mood.fail = "close"
    assert remote.digest("1.0", 2) == new and remote.blob(b"a newer layer", 3).status == 200
    assert remote.digest("old", 3) == old and remote.blob(b"soon deleted", 2).status == 200


@pytest.mark.slow
def test_a_clean_up_is_no_failure(nodes, hub, remote):
    """It does not delay tags that come after deleted ones in the list, either."""
    for number in range(5):
        hub.push(APP, f"0.{number}", [b"%d" % number])
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP], every="1h")

    def look(tags, last_time):
        """A look shows its tags before it has their images, and its time only at its end."""
        return wait_until(lambda: [one for one in mirror.looks().values()
                                   if one["tags"] == tags and one["time"] != last_time], 60,
                          f"a look finds {tags} tags: {mirror.looks()}")[0]
    first = look(6, None)
    assert first["trouble"] is None
    for number in range(5):
        hub.delete_tag(APP, f"0.{number}")
    new = hub.push(APP, "2.0", [b"two"])
    assert mirror.api("/run", "POST").status == 204
    assert look(7, first["time"])["trouble"] is None
    hub.mood.fail = "close"
    assert remote.digest("2.0", 2) == new


@pytest.mark.long
def test_a_slow_registry_is_waited_for(nodes, hub, remote):
    """Clients get the cached content after less than 3 s."""
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP])
    mirror.settle()
    hub.mood.delay = {"tags": 4}
    new = hub.push(APP, "2.0", [b"two"])
    assert mirror.settle()[f"{remote.name}/{APP}"]["tags"] == 2
    hub.mood = Mood(fail="close")
    assert remote.digest("2.0", 2) == new


@pytest.mark.long
def test_a_tag_that_was_asked_for_too_early_comes_all_the_same(nodes, hub, remote):
    """The cluster remembers for a minute that the registry does not have such a tag."""
    assert remote.get("manifests/2.0").status == 404
    hub.push(APP, "2.0", [b"two"])
    mirror, name = Mirror(nodes, remote=remote.name, repositories=[APP], every="1h"), f"{remote.name}/{APP}"
    wait_until(lambda: mirror.looks()[name]["time"], 60, "the one look within an hour")
    assert mirror.looks()[name]["images"] == 2, mirror.looks()


@pytest.mark.slow
def test_an_image_that_is_kept_out_is_no_failure(nodes, hub, remote):
    bad = hub.push(APP, "2.0", [b"a backdoor"])
    assert remote.api("/drops", "POST", {"digest": bad, "reason": "a backdoor"}).status == 204
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP])
    mirror.settle()
    assert remote.get("manifests/2.0", 2).status in (403, 404) and remote.digest("1.0", 3)


@pytest.mark.slow
def test_only_the_platforms_that_are_named(nodes, hub, remote):
    index, platforms = hub.push_index(APP, "2.0", {"linux/amd64": [b"for amd64"], "linux/arm64": [b"for arm64"]})
    Mirror(nodes, remote=remote.name, repositories=[APP], tags={"match": ["2.*"]},
           platforms=["linux/arm64"]).settle()
    hub.mood.fail = "close"
    assert remote.digest("2.0", 2) == index  # Exactly as in the registry.
    assert remote.digest(platforms["linux/arm64"], 3) and remote.blob(b"for arm64", 2).body == b"for arm64"
    assert remote.get(f"manifests/{platforms['linux/amd64']}").status == 503


@pytest.mark.slow
def test_a_mirror_that_chose_nothing_says_so(nodes, hub, remote):
    hub.push_index("team/db", "17-alpine", {"linux/amd64": [b"for amd64"]})
    for settings, words in (({"repositories": ["taem/**"]}, "taem/** matches no repository"),
                            ({"repositories": ["team/db"], "tags": {"from": 18}}, "none is a version from 18"),
                            ({"repositories": ["team/db"], "platforms": ["linux/amd46"]}, "one of `platforms`"),
                            ({"repositories": ["team/**"], "tags": {"match": ["v*"]}}, "nothing is selected")):
        mirror = Mirror(nodes, remote=remote.name, **settings)
        wait_until(lambda one=mirror: one.api().json()["state"]["failed"], 60, words)
        assert mirror.api().json()["state"]["complete"] is None
        assert words in run(nodes, "mirror", "test", mirror.name, code=1)
    assert f'caisson_mirror_failed{{mirror="{mirror.name}"}} 1' in metrics(nodes, 1)
    assert f"the mirror {mirror.name} chose nothing" in run(nodes, "doctor", code=1)
    mirror.put(remote=remote.name, repositories=["team/**"], tags={"match": ["*-alpine"], "from": "17", "newest": 1})
    wait_until(lambda: mirror.api().json()["state"]["complete"], 60, "the mirror is complete")


def test_a_listed_repository_that_the_registry_hides_is_missing(nodes, hub, remote):
    hub.push("team/db", "1.0")
    hub.mood = Mood(login="token", withheld=("team/db",))
    Mirror(nodes, remote=remote.name, repositories=["team/**"]).trouble("hides it")


def test_tags_are_in_the_order_of_their_images(nodes, hub, remote):
    image = json.loads(hub.repository("team/db").manifests[hub.push("team/db")][1])
    for tag, year in (("a", 2024), ("b", 2022), ("c", 2023)):
        hub.add_manifest("team/db", {**image, "annotations": {
            "org.opencontainers.image.created": f"{year}-01-01T00:00:00Z"}}, tag)
    mirror = Mirror(nodes, remote=remote.name, repositories=["team/db"])
    wait_until(lambda: mirror.api().json()["state"]["complete"], 60, "the mirror is complete")
    listed = nodes.call(1, f"/api/v1/repositories/{remote.name}/team/db/tags").json()["tags"]
    assert [row["tag"] for row in listed] == ["a", "c", "b"]


@pytest.mark.slow
def test_patterns_take_new_repositories_too(nodes, hub, remote):
    for name in ("team/a", "team/b/c", "other/a"):
        hub.push(name, "1.0", [name.encode()])
    mirror = Mirror(nodes, remote=remote.name, repositories=["team/**"])
    assert mirror.settle().keys() == {None, f"{remote.name}/team/a", f"{remote.name}/team/b/c"}
    hub.push("team/new", "1.0", [b"new"])
    assert f"{remote.name}/team/new" in mirror.settle()
    hub.mood.fail = "close"
    assert remote.get("manifests/1.0", repository="team/new").status == 200


@pytest.mark.long
def test_images_of_a_mirror_stay_when_room_is_short(nodes, hub, remote):
    layers = [random.Random(number).randbytes(60_000) for number in range(3)]
    hub.push(APP, "kept", layers[:1])
    Mirror(nodes, remote=remote.name, repositories=[APP], tags={"match": ["kept"]}).settle()
    quota = nodes.call(1, "/api/v1/quotas", "PUT", {"repositories": f"{remote.name}/**", "max_bytes": 150_000})
    assert quota.status == 200, quota
    for number in (1, 2):
        hub.push("vendor/other", str(number), layers[number:number + 1])
        assert remote.get(f"manifests/{number}", repository="vendor/other").status == 200
        assert remote.get(f"blobs/{caisson.digest_of(layers[number])}", repository="vendor/other").status == 200
    hub.mood.fail = "close"
    wait_until(lambda: remote.get("manifests/1", repository="vendor/other").status == 503, 60, "another one has gone")
    assert remote.digest("kept", 2) and remote.blob(layers[0], 3).body == layers[0]


def test_a_running_sync_includes_old_and_new_tags_and_keeps_the_last_result(nodes, hub, remote):
    def look_with(**expected):
        def matches():
            look = mirror.looks()[f"{remote.name}/{APP}"]
            return expected.items() <= look.items() and look
        return wait_until(matches, 60, f"the mirror has {expected}")

    for tag in ("1.0", "1.1", "1.2"):
        hub.push(APP, tag, [tag.encode()])
    hub.mood = Mood(fail={"blob": "wait"})
    settings = {"remote": remote.name, "repositories": [APP], "every": "1h"}
    mirror = Mirror(nodes, **settings, tags={"match": ["1.*"]})
    look_with(tags=3, time=None, complete=None)
    hub.mood = Mood()
    first = look_with(tags=3, images=3, trouble=None)
    for tag in ("1.3", "1.4"):
        hub.push(APP, tag, [tag.encode()])
    hub.mood = Mood(fail={"blob": "wait"})
    mirror.put(**settings, tags={"match": ["1.1", "1.2", "1.3", "1.4"]})
    assert look_with(tags=5) == {**first, "tags": 5}
    hub.mood = Mood()
    assert look_with(tags=4, trouble=None)["complete"] > first["complete"]


@pytest.mark.long
@pytest.mark.parametrize("earlier", [[], ["0"]], ids=["first sync", "later sync"])
def test_new_tags_are_not_evicted_while_their_sync_runs(nodes, hub, remote, earlier):
    """Room for only two of three images must not end as a complete mirror that lacks one."""
    layers = {tag: random.Random(f"{remote.name} {tag}").randbytes(60_000) for tag in "123"}
    quota = nodes.call(1, "/api/v1/quotas", "PUT", {"repositories": f"{remote.name}/**", "max_bytes": 150_000})
    assert quota.status == 200, quota
    for tag, layer in {"0": b"small", **layers}.items():
        hub.push(APP, tag, [layer])
    settings = {"remote": remote.name, "repositories": [APP], "every": "1h"}
    mirror = Mirror(nodes, **settings, tags={"match": earlier or list(layers)})

    def sync_after(last):
        def has_ended():
            look = mirror.looks()[f"{remote.name}/{APP}"]
            return look["time"] != last["time"] and look
        return wait_until(has_ended, 60, "the sync has ended")

    before = {"time": None, "complete": None}
    if earlier:
        before = sync_after(before)
        assert before["complete"], before
        mirror.put(**settings, tags={"match": list(layers)})
    look = sync_after(before)
    assert "caisson quota list" in (look["trouble"] or ""), look
    assert (look["complete"], look["tags"]) == (before["complete"], 3)
    hub.mood.fail = "close"
    assert [remote.blob(layer).body == layer for layer in layers.values()].count(True) == 2


# --- limits and failures ------------------------------------------------------------------------------------------

@pytest.mark.long
def test_a_budget_is_kept(nodes, hub, remote):
    for number in range(5):
        hub.push(APP, f"2.{number}", [b"%d" % number])
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP], budget=3)
    mirror.trouble("budget of 3 pulls")
    wait_until(lambda: mirror.api().json()["state"]["pulls"] >= 3, 60, "all of the budget is used")
    last = mirror.looks()[f"{remote.name}/{APP}"]["time"]
    assert mirror.api("/run", "POST").status == 204
    wait_until(lambda: mirror.looks()[f"{remote.name}/{APP}"]["time"] > last, 30, "one more look")
    assert hub.count("manifest") == 3
    mirror.put(remote=remote.name, repositories=[APP])
    mirror.settle()
    assert hub.count("manifest") == 6


@pytest.mark.long
def test_a_budget_may_end_within_an_image(nodes, hub, remote):
    hub.push_index(APP, "2.0", {"linux/amd64": [b"for amd64"], "linux/arm64": [b"for arm64"]})
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP], tags={"match": ["2.*"]}, budget=2)
    mirror.trouble("budget of 2 pulls")
    wait_until(lambda: mirror.api().json()["state"]["pulls"] == 2, 60, "all of the budget is used")
    assert hub.count("manifest") == 2
    mirror.put(remote=remote.name, repositories=[APP], tags={"match": ["2.*"]})
    mirror.settle()
    assert hub.count("manifest") == 3


@pytest.mark.slow
def test_the_last_pulls_are_for_people(nodes, hub, remote):
    hub.mood.remaining = 100
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP])
    mirror.settle()
    hub.mood.remaining = 15
    hub.push(APP, "2.0", [b"two"])
    hub.forget()
    assert mirror.api("/run", "POST").status == 204
    mirror.trouble("is reserved for clients")
    assert hub.count("manifest") == 0
    assert remote.digest("2.0", 2)
    hub.mood.remaining = 100
    mirror.settle()


@pytest.mark.slow
def test_a_failure_has_a_reason_and_an_end(nodes, hub, remote):
    mirror = Mirror(nodes, remote=remote.name, repositories=[APP, "library/none"])
    mirror.trouble("no such repository")
    wait_until(lambda: mirror.looks()[f"{remote.name}/{APP}"]["complete"], 60, "the other repository is complete")
    assert "no such repository" in run(nodes, "mirror", "test", mirror.name, code=1)
    hub.push("library/none", "1.0")
    hub.mood = Mood(fail=503)
    assert mirror.api("/run", "POST").status == 204
    mirror.trouble("503")
    state = mirror.api().json()["state"]
    assert state["failed"] > 0 and f'caisson_mirror_failed{{mirror="{mirror.name}"}}' in metrics(nodes)
    hub.mood = Mood()
    mirror.settle()
    assert "ok" in run(nodes, "mirror", "test", mirror.name)


@pytest.mark.long
def test_other_nodes_go_on(nodes, hub, remote):
    """Whichever node looks at a repository."""
    layers = {f"library/r{number}": random.Random(number).randbytes(200_000) for number in range(9)}
    for name, layer in layers.items():
        hub.push(name, "1.0", [layer])
    hub.mood.rate = 200_000
    mirror = Mirror(nodes, remote=remote.name, repositories=list(layers))
    wait_until(lambda: hub.count("blob") > 0, 30, "it has begun")
    victim = nodes.leader()
    nodes.kill(victim)
    try:
        left = next(node for node in NODES if node != victim)

        def is_complete():
            with contextlib.suppress(OSError):
                answer = mirror.api(node=left)
                return answer.status == 200 and answer.json()["state"]["complete"]
            return False
        wait_until(is_complete, 120, "the other nodes bring all of it")
        hub.mood = Mood()
        for name, layer in layers.items():
            answer = remote.get(f"blobs/{caisson.digest_of(layer)}", left, repository=name)
            assert answer.status == 200 and answer.body == layer, (name, answer.status)
    finally:
        nodes.start()
        nodes.wait_ready()


@pytest.mark.long
def test_a_quiet_cluster_takes_over_from_a_dead_node(nodes, hub, remote):
    """No request goes to the dead node, so none tells the others that it is gone. With this many repositories, it
    nearly always has some."""
    names = [f"library/r{number}" for number in range(15)]
    for name in names:
        hub.push(name, "1.0")
    mirror = Mirror(nodes, remote=remote.name, repositories=names, tags={"match": ["none"]}, every="1h")

    def wait_for_looks(since):
        wait_until(lambda: all(look["time"] and at(look["time"]) >= since for look in mirror.looks().values()), 20,
                   "a look at each repository")
    wait_for_looks(0)
    nodes.kill(3)
    try:
        nodes.wait_ready([1, 2])
        begin = time.time()
        assert mirror.api("/run", "POST").status == 204
        wait_for_looks(begin)
    finally:
        nodes.start()


@pytest.mark.slow
@pytest.mark.parametrize("fail", ["hang", None])
def test_a_stop_waits_for_no_mirror(hub, fresh_cluster, fail):
    """Neither for a registry that hangs, nor for a long download."""
    cluster = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\ndrain_seconds: 1\n")
    remote = Remote(cluster, hub)
    hub.push("team/large", "1.0", [random.Random(1).randbytes(3_000_000)])
    hub.mood = Mood(fail=fail, rate=50_000)
    Mirror(cluster, remote=remote.name, repositories=[APP, "team/large"])
    Mirror(cluster, remote=remote.name, repositories=["none/**"])
    wait_until(lambda: hub.count("tags") > 1 and hub.count("catalog") > 0 and (fail or hub.count("blob") > 1), 30,
               "all looks have begun")
    begin = time.monotonic()
    cluster.signal(1, signal.SIGTERM)
    assert cluster.wait_exit(1) == 0, cluster.logs()
    caisson.expect_within(begin, 10 * caisson.BUSY)
    cluster.start()
    cluster.wait_ready()


# --- commands -----------------------------------------------------------------------------------------------------

def test_commands(nodes, hub, remote, tmp_path):
    path = tmp_path / "nightly.yaml"
    path.write_text(f"kind: mirror\nname: nightly\nremote: {remote.name}\nrepositories: [{APP}]\n"
                    "tags: {match: ['#.#'], newest: 5}\nplatforms: [linux/amd64]\nevery: 1h\nbudget: 50\n")
    assert "+ mirror nightly" in run(nodes, "apply", "-f", str(path))
    assert "nightly" in run(nodes, "mirror", "list")
    assert "newest" in run(nodes, "mirror", "show", "nightly").lower()
    wait_until(lambda: "complete as of" in run(nodes, "mirror", "test", "nightly"), 60, "the mirror is complete")
    shown = run(nodes, "mirror", "show", "nightly", "-o", "json")
    path.write_text(run(nodes, "mirror", "show", "nightly", "-o", "yaml"))
    assert "already match" in run(nodes, "apply", "-f", str(path))
    again = json.loads(run(nodes, "mirror", "show", "nightly", "-o", "json"))
    assert {**again, "state": None} == {**json.loads(shown), "state": None}
    remote.put(offline=True)
    assert "waits: offline" in run(nodes, "mirror", "list")
    remote.put(offline=False)
    assert "is checking for changes" in run(nodes, "mirror", "run", "nightly")
    assert "caisson mirror delete nightly" in run(nodes, "remote", "delete", remote.name, code=4)
    assert "Deleted the mirror nightly" in run(nodes, "mirror", "delete", "nightly")
    assert "there is no mirror" in run(nodes, "mirror", "test", "nightly", code=1)
    hub.mood.fail = "close"
    assert remote.digest("1.0", 2)


@pytest.mark.parametrize("text, code, words", [
    ("remote: none\nrepositories: [web]\n", 64, "has no name"),
    ("name: x\nremote: none\nrepositories: [web]\n", 1, "there is no remote none"),
    ("name: x\nremote: none\n", 64, "needs repositories"),
    ("name: x\nremote: none\nrepositories: [Web]\n", 64, "neither a repository nor a pattern"),
    ("name: x\nremote: none\nrepositories: [web]\nevery: 1s\n", 64, "at least 5s"),
    ("name: x\nremote: none\nrepositories: [web]\ntags: {latest: 5}\n", 64, "latest"),
    ("name: x\nremote: none\nfollow: http://127.0.0.1:1\nrepositories: [web]\n", 64, "either a remote")])
def test_files_that_are_refused(nodes, tmp_path, text, code, words):
    path = tmp_path / "mirror.yaml"
    path.write_text("kind: mirror\n" + text)
    assert words in run(nodes, "apply", "-f", str(path), code=code)
    assert "x" not in [mirror["name"] for mirror in nodes.call(1, "/api/v1/mirrors").json()["mirrors"]]


# --- a second site ------------------------------------------------------------------------------------------------

def metrics(cluster, node=1):
    return cluster.call(node, "/metrics").body.decode()


def release(cluster, name, tag, approver):
    """Pushes an image, and promotes it to prod with an approval; returns its digest and the promotion's id."""
    digest = cluster.push_image(1, f"dev/{name}/web", tag, f"{name} {tag}")
    assert ask(cluster, 1, name, "dev", "test", tag).status == 200
    waiting = ask(cluster, 1, name, "test", "prod", tag, wait=0)
    assert waiting.status == 202, waiting
    path = f"/api/v1/promotions/{waiting.json()['id']}"
    approved = put_json(cluster, 1, path + "/approvals", {"decision": "approve", "comment": "tested by hand"}, "POST",
                        auth=approver)
    assert approved.status in (200, 202), approved
    assert cluster.call(1, path + "?wait=20").json()["state"] == "committed"
    return digest, waiting.json()["id"]


def login(cluster, logins, name):
    """Creates a login at this cluster that may pull the releases of this name; returns its name among the remote
    credentials."""
    site = f"site{next(numbers)}"
    (logins / site).write_text(":".join(new_approver(cluster, "reader" + name, f"prod/{name}/**")))
    (logins / site).chmod(0o600)
    return site


@pytest.mark.slow
def test_a_second_site(nodes, logins):
    with contextlib.closing(Cluster(nodes=1)) as first:
        name = new_pipeline(first, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
        ann = new_approver(first, "ann" + name, f"prod/{name}/**")
        site = login(first, logins, name)
        digest, promotion = release(first, name, "1.0", ann)
        mirror = Mirror(nodes, follow=first.url(1), credentials=site, repositories=["prod/**"])
        assert mirror.api().json()["remote"] == mirror.name
        mirror.settle()
        second, _ = release(first, name, "1.1", ann)
        wait_until(lambda: nodes.call(2, f"/v2/{mirror.name}/prod/{name}/web/manifests/1.1").status == 200 and
                   nodes.call(2, f"/api/v1/digests/{second}").json()["followed"], 60, "the next release, by itself")
        original = first.call(1, f"/api/v1/promotions/{promotion}/receipt").json()
        key = first.call(1, "/api/v1/signing-key").json()["key"]
    # The first site is lost.
    repository = f"{mirror.name}/prod/{name}/web"
    for node in NODES:
        for tag, wanted in (("1.0", digest), ("1.1", second)):
            answer = nodes.call(node, f"/v2/{repository}/manifests/{tag}")
            assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == wanted, answer
            layer = answer.json()["layers"][0]["digest"]
            assert nodes.call(node, f"/v2/{repository}/blobs/{layer}").status == 200
        assert nodes.call(node, f"/api/v1/promotions/{promotion}/receipt").json() == original
    followed = nodes.call(2, f"/api/v1/digests/{digest}").json()["followed"]
    assert [one["promotion"] for one in followed] == [promotion] and followed[0]["key"] == key, followed
    assert followed[0]["known_key"] is None and followed[0]["to"] == "prod"
    assert [(one["actor"], one["comment"]) for one in followed[0]["approvals"]] == [(ann[0], "tested by hand")]
    assert nodes.call(1, f"/api/v1/signing-keys/{site}", "PUT", {"key": key}).status == 204
    shown = run(nodes, "image", "show", digest)
    assert f"approve by {ann[0]}: tested by hand" in shown and f"signed with the key of {site}" in shown
    assert f'caisson_mirror_lag_seconds{{mirror="{mirror.name}"}}' in metrics(nodes, 3)
    check_rights(nodes, mirror.name, name, promotion)


@pytest.mark.long
def test_quarantines_follow_to_the_second_site(nodes, logins):
    with contextlib.closing(Cluster(nodes=1)) as first:
        repository = "prod/held/web"
        bad, good = (first.push_image(1, repository, tag, "held" + tag) for tag in ("bad", "good"))
        mirror = Mirror(nodes, follow=first.url(1), credentials=login(first, logins, "held"), repositories=[repository])
        run(nodes, "remote", "update", mirror.name, "--fresh", "1s")
        mirror.settle()
        nodes.push_image(1, "copied/web", "1", "heldbad")

        def pulls():
            here = f"{mirror.name}/{repository}"
            return [{nodes.call(node, f"/v2/{name}/manifests/{reference}").status for node in NODES}
                    for name, reference in ((here, "bad"), (here, bad), ("copied/web", "1"), (here, good))]

        def quarantine(digest):
            return run(first, "image", "quarantine", digest, "--reason", "has a backdoor",
                       node=1).split()[1]
        hold = quarantine(bad)
        mirror.settle()
        wait_until(lambda: pulls() == [{403}, {403}, {403}, {200}], 30, "all nodes know")
        assert f"{bad}: has a backdoor" in run(nodes, "mirror", "test", mirror.name)
        run(first, "hold", "delete", hold, node=1)
        mirror.settle()
        wait_until(lambda: pulls() == [{200}] * 4, 60, "it is lifted")
        # An image that never came here: the reason is not the login.
        quarantine(first.push_image(1, repository, "new", "heldnew"))
        answer = nodes.call(2, f"/v2/{mirror.name}/{repository}/manifests/new")
        assert answer.status == 403 and "has a backdoor" in answer.error()[1], answer
        for node in NODES:  # Only one of them asks the first site.
            answer = nodes.call(node, f"/v2/{mirror.name}/{repository}/manifests/new")
            assert answer.json()["errors"][0]["detail"]["reason"] == "QUARANTINED", answer
        # Once it is deleted, the second site's login no longer sees the quarantine.
        assert first.call(1, f"/v2/{repository}/manifests/{bad}", "DELETE").status == 202
        quarantine(bad)
        assert mirror.api("/run", "POST").status == 204
        wait_until(lambda: pulls() == [{403}, {403}, {403}, {200}], 60, "the hidden quarantine follows")
    assert pulls() == [{403}, {403}, {403}, {200}]


@pytest.mark.long
def test_rights_to_receipts_when_a_part_of_a_site_is_followed(nodes, logins):
    with contextlib.closing(Cluster(nodes=1)) as first:
        name = new_pipeline(first, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
        _, promotion = release(first, name, "1.0", new_approver(first, "ann" + name, f"prod/{name}/**"))
        mirror = Mirror(nodes, follow=first.url(1) + "/prod", credentials=login(first, logins, name),
                        repositories=[f"{name}/**"])
        mirror.settle()
    receipt = f"/api/v1/promotions/{promotion}/receipt"
    assert nodes.call(1, receipt, auth=new_approver(nodes, f"bob{name}", f"{mirror.name}/{name}/**")).status == 200
    assert nodes.call(1, receipt, auth=new_approver(nodes, f"eve{name}", f"{mirror.name}/prod/**")).status == 403


def check_rights(nodes, site, name, promotion):
    """Nobody can write into a followed repository, no other content can be pulled from there, and receipts are
    only for users who may pull."""
    repository = f"{site}/prod/{name}/web"
    assert 400 <= nodes.call(1, f"/v2/{repository}/blobs/uploads/", "POST", b"").status < 500
    assert 400 <= nodes.put_manifest(2, repository, "1.0", nodes.image("intruder")[2]).status < 500
    assert 400 <= nodes.call(3, f"/v2/{repository}/manifests/1.0", "DELETE").status < 500
    assert nodes.call(1, f"/v2/{repository}/manifests/1.0").status == 200
    assert nodes.call(1, f"/v2/{site}/dev/{name}/web/manifests/1.0").status in (403, 404)
    mine = new_approver(nodes, f"bob{name}", f"{site}/prod/**")
    other = new_approver(nodes, f"eve{name}", f"{site}/prod/{name}/other")
    receipt = f"/api/v1/promotions/{promotion}/receipt"
    assert nodes.call(1, receipt, auth=mine).status == 200
    assert nodes.call(2, receipt, auth=other).status == 403


def test_a_remote_of_the_same_name_is_not_taken_over(nodes, remote):
    answer = nodes.call(1, f"/api/v1/mirrors/{remote.name}", "PUT",
                        {"follow": "http://127.0.0.1:1", "repositories": ["prod/**"]})
    assert answer.status == 409 and remote.name in answer.error()[1], answer
