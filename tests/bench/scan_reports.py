"""The sections `reports`, `cve` and `gates` of scripts/bench: what a long scan report costs, and how searches and
promotions that read reports compare with an earlier build."""
import contextlib
import datetime
import itertools
import json
import subprocess
import time

import against
import beside
import caisson
import command
import harness
import peers
import report
import scanning
import stages
from accounts import new_user
from distribution import table
from pipelines import PROMOTIONS, put_pipeline
from scan_worker import RESULT, URIS, Finding, ScanWorker
from scans import BUILDS, RARE, longest_wait
from signer import DSSE, Attacher, Signer

SOURCES = {"attached": "ci", "from a worker": "registry"}  # The key that signs such a report.
PULL_MS = 50  # The aim for another user's slowest pull.
ABSENT, COMMON = "CVE-2026-99997", "CVE-2026-99998"
DENY = {"deny": [ABSENT]}  # Counts cannot show that an image passes this, so the report is read.
PROMOTIONS_A_SECOND = 5  # Of --seconds, in each round.


def trivy_finding(one, is_trimmed):
    """With the members and lengths of a real one. is_trimmed: only those that a worker sends."""
    kept = {"VulnerabilityID": one.id, "PkgName": one.package, "InstalledVersion": one.version,
            "PkgIdentifier": {"PURL": f"pkg:deb/debian/{one.package}@{one.version}?arch=amd64&distro=debian-12.9"},
            "FixedVersion": one.fixed or "", "Severity": one.severity.upper(), "SeveritySource": "nvd",
            "VendorSeverity": dict.fromkeys(("amazon", "nvd", "redhat", "ubuntu"), 2),
            "PrimaryURL": f"https://avd.aquasec.com/nvd/{one.id.lower()}", "CVSS": {"nvd": {"V3Score": 5.5}},
            "Title": f"{one.package}: use after free when a device is removed during a transfer ({one.id})"}
    return kept if is_trimmed else kept | {
        "PkgID": f"{one.package}@{one.version}", "Status": "fixed" if one.fixed else "affected", "CweIDs": ["CWE-416"],
        "Layer": {"Digest": "sha256:" + "0" * 64, "DiffID": "sha256:" + "1" * 64},
        "DataSource": {"ID": "debian", "Name": "Debian Security Tracker", "URL": "https://salsa.debian.org"},
        "Description": "A sentence about the fault. " * 30,
        "References": [f"https://git.kernel.org/stable/c/{i:040x}" for i in range(12)],
        "PublishedDate": "2025-01-01T00:00:00Z", "LastModifiedDate": "2025-01-01T00:00:00Z"}


def trivy(findings, is_trimmed):
    return {"SchemaVersion": 2, "Results": [{"Target": "debian", "Class": "os-pkgs", "Vulnerabilities": [
        trivy_finding(one, is_trimmed) for one in findings]}]}


def many_findings(count, seed):
    """A package has 20 of them. The seed is in each version, so that no two reports are equal."""
    return [Finding(f"CVE-{2019 + i % 8}-{10_000 + i}", ("high", "medium", "low")[i % 3], f"libpackage{i // 20}",
                    f"2.{seed}-9+deb12u4", f"2.{seed}-9+deb12u7" if i % 2 else None) for i in range(count)]


def nodes(stack, count, binary=None):
    extra = f"{peers.USUAL_LOG}\nworkers: 1"  # All clients share one event loop.
    return stack.enter_context(contextlib.closing(harness.Nodes(count, binary, extra)))


def both_builds(stack, options, count):
    """Clusters by name: one of today's build, and one of --earlier."""
    program = peers.earlier(options.earlier or "newest")
    return {against.TODAY: nodes(stack, count), against.EARLIER: nodes(stack, count, program)}


def restart(cluster, *logins):
    """Empties the caches of the one node, and resets its peak memory."""
    assert cluster.stop(1) == 0
    cluster.start()
    for login in (cluster.admin, *logins):  # The first request with a password hashes it.
        caisson.expect(cluster.call(1, "/v2/", auth=login), 200)


def run(cluster, *arguments):
    """The output of a command of the cluster's own build."""
    done = subprocess.run([cluster.binary, *arguments], env=command.environment(cluster, node=1), capture_output=True,
                          check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout


def seconds_of(work):
    start = time.monotonic()
    work()
    return time.monotonic() - start


class Shop:
    """A pipeline that trusts a build's key and a scanner."""

    def __init__(self, cluster):
        self.cluster, self.attacher, self.signer = cluster, Attacher(cluster), Signer(cluster.dir)
        self.worker = ScanWorker(cluster, "dev/registry")
        self.user = new_user(cluster, "ann", ["pull", "approve"], "**")

    def set_gates(self, *gates):
        keys = {"ci": {"pem": self.signer.pem}, "registry": {"scanner": self.worker.name}}
        put_pipeline(self.cluster, {"pipeline": "shop", "keys": keys, "stages": [
            {"name": "dev", "repos": "dev/*", "write": "open"},
            {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev", "gates": list(gates)}]})

    def build(self, key, tag, findings, name=None):
        """Pushes an image to dev/NAME, or else dev/KEY, and signs its report. Returns its digest, and a function that
        hands the report in."""
        repository = f"dev/{name or key}"
        digest = self.cluster.push_image(1, repository, tag, f"{repository} {tag}")
        if key == "ci":
            envelope = self.signer.attestation(digest, RESULT, {
                "scanner": {"uri": f"{URIS['trivy']}@0.70.0", "result": trivy(findings, False)},
                "metadata": {"scanFinishedOn": datetime.datetime.now(datetime.UTC).isoformat()}})
            return digest, lambda: self.attacher.attach(1, repository, digest, DSSE, envelope)
        envelope = signed_result(self.worker, [digest], findings)
        return digest, lambda: put_result(self.worker, digest, envelope)

    def wait_read(self, key, digest):
        path = f"/api/v1/repositories/dev/{key}/images/{digest}?vulnerabilities=counts"
        caisson.wait_until(lambda: self.cluster.call(1, path).json()["vulnerabilities"]["reports"], 60,
                           "the report is read")

    def post(self, path, body, auth=True):
        answer = self.cluster.call(1, path, "POST", body, auth=auth)
        assert answer.status < 300, answer
        return answer.json()

    def request(self, key, tag, **more):
        return self.post(PROMOTIONS, {"pipeline": "shop", "to": "prod", "items": [{"repo": f"dev/{key}", "tag": tag}],
                                      **more})

    def promote(self, key, tag):
        asked = self.request(key, tag)
        path, until = f"{PROMOTIONS}/{asked['id']}", time.monotonic() + 60
        self.post(f"{path}/approvals", {"decision": "approve", "plan_hash": asked["plan_hash"]}, self.user)
        while (promotion := self.cluster.call(1, path).json())["state"] != "committed":
            assert time.monotonic() < until, promotion
            time.sleep(0.002)  # The pauses of wait_until() are longer than a promotion.


def signed_result(worker, digests, findings):
    """One envelope for all these images, since signing takes longer than storing."""
    installed = "".join(sorted({f"{one.package}\t{one.version}\n" for one in findings}))
    statement = worker.statement(digests[0], installed=installed)
    statement["subject"] = [{"digest": {"sha256": one.removeprefix("sha256:")}} for one in digests]
    statement["predicate"]["scanner"]["result"] = trivy(findings, True)
    return json.dumps(worker.key.envelope(statement)).encode()


def put_result(worker, digest, envelope):
    caisson.expect(worker.cluster.call(1, f"/api/v1/scans/{digest}/{worker.name}", "PUT", envelope,
                                       {"Content-Type": "application/json"}, worker.auth), 200)


# --- long reports ---------------------------------------------------------------------------------

def watched(shop, work):
    """(Milliseconds, the node's peak MiB, milliseconds of the slowest pull) of work on a node that has just started."""
    def pull():
        caisson.expect(shop.cluster.call(1, "/v2/other/web/manifests/1", auth=shop.user), 200)

    seconds = []
    restart(shop.cluster, shop.user, shop.worker.auth)
    wait = longest_wait(shop.cluster, lambda: seconds.append(seconds_of(work)), pull)
    return seconds[0] * 1e3, caisson.peak_memory(shop.cluster.pid(1)) / 2**20, wait


def one_report(shop, key, count, seed):
    """The results of watched() by step, for a new report."""
    digest, hand_in = shop.build(key, f"v{seed}", many_findings(count, seed))

    def read():
        hand_in()
        shop.wait_read(key, digest)

    def show():
        assert run(shop.cluster, "scan", "show", f"dev/{key}@{digest}").count(b"CVE-") == count

    def judge():
        gates = shop.request(key, f"v{seed}", dry_run=True)["gates"]
        assert [one["result"] for one in gates if one["id"] == "scan"] == ["pass"], gates

    shop.set_gates()  # Otherwise, a background job might judge the report first.
    found = {"read": watched(shop, read), "show": watched(shop, show)}
    shop.set_gates({"id": "scan", "type": "vulnerabilities", "signers": [key], **DENY})
    return found | {"judge": watched(shop, judge)}


def bench_reports(options, say):
    lines, seeds, turns = [], itertools.count(), min(options.turns, 3)
    with contextlib.ExitStack() as stack:
        shop = Shop(nodes(stack, 1))
        shop.cluster.push_image(1, "other/web", "1", "other")
        idle = watched(shop, lambda: time.sleep(1))
        for (source, key), count in itertools.product(SOURCES.items(), (options.findings // 10, options.findings)):
            rounds = [one_report(shop, key, count, next(seeds)) for _ in range(turns)]
            for step in rounds[0]:
                ms, peaks, waits = zip(*(one[step] for one in rounds))
                lines.append([f"{source}, {count:,} findings", step, report.figure(ms, "ms"), f"{max(peaks):,.0f} MiB",
                              f"{max(waits):,.1f} ms"])
    say("## Long reports")
    say()
    say("One node, restarted before each step, and made-up reports in Trivy's format. `read` lasts from the upload "
        "until the node serves the counts, `show` is `caisson scan show`, and `judge` is a dry run through a gate with "
        f"a `deny` list. Meanwhile, another user pulls a manifest by tag. Medians of {turns} reports, with the highest "
        f"peak and the slowest pull of all; {options.busy()}.")
    say()
    table(say, ["report", "step", "time", "peak memory of the node", f"slowest pull (aim: {PULL_MS} ms)"],
          [["none", "idle", "", f"{idle[1]:,.0f} MiB", f"{idle[2]:,.1f} ms"], *lines])


# --- searches -------------------------------------------------------------------------------------

def findings_of(service):
    return [*stages.findings(service, stages.OLD), Finding(COMMON), *([] if service else [Finding(RARE)])]


def fill_results(cluster, services):
    """BUILDS images of each service differ only in an annotation, and have the same result."""
    worker = ScanWorker(cluster)
    base = scanning.image()

    def add(service):
        repository, manifest = f"service-{service}/web", json.loads(base.manifest)
        digests = [scanning.push(cluster, f"{repository}:1.{i}.0", scanning.Artifact(
            manifest | {"annotations": {"build": f"{service} {i}"}}, () if i else base.blobs)) for i in range(BUILDS)]
        envelope = signed_result(worker, digests, findings_of(service))
        for digest in digests:
            put_result(worker, digest, envelope)

    stages.in_parallel(add, range(services))


def fill_attached(cluster, services):
    """Each service has one image with its own report."""
    shop = Shop(cluster)
    shop.set_gates({"id": "scan", "type": "vulnerabilities", "signers": ["ci"], "max": {"critical": 0}})

    def add(service):
        _, hand_in = shop.build("ci", "1.0.0", findings_of(service), f"service-{service}")
        hand_in()
        shop.request(f"service-{service}", "1.0.0", dry_run=True)  # 0.11 reads a report when a gate needs it.

    stages.in_parallel(add, range(services))


def search(cluster, cve, is_cold, found, images):
    """Seconds of the command, which must find so many of these images."""
    if is_cold:
        restart(cluster)
    start = time.monotonic()
    output = run(cluster, "image", "list", "--cve", cve, "-o", "json")
    seconds, answer = time.monotonic() - start, json.loads(output)
    assert (len(answer["findings"]), answer["coverage"]["complete"]) == (found, images), answer["coverage"]
    return seconds


def rows_searches(options, source, fill, builds):
    """builds: the images that fill() gives each service."""
    services = max(1, options.results // BUILDS)
    images = services * builds
    with contextlib.ExitStack() as stack:
        clusters = both_builds(stack, options, 1)
        stages.in_parallel(lambda cluster: fill(cluster, services), clusters.values())
        for (cve, found), is_cold in itertools.product(((ABSENT, 0), (RARE, builds), (COMMON, images)), (True, False)):
            today, earlier = beside.by_turns(options, {
                name: (lambda _, cluster=cluster: search(cluster, cve, is_cold, found, images), None)
                for name, cluster in clusters.items()}).values()
            yield [source, f"{found:,} of {images:,}", "after a restart" if is_cold else "repeated", today.text(),
                   earlier.text(), against.text(beside.ratios(today.seconds, earlier.seconds), ".2f")]


def bench_cve(options, say):
    lines = [*rows_searches(options, "from a worker", fill_results, BUILDS),
             *rows_searches(options, "attached", fill_attached, 1)]
    say(f"## Searches for a CVE, against {options.earlier or 'newest'}")
    say()
    say(f"`caisson image list --cve` on one node, with made-up reports of about {stages.FOUND} findings. Each "
        f"result of a worker is that of {BUILDS} images. Medians of {options.turns} rounds by turns, with the files in "
        f"the page cache. Ratios above 1: today's build is faster; {options.busy()}.")
    say()
    table(say, ["reports", "images with the CVE", "search", "today, ms", "earlier, ms", "speed ratio"], lines)


# --- promotions -----------------------------------------------------------------------------------

def row_promotions(comparison, shops, work, key, settings, numbers):
    """shops: by server. Each image has its own report. Pushing and signing are not timed."""
    count = max(1, round(PROMOTIONS_A_SECOND * comparison.options.seconds))

    def prepare():
        batch = list(itertools.islice(numbers, count))
        for shop, number in itertools.product(shops.values(), batch):
            digest, hand_in = shop.build(key, f"1.{number}.0", stages.findings(number, stages.OLD))
            shop.attacher.sign(1, f"dev/{key}", digest, [shop.signer])
            hand_in()
        for server in shops:
            server.settle()
        return batch

    for shop in shops.values():
        shop.set_gates({"id": "signed", "type": "signature", "keys": ["ci"]},
                       {"id": "scan", "type": "vulnerabilities", "signers": [key],
                        "max": {"critical": stages.SEVERITIES["critical"]}, **settings},
                       {"id": "people", "type": "approvals", "rules": [{"min": 1}]})
    comparison.row(work, count, lambda server, batch: seconds_of(
        lambda: [shops[server].promote(key, f"1.{number}.0") for number in batch]), prepare)


def bench_gates(options, say):
    with contextlib.ExitStack() as stack:
        clusters, numbers = both_builds(stack, options, 3), itertools.count()
        servers = {name: peers.Server(name, None, [cluster.pid(i) for i in cluster.all()])
                   for name, cluster in clusters.items()}
        shops = {servers[name]: Shop(cluster) for name, cluster in clusters.items()}
        say(f"## Promotions through gates, against {options.earlier or 'newest'}")
        say()
        say("Three nodes each. Promotions a second, one at a time, from the request to the commit. Each needs a "
            f"signature, a report of {stages.FOUND} findings and an approval. Medians of {options.turns} rounds. "
            f"Ratios above 1: today's build is faster, or takes less CPU; {options.busy()}.")
        say()
        comparison = against.Comparison(options, say, servers)
        for source, key in SOURCES.items():
            for gate, settings in (("limits alone", {}), ("a deny list", DENY)):
                row_promotions(comparison, shops, f"report {source}, {gate}", key, settings, numbers)
    say()
