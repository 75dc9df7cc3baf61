"""Receipts record the scan evidence of each image, and keep the full results."""
import base64
import json

import pytest

import caisson
import command
import scanning
import versions
from pipelines import PROMOTIONS, new_name
from restores import _restored  # noqa: F401 (a fixture)
from scan_worker import Finding, ScanWorker

CVE = "CVE-2026-7001"
IGNORE = [{"cve": CVE, "reason": "not reachable", "until": "2100-01-01T00:00:00Z"}]


def guard(cluster, name, worker, stage=None, **gate):
    caisson.expect(cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", {
        "keys": {"registry": {"scanner": worker.name}}, "stages": [
            {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "dev", **(stage or {}),
             "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}, **gate}]}]}), 200)


def predicate_of(envelope):
    return json.loads(base64.b64decode(envelope.json()["payload"]))["predicate"]


def detail_of(promotion):
    return next(gate for gate in promotion["gates"] if gate["id"] == "scan")["detail"]


def test_the_evidence_of_each_platform_outlives_the_image_and_the_scanner(fresh_cluster, restored, tmp_path):
    cluster, name = fresh_cluster(nodes=1), new_name()
    versions.wait_announced(cluster)
    worker = ScanWorker(cluster, f"*/{name}/*")
    amd, arm = (scanning.image(seed=name, architecture=one) for one in ("amd64", "arm64"))
    index = scanning.push(cluster, f"dev/{name}/web:1", scanning.index(amd, arm))
    chart = scanning.push(cluster, f"dev/{name}/chart:1", scanning.artifact(
        b'{"name": "web"}', [b"chart"], "application/vnd.cncf.helm.config.v1+json",
        "application/vnd.cncf.helm.chart.content.v1.tar+gzip"))

    def promote(**more):
        return cluster.call(1, PROMOTIONS, "POST", {"pipeline": name, "to": "prod", **more, "items": [
            {"repo": f"dev/{name}/{one}", "tag": "1"} for one in ("chart", "web")]}).json()

    for image in (amd, arm):
        worker.scan(image.digest, [Finding(CVE)])
    guard(cluster, name, worker, appliesTo=["image"])
    assert "2 of 2 images fail" in detail_of(promote(dry_run=True))

    worker.scan(amd.digest, incomplete=[{"reason": "end_of_life", "text": "it is old"}])
    guard(cluster, name, worker, {"receipts": f"receipts/{name}"}, appliesTo=["image"], ignore=IGNORE,
          allowIncomplete=["end_of_life"])
    done = promote(wait=30)
    assert f"for 2 of 2 images: end_of_life (allow_incomplete), {CVE} (ignore)" in detail_of(done)
    receipt = predicate_of(cluster.call(1, f"{PROMOTIONS}/{done['id']}/receipt"))
    entries = {entry["digest"]: entry for entry in receipt["scans"]}
    assert entries.keys() == {amd.digest, arm.digest, chart} and receipt["scans_omitted"] == 0
    assert entries[chart]["result"] == "not_applicable"
    (report,), (exception,) = entries[arm.digest]["reports"], entries[arm.digest]["exceptions"]
    assert (report["scanner"], report["tool_version"], report["counts"]["high"]) == (worker.name, worker.version, 1)
    assert report["database_time"].startswith(worker.database_time.strftime("%Y-%m-%dT%H:%M:%S"))
    assert (exception["id"], exception["reason"], exception["until"][:4]) == (CVE, "not reachable", "2100")

    tag = f"/v2/receipts/{name}/manifests/{arm.digest.replace(':', '-')}.att"
    caisson.wait_until(lambda: cluster.call(1, tag).status == 200, 30, "the stage receipt")
    layer = cluster.call(1, tag).json()["layers"][0]["digest"]
    assert predicate_of(cluster.call(1, f"/v2/receipts/{name}/blobs/{layer}"))["scans"] == [entries[arm.digest]]

    def has_file(digest):
        return any(cluster.data_dir(1).glob(f"blobs/sha256/??/*{digest[-40:]}"))

    command.run(cluster, "gc", "update", "--lease", "1s", "--force", node=1)
    # The result that replaces it belongs to no receipt, so it shows when collection is done.
    worker.new_database()
    worker.scan(arm.digest, [Finding("CVE-2026-7002")])
    later = caisson.digest_of(next(path.read_bytes() for path in cluster.data_dir(1).glob("blobs/sha256/??/*")
                                   if b"CVE-2026-7002" in path.read_bytes()))
    assert cluster.call(1, f"{PROMOTIONS}/{done['id']}/findings?digest={later}").status == 404
    assert has_file(later)
    cluster.call(1, f"/api/v1/pipelines/{name}", "DELETE")
    worker.close()
    for stage in ("dev", "prod"):
        for digest in (index, arm.digest):
            caisson.expect(cluster.call(1, f"/v2/{stage}/{name}/web/manifests/{digest}", "DELETE"), 202)
    cluster.end_undo()
    caisson.wait_until(lambda: command.run(cluster, "gc", "run", node=1) and not has_file(later), 15, "the collection")
    command.run(cluster, "backup", "create", tmp_path / "place", node=1)
    new = restored(tmp_path / "place", tmp_path / "data")
    new.serve()
    new.admin = cluster.admin
    assert new.call(1, f"{PROMOTIONS}/{done['id']}/findings?digest={report['findings']}").status == 200
    show = ("promotion", "receipt", done["id"])
    assert json.loads(command.run(cluster, *show, "--scans", node=1))["scans"] == receipt["scans"]
    findings = command.run(cluster, *show, "--findings", report["findings"], node=1)
    assert CVE in findings and caisson.digest_of(findings.encode()) == report["findings"]

    user = {"password": "a long enough password", "bindings": [{"repositories": "other/**", "actions": ["pull"]}]}
    caisson.expect(cluster.call(1, "/api/v1/users/outsider", "PUT", user), 201)
    for path in ("scans", f"findings?digest={report['findings']}"):
        assert cluster.call(1, f"{PROMOTIONS}/{done['id']}/{path}", auth=("outsider", user["password"])).status == 404


@pytest.mark.slow
def test_an_automatic_promotion_records_the_judgement_of_a_gate_that_warns(cluster):
    name = new_name()
    with ScanWorker(cluster, f"*/{name}/*") as worker:
        image = scanning.image(seed=name)
        scanning.push(cluster, f"other/{name}/web:1", image)
        worker.scan(image.digest, [Finding(CVE)])
        guard(cluster, name, worker, {"auto": "newest"}, mode="warn")
        scanning.push(cluster, f"dev/{name}/web:1", image)

        def committed():
            return cluster.call(1, f"{PROMOTIONS}?pipeline={name}&state=committed").json()["promotions"]

        caisson.wait_until(committed, 25, "the automatic promotion")
        (entry,) = cluster.call(1, f"{PROMOTIONS}/{committed()[0]['id']}/scans").json()["scans"]
        assert (entry["result"], entry["code"]) == ("fail", "VULNERABILITY_THRESHOLD")
    cluster.call(1, f"/api/v1/pipelines/{name}", "DELETE")
