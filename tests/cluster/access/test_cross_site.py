"""Requests from pages of other web sites change nothing, whoever is logged in. The test sends the headers that
browsers set and that pages cannot change."""
import uuid

import pytest

import caisson
from openapi import UPLOAD, changing

EVIL = "https://evil.example"
CROSS = [{"Sec-Fetch-Site": "cross-site", "Origin": EVIL}, {"Sec-Fetch-Site": "same-site"},
         {"Origin": EVIL}, {"Origin": "null"}]


def is_cross_site(answer):
    return answer.status == 403 and answer.error()[0] == "CROSS_SITE"


def check_routes(cluster, headers=None, auth=None):
    routes = list(changing(cluster))
    assert len(routes) > 30, routes
    for i, (method, path) in enumerate(routes):
        answer = cluster.call(1 + i % cluster.nodes, path, method, b"{}", {**CROSS[i % len(CROSS)], **(headers or {})},
                              auth)
        assert is_cross_site(answer), (method, path, answer)


@pytest.mark.parametrize("login", ["admin", "wrong", None])
def test_no_route_takes_a_change_from_another_site(cluster, login):
    check_routes(cluster, auth={"admin": cluster.admin, "wrong": ("admin", "wrong"), None: None}[login])


def test_nor_with_a_session_or_a_token(cluster):
    name, password = cluster.admin
    begun = cluster.call(1, "/api/v1/session", "POST", {"name": name, "password": password}, auth=None)
    check_routes(cluster, {"Cookie": begun.headers["Set-Cookie"].partition(";")[0]})
    token = cluster.call(1, "/token?scope=registry:catalog:*").json()["token"]
    check_routes(cluster, {"Authorization": f"Bearer {token}"})


def test_nor_where_everybody_may_do_everything(fresh_cluster):
    check_routes(fresh_cluster(nodes=1, is_open=True))


def test_nothing_happened_and_the_message_says_why(cluster):
    path = "/api/v1/users/u" + uuid.uuid4().hex[:8]
    for headers in CROSS:
        answer = cluster.call(2, path, "PUT", {"password": "a long password"}, headers)
        assert is_cross_site(answer), answer
        name, value = next(iter(headers.items()))
        assert f"({name}: {value})" in answer.error()[1]
    assert cluster.call(2, path).status == 404
    # Reads are allowed, because the browser hides the answer from the page.
    assert cluster.call(2, "/api/v1/users", headers=CROSS[0]).status == 200


def test_a_header_that_is_no_text_is_refused_like_others(cluster):
    for path in (UPLOAD, "/token", "/nowhere"):
        answer = cluster.call(3, path, "POST", b"", {"Sec-Fetch-Site": "\xff"}, auth=None)
        assert is_cross_site(answer), (path, answer)


def test_own_pages_and_programs_may_change_what_their_user_may(cluster):
    host = cluster.url(1).removeprefix("http://")
    ours = [{}, {"Sec-Fetch-Site": "same-origin", "Origin": "https://registry.example"},
            {"Sec-Fetch-Site": "none"}, {"Origin": f"http://{host}"},
            {"Origin": "https://registry.example", "Host": "Registry.Example:443"},
            # A proxy that preserves the node's own address, and one that does not.
            {"Origin": f"http://{host}", "Host": "backend"}]
    for headers in ours:
        path = "/api/v1/users/u" + uuid.uuid4().hex[:8]
        user = {"password": "a long password"}
        assert cluster.call(1, path, "PUT", user, headers).status == 201, headers
        assert cluster.call(1, path, "DELETE", None, headers).status == 204, headers
        assert cluster.call(1, path, "PUT", user, headers, auth=None).status == 401, headers
    theirs = {"Origin": "https://registry.example", "Host": "backend",
              "X-Forwarded-Host": "registry.example"}
    answer = cluster.call(1, UPLOAD, "POST", b"", theirs)
    assert is_cross_site(answer) and "Host header" in answer.error()[1], answer


def test_a_token_does_not_help(cluster):
    scope = "/token?scope=repository:cross/site:pull,push"
    bearer = {"Authorization": "Bearer " + cluster.call(1, scope).json()["token"]}
    assert cluster.call(1, UPLOAD, "POST", b"", bearer, auth=None).status == 202
    for headers in CROSS:
        assert is_cross_site(cluster.call(1, UPLOAD, "POST", b"", {**bearer, **headers}, auth=None))


def test_a_push_through_a_page_of_the_registry_reaches_other_nodes(cluster):
    """The upload belongs to the first node, and its pieces reach the others."""
    data = uuid.uuid4().bytes
    start = cluster.call(1, UPLOAD, "POST", b"", {"Origin": cluster.url(1)})
    path = start.headers["Location"]
    path += ("&" if "?" in path else "?") + "digest=" + caisson.digest_of(data)
    assert is_cross_site(cluster.call(2, path, "PUT", data, {"Origin": cluster.url(1)}))
    assert cluster.call(2, path, "PUT", data, {"Origin": cluster.url(2)}).status == 201
