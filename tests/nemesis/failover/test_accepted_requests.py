"""Requests that are under way when a disk hangs or a node dies: they get an answer, or go on with another node."""
import base64
import concurrent.futures
import hashlib
import os
import urllib.request

import pytest

import caisson
import fault_io

pytestmark = pytest.mark.long
MIB = 1 << 20


@pytest.fixture
def cluster(nodes, tmp_path):
    made = nodes(3, environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    yield made
    for node in made.all():
        faults(made, node).disarm()


def faults(cluster, node):
    return fault_io.control(cluster.faults_path(node))


def test_requests_do_not_wait_for_a_blocked_control_thread(cluster):
    sick = cluster.leader() % 3 + 1
    manifest = cluster.image("one")[2]
    cluster.push_image(sick, "dev/app", "one", "one")
    cluster.wait_copies()
    tag = "/v2/dev/app/manifests/"

    def expect_503(path, method="GET", body=None, headers=None):
        answer = cluster.call(sick, path, method, body, headers, timeout=15 * caisson.BUSY)
        assert answer.status == 503 and answer.headers["Retry-After"], answer
        return answer.body.decode()

    def put(name):
        return expect_503(tag + name, "PUT", manifest, {"Content-Type": caisson.MANIFEST})

    faults(cluster, sick).commit_us = fault_io.FOREVER
    assert "may or may not take effect" in put("under-way")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for asked in [pool.submit(expect_503, tag + "one"), pool.submit(put, "too-late"),
                      pool.submit(expect_503, "/api/v1/robots"),
                      pool.submit(expect_503, "/api/v1/robots/ci", "PUT", {"person": "admin"})]:
            asked.result()

    faults(cluster, sick).disarm()
    cluster.wait_ready()
    cluster.push_image(sick, "dev/app", "two", "two")
    tags = cluster.call(sick, "/v2/dev/app/tags/list").json()["tags"]
    assert set(tags) - {"under-way"} == {"one", "two"}, "a change that had not begun is dropped"


def test_a_node_that_is_behind_acknowledges_pushes_but_not_what_it_would_still_serve(cluster):
    other = cluster.leader()
    sick = other % 3 + 1
    cluster.push_image(sick, "dev/app", "kept", "kept")
    digest = cluster.push_image(sick, "dev/app", "gone", "gone")
    cluster.wait_copies()
    cluster.wait_same_state()
    faults(cluster, sick).sync_us = fault_io.FOREVER
    answer = cluster.call(sick, f"/v2/dev/app/manifests/{digest}", "DELETE")
    assert answer.status == 503 and b"the change was made" in answer.body, answer
    assert cluster.call(other, "/v2/dev/app/manifests/gone").status == 404
    caisson.expect(cluster.put_manifest(sick, "dev/app", "pushed", cluster.image("kept")[2]), 201)
    assert cluster.call(other, "/v2/dev/app/manifests/pushed").status == 200


def test_a_relayed_pull_continues_from_another_holder(cluster):
    setting = {"repositories": "dev/**", "copies": 2, "write_quorum": 2}
    assert cluster.call(1, "/api/v1/settings", "PUT", setting).status == 200
    layer = os.urandom(64 * MIB)  # Much more than the sockets on the way can buffer.
    digest = cluster.push_blob(1, "dev/app", layer)

    def two_holders():
        found = [node for node in cluster.all() if any(cluster.data_dir(node).rglob(f"*{digest[-60:]}"))]
        return len(found) == 2 and cluster.status(1)["misplaced"] == 0 and found

    holders = caisson.wait_until(two_holders, 30, "two nodes have the layer")
    relay, = set(cluster.all()) - set(holders)
    cluster.wait_same_state()

    def pull(first, hurt):
        """Hurts the holder that sends the layer, after the first MiB."""
        headers = {"Authorization": "Basic " + base64.b64encode(":".join(cluster.admin).encode()).decode()}
        if first > 0:
            headers["Range"] = f"bytes={first}-"
        before = {node: cluster.bytes_read(node) for node in holders}
        request = urllib.request.Request(f"{cluster.url(relay)}/v2/dev/app/blobs/{digest}", headers=headers)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30) as answer:
            body = answer.read(MIB)
            sender = max(holders, key=lambda node: cluster.bytes_read(node) - before[node])
            hurt(sender)
            body += answer.read()
        assert hashlib.sha256(body).digest() == hashlib.sha256(layer[first:]).digest()
        return sender

    hung = pull(0, lambda node: setattr(faults(cluster, node), "pread_us", fault_io.FOREVER))
    faults(cluster, hung).disarm()
    cluster.wait_ready()
    pull(12345, cluster.kill)
    assert cluster.log(relay).count("requesting the rest from the nodes that have it") == 2, cluster.logs()
