"""A story for the web page: a pipeline with images and promotions in every state, and people with different
rights. Passwords are the names followed by `-password`."""
import json
import pathlib
import random
import tempfile

import caisson
from signer import Attacher, Signer

MEMBERS = {"ci": [("pull,push", "**")], "alice": [("pull", "**"), ("approve", "prod/**")],
           "bob": [("pull", "**"), ("approve", "prod/**")], "carol": [("pull", "**"), ("approve", "prod/**")],
           "dave": [("pull", "dev/shop/web")], "erin": [("pull", "**")]}
PIPELINE = {
    "pipeline": "shop",
    "groups": {"release-managers": ["alice", "bob", "carol"]},
    "stages": [
        {"name": "dev", "repos": "dev/shop/*", "write": "open"},
        {"name": "test", "repos": "test/shop/*", "write": "promotion-only", "from": "dev", "gates": [
            {"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": "ci"}]}]},
        {"name": "prod", "repos": "prod/shop/*", "write": "promotion-only", "from": "test",
         "override": {"group": "release-managers", "min": 2, "ttl": "1h"},
         "gates": [{"id": "size", "type": "size", "maxImage": "1GiB"},
                   {"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}, "onMissing": "pass"},
                   {"id": "slow", "type": "status", "contexts": [{"name": "load", "reporter": "ci"}]},
                   {"id": "4eyes", "type": "approvals", "rules": [{"group": "release-managers", "min": 2}]}]}]}
# As Trivy reports them: id, severity, package, its version, and the fixed one.
CRITICAL = ("CVE-2026-1111", "CRITICAL", "libssl3", "3.0.11", "3.0.12")
MILD = [("CVE-2026-2040", "MEDIUM", "zlib1g", "1.2.13", "1.3.1"), ("CVE-2025-7731", "LOW", "tar", "1.34", "")]
HOSTILE = "\"><img src=x onerror=\"document.title='owned'\"><script>document.title='owned'</script>"


def login(name):
    return name, f"{name}-password"


def commit_of(tag):
    return "%040x" % random.Random(tag).getrandbits(160)


def id_of(answer):
    """Returns the id of the requested promotion, even if a gate blocks it at once."""
    found = answer.json()
    return (found["errors"][0]["detail"] if "errors" in found else found)["id"]


class Releases:
    def __init__(self, cluster):
        self.cluster = cluster
        for name, grants in MEMBERS.items():
            self.do("PUT", f"/users/{name}", {"password": login(name)[1], "bindings": [
                {"actions": actions.split(","), "repositories": pattern} for actions, pattern in grants]}, 201)
        self.keys = tempfile.TemporaryDirectory()
        self.signer = Signer(pathlib.Path(self.keys.name))
        self.pipeline = {**PIPELINE, "keys": {"ci": {"pem": self.signer.pem}}}
        self.do("PUT", "/pipelines/shop", self.pipeline)

    def do(self, method, path, body=None, *statuses, user=None):
        """Sends a request and returns the answer's document; statuses: the expected ones, by default 200 to 202."""
        answer = self.cluster.call(1, "/api/v1" + path, method, body, auth=login(user) if user else True)
        assert answer.status in (statuses or (200, 201, 202)), (path, answer)
        return answer.json() if answer.body else None

    # --- images ---

    def push(self, repository, tag, labels=None, layers=("debian:12 root filesystem", "COPY app /usr/bin/app"),
             architectures=("amd64", "arm64")):
        """Pushes an index with an image for each architecture, whose last layer depends on the tag; returns its
        digest."""
        entries = [self._push_image(repository, tag, labels or {}, layers, architecture)
                   for architecture in architectures]
        index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": entries}).encode()
        put = self.cluster.put_manifest(1, repository, tag, index, caisson.INDEX, login("ci"))
        assert put.status == 201, put
        return caisson.digest_of(index)

    def _push_image(self, repository, tag, labels, layers, architecture):
        seeds = [f"{repository}{architecture}{number}" for number in range(len(layers))]
        seeds[-1] += tag
        described = [self._push_blob(repository, caisson.LAYER, random.Random(seed).randbytes(5000)) for seed in seeds]
        config = self._push_blob(repository, caisson.CONFIG, json.dumps({
            "architecture": architecture, "os": "linux", "created": "2026-12-22T08:14:00Z",
            "rootfs": {"type": "layers", "diff_ids": [one["digest"] for one in described]},
            "history": [{"created": "2026-12-22T08:14:00Z", "created_by": line} for line in layers],
            "config": {"User": "1000", "Entrypoint": ["/usr/bin/app"], "Env": [f"VERSION={tag}"], "Labels": {
                "org.opencontainers.image.revision": commit_of(tag),
                "org.opencontainers.image.source": "https://git.example/shop", **labels}}}).encode())
        manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": config,
                               "layers": described}).encode()
        digest = caisson.digest_of(manifest)
        put = self.cluster.put_manifest(1, repository, digest, manifest, auth=login("ci"))
        assert put.status == 201, put
        return {"mediaType": caisson.MANIFEST, "digest": digest, "size": len(manifest),
                "platform": {"os": "linux", "architecture": architecture}}

    def _push_blob(self, repository, media_type, data):
        return {"mediaType": media_type, "size": len(data),
                "digest": self.cluster.push_blob(1, repository, data, login("ci"))}

    def report(self, digest, context, state="success", url="https://ci.example/7"):
        self.do("POST", "/statuses", {"digest": digest, "context": context, "state": state, "url": url}, user="ci")

    def scan(self, name, digest, found, team="shop"):
        """Attaches a signed report to each platform of the image in dev."""
        repository, keys = f"dev/{team}/{name}", ("VulnerabilityID", "Severity", "PkgName", "InstalledVersion",
                                                  "FixedVersion")
        report = {"scanner": {"uri": "pkg:github/aquasecurity/trivy@0.58", "result": {
            "SchemaVersion": 2, "Results": [{"Vulnerabilities": [dict(zip(keys, one)) for one in found]}]}}}
        index = self.cluster.call(1, f"/v2/{repository}/manifests/{digest}", headers={"Accept": caisson.INDEX})
        for image in index.json()["manifests"]:
            Attacher(self.cluster, login("ci")).attest(1, repository, image["digest"], self.signer,
                                                       "https://cosign.sigstore.dev/attestation/vuln/v1", report)

    # --- promotions ---

    def ask(self, name, tag, to, reason="", tags=None):
        """Requests a promotion as ci, whatever the gates say; returns its id. tags: for the next stage."""
        source = {"test": "dev", "prod": "test"}[to]
        item = {"repo": f"{source}/shop/{name}", "tag": tag, **({"tags": tags} if tags else {})}
        return id_of(self.cluster.call(1, "/api/v1/promotions", "POST", {
            "pipeline": "shop", "to": to, "reason": reason, "items": [item]}, auth=login("ci")))

    def approve(self, promotion, user, decision="approve", comment=""):
        self.do("POST", f"/promotions/{promotion}/approvals", {"decision": decision, "comment": comment}, user=user)

    def until_committed(self, promotion):
        state = self.cluster.call(1, f"/api/v1/promotions/{promotion}?wait=30").json()["state"]
        assert state == "committed", state

    def bring(self, name, tag, to="prod", tags=None, found=None):
        """Brings a new image up to this stage; returns its digest. tags: for prod. found: by its scan, if any."""
        digest = self.push(f"dev/shop/{name}", tag)
        if found is not None:
            self.scan(name, digest, found)
        self.report(digest, "e2e")
        self.report(digest, "load")
        self.until_committed(self.ask(name, tag, "test"))
        if to == "prod":
            promotion = self.ask(name, tag, "prod", f"CHG-{tag}", tags)
            self.approve(promotion, "alice", comment="release notes read")
            self.approve(promotion, "bob")
            self.until_committed(promotion)
        return digest

    def tell(self):
        """web: 1.4.1 is stable in prod, 1.4.2 waits for a second approval, and 1.5.0 is blocked before test; api:
        2.0.0 is everywhere, and 2.1.0 is blocked before prod by a critical vulnerability."""
        self.bring("web", "1.4.1", tags=["1.4.1", "stable"], found=MILD)
        self.bring("api", "2.0.0", tags=["2.0.0", "stable"])
        self.bring("api", "2.1.0", "test", found=[CRITICAL, *MILD])
        self.ask("api", "2.1.0", "prod", "CHG-1043: payment by invoice", ["2.1.0", "stable"])
        self.bring("web", "1.4.2", "test", found=[])
        waiting = self.ask("web", "1.4.2", "prod", "CHG-1042: checkout without a reload", ["1.4.2", "stable"])
        self.approve(waiting, "alice", comment="tests are green")
        self.report(self.push("dev/shop/web", "1.5.0"), "e2e", "failure")
        self.ask("web", "1.5.0", "test")
        return waiting


def page_as(shop, open_browser, user, **more):
    """The page in a new browser, logged in."""
    name = shop.cluster.admin if user == "admin" else login(user)
    return open_browser(shop.cluster.url(1), **more).log_in(name)


def new_waiting(shop, tag):
    """Returns the id of a promotion into prod with one of two approvals."""
    shop.bring("web", tag, "test")
    waiting = shop.ask("web", tag, "prod")
    shop.approve(waiting, "alice")
    return waiting
