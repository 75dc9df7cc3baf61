"""The time limit for untagged images: what its previews show, and which requests count as a pull."""
import json
import signal

import pytest

import caisson
import command

WEB = "shop/web"


def says(cluster, *words):
    return command.run(cluster, *words, node=1)


def push_index(cluster, seed):
    """Pushes an index with one platform, both without a tag. Returns their digests."""
    manifest = cluster.image(seed)[2]
    platform = cluster.push_image(1, WEB, caisson.digest_of(manifest), seed)
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": platform, "size": len(manifest),
         "platform": {"os": "linux", "architecture": "amd64"}}]}).encode()
    caisson.expect(cluster.put_manifest(1, WEB, caisson.digest_of(index), index, caisson.INDEX), 201)
    return caisson.digest_of(index), platform


def is_kept_by_pull(cluster, digest):
    return "last pull" in cluster.call(1, f"/api/v1/gc/why/{digest}").json()["repositories"][0].get("why", "")


def test_previews_say_how_much_is_untagged_and_what_would_go(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    says(cluster, "gc", "update", "--lease", "1s", "--force")
    old, held, _ = (cluster.push_image(1, WEB, "latest", seed) for seed in ("old", "held", "new"))
    sizes = [sum(map(len, cluster.image(seed))) for seed in ("old", "held")]
    says(cluster, "image", "quarantine", f"{WEB}@{held}", "--reason", "incident")
    assert "kept by setting for untagged manifests" in says(cluster, "gc", "why", held)
    assert "untagged: 2 images" in says(cluster, "gc", "show")

    def untagged(query):
        return cluster.call(1, f"/api/v1/gc/preview?{query}").json()["untagged"]

    caisson.wait_until(lambda: untagged("untagged=1s")["due"]["images"] == 1, 10, "an image is old enough")
    found = untagged("untagged=1s&repositories=shop/*")
    assert (found["images"], found["bytes"], found["due"]["bytes"]) == (2, sum(sizes), sizes[0])
    assert [item["digest"] for item in found["due"]["items"]] == [old]
    for query in ("", "untagged=1s&repositories=other/*", "untagged=1h", "untagged=forever", "untagged=unset"):
        assert untagged(query)["due"]["images"] == 0, query
    caisson.expect(cluster.call(1, "/api/v1/gc/preview?untagged=soon"), 400)
    said = says(cluster, "gc", "update", "--untagged", "1s", "--force", "--dry-run")
    assert "of which 1 image" in said and f"{WEB}@{old}" in said and held not in said, said
    assert "of which 0 images" in says(cluster, "gc", "run", "--dry-run")
    says(cluster, "gc", "update", "--untagged", "30d")
    assert "kept by a hold (a hold covers it (quarantine): incident)" in says(cluster, "gc", "why", held)


@pytest.mark.slow
def test_every_kind_of_pull_keeps_an_untagged_image(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    says(cluster, "gc", "update", "--untagged", "30d")
    (idle, _), (got, _), (asked, _), (index, platform) = (push_index(cluster, seed) for seed in range(4))
    for method, digest in (("GET", got), ("HEAD", asked), ("GET", platform)):
        caisson.expect(cluster.call(1, f"/v2/{WEB}/manifests/{digest}", method), 200)
    caisson.wait_until(lambda: all(is_kept_by_pull(cluster, digest) for digest in (got, asked, index)),
                       40, "the pulls are recorded")
    assert not is_kept_by_pull(cluster, idle)


@pytest.mark.slow
def test_a_stop_records_the_last_pulls(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    says(cluster, "gc", "update", "--untagged", "30d")
    for seed in range(3):  # A regular report may happen to come between a pull and the stop.
        digest, _ = push_index(cluster, seed)
        caisson.expect(cluster.call(1, f"/v2/{WEB}/manifests/{digest}"), 200)
        cluster.signal(1, signal.SIGTERM)
        caisson.wait_until(lambda: not cluster.is_running(1), 20, "the node stops")
        cluster.restart(1)
        assert is_kept_by_pull(cluster, digest)
