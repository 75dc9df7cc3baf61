"""Caisson in a real Kubernetes. The cases are in kubernetes_*.py and run as this one file, so that they share one start
of it: the fixture `kube` is a kubernetes.Cluster."""
import pytest

import conda_tool
import kubernetes

pytest.register_assert_rewrite("kubernetes_install", "kubernetes_rolling", "kubernetes_recovery", "kubernetes_jobs",
                               "kubernetes_manifests", "kubernetes_flux", "kubernetes_zones")
# pylint: disable=wildcard-import,unused-wildcard-import,wrong-import-position
from kubernetes_install import *  # noqa: E402,F401,F403
from kubernetes_rolling import *  # noqa: E402,F401,F403
from kubernetes_recovery import *  # noqa: E402,F401,F403
from kubernetes_jobs import *  # noqa: E402,F401,F403
from kubernetes_manifests import *  # noqa: E402,F401,F403
from kubernetes_flux import *  # noqa: E402,F401,F403
from kubernetes_zones import *  # noqa: E402,F401,F403

pytestmark = pytest.mark.interop


@pytest.fixture(name="kube", scope="module")
def start_kubernetes():
    try:
        cluster = kubernetes.Cluster()
    except conda_tool.CannotRun as why:
        pytest.skip(str(why))
    with cluster:
        yield cluster


@pytest.fixture(autouse=True)
def describe_after_failure(request, kube):
    """A namespace that a fixture holds does not see the exception of a test."""
    failures = request.session.testsfailed
    yield
    if request.session.testsfailed > failures:
        print(*map(kube.describe, kube.namespaces), sep="\n")
