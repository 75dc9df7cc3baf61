"""Caisson shows and judges what the real Trivy and Grype report when they scan a large image themselves."""
import collections
import contextlib
import datetime
import io
import json
import subprocess
import urllib.parse
import zipfile

import pytest

import caisson
from pipelines import PROMOTIONS, put_pipeline
from scan_site import Site, scanning
from signer import Attacher, Signer

pytestmark = [pytest.mark.interop,
              pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))]

SEVERITIES = ("critical", "high", "medium", "low")
OPENVEX = "https://openvex.dev/ns/v0.2.0"
SHARED = "CVE-2026-5000"  # All namesakes have it.
OF_SYSTEM = {"sqlite3": "3.40.1-2", "zlib1g": "1:1.2.13-1", "login": "1:4.13-1"}
ON_SYSTEM = [scanning.Advisory(SHARED, "sqlite3", "3.50.0-1"), scanning.Advisory("CVE-2026-5001", "zlib1g", "1:1.3-1"),
             scanning.Advisory("CVE-2026-5002", "zlib1g", None, "low")]

# files: bytes by path. exempt: the package URLs by vulnerability that OpenVEX declares not affected.
Application = collections.namedtuple("Application", "files advisories exempt")


def invent(names, source):
    """Every other package has one to three advisories, of which the first is fixed in 2.0.0 and the others in 3.0.0."""
    return [scanning.Advisory(f"CVE-2026-{10000 + 3 * i + k}", name, "3.0.0" if k else "2.0.0",
                              SEVERITIES[(i + k) % 4], source=source)
            for i, name in enumerate(names[::2]) for k in range(i % 3 + 1)]


def node_application():
    names = [f"@scope{i % 7}/lib{i}" if i % 5 == 4 else f"lib{i}" for i in range(1200)]
    namesakes = ["sqlite3", "parser", "@acme/parser"]
    places = [("", name, "1.0.0") for name in names + namesakes]
    places += [("lib1/node_modules/", name, "2.5.0") for name in names[::6]]
    places += [("lib3/node_modules/", name, "1.0.0") for name in names[::50]]
    return Application(
        {f"app/node_modules/{under}{name}/package.json": json.dumps({"name": name, "version": version}).encode()
         for under, name, version in places},
        [*invent(names, "npm"), *(scanning.Advisory(SHARED, name, "2.0.0", source="npm") for name in namesakes),
         scanning.Advisory("CVE-2026-5003", "lib6", "3.0.0", source="npm"),
         scanning.Advisory("CVE-2026-5004", "lib12", "3.0.0", "medium", source="npm")],
        {SHARED: ["pkg:deb/debian/sqlite3", "pkg:npm/%40acme/parser@1.0.0"], "CVE-2026-5003": ["pkg:npm/lib6@1.0.0"],
         "CVE-2026-5004": ["pkg:npm/lib12"], "CVE-2026-10000": ["pkg:npm/lib0@9.9.9"]})


def jar(name, version, inner=()):
    group, artifact = name.split(":")
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\n")
        archive.writestr(f"META-INF/maven/{group}/{artifact}/pom.properties",
                         f"groupId={group}\nartifactId={artifact}\nversion={version}\n")
        for path, content in inner:
            archive.writestr(path, content)
    return out.getvalue()


def java_application():
    def file(folder, name, version):
        return f"{folder}/{name.split(':')[1]}-{version}.jar", jar(name, version)

    names = [f"org.group{i % 9}:lib{i}" for i in range(400)]
    namesakes = ["org.xerial:sqlite3", "com.acme:parser", "org.other:parser"]
    files = dict([*(file("app/lib", name, "1.0.0") for name in names),
                  *(file(f"opt/{i}", name, "1.0.0") for i, name in enumerate(namesakes))])
    inner = [file("BOOT-INF/lib", name, "2.5.0") for name in names[::6]]
    files["app/shop-1.0.0.jar"] = jar("com.shop:shop", "1.0.0", inner)
    return Application(
        files,
        [*invent(names, "maven"), *(scanning.Advisory(SHARED, name, "2.0.0", source="maven") for name in namesakes),
         scanning.Advisory("CVE-2026-5003", names[6], "3.0.0", source="maven")],
        {SHARED: ["pkg:deb/debian/sqlite3", "pkg:maven/com.acme/parser@1.0.0"],
         "CVE-2026-5003": ["pkg:maven/org.group6/lib6@2.5.0"], "CVE-2026-5001": ["pkg:deb/debian/zlib1g"]})


class Direct:
    """The tools, run on the image as a user would run them."""

    def __init__(self, place, image, advisories):
        self.place, self.advisories = place, (*scanning.ADVISORIES, *advisories)
        descriptor = {"mediaType": image.media_type, "digest": image.digest, "size": len(image.manifest)}
        self.write("image", {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}',
                             "index.json": json.dumps({"schemaVersion": 2, "manifests": [descriptor]}).encode()})
        self.write("image/blobs/sha256", {caisson.digest_of(one)[7:]: one for one in (image.manifest, *image.blobs)})

    def write(self, folder, files):
        (self.place / folder).mkdir(parents=True, exist_ok=True)
        for name, content in files.items():
            (self.place / folder / name).write_bytes(content)

    def run(self, tool, *arguments):
        environment = {"HOME": str(self.place), "GRYPE_DB_CACHE_DIR": "grype", "GRYPE_DB_AUTO_UPDATE": "false",
                       "GRYPE_CHECK_FOR_APP_UPDATE": "false", "GRYPE_DB_VALIDATE_AGE": "false"}
        done = subprocess.run([scanning.program(tool), *arguments], cwd=self.place, env=environment,
                              capture_output=True, timeout=600, check=False)
        assert done.returncode == 0, done.stderr.decode()
        return done.stdout

    def trivy(self, *more):
        """Yields (ID, package URL, name, version, severity, fix, path) for each place of each finding."""
        self.write("trivy/db", scanning.database_files("trivy", self.advisories))
        self.write("trivy/java-db", scanning.java_index_files({}))
        report = self.run("trivy", "image", "--cache-dir=trivy", "--skip-db-update", "--skip-java-db-update",
                          "--skip-version-check", "--disable-telemetry", "--offline-scan", "--scanners=vuln",
                          "--format=json", "--input=image", *more)
        for result in json.loads(report)["Results"]:
            for one in result.get("Vulnerabilities", ()):
                yield (one["VulnerabilityID"], one["PkgIdentifier"]["PURL"], one["PkgName"], one["InstalledVersion"],
                       one["Severity"].lower(), one.get("FixedVersion"), one.get("PkgPath"))

    def grype(self):
        """The same."""
        self.write("new", scanning.database_files("grype", self.advisories))
        self.run("grype", "db", "import", "new/vulnerability.db")
        for match in json.loads(self.run("grype", "--output=json", "oci-dir:image"))["matches"]:
            one, package = match["vulnerability"], match["artifact"]
            for location in package["locations"]:
                yield (one["id"], package["purl"], package["name"], package["version"], one["severity"].lower(),
                       ", ".join(one["fix"]["versions"]) or None, location["path"])


def without_qualifiers(places):
    """The tools write other qualifiers for an image than for its package list."""
    return {(id_, urllib.parse.unquote(purl.partition("?")[0]), *rest) for id_, purl, *rest in places}


def openvex(digest, exempt):
    """Trivy does not know the digest of an image in a folder, so each statement also has the packages as products."""
    return {"@context": OPENVEX, "@id": "urn:vex:shop", "author": "security", "version": 1,
            "timestamp": datetime.datetime.now(datetime.UTC).isoformat(), "statements": [
                {"vulnerability": {"name": id_}, "status": "not_affected",
                 "justification": "vulnerable_code_not_present", "products": [
                     {"@id": f"pkg:oci/web@{digest}", "subcomponents": [{"@id": purl} for purl in purls]},
                     *({"@id": purl} for purl in purls)]} for id_, purls in exempt.items()]}


def count(places):
    """Caisson counts a package once, in however many places it is."""
    return collections.Counter(place[4] for place in {place[:5] for place in places})


@pytest.fixture(scope="module")
def node(binary):
    with contextlib.closing(caisson.Cluster(1)) as cluster:
        yield cluster


def judge(site, signer, limits):
    put_pipeline(site.cluster, {
        "pipeline": site.name, "keys": {"registry": {"scanner": site.name}, "security": {"pem": signer.pem}},
        "stages": [{"name": "dev", "repos": f"{site.name}/*", "write": "open"},
                   {"name": "prod", "repos": f"prod/{site.name}/*", "write": "promotion-only", "from": "dev", "gates": [
                       {"id": "scan", "type": "vulnerabilities", "signers": ["registry"], "vex": ["security"],
                        "max": limits}]}]})

    def decided():
        answer = site.cluster.call(1, PROMOTIONS, "POST", {"pipeline": site.name, "to": "prod", "dry_run": True,
                                                           "items": [{"repo": site.repository, "tag": "1"}]})
        return next((one for one in answer.json()["gates"] if one["id"] == "scan" and one["result"] != "pending"), None)

    return caisson.wait_until(decided, 30, "the gate has decided")


@pytest.mark.parametrize("tool", scanning.TOOLS)
@pytest.mark.parametrize("make", [node_application, java_application])
def test_lists_and_gates_agree_with_the_tools(node, tmp_path, tool, make):
    application, signer = make(), Signer(tmp_path)
    image = scanning.image(seed=tool, packages=OF_SYSTEM, files=application.files)
    advisories = [*ON_SYSTEM, *application.advisories, *scanning.OF_PROBES.values()]
    direct = Direct(tmp_path, image, advisories)
    reported = without_qualifiers(getattr(direct, tool)())
    assert len(reported) > 400 and len({place[1] for place in reported if place[0] == SHARED}) == 4

    with contextlib.closing(Site(node, tmp_path, tool, scanning.program(tool))) as site:
        site.push_database(*advisories)
        site.push("1", image)
        site.once()
        listed = site.scans(image.digest)["list"]
        assert without_qualifiers(
            (one["vulnerability"], one["purl"], one["package"], one["version"], one["severity"], one["fixed_in"], path)
            for one in listed for path in one.get("paths") or [None]) == reported
        assert len(listed) == count(reported).total()

        # No vulnerable package is listed a second time, in another spelling, as one without a finding.
        for name in {place[2] for place in reported if place[0] in (SHARED, "CVE-2026-5001")}:
            found = node.call(1, f"/api/v1/findings?installed=true&package={name}").json()["findings"]
            rows = [one for one in found if one["digest"] == image.digest]
            assert rows and all(row["vulnerability"] for row in rows), rows
        assert "1:4.13-1" in site.command("image", "list", site.repository, "--package", "login")

        document = openvex(image.digest, application.exempt)
        direct.write("vex", {"shop.json": json.dumps(document).encode()})
        left = count(direct.trivy("--vex=vex/shop.json"))
        assert count(reported).total() - left.total() in (4, 5)
        Attacher(node).attest(1, site.repository, image.digest, signer, OPENVEX, document)
        assert judge(site, signer, left)["result"] == "pass"
        for severity in SEVERITIES:
            gate = judge(site, signer, {**left, severity: left[severity] - 1})
            assert f"{left[severity]} {severity}, but the limit" in gate["detail"], gate
        node.call(1, f"/api/v1/pipelines/{site.name}", "DELETE")
