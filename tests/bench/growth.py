"""The section `growth` of scripts/bench: each command and each view of the web page, in a small registry and in one
that is ten times as large."""
import argparse
import contextlib
import functools
import itertools
import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

import caisson
import command
import growth_commands
import growth_fill
import large_page
import rivals
from company_fill import API, Size, grant
from company_site import Site, cpu_seconds, filled_in, keep_filled
from distribution import table
from growth_commands import Names, Run, Story

type Say = Callable[..., None]

GROWTH_MOST, NOISE_MS = 1.5, 3  # A row about one object is marked if the node's CPU time grows by more than both.
WORST = 10
NUMBERS = itertools.count(1)
VIEWS_OF_ONE = re.compile(r"#/(pipeline|edit|promotion|again|ask|rollback|history|image|person|account|setting)\b|"
                          r"#/\w+/(team0|prod/train/s0)\b")
COUNTED = re.compile(r"^caisson_http_requests_total{.*} (\d+)", re.MULTILINE)


class Cost(NamedTuple):
    ms: float
    node_ms: float  # CPU time.
    requests: float
    node_mib: float  # How far the node's resident memory rose.
    size: float  # The peak MiB of a command, or the kB that a view loads.


class Row(NamedTuple):
    name: str
    is_about_one: bool
    small: Cost
    large: Cost

    @property
    def grows_wrongly(self) -> bool:
        return self.is_about_one and self.large.node_ms > max(GROWTH_MOST * self.small.node_ms,
                                                              self.small.node_ms + NOISE_MS)

    def cells(self) -> list[str]:
        small, large = self.small, self.large
        return [f"`{self.name}`", f"{small.ms:.0f} / {large.ms:.0f}", f"{large.ms / small.ms:.1f}",
                f"{small.node_ms:.1f} / {large.node_ms:.1f}", f"{small.requests:.0f} / {large.requests:.0f}",
                f"{small.node_mib:.0f} / {large.node_mib:.0f}", f"{small.size:.0f} / {large.size:.0f}",
                "GROWS" * self.grows_wrongly]


class Failed(Exception):
    """A command ended with an unexpected code."""


class Registry:
    """One running node, on a copy of the filled data."""

    def __init__(self, data: pathlib.Path, size: Size, enter: Callable[[Any], Any]):
        self.site = site = Site(data, size, enter, logging="")
        self.facts = json.loads((data / growth_fill.FACTS_FILE).read_text())
        self.counts = False
        self.views = self.facts["views"] + growth_fill.VIEWS
        self.names = site.names | {"place": site.place, "promotion": site.names["promotions.id"],
                                   "waiting": self.facts["waiting"]}
        with site.many() as admin:
            site.logins["lead"] = "lead", admin.one("PUT", f"{API}/robots/lead", {
                "person": "admin", "bindings": [grant("admin", "*/t0/**")]})["key"]

    def requests(self) -> int:
        """So far. The next call also counts this one."""
        return sum(map(int, COUNTED.findall(self.site.call("/metrics").body.decode())))

    def watch(self, work: Callable[[], tuple[float, float]]) -> Cost:
        """work: returns Cost.ms and Cost.size."""
        pid, requests = self.site.pids[0], self.requests() if self.counts else 0
        pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")  # Resets the peak to the present size.
        memory, cpu = caisson.peak_memory(pid), cpu_seconds([pid])
        ms, size = work()
        cpu, memory = cpu_seconds([pid]) - cpu, caisson.peak_memory(pid) - memory
        requests = self.requests() - requests - 1 if self.counts else 0
        return Cost(ms, cpu * 1e3, requests, max(memory, 0) / 2**20, size)

    def repeat(self, measure: Callable[[], list[Cost]], turns: int) -> list[Cost]:
        """A first round warms up. It counts the requests, which is slow, and the memory that later rounds reuse.
        Of the CPU times, the least one has the smallest share of the node's background jobs."""
        self.counts = True
        first = measure()
        self.counts = False
        return [Cost(statistics.median(one.ms for one in later), min(one.node_ms for one in later), warm.requests,
                     max(one.node_mib for one in (warm, *later)), max(one.size for one in later))
                for warm, *later in zip(first, *[measure() for _ in range(turns)])]

    def run(self, run: Run, names: Names) -> Cost:
        site = self.site
        # The peak of a child of this process would include the memory of Python.
        words = [rivals.need("time", "time"), "-o", site.place / "peak", "-f", "%M", caisson.BINARY,
                 *run.arguments(names)]
        text, environment = run.stdin(site, names) if run.stdin else "", command.environment(
            site.cluster, site.logins[run.who], 1)

        def work() -> tuple[float, float]:
            begun = time.monotonic()
            done = subprocess.run(words, input=text, env=environment, capture_output=True, text=True, timeout=300,
                                  check=False)
            ms = (time.monotonic() - begun) * 1e3
            if done.returncode not in run.codes:
                raise Failed(f"`{run.name}` ended with {done.returncode}: {(done.stderr or done.stdout)[-400:]}")
            return ms, int((site.place / "peak").read_text().split()[-1]) / 1024

        return self.watch(work)

    def tell(self, story: Story) -> list[Cost]:
        """The cost of each of its commands."""
        names, costs = self.names | {"n": next(NUMBERS)}, []
        names |= filled_in(story.names, names)
        for step in story.steps:
            if isinstance(step, Run):
                costs.append(self.run(step, names))
            else:
                names |= step(self.site, names) or {}
        return costs


def time_commands(options: argparse.Namespace, registries: list[Registry], failures: list[str]) -> Iterator[Row]:
    for story in growth_commands.stories():
        if not any(re.search(options.only or "", run.name) for run in story.runs):
            continue
        try:
            small, large = [one.repeat(functools.partial(one.tell, story), options.turns) for one in registries]
        except Failed as why:
            failures.append(str(why))
            continue
        for run, *costs in zip(story.runs, small, large):
            yield Row(run.name, story.is_about_one, *costs)


def time_views(options: argparse.Namespace, registries: list[Registry]) -> list[Row]:
    views = registries[-1].views
    wanted = [i for i, (name, address, _) in enumerate(views) if re.search(options.only or "", f"{address} {name}")]
    if not wanted:
        return []
    rivals.need("chromedriver", "chromium-driver")
    import browser  # It needs what few machines have.

    def load(registry: Registry, address: str, css: str) -> list[Cost]:
        def work() -> tuple[float, float]:
            ms, _, size = large_page.load(page, address, css)
            return ms, size / 1000

        large_page.leave(page)
        return [registry.watch(work)]

    costs = []
    with contextlib.closing(browser.Browser()) as page:
        for registry in registries:
            page.begin(registry.site.cluster.url(1)).log_in(registry.site.cluster.admin)
            costs.append([registry.repeat(functools.partial(load, registry, *registry.views[i][1:]), options.turns)[0]
                          for i in wanted])
    return [Row(views[i][0], bool(VIEWS_OF_ONE.match(views[i][1])), small, large)
            for i, small, large in zip(wanted, *costs)]


def print_rows(say: Say, what: str, size: str, rows: Iterable[Row]) -> list[Row]:
    """Prints each row as soon as it is measured."""
    printed, kept = itertools.tee(rows)
    table(say, [what, "ms", "growth", "node's CPU, ms", "requests", "node's MiB", size, ""], map(Row.cells, printed))
    return list(kept)


def bench_growth(options: argparse.Namespace, say: Say) -> None:
    if left := growth_commands.unaccounted():
        sys.exit(f"scripts/bench: add these to a story of growth_commands.py, or correct EXCUSED: {', '.join(left)}")
    failures: list[str] = []
    with contextlib.ExitStack() as stack:
        data = pathlib.Path(options.data or stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-bench.")))
        sizes = {data / "small": growth_fill.SMALL, data / "large": growth_fill.LARGE}
        for place, size in sizes.items():
            keep_filled(place, size, lambda _: None, growth_fill.fill, nodes=1)
        registries = [Registry(place, size, stack.enter_context) for place, size in sizes.items()]
        say("## Growth\n")
        say(f"Each cell has the small registry, then the large one: medians of {options.turns} rounds on one node; "
            f"{options.busy()}. A view's time ends with its first rows. \"node's MiB\" is the rise of its resident "
            "memory, with the pages of the metadata file. GROWS marks what is about one object, and yet costs the "
            f"node over {GROWTH_MOST} times as much.\n")
        rows = print_rows(say, "view", "kB", time_views(options, registries))  # Before commands add to the registries.
        rows += print_rows(say, "command", "command's MiB", time_commands(options, registries, failures))
    say("The size adds most time to:\n")
    for row in sorted(rows, key=lambda row: row.small.ms - row.large.ms)[:WORST]:
        say(f"- `{row.name}`: {row.large.ms - row.small.ms:.0f} ms")
    if failures:
        sys.exit("\n".join(["scripts/bench: not measured:", *failures]))
