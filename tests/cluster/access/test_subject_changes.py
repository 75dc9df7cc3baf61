"""What clients learn before they change a user, group or robot, and the refusals that protect such a change."""
import concurrent.futures

import pytest

import caisson
import command
from accounts import grant, new_user, statuses
from api import API, change, get_json
from leads import Team, bindings
from pipelines import new_name

RULE = bindings("pull", "secret/**")


def subject(cluster, name, auth=True):
    return get_json(cluster, 2, f"access/subjects/{name}?you=1&account=1", auth)


def offers(cluster, name, auth=True):
    return {action: offer.get("why") for action, offer in subject(cluster, name, auth)["you"]["actions"].items()}


def send(cluster, method, path, body=None, node=1, **more):
    return cluster.call(node, f"{API}/{path}", method, body, **more)


def test_a_change_to_an_outdated_revision_is_refused(cluster):
    name = new_name()
    user, robot, group = new_user(cluster, name, [])[0], f"{name}-ci", f"group:{name}"
    key = change(cluster, "PUT", f"{API}/robots/{robot}", {"person": "admin"}).json()["key"]
    change(cluster, "PUT", f"{API}/groups/{name}", {})
    more = {"grant": bindings("pull", "more/**")}
    for number, (who, method, path, body) in enumerate((
            (user, "PUT", f"users/{user}", {"person": "admin"}),
            (user, "PUT", f"users/{user}/password", {"password": "another password"}),
            (user, "POST", f"access/subjects/{user}", more),
            (user, "DELETE", f"users/{user}", None),
            (group, "PUT", f"groups/{name}", {"add_members": [robot]}),
            (group, "POST", f"access/subjects/{group}", more),
            (group, "DELETE", f"groups/{name}", None),
            (robot, "PATCH", f"robots/{robot}", {"owner": f"{name}/**"}),
            (robot, "POST", f"robots/{robot}/keys", {}),
            (robot, "DELETE", f"robots/{robot}/keys/{key[:12]}", None),
            (robot, "DELETE", f"robots/{robot}", None),
            ("anonymous", "POST", "access/subjects/anonymous", {"grant": bindings("pull", f"{name}/open")}))):
        old = subject(cluster, who)["revision"]
        grant(cluster, who, "grant", ["pull"], f"{name}/{number}")
        new = subject(cluster, who)["revision"]
        refused = send(cluster, method, f"{path}?revision={old}", body, 3)
        assert refused.status in (409, 412) and b"someone else has changed" in refused.body, (path, refused)
        assert subject(cluster, who)["revision"] == new
        change(cluster, "PUT", f"{API}/groups/{name}-{number}", {})  # Other settings do not matter.
        change(cluster, method, f"{API}/{path}?revision={new}", body)


def test_the_revision_covers_keys_and_deleted_members(cluster):
    name = new_name()
    change(cluster, "PUT", f"{API}/robots/{name}", {"person": "admin"})
    change(cluster, "PUT", f"{API}/groups/{name}", {"members": [name]})
    for who, method, path in ((name, "POST", f"robots/{name}/keys"), (f"group:{name}", "DELETE", f"robots/{name}")):
        old = subject(cluster, who)["revision"]
        change(cluster, method, f"{API}/{path}")
        assert subject(cluster, who)["revision"] != old


def test_only_one_of_several_simultaneous_changes_is_made(cluster):
    name = new_name()

    def winner(path, body_of):
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            found = list(pool.map(lambda node: send(cluster, "PUT", path, body_of(node), node).status, (1, 2, 3)))
        assert sorted(found)[0] < 300 and sorted(found)[1:] == [409, 409], found
        return 1 + found.index(min(found))

    first = winner(f"users/{name}?revision=none", lambda node: {"password": f"password {node}"})
    assert statuses(cluster, (name, f"password {first}")) == [200] * 3
    for revision in (lambda: "none", lambda: subject(cluster, f"group:{name}")["revision"]):
        stated = revision()
        first = winner(f"groups/{name}?revision={stated}", lambda node: {"owner": f"{stated}{node}/**"})
        assert get_json(cluster, 1, f"groups/{name}")["owner"] == f"{stated}{first}/**"


def test_an_administrator_gets_no_new_deny_rule(cluster, tmp_path):
    name, admin = new_name(), bindings("admin", "**")
    member = new_user(cluster, f"{name}-member", [])[0]
    change(cluster, "PUT", f"{API}/groups/{name}", {"members": [member], "bindings": admin})
    for method, path, body in (
            ("POST", "access/subjects/admin", {}), ("POST", f"access/subjects/{member}", {}),
            ("POST", f"access/subjects/group:{name}", {}), ("PUT", f"groups/{name}", {}), ("PUT", "users/admin", {}),
            ("PUT", f"users/{name}", {"password": "a long password", "bindings": admin})):
        refused = send(cluster, method, path, {**body, "deny": RULE})
        assert refused.status == 400 and b"would have no effect" in refused.body, (path, refused)
    assert "would have no effect" in offers(cluster, member)["add_deny"]
    file = tmp_path / "account.yaml"
    for kind in ("robot, person: admin", "user"):
        file.write_text(f"{{kind: {kind}, name: {name}, grants: ['admin:**'], deny: ['pull:secret/**']}}")
        assert "would have no effect" in command.run(cluster, "apply", "-f", file, code=64)

    # A rule from before stays, does not hinder other changes, and can be removed.
    new_user(cluster, name, ["admin"], "*")
    grant(cluster, name, "deny", ["pull"], "secret/**")
    command.run(cluster, "apply", "-f", file)
    grant(cluster, name, "grant", ["pull"], "more/**")
    assert subject(cluster, name)["deny"] == RULE
    grant(cluster, name, "revoke_deny", ["pull"], "secret/**")


def test_a_lead_revokes_one_key_of_a_robot(cluster):
    team, other = Team(cluster), Team(cluster)
    first = team.new_robot(team.ann)
    second = team.rotate(first, team.ann)

    def revoke(login, auth):
        return send(cluster, "DELETE", f"robots/{login[0]}/keys/{login[1][:12]}", auth=auth).status

    again = send(cluster, "PUT", f"robots/{first[0]}", {"person": team.ann[0]}, auth=team.ann)
    assert again.status == 409 and b"caisson robot rotate" in again.body
    assert [revoke(first, auth) for auth in (other.ann, team.developer, team.bob, team.bob)] == [404, 403, 204, 404]
    assert (statuses(cluster, first), statuses(cluster, second)) == ([401] * 3, [200] * 3)
    assert revoke(second, team.ann) == 204
    assert statuses(cluster, second) == [401] * 3
    assert [key["valid"] for key in get_json(cluster, 3, f"robots/{first[0]}")["keys"]] == [False]
    assert statuses(cluster, team.rotate(first, team.ann)) == [200] * 3


@pytest.mark.slow
def test_a_lead_is_offered_what_works(cluster):
    team = Team(cluster)
    robot, group = team.new_robot(team.ann)[0], f"{team.name}-devs"
    change(cluster, "PUT", f"{API}/groups/{group}", {"bindings": bindings("pull", team.dev)}, auth=team.ann)
    assert offers(cluster, robot, team.ann) == dict.fromkeys(["grants", "keys", "person", "remove"])
    assert offers(cluster, f"group:{group}", team.ann) == dict.fromkeys(["grants", "members", "remove"])
    assert offers(cluster, team.ann[0], team.ann) == {"password": None}

    change(cluster, "PUT", f"{API}/groups/{team.name}-approvers",
           {"members": [robot, f"group:{group}"], "bindings": bindings("approve", team.prod)})
    you = subject(cluster, robot, team.ann)["you"]
    assert not you["actions"]
    assert you["read_only"] in send(cluster, "POST", f"robots/{robot}/keys", auth=team.ann).body.decode()
    refused = send(cluster, "PUT", f"groups/{group}", {"add_members": [team.developer[0]]}, auth=team.ann)
    assert offers(cluster, f"group:{group}", team.ann)["members"] in refused.body.decode()


def test_the_last_login_ends_with_its_account(cluster):
    login = new_user(cluster, new_name(), [])
    assert "last_login" not in subject(cluster, login[0])["account"]
    change(cluster, "POST", f"{API}/session", {"name": login[0], "password": login[1]}, auth=None)
    caisson.wait_until(lambda: subject(cluster, login[0])["account"].get("last_login"), 30, "the login is recorded")
    change(cluster, "DELETE", f"{API}/users/{login[0]}")
    new_user(cluster, login[0], [])
    assert "last_login" not in subject(cluster, login[0])["account"]
