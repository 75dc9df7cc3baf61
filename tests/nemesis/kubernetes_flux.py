"""Cases of test_kubernetes.py: Flux's real controllers follow the documents of docs/ci/flux.md. They run as plain
processes against the API server."""
import contextlib
import json
import re
import subprocess

import pytest

import caisson
import go_tool
import kubernetes
import ldap_server
import manual
import scanning
from caisson import digest_of, wait_until

_NAMESPACE = "flux-system"
_PIPELINE = {"kind": "pipeline", "name": "shop", "stages": [
    {"name": "dev", "repositories": "dev/shop/*"},
    {"name": "prod", "repositories": "prod/shop/*"}]}


class _Flux:
    """A release with TLS, and the Secret of a robot that may pull from prod."""

    def __init__(self, k, namespace, folder):
        self.k, self.folder, self.release = k, folder, kubernetes.Release(k, namespace)
        name = f"caisson.{namespace}.svc"
        self.host = f"{name}.cluster.local:5000"
        ldap_server.make_certificates(folder, f"DNS:{name}", f"DNS:{name}.cluster.local")
        self.release.kubectl("create", "secret", "generic", "tls", f"--from-file=ca.crt={folder}/ca.pem",
                             f"--from-file=tls.crt={folder}/server.pem", f"--from-file=tls.key={folder}/server.key")
        self.release.upgrade({"replicaCount": 1, "tls": {"existingSecret": "tls"}})
        wait_until(lambda: self.caisson("whoami", check=False), 30, "the service leads to the pod")
        self.caisson("apply", "-f", "-", input=json.dumps(_PIPELINE))
        self.key = self.caisson("robot", "create", "flux", "--person", "admin", "--grant", "pull:prod/**").strip()
        self.kubectl("create", "secret", "docker-registry", "caisson-pull", "--docker-server", self.host,
                     "--docker-username", "flux", "--docker-password", self.key)

    def caisson(self, *arguments, **options):
        return self.release.caisson(*arguments, "--ca-file", self.folder / "ca.pem", **options).stdout

    def kubectl(self, *arguments, **options):
        return self.k.kubectl("-n", _NAMESPACE, *arguments, **options)

    @contextlib.contextmanager
    def controller(self, module, *options):
        try:
            program = go_tool.build_in_tree(*module)
        except go_tool.CannotRun as why:
            pytest.skip(str(why))
        definitions, storage = go_tool.source(*module) / "config/crd/bases", self.folder / program.name
        storage.mkdir()
        self.kubectl("apply", "--server-side", "-f", definitions)
        self.kubectl("wait", "--for=condition=Established", "-f", definitions)
        process = self.k.start("env", f"SSL_CERT_FILE={self.folder}/ca.pem", "sh", "-c", '"$@" & read -r _; kill $!',
                               "sh", program, "--storage-path", storage, "--metrics-addr=0", "--health-addr=0",
                               *options, stdin=subprocess.PIPE)
        try:
            yield
        finally:
            process.stdin.close()
            process.wait(kubernetes.SECONDS)

    def apply(self, words):
        """Applies the manual's block that has these words, with shorter intervals."""
        text = manual.find(manual.blocks(caisson.ROOT / "docs/ci/flux.md"), words).text
        self.kubectl("apply", "-f", "-",
                     input=text.replace("registry.example", self.host).replace("interval: 1m", "interval: 2s"))

    def wait_for(self, resource, path, wanted):
        def has_it():
            return self.kubectl("get", resource, "-o", "jsonpath=" + path) == wanted
        wait_until(has_it, 60, f"{wanted} in {resource}")

    def push_image(self, version):
        image, folder = scanning.image(seed=version), self.folder / version
        folder.mkdir()
        (folder / "manifest.json").write_bytes(image.manifest)
        for blob in image.blobs:
            (folder / digest_of(blob)[7:]).write_bytes(blob)
        self.k.run("skopeo", "--insecure-policy", "copy", "--preserve-digests", "--dest-tls-verify=false",
                   "--dest-creds", f"admin:{self.release.password}", f"dir:{folder}",
                   f"docker://{self.host}/dev/shop/web:{version}")
        return image.digest

    def push_chart(self, version):
        """Returns the digests of the manifest and of the archive."""
        if not (self.folder / "chart").exists():
            self.k.helm("create", self.folder / "chart")
        self.k.helm("package", self.folder / "chart", "--version", version, "--destination", self.folder)
        archive = self.folder / f"chart-{version}.tgz"
        done = self.k.run_helm("push", archive, f"oci://{self.host}/dev/shop", "--ca-file", self.folder / "ca.pem",
                               "--username", "admin", "--password", self.release.password)
        return re.search(r"Digest: (\S+)", done.stdout + done.stderr)[1], digest_of(archive.read_bytes())

    def promote(self, name, version):
        self.caisson("promote", f"dev/shop/{name}:{version}", "--to", "prod", "--tag", version, "--tag", "stable",
                     "--wait", "1m")


@pytest.fixture(name="flux", scope="class")
def install_for_flux(kube, tmp_path_factory):
    kube.kubectl("apply", "-f", "-",
                 input=json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": _NAMESPACE}}))
    with kube.namespace() as namespace:
        try:
            yield _Flux(kube, namespace, tmp_path_factory.mktemp("flux"))
        finally:
            kube.kubectl("delete", "secrets", "--all", "-n", _NAMESPACE)


class TestFlux:
    """A class, so that its release ends with it."""

    def test_flux__the_image_policy_follows_promotions(self, flux):
        def wait_for(version):
            flux.wait_for("imagepolicy/web", "{.status.latestRef.tag}@{.status.latestRef.digest}",
                          f"{version}@{digests[version]}")

        with flux.controller(go_tool.FLUX):
            digests = {version: flux.push_image(version) for version in ("1.7.0", "1.7.1", "2.0.0")}
            flux.promote("web", "1.7.0")
            flux.apply("kind: ImagePolicy")
            wait_for("1.7.0")
            flux.promote("web", "1.7.1")
            wait_for("1.7.1")
            flux.caisson("rollback", "prod/shop/web:1.7.1", "--wait", "1m")
            wait_for("1.7.0")
            assert digests["1.7.1"] in flux.caisson("tag", "show", "prod/shop/web:1.7.1", "-o", "json")
            flux.kubectl("delete", "imagepolicy/web", "imagerepository/web")

    def test_flux__the_sources_follow_promotions(self, flux):
        def wait_for(version):
            manifest, archive = digests[version]
            flux.wait_for("ocirepository/shop", "{.status.artifact.revision}", f"{version}@{manifest}")
            flux.wait_for("helmchart/shop", "{.status.artifact.revision} {.status.artifact.digest}",
                          f"{version} {archive}")

        with flux.controller(go_tool.FLUX_SOURCE, "--storage-addr=127.0.0.1:9090", "--storage-adv-addr=127.0.0.1:9090"):
            digests = {version: flux.push_chart(version) for version in ("1.7.0", "1.7.1", "2.0.0")}
            flux.promote("chart", "1.7.0")
            flux.apply("kind: OCIRepository")
            wait_for("1.7.0")
            flux.promote("chart", "1.7.1")
            wait_for("1.7.1")
            flux.caisson("rollback", "prod/shop/chart:1.7.1", "--wait", "1m")
            wait_for("1.7.0")
            flux.kubectl("delete", "ocirepository/shop", "helmchart/shop", "helmrepository/caisson")
