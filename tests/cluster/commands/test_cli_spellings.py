"""Words that are no command, option or argument are refused before anything is sent.
tests/unit/commands/cli_grammar.c has the grammar."""
import re

import pytest

# Scripts for 0.11 may have these. None may be taken for another command, such as one with a default verb.
REMOVED_COMMANDS = re.split(r",\s+", """
    access test, audit, cache put, cache remove, candidates, cluster ca, cluster move, cluster remove,
    cluster token, config apply, diff, digest, directory put, directory remove, drill, drill report, env, explain,
    export, freeze, freeze lift, gc, gc settings, group add, group remove, history, holds, import, issuer put,
    issuer remove, key add, key remove, lease end, lease put, lock, mirror put, mirror remove, mirror status,
    override, pipeline apply, pipeline change, policy apply, policy lint, policy test, promotions, quarantine,
    quarantine lift, quota set, receipt, remote check, remote drop, remote gone, remote mirror-config, remote put,
    remote remove, remote wanted, repository aliases, repository unalias, retention ignore, retention put,
    retention remove, robot add, robot remove, scrub start, scrub status, settings read-only, settings reset,
    settings set, settings show, signing-key, signing-key add, signing-key remove, status-check, trust add,
    trust remove, undelete, uploads, uploads cancel, usage, user add, user passwd, user remove, verify-copies,
    virtual explain, virtual put, virtual remove""".strip())
REMOVED_OPTIONS = {
    "approve 01KA": "--comment", "reject 01KA": "--comment", "promotion cancel 01KA": "--comment --plan",
    "backup create": "--to", "backup verify backups": "--at",
    "backup restore backups": "--at --repository --into --overwrite --as-release --server --user --password-file "
                              "--ca-file",
    "cluster join": "--token", "cluster recover": "--check", "config diff": "--files --only", "config export": "--only",
    "login": "--expires", "robot rotate ci": "--expires", "promote dev/web:1": "--key --set",
    "rollback prod": "--key --image", "remote freeze hub": "--lift", "repository rename a b": "--alias-for",
    "tag expire dev/web:1": "--in --list", "user unlink ann": "--id",
}


@pytest.fixture(name="refusal")
def _refusal(run):
    def call(line):
        done = run(*line.split(), env={"CAISSON_URL": "http://127.0.0.1:1"})
        assert (done.returncode, done.stdout) == (64, ""), done
        return done.stderr
    return call


def test_a_removed_command_is_unknown(refusal):
    for name in REMOVED_COMMANDS:
        for line in (name, f"{name} prod", f"{name} --dry-run"):
            assert re.search(r"there is no command|Usage: caisson \S+ VERB", refusal(line)), line


def test_a_removed_option_or_argument_is_unknown(refusal):
    for line, options in REMOVED_OPTIONS.items():
        for option in options.split():
            assert f"has no option {option};" in refusal(f"{line} {option} value")
    assert "does not accept the argument 'settings'" in refusal("config export settings")


def test_a_known_command_tries_the_server(run):
    for line in ("gc run", "holds ls", "config export --to settings", "tag expire dev/web:1 --for 1d"):
        assert run(*line.split(), env={"CAISSON_URL": "http://127.0.0.1:1"}).returncode == 5, line


def test_habits_lead_to_the_command(refusal):
    assert "  caisson user list\n" in refusal("get users")
    assert "  caisson user show\n" in refusal("get user ann")
    assert "  caisson group create\n" in refusal("group add web")


def test_both_forms_print_the_same_completion_script(run):
    for shell in ("bash", "zsh", "fish"):
        assert run("completion", shell).stdout == run("help", "--completion", shell).stdout != ""
