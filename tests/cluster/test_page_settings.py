"""Settings on the web page, in a real browser, and what the API gives to its forms."""
import contextlib

import pytest

import caisson
import command
from caisson import expect

CONFIG = "/api/v1/config"


@pytest.fixture(scope="module")
def node(binary):
    """Of its own, since any other change of a setting makes a reviewed change void."""
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n"
                                                           "webhook_networks: [127.0.0.1]\n")) as cluster:
        yield cluster


def documents(node, kind):
    return {one["name"]: one for one in node.call(1, f"{CONFIG}?kind={kind}").json()["documents"]}


def review(page, **fields):
    for name, text in fields.items():
        page.fill(name.replace("__", "."), text)
    page.press("main button", "Review changes")


def confirm(page, verb):
    page.press("dialog button", verb)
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


@pytest.mark.long
def test_every_kind_is_created_changed_and_deleted(node, open_browser):
    nowhere = f"http://127.0.0.1:{node.base_port + 1}"
    expect(node.call(1, "/api/v1/robots/eye", "PUT", {"person": node.admin[0]}), 201)
    kinds = [("remote", "hub", {"upstream": nowhere, "keep__bytes": "1GiB"}, ("fresh", "5m", "5m")),
             ("mirror", "base", {"remote": "hub", "repositories": "a, b"}, ("budget", "7", 7)),
             ("virtual", "all", {"members": "team hub", "claims": '{"team": ["a/**"]}'}, ("push", "team", "team")),
             ("quota", "team/**", {"max_bytes": "2GiB"}, ("max_tags", "9", 9)),
             ("cache", "build/**", {"max_bytes": "1GiB"}, ("max_bytes", "3GiB", "3GiB")),
             ("webhook", "chat", {"url": f"{nowhere}/s3cret"}, ("events", "promotion.*", ["promotion.*"])),
             ("scanner", "eye", {}, None)]
    page = open_browser(node.url(1)).log_in(node.admin)
    for kind, name, fields, change in kinds:
        page.go(f"#/settings?tab={kind}", "main button", f"New {kind}").click()
        review(page, name=name, **fields)
        confirm(page, "Create")
        page.press("tbody a", name)
        page.until("pre", f"kind: {kind}")
        assert "s3cret" not in page.driver.page_source
        before = documents(node, kind)[name]
        if change:
            review(page, **{change[0]: change[1]})
            page.until("dialog td", change[1])
            assert len(page.texts("dialog tbody tr")) == 1, page.text("dialog")
            confirm(page, "Save")
            assert documents(node, kind)[name] == {**before, change[0]: change[2]}
    for kind, name, _, _ in reversed(kinds):
        others = set(documents(node, kind)) - {name}
        page.go(f"#/setting/{kind}/{name}", "h1", name)
        page.press("main button", "Delete")
        confirm(page, "Delete")
        assert set(documents(node, kind)) == others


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
    refused("There is already a retention rule old")
    page.go("#/setting/retention/old", "pre", "newest: 5")
    review(page, keep__newest="many")
    refused("newest")
    review(page, keep__newest="1")
    page.until("dialog p", "Retention then removes 2 tags")
    somebody_keeps(6)
    page.press("dialog button", "Save")
    refused("changed settings meanwhile")
    review(page)
    refused("changed it since you opened it")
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
