"""Content is reached only through a repository that has it, and only while no quarantine blocks it."""
import json
import uuid

import pytest

from artifacts import push_chart
from caches import APP, NODES, Remote
from caisson import CONFIG, LAYER, MANIFEST, Cluster, digest_of, wait_until
from command import run

COMMIT = "c0ffee" * 6 + "c0de"


@pytest.fixture(scope="module")
def nodes(binary):
    assert binary
    cluster = Cluster(extra="remote_networks: [127.0.0.1]\nallow_sparse: true\n")
    yield cluster
    cluster.close()


@pytest.fixture(name="name")
def fixture_name():
    return "c" + uuid.uuid4().hex[:8]


def name_private_blobs(nodes, name):
    """Pushes a config and a layer to a private repository; returns a manifest that names them, and guesses that the
    layer has one byte."""
    config = json.dumps({"rootfs": {}, "config": {"Labels": {
        "token": name, "org.opencontainers.image.revision": COMMIT}}}).encode()
    digests = [nodes.push_blob(1, f"secret/{name}", blob) for blob in (config, name.encode() * 100)]
    return json.dumps({"schemaVersion": 2, "mediaType": MANIFEST,
                       "config": {"mediaType": CONFIG, "digest": digests[0], "size": len(config)},
                       "layers": [{"mediaType": LAYER, "digest": digests[1], "size": 1}]}).encode()


def check_view_shows_nothing(nodes, repository, manifest):
    def view():
        answer = nodes.call(1, f"/api/v1/repositories/{repository}/images/{digest_of(manifest)}")
        return answer.status == 200 and answer.json()
    shown = wait_until(view, 30, "the image")
    assert (shown["config"], shown["commit"], shown["bytes"]) == (None, None, 1), shown


def test_a_manifest_of_a_remote_gives_no_right_to_what_it_names(nodes, hub, name):
    manifest, remote = name_private_blobs(nodes, name), Remote(nodes, hub)
    assert hub.add_manifest(APP, manifest, "guess") == remote.digest("guess")
    check_view_shows_nothing(nodes, f"{remote.name}/{APP}", manifest)


def test_neither_does_a_sparse_manifest(nodes, name):
    manifest = name_private_blobs(nodes, name)
    assert nodes.put_manifest(1, f"dev/{name}", "guess", manifest).status == 201
    nodes.push_image(1, f"dev/{name}", "later", name)  # A commit would be in the log by now.
    check_view_shows_nothing(nodes, f"dev/{name}", manifest)


def test_the_index_of_charts_goes_past_images_and_keeps_repositories_apart(nodes, name):
    def entries(folder):
        index = nodes.call(1, f"/helm/{folder}/index.yaml").json()["entries"]
        return {key: [chart["version"] for chart in charts] for key, charts in index.items()}

    push_chart(nodes, 1, f"{name}/a/shop", "1.0.0")
    nodes.push_image(1, f"{name}/a/shop", "v1.0.0", name)
    assert entries(name) == {"shop": ["1.0.0"]}
    push_chart(nodes, 1, f"{name}/b/shop", "9.0.0")
    assert entries(name) == {"a/shop": ["1.0.0"], "b/shop": ["9.0.0"]}
    push_chart(nodes, 1, f"{name}/shop", "2.0.0")
    assert entries(name) == {"shop": ["2.0.0"], "a/shop": ["1.0.0"], "b/shop": ["9.0.0"]}
    assert entries(f"{name}/b") == entries(f"{name}/b/shop") == {"shop": ["9.0.0"]}


def test_a_quarantined_chart_is_not_offered_or_mounted(nodes, name):
    for version in ("1.0.0", "1.1.0", "1.2.0"):
        push_chart(nodes, 1, f"{name}/shop", version)
    layer = nodes.call(1, f"/v2/{name}/shop/manifests/1.1.0").json()["layers"][0]["digest"]
    run(nodes, "image", "quarantine", layer, "--reason", "a backdoor")
    charts = nodes.call(1, f"/helm/{name}/index.yaml").json()["entries"]["shop"]
    assert [chart["version"] for chart in charts] == ["1.2.0", "1.0.0"]
    assert nodes.call(1, f"/v2/{name}/other/blobs/uploads/?mount={layer}&from={name}/shop", "POST", b"").status == 202


def test_a_quarantined_layer_blocks_even_the_first_pull_from_a_remote(nodes, hub, name):
    hub.push(APP, "bad", [name.encode()])
    run(nodes, "image", "quarantine", digest_of(name.encode()), "--reason", "a backdoor")
    answer = Remote(nodes, hub).get("manifests/bad")
    assert answer.status == 403 and "a backdoor" in answer.error()[1], answer


def test_a_cache_evicts_nothing_for_a_blob_that_its_leases_leave_no_room_for(nodes, name):
    run(nodes, "cache", "create", f"{name}/**", "--bytes", "2MiB")
    repository, large = f"{name}/layers", name.encode().ljust(2 * 1024 * 1024 - 1200, b".")
    images = [nodes.push_image(1, repository, tag, name + tag) for tag in ("old", "leased", "new")]
    run(nodes, "lease", "create", f"{repository}@{images[1]}", "--holder", "a-cluster", "--for", "1h", node=1)
    digest = nodes.push_blob(1, f"dev/{name}", large)
    place = nodes.call(1, f"/v2/{repository}/blobs/uploads/?mount={digest}&from=dev/{name}", "POST", b"")
    assert place.status == 202, place
    answer = nodes.call(1, f"{place.headers['Location']}?digest={digest}", "PUT", large)
    assert answer.status == 403 and "quota" in answer.error()[1], answer
    assert [nodes.call(1, f"/v2/{repository}/manifests/{image}").status for image in images] == [200] * 3


def test_a_cache_that_lost_a_manifest_has_it_pushed_again(nodes, name):
    repository = f"{name}/layers"
    digest = nodes.push_image(1, repository, "main", name)
    files = [nodes.data_dir(node) / "blobs/sha256" / digest[7:9] / digest[7:] for node in NODES]
    # A manifest's files are written after its push, so one file could also be the first of several.
    wait_until(lambda: len(nodes.call(1, f"/api/v1/blobs/{digest}").json()["holders"]) == 3, 60, "all copies")
    run(nodes, "cache", "create", f"{name}/**", "--bytes", "1GB", "--force")
    wait_until(lambda: sum(file.exists() for file in files) == 1, 60, "one copy")
    for file in files:
        file.unlink(missing_ok=True)

    def answers():
        return {nodes.call(node, f"/v2/{repository}/manifests/{reference}", method).status
                for node in NODES for reference in ("main", digest) for method in ("GET", "HEAD")}
    wait_until(lambda: answers() == {404}, 60, "the loss is known")
    nodes.push_image(2, repository, "main", name)
    wait_until(lambda: answers() == {200}, 30, "it is back")
