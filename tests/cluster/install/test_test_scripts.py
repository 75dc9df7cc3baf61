"""The scripts that install, build and test: they show progress, and are green only with evidence."""
import os
import re
import runpy
import shutil
import subprocess
import sys

import pytest

import caisson

SCRIPTS = caisson.ROOT / "scripts"
GREEN = "echo '5 passed, 0 failed, 0 skipped'"


@pytest.fixture(autouse=True)
def _modules_of_scripts(monkeypatch):
    monkeypatch.syspath_prepend(SCRIPTS)
    monkeypatch.setenv("PYTHONPATH", str(SCRIPTS))


def call(*command, cwd=None, **environment):
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=180, cwd=cwd,
                          env=os.environ | environment, check=False)


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def copy(name, tree):
    return write(tree / name, (caisson.ROOT / name).read_text())


@pytest.mark.parametrize("line, state", [
    ("[30/120] Building C object", "25% of 120 steps"), ("dlstatus:3:41.5:Retrieving file 3 of 9", "41% downloaded"),
    ("pmstatus:libc6:amd64:7.2:Unpacking libc6 (amd64)", "7% installed")])
def test_progress_reaches_a_pipe_while_the_command_is_silent(tmp_path, line, state):
    command = ["timeout", "60", "sh", "-c", f"echo '{line}'; until [ -e seen ]; do sleep 0.1; done"]
    with subprocess.Popen([SCRIPTS / "progress", "Working", *command], stdout=subprocess.PIPE, text=True, cwd=tmp_path,
                          env=os.environ | {"CAISSON_PROGRESS_SECONDS": "1"}) as process:
        assert any(shown.startswith(f"Working: {state} (") for shown in process.stdout)
        (tmp_path / "seen").touch()
        assert process.wait() == 0


def test_progress_passes_on_a_failure_and_its_output():
    done = call(SCRIPTS / "progress", "Working", "sh", "-c", "echo '[1/2] fine'; printf 'the cause' >&2; exit 3")
    assert (done.returncode, done.stderr) == (3, "the cause\nWorking: failed with exit code 3\n")


def test_needs_for_space_add_up_on_one_file_system(tmp_path):
    write(tmp_path / "df", "#!/bin/sh\nprintf 'Avail\\n  100\\n'")

    def check(*sizes, ignore=""):
        return call(SCRIPTS / "check-space", *(word for size in sizes for word in (tmp_path, size)),
                    PATH=f"{tmp_path}:{os.environ['PATH']}", CAISSON_IGNORE_SPACE=ignore)

    assert check(60, 40).returncode == 0
    refused = check(60, 41, -50)
    assert refused.returncode == 1 and "about 101 MiB are needed, and 100 MiB are free" in refused.stderr
    assert check(60, 41, ignore="1").returncode == 0


def test_sources_are_listed_without_a_repository(tmp_path):
    copy(".gitignore", tmp_path)
    for name in ("base/a.c", "base/a.h", "build/generated.c"):
        write(tmp_path / name, "")
    assert call(copy("scripts/list-sources", tmp_path), "*.c").stdout == "base/a.c\n"


CI_STEPS = ["--part lint", "", "--part variations", "--part compatibility", "--part faults", "--part sanitized"]


def run_ci(tree, odd_step, body):
    """Runs .ci/run with steps that pass, except that one runs the body. Also returns the steps that began."""
    write(tree / "scripts/bare-debian", '#!/bin/sh\nshift 3\nexec env -i PATH="$PATH" "$@"\n')
    write(tree / "scripts/test",
          f'#!/bin/sh\necho "$*" >>steps\nif [ "$*" = "{odd_step}" ]; then {body}; else {GREEN}; fi\n')
    return call(copy(".ci/run", tree)), (tree / "steps").read_text().splitlines()


@pytest.mark.parametrize("number", range(len(CI_STEPS)))
@pytest.mark.parametrize("body", [
    "echo '4 passed, 1 failed, 0 skipped'", "echo 'needs root'; exit 77", "true", f"{GREEN}; exit 1"],
    ids=["failure", "no bare root", "no count", "exit code"])
def test_ci_stops_at_the_first_step_without_proof(tmp_path, number, body):
    done, steps = run_ci(tmp_path, CI_STEPS[number], body)
    assert steps == CI_STEPS[:number + 1]
    assert done.returncode == 1 and " 1 failed" in done.stdout.splitlines()[-1]


SKIPPING_RUNNER = f"""
import runpy, sys
sys.path.insert(0, {str(SCRIPTS)!r})
import parts
parts.PARTS = dict.fromkeys(parts.PARTS, parts.Part("", "", [parts.Check("a check", "./skip")]))
runner = runpy.run_path({str(SCRIPTS / "run-tests")!r})["main"].__globals__
runner["run_short"] = lambda: runner["perform"](parts.Check("one", "true"), parts.Check("a check", "./skip"))
sys.exit(not runner["main"]())
"""


def write_skipping_runner(tree):
    write(tree / "skip", "#!/bin/sh\nexit 77\n")
    write(tree / "scripts/setup", "#!/bin/sh\n")
    return write(tree / "runner", f"#!{sys.executable}{SKIPPING_RUNNER}")


@pytest.mark.parametrize("number", range(len(CI_STEPS)))
def test_a_skip_fails_each_step_of_ci(tmp_path, number):
    write_skipping_runner(tmp_path)
    done, steps = run_ci(tmp_path, CI_STEPS[number], './runner "$@"')
    assert steps == CI_STEPS[:number + 1]
    assert done.returncode == 1 and done.stdout.endswith(" 1 failed, 1 skipped\n"), done


@pytest.mark.parametrize("options, code", [
    ("", 0), ("--long", 0), ("--interop", 0), ("--part variations", 0), ("--part threads", 1), ("--release", 1)])
def test_only_the_release_check_fails_for_a_skip_outside_of_ci(tmp_path, options, code):
    done = call(write_skipping_runner(tmp_path), *options.split(), cwd=tmp_path)
    assert done.returncode == code and "skipped a check" in done.stdout, done


def test_ci_reports_each_time_and_each_flaky_test(tmp_path):
    done, steps = run_ci(tmp_path, "", f"echo 'flaky: test_a'; {GREEN}")
    assert (done.returncode, steps) == (0, CI_STEPS)
    assert len(re.findall(r"^ +\d+ s  ", done.stdout, re.M)) == len(CI_STEPS) + 1
    assert done.stdout.splitlines()[-3:] == ["flaky: test_a", "1 flaky (passed only when retried)",
                                             "30 passed, 0 failed, 0 skipped"]


@pytest.mark.parametrize("name, marks, belongs", [
    ("tests/cluster/registry/test_blobs.py::test_new", "", True),
    ("tests/cluster/registry/test_blobs.py::test_new", "long alone", True),
    ("tests/cluster/registry/test_blobs.py::test_new", "interop", True),
    ("tests/cluster/storage/test_quotas.py::test_new", "interop", False),
    ("tests/cluster/new/test_new.py::test_new", "slow", False),
    ("tests/bench/test_new.py::test_new", "", False),
    ("unit/base_new", "", True),
    ("other/base_new", "", False)])
def test_a_test_outside_of_all_parts_is_found(name, marks, belongs):
    problems = runpy.run_path(str(SCRIPTS / "check-parts"))["problems_of"]({name: set(marks.split())})
    assert any(problem.startswith(f"{name} belongs neither") for problem in problems) != belongs


@pytest.mark.parametrize("listed", ["UNIT_VARIATIONS", "LONGEST_FILES"])
def test_a_mistyped_name_in_a_list_is_found(monkeypatch, listed):
    checker = runpy.run_path(str(SCRIPTS / "check-parts"))
    monkeypatch.setattr(checker["parts"], listed, ["mistyped"])
    assert "there is no test file called mistyped" in checker["problems_of"]({})


def test_the_features_together_have_every_test_file_once():
    runner = runpy.run_path(str(SCRIPTS / "run-tests"))
    units, _, files = runner["choose"](runner["parts"].FEATURES)
    assert sorted(units) == sorted(f"unit/{path.stem}" for path in caisson.ROOT.glob("tests/unit/**/*.c"))
    assert sorted(caisson.ROOT / file for file in files) == sorted(
        path for path in caisson.ROOT.glob("tests/**/test_*.py") if path.parent.name != "released")


def test_a_unit_test_passes_only_without_a_report_of_a_sanitizer():
    outcome = runpy.run_path(str(SCRIPTS / "run-tests"))["unit_outcome"]
    assert outcome(True, "[  PASSED  ] 2 test(s).") == "passed"
    assert outcome(True, " 1 SKIPPED TEST(S)") == "skipped"
    assert outcome(True, "==7==ERROR: AddressSanitizer: heap-use-after-free") == "failed"
    assert outcome(False, "") == "failed"


FAILS_ONCE = """
import pathlib, time
import caisson
def test_it():
    began, is_first = time.monotonic(), not pathlib.Path("seen").exists()
    pathlib.Path("seen").touch()
    if is_first:
        {}
"""
HANGS_ONCE = """
import pathlib, signal
def test_it():
    if not pathlib.Path("seen").exists():
        pathlib.Path("seen").touch()
        signal.pause()
"""
FAILS_IN_A_THREAD = """
import threading
def test_it():
    thread = threading.Thread(target=lambda: 1 / 0)
    thread.start()
    thread.join()
"""
FAILS_AFTER_THE_LAST_TEST = """
import pytest
@pytest.fixture(scope="module")
def shared():
    yield
    assert False
def test_first(shared):
    pass
def test_last():
    pass
"""
BROKEN_BY_ITS_NEIGHBOUR = """
left = []
def test_first():
    left.append(1)
def test_second():
    assert not left
"""


@pytest.mark.parametrize("source, flaky, failed", [
    (FAILS_ONCE.format("caisson.expect_within(began, 0)"), 1, 0),
    (FAILS_ONCE.format("ask = [0, 1].pop; caisson.wait_until(lambda: ask(0) or time.sleep(1.6), 0.5, 'it')"), 1, 0),
    (FAILS_ONCE.format("caisson.wait_until(lambda: False, 0.01, 'the tag is there')"), 0, 1),
    (FAILS_ONCE.format("assert 'old' == 'new'"), 0, 1),
    (FAILS_ONCE.format("caisson.expect_within(began, 0); assert 'old' == 'new'"), 0, 1),
    (FAILS_ONCE.format("try: assert 'old' == 'new'\n        finally: caisson.expect_within(began, 0)"), 0, 1),
    (FAILS_ONCE.format("caisson.expect_within(began, 0, '==7==ERROR: AddressSanitizer: heap-use-after-free')"), 0, 1),
    (HANGS_ONCE, 0, 1),
    (FAILS_IN_A_THREAD, 0, 1),
    (FAILS_AFTER_THE_LAST_TEST, 0, 1),
    (BROKEN_BY_ITS_NEIGHBOUR, 0, 1),
    ("", 0, 1),
], ids=["slow", "late", "lost", "stale", "late and then stale", "stale and then late", "sanitizer", "hang", "thread",
        "teardown", "neighbour", "no test"])
def test_only_a_late_test_is_retried(tmp_path, source, flaky, failed):
    (tmp_path / "conftest.py").symlink_to(caisson.ROOT / "tests" / "conftest.py")
    write(tmp_path / "test_probe.py", source)
    done = call(sys.executable, "-c", f"""
import runpy
runner = runpy.run_path({str(SCRIPTS / "run-tests")!r})
runner["pytest"].__globals__["TEST_SECONDS"] = {1 if source is HANGS_ONCE else 120}
runner["run_whole"](lambda: runner["pytest"](runner["parts"].Pytest(["test_probe.py"], workers=1)))
print(runner["counts"]["failed"], "failed")""", cwd=tmp_path)
    assert done.stdout.splitlines()[-2:] == [f"{flaky} flaky (passed only when retried)", f"{failed} failed"]


@pytest.mark.parametrize("body, first", [("pytest.skip('zot is not installed')", "ok"), ("assert False", "FAILED"),
                                         ("pytest.skip('podman is not installed')", "FAILED")])
def test_a_part_fails_for_a_skip_and_the_next_one_still_runs(tmp_path, body, first):
    shutil.copy(caisson.ROOT / "tests" / "conftest.py", tmp_path)
    write(tmp_path / "test_probe.py", f"import pytest\ndef test_it(): {body}\n")
    write(tmp_path / "scripts/setup", "#!/bin/sh\n")
    done = call(sys.executable, "-c", f"""
import parts, runpy
parts.PARTS = dict(a=parts.Part("", "", [parts.Pytest(["test_probe.py"], workers=1)]),
                   b=parts.Part("", "", [parts.Check("a check", "true")]))
runpy.run_path({str(SCRIPTS / "run-tests")!r}, run_name="__main__")""", "--part", "a", "b", cwd=tmp_path,
                CAISSON_NO_SKIP="1")
    assert re.findall(r"^(\w+) +scripts/test --part (\w)", done.stdout, re.M) == [(first, "a"), ("ok", "b")], done
    assert (done.returncode == 0) == (first == "ok")


def test_a_silent_command_is_stopped_and_fails():
    done = call(sys.executable, "-c", f"""
import runpy
step = runpy.run_path({str(SCRIPTS / "run-tests")!r})["step"]
step.__globals__["SILENT_SECONDS"] = 1
step("it ends well when interrupted", "bash", "-c", "trap 'exit 0' INT; sleep 100")""")
    assert done.stdout.startswith("FAILED") and "printed nothing for 1 s" in done.stdout, done


def test_a_test_that_does_not_exist_is_named():
    done = call(SCRIPTS / "test", "test_blobs::test_nothing")
    assert done.returncode == 64 and "has no test called 'test_nothing'" in done.stderr, done
