"""This program applies the log of each release exactly as that release did. Otherwise, the states of old and new
members would differ during an upgrade, and one of them would stop."""
import json
import re
import shutil
import subprocess

import pytest

import caisson
import stored

pytestmark = pytest.mark.long


def states(*arguments):
    """Returns the pairs of index and state hash that replay.c prints."""
    done = subprocess.run([caisson.built(caisson.BUILD / "tests" / "released_replay"), *arguments],
                          capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stderr
    return [(int(index), state) for index, state in map(str.split, done.stdout.splitlines())]


def recorded_in(node):
    """Yields each file in which the node recorded a state, with the index and the hash."""
    catalog, = node.glob("meta/*.mdb")
    yield catalog, states("catalog", catalog.parent, catalog.name)[0]
    for marker in node.glob("meta/clean"):
        index, state = marker.read_text().split()[4:6]
        yield marker, (int(index), state)
    for snapshot in node.glob("snapshots/snapshot-*"):
        # The hash is the last value of the last frame.
        state = re.findall(rb"[0-9a-f]{64}", snapshot.read_bytes()[-128:])[-1]
        yield snapshot, (int(snapshot.name.split("-")[1], 16), state.decode())


def replayed(node):
    """Returns the state hash at each index. Without snapshots, all of them come from applying the log."""
    identity = json.loads((node / "node.json").read_text())
    shutil.rmtree(node / "snapshots")
    return dict(states("log", node, identity["cluster"], identity["member"], node / "replayed"))


@pytest.mark.parametrize("archive", stored.ARCHIVES, ids=stored.name_of)
def test_the_log_leads_to_every_recorded_state(archive, tmp_path):
    stored.unpack(archive, tmp_path)
    nodes = sorted(path.parent for path in tmp_path.glob("node-*/node.json"))
    recorded = {place: state for node in nodes for place, state in recorded_in(node)}
    if status := stored.record_of(archive)["answers"].get("/api/v1/cluster"):
        recorded["the API"] = status["json"]["node"]["applied_index"], status["json"]["node"]["state_hash"]
    # A node that got a snapshot from its leader has a second catalog, and lacks the beginning of the log.
    logs = [replayed(node) for node in nodes if (node / "meta/catalog-0.mdb").exists()]
    for place, (index, state) in sorted(recorded.items(), key=lambda item: item[1]):
        assert {log[index] for log in logs if index in log} == {state}, f"entry {index}, recorded in {place}"
