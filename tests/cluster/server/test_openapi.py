"""The answers of the nodes match docs/openapi.yaml (served as /api/v1/openapi.json)."""
import json

import answer_check
import caisson
from api import put_json
from openapi import fill, operations
from pipelines import ask, new_pipeline

API = "/api/v1"


def test_answers_fit_the_description(cluster):
    """tests/conftest.py validates the answers of all tests. This one asks for the most common ones."""
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    digest = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    committed = ask(cluster, 1, name, "dev", "test", "1.0")
    waiting = ask(cluster, 2, name, "test", "prod", "1.0", wait=0)
    assert (committed.status, waiting.status) == (200, 202), (committed, waiting)
    put_json(cluster, 3, f"{API}/statuses", {"digest": digest, "context": "e2e", "state": "success"}, "POST")
    freeze = put_json(cluster, 1, f"{API}/holds", {"pipeline": name, "reason": "test"}, "POST")
    assert ask(cluster, 2, name, "dev", "test", "1.0", wait=0).json()["repetition"] == "achieved"
    cluster.push_image(1, f"dev/{name}/web", "1.1", name + "1.1")
    blocked = ask(cluster, 2, name, "dev", "test", "1.1", wait=0)
    assert blocked.status == 423, blocked
    glass = put_json(cluster, 3, f"{API}/promotions/{waiting.json()['id']}/overrides",
                     {"gates": ["4eyes"], "reason": "test"}, "POST")
    assert glass.status == 403 and "override" in str(glass.json()), glass
    lifted = cluster.call(3, f"{API}/holds/{freeze.json()['id']}", "DELETE")
    assert lifted.status == 204, lifted
    one = f"promotions/{waiting.json()['id']}"
    for path in (
            "openapi.json", "cluster", "users", f"users/{cluster.env()['CAISSON_ADMIN_USER']}", "users/nobody",
            "remotes", "remotes/nobody", "mirrors", "mirrors/nobody", "pipelines", f"pipelines/{name}",
            f"promotions?pipeline={name}", one, f"{one}/explain", f"environments/test?pipeline={name}",
            "environments/test", f"environments/test/history?pipeline={name}",
            f"environments/test/lock?pipeline={name}",
            f"environments/test/report?pipeline={name}&since=1d&html=true", f"digests/{digest}",
            f"promotions/{committed.json()['id']}/receipt", f"pipelines/{name}/revisions",
            "pipelines/none/revisions", f"pipelines/{name}/change", f"diff?pipeline={name}&from=test&to=prod",
            f"statuses?digest={digest}", "holds", "settings", "quotas", "lost", f"board?pipeline={name}", "board",
            "repositories?order=newest&n=5", f"repositories/dev/{name}/web/tags",
            f"repositories/dev/{name}/web/tags?tag=1&history=true", f"repositories/dev/{name}/web/readme",
            f"repositories/dev/{name}/web/images/{digest}?compare={digest}", f"search?q={name}",
            f"usage?repositories=dev/{name}/**", "caches", "aliases", "findings?cve=CVE-2026-1111", "activity?n=20",
            "retention", "retention/nothing", "retention-preview", "retention-runs",
            f"retention-why?repository=dev/{name}/web&tag=1.0", "tag-ends", f"deleted?repository=dev/{name}/web",
            f"untagged?repository=dev/{name}/web", "config", "read-only", f"audit/entries?pipeline={name}"):
        assert cluster.call(1, f"{API}/{path}").status < 500, path
    assert not answer_check.problems


def test_a_generated_client_can_name_any_repository(cluster):
    """It escapes the slashes, so even a name that looks like the rest of another route is unambiguous."""
    document = cluster.call(1, f"{API}/openapi.json").json()
    paths = [path for method, path, _ in operations(document).values() if method == "GET" and "{name}" in path]

    def statuses(name):
        places = {"name": name, "digest": cluster.push_image(1, name, "tags", "escaped"), "attachment": "none"}
        return {path: cluster.call(2, fill(path, places)).status for path in paths}
    plain = statuses("escaped")
    assert 200 in plain.values() and 400 not in plain.values()
    for name in ("escaped/shop/web", "escaped/images", "escaped/images/a/attachments"):
        assert statuses(name) == plain, name
        assert cluster.call(2, fill(API + "/repositories/{name}/images/tags", {"name": name})).status == 200
    assert cluster.call(1, f"{API}/repositories/escaped%2Fshop%2Fweb/tags", auth=None).status == 401
    for path in ("/api/v1%2Fusers", f"{API}/users%2Fadmin", f"{API}/repositories%2Fescaped/tags",
                 f"{API}/repositories/escaped%2Ftags", f"{API}/repositories/escaped%2Fshop/web/tags",
                 f"{API}/repositories/a%2Fb/c%2Fd/tags", f"{API}/repositories/a%2F..%2Fescaped/tags",
                 f"{API}/dry-run%2Fusers/a", "/v2%2Fescaped/tags/list"):
        assert cluster.call(1, path).status == 400, path


def test_a_wrong_answer_is_noticed():
    def problems(path, status, body):
        answer = caisson.Answer(status, {"Content-Type": "application/json"}, json.dumps(body).encode())
        return " ".join(answer_check.problems_of("GET", path, answer))

    assert problems(f"{API}/access/keys?user=a", 200, {"keys": []}) == ""
    assert "'keys' is a required property" in problems(f"{API}/access/keys", 200, {})
    assert "not of type 'array'" in problems(f"{API}/repositories/a/b/tags", 200, {"tags": 1})
    assert "not documented" in problems(f"{API}/access/keys", 202, {"keys": []})


def test_the_description_is_the_same_at_every_node(cluster):
    documents = [cluster.call(node, f"{API}/openapi.json").body for node in (1, 2, 3)]
    assert documents[0] == documents[1] == documents[2]
    assert json.loads(documents[0])["openapi"].startswith("3.")


def test_every_operation_has_one_subject(cluster):
    document = cluster.call(1, f"{API}/openapi.json").json()
    used = [tuple(operation.get("tags", ())) for methods in document["paths"].values()
            for method, operation in methods.items() if method != "parameters"]
    assert set(used) == {(tag["name"],) for tag in document["tags"]}
