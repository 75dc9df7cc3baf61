"""Blobs on three nodes: uploads that move between nodes, interrupted and repeated uploads, reads on every node,
and the effects of dead nodes, lost disks and flipped bits."""
import concurrent.futures
import email
import email.policy
import random
import socket
import threading
import time

import pytest

import caisson
from artifacts import file_of

SIZE = 300_000
OCTETS = {"Content-Type": "application/octet-stream"}


def content(seed, size=SIZE):
    return random.Random(f"blob {seed}").randbytes(size)


def start_upload(cluster, node, repository):
    answer = cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"")
    assert answer.status == 202, answer
    return answer.headers["Location"]


def patch(cluster, node, location, data, first, timeout=60):
    return cluster.call(node, location, "PATCH", data,
                        {**OCTETS, "Content-Range": f"{first}-{first + len(data) - 1}"},
                        timeout=timeout)


def finish(cluster, node, location, digest, data=b"", timeout=60):
    return cluster.call(node, f"{location}?digest={digest}", "PUT", data, OCTETS, timeout=timeout)


def read(cluster, node, repository, digest, method="GET", **headers):
    return cluster.call(node, f"/v2/{repository}/blobs/{digest}", method,
                        headers={key.replace("_", "-"): value for key, value in headers.items()})


def assert_everywhere(cluster, repository, data, nodes=(1, 2, 3)):
    for node in nodes:
        answer = read(cluster, node, repository, caisson.digest_of(data))
        assert answer.status == 200 and answer.body == data, (node, answer.status)


def files(cluster, node):
    return {path.name for path in (cluster.data_dir(node) / "blobs" / "sha256").glob("*/*")}


# --- uploads --------------------------------------------------------------------------------------

@pytest.mark.parametrize("through", [1, 2])
def test_a_body_that_was_cut_is_sent_again(cluster, through):
    data = content(f"cut {through}")
    location = start_upload(cluster, 1, "blobs/cut")
    assert patch(cluster, 1, location, data[:1000], 0).status == 202
    port = cluster.base_port + through
    login = caisson.base64.b64encode(":".join(cluster.admin).encode()).decode()
    with socket.create_connection(("127.0.0.1", port), timeout=10) as sock:
        sock.sendall((f"PATCH {location} HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\n"
                      f"Authorization: Basic {login}\r\nContent-Range: 1000-{len(data) - 1}\r\n"
                      f"Content-Length: {len(data) - 1000}\r\n\r\n").encode() + data[1000:90_000])
        caisson.let_pass(0.1)
    # The received part of the interrupted request is dropped again; until then, the session is in use.
    caisson.wait_until(
        lambda: patch(cluster, through, location, data[1000:], 1000).status == 202, 20,
        "the same chunk is taken")
    assert finish(cluster, 3, location, caisson.digest_of(data)).status == 201
    assert_everywhere(cluster, "blobs/cut", data)


def test_one_request_is_an_upload_too(cluster):
    for node in (1, 2, 3):
        data = content(f"whole {node}")
        digest = caisson.digest_of(data)
        target = f"/v2/blobs/whole/blobs/uploads/?digest={digest}"
        assert cluster.call(node, target, "POST", data, OCTETS).status == 201
        assert_everywhere(cluster, "blobs/whole", data)
        wrong = cluster.call(node, target, "POST", data + b"x", OCTETS)
        assert wrong.status == 400 and wrong.error()[0] == "DIGEST_INVALID", wrong


def test_mounts(cluster):
    data = content("mount", 5000)
    digest = cluster.push_blob(1, "blobs/source", data)

    def mount(node, target, query):
        return cluster.call(node, f"/v2/{target}/blobs/uploads/?mount={digest}{query}", "POST", b"")

    assert mount(2, "blobs/target-a", "&from=blobs/source").status == 201
    assert_everywhere(cluster, "blobs/target-a", data)
    assert mount(3, "blobs/target-b", "").status == 201
    assert_everywhere(cluster, "blobs/target-b", data)
    answer = mount(3, "blobs/target-c", "&from=blobs/nowhere")
    assert answer.status == 202 and answer.headers["Location"], answer
    assert read(cluster, 3, "blobs/target-c", digest).status == 404
    assert finish(cluster, 1, answer.headers["Location"], digest, data).status == 201


def test_twenty_pushes_of_one_blob_at_once(cluster):
    data = content("twenty")
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        pushes = [pool.submit(cluster.push_blob, n % 3 + 1, f"blobs/twenty-{n % 2}", data)
                  for n in range(20)]
        assert {push.result() for push in pushes} == {caisson.digest_of(data)}
    for number in (0, 1):
        assert_everywhere(cluster, f"blobs/twenty-{number}", data)


# --- reads ----------------------------------------------------------------------------------------

@pytest.mark.slow
def test_third_copies_do_not_wait_for_an_upload_without_end(cluster):
    location, is_over = start_upload(cluster, 1, "blobs/endless"), threading.Event()

    def pieces():
        while not is_over.wait(0.1):
            yield bytes(512 * 1024)

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        upload = pool.submit(cluster.call, 1, location, "PATCH", pieces(), OCTETS)
        try:
            digests = [cluster.push_blob(1, "blobs/endless", content(i, 8 * 1024 * 1024)) for i in range(2)]
            caisson.wait_until(lambda: all(file_of(cluster, node, digest).exists()
                                           for node in (1, 2, 3) for digest in digests), 15, "three copies")
        finally:
            is_over.set()
    assert upload.result().status == 202
    assert cluster.call(1, location, "DELETE").status == 204
    assert not [node for node in (1, 2, 3) for digest in digests if f"{digest} could not" in cluster.log(node)]


def test_reads_and_ranges_at_every_node(cluster):
    data = content("ranges", 2048)
    digest = cluster.push_blob(1, "blobs/ranges", data)
    for node in (1, 2, 3):
        head = read(cluster, node, "blobs/ranges", digest, "HEAD")
        assert head.status == 200 and head.headers["Content-Length"] == "2048" and not head.body
        assert head.headers["Docker-Content-Digest"] == digest
        for asked, first, last in (("0-99", 0, 99), ("500-", 500, 2047), ("-10", 2038, 2047),
                                   ("2000-5000", 2000, 2047)):
            part = read(cluster, node, "blobs/ranges", digest, Range=f"bytes={asked}")
            assert part.status == 206 and part.body == data[first:last + 1], (asked, part)
            assert part.headers["Content-Range"] == f"bytes {first}-{last}/2048"
        for asked in ("5000-10000", "500-0"):
            assert read(cluster, node, "blobs/ranges", digest,
                        Range=f"bytes={asked}").status == 416
        assert read(cluster, node, "blobs/ranges", caisson.digest_of(b"none")).status == 404
        assert read(cluster, node, "blobs/elsewhere", digest).status == 404


def test_ranges_that_do_not_count_give_all(cluster):
    """RFC 9110, 13.1.5 and 14.2: invalid ranges, ranges that add up to more than the whole, and ranges of other
    content."""
    data = content("moot ranges", 2048)
    digest = cluster.push_blob(1, "blobs/moot", data)
    for node in (1, 2, 3):
        for asked in ("bytes=0-1999,100-", "bytes=0-9,x", "bytes=x-9", "bytes=9", "bytes=", "lines=0-9", "0-9"):
            whole = read(cluster, node, "blobs/moot", digest, Range=asked)
            assert whole.status == 200 and whole.body == data, (asked, whole)
            assert "Content-Range" not in whole.headers, asked
        for validator in (f'W/"{digest}"', '"another"', "*", '"*"', digest, f'"{digest}", "b"',
                          f'"a", "{digest}"', "Tue, 24 Nov 2026 00:00:00 GMT"):
            whole = read(cluster, node, "blobs/moot", digest, Range="bytes=0-9", If_Range=validator)
            assert whole.status == 200 and whole.body == data, (validator, whole)
        part = read(cluster, node, "blobs/moot", digest, Range="bytes=0-9", If_Range=f'"{digest}"')
        assert part.status == 206 and part.body == data[:10], part
        # Conditions are checked before the range, even before an unsatisfiable one (13.2.2).
        for asked in ("bytes=0-9", "bytes=5000-"):
            known = read(cluster, node, "blobs/moot", digest, Range=asked,
                         If_None_Match=f'"{digest}"')
            assert known.status == 304 and not known.body, (asked, known)
            assert "Content-Range" not in known.headers, asked


def parts_of(answer):
    """Returns [(Content-Range, bytes)] of an answer with several parts."""
    message = email.message_from_bytes(
        f"Content-Type: {answer.headers['Content-Type']}\r\n\r\n".encode() + answer.body,
        policy=email.policy.HTTP)
    assert message.get_content_type() == "multipart/byteranges" and not message.defects
    return [(part["Content-Range"], part.get_payload(decode=True)) for part in message.get_payload()]


@pytest.mark.slow
def test_several_ranges_at_once(cluster):
    """Like clients that read single files of a layer. The parts are in several chunks, two of them in the same
    chunk, and in the requested order."""
    data = random.Random("parts").randbytes(5_000_000)
    digest = cluster.push_blob(1, "blobs/parts", data)
    caisson.wait_until(lambda: all(file_of(cluster, n, digest).exists() for n in (1, 2, 3)), 30,
                       "a copy at each node")
    asked = [(4_000_000, 4_999_999), (0, 0), (7, 99), (1_000_000, 2_200_000), (100, 100)]
    asked += [(3_000_000 + 1000 * n, 3_000_000 + 1000 * n + n) for n in range(900)]
    wanted = [(f"bytes {first}-{last}/{len(data)}", data[first:last + 1]) for first, last in asked]
    header = "bytes=" + ", ".join(f"{first}-{last}" for first, last in asked)
    for node in (1, 2, 3):
        answer = read(cluster, node, "blobs/parts", digest, Range=header)
        assert answer.status == 206 and parts_of(answer) == wanted, (node, answer.headers.items())
        assert answer.headers["Docker-Content-Digest"] == digest
        assert int(answer.headers["Content-Length"]) == len(answer.body)
        # Unsatisfiable ranges are omitted; if only one is left, the answer has no parts.
        one = read(cluster, node, "blobs/parts", digest, Range="bytes=9999999-,5-9,")
        assert one.status == 206 and one.body == data[5:10], one
        assert one.headers["Content-Range"] == f"bytes 5-9/{len(data)}"
        none = read(cluster, node, "blobs/parts", digest, Range="bytes=9999999-,9-5")
        assert none.status == 416 and none.headers["Content-Range"] == f"bytes */{len(data)}", none
        assert "upload" not in none.json()["errors"][0]["detail"]["hint"], none
    # The same from another node, also for a blob that is fetched whole because it is small.
    small = data[:3000]
    lacking = [(digest, header, wanted),
               (cluster.push_blob(1, "blobs/parts", small), "bytes=2-5,0-0",
                [("bytes 2-5/3000", small[2:6]), ("bytes 0-0/3000", small[:1])])]
    for digest, header, wanted in lacking:
        caisson.wait_until(file_of(cluster, 2, digest).exists, 30, "a copy at node 2")
        file_of(cluster, 2, digest).unlink()
        answer = read(cluster, 2, "blobs/parts", digest, Range=header)
        assert answer.status == 206 and parts_of(answer) == wanted, answer.headers.items()


def test_a_pushed_page_is_no_page_of_ours(cluster):
    """A browser saves it, and never runs it."""
    page = b"<script>alert(1)</script>"
    digest = cluster.push_blob(1, "blobs/page", page)
    cluster.push_image(1, "blobs/page", "one", "page")
    for path in (f"blobs/{digest}", "manifests/one"):
        for method in ("GET", "HEAD"):
            got = cluster.call(2, f"/v2/blobs/page/{path}", method)
            assert got.headers["Content-Disposition"] == "attachment", path
            assert got.headers["X-Content-Type-Options"] == "nosniff", path
            assert "sandbox" in got.headers["Content-Security-Policy"], path
            assert path[0] == "m" or got.headers["Content-Type"] == "application/octet-stream"


def test_head_says_what_get_says(cluster):
    cluster.push_image(1, "blobs/head", "one", "head")
    config, layer, manifest = cluster.image("head")
    cluster.push_blob(1, "blobs/head", b"")
    paths = [f"blobs/{caisson.digest_of(blob)}" for blob in (config, layer, b"")]
    paths += ["manifests/one", f"manifests/{caisson.digest_of(manifest)}", "manifests/none",
              f"blobs/{caisson.digest_of(b'none')}"]
    of_one_answer = {"date", "x-request-id", "x-raft-index"}
    for node in (1, 2, 3):
        for path in paths:
            got, head = (cluster.call(node, f"/v2/blobs/head/{path}", method)
                         for method in ("GET", "HEAD"))
            assert head.status == got.status and not head.body, (path, head)
            told = [{name.lower(): value for name, value in answer.headers.items()
                     if name.lower() not in of_one_answer} for answer in (got, head)]
            assert told[0] == told[1], path
            assert int(head.headers["Content-Length"]) == len(got.body), path


def test_what_was_deleted_at_one_node_is_gone_at_all(cluster):
    for number in range(12):
        data = content(f"delete {number}", 500)
        node = number % 3 + 1
        digest = cluster.push_blob(node, "blobs/delete", data)
        assert cluster.call(node, f"/v2/blobs/delete/blobs/{digest}", "DELETE").status == 202
        assert [read(cluster, n, "blobs/delete", digest).status for n in (1, 2, 3)] == [404] * 3


# --- nodes die ------------------------------------------------------------------------------------

def test_a_pushed_blob_outlives_the_node_that_took_it(fresh_cluster):
    """I-1: 201 means two copies, so the loss of one node with its disk loses nothing."""
    cluster = fresh_cluster()
    for node in (1, 2, 3):
        data = content(f"outlive {node}")
        digest = cluster.push_blob(node, "blobs/outlive", data)
        cluster.kill(node)
        cluster.wipe(node)
        others = [n for n in (1, 2, 3) if n != node]
        assert_everywhere(cluster, "blobs/outlive", data, others)
        cluster.restart(node)
        cluster.wait_ready()
        caisson.wait_until(file_of(cluster, node, digest).exists, 60,
                           f"the blob is back\n{cluster.logs()}")
        caisson.wait_until(lambda: cluster.status()["can_lose_a_node"]["yes"], 60,
                           f"whole again\n{cluster.logs()}")
        cluster.wait_copies(seconds=60)


@pytest.mark.slow
def test_pushes_with_one_node_down_are_repaired(fresh_cluster):
    cluster = fresh_cluster()
    for down in (1, 2, 3):
        cluster.kill(down)
        at = down % 3 + 1
        pushed = [content(f"{down} {number}", 20_000) for number in range(5)]
        for data in pushed:
            cluster.push_blob(at, "blobs/down", data)
            assert_everywhere(cluster, "blobs/down", data, [n for n in (1, 2, 3) if n != down])
        cluster.restart(down)
        cluster.wait_ready()
        wanted = {caisson.digest_of(data)[7:] for data in pushed}
        caisson.wait_until(lambda n=down, names=wanted: names <= files(cluster, n), 60,
                           f"repair brings all blobs to node {down}\n{cluster.logs()}")
    caisson.wait_until(lambda: files(cluster, 1) == files(cluster, 2) == files(cluster, 3), 60,
                       "all nodes hold the same files")


@pytest.mark.long
def test_with_two_nodes_down_nothing_is_acknowledged(fresh_cluster):
    cluster = fresh_cluster()
    before = content("before")
    cluster.push_blob(1, "blobs/alone", before)
    cluster.kill(2)
    cluster.kill(3)
    data, begun = content("alone"), time.monotonic()
    digest = caisson.digest_of(data)
    answer = cluster.call(1, f"/v2/blobs/alone/blobs/uploads/?digest={digest}", "POST", data,
                          OCTETS, timeout=60)
    assert answer.status == 503 and "Retry-After" in answer.headers, answer
    caisson.expect_within(begun, 15 * caisson.BUSY)
    assert_everywhere(cluster, "blobs/alone", before, [1])
    cluster.start()
    assert read(cluster, 2, "blobs/alone", digest).status == 404
    cluster.push_blob(3, "blobs/alone", data)
    assert_everywhere(cluster, "blobs/alone", data)


# --- disk errors ----------------------------------------------------------------------------------

def test_a_flipped_bit_is_never_served_and_healed(fresh_cluster):
    cluster = fresh_cluster()
    data = content("flip", 700_000)
    digest = cluster.push_blob(1, "blobs/flip", data)
    for node in (1, 2, 3):
        path = file_of(cluster, node, digest)
        caisson.wait_until(path.exists, 30, "a copy at each node")
        path.chmod(0o600)
        bad = bytearray(data)
        bad[345_678] ^= 4
        with path.open("r+b") as file:
            file.write(bad)
        seen = set()

        def healed():
            answer = read(cluster, node, "blobs/flip", digest)
            seen.add(answer.status)
            assert answer.status != 200 or answer.body == data, "wrong bytes were served"
            return answer.status == 200 and path.exists() and path.read_bytes() == data
        caisson.wait_until(healed, 60, f"node {node} heals, saw {seen}\n{cluster.logs()}")
        assert list((cluster.data_dir(node) / "quarantine").iterdir()), "kept for a look at it"
        assert_everywhere(cluster, "blobs/flip", data)
