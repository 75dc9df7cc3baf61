"""Every usual way of tagging can release, revert and roll back. The tables say what prod must serve. They were written
from the requirements and the manual, not from the code."""
import concurrent.futures
import contextlib
import itertools
import json
import typing

import pytest

import caisson
from pipelines import new_approver
from tagging_team import REASON, REVISION, Team, advised_answer, advised_rollbacks

# Each job has a commit and the sources of its services. The IDs are in no order, and a rebuild keeps its commit.
JOBS = {
    "a":         ("c41f9e2", {"web": "A", "api": "A"}),
    "b":         ("7be03d5", {"web": "B", "api": "B"}),
    "fix":       ("2d8a6c1", {"web": "C", "api": "B"}),
    "revert":    ("9f27b4e", {"web": "A"}),
    "hotfix":    ("05c3e8a", {"web": "A with a patch"}),
    "rebuild":   ("7be03d5", {"web": "B on a new base"}),
}
VERSION, COMMIT = "a new, higher version", "a new commit ID"
# A job keeps its tag when it runs again, except for the time.
HABITS = {
    # The name that a refusal must advise, and the tags of a, b, the next job, the hotfix and a refused image.
    "semantic":      (VERSION, "1.4.0", "1.5.0", "1.5.1", "1.4.1", "1.6.0"),
    "run":           (VERSION, "41", "42", "43", "43", "44"),
    "run-version":   (VERSION, "1.41.0", "1.42.0", "1.43.0", "1.43.0", "1.44.0"),
    "calendar":      (VERSION, "2027.1.4", "2027.1.5", "2027.1.6", "2027.1.6", "2027.1.7"),
    "commit":        (COMMIT, *["{commit}"] * 5),
    "commit-time":   (COMMIT, *["main-{commit}-17990824{run:02}"] * 5),
    "time-commit":   (COMMIT, *["202701041200{run:02}-{commit}"] * 5),
    "stamp":         (None, "20270104", "20270105", "20270106", "20270106", None),
}
SAME, NEW = "same digest", "new digest"  # What a build of the same source gives.
INHERITED = "new digest, and the label of the base image"

# Jobs a and b are released first. Each step is "JOB > the job whose build prod then serves". "!" is a refusal, and
# "#" is one by the tag rules.
REFUSALS = {">": 0, "#": 2, "!": 4}  # The exit codes.
STORIES = {
    "retry":                   "b > b",
    "last week's job":         "a ! b",
    "revert":                  "revert > revert",
    "rollback, bad job":       "rollback > a, b ! a",
    "rollback, bad job, fix":  "rollback > a, b ! a, fix > fix",
    "hotfix":                  "hotfix > hotfix",
    "rebuild":                 "rebuild > rebuild",
    "set, unchanged service":  "fix > fix",
    "set, rollback, fix":      "rollback > a, fix > fix",
}
EXCEPTIONS = {
    # 1.4.1 can be pulled, but takes no channel from 1.5.0.
    ("semantic", SAME, "hotfix"):              "hotfix > b",
    ("semantic", NEW, "hotfix"):               "hotfix > b",
    # A full version never moves to another image.
    ("semantic", NEW, "retry"):                "b # b",
    ("run-version", NEW, "retry"):             "b # b",
    ("calendar", NEW, "retry"):                "b # b",
}
WAYS_ON = {">": [None], "#": ["new name"], "!": ["rollback", "new name"]}


class Row(typing.NamedTuple):
    habit: str
    build: str
    story: str
    way_on: str | None = None  # The advice to follow if the story ends with a refusal.

    def steps(self):
        return [step.split() for step in EXCEPTIONS.get(self[:3], STORIES[self.story]).split(", ")]


def rows(habits=HABITS, builds=(SAME, NEW), stories=STORIES):
    crossed = itertools.starmap(Row, itertools.product(habits, builds, stories))
    return [row._replace(way_on=way_on) for row in crossed for way_on in WAYS_ON[row.steps()[-1][1]]]


@pytest.fixture
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        caisson.wait_until(lambda: cluster.status(1)["level"] >= 12, 60, "feature level 12")
        yield cluster


def build(team, row, job):
    """Builds the job's images, and returns their tag."""
    (commit, sources), run = JOBS[job], next(team.runs)
    # An image that records its commit cannot have the digest of another commit's image.
    labels = {SAME: {}, NEW: {REVISION: commit, "run": str(run)}, INHERITED: {REVISION: "ba5e1d0", "run": str(run)}}
    for service in ("api", "web") if row.story.startswith("set") else ("web",):
        team.build(service, job, sources[service], labels[row.build])
    return HABITS[row.habit][{"a": 1, "b": 2, "hotfix": 4}.get(job, 3)].format(commit=commit, run=run)


def follow(team, row, job, told):
    """Does what the refusal advises. Prod must then serve what the job asked for."""
    if row.way_on == "new name":
        name, *_, new_tag = HABITS[row.habit]
        assert name in told if name else VERSION in told or COMMIT in told, "the refusal advises no suitable name"
        new_tag = new_tag or ("1.0.0" if VERSION in told else "{commit}")
        new_tag = new_tag.format(commit="e60d7f3", run=next(team.runs))
        # A higher version does not bring back the commit that the label names. A commit ID outranks the label.
        if row.build == NEW and row.story.startswith("rollback") and name != COMMIT:
            team.run(*advised_answer(team.release(new_tag, job, "a", REFUSALS["!"])))
            assert team.serves(job), f"after the advised answer, prod must serve {job}"
        else:
            team.release(new_tag, job, job)
        return
    for words in advised_rollbacks(told):
        team.run(*words)
    assert team.serves(job), f"after the advised rollback, prod must serve {job}"


def play(team, row):
    team.release(build(team, row, "a"), "a", "a")
    before_b, bad = str(team.lockfile()["revision"]), build(team, row, "b")
    team.release(bad, "b", "b")
    for job, result, serves in row.steps():
        if job != "rollback":
            tag = build(team, row, job)
            pinned = team.lockfile()["images"] if REFUSALS[result] else None
            told = team.release(tag, job, serves, REFUSALS[result])
            assert pinned is None or pinned == team.lockfile()["images"], "a refused job has changed the lockfile"
            continue
        if len(team.manifests) == 1:
            team.roll_back(f"prod/{team.name}/web:{bad}")
        else:  # In an automatic stage, the set has several revisions.
            team.roll_back("prod", "--pipeline", team.name, *["--to-revision", before_b] * team.is_automatic)
        assert team.serves(serves), f"after the rollback, prod must serve {serves}"
    if row.way_on:
        follow(team, row, job, told)


def check(node, table, is_automatic):
    """Plays the rows side by side, because automatic stages mostly wait. Reports every row that fails."""
    def failure(row):
        try:
            return play(teams[row], row)
        except (AssertionError, OSError) as error:
            return "\n".join([f"=== {row}: {error}", f"prod had {teams[row].last_seen}", *teams[row].transcript])

    teams = {row: Team(node, is_automatic) for row in table}
    with concurrent.futures.ThreadPoolExecutor(len(table) if is_automatic else 2) as pool:
        failures = [text for text in pool.map(failure, table) if text]
    if failures:
        pytest.fail("\n".join([f"{len(failures)} of {len(table)} rows fail", *failures]), pytrace=False)


@pytest.mark.parametrize("habit", [
    pytest.param(habit, marks=[] if habit == "commit-time" else pytest.mark.long) for habit in HABITS])
def test_a_manual_stage(node, habit):
    check(node, rows([habit]), is_automatic=False)


@pytest.mark.long
@pytest.mark.parametrize("habit", HABITS)
def test_an_automatic_stage(node, habit):
    check(node, rows([habit]), is_automatic=True)


def test_a_sample_of_automatic_stages(node):
    check(node, rows(["semantic"], [NEW], ["hotfix"]) + rows(["commit"], [SAME], ["revert", "set, rollback, fix"])
          + rows(["commit-time"], [NEW], ["last week's job", "rebuild"]), is_automatic=True)


@pytest.mark.slow
def test_a_label_that_all_images_inherit_refuses_nothing(node):
    check(node, rows(HABITS, [INHERITED], ["revert", "set, rollback, fix"]), is_automatic=False)


@pytest.mark.parametrize("place", ["labels", "annotations"])
@pytest.mark.parametrize("commit, is_same", [("b", True), ("fix", False)])
def test_a_higher_version_of_a_withdrawn_commit_needs_an_answer_that_approvers_see(node, place, commit, is_same):
    team, ann = Team(node), new_approver(node, "ann", "**")
    for job, tag in ("a", "1.41.1"), ("b", "1.42.1"):
        team.build("web", job, job, **{place: {REVISION: JOBS[job][0]}})
        team.release(tag, job, job)
    team.roll_back(f"prod/{team.name}/web:1.42.1")
    team.set_gates({"id": "review", "type": "approvals", "rules": [{"min": 1}]})
    team.build("web", "again", "again", **{place: {REVISION: JOBS[commit][0]}})
    team.push("1.42.2")
    image = f"dev/{team.name}/web:1.42.2"
    told = team.promote("1.42.2", code=4 if is_same else 3)
    assert (REASON in told) == is_same, told
    if is_same:
        team.run(*advised_answer(told), code=3)
    seen = [team.run("promotion", "show", image, auth=ann), team.run("approve", image, auth=ann)]
    assert [("revision-label" in text, REASON in text) for text in seen] == [(is_same, is_same)] * 2, seen
    caisson.wait_until(lambda: team.serves("again"), 10, "prod serves 1.42.2")


def test_the_web_ui_shows_a_way_on_that_works(node, open_browser):
    team, row = Team(node), Row("commit", SAME, "last week's job", "rollback")
    for job in "a", "b":
        team.release(build(team, row, job), job, job)
    image = f"dev/{team.name}/web:{JOBS['a'][0]}"
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go(f"#/ask/{team.name}/prod/{image}", "main", "--to-revision")
    before_the_request = advised_rollbacks(page.text("main"))
    refused = json.loads(team.run("promote", image, "-o", "json", code=4))["id"]
    page.go(f"#/promotion/{refused}", "main", "--to-revision")
    assert COMMIT in page.text("main") and advised_rollbacks(page.text("main")) == before_the_request
    assert team.serves("b")
    follow(team, row, "a", page.text("main"))
