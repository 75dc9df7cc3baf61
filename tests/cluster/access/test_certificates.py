"""Programs log in with a certificate, at a node that speaks TLS and with a trust rule for their URI."""
import base64
import contextlib
import http.client
import json
import os
import socket
import ssl
import subprocess

import pytest

import caisson
from caisson import Answer
from clients import Layout, need
from tls_node import make_certificate

WEB, OTHER = "spiffe://example.org/ns/shop/sa/web", "spiffe://example.org/ns/shop/sa/other"


def openssl(*arguments):
    subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True)


class Authority:
    """A CA in its own directory."""

    def __init__(self, directory):
        self.directory = directory
        directory.mkdir()
        self.file = directory / "ca.pem"
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                "-subj", "/CN=mesh", "-keyout", directory / "ca.key", "-out", self.file)

    def client(self, name, uri):
        """Returns (certificate, key) of a client: two files."""
        certificate, key = self.directory / f"{name}.pem", self.directory / f"{name}.key"
        request, extensions = self.directory / f"{name}.csr", self.directory / f"{name}.ext"
        extensions.write_text(f"subjectAltName=URI:{uri}\nextendedKeyUsage=clientAuth\nbasicConstraints=CA:FALSE\n")
        openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                "-keyout", key, "-out", request)
        openssl("x509", "-req", "-in", request, "-CA", self.file, "-CAkey", self.directory / "ca.key",
                "-CAcreateserial", "-days", "1", "-extfile", extensions, "-out", certificate)
        return certificate, key


class Node:
    """A registry of one node that speaks TLS and requires a login."""

    def __init__(self, directory):
        self.directory = directory
        directory.mkdir()
        self.base = caisson.free_base_port(1)
        self.url = f"https://127.0.0.1:{self.base + 1}"
        self.admin = ("admin", "a password for tests")
        make_certificate(directory, "registry")
        (directory / "password").write_text(self.admin[1])
        places = {"listen": self.base + 1, "raft_listen": self.base + 101, "data_listen": self.base + 201}
        options = [word for name, port in places.items()
                   for word in ("--" + name.replace("_", "-"), f"127.0.0.1:{port}")]
        subprocess.run([caisson.BINARY, "cluster", "init", "--data-dir", directory / "data", "--name", "n",
                        "--admin-password-file", directory / "password", *options], check=True, capture_output=True)
        (directory / "node.yaml").write_text(
            f"name: n\ndata_dir: {directory}/data\n"
            + "".join(f"{name}: 127.0.0.1:{port}\n" for name, port in places.items())
            + f"tls:\n  certificate: {directory}/certificate.pem\n  key: {directory}/key.pem\n")
        with open(directory / "log", "wb") as log:
            self.process = subprocess.Popen([caisson.BINARY, "serve", "--config", directory / "node.yaml"],
                                            stdout=log, stderr=log)
        caisson.wait_until(lambda: self.call("/readyz").status == 200, 30, "ready")

    def close(self):
        self.process.terminate()
        assert self.process.wait(60) == 0
        caisson.release_base_port(self.base)

    def connect(self, client=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.directory / "certificate.pem")
        if client is not None:
            context.load_cert_chain(*client)
        return http.client.HTTPSConnection("127.0.0.1", self.base + 1, timeout=60, context=context)

    def call(self, path, method="GET", body=None, client=None, login=None, connection=None, headers=None):
        """Sends one request, on its own connection unless one is given."""
        headers = dict(headers or {})
        if login is not None:
            headers["Authorization"] = "Basic " + base64.b64encode(":".join(login).encode()).decode()
        own = connection or self.connect(client)
        try:
            own.request(method, path, None if body is None else json.dumps(body), headers)
            answer = own.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        finally:
            if connection is None:
                own.close()

    def run(self, *arguments):
        """Runs a command as the administrator."""
        environment = {**os.environ, "CAISSON_URL": self.url, "CAISSON_USER": self.admin[0],
                       "CAISSON_PASSWORD": self.admin[1], "CAISSON_CA_FILE": str(self.directory / "certificate.pem")}
        return subprocess.run([caisson.BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=120,
                              env=environment, check=False)


@pytest.fixture(name="authority", scope="module")
def _authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority") / "mesh")


@pytest.fixture(name="node", scope="module")
def _node(binary, authority, tmp_path_factory):  # pylint: disable=unused-argument
    with contextlib.closing(Node(tmp_path_factory.mktemp("node") / "n")) as node:
        before = node.call("/v2/", client=authority.client("early", WEB))
        assert before.status == 401 and "certificate" not in before.error()[1], "nobody asked for one"
        put = node.run("issuer", "create", "mesh", "--certificate-ca-file", authority.file)
        assert put.returncode == 0 and put.stdout.endswith("Created the issuer mesh.\n"), put
        added = node.run("trust", "create", "shop-web", "--issuer", "mesh", "--claim", f"uri={WEB}", "--grant",
                         "pull,push:dev/**")
        assert added.returncode == 0, added
        yield node


@pytest.fixture(name="own_node")
def _own_node(binary, tmp_path):  # pylint: disable=unused-argument
    with contextlib.closing(Node(tmp_path / "node")) as node:
        yield node


def test_a_certificate_is_a_login(node, authority):
    web = authority.client("web", WEB)
    assert node.call("/v2/", client=web).status == 200
    assert node.call("/api/v1/session", client=web).json()["name"] == "shop-web"
    assert node.call("/v2/dev/none/tags/list", client=web).status == 404
    assert node.call("/v2/prod/none/tags/list", client=web).status == 403
    token = node.call("/token?scope=repository:dev/none:pull", client=web).json()["token"]
    assert node.call("/v2/dev/none/tags/list", headers={"Authorization": f"Bearer {token}"}).status == 404
    for path, body in (("access/keys", {"name": "more"}), ("users/bob", {"password": "a long password"})):
        made = node.call(f"/api/v1/{path}", "POST" if "keys" in path else "PUT", body, web)
        assert made.status == 403, (path, made)
    # Any other login is used instead of the certificate, even if it is wrong.
    assert node.call("/api/v1/session", client=web, login=node.admin).json()["name"] == "admin"
    assert node.call("/v2/", client=web, login=("admin", "wrong")).status == 401


@pytest.mark.long
def test_a_stopping_node_waits_for_a_slow_tls_handshake(tmp_path):
    def is_refused():
        with socket.socket() as probe:
            return probe.connect_ex(address) != 0

    with contextlib.closing(Node(tmp_path / "node")) as node:
        address = ("127.0.0.1", node.base + 1)
        with socket.create_connection(address) as slow, contextlib.closing(node.connect()) as connection:
            node.process.terminate()
            caisson.wait_until(is_refused, 20, "the port refuses new clients")
            caisson.let_pass(3.2)  # Longer than a silent client may take after its handshake.
            context = ssl.create_default_context(cafile=node.directory / "certificate.pem")
            connection.sock = context.wrap_socket(slow, server_hostname=address[0])
            assert node.call("/v2/", connection=connection).status == 401
        node.process.wait(60)


def test_caisson_login_remembers_the_ca(node, tmp_path):
    def run(*arguments, **environment):
        return subprocess.run([caisson.BINARY, *arguments], capture_output=True, text=True, timeout=120, check=False,
                              env={"HOME": str(tmp_path), **environment})
    login = ("login", node.url.removeprefix("https://"), "--user", node.admin[0])
    refusal = run(*login, CAISSON_PASSWORD=node.admin[1]).stderr
    assert "has an untrusted certificate" in refusal and "--ca-file" in refusal, refusal
    assert run(*login, "--ca-file", node.directory / "certificate.pem", CAISSON_PASSWORD=node.admin[1]).returncode == 0
    assert node.url in run("whoami").stdout
    done = run("logout")
    assert done.returncode == 0 and done.stderr == ""


def test_what_does_not_count(node, authority, tmp_path):
    stranger = Authority(tmp_path / "stranger").client("web", WEB)
    for client, words in ((authority.client("other", OTHER), f"'{OTHER}'"), (stranger, "not signed by a trusted CA")):
        refused = node.call("/v2/dev/none/tags/list", client=client)
        assert refused.status == 401 and "your certificate is not accepted" in refused.error()[1], refused
        assert words in refused.error()[1], refused
        assert node.call("/v2/", client=client, login=node.admin).status == 200
    assert node.call("/v2/").status == 401


def test_it_ends_with_its_rule_on_open_connections_too(node, authority):
    added = node.run("trust", "create", "short", "--issuer", "mesh", "--claim", f"uri={OTHER}", "--grant",
                     "pull:dev/**")
    assert added.returncode == 0, added
    connection = node.connect(authority.client("short", OTHER))
    with contextlib.closing(connection):
        for _ in range(2):
            assert node.call("/v2/dev/none/tags/list", connection=connection).status == 404
        assert node.run("trust", "delete", "short").returncode == 0
        assert node.call("/v2/dev/none/tags/list", connection=connection).status == 401


def test_trust_test_takes_a_certificate(node, authority):
    certificate, key = authority.client("tried", WEB)
    told = node.run("trust", "test", certificate)
    assert told.returncode == 0 and "the job logs in as shop-web" in told.stdout, told
    told = node.run("trust", "test", authority.client("refused", OTHER)[0])
    assert told.returncode == 2 and f"uri is '{OTHER}'" in told.stdout, told
    told = node.run("trust", "test", key)
    assert told.returncode == 64 and "private key" in told.stderr, told


def test_issuers_of_certificates_are_set_and_listed(node, authority):
    assert "(certificates)" in node.run("issuer", "list").stdout
    listed = node.call("/api/v1/issuers", login=node.admin).json()["issuers"]
    assert [(one["name"], one["url"], one["keys"]) for one in listed] == [("mesh", "", 1)]
    wrong = node.run("issuer", "create", "leaf", "--certificate-ca-file", authority.client("leaf", WEB)[0])
    assert wrong.returncode == 64 and "CA:TRUE" in wrong.stderr, wrong
    wrong = node.run("issuer", "update", "mesh", "--url", "https://issuer.example", "--audience", "x")
    assert wrong.returncode == 64 and "issuer of certificates" in wrong.stderr, wrong
    wrong = node.run("trust", "create", "all", "--issuer", "mesh", "--claim", "uri=spiffe://example.org/*")
    assert wrong.returncode == 64 and "all" not in node.run("trust", "list").stdout, wrong
    assert node.run("issuer", "delete", "mesh").returncode == 4, "a rule needs it"


def test_skopeo_pushes_by_its_certificate(node, authority, tmp_path):
    certificate, key = authority.client("skopeo", WEB)
    place = tmp_path / "certificates"
    place.mkdir()
    for name, source in (("ca.crt", node.directory / "certificate.pem"), ("client.cert", certificate),
                         ("client.key", key)):
        (place / name).write_bytes(source.read_bytes())
    (tmp_path / "policy.json").write_text('{"default":[{"type":"insecureAcceptAnything"}]}')
    layout = Layout(tmp_path / "layout")
    image = f"docker://127.0.0.1:{node.base + 1}/dev/app:v1"
    command = [need("skopeo"), "--policy", tmp_path / "policy.json", "copy", "--all", "--dest-cert-dir", place,
               f"oci:{layout.path}:all", image]
    home = {"HOME": str(tmp_path), "REGISTRY_AUTH_FILE": str(tmp_path / "auth.json")}
    done = subprocess.run(command, capture_output=True, text=True, timeout=600, env={**os.environ, **home}, check=False)
    assert done.returncode == 0, done
    found = node.call(f"/api/v1/digests/{layout.index}", login=node.admin).json()
    assert [(origin["issuer"], origin["rule"]) for origin in found["origins"]] == [("mesh", "shop-web")]


def test_a_request_under_way_ends_when_its_ca_is_replaced(own_node, tmp_path):
    node = own_node
    old, new = Authority(tmp_path / "old"), Authority(tmp_path / "new")
    client = old.client("web", WEB)
    assert node.run("issuer", "create", "rotated", "--certificate-ca-file", old.file).returncode == 0

    def trust(name, uri):
        return node.run("trust", "create", name, "--issuer", "rotated", "--claim", f"uri={uri}", "--grant",
                        "pull,push:dev/**")

    def put_invalid_manifest(meanwhile):
        """The change comes after the request was admitted. Such a manifest never reaches the log's own check."""
        with contextlib.closing(node.connect(client)) as connection:
            connection.request("PUT", "/v2/dev/rotated/manifests/1", None,
                               {"Content-Length": "1", "Content-Type": caisson.MANIFEST, "Expect": "100-continue"})
            assert connection.sock.recv(1024).startswith(b"HTTP/1.1 100 ")
            done = meanwhile()
            assert done.returncode == 0, done
            connection.send(b"{")
            return connection.getresponse().status

    assert trust("rotated-web", WEB).returncode == 0
    assert put_invalid_manifest(lambda: trust("unrelated", OTHER)) == 400
    assert put_invalid_manifest(
        lambda: node.run("issuer", "update", "rotated", "--certificate-ca-file", new.file)) == 401
