"""scripts/setup-python, in a checkout of its own. Its pip sees only a folder with empty packages."""
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
import zipfile

import pytest
from packaging.utils import canonicalize_name

import caisson

SCRIPT = caisson.ROOT / "scripts" / "setup-python"
FOR_TESTS = re.findall(r"^    (\S+)", re.search(r"^tests=\((.*?)^\)", SCRIPT.read_text(), re.M | re.S)[1], re.M)


class Checkout:
    def __init__(self, place):
        self.place, self.wheels, self.python = place, place / "wheels", place / "build/python/bin/python3"
        self.wheels.mkdir()
        (place / "scripts").mkdir()
        shutil.copy(SCRIPT, place / "scripts")
        shutil.copy(caisson.ROOT / ".python-version", place)
        for name in FOR_TESTS:
            for version in ("1", "2"):
                self.publish(name.replace("-", "_"), version)
        self.pin("1")

    def publish(self, name, version):
        with zipfile.ZipFile(self.wheels / f"{name}-{version}-py3-none-any.whl", "w") as wheel:
            for file, text in (("METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"),
                               ("WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n"), ("RECORD", "")):
                wheel.writestr(f"{name}-{version}.dist-info/{file}", text)

    def pin(self, version):
        (self.place / "scripts/requirements.txt").write_text("".join(f"{name}=={version}\n" for name in FOR_TESTS))

    def start(self, *options):
        return subprocess.Popen([self.place / "scripts/setup-python", *options], stderr=subprocess.PIPE, text=True,
                                env=os.environ | {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": self.wheels.as_uri()})

    def run(self, *options):
        """Returns the exit code and the standard error."""
        with self.start(*options) as process:
            said = process.communicate(timeout=300)[1]
        return process.returncode, said

    def installed(self):
        """Returns the versions of pytest."""
        folders = list(map(str, self.place.glob("build/python/lib/*/site-packages")))
        return [found.version for found in importlib.metadata.distributions(name="pytest", path=folders)]


@pytest.fixture(name="checkout")
def _checkout(tmp_path):
    return Checkout(tmp_path)


def test_two_callers_install_the_pinned_versions_and_a_failed_download_keeps_them(checkout):
    with checkout.start("--tests") as other:
        assert checkout.run("--tests")[0] == 0
    assert (other.returncode, checkout.installed()) == (0, ["1"])
    code, said = checkout.run("--clang")
    assert code == 1 and "cannot download the packages for --clang" in said
    shutil.rmtree(checkout.wheels)
    assert (checkout.run("--tests"), checkout.run(), checkout.installed()) == ((0, ""), (0, ""), ["1"])


@pytest.mark.slow
@pytest.mark.parametrize("change", ["list", "interpreter", "interruption"])
def test_an_outdated_environment_is_made_anew(checkout, change):
    assert (checkout.run(), checkout.installed()) == ((0, ""), [])
    leftover = checkout.python.with_name("leftover")
    leftover.touch()
    if change == "list":
        checkout.pin("2")
    else:
        (checkout.python if change == "interpreter" else checkout.place / "build/python/installed").unlink()
    assert checkout.run("--tests")[0] == 0
    assert checkout.installed() == ["2" if change == "list" else "1"] and not leftover.exists()


def test_another_python_and_unknown_options_are_refused(checkout):
    assert checkout.run("--all")[0] == checkout.run("--tests", "--long")[0] == 64
    (checkout.place / ".python-version").write_text("3.99\n")
    code, said = checkout.run()
    assert code == 1 and "must be Python 3.99" in said and not (checkout.place / "build").exists()


def test_these_tests_run_in_the_environment_and_all_of_its_packages_are_pinned():
    place = caisson.ROOT / "build" / "python"
    assert place.samefile(sys.prefix) and (place / "bin").samefile(os.path.dirname(shutil.which("python3")))
    listed = re.findall(r"^(\S+)==(\S+)$", SCRIPT.with_name("requirements.txt").read_text(), re.M)
    found = {(canonicalize_name(one.name), one.version) for one in importlib.metadata.distributions()}
    assert {name for name, _ in found - {(canonicalize_name(name), version) for name, version in listed}} == {"pip"}
