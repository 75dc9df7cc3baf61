"""The verdict tries the port on which a node really listens for clients, whatever the node advertises."""
import contextlib

import pytest

import caisson
import harness
import network

pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(network.lacks()), reason=network.lacks() or "-")]
BALANCER = "advertise: 127.0.0.9:443\n"


def verdicts(cluster):
    return [cluster.status(node)["can_lose_a_node"] for node in cluster.all()]


def test_a_closed_port_behind_a_load_balancer():
    with contextlib.closing(network.Network(3)) as net, contextlib.closing(
            harness.Nodes(extra=BALANCER, network=net)) as cluster:
        caisson.wait_until(lambda: all(one["yes"] for one in verdicts(cluster)), 60, "all is well")
        harness.command(*net.inside(3), "iptables", "-w", "-A", "INPUT", "-p", "tcp", "--dport", "5003", "!", "-s",
                        str(net.net[254]), "-j", "REJECT")
        words = f"the client port of node-3 at {cluster.address(3, 0)}"
        caisson.wait_until(lambda: all(words in one["why"] for one in verdicts(cluster)), 30, words)


def test_one_node_that_advertises_a_load_balancer_is_healthy(nodes):
    cluster = nodes()
    cluster.write_config(3, BALANCER)
    cluster.restart(3)
    caisson.wait_until(lambda: all(one["yes"] for one in verdicts(cluster)), 60, "all is well")
    caisson.let_pass(8)
    assert all(one["yes"] for one in verdicts(cluster))
    assert "127.0.0.9:443" in [member["address"] for member in cluster.status(1)["members"]]
