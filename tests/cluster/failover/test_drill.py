"""Failover drills: a temporary cluster with every kind of fault, verdicts, the operator's hook, results that the
cluster stores and signs, and a gate that requires a recent one."""
import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import stat
import subprocess
import threading

import pytest

import caisson
import command
import reverse_proxies
import rights

QUICK = ("--hold", "1200ms", "--calm", "300ms")
ROOT_ONLY = pytest.mark.skipif(bool(rights.WHY_NO_NAMESPACES) or shutil.which("ip") is None,
                               reason=rights.WHY_NO_NAMESPACES or "network namespaces need iproute2")
LOOP_ONLY = pytest.mark.skipif(bool(rights.WHY_NO_NAMESPACES) or shutil.which("mkfs.ext4") is None
                               or not os.path.exists("/dev/loop-control"),
                               reason=rights.WHY_NO_NAMESPACES or "a disk that hangs needs mkfs.ext4 and a loop device")


@pytest.fixture
def login(cluster, tmp_path):
    """Returns the options to run a command as the administrator."""
    password = tmp_path / "password"
    password.write_text(cluster.admin[1])
    return ("--server", cluster.url(1), "--user", "admin", "--password-file", str(password))


def processes_of(directory):
    """Returns the command lines that contain the directory."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if str(directory).encode() in path.read_bytes():
                found.append(path)
    return found


@pytest.fixture
def local(run, tmp_path):
    """local(*arguments): `drill run --local` with its own directory for temporary files, which must be empty
    afterwards."""
    def call(*arguments, hold="1200ms"):
        scratch = tmp_path / "scratch"
        scratch.mkdir(exist_ok=True)
        done = run("drill", "run", "--local", "--hold", hold, "--calm", "300ms", *arguments, timeout=600,
                   env=dict(os.environ, TMPDIR=str(scratch)))
        assert list(scratch.iterdir()) == [], done.stderr
        assert not processes_of(scratch), "processes are left"
        return done
    return call


def verdict(done, directory):
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads((pathlib.Path(directory) / "report.json").read_text())
    assert report["passed"] and not report["why"]
    assert report["lost"] == report["stale"] == report["not_linearizable"] == 0
    return report


@pytest.mark.long
def test_a_throw_away_cluster_is_drilled(local, tmp_path):
    out = tmp_path / "out"
    kinds = ["handover", "kill-leader", "pause", "rolling-restart"]
    done = local(*kinds, "--report", out, hold="6s")  # An election may take a while.
    report = verdict(done, out)
    assert report["kinds"] == kinds
    assert [step["leader_before"] != step["leader_after"]
            for step in report["steps"][:3]] == [True] * 3
    assert report["operations"]["writes"] > 50 and report["operations"]["reads"] > 100
    assert report["errors"] == sum(report["error_classes"].values())
    operations = [json.loads(line) for line in (out / "operations.jsonl").read_text().splitlines()]
    assert {one["kind"] for one in operations} == {"push", "swap", "read", "list", "push-layer", "pull-layer"}
    assert report["proven"] and report["layers"]["size"] > 64 * 1024
    assert report["promotions"] == {"committed": 7, "during_failures": 2, "refusal": None}
    assert report["layers"]["pushed"] <= 3 * (1 + 10 * len(kinds)) + 7
    assert [step["observed"] for step in report["steps"]] == ["new leader", "away", "away", "restarted"]
    for step in report["steps"]:
        assert step["from_ms"] <= step["write_gap_from_ms"] + step["write_gap_ms"] + 1 <= step["to_ms"] + 2, step
        assert {(one["kind"], one["node"]) for one in operations if "layer" in one and one["outcome"] == "done"
                and step["healed_ms"] - 1 <= one["from_us"] / 1000 <= step["to_ms"]} == \
            {(kind, node) for kind in ("push-layer", "pull-layer") for node in report["nodes"]}
    handover, kill = report["steps"][:2]
    assert handover["expected_errors"] == 0 < kill["expected_errors"]
    assert report["errors"] == report["expected_errors"] + report["unexpected_errors"]
    assert sum(one.get("final", False) for one in operations) >= 15
    assert "PASSED" in (out / "report.txt").read_text()
    page = (out / "report.html").read_text()
    assert "<svg" in page and "kill-leader" in page and "Promotions: 7, with 2 during a failure" in page
    assert all(f"<title>{phase}: " in page for phase in ("fault", "election", "write gap", "recovery"))
    assert not re.search(r"<script|https?://|@import|url\(", page), "the page fetches something"


@pytest.mark.long
def test_the_healthy_nodes_are_asked_to_write_throughout_a_pause(local, tmp_path):
    out = tmp_path / "out"
    step, = verdict(local("pause", "--report", out, hold="3s"), out)["steps"]
    operations = [json.loads(line) for line in (out / "operations.jsonl").read_text().splitlines()]
    for node in {"node-1", "node-2", "node-3"} - {step["node"]}:
        writer, = {one["client"] for one in operations if one["node"] == node and one["kind"] == "push"}
        own = [one for one in operations if one["client"] == writer and not one.get("final")]
        assert {one["node"] for one in own} == {node}
        # A deletion between two writes would wait two seconds for the paused node.
        assert max(after["from_us"] - before["to_us"] for before, after in zip(own, own[1:])) < 1_900_000


@pytest.mark.long
def test_a_drill_measures_through_a_load_balancer(run, login, cluster, fresh_cluster, tmp_path):
    out = tmp_path / "out"
    with reverse_proxies.proxy("haproxy", cluster.base_port + 2) as port:
        url = f"http://127.0.0.1:{port}"
        done = run("drill", "run", *QUICK, "--no-record", "--balancer", f"{url}/", "--report", out, *login)
    assert verdict(done, out)["balancer"] == url and f"Measured through          {url}\n" in done.stdout
    operations = [json.loads(line) for line in (out / "operations.jsonl").read_text().splitlines()]
    assert {one["node"] for one in operations if one["kind"] in ("push", "swap", "read", "list")
            and not one.get("final")} == {"(balancer)"}
    slowest = max(one["to_us"] - one["from_us"] for one in operations if one["node"] == "(balancer)")
    assert f"Slowest request there     {(slowest + 500) // 1000} ms\n" in done.stdout

    for wrong in url, fresh_cluster(nodes=1, is_open=True).url(1):
        done = run("drill", "run", *QUICK, "--balancer", wrong, *login)
        assert done.returncode != 0 and f"{wrong} does not lead to this cluster" in done.stderr, done.stderr
    assert run("drill", "run", "--balancer", "registry.example", *login).returncode == 64


@pytest.mark.long
@ROOT_ONLY
def test_a_node_is_cut_off_and_a_disk_is_full(local, tmp_path):
    out = tmp_path / "out"
    report = verdict(local("partition", "full-disk", "--report", out, hold="6s"), out)
    cut = report["steps"][0]
    assert cut["leader_before"] != cut["leader_after"], "nobody noticed that the node was cut off"
    assert report["steps"][1]["node"] == "node-3"
    mounts = pathlib.Path("/proc/self/mounts").read_text()
    assert str(tmp_path) not in mounts, "a disk is still mounted"


@pytest.mark.long
@LOOP_ONLY
def test_a_disk_hangs(local, tmp_path):
    out = tmp_path / "out"
    step = verdict(local("hang-disk", "--report", out), out)["steps"][0]
    assert step["node"] == step["leader_before"] == "node-3" and step["observed"] in ("disk hangs", "away")
    assert step["from_ms"] < step["elected_ms"] < step["repaired_ms"], step
    assert str(tmp_path) not in pathlib.Path("/proc/self/mounts").read_text(), "a disk is still mounted"


@pytest.mark.long
@LOOP_ONLY
def test_a_frozen_disk_thaws_when_the_drill_is_killed(binary, tmp_path):
    scratch = tmp_path / "scratch"
    scratch.mkdir()
    with subprocess.Popen([binary, "drill", "run", "--local", "hang-disk", "--hold", "5m"], text=True,
                          env=dict(os.environ, TMPDIR=str(scratch)), stderr=subprocess.PIPE) as drill:
        assert any("freeze node-3" in line for line in drill.stderr), "it ended early"
        disk, = scratch.glob("*/node-3")
        writers = []

        def hangs():
            writers.append(subprocess.Popen(["touch", disk / "probe"]))
            with contextlib.suppress(subprocess.TimeoutExpired):
                writers[-1].wait(2 * caisson.BUSY)
            return writers[-1].poll() is None
        try:
            caisson.wait_until(hangs, 60, "the disk is frozen")
            drill.kill()
            assert writers[-1].wait(30) == 0
        finally:
            drill.kill()
            if os.path.ismount(disk):
                subprocess.run(["fsfreeze", "--unfreeze", disk], check=False, capture_output=True)
            for path in scratch.glob("*/*.pid"):
                os.kill(int(path.read_text()), signal.SIGKILL)
            subprocess.run(["umount", "--lazy", disk], check=True)


def test_a_hook_that_cannot_run_is_no_failed_drill(run, login, cluster, tmp_path):
    (tmp_path / "hook").write_text("#!/bin/sh\n")
    before = cluster.call(1, "/api/v1/drills").json()["drills"]
    done = run("drill", "run", "kill-leader", "--hook", tmp_path / "hook", "--yes", *login)
    assert done.returncode == 64 and "chmod +x" in done.stderr, done
    assert cluster.call(1, "/api/v1/drills").json()["drills"] == before


@pytest.mark.long
def test_a_hook_that_does_nothing_passes_no_kind(run, login, cluster, tmp_path):
    hook = tmp_path / "hook"
    hook.write_text("#!/bin/sh\nexit 0\n")
    hook.chmod(0o700)
    actions = {"kill-leader": "kill", "pause": "pause", "partition": "cut", "full-disk": "fill",
               "hang-disk": "freeze", "rolling-restart": "restart"}
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        results = pool.map(lambda kind: run("drill", "run", kind, *QUICK, "--hook", hook, "--yes", "--repository",
                                            f"idle/{kind}", *login, timeout=300), actions)
    for action, done in zip(actions.values(), results):
        assert done.returncode == 1 and "NOT PASSED" in done.stdout, done
        assert "the fault was not observed" in done.stdout and f"Check that the hook's action '{action}'" in done.stdout
    kept = cluster.call(1, "/api/v1/drills").json()["drills"][:len(actions)]
    assert {one["kinds"][0] for one in kept} == set(actions)
    assert not any(one["passed"] or one["proven"] for one in kept)


@pytest.mark.long
def test_a_leader_that_was_only_paused_was_not_killed(run, cluster, login, tmp_path):
    hook = tmp_path / "hook"
    pids = "".join(f"node-{node}) pid={cluster.pid(node)};; " for node in (1, 2, 3))
    hook.write_text(f'#!/bin/sh\ncase $2 in {pids}esac\n[ "$1" = kill ] && exec kill -STOP $pid\nkill -CONT $pid\n')
    hook.chmod(0o700)
    done = run("drill", "run", "kill-leader", *QUICK, "--hook", hook, "--yes", "--no-record", *login, timeout=300)
    assert done.returncode == 1 and "did not restart" in done.stdout, done


@pytest.mark.long
def test_a_limit_that_nothing_can_meet_is_missed(run, login):
    done = run("drill", "run", *QUICK, "--max-write-gap", "1ms", "--no-record", *login)
    assert done.returncode == 2, done.stdout + done.stderr
    assert "NOT PASSED" in done.stdout and "the limit is 1 ms" in done.stdout


class Front(http.server.ThreadingHTTPServer):
    """A proxy in front of node 1, which the cluster also advertises. After leadership has moved, it refuses to GET
    manifests whose path contains `lost`, with `status`. `layers`: "refused" for uploads of layers, "damaged" for their
    pulls. While the file `hung` exists, the node seems to have a disk that hangs."""
    daemon_threads = True

    def __init__(self, cluster, lost, layers=None, hung=None, status=503):
        super().__init__(("127.0.0.1", 0), FrontHandler)
        self.cluster, self.lost, self.is_late = cluster, lost, False
        self.layers, self.hung, self.status = layers, hung, status
        self.address = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


class FrontHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self):
        front, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        front.is_late |= self.path == "/api/v1/cluster/leader"
        is_hung = front.hung is not None and front.hung.exists()
        if is_hung and self.path == "/readyz":
            status, headers, body = 503, {}, b"a sentence that may change\n"
        elif front.is_late and self.command == "GET" and f"/manifests/{front.lost}" in self.path:
            status, headers, body = front.status, {}, b"{}"
        elif front.layers == "refused" and len(body) > 64 * 1024:
            status, headers, body = 503, {}, b"{}"
        else:
            got = caisson.request(front.cluster.url(1) + self.path, self.command, body or None,
                                  {key: value for key, value in self.headers.items()
                                   if key in ("Authorization", "Content-Type", "If-Match")})
            status, headers = got.status, got.headers
            body = got.body.replace(front.cluster.url(1)[7:].encode(), front.address.encode())
            if front.layers == "damaged" and self.command == "GET" and "/blobs/" in self.path:
                body = body[::-1]
            if is_hung and self.path == "/api/v1/cluster":
                view = json.loads(body)
                view["members"][0]["health"] = "disk_hangs"
                body = json.dumps(view).encode()
        self.send_response(status)
        self.send_header("Content-Type", headers.get("Content-Type", "text/plain"))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = answer

    def log_message(self, *_):
        pass


def let_node_1_lead(cluster):
    if cluster.leader() != 1:
        assert cluster.call(cluster.leader(), "/api/v1/cluster/leader", "POST", {"member": "node-1"}).status == 202
        caisson.wait_until(lambda: cluster.leader() == 1, 20, "node 1 leads")


@pytest.mark.slow
def test_a_hung_disk_is_known_by_the_health_of_the_member(run, binary, login, cluster, tmp_path):
    hook, hung, out = tmp_path / "hook", tmp_path / "hung", tmp_path / "out"
    hook.write_text(f'#!/bin/sh\n[ "$1" = freeze ] || exec rm {hung}\ntouch {hung}\n'
                    f'exec {binary} cluster transfer-leader {" ".join(login)}\n')
    hook.chmod(0o700)
    let_node_1_lead(cluster)
    with Front(cluster, "nothing", hung=hung) as front:
        done = run("drill", "run", "hang-disk", *QUICK, "--hook", hook, "--yes", "--no-record", "--report", out,
                   "--server", f"http://{front.address}", *login[2:], timeout=300)
        front.shutdown()
    step = verdict(done, out)["steps"][0]
    assert (step["node"], step["observed"]) == ("node-1", "disk hangs"), step


@pytest.mark.long
@pytest.mark.parametrize("lost, code, why", [
    ("sha256:", 6, "acknowledged writes were lost"),
    ("canary-", 1, "not everything could be read at the end, at 1 of the nodes")])
def test_what_a_node_does_not_give_at_the_end_is_no_pass(run, login, cluster, lost, code, why):
    """The node's catalog has it, but no node has the bytes: that is a 503, not a 404."""
    with Front(cluster, lost) as front:
        let_node_1_lead(cluster)
        done = run("drill", "run", *QUICK, "--no-record", "--server", f"http://{front.address}", *login[2:])
        front.shutdown()
    assert done.returncode == code and why in done.stdout, done.stdout + done.stderr


@pytest.mark.slow
def test_a_promotion_that_a_node_forgets_is_lost(run, login, cluster):
    with Front(cluster, "drill-", status=404) as front:
        let_node_1_lead(cluster)
        done = run("drill", "run", *QUICK, "--no-record", "--server", f"http://{front.address}", *login[2:])
        front.shutdown()
    assert done.returncode == 6 and "node-1 does not return a promoted image" in done.stdout, done.stdout + done.stderr


@pytest.mark.slow
@pytest.mark.parametrize("layers, code, why", [
    pytest.param("refused", 1, "a layer cannot be pushed through node-1 (503", marks=pytest.mark.long),
    ("damaged", 6, "a layer cannot be pulled through node-1 (wrong bytes)")])
def test_a_node_that_fails_layers_is_no_pass(run, login, cluster, layers, code, why):
    with Front(cluster, "nothing", layers) as front:
        done = run("drill", "run", *QUICK, "--no-record", "--server", f"http://{front.address}", *login[2:],
                   timeout=300)
        front.shutdown()
    assert done.returncode == code and why in done.stderr, done.stdout + done.stderr


def test_what_cannot_be_done_says_why(run, login, cluster):
    done = run("drill", "run", "kill-leader", *login)
    assert done.returncode == 1 and "--hook" in done.stderr
    done = run("drill", "run", "partition", "--cluster-dir", cluster.dir, *login)
    assert done.returncode == 1 and "--local" in done.stderr
    done = run("drill", "run", "hang-disk", "--cluster-dir", cluster.dir, *login)
    assert done.returncode == 1 and "--local as root" in done.stderr
    assert run("drill", "run", "earthquake").returncode == 64
    assert run("drill", "run", "--hold", "soon").returncode == 64
    assert run("drill", "run", "--local", "--hook", "x").returncode == 64


@pytest.mark.long
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGHUP, "nobody reads"])
def test_a_drill_that_is_interrupted_mends_what_it_broke(cluster, binary, login, how):
    """Ctrl-C, a closed terminal, and `2>&1
     head`."""
    with subprocess.Popen([binary, "drill", "run", "pause", "--cluster-dir", cluster.dir, "--hold",
                           "1s" if how == "nobody reads" else "5m", *login], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as drill:
        assert any("pause node-" in line for line in drill.stdout), "it ended early"
        if how == "nobody reads":
            drill.stdout.close()
        else:
            drill.send_signal(how)
        assert drill.wait(60) == (0 if how == "nobody reads" else 1)
    for node in (1, 2, 3):
        with open(f"/proc/{cluster.pid(node)}/status", encoding="ascii") as status:
            assert "(stopped)" not in status.read(), f"node {node} is still paused"
    cluster.wait_ready()


@pytest.mark.long
@pytest.mark.parametrize("refusals", [1, 9])
def test_a_node_that_cannot_be_mended_is_told_of(binary, login, tmp_path, refusals):
    """Even if the drill was interrupted, because nobody else knows that the node is still paused."""
    hook, log = tmp_path / "hook", tmp_path / "log"
    hook.write_text(f"#!/bin/sh\necho $1 >>{log}\n"
                    f"[ $1 = pause ] || [ $(wc -l <{log}) -gt {1 + refusals} ] || exit 3\n")
    hook.chmod(hook.stat().st_mode | stat.S_IXUSR)
    with subprocess.Popen([binary, "drill", "run", "pause", "--hook", hook, "--hold", "5m", *login],
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as drill:
        assert any("pause node-" in line for line in drill.stdout), "it ended early"
        drill.send_signal(signal.SIGINT)
        last = drill.stdout.read().splitlines()[-1]
        assert drill.wait(60) == 1 and "interrupted" in last
    assert log.read_text().split() == ["pause"] + ["resume"] * min(refusals + 1, 3)
    assert bool(re.search(r"node-\d was not repaired after pause: .*exit code 3", last)) == \
        (refusals > 2), last


@pytest.mark.long
@pytest.mark.expects_crash("with SIGKILL")  # The drill kills the leader itself.
def test_the_script_finds_a_node_that_a_drill_started(run, login, cluster, tmp_path):
    """However the directory was written on the command line."""
    link = tmp_path / "link"
    link.symlink_to(cluster.dir)
    done = run("drill", "run", "kill-leader", *QUICK, "--cluster-dir", f"{link}/", "--no-record", *login,
               timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    for node in (1, 2, 3):
        cluster.pause(node)
        cluster.resume(node)
    cluster.wait_ready()


@pytest.mark.slow
def test_the_hook_is_called_and_must_not_fail(run, login, cluster, tmp_path):
    log, hook = tmp_path / "log", tmp_path / "hook"
    script = caisson.ROOT / "scripts" / "cluster"
    hook.write_text(f'''#!/bin/sh
echo "$1 $2 $CAISSON_DRILL_ACTION $CAISSON_DRILL_MEMBER" >>{log}
[ "$1" != start ] || set -- restart "$2"
exec {script} "$1" "${{2#node-}}" --dir {cluster.dir}
''')
    hook.chmod(hook.stat().st_mode | stat.S_IXUSR)
    done = run("drill", "run", "kill-leader", *QUICK, "--hook", hook, "--no-record", *login, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    lines = [line.split() for line in log.read_text().splitlines()]
    assert [line[0] for line in lines] == ["kill", "start"]
    assert lines[0][1] == lines[1][1] and lines[0][2:] == lines[0][:2]
    hook.write_text("#!/bin/sh\nexit 3\n")
    done = run("drill", "run", "pause", *QUICK, "--hook", hook, "--no-record", *login, timeout=300)
    assert done.returncode == 1 and "exit code 3" in done.stderr, done.stderr


@pytest.mark.long
def test_a_drill_that_ends_badly_is_a_result(run, login, cluster, tmp_path):
    """Otherwise the gate would rely on the previous drill, which passed."""
    hook, out = tmp_path / "hook", tmp_path / "out"
    hook.write_text("#!/bin/sh\n[ $1 = pause ] || exit 3\n")
    hook.chmod(hook.stat().st_mode | stat.S_IXUSR)
    done = run("drill", "run", "pause", *QUICK, "--hook", hook, "--report", out, *login, timeout=300)
    assert done.returncode == 1 and "exit code 3" in done.stderr, done
    report = json.loads((out / "report.json").read_text())
    assert not report["passed"] and "exit code 3" in report["why"][0], report
    kept = cluster.call(2, "/api/v1/drills").json()["drills"][0]
    assert kept["id"] == report["id"] and kept["kinds"] == ["pause"] and not kept["passed"], kept


@pytest.mark.slow
def test_the_canary_leaves_nothing(run, login, cluster):
    done = run("drill", "run", *QUICK, "--repository", "canary/clean", "--no-record", *login)
    assert done.returncode == 0, done.stdout + done.stderr
    assert cluster.call(2, "/v2/canary/clean/tags/list").json()["tags"] in ([], None)
    assert "could not be deleted" not in done.stderr
    assert "Promotions                2, with 0 during a failure\n" in done.stdout
    for repository in ("canary/clean", "canary/clean/promoted"):
        assert cluster.call(2, f"/api/v1/images?repository={repository}").json()["images"] == []
    assert cluster.call(2, "/api/v1/pipelines/caisson-drill").status == 404


@pytest.mark.slow
def test_a_drill_that_may_not_promote_says_so(run, login, cluster):
    stages = [{"name": "dev", "repos": "taken-dev/*"}, {"name": "prod", "repos": "taken-prod/*"}]
    assert cluster.call(1, "/api/v1/pipelines/taken", "PUT", {"stages": stages}).status == 200
    done = run("drill", "run", *QUICK, "--repository", "taken-dev/web", "--no-record", *login)
    assert done.returncode == 0 and re.search("Promotions +NOT TESTED: .*taken", done.stdout), done.stdout + done.stderr
    assert cluster.call(1, "/api/v1/pipelines/taken", "DELETE").status == 204


@pytest.mark.slow
@pytest.mark.parametrize("target, is_replaced", [
    ({"name": "promoted"}, False), ({"name": "prod", "write": "open"}, False),
    ({"name": "promoted", "write": "open"}, True)])
def test_a_drill_replaces_only_the_pipeline_of_an_earlier_drill(run, login, cluster, target, is_replaced):
    path = "/api/v1/pipelines/caisson-drill"
    stages = [{"name": "pushed", "repos": "left"}, {"repos": "left/promoted", "from": "pushed", **target}]
    assert cluster.call(1, path, "PUT", {"stages": stages}).status == 200
    done = run("drill", "run", *QUICK, "--no-record", *login)
    assert done.returncode == 0 and ("NOT TESTED" in done.stdout) != is_replaced, done.stdout + done.stderr
    assert cluster.call(1, path).json().get("stages") == (None if is_replaced else stages)
    cluster.call(1, path, "DELETE")


@pytest.mark.slow
def test_a_freeze_that_begins_during_a_drill_does_not_fail_it(run, binary, fresh_cluster, tmp_path):
    cluster, hook = fresh_cluster(), tmp_path / "hook"
    hook.write_text(f'#!/bin/sh\n[ "$1" != pause ] || {binary} hold create --all --reason now --yes\n'
                    f'exec {caisson.ROOT}/scripts/cluster "$1" "${{2#node-}}" --dir {cluster.dir}\n')
    hook.chmod(0o700)
    done = run("drill", "run", "pause", *QUICK, "--hook", hook, "--yes", "--report", tmp_path,
               env=command.environment(cluster), timeout=300)
    promotions = verdict(done, tmp_path)["promotions"]
    assert promotions["committed"] == 1 and promotions["refusal"], promotions


@pytest.mark.long
def test_a_cluster_with_a_witness_promotes_without_a_server(run, fresh_cluster, tmp_path):
    cluster = fresh_cluster(witness=True)
    cluster.make_leader(1)
    cluster.expect_exit(1)
    done = run("drill", "run", "kill-leader", *QUICK, "--cluster-dir", cluster.dir, "--yes", "--report", tmp_path,
               env=command.environment(cluster), timeout=300)
    assert verdict(done, tmp_path)["promotions"]["during_failures"] == 1


def test_no_canary_is_promoted(run, login, cluster):
    stages = [{"name": "dev", "repos": "auto-dev/*", "write": "open"},
              {"name": "prod", "repos": "auto-prod/*", "write": "promotion-only", "from": "dev", "auto": "newest"}]

    def drill(repository, *options):
        assert cluster.call(1, "/api/v1/pipelines/auto", "PUT", {"stages": stages}).status == 200
        return run("drill", "run", *QUICK, "--no-record", "--repository", repository, *options, *login)

    cluster.push_image(1, "auto-old", "1", "renamed")
    assert run("repository", "rename", "auto-old", "auto-dev/new", "--for", "1d", "--yes",
               *login).returncode == 0
    assert run("virtual", "create", "auto-all", "--member", "auto-dev", "--push", "auto-dev", *login).returncode == 0
    for arguments in (("auto-dev/web",), ("auto-dev/web", "--dry-run"), ("auto-old",), ("auto-all/web",)):
        done = drill(*arguments)
        assert done.returncode == 1 and "to the stage prod: specify a --repository" in done.stderr, done
    assert cluster.call(1, "/v2/auto-dev/web/tags/list").status == 404
    stages[1]["tags"] = {"version": "semver"}
    assert drill("auto-dev/web", "--dry-run").returncode == 0
    del stages[1]["tags"], stages[1]["auto"]
    assert drill("auto-dev/web", "--dry-run").returncode == 0
    for path in ("virtuals/auto-all", "aliases?name=auto-old", "pipelines/auto"):  # The cluster is shared.
        assert cluster.call(1, f"/api/v1/{path}", "DELETE").status in (200, 204)


def test_a_refused_push_shows_the_reason_of_the_server(run, login, cluster):
    assert gated(cluster).status == 200
    said = cluster.call(1, "/v2/drill-prod/web/blobs/uploads/", "POST").json()["errors"][0]["message"]
    done = run("drill", "run", "--repository", "drill-prod/web", *login)
    assert done.returncode == 2 and said in done.stderr and "--user" not in done.stderr, done


def test_one_node_cannot_hand_over(run):
    done = run("drill", "run", "--local", "--nodes", "1")
    assert done.returncode == 1 and "needs a second node" in done.stderr and "Drilling" not in done.stderr, done


@pytest.mark.parametrize("last_act, reason", [
    (r'for (int i = 0; i < 99; i++) dprintf(2, "line %d\n", i); _exit(3)',
     r"exit code 3; its log ends with: (line \d\d\|)+line 98$"),
    ("raise(SIGKILL)", "signal 9; its log is empty$")], ids=["exit", "signal"])
def test_a_node_that_does_not_start_is_reported_with_the_reason(run, tmp_path, last_act, reason):
    source = """#include <signal.h>
        #include <stdio.h>
        #include <string.h>
        #include <unistd.h>
        __attribute__((constructor)) static void end_node(int n, char **words) {
            if (n > 1 && strcmp(words[1], "serve") == 0) { %s; }
        }""" % last_act
    subprocess.run(["cc", "-shared", "-fPIC", "-o", tmp_path / "end.so", "-xc", "-"], input=source.encode(), check=True)
    done = run("drill", "run", "--local", env={**os.environ, "LD_PRELOAD": str(tmp_path / "end.so")})
    assert done.returncode == 1, done
    assert re.search("node-1 of the temporary cluster did not start: its process failed with " + reason, done.stderr)


@pytest.mark.long
def test_a_temporary_cluster_reserves_its_ports(binary, tmp_path):
    def configured_ports():
        text = "".join(path.read_text() for path in tmp_path.glob("*/node-1.yaml"))
        return re.findall(r"listen: 127.0.0.1:(\d+)1\n", text)

    with subprocess.Popen([binary, "drill", "run", "--local", "--nodes", "2", *QUICK],
                          env={**os.environ, "TMPDIR": str(tmp_path)}) as drill:
        blocks = caisson.wait_until(configured_ports, 90, "the first node has its configuration")
        sockets = pathlib.Path("/proc/net/unix").read_text(errors="replace").split()
        drill.wait(300)
    assert [f"@caisson-ports-{block}0" in sockets for block in blocks] == [True] * 3


@pytest.mark.parametrize("fault, repair", [("kill", "restart"), ("pause", "resume")])
def test_a_drill_says_what_it_waits_for(binary, login, cluster, fault, repair):
    """It starts before the cluster has noticed the fault, and must not blame the network of this machine."""
    caisson.wait_until(lambda: cluster.status(1)["can_lose_a_node"]["yes"], 30, "the cluster is healthy")
    victim = 2 if cluster.leader() == 3 else 3
    cluster.script(fault, str(victim))
    try:
        with subprocess.Popen([binary, "drill", "run", "--no-record", *login], stderr=subprocess.PIPE,
                              text=True) as drill:
            said = drill.stderr.readline() + drill.stderr.readline()
            drill.terminate()
    finally:
        cluster.script(repair, str(victim))
        cluster.wait_ready()
    assert "wait up to 30 s for the cluster to be healthy: " in said and f"node-{victim}" in said, said


def gated(cluster):
    """A pipeline whose prod requires a drill of two kinds."""
    gate = {"id": "drilled", "type": "drill", "kinds": ["handover", "pause"], "maxAge": "7d",
            "maxWriteGap": "60s"}
    return cluster.call(1, "/api/v1/pipelines/drilled", "PUT", {"stages": [
        {"name": "dev", "repos": "drill-dev/*", "write": "open"},
        {"name": "prod", "repos": "drill-prod/*", "write": "promotion-only", "from": "dev",
         "gates": [gate]}]})


def promote(cluster, node):
    return cluster.call(node, "/api/v1/promotions", "POST", {
        "pipeline": "drilled", "to": "prod",
        "items": [{"repo": "drill-dev/web", "tag": "1.0", "tags": ["1.0"]}]})


def test_a_gate_asks_for_a_fresh_drill(run, login, cluster):
    answer = gated(cluster)
    assert answer.status == 200, answer
    cluster.push_image(1, "drill-dev/web", "1.0", "drill")
    blocked = promote(cluster, 2)
    assert blocked.status == 412 and "DRILL_MISSING" in blocked.body.decode(), blocked
    assert "caisson drill run handover" in blocked.body.decode()
    done = run("drill", "run", "handover", "pause", *QUICK, "--cluster-dir", cluster.dir, *login,
               timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    kept = cluster.call(3, "/api/v1/drills").json()["drills"]
    assert kept[0]["signature"] == "valid" and kept[0]["kinds"] == ["handover", "pause"]
    one = cluster.call(2, "/api/v1/drills/latest").json()
    assert one["report"]["id"] == one["id"] == kept[0]["id"] and one["actor"] == "admin"
    # The result opens the gate for the waiting promotion. Another request before it is committed would make one of
    # the two find that the tag moved.
    first = blocked.json()["errors"][0]["detail"]["id"]
    done = cluster.call(3, f"/api/v1/promotions/{first}?wait=30")
    assert done.json()["state"] == "committed", done
    assert "this cluster passed the drills handover and pause within" in done.body.decode(), done
    answer = promote(cluster, 3)
    assert answer.status == 200, answer
    for arguments, wanted in ((("list",), kept[0]["id"]), (("show", "latest"), "valid"),
                              (("show", kept[0]["id"]), "PASSED"),
                              (("show", "latest", "-o", "html"), "<svg")):
        done = run("drill", *arguments, *login)
        assert done.returncode == 0 and wanted in done.stdout, done
    # A report without `proven` stays readable, but opens no gate.
    old = {key: value for key, value in one["report"].items() if key != "proven"}
    assert cluster.call(1, "/api/v1/drills", "POST", old).status == 201
    assert "unproven" in run("drill", "list", *login).stdout
    assert "unproven: " in run("drill", "show", "latest", *login).stdout
    cluster.push_image(1, "drill-dev/web", "1.0", "drill-old")
    again = promote(cluster, 1)
    assert again.status == 412 and "DRILL_UNPROVEN" in again.body.decode(), again
    # A failed drill counts from now on.
    report = dict(one["report"], lost=1)
    assert cluster.call(1, "/api/v1/drills", "POST", report).status == 201
    cluster.push_image(1, "drill-dev/web", "1.0", "drill-2")
    again = promote(cluster, 1)
    assert again.status == 412 and "DRILL_FAILED" in again.body.decode(), again


def test_what_is_no_result_is_refused(cluster):
    for body in ({}, [], {"passed": True}, {"passed": True, "steps": [{"kind": "x"}], "lost": 0}):
        answer = cluster.call(1, "/api/v1/drills", "POST", body)
        assert answer.status == 400, answer
    assert cluster.call(1, "/api/v1/drills", "POST", {}, auth=None).status == 401
    assert cluster.call(1, "/api/v1/drills/nothing").status == 404
    wrong = '{"stages": [{"name": "a", "repos": "a/*", "write": "open"}, {"name": "b", "repos": ' \
            '"b/*", "write": "promotion-only", "from": "a", "gates": [{"id": "d", "type": "drill", ' \
            '"kinds": ["flood"], "maxAge": "1d"}]}]}'
    answer = cluster.call(1, "/api/v1/pipelines/bad", "PUT", json.loads(wrong))
    assert answer.status == 400 and "flood" in answer.error()[1]
