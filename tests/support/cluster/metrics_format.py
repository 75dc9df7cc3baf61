"""A strict parser for the text format of Prometheus."""
import re

NAME = r"[a-zA-Z_:][a-zA-Z0-9_:]*"
LABELS = r'\{(?:[a-zA-Z_][a-zA-Z0-9_]*="(?:[^"\\\n]|\\[\\"n])*",?)*\}'
VALUE = r"[+-]?(?:\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|Inf|NaN)"
SAMPLE = re.compile(rf"^({NAME})({LABELS})? ({VALUE})(?: -?\d+)?$")


def check_histogram(samples):
    """Checks for each set of labels that the buckets only grow, and that the last one has the total."""
    buckets = {}
    for name, labels, value in samples:
        if name.endswith("_bucket"):
            others, end = re.fullmatch(r'\{(.*?),?le="([^"]+)"\}', labels).groups()
            buckets.setdefault(others, []).append((end, value))
    for others, classes in buckets.items():
        values = [value for _, value in classes]
        assert values == sorted(values) and classes[-1][0] == "+Inf", samples
        labels = f"{{{others}}}" if others else ""
        assert values[-1] == next(v for n, own, v in samples if n.endswith("_count") and own == labels)


def parse_metrics(text):
    """Returns {family: (type, [(name, labels, value)])}; raises AssertionError if the format is wrong."""
    assert text.endswith("\n")
    families, current = {}, None
    for line in text.splitlines():
        if line.startswith("# "):
            kind, name, rest = line[2:].split(" ", 2)
            assert kind in ("HELP", "TYPE") and re.fullmatch(NAME, name), line
            if kind == "HELP":
                assert name not in families, f"{name} twice"
                families[name], current = [None, []], name
            else:
                assert name == current and not families[name][1], line
                assert rest in ("counter", "gauge", "histogram", "summary", "untyped"), line
                families[name][0] = rest
            continue
        match = SAMPLE.match(line)
        assert match, f"not a sample: {line!r}"
        name = match.group(1)
        family = current if name == current else re.sub(r"_(bucket|sum|count)$", "", name)
        assert family == current, f"{line} stands under {current}"
        families[family][1].append((name, match.group(2) or "", float(match.group(3))))
    for name, (kind, samples) in families.items():
        assert kind, name
        keys = [sample[:2] for sample in samples]
        assert len(keys) == len(set(keys)), name
        assert (kind == "counter") == name.endswith("_total"), name
        if kind == "histogram":
            check_histogram(samples)
    return families
