"""A rollback shows what moves by version and requests exactly that, at the command line and in the web UI. The list
of promotions has filters for the stage and the time."""
import json
import subprocess

import pytest

import caisson
import command
from pipelines import new_approver
from scan_worker import Finding, ScanWorker
from terminal import Terminal


class Registry:
    """A pipeline for one test, with the stages NAME-dev and NAME."""

    def __init__(self, cluster, name, **settings):
        self.cluster, self.name, self.env = cluster, name, command.environment(cluster, node=1)
        stages = [{"name": f"{name}-dev", "repos": f"{name}-dev/*", "write": "open"},
                  {"name": name, "repos": f"{name}/*", "write": "promotion-only", "from": f"{name}-dev", **settings}]
        self.api(f"/pipelines/{name}", "PUT", {"pipeline": name, "stages": stages})

    def api(self, path, method="GET", body=None, status=200):
        answer = self.cluster.call(1, "/api/v1" + path, method, body, auth=True)
        assert answer.status == status, answer
        return answer.json()

    def run(self, *words, code=0):
        done = subprocess.run([caisson.BINARY, *words], env=self.env, capture_output=True, text=True, timeout=60,
                              check=False)
        assert done.returncode == code, done
        return done

    def at_terminal(self, *words):
        with Terminal(*words, env=self.env) as terminal:
            return terminal.wait()

    def release(self, image, *versions):
        for version in versions:
            self.cluster.push_image(1, f"{self.name}-dev/{image}", version, self.name + image + version)
            done = self.api("/promotions", "POST", {"pipeline": self.name, "to": self.name, "wait": 30, "items": [
                {"repo": f"{self.name}-dev/{image}", "tag": version, "tags": [version, "stable"]}]})
        return done

    def stable(self):
        found = self.api(f"/environments/{self.name}?pipeline={self.name}&versions=true")["repositories"]
        return {one["name"].split("/")[1]: tag["version"]
                for one in found for tag in one["tags"] if tag["name"] == "stable"}


@pytest.fixture(scope="module")
def node(binary):
    cluster = caisson.Cluster(nodes=1)
    yield cluster
    cluster.close()


def test_a_rollback_names_versions_and_warns_before_it_undoes_a_rollback(node):
    prod = Registry(node, "prod")
    prod.release("web", "3.6.0", "3.7.0", "3.8.0")
    back = "prod/web stable: 3.8.0 -> 3.7.0"
    dry = prod.run("rollback", "prod/web", "--dry-run")
    assert back in dry.stdout and "undoes" not in dry.stderr
    assert back in prod.run("stage", "rollback", "prod", "--dry-run").stdout
    with Terminal("rollback", "prod/web", "--reason", "broken", "--wait", "30s", env=prod.env) as terminal:
        terminal.expect("[y/N]")
        assert back in terminal.text
        terminal.answer("y")
        terminal.wait()

    newest = prod.run("promotion", "list", "--stage", "prod", "--limit", "1", "-q").stdout.strip()
    assert back in prod.at_terminal("promotion", "show", newest)
    assert ["prod/web", "3.7.0", "stable"] in [
        line.split()[:3] for line in prod.at_terminal("stage", "show", "prod").splitlines()]
    assert "withdrawn by a rollback" in prod.run("stage", "show", "prod").stdout
    assert "web 3.7.0 (stable) returned to prod" in prod.run("event", "list").stdout
    prod.api("/users/dev", "PUT", {"password": "dev-password", "bindings": [
        {"actions": ["pull"], "repositories": "prod-dev/**"}]}, status=201)
    seen = command.run(node, "event", "list", "-o", "json", auth=("dev", "dev-password"), node=1)
    assert '"version":null' in seen and '"version":"3' not in seen  # They are tags of the target.

    assert "--to-revision 3" in prod.run("rollback", "prod/web", "--dry-run", code=2).stderr
    again = prod.run("rollback", "prod/web", "--to-revision", "3", "--dry-run").stderr
    assert "stable: 3.7.0 -> 3.8.0" in again and "this undoes a rollback" in again and "reason: broken" in again
    assert "undoes" not in prod.run("rollback", "prod/web", "--to-revision", "1", "--dry-run").stderr
    prod.release("web", "3.9.0")  # The image is still the one that was rolled back.
    assert "undoes revision 4" in prod.run("rollback", "prod/web", "--to-revision", "3", "--wait", "30s").stderr


def test_a_rollback_warns_of_vulnerabilities_also_under_a_virtual_name(node):
    risky = Registry(node, "risky")
    with ScanWorker(node, "risky-dev/*") as worker:
        for version, findings in (("1.0.0", [Finding("CVE-2026-1", "low")]),
                                  ("1.1.0", [Finding("CVE-2026-2", "critical")]), ("1.2.0", [])):
            worker.scan(risky.release("web", version)["items"][0]["digest"], findings)
        risky.api("/virtuals/all", "PUT", {"members": ["risky"]})
        for name in ("risky/web", "all/web"):
            dry = risky.run("rollback", name, "--dry-run")
            shown = dry.stderr
            assert "risky/web stable: 1.2.0 -> 1.1.0" in dry.stdout and "at least 1 critical and 0 high" in shown
        risky.run(*shown.partition("see caisson ")[2].split()[:3])
        assert "vulnerabilities" not in risky.run("rollback", "risky/web", "--to-revision", "1", "--dry-run").stderr


def test_approvers_are_warned_that_a_rollback_undoes_a_rollback(node):
    Registry(node, "gated").release("web", "1.0.0", "1.1.0")
    gated = Registry(node, "gated", gates=[{"id": "ok", "type": "approvals", "rules": [{"min": 1}]}])
    approver = new_approver(node, "ann", "gated/**")
    for is_undoing, options in (False, ()), (True, ("--to-revision", "2")):
        asked = gated.run("rollback", "gated/web", *options, "--reason", "broken", "-q", code=3).stdout.strip()
        for words in (("promotion", "show"), ("approve",)):
            shown = command.run(node, *words, asked, auth=approver, node=1)
            assert ("undoes a rollback, and restores the image that it replaced: revision 3" in shown) == is_undoing
        assert gated.api(f"/promotions/{asked}?wait=30")["state"] == "committed"


def test_a_release_during_the_prompt_is_not_rolled_back(node):
    race = Registry(node, "race")
    race.release("web", "1.0.0", "1.1.0")
    with Terminal("rollback", "race/web", "--wait", "30s", env=race.env) as terminal:
        terminal.expect("[y/N]")
        race.release("web", "1.1.1")
        terminal.answer("y")
        terminal.wait(4)
    assert race.stable() == {"web": "1.1.1"}


def test_a_rollback_with_more_tags_than_fit_in_one_request_is_split(node):
    wide = Registry(node, "wide")
    tags = [f"{n:x>128}" for n in range(800)]
    for version in ("1", "2"):
        digest = node.push_image(1, "wide-dev/web", version, version)
        for n in range(0, len(tags), 16):
            wide.api("/promotions", "POST", {"pipeline": "wide", "to": "wide", "wait": 30, "items": [
                {"repo": "wide-dev/web", "digest": digest, "tags": tags[n:n + 16]}]})
    done = wide.run("rollback", "wide", "--to-revision", "50", "--wait", "30s", "-o", "json")
    assert "needs 2 promotions" in done.stderr and done.stdout.splitlines().count("{") == 2  # A document for each.
    assert wide.api("/environments/wide?pipeline=wide&revision=50&changed=true")["repositories"] == []
    done = wide.run("stage", "rollback", "wide", "--to-revision", "100", "--wait", "30s", "-o", "json")
    assert len(json.loads(done.stdout)["promotions"]) == 2


@pytest.mark.slow
def test_the_web_ui_rolls_back_only_the_chosen_image(node, open_browser):
    live = Registry(node, "live")
    for version in ("1.0.0", "1.1.0"):
        live.release("api", version)
        live.release("web", version)
    page = open_browser(node.url(1))
    page.log_in(node.admin)
    page.go("#/rollback/live/live/2", "label.tick", "live/api stable: 1.1.0 → 1.0.0")
    page.press("label.tick", "live/api")
    page.until_gone("main p", "live/api gets")
    page.press("button", "Roll back live")
    page.until("h1", "Rollback of live to web 1.0.0")
    caisson.wait_until(lambda: live.stable() == {"api": "1.1.0", "web": "1.0.0"}, 10, "the rollback of web")

    page.go("#/stage/live/live", "tbody tr", "Roll back")
    page.press("a.ask[href$='/4']", "Roll back to this")
    page.until("h1", "Roll back live to revision 4")
    page.until("form p", "This undoes a rollback of live/web")
    assert page.texts("label.tick") == ["live/web stable: 1.0.0 → 1.1.0"]


def test_promotions_are_listed_by_stage_and_time(node):
    other, one = Registry(node, "other"), Registry(node, "one")
    first, between, second = one.release("web", "1"), other.release("web", "1"), one.release("web", "2")

    def listed(*words):
        return [found["id"] for found in json.loads(one.run("promotion", "list", *words, "-o", "json").stdout)[
            "promotions"]]

    assert listed("--stage", "one") == listed("--stage", "one", "--since", "1h") == [first["id"], second["id"]]
    assert listed("--since", between["created"]) == [between["id"], second["id"]]
    assert listed("--since", between["created"], "--limit", "9") == [second["id"], between["id"]]
    assert listed("--since", "2999-01-01") == listed("--since", "2999-01-01", "--limit", "1") == []
    assert listed("--stage", "one-dev") == []
    page = one.api("/promotions?stage=one&since=2020-01-01&n=1")
    assert one.api(f"/promotions?stage=one&since=2020-01-01&last={page['last']}")["promotions"][0]["id"] == second["id"]
    assert "there is no stage onee" in one.run("promotion", "list", "--stage", "onee", code=1).stderr
    one.run("promotion", "list", "--since", "tuesday", code=64)
    for query in ("since=tuesday", "since=", "stage=A/B"):
        one.api(f"/promotions?{query}", status=400)
