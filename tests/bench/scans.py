"""The section `scans` of scripts/bench: what a new database costs beside scanning anew, with the real Trivy, and what
a busy worker costs pushes and pulls."""
import contextlib
import gzip
import json
import os
import pathlib
import random
import signal
import tempfile
import time

import caisson
import conda_tool
import rivals
import scanning
from distribution import ACCEPT, REPOSITORY, Pusher, image, load, rounds, table
from scan_site import Site

PACKAGES, FILES = 88, 3200  # As in debian:12-slim.
CHANGED = 10  # The new database has an advisory for one image in so many.


def base_layer(megabytes):
    """(A layer of that size, its diff_id): files that gzip shrinks to two fifths, as it does those of a system."""
    size, source = int(megabytes * 1e6 * 2.5 / FILES), random.Random(1)
    letters = bytes(b"etaoin\n"[i % 7] for i in range(256))
    plain = scanning.tar_of({f"usr/share/{i % 50}/{i}": source.randbytes(size).translate(letters)
                             for i in range(FILES)})
    return gzip.compress(plain, 1, mtime=0), scanning.digest_of(plain)


def push_images(site, options):
    """Images that share a base, each with a lease, since only those in use are matched again. Returns their digests,
    and the size of the base."""
    base, diff_id = base_layer(options.image_mb)
    site.cluster.push_blob(site.node, site.repository, base)
    packages, digests = {f"library{i}": "1.0-1" for i in range(PACKAGES - 1)}, []
    descriptor = {"mediaType": scanning.LAYER, "digest": scanning.digest_of(base), "size": len(base)}
    for i in range(options.images):
        config, layer = scanning.image(seed=i, packages=packages | ({} if i % CHANGED else {"rare": "1.0-1"})).blobs
        config = json.loads(config)
        config["rootfs"]["diff_ids"].insert(0, diff_id)
        config = json.dumps(config).encode()
        manifest = json.loads(scanning.artifact(config, [layer]).manifest)
        manifest["layers"].insert(0, descriptor)
        digests.append(site.push(f"v{i}", scanning.Artifact(manifest, (config, layer))))
        site.command("lease", "create", f"{site.repository}:v{i}", "--holder", "bench")
    return digests, len(base)


def on_core(core):
    return lambda: os.sched_setaffinity(0, {core})


def timed_run(site, core):
    """(Seconds, bytes of blobs, log entries) of a worker that does all that waits."""
    def counts():
        return time.monotonic(), site.layer_bytes(), site.cluster.status(site.node)["node"]["applied_index"]

    before = counts()
    site.once(timeout=None, preexec_fn=on_core(core))
    return [after - was for after, was in zip(counts(), before)]


def databases(site, digests, core):
    first_s, first_bytes, first_entries = timed_run(site, core)
    site.push_database(scanning.Advisory("CVE-2026-99999", "rare", "1.0-2"))
    again_s, again_bytes, again_entries = timed_run(site, core)
    database_bytes = timed_run(site, core)[1]  # Each start of a worker loads it.
    scans = [site.scans(digest) for digest in digests]
    changed = sum("CVE-2026-99999" in json.dumps(one) for one in scans)
    assert changed == len(digests[::CHANGED]), f"{changed} images have the new advisory"
    return [["seconds for the first scans", f"{first_s:,.1f}", ""],
            ["seconds for a new database", f"{again_s:,.1f} ({again_s / first_s:.2f})", "0.20"],
            ["MB of layers read, first scans / new database",
             f"{(first_bytes - database_bytes) / 1e6:,.0f} / {(again_bytes - database_bytes) / 1e6:g}", "any / 0"],
            ["log entries, first scans / new database", f"{first_entries:,} / {again_entries:,}", ""],
            ["rows in the catalog", f"{sum(len(one['reports']) for one in scans):,}", f"{len(digests):,}"]]


def beside_worker(options, site, core):
    """The worker is paused and continued by turns. It talks to the same node as the clients."""
    port = site.cluster.base_port + site.node
    manifest = image(port)
    Pusher(port).manifest("v1", manifest)
    path, names = f"/v2/{REPOSITORY}/manifests/", iter(range(1 << 30))
    loads = {"pulls of a tag": lambda: load(port, 16, options.seconds, "GET", path + "v1", None, [ACCEPT]),
             "pushes of a manifest": lambda: load(port, 16, options.seconds, "PUT", f"{path}t{next(names)}-%", manifest,
                                                  [f"Content-Type: {caisson.MANIFEST}"])}
    lines = []
    with site.worker(preexec_fn=on_core(core)) as worker:
        def rate(measure, number):
            worker.send_signal(number)
            time.sleep(1)  # A scanner that is running ends by itself.
            return measure()["per_second"]

        for name, measure in loads.items():
            alone, beside = rounds(options, {number: lambda number=number: rate(measure, number)
                                             for number in (signal.SIGSTOP, signal.SIGCONT)}).values()
            lines.append([f"{name} a second, alone / beside a worker",
                          f"{alone:,.0f} / {beside:,.0f} ({beside / alone:.2f})", "0.95"])
    if site.log.read_text().count(": scanned ") >= options.images:
        lines.append(["the worker ran out of images, so the last rows prove nothing", "", ""])
    return lines


def bench_scans(options, say):
    try:
        program = conda_tool.install(*conda_tool.TRIVY)
    except conda_tool.CannotRun as why:
        raise rivals.Missing(str(why)) from why
    cores = os.sched_getaffinity(0)
    if scanning.why_no_sandbox() or len(cores) < 2:
        raise rivals.Missing(scanning.why_no_sandbox() or "the worker needs a core of its own")
    with contextlib.ExitStack() as stack:
        stack.callback(os.sched_setaffinity, 0, cores)
        os.sched_setaffinity(0, cores - {max(cores)})
        place = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-bench.")))
        cluster = stack.enter_context(contextlib.closing(caisson.Cluster(is_open=True)))
        follower = cluster.leader() % 3 + 1
        site = Site(cluster, place, program=program, node=follower)
        digests, size = push_images(site, options)
        lines = databases(site, digests, max(cores))
        site.close()
        lines += beside_worker(options, Site(cluster, place, program=program, node=follower, covers=site.name),
                               max(cores))
    say("## Scans")
    say()
    say(f"Three nodes, and one worker with Trivy {conda_tool.TRIVY[1]}. A core of its own stands for another host; it "
        f"shares the disk. {options.images:,} images of {size / 1e6:.0f} MB with {PACKAGES} packages, all in use. The "
        f"databases have few advisories; the new one changes the findings of one image in {CHANGED}. Rates are by 16 "
        f"clients, medians of {options.turns} runs by turns; {options.busy()}.")
    say()
    table(say, ["", "measured", "aim"], lines)
