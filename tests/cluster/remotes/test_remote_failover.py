"""One node cannot use an upstream, and the others can. Each node has a proxy and credentials of its own, so that a test
can break one node's way out without a restart. All servers belong to the tests, on loopback."""
import contextlib
import json
import socket
import subprocess

import pytest

from caches import APP, NODES, Mirror, Remote, numbers, pause_for
from caisson import BINARY, Cluster, digest_of, wait_until
from command import environment, run
from forward_proxy import ForwardProxy
from pipelines import ask, new_approver, new_pipeline

HOST = "hub.example"
LOGIN = "puller:a password"
TROUBLES = ["no route", "proxy login", "no credentials", "old password"]
CAUSES = {"no route": "502", "proxy login": "407", "no credentials": "login", "old password": "401"}


class Site:
    """Three nodes, which reach HOST only through their proxies."""

    def __init__(self, folder):
        self.proxies = {node: ForwardProxy({}) for node in NODES}
        self.logins = {node: folder / str(node) / "login" for node in NODES}
        self.cluster = Cluster()
        for node in NODES:
            self.logins[node].parent.mkdir()
            with open(self.cluster.dir / f"node-{node}.yaml", "a", encoding="utf-8") as file:
                file.write(f"outbound_proxy: {self.proxies[node].address}\n"
                           f"remote_credentials: {self.logins[node].parent}\n")
            self.cluster.kill(node)
        self.cluster.start()
        self.port = self.login = None

    def close(self):
        self.cluster.close()
        for proxy in self.proxies.values():
            proxy.close()

    def connect(self, url, login):
        self.port, self.login = int(url.rpartition(":")[2]), login
        for node in NODES:
            self.repair(node)

    def write_login(self, node, login):
        self.logins[node].write_text(login)
        self.logins[node].chmod(0o600)

    def repair(self, node):
        self.proxies[node].names[HOST] = ("127.0.0.1", self.port)
        self.proxies[node].login = None
        self.write_login(node, self.login)

    @contextlib.contextmanager
    def broken(self, trouble, *nodes):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            for node in nodes:
                if trouble == "no route":
                    del self.proxies[node].names[HOST]
                elif trouble == "proxy login":
                    self.proxies[node].login = "somebody:else"
                elif trouble == "no credentials":
                    self.logins[node].unlink()
                elif trouble == "old password":
                    self.write_login(node, "puller:an old password")
                else:
                    assert trouble == "silence"
                    self.proxies[node].names[HOST] = silent.getsockname()
            yield
        for node in nodes:
            self.repair(node)

    def remote(self, hub):
        """A new one, since nodes remember logins and failures."""
        return Remote(self.cluster, hub, upstream=f"http://{HOST}", credentials="login")

    def forget(self):
        for kind in ("mirrors", "remotes"):
            for one in self.cluster.call(1, f"/api/v1/{kind}").json()[kind]:
                assert self.cluster.call(1, f"/api/v1/{kind}/{one['name']}", "DELETE").status == 204


@pytest.fixture(scope="module", name="whole_site")
def _whole_site(binary, tmp_path_factory):
    assert binary
    with contextlib.closing(Site(tmp_path_factory.mktemp("logins"))) as made:
        yield made


@pytest.fixture
def site(whole_site, hub):
    hub.mood.login, hub.mood.user = "basic", LOGIN
    whole_site.connect(hub.url, LOGIN)
    yield whole_site
    whole_site.forget()


def expect_confirmed(answer):
    assert answer.status == 200 and answer.headers["Warning"] is None, (answer, answer.headers["Warning"])
    return answer


def look_up_everything(remote, hub, node, repository):
    """Each kind of lookup, for content that nobody has asked for yet."""
    digest = hub.push(repository, "1.0", [b"a layer"])
    signature = hub.push(repository, layers=[b"signed"], subject=digest)

    def get(path, method="GET"):
        return expect_confirmed(remote.get(path, node, method, repository))
    assert get(f"blobs/{digest_of(b'signed')}", "HEAD").headers["Content-Length"] == "6"
    assert get("manifests/1.0").headers["Docker-Content-Digest"] == digest
    assert get("tags/list").json()["tags"] == ["1.0"]
    assert [one["digest"] for one in get(f"referrers/{digest}").json()["manifests"]] == [signature]
    assert digest_of(get(f"manifests/{signature}").body) == signature
    assert remote.get("manifests/none", node, repository=repository).status == 404


def owner_of(site, remote, repository=APP):
    """The node that asks the upstream about the repository while all are well."""
    for proxy in site.proxies.values():
        proxy.seen.clear()
    assert remote.get(f"manifests/none{next(numbers)}", repository=repository).status == 404
    [owner] = [node for node in NODES if site.proxies[node].seen]
    return owner


# --- pulls --------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("trouble", TROUBLES)
def test_every_lookup_works_at_every_node_if_the_owner_has_trouble(site, hub, trouble):
    for asked in NODES:
        remote, repository = site.remote(hub), f"team/app{next(numbers)}"
        owner = owner_of(site, remote, repository)
        remote.put(upstream=f"http://{HOST}", credentials="login", fresh="2s")  # The owner forgets its login.
        with site.broken(trouble, owner):
            look_up_everything(remote, hub, (owner + asked) % 3 + 1, repository)


def test_the_last_node_with_a_way_out_is_enough(site, hub):
    for good in NODES:
        remote = site.remote(hub)
        with site.broken("no route", *set(NODES) - {good}):
            for node in NODES:
                look_up_everything(remote, hub, node, f"team/app{next(numbers)}")


def test_the_cached_tag_of_an_owner_with_trouble_does_not_hide_a_new_image(site, hub):
    remote = site.remote(hub)
    remote.digest()
    with site.broken("no route", owner_of(site, remote)):
        new = hub.push(APP, "1.0", [b"another layer"])
        pause_for(1)
        for node in NODES:
            assert expect_confirmed(remote.get("manifests/1.0", node)).headers["Docker-Content-Digest"] == new


@pytest.mark.parametrize("status", [429, 500, 451])
def test_the_answer_of_the_upstream_is_not_asked_for_again(site, hub, status):
    """500 is the exception, because a proxy may have sent it."""
    remote = site.remote(hub)
    owner = owner_of(site, remote)
    hub.mood.fail, hub.mood.retry_after = status, 60
    assert remote.get("tags/list", owner % 3 + 1).status == 503
    assert [node for node in NODES if site.proxies[node].seen] == (list(NODES) if status == 500 else [owner])


def test_if_all_fail_the_error_names_each_node_and_its_cause(site, hub):
    remote = site.remote(hub)
    remote.digest()
    pause_for(1)
    with site.broken("no route", 1, 2), site.broken("proxy login", 3):
        for node in NODES:
            answer = remote.get("manifests/other", node)
            causes = answer.error()[1].split("; ")
            assert answer.status == 503 and len(causes) == 2, answer
            assert any("502" in one and "node-1" in one and "node-2" in one for one in causes), causes
            assert any("407" in one and one.endswith("(on node-3)") for one in causes), causes
            cached = remote.get("manifests/1.0", node)
            assert cached.status == 200 and all(f"node-{one}" in cached.headers["Warning"] for one in NODES)


def test_a_wrong_password_is_tried_by_each_node_once(site, hub):
    remote = site.remote(hub)
    with site.broken("old password", *NODES):
        assert remote.get("tags/list").status == 503
    assert hub.count("tags") == 2 * len(NODES)  # Without the login, and with it.


@pytest.mark.long
def test_only_the_first_pull_waits_for_an_owner_that_gets_no_answer(site, hub):
    remote = site.remote(hub)
    owner = owner_of(site, remote)
    with site.broken("silence", owner):
        for number in range(4):
            hub.push(APP, f"2.{number}", [b"%d" % number])
            expect_confirmed(remote.get(f"manifests/2.{number}", owner))
            if number == 0:
                site.proxies[owner].seen.clear()
        assert not site.proxies[owner].seen


# --- tests and doctor ---------------------------------------------------------------------------------------------

def about_remotes(site, node):
    done = subprocess.run([BINARY, "doctor", "-o", "json"], env=environment(site.cluster, None, node),
                          capture_output=True, text=True, timeout=60, check=False)
    return [one for one in json.loads(done.stdout)["findings"] if one["about"] == "remote"]


@pytest.mark.parametrize("trouble", TROUBLES)
def test_the_node_with_trouble_is_named_whichever_is_asked(site, hub, trouble):
    image = f"{site.remote(hub).name}/{APP}:1.0"
    with site.broken(trouble, 3):
        for node in (1, 3):
            [finding] = about_remotes(site, node)
            assert finding["level"] == "bad" and "not for node-3: " in finding["what"], finding
            assert CAUSES[trouble] in finding["what"] and finding["fix"].startswith("On node-3, "), finding
            shown = json.loads(run(site.cluster, "remote", "test", image, "-o", "json", code=1, node=node))
            assert [(one["node"], one["ok"]) for one in shown["nodes"]] == [
                ("node-1", True), ("node-2", True), ("node-3", False)]
            assert not shown["ok"] and not shown["steps"][0]["ok"]
        assert "On node-3, " in run(site.cluster, "remote", "test", image, code=1)
    assert "FAILED" not in run(site.cluster, "remote", "test", image)
    assert [one["level"] for one in about_remotes(site, 2)] == ["good"]


def test_status_blames_the_upstream_only_if_no_node_gets_through(site, hub):
    remote = site.remote(hub)
    image = f"{remote.name}/{APP}:1.0"

    def verdicts():
        return {subprocess.run([BINARY, "status"], env=environment(site.cluster, None, node), capture_output=True,
                               text=True, timeout=60, check=False).stdout.splitlines()[0] for node in NODES}
    with site.broken("no route", 3):
        run(site.cluster, "remote", "test", image, code=1)
        for _ in range(2):  # Also after a later success of another node.
            [verdict] = verdicts()
            assert verdict.startswith(f"Warning: node-3 could not use the registry behind {remote.name}, "), verdict
            assert remote.get(f"manifests/none{next(numbers)}").status == 404
    run(site.cluster, "remote", "test", image)
    assert not any("registry" in verdict for verdict in verdicts())
    with site.broken("no route", *NODES):
        assert remote.get("manifests/other").status == 503
        [verdict] = verdicts()
        assert verdict.startswith(f"UNHEALTHY: the registry behind {remote.name}: "), verdict


@pytest.mark.slow
def test_a_node_that_cannot_be_asked_is_unknown(site, hub):
    image = f"{site.remote(hub).name}/{APP}:1.0"
    site.cluster.make_leader(1)
    site.cluster.kill(3)
    try:
        assert "the result on node-3 is unknown" in run(site.cluster, "remote", "test", image)
        [finding] = about_remotes(site, 1)
        assert finding["is_skipped"] and "node-3 is unknown" in finding["what"], finding
    finally:
        site.cluster.start()


@pytest.mark.long
def test_doctor_names_a_node_that_gets_no_answer(site, hub):
    site.remote(hub)
    with site.broken("silence", 2):
        [finding] = about_remotes(site, 1)
    assert "not for node-2: no response" in finding["what"], finding


# --- mirrors ------------------------------------------------------------------------------------------------------

@pytest.mark.long
def test_a_mirror_goes_on_whichever_node_has_trouble(site, hub):
    remote = site.remote(hub)
    mirror = Mirror(site.cluster, remote=remote.name, repositories=["library/*"])
    mirror.settle()
    for node in NODES:
        with site.broken("no route", node):
            hub.push(f"library/new{node}", "1.0", [b"a layer"])  # Its blobs are here already.
            wait_until(lambda: mirror.settle().get(f"{remote.name}/library/new{node}", {}).get("tags") == 1, 60,
                       "the new repository is mirrored")
    with site.broken("no route", *NODES):
        assert mirror.api("/run", "POST").status == 204
        [look] = mirror.trouble("does not list its repositories")
        assert all(f"node-{node}" in look["trouble"] for node in NODES), look


@pytest.mark.long
def test_quarantines_and_receipts_follow_whichever_node_has_trouble(site):
    with contextlib.closing(Cluster(nodes=1)) as first:
        name = new_pipeline(first, [])
        site.connect(first.url(1), ":".join(new_approver(first, "reader" + name, f"prod/{name}/**")))
        digests = {node: first.push_image(1, f"dev/{name}/web", f"{node}", f"image {node}") for node in NODES}
        first.push_image(1, f"dev/{name}/web", "0", "image 0")

        def release(tag):
            assert ask(first, 1, name, "dev", "test", tag).status == 200
            return ask(first, 1, name, "test", "prod", tag).json()["id"]
        release("0")
        mirror = Mirror(site.cluster, follow=f"http://{HOST}", credentials="login",
                        repositories=[f"prod/{name}/web"])
        run(site.cluster, "remote", "update", mirror.name, "--fresh", "1s")
        mirror.settle()
        for node in NODES:
            promotion = release(f"{node}")
            here = f"/v2/{mirror.name}/prod/{name}/web"
            manifest = site.cluster.call(1, f"{here}/manifests/{node}").json()
            for part in (manifest["config"], *manifest["layers"]):
                assert site.cluster.call(1, f"{here}/blobs/{part['digest']}").status == 200
            with site.broken("no route", node):
                mirror.settle()
                assert site.cluster.call(1, f"/api/v1/promotions/{promotion}/receipt").status == 200
                run(first, "image", "quarantine", digests[node], "--reason", "has a backdoor", node=1)
                assert mirror.api("/run", "POST").status == 204
                wait_until(lambda: site.cluster.call(1, f"{here}/manifests/{digests[node]}").status == 403, 30,
                           "the quarantine follows")
                run(first, "hold", "delete", first.call(1, "/api/v1/holds").json()["holds"][0]["id"], node=1)
                mirror.settle()
