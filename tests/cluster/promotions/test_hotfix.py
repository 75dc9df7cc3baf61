"""One promotion passes a freeze, and lifting a hold shows what it releases."""
import base64
import json
import re
import uuid

import pytest

import caisson
import command
from caisson import wait_until
from pipelines import new_approver
from receipts import tag_of
from releases import id_of
from terminal import Terminal
from versions import wait_announced


@pytest.fixture(name="node", scope="module")
def _node(binary):
    cluster = caisson.Cluster(nodes=1)
    try:
        wait_announced(cluster)
        cluster.people = [new_approver(cluster, name, "prod/**") for name in ("ann", "ben")]
        yield cluster
    finally:
        cluster.close()


class Frozen:
    """A pipeline whose prod is frozen. It has a gate with the id "freeze", which requires a version."""

    def __init__(self, node):
        self.node, self.name = node, "p" + uuid.uuid4().hex[:8]
        self.api("PUT", f"pipelines/{self.name}", {"stages": [
            {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
             "receipts": f"receipts/{self.name}", "gates": [{"id": "freeze", "type": "version", "line": "minor"}],
             "override": {"users": ["ann", "ben"], "min": 2, "freezes": True}}]})
        self.freeze = self.hold("holidays")

    def api(self, method, path, body=None, auth=True):
        answer = self.node.call(1, f"/api/v1/{path}", method, body, auth=auth)
        assert answer.status < 300, answer
        return answer.json()

    def hold(self, reason):
        return self.api("POST", "holds", {"pipeline": self.name, "stage": "prod", "reason": reason})["id"]

    def ask(self, service, tag, *channels):
        self.node.push_image(1, f"dev/{self.name}/{service}", tag, self.name + service + tag)
        return id_of(self.node.call(1, "/api/v1/promotions", "POST", {
            "pipeline": self.name, "to": "prod",
            "items": [{"repo": f"dev/{self.name}/{service}", "tag": tag, "tags": [tag, *channels]}]}))

    def run(self, *arguments, **more):
        return command.run(self.node, *arguments, node=1, **more)

    def exempt(self, promotion, person):
        return self.run("promotion", "override", promotion, "--freeze", "--reason", f"INC-{person}",
                        auth=self.node.people[person])

    def state(self, promotion, wait=0):
        return self.api("GET", f"promotions/{promotion}?wait={wait}")["state"]


def predicate_of(envelope):
    return json.loads(base64.b64decode(envelope["payload"]))["predicate"]


def test_an_exemption_is_recorded_everywhere(node):
    shop = Frozen(node)
    fix, other = shop.ask("web", "1.0.1"), shop.ask("api", "2.0.0")
    assert f"caisson promotion override {fix} --freeze" in shop.run("why", fix, code=2)
    may = shop.api("GET", f"promotions/{fix}", auth=node.people[0])["you"]["may"]
    assert "exempt" in may and "override" not in may
    for body in ({"freeze": "yes"}, {"freeze": False}, {"freeze": True, "gates": []}):
        assert node.call(1, f"/api/v1/promotions/{fix}/overrides", "POST", {"reason": "x", **body},
                         auth=node.people[0]).status == 400
    assert "holidays" in shop.exempt(fix, 0)
    last = shop.exempt(fix, 1)
    assert "the exemption is for: frozen by admin: holidays\n" in last, "the earlier count is left out"
    assert "committed" in last and "holidays" in last
    assert not [stale for stale in ("fail", "1 of 2", "must run") if stale in last], last
    assert shop.state(other) == "blocked"

    sentence = f"exempted from freeze {shop.freeze} (holidays) by ann (INC-0) and ben (INC-1)"
    receipt = predicate_of(shop.api("GET", f"promotions/{fix}/receipt"))
    assert [(one["result"], one["detail"]) for one in receipt["gates"] if one["type"] == "freeze"] == [
        ("overridden", sentence)]
    assert [(one["actor"], one["gates"]) for one in receipt["overrides"]] == [
        (name, f"freeze:{shop.freeze}") for name in ("ann", "ben")]
    used = shop.api("GET", f"audit/entries?pipeline={shop.name}&kind=override.used")["entries"]
    assert [one["details"]["detail"] for one in used] == [sentence]
    assert sentence in shop.run("event", "list", "-o", "json")
    path = f"/v2/receipts/{shop.name}/manifests/{tag_of(receipt['items'][0]['digest'])}"
    wait_until(lambda: node.call(1, path).status == 200, 30, "the receipt of the stage")
    layer = node.call(1, path).json()["layers"][0]["digest"]
    admitted = predicate_of(node.call(1, f"/v2/receipts/{shop.name}/blobs/{layer}").json())
    assert admitted["overridden"] == ["freeze"] and sentence not in str(admitted), "stage receipts name no users"


def test_lifting_lists_what_will_commit(node):
    shop = Frozen(node)
    ready, waiting, barred = shop.ask("web", "1.0.0"), shop.ask("api", "nightly"), shop.ask("db", "3.0.0")
    shop.run("image", "quarantine", f"dev/{shop.name}/db:3.0.0", "--reason", "a backdoor")
    second = shop.hold("stocktaking")
    assert "no open promotion will commit" in shop.run("hold", "delete", second, "--dry-run")
    path = f"holds/{shop.freeze}/promotions?with={second}"
    page = shop.api("GET", path + "&n=1")
    pages = page["promotions"] + shop.api("GET", f"{path}&last={page['last']}")["promotions"]
    assert [(one["promotion"]["id"], one["commits"], one["waits_for"]) for one in pages] == [
        (ready, True, []), (waiting, False, ["freeze"])]
    assert node.call(1, f"/api/v1/{path}&with=nothing").status == 404
    assert node.call(1, f"/api/v1/{path}", auth=node.people[0]).status == 403

    unfreeze = ("stage", "unfreeze", "prod", "--pipeline", shop.name)
    assert len(json.loads(shop.run(*unfreeze, "--dry-run", "-o", "json"))["promotions"]) == 2
    for answer, code, state in (("n", 1, "blocked"), ("y", 0, "committed")):
        with Terminal(*unfreeze, env=command.environment(node, node=1), columns=200) as terminal:
            shown = terminal.expect("[y/N]")
            assert f"can commit: {ready} prod/{shop.name}/web:1.0.0" in shown
            assert f"will still wait: {waiting}" in shown and barred not in shown
            terminal.answer(answer)
            terminal.wait(code)
        assert shop.state(ready, wait=0 if code else 30) == state


def test_lifting_marks_promotions_that_set_the_same_tag(node):
    shop = Frozen(node)
    waiting, older = shop.ask("web", "nightly", "stable"), shop.ask("web", "1.4.4", "stable")
    newer, other = shop.ask("web", "1.4.5", "stable"), shop.ask("api", "1.0.0", "stable")
    unfreeze = ("stage", "unfreeze", "prod", "--pipeline", shop.name)
    shown = shop.run(*unfreeze, "--dry-run")
    assert re.findall(r"^(can commit|conflicts): (\w+)", shown, re.MULTILINE) == [
        ("conflicts", waiting), ("conflicts", older), ("can commit", newer), ("can commit", other)]
    assert f"{newer} also sets prod/{shop.name}/web:stable" in shown and "one commit can block another" in shown
    assert "caisson promotion cancel ID --no-linked" in shown and f"freeze {shop.freeze} would be lifted" in shown
    for unwanted in (waiting, newer):
        shop.run("promotion", "cancel", unwanted, "--no-linked")
    assert "conflicts" not in shop.run(*unfreeze)
    assert shop.state(older, wait=30) == "committed"


def test_the_highest_version_gets_the_tag_when_a_freeze_ends(node):
    shop = Frozen(node)
    ids = [shop.ask("web", version, "stable") for version in ("1.1.0", "1.1.2", "1.1.1")]
    shop.run("stage", "unfreeze", "prod", "--pipeline", shop.name)
    assert [shop.state(one, wait=30) for one in ids] == ["superseded", "committed", "superseded"]


@pytest.mark.slow
def test_the_web_ui_exempts_and_lists(node, open_browser):
    shop = Frozen(node)
    fix = shop.ask("web", "1.0.1")
    shop.ask("api", "2.0.0")
    shop.exempt(fix, 0)
    page = open_browser(node.url(1)).log_in(node.people[1])
    page.go(f"#/promotion/{fix}", "button", "Exempt from the freeze")
    page.press("main button", "Exempt from the freeze")
    page.until("dialog", "1 of 2 required users")
    page.fill("reason", "checkout is down", "dialog")
    page.press("dialog button.main", "Exempt this promotion")
    page.until(".list li", "ben (checkout is down)")

    page = page.begin(node.url(1)).log_in(node.admin)
    page.go(f"#/stage/{shop.name}/prod", "button", "Lift the freeze")
    page.press("main button", "Lift the freeze")
    page.until("dialog", "These promotions can commit immediately")
    page.until("dialog li", "api 2.0.0")
