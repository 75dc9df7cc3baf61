"""Settings and habits of directories, and what `directory test` and `doctor` say about mistakes."""
import pytest

import caisson
import ldap_server
import slapd
from caisson import wait_until
from ldap_logins import EXTRA, add_developer, failures, log_in, look_up, map_group, put_directory


class Server(slapd.Slapd):
    """With dynamic and Unix groups, at most 20 entries in an answer, and a certificate from an issuing CA."""
    before = ("include /etc/ldap/schema/nis.schema\ninclude /etc/ldap/schema/dyngroup.schema\nmoduleload dynlist\n"
              "sizelimit 20\n")
    after = "overlay dynlist\ndynlist-attrset groupOfURLs memberURL member\n"

    def prepare(self):
        super().prepare()
        for command in ("req -x509 -newkey ed25519 -nodes -subj /CN=Root -keyout root.key -out root.pem",
                        "req -x509 -key ca.key -CA root.pem -CAkey root.key -out issuing.pem"):
            more = ("-subj", "/CN=Test CA") if "issuing" in command else ()
            assert ldap_server.finish(["openssl", *command.split(), *more], self.directory).returncode == 0
        self.ca.write_text((self.directory / "issuing.pem").read_text())

    def ldap(self, *arguments, **more):
        issuing, self.ca = self.ca, self.directory / "root.pem"
        try:
            return super().ldap(*arguments, **more)
        finally:
            self.ca = issuing


@pytest.fixture(scope="module")
def running(binary):
    assert binary
    try:
        server = Server(policy=True)
    except ldap_server.CannotRun as why:
        pytest.skip(str(why))
    with server:
        cluster = caisson.Cluster(nodes=1, extra=EXTRA)
        try:
            yield cluster, server
        finally:
            cluster.close()


@pytest.fixture
def company(running):
    cluster, server = running
    put_directory(cluster, "corp", server)
    map_team(cluster, "developers")
    look_up(cluster, "alice")  # The last test may have restarted the server: this ends the node's pause.
    return running


def map_team(cluster, name):
    map_group(cluster, "team", "corp", f"cn={name},{slapd.GROUPS}", ["pull"], "**")


def as_admin(cluster):
    return {"CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]}


def test_login_attribute_and_user_filter(company):
    cluster, server = company
    add_developer(server, "ida")
    put_directory(cluster, "corp", server, login_attribute="mail", user_filter="(& (sn=Dent)\n (mail=*))")
    assert log_in(cluster, ("Ida@example.com", "ida-secret")).status == 200
    assert look_up(cluster, "ida@example.com")["user"] == "ida@example.com"
    for name in ("ida", "ida@*", "alice@example.com"):
        assert "as mail and matches" in look_up(cluster, name)["problem"]
    put_directory(cluster, "corp", server, login_attribute="mial")
    assert "who has mial" in look_up(cluster, "ida")["warnings"][0]


@pytest.mark.slow
def test_all_spellings_share_one_count_of_wrong_passwords(company):
    cluster, server = company
    add_developer(server, "kai")
    names = [f"kai{number}@example.com" for number in range(5)]
    server.change(f"dn: uid=kai,{slapd.PEOPLE}\nchangetype: modify\nreplace: mail\n" +
                  "".join(f"mail: {name}\n" for name in names))
    put_directory(cluster, "corp", server, login_attribute="mail")
    for name in names:
        assert log_in(cluster, (name, f"wrong for {name}")).status in (401, 429)
    assert 0 < failures(server, "kai") < 5


@pytest.mark.parametrize("name, lines", [
    ("dynamic", f"objectClass: groupOfURLs\nmemberURL: ldap:///{slapd.PEOPLE}??one?(sn=Baker)"),
    ("unix", "objectClass: posixGroup\ngidNumber: 7\nmemberUid: bob"),
    ("unique", f"objectClass: groupOfUniqueNames\nuniqueMember: uid=bob,{slapd.PEOPLE}")])
def test_kinds_of_groups(company, name, lines):
    cluster, server = company
    server.change(f"dn: cn={name},{slapd.GROUPS}\ncn: {name}\n{lines}\n")
    map_team(cluster, name)
    put_directory(cluster, "corp", server, login_attribute="mail")
    answer = look_up(cluster, "bob@example.com")
    assert answer["works"] and len(answer["groups"]) == 1 and not answer["warnings"], answer
    assert "none of your groups" in look_up(cluster, "carol@example.com")["problem"]


def test_more_groups_than_the_server_returns(company):
    cluster, server = company
    server.change(slapd.person("max", "Max", "Many") + "\n" +
                  "\n".join(slapd.group(f"many-{number}", f"uid=max,{slapd.PEOPLE}") for number in range(25)))
    map_team(cluster, "many-24")
    assert log_in(cluster, ("max", "max-secret")).status == 200


def test_groups_that_cannot_work_are_named(company, run):
    cluster, server = company
    put_directory(cluster, "corp", server, base=slapd.PEOPLE)
    assert 'set "group_base"' in look_up(cluster, "alice")["warnings"][-1]
    put_directory(cluster, "corp", server, base=slapd.PEOPLE, group_base=slapd.GROUPS)
    assert run("directory", "test", "corp", "alice", env=as_admin(cluster)).returncode == 0
    map_team(cluster, "devs")
    for command in (("directory", "test", "corp", "alice"), ("doctor",)):
        done = run(*command, env=as_admin(cluster))
        assert done.returncode == 1 and "the mapped group cn=devs" in done.stdout, done


def test_a_group_that_the_directory_spells_differently_is_named(company):
    cluster, server = company
    server.change(slapd.group("Ärzte", f"uid=alice,{slapd.PEOPLE}"))
    map_team(cluster, "ärzte")
    assert "the directory spells it" in look_up(cluster, "alice")["warnings"][-1]
    map_team(cluster, "ÄRZTE")
    assert not look_up(cluster, "alice").get("warnings")


def test_the_test_refuses_whom_a_login_refuses(company):
    cluster, server = company
    for name, lines, status, word in (
            ("admin", "add: description\ndescription: x", 403, "belongs to another account"),
            ("eve", "add: pwdEndTime\npwdEndTime: 20200101000000Z", 401, "has expired"),
            ("sam", "add: objectClass\nobjectClass: shadowAccount\n-\nadd: shadowExpire\nshadowExpire: 1",
             401, "has expired")):
        login = add_developer(server, name)
        server.change(f"dn: uid={name},{slapd.PEOPLE}\nchangetype: modify\n{lines}\n")
        answer = look_up(cluster, name)
        assert not answer["works"] and word in answer["problem"] and log_in(cluster, login).status == status, answer
    assert b"as sam was refused" in cluster.call(1, "/api/v1/access/failures").body


def key_of(cluster, login):
    return login[0], cluster.call(1, "/api/v1/access/keys", "POST", {"name": "laptop"}, auth=login).json()["password"]


def state_of(cluster):
    return cluster.call(1, "/api/v1/directories/corp").json()["state"]


@pytest.mark.slow
def test_a_hidden_lock_is_an_outage(company):
    cluster, server = company
    hal, dee, lok, new = (add_developer(server, name) for name in ("hal", "dee", "lok", "hal-new"))
    stays, deleted, locked = (key_of(cluster, login) for login in (hal, dee, lok))
    server.hide("pwdAccountLockedTime")
    try:
        server.change(f"dn: uid=dee,{slapd.PEOPLE}\nchangetype: delete\n\ndn: uid=lok,{slapd.PEOPLE}\n"
                      "changetype: modify\nadd: pwdAccountLockedTime\npwdAccountLockedTime: 000001010000Z\n")
        wait_until(lambda: log_in(cluster, deleted).status == 401, 20, "the deleted person has left")
        assert cluster.call(1, "/v2/dev/none/tags/list", auth=stays).status == 404
        wait_until(lambda: state_of(cluster) == "silent", 20, "the outage")
        refused = log_in(cluster, new)
        assert refused.status == 503 and "may not read pwdAccountLockedTime" in refused.error()[1], refused
        assert "pwdAccountLockedTime" in look_up(cluster, "nobody")["warnings"][0]

        server.hide("pwdAccountLockedTime", level="search")  # A filter can prove the lock.
        wait_until(lambda: state_of(cluster) == "answers", 20, "the end of the outage")
        assert [log_in(cluster, key).status for key in (stays, locked)] == [200, 401]
    finally:
        server.hide()


@pytest.mark.slow
def test_one_hidden_person_is_reported_and_stops_nobody(company, run):
    cluster, server = company
    key, _ = (key_of(cluster, add_developer(server, name)) for name in ("pia", "pia-peer"))
    server.hide("pwdAccountLockedTime", entry=f"uid=pia,{slapd.PEOPLE}")
    try:
        wait_until(lambda: "whether 1 of its users" in cluster.log(1), 20, "a recheck")
        wait_until(lambda: state_of(cluster) == "answers", 20, "the directory counts as working")
        doctor = run("doctor", env=as_admin(cluster))
        assert doctor.returncode != 0 and "uid=pia," in doctor.stdout, doctor
        assert cluster.call(1, "/v2/dev/none/tags/list", auth=key).status == 404
        server.change(f"dn: cn=developers,{slapd.GROUPS}\nchangetype: modify\ndelete: member\n"
                      f"member: uid=pia,{slapd.PEOPLE}\n")
        wait_until(lambda: cluster.call(1, "/v2/dev/none/tags/list", auth=key).status != 404, 20, "the group has gone")
    finally:
        server.hide()
    wait_until(lambda: all(failure["is_over"] for failure in cluster.call(1, "/api/v1/access/failures").json()[
        "failures"] if failure["kind"] == "setup"), 20, "the failure is over")


@pytest.mark.parametrize("name, rules, state", [
    ("rita", "pwdMustChange: TRUE", "pwdReset: TRUE"),
    ("otto", "pwdMaxAge: 1\npwdGraceAuthNLimit: 100", "pwdChangedTime: 20200101000000Z")])
def test_a_password_that_must_be_changed_does_not_log_in(company, name, rules, state):
    """The server accepts both passwords, and says only in a control that they are temporary or expired."""
    cluster, server = company
    login, policy = add_developer(server, name), f"cn={name},ou=policies,{slapd.BASE}"
    server.change(f"dn: {policy}\nobjectClass: device\nobjectClass: pwdPolicy\npwdAttribute: userPassword\n{rules}\n")
    done = server.ldap("ldapmodify", "-e", "relax", text=(
        f"dn: uid={name},{slapd.PEOPLE}\nchangetype: modify\nreplace: pwdPolicySubentry\npwdPolicySubentry: {policy}\n"
        f"-\nreplace: {state.split(':')[0]}\n{state}\n"))
    assert done.returncode == 0, done
    server.hide("pwdReset")
    try:
        look_up(cluster, name)  # After a recheck during the restart, logins would get 503 for three seconds.
        for _ in range(2):  # The second answer comes from the cache.
            refused = log_in(cluster, login)
            assert refused.status == 401 and "change it in your company's directory" in refused.error()[1], refused
    finally:
        server.hide()


@pytest.mark.parametrize("hidden, reason", [(["objectClass"], "sees no user"),
                                            (["member", "uniqueMember", "memberUid"], "deleted on purpose")])
def test_an_empty_answer_is_an_outage(company, run, hidden, reason):
    cluster, server = company
    known, new = (add_developer(server, f"{name}-{hidden[0].lower()}") for name in ("known", "new"))
    key = key_of(cluster, known)
    server.hide(*hidden)
    try:
        wait_until(lambda: any("cannot be rechecked" in line and reason in line
                               for line in cluster.log(1).splitlines()),
                   10, "the recheck fails")
        assert cluster.call(1, "/v2/dev/none/tags/list", auth=key).status == 404
        refused = log_in(cluster, new)
        assert refused.status == 503 and reason in refused.error()[1], refused
        warnings = look_up(cluster, "nobody")["warnings"]
        assert reason in warnings[0] and ("member" not in hidden or "may not read its member" in warnings[1]), warnings
        assert reason in " ".join(run("doctor", env=as_admin(cluster)).stdout.split())
    finally:
        server.hide()


@pytest.mark.slow
def test_a_directory_without_a_ca_trusts_those_of_the_system(running, fresh_cluster, tmp_path):
    _, server = running
    bundle = tmp_path / "bundle.pem"
    cluster = fresh_cluster(nodes=1, extra=EXTRA, environment={"SSL_CERT_FILE": str(bundle)})
    put_directory(cluster, "corp", server, ca="")
    assert "its certificate is refused" in str(look_up(cluster, "alice"))
    bundle.write_text(server.ca.read_text())
    wait_until(lambda: "uid=alice" in str(look_up(cluster, "alice")), 30, "the node trusts the new CA")
