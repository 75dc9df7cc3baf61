"""Shifts the clocks of nodes with libfaketime."""
import pathlib


def faketime():
    paths = sorted(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    return paths[0] if paths else None


def step(cluster, node, shift):
    path = cluster.dir / f"clock-{node}"
    fresh = path.with_suffix(".new")
    fresh.write_text(shift + "\n")
    fresh.rename(path)


def skew_of(cluster, node, other):
    """What another node sees of this one's clock, in seconds."""
    for member in cluster.status(other)["members"]:
        if member["name"] == f"node-{node}":
            return member["clock_skew_ms"] / 1000
    return 0


def preload():
    """Returns the variables with which libfaketime changes only the wall clock. Its workaround for monotonic clocks
    must be off, or timed waits return at once and idle threads use a whole core. File times stay real. Do not use the
    command `faketime` instead: it fails if any killed process with the same ID has left its semaphore behind."""
    return {"LD_PRELOAD": str(faketime()), "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0",
            "NO_FAKE_STAT": "1"}


def clock(path):
    """The environment of a node whose clock the file shifts."""
    return {**preload(), "FAKETIME_NO_CACHE": "1", "FAKETIME_TIMESTAMP_FILE": str(path)}


def set_days(path, days):
    fresh = path.with_suffix(".new")
    fresh.write_text(f"+{days}d\n")
    fresh.rename(path)
