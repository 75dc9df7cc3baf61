"""The limits in docs/reference/limits.md, and requests that reach each of them exactly: for the tests, and for
`scripts/bench limits`."""
import collections
import json
import pathlib
import re

import caisson

JSON = {"Content-Type": "application/json"}
PAGE = pathlib.Path(__file__).parents[3] / "docs/reference/limits.md"


def stated():
    """Returns {name: limit} of the page's first table."""
    table = PAGE.read_text(encoding="utf-8").split("| what | at most |")[1].split("\n\n")[0]
    return {what: int(most.replace(",", ""))
            for what, most in re.findall(r"^\| ([^|]+) \| ([\d,]+) \|$", table, re.MULTILINE)}


def padded(document, size):
    """Returns the document as JSON of that size, with spaces before its end."""
    text = json.dumps(document)
    return (text[:-1] + " " * (size - len(text)) + text[-1]).encode()


class Sender:
    """Sends requests to the only node of an open cluster. Each method of SENDERS takes an amount, and returns the
    answer."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.config, self.layer, _ = cluster.image("limits")
        self.made = collections.Counter({"/api/v1/join-tokens": 1})  # Objects by path; scripts/cluster made one.
        for blob in (self.config, self.layer):
            cluster.push_blob(1, "dev/limits", blob, auth=None)

    def ask(self, method, path, body=None, headers=None):
        return self.cluster.call(1, path, method, body, headers, auth=None)

    def image(self, n_layers=1):
        def descriptor(kind, blob):
            return {"mediaType": kind, "digest": caisson.digest_of(blob), "size": len(blob)}
        return {"schemaVersion": 2, "mediaType": caisson.MANIFEST,
                "config": descriptor(caisson.CONFIG, self.config),
                "layers": [descriptor(caisson.LAYER, self.layer)] * n_layers}

    def manifest(self, size):
        return self.push("dev/limits", "size", padded(self.image(), size))

    def layers(self, n):
        return self.push("dev/limits", "layers", json.dumps(self.image(n)).encode())

    def nested_indexes(self, levels):
        media_type, body = caisson.MANIFEST, json.dumps(self.image()).encode()
        answer = self.push("dev/limits", "nested", body)
        for _ in range(levels):
            child = {"mediaType": media_type, "digest": caisson.digest_of(body), "size": len(body)}
            media_type = caisson.INDEX
            body = json.dumps({"schemaVersion": 2, "mediaType": media_type, "manifests": [child]}).encode()
            answer = self.cluster.put_manifest(1, "dev/limits", "nested", body, media_type, auth=None)
        return answer

    def push(self, repository, tag, manifest):
        return self.ask("PUT", f"/v2/{repository}/manifests/{tag}", manifest, {"Content-Type": caisson.MANIFEST})

    def repository(self, size):
        return self.ask("POST", f"/v2/{'a' * size}/blobs/uploads/", b"")

    def tag(self, size):
        return self.push("dev/limits", "t" * size, json.dumps(self.image()).encode())

    def header_bytes(self, size):
        """http.client sends two headers of its own. The line ends before and after the headers count, too."""
        own = f"\r\nHost: 127.0.0.1:{self.cluster.base_port + 1}\r\nAccept-Encoding: identity\r\nX: \r\n\r\n"
        return self.ask("GET", "/v2/", headers={"X": "a" * (size - len(own))})

    def header_count(self, n):
        return self.ask("GET", "/v2/", headers={f"X-{i}": "a" for i in range(n - 2)})

    def target(self, size):
        return self.ask("GET", "/v2/?" + "a" * (size - 5))

    def parameters(self, n):
        return self.ask("GET", "/v2/?" + "&".join(["a=b"] * n))

    def body(self, size):
        return self.ask("PUT", "/api/v1/users/body", padded({"password": "not a secret"}, size), JSON)

    def put_pipeline(self, stages, size=0):
        return self.ask("PUT", "/api/v1/pipelines/limits", padded({"pipeline": "limits", "stages": stages}, size), JSON)

    def pipeline(self, size):
        return self.put_pipeline([{"name": "one", "repos": "limits/one/*", "write": "open"}], size)

    def stages(self, n):
        return self.put_pipeline([{"name": f"s{i}", "repos": f"limits/s{i}/*", "write": "open"} for i in range(n)])

    def gates(self, n):
        return self.put_pipeline([
            {"name": "one", "repos": "limits/one/*", "write": "open"},
            {"name": "two", "repos": "limits/two/*", "write": "promotion-only", "from": "one",
             "gates": [{"id": f"g{i}", "type": "soak", "min": "1h"} for i in range(n)]}])

    def promote(self, items):
        return self.ask("POST", "/api/v1/promotions", json.dumps(
            {"pipeline": "limits-way", "to": "two", "items": items}).encode(), JSON)

    def way(self, n_images):
        """Creates a pipeline without gates, and images in its first stage."""
        self.ask("PUT", "/api/v1/pipelines/limits-way", {"pipeline": "limits-way", "stages": [
            {"name": "one", "repos": "way/one/*", "write": "open"},
            {"name": "two", "repos": "way/two/*", "write": "promotion-only", "from": "one"}]})
        for blob in (self.config, self.layer):
            self.cluster.push_blob(1, "way/one/web", blob, auth=None)
        for i in range(self.made["images"], n_images):
            caisson.expect(self.push("way/one/web", f"v{i}", json.dumps(
                {**self.image(), "annotations": {"number": str(i)}}).encode()), 201)
            self.made["images"] += 1

    def images_promoted(self, n):
        self.way(n)
        return self.promote([{"repo": "way/one/web", "tag": f"v{i}", "tags": [f"v{i}"]} for i in range(n)])

    def tags_promoted(self, n):
        self.way(1)
        return self.promote([{"repo": "way/one/web", "tag": f"v{self.made['images'] - 1}",
                              "tags": [f"t{i}" for i in range(n)]}])

    def until(self, n, method, path, body):
        """Sends requests until there are n objects; returns the answer to the last one."""
        while self.made[path] < n:
            answer = self.ask(method, path, body(self.made[path]))
            self.made[path] += 1
        return answer

    def holds(self, n):
        return self.until(n, "POST", "/api/v1/holds",
                          lambda i: {"repositories": f"held/r{i}", "reason": "a limit", "for": "1h"})

    def quotas(self, n):
        return self.until(n, "PUT", "/api/v1/quotas", lambda i: {"repositories": f"limited/r{i}", "max_tags": 10})

    def join_tokens(self, n):
        return self.until(n, "POST", "/api/v1/join-tokens", lambda i: {"ttl_ms": 600000})

    def user(self, size):
        return self.ask("PUT", "/api/v1/users/" + "u" * size, {"password": "not a secret"})

    def levels(self, n):
        """Nested levels of a manifest, which may have unknown members."""
        nested = "[" * (n - 1) + "]" * (n - 1)
        return self.push("dev/limits", "levels", padded(self.image(), 0)[:-1] + f', "more": {nested}}}'.encode())


SENDERS = {
    "bytes of a manifest": Sender.manifest,
    "layers of an image, or manifests in an index": Sender.layers,
    "levels of nested indexes": Sender.nested_indexes,
    "characters of a repository's name": Sender.repository,
    "characters of a tag": Sender.tag,
    "bytes of the headers of a request": Sender.header_bytes,
    "headers of a request": Sender.header_count,
    "bytes of a request's path and query": Sender.target,
    "query parameters of a request": Sender.parameters,
    "bytes of a body under `/api/v1`": Sender.body,
    "bytes of a pipeline's document": Sender.pipeline,
    "stages of a pipeline": Sender.stages,
    "gates of a stage": Sender.gates,
    "images in one promotion": Sender.images_promoted,
    "tags for one image of a promotion": Sender.tags_promoted,
    "freezes and quarantines in force": Sender.holds,
    "quotas": Sender.quotas,
    "join tokens": Sender.join_tokens,
    "characters of a user's name": Sender.user,
    "nested levels of a JSON or YAML document": Sender.levels,
}
