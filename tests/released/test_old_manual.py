"""The recipes in the manual of the previous release run with this program, apart from steps that the upgrade notes
name. The pages and their steps come from the history, and tests/support/cluster/manual.py runs them."""
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile

import pytest

import caisson
import conda_tool
import manual
import rights
from versions import _released  # noqa: F401 (a fixture)

pytestmark = pytest.mark.long
# What a reader must do differently: the words of the upgrade notes that say so, and the changes as (file, old, new).
CHANGES = {
    "`caisson serve` without a configuration requires a login**, unless you add `--open`": [
        ("docs/start/quick-start.md", "build/caisson serve\n", "build/caisson serve --open\n")],
    "add `--plain-http` to `cluster init`, `backup restore` or `serve --init`": [
        ("docs/reference/bucket.md", "restore backups --data-dir", "restore backups --plain-http --data-dir"),
        ("docs/install/package.md", "init --data-dir /srv/caisson", "init --plain-http --data-dir /srv/caisson")],
    "that of `cluster init` or `backup restore` admits two": [  # The audit trail counts its uses, in further entries.
        ("docs/access/audit.md", "4      ...         node node-3", "... node node-3"),
        ("docs/access/audit.md", "5      ...         admin added", "... admin added")],
    "`kind: pipeline` and `name: shop`": [  # Only a step that prepares the page has the old form.
        ("tests/manual/docs/operate/bucket.steps", "pipeline: shop\n", "kind: pipeline\nname: shop\n"),
        ("tests/manual/docs/operate/bucket.steps", " repos: ", " repositories: ")],
    "**Every pipeline is forward-only.**": [  # A step that prepares the page promotes a replaced release again.
        ("tests/manual/docs/use/promotions.steps", "name: shop\nstages:", "name: shop\nforward_only: false\nstages:")],
    "**Results of gates name the tag.**": [
        ("docs/start/tutorial.md", "check e2e of sha256:...", "check e2e of test/shop/web 1.0"),
        ("docs/use/releases.md", "the chart dev/shop/chart declares", "the chart dev/shop/chart 0.9.0 declares"),
        ("docs/use/scans.md", "hub/library/nginx sha256:..., scanned", "hub/library/nginx 1.25 sha256:..., scanned")],
    "`promote` groups its output by service": [
        ("docs/use/promotions.md", f"test/shop/{image}: absent", image.partition(" ")[2] + ": absent")
        for image in ("api 2.0.1", "web 1.4.2")],
    "can now create groups, robots, webhooks and retention rules within it": [  # Only the steps expect refusals.
        ("tests/manual/docs/start/company.steps", f"expect 2 alice {words}", f"expect 0 alice {words}")
        for words in ("apply", "robot create", "retention list")],
}
# The same for the steps alone, where they depend on the machine that runs the tests.
OF_THE_MACHINE = (
    ("/usr/bin/python3", sys.executable), ("mount -t tmpfs tmpfs /usr/local", "cover /usr/local"),
    ("-keyout ca.key", "-addext keyUsage=critical,keyCertSign -keyout ca.key"),  # Today's Python requires it of a CA.
    # On a fast machine, the waiting promotion commits while its repetition is planned.
    ("refresh\ncaisson promote", """refresh
timeout 60 sh -c 'until caisson tag list test/shop/web -q | grep -q "1.3.0$"; do sleep 0.2; done'
caisson promote"""))
# The same for a made-up scan, whose finding must have the version that its list of packages has.
MADE_UP = (('Finding("CVE-2026-1111", "critical"), Finding("CVE-2026-2222"',
            'Finding("CVE-2026-1111", "critical", version="3.0.20"), Finding("CVE-2026-2222"'),)
# These need the machines of the production cluster, which this test does not set up.
LEFT_OUT = {"docs/install/ansible.md", *manual.PRODUCTION}
PROGRAMS = {"COSIGN_2": conda_tool.COSIGN_2, "COSIGN_3": conda_tool.COSIGN, "KYVERNO": conda_tool.KYVERNO,
            "TRIVY": conda_tool.TRIVY, "GARAGE": conda_tool.GARAGE}
SHARES = 8  # The pages are known only once the sources are there, so each test takes a share of them.


def lay_out(program, tree):
    """Makes a checkout with the manual and the steps of that program's release, and with all else of today."""
    old = ("docs/", "tests/manual/")
    with tarfile.open(pathlib.Path(program).with_name("source.tar")) as source:
        source.extractall(tree, [member for member in source if member.name.startswith(old)], filter="data")
    for folder in ("scripts", "tests/support"):
        shutil.copytree(caisson.ROOT / folder, tree / folder, symlinks=True)
    shutil.copy(caisson.ROOT / "CMakeLists.txt", tree)
    (tree / "build").mkdir()
    for path in (caisson.ROOT / "build").iterdir():
        if path.name != "caisson":  # The sandbox puts the program there.
            (tree / "build" / path.name).symlink_to(path)
    for path in filter(pathlib.Path.is_file, (tree / "tests/manual").rglob("*")):
        for before, after in OF_THE_MACHINE + MADE_UP:
            path.write_text(path.read_text().replace(before, after))
    for name, before, after in (change for changes in CHANGES.values() for change in changes):
        text = (tree / name).read_text()
        assert before in text, f"{name} lacks {before!r}"
        (tree / name).write_text(text.replace(before, after))


def pages(tree):
    steps = tree / "tests/manual"
    found = {str(path.relative_to(steps).with_suffix(".md")) for path in steps.glob("docs/**/*.steps")}
    return sorted(found - LEFT_OUT)


def failure(tree, page, place):
    """Runs the page, and returns what went wrong, or None. place: a directory that does not exist yet."""
    steps = (tree / "tests/manual" / page).with_suffix(".steps").read_text()
    tools = {name: str(conda_tool.install(*tool)) for name, tool in PROGRAMS.items() if f"${name}" in steps}
    place.mkdir()
    done = subprocess.run(
        [sys.executable, "-c", "import manual, pathlib, sys; manual.run(*map(pathlib.Path, sys.argv[1:]))",
         tree / page, place], cwd=tree / "tests/support/cluster", capture_output=True, text=True, check=False,
        env={**os.environ, **tools, "CAISSON": str(caisson.built(caisson.BINARY))})
    return f"{page}: {done.stderr[-3000:]}" if done.returncode != 0 else None


@rights.needs_namespaces
@pytest.mark.parametrize("share", range(SHARES))
@pytest.mark.parametrize("released", ["previous"], indirect=True)
def test_the_recipes_of_the_previous_release_work(released, share, tmp_path):
    tree = tmp_path / "tree"
    lay_out(released, tree)
    try:
        found = [failure(tree, page, tmp_path / f"place-{i}") for i, page in enumerate(pages(tree)[share::SHARES])]
    except conda_tool.CannotRun as why:
        pytest.skip(str(why))
    assert found and not any(found), "\n".join(filter(None, found))


def test_the_upgrade_notes_name_each_step_that_differs():
    notes = " ".join((caisson.ROOT / "docs/reference/upgrade-notes.md").read_text().split())
    assert [words for words in CHANGES if words not in notes] == []
