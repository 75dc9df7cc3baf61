"""Changes the settings of all actors as one document, looks at lists, and restores backups."""
import shutil
import subprocess
import tempfile

import caisson

from . import images, storage, world
from .actor import Actor, operation

LISTS = ("usage", "board?pipeline=shop", "search?q=t1", "repositories?order=newest", "retention-preview", "gc/preview",
         "activity", "audit/entries?order=newest", "environments/prod?pipeline=shop", "candidates?pipeline=shop",
         "tag-ends", "lost")


def apply_settings(week, rng):
    documents = [{"kind": "gc", "lease": f"{world.LEASE}s"}]
    kinds = {"gc"}
    for actor in week.actors:
        for kind, entries in actor.settings(rng).items():
            kinds.add(kind)  # It is pruned even if it has no entries.
            documents += [{"kind": kind, **entry} for entry in entries]
    folder = week.file("settings/all.yaml", *documents).parent
    options = ["-f", folder, "--prune", *(f"--kind={kind}" for kind in sorted(kinds))]
    week.cli("apply", *options)
    week.cli("config", "diff", *options)


class Restored:
    """A new cluster of one node from a backup, with as much of a World as a pull needs."""

    def __init__(self, week, backups):
        self.admin, self.base_port = week.cluster.admin, caisson.free_base_port(1)
        self.directory = tempfile.mkdtemp(dir=week.cluster.dir)
        self.process = None
        self.week, self.backups = week, backups

    def start(self):
        client, log, content = (f"127.0.0.1:{self.base_port + offset}" for offset in (1, 101, 201))
        data = f"{self.directory}/data"
        done = self.week.try_cli("backup", "restore", self.backups, "--data-dir", data, "--name", "new", "--plain-http",
                                 "--listen", client, "--raft-listen", log, "--data-listen", content)
        assert done.returncode == 0, done
        config = self.week.cluster.dir / "restored.yaml"
        config.write_text(f"data_dir: {data}\nlisten: {client}\nlog_segment_size: 1MiB\n"
                          f"{storage.node_keys(self.week.bucket)}")
        self.process = subprocess.Popen([caisson.BINARY, "serve", "--config", config], stdout=self.week.trace,
                                        stderr=subprocess.STDOUT)
        caisson.wait_until(lambda: self.ask("GET", "/readyz").status == 200, 30, "the restored node is ready")

    def ask(self, method, path):
        """Outlasts an outage of the bucket."""
        def definite():
            url = f"http://127.0.0.1:{self.base_port + 1}{path}"
            answer = caisson.request(url, method, None, world.ACCEPT, self.admin)
            if answer.status == 503:
                raise caisson.Unavailable(answer)
            return answer
        return caisson.wait_until(definite, 30, f"the restored node answers {path}")

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory)
        caisson.release_base_port(self.base_port)


class Admin(Actor):
    pause = 0.7

    def __init__(self, week):
        super().__init__(week, "admin")

    @operation(4)
    def apply_settings(self):
        apply_settings(self.week, self.rng)

    @operation(6)
    def run_retention(self):
        self.week.api("POST", "retention-runs", {})

    @operation(2)
    def collect(self):
        self.week.api("POST", "gc", {})

    @operation(4)
    def look(self):
        for path in LISTS:
            self.week.api("GET", path)

    @operation(2)
    def back_up_and_restore(self):
        """What had to be there before and after the backup is in it."""
        def kept():
            return set().union(*(actor.kept() for actor in self.week.actors))
        storage.keep_deleted(self.week, "1h")  # The restored cluster reads the same objects.
        backups, before = self.week.cluster.dir / "backups", kept()
        self.week.cli("backup", "create", backups, "--keep", 2)
        needed = before & kept()
        assert (done := self.week.try_cli("backup", "verify", backups)).returncode == 0, done
        restored = Restored(self.week, backups)
        try:
            restored.start()
            for repository, digest, _ in needed:
                wrong = images.flaw(restored, repository, digest)
                assert not wrong, f"in the restored cluster: {wrong}"
        finally:
            restored.close()
        storage.keep_deleted(self.week, "0s")
