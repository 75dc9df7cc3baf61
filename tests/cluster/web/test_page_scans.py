"""Scan results on the pages of a promotion and of an image, up to a report of the real Trivy with thousands of
findings."""
import contextlib
import time

import pytest

import caisson
from browser import DESK, PHONE, axe
from releases import CRITICAL, MILD, Releases, id_of, page_as
from scan_site import Site, scanning

SEVERITIES = ("critical", "high", "medium", "low")
PACKAGES, EACH = 400, 12


@pytest.fixture(scope="module")
def node(binary):
    with contextlib.closing(caisson.Cluster(1)) as cluster:
        yield cluster


def test_a_promotion_shows_the_findings_of_its_images(node, open_browser):
    shop = Releases(node)
    shop.bring("api", "2.0.0", found=MILD)
    shop.bring("api", "2.1.0", "test", found=[CRITICAL, MILD[0]])
    blocked = shop.ask("api", "2.1.0", "prod")
    page = page_as(shop, open_browser, "alice")
    page.go(f"#/promotion/{blocked}", ".lead", f"1 critical, but the limit is 0: {CRITICAL[0]} libssl3")
    page.until("p", "All vulnerabilities of api 2.1.0: 1 critical 1 medium")
    assert "Create an exception" not in page.text("main")

    page = page_as(shop, open_browser, "admin")
    page.go(f"#/promotion/{blocked}", "a", "Create an exception")
    page.press("a", "Create an exception")
    assert page.until("[name=repositories]").get_attribute("value") == "prod/shop/api"


@pytest.mark.interop
@pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))
def test_thousands_of_findings_of_the_real_trivy(node, open_browser, tmp_path):
    packages = {f"library-with-a-long-name{i}": "1.0-1" for i in range(PACKAGES)}
    advisories = [scanning.Advisory(f"CVE-2026-{100000 + i * EACH + k}", package, "2.0-1", SEVERITIES[k % 4])
                  for i, package in enumerate(packages) for k in range(EACH)]
    total, quarter = f"{len(advisories):,} vulnerabilities", f"{len(advisories) // 4:,} critical"
    with contextlib.closing(Site(node, tmp_path, "trivy", scanning.program("trivy"), covers="large/*")) as site:
        def request(tag):
            return id_of(node.call(1, "/api/v1/promotions", "POST", {
                "pipeline": "large", "to": "prod", "items": [{"repo": "large/dev/web", "tag": tag}]}))

        site.push_database(*advisories)
        scanning.push(node, "large/dev/web:1.0.0", scanning.image(scanning.GOOD))
        scanning.push(node, "large/dev/web:2.0.0", scanning.image(scanning.GOOD, packages=packages))
        site.once()
        caisson.expect(node.call(1, "/api/v1/pipelines/large", "PUT", {
            "keys": {"registry": {"scanner": site.name}}, "stages": [
                {"name": "dev", "repos": "large/dev/*"},
                {"name": "prod", "repos": "large/prod/*",
                 "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}]}]}), 200)
        request("1.0.0")
        blocked = request("2.0.0")
        page = open_browser(node.url(1)).log_in(node.admin)
        findings = "#/image/large/dev/web:2.0.0?tab=vulnerabilities"
        for address, css, text in ((f"#/promotion/{blocked}", "p", f"All vulnerabilities of web 2.0.0: {quarter}"),
                                   ("#/image/large/dev/web:2.0.0", "main", quarter),
                                   (findings, ".table-tools", total)):
            began = time.monotonic()
            page.go(address, css, text)
            assert time.monotonic() - began < caisson.BUSY, f"{address} takes more than a second on an idle machine"
            for size, is_dark in ((PHONE, True), (DESK, False)):
                page.appear(size, is_dark)
                assert page.problems(axe()) == [], address
        page.fill("q", advisories[-1].id)
        page.until(".table-tools", f"1 of {total}")
        node.call(1, "/api/v1/pipelines/large", "DELETE")
