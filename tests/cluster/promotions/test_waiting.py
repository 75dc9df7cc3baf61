"""Requests that wait for a promotion share its evaluations, and only a change that matters wakes them."""
import concurrent.futures
import contextlib
import json
import re
import select
import socket
import time

import pytest

import caisson
import command
from connections import Client
from pipelines import PROMOTIONS, ask, new_name, put_pipeline, two_stages

WAITERS = 40
INDEX = "application/vnd.oci.image.index.v1+json"
CHECK = {"id": "tests", "type": "status", "contexts": [{"name": "e2e", "reporters": ["admin"]}]}


@pytest.fixture(name="node", scope="module")
def _node(binary):
    with contextlib.closing(caisson.Cluster(nodes=1, extra="workers: 1\nlog_level: debug\n")) as cluster:
        yield cluster


class Waited:
    """An open promotion, and clients that wait for it."""

    def __init__(self, node, gate):
        self.node, self.name, self.clients = node, put_pipeline(node, two_stages(new_name(), [gate])), []
        self.digest = node.push_image(1, f"dev/{self.name}/web", "1.0", self.name)
        answer = ask(node, 1, self.name, "dev", "test", "1.0", wait=0)
        caisson.expect(answer, 202)
        self.id = answer.json()["id"]

    def wait(self, count):
        for _ in range(count):
            self.clients.append(Client(self.node, 1))
            self.clients[-1].head("GET", f"{PROMOTIONS}/{self.id}?wait=60")
        self.node.call(1, f"{PROMOTIONS}/{self.id}")  # Its turn comes after theirs.

    def evaluations(self):
        return self.node.log(1).count(f"promotion {self.id}: evaluated for requests")

    def states(self):
        return {client.answer("GET").json()["state"] for client in self.clients}

    def close(self):
        for client in self.clients:
            client.sock.close()


def test_waiters_sleep_through_other_pushes_and_share_the_evaluation_after_a_change(node):
    with contextlib.closing(Waited(node, CHECK)) as waited:
        node.push_image(1, "other/app", "first", "first")
        waited.wait(WAITERS)
        caisson.let_pass(0.3)  # Changes from before their sleep may wake them once.
        before = waited.evaluations()
        assert before > 0
        for i in range(10):
            node.push_image(1, "other/app", str(i), f"other {i}")
            caisson.let_pass(0.05)
        assert waited.evaluations() == before

        report = {"digest": waited.digest, "context": "e2e", "state": "success"}
        caisson.expect(node.call(1, "/api/v1/statuses", "POST", report), 201)
        assert waited.states() == {"committed"}
        assert waited.evaluations() - before < WAITERS / 2


def test_a_request_that_waits_commits_when_the_time_of_its_gate_has_come(node):
    name = put_pipeline(node, two_stages(new_name(), [{"id": "soak", "type": "soak", "min": "1s"}]))
    node.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(node, 1, name, "dev", "test", "1.0", wait=8).json()["state"] == "committed"


def test_a_wait_with_a_marker_ends_when_a_gate_changes(node):
    with contextlib.closing(Waited(node, CHECK)) as waited, Client(node, 1) as client:
        path = f"{PROMOTIONS}/{waited.id}"
        marker = node.call(1, path).json()["marker"]
        client.head("GET", f"{path}?wait=60&marker={marker}")
        assert not select.select([client.sock], [], [], 0.3)[0]
        report = {"digest": waited.digest, "context": "e2e", "state": "failure"}
        caisson.expect(node.call(1, "/api/v1/statuses", "POST", report), 201)
        began, blocked = time.monotonic(), client.answer("GET").json()
        assert blocked["state"] == "blocked" and blocked["marker"] != marker
        # A change between two requests is not missed.
        assert node.call(1, f"{path}?wait=60&marker={marker}").json()["marker"] == blocked["marker"]
        caisson.expect_within(began, 10)


@pytest.mark.slow
def test_a_job_that_waits_does_not_poll(node):
    def requests():
        return sum(map(float, re.findall(r"^caisson_http_requests_total\S* (\S+)$",
                                         node.call(1, "/metrics").body.decode(), re.M)))
    name = put_pipeline(node, two_stages(new_name(), [CHECK]))
    digest = node.push_image(1, f"dev/{name}/web", "1.0", name)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        job = pool.submit(command.run, node, "promote", f"dev/{name}/web:1.0", "--wait", node=1)
        caisson.wait_until(lambda: node.call(1, f"{PROMOTIONS}?pipeline={name}").json()["promotions"], 20, "a request")
        before = requests()
        caisson.let_pass(4)
        assert requests() - before <= 3
        report = {"digest": digest, "context": "e2e", "state": "success"}
        caisson.expect(node.call(1, "/api/v1/statuses", "POST", report), 201)
        job.result(10)


def test_a_waiter_that_hangs_up_waits_no_longer(node):
    with contextlib.closing(Waited(node, CHECK)) as waited:
        waited.wait(2)
        for client in waited.clients:
            client.sock.shutdown(socket.SHUT_WR)
            client.sock.settimeout(20)
        assert waited.states() == {"evaluating"}


def test_a_node_that_stops_answers_its_waiters(fresh_cluster):
    node = fresh_cluster(nodes=1)
    with contextlib.closing(Waited(node, CHECK)) as waited:
        waited.wait(2)
        node.script("stop", "1")
        assert waited.states() == {"evaluating"}


@pytest.mark.parametrize("n_platforms, committer", [(900, "admin"), (1000, "caisson")])
def test_only_the_leader_commits_a_large_promotion(node, n_platforms, committer):
    name = put_pipeline(node, two_stages(new_name()))
    repository = f"dev/{name}/web"
    image = {"mediaType": caisson.MANIFEST, "digest": node.push_image(1, repository, "part", name),
             "size": len(node.image(name)[2])}
    index = {"schemaVersion": 2, "mediaType": INDEX, "manifests": [
        image | {"platform": {"os": "linux", "architecture": f"a{i}"}} for i in range(n_platforms)]}
    caisson.expect(node.call(1, f"/v2/{repository}/manifests/1.0", "PUT", json.dumps(index).encode(),
                             {"Content-Type": INDEX}), 201)
    promotion = ask(node, 1, name, "dev", "test", "1.0", wait=0).json()
    assert promotion["state"] == "committed"
    records = node.call(1, f"/api/v1/audit/entries?pipeline={name}&kind=promotion.committed").json()["entries"]
    assert [record["actor"] for record in records] == [committer]


def test_a_promotion_that_is_too_large_is_refused_before_the_log(node):
    name = put_pipeline(node, two_stages(new_name()))
    repository, manifest = f"dev/{name}/web", json.loads(node.image(name)[2])
    node.push_image(1, repository, "small", name)
    large = json.dumps(manifest | {"layers": manifest["layers"] * 900}).encode()
    for i in range(120):
        caisson.expect(node.put_manifest(1, repository, f"large{i}", large + b" " * i), 201)

    def request(tags, key):
        body = {"pipeline": name, "to": "test", "items": [{"repo": repository, "tag": tag} for tag in tags]}
        return node.call(1, PROMOTIONS, "POST", body, {"Idempotency-Key": key})

    def log_index():
        return re.search(r"^caisson_raft_applied_index (\d+)", node.call(1, "/metrics").body.decode(), re.M)[1]

    def is_refused_without_an_entry():
        before, answer = log_index(), request(all_large, "new")
        assert answer.status == 413 and "split the promotion" in answer.error()[1], answer
        return log_index() == before  # The node's own jobs write now and then.

    all_large = [f"large{i}" for i in range(120)]
    caisson.wait_until(is_refused_without_an_entry, 10, "the refusal needs no entry of the log")
    caisson.expect(request(["small"], "used"), 200)
    assert "Idempotency-Key was used" in request(all_large, "used").error()[1]
