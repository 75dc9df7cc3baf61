"""Decisions on the web page: two people at one promotion, a plan that changes before the click, a request, a
rollback, and the effects of a freeze, a quarantine and an override on other users."""
import copy

import pytest

import caisson
import command
from browser import axe
from releases import id_of, login, new_waiting, page_as

# Answers to reads wait until the test releases them; decisions do not.
HOLD_ANSWERS = """
    const ask = window.fetch;
    window.held = [];
    window.fetch = (url, options) => (options.method === 'GET'
        ? new Promise((go) => { window.held.push(() => go(ask(url, options))); }) : ask(url, options));
    window.letThrough = () => { window.fetch = ask; window.held.forEach((go) => go()); };
"""


@pytest.mark.slow
def test_a_second_approval_is_seen_by_everybody_at_once(shop, open_browser):
    waiting = new_waiting(shop, "1.4.3")
    bob, carol = (page_as(shop, open_browser, user) for user in ("bob", "carol"))
    for page in (bob, carol):
        page.go(f"#/promotion/{waiting}", "button", "Approve for prod")
    carol.fill("comment", "half a sent")
    bob.fill("comment", "release notes read")
    bob.press("button", "Approve for prod")
    bob.until(".lead", "Done")
    carol.until(".lead", "Done")
    approvals = shop.do("GET", f"/promotions/{waiting}")["approvals"]
    assert [(one["actor"], one["comment"]) for one in approvals] == [("alice", ""), ("bob", "release notes read")]


def test_an_approval_counts_for_the_plan_that_was_shown(shop, open_browser):
    waiting = new_waiting(shop, "1.4.4")
    page = page_as(shop, open_browser, "bob")
    page.go(f"#/promotion/{waiting}", "button", "Approve for prod")
    page.fill("comment", "I looked at it")

    def plan():
        return shop.do("GET", f"/promotions/{waiting}")["plan_hash"]

    before = plan()
    page.script(HOLD_ANSWERS)
    changed = copy.deepcopy(shop.pipeline)
    changed["stages"][2]["gates"][0]["maxImage"] = "2GiB"  # A changed policy changes the plan.
    shop.do("PUT", "/pipelines/shop", changed)
    caisson.wait_until(lambda: plan() != before, 20, "a new plan")
    page.press("button", "Approve for prod")
    page.until("form[name=decide] .refusal", "plan")
    page.script("letThrough()")
    page.until("main small code", plan().removeprefix("sha256:")[:12])
    assert page.script("return document.forms.decide.comment.value") == "I looked at it"
    assert not [one for one in shop.do("GET", f"/promotions/{waiting}")["approvals"] if one["actor"] == "bob"]


@pytest.mark.slow
def test_a_rejection_is_asked_for_twice(shop, open_browser):
    waiting = new_waiting(shop, "1.4.5")
    page = page_as(shop, open_browser, "carol")
    page.go(f"#/promotion/{waiting}", "button", "Reject")
    page.fill("comment", "not before the database is moved")
    page.press("button", "Reject")
    assert page.until("dialog textarea").get_attribute("value") == "not before the database is moved"
    assert shop.do("GET", f"/promotions/{waiting}")["state"] == "awaiting_approval"
    page.press("dialog button", "Reject")
    page.until(".lead", "Rejected")
    page.until("main p", "Rejected by carol")


def test_a_version_is_asked_for_from_the_board(shop, open_browser):
    shop.report(shop.push("dev/shop/worker", "0.9.4"), "e2e")
    page = page_as(shop, open_browser, "ci")
    page.go("#/board/shop", ".ask", "Promote 0.9.4")
    page.press(".ask", "Promote 0.9.4")
    page.until("h1", "Promote worker 0.9.4 to test")
    page.fill("reason", "CHG-7")
    page.press("button", "Promote to test")
    page.until(".lead", "Done")
    assert "CHG-7" in page.text("main")
    page.go("#/stage/shop/dev?q=worker", "td", "Already in test")
    assert not page.texts("td a.ask[href^='#/ask']")
    page.go("#/image/dev/shop/worker:0.9.4", ".next", "Already in test")
    page.until(".next a", "Change its tags in test")


@pytest.mark.slow
def test_a_version_is_asked_for_from_its_stage(shop, open_browser):
    shop.push("dev/shop/cron", "0.1.0")
    page = page_as(shop, open_browser, "ci")
    page.go("#/stage/shop/dev?q=cron", "a.ask", "Promote to test")
    page.press("a.ask", "Promote to test")
    page.until("h1", "Promote cron 0.1.0 to test")


@pytest.mark.slow
def test_a_change_of_a_pipeline_is_read_and_approved(shop, open_browser):
    rules = {"pipeline": "trial", "changes": {"users": ["alice"], "min": 1}, "stages": [
        {"name": "dev", "repos": "dev/trial/*", "write": "open"},
        {"name": "prod", "repos": "prod/trial/*", "write": "promotion-only", "from": "dev"}]}
    shop.do("PUT", "/pipelines/trial", rules)
    rules["stages"][1]["gates"] = [{"id": "size", "type": "size", "maxImage": "1GiB"}]
    shop.do("PUT", "/pipelines/trial", rules)
    page = page_as(shop, open_browser, "alice")
    page.go("#/board/trial", "main a", "waiting for approval")
    page.press("main a", "waiting for approval")
    page.until("ins", "- id: size")
    assert page.text("section:last-of-type pre") + "\n" == command.run(shop.cluster, "pipeline", "show", "trial",
                                                                       "-o", "yaml", node=1)
    assert "id: size" not in page.text("section:last-of-type pre")
    page.press("button", "Approve the change")
    page.until_gone("ins")
    page.until("pre", "max_image:")
    assert shop.do("GET", "/pipelines/trial") == rules

    shop.do("PUT", "/retention/trial", {"repositories": ["prod/trial/*"], "stages": ["prod"], "keep": {"newest": 7}})
    page.until("h2", "retention trial")
    page.until("ins", "newest: 7")
    seen = shop.do("GET", "/pipelines/trial/change")["revision"]
    page.go(f"#/pipeline/trial?revision={seen}", "ins", "newest: 7")
    shop.do("PUT", "/retention/trial", {"repositories": ["prod/trial/*"], "stages": ["prod"], "keep": {"newest": 1}})
    page.until("main p", "no longer waiting")
    page.until_gone("ins")
    page.press("main a", "Show the changes")
    page.until("ins", "newest: 1")
    page.press("button", "Approve the change")
    page.until_gone("ins")
    assert shop.do("GET", "/retention/trial")["keep"] == {"newest": 1}


@pytest.mark.slow
def test_the_form_offers_channels_and_tells_which_stay(shop, open_browser):
    """The stage declares none."""
    shop.bring("feed", "1.0.0", tags=["1.0", "1.0.0", "stable"])
    shop.bring("feed", "1.1.0", tags=["1.1.0", "canary"])
    shop.bring("feed", "1.2.0", "test")
    page = page_as(shop, open_browser, "ci")
    page.go("#/board/shop?q=feed", ".ask", "Promote 1.2.0")
    assert [" ".join(line.split()[:2]) for line in page.texts(".board td:last-child .now")] == [
        "1.1.0 canary", "1.0.0 stable"]
    page.press(".ask", "Promote 1.2.0")
    page.until(".moves", "stable")
    assert page.texts(".moves li") == ["1.2.0: new", "canary: remains at 1.1.0", "stable: remains at 1.0.0"]
    page.fill("reason", "CHG-8")
    page.press("label.tick", "stable")
    page.until(".moves", "stable: 1.0.0 → 1.2.0")
    page.press("button", "Promote to prod")
    page.until(".lead", "Waiting for approval")
    assert page.texts(".moves li") == ["stable: 1.0.0 → 1.2.0", "1.2.0: new", "canary: remains at 1.1.0"]
    assert "CHG-8" in page.text("main")


def test_an_image_with_only_a_channel_keeps_its_earlier_version(shop):
    digest = shop.bring("shelf", "1.0.0", to="test")
    promotion = id_of(shop.cluster.call(1, "/api/v1/promotions", "POST", {  # By its tag, it would keep the version.
        "pipeline": "shop", "to": "prod", "items": [{"repo": "test/shop/shelf", "digest": digest, "tags": ["stable"]}]},
        auth=login("ci")))
    for user in ("alice", "bob"):
        shop.approve(promotion, user)
    shop.until_committed(promotion)
    manifest = shop.cluster.call(1, f"/v2/dev/shop/shelf/manifests/{digest}", headers={"Accept": caisson.INDEX}).body
    assert shop.cluster.put_manifest(1, "dev/shop/shelf", "9.9.9", manifest, caisson.INDEX).status == 201
    shop.do("PUT", "/users/frank", {"password": login("frank")[1],
                                    "bindings": [{"actions": ["pull"], "repositories": "prod/**"}]})
    for user, version in (("erin", "1.0.0"), ("frank", None)):
        (found,) = shop.do("GET", "/repositories?q=prod/shop/shelf", user=user)["repositories"]
        assert (found["newest"]["version"], found["newest"]["has_version_tag"]) == (version, False)


@pytest.mark.slow
def test_a_stage_goes_back(shop, open_browser):
    for tag in ("1.0.0", "1.1.0"):
        shop.bring("mail", tag, tags=[tag, "stable"])
    page = page_as(shop, open_browser, "alice")
    page.go("#/stage/shop/prod", "tbody tr", "Roll back to this")
    page.until(".now", "1.1.0 stable")
    page.until("a[href$='repository=prod%2Fshop%2Fmail&release=1.1.0']", "Roll back")
    assert not page.texts("a[href*='repository=prod%2Fshop%2Fapi']")  # It has had only one release.
    page.press("a.ask", "Roll back to this")  # The newest revision but one.
    page.until("h1", "Roll back prod to revision")
    page.until(".moves", "stable: 1.1.0 → 1.0.0")
    page.fill("reason", "incident 1042")
    page.press("button", "Roll back prod")
    page.until("h1", "Rollback of prod to mail 1.0.0")
    page.until("main", "incident 1042")


@pytest.mark.slow
def test_freezes_quarantines_and_overrides_show_within_seconds(shop, open_browser):
    digest = shop.push("dev/shop/db", "3.0.0")
    shop.report(digest, "e2e")
    shop.until_committed(shop.ask("db", "3.0.0", "test"))
    promotion = shop.ask("db", "3.0.0", "prod")
    board, image, one = (page_as(shop, open_browser, "erin") for _ in range(3))
    board.go("#/board/shop", ".board td", "3.0.0")
    image.go(f"#/image/dev/shop/db@{digest}", "h1", "db 3.0.0")
    one.go(f"#/promotion/{promotion}", ".list li", "slow")
    for user in ("alice", "bob"):
        shop.do("POST", f"/promotions/{promotion}/overrides", {"gates": ["slow"], "reason": "incident 1042"}, user=user)
    one.until(".list li", "overridden", 5)
    freeze = shop.do("POST", "/holds", {"pipeline": "shop", "stage": "prod", "reason": "holidays"})
    board.until("p.bad", "prod is frozen by admin: holidays", 5)
    one.until(".list li", "holidays", 5)
    barred = shop.do("POST", "/quarantines", {"digest": digest, "reason": "CVE-2026-1111"})
    image.until("p.bad", "CVE-2026-1111", 5)
    for hold in (freeze, barred):
        shop.do("DELETE", f"/holds/{hold['id']}", None, 204)
    board.until_gone("p.bad", "frozen")


@pytest.mark.slow
def test_the_owner_of_a_robot_reads_why_its_request_is_their_own(shop, open_browser):
    shop.bring("till", "1.0.0", "test")
    grant = {"actions": ["pull", "push"], "repositories": "**"}
    key = shop.do("PUT", "/robots/courier", {"person": "bob", "bindings": [grant]})["key"]
    request = {"pipeline": "shop", "to": "prod", "items": [{"repo": "test/shop/till", "tag": "1.0.0"}]}
    waiting = shop.cluster.call(1, "/api/v1/promotions", "POST", request, auth=("courier", key)).json()["id"]
    page = page_as(shop, open_browser, "bob")
    page.go(f"#/promotion/{waiting}", "section", "The account courier belongs to you")
    assert "owns_requester" not in shop.do("GET", f"/promotions/{waiting}", user="alice")["you"]


@pytest.mark.slow
def test_a_difference_goes_to_the_regions_that_need_it_and_the_list_finds_it(shop, open_browser):
    regions = [{"name": name, "repos": f"prod/world/{name}/*", "write": "promotion-only", "from": "dev",
                "override": {"group": "sre", "min": 2, "ttl": "1h", "freezes": True}} for name in ("eu", "us", "asia")]
    shop.do("PUT", "/pipelines/world", {"pipeline": "world", "groups": {"sre": ["alice", "bob"]}, "stages": [
        {"name": "dev", "repos": "dev/world/*", "write": "open"}, *regions]})
    for name in ("api", "web"):
        shop.cluster.push_image(1, f"dev/world/{name}", "1.0.0", name)
    shop.until_committed(shop.do("POST", "/promotions", {
        "pipeline": "world", "to": "asia", "items": [{"repo": "dev/world/api", "tag": "1.0.0"}]})["id"])
    shop.do("POST", "/holds", {"pipeline": "world", "stage": "us", "reason": "holidays"})
    page = page_as(shop, open_browser, "admin")
    page.go("#/diff/world/dev/eu")
    page.press("a", "Promote 2 services to eu")
    page.press("input[value=asia]")
    page.press("button", "Promote to eu, asia")
    page.until(".refusal", "eu and asia do not need the same images")
    page.go("#/release/world/dev/eu?also=us", "h2", "What changes in us")
    page.press("button", "Promote to eu, us")
    page.until(".linked", "us: frozen")
    (frozen,) = shop.do("GET", "/promotions?pipeline=world&state=open")["promotions"]
    assert (frozen["to"], len(frozen["items"])) == ("us", 2)

    shop.do("POST", f"/promotions/{frozen['id']}/overrides", {"freeze": True, "reason": "outage"}, user="alice")
    page.go("#/board/world?tab=promotions", "tbody tr", "asia")
    page.press("option", "Open")
    page.press("button", "Show")
    page.until_gone("tbody tr", "Done")
    page.press("tbody a", "api 1.0.0, web 1.0.0")
    page.until("main p", "alice agreed to an exemption from the freeze: outage")
    page.go("#/board/world?tab=promotions&stage=eu", "tbody tr", "Done")
    assert page.texts("td[data-head=stage]") == ["eu"]
    page.go("#/board/world?tab=promotions&since=2099-01-01", ".empty", "No promotions to show")


def approve_shown(shop, page):
    promotion = page.script("return location.hash").split("/")[-1]
    shop.approve(promotion, "alice")
    shop.approve(promotion, "bob")
    shop.until_committed(promotion)


@pytest.mark.long
def test_a_mistyped_version_is_withdrawn(shop, open_browser):
    typo = shop.bring("fax", "15.0.0")
    page = page_as(shop, open_browser, "admin")
    page.go(f"#/image/prod/shop/fax@{typo}", ".releases", "prod/shop/fax: current, and the head since revision")
    page.until(".offer", "Cannot be withdrawn: prod/shop/fax has no release before 15.0.0")
    assert "Withdraw" not in page.texts("main button")
    shop.bring("fax", "1.5.0")
    page.go("#/board/shop?q=fax", "td", "1 other current release")
    page.go(f"#/image/prod/shop/fax@{typo}", ".releases")
    page.press("main button", "Withdraw")
    page.until("dialog", "Its tags leave the tag list, but can still be pulled")
    page.until("dialog .effects", "1.5.0 was never the head")
    assert not page.problems(axe())
    page.press("dialog [name=delete_tags]")
    page.until("dialog .effects", "Deletes the tag prod/shop/fax:15.0.0")
    page.fill("reason", "meant 1.5.0", "dialog")
    page.press("dialog button.main", "Withdraw from prod")
    page.until("h1", "Rollback of prod to fax 1.5.0")
    page.until("main .effects", "Deletes the tag prod/shop/fax:15.0.0")
    page.go("#/board/shop?q=fax", ".coming", "withdraws 15.0.0 and deletes 1 tag")
    page.press(".coming")
    page.until("h1", "Rollback of prod")
    approve_shown(shop, page)
    page.go(f"#/image/prod/shop/fax@{typo}", ".releases", "withdrawn on request")
    page.go("#/stage/shop/prod", "tbody tr", "withdrew fax")
    backport = shop.bring("fax", "1.4.9")  # It is no head, so no release comes back.
    page.go(f"#/image/prod/shop/fax@{backport}", ".releases")
    page.press("main button", "Withdraw")
    page.until("dialog .effects", "Withdraws prod/shop/fax 1.4.9")
    page.fill("reason", "no longer maintained", "dialog")
    page.press("dialog button.main", "Withdraw from prod")
    page.until("h1", "Withdrawal from prod: fax 1.4.9")
    approve_shown(shop, page)


@pytest.mark.slow
def test_commit_tags_go_back(shop, open_browser):
    for tag in ("9fc0a1b", "0a1b2c3"):
        shop.bring("sms", tag)
    page = page_as(shop, open_browser, "admin")
    page.go("#/stage/shop/prod?q=sms", ".now", "0a1b2c3")
    page.press("a.ask[href*='repository=prod%2Fshop%2Fsms']", "Roll back")
    page.until(".effects", "Withdraws prod/shop/sms 0a1b2c3")
    page.press("a", "Also delete their tags")
    page.until(".effects", "Deletes the tag prod/shop/sms:0a1b2c3")
    page.press("a", "Keep their tags")
    page.until_gone(".effects", "Deletes")
    page.press("button", "Roll back prod/shop/sms")
    page.until("h1", "Rollback of prod to sms 9fc0a1b")
    approve_shown(shop, page)
    page.go("#/stage/shop/prod?q=sms", ".now", "9fc0a1b")
