"""The OCI distribution conformance suite in each of its versions, against one node and against three (each request
to the next node), open and with a login: scripts/conformance runs them in parallel. Every test of the suite
must pass; none may be skipped or disabled."""
import subprocess

import pytest

import caisson

pytestmark = pytest.mark.long
TOOL = str(caisson.ROOT / "scripts" / "conformance")
CANNOT_RUN = 77
RUNS = ["1 node, 1.1, open", "3 nodes, 1.1, Basic", "1 node, dev, Basic", "3 nodes, dev, open", "3 nodes, dev, Bearer",
        "1 node, dev, sparse, open", "3 nodes, dev, sparse, Basic"]


@pytest.fixture(scope="module")
def verdicts(binary, tmp_path_factory):
    """Returns the result of scripts/conformance for each combination; skips if the suite is not available."""
    assert binary
    done = subprocess.run([TOOL, "--install"], capture_output=True, text=True, timeout=2000,
                          check=False)
    if done.returncode == CANNOT_RUN:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    results = tmp_path_factory.mktemp("conformance")
    done = subprocess.run([TOOL, "--results", str(results)], capture_output=True, text=True,
                          timeout=600, check=False)
    assert (results / "summary.txt").exists(), done.stdout + done.stderr
    return (results / "summary.txt").read_text()


@pytest.mark.parametrize("run", RUNS)
def test_every_test_of_the_suite_passes(verdicts, run):
    assert f"passed  {run}: " in verdicts, verdicts
