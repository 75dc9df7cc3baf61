"""`caisson scan worker`: its file, its loop, and what happens when scanners misbehave, or workers and leaders die."""
import contextlib
import io
import json
import os
import pathlib
import re
import shutil
import signal
import zipfile

import pytest

import caisson
import tls_node
from scan_site import Site, scanning

pytestmark = pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))

NEW = scanning.Advisory("CVE-2026-90001", "zlib", "1.3-1")
DOCKER = "application/vnd.docker."


@pytest.fixture(scope="module")
def node(binary):
    with contextlib.closing(caisson.Cluster(1)) as cluster:
        yield cluster


@pytest.fixture
def site(node, tmp_path):
    with contextlib.closing(Site(node, tmp_path)) as made:
        yield made


def descendants(pid):
    with contextlib.suppress(OSError):
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                yield int(child)
                yield from descendants(child)


def state_of(pid):
    """(Name, is it alive?)"""
    try:
        name, state = re.match(r"\d+ \((.*)\) (\S)", pathlib.Path(f"/proc/{pid}/stat").read_text()).groups()
    except OSError:
        return "", False
    return name, state != "Z"


def holding_program(place):
    """The stand-in, but instead of misbehaving it takes the name "held" (PR_SET_NAME), and waits for SIGUSR1."""
    hold = ("import ctypes, signal; signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1]); "
            "ctypes.CDLL(None).prctl(15, b'held'); signal.sigwait([signal.SIGUSR1])")
    text, n = re.subn(r'misbehave\(files\["misbehave"\]\)', hold, scanning.STAND_IN.read_text())
    assert n == 1
    path = place / "holding"
    path.write_text(text)
    path.chmod(0o755)
    return path


def held(worker):
    """The process of the scanner, once the worker is in the middle of a scan."""
    return caisson.wait_until(
        lambda: next((pid for pid in descendants(worker.pid) if state_of(pid) == ("held", True)), None), 20, "a scan")


def docker_image():
    """In Docker's types, and with its layer twice."""
    config, layer = scanning.image(seed="docker").blobs
    config = json.loads(config)
    config["rootfs"]["diff_ids"] *= 2
    made = scanning.artifact(json.dumps(config).encode(), [layer, layer], DOCKER + "container.image.v1+json",
                             DOCKER + "image.rootfs.diff.tar.gzip")
    return scanning.Artifact(json.loads(made.manifest) | {"mediaType": DOCKER + "distribution.manifest.v2+json"},
                             made.blobs)


def libraries():
    """Files of two packages whose names have a group."""
    jar = io.BytesIO()
    with zipfile.ZipFile(jar, "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\n")
        archive.writestr("META-INF/maven/org.apache.logging.log4j/log4j-core/pom.properties",
                         "groupId=org.apache.logging.log4j\nartifactId=log4j-core\nversion=2.14.1\n")
    return {"app/log4j-core-2.14.1.jar": jar.getvalue(),
            "app/node_modules/@babel/core/package.json": b'{"name": "@babel/core", "version": "7.1.0"}'}


def scans_and_matches_again(site):
    languages = (scanning.OF_PROBES["JavaScript"],
                 scanning.Advisory("CVE-2022-22965", "org.springframework:spring-beans", "5.3.18", source="maven"))
    site.push_database(*languages)
    bad = site.push("1", docker_image())
    zlib = site.push("2", scanning.image(scanning.GOOD, packages={"zlib": "1.2-1"}, files=libraries()))
    assert site.once().count(": scanned ") == 2
    assert (site.found(bad), site.found(zlib)) == ({scanning.CVE}, set())
    row, = site.command("image", "list", site.repository, "--cve", scanning.CVE).splitlines()[1:]
    assert scanning.FIXED in row and f"{site.repository}:2" in row, "the version with the fix, and the release"

    for tag in "12":
        site.command("lease", "create", f"{site.repository}:{tag}", "--holder", "tests")
    site.push_database(NEW, *languages)
    before = site.layer_bytes()
    output = site.once()
    matching = site.layer_bytes() - before
    assert "1 image: the same findings" in output and f"{zlib[:19]}: other findings" in output
    assert (site.found(bad), site.found(zlib)) == ({scanning.CVE}, {NEW.id})

    listed = json.loads(site.command("image", "list", site.repository, "--package", "libssl3", "-o", "json"))
    assert {(one["digest"], one["version"], one["vulnerability"]) for one in listed["findings"]} == \
        {(bad, scanning.BAD, scanning.CVE), (zlib, scanning.GOOD, None)}

    assert len(site.once().splitlines()) == 1, "only the line about the database"
    assert site.layer_bytes() - before == 2 * matching, "both runs read only the database"
    assert not list(site.scratch.iterdir())


def test_images_are_scanned_once_and_matched_again(site):
    assert site.file.stat().st_mode & 0o777 == 0o600
    scans_and_matches_again(site)


@pytest.mark.long
@pytest.mark.parametrize("tool", scanning.TOOLS)
def test_the_same_with_a_real_scanner(node, tmp_path, tool):
    with contextlib.closing(Site(node, tmp_path, tool, scanning.program(tool))) as site:
        scans_and_matches_again(site)
        for package, version in (("@babel/core", "7.1.0"), ("log4j-core", "2.14.1"),
                                 ("org.apache.logging.log4j:log4j-core", "2.14.1")):
            assert version in site.command("image", "list", site.repository, "--package", package), package


@pytest.mark.parametrize("how, cause", [
    ("fail", "the stand-in gives up"), ("silent", "nothing"), ("fill", "No space left"),
    pytest.param("flood", "more than", marks=pytest.mark.long), pytest.param("hang", "5s", marks=pytest.mark.long)])
def test_a_scanner_that_misbehaves_fails_only_its_image(site, how, cause):
    site.set(max_scratch="8MiB", timeout="5s" if how == "hang" else "8m")
    hostile = site.push("1", scanning.image(misbehave=how))
    other = site.push("2", scanning.image(seed=how))
    output = site.once(1)
    order = re.findall(r"@(sha256:\w+): ", output)
    assert order.count(hostile[:19]) == 3 and order.index(other[:19]) <= 1, "the other waits for one try at most"
    assert "3 scans failed" in output
    assert site.found(other) == {scanning.CVE} and site.found(hostile) is None
    assert cause in site.scans(hostile)["failures"][0]["cause"]


@pytest.mark.long
def test_a_result_that_is_too_large_is_a_failed_scan(site):
    digest = site.push("1", scanning.image(packages={"wide": "1" + "a" * 30_000}))
    site.push_database(*(scanning.Advisory(f"CVE-2026-{n}", "wide", None) for n in range(900)))
    site.once(1)
    assert site.found(digest) is None
    assert re.match(r"the result is too large: .* more than \d+ MiB", site.scans(digest)["failures"][0]["cause"])


@pytest.mark.parametrize("keys, code, words", [
    ({"colour": "blue"}, 64, 'unknown field "colour"'),
    ({"private_key": "abc"}, 64, "private_key must be 64 hex digits"),
    ({"scanner": "../x"}, 64, "scanner must be a name"),
    ({"timeout": "soon"}, 64, "timeout"),
    ({"private_key": "ab" * 32}, 2, "does not belong to the scanner"),
    ({"password": "wrong"}, 1, "(401)"),
    ({"program": "/nowhere/trivy"}, 1, "/nowhere/trivy")])
def test_a_wrong_file_fails_no_image(site, keys, code, words):
    digest = site.push("1", scanning.image(seed=words))
    site.set(**keys)
    assert words in site.once(code)
    assert site.scans(digest)["waiting"] == 1


@pytest.mark.parametrize("lost", ["*", "*/*/db"])
def test_a_worker_that_has_lost_its_files_fails_no_image(site, lost):
    with site.worker() as worker:
        caisson.wait_until(lambda: "with the database" in site.log.read_text(), 60, "the worker is ready")
        shutil.rmtree(next(site.scratch.glob(lost)))  # As a cleaner of /var/tmp does.
        digest = site.push("1", scanning.image(seed=lost))
        caisson.wait_until(lambda: worker.poll() is not None or site.scans(digest)["failures"], 60, "an end")
        assert worker.poll() == 1 and "can no longer scan" in site.log.read_text()
    site.once()
    assert site.found(digest) == {scanning.CVE}


def test_the_ca_in_the_file_needs_no_temporary_file(binary, run, tmp_path):
    with tls_node.running(tmp_path, binary) as node:
        (tmp_path / "worker.yaml").write_text(json.dumps({
            "scanner": "nobody", "server": f"https://127.0.0.1:{node.port}", "password": "x", "private_key": "ab" * 32,
            "ca": (tmp_path / "certificate.pem").read_text()}))
        done = run("scan", "worker", "--config", tmp_path / "worker.yaml", "--once", env={"TMPDIR": "/nowhere"})
    assert "the scanner's settings" in done.stderr and "certificate" not in done.stderr, done


def test_without_a_database_it_says_why_and_scans_nothing(site):
    digest = site.push("1", scanning.image(seed="no database"))
    caisson.expect(site.cluster.call(1, f"/v2/db/{site.name}/manifests/2", "DELETE"), 202)
    assert f"db/{site.name}:2" in site.once(1)
    assert f"db/{site.name}:2" in site.cluster.call(1, "/api/v1/scans").body.decode()
    assert site.scans(digest)["waiting"] == 1


def test_a_stopped_worker_gives_its_image_back_and_a_killed_one_leaves_nothing(site, tmp_path):
    site.set(program=holding_program(tmp_path))
    digest = site.push("1", scanning.image(misbehave="hang", seed="stopped"))
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGTERM, signal.SIGKILL):  # More than an image has tries.
        with site.worker() as worker:
            scanner = held(worker)
            worker.send_signal(number)
            assert worker.wait(60) == (-number if number == signal.SIGKILL else 0)
        caisson.wait_until(lambda: not state_of(scanner)[1] and not list(site.scratch.iterdir()), 20, "all is gone")
    assert site.scans(digest)["waiting"] == 1

    other = site.push("2", scanning.image(seed="beside a claim"))
    site.once()
    assert site.found(other) == {scanning.CVE}


@pytest.mark.long
def test_a_worker_outlasts_its_leader_and_all_nodes(fresh_cluster, tmp_path):
    cluster = fresh_cluster()
    leader = cluster.leader()
    site = Site(cluster, tmp_path, program=holding_program(tmp_path), node=leader % 3 + 1)
    digest = site.push("1", scanning.image(misbehave="hang"))
    with site.worker() as worker:
        scanner = held(worker)
        cluster.kill(leader)
        os.kill(scanner, signal.SIGUSR1)
        caisson.wait_until(lambda: not state_of(scanner)[1], 20, "the end of the first scan")
        os.kill(held(worker), signal.SIGUSR1)  # The new leader knows no claim, and gives the job again.
        caisson.wait_until(lambda: site.found(digest) == {scanning.CVE}, 30, "the result")

        for number in {1, 2, 3} - {leader}:
            cluster.kill(number)
        cluster.start()
        later = site.push("2", scanning.image(scanning.GOOD))
        caisson.wait_until(lambda: site.found(later) == set(), 60, "the worker goes on")
    assert site.log.read_text().count(": scanned ") <= 2 and site.found(digest) == {scanning.CVE}


@pytest.mark.long
@pytest.mark.parametrize("tool", scanning.TOOLS)
def test_another_worker_finishes_what_a_killed_one_began(fresh_cluster, tmp_path, tool):
    """Instead of waiting ten minutes for the claim to end, all nodes restart."""
    cluster, program = fresh_cluster(), scanning.program(tool)
    site = Site(cluster, tmp_path, tool, program)
    older = site.push("1", scanning.image(scanning.GOOD))
    site.once()
    was = site.scans(older)
    with site.worker() as worker:
        caisson.wait_until(lambda: "with the database" in site.log.read_text(), 60, "the worker is ready")
        digest = site.push("2", scanning.image(zeros_mib=64))
        caisson.wait_until(lambda: list(site.scratch.glob("*/*/oci-layout")) or site.found(digest), 30, "a scan")
        worker.kill()
    for number in (1, 2, 3):
        cluster.kill(number)
    cluster.start()
    site.once()
    assert site.found(digest) == {scanning.CVE} and site.scans(older) == was
    assert len(cluster.state_hashes()) == 1
