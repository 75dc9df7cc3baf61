"""Collection beside pushes, mounts, deletions and promotions of shared layers: content that a
client was told about is available, and unreferenced content disappears from every disk.
CAISSON_COLLECTION_PUSHES: the number of pushes (scripts/soak)."""
import concurrent.futures
import json
import os
import random
import threading
import time

import pytest

import caisson
import command
from command import admin_env

PUSHES = int(os.environ.get("CAISSON_COLLECTION_PUSHES", "0"))
SECONDS = 8
LEASE = 3
EXTRA = "collect_interval_ms: 25\ncollect_rate: 100000\n"
# Client 0 promotes its images; nobody else may write to the second stage.
PIPELINE = {"pipeline": "gc", "stages": [
    {"name": "dev", "repos": "gc-dev/*", "write": "open"},
    {"name": "prod", "repos": "gc-prod/*", "write": "promotion-only", "from": "dev",
     "tags": {"keepRevisions": 0}}]}


def files_of(cluster, node):
    """Returns the digests on the node's disk."""
    return {f"sha256:{path.name}" for path in (cluster.data_dir(node) / "blobs/sha256").glob("??/*")
            if "." not in path.name}


def set_lease(cluster, seconds=LEASE):
    answer = cluster.call(1, "/api/v1/gc/settings", "PUT", {"lease": f"{seconds}s", "force": True})
    assert answer.status == 200, answer


def why(cluster, node, digest):
    return cluster.call(node, f"/api/v1/gc/why/{digest}")


@pytest.fixture(scope="module")
def collecting(binary):
    """Three nodes that collect continuously."""
    cluster = caisson.Cluster(extra=EXTRA)
    set_lease(cluster)
    assert cluster.call(1, "/api/v1/pipelines/gc", "PUT", PIPELINE).status == 200
    yield cluster
    cluster.close()


class Client:
    """Pushes images made of a few shared layers, like real clients: HEAD first, and no second
    upload of existing layers. Right after each 201, the whole image must be readable on
    another node."""

    def __init__(self, cluster, number, layers, stop):
        self.cluster, self.number, self.layers, self.stop = cluster, number, layers, stop
        self.random = random.Random(number)
        self.pushes = self.heads = self.mounts = self.deleted = self.promoted = 0

    def node(self):
        return self.random.randrange(self.cluster.nodes) + 1

    def have_blob(self, repository, data):
        digest = caisson.digest_of(data)
        path = f"/v2/{repository}/blobs/{digest}"
        if self.cluster.call(self.node(), path, "HEAD").status == 200:
            self.heads += 1
            return digest
        source = f"gc-dev/{self.random.randrange(4)}"
        mounted = self.cluster.call(
            self.node(), f"/v2/{repository}/blobs/uploads/?mount={digest}&from={source}", "POST",
            b"")
        if mounted.status == 201:
            self.mounts += 1
            return digest
        # Nothing to mount: the answer is an upload to complete.
        assert mounted.status == 202, mounted
        location = mounted.headers["Location"]
        done = self.cluster.call(
            self.node(), location + ("&" if "?" in location else "?") + f"digest={digest}", "PUT",
            data, {"Content-Type": "application/octet-stream"})
        assert done.status == 201, done
        return digest

    def push(self):
        """None: the push took longer than the lease on the layers."""
        repository, since = f"gc-dev/{self.number}", time.monotonic()
        parts = self.random.sample(self.layers, 3)
        config = json.dumps({"architecture": "amd64", "os": "linux", "n": self.pushes,
                             "by": self.number}).encode()
        digests = [self.have_blob(repository, data) for data in [config, *parts]]
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": caisson.MANIFEST,
            "config": {"mediaType": caisson.CONFIG, "digest": digests[0], "size": len(config)},
            "layers": [{"mediaType": caisson.LAYER, "digest": digest, "size": len(data)}
                       for digest, data in zip(digests[1:], parts)]}).encode()
        if self.random.random() < 0.1:
            # A slow client: content that it was told about must still be there.
            caisson.let_pass(max(0, since + LEASE * 0.9 - time.monotonic()))
        answer = self.cluster.put_manifest(self.node(), repository, "latest", manifest)
        if answer.status == 400 and time.monotonic() - since > LEASE:
            assert answer.error()[0] == "MANIFEST_BLOB_UNKNOWN", answer
            return None
        assert answer.status == 201, (answer, digests)
        self.pushes += 1
        self.check(repository, caisson.digest_of(manifest), manifest)
        for digest, data in zip(digests, [config, *parts]):
            self.check(repository, digest, data, "blobs")
        return repository, caisson.digest_of(manifest)

    def check(self, repository, digest, data, kind="manifests"):
        answer = self.cluster.call(self.node(), f"/v2/{repository}/{kind}/{digest}")
        assert answer.status == 200 and answer.body == data, (self.pushes, kind, digest, answer)

    def promote(self, repository, digest):
        """Its layers are those that the others push and delete."""
        answer = self.cluster.call(self.node(), "/api/v1/promotions", "POST", {
            "pipeline": "gc", "to": "prod", "wait": 30,
            "items": [{"repo": repository, "digest": digest, "tags": ["latest"]}]})
        assert answer.status == 200, answer
        self.promoted += 1
        target = repository.replace("gc-dev", "gc-prod")
        manifest = self.cluster.call(self.node(), f"/v2/{target}/manifests/{digest}")
        assert manifest.status == 200, manifest
        for layer in manifest.json()["layers"]:
            blob = self.cluster.call(self.node(), f"/v2/{target}/blobs/{layer['digest']}")
            assert blob.status == 200, blob

    def run(self):
        while not self.stop(self):
            pushed = self.push()
            if pushed is None:
                continue
            repository, digest = pushed
            if self.number == 0 and self.random.random() < 0.5:
                self.promote(repository, digest)
            if self.random.random() < 0.7:
                gone = self.cluster.call(self.node(), f"/v2/{repository}/manifests/{digest}",
                                         "DELETE")
                assert gone.status == 202, gone
                self.deleted += 1
                self.cluster.end_undo(self.node())
        return self


def until_gone(cluster, kept, seconds=60):
    """Waits until every node has exactly the referenced content."""
    def same():
        return cluster.end_undo() and all(files_of(cluster, i) == kept for i in range(1, cluster.nodes + 1))
    try:
        caisson.wait_until(same, seconds, "nothing on the disks but what is needed")
    except AssertionError as error:
        raise AssertionError("\n".join(
            f"node {i}: {len(files_of(cluster, i) - kept)} too many "
            f"{[why(cluster, i, d) for d in sorted(files_of(cluster, i) - kept)[:2]]}, "
            f"{len(kept - files_of(cluster, i))} missing"
            for i in range(1, cluster.nodes + 1))) from error


def referenced(cluster, repositories):
    """Returns the digests that the repositories' tags need."""
    kept = set()
    for repository in repositories:
        answer = cluster.call(1, f"/v2/{repository}/manifests/latest")
        if answer.status == 200:
            manifest = answer.json()
            kept |= {caisson.digest_of(answer.body), manifest["config"]["digest"],
                     *(layer["digest"] for layer in manifest["layers"])}
    return kept


@pytest.mark.long
def test_no_blob_unknown_beside_a_busy_collection(collecting):
    cluster = collecting
    layers = [random.Random(i).randbytes(2000 + i) for i in range(12)]
    end = time.monotonic() + SECONDS
    done = threading.Event()
    clients = []

    def pushes():
        return sum(c.pushes for c in clients)

    def has_worked():
        return pushes() > 10 and sum(c.deleted for c in clients) > 0

    def stop(_client):
        over = time.monotonic() - end
        enough = pushes() >= PUSHES if PUSHES else over > 0 and (has_worked() or over > 120)
        return done.is_set() or enough

    clients += [Client(cluster, i, layers, stop) for i in range(4)]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        runs = [pool.submit(client.run) for client in clients]
        concurrent.futures.wait(runs, return_when=concurrent.futures.FIRST_EXCEPTION)
        done.set()
        for run in runs:
            run.result()
    print(f"{pushes()} pushes, {sum(c.heads for c in clients)} blobs left out after a HEAD, "
          f"{sum(c.mounts for c in clients)} mounted, {clients[0].promoted} promoted, "
          f"{sum(c.deleted for c in clients)} deleted")
    assert has_worked()
    # The tag names only the newest image of each repository; the others are untagged, but kept: let
    # them expire.
    answer = cluster.call(2, "/api/v1/gc/settings", "PUT", {"untagged": "1s", "force": True})
    assert answer.status == 200, answer
    until_gone(cluster, referenced(cluster, [*(f"gc-dev/{i}" for i in range(4)), "gc-prod/0"]))
    assert cluster.call(3, "/api/v1/gc/settings", "DELETE").status == 204
    bytes_gone = sum(cluster.call(i, "/api/v1/gc").json()["collected"]["bytes"] for i in (1, 2, 3))
    assert bytes_gone > 0


@pytest.mark.long
def test_a_node_that_was_away_drops_what_the_others_did(collecting):
    cluster = collecting
    kept = referenced(cluster, ["gc-away/kept"])
    before = files_of(cluster, 1)
    cluster.push_image(1, "gc-away/kept", "latest", "away-kept")
    digest = cluster.push_image(1, "gc-away/gone", "latest", "away-gone")
    kept = before | referenced(cluster, ["gc-away/kept"])
    caisson.wait_until(lambda: len(files_of(cluster, 3) - before) == 6, 30, "all copies at node 3")
    cluster.kill(3)
    assert cluster.call(1, f"/v2/gc-away/gone/manifests/{digest}", "DELETE").status == 202
    cluster.end_undo()
    caisson.wait_until(lambda: files_of(cluster, 1) == files_of(cluster, 2) == kept, 60,
                       "gone at the nodes that are up")
    assert len(files_of(cluster, 3) - kept) == 3
    cluster.restart(3)
    until_gone(cluster, kept)


def test_files_that_nobody_knows_go(collecting):
    """Like files of a manifest that its quota refused, on nodes that were asked for a copy."""
    cluster = collecting
    before = files_of(cluster, 1)
    manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": [],
                           "config": {"mediaType": caisson.CONFIG, "size": 2,
                                      "digest": "sha256:" + "0" * 64}}).encode().ljust(caisson.COPIED)

    def leaves_a_file():
        refused = cluster.put_manifest(1, "gc-unknown/a", "v1", manifest)
        assert refused.status in (400, 404), refused
        return caisson.digest_of(manifest) in files_of(cluster, 1)
    caisson.wait_until(leaves_a_file, 10, "a file that nobody knows")
    until_gone(cluster, before, 120)


def test_what_keeps_it_and_what_would_go(collecting, run, tmp_path):
    cluster = collecting
    (tmp_path / "password").write_text(cluster.admin[1])

    def caisson_says(*arguments):
        return run(*arguments, "--server", cluster.url(2), "--user", "admin", "--password-file",
                   tmp_path / "password")

    digest = cluster.push_image(1, "gc-why/a", "v1", "why")
    layer = caisson.digest_of(cluster.image("why")[1])
    done = caisson_says("gc", "why", digest)
    assert done.returncode == 0 and "kept by tags: v1" in done.stdout, done
    done = caisson_says("gc", "why", layer)
    assert done.returncode == 0 and f"kept by manifests: {digest}" in done.stdout, done
    # The image is running: its tag may be removed, the image may not.
    done = caisson_says("lease", "create", f"gc-why/a@{digest}", "--holder", "cluster/eu", "--for", "1h")
    assert done.returncode == 0, done
    assert "cluster/eu" in caisson_says("lease", "list", "gc-why/a").stdout
    assert caisson_says("gc", "update", "--untagged", "1s", "--force").returncode == 0
    assert cluster.call(3, "/v2/gc-why/a/manifests/v1", "DELETE").status == 202
    refused = cluster.call(3, f"/v2/gc-why/a/manifests/{digest}", "DELETE")
    assert refused.status == 403 and "cluster/eu" in refused.error()[1], refused
    assert "kept by leases: cluster/eu" in caisson_says("gc", "why", digest).stdout
    caisson.let_pass(2)  # Longer than untagged manifests are kept.
    assert cluster.call(1, f"/v2/gc-why/a/manifests/{digest}").status == 200
    done = caisson_says("lease", "delete", f"gc-why/a@{digest}", "--holder", "cluster/eu")
    assert done.returncode == 0, done
    # A pull would keep the image.
    caisson.wait_until(lambda: cluster.end_undo() and why(cluster, 1, digest).status == 404, 60,
                       "the untagged manifest is collected")
    assert cluster.call(1, f"/v2/gc-why/a/manifests/{digest}").status == 404
    caisson.wait_until(lambda: why(cluster, 2, layer).status == 404, 60, "and its layer")
    assert caisson_says("gc", "run", "--dry-run").returncode == 0
    assert cluster.call(1, "/api/v1/gc/settings", "DELETE").status == 204


def lone_blob(cluster, repository, seed):
    """Pushes content that no manifest will ever refer to."""
    return cluster.push_blob(1, repository, random.Random(seed).randbytes(1000))


@pytest.mark.long
def test_leaders_that_change_all_the_time_collect(collecting):
    """No leader leads for a whole lease period."""
    cluster = collecting
    digest = lone_blob(cluster, "gc-moving/a", "moving")

    def is_gone():
        changed = cluster.call(cluster.leader(), "/api/v1/cluster/leader", "POST", b"{}")
        assert changed.status in (200, 202, 409, 503), changed
        caisson.let_pass(LEASE / 3)
        return why(cluster, 2, digest).status == 404
    caisson.wait_until(is_gone, 60, "the blob is collected while leaders change")


@pytest.mark.slow
def test_the_preview_shows_content_as_soon_as_it_is_due(fresh_cluster):
    """Otherwise, it would contradict the status for a moment."""
    cluster = fresh_cluster(nodes=1, extra="collect_interval_ms: 600000\n")  # Collects only on request.
    set_lease(cluster, 1)
    for number in (1, 2):
        lone_blob(cluster, "gc-due/a", number)
        caisson.let_pass(1.52)  # A grace period lasts one and a half times the setting.
        assert cluster.call(1, "/api/v1/gc/preview").json()["blobs"] == number


@pytest.mark.slow
def test_status_tells_what_is_due_and_why_it_stays(fresh_cluster, run):
    cluster = fresh_cluster(extra="collect_interval_ms: 600000\n")  # Collects only on request.
    nodes = (1, 2, 3)

    def all_say(state):
        told = [cluster.status(i)["collection"] for i in nodes]
        return told[0] if {one["state"] for one in told} == {state} else None

    first = caisson.wait_until(lambda: all_say("idle"), 30, "nothing is due")
    assert "last" not in first and first["due_leases"] == 0, first
    set_lease(cluster, 1)
    lone_blob(cluster, "gc-told/a", "told")
    caisson.wait_until(lambda: all_say("running"), 30, "its lease ends")
    assert cluster.call(2, "/api/v1/gc/preview").json()["blobs"] == 1
    set_lease(cluster, 600)
    for node in nodes:
        cluster.kill(node)
    cluster.start()
    # No member has followed the log for a whole lease period yet.
    waiting = caisson.wait_until(lambda: all_say("waiting"), 30, "new processes are not sure")
    assert waiting["due_leases"] == 1 and waiting["starts_in_seconds"] > 0, waiting
    said = run("cluster", "status", env=admin_env(cluster, 2)).stdout
    assert "garbage collection: the leader has just started" in said, said
    # Requested too early: it is collected as soon as that is safe.
    assert cluster.call(3, "/api/v1/gc", "POST", b"").status == 202
    set_lease(cluster, 1)
    done = caisson.wait_until(lambda: all_say("idle"), 30, "it was taken")
    assert done["last"]["blobs"] == 1 and done["last"]["bytes"] == 1000, done
    # A link expires, but the content has a longer lease because it was pushed elsewhere.
    digest = lone_blob(cluster, "gc-told/a", "told")
    caisson.wait_until(lambda: all_say("running"), 30, "its lease ends")
    set_lease(cluster, 600)
    assert lone_blob(cluster, "gc-told/b", "told") == digest
    assert cluster.call(1, f"/v2/gc-told/b/blobs/{digest}", "DELETE").status == 202
    would_go = cluster.call(2, "/api/v1/gc/preview").json()
    assert (would_go["links"], would_go["blobs"]) == (1, 0), would_go


@pytest.mark.long
def test_a_layer_that_is_collected_on_its_way_stays_on_no_disk(fresh_cluster):
    cluster, size = fresh_cluster(extra="repair_rate: 3MiB\n"), 24 << 20

    def sizes():
        """Of the large files on each disk, whole or not."""
        return [sum(path.stat().st_size for part in ("blobs", "uploads")
                    for path in (cluster.data_dir(node) / part).rglob("*") if path.is_file()) >> 21 << 21
                for node in (1, 2, 3)]
    cluster.push_blob(1, "model", os.urandom(size))
    caisson.wait_until(lambda: 0 < min(sizes()) < size / 2, 20, "the third copy is on its way")
    command.run(cluster, "repository", "delete", "model", "--yes")
    command.run(cluster, "gc", "run", "--now", "--yes")
    caisson.wait_until(lambda: not any(sizes()), 20, "no disk has the layer")
    assert "repair" not in "".join(line for node in (1, 2, 3) for line in cluster.log(node).splitlines()
                                   if "WARN" in line.upper())
