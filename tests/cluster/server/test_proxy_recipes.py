"""The five real proxies of docs/install/load-balancers.md, each with the configuration that the page shows, in front
of three nodes with TLS. Only addresses and folders are replaced."""
import concurrent.futures
import contextlib
import json
import random
import re
import signal

import pytest

import caisson
import ldap_server
from caisson import wait_until
from proxy_recipes import HOST, LOGIN, Connection, Nodes, proxy
from proxy_recipes import _nodes  # noqa: F401 (a fixture)

pytestmark = pytest.mark.interop
NAMES = ("HAProxy", "nginx", "Traefik", "Caddy", "Apache")


def check_large_layer(nodes, port, name):
    layer = random.Random(name).randbytes(40 * 1024 * 1024)
    digest = caisson.digest_of(layer)
    begun = nodes.through(port, "/v2/dev/web/blobs/uploads/", "POST", b"")
    assert begun.status == 202, begun
    # As docker sends a layer: in chunks, without a length.
    chunks = (layer[at:at + 65536] for at in range(0, len(layer), 65536))
    sent = nodes.through(port, begun.headers["Location"], "PATCH", chunks)
    assert sent.status == 202, sent
    location = sent.headers["Location"]
    stored = nodes.through(port, f"{location}{'&' if '?' in location else '?'}digest={digest}", "PUT", b"")
    assert stored.status == 201, stored
    assert caisson.digest_of(nodes.through(port, f"/v2/dev/web/blobs/{digest}").body) == digest


def check_event_stream(nodes, port, name):
    """Each event must arrive while the answer is still open."""
    with contextlib.closing(Connection(port, nodes)) as connection:
        connection.request("GET", "/api/v1/events", headers={"Authorization": LOGIN, "Accept-Encoding": "gzip"})
        stream = connection.getresponse()
        assert stream.status == 200
        events = (json.loads(line[5:]) for line in stream if line.startswith(b"data:"))
        assert next(events)["changed"] == []
        group = json.dumps({"bindings": [{"repositories": "dev/**", "actions": ["pull"]}]})
        made = nodes.through(port, f"/api/v1/groups/{name.lower()}", "PUT", group, kind="application/json")
        assert made.status == 200, made
        assert any("access" in event["changed"] for event in events)


@pytest.mark.parametrize("name", NAMES)
def test_clients_work_through_the_proxy(nodes, name):
    with proxy(name, nodes) as running:
        port = running.port
        wait_until(lambda: nodes.through(port, "/v2/").status == 200, 20, "a node answers")
        check_large_layer(nodes, port, name)
        check_event_stream(nodes, port, name)
        refused = nodes.through(port, "/v2/", login="Bearer " + "a" * 30_000)
        assert refused.status == 401 and refused.error()[0] == "UNAUTHORIZED", "a large token reaches the node"
        # At once, before a health check can have noticed it. Writes would have to wait for a new leader.
        node = next(node for node in (1, 2, 3) if node != nodes.leader())
        for number in (signal.SIGTERM, signal.SIGKILL):
            nodes.signal(node, number)
            nodes.wait_exit(node)
            try:
                assert [nodes.through(port, "/v2/").status for _ in range(12)] == [200] * 12, number
            finally:
                nodes.serve(node)


@pytest.mark.parametrize("name", NAMES)
def test_requests_wait_while_all_nodes_are_too_busy_for_their_checks(nodes, name):
    with proxy(name, nodes) as running, concurrent.futures.ThreadPoolExecutor(24) as pool:
        wait_until(lambda: nodes.through(running.port, "/v2/").status == 200, 20, "a node answers")
        answers = []
        with contextlib.ExitStack() as stack:
            for node in (1, 2, 3):
                nodes.signal(node, signal.SIGSTOP)
                stack.callback(nodes.signal, node, signal.SIGCONT)
            for _ in range(14):
                answers.append(pool.submit(nodes.through, running.port, "/healthz"))
                caisson.let_pass(1)
        assert [answer.result().status for answer in answers] == [200] * 14
    wait_until(nodes.is_whole, 30, "the nodes have recovered")


def assert_refused(nodes, running):
    assert {nodes.through(running.port, "/v2/").status for _ in range(6)} <= {500, 502, 503}
    wait_until(lambda: re.search(r"(?i)certificate (verif|does not|signed by|is valid for)|SSL handshake failure|"
                                 r"SSL handshake with|certificate (mismatch|different)", running.output()), 10,
               "the proxy names the certificate as the reason")


@pytest.mark.parametrize("name", NAMES)
def test_a_certificate_of_another_ca_is_refused(nodes, name, tmp_path):
    ldap_server.make_certificates(tmp_path, f"DNS:{HOST}")
    with proxy(name, nodes, ca=tmp_path / "ca.pem") as running:
        assert_refused(nodes, running)


@pytest.fixture(name="stranger", scope="module")
def _stranger(binary):
    """A node with a certificate for another name."""
    assert binary
    with contextlib.closing(Nodes("other.example", 1)) as nodes:
        nodes.start()
        yield nodes


@pytest.mark.parametrize("name", NAMES)
def test_a_certificate_for_another_name_is_refused(nodes, stranger, name):
    with proxy(name, nodes, ca=stranger.ca, targets=stranger.ports) as running:
        assert_refused(nodes, running)
