"""Bodies of the API: a member with the wrong type or an unknown name is refused by its name, and never treated as
missing. The table is docs/openapi.yaml itself."""
import copy
import json
import pathlib

import pytest

from test_promotion import ask, new_pipeline, put_json

API = "/api/v1"
DIGEST = "sha256:" + "0" * 64
PEM = "-----BEGIN CERTIFICATE-----"  # Of the right type: the content is checked later.
PLACES = {"user": "somebody", "id": "0" * 26, "gate": "hook", "pipeline": "shop", "group": "web",
          "subject": "somebody", "robot": "ci", "directory": "corp", "source": "corp", "issuer": "github",
          "rule": "web", "remote": "hub", "cluster": "hq", "backup": "nightly", "virtual": "all", "mirror": "nightly",
          "retention": "builds", "account": "somebody", "name": "dev/a", "webhook": "argo"}
INPUTS = {"string": [5, ["x"], {"x": "x"}, True], "integer": ["1", 1.5, [1], True],
          None: [["x"], {"x": "x"}, True],  # Text or a number.
          "boolean": ["true", 1, []], "array": ["x", {"x": "x"}, 5, True], "object": [["x"], "x", 5]}

# A complete valid body for each call, so that only the tested member is wrong.
RULE = {"retention": "builds", "repositories": ["nowhere/**"], "tags": ["pr-*"], "kinds": ["image"], "stages": ["prod"],
        "keep": {"newest": 5, "versions": 3, "within": "30d", "pulled": "90d", "all": True}, "undo": "3d"}
BUCKET = {"url": "s3://images/x", "endpoint": "http://127.0.0.1:1", "region": "x", "redirect_networks": ["10.0.0.0/8"]}
GOOD = {
    "putBucket": BUCKET,
    "adoptLayer": {"repository": "dev/a", "digest": DIGEST, "size": 100000},
    "testBucket": BUCKET,
    "verifyBucket": {"bucket": BUCKET},
    "transferLeader": {"member": "node-1"},
    "startScrub": {"bytes_per_second": 0},
    "putSettings": {"copies": 3, "write_quorum": 2, "repositories": "dev/**"},
    "putGcSettings": {"untagged": "30d", "repositories": "dev/**"},
    "putLease": {"repository": "dev/a", "digest": DIGEST, "holder": "me", "for": "7d"},
    "postConfig": {"settings": {}, "prune": False, "revision": 0},
    "pruneBucket": {"other_clusters": False},
    "putReadOnly": {"repositories": "dev/**", "text": "x"},
    "putQuotas": {"repositories": "dev/**", "max_bytes": 1, "max_tags": 1},
    "putCache": {"repositories": "nothing/**", "max_bytes": 1, "force": True},
    "renameRepository": {"from": "dev/a", "to": "dev/b", "alias_for": "90d"},
    "createProof": {"repository": "dev/a", "digest": DIGEST},
    "putSigningKey": {"key": "0" * 64},
    "putBackup": {"for": "1s"},
    "signExport": {"images": [{"repository": "dev/a", "tag": "1", "digest": DIGEST}]},
    "putUser": {"password": "long enough", "person": "me",
                "bindings": [{"repositories": "dev/**", "actions": ["pull"]}],
                "deny": [{"repositories": "dev/a", "actions": ["pull"]}]},
    "putGroup": {"members": ["me"], "bindings": [{"repositories": "dev/**", "actions": ["pull"]}],
                 "deny": [{"repositories": "dev/a", "actions": ["pull"]}]},
    "changeSubject": {kind: [{"repositories": "dev/**", "actions": ["pull"]}]
                      for kind in ("grant", "revoke", "deny")},
    "putPassword": {"password": "long enough"},
    "importUser": {"password_hash": "$2y$05$abcdefghijklmnopqrstuuRZKRUSLHpdsaKOLNPQGHYnmRbTqDRxa",
                   "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]},
    "putRobot": {"person": "me", "bindings": [{"repositories": "dev/**", "actions": ["pull"]}], "expires": "90d"},
    "rotateRobotKey": {"overlap": "24h", "expires": "90d"},
    "createJoinToken": {"ttl_ms": 60000, "uses": 1},
    "decidePipelineChange": {"decision": "approve", "revision": DIGEST},
    "createPromotion": {"pipeline": "shop", "kind": "promote", "to": "prod", "reason": "x",
                        "items": [{"repo": "dev/a", "digest": DIGEST, "tags": ["1"], "channels": ["stable"]}],
                        "expect": {"prod/a:1": None}, "answers": {"go": "yes"}, "dry_run": True, "wait": 0},
    "decidePromotion": {"decision": "approve", "comment": "x", "plan_hash": DIGEST},
    "overridePromotion": {"gates": ["size"], "reason": "x", "ttl": "5m", "plan_hash": DIGEST},
    "cancelPromotion": {"reason": "x"},
    "answerGate": {"decision": "approve", "reason": "x"},
    "createCandidate": {"pipeline": "shop", "name": "x", "items": [{"repo": "dev/a", "digest": DIGEST}]},
    "createStatus": {"digest": DIGEST, "context": "x", "state": "success", "url": "https://ci.example/7",
                     "description": "x", "ttl": "24h"},
    "createFreeze": {"pipeline": "shop", "stage": "prod", "repositories": "prod/**", "reason": "x", "for": "4h"},
    "createQuarantine": {"digest": DIGEST, "mode": "block-pull", "reason": "x", "for": "4h"},
    "putDirectory": {"url": "ldaps://127.0.0.1:1", "user": "cn=reader", "password": "x", "ca": PEM, "base": "dc=x",
                     "recheck": "15m", "offline": "4h", "tls": True},
    "testDirectory": {"user": "alice"},
    "linkUser": {"id": "583231"},
    "createKey": {"name": "laptop", "expires": "12h", "limits": [{"repositories": "dev/**", "actions": ["pull"]}]},
    "redeemSignOnCode": {"code": "x", "verifier": "x", "name": "laptop", "expires": "12h"},
    "signOnDevice": {"source": "okta", "device": "x", "name": "laptop", "expires": "12h"},
    "beginSession": {"name": "somebody", "password": "long enough"},
    "putIssuer": {"url": "https://issuer.example", "preset": "keycloak", "client_id": "x", "client_secret": "x",
                  "client_auth": "post", "device_client_id": "x", "device_client_secret": "x", "name_claim": "x",
                  "groups_claim": "x", "audience": "x", "ca": PEM, "jwks": {"keys": []}},
    "testIssuer": {"id_token": "x", "access_token": "x", "callback": "x"},
    "testTrust": {"token": "x"},
    "putRetention": RULE,
    "previewRetentionRule": RULE,
    "putTagEnd": {"repository": "dev/a", "tag": "1", "in": "14d"},
    "undelete": {"repository": "dev/a", "tag": "1", "digest": DIGEST},
    "undeleteBatch": {"repository": "dev/a", "images": [{"tag": "1", "digest": DIGEST}]},
    "putTag": {"tag": "1", "digest": DIGEST, "replaces": DIGEST},
    "putVirtual": {"members": ["x"], "claims": {"x": ["acme/**"]}, "push": "x"},
    "putTrust": {"name": "web", "issuer": "github", "claims": {"repository_id": "1"}, "expires": "1h",
                 "bindings": [{"repositories": "dev/**", "actions": ["pull"]}], "person": "me", "person_claim": "x"},
    "putRemote": {"upstream": "http://127.0.0.1:1", "preset": "generic", "serves": ["x.example"], "credentials": "x",
                  "auth_hosts": ["x.example"], "fresh": "1m", "fixed": ["#.#.#"], "allow": ["x/**"], "deny": ["y/**"],
                  "rate": "50MB", "copies": 2, "direct": True, "offline": True,
                  "keep": {"unused": "30d", "bytes": "1GiB", "gone": "0s"}},
    "recordTransfer": {"kind": "import", "source": "x", "repositories": ["dev/a"]},
    "importIntoStage": {"from": "moved/a", "repository": "prod/a"},
    "putScanner": {"name": "somebody", "tool": "trivy", "key": "x", "repositories": ["x/**"], "database": "x/db:2",
                   "database_max_age": "1d"},
    "postScansRequest": {"repository": "dev/a", "digest": DIGEST, "since": "2026-01-01T00:00:00Z"},
    "putMirror": {"follow": "http://127.0.0.1:1", "credentials": "x", "repositories": ["x/**"],
                  "tags": {"match": ["#.#"], "deny": ["*-rc*"], "newest": 5}, "platforms": ["linux/amd64"],
                  "every": "1h", "budget": 50},
    "putWebhook": {"url": "http://127.0.0.1:1", "url_secret": "x", "format": "slack", "events": ["image.*"],
                   "repositories": ["x/**"], "registry": "x.example", "secret": "x", "secret_header": "X",
                   "paused": True},
    "resendWebhook": {"after": "x"},
    "freezeRemote": {"reason": "x"},
    "dropDigest": {"digest": DIGEST, "reason": "x"},
    "refreshTag": {"repository": "library/nginx", "tag": "1"},
    "checkRemote": {"repository": "library/nginx", "tag": "1"},
}


def resolve(document, schema):
    while "$ref" in schema:
        schema = document["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]
    return schema


def changed(value, path, new):
    """Returns a copy with a new value of the member at the path."""
    out = copy.deepcopy(value)
    inner = out
    for step in path[:-1]:
        inner = inner[step]
    inner[path[-1]] = new
    return out


def inner(value, path):
    for step in path:
        value = value[step]
    return value


def bad_bodies(document, schema, body, path=()):
    """Returns (name that the message must contain, body) for every possible error below the path."""
    schema = resolve(document, schema)
    if schema.get("type") == "array":
        for wrong in INPUTS[resolve(document, schema["items"])["type"]]:
            yield path[-1].removesuffix("s"), changed(body, (*path, 0), wrong)
        yield from bad_bodies(document, schema["items"], body, (*path, 0))
    for name, member in schema.get("properties", {}).items():
        for wrong in INPUTS[resolve(document, member).get("type")]:
            yield name, changed(body, (*path, name), wrong)
        yield f"is it {name} that", changed(body, (*path, name + "q"), 1)
        if name in inner(body, path):
            yield from bad_bodies(document, member, body, (*path, name))
    if "additionalProperties" in schema:
        for wrong in (5, ["x"], True):
            yield path[-1], changed(body, (*path, next(iter(inner(body, path)))), wrong)


def test_members_of_the_wrong_type_are_refused_by_name(cluster):
    document = cluster.call(1, f"{API}/openapi.json").json()
    seen, wrong = set(), []
    for pattern, methods in document["paths"].items():
        for method, call in methods.items():
            if method == "parameters" or "application/json" not in call.get("requestBody", {}).get("content", {}):
                continue
            schema = resolve(document, call["requestBody"]["content"]["application/json"]["schema"])
            if "properties" not in schema:  # Pipelines and drills: documents with their own tests.
                continue
            seen.add(call["operationId"])
            for name, body in bad_bodies(document, schema, GOOD[call["operationId"]]):
                answer = cluster.call(1 + len(wrong) % 3, pattern.format(**PLACES), method.upper(), body)
                if answer.status != 400 or name not in answer.error()[1]:
                    wrong.append((call["operationId"], name, json.dumps(body), answer))
    assert not wrong, "\n".join(map(str, wrong))
    assert seen == GOOD.keys()


def test_a_condition_or_scope_that_is_empty_is_none(cluster):
    """Sent if a shell variable is not set."""
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
    one = f"{API}/promotions/{ask(cluster, 2, name, 'test', 'prod', '1.0', wait=0).json()['id']}"
    for plan in ("", None, [DIGEST]):
        for call, body in (("approvals", {"decision": "approve"}), ("overrides", {"gates": ["4eyes"], "reason": "x"})):
            answer = put_json(cluster, 3, f"{one}/{call}", {**body, "plan_hash": plan}, "POST")
            assert answer.status == 400 and "plan_hash" in answer.error()[1], (plan, answer)
    for scope in ({"repositories": ""}, {"stage": "", "pipeline": ""}, {"repositories": "Prod/**"}):
        answer = put_json(cluster, 1, f"{API}/holds", {**scope, "reason": "x", "for": "5m"}, "POST")
        assert answer.status == 400, (scope, answer)
    misspelt = put_json(cluster, 2, f"{API}/holds", {"stage": "prdo", "reason": "x"}, "POST")
    assert misspelt.status == 400 and 'no pipeline has a stage "prdo"' in misspelt.error()[1], misspelt
    assert cluster.call(2, f"{API}/holds").json()["holds"] == []
    everywhere = put_json(cluster, 3, f"{API}/holds", {"stage": "prod", "reason": "x", "for": "5m"}, "POST")
    assert everywhere.status == 201, everywhere
    assert cluster.call(1, f"{API}/holds/{everywhere.json()['id']}", "DELETE").status == 204


@pytest.mark.parametrize("query, name", [("promotions?state=commited", "committed"),
                                         ("leases?repository=dev/Web", "repository"), ("promotions?n=x", "n ")])
def test_a_filter_that_matches_nothing_is_refused(cluster, query, name):
    answer = cluster.call(1, f"{API}/{query}")
    assert answer.status == 400 and name in answer.error()[1], answer
    assert cluster.call(2, f"{API}/promotions?state=committed&n=1").status == 200


def test_what_clients_send_beside_it_is_taken(cluster):
    """null for omitted members, a user in the format of GET, and text that was cut within an emoji."""
    name = "documents-user"
    made = put_json(cluster, 1, f"{API}/users/{name}",
                    {"password": "long enough", "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]})
    assert made.status == 201, made
    shown = cluster.call(2, f"{API}/users/{name}").json()
    assert put_json(cluster, 3, f"{API}/users/{name}", shown).status == 200
    renamed = put_json(cluster, 3, f"{API}/users/{name}", {**shown, "name": "other"})
    assert renamed.status == 400 and "names do not change" in renamed.error()[1], renamed
    assert cluster.call(1, f"{API}/users/{name}", "DELETE").status == 204
    quota = {"repositories": "nowhere/**", "max_bytes": 5000, "max_tags": None}
    assert put_json(cluster, 1, f"{API}/quotas", quota).json() == quota
    assert cluster.call(2, f"{API}/quotas?repositories=nowhere/**", "DELETE").status == 204
    body = b'\xef\xbb\xbf{"pipeline": null, "repositories": "nowhere/**", "reason": "incident \\ud83d", "for": "5m"}'
    held = cluster.call(2, f"{API}/holds", "POST", body, {"Content-Type": "application/json"})
    assert held.status == 201, held
    assert cluster.call(1, f"{API}/holds").json()["holds"][0]["reason"] == "incident \ufffd"
    assert cluster.call(1, f"{API}/holds/{held.json()['id']}", "DELETE").status == 204


KEYS = """keys:
  ci:
    pem: |
      -----BEGIN PUBLIC KEY-----
      MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEvS86ECLpGSvwqgvvvjG89a12VFP6
      qq5bXI4dTtiQXyO0rCkzjmzTBguMGp9c1zbp8NbOJQXLLTSoXk2dFZddpQ==
      -----END PUBLIC KEY-----
"""
PIPELINE = """pipeline: shop
stages:
- {{name: dev, repos: "dev/shop/*", write: open}}
- name: prod
  repos: prod/shop/*
  write: promotion-only
  from: dev
  gates:
  - {{id: coverage, type: {gate}}}
"""


@pytest.mark.parametrize("text, words", [
    ("", "the file is empty"), ("# later\n", "the file is empty"),
    ("pipeline: shop\npipeline: shop\n", "line 2"), ("pipeline: shop\n---\npipeline: shop\n", "line 3"),
    (PIPELINE.format(gate="size, maxImages: 1GiB"), "is it maxImage that you mean?")])
def test_files_that_are_refused(run, tmp_path, text, words):
    path = tmp_path / "shop.yaml"
    path.write_text(text)
    done = run("policy", "lint", "-f", path)
    assert done.returncode in (2, 64) and words in done.stderr, done


def test_a_pipeline_as_json_dumps_writes_it(run, tmp_path):
    question = {"id": "go", "text": "ship it? \U0001f680", "answer": "yes"}
    gate = {"id": "ask", "type": "checklist", "questions": [question]}
    pipeline = {"pipeline": "shop", "stages": [
        {"name": "dev", "repos": "dev/shop/*", "write": "open"},
        {"name": "prod", "repos": "prod/shop/*", "write": "promotion-only", "from": "dev", "gates": [gate]}]}
    path = pathlib.Path(tmp_path / "shop.json")
    path.write_text(json.dumps(pipeline, indent=1))
    assert "\\ud83d" in path.read_text()
    done = run("policy", "lint", "-f", path)
    assert done.returncode == 0, done


def test_a_condition_in_yaml_compares_numbers(run, tmp_path):
    """The gate's message shows the value's type: 0.75 is a number, and True is not."""
    path = tmp_path / "shop.yaml"
    gate = "attestation, predicateType: 'https://x.example/y', conditions: [{{pointer: /a, op: '>=', value: {}}}]"
    for value, code in (("0.75", 0), ("-1", 0), ("1e3", 0), ("True", 2), ("~", 2), ("[1]", 2)):
        path.write_text(PIPELINE.format(gate=gate.format(value)) + KEYS)
        done = run("policy", "lint", "-f", path)
        assert done.returncode == code, (value, done)
