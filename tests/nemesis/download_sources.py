"""The three sources from which a node gets a layer that it lacks, each behind faulty links, and a client."""
import base64
import contextlib
import dataclasses
import http.client
import itertools
import random

import pytest

import buckets
import caisson
import cold_content
import disks
import harness
from faulty_link import Links
from upstream import Upstream

MIB = 1 << 20
MARK = 40 * MIB
NODES = (1, 2, 3)
seeds = itertools.count()


@dataclasses.dataclass
class Layer:
    data: bytes
    path: str
    askers: tuple = NODES  # The nodes that have no copy.

    @property
    def digest(self):
        return caisson.digest_of(self.data)


def flipped(data):
    """One wrong bit in every 64 KiB."""
    wrong = bytearray(data)
    wrong[::65536] = bytes(byte ^ 1 for byte in data[::65536])
    return bytes(wrong)


class Source(contextlib.ExitStack):
    """Three nodes with small disks. Subclasses add layer(size), and lies(layer), which returns whether it can still
    be pulled."""
    extra = ""

    def __init__(self):
        super().__init__()
        self.links = self.enter_context(contextlib.closing(Links()))

    def start(self):
        self.disks = {node: self.enter_context(disks.Disk(640)) for node in NODES}
        self.cluster = self.enter_context(contextlib.closing(self.make_nodes(
            places={node: disk.path for node, disk in self.disks.items()},
            extra=f"free_space_mark: {MARK}\nlog_segment_size: 4MiB\nscrub_rate: 0\n{self.extra}")))

    def make_nodes(self, **options):
        return harness.Nodes(**options)

    def cut_off(self, node, _layer):
        self.links.refuse(self.cluster.pid(node))

    def heal(self):
        self.links.heal()
        for disk in self.disks.values():
            disk.free()

    def wait_for_room(self):
        """Nodes learn that another disk has room again from that node's next report."""
        def takes_push(node):
            data = random.randbytes(16)
            path = f"/v2/probe/blobs/uploads/?digest={caisson.digest_of(data)}"
            return self.cluster.call(node, path, "POST", data).status == 201
        caisson.wait_until(lambda: all(map(takes_push, NODES)), 30, "all nodes accept pushes")


class Member(Source):
    """Two of the nodes have each layer. All reach each other through the links."""
    extra = "address: 127.0.0.2\n"
    turns = itertools.count()

    def start(self):
        super().start()
        caisson.wait_until(lambda: all(member["address"].startswith("127.0.0.2:") for node in NODES
                                       for member in self.cluster.status(node)["members"]), 30, "all have moved")
        buckets.must(self.cluster, "replication", "update", "--copies", "2")

    def make_nodes(self, **options):
        links = self.links

        class Relayed(harness.Nodes):
            def create(self, extra):
                for node, offset in itertools.product(NODES, (100, 200)):
                    port = self.base_port + offset + node
                    links.add(port, ("127.0.0.2", port), is_faulty=offset == 200)
                super().create(extra)
        return Relayed(**options)

    def file(self, node, layer):
        return self.cluster.data_dir(node) / "blobs" / "sha256" / layer.digest[7:9] / layer.digest[7:]

    def layer(self, size):
        data = random.Random(next(seeds)).randbytes(size)
        layer = Layer(data, f"/v2/app/blobs/{self.cluster.push_blob(1, 'app', data)}")

        def find_askers():
            record = cold_content.record(self.cluster, layer.digest)
            askers = tuple(node for node in NODES if not self.file(node, layer).exists())
            # While a copy moves to its designated node, that node would get the layer without a client.
            return record["is_complete"] and len(record["holders"]) == 2 and len(askers) == 1 and askers
        layer.askers = caisson.wait_until(find_askers, 60, "two nodes have the layer")
        return layer

    def holders(self, layer):
        return [node for node in NODES if node not in layer.askers]

    def cut_off(self, node, layer):
        """The nodes' random IDs decide which holder is asked first, so the holders take turns."""
        holder = self.holders(layer)[next(self.turns) % 2]
        self.links.refuse(self.cluster.pid(node), self.cluster.base_port + 200 + holder)

    def lies(self, layer):
        self.file(self.holders(layer)[0], layer).write_bytes(flipped(layer.data))
        return True


class Remote(Source):
    extra = "remote_networks: [127.0.0.1]\n"

    def start(self):
        super().start()
        self.hub = self.enter_context(Upstream())
        port = self.links.add(int(self.hub.url.rsplit(":", 1)[1]))
        buckets.must(self.cluster, "remote", "create", "hub", "--upstream", f"http://127.0.0.1:{port}")

    def layer(self, size, repository="app", data=None):
        seed = next(seeds)
        data = data or random.Random(seed).randbytes(size)
        self.hub.push(repository, f"v{seed}", [data])
        for node in NODES:
            caisson.wait_until(
                lambda n=node: self.cluster.call(n, f"/v2/hub/{repository}/manifests/v{seed}").status == 200, 30,
                "the manifest")
        return Layer(data, f"/v2/hub/{repository}/blobs/{caisson.digest_of(data)}")

    def lies(self, layer):
        self.hub.repository("app").blobs[layer.digest] = flipped(layer.data)
        return False


class Bucket(Source):
    def start(self):
        try:
            server = self.enter_context(buckets.Garage())
        except buckets.conda_tool.CannotRun as why:
            pytest.skip(str(why))
        self.bucket = self.enter_context(buckets.Bucket(server))
        self.bucket.arguments[2] = f"http://127.0.0.1:{self.links.add(self.bucket.proxy.server_port)}"
        self.extra = self.bucket.node_keys
        super().start()
        self.site = cold_content.Site(self.cluster, self.bucket)

    def layer(self, size):
        blob = self.site.cold(next(seeds), size)
        return Layer(blob.data, blob.path)

    def lies(self, layer):
        key, = self.bucket.objects(layer.digest)
        self.bucket.put(key, flipped(layer.data))
        return False


def request(cluster, node, path, first=None, last=""):
    """Sends a GET, and returns the connection."""
    connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + node, timeout=60 * caisson.BUSY)
    headers = {"Authorization": "Basic " + base64.b64encode(":".join(cluster.admin).encode()).decode()}
    connection.request("GET", path, headers=headers | ({} if first is None else {"Range": f"bytes={first}-{last}"}))
    return connection


def get(cluster, node, layer, first=None, last=""):
    """Returns True for a complete answer, which must be right, the Answer for a refusal, and None if it was cut."""
    try:
        with contextlib.closing(request(cluster, node, layer.path, first, last)) as connection:
            response = connection.getresponse()
            answer = caisson.Answer(response.status, response.headers, response.read())
    except (ConnectionError, http.client.HTTPException):
        return None
    if answer.status >= 300:
        return answer
    is_right = answer.body == layer.data[first or 0:len(layer.data) if last == "" else last + 1]
    assert is_right, f"node {node} has sent wrong bytes for {first}-{last}"
    return True
