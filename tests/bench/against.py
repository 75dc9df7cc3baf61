"""`scripts/bench --against COMMIT`: today's build by turns with an earlier one, three nodes each, so that a loss of
speed shows before a release. Both get the same number of requests, and so grow alike."""
import concurrent.futures
import itertools
import json
import statistics
import time

import beside
import caisson
import distribution
import docker_push
import peers

SECONDS, TURNS = 1, 10  # Unless given.
TODAY, EARLIER = "today", "earlier"
HEAD = ["work", TODAY, EARLIER, "speed ratio", "CPU of the nodes, µs each", "CPU ratio"]
TOLERATED = 0.97  # Two clusters of one build differ by a little, too.
IDLE_MIB = 32
SMALL_BLOB = 4096
LAYERS, IMAGE_MB_A_SECOND = 5, 100


def spread(values):
    """(low, median, high), without the best and the worst tenth: one hiccup must not hide a loss."""
    ordered, cut = sorted(values), len(values) // 10
    return ordered[cut], statistics.median(ordered), ordered[-1 - cut]


def text(values, form):
    low, middle, high = spread(values)
    return f"{middle:{form}} ({low:{form}} to {high:{form}})"


def is_slower(ratios):
    _, middle, high = spread(ratios)
    return high < 1 and middle < TOLERATED


def count_for(seconds, least, trial):
    """A count from least on that takes about so many seconds, by trial(count)."""
    count = least
    trial(count)  # First requests are slow: their password is hashed, for one.
    while (took := trial(count)) < seconds / 4:
        count *= 3
    return max(least, round(count * seconds / took))


class Comparison:
    """Measures rows on both servers, and prints each as soon as it is known."""

    def __init__(self, options, say, servers):
        self.options, self.servers = options, servers
        self.table = beside.Table(say, HEAD)
        self.worse = []  # The marked rows.

    def line(self, work, is_worse, *cells):
        if is_worse:
            self.worse.append(work)
        self.table.line(f"**WORSE: {work}**" if is_worse else work, *cells)

    def row(self, work, amount, measure, prepare=lambda: None):
        """measure(server, what prepare made) does this amount of work, and gives its seconds."""
        found = beside.by_turns(self.options, {name: (lambda made, server=server: measure(server, made), server)
                                               for name, server in self.servers.items()}, prepare)
        both = found[TODAY], found[EARLIER]
        speeds = beside.ratios(*(one.seconds for one in both))
        self.line(work, is_slower(speeds), *(text([amount / took for took in one.seconds], ",.0f") for one in both),
                  text(speeds, ".2f"), " : ".join(f"{1e6 * statistics.median(one.cpu) / amount:,.1f}" for one in both),
                  text(beside.ratios(*(one.cpu for one in both)), ".2f"))

    def repeated(self, work, least, measure, each=1):
        """A row of measure(server, count), with a count from least on that takes about --seconds."""
        def trial(count):
            """The faster one's seconds: a hiccup of either must not make the rounds too short."""
            return min(measure(server, count) for server in self.servers.values())
        count = count_for(self.options.seconds, least, trial)
        self.row(work, count * each, lambda server, _: measure(server, count))


def row_memory(comparison):
    """The largest node of each. It may grow with the features, up to the limit."""
    time.sleep(2)
    today, earlier = (max(map(peers.resident_mib, server.pids)) for server in comparison.servers.values())
    comparison.line(f"idle memory of a node, MiB (at most {IDLE_MIB})", today > IDLE_MIB, f"{today:.1f}",
                    f"{earlier:.1f}", "", "", "")


def rows_manifests(comparison):
    manifests = beside.Manifests(comparison.servers.values())
    for work, request, crowds in (("reads by tag", manifests.read, (1, 64)), ("tag writes", manifests.tag, (1, 16, 64)),
                                  ("new manifests", manifests.new, (1, 16))):
        if request == manifests.new:  # And for the rows after it, which push content, too.
            for server in comparison.servers.values():
                server.quiet_seconds = peers.FILING_SECONDS
        for clients in crowds:
            comparison.repeated(f"{work} a second, {clients} at once", 16 + 4 * clients,
                                lambda server, count: request(server, clients, count)["seconds"])


def push_small(server, count):
    with docker_push.Client(server.address) as client:
        return sum(client.push(*docker_push.fresh(SMALL_BLOB)) for _ in range(count))


def rows_small_blobs(comparison):
    data, digest = docker_push.fresh(SMALL_BLOB)
    for server in comparison.servers.values():
        beside.push_all(server, [(data, digest)])
    comparison.repeated("pushes of 4 KiB a second, 1 at once", 4, push_small)
    comparison.repeated("pulls of 4 KiB a second, 16 at once", 64,
                        lambda server, count: beside.get(server, digest, 16, count)["seconds"])


def push_image(server, layers):
    """Seconds for all layers at once, the config and the manifest, which becomes the tag `large`."""
    blobs, manifest = distribution.image_of(layers)
    begun = time.perf_counter()
    with concurrent.futures.ThreadPoolExecutor(len(blobs)) as pool:
        list(pool.map(lambda blob: beside.push_all(server, [blob]), blobs))
    distribution.Pusher(server.address[1]).manifest("large", manifest)
    return time.perf_counter() - begun


def pull_image(server, count):
    """Seconds for the layers of `large`, one after the other, each so many times."""
    _, manifest = distribution.Pusher(server.address[1]).call(
        "GET", f"/v2/{distribution.REPOSITORY}/manifests/large", headers={"Accept": caisson.MANIFEST})
    return sum(beside.get(server, layer["digest"], 1, count)["seconds"] for layer in json.loads(manifest)["layers"])


def rows_image(comparison):
    size = LAYERS * max(1, round(IMAGE_MB_A_SECOND * comparison.options.seconds / LAYERS))
    work = f"of {size} MB in {LAYERS} layers, MB a second"
    comparison.row(f"push {work}", size, push_image,
                   lambda: [docker_push.fresh(size // LAYERS * beside.MB) for _ in range(LAYERS)])
    comparison.repeated(f"pull {work}", 1, pull_image, size)


def row_promotions(comparison):
    """New releases of one service, each with a version and a channel. The pushes are not timed."""
    pipeline = json.dumps({"stages": [{"name": "dev", "repos": "bench/*", "write": "open"},
                                      {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev"}]})
    as_json, numbers = {"Content-Type": "application/json"}, itertools.count()
    for server in comparison.servers.values():
        pattern = distribution.image(server.address[1])
        distribution.Pusher(server.address[1]).call("PUT", "/api/v1/pipelines/bench", pipeline, as_json)

    def promote(server, count):
        client, versions = distribution.Pusher(server.address[1]), [f"1.{next(numbers)}.0" for _ in range(count)]
        for version in versions:
            client.manifest(version, pattern.replace(distribution.UNIQUE.encode(), version.encode()))
        server.settle()
        begun = time.perf_counter()
        for version in versions:
            item = {"repo": distribution.REPOSITORY, "tag": version, "tags": [version, "stable"]}
            client.call("POST", "/api/v1/promotions", json.dumps({"pipeline": "bench", "to": "prod", "items": [item]}),
                        as_json, wanted=(200,))
        return time.perf_counter() - begun
    comparison.repeated("promotions a second, 1 at once", 4, promote)


def bench_against(options, say, program):
    """Whether today's build is nowhere worse than the program. A request that fails raises."""
    say(f"## Against {options.against.partition('=')[0]}")
    say()
    say(f"Three nodes each; clients talk to a follower. Medians of {options.turns} rounds of about {options.seconds:g} "
        "s, and their spread without the best and the worst tenth. Ratios above 1: today's build is faster, or takes "
        "less CPU. A row is worse if the whole spread of its speed ratio is under 1 and the median under "
        f"{TOLERATED}. CPU is that of all three nodes, for each request, small push or MB; {options.busy()}.")
    say()
    with peers.nodes() as today, peers.nodes(program) as earlier:
        comparison = Comparison(options, say, {TODAY: today, EARLIER: earlier})
        for rows in (row_memory, rows_manifests, rows_small_blobs, rows_image, row_promotions):
            rows(comparison)
    say()
    if options.turns < 5:
        say("With fewer than five rounds, chance alone marks rows.")
    say(f"Worse: {'; '.join(comparison.worse)}." if comparison.worse else "No row is worse.")
    return not comparison.worse
