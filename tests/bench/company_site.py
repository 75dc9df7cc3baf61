"""The running company of `scripts/bench company`: its nodes, the servers on loopback that they talk to, and the names
that fill the parameters of the OpenAPI document."""
import base64
import contextlib
import datetime
import functools
import hashlib
import http.client
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import urllib.parse

import buckets
import caisson
import company_fill
import gatekeeper
import openapi
import tokens
import upstream
from caisson import digest_of
from company_fill import API, APPROVER, PASSWORD, SCANNER, USER, Many, grant, manifest

SERVICE = "dev/team0/svc0"
LOOPBACK = "".join(f"{kind}_networks: [127.0.0.0/8]\n" for kind in ("webhook", "remote", "access", "bucket"))
LOGGING = "log_level: debug\nlog_format: json\n"  # Each turn over 5 ms is then logged.
CLI_FILE = "linux-amd64"
MANUAL_FILE = "search_index.json"
PLACEHOLDER = re.compile(r"\{(\w+)\}")


def copy(source, target):
    """Links the blobs if it can. They never change, and each node has more than 100,000 of them."""
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("blobs", "history", "*.pid", "*.sock", "caisson.log"),
                    dirs_exist_ok=True)
    for blobs in source.glob("*/blobs"):
        how = "-al" if blobs.stat().st_dev == target.stat().st_dev else "-a"
        subprocess.run(["cp", how, blobs, target / blobs.parent.name], check=True)


def keep_filled(place, size, say, fill=company_fill.fill, nodes=3):
    """Puts stopped nodes of this size into the directory, unless it has them."""
    mark = place / "size.json"
    if mark.exists():
        assert json.loads(mark.read_text()) == size._asdict(), f"{place} has data of another size; name another one"
        return
    place.mkdir(parents=True, exist_ok=True)
    assert not any(place.iterdir()), f"{place} is not empty, and has no complete data of this benchmark"
    with contextlib.closing(caisson.Cluster(nodes)) as cluster:
        fill(cluster, size, say)
        cluster.wait_same_state(60)
        cluster.wait_copies()
        cluster.script("stop")
        for blobs in cluster.dir.glob("*/blobs"):  # Moved, so that they need not be removed during a measurement.
            (place / blobs.parent.name).mkdir()
            shutil.move(blobs, place / blobs.parent.name)
        copy(cluster.dir, place)
    mark.write_text(json.dumps(size._asdict()))


class Copy(caisson.Cluster):
    """Starts a copy of stopped nodes. They keep their ports, because their peers have stored them."""

    def __init__(self, source, extra):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="caisson-test.", dir=caisson.CLUSTERS))
        given = dict(line.split("=") for line in (source / "cluster.conf").read_text().split())
        self.nodes, self.base_port = int(given["nodes"]), int(given["base_port"])
        self.urls = [f"http://127.0.0.1:{self.base_port + i}" for i in range(1, self.nodes + 1)]
        try:
            copy(source, self.dir)
            for path in self.dir.glob("node-*.yaml"):
                text = path.read_text()
                path.write_text(text.replace(re.search(r"^data_dir: (.*)/", text, re.M)[1], str(self.dir)) + extra)
            os.sync()  # Otherwise the log's syncs would wait for the copy.
            self.start()
        except BaseException:
            self.close()
            raise
        self.admin = ("admin", self.env()["CAISSON_ADMIN_PASSWORD"])


def cpu_seconds(pids):
    """Of all threads, including those that have ended. The clock's number is that of clock_getcpuclockid(3)."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def busy_cores(pids, seconds):
    """Lets that time pass, and returns how many cores these processes kept busy."""
    before, begun = cpu_seconds(pids), time.monotonic()
    time.sleep(seconds)
    return (cpu_seconds(pids) - before) / (time.monotonic() - begun)


def filled_in(value, names):
    """Replaces each {name} in the texts of a JSON value."""
    if isinstance(value, dict):
        return {key: filled_in(one, names) for key, one in value.items()}
    if isinstance(value, list):
        return [filled_in(one, names) for one in value]
    return PLACEHOLDER.sub(lambda found: str(names[found[1]]), value) if isinstance(value, str) else value


def operations_of(document):
    """Returns each operation by its id, with `method`, `path` and all its `parameters`."""
    def resolved(one):
        return document["components"]["parameters"][one["$ref"].rpartition("/")[2]] if "$ref" in one else one

    return {one["operationId"]: {**one, "method": method.upper(), "path": path, "parameters": [
        resolved(each) for each in (*methods.get("parameters", ()), *one.get("parameters", ()))]}
        for path, methods in document["paths"].items() for method, one in methods.items() if method != "parameters"}


class Site:
    """All requests go to the leader. enter() keeps a context open for as long as the site is used."""

    def __init__(self, data, size, enter, logging=LOGGING):
        self.size, self.signer, self.enter = size, company_fill.Signer(), enter
        self.started = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0).isoformat()
        self.place = pathlib.Path(enter(tempfile.TemporaryDirectory(prefix="caisson-bench.")))
        self.receiver, self.hub = enter(company_fill.receiver()), enter(upstream.Upstream())
        self.keeper = enter(contextlib.closing(gatekeeper.Gatekeeper()))
        self.keeper.behave = lambda handler, _: gatekeeper.answer(handler, 202)
        self.issuer = enter(contextlib.closing(tokens.Issuer([tokens.Key(self.place, "key")])))
        (self.place / "secrets").mkdir()
        (self.place / "secrets" / "hook").write_text("whsec_" + base64.b64encode(gatekeeper.SECRET).decode())
        (self.place / "bucket-key").touch(0o600)
        (self.place / "bucket-key").write_text(f"{buckets.KEY}:{buckets.SECRET}\n")
        (self.place / f"caisson-{CLI_FILE}").write_bytes(bytes(size.images * 100))  # 10 MB at full size.
        (self.place / MANUAL_FILE).write_bytes(bytes(size.images * 20))  # Like the largest file of the site.
        self.cluster = enter(contextlib.closing(Copy(data, (
            f"{LOOPBACK}{logging}webhook_secrets: {self.place}/secrets\ncli_dir: {self.place}\n"
            f"manual_dir: {self.place}\nbucket_credentials: {self.place}/bucket-key\n"))))
        self.node = self.cluster.leader()
        self.port = self.cluster.base_port + self.node
        self.operations = operations_of(self.call("/api/v1/openapi.json").json())
        self.logins = {"admin": self.cluster.admin, "user": (USER, PASSWORD), "approver": (APPROVER, PASSWORD),
                       "visitor": None}
        with self.many() as admin:
            company_fill.add_webhooks(admin, size, self.receiver.url)
            self._add_settings(admin)
            self.names = self._names() | self._add_records(admin)
        for who in ("user", "approver"):
            caisson.expect(self.call("/v2/", who=who), 200)  # The first request with a password hashes it.

    def many(self, width=1):
        return Many(self.port, self.cluster.admin, width)

    def call(self, path, method="GET", body=None, headers=None, who=None):
        return self.cluster.call(self.node, path, method, body, headers, self.logins[who] if who else True, 120)

    def _add_settings(self, admin):
        """One of each kind that the fill leaves out, most of them because they name a port."""
        self.hub.push("library/app", "1.0")
        for path, body in {
                "remotes/hub": {"upstream": self.hub.url},
                "remotes/mirrored": {"upstream": self.hub.url},
                "mirrors/mirrored": {"repositories": ["library/app"], "remote": "mirrored"},
                "virtuals/all": {"members": ["prod", "hub"]},
                "issuers/github": {"url": self.issuer.url, "client_id": "caisson"},
                "trust/jobs": {"issuer": "github", "claims": {"repository_id": "456", "repository_owner_id": "123"},
                               "bindings": [grant("pull", "prod/**")]},
                "exceptions/cve": {"vulnerability": company_fill.COMMON_CVE, "repositories": "prod/**",
                                   "until": "2099-01-01", "reason": "not reachable"}}.items():
            admin.one("PUT", f"{API}/{path}", body)
        admin.one("GET", "/v2/hub/library/app/manifests/1.0")
        self.logins["scanner"] = SCANNER, admin.one("POST", f"{API}/robots/{SCANNER}/keys", {})["key"]
        self.logins["puller"] = "puller", admin.one("PUT", f"{API}/robots/puller", {
            "person": "admin", "bindings": [grant("pull", "prod/**")]})["key"]

    def _names(self):
        """Values of parameters. For `id` of /api/v1/promotions/{id}, request() tries `getPromotion.id`,
        `promotions.id` and `id`."""
        digest = digest_of(manifest(SERVICE, 0))
        return openapi.PLACES | {
            "user": USER, "subject": USER, "group": "staff", "robot": SCANNER, "account": SCANNER, "scanner": SCANNER,
            "pipeline": "team0", "stage": "prod", "from": "test", "to": "prod", "retention": "team0",
            "webhook": "team0", "mirror": "mirrored", "node": f"node-{self.node}", "file": CLI_FILE, "q": "svc",
            "name": SERVICE, "repository": SERVICE, "tag": "1.0.0", "digest": digest, "prefix": digest[:15],
            "layer": digest_of(company_fill.LAYERS[0]), "helm.name": "charts", "getReadme.name": "public/tool0",
            "explainVirtual.repository": "team0/svc0", "receiver": self.receiver.url, "hub": self.hub.url,
            "issuer_url": self.issuer.url, "keeper": self.keeper.url, "password": PASSWORD, "nonce": "1" * 64}

    def _add_records(self, admin):
        """Returns the names of what has no fixed name."""
        digest = digest_of(manifest(SERVICE, 0))
        company_fill.attach(admin, "other/group0/app0", "application/spdx+json", json.dumps({
            "spdxVersion": "SPDX-2.3", "SPDXID": "SPDXRef-DOCUMENT", "packages": [
                {"SPDXID": f"SPDXRef-{i}", "name": f"libpackage{i}", "versionInfo": "1.0"}
                for i in range(self.size.findings * 10)]}).encode())
        attached = admin.one("GET", f"{API}/repositories/other/group0/app0/images/1.0.0/attachments")
        promotion = admin.one("GET", f"{API}/promotions?repository=prod/team0/svc0&state=committed")["promotions"][0]
        evidence = json.dumps(admin.one("GET", f"{API}/promotions/{promotion['id']}/scans"))
        candidate = admin.one("POST", f"{API}/candidates", {"pipeline": "team0", "name": "first",
                                                            "items": [{"repo": SERVICE, "digest": digest}]})
        key = admin.one("POST", f"{API}/access/keys", {"name": "proof"})["password"]
        return {"promotions.id": promotion["id"], "candidate": candidate["id"],
                "getMemberProof.key": hashlib.sha256(key.encode()).hexdigest()[:16],
                "attachment": attached["attachments"][0]["id"],
                "getChartValues.name": "charts/chart0", "getChartValues.digest": "1.0.0", "path": MANUAL_FILE,
                "getPromotionFindings.digest": re.search(r'"findings": "(sha256:\w+)"', evidence)[1],
                **{f"{one}.{key}": value for one in ("listAttachments", "getAttachment", "getAttachmentDocument")
                   for key, value in (("name", "other/group0/app0"), ("digest", "1.0.0"))}}

    def pulled_paths(self):
        """Manifests by tag and layers, in turn, from all of prod."""
        return [f"/v2/prod{name.removeprefix('dev')}/{path}" for i, name in enumerate(company_fill.services(self.size))
                for path in ("manifests/1.0.0", f"blobs/{company_fill.DESCRIBED_LAYERS[i % 4]['digest']}")]

    def request(self, operation, given, names):
        """Returns (path, method). given: values of parameters; required ones that it lacks are looked up in names."""
        if operation not in self.operations:  # "GET /v2/..."
            return filled_in(operation, names).split()[::-1]
        one, query = self.operations[operation], dict(given)
        path, subject = one["path"], one["path"].removeprefix(API).split("/")[1]
        for parameter in one["parameters"]:
            name = parameter["name"]
            if name not in query and parameter.get("required"):
                query[name] = names.get(f"{operation}.{name}") or names.get(f"{subject}.{name}") or names[name]
            if parameter["in"] == "path":
                path = path.replace(f"{{{name}}}", filled_in(query.pop(name), names))
        return path + ("?" + urllib.parse.urlencode(filled_in(query, names)) if query else ""), one["method"]

    def usual_body(self, operation):
        """The body that the tests have for it. Its addresses become those of a server of this run."""
        if "requestBody" not in self.operations.get(operation, ()):
            return None
        return json.loads(re.sub(r'https?://[^"/]+', self.receiver.url, json.dumps(openapi.GOOD.get(operation, {}))))

    def first_event(self, path):
        """Returns an answer that has the first line of an endless stream."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)) as connection:
            connection.request("GET", path, headers={"Authorization": company_fill.basic(self.cluster.admin)})
            response = connection.getresponse()
            return caisson.Answer(response.status, response.headers, response.readline())

    @functools.cached_property
    def pids(self):
        return [self.cluster.pid(node) for node in range(1, self.cluster.nodes + 1)]
