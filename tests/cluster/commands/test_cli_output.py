"""The forms of output, the progress line, and the commands that move images: import, export and backups."""
import datetime
import fcntl
import json
import os
import re

import pytest

import caisson
from command import environment
from terminal import Terminal
from upstream import Upstream
from versions import wait_announced


@pytest.fixture(name="node", scope="module")
def _node(binary):  # pylint: disable=unused-argument
    """A backup copies everything, so these tests have a cluster of their own."""
    node = caisson.Cluster(nodes=1)
    wait_announced(node)
    yield node
    node.close()


@pytest.fixture(name="say")
def _say(node, run):
    """say("image", "export", ...): in a pipe; checks the exit code, and returns stdout."""
    def call(*arguments, code=0):
        done = run(*arguments, env=environment(node, node=1))
        assert done.returncode == code and "\r" not in done.stderr, done
        return done.stdout
    return call


def at_terminal(node, *arguments, columns=80):
    return Terminal(*arguments, env={**environment(node, node=1), "TERM": "xterm"}, columns=columns)


def digest(node, repository, tag):
    return node.call(1, f"/v2/{repository}/manifests/{tag}", "HEAD").headers.get("Docker-Content-Digest")


def describe_backups(place, rows):
    """Writes only the descriptions of backups, so that `backup list` shows these sizes and times."""
    (place / "moments").mkdir()
    for number, (size, time) in enumerate(rows):
        (place / "moments" / f"20261224T1800{99 - number}000Z.json").write_text(
            json.dumps({"version": 1, "bytes": size, "taken": time, "blobs": 1}))


# --- forms --------------------------------------------------------------------------------------------------------

def test_a_table_fits_a_terminal_and_is_whole_in_a_pipe(run, tmp_path):
    describe_backups(tmp_path, [(1 << 30, "2020-12-24T18:00:00Z")])
    piped = run("backup", "list", tmp_path).stdout
    with Terminal("backup", "list", tmp_path, columns=40) as terminal:
        narrow = terminal.wait()
    with Terminal("backup", "list", tmp_path, columns=200) as terminal:
        wide = terminal.wait()
    *table, note = narrow.splitlines()
    assert len(piped.splitlines()) == len(table) == 2 and max(map(len, table)) <= 40 and "-o wide" in note
    with Terminal("backup", "list", tmp_path, "-o", "wide", columns=40) as terminal:
        assert terminal.wait() == wide
    assert len(wide.splitlines()) == 2 and "(UTC)" in wide and "UTC" not in piped
    assert run("backup", "list", tmp_path, "-o", "wide").stdout == piped
    assert run("backup", "list", tmp_path, "-q").stdout == "20261224T180099000Z\n"
    assert run("backup", "list", tmp_path, "-o", "yaml").stdout.startswith(
        "- kind: complete\n  version: 1\n  bytes: 1073741824\n")
    assert json.loads(run("backup", "list", tmp_path, "-q", "-o", "json").stdout)[0]["blobs"] == 1
    assert run("backup", "list", tmp_path, "-o", "xml").returncode == 64


@pytest.mark.long
def test_the_page_writes_sizes_and_times_as_the_program_does(node, open_browser, tmp_path):
    now = datetime.datetime.now(datetime.timezone.utc)
    sizes = (0, 1023, 1024, 1535, 1048575, 120935716, 32212254720, 5 << 50)
    hours = (1, 2, 23, 24, 47, 48, 24 * 30, 24 * 400)  # The ages stay the same for half an hour.
    rows = [(size, (now - datetime.timedelta(hours=age, minutes=30)).isoformat()) for size, age in zip(sizes, hours)]
    describe_backups(tmp_path, rows)
    with Terminal("backup", "list", tmp_path, columns=200) as terminal:
        printed = [re.split(r"  +", line) for line in terminal.wait().splitlines()[1:]]
    source = "".join((caisson.ROOT / "node/serve/page" / name).read_text() for name in ("elements.js", "formats.js"))
    source = re.sub(r"(?m)^(import [^;]*;|export )", "", source)
    page = open_browser(node.url(1))
    shown = page.script(f"{source}; return arguments[0].map(([size, time]) => "
                        "[bytes(size), moment(time).textContent, ago(time).textContent + ' ago'])", rows)
    assert shown == [[size, f"{taken} UTC", age] for _, taken, _, size, _, age, *_ in printed]


# --- import and export --------------------------------------------------------------------------------------------

def test_the_progress_line_moves_inside_a_blob_and_fits(node):
    with Upstream() as hub:
        hub.push("slow", "1", [os.urandom(1 << 20)])
        hub.mood.rate = 200  # Only the first piece of the layer, which may wait for the config on one connection.
        with at_terminal(node, "image", "import", hub.url, columns=46) as terminal:
            terminal.expect("KiB of 1.0 MiB so far  ")  # The rate follows.
            terminal.expect("...")
        assert max(map(len, terminal.progress)) < 46


def test_export_and_import_with_dry_runs(node, say, tmp_path):
    first = node.push_image(1, "out/web", "1", "one")
    one, two = tmp_path / "one.tar", tmp_path / "two.tar"
    assert "would have 1 image" in say("image", "export", "out/web", "--to", one, "--dry-run")
    assert not list(tmp_path.iterdir())
    with at_terminal(node, "image", "export", "out/web:1", "--to", one) as terminal:
        assert terminal.wait().startswith(f"{one} has 1 image"), "the line is erased"
        assert terminal.progress[0].startswith("Exporting  0 B of 1.")
    assert json.loads(say("image", "export", first[:19], "--to", two, "--base", one, "-o", "json"))["left_out"] > 0

    assert "1 tag to copy" in say("image", "import", one, "--into", "in", "--dry-run")
    assert digest(node, "in/out/web", "1") is None
    assert say("image", "import", one, "--into", "in", "-q") == "in/out/web:1\n"
    assert "\nsame: 1\n" in say("image", "import", one, "--into", "in", "-o", "yaml")
    assert "verified on 1 node" in say("image", "verify", f"in/out/web@{first[7:19]}")
    say("image", "verify", "in/out/web:1", "--copies", "2", code=1)
    say("image", "import", one, "--backup", "x", code=64)

    newer = node.push_image(1, "in/out/web", "1", "newer")
    say("image", "import", one, "--into", "in", code=4)
    for answer, code, left in (("n", 1, newer), ("y", 0, first)):
        with at_terminal(node, "image", "import", one, "--into", "in", "--force") as terminal:
            assert f"in/out/web:1: {newer[:19]} -> {first[:19]}" in terminal.expect("[y/N]")
            terminal.answer(answer)
            terminal.wait(code)
        assert digest(node, "in/out/web", "1") == left


def test_users_come_from_harbor_after_a_question(node, say, tmp_path):
    with Upstream(product="harbor") as harbor:
        harbor.apis = {"/api/v2.0/projects": [{"name": "shop", "project_id": 7}], "/api/v2.0/robots": [],
                       "/api/v2.0/projects/shop/members": [{"entity_name": "anna", "entity_type": "u", "role_id": 2}],
                       "/api/v2.0/quotas": []}
        (tmp_path / "password").write_text(harbor.password)
        arguments = ("user", "import", "--from", harbor.url, "--source-user", harbor.user, "--source-password-file",
                     tmp_path / "password")
        assert "anna" in say(*arguments, "--dry-run")
        with at_terminal(node, *arguments) as terminal:
            assert "anna" in terminal.expect("[y/N]")
            assert node.call(1, "/api/v1/access/subjects/anna").status == 404
            terminal.answer("y")
            assert "created the user anna" in terminal.wait()
        harbor.apis["/api/v2.0/projects/shop/members"] = [{"entity_name": "A & B", "entity_type": "g", "role_id": 2}]
        for more in (("--dry-run",), ("-q",)):
            say(*arguments, *more, code=1)  # The group is left out.


def test_keys_of_other_clusters(node, say, tmp_path):
    key = tmp_path / "cluster.pub"
    key.write_text(say("signing-key", "show"))
    with at_terminal(node, "signing-key", "list") as terminal:
        assert terminal.wait() == "Nothing to list.\n"
    say("signing-key", "create", "hq", "--key-file", key, "--dry-run")
    say("signing-key", "create", "hq", "--key-file", key)
    say("signing-key", "create", "hq", "--key-file", key, code=4)
    key.write_text("ab" * 32)
    say("signing-key", "update", "hq", "--key-file", key)
    assert re.search(f"^Key: +{'ab' * 32}$", say("signing-key", "show", "hq"), re.M)
    say("signing-key", "update", "hq", "--key-file", tmp_path / "none", code=64)
    assert say("signing-key", "delete", "hq", "-q") == "hq\n"
    assert say("signing-key", "list", "-q") == ""


# --- backups ------------------------------------------------------------------------------------------------------

def files(place):
    return {path.name for path in place.rglob("*") if path.is_file()}


def test_deleting_a_backup_keeps_what_the_others_need(node, say, tmp_path):
    place = tmp_path / "place"
    shared = node.push_image(1, "kept/web", "1", "shared")
    assert json.loads(say("backup", "create", place, "--dry-run", "-o", "json"))["copied_blobs"] >= 3
    assert not place.exists()
    old = say("backup", "create", place, "-q").strip()
    only_new = node.push_image(1, "kept/web", "2", "only in the new one")
    planned = json.loads(say("backup", "create", place, "--keep", "1", "--dry-run", "-o", "json"))
    assert (planned["copied_blobs"], planned["removed"]) == (3, [old])
    new = say("backup", "create", place, "-q").strip()
    assert re.search(r"^kept/web +1$", say("backup", "show", place, "--backup", old[:-1]), re.M)

    before = files(place)
    assert "3 blobs that no other backup uses" in say("backup", "delete", place, "--backup", new, "--dry-run")
    say("backup", "delete", place, code=64)
    say("backup", "delete", place, "--backup", "2", code=64)  # The start of both names.
    with at_terminal(node, "backup", "delete", place, "--backup", new) as terminal:
        terminal.expect("[y/N]")
        terminal.answer("n")
        terminal.wait(1)
    with open(place / "partial" / "lock", "w", encoding="utf-8") as lock:  # As a running backup holds it.
        fcntl.flock(lock, fcntl.LOCK_EX)
        say("backup", "delete", place, "--backup", new, code=1)
    assert files(place) == before

    say("backup", "delete", place, "--backup", new)
    assert shared[7:] in files(place) and only_new[7:] not in files(place)
    assert say("backup", "list", place, "-q") == say("backup", "verify", place, "-q") == f"{old}\n"

    copy = ("image", "import", "--from-backup", place, "--repositories", "kept/web:1", "--map", "kept/*=back/*")
    assert "1 tag to copy" in say(*copy, "--dry-run") and digest(node, "back/web", "1") is None
    assert say(*copy, "-q") == "back/web:1\n" and digest(node, "back/web", "1") == shared

    restore = ("backup", "restore", place, "--data-dir", tmp_path / "new", "--name", "one")
    assert old in say(*restore, "--dry-run") and not (tmp_path / "new").exists()
    assert json.loads(say(*restore, "-o", "json"))["backup"] == old
    assert say(*restore, "--dry-run", code=4) == say(*restore, code=4)
