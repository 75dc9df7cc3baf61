"""Files vanish from a data directory, under a running node or while it is stopped."""
import os
import shutil
import signal

import pytest

import alerts
import caisson
import command
from artifacts import file_of

NODES = (1, 2, 3)


def problems(cluster, node=1):
    return {problem["kind"] for problem in cluster.status(node)["problems"]}


def wait_well(cluster):
    for node in NODES:
        caisson.wait_until(lambda node=node: cluster.status(node)["can_lose_a_node"]["yes"], 30, "all is well")


def is_safe(cluster, node):
    return cluster.call(node, "/readyz?safe=true").status == 200


def stop(cluster, *nodes):
    for node in nodes:
        cluster.expect_exit(node)
        cluster.signal(node, signal.SIGTERM)
    for node in nodes:
        cluster.wait_exit(node)


def push_to_all(cluster, n, nodes=NODES):
    blobs = {cluster.push_blob(1, "app", data): data for data in (os.urandom(100_000) for _ in range(n))}
    caisson.wait_until(lambda: all(has_all(cluster, node, blobs) for node in nodes), 30, "all have them")
    cluster.wait_copies()
    return blobs


def has_all(cluster, node, blobs):
    paths = {file_of(cluster, node, digest): data for digest, data in blobs.items()}
    return all(path.exists() and path.read_bytes() == data for path, data in paths.items())


def test_a_node_is_safe_only_with_its_files(fresh_cluster):
    cluster = fresh_cluster()
    blobs = push_to_all(cluster, 3)
    deleted, truncated, _ = blobs
    stop(cluster, 3)
    file_of(cluster, 3, deleted).unlink()
    os.truncate(file_of(cluster, 3, truncated), 1000)
    cluster.restart(3)
    cluster.wait_ready()
    caisson.wait_until(lambda: is_safe(cluster, 3), 30, "it is safe")
    assert has_all(cluster, 3, blobs)


@pytest.mark.slow
def test_a_client_is_told_to_push_a_blob_again_only_if_no_node_has_its_file(fresh_cluster):
    cluster = fresh_cluster()
    blobs = push_to_all(cluster, 2)
    kept, lost = blobs
    for node, digest in [(1, kept), *((node, lost) for node in NODES)]:
        file_of(cluster, node, digest).unlink()
    assert [cluster.call(1, f"/v2/app/blobs/{digest}", "HEAD").status for digest in blobs] == [200, 404]
    cluster.push_blob(1, "app", blobs[lost])
    assert cluster.call(2, f"/v2/app/blobs/{lost}").body == blobs[lost]
    caisson.wait_until(lambda: all(has_all(cluster, node, blobs) for node in NODES), 30, "all have them again")


def failed_fetches(cluster):
    return alerts.metrics(cluster)[1, "caisson_repair_failed_fetches_total"][1]


@pytest.mark.slow
def test_last_copies_on_disks_that_are_not_mounted_are_not_forgotten(fresh_cluster):
    cluster = fresh_cluster()
    blobs = push_to_all(cluster, 3)
    stop(cluster, *NODES)
    for node in NODES:
        (cluster.data_dir(node) / "blobs").rename(cluster.dir / f"disk-{node}")
        cluster.restart(node)
    cluster.wait_ready()
    caisson.wait_until(lambda: "missing_blobs" in problems(cluster), 10, "the files are missed")
    for node in NODES:
        assert cluster.call(node, f"/v2/app/blobs/{next(iter(blobs))}").status >= 500
    caisson.let_pass(2)
    # Only the search for missing files tries again, after 2, 4 and then 8 seconds. A peer's request does not.
    before = failed_fetches(cluster)
    caisson.let_pass(3)
    assert failed_fetches(cluster) - before <= 3 * len(blobs)
    status = cluster.status(1)
    assert (status["repair"]["lost_blobs"], status["under_replicated"]) == (0, 0), status
    assert not status["can_lose_a_node"]["yes"]

    stop(cluster, 2)
    shutil.rmtree(cluster.data_dir(2) / "blobs")
    (cluster.dir / "disk-2").rename(cluster.data_dir(2) / "blobs")
    cluster.restart(2)
    cluster.wait_ready()
    wait_well(cluster)
    caisson.wait_until(lambda: all(has_all(cluster, node, blobs) for node in NODES), 30, "all have them again")


@pytest.mark.slow
def test_a_requested_scrub_gives_up_a_last_copy(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    digest, = push_to_all(cluster, 1, nodes=[1])
    stop(cluster, 1)
    file_of(cluster, 1, digest).unlink()
    cluster.restart(1)
    cluster.wait_ready()
    caisson.wait_until(lambda: problems(cluster) == {"missing_blobs"}, 10, "the file is missed")
    assert not is_safe(cluster, 1)
    command.run(cluster, "scrub", "run", node=1)
    caisson.wait_until(lambda: "missing_blobs" not in problems(cluster), 30, "it is given up")
    caisson.wait_until(lambda: "lost_content" in problems(cluster), 10, "it is reported as lost")


@pytest.mark.long
def test_blobs_that_vanish_under_a_running_node_come_back(fresh_cluster):
    """This waits for the pause between two passes, which is a minute."""
    cluster = fresh_cluster()
    blobs = push_to_all(cluster, 3)
    wait_well(cluster)
    shutil.rmtree(cluster.data_dir(2) / "blobs")
    os.truncate(file_of(cluster, 3, next(iter(blobs))), 10)
    caisson.wait_until(lambda: has_all(cluster, 2, blobs) and has_all(cluster, 3, blobs), 90, "they are back")
    wait_well(cluster)


def delete(path):
    shutil.rmtree(path) if path.is_dir() else path.unlink()


def truncate(path):
    os.truncate(path, path.stat().st_size // 2)


@pytest.mark.slow
@pytest.mark.parametrize("harm, patterns", [
    (delete, ["log/segment-*", "log/spare-*", "node.json", "tls/node.key"]),
    (delete, ["log", "snapshots", "tls", "lock"]),
    (delete, ["snapshots/snapshot-*", "log/vote", "tls/ca.crt"]),
    (truncate, ["log/segment-*", "log/spare-*", "log/vote", "snapshots/snapshot-*", "node.json", "tls/*"]),
], ids=["segments", "directories", "snapshots", "truncated"])
def test_running_nodes_replace_the_files_of_their_log_and_identity(fresh_cluster, harm, patterns):
    """All nodes are hit, and then killed, so only the new files can have the tags."""
    cluster = fresh_cluster(extra="snapshot_threshold: 20")
    tags = [f"before-{n}" for n in range(15)]
    for tag in tags:
        cluster.push_image(1, "app", tag, tag)
    wait_well(cluster)
    caisson.wait_until(lambda: all(cluster.status(node)["node"]["snapshot_index"] for node in NODES), 10, "snapshots")
    caisson.let_pass(1)
    identity = {path: path.read_bytes() for node in NODES
                for path in [cluster.data_dir(node) / "node.json", *cluster.data_dir(node).glob("tls/*")]}
    for path in [path for node in NODES for pattern in patterns for path in cluster.data_dir(node).glob(pattern)]:
        harm(path)

    def is_complete(node):
        if patterns[0] == "snapshots/snapshot-*":
            # A regular snapshot can replace the lost one before the node has missed it.
            return all(list(cluster.data_dir(node).glob(pattern)) for pattern in patterns)
        return "log are complete again" in cluster.log(node)
    caisson.wait_until(lambda: all(map(is_complete, NODES)), 30, "the logs")
    caisson.wait_until(lambda: all(path.exists() and path.read_bytes() == data for path, data in identity.items()),
                       10, "the identities")
    wait_well(cluster)
    cluster.push_image(1, "app", "after", "after")
    for node in NODES:
        cluster.kill(node)
    for node in NODES:
        cluster.restart(node)
    cluster.wait_ready()
    assert cluster.call(2, "/v2/app/tags/list").json()["tags"] == sorted(tags + ["after"])


@pytest.mark.slow
def test_the_last_node_saves_its_state_without_a_quorum(fresh_cluster, run):
    cluster = fresh_cluster()
    cluster.push_image(1, "app", "kept", "kept")
    cluster.wait_same_state()
    cluster.kill(1)
    cluster.kill(2)
    for name in ("log", "snapshots"):
        delete(cluster.data_dir(3) / name)
    caisson.wait_until(lambda: list(cluster.data_dir(3).glob("snapshots/snapshot-*")), 30, "there is a snapshot")
    cluster.kill(3)
    recovered = run("cluster", "recover", "--data-dir", str(cluster.data_dir(3)))
    cluster.restart(3)
    cluster.wait_ready([3])
    assert cluster.call(3, "/v2/app/tags/list").json()["tags"] == ["kept"], recovered


@pytest.mark.slow
def test_a_node_that_cannot_replace_its_log_stores_nothing_until_it_can(fresh_cluster):
    cluster = fresh_cluster()
    wait_well(cluster)
    directory = cluster.data_dir(3)
    (directory / "log/vote").unlink()
    (directory / "log/vote").mkdir()  # No file can take this name.
    caisson.wait_until(lambda: "lost_files" in problems(cluster), 10, "the loss is reported")
    # The node may still apply entries that it stored before the loss.
    before = cluster.status(cluster.leader())["node"]["last_index"]
    cluster.push_image(1, "app", "after", "after")
    assert cluster.status(3)["node"]["applied_index"] <= before

    (directory / "log/vote").rmdir()
    wait_well(cluster)
    cluster.wait_same_state()
