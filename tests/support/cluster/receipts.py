"""A pipeline that writes receipts, for the tests of receipts and of the programs that verify them."""
import json
import uuid

import caisson
import command
from caisson import INDEX, wait_until
from pipelines import stages
from versions import wait_announced


class Shop:
    """A pipeline whose stage test has receipts, and an image of two platforms in dev."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, "p" + uuid.uuid4().hex[:8]
        self.receipts = f"{self.name}/receipts"
        wait_announced(cluster)
        assert self.put(self.receipts).status == 200
        parts = [{"mediaType": caisson.MANIFEST, "size": len(cluster.image(self.name + platform)[2]),
                  "digest": cluster.push_image(1, f"dev/{self.name}/web", platform, self.name + platform),
                  "platform": {"os": "linux", "architecture": platform}} for platform in ("amd64", "arm64")]
        index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": parts}).encode()
        assert cluster.put_manifest(1, f"dev/{self.name}/web", "1.0", index, INDEX).status == 201
        self.digests = [caisson.digest_of(index)] + [part["digest"] for part in parts]
        self.wanted = sorted(map(tag_of, self.digests))

    def put(self, receipts):
        document = stages(self.name, [])
        document["stages"][1]["receipts"] = receipts
        return self.cluster.call(1, f"/api/v1/pipelines/{self.name}", "PUT", document)

    def run(self, *arguments, **more):
        return command.run(self.cluster, *arguments, node=1, **more)

    def promote(self, wait="50s", **more):
        return self.run("promote", f"dev/{self.name}/web:1.0", "--wait", wait, "--idempotency-key", self.name, **more)

    def tags(self, cluster=None, prefix="", node=1):
        answer = (cluster or self.cluster).call(node, f"/v2/{prefix}{self.receipts}/tags/list")
        return answer.json()["tags"] if answer.status == 200 else []

    def wait_for(self, tags):
        wait_until(lambda: self.tags() == tags, 60, f"the receipts {tags}")

    def envelopes(self, cluster=None, prefix="", node=1):
        def get(path):
            answer = (cluster or self.cluster).call(node, f"/v2/{prefix}{self.receipts}/{path}")
            assert answer.status == 200, answer
            return answer.json()
        manifests = [get(f"manifests/{tag_of(digest)}") for digest in self.digests]
        assert get(f"blobs/{manifests[0]['config']['digest']}") == {}
        return [get(f"blobs/{manifest['layers'][0]['digest']}") for manifest in manifests]


def tag_of(digest):
    return digest.replace(":", "-") + ".att"
