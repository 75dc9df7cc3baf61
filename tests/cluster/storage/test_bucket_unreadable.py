"""Objects that the bucket has but does not return, lifecycle rules, and adopted keys that nothing uses any more."""
import http.client
import json
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import buckets
import caisson
from buckets import must, run
from caisson import wait_until
from cold_content import record, wait_cold

pytestmark = pytest.mark.long

SIZE = 100_000


@pytest.fixture(name="node")
def _node(bucket, fresh_cluster):
    """One node that keeps nothing that the bucket has."""
    node = fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1\ncollect_interval_ms: 200\n")
    bucket.give_to(node, store="bucket")
    return node


def cold_image(node, bucket, name):
    """Pushes NAME:1, and returns its layer and the key of that."""
    config, layer, manifest = node.image(name, SIZE)
    for data in config, layer:
        node.push_blob(1, name, data)
    caisson.expect(node.put_manifest(1, name, "1", manifest), 201)
    wait_cold(node, caisson.digest_of(layer))
    key, = bucket.objects(caisson.digest_of(layer))
    return layer, key


def pull(node, name, layer, method="GET"):
    return node.call(1, f"/v2/{name}/blobs/{caisson.digest_of(layer)}", method)


def state_of(node, layer):
    return record(node, caisson.digest_of(layer))["object"]["state"]


def verify(bucket, node, *options, code):
    """Returns {key: (finding, cause)}."""
    done = run(node, "bucket", "verify", *options, "-o", "json")
    report = json.loads(done.stdout)
    assert done.returncode == code and report["error"] is None, done
    return {one["key"].removeprefix(bucket.prefix + "/"): (one["what"], one.get("cause")) for one in report["findings"]}


def test_archived_objects_are_shown_and_return_by_themselves_or_with_a_push(bucket, node):
    (kept, kept_key), (pushed, pushed_key), (wrong, wrong_key) = (
        cold_image(node, bucket, name) for name in ("kept", "pushed", "wrong"))
    archived = {kept_key, pushed_key, wrong_key}

    def archive(request):
        if "list-type" in request.query:
            answer = request.forward()
            answer.body = answer.body.replace(b"STANDARD", b"GLACIER")
            return answer
        if request.method == "GET" and request.key.removeprefix(bucket.prefix + "/") in archived:
            return buckets.error(403, "InvalidObjectState")
        return None

    bucket.proxy.rule = archive
    assert verify(bucket, node, code=1) == dict.fromkeys(archived, ("unreadable", "archived"))
    status, doctor = run(node, "status"), run(node, "doctor")
    assert status.returncode == 1 and status.stdout.startswith("UNHEALTHY:"), status
    cause = f"{kept_key}: archived: it responded with status 403 InvalidObjectState"
    for text in "kept:1", cause, "caisson backup repair PLACE":
        assert text in status.stdout
    assert "3 objects in the bucket are unreadable" in doctor.stdout and "kept:1" in doctor.stdout, doctor
    assert "unreadable" in must(node, "bucket", "show").lower()
    assert b"caisson_bucket_unreadable_objects 3\n" in node.call(1, "/metrics").body
    refusal = pull(node, "kept", kept)
    assert refusal.status == 503 and "archived" in refusal.error()[1] and "the test says" not in refusal.error()[1]

    assert pull(node, "pushed", pushed, "HEAD").status == 404
    node.push_blob(1, "pushed", pushed)
    wait_until(lambda: state_of(node, pushed) == "stored", 30, "it has a new object")
    assert pull(node, "pushed", pushed).body == pushed

    bucket.put(wrong_key, wrong[::-1])
    archived -= {kept_key, wrong_key}
    wait_until(lambda: (state_of(node, kept), state_of(node, wrong)) == ("stored", "lost"), 60, "both were read")
    assert pull(node, "kept", kept).body == kept and node.status(1)["bucket"]["unreadable_objects"] == 0


def test_one_failing_object_holds_up_neither_clients_nor_the_others(bucket, node):
    (bad, bad_key), (good, _) = cold_image(node, bucket, "bad"), cold_image(node, bucket, "good")
    slow_down = buckets.error(503, "SlowDownRead")
    slow_down.headers["Retry-After"] = "60"
    bucket.proxy.rule = lambda request: slow_down if request.key.endswith(bad_key) else None
    for _ in range(3):
        began = time.monotonic()
        assert pull(node, "bad", bad).status == 503 and time.monotonic() - began < 10
    assert pull(node, "good", good).body == good and "the bucket is down" not in node.log(1)


def test_only_lasting_faults_of_a_key_make_it_unreadable(short_times, bucket, node):
    layers = {key: layer for layer, key in (cold_image(node, bucket, name) for name in "abcde")}
    rotten, refused, throttled, brief, damaged = sorted(layers)
    bucket.put(damaged, bytes(SIZE))
    hiccups = [buckets.error(500, "InternalError")] * 7

    def fail(request):
        key = request.key.removeprefix(bucket.prefix + "/")
        if key == rotten and not request.headers.get("Range"):  # As MinIO does it: the damage is in the middle.
            answer = request.forward()
            answer.pieces = [answer.body[:5000]]
            return answer
        if key == brief and hiccups:
            return hiccups.pop()
        is_at_damage = key == rotten and request.headers["Range"] != "bytes=0-0"
        return {rotten: is_at_damage and buckets.error(503, "SlowDownRead"), throttled: buckets.error(503, "SlowDown"),
                refused: buckets.error(403, "AccessDenied")}.get(key)

    bucket.proxy.rule = fail
    assert verify(bucket, node, "--content", code=1) == {
        rotten: ("unreadable", "failing"), refused: ("unreadable", "refused"), throttled: ("unreadable", "failing"),
        damaged: ("damaged", None)}
    assert [state_of(node, layers[key]) for key in sorted(layers)] == [
        "unreadable", "unreadable", "stored", "stored", "lost"]

    # When nothing can be read, that says nothing about an object.
    def outage(request):
        if "list-type" in request.query:
            bucket.proxy.rule = lambda _: buckets.error(500, "InternalError")

    bucket.proxy.rule = outage
    done = run(node, "bucket", "verify", "--content")
    assert done.returncode == 1 and "owner.json" in done.stderr and state_of(node, layers[brief]) == "stored", done
    bucket.proxy.rule = None
    wait_until(lambda: node.status(1)["bucket"]["unreadable_objects"] == 0, 30, "they are back")


def test_a_pull_finds_an_unreadable_object_for_all_nodes(short_times, bucket, fresh_cluster):
    cluster = fresh_cluster(extra=bucket.node_keys + "bucket_cache: 1\n")
    bucket.give_to(cluster, store="bucket")
    layer, key = cold_image(cluster, bucket, "app")
    bucket.proxy.rule = lambda request: buckets.error(500, "InternalError") if request.key.endswith(key) else None
    assert pull(cluster, "app", layer).status == 503
    wait_until(lambda: all(cluster.status(node)["bucket"]["unreadable_objects"] == 1 for node in (1, 2, 3)), 30,
               "all nodes know")
    assert run(cluster, "status", node=2).returncode == 1 and "the bucket is down" not in cluster.logs()
    bucket.proxy.rule = None
    wait_until(lambda: pull(cluster, "app", layer).body == layer, 30, "it is back")


def fail_four_objects(bucket, node, answer):
    """Pushes a layer whose objects all give this answer. Returns it when the rewrites have paused."""
    config, layer, manifest = node.image("app", SIZE)
    digest = caisson.digest_of(layer)
    bucket.proxy.rule = lambda request: answer if request.method == "GET" and digest[7:] in request.key else None
    for data in config, layer:
        node.push_blob(1, "app", data)
    caisson.expect(node.put_manifest(1, "app", "1", manifest), 201)
    wait_failed(bucket, node, layer, 4)
    return layer


def wait_failed(bucket, node, layer, n):
    def has_failed():
        keys = bucket.objects(caisson.digest_of(layer))
        assert len(keys) <= n
        state = node.call(1, "/api/v1/bucket").json()["state"]
        return len(keys) == n and state["dead"]["objects"] == n - 1 and state["missing"]["objects"] == 1

    wait_until(has_failed, 40, f"{n} objects have failed")


@pytest.mark.parametrize("answer, state", [
    (buckets.error(404, "NoSuchKey"), "lost"), (caisson.Answer(200, {}, b"<html></html>"), "lost"),
    (buckets.error(403, "InvalidObjectState"), "unreadable")], ids=["missing", "page", "archived"])
def test_an_object_that_was_rewritten_in_vain_does_not_count(short_times, bucket, node, answer, state, tmp_path):
    layer = fail_four_objects(bucket, node, answer)
    assert state_of(node, layer) == state
    assert state in run(node, "status").stdout.splitlines()[0] and state in run(node, "doctor").stdout
    assert b"\ncaisson_bucket_missing_objects 1\n" in node.call(1, "/metrics").body
    must(node, "backup", "create", tmp_path / "backups", "--without-bucket")
    assert any(path.read_bytes() == layer for path in (tmp_path / "backups").rglob("*") if path.is_file())
    assert pull(node, "app", layer).body == layer
    bucket.proxy.rule = None
    node.push_blob(1, "app", layer)
    wait_until(lambda: state_of(node, layer) == "stored", 5, "an upload does not wait for the pause")


def test_later_rewrites_come_by_themselves_and_ever_more_slowly(short_times, bucket, node):
    """The short pauses are 9 and 18 seconds."""
    layer = fail_four_objects(bucket, node, buckets.error(404, "NoSuchKey"))
    began = time.monotonic()
    cold_image(node, bucket, "other")
    wait_failed(bucket, node, layer, 5)
    fifth = time.monotonic()
    bucket.proxy.rule = None
    wait_until(lambda: state_of(node, layer) == "stored", 45, "the sixth object is good")
    assert fifth - began > 5 and time.monotonic() - fifth > 14
    assert len(bucket.objects(caisson.digest_of(layer))) == 6 and pull(node, "app", layer).body == layer


def test_one_pull_of_a_damaged_object_is_enough(bucket, node):
    layer, key = cold_image(node, bucket, "app")
    bucket.put(key, b"rotten!!" + layer[8:])
    reads, refused = [], []

    def slowly(request):  # The client then has its first bytes, so that the node cannot begin anew.
        # The first check gets no verdict. It is the second read of the object, or a later one.
        if request.key.endswith("owner.json") and len(reads) >= 2 and refused[:1] in ([], [len(reads)]):
            refused.append(len(reads))
            return buckets.error(500, "InternalError")
        if request.key.endswith(key):
            reads.append(key)
            answer = request.forward()
            answer.pieces = (time.sleep(0.3) or part for part in (answer.body[:-100], answer.body[-100:]))
            return answer
        return None

    bucket.proxy.rule = slowly
    with pytest.raises((http.client.HTTPException, OSError)):
        pull(node, "app", layer)
    wait_until(lambda: state_of(node, layer) == "lost", 10, "the node has read it again")
    assert refused


def test_a_key_that_hangs_is_waited_for_only_once(bucket, fresh_cluster):
    cluster = fresh_cluster(extra=bucket.node_keys + "bucket_cache: 1\n")
    bucket.give_to(cluster, store="bucket")
    layer, key = cold_image(cluster, bucket, "app")
    over = threading.Event()

    def hang(request):
        if request.key.endswith(key):
            over.wait(60)

    def wait_of(node):  # For a range, the nodes share one download.
        began = time.monotonic()
        path = f"/v2/app/blobs/{caisson.digest_of(layer)}"
        assert cluster.call(node, path, "GET", None, {"Range": "bytes=1-2"}).status == 503
        return time.monotonic() - began

    bucket.proxy.rule = hang
    try:
        with ThreadPoolExecutor() as pool:
            assert max(pool.map(wait_of, (1, 2, 3))) < 20
            assert max(pool.map(wait_of, (1, 2, 3))) < 5
    finally:
        over.set()
    wait_until(lambda: pull(cluster, "app", layer).body == layer, 30, "it is back")


def test_verify_keeps_what_it_learns_about_lifecycle_rules(bucket, node):
    def shown(answer):
        bucket.proxy.rule = lambda request: answer if "lifecycle" in request.query else None
        return must(node, "bucket", "verify"), run(node, "doctor").stdout

    rule = (b"<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>30</Days></Expiration></Rule>"
            b"</LifecycleConfiguration>")
    assert all("could not check" in text for text in shown(buckets.error(403, "AccessDenied")))
    assert all("a lifecycle rule of the bucket expires" in text for text in shown(caisson.Answer(200, {}, rule)))
    assert run(node, "status").stdout.startswith("Warning: a lifecycle rule")
    assert "found no lifecycle rule" in shown(buckets.error(404, "NoSuchLifecycleConfiguration"))[1]


def test_adopted_keys_that_were_collected_are_reported_and_later_deleted(bucket, node):
    must(node, "bucket", "update", "--adopt-prefix", f"{bucket.prefix}/old", "--keep-deleted", "0s", "--yes")
    must(node, "gc", "update", "--lease", "1s", "--force", "--yes")
    digests, keys = [], []
    for seed in range(3):
        layer = random.Random(seed).randbytes(SIZE)
        digests.append(caisson.digest_of(layer))
        keys.append(f"old/docker/registry/v2/blobs/sha256/{digests[-1][7:9]}/{digests[-1][7:]}/data")
        bucket.put(keys[-1], layer)

    def adopt(digest):
        body = json.dumps({"repository": "app", "digest": digest, "size": SIZE}).encode()
        caisson.expect(node.call(1, "/api/v1/bucket/adopt", "POST", body, {"Content-Type": "application/json"}), 204)

    adopt(digests[0])
    adopt(digests[1])
    wait_until(lambda: all(node.call(1, f"/api/v1/blobs/{one}").status == 404 for one in digests), 60, "collection")
    must(node, "gc", "update", "--lease", "1d", "--yes")
    adopt(digests[1])
    must(node, "bucket", "prune", "--yes")
    assert verify(bucket, node, code=0) == {keys[0]: ("unused_adopted", None)} and bucket.get(keys[0])

    must(node, "bucket", "update", "--delete-adopted", "yes", "--yes")
    wait_until(lambda: verify(bucket, node, code=0) == {}, 30, "it is deleted")
    assert set(bucket.keys("old/")) == set(keys[1:]), "what is in use, or was never adopted, stays"
