"""Programs from Debian unstable for tests, which no release of Debian has in these versions. Their packages are
unpacked once into build/tools, without their dependencies, and the machine's own packages stay as they are.

Unstable has only one version of each package. When it has moved on from a pinned one, install() raises CannotRun, as it
does if the mirror does not answer. Then update the pin and docs/reference/clients.md."""
import fcntl
import pathlib
import subprocess
import tempfile

from conda_tool import TOOLS, CannotRun

SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "scripts"
DOCKERD = ("docker.io", "28.5", "usr/sbin/dockerd")
DOCKER = ("docker-cli", "28.5", "usr/bin/docker")
CONTAINERD = ("containerd", "2.1", "usr/bin/containerd")  # With ctr.
NOTATION = ("notation", "1.3", "usr/bin/notation")


def run(why, *command, cwd=None):
    try:
        done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, timeout=300, check=False)
    except subprocess.TimeoutExpired as late:
        raise CannotRun(f"{why} within {late.timeout} s") from late
    if done.returncode != 0:
        raise CannotRun(f"{why}: {(done.stderr or done.stdout).strip()[-200:]}")
    return done.stdout.strip()


def install(package, version, program):
    """Returns the path of the program. version: the first two numbers."""
    place = TOOLS / f"{package}-{version}"
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / ".debian-unstable.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first.
        if not place.exists():
            why = f"Debian unstable does not give {package} {version}"
            apt = ["apt-get", "-c", run(why, SCRIPTS / "private-apt", TOOLS / "apt-unstable",
                                        run(why, "dpkg", "--print-architecture"),
                                        run(why, SCRIPTS / "debian-mirror", "sid"))]
            run(why, *apt, "update", "--error-on=any")
            with tempfile.TemporaryDirectory(dir=TOOLS) as work:
                run(why, *apt, "download", f"{package}={version}.*", cwd=work)
                run(why, "dpkg-deb", "--extract", *pathlib.Path(work).glob("*.deb"), "root", cwd=work)
                run(f"{package} of Debian unstable does not run on this system", f"{work}/root/{program}", "--help")
                pathlib.Path(work, "root").rename(place)
    return place / program
