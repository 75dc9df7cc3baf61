"""People whose names at a directory or provider are not plain get accounts of their own, which work everywhere."""
import base64
import contextlib
import json
import os

import pytest

import caisson
import ldap_server
import slapd
from ldap_logins import EXTRA, map_group, put_directory
from tokens import Issuer, Key

PASSWORD = "a-secret"
PEOPLE = ("j\u00fcrgen", "j\u00f6rgen", "Ann Lee", "o'brien+ci", "\u0430dmin", "\u5c71\u7530", "anonymous",
          "remote/hub", "\u044f" * 200)


def ldif(attribute, text):
    return f"{attribute}:: {base64.b64encode(text.encode()).decode()}\n"


@pytest.fixture(name="cluster", scope="module")
def _cluster(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(extra=EXTRA)) as cluster:
        yield cluster


@pytest.fixture(name="command")
def _command(cluster, run):
    """command(...): runs caisson as the administrator, and returns the output."""
    environment = {**os.environ, "CAISSON_URL": cluster.url(2), "CAISSON_USER": cluster.admin[0],
                   "CAISSON_PASSWORD": cluster.admin[1]}

    def command(*arguments, code=0):
        done = run(*arguments, env=environment)
        assert done.returncode == code, done
        return done.stdout if code == 0 else done.stderr
    return command


@pytest.fixture(name="directory")
def _directory(cluster):
    try:
        server = slapd.Slapd()
    except ldap_server.CannotRun as why:
        pytest.skip(str(why))
    with server:
        entries = [f"cn=p{number},{slapd.PEOPLE}" for number in range(len(PEOPLE))]
        people = [f"dn: {entry}\nobjectClass: inetOrgPerson\nsn: x\nuserPassword: {PASSWORD}\n" + ldif("uid", name)
                  for entry, name in zip(entries, PEOPLE)]
        server.change("\n".join([*people, slapd.group("world", *entries)]))
        put_directory(cluster, "corp", server, recheck=None)
        map_group(cluster, "world", "corp", f"cn=world,{slapd.GROUPS}", ["pull"], "lib/**")
        yield server


def name_of(cluster, login):
    answer = cluster.call(1, "/api/v1/session", auth=login)
    assert answer.status == 200, answer
    return answer.json()["name"]


@pytest.mark.usefixtures("directory")
def test_people_of_a_directory(cluster, command, tmp_path):
    names = [name_of(cluster, (typed, PASSWORD)) for typed in PEOPLE]
    assert len({*names, "admin", "anonymous"}) == len(PEOPLE) + 2
    assert name_of(cluster, ("ju\u0308rgen", PASSWORD)) == names[0], "the directory knows both forms"
    typed, name = PEOPLE[-1], names[-1]
    assert json.loads(command("directory", "test", "corp", typed, "-o", "json"))["user"] == name
    assert name in command("access", "grant", typed, "push:dev/**", code=64)
    command("access", "grant", name, "pull,push:dev/**")
    command("access", "why", name, "push", "dev/web")
    command("group", "create", "few", "--member", name)
    command("robot", "create", "ci", "--person", name)

    key = cluster.call(1, "/api/v1/access/keys", "POST", {"name": "laptop"}, auth=(typed, PASSWORD)).json()
    for node, user in ((1, name), (2, typed), (3, typed)):
        cluster.push_image(node, "dev/web", "1", f"by {node}", auth=(user, key["password"]))
    assert cluster.call(1, "/v2/", auth=(PEOPLE[0], key["password"])).status == 401
    assert f"{name}@laptop" in command("audit", "list", "--actor", name)
    assert "j~c3bc~rgen" in command("audit", "list", "--actor", "j\u00fcrgen", code=64)
    command("key", "delete", key["name"])

    command("config", "export", "--to", tmp_path / "files")
    assert any(name in path.read_text() for path in (tmp_path / "files").rglob("*.yaml"))
    command("apply", "-f", tmp_path / "files")
    command("user", "unlink", name, "--directory", "corp")
    command("user", "delete", name)


def test_people_of_a_provider(cluster, command, tmp_path):
    signer = Key(tmp_path, "sso")
    with contextlib.closing(Issuer([signer])) as issuer:
        issuer.document = {name: f"{issuer.url}/{name}" for name in ("device_authorization_endpoint", "token_endpoint")}
        settings = {"url": issuer.url, "client_id": "caisson", "client_secret": "secret"}
        assert cluster.call(1, "/api/v1/issuers/sso", "PUT", settings).status == 200
        map_group(cluster, "team", "sso", "team", ["pull"], "lib/**")

        def sign_on(**claims):
            issuer.answers = {
                "/device_authorization_endpoint": (200, {"device_code": claims["sub"], "user_code": "u",
                                                         "verification_uri": "v"}),
                "/token_endpoint": (200, {"id_token": signer.token(issuer.claims(groups=["team"], **claims))})}
            begun = cluster.call(1, "/api/v1/access/device", "POST", {"source": "sso"}, auth=None).json()
            done = cluster.call(1, "/api/v1/access/device", "POST", {"device": begun["device"], "name": "x"}, auth=None)
            return done.json()["username"] if done.status == 201 else done.error()[1]

        assert sign_on(sub="1", preferred_username="M\u00fcller") == "m~c3bc~ller"
        assert sign_on(sub="2", preferred_username="M\u00f6ller") == "m~c3b6~ller"
        assert sign_on(sub="3", email="kim@one.example", email_verified=True) == "kim"
        assert sign_on(sub="4", email="kim@two.example", email_verified=True) == "kim@two.example"
        assert "belongs to another" in sign_on(sub="5", preferred_username="KIM")
    command("key", "delete", "kim@two.example@x")
    command("user", "delete", "kim@two.example")
    assert "kim@x" in command("key", "list")
    assert "only in case" in command("trust", "create", "Kim", "--issuer", "sso", "--claim", "sub=job", code=4)
