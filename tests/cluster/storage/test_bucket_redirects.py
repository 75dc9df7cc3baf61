"""Clients in redirect_networks fetch large layers that no disk has from the bucket itself."""
import contextlib
import json
import os
import pathlib
import shutil
import tempfile

import pytest

import buckets
import caisson
import go_tool
from client_programs import Containerd, Docker, must, tool
from clients import Client, host, tar_of
from cold_content import wait_cold

pytestmark = pytest.mark.long

LIMIT = 64 << 20
HERE, ELSEWHERE = {"X-Forwarded-For": "10.1.2.3"}, {"X-Forwarded-For": "10.2.2.3"}


class Cold:
    """One node without room for a cache, and an image whose layer is just large enough for redirects."""

    def __init__(self, cluster, bucket):
        self.cluster, self.public = cluster, buckets.Proxy(bucket.server)
        # Another host name than the registry's, or clients would send their login to the bucket.
        self.endpoint = f"http://localhost:{self.public.server_port}"
        bucket.give_to(cluster, "--redirect-networks", "10.1.0.0/16", "--redirect-networks", "127.0.0.0/8",
                       "--public-endpoint", self.endpoint, store="bucket")
        self.layer = tar_of({"file": os.urandom(1 << 16) * (LIMIT >> 16)})
        self.path = self.push(self.layer)
        self.small = self.push(os.urandom(2 << 20))
        digest = caisson.digest_of(self.layer)
        config = json.dumps({"architecture": "amd64", "os": "linux",
                             "rootfs": {"type": "layers", "diff_ids": [digest]}}).encode()
        manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST,
                    "config": {"mediaType": caisson.CONFIG, "digest": cluster.push_blob(1, "cold/app", config),
                               "size": len(config)},
                    "layers": [{"mediaType": caisson.LAYER, "digest": digest, "size": len(self.layer)}]}
        caisson.expect(cluster.put_manifest(1, "cold/app", "v1", manifest), 201)
        self.image = f"{host(cluster, 1)}/cold/app:v1"

    def push(self, content):
        digest = self.cluster.push_blob(1, "cold/app", content)
        wait_cold(self.cluster, digest)
        return f"/v2/cold/app/blobs/{digest}"


@pytest.fixture(scope="module")
def cold(binary, garage):
    with buckets.Bucket(garage) as bucket:
        cluster = caisson.Cluster(nodes=1, extra=bucket.node_keys + "bucket_cache: 1MiB\n")
        try:
            made = Cold(cluster, bucket)
            yield made
            made.public.close()
        finally:
            cluster.close()


def test_only_plain_gets_of_large_layers_from_the_named_networks_are_redirected(cold):
    def call(headers, method="GET", path=cold.path, **more):
        return cold.cluster.call(1, path, method, headers={"Range": "bytes=512-1023", **headers}, **more)

    answer = call(HERE)
    caisson.expect(answer, 307)
    link = answer.headers["Location"]
    assert link.startswith(cold.endpoint + "/") and "X-Amz-Expires=300" in link and buckets.SECRET not in link
    assert answer.headers["Cache-Control"] == "no-store"
    assert caisson.request(link, headers={"Range": "bytes=512-1023"}).body == cold.layer[512:1024]
    caisson.expect(call(HERE, "HEAD"), 200)
    caisson.expect(call(HERE, auth=None), 401)
    caisson.expect(call(HERE, path=cold.path.replace("cold/app", "cold/other")), 404)
    caisson.expect(call(HERE, path=cold.small), 206)
    assert call(ELSEWHERE).body == cold.layer[512:1024]
    assert call({**HERE, "If-Range": f'"{caisson.digest_of(cold.layer)}"'}).body == cold.layer[512:1024]


@pytest.mark.parametrize("name", ["skopeo", "podman", "containerd", "crane", "docker"])
def test_clients_follow(cold, name):
    before, home = cold.public.count("GET"), pathlib.Path(tempfile.mkdtemp(prefix="c"))  # Short, for sockets.
    try:
        if name == "containerd":
            daemon = Containerd(home, cold.cluster.admin)
            try:
                daemon.pull(cold.image)
            finally:
                daemon.close()
        elif name == "crane":
            crane, (user, password) = tool(go_tool.install, go_tool.CRANE), cold.cluster.admin
            must(crane, "auth", "login", "--username", user, "--password-stdin", host(cold.cluster, 1), home=home,
                 text_in=password)
            must(crane, "pull", "--insecure", "--format", "oci", cold.image, home / "copy", home=home)
        elif name == "docker":
            with contextlib.closing(Docker(home, "{}")) as docker:
                user, password = cold.cluster.admin
                for words in (("login", "-u", user, "-p", password, host(cold.cluster, 1)), ("pull", cold.image)):
                    done = docker.call("--config", home / "client", *words)
                    assert done.returncode == 0, done
        else:
            client = Client(name, home, cold.cluster.admin)
            client.log_in(cold.cluster, 1)
            if name == "skopeo":
                client.run("copy", "--src-tls-verify=false", f"docker://{cold.image}", f"dir:{home / 'copy'}")
            else:
                client.run("pull", "--tls-verify=false", cold.image)
    finally:
        shutil.rmtree(home, ignore_errors=True)
    assert cold.public.count("GET") > before
