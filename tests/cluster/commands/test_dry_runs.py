"""/api/v1/dry-run/REST changes nothing, on any route, and shows what the request would change. X-Settings-Seen."""
import collections
import json

import jsonschema
import pytest

import caisson
import tokens
from api import put_json
from openapi import GOOD, PLACES, fill, with_nulls
from pipelines import ask, new_approver, stages

API = "/api/v1"
PULL = [{"repositories": "lib/**", "actions": ["pull"]}]
ROBOT = {"person": "admin", "bindings": PULL}


def change(node, method, path, body=None, **more):
    return put_json(node, 1, f"{API}/{path}", body, method, **more) if body is not None else \
        node.call(1, f"{API}/{path}", method, **more)


def dry(node, method, path, body=None, **more):
    """Returns the answer of a dry run that left index and state hash as they were. A job of the node may write
    meanwhile: then it is repeated, which would show if the first one had had an effect."""
    answers = []

    def leaves_no_trace():
        before = node.states()
        answers.append(change(node, method, f"dry-run/{path}", body, **more))
        return node.states() == before
    caisson.wait_until(leaves_no_trace, 60, f"{method} {path} changes nothing")
    assert answers[0].status == answers[-1].status, answers
    return answers[-1]


def changes(node, *request, **more):
    answer = dry(node, *request, **more)
    assert answer.status == 200, answer
    return [(one["action"], one["kind"], one["name"], one["before"], one["after"]) for one in answer.json()["changes"]]


@pytest.fixture(scope="module")
def node(binary):
    """One node, with an object of most kinds under its name in PLACES."""
    made = caisson.Cluster(nodes=1)
    try:
        made.digest = made.push_image(1, "dev/a", "1", "a")
        made.push_image(1, "dev/shop/web", "1", "web")
        made.somebody = new_approver(made, "somebody", "prod/**")
        gate = {"id": "two", "type": "approvals", "rules": [{"min": 2}]}
        for path, body in (("pipelines/shop", stages("shop", [gate])),
                           ("groups/web", {"members": ["somebody"]}), ("robots/ci", ROBOT),
                           ("remotes/hub", {"upstream": "http://127.0.0.1:1"}), ("virtuals/all", {"members": ["hub"]}),
                           ("scanners/somebody", {}), ("signing-keys/hq", {"key": "1" * 64}),
                           ("retention/builds", {"repositories": ["nowhere/**"], "keep": {"newest": 1}})):
            assert change(made, "PUT", path, body).status in (200, 201, 204), path
        assert ask(made, 1, "shop", "dev", "test", "1").status == 200
        made.waiting = ask(made, 1, "shop", "test", "prod", "1", wait=0).json()["id"]
        yield made
    finally:
        made.close()


def test_no_route_acts(node):
    document = node.call(1, f"{API}/openapi.json").json()
    schema = jsonschema.Draft4Validator(with_nulls(document["components"]["schemas"]["DryRun"]))
    places = collections.defaultdict(lambda: "1", PLACES, id=node.waiting, digest=node.digest, name="dev/a")
    tried = set()
    for pattern, methods in document["paths"].items():
        for method in {"post", "put", "patch", "delete"} & methods.keys() if pattern.startswith(API) else ():
            name = methods[method]["operationId"]
            body = json.loads(json.dumps(GOOD.get(name)).replace("sha256:" + "0" * 64, node.digest))
            answer = dry(node, method.upper(), fill(pattern, places).removeprefix(API + "/"), body)
            assert answer.status == 200 or 400 <= answer.status < 500, (name, answer)
            if answer.status == 200:
                schema.validate(answer.json())
                tried.add(name)
    assert len(tried) > 25, tried


def test_routes_without_a_dry_run_refuse_it(node):
    for method, path in (("POST", "gc"), ("POST", "remotes/hub/refresh"), ("GET", "signing-key"),
                         ("DELETE", "session")):
        answer = dry(node, method, path)
        assert (answer.status, answer.error()[0]) == (400, "UNSUPPORTED"), (path, answer)
    assert dry(node, "PUT", "dry-run/groups/web", {}).status == 404


def test_it_shows_only_the_members_that_differ(node):
    assert changes(node, "PUT", "groups/web", {"members": ["somebody"], "bindings": PULL}) == [
        ("change", "group", "web", {"grants": []}, {"grants": ["pull:lib/**"]})]
    assert changes(node, "PUT", "groups/web", {"members": ["somebody"]}) == []
    assert sorted(changes(node, "DELETE", "users/somebody")) == [
        ("change", "group", "web", {"members": ["somebody"]}, {"members": []}),
        ("remove", "user", "somebody", {"grants": ["pull,approve:prod/**"]}, None)]
    assert changes(node, "PUT", "caches", {"repositories": "cache/**", "max_bytes": 1 << 30}) == [
        ("add", "cache", "cache/**", None, {"max_bytes": "1.0 GiB"})]


def test_a_refusal_is_that_of_the_request(node):
    for request, more in ((("DELETE", "groups/none"), {}), (("PUT", "groups/web", {"members": ["none"]}), {}),
                          (("DELETE", "groups/web"), {"auth": node.somebody}),
                          (("POST", f"promotions/{node.waiting}/approvals", {"decision": "approve"}), {})):
        tried, real = dry(node, *request, **more), change(node, *request, **more)
        assert tried.status >= 400 and (tried.status, tried.error()) == (real.status, real.error()), request


def test_it_answers_no_secret(node):
    for request in (("PUT", "robots/new", ROBOT), ("POST", "robots/ci/keys"), ("POST", "join-tokens"),
                    ("POST", "access/keys", {"name": "laptop"}), ("POST", "cluster/ca"),
                    ("PUT", "users/somebody/password", {"password": "a new long secret"}),
                    ("PUT", "directories/corp", {**GOOD["putDirectory"], "ca": None, "password": "a new long secret"})):
        answer = dry(node, *request)
        assert answer.status == 200 and answer.json().keys() == {"changes"} and answer.json()["changes"], answer
        assert not any(word in answer.body for word in (b"long secret", b"caisson-", b"cai_", b"BEGIN")), answer


def test_other_keys_of_an_issuer_are_a_change(node, tmp_path):
    key = tokens.Key(tmp_path, "a", "ES256").public()
    first, second = ({"url": "https://127.0.0.1:1", "preset": "kubernetes", "audience": "caisson",
                      "jwks": {"keys": [{**key, "kid": kid}]}} for kid in "ab")
    assert change(node, "PUT", "issuers/fixed", first).status in (200, 201)
    assert changes(node, "PUT", "issuers/fixed", first) == []
    assert changes(node, "PUT", "issuers/fixed", second) == [("change", "issuer", "fixed", {}, {"jwks": "changed"})]


def test_files_say_what_would_wait_for_a_vote(node):
    guarded = {**stages("voted", []), "changes": {"users": ["somebody"], "min": 1}}
    assert change(node, "PUT", "pipelines/voted", guarded).status == 200
    request = {"revision": node.call(1, f"{API}/config").json()["revision"],
               "settings": {"groups": [{"name": "fresh"}], "pipelines": [stages("voted", [])]}}
    answer = dry(node, "POST", "config", request).json()
    assert answer["waits"]["changes"] == [{"what": "the pipeline voted", "pipeline": "voted"}] and "more" not in answer
    del request["settings"]["pipelines"]
    assert dry(node, "POST", "config", request).json().keys() == {"changes"}


def test_people_see_their_own_changes(node):
    assert changes(node, "PUT", "users/somebody/password", {"password": "another long one"}, auth=node.somebody) == [
        ("change", "user", "somebody", {}, {"password": "changed"})]
    assert changes(node, "POST", f"promotions/{node.waiting}/approvals", {"decision": "approve"},
                   auth=node.somebody) == [("change", "promotion", node.waiting, {}, {"event": "approved"})]


def test_people_see_nothing_of_a_repository_that_they_may_not_pull_from(node):
    user = {"password": "a long password", "bindings": [{"repositories": "dev/a", "actions": ["delete"]}]}
    assert change(node, "PUT", "users/cleaner", user).status in (200, 201)
    answer = dry(node, "DELETE", "repositories/dev/a/tags?tag=1", auth=("cleaner", user["password"]))
    assert answer.json() == {"changes": [], "more": True}, answer
    assert changes(node, "DELETE", "repositories/dev/a/tags?tag=1") == [
        ("remove", "tag", "dev/a:1", {"digest": node.digest}, None)]


def test_a_change_can_depend_on_the_settings_that_were_read(node):
    seen = {"X-Settings-Seen": node.call(1, f"{API}/groups/web").headers["X-Raft-Index"]}
    node.push_image(1, "dev/b", "1", "b")
    assert change(node, "POST", "access/keys", {"name": "desk"}, auth=node.somebody).status == 201
    assert change(node, "PUT", "groups/first", {"members": []}, headers=seen).status in (200, 201)
    for path in ("groups/second", "dry-run/groups/second"):
        answer = change(node, "PUT", path, {"members": []}, headers=seen)
        assert (answer.status, answer.error()[0]) == (409, "SETTINGS_CHANGED"), answer
    assert node.call(1, f"{API}/groups/second").status == 404
    assert change(node, "DELETE", "groups/first", headers={"X-Settings-Seen": "soon"}).status == 400
