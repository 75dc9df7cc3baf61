"""The page of a stage and its neighbours: after a rollback, under a freeze, at an earlier time, and for people with few
rights."""
import pytest

from browser import PHONE, axe
from releases import id_of, login, page_as


def roll_back(shop, name, digest, release, reason):
    promotion = id_of(shop.cluster.call(1, "/api/v1/promotions", "POST", {
        "pipeline": "shop", "to": "prod", "kind": "rollback", "hold": "repository", "items": [], "reason": reason,
        "withdraw": [{"repo": f"prod/shop/{name}", "digest": digest, "release": release}]}))
    shop.approve(promotion, "alice")
    shop.approve(promotion, "bob")
    shop.until_committed(promotion)


@pytest.fixture(scope="module")
def mail(shop):
    """The digests of mail 1.0.0 and 1.1.0, of which prod has rolled back the second, and a time before that."""
    good, bad = (shop.bring("mail", tag, tags=[tag, "stable"]) for tag in ("1.0.0", "1.1.0"))
    before = shop.do("GET", "/environments/prod/history?pipeline=shop")["revisions"][0]["time"]
    roll_back(shop, "mail", bad, "1.1.0", "it loses <b>letters</b>")
    return good, bad, before


def test_every_page_says_that_a_release_was_rolled_back(shop, mail, open_browser):
    page = page_as(shop, open_browser, "admin")
    for address in ("#/board/shop?q=mail", "#/stage/shop/test?q=mail", f"#/image/test/shop/mail@{mail[1]}",
                    f"#/image/prod/shop/mail@{mail[1]}"):
        page.go(address, "main", "ago by admin: it loses <b>letters</b>")
        assert " was rolled back in prod" in page.text("main") and "Already in prod" not in page.text("main")
        assert not page.texts("a[href^='#/ask/shop/prod']")
    page.go("#/stage/shop/prod", "tbody tr", "rollback to mail 1.0.0")


@pytest.mark.long
def test_a_stage_after_a_rollback_is_accessible(shop, mail, open_browser):
    page = page_as(shop, open_browser, "admin")
    page.go("#/stage/shop/prod", "tbody tr", "rollback to mail 1.0.0")
    assert not page.problems(axe())


@pytest.mark.slow
def test_only_what_can_work_is_offered(shop, mail, open_browser):
    shop.do("PUT", "/users/auditor", {"password": login("auditor")[1], "bindings": [
        {"actions": ["pull", "audit"], "repositories": "**"}]})
    page = page_as(shop, open_browser, "auditor")
    for address in ("#/stage/shop/prod", "#/stage/shop/test", f"#/image/prod/shop/mail@{mail[0]}"):
        page.go(address, "main tbody tr")
        assert not page.texts("main a.ask") and not {"Freeze", "Withdraw", "Quarantine"} & {*page.texts("main button")}
    page = page_as(shop, open_browser, "admin")
    page.go("#/stage/shop/dev", "main", "Images are pushed to this stage")
    assert not page.texts("a[href^='#/rollback']")
    page.go("#/stage/shop/prod?q=mail", "td", "Cannot be rolled back: prod has no earlier release")


@pytest.mark.slow
def test_a_freeze_of_some_repositories_shows_wherever_it_stops_promotions(shop, open_browser):
    hold = shop.do("POST", "/holds", {"repositories": "test/shop/w*", "reason": "audit of web"})["id"]
    shop.do("PUT", "/pipelines/other", {"pipeline": "other", "stages": [{"name": "dev", "repos": "dev/other/*"}]})
    page = page_as(shop, open_browser, "erin")
    for address in ("#/board", "#/board/shop", "#/stage/shop/test", "#/stage/shop/prod"):
        page.go(address, "main p.bad:not(.refusal)", "test/shop/w* is frozen by admin: audit of web")
        assert len(page.texts("main p.bad:not(.refusal)")) == 1
    page.go("#/stage/shop/dev", "tbody tr")
    assert not page.texts("main p.bad:not(.refusal)")
    shop.do("DELETE", f"/holds/{hold}", None, 204)


@pytest.mark.slow
def test_an_earlier_time_shows_only_what_was_true_then(shop, mail, open_browser):
    _, bad, before = mail
    holds = [shop.do("POST", "/holds", {"stage": "prod", "reason": "today"})["id"],
             shop.do("POST", "/quarantines", {"digest": bad, "reason": "today"})["id"]]
    page = page_as(shop, open_browser, "admin")
    page.go(f"#/stage/shop/prod?at={before}", "h1", "What was in prod")
    assert "alice, bob" in page.until("tbody tr", "mail\t\n1.1.0").text
    assert not any(word in page.text("main") for word in ("today", "rollback", "Freeze", "withdrawn"))
    page.go("#/stage/shop/prod?at=2099-01-01T00:00:00Z", "p.bad", "That time is in the future")
    assert not page.texts("main table")
    for hold in holds:
        shop.do("DELETE", f"/holds/{hold}", None, 204)


@pytest.mark.long
def test_a_hidden_stage_does_not_look_empty_and_a_phone_reaches_it(shop, open_browser):
    page = page_as(shop, open_browser, "dave", size=PHONE)
    page.go("#/board/shop", ".board td")
    page.press("a", "What is in prod")
    page.until(".empty", "You do not have permission to pull from prod/shop/*")
    assert "No images yet" not in page.text("main") and not page.problems(axe())


@pytest.mark.slow
def test_a_repository_marks_what_must_not_be_pulled(shop, mail, open_browser):
    shop.do("POST", "/access/subjects/anonymous", {"grant": [{"actions": ["pull"], "repositories": "prod/shop/mail"}]})
    page = open_browser(shop.cluster.url(1))
    page.go("#/repository/prod/shop/mail", ".tag", "1.1.0 withdrawn")
    hold = shop.do("POST", "/quarantines", {"digest": mail[0], "reason": "leak"})["id"]
    page = page_as(shop, open_browser, "erin")
    page.go("#/repository/prod/shop/mail", ".pulling", "1.0.0 is in quarantine")
    assert "docker pull" not in page.text("main") and page.texts("td .mark.bad").count("quarantined") == 1
    page.go("#/repository/prod/shop/mail?tab=channels", "td", "head quarantined")
    shop.do("DELETE", f"/holds/{hold}", None, 204)


@pytest.mark.long
def test_a_rollback_that_waits_is_not_offered_again(shop, open_browser):
    shop.bring("fax", "1.0.0")
    bad = shop.bring("fax", "1.1.0")
    shop.do("POST", "/promotions", {
        "pipeline": "shop", "to": "prod", "kind": "rollback", "hold": "repository", "items": [], "reason": "x" * 150,
        "withdraw": [{"repo": "prod/shop/fax", "digest": bad, "release": "1.1.0"}]})
    page = page_as(shop, open_browser, "alice", size=PHONE)
    for address in ("#/stage/shop/prod?q=fax", f"#/image/prod/shop/fax@{bad}"):
        page.go(address, ".offer.back a", "Its rollback is requested")
    page.go("#/board/shop?tab=promotions", "td", "x" * 150)
    assert not page.problems(axe())


def test_a_changed_channel_is_announced(shop):
    def stages(channel):
        return {"pipeline": "live", "stages": [{"name": "dev", "repos": "dev/live/*"},
                                               {"name": "prod", "repos": "prod/live/*", "channel": channel}]}
    shop.do("PUT", "/pipelines/live", stages("stable"))
    assert shop.do("PUT", "/pipelines/live?dry_run=1", stages("live"))["warnings"] == [
        "in stage prod, the tag stable will move only if a promotion names it"]
    shop.do("DELETE", "/pipelines/live", None, 204)
