"""The state of a stage today: `image list --stage`, its route, the gauges and the board."""
import json
import sys

import pytest

import caisson
import command
from accounts import new_user
from metrics_format import parse_metrics
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages
from signer import Attacher, Signer

sys.path.insert(0, str(caisson.ROOT / "tests" / "lib"))
import scanning  # noqa: E402
from scan_worker import Finding, ScanWorker  # noqa: E402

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


def test_only_the_leader_reports_the_gauges(cluster, prod):
    def gauges(node):
        families = parse_metrics(cluster.call(node, "/metrics").body.decode())
        return {name[14:] + labels.partition('stage="prod"')[2][:-1]: value
                for family, (_, samples) in families.items() if family.startswith("caisson_stage_")
                for name, labels, value in samples if f'pipeline="{prod.name}",stage="prod"' in labels}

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
    page.press(".stage-states tr:last-child a", "2 critical")
    page.until(".stage-images tbody tr", f"{CRITICAL.id} in libssl3")
    assert page.texts(".stage-images tbody th") == [f"prod/{prod.name}/{one}" for one in ("api:1", "multi:1", "web:2")]
    page.until(".stage-images tbody tr", "unknown: incomplete scan")
    page.until(".stage-images tbody tr", "1 critical, but the limit is 0")
