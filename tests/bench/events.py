"""The section `events` of scripts/bench: what the event log and a webhook cost writes of tags, and how soon and how
fast receivers and readers get events."""
import base64
import contextlib
import itertools
import selectors
import socket
import statistics
import time

import pytest

import caisson
import peers
from distribution import REPOSITORY, Pusher, image, load, rounds, table
from receiver import Receiver

WEBHOOK = "/api/v1/webhooks/bench"
WRITES, SINGLES, BURST, READERS, KILLS = 2000, 300, 5000, 100, 3
names = itertools.count()


class Nodes(caisson.Cluster):
    """Three nodes, open to all, that have the blobs of an image. Clients talk to a follower."""

    def __init__(self, program=caisson.BINARY):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("CAISSON", str(program))
            super().__init__(extra="webhook_networks: [127.0.0.0/8]\n", is_open=True)
        self.manifest = image(self.follower())

    def follower(self):
        return self.base_port + self.leader() % 3 + 1

    def write(self, n):
        """New manifests a second, each with a tag, by 16 clients."""
        return load(self.follower(), 16, f"{n}x", "PUT", f"/v2/{REPOSITORY}/manifests/t{next(names)}-%",
                    self.manifest, [f"Content-Type: {caisson.MANIFEST}"])["per_second"]

    def hook(self, receiver, **more):
        caisson.expect(self.call(1, WEBHOOK, "PUT", {"url": receiver.url, "events": ["image.*"], **more}), 200)

    def settle(self):
        caisson.wait_until(lambda: self.call(1, WEBHOOK).json()["state"]["waiting"] == 0, 60, "all events are sent")


def percentiles(seconds):
    ordered = sorted(seconds)
    return f"{1000 * statistics.median(ordered):.1f} / {1000 * ordered[int(len(ordered) * 0.99)]:.1f}"


def writes(options, nodes, hooked):
    """Each cluster takes as many tags as the others."""
    def with_webhook():
        rate = hooked.write(WRITES)
        hooked.settle()  # Or the next contender would share the machine with its sender.
        return rate

    contenders = {"without a webhook": lambda: nodes.write(WRITES), "with a webhook": with_webhook}
    with contextlib.ExitStack() as stack:
        if options.earlier:
            earlier = stack.enter_context(contextlib.closing(Nodes(peers.earlier(options.earlier))))
            contenders = {"before there were events": lambda: earlier.write(WRITES), **contenders}
        found = rounds(options, contenders)
    first = next(iter(found.values()))
    return [[f"new manifests a second, {name}", f"{rate:,.0f} ({rate / first:.2f})",
             "0.95" if options.earlier and name == "without a webhook" else ""] for name, rate in found.items()]


def until_received(nodes, receiver, pusher):
    """Writes a tag; returns when the receiver got its event."""
    tag, seen = f"one-{next(names)}", len(receiver.requests)

    def find(requests):
        return next((request for request in requests[seen:] if request.json["data"]["tag"] == tag), None)

    pusher.manifest(tag, nodes.manifest)
    return find(receiver.wait(find)).time


def latency(nodes, receiver):
    pusher, seconds = Pusher(nodes.follower()), []
    for _ in range(SINGLES):
        time.sleep(0.01)
        begun = time.time()
        seconds.append(until_received(nodes, receiver, pusher) - begun)
    return ["ms from sending a tag to its webhook, p50 / p99", percentiles(seconds), "50 / 250"]


def burst(nodes, receiver):
    nodes.hook(receiver, paused=True)
    nodes.write(BURST)
    nodes.wait_same_state()
    seen, index = len(receiver.requests), nodes.status()["node"]["applied_index"]
    nodes.hook(receiver)
    nodes.settle()
    requests = receiver.requests[seen:]
    seconds = requests[-1].time - requests[0].time
    entries = nodes.status()["node"]["applied_index"] - index - 1
    return [["events a second to one receiver", f"{len(requests) / seconds:,.0f}", "500"],
            ["log entries meanwhile", f"{entries} in {seconds:.1f} s", "1 a second, and the last"]]


def failover(nodes, receiver):
    seconds = []
    for _ in range(KILLS):
        nodes.settle()
        leader, pusher = nodes.leader(), Pusher(nodes.follower())
        begun = time.time()
        nodes.kill(leader)
        seconds.append(until_received(nodes, receiver, pusher) - begun)
        nodes.restart(leader)
        nodes.wait_ready()
    return [f"ms from killing the leader to the next tag's webhook, worst of {KILLS}", f"{1000 * max(seconds):.0f}",
            "3000"]


def read_until(streams, text):
    """Reads each stream until it has had the text."""
    tails = {key.fileobj: b"" for key in streams.get_map().values()}
    while tails:
        ready = streams.select(30)
        assert ready, f"{len(tails)} readers lack {text}, such as: {next(iter(tails.values()))}"
        for key, _ in ready:
            data = key.fileobj.recv(1 << 20)
            assert data, "a stream has ended"
            if key.fileobj in tails:
                tails[key.fileobj] = tails[key.fileobj][-200:] + data
                if text in tails[key.fileobj]:
                    del tails[key.fileobj]


def readers(nodes):
    login = base64.b64encode(":".join(nodes.admin).encode()).decode()
    caisson.expect(nodes.call(1, WEBHOOK, "DELETE"), 204)
    pusher, seconds = Pusher(nodes.follower()), []
    with contextlib.ExitStack() as stack:
        streams = stack.enter_context(selectors.DefaultSelector())
        for i in range(READERS):
            stream = stack.enter_context(socket.create_connection(("127.0.0.1", nodes.base_port + i % 3 + 1)))
            stream.sendall(("GET /api/v1/event-log?watch=1&after=now HTTP/1.1\r\nHost: bench\r\n"
                            f"Authorization: Basic {login}\r\n\r\n").encode())
            streams.register(stream, selectors.EVENT_READ)
        read_until(streams, b"\nid: ")
        for i in range(SINGLES // 3):
            begun = time.time()
            pusher.manifest(f"read-{i}-all", nodes.manifest)
            read_until(streams, f"read-{i}-all".encode())
            seconds.append(time.time() - begun)
    return [f"ms from sending a tag to the last of {READERS} readers, p50 / p99", percentiles(seconds), ""]


def bench_events(options, say):
    with Receiver() as receiver, contextlib.closing(Nodes()) as hooked:
        hooked.hook(receiver)
        with contextlib.closing(Nodes()) as nodes:
            lines = writes(options, nodes, hooked)
        lines += [latency(hooked, receiver), *burst(hooked, receiver), failover(hooked, receiver), readers(hooked)]
    say("## Events and webhooks")
    say()
    say(f"Three nodes; clients write to a follower. 16 clients push new manifests: medians of {options.turns} runs "
        f"by turns, with the ratio to the first row. The receiver is a Python program, and shares the machine; "
        f"{options.busy()}.")
    say()
    table(say, ["", "measured", "aim"], lines)
