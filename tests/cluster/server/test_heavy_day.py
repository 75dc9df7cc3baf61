"""200 jobs on one account go through the limits on concurrent work of docs/reference/limits.md, all at one node of a
cluster with default settings. No job repeats a request, and none may be refused."""
import base64
import collections
import concurrent.futures
import contextlib
import json
import random
import resource
import socket
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pytest

import caisson
import ldap_logins
import slapd
from accounts import grant, new_user
from artifacts import layer_that_a_node_lacks, push_artifact
from caches import Mood, Remote, Upstream
from caisson import expect
from connections import Client
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages
from scan_worker import Finding, ScanWorker
from signer import SPDX, Attacher, spdx

pytestmark = pytest.mark.long
JOBS, MIB = 200, 1 << 20
MACHINE = ("prlimit", f"--rss={1024 * MIB}")  # Linux does not enforce it, but a node sizes its buffers by it.
NETWORKS = "remote_networks: [127.0.0.1]\n" + ldap_logins.EXTRA  # Only so that it may reach the stand-ins.
CI = ("ci-jobs", "a long password of ci-jobs")
type Login = tuple[str, str] | None


@pytest.fixture(scope="module")
def company(binary: Any) -> Iterator[caisson.Cluster]:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 8192)), hard))
    cluster = caisson.Cluster(extra=NETWORKS, before=MACHINE)
    assert new_user(cluster, CI[0], ["pull", "push", "promote"], "**") == CI
    grant(cluster, "anonymous", "grant", ["pull"], "public/**")
    yield cluster
    cluster.close()


def all_succeed(job: Callable[[int], caisson.Answer], each: int = 1) -> None:
    """Runs job(0), job(1) and so on, `each` times for each of the jobs, all at the same moment."""
    start = threading.Barrier(JOBS * each)

    def run(i: int) -> str:
        start.wait(60)
        try:
            answer = job(i)
        except (OSError, AssertionError) as error:
            return repr(error)[:120]
        return "" if answer.status in (200, 201, 202, 206) else f"{answer.status} {answer.body[:400]!r}"
    with concurrent.futures.ThreadPoolExecutor(JOBS * each) as pool:
        failures = collections.Counter(filter(None, pool.map(run, range(JOBS * each))))
    assert not failures, f"{failures.total()} of {JOBS * each} failed: {failures.most_common(3)}"


def connect(cluster: caisson.Cluster, login: Login, node: int = 1) -> Client:
    client = Client(cluster, node, receive_buffer=65536)
    client.login = base64.b64encode(":".join(login or ()).encode()).decode()
    return client


def send_slowly(cluster: caisson.Cluster, login: Login, path: str, body: bytes, media_type: str) -> caisson.Answer:
    """Over a real link, the bodies of all jobs are on their way together."""
    with connect(cluster, login) as client:
        client.head("PUT", path, Content_Type=media_type, Content_Length=len(body))
        client.send(body[:-1])
        caisson.let_pass(0.5)
        client.send(body[-1:])
        return client.answer()


def read_slowly(cluster: caisson.Cluster, path: str, node: int = 1, **headers: str) -> caisson.Answer:
    with connect(cluster, CI, node) as client:
        client.head("GET", path, **headers)
        client.sock.recv(1, socket.MSG_PEEK)
        caisson.let_pass(0.3)
        answer = client.answer("GET")
    return caisson.Answer(answer.status, answer.headers, answer.body[:200])


def burst(cluster: caisson.Cluster, login: Login, path: str, each: int) -> None:
    """The node finds all requests at once, as it does if they take longer than those of a test."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(connect(cluster, login)) for _ in range(JOBS * each)]
        cluster.pause(1)
        for client in clients:
            client.head("GET", path, login is not None)
        cluster.resume(1)
        all_succeed(lambda i: clients[i].answer("GET"), each)


def padded(cluster: caisson.Cluster, repository: str, size: int) -> bytes:
    cluster.push_image(1, repository, "small", repository)
    return json.dumps({**json.loads(cluster.image(repository)[2]), "annotations": {"x": "x" * size}}).encode()


def test_logins(company: caisson.Cluster) -> None:
    burst(company, new_user(company, "newcomer", ["pull"], "**"), "/token", 6)


def test_logins_at_a_directory(company: caisson.Cluster) -> None:
    with slapd.Slapd() as server:
        ldap_logins.put_directory(company, "corp", server)
        ldap_logins.map_group(company, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull"], "dev/**")
        burst(company, ldap_logins.ALICE, "/token", 6)
        expect(company.call(1, "/api/v1/groups/developers", "DELETE"), 204)
        expect(company.call(1, "/api/v1/directories/corp", "DELETE"), 204)


def test_six_layers_at_a_time(company: caisson.Cluster) -> None:
    def layer(i: int) -> bytes:
        return random.Random(i).randbytes(70_000)

    def push(i: int) -> caisson.Answer:
        location = company.call(1, "/v2/layers/blobs/uploads/", "POST", b"", auth=CI).headers["Location"]
        return send_slowly(company, CI, f"{location}?digest={caisson.digest_of(layer(i))}", layer(i), "a/b")
    all_succeed(push, 6)
    all_succeed(lambda i: read_slowly(company, f"/v2/layers/blobs/{caisson.digest_of(layer(i))}"), 6)


def test_large_manifests_are_pushed(company: caisson.Cluster) -> None:
    manifest = padded(company, "pushed", MIB // 2)
    all_succeed(lambda i: send_slowly(company, CI, f"/v2/pushed/manifests/t{i}", manifest, caisson.MANIFEST))


def test_large_manifests_are_pulled_and_count_once(company: caisson.Cluster) -> None:
    expect(company.put_manifest(1, "pulled", "large", padded(company, "pulled", 4_000_000)), 201)
    all_succeed(lambda _: read_slowly(company, "/v2/pulled/manifests/large"))

    def pulls() -> int:
        company.call(1, "/api/v1/statistics")  # It makes the node report.
        listed = company.call(1, "/api/v1/repositories").json()["repositories"]
        return sum(one["pulls"] or 0 for one in listed if one["name"] == "pulled")
    caisson.wait_until(lambda: pulls() >= JOBS, 60, "the report")
    assert pulls() == JOBS


@pytest.mark.parametrize("size", (MIB, 9 * MIB))
def test_a_rollout_of_ranges_at_a_node_without_a_copy(company: caisson.Cluster, size: int) -> None:
    digest, _, node = layer_that_a_node_lacks(company, random.Random(size).randbytes(size))
    part = size // 3
    all_succeed(lambda i: read_slowly(company, f"/v2/rush/app/blobs/{digest}", node,
                                      Range=f"bytes={i % 3 * part}-{i % 3 * part + part - 1}"), 3)


def test_a_rollout_of_ranges_while_a_holder_hangs(company: caisson.Cluster) -> None:
    digest, holders, node = layer_that_a_node_lacks(company, random.Random(0).randbytes(2 * MIB))
    for holder in holders():
        company.pause(holder)
        try:
            all_succeed(lambda _: read_slowly(company, f"/v2/rush/app/blobs/{digest}", node, Range="bytes=1-1000"))
        finally:
            company.resume(holder)
        company.wait_ready()


@pytest.mark.parametrize("login", (CI, None), ids=("account", "visitors"))
def test_long_reads(company: caisson.Cluster, login: Login) -> None:
    digest = push_artifact(company, "public/app", b"long reads", tag="1")["digest"]
    sbom = spdx(300)
    Attacher(company).attach(1, "public/app", digest, SPDX, sbom)
    burst(company, login, "/api/v1/repositories", 3)
    burst(company, login, f"/api/v1/repositories/public/app/images/{digest}/attachments/{caisson.digest_of(sbom)}", 3)
    burst(company, login, "/v2/public/app/tags/list", 3)


def test_scan_results(company: caisson.Cluster) -> None:
    digest = company.push_image(1, "scanned", "1", "scanned")
    with ScanWorker(company, "scanned") as worker:
        statement = worker.statement(digest, [Finding(f"CVE-2026-{i}") for i in range(100)], x="x" * 300_000)
        path, envelope = f"/api/v1/scans/{digest}/{worker.name}", json.dumps(worker.key.envelope(statement)).encode()
        all_succeed(lambda _: send_slowly(company, worker.auth, path, envelope, "application/json"))
        burst(company, CI, "/api/v1/findings?cve=CVE-2026-1", 3)


def test_promotions_and_their_long_polls(company: caisson.Cluster) -> None:
    gate = {"id": "tests", "type": "status", "contexts": [{"name": "e2e", "reporters": ["admin"]}]}
    name = put_pipeline(company, two_stages(new_name(), [gate]))
    digests = [""] * JOBS

    def request(i: int, wait: int) -> caisson.Answer:
        body = {"pipeline": name, "to": "test", "wait": wait, "items": [{"repo": f"dev/{name}/s{i}", "tag": "1"}]}
        return company.call(1, PROMOTIONS, "POST", body, {"Idempotency-Key": f"{name}-{i}"}, CI)

    def build(i: int) -> caisson.Answer:
        digests[i] = company.push_image(1, f"dev/{name}/s{i}", "1", f"{name}{i}", CI)
        return request(i, 0)

    def wait_or_report(i: int) -> caisson.Answer:
        if i >= JOBS:
            caisson.let_pass(1)
            report = {"digest": digests[i - JOBS], "context": "e2e", "state": "success"}
            return company.call(1, "/api/v1/statuses", "POST", report)
        answer = request(i, 50)
        assert answer.json().get("state") == "committed", answer
        return answer
    all_succeed(build)
    all_succeed(wait_or_report, 2)


def test_event_streams(company: caisson.Cluster) -> None:
    with contextlib.ExitStack() as stack:
        for _ in range(JOBS):
            client = stack.enter_context(connect(company, CI))
            client.head("GET", "/api/v1/event-log?watch=1")
            assert client.interim().startswith(b"HTTP/1.1 200")


def test_different_images_of_a_remote(company: caisson.Cluster) -> None:
    layers = [f"layer {i}".encode() * 40_000 for i in range(JOBS)]
    with Upstream() as hub:
        for i, layer in enumerate(layers):
            hub.push(f"library/s{i}", "1", [layer])
        hub.mood = Mood(delay={"manifest": 0.1, "head": 0.1, "blob": 0.5})
        remote = Remote(company, hub)
        all_succeed(lambda i: remote.get("manifests/1", repository=f"library/s{i}", auth=CI))
        all_succeed(lambda i: remote.get(f"blobs/{caisson.digest_of(layers[i])}", repository=f"library/s{i}", auth=CI))
