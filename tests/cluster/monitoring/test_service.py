"""Tools for operators: the access log, the story of one request, limits for clients, and settings that change
without a restart."""
import base64
import json
import os
import signal

import pytest

import caisson
from accounts import new_user
from command import run
from metrics_format import parse_metrics

NODES = (1, 2, 3)


def lines_of(path, **wanted):
    """Returns the complete lines of an access log that have these values."""
    text = path.read_text() if path.exists() else ""
    lines = map(json.loads, text.rpartition("\n")[0].splitlines())
    return [line for line in lines if wanted.items() <= line.items()]


def wait_for_line(path, **wanted):
    return caisson.wait_until(lambda: lines_of(path, **wanted), 10, f"{wanted} in {path}")[0]


def hang_up(cluster, node):
    """Sends SIGHUP; returns the node's log from then on."""
    since = len(cluster.log(node))
    os.kill(cluster.pid(node), signal.SIGHUP)
    caisson.wait_until(lambda: "SIGHUP: " in cluster.log(node)[since:], 20, "the node reads its configuration")
    return cluster.log(node)[since:]


# --- the access log ---------------------------------------------------------------------------------------------------


@pytest.fixture
def logged(fresh_cluster, tmp_path):
    """Three nodes that append to one file: each line has the name of its node."""
    path = tmp_path / "access.log"
    return fresh_cluster(extra=f"access_log: {path}\n"), path


def test_the_access_log_says_who_did_what(logged):
    cluster, path = logged
    digest = cluster.push_image(1, "logged/app", "one", "logged")
    answer = cluster.call(2, "/v2/logged/app/manifests/one?secret=hidden",
                          headers={"X-Request-Id": "a-pull", "User-Agent": 'a "client"/1.0'})
    assert answer.status == 200
    line = wait_for_line(path, request="a-pull", kind="pull_manifest")
    assert line.items() >= {
        "node": "node-2", "address": "127.0.0.1", "user": "admin", "agent": 'a "client"/1.0', "method": "GET",
        "path": "/v2/logged/app/manifests/one", "digest": digest, "status": 200, "sent": len(answer.body)}.items()
    assert line["ts"].endswith("Z") and line["ms"] >= 0 and "cut" not in line and "peer" not in line
    push = wait_for_line(path, kind="push_manifest", node="node-1")
    assert push["received"] == len(cluster.image("logged")[2]) and push["status"] == 201
    cluster.push_blob(3, "logged/app", bytes(caisson.COPIED))
    blob = wait_for_line(path, kind="push_blob", method="PUT", node="node-3", user="admin")
    caisson.wait_until(lambda: any("peer" in part for part in lines_of(path, request=blob["request"])), 10,
                       "a node that got a copy has the id of the client's request")


def test_the_access_log_has_no_secrets(logged):
    cluster, path = logged
    secret = "correct-horse-7"
    assert cluster.call(1, "/v2/", auth=("nobody", secret)).status == 401
    assert cluster.call(1, "/v2/", auth=(secret, "x"), headers={"X-Request-Id": "typed-wrong"}).status == 401
    cluster.call(1, f"/api/v1/access/callback?code={secret}", auth=None)
    user = {"password": secret, "bindings": []}
    assert cluster.call(1, "/api/v1/users/ann", "PUT", user).status in (200, 201)
    assert cluster.call(1, "/v2/", auth=("ann", secret)).status == 200
    wait_for_line(path, request="typed-wrong", status=401)
    wait_for_line(path, user="ann", status=200)
    text = path.read_text()
    assert secret not in text and base64.b64encode(f"ann:{secret}".encode()).decode() not in text
    assert cluster.admin[1] not in text


def test_a_rotated_access_log_begins_anew(logged):
    cluster, path = logged
    cluster.call(1, "/v2/", headers={"X-Request-Id": "before"})
    wait_for_line(path, request="before")
    path.rename(path.with_suffix(".1"))
    for node in NODES:
        hang_up(cluster, node)
        cluster.call(node, "/v2/", headers={"X-Request-Id": f"after-{node}"})
        wait_for_line(path, request=f"after-{node}")
    assert not lines_of(path, request="before")
    assert lines_of(path.with_suffix(".1"), request="before")


# --- one request ------------------------------------------------------------------------------------------------------


def test_explain_says_what_each_node_did(cluster):
    blob = b"explained"
    start = cluster.call(1, "/v2/explained/app/blobs/uploads/", "POST", b"")
    end = cluster.call(2, start.headers["Location"] + f"?digest={caisson.digest_of(blob)}", "PUT", blob,
                       {"X-Request-Id": "explained-1"})
    assert end.status == 201

    def ask():
        answer = cluster.call(3, "/api/v1/access/explain?request=explained-1").json()
        nodes = {item["node"] for item in answer["handled"]}
        return answer if {"node-1", "node-2"} <= nodes else None
    answer = caisson.wait_until(ask, 10, "both nodes tell")
    assert answer["allowed"] and answer["because"] == "node-2 responded with 201", answer
    assert answer["user"] == "admin", answer
    asked, = (item for item in answer["handled"] if "peer" not in item)  # The others did parts of it.
    assert (asked["node"], asked["method"], asked["status"], asked["received"]) == ("node-2", "PUT", 201, len(blob))
    table = run(cluster, "request", "show", "explained-1")
    assert "node-1" in table and "node-2" in table and "201" in table


def test_explain_says_why_a_request_failed(cluster):
    wrong = cluster.call(2, "/v2/explained/app/manifests/one", "PUT", b"no manifest",
                         {"Content-Type": caisson.MANIFEST, "X-Request-Id": "explained-2"})
    assert wrong.status == 400
    assert wrong.error()[1][:60] in run(cluster, "request", "show", "explained-2")
    other = new_user(cluster, "explained", ["pull"], "explained/**")
    assert "no node has a record" in run(cluster, "request", "show", "explained-2", auth=other, code=1)
    # Another user with the same id sees only their own request.
    assert cluster.call(1, "/v2/", auth=other, headers={"X-Request-Id": "explained-2"}).status == 200
    answer = caisson.wait_until(
        lambda: cluster.call(1, "/api/v1/access/explain?request=explained-2", auth=other).json().get("handled"), 10,
        "their own")
    assert [item["path"] for item in answer] == ["/v2/"]


# --- limits -----------------------------------------------------------------------------------------------------------


def test_who_sends_too_much_waits_and_nobody_else(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="requests_per_user: 5\n")
    ann = new_user(cluster, "ann", ["pull"], "**")
    for _ in range(1000):
        answer = cluster.call(1, "/v2/", auth=ann)
        if answer.status != 200:
            break
    assert answer.status == 429 and answer.error()[0] == "TOOMANYREQUESTS", answer
    assert 1 <= int(answer.headers["Retry-After"]) <= 2
    assert cluster.call(1, "/v2/").status == 200  # As the administrator.
    assert cluster.call(1, "/readyz", auth=ann).status == 200
    caisson.let_pass(int(answer.headers["Retry-After"]))
    assert cluster.call(1, "/v2/", auth=ann).status == 200
    limited = parse_metrics(cluster.call(1, "/metrics").body.decode())["caisson_limited_requests_total"][1]
    assert {labels: value > 0 for _, labels, value in limited} == {'{by="user"}': True, '{by="network"}': False}


# --- changes without a restart ----------------------------------------------------------------------------------------


def test_a_node_reads_its_settings_again(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    path = cluster.dir / "node-1.yaml"
    before = path.read_text()
    assert "no setting has changed" in hang_up(cluster, 1)

    path.write_text(before + "log_level: debug\nrequests_per_user: 1\nscrub_rate: 30MiB\nuploads_per_user: 7\n")
    told = hang_up(cluster, 1)
    assert "new values are in use: log_level, requests_per_user, scrub_rate" in told, told
    caisson.wait_until(lambda: "restart this node to use the new values of: uploads_per_user" in cluster.log(1), 10,
                       "what needs a restart")
    since = len(cluster.log(1))
    assert 429 in {cluster.call(1, "/v2/").status for _ in range(100)}
    caisson.wait_until(lambda: '"level":"debug"' in cluster.log(1)[since:], 10, "debug lines")

    path.write_text(before + "log_level: loud\n")
    told = hang_up(cluster, 1)
    assert "all settings remain unchanged" in told and "log_level" in told, told
    assert 429 in {cluster.call(1, "/v2/").status for _ in range(100)}

    path.write_text(before + "access_log: /no/such/directory/log\n")
    told = hang_up(cluster, 1)
    assert "new values are in use: log_level, requests_per_user, scrub_rate" in told, told
    caisson.wait_until(lambda: "the access log's destination remains unchanged: access_log: /no/such" in cluster.log(1),
                       10, "what is wrong with it")

    path.write_text(before)
    hang_up(cluster, 1)
    assert {cluster.call(1, "/v2/").status for _ in range(100)} == {200}
