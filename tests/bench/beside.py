"""Caisson by turns with a peer and with what the machine does by hand: the turns, and the closer looks that use them.
Each row is one kind of work, and a NAME of `scripts/bench`; `--beside` chooses the peer."""
import base64
import contextlib
import hashlib
import itertools
import json
import os
import pathlib
import socket
import statistics
import subprocess
import tempfile
import threading
import time

import caisson
import distribution
import docker_push
import peers
import rivals

RANGES = caisson.ROOT / "build" / "tests" / "bench_base_ranges"
MB = 1_000_000
PIECE = 8 << 20  # Of a range.
LINK = "1gbit"
HEAD = ["work", "Caisson, ms", "beside it, ms", "speed ratio", "aim", "CPU of the servers, ms a MB"]


def two_copies(directory, data):
    """Seconds to write, hash and sync two copies by hand, one after the other."""
    paths = [pathlib.Path(directory) / f"by-hand-{i}" for i in range(2)]
    view, begun = memoryview(data), time.perf_counter()
    for path in paths:
        hasher = hashlib.sha256()
        with open(path, "wb", buffering=0) as file:
            for at in range(0, len(data), 1 << 20):
                piece = view[at:at + (1 << 20)]
                file.write(piece)
                hasher.update(piece)
            os.fdatasync(file.fileno())
    took = time.perf_counter() - begun
    for path in paths:
        path.unlink()
    return took


# --- turns and rows -------------------------------------------------------------------------------

class Times:
    """What one contender needed: seconds and CPU seconds, one of each a turn."""

    def __init__(self, seconds=(), cpu=()):
        self.seconds, self.cpu = list(seconds), list(cpu)

    def text(self):
        """The median in ms, and the spread."""
        low, middle, high = (1000 * pick(self.seconds) for pick in (min, statistics.median, max))
        digits = 1 if middle < 100 else 0
        return f"{middle:.{digits}f} ({low:.{digits}f} to {high:.{digits}f})"


def by_turns(options, contenders, prepare=lambda: None):
    """{name: Times}. contenders: {name: (measure, server or None)}, where measure takes what prepare made for the
    turn and gives seconds. One turn warms up and does not count; each second one goes backwards."""
    found = {name: Times() for name in contenders}
    for turn in range(options.turns + 1):
        work = prepare()
        for name in list(contenders)[::1 if turn % 2 else -1]:
            measure, server = contenders[name]
            os.sync()
            is_watched = options.profile and name == "Caisson"
            with options.profile.watch(server) if is_watched else contextlib.nullcontext():
                cpu = server.cpu_seconds() if server else 0
                seconds = measure(work)
                if server:
                    server.settle()
                    cpu = server.cpu_seconds() - cpu
            if turn > 0:
                found[name].seconds.append(seconds)
                found[name].cpu.append(cpu)
    return found


def ratios(ours, theirs):
    """Of what each turn took: above 1, ours took less."""
    return [b / a for a, b in zip(ours, theirs)]


class Table:
    """Prints each row as soon as it is known."""

    def __init__(self, say, head):
        self.say, self.head, self.has_head = say, head, False
        self.busiest = 0  # The share of its core that the load generator used at most.

    def client(self, result):
        """The seconds of a load generator's result."""
        self.busiest = max(self.busiest, result["busy"])
        return result["seconds"]

    def line(self, *cells):
        if not self.has_head:
            self.has_head = True
            self.say("| " + " | ".join(self.head) + " |")
            self.say("|" + "---|" * len(self.head))
        self.say("| " + " | ".join(cells) + " |")

    def row(self, work, found, other, aim, megabytes):
        """found: by_turns()'s, Caisson and other in it. The ratio is that of speeds; its median and spread are those
        of the turns."""
        ours, theirs = found["Caisson"], found[other]
        speeds = ratios(ours.seconds, theirs.seconds)
        middle = statistics.median(speeds)
        mark = "**" if aim and middle < aim else ""
        cpu = [f"{1000 * statistics.median(one.cpu) / megabytes:.2f}" for one in (ours, theirs) if any(one.cpu)]
        self.line(f"{work}, beside {other}", ours.text(), theirs.text(),
                  f"{mark}{middle:.2f}{mark} ({min(speeds):.2f} to {max(speeds):.2f})",
                  f"{aim}" if aim else "", " : ".join(cpu))

    def missing(self, work, why):
        self.line(work, f"not measured: {why}", "", "", "", "")


def enter(stack, table, work, make):
    """The peer, or None after a line that says why there is none."""
    try:
        return stack.enter_context(make())
    except rivals.Missing as why:
        table.missing(work, why)
        return None


# --- pushes ---------------------------------------------------------------------------------------

def push_all(server, blobs):
    """Seconds of the median push."""
    with docker_push.Client(server.address) as client:
        return statistics.median(client.push(*blob) for blob in blobs)


def rows_push(options, table):
    """Blobs as docker sends them, beside the peer and two copies by hand."""
    with contextlib.ExitStack() as stack:
        at = stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-bench."))
        peer = enter(stack, table, "pushes as docker sends them", lambda: peers.registry(options.beside or "zot"))
        ours = stack.enter_context(peers.nodes())
        for size, count, beside, of_disk in ((1, 20, 1, None), (10, 5, 0.6, None), (100, 1, 0.6, 0.77)):
            contenders = {"Caisson": (lambda blobs: push_all(ours, blobs), ours)}
            if peer:
                contenders[peer.name] = (lambda blobs: push_all(peer, blobs), peer)
            contenders["the disk alone"] = (
                lambda blobs: statistics.median(two_copies(at, data) for data, _ in blobs), None)
            found = by_turns(options, contenders,
                             lambda size=size, count=count: [docker_push.fresh(size * MB) for _ in range(count)])
            work = f"push of {size} MB"
            if peer:
                table.row(work, found, peer.name, beside, size * count)
            table.row(work, found, "the disk alone", of_disk, size * count)


def send_bare(net, data):
    """Seconds until node 5 has what node 4 sends it through one TCP connection."""
    with contextlib.ExitStack() as stack:
        with net.entered(5):
            listener = stack.enter_context(socket.create_server((net.host(5), 0)))

        def take():
            with listener.accept()[0] as taker:
                into, left = bytearray(1 << 20), len(data)
                while left > 0:
                    left -= taker.recv_into(into)
                taker.sendall(b"x")
        thread = threading.Thread(target=take, daemon=True)
        thread.start()
        with net.entered(4):
            sender = stack.enter_context(socket.create_connection(listener.getsockname(), 60))
        begun = time.perf_counter()
        sender.sendall(data)
        sender.recv(1)
        took = time.perf_counter() - begun
        thread.join(10)
        return took


# --- pulls ----------------------------------------------------------------------------------------

@contextlib.contextmanager
def readable(options, table, work, size, usual):
    """(Caisson, the peer or None, digest) with a blob of so many MB in both."""
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-bench.")))
        data, digest = docker_push.fresh(size * MB)
        name = options.beside or usual
        if name == "nginx":
            (directory / "www").mkdir()
            (directory / "www" / digest).write_bytes(data)
            peer = enter(stack, table, work, lambda: peers.files(directory))
        else:
            peer = enter(stack, table, work, lambda: peers.registry(name))
        ours = stack.enter_context(peers.nodes())
        for server in (ours, peer):
            if server and server.name != "nginx":
                push_all(server, [(data, digest)])
                server.settle()
        del data
        yield ours, peer, digest


def get(server, digest, connections, count):
    return distribution.load(server.address[1], connections, f"{count}x", "GET",
                             server.blob_path(digest))


def get_ranges(server, digest, size, at_once):
    done = subprocess.run([str(part) for part in (RANGES, server.address[1], at_once, server.blob_path(digest),
                                                  size, PIECE)], check=True, capture_output=True, text=True)
    return json.loads(done.stdout)


def compare(options, table, work, servers, measure, aim, megabytes):
    ours, peer = servers
    if peer:
        found = by_turns(options, {"Caisson": (lambda _: table.client(measure(ours)), ours),
                                   peer.name: (lambda _: table.client(measure(peer)), peer)})
        table.row(work, found, peer.name, aim, megabytes)


def rows_pull(options, table):
    """Many clients that start at once."""
    work = "20 clients pull 100 MB"
    with readable(options, table, work, 100, "zot") as (ours, peer, digest):
        compare(options, table, work, (ours, peer), lambda server: get(server, digest, 20, 20), 2, 2000)


def rows_ranges(options, table):
    """One client that pulls by ranges, as containerd 2 does."""
    with readable(options, table, "1 GB by ranges", 1000, "nginx") as (ours, peer, digest):
        for at_once in (4, 8):
            compare(options, table, f"1 GB by {at_once} ranges at once", (ours, peer),
                    lambda server, n=at_once: get_ranges(server, digest, 1000 * MB, n), 0.95, 1000)


# --- tags -----------------------------------------------------------------------------------------

class Manifests:
    """Gives the servers an image. Each kind of request returns the load generator's result, and comes with a password
    where the registry has one."""

    def __init__(self, servers):
        self.runs = itertools.count()  # Each one writes new tags.
        for server in servers:
            self.pattern = distribution.image(server.address[1])
            self.known = self.pattern.replace(distribution.UNIQUE.encode(), b"1")
            distribution.Pusher(server.address[1]).manifest("v1", self.known)

    @staticmethod
    def load(server, clients, count, method, tag, body=None):
        headers = [f"Content-Type: {caisson.MANIFEST}" if body else distribution.ACCEPT]
        if server.login:
            headers.append(f"Authorization: Basic {base64.b64encode(':'.join(server.login).encode()).decode()}")
        return distribution.load(server.address[1], clients, f"{count}x", method,
                                 f"/v2/{distribution.REPOSITORY}/manifests/{tag}", body, headers)

    def _put(self, server, clients, count, body):
        return self.load(server, clients, count, "PUT", f"t{next(self.runs)}-%", body)

    def read(self, server, clients, count):
        return self.load(server, clients, count, "GET", "v1")

    def tag(self, server, clients, count):
        """New tags of a manifest that is there."""
        return self._put(server, clients, count, self.known)

    def new(self, server, clients, count):
        """New tags, each of a new manifest."""
        return self._put(server, clients, count, self.pattern)


def rows_tags(options, table):
    """Writes of tags and reads by tag."""
    with contextlib.ExitStack() as stack:
        if not (peer := enter(stack, table, "tags", lambda: peers.registry(options.beside or "zot"))):
            return
        ours = stack.enter_context(peers.nodes())
        manifests = Manifests((ours, peer))
        for work, request, counts in (("tag writes", manifests.tag, {1: 500, 16: 3000, 64: 5000}),
                                      ("reads by tag", manifests.read, {1: 5000, 64: 50000})):
            for clients, count in counts.items():
                compare(options, table, f"{count:,} {work}, {clients} at once", (ours, peer),
                        lambda server: request(server, clients, count), 1, count * len(manifests.known) / MB)


ROWS = {"push": rows_push, "pull": rows_pull, "ranges": rows_ranges, "tags": rows_tags}


def bench_row(name, options, say):
    say(f"Caisson and the peer take turns: medians of {options.turns} turns, and their spread; {options.busy()}. "
        "The ratio compares speeds: above 1, Caisson is faster; in bold, it misses its aim. Clients talk to a "
        "follower. zot keeps one copy and syncs nothing; Caisson answers when two disks have the bytes. "
        '"The disk alone" is a program that writes, hashes and syncs two copies. Pushes go as those of docker do: a '
        f"POST, one PATCH in chunks and a PUT. Ranges have {PIECE >> 20} MiB and a connection each, as with "
        "containerd 2.")
    say()
    table = Table(say, HEAD)
    ROWS[name](options, table)
    say()
    if table.busiest:
        say(f"The load generator used at most {table.busiest * 100:.0f} % of a core.")
        say()
