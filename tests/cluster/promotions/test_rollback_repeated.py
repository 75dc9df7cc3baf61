"""Rollbacks and withdrawals that run again, and rollbacks that name the bad release."""
import concurrent.futures
import json
import re

import pytest

import caisson
import command
from pipelines import new_approver

REVIEW = [{"id": "ok", "type": "approvals", "rules": [{"min": 1}]}]


class Web:
    """One service in a pipeline of its own, with the stages NAME-dev and NAME."""

    def __init__(self, cluster, run, name, is_forward_only):
        self.cluster, self.run, self.name, self.is_forward_only = cluster, run, name, is_forward_only
        self.repository, self.images = f"{name}/web", {}
        self.configure()

    def configure(self, **settings):
        stages = [{"name": f"{self.name}-dev", "repos": f"{self.name}-dev/*", "write": "open"},
                  {"name": self.name, "repos": f"{self.name}/*", "write": "promotion-only",
                   "from": f"{self.name}-dev", **settings}]
        self.api(f"/pipelines/{self.name}", "PUT",
                 {"pipeline": self.name, "stages": stages, **({} if self.is_forward_only else {"forwardOnly": False})})

    def api(self, path, method="GET", body=None, status=200):
        answer = self.cluster.call(1, "/api/v1" + path, method, body, auth=True)
        assert answer.status == status, answer
        return answer.json()

    def __call__(self, *words, code=0, auth=None):
        env = command.environment(self.cluster, node=1)
        done = self.run(*words, env={**env, **({"CAISSON_USER": auth[0], "CAISSON_PASSWORD": auth[1]} if auth else {})})
        assert done.returncode == code, done
        return done.stdout + done.stderr

    def promote(self, step, status=200):
        """step: "TAG+TAG" for the image named after its first tag, or "IMAGE/TAG+TAG". "&" joins a release set."""
        items = []
        for part in step.split("&"):
            tags = part.split("/")[-1].split("+")
            image = part.split("/")[0] if "/" in part else tags[0]
            self.images[image] = self.cluster.push_image(1, f"{self.name}-dev/web", "new", self.name + image)
            items.append({"repo": f"{self.name}-dev/web", "digest": self.images[image], "tags": tags})
        return self.api("/promotions", "POST", {"pipeline": self.name, "to": self.name, "items": items}, status)

    def back(self, release, *options, **how):
        return self("rollback", self.repository + release, "--wait", "20s", *options, **how)

    def play(self, steps):
        """Like promote(), but "<TAG" rolls that release back."""
        for step in steps.split():
            self.back(":" + step[1:]) if step[0] == "<" else self.promote(step)

    def read(self):
        return self.api(f"/environments/{self.name}?pipeline={self.name}&versions=true")

    def tags(self):
        return {tag["name"]: tag for one in self.read()["repositories"] for tag in one["tags"]}

    def state(self):
        """The current images, the withdrawn ones with a "-", and "TAG=IMAGE" for the tags without digits."""
        names, words = {digest: name for name, digest in self.images.items()}, set()
        for name, tag in self.tags().items():
            image, state = names[tag["digest"]], tag["release"]["state"]
            words |= {f"{name}={image}"} if name.isalpha() else set()
            words |= {"current": {image}, "withdrawn": {"-" + image}}.get(state, set())
        return words


@pytest.fixture(scope="module")
def node(binary):
    cluster = caisson.Cluster(nodes=1)
    yield cluster
    cluster.close()


@pytest.fixture
def new_web(node, run):
    return lambda name, is_forward_only=True: Web(node, run, name, is_forward_only)


HISTORIES = [
    ("1.4.0+stable 1.5.0+stable <1.5.0", "1.4.0 -1.5.0 stable=1.4.0"),
    ("1.4.0+stable 1.5.0 1.5.0/stable <1.5.0", "1.4.0 -1.5.0 stable=1.4.0"),
    ("1.4.0+stable 1.5.0/stable 1.5.0 <1.5.0", "1.4.0 -1.5.0 stable=1.4.0"),
    ("aaaaaa1 bbbbbb2 <bbbbbb2", "aaaaaa1 -bbbbbb2"),
    ("1.3.0+stable 1.4.0+stable 1.5.0+stable <1.5.0 <1.4.0", "1.3.0 -1.4.0 -1.5.0 stable=1.3.0"),
    # Other releases have entered since, or with it.
    ("1.5.0+stable 1.3.0+lts 1.5.1+stable 1.3.1+lts <1.5.1", "1.5.0 1.3.1 -1.5.1 stable=1.5.0 lts=1.3.1"),
    ("1.4.0+stable 1.5.0+stable 1.6.0+canary <1.5.0", "1.4.0 1.6.0 -1.5.0 stable=1.4.0 canary=1.6.0"),
    ("1.4.0&1.4.0-alpine 1.5.0&1.5.0-alpine <1.5.0", "1.4.0 1.4.0-alpine -1.5.0 -1.5.0-alpine"),
    ("1.4.0+stable 2.0.0 1.4.1+stable 2.0.0/stable <2.0.0", "1.4.1 -2.0.0 stable=1.4.1"),
    ("1.5.0+stable 1.4.1 <1.4.1", "1.5.0 -1.4.1 stable=1.5.0"),
    # The release was replaced, or only gave a healthy image a new name.
    ("1.4.0+stable 1.5.0+stable 1.6.0+stable <1.5.0", "1.6.0 -1.5.0 stable=1.6.0"),
    ("1.4.0+stable 1.5.0+stable <1.5.0 1.5.1+stable", "1.5.1 -1.5.0 stable=1.5.1"),
    ("1.3.0+stable 1.4.0+stable 1.4.0/1.5.0+stable <1.5.0", "1.4.0 stable=1.4.0"),
    ("aaaaaa1 bbbbbb2 bbbbbb2/cccccc3 <cccccc3", "bbbbbb2"),
]


@pytest.mark.parametrize("number", range(len(HISTORIES)))
def test_a_named_release_is_undone_alone_and_once(new_web, number):
    steps, expected = HISTORIES[number]
    web = new_web(f"named{number}")
    web.play(steps)
    assert web.state() == set(expected.split())
    revision = web.read()["revision"]
    web.play(" ".join(step for step in steps.split() if step[0] == "<"))
    assert web.read()["revision"] == revision


def test_a_repeated_rollback_leaves_the_image_under_its_new_name_and_fails(new_web):
    web = new_web("renamed")
    web.play("1.4.0+stable 1.5.0+stable <1.5.0 1.5.0/1.5.1+stable")
    assert "still serves the image of 1.5.0, as the release 1.5.1" in web.back(":1.5.0", code=2)
    assert (web.state(), web.read()["revision"]) == ({"1.5.0", "stable=1.5.0"}, 4)


def test_what_a_job_meets_that_rolls_back_on_failure(new_web, node):
    web = new_web("job")
    assert "has the service" in web.back(":1.4.0", code=1)  # Its name may be mistyped.
    node.push_image(1, "job-dev/web", "1.4.0", "never promoted")
    assert "does not have" in web.back(":1.4.0")
    web("rollback", "nowhere/web:1.4.0", code=1)
    web.back(":", code=64)
    web.back(":1.4.0", code=1, auth=new_approver(node, "stranger", "other/**"))
    web.play("1.4.0+stable")
    assert "image withdraw" in web.back(":1.4.0", code=2)
    web.play("1.5.0+stable")
    assert "can name several images" in web.back(":stable", code=2)
    web.back("@" + web.images["1.5.0"][7:19])
    assert json.JSONDecoder().raw_decode(web.back(":1.5.0", "-o", "json"))[0]["choice"]["outcome"] == "withdrawn"
    for _ in range(2):
        web.back(":1.5.0", "--delete-tags")
        assert set(web.tags()) == {"1.4.0", "stable"}
    web.back("", code=2)  # It would give the deleted tag back.
    web.configure(gates=REVIEW)
    waiting = web.promote("1.6.0+stable", 202)["id"]
    for release in (":1.6.0", "@" + web.images["1.6.0"]):
        assert f"promotion cancel {waiting}" in web.back(release)


@pytest.mark.parametrize("release", ["", ":1.5.0", ":stable"])
def test_a_key_returns_its_rollback_whatever_happened_since(new_web, release):
    web = new_web(f"key{len(release)}", is_forward_only=False)
    web.play("1.4.0+stable 1.5.0+stable")
    key = ("--idempotency-key", web.name, "-q")
    first = web.back(release, *key).split()[0]
    web.play("1.6.0+stable")
    assert web.back(release, *key).split()[0] == first
    for other in ((release, "--delete-tags"), (release, "--reason", "why"), (":1.6.0",), (":1.4.0",),
                  ("", "--to-revision", "2")):
        assert "another request" in web.back(*other, *key, code=1)
    web("rollback", web.name, *key, code=1)
    assert web.read()["revision"] == 4


@pytest.mark.parametrize("steps", ["1.4.0+stable 1.5.0+stable", "1.4.0 1.5.0", "1.4.0 1.4.0/1.5.0"])
def test_forward_only_undoes_a_rollback_only_for_a_chosen_revision(new_web, steps):
    web = new_web(f"twice{len(steps)}")
    web.play(steps)
    first = web.back("", "-q").split()[0]
    refusal = web.back("", code=2)
    assert first in refusal and "--to-revision" in refusal and "REPOSITORY:TAG" in refusal
    if "stable" in steps:
        web.api("/promotions", "POST", {"pipeline": web.name, "to": web.name, "kind": "rollback", "items": [
            {"repo": web.repository, "tag": "1.5.0", "tags": ["stable"]}]}, 412)
    assert web.read()["revision"] == 3
    assert web.api(f"/promotions?pipeline={web.name}&state=open")["promotions"] == []
    web.back("", "--to-revision", "2")
    assert web.read()["revision"] == 4


def test_a_named_rollback_passes_over_withdrawn_releases(new_web):
    web = new_web("over")
    web.play("1.0.0+stable 1.1.0+stable 1.2.0+stable 1.3.0+stable")
    for tag in ("1.1.0", "1.2.0"):
        web("image", "withdraw", f"over/web:{tag}")
    web.back(":1.3.0")
    assert web.state() == {"1.0.0", "-1.1.0", "-1.2.0", "-1.3.0", "stable=1.0.0"}


@pytest.mark.parametrize("by_digest", [False, True])
def test_forward_only_refuses_a_rollback_that_was_overruled(new_web, by_digest):
    web = new_web(f"overruled{by_digest:d}")
    web.play("1.4.0+stable 1.5.0+stable")
    words = ("@" + web.images["1.5.0"],) if by_digest else ("", "--to-revision", "1")
    web.back(*words, "--reason", "job 7")
    web.play("1.5.0/1.5.1+stable")
    assert "another --reason" in web.back(*words, "--reason", "job 7", code=2)
    assert web.read()["revision"] == 4
    web.back(*words, "--reason", "job 8")
    assert "stable=1.4.0" in web.state()


@pytest.mark.parametrize("is_forward_only", [False, True])
def test_simultaneous_rollbacks_of_one_release_all_succeed(new_web, is_forward_only):
    web = new_web(f"race{is_forward_only:d}", is_forward_only)
    web.play("1.0.0+stable")
    for minor in range(1, 7):
        web.play(f"1.{minor}.0+stable")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(web.back, [f":1.{minor}.0"] * 3))
        assert web.read()["revision"] == 1 + 2 * minor


def test_an_open_rollback_does_not_undo_a_later_withdrawal(new_web, node):
    web, approver = new_web("late"), new_approver(node, "lena", "late/**")
    web.play("1.4.0+stable 1.5.0+stable")
    web.configure(gates=REVIEW)
    asked = web.api("/promotions", "POST", {"pipeline": "late", "to": "late", "kind": "rollback", "items": [
        {"repo": web.repository, "tag": "1.4.0", "tags": ["stable"]}]}, 202)["id"]
    withdrawal = web("image", "withdraw", "late/web:1.4.0", "-q", code=3).split()[0]
    web("approve", withdrawal, auth=approver)
    assert web.api(f"/promotions/{withdrawal}?wait=20")["state"] == "committed"
    assert web.api(f"/promotions/{asked}")["state"] == "blocked"


@pytest.mark.parametrize("named", ["1.5.0", "stable", "1.4.0"])
def test_an_image_names_its_waiting_rollback(node, new_web, named):
    web = new_web("named" + named.replace(".", ""))
    approver, image = new_approver(node, web.name, f"{web.name}/**"), f"{web.repository}:{named}"
    web.play("1.4.0+stable 1.5.0+stable")
    web.configure(gates=REVIEW)
    web.promote("1.6.0+stable", 202)
    backport = web.promote("1.4.1", 202)["id"]
    rollback = web("rollback", f"{web.repository}:1.5.0", "-q", code=3).split()[0]
    web.promote("1.7.0+stable", 202)
    planned = web.api(f"/promotions/{rollback}")["updated"]
    web("approve", backport, auth=approver)
    assert web.api(f"/promotions/{backport}?wait=20")["state"] == "committed"
    caisson.wait_until(lambda: web.api(f"/promotions/{rollback}")["updated"] != planned, 10,
                       "the rollback has a new plan, in which the backport is the head")
    assert rollback in web("promotion", "show", image)
    web("approve", image, auth=approver)
    assert web.api(f"/promotions/{rollback}?wait=20")["state"] == "committed"
    assert web.state() == {"1.4.0", "1.4.1", "-1.5.0", "stable=1.4.0"}


def test_the_name_in_the_source_finds_the_waiting_rollback(node, new_web):
    web = new_web("source")
    approver, image = new_approver(node, web.name, "source*/**"), "source-dev/web:new"
    web.play("1.4.0+stable 1.5.0+stable")
    web.configure(gates=REVIEW)
    rollback = web("rollback", "source/web:1.5.0", "-q", code=3).split()[0]
    assert rollback in web("promotion", "show", image)
    for query, n in (("source-dev/web", 0), ("source-dev/web&rollbacks=next", 1), ("source-dev/api&rollbacks=next", 0)):
        assert len(web.api(f"/promotions?state=open&repository={query}")["promotions"]) == n, query
    web("approve", image, auth=approver)
    assert web.api(f"/promotions/{rollback}?wait=20")["state"] == "committed"


def test_unfreeze_says_what_follows_a_rollback(new_web):
    web = new_web("follows")
    web.play("1.4.0+stable 1.5.0+stable")
    web("stage", "freeze", "follows", "--for", "1h", "--reason", "incident")
    web.promote("1.6.0+stable", 423)
    web("rollback", "follows/web:1.5.0", code=2)
    web.promote("1.5.1+stable", 423)
    lines = web("stage", "unfreeze", "follows", "--dry-run").splitlines()
    assert [line.split(":")[0] for name in ("1.6.0", "1.5.1") for line in lines if f"web:{name}" in line] == \
        ["conflicts", "can commit"], lines


def test_an_undone_commit_names_nothing(new_web):
    web = new_web("undone")
    web.play("same/aaaaaa1 same/bbbbbb2")
    assert "aaaaaa1" in web.back(":bbbbbb2")
    assert "bbbbbb2" not in web("stage", "lockfile", "undone")


def test_the_advice_of_a_refusal_works(new_web):
    web = new_web("advice")
    web.play("1.3.0+stable 1.4.0+stable 1.5.0+stable <1.5.0")
    web.back("", *re.search(r"--to-revision \d+", web.back("", code=2))[0].split())
    assert web.state() == {"1.5.0", "stable=1.5.0"}
    web.back(":1.5.0", "--reason", "it fails after all")
    web("image", "withdraw", "advice/web:1.4.0")
    assert web.state() == {"1.3.0", "-1.4.0", "-1.5.0", "stable=1.3.0"}
    web(*re.search(r"run caisson (image withdraw .*)", web.back(":1.3.0", code=2))[1].split())
    assert not web.tags()


def test_a_withdrawal_can_be_repeated(new_web):
    web = new_web("gone")
    web.play("1.4.0 1.5.0 1.6.0")
    for words in (("gone/web:1.4.0",), ("gone/web:1.4.0", "--delete-tags"),
                  ("gone/web@" + web.images["1.5.0"], "--delete-tags"), ("gone/web", "--delete-tags")):
        assert "nothing changed" not in web("image", "withdraw", *words)
        assert "nothing changed" in web("image", "withdraw", *words)
    web("image", "withdraw", "gone/web:1.7.0", code=1)
    web("image", "withdraw", "gone/never", "--delete-tags", code=1)
    assert web.read()["revision"] == 7
