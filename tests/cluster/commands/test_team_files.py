"""Several teams keep their settings in Git: what leads, auditors and an administrator's job can apply and prune."""
import concurrent.futures
import json
import re
import types

import pytest

import command
from accounts import new_user
from caisson import Cluster, expect

CONFIG = "/api/v1/config"


def owner(team):
    return f"*/{team}/**"


def documents(team):
    """A team's folder. Its quota and the group of its leads have no owner."""
    return [
        {"kind": "group", "name": team + "-leads", "members": [team + "-lead"], "grants": ["admin:" + owner(team)]},
        {"kind": "quota", "name": f"dev/{team}/**", "max_tags": 100},
        {"kind": "group", "name": team + "-devs", "owner": owner(team), "grants": ["pull:" + owner(team)]},
        robot(team, "ci") | {"owner": owner(team)},
        {"kind": "pipeline", "name": team, "owner": owner(team), "stages": stages(team)}]


def stages(team):
    return [{"name": name, "repositories": f"{name}/{team}/*"} for name in ("dev", "prod")]


def robot(team, name):
    return {"kind": "robot", "name": f"{team}-{name}", "person": team + "-lead", "grants": [f"pull:dev/{team}/**"]}


@pytest.fixture(name="company")
def _company(binary):
    assert binary
    cluster = Cluster(nodes=1)

    def run(*words, files=None, **more):
        text = files if files is None or isinstance(files, str) else "\n---\n".join(map(json.dumps, files))
        return command.run(cluster, *words, *(["-f", "-"] if text else []), node=1, stdin=text, **more)

    try:
        leads = {team: new_user(cluster, team + "-lead", ["pull"], "base/**") for team in ("shop", "pay")}
        run("apply", files=documents("shop") + documents("pay"))
        yield types.SimpleNamespace(cluster=cluster, run=run, **leads,
                                    auditor=new_user(cluster, "audrey", ["audit"], "**"))
    finally:
        cluster.close()


def plan(company, files, *words, **more):
    said = json.loads(company.run("config", "diff", "-o", "json", *words, files=files, **more))
    return [(change["action"], change["name"]) for change in said["changes"]]


def test_a_lead_reads_and_changes_only_the_team(company):
    exported = company.run("config", "export", auth=company.shop)
    assert "shop-leads" in exported and "shop-ci" in exported and "*/shop/**" in exported and "pay" not in exported
    assert "only the settings of your teams" in exported
    assert "1 change made" in company.run("apply", files=documents("shop") + [robot("shop", "new")], auth=company.shop)
    assert company.cluster.call(1, "/api/v1/robots/shop-new").json()["owner"] == owner("shop")
    wider = documents("shop")[0] | {"members": ["shop-lead", "pay-lead"]}
    assert plan(company, [wider], auth=company.shop, code=1) == [("change", "shop-leads")]
    assert "only an administrator" in company.run("apply", files=[wider], auth=company.shop, code=2)


def test_a_refusal_does_not_depend_on_hidden_content(company):
    def answer(kind, setting):
        said = company.cluster.call(1, CONFIG, "POST", {"settings": {kind: [setting]}}, auth=company.shop)
        return said.status, said.error()[1]

    stored = company.cluster.call(1, CONFIG).json()["settings"]
    for kind, key, name, other in (("groups", "name", "pay-devs", {"members": ["admin"]}),
                                   ("robots", "name", "pay-ci", {"person": "admin"}),
                                   ("pipelines", "pipeline", "pay", {"stages": []}),
                                   ("quotas", "repositories", "dev/pay/**", {"max_tags": 1})):
        right = next(setting for setting in stored[kind] if setting[key] == name)
        assert answer(kind, right) == answer(kind, right | other) and answer(kind, right)[0] == 403, kind
    assert "pay" not in answer("pipelines", stored["pipelines"][0] | {"pipeline": "probe"})[1]


def test_everybody_sees_the_same_plan_and_it_spares_other_teams(company):
    company.run("apply", files=[{"kind": "everybody", "name": "anonymous", "grants": ["pull:public/**"]}])
    files = [document for document in documents("shop") if document["kind"] != "robot"]
    for login in (None, company.shop, company.auditor):
        assert plan(company, files, "--prune", "--kind", "all", auth=login, code=1) == [("remove", "shop-ci")]
        assert plan(company, files, "--prune", "--kind", "robot", auth=login, code=1) == [("remove", "shop-ci")]
        assert not plan(company, files, "--prune", "--kind", "quota", auth=login)
    before = company.run("config", "export")
    assert "not change" in company.run("apply", "--prune", "--kind", "all", files=files, auth=company.auditor, code=2)
    assert company.run("config", "export") == before
    said = company.run("apply", "--prune", "--kind", "all", files=files)
    assert "1 change made" in said and "only the owners in the files: */shop/**" in said
    assert "pull:public/**" in company.run("config", "export") and not plan(company, documents("pay"))


def test_new_settings_of_a_lead_count_for_pruning(company):
    assert plan(company, [robot("shop", "new")], "--prune", "--kind", "robot", auth=company.shop, code=1) == [
        ("add", "shop-new"), ("remove", "shop-ci")]


def test_a_teams_file_without_owners_spares_the_other_teams(company):
    said = company.run("apply", "--prune", files=documents("shop")[:2])
    assert "--prune removes nothing" in said and "already match" in said
    assert not plan(company, documents("pay"))


def test_the_last_setting_of_a_kind_is_pruned(company):
    company.run("webhook", "create", "by-hand", "--url", "http://127.0.0.1:9/", "--repositories", "dev/shop/**",
                auth=company.shop)
    company.run("apply", files=[{"kind": "retention", "name": "clusters", "repositories": ["dev/shop/**"],
                                 "keep": "all"}])
    for login in (None, company.shop, company.auditor):
        assert plan(company, documents("shop"), "--prune", auth=login, code=1) == [("remove", "by-hand")]
        assert not plan(company, documents("shop"), "--prune", "--kind", "robot", auth=login)
    assert "1 change made" in company.run("apply", "--prune", files=documents("shop"), auth=company.shop)
    assert not plan(company, documents("shop"), "--prune")


def test_a_folder_of_pipelines_spares_the_other_settings_of_their_teams(company):
    assert not plan(company, [documents(team)[-1] for team in ("shop", "pay")], "--prune")
    assert len(plan(company, documents("shop")[-1:], "--prune", code=1)) == 2


def test_a_lead_prunes_only_what_a_lead_may_delete(company):
    team = {"owner": owner("shop")}
    reserved = [robot("shop", "self") | team | {"grants": ["admin:" + owner("shop")]},
                robot("shop", "nested") | team, {"kind": "group", "name": "shop-nested"} | team, rule("prod") | team]
    company.run("apply", files=reserved + [robot("shop", "old") | team, {
        "kind": "group", "name": "approvers", "members": ["shop-nested", "group:shop-nested"],
        "grants": ["approve:**"]}])
    team_auditor = new_user(company.cluster, "reviewer", ["audit"], owner("shop"))
    for login in (company.shop, team_auditor):
        assert plan(company, documents("shop")[2:], "--prune", auth=login, code=1) == [("remove", "shop-old")]
    said = company.run("apply", "--prune", files=documents("shop"), auth=company.shop)
    assert "1 change made" in said and said.count("only an administrator") == len(reserved)
    assert len(plan(company, documents("shop"), "--prune", code=1)) == len(reserved)


def rule(stage, newest=3):
    return {"kind": "retention", "name": "shop-" + stage, "repositories": [f"{stage}/shop/*"], "stages": [stage],
            "keep": {"newest": newest}}


def with_vote(company, team, **changes):
    """Lets the team's lead vote on the pipeline. Returns the team's own documents, and the login of its job."""
    files = documents(team)
    files[-1]["changes"] = {"users": [f"group:{team}-leads"], "min": 1} | changes
    company.run("apply", files=files)
    job = company.cluster.call(1, f"/api/v1/robots/{team}-apply", "PUT", {
        "person": "admin", "bindings": [{"actions": ["admin"], "repositories": owner(team)}]})
    return files[2:], (team + "-apply", job.json()["key"])


def test_a_revert_withdraws_the_callers_waiting_changes(company):
    files, job = with_vote(company, "shop")
    exception = {"kind": "exception", "name": "accepted", "vulnerability": "CVE-2026-1111",
                 "repositories": "prod/shop/web", "until": "2099-01-01", "reason": "It is not reachable."}
    proposed = files[:-1] + [files[-1] | {"changes": files[-1]["changes"] | {"expire": "24h"}}, exception, rule("prod")]
    company.run("apply", "--prune", files=proposed, auth=job, code=3)
    company.run("pipeline", "update", "shop", "--owner", owner("shop"), auth=job)
    shown = company.run("pipeline", "show", "shop", "--pending", auth=company.shop)
    assert "a new document" in shown and "+ retention shop-prod" in shown and "keep.newest: 3" in shown
    assert "- owner" not in shown
    assert "waits for a vote" not in company.run("config", "diff", "--prune", files=proposed, code=1)
    drift = company.run("config", "diff", "--prune", files=files, auth=company.auditor, code=1)
    assert drift.count("waits for a vote") == 3
    assert company.run("apply", "--prune", files=files, auth=company.shop).count("by shop-apply that waits") == 3
    assert "shop" not in company.run("config", "diff", "--prune", files=documents("pay"), auth=company.pay)
    assert plan(company, files, auth=job, code=1) == [("withdraw", "shop")]
    said = company.run("apply", "--prune", files=files, auth=job)
    assert "3 changes made" in said and said.count("- pending_change: sha256:") == 3
    expect(company.cluster.call(1, "/api/v1/pipelines/shop/change"), 404)
    assert not plan(company, files, "--prune", auth=company.auditor)


def test_a_leads_commands_show_only_their_settings(company):
    with_vote(company, "shop")
    said = company.run("exception", "create", "CVE-2026-1111", "--repositories", "prod/shop/web",
                       "--until", "2099-01-01", "--reason", "It is not reachable.", auth=company.shop)
    assert "+ exception" in said and "pipeline shop" not in said
    assert "+ keep.newest: 3" in company.run("retention", "create", "builds", "--repositories", "dev/shop/*",
                                             "--keep-newest", "3", auth=company.shop)


def test_the_advice_retires_a_team_that_was_deleted_from_the_files(company):
    def apply():
        return company.run("apply", "--prune", "--kind", "all", files=without_pay)

    with_vote(company, "pay")
    without_pay = "---\n".join(text for text in company.run("config", "export").split("---\n") if "pay" not in text)
    said = apply()
    assert "group pay-leads is not in the files, but pipeline pay needs it" in said
    assert "user pay-lead is not in the files, but pipeline pay needs it" in said
    first, *others = re.findall(r"run: caisson (.*)", said)
    assert first == "pipeline delete pay" and others
    company.run(*first.split(), code=3)
    company.run("pipeline", "approve", "pay", auth=company.pay)
    for advice in others:
        company.run(*advice.split())
    assert "2 changes made" in apply() and "pay" not in company.run("config", "export")


def test_a_voter_whom_the_vote_does_not_need_is_pruned(company):
    with_vote(company, "pay", users=["pay-lead", "audrey"])
    files = "---\n".join(text for text in company.run("config", "export").split("---\n") if "name: audrey" not in text)
    assert plan(company, files, "--prune", code=1) == [("remove", "audrey")]


def test_a_change_of_the_owner_alone(company):
    def revision():
        return company.cluster.call(1, "/api/v1/pipelines/shop").headers["ETag"]

    first = revision()
    omitted = [{key: value for key, value in one.items() if key != "owner"} for one in documents("shop")]
    assert not plan(company, omitted)
    removed = [one | {"owner": ""} for one in documents("shop") if "owner" in one]
    company.run("apply", files=removed, auth=company.shop, code=2)
    assert "3 changes made" in company.run("apply", files=removed)
    assert "owner:" not in company.run("config", "export").split("name: shop-ci")[1].split("---")[0]
    assert "3 changes made" in company.run("apply", files=documents("shop"))
    assert not plan(company, documents("shop"), auth=company.shop) and revision() == first


def test_pruning_never_takes_the_callers_access(company):
    key = company.cluster.call(1, "/api/v1/robots/job", "PUT", {"person": "admin"}).json()["key"]
    admins = {"kind": "group", "name": "admins", "members": ["job"], "grants": ["admin:**"]}
    company.run("apply", files=[admins])
    others = {"kind": "group", "name": "others", "grants": ["admin:**"]}
    for files, loss in (([admins, robot("shop", "other")], "your own account"),
                        ([others], "a group that gives you admin")):
        assert "would delete " + loss in company.run("apply", "--prune", files=files, auth=("job", key), code=4)
    company.run("apply", files=[admins | {"name": "platform"}])
    assert "- group admins" in company.run("apply", "--prune", files=[admins | {"name": "platform"}], auth=("job", key))


def test_the_drift_check_finds_what_apply_cannot_remove(company):
    def drift(files, code):
        return company.run("config", "diff", "--prune", "--kind", "all", files=files, auth=company.auditor, code=code)

    exported = company.run("config", "export")
    drift(exported, 0)
    company.run("apply", files=[{"kind": "pipeline", "name": "stray", "stages": stages("stray")},
                                {"kind": "group", "name": "by-hand"}])
    said = drift(exported, 1)
    assert "caisson pipeline delete stray" in said and "- group by-hand" in said
    assert "caisson pipeline delete stray" in company.run("apply", "--prune", files=exported)
    assert "by-hand" not in drift(exported, 1)
    company.run("pipeline", "delete", "stray")
    drift(exported, 0)
    drift(documents("shop"), 0)
    without_pay = "---\n".join(text for text in exported.split("---\n") if "owner: \"*/pay/**\"" not in text)
    said = drift(without_pay, 1)
    assert "caisson pipeline delete pay" in said and "caisson robot delete pay-ci" in said


def test_a_setting_can_be_removed_by_name(company):
    def remove(name):
        body = {"settings": {}, "remove": {"robots": [name]}}
        seen = company.cluster.call(1, CONFIG, "POST", body, auth=company.shop)
        return seen if seen.status != 200 else company.cluster.call(
            1, CONFIG, "POST", body | {"revision": seen.json()["revision"]}, auth=company.shop)

    assert remove("pay-ci").error() == remove("nobody").error()
    expect(remove("shop-ci"), 200)
    expect(company.cluster.call(1, "/api/v1/robots/shop-ci"), 404)


def test_only_a_change_of_its_own_settings_stops_a_confirmed_plan(company):
    def quota(name, tags):
        return {"settings": {"quotas": [{"repositories": name, "max_tags": tags}]}}

    def confirmed(body):
        seen = company.cluster.call(1, CONFIG, "POST", body).json()
        return body | {"revision": seen["revision"], "digest": seen["digest"]}

    def send(body):
        return company.cluster.call(1, CONFIG, "POST", body)

    mine, rival = confirmed(quota("a/**", 1)), confirmed(quota("a/**", 2))
    others = [confirmed(quota(f"team{i}/**", 1)) for i in range(12)]
    with concurrent.futures.ThreadPoolExecutor(len(others)) as pool:
        assert {answer.status for answer in pool.map(send, others)} == {200}
    expect(send(mine), 200)
    assert send(mine).json()["changes"] == []
    expect(send(rival), 409)
