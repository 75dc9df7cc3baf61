"""Cases of test_kubernetes.py: the plain manifests, by the commands of their page of the manual."""
import json
import shutil

import pytest

import caisson
import kubernetes
import manual
import pushers

MANIFESTS = "scripts/packaging/kubernetes"
MANIFESTS_PAGE = caisson.ROOT / "docs" / "install" / "kubernetes-manifests.md"
SPARE = "worker-4"


class Reader(kubernetes.Release):
    """Follows the page in a copy of the manifests. The result has the names of a release."""

    def __init__(self, k, namespace, top):
        super().__init__(k, namespace)
        self.top, self.folder = top, top / MANIFESTS
        shutil.copytree(caisson.ROOT / MANIFESTS, self.folder)
        self.edit(f"registry.example/caisson:{caisson.version()}", kubernetes.IMAGE)
        config = json.loads((k.dir / "admin.conf").read_text())
        config["contexts"][0]["context"]["namespace"] = namespace
        (top / "kubeconfig").write_text(json.dumps(config))

    @property
    def password(self):
        return (self.folder / "created").read_text().partition("Admin password:")[2].split()[0]

    def edit(self, old, new):
        for file in self.folder.glob("*.yaml"):
            file.write_text(file.read_text().replace(old, new))

    def make_directory(self, machine):
        self.k.on(machine, "sh", "-ec", "rm -rf /srv/caisson; install -d -m 700 -o 10001 -g 10001 /srv/caisson")

    def follow(self, words, where, lost="worker-3"):
        """Runs the block with these words, and returns its output."""
        block = manual.find(manual.blocks(MANIFESTS_PAGE), words).text.replace("worker-3", lost)
        return self.k.run("env", f"KUBECONFIG={self.top}/kubeconfig", "bash", "-eo", "pipefail", "-c", block,
                          cwd=where).stdout


@pytest.fixture(name="reader", scope="module")
def install_manifests(kube, tmp_path_factory):
    try:
        with kube.namespace() as namespace:
            reader = Reader(kube, namespace, tmp_path_factory.mktemp("manifests"))
            for machine in kubernetes.NODES:
                reader.make_directory(machine)
            reader.follow("kubectl logs caisson-init", reader.top)
            yield reader
    finally:
        kube.kubectl("delete", "--ignore-not-found", "--wait=false", "storageclass/caisson",
                     *(f"pv/caisson-{machine}" for machine in (*kubernetes.NODES, SPARE)))


def test_manifests__a_rolling_update_fails_no_push(kube, reader):
    newer = f"{kubernetes.IMAGE}-newer"
    kube.load_image(caisson.BINARY, newer)
    reader.edit(kubernetes.IMAGE, newer)
    with pushers.Pushers(reader) as pushes:
        reader.kubectl("apply", "-f", reader.folder / "caisson.yaml")
        reader.wait_ready()
        pushes.wait_for_more()
    assert not pushes.failed, str(pushes)
    assert pushes.lost() == []
    assert reader.kubectl("get", "pods", "-o", "jsonpath={..containers[0].image}").split() == [newer] * 3


def test_manifests__a_lost_machine_is_replaced(kube, reader):
    with pushers.Pushers(reader) as pushes:
        pushes.wait_for_more()
    (reader.folder / "password").write_text(reader.password)
    volumes = dict(line.split()[::-1] for line in reader.follow("kubectl get pv", reader.folder).splitlines()
                   if line.startswith("caisson-"))
    lost = volumes["data-caisson-2"].removeprefix("caisson-")
    kube.boot(SPARE)
    kube.halt(lost)
    try:
        reader.make_directory(SPARE)
        reader.follow("join-token create", reader.folder, lost)
        reader.wait_ready()
        assert kube.get("pod", "caisson-2", reader.namespace)["spec"]["nodeName"] == SPARE
        # Ready means that it has its copies.
        files = {path.name for path in (kube.dir / SPARE / "srv" / "caisson").rglob("*")}
        assert {caisson.digest_of(blob)[7:] for _, blobs in pushes.pushed.values() for blob in blobs} <= files
        assert pushes.lost() == []
    finally:
        kube.halt(SPARE)
        reader.kubectl("delete", f"node/{SPARE}", "pod/caisson-2", "--force", "--ignore-not-found")
        kube.boot(lost)
