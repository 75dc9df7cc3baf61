"""Requests of nodes to the registries behind remotes: logins, redirects, certificates, and proxies. All registries
belong to the tests, and every address is on loopback."""
import contextlib
import itertools
import socket
import subprocess

import pytest

import caisson
import command
from caisson import Cluster, digest_of
from connections import make_server_certificate
from forward_proxy import ForwardProxy
from upstream import Upstream

PASSWORD = "s3cret word"
numbers = itertools.count(1)


class Site:
    """One node, and the files that its remotes need."""

    def __init__(self, folder, extra=""):
        self.folder = folder
        self.logins = folder / "logins"
        self.logins.mkdir()
        make_server_certificate(folder, "IP:127.0.0.1")
        self.cluster = Cluster(nodes=1, extra=f"""remote_credentials: {self.logins}
remote_networks: [127.0.0.1]
remote_ca: {folder}/crt.pem
{extra}""")

    def remote(self, url, **settings):
        """Creates a remote for this upstream; returns its name."""
        name = f"hub{next(numbers)}"
        answer = self.cluster.call(1, f"/api/v1/remotes/{name}", "PUT", {"upstream": url, **settings})
        assert answer.status == 200, answer
        return name

    def log_in(self, text, mode=0o600):
        """Writes a file with a login; returns its name."""
        path = self.logins / f"login{next(numbers)}"
        path.write_text(text)
        path.chmod(mode)
        return path.name

    def pull(self, name, layer=None):
        """Pulls the manifest of library/app:1.0, or a layer of it."""
        what = "manifests/1.0" if layer is None else "blobs/" + digest_of(layer)
        return self.cluster.call(1, f"/v2/{name}/library/app/{what}")

    def failure(self, name):
        """Returns the reason why the manifest is unavailable."""
        answer = self.pull(name)
        assert answer.status == 503, answer
        assert "WWW-Authenticate" not in answer.headers
        return answer.error()[1]

    def layer_failure(self, name, layer):
        """Returns the node's log after a layer was unavailable, because the answer may already have begun."""
        with contextlib.suppress(OSError):
            assert self.pull(name, layer).status == 503
        return "".join(line for line in self.cluster.log(1).splitlines() if f"remote {name}: " in line)


@pytest.fixture(scope="module")
def site(tmp_path_factory, binary):
    made = Site(tmp_path_factory.mktemp("site"))
    yield made
    made.cluster.close()


@pytest.fixture
def hub():
    with Upstream() as made:
        made.push("library/app", "1.0", [b"a layer"])
        yield made


# --- logins -------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("kind", ["basic", "token"])
def test_a_corrected_password_counts_at_once(site, hub, kind):
    hub.mood.login, hub.mood.user = kind, f"me:{PASSWORD}"
    login = site.log_in("me:wrong")
    name = site.remote(hub.url, credentials=login)
    assert "refuses the remote's login" in site.failure(name)
    (site.logins / login).write_text(f"me:{PASSWORD}\n")
    assert site.pull(name).status == 200
    assert PASSWORD not in site.cluster.log(1)


@pytest.mark.parametrize("kind", ["basic", "token"])
def test_remote_test_uses_the_present_credentials(site, hub, kind):
    hub.mood.login, hub.mood.user = kind, f"me:{PASSWORD}"
    login = site.logins / site.log_in(f"me:{PASSWORD}")
    name = site.remote(hub.url, credentials=login.name)
    for change, code in ((login.touch, 0), (lambda: login.write_text("me:wrong"), 1),
                         (lambda: login.write_text(f"me:{PASSWORD}"), 0), (login.unlink, 1)):
        change()
        command.run(site.cluster, "remote", "test", f"{name}/library/app:1.0", code=code, node=1)


def test_a_program_prints_the_login(site, hub):
    hub.mood.login, hub.mood.user = "basic", f"AWS:{hub.url}"
    name = site.remote(hub.url, credentials=site.log_in('#!/bin/sh\necho "AWS:$1"\n', 0o700))
    assert site.pull(name).status == 200
    name = site.remote(hub.url, credentials=site.log_in("#!/bin/sh\nexit 7\n", 0o700))
    assert "status 7" in site.failure(name)


def test_a_program_runs_again_if_the_token_service_refuses_its_login(site, hub, tmp_path):
    hub.mood.login, hub.mood.token_seconds = "token", 300
    name = site.remote(hub.url, credentials=site.log_in(f"#!/bin/sh\ncat {tmp_path}/login\n", 0o700))
    for repository in ("first", "second"):  # Each needs its own token.
        hub.push(f"library/{repository}", "1.0")
        hub.mood.user = f"me:password-{repository}"
        (tmp_path / "login").write_text(hub.mood.user)
        assert site.cluster.call(1, f"/v2/{name}/library/{repository}/manifests/1.0").status == 200


def test_another_host_gets_the_login_only_if_it_is_named(site, hub):
    hub.mood.login, hub.mood.user, hub.mood.has_foreign_realm = "token", f"me:{PASSWORD}", True
    login = site.log_in(f"me:{PASSWORD}")
    site.failure(site.remote(hub.url, credentials=login))
    tokens = [seen for seen in hub.seen if seen.kind == "token"]
    assert tokens and all("Authorization" not in seen.headers for seen in tokens)
    name = site.remote(hub.url, credentials=login, auth_hosts=[hub.other_url.removeprefix("http://")])
    assert site.pull(name).status == 200


def test_one_token_for_each_expiry(site, hub):
    hub.mood.login, hub.mood.token_seconds = "token", 300
    name = site.remote(hub.url)
    assert site.pull(name).status == 200
    assert site.pull(name, b"a layer").body == b"a layer"
    assert hub.count("token") == 1


def test_a_login_that_lost_its_right_deletes_no_tags(site):
    """Docker Hub answers as for a repository that does not exist."""
    with Upstream(product="hub") as hub:
        hub.push("library/app", "1.0")
        name = site.remote(hub.url, credentials=site.log_in(f"{hub.user}:{hub.password}"), keep={"gone": "0s"},
                           auth_hosts=[hub.other_url.removeprefix("http://")])
        assert site.pull(name).status == 200
        hub.repositories.clear()
        hub.tokens.clear()
        answer = site.cluster.call(1, f"/api/v1/remotes/{name}/refresh", "POST",
                                   {"repository": "library/app", "tag": "1.0"})
        assert b"hides it" in answer.body, answer
        assert site.pull(name).status == 200
        assert site.cluster.call(1, f"/v2/{name}/library/app/manifests/2.0").status == 503
        assert site.cluster.call(1, f"/v2/{name}/library/typo/manifests/1.0").status == 404


def test_a_policy_of_the_registry_is_named_and_is_no_outage(site):
    with Upstream(product="harbor") as harbor:
        harbor.blocked.add(harbor.push("library/app", "1.0"))
        name = site.remote(harbor.url)
        assert "3 vulnerabilities" in site.failure(name)
        assert f'caisson_remote_up{{remote="{name}"}} 1' in site.cluster.call(1, "/metrics").body.decode()


# --- redirects ----------------------------------------------------------------------------------------------------

def test_a_cdn_gets_no_login(site, hub):
    hub.mood.login, hub.mood.has_cdn = "token", True
    name = site.remote(hub.url)
    assert site.pull(name).status == 200
    assert site.pull(name, b"a layer").body == b"a layer"
    assert hub.count("cdn") == 1
    assert "sig=secret" not in site.cluster.log(1)


def test_redirects_to_where_nodes_may_not_go(site, hub):
    """127.0.0.2 is in no configured network. The test listens there itself, and must get no connection."""
    name = site.remote(hub.url)
    assert site.pull(name).status == 200
    with socket.create_server(("127.0.0.2", 0)) as listener:
        hub.mood.redirect = f"http://127.0.0.2:{listener.getsockname()[1]}/data"
        assert "remote_networks" in site.layer_failure(name, b"a layer")
        listener.settimeout(0.2)
        with pytest.raises(TimeoutError):
            listener.accept()


@pytest.mark.parametrize("target, reason", [("/livez", "port of this cluster"), (None, "redirects more than")])
def test_redirects_to_the_cluster_and_in_a_loop(site, hub, target, reason):
    name = site.remote(hub.url)
    assert site.pull(name).status == 200
    hub.mood.redirect = (site.cluster.url(1) + target if target else
                         f"{hub.url}/v2/library/app/blobs/{digest_of(b'a layer')}")
    assert reason in site.layer_failure(name, b"a layer")


# --- certificates -------------------------------------------------------------------------------------------------

def test_https_by_the_configured_ca_and_never_back_to_http(site, hub, tmp_path):
    with Upstream(tls=(site.folder / "crt.pem", site.folder / "key.pem")) as safe:
        safe.push("library/app", "1.0", [b"a layer"])
        name = site.remote(safe.url)
        assert site.pull(name).status == 200
        safe.mood.redirect = f"{hub.url}/v2/library/app/blobs/{digest_of(b'a layer')}"
        assert "from https to http" in site.layer_failure(name, b"a layer")
        assert hub.count() == 0
    make_server_certificate(tmp_path, "IP:127.0.0.1")
    with Upstream(tls=(tmp_path / "crt.pem", tmp_path / "key.pem")) as other:
        other.push("library/app", "1.0")
        assert "remote_ca" in site.failure(site.remote(other.url))
        done = subprocess.run([caisson.BINARY, "image", "import", other.url + "/library/app"], capture_output=True,
                              text=True, env=command.environment(site.cluster, node=1), timeout=120, check=False)
        assert done.returncode != 0 and "--source-ca-file" in done.stdout + done.stderr, done
        assert other.count() == 0


# --- proxies --------------------------------------------------------------------------------------

def address_of(url):
    host, port = url.split("//")[1].split(":")
    return host, int(port)


def test_by_a_proxy_only_hosts_that_the_remote_names(tmp_path, binary, hub):
    proxy = ForwardProxy({"hub.example": address_of(hub.url), "cdn.example": address_of(hub.other_url)})
    office = Site(tmp_path, f"outbound_proxy: {proxy.address}\n")
    try:
        name = office.remote("http://hub.example")
        assert office.pull(name).status == 200
        hub.mood.redirect = f"http://cdn.example/data/{digest_of(b'a layer')}"
        reason = office.layer_failure(name, b"a layer")
        assert "cdn.example" in reason and "auth_hosts" in reason
        assert hub.count("cdn") == 0
        name = office.remote("http://hub.example", auth_hosts=["cdn.example"])
        assert office.pull(name).status == 200
        assert office.pull(name, b"a layer").body == b"a layer"
        with socket.create_server(("127.0.0.2", 0)) as listener:
            url = f"http://127.0.0.2:{listener.getsockname()[1]}"
            assert "remote_networks" in office.failure(office.remote(url))
        assert not any("127.0.0.2" in target for _, target, _ in proxy.seen)
    finally:
        office.cluster.close()
        proxy.close()


# --- metrics ------------------------------------------------------------------------------------------------------

def test_metrics_say_how_the_registry_is(site, hub):
    def metrics():
        return site.cluster.call(1, "/metrics").body.decode().splitlines()

    hub.mood.remaining = 76
    name = site.remote(hub.url)
    assert site.pull(name).status == 200
    assert f'caisson_remote_up{{remote="{name}"}} 1' in metrics()
    assert f'caisson_remote_limit_remaining{{remote="{name}"}} 76' in metrics()
    hub.mood.fail = 502
    assert site.cluster.call(1, f"/v2/{name}/library/app/manifests/2.0").status == 503
    assert f'caisson_remote_up{{remote="{name}"}} 0' in metrics()
