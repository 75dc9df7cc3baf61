"""`caisson backup repair`, and the kinds of backups. The manual's page on buckets runs the loss of a whole bucket."""
import json
import re

import pytest

from buckets import error, must, run
from caisson import digest_of, expect, wait_until
from cold_content import wait_cold
from restores import _restored  # noqa: F401 (a fixture)
from restores import blob_file
from small_disk import small_disk
from versions import wait_announced

API = "/api/v1"
STAGES = [{"name": "dev", "repos": "dev/*", "write": "open"},
          {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev"}]


def push(cluster, repository, seed, size=200_000):
    """Pushes the tag 1; returns its config, layer and manifest."""
    config, layer, manifest = cluster.image(seed, size)
    for blob in (config, layer):
        cluster.push_blob(1, repository, blob)
    expect(cluster.put_manifest(1, repository, "1", manifest), 201)
    return config, layer, manifest


def record(cluster, content):
    return cluster.call(1, f"{API}/blobs/{digest_of(content)}").json()


def push_cold(cluster, repository, seed):
    layer = push(cluster, repository, seed)[1]
    wait_cold(cluster, digest_of(layer))
    return layer


def pull(cluster, repository, content):
    return cluster.call(1, f"/v2/{repository}/blobs/{digest_of(content)}").body


def lose_files(cluster, *contents):
    """Deletes them on all nodes, and tells nobody."""
    wait_until(lambda: all(len(record(cluster, content)["holders"]) == cluster.nodes for content in contents), 60,
               "every node has the files")
    for node in range(1, cluster.nodes + 1):
        for content in contents:
            blob_file(cluster.data_dir(node), digest_of(content)).unlink()


def repair(cluster, place, *options, code=0):
    done = run(cluster, "backup", "repair", place, "-o", "json", *options)
    assert done.returncode == code, done
    return json.loads(done.stdout)


@pytest.fixture(name="node")
def _node(bucket, fresh_cluster):
    """One node that keeps nothing that the bucket has."""
    node = fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1\n")
    bucket.give_to(node, store="bucket")
    return node


def test_lost_content_comes_back_where_nobody_may_push(fresh_cluster, tmp_path):
    cluster = fresh_cluster()
    wait_announced(cluster)
    expect(cluster.call(1, f"{API}/pipelines/shop", "PUT", {"stages": STAGES}), 200)
    _, layer, manifest = push(cluster, "dev/web", "web", 3_000_000)
    must(cluster, "promote", "dev/web:1")
    must(cluster, "backup", "create", tmp_path)
    must(cluster, "repository", "delete", "dev/web", "--yes")
    must(cluster, "stage", "freeze", "prod", "--reason", "holidays")
    must(cluster, "image", "quarantine", f"prod/web@{digest_of(manifest)}", "--reason", "suspect")
    must(cluster, "quota", "create", "**", "--bytes", "1KiB", "--force", "--yes")
    must(cluster, "read-only", "create", "**", "--yes")
    lose_files(cluster, layer, manifest)

    assert repair(cluster, tmp_path, "--dry-run")["repaired_blobs"] == 2 and record(cluster, layer)["state"] == "lost"
    first = cluster.call(2, f"{API}/lost/blobs?n=1").json()
    second = cluster.call(2, f"{API}/lost/blobs?n=1&last={first['last']}").json()
    assert [blob["digest"] for blob in first["blobs"] + second["blobs"]] == sorted(map(digest_of, (layer, manifest)))

    result = repair(cluster, tmp_path)
    assert (result["repaired_bytes"], result["still_lost"]) == (len(layer) + len(manifest), [])
    assert all(len(record(cluster, content)["holders"]) >= 2 for content in (layer, manifest))
    wait_until(lambda: record(cluster, layer)["state"] == "replicated", 60, "the third copy follows")
    assert all(blob_file(cluster.data_dir(node), digest_of(layer)).read_bytes() == layer for node in (1, 2, 3))
    assert cluster.call(1, "/v2/_catalog").json()["repositories"] == ["prod/web"]
    entries = cluster.call(1, f"{API}/audit/entries?action=blob.repaired").json()["entries"]
    assert {(entry["actor"], entry["object"]) for entry in entries} == {
        (cluster.admin[0], digest_of(content)) for content in (layer, manifest)}

    cluster.kill(3)
    cluster.leader()
    assert not repair(cluster, tmp_path, code=1)["disks_checked"]


def test_what_cannot_be_repaired_is_named(fresh_cluster, tmp_path):
    node = fresh_cluster(nodes=1)
    wait_announced(node)
    old, damaged = (push(node, name, name)[1] for name in ("old", "damaged"))
    must(node, "backup", "create", tmp_path)
    new = push(node, "new", "new")[1]
    lose_files(node, old, damaged, new)
    blob_file(tmp_path, digest_of(damaged)).write_bytes(bytes(len(damaged)))
    for options in (["--dry-run"], []):
        result = repair(node, tmp_path, *options, code=1)
        assert {blob["digest"]: blob["reason"] for blob in result["still_lost"]} == {
            digest_of(damaged): "damaged", digest_of(new): "absent"}
        assert [image["repository"] for image in result["images"]] == ["damaged", "new"]
    assert pull(node, "old", old) == old
    assert "  new:1: 1 missing" in run(node, "backup", "repair", tmp_path).stdout

    def send(content, body, auth=True):
        return node.call(1, f"{API}/blobs/{digest_of(content)}/repair", "POST", body, auth=auth).status
    user = ("pusher", "a password of the pusher")
    rights = [{"repositories": "**", "actions": ["pull", "push", "delete"]}]
    expect(node.call(1, f"{API}/users/{user[0]}", "PUT", {"password": user[1], "bindings": rights}), 201)
    assert [send(new, new, user), send(new, b"short"), send(b"unknown", b"unknown")] == [403, 400, 404]
    assert record(node, new)["state"] == "lost"


def test_an_import_repairs_a_stage(fresh_cluster, tmp_path):
    node = fresh_cluster(nodes=1)
    wait_announced(node)
    expect(node.call(1, f"{API}/pipelines/shop", "PUT", {"stages": STAGES}), 200)
    _, layer, manifest = push(node, "dev/web", "web")
    must(node, "promote", "dev/web:1")
    must(node, "backup", "create", tmp_path)
    lose_files(node, layer, manifest)
    must(node, "image", "import", "--from-backup", tmp_path, "--repositories", "prod/web:1")
    assert pull(node, "prod/web", layer) == layer and node.call(1, "/v2/prod/web/manifests/1").body == manifest


@pytest.mark.long
def test_the_catalog_is_not_believed_about_the_bucket(node, bucket, tmp_path):
    layer = push_cold(node, "app", "app")
    must(node, "backup", "create", tmp_path)
    must(node, "backup", "create", tmp_path, "--without-bucket")
    commands = (("backup", "repair", tmp_path), ("image", "import", "--from-backup", tmp_path, "--repositories", "**"))
    for command in commands:
        for key in bucket.objects(digest_of(layer)):
            bucket.delete(key)
        must(node, *command)
        assert pull(node, "app", layer) == layer
        wait_cold(node, digest_of(layer))
    bucket.proxy.rule = lambda request: error(403, "AccessDenied") if "list-type" in request.query else None
    for command in commands:
        done = run(node, *command)
        assert done.returncode == 1 and "it is unknown whether" in done.stderr, done


@pytest.mark.long
def test_more_than_fits_passes_through_the_disk(bucket, fresh_cluster, tmp_path):
    node = fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1\nfree_space_mark: 4MiB\n")
    bucket.give_to(node, store="bucket")
    layers = [push(node, "app", seed, 4 << 20)[1] for seed in range(10)]
    wait_until(lambda: not any(record(node, layer)["holders"] for layer in layers), 60, "all layers are cold")
    must(node, "backup", "create", tmp_path)
    for key in bucket.keys("blobs/"):
        bucket.delete(key)
    with small_disk(node, 20 << 20):
        must(node, "bucket", "update", "--read-only", "yes")
        assert {blob["reason"] for blob in repair(node, tmp_path, code=1)["still_lost"]} == {"no-room"}
        must(node, "bucket", "update", "--read-only", "no")
        assert repair(node, tmp_path)["repaired_bytes"] > 20 << 20
        assert all(pull(node, "app", layer) == layer for layer in layers)


def times(node):
    text = node.call(1, "/metrics").body.decode()
    found = re.findall(r"^caisson_backup_(\w+)_timestamp_seconds (\d+)$", text, re.M)
    return {name: int(value) for name, value in found}


@pytest.mark.long
def test_complete_partial_and_expired_backups_differ(node, restored, tmp_path):
    place = tmp_path / "place"
    push_cold(node, "app", "app")
    must(node, "bucket", "update", "--keep-deleted", "1h", "--yes")
    must(node, "backup", "create", place, "--without-bucket")
    partial = times(node)
    assert partial["last"] == 0 and 3500 < partial["partial_expiry"] - partial["partial_last"] <= 3600
    assert "does not protect" in must(node, "backup", "verify", place)
    must(node, "backup", "create", place)
    assert times(node)["last"] >= times(node)["partial_last"] == partial["partial_last"]

    must(node, "bucket", "update", "--keep-deleted", "0s", "--yes")
    assert times(node)["partial_expiry"] <= partial["partial_last"]
    must(node, "bucket", "update", "--keep-deleted", "1h", "--yes")
    assert times(node)["partial_expiry"] <= partial["partial_last"], "deleted objects do not come back"
    must(node, "bucket", "update", "--keep-deleted", "0s", "--yes")
    must(node, "backup", "create", place, "--without-bucket")
    done = run(node, "backup", "verify", place)
    assert done.returncode == 1 and "expired" in done.stderr, done
    assert "good" not in done.stdout and "intact" not in done.stdout, done
    assert "expired at" in restored(place, tmp_path / "data").done.stderr
    rows = must(node, "backup", "list", place).splitlines()
    assert [row.split()[-2] for row in rows] == ["KIND", "expired", "complete", "partial"]
