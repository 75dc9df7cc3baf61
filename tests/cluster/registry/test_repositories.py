"""Repositories as a whole: the history of tags, their size, renames, and caches."""
import json
import re
import urllib.parse
import uuid

import pytest

import caisson
from accounts import new_user
from api import get_json, pages, put_json
from artifacts import CHART, CHART_DESCRIPTION, push_chart
from command import run
from pipelines import new_pipeline

API = "/api/v1"
TAG = "org.opencontainers.distribution.tag."
MIB = 1024 * 1024


@pytest.fixture(name="name")
def fixture_name():
    return "r" + uuid.uuid4().hex[:8]


# --- tags ------------------------------------------------------------------------------------------

def events(index):
    return [(one["annotations"][TAG + "event"], one["digest"]) for one in index["manifests"]]


def test_a_tag_has_a_history_in_the_form_of_the_draft(cluster, name):
    repository = f"dev/{name}"
    one, two = (cluster.push_image(node, repository, "main", f"{name}-{node}") for node in (1, 2))
    assert cluster.call(3, f"/v2/{repository}/manifests/main", "DELETE").status == 202
    path = f"/v2/{repository}/_oci/tag-history/main"
    expected = [("deleted", two), ("created", two), ("created", one)]
    for node in (1, 2, 3):
        answer = cluster.call(node, path)
        assert answer.status == 200 and "Link" not in answer.headers, answer
        assert answer.headers["Content-Type"] == caisson.INDEX
        index = answer.json()
        assert (index["schemaVersion"], index["mediaType"]) == (2, caisson.INDEX)
        assert events(index) == expected
        assert all(entry["mediaType"] == caisson.MANIFEST and entry["size"] > 100 for entry in index["manifests"])
    seen, target = [], path + "?n=1"
    while target:
        answer = cluster.call(1 + len(seen) % 3, target)
        seen += events(answer.json())
        target = (re.findall("<(.*)>", answer.headers.get("Link", "")) or [None])[0]
        assert len(seen) <= 3
    assert seen == expected
    times = [entry["annotations"][TAG + "timestamp"] for entry in index["manifests"]]
    for query, wanted in ((f"digest={one}", expected[2:]), (f"before={times[0]}", expected[1:]),
                          (f"since={times[2]}", expected[:2]), ("n=0", [])):
        assert events(cluster.call(2, f"{path}?{query}").json()) == wanted, query
    assert cluster.call(1, f"/v2/{repository}/_oci/tag-history/none").json()["manifests"] == []
    assert cluster.call(1, f"/v2/{name}/none/_oci/tag-history/none").json()["manifests"] == []
    for query in ("n=x", "before=yesterday", "digest=sha256:1"):
        assert cluster.call(3, f"{path}?{query}").status == 400, query
    assert one in run(cluster, "tag", "history", f"{repository}:main")
    stranger = new_user(cluster, name, ["pull"], f"{name}/other")
    assert cluster.call(2, path, auth=stranger).status == 403


def test_tags_by_version_and_type(cluster, name):
    repository = f"dev/{name}"
    for tag in ("1.9.0", "latest", "1.10.0-rc.1", "1.10.0"):
        cluster.push_image(1, repository, tag, name + tag)
    push_chart(cluster, 2, repository, "0.1.0")
    listed = f"repositories/{repository}/tags?order=version"
    order = ["1.10.0", "1.10.0-rc.1", "1.9.0", "0.1.0", "latest"]
    assert [tag["tag"] for tag in get_json(cluster, 3, listed)["tags"]] == order
    assert [tag["tag"] for tag in pages(cluster, listed + "&n=2", "tags")] == order
    (chart,) = get_json(cluster, 1, f"{listed}&type=helm")["tags"]
    assert (chart["tag"], chart["type"]) == ("0.1.0", CHART)
    images = get_json(cluster, 2, f"repositories/{repository}/tags?type=image")["tags"]
    assert {tag["type"] for tag in images} == {"image"} and len(images) == 4
    assert "order" in cluster.call(1, f"{API}/repositories/{repository}/tags?order=size").error()[1]
    table = run(cluster, "tag", "list", repository, "--order", "version").splitlines()
    assert [line.split()[0] for line in table] == ["TAG", *order]


def test_charts_have_an_index(cluster, name):
    for version in ("1.0.0", "1.1.0+build.5"):
        push_chart(cluster, 1, f"{name}/charts/shop", version)
    push_chart(cluster, 2, f"{name}/charts-of-others/shop", "9.0.0")
    cluster.push_image(3, f"{name}/charts/image", "1.0.0", name)
    for node in (1, 2, 3):
        answer = cluster.call(node, f"/helm/{name}/charts/index.yaml")
        assert answer.status == 200 and answer.headers["Content-Type"] == "application/yaml", answer
        assert answer.body.isascii() and b"\x7f" not in answer.body, answer
        index = answer.json()
        assert index["apiVersion"] == "v1" and index["entries"].keys() == {"shop"}
        newest, first = index["entries"]["shop"]
        assert (newest["version"], first["version"]) == ("1.1.0+build.5", "1.0.0")
        host = urllib.parse.urlsplit(cluster.url(node)).netloc
        assert newest["urls"] == [f"oci://{host}/{name}/charts/shop:1.1.0_build.5"]
        assert (first["apiVersion"], first["name"], first["description"]) == ("v2", "shop", CHART_DESCRIPTION)
    reader = new_user(cluster, name, ["pull"], f"{name}/charts-of-others/**")
    (only,) = cluster.call(2, "/helm/index.yaml", auth=reader).json()["entries"]["shop"]
    assert only["version"] == "9.0.0"
    assert cluster.call(3, f"/helm/{name}/charts/index.yaml", auth=reader).json()["entries"] == {}


# --- usage -----------------------------------------------------------------------------------------

def test_usage_tells_alone_from_shared(cluster, name):
    own, base = (name + "own").encode() * 100, (name + "base").encode() * 1000
    for node, repository in enumerate((f"{name}/a", f"{name}/b"), 1):
        cluster.push_blob(node, repository, base)
    cluster.push_blob(3, f"{name}/a", own)
    cluster.push_image(1, f"{name}/b", "1", name)
    for node in (1, 2, 3):
        first, second = get_json(cluster, node, f"usage?repositories={name}/**")["repositories"]
        assert (first["bytes"], first["alone"]) == (len(own) + len(base), len(own))
        assert first["together"] == len(own) + len(base)
        assert second["together"] == second["alone"] == second["bytes"] - len(base)
        assert (first["tags"], second["tags"]) == (0, 1)
        assert first["pushed"] is None and second["pushed"] is not None
    both = pages(cluster, f"usage?repositories={name}/**&n=1", "repositories")
    assert [row["name"] for row in both] == [f"{name}/a", f"{name}/b"]
    table = run(cluster, "repository", "list", f"{name}/**", "--usage").splitlines()
    assert len(table) == 4 and table[-1].startswith("(all of these)")
    assert cluster.call(1, f"{API}/usage?last=3,x").status == 400


# --- renames --------------------------------------------------------------------------------------

def test_a_repository_gets_another_name(cluster, name):
    old, new = f"dev/{name}", f"team/{name}"
    digest = cluster.push_image(1, old, "1.0", name)
    ann = new_user(cluster, "ann" + name, ["pull", "push"], new)
    ben = new_user(cluster, "ben" + name, ["pull", "push"], old)
    assert new in run(cluster, "repository", "rename", old, new, "--for", "30d")
    for node in (1, 2, 3):
        for repository in (old, new):
            answer = cluster.call(node, f"/v2/{repository}/manifests/1.0", auth=ann)
            assert answer.status == 200 and caisson.digest_of(answer.body) == digest, answer
            assert (new in answer.headers.get("Warning", "")) == (repository == old), answer.headers
        assert cluster.call(node, f"/v2/{old}/tags/list", auth=ann).json() == {"name": old, "tags": ["1.0"]}
        refused = cluster.call(node, f"/v2/{old}/manifests/1.0", auth=ben)
        assert refused.status == 403 and "Warning" not in refused.headers, refused
    second = cluster.push_image(2, old, "2.0", name + "2", auth=ann)
    assert cluster.call(3, f"/v2/{new}/manifests/2.0").headers["Docker-Content-Digest"] == second
    assert new in run(cluster, "repository", "list", old, "--usage")
    assert new in run(cluster, "tag", "expire", f"{old}:2.0", "--for", "1h")
    assert new in run(cluster, "tag", "list", old, "--expiring")
    assert "no rule" in run(cluster, "retention", "why", f"{old}:2.0")
    assert cluster.call(3, f"/v2/{old}/manifests/2.0", "DELETE").status == 202
    assert second in run(cluster, "tag", "list", old, "--deleted")
    run(cluster, "tag", "restore", f"{old}:2.0")
    assert cluster.call(1, f"/v2/{new}/manifests/2.0").status == 200
    names = cluster.call(1, "/v2/_catalog").json()["repositories"]
    assert new in names and old not in names
    (alias,) = (one for one in get_json(cluster, 2, "aliases")["aliases"] if one["name"] == old)
    assert alias["repository"] == new
    for text in (f"{old}:1.0", f"{new}:1.0"):
        (tag,) = get_json(cluster, 1, f"search?q={text}", ann)["tags"]
        assert (tag["repository"], tag["tag"], tag["digest"]) == (new, "1.0", digest)
        assert get_json(cluster, 3, f"search?q={text}", ben)["tags"] == []
    for text in (old, new, name):
        assert get_json(cluster, 2, f"search?q={text}", ann)["repositories"] == [new]
    run(cluster, "alias", "delete", old)
    assert cluster.call(3, f"/v2/{old}/manifests/1.0").status == 404
    assert cluster.call(1, f"/v2/{new}/manifests/1.0").status == 200


def test_a_new_name_must_be_free(cluster, name):
    for repository in ("a", "b"):
        cluster.push_image(1, f"{name}/{repository}", "1", repository)
    for body, status, words in (({"from": f"{name}/a", "to": f"{name}/b"}, 409, "already"),
                                ({"from": f"{name}/c", "to": f"{name}/d"}, 404, "no repository"),
                                ({"from": f"{name}/a", "to": "Upper"}, 400, "must be repository names")):
        answer = put_json(cluster, 2, f"{API}/renames", body, "POST")
        assert answer.status == status and words in answer.error()[1], answer
    assert cluster.call(3, f"/v2/{name}/a/manifests/1").status == 200


def test_a_long_history_is_there_when_the_renaming_answers(cluster, name):
    """More than one entry of the log moves, and the last tag's history comes last."""
    tags = "&".join(f"tag=t{i:02}" for i in range(100))
    images = [(cluster.push_image(1, f"{name}/a", "first", seed), cluster.image(seed)[2]) for seed in ("x", "y")]
    for digest, manifest in images * 27:
        caisson.expect(cluster.put_manifest(1, f"{name}/a", f"{digest}?{tags}", manifest), 201)
    run(cluster, "repository", "rename", f"{name}/a", f"{name}/b")
    assert len(events(cluster.call(3, f"/v2/{name}/b/_oci/tag-history/t99?n=100").json())) == 54


def test_a_freeze_stays_with_a_repository(cluster, name):
    cluster.push_image(1, f"{name}/web", "1", name)
    frozen = put_json(cluster, 2, f"{API}/holds", {"repositories": f"{name}/web", "reason": "incident 7"}, "POST")
    assert frozen.status == 201, frozen
    body = {"from": f"{name}/web", "to": f"{name}/site"}
    refused = put_json(cluster, 2, f"{API}/renames", body, "POST")
    assert refused.status == 409 and "frozen" in refused.error()[1], refused
    assert cluster.call(2, f"{API}/holds/{frozen.json()['id']}?reason=over", "DELETE").status == 204
    assert put_json(cluster, 2, f"{API}/renames", body, "POST").status == 200


# --- caches ----------------------------------------------------------------------------------------

def cache_of(cluster, node, glob):
    (one,) = (cache for cache in get_json(cluster, node, "caches")["caches"] if cache["repositories"] == glob)
    return one


def test_ten_builds_never_make_a_cache_larger(cluster, name):
    """Each build has 1 MiB of new content and 1 MiB of the previous build, under one tag."""
    glob, repository = f"{name}/**", f"{name}/layers"
    run(cluster, "cache", "create", glob, "--bytes", "6MiB")
    layers = [(name + str(build)).encode().ljust(MIB, b".") for build in range(11)]
    cluster.push_blob(1, repository, layers[0])
    for build in range(1, 11):
        node = 1 + build % 3
        for layer in layers[build - 1:build + 1]:
            there = cluster.call(node, f"/v2/{repository}/blobs/{caisson.digest_of(layer)}", "HEAD").status
            if there != 200:
                cluster.push_blob(node, repository, layer)
            assert cache_of(cluster, node, glob)["bytes"] <= 6 * MIB
        config = cluster.push_blob(node, repository, b"{}")
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": caisson.MANIFEST,
            "config": {"mediaType": "application/vnd.buildkit.cacheconfig.v0", "size": 2, "digest": config},
            "layers": [{"mediaType": caisson.LAYER, "size": MIB, "digest": caisson.digest_of(layer)}
                       for layer in layers[build - 1:build + 1]]}).encode()
        answer = cluster.put_manifest(node, repository, "main", manifest)
        assert answer.status == 201, (build, answer)
        assert cache_of(cluster, node, glob)["bytes"] <= 6 * MIB
    newest = cluster.call(1, f"/v2/{repository}/blobs/{caisson.digest_of(layers[10])}")
    assert newest.status == 200 and newest.body == layers[10]
    assert cluster.call(2, f"/v2/{repository}/blobs/{caisson.digest_of(layers[1])}").status == 404
    caisson.wait_until(lambda: len(cluster.call(3, f"{API}/blobs/{caisson.digest_of(layers[10])}")
                                   .json()["holders"]) == 1, 60, "one copy")
    run(cluster, "cache", "delete", glob)


def test_a_cache_keeps_what_builds_use(cluster, name):
    """A build reads its cache first, and pushes a new one at its end."""
    glob, repository = f"{name}/**", f"{name}/layers"
    run(cluster, "cache", "create", glob, "--bytes", "3500KiB")

    def push(tag):
        layer = (name + tag).encode().ljust(MIB, b".")
        config, _, manifest = cluster.image(name + tag)
        manifest = json.loads(manifest)
        manifest["layers"] = [{"mediaType": caisson.LAYER, "size": MIB,
                               "digest": cluster.push_blob(1, repository, layer)}]
        cluster.push_blob(1, repository, config)
        assert cluster.put_manifest(1, repository, tag, json.dumps(manifest).encode()).status == 201

    for tag in ("a", "b", "c"):
        push(tag)
    (before,) = get_json(cluster, 2, f"usage?repositories={glob}")["repositories"]
    assert cluster.call(3, f"/v2/{repository}/manifests/a").status == 200
    caisson.wait_until(lambda: get_json(cluster, 2, f"usage?repositories={glob}")["repositories"][0]["pulled"]
                       > before["pulled"], 30, "the log knows the pull")
    push("d")
    assert cluster.call(2, f"/v2/{repository}/tags/list").json()["tags"] == ["a", "c", "d"]
    run(cluster, "cache", "delete", glob)


def test_a_cache_needs_a_word_where_images_are(cluster, name):
    digest = cluster.push_image(1, f"{name}/web", "1", name)
    refused = run(cluster, "cache", "create", f"{name}/**", "--bytes", "1GiB", code=64)
    assert f"{name}/web" in refused and "--force" in refused
    assert "evicted" in run(cluster, "cache", "create", f"{name}/**", "--bytes", "1GiB", "--force")
    quota = cluster.call(2, f"{API}/quotas?repositories={name}/**", "DELETE")
    assert quota.status == 409 and "cache" in quota.error()[1], quota
    run(cluster, "cache", "delete", f"{name}/**")
    assert cluster.call(3, f"/v2/{name}/web/manifests/{digest}").status == 200


def test_a_cache_announces_no_deletion_in_a_pipeline(cluster):
    glob = f"dev/{new_pipeline(cluster)}/**"
    cluster.push_image(1, glob.replace("**", "web"), "1", glob)
    said = run(cluster, "cache", "create", glob, "--bytes", "1GiB", "--force")
    assert "do not become a cache" in said and not any(words in said for words in ("one copy", "evicted", "deleted"))
    run(cluster, "cache", "delete", glob)
