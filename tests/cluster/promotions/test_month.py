"""A release team's month on three nodes, with Trivy and Helm.

Everybody uses the command line, with their own account. Only the scanner's database and the gauges go through HTTP."""
import base64
import json
import re
import subprocess

import pytest

import caisson
import command
import conda_tool
import scanning
import versions
from client_programs import must, tool
from clients import ImageLayout, host
from metrics_format import parse_metrics
from scan_site import Site

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(bool(scanning.why_no_sandbox()), reason=str(scanning.why_no_sandbox()))]

NEW_CVE = scanning.Advisory("CVE-2026-1111", "libxml2", "2.9.15-1", "critical")
WITH_LIBXML2 = {"libxml2": "2.9.14-1"}
BOTH_REGIONS = ("--to", "prod-eu", "--to", "prod-us")

READ = "pull:*/shop/*"
PEOPLE = {
    "ci": ["pull,push:test/shop/*"],
    "rita": [READ, "promote:*/shop/*"],  # She makes the planned releases.
    "wendy": [READ, "promote:*/shop/web"],
    "adam": ["pull,promote:*/shop/api"],
    **{name: ["pull,approve:*/shop/*"] for name in ("alice", "bob", "sam", "sue")},
    "erin": ["admin:**"],  # She is in charge of security.
    "audrey": ["auditor:**"],
}

REGION = """
- name: {region}
  repositories: "{region}/shop/*"
  write: promotion-only
  from: test
  tags: {{version: semver, channels: [stable]}}
  override: {{group: sre, min: 2, freezes: true}}
  rollback: {{gates: [review]}}
  sync: {{gates: [scan]}}
  gates:
  - {{id: later, type: version, line: minor}}
  - {{id: chart, type: chart-images, registries: [registry.example]}}
  - {{id: e2e, type: status, applies_to: [image], contexts: [{{name: e2e, reporter: ci}}]}}
  - {{id: scan, type: vulnerabilities, applies_to: [image], max: {{critical: 0}}}}
  - {{id: review, type: approvals, rules: [{{group: managers, min: 2}}]}}"""

PIPELINE = """
kind: pipeline
name: shop
groups: {{managers: [alice, bob], sre: [sam, sue]}}
changes: {{group: managers, min: 2}}
keys: {{registry: {{scanner: {scanner}}}}}
stages:
- {{name: test, repositories: "test/shop/*", write: open}}{regions}
- {{name: public, repositories: "public/shop/*", write: promotion-only, from: [prod-eu, prod-us]}}
"""

CHART = """
apiVersion: v2
name: chart
version: 1.0.0
annotations:
  artifacthub.io/images: |
    - name: web
      image: registry.example/test/shop/web:1.0.0
    - name: api
      image: registry.example/test/shop/api:1.0.0
"""


def password_of(name):
    return f"a long password of {name}"


def row(text, *first_cells):
    """Returns the cells of the only row that begins with these cells."""
    rows = [re.split(r"  +", line.strip()) for line in text.splitlines()]
    found = [cells for cells in rows if tuple(cells[:len(first_cells)]) == first_cells]
    assert len(found) == 1, f"{len(found)} rows begin with {first_cells}:\n{text}"
    return found[0]


class Shop:
    """The cluster, its scanner, and what people do again and again."""

    def __init__(self, cluster, folder):
        self.cluster, self.folder, self.node = cluster, folder, 2
        self.site = Site(cluster, folder, "trivy", scanning.program("trivy"), covers="*/shop")
        self.digests = {}

    def run(self, person, *arguments, code=0):
        login = None if person == "admin" else (person, password_of(person))
        said = command.run(self.cluster, *arguments, auth=login, code=code, node=self.node)
        print(f"{person}$ caisson", *arguments, f"\n{said}")  # The story so far, for when the test fails.
        return said

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return self.folder / name

    def layout(self, name, artifact):
        """Returns a directory with the artifact, as a build tool writes it."""
        layout = ImageLayout(self.folder / artifact.digest[7:])
        for blob in artifact.blobs:
            layout.add(blob, scanning.LAYER)
        layout.name(name, layout.add(artifact.manifest, artifact.media_type))
        return layout.path

    def build(self, name, libssl3=scanning.GOOD, packages=None, is_tested=True):
        image = scanning.image(libssl3, seed=name, packages=packages)
        self.digests[name] = image.digest
        self.run("ci", "image", "import", self.layout(f"test/shop/{name}", image))
        if is_tested:
            self.run("ci", "check", "create", f"test/shop/{name}", "--context", "e2e", "--state", "success")

    def request(self, person, name, *stages, code=3):
        """Requests the promotion of an image with its version and the channel."""
        return self.run(person, "promote", f"test/shop/{name}", *stages, "--tag", name.partition(":")[2],
                        "--tag", "stable", code=code)

    def approve(self, image):
        """Both managers approve. Returns what the first of them has read."""
        return [self.run(person, "approve", image) for person in ("alice", "bob")][0]

    def await_state(self, image, state):
        def has_state():
            return json.loads(self.run("rita", "promotion", "show", image, "-o", "json"))["state"] == state
        caisson.wait_until(has_state, 20, f"the promotion of {image} is {state}")

    def assert_stable(self, stage, *names):
        """Checks that the channel of each of these services points to this version."""
        for name in names:
            shown = self.run("rita", "tag", "show", f"{stage}/shop/{name.partition(':')[0]}:stable", "-o", "json")
            assert json.loads(shown)["digest"] == self.digests[name], f"{stage} does not have {name}"

    def gauges(self):
        """Returns the leader's numbers of critical, failing and unknown images in prod-eu."""
        def read():
            families = parse_metrics(self.cluster.call(self.cluster.leader(), "/metrics").body.decode())
            return {name: value for _, samples in families.values() for name, labels, value in samples
                    if re.fullmatch(r'\{pipeline="shop",stage="prod-eu"(,severity="critical")?\}', labels)}
        values = caisson.wait_until(read, 20, "the leader's first count")
        return [values[f"caisson_stage_{kind}_images"] for kind in ("vulnerable", "failing", "unknown")]


def set_up_the_team(shop):
    for name, grants in PEOPLE.items():
        shop.run("admin", "user", "create", name, *(f"--grant={one}" for one in grants),
                 "--new-password-file", shop.write("password", password_of(name)))
    regions = "".join(REGION.format(region=one) for one in ("prod-eu", "prod-us"))
    shop.run("admin", "apply", "-f", shop.write("shop.yaml", PIPELINE.format(scanner=shop.site.name, regions=regions)))


def import_the_service_that_already_runs(shop):
    image = scanning.image(scanning.GOOD, seed="billing")
    shop.run("admin", "image", "import", shop.layout("prod-eu/shop/billing:7.0.0", image), "--as-release", code=3)
    shop.run("alice", "pipeline", "approve", "shop", code=3)
    shop.run("bob", "pipeline", "approve", "shop")


def push_the_chart(shop):
    helm, registry = tool(conda_tool.install, conda_tool.HELM), host(shop.cluster, 3)
    (shop.folder / "chart").mkdir()
    shop.write("chart/Chart.yaml", CHART)
    must(helm, "registry", "login", "--plain-http", "--username", "ci", "--password-stdin", registry,
         home=shop.folder, text_in=password_of("ci"))
    must(helm, "package", shop.folder / "chart", "--destination", shop.folder, home=shop.folder)
    must(helm, "push", "--plain-http", shop.folder / "chart-1.0.0.tgz", f"oci://{registry}/test/shop", home=shop.folder)


def release_the_chart_with_its_images(shop):
    shop.build("web:1.0.0", libssl3=scanning.BAD)
    shop.build("api:1.0.0", packages=WITH_LIBXML2)
    push_the_chart(shop)
    shop.site.once()
    alone = shop.run("rita", "promote", "test/shop/chart:1.0.0", "--to", "prod-eu", "--dry-run", code=3)
    assert "which is neither in stage prod-eu nor in this promotion" in alone

    shop.run("rita", "promote", "--all-from", "test", *BOTH_REGIONS, "--tag", "stable", "--reason", "CHG-1", code=3)
    shop.approve("test/shop/chart:1.0.0")
    for region in ("prod-eu", "prod-us"):
        shop.await_state(f"{region}/shop/chart:1.0.0", "committed")
        shop.assert_stable(region, "web:1.0.0", "api:1.0.0")
    assert "nothing to promote" in shop.run("rita", "promote", "--all-from", "test", *BOTH_REGIONS)


def release_while_one_region_is_frozen(shop):
    shop.build("web:1.1.0")
    shop.site.once()
    change = row(shop.run("rita", "stage", "diff", "test", "prod-eu", "--services"), "web")
    assert change[:4] + change[-2:] == ["web", "1.0.0", "1.1.0", "upgrade", "none", "1 high"]

    shop.run("admin", "stage", "freeze", "prod-us", "--reason", "a sale")
    shop.run("rita", "promote", "--all-from", "test", *BOTH_REGIONS, "--tag", "stable", "--reason", "CHG-2", code=2)
    seen = shop.approve("test/shop/web:1.1.0")
    assert len(re.findall(" +".join(change), seen)) == 2, "approvers see the same row, once for each region"
    shop.await_state("prod-eu/shop/web:1.1.0", "committed")
    shop.assert_stable("prod-us", "web:1.0.0")

    assert "has no tag in stage prod-us" in shop.run("rita", "promote", "prod-eu/shop/web:1.1.0", code=3)
    assert re.search("can commit: .* prod-us/shop/web:1.1.0", shop.run("admin", "stage", "unfreeze", "prod-us"))
    shop.await_state("public/shop/web:1.1.0", "committed")


def find_a_new_vulnerability_in_prod(shop):
    """It is in api, which has been in prod for weeks, and in the next web, which Alice has already approved."""
    shop.build("web:1.2.0", packages=WITH_LIBXML2)
    shop.request("wendy", "web:1.2.0", *BOTH_REGIONS)
    shop.site.once()
    shop.run("alice", "approve", "test/shop/web:1.2.0")
    assert "0 failing, 0 unknown" in shop.run("erin", "image", "list", "--stage", "prod-eu", "--failing")

    shop.site.push_database(NEW_CVE)
    shop.site.once()
    critical = shop.run("erin", "image", "list", "--stage", "prod-eu", "--severity", "critical")
    assert row(critical, "prod-eu/shop/api:1.0.0")[-3:] == ["fail", "1 critical", NEW_CVE.id]
    assert "1 with critical vulnerabilities, 1 failing, 0 unknown" in critical
    failing = shop.run("adam", "image", "list", "--stage", "prod-eu", "--failing")
    assert f"1 critical, but the limit is 0: {NEW_CVE.id}" in failing and "checked 1 current image " in failing
    assert shop.gauges() == [1, 1, 0]
    shop.await_state("prod-eu/shop/web:1.2.0", "blocked")


def vote_on_an_exception_while_the_leader_dies(shop):
    exception = ("exception", "create", NEW_CVE.id, "--repositories", "prod-*/shop/web", "--until", "2099-01-31",
                 "--reason", "web parses no XML")
    shop.run("wendy", *exception, code=2)
    shop.run("erin", *exception, code=3)
    assert "web parses no XML" in shop.run("alice", "pipeline", "approve", "shop", code=3)
    assert NEW_CVE.id in shop.run("wendy", "why", "prod-eu/shop/web:1.2.0", code=2), "one vote is not enough"

    leader = shop.cluster.leader()
    shop.cluster.kill(leader)
    shop.node = leader % 3 + 1
    caisson.wait_until(lambda: shop.cluster.leader() != leader, 20, "a new leader")
    shop.run("bob", "pipeline", "approve", "shop")
    shop.cluster.restart(leader)
    shop.cluster.wait_ready()
    assert row(shop.run("wendy", "exception", "list"), "cve-2026-1111-prod-any.shop.web")[-3:] == [
        "active", "erin", "web parses no XML"]


def release_with_the_exception(shop):
    """Alice does not approve again."""
    diff = ("stage", "diff", "test", "prod-eu")
    assert row(shop.run("bob", *diff, "--services"), "web")[-2] == "1 critical (1 with exception)"
    assert "added, with exception" in row(shop.run("bob", *diff, "--repository", "web"), NEW_CVE.id)[1]
    shop.run("bob", "approve", "test/shop/web:1.2.0")
    for region in ("prod-eu", "prod-us"):
        shop.await_state(f"{region}/shop/web:1.2.0", "committed")


def see_the_exception_only_on_web(shop):
    web, api = "prod-eu/shop/web:1.2.0", "prod-eu/shop/api:1.0.0"
    for noun in ("scan", "image"):
        assert "2099-01-31" in row(shop.run("wendy", noun, "show", web), NEW_CVE.id)[-1]
        assert row(shop.run("adam", noun, "show", api), NEW_CVE.id)[-1] == NEW_CVE.fixed
    affected = shop.run("erin", "image", "list", "--cve", NEW_CVE.id)
    assert "2099-01-31" in row(affected, web)[-1]
    assert row(affected, api)[-1] == row(affected, "test/shop/web:1.2.0")[-1] == "-"
    critical = shop.run("erin", "image", "list", "--stage", "prod-eu", "--severity", "critical")
    assert row(critical, web)[-3:] == ["pass", "1 critical", f"{NEW_CVE.id} (exception)"]
    assert row(critical, api)[-3:] == ["fail", "1 critical", NEW_CVE.id]
    assert shop.gauges() == [2, 1, 0]


def roll_back_web_in_one_region(shop):
    rollback = ("rollback", "prod-eu/shop/web")
    assert "stable: 1.2.0 -> 1.1.0" in shop.run("wendy", *rollback, "--dry-run", code=3)
    shop.run("wendy", *rollback, "--reason", "INC-1", "--yes", code=3)
    waiting, = shop.run("alice", "promotion", "list", "--stage", "prod-eu", "--state", "open", "-q").split()
    shop.approve(waiting)
    shop.await_state(waiting, "committed")
    shop.assert_stable("prod-eu", "web:1.1.0", "api:1.0.0")
    shop.assert_stable("prod-us", "web:1.2.0")
    assert "would undo the rollback" in shop.run("wendy", *rollback, "--dry-run", code=2)
    assert "cannot be included" in shop.run("rita", "promote", "--all-from", "test", "--to", "prod-eu", code=2)


def pass_the_freeze_with_a_hotfix(shop):
    """Adam's change has passed all its gates. The hotfix is for an earlier line than 1.2.0, and has no test result."""
    shop.run("admin", "stage", "freeze", "prod-eu", "--reason", "holidays")
    shop.build("api:1.1.0")
    shop.build("web:1.1.1", is_tested=False)
    shop.site.once()
    for person, name in (("adam", "api:1.1.0"), ("wendy", "web:1.1.1")):
        shop.request(person, name, "--to", "prod-eu", code=2)
        shop.approve(f"test/shop/{name}")

    override = ("promotion", "override", "prod-eu/shop/web:1.1.1", "--freeze", "--gate", "e2e", "--reason", "INC-2")
    shop.run("alice", *override, code=2)
    shop.run("sam", *override)
    shop.assert_stable("prod-eu", "web:1.1.0")
    shop.run("sue", *override)
    shop.await_state("prod-eu/shop/web:1.1.1", "committed")
    assert "holidays" in shop.run("adam", "why", "prod-eu/shop/api:1.1.0", code=2)
    shop.assert_stable("prod-eu", "web:1.1.1", "api:1.0.0")


def lift_the_freeze(shop):
    assert re.search("can commit: .* prod-eu/shop/api:1.1.0", shop.run("admin", "stage", "unfreeze", "prod-eu"))
    shop.await_state("prod-eu/shop/api:1.1.0", "committed")
    assert "0 failing, 0 unknown" in shop.run("erin", "image", "list", "--stage", "prod-eu", "--failing")


def hand_in_the_sbom_of_the_hotfix(shop):
    sbom = shop.run("ci", "scan", "show", "test/shop/web:1.1.1", "--sbom")
    assert "libssl3" in [one["name"] for one in json.loads(sbom)["components"]]
    kind = "application/vnd.cyclonedx+json"
    plain = scanning.artifact(b"{}", [sbom.encode()], config_type=kind, layer_type=kind)
    image = scanning.image(scanning.GOOD, seed="web:1.1.1")
    subject = {"mediaType": image.media_type, "digest": image.digest, "size": len(image.manifest)}
    attachment = scanning.Artifact({**json.loads(plain.manifest), "subject": subject}, plain.blobs)
    shop.run("ci", "image", "import", shop.layout(f"test/shop/web@{attachment.digest}", attachment))
    shop.run("wendy", "promote", "test/shop/web:1.1.1", "--to", "prod-eu", "--evidence", "--wait", "20s")


def export_the_report(shop):
    """Returns the releases and the HTML, after a verification that has no server and no login."""
    report, html = shop.folder / "report.json", shop.folder / "report.html"
    shop.run("audrey", "stage", "report", "prod-eu", "--since", "30d", "--file", report)
    key = shop.write("cluster.pub", shop.run("audrey", "signing-key", "show"))
    done = subprocess.run([caisson.BINARY, "stage", "verify", report, "--public-key", key, "--html", html], env={},
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0 and "complete, 8 releases" in done.stdout, done
    pages = [json.loads(base64.b64decode(page["payload"]))["predicate"] for page in json.loads(report.read_text())]
    return [release for page in pages for release in page["releases"]], html.read_text()


def audit_the_month(shop):
    releases, html = export_the_report(shop)
    listed = shop.run("audrey", "promotion", "list", "--stage", "prod-eu", "--since", "30d", "-q")
    assert sorted(listed.split()) == sorted(one["id"] for one in releases)
    managers = ["alice", "bob"]
    people = [(one["kind"], one["requester"], sorted(vote["actor"] for vote in one["approvals"])) for one in releases]
    assert people == [
        ("import", shop.cluster.admin[0], managers), ("promote", "rita", managers), ("promote", "rita", managers),
        ("promote", "wendy", managers), ("rollback", "wendy", managers), ("promote", "wendy", managers),
        ("promote", "adam", managers), ("sync", "wendy", [])]
    exceptions = [(one["revision"], used["id"], used["author"], used["reason"]) for one in releases
                  for scan in one.get("scans", []) for used in scan["exceptions"] if used["kind"] == "exception"]
    assert exceptions == [(4, NEW_CVE.id, "erin", "web parses no XML")]
    untested = [(one["revision"], check["repository"]) for one in releases for check in one["checks"]
                if check["report"] is None]
    assert untested == [(6, "prod-eu/shop/web")], "only the hotfix lacks a test result"
    overridden = {(one["revision"], gate["type"]): gate["detail"] for one in releases for gate in one["gates"]
                  if gate["result"] == "overridden"}
    assert set(overridden) == {(6, "freeze"), (6, "status")}
    assert "(holidays) by sam (INC-2) and sue (INC-2)" in overridden[6, "freeze"]
    assert "sam" in overridden[6, "status"] and "sue" in overridden[6, "status"]
    for text in ("CHG-1", "web parses no XML", "erin", "INC-1", overridden[6, "freeze"],
                 overridden[6, "status"].replace("was not reported", "has not been reported")):
        assert text in html


def test_a_release_teams_month(fresh_cluster, tmp_path):
    cluster = fresh_cluster()
    versions.wait_announced(cluster)
    shop = Shop(cluster, tmp_path)
    set_up_the_team(shop)
    import_the_service_that_already_runs(shop)
    release_the_chart_with_its_images(shop)
    release_while_one_region_is_frozen(shop)
    find_a_new_vulnerability_in_prod(shop)
    vote_on_an_exception_while_the_leader_dies(shop)
    release_with_the_exception(shop)
    see_the_exception_only_on_web(shop)
    roll_back_web_in_one_region(shop)
    pass_the_freeze_with_a_hotfix(shop)
    lift_the_freeze(shop)
    hand_in_the_sbom_of_the_hotfix(shop)
    audit_the_month(shop)
    cluster.wait_same_state()
