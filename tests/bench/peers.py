"""The servers that `scripts/bench` compares by turns: three nodes of Caisson, and a peer. Each runs on loopback or
in a network namespace, with its files in a directory of its own, and is stopped by its id."""
import contextlib
import functools
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time

import caisson
import go_tool
import harness
import rivals
import zot

ZOT = ("zotregistry.dev/zot/v2", "v2.1.23")
ZOT_GO = {"GOTOOLCHAIN": "go1.27.3", "GOEXPERIMENT": "jsonv2", "GOFLAGS": "-mod=mod"}


def get_zot():
    """Builds it into build/tools, through Go's module proxy; its path. Minutes, and 3 GB of Go's caches."""
    path = go_tool.TOOLS / "zot"
    go = shutil.which("go")
    if go is None:
        raise rivals.Missing("Go, which builds zot, is not installed")
    if path.exists() and go_tool.is_there(go, path, *ZOT):
        return path
    go_tool.TOOLS.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="caisson-zot.") as at:
        # `go install` refuses it, as it does modules that replace others.
        (pathlib.Path(at) / "go.mod").write_text("module peers\n\ngo 1.25\n")
        for words in (["get", "@".join(ZOT)],
                      ["build", "-trimpath", "-ldflags", "-s -w", "-o", str(path), f"{ZOT[0]}/cmd/zot"]):
            done = subprocess.run([go, *words], cwd=at, env={**os.environ, **ZOT_GO}, capture_output=True,
                                  text=True, timeout=go_tool.TIMEOUT, check=False)
            if done.returncode != 0:
                raise rivals.Missing(f"go {' '.join(words)} failed: {done.stderr.strip()[-500:]}")
    return path


def _zot(network, syncs):
    program = zot.find()
    if program is None:
        raise rivals.Missing("zot is not installed; `scripts/bench --get zot` builds it (minutes), "
                             "or put it into PATH")
    return command(f"{shlex.quote(str(program))} serve {{dir}}/zot.json", network,
                   "zot with `commit: true`" if syncs else "zot", functools.partial(zot.configure, commit=syncs))


def _cpu_seconds(pid):
    """Of a process and its children, ended threads included."""
    total = 0.0
    with contextlib.suppress(OSError):
        # The clock that clock_getcpuclockid(3) gives, which Python lacks. /proc counts only in ticks of 10 ms.
        total += time.clock_gettime(~int(pid) << 3 | 2)
        for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            total += _cpu_seconds(child)
    return total


def resident_mib(pid):
    return int(re.search(r"VmRSS:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) / 1024


def earlier(wanted):
    """The path of another build of Caisson. wanted: that path, or a commit, which is built once, as for a release."""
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
        self.settle = settled or (lambda: None)  # Returns once it has nothing left to do.

    def cpu_seconds(self):
        return sum(_cpu_seconds(pid) for pid in self.pids)

    def blob_path(self, digest):
        return f"/{digest}" if self.name == "nginx" else f"/v2/bench/app/blobs/{digest}"


@contextlib.contextmanager
def nodes(binary=None, network=None, name="Caisson", count=3):
    """Nodes that are open to all; clients talk to a follower. binary: another build, beside the usual one."""
    cluster = harness.Nodes(count, binary=binary, extra="open: true", network=network,
                            base_port=6000 if binary else 5000)
    try:
        def follower():
            node = cluster.leader() % count + 1
            return cluster.host(node), cluster.base_port + node

        def settled():
            caisson.wait_until(lambda: cluster.status()["under_replicated"] == 0, 60, "the third copies")
            server.address = follower()  # Another node may lead by now.
        server = Server(name, follower(), [cluster.pid(i) for i in cluster.all()], settled, cluster.admin)
        yield server
    finally:
        cluster.close()


@contextlib.contextmanager
def command(words, network=None, name="the peer", configure=None):
    """A registry by its command line, with {port}, {host} and {dir} filled in; on a network it is node 5. configure
    writes its files, given the three."""
    if network and "{host}" not in words and not configure:
        raise rivals.Missing("the peer's command has no {host}, so it listens on loopback only")
    host = network.host(5) if network else "127.0.0.1"
    port = rivals.free_port()
    with tempfile.TemporaryDirectory(prefix="caisson-peer.") as at:
        if configure:
            configure(at, host, port)
        line = words.replace("{port}", str(port)).replace("{host}", host).replace("{dir}", at)
        with open(pathlib.Path(at) / "log", "w+b") as log, subprocess.Popen(
                [*(network.inside(5) if network else []), *shlex.split(line)], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, start_new_session=True) as process:
            try:
                _wait(process, host, port, log, line)
                yield Server(name, (host, port), [process.pid])
            finally:
                _stop(process)


def _wait(process, host, port, log, line):
    def answers():
        if process.poll() is not None:
            log.seek(0)
            raise rivals.Missing(f"`{line}` ended: {log.read().decode(errors='replace')[-500:]}")
        return caisson.request(f"http://{host}:{port}/v2/", timeout=2).status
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


def registry(wanted, network=None, syncs=False):
    """The registry that --beside names: zot, caisson=COMMIT or FILE, or a command line. syncs: what zot is told."""
    if wanted == "zot":
        return _zot(network, syncs)
    if wanted == "nginx":
        raise rivals.Missing("nginx serves files and takes no pushes")
    if wanted.startswith("caisson="):
        return nodes(earlier(wanted.partition("=")[2]), network, "the other Caisson")
    return command(wanted, network)
