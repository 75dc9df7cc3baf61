"""Zones and weights: where content is when a push is acknowledged, what survives the loss of a zone, and how
`caisson node update` changes a running cluster."""
import json
import os

import pytest

import caisson
import command
import layouts
from layouts import SIZES, Load, assert_pulls, holders, member, patch, push_whole, update, wait_placed, zones_of

SIX = "abcabc"
LOPSIDED = "aabc"  # Node 4 does not vote, so the zone a has two of the three votes.


def started(zones, **more):
    cluster = caisson.Cluster(nodes=len(zones), zones=",".join(zones), **more)
    yield cluster
    cluster.close()


@pytest.fixture(scope="module")
def six_started():
    yield from started(SIX)


@pytest.fixture(scope="module")
def lopsided_started():
    yield from started(LOPSIDED, voters=3)


@pytest.fixture
def six(six_started):
    six_started.start()
    return six_started


@pytest.fixture
def lopsided(lopsided_started):
    lopsided_started.start()
    return lopsided_started


# --- three equal zones ---


def assert_in_two_zones(cluster, answer, data):
    nodes = holders(cluster, data)
    assert answer.status == 201, answer
    if len(zones_of(SIX, nodes)) < 2 and len(data) < caisson.COPIED:
        nodes |= layouts.loggers(cluster, data)
    assert len(zones_of(SIX, nodes)) >= 2, (len(data), nodes)


def test_acknowledged_content_is_in_two_zones(six):
    layers = []
    for node in range(1, 7):
        for push in (push_whole, layouts.push_chunks):
            for size in (*SIZES, *SIZES[1:3]):
                layers.append(os.urandom(size))
                assert_in_two_zones(six, push(six, node, "two/app", layers[-1]), layers[-1])
        assert_in_two_zones(six, layouts.mount(six, node % 6 + 1, "two/other", "two/app", layers[-1]), layers[-1])
        config = six.image(node)[0]
        assert_in_two_zones(six, push_whole(six, node, "two/app", config), config)
        for padding in (0, caisson.COPIED):
            manifest = layouts.manifest_of(config, layers[-1], padding)
            assert_in_two_zones(six, six.put_manifest(node, "two/app", f"t{node}-{padding}", manifest), manifest)
    caisson.wait_until(lambda: all(sorted(SIX[node - 1] for node in holders(six, data)) == ["a", "b", "c"]
                                   for data in layers), 60, "one copy in each zone")


@pytest.mark.slow
def test_pushes_and_pulls_go_on_without_the_leaders_zone(six):
    zone = SIX[six.leader() - 1]
    others = [node for node in range(1, 7) if SIX[node - 1] != zone]
    with Load(six, others, "dies/app", allows_503=True) as load:
        load.wait_for(24)
        six.script("kill", "--zone", zone)
        load.wait_for(12)
    assert_pulls(six, others, "dies/app", load.layers)
    for node in others:
        for size in SIZES[1:]:
            data = os.urandom(size)
            assert_in_two_zones(six, push_whole(six, node, "dies/app", data), data)


# --- one zone has a majority of the votes ---


@pytest.mark.slow
def test_small_content_is_copied_if_one_zone_can_commit_alone(lopsided):
    for node in (1, 2, 3, 4) * 3:
        data = os.urandom(1000)
        assert push_whole(lopsided, node, "small/app", data).status == 201
        assert len(zones_of(LOPSIDED, holders(lopsided, data))) >= 2
    assert not layouts.loggers(lopsided, data)


def assert_no_push(cluster, status):
    for size in SIZES:
        for push in (push_whole, layouts.push_chunks):
            data = os.urandom(size)
            try:
                answer = push(cluster, 1, "refused/app", data)
            except caisson.Unavailable as refusal:
                answer = refusal.args[0]
            assert answer.status == status and "two zones" in answer.error()[1], (size, answer)
            assert cluster.call(2, f"/v2/refused/app/blobs/{caisson.digest_of(data)}").status == 404


def test_no_push_is_acknowledged_while_two_zones_are_dead(lopsided):
    lopsided.make_leader(1)
    lopsided.kill(3)
    lopsided.kill(4)
    assert_no_push(lopsided, 503)
    warned = update(lopsided, 4, "--zone", "d", "--dry-run")
    assert "pushes fail until a node in a second zone is up" in warned and "zone a has 2 of the 3 votes" in warned
    assert "pushes fail" not in update(lopsided, 4, "--zone", "b", "--dry-run")
    lopsided.restart(4)
    caisson.wait_until(lambda: push_whole(lopsided, 1, "refused/app", os.urandom(300_000)).status == 201, 20, "a push")


@pytest.mark.long
def test_no_push_is_acknowledged_while_two_zones_are_full(lopsided):
    with layouts.configured(lopsided, (3, 4), lambda text: text + "free_space_mark: 1000TiB\n"):
        caisson.wait_until(lambda: "pushes fail" in update(lopsided, 4, "--zone", "c", "--dry-run") and
                           all(member(lopsided, node, 1)["reachable"] for node in (3, 4)), 20, "node 1 knows it")
        assert_no_push(lopsided, 507)


@pytest.mark.slow
def test_two_zones_are_only_a_preference(lopsided):
    update(lopsided, 4, "--zone", "b")

    def reaches_both(node):
        data = os.urandom(100_000)
        assert push_whole(lopsided, node, "pair/app", data).status == 201
        return zones_of("aabb", holders(lopsided, data)) == {"a", "b"}
    try:
        # A node that has just failed is passed over for a while.
        caisson.wait_until(lambda: all(map(reaches_both, (1, 2, 3, 4) * 8)), 30, "32 pushes in a row reach both zones")
        lopsided.make_leader(1)
        lopsided.kill(3)
        lopsided.kill(4)
        for size in SIZES:
            assert push_whole(lopsided, 2, "pair/app", os.urandom(size)).status == 201
    finally:
        update(lopsided, 4, "--zone", "c")


@pytest.mark.long
def test_a_wiped_node_keeps_its_labels_and_a_differing_configuration_is_reported(lopsided):
    update(lopsided, 4, "--weight", "3")
    before = member(lopsided, 4, 1)
    lopsided.kill(4)
    lopsided.wipe(4)
    lopsided.restart(4)
    lopsided.wait_ready()
    after = member(lopsided, 4, 4)
    assert after["id"] != before["id"] and (after["zone"], after["weight"], after["votes"]) == ("c", 3, False)
    with layouts.configured(lopsided, [4], lambda text: text.replace("join:\n", "join:\n  zone: d\n  weight: 3\n")):
        caisson.wait_until(lambda: "`caisson node update node-4 --zone d`" in lopsided.log(4), 20, "the warning")
        assert member(lopsided, 4, 4)["zone"] == "c"
    assert lopsided.log(4).count("caisson node update") == 1


def test_bad_updates_change_nothing(lopsided):
    before = member(lopsided, 2, 1)
    for body in ({}, [], {"zone": "a b"}, {"zone": "z" * 64}, {"weight": 0}, {"weight": 101}, {"votes": "no"},
                 {"zone": "b", "rack": "x"}):
        assert patch(lopsided, 2, body).status == 400, body
    assert patch(lopsided, 2, {"zone": "b", "site": "x"}).status == 403
    assert patch(lopsided, 9, {"zone": "b"}).status == 404
    assert lopsided.call(1, "/api/v1/cluster/members/node-2", "PATCH", {"zone": "b"}, auth=None).status == 401
    for options in ((), ("--zone", "a b"), ("--weight", "x"), ("--votes", "maybe"),
                    ("--votes", "no", "--timeout", "x")):
        update(lopsided, 2, *options, code=64)
    assert "dry run" in update(lopsided, 2, "--zone", "b", "--votes", "no", "--dry-run")
    assert "already has these settings" in update(lopsided, 2, "--zone", "a")
    after = member(lopsided, 2, 1)
    assert all(after[key] == before[key] for key in ("zone", "weight", "votes"))


# --- other layouts ---


@pytest.mark.long
def test_a_witness_is_the_third_zone(fresh_cluster):
    zones = "ababw"
    cluster = fresh_cluster(nodes=5, zones=",".join(zones), voters=2, witness=True)
    assert "a witness must vote" in update(cluster, 5, "--votes", "no", code=2)
    layers = [os.urandom(300_000) for _ in range(10)]
    for i, data in enumerate(layers):
        assert push_whole(cluster, i % 5 + 1, "third/app", data).status == 201
        assert zones_of(zones, holders(cluster, data)) >= {"a", "b"}
    cluster.make_leader(1)
    cluster.script("kill", "--zone", "b")
    for node in (1, 3, 5):
        layers.append(os.urandom(300_000))
        assert push_whole(cluster, node, "third/app", layers[-1]).status == 201
        assert zones_of(zones, holders(cluster, layers[-1])) == {"a", "w"}
    assert_pulls(cluster, (1, 3), "third/app", layers)
    cluster.start()
    caisson.wait_until(lambda: all(zones_of(zones, holders(cluster, data)) == {"a", "b"} for data in layers), 60,
                       "the witness hands its copies over")


def filled(fresh_cluster, nodes, n_layers, **more):
    """Returns a cluster that keeps two copies, and its layers."""
    cluster = fresh_cluster(nodes=nodes, **more)
    assert cluster.call(1, "/api/v1/settings", "PUT", {"copies": 2, "write_quorum": 2}).status in (200, 204)
    layers = [os.urandom(caisson.COPIED) for _ in range(n_layers)]
    for i, data in enumerate(layers):
        assert push_whole(cluster, i % nodes + 1, "old/app", data).status == 201
    wait_placed(cluster)
    caisson.wait_until(lambda: all(len(holders(cluster, data)) == 2 for data in layers), 60, "two files of each")
    return cluster, layers


@pytest.mark.slow
def test_labelling_a_filled_cluster_under_load(fresh_cluster):
    zones = "aabbc"
    cluster, layers = filled(fresh_cluster, 5, 80)
    together = [data for data in layers if len(zones_of(zones, holders(cluster, data))) == 1]
    assert len(together) >= 2
    with Load(cluster, (1, 2, 3, 4, 5), "old/app", allows_503=True) as load:
        load.wait_for(5)
        for node in (5, 3, 1, 2, 4):
            assert patch(cluster, node, {"zone": zones[node - 1]}, through=node).status == 200
        # The repair may not have reached these yet. Clients upload a layer if its mount gets 202.
        for i, data in enumerate(together):
            answer = layouts.mount(cluster, i % 5 + 1, "new/app", "old/app", data) if i % 2 else None
            if answer is None or answer.status == 202:
                answer = push_whole(cluster, i % 5 + 1, "new/app", data)
            assert answer.status == 201 and len(zones_of(zones, holders(cluster, data))) >= 2, (i, answer)
        load.wait_for(10)
    layers += load.layers
    caisson.wait_until(lambda: all(len(nodes := holders(cluster, data)) == len(zones_of(zones, nodes)) == 2
                                   for data in layers), 60, "two copies in two zones")
    assert_pulls(cluster, (1, 2, 3, 4, 5), "old/app", layers)
    trail = json.loads(command.run(cluster, "audit", "list", "--action", "member.changed", "-o", "json"))
    assert sorted(entry["object"] for entry in trail["entries"]) == [f"node-{node}" for node in range(1, 6)]


@pytest.mark.slow
def test_a_weight_gives_a_share_and_moves_what_the_dry_run_says(fresh_cluster):
    cluster, layers = filled(fresh_cluster, 4, 150)
    before = [holders(cluster, data) for data in layers]
    foreseen = patch(cluster, 4, {"weight": 20}, prefix="dry-run/").json()["moves"]
    assert member(cluster, 4, 1)["weight"] == 1
    assert f"({foreseen['copies']} copies)" in update(cluster, 4, "--weight", "20")
    wait_placed(cluster)
    caisson.wait_until(lambda: all(len(holders(cluster, data)) == 2 for data in layers), 60, "two files of each")
    after = [holders(cluster, data) for data in layers]
    moved = sum(len(now - then) for now, then in zip(after, before))
    assert foreseen == {"copies": moved, "bytes": moved * caisson.COPIED}
    # Node 4 should now have 99 % of the layers instead of half, and each other node a third.
    shares = [sum(node in nodes for nodes in after) for node in (1, 2, 3, 4)]
    assert shares[3] >= 135 and all(20 <= share <= 85 for share in shares[:3]), shares
