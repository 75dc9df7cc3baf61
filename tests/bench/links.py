"""The question `links` of scripts/bench: one layer is pushed over links of 1 Gbit/s, directly and through HAProxy."""
import contextlib
import itertools
import pathlib
import ssl
import tempfile

import against
import balancer
import beside
import docker_push
import network
import peers
import rivals

NODES, CLIENT, PEER = (1, 2, 3), 4, 5  # Numbers on the network, as in beside.py and peers.py.
BALANCER = 6  # Its link is not limited, as in release_site.py.
LINK_ALONE = "the link alone"
SPEED_AIM = 0.83


class Pushes:
    """Pushes from the client's machine. prepare() makes the next layer."""

    def __init__(self, options, net):
        self.net, self.size, self.layer = net, beside.MB * (1 if options.quick else 100), None
        self.traffic = {}  # For the name of each kind of push: the bytes on the network for each byte, in each round.

    def prepare(self):
        self.layer = docker_push.fresh(self.size)

    def received_bytes(self):
        """What the switch has delivered to the nodes and the client, including the packets' headers."""
        return sum(int(pathlib.Path(f"/sys/class/net/{self.net.name}v{machine}/statistics/tx_bytes").read_text())
                   for machine in (*NODES, CLIENT))

    def push(self, kind, address, trust=None, post_address=None):
        """Returns the seconds."""
        with self.net.entered(CLIENT), docker_push.Client(address, trust=trust) as client, \
                docker_push.Client(post_address) if post_address else contextlib.nullcontext() as post_at:
            before = self.received_bytes()
            seconds = client.push(*self.layer, post_at)
            self.traffic.setdefault(kind, []).append((self.received_bytes() - before) / self.size)
        return seconds


def rows_of_speed(options, answer, pushes, servers, push, suffix):
    contenders = {server.name: (lambda _, server=server: push(server), server) for server in servers}
    contenders[LINK_ALONE] = (lambda _: beside.send_bare(pushes.net, pushes.layer[0]), None)
    found, work = beside.by_turns(options, contenders, pushes.prepare), f"push of 100 MB on links of 1 Gbit/s{suffix}"
    answer.compared(work, found, servers[0].name, servers[1].name, limits=[LINK_ALONE])
    answer.compared(work, found, servers[0].name, LINK_ALONE, SPEED_AIM)


def row_of_bytes(options, answer, pushes, kind):
    rounds = pushes.traffic[kind][-options.turns:]
    answer.alone(f"bytes on the network before the 201, for each byte pushed, {kind}", against.text(rounds, ".2f"))


def ask_links(options, answer, enter):
    if lacks := network.lacks():
        raise rivals.Missing(lacks)
    net = enter(contextlib.closing(network.Network(BALANCER)))
    for machine in (*NODES, CLIENT, PEER):
        net.link(machine, beside.LINK)
    peer = enter(peers.registry(options.beside or "zot", net, syncs=True))
    ours, pushes = enter(peers.nodes(network=net)), Pushes(options, net)
    servers = [ours, peer]
    rows_of_speed(options, answer, pushes, servers, lambda server: pushes.push(server.name, server.address), "")

    tls = balancer.certificate(pathlib.Path(enter(tempfile.TemporaryDirectory(prefix="caisson-bench."))),
                               [net.host(BALANCER)])
    trust, behind = ssl.create_default_context(cafile=tls[0]), balancer.BEHIND.strip()
    fronts = {server: enter(balancer.haproxy(net, BALANCER, tls, [f"{host}:{port}" for host, port in server.addresses],
                                             False)) for server in servers}
    rows_of_speed(options, answer, pushes, servers, lambda server: pushes.push(
        behind if server is ours else server.name, fronts[server].address, trust), balancer.BEHIND)

    elsewhere = "with the upload started at another node"
    for first, second in itertools.islice(itertools.cycle(itertools.permutations(ours.addresses, 2)), options.turns):
        pushes.prepare()
        pushes.push(elsewhere, second, post_address=first)
        ours.settle()  # The third copy must not count for the next round.
    for kind in (elsewhere, behind):
        row_of_bytes(options, answer, pushes, kind)
