"""Many clients at once, and clients that stall, make a node slower but are not refused."""
import base64
import contextlib
import os
import signal
import socket

import pytest

import accounts
import caisson
from artifacts import layer_that_a_node_lacks
from connections import Client


def ask_at_once(cluster, node, count, path, **headers):
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Client(cluster, node)) for _ in range(count)]
        cluster.pause(node)
        for client in clients:
            client.head("GET", path, **headers)
        cluster.resume(node)
        yield from (client.answer("GET") for client in clients)


def test_one_password_is_hashed_once_for_all(cluster):
    name, password = accounts.new_user(cluster, "rush", ["pull"], "**")
    for secret, status in ((password, 200), ("a wrong password", 401)):
        login = "Basic " + base64.b64encode(f"{name}:{secret}".encode()).decode()
        answers = ask_at_once(cluster, 2, 800, "/token", login=False, Authorization=login)
        assert {answer.status for answer in answers} == {status}


@pytest.mark.parametrize("size, algorithm", ((900_000, "sha256"), (5_000_000, "sha256"), (5_000_000, "sha512")))
def test_clients_of_a_layer_share_one_transfer(cluster, size, algorithm):
    layer = os.urandom(size)
    digest, two_holders, node = layer_that_a_node_lacks(cluster, layer, algorithm)
    holders = {1, 2, 3} - {node}
    before = sum(map(cluster.bytes_read, holders))
    assert all(answer.body == layer for answer in ask_at_once(cluster, node, 40, f"/v2/rush/app/blobs/{digest}"))
    assert sum(map(cluster.bytes_read, holders)) - before < 10 * size
    caisson.wait_until(lambda: not any(cluster.data_dir(node).glob("**/uploads/*")), 30, "the file is deleted")
    assert two_holders() == holders


@pytest.mark.slow
def test_slow_ranges_need_little_memory_at_a_node_without_a_copy(fresh_cluster):
    """A node with 256 MiB has 16 MiB for the responses that wait for their clients."""
    cluster = fresh_cluster(extra="workers: 1\n", before=("prlimit", f"--rss={256 << 20}"))
    layer, size = os.urandom(12_000_000), 8_000_000
    digest, _, node = layer_that_a_node_lacks(cluster, layer)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Client(cluster, node, receive_buffer=4096)) for _ in range(60)]
        for client in clients:
            client.head("GET", f"/v2/rush/app/blobs/{digest}", Range=f"bytes=1-{size}")
            assert client.sock.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 206"
        assert clients[0].answer("GET").body == layer[1:size + 1]


@pytest.mark.slow
@pytest.mark.parametrize("extra, accepted", (("", 1200), ("uploads_per_user: 5\n", 50)))
def test_one_account_may_open_the_uploads_that_others_leave(fresh_cluster, extra, accepted):
    cluster = fresh_cluster(nodes=1, extra=extra)
    with Client(cluster, 1) as client:
        def begin():
            client.head("POST", "/v2/rush/app/blobs/uploads/", Content_Length=0)
            return client.answer().status
        assert [begin() for _ in range(1200)].count(202) == accepted


@pytest.mark.slow
def test_a_stop_waits_for_the_next_request_of_a_push(fresh_cluster):
    cluster, layer = fresh_cluster(), os.urandom(100_000)
    digest = caisson.digest_of(layer)

    def is_refused():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", cluster.base_port + 2)) != 0
    with Client(cluster, 2) as new, Client(cluster, 2) as pusher, Client(cluster, 2) as monitor:
        monitor.head("GET", "/readyz")
        assert monitor.answer("GET").status == 200
        pusher.head("POST", "/v2/rush/app/blobs/uploads/", Content_Length=0)
        location = pusher.answer().headers["Location"]
        cluster.signal(2, signal.SIGTERM)
        caisson.wait_until(is_refused, 30, "the port is closed")
        assert monitor.is_at_end()
        caisson.let_pass(4)
        pusher.head("PUT", f"{location}?digest={digest}", Content_Length=len(layer))
        pusher.send(layer)
        new.head("GET", "/v2/")
        assert (pusher.answer().status, new.answer("GET").status) == (201, 200)
    assert cluster.wait_exit(2) == 0
    assert cluster.call(1, f"/v2/rush/app/blobs/{digest}").body == layer
