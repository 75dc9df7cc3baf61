"""One account fills a pool of a node, and another account is still served."""
import base64
import concurrent.futures
import contextlib
import json
import random
import resource
import select
import socket
from collections.abc import Callable, Iterator
from typing import Any

import pytest

import caisson
from accounts import grant, new_user
from caches import APP, Mood, Remote, Upstream
from caisson import expect, wait_until
from connections import in_line

MIB = 1 << 20
# With 1,024 file descriptors, a node has room for 391 connections, and sends 92 different blobs.
FEW_FILES = ("prlimit", "--nofile=1024")


@pytest.fixture(scope="module")
def small(binary):
    cluster = caisson.Cluster(nodes=1, extra="workers: 1\n", before=FEW_FILES)
    yield cluster, *two_accounts(cluster)
    cluster.close()


def two_accounts(cluster):
    logins = [new_user(cluster, name, ["pull", "push"], "**") for name in ("greedy", "modest")]
    for node in range(1, cluster.nodes + 1):
        for login in logins:
            expect(cluster.call(node, "/v2/", auth=login), 200)
    return logins


class Client(contextlib.ExitStack):
    """Begins requests of one account, and keeps them open without reading their answers."""

    def __init__(self, cluster, login, node=1):
        super().__init__()
        self.port, self.socks = cluster.base_port + node, []
        self.login = base64.b64encode(":".join(login).encode()).decode()

    def begin(self, line, body=b"", missing=0):
        sock = self.enter_context(socket.socket())
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        sock.settimeout(30)
        sock.connect(("127.0.0.1", self.port))
        with contextlib.suppress(OSError):  # A refused request is cut off.
            sock.sendall(f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic {self.login}\r\nContent-Type: "
                         f"{caisson.MANIFEST}\r\nContent-Length: {len(body) + missing}\r\n\r\n".encode() + body)
        self.socks.append(sock)
        return sock

    def has_answer(self, text):
        poll = select.poll()
        for sock in self.socks:
            poll.register(sock, select.POLLIN)
        ready = {fd for fd, _ in poll.poll(0)}
        for sock in self.socks:
            with contextlib.suppress(OSError):
                if sock.fileno() in ready and text in sock.recv(4096, socket.MSG_PEEK):
                    return True
        return False


def streams(_):
    return [("GET /api/v1/event-log?watch=1",)] * 230, ("GET /api/v1/event-log?watch=1",)


def connections(_):
    return [("PUT /v2/app/manifests/x", b"", 1)] * 380, ("GET /v2/",)


def bodies(cluster):
    cluster.push_image(1, "app", "small", "bodies")
    manifest = {**json.loads(cluster.image("bodies")[2]), "fill": "x" * 4_000_000}
    return ([("PUT /v2/app/manifests/x", b" ", 2 * MIB)] * 70,
            ("PUT /v2/app/manifests/large", json.dumps(manifest).encode()))


def blobs(cluster):
    gets = [("GET /v2/app/blobs/" + cluster.push_blob(1, "app", random.Random(i).randbytes(MIB)),) for i in range(96)]
    return gets[1:], gets[0]


@pytest.mark.parametrize("pool, refusal", [
    (streams, b"too many clients are listening"), (connections, b"your account has too many requests"),
    (bodies, None), (blobs, None)])
def test_a_full_pool_has_room_for_another_account(small, pool, refusal):
    cluster, greedy, modest = small
    flood, request = pool(cluster)
    with Client(cluster, greedy) as first, Client(cluster, modest) as second:
        for one in flood:
            first.begin(*one)
        wait_until(lambda: first.has_answer(refusal) if refusal else in_line(cluster, pool.__name__), 20,
                   "the first account is refused, or waits")
        assert second.begin(*request).recv(4096).startswith(b"HTTP/1.1 20")

    def is_served():
        with Client(cluster, greedy) as again:
            return again.begin(*request).recv(4096).startswith(b"HTTP/1.1 20")
    wait_until(is_served, 20, "the first account has its share back")


@contextlib.contextmanager
def full(cluster: caisson.Cluster, login: tuple[str, str], pool: Callable[..., Any]) -> Iterator[tuple[Client, Any]]:
    """Fills the account's share. Yields the client that holds it, and a request that needs the pool."""
    flood, request = pool(cluster)
    with Client(cluster, login) as holder:
        for one in flood:
            holder.begin(*one)
        wait_until(lambda: in_line(cluster, pool.__name__), 20, "the share is full")
        yield holder, request
    wait_until(lambda: not in_line(cluster, pool.__name__), 20, "nobody waits")


@pytest.mark.parametrize("pool", (bodies, blobs))
def test_a_request_over_a_limit_waits_for_room(small: Any, pool: Callable[..., Any]) -> None:
    cluster, greedy, _ = small
    with full(cluster, greedy, pool) as (holder, request), Client(cluster, greedy) as client:
        with concurrent.futures.ThreadPoolExecutor(1) as thread:  # The node does not read a body that waits.
            sent = thread.submit(client.begin, *request)
            caisson.let_pass(0.2)
            assert not client.has_answer(b"HTTP")
            holder.close()
        assert sent.result().recv(4096).startswith(b"HTTP/1.1 20")


def test_rights_are_checked_again_after_a_wait(small: Any) -> None:
    cluster = small[0]
    leaver = new_user(cluster, "leaver", ["pull"], "**")
    with full(cluster, leaver, blobs) as (holder, request), Client(cluster, leaver) as client:
        sock = client.begin(*request)
        caisson.let_pass(0.2)
        grant(cluster, "leaver", "revoke", ["pull"], "**")
        holder.close()
        assert sock.recv(4096).startswith(b"HTTP/1.1 403")


@pytest.mark.long
@pytest.mark.parametrize("pool, refusal", [(bodies, b"too many large requests"), (blobs, b"too many different blobs")])
def test_a_wait_ends_with_a_refusal(small: Any, pool: Callable[..., Any], refusal: bytes) -> None:
    cluster, greedy, _ = small
    with full(cluster, greedy, pool) as (holder, _):
        wait_until(lambda: holder.has_answer(refusal), 30, "the refusal")
        assert holder.has_answer(b"Retry-After: 1\r\n")


def test_a_busy_upstream_has_a_connection_for_another_account(fresh_cluster):
    """Only one node asks the upstream about a repository, so at least two of them pass the account on."""
    cluster = fresh_cluster(extra="remote_networks: [127.0.0.1]\n")
    greedy, modest = two_accounts(cluster)
    for node in (1, 2, 3):
        with Upstream() as hub, Client(cluster, greedy, node) as first, Client(cluster, modest, node) as second:
            path = f"GET /v2/{Remote(cluster, hub).name}/{APP}/manifests/"
            hub.mood = Mood(fail={"manifest": "wait", "head": "wait"})

            def asked(word):
                return sum(word in seen.path for seen in hub.seen)
            for i in range(20):
                first.begin(f"{path}greedy-{i}")
            wait_until(lambda: asked("greedy") == 8, 10, "the first account has all its connections")
            second.begin(f"{path}modest")
            wait_until(lambda: asked("modest") == 1, 10, "the upstream is asked for the second account")
            assert asked("greedy") == 8


@pytest.mark.long
def test_waiting_writes_leave_room_for_another_account(fresh_cluster):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 8192)), hard))
    cluster = fresh_cluster(extra="workers: 1\n")
    greedy, modest = two_accounts(cluster)
    cluster.push_image(1, "app", "first", "writes")
    manifest, leader = cluster.image("writes")[2], cluster.leader()
    others = [node for node in (1, 2, 3) if node != leader]
    with Client(cluster, greedy, leader) as first, Client(cluster, modest, leader) as second:
        socks = [first.begin(f"PUT /v2/app/manifests/t{i}", manifest[:-1], 1) for i in range(4200)]
        other = second.begin("PUT /v2/app/manifests/other", manifest[:-1], 1)
        for node in others:
            cluster.pause(node)
        for sock in socks:
            sock.sendall(manifest[-1:])
        wait_until(lambda: first.has_answer(b"too many writes of your account"), 10, "the first account is refused")
        other.sendall(manifest[-1:])
        for node in others:
            cluster.resume(node)
        assert other.recv(4096).startswith(b"HTTP/1.1 201")
