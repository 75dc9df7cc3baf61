"""The machines of `scripts/bench release` and `replicated`: three nodes of Caisson, its peers and the clients, each in
a network namespace with its own link, and optionally HAProxy. All registries require TLS and a password."""
import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import tempfile

import accounts
import balancer
import beside
import caisson
import harness
import network
import peers

SLOW_SYNCS = caisson.ROOT / "build" / "tests" / "bench_base_slow_syncs"
NODES, ZOT, CLIENTS = (1, 2, 3), 5, (4, *range(6, 15))  # Numbers on the network, as in beside.py and peers.py.
BALANCER = 15  # Its link is not limited, because it would otherwise set the speed of both registries.
REPLICAS = (16, 17, 18)  # Of replicated_peer.py.
STAGES = ("dev", "test", "prod")
PIPELINE = "shop"


class Site(network.Network):
    """Keeps its files in the directory."""

    def __init__(self, directory):
        self.directory, self.launcher = directory, []
        super().__init__(REPLICAS[-1])

    def open(self, has_links=True):
        """has_links: whether the speed of each machine's link is limited."""
        servers = (*NODES, ZOT, *REPLICAS)
        for machine in (*servers, *CLIENTS) if has_links else ():
            self.link(machine, beside.LINK)
        self.tls = balancer.certificate(self.directory, [self.host(machine) for machine in (*servers, BALANCER)])
        self.trust = ssl.create_default_context(cafile=self.tls[0])
        (self.directory / "no-certificates").mkdir()

    def inside(self, node):
        return [*super().inside(node), *self.launcher]

    @contextlib.contextmanager
    def slow_syncs(self, microseconds, count_file):
        """Slows the syncs of the programs that are started meanwhile. 0 leaves them as they are."""
        self.launcher = [str(SLOW_SYNCS), str(microseconds), str(count_file)] if microseconds else []
        try:
            yield
        finally:
            self.launcher = []


class Registry(peers.Server):
    """hosts: each "address:port" that serves clients. count_file grows by a byte for each delayed sync. A replicated
    registry also has killed(): a context in which its most important machine is dead. That is never the first host."""

    def __init__(self, site, name, hosts, pids, login, count_file):
        super().__init__(name, None, pids, login=login)
        self.site, self.count_file, self.haproxy = site, count_file, None
        self.home = pathlib.Path(tempfile.mkdtemp(dir=site.directory))
        self.serve_at(hosts)

    def serve_at(self, hosts):
        self.hosts, self.addresses = hosts, [host.split(":") for host in hosts]
        (self.home / "config.json").write_text(json.dumps({"auths": {
            host: {"auth": self.basic(self.login)} for host in hosts}}))

    @contextlib.contextmanager
    def behind_haproxy(self):
        """From now on, clients know only HAProxy."""
        with balancer.haproxy(self.site, BALANCER, self.site.tls, self.hosts, True) as self.haproxy:
            self.serve_at(["{}:{}".format(*self.haproxy.address)])
            yield

    @staticmethod
    def basic(login):
        return base64.b64encode(":".join(login).encode()).decode()

    def delayed_syncs(self):
        return self.count_file.stat().st_size if self.count_file.exists() else 0

    def read(self, *paths, login=None, host=None):
        """Returns the body of each GET. Raises OSError unless all have the status 200."""
        headers, bodies = {"Authorization": f"Basic {self.basic(login or self.login)}", "Accept": caisson.MANIFEST}, []
        with contextlib.closing(http.client.HTTPSConnection(host or self.hosts[0], timeout=30,
                                                            context=self.site.trust)) as connection:
            for path in paths:
                connection.request("GET", path, headers=headers)
                response = connection.getresponse()
                bodies.append(response.read())
                if response.status != 200:
                    raise OSError(f"{self.name}: {path}: {response.status} {bodies[-1][:300]}")
        return bodies

    def run(self, machine, *words, code=0):
        """Runs a client on that machine, and returns its output. It has no proxy settings, and it does not spend
        time on loading the system's certificates."""
        certificate = str(self.site.tls[0])
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "DOCKER_CONFIG": str(self.home),
                       "SSL_CERT_FILE": certificate, "SSL_CERT_DIR": str(self.site.directory / "no-certificates"),
                       "CAISSON_URL": f"https://{self.hosts[0]}", "CAISSON_CA_FILE": certificate,
                       "CAISSON_USER": self.login[0], "CAISSON_PASSWORD": self.login[1]}
        with self.site.entered(machine):
            done = subprocess.run([str(word) for word in words], env=environment, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == code, f"{self.name}: {done.args}: {done.stdout[-1000:]}{done.stderr[-1000:]}"
        return done.stdout

    def run_jobs(self, count, commands_of, hosts=None):
        """Starts all jobs at once, spread over the client machines and over the hosts. commands_of(number, host) gives
        the commands that a job runs one after the other."""
        hosts = hosts or self.hosts

        def job(number):
            for words in commands_of(number, hosts[number % len(hosts)]):
                self.run(CLIENTS[number % len(CLIENTS)], *words)
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            list(pool.map(job, range(count)))


def create_pipeline(cluster, public_key):
    """Returns the login of a user who may push and promote."""
    gates = [{"id": "signed", "type": "signature", "keys": ["ci"]}]
    stages = [{"name": STAGES[0], "repos": f"{STAGES[0]}/*", "write": "open"},
              *({"name": name, "repos": f"{name}/*", "write": "promotion-only", "from": source, "gates": gates}
                for source, name in zip(STAGES, STAGES[1:]))]
    caisson.expect(cluster.call(1, f"/api/v1/pipelines/{PIPELINE}", "PUT", {
        "pipeline": PIPELINE, "keys": {"ci": {"pem": public_key}}, "stages": stages}), 200)
    return accounts.new_user(cluster, "ci", ["pull", "push", "promote"], "**")


@contextlib.contextmanager
def nodes(site, name, public_key, sync_us):
    """Three nodes with a pipeline whose later stages require a signature by the key. The first host is a follower."""
    count_file = site.directory / f"caisson-{sync_us}.syncs"
    with contextlib.closing(harness.Nodes(len(NODES), extra=peers.USUAL_LOG, network=site)) as cluster:
        login = create_pipeline(cluster, public_key)
        for node in NODES:
            cluster.kill(node)  # A clean stop would wait for the other nodes.
        with site.slow_syncs(sync_us, count_file):
            for node in NODES:
                peers.launch_with_tls(cluster, node, site.tls)
        hosts = {f"node-{node}": cluster.address(node, 0) for node in NODES}
        registry = Registry(site, name, list(hosts.values()), [cluster.pid(node) for node in NODES], login, count_file)

        def is_settled():
            status = json.loads(registry.read("/api/v1/cluster", login=cluster.admin)[0])
            leaders = [hosts[member["name"]] for member in status["members"] if member["id"] == status["leader"]]
            registry.hosts.sort(key=lambda host: host in leaders)
            return leaders and status["under_replicated"] == 0 and all(
                registry.read("/readyz", host=host) for host in registry.hosts)
        registry.settled = lambda: caisson.wait_until(is_settled, 60, "three ready nodes with all copies")

        @contextlib.contextmanager
        def killed():
            registry.settled()
            leader = next(node for node in NODES if cluster.address(node, 0) == registry.hosts[-1])
            cluster.kill(leader)
            yield
            cluster.launch(leader)
            registry.pids = [cluster.pid(node) for node in NODES]
        registry.killed = killed
        registry.settled()
        yield registry


@contextlib.contextmanager
def zot(site, sync_us):
    count_file = site.directory / f"zot-{sync_us}.syncs"
    with contextlib.ExitStack() as stack:
        with site.slow_syncs(sync_us, count_file):
            server = stack.enter_context(peers.registry("zot", site, syncs=True, tls=site.tls))
        yield Registry(site, server.name, ["{}:{}".format(*server.address)], server.pids, server.login, count_file)
