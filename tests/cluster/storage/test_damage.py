"""Disk errors: a flipped bit, zeros, a truncated and a swapped file, in blobs of every size class, in manifests
and in files of sums, under load. Damage on one or two nodes is repaired, and no client ever completes a wrong
answer; damage on all nodes is reported. I-5 and I-6 of the design's promises; I-3 is about disks that come back
empty."""
import http.client
import os
import random
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import caisson
import command
from artifacts import file_of

MIB = 1 << 20
SIZES = {"tiny": 40, "small": 300_000, "chunks": 5 * MIB + 123, "large": 100 * MIB}


def content(seed, size):
    """Its first byte is not "{", by which kind_of() recognizes manifests."""
    return b"\0" + random.Random(f"damage {seed}").randbytes(size - 1)


def read(cluster, node, digest, repository="damage/all", kind="blobs"):
    """Returns (status, body), or (None, received bytes) if the connection was cut."""
    connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + node, timeout=60)
    login = caisson.base64.b64encode(":".join(cluster.admin).encode()).decode()
    try:
        connection.request("GET", f"/v2/{repository}/{kind}/{digest}",
                           headers={"Authorization": "Basic " + login})
        response = connection.getresponse()
        return response.status, response.read()
    except http.client.IncompleteRead as error:
        return None, error.partial
    except (http.client.HTTPException, ConnectionError):
        return None, b""
    finally:
        connection.close()


def replace(path, data):
    """Replaces the file's content in one step. This is how a failing disk behaves, below the page cache. Another
    program that writes into the page cache between the check of a chunk and its sending is a different case
    (docs/decisions/0012)."""
    copy = path.parents[3] / ("damaged-" + path.name[:16])
    copy.write_bytes(data)
    os.replace(copy, path)


def flip_a_bit(path, size, _other):
    data = bytearray(path.read_bytes())
    data[size * 2 // 3] ^= 4
    replace(path, data)


def zeros(path, size, _other):
    data, at = bytearray(path.read_bytes()), size // 2
    data[at:at + 4096] = bytes(min(4096, size - at))
    replace(path, data)


def cut(path, size, _other):
    replace(path, path.read_bytes()[:size // 2])


def swap(path, _size, other):
    """Puts another blob of the same size under this name."""
    replace(path, other)


DAMAGES = [flip_a_bit, zeros, cut, swap]


@pytest.fixture
def damaged_cluster(fresh_cluster):
    return fresh_cluster(extra="scrub_rate: 0\n")


def push(cluster, seed, size, node=1):
    data = content(seed, size)
    digest = cluster.push_blob(node, "damage/all", data)
    caisson.wait_until(lambda: cluster.status(node)["under_replicated"] == 0 and
                       all(file_of(cluster, n, digest).exists() for n in (1, 2, 3)), 60,
                       f"a copy at each node, and the log knows\n{cluster.logs()}")
    return digest, data


def kind_of(data):
    return "manifests" if data.startswith(b"{") else "blobs"


class Readers:
    """Clients that constantly read all content on all nodes, and check every complete answer."""

    def __init__(self, cluster, blobs):
        self.cluster, self.blobs = cluster, blobs
        self.wrong, self.complete, self.broken = [], 0, 0
        self.stop = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(n,)) for n in (1, 2, 3)]

    def run(self, node):
        while not self.stop.is_set():
            for digest, data in self.blobs:
                status, body = read(self.cluster, node, digest, kind=kind_of(data))
                if status == 200 and body != data:
                    self.wrong.append((node, digest))
                self.complete += status == 200
                self.broken += status != 200

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        for thread in self.threads:
            thread.join()


def heals(cluster, node, digest, data):
    """One reader finds the damage, a later one gets the content, and the disk is repaired. Manifests are served
    from memory, so the scrub has to find those."""
    path = file_of(cluster, node, digest)
    status = None

    def healed():
        nonlocal status
        if kind_of(data) == "manifests":  # Another pass, after the present one.
            cluster.call(node, "/api/v1/scrub", "POST", {"bytes_per_second": 0})
        status, body = read(cluster, node, digest, kind=kind_of(data))
        assert status != 200 or body == data, "wrong bytes were served"
        return status == 200 and path.exists() and path.stat().st_size == len(data) and \
            path.read_bytes() == data
    try:
        caisson.wait_until(healed, 60, f"node {node} heals {digest}")
    except AssertionError as error:
        raise AssertionError(f"{error}\nthe last answer was {status}\n{cluster.logs()}") from error


@pytest.mark.long
def test_damage_of_every_kind_and_size_heals_under_load(damaged_cluster):
    cluster = damaged_cluster
    blobs = {name: push(cluster, name, size) for name, size in SIZES.items()}
    cluster.push_image(1, "damage/all", "image", "image")
    manifest = cluster.image("image")[2]
    blobs["manifest"] = caisson.digest_of(manifest), manifest
    cluster.wait_copies()
    others = {name: content("other", len(data)) for name, (_, data) in blobs.items()}
    load = [one for name, one in blobs.items() if name != "large"]
    with Readers(cluster, load) as readers:
        for number, damage in enumerate(DAMAGES):
            node = number % 3 + 1
            for name, (digest, data) in blobs.items():
                if name == "large" and damage not in (flip_a_bit, cut):
                    continue
                damage(file_of(cluster, node, digest), len(data), others[name])
            for digest, data in blobs.values():
                heals(cluster, node, digest, data)
        # On two nodes at once, including the sums: one good copy is enough. Two rounds apply every damage to every
        # size.
        for turn in (0, 2):
            for node in (1, 2):
                sums = file_of(cluster, node, blobs["chunks"][0])  # They are removed with a bad copy.
                flip_a_bit(sums.with_name(sums.name + ".sums"), 60, None)
                for number, (name, (digest, data)) in enumerate(blobs.items()):
                    if name != "large":
                        damage = DAMAGES[(number + node + turn) % len(DAMAGES)]
                        damage(file_of(cluster, node, digest), len(data), others[name])
            for node in (1, 2):
                for digest, data in load:
                    heals(cluster, node, digest, data)
    assert not readers.wrong, readers.wrong
    assert readers.complete > 20
    assert list((cluster.data_dir(1) / "quarantine").iterdir()), "kept for a look at it"
    cluster.wait_copies()
    metrics = cluster.call(1, "/metrics").body.decode()
    assert "\ncaisson_quarantined_blobs_total 0\n" not in metrics


@pytest.mark.long
def test_damaged_sums_cost_nothing_but_a_look(damaged_cluster):
    cluster = damaged_cluster
    bad = (lambda _: b"", lambda sums: sums[:40], lambda sums: sums[:-1] + b"x", None)
    for number, damage in enumerate(bad):  # One blob for each, because a recently read blob has its sums in memory.
        digest, data = push(cluster, f"sums {number}", 3 * MIB + 1)
        path = file_of(cluster, 2, digest)
        sums = path.with_name(path.name + ".sums")
        caisson.wait_until(sums.exists, 10, "the sums, which come after the copy")
        before = sums.read_bytes()
        if damage is None:
            sums.unlink()
        else:
            sums.write_bytes(damage(before))
        for _ in range(10):  # Node 3 may have read it here; its sums then stay in memory for two seconds.
            assert read(cluster, 2, digest) == (200, data)
            if sums.exists() and sums.read_bytes() == before:
                break
            caisson.let_pass(3)
        assert sums.read_bytes() == before
    assert not list((cluster.data_dir(2) / "quarantine").iterdir())


def test_damage_everywhere_is_loud_and_a_push_repairs_it(damaged_cluster):
    cluster = damaged_cluster
    blobs = [push(cluster, name, size) for name, size in SIZES.items() if name != "large"]
    manifest = cluster.image("lost")[2]
    cluster.push_image(1, "damage/all", "lost", "lost")
    image = caisson.digest_of(manifest), manifest
    cluster.wait_copies()
    for node in (1, 2, 3):
        cluster.kill(node)   # This also clears its caches.
    for node in (1, 2, 3):
        for digest, data in blobs + [image]:
            flip_a_bit(file_of(cluster, node, digest), len(data), None)
    cluster.start()
    cluster.wait_ready()
    for _ in range(3):
        for node in (1, 2, 3):
            for digest, _data in blobs:
                status, _ = read(cluster, node, digest)
                assert status is None or status >= 500, (node, status)
            answer = cluster.call(node, "/v2/damage/all/manifests/lost")
            assert answer.status >= 500, answer
    caisson.wait_until(lambda: cluster.status()["repair"]["lost_blobs"] == len(blobs) + 1, 30,
                       f"the loss is told\n{cluster.status()}\n{cluster.logs()}")
    caisson.wait_until(lambda: "no intact copy" in cluster.log(1), 10, "its log says so")
    for name in ("status", "doctor"):
        assert "push to a new repository" in " ".join(command.run(cluster, name, code=1, node=1).split())
    answer = cluster.call(1, f"/v2/damage/all/blobs/{blobs[0][0]}")
    assert answer.status == 500 and "push it again" in answer.error()[1], answer
    assert cluster.call(1, f"/v2/damage/all/blobs/{blobs[0][0]}", "HEAD").status == 404
    for digest, data in blobs:
        assert cluster.push_blob(2, "damage/all", data) == digest
    assert cluster.put_manifest(2, "damage/all", "lost", manifest).status == 201
    for node in (1, 2, 3):
        for digest, data in blobs:
            assert read(cluster, node, digest) == (200, data)
        assert cluster.call(node, "/v2/damage/all/manifests/lost").body == manifest
    caisson.wait_until(lambda: cluster.status()["repair"]["lost_blobs"] == 0, 30, "nothing is lost")


@pytest.mark.slow
def test_a_holder_reports_a_missing_file_that_a_peer_asks_for(damaged_cluster):
    cluster = damaged_cluster
    digest, _ = push(cluster, "gone", 300_000)
    for node in (1, 2, 3):
        file_of(cluster, node, digest).unlink()
    assert read(cluster, 1, digest)[0] >= 500
    caisson.wait_until(lambda: cluster.status()["repair"]["lost_blobs"] == 1, 10, "the loss is reported")


def test_a_pushed_manifest_repairs_the_copy_here(damaged_cluster):
    cluster = damaged_cluster
    cluster.push_image(1, "damage/all", "one", "again")
    manifest = cluster.image("again")[2]
    digest = caisson.digest_of(manifest)
    cluster.wait_copies()
    for node in (1, 2, 3):
        flip_a_bit(file_of(cluster, node, digest), len(manifest), None)
        assert cluster.put_manifest(node, "damage/all", "one", manifest).status == 201
        assert file_of(cluster, node, digest).read_bytes() == manifest


@pytest.mark.long
def test_a_push_of_what_is_held_repairs_the_copy_there(damaged_cluster):
    """A client that does not ask first sends it again. The node that receives the bytes checks its own copy, and
    replaces it if it is bad. The others receive nothing; reads and the scrub find their damage."""
    cluster = damaged_cluster
    for size in (40, 3 * MIB):
        digest, data = push(cluster, f"again {size}", size)
        for node in (1, 2, 3):
            flip_a_bit(file_of(cluster, node, digest), size, None)
            assert cluster.push_blob(node, "damage/all", data) == digest
            assert file_of(cluster, node, digest).read_bytes() == data


@pytest.mark.slow
def test_a_wiped_disk_is_refilled(damaged_cluster):
    """I-3: within 30 s plus the bytes at 50 MB/s, found from the metadata; BUSY times that on a shared machine."""
    cluster = damaged_cluster
    total = 0
    many = [content(f"many {n}", 2000) for n in range(300)]
    for number, data in enumerate(many):
        cluster.push_blob(number % 3 + 1, "damage/all", data)
        total += len(data)
    big = [push(cluster, f"big {n}", 30 * MIB) for n in range(4)]
    total += sum(len(data) for _, data in big)
    cluster.kill(3)
    cluster.wipe(3)
    cluster.restart(3)
    begun = time.monotonic()
    seen = set()

    def refilled():
        status = cluster.status(3)
        seen.add(status["repair"]["missing_blobs"] > 0)
        return status["under_replicated"] == 0 and status["can_lose_a_node"]["yes"] and \
            all(file_of(cluster, 3, digest).exists() for digest, _ in big)
    caisson.wait_until(refilled, 30 + total / 50e6, f"refilled\n{cluster.logs()}")
    print(f"{total / 1e6:.0f} MB in {len(many) + len(big)} blobs: "
          f"{time.monotonic() - begun:.1f} s")
    for data in many[::50]:
        assert read(cluster, 3, caisson.digest_of(data)) == (200, data)
    for digest, data in big:
        assert read(cluster, 3, digest) == (200, data)
    caisson.wait_until(lambda: cluster.status(3)["repair"]["missing_blobs"] == 0, 10,
                       "and said so")
    assert True in seen, "the way there could be seen"


@pytest.mark.long
@pytest.mark.parametrize("size, count", [(MIB, 12), (12 * MIB, 1)], ids=["many", "one"])
def test_repair_keeps_its_rate(fresh_cluster, size, count):
    """The lower limit of the duration also holds on a busy machine."""
    rate, at_once = 2 * MIB, 4 * MIB
    cluster = fresh_cluster(extra=f"repair_rate: {rate}\n")
    cluster.kill(3)
    blobs = [cluster.push_blob(1, "damage/rate", content(f"rate {n}", size)) for n in range(count)]
    begun = time.monotonic()
    cluster.restart(3)
    caisson.wait_until(lambda: all(file_of(cluster, 3, digest).exists() for digest in blobs), 60,
                       f"all is back\n{cluster.logs()}")
    assert time.monotonic() - begun > (count * size - at_once) / rate


@pytest.mark.long
def test_a_repair_goes_on_where_its_transfer_broke_off(fresh_cluster):
    """Both holders die. Meanwhile the part of one blob is damaged, and another blob is lost."""
    cluster = fresh_cluster(extra=f"repair_rate: {8 * MIB}\ncollect_interval_ms: 100\n")
    cluster.kill(3)
    blobs = {name: content(name, 24 * MIB) for name in ("intact", "damaged", "lost")}
    digests = {name: cluster.push_blob(1, "damage/rate", data) for name, data in blobs.items()}
    cluster.restart(3)

    def parts(least):
        found = {}
        for path in (cluster.data_dir(3) / "uploads").iterdir():
            with path.open("rb") as file:
                start = file.read(least)
            found.update({name: path for name, data in blobs.items() if start == data[:least]})
        return len(found) == len(blobs) and found

    begun = caisson.wait_until(lambda: parts(MIB), 30, "the transfers are under way")
    cluster.kill(1)
    cluster.kill(2)
    caisson.wait_until(lambda: cluster.log(3).count("could not be fetched") >= len(blobs), 30, "the fetches end")
    assert parts(MIB) == begun
    with begun["intact"].open("rb") as kept:
        with begun["damaged"].open("r+b") as file:
            file.write(b"wrong")
        for holder in (1, 2):
            file_of(cluster, holder, digests["lost"]).unlink()
            cluster.restart(holder)
        for name in ("intact", "damaged"):
            copy = file_of(cluster, 3, digests[name])
            caisson.wait_until(copy.exists, 60, f"the {name} one is back")
            assert copy.read_bytes() == blobs[name]
        assert kept.read() == blobs["intact"], "the same file was continued"
    caisson.expect(cluster.call(1, "/api/v1/gc/settings", "PUT", {"lease": "1s", "force": True}), 200)
    caisson.expect(cluster.call(1, f"/v2/damage/rate/blobs/{digests['lost']}", "DELETE"), 202)
    caisson.wait_until(lambda: not begun["lost"].exists(), 30, "the part of an unwanted blob is removed")


# --- scrub ----------------------------------------------------------------------------------------

def scrub_of(cluster, node):
    answer = cluster.call(node, "/api/v1/scrub")
    assert answer.status == 200, answer
    return answer.json()


def test_a_scrub_finds_what_nobody_reads(damaged_cluster, run, tmp_path):
    cluster = damaged_cluster
    blobs = [push(cluster, f"scrub {n}", size) for n, size in enumerate(
        (40, 300_000, 3 * MIB + 5, 9 * MIB))]
    lost = push(cluster, "gone", 1234)
    for digest, data in blobs[:3]:
        flip_a_bit(file_of(cluster, 2, digest), len(data), None)
    file_of(cluster, 2, lost[0]).unlink()
    password = tmp_path / "password"
    password.write_text(cluster.admin[1] + "\n")
    login = ("--server", cluster.url(2), "--user", "admin", "--password-file", password)
    assert run("scrub", "run", *login).returncode == 0
    caisson.wait_until(lambda: (scrub_of(cluster, 2)["pass"] or {}).get("finished"), 30,
                       f"the pass ends\n{scrub_of(cluster, 2)}")
    found = scrub_of(cluster, 2)
    assert (found["pass"]["damaged"], found["pass"]["missing"]) == (3, 1), found
    assert {one["digest"] for one in found["findings"]} == \
        {digest for digest, _ in blobs[:3]} | {lost[0]}
    assert run("scrub", "show", "-o", "json", *login).returncode == 1
    shown = run("scrub", "show", *login)
    assert shown.returncode == 1 and "3 damaged, 1 missing" in shown.stdout, shown

    def whole():
        return all(file_of(cluster, 2, digest).exists() and
                   file_of(cluster, 2, digest).read_bytes() == data
                   for digest, data in blobs + [lost])
    caisson.wait_until(whole, 60, f"node 2 is whole again\n{cluster.logs()}")
    cluster.wait_copies()
    caisson.wait_until(lambda: scrub_of(cluster, 2)["pass"]["healed"] == 4, 10, "and said so")
    assert "4 of them repaired" in run("scrub", "show", *login).stdout
    # Every node's audit trail names the node that found it.
    told = {entry["details"]["digest"]: (entry["kind"], entry["details"]["node"])
            for kind in ("copy.damaged", "copy.missing")
            for entry in cluster.call(3, f"/api/v1/audit/entries?kind={kind}").json()["entries"]}
    assert told == {lost[0]: ("copy.missing", "node-2"),
                    **{digest: ("copy.damaged", "node-2") for digest, _ in blobs[:3]}}, told
    assert cluster.call(2, "/api/v1/scrub", "POST", {"bytes_per_second": -1}).status == 400
    assert cluster.call(2, "/api/v1/scrub", auth=None).status == 401


@pytest.mark.long
def test_a_scrub_brings_back_all_that_a_disk_lost(damaged_cluster):
    """Missing content is found much faster than it is fetched, and none of it may be forgotten."""
    cluster, rate = damaged_cluster, 4 * MIB
    with ThreadPoolExecutor(8) as pool:
        lost = list(pool.map(lambda n: cluster.push_blob(n % 3 + 1, "damage/all",
                                                         content(f"lost {n}", 40)), range(800)))

    def is_whole():
        return all(file_of(cluster, 2, digest).exists() for digest in lost)
    caisson.wait_until(is_whole, 60, "node 2 has all")
    begun = time.monotonic()
    assert cluster.call(2, "/api/v1/scrub", "POST", {"bytes_per_second": rate}).status == 202
    caisson.wait_until(lambda: (scrub_of(cluster, 2)["pass"] or {}).get("finished"), 60, "read")
    assert time.monotonic() - begun > len(lost) * 4096 / rate, "small ones count for a page each"
    for digest in lost:
        file_of(cluster, 2, digest).unlink()
    assert cluster.call(2, "/api/v1/scrub", "POST", {"bytes_per_second": 0}).status == 202
    caisson.wait_until(is_whole, 60, f"node 2 has all again\n{cluster.logs()}")


@pytest.mark.long
def test_a_scrub_keeps_its_rate_and_goes_on_after_a_restart(damaged_cluster):
    cluster = damaged_cluster
    for number in range(12):
        push(cluster, f"rate {number}", MIB)
    begun = time.monotonic()
    assert cluster.call(3, "/api/v1/scrub", "POST", {"bytes_per_second": MIB}).status == 202
    caisson.wait_until(lambda: (scrub_of(cluster, 3)["pass"] or {}).get("blobs", 0) >= 3, 30, "on")
    now = scrub_of(cluster, 3)
    assert now["running"] and now["pass"]["bytes"] <= (time.monotonic() - begun + 2) * MIB, now
    # As if the ten seconds between two saves had passed.
    caisson.wait_until(lambda: scrub_of(cluster, 3)["pass"]["blobs"] >= 4, 30, "a bit further")
    cluster.kill(3)
    cluster.restart(3)
    cluster.wait_ready()
    again = scrub_of(cluster, 3)
    assert again["pass"]["started"] == now["pass"]["started"], again
    assert cluster.call(3, "/api/v1/scrub", "POST", {"bytes_per_second": 0}).status == 202
    done = {}

    def is_done():  # On a slow machine, the pass had ended before, and another one was requested.
        done.update(scrub_of(cluster, 3)["pass"])
        return done["finished"] and done["bytes"] >= 12 * MIB

    caisson.wait_until(is_done, 30, "the end")
    assert done["damaged"] == 0


# --- one blob -------------------------------------------------------------------------------------

def test_a_blob_is_told_about(cluster):
    data = content("told", 5000)
    digest = cluster.push_blob(1, "damage/told", data)
    cluster.push_blob(1, "damage/told-too", data)

    def told():
        answer = cluster.call(2, f"/api/v1/blobs/{digest}").json()
        return answer["state"] == "replicated" and answer
    answer = caisson.wait_until(told, 30, "three copies")
    assert answer["size"] == 5000 and not answer["missing"], answer
    assert {one["name"] for one in answer["holders"]} == {"node-1", "node-2", "node-3"}
    assert {one["repository"] for one in answer["used_by"]} == {"damage/told", "damage/told-too"}
    assert cluster.call(1, f"/api/v1/blobs/{caisson.digest_of(b'no')}").status == 404
    assert cluster.call(1, "/api/v1/blobs/no-digest").status == 400
    assert cluster.call(1, f"/api/v1/blobs/{digest}", auth=None).status == 401
