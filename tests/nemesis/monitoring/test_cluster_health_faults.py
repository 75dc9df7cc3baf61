"""Faults that leave all nodes running: each node names them, and says that no node may go."""
import contextlib
import os
import subprocess
import time

import pytest

import alerts
import caisson
import command
import disks
import harness
import network

LACKS = network.lacks() or disks.lacks()
pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(LACKS), reason=LACKS or "-")]


@pytest.fixture(name="nodes", scope="module")
def _nodes():
    """nodes.disk is that of node 3."""
    with disks.Disk(1000) as disk, contextlib.closing(network.Network(3)) as net, contextlib.closing(
            harness.Nodes(extra="free_space_mark: 4MiB\n", places={3: disk.path}, network=net)) as made:
        made.disk = disk
        yield made


@pytest.fixture(name="cluster")
def _cluster(nodes):
    wait_well(nodes)
    yield nodes
    nodes.network.heal()
    nodes.disk.free()
    wait_well(nodes)


def wait_well(cluster):
    caisson.wait_until(lambda: all(cluster.status(node)["can_lose_a_node"]["yes"] for node in cluster.all()), 60,
                       "all is well")


def wait_all_say(cluster, words, nodes=(1, 2, 3), seconds=10):
    """Also checks that status and doctor fail with these words."""
    said = []

    def all_say():
        said[:] = [cluster.status(node)["can_lose_a_node"] for node in nodes]
        return all(one["answer"] == "no" and words in one["why"] for one in said)
    caisson.wait_until(all_say, seconds, said)
    for name in ("status", "doctor"):
        assert words in command.run(cluster, name, code=1, node=nodes[0]).splitlines()[0]


def refuse(cluster, at, peer, port, *more):
    harness.command(*cluster.network.inside(at), "iptables", "-w", "-A", "INPUT", "-p", "tcp", "-s", cluster.host(peer),
                    "--dport", str(port), *more, "-j", "DROP")


def test_a_content_port_that_is_closed_for_new_connections_of_one_node(cluster):
    before = alerts.metrics(cluster)
    refuse(cluster, 3, 2, 5203, "--syn")
    wait_all_say(cluster, "node-2 cannot reach node-3 on port 5203")
    assert [(one["kind"], one["node"], one["other"]) for one in cluster.status(1)["problems"]] == \
        [("content_link", "node-2", "node-3")]
    assert all(cluster.call(node, "/readyz?safe=true").status == 200 for node in cluster.all())
    alerts.wait_fires("CaissonLinkBroken", cluster, before)


def block(cluster, at, rule):
    harness.command(*cluster.network.inside(at), "iptables", "-w", "-A", *rule.split())


@pytest.mark.parametrize("rule, kind, words", [
    ("INPUT -p tcp --dport 5103 --syn -j DROP", "log_link", "5103, which carries the Raft log: no connection within"),
    ("INPUT -p tcp --dport 5203 --syn -j REJECT", "content_link", "content: cannot connect: Connection refused"),
    ("INPUT -p tcp --dport 5203 --syn -j DROP", "content_link", "content: no connection within"),
    ("OUTPUT -p tcp --sport 5203 -m length --length 500: -j DROP", "content_link", "(check the MTU)"),
    ("INPUT -p tcp --dport 5003 --syn -j REJECT", "client_port", ":5003: cannot connect: Connection refused"),
])
def test_each_port_is_tried_and_its_error_is_told(cluster, rule, kind, words):
    logged = len(cluster.log(1))
    block(cluster, 3, rule)
    wait_all_say(cluster, words, nodes=(1, 2), seconds=30)
    assert kind in {one["kind"] for one in cluster.status(1)["problems"]}
    assert cluster.log(1)[logged:].count("link from") == 0, "knocks are not logged"


def test_two_different_ports_are_not_confused(cluster):
    refuse(cluster, 2, 1, 5202, "--syn")
    refuse(cluster, 3, 1, 5103, "--syn")

    def names_both():
        texts = " ".join(one["text"] for one in cluster.status(1)["problems"])
        return " or " in texts and "5202" in texts and "5103" in texts
    caisson.wait_until(names_both, 30, "both closed ports are named")


def test_a_node_that_cannot_connect_outward(cluster):
    block(cluster, 3, "OUTPUT -p tcp --dport 5101:5102 -j REJECT --reject-with tcp-reset")
    wait_all_say(cluster, "node-3 cannot connect to the Raft port of", nodes=(1, 2), seconds=20)
    for name in ("status", "doctor"):
        said = subprocess.run([cluster.binary, name], env=command.environment(cluster, None, 3), capture_output=True,
                              text=True, timeout=60, check=False).stdout
        assert f"node-1 is not reachable at {cluster.address(1, 100)}: cannot connect: Connection refused" in said, said


def test_an_address_that_only_this_machine_cannot_reach(cluster):
    block(cluster, 3, f"INPUT -p tcp --dport 5003 -s {cluster.network.net[254]} -j DROP")
    said = command.run(cluster, "doctor", code=0)
    assert said.startswith("Healthy") and f"cannot connect to node-3 at {cluster.address(3, 0)}" in said, said
    began = time.monotonic()
    said = command.run(cluster, "drill", "run", code=1)
    assert f"cannot connect to node-3 at {cluster.url(3)}" in said and "not healthy" not in said, said
    caisson.expect_within(began, 15)


def test_a_new_connection_does_not_vouch_for_forgotten_ones(cluster):
    """Node 1's open connections for content are dead, and would hold up a push for 30 seconds."""
    for _ in range(6):
        cluster.push_blob(1, "forgotten/app", os.urandom(2 << 20))
    for peer in (2, 3):
        listed = harness.command(*cluster.network.inside(1), "ss", "-Htn", "state", "established", "dst",
                                 cluster.address(peer, 200)).stdout
        for line in listed.splitlines():
            block(cluster, peer, f"INPUT -p tcp --sport {line.split()[2].rpartition(':')[2]} -j DROP")
    began = time.monotonic()
    with contextlib.suppress(AssertionError):  # The first push may fail, but it must not hang.
        cluster.push_blob(1, "forgotten/app", os.urandom(2 << 20))
    cluster.push_blob(1, "forgotten/app", os.urandom(2 << 20))
    caisson.expect_within(began, 20)


def test_followers_that_are_apart(cluster):
    one, other = (node for node in cluster.all() if node != cluster.leader())
    for at, peer in ((one, other), (other, one)):
        refuse(cluster, at, peer, 5100 + at)
    wait_all_say(cluster, f"node-{one} and node-{other} cannot reach each other on port {5100 + one}")

    # Whatever waits for this node would stop the leader next.
    cluster.restart(one)
    caisson.wait_until(lambda: b"cannot reach each other" in cluster.call(one, "/readyz?safe=true").body, 20, "unsafe")
    assert cluster.is_ready(one)
    cluster.network.heal()
    caisson.wait_until(lambda: cluster.call(one, "/readyz?safe=true").status == 200, 30, "safe")


def test_a_disk_that_hangs(cluster):
    before = alerts.metrics(cluster)
    harness.command("fsfreeze", "--freeze", cluster.disk.path)
    try:
        wait_all_say(cluster, "node-3 is not ready: its disk hangs", nodes=(1, 2))
        caisson.wait_until(lambda: all(cluster.call(node, "/readyz?safe=true").status == 200 for node in (1, 2)), 10,
                           "the others serve")
        during = alerts.metrics(cluster)
    finally:
        harness.command("fsfreeze", "--unfreeze", cluster.disk.path)
    assert alerts.fires("CaissonNodeSick", before, during)


def test_a_disk_without_inodes(cluster):
    cluster.disk.fill_inodes()
    caisson.wait_until(lambda: any(one.get("out_of_inodes") for one in cluster.status(1)["members"]), 10, "it is told")
    said = command.run(cluster, "doctor", code=1, node=1)
    assert "the disk of node-3 has no free inodes" in said and "MiB left" not in said, said


def test_a_clone_that_only_one_node_sees(cluster):
    cluster.stop(2)
    twin = cluster.dir / "twin"
    caisson.copy_data(cluster.data_dir(2), twin)
    cluster.start()
    wait_well(cluster)
    before = alerts.metrics(cluster)
    config = (cluster.dir / "node-2.yaml").read_text().replace(str(cluster.data_dir(2)), str(twin))
    for offset in (0, 100, 200):
        config = config.replace(f"listen: {cluster.address(2, offset)}", f"listen: {cluster.host(2)}:{6000 + offset}")
    (cluster.dir / "twin.yaml").write_text(config)
    refuse(cluster, 3, 2, 5103, "--syn")
    with subprocess.Popen([*cluster.in_place(2), cluster.binary, "serve", "--config", cluster.dir / "twin.yaml"],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        process.node.may_exit = True  # It gives up after ten seconds.
        try:
            wait_all_say(cluster, "two processes are running as node-2", nodes=(3, 2, 1), seconds=30)
            alerts.wait_fires("CaissonCloneRuns", cluster, before)
        finally:
            process.kill()
