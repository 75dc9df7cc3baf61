"""Single sign-on of people with a real issuer: in a browser, from a terminal, and with refusals."""
import contextlib
import json
import urllib.parse

import pytest

import caisson
import issuer as issuers
import npm_tool
from accounts import login_records
from api import NODES
from caisson import request
from client_programs import Person
from sign_on import ACCESS, Place, log_in, read_until, start_login
from tokens import Issuer, Key


@pytest.fixture(name="cluster", scope="module")
def _cluster(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(extra="access_networks: [127.0.0.0/8]\n")) as cluster:
        yield cluster


@pytest.fixture(name="place", scope="module")
def _place(cluster):
    try:
        made = issuers.Issuer([cluster.url(1) + f"{ACCESS}/callback"])
    except npm_tool.CannotRun as why:
        pytest.skip(str(why))
    with made as issuer:
        yield Place(cluster, issuer)


@pytest.mark.long
def test_a_browser_logs_in_and_comes_back_to_another_node(place):
    address, cookie = place.start(1)
    back = place.issuer.login(address, "alice")
    done = place.back(2, back, cookie)
    assert done.status == 302 and done.headers["Location"] == "/", done
    session = place.session(done)
    for node in NODES:
        person = place.cluster.call(node, "/api/v1/session", headers=session, auth=None).json()
        assert (person["name"], person["groups"], person["has_password"]) == ("alice", ["sso-backend"], False)
    again = place.back(3, back, cookie)
    assert again.status == 400 and "log in again" in again.error()[1], "a code counts once"
    records = caisson.wait_until(lambda: login_records(place.cluster, "alice"), 30, "the login is recorded")
    assert (records[-1]["actor"], records[-1]["after"]) == ("alice", {"method": "sso"})


@pytest.mark.long
def test_a_trial_needs_no_person(place):
    place.check_trials()
    trial = place.cluster.call(1, "/api/v1/issuers/sso/test", "POST", {"callback": "https://other.example/"}).json()
    assert not trial["works"] and "redirect URIs" in trial["problem"], trial


@pytest.mark.long
def test_what_was_altered_makes_no_account(place):
    address, cookie = place.start()
    back = place.issuer.login(address, "bob")
    query = urllib.parse.urlsplit(back).query
    for old, new in (("state=", "state=x"), ("iss=http", "iss=https")):
        wrong = place.back(1, back.replace(old, new), cookie)
        assert wrong.status == 400, (old, wrong)
    assert "state=" in query and "iss=" in query
    _, other = place.start()  # The nonce and the verifier of another login.
    assert place.back(1, back, other).status == 400
    assert place.back(1, back, {}).status == 400
    last = "1" if cookie["Cookie"].endswith("0") else "0"
    assert place.back(1, back, {"Cookie": cookie["Cookie"][:-1] + last}).status == 400
    assert place.cluster.call(1, "/api/v1/users/bob").status == 404


@pytest.mark.long
def test_groups_from_claims(place):
    assert log_in(place, "dora", {"groups": "backend"}).status == 302, "one group as a text"
    assert log_in(place, "dirk", {"groups": ["/backend"]}).status == 302, "with its path"
    for claims, words in (({}, "no groups claim"), ({"groups": ["x"]}, "none of your groups"),
                          ({"groups": [f"g{i}" for i in range(100)]}, "Okta"),
                          ({"_claim_names": {"groups": "src1"}, "_claim_sources": {"src1": {}}}, "Entra")):
        refused = log_in(place, "eve", claims)
        assert refused.status == 403 and words in refused.error()[1], refused
    assert place.cluster.call(1, "/api/v1/users/eve").status == 404
    taken = log_in(place, "admin", {"groups": ["backend"]})
    assert taken.status == 403 and "belongs to another" in taken.error()[1], "nobody takes a local name over"
    assert '"caisson user link" and the options --issuer ' in taken.error()[1], taken


@contextlib.contextmanager
def known(cluster, name, issuer):
    """Adds an issuer to the cluster, and a group for its group `backend`."""
    settings = {"url": issuer.url, "client_id": "caisson", "client_secret": getattr(issuer, "secret", "secret")}
    assert cluster.call(1, f"/api/v1/issuers/{name}", "PUT", settings).status == 200
    group = {"bindings": [], "outside": [f"{name}:backend"]}
    assert cluster.call(1, f"/api/v1/groups/{name}-backend", "PUT", group).status in (200, 201)
    yield issuer
    for path in (f"groups/{name}-backend", f"issuers/{name}"):
        assert cluster.call(1, f"/api/v1/{path}", "DELETE").status == 204


def scopes(address):
    return urllib.parse.parse_qs(urllib.parse.urlsplit(address).query)["scope"][0].split()


@pytest.mark.long
def test_groups_from_the_userinfo_endpoint(place):
    callback = place.cluster.url(1) + f"{ACCESS}/callback"
    with issuers.Issuer([callback], thin=True) as issuer, known(place.cluster, "thin", issuer):
        issuer.people["tina"] = {"preferred_username": "tina", "groups": ["backend"]}
        issuer.save()
        address, cookie = place.start(source="thin")
        assert scopes(address) == ["openid", "profile", "email", "groups", "offline_access"]
        done = place.back(2, issuer.login(address, "tina"), cookie)
        assert done.status == 302 and done.headers["Location"] == "/", done
        person = place.cluster.call(3, "/api/v1/session", headers=place.session(done), auth=None).json()
        assert (person["name"], person["groups"]) == ("tina", ["thin-backend"])


def test_what_the_userinfo_endpoint_may_say(cluster, tmp_path):
    """Only data about the same person counts, and a missing answer removes nobody from groups."""
    signer = Key(tmp_path, "told")
    with contextlib.closing(Issuer([signer])) as issuer, known(cluster, "told", issuer):
        issuer.document = {name: f"{issuer.url}/{name}" for name in
                           ("device_authorization_endpoint", "token_endpoint", "userinfo_endpoint")}
        token = signer.token(issuer.claims(sub="7"))
        issuer.answers = {
            "/device_authorization_endpoint": (200, {"device_code": "d", "user_code": "u", "verification_uri": "v"}),
            "/token_endpoint": (200, {"id_token": token, "access_token": "a"})}
        begun = cluster.call(1, f"{ACCESS}/device", "POST", {"source": "told"}, auth=None).json()
        person = {"sub": "7", "preferred_username": "uma", "groups": ["backend"]}
        for status, body, wanted, words in (
                (200, {**person, "sub": "8"}, 403, "returned a different user"),
                (200, {"preferred_username": "uma"}, 403, "returned a different user"),
                (403, person, 403, "neither preferred_username"),
                (500, {}, 503, "userinfo endpoint responded with status 500"),
                (200, person, 201, None),
                (429, {}, 503, "userinfo endpoint responded with status 429"),
                (503, {}, 503, "userinfo endpoint")):
            issuer.answers["/userinfo_endpoint"] = (status, body)
            done = cluster.call(2, f"{ACCESS}/device", "POST", {"device": begun["device"], "name": "x"}, auth=None)
            assert done.status == wanted and (words is None or words in done.error()[1]), (status, body, done)
            if wanted == 201:
                key = (done.json()["username"], done.json()["password"])
        known_as = cluster.call(3, "/api/v1/session", auth=key).json()
        assert (known_as["name"], known_as["groups"]) == ("uma", ["told-backend"])


@pytest.mark.long
@pytest.mark.parametrize("way", ("browser", "device"))
def test_caisson_login(place, way, tmp_path):
    person = Person(tmp_path, None)
    if way == "browser":
        browser = tmp_path / "browser"
        browser.write_text('#!/bin/sh\necho "$@" >"$HOME/opened"\n')
        browser.chmod(0o755)
        process = start_login(place, person, "--name", way, BROWSER=f"/nowhere/browser:{browser} --new %s")
        address = read_until(process, r"open\n  (http\S+)\n")
        first = place.call(1, address.removeprefix(place.cluster.url(1)))
        cookie = {"Cookie": first.headers["Set-Cookie"].partition(";")[0]}
        back = place.back(3, place.issuer.login(first.headers["Location"], "alice"), cookie)
        assert back.status == 302 and back.headers["Location"].startswith("http://127.0.0.1:"), back
        assert request(back.headers["Location"]).status == 200
        caisson.wait_until((tmp_path / "opened").exists, 10, "a browser")
        caisson.wait_until(lambda: (tmp_path / "opened").read_text() == f"--new {address}\n", 10, "its address")
    else:
        process = start_login(place, person, "--name", way, "--device")
        place.issuer.login(read_until(process, r"Or open (http\S+)\n"), "alice")
    out, wrong = process.communicate(timeout=60)
    assert process.returncode == 0 and "as alice until" in out, (out, wrong)
    login = json.loads(person.helper("get", place.cluster.url(1)).stdout)
    key = (login["Username"], login["Secret"])
    assert [place.cluster.call(node, "/v2/sso/none/tags/list", auth=key).status for node in NODES] == [404] * 3
    assert [place.cluster.call(node, "/v2/other/none/tags/list", auth=key).status for node in NODES] == [403] * 3
