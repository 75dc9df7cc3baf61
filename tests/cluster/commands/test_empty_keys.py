"""An empty key in a settings file is refused with its line by every command, and exports remain valid.
tests/unit/commands/node_forms.c goes through all keys."""
import subprocess

import pytest

import caisson
from command import environment
from versions import _released  # noqa: F401 (a fixture)
from versions import binary, wait_announced

RULE = "repositories: [apps/**]\nkeep: {newest: 1}\n"
PIPELINE = """name: shop
stages:
- {name: dev, repositories: dev/*, write: open}
- name: prod
  repositories: prod/*
  write: promotion-only
  from: dev
  gates:
  - id: either
    type: any
    gates:
    - id: soak
      type: soak
      min:
"""
REFUSED = [
    ("kind: retention\nname: r\n" + RULE + "tags:\n#- pr-*\n", "line 5: tags: ", 'the default, ["*"]'),
    ("kind: group\nname: g\n---\n---\nkind: retention\nname: r\n" + RULE + "kinds: ~\n", "line 9: kinds: ", "remove"),
    ("kind: retention\nname: r\n" + RULE + "tags:\n- pr-*\n-\n", "line 7: tags[2]: ", "remove it"),
    ("kind: retention\nname: r\nrepositories: [a]\nkeep:\n", "line 4: keep: ", "give it a value"),
    ("kind: retention\nname: r\n" + RULE + "tags:\n", "line 5: tags: ", "give it a value"),
    ("kind: remote\nname: a\nallow: []\n", "line 3: allow: ", "remove"),
    ("kind: remote\nname: a\ndeny:\n", "line 3: deny: ", "write []"),
    ('kind: directory\nname: a\nuser_filter:\n', "line 3: user_filter: ", "give it a value"),
    ("kind: trust\nname: a\nclaims:\n  sub: a\n  ref:\n", "line 5: claims.ref: ", "remove"),
    ('{"kind": "exception",\n "package": null}', "line 2: package: ", "remove"),
    ("kind: pipeline\n" + PIPELINE, "line 15: stages[prod].gates[either].gates[soak].min: ", "give it a value"),
]
SETTINGS = """kind: remote
name: hub
upstream: http://127.0.0.1:1
serves: []
---
{kind: mirror, name: base, remote: hub, repositories: [a/b], tags: {match: [a]}}
---
{kind: virtual, name: all, members: [apps, hub]}
---
{kind: user, name: ann}
---
{kind: robot, name: ci, person: ann}
---
{kind: group, name: web}
---
{kind: quota, name: "q/**", max_tags: 5}
---
{kind: cache, name: "c/**", max_bytes: 1GB}
---
{kind: retention, name: old, repositories: ["x/**"], keep: {newest: 1}}
---
{kind: scanner, name: scans}
---
{kind: webhook, name: chat, url_secret: chat}
---
{kind: pipeline, name: shop, groups: {}, stages: [{name: dev, repositories: dev/*, write: open},
 {name: prod, repositories: prod/*, write: promotion-only, from: dev, gates: [], rollback: {gates: []}}]}
"""


def refusal(run, path, text, *words):
    path.write_text(text)
    done = run(*words, path)
    assert done.returncode != 0, done
    return done.stderr


def test_an_empty_key_is_refused_with_its_line(run, tmp_path):
    for text, place, advice in REFUSED:
        message = refusal(run, tmp_path / "a.yaml", text, "config", "lint", "-f")
        assert f"{place}must not be empty" in message and advice in message, message
    (tmp_path / "a.yaml").write_text("kind: retention\nname: r\n" + RULE + "stages:\n---\n"
                                     "kind: remote\nname: hub\npreset: docker-hub\nkeep:\nfixed: ~\ndeny: []\n")
    assert run("config", "lint", "-f", tmp_path / "a.yaml").returncode == 0


def test_every_command_that_reads_settings_refuses_it(run, tmp_path):
    rule = "kind: retention\nname: r\n" + RULE + "tags:\n"
    pipeline = "kind: pipeline\n" + PIPELINE
    for command, text, line in [
        ("apply -f", rule, 5), ("config diff -f", rule, 5), ("apply -f", "kind: remote\nname: a\nallow:\n", 3),
        ("apply -f", "kind: mirror\nname: a\nremote: b\nrepositories: [c]\ntags:\n", 5),
        ("apply -f", pipeline, 15), ("pipeline create -f", pipeline, 15), ("pipeline update -f", pipeline, 15),
    ]:
        message = refusal(run, tmp_path / "a.yaml", text, *command.split())
        assert f"line {line}: " in message and "must not be empty" in message, (command, message)


@pytest.mark.long
def test_exports_of_the_last_release_are_accepted(fresh_cluster, released, tmp_path):
    with binary(released):
        cluster = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")
    wait_announced(cluster)

    def call(program, *words, text=None):
        done = subprocess.run([program, *words], input=text, capture_output=True, text=True, timeout=60,
                              env=environment(cluster, node=1), check=False)
        assert done.returncode == 0, done

    call(caisson.BINARY, "apply", "-f", "-", text=SETTINGS)
    for i, program in enumerate((released, caisson.BINARY)):
        call(program, "config", "export", "--to", tmp_path / str(i))
        call(caisson.BINARY, "config", "diff", "-f", tmp_path / str(i))
