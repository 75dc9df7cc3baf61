"""When Debian 12 has left the mirrors, the scripts take its packages from Debian's archive, and still check signatures.

The tests run a copy of the scripts, in which the archive is a server on loopback and the keyring has a test key."""
import functools
import hashlib
import http.server
import os
import shutil
import subprocess
import tempfile
import threading

import pytest

import caisson

pytestmark = pytest.mark.long
PACKAGE = "libraft-dev_0.15.0-1_all.deb"
CONTROL = "Package: libraft-dev\nVersion: 0.15.0-1\nArchitecture: all\nMaintainer: <t@example.com>\nDescription: x\n"
EXPIRED = "Valid-Until: Wed, 08 Jan 2020 00:00:00 UTC\n"


def must(*command, **more):
    return subprocess.run(command, check=True, capture_output=True, timeout=60, **more).stdout


def write(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


@pytest.fixture(scope="module")
def gpg():
    """Runs gpg in January 2020, with three keys. The key `old` expired a year later."""
    with tempfile.TemporaryDirectory() as home:  # The path of the agent's socket must be short.
        run = functools.partial(must, "gpg", "--homedir", home, "--batch", "--faked-system-time", "20200101T000000!")
        try:
            for name, lifetime in (("debian", "never"), ("old", "1y"), ("stranger", "never")):
                run("--passphrase", "", "--quick-generate-key", name, "ed25519", "sign", lifetime)
            yield run
        finally:
            must("gpgconf", "--homedir", home, "--kill", "gpg-agent")


class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        if self.path.startswith("/down/"):
            self.send_error(403)
        else:
            super().do_GET()

    def log_message(self, *_):
        pass


class Debian:
    """A mirror and an archive, which are empty at first, and a checkout that uses them."""

    def __init__(self, place, gpg, server):
        self.place, self.gpg, self.asked = place, gpg, server.asked
        self.url = f"http://127.0.0.1:{server.server_port}"
        scripts = shutil.copytree(caisson.ROOT / "scripts", place / "scripts")
        text = (scripts / "debian-mirror").read_text()
        for real, ours in (("archive=http://archive.debian.org", f"archive={self.url}/archive"),
                           ("keyring=/usr/share/keyrings/debian-archive-keyring.gpg", f"keyring={place}/keys.gpg")):
            assert real in text
            text = text.replace(real, ours)
        (scripts / "debian-mirror").write_text(text)
        write(place / "keys.gpg", gpg("--export", "=debian", "=old"))
        write(place / "apt.conf", f'Dir::Etc "{place}/etc";\n'.encode())  # apt ignores this machine's sources.
        write(place / "package/DEBIAN/control", CONTROL.encode())
        write(place / "package/usr/lib/any/pkgconfig/raft.pc", b"Version: 0.15.0\n")
        (place / "package/DEBIAN").chmod(0o755)
        must("dpkg-deb", "--build", place / "package", place / PACKAGE)

    def publish(self, path, suite="bookworm", signers=("debian",), more=""):
        top, package = self.place / path, (self.place / PACKAGE).read_bytes()
        index = (f"{CONTROL}Filename: {PACKAGE}\nSize: {len(package)}\n"
                 f"SHA256: {hashlib.sha256(package).hexdigest()}\n").encode()
        name = f"main/binary-{architecture()}/Packages"
        release = (f"Codename: {suite}\nDate: Wed, 01 Jan 2020 00:00:00 UTC\n{more}Components: main\n"
                   f"SHA256:\n {hashlib.sha256(index).hexdigest()} {len(index)} {name}\n").encode()
        write(top / PACKAGE, package)
        write(top / "dists" / suite / name, index)
        write(top / "dists" / suite / "Release", release)
        if signers:
            write(top / "dists" / suite / "InRelease",
                  self.gpg(*(f"--local-user=={one}" for one in signers), "--clearsign", input=release))

    def run(self, script, *arguments, mirror="mirror"):
        write(self.place / "etc/sources.list", f"deb {self.url}/{mirror}/debian bookworm main\n".encode())
        environment = {"PATH": os.environ["PATH"], "HOME": self.place, "APT_CONFIG": self.place / "apt.conf"}
        return subprocess.run([self.place / "scripts" / script, *arguments], env=environment, capture_output=True,
                              text=True, timeout=120, check=False)

    def unpacks(self, **more):
        done = self.run("unpack-libraft", **more)
        print(done.stdout, done.stderr)
        assert (done.returncode == 0) == (self.place / "build/libraft/usr/lib/any/pkgconfig/raft.pc").exists()
        return done.returncode == 0

    def asked_archive(self):
        return any(path.startswith("/archive/") for path in self.asked)


def architecture():
    return must("dpkg", "--print-architecture", text=True).strip()


@pytest.fixture
def debian(gpg, tmp_path):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Handler, directory=tmp_path)) as server:
        server.asked = []
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield Debian(tmp_path, gpg, server)
        server.shutdown()


@pytest.mark.parametrize("release, is_taken", [({}, True), ({"more": EXPIRED}, False),
                                               ({"signers": ["stranger"]}, False)])
def test_a_mirror_that_has_the_release_decides(debian, release, is_taken):
    debian.publish("mirror/debian", **release)
    debian.publish("archive/debian")
    assert debian.unpacks() == is_taken and not debian.asked_archive()


def test_a_mirror_that_fails_is_not_replaced(debian):
    debian.publish("archive/debian")
    assert not debian.unpacks(mirror="down") and not debian.asked_archive()


@pytest.mark.parametrize("signers, is_taken", [(["debian"], True), (["old", "debian"], True), (["stranger"], False),
                                               ([], False)])
def test_the_archive_needs_a_valid_signature_but_no_recent_date(debian, signers, is_taken):
    debian.publish("archive/debian", signers=signers, more=EXPIRED)
    assert debian.unpacks() == is_taken and debian.asked_archive()


@pytest.mark.parametrize("file, old, new", [("dists/bookworm/InRelease", b"08 Jan", b"09 Jan"),
                                            (PACKAGE, b"100644", b"100666")])
def test_a_changed_file_of_the_archive_is_refused(debian, file, old, new):
    debian.publish("archive/debian", more=EXPIRED)
    path = debian.place / "archive/debian" / file
    path.write_bytes(path.read_bytes().replace(old, new))
    assert not debian.unpacks() and debian.asked_archive()


@pytest.mark.parametrize("main", ["mirror", "archive"])
def test_security_updates_move_to_the_archive_on_their_own(debian, main):
    debian.publish(f"{main}/debian")
    debian.publish("archive/debian-security", "bookworm-security", more=EXPIRED)
    done = debian.run("debian-packages", architecture(), "libraft-dev")
    assert done.returncode == 0 and done.stdout.endswith(f"/{PACKAGE}\n") and os.path.exists(done.stdout.strip()), done
    assert any(path.startswith("/archive/debian-security/dists/bookworm-security/main/") for path in debian.asked)
