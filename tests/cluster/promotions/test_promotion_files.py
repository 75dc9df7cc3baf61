"""A promotion reads the files of its images before it commits: the records of the copies are not enough."""
import os
import time

import pytest

import caisson
import command
from artifacts import file_of
from pipelines import PROMOTIONS, ask, new_name, put_pipeline, two_stages


def push(cluster, name, size):
    """Pushes dev/NAME/web:1 and waits for three copies. Returns its layer, and the layer's file at each node."""
    config, layer, manifest = cluster.image(name, size)
    for blob in (config, layer):
        cluster.push_blob(1, f"dev/{name}/web", blob)
    assert cluster.put_manifest(1, f"dev/{name}/web", "1", manifest).status == 201
    path = f"/api/v1/blobs/{caisson.digest_of(layer)}"
    caisson.wait_until(lambda: all(len(cluster.call(node, path).json()["holders"]) == 3 for node in (1, 2, 3)),
                       30, "three copies")
    return layer, [file_of(cluster, node, caisson.digest_of(layer)) for node in (1, 2, 3)]


def assert_blocked_until_pushed(cluster, name, promotion, layer):
    def shown():
        return cluster.call(3, f"{PROMOTIONS}/{promotion}").json()
    caisson.wait_until(lambda: shown()["state"] in ("blocked", "committed"), 20, "a decision")
    assert "BLOB_LOST" in [gate.get("code") for gate in shown()["gates"]], shown()
    assert cluster.call(1, f"/v2/test/{name}/web/manifests/1").status == 404
    cluster.push_blob(1, f"dev/{name}/web", layer)
    caisson.wait_until(lambda: shown()["state"] == "committed", 20, "the commit")
    assert cluster.call(2, f"/v2/test/{name}/web/blobs/{caisson.digest_of(layer)}").body == layer


def test_a_promotion_needs_one_readable_file_of_each_blob(fresh_cluster):
    cluster = fresh_cluster(extra="scrub_rate: 0\n")

    # The node that is asked would commit.
    name = put_pipeline(cluster, two_stages(new_name()))
    layer, files = push(cluster, name, 300_000)
    for file in files:
        file.unlink()
    answer = ask(cluster, 2, name, "dev", "test", "1", wait=0)
    assert answer.status in (202, 412), answer
    promotion = answer.headers["Location"].rsplit("/", 1)[1]
    assert_blocked_until_pushed(cluster, name, promotion, layer)

    # The leader would commit, later.
    name = put_pipeline(cluster, two_stages(new_name(), [{"id": "soak", "type": "soak", "min": "3s"}]))
    layer, files = push(cluster, name, 3_000_000)
    for file in files:
        file.chmod(0o600)
        os.truncate(file, 2_000_000)
    assert_blocked_until_pushed(cluster, name, ask(cluster, 2, name, "dev", "test", "1", wait=0).json()["id"], layer)

    # This node lacks the file and one holder is down, but the third has it.
    name = put_pipeline(cluster, two_stages(new_name()))
    _, files = push(cluster, name, 300_000)
    leader = cluster.leader()
    cluster.kill(leader % 3 + 1)
    files[leader - 1].unlink()
    assert ask(cluster, leader, name, "dev", "test", "1", wait=0).json()["state"] == "committed"


def push_away_from(cluster, name, leader):
    """Pushes dev/NAME/web:1 with a layer that two nodes other than the leader hold. Returns the digests of the
    image's parts, and those nodes. They may be the only holders of the other parts, too."""
    command.run(cluster, "replication", "create", f"*/{name}/**", "--copies", "2")
    for seed in range(40):
        config, layer, manifest = cluster.image(f"{name}{seed}", 300_000)
        cluster.push_blob(leader % 5 + 1, f"dev/{name}/web", layer)
        path = f"/api/v1/blobs/{caisson.digest_of(layer)}"
        caisson.wait_until(lambda path=path: len(cluster.call(leader, path).json()["holders"]) == 2, 30, "two copies")
        holders = [node for node in range(1, 6) if file_of(cluster, node, caisson.digest_of(layer)).exists()]
        if len(holders) == 2 and leader not in holders:
            cluster.push_blob(leader, f"dev/{name}/web", config)
            assert cluster.put_manifest(leader, f"dev/{name}/web", "1", manifest).status == 201
            return [caisson.digest_of(part) for part in (layer, config, manifest)], holders
    raise AssertionError("the leader holds every layer")


@pytest.mark.slow
def test_silent_holders_are_named_at_every_node_and_delay_no_other_promotion(fresh_cluster):
    cluster = fresh_cluster(nodes=5)
    leader = cluster.leader()
    stuck = put_pipeline(cluster, two_stages(new_name()))
    other = put_pipeline(cluster, two_stages(new_name(), [{"id": "soak", "type": "soak", "min": "2s"}]))
    digests, holders = push_away_from(cluster, stuck, leader)
    for node in holders:
        cluster.pause(node)
    try:
        began = time.monotonic()
        answer = ask(cluster, leader, stuck, "dev", "test", "1", wait=1)
        assert answer.status == 202 and time.monotonic() - began < 8, answer
        path = f"{PROMOTIONS}/{answer.json()['id']}"
        for node in set(range(1, 6)) - set(holders):
            shown = cluster.call(node, path).json()
            check = next(gate for gate in shown["gates"] if gate["id"] == "replicated")
            assert (shown["state"], check.get("code")) == ("evaluating", "COPIES_UNCONFIRMED"), shown
            assert any(digest[:19] in check["detail"] for digest in digests) and "no response from" in check["detail"]

        # Only the leader can commit this one, because its request is answered before the soak is over.
        cluster.push_image(leader, f"dev/{other}/web", "1", other)
        free = ask(cluster, leader, other, "dev", "test", "1", wait=0).json()["id"]
        caisson.wait_until(lambda: cluster.call(leader, f"{PROMOTIONS}/{free}").json()["state"] == "committed", 10,
                           "the other promotion")
        assert cluster.call(leader, path).json()["state"] == "evaluating"
    finally:
        for node in holders:
            cluster.resume(node)
    caisson.wait_until(lambda: cluster.call(leader, path).json()["state"] == "committed", 30, "the commit")
