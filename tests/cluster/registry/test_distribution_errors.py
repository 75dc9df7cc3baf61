"""Each error of the OCI distribution API has the right code, and a helpful message."""
import itertools
import json

import caisson
from place import NODES, NOWHERE


def test_every_missing_digest_is_named(place):
    digests = [f"sha256:{n:064x}" for n in range(1, 6)]
    layers = [{"mediaType": caisson.LAYER, "digest": digest, "size": 1} for digest in digests]
    foreign = {"mediaType": "application/vnd.oci.image.layer.nondistributable.v1.tar+gzip",
               "digest": NOWHERE, "size": 1, "urls": ["https://example.com/layer"]}
    place.blob(name=place.name + "/other")  # Not in this repository.
    for node in NODES:
        got = place.put("t", place.manifest(layers=layers + layers[:2] + [foreign]), node=node)
        assert got.status == 400, got
        errors = got.json()["errors"]
        assert {error["code"] for error in errors} == {"MANIFEST_BLOB_UNKNOWN"}
        assert sorted(error["detail"]["digest"] for error in errors) == sorted(
            digests + [caisson.digest_of(b"{}")])
    many = [{**foreign, "mediaType": caisson.LAYER, "digest": f"sha512:{n:0128x}"}
            for n in range(300)]
    got = place.put("t", place.manifest(layers=many))
    assert got.status == 400 and len(got.json()["errors"]) == 100, got
    assert len(got.body) < 64 * 1024, "go-containerregistry reads no more"
    index = {"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": digests[0], "size": 1},
        {"mediaType": caisson.LAYER, "digest": digests[1], "size": 1}]}
    got = place.put("t", json.dumps(index).encode())
    assert sorted(error["detail"]["digest"] for error in got.json()["errors"]) == digests[:2]
    # If it is not a manifest, it is looked up among the blobs (BuildKit's cache).
    data = b"cache"
    cache = {**index, "manifests": [{"mediaType": caisson.LAYER, "size": len(data),
                                     "digest": place.blob(data)}]}
    assert place.put("cache", json.dumps(cache).encode()).status == 201


def error_requests():
    """(status, code, method, path, body, headers): each code in each way in which a client can get it."""
    image = {"Content-Type": caisson.MANIFEST}
    upload = "blobs/uploads/"
    unknown = upload + "0000000000000001-" + "0" * 32
    return [
        (404, "BLOB_UNKNOWN", "GET", f"blobs/{NOWHERE}", None, {}),
        (404, "BLOB_UNKNOWN", "DELETE", f"blobs/{NOWHERE}", None, {}),
        (404, "BLOB_UPLOAD_UNKNOWN", "GET", unknown, None, {}),
        (404, "BLOB_UPLOAD_UNKNOWN", "PATCH", unknown, b"x", {}),
        (404, "BLOB_UPLOAD_UNKNOWN", "PUT", f"{unknown}?digest={NOWHERE}", b"x", {}),
        (404, "BLOB_UPLOAD_UNKNOWN", "DELETE", upload + "no-id", None, {}),
        (400, "DIGEST_INVALID", "POST", f"{upload}?digest={NOWHERE}", b"x", {}),
        (400, "DIGEST_INVALID", "POST", upload + "?digest=sha256:abc", b"x", {}),
        (400, "DIGEST_INVALID", "POST", upload + "?digest=", b"x", {}),
        (400, "DIGEST_INVALID", "GET", "blobs/sha256:ABC", None, {}),
        (400, "DIGEST_INVALID", "GET", "blobs/latest", None, {}),
        (400, "DIGEST_INVALID", "DELETE", "blobs/md5:00", None, {}),
        (400, "DIGEST_INVALID", "GET", "manifests/sha256:zz", None, {}),
        (400, "DIGEST_INVALID", "DELETE", "manifests/blake3:00", None, {}),
        (400, "DIGEST_INVALID", "PUT", f"manifests/{NOWHERE}", b"{}", image),
        (400, "DIGEST_INVALID", "PUT", "manifests/t?digest=sha1:00", b"{}", image),
        (400, "DIGEST_INVALID", "GET", "referrers/latest", None, {}),
        (400, "DIGEST_INVALID", "GET", f"referrers/{NOWHERE}?last=x", None, {}),
        (400, "MANIFEST_INVALID", "PUT", "manifests/t", b"{", image),
        (400, "MANIFEST_INVALID", "PUT", "manifests/t", b"{}", {}),
        (400, "MANIFEST_INVALID", "PUT", "manifests/t", b'{"schemaVersion":2}',
         {"Content-Type": "application/json"}),
        (400, "MANIFEST_INVALID", "PUT", "manifests/t", b'{"schemaVersion":1}',
         {"Content-Type": "application/vnd.docker.distribution.manifest.v1+prettyjws"}),
        (413, "MANIFEST_INVALID", "PUT", "manifests/t", b" " * (4 * 1024 * 1024 + 1), image),
        (404, "MANIFEST_UNKNOWN", "GET", "manifests/absent", None, {}),
        (404, "MANIFEST_UNKNOWN", "GET", f"manifests/{NOWHERE}", None, {}),
        (404, "MANIFEST_UNKNOWN", "GET", "manifests/-", None, {}),
        (404, "MANIFEST_UNKNOWN", "DELETE", "manifests/absent", None, {}),
        (404, "MANIFEST_UNKNOWN", "DELETE", f"manifests/{NOWHERE}", None, {}),
        (404, "NAME_UNKNOWN", "GET", "/v2/dist/never/seen/tags/list", None, {}),
        (404, "NAME_UNKNOWN", "GET", "/v2/dist/never/seen/manifests/t", None, {}),
        (404, "NAME_UNKNOWN", "GET", "/v2/nothing", None, {}),
        (400, "NAME_INVALID", "GET", "/v2/Upper/tags/list", None, {}),
        (400, "NAME_INVALID", "POST", "/v2/a__-b/blobs/uploads/", b"", {}),
        (400, "NAME_INVALID", "PUT", "manifests/-t", b"{}", image),
        (400, "UNSUPPORTED", "GET", "tags/list?n=x", None, {}),
        (400, "UNSUPPORTED", "GET", "/v2/_catalog?n=-1", None, {}),
        (405, "UNSUPPORTED", "POST", "manifests/t", b"", {}),
        (405, "UNSUPPORTED", "PUT", "tags/list", b"", {}),
        (405, "UNSUPPORTED", "GET", upload, None, {}),
        (405, "UNSUPPORTED", "DELETE", "/v2/", None, {}),
    ]


CODES = {"BLOB_UNKNOWN", "BLOB_UPLOAD_INVALID", "BLOB_UPLOAD_UNKNOWN", "DIGEST_INVALID",
         "MANIFEST_BLOB_UNKNOWN", "MANIFEST_INVALID", "MANIFEST_UNKNOWN", "NAME_INVALID",
         "NAME_UNKNOWN", "SIZE_INVALID", "UNAUTHORIZED", "DENIED", "UNSUPPORTED", "TOOMANYREQUESTS"}


def assert_error(answer, status, code):
    """Checks that the error's body has the specified form, and a message for people."""
    assert answer.status == status, (code, answer)
    assert answer.headers["Content-Type"] == "application/json"
    assert answer.headers["Docker-Distribution-API-Version"] == "registry/2.0"
    assert len(answer.body) < 4096
    for error in answer.json()["errors"]:
        assert error["code"] == code and code in CODES, answer
        assert len(error["message"]) > 15 and len(error["detail"]["hint"]) > 15, answer


def test_every_error_has_its_code_and_says_what_to_do(place):
    place.blob(b"so that the repository is there")
    for status, code, method, path, body, headers in error_requests():
        answer = place.ask(method, path, body, headers)
        assert_error(answer, status, code)
        if status == 405:
            assert answer.headers["Allow"]
        if method == "GET":
            head = place.ask("HEAD", path)
            assert (head.status, head.body) == (status, b""), (path, head)


def test_errors_of_who_may_not(place):
    """No login, a wrong one, and one without the right: 401 with a challenge, and 403."""
    cluster = place.cluster
    place.blob()
    user = (f"only-{place.name.rsplit('/', 1)[1]}", "a password of some length")
    made = cluster.call(1, f"/api/v1/users/{user[0]}", "PUT", {"password": user[1]})
    assert made.status in (200, 201), made
    for node, path in itertools.product(NODES, ("/v2/", f"/v2/{place.name}/tags/list",
                                                f"/v2/{place.name}/blobs/{NOWHERE}")):
        for login in (None, ("admin", "wrong password"), ("nobody", "x")):
            got = cluster.call(node, path, auth=login)
            assert_error(got, 401, "UNAUTHORIZED")
            assert got.headers["WWW-Authenticate"].startswith("Basic realm="), got
        if path != "/v2/":
            assert_error(cluster.call(node, path, auth=user), 403, "DENIED")
    for header in ("Basic", "Basic !!!", "Bearer x", "Basic Og=", "Digest a=b"):
        got = cluster.call(1, "/v2/", headers={"Authorization": header}, auth=None)
        assert_error(got, 401, "UNAUTHORIZED")
