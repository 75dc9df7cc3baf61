"""The kubelet's credential providers: the static program that passes a pod's token on, and the command that exchanges
it. The messages and their rules are those of pkg/credentialprovider/plugin/plugin.go in Kubernetes."""
import json
import os
import shutil
import subprocess
import time
import urllib.parse

import pytest

from caisson import BINARY, BUILD
from tokens import Key

API = "credentialprovider.kubelet.k8s.io/v1"
ISSUER = "https://kubernetes.default.svc.cluster.local"
PROVIDER = BUILD / "caisson-credential-provider"


@pytest.fixture(name="token_of")
def _token_of(cluster, tmp_path_factory):
    """Returns a function that makes the token of a pod in a namespace. Those in `shop` may pull kubelet/**."""
    key = Key(tmp_path_factory.mktemp("kubelet"), "kubelet", "ES256")
    issuer = {"url": ISSUER, "preset": "kubernetes", "audience": "caisson", "jwks": {"keys": [key.public()]}}
    assert cluster.call(1, "/api/v1/issuers/kubelet", "PUT", issuer).status == 200
    rule = {"issuer": "kubelet", "claims": {"sub": "system:serviceaccount:shop:web"},
            "bindings": [{"repositories": "kubelet/**", "actions": ["pull"]}]}
    assert cluster.call(1, "/api/v1/trust/kubelet-web", "PUT", rule).status == 204

    def token_of(namespace):
        now, uid = int(time.time()), "8f3f0e1c-5b0e-4a57-9d0c-0c1d6c1f7a11"
        return key.token({
            "aud": ["caisson"], "exp": now + 3600, "iat": now, "nbf": now, "iss": ISSUER, "jti": uid,
            "sub": f"system:serviceaccount:{namespace}:web",
            "kubernetes.io": {"namespace": namespace, "node": {"name": "worker-1", "uid": uid},
                              "pod": {"name": "web-0", "uid": uid}, "serviceaccount": {"name": "web", "uid": uid}}})

    yield token_of
    for path in ("trust/kubelet-web", "issuers/kubelet"):
        assert cluster.call(1, f"/api/v1/{path}", "DELETE").status == 204


def ask(command, **members):
    """Like the kubelet: one line, without the members that are empty."""
    request = {"kind": "CredentialProviderRequest", "apiVersion": API, "image": "registry.example/kubelet/app",
               **members}
    text = json.dumps({name: value for name, value in request.items() if value}, separators=(",", ":")) + "\n"
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=60, env={}, check=False)


def login_of(done, registry):
    """Returns (user, password), and the seconds for which the kubelet may keep them."""
    assert done.returncode == 0 and done.stderr == "", done
    answer = json.loads(done.stdout)
    auth, kept = answer.pop("auth"), answer.pop("cacheDuration")
    assert answer == {"kind": "CredentialProviderResponse", "apiVersion": API, "cacheKeyType": "Registry"}
    assert list(auth) == [registry] and set(auth[registry]) == {"username", "password"}
    return (auth[registry]["username"], auth[registry]["password"]), int(kept.removesuffix("s"))


def rights_of(cluster, node, **login):
    return [cluster.call(node, f"/v2/{name}/none/tags/list", **login).status for name in ("kubelet", "other")]


def test_the_static_program_runs_in_an_empty_root(cluster, token_of, tmp_path):
    if os.geteuid() != 0:
        pytest.skip("only root can change the root")
    shutil.copy(PROVIDER, tmp_path / "provider")
    command, token = [shutil.which("chroot", path="/usr/sbin:/usr/bin"), tmp_path, "/provider"], token_of("shop")
    done = ask(command, image="registry.example:5000/kubelet/app", serviceAccountToken=token,
               serviceAccountAnnotations={"example.com/note": "x" * 256 * 1024})
    login, kept = login_of(done, "registry.example:5000")
    assert (login[1], kept) == (token, 0)
    assert [rights_of(cluster, node, auth=login) for node in (1, 2, 3)] == [[404, 403]] * 3
    # containerd sends it in a form.
    form = urllib.parse.urlencode({"grant_type": "password", "username": login[0], "password": login[1],
                                   "client_id": "containerd-client", "scope": "repository:kubelet/none:pull"})
    given = cluster.call(2, "/token", "POST", form.encode(), {"Content-Type": "application/x-www-form-urlencoded"},
                         None)
    assert given.status == 200, given
    bearer = {"Authorization": f"Bearer {given.json()['access_token']}"}
    assert cluster.call(3, "/v2/kubelet/none/tags/list", headers=bearer, auth=None).status == 404
    stranger, _ = login_of(ask(command, serviceAccountToken=token_of("other")), "registry.example")
    assert cluster.call(1, "/v2/kubelet/none/tags/list", auth=stranger).status == 401
    assert rights_of(cluster, 1, auth=login) == [404, 403], "all pods have the same user name"


def test_the_command_exchanges_the_token(cluster, token_of):
    """The kubelet refuses the token itself as the password unless its cacheType is Token."""
    registry, token = cluster.url(2).removeprefix("http://"), token_of("shop")
    command, image = [BINARY, "credential-provider"], f"{registry}/kubelet/app"
    for options in ((), ("--server", cluster.url(1))):
        login, kept = login_of(ask([*command, *options], image=image, serviceAccountToken=token), registry)
        assert login[1] != token and 1700 < kept <= 1800, "half of the hour that the key lives"
        assert [rights_of(cluster, node, auth=login) for node in (1, 2, 3)] == [[404, 403]] * 3
    refused = ask(command, image=image, serviceAccountToken=token_of("other"))
    assert refused.returncode == 1 and "no trust rule matches" in refused.stderr and refused.stdout == "", refused


@pytest.mark.parametrize("command", ([PROVIDER], [BINARY, "credential-provider"]), ids=("static", "command"))
def test_requests_that_get_no_login(binary, command):
    for members, words in (({}, "tokenAttributes"),
                           ({"image": "debian"}, "does not include a registry host"),
                           ({"image": "x" * 2 ** 20}, "does not contain a CredentialProviderRequest"),
                           ({"apiVersion": API + "beta1"}, "v1beta1")):
        refused = ask(command, **members)
        assert refused.returncode == 1 and words in refused.stderr and refused.stdout == "", (words, refused.stderr)
    assert ask([*command, "credential-provider"]).returncode == 64
