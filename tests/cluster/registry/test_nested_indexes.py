"""Every feature works on indexes that are nested up to the limit. Deeper ones of an earlier level stay readable."""
import json
import re

import pytest

import caisson
import command
import versions
from artifacts import push_artifact
from caches import Mirror
from restores import _restored  # noqa: F401 (a fixture)
from scan_worker import ScanWorker
from upstream import Upstream
from versions import _released  # noqa: F401 (a fixture)

LIMIT = 8
REFUSAL = f"the limit is {LIMIT} levels"
EXTRA = "collect_interval_ms: 25\nremote_networks: [127.0.0.1]\n"
WEB = "dev/web"


def cli(cluster, *arguments, code=0):
    return command.run(cluster, *map(str, arguments), code=code, node=1)


def index_of(child):
    entry = {"mediaType": json.loads(child)["mediaType"], "digest": caisson.digest_of(child), "size": len(child)}
    return json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [entry]}).encode()


class Nested:
    """An image under this many levels of indexes, pushed as dev/web:1."""

    def __init__(self, cluster, levels):
        self.cluster = cluster
        *self.blobs, manifest = cluster.image("nested")
        self.manifests = [manifest]
        self.image = cluster.push_image(1, WEB, caisson.digest_of(manifest), "nested")
        for level in range(1, levels + 1):
            manifest = index_of(manifest)
            self.manifests.append(manifest)
            reference = "1" if level == levels else caisson.digest_of(manifest)
            caisson.expect(cluster.put_manifest(1, WEB, reference, manifest, caisson.INDEX), 201)

    def check_pull(self, repository=WEB, cluster=None):
        cluster = cluster or self.cluster
        assert cluster.call(1, f"/v2/{repository}/manifests/1").body == self.manifests[-1]
        for kind, contents in (("manifests", self.manifests), ("blobs", self.blobs)):
            for content in contents:
                assert cluster.call(1, f"/v2/{repository}/{kind}/{caisson.digest_of(content)}").body == content


@pytest.fixture(name="node")
def _node(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra=EXTRA)
    versions.wait_announced(cluster)
    return cluster


@pytest.fixture(name="too_deep", params=(LIMIT + 1, 20))
def _too_deep(fresh_cluster, request, released):
    """An image that was pushed at level 7, in a cluster that has been upgraded since."""
    with versions.binary(released):
        cluster = fresh_cluster(nodes=1, extra=EXTRA)
    nested = Nested(cluster, request.param)
    versions.run_version(cluster, 1, caisson.BINARY)
    return nested


def put_pipeline(cluster, worker):
    caisson.expect(cluster.call(1, "/api/v1/pipelines/shop", "PUT", {
        "keys": {"registry": {"scanner": worker.name}}, "stages": [
            {"name": "dev", "repos": "dev/*", "write": "open"},
            {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}]}]}), 200)


def export_and_import(cluster, folder, code=0):
    (folder / "key").write_text(cli(cluster, "signing-key", "show"))
    cli(cluster, "image", "export", f"{WEB}:1", "--to", folder / "web.tar")
    return cli(cluster, "image", "import", folder / "web.tar", "--trust", folder / "key", "--into", "copy", code=code)


def test_an_image_at_the_limit_is_scanned_and_promoted(node):
    nested, worker = Nested(node, LIMIT), ScanWorker(node, "dev/*")
    put_pipeline(node, worker)
    assert "has no worker" in cli(node, "scan", "run", f"{WEB}:1", "--wait", "0", code=3)
    cli(node, "promote", f"{WEB}:1", "--to", "prod", "--wait", "1s", code=3)
    worker.do(worker.job_for(nested.image))
    caisson.wait_until(lambda: node.call(1, "/v2/prod/web/manifests/1").status == 200, 30, "it is promoted")
    nested.check_pull("prod/web")


def test_an_image_at_the_limit_is_restored_and_copied(node, tmp_path):
    nested = Nested(node, LIMIT)
    cli(node, "repository", "delete", WEB, "--yes")
    cli(node, "tag", "restore", f"{WEB}:1", "--yes")
    nested.check_pull()
    assert node.call(1, f"/v2/{WEB}/manifests/1?stored=true", "HEAD").status == 200
    export_and_import(node, tmp_path)
    nested.check_pull(f"copy/{WEB}")
    cli(node, "backup", "create", tmp_path / "backup")
    for options in (["--dry-run"], []):
        cli(node, "image", "import", "--from-backup", tmp_path / "backup", "--repositories", WEB, "--into", "again",
            *options)
    nested.check_pull(f"again/{WEB}")


def test_lost_content_at_the_limit_is_repaired_from_a_backup(node, restored, tmp_path):
    nested = Nested(node, LIMIT)
    for name in ("whole", "damaged"):
        cli(node, "backup", "create", tmp_path / name)
    for content in (nested.blobs[1], nested.manifests[0], nested.manifests[4]):
        next((tmp_path / "damaged").rglob("*" + caisson.digest_of(content)[-60:])).unlink()
    new = restored(tmp_path / "damaged", tmp_path / "data")
    new.serve()
    new.admin = node.admin
    repair = ("image", "import", "--from-backup", tmp_path / "whole", "--repositories", WEB, "--server", new.urls[0])
    assert "would have it again: 3 blobs" in cli(node, *repair, "--dry-run")
    assert "has it again: 3 blobs" in cli(node, *repair)
    nested.check_pull(cluster=new)


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-7"], indirect=True)
def test_a_deeper_image_survives_collection_and_a_backup(too_deep, restored, tmp_path):
    cluster = too_deep.cluster
    garbage = cluster.push_image(1, WEB, caisson.digest_of(cluster.image("garbage")[2]), "garbage")
    for setting in ("lease", "untagged"):
        caisson.expect(cluster.call(1, "/api/v1/gc/settings", "PUT", {setting: "1s", "force": True}), 200)
    caisson.wait_until(lambda: cluster.end_undo() and cluster.call(1, f"/api/v1/blobs/{garbage}").status == 404, 30,
                       "a collection has run")
    too_deep.check_pull()
    caisson.expect(cluster.put_manifest(1, WEB, "2", too_deep.manifests[-1], caisson.INDEX), 201)
    cli(cluster, "backup", "create", tmp_path / "backup")
    new = restored(tmp_path / "backup", tmp_path / "data")
    assert new.done.returncode == 0, new.done
    new.serve()
    new.admin = cluster.admin
    too_deep.check_pull(cluster=new)


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-7"], indirect=True)
def test_refusals_of_a_deeper_image_name_the_limit(too_deep, tmp_path):
    cluster = too_deep.cluster
    put_pipeline(cluster, ScanWorker(cluster, "dev/*"))
    assert cluster.call(1, f"/v2/{WEB}/manifests/1?stored=true", "HEAD").status == 206
    assert REFUSAL in cli(cluster, "scan", "run", f"{WEB}:1", code=1)
    assert REFUSAL in cli(cluster, "promote", f"{WEB}:1", "--to", "prod", code=1)
    assert REFUSAL in export_and_import(cluster, tmp_path, code=1)
    verified = cli(cluster, "image", "verify", f"{WEB}:1", code=1)
    assert REFUSAL in verified and "would move" not in verified
    assert re.search(r"Size: +unknown", cli(cluster, "image", "show", f"{WEB}:1"))


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-7"], indirect=True)
def test_the_deletion_of_a_deeper_image_is_undone(too_deep):
    for kind, name in (("image", f"{WEB}:1"), ("repository", WEB)):
        said = cli(too_deep.cluster, kind, "delete", name, "--yes")
        cli(too_deep.cluster, *re.search(r"caisson (tag restore .*)", said)[1].split())
        too_deep.check_pull()


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-7"], indirect=True)
def test_a_dry_run_predicts_the_refusal_of_a_deeper_image(too_deep, tmp_path):
    cluster = too_deep.cluster
    cli(cluster, "backup", "create", tmp_path / "backup")
    restore = ("image", "import", "--from-backup", tmp_path / "backup", "--repositories", WEB)
    assert REFUSAL in cli(cluster, *restore, "--into", "again", "--dry-run", code=1)
    assert REFUSAL in cli(cluster, *restore, "--into", "again", code=1)
    if len(too_deep.manifests) > 2 * LIMIT:
        assert f"{WEB}:1 could not be checked" in cli(cluster, *restore, code=1)
    else:
        cli(cluster, *restore, "--dry-run")


def test_a_restore_names_the_attachments_that_it_leaves_out(node):
    def attach(manifest):
        subject = json.loads(index_of(manifest))["manifests"][0]
        return push_artifact(node, WEB, b"sbom", artifactType="application/spdx+json", subject=subject)["digest"]

    def left_out():
        return set(re.findall(r"was not restored.*caisson tag restore (\S+)", cli(node, "tag", "restore", f"{WEB}:1")))

    nested = Nested(node, 1)
    signature = nested.image.replace(":", "-") + ".sig"
    node.push_image(1, WEB, signature, "signature")
    names = {f"{WEB}@{attach(manifest)}" for manifest in nested.manifests} | {f"{WEB}:{signature}"}
    node.push_image(1, WEB, "other", "other")
    attach(node.image("other")[2])
    cli(node, "repository", "delete", WEB, "--yes")
    assert left_out() == names
    for name in names:
        assert "was not restored" not in cli(node, "tag", "restore", name)
        assert node.call(1, f"/v2/{WEB}/manifests/{name[len(WEB) + 1:]}").status == 200
    assert left_out() == set()
    assert node.call(1, f"/api/v1/deleted?repository={WEB}&attached_to=none").status == 400


@pytest.mark.slow
def test_a_mirror_fetches_up_to_the_limit_and_reports_deeper_images(node):
    with Upstream() as upstream:
        image = upstream.push("web")
        manifest = caisson.request(f"{upstream.url}/v2/web/manifests/{image}").body
        for level in range(1, LIMIT + 1):
            manifest = index_of(manifest)
            upstream.add_manifest("web", manifest, "1" if level == LIMIT else None, caisson.INDEX)
        caisson.expect(node.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": upstream.url}), 200)
        mirror = Mirror(node, remote="hub", repositories=["web"])
        caisson.wait_until(lambda: node.call(1, f"/api/v1/blobs/{caisson.digest_of(b'layer')}").status == 200, 30,
                           "the layer is mirrored")
        upstream.add_manifest("web", index_of(manifest), "2", caisson.INDEX)
        caisson.expect(mirror.api("/run", "POST"), 204)
        caisson.wait_until(lambda: REFUSAL.encode() in mirror.api("/status").body, 30, "the mirror names the limit")
