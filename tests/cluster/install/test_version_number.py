"""CMakeLists.txt sets the version. The files that cannot read it from there repeat it, and no release reuses one."""
import os
import re
import subprocess
import sys

import pytest

import caisson

MAKE = caisson.ROOT / "tests" / "released" / "make"
IMAGE = r"registry\.example/caisson:([\w.]+)"


@pytest.mark.parametrize("files, pattern", [
    ("Containerfile", r'image\.version="(.*?)"'),
    ("scripts/packaging/helm/caisson/Chart.yaml", r"^(?:version|appVersion): (.*)"),
    ("scripts/packaging/kubernetes/*.yaml", IMAGE),
    ("docs/**/*.md", IMAGE)])
def test_files_repeat_the_version_of_the_program(files, pattern):
    found = {(str(path.relative_to(caisson.ROOT)), version) for path in caisson.ROOT.glob(files)
             for version in re.findall(pattern, path.read_text(), re.M)}
    assert {version for _, version in found} == {caisson.version()}, found


def test_status_shows_the_version_of_each_node(cluster):
    login = {"CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]}
    said = subprocess.run([caisson.BINARY, "status"], env=os.environ | login, capture_output=True, text=True,
                          timeout=60, check=False).stdout
    assert len(re.findall(rf"^node-\d .* {re.escape(caisson.version())}\b", said, re.M)) == cluster.nodes, said


@pytest.mark.parametrize("version, words", [("0.1.0", "version 0.1.0 was already released"),
                                            ("0.999.0 - development version", "this is a development version"),
                                            ("0.999.0", "FileExistsError")])
def test_a_release_needs_a_new_version(tmp_path, version, words):
    """The folder exists, so a version that is accepted stops at the next step, and nothing is made."""
    program = tmp_path / "caisson"
    program.write_text(f"#!/bin/sh\necho 'caisson {version} (commit 0123abc)'\n")
    program.chmod(0o755)
    done = subprocess.run([sys.executable, MAKE, tmp_path], env=os.environ | {"CAISSON": str(program)},
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 1 and words in done.stderr, done
    assert list(tmp_path.iterdir()) == [program]
