"""The section `repair` of scripts/bench: a node that lost its disk gets its copies back, while
clients go on reading and writing through another one. What do they feel, and how fast is it?"""
import concurrent.futures
import itertools
import random
import time

import caisson

BLOBS, BLOB_SIZE = 16, 50_000_000


def percentile(times, part):
    return sorted(times)[min(len(times) - 1, int(len(times) * part))] * 1000


def tags_for(cluster, node, is_over):
    """[seconds] of tag writes, one after the other, until is_over()."""
    manifest, times = cluster.image("repair")[2], []
    for number in itertools.count():
        if is_over():
            return times
        start = time.monotonic()
        answer = cluster.put_manifest(node, "bench/repair", f"t{number % 50}", manifest)
        assert answer.status == 201, answer
        times.append(time.monotonic() - start)


def after(seconds):
    end = time.monotonic() + seconds
    return lambda: time.monotonic() > end


def lacking(cluster, node):
    repair = cluster.status(node)["repair"]
    return repair["missing_bytes"]


def bench_repair(options, say):
    cluster = caisson.Cluster(3)
    try:
        cluster.push_image(1, "bench/repair", "first", "repair")
        for number in range(BLOBS):
            cluster.push_blob(1, "bench/repair", random.Random(number).randbytes(BLOB_SIZE))
        caisson.wait_until(lambda: cluster.status(1)["under_replicated"] == 0, 120, "three copies")
        calm = tags_for(cluster, 1, after(options.seconds))
        cluster.kill(3)
        cluster.wipe(3)
        cluster.restart(3)
        whole = caisson.wait_until(lambda: lacking(cluster, 3), 60, "node 3 counts what it lacks")
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writes = pool.submit(tags_for, cluster, 1, lambda: not lacking(cluster, 3))
            caisson.wait_until(lambda: not lacking(cluster, 3), 600, "node 3 is whole again")
            seconds = time.monotonic() - start
            healing = writes.result()
    finally:
        cluster.close()
    say("## Repair of a lost disk")
    say()
    say(f"{BLOBS} blobs of {BLOB_SIZE // 1_000_000} MB, three nodes on one disk; one client "
        f"writes tags through another node, before and during the repair; {options.busy()}:")
    say()
    say("| | |")
    say("|---|---|")
    say(f"| repair speed, MB/s | {whole / seconds / 1_000_000:.0f} |")
    for label, times in (("before", calm), ("during the repair", healing)):
        say(f"| write {label}, p50 and p99, ms | {percentile(times, 0.5):.1f} and "
            f"{percentile(times, 0.99):.1f} |")
    say()
