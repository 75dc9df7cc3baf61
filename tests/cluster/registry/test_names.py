"""Names that stand for other repositories: aliases, names in virtual repositories, and those of remotes. A node that
is behind answers by the newest names, and a refusal repeats only the name that the caller used."""
import base64
import http.client
import json
import threading
import urllib.parse

import pytest

import caisson
import command
from accounts import new_user
from caisson import Cluster
from pipelines import new_pipeline
from upstream import Upstream


@pytest.fixture(scope="module")
def nodes(binary):
    assert binary
    cluster = Cluster(extra="remote_networks: [127.0.0.1]\n")
    yield cluster
    cluster.close()


@pytest.fixture(scope="module")
def registry():
    with Upstream() as upstream:
        yield upstream


def expect(answer, status):
    assert answer.status == status, answer
    return answer


def rename(cluster, old, new, node=1):
    expect(cluster.call(node, "/api/v1/renames", "POST", {"from": old, "to": new, "alias_for": "1d"}), 200)


def put_virtual(cluster, name, node=1, **settings):
    expect(cluster.call(node, f"/api/v1/virtuals/{name}", "PUT", settings), 200)


def connect(cluster, node):
    """A connection on which the login is known, so that nothing delays the next request."""
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(cluster.url(node)).netloc, timeout=60)
    send(cluster, connection, "GET", "/v2/")
    assert receive(connection).status == 200
    return connection


def login(cluster):
    return "Basic " + base64.b64encode(":".join(cluster.admin).encode()).decode()


def send(cluster, connection, method, path, body=None):
    is_json = isinstance(body, dict)
    connection.request(method, path, json.dumps(body) if is_json else body,
                       {"Authorization": login(cluster),
                        "Content-Type": "application/json" if is_json else caisson.MANIFEST})


def receive(connection):
    answer = connection.getresponse()
    return caisson.Answer(answer.status, answer.headers, answer.read())


def ask_behind(cluster, change, requests):
    """The answers of a follower to requests that reach it after change(leader), and before it has heard of that."""
    leader = cluster.leader()
    behind = leader % 3 + 1
    connections = {key: connect(cluster, behind) for key in requests}
    cluster.pause(behind)
    try:
        change(leader)
        for key, request in requests.items():
            send(cluster, connections[key], *request)
    finally:
        cluster.resume(behind)
    answers = {key: receive(connection) for key, connection in connections.items()}
    for connection in connections.values():
        connection.close()
    return answers


def scopes_of(answer):
    claims = answer.json()["token"].split(".")[1]
    return {one["name"]: one["actions"] for one in json.loads(base64.urlsafe_b64decode(claims + "=="))["access"]}


@pytest.mark.slow
def test_a_node_that_is_behind_answers_by_the_newest_names(nodes, registry):
    registry.push("acme/tool", "1", [b"of the other registry"])
    expect(nodes.call(1, "/api/v1/remotes/far", "PUT", {"upstream": registry.url}), 200)
    put_virtual(nodes, "both", members=["vendor", "own", "far"])
    nodes.push_image(1, "vendor/acme/web", "1", "of the vendor")
    own = nodes.push_image(1, "own/acme/web", "1", "our own")
    moved = nodes.push_image(1, "team/before", "1", "moved")
    expect(nodes.put_manifest(1, "team/before", "spare", nodes.image("moved")[2]), 201)
    layer = caisson.digest_of(nodes.image("moved")[1])
    for node in (1, 2, 3):
        expect(nodes.call(node, "/v2/both/acme/tool/manifests/1"), 200)

    def change(leader):
        put_virtual(nodes, "both", leader, members=["vendor", "own", "far"], claims={"own": ["acme/*"]})
        rename(nodes, "team/before", "team/after", leader)
        put_virtual(nodes, "late", leader, members=["team"])
        expect(nodes.call(leader, "/api/v1/remotes/later", "PUT", {"upstream": registry.url}), 200)

    answers = ask_behind(nodes, change, {
        "claimed": ("GET", "/v2/both/acme/web/manifests/1"),
        "claimed from a remote": ("GET", "/v2/both/acme/tool/manifests/1"),
        "token": ("GET", "/token?scope=repository:both/acme/web:pull"),
        "renamed": ("GET", "/v2/team/before/manifests/1"),
        "tags": ("GET", "/v2/team/before/tags/list"),
        "view": ("GET", f"/api/v1/repositories/team/before/images/{moved}"),
        "manifest": ("GET", f"/v2/late/after/manifests/{moved}"),
        "blob": ("GET", f"/v2/late/after/blobs/{layer}"),
        "remote": ("GET", "/v2/later/acme/tool/manifests/1"),
        "mount": ("POST", f"/v2/team/third/blobs/uploads/?mount={layer}&from=late/after"),
        "delete": ("DELETE", "/v2/team/before/manifests/spare"),
        "lease": ("PUT", "/api/v1/leases", {"repository": "team/before", "digest": moved, "holder": "pod",
                                            "for": "1h"}),
        "end": ("PUT", "/api/v1/tag-ends", {"repository": "late/after", "tag": "1", "in": "14d"}),
        "proof": ("POST", "/api/v1/proofs", {"repository": "team/before", "tag": "1"}),
        "export": ("POST", "/api/v1/exports", {"images": [{"repository": "team/before", "digest": moved}]})})
    others = {"claimed from a remote": 404, "mount": 201, "delete": 202, "proof": 202}
    assert {key: answer.status for key, answer in answers.items()} == {key: others.get(key, 200) for key in answers}
    assert answers["claimed"].headers["Docker-Content-Digest"] == own
    assert scopes_of(answers["token"]) == {"own/acme/web": ["pull"]}
    assert answers["lease"].json()["repository"] == "team/after"


@pytest.mark.slow
def test_a_node_that_is_behind_refuses_no_write_by_a_rule_that_has_ended(nodes):
    nodes.push_image(1, "thawed/web", "old", "thawed")
    _, layer, manifest = nodes.image("thawed")
    spare = nodes.push_blob(1, "thawed/web", b"spare")
    pipeline = new_pipeline(nodes)
    command.run(nodes, "read-only", "create", "thawed/**", "--reason", "maintenance")
    nodes.wait_same_state()

    def change(leader):
        expect(nodes.call(leader, "/api/v1/read-only?repositories=thawed/**", "DELETE"), 204)
        expect(nodes.call(leader, f"/api/v1/pipelines/{pipeline}", "DELETE"), 204)

    answers = ask_behind(nodes, change, {
        "upload": ("POST", "/v2/thawed/web/blobs/uploads/"),
        "manifest": ("PUT", "/v2/thawed/web/manifests/new", manifest),
        "delete a tag": ("DELETE", "/v2/thawed/web/manifests/old"),
        "delete a blob": ("DELETE", f"/v2/thawed/web/blobs/{spare}"),
        "former stage": ("POST", f"/v2/prod/{pipeline}/web/blobs/uploads/?digest={caisson.digest_of(layer)}", layer)})
    assert {key: answer.status for key, answer in answers.items()} == {
        "upload": 202, "manifest": 201, "delete a tag": 202, "delete a blob": 202, "former stage": 201}


def test_no_pull_fails_during_renames(nodes):
    digest = nodes.push_image(1, "moving/n0", "1", "moving")
    statuses, is_over = set(), threading.Event()

    def pull(node):
        while not is_over.is_set():
            for path in ("manifests/1", f"manifests/{digest}", "tags/list"):
                statuses.add(nodes.call(node, f"/v2/moving/n0/{path}").status)

    threads = [threading.Thread(target=pull, args=(node,)) for node in (1, 2, 3)]
    for thread in threads:
        thread.start()
    try:
        for number in range(20):
            rename(nodes, f"moving/n{number}", f"moving/n{number + 1}")
    finally:
        is_over.set()
        for thread in threads:
            thread.join()
    assert statuses == {200}


def test_an_upload_goes_on_after_a_rename(nodes):
    nodes.push_image(1, "upload/old", "1", "upload")
    place = expect(nodes.call(1, "/v2/upload/old/blobs/uploads/", "POST"), 202).headers["Location"]
    expect(nodes.call(1, place, "PATCH", b"first "), 202)
    rename(nodes, "upload/old", "upload/new")
    assert expect(nodes.call(2, place), 204).headers["Range"] == "0-5"
    digest = caisson.digest_of(b"first second")
    expect(nodes.call(3, f"{place}?digest={digest}", "PUT", b"second"), 201)
    assert nodes.call(1, f"/v2/upload/new/blobs/{digest}").body == b"first second"


def test_a_slow_push_does_not_reach_the_former_owner(nodes):
    put_virtual(nodes, "slow", members=["first", "second"], push="first")
    nodes.push_image(1, "slow/web", "1", "slow")
    manifest = nodes.image("slow")[2]
    connection = connect(nodes, 1)
    connection.putrequest("PUT", "/v2/slow/web/manifests/2")
    for header in {"Authorization": login(nodes), "Content-Type": caisson.MANIFEST, "Expect": "100-continue",
                   "Content-Length": str(len(manifest))}.items():
        connection.putheader(*header)
    connection.endheaders()
    assert connection.sock.recv(100).startswith(b"HTTP/1.1 100 ")
    put_virtual(nodes, "slow", members=["first", "second"], push="second", claims={"second": ["web"]})
    connection.send(manifest)
    assert "slow/web was just assigned to another repository" in expect(receive(connection), 503).error()[1]
    connection.close()
    assert nodes.call(1, "/v2/first/web/tags/list").json()["tags"] == ["1"]


def test_promote_finds_the_pipeline_by_an_old_name(nodes):
    name = new_pipeline(nodes, [])
    digest = nodes.push_image(1, "nowhere/web", "1.0", name)
    rename(nodes, "nowhere/web", f"dev/{name}/web")
    command.run(nodes, "promote", "nowhere/web:1.0", "--to", "test")
    assert nodes.call(1, f"/v2/test/{name}/web/manifests/1.0").headers["Docker-Content-Digest"] == digest
    assert len(nodes.call(1, "/api/v1/promotions?repository=nowhere/web").json()["promotions"]) == 1


def test_a_refusal_repeats_only_the_name_that_was_used(nodes):
    low = new_user(nodes, "low", ["pull", "push"], "mine/**")
    digest = nodes.push_image(1, "known/name", "1", "renamed")
    rename(nodes, "known/name", "hidden/takeover")
    nodes.push_image(1, "hidden/web", "1", "member")
    put_virtual(nodes, "every", members=["mine", "hidden"], push="mine")
    for name in ("known/name", "every/web"):
        image = {"repository": name, "digest": digest}
        requests = [(f"/v2/{name}/tags/list",), (f"/v2/{name}/blobs/uploads/", "POST"),
                    (f"/v2/{name}/manifests/1", "DELETE"), (f"/api/v1/repositories/{name}/tags",),
                    (f"/api/v1/deleted?repository={name}",), (f"/api/v1/untagged?repository={name}",),
                    (f"/api/v1/retention-why?repository={name}&tag=1",), ("/api/v1/undelete", "POST", image),
                    ("/api/v1/leases", "PUT", {**image, "holder": "pod"}),
                    ("/api/v1/exports", "POST", {"images": [image]}),
                    (f"/api/v1/tag-ends?repository={name}&tag=1", "DELETE"),
                    ("/api/v1/promotions", "POST",
                     {"pipeline": "any", "to": "prod", "items": [{"repo": name, "tag": "1"}]})]
        for request in requests:
            for auth in (low, None):
                answer = nodes.call(1, *request, auth=auth)
                assert answer.status in (401, 403, 404) and b"hidden" not in answer.body, (request, answer)
        refusal = nodes.call(1, f"/v2/{name}/blobs/uploads/", "POST", auth=low).headers["X-Request-Id"]
        for path in (f"/helm/{name}/index.yaml", f"/api/v1/access/explain?action=pull&repository={name}",
                     f"/api/v1/access/explain?request={refusal}"):
            answer = expect(nodes.call(1, path, auth=low), 200)
            assert "hidden" not in f"{answer.body} {answer.headers}", (path, answer)
        assert b"hidden/" in nodes.call(1, f"/api/v1/access/explain?request={refusal}").body, "for administrators"
        assert scopes_of(nodes.call(1, f"/token?scope=repository:{name}:pull", auth=low)) == {name: []}
    assert nodes.call(1, "/api/v1/deleted?repository=every/web", auth=low).status == 404, "as under /v2"
    taken = expect(nodes.call(1, "/v2/mine/web/blobs/uploads/", "POST", auth=low), 403)
    assert b"is taken" in taken.body and b"hidden" not in taken.body


def test_settings_refuse_patterns_that_match_only_other_names(nodes, registry):
    expect(nodes.call(1, "/api/v1/remotes/short", "PUT", {"upstream": registry.url, "preset": "docker-hub"}), 200)
    put_virtual(nodes, "every", members=["own"])
    nodes.push_image(1, "own/before", "1", "before")
    rename(nodes, "own/before", "own/after")
    for glob, remedy in (("every/**", "its members"), ("every/web", "its members"), ("own/before", "the new name"),
                         ("short/nginx", "write short/library/nginx"), ("short/*", "write short/library/*")):
        grants = [{"repositories": glob, "actions": ["pull"]}]
        for method, path, body in (
                ("PUT", "quotas", {"repositories": glob, "max_tags": 5}),
                ("PUT", "gc/settings", {"repositories": glob, "untagged": "9d"}),
                ("PUT", "read-only", {"repositories": glob}),
                ("POST", "holds", {"repositories": glob, "reason": "a test"}),
                ("PUT", "retention/other", {"repositories": ["own/**", glob], "keep": {"newest": 5}}),
                ("PUT", "pipelines/other", {"stages": [{"name": "dev", "repos": glob, "write": "open"}]}),
                ("PUT", "groups/other", {"members": [], "deny": grants}),
                ("POST", "access/subjects/anonymous", {"deny": grants}),
                ("POST", "config", {"settings": {"quotas": [{"repositories": glob, "max_tags": 5}]},
                                    "revision": nodes.call(1, "/api/v1/config").json()["revision"]})):
            message = expect(nodes.call(1, f"/api/v1/{path}", method, body), 400).error()[1]
            assert remedy in message and "own/after" not in message, (path, message)
        both = grants + [{"repositories": f"{first}/**", "actions": ["pull"]} for first in ("own", "short")]
        assert nodes.call(1, "/api/v1/groups/both", "PUT", {"members": [], "deny": both}).status in (200, 201)
        assert remedy in command.run(nodes, "group", "create", "lax", "--grant", f"pull:{glob}")
        expect(nodes.call(1, "/api/v1/groups/lax", "DELETE"), 204)
    assert "its members" in expect(nodes.call(1, "/api/v1/usage?repositories=every/**"), 400).error()[1]
    rule = {"repositories": ["own/**", "short/**"], "keep": {"newest": 5}}
    assert "the remote's `keep`" in expect(nodes.call(1, "/api/v1/retention/other", "PUT", rule), 400).error()[1]
    for glob in ("short/**", "short/library/*", "own/after", "own/b*"):
        expect(nodes.call(1, "/api/v1/quotas", "PUT", {"repositories": glob, "max_tags": 500}), 200)


def test_allow_and_deny_take_short_names(nodes, registry):
    for name in ("library/nginx", "library/redis", "library/node", "other/nginx"):
        registry.push(name, "1")
    expect(nodes.call(1, "/api/v1/remotes/some", "PUT", {
        "upstream": registry.url, "preset": "docker-hub", "allow": ["n*", "other/**"], "deny": ["nginx"]}), 200)
    for name, status in (("nginx", 403), ("library/nginx", 403), ("redis", 403), ("node", 200), ("other/nginx", 200)):
        expect(nodes.call(1, f"/v2/some/{name}/manifests/1"), status)


def test_a_remote_of_one_project_mirrors_only_that_part_of_its_host(nodes):
    with Upstream() as other:
        ours, host = other.push("acme/tools/cli", "1", [b"ours"]), other.url.removeprefix("http://")
        other.push("tools/cli", "1", [b"theirs"])
        expect(nodes.call(1, "/api/v1/remotes/project", "PUT", {"upstream": f"{other.url}/acme"}), 200)
        command.run(nodes, "access", "grant", "anonymous", "pull:project/**")
        answer = expect(nodes.call(1, f"/mirror/v2/acme/tools/cli/manifests/1?ns={host}"), 200)
        assert answer.headers["Docker-Content-Digest"] == ours
        for name in ("tools/cli", "acme", "acmetools/cli"):
            expect(nodes.call(1, f"/mirror/v2/{name}/manifests/1?ns={host}"), 404)
        command.run(nodes, "access", "revoke", "anonymous", "pull:project/**")
        assert f'location = "{host}/acme"' in command.run(nodes, "remote", "client-config", "podman")
        assert f'[registry."{host}' not in command.run(nodes, "remote", "client-config", "buildkit")


@pytest.mark.slow
def test_without_a_majority_content_is_served_under_every_name(nodes, registry, request):
    registry.push("acme/cached", "1", [b"cached"])
    expect(nodes.call(1, "/api/v1/remotes/near", "PUT", {"upstream": registry.url}), 200)
    digest = nodes.push_image(1, "alone/old", "1", "alone")
    rename(nodes, "alone/old", "alone/new")
    put_virtual(nodes, "lone", members=["alone"])
    layer = caisson.digest_of(nodes.image("alone")[1])
    for path in ("/v2/near/acme/cached/manifests/1", "/token?scope=repository:lone/new:pull"):
        expect(nodes.call(1, path), 200)
    request.addfinalizer(nodes.start)  # The other tests of this file need a majority.
    nodes.kill(2)
    nodes.kill(3)
    for name in ("alone/old", "lone/new"):
        for path in (f"manifests/{digest}", f"blobs/{layer}", "manifests/1?consistency=stale"):
            assert nodes.call(1, f"/v2/{name}/{path}").status == 200, (name, path)
    expect(nodes.call(1, "/v2/near/acme/cached/manifests/1"), 200)
    expect(nodes.call(1, "/token?scope=repository:lone/new:pull"), 200)
    expect(nodes.call(1, "/v2/lone/new/manifests/1"), 503)
    expect(nodes.call(1, "/mirror/unheard-of/v2/acme/cached/manifests/1"), 503)
