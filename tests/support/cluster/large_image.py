"""The life of an image whose layers are larger than a node's memory limit: a push with an interruption, a
promotion, a scrub, and a pull by a real client. This process never holds a whole layer either. Uses only the
standard library, because scripts/bench runs it with layers of gigabytes."""
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time

import caisson
import pipelines

MIB = 1 << 20
PIECE = os.urandom(MIB)
MEMORY_MOST = 64  # MiB for each node, without the page cache.


class Layer:
    """A unique layer of this many MiB, generated on demand."""

    def __init__(self, mib):
        self.mib, self.mark = mib, os.urandom(8)
        hasher = hashlib.sha256()
        for piece in self.pieces(0, mib):
            hasher.update(piece)
        self.digest = "sha256:" + hasher.hexdigest()

    def pieces(self, first, end):
        for number in range(first, end):
            head = self.mark + number.to_bytes(8, "big")
            yield head + PIECE[len(head):]

    def cut_pieces(self, first, end):
        yield from self.pieces(first, end)
        raise ConnectionError("cut, as the test wants it")

    def send(self, cluster, node, location, first, end, cut_at=None):
        """Sends one PATCH with these MiB; returns the URL to continue at. With cut_at, the connection is cut
        there."""
        pieces = self.cut_pieces(first, cut_at) if cut_at else self.pieces(first, end)
        answer = cluster.call(node, location, "PATCH", pieces, {
            "Content-Type": "application/octet-stream", "Content-Length": str((end - first) * MIB),
            "Content-Range": f"{first * MIB}-{end * MIB - 1}"}, timeout=600)
        caisson.expect(answer, 202)
        return answer.headers["Location"]

    def push(self, cluster, repository, is_cut):
        """Sends each request to the next node. With is_cut, the connection breaks at three quarters, and the
        client continues from the upload's offset."""
        start = cluster.call(1, f"/v2/{repository}/blobs/uploads/", "POST", b"")
        caisson.expect(start, 202)
        half = self.mib // 2
        location = self.send(cluster, 2, start.headers["Location"], 0, half)
        if is_cut:
            try:
                self.send(cluster, 3, location, half, self.mib, cut_at=half + half // 2)
            except ConnectionError:
                pass
            stands = cluster.call(1, location)
            caisson.expect(stands, 204)
            assert stands.headers["Range"] == f"0-{half * MIB - 1}", stands.headers
            # The upload is in use until its node notices the cut. Probe with a small piece, whose refusal costs
            # little.
            location = caisson.wait_until(lambda: self.try_one(cluster, location, half), 20, "the upload goes on")
            half += 1
        location = self.send(cluster, 3, location, half, self.mib)
        end = cluster.call(1, f"{location}?digest={self.digest}", "PUT", b"", timeout=600)
        caisson.expect(end, 201)

    def try_one(self, cluster, location, number):
        try:
            return self.send(cluster, 1, location, number, number + 1)
        except AssertionError:
            return None


class Image:
    """layers: their number; mib: the size of each. directory: where the client stores the pulled image."""

    def __init__(self, cluster, layers, mib, directory):
        self.cluster, self.directory = cluster, pathlib.Path(directory)
        self.layers = [Layer(mib) for _ in range(layers)]
        self.mib = layers * mib
        self.name = pipelines.new_pipeline(cluster)

    def push(self):
        repository = f"dev/{self.name}/web"
        for number, layer in enumerate(self.layers):
            layer.push(self.cluster, repository, is_cut=number == 0)
        config = json.dumps({"architecture": "amd64", "os": "linux", "rootfs": {
            "type": "layers", "diff_ids": [layer.digest for layer in self.layers]}}).encode()
        self.cluster.push_blob(1, repository, config)
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": caisson.MANIFEST,
            "config": {"mediaType": caisson.CONFIG, "digest": caisson.digest_of(config), "size": len(config)},
            "layers": [{"mediaType": caisson.LAYER, "digest": layer.digest, "size": layer.mib * MIB}
                       for layer in self.layers]}).encode()
        caisson.expect(self.cluster.put_manifest(2, repository, "1.0", manifest), 201)

    def promote(self):
        answer = pipelines.ask(self.cluster, 3, self.name, "dev", "test", "1.0")
        assert answer.status in (200, 201) and answer.json()["state"] == "committed", answer

    def scrub(self):
        self.cluster.wait_copies(seconds=300)
        for node in (1, 2, 3):
            done, _ = scrub_pass(self.cluster, node, 0)
            assert done >= self.mib * MIB, f"node {node} read {done} bytes"

    def pull(self):
        """Pulls with skopeo, which checks each digest."""
        host = self.cluster.url(2).removeprefix("http://")
        place = self.directory / "pulled"
        done = subprocess.run(
            ["skopeo", "--insecure-policy", "copy", "--src-tls-verify=false", "--src-creds",
             ":".join(self.cluster.admin), f"docker://{host}/test/{self.name}/web:1.0", f"dir:{place}"],
            capture_output=True, text=True, timeout=1800, check=False,
            env={**os.environ, "TMPDIR": str(self.directory), "no_proxy": "127.0.0.1"})
        try:
            assert done.returncode == 0, done.stderr
            for layer in self.layers:
                assert (place / layer.digest[7:]).stat().st_size == layer.mib * MIB
        finally:
            shutil.rmtree(place, ignore_errors=True)

    def life(self):
        """Returns [(name, function)] in order."""
        return [("push, one layer cut and resumed", self.push), ("promotion", self.promote),
                ("scrub by each node", self.scrub), ("pull by skopeo", self.pull)]


def scrub_pass(cluster, node, rate):
    """Returns (bytes, seconds) of a whole pass at this rate."""
    def last():
        return cluster.call(node, "/api/v1/scrub").json()["pass"] or {"started": None, "finished": None}

    before = last()["started"]
    begun = time.perf_counter()
    answer = cluster.call(node, "/api/v1/scrub", "POST", {"bytes_per_second": rate})
    assert answer.status == 202, answer

    def done():
        now = last()
        return now["started"] != before and now["finished"] and now
    one = caisson.wait_until(done, 600, "the pass ends")
    return one["bytes"], time.perf_counter() - begun


class Watch:
    """Records the peak resident memory of each node in MiB, without the page cache."""

    def __init__(self, cluster):
        self.cluster, self.most = cluster, [0.0] * cluster.nodes
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def now(self):
        out = []
        for node in range(1, self.cluster.nodes + 1):
            text = pathlib.Path(f"/proc/{self.cluster.pid(node)}/status").read_text()
            out.append(int(re.search(r"RssAnon:\s*(\d+)", text).group(1)) / 1024)
        return out

    def run(self):
        is_over = False
        while not is_over:  # Take at least one sample of short steps.
            is_over = self.stop.wait(0.05)
            self.most = [max(pair) for pair in zip(self.most, self.now())]

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()
