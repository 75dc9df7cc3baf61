"""A good copy is never given up for copies that only the records have. See test_bucket_cache.py for objects."""
import random

import pytest

import caisson
from buckets import must
from membership import remove

NODES = (1, 2, 3)
SIZE = 3 << 20


def file_of(cluster, node, digest):
    return cluster.data_dir(node) / "blobs" / "sha256" / digest[7:9] / digest[7:]


def holders(cluster, digest):
    return cluster.call(1, f"/api/v1/blobs/{digest}").json()["holders"]


def push_to_all(cluster, data):
    digest = cluster.push_blob(1, "app", data)
    caisson.wait_until(lambda: len(holders(cluster, digest)) == 3, 30, "all nodes have it")
    return digest


def rot(path):
    """Changes one byte, far from both ends."""
    with open(path, "r+b") as file:
        file.seek(SIZE // 2)
        byte = file.read(1)[0]
        file.seek(SIZE // 2)
        file.write(bytes([byte ^ 1]))


@pytest.mark.slow
def test_a_surplus_copy_stays_until_the_others_are_good(fresh_cluster):
    """Whichever node has to release a blob, its copy is the only good one of every third blob or so."""
    cluster = fresh_cluster()
    blobs = {push_to_all(cluster, data): data for data in (random.Random(i).randbytes(SIZE) for i in range(15))}
    for i, digest in enumerate(blobs):
        rot(file_of(cluster, 1 + i % 3, digest))
        file_of(cluster, 1 + (i + 1) % 3, digest).unlink()
    must(cluster, "replication", "update", "--copies", "2", "--yes")

    def good_copies(digest):
        paths = [file_of(cluster, node, digest) for node in NODES]
        return sum(path.exists() and path.read_bytes() == blobs[digest] for path in paths)

    caisson.wait_until(lambda: cluster.status(1)["misplaced"] == 0 and
                       all(len(holders(cluster, digest)) == 2 for digest in blobs), 60, "two holders of each")
    assert [good_copies(digest) >= 2 for digest in blobs] == [True] * len(blobs)


def test_a_node_is_not_removed_while_the_other_copies_are_bad(fresh_cluster):
    cluster = fresh_cluster()
    data = random.Random(0).randbytes(SIZE)
    digest = push_to_all(cluster, data)
    for node in (1, 2):
        rot(file_of(cluster, node, digest))
    refused = remove(cluster, 1, "node-3")
    assert refused.status == 409 and digest in refused.error()[1], refused.body
    cluster.expect_exit(3)
    caisson.wait_until(lambda: remove(cluster, 1, "node-3").status == 202, 30, "the refusals have caused repairs")
    cluster.wait_exit(3)
    assert all(file_of(cluster, node, digest).read_bytes() == data for node in (1, 2))
