"""Entries of the audit trail as sentences with their values, in the API, on the command line and on the page."""
import contextlib
import functools
import json
import subprocess

import pytest

import caisson
import command
from accounts import new_user
from api import API, change
from leads import Team
from pipelines import stages
from versions import wait_announced

PULL = {"actions": ["pull"], "repositories": "dev/**"}
PUSH = {"actions": ["push"], "repositories": "dev/web"}
BOB = ("bob", "a long password")
LONG_NAME = "a-team-with-a-name-that-goes-on-and-on-and-on-and-on-and-on"
OF_BOB = ["admin added the user bob; grants: pull:dev/**",
          "admin changed the user bob: grants gained push:dev/web and lost pull:dev/**; a new password",
          f"admin changed the group {LONG_NAME}: members gained bob"]


def put(node, path, body):
    answer = node.call(1, f"/api/v1/{path}", "PUT", body)
    assert answer.status in (200, 201), answer


def sentences(node, query, auth=True):
    entries = node.call(1, f"/api/v1/activity?sentences=true&{query}", auth=auth).json()["entries"]
    return [one["sentence"] for one in reversed(entries)]


@pytest.fixture(name="node", scope="module")
def _node(binary):
    assert binary
    node = caisson.Cluster(nodes=1)
    try:
        put(node, "users/bob", {"password": "the first password", "bindings": [PULL]})
        put(node, "users/bob", {"password": BOB[1], "bindings": [PUSH]})
        put(node, "users/bobby", {"password": BOB[1]})
        for members in ([], ["bob"], ["bob", "bobby"]):
            put(node, f"groups/{LONG_NAME}", {"members": members})
        yield node
    finally:
        node.close()


def test_an_account_has_what_it_did_and_what_was_done_to_it(node):
    cli = functools.partial(command.run, node, node=1)
    cli("key", "create", "laptop", auth=BOB)
    found = sentences(node, "account=bob")
    assert found[:-1] == OF_BOB and found[-1].startswith("bob added the key bob@laptop; ends: "), found
    assert sentences(node, "account=bob", BOB) == found[-1:], "the filter shows nothing that the reader may not see"
    assert sentences(node, "account=bobby", BOB) == []
    rows = cli("audit", "list", "--account", "bob").splitlines()[1:]
    assert len(rows) == len(found) and all(map(str.endswith, rows, found)), rows
    assert OF_BOB[1] in cli("audit", "show", rows[1].split()[0])
    assert "sentence" not in json.loads(cli("audit", "show", rows[1].split()[0], "-o", "json"))


def test_a_pipeline_has_its_differences_but_no_secret(node):
    def document(token, soak):
        return stages("shop", [
            {"id": "ask", "type": "webhook", "url": f"https://gates.example/{token}", "secret": "key"},
            {"id": "soak", "type": "soak", "min": soak}])

    put(node, "pipelines/shop", document("first-token", "1h"))
    put(node, "pipelines/shop", document("second-token", "2h"))
    assert sentences(node, "action=policy.changed") == [
        "admin created pipeline shop; stages: dev, test, prod",
        "admin changed pipeline shop: stage prod, gate ask, url from https://gates.example/ (hidden) to "
        "https://gates.example/ (new); stage prod, gate soak, min from 1h to 2h"]
    entry = node.call(1, "/api/v1/activity?action=policy.changed").json()["entries"][0]
    assert (entry["before"], entry["after"]) == (None, None)


@pytest.mark.slow
def test_a_request_examines_a_bounded_number_of_entries(fresh_cluster, tmp_path):
    node = fresh_cluster(nodes=1)
    for batch in range(11):
        (tmp_path / "groups.yaml").write_text("---\n".join(f"kind: group\nname: g{batch}-{i}\n" for i in range(500)))
        command.run(node, "apply", "-f", str(tmp_path / "groups.yaml"), node=1)
    put(node, "users/bob", {"password": BOB[1]})
    page = node.call(1, "/api/v1/audit/entries?account=bob").json()
    assert (page["entries"], page["last"], page["more"]) == ([], 5000, True)
    assert "admin added the user bob" in command.run(node, "audit", "list", "--account", "bob", node=1)


@pytest.mark.long
def test_the_page_of_an_account(node, open_browser):
    from browser import DESK, PHONE, axe
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/audit?account=bob", "h1", "Audit trail of bob")
    assert page.texts("tbody td:nth-child(3)")[::-1][:3] == OF_BOB
    for size, is_dark in ((DESK, False), (PHONE, True)):
        page.appear(size, is_dark)
        assert page.problems(axe()) == []
    page.fill("account", "bobby")
    page.press("main button", "Filter")
    page.until("td", "members gained bobby")
    assert "the user bob " not in page.text("main")


# --- teams ------------------------------------------------------------------------------------------------------------

@pytest.fixture(name="teams", scope="module")
def _teams(binary):
    """In shop, ann has proposed two changes that bob has approved, and bob has made a robot."""
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as node:
        wait_announced(node)
        shop, pay = Team(node, "shop"), Team(node, "pay")
        shop.pipeline["stages"][1]["gates"].append({"id": "soak", "type": "soak", "min": "1h"})
        retention = {"repositories": [shop.prod], "stages": ["prod"], "keep": {"newest": 5}}
        for path, body in (("pipelines/shop", shop.pipeline), ("retention/shop-prod", retention)):
            assert node.call(1, f"{API}/{path}", "PUT", body, auth=shop.ann).status == 202
            revision = node.call(1, f"{API}/pipelines/shop/change").json()["revision"]
            command.run(node, "pipeline", "approve", "shop", "--revision", revision, auth=shop.bob, node=1)
        shop.new_robot(shop.bob)
        pay.new_robot(pay.bob)
        yield node, shop, pay


def test_a_voted_change_is_its_proposers(teams):
    node, shop, _ = teams
    found = [one.split(" (revision")[0] for one in sentences(node, "n=1000", shop.ann)]
    rule = "the retention rule shop-prod"
    for start in ("shop-ann proposed a change to pipeline shop, which is waiting for approval",
                  "shop-ann changed pipeline shop, approved by shop-bob: stage prod, gates gained soak",
                  f"shop-ann proposed a change to {rule} in pipeline shop, which is waiting for approval",
                  f"shop-ann made a change to {rule} in pipeline shop, approved by shop-bob",
                  f"shop-ann set the owner of {rule} to */shop/**, approved by shop-bob",
                  f"shop-ann added {rule}, approved by shop-bob; "):
        assert any(one.startswith(start) for one in found), (start, found)
    entry, = node.call(1, f"{API}/activity?sentences=true&action=retention.added").json()["entries"]
    assert (entry["actor"], entry["vote"]) == ("shop-bob", {"proposer": "shop-ann", "approvers": ["shop-bob"]})
    events = node.call(1, f"{API}/event-log?limit=1000").json()["events"]
    assert [one["data"]["vote"] for one in events if one["type"] == "caisson.retention.added"] == [entry["vote"]]


def test_a_lead_lists_the_changes_of_the_team_and_learns_that_there_are_others(teams):
    node, shop, _ = teams
    done = subprocess.run([caisson.BINARY, "audit", "list", "--actor", "shop-bob"], capture_output=True, text=True,
                          env=command.environment(node, shop.ann, 1), timeout=30, check=True)
    assert "this list is partial" in done.stderr
    assert "shop-bob added the robot shop-ci" in done.stdout and "a key of the robot shop-ci" in done.stdout
    cli = functools.partial(command.run, node, "audit", node=1, auth=shop.ann)
    last = done.stdout.splitlines()[-1].split()[0]
    assert "shop-bob" in cli("show", last) and last in cli("list", "--actor", "shop-bob", "--limit", "1")
    cli("show", "1", code=1)
    cli("list", "--from", "127.0.0.1", code=2)
    assert '"partial": true' in cli("list", "-o", "json")
    assert "partial" not in cli("list", "-o", "json", auth=None)
    answers = [node.call(1, f"{API}/activity?n=1000&sentences=true", auth=login).json()
               for login in (True, shop.ann, shop.developer)]
    assert [one["scope"] for one in answers] == ["all", "teams", "own"]
    assert "pay" not in json.dumps(answers[1]) and "127.0.0.1" not in json.dumps(answers[1])
    assert answers[2]["entries"] == []


@pytest.mark.parametrize("order", ["newest", "oldest"])
def test_an_entry_is_of_the_team_that_had_the_setting_at_the_time(teams, order):
    node, shop, pay = teams
    path = f"groups/moved-{order}"

    def seen(team):
        query = f"{API}/activity?order={order}&object=moved-{order}"
        entries = sorted(node.call(1, query, auth=team.ann).json()["entries"], key=lambda one: one["number"])
        return [(one["action"], (one["after"] or one["before"])["members"]) for one in entries]

    put(node, path, {"members": ["admin"]})
    put(node, path, {"members": [], "owner": shop.pattern})
    put(node, path, {"members": ["shop-dev"]})
    put(node, path, {"members": [], "owner": pay.pattern})
    put(node, path, {"members": ["pay-dev"]})
    change(node, "DELETE", f"{API}/{path}")
    put(node, path, {"members": ["shop-bob"], "owner": shop.pattern})
    assert seen(shop) == [("group.changed", ["shop-dev"]), ("group.added", ["shop-bob"])]
    assert seen(pay) == [("group.changed", ["pay-dev"]), ("group.removed", ["pay-dev"])]
    assert sentences(node, "action=owner.changed", shop.ann) == []


@pytest.fixture(name="auditor", scope="module")
def _auditor(teams):
    """The login of one who may pull nothing, after a promotion's request and a quarantine."""
    node, shop, _ = teams
    digest = shop.push("1.0", shop.ann)
    assert shop.request("1.0", shop.ann).status < 300
    change(node, "POST", f"{API}/quarantines", {"digest": digest, "reason": "leaked key"})
    return new_user(node, "auditor", ["audit"], "**")


def test_an_entry_names_and_links_only_what_its_reader_may_open(teams, auditor):
    node = teams[0]
    assert sentences(node, "action=quarantine.set")[0].endswith(" (now dev/shop/web:1.0): leaked key")
    assert sentences(node, "action=quarantine.set", auditor)[0].endswith(" (now in dev/shop/web): leaked key")
    for action in ("quarantine.set", "promotion.requested"):
        answers = [node.call(1, f"{API}/activity?sentences=true&action={action}", auth=login).json()
                   for login in (True, auditor)]
        assert [one["entries"][0].get("readable") for one in answers] == [True, None]


@pytest.mark.slow
def test_the_page_gives_an_auditor_no_dead_link(teams, auditor, open_browser):
    page = open_browser(teams[0].url(1)).log_in(auditor)
    page.go("#/audit", "td", "shop-ann requested that")
    assert page.texts("tbody a") == [] and "partial" not in page.text("main")


@pytest.mark.long
@pytest.mark.usefixtures("auditor")
def test_the_page_of_a_lead(teams, open_browser):
    from browser import DESK, PHONE, axe
    node, shop, _ = teams
    page = open_browser(node.url(1)).log_in(shop.ann)
    page.go("#/audit", "td", "shop-bob added the robot shop-ci")
    page.until("main p", "This list is partial")
    page.until("td", "shop-ann with the last approval by shop-bob")
    page.until("td a", "shop-ann requested that")
    for size, is_dark in ((DESK, False), (PHONE, True)):
        page.appear(size, is_dark)
        assert page.problems(axe()) == []
