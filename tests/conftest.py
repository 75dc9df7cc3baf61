"""What scripts/test needs from pytest: the marks that divide the tests between its runs, and a list of outcomes. It
also fails every test during which something crashed: see tests/support/cluster/crashes.py.

The list goes to the file that CAISSON_OUTCOMES names. A line has the outcome (see ORDER), the seconds that the test
took, and its name as pytest takes it. Only a test that was `late` may be tried again: any other failure can mean lost,
stale or wrong data, which a second try would hide. A test that pytest-timeout stopped counts as crashed. So does a
failed teardown, because the fixture may be that of another test, which a retry would not run."""
import collections
import contextlib
import os
import pathlib
import re
import shutil
import signal
import sys
import tempfile
import threading
import uuid

import pytest

MARKS = {
    "slow": "runs in scripts/test --long: it is a slow variation of a feature that scripts/test covers",
    "long": "runs in scripts/test --long: it takes minutes, or needs what only that run installs or builds",
    "alone": "runs in scripts/test --long, when the machine does nothing else: it has a tight limit on time",
    "interop": "runs in scripts/test --interop: it is slow, and tests a third-party program that rarely changes",
}
# A test with no mark but `slow` must not start these programs: after scripts/test alone, a machine lacks them.
ONLY_FOR_LONG = {"buildah", "build-old", "containerd", "ctr", "docker", "docker-registry", "dockerd", "fish", "go",
                 "haproxy", "helm", "micromamba", "nginx", "node", "npm", "podman", "prometheus", "promtool",
                 "rclone", "samba", "umoci", "zsh"}
ORDER = ("passed", "skipped", "late", "failed", "crashed")
CRASH_IN_FAILURE = re.compile(r"CRASHED: a process|(ERROR|WARNING|SUMMARY): \w+Sanitizer|:\d+: runtime error: |"
                              r"caisson: (precondition|postcondition|check|impossible) failed: |"
                              r"Failed: Timeout \(?>")
CAUSED_CRASHES, CALL_HAS_PASSED = pytest.StashKey(), pytest.StashKey()
TESTS = pathlib.Path(__file__).resolve().parent
HELPERS = TESTS / "support" / "cluster"
STATES = tempfile.mkdtemp(prefix="caisson-states.")
outcomes = {}
seconds = collections.Counter()
is_in_short_test = False

sys.path[:0] = [str(HELPERS), str(HELPERS.with_name("programs")), str(TESTS / "nemesis"), str(TESTS / "released")]
# Assertions in shared steps then show their values, as those in tests do.
pytest.register_assert_rewrite(*(path.stem for folder in (HELPERS, TESTS / "nemesis")
                                 for path in folder.glob("*.py") if path.stem != "conftest"))


def refuse_programs_of_long_run(event, arguments):
    if event == "subprocess.Popen" and is_in_short_test:
        program = os.path.basename(os.fsdecode(arguments[0]))
        if program in ONLY_FOR_LONG:
            pytest.fail(f"this test starts {program}, so it needs @pytest.mark.long")
    # Once a package is installed, a test can read it without starting npm.
    if event == "open" and is_in_short_test and "/node_modules/" in str(arguments[0]):
        pytest.fail(f"this test reads {arguments[0]}, which comes from npm, so it needs @pytest.mark.long")


def keep_logins_apart():
    """`caisson login` sets the default server: no test may follow the developer's login, or that of another test."""
    os.environ["XDG_STATE_HOME"] = os.path.join(STATES, uuid.uuid4().hex)


class CrashWatch:
    """The plugin that looks for crashes after the setup, the call and the teardown of each test."""

    def __init__(self, config):
        import caisson
        import crashes
        self.clusters, self.crashes = caisson.open_clusters, crashes
        stack = contextlib.ExitStack()
        stack.enter_context(crashes.watch_everything())
        config.add_cleanup(stack.close)
        if threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGINT, crashes.interrupt)

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_teardown(self, item, nextitem):
        """No node outlives its file. This is not a fixture, because pytest 7 would end that before the fixtures that
        the file's last test does not use, and these would find their nodes killed."""
        yield
        if nextitem is None or nextitem.path != item.path:
            self.crashes.stop_all()
            while self.clusters and not self.crashes.interrupted.is_set():
                self.clusters.pop().release()

    @pytest.fixture(autouse=True)
    def _states_of_shared_clusters(self):
        yield
        for cluster in list(self.clusters):
            cluster.compare_states()

    @pytest.hookimpl(hookwrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self, item):
        report = (yield).get_result()
        if report.failed and (note := self.crashes.keep_logs(item.nodeid, report.longreprtext)):
            report.sections.append(("Kept logs", note))
        required = item.get_closest_marker("expects_crash")
        mark = required or item.get_closest_marker("allows_crash")
        caused = item.stash.setdefault(CAUSED_CRASHES, [])
        text = self.crashes.take_report(item.nodeid, mark and mark.args[0], caused)
        if report.when == "call":
            item.stash[CALL_HAS_PASSED] = report.passed
        # Some crashes are found only when the fixtures end.
        if report.when == "teardown" and required and not caused and item.stash.get(CALL_HAS_PASSED, False):
            text = text or f"The test has the mark expects_crash, but no crash matches {required.args[0]!r}."
        if text:
            report.longrepr = f"{text}\n\n{report.longreprtext}".rstrip()
            report.outcome = "failed"

    @pytest.hookimpl(hookwrapper=True)
    def pytest_sessionfinish(self):
        """After an interruption, there may be clusters that no fixture closes."""
        yield
        self.crashes.stop_all()
        for cluster in list(self.clusters) if self.crashes.interrupted.is_set() else ():
            cluster.close()


class AnswerWatch:
    """The plugin that fails a test if an answer of a node differs from the OpenAPI document."""

    def __init__(self):
        import answer_check
        import caisson
        caisson.answer_watchers.append(answer_check.watch)
        self.problems = answer_check.problems

    @pytest.fixture(autouse=True)
    def _answers_are_documented(self):
        yield
        found, self.problems[:] = list(self.problems), []
        assert not found, "\n".join(["these answers differ from docs/openapi.yaml:", *found])


class LateWatch:
    """The plugin that fails a test which has passed all its checks, but missed a time limit."""

    def __init__(self):
        import caisson
        self.missed = caisson.missed_limits = []

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self):
        report = (yield).get_result()
        if report.when == "setup" and report.passed:
            return
        missed, self.missed[:] = list(self.missed), []
        if missed and report.passed:
            report.outcome, report.longrepr, report.is_late = "failed", "\n".join(missed), True


def pytest_configure(config):
    config.addinivalue_line("markers", "expects_crash(pattern): the test must cause a crash that matches")
    config.addinivalue_line("markers", "allows_crash(pattern): the test may cause crashes that match")
    if HELPERS.is_dir():  # The list of outcomes also works for tests outside this tree.
        config.pluginmanager.register(CrashWatch(config))
        config.pluginmanager.register(AnswerWatch())
        config.pluginmanager.register(LateWatch())
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")
    # pytest only warns about an exception in a thread, such as a failed assertion in a client.
    config.addinivalue_line("filterwarnings", "error::pytest.PytestUnhandledThreadExceptionWarning")
    sys.addaudithook(refuse_programs_of_long_run)
    # The scripts and steps that tests start then find this environment as python3.
    os.environ["PATH"] = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
    os.environ.pop("XDG_RUNTIME_DIR", None)
    keep_logins_apart()
    config.add_cleanup(lambda: shutil.rmtree(STATES, ignore_errors=True))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    global is_in_short_test
    is_in_short_test = not any(map(item.get_closest_marker, MARKS.keys() - {"slow"}))
    keep_logins_apart()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown():
    """The fixtures that end now may be those of other tests."""
    global is_in_short_test
    is_in_short_test = False


def pytest_runtest_logreport(report):
    """Setup, call and teardown are reported one by one: the worst of them counts."""
    before = outcomes.get(report.nodeid, "passed")
    outcome = "late" if getattr(report, "is_late", False) else report.outcome
    if report.failed and (report.when == "teardown" or CRASH_IN_FAILURE.search(report.longreprtext)):
        outcome = "crashed"
    outcomes[report.nodeid] = max(before, outcome, key=ORDER.index)
    seconds[report.nodeid] += report.duration


def pytest_collectreport(report):
    """A file that cannot be read, or that skips itself as a whole, counts by its own name."""
    if not report.passed:
        outcomes[report.nodeid] = report.outcome


def pytest_sessionfinish(session):
    """Processes that xdist started report to the first one, which writes for all."""
    path = os.environ.get("CAISSON_OUTCOMES")
    if path and not hasattr(session.config, "workerinput"):
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(f"{outcome} {seconds[name]:.1f} {name}\n" for name, outcome in outcomes.items())


@pytest.fixture
def tmp_path(request, tmp_path):
    """pytest's own keeps the files of three runs, gigabytes, and a later run waits until they are removed. Here only
    those of tests that failed stay."""
    yield tmp_path
    if outcomes.get(request.node.nodeid) not in ("late", "failed", "crashed"):
        shutil.rmtree(tmp_path, ignore_errors=True)
