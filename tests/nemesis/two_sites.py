"""A cluster with two sites in network namespaces, and the link between them. Clients in this process reach every node
directly, so only the nodes' own traffic crosses the link."""
import collections
import concurrent.futures
import contextlib
import json
import os
import shutil
import subprocess
import threading
import time

import caisson
import harness
import network

MAIN, STANDBY = (1, 2, 3), (4, 5, 6)
NODES = {"main": MAIN, "dr": STANDBY}
ROUND_TRIP_MS = 80
UNLIMITED = "40gbit"

# manifest and layer are digests, size is the bytes of all parts, and the monotonic time is that of the 201.
Image = collections.namedtuple("Image", "repository tag manifest layer size acknowledged")


def lacks():
    """Returns what is missing for such a link, or an empty string."""
    if network.lacks() or not shutil.which("tc"):
        return network.lacks() or "tc is not installed"
    has_header = os.path.exists("/usr/include/libnetfilter_queue/libnetfilter_queue.h")
    return "" if has_header else "libnetfilter-queue-dev is not installed"


class Link(network.Network):
    """Each direction passes a router in a namespace of its own, which delays, limits, drops and counts the packets of
    all nodes together."""

    def __init__(self):
        nodes = len(MAIN + STANDBY)
        self.routers = {nodes + 1: (MAIN, STANDBY), nodes + 2: (STANDBY, MAIN)}
        super().__init__(nodes + len(self.routers))

    def _make(self):
        super()._make()
        for router, (senders, receivers) in self.routers.items():
            self._in(router, "sh", "-c", "cd /proc/sys/net/ipv4 && echo 1 >ip_forward && "
                     "echo 0 >conf/all/send_redirects && echo 0 >conf/eth0/send_redirects")
            for sender in senders:
                for receiver in receivers:
                    self._in(sender, "ip", "route", "add", self.host(receiver), "via", self.host(router))
        self.set_rate(UNLIMITED)

    def make_long(self):
        """Gives the link its round trip. Not every kernel has netem, so this uses the tool of delay()."""
        assert self.can_delay() == ""
        for router in self.routers:
            self.delays[router] = subprocess.Popen([*self.inside(router), str(self.delay_tool),
                                                    str(ROUND_TRIP_MS // 2), "0"])
            self._rule(router, "-A", "FORWARD", "-j", "NFQUEUE", "--queue-num", "7")

    def set_rate(self, rate):
        """Limits each direction, with a queue of 100 ms."""
        for router in self.routers:
            self._in(router, "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", rate, "burst",
                     "64m" if rate == UNLIMITED else "64k", "latency", "100ms")

    def go_down(self):
        """Drops all packets, and tells nobody."""
        for router in self.routers:
            self._rule(router, "-I", "FORWARD", "-j", "DROP")

    def come_up(self, rate=UNLIMITED):
        """Also sets the limit. The link may be up already."""
        self.set_rate(rate)
        for router in self.routers:
            self._in(router, "iptables", "-w", "-D", "FORWARD", "-j", "DROP", check=False)

    def bytes_carried(self):
        """The bytes of both directions so far, with the headers of all packets."""
        return sum(json.loads(self._in(router, "tc", "-s", "-j", "qdisc", "show", "dev", "eth0").stdout)[0]["bytes"]
                   for router in self.routers)


class TwoSites(harness.Nodes):
    """The sites `main` and `dr`, of which `main` is active at first."""

    def __init__(self, link, **named):
        self.link = link
        super().__init__(len(MAIN), network=link, **named)

    def create(self, extra):
        super().create(extra)
        self.nodes += len(STANDBY)
        self.urls = [f"http://{self.address(node, 0)}" for node in self.all()]
        caisson.expect(self.call(1, "/api/v1/sites/dr", "PUT", {}), 200)
        for node in STANDBY:
            self.data_dir(node).mkdir(parents=True)
            self.write_config(node, extra)
            harness.command(*self.in_place(node), self.binary, "cluster", "join", "--data-dir", self.data_dir(node),
                            "--name", f"node-{node}", "--site", "dr", "--token-file", self.dir / "join-token",
                            "--peer", self.address(1, 200), *self.flags(node))
            self.launch(node)
        self.link.make_long()
        self.wait_in_step()

    def run(self, node, *words, codes=(0,)):
        """Runs the command line against the node, and insists on one of these exit codes."""
        done = subprocess.run([self.binary, *words, "--server", self.url(node), "--user", self.admin[0]], text=True,
                              env={"CAISSON_PASSWORD": self.admin[1]}, stdin=subprocess.DEVNULL, capture_output=True,
                              timeout=180, check=False)
        assert done.returncode in codes, done
        return done

    def sites(self, node):
        """Returns the active site and the standby site, as the node sees them."""
        answer = self.call(node, "/api/v1/sites")
        caisson.expect(answer, 200)
        return answer.json()["sites"]

    def wait_in_step(self, seconds=60):
        """Waits until the votes are at the active site, and both sites are whole and have everything."""
        def is_in_step(node):
            if not self.is_ready(node):  # While it replays its log, it may not know the second site yet.
                return False
            active, standby = self.sites(node)
            return (standby["lag_ms"] == 0 and active["voters"] == active["nodes"] and standby["voters"] == 0 and
                    all(site["nodes_up"] == site["nodes"] and site["unsafe_blobs"] == 0 for site in (active, standby)))
        try:
            caisson.wait_until(lambda: all(map(is_in_step, self.all())), seconds, "the sites are in step")
        except AssertionError as late:
            raise AssertionError(f"{late}\n{self.sites(MAIN[0])}\n{self.logs()}") from None

    def on_disks(self, digest):
        """Returns the nodes that have a file of this content."""
        name = digest.removeprefix("sha256:")
        return {node for node in self.all() if (self.data_dir(node) / "blobs" / "sha256" / name[:2] / name).exists()}


def push(cluster, node, repository, tag, layer_size):
    """Pushes a new image with one layer, and returns it."""
    config, layer, manifest = cluster.image(os.urandom(8).hex(), layer_size)
    for blob in (config, layer):
        cluster.push_blob(node, repository, blob)
    caisson.expect(cluster.put_manifest(node, repository, tag, manifest), 201)
    return Image(repository, tag, caisson.digest_of(manifest), caisson.digest_of(layer),
                 len(config) + len(layer) + len(manifest), time.monotonic())


def get_tag(cluster, node, repository, tag):
    return cluster.call(node, f"/v2/{repository}/manifests/{tag}", headers={"Accept": caisson.MANIFEST})


def not_pulled(cluster, node, images):
    """Returns the images whose tag or layer the node does not serve as they were pushed."""
    def is_served(image):
        layer = cluster.call(node, f"/v2/{image.repository}/blobs/{image.layer}").body
        manifest = get_tag(cluster, node, image.repository, image.tag).body
        return (caisson.digest_of(manifest), caisson.digest_of(layer)) == (image.manifest, image.layer)
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return [image for image, is_good in zip(images, pool.map(is_served, images)) if not is_good]


@contextlib.contextmanager
def repeating(work, pause=0.0):
    """Calls work in a thread until the block ends. Yields its results and its OSErrors, in lists that grow."""
    results, errors, is_over = [], [], threading.Event()

    def repeat():
        while not is_over.wait(pause):
            try:
                results.append(work())
            except OSError as error:
                errors.append(error)
                is_over.wait(0.05)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        thread = pool.submit(repeat)
        try:
            yield results, errors
        finally:
            is_over.set()
        thread.result()


def pushing(cluster, node, repository, layer_size, pause=0.0):
    """Like repeating(), with pushes of new tags."""
    return repeating(lambda: push(cluster, node, repository, os.urandom(8).hex(), layer_size), pause)
