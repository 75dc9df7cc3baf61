"""One request and one round of approvals for several stages, in the command line, the API and the web UI."""
import concurrent.futures
import json
import subprocess

import pytest

import caisson
import command
from accounts import new_user
from api import get_json, put_json
from caches import APP, Remote
from pipelines import PROMOTIONS, new_approver, new_name, put_pipeline


@pytest.fixture(name="cluster", scope="module")
def _cluster(binary):
    assert binary
    cluster = caisson.Cluster(extra="remote_networks: [127.0.0.1]\n")
    yield cluster
    cluster.close()


class Regions:
    """A pipeline from dev to eu and us, with an image. With has_gates, each region needs one approval: ann may give
    both, and eve may see and approve only eu."""

    def __init__(self, cluster, has_gates=True):
        self.cluster, self.name = cluster, new_name()
        self.image = f"{self.name}/dev/web:1.0"
        gates = []
        if has_gates:
            self.ann = new_user(cluster, "ann" + self.name, ["pull", "promote", "approve"], f"{self.name}/**")
            self.eve = new_approver(cluster, "eve" + self.name, f"{self.name}/eu/**")
            gates = [{"id": "ok", "type": "approvals", "rules": [{"users": [self.ann[0], self.eve[0]], "min": 1}]}]
        put_pipeline(cluster, {"pipeline": self.name, "stages": [
            {"name": "dev", "repos": f"{self.name}/dev/*", "write": "open"},
            *({"name": to, "repos": f"{self.name}/{to}/*", "write": "promotion-only", "from": "dev", "gates": gates}
              for to in ("eu", "us"))]})
        cluster.push_image(1, f"{self.name}/dev/web", "1.0", self.name)

    def run(self, *arguments, **more):
        return command.run(self.cluster, *arguments, **more)

    def stdout(self, *arguments, auth=None, code=0):
        done = subprocess.run([caisson.BINARY, *arguments], env=command.environment(self.cluster, auth),
                              capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == code, done
        return done.stdout

    def ask(self, *options):
        return self.stdout("promote", self.image, "--to", "eu,us", "-q", *options, code=3).split()

    def post(self, node=1, headers=None, auth=True, **more):
        body = {"pipeline": self.name, "to": ["eu", "us"], "items": [{"repo": f"{self.name}/dev/web", "tag": "1.0"}]}
        return put_json(self.cluster, node, PROMOTIONS, {**body, **more}, "POST", headers, auth)

    def promotions(self):
        return get_json(self.cluster, 1, f"promotions?pipeline={self.name}")["promotions"]

    def states(self):
        return [one["state"] for one in self.promotions()]


def test_one_approval_releases_both_regions(cluster):
    shop = Regions(cluster)
    trial = json.loads(shop.stdout("promote", shop.image, "--to", "eu", "--to", "us", "--dry-run", "-o", "json",
                                   code=3))
    for stages in (["eu,"], ["eu,,us"], ["eu,U S"], ["eu", "--to", ""]):
        assert "invalid stage name" in shop.run("promote", shop.image, "--to", *stages, code=64)
    assert [one["to"] for one in trial["promotions"]] == ["eu", "us"] and not shop.states()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(shop.stdout, "promote", shop.image, "--to", "eu,us", "--tag", "stable", "--wait", "30s",
                              "-o", "json")
        eu, us = caisson.wait_until(shop.promotions, 20, "the request")
        assert eu["linked"] == [{"id": us["id"], "to": "us", "state": "open"}]
        assert shop.run("approve", shop.image, "--dry-run", auth=shop.ann).count("would commit") == 2
        shown = shop.run("approve", shop.image, auth=shop.ann)
        assert eu["plan_hash"] in shown and us["plan_hash"] in shown and shown.count("is committed") == 2
        done = json.loads(waiting.result())
    assert done["state"] == "committed"
    assert [list(one["moved"]) for one in done["promotions"]] == [
        [f"{shop.name}/{to}/web:1.0", f"{shop.name}/{to}/web:stable"] for to in ("eu", "us")]


def test_a_decision_applies_only_where_it_should(cluster):
    shop = Regions(cluster)
    eu, us = shop.ask()
    seen = get_json(cluster, 1, f"promotions/{eu}", shop.eve)
    assert (seen["linked"], seen["linked_omitted"]) == ([], 1) and us not in json.dumps(seen)
    hidden = {"decision": "approve", "linked": [{"id": us, "plan_hash": seen["plan_hash"]}]}
    assert cluster.call(1, f"{PROMOTIONS}/{eu}/approvals", "POST", hidden, auth=shop.eve).status == 404
    assert "1 linked promotion" in shop.run("approve", f"{shop.name}/eu/web:1.0", auth=shop.eve)
    assert shop.states() == ["committed", "awaiting_approval"]
    assert f"specify {us}" in shop.run("approve", eu, auth=shop.ann, code=4)
    assert "already committed" in shop.run("promotion", "cancel", us)

    eu, us = shop.ask("--tag", "a")
    assert "several" in shop.run("approve", shop.image, "--no-linked", auth=shop.ann, code=64)
    shop.run("reject", us, "--no-linked", auth=shop.ann)
    assert shop.states()[2:] == ["awaiting_approval", "rejected"]
    eu, us = shop.ask("--tag", "b")
    shop.run("approve", eu, "--plan", shop.promotions()[4]["plan_hash"], auth=shop.ann)
    assert shop.states()[4:] == ["committed", "awaiting_approval"]
    for verb, auth in ((["reject"], shop.ann), (["promotion", "cancel"], None)):
        ids = shop.ask("--tag", "c")
        assert shop.stdout(*verb, ids[0], "-q", auth=auth).split() == ids
    assert shop.states()[6:] == ["rejected", "rejected", "cancelled", "cancelled"]

    eu, us = shop.ask("--tag", "d")
    stale = {"decision": "approve", "linked": [{"id": us, "plan_hash": seen["plan_hash"]}]}
    assert cluster.call(2, f"/api/v1/dry-run/promotions/{eu}/approvals", "POST", stale, auth=shop.ann).status == 409
    answer = cluster.call(2, f"{PROMOTIONS}/{eu}/approvals", "POST", stale, auth=shop.ann)
    (result,) = answer.json()["linked_decisions"]
    assert (answer.status, result["is_recorded"], result["code"]) == (202, False, "CONFLICT")
    assert shop.states()[10:] == ["committed", "awaiting_approval"]


def test_a_region_that_cannot_commit_does_not_stop_the_other(cluster):
    shop = Regions(cluster, has_gates=False)
    shop.run("stage", "freeze", "eu", "--pipeline", shop.name, "--for", "1h", "--reason", "incident")
    key = {"Idempotency-Key": shop.name}
    answer = shop.post(headers=key)
    first = answer.json()["errors"][0]["detail"]["promotions"]
    assert answer.status == 423 and first[0]["state"] != "committed" and first[1]["state"] == "committed"
    cluster.make_leader(cluster.leader() % 3 + 1)
    shop.run("stage", "unfreeze", "eu", "--pipeline", shop.name)
    again = shop.post(3, key, wait=20).json()
    assert again["is_repeat"] and again["state"] == "committed"
    assert [one["id"] for one in again["promotions"]] == [one["id"] for one in first]
    assert shop.post(headers=key, to=["eu"]).status == 422

    shop.run("read-only", "create", f"{shop.name}/eu/**", "--reason", "migration")
    assert "read-only" in shop.run("promote", shop.image, "--to", "eu,us", "--tag", "next", code=3)
    assert shop.states()[3] == "committed" != shop.states()[2]


def test_an_invalid_request_creates_nothing(cluster):
    shop = Regions(cluster, has_gates=False)
    for more in ({"to": []}, {"to": ["eu", "eu"]}, {"to": ["eu", 1]}, {"to": ["eu", "dev"]}, {"kind": "rollback"},
                 {"to": ["eu", "asia"], "dry_run": True}, {"expect": {f"{shop.name}/asia/web:1.0": None}}):
        assert shop.post(**more).status == 400, more
    assert shop.post(auth=new_user(cluster, shop.name, ["pull"], "**")).status == 403
    assert "stage asia" in shop.run("promote", shop.image, "--to", "eu,asia", code=64)
    assert not shop.states()


def test_an_image_of_a_remote_reaches_both_regions(cluster, hub):
    remote = Remote(cluster, hub)
    name = put_pipeline(cluster, {"pipeline": new_name(), "stages": [
        {"name": "upstream", "repos": f"{remote.name}/library/*", "write": "remote"},
        *({"name": to, "repos": f"{to}-{remote.name}/*", "write": "promotion-only", "from": "upstream"}
          for to in ("eu", "us"))]})
    command.run(cluster, "promote", f"{remote.name}/{APP}:1.0", "--pipeline", name, "--to", "eu,us", "--wait", "30s")
    for to in ("eu", "us"):
        assert cluster.call(3, f"/v2/{to}-{remote.name}/app/manifests/1.0").status == 200


@pytest.mark.slow
def test_the_web_ui_requests_and_approves_both_regions(cluster, open_browser):
    shop = Regions(cluster)
    page = open_browser(cluster.url(1)).log_in(shop.ann)
    page.go(f"#/ask/{shop.name}/eu/{shop.image}", "button", "Promote to eu")
    page.press("input[name=stage]")
    page.until("h2", "What would change in us")
    page.press("button", "Promote to eu, us")
    page.until(".linked", "Waiting for approval")
    eu, _ = shop.ask("--tag", "stable")  # Ann may not approve her own request.
    page.go(f"#/promotion/{eu}", "h2", "What changes in us")
    page.press("button", "Approve for eu, us")
    page.until(".linked", "Done")
    assert shop.states() == ["superseded", "superseded", "committed", "committed"]
