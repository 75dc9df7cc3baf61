"""`caisson repository`, `tag`, `image`, `search`, `alias`, `upload` and `lease`."""
import hashlib
import itertools
import json
import re
import uuid

import pytest

import caisson
import command
from accounts import new_user
from pipelines import ask, new_pipeline
from terminal import Terminal

INDEX = "application/vnd.oci.image.index.v1+json"


class Team:
    """A namespace of its own, whose repository web has the image `one` as 1.0 and latest, and `two` as 2.0."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.name = "t" + uuid.uuid4().hex[:8]
        self.web = f"{self.name}/web"
        self.one = cluster.push_image(1, self.web, "1.0", self.name)
        caisson.expect(cluster.put_manifest(1, self.web, "latest", cluster.image(self.name)[2]), 201)
        self.two = cluster.push_image(1, self.web, "2.0", self.name + "2")

    def run(self, *arguments, **more):
        return command.run(self.cluster, *arguments, **more)

    def json(self, *arguments, **more):
        return json.loads(self.run(*arguments, "-o", "json", **more))

    def tags(self, repository=None):
        answer = self.cluster.call(3, f"/api/v1/repositories/{repository or self.web}/tags?n=1000")
        return {tag["tag"]: tag["digest"] for tag in answer.json().get("tags", [])}

    def user(self, *actions):
        return new_user(self.cluster, self.name + "-".join(actions), list(actions), f"{self.name}/**")

    def undo(self, output):
        """Runs the command that a deletion has named."""
        return self.run(*re.search(r"^  caisson (tag restore .*)$", output, re.M)[1].split())


@pytest.fixture(name="team")
def team_fixture(cluster):
    return Team(cluster)


def test_lists_and_views_take_the_names_that_they_print(team, cluster):
    assert team.run("repository", "list", f"{team.name}/**", "-q", auth=team.user("pull")) == f"{team.web}\n"
    assert team.json("repository", "show", team.web)["tags"] == 3
    assert "repository list" in team.run("repository", "show", team.name, code=1)
    assert team.run("tag", "list", team.web).count("linux/amd64") == 3
    assert team.json("tag", "show", f"{team.web}:1.0")["also_in"] == [f"{team.web}:latest"]
    assert team.run("image", "list", team.web, "-q").split() == [team.two, team.one]
    assert team.run("image", "list", team.web, "--cve", "CVE-2026-1", "-q").startswith(
        "caisson: searched 0 scanned images; 2 were not scanned.")
    assert f"{team.web}:1.0" in team.run("search", team.one[7:15])
    host = cluster.url(2).removeprefix("http://")
    for name in (f"{team.web}:1.0", f"{host}/{team.web}:latest", f"{team.web}@{team.one[7:13]}",
                 team.one[:19], team.one[7:]):
        assert team.run("image", "show", name, "-q") == f"{team.one}\n"
    shown = team.run("image", "show", f"{team.web}:1.0")
    assert re.search(r"Tags: +1.0, latest\nPlatforms: +linux/amd64\n", shown), shown
    assert "--server" in team.run("tag", "delete", f"localhost:1/{team.web}:1.0", code=64)
    for name in (team.web, team.one[:12], f"{team.web}:", f"{team.web}@zz", "UPPER:1", ""):
        team.run("image", "show", name, code=64)
    assert cluster.call(1, f"/api/v1/digests?prefix={team.one[7:13]}").status == 200
    page = cluster.call(1, f"/api/v1/images?repository={team.web}&n=1")
    rest = cluster.call(1, f"/api/v1/images?repository={team.web}&n=1&last={page.json()['last']}").json()
    assert [one["digest"] for one in page.json()["images"] + rest["images"]] == sorted([team.one, team.two])


def twins(cluster, seed):
    """Two manifests whose digests share their first six digits."""
    seen, manifest = {}, cluster.image(seed)[2]
    for i in itertools.count():
        text = manifest[:-1] + b', "annotations": {"n": "%d"}}' % i
        if (other := seen.setdefault(caisson.digest_of(text)[:13], text)) != text:
            return text, other
    return None


def test_a_prefix_is_ambiguous_only_among_what_the_caller_may_see(team, cluster):
    ours, theirs = twins(cluster, team.name)
    hidden = f"{team.name}-hidden/web"
    cluster.push_image(1, hidden, "1.0", team.name)
    caisson.expect(cluster.put_manifest(1, team.web, "ours", ours), 201)
    caisson.expect(cluster.put_manifest(1, hidden, "theirs", theirs), 201)
    prefix = caisson.digest_of(ours)[7:13]
    refusal = team.run("image", "show", prefix, code=64)
    assert f"{team.web}@{caisson.digest_of(ours)[:19]}" in refusal and f"{hidden}@" in refusal
    assert team.json("image", "show", prefix, auth=team.user("pull"))["digest"] == caisson.digest_of(ours)
    assert hidden in team.run("image", "delete", team.one, code=64)


def test_tags_are_created_and_moved_with_the_rights_of_a_push(team, cluster):
    stable, adder = f"{team.web}:stable", team.user("pull", "add")
    assert stable in team.run("tag", "create", stable, "--image", team.one[7:19], "--dry-run")
    assert "stable" not in team.tags()
    team.run("tag", "create", stable, "--image", team.one, auth=team.user("pull", "retag"), code=2)
    team.run("tag", "create", stable, "--image", f"{team.web}:1.0", auth=adder)
    assert "tag update" in team.run("tag", "create", stable, "--image", team.two, code=4)
    team.run("tag", "update", stable, "--image", team.two, auth=adder, code=2)
    team.run("tag", "update", f"{team.web}:none", "--image", team.two, code=1)
    moved = team.run("tag", "update", stable, "--image", team.two)
    assert team.one[:19] in moved and team.two[:19] in moved
    assert caisson.digest_of(cluster.call(3, f"/v2/{team.web}/manifests/stable").body) == team.two
    assert "own repository" in team.run("tag", "create", f"{team.name}/other:1", "--image", team.one, code=1)
    caisson.expect(cluster.call(1, "/api/v1/quotas", "PUT", {"repositories": team.web, "max_tags": 4}), 200)
    try:
        assert "quota" in team.run("tag", "create", f"{team.web}:fifth", "--image", team.one, code=2)
    finally:
        cluster.call(1, f"/api/v1/quotas?repositories={team.web}", "DELETE")


def test_a_tag_is_deleted_alone_and_returns(team, cluster):
    before = team.tags()
    team.run("tag", "delete", f"{team.web}:1.0", f"{team.web}:none", code=1)
    team.run("tag", "delete", f"{team.web}:1.0", auth=team.user("pull", "add"), code=2)
    assert len(team.json("tag", "delete", f"{team.web}:1.0", f"{team.web}:1.0", "--dry-run")["changes"]) == 1
    with Terminal("tag", "delete", f"{team.web}:2.0", env=command.environment(cluster)) as terminal:
        terminal.expect("[y/N]")
        team.run("tag", "update", f"{team.web}:2.0", "--image", team.one)
        terminal.answer("y")
        terminal.wait(4)  # It is no longer the tag that was shown.
    assert team.run("image", "list", team.web, "--untagged", "-q") == f"{team.two}\n"
    team.run("tag", "update", f"{team.web}:2.0", "--image", team.two)
    output = team.run("tag", "delete", f"{team.web}:1.0")
    assert team.tags() == {"latest": team.one, "2.0": team.two}
    assert team.run("tag", "list", team.web, "--deleted", "-q") == "1.0\n"
    assert f"{team.web}:1.0 is restored" in team.undo(output)
    assert team.undo(output) == f"{team.web}:1.0 is not deleted, so there is nothing to restore.\n"
    assert team.tags() == before
    team.run("tag", "expire", f"{team.web}:2.0", "--for", "2w")
    assert team.run("tag", "list", team.web, "--expiring", "-q") == f"{team.web}:2.0\n"


def test_an_image_that_never_had_a_tag_is_listed_before_and_after_its_deletion(team, cluster):
    manifest = json.dumps({**json.loads(cluster.image(team.name)[2]), "annotations": {"tagged": "never"}}).encode()
    digest = "sha256:" + hashlib.sha256(manifest).hexdigest()
    caisson.expect(cluster.put_manifest(1, team.web, digest, manifest), 201)
    assert team.run("image", "list", team.web, "--untagged", "-q") == f"{digest}\n"
    team.run("image", "delete", f"{team.web}@{digest}")
    [deleted] = team.json("tag", "list", team.web, "--deleted")["deleted"]
    assert (deleted["tag"], deleted["digest"], deleted["can_return"]) == (None, digest, True)
    assert digest[7:19] in team.run("tag", "list", team.web, "--deleted")


def test_an_image_is_deleted_with_the_tags_that_were_shown(team, cluster):
    before = team.tags()
    team.run("lease", "create", f"{team.web}:1.0", "--holder", "cluster/eu", "--for", "1h")
    team.run("lease", "create", team.one[7:19], "--holder", "cluster/eu", code=4)
    team.run("lease", "update", team.one, "--for", "ever")
    assert [lease["until"] for lease in team.json("lease", "show", f"{team.web}:latest")["leases"]] == [None]
    assert "caisson lease delete" in team.run("image", "delete", f"{team.web}:1.0", code=2)
    assert "cluster/eu" in team.run("repository", "delete", team.web, code=2)
    team.run("lease", "delete", f"{team.web}:1.0")
    with Terminal("image", "delete", f"{team.web}:1.0", env=command.environment(cluster)) as terminal:
        assert f"{team.web}:latest" in terminal.expect("[y/N]")
        terminal.answer("y")
        output = terminal.wait()
    assert team.tags() == {"2.0": team.two}
    assert "is restored" in team.undo(output)
    assert team.tags() == before
    untagged = f"{team.web}@" + cluster.push_image(1, team.web, caisson.digest_of(cluster.image("loose")[2]), "loose")
    assert "is not deleted" in team.run("tag", "restore", untagged)
    assert "is restored" in team.undo(team.run("image", "delete", untagged))


def test_a_repository_is_deleted_and_restored_with_one_command(team, cluster):
    manifest = cluster.image(team.name)[2]
    many = "&".join(f"tag=b{i}" for i in range(100))
    caisson.expect(cluster.put_manifest(1, team.web, f"{team.one}?{many}", manifest), 201)
    part = cluster.push_image(1, team.web, caisson.digest_of(cluster.image("part")[2]), "part")
    loose = cluster.push_image(1, team.web, caisson.digest_of(cluster.image("loose")[2]), "loose")
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": part, "size": len(cluster.image("part")[2])}]}).encode()
    caisson.expect(cluster.put_manifest(1, team.web, "multi", index, INDEX), 201)
    team.run("image", "delete", f"{team.web}@{part}", code=4)
    team.run("tag", "delete", f"{team.web}:latest")  # Earlier, so it does not return.
    before, size = team.tags(), team.json("repository", "show", team.web)["bytes"]
    team.run("repository", "delete", team.web, auth=team.user("pull", "add"), code=2)
    with Terminal("repository", "delete", team.web, env=command.environment(cluster)) as terminal:
        assert "103 tags" in terminal.expect("[y/N]")
        terminal.answer("n")
        terminal.wait(1)
    team.run("repository", "delete", team.web, "--dry-run")
    assert team.tags() == before
    output = team.run("repository", "delete", team.web)
    assert team.run("repository", "list", f"{team.name}/**", "-q") == ""
    team.undo(output)
    assert "deleted earlier" in team.run("tag", "restore", team.web, "--since", output.split()[-1], code=1)
    # They return in batches, so neighbours have one time.
    history = [cluster.call(1, f"/v2/{team.web}/_oci/tag-history/{tag}").json()["manifests"][0] for tag in ("b8", "b9")]
    assert len({one["annotations"]["org.opencontainers.distribution.tag.timestamp"] for one in history}) == 1
    assert team.tags() == before and team.json("repository", "show", team.web)["bytes"] == size
    assert team.run("image", "list", team.web, "--untagged", "-q") == f"{loose}\n"


def test_stages_that_take_only_promotions_refuse_every_change(cluster):
    name = new_pipeline(cluster)
    web = f"test/{name}/web"
    digest = cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    caisson.expect(ask(cluster, 1, name, "dev", "test", "1.0"), 200)
    for words in (["tag", "create", f"{web}:2.0", "--image", digest], ["tag", "delete", f"{web}:1.0"],
                  ["image", "delete", f"{web}:1.0"], ["repository", "delete", web]):
        said = command.run(cluster, *words, code=2)
        refusal = "is promotion-only" if "delete" in words else "accepts only promotions"
        advice = "caisson stage rollback" if "delete" in words else "caisson promote"
        assert refusal in said and advice in said, said
    for path in ("tags?tag=1.0", f"images?digest={digest}", "content"):  # Without the dry run before it.
        caisson.expect(cluster.call(1, f"/api/v1/repositories/{web}/{path}", "DELETE"), 403)
    assert re.search(rf"^{web} +1.0 .* test$", command.run(cluster, "image", "show", digest), re.M)


def test_old_and_virtual_names_work_as_on_v2(team, cluster):
    site, virtual = f"{team.name}/site", f"all{team.name}"
    team.run("repository", "rename", team.web, site, "--for", "1h")
    assert team.web in team.run("alias", "list", "-q").split()
    team.run("tag", "create", f"{team.web}:old", "--image", f"{team.web}:1.0")
    team.run("alias", "delete", team.web)
    assert "old" in team.tags(site) and team.tags() == {}
    caisson.expect(cluster.call(1, f"/api/v1/virtuals/{virtual}", "PUT", {"members": [team.name]}), 200)
    try:
        assert team.json("image", "show", f"{virtual}/site@{team.one[7:13]}")["digest"] == team.one
        for words in (["tag", "delete", f"{virtual}/site:old"], ["image", "delete", f"{virtual}/site:old"],
                      ["repository", "delete", f"{virtual}/site"]):
            team.run(*words, code=2)  # It takes no pushes.
    finally:
        cluster.call(1, f"/api/v1/virtuals/{virtual}", "DELETE")


def test_an_upload_is_deleted_by_the_start_of_its_id(team, cluster):
    user = team.user("push")
    caisson.expect(cluster.call(1, f"/v2/{team.web}/blobs/uploads/", "POST", b"", auth=user), 202)
    upload = team.run("upload", "list", "-q", auth=user).strip()
    assert team.web in team.run("upload", "delete", upload[:8], "--dry-run", auth=user)
    assert team.json("upload", "delete", upload[:8], auth=user) == {"canceled": upload}
    assert team.run("upload", "list", "-q", auth=user) == ""
