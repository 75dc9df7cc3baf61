"""Stops and starts nodes while clients write, and checks that no acknowledged write is lost."""
import re
import threading
import time

import caisson

WRITERS = 4


class Load:
    """Writers that push manifests under unique tags through every node, and record the results.
    Each tag is acknowledged at most once."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.stop = threading.Event()
        self.lock = threading.Lock()
        self.acknowledged = {}  # tag -> digest
        self.times = []         # (begin, acknowledged), monotonic, for each write
        self.threads = [threading.Thread(target=self.write, args=[i], daemon=True)
                        for i in range(WRITERS)]
        for seed in range(3):
            for blob in cluster.image(seed)[:2]:
                cluster.push_blob(1, "kills/app", blob)
        for thread in self.threads:
            thread.start()

    def write(self, writer):
        number = 0
        while not self.stop.is_set():
            number += 1
            manifest = self.cluster.image(number % 3)[2]
            tag = f"w{writer}-{number}"
            # Clients switch to another node if one does not answer.
            node = (writer + number) % self.cluster.nodes + 1
            begun = time.monotonic()
            try:
                answer = self.cluster.call(node, f"/v2/kills/app/manifests/{tag}", "PUT", manifest,
                                           {"Content-Type": caisson.MANIFEST}, timeout=5)
            except OSError:
                time.sleep(0.01)
                continue
            if answer.status == 201:
                with self.lock:
                    self.acknowledged[tag] = caisson.digest_of(manifest)
                    self.times.append((begun, time.monotonic()))

    def next_after(self, moment):
        """Returns when the first write that began after the moment was acknowledged: earlier
        answers of the dead leader do not count."""
        with self.lock:
            return min((end for begun, end in self.times if begun > moment), default=None)

    def end(self):
        self.stop.set()
        for thread in self.threads:
            thread.join(40)


def lost_writes(cluster, acknowledged):
    """Returns (node, tag) of every acknowledged write that a node lacks or has in another
    version."""
    lost = []
    for node in range(1, cluster.nodes + 1):
        for tag, digest in acknowledged.items():
            answer = cluster.call(node, f"/v2/kills/app/manifests/{tag}", "HEAD",
                                  headers={"Accept": caisson.MANIFEST})
            if answer.status != 200 or answer.headers["Docker-Content-Digest"] != digest:
                lost.append((node, tag))
    return lost


def hands_over(cluster, node, since):
    """Checks that the node stopped, and that a leader handed over first. The leader may change
    at any time."""
    before, _, _ = cluster.log(node).rpartition("log closed at")
    roles = re.findall(r"term \d+: (this node is the leader|following|no leader)", before)
    return "transferring leadership" in before[since:] or roles[-1] != "this node is the leader"


def default_stop_seconds():
    """Returns the sum of the defaults of notice_seconds and drain_seconds."""
    keys = (caisson.ROOT / "node/core/config_keys.def").read_text()
    return sum(int(re.search(rf'KEY\("{key}".*initial = "(\d+)"', keys)[1])
               for key in ("notice_seconds", "drain_seconds"))
