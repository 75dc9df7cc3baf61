"""What callers without a login, and accounts of other teams, learn from the metrics and from every GET route."""
import itertools
import re

import pytest

import caisson
import command
import versions
from accounts import grant, new_key, new_user
from api import API, change
from metrics_format import parse_metrics
from openapi import PLACES, fill, operations
from pipelines import put_pipeline, two_stages
from signer import Attacher, spdx
from versions import _released  # noqa: F401 (a fixture)
from versions import run_version, wait_announced

PERSON = "marked"  # Is in the name of every account that has done something.
SECRET = "falcon"  # The name of a pipeline, and of nothing else.


class Busy:
    """A cluster in which people have pushed, deleted, leased, approved, promoted and quarantined."""

    def __init__(self):
        self.cluster = caisson.Cluster(nodes=1)

    def fill(self):
        cluster = self.cluster
        wait_announced(cluster)
        self.boss = new_user(cluster, PERSON + "-boss", ["admin"], "**")
        self.approver = new_user(cluster, PERSON + "-approver", ["approve"], "test/bird/*")
        self.voter = new_user(cluster, PERSON + "-voter", ["pull"], "elsewhere")
        self.stranger = new_user(cluster, "stranger", ["pull", "push", "admin"], "other/**")
        document = two_stages("bird", [{"id": "people", "type": "approvals", "rules": [{"users": [self.approver[0]]}]}],
                              receipts="receipts/bird")
        document |= {"pipeline": SECRET, "changes": {"users": [self.voter[0]], "min": 1}}
        self.call(f"pipelines/{SECRET}", "PUT", document)
        self.digest, self.blocked, _ = (cluster.push_image(1, "dev/bird/web", tag, tag, self.boss)
                                        for tag in ("1.0", "2.0", "3.0"))
        Attacher(cluster, self.boss).attach(1, "dev/bird/web", self.digest, "application/spdx+json", spdx(2))
        caisson.expect(cluster.call(1, "/v2/dev/bird/web/manifests/3.0", "DELETE", auth=self.boss), 202)
        self.promotion = self.call("promotions", "POST", {"pipeline": SECRET, "to": "test", "items": [
            {"repo": "dev/bird/web", "tag": "1.0"}]})["id"]
        self.call(f"promotions/{self.promotion}/approvals", "POST", {"decision": "approve"}, self.approver)
        caisson.wait_until(lambda: cluster.call(1, "/v2/receipts/bird/tags/list").status == 200, 60, "a receipt")
        self.call("leases", "PUT", {"repository": "dev/bird/web", "digest": self.digest, "holder": PERSON, "for": "1d"})
        self.call("tag-ends", "PUT", {"repository": "dev/bird/web", "tag": "2.0", "in": "14d"})
        self.call("statuses", "POST", {"digest": self.digest, "context": "smoke", "state": "success"})
        self.call("quarantines", "POST", {"digest": self.blocked, "mode": "block-pull", "reason": "a backdoor"})
        self.call("holds", "POST", {"pipeline": SECRET, "stage": "test", "reason": "a holiday"})
        document["stages"][1]["gates"][0]["id"] = "others"
        self.change = self.call(f"pipelines/{SECRET}", "PUT", document)["revision"]

    def call(self, path, method="GET", body=None, auth=None):
        answer = self.cluster.call(1, "/api/v1/" + path, method, body, auth=auth or self.boss)
        assert answer.status < 300, answer
        return answer.json() if answer.body else None

    def paths(self):
        """Yields every GET route of the API's description and of the registry: bare, and with each of its options."""
        document = self.call("openapi.json")
        found = [(path, [one.get("name") or document["components"]["parameters"][one["$ref"].split("/")[-1]]["name"]
                         for one in operation.get("parameters", []) + document["paths"][path].get("parameters", [])])
                 for method, path, operation in operations(document).values() if method == "GET"]
        found += [(path, []) for path in (
            "/v2/_catalog", "/v2/{name}/tags/list", "/v2/{name}/referrers/{digest}", "/v2/{name}/manifests/{digest}",
            "/v2/{name}/_oci/tag-history/1.0", "/v2/{name}/_oci/tag-history/3.0")]
        for (path, options), name, digest in itertools.product(
                found, ("dev/bird/web", "test/bird/web", "receipts/bird"), (self.digest, self.blocked)):
            places = {word: "x" for word in re.findall(r"\{(\w+)\}", path)} | PLACES | {
                "name": name, "digest": digest, "id": self.promotion, "pipeline": SECRET, "stage": "test"}
            path = fill(path, places).replace("%2F", "/")
            needed = {"pipeline": SECRET, "repository": name, "digest": digest, "action": "push", "from": "dev"}
            queries = ["", "&".join(f"{key}={needed[key]}" for key in options if key in needed)]
            queries += [more for more in (
                "history=true&tag=1.0", "history=true&tag=3.0", "group=image", "vulnerabilities=list", "hidden=true",
                "vulnerabilities=counts", f"of=pipeline&name={SECRET}", f"stage=test&pipeline={SECRET}", "number=1",
                f"yaml={SECRET}", "q=bird") if more.partition("=")[0] in options]
            yield from (f"{path}?{query}" for query in queries)

    def walk(self, auth):
        """Returns the answers by path. The stream of changes never ends, and has only the kinds of objects."""
        return {path: self.cluster.call(1, path, auth=auth) for path in set(self.paths())
                if not path.startswith(("/api/v1/events?", "/api/v1/openapi.json"))}


@pytest.fixture(name="busy", scope="module")
def _busy(binary):
    busy = Busy()
    try:
        busy.fill()
        yield busy
    finally:
        busy.cluster.close()


def naming(answers, word):
    return sorted(path for path, answer in answers.items() if word in f"{answer.headers}{answer.body}")


def pipelines_of(cluster, login):
    return [one["name"] for one in cluster.call(1, "/api/v1/pipelines", auth=login).json()["pipelines"]]


# --- people ---------------------------------------------------------------------------------------


def test_no_route_names_a_person_without_a_login(busy):
    grant(busy.cluster, "anonymous", "grant", ["pull"], "**")
    try:
        public, twin = busy.walk(None), busy.walk(busy.stranger)
    finally:
        grant(busy.cluster, "anonymous", "revoke", ["pull"], "**")
    assert naming(public, PERSON) == []
    hidden = {path.partition("?")[0] for path in naming(twin, PERSON) if public[path].status == 200}
    assert hidden >= {"/api/v1/repositories", "/api/v1/repositories/test/bird/web/tags",
                      "/v2/dev/bird/web/_oci/tag-history/3.0"}, "an account is told the names at the same routes"


def test_the_state_of_the_cluster_needs_a_login(busy):
    for path in ("/api/v1/cluster", "/api/v1/sites", "/api/v1/sites/main"):
        assert [busy.cluster.call(1, path, auth=auth).status for auth in (None, busy.stranger)] == [401, 200], path
    answers = busy.walk(None)
    assert naming(answers, "node-1") == naming(answers, SECRET) == []


# --- pipelines ------------------------------------------------------------------------------------


def test_no_route_shows_the_pipeline_of_another_team(busy):
    answers = busy.walk(busy.stranger)
    assert naming(answers, PERSON) == []
    assert [path for path in naming(answers, SECRET) if SECRET not in path] == []
    for path, answer in answers.items():
        if SECRET in path:
            other = busy.cluster.call(1, path.replace(SECRET, "absent"), auth=busy.stranger)
            assert answer.status == other.status, path
            assert answer.status == 200 or answer.error() == tuple(
                text.replace("absent", SECRET) for text in other.error()), path
    assert len(naming(busy.walk(busy.approver), SECRET)) > 10, "those who work with it see it"


def test_no_refusal_shows_the_pipeline_of_another_team(busy):
    busy.cluster.push_image(1, "other/web", "1.0", "other", busy.stranger)
    items = [{"repo": "other/web", "tag": "1.0"}]

    def refusals(name, auth):
        answers = [busy.cluster.call(1, "/api/v1/" + path, "POST", body, auth=auth) for path, body in (
            ("promotions", {"pipeline": name, "to": "nowhere", "items": items}),
            ("promotions", {"pipeline": name, "to": "test", "items": items, "dry_run": True}),
            ("candidates", {"pipeline": name, "items": items}),
            ("holds", {"pipeline": name, "stage": "nowhere", "repositories": "other/**", "reason": "x"}),
            (f"pipelines/{name}/change", {"decision": "approve", "revision": busy.change}))]
        return [(answer.status, answer.error()[1].replace(name, "NAME")) for answer in answers]

    assert refusals(SECRET, busy.stranger) == refusals("absent", busy.stranger)
    assert not set(refusals(SECRET, True)) & set(refusals("absent", True))


@pytest.mark.parametrize("grants, denied, wanted", [
    ("*/new/**", None, ["flat", "shared"]),  # Neither pattern covers the other, and no repository exists yet.
    ("*/new-web", None, ["dashes", "shared"]),
    ("b/x/web", None, ["flat"]),
    ("**", "*/bird/**", ["dashes", "flat", "shared"]),
    ("*/new/**", "a/**", ["flat"]),
    ("receipts/**", None, []),
])
def test_a_pattern_that_overlaps_a_stage_shows_its_pipeline(busy, request, grants, denied, wanted):
    for name, pattern in (("shared", "a/**"), ("flat", "b/*/web"), ("dashes", "c/new-*")):
        put_pipeline(busy.cluster, {"pipeline": name, "stages": [{"name": "dev", "repos": pattern, "write": "open"}]})
    user = new_user(busy.cluster, "u" + caisson.digest_of(request.node.name.encode())[-8:], ["pull"], grants)
    if denied:
        grant(busy.cluster, user[0], "deny", ["pull"], denied)
    assert pipelines_of(busy.cluster, user) == wanted


def test_voters_and_auditors_need_no_grant_in_the_pipeline(busy):
    auditor = new_user(busy.cluster, "auditor", ["audit"], "**")
    assert SECRET in pipelines_of(busy.cluster, auditor)
    assert pipelines_of(busy.cluster, busy.voter) == [SECRET]
    assert busy.call(f"pipelines/{SECRET}/change", auth=busy.voter)["may"] == ["approve", "reject"]
    for owner in (busy.voter, busy.boss):
        key = new_key(busy.cluster, owner, "narrow", 1, limits=[{"repositories": "elsewhere", "actions": ["pull"]}])
        assert pipelines_of(busy.cluster, (key["username"], key["password"])) == []


@pytest.mark.parametrize("depth, others", [(1, 0), (2, 0), (1, 40)])
def test_a_group_makes_a_voter_who_sees_the_pipeline(fresh_cluster, depth, others):
    cluster = fresh_cluster(nodes=1)
    voter, stranger = new_user(cluster, "ann", []), new_user(cluster, "voters", [])
    groups = {f"other{i}": "ann" for i in range(others)} | (
        {"voters": "ann"} if depth == 1 else {"inner": "ann", "voters": "group:inner"})
    for name, member in groups.items():
        change(cluster, "PUT", f"{API}/groups/{name}", {"members": [member]})
    put_pipeline(cluster, two_stages("shop", []) | {"changes": {"users": ["group:voters"], "min": 1}})
    assert (pipelines_of(cluster, voter), pipelines_of(cluster, stranger)) == (["shop"], [])


# --- totals and metrics ---------------------------------------------------------------------------


def new_robot(cluster, name, *grants):
    said = command.run(cluster, "robot", "create", name, "--person", "admin", "--for", "1d",
                       *(f"--grant={one}" for one in grants), node=1)
    return name, said.split()[0]


def metrics_of(cluster, auth, node=1):
    answer = cluster.call(node, "/metrics", auth=auth)
    assert answer.status == 200, answer
    return parse_metrics(answer.body.decode())


def is_complete(cluster, auth, node=1):
    families = metrics_of(cluster, auth, node)
    assert families["caisson_metrics_complete"][1][0][2] == ("caisson_members" in families)
    return "caisson_members" in families


def test_the_totals_need_audit(busy):
    reader, auditor = new_robot(busy.cluster, "reader", "pull:**"), new_robot(busy.cluster, "counter", "audit:**")
    for path in ("/api/v1/statistics", "/api/v1/statistics?of=cluster"):
        assert [busy.cluster.call(1, path, auth=auth).status for auth in (reader, auditor)] == [403, 200]
    assert "audit:**" in busy.cluster.call(1, "/api/v1/statistics", auth=reader).error()[1]
    assert busy.call(f"statistics?of=pipeline&name={SECRET}", auth=reader)["series"]["releases"]


def test_only_the_listed_metrics_are_public(busy):
    section = (caisson.ROOT / "docs/reference/metrics.md").read_text().split("## Public metrics")[1].split("\n## ")[0]
    listed = set(re.findall(r"`((?:caisson|process)_\w+)`", section))
    plain, prometheus = new_robot(busy.cluster, "plain"), new_robot(busy.cluster, "prometheus", "audit:**")
    caisson.wait_until(lambda: SECRET.encode() in busy.cluster.call(1, "/metrics", auth=prometheus).body, 60, "counts")
    assert listed < metrics_of(busy.cluster, prometheus).keys() and is_complete(busy.cluster, prometheus)
    for auth in (None, plain, busy.stranger):
        families = metrics_of(busy.cluster, auth)
        assert families.keys() == listed and not is_complete(busy.cluster, auth)
        labels = {name for _, samples in families.values() for _, text, _ in samples
                  for name in re.findall(r'(\w+)="', text)}
        assert labels <= {"version", "commit", "feature_level", "le", "loop", "cause", "name", "queue", "reason"}
    assert busy.cluster.call(1, "/metrics", auth=("prometheus", "cai_" + "0" * 72)).status == 401


@pytest.mark.slow
def test_metrics_need_no_quorum(fresh_cluster):
    cluster = fresh_cluster()
    wait_announced(cluster)
    prometheus = new_robot(cluster, "prometheus", "audit:**")
    cluster.kill(2)
    cluster.kill(3)
    caisson.wait_until(lambda: not cluster.status(1)["has_quorum"], 30, "no quorum")
    assert is_complete(cluster, prometheus) and not is_complete(cluster, None)
    assert not is_complete(cluster, ("newer", "cai_" + "0" * 72)), "a login that this node cannot confirm"


@pytest.mark.long
def test_robots_without_permissions_keep_the_metrics_in_an_upgrade(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    wait_announced(cluster)
    grant(cluster, "anonymous", "grant", ["pull"], "public/**")
    kept, builder, member = new_robot(cluster, "kept"), new_robot(cluster, "ci", "push:a"), new_robot(cluster, "member")
    caisson.expect(cluster.call(1, "/api/v1/groups/web", "PUT", {
        "members": ["member"], "bindings": [{"repositories": "a", "actions": ["pull"]}]}), 200)
    run_version(cluster, 1, caisson.BINARY)
    assert [is_complete(cluster, auth) for auth in (kept, builder, member, None)] == [True, True, True, False]
    for node in (2, 3):
        run_version(cluster, node, caisson.BINARY)
    caisson.wait_until(lambda: all(cluster.status(node)["level"] >= 12 for node in (1, 2, 3)), 30, "level 12")
    for node in (1, 2, 3):
        assert [is_complete(cluster, auth, node) for auth in (kept, builder, member)] == [True, False, False]
    assert cluster.call(1, "/api/v1/statistics", auth=kept).status == 403
    assert cluster.call(1, "/api/v1/robots/kept", "DELETE").status < 300
    assert not is_complete(cluster, new_robot(cluster, "kept")), "the mark ends with the robot"
