"""The work between a layer's last byte and the 201 does not grow with the layer, and the 201 means two copies."""
import pytest

import caisson
import large_layers

pytestmark = pytest.mark.long
SIZE = 160  # MiB. Sockets may still hold some of the last ones.


def assert_two_copies(push):
    cluster = push.cluster
    copies = [path for node in cluster.all() for path in cluster.data_dir(node).rglob(push.digest[7:])]
    assert len(copies) >= 2 and {caisson.digest_of(path.read_bytes()) for path in copies} == {push.digest}
    assert caisson.digest_of(cluster.call(1, f"/v2/{push.repository}/blobs/{push.digest}").body) == push.digest
    caisson.wait_until(lambda: push.staged(1) == 0, 30, "no temporary file is left")


@pytest.mark.parametrize("case", large_layers.CASES)
def test_the_last_request_does_not_read_the_layer(nodes, case):
    cluster = nodes(3)
    cluster.make_leader(1)
    push = large_layers.Push(cluster, SIZE)
    case(push)
    assert push.finish() < SIZE / 3, cluster.logs()
    assert_two_copies(push)
    if case is large_layers.second_node_stalls_for_5_seconds:
        assert "gets its copy later" not in cluster.log(1)
    if case is large_layers.second_node_hangs:
        cluster.resume(push.second_node())


@pytest.mark.parametrize("case", (large_layers.resumed_after_a_restart, large_layers.resumed_after_a_lost_connection))
def test_no_node_reads_a_layer_again_for_sha512(nodes, case):
    cluster = nodes(3)
    cluster.make_leader(1)
    push = large_layers.Push(cluster, SIZE, "sha512")
    case(push)
    second = push.second_node()
    cluster.kill(5 - second)  # It would fetch its copy after the 201.
    before = cluster.bytes_read(second)
    assert push.finish() < SIZE / 3
    assert (cluster.bytes_read(second) - before) / large_layers.MIB < SIZE / 3


def test_sha512_moves_with_an_upload_that_began_at_another_node(nodes):
    cluster = nodes(3)
    cluster.make_leader(1)
    push = large_layers.Push(cluster, SIZE, "sha512")
    push.begin(node=2)
    push.send(0, SIZE)
    cluster.kill(5 - push.second_node())  # It would fetch its copy after the 201.
    assert push.finish() < SIZE / 3


def test_a_copy_that_is_behind_is_completed_before_the_201(nodes):
    cluster = nodes(3)
    cluster.make_leader(1)
    push = large_layers.Push(cluster, SIZE)
    push.send(0, SIZE - 2)
    dead = push.second_node()
    cluster.kill(dead)
    push.send(SIZE - 2, SIZE - 1)
    push.send(SIZE - 1, SIZE)
    assert 0 < push.staged(5 - dead) < push.staged(1)
    push.finish()
    assert_two_copies(push)
    assert "no copy on" not in cluster.log(1)
