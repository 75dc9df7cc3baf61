"""Every command and option that a text of the product names exists. test_manual_text.py does that for the manual."""
import re
import subprocess

import pytest

import caisson

FOLDERS = ("base", "raft", "store", "promotion", "node", "cli", "scripts/packaging")
# apply stores these names, so they cannot change. promotion/wording/migrations/ replaces them in all answers.
STORED = {
    "promotion/evaluation/link.c": {"freeze lift", "quarantine lift"},
    "promotion/pipelines/policy_load.c": {"pipeline apply"},
    "promotion/plans/plan_restoring.c": {"env"},
    "promotion/wording/migrations/former_wordings.c": {"status-check", "verify-copies"},
    "store/catalog/access/joining.c": {"cluster token"},  # Only in the replay of a log from before level 7.
}
# These follow "caisson" in a sentence, or in the label of a key or a file.
NO_COMMANDS = {"catalog", "upload id", "refresh token", "works without", "is both", "is logged", "was not"}
# Only the packages and the kubelet run these, so neither the overview nor completion has them.
UNLISTED = ("cluster check-pods", "cluster check-unused", "robot keep-secret", "credential-provider")
WORD = r"[a-z][a-z-]*(?![\w/=@])"
# The arguments end with the quotation, the sentence or the shell's command.
CALL = re.compile(rf"(?<![\w./:=@$-])(?:/usr/bin/)?caisson ({WORD})(?: ({WORD}))?"
                  r"((?:(?!caisson |[.,:] | (?:and|or|with|then) )[^`;|&()\n])*)")
# Elsewhere, "caisson" may be a user, a package or the subject of a sentence.
BEFORE_A_COMMAND = re.compile(r"(^ *|[`'\"(|]|[:;&] |\b(run|see|with|use|sudo) )$", re.I)


def texts(path):
    """Returns the strings of a C file, with adjacent ones joined; all of any other file."""
    text = path.read_text(errors="replace")
    if path.suffix not in (".c", ".h"):
        return [re.sub(r"\\\n *|' *\+\s*'|` *\+\s*`", "", text)]
    text = re.sub(r"""("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)')|/\*.*?\*/""",
                  lambda found: found[1] if found[1] and found[1][0] == '"' else "", text, flags=re.S)
    if path.name == "remedy_wordings.c":  # Each row begins with the stored wording, which nobody is shown.
        text = re.sub(r'^    \{(?:"(?:[^"\\]|\\.)*"\s*)+,', "{", text, flags=re.M)
    text = re.sub(r"\b(BYTES_FMT|PRI[udx]64)\b", '"%s"', text)
    joined = ("".join(re.findall(r'"((?:[^"\\]|\\.)*)"', run))
              for run in re.findall(r'(?:"(?:[^"\\]|\\.)*"\s*)+', text))
    return [re.sub(r"\\\\\\n *|(?<=\S)\\n(?=[a-z-])", " ", one).replace("\\n", "\n").replace('\\"', '"')
            for one in joined]


@pytest.fixture(name="commands", scope="module")
def _commands():
    """The options of each command, as completion offers them."""
    def say(*words):
        return subprocess.check_output([caisson.BINARY, *words], text=True, timeout=60)

    options = {name: set() for name in re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)?)  ", say("help", "--all"), re.M)}
    for name, form, option in re.findall(r"'__caisson_runs ([^']+)' -([ls]) (\S+)", say("completion", "fish")):
        options.setdefault(name, set()).add(("--" if form == "l" else "-") + option)
    return options | {name: set(re.findall(r"--[a-z-]+", say(*name.split(), "--help"))) for name in UNLISTED}


def faults(text, commands):
    """Yields each command, or command with an option, that the text names although it does not exist."""
    nouns = {name.split()[0] for name in commands if " " in name}
    for call in CALL.finditer(text):
        first, second, rest = call.groups()
        both, options = f"{first} {second}" if second else first, re.findall(r"(?<![^ \[])--?[a-z][a-z-]*", rest)
        name = both if both in commands else first
        if first == "help" or both in NO_COMMANDS:
            continue
        if name in commands and not (second and name in nouns):
            yield from (f"{name} {option}" for option in options if option not in {*commands[name], "--help", "-h"})
        elif first in nouns:
            # A noun alone names a group of commands, and its verb may be a placeholder.
            if second or set(options) - {"--help"} and not rest.startswith((" %", " $", " {{")):
                yield both
        elif BEFORE_A_COMMAND.search(text[text.rfind("\n", 0, call.start()) + 1:call.start()]):
            yield both


def test_the_texts_of_the_product_name_only_what_exists(commands):
    files = (path for folder in FOLDERS for path in (caisson.ROOT / folder).rglob("*") if path.is_file())
    paths = [caisson.ROOT / "docs/openapi.yaml", *(path for path in files if b"caisson " in path.read_bytes())]
    found = {str(path.relative_to(caisson.ROOT)): {fault for text in texts(path) for fault in faults(text, commands)}
             for path in paths}
    assert {name: wrong for name, wrong in found.items() if wrong} == STORED


@pytest.mark.parametrize("text, wrong", [
    ("see `caisson tag list shop/web -o json`, or run caisson hold delete %s", []),
    ("the user caisson owns it; `caisson drill` has more", []),
    ("see `caisson tag list`, or `caisson tag lost shop/web`", ["tag lost"]),
    ("ann has to run: caisson frobnicate --all", ["frobnicate"]),
    ("caisson robot create ci --colour red --for 1h", ["robot create --colour"]),
    ("`caisson gc --now`", ["gc"]),
])
def test_wrong_names_are_noticed(text, wrong, commands):
    assert list(faults(text, commands)) == wrong
