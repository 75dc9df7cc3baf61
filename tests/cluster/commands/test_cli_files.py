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
        allowed |= {"owner"} if kind == "pipeline" else set()  # It is stored beside the document, which is parsed here.
        renamed = {"bindings", "pipeline", "link", "retention", "repositories", *["url"] * (kind == "bucket")}
        shown = {"remote", "mirror", "state", "standing", "author", "changed", "by", "removes", "unranked", "force"}
        ours = {name for name in case["then"]["properties"] if not name.endswith("_file")} - {"kind", "name", "grants"}
        assert allowed - renamed - shown - {"name"} == ours - renamed - shown, kind


def test_the_keys_of_files_change_no_digest(node):
    before = node.call(1, "/api/v1/pipelines/shop")
    assert before.json()["stages"][1]["gates"][:2] == [{"id": "young", "type": "age", "maxAge": "30d"},
                                                       {"id": "labels", "type": "annotations",
                                                        "require": {"max_age": "x"}}]
    assert node.call(1, "/api/v1/pipelines/shop", "PUT", before.json()).headers["ETag"] == before.headers["ETag"]
    assert node.call(1, "/api/v1/pipelines/shop", "PUT", SHOP).headers["ETag"] == before.headers["ETag"]
    wrong = json.loads(json.dumps(SHOP).replace('"30d"', '"long"'))
    assert "gate young: max_age" in node.call(1, "/api/v1/pipelines/shop", "PUT", wrong).error()[1]


def test_files_take_the_spellings_of_options(node, schema):
    """The parsers of the log do not read them, so they must not be stored."""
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


def test_a_field_decides_whether_a_scalar_is_a_text(node, schema):
    text = """\
{kind: group, name: 007}
---
{kind: group, name: no, members: ["group:007"]}
---
{kind: trust, name: 1.10, issuer: ci, claims: {project_id: 20, ref_protected: True, value: 1e999}}
---
{kind: mirror, name: 12, remote: hub, repositories: 2048, tags: {match: [1.10, 007], from: 1.10, newest: 007}}
---
kind: pipeline
name: 2024
keys: {ci: {pem: PEM, not_after: 2099-12-01, revoked: false}}
stages:
- {name: 1, repositories: one/*, write: open}
- name: 2
  repositories: two/*
  write: promotion-only
  from: 1
  tags: {keep_revisions: "5"}
  gates:
  - {id: 1, type: annotations, require: {version: 1.10, value: true}}
  - {id: 2, type: attestation, signers: ci, predicate_type: "https://example.com/a",
     conditions: [{pointer: /a, op: in, value: [1.10, "1.10", true]}]}
  - {id: 3, type: vulnerabilities, signers: ci, max: {critical: 0}, ignore: [
     {cve: CVE-2026-1, reason: 1042, until: 2099-12-01}, {cve: CVE-2026-2, reason: a, until: 2099-12-01T01:00:00.5Z}]}
  - {id: 4, type: window, deny: [{since: 2099-12-24 18:00, until: 2099-12-27}]}
""".replace("PEM", json.dumps(next(one["key"] for one in DOCUMENTS if "tool" in one)))
    assert all(schema.is_valid(document) for document in list(yaml.safe_load_all(text))[:4])
    apply(node, text)
    assert SAME in apply(node, text)
    settings = node.call(1, "/api/v1/config").json()["settings"]
    pipeline = node.call(1, "/api/v1/pipelines/2024").json()
    ask(node, "pipeline", "delete", "2024", "--yes")
    assert {"007", "no"} < {group["name"] for group in settings["groups"]}
    assert settings["trust"][0]["claims"] == {"project_id": "20", "ref_protected": "true", "value": "1e999"}
    assert settings["mirrors"][0]["tags"].items() >= {"match": ["1.10", "007"], "from": "1.10", "newest": 7}.items()
    assert pipeline["keys"]["ci"].items() >= {"notAfter": "2099-12-01T00:00:00Z", "revoked": False}.items()
    assert pipeline["stages"][1]["tags"] == {"keepRevisions": 5}
    labels, statement, scan, window = pipeline["stages"][1]["gates"]
    assert labels["require"] == {"version": "1.10", "value": "true"}
    assert statement["conditions"][0]["value"] == [1.1, "1.10", True] and scan["max"] == {"critical": 0}
    assert [one["until"] for one in scan["ignore"]] == ["2099-12-01T00:00:00Z", "2099-12-01T01:00:00.5Z"]
    assert window["deny"] == [{"since": "2099-12-24T18:00:00Z", "until": "2099-12-27T00:00:00Z"}]
    assert "two times" in apply(node, text.replace("type: window", "type: window, tz: Europe/Zurich"), code=64)
    assert "a time such as" in apply(node, text.replace("until: 2099-12-01}", "until: 30d}"), code=64)


def test_a_release_set_has_only_texts(node, tmp_path):
    node.push_image(1, "dev/shop/set", "1.10", "set")
    (tmp_path / "set.yaml").write_text("reason: 007\nimages: [{repo: dev/shop/set, tag: 1.10, tags: 1.20}]\n")
    said = ask(node, "promote", "-f", tmp_path / "set.yaml", "--to", "prod", "--dry-run", "-o", "json", code=2).stdout
    assert '"1.20"' in said


def test_json_is_read_as_python_writes_it(node, tmp_path):
    rule = {"kind": "trust", "name": "json", "issuer": "ci", "claims": {"id": 20, "title": "ship \U0001f680"}}
    (tmp_path / "a.json").write_text(json.dumps(rule, indent="\t"))
    ask(node, "apply", "-f", tmp_path / "a.json")
    assert node.call(1, "/api/v1/config").json()["settings"]["trust"][1]["claims"] == {**rule["claims"], "id": "20"}


@pytest.mark.parametrize("text, words", [
    ("groups: [{name: a}]", "config export --to DIR"),
    ("quotas:\n", "move it out of the directory"),
    ("[{kind: group, name: a}]", "has no kind"),
    ("name: a\nmembers: [ann]", "has no kind"),
    ("Kind: group\nname: a", "has no kind"),
    ("pipeline: 2024\nstages: []", "has no kind"),
    ("remote: hub\nupstream: http://127.0.0.1:9", "has no kind"),
    ("mirror: base\nremote: hub", "has no kind"),
    ("retention: old\nkeep: all", "has no kind"),
    ("directory: corp\nurl: ldaps://127.0.0.1:9", "has no kind"),
    ("{kind: group, name: a, bindings: []}", "bindings: only the API has this key; in a file, write grants"),
    ("kind: group\nname: !secret a", "line 2: this tag"),
    ("name: [a\nkind:  group", "line 2")])
def test_settings_in_a_subfolder_are_never_skipped(binary, tmp_path, text, words):
    assert binary
    files = {"top.yaml": "{kind: group, name: top}", "chart/Chart.yaml": "name: web",
             "chart/templates/deep/pod.yaml": "{{- if .Values.groups }}\nkind: Pod\n{{- end }}",
             "chart/values.yaml": "bucket: a\nregion: b", "ci/gitlab.yml": "test: {script: !reference [a, b]}",
             "ci/role.yaml": "apiVersion: example.com/v1\nkind: Group", "keys/jwks.json": '{"keys": []}'}
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(content)
    assert ask(None, "config", "lint", "-f", tmp_path).stderr.count("is skipped") == len(files) - 1
    (tmp_path / "chart/ours.yaml").write_text(text)
    said = ask(None, "config", "lint", "-f", tmp_path, "--kind", "user", "--kind", "group", code=64).stderr
    assert "chart/ours.yaml" in said and words in said


def test_a_secret_comes_from_a_file_and_is_not_shown(node, tmp_path):
    (tmp_path / "a.yaml").write_text(
        "{kind: directory, name: second, url: 'ldaps://127.0.0.1:9', user: cn=x, password_file: secret}\n---\n"
        "{kind: group, name: a, grants: ['pull:a/**']}\n")
    (tmp_path / "secret").write_text("not shown\n")
    said = apply(node, {"kind": "group", "name": "b", "members": ["group:a"]}, "-f", tmp_path / "a.yaml")
    assert [line for line in said.splitlines() if line[0] in "+~-"] == ["+ directory second", "+ group a", "+ group b"]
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
    ("quota: [{name: a}]", "document 2: this document has no kind"),
    (json.dumps(SHOP).replace('"max_age": "30d"', '"max_aeg": "30d"'),
     "stages[prod].gates[young].max_aeg: unknown key"),
    (json.dumps(SHOP).replace('"max_age": "30d"', '"max_age": "long"'), "gate young: max_age"),
    (json.dumps(SHOP).replace('"max_age": "30d"', '"max_age": "1d", "maxAge": "2d"'), "in a file, write max_age")])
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
    stages = [{"name": "dev", "repositories": "typo-dev/*", "write": "open"},
              {"name": "prod", "repositories": "typo-prod/*", "write": "promotion-only", "from": "dev",
               "gates": [{"id": "bad", **gate}, {"id": "good", "type": "version"}][::step]}]
    text = json.dumps({"kind": "pipeline", "name": "typo", "stages": stages})
    for verb in (("config", "lint"), ("apply",)):
        assert words in ask(node, *verb, "-f", "-", text=text, code=64).stderr
    answer = node.call(1, "/api/v1/pipelines/typo", "PUT", {"pipeline": "typo", "stages": stages})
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
    with at_terminal({"kind": "group", "name": "new"}, "apply") as terminal:
        assert "1 change made" in terminal.wait()


def test_an_export_replaces_an_earlier_one(node, tmp_path):
    ask(node, "config", "export", "--to", tmp_path)
    assert (tmp_path / "scanners.yaml").exists()
    apply(node, SHOP, "--prune", "--kind", "scanner")
    ask(node, "config", "export", "--to", tmp_path)
    assert not (tmp_path / "scanners.yaml").exists()
    assert (tmp_path / "gc.yaml").read_text().startswith("# yaml-language-server: $schema=caisson.schema.json\n")
    assert ask(node, "config", "diff", "-f", tmp_path, "--prune", "--kind", "all").stderr == ""
