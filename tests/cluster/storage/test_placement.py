"""More nodes than copies: the holders of content while nodes join and leave under load, content that is never sent
twice, and proofs of copies."""
import json
import threading

import pytest

import caisson

COPIES = 3


def grow(cluster, nodes):
    """Adds nodes with empty directories, which join automatically."""
    last = cluster.nodes
    text = (cluster.dir / f"node-{last}.yaml").read_text()
    for i in range(last + 1, nodes + 1):
        mine = text.replace(f"node-{last}", f"node-{i}")
        for offset in (0, 100, 200):
            mine = mine.replace(f":{cluster.base_port + offset + last}\n",
                                f":{cluster.base_port + offset + i}\n")
        (cluster.dir / f"node-{i}.yaml").write_text(mine)
    conf = cluster.dir / "cluster.conf"
    conf.write_text(conf.read_text().replace(f"nodes={last}", f"nodes={nodes}"))
    cluster.nodes = nodes
    cluster.urls = [f"http://127.0.0.1:{cluster.base_port + i}" for i in range(1, nodes + 1)]
    cluster.start()


def blob_file(cluster, node, digest):
    name = digest.removeprefix("sha256:")
    return cluster.data_dir(node) / "blobs" / "sha256" / name[:2] / name


def on_disks(cluster, nodes, digest):
    return [i for i in nodes if blob_file(cluster, i, digest).exists()]


def is_settled(cluster, node=1):
    status = cluster.status(node)
    return status["under_replicated"] == 0 and status["misplaced"] == 0


class Load:
    """Pushes one image after the other through the given nodes."""

    def __init__(self, cluster, nodes):
        self.cluster, self.nodes = cluster, nodes
        self.pushed, self.refused = {}, 0
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        n = 0
        while not self.stop.is_set():
            n += 1
            node = self.nodes[n % len(self.nodes)]
            try:
                self.pushed[n] = self.cluster.push_image(node, "load/app", f"t{n}", f"load {n}")
            except (AssertionError, OSError):
                self.refused += 1
            self.stop.wait(0.05)

    def end(self):
        self.stop.set()
        self.thread.join()
        return self.pushed

    def blobs(self, n):
        config, layer, manifest = self.cluster.image(f"load {n}")
        return [caisson.digest_of(part) for part in (config, layer, manifest)]


@pytest.mark.long
def test_three_nodes_grow_to_five_and_shrink_back_under_load(fresh_cluster):
    cluster = fresh_cluster()
    load = Load(cluster, [1, 2, 3])
    try:
        caisson.wait_until(lambda: len(load.pushed) >= 20, 30, "some images")
        grow(cluster, 5)
        load.nodes = [1, 2, 3, 4, 5]
        before = dict(load.pushed)
        count = len(before)
        caisson.wait_until(lambda: len(load.pushed) >= count + 20, 30, "images through five nodes")

        # The content from before the new nodes joined is on exactly three of five.
        def is_placed():
            holders = [on_disks(cluster, range(1, 6), digest) for n in before for digest in load.blobs(n)]
            return all(len(nodes) == COPIES for nodes in holders) and len(set().union(*holders)) == 5
        caisson.wait_until(is_placed, 60, f"three copies of each\n{cluster.logs()}")
        # Nodes without it forward it, and keep nothing.
        for n, node in zip(before, (1, 2, 3, 4, 5)):
            for _ in range(2):
                for blob in load.blobs(n)[:2]:
                    answer = cluster.call(node, f"/v2/load/app/blobs/{blob}")
                    assert answer.status == 200 and caisson.digest_of(answer.body) == blob
        count = len(load.pushed)
        caisson.wait_until(lambda: len(load.pushed) >= count + 10, 30, "time to regret it")
        caisson.wait_until(is_placed, 60, "three copies of each again: more may have been on their way")
        # Two nodes are removed, one after the other, each once nothing depends on it.
        load.nodes = [1, 2, 3]
        for node in (5, 4):
            caisson.wait_until(
                lambda n=node: cluster.call(1, f"/api/v1/cluster/members/node-{n}",
                                            "DELETE").status == 202, 60, f"node {node} may go")
            caisson.wait_until(lambda n=node: f"node-{n}" not in
                               [m["name"] for m in cluster.status(1)["members"]], 20, "it is gone")
            cluster.wait_exit(node)
    finally:
        pushed = load.end()
    # On each node, because one may not know of the latest push yet.
    caisson.wait_until(lambda: all(is_settled(cluster, node) for node in (1, 2, 3)), 60,
                       f"whole again\n{cluster.logs()}")
    assert len(pushed) > 40, load.refused
    for n, digest in pushed.items():
        for node in (1, 2, 3):
            answer = cluster.call(node, f"/v2/load/app/manifests/t{n}")
            assert answer.status == 200 and caisson.digest_of(answer.body) == digest, (n, answer)
        for blob in load.blobs(n):
            assert on_disks(cluster, (1, 2, 3), blob) == [1, 2, 3], (n, blob)


def bytes_read_once_quiet(cluster):
    """Returns the bytes that each node has read, once that no longer changes: a node that fetched its copy may
    read it again."""
    last = [0, 0, 0]

    def check():
        nonlocal last
        before, last = last, [cluster.bytes_read(i) for i in (1, 2, 3)]
        is_quiet = all(now - then < 100_000 for now, then in zip(last, before))
        caisson.let_pass(0 if is_quiet else 1)
        return is_quiet and last
    return caisson.wait_until(check, 30, "nodes that read nothing")


def test_a_repeated_push_does_not_count_on_a_dead_holder(fresh_cluster):
    cluster = fresh_cluster()
    cluster.make_leader(1)
    assert cluster.call(1, "/api/v1/settings", "PUT", {"copies": 2, "write_quorum": 2}).status in (200, 204)

    def push_to_nodes_1_and_2(size):
        for attempt in range(50):
            data = caisson.random.Random(attempt).randbytes(size)
            digest = cluster.push_blob(1, "again/app", data)
            caisson.wait_until(lambda: is_settled(cluster) and len(on_disks(cluster, (1, 2, 3), digest)) == 2, 30,
                               "two copies")
            if on_disks(cluster, (1, 2, 3), digest) == [1, 2]:
                return data
        raise AssertionError("no layer was placed on nodes 1 and 2")

    layers = [push_to_nodes_1_and_2(size) for size in (300_000, 3_000_000)]
    cluster.kill(2)
    caisson.wait_until(lambda: not cluster.status(1)["can_lose_a_node"]["yes"], 30, "node 2 is missed")
    for data in layers:
        assert on_disks(cluster, (1, 3), cluster.push_blob(1, "again/app", data)) == [1, 3]


def test_known_content_goes_over_no_link(cluster):
    """A mount, and a push of existing content: nothing is sent to the other nodes."""
    size = 8 * 1024 * 1024
    data = caisson.random.Random("links").randbytes(size)
    before = [cluster.bytes_read(i) for i in (1, 2, 3)]
    digest = cluster.push_blob(1, "links/one", data)
    caisson.wait_until(lambda: len(on_disks(cluster, (1, 2, 3), digest)) == 3, 30, "three copies")
    first = [cluster.bytes_read(i) - old for i, old in zip((1, 2, 3), before)]
    # This counter notices a push. (A node that fetches its copy afterwards uses recv(2).)
    assert sum(read >= size for read in first) >= 2, first
    cluster.wait_copies()
    before = bytes_read_once_quiet(cluster)
    mounted = cluster.call(2, f"/v2/links/two/blobs/uploads/?mount={digest}&from=links/one", "POST",
                           b"")
    assert mounted.status == 201, mounted
    assert cluster.call(3, f"/v2/links/two/blobs/{digest}", "HEAD").status == 200
    again = [cluster.bytes_read(i) - old for i, old in zip((1, 2, 3), before)]
    assert max(again) < size / 4, again
    # A client that does not ask first sends its bytes to one node, which does not forward them.
    before = [cluster.bytes_read(i) for i in (2, 3)]
    assert cluster.push_blob(1, "links/three", data) == digest
    again = [cluster.bytes_read(i) - old for i, old in zip((2, 3), before)]
    assert max(again) < size / 4, again


def pipeline(nodes):
    return {"pipeline": "proven", "stages": [
        {"name": "dev", "repos": "proven-dev/*", "write": "open"},
        {"name": "prod", "repos": "proven-prod/*", "write": "promotion-only", "from": "dev",
         "gates": [{"id": "copies", "type": "replicated", "nodes": nodes, "verify": "rehash",
                    "verifiedWithin": "1h"}]}]}


@pytest.mark.long
def test_a_damaged_copy_does_not_pass_for_proven(cluster, run):
    digest = cluster.push_image(1, "proven-dev/web", "1.0", "proven")
    config, layer, manifest = cluster.image("proven")
    layer = caisson.digest_of(layer)
    assert cluster.call(1, "/api/v1/pipelines/proven", "PUT", pipeline(3)).status in (200, 201)
    cluster.wait_copies()
    path = blob_file(cluster, 2, layer)
    content = bytearray(path.read_bytes())
    content[100] ^= 1
    path.write_bytes(content)

    def promote():
        return cluster.call(1, "/api/v1/promotions", "POST",
                            {"pipeline": "proven", "to": "prod", "reason": "CHG-1",
                             "items": [{"repo": "proven-dev/web", "tag": "1.0"}]})

    def verify(*options):
        return run("image", "verify", "--copies", "3", *options, "--server", cluster.url(3), "--user",
                   "admin", f"proven-dev/web@{digest}",
                   env={"CAISSON_PASSWORD": cluster.admin[1], "PATH": "/usr/bin"}, timeout=60)

    waits = promote()
    assert waits.status == 202 and "REPLICAS_UNPROVEN" in waits.body.decode(), waits
    damaged = verify()
    assert damaged.returncode == 1 and layer in damaged.stdout, damaged
    assert f"node-2: 2 blobs, {len(config) + len(manifest)} B are good" in damaged.stdout
    # Two of three copies are good, and the gate requires three. Until it is repaired, the third is missing.
    shown = cluster.call(1, f"/api/v1/promotions/{waits.json()['id']}")
    assert "REPLICAS_UNPROVEN" in shown.body.decode() or "REPLICAS_MISSING" in shown.body.decode(), shown
    caisson.wait_until(lambda: path.exists() and caisson.digest_of(path.read_bytes()) == layer, 30,
                       "the copy is replaced")
    cluster.wait_copies()
    proven = verify("-o", "json")
    assert proven.returncode == 0, proven
    proof = json.loads(proven.stdout)
    assert proof["copies"] == 3 and proof["waiting"] == []
    assert len({s["root"] for s in proof["statements"]}) == 1
    caisson.wait_until(
        lambda: cluster.call(1, "/v2/proven-prod/web/manifests/1.0").status == 200, 20,
        "the promotion goes on by itself")


@pytest.mark.long
def test_a_dead_node_goes_where_a_repository_has_two_copies(fresh_cluster):
    """Its repositories need fewer copies than others, which is no reason to keep the node forever."""
    cluster = fresh_cluster(nodes=4)
    setting = {"repositories": "scratch/**", "copies": 2, "write_quorum": 2}
    assert cluster.call(1, "/api/v1/settings", "PUT", setting).status == 200
    digests = [cluster.push_blob(1, "scratch/app", b"scratch %d" % i) for i in range(8)]
    caisson.wait_until(lambda: is_settled(cluster), 30, "two copies of each")
    held = {node: [d for d in digests if on_disks(cluster, [node], d)] for node in (1, 2, 3, 4)}
    dead = max(held, key=lambda node: len(held[node]))
    alive = next(node for node in held if node != dead)
    cluster.kill(dead)
    caisson.wait_until(lambda: cluster.call(alive, f"/api/v1/cluster/members/node-{dead}",
                                            "DELETE").status == 202, 20, "it may go")
    caisson.wait_until(lambda: is_settled(cluster, alive), 30, "two copies again")
    for digest in digests:
        assert cluster.call(alive, f"/v2/scratch/app/blobs/{digest}").status == 200
