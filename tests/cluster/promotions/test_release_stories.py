"""Stories about releases with the tags that real teams use, told through the command line.
tests/unit/promotions/promotion_releases.c has many more cases of the rules themselves."""
import json
import shlex
import subprocess

import pytest

import caisson
import command
import pipelines
from accounts import new_user
from api import put_json
from caisson import wait_until

REVIEW = {"id": "review", "type": "approvals", "rules": [{"min": 1}], "requesterMayApprove": True,
          "builderMayApprove": True}
AUTO = {"auto": "newest", "gates": [REVIEW]}


class Team:
    """A pipeline of its own. An image is named after its first tag, and `+` joins the tags of one image. In commands,
    `test/web` stands for the service's repository in that stage."""

    def __init__(self, cluster, test=None, prod=None):
        self.cluster, self.digests = cluster, {}
        self.name = pipelines.new_pipeline(cluster, test=test, prod=prod)

    def attempt(self, line, auth=None):
        words = [word.replace("/", f"/{self.name}/", 1) if word.startswith(("dev/", "test/", "prod/")) else
                 word.replace("PIPELINE", self.name) for word in shlex.split(line)]
        return subprocess.run([caisson.BINARY, *words], env=command.environment(self.cluster, auth), text=True,
                              capture_output=True, timeout=60, check=False)

    def run(self, line, code=0, auth=None):
        done = self.attempt(line, auth)
        assert done.returncode == code, (line, done.stdout, done.stderr)
        return done.stdout + done.stderr

    def data(self, line):
        return json.loads(self.attempt(line + " -o json").stdout)

    def push(self, tags, service="web", image=None):
        image = image or tags.split("+")[0]
        for tag in tags.split("+"):
            self.digests[image] = self.cluster.push_image(1, f"dev/{self.name}/{service}", tag, self.name + image)
        return self.digests[image]

    def promote(self, source, tags, image=None, service="web", code=0):
        options = "".join(f" --tag {tag}" for tag in tags.split("+")) + (" --wait 20s" if code == 0 else "")
        return self.run(f"promote {source}/{service}@{self.digests[image or tags.split('+')[0]]}{options}", code)

    def to_test(self, *releases, service="web"):
        for tags in releases:
            self.push(tags, service)
            said = self.promote("dev", tags, service=service)
        return said

    def to_prod(self, *releases):
        for tags in releases:
            self.to_test(tags)
            said = self.promote("test", tags)
        return said

    def image_of(self, digest):
        return next((image for image, known in self.digests.items() if known == digest), None)

    def under(self, reference):
        """Returns the image that a name such as prod/web:stable points to, or None."""
        stage, service, tag = reference.replace(":", "/").split("/")
        answer = self.cluster.call(2, f"/v2/{stage}/{self.name}/{service}/manifests/{tag}", "HEAD")
        return self.image_of(answer.headers["Docker-Content-Digest"]) if answer.status == 200 else None

    def pinned(self, options=""):
        lock = self.data(f"stage lockfile prod --pipeline PIPELINE {options}")
        return [self.image_of(image["digest"]) for image in lock["images"]]

    def leader(self):
        """Returns the leader of prod, after checking that the lockfile and the diff agree on it."""
        row, = self.data("stage diff test prod --pipeline PIPELINE --repository web")["services"]
        assert self.pinned() == [self.image_of(row["before"]["digest"])]
        return self.image_of(row["before"]["digest"])

    def states(self, stage="prod"):
        path = f"/api/v1/environments/{stage}?pipeline={self.name}&versions=true"
        repository, = self.cluster.call(3, path).json()["repositories"]
        return {self.image_of(tag["digest"]): tag["release"]["state"] for tag in repository["tags"]}

    def waiting(self):
        listed = self.cluster.call(1, f"{pipelines.PROMOTIONS}?pipeline={self.name}&state=open").json()["promotions"]
        return sorted(listed, key=lambda promotion: promotion["id"])

    def wait_for_tags(self, *tags):
        """Returns the open promotion that has all these tags."""
        return wait_until(lambda: next((promotion for promotion in self.waiting() if all(
            f'"{tag}"' in json.dumps(promotion["items"]) for tag in tags)), None), 30, f"a promotion of {tags}")

    def all_from(self, options="", code=0):
        return self.run(f"promote --all-from test --pipeline PIPELINE --wait 20s {options}", code)


def a_rollback_needs_no_channel(team):
    team.to_prod("9fc0a1b", "0a1b2c3")
    team.run("rollback prod/web --wait 20s")
    assert team.leader() == "9fc0a1b" and team.pinned() == ["9fc0a1b"]
    assert team.states() == {"9fc0a1b": "current", "0a1b2c3": "withdrawn"} and team.under("prod/web:0a1b2c3")


def a_rolled_back_release_stays_out_of_prod(team):
    team.to_test("1.0.0+stable", "1.1.0+stable")
    team.promote("test", "1.1.0+stable", code=3)
    waiting, = team.waiting()
    assert waiting["id"] in team.run("rollback test/web --wait 20s")
    team.attempt(f"approve {waiting['id']}")
    assert "was rolled back in stage test" in team.attempt(f"why {waiting['id']}").stdout
    assert team.under("prod/web:stable") is None


def a_channel_that_moved_in_a_second_step_is_rolled_back(team):
    team.to_prod("1.0.0+stable", "1.1.0+canary")
    team.promote("test", "stable", image="1.1.0")
    assert "web canary: 1.1.0 -> 1.0.0" in team.run("rollback prod/web --wait 20s")
    assert team.leader() == "1.0.0" and team.states() == {"1.0.0": "current", "1.1.0": "withdrawn"}
    assert team.pinned("--tag canary") == team.pinned("--tag stable") == ["1.0.0"]
    assert "warning" not in team.run("image withdraw prod/web:1.1.0 --delete-tags --wait 20s")


def a_platform_is_withdrawn_with_its_index(team):
    team.to_test("1.0.0")
    platform, repository = team.push("build", image="amd64"), f"dev/{team.name}/web"
    child = {"mediaType": caisson.MANIFEST, "digest": platform, "size": len(team.cluster.image(team.name + "amd64")[2])}
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [child]}).encode()
    assert team.cluster.put_manifest(1, repository, "1.1.0", index, caisson.INDEX).status == 201
    team.run("promote dev/web:1.1.0 --wait 20s")
    assert "is a platform" in team.run(f"image withdraw test/web@{platform}", code=64)
    assert "tag delete" in team.run("image withdraw dev/web:1.1.0", code=64)
    team.run("rollback test/web --wait 20s")
    assert "was rolled back in stage test" in team.run(f"promote test/web@{platform} --tag 1.1.0", code=3)


def a_backport_stands_beside_the_leader(team):
    assert "2.0.0 remains the head" in team.to_prod("2.0.0+stable", "1.9.1")
    assert team.states() == {"2.0.0": "current", "1.9.1": "current"}
    assert team.leader() == "2.0.0" and team.pinned("--tag 1.9.1") == ["1.9.1"]


def a_channel_outranks_a_version(team):
    pipelines.put_pipeline(team.cluster, {**pipelines.stages(team.name, []), "forwardOnly": False})
    team.to_prod("1.0.0+stable", "1.1.0+stable", "1.0.0+stable")
    assert team.leader() == "1.0.0" and team.pinned() == ["1.0.0"]
    assert team.states() == {"1.0.0": "current", "1.1.0": "replaced"}


def variants_are_promoted_together(team):
    team.to_prod("1.2.3", "1.2.3-alpine")
    team.to_test("1.2.4", "1.2.4-alpine", "1.2.4-debug")
    assert "1.2.4-debug" in team.all_from("--tag latest")
    assert [team.under(f"prod/web:{tag}") for tag in ("1.2.4", "1.2.4-alpine", "1.2.4-debug", "latest")] == [
        "1.2.4", "1.2.4-alpine", None, "1.2.4"]


def a_major_tag_keeps_its_release_current(team):
    team.to_prod("1.8.0+1.8+1", "1.9.1+1.9+1", "2.0.0+2.0+2")
    assert team.states() == {"1.8.0": "replaced", "1.9.1": "current", "2.0.0": "current"}
    assert team.data("image list --stage prod --pipeline PIPELINE")["totals"]["images"] == 2


def retention_keeps_an_undeclared_channel(team):
    team.to_prod("1.8.0", "1.9.0+stable", *(f"2.0.0-rc.{n}+next" for n in range(1, 23)))
    team.run("retention create PIPELINE --repositories prod/* --stage prod --keep-newest 10 --yes")
    listed = f"/v2/prod/{team.name}/web/tags/list"  # A pull would keep the tag.
    wait_until(lambda: "2.0.0-rc.1" not in team.cluster.call(2, listed).json()["tags"], 30, "the removal of rc.1")
    team.run("retention delete PIPELINE --yes")
    assert team.leader() == team.under("prod/web:stable") == team.under("prod/web:1.9.0") == "1.9.0"
    assert team.under("prod/web:1.8.0") and team.under("prod/web:2.0.0-rc.2"), "a rollback of either channel needs them"


def a_retag_is_promoted(team):
    team.to_prod("1.0.0")
    team.promote("dev", "1.1.0", image="1.0.0")
    team.all_from()
    assert team.under("prod/web:1.1.0") == "1.0.0"


def an_old_scheme_is_withdrawn(team):
    assert "24.11.0 remains the head" in team.to_prod("24.10.0", "24.11.0", "1.0.0")
    team.run("image withdraw prod/web:24.11.0 --wait 20s")
    assert team.leader() == "24.10.0"
    team.run("image withdraw prod/web:24.10.0 --wait 20s")
    assert team.states() == {"24.10.0": "withdrawn", "24.11.0": "withdrawn", "1.0.0": "current"}
    assert "withdrawn already" in team.run("image withdraw prod/web:24.11.0")
    assert "no release before 1.0.0" in team.run("image withdraw prod/web:1.0.0", code=2)


def a_deleted_version_stays_taken(team):
    team.to_prod("1.0.0", "1.1.0")
    approver = pipelines.new_approver(team.cluster, "ann" + team.name, "prod/**")
    assert "permission delete" in team.attempt("rollback prod/web --delete-tags", auth=approver).stderr
    team.run("rollback prod/web --delete-tags --wait 20s")
    assert team.cluster.call(3, f"/v2/prod/{team.name}/web/tags/list").json()["tags"] == ["1.0.0"]
    team.to_test("1.1.1")
    assert "a new, higher version" in team.promote("test", "1.1.0", image="1.1.1", code=4)
    assert team.under("prod/web:1.1.0") is None


def a_service_is_retired(team):
    team.to_prod("1.0.0+stable", "1.1.0+stable")
    assert "--delete-tags" in team.run("image withdraw prod/web", code=64)
    team.run("image withdraw prod/web --delete-tags --wait 20s")
    assert team.data("image list --stage prod --pipeline PIPELINE")["totals"]["images"] == 0
    team.run(f"stage report prod --pipeline PIPELINE --since 1d --file {team.cluster.dir}/{team.name}.json")
    assert "withdrawn" in team.attempt("promote --all-from test --pipeline PIPELINE --wait 20s").stdout
    assert "has no image" in team.run("stage lockfile prod --pipeline PIPELINE", code=1)


def one_build_is_one_automatic_release(team):
    for tags in "1.2.3+1.2+latest", "1.2.4+1.2+latest":
        team.push(tags)
        team.run(f"approve {team.wait_for_tags(*tags.split('+'))['id']}")
        wait_until(lambda tags=tags: team.under("test/web:latest") == tags[:5], 20, "the commit")
    team.run("rollback test/web", code=3)
    team.run(f"approve {team.waiting()[0]['id']}")
    wait_until(lambda: team.under("test/web:1.2") == team.under("test/web:latest") == "1.2.3", 20, "the rollback")


def an_automatic_commit_leaves_other_releases_waiting(team):
    team.push("1.0.0", "api", "api"), team.push("1.0.0")
    team.run("promote dev/api:1.0.0 dev/web:1.0.0 --wait 20s")
    team.to_test("2.0.1", "1.9.1", service="pay")
    team.to_test("1.0.1")
    for tag in "1.0.1", "1.9.1":
        team.run(f"approve {team.wait_for_tags(tag)['id']}")
    wait_until(lambda: team.under("prod/web:1.0.1") and team.under("prod/pay:1.9.1"), 20, "both commits")
    assert [[team.image_of(item["digest"]) for item in promotion["items"]] for promotion in team.waiting()] == [
        ["api"], ["2.0.1"]]


def the_highest_waiting_version_commits(team):
    team.to_test("1.1.0", "1.1.2", "1.1.1")
    team.run("stage freeze prod --pipeline PIPELINE --reason weekend")
    for version in "1.1.0", "1.1.2", "1.1.1":
        team.promote("test", version + "+stable", code=2)
    team.run("stage unfreeze prod --pipeline PIPELINE --yes")
    wait_until(lambda: not team.waiting(), 20, "the end of all three")
    assert [team.under(f"prod/web:{tag}") for tag in ("stable", "1.1.0", "1.1.1")] == ["1.1.2", None, None]


def slow(story, **settings):
    return pytest.param(story, settings, marks=pytest.mark.slow, id=story.__name__)


def quick(story, **settings):
    return pytest.param(story, settings, id=story.__name__)


@pytest.mark.parametrize("story, settings", [
    quick(a_rollback_needs_no_channel),
    quick(a_rolled_back_release_stays_out_of_prod, prod={"gates": [REVIEW]}),
    slow(a_channel_that_moved_in_a_second_step_is_rolled_back),
    slow(a_platform_is_withdrawn_with_its_index),
    slow(a_backport_stands_beside_the_leader),
    slow(a_channel_outranks_a_version),
    slow(variants_are_promoted_together),
    slow(a_major_tag_keeps_its_release_current),
    slow(retention_keeps_an_undeclared_channel),
    slow(a_retag_is_promoted),
    quick(an_old_scheme_is_withdrawn),
    slow(a_deleted_version_stays_taken),
    slow(a_service_is_retired),
    slow(one_build_is_one_automatic_release, test=AUTO),
    slow(an_automatic_commit_leaves_other_releases_waiting, prod=AUTO),
    slow(the_highest_waiting_version_commits),
])
def test_story(cluster, story, settings):
    story(Team(cluster, **settings))


@pytest.mark.slow
def test_a_rollback_of_one_service_holds_only_that_one(cluster):
    team = Team(cluster, test={"auto": "newest"})
    developer = new_user(cluster, "web" + team.name, ["pull", "push"], f"*/{team.name}/web")
    for image in "first", "second":
        team.push("main", image=image)
        wait_until(lambda image=image: team.under("test/web:main") == image, 20, "the automatic promotion")
    assert "will be held" in team.run("rollback test/web --wait 20s", auth=developer)
    team.push("main", image="third"), team.push("main", "pay", "pay")
    wait_until(lambda: team.under("test/pay:main"), 20, "the other service")
    assert team.under("test/web:main") == "first" and team.waiting()[0]["state"] == "blocked"
    other = new_user(cluster, "pay" + team.name, ["pull", "push"], f"*/{team.name}/pay")
    assert f"{team.name}/web" in team.run("hold list", auth=developer)
    assert f"{team.name}/web" not in team.run("hold list", auth=other)


@pytest.mark.slow
def test_a_rollback_over_more_releases_than_one_promotion_holds(cluster):
    team = Team(cluster)
    team.to_test("1.0.0")
    for start in 1, 106:
        items = [{"repo": f"dev/{team.name}/web", "digest": team.push(f"1.0.{n}"), "tags": [f"1.0.{n}"]}
                 for n in range(start, start + 105)]
        request = {"pipeline": team.name, "to": "test", "items": items, "wait": 30}
        assert put_json(cluster, 1, pipelines.PROMOTIONS, request, "POST").status == 200
    assert "needs 2 promotions" in team.run("rollback test/web --to-revision 1 --delete-tags --wait 20s")
    assert team.states("test") == {"1.0.0": "current"}
