"""The section `repositories` of scripts/bench: lists of many tags, a stream of small blobs into a cache, and how long
a new name for a repository takes."""
import http.client
import json
import pathlib
import statistics
import tempfile
import time

import caisson
import rivals
from distribution import Pusher, image, load, rounds, table

SIZES = (10_000, 50_000)
BLOBS = 300
BLOB = 20_000
CACHE = 15_000_000  # Two streams and a half, so that each one makes room.


def push_blob(pusher, repository, data):
    digest = caisson.digest_of(data)
    headers, _ = pusher.call("POST", f"/v2/{repository}/blobs/uploads/")
    where = headers["Location"]
    pusher.call("PUT", f"{where}{'&' if '?' in where else '?'}digest={digest}", data,
                {"Content-Type": "application/octet-stream"})
    return digest


def fill(port, repository, there, size, manifest):
    """Tags from `there` to `size`, each of a manifest of its own."""
    load(port, min(16, size - there), f"{size - there}x", "PUT", f"/v2/{repository}/manifests/t%", manifest,
         [f"Content-Type: {caisson.MANIFEST}"])


def took_ms(port, path):
    """One answer, read to its end."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=120)
    begun = time.perf_counter()
    connection.request("GET", path)
    answer = connection.getresponse()
    content = answer.read()
    assert answer.status == 200, content[:300]
    connection.close()
    return (time.perf_counter() - begun) * 1000


def lists(options, ours, theirs, say):
    lines, there = [], 0
    manifests = {port: image(port) for port in (ours, theirs)}
    for size in SIZES:
        for port, manifest in manifests.items():
            fill(port, "bench/app", there, size, manifest)
        there = size
        calls = {"names, docker-registry": (theirs, "/v2/bench/app/tags/list"),
                 "names": (ours, "/v2/bench/app/tags/list"),
                 "the 100 newest with size and platforms": (ours, "/api/v1/repositories/bench/app/tags"),
                 "the 100 highest versions": (ours, "/api/v1/repositories/bench/app/tags?order=version"),
                 "usage": (ours, "/api/v1/usage?repositories=bench/app")}
        found = rounds(options, {name: lambda call=call: took_ms(*call) for name, call in calls.items()})
        lines += [[name, f"{size:,}", f"{value:.1f}"] for name, value in found.items()]
    table(say, ["list", "tags", "ms"], lines)


def stream(port, repository, number):
    """Small blobs over one connection, then the image that names them; blobs per second."""
    pusher = Pusher(port)
    layers = []
    begun = time.perf_counter()
    for i in range(BLOBS):
        blob = f"{repository} {number} {i} ".encode().ljust(BLOB, b".")
        layers.append({"mediaType": caisson.LAYER, "size": BLOB, "digest": push_blob(pusher, repository, blob)})
    took = time.perf_counter() - begun
    config = dict(layers[0], mediaType="application/vnd.buildkit.cacheconfig.v0")
    manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": config, "layers": layers}
    pusher.call("PUT", f"/v2/{repository}/manifests/main", json.dumps(manifest).encode(),
                {"Content-Type": caisson.MANIFEST})
    return BLOBS / took


def caches(options, port, say):
    body = {"repositories": "cache/**", "max_bytes": CACHE}
    Pusher(port).call("PUT", "/api/v1/caches", json.dumps(body).encode(), {"Content-Type": "application/json"})
    numbers = iter(range(1000))
    found = rounds(options, {name: lambda name=name: stream(port, name, next(numbers))
                             for name in ("cache/layers", "bench/layers")})
    say(f"One client pushes {BLOBS} blobs of {BLOB // 1000} kB: {found['cache/layers']:.0f} a second into a full "
        f"cache, {found['bench/layers']:.0f} into an ordinary repository "
        f"({found['cache/layers'] / found['bench/layers']:.2f} times).")
    say()


def new_names(options, port, say):
    manifest, pusher = image(port), Pusher(port)
    for part in (json.loads(manifest)["config"], *json.loads(manifest)["layers"]):
        pusher.call("POST", f"/v2/bench/named-0/blobs/uploads/?mount={part['digest']}&from=bench/app")
    fill(port, "bench/named-0", 0, 2000, manifest)
    times = []
    for turn in range(options.turns):
        body = {"from": f"bench/named-{turn}", "to": f"bench/named-{turn + 1}"}
        begun = time.perf_counter()
        Pusher(port).call("POST", "/api/v1/renames", json.dumps(body).encode(), {"Content-Type": "application/json"})
        times.append((time.perf_counter() - begun) * 1000)
    say(f"A new name for a repository with 2,000 tags takes {statistics.median(times):.0f} ms; other writes wait "
        "meanwhile.")
    say()


def bench_repositories(options, say):
    say("## Lists, build caches and renames")
    say()
    say(f"Three nodes; {options.busy()}.")
    say()
    with tempfile.TemporaryDirectory(prefix="caisson-bench.") as at, \
            rivals.registry(pathlib.Path(at)) as theirs, rivals.cluster(3) as three:
        ours = three.base_port + 1
        lists(options, ours, theirs, say)
        caches(options, ours, say)
        new_names(options, ours, say)
