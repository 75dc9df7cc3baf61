"""Fills a source registry, imports images, and checks what arrived."""
import json
import subprocess

import caisson
import command
from caisson import INDEX, digest_of


class Client:
    """Pushes to a registry at a URL, like docker."""
    # The cluster's small client needs only these.
    image, push_blob = caisson.Cluster.image, caisson.Cluster.push_blob
    push_image, put_manifest = caisson.Cluster.push_image, caisson.Cluster.put_manifest

    def __init__(self, url):
        self.url = url

    def call(self, _node, path, method="GET", body=None, headers=None, auth=None, timeout=60):
        del auth
        return caisson.request(path if path.startswith("http") else self.url + path, method, body, headers, None,
                               timeout)

    def push(self, repository, tag, seed):
        return self.push_image(1, repository, tag, seed)

    def push_index(self, repository, tag, children):
        index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [
            {"mediaType": caisson.MANIFEST, "digest": digest, "size": size,
             "platform": {"os": "linux", "architecture": name}} for name, digest, size in children]}).encode()
        assert self.put_manifest(1, repository, tag, index, INDEX).status == 201
        return digest_of(index)


def import_json(cluster, *arguments, code=0):
    """Returns the output of `caisson image import ... -o json`."""
    done = subprocess.run([caisson.BINARY, "image", "import", *map(str, arguments), "-o", "json"],
                          env=command.environment(cluster), capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, (arguments, done)
    return json.loads(done.stdout) if done.stdout else done.stderr


def digest(cluster, repository, reference, node=3):
    answer = cluster.call(node, f"/v2/{repository}/manifests/{reference}", "HEAD")
    return answer.headers["Docker-Content-Digest"] if answer.status == 200 else None


def check_content(cluster, repository, reference):
    """Checks that all content of the image can be pulled."""
    answer = cluster.call(1, f"/v2/{repository}/manifests/{reference}")
    assert answer.status == 200 and digest_of(answer.body) == answer.headers["Docker-Content-Digest"], answer
    manifest = answer.json()
    for child in manifest.get("manifests", ()):
        check_content(cluster, repository, child["digest"])
    for blob in [*manifest.get("layers", ()), *([manifest["config"]] if "config" in manifest else ())]:
        assert digest_of(cluster.call(2, f"/v2/{repository}/blobs/{blob['digest']}").body) == blob["digest"]


def bring(cluster, *arguments, code=0):
    return command.run(cluster, "image", "import", *map(str, arguments), code=code)


def get(cluster, repository, reference):
    return cluster.call(1, f"/v2/{repository}/manifests/{reference}",
                        headers={"Accept": f"{caisson.INDEX}, {caisson.MANIFEST}"})


def tags(cluster, repository):
    answer = cluster.call(1, f"/v2/{repository}/tags/list")
    return {tag: get(cluster, repository, tag).headers["Docker-Content-Digest"]
            for tag in (answer.json()["tags"] or [] if answer.status == 200 else [])}


def referrers(cluster, repository, digest):
    return [one["digest"] for one in cluster.call(1, f"/v2/{repository}/referrers/{digest}").json()["manifests"]]
