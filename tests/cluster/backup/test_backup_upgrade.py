"""Backups across versions and wrong clocks: a command that is older or newer than its cluster, the way back after an
upgrade, and backups whose dates are out of order."""
import json
import subprocess
import time

import pytest

import caisson
import clocks
from artifacts import contents
from command import environment
from restores import _restored  # noqa: F401 (a fixture)
from restores import Restored, blob_file
from versions import _released  # noqa: F401 (a fixture)
from versions import NEXT, binary, run_version, wait_announced

NEXT_LEVEL = 1000
# For a restored node that never starts.
UNSTARTED = "--name a --listen 127.0.0.1:6000 --raft-listen 127.0.0.1:6100 --data-listen 127.0.0.1:6200".split()


def call(program, cluster, *arguments, code=0, shift=None):
    variables = environment(cluster, node=1) | ({**clocks.preload(), "FAKETIME": shift} if shift else {})
    done = subprocess.run([program, *map(str, arguments)], capture_output=True, text=True, timeout=120,
                          env=variables, check=False)
    assert done.returncode == code, done
    return done


def back_up(cluster, place, *options, program=caisson.BINARY, **more):
    return call(program, cluster, "backup", "create", place, "-q", *options, **more).stdout.strip()


def listed(cluster, place):
    return [one["backup"] for one in json.loads(call(caisson.BINARY, cluster, "backup", "list", place, "-o",
                                                     "json").stdout)]


def one_node(fresh_cluster, program=caisson.BINARY):
    with binary(program):
        cluster = fresh_cluster(nodes=1)
    wait_announced(cluster)
    return cluster


def upgrade(cluster):
    run_version(cluster, 1, NEXT)
    caisson.wait_until(lambda: cluster.status()["level"] == NEXT_LEVEL, 30, "the level rises")


def seconds(name):
    return time.mktime(time.strptime(name[:15], "%Y%m%dT%H%M%S"))


def redate(place, name, new_name):
    for path in place.glob(f"moments/{name}.*"):
        path.rename(path.with_stem(new_name))


def test_a_later_level_is_backed_up_completely(fresh_cluster, tmp_path, monkeypatch):
    cluster, place = one_node(fresh_cluster, NEXT), tmp_path / "place"
    assert cluster.status()["level"] == NEXT_LEVEL
    cluster.push_image(1, "app/web", "1", "first")
    back_up(cluster, place)
    cluster.push_image(1, "app/web", "2", "second")
    assert cluster.call(1, "/api/v1/note", "POST", b"of the later level").status == 200
    assert "This would copy" in call(caisson.BINARY, cluster, "backup", "create", place, "--dry-run").stdout
    name = back_up(cluster, place, "--keep", "1")
    assert listed(cluster, place) == [name]
    for program in (caisson.BINARY, NEXT):
        assert "is good" in call(program, cluster, "backup", "verify", place).stdout
    for words in (["show"], ["restore", "--data-dir", tmp_path / "refused", *UNSTARTED]):
        said = call(caisson.BINARY, cluster, "backup", words[0], place, *words[1:], code=1).stderr
        assert "use that version" in said, said

    new = Restored(lambda *words: call(NEXT, cluster, *words), place, tmp_path / "data")
    try:
        checked = call(caisson.BINARY, cluster, "serve", "--check", "--data-dir", new.directory, code=1)
        assert "downgrade" in checked.stderr
        with monkeypatch.context() as patch:
            patch.setattr(caisson, "BINARY", NEXT)
            new.serve()
        new.admin = cluster.admin
        assert contents(new, "app/web") == contents(cluster, "app/web")
        assert new.call(1, "/api/v1/note").body == b"of the later level"
        for content in ("first", "second"):
            layer = cluster.image(content)[1]
            assert new.call(1, f"/v2/app/web/blobs/{caisson.digest_of(layer)}").body == layer
    finally:
        new.close()

    # The older program finds damage in both the content and the state.
    blob_file(place, caisson.digest_of(layer)).unlink()
    assert "missing: " in call(caisson.BINARY, cluster, "backup", "verify", place, code=1).stdout
    (place / "moments" / f"{name}.state").write_bytes(b"damaged")
    assert "is damaged" in call(caisson.BINARY, cluster, "backup", "verify", place, code=1).stderr


@pytest.mark.slow
def test_the_way_back_after_the_last_node(fresh_cluster, restored, tmp_path):
    cluster, place = one_node(fresh_cluster), tmp_path / "place"
    check = ["serve", "--check", "--config", cluster.dir / "node-1.yaml"]
    cluster.push_image(1, "app/web", "before", "before")
    name = back_up(cluster, place)
    call(caisson.BINARY, cluster, *check)
    upgrade(cluster)
    cluster.push_image(1, "app/web", "after", "after")
    call(NEXT, cluster, "read-only", "create", "**", "--reason", "going back", "-y")
    back_up(cluster, place)
    caisson.wait_until(lambda: (cluster.data_dir(1) / "meta" / "level").read_text() == f"{NEXT_LEVEL}\n", 10,
                       "the node records the level")
    assert f"level {NEXT_LEVEL}" in call(caisson.BINARY, cluster, *check, code=1).stderr
    call(NEXT, cluster, *check)

    old = restored(place, tmp_path / "data", "--backup", name)
    assert old.done.returncode == 0, old.done
    old.serve()
    old.admin, old.dir = cluster.admin, tmp_path
    assert contents(old, "app/web").keys() == {"before"}
    call(NEXT, old, "image", "import", "--from-backup", place, "--repositories", "**")
    assert contents(old, "app/web") == contents(cluster, "app/web")
    cluster.kill(1)
    call(caisson.BINARY, cluster, *check, code=1)


@pytest.mark.long
def test_the_backup_machine_is_upgraded_first(fresh_cluster, released, tmp_path):
    cluster, place = one_node(fresh_cluster, released), tmp_path / "place"
    cluster.push_image(1, "app/web", "1", "first")
    names = [back_up(cluster, place, program=program) for program in (released, caisson.BINARY)]
    assert listed(cluster, place) == names[::-1]
    assert "is good" in call(released, cluster, "backup", "verify", place).stdout
    call(released, cluster, "backup", "restore", place, "--data-dir", tmp_path / "data", *UNSTARTED)
    if clocks.faketime():
        name = back_up(cluster, place, shift="-30d")
        assert abs(seconds(name) - seconds(names[1])) < 600


@pytest.mark.slow
@pytest.mark.skipif(not clocks.faketime(), reason="faketime is not installed")
def test_a_backup_has_the_time_of_the_cluster(fresh_cluster, tmp_path):
    cluster, place = one_node(fresh_cluster), tmp_path / "place"
    names = [back_up(cluster, place, shift=shift) for shift in ("+0d", "+400d", "-30d", "+0d")]
    assert names == sorted(names)


@pytest.mark.slow
def test_a_backup_from_the_future_ages_like_any_other(fresh_cluster, tmp_path):
    cluster, place, future = one_node(fresh_cluster), tmp_path / "place", "20990101T000000000Z"
    redate(place, back_up(cluster, place), future)
    assert "dated in the future" in call(caisson.BINARY, cluster, "backup", "verify", place).stderr
    second = back_up(cluster, place, "--keep", "2")
    assert listed(cluster, place) == [second, future]
    assert call(caisson.BINARY, cluster, "backup", "verify", place, "-q").stdout.strip() == second
    third = back_up(cluster, place, "--keep", "2")
    assert listed(cluster, place) == [third, second]
    redate(place, third, future)
    assert [back_up(cluster, place, "--keep", "1")] == listed(cluster, place)


@pytest.mark.slow
def test_nothing_is_pruned_beside_a_backup_of_a_later_format(fresh_cluster, tmp_path):
    cluster, place = one_node(fresh_cluster), tmp_path / "place"
    first, second = back_up(cluster, place), back_up(cluster, place)
    (place / "moments" / f"{second}.json").write_text('{"version": 2}')
    before = set(place.rglob("*"))
    for words in (["create", place, "--keep", "1"], ["delete", place, "--backup", first, "-y"]):
        assert "newer version" in call(caisson.BINARY, cluster, "backup", *words, code=1).stderr
    assert before <= set(place.rglob("*"))
