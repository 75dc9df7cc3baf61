"""Sigstore's trusted_root.json in the files of pipelines."""
import json
import subprocess
import uuid

import pytest

import command
import conda_tool

PIPELINE = """kind: pipeline
name: {0}
roots: {{sigstore: {{trusted_root_file: trusted_root.json}}}}
identities: {{ci: {{root: sigstore, issuer: "https://git.example", subject: "https://git.example/**"}}}}
stages:
- {{name: dev, repositories: "{0}/dev/*", write: open}}
"""


def new_authority(folder, name):
    """Writes NAME.pem and NAME.pub; returns a trusted root with two chains of this CA."""
    for arguments in (f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {name}.key"
                      f" -subj /CN={name} -out {name}.pem", f"pkey -in {name}.key -pubout -out {name}.pub"):
        subprocess.run(["openssl", *arguments.split()], cwd=folder, check=True, capture_output=True)
    raw = "".join((folder / f"{name}.pem").read_text().splitlines()[1:-1])
    return {"mediaType": "application/vnd.dev.sigstore.trustedroot+json;version=0.1", "certificateAuthorities": [
        {"certChain": {"certificates": [{"rawBytes": raw}]}, "validFor": {"start": f"{year}-01-01T00:00:00Z"}}
        for year in (2023, 2024)]}


def stored_root(cluster, folder):
    """Applies the folder, and returns the root as the cluster has it."""
    name = "k" + uuid.uuid4().hex[:8]
    (folder / "pipeline.yaml").write_text(PIPELINE.format(name))
    command.run(cluster, "config", "lint", "-f", str(folder))
    command.run(cluster, "apply", "-f", str(folder))
    try:
        command.run(cluster, "config", "diff", "-f", str(folder / "pipeline.yaml"))
        return cluster.call(1, f"/api/v1/pipelines/{name}").json()["roots"]["sigstore"]["trustedRoot"]
    finally:
        cluster.call(1, f"/api/v1/pipelines/{name}", "DELETE")


def test_the_lines_of_gh_are_one_root(cluster, tmp_path):
    roots = [new_authority(tmp_path, name) for name in ("public", "github")]
    file = tmp_path / "trusted_root.json"
    file.write_text("".join(json.dumps(root) + "\r\n" for root in roots), encoding="utf-16")
    assert stored_root(cluster, tmp_path)["certificateAuthorities"] == [
        chain for root in roots for chain in root["certificateAuthorities"]]
    for text in ("", "{}", json.dumps(roots[0]) + "\n{"):
        file.write_text(text)
        assert "not a trusted_root.json" in command.run(cluster, "apply", "-f", str(tmp_path / "pipeline.yaml"),
                                                        code=64)


@pytest.mark.long
def test_the_file_that_cosign_writes(cluster, tmp_path):
    try:
        cosign = conda_tool.install(*conda_tool.COSIGN)
    except conda_tool.CannotRun as why:
        pytest.skip(str(why))
    new_authority(tmp_path, "own")
    subprocess.run([cosign, "trusted-root", "create",
                    "--fulcio", "url=https://fulcio.example,certificate-chain=own.pem",
                    "--rekor", "url=https://rekor.example,public-key=own.pub,start-time=2024-01-01T00:00:00Z",
                    "--out", "trusted_root.json"], cwd=tmp_path, check=True)
    assert len(stored_root(cluster, tmp_path)["tlogs"]) == 1
