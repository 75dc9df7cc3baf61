"""A company's week in minutes: all features at once on three real nodes, under faults, against a model.

Each actor (actor.py) owns its repositories and keeps a model of them; all share layers, so that what one deletes
another may need. The seed fixes the choices of each actor and the faults, but not their interleaving.

A new feature joins as an operation of an actor, or as an actor in ACTORS. A new fault is an operation in faults.py."""
import contextlib
import shutil
import tempfile
import threading
import time

import caisson
import fault_io

from . import admin, builds, checks, faults, hotfixes, people, shop, storage, teams, world

ACTORS = (lambda w: teams.Team(w, "a", ("team", "apps")), lambda w: teams.Team(w, "b", ("team", "other")),
          shop.Shop, hotfixes.Hotfixes, builds.Builds, people.People, admin.Admin, faults.Faults)
SETTINGS = ("remote_networks: [127.0.0.1]\nlog_segment_size: 1MiB\ncollect_interval_ms: 100\n"
            "snapshot_threshold: 500\nsnapshot_trailing: 100\n")


def work(week, seconds):
    """Lets all actors work for this time, and until each has begun all its kinds of operations."""
    threads = [threading.Thread(target=week.guarded, args=(actor.work,), name=actor.name, daemon=True)
               for actor in week.actors]
    for thread in threads:
        thread.start()
    week.is_over.wait(seconds)
    end = time.monotonic() + 120 * caisson.BUSY
    while (untried := [name for actor in week.actors for name in actor.untried()]) and not week.is_over.wait(0.2):
        assert time.monotonic() < end, f"never done: {untried}"
    week.is_over.set()
    for thread in threads:
        thread.join(120 * caisson.BUSY)
        assert not thread.is_alive(), f"{thread.name} hangs"


def live(week, seconds):
    week.cli("gc", "update", "--lease", f"{world.LEASE}s", "--force")
    for make in ACTORS + ((storage.Storage,) if week.bucket else ()):
        week.actors.append(make(week))
    admin.apply_settings(week, week.random("first settings"))
    before = checks.resources(week)
    work(week, seconds)
    if week.findings:
        return
    faults.wait_healthy(week)
    week.cli("retention", "run")
    for actor in week.actors:
        for node in world.NODES:
            actor.check(node)
    checks.books_are_right(week)
    checks.audit_trail_has_no_gaps(week)
    for actor in week.actors:
        actor.clear_up()
    checks.nothing_stays(week)
    checks.resources_are_given_back(week, before, is_long=seconds >= 60)


def run(seed, seconds):
    """Returns what went wrong, as a list of texts; then the last one names a copy of the logs."""
    with contextlib.ExitStack() as stack:
        bucket = storage.start(stack)
        controls = stack.enter_context(tempfile.TemporaryDirectory(prefix="caisson-week-disks."))
        cluster = stack.enter_context(contextlib.closing(caisson.Cluster(
            extra=SETTINGS + storage.node_keys(bucket),
            environment={"LD_PRELOAD": str(fault_io.built_in(controls)), "FAULT_IO_CONTROLS": controls})))
        week = stack.enter_context(contextlib.closing(world.World(cluster, bucket, seed)))
        week.guarded(live, week, seconds)
        week.guarded(checks.logs_are_clean, week)
        print(f"seed {seed}: {sum(week.counts.values())} operations, {week.n_faults} faults: {dict(week.counts)}")
        if week.findings:
            kept = tempfile.mkdtemp(prefix="caisson-week.")
            shutil.copy(cluster.dir / "trace", kept)
            for node in world.NODES:
                shutil.copy(cluster.data_dir(node) / "caisson.log", f"{kept}/node-{node}.log")
            week.findings.append(f"The trace of all requests and the nodes' logs are in {kept}")
        return week.findings
