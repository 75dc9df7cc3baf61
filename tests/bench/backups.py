"""The section `backup` of scripts/bench: `caisson backup create` beside rsync of the same bytes, what it costs clients
meanwhile, and a restore. CAISSON_BENCH_GB: how much content (default 2); it is on the disk up to eight times.
CAISSON_BENCH_RESTORED_GB: how much is restored (default 10); it is there three times."""
import contextlib
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import tempfile
import threading
import time

import caisson
from command import environment

GB = int(os.environ.get("CAISSON_BENCH_GB", "2"))
RESTORED_GB = int(os.environ.get("CAISSON_BENCH_RESTORED_GB", "10"))
LAYER = 20_000_000
CLIENTS_S = 15  # How long clients are watched, without and with backups.


def fill(cluster, gigabytes):
    for number in range(gigabytes * 1_000_000_000 // LAYER):
        cluster.push_blob(1 + number % cluster.nodes, "bench/layers", random.Random(number).randbytes(LAYER))


class Clients:
    """One pushes small images, one pulls a layer of 1 MB, until the end of the block."""

    def __init__(self, cluster):
        self.cluster, self.over = cluster, threading.Event()
        self.times = {"push": [], "pull": []}
        self.layer = cluster.push_blob(2, "bench/pulled", random.Random("pulled").randbytes(1_000_000))
        self.threads = [threading.Thread(target=self.run, args=(what, ask))
                        for what, ask in (("push", self.push), ("pull", self.pull))]

    def push(self, number):
        self.cluster.push_image(3, "bench/pushed", f"{number}", f"{id(self)}-{number}")

    def pull(self, _number):
        assert self.cluster.call(2, f"/v2/bench/pulled/blobs/{self.layer}").status == 200

    def run(self, what, ask):
        number = 0
        while not self.over.is_set():
            begun = time.perf_counter()
            ask(number)
            self.times[what].append((time.perf_counter() - begun) * 1000)
            number += 1

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        for thread in self.threads:
            thread.join()

    def row(self, name):
        cells = [f"{statistics.quantiles(times, n=100)[at]:.0f}" for times in self.times.values() for at in (49, 98)]
        return f"| {name} | {' | '.join(cells)} | {' + '.join(str(len(times)) for times in self.times.values())} |"


def seconds(cluster, *command):
    begun = time.monotonic()
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL,
                   env=environment(cluster, node=1))
    return time.monotonic() - begun


def backup(cluster, place):
    return seconds(cluster, caisson.BINARY, "backup", "create", place)


def beside_clients(cluster, place):
    """(what clients saw, seconds of each backup): one after the other, each into a directory of its own."""
    took = []
    with Clients(cluster) as clients:
        while sum(took) < CLIENTS_S:
            took.append(backup(cluster, place / f"beside-{len(took)}"))
    return clients, took


def beside_rsync(cluster, place):
    """(backup, rsync of the same bytes): the better of two turns each, without clients."""
    took = {"backup": [], "rsync": []}
    for _ in range(2):
        took["backup"].append(backup(cluster, place / "alone"))
        shutil.rmtree(place / "alone")
        took["rsync"].append(seconds(cluster, "rsync", "-a", "--fsync", cluster.data_dir(1) / "blobs", place / "rsync"))
        shutil.rmtree(place / "rsync")
    return min(took["backup"]), min(took["rsync"])


def restored():
    """Seconds of a restore. One node is enough to make what is restored."""
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster, \
            tempfile.TemporaryDirectory(prefix="caisson-bench.") as directory:
        place = pathlib.Path(directory)
        fill(cluster, RESTORED_GB)
        backup(cluster, place / "backup")
        return seconds(cluster, caisson.BINARY, "backup", "restore", place / "backup", "--data-dir", place / "data",
                       "--name", "node-1")


def bench_backup(options, say):
    with contextlib.closing(caisson.Cluster()) as cluster, \
            tempfile.TemporaryDirectory(prefix="caisson-bench.") as directory:
        place = pathlib.Path(directory)
        fill(cluster, GB)
        with Clients(cluster) as quiet:
            time.sleep(CLIENTS_S)
        busy, took = beside_clients(cluster, place)
        rows = [("`caisson backup create`, with clients beside it", statistics.median(took)),
                ("the same again, with little that is new", backup(cluster, place / "beside-0"))]
        if shutil.which("rsync"):
            alone, copied = beside_rsync(cluster, place)
            times = f"{alone / copied:.1f} times as long"
            rows += [("`caisson backup create`, without clients", alone),
                     (f"`rsync --fsync` of the same content; the backup takes {times}", copied)]
        rows.append(("`caisson backup verify`",
                     seconds(cluster, caisson.BINARY, "backup", "verify", place / "beside-0")))
    rows.append((f"`caisson backup restore` of {RESTORED_GB} GB", restored()))
    say("## Backup")
    say()
    say(f"{GB} GB in blobs of {LAYER / 1e6:.0f} MB, just pushed, from three nodes into a directory on the same "
        f"disk; {options.busy()}:")
    say()
    say("| | seconds |")
    say("|---|---|")
    for name, took in rows:
        say(f"| {name} | {took:.1f} |")
    say()
    say("Small pushes and pulls of 1 MB, one after the other, in ms:")
    say()
    say("| | push: p50 | p99 | pull: p50 | p99 | how many |")
    say("|---|---|---|---|---|---|")
    say(quiet.row("without a backup"))
    say(busy.row("during backups"))
    say()
