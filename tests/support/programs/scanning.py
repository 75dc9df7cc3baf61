"""What tests of scans need: the real scanners, databases for them, tiny images, and a stand-in for Trivy.

    scanning.push(cluster, "scan/db:2", scanning.database("trivy"))
    digest = scanning.push(cluster, "dev/web:1", scanning.image(scanning.BAD))
    program = scanning.program("trivy")       # in long tests; in others, scanning.STAND_IN

The databases are written here, in the formats of the tools, with made-up advisories."""
import collections
import datetime
import gzip
import hashlib
import io
import json
import pathlib
import sqlite3
import struct
import subprocess
import tarfile
import tempfile

import conda_tool

TOOLS = ("trivy", "grype")
STAND_IN = pathlib.Path(__file__).resolve().with_name("stand-in-trivy")
MISBEHAVIOURS = ("hang", "flood", "fill", "fail", "silent")

CVE, FIXED = "CVE-2026-75803", "3.0.22-1~deb12u1"
BAD, GOOD = "3.0.20-1~deb12u2", "3.0.22-1~deb12u2"  # Versions of libssl3.
# Made-up releases. Trivy has a built-in end-of-life date for each real one, and reports scans as incomplete after it.
DEBIAN, NEXT_DEBIAN, ALPINE = "98", "99", "3.99"

# package: the source package. fixed: a version, or None. source: "debian", for Trivy also "alpine", or one of
# LANGUAGES. release: of the system.
Advisory = collections.namedtuple("Advisory", "id package fixed severity release source",
                                  defaults=("high", DEBIAN, "debian"))
# By Trivy's name: Grype's names for the kind of package and for its versions.
LANGUAGES = {"maven": ("java-archive", "maven"), "pip": ("python", "python"), "npm": ("npm", "semver"),
             "go": ("go-module", "go"), "rubygems": ("gem", "gem"), "cargo": ("rust-crate", "semver"),
             "nuget": ("dotnet", "semver"), "composer": ("php-composer", "semver")}
ADVISORIES = (Advisory(CVE, "openssl", FIXED),)
# By the name of each language: an advisory by which a worker sees that a database knows it.
OF_PROBES = {"Java": Advisory("CVE-2021-44228", "org.apache.logging.log4j:log4j-core", "2.15.0", source="maven"),
             "Python": Advisory("CVE-2021-33503", "urllib3", "1.26.5", source="pip"),
             "JavaScript": Advisory("CVE-2021-44906", "minimist", "1.2.6", source="npm"),
             "Go": Advisory("CVE-2021-38561", "golang.org/x/text", "0.3.7", source="go"),
             "Ruby": Advisory("CVE-2022-30123", "rack", "2.0.9", source="rubygems"),
             "Rust": Advisory("CVE-2021-25900", "smallvec", "1.6.1", source="cargo"),
             ".NET": Advisory("CVE-2018-1285", "log4net", "2.0.10", source="nuget"),
             "PHP": Advisory("CVE-2022-29248", "guzzlehttp/guzzle", "7.4.3", source="composer")}

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"
CONFIG = "application/vnd.oci.image.config.v1+json"
LAYER = "application/vnd.oci.image.layer.v1.tar+gzip"


def program(tool):
    """The path of the real scanner. Skips the test if it cannot be had."""
    try:
        return conda_tool.install(*{"trivy": conda_tool.TRIVY, "grype": conda_tool.GRYPE}[tool])
    except conda_tool.CannotRun as why:
        import pytest  # Benchmarks use this module without it.
        return pytest.skip(str(why))


def why_no_sandbox():
    """Why bubblewrap does not work here, as in many containers; None if it does."""
    try:
        done = subprocess.run(["bwrap", "--unshare-all", "--unshare-user", "--ro-bind", "/", "/", "--dev", "/dev",
                               "true"], capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return "bubblewrap is not installed"
    return f"bubblewrap does not work here: {done.stderr.strip()}" if done.returncode != 0 else None


# --- artifacts ------------------------------------------------------------------------------------

def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def _descriptor(media_type, data):
    return {"mediaType": media_type, "digest": digest_of(data), "size": len(data)}


def tar_of(files):
    """files: bytes by path."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for path, content in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            entry.mode = 0o755 if content.startswith(b"\x7fELF") else 0o644
            archive.addfile(entry, io.BytesIO(content))
    return out.getvalue()


class Artifact:
    """A manifest, with its blobs or the artifacts that it lists."""

    def __init__(self, manifest, blobs=(), children=(), platform=None):
        self.media_type, self.manifest = manifest["mediaType"], json.dumps(manifest).encode()
        self.digest = digest_of(self.manifest)
        self.blobs, self.children, self.platform = blobs, children, platform


def artifact(config, layers, config_type=CONFIG, layer_type=LAYER, platform=None):
    return Artifact({"schemaVersion": 2, "mediaType": MANIFEST, "config": _descriptor(config_type, config),
                     "layers": [_descriptor(layer_type, layer) for layer in layers]},
                    (config, *layers), platform=platform)


def push(cluster, name, what, node=1):
    """Pushes an artifact as REPOSITORY:TAG, or by digest if name has no tag. Returns its digest."""
    repository, _, tag = name.partition(":")
    for child in what.children:
        push(cluster, repository, child, node)
    for blob in what.blobs:
        cluster.push_blob(node, repository, blob)
    answer = cluster.put_manifest(node, repository, tag or what.digest, what.manifest, what.media_type)
    assert answer.status == 201, answer
    return what.digest


# --- images ---------------------------------------------------------------------------------------

def _system_files(libssl3, system, architecture, packages):
    name, _, release = system.partition(" ")
    status = "".join(f"Package: {package}\nStatus: install ok installed\nArchitecture: {architecture}\n"
                     f"Source: {'openssl' if package == 'libssl3' else package}\nVersion: {version}\n\n"
                     for package, version in {"libssl3": libssl3, **packages}.items())
    files = {"etc/os-release": f'ID={name}\nVERSION_ID="{release}"\n'.encode()} if name else {}
    files["var/lib/dpkg/status"] = status.encode()
    if name == "debian":
        files["etc/debian_version"] = f"{release}.1\n".encode()
    return files


def _zeros(mebibytes):
    """(A layer with one file of that size, its diff_id). gzip members may follow each other."""
    entry = tarfile.TarInfo("zeros")
    entry.size = mebibytes << 20
    piece, hasher = bytes(1 << 20), hashlib.sha256(entry.tobuf())
    for _ in range(mebibytes):
        hasher.update(piece)
    hasher.update(bytes(1024))
    head, body, end = (gzip.compress(part, mtime=0) for part in (entry.tobuf(), piece, bytes(1024)))
    return head + body * mebibytes + end, "sha256:" + hasher.hexdigest()


def image(libssl3=BAD, seed="", *, architecture="amd64", system=f"debian {DEBIAN}", packages=None, files=None,
          misbehave=None, zeros_mib=0):
    """An image that scanners take for that system with that version of libssl3; None: one without any system.

    seed: makes its digest and its layer different. packages: more of them, versions by name. files: more of them,
    bytes by path. misbehave: one of MISBEHAVIOURS, for the stand-in. zeros_mib: a second layer unpacks to so much."""
    content = {"seed": str(seed).encode(), **(files or {})}
    if libssl3 is not None:
        content.update(_system_files(libssl3, system, architecture, packages or {}))
    if misbehave is not None:
        content["misbehave"] = misbehave.encode()
    plain = tar_of(content)
    layers = [(gzip.compress(plain, mtime=0), digest_of(plain))] + ([_zeros(zeros_mib)] if zeros_mib else [])
    platform = {"os": "linux", "architecture": architecture}
    config = json.dumps({**platform, "rootfs": {"type": "layers", "diff_ids": [one for _, one in layers]}}).encode()
    return artifact(config, [layer for layer, _ in layers], platform=platform)


def attestation():
    """What BuildKit adds to an index: it does not run."""
    platform = {"os": "unknown", "architecture": "unknown"}
    return artifact(json.dumps(platform).encode(), [b"{}"], layer_type="application/vnd.in-toto+json",
                    platform=platform)


def index(*images):
    return Artifact({"schemaVersion": 2, "mediaType": INDEX,
                     "manifests": [{**_descriptor(MANIFEST, one.manifest), "platform": one.platform}
                                   for one in images]}, children=images)


# --- databases ------------------------------------------------------------------------------------

PAGE = 4096


def _bolt_leaf(tree, number=0):
    """One page of bbolt with these keys. A dict is a bucket inside it, a page without a number."""
    head = data = b""
    for i, (key, value) in enumerate(sorted(tree.items())):
        is_bucket = isinstance(value, dict)
        value = bytes(16) + _bolt_leaf(value) if is_bucket else value.encode()
        head += struct.pack("<4I", is_bucket, 16 * (len(tree) - i) + len(data), len(key), len(value))
        data += key.encode() + value
    return struct.pack("<QHHI", number, 2, len(tree), (15 + len(head + data)) // PAGE if number else 0) + head + data


def _bolt(tree):
    """A file of bbolt: two pages that describe it, an empty list of free pages, and the root."""
    root = _bolt_leaf(tree, 3)
    root += bytes(-len(root) % PAGE)
    pages = b""
    for i in (0, 1):
        meta, fnv = struct.pack("<4I5Q", 0xED0CDAED, 2, PAGE, 0, 3, 0, 2, 3 + len(root) // PAGE, i), 0xcbf29ce484222325
        for byte in meta:
            fnv = (fnv ^ byte) * 0x100000001b3 % 2**64
        pages += (struct.pack("<QHHI", i, 4, 0, 0) + meta + struct.pack("<Q", fnv)).ljust(PAGE, b"\0")
    return pages + struct.pack("<QHHI", 2, 16, 0, 0).ljust(PAGE, b"\0") + root


def _trivy_files(advisories, built):
    tree = {"data-source": {}, "vulnerability": {}}
    for one in advisories:
        if one.source in LANGUAGES:
            bucket, advisory = f"{one.source}::tests", {"VulnerableVersions": [f"< {one.fixed}"],
                                                        "PatchedVersions": [one.fixed]}
        else:
            bucket = f"{one.source} {one.release}"
            advisory = {"FixedVersion": one.fixed} if one.fixed else {"Status": 2}
        tree["data-source"][bucket] = json.dumps({"ID": one.source})
        tree.setdefault(bucket, {}).setdefault(one.package, {})[one.id] = json.dumps(advisory)
        tree["vulnerability"][one.id] = json.dumps({
            "Severity": one.severity.upper(), "Title": f"A flaw in {one.package}",
            "VendorSeverity": {"debian": ("unknown", "low", "medium", "high", "critical").index(one.severity)}})
    metadata = {"Version": 2, "UpdatedAt": built.isoformat(), "NextUpdate": (built + datetime.timedelta(1)).isoformat(),
                "StandIn": [one._asdict() for one in advisories]}
    return {"trivy.db": _bolt(tree), "metadata.json": json.dumps(metadata).encode()}


GRYPE_TABLES = """
create table blobs(id integer primary key, value text);
create table packages(id integer primary key, ecosystem text, name text);
create table db_metadata(build_timestamp datetime, model, revision, addition);
create table providers(id text primary key, version, processor, date_captured datetime, input_digest);
create table vulnerability_handles(id integer primary key, name, status, published_date datetime,
    modified_date datetime, withdrawn_date datetime, provider_id, blob_id);
create table operating_systems(id integer primary key, name, release_id, major_version, minor_version, label_version,
    codename, channel, eol_date datetime, eoas_date datetime);
create table affected_package_handles(id integer primary key, vulnerability_id, operating_system_id, package_id,
    blob_id);
"""


def _grype_rows(advisories, built):
    """(table, row); `grype db import` adds the other tables."""
    yield "db_metadata", (built.isoformat(" "), 6, 1, 4)
    yield "providers", ("debian", "1", "", built.isoformat(" "), "")
    for release in {one.release for one in advisories}:
        end_of_life = "2022-09-10 00:00:00+00:00" if int(release) <= 10 else None
        yield "operating_systems", (int(release), "debian", "debian", release, "", "", "", "", end_of_life, None)
    packages = {}
    for one in advisories:
        packages.setdefault((LANGUAGES.get(one.source, ("deb",))[0], one.package), len(packages) + 1)
    for (kind, package), i in packages.items():
        yield "packages", (i, kind, package)
    for i, one in enumerate(advisories, 1):
        system = None if one.source in LANGUAGES else int(one.release)
        kind, versions = LANGUAGES.get(one.source, ("deb", "dpkg"))
        affected = {"version": {"type": versions, "constraint": f"< {one.fixed}" if one.fixed else ""},
                    "fix": {"version": one.fixed, "state": "fixed"} if one.fixed else {"state": "not-fixed"}}
        yield "blobs", (2 * i, json.dumps({
            "id": one.id, "description": f"A flaw in {one.package}", "refs": [{"url": f"https://cve.example/{one.id}"}],
            "severities": [{"scheme": "CHMLN", "value": one.severity}]}))
        yield "blobs", (2 * i + 1, json.dumps({"ranges": [affected]}))
        yield "vulnerability_handles", (i, one.id, "active", None, None, None, "debian", 2 * i)
        yield "affected_package_handles", (i, i, system, packages[kind, one.package], 2 * i + 1)


def _sqlite(tables, rows):
    """The bytes of a file of SQLite. rows: (table, row)."""
    with tempfile.TemporaryDirectory() as directory:
        path = pathlib.Path(directory, "file.db")
        file = sqlite3.connect(path)
        file.executescript("pragma synchronous = off;" + tables)
        for table, row in rows:
            file.execute(f"insert into {table} values({', '.join('?' * len(row))})", row)
        file.commit()
        file.close()
        return path.read_bytes()


def _grype_files(advisories, built):
    return {"vulnerability.db": _sqlite(GRYPE_TABLES, _grype_rows(advisories, built))}


JAVA_TABLES = """
create table artifacts(id integer primary key, group_id text, artifact_id text);
create table indices(artifact_id integer, version text, sha1 blob, archive_type text);
"""


def java_index_files(jars, age=3600):
    """The files of Trivy's Java index, by name. jars: their bytes, by "GROUP:ARTIFACT:VERSION"."""
    built = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) - datetime.timedelta(seconds=age)
    rows = []
    for i, (name, content) in enumerate(jars.items(), 1):
        group, artifact_id, version = name.split(":")
        rows += [("artifacts", (i, group, artifact_id)),
                 ("indices", (i, version, hashlib.sha1(content).digest(), "jar"))]
    metadata = {"Version": 1, "UpdatedAt": built.isoformat(), "NextUpdate": (built + datetime.timedelta(3)).isoformat()}
    return {"trivy-java.db": _sqlite(JAVA_TABLES, rows), "metadata.json": json.dumps(metadata).encode()}


def database_files(tool, advisories=ADVISORIES, age=3600):
    """The files of a database, by name. age: in seconds; a later database needs a smaller one."""
    built = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) - datetime.timedelta(seconds=age)
    # Workers test a database with openssl of Debian 12.
    for_workers = [one._replace(release="12") for one in advisories
                   if (one.package, one.release) == ("openssl", DEBIAN)]
    return {"trivy": _trivy_files, "grype": _grype_files}[tool]([*advisories, *for_workers], built)


def database_of(files):
    return artifact(b"{}", [gzip.compress(tar_of(files), mtime=0)], "application/vnd.oci.empty.v1+json",
                    "application/vnd.aquasec.trivy.db.layer.v1.tar+gzip")


def database(tool, advisories=ADVISORIES, age=3600):
    """A database to push. Workers refuse one without an advisory for openssl in DEBIAN, so add to ADVISORIES.
    The stand-in reads that of Trivy."""
    return database_of(database_files(tool, advisories, age))
