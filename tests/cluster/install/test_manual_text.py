"""What can be checked of each page of the manual without a cluster: links, form, commands and files of settings."""
import functools
import os
import re
import shlex
import subprocess

import pytest

import caisson
import manual
import sigstore

ROOT = caisson.ROOT
PAGES = [str(page.relative_to(ROOT)) for page in manual.pages()]
INSTALLED = re.compile(r"(README|CHANGELOG|CONTRIBUTING|SECURITY)\.md|"
                       r"docs(/[\w-]+)*(/[\w-]+\.(md|png|svg)|/openapi\.yaml)?")
# Their commands build, test or measure Caisson, so no test runs them.
FOR_CONTRIBUTORS = ("CONTRIBUTING.md", "docs/ARCHITECTURE.md", "docs/dependencies.md", "docs/internals/",
                    "docs/decisions/", "docs/reference/benchmarks.md")
ON_REMOVED_NAMES = "docs/reference/upgrade-notes.md"
SPAN = re.compile(r"(?<!`)(`+)(?!`)((?:.|\n(?!\n))+?)(?<!`)\1(?!`)")
CALL = re.compile(r"(?<![\w./:=@$-])(?:\S*(?:build|bin)/|\./)?caisson +(?=\S)")
BEFORE_A_COMMAND = re.compile(r"(^ *-?|[|;&(`!]|\b(then|do|if|until|while|sudo|run:|command:|sh ['\"])) *(\w+=\S* +)*$")


def blank(match):
    return re.sub(r"[^\n]", " ", match[0])


def prose(path):
    """Returns a page with spaces in place of its fenced blocks."""
    return manual.FENCE.sub(blank, path.read_text())


def line_of(match):
    return match.string.count("\n", 0, match.start()) + 1


def blocks_of(kind):
    """Returns pairs of a page and one of its fenced blocks, for all blocks in this language."""
    return [(page, block) for page in PAGES for block in manual.blocks(ROOT / page) if block.kind == kind]


def expect_none(faults, checked):
    """Reports all faults, each a page, a line and a message. `checked` is what the test looked at: if a pattern no
    longer matches anything, the test must not pass."""
    assert checked, "the test found nothing to check"
    if faults:
        pytest.fail("\n".join(f"{page}:{line}: {message}" for page, line, message in faults), pytrace=False)


# --- links and form -------------------------------------------------------------------------------

def links(path):
    """Yields the line, the file and the anchor of each link that does not lead to the web."""
    text = SPAN.sub(blank, prose(path))
    for match in re.finditer(r"(?:\]\(|^\[[^]\n]+\]: +)(?!https?:)([^)\s]+)", text, re.M):
        name, _, anchor = match[1].partition("#")
        yield line_of(match), ROOT / os.path.normpath(path.parent / name) if name else path, anchor


@functools.cache
def anchors(path):
    """Returns the anchors that GitHub gives to the headings."""
    found = []
    for heading in re.findall(r"^#+ (.*)", prose(path), re.M):
        found.append(re.sub(r"\]\([^)]*\)|[^\w -]", "", heading.strip().lower()).replace(" ", "-"))
    return {f"{name}-{found[:i].count(name)}" if name in found[:i] else name for i, name in enumerate(found)}


def test_links_are_alive_also_when_installed():
    faults, found = [], [(page, *link) for page in PAGES for link in links(ROOT / page)]
    for page, line, target, anchor in found:
        name = os.path.relpath(target, ROOT)
        if not target.exists():
            faults.append((page, line, f"there is no {name}"))
        elif not INSTALLED.fullmatch(name):
            faults.append((page, line, f"{name} is not installed (cmake/install.cmake): name it without a link"))
        elif anchor and (target.suffix != ".md" or anchor not in anchors(target)):
            faults.append((page, line, f"{name} has no heading #{anchor}"))
    expect_none(faults, found)


def index_of(page):
    if page.startswith("docs/reference/commands/"):
        return "docs/reference/commands.md"
    return "docs/decisions/README.md" if re.match(r"docs/decisions/\d", page) else "docs/README.md"


def test_the_index_has_every_page():
    indexes = {page: index_of(page) for page in PAGES if page.startswith("docs/") and page != "docs/README.md"}
    linked = {(index, target) for index in set(indexes.values()) for _, target, _ in links(ROOT / index)}
    expect_none([(index, 1, f"there is no link to {page}") for page, index in indexes.items()
                 if (index, ROOT / page) not in linked], indexes)


def indented_blocks(text):
    """Yields the first line of each. In a list, one begins four columns to the right of the item's text."""
    margins, is_after_gap = [0], True
    for number, line in enumerate(text.splitlines(), 1):
        if line.strip():
            indent = len(line) - len(line.lstrip())
            item = re.match(r" *([-*]|\d+\.) +", line)
            if is_after_gap or item:
                margins = [margin for margin in margins if margin <= indent]
            if is_after_gap and indent >= margins[-1] + 4:
                yield number
            elif item:
                margins.append(item.end())
        is_after_gap = not line.strip() or line.startswith("#")


def form_faults(page):
    """Returns pairs of a line and a message."""
    text = prose(ROOT / page)
    faults = [(block.line, "a fence without a language") for block in manual.blocks(ROOT / page) if not block.kind]
    faults += [(line_of(match), "a fence that manual.py cannot read") for match in re.finditer("^ *```", text, re.M)]
    faults += [(line, "an indented block: fence it") for line in indented_blocks(text)]
    faults += [(line_of(match), "an HTML comment") for match in re.finditer("<!--", SPAN.sub(blank, text))]
    return faults


def test_examples_are_fenced_and_nothing_is_hidden():
    expect_none([(page, *fault) for page in PAGES for fault in form_faults(page)], PAGES)


# --- examples -------------------------------------------------------------------------------------

def run(*command, text=""):
    return subprocess.run(command, input=text, capture_output=True, text=True, timeout=60)


def test_shell_blocks_parse():
    checked = [(page, block.line, run("bash", "-n", text=block.text)) for page, block in blocks_of("sh")]
    expect_none([(page, line, done.stderr) for page, line, done in checked if done.returncode or done.stderr], checked)


def test_files_of_settings_pass_lint(binary, tmp_path, monkeypatch):
    """Our kinds are in lower case, unlike those of Kubernetes."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "trusted_root.json").write_bytes(sigstore.canonical(sigstore.Instance().trusted_root()))
    checked = [(page, block.line, run(binary, "config", "lint", "-f", "-", text=block.text))
               for page, block in blocks_of("yaml") if re.search("^kind: [a-z]", block.text, re.M)]
    expect_none([(page, line, done.stdout + done.stderr) for page, line, done in checked if done.returncode], checked)


@functools.cache
def offered():
    """Returns the options of each command that completion offers."""
    script = run(caisson.BINARY, "completion", "fish").stdout
    options = {}
    for name, form, option in re.findall(r"'__caisson_runs ([^']+)' -([ls]) (\S+)", script):
        options.setdefault(name, {"-h"}).add(("--" if form == "l" else "-") + option)
    return options


@functools.cache
def help_of(*words):
    return run(caisson.BINARY, "help", *words).stdout


def words_of(text):
    """Returns the words up to the end of a simple command."""
    lexer = shlex.shlex(re.sub(r"[$<]\([^()]*\)", "VALUE", text), posix=True, punctuation_chars="();<>|&`")
    lexer.whitespace_split = True
    words = []
    try:
        for word in lexer:
            if word and word[0] in lexer.punctuation_chars:
                break
            words.append(word.strip("[],"))
    except ValueError:  # The command itself stands in quotes.
        words.append(lexer.token)
    return words


def fault_of(words, is_surely_a_command):
    """words: what follows `caisson`. Capitals and dots stand for any word."""
    if not words or not re.fullmatch("[a-z][a-z-]*", words[0]) or words[0] in ("help", "version"):
        return None
    has_verb = len(words) > 1 and re.fullmatch("[a-z][a-z-]*", words[1])
    said = help_of(*words[:2 if has_verb else 1])
    options = [word.split("=")[0] for word in words if re.match("--?[a-z]", word)]
    if not said:
        return "there is no such command" if is_surely_a_command else None
    if said.startswith(f"caisson {words[0]}: ") and (len(words) == 1 or words[1] == "--help" or
                                                     re.fullmatch(r"VERB|\.\.\.", words[1])):
        return None  # A noun.
    name = re.search(r"^caisson ([a-z -]+)$", said, re.M)
    if not name:
        return "a noun without a verb" if is_surely_a_command else None
    taken = offered().get(name[1], set())
    if not taken:
        taken = taken | set(re.findall(r"(?<![\w-])--?[a-z][\w-]*", said))
    unknown = [option for option in options if option not in taken and option not in ("-ojson", "-oyaml")]
    return f"`{name[1]}` does not offer {', '.join(unknown)}" if unknown else None


def command_faults(text, is_code):
    """Yields the faults of one line. Where `caisson` may as well be a user, a unit or a container, only known commands
    are checked."""
    for match in CALL.finditer(text):
        before, words = text[:match.start()], words_of(text[match.end():])
        if re.search(r"(-n|--namespace|-u) +$", before):
            continue
        fault = fault_of(words, is_code and BEFORE_A_COMMAND.search(before))
        if fault:
            yield f"caisson {' '.join(words)}: {fault}"


def quoted_lines(page):
    """Yields the number and text of each line in a block or in backticks, and whether it is code and not output."""
    for block in manual.blocks(ROOT / page):
        for line in block.text.replace("\\\n", " ").splitlines():
            yield block.line, line, block.kind in ("sh", "yaml", "groovy")
    for span in SPAN.finditer(prose(ROOT / page)):
        text = " ".join(span[2].split())
        if " ".join(text.split()[:2]) in offered():  # Pages often leave out the program's name.
            text = f"caisson {text}"
        yield line_of(span), text, True


@pytest.mark.slow
def test_commands_exist_and_take_their_options(binary):
    calls = [(page, line, text, is_code) for page in PAGES for line, text, is_code in quoted_lines(page)
             if CALL.search(text) and page != ON_REMOVED_NAMES]
    expect_none([(page, line, fault) for page, line, text, is_code in calls
                 for fault in command_faults(text, is_code)], calls)


@pytest.mark.parametrize("line, fault", [
    ("caisson tag list shop/web -o json | jq -r .name", None),
    ("sudo systemctl restart caisson && kubectl -n caisson apply --server-side", None),
    ("A=1 build/caisson tag lost shop/web", "no such command"),
    ('KEY="$(caisson robot create ci --colour red)"', "does not offer --colour"),
    ("podman exec caisson caisson quota list --colour", "does not offer --colour"),
    ("- run: caisson promote --set release.yaml", "does not offer --set"),
])
def test_wrong_commands_are_noticed(line, fault, binary):
    found = list(command_faults(line, True))
    assert (len(found) == 1 and fault in found[0]) if fault else not found, found


# --- steps ----------------------------------------------------------------------------------------

def test_a_page_with_commands_has_steps_that_match_it():
    faults, with_commands = [], {page for page, _ in blocks_of("sh") if not page.startswith(FOR_CONTRIBUTORS)}
    for page in PAGES:
        steps = manual.steps_of(ROOT / page)
        if steps.exists():
            try:
                manual.with_steps(ROOT / page)
            except AssertionError as error:
                faults.append((page, 1, f"{steps.relative_to(ROOT)} does not match it: {error}"))
        elif page in with_commands:
            faults.append((page, 1, f"no test runs its commands: write {steps.relative_to(ROOT)}"))
    expect_none(faults, with_commands)


def test_all_steps_have_their_page():
    """The steps in machines/ are chosen by their tests, and run a page in another setting."""
    found = set(manual.STEPS.rglob("*.steps")) - set(manual.STEPS.glob("machines/*"))
    assert found and found <= {manual.steps_of(page) for page in manual.pages()}
