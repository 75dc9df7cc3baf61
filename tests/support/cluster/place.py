"""A repository for one test of the distribution API, in the cluster that all tests share."""
import itertools
import json
import re

import caisson

NODES = (1, 2, 3)
OCTETS = {"Content-Type": "application/octet-stream"}
NOWHERE = "sha256:" + "0" * 64
numbers = itertools.count()


class Place:
    """A repository for one test in the shared cluster, with each request to the next node."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.name = f"dist/t{next(numbers)}x"  # So that no name is the prefix of another.
        self.turn = itertools.cycle(NODES)

    def ask(self, method, path, body=None, headers=None, node=None, name=None):
        """path is relative to the repository unless it starts with a slash."""
        target = path if path.startswith("/") else f"/v2/{name or self.name}/{path}"
        return self.cluster.call(node or next(self.turn), target, method, body, headers)

    def blob(self, data=b"{}", name=None):
        return self.cluster.push_blob(next(self.turn), name or self.name, data)

    def manifest(self, **more):
        """Returns an image with {} as config and no layers; the test must push its content."""
        return json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": [],
                           "config": {"mediaType": "application/vnd.oci.empty.v1+json", "size": 2,
                                      "digest": caisson.digest_of(b"{}")}, **more}).encode()

    def put(self, reference, manifest, headers=None, node=None, name=None):
        return self.ask("PUT", f"manifests/{reference}", manifest,
                        {"Content-Type": json.loads(manifest)["mediaType"], **(headers or {})},
                        node, name)

    def pages(self, path, key):
        """Returns the lists of all pages, by following Link like a client."""
        found = []
        while path:
            answer = self.ask("GET", path)
            assert answer.status == 200, answer
            found.append(answer.json()[key])
            link = answer.headers["Link"]
            if link:
                match = re.fullmatch(r'<(/[^<>;]+)>; rel="next"', link)
                assert match, link
            path = match.group(1) if link else None
        return found
