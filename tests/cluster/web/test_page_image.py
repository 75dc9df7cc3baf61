"""The tabs of an image in a real browser."""
import gzip
import json

import pytest

import caisson
import scanning
from artifacts import CHART
from browser import axe
from pipelines import ask, new_name, put_pipeline, two_stages
from scan_worker import RESULT, Finding, ScanWorker
from signer import SPDX, Attacher, Signer, spdx

pytestmark = pytest.mark.long

CATCH_EXPORT = """
URL.createObjectURL = (blob) => { blob.text().then((text) => { document.body.dataset.csv = text; }); return '#'; };
HTMLAnchorElement.prototype.click = () => {};"""


def test_attachments_are_searched_and_exported(cluster, open_browser, tmp_path):
    repository, attacher, signer = "attached/page", Attacher(cluster), Signer(tmp_path)
    digest = cluster.push_image(1, repository, "1", repository)
    attacher.attach(1, repository, digest, SPDX, spdx(150, "=1+1"))
    attacher.sign(1, repository, digest, [signer])
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/image/{repository}:1?tab=packages", ".table-tools", "151 packages")
    page.until(".mark", "unsigned")
    assert len(page.texts("tbody tr")) == 100
    page.script(CATCH_EXPORT)
    page.press("button", "Export CSV")
    page.until("body[data-csv]")
    lines = page.script("return document.body.dataset.csv").splitlines()
    assert len(lines) == 152 and lines[-1].startswith('"\'=1+1","1.0","npm","MIT"')
    page.fill("q", "package-149")
    page.until(".table-tools", "1 of 151 packages")
    assert page.texts("tbody th") == ["package-149"]
    page.press(".tabs a", "Provenance")
    page.until(".empty", "No provenance")
    page.press(".tabs a", "Signatures")
    page.until("tbody tr", "Signature the image not verified")
    page.press("th a", "SBOM (SPDX)")
    page.until("dd", "syft-1.20")


def download(page, folder, text, name):
    """Presses the link or button, and returns the content of the file that the browser saves under that name."""
    page.debug("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})
    page.press("main :is(.download, button)", text)
    # Chromium first reserves the name with an empty file.
    return caisson.wait_until(lambda: (folder / name).exists() and (folder / name).read_bytes(), 10, name)


def test_attachments_are_downloaded(cluster, open_browser, tmp_path):
    repository, attacher, html = f"{new_name()}/web", Attacher(cluster), b"<script>alert(1)</script>"
    signed, plain = (cluster.push_image(1, repository, tag, repository + tag) for tag in "12")
    attacher.attest(1, repository, signed, Signer(tmp_path), "https://spdx.dev/Document", json.loads(spdx(1)))
    attacher.attach(1, repository, plain, SPDX, spdx(2))
    attacher.attach(1, repository, plain, "text/html", html)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/image/{repository}:1?tab=packages")
    assert json.loads(download(page, tmp_path, "Download SBOM", "web-1-sbom.spdx.json")) == json.loads(spdx(1))
    assert "signatures" in json.loads(download(page, tmp_path, "Download attestation", "web-1-sbom.dsse.json"))
    page.go(f"#/image/{repository}:2?tab=packages", "h1", "web 2")
    assert download(page, tmp_path, "Download SBOM", "web-2-sbom.spdx.json") == spdx(2)
    page.go(f"#/image/{repository}:2?tab=signatures&q=html", "th", "text/html")
    assert download(page, tmp_path, "Download", f"web-2-{caisson.digest_of(html)[7:19]}.txt") == html
    assert not page.problems(axe())

    def document(tag, content):
        path = f"/api/v1/repositories/{repository}/images/{tag}/attachments/{caisson.digest_of(content)}/document"
        return cluster.call(2, path)

    assert [document(*one).status for one in (("2", spdx(2)), ("1", spdx(2)), ("2", html))] == [200, 404, 400]
    assert document("2", spdx(2)).headers["Content-Disposition"] == "attachment"


def test_a_chart_shows_its_values(cluster, open_browser, tmp_path):
    repository, values = f"{new_name()}/web", b"replicas: 2 # <b>bold</b>\n"
    for tag, files in (("1.0.0", {"web/values.yaml": values}), ("2.0.0", {"web/Chart.yaml": b""})):
        archive = gzip.compress(scanning.tar_of(files))
        scanning.push(cluster, f"{repository}:{tag}", scanning.artifact(b"{}", [archive], CHART))
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/image/{repository}:1.0.0")
    page.press(".tabs a", "Values")
    page.until("pre", "replicas: 2 # <b>bold</b>")
    assert download(page, tmp_path, "Download values.yaml", "web-1.0.0-values.yaml") == values
    assert not page.problems(axe())
    page.go(f"#/image/{repository}:2.0.0?tab=values", ".empty", "The chart has no values.yaml")


@pytest.mark.parametrize("source", ["attached", "scanner"])
def test_a_finding_has_its_title_score_and_link(cluster, open_browser, tmp_path, source):
    name, signer = new_name(), Signer(tmp_path)
    repository = f"dev/{name}/web"
    digest = cluster.push_image(1, repository, "1", name)
    advisories = {"CVE-2026-1": {"title": "<b>An overflow</b>", "score": 7.1, "url": "javascript:alert(1)"},
                  "CVE-2026-2": {"title": "Incomplete fix for CVE-2020-9", "score": 8.8, "url": "https://a.example/2"}}
    found = [Finding(one) for one in ("CVE-2026-3", *advisories)]
    with ScanWorker(cluster, repository if source == "scanner" else "none/*") as worker:
        statement = worker.statement(digest, found)
        result = statement["predicate"]["scanner"]["result"]
        for one in result["Results"][0]["Vulnerabilities"][1:]:
            title, score, url = advisories[one["VulnerabilityID"]].values()
            one.update(Title=title, CVSS={"nvd": {"V3Score": score}}, PrimaryURL=url)
        if source == "scanner":
            caisson.expect(worker.put_result(digest, statement), 200)
        else:
            put_pipeline(cluster, two_stages(name, [{"id": "scan", "type": "vulnerabilities", "max": {"high": 3}}])
                         | {"keys": {"ci": {"pem": signer.pem}}})
            Attacher(cluster).attest(1, repository, digest, signer, RESULT, {"scanner": {"result": result}})
            assert ask(cluster, 1, name, "dev", "test", "1").json()["state"] == "committed"
        page = open_browser(cluster.url(1)).log_in(cluster.admin)
        page.go(f"#/image/{repository}:1?tab=vulnerabilities", "tbody th", "overflow")
        assert page.texts("tbody th") == ["CVE-2026-2\nIncomplete fix for CVE-2020-9", "CVE-2026-1\n<b>An overflow</b>",
                                          "CVE-2026-3"]
        assert page.texts("[data-head=CVSS]") == ["8.8", "7.1", ""]
        assert page.script("return [...document.querySelectorAll('tbody a')].map((a) => a.href)") == [
            "https://a.example/2"]
        assert not page.problems(axe())


def test_a_long_list_of_findings_is_shown_and_exported_whole(cluster, open_browser):
    repository = f"dev/{new_name()}/web"
    digest = cluster.push_image(1, repository, "1", repository)
    with ScanWorker(cluster, repository) as worker:
        statement = worker.statement(digest, [*(Finding("CVE-1", "critical", "=sqlite3", "1:3") for _ in "12"),
                                              *(Finding(f"CVE-2026-{n}", "low") for n in range(20_000))])
        listed = statement["predicate"]["scanner"]["result"]["Results"][0]["Vulnerabilities"]
        for one, kind in zip(listed, ("npm", "pypi"), strict=False):
            one["PkgIdentifier"] = {"PURL": f"pkg:{kind}/sqlite3@3"}
        for one in listed:
            one["Title"] = one["VulnerabilityID"] + " needs a second page" * 6
        caisson.expect(worker.put_result(digest, statement), 200)
        page = open_browser(cluster.url(1)).log_in(cluster.admin)
        page.go(f"#/image/{repository}:1?tab=vulnerabilities", ".table-tools", "20,002 vulnerabilities")
        assert page.texts("[data-head=package]")[:2] == ["=sqlite3 1:3\npkg:npm/sqlite3",
                                                         "=sqlite3 1:3\npkg:pypi/sqlite3"]
        page.script(CATCH_EXPORT)
        page.press("button", "Export CSV")
        page.until("body[data-csv]")
        lines = page.script("return document.body.dataset.csv").splitlines()
        assert len(lines) == 20_003 and all("second page" in line for line in lines[1:])
        assert lines[1].startswith('"CVE-1","critical","\'=sqlite3","1:3"') and "pkg:npm/sqlite3@3" in lines[1]


def test_an_index_lists_the_evidence_of_its_platforms(cluster, open_browser, tmp_path):
    name, attacher, signer = new_name(), Attacher(cluster), Signer(tmp_path)
    put_pipeline(cluster, two_stages(name, [{"id": "sbom", "type": "sbom"}]) | {"keys": {"ci": {"pem": signer.pem}}})
    repository = f"dev/{name}/web"
    image = cluster.push_image(1, repository, "part", name)
    index = {"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [
        attacher.describe(1, repository, image) | {"platform": {"os": "linux", "architecture": "amd64"}}]}
    assert cluster.put_manifest(1, repository, "1", json.dumps(index).encode(), caisson.INDEX).status == 201
    attacher.attest(1, repository, image, signer, "https://spdx.dev/Document", json.loads(spdx(1)))
    assert ask(cluster, 1, name, "dev", "test", "1").json()["state"] == "committed"
    attacher.sign(1, repository, image, [signer])
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/image/{repository}:1", ".list li", "SBOM by ci for linux/amd64")
    page.press(".tabs a", "Signatures")
    page.until("tbody tr", "Signature linux/amd64 verified")


def test_a_signature_is_not_refused_where_no_key_could_check_it(cluster, open_browser, tmp_path):
    name, signer = new_name(), Signer(tmp_path)
    repository = f"dev/{name}/web"
    digest = cluster.push_image(1, repository, "1", name)
    Attacher(cluster).sign(1, repository, digest, [signer])
    page = open_browser(cluster.url(1)).log_in(cluster.admin)

    def check_with(keys):
        put_pipeline(cluster, two_stages(name, [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}])
                     | {"keys": keys})
        ask(cluster, 1, name, "dev", "test", "1", wait=0)

    with ScanWorker(cluster, f"dev/{name}/*") as worker:
        check_with({"registry": {"scanner": worker.name}})
        for tab, css in (("overview", ".list li"), ("signatures", "tbody tr")):
            page.go(f"#/image/{repository}:1?tab={tab}", css, "not checked: no signing key is configured")
            assert "refused" not in page.text("main") and not page.texts("main .mark.bad")
        (stored,) = cluster.call(1, f"/api/v1/digests/{digest}").json()["evidence"]
        assert (stored["state"], stored["code"]) == ("refused", "SIGNATURE_UNTRUSTED")
        check_with({"other": {"pem": Signer(tmp_path, "other").pem}})
        page.go(f"#/image/{repository}:1", ".list .mark.bad", "refused")
