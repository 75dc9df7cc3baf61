"""Browsing repositories in a real browser: folders, sorting and filters."""
import pytest

import caisson
from test_lists_folders import fill_folder

pytestmark = pytest.mark.long


def test_folders_open_and_keep_the_order_and_the_filters(cluster, open_browser):
    def until_names(*names):
        caisson.wait_until(lambda: page.texts("tbody th > a") == list(names), 10, f"the rows are {names}")

    top = fill_folder(cluster)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/images/{top}", "tbody th", "2 repositories")
    until_names("team/x/", "web/", "api", "web")
    page.press("thead a", "Name")
    until_names("web/", "team/x/", "web", "api")
    page.press("thead a", "Size")
    until_names("team/x/", "web/", "api", "web")
    page.press("tbody a", "team/x/")
    until_names("b", "a")
    page.until("tbody th", "Helm chart · All about team/x/b")
    page.press("option", "Helm charts")
    until_names("b")
    page.press(".path a", top)
    until_names("web/", "team/x/")
    page.fill("q", "doc")
    until_names(f"{top}/web/docs")
    page.fill("q", "nothing")
    page.press(".empty a", "Clear the filters")
    until_names("team/x/", "web/", "api", "web")
    assert page.script("return [...document.querySelectorAll('main input, main select')].every((one) => !one.value)")
