"""Pulls by tag of one user beside another account that sends one operation of the OpenAPI document on many
connections. The data and the requests are those of `scripts/bench company`, at a smaller size.

A request such as a deletion succeeds only once. Its story is then run again: first for many objects at once, and if
there can be only one object, with the steps in turn on each connection, so that one step undoes the other."""
import collections
import contextlib
import itertools
import json
import math
import pathlib
import re
import tempfile
import time
from collections.abc import Callable

import caisson
import company_calls
import company_fill
import fair_services
from company_calls import Apply, Step, Story, Until
from company_fill import API
from company_pulls import Pulls, p99
from company_site import Site, busy_cores, filled_in, keep_filled
from fair_flood import Flood

CONNECTIONS, TARGET_MS = 200, 50
ENOUGH = 10  # With fewer successes among refusals, a measurement proves little.
PREPARE_SECONDS = 2  # For one step of all copies of a story. The copies that it has not reached by then are left out.
FOR_MANY, IN_TURN = ", for many objects", ", in turn with other steps"
LARGE_IMAGE, LARGE_SECONDS = 3000, 5  # Manifests. The leader looks at a promotion with a webhook every three seconds.
SIZE = company_fill.Size(teams=10, services=20, builds=5, scanned=3, again=7, others=300, few=10, big=1000,
                         images=3000, users=500, findings=200)
CALM_CORES, CALM_SECONDS, SETTLE_SECONDS = 0.5, 0.05, 3
# What these leave behind would block or slow the stories after them, so the nodes are then replaced by a new copy.
SPOILING = {"createFreeze", "createQuarantine", "createCandidate", "createDrill", "createProof", "createJoinToken",
            "rotateSigningKey", "replaceCa", "startScrub", "transferLeader", "a large image", "postScansNext",
            "takeBucketOver", "deleteBucket", "testDirectory"}
# After a flood of these, the later steps of their story would be refused, so they get a run of their own.
APART = {"createProof", "postScansNext"}
# A cluster takes only one of these at a time, however they are sent.
ONE_AT_A_TIME = {"takeBucketOver", "replaceCa", "forgetFormerCas", "transferLeader"}

NUMBERS = itertools.count(1)

Result = collections.namedtuple("Result", "name statuses p99_ms failed_pulls")


# --- what is sent ---------------------------------------------------------------------------------

def release_stories():
    """A release of all services of a team, which waits for an approval."""
    def release(site, _):
        return {"pipeline": "team1", "to": "prod", "items": [
            {"repo": f"test/team1/svc{i}", "tag": "1.1.0"} for i in range(site.size.again)] + [
            {"repo": f"test/team1/svc{i}", "tag": "1.0.0"} for i in range(site.size.again, site.size.services)]}

    def request(site, names):
        return {"promotions.id": site.call(f"{API}/promotions", "POST", release(site, names)).json()["id"]}

    note = "of a release"
    steps = [*(Step("getPromotion", note=note, **query) for query in ({}, {"wait": 15}, {"watch": 1})),
             Step("explainPromotion", note=note), Step("createPromotion", release, note=note, dry_run=1),
             Step("createPromotion", release, note=note)]
    return [Story(request, step) for step in steps]


class During(Step):
    """Work that the nodes do by themselves, while work(site, names) runs."""

    def __init__(self, operation: str, note: str, work: Callable[[Site, dict], None]) -> None:
        super().__init__(operation, note=note)
        self.work = work


def large_image_story() -> Story:
    """The leader requests the promotion of a large index, and then repeats it to a gate that never decides."""
    name = "dev/large/web"

    def push_parts(site: Site, _: dict) -> None:
        with site.many(64) as admin:
            company_fill.push_images(admin, {name: LARGE_IMAGE})
            admin.one("PUT", f"{API}/pipelines/large", {"pipeline": "large", "stages": [
                {"name": "dev", "repos": "dev/large/*", "write": "open"},
                {"name": "prod", "repos": "prod/large/*", "write": "promotion-only", "from": "dev", "auto": "newest",
                 "gates": [{"id": "hook", "type": "webhook", "url": site.keeper.url, "secret": "hook"}]}]})

    def push_index(site: Site, _: dict) -> None:
        parts = [company_fill.described(company_fill.manifest(name, i), caisson.MANIFEST) for i in range(LARGE_IMAGE)]
        n_asked = len(site.keeper.seen)
        with site.many() as admin:
            admin.all([("PUT", f"/v2/{name}/manifests/2.0.0",
                        {"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": parts}, caisson.INDEX)])
        caisson.wait_until(lambda: len(site.keeper.seen) > n_asked, 30, "the gate is asked")

    return Story(push_parts, During("a large image", "is promoted automatically", push_index),
                 During("a large image", "waits for a webhook", lambda *_: time.sleep(LARGE_SECONDS)))


def plan(operations, pattern):
    """Returns (story, the steps of it that are sent on many connections, how) for each story that has any."""
    preview = Story(Step("postConfig", lambda site, _: {"settings": {"pipelines": [
        company_fill.pipeline(f"team{i}", approvals=2) for i in range(site.size.teams)]}}, note="as a preview"))
    extra = [*release_stories(), large_image_story(), preview]
    usual = [*company_calls.stories(operations), *fair_services.stories(),
             *(Story(Step(one), token="x") for one in company_calls.EXCUSED), company_calls.handover()]
    chosen, seen = {}, {"postConfig"}
    for story in usual:
        for step in story.measured:
            if step.operation in operations and step.operation not in seen and not isinstance(step, Apply):
                seen.add(step.operation)
                chosen.setdefault(story, []).append(step)
    assert seen == set(operations), f"no story sends {sorted(set(operations) - seen)}"
    everything = [*((story, story.measured) for story in extra), *chosen.items()]
    matching = [(story, [step for step in steps if re.search(pattern, step.name)]) for story, steps in everything]
    parts = [(story, [step for step in steps if (step.operation in APART) == is_apart], "")
             for story, steps in matching for is_apart in (False, True)]
    return [one for one in parts if one[1]]


def written(site, step, names):
    """Returns (the method, the bytes) of the step's request."""
    path, method, body, headers = step.request(site, names)
    headers = {"Host": f"127.0.0.1:{site.port}", **(headers or {})}
    if site.logins[step.who]:
        headers["Authorization"] = company_fill.basic(site.logins[step.who])
    if isinstance(body, (dict, list)):
        body, headers = json.dumps(body).encode(), {"Content-Type": "application/json", **headers}
    headers["Content-Length"] = len(body or b"")
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return method, f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + (body or b"")


# --- measuring ------------------------------------------------------------------------------------

def n_succeeded(statuses: collections.Counter) -> int:
    return sum(n for status, n in statuses.items() if status != "cut" and status < 400)


def proves_little(statuses: collections.Counter) -> bool:
    """A 429 says that the node is busy with the others."""
    return n_succeeded(statuses) < min(ENOUGH, statuses.total() - statuses[429])


class Trial:
    """Runs stories on one copy of the nodes, while a user pulls."""

    def __init__(self, site, pulls, seconds):
        self.site, self.pulls, self.seconds = site, pulls, seconds
        self.windows = []  # (name, statuses, when it began, when it ended)
        self.refused = []  # The steps of the last story that prove little.

    def _settle(self):
        self.pulls.catch_up()
        end = time.monotonic() + SETTLE_SECONDS
        while busy_cores(self.site.pids, CALM_SECONDS) > CALM_CORES and time.monotonic() < end:
            pass

    def _flood(self, step, how, scripts, seconds):
        """scripts: for each connection, the (step, names) that it sends in turn. Returns Flood.successes."""
        requests = {id(script): [written(self.site, *one) for one in script] for script in
                    {id(script): script for script in scripts}.values()}
        flood = Flood(self.site.port, [[data for _, data in requests[id(script)]] for script in scripts])
        self._settle()
        begun = time.time()
        flood.run(seconds, drains=not seconds or any(method != "GET" for method, _ in requests[id(scripts[0])]))
        self.windows.append((step.name + how, flood.statuses, begun, time.time()))
        self.refused += [step] * (step.operation not in ONE_AT_A_TIME and proves_little(flood.statuses))
        return flood.successes

    def _names(self, story):
        names = self.site.names | {"n": next(NUMBERS)}
        return names | filled_in(story.names, names)

    def _alone(self, step, names):
        """Takes a step without other load."""
        if isinstance(step, During):
            step.work(self.site, names)
        elif not isinstance(step, Step):
            names |= step(self.site, names) or {}
        else:
            answer = step.prepare(self.site, names)()
            names |= step.keep(answer) if step.keep else {}

    def _repeated(self, story, left):
        names = self._names(story)
        for step in story.steps:
            if step not in left:
                self._alone(step, names)
                continue
            if isinstance(step, During):
                self._settle()
                begun = time.time()
                self._alone(step, names)
                self.windows.append((step.name, collections.Counter(), begun, time.time()))
                left.remove(step)
                continue
            answers = self._flood(step, "", [[(step, names)]] * CONNECTIONS, self.seconds)
            left.remove(step)
            if isinstance(step, Until):
                self._alone(step, names)
            elif step.keep:
                names |= step.keep(max(answers.values(), key=lambda answer: bool(answer.body)))

    def _for_many(self, story, left):
        copies = [self._names(story) for _ in range(CONNECTIONS)]
        for step in story.steps:
            if isinstance(step, Step):
                scripts = [[(step, names)] for names in copies]
                if step in left:
                    answers = self._flood(step, FOR_MANY, scripts, 0)
                    left.remove(step)
                else:
                    flood = Flood(self.site.port, [[written(self.site, *script[0])[1]] for script in scripts])
                    answers = flood.run(0, drains=True).successes
                copies = [copies[i] | (step.keep(answer) if step.keep else {}) for i, answer in answers.items()]
            else:
                end = time.monotonic() + PREPARE_SECONDS
                copies = [names | (step(self.site, names) or {}) for names in copies if time.monotonic() < end]
            assert copies or not left, "no copy of the story is left"

    def _in_turn(self, story, left):
        names = self._names(story)
        for step in story.steps:
            self._alone(step, names)
        for step in list(left):
            place = story.measured.index(step) + 1
            script = [(one, names) for one in story.measured[place:] + story.measured[:place]]
            self._flood(step, IN_TURN, [script] * CONNECTIONS, self.seconds)
            left.remove(step)
        for step in story.measured:  # The flood has ended at any of them, and the last ones clean up.
            step.prepare(self.site, names)()

    def run(self, story, flooded, how):
        """Returns whether the nodes can be used for another story, and the entries of the plan that should follow."""
        left, self.refused = list(flooded), []
        try:
            {"": self._repeated, FOR_MANY: self._for_many, IN_TURN: self._in_turn}[how](story, left)
        except (AssertionError, AttributeError, OSError, LookupError, ValueError) as error:
            why = f"not sent: {type(error).__name__}: {str(error)[-300:]}"
            self.windows += [(step.name + how, why, 0, 0) for step in left]
        has_copies = (any("{n}" in str(name) for name in story.names.values()) or
                      any(not isinstance(step, Step) or step.keep for step in story.steps))
        following = (FOR_MANY if has_copies and not how else
                     IN_TURN if len(story.measured) > 1 and how != IN_TURN else None)
        is_usable = not left and not any(step.operation in SPOILING for step in flooded)
        return is_usable, [(story, self.refused, following)] * bool(following and self.refused)

    def results(self):
        """Call this after the pulls have ended."""
        for name, statuses, begun, ended in self.windows:
            times = [ms for due, ms in self.pulls.samples if begun <= due < ended]
            yield Result(name, statuses, p99(times) if times else math.nan, times.count(math.inf))


def measure(data, pattern, seconds):
    """Yields a Result for each request."""
    left = None
    while left is None or left:
        with contextlib.ExitStack() as stack:
            site = Site(data, SIZE, stack.enter_context, logging="")
            left = collections.deque(plan(site.operations, pattern)) if left is None else left
            tags = [path for path in site.pulled_paths() if "/manifests/" in path]
            login = {"Authorization": company_fill.basic(site.logins["puller"]), "Accept": caisson.MANIFEST}
            with Pulls(site.port, login, tags) as pulls:
                trial, is_usable = Trial(site, pulls, seconds), True
                while left and is_usable:
                    is_usable, more = trial.run(*left.popleft())
                    left += more
        yield from trial.results()


# --- the report -----------------------------------------------------------------------------------

def remark(result):
    if isinstance(result.statuses, str):
        return result.statuses
    notes = {"**misses the target**": not result.p99_ms < TARGET_MS,
             f"{result.failed_pulls} pulls failed": result.failed_pulls,
             "all requests were still waiting": not result.statuses and not result.name.startswith("a large image"),
             "mostly refused": proves_little(result.statuses)}
    return "; ".join(note for note, applies in notes.items() if applies)


def bench_operations(options, say):
    seconds = options.seconds / 5
    say(f"Pulls by tag, one in each millisecond, beside another account that sends one request on {CONNECTIONS} "
        f"connections for {seconds:g} s. The target is a p99 under {TARGET_MS} ms.")
    say()
    results = []
    with tempfile.TemporaryDirectory(prefix="caisson-bench.") as place:
        data = pathlib.Path(options.data or place)
        keep_filled(data, SIZE, lambda _: None)
        say("| request | p99 of pulls, ms | answers by status | |")
        say("|---|---|---|---|")
        for result in measure(data, options.only or "", seconds):
            results.append(result)
            counts = [] if isinstance(result.statuses, str) else result.statuses.most_common()
            say(f"| {result.name} | {result.p99_ms:.1f} | {', '.join(f'{status}: {n}' for status, n in counts)} | "
                f"{remark(result)} |")
    sent = [one for one in results if not isinstance(one.statuses, str)]
    missed = sorted((one for one in sent if not one.p99_ms < TARGET_MS), key=lambda one: -one.p99_ms)
    bases = {one.name: one.name.removesuffix(FOR_MANY).removesuffix(IN_TURN) for one in sent}
    refused = sorted(set(bases.values()) - {bases[one.name] for one in sent if not proves_little(one.statuses)})
    say()
    say(f"{len(sent) - len(missed)} of {len(results)} requests meet the target, and {len(results) - len(sent)} could "
        f"not be sent ({options.busy()}).")
    if refused:
        say(f"These prove little, because they were mostly refused however they were sent: {', '.join(refused)}.")
    if missed:
        say(f"These miss it: {', '.join(f'{one.name} ({one.p99_ms:.0f} ms)' for one in missed)}.")
    say()
