"""The results of scans are blobs: gates read them, and they survive backups, losses and upgrades."""
import contextlib
import subprocess

import pytest

import caisson
import command
import scanning
import versions
from pipelines import PROMOTIONS, ask, new_name
from restores import _restored  # noqa: F401 (a fixture)
from scan_site import Site
from scan_worker import Finding, ScanWorker
from versions import _released  # noqa: F401 (a fixture)


class Scanned:
    """An image with a scanner, in a pipeline whose gate the test sets."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, new_name()
        self.worker = ScanWorker(cluster, f"*/{self.name}/*")
        self.digest = self.push("1")

    def push(self, tag):
        image = scanning.image(seed=self.name + tag)
        scanning.push(self.cluster, f"dev/{self.name}/web:{tag}", image)
        return image.digest

    def guard(self, query="", **gate):
        answer = self.cluster.call(1, f"/api/v1/pipelines/{self.name}{query}", "PUT", {
            "keys": {"registry": {"scanner": self.worker.name}}, "stages": [
                {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
                {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
                 "gates": [{"id": "scan", "type": "vulnerabilities", **gate}]}]})
        caisson.expect(answer, 200)
        return answer.json()

    def dry_run(self, node=1, tag="1"):
        """The gate's outcome."""
        answer = self.cluster.call(node, PROMOTIONS, "POST", {
            "pipeline": self.name, "to": "prod", "dry_run": True,
            "items": [{"repo": f"dev/{self.name}/web", "tag": tag}]})
        caisson.expect(answer, 200)
        return gate_of(answer)

    def request(self):
        return ask(self.cluster, 1, self.name, "dev", "prod", "1", wait=0).headers["Location"]

    def news(self):
        entries = self.cluster.call(1, "/api/v1/audit/entries?action=vulnerability.found").json()["entries"]
        return sorted(one["details"]["vulnerability"] for one in entries)

    def wait_upgrading(self, n):
        def count():
            answer = self.cluster.call(1, "/api/v1/scans")
            return answer.json()["scanners"][0].get("upgrading") if answer.status == 200 else None

        caisson.wait_until(lambda: count() == n, 60, f"{n} results wait for the upgrade")


def gate_of(answer):
    return next(gate for gate in answer.json()["gates"] if gate["id"] == "scan")


def files_with(cluster, text):
    return [path for node in range(1, cluster.nodes + 1) for path in cluster.data_dir(node).glob("blobs/sha256/??/*")
            if "." not in path.name and text in path.read_bytes()]


def test_gates_judge_all_of_30000_findings_at_any_node(cluster):
    """With these long names, the findings take more than the 4 MiB of a manifest."""
    findings = [Finding(f"CVE-2026-{100000 + i}", "low", f"{'lib' * 25}{i}", "1", "2") for i in range(30000)]
    last, scanned, follower = findings[-1], Scanned(cluster), cluster.leader() % 3 + 1
    with scanned.worker as worker:
        scanned.guard(deny=[last.id])
        promotion = scanned.request()
        worker.scan(scanned.digest, findings)
        for path in (f"{promotion}/explain", promotion):
            assert f"{last.id} {last.package} is denied" in gate_of(cluster.call(follower, path))["detail"]
        assert scanned.guard("?dry_run=1", deny=[findings[-2].id])["open"][0]["code"] == "VULNERABILITY_DENIED"
        caisson.expect(cluster.call(1, f"{promotion}/cancel", "POST", {}), 200)
        scanned.guard(max={"low": 29999})
        assert "30000 low, but the limit is 29999: CVE-2026-100000 " in scanned.dry_run(follower)["detail"]
        scanned.guard(max={"low": 29999}, deny=["CVE-2026-1"],
                      ignore=[{"cve": last.id, "reason": "unused", "until": "2100-01-01T00:00:00Z"}])
        assert ask(cluster, follower, scanned.name, "dev", "prod", "1").json()["state"] == "committed"
    cluster.call(1, f"/api/v1/pipelines/{scanned.name}", "DELETE")


def test_findings_are_shared_and_restored_and_made_again_when_lost(fresh_cluster, restored, tmp_path):
    cluster = fresh_cluster(nodes=1)
    versions.wait_announced(cluster)
    scanned, findings = Scanned(cluster), [Finding("CVE-2026-7001")]
    for digest in (scanned.push("2"), scanned.digest):
        scanned.worker.new_database()
        fingerprint = scanned.worker.scan(digest, findings)
    (blob,) = files_with(cluster, b"CVE-2026-7001")
    assert files_with(cluster, b"base-files") == [blob]
    command.run(cluster, "backup", "create", tmp_path / "place", node=1)

    # A gate that needs names finds out that the file is gone. Then the counts no longer pass, either.
    blob.unlink()
    scanned.guard(deny=["CVE-2026-1"])
    caisson.wait_until(lambda: scanned.dry_run()["code"] == "SCAN_WAITING", 30, "the loss is noticed")
    scanned.guard(max={"high": 1})
    assert scanned.dry_run()["code"] == "SCAN_WAITING"
    assert scanned.worker.same({scanned.digest: fingerprint}).json() == {"renewed": 0}
    promotion = scanned.request()
    job = scanned.worker.job_for(scanned.digest)
    assert (job["read"], job["findings"]) == ("layers", None)
    scanned.worker.do(job, findings)
    assert cluster.call(1, f"{promotion}?wait=20").json()["state"] == "committed" and blob.exists()

    scanned.cluster = new = restored(tmp_path / "place", tmp_path / "data")
    assert new.done.returncode == 0, new.done
    new.serve()
    new.admin = cluster.admin
    scanned.guard(deny=["CVE-2026-7001"])
    assert "CVE-2026-7001 libssl3 is denied" in scanned.dry_run()["detail"]


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-7"], indirect=True)
def test_results_of_level_7_are_shown_and_matched_again(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    scanned = Scanned(cluster)
    scanned.guard(deny=["CVE-2026-7001"])
    scanned.worker.scan(scanned.digest, [Finding("CVE-2026-7001")])
    assert "CVE-2026-7001 libssl3 is denied" in scanned.dry_run()["detail"]
    long = scanned.push("2")
    scanned.worker.scan(long, [Finding(f"CVE-2025-{i}", "low") for i in range(30000)])  # It is shortened.
    assert not files_with(cluster, b"CVE-2026-7001")

    versions.upgrade_all(cluster)
    scanned.wait_upgrading(2)
    assert "CVE-2026-7001" in command.run(cluster, "scan", "show", f"dev/{scanned.name}/web:1")
    assert scanned.dry_run()["code"] == "SCAN_WAITING"
    jobs = scanned.worker.work({scanned.digest: [Finding("CVE-2026-7001")], long: [Finding("CVE-2025-1", "low")]})
    assert [job["read"] for job in jobs] == ["layers"] * 2  # They have no package lists.
    assert all("CVE-2026-7001 libssl3 is denied" in scanned.dry_run(node)["detail"] for node in (1, 2, 3))
    assert scanned.news() == []
    cluster.wait_same_state()


@pytest.mark.long
def test_results_of_the_last_release_are_matched_again_after_a_rolling_upgrade(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    scanned = Scanned(cluster)
    worker, unused = scanned.worker, scanning.push(cluster, f"other/{scanned.name}/web:1", scanning.image())
    known = [Finding("CVE-2026-7001", package="minimist", version=one, fixed="1.2.6") for one in ("0.0.8", "1.2.5")]
    known.append(Finding("CVE-2026-7002", package="zlib1g", version="1:1.2.13-1", fixed=None))
    scanned.guard(max={"high": 3})
    worker.work({scanned.digest: known, unused: known[:1]}, wait=30)
    promotion = cluster.call(1, f"{scanned.request()}?wait=20").json()
    (entry,) = cluster.call(1, f"{PROMOTIONS}/{promotion['id']}/scans").json()["scans"]
    kept = f"{PROMOTIONS}/{promotion['id']}/findings?digest={entry['reports'][0]['findings']}"
    receipt = cluster.call(1, kept).body
    assert b"minimist" in receipt

    # A new leader stores what the old members can judge.
    versions.run_version(cluster, 1, caisson.BINARY)
    cluster.make_leader(1)
    scanned.wait_upgrading(0)
    worker.new_database()
    known.append(Finding("CVE-2026-7003"))
    fingerprint = worker.scan(scanned.digest, known, packageList=worker.job_for(scanned.digest)["packages"])
    scanned.guard(deny=["CVE-2026-7003"])
    scanning.push(cluster, f"dev/{scanned.name}/web:2", scanning.image(seed=scanned.name + "1"))
    assert all("CVE-2026-7003 libssl3 is denied" in scanned.dry_run(node, "2")["detail"] for node in (2, 1))
    assert worker.same({scanned.digest: fingerprint}).json() == {"renewed": 1}
    assert scanned.news() == ["CVE-2026-7003"] * 2  # In both stages.
    cluster.wait_same_state()

    for node in (2, 3):
        versions.run_version(cluster, node, caisson.BINARY)
    scanned.wait_upgrading(2)
    assert f"{worker.name} must match 2 images again" in command.run(cluster, "scan", "list")
    # So soon after the restarts, doctor may find more, which decides its exit code.
    doctor = subprocess.run([caisson.BINARY, "doctor"], env=command.environment(cluster), capture_output=True,
                            text=True, timeout=120, check=False)
    assert "must match 2 images again" in doctor.stdout
    scanned.guard(max={"high": 9})
    assert scanned.dry_run(tag="2")["code"] == "SCAN_WAITING"
    assert worker.same({scanned.digest: fingerprint}).json() == {"renewed": 0}
    jobs = worker.work({scanned.digest: [*known, Finding("CVE-2026-7004")], unused: known[:1]}, wait=30)
    assert [(job["digest"], job["read"], job["findings"]) for job in jobs] == [
        (digest, "packages", None) for digest in (scanned.digest, unused)]
    scanned.wait_upgrading(0)
    assert scanned.dry_run(tag="2")["result"] == "pass"
    assert scanned.news() == ["CVE-2026-7003"] * 2 + ["CVE-2026-7004"] * 2
    assert cluster.call(2, kept).body == receipt
    cluster.wait_same_state()


@pytest.mark.long
@pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))
def test_a_worker_of_the_last_release_keeps_working(cluster, released, tmp_path):
    more = scanning.Advisory("CVE-2026-7001", "openssl", None)
    with contextlib.closing(Site(cluster, tmp_path)) as site:
        digest = site.push("1", scanning.image(packages={"login": "1:4.13-1"}))
        site.command("lease", "create", f"{site.repository}:1", "--holder", "tests")
        site.once(binary=released)
        assert site.found(digest) == {scanning.CVE}
        assert "1:4.13-1" in site.command("image", "list", site.repository, "--package", "login")
        site.push_database(more)
        assert "other findings" in site.once(binary=released)
        assert site.found(digest) == {scanning.CVE, more.id}


@pytest.mark.slow
def test_a_receipt_keeps_only_findings_that_exist_and_their_loss_has_a_remedy(fresh_cluster, tmp_path):
    cluster = fresh_cluster(nodes=1)
    versions.wait_announced(cluster)
    scanned, findings = Scanned(cluster), [Finding("CVE-2026-7001")]
    scanned.worker.scan(scanned.digest, findings)
    scanned.guard(max={"high": 1})  # The counts decide, so no gate reads the blob.
    (blob,) = files_with(cluster, b"CVE-2026-7001")
    digest = caisson.digest_of(blob.read_bytes())

    def run(*arguments, code=0):
        return command.run(cluster, *arguments, node=1, code=code)

    blob.unlink()
    promotion = scanned.request()
    assert cluster.call(1, promotion).json()["state"] != "committed"
    caisson.wait_until(lambda: "stored result are lost" in gate_of(cluster.call(1, promotion))["detail"], 30,
                       "the gate names the loss")
    scanned.worker.do(scanned.worker.job_for(scanned.digest), findings)
    done = cluster.call(1, f"{promotion}?wait=20").json()
    assert done["state"] == "committed" and blob.exists()
    assert "not known to be lost" in run("gc", "forget", digest, code=4)
    assert "delete the images" in run("gc", "forget", scanned.digest, code=4)
    image = f"dev/{scanned.name}/web@{scanned.digest}"
    assert f"the result of {scanned.worker.name} for {image}" in run("gc", "why", digest)

    # Now only the receipt keeps the blob, and no scan would make it again.
    scanned.worker.new_database()
    scanned.worker.scan(scanned.digest, [Finding("CVE-2026-7002")])
    blob.unlink()
    cluster.restart(1)  # It may still have the findings in memory.
    cluster.wait_ready()
    run("backup", "create", tmp_path / "place", code=1)
    # A file that is missing at the start may be on a disk that is not mounted, until somebody says otherwise.
    caisson.wait_until(lambda: "missing_blobs" in str(cluster.status(1)["problems"]), 30, "the file is missed")
    assert "caisson scrub run" in run("doctor", code=1)
    run("scrub", "run")
    caisson.wait_until(lambda: cluster.call(1, "/api/v1/lost").json()["receipts"], 30, "the loss is noticed")
    caisson.wait_until(lambda: cluster.status(1)["repair"]["lost_blobs"], 30, "the alarm")
    for text in (run("cluster", "status", code=1), run("gc", "why", digest)):
        assert done["id"] in text and f"prod/{scanned.name}/web@{scanned.digest}" in text
    show = ("promotion", "receipt", done["id"], "--findings")
    assert "these findings are lost" in run(*show, digest, code=1)
    assert "the full digest" in run(*show, digest[7:19], code=64)

    run("gc", "forget", digest)
    assert cluster.call(1, "/api/v1/lost").json()["blobs"] == 0
    assert len(cluster.call(1, "/api/v1/audit/entries?action=blob.forgotten").json()["entries"]) == 1
    run("backup", "create", tmp_path / "place")
    caisson.wait_until(lambda: not cluster.status(1)["repair"]["lost_blobs"], 30, "the end of the alarm")
