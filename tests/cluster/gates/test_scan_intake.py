"""The key of a scan job, and what a worker hands in: results, package lists, "same" and failures."""
import gzip
import random

import pytest

import caisson
import scanning
from caches import APP, Remote, promote
from command import run
from scan_worker import Finding, Key, ScanWorker

BAD = [Finding(scanning.CVE)]


@pytest.fixture
def worker(cluster):
    """It talks to a node that does not lead."""
    name = f"intake{random.getrandbits(32)}"
    with ScanWorker(cluster, f"{name}/**", name=name, node=cluster.leader() % 3 + 1) as made:
        yield made


def push(worker, tag="1", repository="web"):
    image = scanning.image(seed=f"{worker.name} {tag}")
    scanning.push(worker.cluster, f"{worker.name}/{repository}:{tag}", image)
    return image


def again(worker, digest):
    """The job for an image in use after a new database."""
    worker.new_database()
    leased = worker.cluster.call(1, "/api/v1/leases", "PUT",
                                 {"repository": f"{worker.name}/web", "digest": digest, "holder": "tests"})
    assert leased.status in (200, 201, 204), leased
    return worker.job_for(digest)


def test_a_key_opens_one_image_and_nothing_else(cluster, worker):
    image = push(worker)
    job, repository = worker.job_for(image.digest), f"{worker.name}/web"
    other = push(worker, "2")
    scanning.push(cluster, f"{worker.name}/copy:1", image)
    config, layer = (scanning.digest_of(blob) for blob in image.blobs)
    assert cluster.call(1, f"/v2/{repository}/manifests/{image.digest}", auth=worker.auth).status == 403
    for worker.node in (1, 2, 3):
        assert worker.pull(job, f"manifests/{image.digest}").body == image.manifest
        assert [worker.pull(job, f"blobs/{one}").body for one in (config, layer)] == list(image.blobs)
    foreign = scanning.digest_of(other.blobs[1])
    for method, path in (("GET", f"/v2/{repository}/manifests/{other.digest}"),
                         ("GET", f"/v2/{repository}/blobs/{foreign}"),
                         ("GET", f"/v2/{repository}/manifests/1"),
                         ("GET", f"/v2/{repository}/tags/list"),
                         ("GET", f"/v2/{repository}/referrers/{image.digest}"),
                         ("GET", f"/v2/{worker.name}/copy/manifests/{image.digest}"),
                         ("GET", "/v2/_catalog"),
                         ("GET", "/api/v1/scans"),
                         ("GET", f"/token?scope=repository:{repository}:pull"),
                         ("POST", f"/v2/{repository}/blobs/uploads/"),
                         ("PUT", f"/v2/{repository}/manifests/{image.digest}"),
                         ("DELETE", f"/v2/{repository}/manifests/{image.digest}"),
                         ("DELETE", f"/v2/{repository}/blobs/{layer}")):
        answer = cluster.call(2, path, method, auth=None, headers={"Authorization": f"Bearer {job['key']}"})
        assert answer.status in (401, 403), (method, path, answer)
    assert cluster.call(worker.node, f"/api/v1/scanners/{worker.name}", "DELETE").status == 204
    assert worker.pull(job, f"manifests/{image.digest}").status == 403


def test_only_what_the_scanner_signed_about_the_image_counts(cluster, worker):
    digest, other = push(worker).digest, "sha256:" + "1" * 64
    statement, path = worker.statement(digest), f"/api/v1/scans/{digest}/{worker.name}"
    assert worker.put_result(digest, statement, Key()).status == 403
    assert worker.put_result(digest, worker.statement(other)).status == 403
    assert worker.put_result(other, worker.statement(other)).status == 404
    assert worker.same({digest: other}, Key()).status == 403
    assert cluster.call(worker.node, path, "PUT", worker.key.envelope(statement)).status == 403  # An administrator.
    assert cluster.call(worker.node, f"{path}/packages").status == 403
    for body in (b"", b"[]", statement):
        assert worker.call(f"{digest}/{worker.name}", "PUT", body).status == 400
    # The digest of a blob gives no right to it.
    layer = scanning.digest_of(scanning.image(seed=f"{worker.name} 1").blobs[1])
    assert worker.put_result(digest, worker.statement(digest, packageList=layer)).status == 404
    worker.tool = "grype"
    assert worker.put_result(digest, worker.statement(digest)).status == 403
    assert worker.job_for(digest)["findings"] is None  # Nothing was recorded.
    assert cluster.call(1, f"/api/v1/scanners/{worker.name}", "DELETE").status == 204
    assert worker.put_result(digest, statement).status == 403


def test_a_list_is_kept_and_matched_again(worker):
    digest, path = push(worker).digest, f"{worker.name}/packages"
    content = gzip.compress(random.randbytes(1_200_000))
    assert worker.put_packages(digest, content[:100]).status == 409  # It has no job yet.
    worker.job_for(digest)
    assert worker.put_packages(digest, b"{}").status == 400
    listed = worker.put_packages(digest, content).json()["packages"]
    assert listed == scanning.digest_of(content) and worker.call(f"{digest}/{path}").status == 404
    findings = worker.scan(digest, BAD, packageList=listed)
    assert worker.next() == []
    for worker.node in (1, 2, 3):
        assert worker.call(f"{digest}/{path}").body == content
    older = worker.statement(digest, packageList=listed)

    job = again(worker, digest)
    assert (job["read"], job["packages"], job["findings"]) == ("packages", listed, findings)
    assert worker.same({digest: listed}).json() == {"renewed": 0}
    worker.job_for(digest)
    assert worker.same({digest: findings}).json() == {"renewed": 1}
    assert worker.next() == []
    assert worker.put_result(digest, older).status == 409


def test_a_package_is_found_before_it_has_a_vulnerability(cluster, worker):
    def rows():
        shown = run(cluster, "image", "list", web, "--package", package)
        return sorted(line.split()[:5] for line in shown.splitlines() if line.startswith(web))

    package, web = f"lib{worker.name}", f"{worker.name}/web"
    bad, good, other = (push(worker, tag).digest for tag in "123")
    worker.scan(bad, [Finding("CVE-2026-1", package=package, version="1.0")], installed=f"{package}\t1.0\n")
    worker.scan(good, installed=f"zlib\t1\n{package}\t1.1\n")
    worker.scan(other, installed=f"{package}-dev\t1.1\n")
    assert rows() == [[f"{web}:1", "CVE-2026-1", "high", package, "1.0"], [f"{web}:2", "-", "-", package, "1.1"]]
    path, found, last = f"/api/v1/findings?package={package}", [], ""
    assert [one["digest"] for one in cluster.call(1, path).json()["findings"]] == [bad]
    while last is not None:
        page = cluster.call(1, f"{path}&installed=true&n=1&last={last}").json()
        found, last = found + [one["digest"] for one in page["findings"]], page["last"]
    assert found == sorted([bad, good])
    assert cluster.call(1, f"{path}&installed=true", auth=worker.auth).json()["findings"] == []

    worker.scan(other, installed="".join(f"lib{n}\t1\n" for n in range(40_000)) + f"{package}\t1.2\n")
    assert rows()[2] == [f"{web}:3", "-", "-", package, "1.2"]
    worker.scan(other, installed="a\t1\n" * 32_000 + "\t\n")  # As a worker of 0.11 cuts it.
    coverage = cluster.call(1, f"{path}&installed=true&repository={web}").json()["coverage"]
    assert (coverage["complete"], coverage["incomplete"]) == (2, 1) and len(rows()) == 2


def test_scan_show_has_the_result_of_any_copy_and_leaves_nothing_out(cluster, worker):
    image = push(worker)
    worker.scan(image.digest, [Finding(f"CVE-2026-{n}", "low", f"lib{n}") for n in range(8000)] + BAD)
    scanning.push(cluster, f"not-{worker.name}/web:1", image)
    shown = run(cluster, "scan", "show", f"not-{worker.name}/web:1")
    assert scanning.CVE in shown and "CVE-2026-7999" in shown and "not listed" not in shown


def test_the_third_failure_is_recorded(cluster, worker):
    digest = push(worker).digest
    assert worker.fail(digest).json() == {"tries": 0, "recorded": False}
    for body in ({}, {"cause": 1}, {"cause": "x", "database_time": "today"}, {"cause": "x", "reason": "x"}):
        assert worker.call(f"{digest}/{worker.name}/failure", "POST", body).status == 400
    for tries in (1, 2, 3):
        worker.job_for(digest)
        assert worker.fail(digest, "no room: " + "ä" * 2000).json() == {"tries": tries, "recorded": tries == 3}
    assert b"no room: " in cluster.call(1, "/api/v1/scans").body


@pytest.mark.slow
def test_an_image_of_a_closed_remote_is_scanned_before_anybody_gets_it(fresh_cluster, hub):
    cluster = fresh_cluster(extra="remote_networks: [127.0.0.1]\n")
    remote, layers = Remote(cluster, hub, direct=False), {"bad": b"an old layer", "good": b"a new layer"}
    digests = {tag: hub.push(APP, tag, [layer]) for tag, layer in layers.items()}
    worker = ScanWorker(cluster, f"{remote.name}/**")
    made = cluster.call(1, "/api/v1/pipelines/base", "PUT", {"keys": {"registry": {"scanner": worker.name}}, "stages": [
        {"name": "upstream", "repositories": f"{remote.name}/library/*", "write": "remote"},
        {"name": "approved", "repositories": "base/*", "write": "promotion-only", "from": "upstream",
         "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}]}]})
    assert made.status == 200, made

    def why(promotion):
        return cluster.call(1, f"/api/v1/promotions/{promotion}/explain").body

    for tag, findings in (("bad", BAD), ("good", [])):
        asked = promote(cluster, remote, "base", tag, wait=0)
        assert asked.status in (200, 201, 202), asked
        caisson.wait_until(lambda: b"SCAN_WAITING" in why(asked.json()["id"]), 10, "a gate that waits")
        job = worker.job_for(digests[tag])
        assert remote.get(f"manifests/{digests[tag]}").status == 403
        assert worker.pull(job, f"manifests/{digests[tag]}").status == 200
        assert worker.pull(job, f"blobs/{caisson.digest_of(layers[tag])}").body == layers[tag]
        worker.do(job, findings)
        if findings:
            caisson.wait_until(lambda: scanning.CVE.encode() in why(asked.json()["id"]), 10, "a gate that fails")
    caisson.wait_until(lambda: cluster.call(1, "/v2/base/app/manifests/good").status == 200, 30, "the good image")
    assert cluster.call(1, "/v2/base/app/manifests/bad").status == 404
