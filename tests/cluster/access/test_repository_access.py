"""`access list REPOSITORY` says who can pull, push and approve, and agrees with what then happens."""
import json
import re

import pytest

import caisson
import command
from accounts import grant, may_push, new_user
from api import API, change
from leads import bindings
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages


class Shop:
    def __init__(self, cluster):
        self.cluster, self.name = cluster, new_name()
        name = self.name
        self.dev, self.test, everywhere = f"dev/{name}/web", f"test/{name}/web", f"*/{name}/**"
        self.logins = {short: new_user(cluster, f"{name}-{short}", actions, *patterns) for short, actions, patterns in (
            ("nested", [], []), ("denied", [], []), ("stranger", ["admin"], ["other/**"]),
            ("adder", ["add"], [self.dev]), ("listed", ["pull", "approve"], [everywhere]),
            ("unlisted", ["pull", "approve"], [everywhere]), ("powerless", ["pull"], [everywhere]),
            ("auditor", ["audit"], [self.dev]))}
        robot = {"person": "admin", "bindings": bindings("admin", everywhere)}
        self.logins["ci"] = f"{name}-ci", change(cluster, "PUT", f"{API}/robots/{name}-ci", robot).json()["key"]
        change(cluster, "PUT", f"{API}/groups/{name}-inner", {"members": [f"{name}-nested", f"{name}-denied"]})
        change(cluster, "PUT", f"{API}/groups/{name}-outer",
               {"members": [f"group:{name}-inner"], "bindings": bindings("pull,push", everywhere, "other/**")})
        grant(cluster, f"{name}-denied", "deny", ["push"], self.dev)
        rule = {"users": [f"{name}-listed", f"{name}-powerless"], "min": 1}
        put_pipeline(cluster, two_stages(name, [{"id": "review", "type": "approvals", "rules": [rule]}]))
        cluster.push_image(1, self.dev, "1", name)

    def rows(self, repository):
        """The table's cells, by the short name of each account of this shop."""
        rows = (re.split("  +", row) for row in command.run(self.cluster, "access", "list", repository).splitlines())
        return {row[0].removeprefix(f"{self.name}-"): row[1:] for row in rows}


@pytest.fixture(name="shop", scope="module")
def _shop(_shared_cluster):
    return Shop(_shared_cluster)


def test_each_account_has_its_rights_and_their_sources(cluster, shop):
    rows, inherited = shop.rows(shop.dev), f"pull,push:*/{shop.name}/** (group:{shop.name}-outer)"
    assert rows["nested"] == ["user", "yes", "yes", "no", inherited]
    assert rows["denied"] == ["user", "yes", "no", "no", f"{inherited}; not push:{shop.dev}"]
    assert rows["adder"] == ["user", "no", "add", "no", f"add:{shop.dev}"]
    assert rows["ci"][:4] == ["robot", "yes", "yes", "no"] and rows["admin"][:3] == ["user", "yes", "yes"]
    assert "stranger" not in rows
    for short, login in shop.logins.items():
        _, pulls, pushes, *_ = rows.get(short, ["user", "no", "no"])
        assert (cluster.call(1, f"/v2/{shop.dev}/tags/list", auth=login).status == 200) == (pulls == "yes"), short
        assert may_push(cluster, 1, login, shop.dev) == (pushes != "no"), short


def test_a_gated_stage_has_no_pushers_and_only_the_approvers_of_its_gates(cluster, shop):
    rows = shop.rows(shop.test)
    assert {rows[short][2] for short in ("admin", "ci", "nested")} == {"no"}
    assert [short for short, row in rows.items() if row[3:4] == ["yes"]] == ["listed"]
    body = {"pipeline": shop.name, "to": "test", "items": [{"repo": shop.dev, "tag": "1"}]}
    promotion = cluster.call(1, PROMOTIONS, "POST", body).json()["id"]
    for short in "unlisted", "powerless", "ci":
        command.run(cluster, "approve", promotion, "--yes", auth=shop.logins[short], code=2)
    command.run(cluster, "approve", promotion, "--yes", auth=shop.logins["listed"])


def test_everybody_is_one_row(cluster, shop):
    public = f"public/{shop.name}"
    grant(cluster, "anonymous", "grant", ["pull"], public)
    try:
        rows = shop.rows(public)
    finally:
        grant(cluster, "anonymous", "revoke", ["pull"], public)
    assert rows["anonymous"] == ["everybody", "yes", "no", "no", f"pull:{public}"] and "stranger" not in rows


def test_it_needs_audit_on_that_repository(cluster, shop):
    auditor = shop.logins["auditor"]
    answer = json.loads(command.run(cluster, "access", "list", shop.dev, "-o", "json", auth=auditor))
    assert (answer["pipeline"], answer["stage"], answer["accepts_pushes"]) == (shop.name, "dev", True)
    assert "other/**" not in json.dumps(answer)
    command.run(cluster, "access", "list", "--repository", shop.test, auth=shop.logins["ci"])
    for repository, short in (shop.test, "auditor"), (shop.dev, "nested"), (shop.dev, "stranger"):
        login = shop.logins[short]
        assert "audit or admin" in command.run(cluster, "access", "list", repository, auth=login, code=2)
    assert "whole repository" in command.run(cluster, "access", "list", f"{shop.dev}:1", code=64)
    command.run(cluster, "access", "list", "admin", "--repository", "alpine", code=64)


def test_pages_have_each_account_once(cluster, shop):
    path = f"{API}/access/repository?repository={shop.dev}"
    accounts, page = [], {"next": ""}
    while "next" in page:
        page = cluster.call(1, f"{path}&n=3&after={page['next']}").json()
        accounts += page["accounts"]
    assert accounts == cluster.call(1, path).json()["accounts"] and len(accounts) > 6
    for wrong in "&n=0", "&n=1001", "/**", "&after=" + "a" * 200:
        caisson.expect(cluster.call(1, path + wrong), 400)
