"""The first view of a company with several pipelines, in a real browser."""
import pytest

import scanning
from accounts import new_user
from artifacts import push_chart
from browser import DESK, PHONE, Keys, axe
from pipelines import PROMOTIONS, put_pipeline, stages, two_stages
from releases import id_of
from scan_worker import Finding, ScanWorker
from three_teams import Company

pytestmark = pytest.mark.long

APPROVAL = {"id": "review", "type": "approvals", "rules": [{"users": ["alice"], "min": 1}]}
TOO_LARGE = {"id": "size", "type": "size", "maxImage": "1B"}


def request(cluster, pipeline, service, login):
    repository = f"dev/{pipeline}/{service}"
    cluster.push_image(1, repository, "1.0", repository)
    return id_of(cluster.call(1, PROMOTIONS, "POST", {
        "pipeline": pipeline, "to": "test", "items": [{"repo": repository, "tag": "1.0"}]}, auth=login))


def test_it_opens_on_all_pipelines_that_the_reader_may_see(fresh_cluster, open_browser):
    cluster = fresh_cluster(nodes=1)
    job = new_user(cluster, "job", ["pull", "push"], "**")
    gates = {"billing": [APPROVAL], "mail": [TOO_LARGE], "shop": [APPROVAL]}
    gates |= {f"team-{number:02}": [] for number in range(10)}
    for name, its_gates in gates.items():
        put_pipeline(cluster, two_stages(name, its_gates))
        request(cluster, name, "web", job)
    for number in range(24):
        cluster.push_image(1, f"dev/shop/a-service-with-a-rather-long-name-{number}", "1.0", "any")

    page = open_browser(cluster.url(1)).log_in(new_user(cluster, "alice", ["pull", "approve"], "**"))
    page.until(".overview h2", "Waiting for you")
    assert sorted(page.texts(".tasks.good .pipeline")) == ["in billing", "in shop"]
    assert page.texts(".tasks.bad .pipeline") == ["in mail"]
    assert page.texts(".overview h2 a") == list(gates)[:10]
    page.until(".overview a", "All services of shop")
    for size, is_dark in ((DESK, False), (PHONE, True)):
        page.appear(size, is_dark)
        assert page.problems(axe()) == []
    page.press(".overview > .after a", "More")
    page.until(".overview h2 a", "team-09")
    page.go("#/board?q=long-name-7", ".overview th", "long-name-7")
    assert page.texts(".overview h2 a") == ["shop"]
    page.go("#/board/billing", "h1", "Releases of billing")
    assert page.texts(".tasks .pipeline") == ["in billing"]

    page.press(".tasks a")
    page.until("button", "Approve for test").send_keys(Keys.ENTER)
    page.until(".lead", "Done")
    assert page.script("return document.activeElement.id") == "main", "the keyboard keeps its place"

    page = open_browser(cluster.url(1)).log_in(new_user(cluster, "late", ["pull"], "*/team-09/**"))
    page.until("h1", "Releases of team-09")
    assert "billing" not in page.text("main")
    page.go("#/usage", "main p", "require the permission audit:**")
    assert "dev/team-09/web" in page.text("main") and "Storage" not in page.text("main")


def test_a_release_of_15_services_shows_its_two_changes(fresh_cluster, open_browser):
    company = Company(fresh_cluster(nodes=1))
    company.release("shop", "1.0.0")
    put_pipeline(company.cluster, stages("shop", [APPROVAL, TOO_LARGE | {"mode": "warn"}]))
    company.request("shop", "1.1.0", ["mail", "web"])
    page = open_browser(company.cluster.url(1)).log_in(company.alice)
    page.until(".tasks a", "mail 1.1.0, web 1.1.0 to prod")
    assert len(page.texts("a.coming")) == 2 and page.texts(".warning") == ["warning from size"] * 3
    page.press(".tasks a")
    page.until("h1", "2 images to prod")
    assert page.texts(".promoted tbody th") == ["mail", "web"] and "prod/shop/cart" not in page.text("main")
    assert "test/shop/cart 1.0.0" in page.text("main"), "the gate names every image that it warns of"
    page.press("summary", "13 unchanged images")
    page.until("details li", "prod/shop/cart 1.0.0")
    assert page.problems(axe()) == []
    page.go("#/image/dev/shop/web:1.1.0", ".lead", "promotion to prod in shop")
    page = open_browser(company.cluster.url(1)).log_in(new_user(company.cluster, "server", ["pull"], "prod/**"))
    page.until(".now.none", "no permission")


def test_a_failed_warning_gate_is_no_pass(fresh_cluster, open_browser):
    cluster = fresh_cluster(nodes=1)
    worker = ScanWorker(cluster, "*/shop/*")
    put_pipeline(cluster, two_stages("shop", [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0},
                                               "mode": "warn"}]) | {"keys": {"registry": {"scanner": worker.name}}})
    severities = ("critical", "high", "medium", "low", "unknown")
    found = {"bad": [Finding(f"CVE-2026-900{i}", one) for i, one in enumerate(severities)], "good": []}
    for name, findings in found.items():
        image = scanning.image(seed=name)
        scanning.push(cluster, f"dev/shop/{name}:1.0", image)
        worker.scan(image.digest, findings)
        answer = cluster.call(1, PROMOTIONS, "POST", {
            "pipeline": "shop", "to": "test", "wait": 20, "items": [{"repo": f"dev/shop/{name}", "tag": "1.0"}]})
        assert answer.json()["state"] == "committed", answer

    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/board/shop?tab=vulnerabilities", ".stage-states tr:last-child", "1 with warnings")
    assert "all pass" not in page.text(".stage-states")
    page.go("#/image/test/shop/bad:1.0?tab=vulnerabilities", "tbody .mark", "critical")
    shapes = page.script("""return [...document.querySelectorAll('tbody .mark')].map((one) => {
        const {rotate, borderRadius, clipPath, height} = getComputedStyle(one, '::before');
        return [rotate, borderRadius, clipPath, height].join();
    })""")
    assert len(shapes) == len(set(shapes)) == len(severities)


def test_an_image_is_pulled_by_tag_and_a_chart_has_only_its_own_tabs(cluster, open_browser):
    digest = cluster.push_image(1, "tabs/image", "1.0", "tabs")
    push_chart(cluster, 1, "tabs/chart", "1.0.0")
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/image/tabs/image:1.0", ".copy", "/tabs/image:1.0")
    page.until(".copy", f"/tabs/image@{digest}")
    assert page.texts(".tabs a") == ["Overview", "Vulnerabilities", "Packages", "Provenance", "Signatures"]
    page.go("#/image/tabs/chart:1.0.0?tab=packages", ".copy", "--version 1.0.0")
    assert page.texts(".tabs a") == ["Overview", "README", "Values", "Provenance", "Signatures"]
