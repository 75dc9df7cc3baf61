"""`scripts/bench rollout`: many machines pull one image with TLS and one password, through containerd's own library.
`scripts/bench silence`: the longest wait of a client that pushes a large layer."""
import base64
import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import socket
import ssl
import statistics
import subprocess
import tempfile
import time

import balancer
import beside
import caisson
import disks
import distribution
import docker_push
import go_tool
import harness
import large_layers
import peers
import proxy_recipes
import report
import rivals
import upstream

MACHINES, LAYERS = 1000, (2_000_000, 1_000_000, 100_000)
REPOSITORY = "bench/app"
IMAGES = 10  # So many that each node is the one that should fetch some of them for the others.
MEMORY_MIB, CPU_RATIO = 256, 1.5  # The aims.
MIB = 1 << 20
# A full cache keeps 1.5 marks free. A layer above a quarter of the mark then has to wait for an eviction.
DISK_MIB, MARK_MIB, OLD_LAYER_MIB, NEW_LAYER_MIB = 160, 16, 1, 6


class Rollout:
    def __init__(self, options, directory):
        try:
            self.client = go_tool.build(pathlib.Path(__file__).with_name("rollout-client"))
        except go_tool.CannotRun as why:
            raise rivals.Missing(str(why)) from why
        self.tls = balancer.certificate(directory, ["127.0.0.1"])
        self.trust = ssl.create_default_context(cafile=self.tls[0])
        self.blobs, self.manifest = distribution.image_of([docker_push.fresh(size) for size in LAYERS])
        self.scale = 0.01 if options.quick else 1
        self.failures = collections.defaultdict(collections.Counter)  # By server, then by case and error.
        self.pulls = collections.Counter()  # By server.

    def call(self, server, method, path, body=None, address=None):
        headers = {"Authorization": "Basic " + base64.b64encode(":".join(server.login).encode()).decode(),
                   "Content-Type": caisson.MANIFEST if "/manifests/" in path else "application/octet-stream"}
        with contextlib.closing(http.client.HTTPSConnection(*(address or server.address), timeout=30,
                                                            context=self.trust)) as connection:
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            if answer.status >= 300:
                raise OSError(f"{path}: {answer.status} {answer.read()[:300]}")
            return answer.read()

    def push(self, server):
        for data, digest in self.blobs:
            self.call(server, "POST", f"/v2/{REPOSITORY}/blobs/uploads/?digest={digest}", data)
        self.call(server, "PUT", f"/v2/{REPOSITORY}/manifests/1", self.manifest)

    @contextlib.contextmanager
    def nodes(self, count, hub=None, settings=peers.USUAL_LOG, places=None, last_settings=""):
        """Yields the cluster and its peers.Server. It has the image, or else a remote `hub` for that upstream.
        last_settings: further settings of the last node."""
        extra = f"{settings}\nremote_networks: [127.0.0.1]\n"
        with contextlib.closing(harness.Nodes(count, extra=extra, places=places)) as cluster:
            if hub:
                caisson.expect(cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url}), 200)
            cluster.write_config(count, extra + last_settings)
            for node in cluster.all():
                cluster.kill(node)
            for node in cluster.all():
                peers.launch_with_tls(cluster, node, self.tls)
            addresses = [("127.0.0.1", cluster.base_port + node) for node in cluster.all()]
            server = peers.Server("Caisson", addresses[0], list(map(cluster.pid, cluster.all())), login=cluster.admin)
            server.addresses = addresses
            server.settled = lambda: caisson.wait_until(lambda: all(
                self.call(server, "GET", "/readyz?safe=true", address=address) for address in addresses), 60, "ready")
            server.settle()
            if not hub:
                self.push(server)
            yield cluster, server

    def pull(self, case, server, machines=MACHINES, within_seconds=0, through=None, repository=REPOSITORY,
             meanwhile=lambda: None):
        """Returns the seconds until the last pull has ended."""
        command = [self.client, "-image", f"{proxy_recipes.HOST}/{repository}:1",
                   "-machines", str(round(machines * self.scale)), "-within", f"{within_seconds * self.scale}s",
                   "-addresses", ",".join(hosts_of(through or server))]
        environment = {"SSL_CERT_FILE": str(self.tls[0]), "PULL_USER": server.login[0],
                       "PULL_PASSWORD": server.login[1], "GOGC": "400"}
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as client:
            meanwhile()
            result = json.load(client.stdout)
        server.settle()
        self.failures[server.name].update({f"{case}: {error}": count for error, count in result["failures"].items()})
        self.pulls[server.name] += round(machines * self.scale)
        return result["seconds"]

    def failed(self, server):
        return f"{self.failures[server.name].total():,} of {self.pulls[server.name]:,}"


def hosts_of(server):
    return [f"{host}:{port}" for host, port in server.addresses]


def add_comparison(options, answer, rollout, ours, peer, aim):
    """Both servers have the image."""
    found = beside.by_turns(options, {one.name: (lambda _, one=one: rollout.pull("directly", one), one)
                                      for one in (ours, peer)})
    assert not rollout.failures[ours.name], rollout.failures  # A failed pull may be a quick one.
    answer.compared(f"{MACHINES:,} machines pull an image at once", found, ours.name, peer.name, aim)
    answer.alone("failed pulls in that comparison", rollout.failed(ours), peer=peer.name, theirs=rollout.failed(peer))


def rows_of_three_nodes(options, answer, rollout, cluster, server):
    def term():
        return json.loads(rollout.call(server, "GET", "/api/v1/cluster"))["term"]

    def restart():
        time.sleep(0.5)
        assert cluster.stop(3) == 0
        cluster.launch(3)
        server.pids[2] = cluster.pid(3)
    with peers.registry("zot", tls=rollout.tls) as zot:
        rollout.push(zot)
        add_comparison(options, answer, rollout, server, zot, 2)
    before = term()
    rollout.pull("within a minute", server, 5000, 60)
    elections, peak = term() - before, max(map(caisson.peak_memory, server.pids)) >> 20
    answer.alone("5,000 machines within a minute", f"{elections} elections, {peak} MiB",
                 report.verdict(f"0 and {MEMORY_MIB} MiB", elections == 0 and peak <= MEMORY_MIB))
    with balancer.haproxy(None, 0, rollout.tls, hosts_of(server), True) as proxy:
        rollout.pull("behind HAProxy", server, through=proxy)
        rollout.pull("behind HAProxy, with a restart", server, through=proxy, meanwhile=restart)
    rollout.pull("with a restart", server, meanwhile=restart)


def cpu_ratio(rollout, cluster, server):
    """The CPU time of all five nodes for 60 pulls at a node without the layer, over that at a holder."""
    data, digest = docker_push.fresh(20 * beside.MB)
    rollout.call(server, "POST", f"/v2/{REPOSITORY}/blobs/uploads/?digest={digest}", data)

    def placed():
        has = [any(cluster.data_dir(node).rglob(digest[7:])) for node in cluster.all()]
        return sum(has) == 3 and json.loads(rollout.call(server, "GET", "/api/v1/cluster"))["misplaced"] == 0 and has

    def cpu_at(address):
        server.settle()
        before = server.cpu_seconds()
        with concurrent.futures.ThreadPoolExecutor(60) as pool:
            assert all(pool.map(lambda _: rollout.call(server, "GET", f"/v2/{REPOSITORY}/blobs/{digest}",
                                                       address=address) == data, range(60)))
        return server.cpu_seconds() - before
    has = caisson.wait_until(placed, 120, "three nodes have the layer")
    return cpu_at(server.addresses[has.index(False)]) / cpu_at(server.addresses[has.index(True)])


def fill_cache(rollout, server, hub, places):
    """Caches old images until the cache has evicted some, and is about to do so again."""
    def marks_free():
        return min(shutil.disk_usage(place).free for place in places.values()) / MIB / MARK_MIB

    def fill_to(marks):
        for _ in range(2 * DISK_MIB // OLD_LAYER_MIB):
            if marks_free() < marks:
                return
            name, layer = f"old/{os.urandom(6).hex()}", os.urandom(OLD_LAYER_MIB * MIB)
            hub.push(name, "1", [layer])
            for path in ("manifests/1", f"blobs/{caisson.digest_of(layer)}"):
                rollout.call(server, "GET", f"/v2/hub/{name}/{path}")
        raise AssertionError("the cache does not fill its disks")
    fill_to(1.45)
    caisson.wait_until(lambda: marks_free() >= 1.5, 60, "the cache evicts images")
    fill_to(1.6)


def pull_from_caches(rollout, hub):
    """Returns how often the upstream sent the new layer to the full cache."""
    repository = f"hub/{REPOSITORY}"
    hub.push(REPOSITORY, "1", [data for data, _ in rollout.blobs[1:]])
    with rollout.nodes(3, hub) as (_, server):
        rollout.pull("from a cold cache", server, repository=repository)
    with socket.socket() as proxy:
        proxy.bind(("127.0.0.1", 0))  # It never listens.
        with rollout.nodes(3, hub, last_settings=f"outbound_proxy: http://127.0.0.1:{proxy.getsockname()[1]}\n") \
                as (_, server):
            for number in range(IMAGES):
                hub.push(f"{REPOSITORY}{number}", "1", [os.urandom(size) for size in LAYERS])
                rollout.pull("with one node that cannot reach the upstream", server, MACHINES // IMAGES,
                             repository=f"{repository}{number}")
    if why := disks.lacks():
        raise rivals.Missing(why)
    with contextlib.ExitStack() as stack:
        places = {node: stack.enter_context(disks.Disk(DISK_MIB)).path for node in (1, 2, 3)}
        _, server = stack.enter_context(
            rollout.nodes(3, hub, f"log_segment_size: 4MiB\nfree_space_mark: {MARK_MIB}MiB", places))
        fill_cache(rollout, server, hub, places)
        hub.push(REPOSITORY, "1", [os.urandom(NEW_LAYER_MIB * MIB)])
        hub.mood.rate = MIB  # So that the machines ask for the layer while it is still arriving.
        hub.forget()
        rollout.pull("from a cache that has filled its disks", server, repository=repository)
    return hub.sent() / (NEW_LAYER_MIB * MIB)


def ask_rollout(options, answer, enter):
    rollout = Rollout(options, pathlib.Path(enter(tempfile.TemporaryDirectory(prefix="caisson-bench."))))
    with rollout.nodes(3) as (cluster, server):
        rows_of_three_nodes(options, answer, rollout, cluster, server)
    with rollout.nodes(5) as (cluster, server):
        rollout.pull("with five nodes", server)
        ratio = statistics.median(cpu_ratio(rollout, cluster, server) for _ in range(3))
    answer.alone("CPU for pulls at a node without the layer", f"{ratio:.2f} times",
                 report.verdict(f"{CPU_RATIO} times", ratio <= CPU_RATIO), "a node with it")
    downloads = pull_from_caches(rollout, enter(upstream.Upstream()))
    answer.alone("downloads of a new layer into a full cache", f"{downloads:.1f}", report.verdict(1, downloads < 1.05))
    failures = rollout.failures[server.name]
    answer.alone("failed pulls in all rollouts", str(failures.total()), report.verdict(0, not failures))
    for text, count in failures.most_common(5):
        answer.say(f"{count} times {text}")


def bench_silence(options, say):
    table = beside.Table(say, [f"a push of {options.layer_gb:g} GB", "longest silence, seconds"])
    for case in large_layers.CASES:
        with contextlib.closing(harness.Nodes(3, extra=peers.USUAL_LOG)) as cluster:
            cluster.make_leader(1)
            push = large_layers.Push(cluster, int(options.layer_gb * 1e9) // large_layers.MIB)
            case(push)
            push.finish()
            table.line(case.__name__.replace("_", " "), f"{push.silence:.1f}")
    say()
