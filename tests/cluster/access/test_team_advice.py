"""What a team's members, leads and jobs can read, and what they are told when a key or a rule is in their way."""
import subprocess

import pytest

import caisson
import command
from accounts import ask_by_token, grant, may_push, new_key, new_user, token_of
from api import API, change, get_json
from leads import Team, bindings

CANNOT_PASS = "the gate review of stage prod cannot pass"


@pytest.fixture(name="team")
def _team(cluster):
    return Team(cluster)


def run(team, auth, *words, code=0):
    return command.run(team.cluster, *words, auth=auth, code=code, node=1)


def doctor(team, auth):
    """Its exit code also depends on the machine."""
    return subprocess.run([caisson.BINARY, "doctor"], env=command.environment(team.cluster, auth, 1),
                          capture_output=True, text=True, timeout=60, check=False).stdout


def put_group(team, name, **body):
    change(team.cluster, "PUT", f"{API}/groups/{team.name}-{name}", body)
    return f"{team.name}-{name}"


def status(team, auth, path):
    return team.cluster.call(1, f"{API}/{path}", auth=auth).status


# --- keys and approvals ----------------------------------------------------------------------------------------------

def test_a_key_that_rules_out_all_approvers_is_named_with_its_fix(team):
    robot = team.new_robot(team.ann, person=team.ann[0])
    assert CANNOT_PASS not in run(team, team.ann, "robot", "rotate", robot[0], "--dry-run")
    fix = f"caisson robot rotate {robot[0]} --person "
    for more in (["--dry-run"], []):
        said = run(team, team.bob, "robot", "rotate", robot[0], *more)
        assert CANNOT_PASS in said and fix + team.bob[0] in said

    robot = team.rotate(robot, team.bob)
    team.push("1", robot)
    said = run(team, robot, "promote", f"{team.dev}:1", code=3)
    assert "nobody can approve" in said and fix in " ".join(said.split()) and "--add-member" not in said
    (promotion,) = get_json(team.cluster, 1, f"promotions?pipeline={team.name}")["promotions"]
    for lead, cause in ((team.bob, "received the key"), (team.ann, "is the person of")):
        refusal = team.approve(get_json(team.cluster, 1, f"promotions/{promotion['id']}"), lead).error()[1]
        assert cause in refusal and fix in refusal
    run(team, robot, "promotion", "cancel", promotion["id"])

    said = run(team, team.bob, "robot", "rotate", robot[0], "--person", team.bob[0], "--dry-run")
    assert "earlier key" in said and "newest key" not in said
    robot = team.rotate(robot, team.bob, person=team.bob[0])
    assert get_json(team.cluster, 1, f"robots/{robot[0]}")["person"] == team.bob[0]
    team.push("2", robot)
    promotion = team.request("2", robot).json()
    assert [team.approve(promotion, lead).status for lead in (team.bob, team.ann)] == [403, 200]


def test_the_only_lead_is_sent_to_an_administrator_for_the_key(team):
    robot = team.new_robot(team.ann)
    team.set_leads(team.bob[0])
    said = run(team, team.bob, "robot", "rotate", robot[0], "--dry-run")
    assert CANNOT_PASS in said and "Ask an administrator" in said


def test_a_new_person_does_not_free_the_former_one_from_earlier_keys(team):
    robot = team.new_robot(True, owner=team.pattern, person=team.ann[0])
    team.rotate(robot, team.ann, person=team.developer[0])
    team.push("1", robot)
    assert team.approve(team.request("1", robot).json(), team.ann).status == 403


def test_a_refused_rotation_keeps_the_person(team):
    robot = team.new_robot(team.ann)
    before = get_json(team.cluster, 1, f"robots/{robot[0]}")
    for body in ({"person": team.bob[0], "expires": "91d"}, {"person": team.name + "-absent"}, {"person": ""}):
        assert team.cluster.call(1, f"{API}/robots/{robot[0]}/keys", "POST", body, auth=team.bob).status in (400, 403)
    assert get_json(team.cluster, 1, f"robots/{robot[0]}") == before


def test_everything_agrees_about_a_key_that_stops_writing(team, tmp_path):
    robot = team.new_robot(team.ann)
    reviewer = team.new_robot(team.ann, "review", bindings=bindings("audit", team.pattern))
    team.new_robot(team.bob, "other")
    digest = team.push("1", robot)
    said = run(team, None, "group", "update", f"{team.name}-leads", "--remove-member", team.ann[0])
    assert "stop writing" in said and robot[0] in said and reviewer[0] in said and "-other" not in said
    assert "stop writing" not in run(team, None, "group", "update", f"{team.name}-leads", "--add-member", robot[0],
                                     "--dry-run")

    accounts = get_json(team.cluster, 1, f"access/repository?repository={team.dev}")["accounts"]
    assert {"actions": ["pull", "lease"], "pull_only": True}.items() <= next(
        account for account in accounts if account["name"] == robot[0]).items()
    assert "no longer leads" in run(team, team.bob, "access", "why", robot[0], "push", team.dev, code=2)
    assert "2 robots can no longer write" in doctor(team, team.bob)

    file = tmp_path / "team.yaml"
    file.write_text(f"kind: group\nname: {team.name}-new\ngrants: ['pull:{team.pattern}']\n")
    assert f"{team.name}-new" in run(team, reviewer, "config", "diff", "-f", str(file), code=1)
    run(team, robot, "lease", "create", f"{team.dev}@{digest}", "--holder", "live", "--for", "1h")
    run(team, robot, "lease", "delete", f"{team.dev}@{digest}", "--holder", "live", code=2)

    assert may_push(team.cluster, 1, team.rotate(robot, team.bob), team.dev)
    run(team, team.bob, "access", "why", robot[0], "push", team.dev)


def test_a_robot_from_a_file_has_no_key_until_it_is_rotated(team, tmp_path):
    name, file = team.name + "-ci", tmp_path / "robot.yaml"
    file.write_text(f"kind: robot\nname: {name}\nperson: {team.developer[0]}\ngrants: ['push:{team.dev}']\n")
    run(team, team.ann, "apply", "-f", str(file))
    (key,) = get_json(team.cluster, 1, f"robots/{name}")["keys"]
    assert (key["name"], key["valid"]) == ("none", False) and not key.keys() & {"ends_soon", "receiver"}
    assert name not in doctor(team, team.ann)
    assert may_push(team.cluster, 1, team.rotate((name,), team.ann), team.dev)
    assert [key["valid"] for key in get_json(team.cluster, 1, f"robots/{name}")["keys"]] == [True]


# --- refusals --------------------------------------------------------------------------------------------------------

def test_a_disqualified_lead_is_told_the_cause(team, tmp_path):
    robot, file = team.new_robot(team.ann), tmp_path / "group.yaml"
    file.write_text(f"kind: group\nname: {team.name}-new\ngrants: ['pull:{team.pattern}']\n")
    group = put_group(team, "held", members=[team.ann[0]], deny=bindings("push", team.dev))
    key = new_key(team.cluster, team.bob, "reads", 1, limits=bindings("audit", team.pattern))
    for auth, cause in ((team.ann, f"the deny rule push:{team.dev} of group {group}"),
                        ((key["username"], key["password"]), f"this key is limited to audit:{team.pattern}")):
        for words in (("robot", "rotate", robot[0]), ("apply", "-f", str(file))):
            assert cause in run(team, auth, *words, code=2)
    grant(team.cluster, team.ann[0], "grant", ["admin"], f"{team.name}-more/**")
    assert "the deny rule" in run(team, team.ann, "robot", "rotate", robot[0], code=2)
    assert "grant it" not in run(team, team.bob, "user", "delete", team.developer[0], code=2)


def test_a_lead_s_deny_rule_is_refused_as_such(team):
    group = put_group(team, "devs", members=[team.ann[0]], owner=team.pattern)
    assert "leads cannot set" in run(team, team.ann, "access", "deny", f"group:{group}", f"push:{team.dev}", code=2)


def test_a_lead_asks_about_the_team_s_repositories_only(team):
    other = Team(team.cluster)
    assert "no grant" in run(team, team.ann, "access", "why", team.developer[0], "pull", team.dev, code=2)
    assert "auditors" in run(team, team.ann, "access", "why", other.ann[0], "pull", other.dev, code=2)
    said = run(team, team.ann, "pipeline", "show", other.name, code=1)
    assert "no such pipeline" in said and "caisson apply" not in said


# --- reading ---------------------------------------------------------------------------------------------------------

def test_every_account_reads_itself_and_its_groups(team):
    me, robot = team.developer, team.new_robot(team.ann)
    inner = put_group(team, "inner", members=[team.bob[0]])
    own = put_group(team, "own", members=[me[0], robot[0], f"group:{inner}"])
    for auth in (me, robot):
        assert run(team, auth, "group", "list", "-q").split() == [own]
        assert team.bob[0] not in run(team, auth, "group", "show", own)
    assert own in run(team, me, "user", "show", me[0])
    assert "EXPIRES" in run(team, robot, "robot", "show", robot[0])
    assert [status(team, me, path) for path in (
        f"groups/{inner}", f"robots/{robot[0]}", f"users/{team.bob[0]}", f"access/subjects/{team.bob[0]}",
        f"access/subjects/group:{inner}")] == [404, 404, 403, 403, 403]

    key = new_key(team.cluster, me, "pulls", 1, limits=bindings("pull", "**"))
    assert status(team, (key["username"], key["password"]), f"groups/{own}") == 404
    token = token_of(team.cluster, 1, robot, f"repository:{team.dev}:pull")
    assert ask_by_token(team.cluster, 1, token, f"{API}/groups/{own}").status in (401, 403, 404)


def test_the_team_s_jobs_can_use_a_lead_s_export(team, tmp_path):
    job = team.new_robot(True, "apply", person=team.ann[0], bindings=bindings("admin", team.pattern))
    reviewer = team.new_robot(team.ann, "review", bindings=bindings("audit", team.pattern))
    wide = team.new_robot(True, "wide", bindings=bindings("pull", team.pattern, "base/**"))
    staff = put_group(team, "staff", members=[team.ann[0]], bindings=bindings("pull", "base/**"))
    run(team, team.ann, "config", "export", "--to", str(tmp_path / "out"))
    text = "".join(path.read_text() for path in (tmp_path / "out").rglob("*.yaml"))
    assert job[0] in text and f"name: {team.name}-leads" in text and staff not in text and wide[0] not in text
    run(team, reviewer, "config", "diff", "-f", str(tmp_path / "out"), "--prune", "--kind", "all")
    assert "already match" in run(team, job, "apply", "-f", str(tmp_path / "out"), "--prune", "--kind", "all")

    assert "EXPIRES" in run(team, team.bob, "robot", "show", job[0])
    assert "has no owner" in run(team, team.bob, "robot", "rotate", job[0], code=2)
    user = new_user(team.cluster, team.name + "-guest", ["pull"], team.pattern)
    assert [status(team, team.bob, path) for path in (f"robots/{wide[0]}", f"access/subjects/{user[0]}")] == [404, 403]


def test_a_lead_nests_only_groups_that_they_may_read(team):
    other = Team(team.cluster)
    theirs = put_group(other, "devs", members=[other.developer[0]], owner=other.pattern)
    shared = put_group(team, "shared", members=[team.ann[0], f"group:{theirs}"])
    staff = put_group(team, "staff", members=[team.ann[0]])
    own = put_group(team, "devs", owner=team.pattern)
    for hidden in (theirs, shared):
        assert "may not read" in run(team, team.ann, "group", "update", own, "--add-member", f"group:{hidden}", code=2)
    for readable in (staff, f"{team.name}-leads"):
        run(team, team.ann, "group", "update", own, "--add-member", f"group:{readable}")
    run(team, None, "group", "update", own, "--add-member", f"group:{theirs}")
    run(team, team.ann, "group", "update", own, "--add-member", team.developer[0])
    run(team, team.ann, "group", "update", own, "--remove-member", f"group:{theirs}")
