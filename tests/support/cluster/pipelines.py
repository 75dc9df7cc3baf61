"""Creates pipelines and their approvers, and asks for promotions."""
import re
import uuid

import command
from accounts import new_user
from api import put_json

PROMOTIONS = "/api/v1/promotions"


def new_name():
    return "p" + uuid.uuid4().hex[:8]


def two_stages(name, gates=(), **test):
    """Returns the document of a pipeline from dev to test. The gates and the other settings are those of test."""
    return {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "test", "repos": f"test/{name}/*", "write": "promotion-only", "from": "dev",
         "gates": list(gates), **test}]}


def stages(name, gates, test=None, prod=None):
    """Returns the document of a pipeline from dev through test to prod. The gates are those of prod; `test` and `prod`
    are more settings for these stages."""
    return {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "test", "repos": f"test/{name}/*", "write": "promotion-only", "from": "dev", **(test or {})},
        {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "test",
         "gates": list(gates), **(prod or {})}]}


def as_file(document):
    """Returns a pipeline of the API in the form that a settings file has. It rewrites every key, so the names that a
    test chooses for groups and keys must be in lower case."""
    def rewritten(value):
        if isinstance(value, dict):
            return {names.get(key) or re.sub("[A-Z]", r"_\g<0>", key).lower(): rewritten(value[key]) for key in value}
        return [rewritten(one) for one in value] if isinstance(value, list) else value

    names = {"pipeline": "name", "repos": "repositories"}
    return {"kind": "pipeline", **rewritten(document)}


def put_pipeline(cluster, document):
    """Stores the pipeline, and returns its name."""
    answer = put_json(cluster, 1, f"/api/v1/pipelines/{document['pipeline']}", document)
    assert answer.status == 200, answer
    return document["pipeline"]


def new_pipeline(cluster, gates=(), test=None, prod=None):
    """Creates a pipeline as stages() describes it, and returns its name."""
    return put_pipeline(cluster, stages(new_name(), gates, test, prod))


def ask(cluster, node, name, source, to, tag, key=None, wait=20):
    body = {"pipeline": name, "to": to, "wait": wait,
            "items": [{"repo": f"{source}/{name}/web", "tag": tag}]}
    return put_json(cluster, node, PROMOTIONS, body, "POST", {"Idempotency-Key": key} if key else {})


def new_approver(cluster, name, repositories):
    return new_user(cluster, name, ["pull", "approve"], repositories)


class Guarded:
    """A pipeline whose changes two people decide about."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, new_pipeline(cluster)
        self.path = f"/api/v1/pipelines/{self.name}"
        self.people = [new_approver(cluster, person + self.name, "none") for person in ("ann", "ben")]
        self.document = cluster.call(1, self.path).json()
        self.document["changes"] = {"users": [name for name, _ in self.people], "min": 2}
        assert put_json(cluster, 1, self.path, self.document).status == 200

    def both_approve(self, *options):
        """Returns what the first of them has read."""
        return [command.run(self.cluster, "pipeline", "approve", self.name, *options, auth=person, code=code)
                for person, code in zip(self.people, (3, 0))][0]

    def audit(self, kind):
        return self.cluster.call(1, f"/api/v1/audit/entries?action={kind}").json()["entries"]
