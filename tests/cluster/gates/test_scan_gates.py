"""Promotions that wait for the registry's scanner, what `why` says of them, and who hears of later results."""
import datetime
import functools
import os
import subprocess
import uuid

import pytest

import caisson
import command
import scanning
from api import put_json
from pipelines import PROMOTIONS, ask, new_approver
from scan_site import Site
from scan_worker import Finding, Key, ScanWorker

SCAN = {"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}
BAD = [Finding(scanning.CVE)]


class Shop:
    """A pipeline from dev to prod, whose keys name a scanner."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, "p" + uuid.uuid4().hex[:8]
        self.follower = cluster.leader() % 3 + 1

    def guard(self, scanner, *gates, others=(), **settings):
        caisson.expect(put_json(self.cluster, 1, f"/api/v1/pipelines/{self.name}", {
            "keys": {"registry": {"scanner": scanner}} | {name: {"scanner": name} for name in others}, "stages": [
                {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
                {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
                 "gates": [SCAN | settings, *gates]}]}), 200)

    def push(self, tag, image=None):
        return scanning.push(self.cluster, f"dev/{self.name}/web:{tag}", image or scanning.image(seed=self.name + tag))

    def request(self, tag):
        answer = ask(self.cluster, 1, self.name, "dev", "prod", tag, wait=0)
        assert answer.status in (200, 202), answer
        return answer.json()["id"]

    def why(self, promotion):
        answer = self.cluster.call(self.follower, f"{PROMOTIONS}/{promotion}/explain")
        caisson.expect(answer, 200)
        return next(gate for gate in answer.json()["gates"] if gate["id"] == "scan")

    def wait_committed(self, promotion):
        assert self.cluster.call(1, f"{PROMOTIONS}/{promotion}?wait=50").json()["state"] == "committed"

    def events(self, kind, auth=True):
        """From all pages: the cluster is shared."""
        found, after = [], ""
        while True:
            page = self.cluster.call(1, f"/api/v1/event-log?events={kind}&repositories=*/{self.name}/*{after}",
                                     auth=auth).json()
            found += [event["data"] for event in page["events"]]
            if not page["more"]:
                return found
            after = f"&after={page['last']}"


@pytest.fixture
def shop(cluster):
    made = Shop(cluster)
    yield made
    cluster.call(1, f"/api/v1/pipelines/{made.name}", "DELETE")


@pytest.fixture
def worker(cluster, shop):
    with ScanWorker(cluster, f"*/{shop.name}/*") as made:
        yield made


def test_why_tells_the_place_in_the_queue_and_the_promotion_goes_on(cluster, shop, worker, run):
    cli = functools.partial(run, env={**os.environ, "CAISSON_URL": cluster.url(shop.follower),
                                      "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]})
    shop.guard(worker.name)
    other = shop.push("0")
    digest, promotion = shop.push("1"), shop.request("1")
    gate = shop.why(promotion)
    assert (gate["result"], gate["code"]) == ("pending", "SCAN_WAITING") and gate["scan"]["absent_since"]
    assert "SCANNER_ABSENT" in cli("promotion", "why", promotion).stdout

    database_time, worker.database_time = worker.database_time, None
    assert worker.next() == []
    caisson.wait_until(lambda: "number 1 in the queue" in shop.why(promotion)["detail"], 50, "the first place")
    worker.database_time = database_time
    job = worker.job_for(digest)
    assert shop.why(promotion)["scan"]["is_running"]
    worker.do(job)
    shop.wait_committed(promotion)

    promotion = shop.request("0")
    for _ in range(3):
        worker.job_for(other)
        caisson.expect(worker.fail(other, "no space left"), 200)
    gate = shop.why(promotion)
    assert gate["code"] == "SCAN_FAILED" and "no space left" in gate["detail"]
    assert cli(*gate["fix"].partition("caisson ")[2].split(), "--wait", "0").returncode == 3
    worker.do(worker.job_for(other))
    shop.wait_committed(promotion)


def test_a_verdict_ends_the_wait_and_other_failures_are_told_at_once(cluster, shop, worker, run):
    def promote(tag, wait):
        return run("promote", f"dev/{shop.name}/web:{tag}", "--wait", wait, env={
            **os.environ, "CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0],
            "CAISSON_PASSWORD": cluster.admin[1]})

    shop.guard(worker.name)
    worker.scan(shop.push("1"), BAD)
    done = promote("1", "1h")
    assert done.returncode == 2 and scanning.CVE in done.stdout and "still waiting" not in done.stderr, done

    shop.guard("nobody")
    done = promote("1", "1s")
    assert done.returncode == 2 and done.stderr.count("the gate scan is failing") == 1, done


def test_scan_show_exits_with_0_only_if_the_results_cover_the_image(cluster, shop, worker, run):
    def show(*more):
        return run("scan", "show", f"dev/{shop.name}/web:1", *more, env={
            **os.environ, "CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0],
            "CAISSON_PASSWORD": cluster.admin[1]})

    digest = shop.push("1")
    assert show().returncode == 3 and "not scanned yet" in show().stderr
    for _ in range(3):
        worker.job_for(digest)
        caisson.expect(worker.fail(digest, "no space left"), 200)
    assert show().returncode == 1 and "no space left" in show().stderr and "scan run" in show().stderr
    worker.new_database()
    worker.scan(digest, BAD)
    done = show()
    assert done.returncode == 0 and all(word in done.stdout for word in (worker.name, scanning.CVE, "FIXED IN")), done
    assert show("-q").stdout == scanning.CVE + "\n"


def test_platforms_with_the_same_finding_share_a_row(cluster, shop, worker):
    images = [scanning.image(seed=shop.name, architecture=one) for one in ("amd64", "arm64")]
    shop.push("1", scanning.index(*images))
    for image in images:
        worker.scan(image.digest, BAD)
    assert command.run(cluster, "image", "list", f"dev/{shop.name}/web", "--cve", scanning.CVE, "-q").split() == [
        f"dev/{shop.name}/web:1"]


def test_a_new_result_keeps_approvals_and_is_told_once(cluster, shop, worker):
    shop.guard(worker.name, {"id": "two", "type": "approvals", "rules": [{"min": 2}]})
    ann, ben = (new_approver(cluster, person + shop.name, f"prod/{shop.name}/**") for person in ("ann", "ben"))

    def approve(person, promotion):
        answer = put_json(cluster, 1, f"{PROMOTIONS}/{promotion}/approvals", {"decision": "approve"}, "POST",
                          auth=person)
        assert answer.status in (200, 202), answer

    digests = [shop.push(tag) for tag in "123"]
    for digest in digests:
        worker.scan(digest)
    promotions = [shop.request(tag) for tag in "123"]
    for promotion in promotions[:2]:
        approve(ann, promotion)
        approve(ben, promotion)
        shop.wait_committed(promotion)
    approve(ann, promotions[2])

    worker.new_database()
    for digest in digests:
        worker.scan(digest, BAD)
    assert [(one["stage"], one["details"]["vulnerability"]) for one in shop.events("vulnerability.found")] == [
        ("dev", scanning.CVE), ("prod", scanning.CVE)]
    assert [one["stage"] for one in shop.events("vulnerability.found", ann)] == ["prod"]
    caisson.wait_until(lambda: any(scanning.CVE in one["details"]["text"] for one in shop.events("promotion.refused")),
                       50, "the refusal")

    worker.scan(digests[2])
    approve(ben, promotions[2])
    shop.wait_committed(promotions[2])


def test_a_chart_goes_with_its_image_which_needs_the_newest_database(cluster, shop, worker):
    shop.guard(worker.name, onMissing="pass")
    assert f"in pipeline {shop.name}, the gate scan of stage prod may reject" in subprocess.run(
        [caisson.BINARY, "doctor"], env=command.environment(cluster, None, 1), capture_output=True, text=True,
        timeout=60, check=False).stdout

    shop.guard(worker.name, appliesTo=["image"])
    digest = shop.push("1")
    worker.scan(digest)
    worker.new_database()
    worker.do(worker.job_for(shop.push("2")))
    scanning.push(cluster, f"dev/{shop.name}/chart:1", scanning.artifact(
        b'{"name": "web"}', [b"chart"], "application/vnd.cncf.helm.config.v1+json",
        "application/vnd.cncf.helm.chart.content.v1.tar+gzip"))
    promotion = put_json(cluster, 1, PROMOTIONS, {"pipeline": shop.name, "to": "prod", "wait": 0, "items": [
        {"repo": f"dev/{shop.name}/{name}", "tag": "1"} for name in ("chart", "web")]}, "POST").json()["id"]
    gate = shop.why(promotion)
    assert gate["code"] == "SCAN_WAITING" and "has a newer one now" in gate["detail"]
    worker.do(worker.job_for(digest))
    shop.wait_committed(promotion)
    assert "1 artifact of another kind was not checked" in cluster.call(1, f"{PROMOTIONS}/{promotion}").body.decode()


def test_a_gate_goes_by_the_media_types_and_not_by_the_stated_type(cluster, shop, worker):
    helm, content = "application/vnd.cncf.helm.config.v1+json", "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
    wasm, stated = "application/vnd.wasm.config.v0+json", "application/vnd.example.notes"
    blob = {"digest": cluster.push_blob(1, f"dev/{shop.name}/web", b'{"name": "web"}'), "size": 15}

    def code(config, *layers):
        tag = uuid.uuid4().hex
        shop.push(tag, scanning.Artifact({
            "schemaVersion": 2, "mediaType": scanning.MANIFEST, "artifactType": stated,
            "config": blob | {"mediaType": config}, "layers": [blob | {"mediaType": layer} for layer in layers]}))
        answer = ask(cluster, 1, shop.name, "dev", "prod", tag, wait=0)
        shown = answer.json()["errors"][0]["detail"] if answer.status == 412 else answer.json()
        return next(gate.get("code", gate["result"]) for gate in shown["gates"] if gate["id"] == "scan")

    shop.guard(worker.name, appliesTo=["chart"])
    assert code(helm, "application/tar+gzip") == "SCAN_EMPTY"
    assert code(stated, "text/plain", helm, "application/tar+gzip") == "SCAN_EMPTY"
    assert code(stated, content) == "SCAN_EMPTY"
    assert code(wasm, "application/wasm") == "pass"
    shop.guard(worker.name, appliesTo=[wasm])
    assert code(wasm, "application/wasm") == "SCAN_EMPTY"
    assert code(helm, content) == "pass"
    caisson.expect(put_json(cluster, 1, f"/api/v1/pipelines/{shop.name}", {"stages": [
        {"name": "dev", "repos": f"dev/{shop.name}/*", "write": "open"},
        {"name": "prod", "repos": f"prod/{shop.name}/*", "write": "promotion-only", "from": "dev",
         "gates": [{"id": "scan", "type": "shape", "artifactTypes": [stated]}]}]}), 200)
    assert code(helm, content) == "ARTIFACT_TYPE_DENIED"


def test_a_result_that_ages_while_people_decide_is_made_again(cluster, shop, worker):
    shop.guard(worker.name, {"id": "one", "type": "approvals", "rules": [{"min": 1}]}, scannedWithin="3s")
    digest = shop.push("1")
    worker.do(worker.job_for(digest))
    promotion = shop.request("1")
    job = worker.job_for(digest)
    approval = put_json(cluster, 1, f"{PROMOTIONS}/{promotion}/approvals", {"decision": "approve"}, "POST",
                        auth=new_approver(cluster, "ann" + shop.name, f"prod/{shop.name}/**"))
    assert approval.status == 202, approval
    worker.do(job)
    shop.wait_committed(promotion)


def test_a_result_does_not_outlive_the_scanners_key(shop, worker):
    shop.guard(worker.name)
    digest = shop.push("1")
    worker.scan(digest)
    worker.key = Key()
    worker.update(key=worker.key.pem)
    promotion = shop.request("1")
    assert "before its key" in shop.why(promotion)["detail"]
    worker.do(worker.job_for(digest))
    shop.wait_committed(promotion)


@pytest.mark.parametrize("change", ["name", "same time", "earlier time"])
def test_a_result_does_not_outlive_its_database(cluster, shop, worker, change):
    def publish(seed):
        name, time = worker.settings["database"], worker.database_time.isoformat()
        loaded = {"name": name, "digest": scanning.push(cluster, name, scanning.image(seed=seed)), "time": time}
        return {"worker": seed, "database_time": time, "loaded": [loaded]}

    shop.guard(worker.name)
    former, digest = publish("former"), shop.push("1")
    worker.do(worker.next(wait=30, **former)[0])
    late = worker.key.envelope(worker.statement(digest))
    if change != "same time":
        worker.database_time -= datetime.timedelta(hours=1)
    if change == "name":
        worker.update(database=f"{worker.name}/other:2")
    present = publish("present")
    worker.next(**present)
    promotion = shop.request("1")
    assert shop.why(promotion)["code"] == "SCAN_WAITING"
    assert worker.next(**former) == []
    assert worker.call(f"{digest}/{worker.name}?database={former['loaded'][0]['digest']}", "PUT", late).status == 409
    worker.do(worker.next(wait=30, **present)[0])
    shop.wait_committed(promotion)
    for _ in range(2):  # The two workers do not outdate each other's results.
        assert worker.next(**former) == worker.next(**present) == []


def test_doctor_names_the_pipelines_that_incomplete_results_block(cluster, shop, worker):
    def doctor():
        return subprocess.run([caisson.BINARY, "doctor"], env=command.environment(cluster, None, 1),
                              capture_output=True, text=True, timeout=60, check=False).stdout

    shop.guard(worker.name)
    worker.records_gaps = False
    worker.next()
    assert f"block the pipeline {shop.name}" in doctor()
    worker.records_gaps = True
    worker.next()
    worker.scan(shop.push("1"), incomplete=[{"reason": "end_of_life", "text": "it is too old"}])
    ask(cluster, 1, shop.name, "dev", "prod", "1", wait=0)
    said = doctor()
    assert f"in pipeline {shop.name}, the gate scan" in said and "an incomplete scan result blocks" in said
    assert f"block the pipeline {shop.name}" not in said


def test_a_passing_gate_leaves_out_a_chart_in_an_index_and_names_an_idle_scanner(cluster, shop, worker):
    chart = scanning.artifact(b'{"name": "web"}', [b"chart"], "application/vnd.cncf.helm.config.v1+json",
                              "application/vnd.cncf.helm.chart.content.v1.tar+gzip")
    image = scanning.image(seed=shop.name)
    with ScanWorker(cluster, "elsewhere/**") as other:
        shop.guard(worker.name, others=[other.name], appliesTo=["image"])
        shop.push("1", scanning.index(chart, image))
        worker.scan(image.digest)
        promotion = shop.request("1")
        shop.wait_committed(promotion)
    assert f"the scanner {other.name} does not cover" in cluster.call(1, f"{PROMOTIONS}/{promotion}").body.decode()
    shop.push("chart", chart)
    said = subprocess.run([caisson.BINARY, "scan", "show", f"dev/{shop.name}/web:chart"],
                          capture_output=True, text=True, env=command.environment(cluster, None, 1), timeout=60,
                          check=False).stderr
    assert "it is a chart" in said and "scan run" not in said


@pytest.mark.long
@pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))
@pytest.mark.parametrize("tool", scanning.TOOLS)
def test_real_scanners_open_and_close_the_gate(cluster, shop, tmp_path, tool):
    site = Site(cluster, tmp_path, tool, scanning.program(tool), covers=f"dev/{shop.name}")
    good = scanning.image(scanning.GOOD, shop.name)
    images = {"good": good,
              "mixed": scanning.index(good, scanning.image(seed=shop.name, architecture="arm64"),
                                      scanning.attestation()),
              "scratch": scanning.image(None, shop.name),
              "unknown": scanning.image(seed=shop.name, system="nobodys 1")}
    try:
        shop.guard(site.name)
        for tag, image in images.items():
            shop.push(tag, image)
        asked = {tag: shop.request(tag) for tag in images}
        assert shop.why(asked["good"])["code"] == "SCAN_WAITING"
        site.once()
        shop.wait_committed(asked["good"])
        gate = shop.why(asked["mixed"])
        assert gate["result"] == "fail" and "linux/arm64" in gate["detail"] and scanning.CVE in gate["detail"]
        assert [shop.why(asked[tag])["code"] for tag in ("scratch", "unknown")] == ["SCAN_EMPTY"] * 2
    finally:
        cluster.call(1, f"/api/v1/scanners/{site.name}", "DELETE")
