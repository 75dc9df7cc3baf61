"""Nothing of one team appears in any answer that another team or an anonymous visitor can get.

Every name and text of the hidden team contains MARK. Its images go through promotions, rollbacks, holds and refusals,
alone and together with those of the web team. Then the others call every operation of the OpenAPI document."""
import http.client
import json
import re
import time
import urllib.parse

import pytest

import answer_check
import caisson
import openapi
from accounts import grant, new_user
from api import basic
from scan_worker import Finding, ScanWorker

MARK = "zebra"
# A plan sorts its images by name, so the web team has a repository on either side of the hidden one.
OWN, HIDDEN, LATE = "web/app", "zebra-repository/app", "zoo/app"
LAST = "dev/web/last"  # The story ends with a push to it.
# The streams that are open during the story, each with the text up to which it is read.
STREAMS = {"/api/v1/events": '"promotions"', "/api/v1/event-log?watch=1": LAST}
CVE = "CVE-2026-7777"
# The hidden team must be able to read each of these after MARK, or the search for them would prove nothing.
PLANTED = ["repository", "tag", "annotation", "reason", "mixed-reason", "comment", "rejection", "cancellation",
           "override", "answer", "status", "freeze", "quarantine", "exception", "package", "robot", "rollback",
           "mixed-rollback", "candidate", "holder"]
ALL_ACTIONS = ["pull", "push", "delete", "approve", "admin"]
PEOPLE = {"id": "people", "type": "approvals", "rules": [{"min": 1}]}
TICKET = {"id": "ticket", "type": "checklist", "questions": [{"id": "ticket", "answer": "CHG-*"}]}
# The hidden images fail each of these in words of their own.
CHECKS = [{"id": "e2e", "type": "status",
           "contexts": [{"name": name, "reporter": "admin"} for name in ("e2e", "load")]},
          {"id": "labels", "type": "annotations", "require": {"team": "web"}},
          {"id": "images", "type": "annotations", "require": {"team": "web"}, "appliesTo": ["image"]},
          {"id": "scan", "type": "vulnerabilities", "max": {"high": 0}},
          {"id": "excepted", "type": "vulnerabilities", "max": {"critical": 0}},
          {"id": "either", "type": "any", "gates": [{"id": "small", "type": "size", "maxImage": 5000},
                                                    {"id": "old", "type": "age", "minAge": "1h"}]},
          {"id": "soak", "type": "soak", "min": "1h"},
          {"id": "version", "type": "version"}]


def stage(name, gates=(), **more):
    return {"name": name, "repos": f"{name}/**", "write": "promotion-only", "from": "dev", "gates": list(gates), **more}


class Teams:
    """The story. `chief` may approve for both teams; `owner` belongs to the hidden team, and `lead` to the other."""

    def __init__(self, cluster):
        self.cluster, self.digests, self.ids, self.mixed = cluster, {}, [], {}
        self.hidden_digests = set()
        self.chief, self.deputy = (new_user(cluster, name, ["pull", "approve"], "**") for name in ("chief", "deputy"))
        self.owner = new_user(cluster, "owner", ALL_ACTIONS, "*/zebra-repository/**")
        self.lead = new_user(cluster, "lead", ALL_ACTIONS, "*/web/**", "*/zoo/**")
        self.builder = new_user(cluster, "builder", ["pull", "push"], "dev/web/**", "dev/zoo/**")
        grant(cluster, "anonymous", "grant", ["pull"], "dev/web/**")
        self.robot = ("zebra-robot", self.do("PUT", "robots/zebra-robot", {"person": "owner", "bindings": [
            {"repositories": "dev/zebra-repository/**", "actions": ["pull", "push"]}]})["key"])
        self.worker = ScanWorker(cluster, "dev/**", name="scanner")
        override = {"users": ["chief", "deputy", "lead"], "min": 2}
        keys = {"registry": {"scanner": "scanner"}}
        # Releases return after a rollback, so that warnings quote it.
        self.do("PUT", "pipelines/shop", {"pipeline": "shop", "keys": keys, "forwardOnly": False, "stages": [
            {"name": "dev", "repos": "dev/**", "write": "open"}, stage("prod"), stage("held", [PEOPLE]),
            stage("guarded", [PEOPLE, TICKET], override=override), stage("checked", CHECKS),
            stage("warned", [{**gate, "mode": "warn"} for gate in CHECKS])]})

    def do(self, method, path, body=None, auth=True, statuses=(200, 201, 202, 204)):
        answer = self.cluster.call(1, f"/api/v1/{path}", method, body, auth=auth)
        assert answer.status in statuses, (path, answer.status, answer.body)
        return answer.json() if answer.body else None

    def push(self, name, version):
        config, layer, manifest = self.cluster.image(name + version, 9000 if name == HIDDEN else 1000)
        login = self.robot if name == HIDDEN else self.builder
        annotations = {"team": "zebra-annotation" if name == HIDDEN else "web"}
        manifest = json.dumps({**json.loads(manifest), "annotations": annotations}).encode()
        for blob in (config, layer):
            self.cluster.push_blob(1, f"dev/{name}", blob, login)
        for tag in self.tags(name, version):
            caisson.expect(self.cluster.put_manifest(1, f"dev/{name}", tag, manifest, auth=login), 201)
        self.digests[name, version] = caisson.digest_of(manifest)
        if name == HIDDEN:
            self.hidden_digests.update(map(caisson.digest_of, (config, layer, manifest)))

    @staticmethod
    def tags(name, version):
        return [version, "stable"] + ([f"zebra-tag-{version}"] if name == HIDDEN else [])

    def ask(self, to, version, *names, auth=True, **more):
        """Returns the id of the promotion, which may be blocked."""
        body = {"pipeline": "shop", "to": to, **more, "items": [
            {"repo": f"dev/{name}", "tag": version, "tags": self.tags(name, version)} for name in names]}
        if HIDDEN in names:
            body["reason"] = "zebra-mixed-reason" if len(names) > 1 else "zebra-reason"
        answer = self.do("POST", "promotions", body, auth, (200, 202, 412, 423))
        self.ids.append((answer["errors"][0]["detail"] if "errors" in answer else answer)["id"])
        return self.ids[-1]

    def roll_back(self, version, reason, *names):
        self.ids.append(self.do("POST", "promotions", {
            "pipeline": "shop", "to": "prod", "kind": "rollback", "reason": reason,
            "items": [{"repo": f"prod/{name}", "tag": "1.0.0", "tags": ["stable"]} for name in names],
            "withdraw": [{"repo": f"prod/{name}", "tag": version} for name in names]}, statuses=[200])["id"])

    def decide(self, id_, what, auth, **body):
        return self.cluster.call(1, f"/api/v1/promotions/{id_}/{what}", "POST", body, auth=auth)

    def build(self):
        for version in (f"1.{minor}.0" for minor in range(8)):
            for name in (OWN, HIDDEN, LATE):
                self.push(name, version)
        hidden = [digest for (name, _), digest in self.digests.items() if name == HIDDEN]
        findings = [Finding(CVE, "high", "zebra-package"), Finding("CVE-2026-7778", "critical", "zebra-package")]
        self.worker.work(dict.fromkeys(hidden, findings), wait=30)
        self.do("PUT", "exceptions/zebra-exception", {
            "vulnerability": "CVE-2026-7778", "repositories": "*/zebra-repository/**", "until": "2099-01-01",
            "reason": "zebra-exception"})
        for digest in hidden:
            self.do("POST", "statuses", {"digest": digest, "context": "e2e", "state": "failure",
                                         "description": "zebra-status"})
        self.do("PUT", "leases", {"repository": f"dev/{HIDDEN}", "digest": hidden[0], "holder": "zebra-holder",
                                  "for": "1d"})
        self.candidate = self.do("POST", "candidates", {"pipeline": "shop", "name": "zebra-candidate", "items": [
            {"repo": f"dev/{HIDDEN}", "tag": "1.0.0"}]})["id"]

    def release(self):
        self.ask("prod", "1.0.0", OWN, HIDDEN, LATE)
        self.ask("prod", "1.1.0", HIDDEN, auth=self.owner)
        self.roll_back("1.1.0", "zebra-rollback", HIDDEN)
        self.ask("prod", "1.1.0", OWN, HIDDEN, LATE)  # The check "history" quotes that rollback.
        self.roll_back("1.1.0", "zebra-mixed-rollback", OWN, HIDDEN, LATE)
        self.ask("prod", "1.2.0", OWN, auth=self.builder)
        self.roll_back("1.2.0", "only-for-prod", OWN)
        self.ask("prod", "1.2.0", OWN, auth=self.builder)

    def mix(self, version, next_version, *names):
        """Promotions of both teams that wait, are refused, and end in each way."""
        for to in ("checked", "warned", "held"):
            self.mixed[to, names[0]] = self.ask(to, version, *names)
        denied = self.ask("guarded", version, *names, answers={"ticket": "zebra-answer"})
        for what, body in (("approvals", {"decision": "approve"}), ("approvals", {"decision": "reject"}),
                           ("overrides", {"gates": ["ticket"], "reason": "x"}), ("cancel", {})):
            assert self.decide(denied, what, self.lead, **body).status == 403
        for person in (self.chief, self.deputy):
            caisson.expect(self.decide(denied, "overrides", person, gates=["ticket"], reason="zebra-override"), 202)
        caisson.expect(self.decide(denied, "approvals", self.chief, decision="approve", comment="zebra-comment"), 200)
        for what, body in (("cancel", {"reason": "zebra-cancellation"}),
                           ("approvals", {"decision": "reject", "comment": "zebra-rejection"})):
            ended = self.ask("guarded", next_version, *names, answers={"ticket": "CHG-zebra-answer"})
            caisson.expect(self.decide(ended, what, self.chief, **body), 200)

    def hold(self):
        self.do("POST", "holds", {"repositories": "held/zebra-repository/**", "reason": "zebra-freeze"})
        self.do("POST", "quarantines", {"digest": self.digests[HIDDEN, "1.5.0"], "reason": "zebra-quarantine"})
        self.ask("guarded", "1.7.0", HIDDEN, auth=self.owner, answers={"ticket": "CHG-zebra-answer"})
        self.ask("guarded", "1.7.0", OWN, auth=self.builder, answers={"ticket": "CHG-1"})
        self.holds = [hold["id"] for hold in self.do("GET", "holds")["holds"]]


def open_stream(cluster, path, login):
    """Returns the response; a refusal is a stream that ends at once."""
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(cluster.url(1)).netloc, timeout=60)
    connection.request("GET", path, headers=basic(login) if login else {})
    return connection.getresponse()


def read_stream(response, end):
    """Returns the text up to the first line that contains `end`."""
    lines, began = [], time.monotonic()
    with response:
        for line in response:
            lines.append(line.decode())
            if end in lines[-1]:
                break
            assert time.monotonic() < began + 60, f"the stream has no {end}"
    return "".join(lines)


@pytest.fixture(name="teams", scope="module")
def fixture_teams(binary):
    cluster = caisson.Cluster(nodes=1)
    try:
        teams = Teams(cluster)
        teams.others = {"lead": teams.lead, "builder": teams.builder, "anonymous": None}
        streams = {(name, path): open_stream(cluster, path, login) for name, login in teams.others.items()
                   for path in STREAMS}
        teams.build()
        teams.release()
        teams.mix("1.3.0", "1.4.0", HIDDEN, LATE)
        teams.mix("1.5.0", "1.6.0", OWN, HIDDEN)
        teams.hold()
        cluster.push_image(1, LAST, "1", "last")
        teams.streamed = {key: read_stream(response, STREAMS[key[1]]) for key, response in streams.items()}
        yield teams
    finally:
        cluster.close()


# --- requests --------------------------------------------------------------------------------------------------------

def values_for(teams, name, stage_name):
    """Values for the parameters of paths and queries, which aim at the images of one team."""
    repository, digest = f"{stage_name}/{name}", teams.digests[name, "1.1.0"]
    return {**openapi.PLACES, "name": repository, "repository": repository, "digest": digest, "attachment": digest,
            "prefix": digest[:19], "stage": stage_name, "tag": "1.1.0", "release": "1.1.0", "from": "dev", "to": "prod",
            "candidate": teams.candidate,
            "user": "owner", "subject": "owner", "robot": "zebra-robot", "account": "scanner", "scanner": "scanner",
            "exception": "zebra-exception", "cve": CVE, "package": "zebra", "q": "app", "repositories": "**",
            "node": 1, "revision": 1, "compare": teams.digests[name, "1.0.0"], "holder": "me", "action": "pull",
            "object": repository, "since": "1d", "n": 200}


def queries_of(operation, values):
    """The required parameters alone, with each other one that has a known value, and with all switches."""
    components = answer_check.document()["components"]["parameters"]
    parameters = [components[one["$ref"].rpartition("/")[2]] if "$ref" in one else one
                  for one in operation.get("parameters", [])]
    parameters = [one for one in parameters if one["in"] == "query" and one["name"] not in ("watch", "wait")]
    required = {one["name"]: values.get(one["name"], "x") for one in parameters if one.get("required")}
    switches = {one["name"]: "true" for one in parameters if one.get("schema", {}).get("type") == "boolean"}
    yield required
    yield {**required, **switches}
    for one in parameters:
        known = ["true"] if one["name"] in switches else [values[one["name"]]] if one["name"] in values else []
        for value in one.get("schema", {}).get("enum", known):
            yield {**required, one["name"]: value}
            yield {**required, **switches, one["name"]: value}


def body_of(operation_id, values):
    """A valid body, except that it names no other server."""
    def aim(value):
        if isinstance(value, dict):
            return {key: aim(inner) for key, inner in value.items() if "://" not in str(inner)}
        if isinstance(value, list):
            return list(map(aim, value))
        return {"dev/a": values["repository"], openapi.DIGEST: values["digest"]}.get(value, value)
    return aim({key: value for key, value in openapi.GOOD.get(operation_id, {}).items() if key != "plan_hash"})


def api_requests(teams, is_write):
    """Yields (method, target, body) for every operation, aimed at each team."""
    for operation_id, (method, pattern, operation) in openapi.operations(answer_check.document()).items():
        if (method not in ("GET", "HEAD")) != is_write or pattern == "/api/v1/events":
            continue
        ids = teams.ids if "/promotions/{id}" in pattern else teams.holds if "/holds/{id}" in pattern else ["0" * 26]
        aims = [(HIDDEN, "prod"), (HIDDEN, "dev"), (OWN, "prod"), (OWN, "dev"), (OWN, "guarded"), (OWN, "warned")]
        for name, stage_name in aims[:1] if is_write and "{id}" in pattern else aims:
            values = values_for(teams, name, stage_name)
            for id_ in ids:
                path = re.sub(r"{(\w+)}", lambda match: str({**values, "id": id_}.get(match[1], "x")), pattern)
                for query in queries_of(operation, values):
                    target = path + ("?" + urllib.parse.urlencode(query) if query else "")
                    body = body_of(operation_id, values) if is_write else None
                    if is_write:
                        yield method, target.replace("/api/v1/", "/api/v1/dry-run/"), body
                    yield method, target, body


def registry_requests(teams):
    yield from (("GET", path, None) for path in ("/v2/", "/v2/_catalog"))
    for repository in (f"{stage_name}/{name}" for stage_name in ("dev", "prod") for name in (OWN, HIDDEN)):
        yield from (("GET", f"/v2/{repository}/{rest}", None) for rest in ("tags/list", "manifests/stable"))
        for digest in (teams.digests[name, "1.5.0"] for name in (OWN, HIDDEN)):
            yield from (("GET", f"/v2/{repository}/{kind}/{digest}", None)
                        for kind in ("manifests", "blobs", "referrers"))
            yield "POST", f"/v2/dev/{OWN}/blobs/uploads/?mount={digest}&from={repository}", None


def decision_requests(teams):
    """Writes that get further than those with the bodies of openapi.GOOD."""
    for prefix in ("/api/v1/dry-run/promotions", "/api/v1/promotions"):
        for id_ in teams.mixed.values():
            yield "POST", f"{prefix}/{id_}/approvals", {"decision": "reject"}
    for name in (OWN, HIDDEN, LATE):
        for to in ("prod", "held", "guarded", "checked"):
            yield "POST", "/api/v1/promotions", {"pipeline": "shop", "to": to, "dry_run": True,
                                                 "items": [{"repo": f"dev/{name}", "tag": "1.7.0"}]}
        item = {"repo": f"prod/{name}", "tag": "1.0.0", "tags": ["stable"]}
        for more in ({}, {"revision": 1}, {"dry_run": True}):
            yield "POST", "/api/v1/promotions", {"pipeline": "shop", "to": "prod", "kind": "rollback", **more,
                                                 "items": [item]}


def answers_to(teams, login, requests):
    """Yields (request, answer) as texts, once for each different request."""
    for method, target, body in dict.fromkeys((method, target, json.dumps(body)) for method, target, body in requests):
        answer = caisson.request(teams.cluster.url(1) + target, method, json.loads(body), auth=login)
        assert answer.status != 500, (target, answer)
        yield (f"{method} {urllib.parse.unquote(target)} {body}",
               f"{answer.headers}{answer.body.decode(errors='replace')}")


def leaks_in(teams, request, answer):
    """Returns the hidden things in the answer, with their surroundings. An answer may repeat its request."""
    secrets = "|".join([MARK + r"[\w-]*", "CVE-2026-777."] + [digest[7:19] for digest in teams.hidden_digests])
    return [f"{request}: ...{answer[max(0, found.start() - 80):found.end() + 30]}"
            for found in re.finditer(secrets, answer) if found[0] not in request][:1]


def expect_no_leaks(teams, answers):
    leaks = [leak for request, answer in answers for leak in leaks_in(teams, request, answer)]
    assert not leaks, f"{len(leaks)} answers:\n" + "\n".join(leaks[:40])


# --- tests -----------------------------------------------------------------------------------------------------------

def test_the_hidden_team_can_read_all_that_was_planted(teams):
    """Only the chief sees all images of the promotions of both teams."""
    seen = "".join(answer for login in (teams.owner, teams.chief)
                   for request, answer in answers_to(teams, login, api_requests(teams, False)) if MARK not in request
                   or "/images/" in request or "/robots/" in request)
    assert [word for word in PLANTED if f"{MARK}-{word}" not in seen] == []
    assert CVE in seen and teams.digests[HIDDEN, "1.0.0"] in seen


def test_a_part_of_a_promotion_keeps_its_own_texts(teams):
    for first, own in ((OWN, OWN), (HIDDEN, LATE)):
        path = f"promotions/{teams.mixed['checked', first]}/explain"
        whole, part = ({gate["id"]: gate for gate in teams.do("GET", path, auth=login)["gates"]}
                       for login in (teams.chief, teams.lead))
        assert {id_: (gate["result"], gate.get("code")) for id_, gate in part.items()} == {
            id_: (gate["result"], gate.get("code")) for id_, gate in whole.items()}
        assert part["e2e"]["fixes"] == [step for step in whole["e2e"]["fixes"] if f" dev/{own} " in step] != []
        assert f" dev/{own} " in part["e2e"]["detail"] and HIDDEN not in part["e2e"]["detail"]
        assert HIDDEN in whole["e2e"]["detail"]
        assert "topic" not in whole["e2e"] and "topic" not in part["e2e"]
        # The hidden team has the same right to the texts about its own image.
        gates = {gate["id"]: gate for gate in teams.do("GET", path, auth=teams.owner)["gates"]}
        assert all(gates[id_]["detail"] == whole[id_]["detail"] for id_ in ("labels", "images", "scan"))
        path = f"promotions/{teams.mixed['held', first]}"
        held = [{gate["id"]: gate["detail"] for gate in teams.do("GET", path, auth=login)["gates"]}
                for login in (teams.owner, teams.lead)]
        assert "zebra-freeze" in held[0]["freeze"] and "all images" in held[1]["freeze"]
        assert held[0]["people"] == held[1]["people"] and "approval" in held[1]["people"]


def test_a_refusal_for_a_linked_promotion_names_no_hidden_image(teams):
    approver = new_user(teams.cluster, "approver", ["approve"], "held/**", "guarded/zoo/**")
    teams.ask(["held", "guarded"], "1.2.0", HIDDEN, LATE, answers={"ticket": "CHG-2"})
    linked = {one["to"]: one for one in teams.do("GET", "promotions?order=newest&n=2")["promotions"]}
    answer = teams.decide(linked["held"]["id"], "approvals", approver, decision="approve",
                          linked=[{key: linked["guarded"][key] for key in ("id", "plan_hash")}])
    refusal, = answer.json()["linked_decisions"]
    assert refusal["code"] == "NOT_ELIGIBLE" and MARK not in json.dumps(refusal)


def test_the_record_of_a_stage_needs_a_permission_there(teams):
    for path in ("promotions", "event-log?limit=1000", "activity?n=1000&sentences=true"):
        assert "only-for-prod" in json.dumps(teams.do("GET", path, auth=teams.lead))
        seen = json.dumps(teams.do("GET", path, auth=teams.builder))
        assert "WAS_WITHDRAWN" in seen and "only-for-prod" not in seen, path


@pytest.mark.parametrize("other", ["lead", "builder", "anonymous"])
def test_no_read_tells_anything(teams, other):
    login = teams.others[other]
    expect_no_leaks(teams, answers_to(teams, login, [*api_requests(teams, False), *registry_requests(teams)]))


@pytest.mark.parametrize("other", ["lead", "builder", "anonymous"])
def test_no_stream_tells_anything(teams, other):
    streamed = {path: text for (name, path), text in teams.streamed.items() if name == other}
    assert other == "anonymous" or all(STREAMS[path] in text for path, text in streamed.items())
    for path in (f"/api/v1/promotions/{id_}?watch=1" for id_ in teams.ids):
        streamed[path] = read_stream(open_stream(teams.cluster, path, teams.others[other]), "data:")
    expect_no_leaks(teams, streamed.items())


@pytest.mark.parametrize("other", ["anonymous", "builder", "lead"])
def test_no_write_tells_anything(teams, other):
    """This comes last, because the web team's writes to its own repositories succeed."""
    login = teams.others[other]
    expect_no_leaks(teams, answers_to(teams, login, [*decision_requests(teams), *api_requests(teams, True),
                                                     ("GET", "/api/v1/activity?n=1000&sentences=true", None)]))
