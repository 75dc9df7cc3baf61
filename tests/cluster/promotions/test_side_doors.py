"""Ways around the gates of a stage, with default settings: images that claim to be attachments, the names below a
stage, a scanner's database, and denials that can never match."""
import gzip
import io
import json
import subprocess
import tarfile

import pytest

import caisson
import command
from accounts import grant, may_push, new_user
from api import put_json
from pipelines import PROMOTIONS, ask, new_name, put_pipeline, two_stages
from scan_worker import Key

SIGNATURE = "application/vnd.dev.cosign.simplesigning.v1+json"
TEXT = b'{"critical": {"type": "cosign container image signature"}}'


def archive():
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as tar:
        tar.addfile(tarfile.TarInfo("bin/sh"))
    return content.getvalue()


def descriptor(media_type, content, **more):
    return {"mediaType": media_type, "digest": caisson.digest_of(content), "size": len(content), **more}


class Shop:
    """A pipeline without gates, and one image in its first stage."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, put_pipeline(cluster, two_stages(new_name()))
        self.dev, self.test = f"dev/{self.name}/web", f"test/{self.name}/web"
        self.digest = cluster.push_image(1, self.dev, "1.0", self.name)
        self.image = descriptor(caisson.MANIFEST, cluster.image(self.name)[2])

    def put(self, document, media_type, tag=None):
        manifest = json.dumps({"schemaVersion": 2, "mediaType": media_type, **document}).encode()
        answer = self.cluster.put_manifest(2, self.dev, tag or caisson.digest_of(manifest), manifest, media_type)
        caisson.expect(answer, 201)
        return descriptor(media_type, manifest)

    def attach(self, way, layers):
        """Attaches a manifest that looks like one of cosign's signatures, and returns its digest."""
        config = json.dumps({"rootfs": {"type": "layers", "diff_ids": list(map(caisson.digest_of, layers))}}).encode()
        for blob in (config, *layers):
            self.cluster.push_blob(2, self.dev, blob)
        document = {"config": descriptor(caisson.CONFIG, config),
                    "layers": [descriptor(SIGNATURE, layer) for layer in layers]}
        fallback = self.digest.replace(":", "-")
        made = self.put(document | ({"subject": self.image} if way == "referrer" else {}), caisson.MANIFEST,
                        fallback + ".sig" if way == "tag" else None)
        if way == "nested index":
            self.put({"manifests": [self.put({"manifests": [made]}, caisson.INDEX)]}, caisson.INDEX, fallback)
        elif way == "attestation":
            unknown = {"platform": {"os": "unknown", "architecture": "unknown"}}
            self.put({"manifests": [self.image, made | unknown]}, caisson.INDEX, "1.0")
        return made["digest"]

    def promote(self):
        return ask(self.cluster, 3, self.name, "dev", "test", "1.0", wait=0)

    def sync(self):
        return put_json(self.cluster, 3, PROMOTIONS, {"pipeline": self.name, "to": "test", "kind": "sync",
                                                      "items": [{"repo": self.dev, "digest": self.digest}]}, "POST")

    def take_over(self):
        return put_json(self.cluster, 3, "/api/v1/imports", {"from": self.dev, "repository": self.test}, "POST")

    def serves(self, digest):
        return self.cluster.call(1, f"/v2/{self.test}/manifests/{digest}").status == 200


@pytest.fixture
def shop(cluster):
    return Shop(cluster)


@pytest.mark.parametrize("way, layers", [
    ("tag", [archive(), TEXT]), ("referrer", [TEXT, gzip.compress(archive())]),
    ("nested index", [archive()]), ("attestation", [archive()])], ids=lambda one: one if isinstance(one, str) else "")
def test_an_image_is_no_attachment_whatever_its_types_claim(shop, way, layers):
    digest = shop.attach(way, layers)
    for answer in (shop.promote(), shop.take_over()):
        assert f"{digest} in {shop.dev} is attached as evidence" in answer.body.decode(), answer
        assert not shop.serves(digest)


@pytest.mark.parametrize("layer_type", [
    "application/wasm", "application/vnd.wasm.content.layer.v1+wasm",
    "application/vnd.module.wasm.content.layer.v1+wasm", "application/vnd.cncf.flux.content.v1.tar+gzip",
    "application/vnd.cncf.helm.chart.content.v1.tar+gzip"])
def test_a_deployable_layer_is_no_attachment_whatever_its_config(shop, layer_type):
    for blob in (b"{}", TEXT, archive()):
        shop.cluster.push_blob(2, shop.dev, blob)
    made = shop.put({"artifactType": SIGNATURE, "config": descriptor("application/vnd.oci.empty.v1+json", b"{}"),
                     "layers": [descriptor(SIGNATURE, TEXT), descriptor(layer_type, archive())],
                     "subject": shop.image}, caisson.MANIFEST)
    assert "as evidence, but is a chart, module or Flux artifact" in shop.promote().body.decode()
    assert not shop.serves(made["digest"])


def test_an_image_without_layers_travels_as_an_attachment(shop):
    digest = shop.attach("referrer", [])
    assert shop.promote().status in (200, 201)
    assert shop.serves(digest)


@pytest.mark.parametrize("enter", [Shop.promote, Shop.take_over])
def test_a_signature_travels_at_once_and_a_late_image_does_not(shop, enter):
    signature = shop.attach("tag", [TEXT + shop.name.encode()])
    assert enter(shop).status in (200, 201)
    assert shop.serves(signature)
    late = shop.attach("referrer", [archive() + shop.name.encode()])
    assert "is attached as evidence" in shop.sync().body.decode()
    assert not shop.serves(late)


def test_names_below_a_stage_are_reserved(cluster):
    name = new_name()
    old, new = f"test/{name}/web/old", f"test/{name}/web/debug"
    digest = cluster.push_image(1, old, "1", name)
    put_pipeline(cluster, two_stages(name))
    cluster.wait_same_state()  # A node begins an upload by what it knows. Only the commit has the last word.
    layer = caisson.digest_of(cluster.image(name)[1])
    for answer in (cluster.call(2, f"/v2/{new}/blobs/uploads/", "POST", b""),
                   cluster.call(2, f"/v2/{new}/blobs/uploads/?mount={layer}&from={old}", "POST", b""),
                   cluster.put_manifest(2, old, "2", cluster.image(name)[2])):
        assert answer.status == 403 and "is reserved" in answer.error()[1], answer
    assert cluster.call(3, f"/v2/{old}/manifests/1").headers["Docker-Content-Digest"] == digest
    doctor = subprocess.run([caisson.BINARY, "doctor"], env=command.environment(cluster), capture_output=True,
                            text=True, timeout=60, check=False)
    assert f"{old} looks like a part of stage test" in " ".join(doctor.stdout.split())
    command.run(cluster, "repository", "rename", old, f"apps/{name}", "--yes")
    assert old not in cluster.call(1, "/api/v1/overlaps").body.decode()


def test_only_an_exact_grant_writes_a_database(cluster):
    name = new_name()
    database = f"scan/{name}/db"
    digest = cluster.push_image(1, database, "6", name)
    developer = new_user(cluster, "dev" + name, ["pull", "push"], "**")
    caisson.expect(put_json(cluster, 1, f"/api/v1/scanners/{name}", {
        "tool": "grype", "database": database + ":6", "key": Key().pem, "repositories": [f"{name}/*"]}), 204)
    try:
        assert may_push(cluster, 1, developer, database + "2") and not may_push(cluster, 1, developer, database)
        assert cluster.call(1, f"/v2/{database}/manifests/{digest}", "DELETE", auth=developer).status == 403
        assert cluster.call(1, f"/v2/{database}/manifests/6", auth=developer).status == 200
        grant(cluster, developer[0], "grant", ["push"], database)
        assert may_push(cluster, 1, developer, database)
    finally:
        cluster.call(1, f"/api/v1/scanners/{name}", "DELETE")


def test_files_take_unlimited_and_refuse_a_denial_that_cannot_match(cluster, tmp_path):
    name, file = new_name(), tmp_path / "shop.yaml"

    def write(purl):
        file.write_text(f"""
            {{kind: pipeline, name: {name}, keys: {{registry: {{scanner: trivy}}}},
             stages: [{{name: dev, repositories: dev/{name}/*, write: open}},
              {{name: prod, repositories: prod/{name}/*, gates: [
               {{id: scan, type: vulnerabilities, max: {{critical: unlimited, high: 0}}, scanned_within: unlimited}},
               {{id: sbom, type: sbom, signed: false, deny_packages: [{{purl: "{purl}"}}]}}]}}]}}""")

    write("pkg:deb/zlib1g")
    for words in (("config", "lint", "-f", file), ("apply", "-f", file, "--yes")):
        assert "add the namespace" in command.run(cluster, *words, code=64)
    write("pkg:deb/debian/zlib1g")
    command.run(cluster, "apply", "-f", file, "--yes")
    assert "scanned_within: unlimited" in command.run(cluster, "config", "export")
    cluster.call(1, f"/api/v1/pipelines/{name}", "DELETE")
