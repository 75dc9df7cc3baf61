"""Runs nodes with other versions of the program, and reads their feature levels."""
import contextlib
import subprocess

import pytest

import caisson

NEXT = caisson.BINARY.resolve().with_name("caisson-next")


@pytest.fixture(name="released", scope="module")
def _released(request):
    """Returns the program of the last release of a lower level. A test that needs another release passes its name in
    tests/released/build-old as an indirect parameter."""
    name = getattr(request, "param", "previous")
    done = subprocess.run([caisson.ROOT / "tests" / "released" / "build-old", name], capture_output=True,
                          text=True, timeout=1800, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip().splitlines()[-1])
    assert done.returncode == 0, done.stderr[-4000:]
    return done.stdout.strip()


def wait_announced(cluster):
    """Backups need a feature level, which all members announce soon after their first start."""
    caisson.wait_until(lambda: {member.get("level") for member in cluster.status()["members"]} ==
                       {cluster.status()["level"]}, 30, "all members have announced their level")


@contextlib.contextmanager
def binary(path, **variables):
    """Sets the program that scripts/cluster launches from now on, with more variables in its environment."""
    with pytest.MonkeyPatch.context() as patch:
        for name, value in {"CAISSON": str(path), **variables}.items():
            patch.setenv(name, value)
        yield


def run_version(cluster, node, path):
    with binary(path):
        cluster.restart(node)
    cluster.wait_ready()


def upgrade_all(cluster):
    """Stops all nodes and starts them with today's program, as a cluster below the floor needs it."""
    cluster.script("stop")
    with binary(caisson.BINARY):
        cluster.start()


def levels(cluster, node=None):
    """Returns the levels as this node, or the first that answers, knows them."""
    status = cluster.status(node)
    return status["level"], [m.get("level") for m in status["members"]]


def own_level(cluster):
    """Returns the level that all members have announced and that the cluster uses; None: not yet."""
    level, announced = levels(cluster)
    return level if announced == [level] * 3 else None


def wait_migrated(cluster):
    """Waits until the cluster has today's level, and every node has the ledger of the earlier releases."""
    def is_done(node):
        return (cluster.status(node)["level"] >= 12 and
                not cluster.call(node, "/api/v1/withdrawn-tags").json()["is_migrating"])

    caisson.wait_until(lambda: all(map(is_done, (1, 2, 3))), 60, "the earlier releases are recorded")


def write_at_all(cluster, tag):
    for node in (1, 2, 3):
        cluster.push_image(node, "mixed/app", f"{tag}-{node}", f"{tag}{node}")
