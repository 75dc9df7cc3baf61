"""Sessions of the web page: a cookie that every node accepts, until the session ends, or its user or password
does."""
import re

import pytest

from accounts import SESSION, begin_session, new_key, new_user
from api import NODES
from caisson import request

TLS = {"X-Forwarded-Proto": "https"}


def who(cluster, cookie, node=1):
    return cluster.call(node, SESSION, headers=cookie, auth=None)


def statuses(cluster, cookie):
    return [who(cluster, cookie, node).status for node in NODES]


@pytest.fixture(name="ann")
def _ann(cluster):
    return new_user(cluster, "session-ann", ["pull", "push"], "session/**")


def test_a_session_is_a_login_at_every_node(cluster, ann):
    cookie, answer = begin_session(cluster, ann)
    said = answer.headers["Set-Cookie"]
    assert re.fullmatch(r"caisson=[\w+/=]+; Path=/; Max-Age=43\d\d\d; HttpOnly; SameSite=Strict", said), said
    assert ann[1] not in said and answer.headers["Cache-Control"] == "no-store"
    for node in NODES:
        person = who(cluster, cookie, node).json()
        assert (person["name"], person["person"], person["groups"], person["administrator"]) == \
            ("session-ann", "session-ann", [], False) and person["expires"] > "2026" and person["has_password"]
        assert person == answer.json()
        assert cluster.call(node, "/v2/session/a/blobs/uploads/", "POST", headers=cookie, auth=None).status == 202
        refused = cluster.call(node, "/api/v1/users", headers=cookie, auth=None)
        assert refused.status == 403, refused
        evil = {**cookie, "Sec-Fetch-Site": "cross-site"}
        assert cluster.call(node, SESSION, "DELETE", headers=evil, auth=None).status == 403
    other, _ = begin_session(cluster, ann, 2)
    assert cluster.call(2, SESSION, "DELETE", headers=cookie, auth=None).status == 204
    assert statuses(cluster, cookie) == [401] * 3 and statuses(cluster, other) == [200] * 3


def test_a_browser_whose_sign_on_failed_comes_back_to_the_page(cluster):
    browser = {"Accept": "text/html,*/*;q=0.8"}
    sources = "/api/v1/access/sources"
    for path, words in (("start?source=nobody", "users cannot log in at 'nobody'"),
                        ("callback?state=x", "began in another browser")):
        program = cluster.call(1, f"/api/v1/access/{path}", auth=None)
        assert program.status >= 400 and words in program.error()[1], program
        back = cluster.call(1, f"/api/v1/access/{path}", headers=browser, auth=None)
        assert (back.status, back.headers["Location"]) == (302, "/#refused"), back
        assert "nobody" not in back.headers["Set-Cookie"]
        cookie = {"Cookie": back.headers["Set-Cookie"].partition(";")[0]}
        told = cluster.call(2, sources, headers=cookie, auth=None)
        assert words in told.json()["refused"] and "Max-Age=0" in told.headers["Set-Cookie"]
    assert cluster.call(1, sources, auth=None).json()["refused"] is None


def test_it_ends_with_password_and_account(cluster, ann):
    cookie, _ = begin_session(cluster, ann)
    assert cluster.call(1, "/api/v1/users/session-ann", "PUT", {"bindings": []}).status == 200
    assert statuses(cluster, cookie) == [200] * 3, "other rights are no reason to log in again"
    assert cluster.call(1, "/api/v1/users/session-ann", "PUT", {"password": "something else"}).status == 200
    assert statuses(cluster, cookie) == [401] * 3
    cookie, _ = begin_session(cluster, (ann[0], "something else"))
    assert cluster.call(1, "/api/v1/users/session-ann", "DELETE").status == 204
    assert statuses(cluster, cookie) == [401] * 3
    new_user(cluster, *ann[:1], ["pull"], "session/**")
    assert statuses(cluster, cookie) == [401] * 3, "a new user of that name is somebody else"


def test_browsers_do_not_ask_for_a_password_themselves(cluster, ann):
    cookie, _ = begin_session(cluster, ann)
    broken = {"Cookie": cookie["Cookie"][:-6] + "AAAAA="}
    for headers in (broken, {}, {"Sec-Fetch-Mode": "cors"}):
        answer = who(cluster, headers)
        assert answer.status == 401 and "Basic" not in answer.headers["WWW-Authenticate"], answer
    assert "Max-Age=0" in who(cluster, broken).headers["Set-Cookie"]
    assert "Basic" in cluster.call(1, "/api/v1/users", auth=None).headers["WWW-Authenticate"]
    wrong = cluster.call(1, SESSION, "POST", {"name": ann[0], "password": "wrong"}, auth=None)
    assert wrong.status == 401 and "Basic" not in wrong.headers["WWW-Authenticate"]


def test_where_a_cookie_may_be_set(cluster, ann):
    cookie, answer = begin_session(cluster, ann, **TLS, Host="registry.example")
    assert cookie["Cookie"].startswith("__Host-caisson=") and answer.headers["Set-Cookie"].endswith("; Secure")
    assert who(cluster, {**cookie, **TLS}).status == 200
    assert who(cluster, cookie).status == 401, "over plain HTTP, the name has no prefix"
    plain = request(cluster.url(1) + SESSION, "POST", {"name": ann[0], "password": ann[1]},
                    {"Host": "registry.example"}, None)
    assert plain.status == 403 and "HTTPS" in plain.error()[1] and "Set-Cookie" not in plain.headers
    key = new_key(cluster, ann, "session")
    refused = cluster.call(1, SESSION, "POST", {"name": ann[0], "password": key["password"]}, auth=None)
    assert refused.status == 403 and "password" in refused.error()[1]
