"""What all actors share: the cluster, a client that outlasts faults, the trace and the findings."""
import collections
import contextlib
import json
import random
import subprocess
import threading
import time
import traceback

import caisson
import command

NODES = (1, 2, 3)
LEASE = 6  # Seconds for which content stays that nothing refers to.
PATIENCE = 60 * caisson.BUSY  # Seconds until a cluster must answer again.
ACCEPT = {"Accept": f"{caisson.MANIFEST}, {caisson.INDEX}"}


class World:
    def __init__(self, cluster, bucket, seed):
        self.cluster, self.bucket, self.seed = cluster, bucket, seed  # The bucket may be None.
        self.actors, self.findings = [], []
        self.counts, self.n_faults = collections.Counter(), 0
        self.down = set()  # Nodes that clients have given up on.
        self.is_over = threading.Event()
        self.is_day = threading.Event()  # At night the actors rest, so that repair can come to an end.
        self.is_day.set()
        self.began = time.monotonic()
        self.node_dice = self.random("nodes")
        self.images = {}  # All that were made, by digest.
        self.mounts = {}  # By the digest of a blob: a repository that had it.
        self.exits = contextlib.ExitStack()
        self.trace = self.exits.enter_context(open(cluster.dir / "trace", "w", buffering=1, encoding="utf-8"))

    def close(self):
        self.is_over.set()
        self.exits.close()

    def random(self, name):
        return random.Random(f"{self.seed}/{name}")

    def say(self, *words):
        now = time.time()
        print(time.strftime("%H:%M:%S", time.gmtime(now)) + f"{now % 1:.3f}"[1:], threading.current_thread().name,
              *words, file=self.trace)

    def guarded(self, function, *arguments):
        """Calls the function. A failed assertion is a finding, and ends the week."""
        try:
            function(*arguments)
        except Exception:
            self.findings.append(f"{threading.current_thread().name}: {traceback.format_exc(limit=-4)}")
            self.say("FINDING", self.findings[-1])
            self.is_over.set()
            self.is_day.set()

    def some_node(self):
        return self.node_dice.choice([node for node in NODES if node not in self.down])

    def ask(self, method, path, body=None, headers=None, node=None, auth=True, patience=PATIENCE):
        """Repeats a request, at any node unless one is named, until the answer is definite or the patience ends (then
        it may be 5xx, or 0 for none). Its is_repeated says that an earlier attempt may have taken effect."""
        end, is_repeated = time.monotonic() + patience, False
        while True:
            at = node or self.some_node()
            try:
                answer = self.cluster.call(at, path, method, body, {**ACCEPT, **(headers or {})}, auth)
            except OSError as error:
                answer = caisson.Answer(0, {}, repr(error).encode())
            answer.is_repeated = is_repeated
            if method not in ("GET", "HEAD") or answer.status != 200:
                self.say(at, method, path, body if isinstance(body, dict) else "", answer.status,
                         "" if 200 <= answer.status < 300 else answer.body[:300])
            if 0 < answer.status < 500 and answer.status != 429 or time.monotonic() >= end:
                return answer
            is_repeated = True
            time.sleep(0.3)

    def api(self, method, path, body=None, node=None, if_repeated=()):
        """Returns the document of a request that must succeed. if_repeated: statuses that mean "done already"."""
        answer = self.ask(method, "/api/v1/" + path, body, node=node)
        if answer.is_repeated and answer.status in if_repeated:
            return None
        assert 200 <= answer.status < 300, (method, path, body, answer)
        return answer.json() if answer.body else None

    def try_cli(self, *arguments):
        done = subprocess.run([caisson.BINARY, *map(str, arguments)], capture_output=True, text=True, check=False,
                              env=command.environment(self.cluster, node=self.some_node()), timeout=2 * PATIENCE)
        self.say("caisson", *arguments, "->", done.returncode, (done.stdout + done.stderr)[-400:])
        return done

    def cli(self, *arguments, codes=(0,)):
        """Repeats a command until it exits with one of these codes; returns its output."""
        end = time.monotonic() + PATIENCE
        while (done := self.try_cli(*arguments)).returncode not in codes:
            assert time.monotonic() < end, done
            time.sleep(1)
        return done.stdout

    def file(self, name, *documents):
        """Writes YAML documents into the cluster's directory; returns the path."""
        path = self.cluster.dir / name
        path.parent.mkdir(exist_ok=True)
        path.write_text("\n---\n".join(map(json.dumps, documents)))
        return path
