"""The tabs of an image in a real browser."""
import json

import pytest

import caisson
from pipelines import ask, new_name, put_pipeline, two_stages
from scan_worker import ScanWorker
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
