"""The lockfile, the board, the list of current images, plans and `show` commands all describe the same releases."""
import json
import re

import pytest

from command import environment
from pipelines import new_approver, new_name, put_pipeline
from terminal import Terminal


def said(done):
    return done.stdout + done.stderr


class Story:
    """A stage with the service web. An image is named by its tags, joined with `+`, and the first one decides it."""

    def __init__(self, cluster, run, gates=(), **more):
        self.cluster, self.run, self.name, self.names = cluster, run, new_name(), {}
        self.dev, self.prod, self.web = "dev" + self.name, "prod" + self.name, f"prod{self.name}/web"
        self.env = environment(cluster, node=1)
        put_pipeline(cluster, {"pipeline": self.name, **more, "stages": [
            {"name": self.dev, "repos": f"{self.dev}/*", "write": "open"},
            {"name": self.prod, "repos": f"{self.prod}/*", "write": "promotion-only", "from": self.dev,
             "gates": list(gates)}]})

    def __call__(self, *words, code=0, user=None):
        login = {"CAISSON_USER": user[0], "CAISSON_PASSWORD": user[1]} if user else {}
        done = self.run(*words, env={**self.env, **login})
        assert done.returncode == code, done
        return done

    def json(self, *words, **how):
        return json.loads(self(*words, "-o", "json", **how).stdout)

    def push(self, image, tag):
        return self.cluster.push_image(1, f"{self.dev}/{image}", tag, self.name + image + tag)

    def promote(self, tags, *more, code=0):
        first = tags.split("+")[0]
        self.names[self.push("web", first)] = first
        options = [word for tag in tags.split("+") for word in ("--tag", tag)]
        return said(self("promote", f"{self.dev}/web:{first}", *options, *more, code=code))

    def tell(self, steps):
        for step in steps.split():
            if step == "rollback":
                self("rollback", self.web, "--wait", "1m")
            elif step.startswith("-"):
                self("image", "withdraw", f"{self.web}:{step[1:]}", "--wait", "1m")
            else:
                self.promote(step, "--wait", "1m")

    def get(self, path):
        answer = self.cluster.call(1, f"/api/v1/{path}pipeline={self.name}")
        assert answer.status == 200, answer
        return answer.json()

    def pinned(self, *options):
        """The pinned image and the warnings, which are the same in JSON and beside a text format."""
        lock = self.json("stage", "lockfile", self.prod, *options)
        done = self("stage", "lockfile", self.prod, "--format", "env", *options)
        assert re.fullmatch("".join(f'WEB_IMAGE="\\S+@{one["digest"]}"\n' for one in lock["images"]), done.stdout)
        assert done.stderr.count("warning") == len(lock["warnings"]), done
        return [self.names[one["digest"]] for one in lock["images"]] + [one["code"] for one in lock["warnings"]]

    def cell(self):
        return self.get("board?")["images"][0]["cells"][1]

    def checked(self):
        return {self.names[one["digest"]] for one in self.get(f"environments/{self.prod}/images?")["images"]}

    def states(self, *options):
        tags = self.json("stage", "show", self.prod, *options)["repositories"][0]["tags"]
        return {self.names[one["digest"]]: (one["release"]["summary"], one["release"]["revision"]) for one in tags}


@pytest.fixture
def story(cluster, run):
    return Story(cluster, run)


def slow(*values):
    return pytest.param(*values, marks=pytest.mark.slow)


@pytest.mark.parametrize("steps, leader, n_current, checked", [
    ("2.0.0+stable 1.9.1", "2.0.0", 2, "2.0.0 1.9.1"),
    slow("9fc0a1b 0a1b2c3 rollback", "9fc0a1b", 1, "9fc0a1b"),
    slow("1.0.0+stable 1.1.0+stable rollback", "1.0.0", 1, "1.0.0"),
    slow("1.8.0+1.8+1 1.9.1+1.9+1 2.0.0+2.0+2", "2.0.0", 2, "2.0.0 1.9.1"),
    slow("1.8.0 1.9.0+stable 2.0.0-rc.1+next 2.0.0-rc.2+next", "1.9.0", 2, "1.9.0 2.0.0-rc.2"),
    slow("1.2.3 1.2.3-slim", "1.2.3", 2, "1.2.3 1.2.3-slim"),
    slow("15.0.0+edge 1.5.0 -15.0.0", "1.5.0", 1, "1.5.0"),
    slow("15.0.0 1.5.0 -15.0.0", "1.5.0", 1, "1.5.0")])
def test_the_views_agree(story, steps, leader, n_current, checked):
    story.tell(steps)
    check_views(story, leader, n_current, checked)


@pytest.mark.slow
def test_the_views_agree_when_a_channel_may_go_back(cluster, run):
    story = Story(cluster, run, forwardOnly=False)
    story.tell("1.0.0+stable 1.1.0+stable 1.0.0+stable")
    check_views(story, "1.0.0", 1, "1.0.0 1.1.0")


def check_views(story, leader, n_current, checked):
    cell = story.cell()
    assert (story.names[cell.get("current", cell["newest"])["digest"]], cell["current_releases"]) == (leader, n_current)
    assert story.pinned() == story.pinned("--leading") == [leader]
    assert story.checked() == set(checked.split())


@pytest.mark.slow
def test_an_earlier_lockfile_has_the_releases_of_its_revision(story):
    story.tell("2.0.0+stable 1.9.1 2.1.0")
    assert story.pinned() == ["2.1.0"]
    assert story.pinned("--revision", "2") == story.pinned("--tag", "stable") == ["2.0.0"]
    assert story.pinned("--leading", "--tag", "stable") == ["2.0.0"]


@pytest.mark.slow
def test_a_service_without_a_head_fails_the_lockfile_until_it_is_retired(story):
    story.push("api", "1.0.0")
    story("promote", f"{story.dev}/api:1.0.0", "--wait", "1m")
    story.tell("1.0.0")
    story("rollback", story.web, code=1)
    story("rollback", story.web, "--to-revision", "1", "--wait", "1m")
    assert story.cluster.call(1, f"/api/v1/environments/{story.prod}/lock?pipeline={story.name}").status == 409
    lock = story.get(f"environments/{story.prod}/lock?partial=true&")
    assert [one["name"] for one in lock["images"]] == ["api"]
    assert [(one["repository"], one["code"]) for one in lock["warnings"]] == [(story.web, "WITHDRAWN")]
    story("image", "withdraw", story.web, "--delete-tags", "--wait", "1m")
    assert [one["name"] for one in story.json("stage", "lockfile", story.prod)["images"]] == ["api"]
    assert story.get(f"environments/{story.prod}/images?")["totals"]["images"] == 1


@pytest.mark.slow
def test_too_many_channels_are_reported_and_all_checked(story):
    for number in range(65):
        story.push("web", "".join(chr(ord("g") + int(digit)) for digit in str(number)))
    done = story("image", "list", "--stage", story.dev, "-o", "json")
    assert len(json.loads(done.stdout)["images"]) == 65 and "incomplete for 1 repository" in done.stderr, done.stderr
    assert story.get("board?")["images"][0]["cells"][0]["is_incomplete"]


@pytest.mark.slow
def test_a_plan_says_what_it_replaces_before_and_after_its_commit(story):
    for tags, sentence in (
            ("1.4.0+stable", "1.4.0 becomes the only current release"),
            ("1.4.1+stable", "1.4.1 replaces 1.4.0"),
            ("15.0.0", "15.0.0 becomes a current release; 1.4.1 stays current because a channel tag points to it"),
            ("1.5.0+stable", "1.5.0 replaces 1.4.1; 15.0.0 remains the head"),
            ("9fc0a1b", "9fc0a1b becomes a current release; 15.0.0 remains the head; 1.5.0 is also current"),
            ("0a1b2c3", "0a1b2c3 replaces 9fc0a1b; 15.0.0 remains the head; 1.5.0 is also current")):
        for option in (("--dry-run",), ("--wait", "1m")):
            assert f"{story.web}: {sentence}\n" in story.promote(tags, *option)
    again = story.promote("0a1b2c3", "--dry-run")
    assert "nothing would change" in again and "replaces" not in again
    second = story.json("stage", "history", story.prod)["revisions"][-2]["promotion"]
    assert story.json("promotion", "show", second)["releases"][0]["summary"] == "1.4.1 replaces 1.4.0"


@pytest.mark.slow
def test_only_who_may_see_the_target_learns_its_releases(story):
    story.tell("15.0.0 1.5.0")
    login = ("dev" + story.name, "a long enough password")
    assert story.cluster.call(1, f"/api/v1/users/{login[0]}", "PUT", {"password": login[1], "bindings": [
        {"actions": ["pull"], "repositories": f"{story.dev}/*"}]}).status == 201
    last = story.json("stage", "history", story.prod)["revisions"][0]["promotion"]
    assert "15.0.0" in story("promotion", "show", last, "-o", "json").stdout
    assert "15.0.0" not in story("promotion", "show", last, "-o", "json", user=login).stdout
    assert story.web not in str(story.json("image", "show", f"{story.dev}/web:1.5.0", user=login)["releases"])


@pytest.mark.slow
def test_each_state_has_its_reason_and_revision(story):
    story.tell("1.0.0 1.1.0+stable 2.0.0 1.9.0 15.0.0-alpine -15.0.0-alpine 2.1.0 rollback")
    assert story.states() == {
        "1.0.0": ("replaced by 1.1.0", 2), "1.1.0": ("current because of the tag stable", 2),
        "2.0.0": ("current, and the head", 8), "1.9.0": ("current beside 2.0.0", 4),
        "15.0.0-alpine": ("withdrawn on request", 6), "2.1.0": ("withdrawn by a rollback", 8)}
    assert story.states("--revision", "7")["2.0.0"] == ("replaced by 2.1.0", 7)
    shown = story("image", "show", f"{story.web}:1.0.0").stdout
    assert f"release in {story.web}: replaced by 1.1.0 (revision 2)\n" in shown, shown
    piped = [" ".join(line.split()) for line in story("stage", "show", story.prod).stdout.splitlines()]
    assert any(line.startswith(f"{story.web} 2.1.0 2.1.0 withdrawn by a rollback (revision 8)") for line in piped)
    with Terminal("stage", "show", story.prod, env=story.env) as terminal:
        assert "withdrawn" in terminal.wait()
    assert f"withdrew {story.web}:15.0.0-alpine" in story("stage", "history", story.prod).stdout


@pytest.mark.slow
def test_an_approver_sees_what_leaves(cluster, run):
    story = Story(cluster, run, gates=[{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    ann = new_approver(cluster, "ann" + story.name, f"*{story.name}/**")
    for tag in ("15.0.0", "1.5.0"):
        asked = story.promote(tag, "-q", code=3).split()[0]
        story("approve", asked, user=ann)
        assert story.get(f"promotions/{asked}?wait=30&")["state"] == "committed"
    asked = story("image", "withdraw", f"{story.web}:15.0.0", "--delete-tags", code=3).stdout
    assert f"{story.web}:15.0.0 withdrawal" in story("promotion", "list", "--pipeline", story.name).stdout
    coming, = story.cell()["promotions"]
    assert (coming["tags"], coming["withdrawn"][0]["version"], coming["deleted_tags"][0]["tag"]) == \
        ([], "15.0.0", "15.0.0")
    for shown in (asked, said(story("why", coming["id"], code=3)),
                  said(story("approve", coming["id"], user=ann))):
        assert f"withdraws {story.web} 15.0.0 (sha256:" in shown, shown
        assert f"deletes the tag {story.web}:15.0.0\n" in shown, shown
    assert f"{story.web}: 1.5.0 becomes the only current release; 1.5.0 was never the head" in asked
