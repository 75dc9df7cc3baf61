"""A cluster from before the previous release is replayed but not served, until all its nodes are upgraded. When the
level then rises, each node replaces its old log by snapshots."""
import contextlib
import json
import signal
import subprocess

import pytest

import caisson
import clocks
import command
import stored
import versions
from versions import _released  # noqa: F401 (a fixture)

pytestmark = pytest.mark.long
ADVICE = "stop all its nodes, upgrade them all, and then start them"


@pytest.fixture(name="open_stored")
def _open_stored():
    """Returns a function that unpacks a stored cluster."""
    if clocks.faketime() is None:
        pytest.skip("libfaketime (Debian's faketime) is not installed")
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(stored.own_network())
        except OSError as error:
            pytest.skip(f"the nodes' ports need a network namespace: {error}")

        def unpack(name):
            archive, = (one for one in stored.ARCHIVES if stored.name_of(one) == f"{name}.tar.xz")
            return stack.enter_context(contextlib.closing(stored.Stored(archive)))
        yield unpack


def check(cluster, node):
    return subprocess.run([caisson.BINARY, "serve", "--config", cluster.dir / f"node-{node}.yaml", "--check"],
                          capture_output=True, text=True, timeout=60, check=False)


def old_cluster(released, nodes):
    with versions.binary(released):
        return contextlib.closing(caisson.Cluster(nodes=nodes))


def assert_serves(cluster, nodes, digest):
    for node in nodes:
        assert caisson.digest_of(cluster.call(node, "/v2/old/app/manifests/1", headers=stored.ANY).body) == digest
        cluster.push_image(node, "new/app", str(node), f"new {node}")


@pytest.mark.parametrize("released", ["oldest", "level-7", "level-10"], indirect=True)
def test_an_older_cluster_is_told_to_stop_all_nodes_and_then_opens(released):
    with old_cluster(released, 3) as cluster:
        digest = cluster.push_image(1, "old/app", "1", "old")
        refused = check(cluster, 1)
        assert refused.returncode != 0 and ADVICE in refused.stderr, refused
        assert_serves(cluster, (1, 2, 3), digest)
        cluster.script("stop")
        warned = check(cluster, 1)
        assert warned.returncode == 0 and "stop and upgrade them all now" in warned.stderr, warned
        cluster.start()
        assert_serves(cluster, (1, 2, 3), digest)
        cluster.wait_same_state()
        cluster.kill(1)
        assert "older" not in check(cluster, 1).stderr


@pytest.mark.parametrize("released, nodes", [("previous", 3), ("level-10", 1)], indirect=["released"])
def test_the_previous_release_and_a_single_node_may_be_replaced(released, nodes):
    with old_cluster(released, nodes) as cluster:
        versions.wait_announced(cluster)
        digest = cluster.push_image(1, "old/app", "1", "old")
        assert check(cluster, 1).returncode == 0
        versions.run_version(cluster, 1, caisson.BINARY)
        assert_serves(cluster, (1,), digest)


@pytest.mark.parametrize("released", ["level-10"], indirect=True)
def test_a_node_that_was_upgraded_alone_does_not_serve_and_can_go_back(released):
    with old_cluster(released, 3) as cluster:
        versions.wait_announced(cluster)
        digest = cluster.push_image(1, "old/app", "1", "old")
        cluster.restart(1)
        wait_for_advice(cluster, 1)
        assert cluster.call(1, "/v2/old/app/manifests/1").status == 503
        assert_serves(cluster, (2, 3), digest)
        versions.run_version(cluster, 1, released)
        assert_serves(cluster, (1, 2, 3), digest)
        cluster.wait_same_state()


@pytest.mark.parametrize("released", ["level-10"], indirect=True)
def test_a_lost_node_is_deleted_although_copies_are_missing(released):
    """Nothing is repaired below the floor, so waiting for more copies would never end."""
    with old_cluster(released, 3) as cluster:
        versions.wait_announced(cluster)
        cluster.kill(2)
        digest = cluster.push_image(1, "old/app", "1", "old")
        layer = cluster.push_blob(1, "old/app", bytes(caisson.COPIED))
        cluster.script("stop")
        for node in (1, 2):
            cluster.restart(node)
        caisson.wait_until(lambda: "node-3" in wait_for_advice(cluster, 1), 30, "it names node 3")
        assert "Do not take a node down" not in command.run(cluster, "status", node=1, code=1)
        command.run(cluster, "node", "delete", "node-3", "--yes", node=1)
        cluster.wait_ready([1, 2])
        assert_serves(cluster, (1, 2), digest)
        assert cluster.call(2, f"/v2/old/app/blobs/{layer}").status == 200


def wait_for_advice(cluster, node):
    def advice():
        text = caisson.request(cluster.url(node) + "/readyz").body.decode()
        return text if "upgrade and start all nodes" in text else None
    return caisson.wait_until(advice, 30, f"node {node} says what it waits for")


@pytest.mark.parametrize("name", ["1-killed", "7-stopped"])
def test_a_lost_node_keeps_the_cluster_below_the_floor_until_it_is_deleted(open_stored, name):
    cluster = open_stored(name)
    for node in (1, 2):
        cluster.restart(node)
    # The other node is named too, until it has announced its version.
    caisson.wait_until(lambda: "`caisson node delete node-3`" in wait_for_advice(cluster, 1), 30, "it names node 3")
    for method, path in (("GET", "/v2/prod/shop/web/manifests/1"), ("POST", "/v2/new/app/blobs/uploads/"),
                         ("GET", "/api/v1/users"), ("DELETE", "/api/v1/users/ann")):
        refused = cluster.call(1, path, method, b"" if method == "POST" else None)
        assert refused.status == 503 and "node-3" in refused.error()[1], (path, refused)
    status = json.loads(command.run(cluster, "status", "-o", "json", node=1, code=1))
    assert "old_level" in {problem["kind"] for problem in status["problems"]}
    caisson.wait_until(lambda: "upgrade and start all nodes" in cluster.log(1), 30, "the log has the advice")
    index = cluster.status(1)["node"]["applied_index"]
    caisson.let_pass(2)
    assert cluster.status(1)["node"]["applied_index"] == index, "no job runs"

    command.run(cluster, "node", "delete", "node-3", "--yes", node=1)
    cluster.wait_ready([1, 2])
    pulls = {question: answer for question, answer in cluster.then["answers"].items() if question.startswith("/v2/")}
    assert not list(stored.differences(cluster, 2, pulls))


def has_old_log(cluster, node):
    return (cluster.data_dir(node) / "log/segment-0000000000000001").exists()


@pytest.mark.parametrize("point", ["log.before_seal kill", "snapshot.before_rename kill", "snapshot.end kill",
                                   "snapshot.end kill 2"])
def test_a_node_is_killed_during_the_checkpoint_and_another_joins_after_it(open_stored, tmp_path, point):
    cluster = open_stored("7-killed")
    (tmp_path / "plan").write_text(f"{point}\n")
    with versions.binary(caisson.built(caisson.DEBUG), CAISSON_FAILPOINTS=str(tmp_path / "plan")):
        cluster.restart(1)
    cluster.expect_exit(1)
    for node in (2, 3):
        cluster.restart(node)
    assert cluster.wait_exit(1) == -signal.SIGKILL
    assert "checkpoint: replacing" in cluster.log(1) and has_old_log(cluster, 1)
    cluster.start()
    caisson.wait_until(lambda: not any(has_old_log(cluster, node) for node in (1, 2)), 60, "the old logs are gone")

    cluster.kill(3)
    cluster.wipe(3)
    cluster.start()
    caisson.wait_until(cluster.is_whole, 60, f"node 3 has joined\n{cluster.logs()}")
    assert "restoring snapshot" in cluster.log(3)
    cluster.kill_all()
    cluster.forget_catalogs()
    cluster.start()
    cluster.wait_same_state()
    pulls = {question: answer for question, answer in cluster.then["answers"].items() if question.startswith("/v2/")}
    for node in (1, 3):
        assert not list(stored.differences(cluster, node, pulls))
