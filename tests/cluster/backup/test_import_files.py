"""`caisson image import` reads files as tools write them. test_import_tools.py has the tools themselves."""
import gzip
import io
import json
import os
import shutil
import subprocess
import tarfile

import pytest

import caisson
import command
from clients import ImageLayout, fresh_repository, tar_of
from importing import bring, get, referrers, tags

FULL_NAME, REF_NAME = "io.containerd.image.name", "org.opencontainers.image.ref.name"
COSIGN = "dev.cosignproject.cosign/"


class Saved(ImageLayout):
    """A layout whose entries have any annotations, and which can lack content."""

    def __init__(self, path):
        super().__init__(path)
        self.repository = fresh_repository("files")

    def image(self, architecture="amd64"):
        return self.add_image([tar_of({"file": os.urandom(8)})], architecture)

    def index(self, *entries):
        return self.add({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": entries}, caisson.INDEX)

    def artifact(self, subject=None):
        manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST, "artifactType": "application/x.note",
                    "config": self.add({}, "application/vnd.oci.empty.v1+json"),
                    "layers": [self.add(os.urandom(8), "application/x.note")]}
        return self.add(manifest | ({"subject": subject} if subject else {}), caisson.MANIFEST)

    def attestation(self, image):
        return self.artifact() | {"platform": {"os": "unknown", "architecture": "unknown"},
                                  "annotations": {"vnd.docker.reference.digest": image["digest"]}}

    def list(self, descriptor, annotations=None):
        self._named.append(descriptor | {"annotations": annotations or {}})
        (self.path / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": self._named}))

    def save(self, descriptor, reference=":1"):
        """As containerd names an image."""
        self.list(descriptor, {FULL_NAME: f"docker.io/{self.repository}{reference}", REF_NAME: reference.lstrip(":")})

    def file(self, descriptor):
        return self.path / "blobs" / "sha256" / descriptor["digest"][7:]

    def lose(self, image, parts=("manifest", "config", "layers")):
        manifest = json.loads(self.file(image).read_text())
        for part, files in (("manifest", [image]), ("config", [manifest["config"]]), ("layers", manifest["layers"])):
            for descriptor in files:
                if part in parts and descriptor["size"] > 2:  # The empty config is shared.
                    self.file(descriptor).unlink()

    def archive(self, folder="."):
        data = io.BytesIO()
        with tarfile.open(fileobj=data, mode="w") as tar:
            tar.add(self.path, folder)
        return data.getvalue()


@pytest.fixture(name="saved")
def _saved(tmp_path):
    return Saved(tmp_path / "saved")


# --- platforms that the file lacks ---------------------------------------------------------------------------------

@pytest.mark.parametrize("lost", [("manifest", "config", "layers"), ("config", "layers")])
def test_the_only_platform_gets_the_tag(cluster, saved, lost):
    amd, arm = saved.image(), saved.image("arm64")
    notes = [saved.attestation(amd), saved.attestation(arm)]
    saved.save(saved.index(amd, arm, *notes))
    for image in (arm, *notes):
        saved.lose(image, lost)
    assert "lacks linux/arm64 and 2 attestations" in bring(cluster, saved.path)
    assert tags(cluster, saved.repository) == {"1": amd["digest"]}
    again = json.loads(bring(cluster, saved.path, "-o", "json"))
    assert (again["copied"], again["same"]) == (0, 1) and "linux/arm64" in again["tags"][0]["reason"]


def test_several_platforms_get_an_index_of_their_own(cluster, saved):
    amd, arm, other = (saved.image(name) for name in ("amd64", "arm64", "s390x"))
    note = saved.attestation(amd)
    inner = saved.index(amd, arm, other, note, saved.attestation(arm))
    saved.save(inner)
    saved.save(saved.index(inner), ":nested")
    saved.lose(arm)
    assert bring(cluster, saved.path).count("lacks linux/arm64") == 2
    for tag in ("1", "nested"):
        assert get(cluster, saved.repository, tag).json()["manifests"] == [amd, other, note]
    assert "0 tags copied, 2 the same" in bring(cluster, saved.path)


def test_a_whole_image_is_never_replaced_by_a_part(cluster, saved):
    arm = saved.image("arm64")
    index = saved.index(saved.image(), arm)
    saved.save(index)
    bring(cluster, saved.path)
    saved.lose(arm)
    bring(cluster, saved.path, "--force")
    assert tags(cluster, saved.repository) == {"1": index["digest"]}


def test_files_of_two_machines_make_the_whole_image(cluster, saved, tmp_path):
    amd, arm = saved.image(), saved.image("arm64")
    index = saved.index(amd, arm)
    saved.save(index)
    second = shutil.copytree(saved.path, tmp_path / "second")
    saved.lose(arm)
    bring(cluster, saved.path)
    saved.path = second
    saved.lose(amd, ("config", "layers"))
    assert "--force" in bring(cluster, second, code=4)
    assert "lacks" not in bring(cluster, second, "--force")
    assert tags(cluster, saved.repository) == {"1": index["digest"]}


def test_a_cluster_that_allows_gaps_keeps_the_digest(fresh_cluster, saved):
    cluster = fresh_cluster(nodes=1, extra="allow_sparse: true\n")
    arm = saved.image("arm64")
    index = saved.index(saved.image(), arm)
    saved.save(index)
    saved.lose(arm)
    for words in ("1 tag copied", "1 the same"):
        said = command.run(cluster, "image", "import", str(saved.path), node=1)
        assert "linux/arm64" in said and words in said
    assert tags(cluster, saved.repository) == {"1": index["digest"]}


@pytest.mark.parametrize("what", ["a layer", "all platforms"])
def test_damage_is_no_missing_platform(cluster, saved, what):
    amd, arm = saved.image(), saved.image("arm64")
    saved.save(saved.index(amd, arm))
    saved.lose(arm, ("layers",))
    if what == "all platforms":
        saved.lose(amd)
        saved.lose(arm, ("manifest",))
    assert "is missing" in bring(cluster, saved.path, code=1)
    assert tags(cluster, saved.repository) == {}


# --- names ---------------------------------------------------------------------------------------------------------

def test_images_by_digest_get_no_tag(cluster, saved):
    whole, amd, arm = saved.image(), saved.image(), saved.image("arm64")
    index = saved.index(amd, arm)
    for image in (whole, index):
        saved.save(image, "@" + image["digest"])
    saved.list(whole, {FULL_NAME: caisson.digest_of(b"its id")})  # As on a node of Kubernetes.
    saved.lose(arm)
    for _ in range(2):  # Nobody can pull the index by the only name that it has.
        said = bring(cluster, saved.path, code=1)
        assert amd["digest"] in said and f"left out: {saved.repository}@{index['digest']}" in said
    assert tags(cluster, saved.repository) == {}
    assert [get(cluster, saved.repository, image["digest"]).status for image in (whole, amd, index)] == [200, 200, 404]


@pytest.mark.parametrize("first", [{}, {REF_NAME: "1"}])
def test_one_of_several_without_a_name_is_not_latest(cluster, saved, first):
    images = [saved.image(), saved.image()]
    saved.list(images[0], first)
    saved.list(images[1])
    assert "--into" in bring(cluster, saved.path, code=1)
    bring(cluster, saved.path, "--into", saved.repository)
    assert list(tags(cluster, saved.repository)) == list(first.values())
    assert [get(cluster, saved.repository, image["digest"]).status for image in images] == [200, 200]


def test_odd_names_are_named_and_the_rest_arrives(cluster, saved):
    images = {name: saved.image() for name in ("1.0", "v1.0+build", "twice", "Not/valid:1")}
    for name, image in (*images.items(), ("twice", saved.image())):
        saved.list(image, {REF_NAME: name})
    said = bring(cluster, saved.path, "--into", saved.repository, code=1)
    assert "v1.0+build: this is not a valid tag" in said and "twice: index.json gives" in said and "Not/valid" in said
    assert list(tags(cluster, saved.repository)) == ["1.0"]
    assert get(cluster, saved.repository, images["v1.0+build"]["digest"]).status == 200


def test_what_docker_lists_beside_an_image_is_no_image(cluster, saved):
    image, there, lacking = saved.image(), saved.artifact(), saved.artifact()
    saved.save(image)
    for note in (there, lacking):
        saved.list(note, {"io.containerd.manifest.subject": image["digest"]})
    saved.lose(lacking, ("layers",))
    assert lacking["digest"] in bring(cluster, saved.path)
    assert [get(cluster, saved.repository, note["digest"]).status for note in (there, lacking)] == [200, 404]


def test_an_image_that_only_manifest_json_lists(cluster, saved, tmp_path):
    manifest = json.loads(saved.file(saved.image()).read_text())
    paths = ["blobs/" + blob["digest"].replace(":", "/") for blob in (manifest["config"], *manifest["layers"])]
    (saved.path / "manifest.json").write_text(json.dumps([{"Config": paths[0], "RepoTags": None, "Layers": paths[1:]}]))
    (saved.path / "index.json").write_text('{"schemaVersion":2,"manifests":null}')
    (tmp_path / "saved.tar").write_bytes(saved.archive())
    bring(cluster, tmp_path / "saved.tar", "--into", saved.repository)
    assert get(cluster, saved.repository, "latest").json()["layers"] == manifest["layers"]


def test_signatures_of_cosign_arrive_where_it_looks(cluster, saved):
    image, signature, attestation = saved.image(), saved.artifact(), saved.artifact()
    bundle, stale = saved.artifact(image), saved.artifact(saved.image())  # Not in index.json.
    for kind, entry in (("image", image), ("sigs", signature), ("atts", attestation)):
        saved.list(entry, {"kind": COSIGN + kind})
    bring(cluster, saved.path, "--into", saved.repository)
    stem = image["digest"].replace(":", "-")
    assert tags(cluster, saved.repository) == {"latest": image["digest"], stem + ".sig": signature["digest"],
                                               stem + ".att": attestation["digest"]}
    assert referrers(cluster, saved.repository, image["digest"]) == [bundle["digest"]]
    assert get(cluster, saved.repository, stale["digest"]).status == 404


# --- archives ------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("pack, source", [(gzip.compress, "saved.tgz"), (gzip.compress, "-"), (bytes, "-"),
                                          (bytes, "/dev/stdin")])
def test_archives_may_be_compressed_or_piped(cluster, saved, tmp_path, pack, source):
    image, scratch = saved.image(), tmp_path / "scratch"
    saved.save(image)
    scratch.mkdir()
    data = pack(saved.archive("a/folder"))
    (tmp_path / "saved.tgz").write_bytes(data)
    done = subprocess.run([caisson.BINARY, "image", "import", source], input=data, cwd=tmp_path, capture_output=True,
                          env=command.environment(cluster) | {"TMPDIR": str(scratch)}, timeout=120, check=False)
    assert done.returncode == 0, done
    assert tags(cluster, saved.repository) == {"1": image["digest"]} and list(scratch.iterdir()) == []


def test_an_archive_never_fills_the_disk(cluster, saved, tmp_path):
    saved.save(saved.add_image([bytes(1 << 20)], compress=False))
    (tmp_path / "saved.tgz").write_bytes(gzip.compress(saved.archive()))
    script = 'mount -t tmpfs -o size=64k tmpfs "$1" && TMPDIR=$1 "$2" image import saved.tgz'
    done = subprocess.run(["unshare", "--mount", "--map-root-user", "bash", "-c", script, "-", saved.path,
                           caisson.BINARY], env=command.environment(cluster), cwd=tmp_path, capture_output=True,
                          text=True, timeout=120, check=False)
    if "unshare" in done.stderr or "mount:" in done.stderr:
        pytest.skip("mount namespaces are not allowed here")
    assert done.returncode == 1 and "TMPDIR" in done.stderr and "of the free space" in done.stderr, done


def test_files_without_images_are_called_so(cluster, saved, tmp_path):
    (tmp_path / "container.tar").write_bytes(tar_of({"etc/passwd": b"root"}))
    assert "docker export" in bring(cluster, tmp_path / "container.tar", code=64)
    (saved.path / "manifest.json").write_text("{}")
    assert "skopeo copy --all dir:" in bring(cluster, saved.path, code=64)
    (saved.path / "index.json").write_text('{"schemaVersion":2,"manifests":[]}')
    assert "lists no images" in bring(cluster, saved.path, code=64)
