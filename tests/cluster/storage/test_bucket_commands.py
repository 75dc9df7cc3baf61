"""`caisson bucket`: giving a cluster a bucket, checking it, and the ways out of it."""
import contextlib
import json
import os
import random

import pytest

import buckets
import caisson
from buckets import must, run
from caisson import wait_until
from cold_content import wait_cold
from restores import _restored  # noqa: F401 (a fixture)

pytestmark = pytest.mark.long

SIZE = 64 * 1024 + 1
NO_CACHE = "bucket_cache: 1\n"


def push(cluster, seed):
    """Returns the digest and the bytes of a blob that is just large enough for the bucket."""
    data = random.Random(seed).randbytes(SIZE)
    return cluster.push_blob(1, "app", data), data


def count(cluster, what):
    return cluster.call(1, "/api/v1/bucket").json()["state"][what]["objects"]


def pull(cluster, digest, node=1):
    return cluster.call(node, f"/v2/app/blobs/{digest}")


def refused(cluster, *arguments, code=None):
    done = run(cluster, *arguments)
    assert done.returncode == code if code else done.returncode != 0, done
    return done.stderr


def findings(bucket, cluster, *arguments, code=0, node=1):
    """Returns {key: finding} of a `caisson bucket` that ends with this code."""
    done = run(cluster, "bucket", *arguments, "-o", "json", node=node)
    assert done.returncode == code and json.loads(done.stdout)["error"] is None, done
    return {one["key"].removeprefix(bucket.prefix + "/"): one["what"] for one in json.loads(done.stdout)["findings"]}


def orphan(cluster, number):
    """Returns a key that this cluster could have written."""
    return f"blobs/sha256/00/{'0' * 64}.{cluster.status(1)['cluster'][:6]}{number:010x}"


def begin_upload(bucket, key):
    caisson.expect(bucket.server.call("POST", f"{bucket.prefix}/{key}", query={"uploads": ""}), 200)


def trail(cluster, action):
    """Returns (actor, after) of the audit records."""
    entries = cluster.call(1, f"/api/v1/audit/entries?action={action}").json()["entries"]
    return [(entry["actor"], entry["after"]) for entry in sorted(entries, key=lambda entry: entry["number"])]


@pytest.fixture(name="node")
def _node(bucket, fresh_cluster):
    """One node that keeps nothing that the bucket has."""
    node = fresh_cluster(nodes=1, extra=bucket.node_keys + NO_CACHE)
    bucket.give_to(node, store="bucket")
    return node


@pytest.fixture(name="other_servers", scope="module", autouse=True)
def _other_servers(request):
    """{kind: its server, or why it cannot run}, for the chosen tests. SeaweedFS stalls in its first 20 seconds, so
    these start before all tests of the file, and are used last."""
    servers = {}
    with contextlib.ExitStack() as stack:
        for item in request.session.items:
            if getattr(item, "originalname", "") == test_other_servers_store_and_return_content.__name__:
                kind = item.callspec.params["kind"]
                try:
                    servers[kind] = stack.enter_context(kind())
                except buckets.conda_tool.CannotRun as why:
                    servers[kind] = why
        yield servers


def test_create_names_what_is_wrong_and_changes_nothing(bucket, fresh_cluster):
    node = fresh_cluster(nodes=1, extra=bucket.node_keys)
    create = ["bucket", "create", *bucket.arguments]
    assert "has no bucket" in refused(node, "bucket", "show", code=1)
    assert "--region" in refused(node, *create[:-1], "elsewhere", code=1)
    assert "bucket's name" in refused(node, *create[:2], "s3://nowhere/x", *create[3:], code=1)
    secret = refused(node, *create[:4], "http://me:secret@127.0.0.1:1", *create[5:], code=64)
    assert "without a path or credentials" in secret and "secret" not in secret
    assert "redirect_networks" in refused(node, *create, "--redirect-networks", "everybody", code=64)

    bucket.proxy.rule = lambda request: buckets.error(403, "AccessDenied") if "list-type" in request.query else None
    assert "node-1: cannot list objects" in refused(node, *create, code=1)
    bucket.proxy.rule = lambda request: caisson.Answer(200, {"ETag": '"x"'}, b"") if request.method == "PUT" else None
    assert "ignores Content-MD5" in refused(node, *create, code=1)
    bucket.proxy.rule = None
    assert "dry run" in must(node, *create, "--dry-run")
    assert bucket.keys() == {} and bucket.uploads() == []

    other = json.dumps({"cluster": "0" * 32}).encode()
    bucket.put("owner.json", other)
    assert "another cluster" in refused(node, *create, code=4)
    assert bucket.get("owner.json") == other and node.call(1, "/api/v1/bucket").status == 404

    bucket.delete("owner.json")
    must(node, *create)
    assert list(bucket.keys()) == ["owner.json"]
    assert "already" in refused(node, *create, code=4)
    stale = node.call(1, "/api/v1/bucket", "PUT", node.call(1, "/api/v1/bucket").json(), {"X-Settings-Seen": "1"})
    assert stale.error()[0] == "SETTINGS_CHANGED", stale


def test_a_bucket_from_a_file_is_claimed_and_exported(bucket, fresh_cluster, tmp_path):
    node = fresh_cluster(nodes=1, extra=bucket.node_keys)
    path = tmp_path / "bucket.yaml"
    document = {"kind": "bucket", "name": bucket.url, "endpoint": bucket.proxy.url, "region": buckets.REGION}
    path.write_text(json.dumps(document))
    must(node, "apply", "-f", path)
    must(node, "replication", "update", "--store", "both")
    digest, _ = push(node, 1)
    wait_until(lambda: count(node, "stored") == 1, 60, "the blob is written")
    assert bucket.objects(digest)

    must(node, "bucket", "update", "--keep-deleted", "30d", "--add-redirect-networks", "10.0.0.0/8")
    path.write_text(must(node, "bucket", "show", "-o", "yaml"))
    assert "30d" in path.read_text() and "10.0.0.0/8" in must(node, "config", "export")
    assert json.loads(must(node, "apply", "-f", path, "-o", "json"))["changes"] == []
    path.write_text(json.dumps({**document, "name": bucket.url + "-2"}))
    assert "a different location" in refused(node, "apply", "-f", path, "--prune")


def test_a_backup_from_an_outage_of_the_bucket_is_not_called_good(short_times, bucket, node, tmp_path):
    digest, _ = push(node, 1)
    wait_cold(node, digest)
    bucket.proxy.rule = lambda _: buckets.error(503, "ServiceUnavailable")
    (tmp_path / "failpoints").write_text("backup.no_waits errors\n")
    done = run(node, "backup", "create", tmp_path / "backups", CAISSON=os.environ["CAISSON"],
               CAISSON_FAILPOINTS=str(tmp_path / "failpoints"))
    assert done.returncode == 1 and digest in done.stderr, done
    done = run(node, "backup", "verify", tmp_path / "backups")
    assert done.returncode == 1 and f"missing: {digest}" in done.stdout, done


def test_objects_that_are_put_back_are_found_again(bucket, node):
    (deleted, first), (flipped, second), (cut, third) = (push(node, seed) for seed in range(3))
    wait_cold(node, deleted, flipped, cut)
    keys = [key for digest in (deleted, flipped, cut) for key in bucket.objects(digest)]
    before = bucket.proxy.count("GET", "/blobs/")
    said = must(node, "bucket", "verify")
    assert "Verified: 3 objects" in said and "Only names and sizes" in said
    assert bucket.proxy.count("GET", "/blobs/") == before

    bucket.delete(keys[0])
    bucket.put(keys[1], second[::-1])
    bucket.put(keys[2], third[:-1])
    owner = bucket.get("owner.json")
    bucket.proxy.rule = lambda request: buckets.error(403, "InvalidObjectState") if "/blobs/" in request.key else None
    assert findings(bucket, node, "prune", "--dry-run") == {keys[0]: "unreadable", keys[2]: "unreadable"}
    bucket.proxy.rule = lambda request: bucket.delete("owner.json") if "list-type" in request.query else None
    done = run(node, "bucket", "verify")
    assert done.returncode == 1 and "owner.json" in done.stderr and "Verified" not in done.stdout, done
    bucket.proxy.rule = None
    bucket.put("owner.json", owner)
    assert findings(bucket, node, "prune", "--dry-run") == {keys[0]: "missing", keys[2]: "damaged"}
    assert count(node, "missing") == 0

    assert findings(bucket, node, "verify", "--content", code=1) == dict(zip(keys, ("missing", "damaged", "damaged")))
    assert count(node, "missing") == 3 and pull(node, deleted).status != 200
    bucket.put(keys[0], first)
    bucket.put(keys[2], third)
    assert findings(bucket, node, "verify", code=1) == dict(zip(keys, ("found", "damaged", "found")))
    assert count(node, "missing") == 1 and pull(node, deleted).body == first


def test_prune_deletes_only_unknown_keys_and_believes_no_list(bucket, node):
    digest, data = push(node, 1)
    wait_cold(node, digest)
    unknown = [orphan(node, 5), orphan(node, 5) + ".sums"]
    foreign = ["notes.txt", orphan(node, 0)[:-16] + f"{1:016x}", orphan(node, 6) + ".old"]
    for key in unknown + foreign:
        bucket.put(key, b"xyz")
    uploads = [orphan(node, 7), *bucket.objects(digest)]
    for key in uploads:
        begin_upload(bucket, key)
    others = dict.fromkeys(foreign, "foreign")

    def in_small_pages(request):
        if "list-type" not in request.query:
            return None
        answer = bucket.server.call("GET", "", query={**request.query, "max-keys": "2"})
        answer.body = answer.body.replace(bucket.objects(digest)[0].encode(), b"owner.json")
        return answer
    bucket.proxy.rule = in_small_pages
    assert findings(bucket, node, "prune", "--dry-run") == {
        **dict.fromkeys(unknown, "unknown"), **dict.fromkeys(uploads, "open_upload"), **others}
    must(node, "bucket", "update", "--read-only", "yes")
    assert "read-only" in refused(node, "bucket", "prune")
    must(node, "bucket", "update", "--read-only", "no")
    assert findings(bucket, node, "prune") == {**dict.fromkeys(unknown + uploads, "deleted"), **others}
    assert bucket.uploads() == []
    assert trail(node, "bucket.prune-began") == [("admin", {"other_clusters": False})]
    assert trail(node, "bucket.pruned") == [("admin", {"objects": 4, "bytes": 6})]
    assert set(bucket.keys()) == {"owner.json", *foreign, *bucket.objects(digest)} and pull(node, digest).body == data
    assert b"caisson_bucket_unknown_objects 3\n" in node.call(1, "/metrics").body


def test_a_cluster_moves_to_a_whole_copy_and_then_out_of_the_bucket(garage, bucket, fresh_cluster):
    cluster = fresh_cluster(extra=bucket.node_keys + NO_CACHE)
    bucket.give_to(cluster, store="bucket")
    assert must(cluster, "bucket", "test").count("reads, writes and deletes") == 3
    blobs = dict(push(cluster, seed) for seed in range(2))
    wait_cold(cluster, *blobs)
    assert findings(bucket, cluster, "verify", node=cluster.leader() % 3 + 1) == {}

    with buckets.Bucket(garage) as copy:
        # The new provider has a key of its own, and neither accepts the other's.
        key = buckets.KEY[:-4] + "cdef"
        garage.run("key", "import", "--yes", "-n", "second", key, buckets.SECRET)
        garage.run("bucket", "allow", "--read", "--write", buckets.NAME, "--key", "second")
        for place, own in (bucket, buckets.KEY), (copy, key):
            place.proxy.rule = lambda request, own=own: (
                None if own in request.headers["Authorization"] else buckets.error(403, "InvalidAccessKeyId"))
        bucket.credentials.write_text(f"{bucket.credentials.read_text()}{key}:{buckets.SECRET} {copy.proxy.url}\n")
        move = ["bucket", "update", "--url", copy.url, "--endpoint", copy.proxy.url]
        assert "--read-only" in refused(cluster, *move)
        must(cluster, "bucket", "update", "--read-only", "yes")
        assert "it is empty or an incomplete copy" in refused(cluster, *move, code=1)
        last, *rest = sorted(bucket.keys())
        for key in rest:
            copy.put(key, bucket.get(key))
        assert last in refused(cluster, *move, code=1) and count(cluster, "missing") == 0
        copy.put(last, bucket.get(last))

        def archive(request):
            if request.key.endswith(last):
                return buckets.error(403, "InvalidObjectState")
            answer = request.forward()
            answer.body = answer.body.replace(b">STANDARD<", b">GLACIER<")
            return answer

        rule, copy.proxy.rule = copy.proxy.rule, archive
        text = refused(cluster, *move, code=1)
        assert "does not return 1 object" in text and "(archived)" in text and "lacks" not in text, text
        copy.proxy.rule = rule
        assert all(pull(cluster, digest).body == data for digest, data in blobs.items())
        must(cluster, *move, "--read-only", "no")
        bucket.proxy.close()

        assert "--store disk" in refused(cluster, "bucket", "delete")
        must(cluster, "replication", "update", "--store", "disk")
        wait_until(lambda: run(cluster, "bucket", "delete").returncode == 0, 120, "the disks have all content")
        assert len(copy.keys("blobs/")) == 2
    assert all(pull(cluster, digest, node).body == data for digest, data in blobs.items() for node in (1, 2, 3))


def test_after_a_take_over_the_former_owner_stops(short_times, bucket, node, restored, tmp_path):
    (kept, data), (gone, _) = push(node, 1), push(node, 2)
    wait_cold(node, kept, gone)
    must(node, "backup", "create", tmp_path / "backups", "--without-bucket")
    standby = restored(tmp_path / "backups", tmp_path / "standby")
    standby.admin, standby.dir, standby.logs = node.admin, tmp_path, (tmp_path / "standby.log").read_text
    (tmp_path / "standby.yaml").write_text(caisson.quick(bucket.node_keys))
    [key] = bucket.objects(gone)
    bucket.delete(key)
    later, later_data = push(node, 5)
    wait_cold(node, later)
    others = dict.fromkeys(bucket.objects(later), "other_cluster")

    # Nobody asks it to verify, and its first try fails.
    before = len(bucket.proxy.seen)
    refusals = [buckets.error(403, "AccessDenied")]
    bucket.proxy.rule = lambda request: refusals.pop() if refusals and "list-type" in request.query else None
    standby.serve(options=("--config", tmp_path / "standby.yaml"))
    wait_until(lambda: count(standby, "missing") == 1, 60, "the standby misses the object")
    assert standby.call(1, f"/v2/app/blobs/{gone}", "HEAD").status == 404 and not refusals

    assert "writes were not tried" in must(standby, "bucket", "test")
    assert "take-over" in refused(standby, "bucket", "prune")
    assert findings(bucket, standby, "take-over", "--dry-run") == {key: "missing", **others}
    assert {method for method, _, _ in bucket.proxy.seen[before:]} == {"GET"}

    assert findings(bucket, standby, "take-over", code=1) == {key: "missing", **others}
    assert [(actor, after["owner"]) for actor, after in trail(standby, "bucket.changed")] == [
        ("admin", "nobody"), ("admin", standby.status(1)["cluster"])]
    assert standby.call(1, "/api/v1/bucket").json()["state"]["owned"] and pull(standby, kept).body == data
    wait_until(lambda: node.status(1)["bucket"]["condition"] == "foreign", 60, "the former owner stops")
    (old, _), (new, _) = push(node, 3), push(standby, 4)
    wait_until(lambda: bucket.objects(new), 60, "the new owner writes")
    assert bucket.objects(old) == [] and "another cluster" in refused(node, "bucket", "prune")

    assert findings(bucket, standby, "prune", code=1) == {key: "missing", **others}
    assert pull(node, later).body == later_data
    assert findings(bucket, standby, "prune", "--other-clusters", code=1) == {
        key: "missing", **dict.fromkeys(others, "deleted")}
    assert bucket.objects(later) == [] and pull(standby, kept).body == data


def test_a_take_over_of_an_emptied_bucket_drops_no_copy(short_times, bucket, node):
    must(node, "replication", "update", "--store", "both")
    digest, data = push(node, 1)
    wait_until(lambda: count(node, "stored") == 1, 60, "it is in the bucket")
    [key] = bucket.objects(digest)
    bucket.delete(key)
    bucket.delete("owner.json")
    wait_until(lambda: node.status(1)["bucket"]["condition"] == "unowned", 60, "the node misses owner.json")
    must(node, "replication", "update", "--store", "bucket")
    assert findings(bucket, node, "take-over", code=1) == {key: "missing"}
    assert pull(node, digest).body == data
    wait_until(lambda: bucket.objects(digest), 60, "it is written again")


@pytest.mark.parametrize("kind", [buckets.MinIO, buckets.SeaweedFS])
def test_other_servers_store_and_return_content(kind, other_servers, fresh_cluster):
    server = other_servers[kind]
    if isinstance(server, buckets.conda_tool.CannotRun):
        pytest.skip(str(server))
    with buckets.Bucket(server) as bucket:
        node = fresh_cluster(nodes=1, extra=bucket.node_keys + NO_CACHE)
        bucket.give_to(node, store="bucket")
        (digest, data), (gone, _) = push(node, 1), push(node, 2)
        parted = random.Random(3).randbytes(1 << 20) * 64 + b"x"
        large = node.push_blob(1, "app", parted)
        wait_cold(node, digest, gone, large)
        assert pull(node, digest).body == data and caisson.digest_of(pull(node, large).body) == large
        [key] = bucket.objects(gone)
        bucket.delete(key)
        [whole] = bucket.objects(large)
        assert findings(bucket, node, "verify", code=1) == {key: "missing"} and not bucket.proxy.count("GET", ".sums")
        bucket.delete(whole + ".sums")
        bucket.put(orphan(node, 7), b"x")
        begin_upload(bucket, orphan(node, 8))
        upload = {} if kind is buckets.MinIO else {orphan(node, 8): "deleted"}
        assert findings(bucket, node, "prune", code=1) == {
            key: "missing", whole + ".sums": "no_sums", orphan(node, 7): "deleted", **upload}
        assert count(node, "stored") == 2 and bucket.uploads() == []
