"""The section `restart` of scripts/bench: how long a node with many manifests takes from its start until
it serves: from the log alone, after a crash (snapshot and what came after it) and after a clean stop; and
how long its clients wait while it takes a snapshot."""
import base64
import contextlib
import fcntl
import json
import re
import subprocess
import time

import caisson

LOAD = caisson.ROOT / "build" / "tests" / "bench_base_http_load"
FILL = caisson.ROOT / "build" / "tests" / "bench_node_fill_log"
COUNTS = (100_000, 1_000_000)


def is_free(cluster):
    """A killed process holds its lock until its memory is given back, seconds for a large catalog."""
    with open(cluster.data_dir(1) / "lock", "rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    return True


def seconds_to_ready(cluster):
    caisson.wait_until(lambda: is_free(cluster), 60, "the last process has ended")
    begun = time.monotonic()
    with contextlib.suppress(AssertionError):  # The script waits for a minute only.
        cluster.script("restart", "1")
    cluster.wait_ready(seconds=1200)
    return time.monotonic() - begun


def resident(cluster):
    with open(f"/proc/{cluster.pid(1)}/status", encoding="ascii") as file:
        return int(re.search(r"VmRSS:\s*(\d+)", file.read()).group(1)) / 1024


def load(cluster, amount, method, path, body="-"):
    """Four clients that ask without a break: SECONDS or 'Nx' requests."""
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    return subprocess.Popen([str(LOAD), str(cluster.base_port + 1), "4", amount, method, path,
                             str(body), f"Authorization: Basic {login}",
                             f"Content-Type: {caisson.MANIFEST}"], stdout=subprocess.PIPE, text=True)


def waits(cluster, manifest, writes, seconds):
    """[p99, longest] in ms of writes and of reads by tag, at the same time."""
    found = []
    running = [load(cluster, writes, "PUT", "/v2/bench/app/manifests/t%", manifest),
               load(cluster, str(seconds), "GET", "/v2/bench/app/manifests/first")]
    for one in running:
        result = json.loads(one.communicate()[0])
        if result["failed"]:
            raise AssertionError(f"{result['failed']} answers of {result['bad_status']}")
        found += [result["p99_ms"], result["max_ms"]]
    return found


def snapshots_started(cluster):
    return len(re.findall(r"snapshot at index \d+ started", cluster.log(1)))


def snapshot_waits(cluster):
    """Those waits while no snapshot is taken, and while one after the other is."""
    manifest = cluster.dir / "manifest.json"
    manifest.write_bytes(cluster.image("restart")[2])
    cluster.push_image(1, "bench/app", "first", "restart")
    quiet = waits(cluster, manifest, "500x", 2)
    begun = snapshots_started(cluster)
    busy = waits(cluster, manifest, "20", 20)
    if snapshots_started(cluster) == begun:
        raise AssertionError("no snapshot was taken")
    return quiet, busy


def bench_restart(options, say):
    say("## Restart")
    say()
    say(f"Time of one node from `caisson serve` to a successful /readyz; {options.busy()}.")
    say()
    say("| manifests | from the log alone, s | after a crash, s | after a clean stop, s | resident MiB |")
    say("|---|---|---|---|---|")
    found = []
    for count in COUNTS:
        cluster = caisson.Cluster(1, extra="snapshot_threshold: 1000\n")
        try:
            cluster.script("stop")
            subprocess.run([str(FILL), str(count), str(cluster.data_dir(1))], check=True,
                           stderr=subprocess.DEVNULL)
            times = [seconds_to_ready(cluster)]
            caisson.wait_until(lambda c=cluster: list((c.data_dir(1) / "snapshots").glob(
                "snapshot-*")), 300, "a snapshot")
            cluster.kill(1)
            times.append(seconds_to_ready(cluster))
            cluster.script("stop", timeout=300)
            times.append(seconds_to_ready(cluster))
            say(f"| {count:,} | " + " | ".join(f"{one:.1f}" for one in times) +
                f" | {resident(cluster):.0f} |")
            found.append((count, snapshot_waits(cluster)))
        finally:
            cluster.close()
    say()
    say("Response times while that node takes snapshots, for four clients that write tags and four that "
        "read one, without pauses:")
    say()
    say("| manifests | snapshot | write p99, ms | longest | read p99, ms | longest |")
    say("|---|---|---|---|---|---|")
    for count, rows in found:
        for label, row in zip(("none", "running"), rows):
            say(f"| {count:,} | {label} | " + " | ".join(f"{one:.1f}" for one in row) + " |")
    say()
