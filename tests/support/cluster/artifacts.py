"""Pushes attachments, charts and other artifacts, and inspects or damages what a repository stores."""
import hashlib
import json
import uuid

import caisson
from caisson import INDEX

TEST_RESULT = "https://in-toto.io/attestation/test-result/v0.1"
CHART = "application/vnd.cncf.helm.config.v1+json"
DESCRIPTION = "org.opencontainers.image.description"
CHART_DESCRIPTION = "A shop \x7f\x85\x9b\u202e\uffff"  # YAML takes these only as escapes.


def damage(cluster, node, digest):
    path = file_of(cluster, node, digest)
    path.write_bytes(bytes(byte ^ 1 for byte in path.read_bytes()))


def attach(cluster, node, repository, subject, size):
    config = b"{}"
    cluster.push_blob(node, repository, config)
    referrer = json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST, "artifactType": "application/x.signature",
        "config": {"mediaType": "application/vnd.oci.empty.v1+json",
                   "digest": caisson.digest_of(config), "size": len(config)},
        "layers": [], "subject": {"mediaType": caisson.MANIFEST, "digest": subject, "size": size},
    }).encode()
    answer = cluster.put_manifest(node, repository, caisson.digest_of(referrer), referrer)
    assert answer.status == 201, answer
    return caisson.digest_of(referrer)


def file_of(cluster, node, digest):
    name = digest.split(":")[1]
    return cluster.data_dir(node) / "blobs" / "sha256" / name[:2] / name


def contents(cluster, repository):
    """Returns all tags with their digests, and the referrers of each image."""
    tags = cluster.call(1, f"/v2/{repository}/tags/list")
    if tags.status == 404:
        return {}
    found = {}
    for tag in tags.json()["tags"]:
        answer = cluster.call(1, f"/v2/{repository}/manifests/{tag}",
                              headers={"Accept": f"{INDEX}, {caisson.MANIFEST}"})
        digest = answer.headers["Docker-Content-Digest"]
        referrers = cluster.call(1, f"/v2/{repository}/referrers/{digest}").json()["manifests"]
        found[tag] = digest, sorted(one["digest"] for one in referrers)
    return found


def push_described(cluster, repository, tag, config_type, description, size=1):
    """Returns the descriptor of a manifest with one layer of that size."""
    def blob(media_type, content):
        return {"mediaType": media_type, "size": len(content), "digest": cluster.push_blob(1, repository, content)}

    manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": blob(config_type, b"{}"),
                           "layers": [blob(caisson.LAYER, b"x" * size)],
                           "annotations": {DESCRIPTION: description}}).encode()
    assert cluster.put_manifest(1, repository, tag, manifest).status == 201
    return {"mediaType": caisson.MANIFEST, "size": len(manifest), "digest": caisson.digest_of(manifest)}


def fill_folder(cluster):
    """Returns the name of a new folder with five repositories, each newer and larger than the one before."""
    top = "f" + uuid.uuid4().hex[:8]
    for i, (name, config_type) in enumerate((("web", caisson.CONFIG), ("team/x/a", caisson.CONFIG), ("team/x/b", CHART),
                                             ("api", "application/x.model"), ("web/docs", CHART))):
        push_described(cluster, f"{top}/{name}", "1.0", config_type, f"All about {name}", 10_000 * (i + 1))
    return top


def push_artifact(cluster, repository, content, config_type="application/vnd.oci.empty.v1+json", tag=None, **more):
    """Pushes a manifest with one file, as `oras` does; returns its descriptor."""
    def blob(media_type, data):
        return {"mediaType": media_type, "size": len(data), "digest": cluster.push_blob(1, repository, data)}
    manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": blob(config_type, b"{}"),
                           "layers": [blob("application/vnd.oci.image.layer.v1.tar", content)], **more}).encode()
    digest = caisson.digest_of(manifest)
    caisson.expect(cluster.put_manifest(1, repository, tag or digest, manifest), 201)
    return {"mediaType": caisson.MANIFEST, "size": len(manifest), "digest": digest}


def push_chart(cluster, node, repository, version):
    config = json.dumps({"name": "shop", "version": version}).encode()
    content = b"chart " + config
    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST,
        "layers": [{"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "size": len(content),
                    "digest": cluster.push_blob(node, repository, content)}],
        "config": {"mediaType": CHART, "size": len(config), "digest": cluster.push_blob(node, repository, config)},
        "annotations": {"org.opencontainers.image.title": "shop", "org.opencontainers.image.version": version,
                        "org.opencontainers.image.description": CHART_DESCRIPTION}}).encode()
    assert cluster.put_manifest(node, repository, version.replace("+", "_"), manifest).status == 201


def layer_that_a_node_lacks(cluster, layer, algorithm="sha256"):
    """Returns its digest, a function that finds its two holders, and the third node."""
    setting = {"repositories": "rush/**", "copies": 2, "write_quorum": 2}
    caisson.expect(cluster.call(1, "/api/v1/settings", "PUT", setting), 200)
    digest = f"{algorithm}:{hashlib.new(algorithm, layer).hexdigest()}"
    caisson.expect(cluster.call(1, f"/v2/rush/app/blobs/uploads/?digest={digest}", "POST", layer), 201)

    def two_holders():
        found = {node for node in (1, 2, 3) if any(cluster.data_dir(node).rglob(digest[7:]))}
        return len(found) == 2 and cluster.status(1)["misplaced"] == 0 and found
    node, = {1, 2, 3} - caisson.wait_until(two_holders, 60, "two nodes have the layer")
    cluster.wait_same_state()
    return digest, two_holders, node
