"""A member's files are damaged while it is down: a flipped bit, a page of zeros, a cut, in every class
of file. It heals, or it comes back by itself as a new member, or it is refused with the file's name;
it never answers wrongly, nor votes with a hole in what it promised. CAISSON_DAMAGES: how many of each
class, at places that CAISSON_SEED draws (default: one)."""
import contextlib
import json
import os
import random
import subprocess

import pytest

import caisson
import harness
import workload

pytestmark = pytest.mark.long
SMALL = "snapshot_threshold: 60\nsnapshot_trailing: 16\nlog_segment_size: 9MiB\nscrub_rate: 0"
PATIENT = "\nelection_timeout_ms: 10000"  # A machine that stands still makes no election.
ROUNDS = int(os.environ.get("CAISSON_DAMAGES", "1"))
SEED = int(os.environ.get("CAISSON_SEED", "20781"))
DICE = random.Random()
PAGE = 4096
HEALED, REJOINED = "healed", "rejoined"


def newest(directory, pattern):
    return max(directory.glob(pattern), key=lambda path: (path.stat().st_mtime_ns, path.name))


def file_with(data, directory):
    """Copies that repair fetches come and go beside it."""
    for path in directory.iterdir():
        with contextlib.suppress(FileNotFoundError):
            if path.read_bytes() == data:
                return path
    raise AssertionError(f"no file of {directory} holds the {len(data)} bytes")


def change(path, at, size=1):
    with open(path, "r+b") as file:
        file.seek(at)
        was = file.read(size)
        file.seek(at)
        file.write(bytes(byte ^ (1 << DICE.randrange(8)) for byte in was))
    return f"{path.name} at {at}"


def anywhere(path):
    """A bit, a page of zeros or a cut, where there is something to lose."""
    data = path.read_bytes()
    end = len(data.rstrip(b"\0"))
    at = DICE.randrange(end)
    kind = DICE.choice(("bit", "zeros", "cut"))
    if kind == "bit":
        return change(path, at)
    with open(path, "r+b") as file:
        if kind == "cut":
            file.truncate(at)
        else:
            file.seek(at)
            file.write(bytes(min(PAGE, len(data) - at)))
    return f"{path.name}: {kind} at {at}"


def log_end(directory):
    """The last batch, in one of the two places where it lies."""
    path = newest(directory / "log", "segment-*")
    return change(path, len(path.read_bytes().rstrip(b"\0")) - 3)


def log_middle(directory):
    """A batch that others follow: only its place in the body has it."""
    path = newest(directory / "log", "segment-*")
    data = path.read_bytes()
    first = data.index(b"BTCH", data.index(b"BTCH", PAGE) + 1)  # Two copies stand before the body.
    body = data.index(b"BTCH", first + 1)
    return change(path, (body + len(data.rstrip(b"\0"))) // 2, 300)


def both_votes(directory):
    return change(directory / "log" / "vote", 16) + ", " + \
        change(directory / "log" / "vote", PAGE + 16)


# class of file: (what happens to it, whether the node stopped cleanly before, what may become of it)
CLASSES = {
    "log, its end": (log_end, False, {HEALED}),
    "log, its middle": (log_middle, False, {REJOINED}),
    "log, anywhere": (lambda d: anywhere(newest(d / "log", "segment-*")), False,
                      {HEALED, REJOINED}),
    "one copy of the vote": (lambda d: change(d / "log" / "vote", 16), False, {HEALED}),
    "the vote": (both_votes, False, {REJOINED}),
    "snapshot": (lambda d: anywhere(newest(d / "snapshots", "snapshot-*")), False,
                 {HEALED, REJOINED}),
    "catalog": (lambda d: anywhere(newest(d / "meta", "*.mdb")), True, {HEALED}),
    "catalog's marker": (lambda d: anywhere(d / "meta" / "clean"), True, {HEALED}),
    "identity": (lambda d: anywhere(d / "node.json"), False, {HEALED, REJOINED}),
    "TLS key": (lambda d: anywhere(d / "tls" / "node.key"), False, {HEALED, REJOINED}),
    "certificate": (lambda d: change(d / "tls" / "node.crt", 300), False, {HEALED, REJOINED}),
}


@pytest.fixture(autouse=True)
def _seed(request):
    """A test draws the same numbers whether it runs alone or after others."""
    print(f"CAISSON_SEED={SEED}")
    DICE.seed(f"{SEED} {request.node.name}")


@pytest.fixture(scope="module")
def cluster():
    made = harness.Nodes(3, extra=SMALL + PATIENT)
    work = workload.Workload(made)
    for _ in range(5):
        assert all(work.round(1)), made.logs()
    made.work = work
    yield made
    made.close()


def member_id(cluster, node):
    return json.loads((cluster.data_dir(node) / "node.json").read_text())["member"]


@pytest.mark.parametrize("name", CLASSES)
def test_damage__of_a_member_is_healed_or_it_joins_again(cluster, name):
    damage, is_clean, allowed = CLASSES[name]
    for number in range(ROUNDS):
        node = (list(CLASSES).index(name) + number) % 3 + 1
        other = node % 3 + 1
        assert all(cluster.work.round(node)), cluster.logs()
        before = member_id(cluster, node)
        if is_clean:
            assert cluster.stop(node) == 0
        else:
            cluster.kill(node)
        what = damage(cluster.data_dir(node))
        caisson.wait_until(lambda n=other: cluster.work.push_image(n), 30, "a write without it")
        cluster.launch(node)
        cluster.wait_answering(node)
        cluster.wait_voters()
        became = HEALED if member_id(cluster, node) == before else REJOINED
        print(f"{name}: {what}: {became}")
        assert became in allowed, f"{what}\n{cluster.logs()}"
        assert len(cluster.state_hashes()) == 1, what
        cluster.work.check()


def test_copy__of_a_running_member_changes_nothing_and_is_told(cluster):
    """The same identity on other ports, as after a virtual machine was cloned."""
    node = cluster.leader() % 3 + 1
    cluster.kill(node)
    twin = cluster.dir / "twin"
    caisson.copy_data(cluster.data_dir(node), twin)
    cluster.launch(node)
    cluster.wait_answering(node)
    cluster.wait_voters()
    base = caisson.free_base_port(1)
    config = (cluster.dir / f"node-{node}.yaml").read_text()
    config = config.replace(str(cluster.data_dir(node)), str(twin)).replace(PATIENT, "")
    for offset in (0, 100, 200):
        config = config.replace(f"listen: {cluster.address(node, offset)}",
                                f"listen: 127.0.0.1:{base + offset + 1}")
    (cluster.dir / "twin.yaml").write_text(config)
    elections = cluster.elections()
    with subprocess.Popen([cluster.binary, "serve", "--config", cluster.dir / "twin.yaml"],
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        process.node.may_exit = True
        try:
            caisson.wait_until(
                lambda: any(f"two processes are running as node-{node}:" in cluster.log(other)
                            for other in cluster.all()), 30, f"it is told\n{cluster.logs()}")
            for writer in cluster.all():
                assert cluster.work.push_image(writer), cluster.logs()
            assert process.wait(60) == harness.EXIT_FAIL_STOP
        finally:
            process.kill()
    again = subprocess.run([cluster.binary, "serve", "--config", cluster.dir / "twin.yaml"], capture_output=True,
                           text=True, timeout=30, check=False)
    assert again.returncode == 1 and "is a copy" in again.stderr and "--name NAME" in again.stderr, again
    caisson.release_base_port(base)
    assert cluster.elections() == elections, "it made elections"
    cluster.wait_voters()
    assert len(cluster.state_hashes()) == 1
    cluster.work.check()


def test_damage__of_the_configuration_is_refused_with_its_line(cluster):
    path = cluster.dir / "node-2.yaml"
    good = path.read_text()
    for bad, line in ((good.replace("listen:", "lis\x00ten:", 1), 3),
                      (good.replace("listen:", "lis\x80ten:", 1), 3),
                      (good.replace("name: node-2", "name: node-2\nnmae: x"), 2)):
        path.write_text(bad, encoding="latin-1")
        done = subprocess.run([cluster.binary, "serve", "--check", "--config", path],
                              capture_output=True, text=True, timeout=30, check=False)
        assert done.returncode != 0 and f"{path}:{line}:" in done.stderr, done
    path.write_text(good)


def test_damage__of_an_upload_never_reaches_a_reader(cluster):
    """The bytes on the disk change between the client's last piece and its PUT."""
    work = cluster.work
    for size in (1_200_000, 3_000_000):  # A smaller one is in memory.
        data = DICE.randbytes(size)
        digest = caisson.digest_of(data)
        start = work.call(1, f"/v2/{work.repository}/blobs/uploads/", "POST", b"")
        sent = work.call(1, start.headers["Location"], "PATCH", data)
        assert sent.status == 202, sent
        change(file_with(data, cluster.data_dir(1) / "uploads"), size // 2, 100)
        end = work.call(1, f"{sent.headers['Location']}?digest={digest}", "PUT", b"")
        assert end.status == 201 or end.status >= 400, end

        def whole(node, digest=digest, data=data):
            answer = work.call(node, f"/v2/{work.repository}/blobs/{digest}")
            assert answer is None or answer.status != 200 or answer.body == data, "wrong bytes"
            return answer is not None and answer.status == 200
        for node in cluster.all() if end.status == 201 else ():
            caisson.wait_until(lambda n=node: whole(n), 30, f"the blob at node {node}")


def test_a_snapshot_needs_more_than_one_thread():
    """A member that lost everything gets its catalog as a snapshot, of which one job waits for
    another. UV_THREADPOOL_SIZE=1 in a unit or an image left it waiting for ever."""
    with contextlib.closing(harness.Nodes(3, environment={"UV_THREADPOOL_SIZE": "1"}, extra=(
            "snapshot_threshold: 16\nsnapshot_trailing: 16"))) as cluster:
        cluster.push_image(1, "a/b", "one", "one")
        for number in range(60):
            caisson.expect(cluster.put_manifest(1, "a/b", f"t{number}", cluster.image("one")[2]), 201)
        cluster.kill(2)
        cluster.wipe(2)
        cluster.launch(2)
        caisson.wait_until(lambda: cluster.status(2)["node"]["applied_index"] > 60, 20,
                           f"it has caught up\n{cluster.logs()}")
        assert "snapshot from node" in cluster.log(2)
