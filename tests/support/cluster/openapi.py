"""The routes of the OpenAPI document, and a valid body for each."""
import re
import urllib.parse

DIGEST = "sha256:" + "0" * 64
PEM = "-----BEGIN CERTIFICATE-----"  # Of the right type: the content is checked later.
# A certificate whose key was thrown away.
ISSUER_CA = """-----BEGIN CERTIFICATE-----
MIIBSDCB+6ADAgECAhQ+TeVNkETC6cjUG1ffWGDjoMJ+GTAFBgMrZXAwGTEXMBUG
A1UEAwwOaXNzdWVyLmV4YW1wbGUwIBcNMjcwMTAxMDIyMjExWhgPMjEyNjEyMDgw
MjIyMTFaMBkxFzAVBgNVBAMMDmlzc3Vlci5leGFtcGxlMCowBQYDK2VwAyEAuH3f
/aMgB66Lh3VEJGpyHJgp5eNGQPSSS0U1Gg/R86CjUzBRMB0GA1UdDgQWBBSuoXnY
U/TPMh6+N+/WW8f/omviyTAfBgNVHSMEGDAWgBSuoXnYU/TPMh6+N+/WW8f/omvi
yTAPBgNVHRMBAf8EBTADAQH/MAUGAytlcANBAMuNXFHJs22pTfzUP6sti4Dm2RLy
/AoEl06mfKPU1O5HRWbvwr7jPXpN9L2v8TWxZJIjG0vcjxo7uqmX0GtaCQ8=
-----END CERTIFICATE-----
"""
PLACES = {"user": "somebody", "id": "0" * 26, "gate": "hook", "pipeline": "shop", "group": "web",
          "subject": "somebody", "robot": "ci", "directory": "corp", "source": "corp", "issuer": "github",
          "rule": "web", "remote": "hub", "cluster": "hq", "backup": "nightly", "virtual": "all", "mirror": "nightly",
          "retention": "builds", "account": "somebody", "name": "dev/a", "webhook": "argo", "exception": "cve",
          "member": "nobody", "site": "main", "key": "unknown"}
# A complete valid body for each call, so that only the tested member is wrong.
RULE = {"retention": "builds", "repositories": ["nowhere/**"], "tags": ["pr-*"], "kinds": ["image"], "stages": ["prod"],
        "keep": {"newest": 5, "versions": 3, "within": "30d", "pulled": "90d", "all": True}, "undo": "3d"}
BUCKET = {"url": "s3://images/x", "endpoint": "http://127.0.0.1:1", "region": "x", "redirect_networks": ["10.0.0.0/8"]}
GOOD = {
    "putBucket": BUCKET,
    "savePipelineText": {"yaml": "{kind: pipeline, name: text, stages: [{name: dev, repositories: text/*}]}"},
    "adoptLayer": {"repository": "dev/a", "digest": DIGEST, "size": 100000},
    "testBucket": BUCKET,
    "verifyBucket": {"bucket": BUCKET},
    "putSite": {"copies": 2, "stale_for": "1h"},
    "takeOver": {}, "switchOver": {"max_lag": "5s"},
    "updateMember": {"zone": "a", "weight": 1, "votes": True},
    "transferLeader": {"member": "node-1"},
    "startScrub": {"bytes_per_second": 0},
    "putSettings": {"copies": 3, "write_quorum": 2, "repositories": "dev/**"},
    "putGcSettings": {"untagged": "30d", "repositories": "dev/**"},
    "finishLeaseSync": {"holder": "me", "started_ms": 1},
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
                      for kind in ("grant", "revoke", "deny", "revoke_deny")},
    "putPassword": {"password": "long enough"},
    "importUser": {"password_hash": "$2y$05$abcdefghijklmnopqrstuuRZKRUSLHpdsaKOLNPQGHYnmRbTqDRxa",
                   "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]},
    "putRobot": {"person": "me", "bindings": [{"repositories": "dev/**", "actions": ["pull"]}], "expires": "90d"},
    "updateRobot": {"person": "me", "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]},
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
    "redeemSignOnCode": {"code": "x", "verifier": "x", "name": "laptop", "expires": "12h",
                         "limits": [{"repositories": "dev/**", "actions": ["pull"]}]},
    "signOnDevice": {"source": "okta", "device": "x", "name": "laptop", "expires": "12h",
                     "limits": [{"repositories": "dev/**", "actions": ["pull"]}]},
    "beginSession": {"name": "somebody", "password": "long enough"},
    "putIssuer": {"url": "https://issuer.example", "preset": "keycloak", "client_id": "x", "client_secret": "x",
                  "client_auth": "post", "device_client_id": "x", "device_client_secret": "x", "name_claim": "x",
                  "groups_claim": "x", "audience": "x", "ca": ISSUER_CA, "jwks": {"keys": []}},
    "testIssuer": {"id_token": "x", "access_token": "x", "callback": "x"},
    "testTrust": {"token": "x"},
    "putRetention": RULE,
    "previewRetentionRule": RULE,
    "previewRetentionRules": {"retention": [RULE]},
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
    "importIntoStage": {"from": "moved/a", "repository": "prod/a", "untagged": [DIGEST]},
    "checkImport": {"repository": "prod/a", "as_release": True, "tags": {"1": DIGEST}, "digests": [DIGEST]},
    "putException": {"vulnerability": "CVE-2026-1111", "repositories": "prod/**", "package": "curl",
                     "until": "2099-01-01", "reason": "x"},
    "putScanner": {"name": "somebody", "tool": "trivy", "key": "x", "repositories": ["x/**"], "database": "x/db:2",
                   "database_max_age": "1d"},
    "postScansRequest": {"repository": "dev/a", "digest": DIGEST, "since": "2026-01-01T00:00:00Z"},
    "putMirror": {"follow": "http://127.0.0.1:1", "credentials": "x", "repositories": ["x/**"],
                  "tags": {"match": ["#.#"], "deny": ["*-rc*"], "newest": 5}, "platforms": ["linux/amd64"],
                  "every": "1h", "budget": 50},
    "putWebhook": {"url": "http://127.0.0.1:1", "url_secret": "x", "format": "slack", "events": ["image.*"],
                   "repositories": ["x/**"], "registry": "x.example", "secret": "x", "secret_header": "X",
                   "min_severity": "high", "paused": True},
    "resendWebhook": {"after": "x"},
    "freezeRemote": {"reason": "x"},
    "dropDigest": {"digest": DIGEST, "reason": "x"},
    "refreshTag": {"repository": "library/nginx", "tag": "1"},
    "checkRemote": {"repository": "library/nginx", "tag": "1"},
}
UPLOAD = "/v2/cross/site/blobs/uploads/"
NONE = "sha256:" + "0" * 64
REGISTRY = [("POST", UPLOAD), ("PATCH", UPLOAD + "x"), ("PUT", UPLOAD + "x"), ("DELETE", UPLOAD + "x"),
            ("PUT", "/v2/cross/site/manifests/x"), ("DELETE", "/v2/cross/site/manifests/x"),
            ("DELETE", "/v2/cross/site/blobs/" + NONE), ("POST", "/v2/nowhere")]


def with_nulls(schema):
    """Translates OpenAPI's "nullable" to JSON Schema."""
    if isinstance(schema, list):
        return [with_nulls(one) for one in schema]
    if not isinstance(schema, dict):
        return schema
    schema = {key: with_nulls(value) for key, value in schema.items()}
    if schema.pop("nullable", False) is True:
        return {"anyOf": [schema, {"type": "null"}]}
    return schema


def fill(pattern, places):
    """Returns the path as a generated client sends it, with every parameter percent-encoded."""
    return re.sub(r"\{(\w+)\}", lambda match: urllib.parse.quote(str(places[match[1]]), safe=""), pattern)


def operations(document):
    """Returns {operationId: (method, path with its placeholders, description)}."""
    return {one["operationId"]: (method.upper(), path, one) for path, methods in document["paths"].items()
            for method, one in methods.items() if method != "parameters"}


def changing(cluster):
    """Returns (method, path) of every route that can change something."""
    document = cluster.call(1, "/api/v1/openapi.json").json()
    for path, methods in document["paths"].items():
        for method in methods.keys() - {"parameters", "get", "head"}:
            yield method.upper(), re.sub(r"\{\w+\}", "x", path)
    yield from REGISTRY
