"""Requests whose bodies are still being sent, over real sockets: 100-continue, refusals before
the body was read, and a stop during downloads and uploads."""
import concurrent.futures
import http.client
import os
import re
import signal
import socket
import time

import pytest

import caisson
import restarts
from artifacts import file_of
from connections import Client

NOWHERE = "sha256:" + "0" * 64


def upload_of(cluster, node, repository):
    answer = cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"")
    assert answer.status == 202, answer
    return answer.headers["Location"]


# --- Expect: 100-continue -------------------------------------------------------------------------


@pytest.mark.parametrize("node", (1, 2))
def test_a_body_that_waits_for_100_is_asked_for(cluster, node):
    """On the node that has the upload, and on one that forwards the request."""
    data = os.urandom(300_000)
    location = upload_of(cluster, 1, "way/continue")
    target = f"{location}?digest={caisson.digest_of(data)}"
    with Client(cluster, node) as client:
        client.head("PUT", target, Expect="100-continue", Content_Length=len(data))
        assert client.interim() == b"HTTP/1.1 100 Continue\r\n\r\n"
        client.send(data)
        assert client.answer().status == 201
        # The connection stays open, and an empty body needs no 100.
        client.head("PUT", target, Expect="100-continue", Content_Length=0)
        assert client.answer().status == 201
        client.head("GET", f"/v2/way/continue/blobs/{caisson.digest_of(data)}")
        assert client.answer("GET").body == data


REFUSALS = [
    (401, "UNAUTHORIZED", "PUT", "/v2/way/refused/manifests/t", {"login": False}),
    (404, "NAME_UNKNOWN", "PUT", "/v2/nothing", {}),
    (404, "BLOB_UPLOAD_UNKNOWN", "PATCH",
     f"/v2/way/refused/blobs/uploads/0000000000000001-{'0' * 32}", {}),
    (405, "UNSUPPORTED", "PUT", "/v2/way/refused/tags/list", {}),
    (400, "NAME_INVALID", "PUT", "/v2/Way/manifests/t", {}),
]


@pytest.mark.parametrize("status, code, method, target, more", REFUSALS)
def test_a_refusal_comes_instead_of_100(cluster, status, code, method, target, more):
    """The client then does not send its body; or it has already started, and still reads the
    refusal."""
    for sends_anyway in (False, True):
        with Client(cluster, 1) as client:
            client.head(method, target, **more, Expect="100-continue", Content_Length=2_000_000)
            if sends_anyway:
                client.send(bytes(2_000_000))
            answer = client.answer(method)
            assert answer.status == status and answer.error()[0] == code, answer
            assert answer.headers["Connection"] == "close", "nobody knows whether the body comes"


def test_an_expectation_that_is_none_of_ours(cluster):
    with Client(cluster, 1) as client:
        client.head("PUT", "/v2/way/refused/manifests/t", Expect="a-miracle", Content_Length=3)
        client.send(b"{}\n")
        assert client.answer().status == 417


# --- refusals during the body ---------------------------------------------------------------------


@pytest.mark.parametrize("status, code, method, target, more", REFUSALS + [
    (413, "MANIFEST_INVALID", "PUT", "/v2/way/refused/manifests/t", {})])
@pytest.mark.parametrize("is_chunked", (False, True))
def test_a_refusal_reaches_who_is_still_sending(cluster, status, code, method, target, more,
                                                is_chunked):
    """8 MB that the server refuses: the answer must not be lost by a reset. A small body is read
    and discarded instead, and the connection stays open."""
    size = 8_000_000
    how = {"Transfer_Encoding": "chunked"} if is_chunked else {"Content_Length": size}
    with Client(cluster, 2) as client:
        client.head(method, target, **more, **how)
        client.send((b"%x\r\n" % size if is_chunked else b"") + bytes(size))
        answer = client.answer(method)
        assert answer.status == status and answer.error()[0] == code, answer
        assert len(answer.error()[1]) > 15
    if status == 413:
        return
    small = 20_000
    how = how if is_chunked else {"Content_Length": small}
    with Client(cluster, 2) as client:
        for _ in range(3):
            client.head(method, target, **more, **how)
            client.send(b"%x\r\n" % small + bytes(small) + b"\r\n0\r\n\r\n" if is_chunked
                        else bytes(small))
            assert client.answer(method).status == status


# --- a stop ---------------------------------------------------------------------------------------


def is_refused(cluster, node):
    with socket.socket() as sock:
        sock.settimeout(5)
        return sock.connect_ex(("127.0.0.1", cluster.base_port + node)) != 0


def leads_elsewhere(cluster, node):
    other = node % 3 + 1
    status = cluster.status(other)
    names = {member["id"]: member["name"] for member in status["members"]}
    return status["leader"] and names[status["leader"]] != f"node-{node}"


def begin_put(client, location, data):
    client.head("PUT", f"{location}?digest={caisson.digest_of(data)}", Expect="100-continue",
                Content_Length=len(data))
    assert client.interim().startswith(b"HTTP/1.1 100 ")


def send_slowly(client, data, seconds):
    """Returns the answer, or None if the node cut the connection."""
    size = len(data) // (seconds * 10) + 1
    for start in range(0, len(data), size):
        if not client.send(data[start:start + size]):
            return None
        time.sleep(0.1)
    return client.answer()


def begin_get(client, digest):
    client.head("GET", f"/v2/way/stop/blobs/{digest}")
    response = http.client.HTTPResponse(client.sock, method="GET")
    response.begin()
    return response


def read_slowly(response, seconds):
    pieces, size = [], response.length // (seconds * 10) + 1
    while piece := response.read(size):
        pieces.append(piece)
        time.sleep(0.1)
    return b"".join(pieces)


def push_in_chunks(cluster, node, location, data, seconds):
    """Each chunk is a request of its own. Returns the last answer, and the longest wait for one."""
    size, longest = len(data) // (seconds * 4) + 1, 0
    for start in range(0, len(data), size):
        began = time.monotonic()
        answer = cluster.call(node, location, "PATCH", data[start:start + size])
        assert answer.status == 202, answer
        longest = max(longest, time.monotonic() - began)
        time.sleep(0.25)
    return cluster.call(node, f"{location}?digest={caisson.digest_of(data)}", "PUT", b""), longest


@pytest.mark.slow
def test_what_makes_progress_ends_well_when_the_leader_stops(fresh_cluster):
    """The transfers last longer than the 8 seconds that a stalled client gets. The upload in
    chunks is the last, so that the node stays for it alone. Another node fetches the blob of
    one download from the node that stops."""
    cluster = fresh_cluster()
    large, blobs = os.urandom(24_000_000), [os.urandom(2_000_000) for _ in range(4)]
    node = cluster.leader()
    other = node % 3 + 1
    digest = cluster.push_blob(node, "way/stop", large)
    copies = [file_of(cluster, n, digest) for n in (1, 2, 3) if n != node]
    caisson.wait_until(lambda: all(copy.exists() for copy in copies), 30, "three copies")
    with Client(cluster, node, 65536) as down, Client(cluster, node) as direct, \
            Client(cluster, other) as inward, Client(cluster, node) as outward, \
            Client(cluster, node) as stalled, Client(cluster, node) as idle, \
            Client(cluster, other, 65536) as fetched, concurrent.futures.ThreadPoolExecutor(6) as pool:
        idle.head("GET", "/v2/")
        assert idle.answer("GET").status == 200
        begin_put(stalled, upload_of(cluster, node, "way/stop"), large)
        puts = []
        for client, owner, data in zip((direct, inward, outward), (node, node, other), blobs):
            begin_put(client, upload_of(cluster, owner, "way/stop"), data)
            puts.append(pool.submit(send_slowly, client, data, 13))
        chunks = pool.submit(push_in_chunks, cluster, other, upload_of(cluster, node, "way/stop"), blobs[3], 14)
        for copy in copies:
            copy.unlink()
        downloads = [pool.submit(read_slowly, begin_get(client, digest), 13) for client in (down, fetched)]
        cluster.signal(node, signal.SIGTERM)
        # Leadership has moved, and new clients are refused, while all are still in progress.
        caisson.wait_until(lambda: is_refused(cluster, node), 60, "no new connections")
        caisson.wait_until(lambda: leads_elsewhere(cluster, node), 60,
                           f"another node leads\n{cluster.logs()}")
        assert idle.is_at_end()
        assert cluster.is_running(node)
        assert [put.result() and put.result().status for put in puts] == [201] * 3, cluster.logs()
        assert puts[0].result().headers["Connection"] == "close" and direct.is_at_end()
        assert all(download.result() == large for download in downloads) and down.is_at_end()
        answer, longest = chunks.result()
        assert answer.status == 201 and longest < 8, (answer, longest)
        assert cluster.wait_exit(node, 10) == 0, cluster.logs()
    log = cluster.log(node)
    assert re.search(r"stopping: waiting up to 29\d s for transfers in progress \(uploads: \d, downloads: [12]\)",
                     log)  # The other node need not wait for its client, and may have all of the blob.
    assert re.search("interrupting PUT /v2/way/stop/blobs/uploads/.* because it makes no progress", log)
    assert "requesting the rest" not in cluster.log(other)
    assert restarts.hands_over(cluster, node, 0)
    for remaining in (n for n in (1, 2, 3) if n != node):
        for data in blobs:
            back = cluster.call(remaining, f"/v2/way/stop/blobs/{caisson.digest_of(data)}")
            assert back.status == 200 and back.body == data


@pytest.mark.slow
def test_a_single_node_serves_while_it_waits_but_not_beyond_the_limit(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="drain_seconds: 3\n")
    data = os.urandom(4_000_000)
    with Client(cluster, 1) as endless, concurrent.futures.ThreadPoolExecutor(1) as pool:
        begin_put(endless, upload_of(cluster, 1, "way/limit"), data)
        put = pool.submit(send_slowly, endless, data, 60)
        cluster.signal(1, signal.SIGTERM)
        caisson.wait_until(lambda: "stopping: waiting" in cluster.log(1), 60, "the wait for the upload")
        cluster.push_blob(1, "way/limit", b"a push that begins during the wait")
        assert cluster.wait_exit(1, 15) == 0, cluster.logs()
        assert put.result() is None
    assert "because it takes longer than drain_seconds" in cluster.log(1)


@pytest.mark.parametrize("path, setting", [
    ("scripts/packaging/compose/compose.yaml", "stop_grace_period:"),
    ("scripts/packaging/kubernetes/caisson.yaml", "terminationGracePeriodSeconds:"),
    ("docs/install/container.md", "--stop-timeout")])
def test_containers_get_the_time_that_a_stop_may_take(path, setting):
    [seconds] = re.findall(rf"{setting} (\d+)", (caisson.ROOT / path).read_text())
    assert int(seconds) >= restarts.default_stop_seconds() + 20
