"""Two services that are released to two regions by linked promotions, past vulnerabilities and freezes. An exception or
an exemption must admit what it names, and nothing else. After each change, every open promotion is compared with the
model."""
import collections
import dataclasses
import datetime
import fnmatch

import caisson
import scan_worker
import signer
from upstream import EMPTY, descriptor

from . import images
from .actor import Actor, operation

APPS, REGIONS, PEOPLE = ("web", "api"), ("eu", "us"), ("ann", "ben")
PASSWORD = "a password for emergencies"
PACKAGE = "libssl3"

# package: None for any.
Accepted = collections.namedtuple("Accepted", "vulnerability repositories package")


@dataclasses.dataclass
class Promotion:
    identifier: str
    target: str
    tag: str
    image: images.Image
    report: images.Image
    vulnerability: str  # Its only one, which is in PACKAGE.
    exempted: dict = dataclasses.field(default_factory=dict)  # By person: the ids of the freezes.


def pipeline(pem, top=""):
    return {"pipeline": "fix", "keys": {"key": {"pem": pem}}, "stages": [
        {"name": "dev", "repos": f"{top}fix/dev/*", "write": "open"},
        *({"name": region, "repos": f"{top}fix/{region}/*", "write": "promotion-only", "from": "dev",
           "override": {"users": list(PEOPLE), "min": 2, "freezes": True},
           "gates": [{"id": "scan", "type": "vulnerabilities", "max": {"high": 0}}]} for region in REGIONS)]}


def in_seconds(seconds):
    return (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=seconds)).isoformat()


class Hotfixes(Actor):
    pause = 1

    def __init__(self, week):
        super().__init__(week, "hotfixes")
        self.signer = signer.Signer(week.cluster.dir)
        self.open, self.committed = [], []
        self.exceptions = {}  # Those in force, by name.
        self.freezes, self.quarantined = set(), set()  # Ids, and digests.
        for name in PEOPLE:
            week.api("PUT", f"users/{name}", {
                "password": PASSWORD, "bindings": [{"actions": ["pull", "approve"], "repositories": "fix/**"}]})
        week.api("PUT", "pipelines/fix", pipeline(self.signer.pem))

    # --- the model ---

    def obstacles(self, promotion):
        """Returns the codes of the checks that must stop the promotion. A quarantine hides a freeze."""
        codes = set()
        if not any(one.vulnerability == promotion.vulnerability and one.package in (None, PACKAGE) and
                   fnmatch.fnmatchcase(promotion.target, one.repositories) for one in self.exceptions.values()):
            codes.add("VULNERABILITY_THRESHOLD")
        if promotion.image.digest in self.quarantined:
            codes.add("QUARANTINED")
        elif any(self.freezes - promotion.exempted.get(person, set()) for person in PEOPLE):
            codes.add("FROZEN")
        return codes

    def decided(self, promotion, expected):
        """Returns whether the promotion has reached the expected state. Fails if it has reached another."""
        found = self.week.api("GET", f"promotions/{promotion.identifier}/explain")
        if found["state"] in ("committed", "rejected", "cancelled", "superseded"):
            assert found["state"] == "committed" and not expected, (promotion, expected, self.exceptions, found)
            return True
        gates = [one for one in found["gates"] if one["type"] in ("vulnerabilities", "freeze", "quarantine")]
        if any(one["result"] == "pending" for one in gates):
            return False
        failed = {one["code"] for one in gates if one["result"] == "fail"}
        assert failed == expected, (promotion, expected, self.exceptions, gates)
        return bool(expected)

    def compare(self):
        for promotion in list(self.open):
            expected = self.obstacles(promotion)
            caisson.wait_until(lambda one=promotion, codes=expected: self.decided(one, codes), 60,
                               f"{promotion} is stopped by {expected or 'nothing, and commits'}")
            if not expected:
                images.pull(self.week, promotion.target, promotion.tag, promotion.image)
                self.open.remove(promotion)
                self.committed.append(promotion)

    # --- steps ---

    def scan_report(self, image, vulnerability):
        envelope = self.signer.attestation(image.digest, scan_worker.RESULT, {
            "scanner": {"uri": scan_worker.URIS["trivy"],
                        "result": scan_worker.report("trivy", [scan_worker.Finding(vulnerability, package=PACKAGE)])},
            "metadata": {"scanFinishedOn": in_seconds(0)}})
        return images.Image(self.week, {
            "mediaType": caisson.MANIFEST, "artifactType": signer.DSSE, "config": descriptor(b"{}", EMPTY),
            "layers": [descriptor(envelope, signer.DSSE)], "subject": descriptor(image.manifest, image.type)},
            blobs=[b"{}", envelope])

    def request(self):
        """Asks to promote a new image of each app to both regions. Both have the same, new vulnerability. Returns one
        of the four promotions."""
        tag, vulnerability = f"1.{self.n}.0", f"CVE-2026-{1000 + self.n}"
        for app in APPS:
            image = images.image(self.week, self.rng)
            report = self.scan_report(image, vulnerability)
            for reference, what in (tag, image), (report.digest, report):
                answer = images.push(self.week, self.rng, f"fix/dev/{app}", reference, what)
                assert answer.status == 201, (app, reference, answer)
            answer = self.week.ask("POST", "/api/v1/promotions", {
                "pipeline": "fix", "to": list(REGIONS), "wait": 0, "items": [{"repo": f"fix/dev/{app}", "tag": tag}]},
                {"Idempotency-Key": f"fix-{self.n}-{app}"})
            body = answer.json()  # If a gate has failed already, the answer is an error with the same document.
            made = (body["errors"][0]["detail"] if "errors" in body else body)["promotions"]
            assert [one["to"] for one in made] == list(REGIONS), answer
            self.open += [Promotion(one["id"], f"fix/{one['to']}/{app}", tag, image, report, vulnerability)
                          for one in made]
        self.compare()
        return self.rng.choice(self.open)

    def put_exception(self, name, accepted, until):
        return self.week.ask("PUT", f"/api/v1/exceptions/{name}-{self.n}", {
            **{key: value for key, value in accepted._asdict().items() if value}, "until": until, "reason": name})

    def accept(self, name, *fields):
        answer = self.put_exception(name, Accepted(*fields), "2099-01-01")
        assert answer.status == 200, answer
        self.exceptions[name] = Accepted(*fields)
        self.compare()

    def delete(self, name):
        self.week.api("DELETE", f"exceptions/{name}-{self.n}", if_repeated=[404])
        del self.exceptions[name]
        self.compare()

    def accept_until_expired(self, *fields):
        """Needs a freeze. During a fault, the time can pass before the request arrives, which is then sent again."""
        def is_stored():
            answer = self.put_exception("expired", Accepted(*fields), in_seconds(0.5))
            assert answer.status == 200 or b"has already passed" in answer.body, answer
            return answer.status == 200
        caisson.wait_until(is_stored, 60, "the exception is stored")
        caisson.wait_until(lambda: self.week.api("GET", f"exceptions/expired-{self.n}")["state"] == "expired", 60,
                           "the exception expires")
        self.compare()

    def holds(self, kind):
        """Returns the ids of its holds. A request that was repeated may have created several."""
        return {one["id"] for one in self.week.api("GET", "holds")["holds"] if one["reason"] == f"fix: {kind}"}

    def freeze(self):
        self.week.api("POST", "holds", {"pipeline": "fix", "reason": "fix: freeze"})
        before, self.freezes = self.freezes, self.holds("freeze")
        assert self.freezes > before, (before, self.freezes)
        self.compare()

    def quarantine(self, digest):
        self.week.api("POST", "quarantines", {"digest": digest, "reason": "fix: quarantine"})
        self.quarantined.add(digest)
        self.compare()

    def lift(self, kind):
        for identifier in self.holds(kind):
            self.week.api("DELETE", f"holds/{identifier}", if_repeated=[404])
        (self.freezes if kind == "freeze" else self.quarantined).clear()
        self.compare()

    def exempt(self, promotion):
        """Something else must still stop the promotion."""
        for person in PEOPLE:
            answer = self.week.ask("POST", f"/api/v1/promotions/{promotion.identifier}/overrides",
                                   {"freeze": True, "reason": "checkout is down"}, auth=(person, PASSWORD))
            assert answer.status in (200, 202), answer
            promotion.exempted[person] = set(self.freezes)
            self.compare()

    def give_up(self):
        while self.open:
            self.week.api("POST", f"promotions/{self.open.pop().identifier}/cancel", {}, if_repeated=[409])
        for name in list(self.exceptions):
            self.delete(name)
        self.check(None)

    # --- operations ---

    @operation(1)
    def make_exceptions(self):
        chosen = self.request()
        cve, target, app = chosen.vulnerability, chosen.target, chosen.target.rpartition("/")[2]
        self.accept("other-vulnerability", cve + "1", target, None)
        self.accept("other-package", cve, target, PACKAGE[:-1])
        self.accept("source", cve, f"fix/dev/{app}", None)
        self.freeze()
        self.accept("deleted", cve, "fix/**", None)
        self.delete("deleted")
        self.accept_until_expired(cve, "fix/**", None)
        self.lift("freeze")
        self.week.api("DELETE", f"exceptions/expired-{self.n}", if_repeated=[404])
        self.accept("exact", cve, target, self.rng.choice([None, PACKAGE]))
        assert len(self.open) == 3 and chosen not in self.open
        self.accept("all-regions", cve, f"fix/*/{app}", None)
        assert len(self.open) == 2
        self.give_up()

    @operation(1)
    def exempt_from_freezes(self):
        chosen = self.request()
        self.freeze()
        self.exempt(chosen)  # The vulnerability still stops it,
        self.freeze()
        self.accept("all", chosen.vulnerability, "fix/**", None)  # then the later freeze,
        self.quarantine(chosen.image.digest)
        self.exempt(chosen)  # and then the quarantine.
        self.lift("quarantine")
        assert len(self.open) == 3 and chosen not in self.open
        self.lift("freeze")
        assert not self.open
        self.give_up()

    def evidence(self):
        return {caisson.digest_of(one.report.blobs[-1]) for one in self.committed}

    def check(self, node):
        for target in (f"fix/{region}/{app}" for region in REGIONS for app in APPS):
            admitted = {one.tag for one in self.committed if one.target == target}
            assert images.tags(self.week, target, node) == admitted, (target, admitted)

    def clear_up(self):
        self.week.api("PUT", "pipelines/fix", pipeline(self.signer.pem, "none/"))
