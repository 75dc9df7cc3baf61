"""The frame of the web page: its menu, the login, and what a visitor without one sees."""
import pytest

from browser import OTHER_NAME, PHONE, axe
from releases import login, page_as

pytestmark = pytest.mark.long


def test_the_menu_marks_where_the_reader_is(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    assert "Users" not in page.text("#top nav")
    for address, item in ((f"#/promotion/{shop.waiting}", "Releases"), ("#/stage/shop/prod", "Releases"),
                          ("#/pipeline/shop", "Releases"), ("#/repository/dev/shop/web", "Images"),
                          ("#/image/dev/shop/web:1.4.2", "Images"), ("#/account", "erin")):
        page.go(address)
        assert page.texts("#top [aria-current]") == [item], address
    assert page.script("return document.querySelector('.brand img').naturalWidth") > 0


def test_plain_http_asks_for_no_password(shop, open_browser):
    page = open_browser(shop.cluster.url(1).replace("127.0.0.1", OTHER_NAME), size=PHONE)
    page.until("main", "HTTPS is required to log in")
    assert not page.texts("input")
    assert not page.problems(axe())


def test_public_images_need_no_login(shop, open_browser):
    grant = [{"actions": ["pull"], "repositories": "public/**"}]
    shop.cluster.push_image(1, "public/base", "1.0", "base")
    shop.do("POST", "/access/subjects/anonymous", {"grant": grant})
    try:
        page = open_browser(shop.cluster.url(1))
        page.until("h1", "Images")
        assert page.texts("#top nav a") == ["Images"] and "shop" not in page.text("main")
        page.go("#/repository/public/base", "th a", "1.0")
        page.press("th a", "1.0")
        page.until(".copy code", "public/base")
        page.go("#/board", "form[name=login]")
        assert not page.problems(axe())
        page.press("main a", "Browse public images")
        page.until("h1", "Images")
        page.go("#/image/dev/shop/web:1.4.2", "form[name=login]")
        page.log_in(login("erin"))
        page.until("h1", "web 1.4.2")
        page.debug("Network.clearBrowserCookies", {})  # As at the end of a session.
        page.go("#/images", "form[name=login]")
    finally:
        shop.do("POST", "/access/subjects/anonymous", {"revoke": grant})
