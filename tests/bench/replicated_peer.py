"""The replicated registries that `scripts/bench replicated` compares with. Each of three machines runs an instance of
distribution and a node of an object store. docs/internals/performance.md gives the reason for each setting."""
import contextlib
import json
import os
import pathlib
import secrets
import shutil
import subprocess
import urllib.request
from collections.abc import Iterator

import caisson
import conda_tool
import peers
import release_site
import rivals
from release_site import REPLICAS

DISTRIBUTION = ("github.com/distribution/distribution/v3", "v3.2.0")
LOGIN = ("bench", "bench")
# distribution hashes the password for each request, so this is the cheapest hash that it accepts: `htpasswd -B -C 4`.
HASH = "$2y$04$caissonbenchcaissonbeeklJRWC0JoH10A2uiqO0YGU4dbbkjwsG"
REGISTRY_PORT, S3_PORT, RPC_PORT = 5000, 3900, 3901  # All ports are free in a namespace.
BUCKET, REGION = "images", "us-east-1"


class Machines:
    """The processes of the three machines. They keep their files in the site's directory, and end with close().
    A subclass, which has the name of its store, provides the methods that are not implemented here."""
    tool: tuple[str, str, str]

    def __init__(self, site: release_site.Site) -> None:
        try:
            self.store = conda_tool.install(*self.tool)
        except conda_tool.CannotRun as why:
            raise rivals.Missing(str(why)) from why
        self.distribution = peers.build_with_go(*DISTRIBUTION, "registry")[0]
        self.site, self.key, self.secret = site, "GK" + secrets.token_hex(12), secrets.token_hex(32)
        self.processes: dict[int, list[subprocess.Popen[bytes]]] = {machine: [] for machine in REPLICAS}

    def store_url(self, machine: int) -> str:
        raise NotImplementedError

    def configure_store(self, machine: int) -> list:
        """Returns the command that runs its node."""
        raise NotImplementedError

    def form_cluster(self) -> None:
        """Makes one store with the bucket from three new nodes."""
        raise NotImplementedError

    def rejoin(self, machine: int) -> None:
        """Returns when the store has all three nodes again."""
        raise NotImplementedError

    def place(self, machine: int) -> pathlib.Path:
        return self.site.directory / f"replica-{machine}"

    def registry_host(self, machine: int) -> str:
        return f"{self.site.host(machine)}:{REGISTRY_PORT}"

    def configure_distribution(self, machine: int) -> list:
        """Returns the command that runs it."""
        at, (certificate, key) = self.place(machine), map(str, self.site.tls)
        (at / "htpasswd").write_text(f"{LOGIN[0]}:{HASH}\n")
        (at / "distribution.yml").write_text(json.dumps({
            "version": "0.1", "log": {"level": "error", "accesslog": {"disabled": True}},
            "http": {"addr": self.registry_host(machine), "secret": self.secret,
                     "tls": {"certificate": certificate, "key": key}},
            "auth": {"htpasswd": {"realm": "bench", "path": str(at / "htpasswd")}},
            "storage": {
                "cache": {"blobdescriptor": "inmemory"}, "redirect": {"disable": True},
                "maintenance": {"uploadpurging": {"enabled": False}},
                "s3": {"accesskey": self.key, "secretkey": self.secret, "region": REGION, "bucket": BUCKET,
                       "regionendpoint": self.store_url(machine), "forcepathstyle": True, "chunksize": 10 << 20}}}))
        return [self.distribution, "serve", "distribution.yml"]

    def start(self, machine: int) -> None:
        """Returns when its distribution answers."""
        at = self.place(machine)
        at.mkdir(exist_ok=True)
        environment = {"PATH": os.environ["PATH"], "HOME": str(at), "SSL_CERT_FILE": str(self.site.tls[0]),
                       "GOGC": "400", "OTEL_TRACES_EXPORTER": "none", "AWS_EC2_METADATA_DISABLED": "true"}
        for words in (self.configure_store(machine), self.configure_distribution(machine)):
            with open(at / "log", "ab") as log:
                self.processes[machine].append(subprocess.Popen(
                    [*self.site.inside(machine), *words], cwd=at, env=environment, stdin=subprocess.DEVNULL, stdout=log,
                    stderr=log))
        self.wait_for(machine, f"https://{self.registry_host(machine)}/")

    def wait_for(self, machine: int, url: str) -> None:
        """Until a GET succeeds. Fails at once if a process of the machine has ended."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=self.site.trust))

        def answers() -> bool:
            assert all(process.poll() is None for process in self.processes[machine]), \
                (self.place(machine) / "log").read_text(errors="replace")[-2000:]
            return opener.open(url, timeout=3).close() is None
        caisson.wait_until(answers, 30, f"{url} answers")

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


class Garage(Machines):
    tool = conda_tool.GARAGE

    def store_url(self, machine: int) -> str:
        return f"http://127.0.0.1:{S3_PORT}"

    def configure_store(self, machine: int) -> list:
        at, rpc = self.place(machine), f"{self.site.host(machine)}:{RPC_PORT}"
        settings = {"metadata_dir": f"{at}/meta", "data_dir": f"{at}/data", "db_engine": "lmdb",
                    # As in Caisson, a write is answered when two of three nodes have synced it.
                    "replication_factor": 3, "consistency_mode": "consistent", "data_fsync": True,
                    "metadata_fsync": True,
                    "compression_level": "none", "block_size": "10MiB", "block_max_concurrent_writes_per_request": 10,
                    "rpc_bind_addr": rpc, "rpc_public_addr": rpc, "rpc_secret": self.secret,
                    "s3_api.s3_region": REGION, "s3_api.api_bind_addr": f"127.0.0.1:{S3_PORT}"}
        (at / "garage.toml").write_text("".join(f"{name} = {json.dumps(value)}\n" for name, value in settings.items()))
        self.acknowledge_at_once(machine)
        return ["env", "RUST_LOG=error", self.store, "-c", "garage.toml", "server"]

    def acknowledge_at_once(self, machine: int) -> None:
        """Garage does not set TCP_NODELAY, so the body of a small answer waits until its head is acknowledged. Linux
        delays that by 40 ms, unless the route says otherwise."""
        routes = [["local", "127.0.0.1", "dev", "lo", "table", "local"],
                  *([self.site.host(other), "dev", "eth0"] for other in REPLICAS if other != machine)]
        for route in routes:
            subprocess.run([*self.site.inside(machine), "ip", "route", "replace", *route, "quickack", "1"], check=True)

    def run_garage(self, machine: int, *words: str) -> str:
        """Returns what Garage's command line prints. Raises OSError if it fails."""
        done = subprocess.run([*self.site.inside(machine), self.store, "-c", "garage.toml", *words], text=True,
                              cwd=self.place(machine), capture_output=True, timeout=60, check=False)
        if done.returncode != 0:
            raise OSError(f"garage {' '.join(words[:2])}: {done.stderr[-500:]}")
        return done.stdout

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

    def rejoin(self, machine: int) -> None:
        self.connect(machine)
        self.wait_healthy()


class MinIO(Machines):
    """With three drives, it stores two parts of data and one of parity, so it also survives the loss of one."""
    tool = conda_tool.MINIO

    def store_url(self, machine: int) -> str:
        return f"https://{self.site.host(machine)}:{S3_PORT}"

    def configure_store(self, machine: int) -> list:
        certificates, (certificate, key) = self.place(machine) / "certs", self.site.tls
        (certificates / "CAs").mkdir(parents=True, exist_ok=True)
        for source, name in ((certificate, "public.crt"), (certificate, "CAs/ca.crt"), (key, "private.key")):
            shutil.copy(source, certificates / name)
        # Without MINIO_CI_CD, it takes no directory on the system's own disk as a drive.
        return ["env", f"MINIO_ROOT_USER={self.key}", f"MINIO_ROOT_PASSWORD={self.secret}", "MINIO_UPDATE=off",
                "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_CI_CD=1", self.store, "server", "--address",
                f":{S3_PORT}", "--certs-dir", certificates,
                *(f"{self.store_url(one)}{self.place(one)}/drive" for one in REPLICAS)]

    def wait_healthy(self) -> None:
        """With "maintenance", a node answers 200 only if the other two could write without it."""
        for machine in REPLICAS:
            self.wait_for(machine, f"{self.store_url(machine)}/minio/health/cluster?maintenance=true")

    def form_cluster(self) -> None:
        self.wait_healthy()
        subprocess.run([rivals.need("curl", "curl"), "-sSf", "--noproxy", "*", "--cacert", self.site.tls[0],
                        "--aws-sigv4", f"aws:amz:{REGION}:s3", "-u", f"{self.key}:{self.secret}", "-X", "PUT",
                        "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "--retry", "5",
                        f"{self.store_url(REPLICAS[0])}/{BUCKET}"], check=True, timeout=60)

    def rejoin(self, machine: int) -> None:
        self.wait_healthy()


@contextlib.contextmanager
def running(site: release_site.Site, store: type[Machines]) -> Iterator[release_site.Registry]:
    """The first call builds distribution, which takes minutes. Raises rivals.Missing without a program."""
    with contextlib.closing(store(site)) as machines:
        for machine in REPLICAS:
            machines.start(machine)
        machines.form_cluster()
        registry = release_site.Registry(site, f"distribution on {store.__name__}",
                                         list(map(machines.registry_host, REPLICAS)), machines.pids(), LOGIN,
                                         site.directory / "replicas.syncs")

        @contextlib.contextmanager
        def killed() -> Iterator[None]:
            machines.kill(REPLICAS[-1])  # Neither store has a leader for writes, so all machines are alike.
            yield
            machines.start(REPLICAS[-1])
            machines.rejoin(REPLICAS[-1])
            registry.pids = machines.pids()
        registry.killed = killed
        yield registry
