"""The form of a setting keeps unsaved edits while the reader visits other views."""
import pytest

from api import API, change

pytestmark = pytest.mark.long

KEPT = "This form has your unsaved edits"


def value(page, name):
    return page.script("return document.forms.setting.elements[arguments[0]].value", name)


def leave_and_return(page):
    page.go("#/audit", "h1", "Audit trail")
    page.script("history.back()")
    page.until("form[name=setting]")


def test_edits_last_until_they_are_saved_or_discarded_or_the_session_ends(fresh_cluster, open_browser):
    node = fresh_cluster(nodes=1)
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/setting/quota", "h1", "New quota")
    page.fill("name", "team/**")
    page.fill("max_tags", "5")
    leave_and_return(page)
    assert (value(page, "name"), value(page, "max_tags")) == ("team/**", "5") and KEPT in page.text("main")
    page.press("main button", "Review changes")
    page.press("dialog button", "Create")
    page.until("h1", "Settings")
    page.go("#/setting/quota", "h1", "New quota")
    assert value(page, "name") == "" and KEPT not in page.text("main")

    page.go("#/setting/quota/team/**", "h1", "team/**")
    page.fill("max_tags", "6")
    page.go("#/audit", "h1", "Audit trail")
    change(node, "PUT", f"{API}/quotas", {"repositories": "team/**", "max_tags": 7})
    page.go("#/setting/quota/team/**", "main p", "Someone else has changed this quota")
    assert value(page, "max_tags") == "6"
    page.press("main button", "Discard them")
    page.until_gone("main p", KEPT)
    assert value(page, "max_tags") == "7" and "Someone else" not in page.text("main")

    page.fill("max_tags", "8")
    page.driver.delete_all_cookies()
    page.go("#/audit", "h1", "Log in")
    page.fill("name", node.admin[0])
    page.fill("password", node.admin[1])
    page.press("main button", "Log in")
    page.until("h1", "Audit trail")
    page.go("#/setting/quota/team/**", "h1", "team/**")
    assert value(page, "max_tags") == "7"
