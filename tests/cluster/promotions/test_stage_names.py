"""A promotion-only stage owns its names, also where an earlier version let others answer for them."""
import pytest

import caisson
import command
import versions
from upstream import Upstream
from versions import _released  # noqa: F401 (a fixture)

# The first part of each stage's names, and the command that frees it.
REMEDIES = {"virt": "virtual delete virt", "old": "alias delete old/web", "hub": "remote delete hub",
            "short": "remote delete short"}


def run(cluster, words, code=0):
    return command.run(cluster, *words.split(), code=code, node=1)


def put(cluster, path, body):
    return cluster.call(1, f"/api/v1/{path}", "PUT", body)


def served(cluster, repository, reference="1"):
    """Returns the digest that a pull gets, or the status."""
    answer = cluster.call(1, f"/v2/{repository}/manifests/{reference}")
    return answer.headers["Docker-Content-Digest"] if answer.status == 200 else answer.status


def make_overlaps(cluster, upstream):
    """Returns what each name served before it became a stage's."""
    caisson.wait_until(lambda: put(cluster, "virtuals/virt", {"members": ["dev"], "push": "dev"}).status == 200, 20,
                       "the cluster has its level")
    cluster.push_image(1, "old/web", "1", "never approved")
    caisson.wait_until(lambda: cluster.call(1, "/api/v1/renames", "POST", {
        "from": "old/web", "to": "dev/web", "alias_for": "1d"}).status == 200, 20, "the renaming")
    upstream.push("web", "1")
    upstream.push("library/web", "1")
    caisson.expect(put(cluster, "remotes/hub", {"upstream": upstream.url}), 200)
    caisson.expect(put(cluster, "remotes/short", {"upstream": upstream.url, "preset": "docker-hub"}), 200)
    before = {name: served(cluster, f"{name}/web") for name in REMEDIES}
    stages = [{"name": name, "repos": f"{name}/*", "write": "promotion-only", "from": "dev"} for name in REMEDIES]
    caisson.expect(put(cluster, "pipelines/shop", {
        "stages": [{"name": "dev", "repos": "dev/*", "write": "open"}, *stages]}), 200)
    return before


@pytest.mark.long
@pytest.mark.parametrize("released", ["level-6"], indirect=True)
def test_stages_win_over_what_an_earlier_version_stored(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")
    with Upstream() as upstream:
        before = make_overlaps(cluster, upstream)
        assert all(isinstance(digest, str) for digest in before.values()), before

        versions.run_version(cluster, 1, caisson.BINARY)
        for name, digest in before.items():
            assert (name, served(cluster, f"{name}/web"), served(cluster, f"{name}/web", digest)) == (name, 404, 404)
            assert cluster.call(1, f"/v2/{name}/web/tags/list").status == 404, name
            assert cluster.call(1, f"/v2/{name}/web/blobs/uploads/", "POST", b"").status == 403, name
        assert served(cluster, "short/library/web") == before["short"]  # No name of a stage.

    run(cluster, "promote dev/web:1 --to virt")
    assert served(cluster, "virt/web") == before["virt"]
    for name, remedy in REMEDIES.items():
        assert f"caisson {remedy}" in run(cluster, "doctor", code=1)
        run(cluster, remedy)
        run(cluster, f"promote dev/web:1 --to {name}")
        assert served(cluster, f"{name}/web") == before["virt"]
    assert cluster.call(1, "/api/v1/overlaps").json() == {"overlaps": [], "reserved": []}
    refused = put(cluster, "virtuals/virt", {"members": ["dev"]})
    assert refused.status == 409, refused
