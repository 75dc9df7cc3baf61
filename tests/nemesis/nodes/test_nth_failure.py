"""The n-th call that changes a file fails, once or from then on, the n-th that reads one, and the n-th
allocation: in the middle of each kind of request. The node may refuse the request or stop with exit code 70; whatever
was acknowledged is there when it is back, and nothing is half there. CAISSON_NTH_ALL=1: for every
n; without it, some that change with the day."""
import errno
import os
import random
import signal
import time

import pytest

import caisson
import fault_io
import harness
import workload

pytestmark = pytest.mark.long
NODE = 1  # Where it fails.
SAMPLE = int(os.environ.get("CAISSON_NTH_SAMPLE", "2"))


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    library = fault_io.built_in(tmp_path_factory.mktemp("fault-io"))
    made = harness.Nodes(3, extra="snapshot_threshold: 60\nsnapshot_trailing: 16")
    made.control = fault_io.control(made.faults_path(NODE))
    made.shim = {"LD_PRELOAD": str(library)}
    made.stop(NODE)
    made.launch(NODE, **made.shim)
    made.wait_answering(NODE)
    made.wait_voters()
    yield made
    made.close()


def blob(work):
    work.number += 1
    data = random.Random(f"{work.name}{work.number}").randbytes(200_000)
    return work.push_blob(NODE, data, pieces=3)


def snapshot(work):
    """Enough entries that this node makes one."""
    for _ in range(45):
        work.call(NODE, f"/v2/{work.repository}/manifests/moving", "HEAD")
        work.call(NODE, f"/v2/{work.repository}/manifests/nothing", "DELETE")
    return True


KINDS = {
    "blob push": blob,
    "manifest push": lambda work: work.push_image(NODE, "moving"),
    "tag delete": lambda work: work.push_image(2, "short") and work.delete_tag(NODE, "short"),
    "promotion": lambda work: work.push_image(2, "up") and work.promote(NODE, "up"),
    "snapshot": snapshot,
}


def prepare(cluster):
    work = workload.Workload(cluster)
    assert work.push_image(2, "moving") and work.pipeline(2), cluster.logs()
    return work


def numbers(highest):
    if os.environ.get("CAISSON_NTH_ALL") == "1":
        return range(1, highest + 1)
    seed = int(os.environ.get("CAISSON_SEED", "20781"))
    print(f"CAISSON_SEED={seed}")
    dice = random.Random(seed + highest)
    return sorted({dice.randint(1, highest) for _ in range(SAMPLE)})


def happens(condition, seconds):
    """It need not."""
    until = time.monotonic() + seconds
    while not condition() and time.monotonic() < until:
        time.sleep(0.01)
    return condition()


def settle(cluster, work, what, calls, n):
    """The node is still up, or stopped as it should; then it is back, and all is there. Some of the
    calls come after the request's answer, or not at all this time."""
    def is_down():
        return not cluster.is_up(NODE)
    happens(lambda: getattr(cluster.control, calls) >= n or is_down(), 2)
    stopped = happens(is_down, 0.5)
    cluster.control.disarm()
    if stopped:
        code = cluster.wait_exit(NODE)
        assert code in (harness.EXIT_FAIL_STOP, -signal.SIGABRT), f"{what}: {code}\n{cluster.logs()}"
        cluster.launch(NODE, **cluster.shim)
        cluster.wait_answering(NODE)
    cluster.wait_voters()
    work.check()
    assert len(cluster.state_hashes()) == 1, what
    return stopped


@pytest.mark.parametrize("kind", KINDS)
def test_nth_io__fails(cluster, kind):
    control, stops, tries = cluster.control, 0, 0
    work = prepare(cluster)
    control.disarm()
    assert KINDS[kind](work), cluster.logs()
    caisson.let_pass(0.1)
    highest = max(control.io_calls, 1)
    for code, from_then_on in ((errno.EIO, 0), (errno.EIO, 1), (errno.ENOSPC, 1)):
        for n in numbers(highest):
            work = prepare(cluster)
            control.disarm()
            control.io_errno, control.io_from_then_on, control.io_at = code, from_then_on, n
            KINDS[kind](work)
            what = f"{kind}: call {n} of {highest}, {errno.errorcode[code]}, {from_then_on}"
            stops += settle(cluster, work, what, "io_calls", n)
            tries += 1
    print(f"{kind}: {highest} calls, {tries} failures, {stops} stops, nothing lost")


def pull(work, parts):
    """Everything of an image; what is complete is right."""
    for path, data in parts.items():
        try:
            answer = work.cluster.call(NODE, path, headers={"Accept": caisson.MANIFEST}, timeout=15)
        except OSError:
            continue  # Cut before its last byte.
        assert answer.status >= 500 or (answer.status == 200 and answer.body == data), (path, answer)


def test_nth_read__fails(cluster):
    control, stops, tries = cluster.control, 0, 0
    work = prepare(cluster)
    layer = random.Random(work.name).randbytes(3_000_000)
    assert work.push_blob(2, layer)
    config, small, manifest = cluster.image(f"{work.name}-1", 3000)
    parts = {f"/v2/{work.repository}/blobs/{caisson.digest_of(data)}": data
             for data in (config, small, layer)}
    parts[f"/v2/{work.repository}/manifests/moving"] = manifest
    highest = 0
    while tries == 0 or tries <= len(numbers(highest)):
        cluster.restart(NODE, **cluster.shim)  # Nothing is in its memory.
        control.disarm()
        control.read_at = 0 if tries == 0 else list(numbers(highest))[tries - 1]
        pull(work, parts)
        highest = highest or max(control.read_calls, 1)
        stops += settle(cluster, work, f"read {control.read_at} of {highest}", "read_calls",
                        control.read_at)
        pull(work, parts)
        tries += 1
    assert stops == 0, "a read that fails is no reason to stop"
    print(f"pull: {highest} reads, {tries - 1} failures, nothing wrong")


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.allows_crash("check failed|with SIGABRT")  # Some allocations of libraries are asserted.
def test_nth_allocation__fails(cluster, kind):
    control, stops, tries = cluster.control, 0, 0
    work = prepare(cluster)
    control.disarm()
    assert KINDS[kind](work), cluster.logs()
    caisson.let_pass(0.1)
    highest = max(control.memory_calls, 1)
    for n in numbers(highest):
        work = prepare(cluster)
        control.disarm()
        control.memory_at = n
        KINDS[kind](work)
        stops += settle(cluster, work, f"{kind}: allocation {n} of {highest}", "memory_calls", n)
        tries += 1
    print(f"{kind}: {highest} allocations, {tries} failures, {stops} stops, nothing lost")
