"""A crash fails its test, and no other: these tests run pytest on tests that crash on purpose (see crashes.py)."""
import os
import pathlib
import re
import signal
import subprocess
import sys

import pytest

import caisson
import crashes
import manual
import rights

HELPERS = caisson.ROOT / "tests" / "support" / "cluster"
# The name of each begins with the outcome that it must have.
PROBES = r'''
import os, signal, subprocess
import pytest
import caisson

def end_unasked(cluster, node, number):
    os.kill(cluster.pid(node), number)
    caisson.wait_until(lambda: cluster.watched()[node].poll() is not None, 10, "the node ends")

def run_stand_in(tmp_path, script, **options):
    program = tmp_path / "caisson"
    program.write_text(script)
    return subprocess.run(["/bin/sh", program], timeout=60, **options)

def test_crashed_abort(cluster):
    end_unasked(cluster, 3, signal.SIGABRT)

def test_passed_after_a_crash_of_the_shared_cluster(cluster):
    assert cluster.is_whole()

def test_crashed_although_wiped_and_restarted(cluster):
    end_unasked(cluster, 3, signal.SIGKILL)
    cluster.wipe(3)
    cluster.restart(3)

def test_crashed_assertion_in_a_log(cluster):
    with open(cluster.data_dir(2) / "caisson.log", "a") as log:
        log.write("caisson: check failed: n > 0 (node/probe.c:1)\n")

def test_passed_requested_ends(cluster):
    cluster.kill(3)
    cluster.restart(3)
    cluster.restart(3)

def test_crashed_different_states(cluster):
    cluster._status_if_given = lambda node, real=cluster._status_if_given: {
        **real(node), "node": {"applied_index": 7, "state_hash": str(node)}}

def test_crashed_clean_exit_that_nobody_asked_for(fresh_cluster):
    end_unasked(fresh_cluster(nodes=1), 1, signal.SIGTERM)

def test_passed_expected_exit(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    end_unasked(cluster, 1, signal.SIGKILL)
    assert cluster.wait_exit(1) == -signal.SIGKILL

def test_crashed_abort_where_an_exit_is_expected(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    cluster.expect_exit(1)
    end_unasked(cluster, 1, signal.SIGABRT)

def test_crashed_node_started_by_hand(binary, tmp_path):
    node = subprocess.Popen([binary, "serve", "--config", tmp_path / "missing"], stderr=subprocess.DEVNULL)
    node.wait(60)
    node.kill()

def test_crashed_command_that_aborts_in_a_skipped_test(tmp_path):
    run_stand_in(tmp_path, "kill -ABRT $$")
    pytest.skip("it did not work")

@pytest.mark.expects_crash("SIGABRT")
def test_passed_expected_abort(tmp_path):
    run_stand_in(tmp_path, "kill -ABRT $$")

@pytest.mark.expects_crash("SIGABRT")
def test_crashed_without_the_expected_abort():
    pass

@pytest.mark.allows_crash("SIGABRT")
def test_passed_without_an_allowed_abort():
    pass

@pytest.mark.allows_crash("SIGABRT")
def test_passed_allowed_abort(tmp_path):
    run_stand_in(tmp_path, "kill -ABRT $$")

def test_crashed_report_behind_an_expected_exit_code(tmp_path):
    script = 'echo "==1==ERROR: LeakSanitizer: detected memory leaks" >"${ASAN_OPTIONS##*log_path=}.1"; exit 1'
    assert run_stand_in(tmp_path, script, env={}).returncode == 1

def test_crashed_report_in_the_text_of_a_failure():
    pytest.fail("node/probe.c:1:2: runtime error: signed integer overflow")

def test_crashed_by_the_message_of_bash():
    subprocess.run(["bash", "-c", "sh -c 'kill -SEGV $$'; true"], capture_output=True, env={})

def test_crashed_by_the_message_of_dash():
    subprocess.run(["sh", "-c", "sh -c 'kill -SEGV $$' | cat"], capture_output=True)

def test_crashed_by_the_exit_code_of_a_shell():
    subprocess.run(["bash", "-ec", "sh -c 'kill -SEGV $$'; true"], stderr=subprocess.DEVNULL)

def test_passed_command_that_is_killed_in_a_shell():
    subprocess.run(["bash", "-ec", "echo Aborted; sh -c 'kill -KILL $$'; true"], capture_output=True)

def test_crashed_assertion_in_merged_output(tmp_path):
    run_stand_in(tmp_path, "echo 'caisson: check failed: n (a.c:1)' >&2", stdout=subprocess.PIPE,
                 stderr=subprocess.STDOUT)

def test_crashed_command_that_is_never_polled():
    command = subprocess.Popen(["sh", "-c", "kill -SEGV $$", "caisson"])
    os.waitid(os.P_PID, command.pid, os.WEXITED | os.WNOWAIT)

def test_failed_for_another_reason(cluster):
    pytest.fail("the answer is wrong")
'''
LEAVES_NODES = """
import pathlib
import pytest
import caisson

@pytest.fixture(scope="module")
def own():
    cluster = caisson.Cluster(1)
    yield cluster
    assert cluster.is_running(1), "only this fixture stops its node"
    cluster.close()

def test_first(own):
    pathlib.Path("forgotten").write_text(str(caisson.Cluster(1).pid(1)))

def test_last():
    pass
"""
FINDS_NO_NODES = """
import pathlib

def test_it():
    assert not pathlib.Path("/proc", pathlib.Path("forgotten").read_text(), "exe").exists()
"""
WAITS_FOR_INTERRUPTION = """
import pathlib
import caisson

def test_it(cluster):
    without_fixture = caisson.Cluster(1)
    without_fixture.pause(1)
    pathlib.Path("ready").touch()
    caisson.let_pass(300)
"""


def write_tests(tmp_path, source):
    (tmp_path / "cluster").mkdir()
    for name in ("conftest.py", "cluster/conftest.py"):
        (tmp_path / name).symlink_to(caisson.ROOT / "tests" / name)
    (tmp_path / "cluster" / "test_probes.py").write_text(source)
    (tmp_path / "pytest.ini").touch()


@pytest.mark.slow
def test_each_kind_of_crash_fails_its_own_test_and_keeps_the_logs(binary, tmp_path):
    write_tests(tmp_path, PROBES)
    outcomes, kept = tmp_path / "outcomes", tmp_path / "kept"
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", "--tb=short", "--basetemp=temporary", "cluster"],
                          cwd=tmp_path, capture_output=True, text=True, timeout=600,
                          env={**os.environ, "CAISSON_OUTCOMES": str(outcomes), "CAISSON_TEST_LOGS": str(kept),
                               "PYTHONPATH": str(HELPERS)})
    print(done.stdout, done.stderr)
    found = {line.partition("::")[2]: line.split()[0] for line in outcomes.read_text().splitlines()}
    assert found == dict(re.findall(r"^def (test_([a-z]+)\w+)", PROBES, re.M))
    assert done.returncode == 1
    [directory] = kept.glob("*nobody_asked_for*")
    assert str(directory) in done.stdout
    assert "ended unexpectedly with exit code 0" in (directory / "findings.txt").read_text()
    assert any("signal 15: stopping" in log.read_text() for log in directory.glob("*node-1_caisson.log"))
    [directory] = kept.glob("*another_reason*")
    assert str(directory) in done.stdout and list(directory.glob("*node-3_caisson.log"))


@pytest.mark.slow
def test_forgotten_nodes_are_stopped_after_the_fixtures_of_their_file(binary, tmp_path):
    write_tests(tmp_path, LEAVES_NODES)
    (tmp_path / "cluster" / "test_then.py").write_text(FINDS_NO_NODES)
    done = subprocess.run([sys.executable, "-m", "pytest", "-q", "--basetemp=temporary", "cluster"], cwd=tmp_path,
                          capture_output=True, text=True, timeout=300,
                          env={**os.environ, "CAISSON_OUTCOMES": "", "CAISSON_CLUSTERS": str(tmp_path),
                               "PYTHONPATH": str(HELPERS)})
    assert done.returncode == 0 and "3 passed" in done.stdout, done.stdout
    caisson.wait_until(lambda: not list(tmp_path.glob("caisson-test.*")), 30, "the removal of their directories")


@pytest.mark.slow
@pytest.mark.parametrize("workers", ["0", "1"])
def test_an_interruption_leaves_no_nodes_and_no_directories(binary, tmp_path, workers):
    write_tests(tmp_path, WAITS_FOR_INTERRUPTION)
    files = tmp_path / "files"
    files.mkdir()
    run = subprocess.Popen([sys.executable, "-m", "pytest", "-q", "-n", workers, "--basetemp=temporary", "cluster"],
                           cwd=tmp_path, start_new_session=True,
                           env={**os.environ, "CAISSON_OUTCOMES": "", "CAISSON_CLUSTERS": "", "TMPDIR": str(files),
                                "PYTHONPATH": str(HELPERS)})
    try:
        caisson.wait_until((tmp_path / "ready").exists, 60, "the nodes run")
        nodes = [pathlib.Path("/proc", path.read_text().strip()) for path in files.glob("*/node-*.pid")]
    finally:
        os.killpg(run.pid, signal.SIGINT)
    assert run.wait(60) == pytest.ExitCode.INTERRUPTED
    assert [node.exists() for node in nodes] == [False] * 4
    caisson.wait_until(lambda: not list(files.iterdir()), 30, "the directories are removed")


@rights.needs_namespaces
@pytest.mark.parametrize("commands, message", [("caisson crash now 2>/dev/null | cat", "CRASHED(?s:.*)with SIGSEGV"),
                                               ("false", "logs of the nodes are kept")], ids=["crash", "failure"])
def test_a_page_runs_the_program_under_test_and_keeps_the_logs(tmp_path, monkeypatch, commands, message):
    program, place, kept = tmp_path / "program", tmp_path / "place", tmp_path / "kept"
    # For `serve`, the sandbox only needs something that answers /readyz.
    program.write_text('#!/bin/sh\n[ "$1" = serve ] || kill -SEGV $$\ntouch readyz\n'
                       'exec python3 -m http.server --bind "${3%:*}" "${3#*:}"\n')
    program.chmod(0o755)
    place.mkdir()
    monkeypatch.setattr(caisson, "BINARY", program)
    monkeypatch.setattr(crashes, "KEPT_LOGS", kept)
    monkeypatch.setenv("CAISSON_TEST_LOGS", str(kept))
    monkeypatch.setattr(manual, "with_steps", lambda _: ([manual.Block(1, "sh", "", commands)], []))
    with pytest.raises(AssertionError, match=message):
        manual.run(tmp_path / "page.md", place)
    assert list(kept.glob("*/tmp_images_log"))


def test_a_directory_without_nodes_does_not_pass_the_check(tmp_path):
    done = subprocess.run([sys.executable, crashes.__file__, tmp_path / "missing"], capture_output=True, text=True,
                          timeout=60)
    assert done.returncode == 1 and "no node was started in" in done.stderr, done


def test_a_crash_fails_a_program_that_runs_without_pytest(binary, tmp_path):
    program = ("import os, signal, caisson; cluster = caisson.Cluster(1); os.kill(cluster.pid(1), signal.SIGABRT);"
               "cluster.wait_exit(1); cluster.close()")
    done = subprocess.run([sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True, timeout=120,
                          env={**os.environ, "CAISSON": binary, "CAISSON_TEST_LOGS": str(tmp_path),
                               "PYTHONPATH": str(HELPERS)})
    assert done.returncode == 1 and "ended unexpectedly with SIGABRT" in done.stderr, done


@pytest.mark.long
def test_the_report_of_a_real_sanitizer_is_found_without_its_output(debug_binary, tmp_path):
    """Without global variables as roots, LeakSanitizer takes what the libraries keep for leaks."""
    program = ("import subprocess, sys, crashes\n"
               "with crashes.watch_everything():\n"
               "    subprocess.run([sys.argv[1], 'version'], env={'LSAN_OPTIONS': 'use_globals=0'},\n"
               "                   stderr=subprocess.DEVNULL)\n"
               "    print(crashes.take_report('probe'))\n")
    if b"__asan_init" not in debug_binary.read_bytes():
        pytest.skip(f"{debug_binary} was built without sanitizers")
    done = subprocess.run([sys.executable, "-c", program, debug_binary], cwd=HELPERS,
                          capture_output=True, text=True, timeout=120,
                          env={**os.environ, "CAISSON_TEST_LOGS": str(tmp_path)})
    assert "detected memory leaks" in done.stdout, done
