"""Runs client programs and their daemons in directories of their own, apart from the machine's settings."""
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

import caisson
import rights
import conda_tool
import debian_tool
import go_tool
import npm_tool
from accounts import new_user
from clients import need

# Other releases than those of Debian 12 and of the usual pins.
RELEASES = {"docker-28": (debian_tool, debian_tool.DOCKERD, debian_tool.DOCKER, debian_tool.CONTAINERD),
            "containerd-2": (debian_tool, debian_tool.CONTAINERD),
            "podman-5": (conda_tool, conda_tool.PODMAN_5),
            "helm-3": (conda_tool, conda_tool.HELM_3)}


class Person:
    """A user with their own home directory and programs."""

    def __init__(self, path, login):
        self.home, self.login = path, login
        (path / "bin").mkdir()
        (path / "run").mkdir(mode=0o700)
        (path / "bin" / "docker-credential-caisson").symlink_to(caisson.BINARY)
        (path / "policy.json").write_text('{"default":[{"type":"insecureAcceptAnything"}]}')
        self.environment = {"HOME": str(path), "PATH": f"{path}/bin:{os.environ['PATH']}", "TMPDIR": str(path),
                            "XDG_RUNTIME_DIR": f"{path}/run", "DOCKER_HOST": "unix:///nowhere"}
        self.config = path / ".docker" / "config.json"

    def call(self, *command, text=None, **environment):
        return subprocess.run([str(part) for part in command], input=text, capture_output=True, text=True,
                              timeout=600, env={**self.environment, **environment}, check=False)

    def must(self, *command, **more):
        done = self.call(*command, **more)
        assert done.returncode == 0, (command, done.stdout, done.stderr)
        return done.stdout

    def log_in(self, server, *options):
        return self.must(caisson.BINARY, "login", server, "--user", self.login[0], "--password-stdin", *options,
                         text=self.login[1])

    def helper(self, word, text=""):
        return self.call("docker-credential-caisson", word, text=text)


@pytest.fixture(name="person")
def _person(cluster):
    # podman needs a short path, and takes it for a name: that has no underscore at its ends or beside a dot.
    home = pathlib.Path(tempfile.mkdtemp(prefix="c", suffix="c"))
    yield Person(home, new_user(cluster, "login-" + home.name[2:], ["pull", "push"], "login/**"))
    shutil.rmtree(home, ignore_errors=True)


def tool(install, module):
    try:
        return install(*module)
    except (go_tool.CannotRun, conda_tool.CannotRun, npm_tool.CannotRun) as why:
        pytest.skip(str(why))


def use(release, monkeypatch):
    """Puts the programs of one of the RELEASES first on the PATH."""
    installer, *packages = RELEASES[release]
    for package in packages:
        monkeypatch.setenv("PATH", str(tool(installer.install, package).parent), prepend=os.pathsep)


@pytest.fixture(name="release", autouse=True)
def _release(request, monkeypatch):
    if name := getattr(request, "param", None):
        use(name, monkeypatch)
    return name


def also_with(release, marks):
    """A decorator that runs the test a second time, with one of the RELEASES. The file must import _release."""
    return pytest.mark.parametrize("release", [pytest.param(None, id="usual"), pytest.param(release, marks=marks)],
                                   indirect=True)


@pytest.fixture(name="place")
def _short_place():
    path = pathlib.Path(tempfile.mkdtemp(prefix="c", suffix="c"))  # Paths of sockets must be short.
    yield path
    shutil.rmtree(path, ignore_errors=True)


def call(*command, home, timeout=600, text_in=None):
    environment = {**os.environ, "HOME": str(home), "XDG_CONFIG_HOME": str(home),
                   "XDG_CACHE_HOME": str(home), "XDG_DATA_HOME": str(home)}
    for name in ("HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"):
        environment.pop(name, None)
    return subprocess.run([str(part) for part in command], capture_output=True, text=True,
                          timeout=timeout, env=environment, input=text_in, check=False)


def must(*command, **options):
    done = call(*command, **options)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


class Containerd:
    """A daemon with its own root, state and socket, which does not touch those of the machine."""

    def __init__(self, place, login):
        rights.need_namespaces()
        self.ctr_program, daemon = need("ctr"), need("containerd")
        self.place, self.user = place, ":".join(login)
        config = place / "containerd.toml"
        config.write_text(f'version = 2\nroot = "{place}/root"\nstate = "{place}/state"\n'
                          'disabled_plugins = ["io.containerd.grpc.v1.cri", '
                          '"io.containerd.cri.v1.images", "io.containerd.cri.v1.runtime", '
                          '"io.containerd.nri.v1.nri", "io.containerd.internal.v1.opt"]\n'
                          # containerd 2 unpacks only for the snapshotters that are listed here.
                          '[[plugins."io.containerd.transfer.v1.local".unpack_config]]\n'
                          '  platform = "linux"\n  snapshotter = "native"\n'
                          f'[grpc]\n  address = "{place}/s"\n'
                          f'[ttrpc]\n  address = "{place}/t"\n')
        self.log = (place / "containerd.log").open("w")
        self.daemon = subprocess.Popen([daemon, "--config", str(config)], stdout=self.log,
                                       stderr=subprocess.STDOUT)
        try:
            caisson.wait_until(lambda: self.try_ctr("version").returncode == 0, 20,
                               "containerd answers")
        except AssertionError:
            self.close()
            raise

    def try_ctr(self, *arguments):
        return call(self.ctr_program, "--address", self.place / "s", *arguments, home=self.place)

    def ctr(self, *arguments):
        done = self.try_ctr(*arguments)
        assert done.returncode == 0, f"ctr {arguments}: {done.stdout}{done.stderr}"
        return done.stdout

    def pull(self, name):
        return self.ctr("images", "pull", "--plain-http", "--user", self.user, "--snapshotter",
                        "native", name)

    def forget(self, name):
        """Removes the image, so that the next pull has to fetch every byte."""
        self.ctr("images", "rm", "--sync", name)

    def close(self):
        self.daemon.terminate()
        self.daemon.wait(60)
        self.log.close()


class Docker:
    """A daemon with its own directory, which changes no network settings. options: more for dockerd."""

    def __init__(self, place, settings, *options):
        rights.need_namespaces()
        self.place, self.socket, self.program = place, f"unix://{place}/s", need("docker")
        (place / "daemon.json").write_text(settings)
        command = [need("dockerd"), "--config-file", place / "daemon.json", "--data-root", place / "data",
                   "--exec-root", place / "exec", "--pidfile", place / "pid", "-H", self.socket, "--bridge=none",
                   "--iptables=false", "--ip6tables=false", "--ip-forward=false", "--storage-driver=vfs", *options]
        with (place / "log").open("w") as log:
            self.daemon = subprocess.Popen(list(map(str, command)), stdout=log, stderr=log)
        try:
            caisson.wait_until(lambda: self.call("version").returncode == 0, 60, "dockerd answers")
        except AssertionError:
            self.close()
            raise

    def call(self, *arguments, **more):
        return call(self.program, "-H", self.socket, *arguments, home=self.place, **more)

    def close(self):
        self.daemon.terminate()
        self.daemon.wait(60)
