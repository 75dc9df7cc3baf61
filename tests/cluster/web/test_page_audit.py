"""Entries of the audit trail as sentences with their values, in the API, on the command line and on the page."""
import functools
import json

import pytest

import caisson
import command
from pipelines import stages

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
