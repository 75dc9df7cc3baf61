"""The leader dies at each moment of a promotion, from its making to its answer, and the client asks
again with the same key: one promotion, one revision, one record of each kind, one receipt. Then a node
that starts from nothing knows all of it."""
import contextlib
import json
import os

import pytest

import caisson
import harness
from pipelines import put_pipeline, two_stages

API = "/api/v1"
MOMENTS = ("promotion.before_create", "promotion.after_create", "promoter.before_propose",
           "promotion.before_save", "promotion.after_save", "promotion.before_answer",
           "promotion.after_answer") * int(os.environ.get("CAISSON_PROMOTION_ROUNDS", "1"))
# So that a node that comes back from nothing is sent a snapshot.
SMALL = "snapshot_threshold: 60\nsnapshot_trailing: 16"

pytestmark = pytest.mark.long


def post(cluster, node, path, body, **headers):
    return cluster.call(node, API + path, "POST", json.dumps(body).encode(),
                        {"Content-Type": "application/json", **headers}, timeout=15)


def promote(cluster, name, tag, first):
    """Ask until it is committed, first of all the node that is about to die; the document."""
    body = {"pipeline": name, "to": "test", "wait": 10, "items": [{"repo": f"dev/{name}/web",
                                                                  "tag": tag}]}
    nodes = [first] + [node for node in cluster.all() if node != first]

    def committed():
        for node in nodes:
            with contextlib.suppress(OSError):
                answer = post(cluster, node, "/promotions", body, **{"Idempotency-Key": tag})
                if answer.status == 200 and answer.json()["state"] == "committed":
                    return answer.json()
        return None

    return caisson.wait_until(committed, 60, f"{tag} committed\n{cluster.logs()}")


def everything(cluster, node, name):
    """What a node knows of the pipeline's past."""
    audit = cluster.call(node, f"{API}/audit/entries?n=1000&pipeline={name}").json()["entries"]
    history = cluster.call(node, f"{API}/environments/test/history?pipeline={name}").json()
    now = cluster.call(node, f"{API}/environments/test?pipeline={name}").json()["repositories"]
    return audit, history["revisions"], now


def test_the_leader_dies_at_every_moment_of_a_promotion(nodes):
    cluster = nodes(binary=harness.DEBUG, extra=SMALL)
    name = "kills"
    put_pipeline(cluster, two_stages(name, [{"id": "soak", "type": "soak", "min": "1s"}], receipts=f"receipts/{name}"))
    made = {}
    for number, moment in enumerate(MOMENTS, 1):
        tag = f"v{number}"
        cluster.push_image(1, f"dev/{name}/web", tag, tag)
        leader = cluster.leader()
        cluster.arm(leader, f"{moment} kill")
        made[tag] = promote(cluster, name, tag, leader)
        assert cluster.wait_exit(leader) == -9, f"{moment} was not reached\n{cluster.logs()}"
        assert made[tag]["revision"] == number, (moment, made[tag])
        cluster.arm(leader)
        cluster.launch(leader)
        cluster.wait_answering(leader)
        cluster.wait_voters()
    before = everything(cluster, 1, name)
    for tag, promotion in made.items():
        kinds = [one["kind"] for one in before[0] if one["promotion"] == promotion["id"]]
        assert kinds.count("promotion.requested") == kinds.count("promotion.committed") == 1, tag
        receipt = cluster.call(2, f"{API}/promotions/{promotion['id']}/receipt")
        assert receipt.status == 200, receipt
    assert len(before[1]) == len(MOMENTS)
    wanted = sorted(one["items"][0]["digest"].replace(":", "-") + ".att" for one in made.values())
    caisson.wait_until(lambda: cluster.call(2, f"/v2/receipts/{name}/tags/list").json().get("tags") == wanted, 60,
                       "each image has the receipt of its stage")

    # The numbers of what was refused meanwhile, keys, tags: all of it comes with a snapshot.
    fresh = next(node for node in cluster.all() if node != cluster.leader())
    cluster.kill(fresh)
    cluster.wipe(fresh)
    for i in range(80):
        cluster.push_blob(cluster.leader(), f"dev/{name}/web", f"{i}".encode())
    cluster.launch(fresh)
    cluster.wait_answering(fresh)
    cluster.wait_voters()
    assert len(cluster.state_hashes()) == 1
    assert everything(cluster, fresh, name) == before
    again = promote(cluster, name, "v1", fresh)
    assert again["id"] == made["v1"]["id"]
    assert everything(cluster, fresh, name) == before
