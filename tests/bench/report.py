"""From rounds to the tables of the two benchmark pages and the README. Their prose is written by hand. Each table is
the first one after the command that measures it, and is replaced once that question has a whole answer."""
import json
import math
import re
import statistics

import against
import beside
import caisson
import plots
import questions

PAGE, TARGETS_PAGE = "docs/reference/benchmarks.md", "docs/internals/benchmark-targets.md"
RUN_MARK = "`scripts/bench --write`"  # Before the facts on PAGE, and before the aims on TARGETS_PAGE.
COMPARED = ["benchmark", "Caisson", "compared with", "its result", "ratio"]
DETAILS = ["aim", "CPU ratio", "limits"]  # Printed with each row, but written only to TARGETS_PAGE, if it has an aim.
TARGETS = ["question", "benchmark", "compared with", *DETAILS]
OLDER = "tables from earlier runs"
NOT_MEASURED = "not measured"
ZB_ROW = "the 12 tests of zot's benchmark `zb`, which repeats its layers"
HEADLINES = "headlines"  # The README repeats this question's table, and then these rows of other tables.
README_ROWS = {"replicated": ("a release of 20 services", "1,000 machines pull an image at once",
                              "push of 100 MB with TLS and a login", "the first push after a machine is killed"),
               "failover": ("the next write after the leader is paused",), "zb": (ZB_ROW,),
               "memory": ("memory after 900 blobs of 60 kB",)}
RATE = "a second"
ALL_CORES = "all cores busy"  # This limit rises when the nodes need less CPU time, so it lowers no aim.
SHARE_OF_LIMIT = 0.9  # Replaces an aim that lies above a limit.


def figure(values, unit):
    """The median with its unit, and the spread."""
    low, middle, high = against.spread(values)
    form = ",.0f" if middle >= 100 else ".1f"
    return f"{middle:{form}} {unit}" + (f" ({low:{form}} to {high:{form}})" if len(values) > 1 else "")


def shown(times, count):
    """(values, unit): rates if a round had a count of requests, else its time."""
    return ([count / took for took in times.seconds], RATE) if count else ([1e3 * took for took in times.seconds], "ms")


def ratio_text(ratios):
    """Rounded down, so that a ratio that misses its aim never looks like it."""
    ratios = [math.floor(100 * ratio + 1e-9) / 100 for ratio in ratios]
    return against.text(ratios, ".2f") if len(ratios) > 1 else f"{ratios[0]:.2f}"


def verdict(aim, is_met):
    return f"{aim}: " + ("met" if is_met else "**missed**")


def ratio_verdict(aim, speeds, limits):
    """limits: {name: ratio}. An aim above the lowest limit becomes a share of that limit. Both that limit and the
    result then count as the table shows them, so that a reader can check the verdict."""
    limit, name = min(((round(ratio, 2), name) for name, ratio in limits.items() if name != ALL_CORES),
                      default=(math.inf, ""))
    if aim <= limit:
        return verdict(aim, statistics.median(speeds) >= aim)
    lowered = SHARE_OF_LIMIT * limit
    return verdict(f'lowered from {aim} to {lowered:.2f} by the limit "{name}"',
                   float(ratio_text(speeds).split()[0]) >= lowered)


def line(cells):
    return "| " + " | ".join(cells) + " |"


def table(head, rows):
    return "\n".join([line(head), "|" + "---|" * len(head), *map(line, rows)]) + "\n"


class Answer:
    """The table of one question. It prints each row as soon as that is known, and passes its cells to watch()."""

    def __init__(self, say, watch=lambda cells: None):
        self.say, self.watch, self.head, self.rows, self.is_whole = say, watch, None, [], False

    def _add(self, head, cells, **more):
        self.say(line(cells) if self.rows else table(head, [cells]).rstrip())
        self.head = head
        self.rows.append({"cells": cells, **more})
        self.watch(cells)

    def compared(self, work, found, ours, theirs, aim=None, count=None, limits=(), more=None):
        """found: beside.by_turns()'s; ours, theirs and limits are names in it. count: the requests of a round. more:
        {column: text}, with the same columns in each row of the table."""
        def ratios(name, what="seconds"):
            return beside.ratios(getattr(found[name], what), getattr(found[theirs], what))
        speeds, (their_values, unit) = ratios(ours), shown(found[theirs], count)
        limits = {name: statistics.median(ratios(name)) for name in limits}
        self._add([*COMPARED, *DETAILS, *(more or {})], [
            work, figure(*shown(found[ours], count)), theirs, figure([statistics.median(their_values)], unit),
            ratio_text(speeds), ratio_verdict(aim, speeds, limits) if aim else "",
            f"{statistics.median(ratios(ours, 'cpu')):.2f}" if any(found[theirs].cpu) else "",
            ", ".join(f"{name} {ratio:.2f}" for name, ratio in limits.items()), *(more or {}).values()],
            rounds={name: vars(found[name]) for name in (ours, theirs, *limits)})

    def memory(self, work, ours, peer, theirs, most):
        self._add(COMPARED + DETAILS, [work, figure(ours, "MiB"), peer, figure([statistics.median(theirs)], "MiB"),
                                       ratio_text(beside.ratios(ours, theirs)),
                                       verdict(f"under {most} MiB", max(ours) < most), "", ""])

    def alone(self, work, ours, aim="", peer="", theirs="", ratio="", more=None):
        """A row whose cells are all given as texts."""
        self._add([*COMPARED, *DETAILS, *(more or {})],
                  [work, ours, peer, theirs, ratio, aim, "", "", *(more or {}).values()])

    def grown(self, work, found, count=None):
        """found: beside.by_turns()'s, from the smallest to the largest."""
        self.sizes(work, RATE if count else "ms", {name: shown(times, count)[0] for name, times in found.items()})

    def sizes(self, work, unit, values, is_plotted=True):
        """values: {size: one for each round}. More is better only for rates."""
        first = next(iter(values.values()))
        ratios = [beside.ratios(first, one) if unit == RATE else beside.ratios(one, first) for one in values.values()]
        self._add(["benchmark", *values, "ratio, last to first"],
                  [work, *(figure(one, unit) for one in values.values()), ratio_text(ratios[-1])],
                  curve=[statistics.median(one) for one in ratios] if is_plotted else None)


def find_table(text, mark):
    return re.compile(r"(^\|.*\n)+", re.MULTILINE).search(text, text.index(mark))


def read_table(text, mark):
    """Returns its rows, each as a dictionary by the names of the columns."""
    head, _, *rows = ([cell.strip() for cell in row[1:-1].split("|")] for row in find_table(text, mark)[0].splitlines())
    return [dict(zip(head, cells)) for cells in rows]


def replace_table(text, mark, head, rows):
    """rows: as from read_table(). Leaves out the columns that are empty."""
    found, head = find_table(text, mark), [name for name in head if any(row.get(name) for row in rows)]
    return text[:found.start()] + table(head, [[row.get(name, "") for name in head] for row in rows]) + \
        text[found.end():]


def mark_of(name):
    return f"`scripts/bench {name}`"


def commits_of_tables(files):
    """Returns the commit at which each question was measured, according to the pages."""
    facts = {row["this run"]: row["value"] for row in read_table(files[PAGE], RUN_MARK)}
    commits = {name: facts["commit"].partition(",")[0] for name in questions.ALL
               if read_table(files[PAGE], mark_of(name))[0]["benchmark"] != NOT_MEASURED}
    return commits | dict(re.findall(r"`(\S+)` \((\w+)\)", facts.get(OLDER, "")))


def ratios_plot(rows):
    found = [(row, re.fullmatch(r"([\d.]+)(?: \(([\d.]+) to ([\d.]+)\))?", row.get("ratio", ""))) for row in rows]
    return plots.ratios([(f"{row['benchmark']} · {row['compared with'].replace('`', '')}",
                          [max(0.01, float(ratio[group] or ratio[1])) for group in (2, 1, 3)])
                         for row, ratio in found if ratio])


class Report:
    """results: a directory for the answers of one build; root: where the pages, their plots and the README go."""

    def __init__(self, results, root):
        self.results, self.root = results, root
        self.files = {name: (caisson.ROOT / name).read_text() for name in (PAGE, TARGETS_PAGE, "README.md")}
        self.commits = commits_of_tables(self.files)  # Fails before any measurement if a question has no table.

    def begin(self, facts):
        self.results.mkdir(parents=True, exist_ok=True)
        self.facts = facts

    def add(self, name, answer):
        """An answer that is not whole is kept in a file of its own, and changes no page."""
        (self.results / f"{name}{'' if answer.is_whole else '.failed'}.json").write_text(
            json.dumps({"head": answer.head, "rows": answer.rows}))
        if answer.is_whole:
            self.write()

    def _answers(self):
        paths = {name: self.results / f"{name}.json" for name in questions.ALL}
        return {name: json.loads(path.read_text()) for name, path in paths.items() if path.exists()}

    def _facts(self, answers):
        older = ", ".join(f"`{name}` ({commit})" for name, commit in self.commits.items() if name not in answers)
        return [{"this run": what, "value": text} for what, text in {**self.facts, OLDER: older}.items() if text]

    def write(self):
        """A question without an answer keeps its table, and the facts name the commit of that table."""
        files, answers = dict(self.files), self._answers()
        targets = [row for row in read_table(files[TARGETS_PAGE], RUN_MARK) if row["question"] not in answers]
        for name, answer in answers.items():
            rows = [dict(zip(answer["head"], row["cells"])) for row in answer["rows"]]
            files[PAGE] = replace_table(files[PAGE], mark_of(name),
                                        [column for column in answer["head"] if column not in DETAILS], rows)
            targets += [{**row, "question": name} for row in rows if row.get("aim")]
        order = list(questions.ALL)
        files[TARGETS_PAGE] = replace_table(files[TARGETS_PAGE], RUN_MARK, TARGETS,
                                            sorted(targets, key=lambda row: order.index(row["question"])))
        files[PAGE] = replace_table(files[PAGE], RUN_MARK, ["this run", "value"], self._facts(answers))
        public = [row for name in order if name != HEADLINES for row in read_table(files[PAGE], mark_of(name))]
        figures = read_table(files[PAGE], mark_of(HEADLINES))
        figures += [row for name, wanted in README_ROWS.items() for row in read_table(files[PAGE], mark_of(name))
                    if row["benchmark"] in wanted]
        files["README.md"] = replace_table(files["README.md"], "\n## Figures\n", COMPARED, figures)
        files["docs/reference/benchmarks-ratios.svg"] = ratios_plot(public)
        if "many-tags" in answers and "many-nodes" in answers:
            files["docs/reference/benchmarks-growth.svg"] = plots.growth([
                (answer["head"][1:-1], {row["cells"][0]: row["curve"] for row in answer["rows"] if row["curve"]})
                for answer in (answers["many-tags"], answers["many-nodes"])])
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
