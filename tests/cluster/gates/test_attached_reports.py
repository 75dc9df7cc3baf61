"""Attached scan reports: when they are read, how they are stored, and what a refused one does."""
import base64
import datetime
import json

import pytest

import caisson
import command
from pipelines import PROMOTIONS, new_name
from restores import _restored  # noqa: F401 (a fixture)
from signer import DSSE, Attacher, Signer
from small_disk import small_disk

VULNERABILITIES = "https://cosign.sigstore.dev/attestation/vuln/v1"
OPENVEX = "https://openvex.dev/ns/v0.2.0"
TRIVY, GRYPE = "pkg:github/aquasecurity/trivy@0.70", "pkg:github/anchore/grype@0.110"
MIB = 1 << 20
# Any finding makes this gate ask for an excerpt.
DENIES = {"deny": ["CVE-2026-666"], "max": {"critical": 0}}


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    place = tmp_path_factory.mktemp("keys")
    return {name: Signer(place, name) for name in ("ci", "other")}


def predicate(result, uri=TRIVY):
    return {"scanner": {"uri": uri, "result": result},
            "metadata": {"scanFinishedOn": datetime.datetime.now(datetime.UTC).isoformat()}}


def trivy(*ids, severity="CRITICAL", **more):
    return {"SchemaVersion": 2, "Results": [{"Target": "app", "Class": "lang-pkgs", "Vulnerabilities": [
        {"VulnerabilityID": one, "PkgName": "parser", "InstalledVersion": "1.0", "Severity": severity, **more}
        for one in ids]}]}


def references(cve):
    return [f"https://git.kernel.org/stable/c/{cve[9:]:0>38}{i:02}" for i in range(24)]


def long_trivy(n):
    """Each finding has the members and the length of a real one for the kernel's headers."""
    vector = "CVSS:3.1/AV:L/AC:L/PR:L/UI:N/S:U/C:N/I:N/A:H"
    return {"SchemaVersion": 2, "Results": [{"Target": "debian", "Class": "os-pkgs", "Vulnerabilities": [{
        "VulnerabilityID": (cve := f"CVE-2025-{i}"), "PkgID": "linux-libc-dev@6.1.0-1", "PkgName": "linux-libc-dev",
        "PkgIdentifier": {"PURL": "pkg:deb/debian/linux-libc-dev@6.1.0-1?arch=amd64", "UID": "0" * 16},
        "InstalledVersion": "6.1.0-1", "FixedVersion": "6.1.9-1", "Status": "fixed",
        "Layer": {"Digest": "sha256:" + "0" * 64, "DiffID": "sha256:" + "1" * 64}, "SeveritySource": "nvd",
        "PrimaryURL": f"https://avd.aquasec.com/nvd/{cve}", "Title": f"kernel: the fault {i}",
        "DataSource": {"ID": "debian", "Name": "Debian Security Tracker", "URL": "https://salsa.debian.org"},
        "Description": "A fault. " * 100, "Severity": "LOW", "CweIDs": ["CWE-476"],
        "VendorSeverity": dict.fromkeys(("alma", "amazon", "nvd", "redhat", "ubuntu"), 1),
        "CVSS": {source: {"V3Vector": vector, "V3Score": 5.5} for source in ("nvd", "redhat")},
        "References": references(cve), "PublishedDate": "2025-01-01T00:00:00Z",
        "LastModifiedDate": "2025-01-01T00:00:00Z"} for i in range(n)]}]}


def long_grype(n):
    def record(cve, **more):
        return {"id": cve, "dataSource": f"https://nvd.nist.gov/vuln/detail/{cve}", "namespace": "nvd:cpe",
                "severity": "Low", "description": "A fault. " * 45, "urls": [], "cvss": [
                    {"source": "nvd@nist.gov", "type": "Primary", "version": "3.1", "vendorMetadata": {},
                     "vector": "CVSS:3.1/AV:L/AC:L/PR:L/UI:N/S:U/C:N/I:N/A:H",
                     "metrics": {"baseScore": 5.5, "exploitabilityScore": 1.8, "impactScore": 3.6}}],
                "epss": [{"cve": cve, "epss": 0.1, "percentile": 0.1, "date": "2026-01-01"}], **more}

    package = {"name": "linux-libc-dev", "version": "6.1.0-1"}
    return {"distro": {"name": "debian", "version": "12"}, "matches": [{
        "vulnerability": record(cve := f"CVE-2025-{i}", fix={"versions": ["6.1.9-1"], "state": "fixed"},
                                advisories=[], risk=0.1),
        "relatedVulnerabilities": [record(cve, urls=references(cve)[:12])],
        "matchDetails": [{"type": "exact-indirect-match", "matcher": "dpkg-matcher",
                          "searchedBy": {"distro": {"type": "debian", "version": "12"}, "package": package},
                          "found": {"vulnerabilityID": cve, "versionConstraint": "< 6.1.9-1 (deb)"}}],
        "artifact": {**package, "id": "0" * 16, "type": "deb", "language": "", "licenses": ["GPL-2"],
                     "locations": [{"path": path, "layerID": "sha256:" + "0" * 64, "accessPath": path}
                                   for path in ("/var/lib/dpkg/status", "/usr/share/doc/linux/copyright")],
                     "cpes": ["cpe:2.3:a:linux:linux:6.1.0-1:*:*:*:*:*:*:*"] * 3, "upstreams": [{"name": "linux"}],
                     "purl": "pkg:deb/debian/linux-libc-dev@6.1.0-1?arch=amd64"}} for i in range(n)]}


class Shop:
    """A pipeline with keys, and an image in dev. Without settings, prod has no gate."""

    def __init__(self, cluster, keys, **settings):
        self.cluster, self.keys, self.name = cluster, keys, new_name()
        self.repository = f"dev/{self.name}/web"
        self.guard(**settings)
        self.digest = self.push("1.0.0")

    def guard(self, names=("ci", "other"), **settings):
        gates = [{"id": "scan", "type": "vulnerabilities", "signers": ["ci"], **settings}] if settings else []
        caisson.expect(self.cluster.call(1, f"/api/v1/pipelines/{self.name}", "PUT", {
            "keys": {name: {"pem": self.keys[name].pem} for name in names}, "stages": [
                {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
                {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
                 "gates": gates}]}), 200)

    def push(self, tag, repository=None):
        return self.cluster.push_image(1, repository or self.repository, tag, f"{self.name}{repository}{tag}")

    def attach(self, document, digest=None, signer="ci", repository=None):
        return Attacher(self.cluster).attest(1, repository or self.repository, digest or self.digest,
                                             self.keys[signer], VULNERABILITIES, document)

    def delete(self, reference):
        caisson.expect(self.cluster.call(1, f"/v2/{self.repository}/manifests/{reference}", "DELETE"), 202)

    def gate(self, node=1, repositories=None):
        """The outcome in a dry run."""
        answer = self.cluster.call(node, PROMOTIONS, "POST", {
            "pipeline": self.name, "to": "prod", "dry_run": True,
            "items": [{"repo": one, "tag": "1.0.0"} for one in repositories or [self.repository]]}, timeout=300)
        caisson.expect(answer, 200)
        return next(one for one in answer.json()["gates"] if one["id"] == "scan")

    def wait_found(self, cve, digests, node=1):
        def found():
            answer = self.cluster.call(node, f"/api/v1/findings?n=1000&cve={cve}")
            return {row["digest"] for row in answer.json().get("findings", []) if row["repository"] == self.repository}

        caisson.wait_until(lambda: found() == set(digests), 30, f"the search finds {cve}")


def tables_with(cluster, cve, node=1):
    """The files of the blobs that nodes have made of reports with this vulnerability."""
    files = (path for path in (cluster.data_dir(node) / "blobs").rglob("*") if path.is_file())
    return [path for path in files
            if (content := path.read_bytes()).startswith(b'{"findings":') and cve.encode() in content]


# --- when reports are read ---

def test_a_predicate_does_not_choose_the_report_that_is_searched(cluster, keys):
    shop = Shop(cluster, keys)
    shop.attach(predicate(trivy("CVE-2026-7001")) | {"report": "sha256:" + "0" * 64})
    shop.wait_found("CVE-2026-7001", [shop.digest])


def test_reports_of_old_and_untagged_images_are_read_without_a_gate(cluster, keys):
    shop = Shop(cluster, keys)
    untagged, tagged = shop.push("0.1.0"), shop.push("0.2.0")
    shop.delete("0.1.0")
    shop.push("2.0.0")
    for digest in (shop.digest, untagged):
        shop.attach(predicate(trivy("CVE-2026-1001")), digest)
    envelope = keys["ci"].attestation(tagged, VULNERABILITIES, predicate(trivy("CVE-2026-1001")))
    Attacher(cluster).tag(2, shop.repository, tagged.replace(":", "-") + ".att", [(DSSE, envelope, None)])
    shop.wait_found("CVE-2026-1001", [shop.digest, untagged, tagged], node=3)


def test_all_reports_are_read_again_with_new_keys(cluster, keys):
    shop = Shop(cluster, keys)
    shop.guard(names=["other"])
    digests = [shop.push(f"0.{i}.0") for i in range(40)]
    for digest in digests:
        shop.attach(predicate(trivy("CVE-2026-1003")), digest)
    shop.attach(predicate(trivy("CVE-2026-1002")), signer="other")
    shop.wait_found("CVE-2026-1002", [shop.digest])
    shop.guard(names=["ci"])
    shop.wait_found("CVE-2026-1003", digests)


# --- gates ---

def test_each_node_judges_the_reports_of_several_scanners_in_one_call(cluster, keys):
    for node in (1, 2, 3):
        shop = Shop(cluster, keys, **DENIES)
        both = predicate(trivy("CVE-2026-1", severity="LOW"))
        both["scanners"] = [{"uri": "pkg:github/acme/scan", "result": trivy("CVE-2026-666", severity="LOW")}]
        shop.attach(both)
        gate = shop.gate(node)
        assert gate["result"] == "fail" and "CVE-2026-666" in gate["detail"], gate


@pytest.mark.slow
def test_a_set_with_more_tasks_than_one_round_is_decided_in_one_call(fresh_cluster, keys):
    shop = Shop(fresh_cluster(nodes=1), keys, **DENIES)
    repositories = [f"dev/{shop.name}/app-{i}" for i in range(200)]
    for i, repository in enumerate(repositories):
        digest = shop.push("1.0.0", repository)
        for scanner in (TRIVY, GRYPE):
            report = trivy(f"CVE-2025-{i}", severity="LOW", Title=scanner)
            shop.attach(predicate(report, scanner), digest, repository=repository)
    shop.guard(names=["ci"], **DENIES)  # All findings become void.
    gate = shop.gate(repositories=repositories)
    assert gate["result"] == "pass", gate


@pytest.mark.parametrize("bad", [{"SchemaVersion": 2, "Results": [{"Vulnerabilities": "many"}]}, {"runs": []},
                                 trivy(None)], ids=["no list", "SARIF", "no ID"])
def test_an_older_report_does_not_pass_for_a_malformed_one(cluster, keys, bad):
    shop = Shop(cluster, keys, **DENIES)
    shop.attach(predicate(trivy()))
    shop.attach(predicate(bad), signer="other")  # The gate does not name this signer.
    assert shop.gate()["result"] == "pass"
    refused = shop.attach(predicate(bad))
    assert shop.gate(2)["code"] == "SCAN_REFUSED"
    shop.delete(refused)
    shop.attach(predicate(trivy(), GRYPE))
    assert shop.gate(3)["code"] == "SCAN_REFUSED"
    shop.attach(predicate(trivy()))
    assert shop.gate()["result"] == "pass"


@pytest.mark.parametrize("bad, good, is_first", [("ci", "other", False), ("other", "ci", False), ("ci", "other", True)])
def test_only_its_own_signer_replaces_a_malformed_report(cluster, keys, bad, good, is_first):
    shop = Shop(cluster, keys, signers=["ci", "other"], **DENIES)
    if not is_first:
        shop.attach(predicate(trivy()), signer=bad)
    shop.attach(predicate(trivy(None)), signer=bad)
    shop.attach(predicate(trivy()), signer=good)
    assert shop.gate()["code"] == "SCAN_REFUSED"
    shop.attach(predicate(trivy()), signer=bad)
    assert shop.gate()["result"] == "pass"


def test_a_malformed_report_stops_only_gates_that_take_its_scanner(cluster, keys):
    shop = Shop(cluster, keys, scanners=["pkg:github/aquasecurity/trivy*"], **DENIES)
    shop.attach(predicate(trivy()))
    shop.attach(predicate({"matches": "many"}, GRYPE))
    assert shop.gate()["result"] == "pass"
    shop.attach(predicate(trivy(None)))
    assert shop.gate()["code"] == "SCAN_REFUSED"
    shop.attach(predicate(trivy(), TRIVY + ".1"))  # A newer version is the same scanner.
    assert shop.gate()["result"] == "pass"


@pytest.mark.parametrize("place, has_old", [(0, False), (1, False), (1, True)], ids=["first", "last", "outdated"])
def test_the_report_of_an_index_does_not_pass_for_a_malformed_one_of_a_platform(cluster, keys, place, has_old):
    shop = Shop(cluster, keys, allPlatforms=False, **DENIES)
    images = {name: shop.push(name) for name in ("amd64", "arm64")}
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": digest, "platform": {"os": "linux", "architecture": name},
         "size": len(cluster.call(1, f"/v2/{shop.repository}/manifests/{digest}").body)}
        for name, digest in images.items()]}).encode()
    caisson.expect(cluster.put_manifest(1, shop.repository, "1.0.0", index, caisson.INDEX), 201)
    platform = [*images.values()][place]
    shop.attach(predicate(trivy()), caisson.digest_of(index))
    if has_old:
        shop.attach(predicate(trivy()) | {"metadata": {"scanFinishedOn": "2020-01-01T00:00:00Z"}}, platform)
    assert shop.gate()["result"] == "pass"
    shop.attach(predicate(trivy(None)), platform)
    assert shop.gate()["code"] == "SCAN_REFUSED"


def test_a_search_says_that_it_lacks_a_refused_report(fresh_cluster, keys):
    shop = Shop(fresh_cluster(nodes=1), keys, **DENIES)
    for result, expected in ((trivy(), (1, 0)), ({"runs": []}, (0, 1)), (trivy(), (1, 0))):
        shop.attach(predicate(result))
        shop.gate()
        coverage = shop.cluster.call(1, "/api/v1/findings?cve=CVE-2026-1").json()["coverage"]
        assert (coverage["complete"], coverage["incomplete"]) == expected, coverage


def test_a_malformed_report_of_another_image_stops_nothing(cluster, keys):
    shop = Shop(cluster, keys, **DENIES)
    shop.attach(predicate(trivy()))
    envelope = keys["ci"].attestation(shop.push("2.0.0"), VULNERABILITIES, predicate({"runs": []}))
    Attacher(cluster).attach(1, shop.repository, shop.digest, DSSE, envelope)
    assert shop.gate()["result"] == "pass"


# --- lists and searches ---

def search(shop, cve):
    """The repositories in the rows, and the numbers of images that were searched in full, in part and not at all."""
    found = shop.cluster.call(1, f"/api/v1/findings?cve={cve}").json()
    return ([row["repository"] for row in found["findings"]],
            *(found["coverage"][key] for key in ("complete", "incomplete", "not_scanned")))


def show(shop, code=0):
    return command.run(shop.cluster, "scan", "show", f"{shop.repository}:1.0.0", code=code, node=1)


def test_lists_agree_with_the_gate_about_a_refused_report(fresh_cluster, keys):
    shop = Shop(fresh_cluster(nodes=1), keys, **DENIES)
    said = show(shop, code=1)
    assert "no scanner covers" in said and "scan run" not in said, said
    shop.attach(predicate(trivy("CVE-2026-1", severity="LOW")))
    refused = shop.attach(predicate(trivy(None)))
    for step in (lambda: None, lambda: shop.delete(refused), lambda: shop.attach(predicate(trivy(), GRYPE))):
        step()
        gate, said = shop.gate(), show(shop, code=1)
        assert gate["code"] == "SCAN_REFUSED", gate
        assert f"in {refused} was refused: {gate['detail'].partition('is not accepted: ')[2]}" in said, said
        assert search(shop, "CVE-2026-1") == ([shop.repository], 0, 1, 0)
    shop.attach(predicate(trivy()))
    assert shop.gate()["result"] == "pass"
    said = show(shop)
    assert "trivy@0.70" in said and "grype@0.110" in said and "refused" not in said, said
    assert search(shop, "CVE-2026-1") == ([], 1, 0, 0)  # Its report is replaced.


def test_a_search_reads_the_reports_that_count_in_each_repository(fresh_cluster, keys):
    cluster = fresh_cluster(nodes=1)
    shop, other = (Shop(cluster, keys, **DENIES) for _ in range(2))
    other.delete(other.digest)
    shop.attach(predicate(trivy("CVE-2026-1")))
    shop.gate()
    assert search(shop, "CVE-2026-1") == ([shop.repository], 1, 0, 0)
    for repository in (other.repository, "outside/web"):
        assert cluster.push_image(1, repository, "1.0.0", f"{shop.name}None1.0.0") == shop.digest
    # No keys speak for the copy outside of pipelines, and the other team's copy has no report.
    assert search(shop, "CVE-2026-1") == ([shop.repository, "outside/web"], 0, 1, 0)
    other.attach(predicate(trivy()), shop.digest)
    other.gate()
    assert search(shop, "CVE-2026-1") == ([shop.repository, "outside/web"], 1, 0, 0)


def test_the_report_of_a_removed_key_covers_nothing(fresh_cluster, keys):
    shop = Shop(fresh_cluster(nodes=1), keys, **DENIES)
    shop.attach(predicate(trivy("CVE-2026-1")))
    shop.wait_found("CVE-2026-1", [shop.digest])
    shop.guard(names=["other"])
    caisson.wait_until(lambda: search(shop, "CVE-2026-1") == ([], 0, 0, 1), 30, "it is verified with the new keys")


def test_only_the_silence_of_the_same_tool_is_a_fix(fresh_cluster, keys):
    cluster = fresh_cluster(nodes=1)
    shop = Shop(cluster, keys)
    prod, newer = shop.repository.replace("dev/", "prod/"), shop.push("1.1.0")

    def run(*words):
        return command.run(cluster, *words, node=1)

    def fixes():
        rows = cluster.call(1, "/api/v1/findings?cve=CVE-2026-1").json()["findings"]
        return {row["repository"]: row["mended_by"] and row["mended_by"]["tag"] for row in rows}

    def fixed():
        path = f"/api/v1/environments/prod/changes?pipeline={shop.name}&from=dev"
        return cluster.call(1, path).json()["services"][0]["vulnerabilities"]

    shop.attach(predicate(trivy("CVE-2026-1")))
    shop.attach(predicate(trivy(), GRYPE), newer)
    run("promote", f"{shop.repository}:1.0.0", "--tag", "stable", "--wait", "20s")
    caisson.wait_until(lambda: fixed()["added"], 30, "both reports are verified")
    assert fixed()["fixed"] is None and fixes() == {prod: None, shop.repository: None}
    shop.attach(predicate(trivy()), newer)
    caisson.wait_until(lambda: fixes() == {prod: "1.1.0", shop.repository: "1.1.0"}, 30, "the fix is known")
    assert fixed()["fixed"]["total"] == 1
    run("promote", f"{shop.repository}:1.1.0", "--tag", "stable", "--wait", "20s")
    run("rollback", prod, "--yes", "--wait", "20s")
    assert fixes() == {prod: None, shop.repository: "1.1.0"}


# --- size ---

@pytest.mark.slow
@pytest.mark.parametrize("make", [long_trivy, long_grype])
def test_a_report_with_20000_real_findings_is_read_whole(fresh_cluster, keys, make):
    cluster = fresh_cluster(nodes=1)
    shop = Shop(cluster, keys, deny=["CVE-2025-19999"], max={"critical": 0})
    before = caisson.peak_memory(cluster.pid(1))
    shop.attach(predicate(make(20_000), ""))
    gate = shop.gate()
    assert gate["result"] == "fail" and "CVE-2025-19999" in gate["detail"], gate
    (table,) = tables_with(cluster, "CVE-2025-19999")
    assert len(json.loads(table.read_bytes())["findings"]) == 20_000
    assert caisson.peak_memory(cluster.pid(1)) - before < 350 * MIB


@pytest.mark.slow
@pytest.mark.parametrize(("make", "code"), [
    (lambda: {**trivy(), "x": [{}] * 2_000_000}, "SCAN_REFUSED"),
    (lambda: {**trivy(), "x": "x" * 80 * MIB}, "SCAN_REFUSED"),
    (lambda: trivy(*(f"CVE-2025-{i}" for i in range(34)), severity="LOW", FixedVersion="1" * MIB), "SCAN_TOO_LARGE"),
], ids=["values", "bytes", "table"])
def test_an_older_report_does_not_pass_for_one_that_is_too_large(fresh_cluster, keys, make, code):
    shop = Shop(fresh_cluster(nodes=1), keys, **DENIES)
    shop.attach(predicate(trivy()))
    assert shop.gate()["result"] == "pass"
    large = shop.attach(predicate(make()))
    gate = shop.gate()
    assert (gate["result"], gate["code"]) == ("fail", code), gate
    shop.delete(large)
    assert shop.gate()["code"] == code
    shop.attach(predicate(trivy()))
    assert shop.gate()["result"] == "pass"


@pytest.mark.slow
def test_an_unread_envelope_counts_while_it_is_attached_and_may_be_a_report(fresh_cluster, keys):
    shop = Shop(fresh_cluster(nodes=1), keys, **DENIES)
    shop.attach(predicate(trivy()))
    envelope = json.dumps({"payload": base64.b64encode(bytes(82 * MIB)).decode()}).encode()
    tag = shop.digest.replace(":", "-") + ".att"
    unread = Attacher(shop.cluster).tag(1, shop.repository, tag, [(DSSE, envelope, None)])
    gate = shop.gate()
    assert gate["code"] == "SCAN_REFUSED" and "a scan report can have 80 MiB" in gate["detail"], gate
    assert gate["fix"].startswith("attach a newer, smaller report"), gate
    shop.delete(unread)
    assert shop.gate()["result"] == "pass"
    hint = {"predicateType": "https://spdx.dev/Document"}
    Attacher(shop.cluster).tag(1, shop.repository, tag, [(DSSE, envelope, hint)])
    assert shop.gate()["result"] == "pass"


def openvex(n):
    """Exempts CVE-2025-0 and the following ones, each in a package of its own."""
    return {"@context": OPENVEX, "@id": f"urn:{n}", "version": 1, "timestamp": "2026-01-01T00:00:00Z", "statements": [
        {"vulnerability": {"name": f"CVE-2025-{i}"}, "status": "not_affected", "impact_statement": "unused",
         "products": [{"@id": f"pkg:npm/parser{i or ''}@1.0"}]} for i in range(n)]}


def test_a_long_openvex_document_applies_or_is_named(cluster, keys):
    shop = Shop(cluster, keys, vex=["ci"], **DENIES)
    shop.attach(predicate(trivy("CVE-2025-0")))
    Attacher(cluster).attest(1, shop.repository, shop.digest, keys["ci"], OPENVEX, openvex(2000))
    assert shop.gate()["result"] == "pass"
    long = Attacher(cluster).attest(1, shop.repository, shop.digest, keys["ci"], OPENVEX, openvex(2500))
    gate = shop.gate()
    assert gate["result"] == "fail" and long[:19] in gate["fix"] and "250" in gate["fix"], gate
    shop.delete(long)
    assert shop.gate()["result"] == "pass"


def test_a_long_openvex_document_displaces_no_other_statement(cluster, keys):
    shop = Shop(cluster, keys, vex=["ci"], **DENIES)
    shop.attach(predicate(trivy("CVE-2025-0")))
    statements = [("https://example.org/notes", {"text": str(i) * 60_000}) for i in range(3)]
    Attacher(cluster).tag(1, shop.repository, shop.digest.replace(":", "-") + ".att", [
        (DSSE, keys["ci"].attestation(shop.digest, *one), None) for one in [*statements, (OPENVEX, openvex(2000))]])
    gate = shop.gate()
    assert gate["result"] == "fail" and "does not fit beside the other statements" in gate["fix"], gate


# --- the blobs ---

def test_a_deleted_bad_report_stops_its_image_after_its_blob_is_lost(fresh_cluster, keys):
    cluster = fresh_cluster(nodes=3)
    shop = Shop(cluster, keys, **DENIES)
    shop.attach(predicate(trivy()))
    bad = shop.attach(predicate(trivy("CVE-2026-1003")))
    assert shop.gate(2)["code"] == "VULNERABILITY_THRESHOLD"
    shop.delete(bad)
    caisson.wait_until(lambda: all(tables_with(cluster, "CVE-2026-1003", node) for node in (1, 2, 3)), 30,
                       "each node has a copy")
    tables = [tables_with(cluster, "CVE-2026-1003", node)[0] for node in (1, 2, 3)]
    said = command.run(cluster, "gc", "why", caisson.digest_of(tables[0].read_bytes()))
    assert f"a report that was attached to {shop.digest}, until 30 days after" in said, said
    for table in tables:
        table.unlink()
    for node in (1, 2, 3):  # This empties their caches.
        cluster.restart(node)

    def is_denied(node):
        gate = shop.gate(node)
        assert gate["result"] != "pass", gate
        return "CVE-2026-1003" in gate["detail"]

    shop.guard(deny=["CVE-2026-1003"], max={"low": 0})  # This is a new question.
    caisson.wait_until(lambda: any([is_denied(node) for node in (1, 2, 3)]), 60, "the report is verified again")
    assert any(table.exists() for table in tables)


def test_a_restored_cluster_has_the_reports(fresh_cluster, restored, keys, tmp_path):
    cluster = fresh_cluster(nodes=1)
    shop = Shop(cluster, keys, **DENIES)
    shop.attach(predicate(trivy("CVE-2026-1004")))
    shop.wait_found("CVE-2026-1004", [shop.digest])
    command.run(cluster, "backup", "create", tmp_path / "place", node=1)
    shop.cluster = new = restored(tmp_path / "place", tmp_path / "data")
    assert new.done.returncode == 0, new.done
    new.serve()
    new.admin = cluster.admin
    shop.wait_found("CVE-2026-1004", [shop.digest])
    assert shop.gate()["code"] == "VULNERABILITY_THRESHOLD"


def test_a_report_waits_for_room_on_the_disk(fresh_cluster, keys):
    cluster = fresh_cluster(nodes=1)
    shop = Shop(cluster, keys)
    shop.guard(names=["other"])
    shop.attach(predicate(trivy(*(f"CVE-2025-{i}" for i in range(24)), severity="LOW", FixedVersion="1" * MIB)))
    with small_disk(cluster, 20 * MIB):
        shop.guard(**DENIES)
        assert shop.gate()["code"] == "EVIDENCE_UNVERIFIED"
        assert "its scan report cannot be stored" in (cluster.data_dir(1) / "caisson.log").read_text()
