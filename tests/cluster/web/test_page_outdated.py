"""A page that cannot reach the cluster says since when it is out of date, and the cluster's page has no verdict."""
import datetime
import time

import pytest

from browser import DESK, PHONE, axe

pytestmark = pytest.mark.long
VERDICT = "You can take any one node down"


def expect_outdated(page, why, fault_time, seconds=10):
    """The page loads at least every 30 s, so its data is not much older than the fault."""
    page.until("#outdated", why, seconds)
    page.until("#outdated", "has been out of date since")
    since = datetime.datetime.fromisoformat(page.script("return document.querySelector('#outdated time').dateTime"))
    assert fault_time - 35 < since.timestamp() < fault_time + 3


def expect_recovery(page, css, text):
    page.until(css, text, 40)
    page.until_gone("#outdated", "out of date")


@pytest.mark.parametrize("fault, repair", [("kill", "restart"), ("pause", "resume")])
def test_the_verdict_goes_with_the_node_that_serves_it(cluster, open_browser, fault, repair):
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/cluster")
    page.until("h1", VERDICT, 30)
    getattr(cluster, fault)(1)
    try:
        expect_outdated(page, "The registry is not responding", time.time())
        page.until("h1", "The state of the cluster is unknown")
        assert VERDICT not in page.text("main") + page.driver.title and not page.texts(".lead .good")
        page.until(".last-known th", "node-3")
        for size, is_dark in ((DESK, False), (PHONE, True)):
            page.appear(size, is_dark)
            assert page.problems(axe()) == []
    finally:
        getattr(cluster, repair)(1)
    expect_recovery(page, "h1", VERDICT)


def test_a_node_without_a_quorum_says_so_on_each_page(cluster, open_browser):
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/cluster")
    page.until("h1", VERDICT, 30)
    cluster.kill(2)
    cluster.kill(3)
    fault_time = time.time()
    expect_outdated(page, "This node has no quorum", fault_time)
    page.until("h1", "Do not take a node down now")
    page.script("location.hash = '#/audit'")
    expect_outdated(page, "The registry is not responding", fault_time)
    cluster.start()
    expect_recovery(page, "h1", "Audit trail")


def test_the_verdict_goes_while_the_next_view_waits(cluster, open_browser):
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/cluster")
    page.until("h1", VERDICT, 30)
    cluster.pause(1)
    try:
        page.press("#top a", "Images")
        expect_outdated(page, "The registry is not responding", time.time() - 1)
        assert VERDICT not in page.text("main")
    finally:
        cluster.resume(1)
    expect_recovery(page, "h1", "Images")
