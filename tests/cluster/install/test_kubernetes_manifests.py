"""The plain manifests for Kubernetes fit the API's schemas and each other. tests/nemesis/kubernetes_manifests.py runs
them, where a Kubernetes can run."""
import subprocess
import sys

import pytest
import yaml

import caisson

pytestmark = pytest.mark.long
FOLDER = caisson.ROOT / "scripts" / "packaging" / "kubernetes"
FILES = ("volumes.yaml", "init.yaml", "caisson.yaml")


@pytest.fixture(name="documents")
def read_documents():
    """(kind, name) -> document."""
    found = {}
    for name in FILES:
        for document in yaml.safe_load_all((FOLDER / name).read_text()):
            found[document["kind"], document["metadata"]["name"]] = document
    return found


def test_the_manifests_fit_the_schemas(documents):
    done = subprocess.run([sys.executable, "-m", "kubernetes_validate", "--strict", *(FOLDER / name for name in FILES)],
                          capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    # A kind without a schema would only be a warning.
    assert done.stdout.count(" passed for resource ") == len(documents), done.stdout + done.stderr


def test_the_manifests_fit_each_other(documents):
    nodes = documents["StatefulSet", "caisson"]["spec"]
    labels = nodes["template"]["metadata"]["labels"]
    assert documents["Service", "caisson"]["spec"]["selector"] == labels
    for pod in (f"caisson-{i}" for i in range(nodes["replicas"])):
        assert documents["Service", f"{pod}-node"]["spec"]["selector"] == {
            **labels, "statefulset.kubernetes.io/pod-name": pod}
    claim, template = documents["PersistentVolumeClaim", "data-caisson-0"], nodes["volumeClaimTemplates"][0]
    assert claim["metadata"]["name"] == f"{template['metadata']['name']}-caisson-0"
    assert claim["spec"] == template["spec"]
    init = documents["Pod", "caisson-init"]["spec"]
    assert init["securityContext"] == nodes["template"]["spec"]["securityContext"]
    assert init["containers"][0]["image"] == nodes["template"]["spec"]["containers"][0]["image"]
    volumes = [document for (kind, _), document in documents.items() if kind == "PersistentVolume"]
    assert len(volumes) == nodes["replicas"]
    assert {volume["spec"]["storageClassName"] for volume in volumes} == {claim["spec"]["storageClassName"]}
