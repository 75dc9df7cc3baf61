"""The section `teams` of scripts/bench: a lead's commands in a cluster with many teams, and in one with a tenth."""
import contextlib
import functools
import itertools
import json
import math
import time

import caisson
import command
from distribution import rounds, table

RATIO_MOST = 2
TEAMS_AT_ONCE = 50  # Their settings fit into one request.
MOST = {"webhook": 50, "retention": 100}  # The limits of a cluster. Later teams have none of these.


def documents(number, newest=50):
    """The settings that a team keeps in Git."""
    team = f"t{number}"
    owner = f"*/{team}/**"
    return [{"owner": owner, **document} for document in (
        {"kind": "group", "name": team + "-devs", "grants": ["pull:" + owner, f"push:dev/{team}/**"]},
        {"kind": "robot", "name": team + "-ci", "person": "admin", "grants": [f"pull,push:dev/{team}/**"]},
        {"kind": "webhook", "name": team, "url": "http://127.0.0.1:9", "repositories": [owner], "paused": True},
        {"kind": "retention", "name": team, "repositories": [f"dev/{team}/**"], "keep": {"newest": newest}},
        {"kind": "pipeline", "name": team, "stages": [{"name": "dev", "repositories": f"dev/{team}/*"},
                                                      {"name": "prod", "repositories": f"prod/{team}/*"}]})
        if number < MOST.get(document["kind"], math.inf)]


def stream(settings):
    return "\n---\n".join(map(json.dumps, settings))


class Company:
    """One node with so many teams, and a lead of the first."""

    def __init__(self, cluster, teams):
        self.cluster, self.sizes = cluster, itertools.count(51)
        for some in itertools.batched(range(teams), TEAMS_AT_ONCE):
            command.run(cluster, "apply", "-f", "-", node=1,
                        stdin=stream(document for team in some for document in documents(team)))
        lead = {"person": "admin", "bindings": [{"repositories": "*/t0/**", "actions": ["admin"]}]}
        answer = cluster.call(1, "/api/v1/robots/lead", "PUT", lead)
        caisson.expect(answer, 201)
        self.login = "lead", answer.json()["key"]

    def milliseconds(self, words, code):
        """Each file changes the retention rule."""
        text = stream(documents(0, next(self.sizes))) if "-f" in words else None
        begun = time.monotonic()
        command.run(self.cluster, *words, auth=self.login, node=1, code=code, stdin=text)
        return (time.monotonic() - begun) * 1000


def bench_teams(options, say):
    few, many = max(options.teams // 10, 1), max(options.teams, 2)
    commands = [(("apply", "--prune", "--yes", "-f", "-"), 0), (("config", "diff", "--prune", "-f", "-"), 1),
                (("config", "export"), 0),
                *(((noun, "list"), 0) for noun in ("group", "robot", "webhook", "retention", "pipeline"))]
    lines = []
    with contextlib.ExitStack() as stack:
        companies = {teams: Company(stack.enter_context(contextlib.closing(caisson.Cluster(nodes=1))), teams)
                     for teams in (few, many)}
        for words, code in commands:
            ms = rounds(options, {teams: functools.partial(company.milliseconds, words, code)
                                  for teams, company in companies.items()})
            name = " ".join(word for word in words if not word.startswith("-"))
            lines.append([f"`{name}`", f"{ms[few]:.0f} ms", f"{ms[many]:.0f} ms", f"{ms[many] / ms[few]:.2f}"])
    say("## A lead's commands")
    say()
    table(say, ["command", f"{few} teams", f"{many} teams", f"ratio (aim: at most {RATIO_MOST})"], lines)
