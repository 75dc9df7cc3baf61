"""Old history is cut, by the clock of a node that is set forward: what people see of it afterwards."""
import json
import re

import pytest

import caisson
import command
from clocks import clock, faketime, set_days

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(faketime() is None, reason="libfaketime (Debian's faketime) is not installed")]
TRAIL = "/api/v1/audit/entries"
PIPELINE = {"pipeline": "shop", "stages": [
    {"name": "dev", "repos": "dev/*", "write": "open"},
    {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev", "tags": {"keepRevisions": 1}}]}


def release(cluster, number):
    """Returns the digest and the id of the promotion."""
    digest = cluster.push_image(1, "dev/web", "stable", number)
    answer = cluster.call(1, "/api/v1/promotions", "POST", {
        "pipeline": "shop", "to": "prod", "wait": 60, "items": [{"repo": "dev/web", "tag": "stable"}]})
    assert answer.status == 200, answer
    return digest, answer.json()["id"]


def are_collected(cluster, releases):
    cluster.end_undo()
    return all(cluster.call(1, f"/api/v1/gc/why/{digest}").status == 404 for digest, _ in releases)


def test_what_was_cut_is_said_and_the_rest_works(nodes, tmp_path):
    path = tmp_path / "clock"
    set_days(path, 0)
    cluster = nodes(1, extra="collect_interval_ms: 25", environment=clock(path))

    def says(*arguments, code=0):
        return command.run(cluster, *arguments, code=code, node=1)

    def recent():
        return [entry["number"] for entry in cluster.call(1, f"{TRAIL}?since=30d").json()["entries"]]

    assert cluster.call(1, "/api/v1/pipelines/shop", "PUT", PIPELINE).status == 200
    releases = [release(cluster, number) for number in range(1, 7)]
    says("gc", "update", "--lease", "1s", "--force")
    says("gc", "update", "--untagged", "1s", "--force")
    caisson.wait_until(lambda: are_collected(cluster, releases[:4]), 120, "the old images are collected")
    receipt = says("promotion", "receipt", releases[4][1])

    # A clock that jumps cuts nothing for a day.
    says("retention", "run")  # It ends once the node watches its clock.
    set_days(path, 40)
    caisson.wait_until(lambda: 1 not in recent(), 60, "the clock is ahead")
    says("gc", "update", "--audit", "30d", "--tag-history", "30d", "--promotions", "30d")
    copy = cluster.call(1, f"{TRAIL}?n={recent()[0] - 1}").json()["entries"]  # Collection adds entries at any time.
    caisson.let_pass(2)
    assert "cut" not in cluster.call(1, TRAIL).json()
    assert cluster.stop(1) == 0, cluster.logs()
    set_days(path, 42)
    cluster.launch(1)
    cluster.wait_answering(1)
    caisson.wait_until(lambda: cluster.call(1, f"/api/v1/promotions/{releases[2][1]}").status == 404, 60,
                       "the old promotions are cut")

    trail = cluster.call(1, TRAIL).json()
    assert trail["cut"] == {key: copy[-1][key] for key in ("number", "time", "digest")}
    assert trail["entries"][0]["previous"] == copy[-1]["digest"]
    assert cluster.call(1, f"{TRAIL}?after={copy[-1]['number']}").json()["entries"] == trail["entries"]
    missed = cluster.call(1, f"{TRAIL}?after=1")
    assert missed.status == 404 and b"were deleted from the audit trail" in missed.body, missed
    assert "were removed from the audit trail" in says("audit", "list")
    assert "were removed from the audit trail" in says("audit", "list", "--since", "2020-01-01T00:00:00Z", code=1)
    assert "cut" not in cluster.call(1, f"{TRAIL}?since=30d").json()

    prod = ("prod", "--pipeline", "shop")
    revisions = json.loads(says("stage", "history", *prod, "-o", "json"))["revisions"]
    assert [row["revision"] for row in revisions] == [6, 5, 4]
    assert "have been removed from the history" in says("stage", "history", *prod)
    assert "have been removed from the history" in says("tag", "history", "prod/web:stable")
    assert "revisions 1 to 3, removed from the history" in says("stage", "report", *prod, "--since", "60d", code=2)
    assert "complete, 0 releases" in says("stage", "report", *prod, "--since", "30d")
    for view in ("show", "lockfile"):
        assert "was removed from the history" in says("stage", view, *prod, "--revision", "2", code=1)
        assert "no longer known" in says("stage", view, *prod, "--revision", "4", code=1)
    assert releases[4][0] in says("stage", "lockfile", *prod, "--revision", "5")
    assert says("promotion", "receipt", releases[4][1]) == receipt
    assert "cannot be rolled back" in says("rollback", *prod, "--to-revision", "4", "--reason", "bad", code=1)
    says("rollback", *prod, "--to-revision", "5", "--reason", "bad")
    assert releases[4][0] in says("stage", "lockfile", *prod)

    guarded = {**PIPELINE, "changes": {"users": ["admin", "ann"], "min": 2}}
    assert cluster.call(1, "/api/v1/users/ann", "PUT", {"password": "a long password of ann"}).status == 201
    assert cluster.call(1, "/api/v1/pipelines/shop", "PUT", guarded).status == 200
    says("gc", "update", "--audit", "forever")
    says("gc", "update", "--audit", "90d", code=3)
    assert "90d" in says("pipeline", "show", "shop", "--pending") and "audit trail: forever" in says("gc", "show")
    command.run(cluster, "pipeline", "approve", "shop", auth=("ann", "a long password of ann"), node=1)
    assert cluster.call(1, f"{TRAIL}?object=history%20audit").json()["entries"][-1]["after"] == {
        "milliseconds": 90 * 86400 * 1000}


def test_all_members_cut_alike_also_one_that_was_away(nodes, tmp_path):
    path = tmp_path / "clock"
    set_days(path, 0)
    cluster = nodes(extra="collect_interval_ms: 25", environment=clock(path))

    def records(node):
        text = cluster.call(node, "/metrics").body.decode()
        assert "\ncaisson_raft_states_differ 0\n" in text
        return {part: int(n) for part, n in re.findall(r'^caisson_history_records{part="(\w+)"} (\d+)', text, re.M)}

    def start(*members):
        for node in members:
            cluster.launch(node)
        for node in members:
            cluster.wait_answering(node)

    assert cluster.call(1, "/api/v1/pipelines/shop", "PUT", PIPELINE).status == 200
    releases = [release(cluster, number) for number in range(1, 6)]
    command.run(cluster, "gc", "update", "--lease", "1s", "--force", node=1)
    command.run(cluster, "gc", "update", "--untagged", "1s", "--force", node=1)
    caisson.wait_until(lambda: are_collected(cluster, releases[:3]), 120, "the old images are collected")
    before = records(1)

    for node in (1, 2, 3):
        assert cluster.stop(node) == 0, cluster.logs()
    set_days(path, 40)
    start(1, 2)
    cluster.wait_ready((1, 2))  # The command asks the leader for the present settings.
    command.run(cluster, "gc", "update", "--audit", "30d", "--tag-history", "30d", "--promotions", "30d", node=1)
    for node in (1, 2):
        assert cluster.stop(node) == 0, cluster.logs()
    set_days(path, 42)  # The first jump counts only after a day.
    start(1, 2)
    caisson.wait_until(lambda: all(records(1)[part] < before[part] for part in ("audit", "tag_history", "promotions")),
                       120, "every part is cut")

    start(3)
    caisson.wait_until(lambda: records(1) == records(2) == records(3), 60, "all have the same records")
    for node in (1, 2, 3):
        assert cluster.call(node, f"/api/v1/promotions/{releases[0][1]}").status == 404
        assert cluster.call(node, TRAIL).json()["cut"] == cluster.call(1, TRAIL).json()["cut"]
        locked = command.run(cluster, "stage", "lockfile", "prod", "--pipeline", "shop", "--revision", "4", node=node)
        assert releases[3][0] in locked
