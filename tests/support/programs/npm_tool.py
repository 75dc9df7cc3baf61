"""Programs from npm for tests: pinned versions, installed once into build/tools. Raises CannotRun if there is no
npm, or if its registry does not answer.

Run as a program, it installs all of them (scripts/setup --long does this), or those that are named, and prints their
directories. If a named one is not available, it exits with 77."""
import fcntl
import pathlib
import shutil
import subprocess
import sys

TOOLS = pathlib.Path(__file__).resolve().parents[3] / "build" / "tools"
OIDC_PROVIDER = ("oidc-provider", "9.17.0")
AXE_CORE = ("axe-core", "4.14.2")
ESLINT = ("eslint", "10.17.0")
ESLINT_RULES = ("@eslint/js", "10.0.1")
TYPESCRIPT = ("typescript", "7.1.2")
GITLAB_CI_LOCAL = ("gitlab-ci-local", "4.75.1")  # Installed only when a test of scripts/test --interop needs it.


class CannotRun(Exception):
    """Why the tool is not available here."""


def install(name, version):
    """Returns the directory with the package in its node_modules."""
    label = name.removeprefix("@").replace("/", "-")
    place = TOOLS / f"{label}-{version}"
    new = TOOLS / f"{label}-{version}.new"
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / f".{label}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first.
        if place.exists():
            return place
        npm = shutil.which("npm")
        if npm is None:
            raise CannotRun(f"npm, which installs {name}, is not installed; it comes with Node.js 26")
        shutil.rmtree(new, ignore_errors=True)  # Of an interrupted installation.
        try:
            done = subprocess.run(
                [npm, "install", "--silent", "--no-audit", "--no-fund", "--ignore-scripts", "--prefix", str(new),
                 f"{name}@{version}"], capture_output=True, text=True, timeout=300, check=False)
        except subprocess.TimeoutExpired as late:
            raise CannotRun(f"npm does not give {name} within {late.timeout} s") from late
        if done.returncode != 0:
            raise CannotRun(f"npm does not give {name}: {(done.stderr or done.stdout).strip()[-200:]}")
        new.rename(place)
    return place


if __name__ == "__main__":
    versions = dict((OIDC_PROVIDER, AXE_CORE, ESLINT, ESLINT_RULES, TYPESCRIPT))
    for tool in sys.argv[1:] or versions:
        try:
            print(install(tool, versions[tool]))
        except CannotRun as why:
            print(why, file=sys.stderr)
            if sys.argv[1:]:
                sys.exit(77)
