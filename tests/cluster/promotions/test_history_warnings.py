"""Everybody who meets a release that a stage has rolled back is told so, with the earlier reason as plain text."""
import contextlib
import json

import pytest

import caisson
import command
from pipelines import PROMOTIONS, new_approver, new_name, put_pipeline, two_stages
from terminal import Terminal

# It has markup, an address, and the stored wording of another gate.
REASON = "<b>ssl</b> has the licence https://a.example/7"
REVIEW = {"id": "review", "type": "approvals", "rules": [{"min": 1}]}


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        caisson.wait_until(lambda: cluster.status(1)["level"] >= 12, 60, "feature level 12")
        yield cluster


class Story:
    """The second stage had web 1.0 and 1.1, and was rolled back. Then it got these settings."""

    def __init__(self, node, gates=(), **more):
        self.node, self.name = node, put_pipeline(node, two_stages(new_name()))
        self.dev, self.target = f"dev/{self.name}/web", f"test/{self.name}/web"
        for tag in "1.0", "1.1":
            self.push(tag)
            self("promote", f"{self.dev}:{tag}", "--tag", tag, "--tag", "stable", "--wait", "1m")
        self("rollback", self.target, "--reason", REASON, "--wait", "1m")
        put_pipeline(node, {**two_stages(self.name, gates), **more})
        self.warning = f"{self.target} 1.1 was rolled back in revision 3 by admin ({REASON})"

    def __call__(self, *words, **more):
        return command.run(self.node, *words, node=1, **more)

    def push(self, tag):
        self.node.push_image(1, self.dev, tag, self.name + tag)

    def request(self):
        return json.loads(self("promote", f"{self.dev}:1.1", "-o", "json", code=3))["id"]

    def cell(self, **more):
        return self.node.call(1, f"/api/v1/board?pipeline={self.name}", **more).json()["images"][0]["cells"][1]


def test_the_requester_and_the_events_are_told(node, run):
    story = Story(node, forwardOnly=False)
    promote = "promote", f"{story.dev}:1.1"
    assert story.warning in story(*promote, "--dry-run")
    assert story.warning in run(*promote, "--dry-run", "-q", env=command.environment(node, node=1)).stderr
    assert story.warning in story(*promote, "--wait", "1m")
    events = node.call(1, f"/api/v1/event-log?repositories={story.target}&events=promotion.*").json()["events"]
    assert [(one["type"], one["data"]["details"]["warning"]) for one in events if "warning" in one["data"]["details"]
            ] == [(f"caisson.promotion.{what}", {"code": "WAS_WITHDRAWN", "text": story.warning})
                  for what in ("requested", "committed")]


@pytest.mark.parametrize("forward_only, override", [(False, False), (True, False), (True, True)])
def test_who_may_not_see_the_target_learns_only_the_kind_of_warning(node, run, forward_only, override):
    story = Story(node, forwardOnly=forward_only)
    if override:
        pipeline = two_stages(story.name)
        pipeline["stages"][1]["override"] = {"users": ["ann", "ben"], "min": 2}
        put_pipeline(node, pipeline)
    login = "dev" + story.name, "a long enough password"
    assert node.call(1, f"/api/v1/users/{login[0]}", "PUT", {"password": login[1], "bindings": [
        {"actions": ["pull", "promote"], "repositories": story.dev}]}).status == 201
    env = command.environment(node, login, 1)
    promotion = json.loads(run("promote", f"{story.dev}:1.1", "--wait", "5s", "-o", "json", env=env).stdout)["id"]
    shown = [run("promotion", "show", promotion, "-o", "json", env=env).stdout,
             str(node.call(1, "/api/v1/event-log?events=promotion.*", auth=login).json())]
    assert all("an image was rolled back or withdrawn" in text for text in shown), shown
    shown += [run("why", promotion, "-o", "json", env=env).stdout,
              run("promote", f"{story.dev}:1.1", "--dry-run", "-o", "json", env=env).stdout,
              str(node.call(1, PROMOTIONS, auth=login).json()),
              str(node.call(1, f"{PROMOTIONS}/{promotion}/commit", "POST", {}, auth=login).json())]
    assert not any("revision 3" in text or "licence" in text for text in shown), shown


def test_the_approver_is_told_and_asked(node):
    story, ann = Story(node, [REVIEW], forwardOnly=False), new_approver(node, "ann", "**")
    promotion = story.request()
    assert story.warning in story("why", promotion, code=3)
    assert story.warning in story("promotion", "show", promotion)
    assert story.cell()["promotions"][0]["warning"]["text"] == story.warning
    with Terminal("approve", promotion, env=command.environment(node, ann, 1), columns=250) as terminal:
        terminal.expect("[y/N]")
        terminal.answer("n")
        assert story.warning in terminal.wait(1)
    assert node.call(1, f"{PROMOTIONS}/{promotion}").json()["approvals"] == []
    assert story.warning in story("approve", promotion, auth=ann)


@pytest.mark.parametrize("forward_only", [False, True])
def test_the_board_does_not_propose_what_the_stage_took_out(node, forward_only):
    story = Story(node, forwardOnly=forward_only)
    cell = story.cell()
    assert (cell["is_behind"], cell["is_source_ruled_out"], cell["warning"]["text"]) == (False, True, story.warning)
    assert story.cell(auth=new_approver(node, "dev" + story.name, story.dev)) is None
    story.push("1.2")
    assert story.cell()["is_behind"] and "warning" not in story.cell()


def test_the_board_remembers_a_withdrawal_that_left_no_tag(node):
    story = Story(node)
    story("image", "withdraw", story.target, "--delete-tags", "--reason", "gone", "--wait", "1m")
    assert story.cell()["newest"] is None and story.cell()["is_source_ruled_out"]


def test_the_board_quotes_a_rejection_and_still_proposes_the_release(node):
    story = Story(node, [REVIEW])
    story.push("1.2")
    story("promote", f"{story.dev}:1.2", code=3)
    story("reject", f"{story.dev}:1.2", "--reason", "not today", auth=new_approver(node, "ben", "**"))
    cell = story.cell()
    assert cell["is_behind"] and not cell["is_source_ruled_out"] and "(not today)" in cell["warning"]["text"]


def test_the_web_ui_tells_it_as_text(node, open_browser):
    story = Story(node, [REVIEW], forwardOnly=False)
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go(f"#/board/{story.name}", ".board .offer", "ago by admin: <b>ssl</b> has the licence https://a.example/7")
    assert not page.texts("main a[href*='a.example'], .board .ask, .board .behind")
    page.go(f"#/ask/{story.name}/test/{story.dev}:1.1", ".list li", story.warning)
    assert "Compared with\n1.0" in page.text("main") and not page.texts("main a[href*='a.example']")
    promotion = story.request()
    page = open_browser(node.url(1)).log_in(new_approver(node, "cem", "**"))
    page.go(f"#/board/{story.name}", ".todo .warning", story.warning)
    assert page.texts(".board .warning") == [story.warning]
    page.go(f"#/promotion/{promotion}", ".note", story.warning)
    assert not page.texts("main a[href*='a.example']")
    page.go(f"#/pipeline/{story.name}", "pre", "forward_only: false")
