"""The life of a model whose layers are larger than a node's memory limit, from a push that loses its node to the
deletion. This process never holds a whole layer either. Uses only the standard library, because scripts/bench runs it
with layers of gigabytes."""
import contextlib
import hashlib
import json
import multiprocessing
import os
import pathlib
import re
import shutil
import subprocess
import threading
import time

import caisson
import pipelines
from artifacts import file_of
from command import environment
from restores import blob_file

NODES = (1, 2, 3)
MODEL_PACK = "application/vnd.cncf.model."
MIB = 1 << 20
RANGE_MIB = 16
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

    def try_one(self, cluster, node, location, number):
        try:
            return self.send(cluster, node, location, number, number + 1)
        except AssertionError:
            return None

    def push(self, cluster, repository, receiver, is_killed):
        """With is_killed, the receiving node is killed after half of the layer, in the middle of a request. The
        client then asks another node for the upload's offset, and continues there."""
        start = cluster.call(receiver, f"/v2/{repository}/blobs/uploads/", "POST", b"")
        caisson.expect(start, 202)
        half, other = self.mib // 2, receiver % 3 + 1
        location = self.send(cluster, receiver, start.headers["Location"], 0, half)
        if is_killed:
            def killing():
                yield from self.pieces(half, half + 8)
                cluster.kill(receiver)
                raise ConnectionError("killed")
            with contextlib.suppress(ConnectionError):
                cluster.call(receiver, location, "PATCH", killing(), {"Content-Length": str(9 * MIB)})
            stands = caisson.wait_until(lambda: cluster.call(other, location).headers.get("Range"), 20, "a takeover")
            assert stands == f"0-{half * MIB - 1}", stands
            cluster.restart(receiver)
            cluster.wait_ready()
        location = self.send(cluster, other, location, half, self.mib)
        caisson.expect(cluster.call(other, f"{location}?digest={self.digest}", "PUT", b"", timeout=600), 201)


class Model:
    """layers: their number; mib: the size of each. directory: for the pulled model and the backup. The disk needs
    four times the model's size."""

    def __init__(self, cluster, layers, mib, directory):
        self.cluster, self.directory = cluster, pathlib.Path(directory)
        self.layers = [Layer(mib) for _ in range(layers)]
        self.mib = layers * mib
        self.seconds = 60 + self.mib // 10  # For one step, on a disk as slow as 10 MiB/s.
        self.name = pipelines.new_pipeline(cluster, test={"write": "open", "from": "dev"})
        cluster.make_leader(SmallPulls.NODE)  # The loss of the leader has its own measurements.

    def push(self):
        repository = f"dev/{self.name}/web"
        for number, layer in enumerate(self.layers):
            layer.push(self.cluster, repository, 2, is_killed=number == 0)
        config = json.dumps({"descriptor": {"name": "large"}, "config": {}, "modelfs": {
            "type": "layers", "diffIds": [layer.digest for layer in self.layers]}}).encode()
        self.cluster.push_blob(1, repository, config)
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": caisson.MANIFEST, "artifactType": MODEL_PACK + "manifest.v1+json",
            "config": {"mediaType": MODEL_PACK + "config.v1+json", "digest": caisson.digest_of(config),
                       "size": len(config)},
            "layers": [{"mediaType": MODEL_PACK + "weight.v1.raw", "digest": layer.digest, "size": layer.mib * MIB}
                       for layer in self.layers]}).encode()
        caisson.expect(self.cluster.put_manifest(2, repository, "1.0", manifest), 201)

    def promote(self):
        answer = pipelines.ask(self.cluster, 3, self.name, "dev", "test", "1.0")
        assert answer.status in (200, 201) and answer.json()["state"] == "committed", answer

    def files(self):
        return [file_of(self.cluster, node, layer.digest) for node in NODES for layer in self.layers]

    def wait_copies(self):
        caisson.wait_until(lambda: all(path.exists() for path in self.files()), self.seconds, "all copies exist")
        self.cluster.wait_copies()

    def pull_ranges(self):
        """Asks each node in turn."""
        for layer in self.layers:
            for number, first in enumerate(range(0, layer.mib, RANGE_MIB)):
                end = min(first + RANGE_MIB, layer.mib)
                answer = self.cluster.call(NODES[number % 3], f"/v2/test/{self.name}/web/blobs/{layer.digest}",
                                           headers={"Range": f"bytes={first * MIB}-{end * MIB - 1}"})
                assert answer.status == 206 and answer.body == b"".join(layer.pieces(first, end)), answer.status

    def pull(self):
        """Pulls with skopeo, which checks each digest."""
        host = self.cluster.url(2).removeprefix("http://")
        place = self.directory / "pulled"
        self.run("skopeo", "--insecure-policy", "copy", "--src-tls-verify=false", "--src-creds",
                 ":".join(self.cluster.admin), f"docker://{host}/test/{self.name}/web:1.0", f"dir:{place}")
        for layer in self.layers:
            assert (place / layer.digest[7:]).stat().st_size == layer.mib * MIB
        shutil.rmtree(place)

    def scrub(self):
        """Finds one wrong byte at the end of a layer."""
        with open(file_of(self.cluster, 3, self.layers[0].digest), "r+b") as file:
            file.seek(-1, os.SEEK_END)
            file.write(bytes([PIECE[-1] ^ 1]))
        done, _ = scrub_pass(self.cluster, 3, 0, self.seconds)
        assert done >= (self.mib - 16) * MIB, f"node 3 read {done} bytes"
        assert self.cluster.call(3, "/api/v1/scrub").json()["pass"]["damaged"] == 1

    def repair(self):
        caisson.wait_until(lambda: self.cluster.call(3, "/api/v1/scrub").json()["pass"]["healed"] == 1, self.seconds,
                           "the damaged copy is replaced")
        self.wait_copies()
        for path in (self.cluster.data_dir(3) / "quarantine").iterdir():  # The backup needs its space.
            path.unlink()

    def back_up(self):
        place = self.directory / "backup"
        self.run(caisson.BINARY, "backup", "create", place)
        for layer in self.layers:
            assert blob_file(place, layer.digest).stat().st_size == layer.mib * MIB

    def delete(self):
        for stage in ("test", "dev"):
            self.run(caisson.BINARY, "repository", "delete", f"{stage}/{self.name}/web", "--yes")
        self.run(caisson.BINARY, "gc", "run", "--now")
        caisson.wait_until(lambda: not any(path.exists() for path in self.files()), self.seconds, "its files are gone")

    def run(self, *command):
        done = subprocess.run(command, capture_output=True, text=True, timeout=self.seconds, check=False, env={
            **environment(self.cluster), "TMPDIR": str(self.directory), "no_proxy": "127.0.0.1"})
        assert done.returncode == 0, done

    def life(self):
        """Returns [(name, function)] in order."""
        return [("push, with a killed node", self.push), ("promotion", self.promote),
                ("third copy", self.wait_copies), ("pull in ranges", self.pull_ranges), ("pull by skopeo", self.pull),
                ("scrub of one node", self.scrub), ("repair", self.repair), ("backup", self.back_up),
                ("deletion", self.delete)]


class SmallPulls:
    """Records the milliseconds of pulls of a small image by its tag. They run in another process, which the large
    transfers of this one do not delay."""
    NODE = 1

    def __init__(self, cluster):
        self.cluster, self.times = cluster, []
        cluster.push_image(self.NODE, "small", "1", "small")
        self.ours, self.theirs = multiprocessing.Pipe()
        self.process = multiprocessing.get_context("fork").Process(target=self.run)

    def run(self):
        while not self.times or not self.theirs.poll(0.05):
            begun = time.perf_counter()
            layer, = self.cluster.call(self.NODE, "/v2/small/manifests/1").json()["layers"]
            caisson.expect(self.cluster.call(self.NODE, f"/v2/small/blobs/{layer['digest']}"), 200)
            self.times.append((time.perf_counter() - begun) * 1000)
        self.theirs.send(self.times)

    def __enter__(self):
        self.process.start()
        self.theirs.close()
        return self

    def __exit__(self, *_):
        self.ours.send("stop")
        self.times = sorted(self.ours.recv())  # It raises EOFError if a pull has failed.
        self.process.join()


def scrub_pass(cluster, node, rate, seconds=600):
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
    one = caisson.wait_until(done, seconds, "the pass ends")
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
            try:
                text = pathlib.Path(f"/proc/{self.cluster.pid(node)}/status").read_text()
                out.append(int(re.search(r"RssAnon:\s*(\d+)", text)[1]) / 1024)
            except (OSError, ValueError, TypeError):  # The node was killed.
                out.append(0)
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
