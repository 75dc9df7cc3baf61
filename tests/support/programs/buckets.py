"""Real S3 servers for tests, each in a network namespace with only loopback. Nodes reach one through a Proxy, which
also makes faults. Uses only the standard library.

    def test_something(bucket, fresh_cluster):            # The fixture: one Garage for a file, a prefix for a test.
        cluster = fresh_cluster(extra=bucket.node_keys)
        bucket.give_to(cluster, store="bucket")
        bucket.proxy.rule = lambda request: buckets.error(503, "SlowDown") if request.method == "PUT" else None
        assert bucket.objects(digest) == []
"""
import concurrent.futures
import contextlib
import ctypes
import hashlib
import hmac
import http.client
import http.server
import json
import os
import pathlib
import secrets
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.parse
from xml.etree import ElementTree

import caisson
import conda_tool

NAME = "registry"
REGION = "us-east-1"
KEY = "GK" + "0123456789ab" * 2
SECRET = "5ec2e7" * 10 + "5ec2"
KMS_KEY = "layers"  # Of MinIO.
PORT = 3900  # All ports are free in the namespace.
CLONE_NEWNET = 0x40000000


class Server:
    """with Garage() as server: has the empty bucket NAME. Raises conda_tool.CannotRun."""
    tool = ()

    def __init__(self):
        if subprocess.run(["unshare", "--net", "true"], capture_output=True, check=False).returncode != 0:
            raise conda_tool.CannotRun("network namespaces take root")
        self.program = str(conda_tool.install(*self.tool))
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="bucket-test.", dir=caisson.CLUSTERS))
        self.process = None
        # A namespace is a thread's own: what this one opens or starts is inside.
        self.inside = concurrent.futures.ThreadPoolExecutor(1)

    def command(self):
        """Writes the configuration, and returns the command to run."""
        raise NotImplementedError

    def prepare(self):
        """Creates the bucket. Is called again while it returns False."""
        return self.call("PUT", "").status in (200, 409) and self.call("PUT", "ready", b"yes").status == 200

    def _start(self):
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "cannot make a network namespace")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        with open(self.directory / "log", "wb") as log:
            return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *self.command()], stdout=log, stderr=log,
                                    cwd=self.directory, env={"PATH": os.environ["PATH"], "HOME": str(self.directory)})

    def __enter__(self):
        try:
            self.process = self.inside.submit(self._start).result()
            caisson.wait_until(lambda: self.process.poll() is not None or self.prepare(), 30, f"{self.tool[0]} starts")
            assert self.process.poll() is None, (self.directory / "log").read_text()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.process:
            self.process.kill()
            self.process.wait()
        self.inside.shutdown()
        shutil.rmtree(self.directory, ignore_errors=True)

    def send(self, method, target, headers, body):
        """Sends a request as it is; returns a caisson.Answer."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", PORT)) as connection:
            connection.sock = self.inside.submit(socket.create_connection, ("127.0.0.1", PORT), 120).result()
            connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            try:
                with contextlib.suppress(BrokenPipeError, ConnectionResetError):  # It may refuse before the body ends.
                    connection.request(method, target, body or None, headers)
                response = connection.getresponse()
                return caisson.Answer(response.status, response.headers, response.read())
            except http.client.HTTPException as broken:
                raise OSError(f"broken answer: {broken!r}") from broken

    def call(self, method, key, body=b"", query=None):
        """Sends a signed request for a key of the bucket."""
        return self.signed("s3", method, urllib.parse.quote(f"/{NAME}/{key}" if key else f"/{NAME}"), body, query)

    def signed(self, service, method, path, body, query=None, more_headers=None):
        words = urllib.parse.urlencode(sorted((query or {}).items()), quote_via=urllib.parse.quote)
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        payload = hashlib.sha256(body).hexdigest()
        headers = {"host": f"127.0.0.1:{PORT}", "x-amz-content-sha256": payload, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/{service}/aws4_request"
        canonical = "\n".join([method, path, words, *(f"{n}:{v}" for n, v in headers.items()), "", names, payload])
        text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(canonical.encode()).hexdigest()])
        signature = f"AWS4{SECRET}".encode()
        for part in (*scope.split("/"), text):
            signature = hmac.digest(signature, part.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={KEY}/{scope}, SignedHeaders={names}, "
                                    f"Signature={signature.hex()}")
        return self.send(method, f"{path}?{words}" if words else path, headers | (more_headers or {}), body)


class Garage(Server):
    tool = conda_tool.GARAGE

    def command(self):
        (self.directory / "garage.toml").write_text(
            f'metadata_dir = "{self.directory}/meta"\ndata_dir = "{self.directory}/data"\ndb_engine = "lmdb"\n'
            f'replication_factor = 1\ncompression_level = "none"\nrpc_secret = "{secrets.token_hex(32)}"\n'
            f'rpc_bind_addr = "127.0.0.1:{PORT + 1}"\nrpc_public_addr = "127.0.0.1:{PORT + 1}"\n'
            f'[s3_api]\ns3_region = "{REGION}"\napi_bind_addr = "127.0.0.1:{PORT}"\nroot_domain = ".localhost"\n')
        return [self.program, "-c", "garage.toml", "server"]

    def run(self, *arguments):
        """Runs Garage's command line; returns what it prints."""
        done = self.inside.submit(subprocess.run, [self.program, "-c", "garage.toml", *arguments], text=True,
                                  cwd=self.directory, capture_output=True, timeout=60).result()
        assert done.returncode == 0, done.stderr
        return done.stdout

    def prepare(self):
        self.call("GET", "")  # Raises until it listens.
        self.run("layout", "assign", "-z", "z", "-c", "100G", self.run("node", "id", "-q").split("@")[0])
        self.run("layout", "apply", "--version", "1")
        self.run("key", "import", "--yes", "-n", "test", KEY, SECRET)
        self.run("bucket", "create", NAME)
        self.run("bucket", "allow", "--read", "--write", "--owner", NAME, "--key", "test")
        return True


class SeaweedFS(Server):
    tool = conda_tool.SEAWEEDFS

    def command(self):
        (self.directory / "s3.json").write_text(json.dumps({"identities": [{
            "name": "test", "credentials": [{"accessKey": KEY, "secretKey": SECRET}],
            "actions": ["Admin", "Read", "Write", "List", "Tagging"]}]}))
        return [self.program, "server", f"-dir={self.directory}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
                "-master.telemetry=false", "-filer", "-s3", "-s3.config=s3.json", f"-s3.port={PORT}",
                "-s3.port.iceberg=0", "-master.volumeSizeLimitMB=256", "-volume.max=40"]


class MinIO(Server):
    tool = conda_tool.MINIO

    def command(self):
        return ["env", f"MINIO_ROOT_USER={KEY}", f"MINIO_ROOT_PASSWORD={SECRET}", "MINIO_UPDATE=off",
                "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off", f"MINIO_KMS_SECRET_KEY={KMS_KEY}:{'A' * 43}=",
                self.program, "server", "--address", f"127.0.0.1:{PORT}", "--certs-dir", "certs", "data"]

    def credentials_with(self, policy):
        """Returns the JSON of credential_process for a key that may do only what this IAM policy allows."""
        form = urllib.parse.urlencode({"Action": "AssumeRole", "Version": "2011-06-15", "Policy": json.dumps(policy)})
        answer = self.signed("sts", "POST", "/", form.encode(),
                             more_headers={"Content-Type": "application/x-www-form-urlencoded"})
        caisson.expect(answer, 200)
        fields = ElementTree.fromstring(answer.body).find(".//{*}Credentials")
        return json.dumps({field.tag.partition("}")[2]: field.text for field in fields})


def error(status, code, message="the test says so"):
    """Returns an error of S3, for a rule to answer with."""
    body = f"<?xml version='1.0'?><Error><Code>{code}</Code><Message>{message}</Message></Error>"
    return caisson.Answer(status, {"Content-Type": "application/xml"}, body.encode())


class Request(http.server.BaseHTTPRequestHandler):
    """What a rule gets: method, key (with the prefix), query (a dict), headers, and body, which it may change."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(OSError):  # Nodes are killed, and servers stop.
            super().handle()

    def forward(self):
        """Returns the server's answer."""
        headers = {name: value for name, value in self.headers.items() if name.lower() != "expect"}
        return self.server.behind.send(self.method, self.path, headers, self.body)

    def serve(self):
        target = urllib.parse.urlsplit(self.path)
        self.method, self.key = self.command, urllib.parse.unquote(target.path)[len(NAME) + 2:]
        self.query = dict(urllib.parse.parse_qsl(target.query, keep_blank_values=True))
        length = int(self.headers.get("Content-Length", 0))
        self.body = self.rfile.read(length)
        if len(self.body) < length:
            raise ConnectionResetError
        self.server.seen.append((self.method, self.key, self.query))
        rule = self.server.rule
        answer = (rule and rule(self)) or self.forward()
        self.send_response_only(answer.status)
        for name, value in answer.headers.items():
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length",
                         answer.headers.get("Content-Length", 0) if self.method == "HEAD" else len(answer.body))
        self.end_headers()
        if self.method != "HEAD":
            for piece in getattr(answer, "pieces", [answer.body]):
                self.wfile.write(piece)
        self.close_connection |= hasattr(answer, "pieces")

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve


class Proxy(http.server.ThreadingHTTPServer):
    """The way to a server, at url. seen lists (method, key, query) of each request.

    rule, if set, is called with each Request, on a thread of its own. It may wait, and returns None to let the request
    pass, or an answer: error(), or request.forward() with changes. If that has `pieces`, these are sent in place of
    the body, and then the connection ends: [answer.body[:100]] cuts it, and a generator can wait in the middle. A rule
    that raises OSError ends the connection without an answer.

    With tls, the files of a certificate and its key, it speaks HTTPS as localhost."""
    request_queue_size = 128

    def __init__(self, behind, tls=None, host="127.0.0.1"):
        super().__init__((host, 0), Request)
        self.behind, self.rule, self.seen = behind, None, []
        self.url = f"http://{host}:{self.server_port}"
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
            self.url = f"https://localhost:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def count(self, method, part=""):
        """Returns how many requests had this method, and this text in their key."""
        return sum(one == method and part in key for one, key, _ in list(self.seen))

    def close(self):
        self.rule = lambda _: error(503, "ServiceUnavailable")  # For connections that are open.
        self.shutdown()
        self.server_close()


class Bucket:
    """with Bucket(server) as bucket: a prefix of its own, behind a proxy of its own. Keys are without the prefix."""

    def __init__(self, server, tls=None):
        self.server, self.prefix, self.proxy = server, f"test-{secrets.token_hex(4)}", Proxy(server, tls)
        self.url = f"s3://{NAME}/{self.prefix}"
        self.arguments = [self.url, "--endpoint", self.proxy.url, "--region", REGION]  # Of `bucket create`.
        self.credentials = server.directory / f"{self.prefix}.credentials"
        self.credentials.touch(0o600)
        self.credentials.write_text(f"{KEY}:{SECRET}\n")
        self.node_keys = f"bucket_credentials: {self.credentials}\nbucket_networks: [127.0.0.0/8]\n"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.proxy.close()

    def give_to(self, cluster, *options, store=None):
        """Runs `bucket create` with these options, and sets --store for the cluster, which has node_keys."""
        must(cluster, "bucket", "create", *self.arguments, *options)
        if store:
            must(cluster, "replication", "update", "--store", store)

    def get(self, key):
        """Returns None if there is no such object."""
        answer = self.server.call("GET", f"{self.prefix}/{key}")
        assert answer.status in (200, 404), answer
        return answer.body if answer.status == 200 else None

    def put(self, key, content):
        caisson.expect(self.server.call("PUT", f"{self.prefix}/{key}", content), 200)

    def delete(self, key):
        caisson.expect(self.server.call("DELETE", f"{self.prefix}/{key}"), 204)

    def _list(self, query):
        answer = self.server.call("GET", "", query=query)
        caisson.expect(answer, 200)
        return ElementTree.fromstring(answer.body)

    def keys(self, below=""):
        """Returns {key: size}."""
        found, query = {}, {"list-type": "2", "prefix": f"{self.prefix}/{below}"}
        while True:
            page = self._list(query)
            for row in page.findall("{*}Contents"):
                found[row.findtext("{*}Key")[len(self.prefix) + 1:]] = int(row.findtext("{*}Size"))
            if page.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = page.findtext("{*}NextContinuationToken")

    def objects(self, digest):
        """Returns the keys of the objects of a blob, without their sums."""
        algorithm, _, digits = digest.partition(":")
        return [key for key in self.keys(f"blobs/{algorithm}/{digits[:2]}/{digits}.") if not key.endswith(".sums")]

    def uploads(self):
        """Returns the keys of the open multipart uploads. MinIO lists none this way."""
        page = self._list({"uploads": "", "prefix": f"{self.prefix}/"})
        return [row.findtext("{*}Key")[len(self.prefix) + 1:] for row in page.findall("{*}Upload")]


def run(cluster, *arguments, node=1, **more):
    """Runs the command line as the administrator of a cluster, with more variables, of which CAISSON names another
    program; never raises for its exit code."""
    variables = {"PATH": os.environ["PATH"], "HOME": str(cluster.dir), "CAISSON_URL": cluster.url(node),
                 "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1], **more}
    return subprocess.run([more.get("CAISSON", caisson.BINARY), *map(str, arguments)], capture_output=True, text=True,
                          timeout=180, env=variables, stdin=subprocess.DEVNULL, check=False)


def must(cluster, *arguments, node=1):
    """As run(), for what must succeed; returns what it prints."""
    done = run(cluster, *arguments, node=node)
    assert done.returncode == 0, f"{arguments}: {done.stdout}{done.stderr}\n{cluster.logs()}"
    return done.stdout
