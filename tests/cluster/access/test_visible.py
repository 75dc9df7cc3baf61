"""The visibility of promotions, release sets, holds and settings for different users."""
import uuid

import pytest

import caisson
from accounts import new_user
from scan_worker import Finding, ScanWorker


class Shop:
    """A pipeline with two images; the web team may not see "payroll"."""
    def __init__(self, cluster):
        self.cluster = cluster
        self.name = "v" + uuid.uuid4().hex[:8]
        self.digests = {}
        for image in ("web", "payroll"):
            self.digests[image] = cluster.push_image(1, f"dev-{self.name}/{image}", "1.0", self.name + image)
        made = self.post(f"pipelines/{self.name}", {"pipeline": self.name, "stages": [
            {"name": "dev", "repos": f"dev-{self.name}/*", "write": "open"},
            {"name": "live", "repos": f"live-{self.name}/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": "people", "type": "approvals", "rules": [{"min": 1}]}]}]}, "PUT")
        assert made.status == 200, made

    def post(self, path, body, method="POST", auth=None):
        return self.cluster.call(1, f"/api/v1/{path}", method, body, auth=auth or self.cluster.admin)

    def ask(self, *images, auth=None):
        return self.post("promotions", {"pipeline": self.name, "to": "live", "items": [
            {"repo": f"dev-{self.name}/{image}", "tag": "1.0"} for image in images]}, auth=auth)


@pytest.fixture(name="shop")
def fixture_shop(cluster):
    return Shop(cluster)


def test_who_may_push_or_approve_sees_the_promotion(cluster, shop):
    pusher = new_user(cluster, "p" + shop.name, ["push"], f"dev-{shop.name}/web")
    approver = new_user(cluster, "a" + shop.name, ["approve"], f"live-{shop.name}/web")
    asked = shop.ask("web", auth=pusher)
    assert asked.status == 202, asked
    path = f"promotions/{asked.json()['id']}"
    for user in (pusher, approver):
        for node in (1, 2, 3):
            assert cluster.call(node, f"/api/v1/{path}", auth=user).json()["id"] == asked.json()["id"]
    agreed = shop.post(path + "/approvals", {"decision": "approve"}, auth=approver)
    assert agreed.status in (200, 202), agreed
    caisson.wait_until(lambda: cluster.call(2, f"/api/v1/{path}", auth=pusher).json()["state"] == "committed",
                       20, "the promotion")


def test_why_names_the_approvers_that_the_caller_may_see(cluster, shop, run):
    ann, ben = (new_user(cluster, name + shop.name, ["pull", "push", "approve"], "**") for name in ("ann", "ben"))
    assert shop.post(f"groups/{shop.name}", {"members": [ann[0], ben[0]]}, "PUT").status == 200

    def list_as_approvers(entry):
        document = cluster.call(1, f"/api/v1/pipelines/{shop.name}").json()
        document["groups"] = {shop.name: [entry]}
        document["stages"][1]["gates"][0]["rules"] = [{"group": shop.name}]
        assert shop.post(f"pipelines/{shop.name}", document, "PUT").status == 200

    def as_user(login, *arguments):
        done = run(*arguments, "--server", cluster.url(2), "--user", login[0], "--password-file", "-", input=login[1])
        return done.stdout + done.stderr

    list_as_approvers(f"group:{shop.name}")
    asked = shop.ask("web", auth=ann)
    assert ben[0].encode() not in asked.body and f"ask a member of group {shop.name}" in asked.body.decode()
    id_ = asked.json()["id"]
    assert f"ask {ben[0]} to run: caisson approve {id_}" in as_user(cluster.admin, "why", id_)
    assert f"ask a member of group {shop.name} to run" in as_user(ann, "why", id_)

    list_as_approvers(ann[0])
    assert "nobody can approve this promotion" in as_user(ann, "promote", f"dev-{shop.name}/payroll:1.0")
    id_ = shop.ask("payroll").json()["id"]
    refusal = as_user(ben, "approve", id_)
    assert f"is not one of the approvers of stage live; you are in the cluster group {shop.name}" in refusal, refusal
    you = cluster.call(1, f"/api/v1/promotions/{id_}", auth=ben).json()["you"]
    assert "you are in the cluster group" in you["why_not"]


def test_a_short_reason_names_no_vulnerability_of_a_hidden_image(cluster, shop):
    worker = ScanWorker(cluster, f"dev-{shop.name}/*", name=shop.name)
    document = cluster.call(1, f"/api/v1/pipelines/{shop.name}").json()
    document["keys"] = {"registry": {"scanner": shop.name}}
    document["stages"][1]["gates"] = [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}]
    caisson.expect(shop.post(f"pipelines/{shop.name}", document, "PUT"), 200)
    id_ = shop.ask("web", "payroll").json()["id"]
    worker.work({shop.digests["web"]: [], shop.digests["payroll"]: [Finding("CVE-2026-1111")]}, wait=30)

    def seen_by(login):
        return cluster.call(1, f"/api/v1/promotions/{id_}", auth=login).body.decode()

    caisson.wait_until(lambda: '"short":"1 high, but the limit is 0: CVE-2026-1111' in seen_by(cluster.admin), 20,
                       "the gate names the vulnerability")
    seen = seen_by(new_user(cluster, "r" + shop.name, ["pull"], f"*-{shop.name}/web"))
    assert id_ in seen and "CVE-2026-1111" not in seen, seen


def test_of_a_release_set_one_sees_the_images_that_one_may_pull(cluster, shop):
    reader = new_user(cluster, "r" + shop.name, ["pull"], f"*-{shop.name}/web")
    approver = new_user(cluster, "a" + shop.name, ["approve"], f"live-{shop.name}/*")
    candidate = shop.post("candidates", {"pipeline": shop.name, "items": [
        {"repo": f"dev-{shop.name}/{image}", "tag": "1.0"} for image in shop.digests]}).json()
    asked = shop.ask("web", "payroll").json()
    shop.post("holds", {"repositories": f"dev-{shop.name}/payroll", "reason": "audit", "for": "1h"})
    held = next(hold["id"] for hold in cluster.call(1, "/api/v1/holds").json()["holds"]
                if shop.name in hold["repositories"])

    def answers(*paths):
        for path in paths:
            answer = cluster.call(2, f"/api/v1/{path}", auth=reader)
            assert answer.status == 200, answer
            assert b"payroll" not in answer.body, answer.body
            assert shop.digests["payroll"][7:19].encode() not in answer.body, answer.body
            assert b"/web" in answer.body or path.endswith("explain"), answer.body
    lists = (f"promotions?pipeline={shop.name}", f"promotions/{asked['id']}",
             f"candidates/{candidate['id']}?pipeline={shop.name}")
    answers(*lists, f"promotions/{asked['id']}/explain")
    assert b"payroll" in cluster.call(2, f"/api/v1/promotions/{asked['id']}").body
    assert cluster.call(1, f"/api/v1/holds/{held}", "DELETE").status == 204
    shop.post(f"promotions/{asked['id']}/approvals", {"decision": "approve"}, auth=approver)
    caisson.wait_until(lambda: cluster.call(1, f"/api/v1/promotions/{asked['id']}").json()["state"] ==
                       "committed", 20, "the promotion")
    answers(*lists, f"environments/live/history?pipeline={shop.name}")
    receipt = cluster.call(2, f"/api/v1/promotions/{asked['id']}/receipt", auth=reader)
    assert receipt.status == 403 and "lists all images" in receipt.error()[1], receipt
    assert cluster.call(2, f"/api/v1/promotions/{asked['id']}/receipt").status == 200


def test_holds_and_settings_are_shown_to_whom_they_concern(cluster, shop):
    reader = new_user(cluster, "r" + shop.name, ["pull"], f"dev-{shop.name}/web")
    nobody = new_user(cluster, "n" + shop.name, ["pull"], f"else-{shop.name}/web")
    made = [shop.post("holds", {"repositories": f"dev-{shop.name}/w*", "reason": shop.name, "for": "1h"}),
            shop.post("quarantines", {"digest": shop.digests["web"], "reason": shop.name, "for": "1h"}),
            shop.post("holds", {"repositories": f"dev-{shop.name}/payroll", "reason": shop.name, "for": "1h"})]
    assert [answer.status for answer in made] == [201] * 3, made
    assert shop.post("settings", {"repositories": f"dev-{shop.name}/web", "copies": 3, "write_quorum": 2},
                     "PUT").status == 200
    for node in (1, 2, 3):
        for user, seen in ((reader, 2), (nobody, 0), (cluster.admin, 3)):
            holds = cluster.call(node, "/api/v1/holds", auth=user).json()["holds"]
            assert len([hold for hold in holds if hold["reason"] == shop.name]) == seen, (user, holds)
            settings = cluster.call(node, "/api/v1/settings", auth=user).json()["repositories"]
            assert len([one for one in settings if shop.name in one["repositories"]]) == (seen > 0)
    for answer in made:
        assert cluster.call(1, f"/api/v1/holds/{answer.json()['id']}", "DELETE").status == 204
