"""Promotions of several services of which some fail, and what follows a request or a decision: in the API, on the
command line and in the web UI."""
import contextlib
import itertools

import pytest

import caisson
import command
from browser import DESK, PHONE, axe
from releases import CRITICAL, HOSTILE, Releases, id_of, login, page_as

CHECKS = {"id": "ci", "type": "status", "contexts": [{"name": name, "reporter": "ci"} for name in ("e2e", "load")]}
REVIEW = {"id": "review", "type": "approvals", "rules": [{"users": ["alice", "bob"], "min": 1}]}
OVERRIDE = {"users": ["alice", "bob"], "min": 2, "ttl": "1h"}
SET = {"api": "2.1.0", "pay": "3.0.0", "web": "1.4.0"}
_numbers = itertools.count(1)


@pytest.fixture(scope="module")
def site(binary):
    with contextlib.closing(caisson.Cluster(1)) as cluster:
        yield Releases(cluster)


class Team:
    """A pipeline of its own from dev to prod. stage: the settings of prod. more: those of the pipeline."""

    def __init__(self, site, more=None, **stage):
        self.site, self.name = site, f"team{next(_numbers)}"
        site.do("PUT", f"/pipelines/{self.name}", {
            "owner": f"*/{self.name}/**", "keys": site.pipeline["keys"], **(more or {}), "stages": [
                {"name": "dev", "repos": f"dev/{self.name}/*"},
                {"name": "prod", "repos": f"prod/{self.name}/*", "gates": [CHECKS, REVIEW], **stage}]})

    def build(self, service, tag, **failures):
        """Pushes an image and reports its checks. failures: the reasons of those that fail."""
        digest = self.site.push(f"dev/{self.name}/{service}", tag, {"build": str(next(_numbers))},
                                architectures=("amd64",))
        for check in ("e2e", "load"):
            self.site.do("POST", "/statuses", {
                "digest": digest, "context": check, "state": "failure" if check in failures else "success",
                "description": failures.get(check, "")}, user="ci")
        return digest

    def request(self, versions, channels=(), user="ci", **more):
        return self.site.cluster.call(1, "/api/v1/promotions", "POST", {"pipeline": self.name, "to": "prod", "items": [
            {"repo": f"dev/{self.name}/{service}", "tag": tag, "tags": [tag, *channels]}
            for service, tag in versions.items()], **more}, auth=login(user))

    def failed_set(self, channels=("stable",), **failures):
        """Requests SET; returns the id. failures: by service, as for build(). By default, api fails e2e."""
        for service, tag in SET.items():
            self.build(service, tag, **(failures or {"api": {"e2e": "checkout timed out"}}).get(service, {}))
        return id_of(self.request(SET, channels, reason="CHG-7"))

    def get(self, promotion, user=None):
        return self.site.do("GET", f"/promotions/{promotion}", user=user)

    def cells(self, user="ci"):
        """The board's cells of prod, by service."""
        board = self.site.do("GET", f"/board?pipeline={self.name}", user=user)
        return {row["name"]: row["cells"][1] for row in board["images"]}

    def coming(self, user="ci"):
        return {name: (cell["promotions"][0]["state"], cell["promotions"][0]["short"])
                for name, cell in self.cells(user).items()}

    def reader(self, *grants):
        """Creates a user with these actions and patterns; returns the name."""
        name = f"reader{next(_numbers)}"
        self.site.do("PUT", f"/users/{name}", {"password": login(name)[1], "bindings": [
            {"actions": actions.split(","), "repositories": pattern} for actions, pattern in grants]}, 201)
        return name


THREE_FAILURES = {"api": {"e2e": "checkout timed out", "load": "p99 is 3 s"}, "web": {"e2e": HOSTILE}}
THREE_LINES = [("api 2.1.0", "e2e", "checkout timed out"), ("api 2.1.0", "load", "p99 is 3 s"),
               ("web 1.4.0", "e2e", HOSTILE)]


def assert_each_failure(lines):
    for words in THREE_LINES:
        assert any(all(word in line for word in words) for line in lines), (words, lines)


def assert_no_problems(page):
    for size, is_dark in ((PHONE, True), (DESK, False)):
        page.appear(size, is_dark)
        assert page.problems(axe()) == []


# --- failures ---

def test_each_failure_is_named_and_only_its_service_is_marked(site):
    team = Team(site)
    promotion = team.failed_set(**THREE_FAILURES)
    found = team.get(promotion)
    assert found["short"] == "api 2.1.0: e2e failed; api 2.1.0: load failed; web 1.4.0: e2e failed"
    assert_each_failure([f"{one['image']} {one['detail']}" for one in found["failed_images"]])
    assert team.coming() == {"api": ("blocked", "e2e failed, load failed"), "web": ("blocked", "e2e failed"),
                             "pay": ("evaluating", "waits for api 2.1.0, web 1.4.0")}

    def run(*arguments, code=0):
        return command.run(site.cluster, *arguments, node=1, code=code)

    assert_each_failure(run("promotion", "list", "--pipeline", team.name).splitlines())
    for text in (run("promotion", "show", promotion), run("why", promotion, code=2)):
        assert all(word in text for image, *words in THREE_LINES for word in (*image.split(), *words)), text

    freeze = site.do("POST", "/holds", {"pipeline": team.name, "stage": "prod", "reason": "holidays"})
    assert team.coming()["pay"] == ("blocked", "frozen")
    site.do("DELETE", f"/holds/{freeze['id']}", None, 204)


def test_a_failure_of_a_hidden_service_is_not_named(site):
    team = Team(site)
    promotion = team.failed_set()
    team.build("api", "2.1.1")
    reader = team.reader(("pull,push", f"*/{team.name}/web"))
    assert team.coming(reader) == {"web": ("evaluating", "waits for an image that you may not see")}
    found = team.get(promotion, reader)
    assert "again" not in found and "failed_images" not in found and "2.1" not in found["short"]
    owner = team.reader(("pull,push", f"*/{team.name}/api"))
    assert "fix" not in team.cells(owner)["api"]["promotions"][0], "the set needs the right for every service"


@pytest.mark.long
def test_the_pages_name_each_failure(site, open_browser):
    team = Team(site)
    promotion = team.failed_set(**THREE_FAILURES)
    page = page_as(site, open_browser, "alice")
    for address in (f"#/promotion/{promotion}", f"#/board/{team.name}?tab=promotions"):
        page.go(address, ".failures li", "checkout timed out")
        assert_each_failure(page.texts(".failures li"))
        assert not page.texts("main img")
        assert_no_problems(page)
    page.go(f"#/board/{team.name}", ".coming.wait", "waits for api 2.1.0, web 1.4.0")
    assert len(page.texts(".coming.bad")) == 2


# --- fixes ---

def test_only_a_later_and_higher_image_is_a_fix(site):
    team = Team(site)
    team.build("api", "5.0.0")
    promotion = team.failed_set()
    team.build("web", "1.4.1")
    team.build("api", "2.0.9")
    assert "again" not in team.get(promotion), "web does not fail, 5.0.0 was there before, and 2.0.9 is lower"

    digest = team.build("api", "2.1.1")
    team.build("api", "2.0.10")
    again = team.get(promotion, "ci")["again"]
    assert [sorted(item["tags"]) for item in again["items"]] == [
        ["2.1.1", "stable"], ["3.0.0", "stable"], ["1.4.0", "stable"]]
    assert again["why_not"] is None and "promote" in team.get(promotion, "erin")["again"]["why_not"]
    assert team.cells()["api"]["promotions"][0]["fix"] == {"tag": "2.1.1", "digest": digest}
    assert "fix" not in team.cells("erin")["api"]["promotions"][0]

    team.request(SET | {"api": "2.1.1"}, ["stable"])
    assert not any("fix" in one for one in team.cells()["api"]["promotions"]), "it has been requested"


STABLE = ["stable"]


@pytest.mark.parametrize("more, stage, of_set, fix, of_fix, is_superseded", [
    ({}, {}, STABLE, "2.1.1", STABLE, True),
    ({}, {}, STABLE, "2.1.1", [], False),
    *(pytest.param(*case, marks=pytest.mark.slow) for case in [
        ({}, {}, [], "2.1.1", [], False),
        ({}, {}, [], "2.1.0", [], True),
        ({}, {}, STABLE, "2.0.9", STABLE, False),
        ({}, {"override": OVERRIDE}, STABLE, "2.1.1", STABLE, True),
        ({}, {"channel": "stable"}, [], "2.1.1", [], False),
        ({}, {"supersede": "supersede-pending"}, STABLE, "2.1.1", STABLE, True),
        ({"forward_only": False}, {}, STABLE, "2.1.1", STABLE, True),
        ({"forward_only": False}, {"channel": "main"}, STABLE, "2.1.1", STABLE, False)])])
def test_the_preview_knows_what_a_service_alone_does_to_its_set(site, more, stage, of_set, fix, of_fix, is_superseded):
    team = Team(site, more, **stage)
    promotion = team.failed_set(of_set)
    team.build("api", fix)
    assert "open_sets" not in team.request(SET | {"api": fix}, of_fix, dry_run=True).json()
    preview = team.request({"api": fix}, of_fix, dry_run=True).json()

    alone = id_of(team.request({"api": fix}, of_fix))
    site.approve(alone, "alice")
    site.until_committed(alone)
    assert (team.get(promotion)["state"] == "superseded") == is_superseded
    assert preview["open_sets"] == [{"id": promotion, "is_superseded": is_superseded}]


def test_a_rebuild_under_the_same_tag_is_a_fix(site):
    team = Team(site)
    promotion = team.failed_set()
    digest = team.build("api", "2.1.0")
    fix, *_ = team.get(promotion)["again"]["items"]
    assert (fix["digest"], fix["tags"]) == (digest, ["2.1.0", "stable"])


def test_a_set_is_requested_again_with_its_fix(site, open_browser):
    team = Team(site)
    promotion = team.failed_set()
    page = page_as(site, open_browser, "ci")
    page.go(f"#/promotion/{promotion}", ".lead", "api 2.1.0: e2e failed")
    team.build("api", "2.1.1")
    page.until(".note", "api 2.1.1 instead of api 2.1.0")

    page.go(f"#/ask/{team.name}/prod/dev/{team.name}/api:2.1.1?channels=stable", ".note", "supersedes a whole set")
    page.press(".note a", "Request the set again with the fix")
    page.until("h1", "Promote api 2.1.1, pay 3.0.0, web 1.4.0 to prod")
    page.press("button", "Promote to prod")
    page.until(".lead", "Waiting for approval")
    caisson.wait_until(lambda: team.get(promotion)["state"] == "cancelled", 10, "the end of the earlier request")
    successor, = site.do("GET", f"/promotions?pipeline={team.name}&state=open")["promotions"]
    assert successor["reason"] == "CHG-7"
    site.approve(successor["id"], "alice")
    assert sorted(team.get(successor["id"])["moved"]) == sorted(
        f"prod/{team.name}/{service}:{tag}" for service, own in (SET | {"api": "2.1.1"}).items()
        for tag in (own, "stable"))


def test_a_fix_that_has_arrived_is_offered_no_more(site):
    team = Team(site)
    promotion = team.failed_set()
    team.build("api", "2.1.1")
    site.approve(site.do("POST", "/promotions", {
        "pipeline": team.name, "to": "prod", "items": team.get(promotion)["again"]["items"]})["id"], "alice")
    assert "again" not in team.get(promotion)
    assert not any("fix" in one for cell in team.cells().values() for one in cell["promotions"])


@pytest.mark.long
def test_the_offer_says_who_cannot_take_it(site, open_browser):
    team = Team(site)
    promotion = team.failed_set()
    team.build("api", "2.1.1")
    page = page_as(site, open_browser, "erin")
    page.go(f"#/promotion/{promotion}", ".unavailable", "permission to promote")
    assert_no_problems(page)
    page = page_as(site, open_browser, "ci")
    page.go(f"#/ask/{team.name}/prod/dev/{team.name}/api:2.1.1", ".note", "would keep waiting")
    assert_no_problems(page)
    page.go(f"#/board/{team.name}", "a.ask", "2.1.1")
    page.press("a.ask", "2.1.1")
    page.until(".lead", "api 2.1.1 instead of api 2.1.0")
    assert_no_problems(page)
    site.do("POST", f"/promotions/{promotion}/cancel", {}, user="ci")
    page.until("h1", "nothing to request again")


# --- requests and decisions ---

def test_the_same_request_gives_the_first_promotion(site, open_browser):
    team = Team(site)
    team.build("api", "2.1.0")
    first = id_of(team.request({"api": "2.1.0"}))
    assert id_of(team.request({"api": "2.1.0"})) == first
    said = command.run(site.cluster, "promote", f"dev/{team.name}/api:2.1.0", "--to", "prod", auth=login("ci"),
                       node=1, code=3)
    assert f"your identical promotion {first} is still open" in said
    page = page_as(site, open_browser, "ci")
    page.go(f"#/ask/{team.name}/prod/dev/{team.name}/api:2.1.0", ".note", "ci has already requested this")
    page.press("button", "Promote to prod")
    page.until(".lead", "Waiting for approval")
    assert page.script("return location.hash") == f"#/promotion/{first}"
    assert len(site.do("GET", f"/promotions?pipeline={team.name}")["promotions"]) == 1


@pytest.mark.slow
def test_the_request_page_has_the_choices_of_the_stage(site, open_browser):
    ticket = {"id": "change", "type": "checklist", "questions": [{"id": "ticket", "text": "Which ticket?"}]}
    team = Team(site, gates=[{"id": "either", "type": "any", "gates": [ticket, REVIEW]}],
                tags={"version": "semver", "channels": ["stable", "canary"]})
    team.build("api", "2.1.0")
    page = page_as(site, open_browser, "ci")
    page.go(f"#/ask/{team.name}/prod/dev/{team.name}/api:2.1.0", "label", "Which ticket?")
    assert [text.strip() for text in page.texts(".tick")] == ["stable", "canary"]
    page.fill("answer-ticket", "CHG-7")
    page.press("button", "Promote to prod")
    page.until(".lead", "Done")


def test_a_decision_that_counts_is_no_error(site, open_browser):
    size = {"id": "size", "type": "size", "maxImage": "1KiB", "mandatory": True}
    team = Team(site, gates=[CHECKS, size, REVIEW], override=OVERRIDE | {"freezes": True})
    promotion = team.failed_set()
    site.do("POST", "/holds", {"pipeline": team.name, "stage": "prod", "reason": "holidays"})
    page = page_as(site, open_browser, "alice")
    page.go(f"#/promotion/{promotion}", "button", "Approve for prod")
    page.press("button", "Approve for prod")
    page.until("#notice.good", "Approved for prod. The promotion to prod still waits for")
    assert "ci (e2e failed), size (too large)" in page.text("#notice") and not page.text(".refusal")

    page.until(".card", "You have approved it")
    page.press("button", "Override gates")
    page.fill("reason", "incident", "dialog")
    assert [text.strip() for text in page.texts("dialog .tick")] == ["ci"]
    page.press("dialog [name=gate]")
    page.press("dialog button", "Override these gates")
    page.until("#notice.good", "Override recorded for prod. The promotion to prod still waits for")
    page.press("button", "Exempt from the freeze")
    page.fill("reason", "incident", "dialog")
    page.press("dialog button", "Exempt this promotion")
    page.until("#notice.good", "Exemption recorded for prod. The promotion to prod still waits for")

    said = command.run(site.cluster, "promotion", "approve", promotion, "--yes", auth=login("bob"), node=1)
    assert f"approved by you\n{promotion} is blocked: it still needs to pass" in said


@pytest.mark.slow
def test_an_approval_of_linked_promotions_tells_where_each_stands(site, open_browser):
    team = Team(site)
    site.do("PUT", f"/pipelines/{team.name}", {"stages": [{"name": "dev", "repos": f"dev/{team.name}/*"}, *(
        {"name": name, "repos": f"prod/{team.name}/{name}/*", "from": "dev", "gates": gates}
        for name, gates in (("eu", [REVIEW]), ("us", [CHECKS, REVIEW])))]})
    team.build("api", "2.1.0", e2e="checkout timed out")
    team.request({"api": "2.1.0"}, to=["eu", "us"])
    eu, = site.do("GET", f"/promotions?pipeline={team.name}&stage=eu")["promotions"]
    page = page_as(site, open_browser, "alice")
    page.go(f"#/promotion/{eu['id']}", ".linked", "us: e2e failed")
    page.press("button", "Approve for eu, us")
    page.until("#notice.good", "Approved for eu, us. Committed as revision 1 of stage eu. "
                               "The promotion to us still waits for ci (e2e failed).")


def test_the_check_of_the_history_can_be_overridden(site):
    team = Team(site, gates=[], override=OVERRIDE)
    for tag in ("1.0.0", "2.0.0"):
        team.build("api", tag)
    site.until_committed(id_of(team.request({"api": "2.0.0"}, ["stable"])))
    older = id_of(team.request({"api": "1.0.0"}, ["stable"]))
    you = team.get(older, "alice")["you"]
    assert "override" in you["may"] and you["overridable"] == ["history"]
    assert "overridable" not in team.get(older, "carol")["you"]
    for user in ("alice", "bob"):
        site.do("POST", f"/promotions/{older}/overrides", {"gates": you["overridable"], "reason": "x"}, user=user)
    site.until_committed(older)


@pytest.mark.parametrize("changes", [{"changes": {"users": ["alice"], "min": 1}}, {}])
def test_an_exception_is_offered_to_those_who_can_create_it(site, changes):
    team = Team(site, changes, gates=[{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}])
    owner = f"*/{team.name}/**"
    lead, stranger = team.reader(("admin,pull", owner)), team.reader(("admin", "*/other/**"), ("pull", "**"))
    digest = team.build("api", "2.1.0")
    promotion = id_of(team.request({"api": "2.1.0"}))
    assert "except" not in team.get(promotion)["you"]["may"], "no exception replaces a missing scan"
    site.scan("api", digest, [CRITICAL], team.name)
    caisson.wait_until(lambda: "except" in team.get(promotion)["you"]["may"], 20, "the offer to the administrator")

    for user, is_offered in ((lead, bool(changes)), (stranger, False)):
        assert ("except" in team.get(promotion, user)["you"]["may"]) == is_offered
        site.do("PUT", f"/exceptions/{user}", {
            "vulnerability": CRITICAL[0], "repositories": f"prod/{team.name}/api", "reason": "not reachable",
            "until": "2100-01-01T00:00:00Z"}, *((200, 201, 202) if is_offered else (403,)), user=user)


@pytest.mark.slow
def test_the_reason_of_a_rejected_set_is_shown(site, open_browser):
    team = Team(site)
    promotion = team.failed_set()
    site.approve(promotion, "alice", "reject", "not before the audit")

    def rejections(user=None):
        rows = site.do("GET", f"/board?pipeline={team.name}", user=user)["images"]
        return {row["name"]: row["cells"][0]["situation"]["actions"][0].get("rejection") for row in rows}

    assert [(one["id"], one["by"], one["reason"]) for one in rejections().values()] == [
        (promotion, "alice", "not before the audit")] * 3
    reader = team.reader(("pull", f"*/{team.name}/web"))
    assert "audit" not in rejections(reader)["web"]["reason"], "it may be about a hidden service"

    page = page_as(site, open_browser, "ci")
    page.go(f"#/board/{team.name}?tab=promotions", "tbody tr", "by alice: not before the audit")
    page.go(f"#/board/{team.name}", ".board", "2.1.0 was rejected by alice: not before the audit")
    team.build("api", "2.1.1")
    assert rejections()["api"] is None
