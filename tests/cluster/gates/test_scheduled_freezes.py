"""A freeze with a start, and a freeze that is repeated."""
import concurrent.futures
import datetime
import json
import time
import types

import pytest

from caisson import expect, wait_until
from command import run
from pipelines import new_name

HOLDS = "/api/v1/holds"
CHRISTMAS = "2099-12-23T18:00:00Z"


@pytest.fixture(name="team")
def _team(cluster):
    name = new_name()
    expect(cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*"}, {"name": "prod", "repos": f"prod/{name}/*"}]}), 200)

    def freeze(**more):
        return cluster.call(1, HOLDS, "POST", {"pipeline": name, "stage": "prod", "reason": "holidays", **more})

    def holds():
        return [hold for hold in cluster.call(2, HOLDS).json()["holds"] if hold["pipeline"] == name]

    def promote(tag):
        cluster.push_image(1, f"dev/{name}/web", tag, name + tag)
        return cluster.call(1, "/api/v1/promotions", "POST", {
            "pipeline": name, "to": "prod", "wait": 20, "items": [{"repo": f"dev/{name}/web", "tag": tag}]})

    yield types.SimpleNamespace(name=name, freeze=freeze, holds=holds, promote=promote)
    for hold in holds():
        expect(cluster.call(1, f"{HOLDS}/{hold['id']}", "DELETE"), 204)


def test_a_scheduled_freeze_stops_nothing_and_ends_only_by_its_id(cluster, team):
    stage = ("prod", "--pipeline", team.name)
    words = ("stage", "freeze", *stage, "--from", CHRISTMAS, "--for", "72h", "--reason", "holidays")
    assert "is scheduled" in run(cluster, *words)
    (hold,) = team.holds()
    assert hold["scheduled"] and hold["since"].startswith("2099-12-23T18") and hold["until"].startswith("2099-12-26T18")
    assert json.loads(run(cluster, *words, "-o", "json"))["id"] == hold["id"]
    assert "scheduled" in run(cluster, "hold", "list")
    assert team.promote("1.0").json()["state"] == "committed"
    assert "freeze.scheduled" in run(cluster, "audit", "list", "--action", "freeze.scheduled")
    assert "caisson hold delete " + hold["id"] in run(cluster, "stage", "unfreeze", *stage)
    assert "scheduled freeze" in run(cluster, "pipeline", "delete", team.name, code=4)
    run(cluster, "hold", "delete", hold["id"])
    assert not team.holds()


def test_it_takes_effect_by_itself(team):
    start = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=2)
    times = {"from": start.strftime("%Y-%m-%dT%H:%M:%SZ"), "for": "1h"}
    expect(team.freeze(**times), 201)
    wait_until(lambda: "scheduled" not in team.holds()[0], 30, "the freeze starts")
    expect(team.promote("1.0"), 423)
    expect(team.freeze(**times), 200)


def test_its_times_are_checked(team):
    for times in ({"from": "soon"}, {"from": CHRISTMAS, "until": CHRISTMAS},
                  {"from": "2020-01-01T00:00:00Z", "for": "1h"}):
        expect(team.freeze(**times), 400)


def test_a_repeated_freeze_returns_the_first(team):
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        answers = list(pool.map(lambda _: team.freeze(**{"for": "4h"}), range(4)))
    assert sorted(answer.status for answer in answers) == [200, 200, 200, 201]
    assert {answer.json()["id"] for answer in answers} == {hold["id"] for hold in team.holds()}
    for other in ({"for": "5h"}, {}, {"for": "4h", "reason": "an incident"}, {"for": "4h", "from": CHRISTMAS}):
        expect(team.freeze(**other), 201)
    expect(team.freeze(), 200)


def test_a_freeze_can_be_renewed_in_its_second_half(team):
    expect(team.freeze(**{"for": "2s"}), 201)
    time.sleep(1.1)
    expect(team.freeze(**{"for": "2s"}), 201)
    wait_until(lambda: not team.holds(), 30, "both end by themselves")


@pytest.mark.long
def test_the_page_shows_it_as_scheduled(cluster, team, open_browser):
    expect(team.freeze(**{"from": CHRISTMAS}), 201)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/stage/{team.name}/prod", "p.wait", "prod will be frozen by admin: holidays, from")
    page.press("main button", "Lift the scheduled freeze")
    page.until("dialog p", "will not start")
