"""`caisson image import` of the files that real tools write. test_export.py has skopeo, podman and crane."""
import contextlib
import subprocess

import pytest

import caisson
import conda_tool
import go_tool
from client_programs import Containerd, must, tool
from client_programs import _short_place  # noqa: F401 (a fixture)
from clients import Layout, fresh_repository, host, need
from importing import bring, get, referrers, tags

pytestmark = pytest.mark.long


@pytest.fixture(name="source")
def _source(cluster, tmp_path):
    """A repository with the images of clients.Layout."""
    layout = Layout(tmp_path / "made")
    layout.repository = fresh_repository("tools")
    bring(cluster, layout.path, "--into", layout.repository)
    return layout


def test_ctr_exports_the_platform_that_it_pulled(cluster, source, place):
    name, file = f"{host(cluster, 1)}/{source.repository}", place / "saved.tar"
    names = [f"{name}:all", f"{name}@{source.one}"]
    with contextlib.closing(Containerd(place, cluster.admin)) as containerd:
        for one in names:
            containerd.ctr("content", "fetch", "--plain-http", "--user", containerd.user, "--platform", "linux/amd64",
                           one)
        containerd.ctr("images", "export", "--platform", "linux/amd64", file, *names)
    subprocess.run([need("zstd"), "--quiet", file], check=True, timeout=60)
    assert "lacks linux/arm64" in bring(cluster, f"{file}.zst", "--into", "ctr")
    assert tags(cluster, f"ctr/{source.repository}") == {"all": source.one}


def test_oras_copies_an_image_with_its_referrers(cluster, source, tmp_path):
    oras, layout = tool(go_tool.install, go_tool.ORAS), tmp_path / "oras"
    must(oras, "cp", "--from-oci-layout", "--to-oci-layout", f"{source.path}:all", f"{layout}:1", home=tmp_path)
    must(oras, "attach", "--oci-layout", "--artifact-type", "application/x.note", "--annotation", "a=b", f"{layout}:1",
         home=tmp_path)
    bring(cluster, layout, "--into", f"{source.repository}/oras")
    assert tags(cluster, f"{source.repository}/oras") == {"1": source.index}
    assert len(referrers(cluster, f"{source.repository}/oras", source.index)) == 1


@pytest.mark.parametrize("has_bundles", ["false", "true"])
def test_cosign_verifies_what_it_saved(cluster, source, tmp_path, monkeypatch, has_bundles):
    program, key = tool(conda_tool.install, conda_tool.COSIGN), tmp_path / "cosign"
    name, saved = f"{host(cluster, 1)}/{source.repository}", tmp_path / "saved"
    (tmp_path / "predicate.json").write_text("{}")
    monkeypatch.setenv("COSIGN_PASSWORD", "")

    def cosign(*arguments):
        return must(program, *arguments, home=tmp_path)

    cosign("login", "--username", cluster.admin[0], "--password", cluster.admin[1], host(cluster, 1))
    cosign("generate-key-pair", "--output-key-prefix", key)
    form = f"--new-bundle-format={has_bundles}"
    offline = ("--yes", "--key", f"{key}.key", "--use-signing-config=false", "--tlog-upload=false", form)
    cosign("sign", *offline, f"{name}@{source.index}")
    cosign("attest", *offline, "--predicate", tmp_path / "predicate.json", f"{name}@{source.index}")
    cosign("save", "--dir", saved, f"{name}:all")
    bring(cluster, saved, "--into", f"{source.repository}/again")
    assert caisson.digest_of(get(cluster, f"{source.repository}/again", "latest").body) == source.index
    for verb in ("verify", "verify-attestation"):
        cosign(verb, "--key", f"{key}.pub", "--insecure-ignore-tlog", form, f"{name}/again:latest")
