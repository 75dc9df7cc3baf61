"""Exceptions: what they admit, who votes on them, who sees them, and their events."""
import contextlib
import datetime
import json
import re

import pytest
import yaml

import caisson
import command
import scanning
from accounts import grant, new_user
from caisson import expect, wait_until
from pipelines import PROMOTIONS, new_approver, new_name, put_pipeline
from scan_worker import RESULT, URIS, Finding, ScanWorker, report
from signer import Attacher, Signer
from terminal import Terminal

API = "/api/v1/exceptions"
CVE, OTHER = "CVE-2026-1111", "CVE-2026-2222"
SCAN = {"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}
LATER = ("--until", "2099-01-31", "--reason", "not reachable")


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        wait_until(lambda: cluster.status(1)["level"] >= 8, 60, "feature level 8")
        yield cluster


@pytest.fixture
def cli(node):
    yield lambda *arguments, **more: command.run(node, *arguments, node=1, **more)
    for name in listed(node):
        expect(node.call(1, f"{API}/{name}", "DELETE"), 204)


def listed(node, auth=True):
    return {one["name"]: one for one in node.call(1, API, auth=auth).json()["exceptions"]}


def in_seconds(seconds):
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)).isoformat()


def put(node, name, repositories, auth=True, **more):
    return node.call(1, f"{API}/{name}", "PUT", {"vulnerability": CVE, "repositories": repositories,
                                                 "until": "2099-01-31", "reason": "not reachable", **more}, auth=auth)


def pipeline(name, *gates, **more):
    return {"pipeline": name, **more, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "dev", "gates": list(gates)}]}


@pytest.mark.parametrize("source", ["scanner", "attached"])
def test_an_exception_admits_only_what_it_names(node, cli, tmp_path, source):
    name, signer = new_name(), Signer(tmp_path)
    ann = new_approver(node, "ann" + name, f"*/{name}/*")
    target, findings = f"prod/{name}/web", [Finding(CVE), Finding(CVE, package="curl"), Finding(OTHER)]

    def ask(service, **more):
        return node.call(1, PROMOTIONS, "POST", {"pipeline": name, "to": "prod", "wait": 0, **more,
                                                 "items": [{"repo": f"dev/{name}/{service}", "tag": "1"}]}).json()

    def gate(promotion):
        def decided():
            gates = node.call(1, f"{PROMOTIONS}/{promotion}/explain").json()["gates"]
            return next((one for one in gates if one["id"] == "scan" and one["result"] != "pending"), None)
        return wait_until(decided, 30, "the gate has decided")

    with ScanWorker(node, f"*/{name}/*") as worker:
        keys = {"key": {"scanner": worker.name} if source == "scanner" else {"pem": signer.pem}}
        people = {"id": "people", "type": "approvals", "rules": [{"users": [ann[0]], "min": 1}]}
        put_pipeline(node, pipeline(name, SCAN, people, keys=keys))

        def scan(service, seed, found):
            digest = scanning.push(node, f"dev/{name}/{service}:1", scanning.image(seed=seed))
            if source == "scanner":
                worker.scan(digest, found)
            else:
                Attacher(node).attest(1, f"dev/{name}/{service}", digest, signer, RESULT, {
                    "scanner": {"uri": URIS["trivy"], "result": report("trivy", found)},
                    "metadata": {"scanFinishedOn": in_seconds(0)}})

        scan("web", name, findings)
        scan("api", name if source == "scanner" else "api", findings)  # One result answers for both targets.
        for cve in CVE, OTHER:  # A promotion that fails a gate at its start may be refused.
            expect(put(node, cve, f"prod/{name}/*", vulnerability=cve), 200)
        web, api = ask("web")["id"], ask("api")["id"]
        assert gate(web)["result"] == "pass"
        with Terminal("promote", f"dev/{name}/web:1", "--reason", "a second request",
                      env=command.environment(node, node=1), columns=200) as terminal:
            shown = terminal.wait(3)
        assert "exceptions were used for 1 of 1 image" in shown, shown
        cli("promotion", "cancel", re.search(r"^promotion (\w+) from", shown, re.M)[1])
        for cve in CVE, OTHER:
            cli("exception", "delete", cve)
        assert gate(web)["code"] == "VULNERABILITY_THRESHOLD"
        assert "caisson exception create" in cli("why", web, code=2)
        for promotion in web, api:
            plan = node.call(1, f"{PROMOTIONS}/{promotion}").json()["plan_hash"]
            answer = node.call(1, f"{PROMOTIONS}/{promotion}/approvals", "POST",
                               {"decision": "approve", "plan_hash": plan}, auth=ann)
            assert answer.status < 300, answer

        assert "affects no promotion" in cli("exception", "create", CVE, "--repositories", f"dev/{name}/*", *LATER)
        assert "3 high" in gate(web)["detail"]
        assert "affects no" not in cli("exception", "create", CVE.lower(), "--repositories", target,
                                       "--package", "libssl3", *LATER)
        assert "2 high" in gate(web)["detail"]
        cli("exception", "create", OTHER, "--repositories", target, *LATER)
        assert "1 high" in gate(web)["detail"]
        cli("exception", "create", CVE, "--repositories", target, "--package", "curl", "--name", "curl", *LATER)
        assert node.call(1, f"{PROMOTIONS}/{web}?wait=30").json()["state"] == "committed"
        assert "3 high" in gate(api)["detail"]
        used = node.call(1, f"{PROMOTIONS}/{web}/scans").json()["scans"][0]["exceptions"]
        assert {(one["name"], one["author"], one["reason"]) for one in used} == {
            (one, node.admin[0], "not reachable")
            for one in ("curl", f"cve-2026-1111-prod.{name}.web-libssl3", f"cve-2026-2222-prod.{name}.web")}

        cli("promotion", "cancel", api)
        put_pipeline(node, pipeline(name, SCAN | {"deny": [OTHER]}, keys=keys))
        for cve in CVE, OTHER:
            expect(put(node, cve, f"prod/{name}/*", vulnerability=cve), 200)
        wait_until(lambda: "VULNERABILITY_DENIED" in json.dumps(ask("api", dry_run=True)), 30, "deny wins")


def test_names_files_and_invalid_input(node, cli, tmp_path):
    def create(repositories, *more, code=0):
        return cli("exception", "create", CVE, "--repositories", repositories, *LATER, *more, code=code)

    create("prod/web")
    assert listed(node)["cve-2026-1111-prod.web"]["until"] == "2099-01-31T00:00:00.000Z"
    assert "already exists" in create("prod/web", code=4)
    cli("exception", "update", CVE.lower(), "--package", "curl")
    assert "curl" in cli("exception", "show", CVE)
    create("prod/web")  # Its usual name is taken.
    create("prod/" + "a" * 190)
    assert "has 3 exceptions" in cli("exception", "delete", CVE, code=64)
    assert "--name" in create("prod/api", "--name", "a/b", code=64)
    for one, is_usual in (("RHSA-2026:1234", True), ("GHSA-cfgh-jmpq-rvwx", True), ("banana", False)):
        assert ("does not look like" not in cli("exception", "create", one, "--repositories", "prod/web",
                                                *LATER)) == is_usual
        cli("exception", "delete", one)
    before = listed(node)
    for wrong in ({"until": "2020-01-01"}, {"until": "30d"}, {"until": "2099-02-30"}, {"until": None}, {"reason": " "},
                  {"reason": "x" * 513}, {"vulnerability": "CVE-*"}, {"package": ""}, {"by": "bob"}):
        expect(put(node, "wrong", "prod/web", **wrong), 400)
    expect(put(node, "wrong", "Prod/web"), 400)
    assert listed(node) == before

    expect(put(node, "brief", "prod/api", until=in_seconds(0.5), author="bob"), 200)
    wait_until(lambda: listed(node)["brief"]["state"] == "expired", 10, "it has expired")
    assert listed(node)["brief"]["author"] == node.admin[0]
    file = tmp_path / "exceptions.yaml"
    file.write_text(cli("config", "export", "--kind", "exception") +
                    f"---\n{{kind: exception, name: new, vulnerability: {OTHER}, repositories: a/b, reason: r,"
                    " until: 2099-01-31}\n")
    assert {one["name"] for one in yaml.safe_load_all(file.read_text())} == {*before, "brief", "new"}
    assert "affects no promotion" in cli("apply", "-f", file)
    assert "already match" in cli("apply", "-f", file)
    file.write_text(cli("exception", "show", "new", "-o", "yaml"))
    cli("apply", "-f", file, "--prune", "--kind", "exception")
    assert list(listed(node)) == ["new"]


def test_only_a_change_that_accepts_more_needs_the_vote(node, cli, tmp_path):
    name = new_name()
    ann, eve = new_approver(node, "ann" + name, "none"), new_user(node, "eve" + name, ["admin"], "**")
    changes = {"changes": {"users": [ann[0]], "min": 1}}
    put_pipeline(node, pipeline(name, **changes))

    def update(*options, code):
        cli("exception", "update", "x", *options, code=code)

    cli("exception", "create", CVE, "--repositories", f"*/{name}/**", "--name", "x", *LATER, auth=eve, code=3)
    assert not listed(node)
    assert f"waits for pipeline {name}" in cli("exception", "list", auth=ann)
    assert CVE not in cli("exception", "list", auth=new_user(node, "bob" + name, ["pull"], "**"))
    for given in ("x", CVE):
        assert f"waits for the approvers of pipeline {name}" in cli("exception", "show", given, code=1)
    seen = cli("pipeline", "approve", name, auth=ann)
    assert "+ exception x" in seen, seen
    assert all(text in seen for text in (CVE, f"*/{name}/**", "2099-01-31", "not reachable", eve[0])), seen
    expect(put(node, "x", f"*/{name}/**"), 200)  # Nothing changes.
    assert listed(node)["x"]["author"] == eve[0]

    update("--repositories", f"prod/{name}/web", "--package", "curl", "--until", "2098-01-01", code=0)
    before = listed(node)
    update("--repositories", f"prod/{name}/*", code=3)
    assert "A change of the exception x waits" in cli("exception", "show", "x")
    update("--unset", "package", code=3)
    update("--until", "2098-01-02", code=3)
    file = tmp_path / "exception.yaml"
    file.write_text(cli("exception", "show", "x", "-o", "yaml").replace(CVE, OTHER))
    cli("apply", "-f", file, code=3)
    assert listed(node) == before
    cli("exception", "delete", "x")
    cli("pipeline", "approve", name, auth=ann, code=1)

    expect(put(node, "elsewhere", f"prod/{name}-new/*"), 200)
    moved = pipeline(name + "-new", **changes) | {"pipeline": name}
    expect(node.call(1, f"/api/v1/pipelines/{name}", "PUT", moved), 202)
    assert "existing exception elsewhere" in cli("pipeline", "show", name, "--pending", auth=ann)


def test_only_a_file_can_bring_an_expired_exception(node, cli, tmp_path):
    name, file = new_name(), tmp_path / "exception.yaml"
    put_pipeline(node, pipeline(name, changes={"users": [new_approver(node, "ann" + name, "none")[0]], "min": 1}))

    def apply(until, code):
        file.write_text(f"{{kind: exception, name: old, vulnerability: {CVE}, repositories: prod/{name}/web,"
                        f" reason: r, until: {until}}}\n")
        return cli("apply", "-f", file, code=code)

    assert "has already passed" in cli("exception", "create", CVE, "--repositories", f"prod/{name}/web",
                                       "--until", "2020-01-01", "--reason", "r", code=64)
    assert "has already expired" in apply("2020-01-01", code=0)
    assert "already match" in apply("2020-01-01", code=0)
    assert "has already expired" in apply("2020-02-01", code=0)
    assert "has already passed" in cli("exception", "update", "old", "--until", "2021-01-01", code=64)
    cli("exception", "update", "old", "--reason", "kept for the record")
    apply("2099-01-31", code=3)
    assert listed(node)["old"]["state"] == "expired"

    # Expiry times are announced in the order of the names, so an event for "old" would come first.
    expect(put(node, "soon", f"other/{name}/web", until=in_seconds(3600)), 200)

    def announced():
        events = node.call(1, f"/api/v1/event-log?repositories=*/{name}/web").json()["events"]
        return [one["type"].rpartition(".")[2] for one in events if ".expir" in one["type"]]
    assert wait_until(announced, 30, "the event") == ["expiring"]


def test_users_see_only_exceptions_for_what_they_may_pull(node, cli):
    user = new_user(node, "reader", ["pull", "push", "approve"], "team/**")
    grant(node, user[0], "deny", ["pull"], "team/secret")
    node.push_image(1, "team/web", "1", "web")
    node.push_image(1, "team/secret", "1", "secret")
    for name, pattern in {"future": "team/new", "wide": "*/web", "denied": "team/secret", "other": "other/**",
                          "both": "*/secret"}.items():
        expect(put(node, name, pattern), 200)
    assert set(listed(node, user)) == {"future", "wide"}
    expect(node.call(1, f"{API}/other", auth=user), 404)
    assert "team/new" in cli("exception", "show", "future", "-o", "yaml", auth=user)
    expect(put(node, "own", "team/web", auth=user), 403)
    expect(node.call(1, f"{API}/future", "DELETE", auth=user), 403)


@pytest.mark.slow
def test_each_expiry_time_is_announced_once_by_any_leader(cluster):
    name, expected = new_name(), []

    def wait_events(*types):
        def read():
            found, page = [], {"more": True}
            while page["more"]:
                after = f"&after={page['last']}" if "last" in page else ""
                page = cluster.call(1, f"/api/v1/event-log?repositories={name}/web{after}").json()
                found += [one["type"].rpartition(".")[2] for one in page["events"]]
            return len(found) >= len(expected) and found
        expected.extend(types)
        assert wait_until(read, 30, "the events") == expected

    try:
        expect(put(cluster, name, f"{name}/*", until=in_seconds(3600)), 200)
        wait_events("added", "expiring")
        cluster.make_leader(cluster.leader() % 3 + 1)
        expect(put(cluster, name, f"{name}/*", until=in_seconds(7200)), 200)
        wait_events("changed", "expiring")
        expect(put(cluster, name, f"{name}/*", until=in_seconds(1)), 200)
        wait_until(lambda: " has expired" in command.run(cluster, "event", "list", "--repositories", f"{name}/web"),
                   30, "the event after the expiry")
    finally:
        cluster.call(1, f"{API}/{name}", "DELETE")


@pytest.mark.long
def test_the_web_ui_creates_and_lists_exceptions(node, cli, open_browser):
    page = open_browser(node.url(1)).log_in(node.admin)
    page.go("#/setting/exception", "h1", "New exception")
    page.script("for (const [name, text] of arguments[0]) { document.forms.setting.elements[name].value = text; }"
                "document.forms.setting.requestSubmit();",
                [("name", "web"), ("vulnerability", CVE), ("repositories", "nowhere/web"), ("until", "2099-01-31"),
                 ("reason", "not reachable")])
    page.until("dialog p", "affects no promotion")
    page.script("arguments[0].click()", page.until("dialog button", "Create"))
    row = page.until("tbody tr", "not reachable").text
    assert CVE in row and node.admin[0] in row and "nowhere/web" in cli("exception", "list")
