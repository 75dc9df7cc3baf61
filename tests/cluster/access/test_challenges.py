"""Where a 401 sends clients, and which lists they get with and without a login."""
import base64
import contextlib
import json
import re
import subprocess
import urllib.request

import pytest

import caisson
from accounts import ask_by_token, token_of
from artifacts import push_chart
from clients import host

NO_ADDRESS = 'Basic realm="Caisson: registry login"'
TLS = {"X-Forwarded-Proto": "https"}
HELM = {"User-Agent": "Helm/4.2.0"}  # As in pkg/getter/httpgetter.go of Helm.


@contextlib.contextmanager
def public(cluster, pattern):
    def change(kind):
        rule = {kind: [{"repositories": pattern, "actions": ["pull"]}]}
        caisson.expect(cluster.call(1, "/api/v1/access/subjects/anonymous", "POST", rule), 200)
    change("grant")
    try:
        yield
    finally:
        change("revoke")


def after_a_401(cluster, path):
    """Fetches JSON with urllib, which sends the administrator's password only after a Basic challenge."""
    passwords = urllib.request.HTTPPasswordMgrWithDefaultRealm()
    passwords.add_password(None, cluster.url(2), *cluster.admin)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPBasicAuthHandler(passwords))
    with opener.open(cluster.url(2) + path, timeout=60) as answer:
        return json.load(answer)


def test_a_realm_is_the_address_that_the_client_used_or_none(cluster):
    own = host(cluster, 1)
    port = own.split(":")[1]
    scope = ',service="caisson",scope="repository:realm/app:delete,pull,push"'
    with public(cluster, "realm/public"):
        for headers, address in (
                ({}, own),
                ({"Host": f"registry:{port}"}, f"registry:{port}"),
                ({"Host": "registry.example"}, "registry.example"),  # A proxy may have ended TLS without a trace.
                ({"Host": "registry.example", "Via": "1.1 proxy"}, "registry.example"),
                ({"Host": "registry.example", **TLS}, "https://registry.example"),
                ({"Host": f"registry.example:{port}", **TLS}, f"https://registry.example:{port}"),
                ({"Host": "r.example:8443", "X-Forwarded-Host": "R.example", **TLS}, "https://r.example:8443"),
                ({"Host": "registry", "Forwarded": "host=registry;proto=https"}, "https://registry"),
                ({"Host": "r.example:444", "X-Forwarded-Host": "r.example:444", **TLS}, "https://r.example:444"),
                ({"Host": "registry:444", **TLS}, "https://registry:444"),
                # Proxies that replace Host.
                (TLS, None),
                ({"Host": f"10.0.0.1:{port}", **TLS}, None),
                ({"Host": f"node-1:{port}", **TLS}, None),
                ({"Host": "upstream", **TLS}, None),
                ({"Host": "localhost"}, None),
                ({"Host": "node.example", "X-Forwarded-Host": "registry.example", **TLS}, None),
                ({"Host": "10.0.0.1:80", "Forwarded": 'host="10.0.0.2:80";proto=https'}, None),
                ({"Host": "r.example", "X-Forwarded-Host": "r.example:8443", **TLS}, None)):
            def challenge(path, **more):
                return cluster.call(1, path, headers=headers | more, auth=None).headers["WWW-Authenticate"]

            wanted = f'Basic realm="{address}/token"{scope}' if address else NO_ADDRESS
            assert challenge("/v2/realm/app/tags/list") == wanted, headers
            assert challenge("/api/v1/users") == NO_ADDRESS, headers
            for got in challenge("/v2/"), challenge("/v2/", Authorization="Bearer old"):
                if address == own or (address or "").startswith("https:"):
                    assert re.match(f'Bearer realm="(http://)?{address}/token"', got), (headers, got)
                else:
                    assert got == wanted.replace(scope, ',service="caisson"'), headers


def test_repositories_are_listed_without_a_login(cluster):
    for name in "listed/public", "listed/private":
        cluster.push_image(1, name, "1", name)
    assert cluster.call(1, "/token", auth=None).status == 401
    with public(cluster, "listed/public"):
        for node, other in (1, 2), (2, 3):
            empty, token = token_of(cluster, node, None), token_of(cluster, node, None, "registry:catalog:*")
            assert ask_by_token(cluster, other, empty, "/v2/").status == 200
            for path in "/v2/_catalog", "/v2/listed/private/tags/list", "/api/v1/repositories":
                assert ask_by_token(cluster, other, empty, path).status == 401, path
            assert ask_by_token(cluster, other, token, "/v2/_catalog").json() == {"repositories": ["listed/public"]}
            assert ask_by_token(cluster, other, token, "/v2/absent/_catalog").json() == {"repositories": []}
        for path, kept in ("/api/v1/repositories", "private"), ("/v2/listed/public/tags/list", None):
            answer = cluster.call(1, path, auth=None)
            assert (answer.status, answer.headers["Cache-Control"]) == (200, kept), "what a proxy may cache"
        first = cluster.call(1, "/v2/_catalog", auth=None)
        assert [one.split()[0] for one in first.headers.get_all("WWW-Authenticate")] == ["Bearer", "Basic"]
        assert "listed/private" in after_a_401(cluster, "/v2/_catalog?last=listed")["repositories"]
        blank = {"Authorization": "Basic " + base64.b64encode(b":").decode()}
        assert cluster.call(1, "/v2/", headers=blank, auth=None).status == 401
    assert [ask_by_token(cluster, 1, token, path).status for path in ("/v2/", "/v2/_catalog")] == [401, 401]


def test_public_charts_have_an_index(cluster):
    push_chart(cluster, 1, "indexed/public/shop", "1.0.0")
    push_chart(cluster, 1, "indexed/private/shop", "2.0.0")
    caisson.expect(cluster.call(1, "/api/v1/virtuals/indexed-all", "PUT", {"members": ["indexed"]}), 200)
    with public(cluster, "indexed/public/**"):
        refusals = set()
        for top in "indexed", "indexed-all":
            for folder, headers, is_served in (("/public", {}, True), ("/public", HELM, True),
                                               ("", HELM, True), ("", {}, False),
                                               ("/private", HELM, False), ("/absent", HELM, False)):
                answer = cluster.call(2, f"/helm/{top}{folder}/index.yaml", headers=headers, auth=None)
                assert answer.status == (200 if is_served else 401), (top, folder, headers)
                if is_served:
                    assert [chart["version"] for chart in answer.json()["entries"]["shop"]] == ["1.0.0"]
                    assert b"private" not in answer.body and answer.headers["Cache-Control"] == "private"
                else:
                    refusals.add(answer.error())
            assert after_a_401(cluster, f"/helm/{top}/index.yaml")["entries"].keys() == {"public/shop", "private/shop"}
        assert len(refusals) == 1, "the answers tell private folders from absent ones"
    assert cluster.call(1, "/helm/indexed/public/index.yaml", auth=None).status == 401
    caisson.expect(cluster.call(1, "/api/v1/virtuals/indexed-all", "DELETE"), 204)


@pytest.mark.slow
def test_the_ca_of_the_manual_passes_strict_checks(tmp_path):
    """Python 3.13 verifies certificates like this by default."""
    blocks = re.findall(r"```sh\n(.*?)```", (caisson.ROOT / "docs/install/tls.md").read_text(), re.S)
    (recipe,) = (block for block in blocks if "openssl req" in block)
    verify = "openssl verify -x509_strict -purpose sslserver -CAfile ca.crt registry.crt"
    done = subprocess.run(["sh", "-ec", recipe + verify], cwd=tmp_path, capture_output=True, text=True, timeout=120,
                          check=False)
    assert done.returncode == 0, done.stderr[-500:]
