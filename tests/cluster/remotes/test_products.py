"""Remotes, virtual repositories, mirrors and imports, each against the stand-in of every product
(tests/support/programs/products.py). The stand-ins belong to the tests, on loopback."""
import contextlib
import itertools
import json
import subprocess

import pytest

import caisson
import command
from caches import Mirror, Remote, Upstream, pages
from caisson import Cluster, digest_of, wait_until
from pipelines import put_pipeline

PRODUCTS = ("hub", "ghcr", "quay", "harbor", "ecr", "acr", "gitlab", "artifactory", "nexus")
PRESETS = {"hub": "docker-hub", "harbor": "generic", "artifactory": "generic", "nexus": "generic"}
HAVE_PUBLIC = ("hub", "ghcr", "quay", "harbor", "gitlab")
NAME_TIMES = ("quay", "harbor", "acr", "gitlab", "artifactory")
NAME_UNTAGGED = ("harbor", "acr", "artifactory")
WEB, API, BASE = "shop/web", "shop/team/api", "open/base"
SHOP = {WEB, API, "shop/docs"}
BUILDS = ["b4", "b1", "b5", "b3", "b2"]  # From the oldest to the newest.
UNKNOWN = ("shop/typo", "typo/web")
numbers = itertools.count(1)


@pytest.fixture(scope="module")
def node(binary, tmp_path_factory):
    assert binary
    logins = tmp_path_factory.mktemp("logins")
    made = Cluster(nodes=1, extra=f"remote_networks: [127.0.0.1]\nremote_credentials: {logins}\n")
    made.logins = logins
    yield made
    made.close()


def write(node, secret):
    """Returns the path of a new file with it."""
    path = node.logins / f"secret{next(numbers)}"
    path.touch(0o600)
    path.write_text(secret + "\n")
    return path


class Old(Upstream):
    """A product with a team's private repositories and a public one. All its lists have several pages."""

    def __init__(self, product):
        super().__init__(product=product)
        self.product, self.private, self.mood.page = product, {WEB, API}, 2
        self.builds = {tag: self.push(WEB, tag, [f"{self.url} {tag}".encode()], pushed=1700000000 + 3600 * n)
                       for n, tag in enumerate(BUILDS)}
        self.signature = self.push(WEB, layers=[b"signed"], subject=self.builds["b1"])
        self.untagged = self.push(API, layers=[b"deployed by digest"])
        self.index, self.platforms = self.push_index(API, "1", {"linux/amd64": [b"amd64"], "linux/arm64": [b"arm64"]})
        self.others = {name: self.push(name, "1", [name.encode()]) for name in (BASE, "shop/docs", "shopping/cart")}

    def remote(self, node, password=None):
        """Without a password it has no login."""
        preset = {"preset": PRESETS.get(self.product, self.product), "serves": []}
        if password is None:
            return Remote(node, self, **preset)
        login = write(node, f"{self.user}:{password}")
        return Remote(node, self, credentials=login.name, auth_hosts=[self.other_url.removeprefix("http://")], **preset)

    def move(self, node, path, password, code=0):
        """Imports; returns the prefix of the names here, and the output."""
        into, file = f"moved{next(numbers)}", write(node, password)
        done = subprocess.run([caisson.BINARY, "image", "import", self.url + path, "--into", into,
                               "--source-user", self.user,
                               "--source-password-file", file, "-o", "json"], env=command.environment(node, node=1),
                              capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == code, done
        return into, done.stdout + done.stderr


@pytest.fixture(params=PRODUCTS)
def old(request):
    with Old(request.param) as made:
        yield made


def only(*products):
    return pytest.mark.parametrize("old", products, indirect=True)


def pull(node, repository, reference):
    """Pulls an image with all its content; returns its digest."""
    answer = node.call(1, f"/v2/{repository}/manifests/{reference}")
    assert answer.status == 200, answer
    manifest = answer.json()
    for child in manifest.get("manifests", ()):
        assert pull(node, repository, child["digest"]) == child["digest"]
    for blob in [manifest["config"], *manifest["layers"]] if "layers" in manifest else ():
        assert digest_of(node.call(1, f"/v2/{repository}/blobs/{blob['digest']}").body) == blob["digest"]
    return digest_of(answer.body)


def referrers(node, repository, digest):
    answer = node.call(1, f"/v2/{repository}/referrers/{digest}")
    assert answer.status == 200, answer
    return [one["digest"] for one in answer.json()["manifests"]]


def stored(node, prefix):
    names = pages(node, "/v2/_catalog?n=1000", key="repositories")
    return {name.removeprefix(prefix + "/") for name in names if name.startswith(prefix + "/")}


def check_unknown(node, remote):
    """Typing errors are 404, and no trouble of the remote."""
    for name, what in itertools.product(UNKNOWN, ("manifests/1", "tags/list")):
        assert remote.get(what, repository=name).status == 404, (name, what)
    assert f'caisson_remote_up{{remote="{remote.name}"}} 1' in node.call(1, "/metrics").body.decode()


# --- remotes and virtual repositories -----------------------------------------------------------------------------


def test_a_remote(node, old):
    remote = old.remote(node, old.password)
    web = f"{remote.name}/{WEB}"
    assert pull(node, web, "b1") == old.builds["b1"]
    assert pull(node, f"{remote.name}/{API}", "1") == old.index
    assert pages(node, f"/v2/{web}/tags/list") == sorted(old.repository(WEB).tags)
    node.call(1, f"/v2/{web}/referrers/{digest_of(b'none')}")  # Says nothing about other digests.
    assert referrers(node, web, old.builds["b1"]) == [old.signature]
    assert referrers(node, web, old.builds["b2"]) == []
    assert remote.get("manifests/typo", repository=WEB).status == 404
    check_unknown(node, remote)


@only("gitlab")
@pytest.mark.parametrize("header", ("right", "none"))
def test_a_referrers_tag_that_names_its_subject_is_absent(node, old, header):
    old.mood.digest_header = header
    remote = old.remote(node, old.password)
    api, stage = f"{remote.name}/{API}", f"base-{remote.name}"
    assert referrers(node, api, old.index) == []
    assert remote.get("manifests/" + old.index.replace(":", "-"), repository=API).status == 404
    put_pipeline(node, {"pipeline": stage, "stages": [
        {"name": "upstream", "repos": f"{remote.name}/**", "write": "remote"},
        {"name": "approved", "repos": f"{stage}/**", "write": "promotion-only", "from": "upstream"}]})
    command.run(node, "promote", f"{api}:1", "--to", "approved", "--wait", "1m", node=1)
    into, _ = old.move(node, "/shop/team", old.password)
    for name in (f"{stage}/{API}", f"{into}/{API}"):
        assert pages(node, f"/v2/{name}/tags/list") == ["1"]


@only("gitlab")
def test_an_import_keeps_a_listed_tag_that_names_its_own_digest(node, old):
    digest = old.push("shop/pinned", layers=[b"pinned"])
    old.repository("shop/pinned").tags[digest.replace(":", "-")] = digest
    into, _ = old.move(node, "/shop/pinned", old.password)
    assert pull(node, f"{into}/shop/pinned", digest.replace(":", "-")) == digest


@only(*HAVE_PUBLIC)
def test_a_remote_without_a_login(node, old):
    remote = old.remote(node)
    assert pull(node, f"{remote.name}/{BASE}", "1") == old.others[BASE]
    assert remote.get("manifests/b1", repository=WEB).status == 404
    check_unknown(node, remote)


def test_a_wrong_password_is_not_an_unknown_name(node, old):
    """Or a virtual repository would serve somebody else's image of that name."""
    answer = old.remote(node, "wrong").get("manifests/b1", repository=WEB)
    assert answer.status == 503 and "login" in answer.error()[1], answer


class Once(dict):
    """For Mood.fail: each fault happens one time."""

    def get(self, kind, default=None):
        return self.pop(kind, default)


@only("ghcr", "quay")
def test_a_limit_of_a_moment_without_retry_after(node, old):
    old.mood.fail = Once(blob=429)
    assert pull(node, f"{old.remote(node, old.password).name}/{WEB}", "b1") == old.builds["b1"]
    assert not old.mood.fail


@only("ecr")
def test_a_password_that_has_expired(node, old):
    answer = old.remote(node, "expired").get("manifests/b1", repository=WEB)
    assert answer.status == 503 and "has expired" in answer.error()[1], answer


def test_a_virtual_repository(node, old, hub):
    name = f"all{next(numbers)}"
    members = [f"{name}-own", old.remote(node, old.password).name, Remote(node, hub).name]
    assert node.call(1, f"/api/v1/virtuals/{name}", "PUT", {"members": members, "push": members[0]}).status == 200
    hub.push(WEB, "b1", [b"of a stranger"])
    assert pull(node, f"{name}/{WEB}", "b1") == old.builds["b1"]
    for unknown in UNKNOWN:
        behind = hub.push(unknown, "1", [unknown.encode()])
        assert pull(node, f"{name}/{unknown}", "1") == behind
    own = node.push_image(1, f"{name}/shop/new", "1", name)
    assert pull(node, f"{name}/shop/new", "1") == own


# --- mirrors ------------------------------------------------------------------------------------------------------


@pytest.fixture(scope="module")
def mirrors(node):
    """By product: the stand-in, a remote with its mirror, and a mirror that cannot list. They run side by side,
    because mirrors take turns of seconds."""
    def mirror(remote, *repositories):
        return Mirror(node, remote=remote.name, repositories=repositories, every="1h")

    with contextlib.ExitStack() as stack:
        made = {}
        for product in PRODUCTS:
            old, shut = stack.enter_context(Old(product)), stack.enter_context(Old(product))
            remote = old.remote(node, old.password)
            made[product] = (old, remote, mirror(remote, *(SHOP if product == "hub" else ["shop/**"])),
                             mirror(shut.remote(node, shut.password if product == "hub" else "wrong"), "shop/**"))
        yield made
        for _, _, *both in made.values():  # Before other tests get the ports.
            assert [one.api(method="DELETE").status for one in both] == [204, 204]


def looks(mirror):
    return {look["repository"]: look for look in mirror.api("/status").json()["looks"]}


@pytest.mark.parametrize("product", PRODUCTS)
def test_a_mirror(node, mirrors, product):
    old, remote, mirror, shut = mirrors[product]

    def is_over():
        now = looks(mirror)
        assert not [look["trouble"] for look in now.values() if look["trouble"]]
        return {f"{remote.name}/{name}" for name in SHOP} <= {name for name, look in now.items() if look["complete"]}

    wait_until(is_over, 120, "the mirror is complete")
    old.mood.fail = "close"
    assert {tag: pull(node, f"{remote.name}/{WEB}", digest) for tag, digest in old.builds.items()} == old.builds
    assert pull(node, f"{remote.name}/{WEB}", old.signature) == old.signature
    assert pull(node, f"{remote.name}/{API}", "1") == old.index
    assert stored(node, remote.name) == SHOP
    wait_until(lambda: any(look["trouble"] for look in looks(shut).values()), 120, "the other names its trouble")


# --- imports ------------------------------------------------------------------------------------------------------


def by_age(node, repository):
    listed = node.call(1, f"/api/v1/repositories/{repository}/tags?order=newest").json()["tags"]
    return [row["tag"] for row in reversed(listed)]


def test_an_import(node, old):
    """Docker Hub lists nothing, so there each repository is named."""
    if old.product == "hub":
        old.move(node, "/shop", old.password, code=1)
        (first, said), (second, _) = (old.move(node, f"/{name}", old.password) for name in (WEB, API))
        web, api = f"{first}/{WEB}", f"{second}/{API}"
    else:
        into, said = old.move(node, "/shop", old.password)
        assert stored(node, into) == SHOP
        web, api = f"{into}/{WEB}", f"{into}/{API}"
    assert {tag: pull(node, web, tag) for tag in BUILDS} == old.builds
    assert referrers(node, web, old.builds["b1"]) == [old.signature]
    assert pull(node, api, "1") == old.index
    if old.product in NAME_UNTAGGED:
        assert pull(node, api, old.untagged) == old.untagged
    assert ("cannot list its untagged images" in said) != (old.product in (*NAME_UNTAGGED, "quay")), said
    assert ("repositories below this name" in said) == (old.product == "hub"), said
    assert old.product not in NAME_TIMES or by_age(node, web) == BUILDS


@only(*(product for product in PRODUCTS if product not in ("hub", "ghcr")))
def test_an_import_of_everything(node, old):
    into, _ = old.move(node, "", old.password)
    assert stored(node, into) == set(old.repositories)


def test_an_import_with_a_wrong_password(node, old):
    old.mood.has_public_catalog = True
    into, said = old.move(node, "/open", "wrong", code=1)
    assert "login" in said and stored(node, into) == set(), said


def test_an_import_of_a_typing_error(node, old):
    old.move(node, "/shop/typo", old.password, code=1)


@only("ghcr")
def test_the_catalog_of_ghcr_is_not_read_whole(node, old):
    """It has everybody's repositories."""
    old.move(node, "/shop", old.password)
    assert old.count("catalog") < 20


@only("quay")
def test_quay_without_its_catalog_and_with_a_robot(node, old):
    old.mood.catalog = 403
    assert stored(node, old.move(node, "/shop", old.password)[0]) == SHOP
    old.mood.catalog, old.user = 200, "shop+moving"
    assert stored(node, old.move(node, "/shop", old.password)[0]) == SHOP


@only("gitlab")
def test_one_project_of_gitlab(node, old):
    assert stored(node, old.move(node, "/shop/team", old.password)[0]) == {API}


@only("artifactory")
def test_one_key_of_artifactory_below_its_path(node, old):
    into, _ = old.move(node, "/artifactory/api/docker/shop", old.password)
    assert stored(node, into) == {"web", "team/api", "docs"}
    assert pull(node, f"{into}/team/api", old.untagged) == old.untagged


@only("harbor")
def test_what_a_policy_of_harbor_holds_back(node, old):
    old.blocked.add(old.builds["b3"])
    _, said = old.move(node, "/shop", old.password, code=1)
    rows = json.JSONDecoder().raw_decode(said)[0]["tags"]
    assert [(row["tag"], "vulnerabilities" in row["reason"]) for row in rows if row["state"] == "failed"] == [
        ("b3", True)]


@only("harbor")
def test_untagged_images_that_are_refused_are_a_failure(node, old):
    old.apis["/api/v2.0/projects/shop/repositories/web/artifacts"] = 403
    assert "--tagged-only" in old.move(node, "/shop", old.password, code=1)[1]


@only("harbor")
def test_another_caisson_passes_on_untagged_images_and_the_order(node, old):
    first, _ = old.move(node, "/shop", old.password)
    said = command.run(node, "image", "import", f"{node.url(1)}/{first}", "--map", f"{first}/**={first}-again/**",
                       "--source-user", node.admin[0], "--source-password-file", write(node, node.admin[1]), node=1)
    assert "cannot list" not in said
    assert pull(node, f"{first}-again/{API}", old.untagged) == old.untagged
    assert by_age(node, f"{first}-again/{WEB}") == BUILDS


def test_a_remote_of_another_caisson_as_the_source(node, hub):
    """Its API knows nothing about images that nobody has pulled."""
    name = f"{Remote(node, hub).name}/library/app"
    command.run(node, "image", "import", f"{node.url(1)}/{name}", "--into", f"moved{next(numbers)}", "--source-user",
                node.admin[0], "--source-password-file", write(node, node.admin[1]), node=1)


def test_a_registry_without_such_an_api_is_not_asked_for_each_repository(node, hub):
    for n in range(40):
        hub.repository(f"many/{n}")
    command.run(node, "image", "import", hub.url, "--into", f"moved{next(numbers)}", node=1)
    assert sum("/api/v1/untagged" in seen.path for seen in hub.seen) < 20
