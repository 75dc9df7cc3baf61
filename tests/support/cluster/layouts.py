"""Pushes content into clusters with zones and weights, and finds out where it is stored."""
import contextlib
import json
import os
import threading

import caisson
import command

SIZES = (1000, 100_000, 300_000, 2 << 20)
OCTETS = {"Content-Type": "application/octet-stream"}


def member(cluster, node, seen_from=None):
    return next(one for one in cluster.status(seen_from)["members"] if one["name"] == f"node-{node}")


def voters(cluster, seen_from=None):
    """Returns the numbers of the nodes that have a vote in the log."""
    return {int(one["name"].removeprefix("node-")) for one in cluster.status(seen_from)["members"]
            if one["role"] in ("leader", "follower")}


def update(cluster, node, *options, code=0, through=1):
    return command.run(cluster, "node", "update", f"node-{node}", *options, code=code, node=through)


def patch(cluster, node, labels, through=1, prefix=""):
    return cluster.call(through, f"/api/v1/{prefix}cluster/members/node-{node}", "PATCH", labels)


def holders(cluster, data):
    """Returns the nodes that have a file with this content."""
    name = caisson.digest_of(data).removeprefix("sha256:")
    return {node for node in range(1, cluster.nodes + 1)
            if (cluster.data_dir(node) / "blobs" / "sha256" / name[:2] / name).exists()}


def loggers(cluster, data):
    """Returns the nodes that have this content in the files of their log."""
    def has(path):
        with contextlib.suppress(FileNotFoundError):
            return path.is_file() and data in path.read_bytes()
        return False
    return {node for node in range(1, cluster.nodes + 1) if any(map(has, (cluster.data_dir(node) / "log").iterdir()))}


def zones_of(zones, nodes):
    """zones has one letter for each node."""
    return {zones[node - 1] for node in nodes}


def wait_placed(cluster, seen_from=1):
    def is_placed():
        status = cluster.status(seen_from)
        return status["misplaced"] == status["under_replicated"] == 0
    caisson.wait_until(is_placed, 60, "all content is on its nodes")


def push_whole(cluster, node, repository, data):
    """Returns the answer to a push in one request."""
    return cluster.call(node, f"/v2/{repository}/blobs/uploads/?digest={caisson.digest_of(data)}", "POST", data, OCTETS)


def push_chunks(cluster, node, repository, data):
    answer = cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"")
    for begin, end in ((0, len(data) // 2), (len(data) // 2, len(data))):
        caisson.expect(answer, 202)
        answer = cluster.call(node, answer.headers["Location"], "PATCH", data[begin:end],
                              {**OCTETS, "Content-Range": f"{begin}-{end - 1}"})
    caisson.expect(answer, 202)
    location = answer.headers["Location"]
    joint = "&" if "?" in location else "?"
    return cluster.call(node, f"{location}{joint}digest={caisson.digest_of(data)}", "PUT", b"")


def mount(cluster, node, repository, source, data):
    return cluster.call(node, f"/v2/{repository}/blobs/uploads/?mount={caisson.digest_of(data)}&from={source}", "POST",
                        b"")


def manifest_of(config, layer, padding=0):
    return json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST, "annotations": {"padding": "x" * padding},
        "config": {"mediaType": caisson.CONFIG, "digest": caisson.digest_of(config), "size": len(config)},
        "layers": [{"mediaType": caisson.LAYER, "digest": caisson.digest_of(layer), "size": len(layer)}]}).encode()


def assert_pulls(cluster, nodes, repository, layers):
    for i, data in enumerate(layers):
        answer = cluster.call(nodes[i % len(nodes)], f"/v2/{repository}/blobs/{caisson.digest_of(data)}")
        assert answer.status == 200 and answer.body == data, answer


class Load:
    """Pushes layers through these nodes in turn for the time of a `with` block. Any refusal fails the test, except
    503 with allows_503, which clients repeat."""

    def __init__(self, cluster, nodes, repository, allows_503=False):
        self.cluster, self.nodes, self.repository, self.allows_503 = cluster, nodes, repository, allows_503
        self.layers, self.failures, self.stop = [], [], threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.failures and not self.stop.wait(0.02):
            turn = len(self.layers)
            data = os.urandom(SIZES[turn % 3])
            try:
                self.cluster.push_blob(self.nodes[turn // 3 % len(self.nodes)], self.repository, data)
                self.layers.append(data)
            except (AssertionError, OSError) as failure:
                if not (self.allows_503 and isinstance(failure, caisson.Unavailable)):
                    self.failures.append(failure)

    def wait_for(self, more):
        goal = len(self.layers) + more
        caisson.wait_until(lambda: self.failures or len(self.layers) >= goal, 60, f"{more} more pushes")
        assert not self.failures

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, kind, *_):
        self.stop.set()
        self.thread.join()
        assert kind or not self.failures, self.failures


@contextlib.contextmanager
def configured(cluster, nodes, change):
    """Restarts the nodes with change(their configuration) for the time of the block."""
    before = {node: (cluster.dir / f"node-{node}.yaml").read_text() for node in nodes}

    def restart_with(texts):
        for node, text in texts.items():
            (cluster.dir / f"node-{node}.yaml").write_text(text)
            cluster.restart(node)
    try:
        restart_with({node: change(text) for node, text in before.items()})
        yield
    finally:
        restart_with(before)
