"""Manifests and paths as other tools write them, on any node: the registry accepts everything
that can be pulled again, and refuses the rest with a reason."""
import json

import caisson
from place import NODES, NOWHERE

FOREIGN = "application/vnd.oci.image.layer.nondistributable.v1.tar+gzip"


def index_of(*entries, **more):
    return json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": list(entries),
                       **more}).encode()


def described(data, media_type, **more):
    return {"mediaType": media_type, "digest": caisson.digest_of(data), "size": len(data), **more}


def test_sizes_are_those_of_the_content(place):
    """containerd, crane and oras refuse to pull content whose size differs from its descriptor."""
    place.blob()
    place.blob(b"a layer")
    image = place.manifest()
    assert place.put("image", image).status == 201
    layer = described(b"a layer", caisson.LAYER)
    child = described(image, caisson.MANIFEST)
    for wrong, right, size in (
            (place.manifest(layers=[{**layer, "size": 1000}]), place.manifest(layers=[layer]), 7),
            (index_of({**child, "size": 1000}), index_of(child), len(image)),
            (index_of({**layer, "size": 1000}), index_of(layer), 7),
            (place.manifest(subject={**child, "size": 1000}), place.manifest(subject=child),
             len(image))):
        for node in NODES:
            got = place.put("t", wrong, node=node)
            assert got.status == 400 and got.error()[0] == "MANIFEST_INVALID", got
            assert "1000 bytes" in got.error()[1] and f"has {size}:" in got.error()[1], got
        assert place.put("t", right).status == 201
    # The size of content that the repository lacks cannot be compared, and must not be revealed.
    place.blob(b"a secret", name=place.name + "/other")
    hidden = {**described(b"a secret", caisson.LAYER), "size": 1000}
    assert place.put("t", place.manifest(layers=[hidden])).error()[0] == "MANIFEST_BLOB_UNKNOWN"


def test_foreign_layers_can_be_pulled_from_somewhere(place):
    place.blob()
    nowhere = {"mediaType": FOREIGN, "digest": NOWHERE, "size": 99}
    for layer in (nowhere, {**nowhere, "urls": []}, {**nowhere, "urls": None}):
        got = place.put("t", place.manifest(layers=[layer]))
        assert got.status == 400 and got.error()[0] == "MANIFEST_BLOB_UNKNOWN", got
    elsewhere = {**nowhere, "urls": ["https://example.com/layer"]}
    assert place.put("t", place.manifest(layers=[elsewhere])).status == 201
    place.blob(b"pushed")
    assert place.put("t", place.manifest(layers=[described(b"pushed", FOREIGN)])).status == 201


def test_an_index_keeps_its_images(place):
    place.blob()
    image = place.manifest()
    child = described(image, caisson.MANIFEST)
    index = index_of(child)
    assert place.put(child["digest"], image).status == 201
    assert place.put("all", index).status == 201
    for node in NODES:
        got = place.ask("DELETE", f"manifests/{child['digest']}", node=node)
        assert got.status == 405 and got.error()[0] == "DENIED", got
        assert f"{caisson.digest_of(index)} (tag all)" in got.error()[1], got
        got = place.ask("DELETE", f"blobs/{caisson.digest_of(b'{}')}", node=node)
        assert got.status == 405 and child["digest"] in got.error()[1], got
    for digest in (caisson.digest_of(index), child["digest"]):
        assert place.ask("DELETE", f"manifests/{digest}").status == 202


def test_an_emptied_repository_is_gone(place):
    """With its last manifest and blob; those of a deleted image disappear with the next
    collection."""
    place.blob()
    manifest = place.manifest()
    assert place.put("1", manifest).status == 201
    assert place.ask("DELETE", f"manifests/{caisson.digest_of(manifest)}").status == 202
    assert place.ask("GET", "tags/list").json()["tags"] == []
    assert place.ask("DELETE", f"blobs/{caisson.digest_of(b'{}')}").status == 202
    for node in NODES:
        got = place.ask("GET", "tags/list", node=node)
        assert got.status == 404 and got.error()[0] == "NAME_UNKNOWN", got
        assert place.name not in place.ask("GET", "/v2/_catalog", node=node).json()["repositories"]
    place.blob()
    assert place.put("1", manifest).status == 201
    assert place.ask("GET", "tags/list").json()["tags"] == ["1"]


def test_what_programs_in_go_write_for_nothing(place):
    place.blob()
    image = json.loads(place.manifest())
    for more in ({"layers": None}, {"annotations": None}, {"subject": None}, {"manifests": None},
                 {"artifactType": None, "annotations": {"a": None}}):
        pushed = json.dumps({**image, **more}).encode()
        assert place.put("t", pushed).status == 201, more
        assert place.ask("GET", "manifests/t").body == pushed
    del image["layers"]
    assert place.put("t", json.dumps(image).encode()).status == 201
    assert place.put("t", index_of(manifests=None, layers=None)).status == 201


def test_media_types_with_parameters(place):
    """`podman artifact add` gives text files such a type."""
    text = "text/plain; charset=utf-8"
    place.blob()
    root = place.manifest()
    assert place.put("root", root).status == 201
    attached = place.manifest(layers=[described(b"{}", text)], artifactType=text,
                              subject=described(root, caisson.MANIFEST))
    assert place.put("t", attached).status == 201
    for query in ("text%2Fplain%3B%20charset%3Dutf-8", "text/plain;+charset=utf-8"):
        got = place.ask("GET", f"referrers/{caisson.digest_of(root)}?artifactType={query}").json()
        assert [entry["artifactType"] for entry in got["manifests"]] == [text], query
    got = place.ask("GET", f"referrers/{caisson.digest_of(root)}?artifactType=text/plain").json()
    assert got["manifests"] == []


def test_paths_with_escapes_and_slashes(place):
    """Portainer escapes the slashes of a repository's name."""
    place.blob()
    manifest = place.manifest()
    name = place.name.replace("/", "%2F")
    digest = caisson.digest_of(manifest).replace(":", "%3A")
    assert place.ask("PUT", f"/v2/{name}/manifests/1%2E0", manifest,
                     {"Content-Type": caisson.MANIFEST}).status == 201
    for path in ("tags/list", "manifests/1.0", "manifests/1.0/", f"manifests/{digest}", "tags/list/",
                 f"blobs/{caisson.digest_of(b'{}').replace(':', '%3a')}", f"referrers/{digest}/"):
        for method in ("GET", "HEAD"):
            got = place.ask(method, f"/v2/{name.lower()}/{path}")
            assert got.status == 200, (method, path, got)
    assert place.ask("GET", f"/v2/{name}/tags/list").json() == {"name": place.name, "tags": ["1.0"]}
    assert place.ask("GET", "/v2/_catalog/").status == 200
    for path in ("/v2/..%2F..%2Fidentity", f"/v2/{name}%2F%2Ftags/list", f"/v2/%2F{name}/tags/list",
                 "/api%2Fv1/users"):
        assert place.ask("GET", path).status == 400, path
