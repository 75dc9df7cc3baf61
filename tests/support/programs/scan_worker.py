"""A scan worker that speaks the routes and makes up its reports, for tests that need no scanner.

    with ScanWorker(cluster, "dev/shop/**") as worker:      # makes the robot and the scanner; removes them again
        worker.scan(digest, [Finding("CVE-2026-1111")])     # hands in a result; that needs no job
        worker.new_database()
        worker.work({digest: []})                           # does all jobs; returns them
"""
import base64
import collections
import datetime
import gzip
import hashlib
import json
import pathlib
import subprocess
import tempfile
import uuid

IN_TOTO = "application/vnd.in-toto+json"
RESULT = "https://cosign.sigstore.dev/attestation/vuln/v1"
SAME = "urn:caisson:scan:same:v1"
URIS = {"trivy": "pkg:github/aquasecurity/trivy", "grype": "pkg:github/anchore/grype"}

# fixed: a version, or None.
Finding = collections.namedtuple("Finding", "id severity package version fixed",
                                 defaults=("high", "libssl3", "3.0.20-1~deb12u2", "3.0.22-1~deb12u1"))


def _now():
    return datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0)


def _subject(digest):
    algorithm, _, value = digest.partition(":")
    return {"digest": {algorithm: value}}


def report(tool, findings):
    """The tool's JSON. findings None: it understood nothing."""
    if tool == "grype":
        return {"distro": {"name": "" if findings is None else "debian"}, "matches": [
            {"vulnerability": {"id": one.id, "severity": one.severity.title(),
                               "fix": {"state": "fixed" if one.fixed else "not-fixed",
                                       "versions": [one.fixed] if one.fixed else []}},
             "artifact": {"name": one.package, "version": one.version}} for one in findings or ()]}
    if findings is None:
        return {"SchemaVersion": 2}
    return {"SchemaVersion": 2, "Results": [{"Class": "os-pkgs", "Vulnerabilities": [
        {"VulnerabilityID": one.id, "Severity": one.severity.upper(), "PkgName": one.package,
         "InstalledVersion": one.version, "FixedVersion": one.fixed or ""} for one in findings]}]}


class Key:
    """An Ed25519 key pair."""

    def __init__(self):
        self.private = self._openssl("genpkey", "-algorithm", "ed25519")
        self.pem = self._openssl("pkey", "-pubout", text=self.private).decode()

    @staticmethod
    def _openssl(*arguments, text=None):
        return subprocess.run(["openssl", *arguments], input=text, check=True, capture_output=True).stdout

    def envelope(self, statement):
        payload = json.dumps(statement).encode()
        with tempfile.TemporaryDirectory() as directory:
            message = pathlib.Path(directory, "message")
            message.write_bytes(f"DSSEv1 {len(IN_TOTO)} {IN_TOTO} {len(payload)} ".encode() + payload)
            signature = self._openssl("pkeyutl", "-sign", "-rawin", "-inkey", "/dev/stdin", "-in", str(message),
                                      text=self.private)
        return {"payloadType": IN_TOTO, "payload": base64.b64encode(payload).decode(),
                "signatures": [{"sig": base64.b64encode(signature).decode()}]}


class ScanWorker:
    """A scanner for these repositories, and one worker of it. Set node, version or database_time as needed."""

    def __init__(self, cluster, *repositories, name=None, tool="trivy", node=1, **settings):
        self.cluster, self.tool, self.node, self.key = cluster, tool, node, Key()
        self.name = name or f"scan-{uuid.uuid4().hex[:8]}"
        self.version, self.database_time = "0.70.0", _now() - datetime.timedelta(hours=1)
        self.records_gaps = True  # False: it is of a version that did not.
        self._reported = {}
        made = cluster.call(node, f"/api/v1/robots/{self.name}", "PUT", {"person": cluster.admin[0]})
        assert made.status == 201, made
        self.auth = (self.name, made.json()["key"])
        self.settings = {"tool": tool, "key": self.key.pem, "repositories": list(repositories or ["**"]),
                         "database": f"{self.name}/db:2", **settings}
        self.update()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def update(self, **settings):
        self.settings.update(settings)
        answer = self.cluster.call(self.node, f"/api/v1/scanners/{self.name}", "PUT", self.settings)
        assert answer.status in (200, 201, 204), answer

    def close(self):
        for kind in ("scanners", "robots"):
            self.cluster.call(self.node, f"/api/v1/{kind}/{self.name}", "DELETE")

    def new_database(self):
        self.database_time += datetime.timedelta(minutes=1)

    # --- one request each; they return the answer ---

    def call(self, path, method="GET", body=None):
        return self.cluster.call(self.node, f"/api/v1/scans/{path}", method, body, auth=self.auth)

    def ask(self, worker="test-1", wait=0, **more):
        return self.call("next", "POST", {
            "worker": worker, "tool_version": self.version, "database_error": None, "wait": wait,
            "database_time": self.database_time and self.database_time.isoformat(),
            **({"records_gaps": True} if self.records_gaps else {}), **more})

    def pull(self, job, path):
        """A read with the job's key. path: behind the repository's name."""
        return self.cluster.call(self.node, f"/v2/{job['repository']}/{path}", auth=None,
                                 headers={"Authorization": f"Bearer {job['key']}"})

    def put_packages(self, digest, content):
        return self.call(f"{digest}/{self.name}/packages", "PUT", content)

    def statement(self, digest, findings=(), **metadata):
        """findings None: the scanner understood nothing. incomplete=None: the result does not record its gaps."""
        metadata = {"incomplete": [] if self.records_gaps else None, **metadata}
        if metadata["incomplete"] is None:
            del metadata["incomplete"]
        known = {"system": "", "packages": 0} if findings is None else {
            "system": "debian 12", "packages": 103, "installed": "base-files\t12.4\n"}
        return {"_type": "https://in-toto.io/Statement/v1", "subject": [_subject(digest)], "predicateType": RESULT,
                "predicate": {"scanner": {"uri": URIS[self.tool], **self._scanner(),
                                          "result": report(self.tool, findings)},
                              "metadata": {"scanFinishedOn": _now().isoformat(), **known, **metadata}}}

    def put_result(self, digest, statement, key=None):
        return self.call(f"{digest}/{self.name}", "PUT", (key or self.key).envelope(statement))

    def same(self, fingerprints, key=None):
        """fingerprints: by digest."""
        return self.call("same", "POST", (key or self.key).envelope({
            "_type": "https://in-toto.io/Statement/v1", "predicateType": SAME,
            "subject": [{**_subject(digest), "annotations": {"findings": one}} for digest, one in fingerprints.items()],
            "predicate": {"scanner": self._scanner()}}))

    def fail(self, digest, cause="the scanner ended with 1"):
        return self.call(f"{digest}/{self.name}/failure", "POST", {
            "cause": cause, "tool_version": self.version, "database_time": self.database_time.isoformat()})

    def _scanner(self):
        return {"version": self.version, "db": {"lastUpdate": self.database_time.isoformat()}}

    # --- steps that must succeed ---

    def next(self, **more):
        """The next jobs; [] if there are none. wait=SECONDS waits for some."""
        answer = self.ask(**more)
        assert answer.status in (200, 204), answer
        return answer.json()["jobs"] if answer.status == 200 else []

    def job_for(self, digest):
        """Waits for the next job, which must be for this image."""
        jobs = self.next(wait=30)
        assert [job["digest"] for job in jobs] == [digest], jobs
        return jobs[0]

    def scan(self, digest, findings=(), **metadata):
        """Hands in a result, and returns its fingerprint."""
        answer = self.put_result(digest, self.statement(digest, findings, **metadata))
        assert answer.status == 200, answer
        self._reported[digest] = findings
        return answer.json()["findings"]

    def do(self, job, findings=()):
        """Ends a job as a real worker does: with a package list and a result, a result, or "same"."""
        digest, packages = job["digest"], job.get("packages")
        if job["read"] == "layers":
            content = gzip.compress(json.dumps({"image": digest}).encode(), mtime=0)
            answer = self.put_packages(digest, content)
            assert answer.status == 200, answer
            packages = "sha256:" + hashlib.sha256(content).hexdigest()
        elif job["findings"] and self._reported.get(digest, "unknown") == findings:
            answer = self.same({digest: job["findings"]})
            assert answer.status == 200, answer
            return
        self.scan(digest, findings, packageList=packages)

    def work(self, findings=None, wait=0):
        """Does jobs until none is left, and returns them. findings: by digest; other images are clean.
        wait: seconds for the first job."""
        done, jobs = [], self.next(wait=wait)
        while jobs:
            for job in jobs:
                self.do(job, (findings or {}).get(job["digest"], ()))
            done += jobs
            jobs = self.next()
        return done
