"""The last use of accounts and keys, and logins in the audit trail."""
import re
import signal

import pytest

import caisson
import clocks
import command
from accounts import ask_by_token, begin_session, key_names, login_records, new_key, new_user, token_of
from api import API, NODES, change
from pipelines import new_name


def listed(cluster, kind, name):
    return next(one for one in cluster.call(1, f"{API}/{kind}").json()[kind.rpartition("/")[2]] if one["name"] == name)


def wait_used(cluster, kind, name):
    return caisson.wait_until(lambda: listed(cluster, kind, name)["last_used"], 30, f"the use of {name} is recorded")


def last_column(cluster, noun, name):
    heading, *rows = command.run(cluster, noun, "list").splitlines()
    return [row[heading.index("LAST USED"):] for row in rows if row.split()[0] == name]


def guess(cluster, node, name, password):
    assert cluster.call(node, "/v2/", auth=(name, password)).status == 401


def test_the_lists_show_which_accounts_and_keys_are_used(cluster):
    name = new_name()
    user = new_user(cluster, name, ["pull"], "dev/**")
    first = change(cluster, "PUT", f"{API}/robots/{name}-ci", {"person": name}).json()["key"]
    change(cluster, "POST", f"{API}/robots/{name}-ci/keys", {})
    assert last_column(cluster, "user", name) == ["never"]
    assert last_column(cluster, "robot", f"{name}-ci") == ["never", "never"]

    token = token_of(cluster, 1, user)
    desk = new_key(cluster, user, "desk")
    new_key(cluster, user, "spare")
    assert cluster.call(3, "/v2/", auth=(name, desk["password"])).status == 200
    assert cluster.call(2, "/v2/", auth=(f"{name}-ci", first)).status == 200
    for kind, used in ("users", name), ("robots", f"{name}-ci"), ("access/keys", f"{name}@desk"):
        wait_used(cluster, kind, used)

    time = r"\d{4}-\d\d-\d\d \d\d:\d\d"
    assert re.fullmatch(time, *last_column(cluster, "user", name))
    assert re.fullmatch(f"{time},never", ",".join(last_column(cluster, "robot", f"{name}-ci")))
    assert re.fullmatch(time, *last_column(cluster, "key", f"{name}@desk"))
    assert last_column(cluster, "key", f"{name}@spare") == ["never"]
    for noun, shown in ("user", name), ("robot", f"{name}-ci"), ("key", f"{name}@desk"):
        assert re.search(f"Last used: +{time}", command.run(cluster, noun, "show", shown))
    assert ask_by_token(cluster, 2, token, "/v2/").status == 200, "a recorded use ends no token"
    assert "last_used" not in command.run(cluster, "config", "export")

    change(cluster, "DELETE", f"{API}/robots/{name}-ci")
    change(cluster, "PUT", f"{API}/robots/{name}-ci", {"person": name})
    assert listed(cluster, "robots", f"{name}-ci")["last_used"] is None


def test_only_an_auditor_of_the_cluster_lists_the_keys_of_others(cluster):
    auditor, reviewer, user = (new_user(cluster, new_name(), [action], pattern) for action, pattern in (
        ("audit", "**"), ("audit", "dev/**"), ("pull", "**")))
    keys = {login: new_key(cluster, login, "desk")["name"] for login in (auditor, reviewer, user)}
    assert set(keys.values()) <= set(key_names(cluster, auditor))
    for login in reviewer, user:
        assert key_names(cluster, login) == [keys[login]]
        assert keys[auditor] not in key_names(cluster, login, f"?user={auditor[0]}")


def test_further_uses_are_not_written(cluster):
    user, later = (new_user(cluster, new_name(), []) for _ in range(2))
    assert cluster.call(1, "/v2/", auth=user).status == 200
    first = wait_used(cluster, "users", user[0])
    for login in user, later:
        for node in NODES:
            assert cluster.call(node, "/v2/", auth=login).status == 200
    wait_used(cluster, "users", later[0])
    assert listed(cluster, "users", user[0])["last_used"] == first


def test_each_web_login_has_a_record(cluster):
    user = new_user(cluster, new_name(), [])
    for node in 1, 1, 2, 3:
        cookie, _ = begin_session(cluster, user, node)
        assert cluster.call(node, f"{API}/session", headers=cookie, auth=None).status == 200
    caisson.wait_until(lambda: len(login_records(cluster, user[0])) >= 4, 30, "the logins are recorded")
    assert [(one["action"], one["actor"], one["from"], one["after"]) for one in login_records(cluster, user[0])] == [
        ("login.accepted", user[0], "127.0.0.1", {"method": "password"})] * 4
    newest = cluster.call(1, f"{API}/activity?actor={user[0]}&sentences=true").json()["entries"][0]
    assert f"{user[0]} logged in to the web UI" in str(newest["sentence"])


@pytest.mark.skipif(clocks.faketime() is None, reason="libfaketime is not installed")
def test_wrong_passwords_add_up_for_an_hour_and_uses_are_renewed(fresh_cluster, tmp_path):
    def restart(days):
        cluster.expect_exit(1)
        cluster.signal(1, signal.SIGTERM)
        cluster.wait_exit(1)
        clocks.set_days(tmp_path / "clock", days)
        cluster.start()

    def counts():
        return [one["after"]["wrong_passwords"] for one in login_records(cluster, "ann")]

    clocks.set_days(tmp_path / "clock", 0)
    cluster = fresh_cluster(nodes=1, environment=clocks.clock(tmp_path / "clock"))
    new_user(cluster, "ann", [])
    first = wait_used(cluster, "users", "admin")
    guess(cluster, 1, "nobody", "wrong")
    guess(cluster, 1, "ann", "wrong")
    restart(0)  # A node that stops reports what it has noted.
    assert counts() == [1]
    guess(cluster, 1, "ann", "wrong")
    assert cluster.call(1, f"{API}/session", "POST", {"name": "ann", "password": "other"}, auth=None).status == 401
    restart(0)
    assert counts() == [1]
    restart(1)
    caisson.wait_until(lambda: counts() == [1, 2], 90, "the held ones are recorded")
    caisson.wait_until(lambda: listed(cluster, "users", "admin")["last_used"] > first, 30, "the use is renewed")
    assert listed(cluster, "users", "ann")["last_used"] is None and login_records(cluster, "nobody") == []
