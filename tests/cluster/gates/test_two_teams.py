"""Two teams have the same image, and pipelines with the same gates. Whatever one team does, the other's answers stay
the same and contain none of its texts. The requests come from the OpenAPI document, so a new operation is included."""
import collections
import json
import re
import urllib.parse

import pytest

import answer_check
from accounts import new_user
from api import API, change
from openapi import GOOD, PLACES, fill, operations
from pipelines import PROMOTIONS, put_pipeline, two_stages
from signer import Attacher, Signer

MARK = "onlyforshop"
OPERATIONS = {name: one for name, one in operations(answer_check.document()).items() if one[1].startswith(API)}
# These describe the nodes, which every push changes, or they do not end.
OF_THE_CLUSTER = {"getCluster", "getOpenapi", "listSites", "getSite", "followChanges"}
VOLATILE = {"last", "payload", "request", "sig"}
FREE_TEXTS = {"reason", "comment", "description", "text", "holder", "name", "source"}
GATES = [{"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": "ci"}]},
         {"id": "people", "type": "approvals", "rules": [{"min": 1}]}]


class Team:
    """Its lead administers its repositories, and has one promotion that waits."""

    def __init__(self, cluster, name, service, signer):
        self.cluster, self.name, self.repository = cluster, name, f"dev/{name}/{service}"
        self.lead = new_user(cluster, f"{name}-lead", ["admin"], f"dev/{name}/*", f"test/{name}/*")
        put_pipeline(cluster, two_stages(name, GATES) | {"keys": {"ci": {"pem": signer.pem}}})
        self.digest = cluster.push_image(1, self.repository, "1", "the same image")
        self.items = [{"repo": self.repository, "digest": self.digest, "tags": ["1"]}]
        self.promotion = cluster.call(1, PROMOTIONS, "POST", {"pipeline": name, "to": "test", "items": self.items},
                                      auth=self.lead).json()["id"]
        self.values = {
            "repository": self.repository, "digest": self.digest, "pipeline": name, "stage": "test", "to": "test",
            "from": "dev", "id": self.promotion, "tag": "1", "prefix": self.digest[7:15], "q": self.digest[:19],
            "cve": "CVE-2026-1111", "repositories": f"test/{name}/*", "items": self.items, "context": "e2e"}

    def report(self, login, state, text):
        change(self.cluster, "POST", f"{API}/statuses?repository={self.repository}",
               {"digest": self.digest, "context": "e2e", "state": state, "description": text}, auth=login)

    def targets(self, name):
        """Returns the operation's path with the required parameters, and also with all that the team has values for."""
        _, pattern, operation = OPERATIONS[name]
        path = fill(pattern, collections.defaultdict(lambda: "1", PLACES | self.values, name=self.repository))
        parameters = [one for one in operation.get("parameters", ()) if one.get("name") in self.values]
        return sorted({path + "?" + urllib.parse.urlencode(
            {one["name"]: self.values[one["name"]] for one in parameters if is_all or one.get("required")})
            for is_all in (False, True)})

    def answers(self):
        return {target: self.cluster.call(1, target, auth=self.lead) for name, (method, _, _) in OPERATIONS.items()
                if method == "GET" and name not in OF_THE_CLUSTER for target in self.targets(name)}

    def do_everything(self):
        """Yields each operation that succeeded. Deletions come last, so that the others find something."""
        for name, (method, _, _) in sorted(OPERATIONS.items(), key=lambda one: one[1][0] == "DELETE"):
            body = GOOD.get(name) and {key: MARK if key in FREE_TEXTS else self.values.get(key, value)
                                       for key, value in GOOD[name].items()
                                       if key not in ("dry_run", "expect", "answers", "plan_hash")}
            if method != "GET" and name != "putPassword":
                answer = self.cluster.call(1, self.targets(name)[-1], method, body, auth=self.lead)
                assert answer.status < 500, (name, answer)
                if answer.status < 300:
                    yield name


def essence(answer):
    """The answer without what changes with the time or the position of the log: numbers, times and signatures."""
    def strip(value):
        if isinstance(value, dict):
            return {key: strip(inner) for key, inner in value.items() if key not in VOLATILE}
        if isinstance(value, list):
            return list(map(strip, value))
        return re.sub(r"(\d+(ms|[dhms])?)+", "0", value) if isinstance(value, str) else type(value) is not int and value
    is_json = answer.headers.get("Content-Type", "").startswith("application/json")
    return answer.status, json.dumps(strip(answer.json()), sort_keys=True) if is_json else ""


@pytest.fixture(name="teams")
def _teams(fresh_cluster, tmp_path):
    cluster, signer = fresh_cluster(nodes=1), Signer(tmp_path)
    ci = new_user(cluster, "ci", ["pull", "push"], "dev/**")
    pay = Team(cluster, "pay", "db", signer)
    pay.report(ci, "failure", "it loses rows")
    return cluster, signer, ci, pay


def check_unchanged(team, before, cause):
    for target, answer in team.answers().items():
        assert MARK.encode() not in answer.body, (cause, target, answer.body)
        assert essence(answer) == essence(before[target]), (cause, target)


def test_what_is_set_for_one_team_is_hidden_from_the_other(teams):
    cluster, signer, ci, pay = teams
    shop = Team(cluster, "shop", MARK, signer)  # Every login can read the documents of pipelines.
    before = pay.answers()
    shop.report(ci, "success", MARK)
    Attacher(cluster).attest(1, shop.repository, shop.digest, signer, "https://in-toto.io/attestation/test-result/v0.1",
                             {"result": "FAILED", "configuration": [], "failedTests": [MARK]})
    for method, path, body in (
            ("POST", "holds", {"pipeline": "shop", "stage": "test", "reason": MARK}),
            ("PUT", "quotas", {"repositories": f"*/shop/{MARK}", "max_tags": 9}),
            ("PUT", "read-only", {"repositories": f"*/shop/{MARK}", "text": MARK}),
            ("PUT", "settings", {"repositories": f"*/shop/{MARK}", "copies": 3}),
            ("PUT", "exceptions/one", GOOD["putException"] | {"repositories": "*/shop/*", "reason": MARK})):
        change(cluster, method, f"{API}/{path}", body)
    check_unchanged(pay, before, "the administrator")


@pytest.mark.slow
def test_nothing_that_a_team_does_reaches_the_other(teams):
    cluster, signer, _, pay = teams
    shop = Team(cluster, "shop", MARK, signer)
    before, done = pay.answers(), set()
    for name in shop.do_everything():
        check_unchanged(pay, before, name)
        done.add(name)
    assert {"createFreeze", "createQuarantine", "createStatus", "putLease", "cancelPromotion"} - done == set()
