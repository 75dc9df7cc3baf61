"""The replicated registry that `scripts/bench replicated` compares with. Each of three machines runs an instance of
distribution and a node of Garage. docs/internals/performance.md gives the reason for each setting."""
import contextlib
import json
import os
import pathlib
import secrets
import socket
import subprocess
from collections.abc import Iterator

import caisson
import conda_tool
import peers
import release_site
import rivals
from release_site import REPLICAS

NAME = "distribution on Garage"
DISTRIBUTION = ("github.com/distribution/distribution/v3", "v3.2.0")
LOGIN = ("bench", "bench")
# distribution hashes the password for each request, so this is the cheapest hash that it accepts: `htpasswd -B -C 4`.
HASH = "$2y$04$caissonbenchcaissonbeeklJRWC0JoH10A2uiqO0YGU4dbbkjwsG"
REGISTRY_PORT, S3_PORT, RPC_PORT = 5000, 3900, 3901  # All ports are free in a namespace.
BUCKET, REGION = "images", "garage"
MIB = 1 << 20


class Machines:
    """The processes of the three machines. They keep their files in the site's directory, and end with close()."""

    def __init__(self, site: release_site.Site) -> None:
        try:
            self.garage = conda_tool.install(*conda_tool.GARAGE)
        except conda_tool.CannotRun as why:
            raise rivals.Missing(f"no Garage: {why}") from why
        self.distribution = peers.build_with_go(*DISTRIBUTION, "registry")[0]
        self.site, self.key, self.secret = site, "GK" + secrets.token_hex(12), secrets.token_hex(32)
        self.processes: dict[int, list[subprocess.Popen[bytes]]] = {machine: [] for machine in REPLICAS}

    def place(self, machine: int) -> pathlib.Path:
        return self.site.directory / f"replica-{machine}"

    # --- settings ---

    def garage_settings(self, machine: int) -> str:
        at, rpc = self.place(machine), f"{self.site.host(machine)}:{RPC_PORT}"
        settings = {"metadata_dir": f"{at}/meta", "data_dir": f"{at}/data", "db_engine": "lmdb",
                    # As in Caisson, a write is answered when two of three nodes have synced it.
                    "replication_factor": 3, "consistency_mode": "consistent", "data_fsync": True,
                    "metadata_fsync": True,
                    "compression_level": "none", "block_size": "10MiB", "block_max_concurrent_writes_per_request": 10,
                    "rpc_bind_addr": rpc, "rpc_public_addr": rpc, "rpc_secret": self.secret,
                    "s3_api.s3_region": REGION, "s3_api.api_bind_addr": f"127.0.0.1:{S3_PORT}"}
        return "".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items())

    def distribution_settings(self, machine: int) -> dict:
        host, (certificate, key) = self.site.host(machine), map(str, self.site.tls)
        return {
            "version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}},
            "http": {"addr": f"{host}:{REGISTRY_PORT}", "secret": self.secret,
                     "tls": {"certificate": certificate, "key": key}},
            "auth": {"htpasswd": {"realm": "bench", "path": str(self.place(machine) / "htpasswd")}},
            "storage": {
                "cache": {"blobdescriptor": "inmemory"}, "redirect": {"disable": True},
                "maintenance": {"uploadpurging": {"enabled": False}},
                "s3": {"accesskey": self.key, "secretkey": self.secret, "region": REGION, "bucket": BUCKET,
                       "regionendpoint": f"http://127.0.0.1:{S3_PORT}", "forcepathstyle": True, "secure": False,
                       "chunksize": 10 * MIB}}}

    def configure(self, machine: int) -> None:
        self.place(machine).mkdir()
        for name, text in {"garage.toml": self.garage_settings(machine), "htpasswd": f"{LOGIN[0]}:{HASH}\n",
                           "distribution.yml": json.dumps(self.distribution_settings(machine))}.items():
            (self.place(machine) / name).write_text(text)
        self.acknowledge_at_once(machine)

    def acknowledge_at_once(self, machine: int) -> None:
        """Garage does not set TCP_NODELAY, so the body of a small answer waits until its head is acknowledged. Linux
        delays that by 40 ms, unless the route says otherwise."""
        routes = [["local", "127.0.0.1", "dev", "lo", "table", "local"],
                  *([self.site.host(other), "dev", "eth0"] for other in REPLICAS if other != machine)]
        for route in routes:
            subprocess.run([*self.site.inside(machine), "ip", "route", "replace", *route, "quickack", "1"], check=True)

    # --- processes ---

    def run_garage(self, machine: int, *words: str) -> str:
        """Returns what Garage's command line prints. Raises OSError if it fails."""
        done = subprocess.run([*self.site.inside(machine), self.garage, "-c", "garage.toml", *words], text=True,
                              cwd=self.place(machine), capture_output=True, timeout=60, check=False)
        if done.returncode != 0:
            raise OSError(f"garage {' '.join(words[:2])}: {done.stderr[-500:]}")
        return done.stdout

    def commands(self) -> list[tuple[list, int]]:
        """Those of a machine, each with the port that it opens."""
        return [([self.garage, "-c", "garage.toml", "server"], RPC_PORT),
                ([self.distribution, "serve", "distribution.yml"], REGISTRY_PORT)]

    def start(self, machine: int) -> None:
        environment = {"PATH": os.environ["PATH"], "RUST_LOG": "error", "OTEL_TRACES_EXPORTER": "none", "GOGC": "400"}
        log_path = self.place(machine) / "log"
        for words, port in self.commands():
            with open(log_path, "ab") as log:
                process = subprocess.Popen([*self.site.inside(machine), *words], cwd=self.place(machine),
                                           env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            self.processes[machine].append(process)

            def listens() -> bool:
                assert process.poll() is None, f"{words[0]} ended: {log_path.read_text(errors='replace')[-1000:]}"
                return socket.create_connection((self.site.host(machine), port), 2).close() is None
            caisson.wait_until(listens, 20, f"{words[0]} listens")

    def kill(self, machine: int) -> None:
        for process in self.processes[machine]:
            process.kill()
        while self.processes[machine]:
            self.processes[machine].pop().wait(60)

    def close(self) -> None:
        for machine in REPLICAS:
            self.kill(machine)

    def pids(self) -> list[int]:
        return [process.pid for processes in self.processes.values() for process in processes]

    def connect(self, machine: int) -> str:
        """Connects the other nodes of Garage to this one, sooner than they would find it. Returns its ID."""
        caisson.wait_until(lambda: self.run_garage(machine, "status"), 20, "Garage answers")
        node = self.run_garage(machine, "node", "id", "-q").strip()
        for other in set(REPLICAS) - {machine}:
            caisson.wait_until(lambda: self.run_garage(other, "node", "connect", node) is not None, 20, "it connects")
        return node.partition("@")[0]

    def form_cluster(self) -> None:
        first = REPLICAS[0]
        for machine in REPLICAS:
            self.run_garage(first, "layout", "assign", "-z", f"zone-{machine}", "-c", "100G", self.connect(machine))
        self.run_garage(first, "layout", "apply", "--version", "1")
        self.wait_healthy()
        self.run_garage(first, "key", "import", "--yes", "-n", "registry", self.key, self.secret)
        self.run_garage(first, "bucket", "create", BUCKET)
        self.run_garage(first, "bucket", "allow", "--read", "--write", "--owner", BUCKET, "--key", self.key)

    def wait_healthy(self) -> None:
        """Until each node of Garage is connected to all three."""
        def is_healthy(machine: int) -> bool:
            health = json.loads(self.run_garage(machine, "json-api", "GetClusterHealth"))
            return health["status"] == "healthy" and health["storageNodes"] == len(REPLICAS)
        caisson.wait_until(lambda: all(map(is_healthy, REPLICAS)), 20, "Garage is healthy")


@contextlib.contextmanager
def running(site: release_site.Site) -> Iterator[release_site.Registry]:
    """The first call builds distribution, which takes minutes. Raises rivals.Missing without a program."""
    with contextlib.closing(Machines(site)) as machines:
        for machine in REPLICAS:
            machines.configure(machine)
            machines.start(machine)
        machines.form_cluster()
        registry = release_site.Registry(site, NAME, [f"{site.host(machine)}:{REGISTRY_PORT}" for machine in REPLICAS],
                                         machines.pids(), LOGIN, site.directory / "replicas.syncs")

        @contextlib.contextmanager
        def killed() -> Iterator[None]:
            machines.kill(REPLICAS[-1])  # Garage has no leader, so all machines are alike.
            yield
            machines.start(REPLICAS[-1])
            machines.connect(REPLICAS[-1])
            machines.wait_healthy()
            registry.pids = machines.pids()
        registry.killed = killed
        yield registry
