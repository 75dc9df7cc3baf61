"""Copies keep the order of images in time, and pulls that only copy or scan an image are no use of it."""
import json

import pytest

import command
from api import API, expect_json
from caisson import CONFIG, LAYER, MANIFEST, digest_of, expect, wait_until
from pipelines import new_approver, new_pipeline
from retention_rules import Retained

INDEX = "application/vnd.oci.image.index.v1+json"
CREATED = "org.opencontainers.image.created"


def put(cluster, repository, reference, manifest, pushed):
    """Sends a manifest as an import does; returns its descriptor."""
    body = json.dumps({"schemaVersion": 2, **manifest}).encode()
    expect(cluster.call(1, f"/v2/{repository}/manifests/{reference or digest_of(body)}", "PUT", body,
                        {"Content-Type": manifest["mediaType"], "Caisson-Pushed": pushed}), 201)
    return {"mediaType": manifest["mediaType"], "digest": digest_of(body), "size": len(body)}


def copy(cluster, repository, tag, created, pushed="unknown", **annotations):
    config, layer = json.dumps({"architecture": "amd64", "os": "linux", "created": created}).encode(), b"a layer"
    for blob in (config, layer):
        cluster.push_blob(1, repository, blob)
    return put(cluster, repository, tag, {
        "mediaType": MANIFEST, "annotations": annotations,
        "config": {"mediaType": CONFIG, "digest": digest_of(config), "size": len(config)},
        "layers": [{"mediaType": LAYER, "digest": digest_of(layer), "size": len(layer)}]}, pushed)


def order(cluster, repository):
    return [row["tag"] for row in expect_json(cluster.call(1, f"{API}/repositories/{repository}/tags"))["tags"]]


def year(number):
    return f"{number}-01-01T00:00:00Z"


@pytest.mark.slow
def test_the_time_is_the_sources_or_else_the_images(cluster):
    with Retained(cluster) as place:
        copy(cluster, place.web, "source", year(2015), pushed=year(2024))
        put(cluster, place.web, "index", {"mediaType": INDEX, "manifests": [
            copy(cluster, place.web, None, year(2023))]}, "unknown")
        copy(cluster, place.web, "annotation", year(1970), **{CREATED: year(2022)})
        copy(cluster, place.web, "config", "2021-01-01T01:00:00.123456789+01:00")
        copy(cluster, place.web, "clock-ahead", year(2020), pushed=year(2999))
        for tag, created in (("future", year(2999)), ("buildpacks", year(1980)), ("bad", "yesterday")):
            copy(cluster, place.web, tag, created)
        unsure = ["clock-ahead", "future", "buildpacks", "bad"]
        assert order(cluster, place.web) == ["source", "index", "annotation", "config", *unsure]
        place.put({"newest": 2})
        place.sweep()
        assert order(cluster, place.web) == ["source", "index", *unsure]
        answer = cluster.call(1, f"/v2/{place.web}/manifests/x", "PUT", b"{}", {"Caisson-Pushed": "soon"})
        assert answer.status == 400 and b"Caisson-Pushed" in answer.body, answer


def test_the_order_survives_exports_releases_and_renamings(cluster, tmp_path):
    pipeline, tags = new_pipeline(cluster), ["1.2.0", "1.4.0", "1.1.0", "1.3.0"]
    with Retained(cluster) as place:
        place.push(*reversed(tags))
        command.run(cluster, "image", "export", place.web, "--to", str(tmp_path / "web.tar"))
        for name, more in ((f"{place.name}/copy", []), (f"prod/{pipeline}/web", ["--as-release"])):
            command.run(cluster, "image", "import", str(tmp_path / "web.tar"), "--map", f"{place.web}={name}", *more)
            assert order(cluster, name) == tags
        command.run(cluster, "repository", "rename", f"{place.name}/copy", f"{place.name}/moved")
        assert order(cluster, f"{place.name}/moved") == tags


@pytest.mark.slow
def test_a_restore_keeps_the_order_and_a_tag_that_was_asked_for(fresh_cluster, tmp_path):
    cluster, tags = fresh_cluster(nodes=1), ["b", "d", "a", "c"]

    def run(*arguments):
        return command.run(cluster, *arguments, node=1)
    for tag in reversed(tags):
        cluster.push_image(1, "dev/web", tag, tag)
    run("backup", "create", str(tmp_path / "place"))
    run("image", "import", "--from-backup", str(tmp_path / "place"), "--repositories", "dev/**", "--into", "again")
    assert order(cluster, "again/dev/web") == tags
    expect(cluster.call(1, f"{API}/retention/all", "PUT", {"repositories": ["**"], "keep": {"newest": 2}}), 200)
    run("retention", "run")
    assert order(cluster, "again/dev/web") == order(cluster, "dev/web") == ["b", "d"]
    run("image", "import", "--from-backup", str(tmp_path / "place"), "--repositories", "dev/web:c")
    run("retention", "run")
    assert order(cluster, "dev/web") == ["b", "d", "c"]


@pytest.mark.slow
def test_exports_and_scanners_do_not_use_images(cluster, tmp_path):
    with Retained(cluster) as place:
        scanner = new_approver(cluster, f"trivy-{place.name}", f"{place.name}/**")
        place.push("exported", "scanned", "used")
        place.put({"newest": 0, "pulled": "90d"})

        def until(tag):
            return expect_json(cluster.call(2, f"{API}/retention-why?repository={place.web}&tag={tag}"))["until"]
        before = {tag: until(tag) for tag in ("exported", "scanned", "used")}
        command.run(cluster, "scanner", "create", scanner[0])
        assert scanner[0] in command.run(cluster, "scanner", "list")
        command.run(cluster, "image", "export", f"{place.web}:exported", "--to", str(tmp_path / "web.tar"))
        for method in ("HEAD", "GET"):
            expect(cluster.call(2, f"/v2/{place.web}/manifests/scanned", method, auth=scanner), 200)
        command.run(cluster, "scanner", "delete", scanner[0])
        expect(cluster.call(2, f"/v2/{place.web}/manifests/used", auth=scanner), 200)
        # A node reports pulls in their order.
        wait_until(lambda: until("used") > before["used"], 120, "the log knows of the last pull")
        assert until("exported") == before["exported"] and until("scanned") == before["scanned"]
        assert "no scanner" in command.run(cluster, "scanner", "delete", scanner[0], code=1)
