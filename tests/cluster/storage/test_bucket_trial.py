"""`caisson bucket test`: what it finds, and that the manual's permissions and server-side encryption work."""
import concurrent.futures
import json
import os
import re
import threading

import pytest

import buckets
import caisson
from buckets import must, run
from caisson import Answer
from cold_content import wait_cold

pytestmark = pytest.mark.long

MANUAL = caisson.ROOT / "docs/operate/bucket.md"
DENIED = buckets.error(403, "AccessDenied")


def quick_test(node, **changes):
    """Returns the result of the test that `bucket create` runs, for the settings in force with these changes."""
    answer = node.call(1, "/api/v1/bucket/test", "POST", node.call(1, "/api/v1/bucket").json() | changes)
    caisson.expect(answer, 200)
    return answer.json()


def changed(request, body=None, **headers):
    answer = request.forward()
    return Answer(answer.status, dict(answer.headers) | headers, answer.body if body is None else body)


@pytest.fixture(name="node")
def _node(bucket, fresh_cluster):
    node = fresh_cluster(nodes=1, extra=bucket.node_keys)
    bucket.give_to(node)
    return node


def test_many_tests_take_turns(bucket, node):
    go_on, started = threading.Event(), set()

    def hold_back(request):
        if "/blobs/test/" in request.key and request.method == "PUT" and not go_on.is_set():
            started.add(request.key)
            go_on.wait(20)

    bucket.proxy.rule = hold_back
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        tests = [pool.submit(quick_test, node) for _ in range(5)]
        caisson.wait_until(lambda: len(started) == 2 and b'limit="bucket_tests"} 3' in node.call(1, "/metrics").body,
                           10, "two tests run, and three wait")
        go_on.set()
        assert [one.result()["error"] for one in tests] == [None] * 5
    assert quick_test(node)["error"] is None


def test_it_fails_on_each_request_that_does_not_work_and_cleans_up(bucket, node):
    page = b"<html>We are back soon.</html>"
    faults = {
        "has no ETag": lambda r: r.method == "PUT" and Answer(200, {}, b""),
        "unexpected body": lambda r: r.method == "PUT" and Answer(200, {"ETag": '"page"'}, page),
        "allow requests of 64 MiB": lambda r: len(r.body) > 1 << 20 and Answer(413, {}, page),
        "allow s3:PutObject": lambda r: r.method == "PUT" and "/blobs/" in r.key and DENIED,
        "cannot read an object": lambda r: r.method == "GET" and "/blobs/" in r.key and DENIED,
        "kms:Decrypt": lambda r: "partNumber" in r.query and DENIED,
        "cannot complete": lambda r: r.method == "POST" and "uploadId" in r.query and DENIED,
        "size of an object": lambda r: r.method == "HEAD" and DENIED,
        "different bytes": lambda r: "/parts-" in r.key and r.method == "GET" and changed(r, bytes(32)),
        "list multipart uploads": lambda r: r.method == "GET" and "uploads" in r.query and DENIED,
    }
    for message, rule in faults.items():
        bucket.proxy.rule = rule
        assert message in str(quick_test(node)["error"])
        assert list(bucket.keys()) == ["owner.json"] and bucket.uploads() == []
    bucket.proxy.rule = lambda r: r.method == "DELETE" and not r.query and Answer(204, {}, b"")
    assert "still returns it" in quick_test(node)["error"]
    bucket.proxy.rule = None
    assert "Verified" in must(node, "bucket", "verify"), "what a test leaves behind is not taken for a layer"

    bucket.proxy.rule = lambda r: len(r.body) > 50 << 20 and Answer(413, {}, page)
    done = run(node, "bucket", "test")
    assert done.returncode == 1 and "64 MiB" in done.stderr, done
    bucket.proxy.rule = None
    done = run(node, "bucket", "update", "--encryption", "AES256")  # Garage ignores the header.
    assert done.returncode == 1 and "does not confirm the encryption" in done.stderr, done
    must(node, "bucket", "update", "--read-only", "yes", "--encryption", "AES256")  # As after a move.
    done = run(node, "bucket", "update", "--read-only", "no")
    assert done.returncode == 1 and "--unset encryption" in done.stderr, done
    must(node, "bucket", "update", "--read-only", "no", "--unset", "encryption", "--unset", "kms-key")


def test_it_warns_of_rules_and_says_what_it_could_not_check(bucket, node):
    def warnings(rule, **changes):
        bucket.proxy.rule = rule
        result = quick_test(node, **changes)
        assert result["error"] is None
        return " ".join(result["warnings"]), result["unchecked"]

    assert warnings(None) == ("", [])
    assert warnings(lambda r: "versioning" in r.query and buckets.error(501, "NotImplemented"))[1] == ["versioning"]
    text, unchecked = warnings(lambda r: DENIED if "lifecycle" in r.query else r.method == "PUT" and changed(
        r, **{"x-amz-expiration": 'expiry-date="Fri, 21 Dec 2040 00:00:00 GMT", rule-id="old"'}))
    assert "would be lost" in text and "could not check" in text and unchecked == ["lifecycle"]

    old = f"{bucket.prefix}-old"
    assert warnings(None, adopt_prefix=old)[1] == ["adopted"]
    caisson.expect(bucket.server.call("PUT", f"{old}/docker/registry/v2/blobs/sha256/00/00/data", b"layer"), 200)
    rules = (f"<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>{old}/</Prefix></Filter>"
             "<Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>").encode()
    text, unchecked = warnings(lambda r: "lifecycle" in r.query and Answer(200, {}, rules), adopt_prefix=old,
                               read_only=True)
    assert "adopted layers would be lost" in text and "this prefix" not in text and unchecked == []
    bucket.proxy.rule = lambda r: r.key.startswith(old) and DENIED
    assert "cannot read a layer below --adopt-prefix" in quick_test(node, adopt_prefix=old)["error"]


def test_it_fails_on_the_prefix_of_a_stranger(bucket, fresh_cluster, tmp_path):
    bucket.put("owner.json", json.dumps({"cluster": "0" * 32}).encode())
    node = fresh_cluster(nodes=1, extra=bucket.node_keys)
    (tmp_path / "bucket.yaml").write_text(json.dumps(
        {"kind": "bucket", "name": bucket.url, "endpoint": bucket.proxy.url, "region": buckets.REGION}))
    done = run(node, "apply", "-f", tmp_path / "bucket.yaml")
    assert done.returncode != 0 and "belongs to another cluster" in done.stderr, done
    assert node.call(1, "/api/v1/bucket").status == 404
    bucket.proxy.rule = lambda _: DENIED  # Then nobody can tell whose it is.
    must(node, "apply", "-f", tmp_path / "bucket.yaml")
    bucket.proxy.rule = None
    done = run(node, "bucket", "test")
    assert done.returncode == 1 and "belongs to another cluster" in done.stderr, done


@pytest.fixture(name="minio")
def _minio():
    try:
        server = buckets.MinIO()
    except buckets.conda_tool.CannotRun as why:
        pytest.skip(str(why))
    with server, buckets.Bucket(server) as bucket:
        yield bucket


def test_the_manuals_policy_is_enough_also_with_encryption(minio, fresh_cluster, tmp_path):
    def allow(without=None):
        text = re.search(r"```json\n(.*?)```", MANUAL.read_text(), re.S)[1].replace("/caisson/", f"/{minio.prefix}/")
        policy = json.loads(text)
        actions = [action for statement in policy["Statement"] for action in statement["Action"]]
        for statement in policy["Statement"]:
            statement["Action"] = [action for action in statement["Action"] if action != without]
        (tmp_path / "keys.json").write_text(minio.server.credentials_with(policy))
        return actions

    def demand_encryption(request):
        makes_object = request.method in ("PUT", "POST") and "uploadId" not in request.query
        sent = [request.headers[f"x-amz-server-side-encryption{end}"] for end in ("", "-aws-kms-key-id")]
        return sent != (["aws:kms", buckets.KMS_KEY] if makes_object else [None, None]) and DENIED

    actions = allow()
    program = tmp_path / "keys"
    program.write_text(f"#!/bin/sh\nexec cat {tmp_path}/keys.json\n")
    program.chmod(0o700)
    node = fresh_cluster(nodes=1,
                         extra=f"bucket_credentials: {program}\nbucket_networks: [127.0.0.0/8]\nbucket_cache: 1\n")
    minio.give_to(node, "--encryption", "AES256")
    assert "check --kms-key" in quick_test(node, encryption="aws:kms", kms_key="wrong")["error"]
    minio.proxy.rule = demand_encryption
    assert "set --encryption" in quick_test(node, encryption="")["error"]
    assert "kms_key requires" in run(node, "bucket", "update", "--kms-key", buckets.KMS_KEY).stderr
    must(node, "bucket", "update", "--encryption", "aws:kms", "--kms-key", buckets.KMS_KEY)
    done = run(node, "bucket", "test")
    assert done.returncode == 0 and done.stderr == "" and "could not" not in done.stdout, done
    (tmp_path / "bucket.yaml").write_text(must(node, "bucket", "show", "-o", "yaml"))
    assert json.loads(must(node, "apply", "-f", tmp_path / "bucket.yaml", "-o", "json"))["changes"] == []

    must(node, "replication", "update", "--store", "bucket")
    data = os.urandom(100_000)
    digest = node.push_blob(1, "app", data)
    wait_cold(node, digest)
    assert node.call(1, f"/v2/app/blobs/{digest}").body == data
    assert "Verified" in must(node, "bucket", "verify", "--content")
    stored = minio.server.call("HEAD", f"{minio.prefix}/{minio.objects(digest)[0]}")
    assert stored.headers["x-amz-server-side-encryption"] == "aws:kms"

    for action in actions:
        allow(without=action)
        result = quick_test(node)
        assert result["error"] or result["unchecked"], f"the lack of {action} is not noticed"

    allow()
    minio.proxy.rule = None
    must(node, "bucket", "update", "--unset", "encryption", "--unset", "kms-key")
    assert "encryption" not in node.call(1, "/api/v1/bucket").json()
