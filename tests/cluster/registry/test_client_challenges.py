"""Real clients with their default settings follow the default challenge: directly, and behind an nginx that ends TLS
or replaces the Host header."""
import contextlib
import pathlib
import ssl
import sys

import pytest

import caisson
import conda_tool
import go_tool
import ldap_server
from accounts import new_user
from artifacts import push_chart
from client_programs import call, must, tool
from client_programs import _short_place  # noqa: F401 (a fixture)
from clients import Client, Layout, host
from engines import ENGINES, succeeded, write_archive
from reverse_proxies import NGINX, proxy

pytestmark = pytest.mark.interop
SCHEME = "proxy_set_header X-Forwarded-Proto https;"
# What nginx tells the node. Without a Host of its own, it sends the name of its upstream.
PROXIES = {"as-in-the-manual": "proxy_set_header Host $http_host;" + SCHEME,
           "hides-tls": "proxy_set_header Host $http_host;",
           "replaces-host": SCHEME}
# Its session refuses all addresses but the registry's, and reports them.
ORAS_PY = """
import os, sys, time, oras.client, requests
scheme, registry, name, user, password = sys.argv[1:]
time.sleep = lambda seconds: None  # It waits for minutes between its attempts.

class Elsewhere(requests.adapters.BaseAdapter):
    def send(self, request, **_):
        sys.exit(f"sent elsewhere: {request.url}")

def client():
    made = oras.client.OrasClient(insecure=scheme == "http")
    made.auth.set_basic_auth(user, password)
    made.session.adapters.clear()
    made.session.mount("", Elsewhere())
    made.session.mount(f"{scheme}://{registry}/", requests.adapters.HTTPAdapter())
    return made

os.chdir(os.environ["HOME"])
with open("file", "w") as file:
    file.write("weights")
client().push(target=f"{registry}/{name}:1", files=["file"])
second = client()
(pulled,) = second.pull(target=f"{registry}/{name}:1", outdir="out")
second.push(target=f"{registry}/{name}:2", files=["file"])
assert second.delete_tag(f"{registry}/{name}", "2")
print(open(pulled).read())
"""


@pytest.fixture(name="site", scope="module")
def _site(binary, tmp_path_factory):
    """Yields a node, a login, and the address of each proxy. Clients trust the proxies' CA."""
    assert binary
    folder = tmp_path_factory.mktemp("certificates")
    ldap_server.make_certificates(folder, "IP:127.0.0.1")
    listen = f"{{port}} ssl; ssl_certificate {folder}/server.pem; ssl_certificate_key {folder}/server.key;"
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(caisson.Cluster(nodes=1)))
        monkeypatch = stack.enter_context(pytest.MonkeyPatch.context())
        usual = pathlib.Path(ssl.get_default_verify_paths().cafile).read_text()  # For installing the clients.
        (folder / "trusted.pem").write_text(usual + (folder / "ca.pem").read_text())
        for variable in "SSL_CERT_FILE", "REQUESTS_CA_BUNDLE":
            monkeypatch.setenv(variable, str(folder / "trusted.pem"))
        addresses = {}
        for name, headers in PROXIES.items():
            config = NGINX.replace("{port};", listen).replace("proxy_set_header Host localhost;", headers)
            addresses[name] = f"127.0.0.1:{stack.enter_context(proxy('nginx', cluster.base_port + 1, config))}"
        yield cluster, new_user(cluster, "developer", ["pull", "push"], "team/**"), addresses


@pytest.mark.parametrize("way", ["direct", *PROXIES])
def test_oras_py_keeps_its_password_at_the_registry(site, way, tmp_path):
    cluster, login, addresses = site
    target = ("http", host(cluster, 1)) if way == "direct" else ("https", addresses[way])
    done = call(sys.executable, "-c", ORAS_PY, *target, f"team/{way}", *login, home=tmp_path, timeout=120)
    if way == "replaces-host":
        assert "InvalidURL" in done.stderr and "sent elsewhere" not in done.stderr, done.stderr
    else:
        assert succeeded(done).endswith("weights\n")


@pytest.mark.parametrize("name", ENGINES)
def test_engines_push_and_pull(site, name, place, monkeypatch):
    _, login, addresses = site
    with contextlib.ExitStack() as stack:
        engine = ENGINES[name](stack, place, monkeypatch)
        for way, address in addresses.items():
            image = f"{address}/team/{name}/{way}:1"
            write_archive(place / way, image, way.encode())
            engine.load(place / way)
            engine.log_in(address, login)
            succeeded(engine.push(image))
            succeeded(engine.pull(image))


@pytest.mark.parametrize("way", PROXIES)
def test_tools_push_and_pull(site, way, tmp_path):
    _, login, addresses = site
    address, layout = addresses[way], Layout(tmp_path / "layout")
    oras, crane = tool(go_tool.install, go_tool.ORAS), tool(go_tool.install, go_tool.CRANE)
    helm, folder = tool(conda_tool.install, conda_tool.HELM), f"{address}/team/tools-{way}"
    for program in [oras], [helm, "registry"]:  # crane uses the login of ORAS.
        must(*program, "login", "--username", login[0], "--password-stdin", address, home=tmp_path, text_in=login[1])
    skopeo = Client("skopeo", tmp_path, login)
    skopeo.run("copy", "--all", "--dest-creds", ":".join(login), f"oci:{layout.path}:all", f"docker://{folder}/a:1")
    skopeo.run("inspect", "--raw", "--creds", ":".join(login), f"docker://{folder}/a:1")
    must(oras, "copy", f"{folder}/a:1", f"{folder}/b:1", home=tmp_path)
    must(crane, "copy", f"{folder}/b:1", f"{folder}/c:1", home=tmp_path)
    must(helm, "create", tmp_path / "shop", home=tmp_path)
    must(helm, "package", tmp_path / "shop", "--version", "1.0.0", "--destination", tmp_path, home=tmp_path)
    must(helm, "push", tmp_path / "shop-1.0.0.tgz", f"oci://{folder}", home=tmp_path)
    must(helm, "show", "chart", f"oci://{folder}/shop", home=tmp_path)


def test_public_content_needs_no_login(site, tmp_path):
    cluster, login, addresses = site
    address, helm = addresses["as-in-the-manual"], tool(conda_tool.install, conda_tool.HELM)
    oras, crane = tool(go_tool.install, go_tool.ORAS), tool(go_tool.install, go_tool.CRANE)
    push_chart(cluster, 1, "public/shop", "1.0.0")
    push_chart(cluster, 1, "team/shop", "2.0.0")
    (tmp_path / "main.tf").write_text(f'module "vpc" {{\n  source = "oci://{address}/public/vpc?tag=1"\n}}\n')
    must(sys.executable, "-m", "zipfile", "-c", tmp_path / "vpc.zip", __file__, home=tmp_path)
    must(oras, "push", "--username", cluster.admin[0], "--password-stdin", "--disable-path-validation",
         "--artifact-type", "application/vnd.opentofu.modulepkg", f"{address}/public/vpc:1",
         f"{tmp_path}/vpc.zip:archive/zip", home=tmp_path, text_in=cluster.admin[1])
    rule = [{"repositories": "public/**", "actions": ["pull"]}]
    caisson.expect(cluster.call(1, "/api/v1/access/subjects/anonymous", "POST", {"grant": rule}), 200)
    try:
        must(tool(conda_tool.install, conda_tool.OPENTOFU), f"-chdir={tmp_path}", "get", home=tmp_path)
        for name, options in ("nobody", []), ("developer", ["--username", login[0], "--password", login[1]]):
            if options:
                must(oras, "login", *options, address, home=tmp_path)
            must(helm, "repo", "add", name, f"https://{address}/helm", *options, home=tmp_path)
            charts = must(helm, "search", "repo", f"{name}/", home=tmp_path)
            assert "1.0.0" in charts and ("2.0.0" in charts) == bool(options), charts
            for command in [oras, "repo", "ls"], [crane, "catalog"]:
                names = must(*command, address, home=tmp_path).split()
                assert "public/shop" in names and ("team/shop" in names) == bool(options), (command, names)
    finally:
        caisson.expect(cluster.call(1, "/api/v1/access/subjects/anonymous", "POST", {"revoke": rule}), 200)
