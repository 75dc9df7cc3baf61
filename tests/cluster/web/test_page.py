"""The web page in a real browser: every view on a desktop and on a phone, in light and dark mode, with malicious
content, and with hidden content."""
import time
import urllib.parse

import pytest

import caisson
from browser import DESK, PHONE, axe
from releases import HOSTILE, commit_of, login, page_as
from scan_worker import ScanWorker
from signer import SPDX, Attacher, spdx

pytestmark = pytest.mark.long


def test_two_clicks_lead_to_each_answer(shop, open_browser):
    """The content of prod, the reason why the next version is not there, and the command to pull it."""
    page = page_as(shop, open_browser, "erin")
    page.until(".board tbody tr", "1.4.1")
    page.until(".coming", "1.4.2 stable 1 of 2 approvals")
    page.until(".coming", "1.5.0 e2e failed")
    page.until(".coming", "2.1.0 stable 1 critical, but the limit is 0: CVE-2026-1111 libssl3")
    page.press(".coming", "1.4.2")
    page.until("h1", "web 1.4.2 to prod")
    page.until(".list li", "4eyes")
    page.press(".brand")
    page.press(".now a", "1.4.1")
    page.until(".copy code", f"docker pull 127.0.0.1:{shop.cluster.base_port + 1}/prod/shop/web@sha256:")


def test_what_an_approval_would_finish_stands_apart(shop, open_browser):
    page = page_as(shop, open_browser, "bob")
    page.until(".tasks.good", "web 1.4.2 to prod stable")
    page.until(".tasks.bad", "api 2.1.0 to prod stable")
    page.until(".board .now", "1.4.1 stable")
    page.go("#/images?q=prod/shop/web", ".now", "1.4.1 stable")


def test_an_approver_needs_one_screen_of_a_phone(shop, open_browser):
    page = page_as(shop, open_browser, "bob", size=PHONE)
    page.go(f"#/promotion/{shop.waiting}", ".services .moves", "stable: 1.4.1 → 1.4.2")
    top, change, approve, reject = page.script(
        "return [...document.querySelectorAll('#top, .services, .verdict button')]"
        ".map((one) => one.getBoundingClientRect().toJSON())")
    assert top["height"] < 90 and change["bottom"] < approve["top"]
    assert all(one["height"] >= 44 and one["bottom"] <= PHONE[1] for one in (approve, reject))
    assert page.texts("main h2") == ["What changes in prod", "Gates", "Your decision"]
    assert page.texts("section > .list b") == ["4eyes"]
    page.script("scrollTo(0, document.body.scrollHeight)")
    page.press("summary", "5 gates passed")
    page.until("details li", "no vulnerabilities over the limits")
    page.go("#/diff/shop/test/prod", ".services", "1.4.2")
    assert page.text("main").count("permission") == 1


def test_five_changes_and_a_backport_fit_on_a_phone(shop, open_browser):
    shop.do("PUT", "/pipelines/five", {"pipeline": "five", "stages": [
        {"name": "test", "repos": "five/test/*", "write": "open"},
        {"name": "prod", "repos": "five/prod/*", "write": "promotion-only", "from": "test", "gates": [
            {"id": "review", "type": "approvals", "rules": [{"users": ["bob"], "min": 1}]}]}]})
    shop.do("POST", "/access/subjects/bob", {"grant": [{"actions": ["approve"], "repositories": "five/**"}]})

    def ask(tags):
        for name, tag in tags.items():
            shop.cluster.push_image(1, f"five/test/{name}", tag, name + tag)
        items = [{"repo": f"five/test/{name}", "tag": tag, "tags": [tag] + ["stable"] * (name == "web")}
                 for name, tag in tags.items()]
        return shop.do("POST", "/promotions", {"pipeline": "five", "to": "prod", "items": items, "reason": (
            "Weekly release, see https://tickets.example/browse/CHG-1043 for the details and the rollback plan")})["id"]

    old, new, long_name = commit_of("old"), commit_of("new"), "customer-notification-preferences-service"
    first = ask({"api": old, "cart": "2.0.0", long_name: old, "web": old})
    shop.approve(first, "bob")
    shop.until_committed(first)
    second = ask({"api": new, "cart": "1.9.5", long_name: new, "new": "0.1", "web": new})
    page = page_as(shop, open_browser, "bob", size=PHONE)
    page.go(f"#/promotion/{second}", ".services .moves", f"stable: {old[:12]}… → {new[:12]}…")
    assert page.texts("td[data-head='in prod']")[1:4] == ["2.0.0 (stays)", f"{old[:12]}…", "none"]
    assert page.script("const box = (css) => document.querySelector(css).getBoundingClientRect();"
                       "return box('.services').bottom < box('.verdict').top")
    text = page.text("main")
    assert page.text("h1") == "5 images to prod" and new not in text
    assert "not scanned" not in text and "unknown" not in text  # The cluster has no scanner.
    assert not page.problems(axe())
    page.press("summary", "Full versions")
    page.until(".effects", f"five/prod/api: {new} replaces {old}")
    shop.do("POST", f"/promotions/{second}/cancel", {})

    for tag in ("1.8.0", "2.1.0"):
        shop.cluster.push_image(1, "five/test/cart", tag, tag)
    both = shop.do("POST", "/promotions", {"pipeline": "five", "to": "prod", "items": [
        {"repo": "five/test/cart", "tag": tag} for tag in ("1.8.0", "2.1.0")]})["id"]
    page.go(f"#/promotion/{both}", ".services", "2.0.0 (replaced in another row)")
    assert "still leads" not in page.text("main")
    shop.do("POST", f"/promotions/{both}/cancel", {})
    shop.do("DELETE", "/pipelines/five", None, 200, 204)


def test_the_board_marks_the_services_that_are_behind(shop, open_browser):
    commit = commit_of("cart")
    shop.bring("cart", "1.9.0", "test")
    shop.push("dev/shop/cart", "1.8.1")
    caisson.expect(shop.cluster.call(1, "/v2/dev/shop/cart/manifests/1.9.0", "DELETE"), 202)
    shop.push("dev/shop/cart-ui", f"main-{commit}")
    page = page_as(shop, open_browser, "erin")
    page.go("#/board/shop", ".board .now", f"main-{commit[:12]}…")
    page.until(".board td[data-head=dev] .now", "1.8.1")  # The test stage has a later version of cart.
    marked = page.script("return [...document.querySelectorAll('.behind')]"
                         ".map((one) => `${one.closest('tr').cells[0].innerText} ${one.innerText}`)")
    assert sorted(marked) == ["api behind test", "web behind dev", "web behind test"]


def test_a_vulnerable_image_does_not_look_clean(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    page.go("#/repository/test/shop/api", "td .mark.bad", "1 critical")
    page.until("td", "no verified report")  # 2.0.0
    assert page.texts(".path a") == ["Images", "test", "shop"]
    page.press("th a", "2.1.0")
    page.until(".lead", "Blocked: the promotion to prod in shop (1 critical")
    page.until(".lead .count", "1 critical")
    page.press(".lead a", "Vulnerabilities")
    page.until("tbody tr", "CVE-2026-1111 critical libssl3 3.0.11 3.0.12")
    assert page.texts(".lead .count") == ["1 critical", "1 medium", "1 low"]  # Once for both platforms.
    page.fill("q", "libssl")
    page.until(".table-tools", "1 of 3 vulnerabilities")
    page.press(".tabs a", "Signatures")
    page.until("tbody tr", "Scan report linux/amd64 verified ci")
    page.go("#/search?q=libssl3", "tbody tr", "test/shop/api:2.1.0")
    assert page.texts("tbody th") == ["test/shop/api:2.1.0", "dev/shop/api:2.1.0"]  # The later stage first.
    (scanned, _) = shop.do("GET", "/repositories/test/shop/api/images/2.1.0")["platforms"]
    page.go(f"#/image/test/shop/api@{scanned['digest']}")
    page.until(".list li", "vulnerability scan")
    assert page.texts(".list li > .mark") == ["critical"]
    hidden = shop.cluster.call(1, "/api/v1/repositories/test/shop/api/tags?vulnerabilities=counts", auth=login("dave"))
    assert hidden.status in (403, 404), hidden


def test_scans_that_wait_or_have_failed(shop, open_browser):
    page = page_as(shop, open_browser, "admin")
    page.go("#/scans", ".empty", "caisson scanner create")
    with ScanWorker(shop.cluster, "scanned/*") as worker:
        broken = shop.cluster.push_image(1, "scanned/broken", "1", "broken")
        for _ in range(3):
            worker.job_for(broken)
            caisson.expect(worker.fail(broken, HOSTILE), 200)
        shop.cluster.push_image(1, "scanned/next", "1", "next")
        page.until("tr", f"test-1 {worker.name} 0.70.0", 20)
        assert "new" in page.until("tr", "scanned/next@", 20).text
        assert HOSTILE in page.until("tr", "scanned/broken@", 20).text
        assert not page.problems(axe())


def test_an_open_registry_asks_nobody_who_they_are(fresh_cluster, open_browser):
    cluster = fresh_cluster(nodes=1, is_open=True)
    cluster.push_image(1, "dev/first", "1.0", "first", auth=None)
    page = open_browser(cluster.url(1))
    page.until("h1", "Releases")
    page.press("main a", "Images")
    page.until("th", "dev/")
    page.press("#top button", "Log in")
    page.log_in(cluster.admin)
    page.until("th", "dev/")
    page.go("#/cluster", ".lead .good", "Healthy")  # A single node has no failover, but that is not a fault.
    page.appear((375, 667), False)
    assert page.script("const menu = document.querySelector('#top nav'); return menu.scrollWidth <= menu.clientWidth")
    page.until("main p", "If this node goes down")
    assert not page.texts("main .bad") and "drill" not in page.text("main")


def test_who_cannot_sign_on_comes_back_and_reads_why(shop, open_browser):
    page = open_browser(shop.cluster.url(1))
    page.until("form[name=login]")
    page.open("api/v1/access/start?source=nobody")
    page.until("#notice", "Users cannot log in at 'nobody'")
    page.until("form[name=login]")


# --- every view -----------------------------------------------------------------------------------------------------

def views(shop, is_admin):
    """(address, CSS selector and text that show that the view is complete)"""
    image = shop.cluster.call(1, "/v2/dev/shop/web/manifests/1.4.2", headers={"Accept": caisson.INDEX})
    yield "#/board/shop", ".board td", "1.4.1"
    yield "#/board/shop?tab=graph", ".graph-stage", "1.4.1"
    yield "#/board/shop?tab=statistics", "figcaption", "rollback"
    yield "#/board/shop?tab=promotions&stage=prod", "tbody th", "web 1.4.2"
    yield "#/usage", "figcaption", "Storage" if is_admin else "Largest"
    yield "#/pipeline/shop", "pre", "write: promotion-only"
    yield f"#/promotion/{shop.waiting}", "h1", "web 1.4.2 to prod"
    yield "#/stage/shop/prod", "td", "1.4.1"
    yield time.strftime("#/stage/shop/prod?at=%Y-%m-%dT%H:%M:%S.000Z", time.gmtime()), "td", "1.4.1"
    yield "#/rollback/shop/prod/1", "h1", "Roll back prod to revision 1"
    yield "#/images", "th", "dev/shop/"
    yield "#/images/dev/shop?order=size", "th", "web"
    yield "#/images?tab=all", "th", "dev/shop/web"
    yield "#/repository/dev/shop/web", "td", "linux/arm64"
    yield "#/repository/dev/shop/web?tab=readme", ".empty", "No README"
    yield "#/history/prod/shop/web:stable", "td", "current"
    yield f"#/image/dev/shop/web@{image.headers['Docker-Content-Digest']}", "th", "COPY app"
    yield "#/image/test/shop/api:2.1.0?tab=vulnerabilities", "th", "CVE-2026-1111"
    yield "#/image/test/shop/api:2.1.0?tab=signatures", "th", "Scan report"
    yield "#/image/test/shop/api:2.1.0?tab=provenance", ".empty", "No provenance"
    Attacher(shop.cluster).attach(1, "dev/shop/web", image.headers["Docker-Content-Digest"], SPDX, spdx(3))
    yield "#/image/dev/shop/web:1.4.2?tab=packages", "th", "package-2"
    yield f"#/search?q={commit_of('1.4.2')[:10]}", "th", "dev/shop/web"
    yield "#/cluster", "h1", "node"
    yield "#/settings?tab=backup", ".settings", "backup"
    yield "#/audit", "td", "requested that"
    yield "#/deleted", "h1", "Deleted repositories"
    yield "#/deleted/dev/shop/web", "h1", "Deleted from"
    yield "#/account?action=push&repository=prod%2Fshop%2Fweb", ".mark", "ed"
    if is_admin:
        yield "#/ask/shop/prod/test/shop/web:1.4.2", "h1", "Promote web 1.4.2 to prod"
        shop.do("PUT", "/retention/walk", {"repositories": ["walk/**"], "keep": {"newest": 9}})
        yield "#/setting/retention/walk", "pre", "newest: 9"
        for noun in ("remote", "mirror", "virtual", "retention", "quota", "cache", "webhook", "scanner"):
            yield f"#/settings?tab={noun}", ".settings", noun
        yield "#/setting/webhook", "h1", "webhook"
        yield "#/scans", "h1", "Scans"
        yield "#/people", "th", "alice"
        yield "#/person/alice", "td", "prod/**"
        shop.do("PUT", "/groups/testers", {"members": ["dave"]})
        yield "#/person/group:testers", "th", "dave"
        shop.do("PUT", "/robots/builder", {"person": "alice"})
        yield "#/person/builder", "h2", "Keys"


def looks_at(address, is_admin):
    """[(size, is it dark mode?)]. The size decides the layout and the mode the colours, so two looks show both of
    each. bob sees no more than admin in most views; where he does, he takes the other two."""
    if is_admin:
        return [(DESK, False), (PHONE, True)]
    return [(DESK, True), (PHONE, False)] if address.startswith(("#/board", "#/promotion")) else [(PHONE, False)]


@pytest.mark.parametrize("user", ["admin", "bob"])
def test_every_view_can_be_used_by_everybody(shop, open_browser, user):
    rules = axe()
    page = page_as(shop, open_browser, user)
    page.errors()  # Ignore the errors from before the login.
    wrong = []
    for address, css, text in views(shop, user == "admin"):
        page.go(address, css, text)
        page.script("document.querySelectorAll('details').forEach((one) => { one.open = true; })")
        for size, is_dark in looks_at(address, user == "admin"):
            page.appear(size, is_dark)
            wrong += [f"{address}, {size[0]} px, {'dark' if is_dark else 'light'}: {problem}"
                      for problem in page.problems(rules)]
    assert not wrong, "\n".join(wrong)
    assert not page.errors()


def test_what_is_read_only_and_what_is_removed(shop, open_browser):
    shop.do("PUT", "/read-only", {"repositories": "old/**", "text": "moved to new"})
    shop.do("PUT", "/retention/previews", {"repositories": ["sandbox/**"], "tags": ["pr-*"], "keep": {"newest": 5}})
    shop.do("PUT", "/caches", {"repositories": "proxy/**", "max_bytes": 10**9})
    shop.do("POST", "/drills", {"passed": True, "lost": 0, "stale": 0, "not_linearizable": 0,  # The minimum.
                                "steps": [{"kind": "kill", "write_gap_ms": 9, "read_gap_ms": 9}]})
    page = page_as(shop, open_browser, "admin")
    page.go("#/cluster", "main p", "old/** is read-only")
    page.until("section", "Writes lost")
    page.go("#/settings?tab=retention", "td", "the newest 5")
    page.go("#/settings?tab=cache", "th", "proxy/**")
    page.go("#/images", "main p", "moved to new")
    shop.do("DELETE", "/read-only?repositories=old%2F**", None, 204)
    page.until_gone("main p", "moved to new")
    page.go("#/image/dev/shop/web:1.4.2", "button", "How long is 1.4.2 kept?")
    page.press("button", "How long is 1.4.2 kept?")
    page.until("#notice", "1.4.2 is kept: ")
    page.go("#/image/dev/shop/web:gone", "h1", "no such image")
    page.until(".path", "Images / dev / shop / web")
    page.go("#/image/dev/shop/web:1.4.2?platform=linux/mips", "h1", "not for linux/mips")


def test_the_cluster_shows_its_zones_and_sites(fresh_cluster, open_browser):
    cluster = fresh_cluster(zones="a,b,c", standby=1)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/cluster")
    page.until("main p", "The cluster can lose any one zone", 30)
    page.until("tbody tr", "main active 3 of 3")
    page.until("tbody tr", "standby standby 1 of 1")
    page.until("tbody tr", "node-2 main b 1 100%")
    page.until("tbody tr", "node-4 standby")
    page.until(".card", "fills first")
    cluster.script("kill", "--site", "standby")
    page.until("td .mark.bad", "0 of 1", 30)
    page.until("main", "node-4 of the standby site is not reachable")
    page.until("h1", "You can take any one node down")
    cluster.script("restart", "--site", "standby")
    cluster.wait_ready([4])
    cluster.script("kill", "--site", "main")
    page = open_browser(cluster.url(4)).log_in(cluster.admin)
    page.until("main a", "See what this node knows about the cluster", 30)
    page.go("#/cluster")
    page.until("tbody tr", "main active 0 of 3", 30)


# --- malicious content ----------------------------------------------------------------------------

def test_what_people_push_and_report_is_text(shop, open_browser):
    labels = {HOSTILE: HOSTILE, "org.opencontainers.image.source": "javascript:alert(1)"}
    digest = shop.push("sandbox/hostile", "x", labels, ["debian:12", HOSTILE])
    page = page_as(shop, open_browser, "admin")
    page.errors()
    page.go(f"#/image/sandbox/hostile@{digest}", "dd", "onerror")
    assert not page.script("return document.querySelectorAll('main img, main script').length")
    links = page.script("return [...document.querySelectorAll('main a')].map((one) => one.href)")
    assert links and all(one.startswith("http") for one in links), links
    barred = shop.do("POST", "/quarantines", {"digest": digest, "reason": HOSTILE + "\u202e"})
    page.driver.refresh()
    page.until("p.bad", "Quarantined")
    assert page.text("p.bad").endswith(HOSTILE + r"\u202e")  # It would reverse the text after it.
    assert not page.script("return document.querySelectorAll('main img, main script').length")
    assert not any("onerror" in one for one in page.texts("dd")), "a quarantine hides the labels, as it blocks pulls"
    assert page.driver.title == "hostile x · Caisson"
    page.go("#/search?q=" + urllib.parse.quote(HOSTILE), "h1", "onerror")
    assert page.driver.title.startswith("Search for")
    assert not page.errors()
    refused = page.script("try { document.body.innerHTML = 'x'; } catch (error) { return error.message; }")
    assert "TrustedHTML" in (refused or "it was taken"), refused
    shop.do("DELETE", f"/holds/{barred['id']}", None, 204)


def test_a_pushed_page_is_a_download(shop, open_browser):
    """Content has the page's own address, but is never shown as a page."""
    page = page_as(shop, open_browser, "alice")
    digest = shop.cluster.push_blob(1, "sandbox/page", b"<script>document.title = 'owned'</script>", login("ci"))
    title = page.driver.title
    page.script("location.href = arguments[0]", f"{page.url}v2/sandbox/page/blobs/{digest}")
    page.go("#/images?tab=all", "th", "dev/shop/web")
    assert "owned" not in title + page.driver.title
    assert page.script("return location.pathname") == "/"


# --- hidden content -------------------------------------------------------------------------------

def test_who_may_see_one_repository_sees_that_one(shop, open_browser):
    page = page_as(shop, open_browser, "dave")
    page.go("#/board/shop", ".board td", "1.5.0")
    assert page.texts(".board tbody th") == ["web"]
    page.go("#/images?tab=all", "tbody th", "dev/shop/web")
    assert page.texts("tbody th") == ["dev/shop/web"]
    page.go(f"#/promotion/{shop.waiting}", "h1", "no promotion")


@pytest.mark.parametrize("user", ["ci", "erin", "alice"])
def test_who_may_not_approve_sees_why(shop, open_browser, user):
    """The requester and builder, a user without the right, and one who has already approved."""
    why = shop.do("GET", f"/promotions/{shop.waiting}", user=user)["you"]["why_not"]
    page = page_as(shop, open_browser, user)
    page.go(f"#/promotion/{shop.waiting}", "section", "Your decision")
    text = page.until("section", "Your decision").text
    assert why[1:] in text and "Approve for" not in text, text


def test_a_filter_keeps_what_is_typed_while_the_list_changes(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    page.go("#/images?tab=all", "tbody th", "dev/shop/api")
    page.until("main [name=q]").send_keys("shop/we")
    page.until_gone("tbody th", "api")
    page.driver.switch_to.active_element.send_keys("b")
    caisson.wait_until(lambda: page.script("return location.hash").endswith("q=shop%2Fweb"), 10, "the address follows")
    page.until("tbody th", "dev/shop/web")
    assert page.script("return document.activeElement.value") == "shop/web"
