"""A team's leads manage single settings by routes and commands, and auditors read them.

Every name of the other team's settings, and of the cluster's, contains MARK."""
import json

import pytest

import answer_check
import caisson
import command
import openapi
import versions
from accounts import grant, new_key, new_user
from receiver import Receiver
from scan_worker import ScanWorker
from versions import _released  # noqa: F401 (a fixture)
from versions import run_version, wait_announced

MARK, SHOP, OTHER = "zebra", "*/shop/**", "*/zebra/**"
SECRET_PATH = "path-is-secret"
KINDS = {"group": "groups", "robot": "robots", "webhook": "webhooks", "retention": "retention",
         "exception": "exceptions", "pipeline": "pipelines"}
EXCEPTION = ("--repositories", "prod/shop/web", "--until", "2099-01-31", "--reason", "unused")


def grants(action, pattern):
    return [{"actions": [action], "repositories": pattern}]


def pipeline_of(team, gates=()):
    return {"pipeline": team, "changes": {"users": ["voter"], "min": 1}, "keys": {"own": {"scanner": "scanner"}},
            "stages": [{"name": "dev", "repos": f"dev/{team}/*"},
                       {"name": "prod", "repos": f"prod/{team}/*", "gates": list(gates)}]}


class Company:
    """Each of the two teams has one setting of each kind, which is named like the team."""

    def __init__(self, cluster, receiver):
        self.cluster, self.url = cluster, f"{receiver.url}/{SECRET_PATH}"
        wait_announced(cluster)
        self.logins = {name: new_user(cluster, name, [action], pattern) for name, action, pattern in (
            ("lead", "admin", SHOP), ("colead", "admin", SHOP), ("reviewer", "audit", SHOP), ("auditor", "audit", "**"),
            ("developer", "push", SHOP), ("voter", "pull", "nothing"))}
        ScanWorker(cluster, "nothing/**", name="scanner")
        for team in ("shop", MARK):
            for kind, route in KINDS.items():
                self.call("PUT", f"{route}/{team}", {**self.body(kind, team), "owner": f"*/{team}/**"})
            for tag in "12":
                cluster.push_image(1, f"dev/{team}/web", tag, team + tag)
        self.call("PUT", "groups/leads", {"members": ["lead"]})
        self.call("PUT", f"groups/{MARK}-base", {"members": ["shop", "group:shop"], "bindings": grants("pull", OTHER)})

    def body(self, kind, team):
        pattern = f"dev/{team}/**"
        scan = {"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}
        return {"group": {"members": ["developer"], "bindings": grants("pull", pattern)},
                "robot": {"person": "developer", "bindings": grants("pull", pattern)},
                "webhook": {"url": self.url, "repositories": [pattern]},
                "retention": {"repositories": [pattern], "keep": {"newest": 5}},
                "exception": {"vulnerability": "CVE-2026-1", "repositories": f"prod/{team}/web", "until": "2099-01-01",
                              "reason": "unused"},
                "pipeline": pipeline_of(team, [scan] if team == MARK else [])}[kind]

    def ask(self, who, method, path, body=None):
        return self.cluster.call(1, "/api/v1/" + path, method, body, auth=self.logins.get(who, who))

    def call(self, method, path, body=None, who=True):
        answer = self.ask(who, method, path, body)
        assert answer.status < 300, (path, answer)
        return answer.json() if answer.body else None

    def run(self, who, *arguments, code=0):
        return command.run(self.cluster, *arguments, auth=self.logins.get(who), code=code, node=1)


@pytest.fixture(name="company", scope="module")
def _company(binary):
    receiver = Receiver()
    cluster = caisson.Cluster(nodes=1, extra="webhook_networks: [127.0.0.1/32]\n")
    try:
        yield Company(cluster, receiver)
    finally:
        cluster.close()
        receiver.close()


# --- every route -----------------------------------------------------------------------------------------------------

def requests_about(name):
    """Yields (right, method, path, body) for each operation that needs more than a login. Changes are dry runs."""
    for operation_id, (method, pattern, operation) in openapi.operations(answer_check.document()).items():
        right = operation["x-caisson-right"]
        if right in ("admin", "audit", "owner", "review") and pattern.startswith("/api/v1/"):
            places = {"digest": openapi.DIGEST, "node": 1, "token": "x", **openapi.PLACES, **dict.fromkeys(KINDS, name),
                      "subject": name}
            path = openapi.fill(pattern, places).removeprefix("/api/v1/")
            body = openapi.GOOD.get(operation_id, {} if method == "PUT" else None)
            yield right, method, path if method == "GET" else "dry-run/" + path, body


@pytest.mark.parametrize("who, admitted", [
    ("developer", set()), ("reviewer", {"review"}), ("lead", {"review", "owner"}), ("auditor", {"review", "audit"})])
def test_who_reaches_which_route(company, who, admitted):
    for right, method, path, body in requests_about("shop"):
        answer = company.ask(who, method, path, body)
        if b"does not support a dry run" in answer.body:
            answer = company.ask(who, method, path.removeprefix("dry-run/"), {})
        is_turned_away = answer.status == 403 and f"{who} may not" in answer.error()[1]
        assert is_turned_away == (right not in admitted), (method, path, answer)
        assert SECRET_PATH.encode() not in answer.body and b"PRIVATE KEY" not in answer.body, path
        assert who == "auditor" or MARK not in f"{answer.headers}{answer.body}", (method, path, answer)


@pytest.mark.parametrize("who", ["reviewer", "lead"])
def test_a_hidden_setting_looks_like_a_missing_one(company, who):
    for (_, method, path, body), (_, _, missing, _) in zip(requests_about(MARK), requests_about("absent")):
        if path != missing:
            answer, other = company.ask(who, method, path, body), company.ask(who, method, missing, body)
            if method == "PUT" and who == "lead":
                assert answer.status == 403 and f"the name {MARK} is taken" in answer.error()[1], (path, answer)
            else:
                assert (answer.status, answer.error()[1].replace(MARK, "absent")) == (other.status, other.error()[1])


@pytest.mark.parametrize("kind", KINDS)
def test_lists_show_what_the_caller_may_read(company, kind):
    for who in ("lead", "reviewer"):
        listed = company.run(who, kind, "list")
        assert "OWNER" in listed and SHOP in listed and MARK not in listed
        assert SHOP in company.run(who, kind, "show", "shop")
        assert f"owner: \"{SHOP}\"" in company.run(who, kind, "show", "shop", "-o", "yaml").replace("'", '"')
    assert OTHER in company.run("auditor", kind, "list")


def test_members_read_their_groups_but_cannot_change_them(company):
    assert company.run("lead", "group", "list", "-q").split() == ["leads", "shop"]
    assert company.run("colead", "group", "list", "-q").split() == ["shop"]
    answer = company.ask("lead", "PUT", "groups/leads", {"add_members": ["developer"]})
    assert answer.status == 403 and "has no owner" in answer.error()[1]


def test_grants_through_hidden_groups_are_not_listed(company):
    for path in ("robots/shop", "groups", "access/subjects/shop?account=true", "access/subjects/group:shop"):
        assert MARK in json.dumps(company.call("GET", path, who="auditor")), path
        assert MARK not in json.dumps(company.call("GET", path, who="lead")), path


def test_the_cluster_s_auditor_reviews_people(company):
    assert "lead" in company.run("auditor", "user", "list")
    assert SHOP in company.run("auditor", "access", "list", "lead")
    assert company.call("GET", "access/explain?user=lead&action=pull&repository=dev/shop/web", who="auditor")["allowed"]
    new_key(company.cluster, company.logins["developer"], "laptop", 1)
    assert "laptop" in json.dumps(company.call("GET", "access/keys?user=developer", who="auditor"))
    for path in ("access/subjects/developer", f"access/explain?user=developer&action=pull&repository=dev/{MARK}/web"):
        assert company.ask("lead", "GET", path).status == 403


def test_deny_rules_and_the_limits_of_keys_count(company):
    denied = new_user(company.cluster, "denied", ["admin"], SHOP)
    grant(company.cluster, "denied", "deny", ["push"], "dev/shop/secret")
    logins = [denied]
    for name, limit in (("reads", grants("audit", SHOP)), ("narrow", grants("admin", "dev/shop/**"))):
        key = new_key(company.cluster, company.logins["lead"], name, 1, limits=limit)
        logins.append((key["username"], key["password"]))
    assert [company.ask(login, "GET", "robots/shop").status for login in logins] == [200, 200, 404]
    assert [company.ask(login, "DELETE", "robots/shop").status for login in logins] == [403, 403, 404]


def test_an_administrator_s_limited_key_is_a_lead_s(company):
    key = new_key(company.cluster, company.cluster.admin, "team", 1, limits=grants("admin", SHOP))
    login = key["username"], key["password"]
    assert company.ask(login, "PUT", "groups/wide", {"bindings": grants("pull", "**")}).status == 403
    assert company.call("PUT", "groups/narrow", {"bindings": grants("pull", SHOP)}, login)["owner"] == SHOP
    company.call("DELETE", "groups/narrow", who=login)


# --- commands --------------------------------------------------------------------------------------------------------

def test_a_lead_runs_the_ordinary_commands(company):
    for line in (
            "group create devs --member developer", "group update devs --add-grant pull:dev/shop/**",
            "access grant group:devs push:dev/shop/**", "access list group:devs",
            "robot create ci --person developer --grant pull:dev/shop/**", "robot update ci --person lead",
            "robot update ci --add-grant push:dev/shop/a", "access revoke ci push:dev/shop/a", "robot rotate ci",
            f"webhook create chat --url {company.url} --repositories {SHOP}", "webhook test chat",
            "webhook update chat --paused yes", "webhook resend chat --after now",
            "retention create builds --repositories dev/shop/api --keep-newest 9",
            "retention update builds --keep-newest 8", "retention run --dry-run"):
        said = company.run("lead", *line.split())
        assert MARK not in said and "and more" not in said, line
    robot = company.call("GET", "robots/ci")
    assert (robot["owner"], robot["person"], robot["bindings"]) == (SHOP, "lead", grants("pull", "dev/shop/**"))
    for kind, name in (("group", "devs"), ("robot", "ci"), ("webhook", "chat"), ("retention", "builds")):
        company.run("colead", kind, "delete", name)
        assert company.ask(True, "GET", f"{KINDS[kind]}/{name}").status == 404


@pytest.mark.parametrize("line, advice", [
    (f"group create {MARK}", "choose another name"),
    (f"retention create {MARK} --repositories dev/shop/** --keep-newest 1", "choose another name"),
    (f"group create mine --owner {OTHER}", "on all of which you have admin"),
    ("access grant developer pull:dev/shop/**", "caisson group update"),
    ("group update shop --unset owner", "administrator"),
    ("robot update shop --owner dev/shop/**", "administrator"),
])
def test_refusals_say_what_to_do(company, line, advice):
    assert advice in company.run("lead", *line.split(), code=2)


@pytest.mark.parametrize("kind", KINDS)
def test_an_administrator_changes_the_owner_alone(company, kind):
    path = f"{KINDS[kind]}/shop"
    before = company.ask(True, "GET", path)
    assert "owner" in company.run("admin", kind, "update", "shop", "--unset", "owner")
    assert "owner" not in company.call("GET", path)
    assert company.ask("lead", "DELETE", "dry-run/" + path).status in (403, 404)
    assert SHOP in company.run("admin", kind, "update", "shop", "--owner", SHOP)
    after = company.ask(True, "GET", path)
    assert after.json()["owner"] == SHOP and after.headers.get("ETag") == before.headers.get("ETag")


def test_a_put_keeps_an_omitted_owner_and_refuses_a_bad_one(company):
    for kind, route in KINDS.items():
        method, body = "PATCH" if kind == "robot" else "PUT", company.body(kind, "shop")
        company.call(method, f"{route}/shop", body)
        assert company.call("GET", f"{route}/shop")["owner"] == SHOP
        for owner in ("shop/", [SHOP], "x" * 201):
            assert company.ask(True, method, f"{route}/shop", {**body, "owner": owner}).status == 400
    assert company.ask(True, "PATCH", "robots/developer", {"person": "lead"}).status == 404
    assert company.ask(True, "PATCH", "robots/shop", {"password": "a long password"}).status == 400


def test_the_owner_is_no_part_of_a_pipeline_s_document(company):
    shown = company.ask("lead", "GET", "pipelines/shop")
    assert f'"{company.call("PUT", "pipelines/shop", shown.json(), "lead")["revision"]}"' == shown.headers["ETag"]
    listed, = company.call("GET", "pipelines", who="lead")["pipelines"]
    assert listed["owner"] == SHOP and "owner" not in listed["document"]
    company.run("admin", "pipeline", "create", "new", "--owner", "*/new/**")
    assert company.call("GET", "pipelines/new")["owner"] == "*/new/**"


def test_refusals_and_warnings_name_no_stage_of_others(company):
    wide, receipts = pipeline_of("shop"), pipeline_of("shop")
    for stage in wide["stages"]:
        stage["repos"] = stage["name"] + "/**"
    receipts["stages"][1]["receipts"] = f"prod/{MARK}/x"
    for document in (wide, receipts):
        for path in ("pipelines/shop", "pipelines/shop?dry_run=1"):
            assert "of pipeline" in company.ask(True, "PUT", path, document).error()[1]
            answer = company.ask("lead", "PUT", path, document)
            assert answer.status == 403 and "of pipeline" not in answer.error()[1]
    for who, is_named in (("admin", True), ("lead", False)):
        said = company.run(who, "exception", "create", "CVE-2026-2", *EXCEPTION, "--dry-run")
        assert "matches no stage" in said and (MARK in said) == is_named


def test_previews_cover_the_team_s_repositories(company):
    draft = {"retention": "draft", "repositories": ["dev/shop/web", f"dev/{MARK}/web"], "keep": {"newest": 1}}
    for who, teams in (("auditor", ["shop", MARK]), ("reviewer", ["shop"])):
        single = company.call("POST", "retention-preview", draft, who)
        batch, = company.call("POST", "retention-preview/batch", {"retention": [draft]}, who)["previews"]
        for preview in (single, batch):
            assert [row["repository"] for row in preview["remove"]] == [f"dev/{team}/web" for team in teams]
            assert preview["tags"] == len(teams)
    for key in ("without", "retention"):
        assert [company.ask("lead", "GET", f"retention-preview?{key}={name}").status
                for name in ("shop", MARK, "absent")] == [200, 404, 404]


def test_the_team_sees_what_its_leads_propose(company):
    company.run("lead", "exception", "create", "CVE-2026-3", *EXCEPTION, code=3)
    company.call("PUT", f"exceptions/{MARK}-too", {**company.body("exception", "shop"), "repositories": "prod/**"})
    for who, wanted in (("colead", 1), ("reviewer", 1), ("auditor", 2), ("developer", 0)):
        assert len(company.call("GET", "exceptions", who=who)["pending"]) == wanted
        answer = company.ask(who, "GET", "pipelines/shop/change")
        assert len(answer.json().get("waiting", [])) == wanted


# --- upgrades --------------------------------------------------------------------------------------------------------

@pytest.mark.long
def test_owners_wait_for_the_last_upgrade(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    wait_announced(cluster)
    lead = new_user(cluster, "lead", ["admin"], SHOP)
    run_version(cluster, 1, caisson.BINARY)

    def put(name, body, auth):
        return cluster.call(1, f"/api/v1/groups/{name}", "PUT", {"bindings": grants("pull", SHOP), **body}, auth=auth)

    for answer, status in ((put("owned", {"owner": SHOP}, True), 400), (put("led", {}, lead), 403)):
        assert answer.status == status and "older version" in answer.error()[1]
    caisson.expect(put("plain", {"owner": ""}, True), 200)
    caisson.expect(cluster.call(2, "/api/v1/groups/plain"), 200)
    for node in (2, 3):
        run_version(cluster, node, caisson.BINARY)
    caisson.wait_until(lambda: cluster.status(1)["level"] >= 12, 30, "level 12")
    assert put("led", {}, lead).json()["owner"] == SHOP
    assert put("plain", {}, lead).status == 403
