"""The scripts work in a developer's own language, character set and way of writing numbers."""
import os
import shutil
import subprocess
import sys

import pytest

import caisson

pytestmark = pytest.mark.long
# The last one is not installed.
LOCALES = ("es_ES.UTF-8", "tr_TR.ISO-8859-9", "ja_JP.EUC-JP", "C.UTF-8", "xx_XX.UTF-8")


@pytest.fixture(scope="module", params=LOCALES)
def foreign(request, tmp_path_factory):
    """Returns the environment of a user with that locale."""
    place = tmp_path_factory.mktemp("locale")
    language, _, charset = request.param.partition(".")
    if language not in ("C", "xx_XX"):
        subprocess.run(["localedef", "-i", language, "-f", charset, place / request.param], check=True, timeout=120)
    environment = os.environ | {"LOCPATH": f"{place}:/usr/lib/locale", "LANG": request.param, "LC_ALL": request.param,
                                "LANGUAGE": "es"}
    if language != "xx_XX":
        assert not is_english(run("readelf", "-h", "/bin/sh", env=environment)), "the test needs translations"
    return environment


def run(*command, env):
    done = subprocess.run(command, env=env, capture_output=True, timeout=120, check=False)
    assert done.returncode == 0, done
    return done.stdout


def is_english(header):
    return b"Type:" in header


def test_the_hardening_check_passes(binary, foreign):
    run(caisson.ROOT / "scripts" / "check-hardening", binary, env=foreign)


@pytest.mark.parametrize("script, program", [("test", "run-tests"), ("demo", "demo-story")])
def test_the_two_commands_run_their_programs_in_english(foreign, tmp_path, script, program):
    scripts = tmp_path / "scripts"
    scripts.mkdir()
    shutil.copy(caisson.ROOT / "scripts" / script, scripts)
    for name in ("debian-release", "check-space", "setup", "setup-python", "build"):
        (scripts / name).symlink_to(shutil.which("true"))
    (tmp_path / "build/python/bin").mkdir(parents=True)
    (tmp_path / "build/python/bin/python3").symlink_to(sys.executable)
    (scripts / program).write_text("import os, sys\nprint(sys.stdout.encoding, flush=True)\n"
                                   "os.execlp('readelf', 'readelf', '-h', '/bin/sh')\n")
    said = run(scripts / script, env=foreign)
    assert said.startswith(b"utf-8\n") and is_english(said), said
