"""The programs of scripts/static, each alone in an empty root. The one for another processor runs under qemu. The
node is the static program too. All of it is in a network namespace of this file, which has only loopback."""
import contextlib
import ctypes
import json
import os
import pathlib
import select
import shutil
import socket
import socketserver
import ssl
import struct
import subprocess
import threading

import pytest

import caisson
import debian_13
from connections import make_server_certificate
from forward_proxy import ForwardProxy
from pipelines import new_pipeline
from tokens import Issuer, Key

pytestmark = [pytest.mark.interop, pytest.mark.timeout(3600)]  # The first test builds the programs.

NAME = "registry.test"
SERVER = f"https://{NAME}"
CLONE_NEWNET = 0x40000000
PLACES = {
    "debian": "/etc/ssl/certs/ca-certificates.crt",
    "fedora": "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "red-hat": "/etc/pki/tls/certs/ca-bundle.crt",
    "suse": "/etc/ssl/ca-bundle.pem",
    "alpine": "/etc/ssl/cert.pem",
    "debian-directory": "/etc/ssl/certs/HASH.0",
    "fedora-directory": "/etc/pki/ca-trust/extracted/pem/directory-hash/HASH.0",
    "red-hat-directory": "/etc/pki/tls/certs/HASH.0",
    "suse-directory": "/var/lib/ca-certificates/pem/HASH.0",
}


def script(name, *arguments):
    done = subprocess.run([caisson.ROOT / "scripts" / name, *arguments], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done
    return done.stdout.strip()


def program(architecture):
    return caisson.ROOT / "build" / "out" / f"caisson-linux-{architecture}"


@contextlib.contextmanager
def own_network():
    """Moves this thread, and so the threads and processes that it starts, into a new network namespace."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net", "rb") as before:
        if libc.unshare(CLONE_NEWNET) != 0:
            pytest.skip(f"this needs root, to create a network namespace: {os.strerror(ctypes.get_errno())}")
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            assert libc.setns(before.fileno(), CLONE_NEWNET) == 0


@contextlib.contextmanager
def serving(server):
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with server:
        try:
            yield server
        finally:
            server.shutdown()


class Dns(socketserver.BaseRequestHandler):
    """Gives NAME the address 127.0.0.1, and knows no other name."""

    def handle(self):
        query, sender = self.request
        name = b"".join(bytes([len(label)]) + label for label in NAME.encode().split(b".")) + b"\0"
        question = query[12:query.index(b"\0", 12) + 5]
        is_address = question == name + struct.pack("!HH", 1, 1)
        flags = 0x8180 if question.startswith(name) else 0x8183
        answer = struct.pack("!HHHIH4B", 0xc00c, 1, 1, 60, 4, 127, 0, 0, 1) if is_address else b""
        sender.sendto(query[:2] + struct.pack("!5H", flags, 1, is_address, 0, 0) + question + answer,
                      self.client_address)


class Balancer(socketserver.BaseRequestHandler):
    """Ends TLS in front of the node."""

    def handle(self):
        with contextlib.suppress(OSError), self.server.tls.wrap_socket(self.request, server_side=True) as client, \
                socket.create_connection(self.server.node, timeout=60) as node:
            other = {client: node, node: client}
            while ready := select.select(list(other), [], [], 60)[0]:
                if not (data := ready[0].recv(65536)):
                    return
                other[ready[0]].sendall(data)


@pytest.fixture(name="qemu", scope="module")
def _qemu(tmp_path_factory):
    if os.uname().machine != "x86_64":
        pytest.skip("only an amd64 machine builds both programs")
    script("static")
    script("static", "--arm64")
    place = tmp_path_factory.mktemp("qemu")
    package = script("debian-packages", "--suite", "trixie", "--alone", "amd64", "qemu-user")
    subprocess.run(["sh", "-c", 'dpkg-deb --fsys-tarfile "$0" | tar -x ./usr/bin/qemu-aarch64', package], cwd=place,
                   check=True)
    return place / "usr/bin/qemu-aarch64"


@pytest.fixture(name="system_13", scope="module")
def _system_13():
    """Installs it while the network is still there."""
    try:
        return debian_13.install()
    except debian_13.CannotRun as why:
        pytest.skip(str(why))


@pytest.fixture(name="site", scope="module")
def _site(qemu, system_13, tmp_path_factory):
    """A cluster at SERVER. Its attribute ca is the certificate to trust, and ca_hash its name in a directory."""
    place = tmp_path_factory.mktemp("site")
    make_server_certificate(place, f"DNS:{NAME}")
    with own_network(), serving(socketserver.UDPServer(("127.0.0.1", 53), Dns)), \
            serving(socketserver.ThreadingTCPServer(("127.0.0.1", 443), Balancer)) as balancer, \
            contextlib.closing(caisson.Cluster(nodes=1, extra="access_networks: [127.0.0.0/8]\n",
                                               environment={"CAISSON": str(program("amd64"))})) as cluster:
        assert os.path.samefile(f"/proc/{cluster.pid(1)}/exe", program("amd64"))
        balancer.node = ("127.0.0.1", cluster.base_port + 1)
        balancer.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        balancer.tls.load_cert_chain(place / "crt.pem", place / "key.pem")
        cluster.ca = (place / "crt.pem").read_text()
        cluster.ca_hash = subprocess.check_output(["openssl", "x509", "-noout", "-hash"], input=cluster.ca,
                                                  text=True).strip()
        cluster.push_image(1, "dev/seen", "1", "seen")
        yield cluster


class Root:
    """Has the program, a name server, and nothing else."""

    def __init__(self, path, site, architecture, qemu):
        self.path, self.site = path, site
        self.admin = {"CAISSON_URL": SERVER, "CAISSON_USER": site.admin[0], "CAISSON_PASSWORD": site.admin[1]}
        self.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        (path / "bin").mkdir()
        (path / "home").mkdir()
        shutil.copy(program(architecture), path / "bin/caisson")
        self.emulator = []
        if architecture == "arm64":
            shutil.copy(qemu, path / "qemu")
            self.emulator = ["/qemu"]

    def write(self, name, text):
        path = self.path / name.lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def run(self, *words, name="caisson", text=None, **variables):
        return subprocess.run([shutil.which("chroot"), self.path, *self.emulator, f"/bin/{name}", *words], input=text,
                              env={"HOME": "/home", "PATH": "/bin", **variables}, capture_output=True, text=True,
                              timeout=120, check=False)

    def lists(self, **variables):
        done = self.run("repo", "list", **{**self.admin, **variables})
        assert done.returncode == 0 and "dev/seen" in done.stdout, done

    def trust(self):
        self.write(PLACES["debian"], self.site.ca)


@pytest.fixture(name="root", params=["amd64", "arm64"])
def _root(request, site, qemu, tmp_path):
    return Root(tmp_path / "root", site, request.param, qemu)


def test_a_second_run_changes_nothing_and_the_checksums_match(qemu):
    def times():
        return {path: path.stat().st_mtime_ns for path in [*program("amd64").parent.glob("caisson-linux-*"),
                                                           caisson.ROOT / "build/caisson-static"]}
    before = times()
    script("static")
    assert times() == before
    for architecture in ("amd64", "arm64"):
        path = program(architecture)
        assert path.with_suffix(".sha256").read_text() == f"{caisson.digest_of(path.read_bytes())[7:]}  {path.name}\n"


@pytest.mark.parametrize("system", PLACES)
def test_it_finds_the_cas_of_each_system(root, site, system):
    root.write(PLACES[system].replace("HASH", site.ca_hash), site.ca)
    root.lists()


def test_without_cas_it_says_what_to_do(root, site):
    root.write(PLACES["debian"], "")
    done = root.run("repo", "list", **root.admin)
    assert done.returncode == 1 and "install the package ca-certificates" in done.stderr, done
    root.write(f"/own/{site.ca_hash}.0", site.ca)
    root.lists(SSL_CERT_FILE=f"/own/{site.ca_hash}.0")
    root.lists(SSL_CERT_DIR="/own")


def test_it_refuses_the_certificate_of_another_ca(root, tmp_path):
    make_server_certificate(tmp_path, f"DNS:{NAME}")
    root.write(PLACES["debian"], (tmp_path / "crt.pem").read_text())
    done = root.run("repo", "list", **root.admin)
    assert done.returncode == 1 and "--ca-file" in done.stderr and "ca-certificates" not in done.stderr, done


def test_it_ignores_the_openssl_configuration_of_the_host(root):
    """This one leaves OpenSSL without any algorithm, as the command openssl shows."""
    root.trust()
    root.write("/usr/lib/ssl/openssl.cnf", "openssl_conf = a\n[a]\nproviders = b\n[b]\nnull = c\n[c]\nactivate = 1\n")
    root.lists()
    root.lists(OPENSSL_CONF="/usr/lib/ssl/openssl.cnf")
    ordinary = {"OPENSSL_CONF": str(root.path / "usr/lib/ssl/openssl.cnf")}
    assert subprocess.run(["openssl", "rand", "1"], env=ordinary, capture_output=True, check=False).returncode != 0


def test_names_come_from_the_hosts_file_and_then_from_dns(root):
    root.trust()
    root.write("/etc/nsswitch.conf", "hosts: resolve [UNAVAIL=return] myhostname\n")
    root.lists()
    root.write("/etc/hosts", f"127.0.0.2 {NAME}\n")  # Nothing listens there.
    done = root.run("repo", "list", **root.admin)
    assert done.returncode == 5 and "connect" in done.stderr.lower(), done


def test_it_loads_no_module_of_another_glibc(site, system_13):
    """The program has looked the name up when it connects, and its memory then shows what it has loaded."""
    assert list(system_13.glob("usr/lib/*/libnss_hesiod.so.2"))
    with debian_13.Machine() as machine, socket.create_server(("127.0.0.1", 0)) as listener:
        shutil.copy(program("amd64"), machine.shared / "caisson")
        machine.run("sh", "-c", "rm -f /etc/resolv.conf && echo nameserver 127.0.0.1 >/etc/resolv.conf && "
                    "printf '%s: hesiod compat files dns\\n' hosts passwd group services >/etc/nsswitch.conf")
        listener.settimeout(60)
        command = machine.command(machine.shared / "caisson", "repo", "list", "--server",
                                  f"http://{NAME}:{listener.getsockname()[1]}", LANG="C.UTF-8")
        with subprocess.Popen(command) as entered:
            with listener, listener.accept()[0]:
                pid = pathlib.Path(f"/proc/{entered.pid}/task/{entered.pid}/children").read_text().strip()
                maps = pathlib.Path(f"/proc/{pid}/maps").read_text()
            assert entered.wait(120) != 0
        assert "/caisson\n" in maps and ".so" not in maps, maps


def test_a_job_logs_in_through_a_proxy(root, site, tmp_path):
    root.trust()
    root.write("/etc/resolv.conf", "nameserver 127.0.0.2\n")  # Only the proxy knows the name.
    with contextlib.closing(Issuer([Key(tmp_path, "one")])) as issuer, \
            contextlib.closing(ForwardProxy({NAME: ("127.0.0.1", 443)}, login="ann:secret")) as proxy:
        name = f"ci{len(root.emulator)}"
        caisson.expect(site.call(1, f"/api/v1/issuers/{name}", "PUT", {"url": issuer.url, "client_id": "caisson"}), 200)
        caisson.expect(site.call(1, f"/api/v1/trust/{name}", "PUT", {
            "issuer": name, "claims": {"repository_id": "456", "repository_owner_id": "123"},
            "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]}), 204)
        done = root.run("login", "--ci", NAME, CAISSON_ID_TOKEN=issuer.keys[0].token(issuer.claims()),
                        HTTPS_PROXY=f"http://ann:secret@{proxy.address}")
        assert done.returncode == 0 and f"as {name}" in done.stdout, done
        assert {(method, target) for method, target, _ in proxy.seen} == {("CONNECT", f"{NAME}:443")}


def test_it_promotes_and_is_a_credential_helper(root, site):
    root.trust()
    (root.path / "bin/docker-credential-caisson").symlink_to("caisson")
    root.write("/password", site.admin[1])
    done = root.run("login", NAME, "--user", site.admin[0], "--password-file", "/password")
    assert done.returncode == 0, done
    done = root.run("get", name="docker-credential-caisson", text=NAME)
    assert done.returncode == 0, done
    login = json.loads(done.stdout)
    caisson.expect(site.call(1, "/v2/dev/seen/tags/list", auth=(login["Username"], login["Secret"])), 200)
    pipeline = new_pipeline(site)
    digest = site.push_image(1, f"dev/{pipeline}/web", "1.0", pipeline)
    done = root.run("promote", f"dev/{pipeline}/web:1.0", "--to", "test")
    assert done.returncode == 0, done
    assert site.call(1, f"/v2/test/{pipeline}/web/manifests/1.0").headers["Docker-Content-Digest"] == digest


def test_a_static_node_refuses_ldap(site, qemu, tmp_path):
    root = Root(tmp_path / "root", site, "amd64", qemu)
    root.trust()
    root.write("/password", "secret")
    root.write("/corp.yaml", "kind: directory\nname: corp\nurl: ldaps://127.0.0.1:636\nuser: search@corp.test\n"
               "password_file: password\n")
    applied = root.run("apply", "-f", "/corp.yaml", **root.admin)
    done = root.run("directory", "test", "corp", "alice", **root.admin) if applied.returncode == 0 else applied
    assert done.returncode != 0 and "from the Debian package or the container image" in done.stdout + done.stderr, done
