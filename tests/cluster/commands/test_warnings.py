"""Every way of making a change gives the same warnings: options, files, dry runs, `config lint` and the web UI."""
import contextlib
import dataclasses
import json
import re
import shlex

import pytest

import caisson
import command
from caisson import expect


def pipeline(*gates, write="promotion-only"):
    return {"kind": "pipeline", "name": "shop", "stages": [
        {"name": "dev", "repositories": "dev/shop/*", "write": "open"},
        {"name": "prod", "repositories": "prod/shop/*", "from": "dev", "write": write, "gates": list(gates)}]}


def approvals(**rule):
    return {"id": "people", "type": "approvals", "rules": [rule]}


@dataclasses.dataclass
class Case:
    warning: str
    before: dict
    after: dict  # The members of `before` that change.
    options: str = ""  # The same change as a command; empty: only a file can make it.
    form: dict = dataclasses.field(default_factory=dict)  # The same change in the web UI, if that has a form for it.
    is_linted: bool = False  # The warning needs no cluster.


LEADS = {"kind": "group", "name": "leads", "members": ["ann", "bob"], "grants": ["approve:prod/**"]}
KEY = "-----BEGIN PUBLIC KEY-----\n" \
      "MCowBQYDK2VwAyEAVWsVBvySNIX9Ex9hPvngAhRx5qt2XJ6BmQ+IQIlrXfA=\n-----END PUBLIC KEY-----\n"
GOOD = pipeline(approvals(users=["group:leads"], min=2))
CASES = {
    "months": Case(
        "within: 6m means 6 minutes; for 6 months, write 180d",
        {"kind": "retention", "name": "builds", "repositories": ["builds/**"], "keep": {"within": "30d"}},
        {"keep": {"within": "6m"}}, "retention update builds --keep-within 6m", {"keep.within": "6m"}, is_linted=True),
    "months of untagged images": Case(
        "untagged: 12m means 12 minutes; for 12 months, write 360d",
        {"kind": "gc", "name": "old/**", "untagged": "30d"}, {"untagged": "12m"},
        "gc update --untagged 12m --repositories old/**", is_linted=True),
    "a shorter lifetime": Case(
        "in old/**, untagged manifests older than 2d will be deleted",
        {"kind": "gc", "name": "old/**", "untagged": "30d"}, {"untagged": "2d"},
        "gc update --untagged 2d --repositories old/**"),
    "fewer copies": Case(
        "content will be stored on 1 node instead of 3: the other copies will be deleted, and the loss of one disk",
        {"kind": "replication", "name": "scratch/**", "copies": 3, "write_quorum": 1}, {"copies": 1},
        "replication update scratch/** --copies 1"),
    "a quota that is used up": Case(
        "pushes will be rejected", {"kind": "quota", "name": "team/**", "max_bytes": "1GiB"}, {"max_bytes": "1MiB"},
        "quota update team/** --bytes 1MiB", {"max_bytes": "1MiB"}),
    "a cache that shrinks": Case(
        "the least recently used images will be deleted until 1.0 MiB remain",
        {"kind": "cache", "name": "cache/**", "max_bytes": "1GiB"}, {"max_bytes": "1MiB"},
        "cache update cache/** --bytes 1MiB", {"max_bytes": "1MiB"}),
    "a deny rule that goes": Case(
        "this removes the deny rule pull:prod/** of bot, and so may give access",
        {"kind": "robot", "name": "bot", "person": "ann", "deny": ["pull:prod/**"]}, {"deny": []},
        "access revoke bot pull:prod/** --deny"),
    "an upstream that is not allowed": Case(
        "pulls from http://127.0.0.1:9 will fail: its address is not public",
        {"kind": "remote", "name": "near", "upstream": "https://registry.invalid"}, {"upstream": "http://127.0.0.1:9"},
        "remote update near --upstream http://127.0.0.1:9"),
    "a receiver that is not allowed": Case(
        "webhook hook cannot send to 127.0.0.1: its address is not public: an administrator can allow it",
        {"kind": "webhook", "name": "hook", "url": "https://receiver.invalid", "paused": True},
        {"url": "http://127.0.0.1:9"}, "webhook update hook --url http://127.0.0.1:9"),
    "months of a remote": Case(
        "unused: 6m means 6 minutes", {"kind": "remote", "name": "far", "upstream": "https://far.invalid",
                                       "keep": {"unused": "30d"}}, {"keep": {"unused": "6m"}},
        "remote update far --keep-unused 6m", is_linted=True),
    "a database with a host": Case(
        "database: it is read from this registry, not from the host ghcr.io",
        {"kind": "scanner", "name": "eye", "tool": "trivy", "repositories": ["dev/**"], "database": "db/trivy:2",
         "key": KEY},
        {"database": "ghcr.io/trivy:2"}, "scanner update eye --database ghcr.io/trivy:2", is_linted=True),
    "too few approvers": Case(
        "the gate people of stage prod can no longer pass", LEADS, {"members": ["ann"]},
        "group update leads --remove-member bob"),
    "a gate that nobody can pass": Case("cannot pass", GOOD, pipeline(approvals(users=["group:leads"], min=3))),
    "a mistyped group": Case("'group:laeds', but there is no such group", GOOD,
                             pipeline(approvals(users=["group:laeds"]))),
    "an expired key": Case(
        "no evidence can satisfy it: all its signers are revoked or expired", GOOD,
        pipeline({"id": "signed", "type": "signature"}) | {"keys": {"ci": {"pem": KEY, "not_after": "2020-01-01"}}},
        is_linted=True),
    "no approval": Case("stage prod is the final stage, but requires no approval", GOOD, pipeline(), is_linted=True),
}


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        for name in ("ann", "bob"):
            expect(cluster.call(1, f"/api/v1/users/{name}", "PUT", {"password": f"the password of {name}"}), 201)
        apply(cluster, LEADS, GOOD)
        yield cluster


def run(node, *arguments):
    return command.run(node, *arguments, node=1)


def file_of(node, *documents):
    path = node.dir / "settings.yaml"
    path.write_text("\n---\n".join(map(json.dumps, documents)))
    return path


def apply(node, *documents):
    return run(node, "apply", "-f", file_of(node, *documents), "--yes")


def prepare(node, case):
    assert count(case.warning, apply(node, case.before)) == 0
    if "max_bytes" in case.before:
        node.push_image(1, case.before["name"].replace("**", "app"), "1", "x" * 2**21)


def count(warning, text):
    return re.sub(r"\s+", " ", text).lower().count(warning.lower())


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_options_files_and_dry_runs_warn_alike(node, case):
    after = {**case.before, **case.after}
    ways = [["apply", "-f", node.dir / "settings.yaml"], *([shlex.split(case.options)] if case.options else [])]
    for way in ways:
        for how in (["--dry-run"], ["--dry-run", "--quiet"], ["--yes"]):
            prepare(node, case)
            file_of(node, after)
            printed = run(node, *way, *how)
            assert count(case.warning, printed) == 1, (way, how, printed)
    assert count(case.warning, run(node, "config", "lint", "-f", file_of(node, after))) == case.is_linted
    apply(node, case.before)


def test_side_effects_warn_too(node, tmp_path):
    run(node, "robot", "create", "turner", "--person", "ann")
    for line in ("robot rotate turner --for 6m", "retention create z --repositories z/** --keep-within 6m",
                 f"scanner create lens --tool trivy --database db/trivy:2 --worker-file {tmp_path}/worker "
                 "--person ann --for 6m"):
        for how in (["--dry-run"], []):
            assert count("6m means 6 minutes", run(node, *line.split(), *how)) == 1, (line, how)


def test_a_change_names_the_promotions_that_it_blocks(node):
    node.push_image(1, "dev/shop/web", "nightly", "one")
    command.run(node, "promote", "dev/shop/web:nightly", "--to", "prod", node=1, code=3)
    path = file_of(node, pipeline({"id": "semver", "type": "version"}))
    for how in ("--dry-run", "--yes"):
        assert count("is awaiting_approval, and would be blocked", run(node, "apply", "-f", path, how)) == 1
    apply(node, GOOD)


@pytest.mark.long
def test_the_web_ui_warns_alike(node, open_browser):
    page = open_browser(node.url(1)).log_in(node.admin)
    for case in (case for case in CASES.values() if case.form):
        prepare(node, case)
        page.go(f"#/setting/{case.before['kind']}/{case.before['name']}", "pre", f"kind: {case.before['kind']}")
        page.script("for (const [name, text] of arguments[0]) { document.forms.setting.elements[name].value = text; }"
                    "document.forms.setting.requestSubmit();", list(case.form.items()))
        page.until("dialog td")
        assert count(case.warning, page.text("dialog")) == 1, page.text("dialog")
        page.press("dialog button", "Cancel")
    page.go("#/person/bob", "main button", "Add a deny rule").click()
    page.until("dialog form")
    page.script("const {denied, repositories} = document.forms.question.elements; denied.value = 'approve';"
                "repositories.value = 'prod/**'; document.forms.question.requestSubmit();")
    page.until("dialog p", CASES["too few approvers"].warning)
    page.press("dialog button", "Cancel")
    page.go("#/person/group:leads", "main button", "Remove leads").click()
    page.until("dialog p", CASES["too few approvers"].warning)


def test_push_revokes_its_parts(node):
    run(node, "access", "grant", "ann", "pull,add,attach:parts/**")
    run(node, "access", "revoke", "ann", "push:parts/**", "--yes")
    bindings = node.call(1, "/api/v1/users/ann").json()["bindings"]
    assert [one["actions"] for one in bindings if one["repositories"] == "parts/**"] == [["pull"]]
