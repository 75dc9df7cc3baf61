"""Docker 26 with buildx and the containerd image store, from Debian 13. It pushes each part of an index under the tag,
which test_index_parts.py only replays. One daemon serves all tests. It has no bridge and changes no network settings,
so no container is started: images are built with COPY, and read with `docker cp`."""
import contextlib
import json
import queue
import re
import shutil
import socket
import subprocess
import threading
import time

import pytest
import yaml

import caisson
import command
import conda_tool
import debian_13
from accounts import new_user
from caisson import wait_until
from client_programs import Person, tool
from clients import host
from pipelines import new_approver, new_name, put_pipeline, two_stages

pytestmark = pytest.mark.interop
API = "/api/v1"
DOCS = caisson.ROOT / "docs"
BOTH = "--platform=linux/amd64,linux/arm64"
REFUSED_POST = "unexpected status from POST request to URL: 403 Forbidden"
REFUSED_PUT = "unexpected status from PUT request to URL: 403 Forbidden"
DOCKERFILE = "FROM scratch\nARG TARGETARCH\nCOPY busybox /bin/\nCOPY $TARGETARCH /name\nCMD [\"/bin/busybox\"]\n"


@pytest.fixture(name="machine", scope="module")
def _machine():
    with tool(debian_13.Machine, ()) as machine:
        place = machine.shared
        (place / "daemon.json").write_text(json.dumps({
            "features": {"containerd-snapshotter": True}, "hosts": [f"unix://{place}/s"], "data-root": f"{place}/data",
            "bridge": "none", "iptables": False, "ip6tables": False, "ip-forward": False, "ip-masq": False}))
        machine.run("sh", "-c", f"dockerd --config-file {place}/daemon.json >{place}/log 2>&1 &")
        try:
            wait_until(lambda: machine.run("docker", "-H", f"unix://{place}/s", "info", check=False).returncode == 0,
                       60, "dockerd answers")
        except AssertionError as late:
            raise AssertionError((place / "log").read_text()[-3000:]) from late
        yield machine


class Developer(Person):
    """Has a pipeline from dev to test, a build context, and a login that Docker gets from the credential helper.
    Docker's command line runs outside the machine, where `caisson` finds its libraries."""

    def __init__(self, cluster, machine, actions=("pull", "push"), registry=None, keys=None, **test):
        self.cluster, self.name, self.registry = cluster, new_name(), registry or host(cluster, 2)
        put_pipeline(cluster, two_stages(self.name, **test) | ({"keys": keys} if keys else {}))
        (machine.shared / self.name).mkdir()
        super().__init__(machine.shared / self.name, new_user(cluster, self.name, actions, f"*/{self.name}/*"))
        self.repository, self.context = f"dev/{self.name}/web", self.home / "web"
        self.image = f"{self.registry}/{self.repository}"
        root, plugins = debian_13.install(), self.config.parent / "cli-plugins"
        plugins.mkdir(parents=True)
        (plugins / "docker-buildx").symlink_to(root / "usr/libexec/docker/cli-plugins/docker-buildx")
        (self.home / "bin" / "docker").symlink_to(root / "usr/bin/docker")
        self.environment["DOCKER_HOST"] = f"unix://{machine.shared}/s"
        self.context.mkdir()
        shutil.copy(root / "usr/bin/busybox", self.context)
        (self.context / "Dockerfile").write_text(DOCKERFILE)
        for architecture in "amd64", "arm64":
            (self.context / architecture).write_text(f"{self.name} on {architecture}")
        self.log_in("http://" + self.registry)

    def build(self, tag, *options, context=None):
        """Returns the build's log."""
        done = self.call("docker", "buildx", "build", "--progress=plain", "--tag", f"{self.image}:{tag}", *options,
                         context or self.context)
        assert done.returncode == 0, done.stderr
        return done.stderr

    def push(self, tag, *options, is_by_buildx=False):
        """Builds and pushes; returns the digest of the index, as Docker knows it."""
        self.build(tag, *options, *["--push"] * is_by_buildx)
        if not is_by_buildx:
            self.must("docker", "push", f"{self.image}:{tag}")
        return self.must("docker", "image", "inspect", "--format={{.Id}}", f"{self.image}:{tag}").strip()

    def forget(self):
        """Removes all images and the build cache from this file's daemon."""
        self.must("docker", "system", "prune", "--all", "--force")

    def pulled_name(self, reference, architecture="amd64"):
        """Pulls and unpacks the image, and returns its file /name."""
        self.must("docker", "pull", f"--platform=linux/{architecture}", reference)
        container = self.must("docker", "create", f"--platform=linux/{architecture}", reference).strip()
        self.must("docker", "cp", f"{container}:/name", self.home / "name")
        self.must("docker", "rm", container)
        return (self.home / "name").read_text()

    def get(self, path):
        answer = self.cluster.call(2, path)
        assert answer.status == 200, answer
        return answer.json()

    def manifest(self, reference):
        return self.get(f"/v2/{self.repository}/manifests/{reference}")

    def history(self, tag):
        found = self.get(f"{API}/repositories/{self.repository}/tags?tag={tag}&history=true")
        return [one["digest"] for one in found["history"]]

    def promotions(self):
        return self.get(f"{API}/promotions?pipeline={self.name}")["promotions"]

    def gate(self, promotion, name):
        return next(one for one in self.get(f"{API}/promotions/{promotion['id']}")["gates"] if one["id"] == name)


@contextlib.contextmanager
def slow_link(address, seconds):
    """Yields HOST:PORT of a relay to the address, which delays all bytes by these seconds in each direction."""
    def read(source, waiting):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                waiting.put((time.monotonic() + seconds, data))
        waiting.put(None)

    def write(target, waiting):
        with contextlib.suppress(OSError):
            for due, data in iter(waiting.get, None):
                caisson.let_pass(max(0, due - time.monotonic()))
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                near = sockets.enter_context(server.accept()[0])
                far = sockets.enter_context(socket.create_connection(address.split(":")))
                for source, target in (near, far), (far, near):
                    waiting = queue.SimpleQueue()
                    threading.Thread(target=read, args=(source, waiting), daemon=True).start()
                    threading.Thread(target=write, args=(target, waiting), daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as server, contextlib.ExitStack() as sockets:
        threading.Thread(target=accept, daemon=True).start()
        yield f"127.0.0.1:{server.getsockname()[1]}"
        server.shutdown(socket.SHUT_RDWR)


def assert_is_quoted(message, done):
    """The command has failed with a message that the page on troubleshooting quotes."""
    assert f"**`{message}`**" in (DOCS / "operate" / "troubleshooting.md").read_text()
    pattern = ".+".join(map(re.escape, message.split("URL")))
    assert done.returncode != 0 and re.search(pattern, done.stderr), done


def test_two_platforms_with_attestations_are_pushed_and_pulled(cluster, machine):
    developer = Developer(cluster, machine)
    assert json.loads(developer.config.read_text())["credHelpers"] == {developer.registry: "caisson"}
    index = developer.push("1", BOTH)
    assert developer.history("1") == [index]
    architectures = sorted(one["platform"]["architecture"] for one in developer.manifest("1")["manifests"])
    assert architectures == ["amd64", "arm64", "unknown", "unknown"]
    for architecture in "amd64", "arm64":
        developer.forget()
        assert developer.pulled_name(developer.image + ":1", architecture) == f"{developer.name} on {architecture}"
    developer.must(caisson.BINARY, "logout")
    assert_is_quoted("no basic auth credentials", developer.call("docker", "pull", developer.image + ":1"))


def test_zstd_layers_are_pushed_and_pulled(cluster, machine):
    developer = Developer(cluster, machine)
    developer.build("1", "--output=type=image,push=true,compression=zstd,force-compression=true")
    layers = developer.manifest(developer.manifest("1")["manifests"][0]["digest"])["layers"]
    assert {one["mediaType"] for one in layers} == {"application/vnd.oci.image.layer.v1.tar+zstd"}
    developer.forget()
    assert developer.pulled_name(developer.image + ":1") == f"{developer.name} on amd64"


@pytest.mark.parametrize("form", ["", ",image-manifest=true"])
def test_a_build_takes_its_steps_from_a_cache_in_the_registry(cluster, machine, form):
    developer = Developer(cluster, machine)
    command.run(cluster, "cache", "create", f"cache/{developer.name}/**", "--bytes", "1GiB")
    cache = f"type=registry,ref={developer.registry}/cache/{developer.name}/web"

    def build(*options):
        """Returns the digest of the image's config. It contains the time of each step, which only a cache preserves.
        The word CACHED in the log is no proof: BuildKit may omit it for a step whose layers it downloads."""
        developer.forget()
        return re.search(r"exporting config (sha256:\w+)", developer.build("1", *options))[1]

    first = build("--cache-from", cache, "--cache-to", f"{cache},mode=max{form}")
    assert build("--cache-from", cache, "--cache-to", f"{cache},mode=max{form}") == first
    assert build() != first


@pytest.mark.parametrize("delay", [0, 0.2])
def test_the_index_takes_the_version_in_an_automatic_stage(cluster, machine, delay):
    with slow_link(host(cluster, 2), delay) as registry:
        developer = Developer(cluster, machine, registry=registry, auto="newest", tags={"version": "semver"})
        pushed = {"1.0.0": developer.push("1.0.0"), "1.1.0": developer.push("1.1.0", BOTH),
                  "1.2.0": developer.push("1.2.0", BOTH, "--provenance=false"),
                  "1.3.0": developer.push("1.3.0", BOTH, is_by_buildx=True)}
        wait_until(lambda: [one["state"] for one in developer.promotions()] == ["committed"] * 4, 30, "four promotions")
        items = [one["items"][0] for one in developer.promotions()]
        assert {item["tags"][0]["name"]: item["digest"] for item in items} == pushed
        for tag, index in pushed.items():  # buildx pushes twice.
            assert developer.history(tag) == [index] * (2 if tag == "1.3.0" else 1)
        developer.forget()
        assert developer.pulled_name(f"{registry}/test/{developer.name}/web:1.3.0") == f"{developer.name} on amd64"


def test_a_cached_rebuild_and_a_second_push_keep_approvals_and_soak_time(cluster, machine):
    ann = new_approver(cluster, "ann" + new_name(), "**")
    developer = Developer(cluster, machine, auto="newest", gates=[
        {"id": "soak", "type": "soak", "min": "2h"}, {"id": "ok", "type": "approvals", "rules": [{"users": [ann[0]]}]}])
    index = developer.push("1.0", BOTH)
    (release,) = wait_until(developer.promotions, 20, "the promotion")
    assert release["items"][0]["digest"] == index
    answer = cluster.call(2, f"{API}/promotions/{release['id']}/approvals", "POST", {"decision": "approve"}, auth=ann)
    assert answer.status == 202, answer
    ready_at = developer.gate(release, "soak")["ready_at"]

    developer.must("docker", "push", developer.image + ":1.0")
    assert developer.push("pr-1", BOTH) != index
    assert developer.manifest("pr-1")["manifests"][:2] == developer.manifest("1.0")["manifests"][:2]
    wait_until(lambda: len(developer.promotions()) > 1, 20, "the promotion of pr-1")
    assert sorted(one["items"][0]["tags"][0]["name"] for one in developer.promotions()) == ["1.0", "pr-1"]
    assert developer.gate(release, "ok")["result"] == "pass"
    assert developer.gate(release, "soak")["ready_at"] == ready_at


def test_who_may_only_add_tags_pushes_one_platform_or_uses_buildx(cluster, machine):
    developer = Developer(cluster, machine, ["pull", "add"])
    for tag in "1", "2", "3":  # The order of the parts varies.
        index = developer.push(f"both-{tag}", BOTH, f"--label=build={tag}", is_by_buildx=True)
        assert developer.history(f"both-{tag}") == [index]
        index = developer.push(tag, f"--label=build={tag}")
        assert developer.history(tag) == [index]
    developer.build("3", "--label=build=another")
    assert_is_quoted(REFUSED_PUT, developer.call("docker", "push", developer.image + ":3"))
    assert developer.history("3") == [index]
    developer.build("4", BOTH)
    assert_is_quoted(REFUSED_PUT, developer.call("docker", "push", developer.image + ":4"))
    (part,) = developer.history("4")
    assert "layers" in developer.manifest(part)


def test_a_push_to_a_promotion_only_stage_fails_as_the_manual_says(cluster, machine):
    developer = Developer(cluster, machine)
    developer.image = f"{developer.registry}/test/{developer.name}/web"
    for words in ["buildx", "build", "--push", developer.context, "--tag"], ["push"]:
        assert_is_quoted(REFUSED_POST, developer.call("docker", *words, developer.image + ":1"))


def block_of(page, language, words):
    (block,) = [one for one in re.findall(rf"```{language}\n(.*?)```", (DOCS / page).read_text(), re.S) if words in one]
    return block


@contextlib.contextmanager
def git_server(machine, developer):
    """Commits the build context, and yields the URL of the folder that has it as web.git."""
    git = ["git", "-C", developer.context, "-c", "user.name=ci", "-c", "user.email=ci@example.com"]
    for words in ["init", "-b", "main"], ["add", "."], ["commit", "-m", "1"], ["clone", "--bare", ".", "../web.git"]:
        developer.must(*git, *words)
    port = caisson.free_base_port()
    with subprocess.Popen([developer.must("git", "--exec-path").strip() + "/git-daemon", "--listen=127.0.0.1",
                           f"--port={port}", "--export-all", f"--base-path={developer.home}"]) as daemon:
        try:
            url = f"git://127.0.0.1:{port}/"
            wait_until(lambda: developer.call("git", "ls-remote", url + "web.git").returncode == 0, 20, "git answers")
            yield url
        finally:
            daemon.terminate()
            caisson.release_base_port(port)


def test_the_provenance_example_of_the_manual_passes_only_with_a_full_ref(cluster, machine):
    developer = Developer(cluster, machine)
    (developer.home / "bin" / "cosign").symlink_to(tool(conda_tool.install, conda_tool.COSIGN))

    def shell(script):
        developer.must("bash", "-euo", "pipefail", "-c", f"cd\n{script}", COSIGN_PASSWORD="",
                       SIGN="--yes --key cosign.key --signing-config offline.json --trusted-root root.json")

    shell(block_of("use/evidence.md", "sh", "generate-key-pair"))
    keys = {"ci": {"pem": (developer.home / "cosign.pub").read_text(), "builders": ["https://ci.example/*"]}}
    with git_server(machine, developer) as url:
        gates = yaml.safe_load(block_of("reference/gates.md", "yaml", "type: provenance").replace(
            "https://github.com/acme/", url))
        put_pipeline(cluster, two_stages(developer.name, gates) | {"keys": keys})
        example = block_of("use/evidence.md", "sh", "builder-id").replace(
            "registry.example/dev/shop/web", developer.image)
        commit = developer.must("git", "-C", developer.context, "rev-parse", "HEAD").strip()
        refusals = {"web": "names no sourceUri", f"{url}web.git": "names no ref", f"{url}web.git#main": "ref is main",
                    f"{url}web.git#{commit}": f"ref is {commit}", f"{url}web.git#refs/heads/main": None}
        for number, (context, refusal) in enumerate(refusals.items()):
            shell(example.replace("https://github.com/acme/web.git#refs/heads/main", context).replace(
                "--push", f"--push --label build={number}").replace(":1.0", f":{number}"))
            said = " ".join(command.run(cluster, "promote", f"{developer.repository}:{number}", "--to", "test",
                                        "--wait", "20s", code=2 if refusal else 0).split())
            assert refusal is None or (refusal in said and "docker buildx build URL#refs/heads/main" in said), said
    said = command.run(cluster, "image", "show", f"{developer.repository}:{number}")
    for architecture in "amd64", "arm64":
        assert re.search(rf"for linux/{architecture}:\n(    .*\n)*    .*provenance/v0.2, verified, by ci", said), said
