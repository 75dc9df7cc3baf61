"""A large upload continues on another node when the node that receives it fails."""
import contextlib
import socket

import pytest

import caisson
from accounts import new_user
from large_image import MIB, Layer
from place import NODES, OCTETS

LARGE = 16  # MiB


def begin(cluster, node, mib, layer):
    """Returns the first Location, and the one after the first MiB of the layer."""
    first = cluster.call(node, "/v2/models/blobs/uploads/", "POST", b"").headers["Location"]
    return first, layer.send(cluster, node, first, 0, mib)


def received_mib(cluster, node, location):
    def ask():
        answer = cluster.call(node, location)
        return answer.status != 503 and answer
    answer = caisson.wait_until(ask, 20, "a node has the upload")
    caisson.expect(answer, 204)
    return (int(answer.headers["Range"].split("-")[1]) + 1) / MIB


def finish(cluster, node, location, layer):
    caisson.wait_until(lambda: cluster.call(node, f"{location}?digest={layer.digest}", "PUT", b"").status == 201, 20,
                       "the layer is stored")
    pulled = cluster.call(node, f"/v2/models/blobs/{layer.digest}")
    assert caisson.digest_of(pulled.body) == layer.digest


def holder_of_copy(cluster, owner):
    holder, = [node for node in NODES if node != owner and any((cluster.data_dir(node) / "uploads").iterdir())]
    return holder


@contextlib.contextmanager
def half_a_request(cluster, location, heir):
    """Sends node 1 a part of a request, and waits until the heir has some of it."""
    login = caisson.base64.b64encode(":".join(cluster.admin).encode()).decode()
    with socket.create_connection(("127.0.0.1", cluster.base_port + 1), 10) as cut:
        cut.sendall(f"PATCH {location} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                    f"Content-Length: {4 * MIB}\r\n\r\n".encode() + bytes(3 * MIB))
        caisson.wait_until(lambda: any(path.stat().st_size > LARGE * MIB
                                       for path in (cluster.data_dir(heir) / "uploads").iterdir()), 10,
                           "the copy has a part of the request")
        yield


def test_an_upload_outlasts_two_nodes_and_only_for_its_owner(fresh_cluster):
    cluster, layer = fresh_cluster(), Layer(LARGE + 4)
    stranger = new_user(cluster, "stranger", ["pull", "push"], "models")
    first, location = begin(cluster, 1, LARGE, layer)
    heir = holder_of_copy(cluster, 1)
    third = 5 - heir
    _, small = begin(cluster, 1, LARGE - 1, layer)
    with half_a_request(cluster, location, heir):
        cluster.kill(1)
    for node in (heir, third):
        assert cluster.call(node, small).status == 404
        assert cluster.call(node, location, auth=stranger).status == 404
        assert cluster.call(node, location.replace("/models/", "/other/")).status == 404
    assert "continues here" not in cluster.log(heir)
    assert received_mib(cluster, third, location) == LARGE, "the part of the interrupted request is gone"

    # The new owner copies it too. Every earlier Location still leads to it, also at the node that has crashed.
    layer.send(cluster, third, location, LARGE, LARGE + 1)
    cluster.restart(1)
    cluster.wait_ready()
    latest = layer.send(cluster, 1, first, LARGE + 1, LARGE + 2)
    for node in NODES:
        assert {received_mib(cluster, node, one) for one in (first, location, latest)} == {LARGE + 2}
    assert [one["node"] for one in cluster.call(1, "/api/v1/uploads").json()["uploads"]] == [f"node-{heir}"]

    cluster.kill(heir)
    finish(cluster, third, layer.send(cluster, third, latest, LARGE + 2, layer.mib), layer)


@pytest.mark.slow
def test_a_cancelled_upload_does_not_continue_from_a_copy_that_was_left(fresh_cluster):
    cluster = fresh_cluster()
    _, location = begin(cluster, 1, LARGE, Layer(LARGE))
    heir = holder_of_copy(cluster, 1)
    cluster.pause(heir)
    caisson.wait_until(lambda: cluster.call(1, "/v2/models/tags/list").status == 404, 20, "the others have a leader")
    assert cluster.call(1, location, "DELETE").status == 204
    cluster.resume(heir)
    for node in (heir, 1, 5 - heir):
        assert cluster.call(node, location, "PATCH", b"more", OCTETS).status == 404


@pytest.mark.slow
def test_a_node_that_was_only_hanging_does_not_take_its_upload_back(fresh_cluster):
    cluster, layer = fresh_cluster(), Layer(LARGE + 2)
    _, location = begin(cluster, 1, LARGE, layer)
    heir = holder_of_copy(cluster, 1)
    with half_a_request(cluster, location, heir):
        cluster.pause(1)
        assert received_mib(cluster, heir, location) == LARGE
        location = layer.send(cluster, heir, location, LARGE, LARGE + 1)
    cluster.resume(1)
    cluster.wait_ready()
    finish(cluster, 1, layer.send(cluster, 1, location, LARGE + 1, layer.mib), layer)


@pytest.mark.slow
def test_a_copy_that_was_sent_again_can_take_over(fresh_cluster):
    """Each cut connection ends a copy, so after two of them, a node has its second one."""
    cluster, layer = fresh_cluster(), Layer(LARGE + 12)
    _, location = begin(cluster, 1, LARGE, layer)
    for number in range(LARGE, LARGE + 6, 2):
        with pytest.raises(ConnectionError):
            layer.send(cluster, 1, location, number, number + 4, cut_at=number + 2)
        caisson.wait_until(lambda number=number: layer.try_one(cluster, 1, location, number), 20, "it goes on")
        layer.send(cluster, 1, location, number + 1, number + 2)
    cluster.kill(1)
    assert received_mib(cluster, 2, location) == LARGE + 6
    finish(cluster, 3, layer.send(cluster, 3, location, LARGE + 6, layer.mib), layer)
