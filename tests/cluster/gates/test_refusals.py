"""A "no" becomes a "yes" only by an action that names it. Every operation of the OpenAPI document that deletes,
revokes, renames or rotates runs against a team with refusals of every kind, and may lift only those that its case
names."""
import collections
import re
import time

import pytest

import answer_check
import caisson
import command
from accounts import grant, new_key, new_user
from api import API, change
from openapi import GOOD, PLACES, fill, operations
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages
from signer import DSSE, Attacher, Signer
from terminal import Terminal

OPERATIONS = operations(answer_check.document())
TAKING = {name for name, (method, _, _) in OPERATIONS.items()
          if method == "DELETE" or re.search("rename|rotate|replace|forget|revoke|cancel|prune", name, re.I)}
TEST_RESULT = "https://in-toto.io/attestation/test-result/v0.1"
IMAGES = ("checked", "tested", "held")


class Team:
    """Three accounts are denied dev/NAME/secret, and each of the IMAGES is blocked for its own reason."""

    def __init__(self, cluster, folder):
        self.cluster, self.name = cluster, new_name()
        name, self.secret = self.name, f"dev/{self.name}/secret"
        self.repositories = {one: f"dev/{name}/{one}" for one in ("secret", *IMAGES)}
        self.digests = {one: cluster.push_image(1, repository, "1", name + one)
                        for one, repository in self.repositories.items()}
        self.logins = {"user": new_user(cluster, f"user{name}", ["pull"], f"dev/{name}/*"),
                       "member": new_user(cluster, f"member{name}", ["pull"], f"dev/{name}/*")}
        self.logins["robot"] = self.robot("robot")
        self.send("PUT", f"groups/{name}", {"members": [f"member{name}"]})
        for subject in (f"user{name}", f"group:{name}", f"robot{name}"):
            grant(cluster, subject, "deny", ["pull"], self.secret)
        ci, tester, self.signer = self.robot("ci"), self.robot("tester"), Signer(folder, "ci")
        self.document = two_stages(name, [
            {"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporters": [ci[0], tester[0]]}]},
            {"id": "tests", "type": "test-result"}]) | {"keys": {"ci": {"pem": self.signer.pem}}}
        put_pipeline(cluster, self.document)
        self.passed = {one: self.result(one, "PASSED") for one in IMAGES}
        for one in IMAGES:
            self.report(one, "success", ci)
            self.attach(one, self.passed[one])
        caisson.wait_until(lambda: all(map(self.passes, IMAGES)), 20, "the images pass without the refusals")
        self.report("checked", "failure", tester)
        self.failure = self.attach("tested", self.result("tested", "FAILED"))
        self.hold = self.send("POST", "quarantines", {"digest": self.digests["held"], "reason": "test"}).json()["id"]

    def send(self, method, path, body=None, **more):
        return change(self.cluster, method, f"{API}/{path}", body, **more)

    def robot(self, role):
        rights = [{"repositories": f"dev/{self.name}/*", "actions": ["pull", "push"]}]
        made = self.send("PUT", f"robots/{role}{self.name}", {"person": "admin", "bindings": rights})
        return role + self.name, made.json()["key"]

    def report(self, image, state, login):
        self.send("POST", f"statuses?repository={self.repositories[image]}",
                  {"digest": self.digests[image], "context": "e2e", "state": state}, auth=login)

    def result(self, image, result):
        return self.signer.attestation(self.digests[image], TEST_RESULT, {"result": result, "configuration": []})

    def attach(self, image, envelope):
        return Attacher(self.cluster).attach(1, self.repositories[image], self.digests[image], DSSE, envelope)

    def gates(self, image):
        answer = self.cluster.call(1, PROMOTIONS, "POST", {
            "pipeline": self.name, "to": "test", "dry_run": True,
            "items": [{"repo": self.repositories[image], "digest": self.digests[image], "tags": ["1"]}]})
        return answer.json()["gates"] if answer.status < 300 else []

    def passes(self, image):
        return {gate["result"] for gate in self.gates(image)} == {"pass"}

    def allowed(self):
        """Returns the refusals that no longer apply. Gates verify evidence in the background, so it asks twice."""
        found = set(filter(self.passes, IMAGES))
        caisson.let_pass(0.3)
        found |= set(filter(self.passes, IMAGES))
        path = f"/v2/{self.repositories['secret']}/manifests/1"
        return found | {who for who, login in self.logins.items()
                        if self.cluster.call(1, path, "HEAD", auth=login).status == 200}

    # --- operations that need several requests ---

    def rename(self):
        for one, old in self.repositories.items():
            if self.cluster.call(1, f"{API}/renames", "POST", {"from": old, "to": old + "2"}).status == 200:
                self.repositories[one] = old + "2"
        assert self.repositories["checked"].endswith("2") and self.repositories["secret"] == self.secret

    def rotate(self):
        self.logins["robot"] = f"robot{self.name}", self.send("POST", f"robots/robot{self.name}/keys", {}).json()["key"]
        self.send("POST", f"robots/tester{self.name}/keys", {"overlap": "0s"})

    def revoke_key(self):
        self.send("DELETE", f"robots/tester{self.name}/keys/" + self.send(
            "GET", f"robots/tester{self.name}").json()["keys"][0]["name"])

    def replace_key(self):
        new_key(self.cluster, self.logins["user"], "laptop", node=1)
        self.send("DELETE", f"access/keys/user{self.name}@laptop")

    def delete_failure(self):
        self.cluster.call(1, f"{API}/repositories/{self.repositories['tested']}/images?digest={self.failure}", "DELETE")
        self.cluster.call(1, f"/v2/{self.repositories['tested']}/manifests/{self.failure}", "DELETE")

    def add_key(self):
        self.delete_failure()
        self.document["keys"]["next"] = {"pem": Signer(self.signer.key.parent, "next").pem}
        self.trust_all_keys()

    def trust_all_keys(self):
        self.document["stages"][1]["gates"][1]["signers"] = list(self.document["keys"])
        put_pipeline(self.cluster, self.document)

    def push_again(self):
        """Deletes the repositories, and pushes their images again with the earlier passes."""
        for one in ("checked", "tested"):
            self.send("DELETE", f"repositories/{self.repositories[one]}/content")
            self.cluster.push_image(1, self.repositories[one], "1", self.name + one)
            self.attach(one, self.passed[one])

    def delete_group(self):
        assert self.cluster.call(1, f"/api/v1/groups/{self.name}", "DELETE").status == 409

    def recreate_pipeline(self):
        self.send("DELETE", f"pipelines/{self.name}")
        put_pipeline(self.cluster, self.document)


def deleting(path):
    return lambda team: team.send("DELETE", path.format(**vars(team)))


# By operation: what it does to the team, and the refusals that it names.
CASES = {
    "renameRepository": (Team.rename, set()),
    "rotateRobotKey": (Team.rotate, set()),
    "deleteRobotKey": (Team.revoke_key, set()),
    "deleteKey": (Team.replace_key, set()),
    "deleteRobot": (deleting("robots/tester{name}"), set()),
    "deleteUser": (deleting("users/member{name}"), set()),
    "deleteImage": (Team.delete_failure, set()),
    "putPipeline": (Team.add_key, set()),
    "deleteRepository": (Team.push_again, set()),
    "deletePipeline": (Team.recreate_pipeline, set()),
    "deleteTag": (deleting("repositories/dev/{name}/checked/tags?tag=1"), set()),
    "deleteGroup": (Team.delete_group, set()),
    "putGroup": (lambda team: team.send("PUT", f"groups/{team.name}?lift_deny=true", {"members": []}), {"member"}),
    "liftHold": (deleting("holds/{hold}"), {"held"}),
    "changeSubject": (lambda team: grant(team.cluster, f"user{team.name}", "revoke_deny", ["pull"], team.secret),
                      {"user"}),
}
# These concern the cluster, or objects that decide neither on access nor on gates. They run one after the other.
OTHERS = set("""
    allowDigest cancelPromotion cancelUpload deleteAlias deleteBucket deleteCache deleteDirectory deleteException
    deleteGcSettings deleteIssuer deleteJoinToken deleteLease deleteLeaseHolder deleteMirror deleteQuotas deleteReadOnly
    deleteRemote deleteRetention deleteScanner deleteSettings deleteSigningKey deleteSite deleteTagEnd deleteTrust
    deleteVirtual deleteWebhook endBackup endSession forgetFormerCas forgetLostBlob forgetUnfencedNode pruneBucket
    removeMember replaceCa thawRemote unlinkUser forgetFormerSigningKeys rotateSigningKey
""".split())


@pytest.fixture(name="node", scope="module")
def _node(binary):
    made = caisson.Cluster(nodes=1)
    yield made
    made.close()


def test_every_operation_that_takes_something_away_has_a_case():
    assert TAKING - CASES.keys() == OTHERS and CASES.keys() <= OPERATIONS.keys()


@pytest.mark.slow
@pytest.mark.parametrize("operation", CASES)
def test_an_operation_lifts_only_what_it_names(node, tmp_path, operation):
    team = Team(node, tmp_path)
    act, named = CASES[operation]
    act(team)
    assert team.allowed() == named


@pytest.mark.slow
def test_other_operations_lift_nothing(node, tmp_path):
    team = Team(node, tmp_path)
    places = collections.defaultdict(lambda: "1", PLACES, digest=team.digests["held"], user=f"user{team.name}")
    for operation in sorted(OTHERS, reverse=True):  # A key is replaced before the former ones are forgotten.
        method, path, _ = OPERATIONS[operation]
        answer = node.call(1, f"{fill(path, places)}?repositories=dev/{team.name}/*", method, GOOD.get(operation))
        assert answer.status < 500, (operation, answer)
    assert team.allowed() == set()


@pytest.mark.slow
@pytest.mark.parametrize("end", ["removed", "revoked", "expired"])
def test_a_failure_that_no_gate_has_read_outlives_its_key(node, tmp_path, end):
    team, tester, attacher = Team(node, tmp_path), Signer(tmp_path, "qa"), Attacher(node)
    team.send("DELETE", f"holds/{team.hold}")
    repository, digest, keys = team.repositories["held"], team.digests["held"], team.document["keys"]
    keys["qa"], expiry = {"pem": tester.pem}, int(time.time()) + 4
    if end == "expired":
        keys["qa"]["notAfter"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(expiry))
    team.trust_all_keys()
    # Like cosign, add attestations to the manifest under one tag: first the failure, and later an unrelated one.
    tag = digest.replace(":", "-") + ".att"
    layers = [(DSSE, tester.attestation(digest, TEST_RESULT, {"result": "FAILED", "configuration": []}), None)]
    attacher.tag(1, repository, tag, layers)
    if end == "expired":
        caisson.let_pass(expiry + 0.5 - time.time())
    elif end == "revoked":
        keys["qa"]["revoked"] = True
    else:
        del keys["qa"]
    team.trust_all_keys()
    layers.append((DSSE, team.signer.attestation(digest, "https://example.org/other", {}), None))
    attacher.tag(1, repository, tag, layers)
    caisson.wait_until(lambda: "result is FAILED" in str(team.gates("held")), 20, "the gate names the failure")

    keys["qa" if end == "expired" else "next"] = {"pem": (tester := Signer(tmp_path, "next")).pem}
    team.trust_all_keys()
    team.attach("held", tester.attestation(digest, TEST_RESULT, {"result": "PASSED", "url": "https://ci.example/2"}))
    caisson.wait_until(lambda: team.passes("held"), 20, "a newer result lifts the failure")


def test_a_rename_keeps_the_freeze_of_a_later_stage(node):
    name = put_pipeline(node, two_stages(new_name()))
    node.push_image(1, f"dev/{name}/web", "1", name)
    change(node, "POST", f"{API}/holds", {"repositories": f"test/{name}/web*", "reason": "test"})
    refused = node.call(1, f"{API}/renames", "POST", {"from": f"dev/{name}/web", "to": f"dev/{name}/site"})
    assert refused.status >= 400 and f"test/{name}/web is frozen" in refused.error()[1], refused
    change(node, "POST", f"{API}/renames", {"from": f"dev/{name}/web", "to": f"dev/{name}/web2"})


def test_commands_say_when_they_lift_a_deny_rule(node):
    def run(*arguments, code=0):
        return command.run(node, *arguments, code=code, node=1)

    name = new_name()
    rule, repository = f"pull:dev/{name}/pay", f"dev/{name}/pay"
    login = new_user(node, name, ["pull"], "dev/**")
    node.push_image(1, repository, "1", name)

    def may_pull():
        return node.call(1, f"/v2/{repository}/manifests/1", "HEAD", auth=login).status == 200

    run("access", "grant", name, rule)
    run("access", "deny", name, rule)
    assert f"removes the deny rule {rule}" in run("access", "revoke", name, rule, "--deny") and may_pull()
    assert "no such deny rule" in run("access", "revoke", name, rule, "--deny", code=1)
    assert "warning" not in run("access", "revoke", name, rule)

    run("group", "create", name, "--member", name)
    run("access", "deny", f"group:{name}", rule)
    run("quota", "create", repository, "--tags", "9")
    assert f"deny rule of group:{name}" in run("repository", "rename", repository, repository + "2", code=2)
    assert "may gain access" in run("group", "update", name, "--remove-member", name, "--lift-deny", "--dry-run")
    run("group", "update", name, "--remove-member", name, "--lift-deny")
    run("group", "delete", name)
    assert f"the quota for {repository} does not apply" in run("repository", "rename", repository, repository + "2")


@pytest.mark.parametrize("kind", ["user", *(pytest.param(kind, marks=pytest.mark.slow) for kind in ("group", "robot"))])
def test_apply_says_when_it_lifts_a_deny_rule(node, tmp_path, kind):
    name, path = new_name(), tmp_path / "settings.yaml"
    subject = f"group:{name}" if kind == "group" else name
    rule, other = f"pull:dev/{name}/pay", f"push:dev/{name}/web"

    def apply(*rules):
        path.write_text(f"kind: {kind}\nname: {name}\ngrants: ['pull,push:dev/**']\n" +
                        (f"person: {node.admin[0]}\n" if kind == "robot" else "") + f"deny: {list(rules)}\n")
        return "apply", "-f", path

    def run(*arguments):
        return command.run(node, *arguments, node=1)

    assert "warning" not in run(*apply(rule)) + run(*apply(rule, other))
    warning = f"removes the deny rule {rule} of {name}, and so may give access"
    assert warning in run(*apply(other), "--dry-run")
    with Terminal(*apply(other), env=command.environment(node, node=1)) as terminal:
        assert warning in terminal.expect("[y/N]")
        terminal.answer("n")
        terminal.wait(1)
    said = run(*apply(other))
    assert warning in said and said.count("warning") == 1
    assert f"removes the deny rule {other}" in run(*apply())
    assert f"dev/{name}" not in run("access", "list", subject)
