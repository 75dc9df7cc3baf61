"""A bit flips in the catalog of a running node. The damage gets into no snapshot, backup or recovered cluster."""
import contextlib
import http.client
import mmap
import os
import re
import signal
import subprocess

import pytest

import caisson
import harness

TAG, FLIPPED = "release-7.0", "release-7.1"


def answers(cluster):
    return [cluster.call(1, f"/v2/app/manifests/{tag}").status for tag in (TAG, FLIPPED)]


def wait_for_first_scrub(cluster):
    """A new node scrubs at once, which would find the damage too early."""
    caisson.wait_until(lambda: "scrub: read" in cluster.log(1), 30, "the first scrub")


def push_and_damage(cluster):
    wait_for_first_scrub(cluster)
    cluster.push_image(1, "app", TAG, TAG)
    path, = (cluster.data_dir(1) / "meta").glob("*.mdb")
    with open(path, "r+b", buffering=0) as file:
        for found in re.finditer(re.escape(f"app\0{TAG}".encode()), file.read()):
            os.pwrite(file.fileno(), FLIPPED[-1].encode(), found.end() - 1)
    assert answers(cluster) == [404, 200]


def cause_snapshot(cluster):
    for number in range(100):
        cluster.push_image(1, "other", f"v{number}", "other")


def ask_for_backup(cluster):
    caisson.expect(cluster.call(1, "/api/v1/backups/one", "PUT", {"for": "1h"}), 204)
    assert cluster.call(1, "/api/v1/backups/one/state").status != 200


def scrub(cluster):
    cluster.call(1, "/api/v1/scrub", "POST")


def stay_idle(_):
    pass


@pytest.mark.parametrize("read_catalog", [cause_snapshot, *(
    pytest.param(one, marks=pytest.mark.long) for one in (ask_for_backup, scrub, stay_idle))])
def test_the_node_stops_and_rebuilds_its_catalog(nodes, read_catalog):
    cluster = nodes(1, extra="snapshot_threshold: 60\nsnapshot_trailing: 16")
    push_and_damage(cluster)
    cluster.expect_exit(1)
    with contextlib.suppress(OSError, http.client.HTTPException):
        read_catalog(cluster)
    assert cluster.wait_exit(1) == harness.EXIT_FAIL_STOP
    assert "is damaged: its records do not match its state hash" in cluster.log(1)
    cluster.launch(1)
    cluster.wait_answering(1)
    cluster.wait_ready()
    assert answers(cluster) == [200, 404]


@pytest.mark.long
def test_a_recovery_uses_the_log_instead_of_a_damaged_catalog(nodes):
    cluster = nodes(2)
    push_and_damage(cluster)
    cluster.stop(1)
    cluster.kill(2)
    done = subprocess.run([cluster.binary, "cluster", "recover", "--data-dir", cluster.data_dir(1)],
                          capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done
    assert "is damaged: its records do not match its state hash" in cluster.log(1)
    cluster.launch(1)
    cluster.wait_answering(1)
    cluster.wait_ready([1])
    assert answers(cluster) == [200, 404]


def zero_pages(path):
    content = path.read_bytes()
    with open(path, "r+b", buffering=0) as file:
        for found in re.finditer(re.escape(f"app\0{TAG}".encode()), content):
            os.pwrite(file.fileno(), bytes(mmap.PAGESIZE), found.start() - found.start() % mmap.PAGESIZE)


def cut_off(path):
    os.truncate(path, 2 * mmap.PAGESIZE)


@pytest.mark.long
@pytest.mark.parametrize("damage", [zero_pages, cut_off])
def test_damage_to_the_pages_ends_the_node_and_it_rebuilds(nodes, damage):
    cluster = nodes(1)
    wait_for_first_scrub(cluster)
    cluster.push_image(1, "app", TAG, TAG)
    cluster.expect_exit(1)
    cluster.watched()[1].expected_codes |= {-signal.SIGBUS, -signal.SIGABRT}  # LMDB trusts the structure of its file.
    damage(*(cluster.data_dir(1) / "meta").glob("*.mdb"))
    with contextlib.suppress(OSError, http.client.HTTPException):
        scrub(cluster)
    assert cluster.wait_exit(1) != 0
    cluster.launch(1)
    cluster.wait_answering(1)
    cluster.wait_ready()
    assert answers(cluster) == [200, 404]


@pytest.mark.long
def test_a_deleted_file_is_reported_and_rebuilt_at_the_next_start(nodes):
    cluster = nodes(1)
    cluster.push_image(1, "app", TAG, TAG)
    os.unlink(*(cluster.data_dir(1) / "meta").glob("*.mdb"))
    caisson.wait_until(lambda: scrub(cluster) or cluster.status()["members"][0].get("has_failing_job"), 30, "a report")
    assert "could not find the file of the metadata database" in cluster.log(1)
    assert answers(cluster) == [200, 404]
    cluster.stop(1)
    cluster.launch(1)
    cluster.wait_answering(1)
    cluster.wait_ready()
    assert answers(cluster) == [200, 404]
