"""With default settings, a rollback holds and a lockfile pins each channel's head. Each test uses the command line, and
follows its advice as printed."""
import contextlib
import json
import re
import shlex

import pytest

import caisson
import command
from pipelines import new_name, put_pipeline, two_stages
from tagging_team import REVISION


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        caisson.wait_until(lambda: cluster.status(1)["level"] >= 12, 60, "feature level 12")
        yield cluster


class Shop:
    """A pipeline from dev to test. An image is named after the tag with which it was first built."""

    def __init__(self, node, **settings):
        self.node, self.name = node, put_pipeline(node, two_stages(new_name(), **settings))
        self.dev, self.web, self.images = f"dev/{self.name}/web", f"test/{self.name}/web", {}

    def __call__(self, *words, code=0):
        return command.run(self.node, *words, node=1, code=code)

    def build(self, tag, image=None, commit=None, service="web"):
        """image: give this earlier image the tag, or else build a new one under this name."""
        repository, image = f"dev/{self.name}/{service}", image or tag
        config = json.dumps({"architecture": "amd64", "os": "linux", "config": {
            "Env": [f"BUILD={self.name} {image}"], "Labels": {REVISION: commit} if commit else {}}}).encode()
        manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST, "layers": [], "config": {
            "mediaType": caisson.CONFIG, "size": len(config),
            "digest": self.node.push_blob(1, repository, config)}}).encode()
        caisson.expect(self.node.put_manifest(1, repository, tag, manifest), 201)
        self.images[caisson.digest_of(manifest)] = image
        return f"{repository}:{tag}"

    def release(self, tag, *options, code=0, **build):
        return self("promote", self.build(tag, **build), *options, code=code)

    def follow(self, text, verb):
        """Runs the command at the end of a line."""
        found = re.search(rf"caisson ({verb} .*)", text)
        assert found, text
        return self(*shlex.split(found[1]))

    def at(self, tag):
        answer = self.node.call(1, f"/v2/{self.web}/manifests/{tag}", "HEAD")
        return self.images[answer.headers["Docker-Content-Digest"]] if answer.status == 200 else None

    def listed(self):
        return self.node.call(1, f"/v2/{self.web}/tags/list").json()["tags"]

    def lockfile(self, *options, code=0):
        return self("stage", "lockfile", "test", "--pipeline", self.name, *options, code=code)

    def pinned(self, *options):
        return [self.images[one["digest"]] for one in json.loads(self.lockfile(*options))["images"]]

    def record(self):
        """What a command that changes nothing must leave alone."""
        return (json.loads(self.lockfile())["revision"], self.listed(), self.pinned(),
                self.node.call(1, f"/api/v1/promotions?pipeline={self.name}&state=open").json()["promotions"])


@pytest.fixture
def shop(node):
    """Its channel "stable" had 1.4.0, and has 1.5.0."""
    made = Shop(node, channel="stable")
    made.release("1.4.0", commit="c41f9e2")
    made.release("1.5.0", commit="7be03d5")
    return made


def test_a_rollback_holds_when_it_is_repeated(shop):
    shop("rollback", f"{shop.web}:1.5.0")
    after = shop.record()
    assert after == (3, ["1.4.0", "stable"], ["1.4.0"], []) and shop.at("1.5.0") == "1.5.0"
    assert "nothing changed" in shop("rollback", f"{shop.web}:1.5.0")
    for place in [shop.web], ["test", "--pipeline", shop.name]:
        assert "--to-revision 2" in shop("rollback", *place, code=2)
    for options in [], ["--tag", "stable"]:
        assert "was rolled back" in shop("promote", f"{shop.dev}:1.5.0", *options, code=4)
    assert shop.record() == after and shop.at("stable") == "1.4.0"


def test_a_rollback_fails_while_a_later_name_serves_the_image(shop):
    shop.release("1.5.1", image="1.5.0", commit="7be03d5")
    told = shop("rollback", f"{shop.web}:1.5.0", code=2)
    assert f"{shop.web}:stable still serves" in told and shop.at("stable") == "1.5.0"
    shop.follow(told, "rollback")
    assert shop.at("stable") == "1.4.0"
    shop("rollback", f"{shop.web}:1.5.0")


def test_a_rollback_fails_while_a_channel_has_nothing_else(shop):
    shop.release("1.3.0", "--tag", "lts")
    for _ in range(2):
        told = shop("rollback", f"{shop.web}:1.3.0", code=2)
        assert f"{shop.web}:lts still serves" in told and "--delete-tags" in told
    assert shop.at("lts") == "1.3.0" and shop.web in shop.lockfile("--tag", "lts", code=1)
    shop("rollback", f"{shop.web}:1.3.0", "--delete-tags")
    assert (shop.at("lts"), shop.at("stable")) == (None, "1.5.0")


def test_a_hotfix_becomes_the_head_after_a_rollback(shop):
    shop.release("1.4.1")
    assert shop.at("stable") == "1.5.0"
    for options in ["--dry-run"], []:
        assert "1.4.1 was never the head" in shop("rollback", f"{shop.web}:1.5.0", *options)
    assert [shop.at("stable")] == shop.pinned() == ["1.4.1"]
    assert "never the head" not in shop("rollback", f"{shop.web}:1.4.1")
    assert [shop.at("stable")] == shop.pinned() == ["1.4.0"]


def test_a_full_version_does_not_move(shop):
    before = shop.record()
    for options in [], ["--tag", "stable"]:
        assert "version" in shop.release("1.5.0", *options, image="a rebuild", code=2)
    assert shop.record() == before and shop.at("1.5.0") == shop.at("stable") == "1.5.0"


def test_the_advice_for_an_inherited_label_works(shop):
    shop("rollback", f"{shop.web}:1.5.0")
    told = shop.release("1.5.1", commit="7be03d5", code=4)
    assert "--answer revision-label=inherited" in told and shop.at("stable") == "1.4.0"
    shop.follow(told, "promote")
    assert shop.at("stable") == shop.at("1.5.1") == "1.5.1"


def test_a_promotion_to_a_channel_keeps_the_version(node):
    shop = Shop(node)
    shop.release("1.0", "--tag", "stable")
    assert shop.listed() == ["1.0", "stable"] and shop.at("1.0") == shop.at("stable") == "1.0"


@pytest.mark.parametrize("settings", [{}, {"channel": "stable"}], ids=["untagged", "stable"])
def test_the_lockfile_pins_the_head(node, settings):
    shop = Shop(node, **settings)
    for tag in "1.5.0", "1.5.0-debug", "1.4.1", "pr-17":
        shop.release(tag)
        assert shop.pinned() == ["1.5.0"], tag


def test_the_lockfile_names_the_service_that_it_cannot_pin(node):
    shop = Shop(node)
    assert "test" in shop.lockfile(code=1)
    shop.release("1.0.0", "--tag", "canary", image="api", service="api")
    shop.release("1.0.0")

    def refusal(*options):
        told = shop.lockfile("--format", "env", *options, code=1)
        assert shop.web in told and "/api" not in told and "_IMAGE" not in told, told
        return told

    assert "canary" in refusal("--tag", "canary")
    shop("image", "quarantine", f"{shop.web}:1.0.0", "--reason", "a backdoor")
    assert "quarantine" in refusal()
    shop("image", "unquarantine", f"{shop.web}:1.0.0")
    assert shop.pinned() == ["api", "1.0.0"]
    shop("rollback", shop.web, "--to-revision", "1")
    assert "withdrawn" in refusal()
    partial = shop.lockfile("--partial", "--format", "env")
    assert "API_IMAGE" in partial and "WEB_IMAGE" not in partial and f"left out: {shop.web}" in partial
    shop("image", "withdraw", shop.web, "--delete-tags")
    assert shop.pinned() == ["api"]
