"""The web page during interruptions: nodes, logins and connections end, and pages of other web sites interfere."""
import contextlib
import http.server
import threading
import time

import pytest

import caisson
import round_robin
from releases import login, page_as

pytestmark = pytest.mark.long


# --- nodes ----------------------------------------------------------------------------------------------------------

def test_it_goes_on_without_a_node_and_says_when_there_is_none(shop, open_browser):
    """With one name for all nodes, as behind a load balancer."""
    cluster = shop.cluster
    with round_robin.RoundRobin([url.removeprefix("http://") for url in cluster.urls]) as balancer:
        page = open_browser(f"http://{balancer.address}").log_in(login("erin"))
        page.go("#/board/shop", ".board td", "1.4.1")
        follower = next(node for node in (2, 3) if node != cluster.leader())
        cluster.kill(follower)
        shop.push("dev/shop/web", "1.6.0")
        page.until(".board td", "1.6.0", 15)
        for node in {1, 2, 3} - {follower}:
            cluster.kill(node)
        page.until("#outdated", "has been out of date since")
        assert "1.6.0" in page.text(".board td")
        cluster.start()
        page.until_gone("#outdated", "out of date", 20)
        shop.push("dev/shop/web", "1.7.0")
        page.until(".board td", "1.7.0", 15)


@pytest.mark.alone
def test_ten_tabs_at_once(shop, open_browser):
    """A browser has six connections to a node for all tabs together."""
    page = page_as(shop, open_browser, "erin")
    first = page.driver.current_window_handle
    for _ in range(9):
        page.new_tab()
        begun = time.monotonic()
        page.open(f"#/promotion/{shop.waiting}")
        page.until("h1", "web 1.4.2 to prod")
    caisson.expect_within(begun, 2 * caisson.BUSY)
    page.show_tab(first)
    page.go("#/images?tab=all", "th", "dev/shop/web")


def test_a_tab_that_nobody_looks_at_does_nothing(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    page.go("#/board/shop", ".board td", "1.4.1")
    first = page.driver.current_window_handle
    page.script("window.times = [];"
                "document.addEventListener('visibilitychange', () => window.times.push(performance.now()))")
    page.new_tab()
    page.open("#/board/shop")
    for tag in ("1.8.0", "1.8.1"):
        shop.push("dev/shop/web", tag)
        page.until(".board td", tag)
    page.show_tab(first)
    page.until(".board td", "1.8.1")
    hidden, shown = page.script("return window.times")
    begun = page.script("return performance.getEntriesByType('resource').map((one) => one.startTime)")
    assert not [moment for moment in begun if hidden + 500 < moment < shown - 50], (hidden, shown, begun)


# --- logins ---------------------------------------------------------------------------------------------------------

def end_session(cluster, page):
    """Ends the session, like the user would in another browser."""
    cookie = next(one for one in page.driver.get_cookies() if one["name"] == "caisson")
    assert cookie["httpOnly"] and cookie["sameSite"] == "Strict", cookie
    answer = cluster.call(2, "/api/v1/session", "DELETE", headers={"Cookie": f"caisson={cookie['value']}"}, auth=None)
    assert answer.status == 204, answer


def test_a_login_that_ends_is_asked_for_in_place(shop, open_browser):
    page = page_as(shop, open_browser, "carol")
    page.go(f"#/promotion/{shop.waiting}", "form[name=decide]")
    page.fill("comment", "half a sentence")
    end_session(shop.cluster, page)
    page.script("document.querySelector('form[name=decide] button')?.click()")  # The page may have noticed already.
    page.log_in(login("carol"))
    page.until("h1", "web 1.4.2 to prod")
    assert page.script("return document.forms.decide.comment.value") == "", "the next person must not read it"
    assert shop.do("GET", f"/promotions/{shop.waiting}")["state"] == "awaiting_approval", "it was sent again"


def test_a_new_password_and_a_removed_user_end_it(shop, open_browser):
    shop.do("PUT", "/users/frank", {"password": "a first password", "bindings": [
        {"actions": ["pull"], "repositories": "**"}]})
    page = open_browser(shop.cluster.url(1)).log_in(("frank", "a first password"))
    page.go("#/images?tab=all", "th", "dev/shop/web")
    shop.do("PUT", "/users/frank", {"password": "another password"})
    page.script("location.hash = '#/usage'")
    page.until("form[name=login]")  # The page loads anew, and may have begun that before the line above.
    page.script("location.hash = '#/cluster'")
    page.log_in(("frank", "another password"))
    page.until("h1", "node")
    assert page.script("return location.hash") == "#/cluster"
    shop.do("DELETE", "/users/frank", None, 204)
    page.script("location.hash = '#/images?tab=all'")
    page.until("form[name=login]")
    assert "dev/shop/web" not in page.text("main")


def test_logging_out_leaves_nothing(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    page.go("#/images?tab=all", "th", "dev/shop/web")
    page.press("#top button", "Log out")
    page.until("form[name=login]")
    assert "dev/shop" not in page.text("body") and not page.driver.get_cookies()


# --- other web sites ------------------------------------------------------------------------------------------------

@contextlib.contextmanager
def site(pages):
    """Another web site: for a browser, localhost and 127.0.0.1 are different sites. pages: HTML by path."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = pages.get(self.path, "").encode()
            self.send_response(200)
            self.send_header("Content-Type", "text/html")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        yield f"http://localhost:{server.server_port}"
    finally:
        server.shutdown()
        server.server_close()
        thread.join(10)


def test_other_sites_may_link_here_and_nothing_else(shop, open_browser):
    page = page_as(shop, open_browser, "alice")
    approvals = f"{page.url}api/v1/promotions/{shop.waiting}/approvals"
    body = """{"decision": "approve", "comment": "' value='"}"""
    with site({"/link": f"<a href='{page.url}#/cluster'>x</a>", "/frame": f"<iframe src='{page.url}'></iframe>",
               "/form": f"<form method=post enctype=text/plain action='{approvals}'><input name='{body}'>"
                        "<button>x</button></form>"}) as other:
        page.driver.get(f"{other}/link")
        page.press("a")
        page.until("h1", "node")
        before = shop.do("GET", f"/promotions/{shop.waiting}")["approvals"]
        page.driver.get(f"{other}/form")
        page.press("button")
        page.until("body", "CROSS_SITE")
        assert shop.do("GET", f"/promotions/{shop.waiting}")["approvals"] == before
        page.errors()
        page.driver.get(f"{other}/frame")
        caisson.wait_until(lambda: any("frame-ancestors" in line for line in page.errors()), 10, "it cannot be framed")
