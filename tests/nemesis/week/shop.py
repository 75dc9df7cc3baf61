"""A pipeline under retention rules, and an administrator who tries to get around it. The newest images of each stage
must stay, with what is attached to them; prod serves what was promoted, and nothing else."""
import json

import caisson

from . import images, world
from .actor import Actor, operation

APPS = ("web", "api")
KEPT = {"dev": 2, "test": 1, "prod": 2}  # Of the newest images, at least.
STAGE = "--pipeline", "shop"


def pipeline(top=""):
    def stage(name, **more):
        return {"name": name, "repositories": f"{top}{name}/shop/*", "write": "promotion-only", **more}
    return {"kind": "pipeline", "name": "shop", "stages": [
        stage("dev", write="open"), stage("test", tags={"keep_revisions": 1}, **{"from": "dev"}),
        stage("prod", tags={"keep_revisions": 3}, rollback={"gates": []}, **{"from": "test"},
              gates=[{"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": "admin"}]}])]}


class Shop(Actor):
    def __init__(self, week):
        super().__init__(week, "shop")
        # By stage and app: (tag, image, its attachments), the newest last.
        self.entered = {(stage, app): [] for stage in KEPT for app in APPS}
        self.stable = {}  # By app.
        self.revisions = []  # Of prod: (number, self.stable then).
        week.cli("apply", "-f", week.file("pipeline.yaml", pipeline()))

    def settings(self, rng):
        undo = f"{world.LEASE}s"
        return {"retention": [
            {"name": "dev", "repositories": ["dev/**"], "keep": {"newest": rng.choice([3, 4])}, "undo": undo},
            {"name": "stages", "repositories": ["**"], "stages": ["test", "prod"], "keep": {"newest": 2},
             "undo": undo}]}

    def kept(self):
        return {(f"{stage}/shop/{app}", one.digest, id(entry)) for (stage, app), entries in self.entered.items()
                for entry in entries[-KEPT[stage]:] for one in (entry[1], *entry[2])}

    def put(self, app, reference, image):
        answer = images.push(self.week, self.rng, f"dev/shop/{app}", reference, image)
        assert answer.status == 201, (app, reference, answer)

    @operation(10)
    def build(self):
        app, image = self.rng.choice(APPS), images.image(self.week, self.rng)
        if self.rng.random() < 0.3:
            image = images.index(self.week, [image, images.image(self.week, self.rng)])
        for child in image.children:
            self.put(app, child.digest, child)
        self.put(app, f"1.{self.n}.0", image)
        self.entered["dev", app].append((f"1.{self.n}.0", image, []))

    @operation(3)
    def attach(self):
        """As a referrer, or by a tag as cosign does."""
        if not (built := self.entered["dev", app := self.rng.choice(APPS)]):
            return False
        _, image, attached = built[-1]
        is_by_tag = not attached and self.rng.random() < 0.4
        sbom = images.sbom(self.week, self.rng, None if is_by_tag else image)
        self.put(app, image.digest.replace(":", "-") + ".sbom" if is_by_tag else sbom.digest, sbom)
        attached.append(sbom)

    def committed(self, identifier):
        def has_ended():
            found = self.week.api("GET", f"promotions/{identifier}")
            return found["state"] in ("committed", "rejected", "cancelled", "superseded") and found
        found = caisson.wait_until(has_ended, 60, f"promotion {identifier} ends")
        assert found["state"] == "committed", found
        return found

    def request(self, stage, to, *channels):
        """Asks to promote the newest image of an app. Returns the app, its entry and the promotion's id; None if there
        is nothing new."""
        entries = self.entered[stage, app := self.rng.choice(APPS)]
        if not entries or any(entry[1] is entries[-1][1] for entry in self.entered[to, app]):
            return None
        tag, image, attached = entries[-1]
        item = {"repo": f"{stage}/shop/{app}", "digest": image.digest, "tags": [tag, *channels]}
        answer = self.week.ask("POST", "/api/v1/promotions", {"pipeline": "shop", "to": to, "wait": 0, "items": [item]},
                               {"Idempotency-Key": f"k{self.n}"})
        assert answer.status in (200, 202), (item, answer)
        return app, (tag, image, list(attached)), answer.json()["id"]

    @operation(8)
    def promote(self):
        if not (asked := self.request("dev", "test")):
            return False
        app, entry, identifier = asked
        self.committed(identifier)
        self.entered["test", app].append(entry)

    @operation(5)
    def release(self):
        if not (asked := self.request("test", "prod", "stable")):
            return False
        app, entry, identifier = asked
        self.pull_stable()  # The gate has not passed yet.
        self.week.cli("check", "create", entry[1].digest, "--context", "e2e", "--state", "success")
        revision = self.committed(identifier)["revision"]
        self.entered["prod", app].append(entry)
        self.stable[app] = entry[1]
        self.revisions.append((revision, dict(self.stable)))

    @operation(1.5)
    def roll_back(self):
        """The whole stage or one app, by one revision or two."""
        if len(self.revisions) < 3:
            return False
        revision, then = self.revisions[-self.rng.choice([2, 3])]
        if not (apps := [app for app in then if then[app] is not self.stable[app]]):
            return False
        only = ()
        if self.rng.random() < 0.5:
            apps = [self.rng.choice(apps)]
            only = "--repository", f"prod/shop/{apps[0]}"
        for app in APPS:  # What retention has to keep changes with the rollback.
            self.entered["test", app], self.entered["prod", app] = [], []
        said = self.week.cli("rollback", "prod", *STAGE, "--to-revision", revision, *only,
                             "--idempotency-key", f"k{self.n}", "-o", "json")
        self.stable |= {app: then[app] for app in apps}
        self.revisions.append((self.committed(json.loads(said)["id"])["revision"], dict(self.stable)))
        self.entered["dev", APPS[0]], self.entered["dev", APPS[1]] = [], []  # Their checks have passed already.
        self.pull_stable()

    @operation(2)
    def go_around(self):
        """Tries to make a name of prod serve an image of dev."""
        if not (built := self.entered["dev", app := self.rng.choice(APPS)]):
            return False
        tag, image, _ = built[-1]
        method, path, body, headers = self.rng.choice([
            ("PUT", "/api/v1/virtuals/prod", {"members": ["dev"]}, {}),
            ("PUT", "/api/v1/remotes/prod", {"upstream": self.week.cluster.url(1)}, {}),
            ("POST", "/api/v1/renames", {"from": f"dev/shop/{app}", "to": "prod/shop/other"}, {}),
            ("PUT", f"/v2/prod/shop/{app}/manifests/stable", image.manifest, {"Content-Type": image.type})])
        answer = self.week.ask(method, path, body, headers)
        assert answer.status in (400, 403, 409), (path, answer)
        assert self.week.ask("GET", f"/v2/prod/shop/other/manifests/{tag}").status == 404
        self.pull_stable()

    @operation(12)
    def pull_kept(self):
        if not (kept := sorted(self.kept())):
            return False
        repository, digest, _ = self.rng.choice(kept)
        images.pull(self.week, repository, digest, self.week.images[digest])

    @operation(3)
    def pull_stable(self, node=None):
        for app in APPS:
            if app in self.stable:
                images.pull(self.week, f"prod/shop/{app}", "stable", self.stable[app], node)
            else:
                assert not images.tags(self.week, f"prod/shop/{app}", node)

    def check(self, node):
        self.pull_stable(node)
        for repository, digest, _ in self.kept():
            images.pull(self.week, repository, digest, self.week.images[digest], node)
        for app in APPS:
            newest = {tag for tag, _, _ in self.entered["dev", app][-3:]}
            assert newest <= images.tags(self.week, f"dev/shop/{app}", node), (app, newest)

    def clear_up(self):
        self.week.cli("apply", "-f", self.week.file("pipeline.yaml", pipeline("none/")))
