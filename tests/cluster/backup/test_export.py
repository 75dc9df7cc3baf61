"""Images leave a cluster as a file and enter another one: with all of their content and attachments, or not at
all."""
import io
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

import pytest

import caisson
import go_tool
from artifacts import attach, contents
from caisson import INDEX
from client_programs import must, tool
from clients import Client, ImageLayout, Layout, host, tar_of
from command import environment

numbers = itertools.count()


@pytest.fixture(name="other", scope="module")
def _other(binary):  # pylint: disable=unused-argument
    """The cluster on the other side."""
    cluster = caisson.Cluster(nodes=1)
    yield cluster
    cluster.close()


@pytest.fixture(name="image")
def _image(cluster):
    """Pushes an index of two platforms with a referrer, a signature tag for one platform, and a second tag with
    its own image."""
    repository = f"gap/{os.getpid()}-{next(numbers)}"
    parts = []
    for platform in ("amd64", "arm64"):
        digest = cluster.push_image(1, repository, "tmp", repository + platform)
        parts.append({"mediaType": caisson.MANIFEST, "digest": digest,
                      "size": len(cluster.image(repository + platform)[2]),
                      "platform": {"os": "linux", "architecture": platform}})
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": parts}).encode()
    assert cluster.put_manifest(2, repository, "1.0", index, INDEX).status == 201
    attach(cluster, 1, repository, caisson.digest_of(index), len(index))
    cluster.push_image(3, repository, parts[1]["digest"].replace(":", "-") + ".sig", "signature of " + repository)
    cluster.push_image(1, repository, "tmp", repository + "second")
    return repository


@pytest.fixture(name="at")
def _at(run):
    """at(cluster, "export", ...): runs the command line there, and checks the exit code."""
    def call(cluster, *arguments, code=0):
        done = run(*arguments, env=environment(cluster, node=1))
        assert done.returncode == code, done
        return done.stdout + done.stderr
    return call


def test_all_that_belongs_to_an_image_arrives(cluster, other, image, at, tmp_path):
    bundle, key = tmp_path / "bundle.tar", tmp_path / "cluster.pub"
    at(cluster, "image", "export", image, "--to", bundle)
    key.write_text(at(cluster, "signing-key", "show"))
    at(other, "image", "import", bundle, "--trust", key)
    there = contents(other, image)
    assert there == contents(cluster, image)
    assert len(there) == 3 and len(there["1.0"][1]) == 1, there
    # The same as a directory, with another name.
    at(cluster, "image", "export", f"{image}:1.0", "--to", f"{tmp_path}/layout/")
    at(other, "image", "import", f"{tmp_path}/layout", "--trust", key, "--into", "again")
    assert contents(other, f"again/{image}")["1.0"] == there["1.0"]


def test_the_next_file_has_only_what_is_new(cluster, other, image, at, tmp_path):
    first, second = tmp_path / "first.tar", tmp_path / "second.tar"
    at(cluster, "image", "export", image, "--to", first)
    cluster.push_image(1, image, "2.0", image + "new")
    said = at(cluster, "image", "export", image, "--to", second, "--base", first)
    assert "omitted (already in" in said
    key = tmp_path / "key"
    key.write_text(at(cluster, "signing-key", "show"))
    with tarfile.open(second) as tar:
        content = [tar.extractfile(name).read() for name in tar.getnames()]
    assert cluster.image(image + "new")[1] in content
    assert cluster.image(image + "second")[1] not in content
    assert "was left out" in at(other, "image", "import", second, "--trust", key, code=1)
    at(other, "image", "import", first, "--trust", key)
    at(other, "image", "import", second, "--trust", key)
    assert contents(other, image) == contents(cluster, image)


def test_an_image_leaves_by_its_digest(cluster, other, image, at, tmp_path):
    digest, attached = contents(cluster, image)["1.0"]
    at(cluster, "image", "export", f"{image}@{digest}", "--to", tmp_path / "bundle.tar")
    at(other, "image", "import", tmp_path / "bundle.tar", "--trust", key_file(cluster, at, tmp_path))
    assert [tag[-4:] for tag in contents(other, image)] == [".sig"]
    assert other.call(1, f"/v2/{image}/manifests/{digest}", headers={"Accept": INDEX}).status == 200
    assert [one["digest"] for one in other.call(1, f"/v2/{image}/referrers/{digest}").json()["manifests"]] == attached


def test_one_platform_leaves_with_its_signature(cluster, other, image, at, tmp_path):
    bundle, key = tmp_path / "bundle.tar", key_file(cluster, at, tmp_path)
    said = at(cluster, "image", "export", image, "--platform", "linux/aarch64", "--to", bundle)
    assert f"skipped {image}:tmp: it has none of these platforms" in said
    assert cluster.image(image + "amd64")[1] not in bundle.read_bytes()
    assert "lacks linux/amd64" in at(other, "image", "import", bundle, "--trust", key)
    arm = caisson.digest_of(cluster.image(image + "arm64")[2])
    assert contents(other,
                    image)["1.0"][0] == arm and list(contents(other, image))[1:] == [arm.replace(":", "-") + ".sig"]
    for tag in "tmp", "1.0":
        said = at(cluster, "image", "export", f"{image}:{tag}", "--platform", "linux/amd64",
                  "--platform", "linux/arm46", "--to", bundle, "-o", "json")
        assert json.loads(said)["skipped"] == ["linux/arm46: no image has this platform"]
    assert "none of these" in at(cluster, "image", "export", f"{image}:1.0", "--platform", "linux/s390x",
                                 "--to", bundle, code=1)
    assert "linux/amd64" in at(cluster, "image", "export", image, "--platform", "arm64", "--to", bundle, code=64)


@pytest.mark.parametrize("platforms", [(), ("--platform", "linux/amd64", "--platform", "linux/arm64")])
def test_nobody_takes_a_platform_out_on_the_way(cluster, other, image, at, tmp_path, platforms):
    bundle, arm = tmp_path / "bundle.tar", caisson.digest_of(cluster.image(image + "arm64")[2])
    at(cluster, "image", "export", f"{image}:1.0", *platforms, "--to", bundle)
    bundle.write_bytes(rewrite(bundle, lambda name, old: None if name.endswith(arm[7:]) else old))
    assert f"{arm} is missing" in at(other, "image", "import", bundle, "--trust", key_file(cluster, at, tmp_path),
                                     code=1)
    assert contents(other, image) == {}


def test_a_pattern_passes_over_what_lacks_the_tag(cluster, at, tmp_path):
    folder, bundle = f"gap/some-{os.getpid()}", tmp_path / "bundle.tar"
    cluster.push_image(1, f"{folder}/a", "1.3", folder)
    cluster.push_image(1, f"{folder}/b", "1.4", folder)
    assert "matches no image" in at(cluster, "image", "export", f"{folder}/b", f"{folder}/**:2", "--to", bundle, code=1)
    assert "no such image" in at(cluster, "image", "export", f"{folder}/b", f"{folder}/a:1.4", "--to", bundle, code=1)
    assert not bundle.exists()
    said = json.loads(at(cluster, "image", "export", f"{folder}/**:1.4", f"{folder}/b", "--to", bundle, "-o", "json"))
    assert (said["images"], said["skipped"]) == (1, [f"{folder}/a:1.4: there is no such image"])


def rewrite(path, change):
    """Rewrites the archive, with change(name, content) applied to each file."""
    out = io.BytesIO()
    with tarfile.open(path) as old, tarfile.open(fileobj=out, mode="w") as new:
        for entry in old:
            content = change(entry.name, old.extractfile(entry).read())
            if content is not None:
                entry.size = len(content)
                new.addfile(entry, io.BytesIO(content))
    return out.getvalue()


def damage(content):
    return content[:-1] + bytes([content[-1] ^ 1])


@pytest.mark.parametrize("what, words", [
    ("cut", "truncated"), ("layer", "damaged"), ("list", "changed after it was signed"), ("name", "signed"),
    ("link", "is a link"), ("outside", "points outside"), ("another key", "--trust"), ("missing", "missing"),
])
def test_a_bad_file_changes_nothing(cluster, other, image, at, tmp_path, what, words):
    bundle, key = tmp_path / "bundle.tar", tmp_path / "key"
    at(cluster, "image", "export", image, "--to", bundle)
    key.write_text(at(other if what == "another key" else cluster, "signing-key", "show"))
    layer = caisson.digest_of(cluster.image(image + "second")[1])[7:]
    data = bundle.read_bytes()
    if what == "cut":
        data = data[:len(data) * 2 // 3]
    elif what == "layer":
        data = rewrite(bundle, lambda name, old: damage(old) if name.endswith(layer) else old)
    elif what == "missing":
        data = rewrite(bundle, lambda name, old: None if name.endswith(layer) else old)
    elif what == "list":
        data = rewrite(bundle, lambda name, old: old.replace(b'"payload":"ey', b'"payload":"ez')
                       if name == "caisson-list.json" else old)
    elif what == "name":
        data = rewrite(bundle, lambda name, old: old.replace(b":1.0", b":1.1") if name == "index.json" else old)
    elif what in ("link", "outside"):
        with tarfile.open(bundle, "a") as tar:
            entry = tarfile.TarInfo("passwd" if what == "link" else "../passwd")
            entry.type = tarfile.SYMTYPE if what == "link" else tarfile.REGTYPE
            entry.linkname = "/etc/passwd" if what == "link" else ""
            tar.addfile(entry)
        data = bundle.read_bytes()
    bundle.write_bytes(data)
    code = {"another key": 2, "link": 64, "outside": 64}.get(what, 1)
    assert words in at(other, "image", "import", bundle, "--trust", key, code=code)
    assert contents(other, image) == {}


def test_keys_of_other_clusters_can_be_known(cluster, other, image, at, tmp_path):
    bundle, key = tmp_path / "bundle.tar", key_file(cluster, at, tmp_path)
    at(cluster, "image", "export", f"{image}:1.0", "--to", bundle)
    assert "--trust" in at(other, "image", "import", bundle, code=2)
    at(cluster, "image", "import", bundle, "--into", "back")  # Signed with its own key.
    at(other, "signing-key", "create", "hq", "--key-file", key)
    assert "hq" in at(other, "signing-key", "list")
    at(other, "image", "import", bundle)
    assert contents(other, image)["1.0"] == contents(cluster, image)["1.0"]
    at(other, "signing-key", "delete", "hq")
    assert "--trust" in at(other, "image", "import", bundle, code=2)
    assert "there is no signing-key hq" in at(other, "signing-key", "delete", "hq", code=1)


def test_with_a_known_key_a_file_without_its_list_needs_force(cluster, other, image, at, tmp_path):
    layout, key = tmp_path / "layout", key_file(cluster, at, tmp_path)
    at(cluster, "image", "export", f"{image}:1.0", "--to", f"{layout}/")
    (layout / "caisson-list.json").unlink()
    at(other, "image", "import", layout, "--into", "keyless")
    at(other, "signing-key", "create", "origin", "--key-file", key)
    try:
        for options in ((), ("--dry-run",), ("--force", "--yes", "--trust", key)):
            at(other, "image", "import", layout, *options, code=2)
        assert other.call(1, f"/v2/{image}/manifests/1.0").status == 404
        at(other, "image", "import", layout, "--force", "--yes")
        assert other.call(1, f"/v2/{image}/manifests/1.0").status == 200
    finally:
        at(other, "signing-key", "delete", "origin")


def test_an_export_goes_on_where_it_stopped(cluster, other, image, at, tmp_path):
    whole, part = tmp_path / "whole.tar", pathlib.Path(f"{tmp_path}/again.tar.part")
    at(cluster, "image", "export", image, "--to", whole)
    part.write_bytes(whole.read_bytes()[:whole.stat().st_size // 2])
    began = part.read_bytes()[:4000]
    inode = part.stat().st_ino
    at(cluster, "image", "export", image, "--to", tmp_path / "again.tar")
    again = tmp_path / "again.tar"
    assert not part.exists() and again.stat().st_ino == inode and again.read_bytes()[:4000] == began
    at(other, "image", "import", again, "--into", "resumed", "--trust", key_file(cluster, at, tmp_path))
    assert contents(other, f"resumed/{image}") == contents(cluster, image)


def key_file(cluster, at, place):
    path = place / "key.pub"
    path.write_text(at(cluster, "signing-key", "show"))
    return path


def test_a_full_disk_is_said_before_anything_is_copied(cluster, image, binary, tmp_path):
    script = ('mount -t tmpfs -o size=64k tmpfs "$1" && "$2" image export "$3" --to "$1/bundle.tar"; code=$?\n'
              'ls -A "$1"; exit $code')
    done = subprocess.run(["unshare", "--mount", "--map-root-user", "bash", "-c", script, "-", tmp_path, binary, image],
                          env=environment(cluster), capture_output=True, text=True, timeout=60, check=False)
    if "unshare" in done.stderr or "mount:" in done.stderr:
        pytest.skip("mount namespaces are not allowed here")
    assert done.returncode == 1 and "the disk has only" in done.stderr, done
    assert done.stdout == "", done


def peak_memory(cluster, *arguments):
    """Returns the peak memory of the command in bytes. A process inherits the peak of its parent, so start it from
    a small one."""
    code = ("import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True, stdout=sys.stderr); "
            "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)")
    done = subprocess.run([sys.executable, "-c", code, caisson.BINARY, *map(str, arguments)], check=True, timeout=120,
                          env=environment(cluster, node=1), stdout=subprocess.PIPE)
    return int(done.stdout) * 1024


@pytest.mark.long
def test_memory_does_not_grow_with_the_image(cluster, other, image, at, tmp_path):
    layer = os.urandom(1 << 20) * 100
    config, _, manifest = cluster.image(image)
    document = json.loads(manifest)
    document["layers"] = [{"mediaType": caisson.LAYER, "digest": caisson.digest_of(layer), "size": len(layer)}]
    cluster.push_blob(1, image, config)
    cluster.push_blob(1, image, layer)
    assert cluster.put_manifest(1, image, "large", json.dumps(document).encode()).status == 201
    bundle = tmp_path / "bundle.tar"
    assert peak_memory(cluster, "image", "export", f"{image}:large", "--to", bundle) < len(layer) / 2
    assert peak_memory(other, "image", "import", bundle, "--trust", key_file(cluster, at, tmp_path)) < len(layer) / 2


def test_skopeo_reads_it_and_is_read(cluster, other, image, at, tmp_path):
    bundle, home = tmp_path / "bundle.tar", tmp_path / "home"
    home.mkdir()
    skopeo = Client("skopeo", home, cluster.admin)
    at(cluster, "image", "export", image, "--to", bundle)
    source = f"oci-archive:{bundle}"
    if os.geteuid() != 0 and " 1.9." in skopeo.run("--version"):
        # This skopeo tries to give the files their owner from the archive, so do what the manual says.
        (tmp_path / "unpacked").mkdir()
        subprocess.run(["tar", "-xf", bundle, "-C", tmp_path / "unpacked"], check=True)
        source = f"oci:{tmp_path}/unpacked"
    skopeo.run("copy", "--all", "--preserve-digests", f"{source}:{image}:1.0", f"oci:{tmp_path}/theirs:1.0")
    at(other, "image", "import", tmp_path / "theirs", "--into", f"{image}/skopeo")
    digest = contents(cluster, image)["1.0"][0]
    assert contents(other, f"{image}/skopeo")["1.0"][0] == digest
    skopeo.log_in(cluster, 2)
    archive = tmp_path / "theirs.tar"
    skopeo.run("copy", "--all", "--preserve-digests", "--src-tls-verify=false",
               f"docker://{host(cluster, 2)}/{image}:1.0", f"oci-archive:{archive}:{image}/archive:1.0")
    assert "not signed by a cluster" in at(other, "image", "import", archive, "--trust", key_file(cluster, at,
                                                                                                  tmp_path), code=2)
    at(other, "image", "import", archive)
    assert contents(other, f"{image}/archive")["1.0"][0] == digest


@pytest.fixture(name="real")
def _real(cluster, at, tmp_path):
    """A repository with one image, 1.0, that container engines can unpack."""
    repository, layout = f"gap/real-{os.getpid()}-{next(numbers)}", ImageLayout(tmp_path / "made")
    layout.name("1.0", layout.add_image([tar_of({"file": repository.encode()})]))
    at(cluster, "image", "import", layout.path, "--into", repository)
    return repository


@pytest.fixture(name="podman")
def _podman():
    home = pathlib.Path(tempfile.mkdtemp(prefix="u."))  # podman needs a short path.
    yield Client("podman", home, None)
    shutil.rmtree(home, ignore_errors=True)


@pytest.mark.long
def test_podman_reads_it_and_is_read(cluster, other, real, podman, at, tmp_path):
    bundle, theirs = tmp_path / "bundle.tar", tmp_path / "theirs.tar"
    at(cluster, "image", "export", f"{real}:1.0", "--to", bundle)
    image = podman.run("pull", f"oci-archive:{bundle}:{real}:1.0").splitlines()[-1]
    podman.run("tag", image, f"localhost/{real}:1.0")
    podman.run("save", "--format", "oci-archive", "--output", theirs, f"localhost/{real}:1.0")
    at(other, "image", "import", theirs)
    manifest = other.call(1, f"/v2/{real}/manifests/1.0").json()
    assert manifest["config"]["digest"] == "sha256:" + image


@pytest.mark.long
def test_crane_reads_it_and_is_read(cluster, other, real, at, tmp_path):
    crane, home = tool(go_tool.install, go_tool.CRANE), tmp_path / "home"
    home.mkdir()
    at(cluster, "image", "export", f"{real}:1.0", "--to", f"{tmp_path}/layout/")
    must(crane, "auth", "login", "--username", other.admin[0], "--password-stdin", host(other, 1), home=home,
         text_in=other.admin[1])
    must(crane, "push", "--insecure", tmp_path / "layout", f"{host(other, 1)}/{real}:1.0", home=home)
    assert contents(other, real) == contents(cluster, real)
    must(crane, "pull", "--insecure", "--format", "oci", f"{host(other, 1)}/{real}:1.0", tmp_path / "theirs", home=home)
    at(cluster, "image", "import", tmp_path / "theirs", "--into", f"{real}/again")
    assert list(contents(cluster, f"{real}/again").values()) == list(contents(cluster, real).values())


def test_docker_archives_come_in_with_new_digests(other, at, tmp_path):
    home, archive, repository = tmp_path / "home", tmp_path / "docker.tar", f"gap/docker-{os.getpid()}"
    home.mkdir()
    layout = Layout(tmp_path / "made")
    Client("skopeo", home, None).run("copy", f"oci:{layout.path}:one",
                                     f"docker-archive:{archive}:docker.io/{repository}:1")
    assert "Docker archive" in at(other, "image", "import", archive)
    manifest = other.call(1, f"/v2/{repository}/manifests/1", headers={"Accept": caisson.MANIFEST}).json()
    config = other.call(1, f"/v2/{repository}/blobs/{manifest['config']['digest']}").json()
    assert [layer["digest"] for layer in manifest["layers"]] == config["rootfs"]["diff_ids"]


def test_wrong_names_say_what_helps(cluster, at, tmp_path):
    bundle = tmp_path / "bundle.tar"
    for name, words, code in (("nothing/here", "no tags", 1), ("nothing/**", "no repository matches", 1),
                              ("Nothing", "not a valid repository name", 64), ("a/b@sha256:1", "REPOSITORY:TAG", 64)):
        assert words in at(cluster, "image", "export", name, "--to", bundle, code=code)
    assert list(tmp_path.iterdir()) == []
