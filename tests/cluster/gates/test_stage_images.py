"""The state of a stage today: `image list --stage`, its route, the gauges and the board."""
import json

import pytest

import caisson
import command
import scanning
from accounts import new_user
from metrics_format import parse_metrics
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages
from releases import id_of
from scan_worker import RESULT, Finding, ScanWorker, report
from signer import Attacher, Signer

CRITICAL, HIGH = Finding("CVE-2026-9001", "critical"), Finding("CVE-2026-9002")


class Prod:
    """A stage whose images were clean when they were promoted. Now web:2 and the platforms of multi:1 have a critical
    vulnerability, web:1 is old, and the scan of api:1 is incomplete."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, new_name()
        self.worker = ScanWorker(cluster, f"*/{self.name}/*")
        put_pipeline(cluster, {"pipeline": self.name, "keys": {"registry": {"scanner": self.worker.name}}, "stages": [
            {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}]}]})
        platforms = [scanning.image(seed=self.name, architecture=one) for one in ("amd64", "arm64")]
        self.release("multi:1", scanning.index(*platforms), platforms)
        self.digests = {one: self.release(one) for one in ("web:1", "web:2", "api:1", "db:1")}
        self.worker.scan(platforms[0].digest, [CRITICAL])
        self.worker.scan(platforms[1].digest, [CRITICAL, HIGH])
        self.worker.scan(self.digests["web:2"], [CRITICAL, HIGH, Finding("CVE-2026-9003", "unknown")])
        self.worker.scan(self.digests["api:1"], None)

    def release(self, name, image=None, parts=None):
        image = image or scanning.image(seed=self.name + name)
        scanning.push(self.cluster, f"dev/{self.name}/{name}", image)
        for part in parts or [image]:
            self.worker.scan(part.digest)
        repository, tag = f"dev/{self.name}/{name}".split(":")
        answer = self.cluster.call(1, PROMOTIONS, "POST", {
            "pipeline": self.name, "to": "prod", "wait": 20, "items": [{"repo": repository, "tag": tag}]})
        assert answer.json()["state"] == "committed", answer
        return image.digest

    def get(self, query="", **more):
        return self.cluster.call(2, f"/api/v1/environments/prod/images?pipeline={self.name}&{query}", **more)

    def run(self, *options, **more):
        return command.run(self.cluster, "image", "list", "--stage", "prod", "--pipeline", self.name, *options, **more)

    def listed(self, *options):
        images = json.loads(self.run(*options, "-o", "json"))["images"]
        return {f"{one['repository'].split('/')[-1]}:{one['tags'][0]}": one for one in images}


@pytest.fixture(scope="module")
def prod(_shared_cluster):
    return Prod(_shared_cluster)


def test_filters_list_what_matches_and_what_is_unknown(prod):
    assert {name: (one["verdict"], one["unknown"]) for name, one in prod.listed().items()} == {
        "api:1": ("fail", "incomplete"), "db:1": ("pass", None), "multi:1": ("fail", None), "web:2": ("fail", None)}
    assert set(prod.listed("--all")) == {"api:1", "db:1", "multi:1", "web:1", "web:2"}
    for _ in ("from the blobs", "from the cache"):
        critical = prod.listed("--severity", "critical")
        assert {name: [one["vulnerability"] for one in image["findings"]] for name, image in critical.items()} == {
            "api:1": [], "multi:1": [CRITICAL.id], "web:2": [CRITICAL.id]}
        assert critical["multi:1"]["counts"] == {"critical": 1, "high": 1, "medium": 0, "low": 0, "unknown": 0}
    assert [len(prod.listed("--severity", one)["web:2"]["findings"]) for one in ("high", "unknown")] == [2, 3]
    failing = prod.run("--failing")
    assert f"1 critical, but the limit is 0: {CRITICAL.id} libssl3" in failing and "/db:1" not in failing
    assert "checked 4 current images in prod: 2 with critical vulnerabilities, 3 failing, 1 unknown" in failing
    assert "unknown (incomplete scan)" in prod.run("--severity", "critical")
    assert "did not check 1 other tagged image: to check all, add --all" in failing and "left out" not in failing
    assert "did not check" not in prod.run("--all")


def test_the_summary_follows_the_filters(cluster, tmp_path):
    name, signer = new_name(), Signer(tmp_path)
    put_pipeline(cluster, two_stages(name, [{"id": "signed", "type": "signature"}])
                 | {"keys": {"ci": {"pem": signer.pem}}})

    def listed(stage, *options):
        return command.run(cluster, "image", "list", "--stage", stage, "--pipeline", name, *options)

    with ScanWorker(cluster, f"dev/{name}/*") as worker:
        for image, findings in ("web:1.5.0", [HIGH]), ("web:1.4.3", []), ("api:1", [HIGH._replace(severity="unknown")]):
            worker.scan(scanning.push(cluster, f"dev/{name}/{image}", scanning.image(seed=name + image)), findings)
        high = listed("dev", "--severity", "high")
    assert "web:1.5.0" in high and "3 current images in dev: 1 with vulnerabilities of severity high or higher" in high
    assert "found unrated vulnerabilities in 1 other image" in high
    digest = scanning.push(cluster, f"dev/{name}/db:1", scanning.image(seed=name))
    Attacher(cluster).sign(1, f"dev/{name}/db", digest, [signer])
    promote(cluster, name, "db")
    wait_verdicts(cluster, name, db="pass")
    assert "db:1" in listed("test") and "db:1" not in listed("test", "--failing")


def test_pages_add_up_and_show_only_what_the_caller_may_pull(cluster, prod):
    whole, images, last = prod.get("all=true").json(), [], ""
    while last is not None:
        page = prod.get(f"all=true&n=1&last={last}").json()
        assert page["totals"]["images"] == len(page["images"]) <= 1
        images, last = images + page["images"], page["last"]
    assert images == whole["images"] and len(images) == 5
    reader = new_user(cluster, "reader" + prod.name, ["pull"], f"prod/{prod.name}/db")
    seen = prod.get(auth=reader).json()
    assert [one["repository"] for one in seen["images"]] == [f"prod/{prod.name}/db"]
    assert (seen["totals"]["images"], seen["totals"]["failing"]) == (1, 0)
    assert (seen["totals"]["hidden"], whole["totals"]["hidden"]) == (1, 0)
    assert "do not have permission to pull were left out" in prod.run("--severity", "critical", auth=reader)
    for query in ("severity=bad", "failing=yes", "last=nonsense"):
        caisson.expect(prod.get(query), 400)
    assert "must be critical" in prod.run("--severity", "bad", code=64)
    assert "require --stage" in command.run(cluster, "image", "list", "--failing", code=64)
    assert "no evidence gates" in command.run(cluster, "image", "list", "--stage", "dev", "--pipeline", prod.name,
                                              "--failing", code=1)


def test_channels_and_leases_are_current_and_unverified_evidence_is_unknown(cluster, tmp_path):
    name, signer = new_name(), Signer(tmp_path)
    put_pipeline(cluster, two_stages(name, [{"id": "signed", "type": "signature"}])
                 | {"keys": {"ci": {"pem": signer.pem}}})
    repository = f"dev/{name}/web"
    digests = {tag: scanning.push(cluster, f"{repository}:{tag}", scanning.image(seed=name + tag))
               for tag in ("stable", "1", "2", "3")}
    command.run(cluster, "lease", "create", f"{repository}:1", "--holder", "cluster/eu")
    Attacher(cluster).sign(1, repository, digests["3"], [signer])
    images = cluster.call(1, f"/api/v1/environments/dev/images?pipeline={name}&severity=critical").json()["images"]
    assert {one["tags"][0]: (one["runs_in"], one["counts"], one["unknown"]) for one in images} == {
        "stable": ([], None, "not_scanned"), "1": (["cluster/eu"], None, "not_scanned"), "3": ([], None, "unverified")}


def gauges_of(cluster, node, pipeline, stage):
    place = f'pipeline="{pipeline}",stage="{stage}"'
    families = parse_metrics(cluster.call(node, "/metrics").body.decode())
    return {name[14:] + labels.partition(place)[2][:-1]: value
            for family, (_, samples) in families.items() if family.startswith("caisson_stage_")
            for name, labels, value in samples if place in labels}


def promote(cluster, name, service, wait=20):
    answer = cluster.call(1, PROMOTIONS, "POST", {
        "pipeline": name, "to": "test", "wait": wait, "items": [{"repo": f"dev/{name}/{service}", "tag": "1"}]})
    assert wait == 0 or answer.json().get("state") == "committed", answer
    return id_of(answer)


def states(cluster, name, node=1):
    """The images of the stage test, by service."""
    images = cluster.call(node, f"/api/v1/environments/test/images?pipeline={name}").json()["images"]
    return {one["repository"].split("/")[-1]: one for one in images}


def wait_verdicts(cluster, name, node=1, **expected):
    caisson.wait_until(lambda: {key: one["verdict"] for key, one in states(cluster, name, node).items()} == expected,
                       30, f"the verdicts {expected}")


@pytest.mark.slow
def test_evidence_is_verified_again_after_a_key_is_removed_and_after_a_failover(cluster, tmp_path):
    name, old, new = new_name(), Signer(tmp_path, "old"), Signer(tmp_path, "new")

    def trust(**signers):
        put_pipeline(cluster, two_stages(name, [{"id": "signed", "type": "signature", "keys": list(signers)}])
                     | {"keys": {key: {"pem": one.pem} for key, one in signers.items()}})

    trust(old=old, new=new)
    signatures = {}
    for service, signer in ("api", new), ("multi", new), ("web", old):
        parts = [scanning.image(seed=name + service, architecture=one) for one in ("amd64", "arm64")]
        repository = f"dev/{name}/{service}"
        digest = scanning.push(cluster, repository + ":1", scanning.index(*parts) if service == "multi" else parts[0])
        for subject in [digest] + [one.digest for one in parts if service == "multi"]:
            signatures[service] = Attacher(cluster).sign(1, repository, subject, [signer])
        promote(cluster, name, service)
    # The first image's signature cannot be read. That must not pass, and must not hold up the other images.
    command.run(cluster, "image", "quarantine", signatures["api"], "--reason", "a test")
    trust(new=new)
    wait_verdicts(cluster, name, api="unknown", multi="pass", web="fail")
    images = states(cluster, name)
    assert (images["api"]["unknown"], images["web"]["gates"][0]["code"]) == ("unverified", "SIGNATURE_MISSING")

    first = cluster.leader()
    second = first % 3 + 1
    caisson.wait_until(lambda: f"evidence {signatures['api']} in test/{name}/api was not verified"
                       in cluster.log(first), 20, "the leader's attempt")
    caisson.wait_until(lambda: gauges_of(cluster, first, name, "test").get("failing_images") == 1, 20, "the gauges")
    cluster.make_leader(second)
    caisson.wait_until(lambda: signatures["api"] + " in test/" in cluster.log(second), 20, "the new leader's attempt")
    command.run(cluster, "image", "unquarantine", signatures["api"])
    wait_verdicts(cluster, name, second, api="pass", multi="pass", web="fail")
    caisson.wait_until(lambda: gauges_of(cluster, second, name, "test").get("failing_images") == 1, 20, "new gauges")
    assert gauges_of(cluster, first, name, "test") == {}


def test_attached_reports_count_and_overrides_do_not(cluster, tmp_path):
    name, signer = new_name(), Signer(tmp_path)
    people = [new_user(cluster, one + name, ["pull", "approve"], f"*/{name}/*") for one in ("ann", "ben")]
    put_pipeline(cluster, two_stages(name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}],
                                     override={"users": [one[0] for one in people], "min": 2})
                 | {"keys": {"ci": {"pem": signer.pem}}})

    def push(service, seed, findings):
        digest = scanning.push(cluster, f"dev/{name}/{service}:1", scanning.image(seed=name + seed))
        Attacher(cluster).attest(1, f"dev/{name}/{service}", digest, signer, RESULT, {
            "scanner": {"uri": "pkg:github/aquasecurity/trivy@0.58", "result": report("trivy", findings)}})

    push("twin", "web", [HIGH])
    push("web", "web", [CRITICAL])
    push("db", "db", [HIGH])
    promote(cluster, name, "db")
    blocked = promote(cluster, name, "web", wait=0)
    caisson.wait_until(lambda: CRITICAL.id in cluster.call(1, f"{PROMOTIONS}/{blocked}").body.decode(), 20, "the gate")
    for person, status in zip(people, (202, 200)):
        caisson.expect(cluster.call(1, f"{PROMOTIONS}/{blocked}/overrides", "POST",
                                    {"gates": ["scan"], "reason": "an incident"}, auth=person), status)
    wait_verdicts(cluster, name, db="pass", web="fail")
    assert {key: (one["counts"]["critical"], one["unknown"]) for key, one in states(cluster, name).items()} == {
        "db": (0, None), "web": (1, None)}
    # A newer report about the same digest counts in every repository, although nothing was deleted here.
    twin = promote(cluster, name, "twin", wait=0)
    caisson.wait_until(lambda: CRITICAL.id in cluster.call(1, f"{PROMOTIONS}/{twin}").body.decode(), 20, "the gate")
    assert "or is in another repository" in " ".join(command.run(cluster, "why", twin, code=2).split())


@pytest.mark.parametrize("on_missing", ["fail", "pass"])
def test_results_count_if_the_scanner_covers_only_the_source(cluster, on_missing):
    name = new_name()
    with ScanWorker(cluster, f"dev/{name}/*") as worker:
        put_pipeline(cluster, two_stages(name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0},
                                                 "onMissing": on_missing}])
                     | {"keys": {"registry": {"scanner": worker.name}}})
        digest = scanning.push(cluster, f"dev/{name}/web:1", scanning.image(seed=name))
        worker.scan(digest)
        promote(cluster, name, "web")
        assert states(cluster, name)["web"]["verdict"] == "pass"
        worker.scan(digest, [CRITICAL])
        assert CRITICAL.id in states(cluster, name)["web"]["gates"][0]["detail"]
        worker.scan(digest)
        worker.new_database()
        worker.next()
        assert states(cluster, name)["web"]["unknown"] == "outdated"


def test_failing_lists_what_a_warning_gate_would_refuse(cluster):
    name = new_name()
    with ScanWorker(cluster, f"*/{name}/*") as worker:
        put_pipeline(cluster, two_stages(name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0},
                                                 "mode": "warn"}]) | {"keys": {"registry": {"scanner": worker.name}}})
        for service, findings in ("web", [CRITICAL]), ("db", [HIGH]):
            image = scanning.image(seed=name + service)
            worker.scan(scanning.push(cluster, f"dev/{name}/{service}:1", image), findings)
            promote(cluster, name, service)
        failing = command.run(cluster, "image", "list", "--stage", "test", "--pipeline", name, "--failing")
        row, = (line.split() for line in failing.splitlines() if line.startswith("test/"))
        assert row[:3] == [f"test/{name}/web:1", "scan", "warn"] and CRITICAL.id in row
        assert "0 failing, 1 with warnings, 0 unknown" in failing
        caisson.wait_until(lambda: gauges_of(cluster, cluster.leader(), name, "test").get("warned_images") == 1, 70,
                           "the gauges")
        assert gauges_of(cluster, cluster.leader(), name, "test")["failing_images"] == 0


def test_only_the_leader_reports_the_gauges(cluster, prod):
    def gauges(node):
        return gauges_of(cluster, node, prod.name, "prod")

    leader = cluster.leader()
    assert gauges(leader % 3 + 1) == {}
    caisson.wait_until(lambda: gauges(leader), 20, "the first count")
    assert {name: value for name, value in gauges(leader).items() if value} == {
        "images": 4, "failing_images": 3, "unknown_images": 1, 'vulnerable_images,severity="critical"': 2,
        'vulnerable_images,severity="high"': 2, 'vulnerable_images,severity="unknown"': 1}
    assert gauges(leader % 3 + 1) == {}


@pytest.mark.long
def test_the_board_links_each_stage_to_its_list(cluster, prod, open_browser):
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/board/{prod.name}", ".tabs a", "Vulnerabilities")
    page.press(".tabs a", "Vulnerabilities")
    page.until(".stage-states tbody tr", "1 unknown")
    page.until(".stage-states tbody tr", "1 other tagged image not checked")
    page.press(".stage-states tr:last-child a", "2 critical")
    page.until(".stage-images tbody tr", f"{CRITICAL.id} in libssl3")
    assert page.texts(".stage-images tbody th") == [f"prod/{prod.name}/{one}" for one in ("api:1", "multi:1", "web:2")]
    page.until(".stage-images tbody tr", "unknown: incomplete scan")
    page.until(".stage-images tbody tr", "1 critical, but the limit is 0")
