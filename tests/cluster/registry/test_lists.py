"""Lists and views for people: the answering node searches, filters and pages them."""
import base64
import http.client
import json
import urllib.parse
import uuid

import pytest

import caisson
from accounts import new_user
from api import API, get_json, next_event, pages, put_json
from pipelines import ask, new_pipeline

REVISION = "org.opencontainers.image.revision"


def push_built(cluster, node, repository, tag, settings, steps, commit):
    """Pushes an image whose config records how it was built, with a layer for each step."""
    layers = [(tag + step).encode() if step.startswith("own") else step.encode() for step in steps]
    config = json.dumps({
        "architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": []},
        "config": {**settings, "Labels": {REVISION: commit}},
        "history": [{"created_by": "ENV A=B", "empty_layer": True}] +
                   [{"created_by": f"RUN {step}"} for step in steps]}).encode()
    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST,
        "config": {"mediaType": caisson.CONFIG, "size": len(config),
                   "digest": cluster.push_blob(node, repository, config)},
        "layers": [{"mediaType": caisson.LAYER, "size": len(layer),
                    "digest": cluster.push_blob(node, repository, layer)} for layer in layers]}).encode()
    assert cluster.put_manifest(node, repository, tag, manifest).status == 201
    return caisson.digest_of(manifest)


@pytest.fixture(name="name")
def fixture_name():
    return "l" + uuid.uuid4().hex[:8]


# --- promotions ------------------------------------------------------------------------------------

@pytest.fixture(name="shop")
def fixture_shop(cluster):
    """A pipeline with two images in dev and test, one of which waits for prod: (pipeline, promotion)."""
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    cluster.push_image(1, f"dev/{name}/api", "0.9", name + "api")
    cluster.push_image(2, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 3, name, "dev", "test", "1.0").status == 200
    waiting = ask(cluster, 1, name, "test", "prod", "1.0", wait=0)
    assert waiting.status == 202, waiting
    return name, waiting.json()["id"]


def test_the_board_shows_what_is_where_and_what_wants_to_come_in(cluster, shop):
    name, promotion = shop
    approver = new_user(cluster, "ann" + name, ["pull", "approve"], f"*/{name}/*")
    for node in (1, 2, 3):
        board = get_json(cluster, node, f"board?pipeline={name}", approver)
        assert [stage["name"] for stage in board["stages"]] == ["dev", "test", "prod"]
        assert [image["name"] for image in board["images"]] == ["api", "web"]
        assert [image["name"] for image in board["moving"]] == ["web"]
        dev, test, prod = board["images"][1]["cells"]
        assert dev["newest"]["tag"] == test["newest"]["tag"] == "1.0"
        assert dev["newest"]["digest"] == test["newest"]["digest"]
        assert prod["repository"] == f"prod/{name}/web" and prod["newest"] is None
        (coming,) = prod["promotions"]
        assert (coming["id"], coming["tag"], coming["waits_for_you"]) == (promotion, "1.0", True)
        assert (coming["state"], coming["short"]) == ("awaiting_approval", "0 of 1 approval")
        assert board["images"][0]["cells"][1:] == [None, None]
        assert not dev["may_promote"] and not test["may_promote"]
    dev = get_json(cluster, 1, f"board?pipeline={name}")["images"][1]["cells"][0]
    assert dev["may_promote"], "an administrator may everything"
    assert pages(cluster, f"board?pipeline={name}&n=1", "images", approver) == board["images"]
    found = get_json(cluster, 1, f"board?pipeline={name}&q=API", approver)
    assert [image["name"] for image in found["images"]] == ["api"] and found["moving"] == []
    held = put_json(cluster, 1, f"{API}/holds", {"pipeline": name, "stage": "prod", "reason": "x"}, "POST")
    stages = get_json(cluster, 2, f"board?pipeline={name}")["stages"]
    assert [len(stage["freezes"]) for stage in stages] == [0, 0, 1]
    assert cluster.call(3, f"{API}/holds/{held.json()['id']}", "DELETE").status == 204


@pytest.mark.parametrize("promoted, pushed, change", [
    ("1.0.0", None, None), ("1.9.0", "1.10.0", "upgrade"), ("1.9.0", "1.8.1", "downgrade"),
    ("2.0.0-rc.1", "2.0.0-rc.2", "upgrade"), ("2.0.0-rc.2", "2.0.0-rc.1", "downgrade"),
    ("main-3fa9c1e", "main-0b2c4d6", "upgrade")])
def test_the_board_and_the_diff_agree_on_what_is_behind(cluster, promoted, pushed, change):
    name = new_pipeline(cluster)
    cluster.push_image(1, f"dev/{name}/web", promoted, name)
    assert ask(cluster, 1, name, "dev", "test", promoted).status == 200
    if pushed:
        cluster.push_image(1, f"dev/{name}/web", pushed, name + pushed)
        caisson.expect(cluster.call(1, f"/v2/dev/{name}/web/manifests/{promoted}", "DELETE"), 202)
    rows = get_json(cluster, 1, f"environments/test/changes?pipeline={name}&from=dev")["services"]
    assert [row["change"] for row in rows] == [change] * bool(change)
    dev, test, _ = get_json(cluster, 1, f"board?pipeline={name}")["images"][0]["cells"]
    assert (dev["is_behind"], test["is_behind"]) == (False, change == "upgrade")
    reader = new_user(cluster, "eve" + name, ["pull"], f"test/{name}/*")
    assert not get_json(cluster, 1, f"board?pipeline={name}", reader)["images"][0]["cells"][1]["is_behind"]


def test_the_board_has_only_what_one_may_see(cluster, shop):
    name, _ = shop
    reader = new_user(cluster, "ben" + name, ["pull"], f"dev/{name}/web")
    board = get_json(cluster, 2, f"board?pipeline={name}", reader)
    assert [image["name"] for image in board["images"]] == ["web"] and board["moving"] == []
    assert board["images"][0]["cells"][1:] == [None, None]
    stranger = new_user(cluster, "cat" + name, ["pull"], name + "/none")
    assert cluster.call(3, f"{API}/board?pipeline={name}", auth=stranger).status == 404


def test_the_board_refuses_what_is_no_place(cluster, shop):
    assert "last" in cluster.call(1, f"{API}/board?pipeline={shop[0]}&last=elsewhere/x").error()[1]
    assert cluster.call(1, f"{API}/board").status == 400
    assert cluster.call(1, f"{API}/board?pipeline=none").status == 404


def test_promotions_say_what_waits_for_whom(cluster, shop):
    name, promotion = shop
    ann = new_user(cluster, "ann" + name, ["pull", "approve"], f"*/{name}/*")
    ben = new_user(cluster, "ben" + name, ["pull"], f"*/{name}/*")
    listed = f"promotions?pipeline={name}&waits_for=me"
    (mine,) = get_json(cluster, 1, listed, ann)["promotions"]
    assert mine["id"] == promotion
    assert mine["you"] == {"may": ["approve", "reject", "cancel"], "why_not": None, "approval_finishes": True}
    assert get_json(cluster, 2, listed, ben)["promotions"] == []
    seen = get_json(cluster, 3, f"promotions/{promotion}", ben)["you"]
    assert seen["may"] == [] and "approve" in seen["why_not"]
    own = get_json(cluster, 3, f"promotions/{promotion}")["you"]
    assert "approve" not in own["may"] and "cancel" in own["may"] and "requested" in own["why_not"]
    gate = next(gate for gate in mine["gates"] if gate["id"] == "4eyes")
    assert (gate["short"], gate["have"], gate["want"]) == ("0 of 1 approval", 0, 1)
    agreed = put_json(cluster, 2, f"{API}/promotions/{promotion}/approvals",
                      {"decision": "approve", "comment": "fine"}, "POST", auth=ann)
    assert agreed.status in (200, 202), agreed
    caisson.wait_until(lambda: get_json(cluster, 1, f"promotions/{promotion}")["state"] == "committed", 20,
                       "the promotion")
    assert get_json(cluster, 3, listed, ann)["promotions"] == []
    (revision,) = get_json(cluster, 2, f"environments/prod/history?pipeline={name}")["revisions"]
    assert [(one["actor"], one["comment"]) for one in revision["approvals"]] == [(ann[0], "fine")]
    assert revision["overrides"] == []


def test_promotions_in_either_order_by_repository_and_requester(cluster, shop):
    name, promotion = shop
    whole = [one["id"] for one in get_json(cluster, 1, f"promotions?pipeline={name}")["promotions"]]
    assert len(whole) == 2 and whole[1] == promotion
    newest = pages(cluster, f"promotions?pipeline={name}&order=newest&n=1", "promotions")
    assert [one["id"] for one in newest] == whole[::-1]
    for query, expected in ((f"repository=prod/{name}/web", [promotion]), (f"repository=dev/{name}/web", whole[:1]),
                            (f"repository=test/{name}/web", whole), ("requester=nobody", []),
                            ("requester=admin&state=open", [promotion]), ("state=committed", whole[:1])):
        answer = pages(cluster, f"promotions?pipeline={name}&{query}", "promotions")
        assert [one["id"] for one in answer] == expected, query
    for query in ("order=random", "waits_for=everybody", "state=commited"):
        assert cluster.call(2, f"{API}/promotions?{query}").status == 400, query


# --- images ----------------------------------------------------------------------------------------

def test_tags_are_newest_first_with_what_they_name(cluster, name):
    web, live = f"{name}/web", f"{name}/live"
    first = cluster.push_image(1, web, "b", name + "1")
    cluster.push_image(2, web, "a", name + "2")
    cluster.push_image(3, web, "c", name + "3")
    cluster.push_image(1, web, "latest", name + "1")
    cluster.push_image(2, live, "stable", name + "1")
    cluster.push_image(3, web, first.replace(":", "-") + ".sig", name + "signature")
    for node in (1, 2, 3):
        tags = get_json(cluster, node, f"repositories/{web}/tags")["tags"]
        assert [tag["tag"] for tag in tags] == ["latest", "c", "a", "b"]
    assert (tags[0]["digest"], tags[0]["platforms"], tags[0]["by"]) == (first, [], "admin")
    assert sorted(tags[0]["also_in"]) == [f"{live}:stable", f"{web}:b"] and tags[0]["bytes"] > 1000
    assert pages(cluster, f"repositories/{web}/tags?n=1", "tags") == tags
    by_name = pages(cluster, f"repositories/{web}/tags?n=3&order=name", "tags")
    assert [tag["tag"] for tag in by_name] == ["a", "b", "c", "latest"]
    assert [tag["tag"] for tag in get_json(cluster, 1, f"repositories/{web}/tags?q=TEST")["tags"]] == ["latest"]
    reader = new_user(cluster, "ann" + name, ["pull"], web)
    assert get_json(cluster, 2, f"repositories/{web}/tags", reader)["tags"][0]["also_in"] == [f"{web}:b"]
    assert cluster.call(3, f"{API}/repositories/{live}/tags", auth=reader).status == 403
    assert cluster.call(1, f"{API}/repositories/{name}/none/tags").status == 404


def test_repositories_by_name_and_by_their_newest_tag(cluster, name):
    for i, repository in enumerate(("b", "a", "c", "b")):
        cluster.push_image(1 + i % 3, f"{name}/{repository}", str(i), f"{name}{i}")
    by_name = pages(cluster, f"repositories?q={name}&n=2", "repositories")
    assert [one["name"] for one in by_name] == [f"{name}/a", f"{name}/b", f"{name}/c"]
    newest = pages(cluster, f"repositories?q={name}&n=1&order=newest", "repositories")
    assert [one["name"] for one in newest] == [f"{name}/b", f"{name}/c", f"{name}/a"]
    assert (newest[0]["tags"], newest[0]["newest"]["tag"], newest[0]["stage"]) == (2, "3", None)
    reader = new_user(cluster, "ann" + name, ["pull"], f"{name}/c")
    seen = pages(cluster, f"repositories?q={name}&n=1&order=newest", "repositories", reader)
    assert [one["name"] for one in seen] == [f"{name}/c"]
    assert cluster.call(1, f"{API}/repositories?order=newest&last=x").status == 400


def test_repositories_of_a_stage(cluster, shop):
    name, _ = shop
    stage = f"repositories?pipeline={name}&stage=dev"
    found = pages(cluster, f"{stage}&n=1&order=newest", "repositories")
    assert [one["name"] for one in found] == [f"dev/{name}/web", f"dev/{name}/api"]
    assert all((one["stage"], one["may_promote"]) == ("dev", True) for one in found)
    reader = new_user(cluster, "rea" + name, ["pull"], f"dev/{name}/web")
    assert [one["may_promote"] for one in get_json(cluster, 2, stage, reader)["repositories"]] == [False]
    assert cluster.call(1, f"{API}/{stage}x").status == 404
    assert cluster.call(1, f"{API}/repositories?stage=dev").status == 400


def test_an_image_and_what_differs_from_the_one_before(cluster, name):
    web, commits = f"{name}/web", [uuid.uuid4().hex + "0" * 8 for _ in range(2)]
    old = push_built(cluster, 1, web, "1", {"User": "root", "Env": ["A=1", "B=2"]}, ["base", "own old"], commits[0])
    new = push_built(cluster, 2, web, "2", {"User": "app", "Env": ["A=1", "C=3"]}, ["base", "own new"], commits[1])
    for node in (1, 2, 3):
        image = get_json(cluster, node, f"repositories/{web}/images/2?compare=1")
        assert (image["digest"], image["tags"], image["commit"]) == (new, ["2"], commits[1])
        assert [layer["command"] for layer in image["layers"]] == ["RUN base", "RUN own new"]
        assert image["config"]["user"] == "app" and image["config"]["environment"] == {"A": "1", "C": "3"}
        different = image["differences"]
        assert (different["digest"], different["commits"]) == (old, commits)
        assert different["layers"]["same"] == 1
        assert [layer["command"] for layer in different["layers"]["added"]] == ["RUN own new"]
        assert [layer["command"] for layer in different["layers"]["removed"]] == ["RUN own old"]
        changed = {one["name"]: (one["before"], one["after"]) for one in different["settings"]}
        assert changed == {"user": ("root", "app"), "environment.B": ("2", None), "environment.C": (None, "3"),
                           f"labels.{REVISION}": tuple(commits)}
    cluster.push_image(1, f"{name}/secret", "1", name)
    reader = new_user(cluster, "ann" + name, ["pull"], web)
    hidden = f"{API}/repositories/{web}/images/2?compare={name}/secret@1"
    assert cluster.call(2, hidden, auth=reader).status == 404
    assert cluster.call(3, f"{API}/repositories/{web}/images/2?platform=linux/mips").status == 404


def test_search_finds_an_image_by_what_people_know(cluster, name):
    web, commit = f"{name}/web", uuid.uuid4().hex
    digest = push_built(cluster, 1, web, name + "-1.0", {}, ["base"], commit)
    assert get_json(cluster, 2, f"search?q={name}/W")["repositories"] == [web]
    (tag,) = get_json(cluster, 3, f"search?q={name}-1")["tags"]
    assert (tag["repository"], tag["tag"], tag["digest"]) == (web, name + "-1.0", digest)
    for pasted in (web, "web", f"127.0.0.1:5000/{web}", f"docker://registry.example/{web}"):
        assert get_json(cluster, 1, f"search?q={pasted}:{name}")["tags"] == [tag], pasted
    assert get_json(cluster, 1, f"search?q=eb:{name}")["tags"] == []
    assert get_json(cluster, 1, f"search?q=registry.example/{web}")["repositories"] == [web]
    for text in (digest, digest[:20], digest[7:20], f"registry.example/{web}:1@{digest}"):
        (image,) = get_json(cluster, 2, f"search?q={text}")["images"]
        assert (image["repository"], image["digest"], image["tags"]) == (web, digest, [name + "-1.0"])
    # It is recorded after the push was answered.
    caisson.wait_until(lambda: get_json(cluster, 3, f"search?q={commit[:12]}")["images"], 20, "the commit")
    (image,) = get_json(cluster, 1, f"search?q={commit}")["images"]
    assert (image["digest"], image["commit"]) == (digest, commit)
    size = len(cluster.call(1, f"/v2/{web}/manifests/{digest}").body)
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "annotations": {"name": name}, "manifests": [
        {"mediaType": caisson.MANIFEST, "size": size, "digest": digest}]}).encode()
    assert cluster.put_manifest(2, web, "all", index, caisson.INDEX).status == 201
    (image,) = get_json(cluster, 2, f"search?q={caisson.digest_of(index)}")["images"]
    assert (image["tags"], image["commit"]) == (["all"], commit)
    stranger = new_user(cluster, "cat" + name, ["pull"], name + "/none")
    for text in (name, digest, commit):
        found = get_json(cluster, 2, f"search?q={text}", stranger)
        assert not any(found[key] for key in ("repositories", "tags", "images", "vulnerabilities")), found
    assert cluster.call(1, f"{API}/search?q=x").status == 400


# --- events ---------------------------------------------------------------------------------------

def test_everybody_sees_what_happened_to_their_images(cluster, name):
    digest = cluster.push_image(1, f"{name}/web", "1.0", name)
    cluster.push_image(1, f"{name}/other", "1.0", name + "other")
    for repository in ("web", "other"):
        assert cluster.call(2, f"/v2/{name}/{repository}/manifests/1.0", "DELETE").status == 202
    ann = new_user(cluster, "ann" + name, ["pull"], f"{name}/web")
    seen = get_json(cluster, 3, "activity?action=tag.removed&n=1000", ann)["entries"]
    assert [entry["object"] for entry in seen if name in entry["object"]] == [f"{name}/web:1.0"]
    assert seen[0]["from"] is None and seen[0]["actor"] == "admin"
    own = get_json(cluster, 1, f"activity?digest={digest}")["entries"]
    assert own[0]["object"] == f"{name}/web:1.0" and own[0]["from"] == "127.0.0.1"
    numbers = [entry["number"] for entry in get_json(cluster, 2, "activity?n=5")["entries"]]
    assert numbers == sorted(numbers, reverse=True) and len(numbers) == 5
    before = get_json(cluster, 3, f"audit/entries?order=newest&n=1&before={numbers[0]}")
    assert before["entries"][0]["number"] == numbers[0] - 1 == before["last"]


def test_events_say_what_changes(cluster, name):
    cluster.push_image(1, f"{name}/web", "1.0", name)
    ann = new_user(cluster, "ann" + name, ["pull"], f"{name}/web")
    assert cluster.call(1, f"{API}/events?repository={name}/other", auth=ann).status == 404
    parts = urllib.parse.urlsplit(cluster.url(2))
    connection = http.client.HTTPConnection(parts.hostname, parts.port, timeout=60)
    login = base64.b64encode(":".join(ann).encode()).decode()
    try:
        connection.request("GET", f"{API}/events?repository={name}/web",
                           headers={"Authorization": "Basic " + login})
        answer = connection.getresponse()
        assert answer.headers["Content-Type"] == "text/event-stream"
        kind, data = next_event(answer)
        assert kind == "changed" and json.loads(data)["changed"] == []
        cluster.push_image(3, f"{name}/web", "2.0", name + "2")
        changed = set()
        while "tags" not in changed:  # Other tests change other things.
            kind, data = next_event(answer)
            assert kind == "changed"
            changed |= set(json.loads(data)["changed"])
    finally:
        connection.close()


def test_quotas_are_shown_to_who_pushes_there(cluster, name):
    quota = {"repositories": f"{name}/**", "max_tags": 2}
    assert cluster.call(1, f"{API}/quotas", "PUT", quota).status == 200
    pusher = new_user(cluster, "ann" + name, ["push", "pull"], f"{name}/web")
    reader = new_user(cluster, "ben" + name, ["pull"], f"{name}/web")
    try:
        cluster.push_image(1, f"{name}/web", "1.0", name)
        (seen,) = get_json(cluster, 2, "quotas", pusher)["quotas"]
        assert (seen["repositories"], seen["max_tags"], seen["tags"]) == (f"{name}/**", 2, 1)
        assert get_json(cluster, 3, "quotas", reader)["quotas"] == []
        assert get_json(cluster, 1, "quotas?used=51", pusher)["quotas"] == []
        assert len(get_json(cluster, 1, "quotas?used=50", pusher)["quotas"]) == 1
    finally:
        assert cluster.call(2, f"{API}/quotas?repositories={name}/**", "DELETE").status == 204
