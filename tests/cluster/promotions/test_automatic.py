"""Stages that receive new images automatically: through every node, once each, and despite the
death of the leader."""
import json

import pytest

from artifacts import attach
from caisson import INDEX, MANIFEST, digest_of, wait_until
from command import admin_env
from pipelines import ask, new_pipeline

API = "/api/v1"


def digest_at(cluster, node, repository, tag):
    answer = cluster.call(node, f"/v2/{repository}/manifests/{tag}", "HEAD")
    return answer.headers["Docker-Content-Digest"] if answer.status == 200 else None


def promotions(cluster, name, kind="automatic"):
    listed = cluster.call(1, f"{API}/promotions?pipeline={name}&n=1000").json()["promotions"]
    return [one for one in listed if one["kind"] == kind]


def push_index(cluster, node, repository, tag, seed):
    manifest = cluster.image(seed)[2]
    child = {"mediaType": MANIFEST, "size": len(manifest),
             "digest": cluster.push_image(node, repository, digest_of(manifest), seed)}
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [child]}).encode()
    assert cluster.put_manifest(node, repository, tag, index, INDEX).status == 201
    return digest_of(index)


def test_a_push_goes_as_far_as_it_may_and_its_signature_follows(cluster):
    name = new_pipeline(cluster, test={"auto": "newest"}, prod={"auto": "newest", "tags": {"version": "semver"}})
    image = cluster.push_image(2, f"dev/{name}/web", "1.0.0", name)
    other = cluster.push_image(3, f"dev/{name}/web", "latest", name + "other")
    wait_until(lambda: digest_at(cluster, 1, f"prod/{name}/web", "1.0.0") == image, 20, "1.0.0")
    wait_until(lambda: digest_at(cluster, 3, f"test/{name}/web", "latest") == other, 20, "latest")
    size = len(cluster.image(name)[2])
    signature = attach(cluster, 2, f"dev/{name}/web", image, size)

    def has_followed():
        answer = cluster.call(3, f"/v2/prod/{name}/web/referrers/{image}")
        return [one["digest"] for one in answer.json()["manifests"]] == [signature]

    wait_until(has_followed, 20, "the signature in prod")
    # latest is not a version, so prod never accepts it.
    assert cluster.call(1, f"/v2/prod/{name}/web/tags/list").json()["tags"] == ["1.0.0"]


@pytest.mark.long
def test_each_push_is_taken_once_when_the_leader_dies(cluster):
    name = new_pipeline(cluster, test={"auto": "newest"})
    pushed = {}
    for i in range(12):
        if i == 6:
            dead = cluster.leader()
            cluster.kill(dead)
        node = next(node for node in (1, 2, 3) if i < 6 or node != dead)
        pushed[f"1.{i}"] = cluster.push_image(node, f"dev/{name}/web", f"1.{i}", f"{name}{i}")
    cluster.start()
    for tag, digest in pushed.items():
        wait_until(lambda tag=tag, digest=digest:
                   digest_at(cluster, dead, f"test/{name}/web", tag) == digest, 30, tag)
    made = promotions(cluster, name)
    assert sorted(one["items"][0]["tags"][0]["name"] for one in made) == sorted(pushed), made
    assert {one["requester"] for one in made} == {"admin"}


@pytest.mark.slow
def test_what_was_taken_back_does_not_come_again(cluster, run):
    name = new_pipeline(cluster, test={"auto": "newest"})
    repository = f"test/{name}/web"
    good = push_index(cluster, 1, f"dev/{name}/web", "latest", name + "good")
    wait_until(lambda: digest_at(cluster, 1, repository, "latest") == good, 20, "the good one")
    bad = push_index(cluster, 1, f"dev/{name}/web", "latest", name + "bad")
    wait_until(lambda: digest_at(cluster, 1, repository, "latest") == bad, 20, "the bad one")
    back = run("rollback", "test", "--pipeline", name, "--to-revision", 1, "--wait", "20s",
               env=admin_env(cluster, 2))
    assert back.returncode == 0, (back.stdout, back.stderr)
    push_index(cluster, 3, f"dev/{name}/web", "latest", name + "worse")
    held = wait_until(lambda: [one for one in promotions(cluster, name)
                               if one["state"] == "blocked"], 20, "one that is held")[0]
    assert digest_at(cluster, 1, repository, "latest") == good
    advice = "automatic promotions to test are held after a rollback; to resume them, run"
    for words in (("stage", "unfreeze", "test", "--pipeline", name), ("hold", "list"), ("doctor",)):
        told = run(*words, env=admin_env(cluster, 1))
        assert advice in " ".join((told.stdout + told.stderr).split()), (words, told)
    fix = next(gate["fix"] for gate in held["gates"] if gate.get("code") == "AUTOMATIC_HELD")
    assert ask(cluster, 1, name, "dev", "test", "latest").status == 200  # A request by a person works.
    lifted = run(*fix.split("caisson ")[1].split(), env=admin_env(cluster, 3))
    assert lifted.returncode == 0, lifted.stderr
    newest = push_index(cluster, 1, f"dev/{name}/web", "latest", name + "newest")
    wait_until(lambda: digest_at(cluster, 1, repository, "latest") == newest, 20, "the newest")
