"""The question `headlines` of scripts/bench: the README's comparisons of speed. The rounds of one run share their
servers, and the machine's speed at that time. So each figure is the median of separate runs."""
import contextlib
import statistics

import questions
import report

RUNS = 3
# For each question, the name of its row, and the number of rows with that name.
ROWS = {"release": ("a release of 20 services", 1), "rollout": ("1,000 machines pull an image at once", 1),
        "crane": ("push of 100 MB in five layers", 2)}


class Enough(Exception):
    """Ends a question whose other rows are not needed."""


def run_once(options, question):
    """Returns the cells of the question's headlines."""
    (name, count), rows = ROWS[question], []

    def take(cells):
        if cells[0] == name:
            rows.append(cells)
        if len(rows) == count:
            raise Enough
    with contextlib.suppress(Enough), contextlib.ExitStack() as stack:
        questions.ALL[question](options, report.Answer(lambda _: None, take), stack.enter_context)
    assert len(rows) == count, f"{question} lacks the row `{name}`"
    return rows


def medians_of(cells):
    return [float(cell.split()[0].replace(",", "")) for cell in cells if cell]


def ask_headlines(options, answer, _enter):
    runs = [[row for question in ROWS for row in run_once(options, question)]
            for _ in range(1 if options.quick else RUNS)]
    for rows in zip(*runs):
        names, ours, peers, theirs, ratios, *_ = zip(*rows)
        unit = ours[0].split()[1]
        answer.alone(names[0], report.figure(medians_of(ours), unit), peer=peers[0],
                     theirs=theirs[0] and report.figure([statistics.median(medians_of(theirs))], unit),
                     ratio=ratios[0] and report.ratio_text(medians_of(ratios)))
