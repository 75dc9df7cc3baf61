"""The reference pages name what the program has, and nothing else. Routes and configuration keys are compared by
tests/unit/server/node_openapi.c and node_config_keys.c, limits by test_limits.py, a node's metrics by
test_observability.py."""
import re
import subprocess

import pytest

import caisson

REFERENCE = caisson.ROOT / "docs" / "reference"


def sources(*folders):
    return "\n".join(path.read_text() for folder in folders for path in (caisson.ROOT / folder).rglob("*.c"))


def described(page):
    """Returns the names in the first cells of a page's tables, in rows whose last cell is not empty."""
    cells = re.findall(r"^\| (`[^|]+) \|.* [^| ][^|]* \|$", (REFERENCE / page).read_text(), re.M)
    return sorted(name for cell in cells for name in re.findall("`([^`]+)`", cell))


def command_reference(binary, *options):
    return subprocess.run([caisson.ROOT / "scripts/command-reference", "--program", binary, *options],
                          capture_output=True, text=True, timeout=30)


def help_of(binary, *words):
    return subprocess.run([binary, "help", *words], check=True, capture_output=True, text=True, timeout=30).stdout


def test_the_pages_of_commands_are_current(binary):
    done = command_reference(binary, "--check")
    if done.returncode != 0:
        pytest.fail(done.stdout + done.stderr, pytrace=False)


def test_outdated_missing_and_left_over_pages_are_reported_and_renewed(binary, tmp_path):
    assert command_reference(binary, "--folder", tmp_path).returncode == 0
    (tmp_path / "commands.md").write_text("# Commands\n")
    (tmp_path / "commands/tag.md").rename(tmp_path / "commands/label.md")
    done = command_reference(binary, "--folder", tmp_path, "--check")
    assert done.returncode == 1 and done.stdout.splitlines() == [
        "commands.md is outdated", "commands/label.md is left over", "commands/tag.md is missing"]
    assert command_reference(binary, "--folder", tmp_path).stdout.splitlines() == [
        "wrote commands.md", "deleted commands/label.md", "wrote commands/tag.md"]
    assert command_reference(binary, "--folder", tmp_path, "--check").returncode == 0


@pytest.mark.parametrize("command, line", [
    ("tag list", []), ("tag delete", ["all"]), ("serve", ["none"]), ("login", ["--output --quiet --ca-file"])])
def test_the_reference_names_common_options_only_if_they_differ_from_the_usual_ones(command, line, binary):
    section = help_of(binary, "--markdown").split(f"# caisson {command}\n")[1].split("\n#")[0]
    assert re.findall("^Common options: (.*)", section, re.M) == line


def test_the_reference_has_every_command_and_variable(binary):
    commands = set(re.findall(r"^  ([a-z][a-z-]*(?: [a-z-]+)?)  ", help_of(binary, "--all"), re.M))
    assert "tag delete" in commands
    assert commands <= set(re.findall("^#+ caisson (.*)", help_of(binary, "--markdown"), re.M))
    for command in commands:
        name = command.split()[0] if " " in command else "one-word"
        assert f"\n## caisson {command}\n" in (REFERENCE / f"commands/{name}.md").read_text()
    page = (REFERENCE / "commands.md").read_text()
    environment = page.split("\n## Environment\n")[1].split("\n## ")[0]
    assert set(re.findall(r"CAISSON_\w+", environment)) == set(re.findall(r'"(CAISSON_\w+)"', sources("cli")))


def test_every_metric_is_described():
    """From the sources, which also have those that a node prints only under some condition."""
    names = re.findall(r'(?:"|# TYPE )((?:caisson|process)_\w+)', sources("node"))
    assert described("metrics.md") == sorted({re.sub("_(bucket|sum|count)$", "", name) for name in names})


def test_every_audit_action_is_described():
    """test_audit.py compares that list with what the sources write."""
    actions = re.findall(r'"([a-z-]+\.[a-z-]+)"', (caisson.ROOT / "store/catalog/audit/kinds.c").read_text())
    assert described("audit-actions.md") == sorted(actions)


def test_every_described_key_of_the_configuration_exists():
    keys = re.findall(r'^KEY\("([^"]+)"', (caisson.ROOT / "node/core/config_keys.def").read_text(), re.M)
    assert described("configuration.md") == sorted(keys)


def test_the_figures_of_the_readme_are_those_of_the_benchmarks():
    section = (caisson.ROOT / "README.md").read_text().split("\n## Figures\n")[1].split("\n## ")[0]
    page = (caisson.ROOT / "docs/reference/benchmarks.md").read_text()
    rows = [row.rstrip("| ") for row in re.findall(r"^\| .*", section, re.M)[1:]]
    assert rows and [row for row in rows if row not in page] == []


def test_the_benchmarks_have_a_table_for_each_question():
    """`scripts/bench --write` finds the place of a table by the command that stands before it."""
    source = (caisson.ROOT / "tests/bench/questions.py").read_text()
    names = re.findall(r'"([a-z-]+)": (?:\w+\.)?ask_', source)
    marks = []
    for page in ("reference/benchmarks.md", "internals/benchmark-targets.md"):
        before = re.split(r"(?:^\|.*\n)+", (caisson.ROOT / "docs" / page).read_text(), flags=re.M)[:-1]
        marks += [[name for name in ("--write", *names) if f"`scripts/bench {name}`" in text] for text in before]
    assert names and sorted(filter(None, marks)) == sorted([name] for name in ("--write", "--write", *names))


def test_each_command_is_timed_or_excused(monkeypatch):
    """By `scripts/bench growth`, which would otherwise refuse to start at the next release."""
    monkeypatch.syspath_prepend(caisson.ROOT / "tests/bench")
    import growth_commands
    assert growth_commands.unaccounted() == []
    monkeypatch.delitem(growth_commands.EXCUSED, "gc forget")
    monkeypatch.setitem(growth_commands.EXCUSED, "tag show", "it is timed")
    assert growth_commands.unaccounted() == ["gc forget", "tag show"]
