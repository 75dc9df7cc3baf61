"""Showing and searching scan results: all findings, and what was not covered."""
import concurrent.futures
import json
import re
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
    assert found["coverage"] == {"complete": 1, "outdated": 0, "incomplete": 3, "unreadable": 0, "not_scanned": 2}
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


def test_a_verified_report_about_an_index_covers_its_platforms(cluster, worker, tmp_path):
    name, signer, web = worker.name, Signer(tmp_path), f"{worker.name}/web"
    caisson.expect(cluster.call(1, f"/api/v1/pipelines/{name}", "PUT", {
        "pipeline": name, "keys": {"ci": {"pem": signer.pem}}, "stages": [
            {"name": "dev", "repos": f"{name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod-{name}/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}]}]}), 200)
    index = scanning.push(cluster, f"{web}:1", scanning.index(
        *(scanning.image(seed=name, architecture=one) for one in ("amd64", "arm64"))))
    Attacher(cluster).attest(1, web, index, signer, RESULT, worker.statement(index, BAD)["predicate"])
    assert findings(worker, f"cve={scanning.CVE}")["coverage"]["not_scanned"] == 2
    cluster.call(2, "/api/v1/promotions", "POST", {"pipeline": name, "to": "prod", "dry_run": True,
                                                   "items": [{"repo": web, "tag": "1"}]})
    found = findings(worker, f"cve={scanning.CVE}")
    assert (len(found["findings"]), found["coverage"]["complete"], found["coverage"]["not_scanned"]) == (1, 2, 0)
    assert findings(worker, "package=zlib&installed=true")["coverage"]["incomplete"] == 2


@pytest.mark.slow
def test_all_findings_of_a_large_result_are_shown_and_found(cluster, worker):
    many = [Finding(f"CVE-2026-{n}", "low", "linux-libc-dev") for n in range(6000)]
    large, other, _ = (push(worker, tag) for tag in "123")
    worker.scan(large, many)
    worker.scan(other, many[1:])
    assert run(cluster, "scan", "show", f"{worker.name}/web:1", "-q").split() == [one.id for one in many]
    for _ in range(2):  # First from the blobs, then with the index.
        one, = findings(worker, "cve=cve-2026-0", node=1)["findings"]
        assert (one["digest"], one["severity"], one["mended_by"]["tag"]) == (large, "low", "2")
        assert len(findings(worker, "cve=CVE-2026-5999", node=1)["findings"]) == 2
        assert findings(worker, "cve=CVE-2026-6000", node=1)["findings"] == []
    listed = json.loads(run(cluster, "image", "list", f"{worker.name}/web", "--package", many[0].package, "-o", "json"))
    assert len(listed["findings"]) == 11_999
    assert listed["coverage"] == {  # Of all pages.
        "complete": 2, "outdated": 0, "incomplete": 0, "unreadable": 0, "not_scanned": 1}


@pytest.mark.slow
def test_findings_beyond_one_answer_are_counted(cluster, worker):
    many = [Finding(f"CVE-2026-{n}", "low", "p" * 90, "1" * 40, "2" * 60) for n in range(30_000)]
    worker.scan(push(worker, "1"), [*many, Finding(scanning.CVE, "critical")])
    scan = scan_of(worker, "1")
    assert (scan["counts"]["low"], scan["list"][0]["vulnerability"]) == (len(many), scanning.CVE)
    assert 10_000 < len(scan["list"]) < len(many)


def test_too_many_findings_for_one_page_are_shared_among_the_repositories(fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    worker = ScanWorker(cluster)
    names = [f"{worker.name}/{name}" for name in "abcd"]
    digest, = {scanning.push(cluster, f"{name}:1", scanning.image(seed=worker.name)) for name in names}
    worker.scan(digest, [Finding(f"CVE-2026-{n}", "low" if n < 2600 else "critical", worker.name) for n in range(2601)])
    found = cluster.call(1, f"/api/v1/findings?package={worker.name}").json()
    assert (len(found["findings"]), found["coverage"]["incomplete"]) == (10_000, 1)
    assert [one["repository"] for one in found["findings"] if one["severity"] == "critical"] == names
    alone = cluster.call(1, f"/api/v1/findings?package={worker.name}&repository={names[0]}").json()
    assert (len(alone["findings"]), alone["coverage"]["incomplete"]) == (2601, 0)


def test_platforms_are_counted_together(cluster, worker):
    images = [scanning.image(seed=worker.name, architecture=one) for one in ("amd64", "arm64")]
    scanning.push(cluster, f"{worker.name}/web:1", scanning.index(*images))
    for i, image in enumerate(images):
        worker.scan(image.digest, [Finding(one, version=f"3.0.{i}") for one in (scanning.CVE, f"CVE-2026-{i}")])
    tag, = cluster.call(2, f"/api/v1/repositories/{worker.name}/web/tags?vulnerabilities=counts").json()["tags"]
    assert tag["vulnerabilities"]["counts"]["high"] == scan_of(worker, "1", "counts")["counts"]["high"] == 3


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
def test_results_of_level_7_are_searched_before_and_after_they_move(fresh_cluster, released):
    def check():
        assert len(findings(worker, f"cve={scanning.CVE}")["findings"]) == 1
        assert findings(worker, "cve=CVE-2025-1")["coverage"] == {
            "complete": 0, "outdated": 0, "incomplete": 1, "unreadable": 1, "not_scanned": 0}
        assert len(findings(worker, "package=base-files&installed=true")["findings"]) == 2
        assert run(cluster, "scan", "show", f"{worker.name}/web:1", "-q").startswith(scanning.CVE)

    with versions.binary(released):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    worker = ScanWorker(cluster)
    worker.records_gaps = False
    worker.scan(push(worker, "1"), BAD)
    worker.scan(push(worker, "2"), [Finding(f"CVE-2025-{n}", "low") for n in range(30_000)])  # Only counted.
    versions.upgrade_all(cluster)
    check()
    caisson.wait_until(lambda: any("moved 2 of 2" in cluster.log(node) for node in (1, 2, 3)), 30, "the migration")
    check()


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
