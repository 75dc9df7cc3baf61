"""An older and a newer build in one cluster: caisson-next is this program with one command kind of the next
feature level (tests/next)."""
import contextlib

import pytest

import caisson
from versions import NEXT, binary, levels, own_level, run_version, write_at_all


def note(cluster, node, text):
    return cluster.call(node, "/api/v1/note", "POST", text.encode())


def test_the_minor_version_is_the_feature_level(cluster, run):
    level = caisson.wait_until(lambda: own_level(cluster), 20, "all announce their level")
    minor = int(run("--version").stdout.split(".")[1])
    # A development version gets its level with the first change that needs it.
    assert minor == level or (caisson.version_note() and minor == level + 1)


def test_a_rolling_upgrade_and_what_is_refused_on_the_way(fresh_cluster):
    if not NEXT.exists():
        pytest.fail(f"{NEXT} is missing: build it first (it is part of every build)")
    cluster = fresh_cluster()
    level = caisson.wait_until(lambda: own_level(cluster), 20, "all announce their level")
    write_at_all(cluster, "old")

    # Upgrades the nodes one by one, the leader second, so that both versions lead.
    first = cluster.leader() % 3 + 1
    run_version(cluster, first, NEXT)
    caisson.wait_until(lambda: max(levels(cluster)[1]) == 1000, 20, "the new level is announced")
    refused = note(cluster, first, "too early")
    assert refused.status == 400 and "upgrade all nodes first" in refused.error()[1], refused
    write_at_all(cluster, "one")
    # And back again, because no feature of the new level was used.
    run_version(cluster, first, caisson.BINARY)
    caisson.wait_until(lambda: own_level(cluster) == level, 20, "it is as before")
    run_version(cluster, first, NEXT)
    second = cluster.leader()
    if second == first:
        second = first % 3 + 1
    run_version(cluster, second, NEXT)
    write_at_all(cluster, "two")
    assert note(cluster, second, "too early").status == 400
    third = ({1, 2, 3} - {first, second}).pop()
    # An old node may lead new ones, and the other way round: stop the leader until both have happened.
    led = {cluster.leader()}
    for _ in range(6):
        if third in led and led & {first, second}:
            break
        leader = cluster.leader()
        run_version(cluster, leader, caisson.BINARY if leader == third else NEXT)
        led.add(cluster.leader())
        write_at_all(cluster, f"led{len(led)}")
    cluster.wait_same_state()

    # A new node writes a snapshot for the old one, which returns from a wipe with it, or with the log.
    run_version(cluster, third, NEXT)
    # On each node: it decides with its own catalog, which may be a moment behind.
    caisson.wait_until(lambda: all(levels(cluster, node) == (1000, [1000] * 3)
                                   for node in (1, 2, 3)), 20, "the level moves")
    for node in (1, 2, 3):
        assert note(cluster, node, f"by {node}").status == 200
        assert cluster.call(node, "/api/v1/note").body == f"by {node}".encode()
    cluster.wait_same_state()

    # There is no way back: neither after a clean stop nor after a crash, and not by joining again.
    for how in ("stop", "kill", "wipe"):
        if how != "stop":
            cluster.kill(third)
        if how == "wipe":
            cluster.wipe(third)
        with binary(caisson.BINARY), contextlib.suppress(AssertionError):
            cluster.restart(third)
        # It may answer for a moment, until its replay reaches the entry that raised the level.
        assert cluster.wait_exit(third) != 0, how
        tail = cluster.log(third)[-3000:]
        assert "install that version" in tail, (how, tail)
        run_version(cluster, third, NEXT)
    assert note(cluster, third, "after all").status == 200
    write_at_all(cluster, "end")
    cluster.wait_same_state()
