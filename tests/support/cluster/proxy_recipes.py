"""Nodes with TLS and otherwise default settings, and in front of them a real proxy with the configuration that
docs/install/load-balancers.md shows."""
import base64
import contextlib
import http.client
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import tempfile

import pytest

import caisson
import conda_tool
import debian_13
import ldap_server
from caisson import wait_until
from reverse_proxies import PROXIES

PAGE = caisson.ROOT / "docs" / "install" / "load-balancers.md"
HOST = "registry.example"
TRAEFIK = ("traefik", "3.7.1", "traefik")
LOGIN = "Basic " + base64.b64encode(b"admin:the first password").decode()


class Connection(http.client.HTTPSConnection):
    """To a port of this machine, under the name that the certificate of these nodes has."""

    def __init__(self, port, nodes):
        super().__init__(nodes.host, port, timeout=60)
        self.trust = ssl.create_default_context(cafile=nodes.ca)

    def connect(self):
        self.sock = self.trust.wrap_socket(socket.create_connection(("127.0.0.1", self.port), self.timeout),
                                           server_hostname=self.host)


class Nodes(caisson.ChildCluster):
    """Nodes whose certificate has only one name."""

    def __init__(self, host, nodes):
        super().__init__()
        self.host, self.nodes = host, nodes
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="caisson-test.", dir=caisson.CLUSTERS))
        self.base_port = caisson.free_base_port()
        self.ports = [self.base_port + node for node in (1, 2, 3)]
        self.urls = [f"http://127.0.0.1:{port}" for port in self.ports]
        self.admin = ("admin", "the first password")
        self.ca = self.dir / "ca.pem"
        ldap_server.make_certificates(self.dir, f"DNS:{host}")

    def addresses(self, node):
        return [word for name, offset in (("", 0), ("raft-", 100), ("data-", 200))
                for word in (f"--{name}listen", f"127.0.0.1:{self.base_port + offset + node}")]

    def start(self):
        def run(node, *words):
            place = ["--data-dir", self.data_dir(node), "--name", f"node-{node}", *self.addresses(node)]
            return subprocess.check_output([caisson.BINARY, "cluster", *words, *place], text=True, timeout=180)

        (self.dir / "password").write_text(self.admin[1])
        made = run(1, "init", "--admin-password-file", self.dir / "password", *caisson.standing_token())
        (self.dir / "token").write_text(re.search(r"^Join token: *(.*)", made, re.M)[1])
        self.serve(1)
        for node in range(2, self.nodes + 1):
            run(node, "join", "--token-file", self.dir / "token", "--peer", f"127.0.0.1:{self.base_port + 201}")
            self.serve(node)
        wait_until(self.is_whole, 30, "all nodes vote")

    def more_config(self):
        return ""

    def serve(self, node):
        path = self.dir / f"node-{node}.yaml"
        path.write_text(f"data_dir: {self.data_dir(node)}\nlisten: 127.0.0.1:{self.ports[node - 1]}\nworkers: 1\n"
                        f"tls: {{certificate: {self.dir}/server.pem, key: {self.dir}/server.key}}\n"
                        "log_segment_size: 9MiB\n" + self.more_config())
        with open(self.dir / f"node-{node}.log", "ab") as log:
            self.processes[node] = subprocess.Popen([caisson.BINARY, "serve", "--config", path], stdout=log, stderr=log)
        self.wait_ready([node])

    def is_ready(self, node):
        return self.call(node, "/readyz").status == 200

    def log(self, node):
        return (self.dir / f"node-{node}.log").read_text(errors="replace")

    def through(self, port, path, method="GET", body=None, login=LOGIN, kind="application/octet-stream"):
        with contextlib.closing(Connection(port, self)) as connection:
            connection.request(method, path, body, {"Authorization": login, "Content-Type": kind})
            answer = connection.getresponse()
            return caisson.Answer(answer.status, answer.headers, answer.read())

    def call(self, node, path, method="GET", body=None, *_, **__):
        return self.through(self.ports[node - 1], path, method, body)


@pytest.fixture(name="nodes", scope="module")
def _nodes(binary):
    assert binary
    with contextlib.closing(Nodes(HOST, 3)) as nodes:
        nodes.start()
        yield nodes


def replaced(text, old, new):
    assert old in text, f"the manual no longer has {old!r}"
    return text.replace(old, new)


def section_of(name):
    return PAGE.read_text().split(f"\n## {name}\n")[1].split("\n## ")[0]


def configuration_of(name, folder, addresses):
    """The manual's configuration, with its files in the folder, and each "host:port" in place of a node."""
    text = re.sub(r"/etc/\w+/", f"{folder}/", re.search(r"```\w+\n(.*?)```", section_of(name), re.S)[1])
    for node, address in enumerate(addresses, 1):
        text = replaced(text, f"10.0.0.{node}:5000", address)
    return text


class Proxy:
    """Runs until the stack is closed. ca: the file that it trusts for the nodes. targets: their ports. own: the folder
    with its own certificate. edit: a function that changes the manual's configuration."""

    def __init__(self, stack, name, ca, targets, own, edit):
        self.port = caisson.free_base_port(1) + 1
        stack.callback(caisson.release_base_port, self.port - 1)
        self.address = f"127.0.0.1:{self.port}"
        if name in ("Caddy", "Apache"):
            self.machine = stack.enter_context(debian_13.Machine())
            self.folder = self.machine.shared
        else:
            self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-proxy.")))
        self.section = section_of(name)
        text = configuration_of(name, self.folder, [f"127.0.0.1:{port}" for port in targets])
        shutil.copy(ca, self.folder / "ca.crt")
        shutil.copy(own / "server.pem", self.folder / "registry.crt")
        shutil.copy(own / "server.key", self.folder / "registry.key")
        self.file = self.folder / "registry.yaml"
        command = getattr(self, name.lower())(edit(text))
        with open(self.folder / "out", "wb") as out:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
        stack.callback(self.process.wait)
        stack.callback(self.process.kill)

    def output(self):
        return "".join(path.read_text(errors="replace") for path in (self.folder / "out", self.folder / "error.log")
                       if path.exists())

    def haproxy(self, text):
        parts = ((self.folder / f"registry.{end}").read_text() for end in ("crt", "key"))
        (self.folder / "registry.pem").write_text("".join(parts))
        self.file.write_text(replaced(text, "bind :443", f"bind {self.address}"))
        return [PROXIES["haproxy"], "-db", "-f", self.file]

    def nginx(self, text):
        folders = "".join(f"{kind}_temp_path {self.folder}/{kind};"
                          for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        text = replaced(text, "listen 443", f"listen {self.address}")
        self.file.write_text(replaced(text, "http {", "http { access_log off; " + folders))
        return [PROXIES["nginx"], "-c", self.file, "-e", self.folder / "error.log", "-g",
                f"daemon off; master_process off; pid {self.folder}/pid; error_log {self.folder}/error.log;"]

    def traefik(self, text):
        self.file.write_text(text)
        options = replaced(" ".join(re.findall(r"`(--\S+)`", self.section)), "=:443", f"={self.address}")
        return [conda_tool.install(*TRAEFIK), *replaced(options, "/etc/traefik", str(self.folder)).split(),
                "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=DEBUG"]

    def caddy(self, text):
        self.file.write_text("{\n admin off\n auto_https off\n ocsp_stapling off\n}\n" +
                             replaced(text, f"{HOST} {{", f"https://{HOST}:{self.port} {{\n bind 127.0.0.1"))
        return self.machine.command("caddy", "run", "--adapter", "caddyfile", "--config", self.file)

    def apache(self, text):
        """With Debian's configuration, but for its ports and its default site."""
        self.machine.run("a2enmod", *re.findall(r"`(\w+)`", self.section.split("```")[0]))
        self.machine.run("tee", "/etc/apache2/ports.conf", input=f"Listen {self.address} https\nServerName localhost\n"
                                                                 f"ErrorLog {self.folder}/error.log\n")
        self.machine.run("tee", "/etc/apache2/sites-enabled/000-default.conf",
                         input=replaced(text, "*:443", f"*:{self.port}"))
        return self.machine.command("apache2ctl", "-DFOREGROUND")


@contextlib.contextmanager
def proxy(name, nodes, ca=None, targets=None, own=None, edit=str):
    if name.lower() in PROXIES and not os.path.exists(PROXIES[name.lower()]):
        pytest.skip(f"{name} is not installed")
    with contextlib.ExitStack() as stack:
        try:
            running = Proxy(stack, name, ca or nodes.ca, targets or nodes.ports, own or nodes.dir, edit)
        except conda_tool.CannotRun as why:
            pytest.skip(str(why))
        try:  # Traefik listens before it has read its file, and until then shows a certificate of its own.
            wait_until(lambda: nodes.through(running.port, "/healthz").status != 404, 20, f"{name} answers")
            yield running
        finally:
            print(running.output()[-3000:])
