"""Showing and searching scan results: all findings, and what was not covered."""
import concurrent.futures
import json
import re
import urllib.parse
import uuid

import pytest

import caisson
import scanning
import versions
from caches import APP, Remote
from command import environment, run
from scan_worker import RESULT, Finding, ScanWorker
from signer import Attacher, Signer
from terminal import Terminal
from versions import _released  # noqa: F401 (a fixture)

BAD = [Finding(scanning.CVE)]
JARS = [{"reason": "unidentified_archives", "text": "18 Java archives have no name"}]


@pytest.fixture
def worker(cluster):
    name = f"s{uuid.uuid4().hex[:8]}"
    with ScanWorker(cluster, f"{name}/**", name=name) as made:
        yield made


def push(worker, tag):
    return scanning.push(worker.cluster, f"{worker.name}/web:{tag}", scanning.image(seed=f"{worker.name} {tag}"))


def findings(worker, query, node=2, **more):
    return worker.cluster.call(node, f"/api/v1/findings?repository={worker.name}/web&{query}", **more).json()


def scan_of(worker, tag, form="list"):
    path = f"/api/v1/repositories/{worker.name}/web/images/{tag}?vulnerabilities={form}"
    return worker.cluster.call(worker.cluster.nodes, path).json()["vulnerabilities"]


def test_a_search_says_what_it_did_not_cover(cluster, worker):
    web = f"{worker.name}/web"
    bad, gaps, old, empty, _, clean = (push(worker, tag) for tag in "123456")
    cluster.push_image(1, f"{worker.name}/other", "1", worker.name)
    worker.scan(bad, BAD)
    worker.scan(gaps, incomplete=JARS)
    worker.scan(old, incomplete=None)
    worker.scan(empty, None)
    found = findings(worker, f"cve={scanning.CVE}")
    assert found["coverage"] == {"complete": 1, "outdated": 0, "incomplete": 3, "unreadable": 0, "not_scanned": 2,
                                 "unverified": 0, "too_large": 0}
    assert [one["mended_by"]["tag"] for one in found["findings"]] == ["3"]  # 2 may hide it in an archive.
    assert not any(findings(worker, "cve=CVE-1", auth=worker.auth)["coverage"].values())
    worker.scan(clean)
    for option in (("--cve", "CVE-2020-1"), ("--package", "zlib")):
        assert "searched 5 scanned images, 3 of them only partially; 1 was not scanned" in run(
            cluster, "image", "list", web, *option)
    assert "not scanned" in run(cluster, "search", "CVE-2020-1")

    assert [scan_of(worker, tag)["outcome"] for tag in "123456"] == ["findings", *["incomplete"] * 4, "clean"]
    assert scan_of(worker, "2")["reports"][0]["incomplete"] == JARS
    for tag, code, reason in (("2", 1, JARS[0]["text"]), ("3", 0, "old_worker")):
        shown = run(cluster, "scan", "show", f"{web}:{tag}", code=code)
        assert reason in shown and "none reported" not in shown
        assert "none reported" not in run(cluster, "image", "show", f"{web}:{tag}")
    assert "none reported" in run(cluster, "scan", "show", f"{web}:6")

    worker.new_database()
    worker.next()
    coverage = findings(worker, "cve=CVE-2020-1")["coverage"]
    assert (coverage["complete"], coverage["outdated"]) == (0, 2)
    assert "2 were scanned with an older database" in run(cluster, "image", "list", web, "--cve", "CVE-2020-1")


def test_a_search_ignores_spaces_and_refuses_wildcards(cluster, worker):
    web = f"{worker.name}/web"
    worker.scan(push(worker, "1"), BAD)
    assert f"{web}:1" in run(cluster, "image", "list", web, "--cve", f"{scanning.CVE} ")
    for words in (("image", "list", web, "--package", "log4j*"), ("image", "list", web, "--cve", "CVE-2026-*"),
                  ("search", "CVE-2026-*")):
        assert "does not accept wildcards" in run(cluster, *words, code=64)


@pytest.mark.slow
def test_a_platform_that_a_remote_has_not_fetched_is_not_scanned(fresh_cluster, hub):
    cluster = fresh_cluster(extra="remote_networks: [127.0.0.1]\n")
    remote = Remote(cluster, hub, fresh="1h")
    worker, app = ScanWorker(cluster, f"{remote.name}/**"), f"{remote.name}/{APP}"
    platforms = ("linux/amd64", "linux/arm64", "unknown/unknown")
    _, parts = hub.push_index(APP, "2", {one: [one.encode()] for one in platforms})

    def search():
        return cluster.call(1, f"/api/v1/findings?cve={scanning.CVE}").json()

    def scan_run(code):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(run, cluster, "scan", "run", f"{app}:2", "--wait", "10s", code=code)
            while not running.done():
                worker.work(wait=1)
            return running.result()

    worker.scan(remote.digest("1.0"), BAD)
    remote.digest("2")
    remote.digest(parts["linux/amd64"])
    for shown in (scan_run(1), run(cluster, "scan", "show", f"{app}:2", code=1)):
        assert "does not have them: linux/arm64\n" in shown and "pull it" in shown
    shown = run(cluster, "image", "show", f"{app}:2")
    assert "linux/arm64" in shown and "none reported" not in shown
    scan = cluster.call(1, f"/api/v1/repositories/{app}/images/2?vulnerabilities=counts").json()["vulnerabilities"]
    assert (scan["outcome"], scan["unscanned"], scan["absent"]) == ("incomplete", ["linux/arm64"], ["linux/arm64"])
    assert (search()["coverage"]["not_scanned"], search()["findings"][0]["mended_by"]) == (1, None)

    remote.digest(parts["linux/arm64"])  # The attestation is still not here.
    assert "was scanned;" in scan_run(0)
    assert "none reported" in run(cluster, "image", "show", f"{app}:2")
    assert (search()["coverage"]["not_scanned"], search()["findings"][0]["mended_by"]["tag"]) == (0, "2")


def test_a_failure_names_its_platform(cluster, worker):
    amd, arm = (scanning.image(seed=worker.name, architecture=one) for one in ("amd64", "arm64"))
    scanning.push(cluster, f"{worker.name}/web:1", scanning.index(amd, arm))
    worker.scan(amd.digest)

    def failures():
        for job in worker.next():
            worker.fail(job["digest"])
        return [one for one in cluster.call(1, "/api/v1/scans").json()["failures"] if one["scanner"] == worker.name]

    assert [one["platform"] for one in caisson.wait_until(failures, 20, "the failure")] == ["linux/arm64"]
    assert "failed for linux/arm64" in run(cluster, "scan", "show", f"{worker.name}/web:1", code=1)


def trust(worker, signer):
    """Puts the worker's repositories into a pipeline with the signer's key."""
    name = worker.name
    caisson.expect(worker.cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", {
        "pipeline": name, "keys": {"ci": {"pem": signer.pem}}, "stages": [
            {"name": "dev", "repos": f"{name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod-{name}/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}]}]}), 200)


def trivy_finding(name, package, version, purl, **more):
    return {"VulnerabilityID": name, "Severity": "HIGH", "PkgName": package, "InstalledVersion": version,
            "PkgIdentifier": {"PURL": purl}, **more}


def hand_in(worker, source, digest, result, tmp_path):
    """Has the image's report come from the worker, or from a signed attachment."""
    statement = worker.statement(digest)
    statement["predicate"]["scanner"]["result"] = {"SchemaVersion": 2, "Results": [{"Class": "os-pkgs", **result}]}
    if source == "scanner":
        caisson.expect(worker.put_result(digest, statement), 200)
        return
    signer = Signer(tmp_path)
    worker.update(repositories=["none/*"])
    trust(worker, signer)
    Attacher(worker.cluster).attest(1, f"{worker.name}/web", digest, signer, RESULT, statement["predicate"])
    caisson.wait_until(lambda: scan_of(worker, digest, "counts")["reports"], 30, "the verification")


@pytest.mark.parametrize("source", ["attached", "scanner"])
def test_namesakes_are_told_apart(cluster, worker, tmp_path, source):
    web, debian = f"{worker.name}/web", "pkg:deb/debian/sqlite3@3.4?epoch=1"
    name = f"SUSE-SU-{worker.name}:1-1"
    hand_in(worker, source, push(worker, "1"), {
        "Vulnerabilities": [
            trivy_finding(name, "sqlite3", "1:3.4", debian, FixedVersion="1:3.5, 1:4.1", Title="Like CVE-2020-9"),
            trivy_finding(name, "sqlite3", "5.0", "pkg:npm/sqlite3@5.0", PkgPath="app/\x1b[2Jpackage.json")],
        "Packages": [{"Name": "sqlite3", "Version": "3.4", "Epoch": 1, "Identifier": {"PURL": debian}},
                     {"Name": "sqlite3", "Version": "5.0", "Identifier": {"PURL": "pkg:pypi/sqlite3@5.0"}}]}, tmp_path)

    def rows(query):
        found = findings(worker, urllib.parse.urlencode({"installed": "true", **query}))
        assert found["coverage"]["complete"] == 1
        return {one["purl"]: one["vulnerability"] for one in found["findings"]}

    for _ in ("from the blobs", "with the index"):
        assert rows({"package": "sqlite3"}) == {debian: name, "pkg:npm/sqlite3@5.0": name, "pkg:pypi/sqlite3@5.0": None}
        assert rows({"package": debian}) == {debian: name}
        assert rows({"package": "pkg:npm/sqlite3@6"}) == rows({"cve": "CVE-2020-9"}) == {}
    for shown in (run(cluster, "scan", "show", f"{web}:1"), run(cluster, "image", "list", web, "--cve", name)):
        assert re.search(r"pkg:deb/debian/sqlite3 +1:3.4 +1:3.5, 1:4.1", shown) and "pkg:npm/sqlite3 " in shown
    assert f"{web}:1" in run(cluster, "search", name.lower())
    assert "needs a type and a name" in run(cluster, "image", "list", "--package", "pkg:npm", code=64)
    assert [one["paths"] for one in scan_of(worker, "1")["list"]] == [[], ["app/\x1b[2Jpackage.json"]]
    if source == "attached":
        layer = scan_of(worker, "1", "list&advisories=true")["reports"][0]["attachment"]
        assert cluster.call(2, f"/api/v1/repositories/{web}/images/1/attachments/{layer}").json()["advisories"] == {
            name: {"title": "Like CVE-2020-9"}}


def test_an_unverified_report_is_not_taken_for_none(fresh_cluster, tmp_path):
    cluster = fresh_cluster(nodes=1)
    worker, signer = ScanWorker(cluster), Signer(tmp_path)
    digest, web = push(worker, "1"), f"{worker.name}/web"
    worker.scan(digest)
    many = [Finding(f"CVE-2026-{n}") for n in range(5000)]  # Too large for the log to carry it.
    Attacher(cluster).attest(1, web, digest, signer, RESULT, worker.statement(digest, many)["predicate"])
    cluster.script("stop")
    max((path for path in (cluster.data_dir(1) / "blobs").rglob("*") if path.is_file()),
        key=lambda path: path.stat().st_size).unlink()
    cluster.start()
    trust(worker, signer)
    coverage = findings(worker, "cve=CVE-2026-1", node=1)["coverage"]
    assert (coverage["complete"], coverage["incomplete"], coverage["unverified"]) == (0, 1, 1)
    assert "1 has an attachment that is not verified" in run(cluster, "image", "list", "--cve", "CVE-2026-1", node=1)
    assert "not all attachments are verified" in run(cluster, "scan", "show", f"{web}:1", code=3, node=1)
    assert "none reported" not in run(cluster, "image", "show", f"{web}:1", node=1)
    assert scan_of(worker, "1")["outcome"] == "incomplete"


def test_a_verified_report_about_an_index_covers_its_platforms(cluster, worker, tmp_path):
    name, signer, web = worker.name, Signer(tmp_path), f"{worker.name}/web"
    trust(worker, signer)
    index = scanning.push(cluster, f"{web}:1", scanning.index(
        *(scanning.image(seed=name, architecture=one) for one in ("amd64", "arm64"))))
    Attacher(cluster).attest(1, web, index, signer, RESULT, worker.statement(index, BAD)["predicate"])
    caisson.wait_until(lambda: findings(worker, f"cve={scanning.CVE}")["findings"], 20, "the verification")
    found = findings(worker, f"cve={scanning.CVE}")
    assert (len(found["findings"]), found["coverage"]["complete"], found["coverage"]["not_scanned"]) == (1, 2, 0)
    assert findings(worker, "package=zlib&installed=true")["coverage"]["incomplete"] == 2


@pytest.mark.slow
def test_all_findings_of_a_large_result_are_shown_and_found(cluster, worker):
    many = [Finding(f"CVE-2026-{n}", "low", "linux-libc-dev") for n in range(6000)]
    large, other, _ = (push(worker, tag) for tag in "123")
    worker.scan(large, many)
    worker.scan(other, many[1:])
    assert run(cluster, "scan", "show", f"{worker.name}/web:1", "-q").split() == sorted(one.id for one in many)
    for _ in range(2):  # First from the blobs, then with the index.
        one, = findings(worker, "cve=cve-2026-0", node=1)["findings"]
        assert (one["digest"], one["severity"], one["mended_by"]["tag"]) == (large, "low", "2")
        assert len(findings(worker, "cve=CVE-2026-5999", node=1)["findings"]) == 2
        assert findings(worker, "cve=CVE-2026-6000", node=1)["findings"] == []
    listed = json.loads(run(cluster, "image", "list", f"{worker.name}/web", "--package", many[0].package, "-o", "json"))
    assert len(listed["findings"]) == 11_999
    assert listed["coverage"] == {  # Of all pages.
        "complete": 2, "outdated": 0, "incomplete": 0, "unreadable": 0, "not_scanned": 1,
        "unverified": 0, "too_large": 0}


@pytest.mark.slow
def test_findings_beyond_one_answer_are_on_further_pages(cluster, worker):
    many = [Finding(f"CVE-2026-{n}", "low", "p" * 90, "1" * 40, "2" * 60) for n in range(30_000)]
    digest = push(worker, "1")
    worker.scan(digest, [*many, Finding(scanning.CVE, "critical")])
    scan = scan_of(worker, "1")
    assert (scan["counts"]["low"], scan["list"][0]["vulnerability"]) == (len(many), scanning.CVE)
    assert 10_000 < len(scan["list"]) < len(many)
    shown = json.loads(run(cluster, "scan", "show", f"{worker.name}/web:1", "-o", "json"))["list"]
    assert sorted(one["vulnerability"] for one in shown[1:]) == sorted(one.id for one in many)
    assert {(one["version"], one["fixed_in"]) for one in shown[1:]} == {("1" * 40, "2" * 60)}
    worker.scan(digest, BAD)
    stale = cluster.call(1, f"/api/v1/repositories/{worker.name}/web/images/1?vulnerabilities=list&last={scan['last']}")
    assert stale.status == 400 and "may have changed" in stale.json()["errors"][0]["message"]


def test_too_many_findings_for_one_page_are_shared_among_the_repositories(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    worker = ScanWorker(cluster)
    names = [f"{worker.name}/{name}" for name in "abcd"]
    digest, = {scanning.push(cluster, f"{name}:1", scanning.image(seed=worker.name)) for name in names}
    worker.scan(digest, [Finding(f"CVE-2026-{n}", "low" if n < 5000 else "critical", worker.name) for n in range(5001)])
    found = cluster.call(1, f"/api/v1/findings?package={worker.name}").json()
    assert 10_000 < len(found["findings"]) < 20_000 and found["coverage"]["incomplete"] == 1
    assert [one["repository"] for one in found["findings"] if one["severity"] == "critical"] == names
    alone = cluster.call(1, f"/api/v1/findings?package={worker.name}&repository={names[0]}").json()
    assert (len(alone["findings"]), alone["coverage"]["incomplete"]) == (5001, 0)


def test_platforms_are_counted_together(cluster, worker):
    images = [scanning.image(seed=worker.name, architecture=one) for one in ("amd64", "arm64")]
    scanning.push(cluster, f"{worker.name}/web:1", scanning.index(*images))
    for i, image in enumerate(images):
        worker.scan(image.digest, [Finding(one, version=f"3.0.{i}") for one in (scanning.CVE, f"CVE-2026-{i}")])
    tag, = cluster.call(2, f"/api/v1/repositories/{worker.name}/web/tags?vulnerabilities=counts").json()["tags"]
    assert tag["vulnerabilities"]["counts"]["high"] == scan_of(worker, "1", "counts")["counts"]["high"] == 3
    worker.scan(images[1].digest, [Finding(scanning.CVE, "critical", version="3.0.0", fixed="3.1")])
    worst, _ = scan_of(worker, "1")["list"]
    assert (worst["severity"], worst["fixed_in"], worst["platforms"]) == (
        "critical", f"{BAD[0].fixed}, 3.1", ["linux/amd64", "linux/arm64"])


def test_findings_that_cannot_be_read_are_not_taken_for_none(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    worker = ScanWorker(cluster)
    digest, web = push(worker, "1"), f"{worker.name}/web"
    worker.scan(digest, [Finding(f"CVE-2026-{n}") for n in range(5000)])  # Too large for the log to carry it.
    cluster.script("stop")
    blob, = (path for path in (cluster.data_dir(1) / "blobs").rglob("*")
             if path.is_file() and b"CVE-2026-4999" in path.read_bytes())
    blob.unlink()
    cluster.start()
    assert findings(worker, "cve=CVE-2026-1", node=1)["coverage"]["unreadable"] == 1
    assert "could not be read" in run(cluster, "image", "list", "--cve", "CVE-2026-1", code=1, node=1)
    shown = run(cluster, "scan", "show", f"{web}:1", code=1, node=1)
    assert "could not be read" in shown and "5000 high" in shown


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-7"], indirect=True)
def test_results_of_level_7_are_searched_until_they_are_matched_again(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    worker = ScanWorker(cluster)
    worker.records_gaps = False
    worker.scan(push(worker, "1"), BAD)
    worker.scan(push(worker, "2"), [Finding(f"CVE-2025-{n}", "low") for n in range(30_000)])  # Only counted.
    versions.upgrade_all(cluster)
    assert len(findings(worker, f"cve={scanning.CVE}")["findings"]) == 1
    assert findings(worker, "cve=CVE-2025-1")["coverage"] == {
        "complete": 0, "outdated": 0, "incomplete": 2, "unreadable": 0, "not_scanned": 0,
        "unverified": 0, "too_large": 1}
    assert run(cluster, "scan", "show", f"{worker.name}/web:1", "-q").startswith(scanning.CVE)
    assert "too large to read in full" in run(cluster, "image", "list", "--cve", "CVE-2025-1")


@pytest.mark.parametrize("query, expected", [
    ("package=log4j", ["log4j"]),
    ("package=log4j&match=exact&installed=true", ["log4j"]),
    ("package=LOG4j&match=part", ["log4j", "log4j-core", "org.apache.logging.log4j:log4j-core"]),
    ("package=j:log4j-c&match=part", ["org.apache.logging.log4j:log4j-core"]),
    ("package=4j-&match=part&installed=true",
     ["log4j-api", "log4j-core", "org.apache.logging.log4j:log4j-core", "slf4j-api"]),
    ("package=zl&match=part", ["zlib"]),
    ("package=CVE&match=part", []),
])
def test_a_part_of_a_name_finds_packages_only_on_request(worker, query, expected):
    names = {"1": ["zlib", "log4j-core"], "2": ["org.apache.logging.log4j:log4j-core", "log4j"]}
    for tag, packages in names.items():
        worker.scan(push(worker, tag), [Finding("CVE-2021-44228", "critical", one, "2.14") for one in packages],
                    installed="log4j-api\t2.14\nslf4j-api\t2.14\n" if tag == "1" else "bash\t5\n")
    for _ in ("from the blobs", "with the index"):
        assert sorted(one["package"] for one in findings(worker, query)["findings"]) == expected
    assert "match must be" in findings(worker, "package=a&match=all")["errors"][0]["message"]


def test_the_command_line_names_packages_with_a_similar_name(cluster, worker):
    name = f"lib{worker.name}"
    worker.scan(push(worker, "1"), [Finding("CVE-2021-44228", "critical", f"{name}-core", "2.14")],
                installed=f"{name}-api\t2.14\n")
    worker.scan(push(worker, "2"), [], installed=f"{name}\t1.2\n")

    def at_terminal(*arguments):
        with Terminal(*arguments, env=environment(cluster), columns=200) as terminal:
            return terminal.wait()

    text = at_terminal("image", "list", "--package", name)
    assert set(re.search("similar name include (.*): to list", text)[1].split(", ")) == {f"{name}-api", f"{name}-core"}
    assert "web:2" in text and "web:1" not in text
    assert "similar" not in at_terminal("image", "list", "--package", f"{name}-core")
    assert f"similar name include {name}-core:" in at_terminal("search", f"{name}-c")
    assert "similar" not in run(cluster, "image", "list", "--package", name)
