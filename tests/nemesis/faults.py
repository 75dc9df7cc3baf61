"""What nemesis.py does to a cluster. Each fault is a generator: up to the yield it hurts, after it heals.
run.dice decides the details."""
import contextlib
import errno

import caisson
import clocks
import fault_io


def some(run):
    """A node: the leader half of the time."""
    if run.dice.random() < 0.5:
        with contextlib.suppress(AssertionError, OSError):
            return run.cluster.leader(seconds=5)
    return run.dice.choice(list(run.cluster.all()))


def kill(run):
    node = some(run)
    run.cluster.kill(node)
    yield f"node {node}"
    run.cluster.launch(node)


def kill_all(run):
    for node in run.cluster.all():
        run.cluster.kill(node)
    yield "all"
    for node in run.cluster.all():
        run.cluster.launch(node)


def pause(run):
    node = some(run)
    run.cluster.pause(node)
    yield f"node {node}"
    run.cluster.resume(node)


def stop(run):
    node = some(run)
    code = run.cluster.stop(node)
    if code != 0:
        run.surprises.append(f"a clean stop of node {node} ended with {code}")
    yield f"node {node}"
    run.cluster.launch(node)


def wipe(run):
    node = some(run)
    run.cluster.kill(node)
    run.cluster.wipe(node)
    yield f"node {node}"
    run.cluster.launch(node)
    run.wait_voters()


def partition(run):
    node = some(run)
    for peer in run.cluster.all():
        if peer != node:
            run.network.cut_both(node, peer)
    yield f"node {node} alone"


def split(run):
    for one in run.cluster.all():
        for other in run.cluster.all():
            if one != other:
                run.network.cut(one, other)
    yield "each alone"


def bridge(run):
    middle = some(run)
    ends = [node for node in run.cluster.all() if node != middle]
    run.network.cut_both(ends[0], ends[1])
    yield f"node {middle} between the others"


def one_way(run):
    node = some(run)
    deaf = run.dice.random() < 0.5
    for peer in run.cluster.all():
        if peer != node:
            run.network.cut(*((node, peer) if deaf else (peer, node)))
    yield f"node {node} {'hears' if deaf else 'is heard by'} nobody"


def ring(run):
    nodes = list(run.cluster.all())
    for one, other in zip(nodes, nodes[1:] + nodes[:1]):
        run.network.cut(one, other)
    yield "one way round"


def clog(run):
    pairs = [(a, b) for a in run.cluster.all() for b in run.cluster.all() if a < b]
    run.dice.shuffle(pairs)
    for pair in pairs:
        run.network.cut_both(*pair)
        caisson.let_pass(0.3)
    yield "links one after the other"


def loss(run):
    share = run.dice.choice((0.05, 0.3, 0.5))
    for node in run.cluster.all():
        run.network.lose(node, share)
    yield f"{share:.0%}"


def reset(run):
    node = some(run)
    for peer in run.cluster.all():
        if peer != node:
            run.network.reset(node, peer)
    yield f"connections to node {node}"


def rate(run):
    node = some(run)
    run.network.limit(node, "1mbit")
    yield f"node {node} 1 Mbit/s"


def mtu(run):
    node = some(run)
    run.network.mtu(node, 600)
    yield f"node {node} 600"


def delay(run):
    milliseconds, spread = run.dice.choice(((25, 50), (75, 50), (200, 0)))
    node = some(run)
    run.network.delay(node, milliseconds, spread)
    yield f"node {node} {milliseconds} to {milliseconds + spread} ms"


def power_cut(run):
    node = some(run)
    run.expect_exit(node)
    run.disks[node].cut_power()
    run.cluster.kill(node)
    run.disks[node].repower()
    yield f"node {node}"
    run.cluster.launch(node)


def power_cut_all(run):
    for node in run.cluster.all():
        run.expect_exit(node)
        run.disks[node].cut_power()
    for node in run.cluster.all():
        run.cluster.kill(node)
        run.disks[node].repower()
    yield "all at once"
    for node in run.cluster.all():
        run.cluster.launch(node)


def full_disk(run):
    node = some(run)
    run.expect_exit(node)
    run.disks[node].fill()
    yield f"node {node}"
    run.disks[node].free()


def no_inodes(run):
    node = some(run)
    run.expect_exit(node)
    run.disks[node].fill_inodes()
    yield f"node {node}"
    run.disks[node].free()


def clock(run):
    """The wall clock of one node is elsewhere after a restart."""
    node = some(run)
    shift = run.dice.choice(("+1h", "-1h", "+23h", "-23h"))
    run.cluster.kill(node)
    run.cluster.launch(node, **clocks.preload(), FAKETIME=shift)
    yield f"node {node} {shift}"
    run.cluster.kill(node)
    run.cluster.launch(node)


def eio(run):
    """The disk begins to fail: one call, or all from then on. The node goes on, or stops itself."""
    node = some(run)
    run.expect_exit(node)
    faults = run.faults_of(node)
    faults.disarm()
    faults.io_errno, faults.io_from_then_on = errno.EIO, run.dice.random() < 0.5
    faults.io_at = run.dice.randint(1, 300)
    yield f"node {node}, {'from call' if faults.io_from_then_on else 'call'} {faults.io_at} on files"
    faults.disarm()


def slow_disk(run):
    node = some(run)
    milliseconds = run.dice.choice((50, 300, 1000))
    run.faults_of(node).sync_us = milliseconds * 1000
    yield f"node {node}, {milliseconds} ms a sync"
    run.faults_of(node).disarm()


def hang_disk(run):
    node = some(run)
    calls = run.dice.choice(("sync_us", "pread_us"))
    setattr(run.faults_of(node), calls, fault_io.FOREVER)
    yield f"node {node}, {'syncs' if calls == 'sync_us' else 'reads'}"
    run.faults_of(node).disarm()


def rot(run):
    """A bit of some file of a node that is down."""
    node = some(run)
    run.cluster.kill(node)
    directory = run.cluster.data_dir(node)
    files = sorted(directory.glob(run.dice.choice(ROTTING)))
    what = "nothing there"
    if files:
        path = run.dice.choice(files)
        data = bytearray(path.read_bytes())
        written = len(data.rstrip(b"\0"))  # Logs are made with room.
        if written > 0:
            data[run.dice.randrange(written)] ^= 1 << run.dice.randrange(8)
            path.write_bytes(data)
            what = str(path.relative_to(directory))
    yield f"node {node}, {what}"
    run.cluster.launch(node)
    run.expect_exit(node)
    run.wait_voters()


# Classes of files; what becomes of a node by each is in test_damaged_members.py.
ROTTING = ("log/segment-*", "log/vote", "snapshots/snapshot-*", "meta/*.mdb", "node.json",
           "tls/node.key", "blobs/sha256/*/*")
NETWORK = (partition, split, bridge, one_way, ring, clog, loss, reset, rate, mtu, delay)
DISK = (power_cut, power_cut_all, full_disk, no_inodes)
CALLS = (eio, slow_disk, hang_disk)
# These leave one node running but hurt. Each lasts until a client has made progress in spite of it.
HALF_DEAD = (pause, partition, one_way, slow_disk, hang_disk)
ALL = (kill, kill_all, pause, stop, wipe, rot, *NETWORK, *DISK, *CALLS, clock)
