"""What a release changes, service by service, and the promotion of that difference."""
import datetime
import hashlib
import json
import re

import pytest

import caisson
import command
import scanning
from accounts import grant, new_user
from command import run
from pipelines import new_name, put_pipeline, two_stages
from scan_worker import RESULT, Finding, ScanWorker, report
from signer import Attacher, Signer
from terminal import Terminal

OLD, KEPT, NEW = Finding("CVE-2026-1", "critical"), Finding("CVE-2026-2", "low"), Finding("CVE-2026-3", "high")
REVIEW = {"id": "review", "type": "approvals", "rules": [{"min": 1}]}


def commit_of(version):
    return hashlib.sha1(version.encode()).hexdigest()


class Team:
    """A pipeline from dev to test, with a scanner."""

    def __init__(self, cluster, name, worker):
        self.cluster, self.name, self.worker = cluster, name, worker
        self.set_gates()

    def set_gates(self, *gates):
        put_pipeline(self.cluster, two_stages(self.name, gates, tags={"version": "semver", "channels": ["stable"]}))

    def push(self, service, version, findings=None, **metadata):
        repository = f"dev/{self.name}/{service}"
        config, layer, text = self.cluster.image(f"{repository} {version}")
        manifest = json.dumps({**json.loads(text), "annotations": {
            "org.opencontainers.image.revision": commit_of(version)}}).encode()
        for blob in (config, layer):
            self.cluster.push_blob(1, repository, blob)
        caisson.expect(self.cluster.put_manifest(1, repository, version, manifest), 201)
        if findings is not None:
            self.worker.scan(caisson.digest_of(manifest), findings, **metadata)
        return caisson.digest_of(manifest)

    def promote_all(self, *options, **more):
        return run(self.cluster, "promote", "--all-from", "dev", "--pipeline", self.name, *options, **more)

    def diff(self, *options, **more):
        return run(self.cluster, "stage", "diff", "dev", "test", "--pipeline", self.name, *options, **more)

    def changes(self, query="", **more):
        return self.cluster.call(3, f"/api/v1/environments/test/changes?pipeline={self.name}&from=dev&{query}", **more)

    def rows(self, query="", **more):
        return {row["name"]: row for row in self.changes(query, **more).json()["services"]}

    def revision(self):
        return self.cluster.call(1, f"/api/v1/environments/test?pipeline={self.name}").json()["revision"]

    def release_twice(self):
        """web 1.0.0 and api 2.0.0 are in test. Their successors and a new service are in dev."""
        self.old = self.push("web", "1.0.0", [OLD, KEPT], installed="curl\t7\nssl\t1\nsame\t1\n")
        self.push("api", "2.0.0", [OLD])
        self.push("same", "1.0.0")
        self.promote_all("--tag", "stable", "--wait", "20s")
        self.new = self.push("web", "1.1.0", [KEPT, NEW, NEW._replace(package="zlib", version="3", severity="low")],
                             installed="ssl\t2\nsame\t1\nzlib\t3\n")
        self.push("api", "2.1.0")
        self.push("cart", "0.1.0", [KEPT])

    def withdraw_api(self):
        """Leaves dev with a lower version than test has."""
        self.push("api", "1.9.0")
        for version in ("2.0.0", "2.1.0"):
            caisson.expect(self.cluster.call(1, f"/v2/dev/{self.name}/api/manifests/{version}", "DELETE"), 202)

    def release(self, service, version, *channels, findings=None):
        digest = self.push(service, version, findings)
        run(self.cluster, "promote", f"dev/{self.name}/{service}:{version}", "--wait", "20s",
            *[f"--tag={tag}" for tag in (version, *channels)])
        return digest

    def versions(self, service):
        row = self.rows(f"repository={service}")[service]
        return row["before"] and row["before"]["version"], row["after"]["version"], row["change"]


@pytest.fixture(name="team")
def fixture_team(cluster):
    name = new_name()
    with ScanWorker(cluster, f"*/{name}/*") as worker:
        yield Team(cluster, name, worker)


def table(text):
    return [re.split(r"  +", line.strip()) for line in text.splitlines()]


def web_row():
    return ["web", "1.0.0", "1.1.0", "upgrade", f"{commit_of('1.0.0')[:7]}..{commit_of('1.1.0')[:7]}", "1 high",
            "1 critical"]


def test_each_service_has_a_row_and_only_evidence_counts(cluster, team):
    team.release_twice()
    shown = table(team.diff("--services"))
    assert web_row() in shown and len(team.rows()) == 3
    assert [row[-2:] for row in shown[1:3]] == [["unknown", "unknown"], ["1 low", "none"]], shown
    with Terminal("stage", "diff", "dev", "test", "--pipeline", team.name, env=command.environment(cluster),
                  columns=120) as terminal:
        assert web_row() in table(terminal.wait())
    assert table(team.diff())[0] == ["REPOSITORY", "TAG", "dev", "test"]
    assert "differences" in json.loads(team.diff("-o", "json"))

    one = table(team.diff("--repository", "web"))
    for row in ([NEW.id, "added", "high", "libssl3"], [OLD.id, "fixed", "critical", "libssl3"], ["ssl", "1", "2"],
                ["zlib", "-", "3"], ["curl", "7", "-"]):
        assert row in one, one
    assert not [row for row in one if row[0] in (KEPT.id, "same")]
    assert "packages are unknown" in team.diff("--repository", f"test/{team.name}/api")
    for query in ("", "repository=web", "repository=same"):
        assert team.changes(query).status == 200

    # A database that is older than the one that found a vulnerability does not show that it is fixed.
    team.worker.new_database()
    team.worker.scan(team.old, [OLD, KEPT])
    assert team.rows()["web"]["vulnerabilities"]["fixed"] is None
    team.worker.scan(team.new, [KEPT])
    assert [team.rows()["web"]["vulnerabilities"][key]["total"] for key in ("added", "fixed")] == [0, 1]
    team.worker.scan(team.new, [], incomplete=[{"reason": "unidentified_archives", "text": "2 have no name"}])
    assert "not scanned completely" in team.rows()["web"]["vulnerabilities"]["unknown"]

    first = team.changes("n=2").json()
    assert [row["name"] for row in first["services"]] + [*team.rows(f"last={first['last']}")] == ["api", "cart", "web"]
    assert [team.changes(query).status for query in ("n=0", "last=x", "repositories=A%20B",
                                                     "repository=none")] == [400, 400, 400, 404]
    assert "matches no repository" in team.diff("--repositories", "dev/none/*", code=1)


@pytest.mark.slow
def test_cached_numbers_follow_rescans_exceptions_and_gates(cluster, team):
    """The findings of all services but the first are read ahead, and those of s2 are too large for that."""
    many = [Finding(f"CVE-2025-{i}", "low", "a-package-with-a-long-name") for i in range(2000)]
    old = [team.push(f"s{i}", "1.0.0", [OLD, KEPT, Finding(f"CVE-2024-{i}")]) for i in range(4)]
    team.promote_all("--wait", "20s")
    new = [team.push(f"s{i}", "1.1.0", [KEPT._replace(severity="high"), *many[:(1, 2, 2000, 0)[i]]]) for i in range(4)]

    def totals():
        rows = {name: row["vulnerabilities"] for name, row in team.rows().items()}
        for name, row in rows.items():  # A single service is compared finding by finding, and never cached.
            one = team.rows(f"repository={name}")[name]["vulnerabilities"]
            assert [one[key]["counts"] for key in ("added", "fixed")] == [row["added"]["counts"],
                                                                          row["fixed"]["counts"]]
        return [(row["added"]["total"], row["fixed"]["total"]) for row in rows.values()]

    def critical():
        images = cluster.call(3, f"/api/v1/environments/test/images?pipeline={team.name}&severity=critical").json()
        return [(one["verdict"], ["exception" in found for found in one["findings"]]) for one in images["images"]]

    assert totals() == totals() == [(2, 2), (3, 2), (2001, 2), (1, 2)]  # KEPT is more severe now.
    assert critical() == critical() == [("unchecked", [False])] * 4
    team.worker.scan(new[1], [OLD, OLD._replace(package="zlib"), NEW, NEW._replace(severity="low", package="zlib")])
    team.worker.scan(old[3], [KEPT])
    assert totals() == [(2, 2), (2, 2), (2001, 2), (1, 0)]  # OLD is in a further package.
    put_pipeline(cluster, two_stages(team.name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}])
                 | {"keys": {"registry": {"scanner": team.worker.name}}})
    assert critical() == [("fail", [False])] * 3
    until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=3)
    run(cluster, "exception", "create", OLD.id, "--repositories", f"test/{team.name}/s1", "--reason", "not reachable",
        "--until", until.strftime("%Y-%m-%dT%H:%M:%SZ"))
    assert critical() == [("fail", [False]), ("pass", [True]), ("fail", [False])]
    caisson.wait_until(lambda: critical() == [("fail", [False])] * 3, 10, "the end of the exception")


def test_approvers_see_the_rows_and_others_only_what_they_may(cluster, team):
    team.release_twice()
    team.set_gates(REVIEW)
    asked = json.loads(team.promote_all("--tag", "stable", "-o", "json", code=3))
    assert web_row() in table(run(cluster, "promotion", "show", asked["id"]))
    path = f"/api/v1/promotions/{asked['id']}/changes"
    assert cluster.call(1, path).status == 200

    reader = new_user(cluster, "r" + team.name, ["pull"], f"dev/{team.name}/web")
    for answer in (cluster.call(2, path, auth=reader), team.changes(auth=reader)):
        row, = answer.json()["services"]
        assert (row["change"], row["vulnerabilities"]["added"], answer.json()["has_hidden"]) == ("unknown", None, True)
        assert not re.search(f"cart|{OLD.id}|{team.old}|1\\.0\\.0", answer.body.decode())
    # A pattern does not tell whether a hidden name exists.
    assert [team.changes(f"repositories=dev/{team.name}/{one}", auth=reader).json()["has_hidden"]
            for one in ("cart", "none", "c*", "n*", "web")] == [True, True, True, True, False]
    assert "permission" in team.promote_all("--partial", auth=reader, code=2)
    stranger = new_user(cluster, "s" + team.name, ["pull"], "none/*")
    assert cluster.call(2, path, auth=stranger).status == 404

    grant(cluster, reader[0], "grant", ["pull", "approve"], f"*/{team.name}/*")
    assert web_row() in table(run(cluster, "approve", asked["id"], auth=reader))
    caisson.wait_until(lambda: team.revision() == 2, 20, "the promotion")
    assert team.rows() == {}
    assert "nothing to promote" in team.promote_all()
    team.set_gates()
    team.release("web", "1.2.0")
    assert [(row["change"], row["before"] and row["before"]["version"])
            for row in cluster.call(3, path).json()["services"]] == [
                ("upgrade", "2.0.0"), ("new", None), ("upgrade", "1.0.0")]


def test_nothing_goes_back_or_is_left_out_silently(cluster, team):
    team.release_twice()
    assert "the channel stable is not moved in 1 service" in team.promote_all("--repositories", "*/*/web", "--dry-run")
    team.promote_all("--repositories", "*/*/web", "--tag", "stable", "--wait", "20s")
    run(cluster, "rollback", f"test/{team.name}/web", "--yes", "--wait", "20s")
    team.withdraw_api()
    team.push("docs", "main")
    refused = team.promote_all(code=2)
    for text in ("web cannot be included: stage test already had this image", "api cannot be included: stage test "
                 "has a later image", "docs cannot be included: stage test takes no tag main", "--partial"):
        assert text in refused
    assert team.revision() == 3
    assert "api cannot be included" in team.promote_all("--partial", "--wait", "20s")
    assert team.revision() == 4 and [*team.rows()] == ["api", "docs", "web"]
    assert "does not take images from" in team.promote_all("--to", "dev", code=64)
    run(cluster, "promote", f"dev/{team.name}/web:1.1.0", "--partial", code=64)


def test_a_hotfix_for_an_old_line_does_not_replace_the_current_release(cluster, team):
    current = team.release("web", "1.5.0", "stable", findings=[OLD])
    team.release("web", "1.4.3", findings=[])
    assert "web:1.5.0 " in run(cluster, "image", "list", "--stage", "test", "--pipeline", team.name)
    cell = cluster.call(1, f"/api/v1/board?pipeline={team.name}").json()["images"][0]["cells"][1]
    assert (cell["newest"]["tag"], cell["current"]["digest"]) == ("1.4.3", current)
    team.push("web", "1.4.4")
    assert "the target also lacks" in team.diff("--services")
    assert team.versions("web") == ("1.5.0", "1.5.0", "other_versions")
    assert "web:1.4.4 is not included" in team.promote_all("--tag", "stable", code=2)
    assert team.revision() == 2

    team.push("web", "1.6.0")
    team.release("web", "1.4.5")
    assert team.versions("web") == ("1.5.0", "1.6.0", "upgrade")
    team.promote_all("--tag", "stable", "--wait", "20s")
    team.release("web", "1.7.0", "stable")
    run(cluster, "rollback", "test", "--pipeline", team.name, "--to-revision", "3", "--yes", "--wait", "20s")
    team.release("web", "1.4.6")
    assert team.versions("web") == ("1.5.0", "1.7.0", "upgrade")  # The rollback has undone two releases.


def promotion_rows(cluster, promotion):
    answer = cluster.call(2, f"/api/v1/promotions/{promotion['id']}/changes")
    return [(*(row[side] and row[side]["version"] for side in ("before", "after")), row["change"], row["notes"])
            for row in answer.json()["services"]]


@pytest.mark.slow
def test_rows_of_a_hotfix_a_rollback_and_a_withdrawal(cluster, team):
    def done(*arguments):
        run(cluster, *arguments, "--wait", "20s")
        newest = cluster.call(1, f"/api/v1/promotions?pipeline={team.name}").json()["promotions"]
        return promotion_rows(cluster, max(newest, key=lambda one: one["id"]))

    def withdraw(tag):
        return promotion_rows(cluster, cluster.call(1, "/api/v1/promotions", "POST", {
            "pipeline": team.name, "to": "test", "kind": "rollback", "wait": 20,
            "withdraw": [{"repo": f"test/{team.name}/web", "tag": tag}]}).json())

    for version in ("1.5.0", "1.6.0"):
        team.release("web", version)
    team.push("web", "1.4.3")
    assert done("rollback", f"test/{team.name}/web") == [("1.6.0", "1.5.0", "downgrade", ["this withdraws 1.6.0"])]
    assert done("promote", f"dev/{team.name}/web:1.4.3") == [
        (None, "1.4.3", "new", ["it replaces no release, and 1.5.0 remains the head"])]
    team.release("web", "0.9.0")
    assert withdraw("0.9.0") == [("0.9.0", None, "only_in_target", ["this withdraws 0.9.0"])]
    assert withdraw("1.5.0") == [("1.5.0", "1.4.3", "downgrade", ["this withdraws 1.5.0"])]


def test_variants_follow_and_a_person_is_asked(cluster, team):
    put_pipeline(cluster, two_stages(team.name))
    team.release("web", "1.2.3")
    team.release("web", "1.2.3-alpine")
    digests = [team.push("web", version) for version in ("1.2.4", "1.2.4-alpine", "1.2.4-debug")]
    assert team.changes().status == 200
    for answer, code in (("n", 1), ("y", 0)):
        assert team.revision() == 2
        with Terminal("promote", "--all-from", "dev", "--pipeline", team.name, "--tag", "latest", "--wait", "20s",
                      env=command.environment(cluster), columns=200) as terminal:
            assert "web:1.2.4-debug is not included" in terminal.expect("Promote 2 images? [y/N]")
            terminal.answer(answer)
            terminal.wait(code)
    answers = [cluster.call(1, f"/v2/test/{team.name}/web/manifests/{tag}")
               for tag in ("latest", "1.2.4-alpine", "1.2.4-debug")]
    assert [one.status == 200 and caisson.digest_of(one.body) for one in answers] == [*digests[:2], False]
    assert "no current release of this variant" in team.promote_all()


def test_a_rejection_is_remembered(cluster, team):
    team.set_gates(REVIEW)
    for service in ("web", "secret"):
        team.push(service, "1.0.0")
    asked = json.loads(team.promote_all("-o", "json", code=3))
    approver = new_user(cluster, "a" + team.name, ["pull", "approve"], f"*/{team.name}/*")
    run(cluster, "reject", asked["id"], "--reason", "secret leaks", auth=approver)
    said = f"its promotion {asked['id']} was rejected by {approver[0]}"
    assert f"web cannot be included: {said}: secret leaks" in team.promote_all(code=2)
    assert f"web: --all-from leaves out 1.0.0 because {said}" in team.diff("--services")
    seen = team.changes(auth=new_user(cluster, "r" + team.name, ["pull"], f"*/{team.name}/web"))
    assert said in seen.body.decode() and "secret" not in seen.body.decode()


def test_findings_show_without_a_scan_of_the_old_image(team):
    team.release("web", "1.0.0")
    team.push("web", "1.1.0", [OLD])
    assert table(team.diff("--services"))[1][-2:] == ["has 1 critical", "unknown"]
    assert [OLD.id, "found", "critical", "libssl3"] in table(team.diff("--repository", "web"))
    assert team.rows()["web"]["vulnerabilities"]["added"] is None


@pytest.mark.slow
def test_signed_reports_in_the_source_are_verified_before_a_promotion(cluster, team, tmp_path):
    key = Signer(tmp_path)
    put_pipeline(cluster, two_stages(team.name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}])
                 | {"keys": {"ci": {"pem": key.pem}}})
    Attacher(cluster).attest(1, f"dev/{team.name}/web", team.push("web", "1.0.0"), key, RESULT, {
        "scanner": {"uri": "pkg:github/aquasecurity/trivy@0.58", "result": report("trivy", [OLD])}})
    caisson.wait_until(lambda: OLD.id in json.dumps(team.rows("repository=web")), 20, "the verified report")


def trivy_report(packages, findings):
    """packages: package URLs. findings: the package URL, the ID and its aliases of each."""
    def parts(purl):
        return purl.rpartition("/")[2].split("@")

    return {"SchemaVersion": 2, "Results": [{
        "Class": "os-pkgs",
        "Packages": [{"Name": parts(one)[0], "Version": parts(one)[1], "Identifier": {"PURL": one}}
                     for one in packages],
        "Vulnerabilities": [
            {"VulnerabilityID": own, "VendorIDs": aliases, "Severity": "HIGH", "PkgName": parts(purl)[0],
             "InstalledVersion": parts(purl)[1], "PkgIdentifier": {"PURL": purl}}
            for purl, own, *aliases in findings]}]}


def test_attached_reports_are_compared_by_package_urls_and_cves(cluster, tmp_path):
    team, key = Team(cluster, new_name(), None), Signer(tmp_path)
    put_pipeline(cluster, two_stages(team.name, [{"id": "scan", "type": "vulnerabilities", "max": {"critical": 0}}])
                 | {"keys": {"ci": {"pem": key.pem}}})
    deb, newer, npm = "pkg:deb/debian/sqlite3@3.1", "pkg:deb/debian/sqlite3@3.2", "pkg:npm/sqlite3@3.1"
    same = "pkg:npm/same@1.0"

    def push(version, packages, findings):
        Attacher(cluster).attest(1, f"dev/{team.name}/web", team.push("web", version), key, RESULT, {
            # The scanner is upgraded between the releases.
            "scanner": {"uri": f"pkg:github/aquasecurity/trivy@{version}", "result": trivy_report(packages, findings)},
            "metadata": {"scanFinishedOn": datetime.datetime.now(datetime.timezone.utc).isoformat()}})

    push("1.0.0", [deb, same], [(deb, "CVE-2026-1"), (deb, "GHSA-aaaa", "CVE-2026-2"), (deb, "CVE-2026-3"),
                                (deb, "CVE-2026-4"), (same, "CVE-2026-5")])
    team.promote_all("--wait", "20s")
    push("1.1.0", [newer, npm, same], [(npm, "CVE-2026-1"), (newer, "CVE-2026-2"), (newer, "CVE-2026-3"),
                                       (newer, "DSA-1", "CVE-2026-4", "CVE-2026-6")])
    caisson.wait_until(lambda: team.rows()["web"]["vulnerabilities"]["fixed"], 20, "the verified reports")
    row = team.rows("repository=web")["web"]
    assert [[(one["vulnerability"], one["purl"]) for one in row["vulnerabilities"][group]["list"]]
            for group in ("added", "fixed")] == [[("CVE-2026-1", npm), ("DSA-1", newer)], [("CVE-2026-5", same)]]
    assert table(team.diff("--services"))[1][-2:] == ["2 high", "1 high"]
    shown = table(team.diff("--repository", "web"))
    assert ["pkg:deb/debian/sqlite3", "3.1", "3.2"] in shown and ["pkg:npm/sqlite3", "-", "3.1"] in shown, shown
    assert [len(row["packages"][group]) for group in ("added", "removed", "changed")] == [1, 0, 1]

    # A report without a list of packages does not show that they are unchanged.
    push("1.2.0", [], [(deb, "CVE-2026-1")])
    caisson.wait_until(lambda: team.rows()["web"]["vulnerabilities"]["added"], 20, "the third report")
    assert "packages are unknown: no scanner has listed all" in team.diff("--repository", "web")


def test_which_tag_is_current(team):
    cases = {"commits": ("2.0.0", "4815162"), "dates": ("20270101", "20260101"), "calendar": ("2026.1.1", "1.0.0"),
             "abandoned": ("2.0.0-rc.1", "1.6.0"), "next": ("1.6.0", "2.0.0-rc.1"), "branch": ("1.6.0", "0.0.0-main"),
             "numbers": ("1.10.0", "1.9.0"), "late": ("1.6.0", "1.6.0-rc.2")}
    for service, tags in cases.items():
        for tag in tags:
            team.push(service, tag)
    assert {name: (row["after"]["version"], row["other_versions"]) for name, row in team.rows().items()} == {
        **{name: (tags[1], []) for name, tags in cases.items()}, "abandoned": ("1.6.0", ["2.0.0-rc.1"]),
        "next": ("1.6.0", ["2.0.0-rc.1"]), "numbers": ("1.10.0", ["1.9.0"]), "late": ("1.6.0", [])}


def test_a_pre_release_does_not_take_the_channel_of_a_final_release(team):
    team.release("web", "1.4.0", "stable")
    team.push("web", "1.4.1")
    team.push("web", "1.5.0-alpha.0")
    for _ in range(2):
        assert "pre-release" in team.promote_all("--tag", "stable", "--wait", "20s")
    team.push("web", "1.5.0-alpha.1")
    assert "would take stable from 1.4.1" in team.promote_all("--tag", "stable", code=2)
    assert team.revision() == 2
    team.promote_all("--wait", "20s")
    assert team.revision() == 3


def test_no_channel_moves_to_a_lower_version(cluster, team):
    team.release("web", "2.0.0-rc.1", "stable")
    team.release("web", "1.5.0")
    digest = team.push("web", "1.5.1")
    assert "moving stable from 2.0.0-rc.1 to 1.5.1 would be a downgrade" in team.promote_all("--tag", "stable", code=2)
    manifest = cluster.call(1, f"/v2/dev/{team.name}/web/manifests/{digest}").body
    caisson.expect(cluster.put_manifest(1, f"dev/{team.name}/web", "stable", manifest), 201)
    assert team.versions("web") == ("2.0.0-rc.1", "1.5.1", "downgrade")
    assert "has a later image" in team.promote_all(code=2)


def test_hidden_repositories_need_an_explicit_choice(cluster, team):
    team.push("web", "1.0.0")
    team.push("secret", "1.0.0")
    owner = new_user(cluster, "o" + team.name, ["pull", "promote"], f"*/{team.name}/web")
    for options in ((), ("--repositories", "**")):
        assert "could not be compared" in team.promote_all(*options, auth=owner, code=2)
    assert team.revision() == 0
    team.promote_all("--repositories", "*/*/web", "--wait", "20s", auth=owner)
    assert team.revision() == 1
    assert "nothing to promote" not in team.promote_all(auth=owner, code=2)
    assert "no image that you may pull" in team.promote_all("--partial", auth=owner)


def test_rows_name_exceptions_platforms_and_rebuilds(cluster, team):
    def push(tag, *architectures):
        parts = [scanning.image(seed=team.name + tag, architecture=one) for one in architectures]
        scanning.push(cluster, f"dev/{team.name}/multi:{tag}", scanning.index(*parts))
        for part in parts:
            team.worker.scan(part.digest, [], installed="same\t1\n")

    push("1.0.0", "amd64", "arm64", "s390x")
    team.push("web", "1.0.0", [KEPT], installed="b\t1\nc\t1\n")
    team.push("again", "1.0.0")
    team.release("gone", "1.0.0")
    team.promote_all("--wait", "20s")
    push("1.1.0", "amd64", "arm64", "riscv64")
    team.push("web", "1.1.0", [OLD, NEW, NEW._replace(package="zlib")], installed="a\t1\nc\t2\n")
    scanning.push(cluster, f"dev/{team.name}/again:1.0.0", scanning.image(seed=team.name))
    caisson.expect(cluster.call(1, f"/v2/dev/{team.name}/gone/manifests/1.0.0", "DELETE"), 202)
    config, layer, text = cluster.image(team.name + " chart")
    chart = json.loads(text)
    chart["config"]["mediaType"] = "application/vnd.cncf.helm.config.v1+json"
    chart["layers"][0]["mediaType"] = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
    for blob in (config, layer):
        cluster.push_blob(1, f"dev/{team.name}/chart", blob)
    caisson.expect(cluster.put_manifest(1, f"dev/{team.name}/chart", "1.0.0", json.dumps(chart).encode()), 201)

    shown = team.diff("--services")
    rows = {row[0]: row for row in table(shown)}
    assert (rows["again"][3], rows["chart"][-2:], rows["gone"][-2:]) == ("rebuilt", ["-", "-"], ["-", "-"])
    assert re.findall(r"unknown for (\w+)", shown) == ["again"]
    assert "multi: the new image adds linux/riscv64" in shown and "multi: the new image drops linux/s390x" in shown
    assert ("no package changes for linux/amd64\npackages were not compared for linux/arm64, linux/riscv64"
            in team.diff("--repository", "multi"))
    for finding in (OLD, NEW):  # NEW remains uncovered in its other package.
        run(cluster, "exception", "create", finding.id, "--repositories", f"test/{team.name}/web", "--package",
            "libssl3", "--reason", "not reachable", "--until", "2099-01-01")
    for options in (("--services",), ("--repository", "web")):
        shown = team.diff(*options)
        assert "1 critical, 1 high (1 with exception)" in shown
    assert [row[0] for row in table(shown)[-4:]] == ["a", "b", "c", "zlib"]


def test_several_stages_must_need_the_same_images(cluster, team):
    document = two_stages(team.name)
    document["stages"].append({**document["stages"][1], "name": "demo", "repos": f"demo/{team.name}/*"})
    put_pipeline(cluster, document)
    both = ("--to", "test", "--to", "demo", "--wait", "20s")

    def digests(image):
        answers = [cluster.call(1, f"/v2/{stage}/{team.name}/{image}") for stage in ("test", "demo")]
        return [caisson.digest_of(one.body) if one.status == 200 else None for one in answers]

    first = team.push("web", "1.0.0")
    team.promote_all(*both)
    assert digests("web/manifests/1.0.0") == [first, first]

    second = team.push("web", "1.1.0")
    team.promote_all("--to", "test", "--wait", "20s")
    api = team.push("api", "1.0.0")
    assert "test and demo do not need the same images" in team.promote_all(*both, code=2)
    assert digests("web/manifests/1.1.0") == [second, None] and digests("api/manifests/1.0.0") == [None, None]
    team.promote_all(*both, "--repositories", "*/*/api")
    assert digests("api/manifests/1.0.0") == [api, api]

    # The first stage has the image already, so only the second gets a promotion.
    said = team.promote_all(*both)
    assert "stage test already has" in said and "nothing to promote" not in said and "Changes for demo:" in said
    assert digests("web/manifests/1.1.0") == [second, second]
    said = team.promote_all(*both, "--repositories", "*/*/api", "-o", "json")
    assert said.count('"services"') == 1 and "no image that is new to test or demo" in said


def test_more_services_than_one_promotion_holds(cluster, team):
    manifest = json.dumps({"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json",
                           "manifests": []}).encode()
    for i in range(201):
        caisson.expect(cluster.put_manifest(1, f"dev/{team.name}/s{i}", "1.0.0", manifest,
                                            "application/vnd.oci.image.index.v1+json"), 201)
    assert re.search("201 services differ.*200 images.*--repositories", team.promote_all(code=1))
    assert team.revision() == 0


@pytest.mark.slow
def test_the_web_ui_shows_and_promotes_the_difference(cluster, team, open_browser):
    team.release_twice()
    team.withdraw_api()
    team.set_gates(REVIEW)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/stage/{team.name}/test", "a", "Compare dev with test")
    page.press("a", "Compare dev with test")
    page.press(".services a", "web")
    page.until("summary", "Packages: 1 changed, 1 added, 1 removed")
    page.press("a", "All services")
    page.until(".left-out", "api: stage test has a later image")
    page.press("a", "Promote 2 services to test")
    page.press("label", "stable")
    page.until("li", "web: 1.1.0, stable")
    page.press("button", "Promote to test")
    page.until(".lead", "Waiting for approval")
    assert re.search(r"web\s+1\.0\.0\s+1\.1\.0.*1 high\s+1 critical", page.text(".services"), re.S)
    page.press(".services a", "web")
    page.until("summary", "Fixed vulnerabilities: 1")
    asked, = cluster.call(1, f"/api/v1/promotions?pipeline={team.name}&state=open").json()["promotions"]
    assert [[tag["name"] for tag in item["tags"]] for item in asked["items"]] == [
        ["0.1.0", "stable"], ["1.1.0", "stable"]]
    assert [one for one in page.errors() if "Failed to load resource" not in one] == []
