"""Quotas and settings of replication: set on one node, valid on all, and counted in the log."""
import base64
import contextlib
import concurrent.futures
import http.client
import itertools
import json
import socket

import pytest

import caisson

QUOTAS = "/api/v1/quotas"
SETTINGS = "/api/v1/settings"


def put(cluster, node, path, body, auth=True):
    return cluster.call(node, path, "PUT", body, auth=auth)


def used(cluster, node, glob):
    return next(q for q in cluster.call(node, QUOTAS).json()["quotas"]
                if q["repositories"] == glob)


def expected(answer, status):
    assert answer.status == status, answer
    return answer


def try_blob(cluster, node, repository, data):
    start = cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"")
    location = start.headers["Location"]
    return cluster.call(node, location + ("&" if "?" in location else "?")
                        + f"digest={caisson.digest_of(data)}", "PUT", data,
                        {"Content-Type": "application/octet-stream"})


def image_of(size, seed):
    """Returns config, layer and manifest of an image with this total size."""
    config, _, manifest = caisson.Cluster.image(None, seed, size - 1000)  # Sizes with the same number of digits.
    rest = size - len(config) - len(manifest)
    parts = caisson.Cluster.image(None, seed, rest)
    assert sum(map(len, parts)) == size, parts
    return parts


def try_image(cluster, node, repository, parts):
    """Pushes the image; returns the first refusal, or the answer to the manifest."""
    for blob in parts[:2]:
        answer = try_blob(cluster, node, repository, blob)
        if answer.status != 201:
            return answer
    return cluster.put_manifest(node, repository, caisson.digest_of(parts[2]), parts[2])


def test_a_quota_is_one_number_for_pushes_through_all_nodes(cluster):
    glob = "room-race/**"
    assert put(cluster, 1, QUOTAS, {"repositories": glob, "max_bytes": 50000}).status == 200
    images = [image_of(5000, f"room-race-{i}") for i in range(20)]
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        answers = list(pool.map(lambda i: try_image(cluster, i % 3 + 1, f"room-race/{i % 4}",
                                                    images[i]), range(20)))
    statuses = [answer.status for answer in answers]
    assert statuses.count(201) == 10 and statuses.count(403) == 10, statuses
    code, message = next(a for a in answers if a.status == 403).error()
    assert code == "DENIED" and glob in message and "50000" in message, message
    # Existing content counts once, through whichever node it is pushed.
    kept = statuses.index(201)
    assert try_image(cluster, 2, f"room-race/{kept % 4}", images[kept]).status == 201
    # A deletion frees the space on every node.
    manifest = caisson.digest_of(images[kept][2])
    gone = cluster.call(3, f"/v2/room-race/{kept % 4}/manifests/{manifest}", "DELETE")
    assert gone.status == 202, gone
    assert try_image(cluster, 1, "room-race/5", image_of(5000, "room-race-new")).status == 201
    assert try_image(cluster, 1, "room-race/5", image_of(5000, "room-race-more")).status == 403
    removed = cluster.call(2, f"{QUOTAS}?repositories={glob}", "DELETE")
    assert removed.status == 204, removed
    # At once, on a node that may not know it yet.
    assert try_image(cluster, 3, "room-race/6", image_of(5000, "room-race-6")).status == 201


def test_a_refused_push_leaves_the_room_and_a_deleted_image_gives_it_back(cluster):
    mib = 1 << 20
    assert put(cluster, 1, QUOTAS, {"repositories": "room-team/**", "max_bytes": 5 * mib}).status == 200
    first, second = (image_of(3 * mib, f"room-team-{i}") for i in range(2))
    assert try_image(cluster, 1, "room-team/a", first).status == 201
    for node in (1, 2, 3):
        refused = try_blob(cluster, node, "room-team/a", second[1])
        assert refused.status == 403 and "room-team/**" in refused.error()[1], refused
    small = image_of(mib, "room-team-small")
    assert try_image(cluster, 2, "room-team/a", small).status == 201
    gone = cluster.call(3, f"/v2/room-team/a/manifests/{caisson.digest_of(first[2])}", "DELETE")
    assert gone.status == 202, gone
    assert try_image(cluster, 2, "room-team/a", second).status == 201
    cluster.call(1, f"{QUOTAS}?repositories=room-team/**", "DELETE")


def test_a_blob_without_room_is_refused_before_it_is_sent(cluster):
    assert put(cluster, 1, QUOTAS, {"repositories": "room-early", "max_bytes": 1 << 20}).status == 200
    start = cluster.call(2, "/v2/room-early/blobs/uploads/", "POST", b"")
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    for node, method, more in itertools.product((1, 2), ("PATCH", "PUT"), ("", "Expect: 100-continue\r\n")):
        target = start.headers["Location"] + (f"?digest={caisson.digest_of(b'')}" if method == "PUT" else "")
        with socket.create_connection(("127.0.0.1", cluster.base_port + node), 20) as client:
            client.sendall(f"{method} {target} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                           f"Content-Length: {200 << 20}\r\n{more}\r\n".encode())
            assert client.recv(100).startswith(b"HTTP/1.1 403 "), (node, method, more)
    # Its length is unknown, so it is refused during the upload.
    connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + 2, timeout=60)
    connection.request("PATCH", start.headers["Location"], (b"x" * (1 << 20) for _ in range(10)),
                       {"Authorization": f"Basic {login}", "Transfer-Encoding": "chunked"},
                       encode_chunked=True)
    assert connection.getresponse().status == 403
    connection.close()
    cluster.call(1, f"{QUOTAS}?repositories=room-early", "DELETE")


def test_content_that_is_there_is_taken_without_its_digest(cluster):
    """docker push sends the digest only at the end."""
    image = image_of(12 << 20, "room-again")
    assert try_image(cluster, 1, "room-again", image).status == 201
    assert put(cluster, 1, QUOTAS, {"repositories": "room-again", "max_bytes": 12 << 20}).status == 200
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    new = bytes(len(image[1]))
    for node, data, status in ((1, image[1], 201), (2, image[1], 201), (3, new, 403)):
        start = cluster.call(node, "/v2/room-again/blobs/uploads/", "POST", b"")
        connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + node, timeout=60)
        connection.request("PATCH", start.headers["Location"],
                           (data[i:i + (1 << 20)] for i in range(0, len(data), 1 << 20)),
                           {"Authorization": f"Basic {login}", "Transfer-Encoding": "chunked"},
                           encode_chunked=True)
        sent = connection.getresponse()
        assert sent.status == 202, (node, sent.read())
        done = cluster.call(node, f"{sent.headers['Location']}?digest={caisson.digest_of(data)}", "PUT", b"")
        assert done.status == status, (node, done)
        connection.close()
    cluster.call(1, f"{QUOTAS}?repositories=room-again", "DELETE")


def test_a_quota_of_tags_and_who_may_set_it(cluster):
    assert put(cluster, 2, QUOTAS, {"repositories": "room-tags", "max_tags": 1}).status == 200
    digest = cluster.push_image(1, "room-tags", "one", "room-tags")
    manifest = cluster.image("room-tags")[2]
    refused = cluster.put_manifest(3, "room-tags", "two", manifest)
    assert refused.status == 403 and "1 tags" in refused.error()[1], refused
    assert cluster.put_manifest(3, "room-tags", "one", manifest).status == 201
    assert cluster.call(1, f"/v2/room-tags/manifests/{digest}", "DELETE").status == 202
    assert used(cluster, 3, "room-tags")["tags"] == 0
    assert put(cluster, 1, QUOTAS, {"repositories": "x", "max_tags": 1}, auth=None).status == 401
    for bad in ({}, {"repositories": "x"}, {"repositories": "UPPER", "max_tags": 1},
                {"repositories": "x", "max_tags": -1}, {"repositories": "x", "more": 1}):
        assert put(cluster, 1, QUOTAS, bad).status == 400, bad
    cluster.call(1, f"{QUOTAS}?repositories=room-tags", "DELETE")


def test_a_manifest_over_the_quota_is_on_no_disk(cluster):
    config, layer, manifest = cluster.image("room-manifest")
    for data in (config, layer):
        cluster.push_blob(1, "room-manifest", data)
    there = len(config) + len(layer)
    assert put(cluster, 1, QUOTAS, {"repositories": "room-manifest", "max_bytes": there}).status \
        == 200
    assert used(cluster, 2, "room-manifest")["bytes"] == there  # Now this node knows the quota.
    refused = cluster.put_manifest(2, "room-manifest", "one", manifest)
    assert refused.status == 403 and "room-manifest" in refused.error()[1], refused
    name = caisson.digest_of(manifest).split(":")[1]
    for node in (1, 2, 3):
        assert not (cluster.data_dir(node) / "blobs" / "sha256" / name[:2] / name).exists()
    cluster.call(1, f"{QUOTAS}?repositories=room-manifest", "DELETE")
    assert cluster.put_manifest(2, "room-manifest", "one", manifest).status == 201


def test_unfinished_uploads_of_a_user_are_bounded(fresh_cluster):
    cluster = fresh_cluster(extra="uploads_per_user: 3\nupload_bytes_per_user: 4MiB\n")

    def begin():
        return cluster.call(1, "/v2/room-open/blobs/uploads/", "POST", b"")

    def staged():
        return [path for node in (1, 2, 3) for path in (cluster.data_dir(node) / "uploads").iterdir()]
    # None of these is abandoned, so their number is unlimited.
    places = [expected(begin(), 202).headers["Location"] for _ in range(5)]
    # A killed push abandons its upload.
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    with socket.create_connection(("127.0.0.1", cluster.base_port + 1), 20) as client:
        client.sendall(f"PATCH {places[4]} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                       "Content-Length: 1000000\r\n\r\nhalf of it".encode())

    def makes_room():
        expected(cluster.call(1, expected(begin(), 202).headers["Location"], "DELETE"), 204)
        return {one["id"] for one in cluster.call(1, "/api/v1/uploads").json()["uploads"]} == \
            {place.split("/")[-1] for place in places[:4]}
    caisson.wait_until(makes_room, 20, "room for others")
    assert cluster.call(1, places[0], "PATCH", b"a" * (3 << 20)).status == 202
    assert staged()
    over = cluster.call(1, places[1], "PATCH", b"b" * (2 << 20))
    assert over.status == 403 and "upload_bytes_per_user" in over.error()[1], over
    assert cluster.call(1, places[0], "DELETE").status == 204
    # Refused and cancelled content is on no disk, including those of the other nodes.
    caisson.wait_until(lambda: not staged(), 20, f"no bytes are left\n{cluster.logs()}")
    cluster.push_blob(1, "room-open", b"c" * (3 << 20))


@pytest.mark.slow
def test_each_node_has_its_own_mark_and_an_upload_may_stall_for_a_while(fresh_cluster):
    cluster = fresh_cluster(extra="upload_stall_seconds: 3\n")
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    with contextlib.ExitStack() as stack:
        clients = {}
        for node in (1, 2):  # The second one forwards it.
            place = expected(cluster.call(1, "/v2/room-stalls/blobs/uploads/", "POST", b""), 202).headers["Location"]
            clients[place] = stack.enter_context(socket.create_connection(("127.0.0.1", cluster.base_port + node), 30))
            clients[place].sendall(f"PATCH {place} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                                   "Content-Length: 100\r\n\r\nthe beginning".encode())
        for place, client in clients.items():
            answer = client.makefile("rb").read()
            assert answer.startswith(b"HTTP/1.1 408 ") and b"3 s (upload_stall_seconds)" in answer, answer
            caisson.wait_until(lambda place=place: cluster.call(1, place, "PATCH", b"again").headers["Range"] == "0-4",
                               20, "the upload goes on")

    with open(cluster.dir / "node-3.yaml", "a", encoding="utf-8") as config:
        config.write("free_space_mark: 1000000TiB\n")
    cluster.restart(3)
    cluster.wait_ready()

    def knows(status):
        full = [member["name"] for member in status["members"]
                if member.get("free_bytes", 0) <= member.get("kept_free_bytes", 0)]
        return full == ["node-3"] and "no space on node-3" in str(status["can_lose_a_node"])
    for node in (1, 2, 3):
        caisson.wait_until(lambda node=node: knows(cluster.status(node)), 30, f"node {node} knows who is full")
    cluster.push_image(3, "room-marks", "1", "through the full node")


def test_unfinished_uploads_are_listed_and_canceled(cluster, run):
    person = ("uploader", "a password of the uploader")
    expected(cluster.call(1, "/api/v1/users/uploader", "PUT", {
        "password": person[1],
        "bindings": [{"repositories": "room-mine/**", "actions": ["push"]}]}), 201)
    mine, others = (
        expected(cluster.call(node, f"/v2/room-mine/{node}/blobs/uploads/", "POST", b"", auth=auth),
                 202).headers for node, auth in ((1, person), (2, cluster.admin)))
    path = mine["Location"]
    expected(cluster.call(1, path, "PATCH", b"x" * 1000, auth=person), 202)

    def listed(node, auth):
        body = expected(cluster.call(node, "/api/v1/uploads", auth=auth), 200).json()
        assert body["missing"] == [], body
        return {one["id"]: one for one in body["uploads"]}

    for node in (1, 2, 3):
        seen = listed(node, person)
        assert list(seen) == [mine["Docker-Upload-UUID"]], seen
        one = seen[mine["Docker-Upload-UUID"]]
        assert (one["repository"], one["user"], one["node"], one["bytes"]) == \
            ("room-mine/1", "uploader", "node-1", 1000), one
        assert {mine["Docker-Upload-UUID"], others["Docker-Upload-UUID"]} <= set(listed(node, cluster.admin))

    def says(auth, *arguments):
        return run("upload", *arguments, "--server", cluster.url(3), "--user", auth[0],
                   env={"CAISSON_PASSWORD": auth[1], "PATH": "/usr/bin:/bin"})

    shown = says(person, "list", "-o", "json")
    assert list(listed(3, person)) == [one["id"] for one in json.loads(shown.stdout)["uploads"]], shown
    assert "room-mine/1" in says(person, "list").stdout
    refused = says(person, "delete", others["Docker-Upload-UUID"])
    assert refused.returncode == 1 and "there is no upload" in refused.stderr, refused
    assert says(person, "delete", "everything").returncode == 64
    assert says(person, "delete", mine["Docker-Upload-UUID"]).returncode == 0
    assert cluster.call(1, path, "PATCH", b"x", auth=person).status == 404
    assert listed(2, person) == {}
    assert says(cluster.admin, "delete", others["Docker-Upload-UUID"]).returncode == 0
    assert others["Docker-Upload-UUID"] not in listed(1, cluster.admin)


def test_a_canceled_upload_does_not_wait_for_its_client(cluster):
    place = expected(cluster.call(1, "/v2/room-hangs/blobs/uploads/", "POST", b""), 202).headers
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()

    def copies():  # Other tests may have uploads, too.
        paths = [path for node in (1, 2, 3) for path in (cluster.data_dir(node) / "uploads").iterdir()]
        return [path for path in paths if path.exists() and b"it hangs." in path.open("rb").read(100)]
    with socket.create_connection(("127.0.0.1", cluster.base_port + 1), 20) as client:
        client.sendall(f"PATCH {place['Location']} HTTP/1.1\r\nHost: a\r\nAuthorization: Basic {login}\r\n"
                       f"Content-Length: {5 << 20}\r\n\r\n".encode() + b"it hangs." * (1 << 19))
        caisson.wait_until(lambda: len(copies()) > 1, 20, "bytes at two nodes")
        gone = cluster.call(2, f"/api/v1/uploads/{place['Docker-Upload-UUID']}", "DELETE")
        assert gone.status == 204, gone
        assert client.recv(100).startswith(b"HTTP/1.1 404 ")
    caisson.wait_until(lambda: not copies(), 20, "no bytes are left")


def test_settings_that_stop_every_push_need_force(cluster, run):
    def says(*arguments):
        return run(*arguments, "--server", cluster.url(2), "--user", "admin",
                   env={"CAISSON_PASSWORD": cluster.admin[1], "PATH": "/usr/bin:/bin"})
    before = cluster.call(3, "/api/v1/gc").json()["settings"]
    for command, why in (
            (("gc", "update", "--lease", "1s"), "at least 10m"),
            (("gc", "update", "--untagged", "5m", "--repositories", "room-harm/**"), "at least 10m"),
            (("quota", "create", "room-harm/**", "--bytes", "500"), "give --bytes a unit"),
            (("quota", "create", "room-harm/**", "--tags", "0"), "a limit of 0 tags")):
        refused = says(*command)
        assert refused.returncode == 64 and why in refused.stderr and "--force" in refused.stderr, refused
    assert cluster.call(3, "/api/v1/gc").json()["settings"] == before
    assert says("quota", "create", "room-harm/**", "--bytes", "500", "--force").returncode == 0
    # The present limit can be set again, and a larger one does no harm.
    assert says("quota", "update", "room-harm/**", "--bytes", "500").returncode == 0
    assert says("quota", "update", "room-harm/**", "--bytes", "600").returncode == 0
    assert says("quota", "delete", "room-harm/**").returncode == 0


def test_counts_survive_restarts(cluster):
    assert put(cluster, 1, QUOTAS, {"repositories": "room-restart", "max_bytes": 1500}).status == 200
    assert try_image(cluster, 1, "room-restart", image_of(1400, "room-restart")).status == 201
    cluster.kill(2)
    cluster.restart(2)
    cluster.wait_ready()
    assert used(cluster, 2, "room-restart")["bytes"] == 1400
    assert try_blob(cluster, 2, "room-restart", b"s" * 1000).status == 403
    hashes = caisson.wait_until(
        lambda: len({cluster.status(i)["node"]["state_hash"] for i in (1, 2, 3)}) == 1, 20,
        "equal state hashes")
    assert hashes
    cluster.call(1, f"{QUOTAS}?repositories=room-restart", "DELETE")


@pytest.mark.slow
def test_settings_are_checked_and_used(cluster, run):
    before = cluster.call(1, SETTINGS).json()
    assert (before["copies"], before["write_quorum"], before["notice"]) == (3, 2, None), before
    for bad in ({"copies": 2, "write_quorum": 3}, {"write_quorum": 4, "copies": 5},
                {"copies": 0}, {"copies": 1, "write_quorum": 2, "repositories": "room-all/**"}):
        assert put(cluster, 2, SETTINGS, bad).status == 400, bad
    every = {"repositories": "room-all/**", "write_quorum": 3}
    assert put(cluster, 2, SETTINGS, every).status == 200
    # Pushes there would fail after the loss of the first node.
    caisson.wait_until(lambda: "waits for 3 copies" in cluster.status(1)["can_lose_a_node"]["why"], 20,
                       "no node may be lost")
    cluster.pause(3)
    try:
        caisson.wait_until(lambda: not cluster.status(1)["can_lose_a_node"]["yes"], 20,
                           "node 3 is missed")
        assert try_blob(cluster, cluster.leader() if cluster.leader() != 3 else 1, "room-two/a",
                        b"two").status == 201
        refused = try_blob(cluster, 1, "room-all/a", b"three copies")
        assert refused.status == 503 and "2 of the 3 required copies" in refused.error()[1], refused
    finally:
        cluster.resume(3)
    cluster.wait_ready()
    caisson.wait_until(lambda: try_blob(cluster, 1, "room-all/a", b"three copies").status == 201, 20,
                       "three copies")
    shown = run("replication", "list", "--server", cluster.url(2), "--user", "admin",
                env={"CAISSON_PASSWORD": cluster.admin[1], "PATH": "/usr/bin:/bin"})
    assert shown.returncode == 0 and "room-all/**" in shown.stdout, shown
    reset = cluster.call(3, f"{SETTINGS}?repositories=room-all/**", "DELETE")
    assert reset.status == 204, reset
    caisson.wait_until(lambda: cluster.status(1)["can_lose_a_node"]["yes"], 20, "all is well")
    # And so would content that only one node has, even if that was the setting.
    alone = {"repositories": "room-alone/**", "copies": 1, "write_quorum": 1}
    assert put(cluster, 2, SETTINGS, alone).status == 200
    assert try_blob(cluster, 1, "room-alone/a", b"no other repository has this blob").status == 201
    caisson.wait_until(lambda: "on one node only" in cluster.status(1)["can_lose_a_node"]["why"], 20,
                       "no node may be lost")
    assert cluster.call(3, f"{SETTINGS}?repositories=room-alone/**", "DELETE").status == 204
    caisson.wait_until(lambda: cluster.status(1)["can_lose_a_node"]["yes"], 30, "it is copied")
