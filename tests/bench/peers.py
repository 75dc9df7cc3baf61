"""The servers that `scripts/bench` compares by turns: three nodes of Caisson, and a peer. Each runs on loopback or
in a network namespace, with its files in a directory of its own, and is stopped by its id."""
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.request

import caisson
import go_tool
import harness
import rivals
import zot

ZOT = ("zotregistry.dev/zot/v2", "v2.1.23")
FILING_SECONDS = 0.65  # Nodes write the files of small content later, with shorter pauses than this.
TRUST_SECONDS = 1.1  # A node trusts its check of a chunk for less time than this (OPEN_BLOB_TRUST_MS).
USUAL_LOG = "log_segment_size: 64MiB"  # The default, which tests lower.
ZOT_LOGIN = ("bench", "bench")
# zot hashes the password for each request, so this is the cheapest hash that it accepts: `htpasswd -2 -r 1000`.
ZOT_HASH = "$5$rounds=1000$caissonbench$MR9Uy3QR.IkK7qR19xOXCXjcp1zvw1CDGmiOviA.537"


def build_with_go(module, version, *programs):
    """Builds programs of the module's folder cmd into build/tools, unless they are there, and returns their paths.
    Unlike go_tool.install(), it leaves the compiler's optimizations on, because a peer's speed is measured."""
    paths = [go_tool.TOOLS / name for name in programs]
    go = shutil.which("go")
    if go is None:
        raise rivals.Missing(f"Go, which builds {module}, is not installed")
    if all(go_tool.is_there(go, path, module, version) for path in paths):
        return paths
    go_tool.TOOLS.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="caisson-peer.") as at:
        # `go install` refuses it, as it does modules that replace others.
        (pathlib.Path(at) / "go.mod").write_text("module peers\n\ngo 1.27\n")
        for words in (["get", f"{module}@{version}"],
                      ["build", "-trimpath", "-ldflags", "-s -w", "-o", f"{go_tool.TOOLS}/",
                       *(f"{module}/cmd/{name}" for name in programs)]):
            done = subprocess.run([go, *words], cwd=at, env=os.environ | {"GOFLAGS": "-mod=mod"}, capture_output=True,
                                  text=True, timeout=go_tool.TIMEOUT, check=False)
            if done.returncode != 0:
                raise rivals.Missing(f"go {' '.join(words)} failed: {done.stderr.strip()[-500:]}")
    return paths


def get_zot():
    """Builds zot and its benchmark zb, and returns their paths. That takes minutes, and 3 GB of Go's caches."""
    return build_with_go(*ZOT, "zot", "zb")


def _zot(network, syncs, tls):
    program = zot.find()
    if program is None:
        raise rivals.Missing("zot is not installed; `scripts/bench --get zot` builds it (minutes), "
                             "or put it into PATH")

    def configure(at, host, port):
        path = zot.configure(at, host, port, commit=syncs)
        if tls:
            path.with_name("htpasswd").write_text(f"{ZOT_LOGIN[0]}:{ZOT_HASH}\n")
            settings = json.loads(path.read_text())
            settings["http"] |= {"tls": {"cert": str(tls[0]), "key": str(tls[1])},
                                 "auth": {"htpasswd": {"path": f"{at}/htpasswd"}}}
            path.write_text(json.dumps(settings))
    return command(f"{shlex.quote(str(program))} serve {{dir}}/zot.json", network,
                   "zot, `commit: true`" if syncs else "zot", configure, ZOT_LOGIN if tls else None)


def _cpu_seconds(pid):
    """Of a process and its children, ended threads included."""
    total = 0.0
    with contextlib.suppress(OSError):
        # The clock that clock_getcpuclockid(3) gives, which Python lacks. /proc counts only in ticks of 10 ms.
        total += time.clock_gettime(~int(pid) << 3 | 2)
        for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            total += _cpu_seconds(child)
    return total


def resident_mib(pid, kind="VmRSS"):
    return int(re.search(rf"{kind}:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def earlier(wanted):
    """The path of another build of Caisson. wanted: a commit, which is built once, as for a release; that path; or
    COMMIT=PATH, which says what the program was built from."""
    wanted = wanted.split("=", 1)[-1]
    if os.path.isfile(wanted):
        return pathlib.Path(wanted).absolute()
    done = subprocess.run([caisson.ROOT / "tests" / "released" / "build-old", "--optimised", wanted],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise rivals.Missing(f"there is no file {wanted}, and {done.stderr.strip()}")
    return pathlib.Path(done.stdout.splitlines()[-1])


class Server:
    """address: (host, port) for clients; pids: whose CPU time counts; login: a name and its password, if it has any."""

    def __init__(self, name, address, pids, settled=None, login=None):
        self.name, self.address, self.pids, self.login = name, address, pids, login
        self.addresses = [address]  # Of all its nodes.
        self.settled = settled or (lambda: None)
        self.quiet_seconds = 0.04  # So long without work means that it has none left.

    def settle(self):
        """Returns once it has nothing left to do: work that it puts off must not slow the next contender."""
        self.settled()
        until = time.monotonic() + 5
        while time.monotonic() < until:
            before = self.cpu_seconds()
            time.sleep(self.quiet_seconds)
            if self.cpu_seconds() - before < 0.01 + 0.08 * self.quiet_seconds:
                return

    def cpu_seconds(self):
        return sum(_cpu_seconds(pid) for pid in self.pids)

    def blob_path(self, digest):
        return f"/{digest}" if self.name == "nginx" else f"/v2/bench/app/blobs/{digest}"


@contextlib.contextmanager
def nodes(binary=None, network=None, name="Caisson", count=3, at_leader=False, tls=None):
    """Nodes that are open to all; clients talk to a follower. binary: another build, beside the usual one. With tls, a
    certificate and its key, clients need TLS and a login."""
    extra = USUAL_LOG + ("" if tls else "\nopen: true")
    cluster = harness.Nodes(count, binary=binary, extra=extra, network=network, base_port=6000 if binary else 5000)
    try:
        secure = _secure_follower(cluster, tls) if tls else None

        def asked():
            node = secure or (cluster.leader() if at_leader else cluster.leader() % count + 1)
            return cluster.host(node), cluster.base_port + node

        def settled():
            caisson.wait_until(lambda: cluster.status()["under_replicated"] == 0, 60, "the third copies")
            server.address = asked()  # Another node may lead by now.
        server = Server(name, asked(), [cluster.pid(i) for i in cluster.all()], settled, cluster.admin)
        server.addresses = [(cluster.host(node), cluster.base_port + node) for node in cluster.all()]
        yield server
    finally:
        cluster.close()


def launch_with_tls(cluster, node, tls):
    """Starts a stopped node. The harness can no longer send requests to it."""
    with open(cluster.dir / f"node-{node}.yaml", "a", encoding="utf-8") as file:
        file.write(f"tls:\n  certificate: {tls[0]}\n  key: {tls[1]}\n")
    cluster.launch(node)


def _secure_follower(cluster, tls):
    """The number of one that now speaks TLS to clients. The others do not, because the harness cannot."""
    node = 2 if cluster.leader() == 3 else 3
    cluster.stop(node)
    launch_with_tls(cluster, node, tls)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(
        context=ssl.create_default_context(cafile=tls[0])))
    caisson.wait_until(lambda: opener.open(f"https://{cluster.address(node, 0)}/readyz", timeout=3).close() is None,
                       20, f"node {node} is ready with TLS")
    return node


@contextlib.contextmanager
def command(words, network=None, name="the peer", configure=None, login=None, machine=5):
    """A server by its command line, with {port}, {host} and {dir} filled in; on a network it runs on that machine.
    configure writes its files, given the three."""
    if network and "{host}" not in words and not configure:
        raise rivals.Missing("the peer's command has no {host}, so it listens on loopback only")
    host = network.host(machine) if network else "127.0.0.1"
    port = rivals.free_port()
    with tempfile.TemporaryDirectory(prefix="caisson-peer.") as at:
        if configure:
            configure(at, host, port)
        line = words.replace("{port}", str(port)).replace("{host}", host).replace("{dir}", at)
        with open(pathlib.Path(at) / "log", "w+b") as log, subprocess.Popen(
                [*(network.inside(machine) if network else []), *shlex.split(line)], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True) as process:
            try:
                _wait(process, host, port, log, line)
                yield Server(name, (host, port), [process.pid], login=login)
            finally:
                _stop(process)


def _wait(process, host, port, log, line):
    def answers():
        if process.poll() is not None:
            log.seek(0)
            raise rivals.Missing(f"`{line}` ended: {log.read().decode(errors='replace')[-500:]}")
        socket.create_connection((host, port), 2).close()
        return True
    caisson.wait_until(answers, 20, f"`{line}` answers on port {port}")


def _stop(process):
    """The process and those that it started: they are a session of their own."""
    if process.poll() is None:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(10)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait(10)


@contextlib.contextmanager
def files(directory):
    """nginx with directory/www."""
    with rivals.nginx(directory) as port:
        pid = int((directory / f"nginx-{port}" / "nginx.pid").read_text())
        yield Server("nginx", ("127.0.0.1", port), [pid])


def registry(wanted, network=None, syncs=False, tls=None):
    """The registry that --beside names: zot, caisson=COMMIT or FILE, or a command line. syncs: what zot is told; tls:
    as for nodes()."""
    if wanted == "zot":
        return _zot(network, syncs, tls)
    if wanted == "nginx":
        raise rivals.Missing("nginx serves files and takes no pushes")
    if wanted.startswith("caisson="):
        return nodes(earlier(wanted.partition("=")[2]), network, "the other Caisson", tls=tls)
    return command(wanted, network)
