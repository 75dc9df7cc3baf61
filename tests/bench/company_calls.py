"""What `scripts/bench company` calls. An operation of the OpenAPI document needs no entry here if it succeeds with the
names of company_site.py and the body of tests/support/cluster/openapi.py. Otherwise it needs a story, or a line
in EXCUSED."""
import concurrent.futures
import gzip
import json
import subprocess
import urllib.parse

import caisson
import command
import company_fill
import openapi
import scan_worker
from caisson import digest_of
from company_fill import API, APPROVER, BIG, COMMON_CVE, RARE_CVE, USER, grant
from company_site import SERVICE, filled_in

EXCUSED = {operation: why for why, operations in {
    "it needs an S3 server": "getBucket putBucket deleteBucket testBucket getBucketRun verifyBucket pruneBucket "
                             "adoptLayer takeBucketOver",
    "it needs an LDAP server": "testDirectory",
    "it needs an ACME server": "getAcmeChallenge",
    "it needs a person who logs in at an issuer": "startSignOn finishSignOn redeemSignOnCode signOnDevice",
    "it would remove a member": "removeMember",
    "it needs a standby site that takes over": "takeOver listLostChanges forgetUnfencedNode",
    "it needs content that every node has lost": "forgetLostBlob",
}.items() for operation in operations.split()}
USUAL = object()  # The body of tests/support/cluster/openapi.py.
DRILL = {"passed": True, "lost": 0, "stale": 0, "not_linearizable": 0,
         "steps": [{"kind": "pause", "write_gap_ms": 500, "read_gap_ms": 0}]}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}


class Step:
    """One measured call. operation: an id, or "GET /v2/...". query: its parameters. All texts may have {names}.
    body: JSON, bytes, or a function of (site, names). keep: a function of the answer that returns more names."""

    def __init__(self, operation, body=USUAL, who="admin", keep=None, headers=None, note="", **query):
        self.operation, self.body, self.who, self.keep = operation, body, who, keep
        self.headers, self.query = headers, query
        self.name = " ".join([operation, *(f"{key}={value}" for key, value in query.items()), *[note] * bool(note),
                              *[f"as {who}"] * (who != "admin")])

    def request(self, site, names):
        """Returns (path, method, body, headers)."""
        body = (site.usual_body(self.operation) if self.body is USUAL else
                self.body(site, names) if callable(self.body) else filled_in(self.body, names))
        return *site.request(self.operation, self.query, names), body, filled_in(self.headers, names)

    def prepare(self, site, names):
        """Returns the function to time. It returns the answer."""
        request = self.request(site, names)
        return lambda: self.send(site, *request)

    def send(self, site, *request):
        return site.call(*request, who=self.who)


class Stream(Step):
    def send(self, site, *request):
        return site.first_event(request[0])


class Crowd(Step):
    """Sixteen at once. A node may turn some of them away, so the best answer counts."""

    def send(self, site, *request):
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            return min(pool.map(lambda _: Step.send(self, site, *request), range(16)), key=lambda one: one.status)


class Until(Step):
    """Repeats the request until is_done(answer)."""

    def __init__(self, is_done, *arguments, **more):
        super().__init__(*arguments, **more)
        self.is_done = is_done

    def send(self, site, *request):
        def done():
            answer = Step.send(self, site, *request)
            return self.is_done(answer) and answer
        return caisson.wait_until(done, 60, self.name)


class Apply(Step):
    """Runs `caisson apply` with documents(size). The command must name the change."""

    def __init__(self, note, documents, *options):
        super().__init__("postConfig", note=" ".join(["by apply", *options, note]))
        self.documents, self.options = documents, options

    def prepare(self, site, names):
        path, documents = site.place / "settings.yaml", self.documents(site.size)
        path.write_text("\n---\n".join(map(json.dumps, documents)))

        def run():
            done = subprocess.run([caisson.BINARY, "apply", "-f", path, *self.options], capture_output=True,
                                  env=command.environment(site.cluster, node=site.node), timeout=300, check=False)
            has_changed = done.returncode == 0 and documents[0]["kind"].encode() in done.stdout
            return caisson.Answer(200 if has_changed else 500, {}, done.stderr + done.stdout)
        return run


class Story:
    """Steps that can be repeated together. A function of (site, names) among them is not measured, and may return more
    names. names: they replace those of the site; {n} is new in each repetition."""

    def __init__(self, *steps, **names):
        self.steps, self.names = steps, names
        self.measured = [step for step in steps if isinstance(step, Step)]


def member(key, name=None):
    return lambda answer: {name or key: answer.json()[key]}


# --- reads ----------------------------------------------------------------------------------------

# Without these parameters, the operation is refused or does next to nothing.
NEEDED = {"listFindings": {"cve": COMMON_CVE}, "explainAccess": {"action": "pull", "repository": SERVICE},
          "getToken": {"scope": "repository:public/tool0:pull"}, "getEnvironmentReport": {"since": "30d"}}
# Values for the optional parameters of reads. Those with an enum or a boolean need none.
FILTERS = {"q": "1", "repositories": "*/team0/**", "repository": "prod/team0/svc0", "pipeline": "team0",
           "stage": "prod", "folder": "other", "state": "open", "requester": "admin", "actor": USER, "since": "1d",
           "digest": "{digest}", "object": SERVICE, "events": "promotion.*", "type": "helm", "used": 50, "yaml": "true",
           "action": "promotion.committed", "sentences": "true"}
# Parameters that make sense only together with others, as in costly_reads().
NOT_ALONE = {"explainAccess": ("action", "repository"), "getStatistics": ("of",), "listTags": ("history",),
             "listFindings": ("installed",), "findDigests": ("deleted",), "listRepositories": ("stage",),
             "getImage": ("compare",)}
FOR_VISITORS = {"listRepositories": {}, "getReadme": {}, "getToken": {},
                "listTags": {"name": "public/tool0"}, "getImage": {"name": "public/tool0", "digest": "1.0.0"}}
# Only its own account and administrators may read a scanner, and only those who may lift a hold see what that releases.
NOT_FOR_USERS = ("getScanner", "listHoldPromotions")


def variants(operation):
    """Returns the queries for one read: the plain one, each order, each filter, and the largest page."""
    needed = NEEDED.get(operation["operationId"], {})
    found = [needed]
    for one in operation["parameters"]:
        name, schema = one["name"], one.get("schema", {})
        if one["in"] == "query" and not one.get("required") and name not in NOT_ALONE.get(operation["operationId"], ()):
            values = (schema["enum"] if "enum" in schema else ["true"] if schema.get("type") == "boolean" else
                      [schema.get("maximum", 1000)] if name == "n" else [FILTERS[name]] if name in FILTERS else [])
            found += [needed | {name: value} for value in values]
    return found


def reads(operation):
    name = operation["operationId"]
    askers = {"admin": {}}
    if operation["x-caisson-right"] in ("pull", "login") and name not in NOT_FOR_USERS:
        askers["user"] = {}
    if name in FOR_VISITORS:
        askers["visitor"] = FOR_VISITORS[name]
    steps = [Step(name, who=who, **(query | more)) for who, more in askers.items() for query in variants(operation)]
    return [Story(step) for step in {step.name: step for step in steps}.values()]


def costly_reads():
    big = {"name": BIG}
    steps = [Step("whyGc", digest="{layer}"), Step("getBlob", digest="{layer}"), Step("getDigest", digest="{layer}"),
             Step("listFindings", cve=RARE_CVE), Step("listFindings", package="libssl3"),
             Step("listFindings", package="libssl3", installed="true"), Step("search", q="nothing-has-this"),
             Step("listRepositories", q="nothing-has-this"), Step("listPromotions", who="approver", waits_for="me"),
             *(Step("listTags", order=order, **big) for order in ("newest", "name", "version")),
             Step("listTags", q="nothing", **big), Step("listTags", type="helm", **big),
             Step("listTags", vulnerabilities="counts", n=1000, **big), Step("listTags", tag="1.0.0", history="true"),
             *(Step(one, repository=BIG) for one in ("listImages", "listUntagged", "listDeleted", "explainRetention")),
             Step("listRepositories", pipeline="team0", stage="prod"),
             Step("getImage", digest="1.1.0", compare="{digest}", vulnerabilities="list"),
             Step("getReadme", **big), Step("getStatistics", of="pipeline", name="team0"),
             Step("getConfig", kind="user"), Step("previewRetention", without="team0"),
             *(Step("GET /v2/_catalog", who=who) for who in ("admin", "user")), Step(f"GET /v2/{BIG}/tags/list"),
             Step(f"GET /v2/{SERVICE}/referrers/{{digest}}")]
    return [Story(step) for step in steps]


# --- changes --------------------------------------------------------------------------------------

def push_trial(site, names, repository="{repository}"):
    name = filled_in(repository, names)
    with site.many() as admin:
        company_fill.push_images(admin, {name: 1})
    return {"digest": digest_of(company_fill.manifest(name, 0)), "size": len(company_fill.manifest(name, 0))}


def begin_upload(site, names):
    answer = site.call(f"/v2/{names['repository']}/blobs/uploads/", "POST", b"")
    caisson.expect(answer, 202)
    return {"id": answer.headers["Location"].rpartition("/")[2].partition("?")[0]}


def settings():
    wide, rights = {"repositories": "other/**"}, {"bindings": [grant("pull", "dev/**")]}
    hub = {"repository": "library/app", "tag": "1.0"}
    return [
        Story(Step("putSettings", {"copies": 3, **wide}), Step("deleteSettings", **wide)),
        Story(Step("putGcSettings", {"untagged": "30d", **wide}), Step("deleteGcSettings", **wide)),
        Story(Step("putQuotas", {"max_bytes": 1 << 40, **wide}), Step("deleteQuotas", **wide)),
        Story(Step("putReadOnly", {"text": "x", **wide}), Step("deleteReadOnly", **wide)),
        Story(Step("putCache", {"repositories": "*/trial-cache", "max_bytes": 1 << 40}),
              Step("deleteCache", repositories="*/trial-cache")),
        Story(Step("putRetention", {"repositories": ["big/**"], "keep": {"within": "365d"}}), Step("deleteRetention"),
              retention="trial"),
        Story(Step("previewRetentionRule", {"retention": "trial", "repositories": ["**"], "keep": {"newest": 1}})),
        Story(Step("previewRetentionRules", {"retention": [
            {"retention": f"team{i}", "repositories": [f"dev/team{i}/**"], "keep": {"newest": 1}}
            for i in range(90)]})),
        Story(Step("putException"), Step("deleteException"), exception="trial"),
        Story(Step("putSigningKey", {"key": "1" * 64}), Step("deleteSigningKey")),
        Story(Step("prepareSigningKey"), Step("rotateSigningKey"), Step("forgetFormerSigningKeys")),
        Story(Step("putVirtual", {"members": ["other", "hub"]}), Step("deleteVirtual"), virtual="trial"),
        Story(Step("putWebhook", {"url": "{receiver}"}), Step("testWebhook"), Step("resendWebhook", {"after": "now"}),
              Step("deleteWebhook"), webhook="trial"),
        Story(Step("putRemote", {"upstream": "{hub}"}), Step("checkRemote", hub), Step("refreshTag", hub),
              Step("freezeRemote"), Step("thawRemote"), Step("dropDigest"), Step("allowDigest", digest=openapi.DIGEST),
              Step("putMirror", {"repositories": ["library/app"], "remote": "{remote}"}), Step("runMirror"),
              Step("deleteMirror"), Step("deleteRemote"), remote="trial{n}", mirror="trial{n}"),
        Story(Step("putSite", {}), Step("deleteSite"), site="trial"),
        Story(Step("updateMember", {"weight": 1}), member="node-1"),
        Story(Step("putUser", {"password": "{password}", **rights}), Step("putPassword"), Step("changeSubject", {
              "grant": [grant("push", "dev/**")]}), Step("linkUser", {"id": "{n}"}), Step("unlinkUser"),
              Step("reinstateUser"), Step("deleteUser"), user="trial{n}", subject="trial{n}", source="github"),
        Story(Step("importUser"), Step("deleteUser", note="after an import"), user="trial{n}"),
        Story(Step("putGroup", lambda site, _: {"members": [f"user{i}" for i in range(site.size.users)], **rights}),
              Step("deleteGroup"), group="trial"),
        Story(Step("putRobot", {"person": USER, **rights}), Step("updateRobot", {"person": USER, **rights}),
              Step("rotateRobotKey", keep=lambda answer: {"key": answer.json()["key"][:12]}), Step("deleteRobotKey"),
              Step("putScanner", lambda site, _: {"tool": "trivy", "key": site.signer.pem, "database": "db/trivy:2",
                                                  "repositories": ["other/**"]}),
              Step("deleteScanner"), Step("deleteRobot"), robot="trial{n}", account="trial{n}"),
        Story(Step("putDirectory", lambda site, _: {"url": site.receiver.url.replace("http", "ldaps"), "base": "dc=x",
                                                    "user": "cn=reader", "password": "x"}),
              Step("getDirectory"), Step("deleteDirectory")),
        Story(Step("putIssuer", {"url": "{issuer_url}/trial", "client_id": "trial"}),
              Step("putTrust", {"issuer": "trial", "claims": {"repository_id": "1"}, **rights}), Step("deleteTrust"),
              Step("deleteIssuer"), issuer="trial", rule="trial"),
        Story(Step("createJoinToken", keep=member("id", "token")), Step("deleteJoinToken"))]


def logins():
    def job_token(site, _):
        return {"token": site.issuer.keys[0].token(site.issuer.claims())}

    def cookie(answer):
        return {"cookie": answer.headers["Set-Cookie"].partition(";")[0]}

    form = urllib.parse.urlencode({"grant_type": "password", "username": USER, "password": company_fill.PASSWORD})
    return [
        Story(Step("postToken", form.encode(), "visitor", headers=FORM)),
        Story(Step("beginSession", {"name": USER, "password": "{password}"}, "visitor", cookie),
              Step("endSession", who="visitor", headers={"Cookie": "{cookie}"})),
        Story(Step("createKey", {"name": "laptop"}, "user"), Step("deleteKey", who="user"), key=f"{USER}@laptop"),
        Story(job_token, Step("testTrust", {"token": "{token}"}), Step("testIssuer", {}),
              Step("exchangeToken", b"", "visitor", headers={"Authorization": "Bearer {token}"}))]


def content():
    image = {"repository": "{repository}", "digest": "{digest}"}
    tag = {"repository": "{repository}", "tag": "1.0.0"}
    layer = {"digest": "{layer}"}

    return [
        Story(push_trial, Step("putLease", {"holder": "me", **image}), Step("deleteLease", holder="me"),
              Step("putTagEnd", {"in": "14d", **tag}), Step("deleteTagEnd"),
              Step("putTag", {"tag": "more", "digest": "{digest}"}), Step("deleteTag"), Step("undelete", tag),
              Step("deleteImage"), Step("undeleteBatch", {"repository": "{repository}", "images": [
                  {"tag": "1.0.0", "digest": "{digest}"}]}), repository="trial/app{n}", name="trial/app{n}"),
        Story(push_trial, Step("putLease", {"holder": "syncer", "for": "3d", "sync": True, **image}, note="of a sync"),
              Step("finishLeaseSync", {"holder": "syncer", "started_ms": 1}),
              Step("deleteLeaseHolder", holder="syncer"), repository="trial/synced{n}", name="trial/synced{n}"),
        Story(begin_upload, Step("cancelUpload")),
        Story(Step("createProof", image, keep=member("id")), Step("getProof")),
        Story(Step("signExport", {"images": [image]})),
        Story(Step("recordTransfer", {"kind": "import", "source": "x", "repositories": [SERVICE]})),
        Story(Step("repairBlob", company_fill.LAYERS[0], **layer)),
        Story(Step("putBackup", {"for": "5m"}), Step("getBackupState"), Step("getBackupBlob", **layer),
              Step("endBackup")),
        Story(Step("createDrill", DRILL), Step("getDrill", id="latest")),
        Story(Stream("followChanges"))]


def scans():
    packages = gzip.compress(b'{"bomFormat":"CycloneDX","components":[]}', mtime=0)

    def asking(site, _):
        return {"worker": "bench", "tool_version": "0.70.0", "database_error": None, "wait": 10, "records_gaps": True,
                "database_time": site.started}

    def job(answer):
        return {key: answer.json()["jobs"][0][key] for key in ("digest", "repository")}

    def result(site, names):
        statement = json.loads(company_fill.scan_statement(0, site.size.findings).replace(
            b"@@", names["digest"][7:].encode()))
        statement["predicate"]["metadata"]["packageList"] = digest_of(packages)
        statement["predicate"]["scanner"]["db"]["lastUpdate"] = site.started
        return site.signer.envelope(json.dumps(statement).encode())

    def same(site, names):
        return site.signer.envelope(json.dumps({
            "_type": "https://in-toto.io/Statement/v1", "predicateType": scan_worker.SAME,
            "subject": [{"digest": {"sha256": names["digest"][7:]}, "annotations": {"findings": names["findings"]}}],
            "predicate": {"scanner": {"version": "0.70.0", "db": {"lastUpdate": site.started}}}}).encode())

    def request(note):
        return (push_trial, Step("postScansRequest", {"repository": "{repository}", "digest": "{digest}"}, note=note),
                Step("postScansNext", asking, "scanner", job, note=note))

    return [Story(*request(""), Step("putScanPackages", packages, "scanner"),
                  Step("putScan", result, "scanner", member("findings")), Step("postScansSame", same, "scanner"),
                  Step("getScanPackages", who="scanner"), Step("getImageSbom", name="{repository}"),
                  repository="scanned/app{n}"),
            Story(*request("before a failure"), Step("postScanFailure", lambda site, _: {
                "cause": "the scanner ended with 1", "tool_version": "0.70.0", "database_time": site.started},
                "scanner"), repository="scanned/app{n}")]


def promotions():
    def document(gate, **more):
        return {"pipeline": "{pipeline}", "groups": {"sre": [APPROVER, USER]}, **more, "stages": [
            {"name": "dev", "repos": "dev/{pipeline}/*", "write": "open"},
            {"name": "prod", "repos": "prod/{pipeline}/*", "write": "promotion-only", "from": "dev", "gates": [gate],
             "override": {"group": "sre", "min": 2, "ttl": "1h"}}]}

    def ask(note):
        return Step("createPromotion", {"pipeline": "{pipeline}", "to": "prod", "wait": 0, "items": [
            {"repo": "{repository}", "tag": "1.0.0"}]}, note=note,
            keep=lambda answer: {"promotions.id": answer.json()["id"], "plan": answer.json()["plan_hash"]})

    def callback(site, names):
        asked = caisson.wait_until(lambda: [question["data"]["callback"] for _, _, question in site.keeper.seen
                                            if names["promotions.id"] in question["data"]["callback"]], 20, "the gate")
        return {"token": asked[-1].partition("token=")[2]}

    def waiting_change(site, names):
        return {"revision": site.call(f"{API}/pipelines/{names['pipeline']}/change").json()["revision"]}

    people = {"id": "people", "type": "approvals", "rules": [{"min": 1}]}
    hook = {"id": "hook", "type": "webhook", "url": "{keeper}", "secret": "hook", "answer": "callback"}
    guarded = {"changes": {"users": [APPROVER], "min": 1}}
    trial = {"pipeline": "trial{n}", "repository": "dev/trial{n}/web"}
    return [
        Story(Step("putPipeline", document(people)), push_trial, ask("to cancel"),
              Step("overridePromotion", {"gates": ["people"], "reason": "x"}, "approver"), Step("cancelPromotion"),
              ask("to approve"), Step("decidePromotion", {"decision": "approve", "plan_hash": "{plan}"}, "approver"),
              lambda site, names: push_trial(site, names, "moved/{pipeline}"),
              Step("importIntoStage", {"from": "moved/{pipeline}", "repository": "prod/{pipeline}/moved"}),
              Step("deletePipeline"), **trial),
        Story(Step("savePipelineText", {"yaml": "kind: pipeline\nname: {pipeline}\nstages:\n"
                                                "- name: dev\n  repositories: dev/{pipeline}/*\n"}),
              Step("deletePipeline", note="after the editor"), **trial),
        Story(Step("putPipeline", document(hook), note="with a webhook gate"), push_trial, ask("with a webhook gate"),
              callback, Step("answerGate", who="visitor"), Step("deletePipeline", note="with a webhook gate"), **trial),
        Story(Step("putPipeline", document(people, **guarded), note="with guarded changes"),
              Step("putPipeline", document(people), note="as a proposal"), Step("getPipelineChange"), waiting_change,
              Step("decidePipelineChange", {"decision": "approve", "revision": "{revision}"}, "approver"),
              Step("deletePipeline", note="after a guarded change"), **trial),
        Story(Step("createPromotion", lambda site, _: {"pipeline": "team0", "to": "test", "dry_run": True, "items": [
            {"repo": f"dev/team0/svc{i}", "tag": "1.2.0"} for i in range(site.size.services)]},
            note="as a dry run of all services")),
        Story(Step("createCandidate", {"pipeline": "team0", "name": "trial{n}",
                                       "items": [{"repo": SERVICE, "digest": "{digest}"}]})),
        Story(Step("createStatus", {"digest": "{digest}", "context": "e2e", "state": "success"})),
        Story(Step("createFreeze", {"repositories": "prod/**", "reason": "{n}"}, keep=member("id")),
              Step("listHoldPromotions"), Step("liftHold")),
        Story(Step("createQuarantine", {"digest": "{digest}", "mode": "block-promotion", "reason": "x"},
                   keep=member("id")), Step("liftHold", note="of a quarantine"))]


def quotas(size, count):
    """The first ones are those of the fill."""
    names = [f"dev/team{i}/**" for i in range(size.teams)] + [f"{name}/**" for name in company_fill.services(size)]
    return [{"kind": "quota", "name": name, "max_bytes": (1 << 40) + count - size.teams} for name in names[:count]]


def pipelines(size, approvals):
    documents = [company_fill.pipeline(f"team{i}", approvals=approvals) for i in range(size.teams)]
    for one in documents:
        one.update(kind="pipeline", name=one.pop("pipeline"))
        for stage in one["stages"]:
            stage["repositories"] = stage.pop("repos")
    return documents


def large_changes():
    def push_large(site, names):
        with site.many(64) as admin:
            company_fill.push_images(admin, {names["old"]: site.size.big})

    def is_done(answer):
        return answer.status != 200 or answer.json()["is_done"]

    more_quotas = "of ten quotas for each team", lambda size: quotas(size, 10 * size.teams - 1)  # The cache has one.
    other_pipelines = "of all pipelines", lambda size: pipelines(size, 2)
    return [
        *(Story(Crowd("getReadme", who="visitor", note="16 at once", name=f"public/tool{i}")) for i in range(2)),
        Story(Apply(*more_quotas, "--dry-run")), Story(Apply(*other_pipelines, "--dry-run")),
        Story(Apply(*more_quotas),
              Apply("of one quota for each team", lambda size: quotas(size, size.teams), "--prune")),
        Story(Apply(*other_pipelines), Apply("of all pipelines, as they were", lambda size: pipelines(size, 1))),
        Story(push_large, Step("renameRepository", {"from": "{old}", "to": "{name}", "alias_for": "1d"},
                               note="with very many tags"), Step("deleteAlias", name="{old}"),
              Until(is_done, "deleteRepository", note="with very many tags"), old="big/old{n}", name="big/new{n}"),
        Story(Step("replaceCa"), Until(lambda answer: answer.status != 409, "forgetFormerCas"))]


def handover():
    """This comes last, because it causes elections on purpose."""
    def take_back(site, _):
        site.cluster.make_leader(site.node)
    return Story(take_back, Step("transferLeader", lambda site, _: {"member": f"node-{site.node % 3 + 1}"}))


def stories(operations):
    """Returns all stories but handover(): reads first, so that they see the data as it was filled."""
    written = [*settings(), *logins(), *content(), *scans(), *promotions(), *large_changes()]
    covered = {step.operation for story in (*written, handover()) for step in story.measured}
    covered.remove("getReadme")  # Its stories do not replace the usual reads.
    unknown = {one for one in (*covered, *EXCUSED) if one not in operations}
    assert not unknown, f"the OpenAPI document no longer has {sorted(unknown)}"
    left = [one for name, one in operations.items() if name not in covered and name not in EXCUSED]
    return [*(story for one in left if one["method"] == "GET" for story in reads(one)), *costly_reads(), *written,
            *(Story(Step(one["operationId"])) for one in left if one["method"] != "GET")]
