"""A log entry that takes longer to apply than the election timeout."""
import contextlib
import os
import signal
import threading
import time

import caisson

TAGS = 15_000
LONGEST_TIMEOUT = 1.2  # A follower waits for up to twice the election timeout.


@contextlib.contextmanager
def slowed_down(pid, pause):
    """Lets the process run for only about a millisecond between two pauses, as on an overloaded machine. This ends
    with the block, or as soon as it has lasted long enough for an election."""
    is_over, until = threading.Event(), time.monotonic() + 2 * LONGEST_TIMEOUT

    def throttle():
        while not is_over.wait(0.001) and time.monotonic() < until:
            os.kill(pid, signal.SIGSTOP)
            is_over.wait(pause)
            os.kill(pid, signal.SIGCONT)

    thread = threading.Thread(target=throttle)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def rename_slowly(cluster, leader, name):
    """Returns the new name. A fast machine needs further renames with longer pauses."""
    for pause in (0.04, 0.07, 0.1):
        with slowed_down(cluster.pid(leader), pause):
            began = time.monotonic()
            answer = cluster.call(leader, "/api/v1/renames", "POST", {"from": name, "to": name + "x"})
            took = time.monotonic() - began
        caisson.expect(answer, 200)
        name += "x"
        if took > 1.5 * LONGEST_TIMEOUT:
            return name
    raise AssertionError(f"the rename took only {took:.1f} s, which tests nothing")


def test_a_slow_rename_causes_no_election(fresh_cluster):
    cluster = fresh_cluster()
    digest, manifest = cluster.push_image(1, "big/web", "first", "big"), cluster.image("big")[2]
    for first in range(0, TAGS, 100):
        tags = "&".join(f"tag=t{i}" for i in range(first, first + 100))
        caisson.expect(cluster.put_manifest(1, "big/web", f"{digest}?{tags}", manifest), 201)
    cluster.wait_same_state()
    leader = cluster.leader()
    term = cluster.status(leader)["term"]
    name = rename_slowly(cluster, leader, "big/web")
    for node in (1, 2, 3):
        caisson.expect(cluster.call(node, f"/v2/{name}/manifests/t{TAGS - 1}"), 200)
        assert cluster.status(node)["term"] == term, cluster.logs()
