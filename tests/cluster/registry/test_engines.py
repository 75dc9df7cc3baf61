"""Docker 28 with both image stores, containerd 2 and podman 5 use three nodes with TLS, logins and default settings,
behind the HAProxy of the manual. Their link to it is slow, so that a layer takes 30 seconds."""
import concurrent.futures
import contextlib
import functools
import json
import os
import pathlib
import signal
import socket
import tempfile
import threading
import time

import pytest

import caisson
import ldap_server
from caisson import wait_until
from clients import tar_of
from engines import ENGINES, succeeded, write_archive
from proxy_recipes import HOST, proxy, replaced
from proxy_recipes import _nodes  # noqa: F401 (a fixture)

pytestmark = pytest.mark.interop
LAYER_SECONDS = 30
RATE = 500_000  # Bytes per second on each connection, in each direction.
BUFFER = 64 * 1024  # With larger socket buffers, a node would finish a download long before its client does.
# The repositories below via-N/ use node N for downloads and for these parts of an upload, while that node is ready.
BEGINS_AND_CONTINUES = {1: (1, 2), 2: (3, 2), 3: (3, 3)}
# docs/reference/clients.md lists these.
NEEDS_A_SECOND_TRY = {("docker-containerd", "push"), ("containerd", "push"), ("podman", "push")}


def with_routes(text):
    """Without fixed routes, it would be a matter of chance whether a layer passes the node that stops."""
    for node, (begins, continues) in BEGINS_AND_CONTINUES.items():
        for target, methods in (begins, "POST"), (continues, "PATCH PUT"), (node, "GET"):
            text += f"    use-server node-{target} if {{ path_beg /v2/via-{node}/ }} {{ method {methods} }}\n"
    return replaced(text, "global\n", f"global\n    tune.rcvbuf.server {BUFFER}\n    tune.sndbuf.client {BUFFER}\n")


class SlowLink:
    """Forwards connections to a port at RATE. `layers` counts each time that a connection has carried the first
    second of a layer."""

    def __init__(self, port):
        self.port, self.layers = port, 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=[self.listener.accept()[0]], daemon=True).start()

    def serve(self, near):
        with contextlib.suppress(OSError), near, socket.socket() as far:
            far.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER)
            far.connect(("127.0.0.1", self.port))
            back = threading.Thread(target=self.copy, args=(far, near), daemon=True)
            back.start()
            self.copy(near, far)
            back.join()

    def copy(self, source, target):
        done = 0
        with contextlib.suppress(OSError):
            while piece := source.recv(BUFFER):
                target.sendall(piece)
                if done < RATE <= done + len(piece):
                    self.layers += 1
                done += len(piece)
                caisson.let_pass(len(piece) / RATE)
        for end in source, target:
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class Office:
    """The engines, each of which starts when a test first needs it, and their way to the nodes."""

    def __init__(self, stack, nodes):
        self.stack, self.nodes = stack, nodes
        self.place = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="c", suffix="c")))
        self.monkeypatch = stack.enter_context(pytest.MonkeyPatch.context())
        ldap_server.make_certificates(self.place, "IP:127.0.0.1", f"DNS:{HOST}")
        self.monkeypatch.setenv("SSL_CERT_FILE", str(self.place / "ca.pem"))
        # nodes.through() also reaches the proxy.
        nodes.ca.write_text(nodes.ca.read_text() + (self.place / "ca.pem").read_text())
        self.port = stack.enter_context(proxy("HAProxy", nodes, own=self.place, edit=with_routes)).port
        self.link = stack.enter_context(contextlib.closing(SlowLink(self.port)))
        self.engine = functools.cache(self.start)

    def start(self, name):
        place = pathlib.Path(tempfile.mkdtemp(prefix="c", suffix="c", dir=self.place))
        return ENGINES[name](self.stack, place, self.monkeypatch)

    def store(self, repository, size):
        """Pushes an image with one layer directly to a node, and returns its name for the engines."""
        layer = tar_of({"data": os.urandom(size)})
        config = json.dumps({"architecture": "amd64", "os": "linux",
                             "rootfs": {"type": "layers", "diff_ids": [caisson.digest_of(layer)]}}).encode()
        parts = []
        for kind, blob in (caisson.CONFIG, config), (caisson.LAYER, layer):
            parts.append({"mediaType": kind, "digest": caisson.digest_of(blob), "size": len(blob)})
            path = f"/v2/{repository}/blobs/uploads/?digest={parts[-1]['digest']}"
            caisson.expect(self.nodes.call(1, path, "POST", blob), 201)
        manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": parts[0], "layers": parts[1:]}
        caisson.expect(self.nodes.through(self.nodes.ports[0], f"/v2/{repository}/manifests/1", "PUT",
                                          json.dumps(manifest), kind=caisson.MANIFEST), 201)
        return f"{self.link.address}/{repository}:1"

    def load(self, engine, repository, size):
        """Gives the engine a new image with one layer, and returns its name."""
        name, archive = f"{self.link.address}/{repository}:1", self.place / "archive"
        write_archive(archive, name, os.urandom(size))
        engine.load(archive)
        return name

    def transfers(self, node, folder, seconds):
        """Prepares a push and a pull through this node for each engine; returns them as functions."""
        found, size = {}, seconds * RATE
        stored = self.store(f"via-{node}/{folder}/stored", size)
        for name in ENGINES:
            engine = self.engine(name)
            engine.log_in(self.link.address, self.nodes.admin)
            found[name, "push"] = functools.partial(engine.push, self.load(engine, f"via-{node}/{folder}/{name}", size))
            found[name, "pull"] = functools.partial(engine.pull, stored)
        return found

    def stop_during(self, transfers, node, number):
        """Runs the transfers side by side, sends the signal to the node when all are under way, and starts the node
        again. Returns what the failed ones printed, and the seconds that the node needed to stop."""
        self.link.layers = 0
        with concurrent.futures.ThreadPoolExecutor(len(transfers)) as pool:
            running = {key: pool.submit(transfer) for key, transfer in transfers.items()}
            wait_until(lambda: self.link.layers >= len(transfers) or any(one.done() for one in running.values()), 20,
                       "all layers are under way")
            assert not [one.result() for one in running.values() if one.done()], "these ended before the stop"
            begun = time.monotonic()
            self.nodes.signal(node, number)
            self.nodes.wait_exit(node, 300)
            seconds = time.monotonic() - begun
            self.nodes.serve(node)
        wait_until(self.nodes.is_whole, 30, "the node is back")
        return {key: one.result().stderr[-500:] for key, one in running.items() if one.result().returncode}, seconds

    def assert_pushed(self, node, folder):
        for name in ENGINES:
            path = f"/v2/via-{node}/{folder}/{name}"
            (layer,) = self.nodes.call(node, f"{path}/manifests/1").json()["layers"]
            assert caisson.digest_of(self.nodes.call(node, f"{path}/blobs/{layer['digest']}").body) == layer["digest"]


@pytest.fixture(name="office", scope="module")
def _office(nodes):
    with contextlib.ExitStack() as stack:
        yield Office(stack, nodes)


@contextlib.contextmanager
def public_images(nodes):
    def change(verb):
        body = json.dumps({verb: [{"repositories": "public/**", "actions": ["pull"]}]})
        caisson.expect(nodes.through(nodes.ports[0], "/api/v1/access/subjects/anonymous", "POST", body,
                                     kind="application/json"), 200)
    change("grant")
    try:
        yield
    finally:
        change("revoke")


@pytest.mark.parametrize("name", ENGINES)
def test_only_public_images_are_pulled_without_a_login(office, name):
    engine, private = office.engine(name), office.store(f"private/{name}", 1000)
    engine.log_out(office.link.address)
    with public_images(office.nodes):
        succeeded(engine.pull(office.store(f"public/{name}", 1000)))
        assert engine.pull(private).returncode != 0
        own = office.load(engine, f"public/own-{name}", 1000)
        assert engine.push(own).returncode != 0
        engine.log_in(office.link.address, office.nodes.admin)
        succeeded(engine.push(own))
        succeeded(engine.pull(private))
    succeeded(engine.pull(private))  # The stored login also works when nothing is public anymore.


def test_slow_layers_survive_a_rolling_restart(office):
    """Node 1 stops while it stores the uploads, node 2 while it forwards them, and node 3 while it has them alone."""
    for node in BEGINS_AND_CONTINUES:
        failed, seconds = office.stop_during(office.transfers(node, "restart", LAYER_SECONDS), node, signal.SIGTERM)
        assert not failed, f"node {node} stopped after {seconds:.0f} s"
        assert office.link.layers == 2 * len(ENGINES), "an engine had to repeat or resume a layer"
        assert seconds > LAYER_SECONDS / 2, "the layers did not pass this node"
        office.assert_pushed(node, "restart")


def test_after_a_crash_the_second_try_succeeds(office):
    transfers = office.transfers(3, "crash", LAYER_SECONDS // 2)
    failed, _ = office.stop_during(transfers, 3, signal.SIGKILL)
    assert failed.keys() == NEEDS_A_SECOND_TRY, failed
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda key: succeeded(transfers[key]()), failed))
    office.assert_pushed(3, "crash")
