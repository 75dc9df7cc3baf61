"""Parts of the OCI distribution API that the conformance suite does not test, on any node: conditions, tag
parameters, sha512, deletes, variations of clients. Most requests go to another node than the one before."""
import concurrent.futures
import hashlib
import itertools
import json
import urllib.parse

import caisson
from place import NODES, NOWHERE, OCTETS


# --- conditions -----------------------------------------------------------------------------------


def test_reads_that_have_it_already_get_304(place):
    digest = place.blob()
    manifest = place.manifest()
    assert place.put("t", manifest).status == 201
    name = caisson.digest_of(manifest)
    for path, etag in ((f"blobs/{digest}", digest), ("manifests/t", name),
                       (f"manifests/{name}", name)):
        for method, node in itertools.product(("GET", "HEAD"), NODES):
            for condition in (f'"{etag}"', f'W/"{etag}"', etag, "*", f'"x", "{etag}"'):
                got = place.ask(method, path, headers={"If-None-Match": condition}, node=node)
                assert got.status == 304 and not got.body, (path, condition, got)
                assert got.headers["ETag"] == f'"{etag}"'
            for condition in ('"x"', f'"{NOWHERE}"', f'"{etag}x"', f"x{etag}"):
                got = place.ask(method, path, headers={"If-None-Match": condition}, node=node)
                assert got.status == 200, (path, condition, got)
                got = place.ask(method, path, headers={"If-Match": condition}, node=node)
                assert got.status == 412, (path, condition, got)
                got = place.ask(method, path, headers={"If-Match": f'{condition}, "{etag}"'}, node=node)
                assert got.status == 200, (path, condition, got)


def test_conditions_on_tags_are_decided_once(place):
    """Sixteen writers compete through three nodes, round after round, and exactly one wins each round."""
    place.blob()
    manifests = [place.manifest(annotations={"n": str(n)}) for n in range(8)]
    for manifest in manifests:
        assert place.put(caisson.digest_of(manifest), manifest).status == 201
    condition = {"If-None-Match": "*"}
    with concurrent.futures.ThreadPoolExecutor(len(manifests)) as pool:
        for turn in range(6):
            answers = list(pool.map(lambda pair: place.put(
                "raced", pair[1], condition, NODES[(turn + pair[0]) % 3]), enumerate(manifests)))
            statuses = sorted(answer.status for answer in answers)
            assert statuses == [201] + [412] * 7, statuses
            winner = [answer.status for answer in answers].index(201)
            digest = caisson.digest_of(manifests[winner])
            for node in NODES:
                got = place.ask("HEAD", "manifests/raced", node=node)
                assert got.headers["Docker-Content-Digest"] == digest
            # The next round replaces exactly this image; writing the same image again changes nothing.
            others = [manifest for manifest in manifests if caisson.digest_of(manifest) != digest]
            condition = {"If-Match": f'"{digest}"'}
            manifests = others + [manifests[winner]] if turn % 2 else [manifests[winner]] + others
            manifests = [place.manifest(annotations={"turn": f"{turn} {n}"}) for n in range(8)]
    refused = place.put("raced", manifests[0], {"If-None-Match": "*"})
    assert refused.status == 412 and refused.error()[0] == "DENIED", refused
    assert "points to sha256:" in refused.error()[1]
    assert place.put("absent", manifests[0], {"If-Match": f'"{NOWHERE}"'}).status == 412
    # The same for deletes: only the version that the client has seen.
    stands = place.ask("HEAD", "manifests/raced").headers["Docker-Content-Digest"]
    for path in ("manifests/raced", f"manifests/{stands}"):
        kept = place.ask("DELETE", path, headers={"If-Match": f'"{NOWHERE}"'})
        assert kept.status == 412 and kept.error()[0] == "DENIED", kept
        assert place.ask("DELETE", path, headers={"If-Match": "x"}).status == 400
    assert place.ask("DELETE", "manifests/raced", headers={"If-Match": f'"{stands}"'}).status == 202
    assert place.put("raced", manifests[0]).status == 201
    for bad in ({"If-Match": "x"}, {"If-Match": "*", "If-None-Match": "*"},
                {"If-None-Match": f'"{NOWHERE}"'}):
        assert place.put("raced", manifests[0], bad).status == 400, bad


# --- tags with a manifest, sha512 -----------------------------------------------------------------


def test_tag_parameters_set_all_tags_at_once(place):
    place.blob()
    manifest = place.manifest()
    digest = caisson.digest_of(manifest)
    tags = [f"tag-{n:02}" for n in range(40)]
    query = "&".join(f"tag={tag}" for tag in tags + tags[:3])
    answer = place.put(f"{digest}?{query}", manifest)
    assert answer.status == 201 and answer.headers["OCI-Tag"] == ", ".join(tags), answer
    assert answer.headers["Location"] == f"/v2/{place.name}/manifests/{digest}"
    for node in NODES:
        assert place.ask("GET", "tags/list", node=node).json()["tags"] == tags
    for bad in ("tag=ok&tag=-bad", "tag=", "tag=a%2Fb"):
        refused = place.put(f"{digest}?{bad}", manifest)
        assert refused.status == 400 and refused.error()[0] == "NAME_INVALID", bad
    many = "&".join(f"tag=many-{n}" for n in range(101))
    assert place.put(f"{digest}?{many}", manifest).status == 414
    assert place.ask("GET", "tags/list").json()["tags"] == tags, "nothing of it happened"
    assert place.put("plain?tag=other", manifest).headers["OCI-Tag"] is None
    assert place.ask("HEAD", "manifests/other").status == 404
    assert place.ask("DELETE", f"manifests/{digest}").status == 202
    assert [place.ask("HEAD", f"manifests/{tag}").status for tag in tags[:6]] == [404] * 6


def test_a_manifest_goes_with_more_tags_than_one_command_clears(place):
    place.blob()
    manifest = place.manifest()
    digest = caisson.digest_of(manifest)
    for first in range(0, 2100, 100):
        query = "&".join(f"tag=tag-{n}" for n in range(first, first + 100))
        assert place.put(f"{digest}?{query}", manifest).status == 201
    assert place.ask("DELETE", f"manifests/{digest}").status == 202
    for node in NODES:
        assert place.ask("GET", "tags/list", node=node).json()["tags"] == []
        assert place.ask("HEAD", f"manifests/{digest}", node=node).status == 404


def test_sha512_all_the_way(place):
    def sha512(data):
        return "sha512:" + hashlib.sha512(data).hexdigest()

    config, layer = b"{}", bytes(range(256)) * 300
    for data in (config, layer):
        start = place.ask("POST", "blobs/uploads/?digest-algorithm=sha512", b"")
        assert start.status == 202, start
        location = start.headers["Location"]
        assert place.ask("PATCH", location, data[:1], OCTETS).status == 202
        done = place.ask("PUT", f"{location}?digest={sha512(data)}", data[1:], OCTETS)
        assert done.status == 201 and done.headers["Docker-Content-Digest"] == sha512(data), done
    subject = {"mediaType": caisson.MANIFEST, "digest": sha512(b"absent"), "size": 6}
    manifest = place.manifest(
        config={"mediaType": caisson.CONFIG, "digest": sha512(config), "size": 2}, subject=subject,
        layers=[{"mediaType": caisson.LAYER, "digest": sha512(layer), "size": len(layer)}])
    digest = sha512(manifest)
    for answer in (place.put(f"{digest}?tag=params", manifest),
                   place.put(f"query?digest={urllib.parse.quote(digest)}", manifest)):
        assert answer.status == 201 and answer.headers["Docker-Content-Digest"] == digest, answer
        assert answer.headers["OCI-Subject"] == subject["digest"]
    for node, reference in itertools.product(NODES, (digest, "params", "query")):
        got = place.ask("GET", f"manifests/{reference}", node=node)
        assert got.body == manifest and got.headers["Docker-Content-Digest"] == digest
        part = place.ask("GET", f"blobs/{sha512(layer)}", headers={"Range": "bytes=100-199"},
                         node=node)
        assert part.status == 206 and part.body == layer[100:200], part
    listed = place.ask("GET", f"referrers/{subject['digest']}").json()["manifests"]
    assert [entry["digest"] for entry in listed] == [digest]
    # The same bytes have another name under another digest, and exist there only after a push.
    assert place.ask("HEAD", f"manifests/{caisson.digest_of(manifest)}").status == 404
    assert place.ask("HEAD", f"blobs/{caisson.digest_of(layer)}").status == 404
    mounted = place.ask("POST", f"blobs/uploads/?mount={sha512(layer)}&from={place.name}", b"",
                        name=place.name + "/mounted")
    assert mounted.status == 201 and mounted.headers["Docker-Content-Digest"] == sha512(layer)
    wrong = place.ask("POST", f"blobs/uploads/?digest={sha512(b'other')}", layer, OCTETS)
    assert wrong.status == 400 and wrong.error()[0] == "DIGEST_INVALID"
    for path in ("blobs/uploads/?digest-algorithm=md5", "blobs/uploads/?digest=sha384:00"):
        assert place.ask("POST", path, b"").error()[0] == "DIGEST_INVALID", path
    assert place.ask("DELETE", f"manifests/{digest}").status == 202
    assert place.ask("DELETE", f"blobs/{sha512(layer)}").status == 202


# --- deletes --------------------------------------------------------------------------------------


def test_a_blob_that_a_manifest_needs_stays(place):
    digest = place.blob()
    manifest = place.manifest()
    assert place.put("t", manifest).status == 201
    for node in NODES:
        got = place.ask("DELETE", f"blobs/{digest}", node=node)
        assert got.status == 405 and got.error()[0] == "DENIED" and got.headers["Allow"], got
    assert place.ask("DELETE", "manifests/t").status == 202
    assert place.ask("DELETE", f"blobs/{digest}").status == 405, "the manifest is still there"
    assert place.ask("GET", f"manifests/{caisson.digest_of(manifest)}").body == manifest
    assert place.ask("DELETE", f"manifests/{caisson.digest_of(manifest)}").status == 202
    assert place.ask("DELETE", f"blobs/{digest}").status == 202
    refused = place.put("t", manifest)
    assert refused.status == 400 and refused.error()[0] == "MANIFEST_BLOB_UNKNOWN", refused
    place.blob()
    assert place.put("t", manifest).status == 201


# --- variations of clients ------------------------------------------------------------------------


def test_a_manifest_in_each_way_that_clients_send_it(place):
    """Content-Type in any case and with parameters, only in the body, or only in the header; and old media types."""
    layer = {"mediaType": caisson.LAYER, "digest": place.blob(b"layer"), "size": 5}
    place.blob()
    whole = place.manifest()
    bare = json.dumps({key: value for key, value in json.loads(whole).items()
                       if key != "mediaType"}).encode()
    subject = {"mediaType": caisson.MANIFEST, "digest": caisson.digest_of(whole), "size": len(whole)}
    artifact = "application/vnd.oci.artifact.manifest.v1+json"
    docker = "application/vnd.docker.distribution.manifest.v2+json"
    for body, sent, kept in (
            (whole, caisson.MANIFEST.upper() + " ; charset=utf-8", caisson.MANIFEST),
            (whole, None, caisson.MANIFEST),
            (bare, caisson.MANIFEST, caisson.MANIFEST),
            (place.manifest(mediaType=docker), docker, docker),
            (json.dumps({"mediaType": artifact, "artifactType": "application/x", "blobs": [layer],
                         "subject": subject}).encode(), artifact, artifact)):
        answer = place.ask("PUT", "manifests/t", body, {"Content-Type": sent} if sent else {})
        assert answer.status == 201, (sent, answer)
        assert answer.headers["OCI-Subject"] == (subject["digest"] if kept == artifact else None)
        for accept in ("*/*", "application/vnd.docker.distribution.manifest.v1+json", "text/html"):
            got = place.ask("GET", "manifests/t", headers={"Accept": accept})
            assert (got.body, got.headers["Content-Type"]) == (body, kept), (sent, accept)
    assert len(place.ask("GET", f"referrers/{subject['digest']}").json()["manifests"]) == 1


def test_requests_as_clients_spell_them(place):
    """Unknown parameters, escaped colons, a missing slash, empty ranges."""
    digest, empty = place.blob(b"12345"), place.blob(b"")
    for path in ("tags/list?ns=docker.io&account=x", f"blobs/{digest.replace(':', '%3A')}?ns=x",
                 f"referrers/{digest}?n=1000"):
        assert place.ask("GET", path).status == 200, path
    for path in ("blobs/uploads", "blobs/uploads/", f"blobs/uploads/?mount={digest}&from=Not/Valid"):
        start = place.ask("POST", path, b"", {"Content-Type": "application/json"})
        assert start.status == 202 and start.headers["Range"] == "0-0", start
        assert start.headers["OCI-Chunk-Min-Length"] is None
        status = place.ask("GET", f"{start.headers['Location']}?digest={digest}")
        assert status.status == 204 and status.headers["Range"] == "0-0", status
    for text in ("bytes=0-", "bytes=0-99", "bytes=-5"):
        got = place.ask("GET", f"blobs/{empty}", headers={"Range": text})
        assert (got.status, got.body, got.headers["Content-Range"]) == (200, b"", None), (text, got)
    past = place.ask("GET", f"blobs/{digest}", headers={"Range": "bytes=2-5"})
    assert (past.status, past.body, past.headers["Content-Range"]) == (206, b"345", "bytes 2-4/5")
    old = place.ask("GET", "/v1/_ping")
    assert old.status == 404
    assert old.headers["Docker-Distribution-API-Version"] == "registry/2.0"
