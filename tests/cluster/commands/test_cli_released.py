"""What scripts read from released spellings in a pipe is as it was released."""
import re

import pytest

import caisson
from command import environment
from terminal import Terminal

TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"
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


def test_columns_keep_their_places(node, say):
    say("quota set dev/** --bytes 1GiB")
    say("virtual put all --members dev")
    say("group add web --grant pull:dev/**")
    for line, row in (("tag history dev/web:1", rf"{TIME} +created "),
                      ("tag list dev/web", rf"1 .* {MINUTE} +admin "),
                      ("usage", rf"dev/web .* {MINUTE} "),
                      ("quota show", r"dev/\*\* +\d+ +1073741824 "),
                      ("quota list", r"dev/\*\* .* 1\.0 GiB "),
                      ("virtual show all", r"all +dev +-$"),
                      ("group show web", r"members:\n\nMAY +WHERE\npull +dev/\*\*$"),
                      ("audit --object web", rf'{TIME} .* web +\{{.*"pull:dev/\*\*"')):
        assert re.search("^" + row, say(line), re.M), line
    assert re.search(r" leader +yes( +\d+){3} +[\d.]+[KMGTP] ", say("cluster status", code=1))
    with Terminal("tag", "history", "dev/web:1", env=environment(node, node=1)) as terminal:
        assert re.search(MINUTE, terminal.wait())


def test_headings_depend_on_the_spelling_only_in_a_pipe(node, say):
    say("quota set headings/** --bytes 1GiB")
    say("read-only create headings/** --reason moving")
    for old, new, released, current in (("quota show", "quota list", "MAX BYTES", "MAX SIZE"),
                                        ("settings read-only", "read-only list", "TEXT", "REASON"),
                                        ("audit", "audit list", "BEFORE -> AFTER", "CHANGE")):
        assert released in say(old).splitlines()[0] and current in say(new).splitlines()[0], old
        with Terminal(*old.split(), env=environment(node, node=1)) as terminal:
            assert current in terminal.wait(), old


def test_what_was_silent_leaves_stdout_to_the_key(say):
    assert say("group add quiet") == say("group remove quiet") == ""
    assert say("robot add quiet --person admin").startswith("cai_") and say("robot remove quiet") == ""


def test_a_malformed_name_exits_as_it_did(say):
    for line in ("undelete BAD:1", "tag expire BAD:1 --in 1d", "promote BAD:1 --to test", "gc why none"):
        say(line, code=1)
    for line in ("tag restore BAD:1", "tag expire dev/web --in 1d"):
        say(line, code=64)


def test_no_password_is_asked_for(node):
    without = {key: value for key, value in environment(node, node=1).items() if key != "CAISSON_PASSWORD"}
    with Terminal("usage", "--user", "admin", env=without) as terminal:
        assert "--password-file" in terminal.wait(64)
