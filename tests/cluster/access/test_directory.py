"""Users of a company's directory: they log in with their password there, and have the rights of their groups."""
import concurrent.futures
import itertools
import json
import time

import pytest

import caisson
import ldap_server
import slapd
from accounts import ask_by_token, login_records, new_user, token_of
from api import NODES
from caisson import wait_until
from connections import silent
from ldap_logins import ALICE, EXTRA, add_developer, failures, log_in, map_group, put_directory, trial


def start_company():
    """Yields a cluster, and the directory `corp` whose developers push to dev/."""
    try:
        server = slapd.Slapd(policy=True, options="allow bind_anon_dn")  # Empty passwords log in anonymously.
        server.start()
    except ldap_server.CannotRun as why:
        pytest.skip(str(why))
    cluster = caisson.Cluster(extra=EXTRA)
    try:
        put_directory(cluster, "corp", server)
        map_group(cluster, "developers", "corp", "CN=Developers, OU=groups," + slapd.BASE, ["pull", "push"], "dev/**")
        yield cluster, server
    finally:
        cluster.close()
        server.close()


@pytest.fixture(scope="module")
def company(binary):
    yield from start_company()


@pytest.fixture
def quiet_company(binary):
    """The wrong passwords and the pushes of other tests reach the log only later."""
    yield from start_company()


def test_a_login_gives_the_rights_of_nested_groups_at_all_nodes(company):
    cluster, _ = company
    assert log_in(cluster, ALICE).status == 200
    for node in NODES:  # Through backend, which is in developers.
        cluster.push_image(node, "dev/web", f"by-{node}", "directory", auth=ALICE)
        assert cluster.call(node, "/v2/prod/web/blobs/uploads/", "POST", b"", auth=ALICE).status == 403


def test_one_account_however_the_name_is_written(company):
    cluster, _ = company
    for name in ("alice", "ALICE", "alice "):
        assert log_in(cluster, (name, ALICE[1]), 2).status == 200, name
    users = [user["name"] for user in cluster.call(1, "/api/v1/users").json()["users"]]
    assert [name for name in users if "alice" in name.lower()] == ["alice"]


@pytest.mark.slow
def test_strange_names_and_passwords_are_refused(company):
    cluster, _ = company
    for login in (("*)(uid=*", "alice-secret"), ("nobody", "x"), ("n" * 1024, "x"), ("alice\\", "alice-secret"),
                  ("*", "alice-secret"), ("alice", "wrong"), ("alice\0", "alice-secret"), ("o,brien (x)*", "x")):
        assert log_in(cluster, login, 3).status == 401, login
    assert log_in(cluster, ("alice", "")).status == 401
    odd = log_in(cluster, ("o,brien (x)*", "obrien-secret"))
    assert odd.status == 403 and "none of your groups" in odd.error()[1], odd


def test_a_password_that_the_directory_refuses_is_recorded_for_the_account(company):
    cluster, _ = company
    assert log_in(cluster, ALICE).status == 200 and log_in(cluster, ("ALICE", "a guess")).status == 401
    records = caisson.wait_until(lambda: login_records(cluster, "alice"), 30, "it is recorded")
    assert [record["action"] for record in records] == ["login.refused"]


def test_who_has_no_group_that_counts_hears_so(company):
    cluster, _ = company
    answer = log_in(cluster, ("carol", "carol-secret"))
    assert answer.status == 403 and "none of your groups" in answer.error()[1]


def test_a_name_that_somebody_has_is_never_taken_over(company):
    cluster, server = company
    server.change(slapd.person("admin", "Ad", "Min") + "\n" + "\n".join(
        (f"dn: cn=developers,{slapd.GROUPS}", "changetype: modify", "add: member",
         f"member: uid=admin,{slapd.PEOPLE}")))
    robot = cluster.call(1, "/api/v1/robots/rob", "PUT", {"person": "admin"})
    assert robot.status == 201, robot
    for login in (("admin", "admin-secret"), add_developer(server, "rob")):
        answer = log_in(cluster, login)
        assert answer.status == 403 and "belongs to another account" in answer.error()[1], answer
    assert cluster.call(1, "/api/v1/users").status == 200


def guess_at_once(cluster, uid, nodes, each=8):
    """Tries this many wrong passwords at each of the nodes; returns the statuses."""
    logins = [(node, (uid, f"wrong {node} {number}")) for number in range(each) for node in nodes]
    with concurrent.futures.ThreadPoolExecutor(len(logins)) as pool:
        return list(pool.map(lambda login: log_in(cluster, login[1], login[0]).status, logins))


@pytest.mark.slow
def test_wrong_passwords_never_lock_the_account_of_the_directory(company):
    """Its policy locks accounts after 5; the nodes together stop at GUESSES_MAX."""
    cluster, server = company
    dora = add_developer(server, "dora")
    seen = [log_in(cluster, ("dora", f"wrong {number}"), number % 3 + 1).status for number in range(20)]
    assert seen == [401] * 3 + [429] * 17
    assert failures(server, "dora") == 3
    assert log_in(cluster, dora).status == 429, "nobody knows yet that it is right"


@pytest.mark.slow
def test_wrong_passwords_at_all_nodes_at_once_lock_nobody(company):
    cluster, server = company
    hugh, iris = add_developer(server, "hugh"), add_developer(server, "iris")
    assert log_in(cluster, hugh, 1).status == 200
    for name in ("hugh", "iris"):
        seen = guess_at_once(cluster, name, NODES)
        assert 429 in seen and set(seen) == {401, 429}, seen
        assert failures(server, name) == 3, name
    assert [log_in(cluster, hugh, node).status for node in (2, 3)] == [200] * 2, "it worked before"
    assert log_in(cluster, iris).status == 429
    with concurrent.futures.ThreadPoolExecutor(1) as pool:  # Other people log in meanwhile.
        guesses = pool.submit(guess_at_once, cluster, "hugh", NODES)
        for number in itertools.count():
            # After a change of the mapped groups, nodes ask the directory again.
            map_group(cluster, "more", "corp", f"cn=loop-{'ab'[number % 2]},{slapd.GROUPS}", ["pull"], "more/**")
            assert log_in(cluster, hugh, number % 3 + 1).status == 200
            assert failures(server, "hugh") <= 4
            if guesses.done():
                break
    assert log_in(cluster, hugh, 3).status == 200


@pytest.mark.long
def test_without_a_majority_people_come_in_and_nobody_is_locked(fresh_cluster):
    """Each isolated node may still reach the directory."""
    with slapd.Slapd(policy=True) as server:
        cluster = fresh_cluster(nodes=3, extra=EXTRA)
        put_directory(cluster, "corp", server)
        map_group(cluster, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull", "push"], "dev/**")
        people = [add_developer(server, name) for name in ("jane", "kurt")]
        assert [log_in(cluster, login, 1).status for login in people] == [200] * 2
        for node in (1, 2):
            cluster.kill(node)
        assert log_in(cluster, people[0], 3).status == 200, "node 3 has to ask"
        seen = guess_at_once(cluster, "kurt", (3,))
        assert 200 not in seen and failures(server, "kurt") == 1, seen
        assert log_in(cluster, people[1], 3).status == 200


@pytest.mark.long
def test_refusals_do_not_tell_which_names_exist(company):
    """A user of the directory, one of the registry, an unknown one, and one that may not log in."""
    cluster, server = company
    server.change(slapd.person("fay", "Fay", "Field"))
    own = new_user(cluster, "directory-own", ["pull"], "**")
    seen = {}
    for name in ("fay", own[0], "nobody-at-all", "FAY@example.com"):
        for number in range(8):
            begun = time.monotonic()
            answer = log_in(cluster, (name, f"wrong {number}"), number % 3 + 1)
            seen.setdefault(name, []).append((answer.status, answer.error()[1].split(";")[0]))
            assert time.monotonic() - begun >= 0.49, (name, "the time says whom the directory knows")
            assert answer.status == 401 or 500 < int(answer.headers["Retry-After"]) <= 600, (name, answer)
    assert [status for status, _ in seen["fay"]] == [401] * 3 + [429] * 5
    assert seen["fay"] == seen[own[0]] == seen["nobody-at-all"], seen
    assert [log_in(cluster, (name, "wrong 0"), 2).status for name in seen] == [401] * 4, "refused before, elsewhere"
    assert {status for status, _ in seen["FAY@example.com"]} == {401, 429}, "the same name: 3 are known as wrong"
    elsewhere = {"X-Forwarded-For": "198.51.100.7"}  # This address is delayed after so many attempts.
    assert cluster.call(2, "/v2/", auth=own, headers=elsewhere).status == 200, "the right one counts meanwhile"


@pytest.mark.slow
def test_strangers_keep_nobody_out_who_never_changed_their_password(company):
    """OpenLDAP changes the entry after each wrong password, and does not record the time of the right one."""
    cluster, server = company
    change = f"dn: cn=developers,{slapd.GROUPS}\nchangetype: modify\nadd: member\nmember: uid=gus,{slapd.PEOPLE}\n"
    server.change(slapd.person("gus", "Gus", "Green") + "\n" + change)
    gus = ("gus", "gus-secret")
    assert log_in(cluster, gus).status == 200
    seen = [log_in(cluster, ("gus", f"wrong {number}"), number % 3 + 1).status for number in range(5)]
    assert seen == [401] * 3 + [429] * 2
    assert [log_in(cluster, gus, node).status for node in (2, 3)] == [200] * 2, "they have to ask"


def test_who_leaves_loses_all_rights_within_the_recheck(company):
    cluster, server = company
    server.change(slapd.person("eve", "Eve", "East"))
    change = f"dn: cn=developers,{slapd.GROUPS}\nchangetype: modify\n%s: member\nmember: uid=eve,{slapd.PEOPLE}\n"
    server.change(change % "add")
    eve = ("eve", "eve-secret")

    def may_push(node):
        return cluster.call(node, "/v2/dev/eve/blobs/uploads/", "POST", b"", auth=eve).status == 202

    assert all(may_push(node) for node in NODES)
    made = cluster.call(1, "/api/v1/access/keys", "POST", {"name": "laptop"}, auth=eve).json()
    key = (made["username"], made["password"])
    assert log_in(cluster, key).status == 200
    token = token_of(cluster, 1, eve, "repository:dev/eve:pull,push")

    def token_may_push(node):
        return ask_by_token(cluster, node, token, "/v2/dev/eve/blobs/uploads/", "POST", b"").status == 202

    assert all(token_may_push(node) for node in NODES)
    server.change(change % "delete")
    wait_until(lambda: not any(may_push(node) for node in NODES), 20, "the group is gone")
    assert not any(token_may_push(node) for node in NODES)
    server.change(change % "add")
    wait_until(lambda: all(may_push(node) for node in NODES), 20, "the group is back")
    server.change(f"dn: uid=eve,{slapd.PEOPLE}\nchangetype: delete\n")
    wait_until(lambda: not any(may_push(node) for node in NODES), 20, "eve has left")
    wait_until(lambda: log_in(cluster, key).status == 401, 20, "her key ends")


@pytest.mark.long
def test_a_recheck_without_changes_writes_nothing(quiet_company):
    cluster, _ = quiet_company
    assert log_in(cluster, ALICE).status == 200

    def index():
        return cluster.status(1)["node"]["applied_index"]

    caisson.let_pass(2)
    before = index()
    caisson.let_pass(4)
    assert index() - before <= 2


def test_access_test_shows_each_step(company, run):
    cluster, _ = company
    env = {"CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1],
           "PATH": "/usr/bin"}
    done = run("directory", "test", "corp", "alice", env=env)
    assert done.returncode == 0, done
    for word in ("connect", "search", "groups", f"uid=alice,{slapd.PEOPLE}", "in group developers", "active"):
        assert word in done.stdout
    done = run("directory", "test", "corp", "nobody", "-o", "json", env=env)
    assert done.returncode == 1 and not json.loads(done.stdout)["works"]


@pytest.mark.slow
def test_servers_that_fail(company):
    """Alice is found, or not. She could not log in here if she has an account from the other directory."""
    cluster, server = company
    with silent() as address:
        assert "entry" not in trial(cluster, server, url=f"ldaps://{address}")
        assert "entry" not in trial(cluster, server, url=f"ldap://{address}")
        assert "entry" in trial(cluster, server, url=f"ldaps://{address}, {server.url}")
    assert "entry" in trial(cluster, server, url=f"ldaps://127.0.0.1:1, {server.url}")
    assert "entry" in trial(cluster, server, url=server.plain_url)  # StartTLS.
    assert "certificate" in trial(cluster, server, ca=None)["problem"]
    assert "rejects the search account" in trial(cluster, server, password="wrong")["problem"]
    assert "no entry" in trial(cluster, server, base="dc=nowhere")["problem"]


def test_a_user_who_is_linked_has_both_passwords(fresh_cluster):
    with slapd.Slapd() as server:
        cluster = fresh_cluster(nodes=1, extra=EXTRA)
        put_directory(cluster, "corp", server)
        bob, outside = ("bob", "a long local password"), ("bob", "bob-secret")
        body = {"password": bob[1], "bindings": [{"repositories": "**", "actions": ["pull"]}]}
        assert cluster.call(1, "/api/v1/users/bob", "PUT", body).status == 201
        assert log_in(cluster, outside).status == 403
        assert cluster.call(1, "/api/v1/users/bob/sources/corp", "PUT", {}).status == 204
        assert [log_in(cluster, login).status for login in (outside, bob, ("bob", "neither"))] == [200, 200, 401]


@pytest.mark.slow
def test_an_old_password_that_repeats_locks_nobody(fresh_cluster):
    """Even if the directory does not tell whether the password has changed since."""
    hidden = ("pwdChangedTime", "pwdFailureTime", "modifyTimestamp")
    with slapd.Slapd(policy=True, hidden=hidden) as server:
        cluster = fresh_cluster(nodes=3, extra=EXTRA)
        put_directory(cluster, "corp", server)
        map_group(cluster, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull", "push"], "dev/**")
        assert [log_in(cluster, ("alice", "of last year"), node).status for node in NODES] == [401] * 3
        assert failures(server, "alice") == 1
        assert [log_in(cluster, ALICE, node).status for node in NODES] == [200] * 3


@pytest.mark.slow
def test_who_searches_is_not_locked_out_either(fresh_cluster):
    """The password of the account for searches has changed, and people log in at all nodes at once."""
    with slapd.Slapd(policy=True, people=24) as server:
        cluster = fresh_cluster(nodes=3, extra=EXTRA)
        put_directory(cluster, "corp", server, password="of last year")
        people = [(f"user{number:05}", f"user{number:05}-secret") for number in range(24)]
        with concurrent.futures.ThreadPoolExecutor(len(people)) as pool:
            for _ in range(2):
                seen = set(pool.map(lambda login: log_in(cluster, login, int(login[0][4:]) % 3 + 1).status, people))
                assert seen == {503}
        assert failures(server, entry=server.reader[0]) == len(NODES)


def test_a_dead_directory_does_not_tell_which_names_exist(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra=EXTRA)
    with slapd.Slapd() as server:
        put_directory(cluster, "corp", server)

    def answers(name):
        found = [log_in(cluster, (name, f"wrong-{i}")) for i in (1, 1, 2, 3, 4)]
        return [answer.status for answer in found], found[0].error()[0]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        local, unknown = pool.map(answers, ("admin", "nobody"))
    assert local == unknown and local[0] == [503, 503, 503, 503, 429]
    assert log_in(cluster, cluster.admin).status == 200


@pytest.mark.long
def test_a_dead_directory_does_not_tell_which_names_are_throttled(fresh_cluster):
    """After half a minute, the first password is no longer cached, and the local user's next one has to wait."""
    cluster = fresh_cluster(nodes=1, extra=EXTRA)
    with slapd.Slapd() as server:
        put_directory(cluster, "corp", server)

    def repeated(name):
        end, numbers = time.monotonic() + 40, itertools.count()
        while time.monotonic() < end:
            log_in(cluster, (name, f"wrong-{next(numbers)}"))
        return log_in(cluster, (name, "wrong-0")).status
    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert list(pool.map(repeated, ("admin", "nobody"))) == [503, 503]


@pytest.mark.long
def test_a_silent_directory_is_no_wrong_password(fresh_cluster):
    with slapd.Slapd() as server:
        cluster = fresh_cluster(nodes=1, extra=EXTRA)
        put_directory(cluster, "corp", server)
        map_group(cluster, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull", "push"], "dev/**")
        assert log_in(cluster, ALICE).status == 200
        server.stop()
        assert log_in(cluster, ALICE).status == 200  # It was accepted recently.
        answer = log_in(cluster, ("bob", "bob-secret"))
        assert answer.status == 503 and "the directory corp" in answer.error()[1]
        assert cluster.call(1, "/api/v1/users").status == 200
        cluster.kill(1)
        cluster.start()
        cluster.wait_ready()
        age = b'caisson_directory_recheck_age_seconds{source="corp"}'
        wait_until(lambda: age in cluster.call(1, "/metrics").body, 10, "a new leader says how old the groups are")
        server.start()
        wait_until(lambda: log_in(cluster, ("bob", "wrong")).status == 401, 20, "the directory answers again")
