"""Pushes of a large layer through node 1 of three, during which something goes wrong. Tests count the work after the
last byte, and `scripts/bench silence` measures the longest wait."""
import contextlib
import hashlib
import itertools
import os
import threading
import time

import caisson
from connections import Client

MIB = 1 << 20
REPOSITORIES = (f"large/r{number}" for number in itertools.count())


class Push:
    """The layer has so many MiB, which all differ."""

    def __init__(self, cluster, size, algorithm="sha256"):
        self.cluster, self.size, self.filler = cluster, size, os.urandom(MIB - 8)
        whole = hashlib.new(algorithm)
        for number in range(size):
            whole.update(self.block(number))
        self.digest = f"{algorithm}:{whole.hexdigest()}"
        self.silence = 0  # The longest time, in seconds, for which the client could not send or had no answer.
        self.begin()

    def block(self, number):
        return number.to_bytes(8, "big") + self.filler

    @contextlib.contextmanager
    def waiting(self):
        begun = time.monotonic()
        yield
        self.silence = max(self.silence, time.monotonic() - begun)

    def begin(self, node=1):
        self.repository = next(REPOSITORIES)
        query = "?digest-algorithm=sha512" if self.digest.startswith("sha512") else ""
        begun = self.cluster.call(node, f"/v2/{self.repository}/blobs/uploads/{query}", "POST", b"")
        self.location = begun.headers["Location"]

    def send(self, first, end, half_way=lambda: None):
        with Client(self.cluster, 1) as client:
            client.head("PATCH", self.location, Content_Length=(end - first) * MIB)
            for number in range(first, end):
                if number == self.size // 2:
                    half_way()
                with self.waiting():
                    assert client.send(self.block(number))
            self.read_before = self.cluster.bytes_read(1)
            with self.waiting():
                answer = client.answer()
        assert answer.status == 202, answer
        self.location = answer.headers["Location"]

    def finish(self):
        """Returns the MiB that node 1 has read since the client's last byte."""
        with self.waiting():
            answer = self.cluster.call(1, f"{self.location}?digest={self.digest}", "PUT", b"", timeout=600)
        assert answer.status == 201, answer
        return (self.cluster.bytes_read(1) - self.read_before) / MIB

    def staged(self, node):
        return sum(path.stat().st_size for path in self.cluster.data_dir(node).glob("**/uploads/*"))

    def second_node(self):
        return max((2, 3), key=self.staged)


def repeated(push):
    push.send(0, push.size)
    push.finish()
    push.cluster.wait_copies(seconds=30 + push.size / 20)
    push.begin()
    push.send(0, push.size)


def resumed_after_a_restart(push):
    """The node checks the earlier bytes while the rest arrives."""
    push.send(0, push.size // 2)
    assert push.cluster.stop(1) == 0
    push.cluster.start()
    push.cluster.wait_ready()
    push.send(push.size // 2, push.size)


def resumed_after_a_lost_connection(push):
    kept = push.size - 3
    push.send(0, kept)
    with Client(push.cluster, 1) as client:
        client.head("PATCH", push.location, Content_Length=3 * MIB)
        client.send(bytes(2 * MIB))
        caisson.wait_until(lambda: push.staged(push.second_node()) > kept * MIB, 30, "the bytes are stored")
    caisson.wait_until(lambda: max(map(push.staged, (1, 2, 3))) == kept * MIB and
                       push.cluster.call(1, push.location, "PATCH", b"").status == 202, 30, "they are discarded")
    push.send(kept, push.size)


def second_node_stalls_for_5_seconds(push):
    def stall():
        timer.args = [push.second_node()]
        push.cluster.pause(*timer.args)
        timer.start()
    timer = threading.Timer(5, push.cluster.resume)
    push.send(0, push.size, stall)
    timer.join()


def second_node_hangs(push):
    push.send(0, push.size, lambda: push.cluster.pause(push.second_node()))


def second_node_dies(push):
    push.send(0, push.size, lambda: push.cluster.kill(push.second_node()))


def second_node_dies_between_chunks(push):
    for first in range(push.size):
        push.send(first, first + 1, lambda: push.cluster.kill(push.second_node()))


def other_nodes_restart_in_turn(push):
    part = push.size // 4
    for first in range(0, 2 * part, part):
        push.send(first, first + part)
        assert push.cluster.stop(push.second_node()) == 0
        push.cluster.start()
        push.cluster.wait_ready()
    push.send(2 * part, push.size)


CASES = (repeated, resumed_after_a_restart, resumed_after_a_lost_connection, second_node_stalls_for_5_seconds,
         second_node_hangs, second_node_dies, second_node_dies_between_chunks, other_nodes_restart_in_turn)
