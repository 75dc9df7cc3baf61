"""Clients outside of the skopeo family, on every node: containerd's ctr, umoci, oras, helm."""
import json
import os
import pathlib
import re

import pytest

import caisson
import conda_tool
import go_tool
from accounts import new_user
from client_programs import Containerd, also_with, must, tool
from client_programs import _release, _short_place  # noqa: F401 (fixtures)
from clients import BUSYBOX, PAIRS, Client, ImageLayout, Layout, fresh_repository, host, need, pulled_digest, tar_of

pytestmark = pytest.mark.long
also_with_helm_3 = also_with("helm-3", pytest.mark.interop)


def skopeo_client(cluster, place):
    home = place / "skopeo"
    home.mkdir()
    made = Client("skopeo", home, cluster.admin)
    for node in (1, 2, 3):
        made.log_in(cluster, node)
    return made


# --- containerd -----------------------------------------------------------------------------------


@pytest.fixture
def containerd(cluster, place):
    made = Containerd(place, cluster.admin)
    yield made
    made.close()


@also_with("containerd-2", pytest.mark.interop)
def test_ctr_pushes_and_pulls(cluster, place, containerd):
    layout = Layout(place / "layout")
    archive = place / "layout.tar"
    must("tar", "-cf", archive, "-C", layout.path, ".", home=place)
    containerd.ctr("images", "import", "--no-unpack", "--all-platforms", "--base-name",
                   "example.org/made", archive)
    for push, pull in PAIRS:
        repository = fresh_repository("ctr")
        for name, digest in (("all", layout.index), ("one", layout.one)):
            target = f"{host(cluster, push)}/{repository}:{name}"
            containerd.ctr("images", "push", "--plain-http", "--user", containerd.user, target,
                           f"example.org/made:{name}")
            assert pulled_digest(cluster, pull, repository, name, cluster.admin)[0] == digest
    # Nothing is left here, so all pulled content comes from the registry.
    for name in ("all", "one"):
        containerd.forget(f"example.org/made:{name}")
    assert containerd.ctr("content", "ls", "-q").split() == []
    containerd.pull(f"{host(cluster, pull)}/{repository}:all")
    held = set(containerd.ctr("content", "ls", "-q").split())
    assert layout.index in held and layout.one in held
    containerd.forget(f"{host(cluster, pull)}/{repository}:all")
    containerd.pull(f"{host(cluster, push)}/{repository}@{layout.one}")


def test_ctr_runs_what_it_pulled(cluster, place, containerd):
    if not os.path.exists(BUSYBOX):
        pytest.skip("busybox-static is not installed (scripts/setup does)")
    layout = ImageLayout(place / "layout")
    layout.name("run", layout.add_image(
        [tar_of({"bin/busybox": pathlib.Path(BUSYBOX).read_bytes()}, {"bin/busybox": 0o755})],
        command=["/bin/busybox", "echo", "from the registry"]))
    repository = fresh_repository("ctr-run")
    skopeo_client(cluster, place).run("copy", "--dest-tls-verify=false", f"oci:{layout.path}:run",
                                      f"docker://{host(cluster, 3)}/{repository}:v1")
    name = f"{host(cluster, 1)}/{repository}:v1"
    containerd.pull(name)
    done = containerd.try_ctr("run", "--rm", "--snapshotter", "native", name, "one")
    assert done.returncode == 0 and done.stdout == "from the registry\n", done


# --- umoci ----------------------------------------------------------------------------------------

def test_umoci_changes_an_image_on_its_way(cluster, place):
    umoci = need("umoci")
    layout = Layout(place / "layout")
    skopeo = skopeo_client(cluster, place)
    for push, pull in PAIRS:
        repository = fresh_repository("umoci")
        here, work = place / f"umoci-{push}", place / f"bundle-{push}"
        skopeo.run("copy", "--dest-tls-verify=false", f"oci:{layout.path}:one",
                   f"docker://{host(cluster, push)}/{repository}:v1")
        skopeo.run("copy", "--src-tls-verify=false",
                   f"docker://{host(cluster, pull)}/{repository}:v1", f"oci:{here}:v1")
        must(umoci, "unpack", "--rootless", "--image", f"{here}:v1", work, home=place)
        assert (work / "rootfs" / "amd64-0").read_bytes() == b"0" * 3000
        (work / "rootfs" / "added").write_text("by umoci\n")
        must(umoci, "repack", "--image", f"{here}:v2", work, home=place)
        skopeo.run("copy", "--dest-tls-verify=false", f"oci:{here}:v2",
                   f"docker://{host(cluster, pull)}/{repository}:v2")
        back, again = place / f"back-{push}", place / f"again-{push}"
        skopeo.run("copy", "--src-tls-verify=false",
                   f"docker://{host(cluster, push)}/{repository}:v2", f"oci:{back}:v2")
        must(umoci, "unpack", "--rootless", "--image", f"{back}:v2", again, home=place)
        assert (again / "rootfs" / "added").read_text() == "by umoci\n"


# --- oras and helm --------------------------------------------------------------------------------

@pytest.fixture
def oras(cluster, place):
    """oras("push", ...) with a login at every node."""
    try:
        program = go_tool.install(*go_tool.ORAS)
    except go_tool.CannotRun as why:
        pytest.skip(str(why))
    for node in (1, 2, 3):
        must(program, "login", "--plain-http", "--username", cluster.admin[0], "--password-stdin",
             host(cluster, node), home=place, text_in=cluster.admin[1])
    return lambda *arguments: must(program, *arguments, home=place)


def test_oras_pushes_attaches_discovers_and_pulls(cluster, place, oras):
    content = os.urandom(300_000)
    (place / "chart.bin").write_bytes(content)
    (place / "sbom.json").write_text("{}")
    for push, pull in PAIRS:
        repository = fresh_repository("oras")
        there, other = (f"{host(cluster, node)}/{repository}" for node in (push, pull))
        oras("push", "--plain-http", "--disable-path-validation", "--artifact-type",
             "application/vnd.example.chart", f"{there}:v1",
             f"{place}/chart.bin:application/octet-stream")
        oras("attach", "--plain-http", "--disable-path-validation", "--artifact-type",
             "application/vnd.example.sbom", f"{other}:v1", f"{place}/sbom.json")
        seen = json.loads(oras("discover", "--plain-http", "--format", "json", f"{there}:v1"))
        assert [one["artifactType"] for one in seen["referrers"]] == \
            ["application/vnd.example.sbom"]
        oras("tag", "--plain-http", f"{other}:v1", "v2")
        assert oras("repo", "tags", "--plain-http", there).split() == ["v1", "v2"]
        out = place / f"out-{push}"
        oras("pull", "--plain-http", "--allow-path-traversal", "--output", out, f"{other}:v2")
        oras("copy", "--from-plain-http", "--to-plain-http", "--recursive", f"{there}:v1",
             f"{other}-copy:v1")
        copied = json.loads(oras("discover", "--plain-http", "--format", "json",
                                 f"{there}-copy:v1"))
        assert len(copied["referrers"]) == 1
        blob = oras("blob", "fetch", "--plain-http", "--output", "-",
                    f"{other}@{caisson.digest_of(b'{}')}")
        assert blob == "{}"
        oras("manifest", "delete", "--plain-http", "--force", f"{there}:v2")
        assert cluster.call(pull, f"/v2/{repository}/manifests/v1").status == 404


@pytest.fixture(name="program")
def _helm(release):
    return need("helm") if release else tool(conda_tool.install, conda_tool.HELM)


@pytest.mark.parametrize("version", ["0.1.0", "1.2.3+build.5"])  # Tags cannot contain "+": helm writes "_".
@also_with_helm_3
def test_helm_pushes_and_pulls_charts(cluster, place, program, version):
    must(program, "create", place / "shop", home=place)
    must(program, "package", place / "shop", "--version", version, "--destination", place, home=place)
    chart = place / f"shop-{version}.tgz"
    for node in (1, 2, 3):
        must(program, "registry", "login", "--plain-http", "--username", cluster.admin[0],
             "--password-stdin", host(cluster, node), home=place, text_in=cluster.admin[1])
    for push, pull in PAIRS:
        repository = fresh_repository("helm")
        must(program, "push", "--plain-http", chart, f"oci://{host(cluster, push)}/{repository}",
             home=place)
        tags = cluster.call(pull, f"/v2/{repository}/shop/tags/list").json()["tags"]
        assert tags == [version.replace("+", "_")]
        out = place / f"out-{push}"
        out.mkdir()
        must(program, "pull", "--plain-http", "--version", version, "--destination", out,
             f"oci://{host(cluster, pull)}/{repository}/shop", home=place)
        assert (out / chart.name).read_bytes() == chart.read_bytes()


@also_with_helm_3
def test_helm_finds_charts(cluster, place, program):
    """Through the index that a node generates, with the commands of the manual."""
    must(program, "create", place / "shop", home=place)
    repository = fresh_repository("helm")
    must(program, "registry", "login", "--plain-http", "--username", cluster.admin[0], "--password-stdin",
         host(cluster, 1), home=place, text_in=cluster.admin[1])
    for version in ("1.2.3", "1.3.0+build.5"):
        must(program, "package", place / "shop", "--version", version, "--destination", place, home=place)
        must(program, "push", "--plain-http", place / f"shop-{version}.tgz", f"oci://{host(cluster, 1)}/{repository}",
             home=place)
    out = place / "out"  # The home of somebody who has not logged in yet.
    out.mkdir()
    for line in re.findall(r"^helm (.*)$", (caisson.ROOT / "docs/use/images.md").read_text(), re.M):
        line = line.replace("https:", "http:").replace("registry.example", host(cluster, 1))
        words = line.replace("team/charts", repository).replace("alice", cluster.admin[0]).removesuffix("<pw").split()
        words += {"registry": ["--plain-http"], "pull": ["--plain-http", "--destination", out]}.get(words[0], [])
        must(program, *words, home=out, text_in=cluster.admin[1])
    found = json.loads(must(program, "search", "repo", "team/", "--versions", "--output", "json", home=out))
    assert [(one["name"], one["version"]) for one in found] == [("team/shop", "1.3.0+build.5"), ("team/shop", "1.2.3")]
    assert (out / "shop-1.2.3.tgz").read_bytes() == (place / "shop-1.2.3.tgz").read_bytes()


@also_with_helm_3
def test_helm_finds_short_versions_in_a_virtual_repository(cluster, place, program):
    member = fresh_repository("helm").replace("/", "-")
    virtual, versions = f"all-{member}", ["v2", "1.10", "1.9.1", "1.9-rc.1+b5"]
    assert cluster.call(1, f"/api/v1/virtuals/{virtual}", "PUT", {"members": [member]}).status == 200

    def helm(*words, login=cluster.admin):
        return must(program, *words, home=place, text_in=login[1])

    helm("create", place / "shop")
    helm("registry", "login", "--plain-http", "--username", cluster.admin[0], "--password-stdin", host(cluster, 1))
    for version in versions:
        helm("package", place / "shop", "--version", version, "--destination", place)
        helm("push", "--plain-http", place / f"shop-{version}.tgz", f"oci://{host(cluster, 1)}/{member}/charts")
    reader = new_user(cluster, member, ["pull"], f"{member}/**")
    helm("registry", "login", "--plain-http", "--username", reader[0], "--password-stdin", host(cluster, 1),
         login=reader)
    helm("repo", "add", "all", f"http://{host(cluster, 1)}/helm/{virtual}/charts", "--username", reader[0],
         "--password-stdin", login=reader)
    found = json.loads(helm("search", "repo", "all/", "--versions", "--devel", "--output", "json"))
    assert [(one["name"], one["version"]) for one in found] == [("all/shop", version) for version in versions]
    for number, (version, wanted) in enumerate([("v2", "*"), ("1.10", "^1"), *zip(versions, versions)]):
        out = place / f"out-{number}"
        out.mkdir()
        helm("pull", "all/shop", "--plain-http", "--version", wanted, "--destination", out)
        assert [file.read_bytes() for file in out.iterdir()] == [(place / f"shop-{version}.tgz").read_bytes()]
    assert cluster.call(1, f"/api/v1/virtuals/{virtual}", "DELETE").status == 204
