"""A node is deleted while clients push."""
import concurrent.futures
import os
import threading

import pytest

import caisson
import command
import membership

SIZES = (2000, 100_000, 2_000_000)  # In the log, sent from memory, and relayed while it arrives.


def file_of(cluster, node, digest):
    name = digest.split(":")[1]
    return cluster.data_dir(node) / "blobs/sha256" / name[:2] / name


def start(fresh_cluster, nodes, extra=""):
    cluster = fresh_cluster(nodes=nodes, extra=extra)
    caisson.wait_until(lambda: cluster.is_whole() and cluster.status()["level"] >= 10, 30, "the cluster is formed")
    return cluster


def test_a_node_is_deleted_while_clients_push(fresh_cluster):
    cluster, digests, is_over = start(fresh_cluster, 4), [], threading.Event()

    def push(node):
        while not is_over.wait(0.05):
            digests.extend(cluster.push_blob(node, "app", os.urandom(size)) for size in SIZES[:2])

    cluster.make_leader(1)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pushes = [pool.submit(push, node) for node in (1, 2, 3)]
        try:
            caisson.wait_until(lambda: len(digests) > 40, 30, "clients push")
            command.run(cluster, "node", "delete", "node-4", "--dry-run")
            assert "node-4" in membership.names(cluster)
            cluster.expect_exit(4)
            command.run(cluster, "node", "delete", "node-4", "--yes")
        finally:
            is_over.set()
        for done in pushes:
            done.result()
    assert "node-4" not in membership.names(cluster, 2)
    for digest in digests:
        caisson.expect(cluster.call(1, f"/v2/app/blobs/{digest}"), 200)


@pytest.mark.slow
def test_the_leader_changes_while_a_deletion_waits_for_copies(fresh_cluster):
    cluster, is_over = start(fresh_cluster, 3, "repair_rate: 1MiB"), threading.Event()
    cluster.make_leader(1)
    cluster.kill(2)  # It misses these blobs, and needs many seconds to fetch them.
    missed = [cluster.push_blob(1, "app", os.urandom(1_000_000)) for _ in range(15)]
    cluster.restart(2)
    cluster.wait_ready()
    digests = []

    def push():
        while not is_over.wait(0.05):
            digests.append(cluster.push_blob(1, "app", os.urandom(SIZES[1])))

    def count_fetched():
        return sum(file_of(cluster, 2, digest).exists() for digest in missed)

    cluster.expect_exit(3)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pushes = pool.submit(push)
        deletion = pool.submit(command.run, cluster, "node", "delete", "node-3", "--yes", node=1)
        try:
            before = count_fetched()
            caisson.wait_until(lambda: count_fetched() >= before + 3, 30, "the deletion has waited for some copies")
            cluster.make_leader(2)
            assert count_fetched() < len(missed) and not deletion.done()
            deletion.result()
        finally:
            is_over.set()
        pushes.result()
    assert "node-3" not in membership.names(cluster, 1)
    assert count_fetched() == len(missed)
    for digest in missed + digests:
        caisson.expect(cluster.call(2, f"/v2/app/blobs/{digest}"), 200)


@pytest.mark.slow
def test_after_a_refused_deletion_pushes_use_the_node_only_if_they_must(fresh_cluster):
    cluster = start(fresh_cluster, 3)
    cluster.make_leader(1)
    endangered = cluster.push_blob(1, "app", os.urandom(SIZES[1]))
    cluster.wait_copies()
    file_of(cluster, 1, endangered).unlink()
    caisson.expect(membership.remove(cluster, 1, "node-3"), 409)
    cluster.make_leader(2)
    cluster.wait_same_state()
    for node in (1, 2, 3) * 4:
        for size in SIZES[1:]:
            digest = cluster.push_blob(node, "app", os.urandom(size))
            assert file_of(cluster, 1, digest).exists() and file_of(cluster, 2, digest).exists(), (node, size)
    cluster.kill(1)
    for size in SIZES[1:]:
        digest = cluster.push_blob(2, "app", os.urandom(size))
        assert file_of(cluster, 2, digest).exists() and file_of(cluster, 3, digest).exists(), size
