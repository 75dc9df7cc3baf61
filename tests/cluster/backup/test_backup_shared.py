"""Several clusters, or several users, write their backups to one place. unit/cli_backup_choice has larger families."""
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

import caisson
from artifacts import contents
from command import environment
from restores import _restored  # noqa: F401 (a fixture)
from versions import wait_announced

NOBODY = 65534


@pytest.fixture(name="single")
def _single(fresh_cluster):
    def make():
        cluster = fresh_cluster(nodes=1)
        wait_announced(cluster)
        return cluster
    return make


class Place:
    def __init__(self, run, path):
        self.run, self.path = run, path

    def create(self, cluster, *options):
        variables = {"CAISSON_URL": cluster.urls[0], "CAISSON_USER": cluster.admin[0],
                     "CAISSON_PASSWORD": cluster.admin[1]}
        done = self.run("backup", "create", self.path, *options, env=variables)
        assert done.returncode == 0, done
        return done

    def back_up(self, cluster, keep):
        return self.create(cluster, "-q", "--keep", str(keep)).stdout.strip()

    def names(self):
        return self.run("backup", "list", self.path, "-q").stdout.split()

    def verified(self, *options):
        done = self.run("backup", "verify", self.path, "-q", *options)
        assert done.returncode == 0, done
        return done.stdout.strip()


@pytest.fixture(name="place")
def _place(run, tmp_path):
    return Place(run, tmp_path / "place")


def started(new, old):
    assert new.done.returncode == 0, new.done
    new.serve()
    new.admin = old.admin
    return new


def test_unrelated_clusters_keep_their_backups_and_are_told_apart(single, place, run, restored, tmp_path):
    production, empty = single(), single()
    ids = [cluster.status()["cluster"] for cluster in (empty, production)]
    production.push_image(1, "prod/web", "1.0", "x")
    precious = place.back_up(production, 1)
    first = place.back_up(empty, 1)
    preview = place.create(empty, "--keep", "1", "--dry-run", "-o", "json")
    assert json.loads(preview.stdout)["removed"] == [first] and "leaves 1 backup of other" in preview.stderr
    assert [place.back_up(empty, 1), precious] == place.names()

    heading, *rows = (line.split() for line in run("backup", "list", place.path).stdout.splitlines())
    assert heading[-1] == "CLUSTER" and [row[-1] for row in rows] == [one[:12] for one in ids]
    for refused in (run("backup", "verify", place.path), run("backup", "show", place.path),
                    restored(place.path, tmp_path / "data").done,
                    run("image", "import", "--from-backup", place.path, "--repositories", "**",
                        env=environment(empty, node=1))):
        assert refused.returncode != 0 and all(word in refused.stderr for word in (*ids, precious, "--backup")), refused
    assert run("backup", "repair", place.path, env=environment(production, node=1)).returncode == 0
    assert run("backup", "delete", place.path, "--backup", ids[1], "-y").returncode == 1

    assert place.verified("--backup", rows[1][-1]) == precious
    new = started(restored(place.path, tmp_path / "data", "--backup", ids[1]), production)
    assert contents(new, "prod/web") == contents(production, "prod/web")


def test_a_copy_for_staging_leaves_the_backups_of_production(single, place, restored, tmp_path):
    production = single()
    source = place.back_up(production, 9)
    staging = started(restored(place.path, tmp_path / "data"), production)
    later = place.back_up(production, 9)
    place.back_up(staging, 1)
    copy = place.back_up(staging, 1)
    assert place.names() == [copy, later, source]
    assert "2 separate clusters" in place.run("backup", "verify", place.path).stderr
    assert [place.back_up(production, 1), copy] == place.names()


def test_a_cluster_inherits_the_backups_of_those_it_replaced(fresh_cluster, place, run, restored, tmp_path):
    first = fresh_cluster()
    wait_announced(first)
    older, newer = (place.back_up(first, 9) for _ in range(2))
    for node in (1, 2, 3):
        first.kill(node)
    recovered = run("cluster", "recover", "--data-dir", first.data_dir(1), "--yes", timeout=120)
    assert recovered.returncode == 0, recovered
    first.restart(1)
    between = place.back_up(first, 3)
    assert place.names() == [between, newer, older] and place.verified() == between

    new = started(restored(place.path, tmp_path / "data"), first)
    last = place.back_up(new, 3)
    assert place.names() == [last, between, newer] and place.verified() == last
    listed = json.loads(run("backup", "list", place.path, "-o", "json").stdout)
    assert [one["cluster"] for one in listed[0]["ancestors"]] == [one["cluster"] for one in listed[1:]]
    assert [place.back_up(new, 1)] == place.names()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as two users")
def test_a_backup_by_root_leaves_the_place_to_its_owner(single, run):
    cluster = single()
    with tempfile.TemporaryDirectory() as top:
        place = Place(run, pathlib.Path(top, "place"))
        program, outside = shutil.copy(caisson.BINARY, top), pathlib.Path(top, "outside")
        os.chmod(top, 0o755)
        place.path.mkdir()
        os.chown(place.path, NOBODY, NOBODY)
        cluster.push_image(1, "prod/web", "1.0", "x")
        place.back_up(cluster, 1)
        for words in (["verify", place.path], ["create", place.path, "--keep", "1"]):
            done = subprocess.run([program, "backup", *words], user=NOBODY, group=NOBODY, extra_groups=[], cwd=top,
                                  env={**environment(cluster, node=1), "HOME": top}, capture_output=True, timeout=120,
                                  check=False)
            assert done.returncode == 0, done
        assert len(place.names()) == 1

        # Where everybody can create a directory, its owner must not get the cluster's keys.
        os.chmod(top, 0o1777)
        name = place.back_up(cluster, 9)
        assert {path.stat().st_uid for path in place.path.glob(f"moments/{name}.*")} == {0}
        os.chmod(top, 0o755)

        # The owner's link must not make root give away files elsewhere.
        (place.path / "moments").rename(outside)
        (place.path / "moments").symlink_to(outside)
        name = place.back_up(cluster, 9)
        assert {path.stat().st_uid for path in outside.glob(f"{name}.*")} == {0}
