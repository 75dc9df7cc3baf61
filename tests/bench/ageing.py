"""The section `ageing` of scripts/bench: do the memory and the catalog of a node level off under steady use?

One node takes 50 builds a day, with retention rules, a limit for untagged images and 30 days of history. libfaketime
moves its monotonic clock together with its time of day, so the node sees time pass, and not a clock that is wrong."""
import argparse
import base64
import contextlib
import ctypes
import dataclasses
import json
import pathlib
import re
import socket
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import BinaryIO

import caisson
import clocks
import rivals

BUILDS_A_DAY = 50
SERVICES = 10
PROMOTED = 5  # Every fifth build of a service is promoted.
MANIFEST_SIZE = 2000  # As with ten layers. The node caches manifests, so their size matters.
STEP_DAYS = 10  # libuv cannot handle more than 24 days within one wait.
ROWS = 8  # Of the first table.
MIB = 2**20
# The work of ten days arrives at once, so collection is made faster. A scrub in each step would only cost time.
CONFIGURATION = "workers: 1\ncollect_interval_ms: 100\ncollect_rate: 100000\nscrub_interval_hours: 2400\n"
SETTINGS = (
    ("pipelines/shop", {"pipeline": "shop", "stages": [
        {"name": "dev", "repos": "dev/*", "write": "open"},
        {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev"}]}),
    ("retention/builds", {"repositories": ["dev/**"], "keep": {"newest": 5, "within": "14d"}}),
    ("retention/releases", {"repositories": ["prod/**"], "stages": ["prod"], "keep": {"newest": 10}}),
    ("gc/settings", {"untagged": "7d"}),
    ("gc/settings", {"audit": "30d", "tag_history": "30d", "promotions": "30d"}))


class LmdbStat(ctypes.Structure):
    """MDB_stat of lmdb.h."""
    _fields_ = [("page_size", ctypes.c_uint), ("depth", ctypes.c_uint), ("branch_pages", ctypes.c_size_t),
                ("leaf_pages", ctypes.c_size_t), ("overflow_pages", ctypes.c_size_t), ("entries", ctypes.c_size_t)]


@dataclasses.dataclass
class Sample:
    """All sizes are in bytes."""
    day: int
    memory: int  # Resident, without the pages of files.
    file: int
    tables: dict[str, tuple[int, int]]  # The number of records and the size of their pages, by name.


def read_tables(path: pathlib.Path) -> dict[str, tuple[int, int]]:
    """Reads a catalog's file without a lock, so the node must be idle."""
    no_subdirectory, read_only, no_lock = 0x4000, 0x20000, 0x400000
    lmdb = ctypes.CDLL("liblmdb.so.0")
    names = re.findall(r'X\(TABLE_\w+, "(.+?)"\)', (caisson.ROOT / "store/catalog/table.h").read_text())
    env, txn, table, stat = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_uint(), LmdbStat()
    tables = {}

    def check(code: int) -> None:
        if code != 0:
            raise OSError(f"cannot read {path}: LMDB returned {code}")

    with contextlib.ExitStack() as stack:
        check(lmdb.mdb_env_create(ctypes.byref(env)))
        stack.callback(lmdb.mdb_env_close, env)
        check(lmdb.mdb_env_set_maxdbs(env, len(names)))
        check(lmdb.mdb_env_open(env, bytes(path), no_subdirectory | read_only | no_lock, 0))
        check(lmdb.mdb_txn_begin(env, None, read_only, ctypes.byref(txn)))
        stack.callback(lmdb.mdb_txn_abort, txn)
        for name in names:
            check(lmdb.mdb_dbi_open(txn, name.encode(), 0, ctypes.byref(table)))
            check(lmdb.mdb_stat(txn, table, ctypes.byref(stat)))
            tables[name] = stat.entries, stat.page_size * (stat.branch_pages + stat.leaf_pages + stat.overflow_pages)
    return tables


def take_sample(cluster: caisson.Cluster, day: int) -> Sample:
    status = pathlib.Path(f"/proc/{cluster.pid(1)}/status").read_text()
    path, = cluster.data_dir(1).rglob("*.mdb")
    return Sample(day, int(status.split("RssAnon:")[1].split()[0]) * 1024, path.stat().st_size, read_tables(path))


def requests_of(cluster: caisson.Cluster, number: int) -> Iterator[tuple[str, str, bytes, int]]:
    """The method and path, content type, body and expected status of each request of one build."""
    name, tag = f"dev/s{number % SERVICES}", f"b{number}"
    config, layer, manifest = cluster.image(number, layer_size=100)
    manifest = manifest.ljust(MANIFEST_SIZE)
    for blob in (config, layer):
        yield f"POST /v2/{name}/blobs/uploads/?digest={caisson.digest_of(blob)}", "application/octet-stream", blob, 201
    digest = caisson.digest_of(manifest)
    yield f"PUT /v2/{name}/manifests/{digest}?tag={tag}&tag=latest", caisson.MANIFEST, manifest, 201
    yield f"GET /v2/{name}/manifests/{tag}", caisson.MANIFEST, b"", 200
    if number // SERVICES % PROMOTED == 0:
        promotion = {"pipeline": "shop", "to": "prod", "wait": 60, "items": [{"repo": name, "tag": tag}]}
        yield "POST /api/v1/promotions", "application/json", json.dumps(promotion).encode(), 200


def read_answer(stream: BinaryIO) -> caisson.Answer:
    """http.client would take more CPU time than the node."""
    status, size = int(stream.readline().split()[1]), 0
    while line := stream.readline().strip().lower():
        if line.startswith(b"content-length:"):
            size = int(line.split(b":")[1])
    return caisson.Answer(status, {}, stream.read(size))


def build(cluster: caisson.Cluster, numbers: range) -> None:
    """All services build at the same time, so that their commands share log entries."""
    login = base64.b64encode(":".join(cluster.admin).encode()).decode()
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(socket.create_connection(("127.0.0.1", cluster.base_port + 1), 60))
                       for _ in range(SERVICES)]
        streams = [stack.enter_context(connection.makefile("rb")) for connection in connections]
        for first in numbers[::SERVICES]:
            for requests in zip(*(requests_of(cluster, first + service) for service in range(SERVICES))):
                for connection, (line, kind, body, _) in zip(connections, requests):
                    connection.sendall(f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic {login}\r\n"
                                       f"Content-Type: {kind}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
                for stream, (*_, status) in zip(streams, requests):
                    caisson.expect(read_answer(stream), status)


def wait_for_cleanup(cluster: caisson.Cluster) -> None:
    """Returns when retention has run, and the node has then applied nothing for a while."""
    def applied() -> int:
        return cluster.status(1)["node"]["applied_index"]

    def is_idle() -> bool:
        before = applied()
        caisson.let_pass(0.3)
        return applied() == before

    run = cluster.call(1, "/api/v1/retention-runs", "POST").json()["run"]
    caisson.wait_until(lambda: cluster.call(1, "/api/v1/retention-runs").json()["done"] >= run, 30, "retention has run")
    caisson.wait_until(is_idle, 30, "the node is idle")


def set_clock(cluster: caisson.Cluster, clock: pathlib.Path, day: float) -> None:
    clocks.set_days(clock, day)
    caisson.let_pass(1.05 - time.time() % 1)  # libfaketime reads its file when a new second has begun.
    cluster.wait_ready()


def rest(cluster: caisson.Cluster, clock: pathlib.Path, day: int) -> None:
    """Lets the node be idle for a few seconds of its own time, so that it takes a snapshot now if one is due. No page
    of the catalog is reused during a snapshot, so the work of ten days beside one would triple the file."""
    def is_done() -> bool:
        return re.findall(r"snapshot at index \d+ (\w+)", cluster.log(1))[-1:] != ["started"]

    set_clock(cluster, clock, day + 0.0001)
    caisson.let_pass(0.1)
    caisson.wait_until(is_done, 30, "the snapshot is finished")


def age(cluster: caisson.Cluster, clock: pathlib.Path, days: int) -> Iterator[Sample]:
    for path, body in SETTINGS:
        caisson.expect(cluster.call(1, f"/api/v1/{path}", "PUT", body), 200)
    wait_for_cleanup(cluster)
    for day in range(0, days, STEP_DAYS):
        set_clock(cluster, clock, day)
        build(cluster, range(day * BUILDS_A_DAY, (day + STEP_DAYS) * BUILDS_A_DAY))
        wait_for_cleanup(cluster)
        yield take_sample(cluster, day + STEP_DAYS)
        rest(cluster, clock, day)


def levels_off(samples: list[Sample], name: str) -> str:
    """The first day on which the table had 99% of the records that it ever had."""
    most = max(sample.tables[name][0] for sample in samples)
    first = next(sample for sample in samples if sample.tables[name][0] >= 0.99 * most)
    return "**still rising**" if first in samples[-2:] else str(first.day)


def report(samples: list[Sample], say: Callable[..., None]) -> None:
    say("| day | own memory, MiB | catalog's file, MiB | its tables, MiB | records |")
    say("|---|---|---|---|---|")
    for sample in reversed(samples[::-max(1, len(samples) // ROWS)]):
        records, size = map(sum, zip(*sample.tables.values()))
        say(f"| {sample.day} | {sample.memory / MIB:.1f} | {sample.file / MIB:.1f} | {size / MIB:.1f} | {records:,} |")
    say()
    say("The tables that are larger than 1 MiB, or are still rising:")
    say()
    say("| table | records | MiB | levels off on day |")
    say("|---|---|---|---|")
    for name, (records, size) in sorted(samples[-1].tables.items(), key=lambda item: -item[1][1]):
        day = levels_off(samples, name)
        if size > MIB or not day.isdigit():
            say(f"| {name} | {records:,} | {size / MIB:.1f} | {day} |")
    say()


def bench_ageing(options: argparse.Namespace, say: Callable[..., None]) -> None:
    say("## Ageing")
    say()
    if clocks.faketime() is None:
        raise rivals.Missing("libfaketime (Debian's faketime) is not installed")
    with tempfile.TemporaryDirectory(prefix="caisson-bench.") as directory:
        clock = pathlib.Path(directory) / "clock"
        clocks.set_days(clock, 0)
        environment = clocks.preload() | {"FAKETIME_DONT_FAKE_MONOTONIC": "0", "FAKETIME_CACHE_DURATION": "0",
                                          "FAKETIME_TIMESTAMP_FILE": str(clock)}
        with contextlib.closing(caisson.Cluster(1, extra=CONFIGURATION, environment=environment)) as cluster:
            samples = list(age(cluster, clock, options.days))
    say(f"One node with {BUILDS_A_DAY} builds a day, in steps of {STEP_DAYS} days; {options.busy()}.")
    say()
    report(samples, say)
