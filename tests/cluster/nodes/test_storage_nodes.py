"""Nodes without a vote store content and serve clients, but are no part of the quorum."""
import os
import subprocess

import pytest

import caisson
import command
from layouts import SIZES, Load, assert_pulls, holders, patch, push_whole, update, voters

STORAGE = (4, 5, 6)


@pytest.fixture(scope="module")
def started():
    cluster = caisson.Cluster(nodes=6, voters=3)
    yield cluster
    cluster.close()


@pytest.fixture
def six(started):
    started.start()
    caisson.wait_until(lambda: all(voters(started, node) == {1, 2, 3} and
                                   all(one["reachable"] for one in started.status(node)["members"])
                                   for node in range(1, 7)), 30, "three voters, and all nodes are up")
    return started


def test_storage_nodes_take_pushes_and_serve_fresh_tags(six):
    for turn in range(18):
        digest = six.push_image(turn % 6 + 1, "fresh/app", "latest", turn)
        for node in STORAGE:
            answer = six.call(node, "/v2/fresh/app/manifests/latest", headers={"Accept": caisson.MANIFEST})
            assert caisson.digest_of(answer.body) == digest, (turn, node, answer)
    layers = [os.urandom(300_000) for _ in range(24)]
    for data in layers:
        assert push_whole(six, 1, "fresh/app", data).status == 201
    caisson.wait_until(lambda: set().union(*(holders(six, data) for data in layers)) >= set(STORAGE), 30,
                       "their shares")


def test_two_voters_keep_writing_while_four_nodes_are_dead(six):
    six.make_leader(1)
    for node in (3, *STORAGE):
        six.kill(node)
    layers = [os.urandom(size) for size in SIZES]
    for data in layers:
        assert push_whole(six, 2, "few/app", data).status == 201
    six.push_image(1, "few/app", "1", "few")
    assert_pulls(six, (1, 2), "few/app", layers)

    # Either change would leave one or two of the voters in reach, which is no majority.
    for node, votes in ((2, False), (4, True)):
        refused = patch(six, node, {"votes": votes})
        assert refused.status == 409 and "no quorum" in refused.error()[1], refused
    assert "no quorum" in update(six, 2, "--votes", "no", "--dry-run", code=4)
    assert voters(six, 1) == {1, 2, 3}


@pytest.mark.slow
def test_a_node_without_a_vote_cannot_be_made_the_leader(six):
    for more in ((), ("--dry-run",)):
        refusal = command.run(six, "cluster", "transfer-leader", "node-4", *more, code=64)
        assert "node update node-4 --votes yes" in refusal


def test_the_vote_of_a_dead_node_waits_until_it_returns(six):
    six.kill(4)
    assert "it is unreachable" in update(six, 4, "--votes", "yes", "--timeout", "1s", code=3)
    assert voters(six, 1) == {1, 2, 3}
    six.restart(4)
    assert "4 nodes vote" in update(six, 4, "--votes", "yes")
    assert voters(six, 1) == {1, 2, 3, 4}
    update(six, 4, "--votes", "no")
    assert voters(six, 1) == {1, 2, 3}


def test_the_leader_loses_its_vote_under_load(six):
    leader = six.leader()
    with Load(six, range(1, 7), "moving/app") as load:
        load.wait_for(6)
        update(six, 5, "--votes", "yes")
        assert "does not vote now" in update(six, leader, "--votes", "no", through=leader)
        assert voters(six, leader) == {1, 2, 3, 5} - {leader} and six.leader() != leader
        load.wait_for(6)
        update(six, leader, "--votes", "yes")
        update(six, 5, "--votes", "no")
    assert_pulls(six, range(1, 7), "moving/app", load.layers)


@pytest.mark.slow
def test_the_last_voter_stays_and_a_storage_node_can_be_recovered(fresh_cluster):
    cluster = fresh_cluster(nodes=2)
    assert "only one node votes" in update(cluster, 2, "--votes", "no", "--zone", "b")
    assert "needs a node that votes" in update(cluster, 1, "--votes", "no", code=2)
    command.run(cluster, "node", "delete", "node-1", "--force", code=4)
    layers = [os.urandom(size) for size in SIZES]
    for data in layers:
        assert push_whole(cluster, 1, "kept/app", data).status == 201
        assert holders(cluster, data) == {1, 2}, "the log of one voter is only one copy"
    digest = cluster.push_image(1, "kept/app", "1", "kept")
    cluster.wait_same_state()
    cluster.kill(1)
    cluster.kill(2)
    subprocess.run([caisson.BINARY, "cluster", "recover", "--data-dir", cluster.data_dir(2)], capture_output=True,
                   timeout=120, check=True)
    cluster.restart(2)
    cluster.wait_ready([2])
    assert [(one["role"], one["votes"], one["zone"]) for one in cluster.status(2)["members"]] == [("leader", True, "b")]
    assert caisson.digest_of(cluster.call(2, "/v2/kept/app/manifests/1").body) == digest
    assert_pulls(cluster, [2], "kept/app", layers)
    cluster.push_image(2, "kept/app", "2", "new")
