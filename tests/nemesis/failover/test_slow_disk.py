"""Disks that answer, but late: nobody waits for them but who has to."""
import random
import threading
import time

import pytest

import caisson
import fault_io

pytestmark = pytest.mark.long
LATE = 0.6    # Seconds that the disk takes.
PATIENCE = 3  # Of an election, in seconds: a machine that stands still for a moment makes none.


@pytest.fixture
def cluster(nodes, tmp_path):
    made = nodes(3, extra=f"election_timeout_ms: {PATIENCE * 1000}",
                 environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    yield made
    for node in made.all():
        fault_io.control(made.faults_path(node)).disarm()


def test_slow_disk__one_read_delays_nobody_else(cluster):
    """Each read of a file takes its time: while one client waits for a blob, others are served what
    needs no disk, and the node keeps its place in the cluster."""
    node = cluster.leader()
    # It must fit into the socket. Otherwise the loop reads from the page cache, which fault_io delays as well.
    layer = random.Random("slow").randbytes(20_000)
    digest = cluster.push_blob(node, "dev/slow", layer)
    cluster.push_image(node, "dev/slow", "one", "slow")
    caisson.wait_until(lambda: b"\ncaisson_underreplicated_blobs 0\n" in cluster.call(node, "/metrics").body, 30,
                       "the blob to be a file")
    paths = ["/v2/", "/v2/dev/slow/tags/list", "/v2/dev/slow/manifests/one"]
    for path in paths:
        assert cluster.call(node, path).status == 200
    elections, answers = cluster.elections(), []
    fault_io.control(cluster.faults_path(node)).pread_us = PATIENCE * 1000000
    reader = threading.Thread(target=lambda: answers.append(
        cluster.call(node, f"/v2/dev/slow/blobs/{digest}")))
    reader.start()
    served = 0
    while reader.is_alive():
        assert cluster.call(node, paths[served % len(paths)]).status == 200
        served += 1
    reader.join()
    assert answers[0].status == 200 and answers[0].body == layer
    assert served > 20, "they waited for the disk, too"
    assert cluster.elections() == elections, cluster.logs()


def test_slow_disk__of_all_who_vote_delays_an_election(nodes, tmp_path):
    """What a vote costs the disk is more than an election's time-out: it ends all the same."""
    cluster = nodes(3, environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    cluster.push_image(1, "dev/slow", "one", "slow")
    leader = cluster.leader()
    for node in cluster.all():
        fault_io.control(cluster.faults_path(node)).sync_us = round(LATE / 2 * 1e6)
    cluster.kill(leader)
    caisson.wait_until(lambda: cluster.call(leader % 3 + 1, "/v2/dev/slow/manifests/one").status
                       == 200, 60, f"a read with another leader\n{cluster.logs()}")


def writes_take(cluster, node, number):
    """Seconds of each of so many writes that go through the log alone."""
    times = []
    for _ in range(number):
        begun = time.monotonic()
        assert cluster.call(node, "/v2/dev/slow/manifests/nothing", "DELETE").status == 404
        times.append(time.monotonic() - begun)
    return times


def test_slow_disk__of_the_leader_hands_over(cluster):
    """Each write waits for the leader's sync; a follower's keeps nobody waiting."""
    cluster.push_image(1, "dev/slow", "one", "slow")
    leader, elections = cluster.leader(), cluster.elections()
    other, slow = leader % 3 + 1, (leader + 1) % 3 + 1
    fault_io.control(cluster.faults_path(slow)).sync_us = PATIENCE * 1000000
    assert min(writes_take(cluster, other, 8)) < PATIENCE / 2
    assert cluster.elections() == elections, cluster.logs()
    fault_io.control(cluster.faults_path(slow)).disarm()
    fault_io.control(cluster.faults_path(leader)).sync_us = round(LATE * 1e6)
    assert min(writes_take(cluster, other, 2)) > LATE / 2
    caisson.wait_until(lambda: writes_take(cluster, other, 1) and cluster.leader() != leader, 60,
                       f"another leads\n{cluster.logs()}")
    assert "this node's disk is slow: the other nodes waited" in cluster.log(leader)
    caisson.wait_until(lambda: min(writes_take(cluster, other, 5)) < LATE / 2, 20,
                       "a write that waits for no slow disk")
