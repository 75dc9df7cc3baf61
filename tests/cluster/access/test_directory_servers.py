"""Users of FreeIPA, which is played by slapd. test_389.py has the real 389 Directory Server."""
import pytest

import caisson
import dirsrv
import ldap_server
from accounts import may_push
from caisson import wait_until
from ldap_logins import EXTRA, log_in, look_up, map_group, put_directory

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def company(binary):
    assert binary
    try:
        server = dirsrv.FreeIpa()
    except ldap_server.CannotRun as why:
        pytest.skip(str(why))
    with server:
        cluster = caisson.Cluster(nodes=1, extra=EXTRA)
        try:
            put_directory(cluster, "corp", server)
            map_group(cluster, "developers", "corp", server.group("developers"), ["pull", "push"], "dev/**")
            yield cluster, server
        finally:
            cluster.close()


def test_a_login_gives_the_rights_of_nested_groups(company):
    cluster, server = company
    answer = look_up(cluster, "alice")
    steps = " ".join(step["result"] for step in answer["steps"])
    assert answer["works"] and answer["account"] == "active", answer
    assert "389 Directory Server" in steps and f"in {server.n_groups} groups, 1 of which" in steps, answer
    assert [group["group"] for group in answer["groups"]] == ["developers"], answer
    alice = ("alice", "alice-secret")
    assert [may_push(cluster, 1, alice, repository) for repository in ("dev/web", "prod/web")] == [True, False]
    assert log_in(cluster, ("alice", "wrong")).status == 401


@pytest.mark.parametrize("name, attribute, value, state", [
    ("bob", "nsAccountLock", "TRUE", "disabled"),
    ("dave", "krbPrincipalExpiration", "20200101000000Z", "expired")])
def test_an_account_that_an_administrator_closes(company, name, attribute, value, state):
    """slapd itself would still accept the password."""
    cluster, server = company
    login = (name, f"{name}-secret")
    assert may_push(cluster, 1, login, "dev/web")
    server.change(f"dn: {server.entry(name)}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n")
    wait_until(lambda: log_in(cluster, login).status == 401, 20, "the account is closed here, too")
    assert state in look_up(cluster, name)["account"]


def test_who_is_removed_and_made_anew_is_somebody_else(company):
    cluster, server = company
    carol = ("carol", "carol-secret")
    assert may_push(cluster, 1, carol, "dev/web")
    server.change(f"dn: {server.entry('carol')}\nchangetype: delete\n")
    wait_until(lambda: log_in(cluster, carol).status == 401, 20, "carol has left")
    server.change(server.person("carol", "carol-anew"))
    answer = log_in(cluster, ("carol", "carol-anew"))
    assert answer.status == 403 and "belongs to another account" in answer.error()[1], answer


def test_a_hidden_lock_is_not_taken_for_none(company):
    cluster, server = company
    server.hide("nsAccountLock")
    try:
        answer = look_up(cluster, "alice")
        assert not answer["works"] and "may not read nsAccountLock" in answer["problem"], answer
    finally:
        server.hide()
    assert look_up(cluster, "alice")["warnings"] == []
