"""Leaders die, stop and return under load, and nodes are restarted and wiped: no acknowledged
write is lost, and all nodes agree in the end. scripts/kill-run repeats this."""
import os
import signal
import statistics
import time

import pytest

import caisson
from restarts import Load, lost_writes

KILLS = int(os.environ.get("CAISSON_KILLS", "6"))
FAULTS = os.environ.get("CAISSON_FAULTS", "pause,restart,wipe").split(",")
FAULT_ROUNDS = int(os.environ.get("CAISSON_FAULT_ROUNDS", "1"))


def kill_leaders(cluster, kills):
    """Returns the seconds from each kill to the next acknowledged write, and the load's record."""
    load, gaps = Load(cluster), []
    try:
        for _ in range(kills):
            caisson.wait_until(lambda since=time.monotonic(): load.next_after(since), 30,
                               f"a write before the kill\n{cluster.logs()}")
            leader = cluster.leader()
            killed = time.monotonic()
            cluster.signal(leader, signal.SIGKILL)
            gaps.append(caisson.wait_until(lambda since=killed: load.next_after(since), 30,
                                           f"a write after the kill\n{cluster.logs()}") - killed)
            caisson.let_pass(0.3)
            cluster.restart(leader)
            cluster.wait_ready()
    finally:
        load.end()
    return gaps, load.acknowledged


def write_after(cluster, load, what):
    """Returns the seconds until a write that begins now is acknowledged."""
    since = time.monotonic()
    return caisson.wait_until(lambda: load.next_after(since), 30,
                              f"a write after {what}\n{cluster.logs()}") - since


def write_through(cluster, node):
    """Returns when a write through this node was acknowledged."""
    def write():
        answer = cluster.call(node, f"/v2/kills/app/manifests/p{time.monotonic_ns()}", "PUT",
                              cluster.image(0)[2], {"Content-Type": caisson.MANIFEST}, timeout=15)
        return time.monotonic() if answer.status == 201 else None
    return caisson.wait_until(write, 30, f"a write through node {node}\n{cluster.logs()}")


def describe_gaps(gaps):
    """Returns p50, p99 and the maximum of these seconds, in ms."""
    times = sorted(round(gap * 1000) for gap in gaps)
    worst = times[min(len(times) - 1, int(len(times) * 0.99))]
    return (f"p50 {statistics.median(times):.0f} ms, p99 {worst} ms, max {times[-1]} ms, "
            f"all {times}")


def fault_kill(cluster, load):
    leader = cluster.leader()
    killed = time.monotonic()
    cluster.signal(leader, signal.SIGKILL)  # Directly, so that the gap does not include the script's own time.
    gap = caisson.wait_until(lambda: load.next_after(killed), 30,
                             f"a write after the kill\n{cluster.logs()}") - killed
    cluster.restart(leader)
    return gap


def fault_pause(cluster, load):
    leader = cluster.leader()
    paused = time.monotonic()
    cluster.pause(leader)
    try:
        # All writers of the load may be waiting for the paused node, which depends on the clients'
        # timeout.
        gap = write_through(cluster, leader % cluster.nodes + 1) - paused
        write_after(cluster, load, "the pause")
        return gap
    finally:
        cluster.resume(leader)


def fault_restart(cluster, load):
    leader = cluster.leader()
    for node in range(1, cluster.nodes + 1):
        if node != leader:
            cluster.restart(node)
            cluster.wait_ready()
            write_after(cluster, load, f"the restart of node {node}")


def fault_wipe(cluster, load):
    node = cluster.leader() % cluster.nodes + 1
    cluster.kill(node)
    write_after(cluster, load, "the kill")
    cluster.wipe(node)
    cluster.restart(node)
    caisson.wait_until(lambda: voters(cluster) == cluster.nodes, 60,
                       f"node {node} votes again\n{cluster.logs()}")


def voters(cluster):
    roles = [member["role"] for member in cluster.status()["members"]]
    return len(roles) - roles.count("learner") if len(roles) == cluster.nodes else 0


def test_no_acknowledged_write_is_lost_when_leaders_die(fresh_cluster):
    cluster = fresh_cluster()
    gaps, acknowledged = kill_leaders(cluster, KILLS)
    assert len(gaps) == KILLS and len(acknowledged) > KILLS
    assert lost_writes(cluster, acknowledged) == []
    assert len(cluster.state_hashes()) == 1
    print(f"{KILLS} kills, {len(acknowledged)} acknowledged writes, none lost; kill to next write: "
          f"{describe_gaps(gaps)}")


@pytest.mark.long
def test_no_acknowledged_write_is_lost_when_nodes_stop_and_come_back(fresh_cluster):
    cluster = fresh_cluster()
    load, gaps = Load(cluster), {}
    try:
        for _ in range(FAULT_ROUNDS):
            for fault in FAULTS:
                gap = globals()["fault_" + fault](cluster, load)
                if gap is not None:
                    gaps.setdefault(fault, []).append(gap)
                cluster.wait_ready()
                write_after(cluster, load, fault)
    finally:
        load.end()
    assert lost_writes(cluster, load.acknowledged) == []
    assert len(cluster.state_hashes()) == 1
    print(f"{FAULT_ROUNDS} rounds of {', '.join(FAULTS)}: {len(load.acknowledged)} acknowledged "
          "writes, none lost, equal state hashes")
    for fault, times in gaps.items():
        print(f"{fault} of the leader to next write: {describe_gaps(times)}")
