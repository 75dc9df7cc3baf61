"""Programs of Debian 13 that tests run for real, also on Debian 12. They are installed once into a root file system in
build/tools. Needs root and mmdebstrap; raises CannotRun otherwise.

    with debian_13.Machine() as machine:
        machine.run("caddy", "version")

A machine has its own mounts and processes, and a private copy of the root, but this machine's network. Its folder
`shared` has the same path inside and outside. Closing it ends all its processes."""
import fcntl
import hashlib
import pathlib
import shutil
import subprocess
import tempfile

from conda_tool import TOOLS, CannotRun

DEBIAN_ROOT = pathlib.Path(__file__).resolve().parents[3] / "scripts" / "debian-root"
# Each with the start of the version that the tests and docs/reference/clients.md expect.
PINNED = {"docker.io": "26.1.", "docker-cli": "26.1.", "docker-buildx": "0.13.", "389-ds-base": "3.1.",
          "apache2": "2.4.", "caddy": "2.6."}
PACKAGES = (*PINNED, "python3-lib389", "ldap-utils", "ca-certificates", "git", "iproute2", "busybox-static")
START = """mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" "$2/root" &&
mkdir -p "$2/root$2/shared" && mount --bind "$2/shared" "$2/root$2/shared" &&
exec "$0" run "$2/root" sh -c 'echo ready && read -r _'"""


def install():
    """Returns the path of the root."""
    place = TOOLS / f"debian-13-{hashlib.sha256(repr((PINNED, PACKAGES)).encode()).hexdigest()[:12]}"
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / ".debian-13.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first.
        if not place.exists():
            new = place.with_suffix(".new")
            shutil.rmtree(new, ignore_errors=True)  # Of an interrupted installation.
            done = subprocess.run([DEBIAN_ROOT, "make", new, "13", *PACKAGES], capture_output=True, text=True,
                                  timeout=900, check=False)
            if done.returncode == 77:
                raise CannotRun(done.stdout.strip())
            assert done.returncode == 0, done.stdout + done.stderr
            for package, version in PINNED.items():
                found = subprocess.check_output(["dpkg-query", f"--root={new}", "-Wf", "${Version}", package],
                                                text=True)
                assert found.startswith(version), f"Debian 13 now has {package} {found}; update PINNED and the manual"
            new.rename(place)
    return place.resolve()


class Machine:
    def __init__(self):
        root = install()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="caisson-debian-13.", dir="/var/tmp"))
        self.shared = self.folder / "shared"
        for name in ("upper", "work", "root", "shared"):
            (self.folder / name).mkdir()
        # Its first process ends when this pipe closes, so also if the test is killed.
        self.holder = subprocess.Popen(["unshare", "--mount", "sh", "-c", START, DEBIAN_ROOT, root, self.folder],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        if self.holder.stdout.readline() != b"ready\n":
            self.close()
            raise AssertionError("the Debian 13 root cannot be entered; the reason is on the standard error")
        self.first = pathlib.Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().strip()

    def command(self, *words, **variables):
        """The arguments that run this command in the machine, with these variables in its environment."""
        return ["nsenter", "--target", self.first, "--mount", "--pid", "env", "-i", "HOME=/root",
                "PATH=/usr/sbin:/usr/bin", *(f"{name}={value}" for name, value in variables.items()), *map(str, words)]

    def run(self, *words, check=True, timeout=120, input=None, **variables):
        done = subprocess.run(self.command(*words, **variables), input=input or "", capture_output=True, text=True,
                              timeout=timeout, check=False)
        assert done.returncode == 0 or not check, f"{words}: {done.stdout}{done.stderr}"
        return done

    def close(self):
        self.holder.communicate(timeout=60)
        shutil.rmtree(self.folder, ignore_errors=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
