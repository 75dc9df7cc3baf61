"""The question `stages` of scripts/bench: the difference between two large stages, the list of critical images, and the
report of many promotions."""
import base64
import concurrent.futures
import contextlib
import json
import pathlib
import random
import re
import statistics
import subprocess
import time

import caisson
import command
import report
from accounts import new_user
from pipelines import PROMOTIONS, put_pipeline
from scan_worker import Finding, ScanWorker
from scans import longest_wait

SERVICES, RELEASES, IMAGES_AT_ONCE = 500, 10_000, 200
SEVERITIES = {"critical": 3, "high": 22, "medium": 65, "low": 110}  # Findings of each image.
FOUND, PACKAGES, REPLACED = sum(SEVERITIES.values()), 60, 15
OLD, NEW = "1.0.0", "1.1.0"
ACCEPTED = [f"CVE-2026-{900 + i}" for i in range(SEVERITIES["critical"])]
STAGE = "/api/v1/environments/prod"


def findings(service, version):
    """Every image has its own result. The new version replaces the first findings, which include the critical ones."""
    chance, found = random.Random(service), []
    severities = [name for name, n in SEVERITIES.items() for _ in range(n)]
    for i, (number, severity) in enumerate(zip(chance.sample(range(10_000, 60_000), FOUND), severities)):
        name, package = f"CVE-{2018 + number % 8}-{number}", chance.randrange(PACKAGES)
        if version == NEW and i < REPLACED:
            name = ACCEPTED[i] if severity == "critical" else f"CVE-2026-{number}"
        found.append(Finding(name, severity, f"libpackage{package}", f"2.{package}-9+deb12u4",
                             f"2.{package}-9+deb12u7" if number % 2 else None))
    return found


def in_parallel(work, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(work, items))


class Shop:
    """A pipeline whose services all have the old version in prod, and the new one in test."""

    def __init__(self, cluster, services, releases):
        self.services, self.releases = services, releases
        self.cluster, self.worker = cluster, ScanWorker(cluster)
        self.approver = new_user(cluster, "ann", ["pull", "approve"], "**")
        self.set_gates()
        in_parallel(lambda service: self.build(service, OLD), range(self.services))
        for start in range(0, self.services, IMAGES_AT_ONCE):
            items = [{"repo": f"test/s{i}", "tag": OLD}
                     for i in range(self.services)[start:start + IMAGES_AT_ONCE]]
            assert self.promote(items, wait=60)["state"] == "committed"
        in_parallel(lambda service: self.build(service, NEW), range(self.services))
        self.set_gates(
            {"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}, "ignore": [
                {"cve": one, "reason": "not reachable", "until": "2100-01-01T00:00:00Z"} for one in ACCEPTED]},
            {"id": "tests", "type": "status", "contexts": [{"name": "e2e", "reporter": "ann"}]},
            {"id": "people", "type": "approvals", "rules": [{"min": 1}]})

    def post(self, path, body, auth=True):
        answer = self.cluster.call(1, path, "POST", body, auth=auth)
        assert answer.status < 300, answer
        return answer.json()

    def set_gates(self, *gates):
        put_pipeline(self.cluster, {"pipeline": "shop", "keys": {"registry": {"scanner": self.worker.name}}, "stages": [
            {"name": "test", "repos": "test/*", "write": "open"},
            {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "test", "gates": list(gates)}]})

    def build(self, service, version):
        digest = self.cluster.push_image(1, f"test/s{service}", version, f"{service} {version}")
        self.worker.scan(digest, findings(service, version))
        self.post("/api/v1/statuses", {"digest": digest, "context": "e2e", "state": "success"}, self.approver)

    def promote(self, items, wait=0):
        return self.post(PROMOTIONS, {"pipeline": "shop", "to": "prod", "items": items, "wait": wait})

    def release(self, number):
        asked = self.promote([{"repo": f"test/s{number % self.services}", "tag": NEW,
                               "tags": [f"release-{number}"]}])
        self.post(f"{PROMOTIONS}/{asked['id']}/approvals", {"decision": "approve", "plan_hash": asked["plan_hash"]},
                  self.approver)

    def release_all(self):
        wanted = self.revision() + self.releases
        in_parallel(self.release, range(self.releases))
        caisson.wait_until(lambda: self.revision() == wanted, 60, "all promotions")

    def revision(self):
        return self.cluster.call(1, f"{STAGE}?pipeline=shop").json()["revision"]

    def restart(self):
        self.cluster.restart(1)
        self.cluster.wait_ready()
        caisson.expect(self.cluster.call(1, "/v2/"), 200)  # The first request with a password hashes it.

    def timed(self, query, key):
        """(Milliseconds, rows) of all pages."""
        seconds, last, rows = 0, "", []
        while last is not None:
            start = time.monotonic()
            answer = self.cluster.call(1, f"{STAGE}/{query}&pipeline=shop&n=1000&last={last}")
            seconds += time.monotonic() - start
            caisson.expect(answer, 200)
            last, rows = answer.json()["last"], rows + answer.json()[key]
        return seconds * 1e3, rows

    def diff_ms(self):
        ms, rows = self.timed("changes?from=test", "services")
        assert [[row["vulnerabilities"][key]["total"] for key in ("added", "fixed")]
                for row in rows] == [[REPLACED, REPLACED]] * self.services, rows[:1]
        return ms

    def critical_ms(self):
        ms, rows = self.timed("images?severity=critical", "images")
        assert [(len(row["findings"]), row["verdict"], row["unknown"])
                for row in rows] == [(SEVERITIES["critical"], "fail", None)] * self.services, rows[:1]
        return ms


def add_row(answer, work, values, unit, most=None):
    answer.alone(work, report.figure(values, unit),
                 report.verdict(f"under {most} {unit}", statistics.median(values) < most) if most else "")


def rows_of_lists(options, answer, shop):
    waits = []
    for name, measure in (("comparing two stages", shop.diff_ms),
                          ("listing the images with critical findings", shop.critical_ms)):
        first, later = [], []
        for _ in range(options.turns):
            shop.restart()
            first.append(measure())
            later += [measure() for _ in range(3)]
        shop.restart()
        waits.append(longest_wait(shop.cluster, measure))
        add_row(answer, f"{name}, first request", first, "ms", 300)
        add_row(answer, f"{name}, later requests", later, "ms", 300)
    add_row(answer, "the slowest other request during a first request", [max(waits)], "ms")


def resident_mib(pid):
    """(Anonymous, all) resident memory."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return [int(re.search(rf"{key}:\s*(\d+)", status)[1]) / 1024 for key in ("RssAnon", "VmRSS")]


def export(shop, path):
    """(Seconds, peak MiB of the command, growth of the node's anonymous and of its resident MiB)."""
    shop.restart()
    node, peak = shop.cluster.pid(1), 0
    samples, start = [resident_mib(node)], time.monotonic()
    with subprocess.Popen([caisson.BINARY, "stage", "report", "prod", "--pipeline", "shop", "--since", "1d", "--file",
                           path, "--html", path.with_suffix(".html")], env=command.environment(shop.cluster, node=1),
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        while process.poll() is None:
            peak = max(peak, caisson.peak_memory(process.pid))
            samples.append(resident_mib(node))
            time.sleep(0.01)
        seconds, said = time.monotonic() - start, process.stdout.read()
    assert process.returncode == 0 and f"complete, {shop.revision()} releases" in said, said
    return seconds, peak / 2**20, *(max(column) - column[0] for column in zip(*samples))


def rows_of_report(options, answer, shop):
    path = shop.cluster.dir / "report.json"
    seconds, peak, anonymous, resident = zip(*(export(shop, path) for _ in range(min(options.turns, 3))))
    page = json.loads(path.read_text())[-1]
    last = json.loads(base64.b64decode(page["payload"]))["predicate"]["releases"][-1]
    assert last["approvals"] and last["checks"] and last["scans"][0]["exceptions"], last
    add_row(answer, f"the report, {path.stat().st_size / 1e6:.0f} MB of JSON and its HTML", seconds, "s", 10)
    add_row(answer, "peak memory of the command", peak, "MiB", 64)
    add_row(answer, "growth of the node's anonymous memory", anonymous, "MiB", 64)
    add_row(answer, "the same with the pages of the metadata file, which the kernel can reclaim", resident, "MiB")


def ask_stages(options, answer, enter):
    cluster = enter(contextlib.closing(caisson.Cluster(nodes=1, extra="workers: 1")))
    shop = Shop(cluster, *((5, 20) if options.quick else (SERVICES, RELEASES)))
    rows_of_lists(options, answer, shop)
    shop.release_all()
    rows_of_report(options, answer, shop)
