"""`scripts/bench zb`: zot's own benchmark, with one node, three nodes and zot by turns.

zb makes one blob of each size when it starts, and all its tests push that blob again and again, each time to a new
repository. So one process runs all tests of a size, in zb's own order."""
import collections
import re
import shutil
import statistics
import subprocess
import tempfile

import beside
import go_tool
import peers
import report
import rivals

CLIENTS = 10
TESTS = ("Push Monolith", "Push Chunk Streamed", "Pull", "Pull 75% and Push 25% Mixed")
REQUESTS = {"1MB": 100, "10MB": 50, "100MB": 10}  # Of all clients together, in each test of that size.
AIMS = {"Push Chunk Streamed 10MB": 1.2, "Push Monolith 100MB": 1, "Push Chunk Streamed 100MB": 1}
RESULT = re.compile(r"Test name:\s*(.*?)\n.*?Requests per second:\s*(\S+).*?Failed requests:\s*(\d+)", re.DOTALL)
ONE_NODE = "ratio of one node"


def run(program, server, tests, clients, requests):
    """Returns {test: (seconds, failed requests)}."""
    with tempfile.TemporaryDirectory(prefix="caisson-bench.") as at:
        done = subprocess.run([program, "--concurrency", str(clients), "--requests", str(requests), "--working-dir", at,
                               "--test-regex", f"^({'|'.join(tests)})$", "http://{}:{}".format(*server.address)],
                              capture_output=True, text=True, timeout=600, check=False)
    # zb counts the failures of the requests that it measures, but stops at one in its preparation or cleanup.
    found = {test: (requests / float(rate), int(failed)) for test, rate, failed in RESULT.findall(done.stdout)}
    assert set(found) == set(tests), f"zb stopped at {server.name}:\n{done.stdout[-1000:]}{done.stderr[-1000:]}"
    return found


def turns_of(options, servers, measure, failures):
    """Returns {test: {server's name: beside.Times}} for measure(server), which calls run(). Adds to failures."""
    seconds = collections.defaultdict(lambda: collections.defaultdict(list))

    def turn(server):
        for test, (took, failed) in measure(server).items():
            seconds[test][server.name].append(took)
            failures[server.name] += failed
    beside.by_turns(options, {server.name: (lambda _, server=server: turn(server), server) for server in servers})
    return {test: {name: beside.Times(rounds[-options.turns:]) for name, rounds in by_server.items()}
            for test, by_server in seconds.items()}


def range_text(ratios):
    """Unlike a spread of rounds, this range includes the best and the worst value."""
    return "{} ({} to {})".format(*(report.ratio_text([pick(ratios)]) for pick in (statistics.median, min, max)))


def ask_zb(options, answer, enter):
    program = shutil.which("zb") or shutil.which(go_tool.TOOLS / "zb")
    if program is None:
        raise rivals.Missing("zb is not installed; `scripts/bench --get zot` builds it (minutes), or put it into PATH")
    peer = enter(peers.registry(options.beside or "zot", syncs=True))
    one, three = enter(peers.nodes(name="one node", count=1)), enter(peers.nodes())
    failures, medians = collections.Counter(), {one.name: [], three.name: []}
    for size, requests in REQUESTS.items():
        tests = [test for kind in TESTS if re.search(options.only or "", test := f"{kind} {size}")]
        if not tests:
            continue
        clients, requests = (1, 1) if options.quick else (CLIENTS, requests)
        for test, found in turns_of(options, [one, peer, three],
                                    lambda server: run(program, server, tests, clients, requests), failures).items():
            ratios = {name: beside.ratios(found[name].seconds, found[peer.name].seconds) for name in medians}
            answer.compared(test, found, three.name, peer.name, AIMS.get(test), requests,
                            more={ONE_NODE: report.ratio_text(ratios[one.name])})
            for name, values in ratios.items():
                medians[name].append(statistics.median(values))
    assert medians[one.name], f"no test matches {options.only}"
    failed = failures[one.name] + failures[three.name]
    answer.alone(report.ZB_ROW, f"{failed} failed requests", report.verdict(0, failed == 0), peer.name,
                 f"{failures[peer.name]} failed", range_text(medians[three.name]),
                 more={ONE_NODE: range_text(medians[one.name])})
