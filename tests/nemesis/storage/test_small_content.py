"""Small content that is only in the log and the catalog, because the failpoint flusher.round holds the flushers back.
The nodes have disks that can lose their power; where there are no such disks, they are only killed."""
import contextlib
import random

import pytest

import caisson
import command
import disks as disks_module
import harness
import workload

HOLD = "flusher.round errors"
SMALL = "log_segment_size: 4MiB\nsnapshot_threshold: 20\nsnapshot_trailing: 16\nfree_space_mark: 1MiB\nscrub_rate: 0\n"
LEVEL = 7
LARGEST = 64 << 10

pytestmark = pytest.mark.long


@pytest.fixture(name="disks")
def _disks():
    with contextlib.ExitStack() as stack:
        yield {} if disks_module.lacks() else {node: stack.enter_context(disks_module.Disk(160)) for node in (1, 2, 3)}


@pytest.fixture(name="cluster")
def _cluster(disks):
    cluster = harness.Nodes(binary=harness.DEBUG, extra=SMALL, places={node: disk.path for node, disk in disks.items()})
    with contextlib.closing(cluster):
        caisson.wait_until(lambda: cluster.status()["level"] >= LEVEL, 30, "the level of small content")
        for node in cluster.all():
            cluster.arm(node, HOLD)
        yield cluster


def files(directory):
    """The bytes of each blob's file, by the digest in its name."""
    return {f"sha256:{path.name}": path.read_bytes() for path in directory.glob("blobs/sha256/*/" + "?" * 64)}


def cut_power(cluster, disks, nodes):
    for node in disks.keys() & nodes:
        cluster.expect_exit(node)  # It may notice the dead disk before it is killed.
        disks[node].cut_power()
    for node in nodes:
        cluster.kill(node)
    for node in disks.keys() & nodes:
        disks[node].repower()


def check_served(cluster, work, blobs):
    work.check()
    for node in cluster.all():
        for digest, data in blobs.items():
            assert cluster.call(node, f"/v2/small/blobs/{digest}").body == data
        digest, data = max(blobs.items(), key=lambda item: len(item[1]))
        path = f"/v2/small/blobs/{digest}"
        head = cluster.call(node, path, "HEAD")
        assert (head.status, head.headers["Content-Length"]) == (200, str(LARGEST)), head
        part = cluster.call(node, path, headers={"Range": "bytes=1000-1999"})
        assert (part.status, part.body) == (206, data[1000:2000]), part
        mount = cluster.call(node, f"/v2/mounted-{node}/blobs/uploads/?mount={digest}&from=small", "POST", b"")
        assert mount.status == 201, mount
        assert cluster.call(node, f"/v2/mounted-{node}/blobs/{digest}").body == data


def check_backup(cluster, blobs, directory):
    place = directory / "backup"
    command.run(cluster, "backup", "create", place)
    assert blobs.items() <= files(place).items()
    # The backup's catalog has the bytes, too: a restore does not miss this file.
    spare = min(blobs)
    (place / "blobs" / "sha256" / spare[7:9] / spare[7:]).unlink()
    command.run(cluster, "backup", "restore", place, "--data-dir", directory / "restored", "--name", "restored",
                *cluster.flags(1))
    assert blobs.items() - files(directory / "restored").items() == {(spare, blobs[spare])}


def test_small_content__is_served_and_kept_before_it_has_files(cluster, disks, tmp_path):
    work = workload.Workload(cluster)
    assert cluster.stop(3) == 0
    cluster.plan_path(3).with_suffix(".failpoints.seen").unlink()
    caisson.wait_until(lambda: work.push_image(1), 30, "a push without node 3")
    assert all(work.round(2)), cluster.logs()  # With a promotion.
    blobs = {}
    for number, size in enumerate([1, LARGEST, *range(100, 140)]):
        data = random.Random(size).randbytes(size)
        blobs[cluster.push_blob(1 + number % 2, "small", data)] = data
    cluster.start()
    assert len(cluster.state_hashes()) == 1
    assert "install." in cluster.plan_path(3).with_suffix(".failpoints.seen").read_text(), "node 3 got a snapshot"
    check_served(cluster, work, blobs)
    check_backup(cluster, blobs, tmp_path)

    blobs[cluster.push_blob(3, "small", b"the last")] = b"the last"
    cut_power(cluster, disks, cluster.all())
    cluster.start()
    check_served(cluster, work, blobs)
    assert not any(files(cluster.data_dir(node)).keys() & blobs.keys() for node in cluster.all())

    # One node loses its power while some of its files have their names.
    cluster.arm(1, f"blob.after_rename {f'cut:{disks[1].path}' if disks else 'kill'} 10")
    cluster.wait_exit(1)
    if disks:
        disks[1].repower()
    assert all(caisson.digest_of(data) == digest for digest, data in files(cluster.data_dir(1)).items())
    for node in cluster.all():
        cluster.arm(node)
    cluster.start()

    # Whoever is a holder has synced its files.
    cluster.wait_copies(1, seconds=60)
    cut_power(cluster, disks, cluster.all())
    for node in cluster.all():
        assert blobs.items() <= files(cluster.data_dir(node)).items()
    cluster.start()
    check_served(cluster, work, blobs)
    assert len(cluster.state_hashes()) == 1


def test_small_content__a_broken_directory_stops_no_other_and_is_reported():
    """Nodes 1 and 2 cannot file the blob. When node 1 can again, it is left to the repair of node 2."""
    def has(node, digests):
        return files(cluster.data_dir(node)).keys() >= set(digests)

    def failure(node):
        return cluster.status(node)["repair"]["write_failure"]

    def mend(node):
        (cluster.data_dir(node) / shard).unlink()
        (cluster.data_dir(node) / shard).mkdir()
        caisson.wait_until(lambda: has(node, [bad]) and not failure(node), 30, f"node {node} is well again")

    with contextlib.closing(harness.Nodes(binary=harness.DEBUG, extra=SMALL)) as cluster:
        caisson.wait_until(lambda: cluster.status()["level"] >= LEVEL, 30, "the level of small content")
        blobs = sorted((b"blob %d" % number for number in range(20)), key=caisson.digest_of)
        shard = f"blobs/sha256/{caisson.digest_of(blobs[0])[7:9]}"  # The first of each round.
        for node in (1, 2):
            (cluster.data_dir(node) / shard).rmdir()
            (cluster.data_dir(node) / shard).touch()
        bad, *good = (cluster.push_blob(3, "small", data) for data in blobs)
        caisson.wait_until(lambda: all(has(node, good) for node in cluster.all()), 30, "the others have files")
        caisson.wait_until(lambda: failure(2), 30, "node 2 tells")
        cause = f"move a file into {shard}: Not a directory"
        assert f"node-2 cannot store copies: {cause}" in command.run(cluster, "doctor", code=1)
        assert command.run(cluster, "status", code=1).startswith(
            ("UNHEALTHY: node-1 cannot store copies", "UNHEALTHY: node-2 cannot store copies"))
        assert b"\ncaisson_repair_cannot_write 1\n" in cluster.call(2, "/metrics").body

        mend(1)
        caisson.wait_until(lambda: f"{bad} could not be stored on this node: {cause}" in cluster.log(2), 30,
                           "the repair names the cause")
        assert failure(2) == cause
        mend(2)
