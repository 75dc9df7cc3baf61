"""Deleting, restoring, expiries, quarantines and freezes in the web page, and the audit trail's filters and export."""
import csv

import pytest

import caisson
from browser import axe
from releases import login, page_as

pytestmark = pytest.mark.long


def tags_of(shop, name):
    return {one["tag"]: one for one in shop.do("GET", f"/repositories/{name}/tags")["tags"]}


def ask(page, button, *shown):
    """Opens a dialog, and waits for its preview."""
    page.press("main button", button)
    for text in shown:
        page.until("dialog", text)


def agree(page, verb):
    page.press("dialog button.main", verb)
    page.until_gone("dialog")


def test_a_tag(shop, open_browser):
    name = "acts/tag"
    digest = shop.push(name, "1.0")
    shop.do("PUT", f"/repositories/{name}/tags", {"tag": "old", "digest": digest})
    page = page_as(shop, open_browser, "ci")
    page.go(f"#/repository/{name}?q=old", "th", "old")
    ask(page, "Expire", "none")
    agree(page, "Set expiration")
    page.until("#notice.good", "acts/tag:old expires at")
    assert "ends" in tags_of(shop, name)["old"]
    page.go(f"#/repository/{name}?q=old", "th", "old")
    ask(page, "Expire", " UTC")
    page.press("dialog option", "never")
    agree(page, "Set expiration")
    assert "ends" not in tags_of(shop, name)["old"]

    page.press("button[aria-label='Delete old']")
    page.until("dialog", "acts/tag:1.0")
    assert not page.problems(axe())
    assert set(tags_of(shop, name)) == {"1.0", "old"}
    agree(page, "Delete tag")
    assert set(tags_of(shop, name)) == {"1.0"}
    page.press("a", "Deleted tags")
    page.press("button[aria-label='Restore old']")
    agree(page, "Restore")
    assert tags_of(shop, name)["old"]["digest"] == digest

    page.go(f"#/repository/{name}?q=old", "th", "old")
    page.press("button[aria-label='Delete old']")
    page.until("dialog", "will fail")
    moved = shop.push(name, "old")
    page.press("dialog button.main")
    page.until("dialog .refusal:not(:empty)")
    assert tags_of(shop, name)["old"]["digest"] == moved, "an image that the dialog did not show lost its tag"


def test_several_tags(shop, open_browser):
    name = "acts/several"
    digest = shop.push(name, "1.0")
    for tag in "abc":
        shop.do("PUT", f"/repositories/{name}/tags", {"tag": tag, "digest": digest})
    page = page_as(shop, open_browser, "ci")
    page.go(f"#/repository/{name}?order=name", "th", "1.0")
    for tag in "ab":
        page.press(f"input[aria-label='Select {tag}']")
    ask(page, "Delete selected tags", "Delete 2 tags")
    shop.push(name, "b")
    page.press("dialog button.main")
    page.until("dialog .refusal", "Deleted 1 of 2 tags, and stopped at b")
    page.press("dialog button", "Cancel")
    page.until_gone("th input:checked")  # The tag that moved is no longer selected.
    for tag in "bc":
        page.press(f"input[aria-label='Select {tag}']")
    ask(page, "Delete selected tags", "Delete 2 tags")
    agree(page, "Delete tags")
    assert set(tags_of(shop, name)) == {"1.0"}


def test_an_image_and_a_repository(shop, open_browser):
    name = "acts/whole"
    digests = {tag: shop.push(name, tag) for tag in ("1.0", "2.0")}
    page = page_as(shop, open_browser, "ci")
    page.go(f"#/image/{name}:2.0", "h1", "2.0")
    ask(page, "Delete image", "acts/whole:2.0")
    agree(page, "Delete image")
    page.until("h1", f"Deleted from {name}")
    assert set(tags_of(shop, name)) == {"1.0"}
    page.press("button[aria-label='Restore 2.0']")
    agree(page, "Restore")

    page.go(f"#/repository/{name}", "th", "2.0")
    ask(page, "Delete repository", "Type its name")
    page.fill("typed", "acts/who", "dialog")
    page.press("dialog button.main")
    page.until("dialog .refusal", f"Type {name}")
    page.fill("typed", name, "dialog")
    agree(page, "Delete repository")
    page.until("th", "1.0")
    shop.do("GET", f"/repositories/{name}/tags", None, 404)
    page.go("#/deleted", "th", name)
    page.press("th a", name)
    ask(page, "Restore all", "1.0", "2.0")
    agree(page, "Restore")
    assert {tag: one["digest"] for tag, one in tags_of(shop, name).items()} == digests


def test_who_is_offered_what(shop):
    def may(user, name):
        (entry,) = shop.do("GET", f"/repositories?repositories={name}", user=user)["repositories"]
        return entry["may_push"], entry["may_delete"]

    assert may("ci", "dev/shop/web") == (True, True)
    assert may("erin", "dev/shop/web") == may(None, "prod/shop/web") == (False, False)


def test_a_quarantine_and_a_freeze(shop, open_browser):
    digest = shop.push("acts/held", "1.0")
    page = page_as(shop, open_browser, "admin")
    page.go("#/image/acts/held:1.0", "h1", "1.0")
    ask(page, "Quarantine", "acts/held:1.0")
    page.fill("reason", "a backdoor", "dialog")
    agree(page, "Quarantine")
    assert shop.cluster.call(1, f"/v2/acts/held/manifests/{digest}").status == 403
    ask(page, "Lift the quarantine", "a backdoor", "no longer block pulls and promotions")
    agree(page, "Lift")

    page.go("#/stage/shop/prod", "h1", "prod")
    ask(page, "Freeze", "web 1.4.2")
    page.press("dialog option", "a day")
    page.fill("reason", "€" * 400, "dialog")  # Fewer characters than the field takes, but too many bytes.
    page.press("dialog button.main")
    page.until("dialog .refusal", "reason must be at most")
    page.fill("reason", "stocktaking", "dialog")
    agree(page, "Freeze prod")
    page.until("p.bad", "prod is frozen by admin: stocktaking, until")
    ask(page, "Lift the freeze", "the stage prod of shop")
    agree(page, "Lift")
    assert not shop.do("GET", "/holds")["holds"]


def test_a_team_holds_its_own_repositories(shop, open_browser):
    shop.do("PUT", "/users/lead", {"password": login("lead")[1], "bindings": [
        {"repositories": "**", "actions": ["pull"]}, {"repositories": "*/team/**", "actions": ["admin"]}]})
    shop.push("acts/team/held", "1.0")
    page = page_as(shop, open_browser, "lead")
    page.go("#/image/acts/team/held:1.0", "h1", "1.0")
    ask(page, "Quarantine", "in the repositories that you administer")
    page.fill("reason", "a backdoor", "dialog")
    agree(page, "Quarantine")
    ask(page, "Lift the quarantine", "in */team/**")
    agree(page, "Lift")

    page.go("#/stage/shop/prod", "h1", "prod")
    assert "Freeze" not in page.texts("main button"), "a freeze of the team's repositories would stop nothing there"
    shop.do("PUT", "/pipelines/mixed", {"pipeline": "mixed", "stages": [
        {"name": "dev", "repos": "mixed-dev/**"}, {"name": "prod", "repos": "mixed-prod/**"}]})
    page.go("#/stage/mixed/prod", "h1", "prod")
    ask(page, "Freeze", "Open promotions")
    page.press("dialog option", "*/team/**")
    page.fill("reason", "stocktaking", "dialog")
    agree(page, "Freeze prod")
    page.until("p.bad", "*/team/** is frozen by lead")
    ask(page, "Lift the freeze", "in */team/**")
    agree(page, "Lift")
    assert not shop.do("GET", "/holds")["holds"]
    shop.do("DELETE", "/pipelines/mixed", None, 204)


def test_the_trail_is_filtered_and_exported(shop, open_browser, tmp_path):
    users = shop.do("GET", "/activity?action=user.added")["entries"]
    page = page_as(shop, open_browser, "admin")
    page.debug("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
    page.go(f"#/audit?object={shop.waiting}", "td a", "alice approved shop/web 1.4.2 for prod: tests are green")
    page.go("#/audit?action=status.reported", "td a", "ci reported failure for check e2e")
    page.go("#/audit", "td", "requested that")
    page.press("option", "user.added")
    page.press("main button", "Filter")
    page.until_gone("td", "requested that")
    page.until("th", users[0]["time"][11:19])
    page.press("main button", "Export")
    caisson.wait_until((tmp_path / "audit.csv").exists, 10, "the export")
    rows = csv.DictReader((tmp_path / "audit.csv").read_text("utf-8-sig").splitlines())
    assert [(row["time"], row["object"]) for row in rows] == [(one["time"], one["object"]) for one in users]
    page.script("document.forms.audit.until.value = '2001-01-01T00:00'")
    page.press("main button", "Filter")
    page.until(".empty", "No entry matches")


def test_a_sentence_names_no_image_that_its_reader_may_not_see(shop):
    def own_sentences():
        entries = shop.do("GET", "/activity?sentences=true&action=promotion.approved&actor=alice", user="alice")
        return [one.get("sentence") for one in entries["entries"]]

    rights = [{"actions": ["pull"], "repositories": "**"}, {"actions": ["approve"], "repositories": "prod/**"}]
    assert any("alice approved shop/web 1.4.2 for prod" in one for one in own_sentences())
    shop.do("POST", "/access/subjects/alice", {"revoke": rights})
    try:
        assert set(own_sentences()) == {None}
    finally:
        shop.do("POST", "/access/subjects/alice", {"grant": rights})


def test_until_ends_the_trail_in_both_orders(shop):
    whole = shop.do("GET", "/audit/entries?n=1000")["entries"]
    until = whole[len(whole) // 2]["time"]
    earlier = [one for one in whole if one["time"] < until]
    assert earlier and shop.do("GET", f"/audit/entries?n=1000&until={until}")["entries"] == earlier
    assert shop.do("GET", f"/activity?n=1000&until={until}")["entries"] == earlier[::-1]
    assert shop.do("GET", f"/activity?until={until}&before=3")["entries"] == earlier[1::-1]
    shop.do("GET", "/activity?until=soon", None, 400)


def test_select_all_takes_only_the_tags_that_match(shop, open_browser):
    name = "acts/all"
    for version, others in (("1.0", [f"rc-1{letter}" for letter in "abcdef"]), ("2.0", ["rc-2"])):
        digest = shop.push(name, version)
        for tag in others:
            shop.do("PUT", f"/repositories/{name}/tags", {"tag": tag, "digest": digest})
    page = page_as(shop, open_browser, "ci")
    page.go(f"#/repository/{name}", "summary", "3 more tags")
    page.press("label", "Select all tags")
    page.until("main input[type=search]").send_keys("rc")
    page.until("label", "Select all matching tags")
    assert len(page.texts("tbody tr")) == 2
    page.until(".selected-tags", "9 tags selected")
    for _ in ("clear", "select"):
        page.press("label", "Select all matching tags")
    assert page.script("return document.querySelectorAll('[name=selected]:checked').length") == 7
    page.press("input[aria-label='Select rc-1a']")
    page.until("input[name=all]:indeterminate")
    assert not page.problems(axe())
    ask(page, "Delete selected tags", "Delete 6 tags")
    agree(page, "Delete tags")
    assert set(tags_of(shop, name)) == {"1.0", "2.0", "rc-1a"}
