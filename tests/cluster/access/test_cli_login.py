"""`caisson login` remembers its server, `logout` removes only what `login` made, and `whoami` shows both."""
import base64
import json
import shutil

import pytest

import caisson
from accounts import key_names
from client_programs import _person  # noqa: F401 (a fixture)
from clients import host
from terminal import Terminal
from versions import _released  # noqa: F401 (a fixture)

NOWHERE = "http://127.0.0.1:1"


def whoami(person, *options, **environment):
    return json.loads(person.must(caisson.BINARY, "whoami", "-o", "json", *options, **environment))


def without_helper(person):
    """As after the build of the README."""
    person.environment["PATH"] = str(person.home / "nothing")


def stored(person, server):
    auth = json.loads(person.config.read_text())["auths"][server]["auth"]
    return tuple(base64.b64decode(auth).decode().split(":", 1))


def test_commands_go_to_the_server_of_the_last_login(cluster, person):
    person.log_in(host(cluster, 1), "--name", "one")
    person.log_in(cluster.url(2), "--name", "two", "--for", "2h")
    seen = whoami(person)
    assert (seen["server"], seen["name"], seen["login"]) == (cluster.url(2), person.login[0], "key")
    assert seen["key"] == {"name": f"{person.login[0]}@two", "expires": seen["expires"]}
    assert {"repositories": "login/**", "actions": ["pull", "push"]} in seen["grants"]
    text = person.must(caisson.BINARY, "whoami")
    assert all(part in text for part in (cluster.url(2), f"{person.login[0]}@two", "(in ", "login/**")), text
    assert json.loads(person.must(caisson.BINARY, "whoami", "-ojson")) == seen
    assert f"name: {person.login[0]}\n" in person.must(caisson.BINARY, "whoami", "-o=yaml")
    assert person.must(caisson.BINARY, "whoami", "-q") == person.login[0] + "\n"

    assert whoami(person, CAISSON_URL=host(cluster, 1))["server"] == cluster.url(1)
    assert whoami(person, "--server", host(cluster, 1), CAISSON_URL=NOWHERE)["server"] == cluster.url(1)
    assert whoami(person, "--server", cluster.url(3))["server"] == cluster.url(3)
    unknown = cluster.url(3).replace("127.0.0.1", "localhost")  # No member has this address.
    other = person.call(caisson.BINARY, "whoami", "--server", unknown)
    assert other.returncode == 1 and f"caisson login {unknown}" in other.stderr

    assert person.must(caisson.BINARY, "logout") == f"logged out of {host(cluster, 2)}\n"
    assert key_names(cluster, person.login) == [f"{person.login[0]}@one"]
    assert "last" not in json.loads((person.home / ".local/state/caisson/login.json").read_text())


def test_the_server_outlasts_the_session_and_its_key(cluster, person):
    person.log_in(host(cluster, 2))
    shutil.rmtree(person.home / "run" / "caisson")
    ended = person.call(caisson.BINARY, "whoami")
    assert ended.returncode == 1 and f"caisson login {cluster.url(2)}" in ended.stderr
    again = person.call(caisson.BINARY, "login", "--user", person.login[0], "--password-stdin", "-o", "json",
                        text=person.login[1])
    assert json.loads(again.stdout)["server"] == cluster.url(2) and cluster.url(2) in again.stderr


def test_a_second_login_says_that_it_replaces_the_key(cluster, person):
    first, second = (person.call(caisson.BINARY, "login", cluster.url(1), "--user", person.login[0], "--password-stdin",
                                 text=person.login[1]) for _ in range(2))
    assert (first.returncode, second.returncode) == (0, 0) and len(key_names(cluster, person.login)) == 1
    assert "replaces" not in first.stderr and "replaces" in second.stderr


@pytest.mark.long
def test_the_command_of_the_last_release_can_log_in_twice(cluster, person, released):
    for _ in range(2):
        done = person.call(released, "login", cluster.url(1), "--user", person.login[0], "--password-stdin",
                           text=person.login[1])
        assert done.returncode == 0, done
    assert len(key_names(cluster, person.login)) == 1


def test_a_dead_node_of_the_last_login_is_no_dead_end(cluster, person):
    person.log_in(host(cluster, 2))
    state = person.home / ".local/state/caisson/login.json"
    state.write_text(state.read_text().replace(cluster.url(2), NOWHERE))
    dead, named = (person.call(caisson.BINARY, "whoami", *more) for more in ((), ("--server", NOWHERE)))
    assert dead.returncode == named.returncode == 5
    assert "caisson login HOST" in dead.stderr and "caisson login" not in named.stderr


def test_without_the_helper_the_key_is_stored_and_ends_with_logout(cluster, person):
    without_helper(person)
    server = host(cluster, 1)
    person.log_in(server)
    key = stored(person, server)
    assert cluster.call(1, "/v2/", auth=key).status == 200 and whoami(person)["login"] == "key"
    assert key[1] not in (person.home / ".local/state/caisson/login.json").read_text()
    shutil.rmtree(person.home / "run" / "caisson")
    person.must(caisson.BINARY, "logout")
    assert cluster.call(1, "/v2/", auth=key).status == 401 and json.loads(person.config.read_text())["auths"] == {}


def test_the_login_holds_even_if_docker_cannot_be_told(cluster, person):
    without_helper(person)
    person.config.parent.mkdir()
    person.config.write_text('{"credsStore": "desktop"}')
    done = person.call(caisson.BINARY, "login", "--server", cluster.url(1), "--user", person.login[0],
                       CAISSON_PASSWORD=person.login[1])
    assert done.returncode == 1 and "docker-credential-caisson" in done.stderr and "skopeo are not" in done.stderr
    assert whoami(person)["name"] == person.login[0]


def test_logout_leaves_the_logins_of_other_programs(cluster, person):
    server, other = host(cluster, 1), host(cluster, 2)
    made = cluster.call(1, "/api/v1/access/keys", "POST", {"name": "skopeo"}, auth=person.login).json()
    key = (made["username"], made["password"])
    before = {"auths": {server: {"auth": base64.b64encode(":".join(key).encode()).decode()}},
              "credHelpers": {other: "pass"}}
    person.config.parent.mkdir()
    person.config.write_text(json.dumps(before))
    for name in (server, other):
        done = person.call(caisson.BINARY, "logout", name)
        assert done.returncode == 0 and "was not logged in" in done.stdout and "another program" in done.stderr
    assert json.loads(person.config.read_text()) == before and cluster.call(1, "/v2/", auth=key).status == 200

    person.log_in(other)
    person.must("docker-credential-caisson", "store",
                text=json.dumps({"ServerURL": other, "Username": "somebody", "Secret": "typed"}))
    person.must(caisson.BINARY, "logout")
    assert json.loads(person.helper("get", other).stdout)["Secret"] == "typed", "`docker login` made it"


def test_a_missing_password_is_asked_for_once(cluster, person):
    with Terminal("whoami", "--server", cluster.url(1), "--user", person.login[0], env=person.environment) as terminal:
        terminal.expect(f"Password of {person.login[0]}: ")
        terminal.answer(person.login[1])
        screen = terminal.wait()
    assert screen.count("Password of") == 1 and "login/**" in screen and person.login[1] not in screen
