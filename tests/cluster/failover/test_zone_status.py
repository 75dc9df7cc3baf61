"""What the API, the commands and the metrics say about zones, storage nodes and usable space."""
import os
import re

import caisson
import command
import pytest
from metrics_format import parse_metrics


@pytest.fixture(name="five", scope="module")
def five_fixture():
    """Zones a and b have a voter and a storage node each. Zone c has only the voter node-3."""
    cluster = caisson.Cluster(nodes=5, zones="a,b,c", voters=3)
    try:
        cluster.push_blob(4, "zones/app", os.urandom(100_000))
        yield cluster
    finally:
        cluster.close()


def wait_well(cluster):
    for node in range(1, 6):
        caisson.wait_until(lambda node=node: cluster.call(node, "/readyz?safe=true").body == b"ready\n", 30, "safe")
        caisson.wait_until(lambda node=node: cluster.status(node)["can_lose_a_zone"]["yes"], 30, "a zone may go")


def samples(cluster, name):
    return [value for _, _, value in parse_metrics(cluster.call(1, "/metrics").body.decode())[name][1]]


def test_storage_nodes_are_finished_members(five):
    wait_well(five)
    assert five.is_whole()
    status = five.status(4)
    assert status["problems"] == []
    assert "all 3 voters and 2 storage nodes are healthy" in status["can_lose_a_node"]["why"]
    assert status["zones"] == [{"name": "a", "nodes": ["node-1", "node-4"], "voters": 1, "running": 2},
                               {"name": "b", "nodes": ["node-2", "node-5"], "voters": 1, "running": 2},
                               {"name": "c", "nodes": ["node-3"], "voters": 1, "running": 1}]


def test_the_lone_node_of_a_zone_limits_the_space(five):
    wait_well(five)
    status = five.status(1)
    lone = status["members"][2]
    assert lone["share"] == 1 and sum(member["share"] for member in status["members"]) == 3
    assert status["space"]["limited_by"] == "node-3"
    assert status["space"]["usable_bytes"] == lone["total_bytes"] - lone["kept_free_bytes"]
    assert samples(five, "caisson_usable_bytes") == [status["space"]["usable_bytes"]]
    assert [samples(five, f"caisson_{name}") for name in ("zones", "can_lose_a_zone", "blobs_in_one_zone")] == \
        [[3], [1], [0]]


def test_the_commands_show_the_labels(five):
    wait_well(five)
    for arguments in (["status"], ["cluster", "status"], ["node", "list"]):
        text = command.run(five, *arguments)
        assert re.search(r"ZONE +WEIGHT +SHARE$", text, re.M), text
        assert re.search(r"^node-3 .* c +1 +100%$", text, re.M), text
        assert re.search(r"^node-4 .* storage ", text, re.M), text
    text = command.run(five, "status")
    assert text.startswith("Healthy") and "node-3 fills first" in text, text
    assert "The cluster can lose any one zone" in text
    assert re.search(r"^Zone: +b$", command.run(five, "node", "show", "node-5"), re.M)


@pytest.mark.long
def test_the_page_shows_the_labels(five, open_browser):
    wait_well(five)
    page = open_browser(five.url(1)).log_in(five.admin)
    page.go("#/cluster", "main p", "The cluster can lose any one zone")
    page.go("#/cluster", "main td", "storage")
    page.go("#/cluster", "main td", "100%")
    page.go("#/cluster", "main", "node-3 fills first")


def test_dead_storage_nodes_are_a_problem_but_leave_the_quorum(five):
    def absent():
        status = five.status(2)
        names = [problem["node"] for problem in status["problems"] if problem["kind"] == "unreachable"]
        return status["has_quorum"] and names == ["node-1", "node-4", "node-5"]

    wait_well(five)
    try:
        for node in (1, 4, 5):
            five.kill(node)
        caisson.wait_until(absent, 30, "three of five nodes are missed, and there is a quorum")
        assert "The cluster cannot lose a zone: node-1 is not reachable" in command.run(five, "status", code=1)
    finally:
        five.start()
