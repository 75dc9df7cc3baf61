"""A clean stop under load: it soon exits with 0, nothing acknowledged is lost, a leader hands
over, and the next start finds the catalog unchanged."""
import os
import random
import signal
import subprocess
import threading
import time

import pytest

import caisson
import restarts
from restarts import hands_over

STOPS = int(os.environ.get("CAISSON_STOPS", "6"))
STOP_SECONDS = 60


class Pushes:
    """Pushes small and large blobs through every node until the end, and records the
    acknowledged ones."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.stop = threading.Event()
        self.acknowledged = []
        self.thread = threading.Thread(target=self.push, daemon=True)
        self.thread.start()

    def push(self):
        number, rng = 0, random.Random(7)
        while not self.stop.is_set():
            number += 1
            data = rng.randbytes(2000 if number % 3 else 3_000_000)
            try:
                node = number % self.cluster.nodes + 1
                self.acknowledged.append(self.cluster.push_blob(node, "kills/app", data))
            except (OSError, AssertionError):
                time.sleep(0.02)

    def end(self):
        self.stop.set()
        self.thread.join(60)


def stop(cluster, node):
    cluster.signal(node, signal.SIGTERM)
    assert cluster.wait_exit(node, STOP_SECONDS) == 0, cluster.logs()


def stop_and_start(cluster, node):
    """Returns whether the node handed leadership over."""
    since = len(cluster.log(node))
    stop(cluster, node)
    text = cluster.log(node)[since:].lower()
    assert "stopped" in text and hands_over(cluster, node, since)
    has_led = "transferring leadership" in text
    since = len(cluster.log(node))
    cluster.restart(node)
    cluster.wait_ready()
    text = cluster.log(node)[since:].lower()
    assert "log open" in text and "rebuilt" not in text and "rebuilding" not in text
    return has_led


@pytest.mark.long
def test_nodes_stop_cleanly_under_load(fresh_cluster):
    cluster = fresh_cluster()
    load, pushes, has_led = restarts.Load(cluster), Pushes(cluster), False
    try:
        for number in range(STOPS):
            caisson.wait_until(lambda since=time.monotonic(): load.next_after(since), 30,
                               f"a write before the stop\n{cluster.logs()}")
            leader = cluster.leader()
            node = leader if number % 2 == 0 else leader % cluster.nodes + 1
            has_led |= stop_and_start(cluster, node)
    finally:
        load.end()
        pushes.end()
    assert has_led, "no leader was stopped"
    assert restarts.lost_writes(cluster, load.acknowledged) == []
    assert len(cluster.state_hashes()) == 1
    for digest in pushes.acknowledged:
        for node in range(1, cluster.nodes + 1):
            assert cluster.call(node, f"/v2/kills/app/blobs/{digest}", "HEAD").status == 200
    for node in range(1, cluster.nodes + 1):
        stop(cluster, node)


def test_a_node_that_waits_to_join_can_be_stopped(tmp_path, binary):
    token = "caisson-join-1." + "0" * 32 + "." + "0" * 64 + "." + "0" * 32
    (tmp_path / "token").write_text(token)
    (tmp_path / "data").mkdir()
    config = tmp_path / "node.yaml"
    base = caisson.free_base_port(1)
    config.write_text(f"name: n\ndata_dir: {tmp_path / 'data'}\nlisten: 127.0.0.1:{base + 1}\n"
                      f"raft_listen: 127.0.0.1:{base + 101}\ndata_listen: 127.0.0.1:{base + 201}\n"
                      f"join:\n  token_file: {tmp_path / 'token'}\n  peers: ['127.0.0.1:1']\n")
    with subprocess.Popen([binary, "serve", "--config", str(config)], stderr=subprocess.PIPE,
                          stdout=subprocess.DEVNULL) as process:
        assert b"joining" in process.stderr.readline()
        process.terminate()
        try:
            process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            process.kill()
            raise
