"""Drills in a cluster with a standby site. Its nodes 4 and 5 have the same names of zones as nodes 1 and 2."""
import json

import pytest

import caisson

QUICK = ("--hold", "100ms", "--calm", "100ms", "--yes")
MAIN, STANDBY = (1, 2, 3), (4, 5)


@pytest.fixture(scope="module")
def _sites(binary):
    cluster = caisson.Cluster(zones="a,b,c", standby=len(STANDBY))
    yield cluster
    cluster.close()


@pytest.fixture
def sites(_sites):
    def is_in_step():
        active, standby = _sites.call(1, "/api/v1/sites").json()["sites"]
        return active["name"] == "main" and standby["nodes_up"] == len(STANDBY) and standby["lag_ms"] == 0
    caisson.wait_until(is_in_step, 60, "the standby site has everything")
    return _sites


@pytest.fixture
def cli(sites, run):
    def call(*arguments):
        return run("drill", *arguments, "--server", sites.url(1), "--user", "admin", timeout=300,
                   env={"CAISSON_PASSWORD": sites.admin[1], "PATH": "/usr/bin:/bin"})
    return call


@pytest.fixture
def hook(sites, binary, tmp_path):
    """hook(first_line) returns a complete hook that runs the line first. It notes its calls in the file `calls`."""
    def make(first_line=""):
        script, path = f"{caisson.ROOT}/scripts/cluster", tmp_path / "hook"
        path.write_text(f"""#!/bin/sh
echo "$1 $2" >>{tmp_path}/calls
{first_line}
case $1 in
kill) exec {script} kill "${{2#node-}}" --dir {sites.dir} ;;
start) exec {script} restart "${{2#node-}}" --dir {sites.dir} ;;
rehearse) exec {binary} cluster recover --data-dir {sites.dir}/$2 --dry-run -o json ;;
esac
""")
        path.chmod(0o700)
        return path
    return make


def pids(cluster):
    return {f"node-{i}": cluster.pid(i) for i in MAIN + STANDBY}


def latest(cluster):
    return cluster.call(1, "/api/v1/drills/latest").json()["report"]


def test_both_figures_are_measured_and_only_one_standby_node_is_stopped(sites, cli, hook, tmp_path):
    before = pids(sites)
    done = cli("run", "standby", *QUICK, "--hook", hook())
    assert done.returncode == 0, done.stdout + done.stderr
    report = latest(sites)
    step, = report["steps"]
    node, point, time = step["node"], report["recovery_point_ms"], report["rehearsed_recovery_ms"]
    assert report["proven"] and report["errors"] == 0 and step["images_arrived"] == 8
    assert point > 0 and abs(time - step["dry_run_ms"] - step["start_ms"]) <= 1
    assert node in ("node-4", "node-5") and [name for name, pid in pids(sites).items() if pid != before[name]] == [node]
    assert (tmp_path / "calls").read_text().splitlines() == [f"{action} {node}" for action in
                                                             ("rehearse", "kill", "rehearse", "start")]
    assert f"standby (point {point} ms, rehearsed {time} ms)" in cli("list").stdout
    assert f"Recovery time, rehearsed  {time} ms" in cli("show", "latest").stdout


@pytest.mark.slow
@pytest.mark.parametrize("line, said", [("exit 0", "it printed nothing"),
                                        ('echo "cannot $1" >&2; exit 1', "cannot rehearse")])
def test_a_hook_without_the_action_fails_before_a_node_is_stopped(sites, cli, hook, tmp_path, line, said):
    done = cli("run", "standby", *QUICK, "--hook", hook(line))
    assert done.returncode == 1 and "no node was stopped" in done.stderr and said in done.stderr, done
    assert "kill" not in (tmp_path / "calls").read_text() and not latest(sites)["passed"]


@pytest.mark.slow
def test_an_interrupt_starts_the_node_again(sites, cli, hook, tmp_path):
    done = cli("run", "standby", *QUICK, "--hook", hook('[ "$1" != kill ] || kill -INT $PPID'))
    assert done.returncode == 1 and "interrupted" in done.stderr, done
    assert "kill" in (tmp_path / "calls").read_text() and all(sites.is_running(i) for i in STANDBY)


@pytest.mark.slow
def test_a_paused_site_fails_the_drill(sites, cli, hook, tmp_path):
    sites.script("pause", "--site", "standby")
    try:
        done = cli("run", "standby", "--max-lag", "1s", *QUICK, "--hook", hook())
    finally:
        sites.script("resume", "--site", "standby")
    assert done.returncode == 2 and "further behind than the limit of 1000 ms" in done.stdout, done
    report = latest(sites)
    assert not report["passed"] and report["recovery_point_ms"] is None and not (tmp_path / "calls").exists()


@pytest.mark.slow
def test_a_switch_over_returns_to_the_first_site(sites, cli):
    done = cli("run", "switch-over", *QUICK, "-o", "json")
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads(done.stdout)
    step, = report["steps"]
    assert report["proven"] and report["lost"] == 0 and step["leader_between"] in ("node-4", "node-5")
    assert {m["name"] for m in sites.status(1)["members"] if m["role"] != "learner"} == {f"node-{i}" for i in MAIN}


@pytest.mark.slow
def test_other_kinds_ignore_the_standby_site(sites, cli, hook):
    sites.kill(5)
    before = sites.pid(4)
    try:
        done = cli("run", "handover", "zone", "--zone", "a", *QUICK, "--hook", hook())
    finally:
        sites.restart(5)
    assert done.returncode == 0, done.stdout + done.stderr
    assert latest(sites)["zones"] == {"a": ["node-1"]} and sites.pid(4) == before


@pytest.mark.slow
def test_a_take_over_is_drilled_only_in_a_temporary_cluster(run):
    for refused in (("take-over",), ("--local", "take-over", "handover")):
        assert run("drill", "run", *refused, *QUICK).returncode == 64
    done = run("drill", "run", "--local", "--nodes", "1", "take-over", *QUICK, "-o", "json", timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads(done.stdout)
    step, = report["steps"]
    assert step["observed"] == "new cluster" and step["images_missing"] <= 4 and report["lost"] == 0
    assert (report["recovery_point_ms"] > 0) == (step["images_missing"] > 0) and report["recovery_ms"] > 0
