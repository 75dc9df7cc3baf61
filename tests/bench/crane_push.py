"""Pushes and pulls of whole images by crane. They come from and go to OCI layouts, so that it compresses nothing."""
import base64
import json
import os
import pathlib
import subprocess
import tempfile
import time

import caisson
import distribution
import go_tool
import rivals

TAG = "crane"


def write_layout(layout, blobs, manifest):
    """Replaces the content of the OCI layout in this directory. blobs: pairs of data and digest."""
    digest = caisson.digest_of(manifest)
    folder = layout / "blobs" / "sha256"
    folder.mkdir(parents=True, exist_ok=True)
    for path in folder.iterdir():
        path.unlink()
    for data, name in [*blobs, (manifest, digest)]:
        (folder / name.removeprefix("sha256:")).write_bytes(data)
    (layout / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}))
    (layout / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": digest, "size": len(manifest)}]}))


class Crane:
    """Keeps its files in the directory. With a certificate, it trusts that, and logs in."""

    def __init__(self, directory, certificate=None):
        try:
            self.program = go_tool.install(*go_tool.CRANE)
        except go_tool.CannotRun as why:
            raise rivals.Missing(f"no crane: {why}") from why
        self.directory = pathlib.Path(directory)
        self.layout = self.directory / "layout"
        self.certificate = certificate

    def prepare(self, layers):
        """Makes the image that push() sends from now on."""
        write_layout(self.layout, *distribution.image_of(layers))

    def as_files(self):
        """Links the image into the folder www, where a server of files can answer a pull."""
        folder = self.directory / "www" / "v2" / distribution.REPOSITORY
        for kind in ("blobs", "manifests"):
            (folder / kind).mkdir(parents=True)
        (self.directory / "www" / "v2" / "index.html").write_text("{}")
        for path in (self.layout / "blobs" / "sha256").iterdir():
            os.link(path, folder / "blobs" / f"sha256:{path.name}")
        digest = json.loads((self.layout / "index.json").read_text())["manifests"][0]["digest"]
        os.link(folder / "blobs" / digest, folder / "manifests" / TAG)

    def _seconds(self, server, *words):
        environment = {**os.environ, "DOCKER_CONFIG": str(self.directory)}
        if self.certificate:
            environment["SSL_CERT_FILE"] = str(self.certificate)
            (self.directory / "config.json").write_text(json.dumps({"auths": {self._host(server): {
                "auth": base64.b64encode(":".join(server.login).encode()).decode()}}}))
        begun = time.perf_counter()
        done = subprocess.run([self.program, *words], env=environment, capture_output=True, text=True, timeout=60,
                              check=False)
        assert done.returncode == 0, f"crane {words[0]}, {server.name}: {done.stderr[-500:]}"
        return time.perf_counter() - begun

    @staticmethod
    def _host(server):
        return f"{server.address[0]}:{server.address[1]}"

    def _image(self, server):
        return f"{self._host(server)}/{distribution.REPOSITORY}:{TAG}"

    def push(self, server):
        return self._seconds(server, "push", self.layout, self._image(server))

    def pull(self, server):
        with tempfile.TemporaryDirectory(dir=self.directory) as into:
            return self._seconds(server, "pull", "--format", "oci", self._image(server), into)
