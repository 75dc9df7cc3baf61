"""Taking something away never gives more: deny rules, the last entries of lists, and the names of keys.
tests/unit/commands/node_removals.c goes through all fields."""
import concurrent.futures
import json
import re
import shlex

import pytest

import caisson
import command
from accounts import KEYS, new_user

API = "/api/v1"
HOST = "http://127.0.0.1:9"
SETTINGS = f"""
{{kind: remote, name: hub, upstream: "{HOST}", allow: [a/b], deny: [a/c]}}
---
{{kind: mirror, name: base, remote: hub, repositories: [a/b], tags: {{match: [v1], deny: [v2]}},
 platforms: [linux/amd64]}}
---
{{kind: virtual, name: every, members: [apps, hub], claims: {{apps: [a/b]}}}}
---
{{kind: webhook, name: chat, url_secret: chat, events: [image.tagged], repositories: [a/b], paused: true,
 secret: chat}}
---
{{kind: issuer, name: runners, url: "{HOST}/runners", audience: a, client_id: b}}
---
{{kind: trust, name: deploy, issuer: runners, claims: {{sub: a}}, person: admin, person_claim: actor}}
---
{{kind: pipeline, name: shop, stages: [{{name: dev, repositories: "dev/**", write: open}},
 {{name: prod, repositories: "prod/**", write: promotion-only, from: [dev]}}]}}
---
{{kind: retention, name: old, repositories: [a/b], tags: [v1], kinds: [chart], stages: [prod],
 keep: {{newest: 1}}}}
---
{{kind: exception, name: cve, vulnerability: CVE-2026-1, repositories: a/b, package: zlib, until: "2099-01-01",
 reason: unused}}
---
{{kind: directory, name: corp, url: "ldaps://127.0.0.1:9", base: "dc=a", user_filter: "(a=b)"}}
"""


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    made = caisson.Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")
    yield made
    made.close()


def run(node, line, *more, **options):
    return command.run(node, *line.split(), *map(str, more), node=1, **options)


def apply(node, text, verb="apply --yes", **options):
    (node.dir / "file.yaml").write_text(text)
    return run(node, f"{verb} -f", node.dir / "file.yaml", **options)


def follow(node, refusal, **options):
    """Run the command that a refusal advises."""
    return command.run(node, *shlex.split(re.search(r"`caisson (.*?)`", refusal)[1]), "--yes", node=1, **options)


def stored(node, kind, name):
    settings = node.call(1, f"{API}/config").json()["settings"]
    return next(one for one in settings[kind] if name in (one.get("name"), one.get("retention")))


def may_pull(node, login, repository):
    return node.call(1, f"/v2/{repository}/tags/list", auth=login).status != 403


def test_only_revoke_with_deny_removes_a_deny_rule(node):
    ann = new_user(node, "ann", ["pull"], "**")
    run(node, "access deny ann pull:secret/**")
    assert "--deny" in run(node, "access revoke ann pull:secret/** --yes", code=1)
    assert "--deny" in run(node, "access grant ann pull:secret/** --yes", code=4)
    assert not may_pull(node, ann, "secret/a")
    for verb, code in (("revoke", 1), ("grant", 4)):
        run(node, "access deny ann pull:secret/**")
        follow(node, run(node, f"access {verb} ann pull:secret/** --yes", code=code))
        assert may_pull(node, ann, "secret/a")
    run(node, "access deny ann delete:open/**")
    run(node, "access grant ann push:open/**")  # Push without delete.
    run(node, "access deny ann push:shut/**")
    assert "ann 'add:shut/**' --deny" in run(node, "access grant ann add:shut/**", code=4)


def test_a_refused_rename_names_the_deny_rule(node):
    new_user(node, "ray", ["pull"], "**")
    node.push_image(1, "closed/a", "v1", "a")
    run(node, "access deny ray pull:closed/**")
    refused = node.call(1, f"{API}/renames", "POST", {"from": "closed/a", "to": "wide/a"})
    follow(node, refused.error()[1])
    assert "deny" not in stored(node, "users", "ray")


def test_nobody_gains_access_by_leaving_a_group(node):
    bob, _ = new_user(node, "bob", ["pull"], "**"), new_user(node, "cat", ["pull"], "open/**")
    run(node, "group create guests --member bob --member cat")
    run(node, "group create all --member group:guests --grant pull:**")
    run(node, "access deny group:guests pull:secret/**")
    for line in ("group update guests --remove-member bob --remove-member cat", "group delete guests"):
        assert "--lift-deny" in run(node, f"{line} --yes", code=4)
    apply(node, "{kind: group, name: guests, members: [cat]}", code=4)
    assert not may_pull(node, bob, "secret/a")
    run(node, "group update guests --remove-member cat --yes")  # She loses the grant together with the rule.
    run(node, "group update guests --remove-member bob --lift-deny --yes")
    assert may_pull(node, bob, "secret/a")
    run(node, "group update guests --add-member bob")
    apply(node, "{kind: group, name: guests, members: [], deny: ['pull:secret/**']}", code=4)
    exported = {**stored(node, "groups", "guests"), "members": []}
    assert node.call(1, f"{API}/groups/guests", "PUT", exported).status == 409
    apply(node, "{kind: group, name: guests, members: [], deny: []}")
    run(node, "group delete guests --yes")


def test_a_user_who_is_deleted_leaves_its_groups(fresh_cluster):
    node = fresh_cluster(nodes=1)
    rest = "{kind: user, name: admin, grants: ['admin:**']}\n---\n{kind: group, name: ext, deny: ['pull:s/**']%s}"
    apply(node, "{kind: user, name: gone, grants: ['pull:**']}\n---\n" + rest % ", members: [gone]")
    apply(node, rest % "", code=4)
    apply(node, rest % "", "apply --prune --yes")
    assert stored(node, "groups", "ext")["members"] == []


def test_renaming_a_group_keeps_its_deny_rules(node):
    ida = new_user(node, "ida", ["pull"], "open/**")
    group = "{kind: group, name: %s, members: [ida], grants: ['pull:**']%s}"
    deny, prune = ", deny: ['pull:secret/**']", "apply --prune --yes"
    apply(node, group % ("contractors", deny))
    apply(node, group % ("externals", ""), prune, code=4)
    apply(node, group % ("externals", ", deny: ['pull:secret/a']"), prune, code=4)
    apply(node, group % ("externals", deny), prune)
    refusal = apply(node, group % ("contractors", ""), prune, code=4)
    assert not may_pull(node, ida, "secret/x")
    follow(node, refusal)
    apply(node, group % ("contractors", ""), prune)
    assert may_pull(node, ida, "secret/x")


@pytest.mark.parametrize("name, gift", [
    ("una", "{kind: group, name: g3, members: [una], grants: ['%s']}"),
    ("uwe", "{kind: user, name: uwe, grants: ['approve:a/**', '%s']}"),
    ("uta", "{kind: group, name: g4, members: [uta]}\n---\n{kind: group, name: g5, members: ['group:g4'], "
            "grants: ['%s']}")])
def test_a_grant_in_the_same_file_counts_for_a_leaver(node, name, gift):
    login = new_user(node, name, ["pull"], "open/**")
    start = f"{{kind: group, name: g2, members: [{name}], deny: ['pull:secret/**']}}"
    leave = "{kind: group, name: g2}\n---\n"
    apply(node, start)
    apply(node, leave + gift % "pull:other/**")
    apply(node, start)
    refusal = apply(node, leave + gift % "pull:**", code=4)
    assert not may_pull(node, login, "secret/x")
    follow(node, refusal)
    apply(node, leave + gift % "pull:**")
    assert may_pull(node, login, "secret/x")


@pytest.mark.parametrize("kind, name, rest, subject", [
    ("users", "dan", "kind: user", "dan"), ("robots", "ci", "kind: robot, person: admin", "ci"),
    ("groups", "web", "kind: group", "group:web"), ("everybody", "anonymous", "kind: everybody", "anonymous"),
    ("trust", "job", "kind: trust, issuer: jobs, person: admin, claims: {sub: a}", "job")])
def test_omitted_deny_rules_stay(node, kind, name, rest, subject):
    apply(node, f'{{kind: issuer, name: jobs, url: "{HOST}", audience: a}}')
    start = f"{{name: {name}, {rest}"
    apply(node, start + "}")
    run(node, f"access deny {subject} pull:secret/**")
    rules = stored(node, kind, name)["deny"]
    assert "keeps deny rules" in apply(node, start + "}", "config diff")
    assert "- deny" not in apply(node, start + ", grants: ['pull:a/**']}")
    if kind in ("users", "groups", "trust"):
        body = {key: value for key, value in stored(node, kind, name).items() if key != "deny"}
        assert node.call(1, f"{API}/{kind}/{name}", "PUT", body).status in (200, 204)
    assert stored(node, kind, name)["deny"] == rules
    assert "secret/**" in apply(node, start + ", grants: ['pull:a/**'], deny: []}", "config diff", code=1)
    apply(node, start + ", deny: []}")
    assert "deny" not in stored(node, kind, name)


@pytest.mark.parametrize("noun, kind, name, option, key, entry", [
    ("remote", "remotes", "hub", "allow", "allow", "a/b"),
    ("mirror", "mirrors", "base", "tags", "tags", "v1"),
    ("mirror", "mirrors", "base", "platform", "platforms", "linux/amd64"),
    ("webhook", "webhooks", "chat", "events", "events", "image.tagged"),
    ("webhook", "webhooks", "chat", "repositories", "repositories", "a/b"),
    ("webhook", "webhooks", "chat", "secret", "secret", None),
    ("trust", "trust", "deploy", "person", "person", None),
    ("trust", "trust", "deploy", "person-claim", "person_claim", None),
    ("retention", "retention", "old", "stage", "stages", "prod"),
    ("retention", "retention", "old", "tags", "tags", "v1"),
    ("retention", "retention", "old", "kind", "kinds", "chart"),
    ("virtual", "virtuals", "every", "claim=apps", "claims", None),
    ("directory", "directories", "corp", "base", "base", None),
    ("exception", "exceptions", "cve", "package", "package", None),
    ("directory", "directories", "corp", "user-filter", "user_filter", None)])
def test_only_unset_lifts_a_restriction(node, noun, kind, name, option, key, entry):
    apply(node, SETTINGS)
    before = stored(node, kind, name)
    without = {other: value for other, value in before.items() if other != key}
    advice = f"caisson {noun} update {name} --unset {option}"
    if entry:
        assert advice in run(node, f"{noun} update {name} --remove-{option} {entry} --yes", code=64)
    for body in [without, {**without, key: None}] + [{**without, key: []}] * isinstance(before[key], list):
        for answer in (node.call(1, f"{API}/{kind}/{name}", "PUT", body),
                       node.call(1, f"{API}/config", "POST", {"settings": {kind: [body]}})):
            assert answer.status == 400 and advice in answer.json()["errors"][0]["message"], answer
    assert stored(node, kind, name) == before
    run(node, advice.removeprefix("caisson "), "--yes")
    assert stored(node, kind, name).get(key) != before[key]
    assert "already match" in apply(node, run(node, f"{noun} show {name} -o yaml"), "config diff")


def test_each_member_keeps_its_last_claim(node):
    virtual = "{kind: virtual, name: vx, members: [aa, bb], push: aa, claims: %s}"
    apply(node, virtual % "{aa: [acme/**, old/**], bb: [lib/**]}")
    run(node, "virtual update vx --remove-claim aa=old/** --yes")
    for claims in ({"aa": [], "bb": []}, {"bb": ["lib/**"]}):
        assert node.call(1, f"{API}/virtuals/vx", "PUT", {"members": ["aa", "bb"], "claims": claims}).status == 400
        apply(node, virtual % json.dumps(claims), code=64)
    follow(node, run(node, "virtual update vx --remove-claim bb=lib/** --yes", code=64))
    run(node, "virtual update vx --remove-claim aa=acme/** --yes", code=64)
    assert stored(node, "virtuals", "vx")["claims"] == {"aa": ["acme/**"]}
    run(node, "virtual update vx --unset claim=bb --yes", code=1)
    assert "--unset claim=aa" in run(node, "virtual update vx --remove-member aa --unset push --yes", code=64)
    for way in ("--unset push --unset claim=aa", "--unset claim", "--remove-member aa --unset push --unset claim=aa"):
        apply(node, virtual % "{aa: [acme/**]}")
        run(node, f"virtual update vx {way} --yes")
        assert "claims" not in stored(node, "virtuals", "vx")
    apply(node, virtual % "{aa: [acme/**]}")
    apply(node, virtual % "{}")


@pytest.mark.parametrize("kind, start, key, strict", [
    ("remotes", f'kind: remote, name: gated, upstream: "{HOST}"', "direct", False),
    ("remotes", f'kind: remote, name: cut, upstream: "{HOST}"', "offline", True)])
def test_an_omitted_switch_lifts_nothing(node, kind, start, key, strict):
    omitted, restricted, lifted = (f"{{{start}{more}}}" for more in (
        "", f", {key}: {json.dumps(strict)}", f", {key}: {json.dumps(not strict)}"))
    apply(node, restricted)
    refusal = apply(node, omitted, code=64)
    assert f"`{key}: {json.dumps(not strict)}`" in refusal
    name = re.search(r"name: (\w+)", start)[1]
    assert node.call(1, f"{API}/{kind}/{name}", "PUT", {"upstream": HOST}).status == 400
    follow(node, refusal)
    assert "already match" in apply(node, omitted, "config diff")
    apply(node, restricted)
    apply(node, lifted)
    assert "already match" in apply(node, omitted, "config diff")


def test_a_bucket_stays_read_only(node):
    url = "s3://images/prod"
    bucket = f'{{kind: bucket, name: "{url}", endpoint: "{HOST}", region: a%s}}'
    apply(node, bucket % ", read_only: true")
    refusal = apply(node, bucket % "", code=64)
    refused = node.call(1, f"{API}/bucket", "PUT", {"url": url, "endpoint": HOST, "region": "a"})
    assert refused.status == 400 and "read_only" in refused.error()[1], refused
    follow(node, refusal)
    assert "already match" in apply(node, bucket % "", "config diff")


def test_a_bucket_stays_encrypted(node):
    bucket = f'{{kind: bucket, name: "s3://images/prod", endpoint: "{HOST}", region: a, read_only: true%s}}'
    apply(node, bucket % ", encryption: 'aws:kms', kms_key: one")
    for rest, option in ((", encryption: 'aws:kms'", "kms-key"), ("", "encryption")):
        assert f"`caisson bucket update --unset {option}`" in apply(node, bucket % rest, code=64)
        run(node, f"bucket update --unset {option} --force --yes")
        assert "already match" in apply(node, bucket % rest, "config diff")


def test_an_account_stays_with_its_person(node):
    account = "{kind: user, name: second%s}"
    apply(node, account % ", person: admin")
    apply(node, account % ", grants: ['pull:a/**']")
    assert stored(node, "users", "second")["person"] == "admin"
    apply(node, account % ', person: ""')
    assert not stored(node, "users", "second").get("person")


def test_an_issuer_keeps_its_audience_and_its_ca(node):
    given = {"audience": "a", "ca": (node.data_dir(1) / "tls" / "ca.crt").read_text()}
    issuer = {"kind": "issuer", "name": "strict", "url": "https://127.0.0.1:9", "client_id": "b"}
    apply(node, json.dumps(issuer | given))
    for key in ("audience", "ca"):
        del given[key]
        assert node.call(1, f"{API}/issuers/strict", "PUT", {"url": issuer["url"], "client_id": "b"}).status == 400
        follow(node, apply(node, json.dumps(issuer | given), code=64), code=1)  # Nobody serves its keys.
        assert key not in stored(node, "issuers", "strict")


def test_an_omitted_time_deletes_nothing_sooner(node):
    rule = "{kind: retention, name: long, repositories: [long/**], keep: {newest: 1}%s}"
    apply(node, rule % ", undo: 90d")
    assert "already match" in apply(node, rule % "")
    run(node, "retention update long --unset undo --yes")
    assert stored(node, "retention", "long")["undo"] == "7d"
    apply(node, "{kind: gc, lease: 1h}", "config diff")
    apply(node, "{kind: gc, untagged: 300d}")
    assert "300d" in apply(node, "{kind: gc, lease: 1h}")
    assert "300d" not in run(node, "gc show")


def test_a_trust_rule_keeps_each_claim(node):
    apply(node, f'{{kind: issuer, name: jobs, url: "{HOST}", audience: a}}')
    rule = "{kind: trust, name: build, issuer: jobs, person: admin, claims: {owner: '1'%s}}"
    apply(node, rule % ", repository_id: '2', ref: main")
    assert "repository_id" in apply(node, rule % ", ref: main", code=64)
    body = {**stored(node, "trust", "build"), "claims": {"owner": "1"}}
    assert node.call(1, f"{API}/trust/build", "PUT", body).status == 400
    follow(node, apply(node, rule % ", repository_id: '2'", code=64))
    assert stored(node, "trust", "build")["claims"] == {"owner": "1", "repository_id": "2"}
    apply(node, rule % ", repository_id: '**'")
    assert stored(node, "trust", "build")["claims"] == {"owner": "1"}
    assert "already match" in apply(node, rule % ", repository_id: '**'", "config diff")
    assert "needs claims" in apply(node, rule.replace("'1'", "'**'") % "", code=64)


def test_omitted_deny_lists_of_remotes_and_mirrors_stay(node):
    apply(node, SETTINGS)
    assert "already match" in apply(node, SETTINGS.replace(", deny: [a/c]", "").replace(", deny: [v2]", ""))
    for none in ({}, {"repositories": []}):  # A mirror that follows a cluster must name its repositories too.
        assert node.call(1, f"{API}/mirrors/site", "PUT", {"follow": HOST, **none}).status == 400
    body = {"upstream": HOST, "allow": ["**"]}
    assert node.call(1, f"{API}/remotes/hub", "PUT", body).json()["deny"] == ["a/c"]
    run(node, "remote update hub --unset deny --yes")
    run(node, "mirror update base --remove-deny-tags v2 --yes")
    assert not stored(node, "remotes", "hub")["deny"] and not stored(node, "mirrors", "base")["tags"].get("deny")


def at_once(send):
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        answers = sorted(pool.map(send, range(6)), key=lambda answer: answer.status)
    assert answers[0].status < 300 and [answer.status for answer in answers[1:]] == [409] * 5, answers
    return answers[0]


def test_a_new_key_replaces_none(node):
    eve = new_user(node, "eve", ["pull"], "**")
    first = at_once(lambda _: node.call(1, KEYS, "POST", {"name": "laptop"}, auth=eve)).json()["password"]
    refusal = run(node, "key create laptop", auth=eve, code=4)
    assert node.call(1, "/v2/", auth=("eve", first)).status == 200
    assert "add --replace" in refusal
    second = run(node, "key create laptop --replace --yes", auth=eve).strip()
    assert [node.call(1, "/v2/", auth=("eve", key)).status for key in (first, second)] == [401, 200]


def test_a_known_key_replaces_none(node):
    path = f"{API}/signing-keys/branch"
    at_once(lambda i: node.call(1, path, "PUT", {"key": str(i) * 64}))
    assert node.call(1, path, "PUT", stored(node, "signing-keys", "branch")).status == 204
    assert node.call(1, f"{path}?replace=true", "PUT", {"key": "a" * 64}).status == 204
    assert stored(node, "signing-keys", "branch")["key"] == "a" * 64
