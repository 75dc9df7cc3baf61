"""The zone drill, on five nodes in three zones. Nodes 4 and 5 do not vote, and share the zones of nodes 1 and 2."""
import json

import pytest

import caisson

QUICK = ("--hold", "300ms", "--calm", "100ms", "--yes")


@pytest.fixture(scope="module")
def zoned_cluster(binary):
    cluster = caisson.Cluster(nodes=5, zones="a,b,c", voters=3)
    yield cluster
    cluster.close()


@pytest.fixture
def login(zoned_cluster, tmp_path):
    """Returns the options to run a command as the administrator."""
    zoned_cluster.wait_ready()
    password = tmp_path / "password"
    password.write_text(zoned_cluster.admin[1])
    return ("--server", zoned_cluster.url(3), "--user", "admin", "--password-file", str(password))


@pytest.fixture
def hook(zoned_cluster, tmp_path):
    """hook(first_line) returns a hook that runs the line, and then kills or starts the node."""
    def make(first_line=""):
        script, path = f"{caisson.ROOT}/scripts/cluster", tmp_path / "hook"
        path.write_text(f'#!/bin/sh\n{first_line}\n[ "$1" != start ] || set -- restart "$2"\n'
                        f'exec {script} "$1" "${{2#node-}}" --dir {zoned_cluster.dir}\n')
        path.chmod(0o700)
        return path
    return make


def test_the_zone_of_the_leader_is_lost_and_returns(run, zoned_cluster, login, hook, tmp_path):
    out, victims, others = tmp_path / "out", ["node-1", "node-4"], ["node-2", "node-3", "node-5"]
    # Each call waits for the other, so the drill fails unless it makes them at the same time.
    together = hook(f"touch {tmp_path}/$2; until [ -e {tmp_path}/node-1 -a -e {tmp_path}/node-4 ]; do sleep 0.01; done")
    zoned_cluster.make_leader(1)
    done = run("drill", "run", "zone", *QUICK, "--hook", together, "--report", out, *login, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads((out / "report.json").read_text())
    step, = report["steps"]
    assert report["proven"] and report["zones"] == {"a": victims} and (step["zone"], step["nodes"]) == ("a", victims)

    # The times in the report are rounded to milliseconds.
    start, end = step["down_from_ms"] * 1000 - 500, step["down_to_ms"] * 1000 + 500
    operations = [one for one in map(json.loads, (out / "operations.jsonl").read_text().splitlines())
                  if one["outcome"] == "done"]
    meanwhile = [one for one in operations if start <= one["from_us"] and one["to_us"] <= end]
    pushes = [one for one in operations if one["kind"] == "push-layer" and one["to_us"] < end - 1000]
    assert {one["node"] for one in pushes if one["to_us"] < step["from_ms"] * 1000} == set(victims + others)
    assert {one["node"] for one in meanwhile if one["kind"] == "push-layer"} == set(others)
    assert any(one["kind"] == "push" for one in meanwhile)
    assert {(one["layer"], one["node"]) for one in meanwhile if one["kind"] == "pull-layer"} >= \
        {(one["layer"], node) for one in pushes for node in others}

    assert "zone (a: node-1,node-4)" in run("drill", "list", *login).stdout
    assert "While zone a (node-1, node-4) was down" in run("drill", "show", "latest", *login).stdout


@pytest.mark.slow
def test_a_cluster_that_cannot_lose_a_zone_is_left_alone(run, zoned_cluster, login, hook):
    def dry_run():
        return run("drill", "run", "zone", "--dry-run", "--hook", hook(), *login)

    assert zoned_cluster.call(3, "/api/v1/settings", "PUT", {"copies": 4, "write_quorum": 4}).status == 200
    try:
        caisson.wait_until(lambda: "a push waits for 4 copies" in dry_run().stderr, 30, "the drill is refused")
        assert dry_run().returncode == 1
    finally:
        assert zoned_cluster.call(3, "/api/v1/settings", "PUT", {"copies": 3, "write_quorum": 2}).status == 200
    caisson.wait_until(lambda: dry_run().returncode == 0, 30, "the drill is allowed")


@pytest.mark.slow
def test_a_hook_that_spares_a_node_does_not_pass(run, zoned_cluster, login, hook):
    done = run("drill", "run", "zone", "--zone", "b", *QUICK, "--hook", hook('[ "$2" != node-5 ] || exit 0'), *login,
               timeout=300)
    assert done.returncode == 1 and "node-5 kept answering" in done.stdout, done.stdout + done.stderr
    kept = zoned_cluster.call(3, "/api/v1/drills").json()["drills"][0]
    assert kept["zones"] == {"b": ["node-2", "node-5"]} and not kept["passed"] and not kept["proven"]
    assert zoned_cluster.is_ready(2)


@pytest.mark.slow
def test_a_hook_that_fails_leaves_no_node_down(run, zoned_cluster, login, hook):
    before = zoned_cluster.pid(5)
    failing = hook('case "$1 $2" in "kill node-2") exit 3;; "start node-2") exit 0;; esac')
    done = run("drill", "run", "zone", "--zone", "b", *QUICK, "--hook", failing, "--no-record", *login, timeout=300)
    assert done.returncode == 1 and "exit code 3" in done.stderr, done.stdout + done.stderr
    assert zoned_cluster.pid(5) != before and zoned_cluster.is_running(5)
