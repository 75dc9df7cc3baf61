"""When a node that has started says that it is ready, and that it is safe to stop the next one."""
import concurrent.futures
import os
import signal
import subprocess
import threading
import time

import pytest

import caisson

SAFE = "/readyz?safe=true"
SLOW = "repair_rate: 1KiB\n"


@pytest.fixture
def hurry(failpoints):
    """Returns a function that shortens the patience of running nodes."""
    return lambda: failpoints.write_text("readiness.short_times errors\n")


def says(cluster, node, path=SAFE):
    return cluster.call(node, path, auth=None).body.decode()


def wait_says(cluster, node, words, path=SAFE):
    caisson.wait_until(lambda: words in says(cluster, node, path), 30, f"node {node} says {words}")


def configure(cluster, node, old, new):
    path = cluster.dir / f"node-{node}.yaml"
    path.write_text(path.read_text().replace(old, new))


def replace_disk(cluster, node):
    cluster.kill(node)
    cluster.wipe(node)
    cluster.restart(node)


def push_without(cluster, node):
    if cluster.is_running(node):
        cluster.kill(node)
    for _ in range(3):
        caisson.wait_until(lambda: cluster.push_blob(node % 3 + 1, "ready/app", os.urandom(500_000)), 30, "a push")
    cluster.restart(node)


def test_an_emptied_node_is_safe_when_its_content_is_back_even_under_pushes(fresh_cluster, binary):
    def health(*words):
        return subprocess.run([binary, "health", "--server", cluster.url(3), *words], capture_output=True, text=True,
                              timeout=60, check=False)

    def push():
        while not over.is_set():
            cluster.push_blob(1, "ready/new", os.urandom(1000))

    cluster, over = fresh_cluster(extra=SLOW), threading.Event()
    old = [cluster.push_blob(1, "ready/app", os.urandom(500_000)) for _ in range(3)]
    replace_disk(cluster, 3)
    wait_says(cluster, 3, "still lacks")
    assert health().returncode == 0
    refused = health("--safe")
    assert refused.returncode == 1 and "still lacks" in refused.stderr
    assert cluster.call(3, "/readyz?safe=yes", auth=None).status == 400

    with concurrent.futures.ThreadPoolExecutor() as pool:
        pushes = pool.submit(push)
        try:
            configure(cluster, 3, SLOW, "")
            os.kill(cluster.pid(3), signal.SIGHUP)
            wait_says(cluster, 3, "ready\n")
            files = {path.name for path in cluster.data_dir(3).rglob("*")}
            assert all(any(digest[-40:] in name for name in files) for digest in old)
            assert all(health("--safe").returncode == 0 for _ in range(5))
        finally:
            over.set()
        pushes.result()


@pytest.mark.long
def test_nobody_waits_for_what_cannot_be_had(hurry, fresh_cluster):
    cluster = fresh_cluster(extra=SLOW)
    push_without(cluster, 3)
    cluster.wait_ready()
    replace_disk(cluster, 2)
    for node in (2, 3):
        wait_says(cluster, node, "still lacks")

    # Only node 1 has the content, so the others serve without it.
    cluster.kill(1)
    for node in (2, 3):
        wait_says(cluster, node, "ready for now")

    # Now all lack something. One goes on serving, long before a node would step in.
    push_without(cluster, 1)
    wait_says(cluster, 1, "still lacks")
    caisson.wait_until(lambda: any("still lacks" in says(cluster, node) for node in (2, 3)), 30, "one gives way")
    end = time.monotonic() + 1.5  # Nodes look once a second.
    while time.monotonic() < end:
        assert not all("still lacks" in says(cluster, node) for node in (1, 2, 3))

    # After a start of all, one steps in.
    for node in (1, 2, 3):
        cluster.kill(node)
    hurry()
    for node in (1, 2, 3):
        cluster.restart(node)
    caisson.wait_until(lambda: all("not safe yet: this node still lacks" in cluster.log(node) for node in (2, 3)), 30,
                       "the logs say why")
    caisson.wait_until(lambda: sum("ready for now" in says(cluster, node) for node in (1, 2, 3)) == 1, 30,
                       "one stands in")


@pytest.mark.slow
def test_the_log_tells_each_kind_of_reason_once(hurry, fresh_cluster):
    cluster = fresh_cluster(extra=SLOW)
    hurry()
    push_without(cluster, 3)
    lacks, no_quorum = "not safe yet: this node still lacks", "not safe yet: no quorum"
    caisson.wait_until(lambda: lacks in cluster.log(3), 30, "the first reason")
    for node in (1, 2):
        cluster.kill(node)
    caisson.wait_until(lambda: no_quorum in cluster.log(3), 30, "the second reason")
    cluster.restart(1)
    wait_says(cluster, 3, "still lacks")
    assert [cluster.log(3).count(reason) for reason in (lacks, no_quorum)] == [1, 1]


@pytest.mark.long
def test_a_node_that_the_others_cannot_reach_says_so_and_waits_for_a_while(hurry, fresh_cluster):
    cluster = fresh_cluster()
    # Only the log listens at its new address.
    configure(cluster, 3, "raft_listen: 127.0.0.1", "raft_listen: 127.0.0.2")
    configure(cluster, 3, "name: node-3\n", "name: node-3\naddress: 127.0.0.2\n")
    cluster.restart(3)
    caisson.wait_until(lambda: all("127.0.0.2" in str(cluster.status(node)["members"]) for node in (1, 2, 3)), 30,
                       "all know the address")
    cluster.restart(3)
    wait_says(cluster, 3, "node-1 cannot reach this node", "/readyz")
    cluster.restart(2)
    wait_says(cluster, 2, "this node cannot reach node-3", "/readyz")
    assert cluster.is_ready(1)
    hurry()
    cluster.wait_ready()
    assert cluster.log(3).count("has stopped waiting") == 1


def test_a_node_is_safe_although_no_command_follows_its_start(fresh_cluster):
    """The last entry is then that of its election, which never reaches the catalog."""
    cluster = fresh_cluster(nodes=1)
    wait_says(cluster, 1, "ready")
    cluster.kill(1)
    cluster.restart(1)
    caisson.wait_until(lambda: says(cluster, 1) == "ready\n", 10, "the node is safe")
