"""The section `remotes` of scripts/bench: images of another registry through three nodes, beside nginx as a cache in
front of the same registry. That is tests/support/programs/upstream.py, which sends 50 MB a second on each connection,
over HTTPS."""
import concurrent.futures
import contextlib
import http.client
import http.server
import itertools
import os
import pathlib
import random
import socket
import ssl
import statistics
import tempfile
import threading
import time

import caisson
import rivals
from authorities import Authorities
from distribution import load
from upstream import Upstream

CLIENTS = 100
LAYER = 8_400_000
RATE = 50_000_000
REPOSITORY = "library/app"
TURNS = 10  # Short ones, for each of --turns.
CONNECTIONS = 20  # In one turn.
numbers = itertools.count(1)


@contextlib.contextmanager
def nginx_cache(directory, upstream):
    """nginx that asks for each address once, as it has to be set up for that; the port."""
    program = rivals.need("nginx", "nginx-light")
    port = rivals.free_port()
    place = directory / f"nginx-{port}"
    place.mkdir()
    (place / "nginx.conf").write_text(
        f"daemon off; worker_processes {max(1, os.cpu_count() - 1)}; pid {place}/nginx.pid;\n"
        f"error_log {place}/error.log;\nevents {{ worker_connections 1024; }}\n"
        f"http {{ access_log off; sendfile on; tcp_nopush on; client_body_temp_path {place}/a;\n"
        f"proxy_temp_path {place}/b; fastcgi_temp_path {place}/c; uwsgi_temp_path {place}/d;\n"
        f"scgi_temp_path {place}/e; proxy_cache_path {place}/cache keys_zone=all:10m max_size=2g;\n"
        f"server {{ listen 127.0.0.1:{port}; location / {{ proxy_pass {upstream}; proxy_cache all;\n"
        "proxy_cache_valid 200 1h; proxy_cache_lock on; proxy_cache_lock_timeout 60s;\n"
        "proxy_cache_lock_age 60s; } } }\n")
    place.chmod(0o755)
    directory.chmod(0o755)
    with rivals.running([program, "-c", place / "nginx.conf"], port):
        yield port


class Registry:
    """The other registry, and the ways to it."""

    def __init__(self, cluster, hub, cache, authorities):
        self.cluster, self.hub, self.cache, self.authorities = cluster, hub, cache, authorities
        answer = cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url})
        assert answer.status == 200, answer

    def new_layer(self, size=LAYER):
        """The digest of a layer that nobody has; the nodes know the image's manifest."""
        number = next(numbers)
        layer = random.Random(number).randbytes(size)
        self.hub.push(REPOSITORY, str(number), [layer])
        for node in (1, 2, 3):
            assert self.cluster.call(node, f"/v2/hub/{REPOSITORY}/manifests/{number}").status == 200
        return caisson.digest_of(layer)

    def pull_at_once(self, ports, path):
        """CLIENTS, spread over the ports; the median of what each had to wait, in ms."""
        share = CLIENTS // len(ports)
        with concurrent.futures.ThreadPoolExecutor(len(ports)) as pool:
            found = list(pool.map(lambda port: load(port, share, f"{share}x", "GET", path), ports))
        return statistics.mean(result["p50_ms"] for result in found)

    def ports(self):
        return [self.cluster.base_port + node for node in (1, 2, 3)]


def times_of(url, path, context=None):
    """(until the first byte of the content, until the last) in ms, for one client. HTTPS needs a context."""
    address = url.split("://")[1]
    connection = (http.client.HTTPSConnection(address, timeout=60, context=context) if context
                  else http.client.HTTPConnection(address, timeout=60))
    begun = time.perf_counter()
    connection.request("GET", path)
    answer = connection.getresponse()
    assert answer.status == 200, answer.status
    answer.read(1)
    first = time.perf_counter() - begun
    while answer.read(1 << 20):
        pass
    connection.close()
    return first * 1000, (time.perf_counter() - begun) * 1000


def cold_for_many(options, registry, say):
    sent = registry.hub.sent()
    pulled = []

    def ours():
        digest = registry.new_layer()
        pulled.append(digest)
        return registry.pull_at_once(registry.ports(), f"/v2/hub/{REPOSITORY}/blobs/{digest}")
    found = {"Caisson": [ours() for _ in range(options.turns + 1)][1:]}
    share = (registry.hub.sent() - sent) / (len(pulled) * LAYER)
    # Three clients' programs here, too: what they need of the machine is the same.
    found["nginx"] = [registry.pull_at_once([registry.cache] * 3, f"/v2/{REPOSITORY}/blobs/{registry.new_layer()}")
                      for _ in range(options.turns + 1)][1:]
    caisson_ms, nginx_ms = (statistics.median(found[name]) for name in ("Caisson", "nginx"))
    say(f"| {CLIENTS} clients, median ms | {caisson_ms:.0f} | nginx: {nginx_ms:.0f} | "
        f"{caisson_ms / nginx_ms:.2f} | 1.2 |")
    say(f"| what the registry sent, in layers | {share:.2f} | 1 | {share:.2f} | 1.01 |")


def cold_for_one(options, registry, say):
    ours, direct, context = [], [], ssl.create_default_context(cafile=registry.authorities.bundle)
    for _ in range(options.turns + 1):
        digest = registry.new_layer()
        direct.append(times_of(registry.hub.url, f"/v2/{REPOSITORY}/blobs/{digest}", context))
        ours.append(times_of(registry.cluster.url(1), f"/v2/hub/{REPOSITORY}/blobs/{digest}"))
    first, whole = (statistics.median(one[i] for one in ours[1:]) for i in (0, 1))
    first_there, whole_there = (statistics.median(one[i] for one in direct[1:]) for i in (0, 1))
    say(f"| one client, ms | {whole:.0f} | direct: {whole_there:.0f} | {whole / whole_there:.2f} | 1.1 |")
    say(f"| its first byte, ms | {first:.1f} | direct: {first_there:.1f} | {first - first_there:.1f} ms later | "
        "50 ms |")


def in_short_turns(options, port, paths, beside=contextlib.nullcontext):
    """Pulls of both paths by 16 clients, for a twentieth of --seconds at a time, so that other load slows both.
    beside surrounds the turns of the first path. Returns the median of each in ms, and the quartiles of their ratio."""
    found = [], []
    for turn in range(TURNS * options.turns + 1):
        for i in (0, 1) if turn % 2 else (1, 0):
            with beside() if i == 0 else contextlib.nullcontext():
                milliseconds = load(port, 16, options.seconds / 20, "GET", paths[i])["p50_ms"]
            if turn > 0:
                found[i].append(milliseconds)
    quartiles = statistics.quantiles((one / other for one, other in zip(*found)), n=4)
    return *map(statistics.median, found), quartiles


def row(say, work, beside, found, digits):
    ours, theirs, (low, ratio, high) = found
    say(f"| {work}, 16 clients, median ms | {ours:.{digits}f} | {beside}: {theirs:.{digits}f} | "
        f"{ratio:.2f} (half of the turns: {low:.2f} to {high:.2f}) | 1.05 |")


def warm(options, registry, say):
    digest = registry.new_layer()
    layer = registry.hub.repository(REPOSITORY).blobs[digest]
    for node in (1, 2, 3):
        times_of(registry.cluster.url(node), f"/v2/hub/{REPOSITORY}/blobs/{digest}")
    registry.cluster.push_blob(1, "bench/app", layer)
    caisson.wait_until(lambda: registry.cluster.status(1)["under_replicated"] == 0, 60, "all copies")
    registry.hub.push(REPOSITORY, "warm", [layer])
    registry.cluster.push_image(1, "bench/app", "warm", "remotes")
    port = registry.ports()[0]  # By now every node has the layer.
    for work, path, digits in (("layer", f"blobs/{digest}", 1), ("tag", "manifests/warm", 2)):
        found = in_short_turns(options, port, (f"/v2/hub/{REPOSITORY}/{path}", f"/v2/bench/app/{path}"))
        row(say, f"cached {work}", "a local repository", found, digits)


@contextlib.contextmanager
def hanging_pulls(registry):
    """20 clients wait for tags, since the other registry does not answer."""
    registry.hub.mood.fail = "wait"
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.create_connection(("127.0.0.1", registry.ports()[0]))) for _ in range(20)]
        for client in clients:
            client.sendall(f"GET /v2/hub/{REPOSITORY}/manifests/none-{next(numbers)} HTTP/1.1\r\nHost: localhost\r\n"
                           "Connection: close\r\n\r\n".encode())
        time.sleep(0.1)  # Until the nodes have passed them on.
        yield
        registry.hub.mood.fail = None
        for client in clients:
            while client.recv(65536):
                pass


def beside_a_hang(options, registry, say):
    registry.cluster.push_image(1, "bench/app", "first", "remotes")
    found = in_short_turns(options, registry.ports()[0], ["/v2/bench/app/manifests/first"] * 2,
                           lambda: hanging_pulls(registry))
    row(say, "local tag while a registry hangs", "while none does", found, 2)


class Closing(http.server.BaseHTTPRequestHandler):
    """A registry that has nothing, and closes each connection after one answer."""

    def do_GET(self):
        self.server.n_requests += 1
        self.send_error(404)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


def new_connections(options, registry, say):
    """The CPU time is that of all threads of one node, with the pull that causes the connection."""
    authorities = registry.authorities
    trusted = authorities.bundle.with_name("trusted.pem")
    trusted.write_text(authorities.bundle.read_text())
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authorities.tls)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Closing) as server, contextlib.closing(caisson.Cluster(
            1, is_open=True, extra=f"remote_networks: [127.0.0.1]\nremote_ca: {trusted}\n")) as cluster:
        server.socket, server.n_requests = context.wrap_socket(server.socket, server_side=True), 0
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": f"https://127.0.0.1:{server.server_port}"})
        clock = ~cluster.pid(1) << 3 | 2  # As clock_getcpuclockid() makes it.

        def pull():
            assert cluster.call(1, f"/v2/hub/app-{next(numbers)}/manifests/1").status == 404

        def cost_ms(file):
            trusted.write_text(file.read_text())
            pull()  # This one parses the file.
            before, n = time.clock_gettime(clock), server.n_requests
            for _ in range(CONNECTIONS):
                pull()
            return (time.clock_gettime(clock) - before) * 1000 / (server.n_requests - n)

        turns = [(cost_ms(authorities.bundle), cost_ms(authorities.tls[0])) for _ in range(TURNS * options.turns)]
        server.shutdown()
    many, one = map(statistics.median, zip(*turns))
    low, ratio, high = statistics.quantiles((a / b for a, b in turns), n=4)
    say(f"| new connection with {authorities.count} CAs, ms of CPU | {many:.2f} | one CA: {one:.2f} | "
        f"{ratio:.2f} (half of the turns: {low:.2f} to {high:.2f}) | 1.2 |")


def bench_remotes(options, say):
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-bench.")))
        authorities = Authorities(directory)
        hub = stack.enter_context(Upstream(tls=authorities.tls))
        hub.mood.rate = RATE
        cache = stack.enter_context(nginx_cache(directory, hub.url))
        cluster = stack.enter_context(contextlib.closing(
            caisson.Cluster(3, is_open=True, extra=f"remote_networks: [127.0.0.1]\nremote_ca: {authorities.bundle}\n")))
        registry = Registry(cluster, hub, cache, authorities)
        say("## Pull-through caches")
        say()
        say(f"Layers of {LAYER / 1e6:.1f} MB that the registry sends at {RATE // 10**6} MB/s over HTTPS, through "
            f"three nodes that trust {authorities.count} CAs; {options.busy()}. nginx is a cache with "
            "`proxy_cache_lock`, which verifies neither the content nor the certificate.")
        say()
        say("| | Caisson | beside | ratio | aim |")
        say("|---|---|---|---|---|")
        for part in (cold_for_many, cold_for_one, warm, beside_a_hang, new_connections):
            part(options, registry, say)
        say()
