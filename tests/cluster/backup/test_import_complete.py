"""An import that exits with 0 has brought all that the source shows, and names whatever it did not bring."""
import itertools
import json
import os
import shutil
import subprocess
import time

import pytest

import caisson
import command
from caisson import digest_of
from importing import check_content, digest, import_json
from upstream import MANIFEST, Upstream, descriptor

numbers = itertools.count(1)
FOREIGN = "application/vnd.docker.image.rootfs.foreign.diff.tar.gzip"
NO_IMAGE = digest_of(b"no image")


@pytest.fixture
def into():
    return f"whole{next(numbers)}"


@pytest.fixture
def old():
    with Upstream() as made:
        yield made


def write_directory(registry, root):
    """Writes the images as docker-registry stores them, with the times of their pushes."""
    def write(path, content, seconds=None):
        path = root / "docker/registry/v2" / path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        os.utime(path, seconds and (seconds, seconds))

    for name, repository in registry.repositories.items():
        for key, content in [*repository.blobs.items(), *((k, v[1]) for k, v in repository.manifests.items())]:
            write(f"blobs/sha256/{key[7:9]}/{key[7:]}/data", content)
        for key, seconds in repository.times.items():
            write(f"repositories/{name}/_manifests/revisions/sha256/{key[7:]}/link", key.encode(), seconds)
        for tag, key in repository.tags.items():
            write(f"repositories/{name}/_manifests/tags/{tag}/current/link", key.encode(), repository.times[key])
    return root


def left_out(result):
    """Returns {(repository, tag): (is it a failure?, the reason)}."""
    return {(row["source_repository"], row["tag"]): (row["is_failure"], row["reason"]) for row in result["left_out"]}


def states(result, key="tags", name="tag"):
    return {row[name]: row["state"] for row in result[key]}


def signature_tag(image):
    return image.replace(":", "-") + ".sig"


# --- untagged images ------------------------------------------------------------------------------


def test_a_directory_brings_its_untagged_images(cluster, old, into, tmp_path):
    pinned, _ = old.push("app", "latest", [b"before"]), old.push("app", "latest", [b"now"])
    index, _ = old.push_index("app", "all", {"linux/amd64": [b"1"], "linux/arm64": [b"2"]})
    old.push_index("app", "all", {"linux/amd64": [b"3"], "linux/arm64": [b"4"]})
    alone = old.push("no-tags", None, [b"alone"])
    disk = write_directory(old, tmp_path)

    assert not import_json(cluster, disk, "--into", into, "--tagged-only")["untagged"]
    assert digest(cluster, f"{into}/app", pinned) is None
    for state in ("copied", "same"):  # Platforms are no images of their own.
        got = import_json(cluster, disk, "--into", into)
        assert states(got, "untagged", "digest") == {pinned: state, index: state, alone: state} and not got["left_out"]
    for repository, image in (("app", pinned), ("app", index), ("no-tags", alone)):
        check_content(cluster, f"{into}/{repository}", image)

    old.push("other", None, [b"lost"])
    layer = digest_of(b"lost")
    shutil.rmtree(write_directory(old, tmp_path) / f"docker/registry/v2/blobs/sha256/{layer[7:9]}/{layer[7:]}")
    assert left_out(import_json(cluster, disk, "--into", into, code=1))["other", None][0]


def test_a_directory_brings_attachments_that_no_tag_lists(cluster, old, into, tmp_path):
    image = old.push("app", "stable", [b"with an SBOM"])
    media_type, content = old.repository("app").manifests[image]
    sbom = old.add_manifest("app", {**json.loads(content), "subject": descriptor(content, media_type)}, None)
    import_json(cluster, write_directory(old, tmp_path), "--into", into, "--repositories", "app:stable")
    assert [one["digest"] for one in cluster.call(1, f"/v2/{into}/app/referrers/{image}").json()["manifests"]] == [sbom]


def test_the_times_of_a_directory_count_unless_a_copy_lost_them(cluster, old, into, tmp_path):
    days = {"b": 1, "c": 2, "a": 3}
    for tag, day in days.items():
        config = json.dumps({"created": f"2020-01-0{4 - day}T00:00:00Z"}).encode()
        old.repository("app").blobs[digest_of(config)] = config
        old.add_manifest("app", {"schemaVersion": 2, "mediaType": MANIFEST, "layers": [],
                                 "config": descriptor(config, caisson.CONFIG)}, tag, pushed=time.time() - 9e5 / day)
    disk = write_directory(old, tmp_path / "disk")
    shutil.copytree(disk, tmp_path / "copy", copy_function=shutil.copyfile)
    for source, newest_first in (("disk", "acb"), ("copy", "bca")):
        import_json(cluster, tmp_path / source, "--into", f"{into}/{source}")
        listed = cluster.call(1, f"/api/v1/repositories/{into}/{source}/app/tags?order=newest").json()["tags"]
        assert "".join(row["tag"] for row in listed) == newest_first


def test_a_registry_that_cannot_list_untagged_images(cluster, old, into, tmp_path):
    pinned, signed, _ = (old.push("app", "latest", [layer]) for layer in (b"1", b"2", b"3"))
    old.push("app", signature_tag(signed), [b"signature"])
    got = import_json(cluster, old.url, "--into", into)
    is_failure, reason = left_out(got)[None, None]
    assert not is_failure and "untagged" in reason and "--pinned" in reason
    assert states(got, "untagged", "digest") == {signed: "copied"}

    (tmp_path / "pinned").write_text(f"old.example:5000/app:latest@{pinned}\napp@{NO_IMAGE}\n")
    got = import_json(cluster, old.url, "--into", into, "--pinned", tmp_path / "pinned", code=1)
    assert states(got, "untagged", "source_digest") == {pinned: "copied", signed: "same", NO_IMAGE: "failed"}
    check_content(cluster, f"{into}/app", pinned)


def test_a_stage_gets_its_untagged_images(cluster, old, into, tmp_path):
    (tmp_path / "pipeline.yaml").write_text(f"""kind: pipeline
name: {into}
stages: [{{name: dev, repositories: {into}/dev/*, write: open}},
         {{name: prod, repositories: {into}/prod/*, write: promotion-only, from: dev}}]""")
    command.run(cluster, "apply", "-f", str(tmp_path / "pipeline.yaml"))
    pinned = old.push("web", None, [b"pinned"])
    index, _ = old.push_index("web", "1", {"linux/amd64": [b"1"], "linux/arm64": [b"2"]})
    arguments = (write_directory(old, tmp_path), "--into", f"{into}/prod", "--as-release")
    import_json(cluster, *arguments, "--tagged-only")
    assert digest(cluster, f"{into}/prod/web", "1") == index and digest(cluster, f"{into}/prod/web", pinned) is None
    assert states(import_json(cluster, *arguments), "untagged", "source_digest") == {pinned: "copied"}
    check_content(cluster, f"{into}/prod/web", pinned)


# --- choices --------------------------------------------------------------------------------------


def test_one_image_comes_with_its_attachments(cluster, old, into, tmp_path):
    index, platforms = old.push_index("team/app", "1.4", {"linux/amd64": [b"1"]})
    other = old.push("team/app", "2.0", [b"2"])
    signatures = [signature_tag(image) for image in (index, platforms["linux/amd64"], other)]
    for tag in signatures:
        old.push("team/app", tag, [tag.encode()])
    old.push("team/app/below", "1.4")
    wanted = dict.fromkeys(["1.4", *signatures[:2]], "copied")

    assert states(import_json(cluster, f"{old.url}/team/app:1.4", "--into", into)) == wanted
    assert old.count("catalog") == 0
    disk = write_directory(old, tmp_path)
    assert states(import_json(cluster, disk, "--repositories", "team/app:1.*", "--into", f"{into}/disk")) == wanted
    got = import_json(cluster, f"{old.url}/team/app@{other}", "--into", into)
    assert (states(got), states(got, "untagged", "digest")) == ({signatures[2]: "copied"}, {other: "copied"})
    assert digest(cluster, f"{into}/team/app", "2.0") is None


@pytest.mark.parametrize("path, only, cause", [
    ("/taem", [], "docker pull"), ("/team/app:2", [], "no such image"), (f"/team/app@{NO_IMAGE}", [], "no such image"),
    ("", ["*"], "'team/app'"), ("", ["team/*", "taem/*"], "'taem/*' matches no repository"),
    ("", ["team/*:2.*"], "matches no tag")])
def test_what_chooses_nothing_fails(cluster, old, into, path, only, cause):
    old.push("team/app", "1")
    said = command.run(cluster, "image", "import", old.url + path, "--into", into,
                       *(f"--repositories={one}" for one in only), code=1)
    assert cause in said


def test_an_empty_source_fails(cluster, old, into):
    assert "--source-user" in command.run(cluster, "image", "import", old.url, "--into", into, code=1)


# --- what is left out -----------------------------------------------------------------------------


def test_all_that_is_left_out_is_named_at_the_end(cluster, into):
    with Upstream(product="harbor") as harbor:
        def with_foreign_layer(tag, layer):
            image = json.loads(harbor.repository("shop/web").manifests[good][1])
            image["layers"].append(descriptor(layer, FOREIGN, urls=["https://layers.example/1"]))
            harbor.add_manifest("shop/web", image, tag)

        good, signed = harbor.push("shop/web", "good"), harbor.push("shop/web", "signed", [b"signed"])
        harbor.blocked = {harbor.push("shop/web", "blocked", [b"vulnerable"]),
                          harbor.push("shop/web", layers=[b"signature"], subject=signed)}
        harbor.add_manifest("shop/web", {"schemaVersion": 1, "fsLayers": []}, "ancient",
                            "application/vnd.docker.distribution.manifest.v1+json")
        with_foreign_layer("elsewhere", b"not at the source")
        with_foreign_layer("given", b"at the source")
        harbor.repository("shop/web").blobs[digest_of(b"at the source")] = b"at the source"
        harbor.push("shop/" + "x" * 200, "1")

        got = import_json(cluster, harbor.url, "--into", into, code=1)
        found = {tag or name: row for (name, tag), row in left_out(got).items() if tag or name != "shop/web"}
        for what, is_failure, reason in (
                ("blocked", True, "3 vulnerabilities"), ("signed", True, "attachment"), ("ancient", True, "schema 1"),
                ("elsewhere", False, "foreign layer"), ("shop/" + "x" * 200, True, "--map")):
            assert found[what][0] == is_failure and reason in found[what][1], found
        assert got["kept"] == 0 and not {"good", "given"} & found.keys()
        check_content(cluster, f"{into}/shop/web", "given")

        done = subprocess.run([caisson.BINARY, "image", "import", harbor.url, "--into", into],
                              env=command.environment(cluster),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        end = done.stdout.partition("B sent")[2]
        assert all(f"left out: shop/web:{tag}: " in end for tag in ("blocked", "signed", "ancient", "elsewhere")), end


def test_a_tag_without_an_image_is_named(cluster, old, into):
    old.push("app", "1")
    old.repository("app").tags["2"] = NO_IMAGE
    assert left_out(import_json(cluster, old.url, "--into", into))["app", "2"] == (
        False, "the source lists the tag, but has no image for it")


# --- the target -----------------------------------------------------------------------------------


def test_the_cluster_is_judged_by_what_it_stores(fresh_cluster, old):
    one = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\nallow_sparse: true\n")

    def caisson_says(*arguments, code=0):
        return command.run(one, *arguments, node=1, code=code)

    image = old.push("shop/web", "1", [b"a layer"])
    caisson_says("remote", "create", "old", "--upstream", old.url)
    caisson_says("virtual", "create", "all", "--member", "apps", "--member", "old", "--push", "apps")
    assert one.call(1, "/v2/old/shop/web/manifests/1").status == 200
    assert "belongs to the remote" in caisson_says("image", "import", old.url, "--into", "old", code=1)
    assert "1 failed" in caisson_says("image", "import", old.url, "--into", "all", code=1)
    caisson_says("virtual", "update", "all", "--add-claim", "apps=shop/**")
    assert "1 tag copied" in caisson_says("image", "import", old.url, "--into", "all")

    # The tag and its manifest are there, and the layer is not.
    assert one.put_manifest(1, "sparse/shop/web", "1", old.repository("shop/web").manifests[image][1]).status == 201
    assert one.call(1, "/v2/sparse/shop/web/manifests/1?stored=true", "HEAD").status == 206
    caisson_says("image", "import", old.url, "--into", "sparse")
    for name in ("apps", "sparse"):
        assert one.call(1, f"/v2/{name}/shop/web/blobs/{digest_of(b'a layer')}").body == b"a layer"
        assert one.call(1, f"/v2/{name}/shop/web/manifests/1?stored=true", "HEAD").status == 200

    for n in range(3):
        old.push("large", str(n), [bytes([n]) * 400_000])
    caisson_says("cache", "create", "cached/**", "--bytes", "1MB")
    assert "is the repository a cache" in caisson_says("image", "import", old.url, "--repositories", "large",
                                                       "--into", "cached", code=1)
