"""Two large nodes and a witness: it votes, and has content only in place of a node that is away."""
import os
import subprocess
import threading

import pytest

import caisson

LARGE, WITNESS = (1, 2), 3


@pytest.fixture(scope="module")
def started():
    cluster = caisson.Cluster(witness=True)
    yield cluster
    cluster.close()


@pytest.fixture
def trio(started):
    started.start()
    caisson.wait_until(lambda: is_settled(started), 120, "the witness to give its copies back")
    return started


def files(cluster, node):
    """os.walk() ignores files and folders that vanish meanwhile."""
    return {"sha256:" + name for _, _, names in os.walk(cluster.data_dir(node) / "blobs" / "sha256") for name in names}


def witness_at(cluster, node):
    return next(member for member in cluster.status(node)["members"] if member.get("witness"))


def is_settled(cluster):
    status = cluster.status(1)
    return status["can_lose_a_node"]["yes"] and status["misplaced"] == status["under_replicated"] == 0 and \
        not files(cluster, WITNESS)


def run(cluster, node, *words):
    return subprocess.run([os.environ.get("CAISSON", str(caisson.BINARY)), *words, "--server", cluster.url(node),
                           "--user", "admin", "--password-file", str(cluster.dir / "admin-password")],
                          capture_output=True, text=True, timeout=120)


def push(cluster, node, repository, seed, size):
    """Returns the image's content by digest."""
    config, layer, manifest = cluster.image(f"{repository} {seed}", size)
    content = {cluster.push_blob(node, repository, data): data for data in (config, layer)}
    caisson.expect(cluster.put_manifest(node, repository, f"t{seed}", manifest), 201)
    return content


def test_content_goes_to_the_large_nodes_through_any_node(trio):
    for node in (*LARGE, WITNESS):
        for size in (1000, 3 << 20):
            content = push(trio, node, "any/app", f"{node}-{size}", size)
            for digest, data in content.items():
                assert trio.call(WITNESS, f"/v2/any/app/blobs/{digest}").body == data
            caisson.wait_until(lambda: all(set(content) <= files(trio, i) for i in LARGE), 60, "both copies")
    caisson.wait_until(lambda: is_settled(trio), 60, "an empty witness")
    shown = run(trio, 1, "status")
    assert shown.returncode == 0 and "witness: node-3 holds no content; it has room for" in shown.stdout, shown
    refused = trio.call(1, "/api/v1/cluster/leader", "POST", {"member": "node-3"})
    assert refused.status == 400 and b"is a witness" in refused.body


@pytest.mark.slow
@pytest.mark.parametrize("victim,fault", [(1, "kill"), (2, "kill"), pytest.param(1, "pause", marks=pytest.mark.long)])
def test_either_large_node_dies_under_pushes(trio, victim, fault):
    other, repository = 3 - victim, f"dies/{fault}-{victim}"
    pushed, failures, stop = [], [], threading.Event()

    def load():
        try:
            while not stop.wait(0.02):
                pushed.append(push(trio, other, repository, len(pushed), (1000, 2 << 20)[len(pushed) % 2]))
        except (AssertionError, OSError) as failure:
            failures.append(failure)

    def wait_for_more(n):
        goal = len(pushed) + n
        caisson.wait_until(lambda: failures or len(pushed) >= goal, 180, "pushes")

    thread = threading.Thread(target=load)
    thread.start()
    try:
        wait_for_more(2)
        getattr(trio, fault)(victim)
        wait_for_more(3)
    finally:
        stop.set()
        thread.join()
    try:
        assert not failures
        caisson.wait_until(lambda: set(pushed[-1]) <= files(trio, other) & files(trio, WITNESS) and
                           witness_at(trio, other)["held_blobs"] >= 2, 30, "the witness to step in")
        caisson.wait_until(lambda: not trio.status(other)["can_lose_a_node"]["yes"], 60, "the verdict")
        caisson.wait_until(lambda: witness_at(trio, other)["role"] == "follower", 120, "the witness not to lead")
    finally:
        trio.resume(victim) if fault == "pause" else trio.restart(victim)
    caisson.wait_until(lambda: is_settled(trio), 120, "the witness to give its copies back")
    for content in pushed:
        assert set(content) <= files(trio, victim) & files(trio, other)


def test_what_only_the_witness_has_survives(trio):
    """One large node is away during a push, and then the other loses its disk."""
    trio.kill(2)
    content = push(trio, 1, "only/app", 1, 2 << 20)
    trio.kill(1)
    trio.wipe(1)
    trio.restart(2)
    for digest, data in content.items():
        caisson.wait_until(lambda: trio.call(2, f"/v2/only/app/blobs/{digest}").body == data, 120, "the pull")
    trio.restart(1)
    caisson.wait_until(lambda: is_settled(trio), 120, "the copies")
    assert set(content) <= files(trio, 1) & files(trio, 2)


def test_a_full_witness_is_reported_and_stays_a_witness_when_wiped(trio):
    path = trio.dir / "node-3.yaml"
    before = path.read_text()
    trio.kill(WITNESS)
    trio.wipe(WITNESS)
    path.write_text(before + "free_space_mark: 1000TiB\n")
    try:
        trio.restart(WITNESS)
        caisson.wait_until(lambda: all("no space on node-3" in trio.status(i)["can_lose_a_node"]["why"]
                                       for i in (1, 3)), 120, "the verdict")
        assert "the disk of the witness node-3 is full" in run(trio, 1, "doctor").stdout
        push(trio, WITNESS, "full/app", 1, 1000)
        trio.kill(2)
        with pytest.raises((AssertionError, OSError), match="507"):
            trio.push_blob(1, "full/app", os.urandom(2 << 20))
    finally:
        path.write_text(before)
        trio.kill(WITNESS)
