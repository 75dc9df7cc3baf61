"""Nodes whose addresses change. With names nobody has to do anything, even if all of them change at once; a node with
an IP address of its own is found at the new one when its configuration says so."""
import re

import pytest

import caisson
import harness
import names
import network

pytestmark = pytest.mark.long
needs_networks = pytest.mark.skipif(bool(network.lacks()), reason=network.lacks() or "-")


class Named(harness.Nodes):
    """Each node has a network of its own, and the others know it by its name only."""

    def __init__(self, nodes=3, **named):
        self.moved = {}  # node -> its present IP address, if that is not the first one
        self.names = None
        self.net = network.Network(nodes)
        try:
            super().__init__(nodes, network=self.net, **named)
        except BaseException:
            self.net.close()
            raise

    def host(self, node):
        return self.moved.get(node) or self.network.host(node)

    def name(self, node):
        return f"node-{node}.test"

    def port(self, node, offset):
        return self.base_port + offset + node

    def address(self, node, offset):
        return f"{self.name(node) if offset else self.host(node)}:{self.port(node, offset)}"

    def listeners(self, node):
        return [f"0.0.0.0:{self.port(node, offset)}" for offset in (0, 100, 200)]

    def flags(self, node):
        clients, log, content = self.listeners(node)
        return ["--address", self.name(node), "--listen", clients, "--raft-listen", log, "--data-listen", content]

    def in_place(self, node):
        return super().in_place(node) + self.names.inside()

    def write_config(self, node, extra):
        clients, log, content = self.listeners(node)
        super().write_config(node, extra)
        path = self.dir / f"node-{node}.yaml"
        text = path.read_text()
        for key, value in (("listen", clients), ("raft_listen", log), ("data_listen", content)):
            text = re.sub(rf"^{key}: .*$", f"{key}: {value}", text, flags=re.M)
        path.write_text(f"address: {self.name(node)}\n{text}")

    def create(self, extra):
        self.names = names.Names(self.dir)
        self.tell_names()
        super().create(extra)

    def tell_names(self):
        self.names.lead_to({self.name(node): self.host(node) for node in self.all()})

    def take_address(self, node, number):
        """The machine gets another IP address, whether the node runs or not."""
        new = str(self.network.net[number])
        harness.command(*self.network.inside(node), "sh", "-c", f"ip addr del {self.host(node)}/24 dev eth0 && "
                                                                f"ip addr add {new}/24 dev eth0")
        self.moved[node] = new
        self.urls[node - 1] = f"http://{self.address(node, 0)}"

    def release(self):
        super().release()
        self.net.close()


@pytest.fixture(name="named")
def make_named():
    made = []

    def make(**arguments):
        made.append(Named(**arguments))
        return made[-1]

    yield make
    for one in made:
        one.close()


def pull(cluster, node, tag, digest):
    """True; Unavailable: the node has not found the others yet."""
    answer = cluster.call(node, f"/v2/dev/app/manifests/{tag}", headers={"Accept": caisson.MANIFEST})
    caisson.expect(answer, 200)
    assert answer.headers["Docker-Content-Digest"] == digest, answer
    layer = answer.json()["layers"][0]["digest"]
    answer = cluster.call(node, f"/v2/dev/app/blobs/{layer}")
    caisson.expect(answer, 200)  # Its own copy may not have arrived before it lost its address.
    assert caisson.digest_of(answer.body) == layer
    return True


def push_with(cluster, node, other, tag):
    """A push while only these two run needs both disks, so that content goes to where the other one is."""
    third = next(i for i in cluster.all() if i not in (node, other))
    cluster.kill(third)
    caisson.wait_until(lambda: cluster.push_image(node, "dev/app", tag, tag), 60, f"a push\n{cluster.logs()}")
    digest = caisson.digest_of(cluster.image(tag)[2])
    pull(cluster, other, tag, digest)
    cluster.launch(third)
    caisson.wait_until(cluster.is_whole, 60, f"all three\n{cluster.logs()}")
    return digest


@needs_networks
def test_addresses__a_machine_gets_another_one_while_its_node_runs(named):
    cluster = named()
    first = cluster.push_image(1, "dev/app", "first", "first")
    config = (cluster.dir / "node-2.yaml").read_text()
    for number in (102, 103):
        cluster.take_address(2, number)
        cluster.tell_names()
        # It counts as whole until somebody misses the node.
        caisson.wait_until(lambda: pull(cluster, 2, "first", first) and cluster.is_whole(), 30,
                           f"node 2 at {cluster.host(2)}\n{cluster.logs()}")
    push_with(cluster, 1, 2, "second")
    push_with(cluster, 2, 3, "third")
    assert (cluster.dir / "node-2.yaml").read_text() == config


@needs_networks
def test_addresses__all_of_them_change_at_once(named):
    """After a power cut, with new leases for all machines."""
    cluster = named()
    digest = cluster.push_image(3, "dev/app", "first", "first")
    for node in cluster.all():
        cluster.kill(node)
        cluster.take_address(node, 110 + node)
    cluster.tell_names()
    cluster.start()
    for node in cluster.all():
        pull(cluster, node, "first", digest)
    push_with(cluster, 3, 1, "second")


@needs_networks
def test_addresses__a_cluster_outlives_its_name_server(named):
    cluster = named()
    cluster.names.lead_to({})
    caisson.let_pass(7)  # By then each node would have asked again.
    follower = next(node for node in cluster.all() if node != cluster.leader())
    cluster.pause(follower)
    caisson.let_pass(5)  # Links to it are given up, and opened again.
    cluster.resume(follower)
    caisson.wait_until(cluster.is_whole, 60, f"all three without names\n{cluster.logs()}")
    digest = cluster.push_image(1, "dev/app", "first", "first")
    for node in cluster.all():
        pull(cluster, node, "first", digest)


def moves_of(cluster, node):
    """Where this node has learned that others moved to."""
    return re.findall(r"moved from \S+ to ([\d.]+:\d+)", cluster.log(node))


def listen_at(cluster, node, host):
    """Restart the node with its listeners for the others at this host; wait until the others know."""
    path = cluster.dir / f"node-{node}.yaml"
    assert cluster.stop(node) == 0
    path.write_text(re.sub(r"^((?:raft|data)_listen: )[\d.]+:", rf"\g<1>{host}:", path.read_text(), flags=re.M))
    cluster.launch(node)
    cluster.wait_answering(node)
    place = f"{host}:{cluster.base_port + 100 + node}"
    others = [other for other in cluster.all() if other != node]
    caisson.wait_until(lambda: all(place in moves_of(cluster, other) for other in others), 60,
                       f"the others know {place}\n{cluster.logs()}")
    caisson.wait_until(cluster.is_whole, 60, f"all three\n{cluster.logs()}")


def test_addresses__a_node_that_listens_elsewhere_is_found(nodes):
    """No command and no copying: the configuration is all that changes."""
    cluster = nodes(3)
    digest = cluster.push_image(1, "dev/app", "first", "first")
    identity = cluster.data_dir(3) / "node.json"
    before = identity.read_text()
    for host in ("127.0.0.3", "127.0.0.1"):
        listen_at(cluster, 3, host)
        pull(cluster, 3, "first", digest)
        push_with(cluster, 1, 3, f"at-{host}")
    assert identity.read_text() == before


def test_addresses__all_moved_and_then_the_power_fails(nodes):
    """The log still has the addresses at which the nodes joined, and nobody listens there any more."""
    cluster = nodes(3)
    digest = cluster.push_image(1, "dev/app", "first", "first")
    for node in cluster.all():
        before = cluster.status(node)["node"]["applied_index"]
        listen_at(cluster, node, f"127.0.0.{10 + node}")
    caisson.wait_until(lambda: any(cluster.status(node)["node"]["snapshot_index"] > before for node in cluster.all()),
                       60, f"a snapshot with all addresses\n{cluster.logs()}")
    for node in cluster.all():
        cluster.kill(node)
    cluster.start()
    for node in cluster.all():
        pull(cluster, node, "first", digest)


def stop_and_move_all(cluster):
    for node in cluster.all():
        cluster.kill(node)
    for node in cluster.all():
        path = cluster.dir / f"node-{node}.yaml"
        text = re.sub(r"^((?:raft|data)_listen: )[\d.]+:", rf"\g<1>127.0.0.{20 + node}:", path.read_text(), flags=re.M)
        for other in cluster.all():
            content = cluster.base_port + 200 + other
            text = text.replace(f"- 127.0.0.1:{content}", f"- 127.0.0.{20 + other}:{content}")
        path.write_text(text)


def test_addresses__all_change_at_once_by_configuration(nodes):
    """A cluster that moves to another network: the nodes find each other by join.peers."""
    cluster = nodes(3)
    digest = cluster.push_image(1, "dev/app", "first", "first")
    stop_and_move_all(cluster)
    cluster.start()
    for node in cluster.all():
        pull(cluster, node, "first", digest)
    push_with(cluster, 2, 3, "second")


def test_addresses__the_last_to_move_finds_a_follower_first(nodes):
    """With that follower it has a majority, but the leader knows only its old address: it has to go on looking."""
    cluster = nodes(3)
    digest = cluster.push_image(1, "dev/app", "first", "first")
    stop_and_move_all(cluster)
    cluster.launch(1)
    cluster.launch(3)
    cluster.wait_ready([1, 3])

    def hand_over():
        cluster.call(1, "/api/v1/cluster/leader", "POST", {"member": "node-3"})
        return cluster.leader() == 3

    caisson.wait_until(hand_over, 30, "node 3 leads")
    caisson.let_pass(3)  # Their own last attempts to find node 2 fail.
    path = cluster.dir / "node-2.yaml"  # Hosts without a node come between those of follower and leader.
    empty = "".join(f"    - 127.0.0.{host}:{cluster.base_port + 203}\n" for host in (31, 32, 33))
    path.write_text(path.read_text().replace("    - 127.0.0.23:", empty + "    - 127.0.0.23:"))
    cluster.launch(2)
    cluster.wait_ready([2], 20)
    pull(cluster, 2, "first", digest)
