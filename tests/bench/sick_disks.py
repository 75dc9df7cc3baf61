"""Disks that hang or are slow, for the question `failover` of scripts/bench. A hung disk is a frozen ext4 on a loop
device, which needs root."""
import concurrent.futures
import contextlib
import os
import pathlib
import tempfile
import threading
import time

import caisson
import command
import disks
import etcd
import fault_io
import harness
import rivals

PATIENCE = 20  # Seconds. What has not happened by then counts as never.
SMALL = "log_segment_size: 4MiB\nfree_space_mark: 1MiB\n"
SLOW_SYNC_US = 50_000
PUSHERS = 8


def seconds_until(*checks):
    """For each check, the time from now until it first holds; None if it does not within PATIENCE."""
    begun = time.monotonic()

    def wait(check):
        while time.monotonic() - begun < PATIENCE:
            with contextlib.suppress(OSError, caisson.Unavailable):
                if check():
                    return time.monotonic() - begun
            time.sleep(0.05)
        return None

    with concurrent.futures.ThreadPoolExecutor(len(checks)) as pool:
        return list(pool.map(wait, checks))


def three_disks(stack):
    if disks.lacks():
        raise rivals.Missing(disks.lacks())
    return {node: stack.enter_context(disks.Disk(300)) for node in (1, 2, 3)}


def caisson_hangs():
    """Freezes the leader's disk. Returns the seconds until another node acknowledges a layer, until the leader's
    /readyz fails, and until `status` at another node names it."""
    with contextlib.ExitStack() as stack:
        made = three_disks(stack)
        cluster = stack.enter_context(contextlib.closing(
            harness.Nodes(extra=SMALL, places={node: disk.path for node, disk in made.items()})))
        cluster.push_image(1, "bench/app", "before", "before")
        caisson.wait_until(lambda: all(cluster.status(node)["can_lose_a_node"]["yes"] for node in made), 60, "well")
        leader = cluster.leader()
        other = leader % 3 + 1
        with made[leader].frozen():
            return seconds_until(lambda: cluster.push_blob(other, "bench/app", os.urandom(300_000)),
                                 lambda: cluster.call(leader, "/readyz", timeout=PATIENCE).status == 503,
                                 lambda: f"node-{leader}" in cluster.status(other)["can_lose_a_node"]["why"])


def etcd_hangs():
    """The seconds until another member acknowledges a key."""
    with contextlib.ExitStack() as stack:
        made = three_disks(stack)
        members = stack.enter_context(contextlib.closing(etcd.Etcd(lambda member: made[member].path)))
        members.wait_ready()
        leader = members.leader() - members.base
        url = f"http://127.0.0.1:{members.base + leader % 3 + 1}/v2/keys/key"
        form = {"Content-Type": "application/x-www-form-urlencoded"}
        with made[leader].frozen():
            return seconds_until(lambda: caisson.request(url, "PUT", b"value=v", form, timeout=1).status < 300)[0]


def load_on_slow_disks(seconds):
    """Pushes at full speed while all syncs are slow. Returns the elections, the false alarms, and the looks for them: a
    node that is not ready, or a `status` that fails."""
    with tempfile.TemporaryDirectory() as tools, contextlib.closing(
            harness.Nodes(environment={"LD_PRELOAD": str(fault_io.built_in(pathlib.Path(tools)))})) as cluster:
        caisson.wait_until(lambda: cluster.status()["can_lose_a_node"]["yes"], 60, "well")
        term, is_over, alarms = cluster.status()["term"], threading.Event(), []
        for node in cluster.all():
            fault_io.control(cluster.faults_path(node)).sync_us = SLOW_SYNC_US

        def push(number):
            while not is_over.is_set():
                cluster.push_blob(number % 3 + 1, "bench/app", os.urandom(100_000))
                cluster.push_image(number % 3 + 1, "bench/app", f"tag-{number}", os.urandom(8).hex())

        def raises_alarm(node):
            try:
                command.run(cluster, "status", node=node)
            except AssertionError as error:
                print(error)
                return True
            return not cluster.is_ready(node)

        with concurrent.futures.ThreadPoolExecutor(PUSHERS) as pool:
            pushers = [pool.submit(push, number) for number in range(PUSHERS)]
            end = time.monotonic() + seconds
            try:
                while time.monotonic() < end:
                    alarms.append(raises_alarm(len(alarms) % 3 + 1))
                    time.sleep(0.5)
            finally:
                is_over.set()
            for pusher in pushers:
                pusher.result()
        return cluster.status()["term"] - term, sum(alarms), len(alarms)
