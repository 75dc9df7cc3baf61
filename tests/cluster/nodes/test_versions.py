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


def new_rights(node):
    """Requests that members of level 2 would not understand: path, body and method."""
    add = [{"repositories": "new/**", "actions": ["add"]}]
    pull = [{"repositories": "new/**", "actions": ["pull"]}]
    return [(f"users/adds-{node}", {"password": "long enough", "bindings": add}, "PUT"),
            (f"users/denied-{node}", {"password": "long enough", "bindings": pull, "deny": add}, "PUT"),
            (f"groups/group-{node}", {"bindings": pull, "members": []}, "PUT"),
            (f"robots/robot-{node}", {"person": "admin", "bindings": pull}, "PUT"),
            (f"remotes/remote-{node}", {"upstream": "http://127.0.0.1:1"}, "PUT"),  # Nobody pulls from it.
            ("access/subjects/anonymous", {"grant": pull}, "POST")]


@pytest.mark.slow
def test_new_rights_wait_for_all_members(fresh_cluster):
    """A member that does not know an action would decide differently."""
    with binary(NEXT, CAISSON_TEST_LEVEL="2"):
        cluster = fresh_cluster()
    caisson.wait_until(lambda: own_level(cluster) == 2, 20, "all announce the early level")
    for node in (1, 2):
        run_version(cluster, node, caisson.BINARY)
    caisson.wait_until(lambda: levels(cluster)[1][2] == 2 < min(levels(cluster)[1][:2]), 20,
                       "the two new ones announce theirs")
    for node in (1, 2, 3):
        for path, body, method in new_rights(node):
            answer = cluster.call(node, f"/api/v1/{path}", method, body)
            assert answer.status == 400, (node, path, answer)
            assert node == 3 or "upgrade" in answer.error()[1], (node, path, answer)
        old = {"password": "long enough", "bindings": [{"repositories": "new/**", "actions": ["push"]}]}
        assert cluster.call(node, f"/api/v1/users/old-{node}", "PUT", old).status == 201
    cluster.wait_same_state()

    run_version(cluster, 3, caisson.BINARY)
    caisson.wait_until(lambda: all((levels(cluster, node)[0] > 2 for node in (1, 2, 3))), 20,
                       "the level moves")
    for node in (1, 2, 3):
        for path, body, method in new_rights(node):
            answer = cluster.call(node, f"/api/v1/{path}", method, body)
            assert answer.status in (200, 201), (node, path, answer)
    for node in (1, 2, 3):  # A grant on one node is valid on all.
        for name, status in (("adds-1", 202), ("denied-2", 403), ("old-3", 202)):
            answer = cluster.call(node, "/v2/new/app/blobs/uploads/", "POST", auth=(name, "long enough"))
            assert answer.status == status, (node, name, answer)
    cluster.wait_same_state()


@pytest.mark.slow
def test_names_of_hosts_wait_for_all_members(fresh_cluster):
    """A member of an earlier version could not find another one by its name."""
    with binary(NEXT, CAISSON_TEST_LEVEL="5"):
        cluster = fresh_cluster()
    caisson.wait_until(lambda: own_level(cluster) == 5, 20, "all announce the early level")
    with open(cluster.dir / "node-1.yaml", "a", encoding="utf-8") as config:
        config.write("address: localhost\n")

    def addresses(node):
        return {member["name"]: member["address"].rsplit(":", 1)[0] for member in cluster.status(node)["members"]}

    for node in (1, 2):
        run_version(cluster, node, caisson.BINARY)
        caisson.wait_until(lambda: "supports host names" in cluster.log(1), 20, "node 1 says what it waits for")
        write_at_all(cluster, f"mixed{node}")
        assert set(addresses(3).values()) == {"127.0.0.1"}
    run_version(cluster, 3, caisson.BINARY)
    caisson.wait_until(lambda: all(addresses(node)["node-1"] == "localhost" for node in (1, 2, 3)), 20,
                       "node 1 is announced by its name")
    cluster.kill(3)  # Now a push needs the disks of the other two.
    caisson.wait_until(lambda: cluster.push_image(2, "mixed/app", "named", "named"), 30, "a push to where a name leads")
    cluster.restart(3)
    cluster.wait_ready()
    write_at_all(cluster, "named")
    cluster.wait_same_state()
