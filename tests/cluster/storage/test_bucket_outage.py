"""What each of three nodes learns, and tells the others, of a bucket that hangs."""
import concurrent.futures
import threading

import pytest

import buckets
from api import NODES
from caisson import wait_until
from cold_content import Site

pytestmark = pytest.mark.long


def conditions(cluster, node=1):
    return [member["condition"] for member in cluster.status(node)["bucket"]["members"]]


def test_a_bucket_that_hangs_is_down_for_all_after_one_pull(bucket, fresh_cluster):
    cluster = fresh_cluster(extra=bucket.node_keys)
    site, go = Site(cluster, bucket), threading.Event()
    blob = site.cold(1, 100_000)
    bucket.proxy.rule = lambda _: None if go.wait(300) else None
    try:
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            commands = [pool.submit(buckets.run, cluster, "bucket", verb) for verb in ("test", "verify")]
            assert [pull.status for pull in pool.map(blob.get, NODES)] == [503] * 3
            for done in commands:
                assert done.result().returncode != 0 and "no response for" in done.result().stderr
        wait_until(lambda: conditions(cluster) == ["down"] * 3, 30, "all nodes know")
        asked = bucket.proxy.count("GET", blob.key)
        assert blob.get(1).status == 503 and bucket.proxy.count("GET", blob.key) == asked
    finally:
        go.set()
    wait_until(lambda: conditions(cluster) == ["up"] * 3, 30, "all nodes see it again")
    assert blob.get(1).body == blob.data
