"""People of an Active Directory, played by Samba, with its names, groups and account states."""
import pytest

import caisson
import ldap_server
import samba
from ldap_logins import EXTRA, log_in, look_up, map_group, put_directory

pytestmark = pytest.mark.interop


@pytest.fixture(scope="module")
def company(binary):
    assert binary
    try:
        server = samba.Samba()
        server.start()
    except ldap_server.CannotRun as why:
        pytest.skip(str(why))
    cluster = caisson.Cluster(nodes=1, extra=EXTRA)
    try:
        put_directory(cluster, "corp", server)
        for name in ("Developers", "Operators"):
            group = name.lower()
            map_group(cluster, group, "corp", f"cn={name},{samba.GROUPS}", ["pull", "push"], f"{group}/**")
        yield cluster, server
    finally:
        cluster.close()
        server.close()


def may_push(cluster, name, repository):
    login = (name, samba.password(name))
    return cluster.call(1, f"/v2/{repository}/blobs/uploads/", "POST", b"", auth=login).status == 202


def test_nested_and_primary_groups(company):
    cluster, _ = company
    assert may_push(cluster, "alice", "developers/web") and not may_push(cluster, "alice", "operators/web")
    assert may_push(cluster, "bob", "operators/web") and not may_push(cluster, "bob", "developers/web")


def test_all_spellings_of_a_name(company):
    cluster, _ = company
    for name in ("alice", "ALICE", "alice@corp.example.com", "CORP\\alice"):
        assert log_in(cluster, (name, samba.password("alice"))).status == 200, name


def test_names_with_a_domain(company):
    cluster, server = company
    server.change(samba.person("jo", "Jo", "Doe").replace("jo@corp.example.com", "jo.doe@example.org"))
    for name in ("jo.doe@example.org", "jo@corp.example.com", "jo@CORP", "corp.example.com\\jo"):
        assert look_up(cluster, name)["user"] == "jo", name
    for name in ("jo@example.org", "OTHER\\jo"):
        assert "no user below" in look_up(cluster, name)["problem"], name


def test_a_distribution_list_is_named(company):
    cluster, server = company
    assert look_up(cluster, "alice")["warnings"] == []
    server.change(samba.group("News") + "groupType: 2\n")
    map_group(cluster, "news", "corp", f"cn=News,{samba.GROUPS}", ["pull"], "news/**")
    assert "not a security group" in look_up(cluster, "alice")["warnings"][0]
    assert cluster.call(1, "/api/v1/groups/news", "DELETE").status == 204


def test_accounts_that_may_not_log_in(company):
    """All get the same answer; only `directory test` shows the difference."""
    cluster, _ = company
    seen = {log_in(cluster, (name, samba.password(name))).body for name in ("carol", "dave", "erin")}
    assert len(seen) == 1 and b"UNAUTHORIZED" in seen.pop()
    for name, state in (("carol", "disabled"), ("dave", "expired"), ("erin", "new password"), ("alice", "active")):
        answer = cluster.call(1, "/api/v1/directories/corp/test", "POST", {"user": name}).json()
        assert state in answer["account"], answer


def test_wrong_passwords_do_not_lock_the_account(company):
    """The domain locks after 3."""
    cluster, server = company
    group = f"dn: CN=Developers,{samba.GROUPS}\nchangetype: modify\nadd: member\nmember: "
    server.change(group + rf"CN=Fox\, Frank,{samba.PEOPLE}" + "\n")
    assert [log_in(cluster, ("frank", "wrong")).status for _ in range(10)] == [401] * 10
    assert server.search("(sAMAccountName=frank)", "badPwdCount")[1] == "badPwdCount: 1"
    assert log_in(cluster, ("frank", samba.password("frank"))).status == 200


def test_a_locked_account_is_named(company):
    """The account was locked elsewhere."""
    cluster, server = company
    for _ in range(3):
        assert server.ldap("ldapsearch", "-b", "", "-s", "base", login=("frank@corp.example.com", "x")).returncode == 49
    assert "locked" in cluster.call(1, "/api/v1/directories/corp/test", "POST", {"user": "frank"}).json()["account"]
    assert log_in(cluster, ("frank", "another")).status == 401


def test_a_hardened_domain(company):
    """It hides the state and the groups of others from ordinary accounts, without an error."""
    cluster, server = company
    members = f"dn: CN=Pre-Windows 2000 Compatible Access,CN=Builtin,{samba.BASE}\n"
    members += "changetype: modify\nreplace: member\n"
    server.change(members)
    try:
        answer = look_up(cluster, "carol")
        assert answer["account"] == "not known" and "may not read userAccountControl" in answer["warnings"][0], answer
    finally:  # What the message advises.
        server.change(members + rf"member: CN=Caisson\, Service,{samba.PEOPLE}" + "\n")
    assert look_up(cluster, "carol")["account"] == "disabled" and look_up(cluster, "alice")["works"]
