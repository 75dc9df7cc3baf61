"""Channels in a real browser: their tab in a repository, and the previews of a rollback and a withdrawal."""
import pytest

from accounts import new_user
from browser import DESK, PHONE, axe
from channel_story import ChannelStory
from releases import HOSTILE

pytestmark = pytest.mark.long

SERVICE = "checkout-with-a-rather-long-name-that-needs-two-lines-on-a-phone"


@pytest.fixture(name="story")
def _story(cluster):
    story = ChannelStory(cluster, SERVICE, channel="stable")
    for patch in range(5):
        story.release(f"1.3.{patch}")
    story.release("1.5.0", "stable", "latest")
    story.release("1.4.1")
    story.release("2.0.0-rc.1", "canary")
    return story


def rows(page, table):
    return [row.split() for row in page.texts(f"{table} tbody tr")]


def assert_sound(page):
    for size, is_dark in ((PHONE, True), (DESK, False)):
        page.appear(size, is_dark)
        assert not page.problems(axe())


def test_a_reader_sees_heads_and_withdrawals(cluster, story, open_browser):
    page = open_browser(cluster.url(1)).log_in(new_user(cluster, "ann" + story.name, ["pull"], "**"))
    page.go(f"#/repository/{story.target}", ".copy code", f"{story.target}:1.5.0")
    assert not page.texts("main :is(.danger, [type=checkbox])")
    page.press(".tabs a", "Channels")
    page.until("section", "No release is withdrawn")
    page.until("section:first-child tr:nth-child(2)", "1.4.1 never the head")

    story.withdraw("1.5.0", reason=HOSTILE)
    page.until("section:first-child p", "Its head is 1.4.1")
    page.until("section:last-child tr", f"admin {HOSTILE}")
    page.until(".copy code", f"{story.target}:1.4.1")
    assert [row[:2] for row in rows(page, "section:first-child")[:3]] == [
        ["1.5.0", "withdrawn"], ["1.4.1", "head"], ["1.3.4", "an"]]
    assert len(page.texts("main h2")) == 4 and not page.texts("main img")
    assert_sound(page)
    page.press("main a", "All releases of stable")
    page.until("tbody th", "1.3.0")
    assert len(page.texts("main h2")) == 1


def test_previews_say_what_each_channel_will_serve(cluster, story, open_browser):
    expected = [["canary", "2.0.0-rc.1", "2.0.0-rc.1", "unchanged"], ["latest", "1.5.0", "1.4.1"],
                ["stable", "1.5.0", "1.4.1"]]
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/repository/{story.target}", "th", "1.5.0")
    assert not page.texts("main :is(.danger, [type=checkbox])"), "only promotions change this stage"
    page.go(f"#/image/{story.target}:1.5.0", "h1", "1.5.0")
    page.press("main button", "Withdraw")
    page.until("dialog .channels-after")
    assert sorted(rows(page, "dialog .channels-after")) == expected
    assert_sound(page)

    page.go(f"#/rollback/{story.name}/test?repository={story.target}&release=1.5.0", ".channels-after")
    assert sorted(rows(page, ".channels-after")) == expected
    assert_sound(page)
    page.fill("reason", "incident 1042")
    page.press("form button.main")
    page.until("h1", "Rollback of")
    page.until("main", "Done")
    assert {name: one["serves"] for name, one in story.channels().items()} == {
        "stable": story.digests["1.4.1"], "latest": story.digests["1.4.1"], "canary": story.digests["2.0.0-rc.1"]}


def test_a_reader_is_offered_no_rollback(cluster, story, open_browser):
    page = open_browser(cluster.url(1)).log_in(new_user(cluster, "ben" + story.name, ["pull"], "**"))
    page.go(f"#/rollback/{story.name}/test?repository={story.target}&release=1.5.0", "main .bad")
    assert not page.texts("main form"), page.text("main")
