"""The reference pages name what the program has, and nothing else. Routes and configuration keys are compared by
tests/unit/node_openapi.c and node_config_keys.c, limits by test_limits.py, a node's metrics by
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


def test_the_page_of_commands_is_current(binary):
    made = subprocess.run([binary, "help", "--markdown"], check=True, capture_output=True, text=True, timeout=30)
    if made.stdout != (REFERENCE / "commands.md").read_text():
        pytest.fail("renew the page: build/caisson help --markdown >docs/reference/commands.md", pytrace=False)


def test_the_page_of_commands_has_every_command_and_variable(binary):
    page = (REFERENCE / "commands.md").read_text()
    listed = subprocess.run([binary, "help", "--all"], check=True, capture_output=True, text=True, timeout=30)
    commands = set(re.findall(r"^  ([a-z][a-z-]*(?: [a-z-]+)?)  ", listed.stdout, re.M))
    assert "tag delete" in commands and commands <= set(re.findall("^#+ caisson (.*)", page, re.M))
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
