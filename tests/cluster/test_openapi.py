"""The answers of the nodes match docs/openapi.yaml (served as /api/v1/openapi.json)."""
import json

from api import put_json
from openapi import check
from pipelines import ask, new_pipeline

API = "/api/v1"


def test_answers_fit_the_description(cluster):
    document = cluster.call(2, f"{API}/openapi.json", auth=None).json()
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    digest = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    committed = ask(cluster, 1, name, "dev", "test", "1.0")
    waiting = ask(cluster, 2, name, "test", "prod", "1.0", wait=0)
    assert (committed.status, waiting.status) == (200, 202), (committed, waiting)
    check(document, committed, f"{API}/promotions", "post")
    check(document, waiting, f"{API}/promotions", "post")
    report = put_json(cluster, 3, f"{API}/statuses",
                      {"digest": digest, "context": "e2e", "state": "success"}, "POST")
    check(document, report, f"{API}/statuses", "post")
    freeze = put_json(cluster, 1, f"{API}/holds", {"pipeline": name, "reason": "test"}, "POST")
    check(document, freeze, f"{API}/holds", "post")
    blocked = ask(cluster, 2, name, "dev", "test", "1.0", wait=0)
    assert blocked.status == 423, blocked
    check(document, blocked, f"{API}/promotions", "post")
    glass = put_json(cluster, 3, f"{API}/promotions/{waiting.json()['id']}/overrides",
                     {"gates": ["4eyes"], "reason": "test"}, "POST")
    assert glass.status == 403 and "override" in str(glass.json()), glass
    check(document, glass, f"{API}/promotions/{{id}}/overrides", "post")
    lifted = cluster.call(3, f"{API}/holds/{freeze.json()['id']}", "DELETE")
    assert lifted.status == 204, lifted
    one = f"{API}/promotions/{waiting.json()['id']}"
    for pattern, path in (
            ("/healthz", "/healthz"), ("/readyz", "/readyz"), ("/metrics", "/metrics"),
            (f"{API}/openapi.json", f"{API}/openapi.json"),
            (f"{API}/cluster", f"{API}/cluster"),
            (f"{API}/users", f"{API}/users"),
            (f"{API}/users/{{user}}", f"{API}/users/{cluster.env()['CAISSON_ADMIN_USER']}"),
            (f"{API}/users/{{user}}", f"{API}/users/nobody"),
            (f"{API}/remotes", f"{API}/remotes"),
            (f"{API}/remotes/{{remote}}", f"{API}/remotes/nobody"),
            (f"{API}/mirrors", f"{API}/mirrors"),
            (f"{API}/mirrors/{{mirror}}", f"{API}/mirrors/nobody"),
            (f"{API}/pipelines", f"{API}/pipelines"),
            (f"{API}/pipelines/{{pipeline}}", f"{API}/pipelines/{name}"),
            (f"{API}/promotions", f"{API}/promotions?pipeline={name}"),
            (f"{API}/promotions/{{id}}", one),
            (f"{API}/promotions/{{id}}/explain", one + "/explain"),
            (f"{API}/environments/{{stage}}", f"{API}/environments/test?pipeline={name}"),
            (f"{API}/environments/{{stage}}", f"{API}/environments/test"),
            (f"{API}/environments/{{stage}}/history",
             f"{API}/environments/test/history?pipeline={name}"),
            (f"{API}/environments/{{stage}}/lock", f"{API}/environments/test/lock?pipeline={name}"),
            (f"{API}/environments/{{stage}}/report",
             f"{API}/environments/test/report?pipeline={name}&since=1d&html=true"),
            (f"{API}/digests/{{digest}}", f"{API}/digests/{digest}"),
            (f"{API}/promotions/{{id}}/receipt",
             f"{API}/promotions/{committed.json()['id']}/receipt"),
            (f"{API}/pipelines/{{pipeline}}/revisions", f"{API}/pipelines/{name}/revisions"),
            (f"{API}/pipelines/{{pipeline}}/revisions", f"{API}/pipelines/none/revisions"),
            (f"{API}/pipelines/{{pipeline}}/change", f"{API}/pipelines/{name}/change"),
            (f"{API}/diff", f"{API}/diff?pipeline={name}&from=test&to=prod"),
            (f"{API}/statuses", f"{API}/statuses?digest={digest}"),
            (f"{API}/holds", f"{API}/holds"),
            (f"{API}/settings", f"{API}/settings"),
            (f"{API}/quotas", f"{API}/quotas"),
            (f"{API}/lost", f"{API}/lost"),
            (f"{API}/board", f"{API}/board?pipeline={name}"),
            (f"{API}/board", f"{API}/board"),
            (f"{API}/repositories", f"{API}/repositories?order=newest&n=5"),
            (f"{API}/repositories/{{name}}/tags", f"{API}/repositories/dev/{name}/web/tags"),
            (f"{API}/repositories/{{name}}/tags", f"{API}/repositories/dev/{name}/web/tags?tag=1&history=true"),
            (f"{API}/repositories/{{name}}/readme", f"{API}/repositories/dev/{name}/web/readme"),
            (f"{API}/repositories/{{name}}/images/{{digest}}",
             f"{API}/repositories/dev/{name}/web/images/{digest}?compare={digest}"),
            (f"{API}/search", f"{API}/search?q={name}"),
            (f"{API}/usage", f"{API}/usage?repositories=dev/{name}/**"),
            (f"{API}/caches", f"{API}/caches"),
            (f"{API}/aliases", f"{API}/aliases"),
            (f"{API}/findings", f"{API}/findings?cve=CVE-2026-1111"),
            (f"{API}/activity", f"{API}/activity?n=20"),
            (f"{API}/retention", f"{API}/retention"),
            (f"{API}/retention/{{retention}}", f"{API}/retention/nothing"),
            (f"{API}/retention-preview", f"{API}/retention-preview"),
            (f"{API}/retention-runs", f"{API}/retention-runs"),
            (f"{API}/retention-why", f"{API}/retention-why?repository=dev/{name}/web&tag=1.0"),
            (f"{API}/tag-ends", f"{API}/tag-ends"),
            (f"{API}/deleted", f"{API}/deleted?repository=dev/{name}/web"),
            (f"{API}/untagged", f"{API}/untagged?repository=dev/{name}/web"),
            (f"{API}/config", f"{API}/config"),
            (f"{API}/read-only", f"{API}/read-only"),
            (f"{API}/audit/entries", f"{API}/audit/entries?pipeline={name}")):
        check(document, cluster.call(1, path), pattern)


def test_the_description_is_the_same_at_every_node(cluster):
    documents = [cluster.call(node, f"{API}/openapi.json").body for node in (1, 2, 3)]
    assert documents[0] == documents[1] == documents[2]
    assert json.loads(documents[0])["openapi"].startswith("3.")


def test_every_operation_has_one_subject(cluster):
    document = cluster.call(1, f"{API}/openapi.json").json()
    used = [tuple(operation.get("tags", ())) for methods in document["paths"].values()
            for method, operation in methods.items() if method != "parameters"]
    assert set(used) == {(tag["name"],) for tag in document["tags"]}
