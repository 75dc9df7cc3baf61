"""Habits from other command lines work, and the help topics are complete and correct."""
import json
import re

import pytest

import caisson
from command import environment
from terminal import Terminal
from versions import wait_announced

PIPELINE = """kind: pipeline
name: shop
keys:
  ci:
    builders: ["https://ci.example/*"]
    verifiers: ["https://verifier.example"]
    pem: |
      -----BEGIN PUBLIC KEY-----
      MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEvS86ECLpGSvwqgvvvjG89a12VFP6
      qq5bXI4dTtiQXyO0rCkzjmzTBguMGp9c1zbp8NbOJQXLLTSoXk2dFZddpQ==
      -----END PUBLIC KEY-----
stages:
  - {name: dev, repositories: "dev/*", write: open}
  - name: prod
    repositories: "prod/*"
    write: promotion-only
    from: dev
    gates:
"""


@pytest.fixture(name="node", scope="module")
def _node(binary):  # pylint: disable=unused-argument
    node = caisson.Cluster(nodes=1)
    wait_announced(node)
    yield node
    node.close()


@pytest.fixture(name="say")
def _say(node, run):
    def call(*arguments, code=0, **variables):
        done = run(*arguments, env={**environment(node, node=1), **variables})
        assert done.returncode == code, done
        return done
    return call


def test_common_options_can_come_before_the_command(node, say):
    pipelines = say("pipeline", "list", "-o", "json").stdout
    for leading in (["--server", node.url(1), "-o", "json"], ["-ojson", "--url", node.url(1)]):
        assert say(*leading, "pipeline", "list", CAISSON_URL="invalid://").stdout == pipelines
    assert say("-q", "whoami").stdout == say("whoami", "-q").stdout
    say("--dry-run", "group", "create", "tried")
    assert "tried" not in say("group", "list").stdout


def test_login_accepts_u_for_the_user(node, say, tmp_path):
    done = say("login", "-u", node.admin[0], "-q", CAISSON_USER="nobody", DOCKER_CONFIG=str(tmp_path),
               XDG_RUNTIME_DIR=str(tmp_path), XDG_STATE_HOME=str(tmp_path), HOME=str(tmp_path))
    assert done.stdout == node.admin[0] + "\n"


def test_wait_needs_no_duration_and_leaves_an_argument_alone(say):
    for arguments in (["--wait"], ["--wait", "-q"], ["--wait", "90s"]):
        say("health", *arguments)
    missing = say("scan", "run", "1dev/web:1", code=1).stderr
    for arguments in (["--wait", "1dev/web:1"], ["--wait", "1m30s", "1dev/web:1"]):
        assert say("scan", "run", *arguments, code=1).stderr == missing
    assert "not a duration" in say("scan", "run", "--wait", "90", "dev/web:1", code=64).stderr


def test_years_kubernetes_sizes_and_a_note_about_months(say):
    done = say("retention", "create", "1y", "--repositories", "old/**", "--keep-within", "1y", "--keep-pulled=6m")
    assert "6m means 6 minutes; for 6 months, write 180d" in done.stderr
    keep = json.loads(say("retention", "show", "1y", "-o", "json").stdout)["keep"]
    assert (keep["within"], keep["pulled"]) == ("365d", "6m")
    say("quota", "create", "big/**", "--bytes", "10Gi")
    assert "10.0 GiB" in say("quota", "show", "big/**").stdout


def test_lists_hide_columns_instead_of_folding(node, say):
    for command in (["audit", "list"], ["user", "list"]):
        with Terminal(*command, env=environment(node, node=1), columns=36) as terminal:
            terminal.expect("Use -o wide to show all.")
            assert not terminal.text.splitlines()[1].startswith("    "), terminal.text
        assert "hidden" not in say(*command).stderr


def test_help_has_a_valid_example_of_every_gate(run):
    def lint(gates):
        return run("config", "lint", "-f", "-", input=PIPELINE + gates)

    text = run("help", "gates").stdout
    examples = "".join(line + "\n" for line in text.splitlines() if line.startswith("    "))
    types = re.findall(r"^([a-z-]+)(?::|$)", text, re.M)
    assert {"age", "window"} <= set(types) and types == re.findall(r"- \{id: \S+ type: ([a-z-]+)", examples)
    assert lint(examples).returncode == 0, lint(examples)
    for topic in ("gates", "patterns"):
        assert topic in run("--help").stdout.split()
        assert max(map(len, run("help", topic).stdout.splitlines())) <= 80
