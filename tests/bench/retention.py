"""Pushes while a retention rule removes tags. The catalog's part is measured alone as well, with a million tags in one
repository (tests/bench/promotion_retention.c)."""
import pathlib
import statistics
import subprocess
import tempfile
import time

import caisson
import collection
import distribution

TAGS = 20_000
AT_ONCE = 100  # Tags of one push.
ALONE = 1_000_000
ROOT = pathlib.Path(__file__).resolve().parents[2]


def _alone(say):
    with tempfile.TemporaryDirectory(prefix="caisson-bench.", dir="/dev/shm") as at:
        done = subprocess.run([str(ROOT / "build/tests/bench_promotion_retention"), str(ALONE), at],
                              capture_output=True, text=True, check=True)
    for line in done.stdout.splitlines():
        say(f"- {line}")
    say()


def _fill(port):
    """Images with a hundred tags each."""
    image, pusher = distribution.image(port), distribution.Pusher(port)
    for first in range(0, TAGS, AT_ONCE):
        manifest = image.replace(distribution.UNIQUE.encode(), str(first).encode())
        tags = "&".join(f"tag=b{first + i}" for i in range(AT_ONCE))
        pusher.call("PUT", f"/v2/{distribution.REPOSITORY}/manifests/{caisson.digest_of(manifest)}?{tags}",
                    manifest, {"Content-Type": caisson.MANIFEST})


def bench_retention(options, say):
    say("## Retention")
    say()
    _alone(say)
    cluster = caisson.Cluster(is_open=True)
    try:
        port = cluster.base_port + cluster.leader()
        _fill(port)
        end = time.monotonic() + options.seconds
        quiet = collection.times_while(port, lambda: time.monotonic() < end)
        rule = {"repositories": [distribution.REPOSITORY], "keep": {"newest": 5}}
        answer = cluster.call(1, "/api/v1/retention/bench", "PUT", rule)
        assert answer.status == 200 and answer.json()["removes"] > TAGS / 2, answer
        run = cluster.call(1, "/api/v1/retention-runs", "POST").json()["run"]
        begun = time.monotonic()
        busy = collection.times_while(
            port, lambda: cluster.call(1, "/api/v1/retention-runs").json()["done"] < run)
        took = time.monotonic() - begun
    finally:
        cluster.close()
    say(f"Three nodes removed {answer.json()['removes']} tags in {took:.1f} s. Pushes of 10 kB, one at a time, "
        f"{options.busy()}:")
    say()
    say("| | p50 ms | p99 ms | pushes |")
    say("|---|---|---|---|")
    for name, times in (("nothing to remove", quiet), ("during the removal", busy)):
        cuts = statistics.quantiles(times, n=100) if len(times) > 1 else [0] * 99
        say(f"| {name} | {cuts[49]:.1f} | {cuts[98]:.1f} | {len(times)} |")
    say()
