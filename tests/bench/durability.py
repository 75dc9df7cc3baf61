"""Content at rest and on its way, for scripts/bench: what a large push costs beside the floor, what
checking costs a pull, how fast the scrub and repair read and what a client notices of them, and how
much memory a very large push and many pulls at once take."""
import base64
import contextlib
import hashlib
import json
import os
import pathlib
import select
import shutil
import socket
import ssl
import statistics
import subprocess
import tempfile
import threading
import time

import caisson
import large_image
import rivals
from large_image import Watch, scrub_pass

MIB = 1 << 20
BUILD = caisson.ROOT / "build" / "tests"
PIECE = os.urandom(MIB)


def median(values):
    return statistics.median(values)


# --- floors -----------------------------------------------------------------------------------------

def two_copies(directory, size):
    """Seconds to write, hash and sync two copies by hand, one after the other."""
    begun = time.perf_counter()
    for i in range(2):
        path = pathlib.Path(directory) / f"by-hand-{i}"
        hasher = hashlib.sha256()
        with open(path, "wb", buffering=0) as file:
            for _ in range(size // MIB):
                file.write(PIECE)
                hasher.update(PIECE)
            os.fdatasync(file.fileno())
    took = time.perf_counter() - begun
    for i in range(2):
        (pathlib.Path(directory) / f"by-hand-{i}").unlink()
    return took


def tls_loopback(directory, size):
    """Seconds to send so much through one TLS 1.3 connection on loopback; two threads."""
    pair = rivals.certificate(pathlib.Path(directory))
    server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    server.load_cert_chain(*pair)
    server.minimum_version = ssl.TLSVersion.TLSv1_3
    client = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    client.load_verify_locations(pair[0])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        def take():
            with server.wrap_socket(listener.accept()[0], server_side=True) as peer:
                into, left = bytearray(MIB), size
                while left > 0:
                    left -= peer.recv_into(into)
                peer.sendall(b"x")
        thread = threading.Thread(target=take)
        thread.start()
        with client.wrap_socket(socket.create_connection(listener.getsockname()),
                                server_hostname="127.0.0.1") as sock:
            begun = time.perf_counter()
            for _ in range(size // MIB):
                sock.sendall(PIECE)
            sock.recv(1)
            took = time.perf_counter() - begun
        thread.join()
    return took


# --- a client that sends without holding the content in memory ---------------------------------------

def push_large(cluster, node, size, seed=b""):
    """Seconds and digest of a push of `size` bytes: one POST, one PUT with the body as it comes."""
    head = hashlib.sha256(seed + os.urandom(16)).digest()
    first = head + PIECE[len(head):]
    hasher = hashlib.sha256(first)
    for _ in range(size // MIB - 1):
        hasher.update(PIECE)
    digest = "sha256:" + hasher.hexdigest()
    place = cluster.call(node, "/v2/bench/large/blobs/uploads/", "POST", b"").headers["Location"]
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    with socket.create_connection(("127.0.0.1", cluster.base_port + node), 600) as sock:
        begun = time.perf_counter()
        sock.sendall((f"PUT {place}?digest={digest} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {size}\r\n"
                      f"Authorization: Basic {login}\r\n\r\n").encode())
        sock.sendall(first)
        for _ in range(size // MIB - 1):
            sock.sendall(PIECE)
        answer = sock.recv(4096)
        took = time.perf_counter() - begun
    assert b" 201 " in answer, answer
    return took, digest


def bench_large_push(options, say):
    size = 1000 * MIB
    floors, links, pushes = [], [], []
    with contextlib.closing(caisson.Cluster(3)) as cluster:
        node = cluster.leader() % 3 + 1
        for _ in range(options.turns):
            os.sync()
            floors.append(two_copies(cluster.dir, size))
            links.append(tls_loopback(cluster.dir, size))
            os.sync()
            pushes.append(push_large(cluster, node, size)[0])
            caisson.wait_until(lambda: cluster.status()["under_replicated"] == 0, 120,
                               "a third copy, which would be made during the next turn")
    say("## Push of a large blob")
    say()
    say(f"A push of {size // MIB:,} MiB to three nodes, compared with two simpler tasks: writing, "
        f"hashing and syncing two copies by hand, one after the other; and sending the bytes through "
        f"one TLS connection on loopback. The push needs two such connections on this machine. "
        f"Alternating runs, medians of {options.turns}; {options.busy()}.")
    say()
    say("A response needs two copies, but the push makes all three at once on this machine. The second "
        "line therefore compares it with three copies by hand (the time for two, times 1.5).")
    say()
    say("| | seconds | MB/s | push / this | all |")
    say("|---|---|---|---|---|")
    push = median(pushes)
    for label, values in (("two copies by hand", floors),
                          ("three copies by hand", [value * 1.5 for value in floors]),
                          ("one TLS link", links), ("push", pushes)):
        one = median(values)
        say(f"| {label} | {one:.2f} | {size / one / 1e6:.0f} | {push / one:.2f} | "
            + ", ".join(f"{value:.2f}" for value in values) + " |")
    say()


# --- what checking costs ------------------------------------------------------------------------------

def http_load(port, connections, seconds, path, *headers):
    out = subprocess.run([BUILD / "bench_base_http_load", str(port), str(connections), str(seconds),
                          "GET", path, "-", *headers], check=True, capture_output=True, text=True)
    return json.loads(out.stdout)


def bench_checked_pull(options, say):
    size = 100 * MIB
    speeds = {"nginx": [], "not checked": [], "checked": []}
    with tempfile.TemporaryDirectory(prefix="caisson-bench.") as at, contextlib.ExitStack() as stack:
        directory = pathlib.Path(at)
        (directory / "store").mkdir()
        server = stack.enter_context(subprocess.Popen(
            [BUILD / "bench_node_pull", directory / "store", str(size)], stdout=subprocess.PIPE,
            text=True))
        stack.callback(server.kill)
        port = int(server.stdout.readline())
        blob = next((directory / "store" / "blobs" / "sha256").glob("*/" + "?" * 64))
        (directory / "www").mkdir()
        shutil.copyfile(blob, directory / "www" / "blob")
        other = stack.enter_context(rivals.nginx(directory))
        places = {"nginx": (other, "/blob"), "not checked": (port, "/plain"),
                  "checked": (port, "/checked")}
        for turn in range(options.turns + 1):
            for name, (where, path) in places.items():
                speed = http_load(where, 4, options.seconds, path)["mb_per_second"]
                if turn > 0:  # The first one warms up.
                    speeds[name].append(speed)
    say("## What checking costs a pull")
    say()
    say(f"{size // MIB} MiB from the page cache, four connections. One worker of Caisson, with and "
        f"without the check of each MiB, and one nginx process with sendfile; alternating runs, medians "
        f"of {options.turns}; {options.busy()}:")
    say()
    say("| | MB/s | / nginx | / not checked |")
    say("|---|---|---|---|")
    for name, values in speeds.items():
        one = median(values)
        say(f"| {name} | {one:.0f} | {one / median(speeds['nginx']):.2f} | "
            f"{one / median(speeds['not checked']):.2f} |")
    say()


# --- scrub and repair, and a client beside them --------------------------------------------------------

def client_beside(cluster, node, seconds, manifest_path):
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    return http_load(cluster.base_port + node, 4, seconds, manifest_path,
                     f"Authorization: Basic {login}", f"Accept: {caisson.MANIFEST}")


def while_it_runs(work, cluster, node, path):
    """What work gives, and the client's p99 meanwhile."""
    found = []
    thread = threading.Thread(target=lambda: found.append(work()))
    thread.start()
    p99 = []
    while thread.is_alive():
        p99.append(client_beside(cluster, node, 1, path)["p99_ms"])
    thread.join()
    return found[0], median(p99)


def bench_scrub(options, say):
    blobs, size = 20, 100 * MIB
    with contextlib.closing(caisson.Cluster(3, extra="scrub_rate: 0\n")) as cluster:
        for number in range(blobs):
            push_large(cluster, number % 3 + 1, size)
        cluster.push_image(1, "bench/app", "v1", "scrub")
        path = "/v2/bench/app/manifests/v1"
        caisson.wait_until(lambda: cluster.status()["under_replicated"] == 0, 600, "three copies")
        os.sync()
        node = cluster.leader() % 3 + 1
        alone = median([client_beside(cluster, node, 1, path)["p99_ms"]
                        for _ in range(options.turns)])
        rows = []
        for label, rate in (("scrub, unlimited", 0), ("scrub, 100 MiB/s", 100 * MIB)):
            (done, took), p99 = while_it_runs(lambda r=rate: scrub_pass(cluster, node, r), cluster,
                                              node, path)
            rows.append((label, done / took / 1e6, p99))
        cluster.kill(node)
        cluster.wipe(node)
        other = node % 3 + 1

        def refill():
            cluster.restart(node)
            begun = time.perf_counter()
            caisson.wait_until(lambda: cluster.status(other)["under_replicated"] == 0, 900, "whole")
            return time.perf_counter() - begun
        took, p99 = while_it_runs(refill, cluster, other, path)
        rows.append(("refill of a wiped disk", blobs * size / took / 1e6, p99))
    say("## Scrub and repair")
    say()
    say(f"One node reads {blobs} blobs of {size // MIB} MiB past the page cache and hashes them; then a "
        f"node with a wiped disk fetches them again. Meanwhile a client reads a manifest by tag, on "
        f"four connections, from the node that scrubs or sends the copies; {options.busy()}:")
    say()
    say("| | MB/s | client's p99, ms | / alone |")
    say("|---|---|---|---|")
    say(f"| idle | | {alone:.2f} | 1.0 |")
    for label, speed, p99 in rows:
        say(f"| {label} | {speed:.0f} | {p99:.2f} | {p99 / alone:.1f} |")
    say()


# --- memory ---------------------------------------------------------------------------------------------

def read_for(port, connections, seconds, request):
    """So many clients read for a while; nobody waits for the end of such a blob."""
    into, end = bytearray(MIB), time.monotonic() + seconds
    with contextlib.ExitStack() as stack:
        socks = [stack.enter_context(socket.create_connection(("127.0.0.1", port), 60))
                 for _ in range(connections)]
        for sock in socks:
            sock.sendall(request.encode())
        while time.monotonic() < end:
            for sock in select.select(socks, [], [], 1)[0]:
                sock.recv_into(into)


def bench_large_memory(options, say):
    size = 10 * 1024 * MIB
    rows = []
    with contextlib.closing(caisson.Cluster(3, extra="scrub_rate: 0\n")) as cluster:
        rows.append(("idle", Watch(cluster).now()))
        with Watch(cluster) as watch:
            took, digest = push_large(cluster, 1, size)
        rows.append((f"push of 10 GiB ({took:.0f} s)", watch.most))
        login = base64.b64encode(":".join(cluster.admin).encode()).decode()
        with Watch(cluster) as watch:
            read_for(cluster.base_port + 1, 64, max(10, options.seconds),
                     f"GET /v2/bench/large/blobs/{digest} HTTP/1.1\r\nHost: localhost\r\n"
                     f"Authorization: Basic {login}\r\n\r\n")
        rows.append(("64 simultaneous pulls of it from node 1", watch.most))
    say("## Memory of large pushes and pulls")
    say()
    say(f"Peak anonymous resident memory in MiB, sampled every 50 ms; {options.busy()}:")
    say()
    say("| node | 1 | 2 | 3 |")
    say("|---|---|---|---|")
    for label, values in rows:
        say(f"| {label} | " + " | ".join(f"{value:.1f}" for value in values) + " |")
    say()


def bench_large_image(options, say):
    if shutil.which("skopeo") is None:
        raise rivals.Missing("skopeo is not installed")
    most = large_image.MEMORY_MOST
    say("## Large models")
    say()
    say(f"Layers: {options.layers} of {options.layer_gb:g} GB. Peak anonymous resident memory in MiB, sampled every "
        f"50 ms, may reach {most}; {options.busy()}:")
    say()
    say("| | seconds | node 1 | node 2 | node 3 | small pulls: p99 in ms | slowest |")
    say("|---|---|---|---|---|---|---|")
    with contextlib.closing(caisson.Cluster(3, extra="scrub_rate: 0\n")) as cluster, \
            tempfile.TemporaryDirectory(prefix="caisson-bench.") as at:
        model = large_image.Model(cluster, options.layers, round(options.layer_gb * 1e9 / MIB), at)
        for what, work in model.life():
            with large_image.SmallPulls(cluster) as pulls, Watch(cluster) as watch:
                begun = time.perf_counter()
                work()
                took = time.perf_counter() - begun
            say(f"| {what} | {took:.1f} | " + " | ".join(
                f"{value:.1f}" if value < most else f"**{value:.1f}**" for value in watch.most) +
                f" | {pulls.times[len(pulls.times) * 99 // 100]:.0f} | {pulls.times[-1]:.0f} |")
    say()


SECTIONS = {"large": bench_large_push, "checks": bench_checked_pull, "scrub": bench_scrub,
            "large-memory": bench_large_memory, "large-image": bench_large_image}
