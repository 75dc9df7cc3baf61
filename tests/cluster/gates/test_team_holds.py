"""Administrators of some repositories set and lift holds, and every team sees only the settings that apply to it."""
import datetime
import json
import types

import pytest

from accounts import grant, new_user
from caisson import wait_until
from command import run
from pipelines import new_name

HOLDS, QUARANTINES = "/api/v1/holds", "/api/v1/quarantines"


def new_team(cluster, content, **prod):
    """A pipeline with its administrator, and an image in its first stage."""
    name = new_name()
    document = {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "dev", **prod}]}
    assert cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", document).status == 200
    return types.SimpleNamespace(name=name, digest=cluster.push_image(1, f"dev/{name}/web", "1.0", content),
                                 lead=new_user(cluster, "lead" + name, ["admin"], f"dev/{name}/**", f"prod/{name}/**"))


@pytest.fixture(name="teams")
def _teams(cluster):
    """Two teams that have the same image."""
    content = new_name()
    before = {hold["id"] for hold in holds(cluster, cluster.admin)}
    yield new_team(cluster, content), new_team(cluster, content)
    for hold in holds(cluster, cluster.admin):
        if hold["id"] not in before:
            assert lift(cluster, hold["id"], cluster.admin) == 204


def holds(cluster, login):
    return cluster.call(2, HOLDS, auth=login).json()["holds"]


def post(cluster, path, login, **scope):
    return cluster.call(3, path, "POST", {"reason": "an incident", **scope}, auth=login)


def lift(cluster, hold, login):
    return cluster.call(1, f"{HOLDS}/{hold}", "DELETE", auth=login).status


def promote(cluster, team):
    return cluster.call(1, "/api/v1/promotions", "POST", {
        "pipeline": team.name, "to": "prod", "wait": 20,
        "items": [{"repo": f"dev/{team.name}/web", "tag": "1.0"}]}, auth=team.lead)


def pull(cluster, team, stage="dev"):
    return cluster.call(2, f"/v2/{stage}/{team.name}/web/manifests/1.0", auth=team.lead).status


def test_a_team_holds_only_what_it_administers(cluster, teams):
    ours, theirs = teams
    for scope in ({}, {"stage": "prod"}, {"pipeline": theirs.name}, {"repositories": "prod/**"},
                  {"repositories": f"*/{ours.name}/**"}, {"repositories": f"prod/{ours.name}*/**"}):
        assert post(cluster, HOLDS, ours.lead, **scope).status == 403, scope
    assert post(cluster, QUARANTINES, ours.lead, digest=ours.digest, repositories="**").status == 403
    own = post(cluster, HOLDS, ours.lead, pipeline=ours.name, stage="prod").json()["id"]
    assert promote(cluster, ours).status == 423
    assert lift(cluster, own, theirs.lead) == 403
    assert cluster.call(1, f"{HOLDS}/{own}/promotions", auth=theirs.lead).status == 403
    assert lift(cluster, own, ours.lead) == 204


@pytest.mark.slow
def test_a_star_or_a_deny_rule_leaves_a_gap(cluster, teams):
    name = teams[0].name
    flat = new_user(cluster, "flat" + name, ["admin"], f"prod/{name}/*")
    assert post(cluster, HOLDS, flat, repositories=f"prod/{name}/**").status == 403
    assert post(cluster, HOLDS, flat, repositories=f"prod/{name}/*").status == 201
    grant(cluster, flat[0], "deny", ["push"], f"prod/{name}/secret")
    assert post(cluster, HOLDS, flat, repositories=f"prod/{name}/*").status == 403
    assert post(cluster, HOLDS, flat, repositories=f"prod/{name}/web").status == 201


@pytest.mark.slow
def test_a_quarantine_leaves_other_teams_alone(cluster, teams):
    ours, theirs = teams
    assert promote(cluster, ours).status == 200
    said = run(cluster, "image", "quarantine", f"dev/{ours.name}/web:1.0", "--reason", "marker",
               auth=ours.lead)
    assert f"in dev/{ours.name}/**" in said and f"in prod/{ours.name}/**" in said
    assert (pull(cluster, ours), pull(cluster, ours, "prod"), pull(cluster, theirs)) == (403, 403, 200)
    assert promote(cluster, theirs).status == 200
    assert not cluster.call(1, f"/api/v1/digests/{ours.digest}", auth=theirs.lead).json()["holds"]
    assert "marker" not in json.dumps(holds(cluster, theirs.lead))
    run(cluster, "image", "unquarantine", f"dev/{theirs.name}/web:1.0", auth=theirs.lead, code=1)
    run(cluster, "image", "unquarantine", ours.digest, auth=ours.lead)
    assert pull(cluster, ours, "prod") == 200


@pytest.mark.slow
def test_a_quarantine_ignores_other_images_of_a_promotion(cluster, teams):
    ours = teams[0]
    cluster.push_image(1, f"dev/{ours.name}/api", "1.0", new_name())
    assert post(cluster, QUARANTINES, ours.lead, digest=ours.digest, repositories=f"dev/{ours.name}/api").status == 201
    asked = cluster.call(1, "/api/v1/promotions", "POST", {
        "pipeline": ours.name, "to": "prod", "wait": 20,
        "items": [{"repo": f"dev/{ours.name}/{one}", "tag": "1.0"} for one in ("api", "web")]})
    assert asked.status == 200, asked


@pytest.mark.slow
def test_holds_of_the_cluster_stay(cluster, teams):
    ours = teams[0]
    freeze = post(cluster, HOLDS, cluster.admin, pipeline=ours.name, stage="prod").json()["id"]
    quarantine = post(cluster, QUARANTINES, cluster.admin, digest=ours.digest,
                      repositories=f"dev/{ours.name}/*").json()["id"]
    assert [lift(cluster, one, ours.lead) for one in (freeze, quarantine)] == [403, 403]
    run(cluster, "stage", "freeze", "prod", "--pipeline", ours.name, "--reason", "ours", auth=ours.lead)
    said = run(cluster, "stage", "unfreeze", "prod", "--pipeline", ours.name, auth=ours.lead, code=2)
    assert f"{freeze} remains" in said
    assert {(hold["id"], hold["owner"], hold["may_lift"]) for hold in holds(cluster, ours.lead)
            if ours.name in hold["pipeline"] + hold["repositories"]} == {
        (freeze, "cluster", False), (quarantine, "cluster", False)}


@pytest.mark.slow
@pytest.mark.parametrize("by_team", [True, False])
def test_a_team_lifts_the_hold_after_its_own_rollback(cluster, teams, by_team):
    ours = new_team(cluster, new_name(), auto="newest")
    developer = new_user(cluster, "dev" + ours.name, ["pull", "push"], f"*/{ours.name}/web")
    for content in ("one", "two"):
        digest = cluster.push_image(1, f"dev/{ours.name}/web", "main", ours.name + content)
        wait_until(lambda digest=digest: cluster.call(1, f"/v2/prod/{ours.name}/web/manifests/{digest}").status == 200,
                   20, "the automatic promotion")
    run(cluster, "rollback", f"prod/{ours.name}/web", "--yes", auth=developer if by_team else None)
    [hold] = [one["id"] for one in holds(cluster, developer) if one["pipeline"] == ours.name]
    assert lift(cluster, hold, teams[1].lead) == 403
    run(cluster, "hold", "delete", hold, auth=developer, code=0 if by_team else 2)


@pytest.mark.slow
def test_settings_are_visible_where_they_apply(cluster, teams):
    ours, theirs = (team.name for team in teams)
    denied = new_user(cluster, "denied" + ours, ["pull", "push"], "**")
    grant(cluster, denied[0], "deny", ["pull", "push"], f"*/{theirs}/**")
    starred = new_user(cluster, "starred" + ours, ["pull", "push"], f"*/{ours}/*")
    next_month = str(datetime.date.today() + datetime.timedelta(days=30))
    for name in (ours, theirs):
        pattern = f"*/{name}/*"
        assert post(cluster, HOLDS, cluster.admin, pipeline=name, stage="prod").status == 201
        for path, more in (("quotas", {"max_tags": 100}), ("read-only", {"text": "moved"}), ("settings", {"copies": 2}),
                           (f"exceptions/{name}", {"vulnerability": "CVE-2026-1", "until": next_month, "reason": "x"})):
            answer = cluster.call(1, f"/api/v1/{path}", "PUT", {"repositories": pattern, **more})
            assert answer.status < 300, answer
    for login in (teams[0].lead, denied, starred):
        for path in ("holds", "quotas", "read-only", "settings", "exceptions"):
            text = cluster.call(2, f"/api/v1/{path}", auth=login).body.decode()
            assert ours in text and theirs not in text, (login[0], path, text)
    for name in (ours, theirs):
        for path in (f"quotas?repositories=*/{name}/*", f"read-only?repositories=*/{name}/*",
                     f"settings?repositories=*/{name}/*", f"exceptions/{name}"):
            assert cluster.call(1, f"/api/v1/{path}", "DELETE").status < 300, path
