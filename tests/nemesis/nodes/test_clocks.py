"""The wall clock of one node jumps while it runs, the leader's or a follower's, by an hour and by a day,
both ways: nobody notices. No election, no write refused, no gate that opens early (a soak counts the
log's time, raft/log_clock.h), no time in the log that was never, no token that ends or lives on."""
import base64
import datetime
import json
import re
import time

import pytest

import caisson
import workload
from clocks import clock, faketime, skew_of, step

pytestmark = pytest.mark.long
LEADERS, FOLLOWERS = ("+1h", "-1h", "+1d", "-1d"), ("+1d", "-1d")
STAMP = re.compile(r'"(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)[.\d]*Z"')


def soaked(cluster, work):
    """A promotion that has to wait for half an hour; its path."""
    name = work.name + "clock"
    headers = {"Content-Type": "application/json"}
    document = {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "test", "repos": f"test/{name}/*", "write": "promotion-only", "from": "dev",
         "gates": [{"id": "soak", "type": "soak", "min": "30m"}]}]}
    answer = cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", json.dumps(document).encode(),
                          headers)
    assert answer.status == 200, answer
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    body = {"pipeline": name, "to": "test", "wait": 0,
            "items": [{"repo": f"dev/{name}/web", "tag": "1.0"}]}
    answer = cluster.call(1, "/api/v1/promotions", "POST", json.dumps(body).encode(), headers)
    detail = answer.json() if answer.status < 300 else answer.json()["errors"][0]["detail"]
    return f"/api/v1/promotions/{detail['id']}"


def check_tokens(cluster, given, at):
    """A token from before the jump, and one of each node since, count at every node, and end when they should."""
    for issuer in cluster.all():
        fresh = cluster.call(issuer, "/token?scope=repository:clock/app:pull").json()
        left = fresh["expires_in"]
        for node in cluster.all():
            for name, token in (("fresh", fresh["token"]), ("older", given)):
                answer = cluster.call(node, "/v2/clock/app/tags/list", auth=None,
                                      headers={"Authorization": "Bearer " + token})
                assert answer.status == 200, f"{at}: {name} token of {issuer} at {node}: {answer}"
        expires = json.loads(base64.urlsafe_b64decode(fresh["token"].split(".")[1] + "=="))["exp"]
        assert abs(expires - left - time.time()) < 60, f"{at}: a token of {issuer} ends at {expires}"


def check_proof(cluster, at):
    """Every node still answers for its copies: a question is open for some minutes of the log's time."""
    proof = cluster.call(1, "/api/v1/proofs", "POST", json.dumps(
        {"repository": "clock/app", "tag": "one"}).encode(), {"Content-Type": "application/json"})
    assert proof.status in (200, 201, 202), proof
    path = f"/api/v1/proofs/{proof.json()['id']}"
    caisson.wait_until(lambda: len(cluster.call(1, path).json()["statements"]) == 3, 20,
                       f"{at}: all nodes prove\n{cluster.logs()}")


def check_times(answer):
    now = datetime.datetime.now(datetime.timezone.utc).replace(tzinfo=None)
    times = [datetime.datetime.fromisoformat(one) for one in STAMP.findall(answer.body.decode())]
    assert times, answer
    for one in times:
        assert abs(one - now) < datetime.timedelta(minutes=40), (one, answer.body)


@pytest.mark.skipif(faketime() is None, reason="libfaketime (Debian's faketime) is not installed")
def test_clocks__a_jump_at_one_node_moves_nobody_else(nodes):
    # A machine that stands still for a moment makes no election; an hour by the clock would.
    cluster = nodes(extra="election_timeout_ms: 10000")
    work = workload.Workload(cluster)
    for node in cluster.all():
        step(cluster, node, "+0")
        cluster.restart(node, **clock(cluster.dir / f"clock-{node}"))
    cluster.wait_voters()
    assert all(work.round(1)), cluster.logs()
    promotion = soaked(cluster, work)
    cluster.push_image(1, "clock/app", "one", "clock")
    token = cluster.call(1, "/token?scope=repository:clock/app:pull").json()["token"]
    elections = cluster.elections()
    for number, shift in enumerate(LEADERS + FOLLOWERS):
        leader = cluster.leader()
        node = leader if number < len(LEADERS) else leader % 3 + 1
        other = node % 3 + 1
        step(cluster, node, shift)
        wanted = 3600 * (24 if "d" in shift else 1) * (-1 if "-" in shift else 1)
        caisson.wait_until(lambda n=node, o=other, w=wanted: abs(skew_of(cluster, n, o) - w) < 60,
                           20, f"node {node} is {shift} off")
        for writer in cluster.all():
            assert work.push_image(writer), f"{shift} at node {node}\n{cluster.logs()}"
        check_tokens(cluster, token, f"{shift} at node {node}")
        state = cluster.call(other, promotion)
        assert state.json()["state"] != "committed", f"{shift} at node {node} opened a gate: {state}"
        check_times(state)
        if shift == "+1d":
            check_proof(cluster, f"{shift} at node {node}")
        step(cluster, node, "+0")
        caisson.wait_until(lambda n=node, o=other: abs(skew_of(cluster, n, o)) < 60, 20, "right again")
        assert cluster.elections() == elections, f"{shift} at node {node}\n{cluster.logs()}"
    work.check()
    assert len(cluster.state_hashes()) == 1
