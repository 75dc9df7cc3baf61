"""A team whose CI jobs build images and release them to prod, in a pipeline of its own. It uses only pushes, pulls and
the command line. tests/cluster/promotions/test_tagging_habits.py tells it what to do, and what prod must then serve."""
import collections
import itertools
import json
import re
import shlex

import caisson
import command
from pipelines import PROMOTIONS, new_name, put_pipeline

REVISION = "org.opencontainers.image.revision"
REASON = "corrupts invoices"
SECONDS_OF_REST = 8  # An automatic stage takes a pushed tag after at most 6 seconds.


def advised_rollbacks(text):
    """Returns the arguments of each complete rollback command in the text."""
    found = re.findall(r"caisson (rollback [\w/]+(?: --pipeline \w+)? --to-revision \d+(?: --pipeline \w+)?)", text)
    assert found, f"no complete rollback command in:\n{text}"
    return [line.split() for line in dict.fromkeys(found)]


def advised_answer(text):
    """Returns the arguments of the command that declares a label inherited."""
    found = re.search(r"caisson (promote .* --answer revision-label=inherited)", text)
    assert found, f"no way past the label in:\n{text}"
    return shlex.split(found[1])


class Team:
    def __init__(self, node, is_automatic=False):
        self.node, self.name, self.is_automatic = node, new_name(), is_automatic
        self.runs = itertools.count(1)
        self.manifests = {}  # For each service, the manifest of its last build.
        self.builds = collections.defaultdict(set)  # For each digest, the jobs that built it.
        self.transcript, self.last_seen = [], {}  # For the report of a failure.
        self.set_gates()

    def set_gates(self, *gates):
        prod = {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
                "channel": "stable", "gates": list(gates), **({"auto": "newest"} if self.is_automatic else {})}
        put_pipeline(self.node, {"pipeline": self.name, "stages": [
            {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"}, prod]})

    def run(self, *words, **more):
        self.transcript.append("$ caisson " + " ".join(words))
        self.transcript.append(command.run(self.node, *words, node=1, **more))
        return self.transcript[-1]

    # --- jobs ---

    def build(self, service, job, content, labels=None, annotations=None):
        """Uploads the blobs of an image. Its digest depends only on the content, the labels and the annotations."""
        def blob(media_type, data):
            return {"mediaType": media_type, "size": len(data),
                    "digest": self.node.push_blob(1, f"dev/{self.name}/{service}", data)}

        config = {"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": []},
                  "config": {"Env": [f"CONTENT={self.name} {service} {content}"], "Labels": labels or {}}}
        self.manifests[service] = json.dumps({
            "schemaVersion": 2, "mediaType": caisson.MANIFEST,
            "config": blob(caisson.CONFIG, json.dumps(config).encode()), "layers": [blob(caisson.LAYER, b"a layer")],
            **({"annotations": annotations} if annotations else {})}).encode()
        self.builds[caisson.digest_of(self.manifests[service])].add(job)

    def push(self, tag):
        """Pushes the last build of each service."""
        for service, manifest in self.manifests.items():
            for one in [tag, "latest"] if self.is_automatic else [tag]:
                self.transcript.append(f"$ push {service}:{one} {caisson.digest_of(manifest)[:19]}")
                caisson.expect(self.node.put_manifest(1, f"dev/{self.name}/{service}", one, manifest), 201)

    def promote(self, tag, **more):
        return self.run("promote", *(f"dev/{self.name}/{service}:{tag}" for service in self.manifests), **more)

    def release(self, tag, job, serves, refusal=0):
        """Pushes the last builds, promotes them unless the stage does, and checks that prod then serves the builds of
        the job `serves`. refusal: the exit code of a manual promotion. Returns what the team is told."""
        def has_arrived():
            return self.serves(serves) and (refusal or all(job in self.jobs_at(one, tag) for one in self.manifests))

        changes_nothing, earlier = self.is_automatic and has_arrived(), self.refused()
        self.push(tag)
        told = ""
        if not self.is_automatic:
            told = self.promote(tag, code=refusal)
        elif changes_nothing:
            caisson.let_pass(SECONDS_OF_REST)
        else:
            caisson.wait_until(has_arrived, 2 * SECONDS_OF_REST, f"{tag} is in prod, which serves {serves}")
        assert has_arrived(), f"after {tag}, prod must serve {serves}"
        if not self.is_automatic:
            return told
        refused = sorted(self.refused() - earlier)
        told = "".join(self.run("why", one, code=4) for one in refused)
        assert refusal or not refused, f"{tag} is refused"
        # An image that the stage skips has no promotion. The audit trail then advises `caisson promote`.
        return told or (self.promote(tag, code=refusal) if refusal else "")

    def roll_back(self, *words):
        """Rolls back, and lifts the hold on automatic promotions as the messages say."""
        told = self.run("rollback", *words, "--reason", REASON)
        if not self.is_automatic:
            return
        assert "caisson hold list" in told
        holds = command.run(self.node, "hold", "list", node=1)
        own = re.findall(rf"^(\w+) +automatic +{self.name} ", holds, re.M)
        assert own and "caisson hold delete" in holds, holds
        for hold in own:
            self.run("hold", "delete", hold)

    # --- what prod serves ---

    def refused(self):
        """Returns the IDs of the promotions that were closed without a commit."""
        listed = self.node.call(1, f"{PROMOTIONS}?pipeline={self.name}").json()["promotions"]
        return {one["id"] for one in listed if one["state"] == "superseded"}

    def jobs_at(self, service, tag):
        answer = self.node.call(1, f"/v2/prod/{self.name}/{service}/manifests/{tag}", "HEAD")
        return self.builds[answer.headers["Docker-Content-Digest"]] if answer.status == 200 else set()

    def lockfile(self):
        return json.loads(command.run(self.node, "stage", "lockfile", "prod", "--pipeline", self.name, node=1))

    def serves(self, job):
        """Whether the channels and the lockfile have a build of this job."""
        channels = ("stable", "latest") if self.is_automatic else ("stable",)
        self.last_seen = {(one, tag): self.jobs_at(one, tag) for one in self.manifests for tag in channels}
        if not all(job in jobs for jobs in self.last_seen.values()):
            return False
        pinned = {one["name"]: self.builds[one["digest"]] for one in self.lockfile()["images"]}
        self.last_seen |= {(one, "lockfile"): pinned.get(one, set()) for one in self.manifests}
        return all(job in jobs for jobs in self.last_seen.values())
