"""The keys of robots that a team's lead receives, and the accounts that nobody can delete."""
import datetime
import json

import command
from accounts import ask_by_token, may_push, new_user, statuses, token_of
from api import API, NODES, change, get_json
from caisson import digest_of, wait_until
from leads import Team, bindings
from pipelines import PROMOTIONS, new_name

ADVICE = 'a lead must replace it with "caisson robot rotate"'


def newest_key(cluster, robot):
    return get_json(cluster, 1, f"robots/{robot[0]}")["keys"][-1]


def days_of(key):
    return (datetime.datetime.fromisoformat(key["expires"]) - datetime.datetime.fromisoformat(key["made"])).days


def assert_only_bob_approves(team, promotion):
    refused = team.approve(promotion, team.ann)
    assert refused.status == 403 and "another user must approve" in refused.error()[1], refused
    assert team.approve(promotion, team.bob).status == 200
    assert get_json(team.cluster, 1, f"promotions/{promotion['id']}?wait=30")["state"] == "committed"


def test_it_lasts_at_most_90_days(cluster):
    team = Team(cluster)
    robot = team.new_robot(True, owner=team.pattern, expires="365d")
    assert "receiver" not in newest_key(cluster, robot)
    team.rotate(robot, team.ann)
    key = newest_key(cluster, robot)
    assert (days_of(key), key["receiver"], key["pull_only"]) == (90, team.ann[0], False)
    for words in (("rotate", robot[0]), ("create", team.name + "-cd", "--person", team.developer[0])):
        assert "within 90 days" in command.run(cluster, "robot", *words, "--for", "91d", auth=team.ann, code=2)


def test_its_receiver_is_builder_and_requester(cluster):
    team = Team(cluster)
    robot = team.new_robot(team.ann)
    team.push("requested", True)
    requested = team.request("requested", robot).json()
    config, layer, manifest = cluster.image(team.name + " by token")
    for blob in (config, layer):
        cluster.push_blob(1, team.dev, blob, robot)
    token = token_of(cluster, 2, robot, f"repository:{team.dev}:pull,push")
    assert cluster.call(3, f"/v2/{team.dev}/manifests/built", "PUT", manifest, {
        "Authorization": f"Bearer {token}", "Content-Type": json.loads(manifest)["mediaType"]}, None).status == 201
    team.rotate(robot, team.bob, overlap="0")  # The facts outlast the key, and bob had no part in them.
    assert_only_bob_approves(team, requested)
    assert_only_bob_approves(team, team.request("built", True).json())
    assert digest_of(cluster.call(1, f"/v2/{team.prod}/manifests/built").body) == digest_of(manifest)


def test_its_receiver_requests_the_automatic_promotion_of_its_tag(cluster):
    team = Team(cluster, auto="newest")
    robot = team.new_robot(team.ann)
    manifest = cluster.image(team.name)[2]
    cluster.push_image(1, team.dev, digest_of(manifest), team.name)
    assert cluster.put_manifest(1, team.dev, "1", manifest, auth=robot).status == 201
    (listed,) = wait_until(lambda: cluster.call(1, f"{PROMOTIONS}?pipeline={team.name}").json()["promotions"],
                           30, "the automatic promotion")
    assert_only_bob_approves(team, get_json(cluster, 1, f"promotions/{listed['id']}"))


def test_the_person_of_a_robot_that_leads_is_behind_its_keys(cluster):
    team = Team(cluster)
    job = team.new_robot(True, "job", person=team.ann[0], bindings=bindings("admin", team.pattern))
    robot = team.new_robot(job)
    assert newest_key(cluster, robot)["receiver"] == job[0]
    team.push("1", robot)
    assert_only_bob_approves(team, team.request("1", robot).json())
    change(cluster, "DELETE", f"{API}/robots/{job[0]}")
    assert not may_push(cluster, 1, robot, team.dev)


def test_a_lead_stays_behind_the_keys_of_a_robot_that_was_hers(cluster):
    team = Team(cluster)
    robot = team.new_robot(True, owner=team.pattern, person=team.ann[0])
    command.run(cluster, "robot", "update", robot[0], "--person", team.developer[0], auth=team.ann)
    team.push("1", robot)
    assert_only_bob_approves(team, team.request("1", robot).json())


def test_a_refusal_does_not_name_the_person_of_another_teams_robot(cluster):
    team, other = Team(cluster), Team(cluster)
    robot = other.new_robot(other.ann)
    refused = cluster.call(1, f"{API}/robots/{team.name}-ci", "PUT", {"person": robot[0]}, auth=team.ann)
    assert refused.status == 400 and other.developer[0] not in refused.error()[1], refused


def test_it_only_pulls_once_its_receiver_has_left(cluster):
    team = Team(cluster)
    robot, other = team.new_robot(team.ann), team.new_robot(team.bob, "cd")
    digest = team.push("1", robot)
    scope = f"repository:{team.dev}:pull,push,delete"
    token = token_of(cluster, 1, robot, scope)
    team.set_leads(team.bob[0])

    manifest, uploads = f"/v2/{team.dev}/manifests/1", f"/v2/{team.dev}/blobs/uploads/"
    assert statuses(cluster, robot, manifest) == [200] * 3
    assert ask_by_token(cluster, 2, token, manifest).status == 200
    refusals = [cluster.call(node, uploads, "POST", auth=robot) for node in NODES] + [
        ask_by_token(cluster, 2, token, uploads, "POST"),
        ask_by_token(cluster, 3, token_of(cluster, 3, robot, scope), uploads, "POST"),
        cluster.call(2, manifest, "DELETE", auth=robot),
        team.request("1", robot),
        cluster.call(2, f"{API}/statuses", "POST", {"digest": digest, "context": "e2e", "state": "success"},
                     auth=robot)]
    for refusal in refusals:
        assert refusal.status == 403 and ADVICE in refusal.error()[1], refusal
    assert may_push(cluster, 1, other, team.dev)
    rows = command.run(cluster, "robot", "list", auth=team.bob).splitlines()
    assert [row.split()[0] for row in rows if "pull only" in row] == [robot[0]]
    assert team.ann[0] in command.run(cluster, "robot", "show", robot[0], auth=team.bob)

    replaced = team.rotate(robot, team.bob)
    assert may_push(cluster, 2, replaced, team.dev) and not may_push(cluster, 2, robot, team.dev)


def test_nobody_deletes_their_own_account_or_their_person(cluster):
    name = new_name()
    person = new_user(cluster, name + "-person", ["admin"], "**")
    robot = name, change(cluster, "PUT", f"{API}/robots/{name}", {
        "person": person[0], "bindings": bindings("admin", "**")}).json()["key"]
    own = "your own account"
    for path, auth, words in ((f"robots/{name}", robot, own), (f"users/{name}", robot, own),
                              (f"users/{person[0]}", robot, "belongs"), (f"users/{person[0]}", person, own)):
        refused = cluster.call(2, f"{API}/{path}", "DELETE", auth=auth)
        assert refused.status == (409 if path.startswith("robots") else 412) and words in refused.error()[1], refused
    change(cluster, "DELETE", f"{API}/robots/{name}", auth=person)
    change(cluster, "DELETE", f"{API}/users/{person[0]}")
