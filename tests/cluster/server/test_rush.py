"""Many clients at once, and clients that stall, make a node slower but are not refused."""
import base64
import contextlib
import hashlib
import os
import signal
import socket

import pytest

import accounts
import caisson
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
    setting = {"repositories": "rush/**", "copies": 2, "write_quorum": 2}
    caisson.expect(cluster.call(1, "/api/v1/settings", "PUT", setting), 200)
    layer = os.urandom(size)
    digest = f"{algorithm}:{hashlib.new(algorithm, layer).hexdigest()}"
    caisson.expect(cluster.call(1, f"/v2/rush/app/blobs/uploads/?digest={digest}", "POST", layer), 201)

    def two_holders():
        found = {node for node in (1, 2, 3) if any(cluster.data_dir(node).rglob(digest[7:]))}
        return len(found) == 2 and cluster.status(1)["misplaced"] == 0 and found
    holders = caisson.wait_until(two_holders, 60, "two nodes have the layer")
    node, = {1, 2, 3} - holders
    cluster.wait_same_state()
    before = sum(map(cluster.bytes_read, holders))
    assert all(answer.body == layer for answer in ask_at_once(cluster, node, 40, f"/v2/rush/app/blobs/{digest}"))
    assert sum(map(cluster.bytes_read, holders)) - before < 10 * size
    caisson.wait_until(lambda: not any(cluster.data_dir(node).glob("**/uploads/*")), 30, "the file is deleted")
    assert two_holders() == holders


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
