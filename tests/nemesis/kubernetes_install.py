"""Cases of test_kubernetes.py: installing the chart, on each kind of volume, with TLS, and with more or fewer nodes."""
import base64
import contextlib
import functools
import json
import os
import re
import subprocess

import caisson
import conda_tool
import kubernetes
import manual

ONE = {"replicaCount": 1, "config": {"log_segment_size": "1MiB"}}
NO_IDS = {"runAsUser": None, "runAsGroup": None, "fsGroup": None}
VOLUMES = {
    "default": {},
    "always": {"podSecurityContext": {"fsGroupChangePolicy": "Always"}},
    "for-all": {"podSecurityContext": NO_IDS, "persistence": {"storageClass": "mode-777"}},
    "openshift": {"podSecurityContext": {**NO_IDS, "runAsUser": 1000680000, "fsGroup": 1000680000,
                                         "fsGroupChangePolicy": None}},
}


@contextlib.contextmanager
def _restricted(kube):
    """A namespace that refuses pods beyond the Pod Security Standard "restricted"."""
    with kube.namespace() as namespace:
        kube.kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
        yield namespace


def _host(release):
    return release.url.partition("://")[2]


def _answering(release, *options):
    """Waits also for kube-proxy, which learns a little later that the pods are ready."""
    release.wait_ready()
    options = (*options, *release.trust())
    caisson.wait_until(lambda: release.k.run(caisson.BINARY, "health", "--server", release.url, *options,
                                             check=False).returncode == 0, 30, f"{release.url} answers")


def _push(release, folder, password=None):
    manual.layout(folder / release.name, release.name)
    release.k.run("skopeo", "copy", "--dest-tls-verify=false", "--dest-creds", f"admin:{password or release.password}",
                  f"oci:{folder / release.name}", f"docker://{_host(release)}/dev/web:1")


def _expect_image(release, folder):
    release.k.run("skopeo", "copy", "--src-tls-verify=false", "--src-creds", f"admin:{release.password}",
                  f"docker://{_host(release)}/dev/web:1", f"oci:{folder / 'pulled'}:{release.name}")


def _pods(release):
    """Returns name -> (id, restarts)."""
    return {pod["metadata"]["name"]: (pod["metadata"]["uid"], pod["status"]["containerStatuses"][0]["restartCount"])
            for pod in release.k.get("pods", namespace=release.namespace)["items"]
            if [pod["metadata"]["labels"][f"app.kubernetes.io/{key}"] for key in ("instance", "component")] == [
                release.name, "node"]}


def _printed(kube, notes, key):
    """Runs the command of the chart's notes that prints this key of the secret."""
    return kube.run("sh", "-c", re.search(rf"kubectl .*\\\n.*\"{key}\".*'", notes)[0]).stdout.strip()


def _refused(release, words, *command):
    before = release.k.get("statefulset", "caisson", release.namespace)["spec"]
    done = release.k.run_helm(*command, "-n", release.namespace, check=False)
    assert done.returncode != 0 and words in done.stdout + done.stderr, done.stdout + done.stderr
    assert release.k.get("statefulset", "caisson", release.namespace)["spec"] == before


def test_install__from_a_registry_to_the_first_push_and_back_after_an_uninstall(kube, tmp_path):
    with _restricted(kube) as namespace:
        charts = kubernetes.install(kube, namespace, ONE | kubernetes.PLAIN, "charts", wait=False)
        path = f"{conda_tool.install(*conda_tool.HELM).parent}:{os.environ['PATH']}"
        package = subprocess.run([caisson.ROOT / "scripts" / "chart", "--image", kubernetes.IMAGE, tmp_path], text=True,
                                 env={**os.environ, "PATH": path}, stdout=subprocess.PIPE, timeout=60, check=True)
        _answering(charts)
        login = ("--plain-http", "--username", "admin", "--password", charts.password)
        kube.helm("push", package.stdout.strip(), f"oci://{_host(charts)}/charts", *login)
        chart = ("caisson", f"oci://{_host(charts)}/charts/caisson", "-n", namespace, *login)

        notes = kube.helm("install", *chart)
        release = kubernetes.Release(kube, namespace)
        _answering(release)
        _push(release, tmp_path, _printed(kube, notes, "admin-password"))
        machines = {kube.get("pod", name, namespace)["spec"]["nodeName"] for name in _pods(release)}
        assert machines == set(kubernetes.NODES)
        identity = kube.get("secret", "caisson-identity", namespace)["data"]
        release.kubectl("create", "job", "now", "--from=cronjob/caisson-backup")
        release.kubectl("wait", "--for=condition=Complete", "job/now", "--timeout=120s")

        # Back as Argo CD would do it, and with the id that the notes ask for.
        with_id = ("--set-string", f"cluster.id={_printed(kube, notes, 'cluster-id')}")
        kube.helm("uninstall", "caisson", "-n", namespace)
        caisson.wait_until(lambda: "pod/caisson-" not in release.kubectl("get", "pods", "-o", "name"), 60, "no pods")
        assert list(kube.volume(namespace, "caisson-backup").glob("moments/*.state"))

        def apply():
            rendered = kube.helm("template", *chart, *with_id)
            release.kubectl("apply", "-f", "-", input=rendered[rendered.index("---"):])
            _answering(release)
            return _pods(release), kube.get("statefulset", "caisson", namespace)["metadata"]["generation"]

        assert apply() == apply()
        _expect_image(release, tmp_path)
        assert kube.get("secret", "caisson-identity", namespace)["data"] == identity


def test_install__prometheus_gets_a_login(kube):
    with _restricted(kube) as namespace:
        kube.apply(namespace, {
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "servicemonitors.monitoring.coreos.com"},
            "spec": {"group": "monitoring.coreos.com", "scope": "Namespaced",
                     "names": {"plural": "servicemonitors", "kind": "ServiceMonitor"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                         "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}})
        kube.kubectl("wait", "--for=condition=Established", "crd/servicemonitors.monitoring.coreos.com")
        release = kubernetes.install(kube, namespace, {**ONE, "metrics": {"serviceMonitor": {"enabled": True}}})
        login = kube.get("secret", "caisson-prometheus", namespace)["data"]
        user = ":".join(base64.b64decode(login[key]).decode() for key in ("username", "password"))
        assert "caisson_metrics_complete 1" in kube.run("curl", "-fsS", "--noproxy", "*", "--user", user, "--cacert",
                                                        release.trust()[1], f"{release.url}/metrics").stdout


def test_install__each_kind_of_volume_and_user_starts_twice(kube, tmp_path):
    with _restricted(kube) as namespace:
        releases = [kubernetes.install(kube, namespace, {**ONE, **values}, name, wait=False)
                    for name, values in VOLUMES.items()]
        for release in releases:
            _answering(release)
            _push(release, tmp_path)
        volumes = [kube.volume(namespace, f"data-{release.full_name}-0") for release in releases]
        assert [(volume.stat().st_uid, (volume / "data").stat().st_uid) for volume in volumes] == [
            (0, 10001), (0, 10001), (0, 10001), (0, 1000680000)]

        kube.helm("uninstall", "default", "-n", namespace)
        kube.delete_pods(namespace, "--all")
        releases[0].upgrade(wait=False)
        for release, volume in zip(releases, volumes):
            caisson.wait_until(lambda: release.kubectl("get", "pod", f"{release.full_name}-0", "--ignore-not-found"),
                               30, "a new pod")
            release.kubectl("wait", "--for=condition=Ready", f"pod/{release.full_name}-0", "--timeout=300s")
            _answering(release)
            _expect_image(release, tmp_path)
            assert [restarts for _, restarts in _pods(release).values()] == [0]
            assert (volume / "data" / "tls" / "node.key").stat().st_mode & 0o077 == 0


def test_install__with_own_secrets_and_a_renewed_certificate(kube, tmp_path):
    def secret(name, data):
        return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data}

    def certify():
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=Caisson", "-addext", f"subjectAltName=DNS:{_host(release).split(':')[0]}",
                        "-keyout", tmp_path / "tls.key", "-out", tmp_path / "tls.crt"], capture_output=True, check=True)
        kube.apply(namespace, secret("tls", {name: (tmp_path / name).read_text() for name in ("tls.crt", "tls.key")}))

    with _restricted(kube) as namespace:
        release = kubernetes.Release(kube, namespace)
        certify()
        kube.apply(namespace, secret("ours", {"join-secret": os.urandom(16).hex(), "admin-password": "our own words"}))
        release.upgrade({**ONE, "tls": {"existingSecret": "tls"}, "identity": {"existingSecret": "ours"},
                         "cluster": {"found": True}})
        _answering(release, "--ca-file", tmp_path / "tls.crt")
        _push(release, tmp_path, "our own words")
        assert re.search(r"\b[0-9a-f]{32}\b", release.kubectl("logs", "caisson-0", "-c", "prepare"))  # For cluster.id.

        before = _pods(release)
        certify()
        release.kubectl("annotate", "pod", "caisson-0", "look=now")  # Or the kubelet takes up to a minute.
        _answering(release, "--ca-file", tmp_path / "tls.crt")
        assert _pods(release) == before


def test_install__one_node_becomes_three_and_one_again(kube, tmp_path):
    def names():
        return sorted(release.caisson("node", "list", "-q", check=False).stdout.split())

    def remove(name):
        """The service may still lead to the node that was removed before."""
        release.caisson("node", "delete", name, "--yes", check=False)
        return names()

    with _restricted(kube) as namespace:
        release = kubernetes.install(kube, namespace, ONE)
        _answering(release)
        _push(release, tmp_path)
        first = _pods(release)["caisson-0"]

        release.upgrade({"replicaCount": 3})
        assert names() == ["caisson-0", "caisson-1", "caisson-2"]
        caisson.wait_until(lambda: remove("caisson-2") == ["caisson-0", "caisson-1"], 10, "two nodes")
        caisson.wait_until(lambda: remove("caisson-1") == ["caisson-0"], 10, "one node")
        release.upgrade({"replicaCount": 1})
        release.kubectl("delete", "pvc", "data-caisson-1", "data-caisson-2")
        _expect_image(release, tmp_path)
        assert _pods(release) == {"caisson-0": first}

        release.kubectl("delete", "statefulset", "caisson", "--cascade=orphan")
        release.upgrade({"persistence": {"size": "200Gi"}})
        assert _pods(release) == {"caisson-0": first}


def test_install__too_few_pods_are_refused_and_a_repair_is_not(kube, tmp_path):
    def read(service):
        return kube.run("skopeo", "inspect", "--raw", "--tls-verify=false", "--creds", f"admin:{release.password}",
                        f"docker://{service}.{namespace}.svc.cluster.local:5000/dev/web@{digest}",
                        check=False).returncode == 0

    to_one = ("upgrade", "caisson", kubernetes.CHART, "--reuse-values", "--set", "replicaCount=1")
    with _restricted(kube) as namespace:
        release = kubernetes.install(kube, namespace, ONE)
        _answering(release)
        _push(release, tmp_path)
        digest = json.loads((tmp_path / "caisson" / "index.json").read_text())["manifests"][0]["digest"]
        release.upgrade({"replicaCount": 3})
        refused = functools.partial(_refused, release)
        refused("would have no pod: caisson-", *to_one)
        refused("would have no pod: caisson-", "rollback", "caisson", "1")
        kube.helm("rollback", "caisson", "2", "-n", namespace)  # Ends the state pending-rollback.

        kube.helm(*to_one, "-n", namespace, "--no-hooks")
        caisson.wait_until(lambda: not read("caisson"), 60, "the service has no pod")
        release.kubectl("wait", "--for=condition=Ready=false", "pod/caisson-0", "--timeout=60s")
        caisson.wait_until(lambda: read("caisson-reads"), 30, "a read by digest")
        release.upgrade({"replicaCount": 3})

        release.upgrade({"replicaCount": 0}, wait=False)
        caisson.wait_until(lambda: not _pods(release), 60, "no pods")
        refused("would fall from 3 to 1", *to_one)
        release.upgrade({"replicaCount": 3})
        _answering(release)
        _expect_image(release, tmp_path)
