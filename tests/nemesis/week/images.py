"""Images that share layers, and a registry client for them."""
import json
import time

import caisson
from upstream import EMPTY, descriptor

from .storage import SMALL

DATA = {"Content-Type": "application/octet-stream"}


class Image:
    """A manifest or an index. blobs: bytes; children: images."""

    def __init__(self, week, document, blobs=(), children=()):
        self.type, self.blobs, self.children = document["mediaType"], blobs, children
        self.is_artifact = "artifactType" in document
        self.manifest = json.dumps({"schemaVersion": 2, **document}).encode()
        self.digest = caisson.digest_of(self.manifest)
        week.images[self.digest] = self

    def __repr__(self):
        return self.digest

    def sizes(self):
        """Returns the size of all its parts, by digest."""
        own = {caisson.digest_of(part): len(part) for part in (self.manifest, *self.blobs)}
        return own | {digest: size for child in self.children for digest, size in child.sizes().items()}


def layers(week, rng):
    """Shared layers come from a window that moves with time, so that they are collected and come back. Some of both
    kinds are large enough for the bucket."""
    first = int(time.monotonic() - week.began) // 2
    shared = sorted({(first + rng.randrange(14)) % 100 for _ in range(rng.randint(1, 3))})
    return [*(week.random(n).randbytes(2000 + 400 * n + (0 if n % 5 else SMALL)) for n in shared),
            rng.randbytes(rng.randint(16, 9000) + rng.choice([0, 0, SMALL]))]


def image(week, rng):
    parts = layers(week, rng)
    config = json.dumps({"architecture": "amd64", "os": "linux", "note": rng.random(),
                         "rootfs": {"type": "layers", "diff_ids": []}}).encode()
    return Image(week, {"mediaType": caisson.MANIFEST, "config": descriptor(config, caisson.CONFIG),
                        "layers": [descriptor(part, caisson.LAYER) for part in parts]}, blobs=[config, *parts])


def index(week, children):
    return Image(week, {"mediaType": caisson.INDEX, "manifests": [
        descriptor(child.manifest, child.type, platform={"os": "linux", "architecture": architecture})
        for child, architecture in zip(children, ("amd64", "arm64", "s390x"))]}, children=children)


def sbom(week, rng, subject=None):
    content, kind = rng.randbytes(300), "application/spdx+json"
    document = {"mediaType": caisson.MANIFEST, "artifactType": kind, "config": descriptor(b"{}", EMPTY),
                "layers": [descriptor(content, kind)]}
    if subject:
        document["subject"] = descriptor(subject.manifest, subject.type)
    return Image(week, document, blobs=[b"{}", content])


def push_blob(week, rng, repository, content):
    """As clients do: ask, then mount or upload. Returns a refusal, or None."""
    digest = caisson.digest_of(content)
    if week.ask("HEAD", f"/v2/{repository}/blobs/{digest}", patience=0).status == 200:
        return None
    if rng.random() < 0.6 and digest in week.mounts:
        answer = week.ask("POST", f"/v2/{repository}/blobs/uploads/?mount={digest}&from={week.mounts[digest]}")
        if answer.status == 201:
            return None
        if answer.status == 202:
            week.ask("DELETE", answer.headers["Location"], patience=0)
    answer = week.ask("POST", f"/v2/{repository}/blobs/uploads/?digest={digest}", content, DATA)
    week.mounts[digest] = repository
    return None if answer.status == 201 else answer


def push(week, rng, repository, reference, what):
    """Returns the last answer. Begins again if a lease ran out meanwhile. The children must be there."""
    is_repeated = False
    for _ in range(10):
        answer = next(filter(None, (push_blob(week, rng, repository, blob) for blob in what.blobs)), None) or \
            week.ask("PUT", f"/v2/{repository}/manifests/{reference}", what.manifest, {"Content-Type": what.type})
        is_repeated |= answer.is_repeated
        if b"BLOB_UNKNOWN" not in answer.body:
            break
    answer.is_repeated = is_repeated
    return answer


def flaw(week, repository, reference, digests=None, **how):
    """Pulls every byte of an image. Returns None if it is whole and one of these digests, or else what is wrong."""
    answer = week.ask("GET", f"/v2/{repository}/manifests/{reference}", **how)
    if answer.status != 200:
        return f"{repository} {reference}: {answer}"
    digest, digests = caisson.digest_of(answer.body), [reference] if ":" in reference else digests
    if digests is not None and digest not in digests:
        return f"{repository} {reference} is {digest} instead of {digests}"
    document = answer.json()
    for part in [document["config"], *document["layers"]] if "layers" in document else ():
        answer = week.ask("GET", f"/v2/{repository}/blobs/{part['digest']}", **how)
        if answer.status != 200 or caisson.digest_of(answer.body) != part["digest"]:
            return f"{repository} {reference}: blob {part['digest']}: {answer}"
    flaws = (flaw(week, repository, child["digest"], **how) for child in document.get("manifests", ()))
    return next(filter(None, flaws), None)


def pull(week, repository, reference, what, node=None):
    """The reference must give this image, whole."""
    wrong = flaw(week, repository, reference, [what.digest], node=node)
    assert not wrong, wrong


def tags(week, repository, node=None):
    answer = week.ask("GET", f"/v2/{repository}/tags/list?n=10000", node=node)
    assert answer.status in (200, 404), answer
    return set(answer.json()["tags"] or ()) if answer.status == 200 else set()


def repositories(week):
    answer = week.ask("GET", "/v2/_catalog?n=1000")
    assert answer.status == 200, answer
    return answer.json()["repositories"] or []


def listed(week, repository):
    """Returns what the cluster says that a repository has: its number of tags, and the digests of all manifests."""
    found = [week.ask("GET", f"/api/v1/{path}") for path in (
        f"repositories/{repository}/tags?n=1000", f"untagged?repository={repository}")]
    assert all(answer.status in (200, 404) for answer in found), found
    tagged, untagged = (answer.json().get(key, []) for answer, key in zip(found, ("tags", "untagged")))
    attached = [caisson.digest_of(answer.body) for tag in tags(week, repository) - {one["tag"] for one in tagged}
                if (answer := week.ask("GET", f"/v2/{repository}/manifests/{tag}")).status == 200]
    return len(tagged) + len(attached), {one["digest"] for one in tagged + untagged} | set(attached)
