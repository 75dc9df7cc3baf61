"""The section `scans` of scripts/bench: what a new database costs beside scanning anew, with the real Trivy, and what
a busy worker costs pushes and pulls; then what many results cost the catalog and a search."""
import concurrent.futures
import contextlib
import gzip
import json
import os
import pathlib
import random
import signal
import statistics
import tempfile
import time

import caisson
import conda_tool
import rivals
import scanning
from distribution import ACCEPT, REPOSITORY, Pusher, image, load, rounds, table
from scan_site import Site
from scan_worker import Finding, ScanWorker

PACKAGES, FILES = 88, 3200  # As in debian:12-slim.
CHANGED = 10  # The new database has an advisory for one image in so many.
BUILDS, FOUND, INSTALLED = 10, 800, 600  # Images that have the same result; its findings and packages.
RARE = "CVE-2026-99999"  # Only the first result has it.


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


def made_up_result(worker, digest, service):
    names = [f"lib{service}-{i}" for i in range(INSTALLED)]
    found = [Finding(f"CVE-{2019 + i % 8}-{20000 + i + service}", ("high", "medium", "low")[i % 3], names[i % 120])
             for i in range(FOUND)]
    worker.scan(digest, found + ([] if service else [Finding(RARE)]), packages=INSTALLED,
                installed="".join(f"{name}\t2.36-9+deb12u4\n" for name in names))


def timed_search(cluster):
    """(Milliseconds, findings, images searched) of all pages."""
    start, last, found, searched = time.monotonic(), "", 0, 0
    while last is not None:
        page = cluster.call(1, f"/api/v1/findings?cve={RARE}&last={last}").json()
        last, found, searched = page["last"], found + len(page["findings"]), searched + page["coverage"]["complete"]
    return (time.monotonic() - start) * 1e3, found, searched


def longest_wait(cluster, work, request=None):
    """Milliseconds of the slowest small request while the work runs. request: a function that sends another one."""
    waits, request = [], request or (lambda: cluster.call(1, "/v2/", auth=None))
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(work)
        while not waits or not running.done():
            start = time.monotonic()
            request()
            waits.append(time.monotonic() - start)
        running.result()
    return max(waits) * 1e3


def many_results(options):
    def catalog_bytes():
        return sum(path.stat().st_size for path in (cluster.data_dir(1) / "meta").glob("*.mdb"))

    def push(i):
        return scanning.push(cluster, f"service-{i // BUILDS}/web:{i}", scanning.image(seed=i))

    with contextlib.closing(caisson.Cluster(nodes=1, extra="workers: 1")) as cluster:
        worker = ScanWorker(cluster)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            digests = list(pool.map(push, range(options.results)))
            before = catalog_bytes()
            list(pool.map(lambda i: made_up_result(worker, digests[i], i // BUILDS), range(options.results)))
        each = (catalog_bytes() - before) / options.results
        cluster.restart(1)
        cluster.wait_ready()
        cluster.status(1)  # The first request with a password hashes it.
        searches = [timed_search(cluster) for _ in range(1 + options.turns)]
        assert {one[1:] for one in searches} == {(min(BUILDS, options.results), options.results)}, searches
        wait = longest_wait(cluster, lambda: [timed_search(cluster) for _ in range(options.turns)])
    return [["bytes of catalog for each scanned image", f"{each:,.0f}", "1,000"],
            ["ms of a search for one CVE", f"{statistics.median(one[0] for one in searches[1:]):,.0f}", "200"],
            ["ms of the first search after a start", f"{searches[0][0]:,.0f}", ""],
            ["ms of the slowest other request to the same event loop meanwhile", f"{wait:,.1f}", ""]]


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
    say(f"One node with {options.results:,} made-up results of {FOUND} findings and {INSTALLED} packages. Each "
        f"{BUILDS} images have the same result, and one of these results has the CVE that is searched for.")
    say()
    table(say, ["", "measured", "aim"], many_results(options))
