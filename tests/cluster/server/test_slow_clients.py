"""I-19: ten thousand slow clients at once (unfinished headers, bodies of a byte per second, readers that do not
read, TLS clients that stall) cost limited memory, including the kernel's, and one fast client keeps its speed
meanwhile."""
import contextlib
import json
import os
import re
import resource
import statistics
import subprocess

import pytest

import caisson
import tls_node

pytestmark = pytest.mark.alone
SLOW = 10_000
TLS_SLOW = 300
BLOB_SIZE = 64 << 20
MIB = 1 << 20
# I-19: 64 MiB, 64 KiB for each connection, and the configured buffers: caches of manifests (16 MiB for each worker),
# and collected bodies of requests (node/core/worker.h).
ALLOWED = 64 * MIB + 16 * MIB
PER_CONNECTION = 64 << 10
# Memory of the kernel for unread data: base/stream/stream.c limits it to 64 KiB, one piece, and the kernel's own
# overhead.
PER_SOCKET = 128 << 10
KEEPS = 0.8
ROUNDS = 3
ROUNDS_MAX = 30  # Other programs use this machine, too, so the ratio is measured again, over all rounds together.
BENCH = caisson.ROOT / "build" / "tests"


@pytest.fixture
def many_files():
    """This process needs 10,000 sockets; the node accepts as many as its own limit allows, and closes the others."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = SLOW + 2048
    if hard != resource.RLIM_INFINITY and hard < wanted:
        pytest.skip(f"only {hard} files may be open here (ulimit -Hn), the test needs {wanted}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def rss(node):
    with open(f"/proc/{node.process.pid}/status", encoding="ascii") as status:
        line = next(line for line in status if line.startswith("VmRSS"))
    return int(line.split()[1]) * 1024


def speed(node, digest):
    """Returns the MB per second of one client that pulls as fast as it can."""
    done = subprocess.run([BENCH / "bench_base_http_load", str(node.port), "1", "0.5", "GET",
                           f"/v2/tls/app/blobs/{digest}"], capture_output=True, text=True,
                          check=False, timeout=60)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["mb_per_second"]


@contextlib.contextmanager
def crowd(node, digest, n):
    """Runs n slow clients; yields a dict with their results, which is filled at the end."""
    found = {}
    with subprocess.Popen([BENCH / "bench_base_slow_clients", str(node.port), str(n),
                           f"/v2/tls/app/blobs/{digest}"], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout.readline() == "ready\n"
            yield found
        finally:
            process.stdin.close()
        found.update(json.loads(process.stdout.read()))


def unsent(node):
    """Returns the bytes that the kernel buffers for clients of the node's port."""
    sockets = subprocess.run(["ss", "-tmHn", "state", "established", f"sport = :{node.port}"],
                             capture_output=True, text=True, check=True).stdout
    return sum(map(int, re.findall(r"skmem:\([^)]*,w(\d+)", sockets)))


def push_blob(connect):
    with connect() as connection:
        return tls_node.push(connection, os.urandom(BLOB_SIZE))


def test_ten_thousand_slow_clients(tmp_path, binary, many_files):
    """The crowd alternates between this node and another one. Its cost for the shared machine, which includes the
    crowd itself, is in both speeds; the cost for this node is only in one of them."""
    (tmp_path / "other").mkdir()
    with tls_node.running(tmp_path, binary, has_tls=False) as node, \
            tls_node.running(tmp_path / "other", binary, has_tls=False) as other:
        digest, elsewhere = push_blob(node.raw), push_blob(other.raw)
        free, beside, ratio = [], [], 0
        while len(free) < ROUNDS or (ratio < KEEPS and len(free) < ROUNDS_MAX):
            with crowd(other, elsewhere, SLOW):
                free.append(speed(node, digest))
            with crowd(node, digest, SLOW) as slow:
                beside.append(speed(node, digest))
                memory, kernel = rss(node), unsent(node)
            assert slow["open"] > 0.99 * SLOW, slow  # Clients whose time was up connect again.
            assert memory <= ALLOWED + SLOW * PER_CONNECTION, memory
            assert kernel <= SLOW * PER_SOCKET, kernel
            ratio = statistics.median(beside) / statistics.median(free)
        print(f"{SLOW} slow clients elsewhere {free} MB/s, here {beside} ({ratio:.2f}); RSS "
              f"{memory / MIB:.0f} MiB, {kernel / MIB:.0f} MiB in the kernel; {slow}")
        assert ratio >= KEEPS, (free, beside)
        caisson.wait_until(lambda: rss(node) <= ALLOWED + 64 * MIB, 20, "less memory afterwards")


class SlowTls:
    def __init__(self, node, digest):
        self.connections = []
        for i in range(TLS_SLOW):
            if i % 2 == 0:  # An unfinished handshake.
                self.connections.append(node.raw())
                self.connections[-1].sendall(b"\x16\x03\x01\x02\x00\x01")
            else:
                self.connections.append(node.connect())
                self.connections[-1].sendall(
                    f"GET /v2/tls/app/blobs/{digest} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())

    def end(self):
        for connection in self.connections:
            connection.close()


def test_slow_tls_clients(tmp_path, binary):
    with tls_node.running(tmp_path, binary) as node:
        digest = push_blob(node.connect)
        slow = SlowTls(node, digest)
        try:
            for _ in range(3):
                with node.connect() as connection:
                    assert len(tls_node.get(connection, f"/v2/tls/app/blobs/{digest}")[1]) == BLOB_SIZE
            assert rss(node) <= ALLOWED + TLS_SLOW * PER_CONNECTION
        finally:
            slow.end()


def is_served(node):
    """Returns False, or raises OSError, if the node closes this connection, too, before or after its request."""
    with node.raw() as connection:
        connection.settimeout(10)
        connection.sendall(b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\n\r\n")
        return connection.recv(65536).startswith(b"HTTP/1.1 200 ")


def test_a_node_with_few_descriptors_sheds_who_waits(tmp_path, binary):
    """More clients than the node can hold, which reconnect when they are closed. Idle clients are closed, and
    others are served, sometimes at the second attempt, because the listener changes twice a second."""
    limited = tmp_path / "limited"
    limited.write_text(f"#!/bin/sh\nulimit -n 1024\nexec {binary} \"$@\"\n")
    limited.chmod(0o755)
    with tls_node.running(tmp_path, str(limited), has_tls=False) as node:
        digest = push_blob(node.raw)
        with crowd(node, digest, 900):
            for _ in range(20):
                caisson.wait_until(lambda: is_served(node), 10, "an answer beside the crowd")
        assert node.process.poll() is None
