"""Docker 29 pulls a platform's attestation with it, and the signatures among that attestation's referrers. It fails on
any error but 404 (daemon/containerd/image_pull.go in Moby), so all of this must be served whenever the image is."""
import contextlib
import json
import signal

import pytest

import caisson
from caches import APP, Remote
from caisson import wait_until
from upstream import INDEX, MANIFEST, descriptor


@pytest.fixture(name="node", scope="module")
def _node(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")) as cluster:
        yield cluster


class Attested:
    """An index with two platforms and their attestations. That of amd64 is signed."""

    def __init__(self, hub):
        self.content = hub.repository(APP)
        entries = []
        for architecture in ("arm64", "amd64"):
            self.platform = hub.push(APP, layers=[architecture.encode()], platform=f"linux/{architecture}")
            document = self.document(hub.push(APP, layers=[self.platform.encode()], platform="unknown/unknown"))
            document["layers"][0]["mediaType"] = "application/vnd.in-toto+json"
            self.attestation = hub.add_manifest(APP, document)
            entries += [self.entry(self.platform, platform={"os": "linux", "architecture": architecture}),
                        self.entry(self.attestation, platform={"os": "unknown", "architecture": "unknown"},
                                   annotations={"vnd.docker.reference.type": "attestation-manifest",
                                                "vnd.docker.reference.digest": self.platform})]
        self.index = hub.add_manifest(APP, {"schemaVersion": 2, "mediaType": INDEX, "manifests": entries}, "2")
        self.signature = hub.push(APP, layers=[b"a signature"], subject=self.attestation)
        self.fallback = "manifests/" + self.attestation.replace(":", "-")

    def document(self, digest):
        return json.loads(self.content.manifests[digest][1])

    def entry(self, digest, **more):
        return descriptor(self.content.manifests[digest][1], MANIFEST, **more)

    def paths(self, digest):
        document = self.document(digest)
        return [f"manifests/{digest}"] + [f"blobs/{one['digest']}" for one in (document["config"], *document["layers"])]

    def pull_like_a_kubelet(self, get):
        for path in (f"manifests/{self.index}", *self.paths(self.platform)):
            assert get(path).status == 200, path

    def pull_like_docker(self, get):
        """Returns the answer with the referrers."""
        self.pull_like_a_kubelet(get)
        for path in (*self.paths(self.attestation), *self.paths(self.signature)):
            assert get(path).status == 200, path
        assert get(self.fallback).status == 404

        def listed():  # The log records the signature's last layer shortly after it was sent.
            answer = get(f"referrers/{self.attestation}")
            assert answer.status == 200, answer
            return [one["digest"] for one in answer.json()["manifests"]] == [self.signature] and answer
        return wait_until(listed, 10, "the signature")


def cache(cluster, hub, image):
    """Returns a remote through which only another engine has pulled the image."""
    remote = Remote(cluster, hub)
    remote.digest("2")
    image.pull_like_a_kubelet(remote.get)
    wait_until(lambda: hub.count("blob") == 6, 10, "the attestation and its signature")
    assert remote.get(image.paths(image.signature)[-1]).status == 200  # Waits for the last download.
    assert hub.count("manifest") == 4, "nothing of the other platform"
    return remote


def test_a_cache_fetches_the_attestation_for_an_outage(node, hub):
    image = Attested(hub)
    remote = cache(node, hub, image)
    hub.mood.fail = 503
    remote.put(fresh="2s")  # New settings end the lists that the node remembers.
    assert "299" in image.pull_like_docker(remote.get).headers["Warning"]
    assert remote.get(f"referrers/{image.platform}").status == 503


def test_only_signatures_that_can_be_pulled_are_listed_in_an_outage(node, hub):
    image = Attested(hub)
    remote = Remote(node, hub)
    for path in (f"manifests/{image.index}", *image.paths(image.attestation), f"referrers/{image.attestation}",
                 f"manifests/{image.signature}"):
        assert remote.get(path).status == 200, path
    hub.mood.fail = 503
    remote.put(fresh="2s")
    assert remote.get(f"referrers/{image.attestation}").json()["manifests"] == []


@pytest.mark.slow
def test_an_upstream_that_hangs_delays_docker_by_seconds(node, hub):
    image = Attested(hub)
    remote = Remote(node, hub)
    for digest in (image.index, image.attestation):
        remote.digest(digest)
    hub.mood.fail = "hang"
    assert remote.get(f"referrers/{image.attestation}", timeout=6).json()["manifests"] == []
    assert remote.get(image.fallback, timeout=6).status == 404


@pytest.mark.slow
def test_a_node_stops_while_it_waits_for_an_attestation(node, hub):
    image = Attested(hub)
    image.pull_like_a_kubelet(Remote(node, hub).get)
    hub.mood.fail = "hang"
    wait_until(lambda: hub.count("manifest") == 3, 10, "the request for the attestation")
    node.expect_exit(1)
    node.signal(1, signal.SIGTERM)
    node.wait_exit(1, 5)
    node.restart(1)


@pytest.mark.slow
def test_docker_pulls_by_digest_without_a_majority(fresh_cluster, hub):
    cluster, image = fresh_cluster(extra="remote_networks: [127.0.0.1]\n"), Attested(hub)
    for blob in image.content.blobs.values():
        cluster.push_blob(1, "own/app", blob)
    for digest, (media_type, content) in image.content.manifests.items():
        cluster.put_manifest(1, "own/app", digest, content, media_type)
    cluster.push_image(1, "first/app", "1", "the owner of the virtual name")
    caisson.expect(cluster.call(1, "/api/v1/virtuals/all", "PUT", {"members": ["first", "own"]}), 200)
    caisson.expect(cluster.call(1, "/v2/all/app/tags/list"), 200)
    remote = cache(cluster, hub, image)
    caisson.expect(cluster.call(1, "/api/v1/virtuals/outside", "PUT", {"members": [remote.name]}), 200)
    caisson.expect(cluster.call(1, f"/v2/outside/{APP}/manifests/2"), 200)
    names = ("own/app", "all/app", f"{remote.name}/{APP}", f"outside/{APP}")
    for name in names:
        answer = image.pull_like_docker(lambda path, name=name: cluster.call(1, f"/v2/{name}/{path}"))
        assert answer.headers["X-Caisson-Consistency"] is None
    cluster.wait_copies()
    hub.mood.fail = 503
    remote.put(fresh="2s")
    image.pull_like_docker(remote.get)  # Waits until the log has the signature, which takes a majority.
    remote.put(fresh="3s")  # New settings end the lists that the node remembers.
    cluster.kill(2)
    cluster.kill(3)
    for name in names:
        answer = image.pull_like_docker(lambda path, name=name: cluster.call(1, f"/v2/{name}/{path}"))
        assert answer.headers["Warning"] or answer.headers["X-Caisson-Consistency"] == "stale", name
    assert cluster.call(1, f"/v2/own/app/referrers/{image.platform}").status == 503
