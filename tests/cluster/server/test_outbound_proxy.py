"""Outgoing requests through a company's proxy: webhooks with `outbound_proxy`, the command line with the usual
variables. The proxy belongs to the test, and every address is on loopback."""
import http.server
import os
import ssl
import subprocess
import threading

import pytest

from caisson import Cluster
from connections import make_server_certificate
from forward_proxy import ForwardProxy
from gatekeeper import SECRET, Gatekeeper, approve, gate_of, wait_code, webhook_pipeline
from pipelines import ask

LOGIN = "office\\caisson:a:p@ss%20word"


class Office:
    """A node whose webhooks use a proxy that knows gates.example and secure.example."""

    def __init__(self, folder):
        self.folder = folder
        self.names = {}
        self.proxy = ForwardProxy(self.names, LOGIN)
        (folder / "secrets").mkdir()
        (folder / "secrets" / "ci-hook").write_bytes(SECRET)
        (folder / "login").write_bytes(b"\xef\xbb\xbf" + LOGIN.encode() + b"\r\n")
        make_server_certificate(folder, "DNS:secure.example")
        (folder / "ca.pem").write_bytes((folder / "crt.pem").read_bytes())
        self.cluster = Cluster(nodes=1, extra=f"""webhook_secrets: {folder}/secrets
webhook_ca: {folder}/ca.pem
webhook_networks: [127.0.0.9]
outbound_proxy: {self.proxy.address}
outbound_direct: [127.0.0.9, direct.localhost]
outbound_proxy_login: {folder}/login
""")

    def close(self):
        self.cluster.close()
        self.proxy.close()

    def asks(self, url, **more):
        """Requests a promotion whose gate calls this webhook, without retries."""
        name = webhook_pipeline(self.cluster, url, **{"retries": 0, **more})
        return ask(self.cluster, 1, name, "dev", "test", "1.0", wait=0)

    def failure(self, url):
        return wait_code(self.cluster, 1, self.asks(url), "WEBHOOK_FAILED")["detail"]

    def passes(self, url):
        waiting = self.asks(url)
        done = self.cluster.call(1, waiting.headers["Location"] + "?wait=20").json()
        assert done["state"] == "committed", (gate_of(done), self.proxy.seen)


@pytest.fixture(scope="module")
def office(tmp_path_factory, binary):
    made = Office(tmp_path_factory.mktemp("office"))
    yield made
    made.close()


@pytest.fixture
def keeper(office):
    server = Gatekeeper()
    server.behave = approve
    office.names["gates.example"] = office.names["secure.example"] = server.server.server_address
    office.proxy.seen.clear()
    yield server
    server.close()


def test_a_webhook_leaves_by_the_proxy(office, keeper):
    office.passes("http://gates.example/gate")
    method, target, _ = office.proxy.seen[0]
    assert (method, target) == ("POST", "http://gates.example/gate")
    assert len(keeper.seen) == 1 and "Proxy-Authorization" not in keeper.seen[0][0]


@pytest.mark.slow
def test_a_tunnel_and_a_changed_ca(office, keeper):
    """Unless told otherwise, libcurl caches CA files for a day, and that of Debian 13 resumes TLS sessions."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(office.folder / "crt.pem", office.folder / "key.pem")
    keeper.server.socket = context.wrap_socket(keeper.server.socket, server_side=True)
    office.passes("https://secure.example/gate")
    assert office.proxy.seen[0][:2] == ("CONNECT", "secure.example:443")
    good = (office.folder / "ca.pem").read_bytes()
    (office.folder / "other").mkdir()
    make_server_certificate(office.folder / "other", "DNS:secure.example")
    (office.folder / "ca.pem").write_bytes((office.folder / "other" / "crt.pem").read_bytes())
    try:
        assert "certificate" in office.failure("https://secure.example/gate")
    finally:
        (office.folder / "ca.pem").write_bytes(good)
    office.passes("https://secure.example/gate")


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_failures_name_the_proxy(office, keeper, scheme):
    name = f"http://{office.proxy.address}"
    detail = office.failure(f"{scheme}://nowhere.example/")
    assert name in detail and "502" in detail, detail
    (office.folder / "login").write_text("caisson:wrong")
    try:
        detail = office.failure(f"{scheme}://gates.example/")
        assert name in detail and "407" in detail and "outbound_proxy_login" in detail, detail
        assert "wrong" not in detail
    finally:
        (office.folder / "login").write_text(LOGIN)
    assert keeper.seen == []


@pytest.mark.slow
def test_addresses_and_own_names_are_not_given_to_the_proxy(office, keeper):
    port = keeper.server.server_address[1]
    for host in ("127.0.0.1", "localhost", "api.localhost.", "127.1", "0x7f.0.0.1", "[::1]",
                 "127.0.0.1."):
        detail = office.failure(f"http://{host}:{port}/")
        assert "webhook_networks" in detail or "not a valid host name" in detail, (host, detail)
    own = office.cluster.base_port
    for host in (f"node-1:{own + 1}", f"NODE-1.example:{own + 201}"):
        assert "port of the cluster" in office.failure(f"http://{host}/"), host
    assert office.proxy.seen == [] and keeper.seen == []


def test_some_hosts_are_reached_without_the_proxy(office, keeper):
    """Their addresses are checked, too: that of direct.localhost is in no configured network."""
    handler = keeper.server.RequestHandlerClass
    with http.server.ThreadingHTTPServer(("127.0.0.9", 0), handler) as inside:
        threading.Thread(target=inside.serve_forever, daemon=True).start()
        office.passes(f"http://127.0.0.9:{inside.server_address[1]}/gate")
        inside.shutdown()
    assert len(keeper.seen) == 1
    port = keeper.server.server_address[1]
    assert "its address is not public" in office.failure(f"http://my.direct.localhost:{port}/")
    assert len(keeper.seen) == 1 and office.proxy.seen == []


# --- the command line -----------------------------------------------------------------------------

def status(binary, server, wrap=(), **variables):
    clean = {name: value for name, value in os.environ.items()
             if not name.lower().endswith("_proxy") and not name.startswith("CAISSON_")}
    return subprocess.run([*wrap, binary, "cluster", "status", "--server", server],
                          capture_output=True, text=True, timeout=120, env={**clean, **variables},
                          check=False)


@pytest.fixture
def border(cluster):
    proxy = ForwardProxy({"registry.example": ("127.0.0.1", cluster.base_port + 1)})
    yield proxy
    proxy.close()


def test_the_command_line_reads_the_usual_variables(cluster, border, binary):
    url, proxy = "http://registry.example:5000", f"http://{border.address}"
    login = {"CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]}
    for variables in ({"http_proxy": proxy}, {"ALL_PROXY": proxy},
                      {"http_proxy": f'"{proxy}"\r'}):  # docker --env-file produces this from a Windows file.
        before = len(border.seen)
        done = status(binary, url, **variables, **login)
        assert done.returncode == 0 and "node-1" in done.stdout, (variables, done)
        assert len(border.seen) > before, variables
    done = status(binary, "https://nowhere.example", HTTPS_PROXY=proxy.replace("//", "//me:secret@"))
    assert done.returncode != 0 and f"HTTPS_PROXY is {proxy}" in done.stderr, done
    assert "secret" not in done.stderr
    assert border.seen[-1][0] == "CONNECT"
    done = status(binary, "http://nowhere.example", http_proxy=proxy)
    assert f"responded with status 502; http_proxy is {proxy}" in done.stderr, done


def test_this_machine_is_reached_directly(cluster, border, binary):
    login = {"CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]}
    for host in ("127.0.0.1", "localhost"):
        done = status(binary, f"http://{host}:{cluster.base_port + 1}",
                      http_proxy=f"http://{border.address}", **login)
        assert done.returncode == 0, done
    assert border.seen == []


@pytest.mark.skipif(subprocess.run(["unshare", "--net", "true"], capture_output=True, check=False)
                    .returncode != 0, reason="cannot make a network namespace")
def test_no_proxy_and_upper_case(border, binary):
    """In its own network, where no name server can receive the query."""
    proxy = f"http://{border.address}"
    for variables in ({"http_proxy": proxy, "NO_PROXY": "other.example,.example"},
                      {"HTTP_PROXY": proxy}):
        done = status(binary, "http://registry.example:5000", ("unshare", "--net"), **variables)
        assert "cannot be looked up" in done.stderr, done
    done = status(binary, "http://registry.example:5000", ("unshare", "--net"), http_proxy=proxy)
    assert "cannot be looked up" not in done.stderr and done.returncode != 0, done
    assert border.seen == []
