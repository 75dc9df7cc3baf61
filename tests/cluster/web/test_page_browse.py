"""Browsing repositories in a real browser: folders, sorting, filters, and the search for a package."""
import uuid

import pytest

import caisson
import scanning
from artifacts import fill_folder
from scan_worker import Finding, ScanWorker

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


def test_a_finished_promotion_tells_recorded_findings_from_current_ones(cluster, open_browser):
    name = "p" + uuid.uuid4().hex[:8]
    with ScanWorker(cluster, f"*/{name}/*") as worker:
        digest = scanning.push(cluster, f"dev/{name}/web:1", scanning.image(seed=name))
        worker.scan(digest, [Finding("CVE-2026-1")])
        caisson.expect(cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", {
            "keys": {"registry": {"scanner": worker.name}}, "stages": [
                {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
                {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "dev", "gates": [
                    {"id": "scan", "type": "vulnerabilities", "max": {"critical": 0, "high": 0}, "ignore": [
                        {"cve": "CVE-2026-1", "reason": "not reachable", "until": "2100-01-01T00:00:00Z"}]}]}]}), 200)
        done = cluster.call(1, "/api/v1/promotions", "POST", {
            "pipeline": name, "to": "prod", "wait": 30, "items": [{"repo": f"dev/{name}/web", "tag": "1"}]}).json()
        worker.new_database()
        worker.scan(digest, [Finding("CVE-2026-2", "critical")])
        page = open_browser(cluster.url(1)).log_in(cluster.admin)
        page.go(f"#/promotion/{done['id']}", ".evidence li", "CVE-2026-1 (ignore: not reachable)")
        page.until(".evidence li", f"{worker.name} {worker.version}, database from")
        assert page.texts(".evidence .count") == ["1 high"]
        page.until("dl div", "Current vulnerabilities 1 critical")
        cluster.call(1, f"/api/v1/pipelines/{name}", "DELETE")


def test_a_package_is_found_without_a_vulnerability(cluster, open_browser):
    name = "p" + uuid.uuid4().hex[:8]
    with ScanWorker(cluster, f"{name}/*") as worker:
        worker.scan(cluster.push_image(1, f"{name}/web", "1.0", name), installed=f"lib{name}-core\t3.1\n")
        page = open_browser(cluster.url(1)).log_in(cluster.admin)
        page.go(f"#/search?q={name.upper()}-co", "tbody tr", f"{name}/web:1.0 lib{name}-core 3.1")
        page.go(f"#/search?q=no{name}", "p.after", "not scanned. Attached SBOMs are not searched.")


def test_a_version_is_shown_with_its_epoch(cluster, open_browser):
    name = "e" + uuid.uuid4().hex[:8]
    with ScanWorker(cluster, f"{name}/*") as worker:
        worker.scan(cluster.push_image(1, f"{name}/web", "1.0", name),
                    [Finding("CVE-2026-3", "high", "zlib1g", "1:1.2.13", "1:1.2.14")])
        page = open_browser(cluster.url(1)).log_in(cluster.admin)
        page.go(f"#/image/{name}/web:1.0?tab=vulnerabilities", "tbody tr", "zlib1g 1:1.2.13 1:1.2.14")
