"""Disks that are full, in bytes and in files: I-17 of the design's promises. Each node has an ext4 of
its own on a loop device."""
import base64
import concurrent.futures
import contextlib
import hashlib
import http.client
import itertools
import json
import os
import pathlib
import random
import select
import socket

import pytest

import advice
import caisson
import command
import disks as disks_module
import harness
from upstream import Upstream

MIB = 1 << 20
MARK = 40 * MIB
PASSING_MAX = 256  # Of node/download/room.c.
SMALL = (f"free_space_mark: {MARK}\nlog_segment_size: 4MiB\nsnapshot_threshold: 60\n"
         "snapshot_trailing: 16\nscrub_rate: 0\ncollect_interval_ms: 1000\n")

pytestmark = [pytest.mark.long, pytest.mark.skipif(bool(disks_module.lacks()), reason=disks_module.lacks() or "-")]


@pytest.fixture
def on_disks():
    """on_disks(n): a cluster, and each node's disk by its number."""
    clusters, made = [], []

    def make(n=3, extra=SMALL):
        disks = {}
        for node in range(1, n + 1):
            disks[node] = disks_module.Disk(160)
            made.append(disks[node])
        clusters.append(harness.Nodes(n, places={i: disk.path for i, disk in disks.items()},
                                      extra=extra))
        return clusters[-1], disks
    yield make
    for cluster in clusters:
        cluster.close()
    for disk in made:
        disk.close()


def start_upload(cluster, node, repository="room/a"):
    return cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"")


def owner(answer):
    """The member id in an upload's path."""
    return answer.headers["Location"].rsplit("/", 1)[1].split("-")[0]


def free_bytes(disk):
    state = os.statvfs(disk.path)
    return state.f_bavail * state.f_frsize


def member_id(cluster, node):
    return next(member["id"] for member in cluster.status()["members"]
                if member["name"] == f"node-{node}")


def uploads_begin_at(cluster, node, wanted, seconds=20):
    """Where uploads that reach the node begin: with it (wanted), or with another one."""
    def check():
        answer = start_upload(cluster, node)
        if answer.status != 202:
            return False
        assert cluster.call(node, answer.headers["Location"], "DELETE").status == 204
        return (owner(answer) == member_id(cluster, node)) == wanted
    caisson.wait_until(check, seconds, f"uploads at node {node}: {wanted}\n{cluster.logs()}")


@pytest.mark.parametrize("nodes, left, kind", [(3, MARK - 5 * MIB, "deleted"), (3, 0, "deleted"), (1, 0, "deleted"),
                                               (3, 0, "untagged")])
def test_full__the_messages_lead_to_free_space(on_disks, nodes, left, kind):
    cluster, disks = on_disks(nodes)
    cluster.push_image(1, "room/a", "stays", "stays")
    config, layer, manifest = cluster.image("large", MARK + 10 * MIB)
    for part in (config, layer):
        cluster.push_blob(1, "room/large", part)
    caisson.expect(cluster.put_manifest(1, "room/large", "1", manifest), 201)
    cluster.wait_copies()
    for disk in disks.values():
        disk.fill(left)
    refusal = start_upload(cluster, 1)
    caisson.expect(refusal, 507)
    deletion = ("repository", "delete", "room/large") if kind == "deleted" else ("tag", "delete", "room/large:1")
    command.run(cluster, *deletion, "--yes", node=1)
    said = advice.follow(cluster, refusal.error()[1], "gc")
    assert f"50.0 MiB of {kind} images" in said, said
    caisson.wait_until(lambda: "no_room" in str(cluster.status(1)["problems"]), 20, "the full disk is reported")
    for report in ("status", "doctor"):
        assert f"50.0 MiB of {kind} images" in command.run(cluster, report, node=1, code=1)
    assert "Freed 50.0 MiB" in advice.follow(cluster, said, "gc")
    for node in cluster.all():
        uploads_begin_at(cluster, node, True)
    cluster.push_image(1, "room/a", "after", "after")
    caisson.expect(cluster.call(1, "/v2/room/a/manifests/stays"), 200)


def test_full__uploads_and_leadership_go_to_a_node_with_room(on_disks):
    cluster, disks = on_disks()
    cluster.push_image(1, "room/a", "before", "before")
    full = cluster.leader()
    # Damaged copies are kept to be looked at, while there is room.
    layer = hashlib.sha256(cluster.image("before")[1]).digest()
    damaged = cluster.data_dir(full) / "quarantine" / f"{layer.hex()}.0"
    damaged.write_bytes(b"damaged")
    disks[full].fill(MARK // 2)
    caisson.wait_until(lambda: not damaged.exists(), 30, f"they go\n{cluster.logs()}")
    caisson.wait_until(lambda: cluster.leader() != full, 20, f"another leads\n{cluster.logs()}")
    uploads_begin_at(cluster, full, False)
    # With another node less, a push would find no room for its second copy.
    caisson.wait_until(
        lambda: f"no space on node-{full}" in cluster.status(full)["can_lose_a_node"]["why"], 10,
        "no node may be lost")
    assert not cluster.status(full)["can_lose_a_node"]["yes"]
    # Through the full node a push works as ever, and it serves what it cannot keep.
    digest = cluster.push_image(full, "room/a", "through", "through")
    layer = random.Random("large").randbytes(3 * MIB)
    assert cluster.push_blob(full, "room/a", layer) == caisson.digest_of(layer)
    for node in cluster.all():
        assert cluster.call(node, f"/v2/room/a/blobs/{caisson.digest_of(layer)}").body == layer
        assert caisson.digest_of(cluster.call(node, "/v2/room/a/manifests/through").body) == digest
    assert cluster.call(full, "/v2/room/a/manifests/before", "DELETE").status == 202
    disks[full].free()
    uploads_begin_at(cluster, full, True)
    caisson.wait_until(lambda: "room for uploads again" in cluster.log(full), 10, "it is told")
    # No files left is full too.
    disks[full].fill_inodes()
    uploads_begin_at(cluster, full, False)
    cluster.push_image(full, "room/a", "files", "files")
    caisson.wait_until(lambda: "inodes are free on its disk" in cluster.log(full), 10, f"it is told\n{cluster.logs()}")
    # Nor does a node count as one with room that has bytes and no files: before the upload begins.
    second, last = (node for node in cluster.all() if node != full)
    disks[second].fill_inodes()
    caisson.wait_until(lambda: start_upload(cluster, last).status == 507, 20, "too few disks")
    disks[second].free()
    disks[full].free()
    uploads_begin_at(cluster, full, True)
    assert cluster.is_up(full)


def test_full__everywhere_is_an_error_that_says_so_and_passes(on_disks):
    cluster, disks = on_disks()
    digest = cluster.push_image(1, "room/a", "one", "one")
    cluster.push_image(1, "room/a", "two", "two")
    for disk in disks.values():
        disk.fill(MARK // 4)
    caisson.wait_until(lambda: all(start_upload(cluster, node).status == 507
                                   for node in cluster.all()), 20, "no uploads anywhere")

    def tells_its_room(node):
        answer = start_upload(cluster, node)
        code, message = answer.error()
        assert answer.status == 507 and code == "UNAVAILABLE", answer
        if message.startswith("the disks of 2 of the 3 nodes are full"):
            return False  # This one does not know yet that it is the third.
        # Of this node, or of the last one that was known to have room.
        assert "is not accepting uploads" in message and f" {MARK} must remain free" in message
        # Not a byte under the mark, give or take what the log wrote meanwhile.
        return any(abs(int(word) - free_bytes(disks[node])) < MIB
                   for word in message.split() if word.isdigit())
    for node in cluster.all():
        caisson.wait_until(lambda n=node: tells_its_room(n), 10, f"the room of node {node}")
        refused = cluster.put_manifest(node, "room/a", "three", cluster.image("one")[2] + b" ")
        assert refused.status == 507, refused
        assert caisson.digest_of(cluster.call(node, "/v2/room/a/manifests/one").body) == digest
    assert cluster.call(1, "/v2/room/a/manifests/two", "DELETE").status == 202
    # Otherwise, a report of a full disk could still be on its way after a node has accepted uploads again.
    caisson.wait_until(lambda: all(member["free_bytes"] < MARK for node in cluster.all()
                                   for member in cluster.status(node)["members"]), 20, "all know of all full disks")
    for disk in disks.values():
        disk.free()
    for node in cluster.all():
        uploads_begin_at(cluster, node, True)
    cluster.push_image(2, "room/a", "after", "after")


def test_full__an_import_says_so_and_goes_on_when_there_is_room(on_disks):
    cluster, disks = on_disks(1)
    with Upstream() as hub:
        wanted = {name: hub.push(name, "1", [os.urandom(MIB)]) for name in ("a", "b", "c")}
        disks[1].fill(MARK // 4)
        caisson.wait_until(lambda: start_upload(cluster, 1).status == 507, 20, "no uploads")
        said = command.run(cluster, "image", "import", hub.url, "--into", "moved", code=1, node=1)
        assert "is not accepting uploads" in said, said
        assert cluster.call(1, "/v2/_catalog").json()["repositories"] == []
        disks[1].free()
        uploads_begin_at(cluster, 1, True)
        command.run(cluster, "image", "import", hub.url, "--into", "moved", node=1)
        for name, digest in wanted.items():
            assert cluster.call(1, f"/v2/moved/{name}/manifests/1").headers["Docker-Content-Digest"] == digest


def test_full__a_cache_costs_no_push_its_place(on_disks):
    """More is pulled from another registry than the disks can keep, while people push."""
    cluster, disks = on_disks(extra=SMALL + "remote_networks: [127.0.0.1]\n")
    # The cache leaves a quarter of the mark, which must hold the pushes between two evictions.
    layers, images = [random.Random(i).randbytes(12 * MIB) for i in range(24)], []
    with Upstream() as hub:
        assert cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url}).status == 200
        for i, layer in enumerate(layers):
            images.append(hub.push("library/app", f"v{i}", [layer]))
            node = i % 3 + 1
            assert cluster.call(node, f"/v2/hub/library/app/manifests/v{i}").status == 200
            pulled = cluster.call(node, f"/v2/hub/library/app/blobs/{caisson.digest_of(layer)}")
            assert pulled.status == 200 and pulled.body == layer, (i, pulled.status)
            cluster.push_image(i % 3 + 1, "room/a", f"t{i}", f"pushed {i}")
            cluster.push_blob(i % 3 + 1, "room/a", random.Random(-i).randbytes(MIB // 4))
        caisson.wait_until(lambda: any("pulled images of remotes" in cluster.log(node) for node in cluster.all()), 10,
                           "an eviction")
        path = "/v2/hub/library/app/blobs/"

        def is_kept():
            hub.forget()
            assert cluster.call(2, path + caisson.digest_of(layers[-1])).body == layers[-1]
            return hub.count("blob") == 0
        caisson.wait_until(is_kept, 30, "there is room for the last one")
        assert cluster.call(1, f"/api/v1/digests/{images[0]}").status == 404  # The oldest went first, ...
        for node in cluster.all():  # ... and comes again, from its registry or a node that just passed it on.
            assert cluster.call(node, "/v2/hub/library/app/manifests/v0").status == 200
            assert cluster.call(node, path + caisson.digest_of(layers[0])).body == layers[0]
    assert all(free_bytes(disk) > MARK // 2 for disk in disks.values())


@pytest.fixture
def pull_without_room(on_disks):
    """A node that caches a registry; that registry; a layer of it for which the node has no room; and a function that
    requests the layer from the node and returns the connection."""
    cluster, disks = on_disks(1, SMALL + "remote_networks: [127.0.0.1]\n")
    layer = random.Random("passes").randbytes(24 * MIB)
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    with Upstream() as hub, contextlib.ExitStack() as connections:
        assert cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url}).status == 200
        hub.push("app", "1", [layer])
        assert cluster.call(1, "/v2/hub/app/manifests/1").status == 200
        disks[1].fill(MARK * 7 // 4)  # Enough that the manifest is not evicted.
        path = f"/v2/hub/app/blobs/{caisson.digest_of(layer)}"

        def pull():
            connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + 1, timeout=60)
            connections.callback(connection.close)
            connection.request("GET", path, headers={"Authorization": f"Basic {login}"})
            return connection
        yield cluster, hub, layer, pull


def memory_in_files(pid):
    total = 0
    for path in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512 if os.readlink(path).startswith("/memfd:") else 0
    return total


def test_full__slow_clients_of_a_cache_cost_no_push_its_place(pull_without_room):
    cluster, _, layer, pull = pull_without_room
    answers = [pull().getresponse() for _ in range(3)]
    for answer in answers:
        assert answer.read(8 * MIB) == layer[:8 * MIB]
    cluster.push_blob(1, "room/a", random.Random("pushed").randbytes(4 * MIB))
    # Two descriptors of each file are open.
    assert 0 < memory_in_files(cluster.pid(1)) <= len(answers) * 2 * 2 * MIB
    for answer in answers:
        assert answer.read() == layer[8 * MIB:]


def test_full__only_so_many_layers_pass_through(pull_without_room):
    """The next client waits for its turn."""
    cluster, hub, layer, pull = pull_without_room

    def has_most_downloads():
        return f"\ncaisson_remote_fetches {PASSING_MAX}\n" in cluster.call(1, "/metrics").body.decode()
    hub.mood.fail = {"blob": "wait"}
    connections = [pull() for _ in range(PASSING_MAX)]
    caisson.wait_until(has_most_downloads, 10, "all have their download")
    last = pull()
    assert select.select([last.sock], [], [], 1)[0] == [] and has_most_downloads()
    for connection in connections:
        connection.close()
    hub.mood.fail = None
    assert last.getresponse().read() == layer


def large_manifest(cluster, seed, number):
    """120 KB that go through the log and stay in the catalog."""
    config, _, _ = cluster.image(seed)
    return json.dumps({
        "schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": [],
        "config": {"mediaType": caisson.CONFIG, "digest": caisson.digest_of(config),
                   "size": len(config)},
        "annotations": {f"n{i}": f"{number:06d}" * 1000 for i in range(20)}}).encode()


def test_full__to_the_last_byte_a_member_waits_and_catches_up(on_disks):
    cluster, disks = on_disks()
    digest = cluster.push_image(1, "room/a", "one", "one")
    leader = cluster.leader()
    full = leader % 3 + 1
    disks[full].fill()

    def put(number):
        answer = cluster.put_manifest(leader, "room/a", f"t{number}",
                                      large_manifest(cluster, "one", number))
        assert answer.status == 201, answer
        return int(answer.headers["X-Raft-Index"])
    # More than its log and its catalog have kept for such days.
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        index = max(pool.map(put, range(140)))
    assert cluster.is_up(full), cluster.logs()
    assert cluster.status(full)["node"]["applied_index"] < index, "it took all of it: not full"
    caisson.wait_until(lambda: cluster.leader() != full, 20, "who has room leads")
    assert cluster.call(full, f"/v2/room/a/manifests/{digest}").status == 200
    # Without the third one no write is done; the two are a majority, and its reads go on.
    leader = cluster.leader()
    third = next(node for node in cluster.all() if node not in (leader, full))
    cluster.kill(third)
    refused = cluster.put_manifest(leader, "room/a", "late", large_manifest(cluster, "one", 0))
    assert refused.status == 503, refused
    assert cluster.leader() == leader, cluster.logs()
    assert cluster.call(leader, "/v2/room/a/manifests/one").status == 200
    cluster.launch(third)
    cluster.wait_answering(third)
    disks[full].free()
    caisson.wait_until(lambda: cluster.status(full)["node"]["applied_index"] >= index, 30,
                       f"node {full} catches up\n{cluster.logs()}")
    assert len(cluster.state_hashes()) == 1
    assert cluster.is_up(full) and "stopping" not in cluster.log(full)


def test_full__a_push_that_began_can_end(on_disks):
    """Its layers are there when all disks come below the mark: half of that is for its manifest."""
    cluster, disks = on_disks()
    config, layer, manifest = cluster.image("ends")
    for blob in (config, layer):
        cluster.push_blob(1, "room/a", blob)
    for disk in disks.values():
        disk.fill(MARK * 3 // 4)
    caisson.wait_until(lambda: all(start_upload(cluster, node).status == 507
                                   for node in cluster.all()), 20, "no uploads anywhere")
    caisson.expect(cluster.put_manifest(1, "room/a", "ends", manifest), 201)


def test_full__leadership_stays_where_it_is_when_all_disks_are_full(on_disks):
    cluster, disks = on_disks()
    cluster.push_image(1, "room/a", "one", "one")
    large = large_manifest(cluster, "one", 0)
    caisson.expect(cluster.put_manifest(1, "room/a", "large", large), 201)
    for disk in disks.values():
        disk.fill()
    # What the log has kept is used up by tags of a manifest that is there.
    tags = itertools.count()
    caisson.wait_until(lambda: cluster.put_manifest(
        cluster.leader(), "room/a", f"t{next(tags)}", large).status != 201, 60, "no more entries")
    assert "no space for the log" in cluster.logs(1000)
    caisson.let_pass(2)
    before = cluster.status()["term"]
    caisson.let_pass(5)
    assert cluster.status()["term"] <= before + 1, cluster.logs()
    assert cluster.call(cluster.leader(), "/v2/room/a/manifests/one").status == 200


def test_full__a_refill_leaves_the_mark_free(on_disks):
    """Each of the missing blobs would fit alone."""
    cluster, disks = on_disks()
    cluster.kill(3)
    digests = [cluster.push_blob(1, "room/a", random.Random(i).randbytes(12 * MIB))
               for i in range(4)]
    disks[3].fill(MARK + 18 * MIB)
    cluster.launch(3)
    least = free_bytes(disks[3])

    def waits():
        nonlocal least
        least = min(least, free_bytes(disks[3]))
        return "repair is paused on this node" in cluster.log(3)
    caisson.wait_until(waits, 60, f"the rest waits\n{cluster.logs()}")
    for _ in range(20):
        waits()
        caisson.let_pass(0.1)
    assert least > MARK - 4 * MIB, f"{least / MIB:.0f} MiB were left"
    disks[3].free()
    caisson.wait_until(lambda: all(
        len(cluster.call(1, f"/api/v1/blobs/{digest}").json()["holders"]) == 3
        for digest in digests), 60, f"and comes later\n{cluster.logs()}")


def test_full__an_upload_ends_before_the_disk_is_full(on_disks):
    """One that says that it has a terabyte to send, and is allowed to."""
    cluster, disks = on_disks(1, SMALL + "upload_bytes_per_user: 1TiB\n")
    room = free_bytes(disks[1]) - MARK
    start = start_upload(cluster, 1)
    assert start.status == 202, start
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    piece, sent, answer = random.Random(1).randbytes(MIB), 0, b""
    with socket.create_connection(("127.0.0.1", cluster.base_port + 1), timeout=30) as sock:
        sock.sendall(f"PATCH {start.headers['Location']} HTTP/1.1\r\nHost: a\r\nContent-Length: {1 << 40}\r\n"
                     f"Authorization: Basic {login}\r\n\r\n".encode())
        with contextlib.suppress(OSError):
            while sent < 4 * room and not select.select([sock], [], [], 0)[0]:
                sock.sendall(piece)
                sent += len(piece)
            answer = sock.recv(4096)
    assert room // 2 < sent < 4 * room, f"{sent} bytes were taken, and there was room for {room}"
    assert answer == b"" or (b" 507 " in answer and b"free up space" in answer), answer
    assert free_bytes(disks[1]) > MARK // 2
    cluster.wait_answering(1)


def test_full__one_user_leaves_room_for_others(on_disks):
    """Without any setting: unfinished uploads of one user take three quarters of the room."""
    cluster, disks = on_disks(1)
    room = free_bytes(disks[1]) - MARK
    places = []
    piece = random.Random("fill").randbytes(8 * MIB)
    for _ in range(4):
        places.append(start_upload(cluster, 1).headers["Location"])
    sent, answer = 0, None
    while sent < 2 * room:
        answer = cluster.call(1, places[sent // len(piece) % 4], "PATCH", piece)
        if answer.status != 202:
            break
        sent += len(piece)
    assert answer.status == 507 and "caisson gc run" in answer.error()[1], answer
    assert room // 2 < sent < room * 4 // 5, (sent, room)
    made = cluster.call(1, "/api/v1/users/bob", "PUT",
                        {"password": "a long password", "bindings": [
                            {"repositories": "**", "actions": ["pull", "push"]}]})
    assert made.status in (200, 201), made
    cluster.push_blob(1, "room/b", piece[:5 * MIB], auth=("bob", "a long password"))


def test_full__btrfs_overwrites_what_the_node_has_taken():
    """It writes each change to new blocks, unless it is told not to: a node that trusts in what it
    allocated would die of SIGBUS, or of a log that cannot be written."""
    try:
        disk = disks_module.Disk(300, is_btrfs=True)
    except (AssertionError, OSError) as error:
        pytest.skip(f"no btrfs here: {error}")
    with disk, contextlib.closing(harness.Nodes(1, places={1: disk.path}, extra=SMALL)) as cluster:
        cluster.push_image(1, "room/a", "one", "one")
        manifest = cluster.image("one")[2]
        disk.fill()

        def fill_the_rest():
            with contextlib.suppress(OSError), open(disk.path / "rest", "ab", 0) as file:
                while file.write(bytes(4096)):
                    pass
            harness.command("sync", "-f", disk.path, check=False)  # Finds room for some more.
            return free_bytes(disk) == 0

        caisson.wait_until(lambda: fill_the_rest() and fill_the_rest(), 20, "a full disk")
        for number in range(30):
            answer = cluster.put_manifest(1, "room/a", f"t{number}", manifest)
            assert answer.status == 201, (number, answer)
            if number % 10 == 0:
                harness.command("sync", "-f", disk.path, check=False)
        assert cluster.call(1, "/v2/room/a/manifests/t29").status == 200


def test_full__nodes_that_have_no_room_for_a_copy_are_reported_as_full(on_disks):
    """They are above the mark, so the upload begins, and they refuse it half way."""
    cluster, disks = on_disks()
    for node in (2, 3):
        disks[node].fill(MARK + 10 * MIB)
    layer = random.Random("no copy").randbytes(30 * MIB)
    for way in ("PUT", "PATCH"):
        location = start_upload(cluster, 1).headers["Location"]
        if way == "PATCH":
            location = cluster.call(1, location, "PATCH", layer[::-1]).headers["Location"]
        answer = cluster.call(1, f"{location}?digest={caisson.digest_of(layer if way == 'PUT' else layer[::-1])}",
                              "PUT", layer if way == "PUT" else b"")
        assert answer.status == 507 and "caisson gc run" in answer.error()[1], (way, answer, cluster.logs())
