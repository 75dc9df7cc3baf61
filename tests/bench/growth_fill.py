"""Fills the registries of `scripts/bench growth`. They have the names of company_fill.py and large_page.py, and these:

  dev/train/sN, prod/train/sN   a pipeline without gates, whose services have uneven numbers of releases on channels
  prod/train/long               its service whose releases grow with the registry
  tN-devs, tN-ci, tN            the group, the robot and the other settings that belong to an owner

Everything grows with the size, except the objects that commands name: team0, t0, and the services s0 and shop/web."""
import itertools
import json
import math
import random
from collections.abc import Callable, Iterable
from typing import Any

import caisson
import command
import company_fill
import large_page
import releases
from caisson import digest_of
from company_fill import API, Many, Size, manifest

type Json = dict[str, Any]

FACTOR = 10
SMALL = Size(teams=5, services=10, builds=10, scanned=3, again=4, others=200, few=5, big=500, images=2000, users=200,
             findings=100)
LARGE = SMALL._replace(**{key: FACTOR * getattr(SMALL, key)
                          for key in ("teams", "others", "few", "big", "images", "users")})
FACTS_FILE = "growth.json"  # Beside the nodes' data: the views of the web page, and the id of a waiting promotion.
RELEASES = 6  # Of s0.
OWNERS_AT_ONCE = 50  # Their settings fit into one request.
OWNED_MOST = {"webhook": 20, "retention": 40}  # What the company leaves of a cluster's limits.
# As those of large_page.py, for the content that only this file adds.
VIEWS = [(name, address, css) for css, views in {
    ".board td": {"the releases of a small pipeline": "#/board/team0", "releases on channels": "#/board/train"},
    "main h1": {"a small pipeline's vulnerabilities": "#/board/team0?tab=vulnerabilities",
                "a small pipeline's promotions": "#/board/team0?tab=promotions",
                "the difference of two small stages": "#/diff/team0/test/prod",
                "the release of a whole stage": "#/release/team0/test/prod",
                "a few releases on channels": "#/repository/prod/train/s0?tab=channels",
                "many releases on channels": "#/repository/prod/train/long?tab=channels",
                "an image with findings": "#/image/dev/team0/svc0:1.0.0?tab=vulnerabilities",
                "a search for a CVE": f"#/search?q={company_fill.COMMON_CVE}",
                "the command line": "#/cli"}}.items() for name, address in views.items()]


def owned_settings(number: int, newest: int = 50) -> list[Json]:
    """The settings that a team keeps in Git."""
    team = f"t{number}"
    owner = f"*/{team}/**"
    documents: list[Json] = [
        {"kind": "group", "name": team + "-devs", "grants": ["pull:" + owner, f"push:dev/{team}/**"]},
        {"kind": "robot", "name": team + "-ci", "person": "admin", "grants": [f"pull,push:dev/{team}/**"]},
        {"kind": "webhook", "name": team, "url": "http://127.0.0.1:9", "repositories": [owner], "paused": True},
        {"kind": "retention", "name": team, "repositories": [f"dev/{team}/**"], "keep": {"newest": newest}},
        {"kind": "pipeline", "name": team, "stages": [{"name": "dev", "repositories": f"dev/{team}/*"},
                                                      {"name": "prod", "repositories": f"prod/{team}/*"}]}]
    return [{"owner": owner, **one} for one in documents if number < OWNED_MOST.get(one["kind"], math.inf)]


def stream(settings: Iterable[Json]) -> str:
    return "\n---\n".join(map(json.dumps, settings))


def fill_owners(cluster: caisson.Cluster, size: Size) -> None:
    for some in itertools.batched(range(2 * size.teams), OWNERS_AT_ONCE):
        command.run(cluster, "apply", "-f", "-", node=1,
                    stdin=stream(one for team in some for one in owned_settings(team)))


def fill_channels(admin: Many, size: Size) -> None:
    """Most services have few releases, and some have many. Each release moves `canary`, and every third `stable`."""
    chance = random.Random(size.teams)
    counts = {f"dev/train/s{i}": min(40, int(chance.paretovariate(1.2))) for i in range(6 * size.teams)}
    counts |= {"dev/train/s0": RELEASES, "dev/train/long": 6 * size.teams}
    company_fill.push_images(admin, counts)
    admin.apply(pipelines=[{"pipeline": "train", "stages": [
        {"name": "dev", "repos": "dev/train/*", "write": "open"},
        {"name": "prod", "repos": "prod/train/*", "write": "promotion-only", "from": "dev"}]}])
    for i in range(max(counts.values())):
        tags = [f"1.{i}.0", "canary", *["stable"] * (i % 3 == 0)]
        answers = admin.all(("POST", f"{API}/promotions", {"pipeline": "train", "to": "prod", "wait": 60, "items": [
            {"repo": name, "tag": tags[0], "tags": tags}]}) for name, count in counts.items() if i < count)
        assert all(json.loads(one)["state"] == "committed" for one in answers), answers


def fill_traces(admin: Many, size: Size) -> None:
    """What daily work leaves behind: leases, checks, deleted and expiring tags, holds, exceptions and aliases."""
    images = [(name.removeprefix("dev/"), digest_of(manifest(name, 0))) for name in company_fill.services(size)]
    teams = range(1, size.teams)
    admin.all(("PUT", f"{API}/leases", {"holder": f"cluster/{place}", "repository": f"prod/{name}", "digest": digest})
              for name, digest in images for place in ("eu", "us"))
    admin.all(("POST", f"{API}/statuses", {"digest": digest, "context": "e2e", "state": "success"})
              for _, digest in images)
    admin.all(("DELETE", f"/v2/dev/{name}/manifests/1.5.0") for name, _ in images)
    admin.all(("PUT", f"{API}/tag-ends", {"repository": f"dev/{name}", "tag": "1.6.0", "in": "300d"})
              for name, _ in images)
    admin.all(("POST", f"{API}/quarantines", {"digest": digest_of(manifest(f"dev/team{i}/svc9", 4)),
                                              "repositories": f"*/team{i}/svc9",  # All images have the same layers.
                                              "mode": "block-promotion", "reason": "a leak"}) for i in teams)
    admin.all(("POST", f"{API}/holds", {"repositories": f"prod/team{i}/svc8", "reason": "an audit"}) for i in teams)
    admin.all(("PUT", f"{API}/exceptions/team{i}-{k}", {
        "vulnerability": f"CVE-2018-{20_000 + 8 * (4 * i + k)}", "repositories": f"*/team{i}/**",
        "until": "2099-01-01", "reason": "not reachable"}) for i in teams for k in range(4))
    admin.all(("POST", f"{API}/renames", {"from": f"other/group{i}/app1", "to": f"other/group{i}/renamed",
                                          "alias_for": "300d"}) for i in teams)
    admin.all(("POST", f"{API}/candidates", {"pipeline": f"team{i}", "name": "weekly", "items": [
        {"repo": f"dev/{name}", "digest": digest} for name, digest in images[i * size.services:][:size.services]]})
        for i in teams)


def fill(cluster: caisson.Cluster, size: Size, say: Callable[[str], None]) -> None:
    company_fill.fill(cluster, size, say)
    fill_owners(cluster, size)
    with Many(cluster.base_port + 1, cluster.admin, 16) as admin:
        fill_channels(admin, size)
        fill_traces(admin, size)
    shop = releases.Releases(cluster)
    shop.waiting = shop.tell()
    views = large_page.make_large(shop, 200 * size.teams, 1000 * size.teams, size.teams, 4 * size.teams)
    (cluster.dir / FACTS_FILE).write_text(json.dumps({"views": views, "waiting": shop.waiting}))
