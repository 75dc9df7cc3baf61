"""Settings on the web page for each role, and forms that overwrite nobody."""
import concurrent.futures
import contextlib

import pytest

import caisson
from accounts import new_user
from api import API, change, get_json
from browser import DESK, PHONE, axe
from leads import Team
from receiver import Receiver
from versions import wait_announced

SHOP, PAY = "*/shop/**", "*/pay/**"
TEAM_TABS = ["Retention", "Quotas", "Webhooks", "Exceptions", "Backups"]


class Company:
    """Two teams, each with a webhook and a retention rule that have its name."""

    def __init__(self, cluster, receiver):
        self.cluster, self.receiver = cluster, receiver
        wait_announced(cluster)
        self.shop, self.pay = Team(cluster, "shop"), Team(cluster, "pay")
        self.auditor = new_user(cluster, "auditor", ["audit"], "**")
        self.developer = new_user(cluster, "developer", ["pull", "push"], "dev/**", "build/**")
        for team in (self.shop, self.pay):
            self.put_webhook(team.name, owner=team.pattern, repositories=[team.pattern])
            self.put(f"retention/{team.name}", owner=team.pattern, repositories=[f"dev/{team.name}/old"],
                     keep={"newest": 5})
        self.put_webhook("signed", owner=SHOP, repositories=[SHOP], secret="token", paused=True)
        self.put("caches", repositories="build/**", max_bytes=2**30)

    def put(self, path, **body):
        change(self.cluster, "PUT", f"{API}/{path}", body)

    def put_webhook(self, name, path="first", **more):
        self.put(f"webhooks/{name}", url=f"{self.receiver.url}/{path}", events=["drill.*"], **more)

    def config(self, kind):
        return get_json(self.cluster, 1, f"config?kind={kind}")

    def document(self, kind, name):
        return next((one for one in self.config(kind)["documents"] if one["name"] == name), None)

    def abilities(self, login, kind):
        return self.cluster.call(1, f"{API}/config/abilities?kind={kind}", auth=login).json()

    def apply(self, expect, settings=None, **more):
        revision = self.config("webhook")["revision"]
        return self.cluster.call(1, f"{API}/config", "POST",
                                 {"settings": settings or {}, "expect": expect, "revision": revision, **more})

    def tested_path(self, name):
        assert change(self.cluster, "POST", f"{API}/webhooks/{name}/test").json()["delivered"]
        return self.receiver.requests[-1].path


@pytest.fixture(name="company", scope="module")
def _company(binary):
    assert binary
    with Receiver() as receiver, \
            contextlib.closing(caisson.Cluster(nodes=1, extra="webhook_networks: [127.0.0.1/32]\n")) as cluster:
        yield Company(cluster, receiver)


def review(page, **fields):
    page.until("form[name=setting]")
    page.script("const form = document.forms.setting;"
                "for (const [name, text] of arguments[0]) { form.elements[name.replace('__', '.')].value = text; }"
                "form.requestSubmit();", list(fields.items()))


def confirm(page, verb):
    page.press("dialog button", verb)
    page.until("h1", "Settings")


def refused(page, text):
    page.until("dialog .refusal", text)
    page.press("dialog button", "Cancel")


def value(page, name):
    return page.script("return document.forms.setting.elements[arguments[0]].value", name)


def check_looks(page):
    for size, is_dark in ((PHONE, True), (DESK, False)):
        page.appear(size, is_dark)
        assert not page.problems(axe())


# --- the API ---------------------------------------------------------------------------------------------------------

def test_the_abilities_agree_with_real_requests(company):
    cluster = company.cluster
    for login in (cluster.admin, company.shop.ann, company.pay.ann, company.auditor, company.developer):
        abilities = company.abilities(login, "webhook")
        for noun, path in (("remote", "remotes"), ("retention", "retention"), ("quota", "quotas"), ("cache", "caches"),
                           ("webhook", "webhooks"), ("exception", "exceptions")):
            assert (cluster.call(1, f"{API}/{path}", auth=login).status == 200) == (noun in abilities["kinds"])
        offered = {one["name"] for one in abilities["settings"] if one["manages"] and "why_not_delete" not in one}
        for name in ("shop", "pay", "signed"):
            tried = cluster.call(1, f"{API}/dry-run/webhooks/{name}", "DELETE", auth=login)
            assert (tried.status < 300) == (name in offered), (login[0], name, tried)
        new = {"url": company.receiver.url, "repositories": abilities["owners"] or [SHOP]}
        tried = cluster.call(1, f"{API}/dry-run/webhooks/new", "PUT", new, auth=login)
        assert (tried.status < 300) == abilities["kinds"].get("webhook", {}).get("may_create", False), (login, tried)
    assert [one["name"] for one in company.abilities(company.pay.ann, "webhook")["settings"]] == ["pay"]
    assert cluster.call(1, f"{API}/config/abilities?kind=pipeline").status == 400


def test_a_version_covers_the_hidden_url_and_the_owner_but_no_other_setting(company):
    def expectation():
        return {"webhooks": {"raced": company.config("webhook")["versions"]["raced"]}}

    def wanted(path):
        return {"webhooks": [{"name": "raced", "url": f"{company.receiver.url}/{path}", "events": ["drill.*"]}]}
    assert company.apply({"webhooks": {"raced": None}}, wanted("first")).status == 200
    assert company.apply({"webhooks": {"raced": None}}, wanted("second")).status == 409
    old = expectation()
    company.put_webhook("raced", "theirs")
    assert company.apply(old, wanted("mine")).status == 409
    assert company.apply(old, remove={"webhooks": ["raced"]}).status == 409
    assert company.tested_path("raced") == "/theirs"

    old = expectation()
    stored = next(one for one in company.config("webhook")["settings"]["webhooks"] if one["name"] == "raced")
    assert company.apply({}, {"webhooks": [stored | {"owner": "**/raced"}]}).status == 200
    assert company.apply(old, wanted("mine")).status == 409

    old = expectation()
    company.put("retention/raced", repositories=["raced/**"], keep={"newest": 1})
    digest = company.cluster.call(1, f"{API}/config", "POST", {"settings": wanted("any")}).json()["digest"]
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        statuses = list(pool.map(lambda i: company.apply(old, wanted(i), digest=digest).status, range(6)))
    assert sorted(statuses) == [200] + [409] * 5 and company.tested_path("raced") == f"/{statuses.index(200)}"

    last = expectation()
    assert company.apply(last, remove={"webhooks": ["raced"]}).status == 200
    assert "deleted the webhook raced" in company.apply(last, wanted("mine")).error()[1]
    for bad in ([], {"hooks": {}}, {"webhooks": []}, {"webhooks": {"raced": 1}}):
        assert company.apply(bad).status == 400, bad


def test_a_new_quota_or_cache_leaves_the_size_that_they_share(company):
    company.put("quotas", repositories="sized/**", max_bytes=2**30)
    for kind, pattern in (("quotas", "build/**"), ("caches", "sized/**")):
        answer = company.apply({kind: {pattern: None}}, {kind: [{"repositories": pattern, "max_bytes": "5GiB"}]})
        assert answer.status == 409 and "share that limit" in answer.error()[1], answer
    old = {"caches": {"build/**": company.config("cache")["versions"]["build/**"]}}
    tags = {"quotas": [{"repositories": "build/**", "max_tags": 70}]}
    assert company.apply({"quotas": {"build/**": None}}, tags).status == 200
    assert company.apply(old, remove={"caches": ["build/**"]}).status == 409
    (cache,) = get_json(company.cluster, 1, "caches")["caches"]
    assert (cache["max_bytes"], cache["max_tags"]) == (2**30, 70)
    assert "belongs to a cache" in company.abilities(True, "quota")["settings"][0]["why_not_delete"]


# --- the page --------------------------------------------------------------------------------------------------------

def test_a_lead_manages_the_teams_webhooks(company, open_browser):
    page = open_browser(company.cluster.url(1)).log_in(company.shop.ann)
    page.press("#top a", "Settings")
    page.press(".tabs a", "Webhooks")
    page.until("tbody tr", "paused")
    assert page.texts(".tabs a") == TEAM_TABS and page.texts("tbody th") == ["shop", "signed"]
    page.press("main button", "New webhook")
    page.until("[name=owner][readonly]")
    assert value(page, "owner") == SHOP and not page.texts("[name*=secret]")
    review(page, name="pay", url=f"{company.receiver.url}/lead")
    refused(page, "a setting that you may not read")
    review(page, name="chat", repositories=PAY)
    refused(page, f"is not within the owner {SHOP}")
    review(page, repositories=SHOP, events="drill.*")
    confirm(page, "Create")
    page.until("tbody tr:first-child", "chat")
    page.press("tbody tr:first-child button", "Send a test")
    page.until("#notice.good", "The receiver of chat responded with 200")
    assert company.receiver.requests[-1].path == "/lead" and company.document("webhook", "chat")["owner"] == SHOP
    page.go("#/setting/webhook/signed", ".unavailable", "it has a secret of the nodes")
    assert not page.texts("main form")
    page.go("#/setting/webhook/chat", "main button", "Delete").click()
    confirm(page, "Delete")
    assert company.document("webhook", "chat") is None


def test_a_second_tab_overwrites_no_url_and_keeps_what_was_typed(company, open_browser):
    company.put_webhook("tabs")
    page = open_browser(company.cluster.url(1)).log_in(company.cluster.admin)
    page.go("#/setting/webhook/tabs", "pre", "kind: webhook")
    company.put_webhook("tabs", "theirs", registry="theirs.example")
    review(page, url=f"{company.receiver.url}/mine")
    refused(page, "Someone else has changed the webhook tabs")
    page.until(".setting-conflict", "has changed this webhook")
    page.press("main button", "Delete")
    refused(page, "Someone else has changed the webhook tabs")
    page.press("main button", "Load their changes")
    page.until_gone(".setting-conflict")
    assert value(page, "url").endswith("/mine") and value(page, "registry") == "theirs.example"

    review(page)
    page.until("dialog td", "(new)")
    company.put_webhook("tabs", "again", registry="theirs.example")
    page.press("dialog button", "Save")
    refused(page, "Someone else has changed the webhook tabs")
    assert company.tested_path("tabs") == "/again"
    page.press("main button", "Load their changes")
    page.until_gone(".setting-conflict")
    review(page)
    page.until("dialog td", "(new)")
    company.put_webhook("unrelated")
    confirm(page, "Save")
    assert company.tested_path("tabs") == "/mine"

    page.go("#/setting/webhook/tabs", "pre", "kind: webhook")
    change(company.cluster, "DELETE", f"{API}/webhooks/tabs")
    review(page, registry="mine.example")
    refused(page, "Someone else has deleted the webhook tabs")
    page.until(".setting-conflict", "has deleted this webhook")
    assert value(page, "registry") == "mine.example"


@pytest.mark.long
def test_a_lead_previews_retention_and_finds_the_vote(company, open_browser):
    shop = company.shop
    for tag in "123":
        shop.push(tag, shop.ann)
    page = open_browser(company.cluster.url(1)).log_in(shop.ann)
    page.go("#/setting/retention", "h1", "New retention rule")
    review(page, name="builds", repositories="dev/shop/**", keep__newest="1")
    page.until("dialog p", "Retention then removes 2 tags")
    confirm(page, "Create")
    page.until("tbody tr", f"the newest {shop.ann[0]} {SHOP}")

    for noun, one, fields in (
            ("retention", "retention rule", {"repositories": "prod/shop/**", "stages": "prod", "keep__newest": "9"}),
            ("exception", "exception", {"repositories": "prod/shop/web", "vulnerability": "CVE-2026-1111",
                                        "until": "2099-01-31", "reason": "not reachable"})):
        page.go(f"#/setting/{noun}", "h1", f"New {one}")
        review(page, name="voted", **fields)
        page.until("dialog p", "This change needs approval in the pipeline shop")
        confirm(page, "Create")
        page.until("#notice.wait", "not in effect yet")
        page.until("main p a", f"The {one} voted, as {shop.ann[0]} proposed it")
        check_looks(page)
        page.press("main p a", "is waiting for approval in the pipeline shop")
        page.until("main", f"{noun} voted")
        page.go(f"#/setting/{noun}", "h1", f"New {one}")
        review(page, name="voted", **fields)
        refused(page, "is already waiting for approval")
        assert company.document(noun, "voted") is None
        assert not company.abilities(company.pay.ann, noun)["waiting"]


@pytest.mark.long
def test_an_administrator_sets_owners_and_drops_nothing(company, open_browser):
    company.put("exceptions/lines", vulnerability="CVE-2026-2222", repositories="lab/pay/web", until="2099-01-31",
                reason="two\nlines", package="zlib")
    page = open_browser(company.cluster.url(1)).log_in(company.cluster.admin)
    before = company.document("exception", "lines")
    for owner in (PAY, ""):
        page.go("#/setting/exception/lines", "pre", "kind: exception")
        review(page, owner=owner)
        confirm(page, "Save")
        assert company.document("exception", "lines") == before | ({"owner": owner} if owner else {})
    before = company.document("webhook", "signed")
    page.go("#/setting/webhook/signed", "pre", "kind: webhook")
    check_looks(page)
    review(page, format="slack")
    confirm(page, "Save")
    assert company.document("webhook", "signed") == before | {"format": "slack"}
    company.put_webhook("w" * 60, owner=f"*/{'team' * 25}/**")
    page.until("tbody tr", "team" * 25)
    check_looks(page)


@pytest.mark.slow
def test_a_lead_of_two_teams_chooses_the_owner(company, open_browser):
    page = open_browser(company.cluster.url(1)).log_in(new_user(company.cluster, "both", ["admin"], SHOP, PAY))
    page.go("#/setting/retention", "select[name=owner] option", PAY)
    review(page, name="fitting", repositories="dev/pay/fitting", keep__newest="3")
    confirm(page, "Create")
    assert company.document("retention", "fitting")["owner"] == PAY
    change(company.cluster, "DELETE", f"{API}/retention/fitting")


@pytest.mark.long
def test_an_auditor_sees_everything_and_no_control(company, open_browser):
    company.put("remotes/hub", upstream=company.receiver.url.replace("http:", "https:"), offline=True)
    company.put("settings", repositories="scratch/**", copies=2, write_quorum=1)
    page = open_browser(company.cluster.url(1)).log_in(company.auditor)
    for noun, text in (("remote", "hub"), ("mirror", "no mirror"), ("virtual", "no virtual"), ("retention", "pay"),
                       ("quota", "build/**"), ("cache", "build/**"), ("webhook", "signed"), ("scanner", "no scanner"),
                       ("exception", "exception")):
        page.go(f"#/settings?tab={noun}", ".settings", text)
        assert not page.texts("main button"), noun
    for address, text in (("webhook/signed", "token"), ("retention/shop", SHOP), ("remote/hub", "true")):
        page.go(f"#/setting/{address}", "dd", text)
        assert not page.texts("main button, main input") and "/first" not in page.driver.page_source
    check_looks(page)
    page.go("#/setting/webhook", "h1", "You may not create webhooks")
    page.go("#/settings?tab=other", "summary", "Replication").click()
    page.until("li", "scratch/**")
    page.go("#/usage", "h2", "Cache of hub")


@pytest.mark.slow
def test_other_teams_and_plain_users_see_only_their_part(company, open_browser):
    page = open_browser(company.cluster.url(1)).log_in(company.pay.ann)
    for noun in ("webhook", "retention"):
        page.go(f"#/settings?tab={noun}", "tbody a", "pay")
        assert "shop" not in page.text("main")
        page.go(f"#/setting/{noun}/shop", "h1", "shop that you may see")
    page.go("#/setting/quota", "h1", "You may not create quotas")

    page = open_browser(company.cluster.url(1)).log_in(company.developer)
    page.go("#/settings", "tbody tr", "evicts images, because it is a cache")
    assert page.texts(".tabs a") == ["Quotas", "Exceptions", "Backups"] and not page.texts("main button, tbody a")
    page.go("#/setting/webhook/shop", "h1", "may not read settings")
