"""The queue of scans: jobs through any node, `caisson scan list` and `scan run`, metrics and doctor."""
import concurrent.futures
import datetime
import http.client
import json
import subprocess
import urllib.parse
import uuid
from base64 import b64encode

import pytest

import caisson
from api import put_json
from command import environment, run
from pipelines import ask, new_approver
from scan_worker import ScanWorker

API = "/api/v1"


def new_worker(cluster):
    """A scanner of its own repositories, whose worker asks a follower."""
    caisson.wait_until(lambda: cluster.status()["level"] >= 7, 60, "the cluster knows all commands")
    name = "q" + uuid.uuid4().hex[:8]
    return ScanWorker(cluster, f"*/{name}/*", name=name, node=cluster.leader() % 3 + 1)


@pytest.fixture(name="worker")
def _worker(cluster):
    with new_worker(cluster) as worker:
        yield worker


def push(worker, tag, repository="web"):
    return worker.cluster.push_image(1, f"dev/{worker.name}/{repository}", tag, worker.name + tag)


def listed(worker, kind, auth=True):
    answer = worker.cluster.call(worker.node, f"{API}/scans", auth=auth)
    caisson.expect(answer, 200)
    return [row for row in answer.json()[kind] if row.get("scanner", row.get("name")) == worker.name]


def wait_listed(worker, name):
    caisson.wait_until(lambda: name in [one["name"] for one in listed(worker, "workers")], 60, "the worker asks")


def test_a_promotion_goes_first_and_the_list_shows_what_each_may_see(fresh_cluster):
    # Among the many images of the shared cluster, workers get jobs before the leader has found all.
    cluster = fresh_cluster()
    worker = new_worker(cluster)
    name = worker.name
    caisson.expect(put_json(cluster, 1, f"{API}/pipelines/{name}", {
        "keys": {"registry": {"scanner": name}}, "stages": [
            {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "dev",
             "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}]}]}), 200)
    secret, asked, promoted = push(worker, "1", "secret"), push(worker, "2"), push(worker, "3")
    assert secret in run(cluster, "scan", "run", f"dev/{name}/secret:1", "--dry-run")  # It keeps its place below.
    assert "has no worker" in run(cluster, "scan", "run", f"dev/{name}/web:2", "--wait", "0", code=3)
    promotion = ask(cluster, 1, name, "dev", "prod", "3", wait=0).json()["id"]
    order = [(promoted, "promotion", 1), (asked, "request", 2), (secret, "new", 3)]
    caisson.wait_until(lambda: [(one["digest"], one["reason"], one["position"])
                                for one in listed(worker, "waiting")] == order, 60, "all wait in their order")
    assert f"SCANNER_ABSENT: no worker of {name}" in run(cluster, "scan", "list")
    job = worker.job_for(promoted)
    assert [one["state"] for one in listed(worker, "workers")] == ["scanning"]

    reader = new_approver(cluster, "reader" + name, f"dev/{name}/web")
    assert [(one["digest"], one["state"]) for one in listed(worker, "waiting", reader)] == [
        (promoted, "running"), (asked, "waiting")]
    assert listed(worker, "workers", reader) == []
    for path, body in (("request", {"repository": f"dev/{name}/secret", "digest": secret}), ("next", {"worker": "x"})):
        assert cluster.call(worker.node, f"{API}/scans/{path}", "POST", body, auth=reader).status == 403

    worker.do(job)
    assert cluster.call(1, f"{API}/promotions/{promotion}?wait=50").json()["state"] == "committed"
    assert [one["digest"] for one in worker.work()] == [asked, secret]
    worker.new_database()
    again = worker.work()
    assert {one["read"] for one in again} == {"packages"} and len(again) == 3
    assert again[0]["repository"] == f"prod/{name}/web"


def test_a_waiting_worker_gets_the_next_push_and_one_that_has_gone_gets_nothing(cluster, worker):
    dead = http.client.HTTPConnection(urllib.parse.urlsplit(cluster.url(worker.node)).netloc)
    dead.request("POST", f"{API}/scans/next", json.dumps({
        "worker": "dead", "tool_version": "1", "database_time": worker.database_time.isoformat(), "wait": 60}),
        {"Authorization": "Basic " + b64encode(":".join(worker.auth).encode()).decode()})
    wait_listed(worker, "dead")
    dead.sock.shutdown(1)  # As when it is killed, but the answer can be read.
    assert dead.getresponse().status in (502, 503)
    dead.close()

    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(worker.next, worker="alive", wait=50)
        wait_listed(worker, "alive")
        assert worker.ask("dead", leaving=True).status == 204
        digest = push(worker, "1")
        assert [job["digest"] for job in waiting.result()] == [digest]
    assert worker.next(worker="second") == []
    assert worker.ask("alive", leaving=True).status == 204
    assert [job["digest"] for job in worker.next(worker="second")] == [digest]
    assert [one["name"] for one in listed(worker, "workers")] == ["second"]


def test_failures_and_databases_reach_the_list_the_doctor_and_the_metrics(cluster, worker):
    def doctor():
        done = subprocess.run([caisson.BINARY, "doctor", "-o", "json"], env=environment(cluster),
                              capture_output=True, text=True, timeout=120, check=False)
        return next(one for one in json.loads(done.stdout)["findings"]
                    if one["about"] == "scanner" and worker.name in one["what"])

    digest = push(worker, "1")
    assert worker.next(database_time=None, database_error="no such tag \x1b[2J" + "é" * 400) == []
    assert "no such tag ?[2J" in run(cluster, "scan", "list")
    assert (doctor()["level"], "no such tag" in doctor()["what"]) == ("bad", True)
    assert worker.next(database_time="2999-01-01T00:00:00Z") == []
    assert "future" in listed(worker, "workers")[0]["database_error"]
    for wrong in ({"worker": ""}, {"worker": "a\nb"}, {"wait": 61}, {"database_time": "soon"}, {"tool_version": 1}):
        answer = worker.ask(**wrong)
        assert answer.status == 400 and next(iter(wrong)) in answer.error()[1], answer

    worker.database_time -= datetime.timedelta(days=4)
    for _ in range(3):
        caisson.expect(worker.fail(worker.job_for(digest)["digest"], "it hangs"), 200)
    assert worker.next() == []
    shown = run(cluster, "scan", "list")
    assert "it hangs" in shown and "(too old)" in shown and "4d" in doctor()["what"]
    metrics = cluster.call(cluster.leader(), "/metrics").body.decode()
    for metric, value in (("failed_images", 1), ("waiting_images", 0), ("workers", 1), ("database_age_seconds", 34)):
        assert f'caisson_scan_{metric}{{scanner="{worker.name}"}} {value}' in metrics

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run, cluster, "scan", "run", f"dev/{worker.name}/web:1", code=1)
        for _ in range(3):
            worker.fail(worker.job_for(digest)["digest"], "it floods")
        assert "it floods" in running.result()
    worker.update(repositories=["nothing/**"])
    caisson.wait_until(lambda: not listed(worker, "failures"), 60, "the failure is no longer the scanner's")


@pytest.mark.slow
def test_a_request_outlasts_its_leader(fresh_cluster):
    cluster = fresh_cluster()
    worker = new_worker(cluster)
    digest = push(worker, "1")
    assert "no scanner covers" in run(cluster, "scan", "run", "else/web@" + cluster.push_image(1, "else/web", "1", 1),
                                      code=1)
    worker.work(wait=30)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run, cluster, "scan", "run", f"dev/{worker.name}/web:1", node=worker.node)
        worker.job_for(digest)
        cluster.kill(cluster.leader())
        caisson.wait_until(lambda: cluster.call(worker.node, f"{API}/scans").status == 200, 60, "a new leader")
        worker.do(worker.job_for(digest))
        assert "was scanned" in running.result()
