"""Pushes beside a collection: blobs that no manifest names are pushed, their leases end, and while
they go the time of other pushes is taken. The catalog's part is measured alone as well, with 100,000
blobs (tests/bench/store_collection.c)."""
import concurrent.futures
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import time

import caisson
import distribution

BLOBS = 4000
ALONE = 100_000
ROOT = pathlib.Path(__file__).resolve().parents[2]


def _alone(say):
    """No directory on a disk: the file system's part of 100,000 syncs is not what is asked."""
    with tempfile.TemporaryDirectory(prefix="caisson-bench.", dir="/dev/shm") as at:
        done = subprocess.run([str(ROOT / "build/tests/bench_store_collection"), str(ALONE), at],
                              capture_output=True, text=True, check=True)
    for line in done.stdout.splitlines():
        say(f"- {line}")
    say()


def _fill(port, count):
    """Small blobs, 16 at once."""
    own = [distribution.Pusher(port) for _ in range(16)]

    def push(pusher):
        for _ in range(count // len(own)):
            data = os.urandom(100)
            pusher.blob(data, caisson.digest_of(data))
    with concurrent.futures.ThreadPoolExecutor(len(own)) as pool:
        for done in [pool.submit(push, pusher) for pusher in own]:
            done.result()


def times_while(port, is_on):
    """Milliseconds of pushes of 10 kB, one after the other."""
    pusher, times = distribution.Pusher(port), []
    while is_on():
        data = os.urandom(10_000)
        digest = caisson.digest_of(data)
        begun = time.perf_counter()
        pusher.blob(data, digest)
        times.append((time.perf_counter() - begun) * 1000)
    return times


def _collected(cluster, node):
    text = cluster.call(node, "/metrics").body.decode()
    return int(re.search(r"^caisson_collected_blobs_total (\d+)", text, re.M).group(1))


def bench_collection(options, say):
    say("## Garbage collection")
    say()
    _alone(say)
    cluster = caisson.Cluster(is_open=True, extra="collect_interval_ms: 100\n")
    try:
        leader = cluster.leader()
        port = cluster.base_port + leader

        answer = cluster.call(leader, "/api/v1/gc/settings", "PUT", {"lease": "60s", "force": True})
        assert answer.status == 200, answer
        _fill(port, BLOBS)
        end = time.monotonic() + options.seconds
        quiet = times_while(port, lambda: time.monotonic() < end)
        assert _collected(cluster, leader) == 0, "leases were over before all blobs were there"
        caisson.wait_until(lambda: _collected(cluster, leader) > 0, 300, "the first blob goes")
        begun = time.monotonic()
        busy = times_while(port, lambda: _collected(cluster, leader) < BLOBS)
        took = time.monotonic() - begun
    finally:
        cluster.close()
    say(f"Three nodes removed {BLOBS} blobs in {took:.1f} s. Pushes of 10 kB, one at a time, "
        f"{options.busy()}:")
    say()
    say("| | p50 ms | p99 ms | pushes |")
    say("|---|---|---|---|")
    for name, times in (("nothing to collect", quiet), ("during the collection", busy)):
        cuts = statistics.quantiles(times, n=100) if len(times) > 1 else [0] * 99
        say(f"| {name} | {cuts[49]:.1f} | {cuts[98]:.1f} | {len(times)} |")
    say()
