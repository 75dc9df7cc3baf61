"""A withdrawn release leaves the lists from which tools choose what to deploy, also at a second site. It can still be
pulled."""
import contextlib
import json
import types

import pytest

from artifacts import push_chart
from caches import APP, NODES, Mirror, Remote, pages
from caisson import Cluster, wait_until
from command import run
from pipelines import new_name


@pytest.fixture(scope="module")
def site(binary):
    assert binary
    with contextlib.closing(Cluster(extra="remote_networks: [127.0.0.1]\n")) as cluster:
        yield cluster


def tags(cluster, repository, query=""):
    return pages(cluster, f"/v2/{repository}/tags/list{query}")


def charts(cluster, folder):
    return sorted(chart["version"] for chart in cluster.call(1, f"/helm/{folder}/index.yaml").json()["entries"]["shop"])


def marked(cluster, repository):
    """Returns the tags that Caisson's own list shows as unlisted."""
    listed = json.loads(run(cluster, "tag", "list", repository, "-o", "json", node=1))["tags"]
    return sorted(tag["tag"] for tag in listed if tag.get("is_unlisted"))


def release(cluster, name, *versions):
    """Creates the pipeline, and promotes these versions of a chart. Returns its repository in prod."""
    run(cluster, "pipeline", "create", name, node=1)
    for version in versions:
        push_chart(cluster, 1, f"dev/{name}/shop", version)
        for stage in ("dev", "test"):
            run(cluster, "promote", f"{stage}/{name}/shop:{version}", "--wait", "20s", node=1)
    return f"prod/{name}/shop"


def roll_back(cluster, image):
    run(cluster, "rollback", image, "--wait", "20s", node=1)


def test_a_rollback_takes_the_version_out_of_the_lists(site):
    name = "p" + new_name()
    repository = release(site, name, "1.3.0", "1.4.0", "1.5.0")
    assert site.call(1, f"/api/v1/virtuals/{name}", "PUT", {"members": ["prod"]}).status == 200
    roll_back(site, f"{repository}:1.5.0")
    for query in ("", "?n=1", "?n=2"):
        assert tags(site, repository, query) == tags(site, f"{name}/{name}/shop", query) == ["1.3.0", "1.4.0"]
    assert site.call(1, f"/v2/{repository}/tags/list?n=2").headers["Link"] is None
    assert charts(site, f"prod/{name}") == charts(site, name) == ["1.3.0", "1.4.0"]
    assert site.call(1, f"/v2/{repository}/manifests/1.5.0").status == 200
    assert marked(site, repository) == ["1.5.0"]
    assert "not listed for tools such as Flux: 1.5.0" in run(site, "tag", "list", repository, node=1)
    assert tags(site, f"test/{name}/shop") == ["1.3.0", "1.4.0", "1.5.0"]

    push_chart(site, 1, f"dev/{name}/shop", "1.5.1")
    for stage in ("dev", "test"):
        run(site, "promote", f"{stage}/{name}/shop:1.5.1", "--wait", "20s", node=1)
    assert tags(site, repository, "?n=1") == ["1.3.0", "1.4.0", "1.5.1"]


def test_a_rollback_reaches_a_mirror_and_a_cache(site):
    with contextlib.closing(Cluster(nodes=1, is_open=True)) as first:
        repository = release(first, "shop", "1.4.0", "1.5.0")
        mirrored, cached = (Remote(site, types.SimpleNamespace(url=first.url(1))) for _ in range(2))
        mirror = Mirror(site, remote=mirrored.name, repositories=[repository], tags={"newest": 1})
        mirror.settle()
        for version in ("1.4.0", "1.5.0"):
            for layer in cached.get(f"manifests/{version}", repository=repository).json()["layers"]:
                assert cached.get(f"blobs/{layer['digest']}", repository=repository).status == 200
        wait_until(lambda: charts(site, cached.name) == ["1.4.0", "1.5.0"], 20, "both charts are cached")
        roll_back(first, f"{repository}:1.5.0")
        # The mirror fetches the release that the tools go back to, and keeps the one that pods still run.
        assert mirror.settle()[f"{mirrored.name}/{repository}"]["tags"] == 2
        wait_until(lambda: charts(site, cached.name) == ["1.4.0"], 20, "the index alone notices the rollback")
    for node in NODES:  # They forget the upstream's last answers.
        site.restart(node)
    site.wait_ready()
    for remote in (mirrored, cached):
        assert tags(site, f"{remote.name}/{repository}") == charts(site, remote.name) == ["1.4.0"]
        assert remote.get("manifests/1.5.0", repository=repository).status == 200
    assert mirror.api("", "DELETE").status == 204


def test_a_remote_lists_a_tag_again_when_its_upstream_does(site, hub):
    digest, remote = hub.push(APP, "2.0", [b"two"]), Remote(site, hub)
    repository, upstream = f"{remote.name}/{APP}", hub.repository(APP).tags
    assert remote.digest("2.0") == digest
    del upstream["2.0"]
    wait_until(lambda: tags(site, repository) == ["1.0"] and marked(site, repository) == ["2.0"], 20, "it is unlisted")
    assert remote.digest("2.0") == digest
    upstream["2.0"] = digest
    wait_until(lambda: tags(site, repository) == ["1.0", "2.0"] and not marked(site, repository), 20, "it is listed")


def test_a_frozen_remote_keeps_its_list(site, hub):
    remote = Remote(site, hub)
    repository = f"{remote.name}/{APP}"
    remote.digest("1.0")
    run(site, "remote", "freeze", remote.name, "--reason", "an attack", node=1)
    hub.push(APP, "2.0", [b"two"])
    del hub.repository(APP).tags["1.0"]
    assert tags(site, repository) == ["1.0", "2.0"] and not marked(site, repository)
