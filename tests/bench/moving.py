"""The section `moving` of scripts/bench: `caisson image import` beside skopeo and regsync, from docker-registry
into three new nodes each time, and its memory; and pulls by a virtual name beside those by the member's own."""
import contextlib
import hashlib
import json
import os
import pathlib
import random
import shutil
import statistics
import subprocess
import tempfile
import time
import types

import caisson
import go_tool
from caches import pages
from distribution import load, rounds, table
from docker_registry import DockerRegistry
from upstream import Upstream

REPOSITORIES, TAGS = 50, 4
LAYER = 200_000
MANY = 10_000
LARGE = 20_000_000_000
COPIES = 5  # At the source and on three nodes, with room to spare.
REGSYNC = ("github.com/regclient/regclient", "v0.12.1", "cmd/regsync")
TURNS = types.SimpleNamespace(turns=25)  # Many short ones: the difference is smaller than that between two runs.


class Source(caisson.Cluster):
    """docker-registry, for the tests' small client."""

    def __init__(self, url):  # pylint: disable=super-init-not-called
        self.urls, self.admin = [url], None

    def call(self, node, path, method="GET", body=None, headers=None, auth=True, timeout=60):
        url = path if path.startswith("http") else self.url(node) + path
        return caisson.request(url, method, body, headers, None, timeout)


def new_cluster(**more):
    return contextlib.closing(caisson.Cluster(is_open=True, **more))


def measure(command):
    """(seconds, peak resident MiB)"""
    begun, peak = time.monotonic(), 0
    with tempfile.TemporaryDirectory() as state, tempfile.TemporaryFile() as said, subprocess.Popen(
            [str(word) for word in command], stdout=subprocess.DEVNULL, stderr=said,
            env={**os.environ, "XDG_STATE_HOME": state}) as process:
        while process.poll() is None:
            peak = max(peak, caisson.peak_memory(process.pid))
            time.sleep(0.01)
        said.seek(0)
        assert process.returncode == 0, (command, said.read())
    return time.monotonic() - begun, peak / 2**20


# --- beside other tools -------------------------------------------------------------------------------------------

def names():
    return [f"team{n % 10}/app{n}" for n in range(REPOSITORIES)]


def fill(registry):
    client = Source(registry.url)
    for name in names():
        for tag in range(TAGS):
            config, layer, manifest = client.image(f"{name}:{tag}", LAYER)
            for blob in (config, layer):
                client.push_blob(1, name, blob)
            assert client.put_manifest(1, name, f"v{tag}", manifest).status == 201


def by_caisson(registry, cluster, _directory):
    return [caisson.BINARY, "image", "import", registry.url, "--server", cluster.url(1)]


def by_skopeo(registry, cluster, directory):
    (directory / "skopeo.yaml").write_text(json.dumps({
        registry.address: {"tls-verify": False, "images": {name: [] for name in names()}}}))
    return ["skopeo", "sync", "--all", "--src", "yaml", "--dest", "docker", "--dest-tls-verify=false",
            directory / "skopeo.yaml", cluster.url(1).removeprefix("http://")]


def by_regsync(registry, cluster, directory):
    here = cluster.url(1).removeprefix("http://")
    (directory / "regsync.yaml").write_text(json.dumps({
        "version": 1, "creds": [{"registry": one, "tls": "disabled"} for one in (registry.address, here)],
        "defaults": {"parallel": 8},
        "sync": [{"source": registry.address, "target": here, "type": "registry"}]}))
    return [go_tool.install(*REGSYNC), "once", "-c", directory / "regsync.yaml"]


def check(cluster):
    """All images are there; skopeo leaves out the first part of their names."""
    repositories = pages(cluster, "/v2/_catalog", key="repositories")
    found = [len(pages(cluster, f"/v2/{name}/tags/list")) for name in repositories]
    assert found == [TAGS] * REPOSITORIES, found


def beside_others(options, say):
    ways = {"caisson image import": by_caisson, "skopeo sync": by_skopeo}
    with contextlib.suppress(go_tool.CannotRun):
        go_tool.install(*REGSYNC)
        ways["regsync, 8 images at once"] = by_regsync
    found = {name: [] for name in ways}
    with DockerRegistry() as registry, tempfile.TemporaryDirectory(prefix="caisson-bench.") as directory:
        fill(registry)
        for _ in range(min(options.turns, 3)):
            for name, way in ways.items():
                with new_cluster() as cluster:
                    found[name].append(measure(way(registry, cluster, pathlib.Path(directory))))
                    check(cluster)
    say(f"{REPOSITORIES} repositories with {TAGS} images of {LAYER / 1e6:.1f} MB each, from docker-registry into "
        f"three new nodes; {options.busy()}. The last rows are other content, for the memory.")
    say()
    return [[name, f"{statistics.median(run[0] for run in runs):.1f}", f"{max(run[1] for run in runs):.0f}"]
            for name, runs in found.items()]


# --- memory -------------------------------------------------------------------------------------------------------

def fill_disk(directory, repositories, layer_size):
    """docker-registry's files for these repositories, which all have one image."""
    root = directory / "docker" / "registry" / "v2"

    def put(piece, times=1):
        hasher, new = hashlib.sha256(), directory / "new"
        with open(new, "wb") as file:
            for _ in range(times):
                hasher.update(piece)
                file.write(piece)
        place = root / "blobs" / "sha256" / hasher.hexdigest()[:2] / hasher.hexdigest()
        place.mkdir(parents=True)
        new.rename(place / "data")
        return {"digest": "sha256:" + hasher.hexdigest(), "size": times * len(piece)}

    directory.mkdir(exist_ok=True)
    config = put(b'{"os": "linux", "architecture": "amd64", "rootfs": {"type": "layers", "diff_ids": []}}')
    layer = put(random.Random(1).randbytes(1_000_000), layer_size // 1_000_000)
    manifest = put(json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": {"mediaType": caisson.CONFIG, **config},
        "layers": [{"mediaType": caisson.LAYER, **layer}]}).encode())["digest"]
    links = [("_manifests/tags/1/current", manifest), ("_manifests/revisions/" + manifest.replace(":", "/"), manifest),
             *(("_layers/" + one["digest"].replace(":", "/"), one["digest"]) for one in (config, layer))]
    for n in range(repositories):
        for link, digest in links:
            place = root / "repositories" / f"team{n % 100}" / f"app{n}" / link
            place.mkdir(parents=True)
            (place / "link").write_text(digest)


def memory(what, repositories, layer_size):
    with DockerRegistry() as registry, new_cluster() as cluster:
        fill_disk(registry.directory / "data", repositories, layer_size)
        seconds, peak = measure(by_caisson(registry, cluster, None))
    return [f"caisson image import, {what}", f"{seconds:.0f}", f"{peak:.0f}"]


def memories():
    has_room = shutil.disk_usage(tempfile.gettempdir()).free > COPIES * LARGE
    large = LARGE if has_room else LARGE // 10
    return [memory(f"an image of {large / 1e10:.1f} GB", 1, large // 10),
            memory(f"an image of {large / 1e9:.0f} GB", 1, large),
            memory(f"{MANY:,} repositories with one image", MANY, 1_000_000)]


# --- virtual names ------------------------------------------------------------------------------------------------

def bench_virtual(_options, say):
    """The owner is the second of three members, so that the first one is looked at for each name."""
    with Upstream() as hub, new_cluster(extra="remote_networks: [127.0.0.1]\n") as cluster:
        for path, body in (("remotes/hub", {"upstream": hub.url}),
                           ("virtuals/all", {"members": ["apps", "base", "hub"]})):
            assert cluster.call(1, f"/api/v1/{path}", "PUT", body).status == 200
        config, layer, manifest = cluster.image("virtual", 1_000_000)
        for blob in (config, layer):
            cluster.push_blob(1, "base/debian", blob)
        assert cluster.put_manifest(1, "base/debian", "12", manifest).status == 201
        caisson.wait_until(lambda: cluster.status(1)["under_replicated"] == 0, 60, "all copies")
        lines = []
        for what, path, extent in (("manifest by tag", "manifests/12", "20000x"),
                                   ("manifest by digest", "manifests/" + caisson.digest_of(manifest), "20000x"),
                                   ("layer of 1 MB", "blobs/" + caisson.digest_of(layer), "1000x")):
            found = rounds(TURNS, {name: lambda name=name: 1000 / load(
                cluster.base_port + 1, 16, extent, "GET", f"/v2/{name}/debian/{path}")["per_second"]
                for name in ("base", "all")})
            lines.append([what, f"{found['base']:.4f}", f"{found['all']:.4f}", f"{found['all'] / found['base']:.3f}",
                          "1.03"])
    say("## Virtual repositories")
    say()
    say("Pulls by 16 clients from an image in the second of a virtual repository's three members: ms for each, medians "
        f"of {TURNS.turns} short runs by turns.")
    say()
    table(say, ["", "the member's name", "the virtual name", "ratio", "aim"], lines)


def bench_moving(options, say):
    say("## Migration")
    say()
    table(say, ["", "seconds", "peak memory, MiB"], [*beside_others(options, say), *memories()])
