"""A remote as the first stage of a pipeline, as in docs/use/pull-through-caches.md: a closed remote, a stage
for the scanner, and tags that are followed for years."""
import contextlib
import random
import shutil

import pytest

from caches import APP, NODES, Remote, promote, remote_pipeline
from caisson import Cluster, digest_of, let_pass, wait_until
from signer import Attacher, Signer


@pytest.fixture(scope="module")
def nodes(binary):
    assert binary
    cluster = Cluster(extra="remote_networks: [127.0.0.1]\n")
    yield cluster
    cluster.close()


@pytest.fixture
def commands(nodes, monkeypatch):
    monkeypatch.setenv("CAISSON_URL", nodes.url(2))
    monkeypatch.setenv("CAISSON_USER", nodes.admin[0])
    monkeypatch.setenv("CAISSON_PASSWORD", nodes.admin[1])


def digest_at(cluster, path, node=1):
    answer = cluster.call(node, f"/v2/{path}")
    return answer.headers["Docker-Content-Digest"] if answer.status == 200 else None


def ask_registries(cluster, leader=None):
    """A new leader checks them at once."""
    leader = leader or cluster.leader() % 3 + 1
    moved = cluster.call(1, "/api/v1/cluster/leader", "POST", {"member": f"node-{leader}"})
    assert moved.status == 202, moved


@pytest.mark.usefixtures("commands")
def test_a_closed_remote_says_where_its_images_are(nodes, hub, run):
    remote = Remote(nodes, hub, preset="docker-hub", serves=[])
    digest, name = hub.repository(APP).tags["1.0"], remote.name
    assert run("remote", "update", name, "--direct", "no", "--keep-unused", "90d").returncode == 0
    settings = remote.api("").json()
    assert settings["direct"] is False and settings["keep"] == {"unused": "90d"} and settings["fresh"] == "1s"
    for wrong in ("--direct", "--dirct=yes", "--direct=perhaps"):
        assert run("remote", "update", name, wrong).returncode == 64
    refused = remote.get("manifests/1.0", 3, repository="app")
    assert refused.status == 403 and "no stage receives" in refused.error()[1], refused
    answer = nodes.call(1, f"/api/v1/pipelines/{name}", "PUT", {"stages": [
        {"name": "upstream", "repos": f"{name}/library/*", "write": "remote"},
        {"name": "incoming", "repos": f"in-{name}/*", "write": "promotion-only", "from": "upstream", "auto": "newest"},
        {"name": "approved", "repos": f"base-{name}/*", "write": "promotion-only", "from": "incoming",
         "auto": "newest"}]})
    assert answer.status == 200, answer
    wait_until(lambda: f"pull base-{name}/app," in remote.get("manifests/1.0", 3, repository="app").error()[1], 10,
               "the name in the last stage")
    wanted = run("remote", "tags", name, "--refused")
    assert f"caisson promote {name}/library/app:1.0 --to incoming" in wanted.stdout, wanted
    promoted = run("promote", f"{name}/app:1.0", "--to", "incoming", "--wait", "1m")  # A short name.
    assert promoted.returncode == 0, promoted
    for node in NODES:
        assert wait_until(lambda: digest_at(nodes, f"base-{name}/app/manifests/1.0", node),  # pylint: disable=W0640
                          30, "the image in the last stage") == digest
    assert f"it is base-{name}/app:1.0" in run("remote", "tags", name, "--refused").stdout


@pytest.mark.usefixtures("commands")
@pytest.mark.parametrize("login", ("", "token"))
def test_a_refused_signature_tag_is_not_a_missing_one(nodes, hub, run, login):
    """The tag could hold a failed scan, so the promotion must not go on without it."""
    hub.mood.login = login
    remote = Remote(nodes, hub)
    image, base = f"{remote.name}/{APP}:1.0", remote_pipeline(nodes, remote)
    tested = run("remote", "test", image)
    assert tested.returncode == 0 and "no signature tag" in tested.stdout, tested
    hub.mood.forbids = ".sig"
    tested = run("remote", "test", image)
    assert tested.returncode == 1 and "must allow the tags sha256-*" in tested.stdout, tested
    refused = nodes.call(2, "/api/v1/promotions", "POST", {
        "pipeline": base, "to": "approved", "wait": 50, "items": [{"repo": f"{remote.name}/{APP}", "tag": "1.0"}]})
    assert refused.status == 503 and "must allow the tags sha256-*" in refused.error()[1], refused
    assert digest_at(nodes, f"{base}/app/manifests/1.0") is None


@pytest.mark.slow
def test_a_tag_is_followed_after_its_image_left_the_remote(nodes, hub):
    """Nobody pulls from the remote, so its images are evicted first when space is short."""
    remote, others = Remote(nodes, hub), "vendor/other"
    base = remote_pipeline(nodes, remote, auto="newest")

    def is_in_base(digest):
        return digest_at(nodes, f"{base}/app/manifests/1.0", 2) == digest
    first = remote.digest()
    wait_until(lambda: is_in_base(first), 60, "the first image in the next stage")
    quota = nodes.call(1, "/api/v1/quotas", "PUT", {"repositories": f"{remote.name}/**", "max_bytes": 80_000})
    assert quota.status == 200, quota
    for number in range(2):
        layer = random.Random(number).randbytes(79_000)
        hub.push(others, f"{number}", [layer])
        assert remote.get(f"manifests/{number}", repository=others).status == 200
        assert remote.get(f"blobs/{digest_of(layer)}", repository=others).body == layer
    wait_until(lambda: remote.api("").json()["state"]["tags"] == 1, 60, "only the last image is left")
    second = hub.push(APP, "1.0", [b"a newer layer"])
    ask_registries(nodes)
    wait_until(lambda: is_in_base(second), 60, "the second image in the next stage")


@pytest.mark.slow
@pytest.mark.parametrize("forward_only", [True, False])
def test_a_registry_may_go_back_to_an_older_image(nodes, hub, forward_only):
    remote = Remote(nodes, hub)
    base = remote_pipeline(nodes, remote, None if forward_only else {"forwardOnly": False}, auto="newest")
    first = hub.repository(APP).tags["1.0"]
    second = hub.push(APP, "2.0", [b"a release that is taken back"])

    def serve(image):
        hub.repository(APP).tags["1.0"] = image
        wait_until(lambda: remote.digest() == image, 10, "the tag has moved")

    def expect(image):
        wait_until(lambda: digest_at(nodes, f"{base}/app/manifests/1.0", 2) == image, 60, "the image in the next stage")

    def codes():
        return [one["code"] for one in nodes.call(1, f"/api/v1/promotions?pipeline={base}").json()["promotions"]]

    for image in (first, second):
        serve(image)
        expect(image)
    serve(first)
    if forward_only:
        wait_until(lambda: "WAS_REPLACED" in codes(), 60, "the refusal")
    expect(second if forward_only else first)


@pytest.mark.slow
def test_signature_gates_find_what_the_registry_has_attached(nodes, tmp_path):
    """With a tag, like cosign, and with a referrer. The registry is another Caisson."""
    key = Signer(tmp_path)
    with contextlib.closing(Cluster(nodes=1, is_open=True)) as theirs:
        signed, _ = (theirs.push_image(1, APP, tag, tag, auth=None) for tag in ("signed", "unsigned"))
        attacher = Attacher(theirs, auth=None)
        attacher.sign(1, APP, signed, [key])
        attacher.attest(1, APP, signed, key, "https://example.com/tested/v1", {"passed": True})
        answer = nodes.call(1, "/api/v1/remotes/theirs", "PUT", {"upstream": theirs.url(1)})
        assert answer.status == 200, answer
        answer = nodes.call(1, "/api/v1/pipelines/theirs", "PUT", {"keys": {"vendor": {"pem": key.pem}}, "stages": [
            {"name": "upstream", "repos": "theirs/library/*", "write": "remote"},
            {"name": "approved", "repos": "from-theirs/*", "write": "promotion-only", "from": "upstream", "gates": [
                {"id": "sig", "type": "signature", "keys": ["vendor"]},
                {"id": "tested", "type": "attestation", "predicateType": "https://example.com/tested/v1"}]}]})
        assert answer.status == 200, answer
        results = {}
        for tag in ("unsigned", "signed"):
            results[tag] = nodes.call(2, "/api/v1/promotions", "POST", {
                "pipeline": "theirs", "to": "approved", "wait": 30 if tag == "signed" else 3,
                "items": [{"repo": f"theirs/{APP}", "tag": tag}]})
        assert results["signed"].status == 200 and results["signed"].json()["state"] == "committed", results
        assert results["unsigned"].status == 412 and b"SIGNATURE_MISSING" in results["unsigned"].body, results
    assert digest_at(nodes, "from-theirs/app/manifests/signed", 3) == signed
    assert digest_at(nodes, "from-theirs/app/manifests/unsigned", 3) is None


@pytest.mark.long
def test_a_signature_that_comes_later_is_found(nodes, tmp_path):
    key = Signer(tmp_path)
    with contextlib.closing(Cluster(nodes=1, is_open=True)) as theirs:
        digest = theirs.push_image(1, APP, "1.0", "late", auth=None)
        answer = nodes.call(1, "/api/v1/remotes/late", "PUT", {"upstream": theirs.url(1)})
        assert answer.status == 200, answer
        answer = nodes.call(1, "/api/v1/pipelines/late", "PUT", {"keys": {"vendor": {"pem": key.pem}}, "stages": [
            {"name": "upstream", "repos": "late/library/*", "write": "remote"},
            {"name": "approved", "repos": "from-late/*", "write": "promotion-only", "from": "upstream",
             "auto": "newest", "gates": [{"id": "sig", "type": "signature", "keys": ["vendor"]}]}]})
        assert answer.status == 200, answer
        assert digest_at(nodes, f"late/{APP}/manifests/1.0") == digest
        wait_until(lambda: nodes.call(1, "/api/v1/promotions?pipeline=late").json()["promotions"], 60, "a promotion")
        leader = nodes.leader()
        ask_registries(nodes)
        let_pass(17)  # One round of the promoter: the first leader has noticed that it no longer leads.
        Attacher(theirs, auth=None).sign(1, APP, digest, [key])
        tag = {"repository": APP, "tag": digest.replace(":", "-") + ".sig"}
        assert nodes.call(2, "/api/v1/remotes/late/refresh", "POST", tag).status == 200  # Cached as missing.
        ask_registries(nodes, leader)
        wait_until(lambda: digest_at(nodes, "from-late/app/manifests/1.0", 2) == digest, 60, "the signed image")


def test_a_promotion_fetches_what_it_asks_for(nodes, hub):
    """Nobody may pull from the remote, and nobody did."""
    images = {f"linux/arch{i}": [random.Random(30 + i).randbytes(50_000)] for i in range(2)}
    index, _ = hub.push_index(APP, "all", images)
    signature = hub.push(APP, layers=[b"signed"], subject=index)
    remote = Remote(nodes, hub, direct=False)
    base = remote_pipeline(nodes, remote)
    answer = remote.get("manifests/all", 2)
    assert answer.status == 403 and "promote" in answer.error()[1], answer
    wanted = remote.api("/wanted", node=3).json()["wanted"]
    assert [(one["repository"], one["reference"], one["user"], one["count"], one["stage"]) for one in wanted] == [
        (f"{remote.name}/{APP}", "all", nodes.admin[0], 1, "approved")]
    answer = promote(nodes, remote, base, "all")
    assert answer.status == 200 and answer.json()["state"] == "committed", answer
    hub.mood.fail = "close"
    for node in NODES:
        answer = nodes.call(node, f"/v2/{base}/app/manifests/all")
        assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == index
        for layer, in images.values():
            assert nodes.call(node, f"/v2/{base}/app/blobs/{digest_of(layer)}").body == layer
    listed = nodes.call(1, f"/v2/{base}/app/referrers/{index}").json()["manifests"]
    assert [one["digest"] for one in listed] == [signature]


def test_gates_stand_before_what_comes_from_elsewhere(nodes, hub):
    remote = Remote(nodes, hub)
    base = remote_pipeline(nodes, remote, gates=[{"id": "cool", "type": "age", "minAge": "1h"}])
    answer = promote(nodes, remote, base, "1.0", wait=1)
    assert "IMAGE_TOO_YOUNG" in answer.body.decode(), answer
    assert nodes.call(1, f"/v2/{base}/app/manifests/1.0").status == 404


def test_an_automatic_stage_takes_what_was_pulled(nodes, hub):
    remote = Remote(nodes, hub)
    base = remote_pipeline(nodes, remote, auto="newest")
    digest = remote.digest()

    def has_it():
        answer = nodes.call(3, f"/v2/{base}/app/manifests/1.0")
        return answer.status == 200 and answer.headers["Docker-Content-Digest"]
    assert wait_until(has_it, 60, "the image in the next stage") == digest
    listed = nodes.call(1, f"/api/v1/promotions?pipeline={base}").json()["promotions"]
    assert [one["requester"] for one in listed] == [f"remote/{remote.name}"]


def test_a_remote_stage_takes_no_push_even_without_its_remote(nodes):
    answer = nodes.call(1, "/api/v1/pipelines/planned", "PUT", {"stages": [
        {"name": "upstream", "repos": "planned-hub/*", "write": "remote"},
        {"name": "base", "repos": "planned-base/*", "write": "promotion-only", "from": "upstream"}]})
    assert answer.status in (200, 201), answer
    refused = nodes.put_manifest(1, "planned-hub/app", "1.0", b"{}")
    assert refused.status == 403 and "contains only images of a remote" in refused.error()[1], refused


@pytest.mark.slow
@pytest.mark.parametrize("marks, has_room", [({3: 2}, True), ({2: 0.9, 3: 0.9}, True), ({2: 2, 3: 2}, False)],
                         ids=["one is full", "two have no room for a cache", "two are full"])
def test_a_promotion_gets_its_second_copy_from_any_node_with_room(fresh_cluster, hub, marks, has_room):
    """marks: the free_space_mark of some nodes, in multiples of their free space."""
    cluster = fresh_cluster(extra="remote_networks: [127.0.0.1]\n")
    remote, layers = Remote(cluster, hub, copies=1), [b"layer %d" % number for number in range(24)]
    base = remote_pipeline(cluster, remote)
    hub.push(APP, "2.0", layers)
    body = {"pipeline": base, "to": "approved", "items": [{"repo": f"{remote.name}/{APP}", "tag": "2.0"}]}
    fetched = cluster.call(1, "/api/v1/promotions", "POST", {**body, "dry_run": True, "wait": 20})
    assert fetched.status == 200, fetched
    cluster.wait_same_state()
    for node, factor in marks.items():
        with open(cluster.dir / f"node-{node}.yaml", "a", encoding="utf-8") as file:
            file.write(f"free_space_mark: {int(shutil.disk_usage(cluster.dir).free * factor) >> 20}MiB\n")
        cluster.kill(node)
    cluster.start()
    remote.put(copies=2)
    answer = promote(cluster, remote, base, "2.0", wait=1, node=1)
    assert answer.status in (200, 202), answer
    path = f"/api/v1/promotions/{answer.json()['id']}"
    if has_room:
        wait_until(lambda: cluster.call(1, path).json()["state"] == "committed", 20, "the promotion")
    else:
        wait_until(lambda: "caisson gc run" in cluster.call(1, path).json()["summary"], 20, "the advice")
