"""Credentials that expire in the middle of an upload. The services of roles are a stand-in on loopback."""
import http.server
import json
import os
import threading
import time
import urllib.parse

import pytest

import buckets
from caisson import wait_until

pytestmark = pytest.mark.long

IDENTITY = "identity-of-the-pod"
ROLES = "/latest/meta-data/iam/security-credentials/"


class Service(http.server.BaseHTTPRequestHandler):
    """Gives out the test bucket's key with server.token."""

    def log_message(self, *_):
        pass

    def decide(self, form):
        keys = {"AccessKeyId": buckets.KEY, "SecretAccessKey": buckets.SECRET,
                "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))}
        asked, as_json = (self.command, self.path), json.dumps(keys | {"Token": self.server.token})
        if asked == ("POST", "/") and form.get("WebIdentityToken") == IDENTITY and form.get("RoleArn") == "arn:a/b":
            fields = "".join(f"<{n}>{v}</{n}>" for n, v in (keys | {"SessionToken": self.server.token}).items())
            name = form["Action"]
            return f"<{name}Response><{name}Result><Credentials>{fields}</Credentials></{name}Result></{name}Response>"
        if asked == ("GET", "/pod") and self.headers["Authorization"] == IDENTITY:
            return as_json
        if asked == ("PUT", "/latest/api/token"):
            return IDENTITY
        if self.command == "GET" and self.headers["X-aws-ec2-metadata-token"] == IDENTITY:
            return {ROLES: "registry", ROLES + "registry": as_json}.get(self.path)
        return None

    def serve(self):
        body = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
        answer = self.decide(dict(urllib.parse.parse_qsl(body)))
        self.send_response(200 if answer else 403)
        self.end_headers()
        self.wfile.write((answer or "").encode())

    do_GET = do_PUT = do_POST = serve


@pytest.fixture
def service(monkeypatch, tmp_path):
    """Nodes that are started from now on know no other."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service) as server:
        server.token, url = "first/session+token=", f"http://127.0.0.1:{server.server_port}"
        (tmp_path / "identity").write_text(IDENTITY + "\n")
        for name in [name for name in os.environ if name.startswith("AWS_")]:
            monkeypatch.delenv(name)
        for name, value in {"ENDPOINT_URL_STS": url, "ROLE_ARN": "arn:a/b", "EC2_METADATA_SERVICE_ENDPOINT": url,
                            "WEB_IDENTITY_TOKEN_FILE": tmp_path / "identity",
                            "CONTAINER_CREDENTIALS_FULL_URI": f"{url}/pod",
                            "CONTAINER_AUTHORIZATION_TOKEN_FILE": tmp_path / "identity"}.items():
            monkeypatch.setenv(f"AWS_{name}", str(value))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize("role, size",
                         [("web-identity", (64 << 20) + 1), ("container", 1 << 17), ("instance", 1 << 17)])
def test_an_upload_outlives_its_credentials(service, bucket, fresh_cluster, tmp_path, role, size):
    def expire(request):
        if request.method == "PUT" and "/blobs/sha256/" in request.key:
            service.token = "second/session+token="
        token = request.headers["x-amz-security-token"]
        return None if token == service.token else buckets.error(400, "ExpiredToken", f"{token} is over")

    bucket.proxy.rule = expire
    cluster = fresh_cluster(nodes=1, extra=f"bucket_role: {role}\nbucket_networks: [127.0.0.0/8]\n")
    bucket.give_to(cluster, store="both")
    data = os.urandom(size)
    digest = cluster.push_blob(1, "app", data)
    wait_until(lambda: cluster.status(1)["bucket"]["stored_bytes"] == size, 90, "the blob is written")
    (key,) = bucket.objects(digest)
    assert bucket.get(key) == data and service.token.startswith("second")
    assert all(key in asked for _, asked, _ in bucket.proxy.seen if digest[7:] in asked), "it began anew"

    buckets.must(cluster, "backup", "create", tmp_path / "backup")
    files = [path for top in (tmp_path / "backup", cluster.dir) for path in top.rglob("*") if path.is_file()]
    texts = [cluster.call(1, path).body for path in ("/api/v1/bucket", "/api/v1/cluster", "/metrics")]
    for text in texts + [path.read_bytes() for path in files if path.stat().st_size < 32 << 20]:
        assert not any(secret.encode() in text for secret in (buckets.SECRET, "session+token", IDENTITY))


def test_every_node_tells_which_one_has_trouble_with_its_credentials(bucket, short_times, fresh_cluster, tmp_path):
    def give(name, secret):
        (tmp_path / name).write_text(json.dumps({"AccessKeyId": buckets.KEY, "SecretAccessKey": secret}))

    def wait_for(second, what):
        wait_until(lambda: [member["condition"] for member in cluster.status(1)["bucket"]["members"]]
                   == ["up", second, "up"], 40, what)

    program = tmp_path / "keys"  # A node that has a file of its own gets that.
    program.write_text(f"#!/bin/sh\ncd {tmp_path}\n[ -e $PPID ] && exec grep Key $PPID\nexec cat all\n")
    program.chmod(0o700)
    give("all", buckets.SECRET)
    cluster = fresh_cluster(extra=f"bucket_credentials: {program}\nbucket_networks: [127.0.0.0/8]\n")
    bucket.give_to(cluster)
    wait_for("up", "all nodes have told")
    wait_until(lambda: all(cluster.call(node, "/api/v1/bucket").json()["state"]["why_no_writes"] is None
                           for node in (1, 2, 3)), 15, "all nodes have credentials")
    name = cluster.status(2)["node"]["name"]

    (tmp_path / str(cluster.pid(2))).touch()
    bucket.proxy.rule = lambda _: buckets.error(403, "AccessDenied")  # Makes them renew.
    wait_until(lambda: "cannot be renewed" in cluster.log(2), 15, "the renewal fails")
    bucket.proxy.rule = None
    wait_for("expiring", "the old credentials are used on")
    assert f"for {name}, the bucket will soon be unreachable" in buckets.run(cluster, "doctor").stdout
    assert "failed with status 1" in buckets.must(cluster, "bucket", "show", node=2)

    give(str(cluster.pid(2)), "wrong")
    wait_for("down", "the wrong key is refused")
    for command in ("cluster", "status"), ("bucket", "show"):
        assert f"  down for {name}\n" in buckets.run(cluster, *command).stdout
    assert f"for {name}, the bucket is down" in buckets.run(cluster, "doctor").stdout
    assert cluster.log(2).count("cannot be renewed") == 1 and buckets.SECRET not in cluster.log(2)
