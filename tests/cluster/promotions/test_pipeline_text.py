"""POST /pipelines, which takes a pipeline as the text of its file: lines of refusals and findings, conflicts, rights,
and the preview of open promotions."""
import concurrent.futures
import json

import pytest
import yaml

import caisson
import command
from accounts import new_user
from releases import Releases, new_waiting

TEXT = """# A comment
kind: pipeline
name: NAME
stages:
- name: dev
  repositories: dev/NAME/*
- name: prod-eu
  repositories: prod/NAME/*
  gates:
  - id: soak
    type: soak
    min: 1h
  - id: review
    type: approvals
    rules:
    - users: [alice]
    - users: [bob]
      min: 1
"""


@pytest.fixture(name="shop", scope="module")
def _shop(binary):
    cluster = caisson.Cluster(nodes=1, extra="webhook_networks: [127.0.0.1]\n")
    try:
        yield Releases(cluster)
    finally:
        cluster.close()


def text_of(name, more=""):
    return TEXT.replace("NAME", name) + more


def post(shop, text, stored=None, path="pipelines", auth=True):
    edited = {"name": stored["name"], "base": stored["base"]} if stored else {}
    return shop.cluster.call(1, f"/api/v1/{path}", "POST", {"yaml": text, **edited}, auth=auth)


def trial(shop, text, stored=None, auth=True):
    answer = post(shop, text, stored, "dry-run/pipelines", auth)
    assert answer.status == 200, answer
    return answer.json()


def load(shop, name, auth=True):
    listed = shop.cluster.call(1, f"/api/v1/pipelines?yaml={name}", auth=auth).json()
    return next(one for one in listed["pipelines"] if one["name"] == name) | {"may_create": listed["may_create"]}


def refusal(answer):
    error, = answer.json()["errors"]
    return answer.status, error["detail"].get("line"), error["message"]


@pytest.mark.parametrize("old, new, line, words", [
    ("min: 1h", "min: 1h: 2", 12, "line 12"),
    ("min: 1h", "min: 1h\n    min: 2h", 13, "appears twice"),
    ("min: 1h", "mni: 1h", 12, "unknown key; did you mean min?"),
    ("min: 1h", "min: soon", 12, "min"),
    ("min: 1h", "min:", 12, "must not be empty"),
    ("type: soak", "type: wait", 11, "did you mean soak?"),
    ("      min: 1", "      min: many", 18, "rule 2"),
    ("stages:", "my key: 1\nstages:", 4, "unknown key"),
    ("  gates:", "  from: nowhere\n  gates:", 9, "from must be one of"),
    ("prod/faulty/*", "prod/shop/*", 8, "overlap"),
    ("name: faulty", "name: no good", 3, "name must consist of"),
    ("name: faulty\n", "", None, "has no name"),
    ("kind: pipeline", "kind: group", 2, "kind: pipeline"),
    ("# A comment", "kind: group\nname: web\n---", None, "several documents"),
    ("stages:", "roots:\n  public:\n    trusted_root_file: root.json\nstages:", 6, "under trusted_root"),
    (text_of("faulty"), "", None, "kind: pipeline"),
    (text_of("faulty"), "- 1", None, "kind: pipeline")], ids=lambda value: str(value)[:20])
def test_a_refusal_has_its_line(shop, old, new, line, words):
    for path in ("dry-run/pipelines", "pipelines"):
        status, at, message = refusal(post(shop, text_of("faulty").replace(old, new), path=path))
        assert (status, at) == (400, line) and words in message, message


@pytest.mark.parametrize("body", [{}, [], {"yaml": 1}, {"yaml": "", "base": 1}, {"yaml": "", "text": ""}], ids=str)
def test_a_malformed_request_is_refused(shop, body):
    assert shop.cluster.call(1, "/api/v1/pipelines", "POST", json.dumps(body).encode()).status == 400


def test_findings_are_those_of_apply_with_their_lines(shop, tmp_path):
    text = text_of("linted", """  - id: hours
    type: window
    tz: Asia/Tokyo
    tz_rule: UTC0
    allow: [{days: [mon], from: "09:00", to: "17:00"}]
    mode: warn
""").replace("[bob]", "[bob, nobody]")
    findings = {one["line"]: one["message"] for one in trial(shop, text)["findings"]}
    assert findings.keys() == {17, 22, 24}, findings
    assert "no such user" in findings[17] and "Asia/Tokyo" in findings[22] and "does not block" in findings[24]
    (tmp_path / "linted.yaml").write_text(text)
    said = command.run(shop.cluster, "apply", "-f", tmp_path / "linted.yaml", "--dry-run", node=1)
    assert all(message in said for message in findings.values()), said


def test_a_text_that_is_saved_unchanged_changes_nothing(shop):
    signer = {"not_after": "2099-01-01", "revoked": False, "builders": ["007"]}
    written = yaml.safe_load(text_of("whole")) | {
        "owner": "*/whole/**", "forward_only": False, "groups": {"leads": ["alice", "bob"]},
        "changes": {"group": "leads", "min": 2, "expire": "1d"}, "keys": {"ci": {"pem": shop.signer.pem, **signer}}}
    written["stages"][1] |= {
        "from": ["dev"], "auto": "newest", "channel": "stable", "supersede": "fail", "late_referrers": "include",
        "tags": {"version": "semver", "channels": ["stable", "1.10", "no"], "keep_revisions": 5},
        "rollback": {"gates": []}, "sync": {"gates": ["soak"]}, "override": {"group": "leads", "min": 2, "ttl": "1h"}}
    written["stages"][1]["gates"] += [
        {"id": "hook", "type": "webhook", "url": "http://127.0.0.1:9/s3cret", "secret": "key"},
        {"id": "hours", "type": "window", "tz": "Europe/Zurich", "allow": [{"days": ["mon"], "from": "09:00",
                                                                            "to": "17:00"}]},
        {"id": "labels", "type": "annotations", "require": {"a: b": "# \u202e\n", "version": "1.10"}},
        {"id": "facts", "type": "attestation", "predicate_type": "https://facts.example/v1", "signers": ["ci"],
         "conditions": [{"pointer": "/score", "op": ">", "value": 0.5}]}]
    created = post(shop, yaml.safe_dump(written))
    assert created.status == 200, created
    stored = load(shop, "whole")
    assert yaml.safe_load(stored["yaml"]).keys() == written.keys()
    assert stored["yaml"] == command.run(shop.cluster, "pipeline", "show", "whole", "-o", "yaml", node=1)

    tried = trial(shop, stored["yaml"], stored)
    assert (tried["changes"], tried["yaml"]) == ([], stored["yaml"]) and "s3cret" not in json.dumps([tried, stored])
    assert post(shop, stored["yaml"], stored).json() == created.json() and load(shop, "whole") == stored

    ownerless = "".join(line for line in stored["yaml"].splitlines(True) if not line.startswith("owner:"))
    tried = trial(shop, ownerless, stored)
    assert tried["yaml"] == stored["yaml"] and "the owner stays */whole/**" in str(tried["findings"])


def test_only_one_request_creates_a_pipeline(shop):
    texts = [text_of("raced").replace("1h", f"{hours}h") for hours in range(1, 9)]
    with concurrent.futures.ThreadPoolExecutor(len(texts)) as pool:
        assert sorted(one.status for one in pool.map(lambda text: post(shop, text), texts)) == [200] + [409] * 7
    assert load(shop, "raced")["number"] == 1
    assert refusal(post(shop, texts[0]))[:2] == (409, 3)


def test_nothing_unseen_is_replaced(shop):
    text = text_of("busy", "changes: {users: [alice, bob]}\n")
    assert post(shop, text).status == 200
    for status, meanwhile in ((200, text + "owner: '*/busy/**'\n"), (202, text.replace("1h", "2h"))):
        stored = load(shop, "busy")
        assert post(shop, meanwhile, stored).status == status
        assert post(shop, text.replace("1h", "3h"), stored).status == 409
    stored = load(shop, "busy")
    assert "replaces the change that admin proposed" in trial(shop, text.replace("1h", "3h"), stored)["warnings"][0]
    assert refusal(post(shop, text.replace("name: busy", "name: other"), stored))[:2] == (400, 3)


def test_the_list_says_who_may_save(shop):
    lead = new_user(shop.cluster, "lead", ["admin"], "*/team/**")
    auditor = new_user(shop.cluster, "auditor", ["audit"], "**")
    text, vote = text_of("team", "owner: '*/team/**'\n"), "changes: {users: [alice, bob]}\n"

    def attempt(auth):
        stored = load(shop, "team", auth)
        status = post(shop, stored["yaml"].replace("1h", "2h"), stored, auth=auth).status
        return stored["may_create"], stored["may_change"], "why_not" in stored, status

    assert post(shop, text + vote, auth=lead).status == 403
    assert post(shop, text).status == 200
    assert attempt(lead) == (False, False, True, 403)
    assert post(shop, text + vote, load(shop, "team")).status == 200
    assert attempt(auditor) == (False, False, False, 403)
    assert attempt(lead) == (False, True, False, 202)
    assert attempt(True) == (True, True, False, 202)
    assert post(shop, text_of("shop"), load(shop, "shop"), auth=lead).status == 403


def test_the_preview_of_promotions_comes_true(shop, tmp_path):
    waiting = new_waiting(shop, "1.0.0")
    stored = load(shop, "shop")

    def preview(text):
        one, = trial(shop, text, stored)["open"]
        assert (one["id"], one["image"], one["now"]) == (waiting, "prod/shop/web:1.0.0", "awaiting_approval")
        return one["then"], one.get("gate"), one["lost_approvals"]

    without_vote = yaml.safe_load(stored["yaml"])
    del without_vote["stages"][2]["gates"][3]
    renamed, tiny = stored["yaml"].replace("name: prod", "name: live"), stored["yaml"].replace("1GiB", "1B")
    assert preview(stored["yaml"]) == ("awaiting_approval", "4eyes", 0)
    assert preview(yaml.safe_dump(without_vote)) == ("ready", None, 1)
    assert preview(tiny) == ("blocked", "size", 1)
    assert preview(renamed) == ("awaiting_approval", "4eyes", 1)

    (tmp_path / "shop.yaml").write_text(tiny)
    said = command.run(shop.cluster, "apply", "-f", tmp_path / "shop.yaml", "--dry-run", node=1)
    assert "and would be blocked" in said and "at the gate size; it would lose 1 approval" in said, said

    def state():
        found = shop.do("GET", f"/promotions/{waiting}")
        return found["to"], found["state"]

    assert post(shop, renamed, stored).status == 200
    caisson.wait_until(lambda: state() == ("live", "awaiting_approval"), 20, "the new plan")
