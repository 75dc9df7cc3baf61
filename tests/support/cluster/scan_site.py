"""A scanner as people set it up, with real `caisson scan worker` processes: for tests and for scripts/bench."""
import contextlib
import itertools
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

import caisson
import scanning

_numbers = itertools.count(1)


def _path_for(program, folder):
    """Returns the worker's PATH. Its sandbox shows only the system's folders, and our Python may be elsewhere. So for
    a stand-in, the worker finds a bwrap in this folder that adds the interpreter. Real scanners get no addition."""
    if not os.path.isfile(program) or not (bwrap := shutil.which("bwrap")):
        return os.environ["PATH"]
    with open(program, "rb") as file:
        if b"python3" not in file.readline(100):
            return os.environ["PATH"]
    python = pathlib.Path(sys.executable).resolve()
    prefix = str(python.parents[1])
    command = shlex.join([bwrap, "--ro-bind", prefix, prefix, "--setenv", "PATH", str(python.parent)])
    folder.mkdir(exist_ok=True)
    (folder / "bwrap").write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    (folder / "bwrap").chmod(0o755)
    return f"{folder}:{os.environ['PATH']}"


class Site:
    """A scanner of its own, which covers the repositories below its name. Its workers talk to one node."""

    def __init__(self, cluster, place, tool="trivy", program=scanning.STAND_IN, node=1, covers=None):
        self.cluster, self.tool, self.node = cluster, tool, node
        self.name = f"site{next(_numbers)}"
        self.repository = f"{covers or self.name}/web"
        self.file, self.log, self.scratch = (place / f"{self.name}.{end}" for end in ("yaml", "log", "tmp"))
        self.scratch.mkdir()
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(place), "TMPDIR": str(self.scratch)}
        self.environment |= {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
        self.age = 3600
        self.push_database()
        self.command("scanner", "create", self.name, "--tool", tool, "--database", f"db/{self.name}:2",
                     "--repositories", f"{covers or self.name}/**", "--worker-file", self.file)
        self.set(program=program)

    def close(self):
        """Its results go with it; they would show beside those of other scanners."""
        self.command("scanner", "delete", self.name, "--yes")

    def command(self, *arguments):
        """Runs a command as the administrator; returns its output."""
        user, password = self.cluster.admin
        login = {"CAISSON_URL": self.cluster.url(self.node), "CAISSON_USER": user, "CAISSON_PASSWORD": password}
        done = subprocess.run([caisson.BINARY, *arguments], env=self.environment | login, capture_output=True,
                              text=True, timeout=120, check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def set(self, **keys):
        """Changes keys of the worker's file."""
        text = re.sub(rf"(?m)^({'|'.join(keys)}):.*\n", "", self.file.read_text())
        self.file.write_text(text + "".join(f"{key}: {value}\n" for key, value in keys.items()))
        if "program" in keys:
            self.environment["PATH"] = _path_for(keys["program"], self.file.with_suffix(".bin"))

    def push_database(self, *more):
        """Each is newer than the one before. more: advisories beside the usual ones."""
        self.age -= 60
        database = scanning.database(self.tool, (*scanning.ADVISORIES, *more), self.age)
        return scanning.push(self.cluster, f"db/{self.name}:2", database, self.node)

    def push(self, tag, image):
        return scanning.push(self.cluster, f"{self.repository}:{tag}", image, self.node)

    def once(self, code=0, timeout=600, binary=caisson.BINARY, **more):
        """Runs a worker until nothing waits; returns what it printed."""
        done = subprocess.run([binary, "scan", "worker", "--config", self.file, "--once"], env=self.environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=timeout, check=False,
                              **more)
        assert done.returncode == code, f"exit code {done.returncode}:\n{done.stdout}"
        return done.stdout

    @contextlib.contextmanager
    def worker(self, **more):
        """A worker that keeps running, and writes to self.log."""
        with open(self.log, "ab") as log, subprocess.Popen([caisson.BINARY, "scan", "worker", "--config", self.file],
                                                           env=self.environment, stdout=log, stderr=log,
                                                           **more) as process:
            try:
                yield process
            finally:
                process.kill()

    def scans(self, digest):
        """What the registry knows about an image: "reports", "failures", the "list" of findings, "advisories"."""
        answer = self.cluster.call(
            self.node, f"/api/v1/repositories/{self.repository}/images/{digest}?vulnerabilities=list&advisories=true")
        caisson.expect(answer, 200)
        return answer.json()["vulnerabilities"]

    def found(self, digest):
        """The CVEs of an image's one result; None while it has none."""
        scans = self.scans(digest)
        assert len(scans["reports"]) <= 1, scans
        return {one["vulnerability"] for one in scans["list"]} if scans["reports"] else None

    def gaps(self, digest):
        """What the scanner could not judge in an image: the sentences by reason."""
        report, = self.scans(digest)["reports"]
        return {one["reason"]: one["text"] for one in report["incomplete"]}

    def push_java_index(self, jars):
        """Each is newer than the one before; the first also gives it to the scanner. Returns its digest."""
        self.age -= 60
        index = scanning.database_of(scanning.java_index_files(jars, self.age))
        digest = scanning.push(self.cluster, f"db/{self.name}-java:1", index, self.node)
        self.command("scanner", "update", self.name, "--java-database", f"db/{self.name}-java:1")
        return digest

    def layer_bytes(self):
        """Bytes of blobs that the workers' node has sent, to anybody."""
        text = self.cluster.call(self.node, "/metrics").body.decode()
        return int(re.search(r'(?m)^caisson_http_response_bytes_total\{[^}]*kind="pull_blob"[^}]*} (\d+)', text)[1])
