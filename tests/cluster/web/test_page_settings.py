"""Settings on the web page, in a real browser, and what the API gives to its forms."""
import contextlib
import re

import pytest

import caisson
import command
from caisson import expect

CONFIG = "/api/v1/config"


@pytest.fixture(scope="module")
def node(binary):
    """Of its own, since the tests compare whole lists of settings."""
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n"
                                                           "webhook_networks: [127.0.0.1]\n")) as cluster:
        yield cluster


def documents(node, kind):
    return {one["name"]: one for one in node.call(1, f"{CONFIG}?kind={kind}").json()["documents"]}


def review(page, **fields):
    """Sets all fields in one call, since typing takes the browser much longer."""
    page.until("form[name=setting]")
    page.script("const form = document.forms.setting;"
                "for (const [name, text] of arguments[0]) { form.elements[name.replace('__', '.')].value = text; }"
                "form.requestSubmit();", list(fields.items()))


def confirm(page, verb):
    page.script("arguments[0].click()", page.until("dialog button", verb))
    page.until("h1", "Settings")


def test_a_kind_comes_with_its_form_and_the_yaml_of_an_export(node):
    expect(node.call(1, "/api/v1/quotas", "PUT", {"repositories": "api/**", "max_bytes": 2**30, "max_tags": 5}), 200)
    answer = node.call(1, f"{CONFIG}?kind=quota").json()
    assert "---\n".join(answer["yaml"]) == command.run(node, "config", "export", "--kind", "quota", node=1)
    assert list(answer["settings"]) == [answer["form"]["list"]]
    assert [(one["name"], one["api"], one["type"]) for one in answer["form"]["fields"]][:2] == [
        ("name", "repositories", "text"), ("max_bytes", "max_bytes", "size")]
    wanted = {"settings": {"quotas": [{"repositories": "api/**", "max_bytes": "1024MiB", "max_tags": 6}]}}
    (change,) = node.call(1, f"{CONFIG}?as=documents", "POST", wanted).json()["changes"]
    assert (change["before"], change["after"]) == ({"max_tags": 5}, {"max_tags": 6})
    for kind in ("pipeline", "gc", "nothing"):
        expect(node.call(1, f"{CONFIG}?kind={kind}"), 400)


def test_the_form_of_a_remote_offers_every_preset(node):
    fields = node.call(1, f"{CONFIG}?kind=remote").json()["form"]["fields"]
    (field,) = [one for one in fields if one["name"] == "preset"]
    message = node.call(1, "/api/v1/remotes/odd", "PUT", {"preset": "odd"}).json()["errors"][0]["message"]
    assert re.search(r"docker-hub(, [\w-]+)+", message)[0].split(", ") == field["words"].split()


@pytest.mark.long
def test_every_kind_is_created_and_a_change_leaves_the_rest(node, open_browser):
    itself = f"http://127.0.0.1:{node.base_port + 1}"
    expect(node.call(1, "/api/v1/robots/eye", "PUT", {"person": node.admin[0]}), 201)
    expect(node.call(1, "/api/v1/quotas", "PUT", {"repositories": "other/**", "max_tags": 5}), 200)
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/settings", "main button", "New remote").click()
    page.until("select[name=preset] option", "docker-hub")
    assert len(page.texts("form > .fields > div")) == 4, "the other fields are folded away"
    for kind, name, fields in [("remote", "hub", {"upstream": itself, "keep__bytes": "1GiB"}),
                               ("mirror", "base", {"remote": "hub", "repositories": "a, b", "budget": "7"}),
                               ("virtual", "all", {"members": "team hub", "claims": '{"team": ["a/**"]}'}),
                               ("quota", "team/**", {"max_bytes": "2GiB"}),
                               ("cache", "build/**", {"max_bytes": "1GiB"}),
                               ("scanner", "eye", {}),
                               ("webhook", "chat", {"url": f"{itself}/s3cret", "events": "promotion.*"})]:
        page.script("location.hash = arguments[0]", f"#/setting/{kind}")
        page.until("h1", f"New {kind}")
        review(page, name=name, **fields)
        confirm(page, "Create")
        page.until("tbody a", name)
    assert documents(node, "mirror")["base"]["repositories"] == ["a", "b"]

    for kind, name, key, text in (("webhook", "chat", "format", "slack"), ("remote", "hub", "fresh", "5m")):
        before = documents(node, kind)[name]
        page.go(f"#/setting/{kind}/{name}", "pre", f"kind: {kind}")
        assert "s3cret" not in page.driver.page_source
        review(page, **{key: text})
        page.until("dialog td", text)
        assert len(page.texts("dialog tbody tr")) == 1, page.text("dialog")
        confirm(page, "Save")
        assert documents(node, kind)[name] == {**before, key: text}

    others = set(documents(node, "quota")) - {"team/**"}
    page.go("#/setting/quota/team/**", "main button", "Delete").click()
    confirm(page, "Delete")
    assert set(documents(node, "quota")) == others


@pytest.mark.long
def test_a_rule_shows_what_it_removes_and_overwrites_nobody(node, open_browser):
    def somebody_keeps(newest):
        rule = {"repositories": ["old/**"], "keep": {"newest": newest}}
        expect(node.call(1, "/api/v1/retention/old", "PUT", rule), 200)

    def refused(text):
        page.until("dialog .refusal", text)
        page.press("dialog button", "Cancel")

    for tag in "123":
        node.push_image(1, "old/app", tag, tag)
    somebody_keeps(5)
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/setting/retention", "h1", "New retention rule")
    review(page, name="old", repositories="other/**", keep__newest="1")
    refused("The retention rule old already exists")
    page.go("#/setting/retention/old", "pre", "newest: 5")
    review(page, keep__newest="many")
    refused("newest")
    review(page, keep__newest="1")
    page.until("dialog p", "Retention then removes 2 tags")
    somebody_keeps(6)
    page.press("dialog button", "Save")
    refused("changed the retention rule old since you opened it")
    review(page)
    refused("changed the retention rule old since you opened it")
    assert documents(node, "retention")["old"]["keep"] == {"newest": 6}
    page.go("#/settings?tab=retention", "td", "the newest 6")
    page.press("summary", "would remove now")
    page.until("details p", "This removes 0 tags")
    page.press("summary", "as YAML")
    page.until("pre", "newest: 6")

    page.go("#/settings?tab=backup", ".empty", "No backup")
    expect(node.call(1, "/api/v1/backups/b", "PUT", {"for": "1m"}), 204)
    expect(node.call(1, "/api/v1/backups/b?complete=true", "DELETE"), 204)
    page.go("#/settings?tab=backup", ".lead", "The last complete backup")


@pytest.mark.long
def test_the_last_setting_of_an_owner_can_be_deleted(node, open_browser):
    for team in ("shop", "pay"):
        rule = {"owner": f"*/{team}/**", "repositories": [f"dev/{team}/**"], "keep": {"newest": 5}}
        expect(node.call(1, f"/api/v1/retention/{team}", "PUT", rule), 200)
    others = set(documents(node, "retention")) - {"shop"}
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/setting/retention/shop", "main button", "Delete").click()
    confirm(page, "Delete")
    assert set(documents(node, "retention")) == others
