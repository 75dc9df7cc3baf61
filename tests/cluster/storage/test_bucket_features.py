"""Cold content meets stages, deleting, names and the page. One node, without room for a cache, serves most tests."""
import json
import time

import pytest

import buckets
import caches
import caisson
from buckets import must
from cold_content import KIB, pull, record, wait_cold
from signer import SPDX, Attacher, Signer, spdx

pytestmark = pytest.mark.long


@pytest.fixture(scope="module", name="bucket")
def _bucket(garage):
    with buckets.Bucket(garage) as made:
        yield made


@pytest.fixture(scope="module", name="node")
def _node(binary, bucket):
    cluster = caisson.Cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1\nremote_networks: [127.0.0.1]\n")
    try:
        bucket.give_to(cluster, store="bucket")
        yield cluster
    finally:
        cluster.close()


def push_cold(node, repository, tag):
    """Returns the digest of the image, and its layer, which no disk has."""
    config, layer, manifest = node.image(f"{repository}:{tag}", 100 * KIB)
    for part in (config, layer):
        node.push_blob(1, repository, part)
    caisson.expect(node.put_manifest(1, repository, tag, manifest), 201)
    wait_cold(node, caisson.digest_of(layer))
    return caisson.digest_of(manifest), layer


def wait_warm(node, digest):
    caisson.wait_until(lambda: record(node, digest)["holders"], 30, f"a disk has {digest}")


def test_gates_read_cold_evidence_and_replicated_gets_its_copies(node, tmp_path):
    image, _ = push_cold(node, "dev/web", "1")
    sbom, keys = spdx(500), {"ci": {"pem": Signer(tmp_path).pem}}
    Attacher(node).attach(1, "dev/web", image, SPDX, sbom)
    wait_cold(node, caisson.digest_of(sbom))
    caisson.expect(node.call(1, "/api/v1/pipelines/shop", "PUT", {"keys": keys, "stages": [
        {"name": "dev", "repos": "dev/*", "write": "open"},
        {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev", "gates": [
            {"id": "sbom", "type": "sbom", "signed": False},
            {"id": "disks", "type": "replicated", "nodes": 1}]}]}), 200)
    must(node, "promote", "dev/web:1", "--wait", "30s")


def make_pipeline(cluster, name, store, **more):
    """From NAME-dev to NAME-prod, which has that store, and more as further settings of its stage."""
    caisson.expect(cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", {"stages": [
        {"name": "dev", "repos": f"{name}-dev/*", "write": "open"},
        {"name": "prod", "repos": f"{name}-prod/*", "write": "promotion-only", "from": "dev", **more}]}), 200)
    if store != "bucket":
        must(cluster, "replication", "create", f"{name}-prod/**", "--store", store)


def ask(cluster, *arguments):
    """Returns the exit code of a command, the promotion that it prints, and the check of its layers."""
    done = buckets.run(cluster, *arguments, "-o", "json")
    promotion = json.loads(done.stdout)
    return done.returncode, promotion, next(gate for gate in promotion["gates"] if gate["id"] == "replicated")


def tagged(cluster, repository, tag):
    answer = cluster.call(1, f"/v2/{repository}/manifests/{tag}")
    return caisson.digest_of(answer.body) if answer.status == 200 else None


def test_a_promotion_waits_for_cold_layers_and_says_why(node, bucket):
    make_pipeline(node, "wait", "both")
    pushed = [push_cold(node, f"wait-dev/{name}", "stable") for name in ("web", "api")]
    code, _, check = ask(node, "promote", "wait-dev/web:stable", "--dry-run")
    assert (code, check.get("code")) == (3, "LAYERS_FETCHING") and "must first be fetched" in check["detail"]
    must(node, "promote", "wait-dev/web:stable", "wait-dev/api:stable")
    assert all(record(node, caisson.digest_of(layer))["holders"] for _, layer in pushed)

    image, layer = push_cold(node, "wait-dev/web", "next")
    bucket.proxy.rule = lambda _: buckets.error(503, "ServiceUnavailable")
    try:
        caisson.wait_until(lambda: node.call(1, f"/v2/wait-dev/web/blobs/{caisson.digest_of(layer)}").status == 503
                           and node.call(1, "/api/v1/bucket").json()["state"]["why_down"], 60, "the outage is seen")
        code, promotion, _ = ask(node, "promote", "wait-dev/web:next", "--tag", "stable")
        assert (code, promotion["state"]) == (3, "evaluating")
        why = buckets.run(node, "why", promotion["id"]).stdout
        assert caisson.digest_of(layer)[:19] in why and "cannot read the bucket" in why, why
        assert tagged(node, "wait-prod/web", "stable") == pushed[0][0]
        must(node, "promote", "wait-dev/api:stable", "--tag", "warm")
    finally:
        bucket.proxy.rule = None
    caisson.wait_until(lambda: tagged(node, "wait-prod/web", "stable") == image, 60, "the promotion")


def test_a_promotion_says_that_the_bucket_throttles(node, bucket):
    make_pipeline(node, "slow", "both")
    image, layer = push_cold(node, "slow-dev/web", "1")
    digest = caisson.digest_of(layer)
    bucket.proxy.rule = lambda request: buckets.error(503, "SlowDown") if digest[7:] in request.key else None
    try:
        began = time.monotonic()
        code, promotion, _ = ask(node, "promote", "slow-dev/web:1", "--wait", "1s")
        assert code == 3 and time.monotonic() - began < 8
        caisson.wait_until(lambda: f"throttles, delays or refuses reads of {digest[:19]}"
                           in buckets.run(node, "why", promotion["id"]).stdout, 20, "the reason")
    finally:
        bucket.proxy.rule = None
    caisson.wait_until(lambda: tagged(node, "slow-prod/web", "1") == image, 60, "the promotion")


def test_an_open_promotion_keeps_its_layers_until_it_ends(node):
    make_pipeline(node, "keep", "bucket", gates=[{"id": "soak", "type": "soak", "min": "1h"}])
    digest = caisson.digest_of(push_cold(node, "keep-dev/web", "1")[1])
    first, second = (ask(node, "promote", "keep-dev/web:1", "--tag", tag)[1]["id"] for tag in ("a", "b"))
    wait_warm(node, digest)
    must(node, "promotion", "cancel", first)
    push_cold(node, "keep-dev/other", "1")  # The cache has dropped all that it may.
    assert record(node, digest)["holders"]
    must(node, "promotion", "cancel", second)
    wait_cold(node, digest)


def test_a_missing_object_blocks_a_rollback_until_the_layer_is_pushed_again(node, bucket):
    make_pipeline(node, "back", "bucket", auto="newest")
    pushed = []
    for seed in ("old", "new"):
        config, layer, manifest = node.image(f"back {seed}", 100 * KIB)
        for part in (config, layer):
            node.push_blob(1, "back-dev/web", part)
        wait_cold(node, caisson.digest_of(layer))
        caisson.expect(node.put_manifest(1, "back-dev/web", "stable", manifest), 201)
        pushed.append((caisson.digest_of(manifest), layer))
        caisson.wait_until(lambda: tagged(node, "back-prod/web", "stable") == pushed[-1][0], 30, "the promotion")
        assert bucket.proxy.count("GET", caisson.digest_of(layer)[7:]) > 0
    (old, layer), (new, _) = pushed
    wait_cold(node, caisson.digest_of(layer))
    bucket.delete(*bucket.objects(caisson.digest_of(layer)))
    code, _, check = ask(node, "rollback", "back-prod/web", "--yes")
    assert (code, check.get("code")) == (2, "BLOB_LOST") and "caisson backup repair PLACE" in check["fix"]
    assert tagged(node, "back-prod/web", "stable") == new
    node.push_blob(1, "back-dev/web", layer)
    caisson.wait_until(lambda: tagged(node, "back-prod/web", "stable") == old, 30, "the rollback")
    assert pull(node, 1, "back-prod/web", caisson.digest_of(layer))


def test_the_write_quorum_fetches_a_cold_layer_while_a_node_is_down(binary, garage):
    with buckets.Bucket(garage) as bucket:
        cluster = caisson.Cluster(nodes=3, extra=bucket.node_keys + "bucket_cache: 1\n")
        try:
            bucket.give_to(cluster, store="bucket")
            make_pipeline(cluster, "three", "bucket")
            must(cluster, "replication", "create", "three-prod/**", "--copies", "2", "--store", "disk")
            digest = caisson.digest_of(push_cold(cluster, "three-dev/web", "1")[1])
            cluster.kill(3)
            must(cluster, "promote", "three-dev/web:1")
            assert len(record(cluster, digest)["holders"]) == 2
        finally:
            cluster.close()


def test_a_deleted_image_is_restored_and_a_rename_moves_it_between_the_stores(node):
    image, layer = push_cold(node, "old/web", "1")
    digest = caisson.digest_of(layer)
    must(node, "image", "delete", f"old/web@{image}", "--yes")
    must(node, "tag", "restore", "old/web:1")
    must(node, "replication", "create", "warm/**", "--store", "disk")
    must(node, "repository", "rename", "old/web", "warm/web")
    wait_warm(node, digest)
    must(node, "repository", "rename", "warm/web", "new/web", "--for", "1d")
    wait_cold(node, digest)
    assert pull(node, 1, "warm/web", digest)


def test_a_layer_stays_on_the_disks_while_a_remote_shares_it(node, hub):
    _, layer = push_cold(node, "apps/web", "1")
    digest = caisson.digest_of(layer)
    hub.push(caches.APP, "shared", [layer])
    remote = caches.Remote(node, hub)
    remote.digest("shared")
    assert remote.blob(layer).body == layer
    caisson.wait_until(lambda: len(record(node, digest)["used_by"]) == 2, 30, "the remote has the layer")
    assert record(node, digest)["copies"] == 1
    must(node, "remote", "delete", remote.name, "--yes")
    wait_cold(node, digest)
    must(node, "virtual", "create", "all", "--member", "apps")
    assert pull(node, 1, "all/web", digest)


def test_a_build_cache_has_not_lost_what_only_the_bucket_has(node, bucket):
    _, layer = push_cold(node, "gone/web", "1")
    digest = caisson.digest_of(layer)
    must(node, "cache", "create", "cache/**", "--bytes", "10MiB")
    bucket.proxy.rule = lambda request: buckets.error(503, "SlowDown") if digest[7:] in request.key else None
    try:
        caisson.expect(node.call(1, f"/v2/cache/web/blobs/uploads/?mount={digest}&from=gone/web", "POST", b""), 201)
        must(node, "repository", "delete", "gone/web", "--yes")
        caisson.wait_until(lambda: len(record(node, digest)["used_by"]) == 1, 30, "only the cache uses it")
        assert node.call(1, f"/v2/cache/web/blobs/{digest}").status == 503
    finally:
        bucket.proxy.rule = None
    caisson.wait_until(lambda: pull(node, 1, "cache/web", digest), 30, "a pull")


def test_the_page_shows_the_bucket(node, open_browser):
    page = open_browser(node.url(1))
    page.open()
    page.log_in(node.admin)
    page.go("#/cluster", "main", "Cache on this node")
    must(node, "bucket", "update", "--read-only", "yes")
    try:
        page.until("main", "read-only")
    finally:
        must(node, "bucket", "update", "--read-only", "no")
