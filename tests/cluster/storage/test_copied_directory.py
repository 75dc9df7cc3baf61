"""A start deletes what was collected and nothing else, whatever a copy of the data directory did to its files."""
import os
import shutil
import subprocess

import pytest

import caisson
import clocks
import command
from artifacts import file_of

COPIES = {"cp -r": 'cp -r "$1/." "$2"',
          "cp -a": 'cp -a "$1/." "$2"',
          "tar with times of 1970": 'tar -c --mtime=@0 -C "$1" . | tar -x -C "$2"',
          "tar with times of 2100": 'tar -c --mtime=2100-01-01 -C "$1" . | tar -x --warning=none -C "$2"'}
CLOCKS = {"steady": (), "once ahead": ("+2h", "+0"), "set back": ("-2h",)}
QUICK = {(1, "once ahead", "cp -r"), (3, "steady", "tar with times of 1970")}
CASES = [pytest.param(nodes, clock, copy, marks=() if (nodes, clock, copy) in QUICK else pytest.mark.long)
         for nodes in (1, 3) for clock in CLOCKS for copy in COPIES]


def start(fresh_cluster, nodes, shifts, path):
    if shifts and not clocks.faketime():
        pytest.skip("faketime is not installed")
    path.write_text("+0\n")
    cluster = fresh_cluster(nodes=nodes, environment=clocks.clock(path) if shifts else {})
    caisson.wait_until(lambda: cluster.is_whole() and cluster.status()["level"] >= 10, 30, "feature level 10")
    for shift in shifts:
        path.with_suffix(".new").write_text(shift + "\n")
        os.rename(path.with_suffix(".new"), path)
        cluster.push_image(1, "dev/other", "1", shift)
    return cluster


def push(cluster, name):
    config, layer, manifest = cluster.image(name, 300_000)
    for part in (config, layer):
        cluster.push_blob(1, f"dev/{name}", part)
    caisson.expect(cluster.put_manifest(1, f"dev/{name}", "1", manifest), 201)
    cluster.wait_copies()
    return layer


@pytest.mark.parametrize("nodes, clock, copy", CASES)
def test_a_start_deletes_only_what_was_collected(fresh_cluster, tmp_path, nodes, clock, copy):
    cluster = start(fresh_cluster, nodes, CLOCKS[clock], tmp_path / "clock")
    members = range(1, nodes + 1)

    def files(layer):
        return [file_of(cluster, node, caisson.digest_of(layer)) for node in members]

    def wait_gone(layer):
        caisson.wait_until(lambda: not any(path.exists() for path in files(layer)), 30, "the layer is deleted")

    live, dropped = push(cluster, "live"), push(cluster, "dropped")
    for name, layer in (("live", live), ("dropped", dropped)):
        command.run(cluster, "repository", "delete", f"dev/{name}", "--yes", node=1)
        command.run(cluster, "gc", "run", "--now", "--yes", node=1)
        wait_gone(layer)
    push(cluster, "live")
    cluster.script("stop")
    for node, path in zip(members, files(dropped)):
        path.write_bytes(dropped)  # A power cut can undo a deletion.
        old = shutil.move(cluster.data_dir(node), tmp_path / f"old-{node}")
        cluster.data_dir(node).mkdir(mode=0o700)
        subprocess.run(["sh", "-ec", COPIES[copy], "-", old, cluster.data_dir(node)], check=True)
    cluster.start()
    wait_gone(dropped)
    for node, path in zip(members, files(live)):
        assert path.exists(), cluster.logs()
        assert cluster.call(node, f"/v2/dev/live/blobs/{caisson.digest_of(live)}").body == live
    assert f"repeating the deletion of {caisson.digest_of(dropped)}" in "".join(map(cluster.log, members))
