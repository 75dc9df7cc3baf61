"""All commands follow the same rules for tables, exit codes and prompts."""
import re

import pytest

import caisson
from command import environment
from terminal import Terminal

MINUTE = r"\d{4}-\d\d-\d\d \d\d:\d\d"


@pytest.fixture(name="node", scope="module")
def _node(binary):  # pylint: disable=unused-argument
    node = caisson.Cluster(nodes=1)
    node.push_image(1, "dev/web", "1", "one")
    yield node
    node.close()


@pytest.fixture(name="say")
def _say(node, run):
    def call(line, code=0):
        done = run(*line.split(), env=environment(node, node=1))
        assert done.returncode == code, done
        return done.stdout
    return call


def test_a_pipe_gets_what_wide_prints(node, say):
    say("quota create dev/** --bytes 1GiB")
    say("virtual create all --member dev")
    say("group create web --grant pull:dev/**")
    for line, row in (("tag history dev/web:1", rf"{MINUTE} +created "),
                      ("tag list dev/web", rf"1 .* {MINUTE} +admin "),
                      ("quota show", r"dev/\*\* .* 1\.0 GiB "),
                      ("virtual show all", r"Members: +dev$"),
                      ("group show web", r"Grants: +pull:dev/\*\*$")):
        assert re.search("^" + row, say(line), re.M), line
        with Terminal(*line.split(), "-o", "wide", env=environment(node, node=1)) as terminal:
            assert re.search("^" + row, terminal.wait(), re.M), line


def test_only_cluster_status_fails_on_a_single_node(say):
    assert "This is the only node" in say("status")
    assert re.search(r" leader +yes( +\d+){3} +[\d.]+ [KMGTP]iB ", say("cluster status", code=1))


def test_an_invalid_value_exits_with_64(say):
    for line in ("tag restore BAD:1", "tag expire BAD:1 --for 1d", "tag expire dev/web --for 1d", "gc why none",
                 "promote BAD:1 --to test", "rollback prod --to-revision x --pipeline shop", "gc update --lease 1s",
                 "tag expire dev/web:1 --for soon"):
        say(line, code=64)
    say("tag expire dev/web:1 --for 1d")


def test_a_deletion_asks_at_a_terminal(node, say):
    say("quota create asked/** --tags 7")
    for answer, code in (("n", 1), ("y", 0)):
        with Terminal("quota", "delete", "asked/**", env=environment(node, node=1)) as terminal:
            terminal.expect("[y/N]")
            terminal.answer(answer)
            terminal.wait(code)
        assert ("asked/**" in say("quota list")) == (answer == "n")


def test_a_missing_password_is_asked_for(node):
    without = environment(node, node=1)
    password = without.pop("CAISSON_PASSWORD")
    with Terminal("tag", "list", "dev/web", "--user", "admin", env=without) as terminal:
        terminal.expect("Password of admin")
        terminal.answer(password)
        assert "TAG" in terminal.wait()
