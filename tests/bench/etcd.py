"""Three members of Debian's etcd-server, for the question `etcd` of scripts/bench. As with Caisson, they talk to each
other over mutual TLS, and clients ask over HTTP: by /v2/keys, because /v3 passes a gateway that translates to gRPC."""
import contextlib
import pathlib
import shutil
import subprocess
import tempfile

import caisson
import distribution
import peers
import rivals

VALUE_SIZE = 300  # Bytes of an entry of Caisson's log for a tag.


class Etcd:
    """Three members. place_of(member) is the directory in which one keeps its own."""

    def __init__(self, place_of):
        program = rivals.need("etcd", "etcd-server")
        self.base = caisson.free_base_port(6)
        self.processes = []
        members = ",".join(f"m{i}=https://127.0.0.1:{self.base + 3 + i}" for i in (1, 2, 3))
        for i in (1, 2, 3):
            client, peer = (f"http://127.0.0.1:{self.base + i}",
                            f"https://127.0.0.1:{self.base + 3 + i}")
            self.processes.append(subprocess.Popen(
                [program, "--name", f"m{i}", "--data-dir", str(place_of(i) / f"m{i}"),
                 "--listen-client-urls", client, "--advertise-client-urls", client,
                 "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                 "--peer-auto-tls", "--initial-cluster", members, "--enable-v2",
                 "--initial-cluster-token", "bench", "--log-level", "error"],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))

    def wait_ready(self):
        def healthy():
            return all(caisson.request(f"http://127.0.0.1:{self.base + i}/health").json()["health"]
                       == "true" for i in (1, 2, 3))
        caisson.wait_until(healthy, 30, "etcd is healthy")

    def leader(self):
        """The port of the leader for clients."""
        for i in (1, 2, 3):
            answer = caisson.request(f"http://127.0.0.1:{self.base + i}/v3/maintenance/status",
                                     "POST", b"{}").json()
            if answer["header"]["member_id"] == answer["leader"]:
                return self.base + i
        raise OSError("etcd has no leader")

    def close(self):
        for process in self.processes:
            process.kill()  # The last one to stop would wait for the others.
        for process in self.processes:
            process.wait(30)


@contextlib.contextmanager
def leader():
    """The Server that takes writes."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="caisson-bench-etcd."))
    members = None
    try:
        members = Etcd(lambda _: directory)
        members.wait_ready()
        yield peers.Server("etcd", ("127.0.0.1", members.leader()), [process.pid for process in members.processes])
    finally:
        if members is not None:
            members.close()
        shutil.rmtree(directory, ignore_errors=True)


def write(server, clients, count):
    """Seconds for so many new keys."""
    return distribution.load(server.address[1], clients, f"{count}x", "PUT", "/v2/keys/t%",
                             b"value=" + b"v" * VALUE_SIZE,
                             ["Content-Type: application/x-www-form-urlencoded"])["seconds"]
