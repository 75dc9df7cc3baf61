"""Gates that require signed evidence, on three nodes, with signatures made by openssl."""
import base64
import datetime
import json
import pathlib
import threading
import uuid

import pytest

import caisson
import command
from accounts import new_user
from artifacts import TEST_RESULT
from pipelines import as_file
from signer import IN_TOTO, SIMPLE_SIGNING, SPDX, Attacher, Signer, spdx

API = "/api/v1/promotions"
VULNERABILITIES = "https://cosign.sigstore.dev/attestation/vuln/v1"


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    return tmp_path_factory.mktemp("keys")


@pytest.fixture(scope="module")
def keys(place):
    return {name: Signer(pathlib.Path(place), name) for name in ("ci", "release", "stranger")}


def call(cluster, node, path, document=None, method="PUT", auth=True):
    return cluster.call(node, path, method, json.dumps(document).encode(),
                        {"Content-Type": "application/json"}, auth=auth)


class Shop:
    """A pipeline from dev to prod with these gates, and an image in dev."""

    def __init__(self, cluster, keys, gates):
        self.cluster, self.gates = cluster, gates
        self.name = "e" + uuid.uuid4().hex[:8]
        self.repository = f"dev/{self.name}/web"
        self.set_keys({name: {"pem": keys[name].pem, "builders": ["*"]} for name in ("ci", "release") if keys})
        self.digest = cluster.push_image(1, self.repository, "1.0", self.name)

    def set_keys(self, keys):
        answer = call(self.cluster, 2, f"/api/v1/pipelines/{self.name}", {
            "pipeline": self.name, **({"keys": keys} if keys else {}),
            "stages": [{"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
                       {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only",
                        "from": "dev", "gates": self.gates}]})
        assert answer.status == 200, answer

    def promote(self, node, wait=0, tag="1.0", dry_run=False):
        return call(self.cluster, node, API, {
            "pipeline": self.name, "to": "prod", "wait": wait, "dry_run": dry_run,
            "items": [{"repo": self.repository, "tag": tag}]}, "POST")

    def gate(self, answer, name):
        body = answer.json()
        body = body if "gates" in body else body["errors"][0]["detail"]
        return next(gate for gate in body["gates"] if gate["id"] == name)

    def committed(self, promotion, seconds=30):
        answer = self.cluster.call(3, f"{API}/{promotion}?wait={seconds}", timeout=seconds + 10)
        assert answer.json()["state"] == "committed", answer.json()
        return answer


def test_a_signature_lets_a_promotion_through_that_was_blocked(cluster, keys, run):
    shop = Shop(cluster, keys, [{"id": "sig", "type": "signature", "keys": ["ci"]}])
    attacher = Attacher(cluster)

    def known():
        found = cluster.call(1, f"/api/v1/digests/{shop.digest}").json()["evidence"]
        return [(one["state"], one.get("signer")) for one in found]

    refused = shop.promote(1)
    gate = shop.gate(refused, "sig")
    assert refused.status == 412 and gate["code"] == "SIGNATURE_MISSING", refused
    assert "ci" in gate["fix"]
    promotion = refused.json()["errors"][0]["detail"]["id"]

    user, password = cluster.admin
    login = {"CAISSON_URL": cluster.url(2), "CAISSON_USER": user, "CAISSON_PASSWORD": password}
    why = run("why", promotion, env=login)
    assert "a signature by ci is missing" in why.stdout and gate["fix"] in why.stdout, why

    attacher.sign(2, shop.repository, shop.digest, [keys["stranger"]])
    refused = shop.promote(3)
    assert refused.status == 412, refused
    assert "is not accepted" in shop.gate(refused, "sig")["detail"], refused.json()
    assert refused.json()["errors"][0]["detail"]["id"] == promotion

    signature = attacher.sign(2, shop.repository, shop.digest, [keys["stranger"], keys["ci"]])
    done = shop.committed(promotion)
    assert shop.gate(done, "sig")["evidence"] == [signature]
    receipt = cluster.call(3, f"{API}/{promotion}/receipt").json()
    assert signature in base64.b64decode(receipt["payload"]).decode()
    assert known() == [("verified", "ci"), ("refused", None)], known()
    assert "verified, by ci" in run("image", "show", shop.digest, env=login).stdout
    held = cluster.call(1, f"/v2/prod/{shop.name}/web/manifests/{signature}",
                        headers={"Accept": caisson.MANIFEST})
    assert held.status == 200, held


def trivy(*vulnerabilities):
    """The format of `trivy image --format cosign-vuln`: few fields, but as long as a real report."""
    return {"scanner": {"uri": "pkg:github/aquasecurity/trivy@0.50", "version": "0.50",
                        "result": {"SchemaVersion": 2, "Results": [{"Vulnerabilities": [
                            {"VulnerabilityID": name, "PkgName": "openssl", "Severity": "CRITICAL",
                             "FixedVersion": "3.0.12", "Description": "x" * 2000000}
                            for name in vulnerabilities]}]}},
            "metadata": {"scanFinishedOn": now()}}


def now():
    return datetime.datetime.now(datetime.timezone.utc).isoformat()


def test_reports_are_believed_from_their_signers_and_the_newest_counts(cluster, keys):
    shop = Shop(cluster, keys, [
        {"id": "scan", "type": "vulnerabilities", "signers": ["ci"], "max": {"critical": 0},
         "scannedWithin": "1h"},
        {"id": "sbom", "type": "sbom", "signed": False, "denyLicenses": ["AGPL-3.0-only"]}])
    attacher = Attacher(cluster)
    sbom = json.dumps({"spdxVersion": "SPDX-2.3", "packages": [{"name": "bash"}]}).encode()

    def scan(node, signer, *found):
        attacher.attest(node, shop.repository, shop.digest, keys[signer], VULNERABILITIES,
                        trivy(*found))

    attacher.attach(1, shop.repository, shop.digest, "application/spdx+json", sbom)
    scan(1, "stranger")
    refused = shop.promote(2)
    assert refused.status == 412 and shop.gate(refused, "scan")["code"] == "SCAN_MISSING", refused
    assert shop.gate(refused, "sbom")["result"] == "pass", refused
    scan(2, "ci", "CVE-2026-1111")
    gate = shop.gate(shop.promote(3, dry_run=True), "scan")
    assert gate["code"] == "VULNERABILITY_THRESHOLD" and "CVE-2026-1111" in gate["detail"], gate
    assert gate["short"] == "1 critical, but the limit is 0: CVE-2026-1111 openssl", gate
    for node, query in enumerate(("cve=cve-2026-1111", "package=openssl", "cve=CVE-2026-1111&package=openssl"), 1):
        found = cluster.call(node, f"/api/v1/findings?n=1000&{query}").json()["findings"]
        (mine,) = (one for one in found if one["repository"] == shop.repository)
        assert (mine["vulnerability"], mine["severity"]) == ("CVE-2026-1111", "critical"), mine
        assert (mine["digest"], mine["tags"], mine["stage"]) == (shop.digest, ["1.0"], "dev"), mine
    scan(3, "ci")
    shop.committed(refused.json()["errors"][0]["detail"]["id"])


@pytest.mark.slow
def test_teams_with_one_digest_do_not_see_each_others_verdicts(cluster, keys):
    gate = {"id": "scan", "type": "vulnerabilities", "signers": ["ci"], "max": {"critical": 0}}
    shop, pay = (Shop(cluster, keys, [gate]) for _ in range(2))
    digest = cluster.push_image(1, pay.repository, "1.0", shop.name)
    assert digest == shop.digest
    ours, theirs = (new_user(cluster, "u" + team.name, ["pull"], f"dev/{team.name}/**") for team in (shop, pay))
    Attacher(cluster).attest(1, shop.repository, digest, keys["ci"], VULNERABILITIES, trivy("CVE-2026-2222"))
    shop.promote(1, dry_run=True)
    command.run(cluster, "check", "create", shop.repository + ":1.0", "--context", "e2e", "--state", "failure",
                auth=ours)

    def read(path, member, auth=True):
        return cluster.call(1, f"/api/v1/{path}", auth=auth).json()[member]

    for path, member in ((f"statuses?digest={digest}", "statuses"), (f"digests/{digest}", "statuses"),
                         ("findings?cve=CVE-2026-2222", "findings")):
        assert len(read(path, member, ours)) == 1 and read(path, member, theirs) == [], path
    assert read(f"statuses?digest={digest}&repository={pay.repository}", "statuses") == []
    assert read(f"statuses?digest={digest}", "statuses")[0]["pipelines"] == [shop.name]
    report = {"digest": digest, "context": "e2e", "state": "success"}
    for repository, auth in ((shop.repository, theirs), ("misspelled/web", True)):
        assert call(cluster, 1, f"/api/v1/statuses?repository={repository}", report, "POST", auth).status == 404


def test_openvex_excuses_what_does_not_affect_the_image(cluster, keys):
    shop = Shop(cluster, keys, [
        {"id": "scan", "type": "vulnerabilities", "signers": ["ci"], "max": {"critical": 0},
         "vex": ["release"]}])
    attacher = Attacher(cluster)

    def say(signer, product):
        attacher.attest(1, shop.repository, shop.digest, keys[signer], "https://openvex.dev/ns", {
            "@context": "https://openvex.dev/ns/v0.2.0", "@id": "https://openvex.dev/docs/" + product,
            "author": signer, "timestamp": now(), "version": 1, "statements": [
                {"vulnerability": {"name": "CVE-2026-1111"}, "products": [{"@id": product}],
                 "status": "not_affected", "justification": "vulnerable_code_not_present"}]})
        return shop.gate(shop.promote(2, dry_run=True), "scan")

    attacher.attest(1, shop.repository, shop.digest, keys["ci"], VULNERABILITIES,
                    trivy("CVE-2026-1111"))
    image = f"pkg:oci/web@{shop.digest.replace(':', '%3A')}"
    assert say("ci", image)["code"] == "VULNERABILITY_THRESHOLD"
    gate = say("release", "pkg:oci/web@sha256%3A" + "0" * 64)
    assert gate["code"] == "VULNERABILITY_THRESHOLD" and "is about this image" in gate["fix"], gate
    assert say("release", image)["result"] == "pass"


@pytest.mark.slow
def test_more_evidence_than_a_verification_takes_into_memory(cluster, keys):
    """Two layers of 34 MB; the limit for all layers together is 64 MiB."""
    shop = Shop(cluster, keys, [{"id": "sig", "type": "signature", "keys": ["ci", "release"]}])
    size = 34_000_000
    layers = [{"mediaType": SIMPLE_SIGNING, "size": size,
               "digest": cluster.push_blob(1, shop.repository, bytes([number]) * size)}
              for number in range(2)]
    manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": layers,
                "config": {"mediaType": "application/vnd.oci.empty.v1+json", "size": 2,
                           "digest": cluster.push_blob(1, shop.repository, b"{}")},
                "subject": Attacher(cluster).describe(1, shop.repository, shop.digest)}
    answer = cluster.put_manifest(1, shop.repository, "attached", json.dumps(manifest).encode())
    assert answer.status == 201, answer
    refused = shop.promote(2)
    assert shop.gate(refused, "sig")["code"] == "EVIDENCE_TOO_MUCH", refused.json()


def test_a_revoked_key_lets_nothing_through_any_more(cluster, keys):
    shop = Shop(cluster, keys, [{"id": "sig", "type": "signature", "keys": ["ci", "release"]}])
    Attacher(cluster).sign(1, shop.repository, shop.digest, [keys["ci"]])
    assert shop.gate(shop.promote(2, dry_run=True), "sig")["result"] == "pass"
    shop.set_keys({"ci": {"pem": keys["ci"].pem, "revoked": True},
                   "release": {"pem": keys["release"].pem}})
    refused = shop.promote(3)
    assert refused.status == 412, refused
    assert "revoked" in shop.gate(refused, "sig")["detail"], refused.json()


def test_a_report_that_comes_late_is_never_overtaken(cluster, keys):
    """Promotions and bad reports race: images in prod have no bad report, or it came after the commit."""
    shop = Shop(cluster, keys, [{"id": "tests", "type": "test-result", "signers": ["ci"]}])
    attacher = Attacher(cluster)
    for number in range(6):
        tag = f"2.{number}"
        digest = cluster.push_image(1, shop.repository, tag, shop.name + tag)
        attacher.attest(1, shop.repository, digest, keys["ci"], TEST_RESULT, {"result": "PASSED"})
        bad = threading.Thread(target=attacher.attest, args=(
            2, shop.repository, digest, keys["ci"], TEST_RESULT,
            {"result": "FAILED", "failedTests": ["login"]}))
        bad.start()
        answer = shop.promote(1 + number % 3, tag=tag)
        bad.join()
        if answer.status == 200:
            moved = cluster.call(1, f"/v2/prod/{shop.name}/web/referrers/{digest}").json()
            assert len(moved["manifests"]) == 1, moved
        else:
            assert answer.status in (202, 412), answer


def push_with_sbom(cluster, shop, tag):
    """Pushes an index in the format of `docker buildx build --sbom=true --provenance=true`, and returns its
    digest."""
    image = shop.digest
    hexadecimal = image.removeprefix("sha256:")
    layers = [(IN_TOTO, json.dumps({
        "_type": "https://in-toto.io/Statement/v0.1", "predicateType": kind, "predicate": predicate,
        "subject": [{"name": "pkg:docker/web@1.0", "digest": {"sha256": hexadecimal}}]}).encode(),
        {"in-toto.io/predicate-type": kind}) for kind, predicate in (
            ("https://spdx.dev/Document", {"spdxVersion": "SPDX-2.3", "packages": [{"name": "bash"}]}),
            ("https://slsa.dev/provenance/v0.2", {"builder": {"id": ""}}))]
    attacher = Attacher(cluster)
    attestation = attacher.store(1, shop.repository, layers)
    index = {"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [
        {**attacher.describe(1, shop.repository, image),
         "platform": {"os": "linux", "architecture": "amd64"}},
        {**attacher.describe(1, shop.repository, attestation),
         "platform": {"os": "unknown", "architecture": "unknown"},
         "annotations": {"vnd.docker.reference.type": "attestation-manifest",
                         "vnd.docker.reference.digest": image}}]}
    answer = cluster.put_manifest(1, shop.repository, tag, json.dumps(index).encode(), caisson.INDEX)
    assert answer.status == 201, answer
    return answer.headers["Docker-Content-Digest"]


@pytest.mark.slow
def test_what_buildkit_puts_into_the_index_is_seen(cluster, keys):
    shop = Shop(cluster, keys, [{"id": "any", "type": "sbom", "signed": False},
                                {"id": "signed", "type": "sbom", "signers": ["ci"]},
                                {"id": "built", "type": "provenance", "signers": ["ci"]}])
    push_with_sbom(cluster, shop, "2.0")
    refused = shop.promote(2, tag="2.0", wait=10)
    assert shop.gate(refused, "any")["result"] == "pass", refused
    for gate in ("signed", "built"):
        assert "it is not signed" in shop.gate(refused, gate)["detail"], refused
    found = cluster.call(3, f"/api/v1/digests/{shop.digest}").json()["evidence"]
    assert {(one["state"], one.get("type")) for one in found} == {
        ("unsigned", "https://spdx.dev/Document"), ("unsigned", "https://slsa.dev/provenance/v0.2")}, found


def test_unsigned_sboms_need_no_key(cluster, keys):
    shop = Shop(cluster, None, [{"id": "sbom", "type": "sbom", "signed": False, "denyPackages": [{"purl": "evil"}]}])
    attacher = Attacher(cluster)

    def sbom(name):
        return {"spdxVersion": "SPDX-2.3", "packages": [{"name": name}]}

    attacher.attest(1, shop.repository, shop.digest, keys["ci"], "https://spdx.dev/Document", sbom("bash"))
    refused = shop.promote(2, wait=10)
    assert "is not accepted" in shop.gate(refused, "sbom")["detail"], refused
    attacher.attach(1, shop.repository, shop.digest, SPDX, json.dumps(sbom("bash")).encode())
    shop.committed(refused.json()["errors"][0]["detail"]["id"])
    other = cluster.push_image(1, shop.repository, "2.0", "other")
    attacher.attach(1, shop.repository, other, SPDX, json.dumps(sbom("evil")).encode())
    assert shop.gate(shop.promote(2, tag="2.0", wait=10), "sbom")["code"] == "PACKAGE_DENIED"


def test_an_index_shows_the_evidence_of_its_platforms(cluster, keys):
    shop, attacher = Shop(cluster, keys, [{"id": "sbom", "type": "sbom", "signers": ["ci"]}]), Attacher(cluster)
    index = push_with_sbom(cluster, shop, "2.0")
    sbom = attacher.attest(1, shop.repository, shop.digest, keys["ci"], "https://spdx.dev/Document",
                           json.loads(spdx(1)))
    shop.committed(shop.promote(2, tag="2.0").json()["id"])
    late = attacher.attach(1, shop.repository, shop.digest, SPDX, spdx(2))
    found = cluster.call(1, f"/api/v1/digests/{index}").json()
    (image,) = found["platform_evidence"]  # Once, although two stages have it.
    assert (found["evidence"], found["is_platform_evidence_cut"]) == ([], False)
    assert (image["image"], image["platform"]) == (shop.digest, "linux/amd64")
    assert [one["evidence"] for one in image["evidence"] if one["evidence"] in (sbom, late)] == [sbom, late]

    reader = new_user(cluster, shop.name, ["pull"], "prod/**")
    said = command.run(cluster, "image", "show", f"prod/{shop.name}/web:2.0", auth=reader, node=1)
    assert f"attached to its image {shop.digest[:19]} for linux/amd64:\n    evidence " in said
    assert "https://spdx.dev/Document, verified, by ci" in " ".join(said.split())
    assert late[:19] not in said, "it is attached only in a repository that this user may not read"


def test_the_evidence_of_a_large_index_is_cut_and_says_so(cluster, keys):
    shop, attacher = Shop(cluster, keys, []), Attacher(cluster)
    # Entries without the annotation that names their image are listed for each image.
    parts = [attacher.store(1, shop.repository, [(IN_TOTO, b"%d" % i, None)]) for i in range(16)]
    image, images = cluster.call(1, f"/v2/{shop.repository}/manifests/1.0").json(), []
    for i in range(120):
        body = json.dumps(image | {"annotations": {"number": str(i)}}).encode()
        assert cluster.put_manifest(1, shop.repository, caisson.digest_of(body), body).status == 201
        images.append({"mediaType": caisson.MANIFEST, "digest": caisson.digest_of(body), "size": len(body)})
    unknown = [attacher.describe(1, shop.repository, one) | {"platform": {"os": "unknown", "architecture": "unknown"}}
               for one in parts]
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": unknown + images}).encode()
    assert cluster.put_manifest(1, shop.repository, "all", index, caisson.INDEX).status == 201
    found = cluster.call(1, f"/api/v1/digests/{caisson.digest_of(index)}").json()
    assert found["is_platform_evidence_cut"] and 100 < len(found["platform_evidence"]) < 120
    assert "its other images is omitted" in command.run(cluster, "image", "show", f"{shop.repository}:all", node=1)


def test_keys_that_cannot_be_read_are_refused_with_the_pipeline(cluster, run, tmp_path):
    document = {"pipeline": "k", "keys": {"ci": {"pem": "-----BEGIN PUBLIC KEY-----"}},
                "stages": [{"name": "dev", "repos": "dev/k/*", "write": "open"}]}
    answer = call(cluster, 1, "/api/v1/pipelines/k", document)
    assert answer.status == 400 and "ci" in str(answer.json()), answer
    file = tmp_path / "k.yaml"
    file.write_text(json.dumps(as_file(document)))
    done = run("config", "lint", "-f", file)
    assert done.returncode != 0 and "ci" in done.stderr, done
