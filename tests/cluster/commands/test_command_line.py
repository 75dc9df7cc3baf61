"""Mistakes on the command line: each gets a message and an exit code, and does no damage."""
import pathlib
import re
import subprocess

import pytest

import caisson

from command import listed, offered


def fits(text):
    return max(map(len, text.splitlines())) <= 80


def test_the_first_screen_is_short_and_leads_to_every_command(run):
    done = run("--help")
    assert done.returncode == 0 and len(done.stdout.splitlines()) <= 45 and fits(done.stdout)
    nouns = re.findall(r"^  (\S+) +\S+ \S", done.stdout.partition("Common nouns")[2].partition("\n\n")[0], re.M)
    assert len(nouns) == 12 and set(nouns) < {name.split()[0] for name in offered(run)}, nouns
    assert "caisson help --all" in done.stdout
    long_help = run("help", "--all").stdout
    assert fits(long_help) and fits(run("help", "exit-codes").stdout)
    for line in ("--help --all", "-h --all", "help all", "--help all"):
        done = run(*line.split())
        assert (done.returncode, done.stdout) == (0, long_help), line


@pytest.mark.slow
def test_each_command_has_its_own_help(run):
    names = offered(run)
    assert {"serve", "cluster init", "completion"} <= set(names) and "credential-provider" not in names
    for name in names:
        own = run(*name.split(), "--help")
        assert own.returncode == 0 and "\nUsage: caisson " in own.stdout and fits(own.stdout), name
    assert run("help", "user", "list").stdout == run("user", "list", "--help").stdout
    assert "--server URL" in run("help", "user", "list").stdout and "--yes" not in run("help", "user", "list").stdout
    assert "--yes" in run("help", "user", "delete").stdout and "--output" not in run("help", "serve").stdout


def test_a_noun_lists_its_verbs(run):
    for done in (run("quota", "--help"), run("help", "quota"), run("quotas", "-h")):
        assert done.returncode == 0 and done.stderr == "", done
        assert listed(done.stdout) == [f"quota {verb}" for verb in ("list", "show", "create", "update", "delete")]
    assert "gc run" in listed(run("gc", "--help").stdout)
    assert run("nonsense", "--help").returncode == 64
    done = run("quota", "-q", "list")
    assert done.returncode == 64 and done.stderr.startswith("caisson: the verb must follow 'quota' directly"), done


@pytest.mark.parametrize("line, suggested", [
    ("srve", ["serve"]),
    ("cluster statsu", ["cluster status"]),
    ("list users", ["user list"]),
    ("user get", ["user show"]),
    ("user delte", ["user delete"]),
    ("usr delte", ["help user"]),
    ("ls", []),
    ("dril", ["help drill"]),
    ("undelet", []),
])
def test_a_suggestion_is_never_a_change_by_accident(run, line, suggested):
    done = run(*line.split())
    assert done.returncode == 64 and "there is no command" in done.stderr
    assert re.findall(r"^  caisson (.*)", done.stderr, re.M) == suggested


def test_the_version_names_the_commit(run):
    done = run("--version")
    assert done.returncode == 0 and run("version").stdout == done.stdout
    assert re.fullmatch(r"caisson \d+\.\d+\.\d+( \(commit [0-9a-f]{12,}(, modified)?\))?" +
                        caisson.version_note() + "\n", done.stdout), done.stdout


def test_the_manual_page_has_every_command_and_reads_well(run):
    page = run("help", "--man")
    assert page.returncode == 0
    done = subprocess.run(["groff", "-man", "-Tutf8", "-ww", "-P-c"], input=page.stdout, text=True,
                          capture_output=True, timeout=30)
    assert done.returncode == 0 and done.stderr == "", done.stderr[:2000]
    text = re.sub(".\b", "", done.stdout).replace("\u2010", "-").replace("\u2212", "-")
    for name in offered(run):
        assert "caisson " + name in text, name
    assert "Usage: caisson user list" in text
    for line in run("help", "exit-codes").stdout.splitlines()[1:]:
        assert line.strip() in text, line


@pytest.mark.parametrize("arguments, words", [
    (["--config", "x", "serve"], "come after the command"),
    (["--url", "http://127.0.0.1:1", "webhook", "create", "x"], "has its own --url"),
    (["users", "ls", "-f"], "'user list' has no option -f"),
    (["login", "--password=secret"], "has no option --password; did you mean --password-file?"),
    (["serve", "-o", "json"], "has no option -o"),
    (["cluster"], "  cluster init   "),
    (["serve", "--nonsense"], "has no option --nonsense"),
    (["serve", "--config"], "needs a value"),
    (["serve", "extra"], "the argument 'extra'"),
    (["cluster", "status", "-o", "xml"], "table, wide, json or yaml"),
    (["cluster", "status", "--server", "ftp://localhost"], "must be a URL"),
    (["cluster", "join", "--data-dir", "x", "--name", "y"], "--peer is required"),
    (["user", "create", "a b"], "specify one user"),
    (["group", "delete", ""], "name one group"),
    (["robot", "delete", "a" * 65], "name one robot"),
    (["access", "why", "alice", "pull", "dev/web?x"], "specify a user (optional), an action and a repository"),
    (["user", "list", "--user", "ci"], "--password-file"),
])
def test_a_wrong_command_line_says_what_is_wrong(run, tmp_path, arguments, words):
    done = run(*arguments, cwd=tmp_path)
    assert done.returncode == 64
    assert words in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_nobody_there_is_exit_code_5(run):
    done = run("cluster", "status", "--server", "http://127.0.0.1:1")
    assert done.returncode == 5
    assert "does not respond" in done.stderr


@pytest.mark.parametrize("text, words", [
    ("name: a\nlissten: 127.0.0.1:1\n", ":2: lissten: unknown key; the valid keys are: data_dir"),
    ("data_dir: /nonexistent/caisson\n", ":1: data_dir: directory /nonexistent/caisson"),
    ("open: true\nopen: true\n", ":2: open: is given twice"),
    ("workers: 0\n", ":1: workers: must be from 1"),
    ("tls: [\n", "while parsing"),
])
def test_a_bad_configuration_is_named_by_file_line_and_key(run, tmp_path, text, words):
    path = tmp_path / "caisson.yaml"
    path.write_text(text)
    done = run("serve", "--config", path, cwd=tmp_path)
    assert done.returncode == 1
    assert str(path) in done.stderr
    assert words.replace("while parsing", ":") in done.stderr
    assert [entry.name for entry in tmp_path.iterdir()] == ["caisson.yaml"]


def test_serve_does_not_start_a_registry_that_it_was_not_asked_for(run, tmp_path):
    (tmp_path / "data").mkdir()
    done = run("serve", "--data-dir", tmp_path / "data")
    assert done.returncode == 1
    assert "contains no node" in done.stderr
    (tmp_path / "data" / "photos").write_text("x")
    done = run("serve", "--data-dir", tmp_path / "data", "--init")
    assert done.returncode == 1
    assert "photos" in done.stderr
    assert [entry.name for entry in (tmp_path / "data").iterdir()] == ["photos"]


def test_join_with_a_bad_token_or_no_member_makes_nothing(run, tmp_path):
    place = ["--data-dir", tmp_path / "d", "--name", "n", "--peer", "127.0.0.1:1"]
    done = run("cluster", "join", *place, input="caisson-join-1.abc")
    assert done.returncode != 0 and "mistyped" in done.stderr
    token = "caisson-join-1." + "0" * 32 + "." + "a" * 64 + "." + "b" * 32
    done = run("cluster", "join", *place, "--timeout", "1s", input=token)
    assert done.returncode == 5
    assert "127.0.0.1:1" in done.stderr
    assert not pathlib.Path(tmp_path / "d" / "node.json").exists()
