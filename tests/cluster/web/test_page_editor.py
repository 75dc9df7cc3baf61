"""The pipeline editor, as an administrator, a team's lead, a voter and an auditor use it."""
import pytest
from selenium.webdriver.common.keys import Keys

import caisson
from accounts import new_user
from browser import DESK, PHONE, axe
from releases import HOSTILE, Releases, login, new_waiting, page_as


@pytest.fixture(name="shop", scope="module")
def _shop(binary):
    cluster = caisson.Cluster(nodes=1)
    try:
        yield Releases(cluster)
    finally:
        cluster.close()


def new_pipeline(shop, name, soak="1h", **more):
    shop.do("PUT", f"/pipelines/{name}", {**more, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*"},
        {"name": "prod", "repos": f"prod/{name}/*", "gates": [{"id": "soak", "type": "soak", "min": soak}]}]})


def typed(page):
    """Finds and reads the field in one step, because a redraw replaces it."""
    page.until("textarea")
    return page.script("return document.querySelector('textarea').value")


def retype(page, old, new):
    """Selects the first occurrence of a text, and types over it."""
    start = typed(page).index(old)
    page.script("arguments[0].focus(); arguments[0].setSelectionRange(arguments[1], arguments[2])",
                page.until("textarea"), start, start + len(old))
    page.driver.switch_to.active_element.send_keys(new)


def save(page, preview):
    page.press("button", "Review and save")
    page.until("dialog", preview)
    page.press("dialog button", "Save")


def test_a_new_user_starts_from_three_stages(fresh_cluster, open_browser):
    node = fresh_cluster(nodes=1)
    page = open_browser(node.url(1)).log_in(node.admin)
    page.press("main a", "Start with dev, test and prod")
    page.until("#findings", "Line 8 stage prod is the final stage, but requires no approval")
    assert page.texts(".graph-stage h3") == ["dev", "test", "prod"]

    retype(page, "repositories: test", "repos1tories: test")
    page.until("#findings", "Line 7 stages[test].repos1tories: unknown key; did you mean repositories?")
    assert page.texts(".numbered-lines .bad") == ["  repos1tories: test/my-app/*"]
    page.driver.switch_to.active_element.send_keys(Keys.TAB)
    page.driver.switch_to.active_element.send_keys(Keys.ENTER)
    assert page.script("return document.activeElement.selectionStart") == typed(page).index("  repos1tories")

    retype(page, "repos1tories", "repositories")
    save(page, "takes effect as soon as you save it")
    page.until("#notice", "Version 1 of my-app is now in effect")
    page.until("h1", "Rules of my-app")
    page.go("#/board")
    page.press("main a", "New pipeline")
    page.until("#findings", "Line 2 A pipeline with the name my-app exists already")


@pytest.mark.slow
def test_a_lead_proposes_and_a_voter_approves(shop, open_browser):
    lead = new_user(shop.cluster, "lead", ["admin"], "*/team/**")
    new_pipeline(shop, "team", owner="*/team/**")
    page = open_browser(shop.cluster.url(1)).log_in(lead)
    page.go("#/edit", "main", "Only an administrator can create a pipeline")
    page.go("#/pipeline/team", ".unavailable", "needs a vote")
    new_pipeline(shop, "team", changes={"users": ["alice"], "min": 1})
    page.press("main a", "Edit")
    retype(page, "prod/team/*", "prod/other/*")
    page.until("#findings .bad")
    retype(page, "prod/other/*", "prod/team/*")
    retype(page, "1h", "2h")
    save(page, "will wait for 1 approval from alice")
    page.until("#notice", "not in effect yet. It waits for 1 approval from alice")

    page = open_browser(shop.cluster.url(1)).log_in(login("alice"))
    page.go("#/pipeline/team", "ins", 'min: "2h"')
    assert len(page.texts("ins, del")) == 2 and "Edit" not in page.text("main .heading")
    page.press("button", "Approve the change")
    page.until("main", "Version 3")


@pytest.mark.slow
def test_an_auditor_gets_no_controls(shop, open_browser):
    page = open_browser(shop.cluster.url(1)).log_in(new_user(shop.cluster, "auditor", ["audit"], "**"))
    for address, text in (("#/board/shop", "Releases of shop"), ("#/pipeline/shop", "Current rules"),
                          ("#/edit/shop", "you may not change them"), ("#/edit", "Only an administrator")):
        page.go(address, "main", text)
        assert not page.texts("main textarea, main a[href^='#/edit'], main .heading button")


@pytest.mark.slow
def test_typed_text_outlasts_the_changes_of_others(shop, open_browser):
    new_pipeline(shop, "busy")
    page = page_as(shop, open_browser, "admin")
    page.go("#/edit/busy", "#preview", "Nothing")
    new_pipeline(shop, "busy", "2h")
    caisson.wait_until(lambda: "2h" in typed(page), 10, "the stored text, since nothing was typed")
    retype(page, "2h", "3h")
    mine = typed(page)
    new_pipeline(shop, "busy", "4h")
    page.until(".note ins", 'min: "4h"')
    assert typed(page) == mine and page.script("return document.activeElement.name") == "yaml"
    page.press("button", "Review and save")
    page.until("dialog .refusal", "changed in the meantime")
    page.press("dialog button", "Cancel")

    page.go("#/pipeline/busy")
    page.press("main a", "Edit")
    page.press("button", "Continue with my text")
    page.until("#preview del", 'min: "4h"')
    shop.do("DELETE", "/pipelines/busy", None, 204)
    page.until(".note", "was deleted")
    page.press("button", "Continue with my text")
    page.until_gone(".note")
    save(page, "Create this pipeline?")
    page.until("main pre", 'min: "3h"')

    page.press("main a", "Edit")
    retype(page, "3h", "5h")
    page.press("button", "Discard changes")
    page.press("dialog button", "Discard")
    caisson.wait_until(lambda: typed(page) == mine, 10, "the stored text")


@pytest.mark.long
def test_the_preview_on_every_screen(shop, open_browser):
    new_waiting(shop, "1.0.0-" + "long" * 20)
    page = page_as(shop, open_browser, "admin")
    page.go("#/edit/shop", "#preview", "Nothing")
    retype(page, "1GiB", "1B")
    retype(page, "reporter: ci", "reporter: " + "nobody" * 10)
    page.until("#findings", "no such user")
    page.until("#preview tr", "Waiting for approval Blocked (size) Loses 1 approval")
    for size, is_dark in ((DESK, False), (PHONE, True)):
        page.appear(size, is_dark)
        assert page.problems(axe()) == []
        # Both wrap in the same places, so the numbers stand beside their lines.
        assert page.script("return arguments[0].scrollHeight - arguments[0].clientHeight", page.until("textarea")) == 0
    page.press("button", "Review and save")
    page.until("dialog", "Loses 1 approval")
    assert page.problems(axe()) == []
    page.press("dialog button", "Cancel")

    retype(page, "stages:", f"? |-\n  {HOSTILE}\n: 1\nstages:")
    page.until("#findings", "<img src=x")
    assert page.problems(axe()) == [] and not page.texts("main img")
