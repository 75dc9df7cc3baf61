"""The settings below `http`: addresses for clients of a registry below a path, pages that may read, and the time
for which connections stay open."""
import http.client
import socket
import time
import uuid

import pytest

import caisson

EXTRA = """
http:
  prefix: /registry/
  idle_seconds: 2
  cors_origins: [https://ui.example]
"""


@pytest.fixture(name="below", scope="module")
def _below(binary):
    assert binary
    cluster = caisson.Cluster(nodes=3, extra=EXTRA)
    yield cluster
    cluster.close()


@pytest.mark.parametrize("start", ["/registry/v2/", "/v2/"])
def test_a_push_follows_addresses_below_the_prefix_on_every_node(below, start):
    """Behind a proxy that passes the prefix on, and behind one that removes it."""
    name = "dev/" + uuid.uuid4().hex[:8]
    data = uuid.uuid4().bytes
    answer = below.call(1, f"{start}{name}/blobs/uploads/", "POST", b"")
    assert answer.status == 202, answer
    # The other node asks the first, whose answer has no prefix.
    answer = below.call(2, answer.headers["Location"], "PATCH", data[:7])
    assert answer.status == 202, answer
    path = answer.headers["Location"]
    assert path.startswith(f"/registry/v2/{name}/blobs/uploads/"), path
    path += ("&" if "?" in path else "?") + "digest=" + caisson.digest_of(data)
    answer = below.call(2, path, "PUT", data[7:])
    assert answer.status == 201, answer
    assert answer.headers["Location"] == f"/registry/v2/{name}/blobs/{caisson.digest_of(data)}"
    assert below.call(1, answer.headers["Location"]).body == data


def test_clients_are_sent_below_the_prefix_for_tokens(below):
    headers = {"Authorization": "Bearer x", "X-Forwarded-Proto": "https, http", "Host": "registry.example"}
    answer = below.call(1, "/registry/v2/", headers=headers, auth=None)
    assert 'realm="https://registry.example/registry/token"' in answer.headers["WWW-Authenticate"]


def test_listed_pages_read_and_change_nothing(below):
    page = {"Origin": "https://ui.example", "Sec-Fetch-Site": "cross-site"}
    answer = below.call(1, "/v2/", headers=page)
    assert answer.status == 200 and answer.headers["Access-Control-Allow-Origin"] == "https://ui.example"
    answer = below.call(1, "/v2/dev/x/blobs/uploads/", "POST", b"", page)
    assert answer.status == 403 and answer.error()[0] == "CROSS_SITE"
    answer = below.call(1, "/v2/", headers={"Origin": "https://other.example"})
    assert answer.status == 200 and "Access-Control-Allow-Origin" not in answer.headers


@pytest.mark.slow
def test_connections_wait_as_long_as_the_configuration_says(below):
    with socket.create_connection(("127.0.0.1", below.base_port + 1), timeout=60) as silent:
        used = http.client.HTTPConnection("127.0.0.1", below.base_port + 1, timeout=60)
        start = time.monotonic()
        used.request("GET", "/")
        response = used.getresponse()
        assert response.status == 200 and response.read() == b"ready\n"
        assert used.sock.recv(1) == b"" and silent.recv(1) == b""
        assert 1 < time.monotonic() - start < 15 * caisson.BUSY
        used.close()
