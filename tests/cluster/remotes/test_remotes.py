"""Repositories of other registries on three nodes: the number and kind of requests to them, and the answers for
clients while those registries are down, limited or wrong. All registries belong to the tests, on loopback."""
import concurrent.futures
import contextlib
import http.client
import random
import signal
import time

import pytest

import caisson
from caches import APP, NODES, Mood, Remote, Upstream, numbers, pages, pause_for
from caisson import BUSY, Cluster, digest_of, wait_until


@pytest.fixture(scope="module")
def nodes(binary):
    assert binary
    cluster = Cluster(extra="remote_networks: [127.0.0.1]\nworkers: 3\n")
    yield cluster
    cluster.close()


@pytest.fixture
def remote(nodes, hub):
    return Remote(nodes, hub)


# --- tags ---------------------------------------------------------------------------------------------------------

def test_a_tag_that_moves_moves_at_all_nodes(remote, hub):
    old = remote.digest()
    new = hub.push(APP, "1.0", [b"another layer"])
    wait_until(lambda: all(remote.digest(node=node) == new for node in NODES), 3, "the new image at all nodes")
    assert all(remote.digest(old, node) == old for node in NODES)


def test_one_question_a_minute_for_all_nodes(nodes, hub):
    remote = Remote(nodes, hub, fresh="1m")
    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        assert set(pool.map(lambda i: remote.digest(node=i % 3 + 1, method="HEAD"), range(300))) == {remote.digest()}
    assert hub.count("head") == 1


@pytest.mark.slow
def test_an_unknown_tag_is_asked_for_once(remote, hub):
    with concurrent.futures.ThreadPoolExecutor(30) as pool:
        answers = list(pool.map(lambda i: remote.get("manifests/none", i % 3 + 1), range(1000)))
    assert {answer.status for answer in answers} == {404}
    assert answers[0].error()[0] == "MANIFEST_UNKNOWN"
    assert hub.count("head", "manifest") == 1


@pytest.mark.slow
def test_a_deleted_tag_stays_for_a_while(nodes, hub):
    remote = Remote(nodes, hub, keep={"gone": "5s"})
    digest = remote.digest()
    hub.delete_tag(APP, "1.0")
    pause_for(1)
    answer = remote.get("manifests/1.0", 2)
    assert answer.status == 200 and "299" in answer.headers["Warning"], answer.headers
    listed = wait_until(lambda: remote.api("/gone").json()["gone"], 5, "the tag is listed as gone")
    assert [(one["repository"], one["tag"]) for one in listed] == [(f"{remote.name}/{APP}", "1.0")]
    wait_until(lambda: remote.get("manifests/1.0", 3).status == 404, 15, "the tag is gone")
    assert remote.digest(digest, 2) == digest


def test_fixed_tags_are_asked_for_once_unless_somebody_refreshes(nodes, hub):
    remote = Remote(nodes, hub, fixed=["#.#"])
    old = remote.digest()
    new = hub.push(APP, "1.0", [b"moved all the same"])
    pause_for(1)
    assert remote.digest(node=2) == old
    answer = remote.api("/refresh", "POST", {"repository": APP, "tag": "1.0"})
    assert answer.status == 200 and answer.json()["digest"] == new, answer


def test_a_refresh_counts_for_all_nodes(remote, hub):
    assert {remote.get("manifests/late", node).status for node in NODES} == {404}  # They remember it for a minute.
    late = hub.push(APP, "late", [b"came later"])
    answer = remote.api("/refresh", "POST", {"repository": APP, "tag": "late"}, node=2)
    assert answer.status == 200 and answer.json()["digest"] == late, answer
    wait_until(lambda: {remote.get("manifests/late", node).status for node in NODES} == {200}, 10,
               "the tag at all nodes")


def test_frozen_tags_do_not_move(remote, hub):
    old = remote.digest()
    assert remote.api("/freeze", "PUT", {"reason": "an attack"}).status == 204
    new = hub.push(APP, "1.0", [b"poison"])
    pause_for(1)
    assert {remote.digest(node=node) for node in NODES} == {old}
    assert remote.api("").json()["state"]["frozen"]["reason"] == "an attack"
    assert remote.api("/freeze", "DELETE").status == 204
    wait_until(lambda: remote.digest() == new, 5, "the tag moves again")


@pytest.mark.slow
def test_a_dropped_digest_stays_out(remote):
    digest = remote.digest()
    assert remote.api("/drops", "POST", {"digest": digest, "reason": "a backdoor"}).status == 204
    for node in NODES:
        for reference in ("1.0", digest):
            assert remote.get(f"manifests/{reference}", node).status in (403, 404)
    assert [one["digest"] for one in remote.api("/drops").json()["drops"]] == [digest]
    assert remote.api(f"/drops/{digest}", "DELETE").status == 204
    wait_until(lambda: remote.get("manifests/1.0", 2).status == 200, 5, "the image is let in again")


# --- when the registry does not answer ----------------------------------------------------------------------------

@pytest.mark.parametrize("fail", [503, 429, 401, "hang", "close"])
def test_what_is_cached_is_served_without_its_registry(nodes, hub, fail):
    remote = Remote(nodes, hub)
    digest = remote.digest()
    assert remote.blob(b"a layer").body == b"a layer"
    with Upstream() as healthy:
        healthy.push(APP, "1.0")
        other = Remote(nodes, healthy)
        pause_for(1)
        hub.mood.fail = fail
        for node in NODES:
            begin = time.monotonic()
            answer = remote.get("manifests/1.0", node)
            assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == digest, answer
            assert "299" in answer.headers["Warning"]
            caisson.expect_within(begin, 3.2 * BUSY)
            assert remote.blob(b"a layer", node).body == b"a layer"
        begin = time.monotonic()
        other.digest()
        caisson.expect_within(begin, 1 * BUSY)


@pytest.mark.long
@pytest.mark.parametrize("fail", [503, 429, 401, "hang", "close"])
def test_what_is_not_cached_is_never_not_found(nodes, hub, fail):
    remote = Remote(nodes, hub)
    hub.mood = Mood(fail=fail, retry_after=1)
    begin = time.monotonic()
    answer = remote.get("manifests/1.0")
    assert answer.status == 503 and time.monotonic() - begin < 20 * BUSY, answer
    assert answer.error()[0] == "UNAVAILABLE" and remote.name in answer.error()[1]
    assert int(answer.headers["Retry-After"]) >= 1 and "WWW-Authenticate" not in answer.headers
    hub.mood = Mood()
    wait_until(lambda: remote.get("manifests/1.0", 2).status == 200, 20, "pulls work again")


def test_trouble_is_known_whichever_node_is_asked(nodes, hub):
    """Each repository has one node that contacts its registry."""
    remote = Remote(nodes, hub)

    def states():
        lists = [nodes.call(node, "/api/v1/remotes?nodes=all").json()["remotes"] for node in NODES]
        listed = [one["state"] for remotes in lists for one in remotes if one["name"] == remote.name]
        return listed + [remote.api("?nodes=all", node=node).json()["state"] for node in NODES]

    def wait_for(is_right, what):
        wait_until(lambda: all(map(is_right, states())), 10, f"all nodes know that the registry {what}")

    assert not any("up" in state for state in states())
    remote.digest()
    wait_for(lambda state: state.get("up") and "answered" in state, "answers")
    hub.mood.fail = 401
    assert remote.get("manifests/2.0").status == 503
    wait_for(lambda state: state.get("trouble") and not state["up"], "refuses")
    hub.mood = Mood()
    wait_until(lambda: remote.get("manifests/2.0", 2).status == 404, 20, "the registry is asked again")
    wait_for(lambda state: state.get("up") and "trouble" not in state, "answers again")
    assert remote.api("?nodes=some").status == 400


@pytest.mark.slow
def test_a_newer_image_that_cannot_be_had_hides_no_older_one(nodes, hub):
    """Docker Hub limits pulls, but not requests for a tag's digest."""
    remote = Remote(nodes, hub)
    old = remote.digest()
    new = hub.push(APP, "1.0", [b"another layer"])
    hub.mood = Mood(fail={"manifest": 429}, retry_after=2)
    pause_for(1)
    for node in NODES:
        answer = remote.get("manifests/1.0", node)
        assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == old, answer
        assert "299" in answer.headers["Warning"] and digest_of(answer.body) == old
        assert remote.digest(node=node, method="HEAD") == old
    hub.mood = Mood()
    wait_until(lambda: {remote.digest(node=node) for node in NODES} == {new}, 20, "the newer image")


def test_offline_asks_nothing(nodes, hub):
    remote = Remote(nodes, hub)
    digest = remote.digest()
    remote.put(offline=True)
    hub.forget()
    pause_for(1)
    assert remote.digest(node=2) == digest
    assert remote.get("manifests/2.0").status == 404
    assert hub.count() == 0


@pytest.mark.slow
def test_a_node_and_the_registry_die(nodes, hub):
    """All images that were pulled before remain available from any remaining node."""
    layer = random.Random(1).randbytes(300_000)
    hub.push(APP, "1.0", [layer])
    remote = Remote(nodes, hub)
    digest = remote.digest()
    assert remote.blob(layer).body == layer

    def has_two_copies():
        known = nodes.call(1, f"/api/v1/blobs/{digest_of(layer)}")
        return known.status == 200 and len(known.json()["holders"]) >= 2
    wait_until(has_two_copies, 30, "two copies of the layer")
    hub.mood.fail = "close"
    for victim in NODES:
        left = [node for node in NODES if node != victim]
        nodes.kill(victim)
        try:
            for node in left:
                wait_until(lambda node=node: remote.digest(node=node) == digest, 20, "the manifest")
                assert remote.blob(layer, node).body == layer
        finally:
            nodes.start()
            nodes.wait_ready()


@pytest.mark.alone
def test_a_stop_waits_for_no_registry(hub, fresh_cluster):
    """The client is connected to another worker than the one that contacts registries; there are several."""
    cluster = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\nworkers: 16\ndrain_seconds: 1\n")
    remote = Remote(cluster, hub)
    hub.mood.fail = "hang"

    def pull():
        with contextlib.suppress(OSError, http.client.HTTPException):
            remote.get("manifests/1.0")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        pool.submit(pull)
        wait_until(lambda: hub.count("head") > 0, 10, "the registry is asked")
        begin = time.monotonic()
        cluster.signal(1, signal.SIGTERM)
        assert cluster.wait_exit(1) == 0, cluster.logs()
        caisson.expect_within(begin, 10)  # The registry may take 15 s to answer.


# --- lists --------------------------------------------------------------------------------------------------------
@pytest.mark.long
def test_twenty_thousand_tags(nodes, hub):
    digest = hub.repository(APP).tags["1.0"]
    hub.repository(APP).tags.update({f"t{i}": digest for i in range(20_000)})
    hub.mood.has_absolute_links = True
    remote = Remote(nodes, hub)
    wanted = sorted(hub.repository(APP).tags)
    assert pages(nodes, f"/v2/{remote.name}/{APP}/tags/list?n=3000") == wanted
    hub.mood.fail = 503
    assert pages(nodes, f"/v2/{remote.name}/{APP}/tags/list?n=7000") == wanted


def test_referrers_come_along_and_an_outage_is_no_empty_list(nodes, hub):
    image = hub.repository(APP).tags["1.0"]
    signature = hub.push(APP, layers=[b"a signature"], subject=image)
    remote = Remote(nodes, hub)
    hub.mood.fail = {"referrers": 503}
    answer = remote.get(f"referrers/{image}")
    assert answer.status == 503, answer
    hub.mood.fail = None

    def listed():
        answer = remote.get(f"referrers/{image}?artifactType=application/vnd.example.signature", 2)
        return answer.status == 200 and [one["digest"] for one in answer.json()["manifests"]]
    assert wait_until(listed, 20, "the signature") == [signature]
    assert remote.get(f"referrers/{image}?artifactType=text/plain").json()["manifests"] == []


# --- rights and storage ---------------------------------------------------------------------------

def test_nobody_writes_into_a_remote(remote, nodes):
    digest = remote.digest()
    for answer in (remote.get("blobs/uploads/", method="POST", body=b""),
                   remote.get("manifests/1.0", method="PUT", body=b"{}", headers={"Content-Type": caisson.MANIFEST}),
                   remote.get("manifests/1.0", method="DELETE"),
                   remote.get(f"blobs/{digest}", method="DELETE")):
        assert answer.status == 403 and remote.name in answer.error()[1], answer
    assert nodes.call(2, f"/v2/{remote.name}/{APP}/manifests/1.0").status == 200


def test_names_that_are_taken_stay_whose_they_are(nodes, hub):
    nodes.push_image(1, "taken/shop/web", "1.0", "taken")
    answer = nodes.call(1, "/api/v1/remotes/taken", "PUT", {"upstream": hub.url})
    assert answer.status == 409 and "taken/shop/web" in answer.error()[1], answer
    for wrong in ({"upstream": "ftp://x"}, {"upstream": hub.url, "freshness": "1m"}, {"fresh": "1m"},
                  {"upstream": hub.url, "fresh": 5}, {"upstream": hub.url, "preset": "hub"}):
        answer = nodes.call(1, "/api/v1/remotes/wrong", "PUT", wrong)
        assert answer.status == 400, (wrong, answer)


def test_only_names_that_are_allowed(nodes, hub):
    hub.push("evil/app", "1.0")
    remote = Remote(nodes, hub, allow=["library/**", "evil/**"], deny=["evil/*"])
    assert remote.get("manifests/1.0").status == 200
    hub.forget()
    assert remote.get("manifests/1.0", repository="evil/app").status == 403
    assert remote.get("manifests/1.0", repository="other/app").status == 403
    assert hub.count() == 0


def test_a_quota_evicts_what_was_not_pulled_for_longest(nodes, hub):
    layers = [random.Random(20 + i).randbytes(400_000) for i in range(3)]
    for i, layer in enumerate(layers):
        hub.push(APP, f"{i}", [layer])
    remote = Remote(nodes, hub)
    glob = f"{remote.name}/**"
    assert nodes.call(1, "/api/v1/quotas", "PUT", {"repositories": glob, "max_bytes": 1_000_000}).status == 200
    for i, layer in enumerate(layers):
        remote.digest(f"{i}")
        assert remote.blob(layer, i + 1).body == layer

    def is_within():
        return remote.api("").json()["state"]["bytes"] <= 1_000_000
    wait_until(is_within, 30, "room within the quota")
    hub.forget()
    assert remote.blob(layers[2], 2).body == layers[2] and hub.count("blob") == 0


def test_a_removed_remote_leaves_its_name(nodes, hub):
    remote = Remote(nodes, hub)
    remote.digest()
    assert remote.api("", "DELETE").status == 204
    assert remote.api("").status == 404
    assert remote.get("manifests/1.0", 2).status == 404
    nodes.push_image(3, f"{remote.name}/own", "1.0", "own")


def test_docker_hub_has_short_names(nodes, hub):
    remote = Remote(nodes, hub, preset="docker-hub", serves=[])
    digest = remote.digest()
    answer = remote.get("manifests/1.0", 2, repository="app")
    assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == digest
    assert remote.get("tags/list", repository="app").json() == {"name": f"{remote.name}/app", "tags": ["1.0"]}
    assert remote.blob(b"a layer").body == b"a layer"


# --- the command line ---------------------------------------------------------------------------------------------

def test_commands(nodes, hub, run, monkeypatch, tmp_path):
    name, host = f"c{next(numbers)}", f"{next(numbers)}.commands.example"
    monkeypatch.setenv("CAISSON_URL", nodes.url(1))
    monkeypatch.setenv("CAISSON_USER", nodes.admin[0])
    monkeypatch.setenv("CAISSON_PASSWORD", nodes.admin[1])
    put = run("remote", "create", name, "--upstream", hub.url, "--serves", host, "--allow", "library/**")
    assert put.returncode == 0 and f"Created the remote {name}." in put.stdout, put
    assert run("remote", "update", name, "--fresh", "5m").returncode == 0
    shown = run("remote", "show", name, "-o", "json")
    assert '"library/**"' in shown.stdout and '"5m"' in shown.stdout, shown
    (tmp_path / "saved.yaml").write_text(run("remote", "show", name, "-o", "yaml").stdout)
    assert "already match" in run("apply", "-f", tmp_path / "saved.yaml").stdout
    assert name in run("remote", "list").stdout
    check = run("remote", "test", f"{name}/{APP}:1.0")
    assert check.returncode == 0 and "FAILED" not in check.stdout, check
    refreshed = run("remote", "refresh", name, f"{APP}:1.0")
    assert hub.repository(APP).tags["1.0"] in refreshed.stdout, refreshed
    for engine, part in (("containerd", "/mirror\""), ("podman", f"/{name}\""), ("buildkit", f"/{name}\"")):
        printed = run("remote", "client-config", engine)
        assert printed.returncode == 0 and part in printed.stdout, printed
    hub.mood.fail = 503
    check = run("remote", "test", f"{name}/{APP}")
    assert check.returncode == 1 and "FAILED" in check.stdout, check
    for command in (("freeze", name), ("unfreeze", name), ("tags", name, "--deleted-upstream"),
                    ("tags", name, "--refused"), ("delete", name)):
        done = run("remote", *command)
        assert done.returncode == 0, done
    assert run("remote", "show", name).returncode != 0
    # Another registry does not get the login of the first one.
    assert run("remote", "create", name, "--upstream", hub.url, "--credentials", "secret-file").returncode == 0
    moved = run("remote", "update", name, "--upstream", hub.other_url)
    assert moved.returncode == 0 and "will not receive the credentials secret-file" in moved.stderr, moved
    assert "secret-file" not in run("remote", "show", name, "-o", "json").stdout
    assert run("remote", "delete", name).returncode == 0
