"""A stage's report for auditors, its verification offline, and the SBOMs of the registry's scanners."""
import base64
import gzip
import http.server
import json
import subprocess
import threading
import types

import pytest

import caisson
import command
import scanning
import versions
from accounts import new_user
from pipelines import PROMOTIONS, as_file, ask, new_name, new_pipeline, put_pipeline, two_stages
from scan_worker import Finding, ScanWorker

CVE = "CVE-2026-7001"
MARKUP = "<script>alert('x')</script> & \u202e"
N_BULK = 12  # Releases that are large enough to fill three pages.
LAST = N_BULK + 2


def predicate_of(envelope):
    return json.loads(base64.b64decode(envelope["payload"]))["predicate"]


@pytest.fixture(scope="module", name="shop")
def _shop(_shared_cluster, tmp_path_factory):
    """Revision 1 of prod has every kind of evidence, and 2 is of another team. Later ones have no gates."""
    cluster, name, folder = _shared_cluster, new_name(), tmp_path_factory.mktemp("report")
    versions.wait_announced(cluster)
    ann, ben, ci = (new_user(cluster, who + name, ["pull", "approve"], f"*/{name}/web*")
                    for who in ("ann", "ben", "ci"))

    def post(path, body, auth=None):
        answer = cluster.call(1, path, "POST", body, **({"auth": auth} if auth else {}))
        assert answer.status < 300, answer
        return answer.json()

    def pipeline(**prod):
        put_pipeline(cluster, {"pipeline": name, "groups": {"sre": [ann[0], ben[0]]}, "keys": {
            "registry": {"scanner": worker.name}}, "stages": [
                {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
                {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "dev", **prod}]})

    def promote(service, wait=30):
        return post(PROMOTIONS, {"pipeline": name, "to": "prod", "wait": wait, "reason": MARKUP,
                                 "items": [{"repo": f"dev/{name}/{service}", "tag": "1"}]})

    with ScanWorker(cluster, f"*/{name}/*") as worker:
        digest = scanning.push(cluster, f"dev/{name}/web:1", scanning.image(seed=name))
        scanning.push(cluster, f"dev/{name}/secret:1", scanning.image(seed=name + "secret"))
        worker.scan(digest, [Finding(CVE)])
        pipeline(override={"group": "sre", "min": 2}, gates=[
            {"id": "scan", "type": "vulnerabilities", "max": {"high": 0},
             "ignore": [{"cve": CVE, "reason": "not reachable", "until": "2100-01-01T00:00:00Z"}]},
            {"id": "tests", "type": "status",
             "contexts": [{"name": one, "reporter": ci[0]} for one in ("e2e", "load")]},
            {"id": "soak", "type": "soak", "min": "24h"},
            {"id": "people", "type": "approvals", "rules": [{"group": "sre", "min": 1}]}])
        for context, auth in (("e2e", ci), ("load", ci), ("e2e", ben)):
            post("/api/v1/statuses", {"digest": digest, "context": context, "state": "success"}, auth)
        first = promote("web", wait=0)["id"]
        command.run(cluster, "approve", first, "--reason", "looks good", auth=ann)
        for auth in (ann, ben):
            post(f"{PROMOTIONS}/{first}/overrides", {
                "gates": ["soak"], "reason": "incident 7",
                "plan_hash": cluster.call(1, f"{PROMOTIONS}/{first}").json()["plan_hash"]}, auth)
        caisson.wait_until(lambda: cluster.call(1, f"{PROMOTIONS}/{first}").json()["state"] == "committed", 20,
                           "the commit")
        post("/api/v1/statuses", {"digest": digest, "context": "load", "state": "failure"}, ci)
        pipeline()
        promote("secret")
    services = [f"dev/{name}/web{i}" for i in range(20)]
    for service in services:
        cluster.push_image(1, service, "1", name)
    for i in range(N_BULK):
        post(PROMOTIONS, {"pipeline": name, "to": "prod", "wait": 30, "items": [
            {"repo": one, "tag": "1", "tags": [f"{i}-{k}-" + "x" * 120 for k in range(15)]} for one in services]})

    def report(*options, **how):
        return command.run(cluster, "stage", "report", "prod", "--pipeline", name, *options, **how)

    said = report("--since", "1d", "--file", folder / "report.json", "--html", folder / "report.html")
    (folder / "cluster.pub").write_text(command.run(cluster, "signing-key", "show"))
    return types.SimpleNamespace(name=name, folder=folder, first=first, ann=ann, ben=ben, ci=ci, report=report,
                                 said=said, pages=json.loads((folder / "report.json").read_text()),
                                 route=f"/api/v1/environments/prod/report?pipeline={name}")


def verify(shop, content, *options, code=0, key="cluster.pub"):
    """Runs without a server or a login."""
    path = shop.folder / "given.json"
    path.write_text(content if isinstance(content, str) else json.dumps(content, indent=1))
    trust = ["--public-key", shop.folder / key] if key else []
    done = subprocess.run([caisson.BINARY, "stage", "verify", path, *trust, *options],
                          env={}, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == code, done
    assert code in (0, 2) or not done.stdout
    return done.stdout + done.stderr


def test_the_report_has_the_evidence_of_each_release(cluster, shop):
    releases = [one for page in shop.pages for one in predicate_of(page)["releases"]]
    assert len(shop.pages) >= 3 and [one["revision"] for one in releases] == list(range(1, LAST + 1))
    assert f"complete, {LAST} releases" in shop.said
    first = releases[0]
    assert (first["requester"], first["reason"], first["is_abridged"]) == (cluster.admin[0], MARKUP, False)
    assert [one["actor"] for one in first["approvals"]] == [shop.ann[0]] and len(first["overrides"]) == 2
    assert first["scans"][0]["exceptions"][0]["id"] == CVE
    e2e, load = first["checks"]
    assert (e2e["report"]["reporter"], e2e["report"]["state"]) == (shop.ci[0], "success")
    assert (load["report"]["state"], load["is_lost"], load["trusted_reporters"]) == ("success", False, [shop.ci[0]])
    changes = [one for page in shop.pages for one in predicate_of(page)["pipeline_changes"]]
    assert [(one["by"], len(one["gates_added"]), [gate["id"] for gate in one["gates_removed"]], one["stage_settings"])
            for one in changes] == [(cluster.admin[0], 4, [], []),
                                    (cluster.admin[0], 0, ["scan", "tests", "soak", "people"], ["override"])]

    html = (shop.folder / "report.html").read_text()
    for text in ("looks good", "incident 7", "not reachable", f"reported by <b>{shop.ci[0]}", "<mark>overridden",
                 "&#60;script&#62;alert(&#39;x&#39;)", "\\u202e", "Coverage: complete", "Gates removed"):
        assert text in html
    assert "unchanged since the plan was created" in html and "wanted" not in html and "(tags)" not in html
    assert "<script" not in html and "\u202e" not in html
    assert f"Revisions:  1 to {LAST}" in verify(shop, shop.pages, "--html", shop.folder / "again.html")
    assert (shop.folder / "again.html").read_text() == html

    # The start belongs to the period, and the end does not.
    for since, until, covered in ((1, 3, "2 to 3"), (0, 1, "1 to 1")):
        assert f"Revisions:  {covered}\n" in shop.report("--since", releases[since]["committed"], "--until",
                                                         releases[until]["committed"])
    assert "none in this period" in shop.report("--since", "2020-01-01", "--until", "2021-01-01")
    for options in ((), ("--since", "soon"), ("--since", "1d", "--until", "2d"),
                    ("--since", "1d", "--until", "2200-01-01"), ("--since", "1d", "--html", shop.folder)):
        shop.report(*options, code=64)
    found = cluster.call(1, f"/api/v1/audit/entries?object=prod/{shop.name}/secret&action=promotion.committed").json()
    assert [one["details"]["revision"] for one in found["entries"]] == [2]


def test_periods_without_protection_make_a_report_incomplete(cluster, shop, tmp_path):
    name = new_name()

    def report(code, stage="test", since="1d"):
        said = command.run(cluster, "stage", "report", stage, "--pipeline", name, "--since", since,
                           "--file", tmp_path / "r.json", "--html", tmp_path / "r.html", code=code)
        return said, predicate_of(json.loads((tmp_path / "r.json").read_text())[0])["report"]

    def reasons(stage="test"):
        return [one["reason"] for one in report(2, stage)[1]["unguarded"]]

    cluster.push_image(1, f"dev/{name}/web", "1", name)
    put_pipeline(cluster, two_stages(name))
    assert "The pipeline was created at" in report(0)[0]
    assert reasons("dev") == ["before_pipeline", "open"]
    put_pipeline(cluster, two_stages(name, write="open"))
    put_pipeline(cluster, two_stages(name))
    assert reasons() == ["open"]
    assert "accepted images without a promotion" in verify(shop, (tmp_path / "r.json").read_text(), code=2)
    html = (tmp_path / "r.html").read_text()
    assert "Coverage: incomplete" in html and "accepted images without a promotion" in html
    command.run(cluster, "pipeline", "delete", name, "--yes")
    put_pipeline(cluster, two_stages(name))
    put_pipeline(cluster, two_stages(name, repos=f"other/{name}/*"))
    put_pipeline(cluster, two_stages(name))
    assert reasons() == ["open", "absent", "absent"]
    report(0, since=report(2)[1]["unguarded"][-1]["until"])


def staged(name, stage="test", wildcard="*"):
    document = two_stages(name)
    for one in document["stages"]:
        one["repos"] = one["repos"][:-1] + wildcard
    document["stages"][1]["name"] = stage
    return document


def export(cluster, name, stage):
    return predicate_of(cluster.call(1, f"/api/v1/environments/{stage}/report?pipeline={name}&since=1d").json()["page"])


@pytest.mark.parametrize("stage, wildcard, is_pushed, settings, reasons", [
    ("eu", "*", False, ["name"], []),
    ("test", "**", False, ["repositories"], []),
    ("eu", "**", False, ["name", "repositories"], []),
    ("test", "**", True, ["repositories"], ["before_pipeline", "absent"]),
])
def test_a_report_survives_a_new_name_and_a_wider_pattern(cluster, stage, wildcard, is_pushed, settings, reasons):
    name = new_name()
    if is_pushed:  # The stage reserves this name.
        cluster.push_image(1, f"test/{name}/deep/web", "1", name)
    put_pipeline(cluster, staged(name))
    cluster.push_image(1, f"dev/{name}/web", "1", name)
    caisson.expect(ask(cluster, 1, name, "dev", "test", "1"), 200)
    put_pipeline(cluster, staged(name, stage, wildcard))
    page = export(cluster, name, stage)
    assert ([one["to"] for one in page["releases"]], page["totals"]["is_complete"]) == (["test"], not reasons)
    assert [one["reason"] for one in page["report"]["unguarded"]] == reasons
    last = page["pipeline_changes"][-1]
    assert (last["stage_before"], last["stage"], last["stage_settings"]) == ("test", stage, settings)


def test_a_renamed_stage_is_rolled_back(cluster, tmp_path):
    name = put_pipeline(cluster, staged(new_name()))
    for version in ("1.0.0", "2.0.0"):
        cluster.push_image(1, f"dev/{name}/web", version, name + version)
        caisson.expect(ask(cluster, 1, name, "dev", "test", version), 200)
    (tmp_path / "pipeline.json").write_text(json.dumps(as_file(staged(name, "eu"))))
    assert "is renamed to eu" in command.run(cluster, "apply", "-f", tmp_path / "pipeline.json", "--yes")
    command.run(cluster, "rollback", "eu", "--pipeline", name, "--to-revision", "1", "--delete-tags", "--reason", "bad",
                "--yes", "--wait", "20s")
    command.run(cluster, "stage", "report", "eu", "--pipeline", name, "--since", "1d", "--html", tmp_path / "r.html")
    html = (tmp_path / "r.html").read_text()
    for text in ("Revision 3: rollback", "<dt>Withdrawn", f"<dt>Deleted tags</dt><dd><b>test/{name}/web:2.0.0",
                 "renamed from test to eu", "Coverage: complete"):
        assert text in html


@pytest.mark.slow
def test_changes_to_the_pipeline_continue_on_the_next_page(cluster, shop, tmp_path):
    name = new_name()
    for i in range(4):
        people = [f"user-{i}-{k:040}" for k in range(60)]
        put_pipeline(cluster, two_stages(name) | {"groups": {f"team-{k}": people for k in range(25)}})
    said = command.run(cluster, "stage", "report", "test", "--pipeline", name, "--since", "1d",
                       "--file", tmp_path / "r.json")
    pages = json.loads((tmp_path / "r.json").read_text())
    assert len(pages) > 1 and "4 changes in this period" in said and "complete" in verify(shop, pages)
    assert [(one["number"], one["pipeline_settings"]) for page in pages for one in predicate_of(page)[
        "pipeline_changes"]] == [(1, []), (2, ["groups"]), (3, ["groups"]), (4, ["groups"])]


def test_a_rollback_is_a_release(cluster):
    name = new_pipeline(cluster)
    for node in (1, 2):
        cluster.push_image(node, f"dev/{name}/web", "stable", f"{name}{node}")
        caisson.expect(ask(cluster, node, name, "dev", "test", "stable"), 200)
    command.run(cluster, "rollback", "test", "--pipeline", name, "--to-revision", "1", "--reason", "bad",
                "--wait", "20s")
    page = cluster.call(3, f"/api/v1/environments/test/report?pipeline={name}&since=1d").json()["page"]
    assert [one["kind"] for one in predicate_of(page)["releases"]] == ["promote", "promote", "rollback"]


def test_a_chart_lacks_no_evidence_that_only_images_need(cluster, tmp_path):
    name = new_name()
    e2e = {"type": "status", "contexts": [{"name": "e2e", "reporter": cluster.admin[0]}]}
    chart = scanning.artifact(b"{}", [name.encode()], "application/vnd.cncf.helm.config.v1+json",
                              "application/vnd.cncf.helm.chart.content.v1.tar+gzip")
    with ScanWorker(cluster, f"*/{name}/*") as worker:
        put_pipeline(cluster, two_stages(name, [
            {"id": "tests", "applies_to": ["image"], **e2e},
            {"id": "either", "type": "any", "applies_to": ["image"],
             "gates": [{"id": "inner", **e2e}, {"id": "day", "type": "soak", "min": "24h"}]},
            {"id": "scan", "type": "vulnerabilities", "applies_to": ["image"], "max": {"high": 0}},
        ]) | {"keys": {"registry": {"scanner": worker.name}}})
        scanning.push(cluster, f"dev/{name}/chart:1", chart)
        worker.scan(scanning.push(cluster, f"dev/{name}/web:1", scanning.image(seed=name)))
        command.run(cluster, "check", "create", f"dev/{name}/web:1", "--context", "e2e", "--state", "success")
        command.run(cluster, "promote", f"dev/{name}/chart:1", f"dev/{name}/web:1", "--wait", "20s")
    command.run(cluster, "stage", "report", "test", "--pipeline", name, "--since", "1d",
                "--file", tmp_path / "report.json", "--html", tmp_path / "report.html")
    release, = predicate_of(json.loads((tmp_path / "report.json").read_text())[0])["releases"]
    html = (tmp_path / "report.html").read_text()
    assert ([(one["gate"], one["repository"]) for one in release["checks"]], html.count("<mark>")) == (
        [("tests", f"test/{name}/web"), ("either", f"test/{name}/web")], 0)
    assert "The gate does not apply to this kind of artifact." in html and "no recent report" not in html


def test_every_change_fails_the_verification(cluster, shop):
    pages, text = shop.pages, (shop.folder / "report.json").read_text()
    shop.report("--since", "1d", "--file", shop.folder / "other.json")
    other = json.loads((shop.folder / "other.json").read_text())
    changed = base64.b64encode(base64.b64decode(pages[0]["payload"]).replace(b"incident 7", b"incident 8")).decode()
    receipt = cluster.call(1, f"{PROMOTIONS}/{shop.first}/receipt").json()
    for content, why in (
            ([{**pages[0], "payload": changed}, *pages[1:]], "signature does not match"),
            ([{**pages[0], "note": "unsigned"}, *pages[1:]], "not a DSSE envelope"),
            (pages[1:], "signed as page 2"), ([pages[0], *pages[2:]], "signed as page 3"),
            ([pages[0], pages[2], pages[1], *pages[3:]], "reordered"), ([pages[0], *pages], "repeated"),
            (pages[:-1], "ends too early"), (text[:len(text) // 2], "ends too early"), (text[:-2], "ends too early"),
            ("", "ends too early"), ([], "not the JSON"), (text + text, "follows the end"),
            ([*pages, pages[-1]], "follows the last page"), ([pages[0], *other[1:]], "another report"),
            (pages[0], "not a statement of the type"), ([receipt], "not a statement of the type"),
            ({**receipt, "payload": changed}, "signature does not match")):
        assert why in verify(shop, content, "--html", shop.folder / "forged.html", "--allow-incomplete", code=1)
    assert not list(shop.folder.glob("forged*"))
    assert f"of promotion {shop.first}" in verify(shop, receipt)
    (shop.folder / "other.pub").write_text("ab" * 32)
    for content in (pages, receipt):
        assert "not the trusted key" in verify(shop, content, key="other.pub", code=1)
        assert "--public-key" in verify(shop, content, key=None, code=64)


def test_a_client_cannot_choose_what_a_page_claims(cluster, shop):
    cursor = cluster.call(1, f"{shop.route}&since=1d").json()["next"]
    assert predicate_of(cluster.call(3, f"{shop.route}&after={cursor}").json()["page"])["page"] == 2
    forged = cursor.replace(b'"page":2'.hex(), b'"page":3'.hex())
    assert forged != cursor and cluster.call(1, f"{shop.route}&after={forged}").status == 400
    assert cluster.call(1, f"{shop.route}&after={cursor}", auth=shop.ann).status == 400
    assert cluster.call(1, f"{shop.route.replace('prod', 'dev')}&after={cursor}").status == 400


def test_hidden_releases_make_a_report_incomplete(shop):
    path = shop.folder / "narrow.json"
    said = shop.report("--since", "1d", "--file", path, "--html", shop.folder / "narrow.html", auth=shop.ann, code=2)
    assert "revisions 2 to 2" in said and "INCOMPLETE" in said
    html = (shop.folder / "narrow.html").read_text()
    assert "Coverage: incomplete" in html and "secret" not in html
    assert "secret" not in str([predicate_of(page) for page in json.loads(path.read_text())])
    assert "INCOMPLETE" in verify(shop, path.read_text(), code=2)
    assert "INCOMPLETE" in verify(shop, path.read_text(), "--allow-incomplete")


@pytest.mark.parametrize("cursor", ["more", None])
def test_a_failed_export_leaves_no_file(shop, run, tmp_path, cursor):
    class FirstPageOnly(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.dumps({"page": shop.pages[0], "next": cursor}).encode()
            self.send_response(500 if "after=" in self.path else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.HTTPServer(("127.0.0.1", 0), FirstPageOnly) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        done = run("stage", "report", "prod", "--pipeline", shop.name, "--since", "1d", "--file", tmp_path / "r.json",
                   "--html", tmp_path / "r.html", "--server", f"http://127.0.0.1:{server.server_port}")
        server.shutdown()
    assert done.returncode == 1 and ("500" if cursor else "before its last page") in done.stderr, done
    assert not list(tmp_path.glob("r.*"))


def store_list(worker, digest):
    """Scans an image, with a package list that names it and the scanner."""
    caisson.wait_until(lambda: digest in [job["digest"] for job in worker.next(wait=1)], 20, "the job")
    content = gzip.compress(json.dumps({"bomFormat": "CycloneDX", "of": [digest, worker.name]}).encode())
    caisson.expect(worker.put_packages(digest, content), 200)
    worker.scan(digest, packageList=caisson.digest_of(content))


def test_the_sbom_of_a_platform_and_a_scanner(cluster):
    name = new_name()
    reader = new_user(cluster, "r" + name, ["pull"], f"{name}/*")
    outsider = new_user(cluster, "o" + name, ["pull"], "x")

    def sbom(*options, auth=reader, code=0):
        return command.run(cluster, "scan", "show", f"{name}/web:1", "--sbom", *options, auth=auth, code=code, node=3)

    with ScanWorker(cluster, f"{name}/*") as one, ScanWorker(cluster, f"{name}/*") as two:
        amd, arm = (scanning.image(seed=name, architecture=which) for which in ("amd64", "arm64"))
        index = scanning.push(cluster, f"{name}/web:1", scanning.index(amd, arm))
        on_arm = ("--platform", "linux/arm64")
        assert "no package list is stored" in sbom(*on_arm, code=1)
        store_list(one, arm.digest)
        assert json.loads(sbom(*on_arm))["of"] == [arm.digest, one.name]
        assert "linux/amd64, linux/arm64" in sbom(code=64)
        assert "does not have this platform" in sbom("--platform", "linux/s390x", code=1)
        store_list(two, arm.digest)
        assert "--scanner" in sbom(*on_arm, code=64)
        assert json.loads(sbom(*on_arm, "--scanner", two.name))["of"] == [arm.digest, two.name]
        route = f"images/{arm.digest}/sbom?scanner={one.name}"
        assert cluster.call(1, f"/api/v1/repositories/{name}/web/{route}", auth=reader).status == 200
        assert cluster.call(1, f"/api/v1/repositories/{name}/web/{route}", auth=outsider).status in (403, 404)
        cluster.push_image(1, "x", "1", index)
        assert cluster.call(1, f"/api/v1/repositories/x/{route}", auth=outsider).status == 404


@pytest.mark.long
def test_the_web_ui_downloads_reports_and_sboms(cluster, shop, open_browser, tmp_path):
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.debug("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
    page.go(f"#/stage/{shop.name}/prod")
    for extension in ("json", "html"):
        page.press("main button", "Report")
        page.until("dialog [name=since]")
        page.script("const form = document.forms.question; form.since.value = '2020-01-01';"
                    f"form.format.value = '{extension}'")
        page.press("dialog button", "Download")
        page.until_gone("dialog")
        caisson.wait_until((tmp_path / f"{shop.name}-prod-2020-01-01.{extension}").exists, 10, "the report")
    page.until("#notice", f"complete, with {LAST} releases")
    verify(shop, (tmp_path / f"{shop.name}-prod-2020-01-01.json").read_text())
    assert (tmp_path / f"{shop.name}-prod-2020-01-01.html").read_text().count("<h2>Revision") == LAST

    with ScanWorker(cluster, f"ui/{shop.name}") as worker:
        digest = scanning.push(cluster, f"ui/{shop.name}:1", scanning.image(seed="ui" + shop.name))
        store_list(worker, digest)
        page.go(f"#/image/ui/{shop.name}:1?tab=vulnerabilities")
        page.press("main a", "Download SBOM")
        caisson.wait_until(lambda: list(tmp_path.glob("*.cdx.json.gz")), 10, "the SBOM")
    assert digest in gzip.decompress(next(tmp_path.glob("*.cdx.json.gz")).read_bytes()).decode()
