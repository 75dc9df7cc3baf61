"""Two of three nodes are lost for good: `caisson cluster recover` makes a new cluster of what one has."""
import json
import os
import re
import shutil
import struct
import subprocess

import pytest

import accounts
import caisson
import harness
from recovering import REPOSITORY, pull, recover, start_alone, start_recover

IMAGES = range(6)


def identity(cluster, node):
    return json.loads((cluster.data_dir(node) / "node.json").read_text())


def push_all(cluster):
    return {f"v{i}": cluster.push_image(1 + i % cluster.nodes, REPOSITORY, f"v{i}", i) for i in IMAGES}


def wait_for_all_copies(cluster, node):
    """The node has all content, and has noted that all entries are committed."""
    def check():
        status = cluster.status(node)
        mark = (cluster.data_dir(node) / "log" / "committed").read_bytes()
        return (status["under_replicated"] == 0 and status["repair"]["missing_blobs"] == 0
                and struct.unpack_from("<Q", mark, 8)[0] >= status["node"]["commit_index"])
    caisson.wait_until(check, 60, f"all copies at node {node}\n{cluster.logs()}")


def lose(cluster, *lost):
    for node in cluster.all():
        cluster.kill(node)
    for node in lost:
        cluster.wipe(node)


def spoil_middle(cluster, node):
    """An entry in the second half of the log is damaged. Before the entries are copies of the last two batches, with
    zeros behind them."""
    path = sorted((cluster.data_dir(node) / "log").glob("segment-*"))[-1]
    with open(path, "r+b") as file:
        data = file.read().rstrip(b"\0")
        start = data.rindex(b"\0" * 65536) + 65536
        file.seek(start + (len(data) - start) * 3 // 4)
        file.write(b"\xff" * 64)


def test_recovery__all_is_there_and_others_join(nodes):
    cluster = nodes()
    digests = push_all(cluster)
    wait_for_all_copies(cluster, 1)
    lose(cluster, 2, 3)

    # Alone, the node shows what it has.
    cluster.launch(1)
    cluster.wait_answering(1)
    for tag, digest in digests.items():
        caisson.wait_until(lambda tag=tag, digest=digest: pull(cluster, 1, tag, "?consistency=stale") == digest,
                           20, f"{tag} without a quorum\n{cluster.logs()}")
    code, _, errors = recover(cluster, 1)
    assert code != 0 and "stop it first" in errors, errors
    cluster.kill(1)

    before = identity(cluster, 1)
    code, told, errors = recover(cluster, 1, "--dry-run")
    assert code == 0 and "Nothing was changed" in told, (told, errors)
    assert identity(cluster, 1) == before and not (cluster.data_dir(1) / "recovery").exists()
    code, told, errors = recover(cluster, 1)
    assert code == 0 and "The content of all images is here" in told, (told, errors)
    after = identity(cluster, 1)
    assert after["cluster"] != before["cluster"] and after["member"] == before["member"], (before, after)

    start_alone(cluster, 1)
    assert [member["name"] for member in cluster.status(1)["members"]] == ["node-1"]
    assert {tag: pull(cluster, 1, tag) for tag in digests} == digests
    digests["new"] = cluster.push_image(1, REPOSITORY, "new", "new")
    entries = cluster.call(1, "/api/v1/audit/entries?n=1000&action=cluster.recovered").json()["entries"]
    assert len(entries) == 1 and before["cluster"] in json.dumps(entries), entries

    (cluster.dir / "join-token").write_text(re.search(r"^Join token.*?(caisson-join\S+)$", told, re.M)[1] + "\n")
    for node in (2, 3):
        cluster.launch(node)
        cluster.wait_answering(node)
    cluster.wait_voters()
    wait_for_all_copies(cluster, 3)
    assert {tag: pull(cluster, 3, tag) for tag in digests} == digests
    assert len(cluster.state_hashes()) == 1


@pytest.mark.long
def test_recovery__on_two_nodes_at_once_makes_two_clusters_that_never_meet(nodes):
    cluster = nodes()
    digests = push_all(cluster)
    wait_for_all_copies(cluster, 1)
    wait_for_all_copies(cluster, 2)
    lose(cluster)
    both = [start_recover(cluster, node) for node in (1, 2)]
    told = [process.communicate(timeout=120) for process in both]
    assert [process.returncode for process in both] == [0, 0], told
    assert identity(cluster, 1)["cluster"] != identity(cluster, 2)["cluster"]
    cluster.launch(3)  # As it was in the old cluster, and with the addresses of the others.
    for node in (1, 2):
        start_alone(cluster, node)
        cluster.push_image(node, REPOSITORY, "only-here", node)
    caisson.let_pass(3)
    for node in (1, 2):
        assert [member["name"] for member in cluster.status(node)["members"]] == [f"node-{node}"]
        assert {tag: pull(cluster, node, tag) for tag in digests} == digests
    assert pull(cluster, 1, "only-here") != pull(cluster, 2, "only-here")
    assert not cluster.is_ready(3)


@pytest.mark.long
def test_recovery__of_a_damaged_log_keeps_what_is_before_the_damage(nodes):
    cluster = nodes()
    digests = push_all(cluster)
    wait_for_all_copies(cluster, 1)
    lose(cluster, 2, 3)
    spoil_middle(cluster, 1)
    code, told, errors = recover(cluster, 1)
    assert code == 0 and "DAMAGED: " in told and "cannot be read" in told, (told, errors)
    start_alone(cluster, 1)
    found = {tag: pull(cluster, 1, tag) for tag in digests}
    assert all(found[tag] in (None, digest) for tag, digest in digests.items()), found
    report = json.loads((cluster.data_dir(1) / "recovered.json").read_text())
    assert report["damage"] and report["lost_index"] > report["last_index"], report


@pytest.mark.long
def test_recovery__after_a_clean_stop_a_damaged_log_costs_nothing(nodes):
    cluster = nodes()
    digests = push_all(cluster)
    wait_for_all_copies(cluster, 1)
    cluster.kill(2)
    cluster.kill(3)
    assert cluster.stop(1) == 0
    spoil_middle(cluster, 1)
    code, told, errors = recover(cluster, 1)
    assert code == 0 and "DAMAGED: " in told, (told, errors)
    start_alone(cluster, 1)
    assert {tag: pull(cluster, 1, tag) for tag in digests} == digests


@pytest.mark.long
def test_recovery__names_images_whose_content_was_elsewhere(nodes):
    cluster = nodes()
    digests = push_all(cluster)
    wait_for_all_copies(cluster, 1)
    lose(cluster, 2, 3)
    _, layer, _ = cluster.image(2)
    name = caisson.digest_of(layer).split(":")[1]
    (cluster.data_dir(1) / "blobs" / "sha256" / name[:2] / name).unlink()
    code, told, errors = recover(cluster, 1)
    assert code == 0 and f"  {REPOSITORY}:v2: 1 missing\n" in told, (told, errors)
    assert "LOST: 1 blob was only on other nodes" in told and f"{REPOSITORY}:v1" not in told, told

    start_alone(cluster, 1)
    login = {"CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]}

    def status(**login):
        return subprocess.run([str(cluster.binary), "cluster", "status"], capture_output=True, text=True, timeout=30,
                              check=False, env={**os.environ, "CAISSON_URL": cluster.url(1), **login}).stdout
    caisson.wait_until(lambda: f"  {REPOSITORY}:v2: 1 missing\n" in status(**login), 20,
                       "the status names the image")
    name, password = accounts.new_user(cluster, "reader", ["pull"], "other/**")
    told = status(CAISSON_USER=name, CAISSON_PASSWORD=password)
    assert "log in as an administrator" in told and f"{REPOSITORY}:v2" not in told, told
    assert cluster.push_image(1, REPOSITORY, "v2", 2) == digests["v2"]
    caisson.wait_until(lambda: "LOST" not in (status(**login) or "LOST"), 20, "nothing is lost any more")
    assert {tag: pull(cluster, 1, tag) for tag in digests} == digests


def test_recovery__is_not_for_a_cluster_of_one(nodes):
    cluster = nodes(1)
    cluster.kill(1)
    before = identity(cluster, 1)
    code, _, errors = recover(cluster, 1)
    assert code != 0 and "start it" in errors, errors
    assert identity(cluster, 1) == before
    start_alone(cluster, 1)


@pytest.mark.long
def test_recovery__that_dies_is_ended_by_the_next(nodes, tmp_path):
    cluster = nodes(binary=harness.DEBUG, extra="log_segment_size: 9MiB")
    digests = push_all(cluster)
    wait_for_all_copies(cluster, 1)
    lose(cluster, 2, 3)
    saved, plan, data = tmp_path / "saved", tmp_path / "plan", cluster.data_dir(1)
    caisson.copy_data(data, saved)
    old = identity(cluster, 1)["cluster"]
    for name in [name for name in harness.failpoints() if name.startswith("recovery.")]:
        shutil.rmtree(data)
        shutil.copytree(saved, data)
        plan.write_text(f"{name} kill\n")
        code, _, errors = recover(cluster, 1, plan=plan)
        assert code == -9, (name, errors)
        if not (data / "node.json").exists():
            cluster.launch(1)  # It takes the directory neither for its own nor for an empty one.
            assert cluster.wait_exit(1) != 0 and "caisson cluster recover" in cluster.log(1), name
        if not (data / "node.json").exists() or identity(cluster, 1)["cluster"] == old:
            code, told, errors = recover(cluster, 1)
            assert code == 0 and "The content of all images is here" in told, (name, told, errors)
        assert identity(cluster, 1)["cluster"] != old, name
        start_alone(cluster, 1)
        assert {tag: pull(cluster, 1, tag) for tag in digests} == digests, name
        cluster.kill(1)
