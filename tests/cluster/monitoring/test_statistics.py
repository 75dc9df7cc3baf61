"""Figures over time: what counts, and who sees them."""
import pytest

import caches
import caisson
import command
from api import put_json
from pipelines import PROMOTIONS, ask, new_approver, new_pipeline

PATH = "/api/v1/statistics"


def totals(cluster, query=""):
    """Asks every node, which also makes it report."""
    answers = [cluster.call(node, f"{PATH}?{query}").json() for node in range(1, cluster.nodes + 1)]
    assert all(len(values) == len(answers[0]["times"]) for values in answers[0]["series"].values())
    return {key: sum(filter(None, values)) for key, values in answers[0]["series"].items()}


def test_pushes_pulls_and_the_hits_of_a_remote(fresh_cluster, hub):
    cluster = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")
    cluster.push_image(1, "dev/web", "1.0", "a")
    cluster.push_image(1, "dev/web", "sha256-" + "0" * 64 + ".sig", "b")
    for method, tag in (("GET", "1.0"), ("GET", "1.0"), ("HEAD", "1.0"), ("GET", "none")):
        cluster.call(1, f"/v2/dev/web/manifests/{tag}", method)
    caisson.wait_until(lambda: totals(cluster)["pulls"] == 2, 30, "the report")
    (folder,) = cluster.call(1, "/api/v1/repositories?folder=/&order=pulled").json()["folders"]
    (listed,) = cluster.call(1, "/api/v1/repositories").json()["repositories"]
    assert folder["pulls"] == listed["pulls"] == 2 and folder["pulled"] == listed["pulled"] is not None
    assert totals(cluster, "step=hour")["pushes"] == 1 and totals(cluster)["stored_bytes"] > 2000
    assert len(command.run(cluster, "statistics", "show", "--since", "9999d", node=1).splitlines()) == 1 + 400

    remote = caches.Remote(cluster, hub)
    remote.digest("1.0")
    assert remote.blob(b"a layer").status == 200
    query = f"of=remote&name={remote.name}"
    caisson.wait_until(lambda: totals(cluster, query) == {"hits": 0, "misses": 1}, 30, "a miss")
    caisson.wait_until(lambda: remote.blob(b"a layer") and totals(cluster, query)["hits"] > 0, 30, "a hit")
    assert "MISSES" in command.run(cluster, "statistics", "show", "--remote", remote.name, node=1)
    assert cluster.call(1, f"{PATH}?{query}", auth=new_approver(cluster, "reader", "**")).status == 403


@pytest.mark.slow
def test_releases_and_rollbacks(cluster):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]},
                                  {"id": "soak", "type": "soak", "min": "1s"}])
    approver = new_approver(cluster, "ann" + name, f"prod/{name}/**")
    query = f"of=pipeline&name={name}"

    def approve(answer):
        path = f"{PROMOTIONS}/{answer.json()['id']}"
        put_json(cluster, 1, path + "/approvals", {"decision": "approve"}, "POST", auth=approver)
        assert cluster.call(1, path + "?wait=30").json()["state"] == "committed"

    digests = []
    for seed in "12":
        digests.append(cluster.push_image(1, f"dev/{name}/web", "latest", name + seed))
        assert ask(cluster, 1, name, "dev", "test", "latest").json()["state"] == "committed"
        approve(ask(cluster, 1, name, "test", "prod", "latest", wait=0))
    sums = totals(cluster, query)
    assert sums["releases"] == 2 and sums["rollbacks"] == 0 and sums["lead_seconds"] >= 1
    item = {"repo": f"prod/{name}/web", "digest": digests[0], "tags": ["latest"]}
    back = put_json(cluster, 1, PROMOTIONS, {"pipeline": name, "to": "prod", "kind": "rollback", "reason": "slow",
                                             "items": [item]}, "POST")
    assert back.status in (200, 201, 202), back
    approve(back)
    assert totals(cluster, query)["rollbacks"] == 1
    assert "LEAD TIME" in command.run(cluster, "statistics", "show", "--pipeline", name, node=1)


def test_questions_without_an_answer(cluster):
    for query, status in (("of=node", 400), ("step=week", 400), ("since=soon", 400), ("name=shop", 400),
                          ("of=pipeline", 400), ("of=pipeline&name=no-such", 404), ("of=remote&name=no-such", 404),
                          ("of=pipeline&name=" + "x" * 255, 404), ("of=pipeline&name=" + "x" * 600, 400)):
        assert cluster.call(1, f"{PATH}?{query}").status == status, query
    assert cluster.call(1, PATH, auth=None).status == 401


@pytest.mark.slow
def test_the_time_at_a_gate(cluster):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    cluster.push_image(1, f"dev/{name}/web", "1", name)
    ask(cluster, 1, name, "dev", "test", "1")
    path = f"{PROMOTIONS}/{ask(cluster, 1, name, 'test', 'prod', '1', wait=0).json()['id']}"

    def waits():
        new_approver(cluster, "ann" + name, f"prod/{name}/**")  # Makes the leader look at the promotion again.
        caisson.let_pass(0.5)
        totals(cluster)
        return cluster.call(1, f"{PATH}?of=pipeline&name={name}").json()["waits"]

    [wait] = caisson.wait_until(waits, 120, "the leader has counted a wait")
    assert (wait["stage"], wait["gate"]) == ("prod", "4eyes") and wait["seconds"] > 0
    assert "4eyes" in command.run(cluster, "statistics", "show", "--pipeline", name, node=1)
    assert put_json(cluster, 1, path + "/cancel", {}, "POST").status == 200
