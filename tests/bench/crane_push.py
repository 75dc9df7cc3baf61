"""Pushes and pulls of whole images by crane. They come from and go to OCI layouts, so that it compresses nothing."""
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


class Crane:
    """Keeps its files in the directory."""

    def __init__(self, directory):
        try:
            self.program = go_tool.install(*go_tool.CRANE)
        except go_tool.CannotRun as why:
            raise rivals.Missing(f"no crane: {why}") from why
        self.directory = pathlib.Path(directory)
        self.layout = self.directory / "layout"

    def prepare(self, layers):
        """Makes the image that push() sends from now on."""
        blobs, manifest = distribution.image_of(layers)
        digest = caisson.digest_of(manifest)
        folder = self.layout / "blobs" / "sha256"
        folder.mkdir(parents=True, exist_ok=True)
        for path in folder.iterdir():
            path.unlink()
        for data, name in [*blobs, (manifest, digest)]:
            (folder / name.removeprefix("sha256:")).write_bytes(data)
        (self.layout / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}))
        (self.layout / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [
            {"mediaType": caisson.MANIFEST, "digest": digest, "size": len(manifest)}]}))

    def _seconds(self, *words):
        begun = time.perf_counter()
        done = subprocess.run([self.program, *words], env={**os.environ, "DOCKER_CONFIG": str(self.directory)},
                              capture_output=True, text=True, timeout=300, check=False)
        assert done.returncode == 0, f"crane {words[0]}: {done.stderr[-500:]}"
        return time.perf_counter() - begun

    @staticmethod
    def _image(server):
        return f"{server.address[0]}:{server.address[1]}/{distribution.REPOSITORY}:crane"

    def push(self, server):
        return self._seconds("push", self.layout, self._image(server))

    def pull(self, server):
        with tempfile.TemporaryDirectory(dir=self.directory) as into:
            return self._seconds("pull", "--format", "oci", self._image(server), into)
