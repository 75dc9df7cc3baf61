"""The web page's pictures in a real browser: a pipeline's graph, and the plots."""
import pytest

import caisson
from browser import axe
from releases import login

pytestmark = pytest.mark.long

# Answers GET /statistics of a pipeline with three days, since a test cannot wait for days to pass.
THREE_DAYS = """
const real = fetch, answer = {step: "day", times: ["01", "02", "03"].map((day) => `2026-03-${day}T00:00:00Z`),
    series: {releases: [3, 0, 1], rollbacks: [1, 0, 0], lead_seconds: [3600, null, 18000]},
    waits: [{stage: "test", gate: "e2e", seconds: 60}, {stage: "prod", gate: "4eyes", seconds: 7200}]};
window.fetch = async (url, how) => url.includes("statistics?") ? new Response(JSON.stringify(answer)) : real(url, how);
"""


def test_the_graph_shows_where_each_version_stands(shop, open_browser):
    page = open_browser(shop.cluster.url(1)).log_in(login("erin"))
    page.go("#/board/shop", ".board thead th", "Gates: size limit, vulnerability scan, load check, 2 approvals")
    page.press(".tabs a", "Graph")
    page.until(".graph-stage", "1.4.1 stable")
    assert page.texts(".graph-stage h3") == ["dev", "test", "prod"]
    page.until(".graph-edge li", "e2e web 1.5.0 e2e failed")
    page.until(".graph-edge li", "scan api 2.1.0")
    page.fill("q", "web")
    page.until_gone(".graph", "api")
    page.press(".graph-edge .wait", "web 1.4.2 1 of 2 approvals")
    page.until("h1", "web 1.4.2 to prod")


def test_stages_branch_and_a_change_is_rejected(shop, open_browser):
    rules = {"pipeline": "two", "changes": {"users": ["alice"], "min": 1}, "stages": [
        {"name": "dev", "repos": "dev/two/*", "write": "open"},
        *({"name": name, "repos": f"{name}/two/*", "write": "promotion-only", "from": "dev"} for name in ("eu", "us"))]}
    shop.do("PUT", "/pipelines/two", rules)
    shop.do("PUT", "/pipelines/two", {**rules, "stages": rules["stages"][:2]})
    page = open_browser(shop.cluster.url(1)).log_in(login("alice"))
    page.go("#/board/two", ".empty", "dev/two/*")
    page.go("#/board/two?tab=graph", ".graph")
    assert page.texts("[aria-label='After dev'] > li > .graph-stage h3") == ["eu", "us"]
    page.press("main a", "waiting for approval")
    page.press("main button", "Reject")
    page.press("dialog button", "Reject")
    page.until_gone("del")
    assert shop.do("GET", "/pipelines/two") == rules


def test_a_plot_tells_its_numbers(shop, open_browser):
    page = open_browser(shop.cluster.url(1)).log_in(login("erin"))
    page.script(THREE_DAYS)
    page.go("#/board/shop?tab=statistics", "figcaption", "4 and 1 rollback")
    page.until("figcaption", "2h on average")  # Of the four releases, not of the two days.
    page.until("figcaption", "4eyes is the gate with the longest wait (stage prod)")
    page.press(".plot svg")  # In its middle.
    page.until(".plot-legend", "Releases 0 Rollbacks 0 2026-03-02")
    page.press("summary", "Data for")
    page.until("tbody tr", "2026-03-03 1 0 5h")
    assert not page.problems(axe())


def test_pulls_and_releases_reach_the_plots(shop, open_browser):
    for _ in range(40):
        caisson.expect(shop.cluster.call(1, "/v2/prod/shop/api/manifests/stable", headers={"Accept": caisson.INDEX}),
                       200)
    caisson.wait_until(lambda: sum(shop.do("GET", "/statistics")["series"]["pulls"]) >= 40, 10, "the pulls are counted")
    page = open_browser(shop.cluster.url(1)).log_in(shop.cluster.admin)
    page.press("#top a", "Usage")
    page.until(".plot [aria-label^='Pulls by day']")
    page.until(".plot", "Most pulls of all time prod/shop/api")
    page.press("main a", "24 hours")
    page.until(".plot [aria-label^='Storage by hour']")
    page.go("#/board/shop?tab=statistics", "figcaption", "2 and 0 rollbacks")
