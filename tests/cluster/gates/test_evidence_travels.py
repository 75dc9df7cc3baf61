"""Attachments of an image are never lost: if two stages have signatures under the same tag, these are merged, and
late attachments can follow the image."""
import json

import caisson
from api import put_json
from artifacts import attach
from caisson import wait_until
from command import admin_env
from pipelines import PROMOTIONS, ask, new_pipeline

LAYER = "application/vnd.dev.cosign.simplesigning.v1+json"


def signature(cluster, repository, payload, *names):
    """Returns a manifest of the tag scheme: its signatures are layers that differ only in their annotation."""
    config = b"{}"
    cluster.push_blob(1, repository, config)
    cluster.push_blob(2, repository, payload)
    return json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST,
        "config": {"mediaType": caisson.CONFIG, "digest": caisson.digest_of(config),
                   "size": len(config)},
        "layers": [{"mediaType": LAYER, "digest": caisson.digest_of(payload), "size": len(payload),
                    "annotations": {"dev.cosignproject.cosign/signature": name}}
                   for name in names]}).encode()


def signers(cluster, node, repository, tag):
    answer = cluster.call(node, f"/v2/{repository}/manifests/{tag}",
                          headers={"Accept": caisson.MANIFEST})
    return sorted(layer["annotations"]["dev.cosignproject.cosign/signature"]
                  for layer in answer.json()["layers"]) if answer.status == 200 else []


def test_signatures_of_both_stages_are_merged(cluster):
    name = new_pipeline(cluster)
    dev, test = f"dev/{name}/web", f"test/{name}/web"
    image = cluster.push_image(1, dev, "1.0", name)
    tag = image.replace(":", "-") + ".sig"
    payload = b"the same words, whoever signs them"
    put = cluster.put_manifest(1, dev, tag, signature(cluster, dev, payload, "ann"))
    assert put.status == 201, put
    assert ask(cluster, 2, name, "dev", "test", "1.0").status == 200
    assert signers(cluster, 3, test, tag) == ["ann"]
    # Somebody replaces the tag without the old signatures; test now has signatures that dev lacks.
    put = cluster.put_manifest(3, dev, tag, signature(cluster, dev, payload, "ben"))
    assert put.status == 201, put
    body = {"pipeline": name, "to": "test", "wait": 30, "items": [{"repo": dev, "tag": "1.0"}]}
    done = put_json(cluster, 3, PROMOTIONS, body, "POST")
    assert done.status == 200 and done.json()["state"] == "committed", done
    for repository in (dev, test):
        for node in (1, 2, 3):
            assert signers(cluster, node, repository, tag) == ["ann", "ben"], (repository, node)
    kinds = [entry["kind"] for entry in cluster.call(
        1, f"/api/v1/audit/entries?n=1000&pipeline={name}").json()["entries"]]
    assert kinds.count("attachment.merged") == 1, kinds


def test_what_comes_late_follows_when_it_is_asked_for(cluster, run):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    dev, test = f"dev/{name}/web", f"test/{name}/web"
    image = cluster.push_image(1, dev, "1.0", name)
    early = run("promote", f"{dev}:1.0", "--to", "test", "--evidence", env=admin_env(cluster, 2))
    assert early.returncode != 0 and "promote the image" in early.stderr, early.stderr
    assert ask(cluster, 2, name, "dev", "test", "1.0").status == 200
    late = attach(cluster, 3, dev, image, len(cluster.image(name)[2]))
    before = cluster.call(1, f"/v2/{test}/tags/list").json()
    done = run("promote", f"{dev}:1.0", "--to", "test", "--evidence", "--wait", "20s",
               env=admin_env(cluster, 1))
    assert done.returncode == 0, (done.stdout, done.stderr)
    for node in (1, 2, 3):
        wait_until(lambda node=node: [one["digest"] for one in cluster.call(
            node, f"/v2/{test}/referrers/{image}").json()["manifests"]] == [late], 10, "it")
    assert cluster.call(1, f"/v2/{test}/tags/list").json() == before

    def revision():
        return cluster.call(1, f"/api/v1/environments/test?pipeline={name}").json()["revision"]

    reached = revision()
    again = run("promote", f"{dev}:1.0", "--to", "test", "--evidence", env=admin_env(cluster, 2))
    assert again.returncode == 0 and "nothing to promote" in again.stdout, (again.stdout, again.stderr)
    assert revision() == reached
