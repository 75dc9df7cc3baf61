"""Wrong passwords delay further attempts for the same account and network, on all nodes, and nobody else. Users of
another registry keep their passwords."""
import concurrent.futures
import itertools
import json
import time

import pytest

from accounts import new_user
from caisson import BUSY, expect_within, let_pass, wait_until
from command import admin_env

NODES = (1, 2, 3)
OFFICE, HOME = ({"X-Forwarded-For": address} for address in ("192.0.2.7", "198.51.100.7"))
GUESSES = itertools.count()


def log_in(cluster, node, login, network):
    return cluster.call(node, "/v2/", auth=login, headers=network)


def guess(cluster, node, name, network):
    return log_in(cluster, node, (name, f"a wrong password {next(GUESSES)}"), network)


def test_guesses_are_counted_over_all_nodes(cluster):
    alice = new_user(cluster, "logins-alice", ["pull"], "**")
    for name in (alice[0], "logins-nobody"):  # Nobody may learn which names exist.
        answers = []
        wait_until(lambda who=name, seen=answers: seen.append(guess(cluster, len(seen) % 3 + 1, who, OFFICE))
                   or seen[-1].status == 429, 60, "the delay")
        assert [answer.status for answer in answers[:-1]] == [401] * (len(answers) - 1)
        assert 6 <= len(answers) <= 9, "three nodes are no three times the guesses"
        assert 1 <= int(answers[-1].headers["Retry-After"]) <= 300
        assert answers[-1].error()[0] == "TOOMANYREQUESTS"
    for node in NODES:
        assert log_in(cluster, node, alice, HOME).status == 200
    # A new password resets the count.
    alice = (alice[0], "another long password")
    assert cluster.call(1, f"/api/v1/users/{alice[0]}", "PUT", {"password": alice[1]}).status == 200
    assert log_in(cluster, 2, alice, OFFICE).status == 200


def test_an_old_password_that_repeats_locks_nobody_out(cluster):
    """Like kubelets, and containerd, which sends each password twice."""
    carol = new_user(cluster, "logins-carol", ["pull"], "**")
    for node in NODES:
        begin = time.monotonic()
        got = [log_in(cluster, node, (carol[0], "the password of last year"), OFFICE).status for _ in range(30)]
        assert got == [401] * 30
        expect_within(begin, 5 * BUSY, "30 times the work")
        assert log_in(cluster, node, carol, OFFICE).status == 200


@pytest.mark.alone
def test_a_hundred_guesses_a_second_delay_nobody_else(cluster):
    victim, bob = (new_user(cluster, f"logins-{name}", ["pull"], "**") for name in ("victim", "bob"))
    until, seen = time.monotonic() + 6, []

    def flood(number):
        while time.monotonic() < until:
            seen.append(guess(cluster, number % 3 + 1, victim[0], OFFICE).status)
            time.sleep(0.1)

    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        jobs = [pool.submit(flood, number) for number in range(12)]
        let_pass(2)
        waits = []
        for node in NODES:
            for login, network in ((bob, OFFICE), (victim, HOME)):
                begin = time.monotonic()
                answer = log_in(cluster, node, login, network)
                waits.append(time.monotonic() - begin)
                assert answer.status == 200, (login, answer)
        for job in jobs:
            job.result()
    assert set(seen) <= {401, 429} and seen.count(429) > len(seen) * 0.8, (len(seen), seen.count(429))
    assert sorted(waits)[len(waits) // 2] < 1 and max(waits) < 3, waits


HTPASSWD = ("\ufeff# users of the old registry\r\n"
            "\r\n"
            "old-ann:$2y$05$abcdefghijklmnopqrstuuJJZo02gACGeeIzuz3kpMP/No31mTMhS\r\n"
            "old-md5:$apr1$abcdefgh$0123456789012345678901\r\n"
            "old-sha:{SHA}2jmj7l5rSw0yVb/vlWAYkK/YBwk=\r\n"
            "  old-ben:$2b$10$abcdefghijklmnopqrstuuADRJysU1Pi1ZhfoPReCZkyJstxj3sdi  \r\n"
            "old-admin:$2y$05$abcdefghijklmnopqrstuuJJZo02gACGeeIzuz3kpMP/No31mTMhS")


def test_users_of_an_htpasswd_file(cluster, run, tmp_path):
    mine = new_user(cluster, "old-admin", ["pull"], "**")
    (tmp_path / "htpasswd").write_text(HTPASSWD, encoding="utf-8", newline="")
    command = ("user", "import", "--htpasswd", tmp_path / "htpasswd", "--grant", "pull:**")
    done = run(*command, env=admin_env(cluster, 2))
    assert done.returncode == 1 and done.stdout.startswith("2 users imported, 1 kept, 2 not imported"), done
    for line, text in ((4, "old-md5 was not imported: this is an MD5 hash"), (7, "old-admin already"),
                       (5, "old-sha was not imported: this is a SHA-1 hash")):
        assert f"htpasswd:{line}: " in done.stderr and text in done.stderr, done.stderr
    ben = {"name": "old-ben", "password": "another old password"}
    began = cluster.call(1, "/api/v1/session", "POST", ben, auth=None)
    cookie = {"Cookie": began.headers["Set-Cookie"].partition(";")[0]}
    assert cluster.call(3, "/api/v1/session", headers=cookie, auth=None).status == 200, "the first login is a whole one"
    for login in (("old-ann", "a password of before"), ("old-ben", "another old password"), mine):
        for node in NODES:
            assert cluster.call(node, "/v2/", auth=(login[0], login[1] + "x")).status == 401
            assert cluster.call(node, "/v2/", auth=login).status == 200, (login, node)
            assert cluster.call(node, "/v2/some/app/tags/list", auth=login).status == 404
    assert run(*command, env=admin_env(cluster, 2)).stdout.startswith("0 users imported, 3 kept")
    counts = json.loads(run(*command, "-o", "json", env=admin_env(cluster, 2)).stdout)
    assert counts == {"imported": 0, "kept": 3, "not_taken": 2}
    changed = cluster.call(2, "/api/v1/users/old-ann", "PUT", {"password": "my new password"})
    assert changed.status == 200
    assert cluster.call(3, "/v2/", auth=("old-ann", "a password of before")).status == 401
    assert cluster.call(3, "/v2/", auth=("old-ann", "my new password")).status == 200


@pytest.mark.slow
def test_a_node_without_a_quorum_does_not_call_an_unknown_user_wrong(fresh_cluster):
    """The other nodes may have created the user, and clients give up after a 401."""
    cluster = fresh_cluster()
    assert guess(cluster, 1, "newcomer", {}).status == 401
    cluster.kill(2)
    cluster.kill(3)
    wait_until(lambda: not cluster.is_ready(1), 30 * BUSY, "the node misses its quorum")
    answer = guess(cluster, 1, "newcomer", {})
    assert answer.status == 503 and "cannot confirm your permissions" in answer.error()[1], answer
