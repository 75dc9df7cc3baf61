"""With default settings, a quarantine stops an image, a rollback works at night, and the advice of a refusal leads on
if it is followed as printed."""
import re
import shlex
import time

import pytest

import caisson
import command
from caisson import wait_until
from pipelines import PROMOTIONS, ask, new_approver, new_name, put_pipeline, stages, two_stages
from releases import id_of
from signer import Attacher, Signer


def follow(cluster, said, beginning, *more, **options):
    """Runs the command in the text that has this beginning."""
    found = re.search(f"caisson ({beginning}[^;\n]*)", said)
    assert found, said
    return command.run(cluster, *shlex.split(found[1]), *more, **options)


def served(cluster, repository, tag):
    answer = cluster.call(3, f"/v2/{repository}/manifests/{tag}")
    return caisson.digest_of(answer.body) if answer.status == 200 else answer.status


@pytest.mark.parametrize("way", ("command", "api"))
def test_a_quarantine_stops_every_copy(cluster, tmp_path, way):
    receipts = f"receipts/{new_name()}"
    name = put_pipeline(cluster, two_stages(new_name(), receipts=receipts))
    web = f"test/{name}/web"
    image = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
    receipt = image.replace(":", "-") + ".att"
    wait_until(lambda: served(cluster, receipts, receipt) != 404, 30, "the receipt")
    if way == "command":
        command.run(cluster, "image", "quarantine", f"{web}:1.0", "--reason", "a backdoor")
    else:
        assert cluster.call(1, "/api/v1/quarantines", "POST", {"digest": image, "reason": "a backdoor"}).status == 201
    assert served(cluster, web, "1.0") == served(cluster, web, image) == 403
    assert served(cluster, receipts, receipt) == 404
    for images in (f"{web}:1.0", f"{web}@{image}", web, f"test/{name}/**"):
        assert "quarantined" in command.run(cluster, "image", "export", images, "--to", tmp_path / "a.tar", code=2)
        assert not (tmp_path / "a.tar").exists()
    command.run(cluster, "image", "unquarantine", image)
    command.run(cluster, "image", "export", f"{web}:1.0", "--to", tmp_path / "a.tar")


def release_twice(cluster, **settings):
    """Releases 1.0.0 and 2.0.0 in test, whose window then closes. Returns the pipeline and the first image."""
    name = put_pipeline(cluster, two_stages(new_name(), channel="stable"))
    images = []
    for version in ("1.0.0", "2.0.0"):
        images.append(cluster.push_image(1, f"dev/{name}/web", version, name + version))
        assert ask(cluster, 1, name, "dev", "test", version).status == 200
    later = time.gmtime(time.time() + 4 * 3600).tm_hour
    put_pipeline(cluster, two_stages(name, [
        {"id": "e2e", "type": "status", "contexts": [{"name": "e2e", "reporter": "admin"}]},
        {"id": "office", "type": "window", "tz": "UTC", "allow": [
            {"days": "mon tue wed thu fri sat sun".split(), "from": f"{later:02}:00", "to": f"{later:02}:30"}]}],
        channel="stable", **settings))
    return name, images[0]


def test_a_rollback_waits_for_no_window_and_no_check(cluster):
    name, good = release_twice(cluster)
    command.run(cluster, "rollback", f"test/{name}/web:2.0.0", "--reason", "pager")
    assert served(cluster, f"test/{name}/web", "stable") == good


@pytest.mark.parametrize("way", ("hold delete", "promotion override"))
def test_a_frozen_rollback_prints_the_way_on(cluster, way):
    names = [new_name(), new_name()]
    people = [new_approver(cluster, person, "test/**") for person in names]
    override = {"override": {"users": names, "min": 2, "freezes": True}} if way == "promotion override" else {}
    name, good = release_twice(cluster, **override)
    command.run(cluster, "stage", "freeze", "test", "--pipeline", name, "--reason", "incident")
    said = command.run(cluster, "rollback", f"test/{name}/web:2.0.0", "--reason", "pager", code=2)
    advice = re.search("-> freeze: .*", said)[0]
    assert advice in command.run(cluster, "why", f"test/{name}/web:2.0.0", code=2)
    assert served(cluster, f"test/{name}/web", "stable") != good
    for person in people if override else [None]:
        follow(cluster, advice, way, auth=person)
    wait_until(lambda: served(cluster, f"test/{name}/web", "stable") == good, 20, "the rollback")


class Unsigned:
    """A promotion from test to prod lacks a signature. `test` has more settings of that stage."""

    def __init__(self, cluster, place, test=None):
        self.cluster, self.signer, self.name = cluster, Signer(place), new_name()
        document = stages(self.name, [{"id": "signed", "type": "signature", "keys": ["ci"]}], test)
        put_pipeline(cluster, {**document, "keys": {"ci": {"pem": self.signer.pem}}})
        self.dev = f"dev/{self.name}/web"
        self.image = cluster.push_image(1, self.dev, "1.0", self.name)
        assert ask(cluster, 1, self.name, "dev", "test", "1.0").status == 200
        self.id = id_of(ask(cluster, 1, self.name, "test", "prod", "1.0", wait=0))

    def why(self):
        return command.run(self.cluster, "why", self.id, code=2)

    def sign(self):
        Attacher(self.cluster).sign(2, self.dev, self.image, [self.signer])

    def wait_for_prod(self):
        wait_until(lambda: served(self.cluster, f"prod/{self.name}/web", "1.0") == self.image, 20, "the commit")


@pytest.mark.parametrize("test", ({}, {"auto": "newest"}), ids=("manual", "automatic"))
def test_a_signature_from_dev_reaches_the_promotion_to_prod(cluster, tmp_path, test):
    shop = Unsigned(cluster, tmp_path, test)
    assert f"do that in {shop.dev}," in shop.why()
    assert f"do that in {shop.dev}," in command.run(cluster, "promote", f"test/{shop.name}/web:1.0", code=2)
    shop.sign()
    shop.wait_for_prod()


def test_a_sync_obeys_a_freeze_and_a_cancellation(cluster, tmp_path):
    shop = Unsigned(cluster, tmp_path)
    command.run(cluster, "stage", "freeze", "test", "--pipeline", shop.name, "--reason", "audit")
    shop.sign()
    wait_until(lambda: b"wait to enter stage test" in cluster.call(2, f"{PROMOTIONS}/{shop.id}").body, 20, "the sync")
    said = shop.why()
    assert "frozen" in follow(cluster, said, "why", code=2)
    command.run(cluster, "promotion", "cancel", re.search(r"see caisson why (\w+)", said)[1], "--reason", "not now")
    command.run(cluster, "stage", "unfreeze", "test", "--pipeline", shop.name)
    follow(cluster, shop.why(), "promote")
    shop.wait_for_prod()
