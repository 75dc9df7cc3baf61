"""CMakeLists.txt sets the version. The files that cannot read it from there repeat it, and no release reuses one."""
import os
import re
import shutil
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


@pytest.mark.parametrize("commits, code", [
    ([], 0),
    ([("0.1.0", 1, "docs/page.md")], 0),
    ([("0.1.0", 1, "node/a.c")], 1),
    ([("0.1.0", 1, "scripts/packaging/unit")], 1),
    ([("0.2.0", 1, "node/a.c")], 1),
    ([("0.2.0", 0, "node/a.c")], 0),
    ([("0.2.0", 0, "node/a.c"), ("0.2.0", 1, "node/b.c")], 0),
    ([("0.1.0", 0, "node/a.c"), ("0.1.0", 1, "node/b.c")], 1),
], ids=["release", "manual", "code", "package", "only the version", "development", "next release", "version reused"])
def test_a_change_after_a_release_is_not_marked_as_that_release(tmp_path, commits, code):
    def git(*words):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words],
                              cwd=tmp_path, capture_output=True, text=True, timeout=60, check=True).stdout.strip()

    def write(name, text):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)

    def commit(version, is_release, changed):
        write("CMakeLists.txt", f"project(caisson VERSION {version})\nset(CAISSON_IS_RELEASE {is_release})\n")
        write(changed, "new")
        git("add", ".")
        git("commit", "-m", changed)

    git("init")
    commit("0.1.0", 1, "scripts/README.md")
    write("tests/released/build-old", f"newest) commit={git('rev-parse', 'HEAD')} ;;\n")
    for one in commits:
        commit(*one)
    check = shutil.copy(caisson.ROOT / "scripts" / "check-release-mark", tmp_path / "scripts")
    done = subprocess.run([check], capture_output=True, text=True, timeout=60, check=False)
    assert (done.returncode, done.stderr) == (code, ""), done
