"""The largest and costliest documents that docs/reference/limits.md allows fit in a node's memory. Each case prepares
its input, and returns a function that sends the costly request, a view with the given login. `pytest -s` shows the
peaks."""
import concurrent.futures
import contextlib
import io
import json
import pathlib
import tarfile
import uuid

import pytest

import caisson
from accounts import new_user
from artifacts import CHART
from connections import Client, in_line
from scan_worker import Finding, ScanWorker
from signer import DSSE, IN_TOTO, SPDX, Attacher, Signer, spdx

MIB = 1 << 20
SMALL_MACHINE = ("prlimit", f"--rss={512 * MIB}")  # Linux does not enforce it, but a node sizes its buffers by it.
SBOM, REPORT = "https://spdx.dev/Document", "https://cosign.sigstore.dev/attestation/vuln/v1"
PACKAGE = {"spdxVersion": "SPDX-2.3", "packages": [{"name": "a"}]}


def costly(n):
    """The list of about n JSON values that needs the most memory as a tree."""
    nested = {}
    for _ in range(20):
        nested = {"": nested}
    return [nested] * (n // 42)


def escaped(size):
    """A text that takes this many bytes in JSON, and has an escape that the parser must replace."""
    return "\0" + "x" * size


def worst_sbom(size):
    return {**PACKAGE, "x": costly(990_000), "y": escaped(size - 4 * MIB)}


class Image:
    """An image in the first stage of a pipeline of its own, with one gate."""

    def __init__(self, cluster, signer, **gate):
        self.cluster, self.signer, self.name = cluster, signer, "m" + uuid.uuid4().hex[:8]
        self.repository = f"dev/{self.name}/web"
        caisson.expect(cluster.call(1, f"/api/v1/pipelines/{self.name}", "PUT", {
            "pipeline": self.name, "keys": {"ci": {"pem": signer.pem}},
            "stages": [{"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
                       {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev",
                        "gates": [{"id": "gate", **(gate or {"type": "signature", "keys": ["ci"]})}]}]}), 200)
        self.digest = cluster.push_image(1, self.repository, "1", self.name)

    def outside_pipelines(self):
        """In a pipeline, a node soon verifies each attachment, and that peak would be taken for the view's."""
        caisson.expect(self.cluster.call(1, f"/api/v1/pipelines/{self.name}", "DELETE"), 204)
        return self

    def statement(self, kind, predicate):
        return {"_type": "https://in-toto.io/Statement/v1", "subject": [{"digest": {"sha256": self.digest[7:]}}],
                "predicateType": kind, "predicate": predicate}

    def signed(self, kind, predicate, **more):
        return {**json.loads(self.signer.attestation(self.digest, kind, predicate)), **more}

    def attach(self, media_type, document):
        content = document if isinstance(document, bytes) else json.dumps(document).encode()
        Attacher(self.cluster).attach(1, self.repository, self.digest, media_type, content)
        return caisson.digest_of(content)

    def get(self, path, auth=True):
        answer = self.cluster.call(1, f"/api/v1/repositories/{self.repository}/images/{self.digest}{path}", auth=auth,
                                   timeout=600)
        caisson.expect(answer, 200)
        return answer.json()

    def view(self, media_type, document, total):
        layer = self.attach(media_type, document)

        def send(auth=True):
            read = self.get(f"/attachments/{layer}?n=10000", auth)
            assert read.get("total") == total, read.get("problem")
        return send

    def promote(self, _=None):
        answer = self.cluster.call(1, "/api/v1/promotions", "POST", {
            "pipeline": self.name, "to": "prod", "items": [{"repo": self.repository, "tag": "1"}]}, timeout=600)
        assert answer.status in (200, 201, 202, 412), answer

    def verification(self, media_type, document):
        self.attach(media_type, document)

        def is_examined():
            return self.cluster.call(1, f"/api/v1/digests/{self.digest}").json()["evidence"]

        def send(_=None):
            self.promote()
            (found,) = caisson.wait_until(is_examined, 300, "the verification")
            assert found["state"] != "refused", found
        return send

    def scan(self, findings, **metadata):
        worker = ScanWorker(self.cluster, self.repository)
        envelope = json.dumps(worker.key.envelope(worker.statement(self.digest, findings, **metadata))).encode()
        return lambda _=None: caisson.expect(self.cluster.call(
            1, f"/api/v1/scans/{self.digest}/{worker.name}", "PUT", envelope, auth=worker.auth, timeout=600), 200)


def many_findings():
    return [Finding(f"CVE-2026-{i}", package=f"p{i}", version="1", fixed="2") for i in range(85_000)]


def scan_view(image):
    image.scan(many_findings())()
    return lambda auth=True: image.get("?vulnerabilities=list", auth)


def chart(image):
    image = Image(image.cluster, image.signer, type="chart-images")
    packed, text = io.BytesIO(), b"name: inner\nx: [" + b"abc," * 1_300_000 + b"]"
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        entry = tarfile.TarInfo("web/charts/inner/Chart.yaml")
        entry.size = len(text)
        archive.addfile(entry, io.BytesIO(text))
    parts = {CHART: b"{}", "application/vnd.cncf.helm.chart.content.v1.tar+gzip": packed.getvalue()}
    config, layer = ({"mediaType": kind, "size": len(data),
                      "digest": image.cluster.push_blob(1, image.repository, data)} for kind, data in parts.items())
    manifest = {"schemaVersion": 2, "mediaType": caisson.MANIFEST, "config": config, "layers": [layer]}
    caisson.expect(image.cluster.put_manifest(1, image.repository, "1", json.dumps(manifest).encode()), 201)
    return image.promote


def settings(image, document, status):
    body = json.dumps(document, separators=(",", ":")).encode()
    return lambda _=None: caisson.expect(image.cluster.call(
        1, "/api/v1/config", "POST", body, {"Content-Type": "application/json"}, timeout=600), status)


# By name: the limit for the growth of the node in MiB, and the case.
CASES = {
    "view of an SBOM": (80, lambda image: image.view(SPDX, spdx(280_000), 100_000)),
    "view of an SBOM with tiny values": (
        80, lambda image: image.view(SPDX, {**PACKAGE, "x": costly(3_900_000), "y": escaped(45 * MIB)}, 1)),
    "view of an SBOM in a string in an envelope": (
        130, lambda image: image.view(DSSE, image.signed(SBOM, json.dumps(worst_sbom(39 * MIB))), 1)),
    "view of provenance": (130, lambda image: image.view(DSSE, image.signed("https://slsa.dev/provenance/v1", {
        "buildDefinition": {"externalParameters": costly(99_000), "resolvedDependencies": costly(99_000),
                            "x": costly(3_500_000), "y": escaped(25 * MIB)}}), 0)),
    "view of a scan result": (130, scan_view),
    "signed SBOM": (190, lambda image: image.verification(
        DSSE, image.signed(SBOM, {**json.loads(spdx(55_000)), "files": [{"fileName": "f" * 90}] * 270_000}))),
    "signed report, at its worst": (350, lambda image: image.verification(DSSE, image.signed(REPORT, {
        "scanner": {"uri": "pkg:github/aquasecurity/trivy", "result": {"SchemaVersion": 2, "Results": []}},
        "metadata": {"scanFinishedOn": "2026-01-02T03:04:05Z"}, **worst_sbom(40 * MIB)}, x=costly(990_000)))),
    "signed report of the largest size": (350, lambda image: image.verification(DSSE, image.signed(REPORT, {
        "scanner": {"result": {"SchemaVersion": 2, "Results": []}}, "x": "x" * 79 * MIB, "y": costly(300_000)}))),
    "unsigned SBOM, at its worst": (350, lambda image: image.verification(SPDX, worst_sbom(60 * MIB))),
    "SBOM in a string, at its worst": (350, lambda image: image.verification(IN_TOTO, {
        **image.statement(SBOM, json.dumps(worst_sbom(55 * MIB))), "x": costly(990_000)})),
    "scan result": (210, lambda image: image.scan(many_findings())),
    "scan result, at its worst": (250, lambda image: image.scan([], x=costly(990_000), y=escaped(8 * MIB))),
    "chart, at its worst": (260, chart),
    "settings, at their worst": (350, lambda image: settings(image, {"settings": costly(1_990_000)}, 400)),
}


def patiently(send, login):
    """A full pool of bodies or responses asks the client to come back."""
    def is_done():
        try:
            send(login)
        except AssertionError as error:
            if "429" not in str(error)[:40]:
                raise
            return False
        except ConnectionError:  # The refusal came before the whole body was sent.
            return False
        return True
    caisson.wait_until(is_done, 600, "room for the request")


def growth_mib(cluster, work):
    """The peak during the work, above the memory before it."""
    pathlib.Path(f"/proc/{cluster.pid(1)}/clear_refs").write_text("5")  # The peak begins anew.
    before = caisson.peak_memory(cluster.pid(1))
    work()
    return (caisson.peak_memory(cluster.pid(1)) - before) / MIB


def test_a_view_needs_no_more_memory_than_the_text_of_the_sbom(fresh_cluster, tmp_path):
    cluster = fresh_cluster(nodes=1)
    send = Image(cluster, Signer(tmp_path)).outside_pipelines().view(SPDX, {**PACKAGE, "x": costly(900_000)}, 1)
    assert growth_mib(cluster, send) < 40  # As a tree, these 3 MiB would take 130.


@pytest.mark.long
@pytest.mark.parametrize("name", CASES)
def test_the_peak_of_one_document(fresh_cluster, tmp_path, name):
    cluster = fresh_cluster(nodes=1)
    most, prepare = CASES[name]
    image = Image(cluster, Signer(tmp_path))
    peak = growth_mib(cluster, prepare(image.outside_pipelines() if name.startswith("view") else image))
    print(f"{name}: {peak:.0f} MiB")
    assert peak < most


@pytest.mark.long
def test_all_documents_at_once_fit_in_512_mib(fresh_cluster, tmp_path):
    cluster, signer = fresh_cluster(nodes=1, before=SMALL_MACHINE), Signer(tmp_path)
    senders = [prepare(Image(cluster, signer)) for _, prepare in CASES.values()]
    readers = [new_user(cluster, f"reader-{i}", ["pull"], "**") for i in range(3)]
    with concurrent.futures.ThreadPoolExecutor(len(readers) * len(senders)) as pool:
        for sent in [pool.submit(patiently, send, reader) for send in senders for reader in readers]:
            sent.result()
    peak = caisson.peak_memory(cluster.pid(1)) / MIB
    print(f"all at once: {peak:.0f} MiB")
    assert peak < 512


def test_bodies_that_wait_are_counted_with_their_trees(fresh_cluster):
    """Each has 150 KB of text and 8 MB as a tree, and waits for a read that has no quorum."""
    cluster = fresh_cluster(before=SMALL_MACHINE)
    leader = cluster.leader()
    body = json.dumps({"x": [{}] * 40_000}).encode()
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Client(cluster, leader)) for _ in range(20)]
        for node in {1, 2, 3} - {leader}:
            cluster.pause(node)
            stack.callback(cluster.resume, node)
        for i, client in enumerate(clients):
            client.head("PUT", f"/api/v1/dry-run/users/u{i}", Content_Length=len(body))
            client.send(body)
        caisson.wait_until(lambda: in_line(cluster, "bodies", leader) >= 15, 10, "the others wait for memory")
