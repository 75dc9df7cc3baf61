"""Promotions that wait for images elsewhere: in all stages of a list in `from`, or those that a Helm chart declares."""
import gzip
import json

import pytest

import caisson
import command
import conda_tool
import scanning
from accounts import new_user
from client_programs import must
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages


def packed(files):
    return gzip.compress(scanning.tar_of({f"shop/{path}": content for path, content in files.items()}), mtime=0)


def push_chart_of(cluster, name, tag, image, archive):
    """Pushes a chart that declares one image, without Helm."""
    chart = scanning.artifact(b"{}", [archive], "application/vnd.cncf.helm.config.v1+json",
                              "application/vnd.cncf.helm.chart.content.v1.tar+gzip")
    manifest = json.loads(cluster.call(
        1, f"/v2/dev/{name}/chart/manifests/{scanning.push(cluster, f'dev/{name}/chart:plain', chart)}").body)
    manifest["annotations"] = {"images": f"- image: {image}"}
    caisson.expect(cluster.call(1, f"/v2/dev/{name}/chart/manifests/{tag}", "PUT", json.dumps(manifest).encode(),
                                {"Content-Type": manifest["mediaType"]}), 201)


def regions(cluster, **more):
    """Creates a pipeline whose stage "all" follows eu and us, and returns its name."""
    name = new_name()

    def stage(label, sources, **settings):
        return {"name": label, "repos": f"{label}/{name}/*", "write": "promotion-only", "from": sources,
                "tags": {"version": "semver", "channels": ["stable"]}, **settings}

    return put_pipeline(cluster, {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        stage("eu", "dev"), stage("us", "dev"), stage("all", ["eu", "us"], **more)]})


def release(cluster, name, version, *stages):
    cluster.push_image(1, f"dev/{name}/web", version, name + version)
    for stage in stages:
        command.run(cluster, "promote", f"dev/{name}/web:{version}", "--to", stage, "--tag", version, "--tag", "stable",
                    "--wait", "20s")


def open_promotions(cluster, name, auth=True):
    return cluster.call(1, f"{PROMOTIONS}?pipeline={name}&state=open", auth=auth).json()["promotions"]


def await_tag(cluster, repository, tag):
    caisson.wait_until(lambda: cluster.call(1, f"/v2/{repository}/manifests/{tag}").status == 200, 10,
                       f"{repository}:{tag} is promoted")


def test_an_automatic_promotion_waits_for_the_other_region(cluster):
    name = regions(cluster, auto="newest")
    release(cluster, name, "1.0.0", "eu")
    (waiting,) = caisson.wait_until(lambda: open_promotions(cluster, name), 10, "the automatic promotion")
    assert "has no tag in stage us" in command.run(cluster, "why", waiting["id"], code=3)
    release(cluster, name, "1.0.0", "us")
    await_tag(cluster, f"all/{name}/web", "1.0.0")


def test_an_image_that_was_rolled_back_is_not_in_the_stage(cluster):
    name = regions(cluster)
    for version in ("1.0.0", "2.0.0", "3.0.0"):
        release(cluster, name, version, "eu", "us")
    command.run(cluster, "rollback", f"us/{name}/web", "--yes", "--wait", "20s")
    # A later release has replaced 1.0.0, and the rollback has restored 2.0.0. Both are in the stage.
    for version in ("1.0.0", "2.0.0"):
        command.run(cluster, "promote", f"eu/{name}/web:{version}", "--tag", "stable", "--wait", "20s")
    assert "was rolled back in stage us" in command.run(cluster, "promote", f"eu/{name}/web:3.0.0", code=3)
    assert "specify the image in stage eu" in command.run(cluster, "promote", f"us/{name}/web:2.0.0", "--to", "all",
                                                          code=64)
    command.run(cluster, "rollback", f"us/{name}/web", "--to-revision", "3", "--wait", "20s")
    await_tag(cluster, f"all/{name}/web", "3.0.0")


def test_the_soak_time_counts_in_every_source(cluster):
    name = regions(cluster, gates=[{"id": "soak", "type": "soak", "min": "1h"}])
    release(cluster, name, "1.0.0", "eu")
    assert "its time there has not started" in command.run(cluster, "promote", f"eu/{name}/web:1.0.0", code=3)
    release(cluster, name, "1.0.0", "us")
    assert " in us for " in command.run(cluster, "why", open_promotions(cluster, name)[0]["id"], code=3)


def test_a_chart_waits_for_images_that_are_rolled_back_or_quarantined(cluster):
    name = new_name()
    put_pipeline(cluster, two_stages(name, [{"id": "chart", "type": "chart-images"}]))

    def promote_chart(version):
        push_chart_of(cluster, name, version, f"dev/{name}/web:{version}", packed({"values.yaml": version.encode()}))
        return command.run(cluster, "promote", f"dev/{name}/chart:{version}", code=3)

    for version in ("1.0.0", "2.0.0"):
        release(cluster, name, version, "test")
    command.run(cluster, "rollback", f"test/{name}/web", "--yes", "--wait", "20s")
    assert "was rolled back in stage test" in promote_chart("2.0.0")
    command.run(cluster, "rollback", f"test/{name}/web", "--to-revision", "2", "--wait", "20s")
    await_tag(cluster, f"test/{name}/chart", "2.0.0")

    hold = json.loads(command.run(cluster, "image", "quarantine", f"test/{name}/web:1.0.0", "--reason", "bad",
                                  "-o", "json"))
    assert "is quarantined in stage test" in promote_chart("1.0.0")
    command.run(cluster, "hold", "delete", hold["id"], "--reason", "good", "--yes")
    await_tag(cluster, f"test/{name}/chart", "1.0.0")


def subchart(image=None):
    return b"name: db\n" + (f"annotations:\n  images: |\n    - image: {image}\n".encode() if image else b"")


@pytest.mark.slow
def test_subcharts_declare_their_images_too(cluster):
    name = new_name()
    gate = {"id": "chart", "type": "chart-images", "external": ["docker.io/library/redis"]}
    bare = packed({"charts/db/Chart.yaml": subchart()})
    rows = [
        (packed({"charts/db/Chart.yaml": subchart("redis")}), {}, 0, ""),
        (packed({"charts/db/Chart.yaml": subchart(f"dev/{name}/db:1")}), {}, 3, "db:1, which is neither in stage"),
        (packed({"charts/db/Chart.yaml": subchart("mariadb")}), {}, 2, "mariadb, which is not an image of"),
        (packed({"charts/db/Chart.yaml": subchart("[")}), {}, 2, "annotation images in subchart db"),
        (packed({"charts/common/Chart.yaml": b"type: library", "files/Chart.yaml": subchart(),
                 "charts/_old/Chart.yaml": subchart()}), {}, 0, ""),
        (packed({f"charts/{'a' * 120}/charts/db/Chart.yaml": subchart()}), {}, 2, "subchart db declares none"),
        (packed({"charts/db-1.tgz": packed({"Chart.yaml": subchart()})}), {}, 2, "subchart db declares none"),
        (packed({"charts/db/Chart.yaml": b"name: ["}), {}, 2, "its archive is damaged"),
        (packed({"charts/db/Chart.yaml": subchart("a" * 70000)}), {}, 2, "its archive is too large"),
        (bare, {}, 2, "subchart db declares none"),
        (bare, {"allow_empty": True}, 0, ""),
        (bare[:40], {"allow_empty": True}, 2, "its archive is damaged"),
    ]
    for i, (archive, settings, code, text) in enumerate(rows):
        put_pipeline(cluster, two_stages(name, [gate | settings]))
        push_chart_of(cluster, name, i, "redis", archive)
        assert text in command.run(cluster, "promote", f"dev/{name}/chart:{i}", code=code), i


def test_a_rollback_does_not_wait_for_the_sources(cluster):
    name = regions(cluster)
    for version in ("1.0.0", "2.0.0"):
        release(cluster, name, version, "eu", "us")
        command.run(cluster, "promote", f"eu/{name}/web:{version}", "--tag", "stable", "--wait", "20s")
    command.run(cluster, "image", "withdraw", f"us/{name}/web:1.0.0", "--wait", "20s")
    assert "2.0.0 -> 1.0.0" in command.run(cluster, "rollback", f"all/{name}/web", "--yes", "--wait", "20s")


def test_from_remains_a_string_in_answers(cluster, tmp_path):
    name = regions(cluster)
    listed = json.loads(command.run(cluster, "stage", "list", "--pipeline", name, "-o", "json"))
    for answer in (listed, cluster.call(1, f"/api/v1/board?pipeline={name}").json()):
        assert [(one["from"], one.get("also_from")) for one in answer["stages"]] == [
            (None, None), ("dev", None), ("dev", None), ("eu", ["us"])]
    assert "eu,us" in command.run(cluster, "stage", "list", "--pipeline", name).replace(", ", ",")
    file = tmp_path / "pipeline.yaml"
    file.write_text(command.run(cluster, "pipeline", "show", name, "-o", "yaml"))
    assert "from: [eu, us]" in file.read_text()
    warnings = command.run(cluster, "config", "lint", "-f", file)
    assert "stage all is the final stage" in warnings and "stage us is the final stage" not in warnings


@pytest.mark.long
def test_the_graph_shows_what_a_stage_waits_for(cluster, open_browser):
    name = regions(cluster, gates=[{"id": "chart", "type": "chart-images"}])
    release(cluster, name, "1.0.0", "eu")
    command.run(cluster, "promote", f"eu/{name}/web:1.0.0", code=3)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/board/{name}", ".board thead th", "Gates: in eu and us, images of charts")
    page.press(".tabs a", "Graph")
    page.until(".graph-edge li", "in eu and us web 1.0.0 not in all previous stages")
    assert page.texts(".graph-stage h3") == ["dev", "eu", "all", "us"]


@pytest.mark.long
def test_a_chart_from_helm_travels_with_its_images(cluster, tmp_path):
    try:
        helm = conda_tool.install(*conda_tool.HELM)
    except conda_tool.CannotRun as why:
        pytest.skip(str(why))
    name, host = new_name(), cluster.url(1).removeprefix("http://")
    put_pipeline(cluster, two_stages(name, [
        {"id": "chart", "type": "chart-images", "registries": [host], "external": ["docker.io/library/redis"]}]))
    must(helm, "registry", "login", "--plain-http", "--username", cluster.admin[0], "--password-stdin", host,
         home=tmp_path, text_in=cluster.admin[1])
    (tmp_path / "shop").mkdir()

    def push_chart(version, annotation=None):
        images = (f"annotations:\n  {annotation}: |\n    - name: web\n      image: {host}/test/{name}/web:{version}\n"
                  "      platforms:\n        - linux/amd64\n    - name: cache\n      image: \"redis:7\"\n")
        (tmp_path / "shop" / "Chart.yaml").write_text(
            f"apiVersion: v2\nname: shop\nversion: {version}\n{images if annotation else ''}")
        must(helm, "package", tmp_path / "shop", "--destination", tmp_path, home=tmp_path)
        must(helm, "push", "--plain-http", tmp_path / f"shop-{version}.tgz", f"oci://{host}/dev/{name}", home=tmp_path)
        cluster.push_image(1, f"dev/{name}/web", version, name + version)
        return f"dev/{name}/shop:{version}", f"dev/{name}/web:{version}"

    chart, image = push_chart("1.0.0", "artifacthub.io/images")
    assert "web:1.0.0, which is neither in stage test" in command.run(cluster, "promote", chart, code=3)
    command.run(cluster, "promote", image, "--wait", "20s")
    await_tag(cluster, f"test/{name}/shop", "1.0.0")
    command.run(cluster, "promote", *push_chart("2.0.0", "helm.sh/images"), "--wait", "20s")

    # A user who sees only an image of the promotion learns nothing from the chart.
    chart, _ = push_chart("3.0.0", "images")
    cluster.push_image(1, f"dev/{name}/api", "1", name)
    command.run(cluster, "promote", chart, f"dev/{name}/api:1", code=3)
    reader = new_user(cluster, name, ["pull"], f"dev/{name}/api")
    path = f"{PROMOTIONS}/{open_promotions(cluster, name, reader)[0]['id']}"
    assert "/web" in json.dumps(cluster.call(1, path).json())
    hidden = json.dumps(cluster.call(1, path, auth=reader).json())
    assert "CHART_IMAGE_MISSING" in hidden and "/web" not in hidden and "/shop" not in hidden
    assert "declares no images" in command.run(cluster, "promote", *push_chart("4.0.0"), code=2)

    lockfile = ("stage", "lockfile", "test", "--pipeline", name)
    assert f"test/{name}/shop" in command.run(cluster, *lockfile)
    command.run(cluster, "promote", image, "--tag", "stable", "--wait", "20s")
    for options in ((), ("--tag", "stable", "--strict")):
        values = command.run(cluster, *lockfile, "--format", "helm", *options)
        assert f"test/{name}/web" in values and "shop" not in values

    # Helm copies no annotation of a subchart into the manifest, whether it is a folder or an archive.
    (tmp_path / "db").mkdir()
    (tmp_path / "db" / "Chart.yaml").write_bytes(b"apiVersion: v2\nversion: 1.0.0\n" + subchart())
    must(helm, "package", tmp_path / "db", "--destination", tmp_path / "shop" / "charts", home=tmp_path)
    assert "subchart db declares none" in command.run(cluster, "promote", *push_chart("5.0.0", "images"), code=2)
    (tmp_path / "db" / "Chart.yaml").write_bytes(b"apiVersion: v2\nversion: 1.0.0\n" + subchart(f"dev/{name}/db:1"))
    must(helm, "package", tmp_path / "db", "--destination", tmp_path / "shop" / "charts", home=tmp_path)
    assert "db:1, which is neither" in command.run(cluster, "promote", *push_chart("6.0.0", "images"), code=3)
