"""The commands for remotes, mirrors, virtual repositories, retention and storage: what they change, and what they show
and ask before something is lost."""
import json
import subprocess

import pytest

import command
from caches import APP
from caisson import BINARY, Cluster, wait_until
from terminal import Terminal


class Person:
    def __init__(self, cluster):
        self.cluster = cluster

    def run(self, line, code=0):
        return command.run(self.cluster, *line.split(), code=code, node=1)

    def show(self, line):
        return json.loads(subprocess.run([BINARY, *line.split(), "-o", "json"], stdout=subprocess.PIPE, timeout=60,
                                         env=command.environment(self.cluster, node=1), check=True).stdout)

    def terminal(self, line):
        return Terminal(*line.split(), env=command.environment(self.cluster, node=1))

    def answer(self, line, answer="n"):
        """Returns what is shown up to the question."""
        with self.terminal(line) as terminal:
            shown = terminal.expect("[y/N]")
            terminal.answer(answer)
            terminal.wait(0 if answer == "y" else 1)
        return shown

    def is_not_asked(self, line):
        with self.terminal(line) as terminal:
            return "[y/N]" not in terminal.wait()

    def push(self, repository, *tags):
        for tag in tags:
            self.cluster.push_image(1, repository, tag, f"{repository}{tag}")

    def tags(self, repository):
        return self.cluster.call(1, f"/v2/{repository}/tags/list").json()["tags"]

    def pull(self, repository, tag):
        return self.cluster.call(1, f"/v2/{repository}/manifests/{tag}")


@pytest.fixture(scope="module")
def me(binary):
    assert binary
    cluster = Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")
    yield Person(cluster)
    cluster.close()


@pytest.mark.parametrize("noun, name, create, update, expected", [
    ("quota", "q/**", "--bytes 1GiB --tags 5", "--tags 7", {"max_bytes": 1 << 30, "max_tags": 7}),
    ("cache", "c/**", "--bytes 1GiB", "--bytes 2GiB", {"max_bytes": 2 << 30}),
    ("replication", "r/**", "--copies 2 --write-quorum 1", "--copies 4", {"copies": 4, "write_quorum": 1}),
    ("read-only", "o/**", "--reason moving", "--reason late", {"text": "late"}),
    ("virtual", "v", "--member a --member b --claim a=x/** --claim b=y --push a",
     "--remove-member b --unset claim=b --add-claim a=z",
     {"members": ["a"], "claims": {"a": ["x/**", "z"]}, "push": "a"}),
    ("retention", "k", "--repositories k/** --keep-newest 3 --keep-within 9d1h30m",
     "--keep-images 2 --add-repositories l/**",
     {"repositories": ["k/**", "l/**"], "keep": {"images": 2, "within": "13050m"}}),
    ("remote", "m", "--upstream HUB --offline yes --allow a --allow b --keep-bytes 1GiB --fresh 5m",
     "--remove-allow a --unset keep-bytes", {"allow": ["b"], "keep": {}, "fresh": "5m", "offline": True}),
])
def test_five_verbs(me, hub, noun, name, create, update, expected):
    create = create.replace("HUB", hub.url)
    assert f"{noun} list" in me.run(f"{noun} update {name} {update}", code=1)
    assert name in me.run(f"{noun} create {name} {create} --dry-run")
    me.run(f"{noun} show {name}", code=1)
    assert me.run(f"{noun} create {name} {create} -q").startswith(f"{name}\n")
    assert f"{noun} update" in me.run(f"{noun} create {name} {create}", code=4)
    assert "specify what to change" in me.run(f"{noun} update {name}", code=64)
    assert f"~ {noun} {name}" in me.run(f"{noun} update {name} {update}")
    shown = me.show(f"{noun} show {name}")
    assert {key: shown[key] for key in expected} == expected
    assert name in me.run(f"{noun} show {name} -o yaml")
    assert name in me.run(f"{noun} list -q").split()
    me.show(f"{noun} delete {name}")
    me.run(f"{noun} delete {name}", code=1)


def test_wrong_options_change_nothing(me):
    me.run("quota create wrong/** --bytes 30GiB --tags 5")
    assert "30.0 GiB" in me.run("quota list")
    assert "one of bytes, tags" in me.run("quota update wrong/** --unset size", code=64)
    assert "whole number" in me.run("quota update wrong/** --tags many", code=64)
    assert "quota delete" in me.run("quota update wrong/** --unset bytes --unset tags", code=64)
    me.run("quota update wrong/** --unset bytes")
    assert me.show("quota show wrong/**")["max_bytes"] is None
    assert "--repositories is required" in me.run("retention create wrong --keep-newest 1", code=64)
    assert "which tags to keep" in me.run("retention create wrong --repositories wrong/**", code=64)
    assert "at least one --keep option" in me.run("retention create --help")
    me.run("virtual create typo --member a")
    assert "not in the list" in me.run("virtual update typo --remove-member b", code=1)


@pytest.mark.parametrize("size, advice", [("10G", "10GiB or 10GB"), ("5ki", "5KiB or 5kB"), ("10Gx", "one of B, kB")])
def test_a_refused_size_gets_advice(me, size, advice):
    assert advice in me.run(f"quota create sized/** --bytes {size}", code=64)


def test_sentences_say_what_a_noun_stands_for(me):
    assert "Created the virtual repository said." in me.run("virtual create said --member a")
    assert "no retention rule said: see `caisson retention list`" in me.run("retention show said", code=1)


def test_another_preset_keeps_the_registry(me, hub):
    me.run(f"remote create own --upstream {hub.url} --offline yes --serves own.test")
    me.run("remote update own --preset gitlab")
    shown = me.show("remote show own")
    assert (shown["upstream"], shown["serves"]) == (hub.url, ["own.test"])
    me.run("remote delete own")


@pytest.mark.slow
def test_a_rule_shows_its_tags_and_asks(me):
    me.push("ask/web", "1", "2", "3")
    create = "retention create ask --repositories ask/** --keep-newest"
    assert [row["tag"] for row in me.show(f"{create} 1 --dry-run")["remove"]] == ["1", "2"]
    shown = me.answer(f"{create} 2")
    assert "ask/web:1" in shown and "ask/web:2" not in shown
    assert me.is_not_asked(f"{create} 3")
    assert me.tags("ask/web") == ["1", "2", "3"]
    assert "ask/web:1" in me.answer("retention update ask --keep-newest 2", "y")
    me.run("retention run")
    why = me.run("retention why ask/web:1", code=1)
    assert "the rule ask removed it at 20" in why and "caisson tag restore ask/web:1" in why


def test_deleting_a_rule_shows_what_a_wider_one_removes(me):
    me.push("wide/web", "1", "2")
    me.run("retention create narrow --repositories wide/web* --keep-all")
    assert me.is_not_asked("retention create wide --repositories wide/** --keep-newest 1")
    assert "wide/web:1, by the rule wide" in me.answer("retention delete narrow")
    assert me.tags("wide/web") == ["1", "2"]


def test_less_room_and_shorter_times_ask(me):
    me.push("build/web", "1")
    assert "--force" in me.run("cache create build/** --bytes 1GiB --yes", code=64)
    assert "1 repository" in me.answer("cache create build/** --bytes 1GiB", "y")
    assert me.is_not_asked("cache update build/** --bytes 1MiB")
    assert "least recently used" in me.answer("cache update build/** --bytes 10")
    assert "2 nodes instead of 3" in me.answer("replication create few/** --copies 2")
    assert me.is_not_asked("replication create few/** --copies 4")
    assert "3 nodes instead of 4" in me.answer("replication delete few/**")
    assert "older than 30d" in me.answer("gc update --untagged 30d --repositories old/**", "y")
    assert me.is_not_asked("gc update --untagged 40d --repositories old/**")
    assert me.is_not_asked("gc update --unset untagged --repositories old/**")
    assert me.show("gc show")["settings"]["untagged"] == []
    assert "older than 20m" in me.answer("gc update --lease 20m")


def test_the_life_of_a_remote(me, hub):
    created = me.run(f"remote create hub --upstream {hub.url}")
    assert "remote test hub/" in created and "anonymous" not in created and "remote_networks" not in created
    me.run(f"remote test hub/{APP}:1.0")
    me.run(f"mirror create base --remote hub --repositories {APP} --newest 3")
    me.run("mirror update base --every 1h")
    wait_until(lambda: me.show("mirror show base")["state"]["tags"] == 1, 60, "the mirror's first look")
    mirror = me.show("mirror show base")
    assert (mirror["every"], mirror["tags"]["newest"], mirror["state"]["looks"][0]["tags"]) == ("1h", 3, 1)
    me.run("mirror delete base")
    assert "1 tag, " in me.answer("remote delete hub")
    assert "least recently used" in me.answer("remote update hub --keep-bytes 10")
    me.answer(f"remote block hub/{APP}:1.0 --reason backdoor", "y")
    assert "backdoor" in me.run("remote show hub") and me.pull(f"hub/{APP}", "1.0").status != 200
    digest = me.show("remote show hub")["state"]["blocked"][0]["digest"]
    assert digest in me.run(f"remote unblock hub {digest[7:15]}")
    me.run(f"remote unblock hub {digest}", code=1)
    assert "to let everyone pull its public images" in me.run("remote client-config podman")


def test_a_remote_outside_the_allowed_networks_is_pointed_out(fresh_cluster, hub):
    assert "remote_networks" in Person(fresh_cluster(nodes=1)).run(f"remote create near --upstream {hub.url}")


def test_the_scrub_of_another_node(cluster):
    for member in cluster.call(1, "/api/v1/cluster").json()["members"]:
        for verb in ("run", "run --dry-run"):
            said = command.run(cluster, "scrub", *verb.split(), "--node", member["name"], "-q")
            assert said.split() == [member["id"]]
    assert "no such node" in command.run(cluster, "scrub", "show", "--node", "none", code=1)
