"""Requests that two parsers could read differently (tests/lib/http_corpus.h), alone and behind nginx and HAProxy:
the node never sees more requests than the proxy. And limits: the right status, and a closed connection."""
import ast
import contextlib
import itertools
import pathlib
import re
import socket
import threading
import uuid

import pytest

import caisson
from reverse_proxies import HAPROXY, NGINX, PROXIES, proxy

pytestmark = pytest.mark.long
CORPUS = caisson.ROOT / "tests" / "lib" / "http_corpus.h"
HOST = "Host: localhost\r\n"

# A smuggled request, which must never be answered.
HIDDEN = (b"GET /v2/smuggled/absent/tags/list HTTP/1.1\r\nHost: localhost\r\n"
          b"X-Request-Marker: hidden\r\n\r\n")


def corpus():
    """Returns the byte strings of the C header, addressed to a path that accepts bodies."""
    text = CORPUS.read_text()
    text = re.sub(r"/\*.*?\*/", "", text, flags=re.S).replace("BYTES_LITERAL(", "\x01(")
    for entry in re.findall(r"\x01\((.*?)\),\n", text, re.S):
        parts = re.findall(r'"(?:[^"\\]|\\.)*"|\bH\b', entry)
        data = b"".join(HOST.encode() if part == "H"
                        else ast.literal_eval("b" + re.sub(r"\\0(?!\d)", r"\\x00", part))
                        for part in parts)
        yield data.replace(b"PUT /echo ", b"PUT /v2/smuggled/a/manifests/t ")


def more_requests():
    """Returns (answers, data): attacks that were found in other servers, each followed by a whole request. Two
    answers if the first request is valid and clearly separate from the rest; either number if versions of
    llhttp differ about the first one."""
    put = b"PUT /v2/smuggled/a/manifests/t HTTP/1.1\r\nHost: localhost\r\n"
    chunked = b"Transfer-Encoding: chunked\r\n"
    for header in (b"Transfer-Encoding: chunked\r\nContent-Length: 5", b"Content-Length: 5\r\n"
                   b"Transfer-Encoding: chunked", b"Transfer-Encoding: chunked, chunked",
                   b"Transfer-Encoding: \x0bchunked", b"Transfer-Encoding : chunked",
                   b"Transfer-Encoding\t: chunked", b" Transfer-Encoding: chunked",
                   b"X: y\rTransfer-Encoding: chunked", b"Transfer-Encoding:\n chunked",
                   b"Transfer-Encoding: \"chunked\"", b"Transfer-Encoding: chunked;q=1",
                   b"Content-Length: 0\r\nContent-Length: 5", b"Content-Length: 5, 0",
                   b"Content-Length: 0 5", b"Content-Length: 05x", b"content-length : 5",
                   b"Content-Length: \x0c0", b"Expect: x\r\nContent-Length: 0"):
        yield 1, put + header + b"\r\n\r\n0\r\n\r\n" + HIDDEN
    for body in (b"0\r\nX: y\r\n\r\n", b"00\r\n\r\n", b"0;a=b\r\n\r\n"):
        yield 2, put + chunked + b"\r\n" + body + HIDDEN
    yield (1, 2), put + chunked + b"\r\n0\r\nContent-Length: 9\r\n\r\n" + HIDDEN
    for body in (b"0;a=b\n\r\n", b"0;a=\"\r\n\r\n\"\r\n\r\n", b"0\n\n", b"0x0\r\n\r\n", b" 0\r\n\r\n", b"0 \r\n\r\n",
                 b"1\r\naX0\r\n\r\n", b"2\r\na\r\n0\r\n\r\n", b"1\r\na\n0\r\n\r\n", b"-0\r\n\r\n",
                 b"fffffffffffffffff\r\n\r\n", b"1;\r\na\r\n0\r\n\r\n", b"1\r\na\r\n\r\n",
                 b"0;\nX: y\r\n\r\n", b"0\r\nX\r\n\r\n", b"0\r\nX : y\r\n\r\n",
                 b"0\r\n\n", b"0\r\nX: y\r\n\n"):
        yield 1, put + chunked + b"\r\n" + body + HIDDEN
    yield 2, put + b"Content_Length: 5\r\n\r\n0\r\n\r\n" + HIDDEN
    yield 1, b"GET /v2/smuggled/a/tags/list HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" \
        % len(HIDDEN) + HIDDEN
    yield 2, b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\nConnection: Transfer-Encoding\r\n" + chunked \
        + b"\r\n0\r\n\r\n" + HIDDEN
    yield 2, b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\nUpgrade: h2c\r\nConnection: Upgrade, HTTP2-Settings\r\n" \
        b"HTTP2-Settings: AAMAAABkAAQAAP__\r\n\r\n" + HIDDEN
    yield 2, b"HEAD /v2/ HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3\r\n\r\nabc" + HIDDEN
    yield 2, b"POST /v2/smuggled/a/blobs/uploads/ HTTP/1.1\r\nHost: localhost\r\n\r\n" + HIDDEN


def exchange(port, data, timeout=60, half_close=True, moment=None):
    """Sends data on its own connection, and returns everything that comes back until it is closed, or until
    nothing more arrives for a moment. Proxies treat a half-closed connection as closed."""
    out = b""
    with contextlib.suppress(OSError), \
            socket.create_connection(("127.0.0.1", port), timeout=timeout) as sock:
        with contextlib.suppress(OSError):
            sock.sendall(data)
            if half_close:
                sock.shutdown(socket.SHUT_WR)
        while piece := sock.recv(65536):
            out += piece
            if moment is not None:
                sock.settimeout(moment)
    return out


def answers(data, methods=()):
    """Returns [(status, head)] of the answers in data, split by their lengths. methods: of the requests."""
    out = []
    for method in itertools.chain(methods, itertools.repeat("GET")):
        head, found, rest = data.partition(b"\r\n\r\n")
        if not found:
            return out
        assert head.startswith(b"HTTP/1.1 "), data[:200]
        status = int(head[9:12])
        if status >= 200:
            out.append((status, head))
        length = re.search(rb"(?i)\ncontent-length: (\d+)", head)
        size = int(length.group(1)) if length and method != "HEAD" and status not in (204, 304) \
            else 0
        if b"chunked" in head.lower():
            size = rest.index(b"0\r\n\r\n") + 5
        data = rest[size:]
    return out


@pytest.fixture(name="node", scope="module")
def _node(binary):
    assert binary
    cluster = caisson.Cluster(nodes=1, is_open=True)
    yield cluster
    cluster.close()


# --- without a proxy ------------------------------------------------------------------------------


def test_the_corpus_is_refused_and_the_connection_closed(node):
    """Data after a refused request is never read as a request."""
    entries = list(corpus())
    assert len(entries) > 55
    for entry in entries:
        got = answers(exchange(node.base_port + 1, entry + HIDDEN))
        assert [status for status, _ in got] == [400], (entry, got)
        assert b"\r\nConnection: close" in got[0][1], entry
    assert node.is_ready(1)


def test_hidden_requests_stay_hidden(node):
    for wanted, entry in more_requests():
        got = answers(exchange(node.base_port + 1, entry), [entry.split()[0].decode()])
        assert len(got) in (wanted if isinstance(wanted, tuple) else (wanted,)), (entry, got)
        if got[0][0] not in (200, 202, 404) and len(got) == 1:
            assert b"Connection: close" in got[0][1], (entry, got)
    assert node.is_ready(1)


LIMITS = {
    "a target of 8 KiB": (b"GET /v2/?" + b"a" * 8000 + b" HTTP/1.1\r\nHost: localhost\r\n\r\n", 200),
    "a longer one": (b"GET /v2/?" + b"a" * 20_000 + b" HTTP/1.1\r\nHost: localhost\r\n\r\n", 414),
    "one without an end": (b"GET /" + b"a" * 100_000, 414),
    "a header of 30 KiB": (b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\nX: " + b"a" * 30_000 + b"\r\n\r\n",
                           200),
    "a header of 40 KiB": (b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\nX: " + b"a" * 40_000 + b"\r\n\r\n",
                           431),
    "a header without an end": (b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\nX: " + b"a" * 400_000, 431),
    "a thousand headers": (b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\n" + b"X: y\r\n" * 1000 + b"\r\n", 431),
    "a manifest that says 5 MB": (b"PUT /v2/a/manifests/t HTTP/1.1\r\nHost: localhost\r\n"
                                  b"Content-Length: 5000000\r\n\r\n", 413),
    "trailers": (b"PUT /v2/a/manifests/t HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
                 b"0\r\n" + b"X: y\r\n" * 20_000 + b"\r\n", 4),
    "a chunk extension": (b"PUT /v2/a/manifests/t HTTP/1.1\r\nHost: localhost\r\n"
                          b"Transfer-Encoding: chunked\r\n\r\n1;" + b"a" * 200_000, 4),
    "an expectation": (b"PUT /v2/a/manifests/t HTTP/1.1\r\nHost: localhost\r\nExpect: 200-ok\r\n"
                       b"Content-Length: 1\r\n\r\n", 417),
}


@pytest.mark.parametrize("name", LIMITS)
def test_limits(node, name):
    data, status = LIMITS[name]
    got = answers(exchange(node.base_port + 1, data + HIDDEN if status >= 400 else data))
    assert len(got) == 1, got
    assert str(got[0][0]).startswith(str(status)), got
    if status != 200:
        assert b"Connection: close" in got[0][1], got
    assert node.is_ready(1)


# --- behind a proxy -------------------------------------------------------------------------------


class Wire:
    """Between a proxy and a node: forwards all bytes, and records both directions of each connection."""

    def __init__(self, port):
        self.port = port
        self.connections = []
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.listen_port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        with contextlib.suppress(OSError):
            while True:
                sock, _ = self.listener.accept()
                upstream = socket.create_connection(("127.0.0.1", self.port), timeout=10)
                sock.settimeout(10)
                sent, received = bytearray(), bytearray()
                self.connections.append((sent, received))
                for one, other, kept in ((sock, upstream, sent), (upstream, sock, received)):
                    threading.Thread(target=self.pass_on, args=(one, other, kept),
                                     daemon=True).start()

    @staticmethod
    def pass_on(one, other, kept):
        with contextlib.suppress(OSError):
            while piece := one.recv(65536):
                kept += piece
                other.sendall(piece)
        with contextlib.suppress(OSError):
            other.shutdown(socket.SHUT_WR)

    def close(self):
        self.listener.close()


# Checks the node like HAProxy does by default, and returns the result.
HAPROXY_CHECK = HAPROXY.replace("  server node 127.0.0.1:{node}", """  option httpchk
  timeout check 60s
  http-request return status 200 hdr X-Status %[srv_is_up(caisson/node)] if {{ path /status }}
  server node 127.0.0.1:{node} check inter 100ms fall 1 rise 1""")
NGINX_CACHE = NGINX.replace("  server {{", "  proxy_cache_path {dir}/cache keys_zone=all:1m;\n  server {{\n"
                            "    proxy_cache all; add_header X-Cache $upstream_cache_status always;")

REQUEST_LINE = re.compile(rb"(?:GET|HEAD|PUT|POST|PATCH|DELETE) \S+ HTTP/1\.[01]\r\n")


def split(sent):
    """Splits the requests of a proxy by the proxy's own framing, which is strict."""
    out = []
    while sent:
        head, found, rest = sent.partition(b"\r\n\r\n")
        if not found or not REQUEST_LINE.match(head + b"\r\n"):
            return out + [head]
        out.append(head)
        length = re.search(rb"(?i)\r\ncontent-length: *(\d+)", head)
        if re.search(rb"(?i)\r\ntransfer-encoding: *chunked(\r\n|$)", head):
            while True:
                size, _, rest = rest.partition(b"\r\n")
                number = int(re.match(rb"[0-9a-fA-F]*", size).group() or b"0", 16)
                if number == 0:  # Trailers end with an empty line.
                    rest = rest[2:] if rest.startswith(b"\r\n") else rest.partition(b"\r\n\r\n")[2]
                    break
                rest = rest[number + 2:]
        elif length:
            rest = rest[int(length.group(1)):]
        sent = rest
    return out


@pytest.mark.parametrize("name", PROXIES)
def test_behind_a_proxy_nobody_sees_two_requests_where_the_other_saw_one(node, name):
    if not pathlib.Path(PROXIES[name]).exists():
        pytest.skip(f"{name} is not installed")
    wire = Wire(node.base_port + 1)
    entries = [data for _, data in more_requests()] + [entry + HIDDEN for entry in corpus()]
    reached = 0
    with proxy(name, wire.listen_port) as port:
        for entry in entries:
            before = len(wire.connections)
            exchange(port, entry, 0.5, False, 0.05)
            # The next client of the pair gets its own answer, even on a shared connection.
            mine = exchange(port, b"GET /v2/proxied/mine/tags/list HTTP/1.1\r\nHost: localhost\r\n"
                                  b"Connection: close\r\n\r\n", half_close=False)
            assert b"proxied/mine" not in entry and b"NAME_UNKNOWN" in mine, (entry, mine)
            for sent, received in wire.connections[max(before - 1, 0):]:
                came = bytes(received)  # A copy, because more may arrive.
                asked = split(bytes(sent))
                methods = [one.split()[0].decode(errors="replace") for one in asked]
                got = answers(came, methods)
                assert len(got) <= len(asked), (entry, asked, got)
                reached += len(got)
    wire.close()
    assert reached > 30, "the proxy passed requests on"
    assert node.is_ready(1)


def test_a_cache_keeps_what_anybody_may_read_and_nothing_else(node, cluster):
    if not pathlib.Path(PROXIES["nginx"]).exists():
        pytest.skip("nginx is not installed")
    for registry, login, second, wanted in ((cluster, cluster.admin, 401, "MISS"), (node, None, 200, "HIT")):
        data = uuid.uuid4().bytes
        path = "/v2/cache/a/blobs/" + caisson.digest_of(data)
        upload = f"/v2/cache/a/blobs/uploads/?digest={caisson.digest_of(data)}"
        assert registry.call(1, upload, "POST", data).status == 201
        with proxy("nginx", registry.base_port + 1, NGINX_CACHE) as port:
            first = caisson.request(f"http://127.0.0.1:{port}{path}", auth=login)
            assert first.status == 200 and first.body == data
            answer = caisson.request(f"http://127.0.0.1:{port}{path}")
            assert (answer.status, answer.headers["X-Cache"]) == (second, wanted), answer


def test_haproxy_takes_the_answer_to_its_own_health_check(node):
    if not pathlib.Path(PROXIES["haproxy"]).exists():
        pytest.skip("haproxy is not installed")
    with proxy("haproxy", node.base_port + 1, HAPROXY_CHECK) as port:
        for _ in range(20):  # The node counts as up before the first check, and as down after a failed one.
            answer = caisson.request(f"http://127.0.0.1:{port}/status")
            assert answer.headers["X-Status"] == "1", answer
            caisson.let_pass(0.1)
