"""Every command that reads, in a registry whose lists have several pages. With CAISSON_FULL_SIZE=1, as in scripts/soak,
it has 100,000 tags in a stage, 10,000 promotions, 10,000 users and a million audit entries; -s prints the times."""
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import caisson
import command
from api import put_json
from caisson import digest_of, expect

pytestmark = pytest.mark.long
IS_FULL = os.environ.get("CAISSON_FULL_SIZE") == "1"
PROMOTIONS, TAGS_EACH, USERS, GROUP_CHANGES = (10_000, 10, 10_000, 1_000_000) if IS_FULL else (1010, 2, 1010, 2000)
LOOSE = 12_000 if IS_FULL else 1100  # Tags that expire, and are deleted.
TAGS, IMAGES, SERVICES, GROUPS = PROMOTIONS * TAGS_EACH, 110, 205, 500
SHOP = ("--pipeline", "shop")
HASH = "$2y$04$" + "." * 53
CONFIG = b'{"architecture": "amd64", "os": "linux"}'


def manifest(name):
    config = {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest_of(CONFIG), "size": len(CONFIG)}
    return json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": config, "layers": [],
                       "annotations": {"name": str(name)}}).encode()


def each(function, items):
    with ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class Registry:
    """prod/big has the tags. The SERVICES had the image "good" as stable at the revision self.good, then "bad"."""

    def __init__(self, cluster):
        self.cluster, self.good = cluster, PROMOTIONS + 2

    def send(self, path, document, status=200, method="PUT"):
        answer = put_json(self.cluster, 1, "/api/v1/" + path, document, method)
        expect(answer, status)
        return answer.json()

    def push(self, repository, names):
        self.cluster.push_blob(1, repository, CONFIG)
        for name in names:
            expect(self.cluster.put_manifest(1, repository, name, manifest(name)), 201)

    def promote(self, items):
        self.send("promotions", {"pipeline": "shop", "to": "prod", "wait": 60, "items": items}, method="POST")

    def fill_stages(self):
        self.send("pipelines/shop", {"pipeline": "shop", "forwardOnly": False, "stages": [
            {"name": "dev", "repos": "dev/*", "write": "open"},
            {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev"}]})
        self.push("dev/big", range(IMAGES))
        each(lambda n: self.promote([{"repo": "dev/big", "tag": str(n % IMAGES),
                                      "tags": [f"1.{n}.{i}" for i in range(TAGS_EACH)]}]), range(PROMOTIONS))
        each(lambda n: self.push(f"dev/s{n}", ["good", "bad"]), range(SERVICES))
        for tag in ("good", "bad"):
            for half in (0, 1):
                self.promote([{"repo": f"dev/s{n}", "tag": tag, "tags": ["stable"]} for n in range(half, SERVICES, 2)])

    def fill_people(self):
        user = {"password_hash": HASH,
                "bindings": [{"repositories": f"team{n}/**", "actions": ["pull", "push"]} for n in range(3)]}
        each(lambda n: self.send(f"users/user{n}/password-hash", user, 201), range(USERS))
        revision = self.cluster.call(1, "/api/v1/config").json()["revision"]
        for turn in range(GROUP_CHANGES // GROUPS):  # The cheapest way to many audit entries.
            groups = [{"name": f"team{n}", "members": [f"user{(turn + n) % USERS}"]} for n in range(GROUPS)]
            revision = self.send("config", {"settings": {"groups": groups}, "revision": revision},
                                 method="POST")["revision"]

    def run(self, *arguments, code=0):
        """Returns what the command prints on stdout."""
        begin = time.monotonic()
        done = subprocess.run([caisson.BINARY, *map(str, arguments)], env=command.environment(self.cluster, node=1),
                              capture_output=True, text=True, timeout=1800, check=False)
        print(f"{time.monotonic() - begin:6.1f} s  caisson", *arguments)
        assert done.returncode == code, (arguments, done.stdout[-500:], done.stderr)
        return done.stdout

    def rows(self, *arguments):
        """Returns the rows of a table, none of which is there twice."""
        rows = self.run(*arguments).splitlines()[1:]
        assert len(set(rows)) == len(rows)
        return rows

    def stable(self):
        lock = json.loads(self.run("stage", "lockfile", "prod", *SHOP, "--tag", "stable", "--partial"))
        return {image["repository"]: image["digest"] for image in lock["images"]}


@pytest.fixture(scope="module")
def large(binary):
    cluster = caisson.Cluster(nodes=1)
    try:
        registry = Registry(cluster)
        registry.fill_stages()
        registry.fill_people()
        yield registry
    finally:
        cluster.close()


def test_stages(large):
    assert len(large.rows("stage", "show", "prod", *SHOP)) == TAGS + SERVICES + 1
    then = json.loads(large.run("stage", "show", "prod", *SHOP, "--revision", PROMOTIONS, "-o", "json"))["repositories"]
    assert [(one["name"], len(one["tags"])) for one in then] == [("prod/big", TAGS)]
    for stages in (("dev", "prod"), ("prod", "dev")):
        assert len(large.rows("stage", "diff", *stages, *SHOP)) == TAGS + IMAGES + 3 * SERVICES
    for order in ("newest", "name", "version"):
        assert len(large.rows("tag", "list", "prod/big", "--order", order)) == TAGS
    assert len(large.rows("repository", "list", "prod/**", "--usage")) == 1 + SERVICES + 1
    assert len(large.stable()) == SERVICES
    residence = json.loads(large.run("image", "show", digest_of(manifest(IMAGES - 1)), "-o", "json"))["residence"]
    assert len(residence) == 1 + PROMOTIONS // IMAGES * TAGS_EACH


def test_promotions(large):
    assert len(large.rows("promotion", "list")) == PROMOTIONS + 4
    assert len(json.loads(large.run("candidate", "list", *SHOP, "-o", "json"))["candidates"]) == IMAGES + 4
    assert len(large.rows("stage", "history", "prod", *SHOP)) == 50
    rows = large.rows("stage", "history", "prod", *SHOP, "-n", PROMOTIONS - 9, "--before", PROMOTIONS + 1)
    assert [int(row.split()[0]) for row in rows] == list(range(PROMOTIONS, 9, -1))


def test_people_and_the_audit_trail(large):
    assert len(json.loads(large.run("user", "list", "-o", "json"))["users"]) == USERS + 1
    assert large.run("audit", "list", "-o", "json").count('"action": "group.') == GROUP_CHANGES
    assert len(large.rows("audit", "list", "--action", "promotion.committed")) == PROMOTIONS + 4
    assert len(large.rows("audit", "list", "--object", "user7")) == 1


def test_settings_backups_and_exports(large, tmp_path):
    large.run("config", "export", "--to", tmp_path / "settings")
    assert "already match" in large.run("config", "diff", "-f", tmp_path / "settings")
    assert "already match" in large.run("apply", "-f", tmp_path / "settings", "--prune")
    assert "Healthy" in large.run("doctor")
    assert "Would remove" in large.run("gc", "run", "--dry-run")
    large.run("backup", "create", tmp_path / "backup")
    large.run("backup", "verify", tmp_path / "backup")
    large.run("image", "export", "prod/big", "--to", f"{tmp_path}/images/")
    assert len(json.loads((tmp_path / "images" / "index.json").read_text())["manifests"]) == TAGS


def test_tags_that_expire_and_return(large):
    image = manifest("loose")
    large.cluster.push_blob(1, "ci/web", CONFIG)
    for first in range(0, LOOSE, 100):
        query = "&".join(f"tag=b{n}" for n in range(first, first + 100))
        expect(large.cluster.put_manifest(1, "ci/web", f"{digest_of(image)}?{query}", image), 201)
    each(lambda n: large.send("tag-ends", {"repository": "ci/web", "tag": f"b{n}", "in": "9d"}), range(LOOSE))
    assert len(large.rows("tag", "list", "--expiring")) == LOOSE
    each(lambda n: expect(large.cluster.call(1, f"/v2/ci/web/manifests/b{n}", "DELETE"), 202), range(LOOSE))
    assert len(large.rows("tag", "list", "ci/web", "--deleted")) == LOOSE
    large.run("tag", "restore", "ci/web")
    assert len(large.rows("tag", "list", "ci/web")) == LOOSE


def test_pages_of_two_items_make_the_whole_list(large):
    large.cluster.push_blob(1, "ci/odd", CONFIG)
    for n in range(9):
        image = manifest(f"odd {n}")
        path = f"/v2/ci/odd/manifests/{digest_of(image)}"
        expect(large.cluster.put_manifest(1, "ci/odd", f"t{n}" if n < 3 else digest_of(image), image), 201)
        if n < 6:
            expect(large.cluster.call(1, path, "DELETE"), 202)
        for holder in ("a", "a/b") if n >= 6 else ():
            large.send("leases", {"repository": "ci/odd", "digest": digest_of(image), "holder": holder})
    for name, size in (("deleted", 6), ("untagged", 3), ("leases", 6)):
        path, items, last = f"/api/v1/{name}?repository=ci/odd", [], ""
        while last is not None:
            page = large.cluster.call(1, f"{path}&n=2&last={last}").json()
            items, last = items + page[name], page["last"]
        assert len(items) == size and items == large.cluster.call(1, path).json()[name]
        for wrong in ("n=0", "n=1001", "last=x", "last=1:ci/odd:x", "last=0:ci/odd:", "last=0:ci/odd:" + "a" * 600):
            assert large.cluster.call(1, f"{path}&{wrong}").status == 400, (name, wrong)


def test_rollback(large):
    good, bad = digest_of(manifest("good")), digest_of(manifest("bad"))
    back = ("rollback", "prod", *SHOP, "--to-revision", large.good, "--wait", "60s")
    large.run(*back, "--repository", "prod/s7")
    assert large.stable() == {f"prod/s{n}": good if n == 7 else bad for n in range(SERVICES)}
    assert large.run(*back, "--idempotency-key", "incident").count("rollback of prod") == 2
    assert set(large.stable().values()) == {good}
    assert f"{TAGS - TAGS_EACH + SERVICES} tags are newer" in large.run("rollback", "prod", *SHOP, "--to-revision", 1)


def test_retention(large, tmp_path):
    (tmp_path / "rule").write_text(
        "kind: retention\nname: old\nrepositories: prod/big\nstages: [prod]\nkeep: {newest: 1}\n")
    large.run("apply", "-f", tmp_path / "rule")
    shown = large.run("retention", "run", "--dry-run").splitlines()
    more = int(shown[-2].split()[2]) if IS_FULL else 0
    assert int(shown[-1].split()[2]) == sum("prod/big" in row for row in shown) + more > 1000
