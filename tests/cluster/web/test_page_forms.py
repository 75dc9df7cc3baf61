"""The forms of the web page: the submitted change happens, or the form shows the reason for the refusal and keeps
its content."""
import pytest

import caisson
from releases import login, new_waiting, page_as

pytestmark = pytest.mark.long
TOO_LONG = "€" * 400  # Fewer characters than the fields accept, but more bytes than the registry does.


class Form:
    """One form of the present view, or with opener, that of the dialog which a button with this text opens."""

    def __init__(self, page, name="question", opener=None):
        self.page, self.name, self.css = page, name, f"form[name={name}]"
        if opener:
            page.until_gone("dialog")
            page.press("main button", opener)
        page.until(self.css)

    def typed(self):
        return self.page.script("return Object.fromEntries(new FormData(document.forms[arguments[0]]))", self.name)

    def send(self, button, **fields):
        for name, text in fields.items():
            self.page.fill(name, text, self.css)
        self.page.press(f"{self.css} button", button)

    def refuse(self, why, button, **fields):
        self.send(button, **fields)
        self.page.until(f"{self.css} .refusal", why)
        assert fields.items() <= self.typed().items(), self.typed()
        assert not self.page.text("#notice")

    def take(self, button, **fields):
        """Submits the form, whose dialog must then close."""
        self.send(button, **fields)
        self.page.until("#notice.good")
        self.page.until_gone("dialog")


def secret(page, name):
    """Returns the key that is shown once."""
    page.until(".secret", name)
    key = page.text(".secret code")
    page.press(".secret button", "I have saved it")
    page.until_gone(".secret")
    return key


# --- people ---------------------------------------------------------------------------------------------------------

def test_a_user(shop, open_browser):
    page = page_as(shop, open_browser, "admin")
    page.go("#/people", "th", "alice")
    form = Form(page, opener="Add a user")
    page.press(f"{form.css} option", "pull and push")
    form.refuse("alice already exists", "Add the user", name="alice", password=login("grace")[1], repositories="dev/**")
    form.send("Add the user", name="team/grace")
    assert page.script("return document.forms.question.elements.name.validity.patternMismatch")
    form.take("Add the user", name="grace")
    page.until("th", "grace")
    (grant,) = shop.do("GET", "/users/grace")["bindings"]
    assert grant["repositories"] == "dev/**" and "push" in grant["actions"], grant
    assert shop.do("GET", "/session", user="grace")["name"] == "grace"
    assert shop.do("GET", "/session", user="alice")["name"] == "alice", "her password is another one"


def test_a_group(shop, open_browser):
    page = page_as(shop, open_browser, "admin")
    page.go("#/people", "th", "alice")
    form = Form(page, opener="Add a group")
    form.refuse("pattern such as dev/**", "Add the group", name="testers", members="dave, erin", repositories="Test!")
    form.take("Add the group", repositories="test/**")
    page.until("td", "dave, erin")
    group = shop.do("GET", "/groups/testers")
    assert group["members"] == ["dave", "erin"]
    assert group["bindings"] == [{"repositories": "test/**", "actions": ["pull"]}]


def test_a_robot(shop, open_browser):
    page = page_as(shop, open_browser, "admin")
    page.go("#/people", "th", "alice")
    form = Form(page, opener="Add a robot")
    form.refuse("specify an existing user", "Add the robot", name="builder", person="nobody", repositories="dev/**")
    form.take("Add the robot", person="alice")
    key = secret(page, "builder")
    page.until("th", "builder")
    assert page.texts("tbody th").count("builder") == 1  # Not among the users too.
    assert shop.do("GET", "/robots/builder")["person"] == "alice"
    pull = "/v2/dev/shop/web/tags/list"
    assert shop.cluster.call(2, pull, auth=("builder", key)).status == 200
    assert shop.cluster.call(2, pull, auth=("builder", key + "x")).status == 401


def test_the_members_of_a_group(shop, open_browser):
    shop.do("PUT", "/groups/guests", {"members": ["dave"], "bindings": [{"repositories": "a/**", "actions": ["pull"]}]})
    page = page_as(shop, open_browser, "admin")
    page.go("#/person/group:guests", "th", "dave")
    form = Form(page, opener="Add members")
    form.refuse("nobody to the group: no such user", "Add to the group", members="erin, nobody")
    form.take("Add to the group", members="erin, carol")
    page.until("th", "erin")
    assert shop.do("GET", "/groups/guests")["members"] == ["carol", "dave", "erin"]
    page.press("td button", "Remove")  # The first of them.
    page.until("dialog", "carol loses the permissions")
    page.press("dialog button", "Remove")
    page.until_gone("th", "carol")
    group = shop.do("GET", "/groups/guests")
    assert group["members"] == ["dave", "erin"]
    assert group["bindings"] == [{"repositories": "a/**", "actions": ["pull"]}]


def test_a_new_key_of_a_robot(shop, open_browser):
    keys = [shop.do("PUT", "/robots/deployer", {"person": "alice"})["key"]]
    page = page_as(shop, open_browser, "admin")
    page.go("#/people", "th", "deployer")
    page.press("th a", "deployer")
    form = Form(page, opener="Renew the key")

    def renewed():
        form.take("Create a new key")
        keys.append(secret(page, "deployer"))
        page.until("th", keys[-1][:12])
        return [shop.cluster.call(2, "/api/v1/session", auth=("deployer", key)).status for key in keys]

    assert renewed() == [200, 200]
    form = Form(page, opener="Renew the key")
    page.press(f"{form.css} option", "now")
    assert renewed() == [401, 401, 200]
    for _ in range(7):
        newest = shop.do("POST", "/robots/deployer/keys")["key"]
    page.until("th", newest[:12])
    Form(page, opener="Renew the key").refuse("has 8 valid keys", "Create a new key")


def test_a_key(shop, open_browser):
    page = page_as(shop, open_browser, "erin")
    page.go("#/account", "h1", "erin")
    form = Form(page, opener="Create a key")
    form.refuse("describe where the key is used", "Create the key", name="my laptop")
    form.take("Create the key", name="laptop")
    key = secret(page, "erin")
    (kept,) = shop.do("GET", "/access/keys", user="erin")["keys"]
    assert "laptop" in kept["name"] and kept["valid"]
    path = "/api/v1/session"
    page.until("tbody tr", "erin@laptop")
    Form(page, opener="Create a key").send("Create the key", name="laptop")
    page.until("dialog", "already have a key")
    assert shop.cluster.call(3, path, auth=("erin", key)).json()["name"] == "erin"
    page.press("dialog button", "Replace the key")
    old, key = key, secret(page, "erin")
    assert [shop.cluster.call(3, path, auth=("erin", one)).status for one in (old, key)] == [401, 200]
    page.press("td button", "Revoke")
    page.press("dialog button", "Revoke")
    caisson.wait_until(lambda: shop.cluster.call(3, path, auth=("erin", key)).status == 401, 10, "the key has ended")


def test_a_person(shop, open_browser):
    shop.do("PUT", "/users/heidi", {"password": login("heidi")[1], "bindings": []}, 201)
    page = page_as(shop, open_browser, "admin")
    page.go("#/person/heidi", "h1", "heidi")
    grant = Form(page, opener="Add a grant")
    grant.refuse("pattern such as dev/**", "Grant", repositories="dev shop")
    grant.take("Grant", repositories="dev/shop/*")
    page.until("td", "dev/shop/*")
    deny = Form(page, opener="Add a deny rule")
    deny.refuse("did you mean dev/shop/web?", "Deny", repositories="Dev/shop/web")
    deny.take("Deny", repositories="dev/shop/web")
    page.until("td", "dev/shop/web")
    for image, status in (("api", 200), ("web", 403)):
        answer = shop.cluster.call(2, f"/v2/dev/shop/{image}/tags/list", auth=login("heidi"))
        assert answer.status == status, (image, answer)
    page.press("td button", "Revoke")
    page.press("dialog button", "Revoke")
    page.until("main p", "No grants yet")
    password = Form(page, opener="Change the password")
    password.take("Set the password", password="another password")
    assert shop.cluster.call(3, "/api/v1/session", auth=("heidi", "another password")).status == 200
    page.go("#/person/heidi", "h1", "heidi")  # The view shows no sign that it has the new password's revision.
    page.press("button", "Remove heidi")
    page.press("dialog button", "Remove heidi")
    page.until("h1", "Users")
    shop.do("GET", "/users/heidi", None, 404)


# --- releases -------------------------------------------------------------------------------------------------------

def test_an_override(shop, open_browser):
    waiting = new_waiting(shop, "2.0.1")
    page = page_as(shop, open_browser, "bob")
    page.go(f"#/promotion/{waiting}", "section", "Your decision")
    form = Form(page, opener="Override gates")
    form.refuse("Select the gates", "Override", reason="incident 7")
    page.press(f"{form.css} label", "4eyes")
    form.refuse("at most", "Override", reason=TOO_LONG)
    assert form.typed()["gate"] == "4eyes"
    assert not shop.do("GET", f"/promotions/{waiting}")["overrides"]
    form.send("Override", reason="incident 7")
    page.until("main p", "bob overrode 4eyes: incident 7")
    (override,) = shop.do("GET", f"/promotions/{waiting}")["overrides"]
    assert (override["actor"], override["gates"], override["reason"]) == ("bob", "4eyes", "incident 7")


def test_a_rejection(shop, open_browser):
    waiting = new_waiting(shop, "2.0.2")
    page = page_as(shop, open_browser, "carol")
    page.go(f"#/promotion/{waiting}", "button", "Reject")
    form = Form(page, opener="Reject")
    form.refuse("at most", "Reject", comment=TOO_LONG)
    assert shop.do("GET", f"/promotions/{waiting}")["state"] == "awaiting_approval"
    form.take("Reject", comment="not before Monday")
    page.until(".lead", "Rejected")
    found = shop.do("GET", f"/promotions/{waiting}")
    assert found["state"] == "rejected"
    assert ("carol", "reject", "not before Monday") in [
        (one["actor"], one["decision"], one["comment"]) for one in found["approvals"]]


def test_a_cancellation(shop, open_browser):
    waiting = new_waiting(shop, "2.0.3")
    page = page_as(shop, open_browser, "ci")
    page.go(f"#/promotion/{waiting}")
    Form(page, opener="Cancel this promotion").take("Cancel the promotion")
    page.until(".lead", "Cancelled")


def released_to_live(shop, name, seeds):
    """Makes a pipeline without gates, and promotes each version of seeds with the channel stable. Versions with the
    same seed are one image."""
    shop.do("PUT", f"/pipelines/{name}", {"stages": [{"name": "dev", "repos": f"{name}-dev/*"},
                                                     {"name": "live", "repos": f"{name}/*"}]})
    for tag, seed in seeds.items():
        digest = shop.cluster.push_image(1, f"{name}-dev/ledger", tag, name + seed)
        shop.do("POST", "/promotions", {"pipeline": name, "to": "live", "wait": 20, "items": [
            {"digest": digest, "tags": [tag, "stable"], "repo": f"{name}-dev/ledger"}]}, 200)


def roll_back_ledger(page, name, move):
    page.until(".moves", move)
    Form(page, "rollback").send("Roll back", reason="alarm")
    page.until("h1", "Rollback of")
    page.until(".lead", "Done")
    page.go(f"#/stage/{name}/live", ".now", f"{move.split()[-1]} stable")


def test_a_second_rollback_does_not_offer_the_bad_release(shop, open_browser):
    released_to_live(shop, "twice", {"1.0.0": "a", "2.0.0": "b", "2.1.0": "c"})
    page, address = page_as(shop, open_browser, "admin"), "#/rollback/twice/live?repository=twice/ledger"
    page.go(address, "main p", "Choose a release or a revision")
    page.press("main p a", "stage live")
    for bad, good in (("2.1.0", "2.0.0"), ("2.0.0", "1.0.0")):
        page.press(f"a.ask[href$='release={bad}']")
        page.until("h1", f"Roll back twice/ledger {bad}")
        roll_back_ledger(page, "twice", f"{bad} → {good}")
    assert shop.cluster.call(1, "/v2/twice/ledger/tags/list").json()["tags"] == ["1.0.0", "stable"]
    for release, why in (("2.1.0", "is withdrawn already"), ("1.0.0", "has no earlier release"),
                         ("3.0.0", "is not in this stage"), ("stable", "can name several images")):
        page.go(f"{address}&release={release}", "main p", f"{release} {why}")
        assert not page.texts("main form") and not page.texts("main p.bad")
    page.go("#/rollback/twice/live/2", "main p", "This undoes a rollback of twice/ledger")
    roll_back_ledger(page, "twice", "1.0.0 → 2.0.0")


def test_a_rollback_says_that_the_image_is_still_served(shop, open_browser):
    released_to_live(shop, "again", {"1.0.0": "good", "1.1.0": "bad", "1.2.0": "bad"})
    page = page_as(shop, open_browser, "admin")
    address = "#/rollback/again/live?repository=again/ledger&release=1.1.0"
    page.go(address, "p.wait", "Its image is not withdrawn")
    Form(page, "rollback").send("Roll back", reason="alarm")
    page.until(".lead", "Done")
    page.go(address, "p.bad", "stable still serves its image, as the release 1.2.0")
    page.press("p.bad a", "Roll back 1.2.0")
    roll_back_ledger(page, "again", "→ 1.0.0")
    page.go(address, "main p", "1.1.0 is withdrawn already")
    assert not page.texts("main p.bad")


def test_a_rollback(shop, open_browser):
    before, _ = (shop.bring("mail", tag, tags=["stable"]) for tag in ("1.0.0", "1.1.0"))
    page = page_as(shop, open_browser, "alice")
    page.go("#/stage/shop/prod", "tbody tr", "Roll back to this")
    page.press("a.ask", "Roll back to this")  # The newest revision but one.
    page.until("h1", "Roll back prod to revision")
    form = Form(page, "rollback")
    form.refuse("longer than", "Roll back prod", reason=TOO_LONG)
    form.send("Roll back prod", reason="incident 1042")
    page.until("h1", "Rollback of prod to mail 1.0.0")  # As it was called before prod.
    rollback = shop.do("GET", "/promotions?order=newest&n=1")["promotions"][0]
    assert (rollback["kind"], rollback["reason"]) == ("rollback", "incident 1042")
    for user in ("bob", "carol"):
        shop.approve(rollback["id"], user)
    shop.until_committed(rollback["id"])
    answer = shop.cluster.call(3, "/v2/prod/shop/mail/manifests/stable", headers={"Accept": caisson.INDEX})
    assert answer.headers["Docker-Content-Digest"] == before
    page.go("#/image/prod/shop/mail:stable", "section", "Current and past tags")
    assert "Runs in" not in page.text("main")  # It is only kept for rollbacks.
    platform = answer.json()["manifests"][0]["digest"]  # As CRI-O may report it.
    lease = {"repository": "prod/shop/mail", "digest": platform, "holder": "cluster/eu", "for": "1h"}
    caisson.expect(shop.cluster.call(1, "/api/v1/leases", "PUT", lease), 200)
    page.until("main", "cluster/eu")
