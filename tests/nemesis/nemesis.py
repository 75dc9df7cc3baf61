#!/usr/bin/env python3
"""Three real nodes, clients that record every operation, and a plan of faults that a seed draws.

  nemesis.py [--seed N] [--seconds N] [--faults a,b,...] [--record FILE] [--trust-status] [--list]

Prints the plan first; the same seed gives the same plan. In the end the network and the disks are
healed, all nodes run, and the history is judged: linearizable per tag, nothing acknowledged lost,
promotions once, content whole at every node, one state hash. While one node is half dead, writes
must go on. Exit 0: nothing found; 1: a finding,
with the seed that shows it; 2: too few operations for a verdict. A fault whose tools the machine
lacks is left out, and said.

With --trust-status, each fault lasts until the nodes can know of it. If one of them then says that any
node may be taken down, one is killed, and a layer and a tag must still be accepted."""
import argparse
import base64
import contextlib
import http.client
import json
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), *(str(HERE.parent / "support" / name) for name in ("cluster", "programs"))]

# pylint: disable=wrong-import-position
import caisson  # noqa: E402
import crashes  # noqa: E402
import clocks  # noqa: E402
import disks as disks_module  # noqa: E402
import fault_io  # noqa: E402
import faults  # noqa: E402
import harness  # noqa: E402
import history  # noqa: E402
import network as network_module  # noqa: E402
import workload  # noqa: E402

CLIENTS = 6
NOTICE_SECONDS = 8  # The manual promises that the verdict shows a fault by then.
REPO = "dev/nemesis/app"
PLAIN_TAGS = [f"plain-{i}" for i in range(4)]
FULL_TAGS = [f"full-{i}" for i in range(40)]  # With delete and compare-and-set: few operations each.
EXTRA = ("snapshot_threshold: 200\nsnapshot_trailing: 32\nlog_segment_size: 9MiB\n"
         "free_space_mark: 8MiB\n")


# --- clients ------------------------------------------------------------------------------------

class Client(threading.Thread):
    """One client that turns to one node after another, one operation at a time."""

    def __init__(self, run, number):
        super().__init__(daemon=True)
        self.run_of, self.number = run, number
        self.dice = random.Random(f"{run.seed}-{number}")
        self.connections = {}
        self.n = 0

    def request(self, node, method, path, body=None, headers=None):
        """The answer, or None when it is not known what became of it."""
        headers = {**(headers or {}), "Authorization": self.run_of.authorization}
        connection = self.connections.get(node)
        if connection is None:
            connection = http.client.HTTPConnection(
                self.run_of.cluster.host(node), self.run_of.cluster.base_port + node, timeout=4)
            self.connections[node] = connection
        try:
            connection.request(method, path, body=body, headers=headers)
            response = connection.getresponse()
            return caisson.Answer(response.status, response.headers, response.read())
        except (OSError, http.client.HTTPException):
            connection.close()
            self.connections.pop(node, None)
            return None

    def run(self):
        while not self.run_of.stop.is_set():
            node = self.dice.randrange(self.run_of.cluster.nodes) + 1
            kind = self.dice.random()
            if kind < 0.5:
                self.get(node, self.dice.choice(PLAIN_TAGS + FULL_TAGS[:4]))
            elif kind < 0.85:
                self.put(node, self.dice.choice(PLAIN_TAGS))
            else:
                self.change(node)
            time.sleep(0.002)

    def path(self, tag):
        return f"/v2/{REPO}/manifests/{tag}"

    def finish(self, operation, answer, good, bad):
        if answer is None:
            self.run_of.recorder.end(operation, "unknown")
            time.sleep(0.02)
        elif answer.status in good:
            self.run_of.recorder.end(operation, "ok", answer.status)
        elif answer.status in bad:
            self.run_of.recorder.end(operation, "fail", answer.status)
        else:
            self.run_of.recorder.end(operation, "unknown", answer.status)
            if answer.status < 500:
                self.run_of.surprises.append(f"{operation}: {answer}")

    def get(self, node, tag):
        operation = self.run_of.recorder.begin(self.number, "get", repo=REPO, tag=tag, node=node)
        answer = self.request(node, "GET", self.path(tag), headers={"Accept": caisson.MANIFEST})
        digest = None
        if answer is not None and answer.status == 200:
            digest = caisson.digest_of(answer.body)
            if digest != answer.headers["Docker-Content-Digest"]:
                self.run_of.surprises.append(f"wrong bytes: {operation}")
        operation["digest"] = digest
        self.finish(operation, answer, (200, 404), ())
        return digest if answer is not None and answer.status == 200 else None

    def has(self, node, digest):
        """"yes" or "no"; None when the node does not say."""
        answer = self.request(node, "HEAD", self.path(digest), headers={"Accept": caisson.MANIFEST})
        return {200: "yes", 404: "no"}.get(answer.status) if answer is not None else None

    def new_manifest(self):
        self.n += 1
        manifest = dict(self.run_of.manifest, annotations={
            "client": f"{self.run_of.seed}-{self.number}-{self.n}"})
        body = json.dumps(manifest).encode()
        return body, caisson.digest_of(body)

    def put(self, node, tag):
        body, digest = self.new_manifest()
        operation = self.run_of.recorder.begin(self.number, "put", repo=REPO, tag=tag, node=node,
                                               digest=digest)
        answer = self.request(node, "PUT", self.path(tag), body, {"Content-Type": caisson.MANIFEST})
        self.finish(operation, answer, (201,), ())

    def change(self, node):
        """A delete or a compare-and-set of a tag that gets few operations."""
        tag = FULL_TAGS[self.run_of.next_full() // 30 % len(FULL_TAGS)]
        seen = self.get(node, tag)
        if seen is None:
            self.put(node, tag)
        elif self.dice.random() < 0.3:
            operation = self.run_of.recorder.begin(self.number, "delete", repo=REPO, tag=tag,
                                                   node=node, digest=None)
            self.finish(operation, self.request(node, "DELETE", self.path(tag)), (202,), (404,))
        else:
            body, digest = self.new_manifest()
            operation = self.run_of.recorder.begin(self.number, "cas", repo=REPO, tag=tag,
                                                   node=node, digest=digest, expect=seen)
            answer = self.request(node, "PUT", self.path(tag), body, {
                "Content-Type": caisson.MANIFEST, "If-Match": f'"{seen}"'})
            self.finish(operation, answer, (201,), (412,))


class Promoter(threading.Thread):
    """Pushes images and promotes them, each asked twice under one key, through different nodes."""

    def __init__(self, run):
        super().__init__(daemon=True)
        self.run_of = run
        self.work = workload.Workload(run.cluster)
        self.dice = random.Random(f"{run.seed}-promoter")

    def ask(self, node, tag, key):
        body = {"pipeline": self.work.name, "to": "test", "wait": 2,
                "items": [{"repo": self.work.repository, "tag": tag}]}
        operation = self.run_of.recorder.begin("promoter", "promote", key=key, node=node, tag=tag)
        answer = self.work.call(node, "/api/v1/promotions", "POST", json.dumps(body).encode(),
                                {"Content-Type": "application/json", "Idempotency-Key": key}, 5)
        if answer is not None and answer.status == 200 and \
                answer.json()["state"] == "committed":
            self.run_of.recorder.end(operation, "ok", 200, id=answer.json()["id"],
                                     revision=answer.json()["revision"])
            (self.work.promoted[tag],) = self.work.tags[tag]
        else:
            self.run_of.recorder.end(operation, "unknown", answer.status if answer else 0)

    def run(self):
        n = 0
        while not self.run_of.stop.is_set():
            n += 1
            nodes = self.dice.sample(list(self.run_of.cluster.all()), 2)
            tag = f"p{n}"
            if (self.work.has_pipeline or self.work.pipeline(nodes[0])) and \
                    self.work.push_image(nodes[0], tag):
                key = f"{self.work.name}-{n}"
                both = [threading.Thread(target=self.ask, args=(node, tag, key)) for node in nodes]
                for thread in both:
                    thread.start()
                for thread in both:
                    thread.join()
                self.ask(nodes[0], tag, key)
            time.sleep(0.1)


# --- a run --------------------------------------------------------------------------------------

class Run:
    """A cluster on spoilable ground, clients on it, and what they saw."""

    def __init__(self, seed, names, seconds, least, record=None, trusts_status=False):
        self.trusts_status = trusts_status
        self.seed = seed
        self.least = least
        self.seconds = seconds
        self.dice = random.Random(seed)
        self.stop = threading.Event()
        self.recorder = history.Recorder(record)
        self.surprises = []
        self.damaged = set()  # Nodes whose disks have had a fault.
        self.full = 0
        self.lock = threading.Lock()
        self.network, self.disks, self.cluster = None, {}, None
        self.folder = tempfile.TemporaryDirectory(prefix="caisson-nemesis-tools.")
        self.faults = [fault for fault in faults.ALL if not names or fault.__name__ in names]
        self.drop_impossible()
        self.plan = self.draw()

    def drop(self, some, why):
        mine = [fault for fault in self.faults if fault in some]
        if why and mine:
            print(f"left out {', '.join(fault.__name__ for fault in mine)}: {why}")
            self.faults = [fault for fault in self.faults if fault not in some]

    def drop_impossible(self):
        self.drop(faults.NETWORK, network_module.lacks())
        self.drop(faults.DISK, disks_module.lacks())
        self.drop((faults.clock,), "" if clocks.faketime() else "faketime is not installed")
        self.drop(faults.CALLS, "" if shutil.which("cc") else "no compiler for what is preloaded")
        self.drop((faults.rate,), "" if shutil.which("tc") else "tc is not installed")
        if faults.delay in self.faults:
            with contextlib.closing(network_module.Network(1)) as probe:
                self.drop((faults.delay,), probe.can_delay())

    def draw(self):
        """Faults of 1 to 4 s with pauses of 0.3 to 1 s between them, for so many seconds. None comes
        again before all were there."""
        plan, at, deck = [], 1.0, []
        while at < self.seconds:
            deck = deck or self.dice.sample(self.faults, len(self.faults))
            long, rest = self.dice.uniform(1, 4), self.dice.uniform(0.3, 1)
            plan.append((deck.pop(), long, rest))
            at += long + rest
        return plan

    def open(self):
        if any(fault in faults.NETWORK for fault in self.faults):
            self.network = network_module.Network(3)
        if any(fault in faults.DISK for fault in self.faults):
            for node in (1, 2, 3):
                self.disks[node] = disks_module.Disk()
        shim = {}
        if any(fault in faults.CALLS for fault in self.faults):
            shim = {"LD_PRELOAD": str(fault_io.built_in(self.folder.name))}
        self.cluster = harness.Nodes(3, extra=EXTRA, network=self.network, places={
            node: disk.path for node, disk in self.disks.items()}, environment=shim)
        self.authorization = caisson_login(self.cluster.admin)
        config, layer, manifest = self.cluster.image("nemesis")
        for data in (config, layer):
            self.cluster.push_blob(1, REPO, data)
        self.manifest = json.loads(manifest)

    def acknowledged(self):
        return sum(one["outcome"] == "ok" for one in self.recorder.operations)

    def next_full(self):
        with self.lock:
            self.full += 1
            return self.full

    def faults_of(self, node):
        return fault_io.control(self.cluster.faults_path(node))

    def wait_voters(self):
        self.cluster.wait_voters(seconds=60)

    def hurt(self, fault, seconds, rest):
        # What a fault draws does not depend on how the one before it went.
        since = time.monotonic()
        steps = fault(self)
        what = next(steps)
        print(f"  {fault.__name__}: {what}, {seconds:.1f} s", flush=True)
        caisson.let_pass(max(0, seconds - (time.monotonic() - since)))
        if fault in faults.HALF_DEAD:
            self.expect_progress(f"{fault.__name__} ({what})")
        if self.trusts_status:
            caisson.let_pass(max(0, NOTICE_SECONDS - (time.monotonic() - since)))
            self.take_one_down_if_allowed(f"{fault.__name__} ({what})")
        next(steps, None)
        if self.network:
            self.network.heal()
        caisson.let_pass(rest)
        self.revive()

    def expect_progress(self, what):
        """A write that begins after now must be acknowledged."""
        first, since = len(self.recorder.operations), time.monotonic_ns()

        def has_written():
            self.revive()  # An earlier fault of a disk may stop its node late.
            return any(one["op"] == "put" and one["outcome"] == "ok" and one["call"] > since
                       for one in self.recorder.operations[first:])

        try:
            caisson.wait_until(has_written, 30, f"a write during {what}")
        except AssertionError as error:
            self.surprises.append(str(error))

    def take_one_down_if_allowed(self, what):
        def says_yes(node):
            with contextlib.suppress(OSError):
                answer = self.cluster.call(node, "/api/v1/cluster", timeout=3)
                return answer.status == 200 and answer.json()["can_lose_a_node"]["yes"]
            return False

        def push(node):
            with contextlib.suppress(caisson.Unavailable):
                self.cluster.push_blob(node, "dev/trusted", random.randbytes(caisson.COPIED))
                return self.cluster.push_image(node, "dev/trusted", "tag", what)
            return None

        gone = self.dice.choice(list(self.cluster.all()))
        if not any(map(says_yes, self.cluster.all())):
            return
        print(f"    a node may go, so node {gone} is killed", flush=True)
        self.cluster.kill(gone)
        try:
            for node in set(self.cluster.all()) - {gone}:
                caisson.wait_until(lambda node=node: push(node), 30, f"a push at node {node} during {what}")
        except AssertionError as error:
            self.surprises.append(f"status said that a node may go, but without node {gone}: {error}")
        self.cluster.launch(gone)
        self.cluster.wait_answering(gone)

    def expect_exit(self, node):
        """A fault of its disk may stop this node. Any other node that ends is a finding."""
        self.damaged.add(node)
        self.cluster.expect_exit(node)

    def revive(self):
        """A node that stopped itself, as it must when its disk fails, is started again."""
        for node in self.cluster.all():
            if not self.cluster.is_up(node):
                code = self.cluster.wait_exit(node)
                if node not in self.damaged or code not in (harness.EXIT_FAIL_STOP, 1):
                    crashes.add_finding(f"node {node} ended unexpectedly with {crashes.describe(code)}")
                self.cluster.launch(node)

    def heal(self):
        if self.network:
            self.network.heal()
        for disk in self.disks.values():
            disk.free()
        end = time.monotonic() + 60 * caisson.BUSY
        while True:
            self.revive()
            with contextlib.suppress(AssertionError, OSError):
                self.cluster.wait_voters(seconds=5)
                return
            if time.monotonic() > end:
                raise AssertionError(f"not healthy long after the last fault\n{self.cluster.logs()}")

    def go(self):
        clients = [Client(self, i) for i in range(CLIENTS)]
        promoter = Promoter(self)
        for thread in [*clients, promoter]:
            thread.start()
        caisson.let_pass(1)
        for fault, seconds, rest in self.plan:
            self.hurt(fault, seconds, rest)
        self.heal()
        caisson.let_pass(1)
        with contextlib.suppress(AssertionError):  # Then there is no verdict.
            caisson.wait_until(lambda: self.acknowledged() >= self.least, 20, "enough operations")
        self.stop.set()
        for thread in [*clients, promoter]:
            thread.join(60)
        return self.judge(promoter)

    def judge(self, promoter):
        """What is wrong."""
        for node in self.cluster.all():
            self.final_reads(node)
        operations = self.recorder.operations
        found = list(self.surprises)
        found += history.check_linearizable(operations)
        found += history.check_once(operations)
        for node in self.cluster.all():
            found += [f"node {node}: {one}" for one in
                      history.check_set(operations, {REPO: self.digests(node, operations)})]
        try:
            promoter.work.check()
            assert len(self.cluster.state_hashes()) == 1, "the state hashes differ"
        except (AssertionError, OSError) as error:
            found.append(str(error))
        return found

    def final_reads(self, node):
        client = Client(self, f"final-{node}")
        for tag in PLAIN_TAGS + FULL_TAGS:
            client.get(node, tag)

    def digests(self, node, operations):
        """Which of the digests that were ever put this node has."""
        client, there = Client(self, f"walk-{node}"), set()
        for digest in {one["digest"] for one in operations if one["op"] in ("put", "cas")}:
            if caisson.wait_until(lambda d=digest: client.has(node, d), 20,
                                  f"node {node} says whether it has {digest}") == "yes":
                there.add(digest)
        return there

    def close(self):
        self.stop.set()
        try:
            if self.cluster:
                self.cluster.close()  # This raises if a node has crashed.
        finally:
            for disk in self.disks.values():
                disk.close()
            if self.network:
                self.network.close()
            self.folder.cleanup()
            self.recorder.close()


def caisson_login(login):

    return "Basic " + base64.b64encode(":".join(login).encode()).decode()


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--faults", default="")
    parser.add_argument("--record")
    parser.add_argument("--least", type=int, default=200, help="operations for a verdict")
    parser.add_argument("--trust-status", action="store_true")
    parser.add_argument("--list", action="store_true")
    options = parser.parse_args()
    if options.list:
        print("\n".join(fault.__name__ for fault in faults.ALL))
        return 0
    unknown = set(filter(None, options.faults.split(","))) - {fault.__name__ for fault in faults.ALL}
    if unknown:
        parser.error(f"no such fault: {', '.join(sorted(unknown))} (--list)")
    run = Run(options.seed, [name for name in options.faults.split(",") if name], options.seconds,
              options.least, options.record, options.trust_status)
    print(f"seed {run.seed}: " + ", ".join(
        f"{fault.__name__} {seconds:.1f} s" for fault, seconds, _ in run.plan), flush=True)
    try:
        run.open()
        found = run.go()
        operations = run.recorder.operations
        ok = run.acknowledged()
        print(f"seed {run.seed}: {len(run.plan)} faults, {len(operations)} operations, {ok} ok, "
              f"longest write gap {history.longest_gap(operations):.2f} s, "
              f"{len(found)} findings", flush=True)
        for one in found[:20]:
            print(f"FOUND (seed {run.seed}): {one}", flush=True)
        if found:
            print(run.cluster.logs(40))
        return 1 if found else 0 if ok >= options.least else 2
    finally:
        run.close()


if __name__ == "__main__":
    try:
        sys.exit(main())
    except subprocess.TimeoutExpired as late:
        sys.exit(f"FOUND: {late}")
