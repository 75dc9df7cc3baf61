"""Login and rights count when the effect happens, and for the real effect."""
import concurrent.futures
import json
import uuid

import pytest

import caisson
import command
from accounts import KEYS, begin_session, grant, new_key, new_user
from api import basic, change
from connections import Client, on_peer_port


@pytest.fixture(name="name")
def _name():
    return "e" + uuid.uuid4().hex[:8]


def bearer(cluster, login, repository):
    answer = change(cluster, "GET", f"/token?scope=repository:{repository}:pull,push", auth=login)
    return {"Authorization": "Bearer " + answer.json()["token"]}


def key_of(cluster, login, **more):
    return login[0], new_key(cluster, login, "k", **more)["password"]


def admitted(cluster, node, target, body, headers):
    """Starts a PUT, and returns once the node has let it through and asks for the body."""
    client = Client(cluster, node)
    client.head("PUT", target, login=False, Expect="100-continue", Content_Length=len(body), **headers)
    assert client.interim() == b"HTTP/1.1 100 Continue\r\n\r\n"
    return client


def finish(client, body):
    with client:
        client.send(body)
        return client.answer()


# --- ways to log in, each with a way to end: (headers, end) ---------------------------------------


def removed_user(cluster, login):
    return basic(login), lambda: change(cluster, "DELETE", f"/api/v1/users/{login[0]}")


def user_made_again(cluster, login):
    def end():
        change(cluster, "DELETE", f"/api/v1/users/{login[0]}")
        new_user(cluster, login[0], ["pull", "push"], f"{login[0]}/**")
    return basic(login), end


def changed_password(cluster, login):
    return basic(login), lambda: change(cluster, "PUT", f"/api/v1/users/{login[0]}/password", {"password": "a new one"})


def revoked_key(cluster, login):
    return basic(key_of(cluster, login)), lambda: change(cluster, "DELETE", f"{KEYS}/{login[0]}@k")


def token_of_revoked_key(cluster, login):
    return (bearer(cluster, key_of(cluster, login), f"{login[0]}/app"),
            lambda: change(cluster, "DELETE", f"{KEYS}/{login[0]}@k"))


def ended_session(cluster, login):
    cookie, _ = begin_session(cluster, login)
    return cookie, lambda: change(cluster, "DELETE", "/api/v1/session", headers=cookie, auth=None)


def rotated_robot(cluster, login):
    robot = f"/api/v1/robots/{login[0]}-ci"
    made = change(cluster, "PUT", robot, {"person": login[0], "bindings": [
        {"actions": ["pull", "push"], "repositories": f"{login[0]}/**"}]}).json()
    return basic((made["name"], made["key"])), lambda: change(cluster, "POST", robot + "/keys", {"overlap": "0"})


def lost_grant(cluster, login):
    return basic(login), lambda: grant(cluster, login[0], "revoke", ["pull", "push"], f"{login[0]}/**")


def lost_group(cluster, login):
    group = f"/api/v1/groups/{login[0]}-team"
    change(cluster, "PUT", group, {"members": [login[0]], "bindings": [
        {"actions": ["pull", "push"], "repositories": f"{login[0]}/**"}]})
    grant(cluster, login[0], "revoke", ["pull", "push"], f"{login[0]}/**")
    return basic(login), lambda: change(cluster, "PUT", group, {"members": []})


WAYS = {removed_user: 401, user_made_again: 401, changed_password: 401, revoked_key: 401, token_of_revoked_key: 401,
        ended_session: 401, rotated_robot: 401, lost_grant: 403, lost_group: 403}


@pytest.mark.parametrize("way, end_state", [
    (removed_user, "cancelled"), (lost_group, "cancelled"), (changed_password, "committed"),
    (ended_session, "committed"), (rotated_robot, "committed")])
def test_an_open_promotion_needs_the_account_and_its_right(cluster, name, way, end_state):
    gate = {"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": cluster.admin[0]}]}
    change(cluster, "PUT", f"/api/v1/pipelines/{name}", {"stages": [
        {"name": "dev", "repos": f"{name}/dev/*", "write": "open"},
        {"name": "prod", "repos": f"{name}/prod/*", "write": "promotion-only", "from": "dev", "gates": [gate]}]})
    digest = cluster.push_image(1, f"{name}/dev/app", "1", name)
    headers, end = way(cluster, new_user(cluster, name, ["pull", "push"], f"{name}/**"))
    request = {"pipeline": name, "to": "prod", "wait": 0, "items": [{"repo": f"{name}/dev/app", "tag": "1"}]}
    promotion = change(cluster, "POST", "/api/v1/promotions", request, node=2, headers=headers, auth=None).json()["id"]
    end()
    change(cluster, "POST", "/api/v1/statuses", {"digest": digest, "context": "e2e", "state": "success"})
    ended = change(cluster, "GET", f"/api/v1/promotions/{promotion}?wait=30").json()
    assert ended["state"] == end_state, ended
    if end_state == "cancelled":
        assert ended["code"] == "REQUESTER_NOT_ELIGIBLE"
        assert "can request the promotion again" in command.run(cluster, "why", promotion, code=2)
        assert cluster.call(1, f"/v2/{name}/prod/app/manifests/1").status == 404
        assert change(cluster, "POST", "/api/v1/promotions", {**request, "wait": 30}).json()["state"] == "committed"


@pytest.mark.parametrize("way", WAYS)
def test_what_is_under_way_ends_with_the_login(cluster, name, way):
    """A manifest, an upload that another node forwards, and a stream."""
    repository, data = f"{name}/app", name.encode()
    cluster.push_image(1, repository, "old", name)
    manifest = cluster.image(name)[2]
    headers, end = way(cluster, new_user(cluster, name, ["pull", "push"], f"{name}/**"))
    upload = change(cluster, "POST", f"/v2/{repository}/blobs/uploads/", b"", headers=headers,
                    auth=None).headers["Location"]
    tag = admitted(cluster, 2, f"/v2/{repository}/manifests/new", manifest,
                   {**headers, "Content_Type": caisson.MANIFEST})
    blob = admitted(cluster, 3, f"{upload}?digest={caisson.digest_of(data)}", data, headers)
    with Client(cluster, 2) as stream:
        if way is not token_of_revoked_key:  # Tokens are for /v2/ only.
            stream.head("GET", f"/api/v1/events?repository={repository}", login=False, **headers)
            assert stream.interim().startswith(b"HTTP/1.1 200")
        end()
        assert finish(tag, manifest).status == WAYS[way]
        assert finish(blob, data).status == WAYS[way]
        assert cluster.call(1, f"/v2/{repository}/tags/list").json()["tags"] == ["old"]
        assert cluster.call(1, f"/v2/{repository}/blobs/{caisson.digest_of(data)}").status == 404
        change(cluster, "DELETE", f"/v2/{repository}/manifests/old")
        events = b""
        while way is not token_of_revoked_key and b"event: end" not in events:
            piece = stream.sock.recv(4096)
            events += piece
            assert piece and b'"tags"' not in events, events


def test_a_login_that_ends_while_its_request_is_forwarded_gets_401(cluster, name):
    new_user(cluster, name, ["pull", "push"], f"{name}/**")
    upload = change(cluster, "POST", f"/v2/{name}/app/blobs/uploads/", b"").headers["Location"]
    forwarded = (f"PATCH {upload} HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX-Caisson-Actor: {name}\r\n"
                 "Content-Length: 0\r\n\r\n").encode()
    grant(cluster, name, "revoke", ["pull", "push"], f"{name}/**")
    assert on_peer_port(cluster, 1, forwarded, member=3).startswith(b"HTTP/1.1 403")
    change(cluster, "DELETE", f"/api/v1/users/{name}")
    answer = on_peer_port(cluster, 1, forwarded, member=3)
    assert answer.startswith(b"HTTP/1.1 401") and b"the account was removed" in answer, answer


def test_other_changes_fail_no_push(cluster, name):
    repository = f"{name}/app"
    cluster.push_image(1, repository, "old", name)
    manifest = cluster.image(name)[2]
    login = new_user(cluster, name, ["pull", "push"], f"{name}/**", "elsewhere/**")
    held = admitted(cluster, 2, f"/v2/{repository}/manifests/new", manifest,
                    {**basic(login), "Content_Type": caisson.MANIFEST})
    grant(cluster, name, "revoke", ["pull", "push"], "elsewhere/**")
    grant(cluster, name, "deny", ["delete"], f"{name}/**")
    assert finish(held, manifest).status == 201


@pytest.mark.slow
def test_a_node_that_is_behind_uses_no_old_right(cluster, name):
    """The route takes any right to push; only the handler knows that this push moves a tag."""
    repository = f"{name}/app"
    old = cluster.push_image(1, repository, "1", name)
    cluster.push_image(1, repository, "2", name + "2")
    manifest = cluster.image(name + "2")[2]
    login = new_user(cluster, name, ["pull", "push"], f"{name}/**")
    behind = next(node for node in (1, 2, 3) if node != cluster.leader())
    held = admitted(cluster, behind, f"/v2/{repository}/manifests/1", manifest,
                    {**basic(login), "Content_Type": caisson.MANIFEST})
    reader = Client(cluster, behind)
    reader.head("GET", "/v2/", login=False, **basic(login))
    assert reader.answer("GET").status == 200
    other = behind % 3 + 1
    cluster.pause(behind)
    try:
        change(cluster, "POST", f"/api/v1/access/subjects/{name}",
               {"deny": [{"actions": ["retag", "pull"], "repositories": f"{name}/**"}]}, node=other)
        held.send(manifest)
        reader.head("HEAD", f"/v2/{repository}/manifests/2", login=False, **basic(login))
    finally:
        cluster.resume(behind)
    with held, reader:
        assert held.answer().status == 403
        assert reader.answer("HEAD").status == 403
    assert cluster.call(other, f"/v2/{repository}/manifests/1", "HEAD").headers["Docker-Content-Digest"] == old


def test_a_removed_administrator_makes_no_new_one(cluster, name):
    body = json.dumps({"password": "a way back in", "bindings": [{"actions": ["admin"], "repositories": "**"}]})
    held = admitted(cluster, 2, f"/api/v1/users/{name}-back", body, basic(new_user(cluster, name, ["admin"], "**")))
    change(cluster, "DELETE", f"/api/v1/users/{name}")
    assert finish(held, body.encode()).status == 401
    assert cluster.call(1, f"/api/v1/users/{name}-back").status == 404


# --- the real effect ------------------------------------------------------------------------------


def test_a_label_removes_no_existing_tag_without_the_right(cluster, name):
    repository = f"{name}/app"
    change(cluster, "PUT", f"/api/v1/retention/{name}", {"repositories": [repository], "keep": {"newest": 9}})
    for tag in ("moved", "deletable"):
        cluster.push_image(1, repository, tag, name)
    manifest = json.dumps({**json.loads(cluster.image(name)[2]), "annotations": {"quay.expires-after": "1h"}}).encode()
    kind = {"Content-Type": caisson.MANIFEST}
    developer = new_user(cluster, name, ["pull", "add", "retag"], f"{name}/**")
    cleaner = new_user(cluster, name + "-all", ["pull", "add", "retag", "delete"], f"{name}/**")
    path = f"/v2/{repository}/manifests/"
    change(cluster, "PUT", f"{path}{caisson.digest_of(manifest)}?tag=moved&tag=new", manifest, headers=kind,
           auth=developer)
    change(cluster, "PUT", path + "moved", manifest, headers=kind, auth=developer)
    change(cluster, "PUT", path + "deletable", manifest, headers={**kind, **bearer(cluster, cleaner, repository)},
           auth=None)
    ends = cluster.call(1, f"/api/v1/tag-ends?repository={repository}").json()["ends"]
    assert [end["tag"] for end in ends] == ["new", "deletable"]
    change(cluster, "DELETE", f"/api/v1/retention/{name}")


def test_a_token_does_no_more_than_its_key(cluster, name):
    repository = f"{name}/app"
    cluster.push_image(1, repository, "1", name)
    cluster.push_image(1, repository, "2", name + "2")
    key = key_of(cluster, new_user(cluster, name, ["pull", "push"], f"{name}/**"),
                 limits=[{"repositories": repository, "actions": ["pull", "add"]}])
    headers = {**bearer(cluster, key, repository), "Content-Type": caisson.MANIFEST}
    manifest = cluster.image(name + "2")[2]
    assert [cluster.call(2, f"/v2/{repository}/manifests/{tag}", "PUT", manifest, headers, None).status
            for tag in ("3", "1")] == [201, 403]


# --- several administrators -----------------------------------------------------------------------


def at_once(cluster, calls):
    with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
        for done in [pool.submit(change, cluster, *call, node=i % 3 + 1) for i, call in enumerate(calls)]:
            done.result()


def test_changes_at_the_same_moment_all_count(cluster, name):
    teams = [f"{name}-{i}" for i in range(10)]
    at_once(cluster, [("PUT", f"/api/v1/groups/{team}", {}) for team in teams])
    group, user = f"/api/v1/groups/{name}", f"/api/v1/users/{name}"
    new_user(cluster, name, ["pull"], "a/**")
    change(cluster, "PUT", group, {"members": [name]})
    at_once(cluster, [("PUT", group, {"add_members": [f"group:{team}"]}) for team in teams]
            + [("PUT", group, {"remove_members": [name]})])
    assert cluster.call(1, group).json()["members"] == [f"group:{team}" for team in teams]
    command.run(cluster, "group", "update", name, "--add-member", name, "--remove-member", f"group:{teams[0]}")
    assert cluster.call(1, group).json()["members"] == [name] + [f"group:{team}" for team in teams[1:]]
    assert cluster.call(1, group, "PUT", {"members": [], "add_members": [name]}).status == 400
    for typed, words in (((name, "--remove-member", name + "x"), "not a direct member"),
                         ((name + "x", "--remove-member", name), "there is no group")):
        assert words in command.run(cluster, "group", "update", *typed, code=1)
    assert cluster.call(1, group + "x").status == 404

    at_once(cluster, [("PUT", user + "/password", {"password": "a new password"})]
            + [("POST", f"/api/v1/access/subjects/{name}", {"grant": [{"actions": ["pull"], "repositories": team}]})
               for team in teams])
    assert len(cluster.call(1, user).json()["bindings"]) == 1 + len(teams)
    assert cluster.call(1, "/v2/", auth=(name, "a new password")).status == 200


def test_a_robot_without_its_person_is_shown(cluster, name):
    new_user(cluster, name, ["pull"], "a/**")
    robot = f"/api/v1/robots/{name}-ci"
    change(cluster, "PUT", robot, {"person": name})
    assert "person_removed" not in cluster.call(1, robot).json()
    change(cluster, "DELETE", f"/api/v1/users/{name}")
    new_user(cluster, name, ["pull"], "a/**")  # Somebody else.
    assert cluster.call(1, robot).json()["person_removed"]
    for kind in ("robot", "user"):
        assert f"{name} (removed)" in command.run(cluster, kind, "list")
    assert "whose responsible user was removed" in command.run(cluster, "doctor", code=1)
    command.run(cluster, "user", "update", f"{name}-ci", "--person", cluster.admin[0])
    assert "person_removed" not in cluster.call(1, robot).json()


def test_the_audit_trail_has_what_comes_back_leaves_and_enters(cluster, name, tmp_path):
    repository, file = f"{name}/app", str(tmp_path / "images.tar")
    digest = cluster.push_image(1, repository, "1", name)
    login = new_user(cluster, name, ["pull", "push"], f"{name}/**")
    change(cluster, "DELETE", f"/v2/{repository}/manifests/1")
    for arguments in (["tag", "restore", f"{repository}:1"], ["tag", "expire", f"{repository}:1", "--for", "1h"],
                      ["tag", "expire", f"{repository}:1", "--never"],
                      ["image", "export", f"{repository}:1", "--to", file],
                      ["image", "import", file, "--into", name], ["image", "import", file, "--into", name]):
        command.run(cluster, *arguments, auth=login)
    entries = json.loads(command.run(cluster, "audit", "list", "-o", "json", "--actor", name))["entries"]
    assert [(entry["action"], entry["object"]) for entry in entries] == [
        ("manifest.restored", f"{repository}:1"), ("tag-end.set", f"{repository}:1"),
        ("tag-end.removed", f"{repository}:1"), ("images.exported", repository), ("images.imported", file)]
    assert entries[3]["after"] == {"images": [f"{repository}:1@{digest}"]}
    assert entries[4]["after"] == {"repositories": [f"{name}/{repository}"]}
    note = {"kind": "import", "source": "x", "repositories": ["of/others"]}
    assert cluster.call(1, "/api/v1/transfers", "POST", note, auth=login).status == 403
    for wrong in ({"kind": "export"}, {"source": ""}, {"repositories": []}, {"repositories": [repository, 1]}):
        assert cluster.call(1, "/api/v1/transfers", "POST", {**note, **wrong}).status == 400, wrong
