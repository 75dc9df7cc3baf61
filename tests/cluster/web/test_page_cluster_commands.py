"""The commands on the cluster's page work as printed. test_named_commands.py checks only that they exist."""
import re
import shlex

import pytest

import caisson
import command

SOURCES = [*(caisson.ROOT / "node/api/cluster" / f"{name}.c"
             for name in ("cluster_health", "cluster_health_zones", "lost_changes")),
           caisson.ROOT / "node/serve/page/cluster.js"]


def advice():
    """Yields each command, with what stands before it. A value that the node fills in is NAME."""
    for path in SOURCES:
        text = re.sub(r"/\*.*?\*/", "", path.read_text(), flags=re.S)
        text = re.sub(r'"\s+"', "", text.replace("BYTES_FMT", '"%s"')).replace("%s", "NAME")
        yield from re.findall(r"(`|[Rr]un )caisson ([^`]*)", text)


def test_each_command_is_marked_and_has_all_its_arguments(run):
    found = set(advice())
    assert len(found) > 10
    for before, line in found:
        assert before == "`" and not set(line) & set("|;&<>"), line
        name = re.match(r"[a-z]+(?: [a-z][a-z-]*)?", line)[0]
        usage = re.search(r"Usage: caisson (.*)", run(*name.split(), "--help").stdout)[1]
        required = usage.partition("[")[0].split()[len(name.split()):]
        given = line.split()[len(name.split()):]
        assert {word for word in required if word.startswith("--")} <= set(given), (line, usage)
        if required and not required[0].startswith("--"):
            assert given and given[0].isupper(), (line, usage)


@pytest.mark.long
def test_the_first_drill_is_offered_to_those_who_may_run_it(cluster, open_browser):
    reader = ("reader", "a long password")
    caisson.expect(cluster.call(1, "/api/v1/users/reader", "PUT", {"password": reader[1]}), 201)
    page = open_browser(cluster.url(1)).log_in(reader)
    page.go("#/cluster")
    page.until("h1", "You can take any one node down", 30)
    assert "No drill has run yet." in page.text("main") and not page.texts("main code")
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/cluster", "main code", "caisson drill")
    command.run(cluster, *shlex.split(page.text("main code"))[1:])
    page.until("main .card", "Passed", 20)
