"""The receipts of a stage: who writes them, when they go, and that they reach other sites. The steps of
docs/use/admission.md have cosign and Kyverno verify them."""
import base64
import contextlib
import json

import pytest

import caisson
import command
from caches import Mirror
from caisson import wait_until
from pipelines import as_file, new_approver
from receipts import Shop, tag_of
from restores import Restored
from terminal import Terminal
from versions import wait_announced


def pending(cluster):
    return int(cluster.call(1, "/metrics").body.decode().split("\ncaisson_receipts_pending ")[1].split()[0])


@pytest.fixture(name="shop")
def _shop(cluster):
    shop = Shop(cluster)
    yield shop
    shop.run("pipeline", "delete", shop.name, "--yes")
    shop.wait_for([])


def test_each_platform_has_one_until_a_quarantine(cluster, shop):
    shop.promote()
    assert shop.tags() == shop.wanted
    wait_until(lambda: shop.tags(node=3) == shop.wanted, 60, "node 3 has them")
    envelopes = shop.envelopes(node=3)
    for digest, envelope in zip(shop.digests, envelopes):
        statement = json.loads(base64.b64decode(envelope["payload"]))
        assert statement["predicateType"] == f"urn:caisson:stage:v1:{shop.name}:test"
        assert statement["subject"] == [{"name": f"test/{shop.name}/web", "digest": {"sha256": digest[7:]}}]
        assert statement["predicate"]["image"] == shop.digests[0] and "admin" not in json.dumps(statement)
    assert f"receipts: {shop.receipts}" in shop.run("pipeline", "show", shop.name, "-o", "yaml")

    shop.run("image", "quarantine", shop.digests[1], "--reason", "a backdoor")
    assert shop.tags() == []
    shop.run("image", "unquarantine", shop.digests[1])
    shop.wait_for(shop.wanted)
    assert shop.envelopes() == envelopes

    layer = caisson.digest_of(cluster.image(shop.name + "arm64")[1])
    shop.run("image", "quarantine", layer, "--reason", "a backdoor")
    shop.wait_for([])
    shop.run("image", "unquarantine", layer)
    shop.wait_for(shop.wanted)


def test_the_quarantine_of_an_index_holds_its_platforms(cluster, shop):
    shop.promote()
    dev = f"dev/{shop.name}/web"
    index = cluster.call(1, f"/v2/{dev}/manifests/1.0", headers={"Accept": caisson.INDEX}).json()
    rebuilt = json.dumps({**index, "manifests": index["manifests"][:1]}).encode()
    assert cluster.put_manifest(1, dev, "1.1", rebuilt, caisson.INDEX).status == 201

    def statuses():
        return {cluster.call(1, f"/v2/{dev}/{path}", headers={"Accept": caisson.INDEX}).status
                for path in ("manifests/1.1", f"manifests/{shop.digests[1]}", f"manifests/{shop.digests[2]}")}

    mild = {"digest": shop.digests[0], "mode": "block-promotion", "reason": "a backdoor"}
    assert cluster.call(1, "/api/v1/quarantines", "POST", mild).status == 201
    assert "quarantined" in shop.run("promote", f"{dev}:1.1", "--dry-run", code=2)
    assert statuses() == {200}
    shop.run("image", "quarantine", shop.digests[0], "--reason", "a backdoor")
    assert statuses() == {403}
    assert f"unquarantine {shop.digests[0]}" in shop.run("image", "unquarantine", shop.digests[1], code=1)
    shop.run("image", "unquarantine", shop.digests[0])
    assert statuses() == {200}
    shop.run("promote", f"{dev}:1.1", "--dry-run")


@pytest.mark.parametrize("named, other, code", [
    ("index", "amd64", 2), ("amd64", "index", 2), ("arm64", "layer", 2), ("index", "layer", 2), ("amd64", "arm64", 0)])
def test_unquarantine_succeeds_only_if_the_image_is_free(cluster, shop, named, other, code):
    digests = dict(zip(("index", "amd64", "arm64"), shop.digests),
                   layer=caisson.digest_of(cluster.image(shop.name + "arm64")[1]))
    shop.run("image", "quarantine", digests[named], "--reason", "a backdoor")
    hold = shop.run("image", "quarantine", digests[other], "--reason", "another one", "-q").strip()
    for more, wanted in ((("--dry-run",), code), ((), code), ((), 1)):
        said = shop.run("image", "unquarantine", digests[named], *more, code=wanted)
        assert (hold in said or digests[other] in said) == (code == 2), said
    shop.run("promote", f"dev/{shop.name}/web@{digests[named]}", "--dry-run", code=code)
    shop.run("image", "unquarantine", digests[other])


@pytest.mark.parametrize("held", (0, 1), ids=("index", "platform"))
def test_a_quarantine_stops_the_same_config_and_layers_in_another_manifest(cluster, shop, held):
    shop.promote()
    dev = f"dev/{shop.name}/web"
    first, second = (cluster.call(1, f"/v2/{dev}/manifests/{digest}").json() for digest in shop.digests[1:3])
    for tag, changed in (("same", {"annotations": {"org.opencontainers.image.created": "2026-01-01T00:00:00Z"}}),
                         ("config", {"layers": first["layers"] + second["layers"]}),
                         ("layers", {"config": second["config"]})):
        assert cluster.put_manifest(1, dev, tag, json.dumps(first | changed).encode(), first["mediaType"]).status == 201
    shop.run("image", "quarantine", shop.digests[held], "--reason", "a backdoor")
    try:
        assert "same config and layers" in shop.run("promote", f"{dev}:same", "--dry-run", code=2)
        shop.run("promote", f"{dev}:config", "--dry-run")
        shop.run("promote", f"{dev}:layers", "--dry-run")
    finally:
        shop.run("image", "unquarantine", shop.digests[held])
    shop.run("promote", f"{dev}:same", "--dry-run")


def test_a_change_that_withdraws_them_warns_first(cluster, shop, tmp_path):
    shop.promote()
    path, file = f"/api/v1/pipelines/{shop.name}", tmp_path / "pipeline.json"
    warning = f"1 image of stage test in pipeline {shop.name} loses its receipts in {shop.receipts}"
    document = as_file(cluster.call(1, path).json())
    dev, test = document["stages"][:2]

    def write(**changed):
        stage = {key: value for key, value in {**test, **changed}.items() if value is not None}
        file.write_text(json.dumps({**document, "stages": [dev, stage]}))
        return file

    for changed in ({"name": "eu", "receipts": f"{shop.name}/eu"}, {"receipts": None}, {"receipts": f"{shop.name}/eu"},
                    {"repositories": f"other/{shop.name}/*"}):
        assert warning in shop.run("apply", "-f", write(**changed), "--dry-run"), changed
    assert warning not in shop.run("apply", "-f", write(), "--dry-run")
    assert warning in shop.run("pipeline", "delete", shop.name, "--dry-run")

    file.write_text(json.dumps(document).replace(shop.receipts, f"{shop.name}/eu"))
    assert warning in shop.run("apply", "-f", file, "--dry-run")
    with Terminal("apply", "-f", str(file), env=command.environment(cluster)) as terminal:
        terminal.expect("loses its receipts")
        terminal.expect("[y/N]")
        terminal.answer("n")
        terminal.wait(1)

    voter = new_approver(cluster, "ann" + shop.name, "none")
    assert cluster.call(1, path, "PUT", {**document, "changes": {"users": [voter[0]], "min": 1}}).status == 200
    for change in (("pipeline", "delete", shop.name), ("apply", "-f", write(receipts=None))):
        assert warning in shop.run(*change, "--dry-run")
        shop.run(*change, code=3)
    assert shop.tags() == shop.wanted
    assert shop.run("pipeline", "show", shop.name, "--pending", auth=voter).count(warning) == 2
    shop.run("pipeline", "reject", shop.name, "--all", auth=voter)
    assert cluster.call(1, path, "PUT", document).status == 202
    shop.run("pipeline", "approve", shop.name, auth=voter)


def test_only_the_cluster_writes_them(cluster, shop):
    for path, method, body in (
            ("imports", "POST", {"from": f"dev/{shop.name}/web", "repository": shop.receipts}),
            (f"remotes/{shop.name}", "PUT", {"upstream": "http://127.0.0.1:9"})):
        answer = cluster.call(2, f"/api/v1/{path}", method, body)
        assert answer.status in (400, 409) and "receipts of pipeline" in answer.error()[1], answer
    shop.promote()
    shop.wait_for(shop.wanted)
    for method, path in (("POST", "blobs/uploads/"), ("DELETE", f"manifests/{shop.wanted[0]}")):
        answer = cluster.call(2, f"/v2/{shop.receipts}/{path}", method)
        assert answer.status == 403 and "only the cluster can write" in answer.error()[1], answer
    assert "only the cluster" in shop.run("repository", "delete", shop.receipts, "--yes", code=2)
    assert "only the cluster" in shop.run("repository", "rename", shop.receipts, shop.name, "--yes", code=2)
    assert shop.tags() == shop.wanted


@pytest.mark.slow
def test_those_that_cannot_be_stored_are_told_of(cluster, shop):
    shop.run("quota", "create", shop.receipts, "--tags", "1")
    try:
        wait_until(lambda: "its receipts are not stored yet" in shop.promote("1s", code=3), 60, "the commit")
        assert pending(cluster) == 1
    finally:
        shop.run("quota", "delete", shop.receipts, "--yes")
    shop.wait_for(shop.wanted)
    assert pending(cluster) == 0


@pytest.mark.slow
def test_exports_backups_and_mirrors_carry_them(fresh_cluster, run, tmp_path):
    shop = Shop(fresh_cluster(nodes=1))
    second = fresh_cluster(nodes=1, extra=f"remote_networks: [127.0.0.1]\nremote_credentials: {tmp_path}\n")
    shop.promote()
    shop.wait_for(shop.wanted)
    envelopes = shop.envelopes()

    shop.run("image", "export", "test/**", f"{shop.name}/**", "--platform", "linux/amd64",
             "--to", tmp_path / "bundle.tar")
    (tmp_path / "key").write_text(shop.run("signing-key", "show"))
    done = run("image", "import", tmp_path / "bundle.tar", "--trust", tmp_path / "key",
               env=command.environment(second, node=1))
    assert done.returncode == 0 and shop.envelopes(second) == envelopes, done

    shop.run("backup", "create", tmp_path / "backup")
    with contextlib.closing(Restored(run, tmp_path / "backup", tmp_path / "restored")) as restored:
        restored.serve()
        restored.admin = shop.cluster.admin
        assert shop.envelopes(restored) == envelopes

    (tmp_path / "first").write_text(":".join(shop.cluster.admin))
    (tmp_path / "first").chmod(0o600)
    wait_announced(second)
    mirror = Mirror(second, follow=shop.cluster.url(1), credentials="first", repositories=[f"{shop.name}/**"],
                    tags={"newest": 1})
    wait_until(lambda: any(look["tags"] == 3 and look["complete"] for look in mirror.api("/status").json()["looks"]),
               60, "the mirror has them")
    command.run(second, "remote", "update", mirror.name, "--fresh", "1s", node=1)
    shop.cluster.kill(1)
    assert shop.envelopes(second, f"{mirror.name}/") == envelopes
    shop.cluster.start()
    shop.run("image", "quarantine", shop.digests[0], "--reason", "a backdoor")
    path = f"/v2/{mirror.name}/{shop.receipts}/manifests/{tag_of(shop.digests[0])}"
    wait_until(lambda: second.call(1, path).status == 404, 60, "the second site withdraws it, too")

    other = f"{shop.name}/attestations"
    digest = shop.cluster.push_image(1, other, shop.wanted[0], "by somebody else")
    path = f"/v2/{mirror.name}/{other}/manifests/{shop.wanted[0]}"
    assert second.call(1, path).status == 200
    wait_until(lambda: second.call(1, f"/api/v1/digests/{digest}").json().get("repositories"), 60, "it is cached")
    assert shop.cluster.call(1, f"/v2/{other}/manifests/{digest}", "DELETE").status == 202
    wait_until(lambda: "has had no tag" in second.call(1, path).headers.get("Warning", ""), 60, "keep.gone holds")
