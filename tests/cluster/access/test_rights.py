"""Groups, narrower actions, refusals and public images: every node makes the same decisions."""
import uuid

import pytest

from accounts import new_user
from command import run


@pytest.fixture(name="name")
def fixture_name():
    return "r" + uuid.uuid4().hex[:8]


def pull(cluster, node, repository, auth):
    return cluster.call(node, f"/v2/{repository}/manifests/1.0", auth=auth).status


def test_groups_and_refusals(cluster, name):
    ann = new_user(cluster, "ann" + name, ["pull"], name + "/none")
    cluster.push_image(1, f"{name}/app", "1.0", name)
    cluster.push_image(1, f"{name}/secret", "1.0", name + "s")
    assert pull(cluster, 2, f"{name}/app", ann) == 403
    run(cluster, "group", "create", "in" + name, "--member", ann[0])
    run(cluster, "group", "create", "out" + name, "--member", "group:in" + name, "--grant",
        f"developer:{name}/**")
    assert [pull(cluster, node, f"{name}/app", ann) for node in (1, 2, 3)] == [200] * 3
    assert "out" + name in run(cluster, "access", "list", ann[0])
    run(cluster, "access", "deny", ann[0], f"pull:{name}/secret")
    assert [pull(cluster, node, f"{name}/secret", ann) for node in (1, 2, 3)] == [403] * 3
    run(cluster, "access", "revoke", ann[0], f"pull:{name}/secret", "--deny")
    assert pull(cluster, 3, f"{name}/secret", ann) == 200
    assert "there is no such grant" in run(cluster, "access", "revoke", ann[0],
                                           f"pull:{name}/secret", code=1)
    assert "cannot contain itself" in run(cluster, "group", "update", "in" + name, "--add-member",
                                          "group:out" + name, code=64)
    run(cluster, "group", "delete", "out" + name)
    assert pull(cluster, 1, f"{name}/app", ann) == 403
    renamed = cluster.call(1, f"/api/v1/groups/in{name}", "PUT", {"name": "out" + name})
    assert renamed.status == 400 and "names cannot be changed" in renamed.error()[1], renamed
    assert "in" + name in run(cluster, "group", "list")
    assert ann[0] in run(cluster, "group", "show", "in" + name)


def test_new_grants_keep_the_refusals_of_a_user(cluster, name):
    """A script that only sets bindings does not know about them."""
    ann = new_user(cluster, "ann" + name, ["pull"], name + "/**")
    run(cluster, "access", "deny", ann[0], f"pull:{name}/secret")
    bindings = [{"repositories": f"{name}/**", "actions": ["pull", "push"]}]
    assert cluster.call(2, f"/api/v1/users/{ann[0]}", "PUT", {"bindings": bindings}).status == 200
    user = cluster.call(3, f"/api/v1/users/{ann[0]}").json()
    assert user["bindings"] == bindings
    assert user["deny"] == [{"repositories": f"{name}/secret", "actions": ["pull"]}]
    put = cluster.call(3, f"/api/v1/users/{ann[0]}", "PUT", user)
    assert put.status == 200 and put.json() == user, put


def test_narrower_actions(cluster, name):
    repository = name + "/app"
    adder, mover, signer, cleaner = (new_user(cluster, kind + name, ["pull", kind], name + "/**")
                                     for kind in ("add", "retag", "attach", "delete"))
    cluster.push_image(1, repository, "1.0", name, auth=adder)
    _, _, other = cluster.image(name + "2")
    denied = cluster.put_manifest(2, repository, "1.0", other, auth=adder)
    assert denied.status in (400, 403), denied  # Its blobs may be missing, too.
    cluster.push_image(2, repository, "2.0", name + "2", auth=adder)
    _, _, second = cluster.image(name + "2")
    moved = cluster.put_manifest(3, repository, "1.0", second, auth=adder)
    assert moved.status == 403 and "may not move a tag" in moved.json()["errors"][0]["message"], moved
    assert cluster.put_manifest(3, repository, "2.0", second, auth=adder).status == 201
    assert cluster.put_manifest(1, repository, "3.0", second, auth=mover).status == 403
    assert cluster.put_manifest(1, repository, "1.0", second, auth=mover).status == 201
    assert cluster.put_manifest(1, repository, "4.0", second, auth=signer).status == 403
    tag = "sha256-" + "a" * 64 + ".sig"
    assert cluster.put_manifest(2, repository, tag, second, auth=signer).status == 201
    path = f"/v2/{repository}/manifests/2.0"
    assert [cluster.call(1, path, "DELETE", auth=who).status
            for who in (adder, mover, signer, cleaner)] == [403, 403, 403, 202]


def test_public_images(cluster, name):
    cluster.push_image(1, name + "/public", "1.0", name)
    cluster.push_image(1, name + "/private", "1.0", name + "p")
    assert pull(cluster, 1, name + "/public", None) == 401
    run(cluster, "access", "grant", "anonymous", f"pull:{name}/public")
    assert [pull(cluster, node, name + "/public", None) for node in (1, 2, 3)] == [200] * 3
    there, absent = (cluster.call(2, f"/v2/{name}/{one}/manifests/1.0", auth=None)
                     for one in ("private", "absent"))
    assert there.status == absent.status == 401
    assert there.body.replace(b"private", b"absent") == absent.body
    assert cluster.call(3, "/v2/", auth=None).status == 401
    assert cluster.call(3, f"/v2/{name}/public/blobs/uploads/", "POST", b"", auth=None).status == 401
    nobody = new_user(cluster, "no" + name, ["pull"], "elsewhere")
    assert pull(cluster, 2, name + "/public", nobody) == 200
    assert "only be granted pull" in run(cluster, "access", "grant", "anonymous",
                                         f"push:{name}/public", code=64)
    run(cluster, "access", "revoke", "anonymous", f"pull:{name}/public")
    assert pull(cluster, 3, name + "/public", None) == 401


def test_explain(cluster, name):
    ann = new_user(cluster, "ann" + name, ["pull", "push"], name + "/**")
    app = name + "/app"
    assert "push:" in run(cluster, "access", "why", ann[0], "push", app)
    run(cluster, "access", "deny", ann[0], f"push:{app}")
    assert "is refused by push:" in run(cluster, "access", "why", ann[0], "add", app, code=2)
    about_herself = run(cluster, "access", "why", ann[0], "push", "other/app", auth=ann, code=2)
    assert f"caisson access grant {ann[0]} 'push:other/app'" in about_herself
    assert "only administrators" in run(cluster, "access", "why", "admin", "push", app, auth=ann, code=2)
    for node in (1, 2, 3):
        refused = cluster.call(node, f"/v2/{app}/blobs/uploads/", "POST", b"", auth=ann)
        request, first = refused.headers["X-Request-Id"], refused.json()["errors"][0]
        assert refused.status == 403 and first["detail"]["request"] == request, refused
        assert "is refused by push:" in run(cluster, "request", "show", request, auth=ann, code=2)
    assert "is refused by push:" in run(cluster, "request", "show", request, auth=ann, code=2)
    run(cluster, "access", "revoke", ann[0], f"push:{app}", "--deny")
    then = cluster.call(1, f"/api/v1/access/explain?request={request}").json()
    assert (then["allowed"], then["user"], then["way_out"] is None) == (False, ann[0], False)
    other = new_user(cluster, "bob" + name, ["pull"], name + "/**")
    run(cluster, "request", "show", request, auth=other, code=1)


def test_pipelines_name_groups(cluster, name):
    """The members of the group can approve; `apply` warns only of groups that do not exist."""
    ann = new_user(cluster, "ann" + name, ["pull", "approve"], f"{name}-*/**")
    bob = new_user(cluster, "bob" + name, ["pull", "approve"], f"{name}-*/**")
    run(cluster, "group", "create", "in" + name, "--member", ann[0])
    cluster.push_image(1, f"{name}-dev/app", "1.0", name)
    document = {"pipeline": name, "groups": {"managers": ["group:in" + name]}, "stages": [
        {"name": "dev", "repos": name + "-dev/*", "write": "open"},
        {"name": "prod", "repos": name + "-prod/*", "write": "promotion-only", "from": "dev",
         "gates": [{"id": "4eyes", "type": "approvals", "rules": [{"group": "managers"}]}]}]}
    assert cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", document).status == 200
    asked = cluster.call(2, "/api/v1/promotions", "POST", {
        "pipeline": name, "to": "prod", "items": [{"repo": name + "-dev/app", "tag": "1.0"}]})
    assert asked.status == 202, asked
    path = f"/api/v1/promotions/{asked.json()['id']}/approvals"
    assert cluster.call(3, path, "POST", {"decision": "approve"}, auth=bob).status == 403
    assert cluster.call(3, path, "POST", {"decision": "approve"}, auth=ann).status == 200
    assert "promotions only" in run(cluster, "access", "why", ann[0], "push", name + "-prod/app", code=2)
    assert f"caisson promote {name}-dev/app:TAG --to prod" in run(
        cluster, "access", "why", "admin", "push", name + "-prod/app", code=2)


def test_explain_knows_other_rules_than_grants(cluster, name):
    dev = name + "-dev/app"
    first = cluster.push_image(1, dev, "1.0.0", name)
    document = {"pipeline": name, "stages": [
        {"name": "dev", "repos": name + "-dev/*", "write": "open"},
        {"name": "prod", "repos": name + "-prod/*", "write": "promotion-only", "from": "dev",
         "tags": {"version": "semver"}}]}
    assert cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", document).status == 200
    run(cluster, "promote", dev + ":1.0.0", "--to", "prod", "--pipeline", name)
    run(cluster, "access", "why", "admin", "promote", dev + ":1.0.0")
    assert ":TAG" in run(cluster, "access", "why", "admin", "promote", dev + ":", code=64)  # An unset variable.
    missing = run(cluster, "access", "why", "admin", "promote", dev + ":9.9", code=2)
    assert f"{dev} has no tag 9.9" in missing
    assert "no manifest" in run(cluster, "access", "why", "admin", "pull", f"{dev}@sha256:{'0' * 64}", code=2)
    run(cluster, "access", "why", "admin", "push", dev + ":9.9")  # This creates it.
    cluster.push_image(2, dev, "1.0.0", name + "2")
    assert "1.0.0" in run(cluster, "access", "why", "admin", "promote", dev + ":1.0.0", code=2)

    hold = cluster.call(2, "/api/v1/holds", "POST", {"pipeline": name, "reason": "audit week"})
    assert hold.status == 201, hold
    assert "audit week" in run(cluster, "access", "why", "admin", "promote", dev, code=2)
    cluster.call(2, f"/api/v1/holds/{hold.json()['id']}", "DELETE")
    run(cluster, "access", "why", "admin", "promote", dev)

    run(cluster, "access", "why", "admin", "delete", f"{dev}@{first}")
    run(cluster, "lease", "create", f"{dev}@{first}", "--holder", "cluster/a", "--for", "1h")
    assert "in use" in run(cluster, "access", "why", "admin", "delete", f"{dev}@{first}", code=2)

    quota = cluster.call(3, "/api/v1/quotas", "PUT", {"repositories": dev, "max_bytes": 1, "force": True})
    assert quota.status in (200, 201, 204), quota
    assert "quota" in run(cluster, "access", "why", "admin", "push", dev, code=2)
    cluster.call(3, f"/api/v1/quotas?repositories={dev}", "DELETE")


def test_long_lists_come_in_pages(cluster, name):
    """`caisson user list` requests one page after the other."""
    names = [f"{name}-{i}" for i in range(5)]
    for one in names:
        new_user(cluster, one, ["pull"], f"{name}/**")
        assert cluster.call(1, f"/api/v1/groups/{one}", "PUT", {"members": [one]}).status == 200
        assert cluster.call(1, f"/api/v1/robots/{one}r", "PUT", {"person": one, "bindings": []}).status == 201
    for kind, last in (("users", "r"), ("groups", ""), ("robots", "r")):
        whole = [one["name"] for one in cluster.call(2, f"/api/v1/{kind}").json()[kind]]
        paged, after = [], ""
        while after is not None:
            answer = cluster.call(3, f"/api/v1/{kind}?n=2&after={after}").json()
            assert len(answer[kind]) <= 2
            paged += [one["name"] for one in answer[kind]]
            after = answer.get("next")
        assert paged == whole == sorted(whole) and names[4] + last in whole
        assert cluster.call(1, f"/api/v1/{kind}?n=0").status == 400
        assert names[4] + last in run(cluster, kind.removesuffix("s"), "list")


def test_auditors_read_the_trail(cluster, name):
    ann = new_user(cluster, "ann" + name, ["pull"], "**")
    path = "/api/v1/audit/entries"
    assert cluster.call(1, path, auth=ann).status == 403
    run(cluster, "access", "grant", ann[0], "auditor:*")
    assert cluster.call(2, path, auth=ann).status == 403  # An administrator of repositories, not of the cluster.
    run(cluster, "access", "grant", ann[0], "auditor:**")
    assert cluster.call(2, path, auth=ann).status == 200


def test_robots_have_grants_and_groups(cluster, name):
    ann = new_user(cluster, "ann" + name, ["pull"], name + "/none")
    robot = "ci" + name
    key = run(cluster, "robot", "create", robot, "--person", ann[0], "--for", "1d", "--grant",
              f"pull:{name}/none").strip()
    cluster.push_image(1, name + "/app", "1.0", name)
    assert pull(cluster, 2, name + "/app", (robot, key)) == 403
    run(cluster, "access", "grant", robot, f"pull:{name}/app")
    assert pull(cluster, 3, name + "/app", (robot, key)) == 200
    run(cluster, "access", "revoke", robot, f"pull:{name}/app")
    run(cluster, "group", "create", "in" + name, "--member", robot, "--grant", f"pull:{name}/*")
    assert pull(cluster, 1, name + "/app", (robot, key)) == 200
    assert "of group in" + name in run(cluster, "access", "why", robot, "pull", name + "/app")
    run(cluster, "access", "deny", robot, f"pull:{name}/app")
    assert pull(cluster, 2, name + "/app", (robot, key)) == 403
    assert cluster.call(3, f"/api/v1/robots/{robot}").json()["deny"] == [
        {"repositories": name + "/app", "actions": ["pull"]}]
