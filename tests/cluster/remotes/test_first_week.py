"""A team's first week: import the old registry, put a cache before Docker Hub and GHCR, set a retention rule, switch
the old registry off."""
import datetime
import json

import pytest

import caisson
import command
from caches import pages
from caisson import digest_of, wait_until
from docker_registry import PROGRAM, DockerRegistry
from importing import Client, check_content
from upstream import Upstream, descriptor

RULES = {
    "builds": "--repositories apps/shop/web --keep-newest 3",
    "releases": "--repositories apps/shop/api --tags v* --keep-newest 0 --keep-versions 2",
}


def build(client, repository, tag, day):
    """Pushes an image that was built on this day of 2024; returns its digest."""
    created = datetime.date(2024, 1, 1) + datetime.timedelta(day)
    config = json.dumps({"architecture": "amd64", "os": "linux", "created": f"{created}T12:00:00Z"}).encode()
    layer = f"{repository} on day {day}".encode()
    for blob in (config, layer):
        client.push_blob(1, repository, blob)
    manifest = json.dumps({"schemaVersion": 2, "mediaType": caisson.MANIFEST,
                           "config": descriptor(config, caisson.CONFIG),
                           "layers": [descriptor(layer, caisson.LAYER)]}).encode()
    assert client.put_manifest(1, repository, tag, manifest).status == 201
    return digest_of(manifest)


@pytest.mark.long
@pytest.mark.skipif(PROGRAM is None, reason="docker-registry is not installed")
def test_the_first_week(fresh_cluster, tmp_path):
    cluster = fresh_cluster(extra="remote_networks: [127.0.0.1]\n")

    def says(*arguments):
        return command.run(cluster, *map(str, arguments))

    def tags(repository):
        return set(pages(cluster, f"/v2/{repository}/tags/list"))

    with DockerRegistry() as old, Upstream(product="hub") as hub, Upstream(product="ghcr") as ghcr:
        team = Client(old.url)
        # By their names, build-10 to build-12 would be the oldest.
        builds = {n: build(team, "shop/web", f"build-{n}", n) for n in range(1, 13)}
        releases = {tag: build(team, "shop/api", tag, day)
                    for day, tag in enumerate(("v1.9.0", "v1.10.0", "v2.0.0", "v1.9.1"))}
        deployed = build(team, "shop/worker", "latest", 1)  # Production runs it by its digest.
        latest = build(team, "shop/worker", "latest", 2)
        platforms = [(name, team.push("base", digest_of(team.image(name)[2]), name), len(team.image(name)[2]))
                     for name in ("amd64", "arm64")]
        base = team.push_index("base", "12", platforms)
        signature = team.push("base", base.replace(":", "-") + ".sig", "signature")

        # Monday: the import says what it cannot see.
        assert "cannot list its untagged images" in says("image", "import", old.url, "--into", "apps")
        assert cluster.call(1, f"/v2/apps/shop/worker/manifests/{deployed}").status == 404

        # Tuesday: one name for the team's images and for those of others.
        nginx, tool = hub.push("library/nginx", "1.27", [b"nginx"]), ghcr.push("acme/tool", "2", [b"tool"])
        says("remote", "create", "hub", "--preset", "docker-hub", "--upstream", hub.url)
        says("remote", "create", "ghcr", "--preset", "ghcr", "--upstream", ghcr.url)
        says("virtual", "create", "all", "--member", "apps", "--member", "ghcr", "--member", "hub", "--push", "apps")
        for repository, tag in (("library/nginx", "1.27"), ("acme/tool", "2"), ("shop/web", "build-12")):
            check_content(cluster, f"all/{repository}", tag)
        new = cluster.push_image(1, "all/shop/new", "1", "the first image that was never in the old registry")
        wait_until(lambda: cluster.call(1, "/v2/all/shop/new/manifests/1").status == 200, 60, "the name is the team's")

        # Wednesday: some still push to the old registry. Its disk has the rest.
        builds[13] = build(team, "shop/web", "build-13", 13)
        last = json.loads(says("image", "import", old.directory / "data", "--into", "apps", "-o", "json"))
        assert (last["copied"], [row["digest"] for row in last["untagged"]], last["left_out"]) == (1, [deployed], [])

        # Thursday: rules, each with its dry run first.
        going = {"builds": {f"build-{n}" for n in range(1, 11)}, "releases": {"v1.9.0", "v1.9.1"}}
        everything = tags("apps/shop/web") | tags("apps/shop/api")
        for name, options in RULES.items():
            preview = json.loads(says("retention", "create", name, *options.split(), "--dry-run", "-o", "json"))
            assert {row["tag"] for row in preview["remove"]} == going[name]
        assert tags("apps/shop/web") | tags("apps/shop/api") == everything
        for name, options in RULES.items():
            says("retention", "create", name, *options.split())
        says("retention", "run")
        assert tags("apps/shop/web") | tags("apps/shop/api") == everything - going["builds"] - going["releases"]

    # Friday: the old registry is off, and so are Docker Hub and GHCR.
    says("gc", "run")
    staying = {"shop/web": [builds[11], builds[12], builds[13]], "shop/api": [releases["v1.10.0"], releases["v2.0.0"]],
               "shop/worker": [deployed, latest], "base": [base, signature], "shop/new": [new],
               "library/nginx": [nginx], "acme/tool": [tool]}
    for repository, images in staying.items():
        for image in images:
            check_content(cluster, f"all/{repository}", image)
