"""A repository in a real browser: its README, the order and history of its tags, and the commands for its type."""
import json
import uuid

import pytest

import caisson
from artifacts import push_artifact
from browser import PHONE, axe
from pipelines import ask, new_name, put_pipeline, two_stages

pytestmark = pytest.mark.long

CHART = "application/vnd.cncf.helm.config.v1+json"
MOST_LINES_OF_A_WORD = """
return Math.max(...[...document.querySelectorAll('.breakable')].flatMap((one) => [...one.childNodes]).map((word) => {
    const range = new Range();
    range.selectNodeContents(word);
    return range.getClientRects().length;
}));"""
README = b"""### Use it

<script>document.title = 'ran'</script>

![A logo](/logo.png) [bad](javascript:alert(1)) [good](https://docs.example/)

| | default |
|---|---|
| `replicas` | 2 |
"""


def test_a_chart_with_a_readme_and_a_tag_that_moved(cluster, open_browser):
    name = f"charts/{uuid.uuid4().hex}/web"
    push_artifact(cluster, name, b"first", CHART, "1.10.0")
    push_artifact(cluster, name, b"second", CHART, "1.10.0")
    chart = push_artifact(cluster, name, b"third", CHART, "1.9.0_b7")
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/repository/{name}", ".copy code", f"/{name} --version 1.10.0")
    assert page.texts(".tag .breakable") == ["1.9.0_b7", "1.10.0"]
    page.press(".choices a", "Version")
    page.until("tbody tr:first-child th", "1.10.0")
    page.press("tbody tr:first-child a", "History")
    page.until("tbody tr:first-child", "current")
    assert len(page.texts("tbody tr")) == 2
    page.go(f"#/image/{name}@{chart['digest']}", ".copy code", "helm install web oci://")

    page.go(f"#/repository/{name}?tab=readme", ".empty", "oras attach")
    page.until(".empty", "not a valid .tgz archive")
    push_artifact(cluster, name, README, artifactType="text/markdown", subject=chart)
    page.press(".tabs a", "Tags")
    page.until("tbody th", "1.10.0")
    page.press(".tabs a", "README")
    page.until(".readme h2", "Use it")
    page.until(".readme p", "A logo bad good")
    assert page.texts(".readme a") == ["good"] and not page.texts(".readme :is(img, script)")
    assert not page.problems(axe())


def test_what_only_the_config_of_an_image_tells(cluster, open_browser):
    name = f"single/{uuid.uuid4().hex}"
    layer = {"mediaType": caisson.LAYER, "size": 5, "digest": cluster.push_blob(1, name, b"layer")}
    for tag, system, architecture in (("0.9", "", ""), ("1.0", "linux", "arm64")):  # As `crane append` writes them.
        config = json.dumps({"os": system, "architecture": architecture, "created": "0001-01-01T00:00:00Z",
                             "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]},
                             "config": {"Labels": {"org.opencontainers.image.description": "From a LABEL"}}}).encode()
        manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": [layer], "config": {
            "mediaType": caisson.CONFIG, "size": len(config), "digest": cluster.push_blob(1, name, config)}}
        assert cluster.put_manifest(1, name, tag, json.dumps(manifest).encode()).status == 201
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/repository/{name}", "tbody td", "linux/arm64")
    page.until("tbody td", "unknown")
    page.until(".lead", "From a LABEL")
    page.go(f"#/image/{name}:1.0", "section", "From a LABEL")
    assert "Built" not in page.text("main")
    page.go(f"#/images?q={name}", "tbody th", "From a LABEL")


def test_a_row_has_the_tags_and_stages_of_its_image(cluster, open_browser):
    name, long = new_name(), "feature_payments-with.a-rather-long-name-of-a-branch-that-needs-two-lines"
    put_pipeline(cluster, two_stages(name))
    for version, other in (("1.0.0", "sha-1"), ("1.1.0", long)):
        for tag in (other, version):
            cluster.push_image(1, f"dev/{name}/web", tag, name + version)
        assert ask(cluster, 1, name, "dev", "test", version).json()["state"] == "committed"
    page = open_browser(cluster.url(1), size=PHONE).log_in(cluster.admin)
    page.go(f"#/repository/dev/{name}/web", ".tag", "1.1.0")
    assert page.texts(".tag .breakable") == ["1.1.0", long, "1.0.0", "sha-1"]
    assert [one.split() for one in page.texts("[data-head=stages]")] == [["dev", "test"], ["test", "replaced"]]
    assert page.script(MOST_LINES_OF_A_WORD) == 1
    assert not page.problems(axe())


def test_a_repository_of_receipts_has_no_stage_and_offers_no_push(cluster, open_browser):
    name = new_name()
    put_pipeline(cluster, two_stages(name, receipts=f"receipts/{name}"))
    cluster.push_image(1, f"dev/{name}/web", "1", name)
    assert ask(cluster, 1, name, "dev", "test", "1").json()["state"] == "committed"
    caisson.wait_until(lambda: cluster.call(1, f"/v2/receipts/{name}/tags/list").status == 200, 20, "a receipt")
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/repository/receipts/{name}", ".empty", "stores receipts")
    page.until(".heading a", f"Receipts of {name}")
    assert "docker push" not in page.text("main")
