"""On other systems than Debian 12 and 13, the README's commands run in a container (scripts/in-debian), and the
Containerfile builds the image. The quick tests have a stand-in for the engine; the last ones run podman."""
import json
import os
import pathlib
import re
import runpy
import shlex
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile

import pytest

import after_demo
import caisson
import manual
import rights
from clients import need

FEDORA = "ID=fedora\nVERSION_ID=41\n"
# Records each call, with a tab after each argument. The command in its container ends with 7.
ENGINE = r"""#!/bin/sh
{ printf '%s\t' "${0##*/}" "$@"; echo; } >>"$CALLS"
case "$*" in
info) [ "${0##*/}" != "$STUCK" ] || { trap '' TERM; exec sleep 90; }; [ "${0##*/}" != "$BROKEN" ] ;;
"image inspect"*) exit 1 ;;
"ps "*) echo "$PUBLISHED" ;;
"run "*--detach*) ;;
run*) exit 7 ;;
exec*) exit "$DEMO_CODE" ;;
esac
"""


def write(path, text):
    path.write_text(text)
    path.chmod(0o755)


class Host:
    """A copy of the scripts on a system with this os-release (None: it has none) and these programs."""

    def __init__(self, place, release, *programs, kernel="Linux"):
        self.checkout, self.bin, self.log = place / "a checkout", place / "bin", place / "calls"
        shutil.copytree(caisson.ROOT / "scripts", self.checkout / "scripts", ignore=shutil.ignore_patterns("packaging"))
        shutil.copy(caisson.ROOT / "Containerfile", self.checkout)
        script = self.checkout / "scripts" / "debian-release"
        write(script, script.read_text().replace("/etc/os-release", str(place / "os-release")))
        if release is not None:
            (place / "os-release").write_text(release)
        self.bin.mkdir()
        self.log.touch()
        for name in "bash cat cksum cut dirname mkdir mktemp printenv rm sed sleep".split():
            (self.bin / name).symlink_to(shutil.which(name))
        (self.bin / "python3").symlink_to(sys.executable)
        write(self.bin / "uname", f"#!/bin/sh\necho {kernel}\n")
        for name in ("apt-get", "sudo", *programs):
            write(self.bin / name, ENGINE)

    def call(self, script, *arguments, **environment):
        return subprocess.run([self.checkout / "scripts" / script, *arguments], capture_output=True, text=True,
                              stdin=subprocess.DEVNULL, timeout=60, check=False,
                              env={"PATH": str(self.bin), "CALLS": str(self.log), **environment})

    def calls(self, *start):
        calls = [line.split("\t")[:-1] for line in self.log.read_text().splitlines()]
        return [call for call in calls if call[:len(start)] == list(start)]


@pytest.mark.parametrize("release", [FEDORA, "ID=ubuntu\nID_LIKE=debian\nVERSION_ID=24.04\n", None,
                                     "ID=other\nVERSION_ID=12\n", "ID=debian\nVERSION_ID=11\n", "ID=debian\n"])
def test_without_an_engine_nothing_is_installed(tmp_path, release):
    host = Host(tmp_path, release)
    for script in ("demo", "test", "setup"):
        done = host.call(script)
        assert done.returncode == 1 and re.search("Debian 12 or 13.*podman or Docker", done.stderr), done
    assert not host.calls() and not (host.checkout / "build").exists()


@pytest.mark.parametrize("command", [("demo",), ("test", "test_blobs", "-k", "a or b"), ("package", "--arm64"),
                                     ("image", "--platform", "amd64")], ids=lambda command: command[0])
def test_a_command_is_handed_over_with_its_arguments_and_exit_code(tmp_path, command):
    host = Host(tmp_path, FEDORA, "podman", "docker")
    done = host.call(*command, CAISSON_BASE_IMAGE="own/debian", CAISSON_MICROMAMBA_IMAGE="own/micromamba",
                     https_proxy="http://proxy.example")
    assert (done.returncode, done.stderr) == (
        7, f"This system is not Debian 12 or 13, so scripts/{command[0]} runs in a Debian container, with podman.\n")
    [build], [run] = host.calls("podman", "build"), host.calls("podman", "run")
    assert "BASE_IMAGE=own/debian" in build and ("SETUP_OPTION=--tests" in build) == (command[0] == "test")
    assert "MICROMAMBA_IMAGE=own/micromamba" in build
    assert run[run.index("--inside") + 1:] == [f"scripts/{command[0]}", *command[1:]]
    assert f"{host.checkout}:/checkout:ro" in run and "https_proxy" in run and "--privileged" not in run


def test_an_image_is_not_written_where_the_host_cannot_see_it(tmp_path):
    host = Host(tmp_path, FEDORA, "podman")
    done = host.call("image", tmp_path / "elsewhere")
    assert done.returncode == 1 and "build/image" in done.stderr and not host.calls(), done


def test_docker_is_used_if_podman_does_not_work(tmp_path):
    host = Host(tmp_path, FEDORA, "podman", "docker")
    refused = host.call("demo", BROKEN="podman", CAISSON_ENGINE="podman")
    assert refused.returncode == 1 and "'podman info' fails" in refused.stderr, refused
    assert host.call("in-debian", "--privileged", "true", BROKEN="podman").returncode == 7
    assert "--privileged" in host.calls("docker", "run")[0]


def test_an_engine_that_hangs_is_given_up(tmp_path):
    host = Host(tmp_path, FEDORA, "podman")
    done = host.call("demo", STUCK="podman", CAISSON_ENGINE_SECONDS="1")
    assert done.returncode == 1 and "did not answer within 1 s. Restart podman" in done.stderr, done
    assert "docker is not installed" in done.stderr and host.calls() == [["podman", "info"]]
    assert host.call("demo", CAISSON_ENGINE_SECONDS="soon").returncode == 64


def test_help_needs_no_engine(tmp_path):
    host = Host(tmp_path, FEDORA)
    for script in ("demo", "image", "in-debian", "package", "setup", "static", "test"):
        done = host.call(script, "--help")
        assert done.returncode == 0 and f"scripts/{script} " in done.stdout, done


@pytest.mark.parametrize("kernel, code, published, network", [
    ("Linux", 0, "", "host"), ("Linux", 1, "", "host"), ("Darwin", 0, "", "127.0.0.1:5001-5003:5001-5003"),
    ("Darwin", 0, "127.0.0.1:5011->5011/tcp\n127.0.0.1:5001-5003->5001-5003/tcp", "127.0.0.1:5021-5023:5021-5023")])
def test_only_a_demo_that_passed_keeps_its_container(tmp_path, kernel, code, published, network):
    host = Host(tmp_path, None, "docker", kernel=kernel)
    assert host.call("demo", "--keep", DEMO_CODE=str(code), PUBLISHED=published).returncode == code
    assert network in host.calls("docker", "run")[0]
    assert len(host.calls("docker", "stop")) == code


# --- with podman ----------------------------------------------------------------------------------------------------

# The containers share this machine's network and compiler cache, as the roots of scripts/debian-root do.
PODMAN = """#!/bin/sh
case $1 in
run) shift && set -- run --volume {cache}:/root/.cache/ccache "$@" ;;
build) shift && set -- build --volume {cache}:/root/.cache/ccache --network host "$@" ;;
esac
exec {podman} --root {place}/root --runroot {place}/run --tmpdir {place}/tmp "$@"
"""
HOLD = 'mount --bind "$0" /etc/os-release && echo ready && exec sleep infinity'
OWNER = 4242


class Foreign:
    """A clone of the last commit that belongs to another user, on a system that claims to be Fedora."""

    def __init__(self, place):
        self.checkout = place / "a checkout"
        cache = pathlib.Path(os.environ.get("CCACHE_DIR", pathlib.Path.home() / ".cache" / "ccache"))
        cache.mkdir(parents=True, exist_ok=True)
        write(place / "podman", PODMAN.format(cache=shlex.quote(str(cache)), podman=need("podman"), place=place))
        (place / "os-release").write_text(FEDORA)
        (place / "auth").write_text("{}")
        subprocess.run(["git", "clone", "--quiet", "--no-local", "--depth=1", caisson.ROOT, self.checkout], check=True)
        subprocess.run(["chown", "-R", f"{OWNER}:{OWNER}", self.checkout], check=True)
        self.environment = os.environ | {"PATH": f"{place}:{os.environ['PATH']}", "CAISSON_ENGINE": "podman",
                                         "CAISSON_BASE_IMAGE": "localhost/base",
                                         "CAISSON_MICROMAMBA_IMAGE": "localhost/micromamba",
                                         "REGISTRY_AUTH_FILE": f"{place}/auth"}
        self.holder = subprocess.Popen(["unshare", "--mount", "sh", "-c", HOLD, place / "os-release"],
                                       stdout=subprocess.PIPE, text=True)
        assert self.holder.stdout.readline() == "ready\n"

    def start(self, commands):
        return subprocess.Popen(["nsenter", f"--target={self.holder.pid}", "--mount", f"--wdns={self.checkout}", "bash",
                                 "-eo", "pipefail", "-c", commands], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, env=self.environment)

    def run(self, commands, code=0):
        process = self.start(commands)
        output = process.communicate(timeout=1200)[0]
        assert process.returncode == code, f"{commands}: {output[-4000:]}"
        return output


@pytest.fixture(scope="module")
def foreign():
    rights.need_namespaces()
    need("mmdebstrap")
    micromamba = shlex.quote(need("micromamba"))
    if not (caisson.ROOT / ".git").exists():
        pytest.skip("this test clones the last commit, and this tree has no .git")
    with tempfile.TemporaryDirectory(dir="/var/tmp", prefix="c") as place:
        host = Foreign(pathlib.Path(place))
        try:
            host.run(f"scripts/debian-root make {place}/base 12 ca-certificates && "
                     f"tar -c -C {place}/base . | podman import - localhost/base")
            host.run(f"install -D {micromamba} {place}/micromamba/bin/micromamba && "
                     f"tar -c -C {place}/micromamba . | podman import - localhost/micromamba")
            yield host
        finally:
            try:
                host.run("podman rm --all --force")
            finally:
                host.holder.kill()
                host.holder.wait(60)


@pytest.mark.interop
def test_the_demo_and_the_readmes_example_run_in_podman(foreign):
    output = foreign.run("scripts/demo --keep")
    assert "runs in a Debian container, with podman" in output and "Nothing was lost" in output, output
    demo = after_demo.KeptDemo(output)
    inside = " ".join(demo.enter.split()[:4]).replace("-it", "-i")

    def run_in_its_shell(script):
        foreign.run(f"printf %s {shlex.quote(script)} | {inside} tee /tmp/example.sh")
        # The shell reads from a terminal, as it does for a user.
        return foreign.run(f"echo 'bash /tmp/example.sh 2>&1 | cat; exit ${{PIPESTATUS[0]}}' | {demo.enter}")

    demo.check(run_in_its_shell)
    host = demo.url.removeprefix("http://")
    foreign.run(f"""{inside} sh -c '. {demo.enter.split()[-1]} && echo "$CAISSON_PASSWORD"' |
        podman login --tls-verify=false --username admin --password-stdin {host}
        {inside} tar -c -C /bin busybox | podman import - {host}/dev/hello:1.0
        podman push --tls-verify=false {host}/dev/hello:1.0""")
    foreign.run(demo.stop)

    foreign.run("scripts/in-debian sh -c 'mkdir -p build/out; cmake --build build -t caisson >build/out/log; exit 7'",
                code=7)
    again = (foreign.checkout / "build" / "out" / "log").read_text()
    assert again and not re.search("Building|Linking", again), again
    assert {path.lstat().st_uid for path in foreign.checkout.rglob("*")} == {OWNER}

    process = foreign.start("exec scripts/in-debian sh -c 'echo ready; exec sleep 600'")
    assert "ready\n" in process.stdout
    process.send_signal(signal.SIGINT)
    assert process.wait(60) == 130
    assert foreign.run("podman ps --all --quiet") == ""


def files_of(archives):
    found = {}
    for path in archives:
        with tarfile.open(path) as archive:
            for entry in archive:
                content = caisson.digest_of(archive.extractfile(entry).read()) if entry.isreg() else entry.type
                found[os.path.normpath(entry.name)] = (entry.mode & 0o7777, entry.uid, entry.gid, content)
    return found


def read_layout(layout):
    """Returns the configuration and the files of the first image."""
    def blob(descriptor):
        return layout / "blobs" / "sha256" / descriptor["digest"][7:]
    manifest = json.loads((layout / "index.json").read_text())
    while "manifests" in manifest:
        manifest = json.loads(blob(manifest["manifests"][0]).read_text())
    return json.loads(blob(manifest["config"]).read_text())["config"], files_of(map(blob, manifest["layers"]))


@pytest.mark.interop
def test_podman_builds_the_same_image_as_the_script(foreign):
    architecture = runpy.run_path(str(caisson.ROOT / "scripts" / "image"))["native"]()
    foreign.run(f"scripts/in-debian sh -c 'scripts/build release caisson && scripts/static' && "
                f"scripts/image --no-build --cli --platform {architecture}")
    config, files = read_layout(foreign.checkout / "build" / "image")
    labels = config["Labels"]
    blocks = manual.blocks(caisson.ROOT / "docs" / "install" / "container.md")
    # Only Docker's format has a health check.
    foreign.run(f"{blocks[0].text.splitlines()[0]} --format docker --build-arg BASE_IMAGE=localhost/base "
                "--build-arg MICROMAMBA_IMAGE=localhost/micromamba "
                f"--build-arg REVISION={labels['org.opencontainers.image.revision']} "
                f"--build-arg CREATED={labels['org.opencontainers.image.created']}")
    foreign.run("podman push localhost/caisson oci:../built")
    built, built_files = read_layout(foreign.checkout.parent / "built")
    built["Healthcheck"] = json.loads(foreign.run("podman inspect localhost/caisson"))[0]["Healthcheck"]
    del built["Labels"]["io.buildah.version"]
    assert built == config
    assert built_files == files and f"usr/lib/caisson/cli/caisson-linux-{architecture}" in files

    run = "podman run --read-only --ulimit nofile=1024 --ulimit nproc=1024 --network none -v data:/var/lib/caisson"
    foreign.run(f"{run} --rm localhost/caisson cluster init --data-dir /var/lib/caisson --name node-1")
    foreign.run(f"{run} --detach --name node localhost/caisson && podman exec node caisson health --wait 60s")
