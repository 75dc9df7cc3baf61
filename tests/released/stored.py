"""Stored data of a release: the nodes' directories, as scripts/cluster made them, and what the
nodes answered then."""
import contextlib
import ctypes
import json
import lzma
import os
import pathlib
import re
import subprocess
import tarfile
import tempfile

import yaml

import caisson
import clocks

ANY = {"Accept": ", ".join((caisson.MANIFEST, caisson.INDEX, "*/*"))}
BACKUPS = sorted(pathlib.Path(__file__).parent.glob("*/backup.tar.xz"))
ARCHIVES = sorted({*pathlib.Path(__file__).parent.glob("*/*.tar.xz")} - {*BACKUPS})  # Of the nodes' directories.
CLONE_NEWNET = 0x40000000
AGE = 24 * 3600  # In seconds: how old the stored data is by the clock of its nodes.

# What may differ: why, in the answers to which questions, and where in these.
OF_THE_MOMENT = {
    "when the next collection is, and what it and the last one take": (
        r"/api/v1/gc$", r"^/json/(collected|disk|due|starts_in)\b"),
    "how far the log is": (r"/api/v1/environments/", r"^/json/raft_index$"),
    "whether a directory answers": (
        r"/api/v1/directories", r"/(state|silent_since)$"),
    "how many records the audit trail has: nodes add what they collect": (
        r"/api/v1/audit/entries", r"^/json/entries$"),
    "how many events there are, and which node tells them": (
        r"/api/v1/event-log", r"^/json/(events|last)$|/data/(link|registry)$"),
    "the newest event": (
        r"/api/v1/webhooks", r"/state/newest$"),
    "whether the bucket answers": (
        r"/api/v1/bucket", r"^/json/state/(owned|why_\w+|\w+_failure)$"),
    "how the nodes are doing: all but the members, their labels, and the bucket's lifecycle rules": (
        r"/api/v1/cluster$",
        r"^/json/(?!(cluster|bucket/lifecycle|members(/\d+/(id|name|zone|weight|votes\w*|site|standby))?)$)"),
    "how the sites are doing": (r"/api/v1/sites$", r"/(nodes_up|lag_\w+|is_behind)$"),
    "whether the key of the scanner's robot is valid: it expires after 90 days": (
        r"/api/v1/robots$", r"^/json/robots/1/keys/0/valid$"),
    "when the first user was last used: it is admin, who asks the questions": (
        r"/api/v1/users$", r"^/json/users/0/last_used$"),
    "how a mirror gets on": (r"/api/v1/mirrors", r"/state/"),
    "which request was refused": (r"", r"/detail/request$"),
    "what was found about signatures, kept for 30 days": (
        r"/api/v1/digests/", r"^/json/evidence/"),
}
# The wording of these may change. Of a gate, the result and the code are compared instead.
WORDED = re.compile(r"/gates/\d+/(detail|fix|fixes/\d+)$|/you/why_not$|/detail/hint$")
# Up to level 11, these repeat such a text in other words.
REPEATED = re.compile(r"(/gates/\d+|/you|^/json(/promotions/\d+)?)/(explanation|remedy)$")


@contextlib.contextmanager
def own_network():
    """This thread and what it starts get a loopback of their own, where all ports are free. OSError
    when that is refused."""
    libc = ctypes.CDLL(None, use_errno=True)

    def call(function, *arguments):
        if function(*arguments) != 0:
            raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))

    before = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    try:
        call(libc.unshare, CLONE_NEWNET)
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            call(libc.setns, before, CLONE_NEWNET)
    finally:
        os.close(before)


def numbers(cluster):
    return range(1, cluster.nodes + 1)


def record(path):
    """Returns the content of a file with answers."""
    return json.loads(lzma.decompress(path.read_bytes()))


def record_of(archive):
    return record(archive.with_name(archive.name.replace(".tar.xz", ".answers.json.xz")))


def name_of(archive):
    return "-".join(archive.parts[-2:])


def unpack(archive, directory):
    """Returns when the data was stored, in seconds since 1970."""
    with tarfile.open(archive) as packed:
        packed.extraction_filter = lambda member, _: member  # With its permissions.
        packed.extractall(directory)
        return max(member.mtime for member in packed)


def versions():
    """Returns the folder of each released version. The answers before level 8 lack the version, which was also
    0.1.0."""
    found = {}
    for path in pathlib.Path(__file__).parent.glob("*/stopped.answers.json.xz"):
        status = record(path)["answers"].get("/api/v1/cluster", {"json": {"members": []}})["json"]
        found |= {member["version"]: path.parent for member in status["members"]}
    return found


class Stored(caisson.Cluster):
    """A copy of the stored nodes, run by the program of now. Their ports are those of then. Their clocks are set back
    to the day after the data was stored, because its certificates, keys and approvals expire."""

    def __init__(self, archive):  # pylint: disable=super-init-not-called # That makes a new one.
        self.then = record_of(archive)
        self.nodes, self.base_port = self.then.get("nodes", 3), self.then["port"]
        self.urls = [f"http://127.0.0.1:{self.base_port + i}" for i in numbers(self)]
        self.admin = ("admin", self.then["users"]["admin"])
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="caisson-test.", dir=caisson.CLUSTERS))
        self.lay_out(archive)

    def set_clocks(self, seconds):
        """Lets the programs start at this time, in seconds since 1970. Call it just after a change in self.dir."""
        # The kernel's time, because this process may itself run with libfaketime.
        self.environment = {**clocks.preload(), "FAKETIME": f"{int(seconds - self.dir.stat().st_ctime):+d}"}

    def lay_out(self, archive):
        self.set_clocks(unpack(archive, self.dir) + AGE)
        (self.dir / "history").unlink(missing_ok=True)  # It is about processes of the day when the data was stored.
        for path in self.dir.glob("node-*.yaml"):
            text = path.read_text().replace(self.then["directory"], str(self.dir))
            # A scrub adds to the audit trail, and is due at some age of the data.
            path.write_text(text + "scrub_rate: 0\n")

    def program(self, *arguments):
        """Runs `caisson` with the nodes' clock, and returns its output."""
        done = subprocess.run([caisson.BINARY, *arguments], env={**os.environ, **self.environment},
                              capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, done
        return done.stdout

    def kill_all(self):
        """A clean stop of all takes a while."""
        for node in numbers(self):
            self.kill(node)

    def forget_catalogs(self):
        """Of nodes that do not run: they come back from snapshot and log."""
        for path in self.dir.glob("node-*/meta/*"):
            path.unlink()


class Restored(Stored):
    """Three new nodes. The program of now restores a stored backup on the first, and the others join at their start."""

    def lay_out(self, archive):
        unpack(archive, self.dir / "backup")
        self.set_clocks(self.then["time"] + 60)
        said = self.program("backup", "restore", self.dir / "backup", "--data-dir", self.data_dir(1), "--name",
                            "node-1", "--plain-http",
                            *(f"--{key.replace('_', '-')}={value}" for key, value in self.addresses(1).items()))
        (self.dir / "join-token").touch(0o600)
        (self.dir / "join-token").write_text(re.search(r"^Join token: *(\S+)", said, re.M)[1])
        (self.dir / "admin-password").write_text(self.admin[1])
        (self.dir / "cluster.conf").write_text(f"nodes={self.nodes}\nbase_port={self.base_port}\n")
        for node in numbers(self):
            keys = {"name": f"node-{node}", "data_dir": self.data_dir(node), **self.addresses(node), "scrub_rate": 0}
            if node > 1:
                keys["join"] = {"token_file": f"{self.dir}/join-token", "peers": [self.addresses(1)["data_listen"]]}
            lines = "".join(f"{key}: {value}\n" for key, value in keys.items())
            (self.dir / f"node-{node}.yaml").write_text(caisson.quick(lines))

    def addresses(self, node):
        return {key: f"127.0.0.1:{self.base_port + offset + node}"
                for key, offset in (("listen", 0), ("raft_listen", 100), ("data_listen", 200))}


def answer(cluster, node, question):
    """What is kept of an answer: JSON as it is, the digest of other content, what headers tell."""
    got = cluster.call(node, question, headers=ANY)
    kept = {"status": got.status}
    for name in ("Docker-Content-Digest", "Range"):
        if name in got.headers:
            kept[name] = got.headers[name]
    if got.headers.get("Content-Type", "").startswith("application/json"):
        kept["json"] = got.json()
    elif got.body:
        kept["sha256"] = caisson.digest_of(got.body)
    return kept


def differences(cluster, node, answers):
    """Where this node does not answer as it is in answers, by question."""
    for question, before in answers.items():
        yield from _settled_differences(cluster, node, question, before)


def _settled_differences(cluster, node, question, before):
    """After an upgrade, the leader verifies signatures again if the verifier has changed. Gates wait meanwhile."""
    def compare():
        now = answer(cluster, node, question)
        found = list(_differences_of(question, before, now))
        return found, bool(found and re.search("EVIDENCE_UNVERIFIED|not (been )?verified yet", json.dumps(now)))

    found, is_verifying = compare()  # Outside wait_until(), which would hide a request that gets no answer.
    if not is_verifying:
        return found
    caisson.wait_until(lambda: not compare()[1], 20, f"the evidence in {question} is verified")
    return compare()[0]


def _differences_of(question, before, now):
    if now == before:
        return  # The quick way, for most.
    now = dict(_leaves(now))
    for place, value in _leaves(before):
        if now.get(place) != value and not (
                _is_of_the_moment(question, place) or _is_kept_longer(question, place, value, now.get(place)) or
                _is_named_by_version(question, place, value, now.get(place)) or
                _has_new_default(question, place, value, now.get(place)) or
                _is_decided_by_the_head(question, place, value, now) or _says_head(place, value, now.get(place))):
            yield f"{question} {place}: {now.get(place, 'gone')}, was {value}"


def _leaves(value, place=""):
    """(place, value) of all that is in it. New fields of an object do not count, new entries of a
    list do."""
    if isinstance(value, (dict, list)):
        yield place, "an object" if isinstance(value, dict) else f"a list of {len(value)}"
        for key, inner in value.items() if isinstance(value, dict) else enumerate(value):
            yield from _leaves(inner, f"{place}/{key}")
    elif value and place == "/json/yaml":
        yield place, json.dumps(yaml.safe_load(value), default=str)  # The values count, but not their layout.
    elif value and WORDED.search(place):
        yield place, "a text"
    elif value and place.endswith("/summary") and value.startswith("gate "):
        yield place, value.partition(":")[0]
    elif not REPEATED.search(place):
        yield place, value


def _is_kept_longer(question, place, before, now):
    """Before level 9, the limit for untagged images ignored pulls. An image may stay longer, but never go sooner."""
    return "/api/v1/gc/why/" in question and place.endswith("/until") and bool(before and now) and now > before


def _is_named_by_version(question, place, before, now):
    """Before level 10, a lockfile gave an image its last tag, such as "latest", even if it had a version."""
    return bool("/lock?" in question and "tag=" not in question and re.fullmatch(r"/json/images/\d+/tag", place) and
                re.fullmatch(r"\D+", str(before)) and re.fullmatch(r"\d+\.\d+\.\d+", str(now)))


def _has_new_default(question, place, before, now):
    """Level 12 gives rules seven days to undo a removal, and adds its changes of defaults to the audit trail."""
    if question.startswith("/api/v1/retention") and place.endswith("/undo"):
        return (before, now) == ("3d", "7d")
    return question.startswith("/api/v1/audit/entries") and place == "/json/last" and (now or 0) > before


def _is_decided_by_the_head(question, place, before, now):
    """From level 12 on, a lockfile always pins heads. And an open promotion of an image without a name would leave
    the head "1" in place, which counts as a version. now: all leaves of the answer."""
    if "/lock?" in question:
        return (place, before, now.get(place)) == ("/json/leading", False, True)
    effect = re.fullmatch(r"(.*)/releases/0/(leader/(digest|name)|summary)", place)
    return bool(effect and now.get(f"{effect[1]}/state") in ("awaiting_approval", "blocked") and
                now.get(f"{effect[1]}/releases/0/entering/0/name", "").startswith("sha256:") and
                now.get(f"{effect[1]}/releases/0/leader/name") == "1")


def _says_head(place, before, now):
    """The summaries of releases now call the leading release the head."""
    if not place.endswith("/summary") or not isinstance(before, str):
        return False
    for old, new in (("current and leading", "current, and the head"), ("the leading release", "the head"),
                     ("leads afterwards", "is the head afterwards"), ("still leads", "remains the head")):
        before = before.replace(old, new)
    return before == now


def _is_of_the_moment(question, place):
    return any(re.search(asked, question) and re.search(where, place)
               for asked, where in OF_THE_MOMENT.values())
