"""An entry that crashes every node, and recovery from what a data directory has left."""
import json
import os
import re
import shutil
import signal
import subprocess

import pytest

import caisson
from recovering import REPOSITORY, pull, recover, start_alone

BUG = """#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
struct value { size_t size; void *data; };
static int overflow(void) { volatile char room[1000] = {1}; return overflow() + room[0]; }
int mdb_put(void *txn, unsigned table, struct value *key, struct value *value, unsigned flags)
{
    static __typeof__(mdb_put) *real;
    real = real ? real : dlsym(RTLD_NEXT, "mdb_put");
    if (memmem(key->data, key->size, "poison", 6)) { overflow(); }
    return real(txn, table, key, value, flags);
}"""
NAMED = re.compile(r"applied log entry (\d+) \(command manifest\.put\).*--before \1 ")


@pytest.fixture
def bug(tmp_path, monkeypatch):
    """A library for LD_PRELOAD that overflows the stack when a key with "poison" is stored. A sanitizer must leave
    that crash to the program's own handler."""
    monkeypatch.setenv("ASAN_OPTIONS", "handle_segv=0", prepend=":")
    path = tmp_path / "bug.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-o", str(path), "-"], input=BUG, text=True, check=True)
    return str(path)


def report_of(cluster, node, *options):
    code, told, errors = recover(cluster, node, "-o", "json", *options)
    assert code == 0, errors
    return json.loads(told)["report"]


@pytest.mark.expects_crash("SIGSEGV")
def test_poison__recovery_stops_before_the_entry_that_the_log_names(nodes, bug, monkeypatch):
    cluster = nodes(1)
    digests = {tag: cluster.push_image(1, REPOSITORY, tag, tag) for tag in ("good", "poison", "later")}
    cluster.kill(1)
    cluster.launch(1, LD_PRELOAD=bug)
    assert cluster.wait_exit(1) == -signal.SIGSEGV
    index = NAMED.search(cluster.log(1))[1]

    with monkeypatch.context() as patch:
        patch.setenv("LD_PRELOAD", bug)
        code, _, errors = recover(cluster, 1)
        assert code == -signal.SIGSEGV and NAMED.search(errors)[1] == index, errors
        assert [recover(cluster, 1, "--before", wrong)[0] for wrong in ("0", "1", "-5", "x")] == [64] * 4
        given_up = report_of(cluster, 1, "--before", index, "--dry-run")["given_up"]
        code, told, errors = recover(cluster, 1, "--before", index)
    assert [(change["actor"], change["object"]) for change in given_up if change["command"] == "manifest.put"] == [
        ("admin", f"{REPOSITORY}:poison"), ("admin", f"{REPOSITORY}:later")]
    assert code == 0 and f"  {index}  {given_up[0]['time']}  admin  manifest.put  " in told, (told, errors)
    kept = (cluster.data_dir(1) / "quarantine" / "member" / "log").glob("segment-*")
    assert any(b"poison" in path.read_bytes() for path in kept)

    cluster.environment = {"LD_PRELOAD": bug}
    start_alone(cluster, 1)
    assert {tag: pull(cluster, 1, tag) for tag in digests} == {"good": digests["good"], "poison": None, "later": None}


@pytest.mark.slow
def test_poison__a_clean_catalog_that_has_the_entry_is_not_used(nodes):
    cluster = nodes(1)
    good = cluster.push_image(1, REPOSITORY, "good", "good")
    assert cluster.stop(1) == 0
    index = int((cluster.data_dir(1) / "meta" / "clean").read_text().split()[4]) + 1
    start_alone(cluster, 1)
    cluster.push_image(1, REPOSITORY, "bad", "bad")
    assert cluster.stop(1) == 0
    assert report_of(cluster, 1, "--before", str(index))["last_index"] == index - 1
    start_alone(cluster, 1)
    assert (pull(cluster, 1, "good"), pull(cluster, 1, "bad")) == (good, None)


@pytest.mark.slow
@pytest.mark.parametrize("deleted, has_all", [
    (["log/segment-*"], True), (["log", "snapshots"], True), (["meta/*.mdb"], True), (["log", "meta"], False)])
def test_recovery__uses_what_is_left_even_after_a_failed_start(nodes, deleted, has_all):
    cluster = nodes(1, extra="snapshot_threshold: 16")
    digests = {f"v{i}": cluster.push_image(1, REPOSITORY, f"v{i}", i) for i in range(16)}
    caisson.wait_until(lambda: cluster.log(1).count(" finished") >= 2, 30, "two snapshots")
    assert cluster.stop(1) == 0
    for path in [path for pattern in deleted for path in cluster.data_dir(1).glob(pattern)]:
        (shutil.rmtree if path.is_dir() else os.unlink)(path)
    if deleted == ["meta/*.mdb"]:
        code, _, errors = recover(cluster, 1)
        assert code != 0 and "needs no recovery" in errors, errors
    else:
        for _ in range(2):
            cluster.launch(1)
            assert cluster.wait_exit(1) == 1
        report = report_of(cluster, 1)
        assert report["damage"] and report["last_time"] and report["last_term"] > 0, report
    start_alone(cluster, 1)
    for tag in digests if has_all else ["v0"]:
        assert pull(cluster, 1, tag) == digests[tag]
