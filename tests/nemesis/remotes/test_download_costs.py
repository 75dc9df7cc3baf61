"""What a shared download may cost: requests to the upstream, disk space, and the time of other clients."""
import concurrent.futures
import contextlib
import socket

import pytest

import buckets
import caches
import caisson
import cold_content
import disks
import download_sources
import upstream
from download_sources import MARK, MIB, NODES, get, request

pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(disks.lacks()), reason=disks.lacks() or "-")]


def started(kind):
    with kind() as source:
        source.start()
        yield source


@pytest.fixture
def remote():
    yield from started(download_sources.Remote)


@pytest.fixture
def member():
    yield from started(download_sources.Member)


@pytest.fixture
def bucket():
    yield from started(download_sources.Bucket)


@contextlib.contextmanager
def stalled(source, requests, must_begin=True):
    """Clients that read at most the header of their answer. requests: (node, layer, first byte)."""
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(contextlib.closing(request(source.cluster, node, layer.path, first)))
                       for node, layer, first in requests]
        for connection in connections:
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        answers = [connection.getresponse() for connection in connections if must_begin]
        assert {answer.status for answer in answers} <= {200, 206}
        yield


def rollout(source, layer, clients):
    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        results = list(pool.map(lambda i: get(source.cluster, i % 3 + 1, layer), range(clients)))
    assert all(result is True for result in results), (results, source.cluster.logs())


def is_cached(remote, layer):
    remote.hub.forget()
    assert get(remote.cluster, 1, layer) is True
    return remote.hub.count("blob") == 0


def fill_cache(remote):
    """Leaves the disks as the cache does after an eviction. Returns its layers, the oldest first."""
    layers = [remote.layer(8 * MIB) for _ in range(40)]
    for layer in layers:
        assert get(remote.cluster, 1, layer) is True
    for layer in layers:
        caisson.wait_until(lambda one=layer: len(cold_content.files(remote.cluster, one.digest)) == 2, 60, "two copies")
    for disk in remote.disks.values():
        disk.fill(MARK * 3 // 2 + 2 * MIB)
    return layers


def test_parallel_ranges_share_one_download(remote):
    layer, step = remote.layer(48 * MIB), 8 * MIB
    remote.hub.mood.rate = 6 * MIB
    with concurrent.futures.ThreadPoolExecutor(36) as pool:
        results = pool.map(lambda i: get(remote.cluster, i % 3 + 1, layer, i // 6 * step, (i // 6 + 1) * step - 1),
                           range(36))
        assert all(result is True for result in results)
    assert remote.hub.sent() <= len(layer.data) * 5 // 4


def test_distant_ranges_cost_only_a_part_of_the_layer(remote):
    """At this rate, all of them are over a minute away."""
    layer, step = remote.layer(64 * MIB), 2 * MIB
    remote.hub.mood.rate = MIB // 2
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        pulls = [pool.submit(get, remote.cluster, i % 3 + 1, layer, i * step, (i + 1) * step - 1)
                 for i in range(16, 32)]
        caisson.wait_until(lambda: sum(one.done() for one in pulls) >= 3, 30, "some ranges arrive on their own")
        remote.hub.mood.rate = 0
        assert all(one.result() is True for one in pulls)
    assert remote.hub.sent() <= len(layer.data) * 5 // 4


@pytest.mark.parametrize("sizes", [[MARK // 8], [MARK], [MARK // 2, MARK // 2]], ids=["small", "large", "two"])
def test_a_full_cache_fetches_a_new_layer_once(remote, sizes):
    old = fill_cache(remote)
    layers = [remote.layer(size) for size in sizes]
    remote.hub.forget()
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda layer: rollout(remote, layer, 24), layers))
    assert remote.hub.sent() == sum(sizes), remote.cluster.logs()
    assert all(is_cached(remote, layer) for layer in [*layers, old[-1]])


def test_one_huge_layer_does_not_empty_the_cache(remote):
    old = fill_cache(remote)
    assert get(remote.cluster, 1, remote.layer(180 * MIB)) is True
    assert "evicted" not in remote.cluster.logs(1000) and is_cached(remote, old[0])


@pytest.mark.parametrize("limit, n", [("setting", 1), ("setting", 12), ("link", 18)])
def test_a_slow_uplink_is_no_reason_to_ask_again(remote, monkeypatch, limit, n):
    if limit == "setting":
        buckets.must(remote.cluster, "remote", "update", "hub", "--rate", "10kB")
    else:
        monkeypatch.setattr(upstream, "PIECE", 4096)
        remote.hub.mood.rate = 12_000
    layers = [remote.layer(320_000) for _ in range(n)]
    with stalled(remote, [(i % 3 + 1, layer, None) for i, layer in enumerate(layers)], must_begin=False):
        caisson.let_pass(12)
        assert remote.hub.count("blob") == n, remote.cluster.logs()


def test_a_silent_connection_is_replaced_before_its_timeout(remote):
    layer = remote.layer(6 * MIB)
    remote.links.spoil("holds")
    rollout(remote, layer, 6)
    assert "is requested again" in remote.cluster.logs()


@pytest.mark.parametrize("full", [(1,), (2, 3), NODES])
def test_a_mirror_needs_only_some_disks_with_room(remote, full):
    """The other nodes take over, whichever runs the mirror or owns a layer."""
    layers = {f"app{i}": bytes([i]) * 2 * MIB for i in range(6)}
    for name, data in layers.items():
        remote.hub.push(name, "1", [data])
    for node in full:
        remote.disks[node].fill(MARK * 9 // 8)
    mirror = caches.Mirror(remote.cluster, remote="hub", repositories=list(layers), tags={"match": ["1"]})
    if full == NODES:
        mirror.trouble("caisson gc run")
        return
    caisson.wait_until(lambda: all(cold_content.files(remote.cluster, caisson.digest_of(data))
                                   for data in layers.values()), 60, f"all are stored: {mirror.looks()}")


def test_layers_that_only_pass_through_evict_nothing_and_refuse_no_push(remote):
    layers = fill_cache(remote)
    with stalled(remote, [(node, layer, None) for node in NODES for layer in layers[-12:]]):
        caisson.let_pass(8)  # Nodes report their free space, and the leader looks at it.
        assert "evicted" not in remote.cluster.logs(1000)
        for node in NODES:
            remote.cluster.push_blob(node, "pushed", bytes([node]) * (MARK // 8))


def test_stalled_clients_hold_no_connection_to_the_upstream(remote):
    """Without room for files, each has its own download, and there are 64 connections."""
    layers = [remote.layer(24 * MIB) for _ in range(2)]
    for disk in remote.disks.values():
        disk.fill(MARK * 3 // 4)
    with stalled(remote, [(1, layers[0], None)] * 70):
        for layer in layers:
            assert get(remote.cluster, 1, layer) is True


def test_a_client_that_reads_again_gets_the_rest(remote):
    layer = remote.layer(24 * MIB)
    for disk in remote.disks.values():
        disk.fill(MARK * 3 // 4)
    answers = [request(remote.cluster, 1, layer.path).getresponse() for _ in range(12)]
    caisson.let_pass(5)
    assert all(answer.read() == layer.data for answer in answers)
    assert any("Range" in seen.headers for seen in remote.hub.seen if seen.kind == "blob")


def test_stalled_clients_give_up_their_memory(remote):
    """A node has 256 windows."""
    layer = remote.layer(12 * MIB)
    for disk in remote.disks.values():
        disk.fill(MARK * 3 // 4)
    with stalled(remote, [(1, layer, None)] * 257):
        assert get(remote.cluster, 1, layer) is True


def test_stalled_clients_hold_no_turn_at_the_bucket(bucket):
    """Ranges of an object with checksums are read in 64 windows."""
    layer = bucket.layer(72 * MIB)
    for disk in bucket.disks.values():  # No node can keep a copy.
        disk.fill(MARK * 9 // 8)
    with stalled(bucket, [(1, layer, 1)] * 64), contextlib.closing(
            request(bucket.cluster, 1, layer.path, 5, 99)) as connection:
        connection.sock.settimeout(30)  # After a minute, the stalled clients are disconnected anyway.
        assert connection.getresponse().read() == layer.data[5:100]


@pytest.mark.parametrize("first", [None, 1])
def test_a_planned_stop_waits_for_a_pull_through_another_node(member, first):
    """At this rate it takes over 12 seconds. A stop waits 8 seconds for requests that it does not know as transfers."""
    layer = member.layer(26 * MIB)
    stopped, other = member.holders(layer)
    member.links.refuse(member.cluster.pid(layer.askers[0]), member.cluster.base_port + 200 + other)
    member.links.spoil("is slow")
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        pull = pool.submit(get, member.cluster, layer.askers[0], layer, first)
        caisson.wait_until(lambda: member.links.fault is None, 30, "the download begins")
        assert member.cluster.stop(stopped) == 0
        assert pull.result() is True
