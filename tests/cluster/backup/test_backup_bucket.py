"""Backups into a bucket with the real rclone. The server answers as the documents of S3 say for ListObjects,
HeadObject, GetObject, PutObject, DeleteObject and CreateBucket."""
import hashlib
import http.server
import threading
import urllib.parse

import pytest

import command
from clients import need

pytestmark = pytest.mark.long


class Bucket(http.server.BaseHTTPRequestHandler):
    """server.objects is None until the bucket exists."""
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def decide(self, key, query, body):
        objects = self.server.objects
        if self.command == "PUT" and not key:
            if not self.server.may_create:
                return 403, b"<Error><Code>AccessDenied</Code></Error>"
            self.server.objects = objects or {}
            return 200, b""
        if objects is None:
            return 404, b"<Error><Code>NoSuchBucket</Code></Error>"
        if not key:
            return 200, self.listed(query.get("prefix", ""), query.get("delimiter", "")).encode()
        if self.command == "PUT":
            objects[key] = body
            return 200, b""
        if self.command == "DELETE":
            objects.pop(key, None)
            return 204, b""
        return (200, objects[key]) if key in objects else (404, b"<Error><Code>NoSuchKey</Code></Error>")

    def listed(self, prefix, delimiter):
        rows = set()
        for key, content in list(self.server.objects.items()):
            first, slash, _ = key.removeprefix(prefix).partition("/")
            if key.startswith(prefix):
                rows.add(f"<CommonPrefixes><Prefix>{prefix}{first}/</Prefix></CommonPrefixes>" if delimiter and slash
                         else f"<Contents><Key>{key}</Key><Size>{len(content)}</Size></Contents>")
        return f"<ListBucketResult>{''.join(sorted(rows))}</ListBucketResult>"

    def serve(self):
        url = urllib.parse.urlsplit(self.path)
        key = urllib.parse.unquote(url.path).removeprefix("/bucket").lstrip("/")
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        status, answer = self.decide(key, dict(urllib.parse.parse_qsl(url.query)), body)
        self.send_response(status)
        self.send_header("ETag", f'"{hashlib.md5((self.server.objects or {}).get(key, b"")).hexdigest()}"')
        self.send_header("Last-Modified", self.date_time_string())
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else answer)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve


def test_a_key_need_not_create_buckets_but_may(fresh_cluster, run, tmp_path):
    need("rclone")
    cluster = fresh_cluster(nodes=1)
    cluster.push_image(1, "app", "1", "in a bucket")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        (tmp_path / "rclone.conf").write_text(
            f"[far]\ntype = s3\nprovider = Other\nendpoint = http://127.0.0.1:{server.server_port}\n"
            "access_key_id = id\nsecret_access_key = secret\n")
        settings = {name: value for name, value in command.environment(cluster, node=1).items()
                    if not name.startswith(("AWS_", "RCLONE_"))} | {"RCLONE_CONFIG": str(tmp_path / "rclone.conf")}
        try:
            for server.objects, server.may_create in (({}, False), (None, True)):
                done = run("backup", "create", "--to", "rclone:far:bucket/caisson", env=settings)
                assert done.returncode == 0, done.stderr
                assert any(key.startswith("caisson/moments/") for key in server.objects)
        finally:
            server.shutdown()
