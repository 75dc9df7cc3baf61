"""`caisson apply` and `caisson config`, with documents that have a kind. These tests have nodes of their own, because
they compare all settings."""
import json
import subprocess
import time

import jsonschema
import pytest
import yaml

import caisson
import command
from caisson import Cluster, wait_until
from terminal import Terminal

EVERY_KIND = """\
{kind: directory, name: corp, url: "ldaps://127.0.0.1:9", base: "dc=example", recheck: 20m}
---
{kind: issuer, name: ci, url: "https://127.0.0.1:9", audience: caisson}
---
{kind: user, name: ann, grants: ["pull,push:dev/**", "approve:prod/**"], deny: ["push:dev/secret"]}
---
{kind: link, name: "corp:ann"}
---
{kind: robot, name: bot, person: ann, grants: ["pull:dev/**"]}
---
{kind: trust, name: jobs, issuer: ci, claims: {sub: main, max_age: x}, grants: ["push:dev/**"], deny: ["push:dev/x"]}
---
{kind: group, name: web, members: [ann, bot]}
---
{kind: everybody, name: anonymous, grants: ["pull:public/**"]}
---
{kind: remote, name: hub, upstream: "http://127.0.0.1:9", preset: generic, serves: [], rate: 50MB, keep: {bytes: 2GiB}}
---
{kind: virtual, name: all, members: [apps, hub], push: apps}
---
{kind: site, name: dr, copies: 2, stale_for: 12h}
---
{kind: site, name: main}
---
kind: pipeline
name: shop
stages:
- {name: dev, repositories: "dev/shop/*", write: open}
- name: prod
  repositories: "prod/shop/*"
  write: promotion-only
  from: dev
  tags: {version: numbers, keep_revisions: 7}
  gates:
  - {id: young, type: age, max_age: 30d}
  - {id: labels, type: annotations, require: {max_age: x}}
  - {id: 4eyes, type: approvals, requester_may_approve: true, rules: [{users: [ann]}]}
---
{kind: bucket, name: "s3://content/hq", endpoint: "https://127.0.0.1:9", region: home}
---
{kind: replication, name: "scratch/**", copies: 1, write_quorum: 1}
---
{kind: quota, name: "dev/**", max_bytes: 1TiB}
---
{kind: gc, lease: 2h, untagged: 30d, audit: 400d}
---
{kind: gc, name: "scratch/**", untagged: 1d}
---
{kind: cache, name: "cache/**", max_bytes: 20GiB}
---
{kind: mirror, name: base, remote: hub, repositories: [library/debian], tags: {newest: 2}}
---
{kind: retention, name: builds, repositories: [builds/**], keep: {newest: 5, within: 30d}}
---
{kind: scanner, name: bot}
---
{kind: scanner, name: trivy, tool: trivy, database: "hub/trivy-db:2", repositories: ["prod/**"],
 key: "-----BEGIN PUBLIC KEY-----\\nMCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=\\n\\
   -----END PUBLIC KEY-----\\n"}
---
{kind: exception, name: parser, vulnerability: CVE-2026-1111, repositories: prod/shop/web, reason: not used,
 until: "2099-01-31T00:00:00.000Z"}
---
{kind: signing-key, name: hq, key: abcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789}
---
{kind: webhook, name: chat, url_secret: chat, format: slack, events: ["promotion.*"], paused: true}
"""
DOCUMENTS = list(yaml.safe_load_all(EVERY_KIND))
SHOP = next(document for document in DOCUMENTS if document["kind"] == "pipeline")
SAME = "The cluster's settings already match the files."


def one_node():
    node = Cluster(nodes=1)
    wait_until(lambda: node.status(1)["level"] >= 8, 60, "the node knows all commands")
    return node


def ask(node, *arguments, text=None, code=0, auth=None):
    done = subprocess.run([caisson.BINARY, *map(str, arguments)], input=text, capture_output=True, text=True,
                          env=command.environment(node, auth, 1) if node else None, timeout=120, check=False)
    assert done.returncode == code, done
    return done


def apply(node, text, *more, code=0):
    done = ask(node, "apply", "-f", "-", *more, text=text if isinstance(text, str) else json.dumps(text), code=code)
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def filled(binary):
    assert binary
    node = one_node()
    try:
        apply(node, EVERY_KIND)
        yield node
    finally:
        node.close()


@pytest.fixture
def node(filled):
    """Has the same settings again after each test."""
    before = ask(filled, "config", "export").stdout
    yield filled
    apply(filled, before, "--prune", "--kind", "all")


@pytest.fixture(scope="module")
def schema(binary):
    assert binary
    document = json.loads(ask(None, "config", "schema").stdout)
    jsonschema.Draft7Validator.check_schema(document)
    return jsonschema.Draft7Validator(document)


def test_an_export_is_what_was_written_and_sets_up_an_empty_cluster(node, schema):
    stream = ask(node, "config", "export").stdout
    exported = list(yaml.safe_load_all(stream))
    assert [document for document in exported if document.get("name") != "admin"] == DOCUMENTS
    assert {document["kind"] for document in exported} == set(schema.schema["properties"]["kind"]["enum"])
    assert stream.startswith("kind: directory\nname: corp\n") and "- id: young\n    type: age\n" in stream
    for document in exported:
        schema.validate(document)
        assert not schema.is_valid({**document, "unknown": 1})
    assert SAME in apply(node, stream, "--prune", "--kind", "all")
    empty = one_node()
    try:
        apply(empty, stream)
        assert ask(empty, "config", "export").stdout == stream
    finally:
        empty.close()


def test_the_server_knows_every_key_of_the_schema(node, schema):
    settings = node.call(1, "/api/v1/config").json()["settings"]
    for case in schema.schema["allOf"]:
        kind = case["if"]["properties"]["kind"]["const"]
        if kind == "gc":  # Is three lists.
            continue
        key = {"directory": "directories", "replication": "copies"}.get(kind, kind if kind in settings else kind + "s")
        answer = node.call(1, "/api/v1/config", "POST", {"settings": {key: [{**settings[key][-1], "zzz": 1}]}})
        allowed = set(answer.error()[1].partition("allowed here: ")[2].split(", "))
        renamed = {"bindings", "pipeline", "link", "retention", "repositories", *["url"] * (kind == "bucket")}
        shown = {"remote", "mirror", "state", "author", "changed", "by", "removes", "unranked", "force"}
        ours = {name for name in case["then"]["properties"] if not name.endswith("_file")} - {"kind", "name", "grants"}
        assert allowed - renamed - shown - {"name"} == ours - renamed - shown, kind


def test_a_new_spelling_changes_no_digest(node, tmp_path):
    before = node.call(1, "/api/v1/pipelines/shop")
    assert before.json()["stages"][1]["gates"][:2] == [{"id": "young", "type": "age", "maxAge": "30d"},
                                                       {"id": "labels", "type": "annotations",
                                                        "require": {"max_age": "x"}}]
    assert SAME in apply(node, before.json())
    assert node.call(1, "/api/v1/pipelines/shop", "PUT", SHOP).headers["ETag"] == before.headers["ETag"]
    wrong = json.loads(json.dumps(SHOP).replace('"30d"', '"long"'))
    assert "gate young: max_age" in node.call(1, "/api/v1/pipelines/shop", "PUT", wrong).error()[1]
    (tmp_path / "shop.json").write_text(json.dumps(SHOP))
    assert "already has this document" in ask(node, "pipeline", "apply", tmp_path / "shop.json").stdout


def test_files_take_the_spellings_of_options(node, schema):
    """Nodes of earlier versions could not read them, so they must not be stored."""
    def documents(year, size, no, one, only):
        gates = [{"id": "a", "type": "soak", "min": year, "mandatory": no},
                 {"id": "b", "type": "size", "max_image": size, "applies_to": one}]
        return [{"kind": "pipeline", "name": "typed", "stages": [
                    {"name": "dev", "repositories": "typed-dev/*", "write": "open"},
                    {"name": "prod", "repositories": "typed/*", "write": "promotion-only", "from": "dev",
                     "gates": gates}]},
                {"kind": "quota", "name": "typed/**", "max_bytes": size},
                {"kind": "retention", "name": "typed", "repositories": one, "keep": {"within": year}},
                {"kind": "exception", "name": "typed", "vulnerability": "CVE-2026-1", "repositories": only,
                 "until": time.strftime("%F", time.gmtime(time.time() + 3 * 86400)), "reason": "no"}]

    written = documents("1y", "10Gi", "no", "image", ["typed/*"])
    assert all(schema.is_valid(document) for document in written[:3])
    for document, usual in zip(written, documents("365d", "10GiB", False, ["image"], "typed/*")):
        assert SAME not in apply(node, document)
        assert SAME in apply(node, usual)
        ask(node, document["kind"], "delete", document["name"], "--yes")


def test_old_forms_mix_with_the_new_one(node, tmp_path):
    (tmp_path / "a.yaml").write_text(
        "remote: other\nupstream: http://127.0.0.1:9\nserves: []\n---\n"
        "mirror: second\nfollow: http://127.0.0.1:9\nrepositories: [prod/**]\n---\n"
        "retention: old\nrepositories: old/**\nkeep: all\n---\n"
        "directory: second\nurl: ldaps://127.0.0.1:9\nuser: cn=x\npassword_file: secret\n---\n"
        "groups: [{name: a, grants: ['pull:a/**']}]\n")
    (tmp_path / "secret").write_text("not shown\n")
    said = apply(node, {"kind": "group", "name": "b", "members": ["group:a"]}, "-f", tmp_path / "a.yaml")
    assert [line for line in said.splitlines() if line[0] in "+~-"] == [
        "+ directory second", "+ group a", "+ group b", "+ remote other", "+ remote second", "+ mirror second",
        "+ retention old"]
    assert "not shown" not in said and "+ grants: pull:a/**" in said
    assert SAME in ask(node, "apply", "-f", tmp_path / "a.yaml").stdout


def test_the_remote_of_a_following_mirror_prunes_no_others(node):
    mirrors = [document for document in DOCUMENTS if document["kind"] == "mirror"]
    mirrors.append({"kind": "mirror", "name": "site", "follow": "http://127.0.0.1:9", "repositories": ["a"]})
    assert ask(node, "apply", "-f", "-", "--prune", "-q", text=yaml.safe_dump_all(mirrors)).stdout.split() == [
        "remote/site", "mirror/site"]


@pytest.mark.parametrize("text, words", [
    ("{kind: gruop, name: a}", "document 2: there is no kind 'gruop'; did you mean group?"),
    ("{kind: team, name: a, people: [b]}", "there is no kind 'team'; did you mean group?"),
    ("{kind: group, name: a, member: [b]}", "document 2: group a: member: unknown key; did you mean members?"),
    ("{kind: group, name: a, grants: [pull,push:a]}", "write it in quotes"),
    ("{kind: group}", "it has no name"),
    ("{kind: scanner, name: a}", "it is defined twice, also in standard input, document 1"),
    ("{kind: quota, name: a, max_bytes: much}", "max_bytes: this must be a size"),
    ("{kind: gc, name: a, lease: 1h}", "only untagged can be set"),
    ("{kind: retention, name: a, repositories: [a]}", "retention a: the rule: keep must specify what to keep"),
    ("{kind: retention, name: a, repositories: [a], keep: {all: no}}", "retention a: the rule: keep must specify"),
    ("quota: [{name: a}]", "did you mean quotas?"),
    (json.dumps(SHOP).replace('"max_age": "30d"', '"max_aeg": "30d"'),
     "stages[prod].gates[young].max_aeg: unknown key"),
    (json.dumps(SHOP).replace('"max_age": "30d"', '"max_age": "long"'), "gate young: max_age"),
    (json.dumps(SHOP).replace('"max_age": "30d"', '"max_age": "1d", "maxAge": "2d"'), "specify only max_age")])
def test_lint_names_the_place_of_a_mistake(binary, text, words):
    assert binary
    text = "{kind: scanner, name: a}\n---\n" + text
    assert words in ask(None, "config", "lint", "-f", "-", text=text, code=64).stderr


@pytest.mark.parametrize("gate, words", [
    ({"name": "e2e", "contexts": [], "type": "check"}, '[bad]: unknown type "check"; did you mean status?'),
    ({"type": "aprovals", "min": "many"}, '[bad]: unknown type "aprovals"; did you mean approvals?'),
    ({"type": "horoscope", "sign": "leo"}, '[bad]: unknown type "horoscope"; the valid types are: age, annotations'),
    ({"name": "e2e"}, "webhook, window"),
    ({"type": ["status"]}, "[bad]: set type to one of: age"),
    ({"type": "any", "gates": [{"id": "cves", "level": 1, "type": "scan"}]},
     '[bad].gates[cves]: unknown type "scan"; did you mean vulnerabilities?')])
@pytest.mark.parametrize("step", (1, -1), ids=("first", "last"))
def test_an_unknown_type_of_gate_is_named_before_its_keys(node, gate, words, step):
    stages = [{"name": "dev", "repos": "typo-dev/*", "write": "open"},
              {"name": "prod", "repos": "typo-prod/*", "write": "promotion-only", "from": "dev",
               "gates": [{"id": "bad", **gate}, {"id": "good", "type": "version"}][::step]}]
    text = json.dumps({"kind": "pipeline", "name": "typo", "stages": stages})
    for verb in (("config", "lint"), ("apply",)):
        assert words in ask(node, *verb, "-f", "-", text=text, code=64).stderr
    old = {"pipeline": "typo", "stages": stages}
    if "contexts" not in gate:  # In the older form, an empty value is named first.
        assert words in ask(None, "config", "lint", "-f", "-", text=json.dumps(old), code=64).stderr
    answer = node.call(1, "/api/v1/pipelines/typo", "PUT", old)
    assert answer.status == 400 and words in answer.json()["errors"][0]["message"], answer


def test_the_help_of_apply_names_every_kind(schema):
    listed = ask(None, "apply", "--help").stdout.partition("Kinds: ")[2].partition(".")[0]
    assert sorted(listed.replace(",", " ").split()) == sorted(schema.schema["properties"]["kind"]["enum"])


def test_lint_and_the_schema_take_the_example_of_the_help(schema):
    text = ask(None, "apply", "--help").stdout.partition("A sample file:\n\n")[2].partition("\n\n")[0]
    text = "".join(line[4:] + "\n" for line in text.splitlines())
    assert json.loads(ask(None, "config", "lint", "-f", "-", "-o", "json", text=text).stdout)["warnings"] == []
    assert [schema.is_valid(document) for document in yaml.safe_load_all(text)] == [True, True]
    assert not schema.is_valid(json.loads(json.dumps(SHOP).replace('"type": "age"', '"type": "soak"')))


def test_a_dry_run_shows_effects_and_is_refused_like_the_real_one(node):
    late = {"kind": "group", "name": "late", "members": ["nobody"]}
    for more in ["--dry-run"], []:
        assert "standard input: the group late: " in apply(node, late, *more, code=1)
    node.push_image(1, "dev/shop/web", "1.0", "one")
    promotion = json.loads(ask(node, "promote", "dev/shop/web:1.0", "--to", "prod", "-o", "json", code=2).stdout)["id"]
    said = apply(node, {**SHOP, "stages": [SHOP["stages"][0], {**SHOP["stages"][1], "gates": []}]}, "--dry-run")
    for words in ("~ pipeline shop", "- stages[prod].gates: 4eyes",
                  "stage prod is the final stage, but requires no approval",
                  f"the promotion {promotion} to prod is blocked, and would be ready", "nothing was changed"):
        assert words in said
    assert SAME in apply(node, SHOP)
    said = apply(node, {"kind": "remote", "name": "hub", "upstream": "http://127.0.0.1:9"}, "--dry-run")
    assert "+ serves: 127.0.0.1:9" in said and "preset" not in said
    assert "4eyes of stage prod can no longer pass" in apply(node, {"kind": "user", "name": "ann"}, "--dry-run")


def test_it_asks_before_it_removes(node, tmp_path):
    def at_terminal(document, *words):
        (tmp_path / "a.json").write_text(json.dumps(document))
        return Terminal(*words, "-f", tmp_path / "a.json", env=command.environment(node, None, 1))

    for tag in "abcdefg":
        node.push_image(1, "asked/web", tag, tag)
    rule = {"kind": "retention", "name": "asked", "repositories": ["asked/**"], "keep": {"newest": 1}}
    smaller = {"kind": "group", "name": "web", "members": ["ann"]}
    unrefused = {**DOCUMENTS[5], "deny": []}
    for document, words in ((rule, "6 tags will be removed: asked/web:"), (smaller, "- members: bot"),
                            (unrefused, "- deny: push:dev/x"),
                            ({"kind": "replication", "copies": 2}, "+ copies: 2")):
        with at_terminal(document, "apply") as terminal:
            assert words in terminal.expect("[y/N]")
            terminal.answer("n")
            assert "nothing was changed" in terminal.wait(1)
    for document, words in ({"kind": "group", "name": "new"}, ["apply"]), (smaller, ["config", "apply"]):
        with at_terminal(document, *words) as terminal:
            assert "1 change made" in terminal.wait()


def test_an_export_replaces_one_of_the_old_layout(node, tmp_path):
    ask(node, "config", "export", tmp_path)
    assert "leases:" in (tmp_path / "leases.yaml").read_text()
    apply(node, "scanners: []", "--prune")
    for arguments in ["--to", tmp_path], [tmp_path]:
        ask(node, "config", "export", *arguments)
        assert not {"leases.yaml", "scanners.yaml"} & {path.name for path in tmp_path.iterdir()}
        assert (tmp_path / "gc.yaml").read_text().startswith("# yaml-language-server: $schema=caisson.schema.json\n")
        assert ask(node, "config", "diff", "-f", tmp_path, "--prune", "--kind", "all").stderr == ""
    apply(node, {"kind": "scanner", "name": "ann"})
    assert "- scanner ann" in ask(node, "config", "diff", "-f", tmp_path, "--prune", "--kind", "all", code=1).stdout
    # A failed login must not look like a difference. The directory is down, and might know any valid name.
    ask(node, "config", "diff", "-f", tmp_path, auth=("admin", "wrong"), code=5)
    ask(node, "config", "diff", "-f", tmp_path, auth=("", "wrong"), code=2)


def test_an_earlier_export_leaves_the_refusals_of_a_rule(node, tmp_path):
    rule = node.call(1, "/api/v1/config").json()["settings"]["trust"][0]
    del rule["deny"]
    (tmp_path / "trust.yaml").write_text(json.dumps({"trust": [rule]}))
    assert SAME in ask(node, "config", "apply", "-f", tmp_path).stdout


def test_an_export_removes_no_file_that_a_person_wrote(node, tmp_path):
    (tmp_path / "leases.yaml").write_text("# Of Kubernetes.\napiVersion: coordination.k8s.io/v1\n")
    assert "leases.yaml was not changed" in ask(node, "config", "export", "--to", tmp_path).stderr
    assert (tmp_path / "leases.yaml").exists()


def test_show_prints_what_apply_reads_to_whoever_may_see_it(node, tmp_path):
    reader = ("reader", "a reader's password")
    rights = {"password": reader[1], "bindings": [{"repositories": "**", "actions": ["pull", "push"]}]}
    assert node.call(1, "/api/v1/users/reader", "PUT", rights).status == 201
    for document in DOCUMENTS:
        kind = document["kind"]
        if kind in ("link", "everybody", "gc"):
            continue
        show = (kind, "show", *[document["name"]] * (kind != "bucket"), "-o", "yaml")  # There is one at most.
        text = ask(node, *show).stdout
        assert yaml.safe_load(text) == document
        is_open = kind in ("pipeline", "quota", "replication", "signing-key", "exception", "site")
        assert ask(node, *show, auth=reader, code=0 if is_open else 2).stdout == (text if is_open else "")
        if kind in ("directory", "mirror", "retention", "remote"):
            (tmp_path / "shown.yaml").write_text(text)
            ask(node, kind, "put", *["-f"] * (kind == "remote"), tmp_path / "shown.yaml")
    assert list(yaml.safe_load_all(ask(node, "gc", "show", "-o", "yaml").stdout)) == [
        document for document in DOCUMENTS if document["kind"] == "gc"]
    for auth in None, reader:
        assert ask(node, "replication", "show", "-o", "yaml", auth=auth).stdout == "kind: replication\n"
    assert SAME in apply(node, EVERY_KIND)
    ask(node, "config", "export", auth=reader, code=2)
