"""The pages about users, groups and robots, as an administrator, a lead, an auditor and a plain user see them."""
import pytest

import caisson
from accounts import grant, new_key, new_user
from api import API, change, get_json
from browser import DESK, PHONE, axe
from leads import Team, bindings
from pipelines import new_name


@pytest.fixture(name="node", scope="module")
def _node(binary):
    made = caisson.Cluster(nodes=1)
    yield made
    made.close()


@pytest.fixture(name="team")
def _team(node):
    """A team with a robot, and a group that has its developer."""
    team = Team(node)
    team.robot, team.group = team.new_robot(team.ann), f"{team.name}-devs"
    change(node, "PUT", f"{API}/groups/{team.group}",
           {"members": [team.developer[0]], "bindings": bindings("pull", team.dev)}, auth=team.ann)
    return team


@pytest.fixture(name="page_of")
def _page_of(node, open_browser):
    return lambda login: open_browser(node.url(1)).log_in(login)


def ask(page, opener, css="main button"):
    page.until_gone("dialog")
    page.press(css, opener)
    page.until("dialog form")


def send(page, verb, **fields):
    for name, text in fields.items():
        page.fill(name, text, "dialog")
    page.press("dialog button", verb)


def options(page, name):
    return page.script("return [...document.forms.question.elements[arguments[0]].options].map((one) => one.value)",
                       name)


def works(node, login):
    return node.call(1, "/v2/", auth=login).status == 200


def test_a_lead_manages_a_robot_and_its_keys(node, team, page_of):
    page, name = page_of(team.ann), f"{team.name}-deploy"
    page.press("#top nav a", "Users")
    ask(page, "Add a robot")
    assert page.texts("main h2") == ["Groups", "Robots"]
    assert (options(page, "owner"), options(page, "expires")) == ([team.pattern], ["90d", "30d"])
    assert options(page, "role") == ["reader", "developer", "auditor"]
    send(page, "Add the robot", name=team.robot[0])
    page.until("dialog .refusal", "already exists: choose another name, or renew its key")
    assert works(node, team.robot)
    send(page, "Add the robot", name=name)
    first = name, page.until(".secret code").text
    page.press(".secret button", "I have saved it")
    page.press("th a", name)
    page.until("dd", team.pattern)
    ask(page, "Renew the key")
    send(page, "Create a new key")
    second = name, page.until(".secret code").text
    page.until("th", second[1][:12])
    assert page.texts("td[data-head='last used']") == ["never", "never"]
    ask(page, "Revoke", "td button")
    send(page, "Revoke")
    page.until_gone("th", first[1][:12])
    assert [works(node, key) for key in (first, second)] == [False, True]
    assert not {"Change the owner", "Add a deny rule"} & set(page.texts("main button"))


@pytest.mark.slow
def test_a_lead_manages_members(node, team, page_of):
    page, group = page_of(team.ann), f"{team.name}-testers"
    page.go("#/people", "th", team.group)
    ask(page, "Add a group")
    send(page, "Add the group", name=team.group)
    page.until("dialog .refusal", f"{team.group} already exists")
    assert get_json(node, 1, f"groups/{team.group}")["members"] == [team.developer[0]]
    send(page, "Add the group", name=group, members=team.bob[0])
    page.press("th a", group)
    ask(page, "Add members")
    send(page, "Add to the group", members=team.developer[0])
    page.until("th", team.developer[0])
    ask(page, "Remove", "td button")
    send(page, "Remove")
    page.until_gone("th", team.bob[0])
    stored = get_json(node, 1, f"groups/{group}")
    assert (stored["owner"], stored["members"]) == (team.pattern, [team.developer[0]])

    change(node, "PUT", f"{API}/groups/{team.name}-approvers",
           {"members": [f"group:{group}"], "bindings": bindings("approve", team.prod)})
    page.until("section .unavailable", "it is in a group that grants admin or approve")
    page.go(f"#/person/group:{team.name}-leads", "main p", "has no owner, so only an administrator")
    assert not page.texts("main button")


@pytest.mark.slow
def test_the_lead_of_another_team_sees_nothing_of_it(node, team, page_of):
    other = Team(node)
    page = page_of(other.ann)
    page.go("#/people", "th", f"{other.name}-leads")
    assert team.name not in page.text("main")
    for subject in (team.robot[0], f"group:{team.group}", team.developer[0]):
        page.go(f"#/person/{subject}", "h1", "You may list the permissions only of")


@pytest.mark.parametrize("is_for_cluster", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_an_auditor_sees_the_same_without_controls(node, team, page_of, is_for_cluster):
    page = page_of(new_user(node, new_name(), ["audit"], "**" if is_for_cluster else team.pattern))
    page.errors()
    page.press("#top nav a", "Users")
    page.until("th", team.group)
    assert ("Anonymous access" in page.texts("main h2")) == is_for_cluster
    views = {team.robot[0]: team.robot[1][:12], f"group:{team.group}": team.developer[0]}
    if is_for_cluster:
        views[team.bob[0]] = new_key(node, team.bob, "laptop", node=1)["name"]
    assert not page.texts("main button")
    for subject, row in views.items():
        page.go(f"#/person/{subject}", "th", row)
        assert not page.texts("main button") and "manage" not in page.text("main").lower()
    assert not page.errors()


@pytest.mark.slow
def test_a_plain_user_has_only_their_own_account(node, team, page_of):
    page = page_of(team.developer)
    assert "Users" not in page.texts("#top nav a")
    page.go("#/people", "th", team.group)
    assert page.texts("tbody th") == [team.group] and not page.texts("main button")
    page.go(f"#/person/group:{team.group}", "th", team.developer[0])
    assert not page.texts("main button") and "administrator of the cluster" not in page.text("main")

    page.go("#/account", "h1", team.developer[0])
    ask(page, "Create a key")
    old = team.developer[0], new_key(node, team.developer, "laptop", node=1)["password"]  # After the dialog opened.
    send(page, "Create the key", name="laptop")
    page.until("dialog", "already have a key")
    assert works(node, old)
    send(page, "Replace the key")
    new = team.developer[0], page.until(".secret code").text
    assert [works(node, key) for key in (old, new)] == [False, True]


def test_an_administrator_revokes_one_key_of_a_user(node, page_of):
    user = new_user(node, new_name(), [])
    keys = [(user[0], new_key(node, user, name, node=1)["password"]) for name in ("build", "laptop")]
    page = page_of(node.admin)
    page.go(f"#/person/{user[0]}", "th", f"{user[0]}@laptop")
    assert page.until("main a", "Audit trail of").get_attribute("hash") == f"#/audit?account={user[0]}"
    ask(page, "Revoke", "td button")
    send(page, "Revoke")
    page.until_gone("th", "@build")
    assert [works(node, key) for key in keys] == [False, True]


@pytest.mark.slow
def test_an_administrator_sees_the_last_login_and_use(node, page_of):
    user = new_user(node, new_name(), [])
    page = page_of(node.admin)
    page.go(f"#/person/{user[0]}", "dl div", "Last used never")
    page_of(user)

    def is_recorded():
        account = get_json(node, 1, f"access/subjects/{user[0]}?account=1")["account"]
        return account.get("last_login") and account["last_used"]

    caisson.wait_until(is_recorded, 30, "the login is recorded")
    page.go(f"#/person/{user[0]}", "dd time")
    assert len(page.texts("dd time")) == 2


@pytest.mark.slow
def test_an_administrator_opens_and_closes_anonymous_access(node, page_of):
    repository = f"{new_name()}/web"
    node.push_image(1, repository, "1", repository)
    page = page_of(node.admin)
    page.go("#/people", "td[data-head='allowed without a login']", "nothing")
    page.press("th a", "anonymous")
    ask(page, "Add a grant")
    assert options(page, "role") == ["reader"]
    send(page, "Grant", repositories=repository)
    page.until("td", repository)
    assert node.call(1, f"/v2/{repository}/manifests/1", auth=None).status == 200
    ask(page, "Revoke", "td button")
    send(page, "Revoke")
    page.until("main p", "No grants yet")
    assert node.call(1, f"/v2/{repository}/manifests/1", auth=None).status == 401
    assert page.until("main a", "Audit trail of").get_attribute("hash") == "#/audit?object=anonymous"


@pytest.mark.slow
def test_an_administrator_sets_owners(node, team, page_of):
    page = page_of(node.admin)
    for subject, path in ((team.robot[0], f"robots/{team.robot[0]}"), (f"group:{team.group}", f"groups/{team.group}")):
        page.go(f"#/person/{subject}", "dd", team.pattern)
        for owner in ("", f"dev/{team.name}/**"):
            ask(page, "Change the owner")
            send(page, "Set the owner", owner=owner)
            page.until("dd", owner or "the cluster")
            assert get_json(node, 1, path).get("owner", "") == owner


@pytest.mark.slow
def test_a_deny_rule_names_one_action_and_no_administrator(node, team, page_of):
    page = page_of(node.admin)
    page.go("#/person/admin", "section .unavailable", "would have no effect")
    page.go(f"#/person/{team.developer[0]}", "h1", team.developer[0])
    ask(page, "Add a deny rule")
    assert not {"reader", "developer", "approver", "auditor"} & set(options(page, "denied"))
    page.press("dialog option[value=retag]")
    send(page, "Deny", repositories=team.dev)
    page.until("tbody th", "retag")
    assert get_json(node, 1, f"users/{team.developer[0]}")["deny"] == bindings("retag", team.dev)


@pytest.mark.slow
def test_every_new_password_can_be_shown(node, team, page_of):
    page = page_of(node.admin)
    for address, opener in (("#/people", "Add a user"), (f"#/person/{team.bob[0]}", "Change the password"),
                            ("#/account", "Change the password")):
        page.go(address)
        ask(page, opener)
        for kind in ("text", "password"):
            page.press("dialog label", "Show the password")
            page.until(f"dialog [name=password][type={kind}]")


@pytest.mark.slow
def test_every_form_notices_the_change_of_somebody_else(node, team, page_of):
    page, user, robot, group = page_of(node.admin), team.developer[0], team.robot[0], f"group:{team.group}"
    for number, (subject, opener, verb, fields) in enumerate((
            (user, "Change the password", "Set the password", {"password": "another password"}),
            (user, "Add a grant", "Grant", {"repositories": "dev/**"}),
            (user, "Add a deny rule", "Deny", {"repositories": "dev/**"}),
            (user, "Revoke", "Revoke", {}),
            (user, f"Remove {user}", "Remove", {}),
            (robot, "Renew the key", "Create a new key", {}),
            (robot, "Revoke", "Revoke", {}),
            (robot, "Change the responsible user", "Set the user", {"person": "admin"}),
            (robot, f"Remove {robot}", "Remove", {}),
            (group, "Add members", "Add to the group", {"members": "admin"}),
            (group, "Change the owner", "Set the owner", {"owner": ""}),
            (group, f"Remove {team.group}", "Remove", {}))):
        page.go(f"#/person/{subject}")
        ask(page, opener)
        grant(node, subject, "grant", ["pull"], f"dev/{team.name}/{number}")
        before = get_json(node, 1, f"access/subjects/{subject}?you=1")
        page.until("main td", f"dev/{team.name}/{number}")  # The view is up to date, but not the dialog.
        send(page, verb, **fields)
        page.until("dialog .refusal", "Someone else has changed")
        assert get_json(node, 1, f"access/subjects/{subject}?you=1") == before


@pytest.mark.long
def test_the_pages_fit_long_names(node, page_of):
    team, rules = Team(node, "x" * 50), axe()
    robot = team.new_robot(team.ann)[0]
    new_key(node, team.ann, "y" * 30, node=1, limits=bindings("pull", team.dev))
    for login, addresses in (
            (node.admin, ["people", f"person/{team.ann[0]}", f"person/{robot}", "person/admin", "person/anonymous"]),
            (team.ann, ["people", f"person/group:{team.name}-leads", "account"])):
        page = page_of(login)
        for address in addresses:
            page.go(f"#/{address}", "main h2")
            for size, is_dark in ((DESK, False), ((800, 900), False), (PHONE, True)):
                page.appear(size, is_dark)
                assert not page.problems(rules), (address, size)
    page.go("#/people")
    ask(page, "Add a robot")
    assert not page.problems(rules)
