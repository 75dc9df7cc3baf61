"""From rounds to the tables of docs/reference/benchmarks.md. The prose of the page is written by hand; each table is
replaced, and is the first one after the command that measures it."""
import json
import math
import re
import shutil
import statistics

import against
import beside
import caisson
import plots
import questions

PAGE = "docs/reference/benchmarks.md"
COMPARED = ["work", "Caisson", "beside", "its figure", "ratio", "aim", "CPU ratio", "limits"]
HEADLINE = ["benchmark", "Caisson", "compared with", "its result", "ratio"]  # The README has only the first columns.
RATE = "a second"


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


def line(cells):
    return "| " + " | ".join(cells) + " |"


def table(head, rows):
    return "\n".join([line(head), "|" + "---|" * len(head), *map(line, rows)]) + "\n"


class Answer:
    """The table of one question. It prints each row as soon as that is known."""

    def __init__(self, say):
        self.say, self.head, self.rows, self.is_whole = say, None, [], False

    def _add(self, head, cells, **more):
        self.say(line(cells) if self.rows else table(head, [cells]).rstrip())
        self.head = head
        self.rows.append({"cells": cells, **more})

    def compared(self, work, found, ours, theirs, aim=None, count=None, limits=(), is_headline=False):
        """found: beside.by_turns()'s; ours, theirs and limits are names in it. count: the requests of a round."""
        def ratios(name, what="seconds"):
            return beside.ratios(getattr(found[name], what), getattr(found[theirs], what))
        speeds, (their_values, unit) = ratios(ours), shown(found[theirs], count)
        self._add(COMPARED, [
            work, figure(*shown(found[ours], count)), theirs, figure([statistics.median(their_values)], unit),
            ratio_text(speeds), verdict(aim, statistics.median(speeds) >= aim) if aim else "none",
            f"{statistics.median(ratios(ours, 'cpu')):.2f}",
            ", ".join(f"{name} {statistics.median(ratios(name)):.2f}" for name in limits)],
            ratio=against.spread(speeds), aim=aim, is_headline=is_headline,
            rounds={name: vars(found[name]) for name in (ours, theirs, *limits)})

    def memory(self, work, ours, peer, theirs, most, is_headline):
        self._add(COMPARED[:6], [work, figure(ours, "MiB"), peer, figure([statistics.median(theirs)], "MiB"),
                                 ratio_text(beside.ratios(ours, theirs)),
                                 verdict(f"under {most} MiB", max(ours) < most)], is_headline=is_headline)

    def alone(self, work, ours, aim="", peer="", theirs="", is_headline=False):
        """A row without a ratio; all cells are texts."""
        self._add(COMPARED[:6], [work, ours, peer, theirs, "", aim], is_headline=is_headline)

    def grown(self, work, found, count=None):
        """found: beside.by_turns()'s, from the smallest to the largest."""
        self.sizes(work, RATE if count else "ms", {name: shown(times, count)[0] for name, times in found.items()})

    def sizes(self, work, unit, values, is_plotted=True):
        """values: {size: one for each round}. More is better only for rates."""
        first = next(iter(values.values()))
        ratios = [beside.ratios(first, one) if unit == RATE else beside.ratios(one, first) for one in values.values()]
        self._add(["work", *values, "ratio, last to first"],
                  [work, *(figure(one, unit) for one in values.values()), ratio_text(ratios[-1])],
                  curve=[statistics.median(one) for one in ratios] if is_plotted else None)


def replace_table(text, mark, new):
    found = re.compile(r"(^\|.*\n)+", re.MULTILINE).search(text, text.index(mark))
    return text[:found.start()] + new + text[found.end():]


class Report:
    """results: a directory for the answers of one commit; root: where the page, its plots and the README go."""

    def __init__(self, results, root):
        self.results, self.root = results, root

    def begin(self, facts, is_anew):
        if is_anew:
            shutil.rmtree(self.results, ignore_errors=True)
        self.results.mkdir(parents=True, exist_ok=True)
        if not (self.results / "facts.json").exists():
            self._save("facts", {"head": ["this run", ""], "rows": [{"cells": fact} for fact in facts.items()],
                                 "is_whole": True})

    def add(self, name, answer):
        self._save(name, {"head": answer.head, "rows": answer.rows, "is_whole": answer.is_whole})
        self.write()

    def _save(self, name, answer):
        (self.results / f"{name}.json").write_text(json.dumps(answer))

    def _load(self, name):
        path = self.results / f"{name}.json"
        return json.loads(path.read_text()) if path.exists() else {"head": None, "rows": [], "is_whole": False}

    @staticmethod
    def _table(head, rows, is_whole):
        head, rows = head or COMPARED[:2], rows if is_whole else [*rows, ["not measured"]]
        return table(head, [(cells + [""] * len(head))[:len(head)] for cells in rows])

    def write(self):
        """All tables and plots, so that nothing of another commit stays."""
        answers = {name: self._load(name) for name in ("facts", *questions.ALL)}
        page = (caisson.ROOT / PAGE).read_text()
        for name, answer in answers.items():
            page = replace_table(page, "`scripts/bench --write`" if name == "facts" else f"`scripts/bench {name}`",
                                 self._table(answer["head"], [row["cells"] for row in answer["rows"]],
                                             answer["is_whole"]))
        rows = [row for answer in answers.values() for row in answer["rows"]]
        headlines = [row["cells"] for row in rows if row.get("is_headline")]
        files = {
            PAGE: page,
            "README.md": replace_table((caisson.ROOT / "README.md").read_text(), "\n## Figures\n",
                                       self._table(HEADLINE, headlines, bool(headlines))),
            "docs/reference/benchmarks-ratios.svg": plots.ratios([
                (f"{row['cells'][0]} · {row['cells'][2].replace('`', '')}", row["ratio"], row["aim"])
                for row in rows if "ratio" in row]),
            "docs/reference/benchmarks-growth.svg": plots.growth([
                (answer["head"][1:-1], {row["cells"][0]: row["curve"] for row in answer["rows"] if row["curve"]})
                for answer in (answers["many-tags"], answers["many-nodes"]) if answer["rows"]])}
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
