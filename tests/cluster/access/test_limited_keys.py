"""A limited key does what a user with only those permissions could do, and nothing in the name of its owner."""
import collections
import json
import re
import types

import pytest

from accounts import KEYS, new_key, new_user
from command import run
from openapi import GOOD, PLACES, fill
from pipelines import Guarded, ask, new_pipeline

# These act in the name of the account, or show its data. A plain user gets further than a limited key.
OF_THE_ACCOUNT = {"GET /api/v1/access/keys", "POST /api/v1/access/keys", "GET /api/v1/scanners/{account}",
                  "POST /api/v1/pipelines/{pipeline}/change"}
# A key needs more than pull for these.
BEYOND_PULL = {"POST /api/v1/statuses", "POST /api/v1/lease-syncs", "DELETE /api/v1/uploads/{id}"}
STREAMS = {"GET /api/v1/events"}


def limited(cluster, login, name, *limits):
    made = new_key(cluster, login, name, limits=[
        {"actions": one.split(":")[0].split(","), "repositories": one.split(":")[1]} for one in limits])
    return made["username"], made["password"]


@pytest.fixture(name="world")
def _world(cluster):
    """An administrator of the cluster who has worked in two pipelines."""
    review = [{"id": "review", "type": "approvals", "rules": [{"min": 1}]}]
    inside, outside = new_pipeline(cluster, review), new_pipeline(cluster, review)
    owner = new_user(cluster, "owner" + inside, ["admin"], "**")
    digests, waiting = {}, {}
    for name in (inside, outside):
        digests[name] = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
        assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
        waiting[name] = ask(cluster, 1, name, "test", "prod", "1.0", wait=0).json()["id"]
        assert cluster.call(1, f"/v2/dev/{name}/web/blobs/uploads/", "POST", b"", auth=owner).status == 202
        cluster.push_image(1, f"dev/{name}/old", "1.0", name + "old", owner)
        assert cluster.call(1, f"/v2/dev/{name}/old/manifests/1.0", "DELETE", auth=owner).status == 202
    yield types.SimpleNamespace(inside=inside, outside=outside, owner=owner, digests=digests, waiting=waiting)
    assert cluster.call(1, f"/api/v1/users/{owner[0]}", "DELETE").status == 204


def calls(cluster, world, name):
    """Yields the name, method, path and body of each operation of the API, aimed at one pipeline."""
    repository, digest = f"dev/{name}/web", world.digests[name]
    places = {**PLACES, "name": repository, "digest": digest, "pipeline": name, "stage": "test",
              "id": world.waiting[name]}
    values = {"repository": repository, "digest": digest, "pipeline": name, "tag": "1.0", "q": "web", "from": "dev",
              "to": "test", "action": "pull"}
    for pattern, methods in cluster.call(1, "/api/v1/openapi.json").json()["paths"].items():
        for method in sorted(methods.keys() - {"parameters"}):
            operation, title = methods[method], f"{method.upper()} {pattern}"
            if operation["x-caisson-right"] == "none" or title in STREAMS:
                continue
            path = fill(pattern, collections.defaultdict(lambda: "x", places))
            query = "&".join(f"{one['name']}={values[one['name']]}" for one in operation.get("parameters", ())
                             if one.get("required") and one.get("name") in values)
            text = json.dumps({key: value for key, value in GOOD.get(operation["operationId"], {}).items()
                               if key != "plan_hash"})
            for old, new in (("dev/a", repository), ("sha256:" + "0" * 64, digest), ('"shop"', f'"{name}"')):
                text = text.replace(old, new)
            yield title, method.upper(), f"{path}?{query}", json.loads(text) if "requestBody" in operation else None


@pytest.mark.slow
@pytest.mark.parametrize("actions", ["pull", "pull,push,approve", "admin"])
def test_every_operation_keeps_to_the_limit(cluster, world, actions):
    pattern = f"*/{world.inside}/**"
    key = limited(cluster, world.owner, "generated", f"{actions}:{pattern}")
    twin = new_user(cluster, actions.replace(",", "") + world.inside, actions.split(","), pattern)
    wrong = []
    for name in (world.inside, world.outside):
        for title, method, path, body in calls(cluster, world, name):
            # A dry run keeps the state the same for both callers.
            tried = path if method == "GET" else path.replace("/api/v1/", "/api/v1/dry-run/")
            ours, expected = (cluster.call(2, tried, method, body, auth=login) for login in (key, twin))
            if b"does not support a dry run" in expected.body:
                ours, expected = (cluster.call(2, path, method, body, auth=login) for login in (key, twin))
            is_refused = title in OF_THE_ACCOUNT or (actions == "pull" and title in BEYOND_PULL)
            is_of_scanner = re.match(r"\w+ /api/v1/scans/(?!request)", title) is not None
            if ours.status != (403 if is_refused or is_of_scanner else expected.status):
                wrong.append((title, ours.status, expected.status, ours.body[:200]))
            for secret in (f"{world.outside}/web".encode(), f"{world.outside}/old".encode()):
                if secret in ours.body and secret not in expected.body:
                    wrong.append((title, "shows", secret))
    assert not wrong, "\n".join(map(str, wrong))


@pytest.mark.slow
def test_commands_work_within_the_limit(cluster, world):
    name, other = new_pipeline(cluster), world.outside
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    key = limited(cluster, world.owner, "commands", f"pull,promote:*/{name}/**")
    assert re.search(rf"limit .*promote.*{name}", run(cluster, "whoami", auth=key))
    assert "1.0" in run(cluster, "tag", "list", f"dev/{name}/web", auth=key)
    run(cluster, "promote", f"dev/{name}/web:1.0", "--to", "test", auth=key)
    assert f"test/{name}/web" in run(cluster, "stage", "lockfile", "test", "--pipeline", name, auth=key)
    assert "limited" in run(cluster, "tag", "list", f"dev/{other}/web", auth=key, code=2)
    assert "limited" in run(cluster, "user", "list", auth=key, code=2)
    assert "limits of the key" in run(cluster, "access", "why", key[0], "pull", f"dev/{other}/web", auth=key, code=2)
    cluster.push_image(1, f"dev/{name}/web", "1.1", name + "2")
    run(cluster, "promote", f"dev/{name}/web:1.1", "--to", "test",
        auth=limited(cluster, world.owner, "promoter", "promote:**"))
    run(cluster, "user", "list", auth=limited(cluster, world.owner, "whole", "admin:**"))


def test_decisions_need_the_limit_although_the_account_may(cluster, world):
    reader = limited(cluster, world.owner, "reader", "pull:**")
    path = f"/api/v1/promotions/{world.waiting[world.outside]}"
    for end, body in (("approvals", {"decision": "reject"}), ("cancel", {})):
        refused = cluster.call(3, f"{path}/{end}", "POST", body, auth=reader)
        assert refused.status == 403 and "limited" in refused.error()[1], refused
    plain = new_user(cluster, "plain" + world.inside, ["pull"], "**")
    for login, is_limit in ((reader, True), (limited(cluster, plain, "more", "pull:**"), False), (plain, False)):
        said = run(cluster, "promote", f"dev/{world.inside}/web:1.0", "--to", "test", auth=login, code=2)
        assert "permission to promote" in said and ("this key is limited" in said) == is_limit, said
    approver = limited(cluster, world.owner, "approver", f"approve:prod/{world.outside}/*")
    assert cluster.call(3, f"{KEYS}/{reader[0]}@approver", "DELETE", auth=reader).status == 403
    tried = cluster.call(3, path.replace("/v1/", "/v1/dry-run/") + "/approvals", "POST", {"decision": "approve"},
                         auth=approver)
    assert tried.status == 200, tried
    assert cluster.call(3, f"{KEYS}/this", "DELETE", auth=reader).status == 204


@pytest.mark.slow
def test_a_vote_needs_approve_everywhere(cluster):
    guarded = Guarded(cluster)
    body = {"decision": "approve", "revision": "sha256:" + "0" * 64}
    statuses = [cluster.call(1, guarded.path + "/change", "POST", body, auth=login).status for login in (
        limited(cluster, guarded.people[0], "reader", "pull:**"),
        limited(cluster, guarded.people[0], "voter", "approve:**"), guarded.people[0])]
    assert statuses[0] == 403 and statuses[1] == statuses[2] != 403


@pytest.mark.slow
def test_no_key_changes_the_password_of_its_owner(cluster, world):
    name, password = world.owner
    key = (name, new_key(cluster, world.owner, "unlimited")["password"])
    path = f"/api/v1/users/{name}"
    for end, body, status in (("", {"password": "another password"}, 403), ("", {"password": password}, 200),
                              ("/password", {"password": "another password"}, 403),
                              ("/password-hash", GOOD["importUser"], 409)):
        assert cluster.call(1, path + end, "PUT", body, auth=key).status == status, (end, body)
    settings = {"settings": {"users": [{"name": name, "password": "another password"}]}}
    assert cluster.call(1, "/api/v1/config", "POST", settings, auth=key).status == 400
    assert cluster.call(1, "/v2/", auth=world.owner).status == 200
