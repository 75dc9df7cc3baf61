"""A node that runs but does not work: its disk hangs, nobody reads its log, or its link is slow. The others go on, the
node says that it is not ready, and it returns by itself."""
import concurrent.futures
import contextlib
import errno
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import urllib.parse

import pytest

import api
import buckets
import caisson
import command
import crashes
import disks
import fault_io
import harness
import network

pytestmark = pytest.mark.long
LAYER = 300_000  # Too large for the log.


@pytest.fixture
def cluster(nodes, tmp_path):
    made = nodes(3, environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    yield made
    for node in made.all():
        faults(made, node).disarm()


def faults(cluster, node):
    return fault_io.control(cluster.faults_path(node))


def others(node):
    return [node % 3 + 1, (node + 1) % 3 + 1]


def readiness(cluster, node):
    return cluster.call(node, "/readyz", timeout=10).body.decode()


def wait_for_push(cluster, node, tag):
    def push():
        with contextlib.suppress(caisson.Unavailable):
            layer = os.urandom(LAYER)
            digest = cluster.push_blob(node, "dev/app", layer)
            cluster.push_image(node, "dev/app", tag, tag)
            return digest, layer
    return caisson.wait_until(push, 30, f"a push at node {node}\n{cluster.logs()}")


def check_that_the_others_go_on(cluster, sick):
    """Returns a layer that was pushed meanwhile, with its digest."""
    caisson.wait_until(lambda: "disk hangs" in readiness(cluster, sick), 30, f"node {sick} is not ready")
    one, other = others(sick)
    for writer, reader in ((one, other), (other, one)):
        digest, layer = wait_for_push(cluster, writer, f"at-{writer}")
        assert cluster.call(reader, f"/v2/dev/app/blobs/{digest}").body == layer
        assert cluster.call(reader, f"/v2/dev/app/manifests/at-{writer}").status == 200
    caisson.wait_until(lambda: cluster.status(one)["members"][sick - 1]["role"] != "leader", 30, "another leader")
    refused = cluster.call(one, "/api/v1/cluster/leader", "POST", {"member": f"node-{sick}"})
    assert refused.status == 503, refused
    assert cluster.call(sick, "/readyz").status == 503
    return digest, layer


def check_that_it_returns(cluster, sick, digest, layer):
    cluster.wait_ready()
    assert cluster.call(sick, f"/v2/dev/app/blobs/{digest}").body == layer
    wait_for_push(cluster, sick, "again")


@pytest.mark.parametrize("is_leader, calls", [(True, "sync_us"), (True, "pread_us"), (False, "sync_us")],
                         ids=["leader's syncs", "leader's reads", "follower's syncs"])
def test_a_disk_hangs_in_an_idle_cluster(cluster, is_leader, calls):
    sick = cluster.leader() if is_leader else others(cluster.leader())[0]
    setattr(faults(cluster, sick), calls, fault_io.FOREVER)
    pushed = check_that_the_others_go_on(cluster, sick)
    faults(cluster, sick).disarm()
    check_that_it_returns(cluster, sick, *pushed)


def test_a_write_that_only_the_leader_cannot_store_moves_leadership(cluster):
    """The leader does not wait until it counts as sick, which needs the others' reports."""
    sick = cluster.leader()
    wait_for_push(cluster, sick, "before")
    faults(cluster, sick).sync_us = fault_io.FOREVER
    wait_for_push(cluster, others(sick)[0], "after")
    assert "stepping down as leader, because its write to the log hangs" in cluster.log(sick), cluster.logs()


def test_the_leaders_first_worker_hangs(nodes):
    cluster = nodes(3, binary=harness.DEBUG)
    sick = cluster.leader()
    healthy = others(sick)[0]
    cluster.arm(sick, "api.health_reporter errors")

    def has_stepped_down():
        member = cluster.status(healthy)["members"][sick - 1]
        return member["health"] == "worker_hangs" and member["role"] != "leader"
    caisson.wait_until(has_stepped_down, 30, "another leader")
    refused = cluster.call(healthy, "/api/v1/cluster/leader", "POST", {"member": f"node-{sick}"})
    assert refused.status == 503, refused
    cluster.arm(sick)
    cluster.wait_ready()
    wait_for_push(cluster, sick, "again")


def test_the_leaders_file_system_is_frozen():
    if disks.lacks():
        pytest.skip(disks.lacks())
    with disks.Disk(200) as disk, contextlib.closing(harness.Nodes(
            extra="log_segment_size: 4MiB\nfree_space_mark: 1MiB\n", places={1: disk.path})) as cluster:
        caisson.wait_until(lambda: cluster.leader() == 1 or not cluster.call(
            1, "/api/v1/cluster/leader", "POST", {"member": "node-1"}), 30, "node 1 leads")
        wait_for_push(cluster, 1, "before")
        with disk.frozen():
            wait_for_push(cluster, 2, "at-once")
            pushed = check_that_the_others_go_on(cluster, 1)
            said = command.run(cluster, "doctor", "--config", cluster.dir / "node-1.yaml", code=1)
            assert f"the disk of {cluster.data_dir(1)} hangs" in said, said
        check_that_it_returns(cluster, 1, *pushed)


def refuses_connections(cluster, node):
    address = urllib.parse.urlsplit(cluster.url(node))
    with socket.socket() as client:
        return client.connect_ex((address.hostname, address.port)) == errno.ECONNREFUSED


def threads_that_take(pid, number):
    masks = {int(task.name): int(re.search(r"SigBlk:\s*(\w+)", (task / "status").read_text())[1], 16)
             for task in pathlib.Path(f"/proc/{pid}/task").iterdir()}
    return [thread for thread, mask in masks.items() if not mask >> (number - 1) & 1]


def begin_upload(cluster, node):
    """Returns a connection on which the node expects a layer of 1 GB."""
    address = urllib.parse.urlsplit(cluster.url(node))
    login = api.basic(cluster.admin)["Authorization"]
    client = socket.create_connection((address.hostname, address.port))
    client.sendall(f"POST /v2/app/blobs/uploads/?digest=sha256:{'0' * 64} HTTP/1.1\r\nHost: {address.netloc}\r\n"
                   f"Authorization: {login}\r\nContent-Length: {10**9}\r\n\r\n".encode() + bytes(LAYER))
    client.setblocking(False)
    return client


def is_reset(client):
    """Sends as much as the connection takes."""
    try:
        while True:
            client.send(bytes(LAYER))
    except BlockingIOError:
        return False
    except ConnectionError:
        return True


def test_a_node_with_a_frozen_file_system_answers_and_can_be_stopped():
    """Its control thread waits in a commit, and the kernel cannot end that thread before the thaw."""
    if disks.lacks():
        pytest.skip(disks.lacks())
    with disks.Disk(200) as disk, contextlib.closing(harness.Nodes(
            extra="log_segment_size: 4MiB\nfree_space_mark: 1MiB\n", places={1: disk.path})) as cluster:
        digest, layer = wait_for_push(cluster, 1, "before")
        cluster.expect_exit(1)
        with begin_upload(cluster, 1) as uploading, disk.frozen():
            wait_for_push(cluster, 2, "meanwhile")
            assert not is_reset(uploading)
            caisson.wait_until(lambda: "disk hangs" in readiness(cluster, 1), 30, "node 1 is not ready")
            taking = threads_that_take(cluster.processes[1].pid, signal.SIGTERM)
            assert len(taking) == 1 and cluster.processes[1].pid not in taking, "a thread that hangs may get the signal"
            cluster.processes[1].terminate()
            caisson.wait_until(lambda: refuses_connections(cluster, 1), 30, "its port is closed")
            caisson.wait_until(lambda: "cannot stop cleanly" in cluster.log(1), 30, "it gives up")
            caisson.wait_until(lambda: is_reset(uploading), 5, "a client that is still sending is told")
        assert cluster.wait_exit(1) == harness.EXIT_FAIL_STOP
        cluster.launch(1)
        check_that_it_returns(cluster, 1, digest, layer)


def test_a_node_that_cannot_store_content_is_not_ready(cluster):
    sick = others(cluster.leader())[0]
    uploads = cluster.data_dir(sick) / "uploads"
    uploads.rename(uploads.with_name("moved"))
    caisson.wait_until(lambda: "disk fails" in readiness(cluster, sick), 30, "it is not ready")
    assert f"{uploads}: No such file or directory" in cluster.log(sick)
    uploads.with_name("moved").rename(uploads)
    cluster.wait_ready()


def test_a_change_at_a_node_that_cannot_apply_it_is_not_called_refused(cluster):
    sick, other = others(cluster.leader())
    assert cluster.call(sick, "/api/v1/robots").status == 200
    faults(cluster, sick).sync_us = fault_io.FOREVER
    # Not by the command line: it reads first, which fails if any other entry has reached the node by then.
    answer = cluster.call(sick, "/api/v1/robots/ci", "PUT", {"person": "admin"}, timeout=60)
    assert answer.status == 503 and b"the change was made" in answer.body, answer
    assert cluster.call(other, "/api/v1/robots/ci").status == 200


def test_an_upload_through_a_healthy_node_does_not_wait_for_a_hung_one(cluster):
    sick, other = others(cluster.leader())
    location = cluster.call(sick, "/v2/dev/app/blobs/uploads/", "POST", b"").headers["Location"]
    faults(cluster, sick).sync_us = faults(cluster, sick).pread_us = fault_io.FOREVER
    layer = os.urandom(LAYER)
    answer = cluster.call(other, f"{location}?digest={caisson.digest_of(layer)}", "PUT", layer, timeout=25)
    assert answer.status == 201, answer


def test_the_others_write_to_the_bucket_for_a_node_whose_disk_hangs(nodes, tmp_path):
    with buckets.Garage() as server, buckets.Bucket(server) as bucket:
        cluster = nodes(3, extra=bucket.node_keys, environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
        command.run(cluster, "bucket", "create", *bucket.arguments)
        digests = [cluster.push_blob(1, "dev/app", os.urandom(LAYER)) for _ in range(20)]
        cluster.wait_copies()
        sick, other = others(cluster.leader())
        faults(cluster, sick).pread_us = fault_io.FOREVER
        try:
            # The node does not know yet that its disk hangs, so it claims its share of the objects.
            command.run(cluster, "replication", "update", "--store", "both", "--yes", node=other)
            caisson.wait_until(lambda: "disk hangs" in readiness(cluster, sick), 30, "it is not ready")
            caisson.wait_until(lambda: all(map(bucket.objects, digests)), 15, "every layer has an object")
        finally:
            faults(cluster, sick).disarm()


def test_a_lone_node_with_a_hung_disk_is_not_ready(nodes, tmp_path):
    cluster = nodes(1, environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    faults(cluster, 1).sync_us = fault_io.FOREVER
    try:
        caisson.wait_until(lambda: "disk hangs" in readiness(cluster, 1), 30, "it is not ready")
        assert readiness(cluster, 1).startswith("node-1: ")
    finally:
        faults(cluster, 1).disarm()
    cluster.wait_ready()


def test_an_idle_follower_notices_that_its_disk_fails(cluster):
    sick = others(cluster.leader())[0]

    def is_idle():
        before = cluster.status(sick)["node"]["last_index"]
        caisson.let_pass(2)
        return cluster.status(sick)["node"]["last_index"] == before

    caisson.wait_until(is_idle, 30, "the log is idle")
    cluster.expect_exit(sick)  # It stops itself if it has to store an entry.
    control = faults(cluster, sick)
    control.io_errno, control.io_from_then_on, control.io_at = errno.EIO, True, 1
    caisson.wait_until(lambda: not cluster.is_up(sick) or "disk fails" in readiness(cluster, sick), 30,
                       "it is not ready")


def test_if_all_disks_are_slow_the_cluster_keeps_its_leader_and_serves(nodes, tmp_path):
    cluster = nodes(3, extra="election_timeout_ms: 1000",
                    environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    cluster.push_image(1, "dev/app", "before", "before")
    cluster.wait_copies()
    term = cluster.status()["term"]
    for node in cluster.all():
        faults(cluster, node).sync_us = fault_io.FOREVER

    def serve_and_know():
        for node in cluster.all():
            assert readiness(cluster, node) == "ready\n", cluster.logs()
            assert cluster.call(node, "/v2/dev/app/manifests/before").status == 200
        return all("this node's disk is slow: a write or a read" in cluster.log(node) for node in cluster.all())

    try:
        caisson.wait_until(serve_and_know, 30, "all notice")
        caisson.let_pass(2)
        assert serve_and_know() and cluster.status()["term"] == term, cluster.logs()
    finally:
        for node in cluster.all():
            faults(cluster, node).disarm()


def test_leadership_reaches_a_node_that_is_slow_to_vote_while_clients_write(cluster):
    leader = cluster.leader()
    slow, other = others(leader)
    cluster.push_image(other, "dev/app", "before", "before")
    cluster.wait_copies()
    faults(cluster, slow).sync_us = 700_000
    with concurrent.futures.ThreadPoolExecutor() as pool:
        moving = pool.submit(command.run, cluster, "cluster", "transfer-leader", f"node-{slow}")
        caisson.wait_until(lambda: "transferring leadership to" in cluster.log(leader), 30, "the transfer begins")
        wait_for_push(cluster, other, "meanwhile")
        assert f"node-{slow} leads now" in moving.result()
    assert "nothing was received" not in cluster.log(leader), "the vote kept the node from answering"


def test_a_node_goes_on_when_nobody_reads_its_log(nodes):
    cluster = nodes(3)
    deaf, gone = others(cluster.leader())
    assert cluster.stop(deaf) == 0
    unread, pipe = os.pipe()
    try:
        cluster.processes[deaf] = crashes.Process(
            [str(cluster.binary), "serve", "--config", str(cluster.dir / f"node-{deaf}.yaml")],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=pipe, start_new_session=True)
        cluster.wait_ready()
        with open(f"/proc/self/fd/{pipe}", "wb", 0, opener=lambda path, _: os.open(
                path, os.O_WRONLY | os.O_NONBLOCK)) as filler:
            while filler.write(b"\n"):
                pass
        cluster.kill(gone)  # The others log that.
        wait_for_push(cluster, deaf, "unlogged")
        assert cluster.stop(deaf) == 0
    finally:
        os.close(unread)
        os.close(pipe)


def test_a_node_behind_a_slow_link_catches_up():
    if network.lacks() or not shutil.which("tc"):
        pytest.skip(network.lacks() or "tc is not installed")
    with contextlib.closing(network.Network(3)) as net, contextlib.closing(harness.Nodes(network=net)) as cluster:
        far, other = others(cluster.leader())
        assert cluster.stop(far) == 0
        for _ in range(25):  # More than one frame of the log.
            cluster.push_blob(other, "dev/app", os.urandom(60_000))
        goal = cluster.status(other)["node"]["applied_index"]
        net.link(far, "2mbit")
        cluster.launch(far)
        caisson.wait_until(lambda: cluster.status(far)["node"]["applied_index"] >= goal, 60, "it has caught up")
        assert "nothing was received" not in cluster.log(cluster.leader()), "a busy link was closed as silent"


def test_the_only_node_with_acknowledged_changes_says_so(nodes, tmp_path):
    """No election is lost. Otherwise both histories would use one term, and only their hashes would differ."""
    cluster = nodes(3, extra="election_timeout_ms: 3000", environment={"LD_PRELOAD": str(fault_io.built_in(tmp_path))})
    keeper = cluster.leader()
    restored, away = others(keeper)
    assert cluster.stop(restored) == 0
    shutil.copytree(cluster.data_dir(restored), tmp_path / "image")
    cluster.launch(restored)
    cluster.wait_ready()
    assert cluster.stop(away) == 0
    wait_for_push(cluster, keeper, "acknowledged")
    cluster.kill(restored)
    last = cluster.status(keeper)["node"]["applied_index"]
    assert cluster.stop(keeper) == 0
    cluster.wipe(restored)
    shutil.copytree(tmp_path / "image", cluster.data_dir(restored), dirs_exist_ok=True)
    cluster.launch(restored)
    cluster.launch(away)
    cluster.wait_ready([restored, away])
    # The others overwrite all of the keeper's last entries, and a slow disk lets their hashes arrive first.
    while cluster.status(away)["node"]["applied_index"] < last:
        cluster.push_blob(away, "dev/app", os.urandom(100))
    faults(cluster, keeper).sync_us = 500_000
    cluster.launch(keeper)
    assert cluster.wait_exit(keeper) == harness.EXIT_FAIL_STOP
    faults(cluster, keeper).disarm()
    assert "Do not empty this node's data directory" in cluster.log(keeper), cluster.logs()
    cluster.kill(restored)
    cluster.kill(away)
    cluster.launch(keeper)  # As a service manager would. A snapshot of the others must never reach it.
    assert cluster.wait_exit(keeper) == 1
    harness.command(cluster.binary, "cluster", "recover", "--data-dir", cluster.data_dir(keeper), "--yes")
    cluster.launch(keeper)
    cluster.wait_ready([keeper])
    assert cluster.call(keeper, "/v2/dev/app/manifests/acknowledged").status == 200
