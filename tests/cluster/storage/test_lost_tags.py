"""/api/v1/lost/tags lists the tags whose content no running node has."""
import json

import caisson
import restores


def test_a_tag_is_listed_if_a_nested_layer_is_lost_or_its_image_is_too_deep_to_check(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="allow_sparse: true\n")

    def push_nested(tag, depth, layer):
        """The indexes go before their children, which is the only way beyond the limit of 8 levels."""
        config = b"{}"
        parts = [{"mediaType": kind, "digest": cluster.push_blob(1, "app", blob), "size": len(blob)}
                 for kind, blob in ((caisson.CONFIG, config), (caisson.LAYER, layer))]
        chain = [{"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": parts[0], "layers": parts[1:]}]
        for _ in range(depth):
            child = json.dumps(chain[0]).encode()
            entry = {"mediaType": chain[0]["mediaType"], "digest": caisson.digest_of(child), "size": len(child)}
            chain.insert(0, {"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [entry]})
        for manifest in chain:
            body = json.dumps(manifest).encode()
            reference = tag if manifest is chain[0] else caisson.digest_of(body)
            caisson.expect(cluster.call(1, f"/v2/app/manifests/{reference}", "PUT", body,
                                        headers={"Content-Type": manifest["mediaType"]}), 201)

    def listed():
        return [row["tag"] for row in cluster.call(1, "/api/v1/lost/tags").json()["tags"]]

    layer = b"l" * caisson.COPIED
    push_nested("whole", 8, b"whole")
    push_nested("deep", 9, b"deep")
    push_nested("lost", 2, layer)
    assert listed() == ["deep"]
    restores.blob_file(cluster.data_dir(1), caisson.digest_of(layer)).unlink()
    assert cluster.call(1, f"/v2/app/blobs/{caisson.digest_of(layer)}").status != 200
    caisson.wait_until(lambda: listed() == ["deep", "lost"], 30, "the loss is known")
