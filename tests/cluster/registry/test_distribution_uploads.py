"""Uploads that are cancelled, repeated, concurrent or split into ranges, on any of three nodes."""
import concurrent.futures
import http.client
import itertools
import socket
import time

import pytest

import caisson
from accounts import new_user
from place import NODES, NOWHERE, OCTETS
from upload_model import Model


def stranger_in(cluster, name):
    return new_user(cluster, name.replace("/", "-"), ["pull", "push"], name, f"{name}/**")


def test_generated_requests_agree_with_the_model(place):
    Model(place.cluster, place.name, seed=1).run(150, stranger_in(place.cluster, place.name))


@pytest.mark.slow
def test_generated_requests_agree_with_the_model_while_nodes_stop(fresh_cluster):
    cluster = fresh_cluster()
    model, stranger = Model(cluster, "model", seed=2), stranger_in(cluster, "model")
    copied = cluster.call(1, "/v2/copied/blobs/uploads/", "POST", b"").headers["Location"]
    assert cluster.call(1, copied, "PATCH", bytes(2_000_000), OCTETS).status == 202
    model.run(60, stranger)
    model.kill(1)
    left = list((cluster.data_dir(1) / "uploads").iterdir())
    assert left, "the crash leaves the bytes of the upload on the disk"
    asked = time.monotonic()
    assert cluster.call(2, copied, "PATCH", b"more", OCTETS).status == 404, "its copy shows that it was not empty"
    caisson.expect_within(asked, 10, "nobody waits for a node that has failed")
    model.run(100, stranger)
    model.revive()
    answer = cluster.call(1, copied, "PATCH", b"more", OCTETS)
    assert answer.status == 404 and "upload the blob again" in answer.error()[1], answer
    # The directory may have new files, because the node fetches the blobs that it has missed.
    assert not any(path.exists() for path in left), "its bytes are gone"
    model.send_to_orphans()
    model.run(60, stranger)
    model.restart(2)
    model.run(60, stranger)


def test_a_target_may_name_the_host(place):
    """RFC 9112, 3.2.2; also if the request is forwarded to the upload's own node."""
    login = caisson.base64.b64encode(":".join(place.cluster.admin).encode()).decode()
    for node in NODES:
        location = place.ask("POST", "blobs/uploads/", b"", node=1).headers["Location"]
        asked = http.client.HTTPConnection("127.0.0.1", place.cluster.base_port + node, timeout=30)
        asked.request("PATCH", place.cluster.url(node) + location, b"x",
                      {"Authorization": f"Basic {login}"})
        assert asked.getresponse().status == 202, node
        asked.close()


@pytest.mark.parametrize("through", NODES)
def test_a_range_and_its_body_must_agree(place, through):
    """Also without Content-Length, if only the end of the body shows the length."""
    data = bytes(range(200))
    location = place.ask("POST", "blobs/uploads/", b"", node=1).headers["Location"]
    got = place.ask("PATCH", location, data[:100], OCTETS, 1)
    assert got.status == 202, got
    location = got.headers["Location"]
    for length in (1, 99, 101, 0):
        for body in (bytes(length), iter([bytes(length)] if length else [])):
            got = place.ask("PATCH", location, body, {**OCTETS, "Content-Range": "100-199"},
                            through)
            assert got.status == 400 and got.error()[0] == "SIZE_INVALID", (length, got)
            assert place.ask("GET", location, node=through).headers["Range"] == "0-99"
    for text in ("100", "x-y", "100-", "-199", "bytes=100-199"):
        got = place.ask("PATCH", location, data[100:], {**OCTETS, "Content-Range": text}, through)
        assert got.status in (400, 416) and got.error()[0] == "BLOB_UPLOAD_INVALID", (text, got)
        assert got.headers["Location"] == location and got.headers["Range"] == "0-99", (text, got)
    got = place.ask("PATCH", location, iter([data[100:150], data[150:]]),
                    {**OCTETS, "Content-Range": "bytes 100-199/200"}, through)
    assert got.status == 202 and got.headers["Range"] == "0-199", got
    digest = caisson.digest_of(data)
    assert place.ask("PUT", f"{location}?digest={digest}", b"", OCTETS, through).status == 201
    assert place.ask("GET", f"blobs/{digest}", node=through % 3 + 1).body == data


def test_a_body_that_ends_early_is_not_the_nodes_fault(place):
    login = caisson.base64.b64encode(":".join(place.cluster.admin).encode()).decode()
    for node in NODES:
        location = place.ask("POST", "blobs/uploads/", b"", node=1).headers["Location"]
        with socket.create_connection(("127.0.0.1", place.cluster.base_port + node), 10) as sock:
            sock.sendall(f"PATCH {location} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                         "Content-Length: 6\r\n\r\nabc".encode())
            sock.shutdown(socket.SHUT_WR)
            answer = http.client.HTTPResponse(sock)
            answer.begin()
            assert answer.status == 400, node


def test_two_writers_of_one_upload(place):
    """While one client is sending, another gets 409, and the first is not disturbed."""
    location = place.ask("POST", "blobs/uploads/", b"", node=1).headers["Location"]
    login = caisson.base64.b64encode(":".join(place.cluster.admin).encode()).decode()
    with socket.create_connection(("127.0.0.1", place.cluster.base_port + 1), timeout=10) as sock:
        sock.sendall(f"PATCH {location} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                     "Content-Length: 6\r\n\r\nabc".encode())
        caisson.wait_until(lambda: place.ask("PATCH", location, b"x", OCTETS).status == 409, 10,
                           "the first writer has the upload")
        for method, node in itertools.product(("PATCH", "PUT"), NODES):
            got = place.ask(method, f"{location}?digest={NOWHERE}", b"x", OCTETS, node)
            assert got.status == 409 and got.error()[0] == "BLOB_UPLOAD_INVALID", got
        sock.sendall(b"def")
        answer = http.client.HTTPResponse(sock)
        answer.begin()
        assert answer.status == 202 and answer.headers["Range"] == "0-5"
    done = place.ask("PUT", f"{location}?digest={caisson.digest_of(b'abcdef')}", b"", OCTETS)
    assert done.status == 201, done


def test_a_mount_beside_a_delete_of_its_source(place):
    """In either order: after a 201, the mounted blob can be read; otherwise there was no mount."""
    source, target = place.name + "/source", place.name + "/target"
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        for turn in range(12):
            data = f"{place.name} {turn}".encode()
            digest = place.blob(data, source)
            delete = pool.submit(place.ask, "DELETE", f"blobs/{digest}", node=turn % 3 + 1,
                                 name=source)
            mounts = [pool.submit(place.ask, "POST", f"blobs/uploads/?mount={digest}&from={source}",
                                  b"", node=node, name=f"{target}{node}") for node in NODES]
            assert delete.result().status == 202
            for node, mount in zip(NODES, mounts):
                assert mount.result().status in (201, 202), mount.result()
                got = place.ask("GET", f"blobs/{digest}", name=f"{target}{node}")
                if mount.result().status == 201:
                    assert got.status == 200 and got.body == data, got
                else:
                    assert got.status == 404, got
            assert place.ask("HEAD", f"blobs/{digest}", name=source).status == 404


def test_one_tag_by_eight_at_once(place):
    """The last one wins, the same on every node, and each manifest exists by its digest."""
    place.blob()
    manifests = [place.manifest(annotations={"by": str(n)}) for n in range(8)]
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for _ in range(4):
            answers = pool.map(lambda pair: place.put("one", pair[1], node=NODES[pair[0] % 3]),
                               enumerate(manifests))
            assert {answer.status for answer in answers} == {201}
            seen = {place.ask("HEAD", "manifests/one", node=node).headers["Docker-Content-Digest"]
                    for node in NODES}
            assert len(seen) == 1 and seen <= {caisson.digest_of(one) for one in manifests}, seen
    for node, manifest in itertools.product(NODES, manifests):
        digest = caisson.digest_of(manifest)
        assert place.ask("GET", f"manifests/{digest}", node=node).body == manifest
    assert place.ask("GET", "tags/list").json()["tags"] == ["one"]
