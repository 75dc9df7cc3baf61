"""Current container engines behind one interface. Each has its own storage, and loads, pushes and pulls images."""
import contextlib
import json
import shutil
import tarfile

from client_programs import Containerd, Docker, use
from clients import Client, ImageLayout, tar_of


def succeeded(done):
    assert done.returncode == 0, f"{done.args}: {done.stdout[-1000:]}{done.stderr}"
    return done.stdout


def write_archive(path, name, content):
    """Writes an image with one file as an archive that all engines load. path: a new file without a suffix."""
    layout = ImageLayout(path.with_suffix(".layout"))
    image = layout.add_image([tar_of({"data": content})], compress=False)
    layout.name(name, image)
    manifest = json.loads((layout.path / "blobs" / image["digest"].replace(":", "/")).read_text())
    config, layer = ("blobs/" + one["digest"].replace(":", "/") for one in (manifest["config"], *manifest["layers"]))
    (layout.path / "manifest.json").write_text(json.dumps([{"Config": config, "RepoTags": [name], "Layers": [layer]}]))
    with tarfile.open(path, "w") as archive:
        for part in layout.path.iterdir():
            archive.add(part, part.name)
    shutil.rmtree(layout.path)


class Engine:
    """Subclasses define call(), which runs the engine's command line and returns the finished process."""

    def log_in(self, registry, login):
        succeeded(self.call("login", "--username", login[0], "--password-stdin", registry, text=login[1]))

    def log_out(self, registry):
        self.call("logout", registry)  # podman fails if it has no login.

    def load(self, archive):
        succeeded(self.call("load", "--input", archive))

    def push(self, name):
        return self.call("push", name)

    def pull(self, name):
        return self.call("pull", name)


class Docker28(Engine):
    def __init__(self, stack, place, monkeypatch, has_containerd_store=False):
        use("docker-28", monkeypatch)
        (place / "c").mkdir()
        stack.enter_context(contextlib.closing(Containerd(place / "c", ())))
        self.docker = stack.enter_context(contextlib.closing(Docker(
            place, json.dumps({"features": {"containerd-snapshotter": has_containerd_store}}),
            f"--containerd={place}/c/s", *["--storage-driver=native"] * has_containerd_store)))
        info = json.loads(succeeded(self.call("info", "--format=json")))
        assert info["ServerVersion"].startswith("28."), info
        assert ("io.containerd.snapshotter" in str(info["DriverStatus"])) == has_containerd_store, info

    def call(self, *words, text=None):
        return self.docker.call(*words, text_in=text)


class Podman5(Engine):
    def __init__(self, _, place, monkeypatch):
        use("podman-5", monkeypatch)
        self.client = Client("podman", place, None)
        assert " 5." in succeeded(self.call("--version"))

    def call(self, *words, text=None):
        return self.client.try_run(*words, stdin=text)


class Containerd2(Engine):
    """ctr stores no login, but takes one with each command."""

    def __init__(self, stack, place, monkeypatch):
        use("containerd-2", monkeypatch)
        self.call = stack.enter_context(contextlib.closing(Containerd(place, ()))).try_ctr
        self.user = []
        assert succeeded(self.call("version")).count(" 2.") == 2

    def log_in(self, _, login):
        self.user = ["--user", ":".join(login)]

    def log_out(self, _):
        self.user = []

    def load(self, archive):
        succeeded(self.call("images", "import", "--no-unpack", archive))

    def push(self, name):
        return self.call("images", "push", *self.user, name)

    def pull(self, name):
        return self.call("images", "pull", *self.user, "--snapshotter", "native", name)


# Each takes an ExitStack, which ends its daemons, an empty directory with a short path, and pytest's monkeypatch.
ENGINES = {"docker-classic": Docker28,
           "docker-containerd": lambda *arguments: Docker28(*arguments, has_containerd_store=True),
           "containerd": Containerd2,
           "podman": Podman5}
