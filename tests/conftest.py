"""What scripts/test needs from pytest: the marks that divide the tests between its two runs, and a list of outcomes.

The list goes to the file that CAISSON_OUTCOMES names. A line is `passed`, `skipped` or `failed`, the seconds that the
test took, and its name as pytest takes it."""
import collections
import os
import shutil
import sys
import tempfile
import uuid

import pytest

MARKS = {
    "long": "runs in scripts/test --long: it takes long, or needs what only that run installs or builds",
    "alone": "runs in scripts/test --long, when the machine does nothing else: it has a tight limit on time",
    "interop": "runs in scripts/test --interop: it is slow, and tests a third-party program that rarely changes",
}
# A test without one of these marks must not start these programs: after scripts/test alone, a machine lacks them.
ONLY_FOR_LONG = {"buildah", "build-old", "containerd", "ctr", "docker", "docker-registry", "dockerd", "fish", "go",
                 "haproxy", "helm", "jq", "micromamba", "nginx", "node", "npm", "podman", "prometheus", "promtool",
                 "rclone", "samba", "umoci", "zsh"}
ORDER = ("passed", "skipped", "failed")
STATES = tempfile.mkdtemp(prefix="caisson-states.")
outcomes = {}
seconds = collections.Counter()
is_in_short_test = False


def refuse_programs_of_long_run(event, arguments):
    if event == "subprocess.Popen" and is_in_short_test:
        program = os.path.basename(os.fsdecode(arguments[0]))
        if program in ONLY_FOR_LONG:
            pytest.fail(f"this test starts {program}, so it needs @pytest.mark.long")


def keep_logins_apart():
    """`caisson login` sets the default server: no test may follow the developer's login, or that of another test."""
    os.environ["XDG_STATE_HOME"] = os.path.join(STATES, uuid.uuid4().hex)


def pytest_configure(config):
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")
    sys.addaudithook(refuse_programs_of_long_run)
    os.environ.pop("XDG_RUNTIME_DIR", None)
    keep_logins_apart()
    config.add_cleanup(lambda: shutil.rmtree(STATES, ignore_errors=True))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    global is_in_short_test
    is_in_short_test = not any(map(item.get_closest_marker, MARKS))
    keep_logins_apart()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown():
    """The fixtures that end now may be those of other tests."""
    global is_in_short_test
    is_in_short_test = False


def pytest_runtest_logreport(report):
    """Setup, call and teardown are reported one by one: the worst of them counts."""
    before = outcomes.get(report.nodeid, "passed")
    outcomes[report.nodeid] = max(before, report.outcome, key=ORDER.index)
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
    if outcomes.get(request.node.nodeid) != "failed":
        shutil.rmtree(tmp_path, ignore_errors=True)
