"""Accounts take turns on a node's event loop and in its log, however many connections each has."""
import base64
import contextlib
import re

import pytest

import caisson
from accounts import new_user
from connections import Client
from upstream import Upstream

CONNECTIONS = 200


@pytest.fixture(name="node", scope="module")
def _node(binary):
    with contextlib.closing(caisson.Cluster(nodes=1, extra="workers: 1\nremote_networks: [127.0.0.0/8]\n")) as cluster:
        yield cluster


@contextlib.contextmanager
def clients(node, count):
    """The node has accepted their connections, and knows their login."""
    with contextlib.ExitStack() as stack:
        made = [stack.enter_context(Client(node, 1)) for _ in range(count)]
        for client in made:
            client.head("GET", "/api/v1/session")
            client.answer("GET")
        yield made


def logins(answer):
    counter = r'^caisson_http_requests_total{kind="login".*} (\d+)'
    return sum(map(int, re.findall(counter, answer.body.decode(), re.M)))


@pytest.mark.parametrize("path, login", [("/api/v1/session", True), ("/v2/", False)])
def test_a_request_passes_those_that_others_have_sent_on_many_connections(node, path, login):
    """Each answer of /metrics shows whether the last request was answered before it."""
    with clients(node, CONNECTIONS + 1) as (*readers, other):
        other.login = base64.b64encode(":".join(new_user(node, "ben", ["pull"], "a")).encode()).decode()
        other.head("GET", "/api/v1/session")
        other.answer("GET")
        before = logins(node.call(1, "/metrics"))
        node.pause(1)
        for reader in readers:
            reader.head("GET", "/metrics")
        other.head("GET", path, login=login)
        node.resume(1)
        other.answer("GET")
        earlier = sum(logins(reader.answer("GET")) == before for reader in readers)
    assert earlier < CONNECTIONS / 2


def test_a_change_passes_those_that_another_account_has_sent_on_many_connections(node):
    ann = ("ann", "a long password of ann")
    caisson.expect(node.call(1, "/api/v1/users/ann", "PUT", {"password": ann[1]}), 201)
    with clients(node, CONNECTIONS + 1) as (*writers, other):
        other.login = base64.b64encode(":".join(ann).encode()).decode()
        other.head("GET", "/api/v1/session")
        other.answer("GET")
        node.pause(1)
        for i, client in enumerate((*writers, other)):
            body = b'{"name": "key"}' if client is other else b"{}"
            client.head(*(("POST", "/api/v1/access/keys") if client is other else ("PUT", f"/api/v1/groups/g{i}")),
                        Content_Length=len(body))
            client.send(body)
        node.resume(1)
        index = int(other.answer().headers["X-Raft-Index"])
        earlier = sum(int(writer.answer().headers["X-Raft-Index"]) <= index for writer in writers)
    assert earlier < CONNECTIONS / 2


def test_an_account_has_few_checks_of_a_remote_under_way_and_the_others_wait(node: caisson.Cluster) -> None:
    body, at_once = b'{"repository": "library/app", "tag": "1.0"}', 8
    with Upstream() as hub, clients(node, 3 * at_once) as askers:
        hub.push("library/app", "1.0")
        caisson.expect(node.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url}), 200)
        hub.mood.fail = {"head": "wait"}
        for client in askers:
            client.head("POST", "/api/v1/remotes/hub/check", Content_Length=len(body))
            client.send(body)
        caisson.wait_until(lambda: hub.count("head") >= at_once, 10, "the first checks have begun")
        caisson.let_pass(0.3)
        assert hub.count("head") == at_once
        askers.pop(-at_once).sock.close()  # A client that leaves must not keep the others waiting.
        hub.mood.fail = None
        assert all(client.answer().json()["ok"] for client in askers)
