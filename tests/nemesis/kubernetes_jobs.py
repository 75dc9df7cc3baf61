"""Cases of test_kubernetes.py: the chart's jobs, and the whole way of an image. They share one release, which has TLS
and a bucket."""
import contextlib
import gzip
import io
import json
import os
import platform
import shutil
import tarfile
import time

import pytest

import buckets
import conda_tool
import kubernetes
import ldap_server
import scanning
from caisson import digest_of, wait_until

_HUB = "10.0.0.1"  # The address at which pods reach Cluster.network().
_WEB = "prod/shop/web"
_ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine())


def _object(kind, name, **more):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **more}


def _documents(k, namespace):
    def trust(account, grant):
        return {"kind": "trust", "name": account, "issuer": "here", "grants": [grant],
                "claims": {"sub": f"system:serviceaccount:{namespace}:{account}"}}

    return [{"kind": "issuer", "name": "here", "preset": "kubernetes", "audience": "registry.example",
             "url": "https://kubernetes.default.svc.cluster.local",
             "jwks": json.loads(k.kubectl("get", "--raw", "/openid/v1/jwks"))},
            trust("web", "pull:prod/shop/**"), trust("caisson-lease-sync", "lease:**"),
            {"kind": "pipeline", "name": "shop", "stages": [
                {"name": "dev", "repositories": "dev/shop/*", "write": "open"},
                {"name": "prod", "repositories": "prod/shop/*", "write": "promotion-only", "from": "dev",
                 "tags": {"keep_revisions": 1}}]}]


class _Site:
    """The release, and what its cases do with it."""

    def __init__(self, k, namespace, folder):
        self.k, self.namespace, self.folder = k, namespace, folder
        self.release = kubernetes.Release(k, namespace)
        self.kubectl, self.host = self.release.kubectl, f"caisson.{namespace}.svc.cluster.local:5000"
        self.bucket = None

    def install(self, garage):
        ldap_server.make_certificates(self.folder, f"IP:{_HUB}", f"DNS:caisson.{self.namespace}.svc",
                                      f"DNS:{self.host.split(':')[0]}")
        ca, certificate, key = (self.folder / name for name in ("ca.pem", "server.pem", "server.key"))
        with self.k.network():
            self.bucket = buckets.Proxy(garage, (certificate, key), _HUB)
        self.k.apply(self.namespace,
                     _object("Secret", "tls", stringData={"ca.crt": ca.read_text(), "tls.key": key.read_text(),
                                                          "tls.crt": certificate.read_text()}),
                     _object("Secret", "bucket", stringData={"credentials": f"{buckets.KEY}:{buckets.SECRET}"}),
                     _object("ConfigMap", "bucket-ca", data={"ca.crt": ca.read_text()}),
                     _object("ServiceAccount", "web"), _object("ServiceAccount", "other"))
        never = f"0 0 1 {(time.gmtime().tm_mon + 5) % 12 + 1} *"
        self.release.upgrade({
            "tls": {"existingSecret": "tls"}, "settings": {"documents": _documents(self.k, self.namespace)},
            "bucket": {"url": f"s3://{buckets.NAME}/chart", "endpoint": f"https://{_HUB}:{self.bucket.server_port}",
                       "region": buckets.REGION, "store": "both", "existingSecret": "bucket",
                       "networks": [f"{_HUB}/32"], "caConfigMap": "bucket-ca"},
            "backup": {"enabled": True, "schedule": never, "keep": 1},
            "leaseSync": {"enabled": True, "schedule": never, "holder": "cluster/here",
                          "registries": ["registry.example"]}})

    def close(self):
        self.kubectl("delete", "clusterrole,clusterrolebinding", f"caisson-lease-sync.{self.namespace}",
                     "--ignore-not-found")
        if self.bucket:
            self.bucket.close()

    def caisson(self, *arguments, **options):
        return self.release.caisson(*arguments, "--ca-file", self.folder / "ca.pem", **options).stdout

    def push(self, name, artifact):
        folder = self.folder / artifact.digest[7:]
        folder.mkdir(exist_ok=True)
        (folder / "manifest.json").write_bytes(artifact.manifest)
        for blob in artifact.blobs:
            (folder / digest_of(blob)[7:]).write_bytes(blob)
        self.k.run("skopeo", "--insecure-policy", "copy", "--preserve-digests", "--dest-tls-verify=false",
                   "--dest-creds", f"admin:{self.release.password}", f"dir:{folder}", f"docker://{self.host}/{name}")
        return artifact.digest

    def get(self, kind, name):
        return self.k.get(kind, name, self.namespace)

    def run_job(self, cron_job):
        """Runs it now. Returns whether it succeeded, and its log."""
        name = f"{cron_job}-{os.urandom(3).hex()}"
        self.kubectl("create", "job", name, "--from", f"cronjob/caisson-{cron_job}")
        ends = wait_until(lambda: self.get("job", name)["status"].get("conditions"), 60, f"the end of {name}")
        return "Fail" not in ends[0]["type"], self.kubectl("logs", f"job/{name}")


@pytest.fixture(name="jobs_site", scope="class")
def install_with_jobs(kube, tmp_path_factory):
    try:
        garage = buckets.Garage()
    except conda_tool.CannotRun as why:
        pytest.skip(str(why))
    with garage, kube.namespace() as namespace:
        with contextlib.closing(_Site(kube, namespace, tmp_path_factory.mktemp("jobs"))) as site:
            site.install(garage)
            yield site


def _runnable(version):
    """An image whose layer is large enough for the bucket. It prints its version, and stays."""
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w", dereference=True) as archive:
        archive.add(shutil.which("busybox"), "busybox")
    config = {"os": "linux", "architecture": _ARCHITECTURE,
              "config": {"Cmd": ["/busybox", "sh", "-c", f"echo version {version}; /busybox sleep 9999"]},
              "rootfs": {"type": "layers", "diff_ids": [digest_of(plain.getvalue())]}}
    return scanning.artifact(json.dumps(config).encode(), [gzip.compress(plain.getvalue(), 1, mtime=0)])


def _pod(name, image, **more):
    return _object("Pod", name, spec={"terminationGracePeriodSeconds": 0, **more,
                                      "containers": [{"name": "c", "image": image, "imagePullPolicy": "Always"}]})


class TestJobs:
    """A class, so that its release ends with it."""

    def test_jobs__the_whole_way(self, jobs_site):
        site = jobs_site
        digests = {tag: site.push(f"dev/shop/web:{tag}", _runnable(tag)) for tag in "123"}
        for tag in digests:
            site.caisson("promote", f"dev/shop/web:{tag}", "--to", "prod", "--wait", "2m")

        site.k.route_registry(site.release.url)
        site.k.apply(site.namespace, *(_pod(name, f"registry.example/{_WEB}:1", serviceAccountName=name)
                                       for name in ("web", "other")))
        wait_until(lambda: site.kubectl("logs", "web", check=False) == "version 1\n", 60, "the pod runs")
        wait_until(lambda: "401" in json.dumps(site.get("pod", "other")["status"].get("containerStatuses")), 60,
                   "an account without a rule is refused")
        site.kubectl("delete", "pod", "other")

        # The machines were given Caisson's image under this registry's name. The job fails unless it finds it here.
        for image in set(site.kubectl("get", "pods", "-A", "-o", "jsonpath={..spec..image}").split()):
            if image.startswith("registry.example/caisson:"):
                site.push(image.removeprefix("registry.example/"), scanning.image())
        # Pods that no machine takes fill the first page of the list.
        fillers = [_pod(f"filler-{i}", "elsewhere.example/filler", schedulerName="none") for i in range(200)]
        site.kubectl("create", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": fillers}))
        succeeded, log = site.run_job("lease-sync")
        site.kubectl("delete", "--raw",
                     f"/api/v1/namespaces/{site.namespace}/pods?fieldSelector=spec.schedulerName=none")
        assert succeeded and f"taken    {_WEB}@{digests['1'][:19]}" in log, log
        assert "runs in cluster/here" in site.caisson("image", "show", f"{_WEB}:1")

        rule = {"kind": "retention", "name": "p", "repositories": "prod/**", "stages": ["prod"], "keep": {"newest": 1}}
        site.caisson("apply", "-f", "-", input=json.dumps(rule))
        site.caisson("retention", "run")
        assert sorted(site.caisson("tag", "list", _WEB, "-q").split()) == ["1", "3"]
        layer = digest_of(_runnable("1").blobs[1])[7:]
        wait_until(lambda: site.bucket.count("PUT", layer), 30, "the layer goes to the bucket")

    def test_jobs__leases_with_a_secret_and_settings_after_an_upgrade(self, jobs_site):
        site = jobs_site
        group = {"kind": "group", "name": "web"}
        site.caisson("group", "create", "by-hand")
        site.k.apply(site.namespace,
                     _object("Secret", "login", stringData={"username": "admin", "password": site.release.password}))
        site.release.upgrade({"settings": {"documents": [*_documents(site.k, site.namespace), group],
                                           "existingSecret": "login"}, "leaseSync": {"existingSecret": "login"}})
        assert sorted(site.caisson("group", "list", "-q").split()) == ["by-hand", "web"]
        log = site.kubectl("logs", "job/caisson-settings", "--all-containers")
        assert "The cluster's settings already match the files." in log and "1 change made." in log, log

        site.kubectl("delete", "clusterrolebinding", f"caisson-lease-sync.{site.namespace}")
        succeeded, log = site.run_job("lease-sync")
        assert not succeeded and "needs permission to list pods in all namespaces" in log, log

    def test_jobs__a_worker_scans_in_its_sandbox(self, jobs_site):
        site, image, node = jobs_site, "localhost/scan-worker:1", kubernetes.NODES[0]
        site.k.load_tools(node, image, shutil.which("bwrap"), scanning.program("trivy"))
        site.push("scan/db:2", scanning.database("trivy"))
        site.push("old/web:1", scanning.image(scanning.BAD))
        file = site.folder / "worker.yaml"
        site.caisson("scanner", "create", "trivy", "--tool", "trivy", "--database", "scan/db:2", "--repositories",
                     "old/**", "--worker-file", file)
        site.k.apply(site.namespace, _object("Secret", "trivy", stringData={"worker.yaml": file.read_text()}))
        site.release.upgrade({"settings": {"documents": []}, "bucket": {"test": False}, "scanWorkers": {
            "enabled": True, "image": image, "existingSecret": "trivy",
            "nodeSelector": {"kubernetes.io/hostname": node}, "resources": {"requests": {"cpu": "0", "memory": "0"}}}})
        site.caisson("scan", "run", "old/web:1", "--wait", "5m")
        assert scanning.CVE in site.caisson("scan", "show", "old/web:1")

    def test_jobs__backups_keep_the_newest(self, jobs_site):
        """kubernetes_recovery.py restores one."""
        site = jobs_site
        assert site.get("pvc", "caisson-backup")["status"]["phase"] == "Bound"
        for _ in range(2):
            succeeded, log = site.run_job("backup")
            assert succeeded, log
        assert len(list(site.k.volume(site.namespace, "caisson-backup").glob("moments/*.state"))) == 1
