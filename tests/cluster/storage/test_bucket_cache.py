"""Disks as a cache of the bucket: its bounds and order, full disks, and all that must work on an image which no disk
has."""
import hashlib
import json
import os
import random
import tarfile
import time

import pytest

import alerts
import buckets
import caisson
from artifacts import TEST_RESULT
from buckets import must
from cold_content import KIB, MIB, pull, record, state, wait_cold
from scan_worker import ScanWorker
from signer import Attacher, Signer
from small_disk import small_disk

pytestmark = pytest.mark.long


def content(seed, size):
    return random.Random(seed).randbytes(size)


def file_of(cluster, node, digest):
    digits = digest.removeprefix("sha256:")
    return cluster.data_dir(node) / "blobs" / "sha256" / digits[:2] / digits


def wait_written(cluster, node=1):
    caisson.wait_until(lambda: state(cluster, node)["waiting_bytes"] == 0, 30, "all content is in the bucket")


def test_ten_times_the_caches_is_pushed_and_pulled_while_nodes_die(bucket, fresh_cluster):
    limit, size = MIB, 200 * KIB
    cluster = fresh_cluster(extra=bucket.node_keys + f"bucket_cache: {limit}\n")
    bucket.give_to(cluster, store="bucket")
    digests, unreported = [], set()

    def files_of(node):
        return {(node, i) for i, digest in enumerate(digests) if file_of(cluster, node, digest).exists()}

    def kill(node, last):
        """Its newest copies may not be in the log yet. Only the slow walk over all files finds those."""
        cluster.kill(node)
        unreported.update(one for one in files_of(node) if last - 5 <= one[1] <= last)

    def are_bounded():
        for node in (1, 2, 3):
            files = files_of(node) - unreported
            now = state(cluster, node)
            if max(size * len(files), now["cache_bytes"]) > limit:  # wait_until() tries again, and tells the last.
                raise OSError(f"node {node} has the files {files} and {now}: {cluster.log(node)[-3000:]}")
        return True

    for i in range(10 * 3 * limit // size):
        if i == 50:
            kill(3, i)
        if i == 100:
            cluster.restart(3)
        digests.append(caisson.wait_until(lambda: cluster.push_blob(1 + i % 2, "big/app", content(i, size)), 30, "201"))
    cluster.wait_ready()
    wait_written(cluster)
    caisson.wait_until(are_bounded, 30, "the caches are within their bound")
    for i, digest in enumerate(digests):
        if i == 70:
            kill(1, i)
        caisson.wait_until(lambda: pull(cluster, 2 + i % 2, "big/app", digest), 30, "a pull")
    cluster.restart(1)
    cluster.wait_ready()
    caisson.wait_until(are_bounded, 30, "the caches are within their bound again")
    status = cluster.status(2)
    assert (status["repair"]["lost_blobs"], status["under_replicated"]) == (0, 0)
    assert status["bucket"]["stored_bytes"] == size * len(digests)
    cluster.wait_same_state()


def test_what_was_read_last_stays_and_the_scrub_is_no_reader(bucket, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 450KiB\n")
    bucket.give_to(cluster, store="bucket")
    digests = [cluster.push_blob(1, "app", content(i, 100 * KIB)) for i in range(4)]
    wait_written(cluster)
    files = [file_of(cluster, 1, digest) for digest in digests]
    for i, path in enumerate(files):
        os.utime(path, ns=(time.time_ns() - (10 - i) * 3600 * 10**9, path.stat().st_mtime_ns))
    before = [(path.stat().st_atime_ns, path.stat().st_mtime_ns) for path in files]
    began = cluster.call(1, "/api/v1/scrub").json()["pass"]
    caisson.expect(cluster.call(1, "/api/v1/scrub", "POST"), 202)

    def is_scrubbed():
        now = cluster.call(1, "/api/v1/scrub").json()["pass"]
        return now and now != began and now["finished"] and now["blobs"] == 4
    caisson.wait_until(is_scrubbed, 30, "a pass of the scrub")
    assert [(path.stat().st_atime_ns, path.stat().st_mtime_ns) for path in files] == before

    pull(cluster, 1, "app", digests[0])
    assert files[0].stat().st_mtime_ns == before[0][1]
    cluster.push_blob(1, "app", content("one too many", 100 * KIB))
    caisson.wait_until(lambda: not files[1].exists(), 30, "the oldest is evicted")
    assert [path.exists() for path in files] == [True, False, True, True]
    pull(cluster, 1, "app", digests[1])
    now = alerts.metrics(cluster)
    assert [now[1, f'caisson_bucket_pulls_total{{source="{one}"}}'][1] for one in ("disk", "download")] == [1, 1]
    assert now[1, 'caisson_bucket_bytes_total{direction="sent"}'][1] >= 500 * KIB


def test_a_cache_keeps_its_copies_while_the_bucket_is_in_doubt(bucket, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra=bucket.node_keys)
    bucket.give_to(cluster, store="bucket")
    digest = cluster.push_blob(1, "app", content("doubt", 100 * KIB))
    path = file_of(cluster, 1, digest)
    wait_written(cluster)
    owner = bucket.get("owner.json")
    foreign = owner.replace(cluster.status()["cluster"].encode(), b"0" * 32)
    with open(cluster.dir / "node-1.yaml", "a", encoding="utf-8") as config:
        config.write("bucket_cache: 1\n")

    def is_kept_as(condition):
        cluster.restart(1)
        cluster.wait_ready()
        caisson.wait_until(lambda: state(cluster)["condition"] == condition, 30, condition)
        assert "the bucket" in buckets.run(cluster, "status").stdout.splitlines()[0].lower()
        caisson.let_pass(2)
        return path.exists() and record(cluster, digest)["holders"]

    bucket.delete("owner.json")
    assert is_kept_as("unowned")
    bucket.put("owner.json", foreign)
    assert is_kept_as("foreign")

    bucket.put("owner.json", owner)
    cluster.restart(1)
    caisson.wait_until(lambda: not path.exists(), 30, "it is evicted")


def test_a_copy_is_evicted_only_for_an_object_that_can_be_read(bucket, fresh_cluster):
    cluster = fresh_cluster(extra=bucket.node_keys + "bucket_cache: 1\n")
    bucket.give_to(cluster, store="both")
    data = {name: content(name, 2 * MIB) for name in ("good", "gone", "other bytes", "bad start", "page", "archived")}
    digests = {name: cluster.push_blob(1, "app", one) for name, one in data.items()}
    wait_written(cluster)
    cluster.wait_copies()
    keys = {name: bucket.objects(digest)[0] for name, digest in digests.items()}
    bucket.delete(keys["gone"])
    bucket.put(keys["other bytes"], bytes(2 * MIB))
    bucket.put(keys["bad start"], b"damaged!" + data["bad start"][8:])
    answers = {keys["page"]: caisson.Answer(200, {"Content-Type": "text/html"}, b"<html>Back soon.</html>"),
               keys["archived"]: buckets.error(403, "InvalidObjectState")}
    bucket.proxy.rule = lambda request: answers.get(request.key.partition("/")[2]) if request.method == "GET" else None

    must(cluster, "replication", "update", "--store", "bucket")
    for name in ("good", "gone", "other bytes", "bad start"):
        wait_cold(cluster, digests[name])
    assert bucket.proxy.count("GET", keys["good"]) == 1, "the nodes share one request"
    assert 1 <= bucket.proxy.count("GET", keys["archived"]) < 40, "a bad object is not asked for in a loop"
    assert all(pull(cluster, 2, "app", digest) for digest in digests.values())

    bucket.delete(keys["good"])
    for name in ("good", "page", "archived"):
        cluster.push_blob(1, "app", data[name])
    for name in ("good", "page", "archived"):
        wait_cold(cluster, digests[name])
        assert pull(cluster, 3, "app", digests[name])


def test_an_object_is_read_whole_only_for_its_first_eviction(bucket, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 5MiB\n")
    bucket.give_to(cluster, store="bucket")
    data = content("whole", MIB + 5)
    digits = hashlib.sha512(data).hexdigest()
    ranges = []

    def note_range(request):
        if request.method == "GET" and digits in request.key:
            ranges.append(request.headers["Range"])

    def read_for_eviction(seed):
        caisson.wait_until(lambda: state(cluster)["cache_bytes"] == len(data), 30, "it is in the cache")
        ranges.clear()
        wait_cold(cluster, f"sha512:{digits}", cluster.push_blob(1, "app", content(seed, 6 * MIB)))
        return ranges
    bucket.proxy.rule = note_range
    caisson.expect(cluster.call(1, f"/v2/app/blobs/uploads/?digest=sha512:{digits}", "POST", data), 201)
    assert read_for_eviction("first") == [f"bytes=0-{len(data) - 1}"]
    assert cluster.call(1, f"/v2/app/blobs/sha512:{digits}").body == data
    assert read_for_eviction("second") == [f"bytes={len(data) - MIB}-{len(data) - 1}"]


def test_a_node_is_not_removed_for_an_object_that_is_gone(bucket, fresh_cluster):
    cluster = fresh_cluster(extra=bucket.node_keys)
    bucket.give_to(cluster, store="both")
    digest = cluster.push_blob(1, "app", content("last", 100 * KIB))
    wait_written(cluster)
    caisson.wait_until(lambda: len(record(cluster, digest)["holders"]) == 3, 30, "all nodes have it")
    for node in (1, 2):
        file_of(cluster, node, digest).unlink()
    bucket.delete(bucket.objects(digest)[0])
    refused = buckets.run(cluster, "node", "delete", "node-3", "--yes")
    assert refused.returncode == 4 and digest in refused.stderr and "--force" in refused.stderr, refused
    cluster.expect_exit(3)
    caisson.wait_until(lambda: buckets.run(cluster, "node", "delete", "node-3", "--yes").returncode == 0, 30,
                       "the refusal has caused a repair")
    cluster.wait_exit(3)
    assert pull(cluster, 1, "app", digest)


def test_the_bucket_is_down_until_the_disk_is_full(bucket, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra=bucket.node_keys + "free_space_mark: 4MiB\nbucket_cache: 1GiB\n")
    bucket.give_to(cluster, store="bucket")
    with small_disk(cluster, 24 * MIB):
        cached = cluster.push_blob(1, "app", content("cached", MIB))
        wait_written(cluster)
        bucket.proxy.rule = lambda _: buckets.error(503, "ServiceUnavailable", "closed for repairs")
        waiting = [cluster.push_blob(1, "app", content("first", MIB))]
        caisson.wait_until(lambda: state(cluster)["condition"] == "down", 30, "the bucket counts as down")
        assert "the bucket is down" in buckets.run(cluster, "status").stdout.splitlines()[0].lower()
        doctor = buckets.run(cluster, "doctor", "--server", cluster.url(1))
        assert doctor.returncode == 1 and "caisson bucket show" in doctor.stdout, doctor
        assert "closed for repairs" not in json.dumps(cluster.status(1)), "this answer is public"

        def push(data):
            return cluster.call(1, f"/v2/app/blobs/uploads/?digest={caisson.digest_of(data)}", "POST", data)

        def is_refused():
            while (answer := push(data := content(len(waiting), MIB))).status == 201:
                waiting.append(caisson.digest_of(data))
                assert len(waiting) < 30, "the disk is smaller than that"
            assert answer.status == 507, answer
            return "to the bucket" in answer.error()[1] and answer
        message = caisson.wait_until(is_refused, 30, "the refusal names the bucket").error()[1]
        assert "closed for repairs" in message, message
        assert all(record(cluster, one)["object"] == {"state": "waiting"} and pull(cluster, 1, "app", one)
                   for one in waiting)
        assert pull(cluster, 1, "app", cached), "a copy stays while its object cannot be read"
        now = alerts.metrics(cluster)
        assert alerts.fires("CaissonBucketDown", now, now) and alerts.fires("CaissonBucketLate", now, now)

        bucket.proxy.rule = None
        wait_written(cluster)
        for i in range(30):  # Once more the whole disk.
            data = content(f"later {i}", MIB)
            caisson.wait_until(lambda: push(data).status == 201, 30, "there is room again")
        assert all(pull(cluster, 1, "app", one) for one in [cached, *waiting])
        assert "bucket: up" in must(cluster, "status")


def test_an_image_that_no_disk_has_is_like_any_other(bucket, fresh_cluster, tmp_path):
    cluster = fresh_cluster(extra=bucket.node_keys + "bucket_cache: 1\n")
    bucket.give_to(cluster, store="bucket")
    key = Signer(tmp_path)
    config, layer, manifest = cluster.image("cold", 300 * KIB)
    image, cold = caisson.digest_of(manifest), caisson.digest_of(layer)
    for part in (config, layer):
        cluster.push_blob(1, "dev/web", part)
    caisson.expect(cluster.put_manifest(1, "dev/web", "1", manifest), 201)
    referrer = Attacher(cluster).attest(1, "dev/web", image, key, TEST_RESULT, {"result": "PASSED", "log": "x" * 99999})
    evidence = cluster.call(1, f"/v2/dev/web/manifests/{referrer}").json()["layers"][0]["digest"]
    wait_cold(cluster, cold)
    wait_cold(cluster, evidence)
    bucket.proxy.seen.clear()  # The eviction has read a sample.
    found = record(cluster, cold)
    assert (found["state"], found["is_complete"], found["missing"]) == ("replicated", True, [])
    assert found["object"] == {"state": "stored", "key": f"{bucket.prefix}/{bucket.objects(cold)[0]}"}

    caisson.expect(cluster.call(2, f"/v2/other/blobs/uploads/?mount={cold}&from=dev/web", "POST", b""), 201)
    caisson.expect(cluster.put_manifest(3, "dev/web", "2", manifest), 201)
    caisson.expect(cluster.call(2, "/api/v1/pipelines/shop", "PUT", {
        "pipeline": "shop", "keys": {"ci": {"pem": key.pem}},
        "stages": [{"name": "dev", "repos": "dev/*", "write": "open"},
                   {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev", "gates": [
                       {"id": "tests", "type": "attestation", "signers": ["ci"],
                        "predicate_type": TEST_RESULT}]}]}), 200)
    assert bucket.proxy.count("GET", cold.removeprefix("sha256:")) == 0, "none of these needs the layer"
    promoted = cluster.call(3, "/api/v1/promotions", "POST", {
        "pipeline": "shop", "to": "prod", "wait": 30, "items": [{"repo": "dev/web", "tag": "1"}]})
    assert promoted.json().get("state") == "committed", promoted.body
    assert bucket.proxy.count("GET", cold.removeprefix("sha256:")) > 0, "a promotion reads it"
    wait_cold(cluster, cold)

    proof = buckets.run(cluster, "image", "verify", "prod/web:1")
    assert proof.returncode == 1 and "bucket verify --content" in proof.stderr, proof
    must(cluster, "image", "export", "prod/web:1", "--to", tmp_path / "web.tar")
    with tarfile.open(tmp_path / "web.tar") as bundle:
        assert bundle.extractfile("blobs/" + cold.replace(":", "/")).read() == layer
    wait_cold(cluster, cold)
    with ScanWorker(cluster, "prod/*") as worker:
        job = worker.job_for(image)
        assert worker.pull(job, f"blobs/{cold}").body == layer
        worker.do(job)

    wait_cold(cluster, cold)
    caisson.wait_until(lambda: cluster.status(1)["can_lose_a_node"]["yes"], 30, "a node may go")
    cluster.expect_exit(3)
    must(cluster, "node", "delete", "node-3", "--force", "--yes")
    assert cluster.call(1, "/api/v1/lost").json()["blobs"] == 0 == cluster.status(1)["repair"]["lost_blobs"]
    caisson.wait_until(lambda: pull(cluster, 2, "prod/web", cold), 30, "a pull")

    wait_cold(cluster, cold)
    for node in (1, 2, 3):
        if cluster.is_running(node):
            cluster.kill(node)
    report = json.loads(must(cluster, "cluster", "recover", "--data-dir", cluster.data_dir(1), "-o", "json"))["report"]
    assert report["lost_blobs"] == 0 and report["bytes_in_bucket"] >= len(layer), report
