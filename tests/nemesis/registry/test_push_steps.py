"""A node dies at each step of a push, from the POST to the manifest's 201: the node that the client
speaks to, one that gets a copy, or the leader. What was acknowledged is there at the others, what was
not is pushed again as if nothing had been. CAISSON_FAILPOINTS_ALL=1: every step at every role; without
it, a few that CAISSON_SEED chooses."""
import contextlib
import itertools
import json
import os
import random

import pytest

import caisson
import harness

pytestmark = pytest.mark.long
MIB = 1 << 20
ROLES = ("receiver", "holder", "leader")
STEPS = ("upload.", "blob.", "copies.", "copy.", "propose.", "log.before_write", "log.before_sync",
         "log.after_sync", "acknowledge.", "catalog.before_commit", "catalog.after_commit",
         "manifest.")
FIRED = "\nfailpoint "  # What a node's log says then.
SAMPLE = int(os.environ.get("CAISSON_FAILPOINTS_SAMPLE", "4"))
SEED = int(os.environ.get("CAISSON_SEED", "52021"))


def steps():
    """(failpoint, role): all, or some."""
    names = [name for name in harness.failpoints()
             if name.startswith(STEPS) and name not in ("upload.before_remove", "blob.sync",
                                                        "blob.directory_sync", "log.sync")]
    every = list(itertools.product(names, ROLES))
    if os.environ.get("CAISSON_FAILPOINTS_ALL") == "1":
        return every
    return random.Random(SEED).sample(every, SAMPLE)


class Push:
    """One image, pushed by a client that goes on to the next node when one does not answer well."""

    def __init__(self, cluster, name):
        self.cluster = cluster
        self.repository = f"steps/{name}"
        self.config, small, _ = cluster.image(name)
        large = random.Random(name).randbytes(2 * MIB + 77)
        self.layers = [small, large]
        self.manifest = json.dumps({
            "schemaVersion": 2, "mediaType": caisson.MANIFEST,
            "config": {"mediaType": caisson.CONFIG, "digest": caisson.digest_of(self.config),
                       "size": len(self.config)},
            "layers": [{"mediaType": caisson.LAYER, "digest": caisson.digest_of(layer),
                        "size": len(layer)} for layer in self.layers]}).encode()
        self.acknowledged = {}  # digest -> bytes

    def blob(self, node, data):
        """POST, two PATCHes and a PUT."""
        start = self.cluster.call(node, f"/v2/{self.repository}/blobs/uploads/", "POST", b"")
        place, half = start.headers.get("Location", ""), len(data) // 2
        for piece in (data[:half], data[half:]):
            answer = start.status == 202 and self.cluster.call(node, place, "PATCH", piece)
            if not answer or answer.status != 202:
                return False
        digest = caisson.digest_of(data)
        return self.cluster.call(node, f"{place}?digest={digest}", "PUT", b"").status == 201

    def step(self, node, data, push):
        with contextlib.suppress(OSError):
            if push(node, data):
                self.acknowledged[caisson.digest_of(data)] = data
                return True
        return False

    def put_manifest(self, node, data):
        return self.cluster.put_manifest(node, self.repository, "v1", data).status == 201

    def run(self, first):
        """All of it; each part is tried at the next node until it is acknowledged."""
        for data in (self.config, *self.layers, self.manifest):
            push = self.put_manifest if data is self.manifest else self.blob
            nodes = itertools.cycle((first, first % 3 + 1, (first + 1) % 3 + 1))
            caisson.wait_until(lambda: self.step(next(nodes), data, push), 60,
                               f"a push that nothing stops\n{self.cluster.logs()}")

    def check(self, nodes):
        for node in nodes:
            for digest, data in self.acknowledged.items():
                kind = "manifests" if data is self.manifest else "blobs"
                answer = self.cluster.call(node, f"/v2/{self.repository}/{kind}/{digest}")
                assert answer.status == 200 and answer.body == data, (node, digest, answer)


def test_failpoint__a_push_survives_a_death_at_each_step(nodes):
    cluster = nodes(binary=harness.DEBUG)
    died = []
    chosen = steps()
    print(f"CAISSON_SEED={SEED}: {chosen}")
    for number, (name, role) in enumerate(chosen):
        leader = cluster.leader()
        receiver = leader if role == "leader" else leader % 3 + 1
        victim = receiver if role != "holder" else receiver % 3 + 1
        fired = cluster.log(victim).count(FIRED)
        cluster.arm(victim, f"{name} kill")
        push = Push(cluster, f"{number}-{SEED}")
        push.run(receiver)
        cluster.arm(victim)
        caisson.let_pass(0.2)  # From then on no point is fired any more; who said that it dies, does.
        if cluster.log(victim).count(FIRED) > fired:
            cluster.wait_exit(victim)
        up = [node for node in cluster.all() if cluster.is_up(node)]
        assert len(up) >= 2, cluster.logs()
        push.check(up)
        if victim not in up:
            died.append((name, role))
            cluster.launch(victim)
            cluster.wait_answering(victim)
            cluster.wait_voters()
            push.check([victim])
    print(f"died at {len(died)} of {len(chosen)} steps; not reached there: "
          f"{sorted(set(chosen) - set(died))}")
    assert died
    assert len(cluster.state_hashes()) == 1


def test_killed_and_wiped_right_after_the_201(nodes):
    """I-1: the node that answered is gone with its disk in the same moment."""
    cluster = nodes()
    for node in cluster.all():
        push = Push(cluster, f"wiped-{node}")
        push.run(node)
        cluster.kill(node)
        cluster.wipe(node)
        others = [other for other in cluster.all() if other != node]
        caisson.wait_until(lambda: cluster.is_ready(others[0]) and cluster.is_ready(others[1]), 30,
                           f"a leader among {others}\n{cluster.logs()}")
        push.check(others)
        cluster.launch(node)
        cluster.wait_answering(node)
        cluster.wait_voters()
        cluster.wait_copies(seconds=60)
        push.check([node])
