"""The questions of the benchmark pages (see report.py), one for each table. Each gets the options, a report.Answer for
its rows, and enter(), which keeps a context open until the question has ended."""
import concurrent.futures
import itertools
import json
import os
import pathlib
import re
import subprocess
import tempfile
import time

import against
import beside
import caisson
import company
import crane_push
import distribution
import docker_push
import etcd
import headlines
import links
import peers
import release
import replicated
import report
import rivals
import rollout
import sick_disks
import sink
import stages
import zb

SECONDS, TURNS = 0.5, 5  # Unless given.
OURS = "Caisson"  # The contender that --profile watches.
MB = beside.MB
NODES = (3, 5, 9)
TAGS = (10_000, 100_000, 1_000_000)
TAGS_A_REQUEST = 100


def scaled(options, amount):
    return amount // 100 if options.quick else amount


def directory(enter):
    return pathlib.Path(enter(tempfile.TemporaryDirectory(prefix="caisson-bench.")))


def turns_of(options, servers, act, prepare=lambda: None, by_hand=None):
    """beside.by_turns() of act(server). by_hand: {name: a function that gives seconds}, which take turns, too."""
    return beside.by_turns(options, {
        **{server.name: (lambda _, server=server: act(server), server) for server in servers},
        **{name: (lambda _, work=work: work(), None) for name, work in (by_hand or {}).items()}}, prepare)


def turns_of_requests(options, servers, clients, request):
    """(what turns_of() found, the count) for request(server, clients, count), which gives seconds. A round of the
    slowest server takes about --seconds."""
    count = against.count_for(options.seconds, 16 + 4 * clients,
                              lambda count: max(request(server, clients, count) for server in servers))
    return turns_of(options, servers, lambda server: request(server, clients, count)), count


def seconds_of(request):
    return lambda *arguments: request(*arguments)["seconds"]


def clients_text(clients):
    return "1 client" if clients == 1 else f"{clients} clients"


# --- a real client --------------------------------------------------------------------------------

def new_image(options, crane):
    """Its layers."""
    layers = [docker_push.fresh(scaled(options, 20 * MB)) for _ in range(5)]
    crane.prepare(layers)
    return layers


def ask_crane(options, answer, enter):
    at = directory(enter)
    crane = crane_push.Crane(at)
    plain = enter(peers.registry(options.beside or "zot"))
    syncing = plain if options.beside else enter(peers.registry("zot", syncs=True))
    registries = list(dict.fromkeys([plain, syncing]))
    one, three = enter(peers.nodes(name="one node", count=1)), enter(peers.nodes())
    discards, one_copy, two_copies = (enter(sink.running(name, copies)) for copies, name in
                                      enumerate(("discarding", "one copy by hand", "two copies by hand")))
    one.quiet_seconds = three.quiet_seconds = 0.15  # For the files of the config and the manifest.
    layers = []

    def next_image():
        layers[:] = new_image(options, crane)
    found = turns_of(options, [one, plain, one_copy, discards, two_copies, *registries[1:], three], crane.push,
                     next_image)
    work = "push of 100 MB in five layers"
    answer.compared(f"{work} to one node", found, one.name, plain.name, 1.1, limits=[one_copy.name, discards.name])
    answer.compared(work, found, OURS, syncing.name, 0.8, limits=[two_copies.name, discards.name])
    answer.compared(work, found, OURS, plain.name, limits=[two_copies.name])

    crane.as_files()
    files = enter(peers.files(at))
    found = turns_of(options, [three, syncing, files], crane.pull, expire_checks)
    answer.compared("pull of 100 MB in five layers", found, OURS, syncing.name, 1.1, limits=[files.name])

    found = turns_of(options, [three, syncing, two_copies, discards], crane.push,
                     lambda: crane.prepare([*layers, docker_push.fresh(scaled(options, 2_500_000))]))
    answer.compared("push of a new top layer of 2.5 MB", found, OURS, syncing.name, 1,
                    limits=[two_copies.name, discards.name])


def ask_tls(options, answer, enter):
    at = directory(enter)
    tls = rivals.certificate(at)
    crane = crane_push.Crane(at, tls[0])
    peer = enter(peers.registry("zot", syncs=True, tls=tls))
    servers = [enter(peers.nodes(tls=tls)), peer]
    answer.compared("push of 100 MB with TLS and a login",
                    turns_of(options, servers, crane.push, lambda: new_image(options, crane)), OURS, peer.name)
    answer.compared("pull of 100 MB with TLS and a login", turns_of(options, servers, crane.pull, expire_checks), OURS,
                    peer.name)


# --- large reads ----------------------------------------------------------------------------------

def expire_checks():
    """A round must not profit from the checks of the previous round."""
    time.sleep(peers.TRUST_SECONDS)


def read_once(path):
    """Seconds to read the file from the page cache, as a check of its bytes has to."""
    into, begun = bytearray(1 << 18), time.perf_counter()
    with open(path, "rb", buffering=0) as file:
        while file.readinto(into):
            pass
    return time.perf_counter() - begun


def curl(server, digest):
    return float(subprocess.run(
        [rivals.need("curl", "curl"), "-sSf", "--noproxy", "*", "-o", os.devnull, "-w", "%{time_total}",
         f"http://{server.address[0]}:{server.address[1]}{server.blob_path(digest)}"],
        check=True, capture_output=True, text=True, timeout=60, env={**os.environ, "LC_ALL": "C"}).stdout)


def ask_get(options, answer, enter):
    at = directory(enter)
    data, digest = docker_push.fresh(scaled(options, 500 * MB))
    path = at / "www" / digest
    path.parent.mkdir()
    path.write_bytes(data)
    peer = enter(peers.files(at) if options.beside in (None, "nginx") else peers.registry(options.beside))
    servers = [enter(peers.nodes()), peer]
    for server in servers:
        if server.name != "nginx":
            beside.push_all(server, [(data, digest)])
            server.settle()
    del data
    for work, act, by_hand in (
            ("GET of 500 MB by curl", lambda server: curl(server, digest), True),
            ("GET of 500 MB, discarded", lambda server: beside.get(server, digest, 1, 1)["seconds"], True),
            ("16 GETs of 500 MB at once, discarded", lambda server: beside.get(server, digest, 16, 16)["seconds"],
             False)):
        limits = {"reading it once": lambda: read_once(path)} if by_hand else {}
        answer.compared(work, turns_of(options, servers, act, expire_checks, limits), OURS, peer.name,
                        0.95 if "curl" in work else None, limits=list(limits))


# --- small requests -------------------------------------------------------------------------------

def ask_etcd(options, answer, enter):
    peer, ours = enter(etcd.leader()), enter(peers.nodes(at_leader=True))
    ours.login = None  # As for etcd.
    write = {ours: seconds_of(beside.Manifests([ours]).tag), peer: etcd.write}
    for clients in (1, 16, 64):
        found, count = turns_of_requests(options, [ours, peer], clients,
                                         lambda server, *more: write[server](server, *more))
        answer.compared(f"tag writes, {clients_text(clients)}", found, OURS, peer.name, count=count)


# --- memory and failover --------------------------------------------------------------------------

def ask_memory(options, answer, enter):
    def resident(pair):
        return [max(map(peers.resident_mib, server.pids)) for server in pair]

    pairs, new = [], []
    blobs = [docker_push.fresh(60_000) for _ in range(900)]
    for _ in range(min(options.turns, 3)):
        peer = enter(peers.registry("zot"))
        pairs.append((enter(peers.nodes()), peer))
        time.sleep(2)
        new.append(resident(pairs[-1]))
    with concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:  # Memory does not need an idle machine.
        for servers in reversed(list(zip(*pairs))):
            list(pool.map(lambda server: beside.push_all(server, blobs), servers))
    time.sleep(8)
    for work, rounds in (("memory of an idle node", new), ("memory after 900 blobs of 60 kB", map(resident, pairs))):
        ours, theirs = zip(*rounds)
        answer.memory(work, ours, peer.name, theirs, against.IDLE_MIB)


def ask_failover(options, answer, _enter):
    done = subprocess.run([caisson.ROOT / "scripts" / "kill-run", "--faults", "kill,pause", "--rounds",
                           str(options.turns)], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-1000:]
    for fault, label in (("kill", "killed"), ("pause", "paused")):
        gaps = json.loads(re.search(rf"{fault} of the leader.*all (\[.*?\])", done.stdout)[1])
        answer.alone(f"the next write after the leader is {label}", report.figure(gaps, "ms"))

    def text(seconds):
        return f"over {sick_disks.PATIENCE} s" if None in seconds else report.figure(seconds, "s")

    def aim(seconds, most):
        return report.verdict(f"{most} s", None not in seconds and max(seconds) <= most)

    rounds = range(min(options.turns, 3))
    pushed, unready, named = zip(*(sick_disks.caisson_hangs() for _ in rounds))
    answer.alone("the next push after the leader's disk hangs", text(pushed), aim(pushed, 5), "etcd",
                 text([sick_disks.etcd_hangs() for _ in rounds]))
    answer.alone("until that node's `/readyz` fails", text(unready), aim(unready, 10))
    answer.alone("until `status` at another node reports the hung disk", text(named), aim(named, 10))
    seconds = 3 if options.quick else max(20, options.seconds)
    elections, alarms, checks = sick_disks.load_on_slow_disks(seconds)
    answer.alone(f"{seconds:.0f} s of full load, with syncs of 50 ms on all nodes",
                 f"{elections} elections, {alarms} false alarms in {checks} checks",
                 report.verdict("0 of each", elections + alarms == 0))


# --- growth ---------------------------------------------------------------------------------------

def ask_many_nodes(options, answer, enter):
    servers = [enter(peers.nodes(name=f"{count} nodes", count=count)) for count in NODES]
    manifests, crane = beside.Manifests(servers), crane_push.Crane(directory(enter))
    answer.grown("push of 100 MB by crane", turns_of(options, servers, crane.push, lambda: new_image(options, crane)))
    answer.grown("reads by tag, 64 clients", *turns_of_requests(options, servers, 64, seconds_of(manifests.read)))
    found, count = turns_of_requests(options, servers, 16, seconds_of(manifests.tag))
    answer.grown("tag writes, 16 clients", found, count)
    answer.sizes("CPU of the average node for such a write", "µs", {
        server.name: [1e6 * cpu / count / len(server.pids) for cpu in found[server.name].cpu] for server in servers})


def fill(server, manifest, count):
    """Writes the tags t0 and following, as many with each request as it may have."""
    def write(firsts):
        pusher = distribution.Pusher(server.address[1])
        for first in firsts:
            tags = "&".join(f"tag=t{number}" for number in range(first, min(first + TAGS_A_REQUEST, count)))
            pusher.manifest(f"{caisson.digest_of(manifest)}?{tags}", manifest)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(write, [range(0, count, TAGS_A_REQUEST)[part::4] for part in range(4)]))
    server.settle()


def list_pages(server, count):
    """Seconds for the first thousand tags, twenty times."""
    pusher, begun = distribution.Pusher(server.address[1]), time.perf_counter()
    for _ in range(20):
        _, page = pusher.call("GET", f"/v2/{distribution.REPOSITORY}/tags/list?n={count}")
    took = time.perf_counter() - begun
    assert len(json.loads(page)["tags"]) == count, page[:300]
    return took


def ask_many_tags(options, answer, enter):
    sizes = {enter(peers.nodes(name=f"{count:,} tags")): scaled(options, count) for count in TAGS}
    manifests, least = beside.Manifests(sizes), min(sizes.values())
    for server, size in sizes.items():
        fill(server, manifests.known, size)

    def scattered(server, count, method, body=None):
        """Requests to tags from all over the repository. The step is prime, so none comes twice before all came."""
        return manifests.load(server, 64, count, method, f"t%0,7919,{sizes[server]}", body)
    answer.grown("reads by tag, 64 clients",
                 turns_of(options, sizes, lambda server: scattered(server, least, "GET")["seconds"]), least)
    answer.grown("lists of 1,000 tags, 1 client",
                 turns_of(options, sizes, lambda server: list_pages(server, least // 10)), 20)

    numbers, targets, slowest = itertools.count(2), [], {server.name: 0 for server in sizes}
    moves = max(64, least // 2)

    def next_target():
        targets.append(manifests.pattern.replace(distribution.UNIQUE.encode(), b"%d" % next(numbers)))
        for server in sizes:
            distribution.Pusher(server.address[1]).manifest("v1", targets[-1])

    def move(server):
        result = scattered(server, moves, "PUT", targets[-1])
        slowest[server.name] = max(slowest[server.name], result["max_ms"])
        return result["seconds"]
    answer.grown("moves of tags, 64 clients", turns_of(options, sizes, move, next_target), moves)
    answer.sizes("the slowest of all these moves", "ms", {name: [ms] for name, ms in slowest.items()}, is_plotted=False)
    answer.sizes("anonymous memory of the largest node at the end", "MiB", {
        server.name: [max(peers.resident_mib(pid, "RssAnon") for pid in server.pids)] for server in sizes},
        is_plotted=False)


# In the order of the page, so that an interrupted run has measured what matters most.
ALL = {"headlines": headlines.ask_headlines, "release": release.ask_release, "rollout": rollout.ask_rollout,
       "replicated": replicated.ask_replicated, "links": links.ask_links, "failover": ask_failover,
       "company": company.ask_company,
       "crane": ask_crane, "tls": ask_tls, "zb": zb.ask_zb, "get": ask_get, "etcd": ask_etcd, "memory": ask_memory,
       "many-nodes": ask_many_nodes, "many-tags": ask_many_tags, "stages": stages.ask_stages}
PROFILED = ("release", "links", "crane", "tls", "zb", "get", "etcd")
