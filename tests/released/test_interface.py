"""Each line of the last release's interface.txt holds, unless the upgrade notes remove it and say what to use."""
import pathlib
import re

import pytest

import caisson
import interface

pytestmark = pytest.mark.long
LIST, = pathlib.Path(__file__).parent.glob("*/interface.txt")
NOTES = caisson.ROOT / "docs/reference/upgrade-notes.md"


def rows(notes, *columns):
    """Yields the rows of all tables with these columns, as lists of cells. A row without advice does not count."""
    for body in re.findall(rf"^\| {' [|] '.join(columns)} \|\n\|[-|]+\n((?:\|.*\n)+)", notes, re.M):
        for line in body.splitlines():
            cells = [cell.strip() for cell in line.split("|")[1:-1]]
            if all(cells):
                yield cells


def removed(notes):
    """Returns what the notes remove, in the words of facts."""
    names = set()
    for cell, _ in rows(notes, "removed", "use"):
        if command := re.fullmatch(rf"`({interface.COMMAND})`( \(without a verb\)| [A-Z]+)?", cell):
            names.add(f"command {command[1]}")
        names |= {f"environment {name}" for name in re.findall(r"`(CAISSON_\w+)`", cell)}
    for commands, options, _ in rows(notes, "command", "removed", "use"):
        names |= {f"command {command} {option}" for command in re.findall(rf"`({interface.COMMAND})`", commands)
                  for option in re.findall(r"`(--?[a-z][a-z-]*)", options)}
    return names


def command_of(fact):
    """A command takes its options and exit codes with it."""
    return re.sub(r" (-|exits with ).*", "", fact) if fact.startswith("command ") else None


@pytest.fixture(scope="module")
def facts():
    lines = LIST.read_text().splitlines()
    keys = [line.removeprefix("key ") for line in lines if line.startswith("key ")]
    commands = [line.removeprefix("command ") for line in lines if command_of(line) == line]
    return set(interface.facts(keys, commands))


def test_all_that_scripts_rely_on_is_there_or_in_the_upgrade_notes(facts):
    wanted, named = set(LIST.read_text().splitlines()), removed(NOTES.read_text())
    gone = {fact for fact in wanted - facts if not {fact, command_of(fact)} & named}
    assert wanted and not gone, "gone:\n" + "\n".join(sorted(gone))


def test_what_the_upgrade_notes_remove_is_gone(facts):
    """The program is asked too, because it may accept what its help does not show."""
    def exists(name):
        return name in facts if command_of(name) is None else interface.accepts(name.removeprefix("command "))

    assert exists("command promote") and exists("command promote --to")
    assert sorted(filter(exists, removed(NOTES.read_text()))) == []


def test_only_a_row_with_advice_removes_something():
    notes = ("| removed | use |\n|---|---|\n| `a b` | `c` |\n| `d` | |\n\n"
             "| command | removed | use |\n|---|---|---|\n| `e`, `f` | `--g X` | `--h` |\n| `e` | `--i` | |\n")
    assert removed(notes) == {"command a b", "command e --g", "command f --g"}
