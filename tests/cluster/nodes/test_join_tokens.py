"""A join token admits only the nodes that it was made for, and is not passed as an argument."""
import json
import re
import shlex
import subprocess

import pytest

import caisson
import command
import membership
import versions
from terminal import Terminal


@pytest.fixture(name="single")
def _single(fresh_cluster):
    return fresh_cluster(nodes=1)


def join_words(cluster, directory, name, port=10):
    return ["cluster", "join", "--data-dir", str(directory), "--name", name, "--peer",
            f"127.0.0.1:{cluster.base_port + 201}", "--listen", "127.0.0.1:9", "--raft-listen", f"127.0.0.1:{port}",
            "--data-listen", "127.0.0.1:11"]


def create(cluster, *options):
    return command.run(cluster, "join-token", "create", *options, node=1).strip()


def test_the_token_of_init_admits_two_new_nodes(run, tmp_path):
    base = caisson.free_base_port(1)
    made = run("cluster", "init", "--data-dir", tmp_path / "1", "--name", "one", "--listen", f"127.0.0.1:{base + 1}",
               "--raft-listen", f"127.0.0.1:{base + 101}", "--data-listen", f"127.0.0.1:{base + 201}").stdout
    token = re.search(r"^Join token: *(\S+)", made, re.M)[1]
    printed = shlex.split(re.search(r"caisson (cluster join .*)", made)[1])
    assert made.count(token) == 1

    def join(directory, name):
        return run("cluster", "join", "--peer", f"127.0.0.1:{base + 201}", "--data-dir", tmp_path / directory, "--name",
                   name, "--address", "127.0.0.3", input=token)

    with subprocess.Popen([caisson.BINARY, "serve", "--data-dir", tmp_path / "1"]) as node:
        try:
            assert run(*printed, input=token).returncode == 0
            refused = join("other", "one-2")
            assert refused.returncode != 0 and "join-token create --node one-2" in refused.stderr, refused
            assert join("third", "three").returncode == 0
            for name in ("three", "four"):
                refused = join(name, name)
                assert refused.returncode == 2 and "used up" in refused.stderr, refused
        finally:
            node.terminate()
            caisson.release_base_port(base)


def test_only_a_token_for_its_name_replaces_a_node(fresh_cluster, run, tmp_path):
    cluster = fresh_cluster()
    before = membership.names(cluster)["node-3"]["id"]
    cluster.kill(3)
    words = join_words(cluster, tmp_path / "new", "node-3", cluster.base_port + 103)
    for options in ((), ("--node", "node-2", "--node", "node-33")):
        refused = run(*words, input=create(cluster, *options))
        assert refused.returncode != 0 and membership.names(cluster)["node-3"]["id"] == before, refused
    advised = shlex.split(re.search(r"`caisson (join-token create .*?)`", refused.stderr)[1])
    assert run(*words, input=create(cluster, *advised[2:])).returncode == 0
    assert membership.names(cluster)["node-3"]["id"] != before


def test_a_token_for_new_names_is_refused_at_once_for_a_running_node(single, run, tmp_path):
    refused = run(*join_words(single, tmp_path / "new", "node-1"), input=create(single))
    assert refused.returncode != 0 and "join-token create --node node-1" in refused.stderr, refused
    assert "stop that one" not in refused.stderr


def test_a_token_with_names_admits_no_other(single, run, tmp_path):
    token = create(single, "--node", "a", "--node", "b")
    listed = json.loads(command.run(single, "join-token", "list", "-o", "json", node=1))["tokens"]
    assert [one["uses"] for one in listed if one["nodes"] == ["a", "b"]] == [2]
    assert "not made for a node named c" in run(*join_words(single, tmp_path / "c", "c"), input=token).stderr
    assert run(*join_words(single, tmp_path / "b", "b"), input=token).returncode == 0
    for nodes in ([], ["a b"], [""], [1], "a"):
        caisson.expect(single.call(1, "/api/v1/join-tokens", "POST", {"nodes": nodes}), 400)


@pytest.mark.slow
def test_a_token_from_before_the_upgrade_keeps_its_meaning(fresh_cluster, run, tmp_path):
    with versions.binary(caisson.built(versions.NEXT), CAISSON_TEST_LEVEL="11"):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    assert "version 0.12" in cluster.call(1, "/api/v1/join-tokens", "POST", {"nodes": ["node-3"]}).error()[1]
    token = create(cluster)
    for node in (1, 2, 3):
        versions.run_version(cluster, node, caisson.BINARY)
    caisson.wait_until(lambda: cluster.status()["level"] >= 12, 30, "the level has risen")
    cluster.kill(3)
    done = run(*join_words(cluster, tmp_path / "new", "node-3", cluster.base_port + 103), input=token)
    assert done.returncode == 0, done


def test_a_token_is_no_argument_and_a_terminal_hides_it(single, run, tmp_path):
    token, words = create(single), join_words(single, tmp_path / "new", "new")
    refused = run(*words, "--token", token)
    assert refused.returncode == 64 and token not in refused.stderr
    assert "has no option --token; did you mean --token-file?" in refused.stderr
    assert "a join token is required" in run(*words, input="").stderr
    with Terminal(*words) as terminal:
        terminal.expect("Join token: ")
        terminal.answer(token)
        assert "new is node" in terminal.wait() and token not in terminal.text
