"""An anonymous grant for a whole remote covers only what its upstream serves without credentials. The upstreams are
stand-ins of the tests, on loopback."""
import concurrent.futures
import contextlib

import pytest

import caisson
import command
import versions
from accounts import grant, new_user
from caches import NODES, Mirror, Remote, Upstream, pages, pause_for
from caisson import Cluster, digest_of, expect, wait_until
from versions import _released  # noqa: F401 (a fixture)

PUBLIC, PRIVATE, UNCACHED, MISSING = "open/base", "shop/web", "shop/api", "shop/typo"


@pytest.fixture(name="logins", scope="module")
def _logins(tmp_path_factory):
    return tmp_path_factory.mktemp("logins")


def settings(logins):
    return f"remote_networks: [127.0.0.1]\nremote_credentials: {logins}\n"


@pytest.fixture(name="nodes", scope="module")
def _nodes(binary, logins):
    assert binary
    with contextlib.closing(Cluster(extra=settings(logins))) as cluster:
        versions.wait_announced(cluster)
        yield cluster


class Company(Upstream):
    """A product with a public repository and two private ones, and a remote that has the login."""

    def __init__(self, product):
        super().__init__(product=product)
        self.private = {PRIVATE, UNCACHED}
        self.digests = {name: self.push(name, "1", [name.encode()]) for name in (PUBLIC, PRIVATE, UNCACHED)}
        self.remote = self.login = None

    def connect(self, cluster, logins, pattern="{}/**", **more):
        file = logins / f"login{self.url.rsplit(':', 1)[1]}"
        file.touch(0o600)
        file.write_text(f"{self.user}:{self.password}\n")
        self.login = {"credentials": file.name, "auth_hosts": [self.other_url.removeprefix("http://")]}
        self.remote = Remote(cluster, self, **{"serves": [], **self.login, **more})
        if pattern:
            grant(cluster, "anonymous", "grant", ["pull"], pattern.format(self.remote.name))
        return self.remote

    def status(self, name, path="manifests/1", node=1, auth=None):
        return self.remote.get(path, node, repository=name, auth=auth).status

    def limit_anonymous(self):
        """From now on, requests without the login get 429."""
        self.mood.limits_anonymous = True
        self.mood.retry_after = 1

    def fetched(self):
        """The requests for content that were sent with the login."""
        tokens = {f"Bearer {text}" for text, token in self.tokens.items() if token.is_user}
        return [seen.path for seen in self.seen if seen.headers.get("Authorization") in tokens]

    def recreate(self, name):
        """Another repository takes the name. It is public, and has only the tag 9."""
        self.repositories.pop(name, None)
        self.private.discard(name)
        self.push(name, "9", [b"open"])

    def everything(self, name):
        """The statuses of the ways to the image that cache() has fetched."""
        ends = ("manifests/1", f"manifests/{self.digests[name]}", f"blobs/{digest_of(name.encode())}", "tags/list")
        tags = self.remote.cluster.call(2, f"/api/v1/repositories/{self.remote.name}/{name}/tags", auth=None)
        return {self.status(name, end, node) for end in ends for node in NODES} | {tags.status}

    def cache(self, name):
        assert self.status(name, auth=True) == self.status(name, f"blobs/{digest_of(name.encode())}", auth=True) == 200

    def listed(self, auth=None):
        prefix = self.remote.name + "/"
        names = pages(self.remote.cluster, "/api/v1/repositories?n=1000", auth, "repositories")
        return {one["name"].removeprefix(prefix) for one in names if one["name"].startswith(prefix)}

    def requests(self, name):
        return [seen for seen in self.seen if f"/v2/{name}/" in seen.path]


@pytest.fixture(name="hub")
def _hub(request):
    with Company(getattr(request, "param", "hub")) as made:
        yield made


def words(answer, name):
    return answer.status, answer.json()["errors"][0]["message"].replace(name, "NAME")


def anonymous_token(cluster, repository):
    answer = cluster.call(1, f"/token?scope=repository:{repository}:pull", auth=None)
    expect(answer, 200)
    return {"Authorization": "Bearer " + answer.json()["token"]}


@pytest.mark.parametrize("hub", ("hub", "ghcr", "quay", "harbor", "gitlab", "ecr", "acr", "artifactory", "nexus"),
                         indirect=True)
def test_only_what_a_product_serves_to_everybody_is_public(nodes, logins, hub, request):
    has_public = request.node.callspec.params["hub"] in ("hub", "ghcr", "quay", "harbor", "gitlab")
    hub.connect(nodes, logins)
    hub.cache(PRIVATE)
    assert [hub.status(name) for name in (PRIVATE, UNCACHED, MISSING)] == [401] * 3
    assert [hub.status(PUBLIC, node=node) for node in NODES] == [200 if has_public else 401] * 3
    assert not any(seen.sent for seen in hub.requests(UNCACHED))
    assert hub.status(UNCACHED, auth=True) == 200
    assert hub.remote.api("").json()["state"]["anonymous"] is True


def test_no_route_leads_to_a_private_image(nodes, logins, hub):
    remote = hub.connect(nodes, logins, serves=["private.example"])
    expect(nodes.call(1, f"/api/v1/virtuals/all-{remote.name}", "PUT", {"members": [remote.name]}), 200)
    user = new_user(nodes, f"user-{remote.name}", ["pull", "push"], "own/**")
    hub.cache(PRIVATE)
    hub.cache(PUBLIC)

    def answers(name, auth):
        whole, digest, layer = f"{remote.name}/{name}", hub.digests.get(name, digest_of(b"")), digest_of(name.encode())
        ends = ("manifests/1", f"manifests/{digest}", f"blobs/{layer}", "tags/list", f"referrers/{digest}")
        paths = [f"/v2/{whole}/{end}" for end in ends] + [f"/api/v1/repositories/{whole}/tags"]
        paths += [f"/v2/all-{whole}/manifests/1", f"/mirror/{remote.name}/v2/{name}/manifests/1",
                  f"/mirror/v2/{name}/blobs/{layer}?ns=private.example"]
        return [nodes.call(2, path, auth=auth) for path in paths]

    for auth, refusals in ((None, [401] * 7 + [403] * 2), (user, [403] * 6 + [404, 403, 403])):
        assert [answer.status for answer in answers(PUBLIC, auth)] == [200] * 9
        private, missing = answers(PRIVATE, auth), answers(MISSING, auth)
        assert [answer.status for answer in private] == refusals
        assert [words(one, PRIVATE) for one in private] == [words(one, MISSING) for one in missing]
        assert hub.listed(auth) == {PUBLIC}
        assert hub.status(PUBLIC, f"blobs/{digest_of(PRIVATE.encode())}", auth=auth) == 404
    assert [name for name in pages(nodes, "/v2/_catalog", user, "repositories")
            if name.startswith(remote.name + "/")] == [f"{remote.name}/{PUBLIC}"]
    assert hub.listed(True) == {PUBLIC, PRIVATE}
    for name, pulled, mounted in ((PRIVATE, 401, 202), (PUBLIC, 200, 201)):
        whole = f"{remote.name}/{name}"
        assert remote.get("manifests/1", repository=name, auth=None,
                          headers=anonymous_token(nodes, whole)).status == pulled
        mount = f"/v2/own/{remote.name}/blobs/uploads/?mount={digest_of(name.encode())}&from={whole}"
        wait_until(lambda: nodes.call(1, mount, "POST", b"", auth=user).status == mounted, 10, "the mount's answer")
        found = nodes.call(1, f"/api/v1/search?q={whole}", auth=user).json()
        assert (whole in str({**found, "query": ""})) == (name == PUBLIC), found
    assert "without credentials" in command.run(nodes, "access", "why", user[0], "pull",
                                                f"{remote.name}/{PRIVATE}", code=2)


def test_a_token_works_before_the_upstream_was_asked(nodes, logins, hub):
    remote = hub.connect(nodes, logins)
    token = anonymous_token(nodes, f"{remote.name}/{PUBLIC}")
    assert hub.count() == 0
    assert remote.get("manifests/1", 3, repository=PUBLIC, auth=None, headers=token).status == 200


@pytest.mark.parametrize("pattern, status", (("**", 401), ("{}/*/*", 401), ("{}/*/web", 401), ("*/shop/**", 401),
                                             ("{}/shop/**", 200), ("{}/shop/web", 200)))
def test_a_grant_that_names_a_path_is_public_on_purpose(nodes, logins, hub, pattern, status):
    remote = hub.connect(nodes, logins, pattern)
    try:
        assert hub.status(PRIVATE) == status
    finally:
        grant(nodes, "anonymous", "revoke", ["pull"], pattern.format(remote.name))


def test_a_rush_causes_one_question(nodes, logins, hub):
    hub.connect(nodes, logins, fresh="1m")
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        assert set(pool.map(lambda i: hub.status(UNCACHED, f"manifests/{i}", i % 3 + 1), range(60))) == {401}
        assert set(pool.map(lambda i: hub.status(PUBLIC, node=i % 3 + 1), range(60))) == {200}
    assert len(hub.requests(UNCACHED)) == 2, "the challenge, and the request with an anonymous token"
    assert {seen.method for seen in hub.requests(UNCACHED)} == {"HEAD"}
    assert hub.count("manifest") == 1


@pytest.mark.parametrize("path, status", (("manifests/typo", 404), ("tags/list", 200),
                                          (f"blobs/{digest_of(PUBLIC.encode())}", 200)))
def test_the_first_request_need_not_name_an_image(nodes, logins, hub, path, status):
    hub.connect(nodes, logins)
    assert (hub.status(PRIVATE, path), hub.status(PUBLIC, path)) == (401, status)


def test_one_refused_tag_does_not_make_a_repository_private(nodes, logins):
    with Upstream() as plain, Company("hub") as hub:
        plain.push(PUBLIC, "1")
        plain.mood.forbids = "missing"
        hub.connect(nodes, logins, upstream=plain.url, fresh="1m")
        assert hub.status(PUBLIC, "manifests/missing") != 200
        assert hub.status(PUBLIC) == 200


def test_a_login_page_is_no_image(nodes, logins):
    with Upstream() as plain, Company("hub") as hub:
        digest = plain.push(PRIVATE, "1")
        hub.connect(nodes, logins, upstream=plain.url)
        plain.mood.is_page = True
        assert hub.status(PRIVATE, f"manifests/{digest}") == 401
        plain.mood.is_page = False
        wait_until(lambda: hub.status(PRIVATE, f"manifests/{digest}") == 200, 10, "the image is public")


@pytest.mark.slow
@pytest.mark.parametrize("fail", (503, "hang"))
def test_the_last_answer_counts_during_an_outage(nodes, logins, hub, fail):
    hub.connect(nodes, logins)
    hub.push("open/unasked", "1")
    hub.cache(PUBLIC)
    hub.cache(PRIVATE)
    wait_until(lambda: hub.listed() == {PUBLIC}, 10, "the cluster has asked on its own")
    hub.mood.fail = fail
    nodes.restart(2)
    nodes.wait_ready()
    pause_for(1)
    assert [hub.status(PUBLIC, node=node) for node in NODES] == [200] * 3
    assert [hub.status(name) for name in (PRIVATE, "open/unasked")] == [401] * 2


def test_a_repository_that_became_private_is_no_longer_public(nodes, logins, hub):
    hub.connect(nodes, logins)
    assert hub.status(PUBLIC) == 200
    hub.private.add(PUBLIC)
    hub.push(PUBLIC, "2", [b"secret"])
    pause_for(1)
    assert [hub.status(PUBLIC, "manifests/2", node) for node in NODES] == [401] * 3
    assert hub.status(PUBLIC) == 401 and hub.listed() == set() and hub.count("manifest") == 1
    hub.private.remove(PUBLIC)
    wait_until(lambda: hub.status(PUBLIC) == 200, 10, "it is public again")


def test_removing_the_credentials_does_not_publish_the_cache(nodes, logins, hub):
    remote = hub.connect(nodes, logins)
    hub.cache(PRIVATE)
    for _ in range(2):
        remote.put(serves=[])
        assert (hub.status(PRIVATE, f"manifests/{hub.digests[PRIVATE]}"), hub.status(PUBLIC)) == (401, 200)


def test_answers_do_not_outlast_their_upstream(nodes, logins, hub):
    remote = hub.connect(nodes, logins)
    assert hub.status(PUBLIC) == 200
    remote.put(serves=[], offline=True, **hub.login)
    assert hub.status(PUBLIC) == 200
    remote.put(serves=[], offline=True, upstream=hub.other_url)
    assert hub.status(PUBLIC) == 401


def test_a_public_repository_of_another_upstream_does_not_publish_the_cache(nodes, logins, hub):
    remote = hub.connect(nodes, logins)
    hub.cache(PRIVATE)
    with Upstream() as other:
        other.push(PRIVATE, "9", [b"open"])
        other.push(PUBLIC, "9")
        remote.put(serves=[], upstream=other.url)
        assert hub.status(PRIVATE, "manifests/9") == 401 and hub.everything(PRIVATE) == {401}
        assert hub.status(PUBLIC, "manifests/9") == 200


@pytest.mark.parametrize("is_granted_later", (False, True))
def test_a_repository_that_was_made_again_is_closed_until_the_private_image_has_left(nodes, logins, hub,
                                                                                     is_granted_later):
    remote = hub.connect(nodes, logins, "" if is_granted_later else "{}/**")
    hub.cache(PRIVATE)
    hub.recreate(PRIVATE)
    if is_granted_later:
        grant(nodes, "anonymous", "grant", ["pull"], f"{remote.name}/**")
    pause_for(1)
    assert hub.status(PRIVATE, "manifests/9") == 401 and hub.everything(PRIVATE) == {401}
    assert hub.listed() == set()
    image = f"{remote.name}/{PRIVATE}@{hub.digests[PRIVATE]}"
    wait_until(lambda: any(f"caisson remote block {image}" in nodes.log(node) for node in NODES), 10, "a log says why")
    command.run(nodes, "remote", "block", image)
    wait_until(lambda: hub.status(PRIVATE, "manifests/9") == 200, 10, "the repository is open")
    assert hub.status(PRIVATE, f"blobs/{digest_of(PRIVATE.encode())}") == 404


def test_a_stale_answer_covers_only_confirmed_images(nodes, logins, hub):
    remote = hub.connect(nodes, logins)
    old_layer, layer = (f"blobs/{digest_of(content)}" for content in (PUBLIC.encode(), b"secret"))
    assert hub.status(PUBLIC) == hub.status(PUBLIC, old_layer) == 200
    hub.private.add(PUBLIC)
    secret = hub.push(PUBLIC, "2", [b"secret"])
    hub.push(PUBLIC, "1", [b"moved"])
    hub.limit_anonymous()
    pause_for(1)
    before = hub.fetched()
    assert before
    private = ("manifests/2", f"manifests/{secret}", layer)
    assert {hub.status(PUBLIC, path, node) for path in private for node in NODES} == {401}
    assert remote.get("tags/list", repository=PUBLIC, auth=None).json()["tags"] == ["1"]
    assert digest_of(remote.get("manifests/1", repository=PUBLIC, auth=None).body) == hub.digests[PUBLIC]
    assert hub.fetched() == before
    assert [hub.status(PUBLIC, path, auth=True) for path in private] == [200] * 3
    assert {hub.status(PUBLIC, path) for path in (*private, "tags/list")} == {401}
    assert nodes.call(1, f"/api/v1/repositories/{remote.name}/{PUBLIC}/tags", auth=None).status == 401
    assert hub.status(PUBLIC) == hub.status(PUBLIC, old_layer) == 200


def test_a_fresh_answer_does_not_cover_a_new_private_image(nodes, logins, hub):
    hub.connect(nodes, logins, fresh="1m")
    assert hub.status(PUBLIC) == 200
    hub.private.add(PUBLIC)
    hub.push(PUBLIC, "2", [b"secret"])
    assert hub.status(PUBLIC, "manifests/2") == 401


def test_a_public_image_that_was_deleted_upstream_closes_nothing(nodes, logins, hub):
    hub.connect(nodes, logins)
    assert hub.status(PUBLIC) == 200
    hub.private.add(PUBLIC)
    wait_until(lambda: hub.status(PUBLIC) == 401, 10, "it is private")
    hub.recreate(PUBLIC)
    wait_until(lambda: hub.status(PUBLIC, "manifests/9") == 200, 10, "it is public again")
    assert hub.status(PUBLIC) == 200


def test_a_mirror_that_gets_credentials_keeps_its_old_images(nodes, logins, hub):
    hub.connect(nodes, logins, pattern="")  # Writes the login's file.
    remote = hub.remote = Remote(nodes, hub, serves=[], auth_hosts=hub.login["auth_hosts"])
    grant(nodes, "anonymous", "grant", ["pull"], f"{remote.name}/**")
    assert hub.status(PUBLIC) == 200
    hub.recreate(PUBLIC)
    remote.put(serves=[], **hub.login)
    assert hub.status(PUBLIC, "manifests/9") == hub.status(PUBLIC) == 200


def test_a_remote_without_credentials_asks_nothing_more(nodes):
    with Upstream() as plain:
        plain.push(PUBLIC, "1")
        remote = Remote(nodes, plain, fresh="1m")
        grant(nodes, "anonymous", "grant", ["pull"], f"{remote.name}/**")
        assert remote.get("manifests/1", repository=PUBLIC, auth=None).status == 200
        assert plain.count("head") == 1


def test_a_virtual_repository_finds_the_public_image_of_its_second_remote(nodes, logins, hub):
    first = hub.connect(nodes, logins)
    with Company("hub") as second:
        for name in ("more/public", "more/private"):
            second.push(name, "1")
        second.private.add("more/private")
        members = [first.name, second.connect(nodes, logins).name]
        expect(nodes.call(1, f"/api/v1/virtuals/all-{first.name}", "PUT", {"members": members}), 200)
        assert [nodes.call(2, f"/v2/all-{first.name}/more/{name}/manifests/1", auth=None).status
                for name in ("private", "public", "missing")] == [401, 200, 401]


def test_a_later_grant_lists_the_public_repositories_of_a_mirror(nodes, logins, hub):
    remote = hub.connect(nodes, logins, pattern="")
    Mirror(nodes, remote=remote.name, repositories=[PRIVATE, PUBLIC]).settle()
    grant(nodes, "anonymous", "grant", ["pull"], f"{remote.name}/**")
    wait_until(lambda: hub.listed() == {PUBLIC}, 20, "the public repository is listed")
    assert hub.status(PRIVATE) == 401


@pytest.mark.long
def test_a_public_mirror_works_at_each_step_of_an_upgrade(fresh_cluster, logins, hub, released):
    with versions.binary(released):
        cluster = fresh_cluster(extra=settings(logins))
    versions.wait_announced(cluster)
    hub.connect(cluster, logins)
    hub.cache(PRIVATE)
    deleted = hub.push(PUBLIC, layers=[b"old"])
    assert hub.status(PUBLIC, f"manifests/{deleted}") == 200
    del hub.repositories[PUBLIC].manifests[deleted]
    for node in NODES:
        assert [hub.status(PUBLIC, node=reader) for reader in NODES] == [200] * 3
        versions.run_version(cluster, node, caisson.BINARY)
    wait_until(lambda: hub.status(PUBLIC) == 200 and hub.status(PRIVATE) == 401, 30, "the level moves")
    assert [hub.status(PUBLIC, node=reader) for reader in NODES] == [200] * 3
    cluster.wait_same_state()
