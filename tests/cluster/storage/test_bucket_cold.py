"""Content that only the bucket has: pulls, ranges and repair, also when the bucket or the way to it is faulty."""
import concurrent.futures
import contextlib
import functools
import json
import subprocess
import threading

import pytest

import buckets
import caisson
from api import NODES
from cold_content import Blob, Site, wait_cold
from connections import make_server_certificate

pytestmark = pytest.mark.long

MIB = 1024 * 1024


def flipped(data, at):
    return data[:at] + bytes([data[at] ^ 1]) + data[at + 1:]


def has_port(pid, port):
    """Returns whether the process has a connection from this port."""
    listed = subprocess.run(["ss", "-Htnp", f"sport = :{port}"], capture_output=True, text=True, check=True)
    return f"pid={pid}," in listed.stdout


@pytest.fixture(scope="module", name="site")
def site_fixture(binary, garage):
    with buckets.Bucket(garage) as bucket, contextlib.closing(caisson.Cluster(extra=bucket.node_keys)) as cluster:
        yield Site(cluster, bucket)


def test_fifty_clients_cost_one_get_and_each_node_keeps_a_copy(site):
    blob = site.cold("fifty", 2 * MIB)
    assert [blob.head(node) for node in NODES] == [200] * 3 and blob.gets() == 0
    with concurrent.futures.ThreadPoolExecutor(50) as pool:
        assert all(pool.map(lambda i: blob.pulls(1 + i % 3), range(50)))
    caisson.wait_until(lambda: len(site.record(blob)["holders"]) == 3, 30, "all have a copy")
    with site.answering(blob, lambda _: buckets.error(503, "SlowDown")):
        assert all(blob.pulls(node) for node in NODES)
    assert blob.gets() == 1


def test_a_body_that_is_cut_again_and_again_is_resumed(site):
    def cut(request):
        answer = request.forward()
        answer.pieces = [answer.body[:400_000]]
        return answer

    blob = site.cold("cut", 2 * MIB)
    with site.answering(blob, cut):
        assert blob.pulls()


def test_a_byte_flipped_on_the_way_is_neither_served_nor_kept(site):
    def flip_once(request):
        answer = request.forward()
        if blob.gets() == 1:
            answer.body = flipped(answer.body, 1000)
        return answer

    blob = site.cold("way", MIB)
    with site.answering(blob, flip_once):
        caisson.wait_until(lambda: blob.pulls(1, 900, 1100), 30, "the range is served")
    assert blob.gets() > 1 and site.has_object(blob)
    assert all(file.read_bytes() == blob.data for file in site.files(blob))


@pytest.mark.parametrize("damage", ["flipped", "shorter", "deleted"])
def test_a_damaged_object_is_lost_and_a_push_repairs_it(site, damage):
    blob = site.cold(damage, MIB)
    if damage == "deleted":
        site.bucket.delete(blob.key)
    else:
        site.bucket.put(blob.key, flipped(blob.data, 1000) if damage == "flipped" else blob.data[:-1])

    def is_lost():
        assert not blob.pulls(2) and not blob.pulls(2, 900, 1100)
        return blob.head() == 404

    caisson.wait_until(is_lost, 60, "the blob counts as lost")
    assert site.files(blob) == []
    assert site.cluster.push_blob(1, "cold", blob.data) and blob.pulls()
    caisson.wait_until(lambda: site.has_object(blob), 60, "it is written again")


def test_a_fault_that_ends_before_the_owner_is_read_makes_nothing_lost(site):
    blob, gets = site.cold("brief", 100_000), []

    def missing_once(request):
        gets.append(request.headers.get("Range"))
        return buckets.error(404, "NoSuchKey") if len(gets) == 1 else None

    with site.answering(blob, missing_once):
        blob.get()
        caisson.wait_until(lambda: "bytes=0-0" in gets, 30, "the node asks again")
    caisson.wait_until(blob.pulls, 30, "it is served")
    assert site.has_object(blob) and f"{blob.digest} is missing" not in "".join(map(site.cluster.log, NODES))


@pytest.mark.parametrize("status, code", [(404, "NoSuchKey"), (404, "NoSuchBucket"), (403, "AccessDenied")])
def test_a_bucket_that_gives_nothing_makes_nothing_lost(site, status, code):
    def says_why(node):
        answer = blob.get(node)
        assert answer.status == 503 and answer.headers["Retry-After"], answer
        assert "the test says so" not in answer.error()[1]  # The server's sentence is for administrators.
        return code in answer.error()[1]

    blob = site.cold(code, 100_000)
    with site.answering(None, lambda _: buckets.error(status, code)):
        for node in NODES:
            caisson.wait_until(functools.partial(says_why, node), 30, "the reason is not that of an earlier fault")
            assert blob.head(node) == 200
        if code == "NoSuchKey":
            caisson.wait_until(lambda: all("has no owner.json" in site.cluster.log(node) for node in NODES), 30,
                               "all have looked")
    caisson.wait_until(lambda: all(blob.pulls(node) for node in NODES), 60, "it is served again")
    assert site.has_object(blob)


def test_ranges_of_a_large_object_are_checked_by_its_sums(bucket, fresh_cluster):
    site = Site(fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 100MiB\n"), bucket)
    blob = site.cold("large", 64 * MIB + 1000)
    assert blob.pulls(1, 60 * MIB + 5, 60 * MIB + 50) and blob.gets() == 2
    assert blob.pulls(1, 57 * MIB - 1, len(blob.data) - 1)
    assert blob.pulls() and site.files(blob) == []  # It is too large for the cache.

    def hold_sums(request):
        if request.key.endswith(".sums"):
            over.wait(120)

    over = threading.Event()
    site.proxy.seen.clear()
    with site.answering(blob, hold_sums), concurrent.futures.ThreadPoolExecutor(80) as pool:
        try:
            pulls = [pool.submit(blob.pulls, 1, 64 * MIB, 64 * MIB + i) for i in range(80)]
            caisson.wait_until(lambda: blob.gets() >= 64, 30, "as many ranges as may hold memory are under way")
            caisson.let_pass(1)
            assert blob.gets() == 64, "the others wait for their turn, and not for the whole layer"
        finally:
            over.set()
        assert all(pull.result() for pull in pulls) and blob.gets() == 2 * len(pulls)

    def flip_windows(request):
        answer = request.forward()
        if not request.key.endswith(".sums") and not request.headers["Range"].startswith("bytes=0-"):
            answer.body = flipped(answer.body, 5)
        return answer

    with site.answering(blob, flip_windows):
        assert not blob.pulls(1, 10, 3 * MIB)
    bucket.put(blob.key + ".sums", flipped(bucket.get(blob.key + ".sums"), 100))
    assert blob.pulls(1, 60 * MIB + 5, 60 * MIB + 50) and site.has_object(blob)
    assert site.files(blob) == []


@pytest.mark.parametrize("ending", ["stop", "delete"])
def test_reads_end_with_their_client_their_node_or_the_bucket(bucket, fresh_cluster, ending):
    node = fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1\ndrain_seconds: 1\n")
    site, over, stalled = Site(node, bucket), threading.Event(), []
    blob = site.push("ends", 64 * MIB + 1000)
    caisson.wait_until(lambda: not site.files(blob), 60, "no disk has it")

    def stall(request):
        if request.key.endswith(".sums") and ending == "stop":
            return None
        stalled.append(request.key)
        over.wait(120)
        return None if request.key.endswith(".sums") else buckets.error(503, "SlowDown")

    with site.answering(blob, stall), concurrent.futures.ThreadPoolExecutor(2) as pool:
        try:
            for headers in {}, {"Range": "bytes=5-"}:
                with pytest.raises(OSError):
                    node.call(1, blob.path, headers=headers, timeout=0.3)
            pulls = [pool.submit(blob.pulls), pool.submit(blob.pulls, 1, 5, 9 * MIB)]
            caisson.wait_until(lambda: len(stalled) >= 4, 30, "all have asked")
            if ending == "delete":
                buckets.must(node, "bucket", "delete", "--force", "--yes")
                over.set()
                assert not any(pull.result() for pull in pulls)
            node.script("stop")
        finally:
            over.set()
    assert '"msg":"stopped"' in node.log(1)


def test_an_answer_from_the_former_place_makes_nothing_lost(bucket, fresh_cluster):
    site = Site(fresh_cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1\n"), bucket)
    blob, asked, over = site.push("moved", MIB), threading.Event(), threading.Event()
    caisson.wait_until(lambda: not site.files(blob), 60, "no disk has it")

    def emptied(_):
        asked.set()
        over.wait(120)
        return buckets.error(404, "NoSuchKey")

    with site.answering(blob, emptied), contextlib.closing(buckets.Proxy(bucket.server)) as new, \
            concurrent.futures.ThreadPoolExecutor(1) as pool:
        try:
            pull = pool.submit(blob.pulls)
            assert asked.wait(30)
            buckets.must(site.cluster, "bucket", "update", "--read-only", "yes", "--yes")
            buckets.must(site.cluster, "bucket", "update", "--endpoint", new.url, "--yes")
        finally:
            over.set()
        assert pull.result() and site.has_object(blob)


def test_a_cold_manifest_is_loaded(site):
    config, layer, manifest = site.cluster.image("loaded")
    for data in config, layer:
        site.cluster.push_blob(1, "cold", data)
    blob = Blob(site, "cold", json.dumps(json.loads(manifest) | {"annotations": {"a": "b" * 600_000}}).encode())
    site.cluster.push_blob(1, "cold", blob.data)  # For chill(), which must not load it into memory.
    caisson.expect(site.cluster.put_manifest(1, "cold", "loaded", blob.data), 201)
    caisson.wait_until(lambda: all(site.has_object(blob, node) for node in NODES), 60, "it has an object")
    site.chill(blob)
    for node in NODES:
        assert site.cluster.call(node, "/v2/cold/manifests/loaded").body == blob.data
    assert blob.gets() == 1


def test_repair_fetches_from_the_bucket(site):
    blob = site.chill(site.push("repair", MIB, "back"))
    caisson.let_pass(1)  # The pulls have asked for a repair; it must also come without them.
    buckets.must(site.cluster, "replication", "create", "back", "--store", "both")
    caisson.wait_until(lambda: len(site.record(blob)["holders"]) == 3, 60, "it is on all disks")
    assert [file.read_bytes() == blob.data for file in site.files(blob)] == [True] * 3


def test_others_go_on_from_their_offset_when_the_downloading_node_dies(site):
    blob = site.cold("dies", 4 * MIB)
    over, ranges, ports = threading.Event(), [], []

    def stall_the_first(request):
        ports.append(request.client_address[1])
        ranges.append(request.headers["Range"])
        answer = request.forward()
        if len(ranges) == 1:
            answer.pieces = (piece or over.wait(120) and b"" for piece in (answer.body[:2 * MIB], b""))
        return answer

    def received(node):
        return sum(file.stat().st_size for file in site.cluster.data_dir(node).glob("uploads/*"))

    with site.answering(blob, stall_the_first), concurrent.futures.ThreadPoolExecutor(3) as pool:
        pulls = {node: pool.submit(blob.pulls, node) for node in NODES}
        try:
            caisson.wait_until(lambda: all(received(node) >= MIB for node in NODES), 30, "all are receiving")
            victim, = (node for node in NODES if has_port(site.cluster.pid(node), ports[0]))
            site.cluster.kill(victim)
            assert all(pulls[node].result() for node in NODES if node != victim)
        finally:
            over.set()
    assert all(span and not span.startswith("bytes=0-") for span in ranges[1:])
    site.cluster.restart(victim)
    site.cluster.wait_ready()


def test_https_with_the_bucket_in_the_host_name(garage, fresh_cluster, tmp_path):
    """libcurl takes every name below localhost for loopback, and asks no resolver."""
    host, trusted = f"{buckets.NAME}.localhost", tmp_path / "trusted.pem"
    make_server_certificate(tmp_path, f"DNS:{host}")
    (tmp_path / "crt.pem").rename(trusted)
    make_server_certificate(tmp_path, f"DNS:{host}")
    with buckets.Bucket(garage, (tmp_path / "crt.pem", tmp_path / "key.pem")) as bucket:
        node = fresh_cluster(nodes=1, extra=f"{bucket.node_keys}bucket_ca: {trusted}\nbucket_cache: 1\n")
        refused = buckets.run(node, "bucket", "create", *bucket.arguments, "--path-style", "no")
        assert refused.returncode != 0 and "bucket_ca" in refused.stdout + refused.stderr
        (tmp_path / "crt.pem").rename(trusted)
        assert buckets.run(node, "bucket", "create", *bucket.arguments).returncode != 0  # Not the certificate's name.
        assert bucket.proxy.seen == []

        bucket.arguments += ["--path-style", "no"]
        site = Site(node, bucket)
        blob = site.push("https", 2 * MIB)
        wait_cold(node, blob.digest)
        assert blob.pulls() and blob.pulls(1, 900, 1100) and blob.gets() > 0
        buckets.must(node, "bucket", "verify", "--content")
