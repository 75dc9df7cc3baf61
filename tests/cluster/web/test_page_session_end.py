"""The end of a session leaves nothing private in the web page, however it ends, and without a click."""
import itertools

import pytest

from releases import login, page_as

pytestmark = pytest.mark.long
NUMBERS = itertools.count()


def with_key_and_dialog(shop, open_browser):
    """Returns a page that shows a robot's new key and a dialog, and the login of its reader."""
    reader, robot = (f"boss{next(NUMBERS)}", "a first password"), f"private-robot{next(NUMBERS)}"
    shop.do("PUT", f"/users/{reader[0]}", {"password": reader[1], "bindings": [
        {"actions": ["admin"], "repositories": "**"}]})
    shop.do("PUT", f"/robots/{robot}", {"person": "admin", "bindings": []})
    page = open_browser(shop.cluster.url(1)).log_in(reader)
    page.go("#/people", "th", robot)
    page.press("th a", robot)
    page.press("main button", "Renew the key")
    page.press("dialog button", "Create a new key")
    page.until(".secret", robot)
    page.until_gone("dialog")
    page.press("main button", "Renew the key")
    page.until("dialog form")
    page.script("window.oldDocument = true; sessionStorage.setItem('place', '#/private-robot')")
    return page, reader


def is_clear(page):
    left = page.script("return [document.body.textContent.includes('private-robot'), window.oldDocument,"
                       "document.querySelector('.secret, dialog'), document.title.includes('private'),"
                       "JSON.stringify([sessionStorage, localStorage]).includes('private')]")
    return not any(left)


def test_a_revocation(shop, open_browser):
    page, reader = with_key_and_dialog(shop, open_browser)
    shop.do("PUT", "/users/bystander", {"password": "a first password"})
    page.until("dialog form")
    assert not is_clear(page)
    shop.do("PUT", f"/users/{reader[0]}", {"password": "another password"})
    page.until("form[name=login]")
    assert is_clear(page)


def test_a_deleted_user(shop, open_browser):
    page, reader = with_key_and_dialog(shop, open_browser)
    shop.do("DELETE", f"/users/{reader[0]}", None, 204)
    page.until("form[name=login]")
    assert is_clear(page)


def test_an_expiry(shop, open_browser):
    """The browser drops the cookie, and nothing happens in the registry that an event could tell."""
    page, _ = with_key_and_dialog(shop, open_browser)
    page.debug("Network.clearBrowserCookies", {})
    page.script("const now = Date.now; Date.now = () => now() + 13 * 3600 * 1000")
    page.until("form[name=login]", seconds=20)
    assert is_clear(page)


def test_a_logout_reaches_hidden_tabs(shop, open_browser):
    page, _ = with_key_and_dialog(shop, open_browser)
    first = page.driver.current_window_handle
    page.new_tab()
    page.open("#/repository/dev/shop/web")
    page.press("#top button", "Log out")
    page.until("form[name=login]")
    assert "shop" not in page.driver.current_url
    titles = [target["title"] for target in page.debug("Target.getTargets", {})["targetInfos"]]
    assert not any("private" in title and "#" not in title for title in titles), titles
    page.show_tab(first)
    page.until("form[name=login]")
    assert is_clear(page)


def test_an_expiry_while_no_node_answers(shop, open_browser):
    page, _ = with_key_and_dialog(shop, open_browser)
    page.script("window.fetch = () => Promise.reject(new Error('down'));"
                "const now = Date.now; Date.now = () => now() + 13 * 3600 * 1000")
    page.until_gone(".secret", seconds=20)
    page.until("main h1")
    assert not page.script("return window.oldDocument")


def test_the_login_of_somebody_else_in_another_tab(shop, open_browser):
    page, _ = with_key_and_dialog(shop, open_browser)
    first = page.driver.current_window_handle
    page.new_tab()
    page.debug("Network.clearBrowserCookies", {})
    page.open()
    page.log_in(login("erin"))
    page.show_tab(first)
    page.until("#top .who", "erin")
    assert not page.script("return window.oldDocument") and not page.texts(".secret, dialog")


def test_the_back_button(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    page.go("#/images?tab=all", "th", "dev/shop/web")
    page.script("addEventListener('pagehide', () => sessionStorage.setItem('kept', document.body.textContent))")
    page.driver.get(page.url + "readyz")
    assert page.script("return sessionStorage.getItem('kept')") == ""
    page.driver.back()
    page.until("th", "dev/shop/web")
    page.driver.get(page.url + "readyz")
    page.debug("Network.clearBrowserCookies", {})
    page.driver.back()
    page.until("form[name=login]")
    assert "dev/shop" not in page.text("body")
