"""Container engines pull from a remote while this cluster's own answers are cut off: they get the right image or
an error, never another image."""
import contextlib
import pathlib
import random
import shutil
import socket
import tempfile
import threading

import pytest

import caisson
from caisson import Cluster
from client_programs import Containerd, Docker
from clients import Client, tar_of
from upstream import Upstream

pytestmark = pytest.mark.long
APP = "library/app"


class Cutter:
    """Forwards connections to a node, and cuts the first one that has received this many bytes."""

    def __init__(self, port, cut_at):
        self.port, self.cut_at, self.has_cut = port, cut_at, False
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client = self.listener.accept()[0]
                node = socket.create_connection(("127.0.0.1", self.port))
                threading.Thread(target=self.copy, args=(client, node, False), daemon=True).start()
                threading.Thread(target=self.copy, args=(node, client, True), daemon=True).start()

    def copy(self, source, target, is_answer):
        done = 0
        with contextlib.suppress(OSError):
            while piece := source.recv(65536):
                done += len(piece)
                target.sendall(piece)
                if is_answer and done >= self.cut_at and not self.has_cut:
                    self.has_cut = True
                    break
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.listener.close()


class Engines:
    """Each engine pulls an image, and reports whether it succeeded."""

    def __init__(self, home):
        self.home, self.stack = home, contextlib.ExitStack()

    def place(self, name):
        place = self.home / name
        place.mkdir()
        return place

    def skopeo(self, name, digest):
        client = Client("skopeo", self.place("k"), None)
        to = self.home / "copy"
        done = client.try_run("copy", "--src-tls-verify=false", "--preserve-digests", f"docker://{name}",
                              f"oci:{to}:app")
        if done.returncode == 0:
            for blob in (to / "blobs" / "sha256").iterdir():
                assert caisson.digest_of(blob.read_bytes()) == f"sha256:{blob.name}"
            assert (to / "blobs" / "sha256" / digest[7:]).exists()
        return done.returncode == 0

    def podman(self, name, digest):
        client = Client("podman", self.place("p"), None)
        done = client.try_run("pull", "--tls-verify=false", name)
        if done.returncode == 0:
            assert client.run("image", "inspect", "--format", "{{.Digest}}", name) == digest
        return done.returncode == 0

    def containerd(self, name, digest):
        containerd = self.stack.enter_context(contextlib.closing(Containerd(self.place("c"), ())))
        done = containerd.try_ctr("images", "pull", "--plain-http", "--snapshotter", "native", name)
        if done.returncode == 0:
            assert digest in containerd.ctr("images", "list")
        return done.returncode == 0

    def docker(self, name, digest):
        docker = self.stack.enter_context(contextlib.closing(Docker(self.place("d"), "{}")))
        done = docker.call("pull", name)
        assert done.returncode != 0 or digest in done.stdout, done
        return done.returncode == 0


@pytest.fixture(scope="module")
def cluster(binary):
    assert binary
    made = Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n", is_open=True)
    yield made
    made.close()


@pytest.mark.parametrize("engine", ["skopeo", "podman", "containerd", "docker"])
@pytest.mark.parametrize("fault", ["cut", "wrong"])
def test_the_right_image_or_an_error(cluster, engine, fault):
    """cut: the connection to the node breaks. wrong: the registry sends wrong bytes, which is detected after most
    of them were forwarded."""
    layer = tar_of({"data": random.Random(engine + fault).randbytes(3_000_000)})
    home = pathlib.Path(tempfile.mkdtemp(prefix="u."))  # podman needs a short path.
    engines = Engines(home)
    with Upstream() as hub, contextlib.closing(Cutter(cluster.base_port + 1, 1_500_000)) as cutter:
        digest = hub.push(APP, "1.0", [layer])
        name = f"{engine}-{fault}"
        answer = cluster.call(1, f"/api/v1/remotes/{name}", "PUT", {"upstream": hub.url}, auth=None)
        assert answer.status == 200, answer
        if fault == "wrong":
            cutter.has_cut, hub.mood.flips = True, 1
        try:
            done = getattr(engines, engine)(f"{cutter.address}/{name}/{APP}:1.0", digest)
        finally:
            engines.stack.close()
            shutil.rmtree(home, ignore_errors=True)
        assert cutter.has_cut and hub.mood.flips == 0
        # All except skopeo and some versions of podman resume the download.
        assert done or engine in ("skopeo", "podman") or fault == "wrong"
        again = cluster.call(1, f"/v2/{name}/{APP}/blobs/{caisson.digest_of(layer)}", auth=None)
        assert again.status == 200 and again.body == layer
