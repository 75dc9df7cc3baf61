"""Virtual repositories: one name for repositories of this cluster and of other registries. The owner of a name
serves all of it, whatever others push here or publish there. The other registries belong to the tests, on
loopback."""
import itertools
import json
import time

import pytest

import caisson
import command
from accounts import ask_by_token, new_key, new_user, token_of
from artifacts import push_chart
from caisson import BUSY, Cluster, wait_until
from pipelines import new_name, new_pipeline, put_pipeline, two_stages
from upstream import Mood, Upstream

numbers = itertools.count(1)


class Virtual:
    """A virtual repository with its own members: apps and base are here, the others are remotes."""

    def __init__(self, cluster, **hubs):
        self.cluster, number = cluster, next(numbers)
        self.name, self.apps, self.base = f"all{number}", f"apps{number}", f"base{number}"
        self.remotes = {hub: f"{hub}{number}" for hub in hubs}
        for hub, registry in hubs.items():
            answer = cluster.call(1, f"/api/v1/remotes/{self.remotes[hub]}", "PUT",
                                  {"upstream": registry.url, "fresh": "1s"})
            assert answer.status == 200, answer
        self.put()

    def put(self, **more):
        body = {"members": [self.apps, self.base, *self.remotes.values()], "push": self.apps, **more}
        answer = self.cluster.call(2, f"/api/v1/virtuals/{self.name}", "PUT", body)
        assert answer.status == 200, answer
        return answer.json()

    def get(self, path, node=1, method="GET", **more):
        return self.cluster.call(node, f"/v2/{self.name}/{path}", method, **more)

    def digest(self, repository, tag="1.0", node=1):
        answer = self.get(f"{repository}/manifests/{tag}", node)
        assert answer.status == 200, answer
        return answer.headers["Docker-Content-Digest"]

    def explain(self, repository, node=3):
        answer = self.cluster.call(node, f"/api/v1/virtuals/{self.name}/explain?repository={repository}")
        assert answer.status == 200, answer
        return answer.json()


@pytest.fixture(scope="module")
def nodes(binary):
    assert binary
    cluster = Cluster(extra="remote_networks: [127.0.0.1]\n")
    yield cluster
    cluster.close()


@pytest.fixture
def hub():
    with Upstream() as made:
        made.push("library/nginx", "1.0", [b"a layer"])
        yield made


def refused(cluster, repository, node=1):
    """Returns the answer to the first request of a push, which must be a refusal."""
    answer = cluster.call(node, f"/v2/{repository}/blobs/uploads/", "POST", b"")
    assert answer.status == 403 and answer.error()[0] == "DENIED", answer
    return answer.error()[1]


# --- pulls --------------------------------------------------------------------------------------------------------

def test_each_name_comes_from_the_first_member_that_has_it(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    ours = nodes.push_image(1, f"{virtual.apps}/acme/web", "1.0", "ours")
    base = nodes.push_image(2, f"{virtual.base}/debian", "1.0", "base")
    nodes.push_image(2, f"{virtual.base}/acme/web", "2.0", "hidden")
    for node in (1, 2, 3):
        assert virtual.digest("acme/web", node=node) == ours
        assert virtual.digest("debian", node=node) == base
        assert virtual.digest("library/nginx", node=node) == hub.repositories["library/nginx"].tags["1.0"]
    assert virtual.get(f"library/nginx/blobs/{caisson.digest_of(b'a layer')}", 2).body == b"a layer"
    assert virtual.get("acme/web/tags/list").json() == {"name": f"{virtual.name}/acme/web", "tags": ["1.0"]}
    assert virtual.get("library/nginx/tags/list").json()["tags"] == ["1.0"]
    assert virtual.get(f"acme/web/referrers/{ours}").json()["manifests"] == []


def test_a_tag_that_the_owner_lacks_is_not_found(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    hub.push("acme/web", "9.9", [b"somebody else's"])
    virtual.put(claims={virtual.apps: ["acme/**"]})
    nodes.push_image(1, f"{virtual.apps}/acme/web", "1.0", "ours")
    hub.forget()
    answer = virtual.get("acme/web/manifests/9.9", 2)
    assert answer.status == 404 and answer.error()[0] == "MANIFEST_UNKNOWN", answer
    assert virtual.get("acme/other/manifests/9.9", 3).status == 404  # Claimed, but nobody has pushed it.
    assert hub.count() == 0


def test_a_digest_is_served_by_whoever_has_it(nodes, hub):
    """After an administrator gave the name to another member, for deployments that pin the old image."""
    virtual = Virtual(nodes, hub=hub)
    old, layer = virtual.digest("library/nginx"), caisson.digest_of(b"a layer")
    assert virtual.get(f"library/nginx/blobs/{layer}").body == b"a layer"
    virtual.put(claims={virtual.apps: ["library/nginx"]})
    new = nodes.push_image(1, f"{virtual.apps}/library/nginx", "1.0", "new")
    assert virtual.digest("library/nginx", node=2) == new
    wait_until(lambda: virtual.get(f"library/nginx/manifests/{old}", 3).status == 200, 10, "the old image is kept")
    wait_until(lambda: virtual.get(f"library/nginx/blobs/{layer}", 3).body == b"a layer", 10, "its layer is kept")
    # A push must not rely on content that the owner lacks. Clients that only pull may check first, like containerd.
    assert virtual.get(f"library/nginx/blobs/{layer}", 3, "HEAD").status == 404
    assert virtual.get(f"library/nginx/manifests/{old}", 3, "HEAD").status == 404
    reader = (f"reader-{virtual.name}", "long enough")
    answer = nodes.call(2, f"/api/v1/users/{reader[0]}", "PUT", {
        "password": reader[1], "bindings": [{"repositories": f"{member}/**", "actions": ["pull"]}
                                            for member in (virtual.apps, virtual.remotes["hub"])]})
    assert answer.status in (200, 201), answer
    assert virtual.get(f"library/nginx/manifests/{old}", 2, "HEAD", auth=reader).status == 200
    assert virtual.get(f"library/nginx/blobs/{layer}", 2, "HEAD", auth=reader).status == 200
    virtual.put(claims={virtual.apps: ["library/nginx"]}, push=None)
    assert virtual.get(f"library/nginx/manifests/{old}", 2, "HEAD").status == 200


def charts(cluster, folder, **more):
    """Returns the addresses in Helm's index without the host, by the name of the chart."""
    answer = cluster.call(1, f"/helm/{folder}/index.yaml", **more)
    assert answer.status == 200, answer
    return {name: [chart["urls"][0].split("/", 3)[3] for chart in versions]
            for name, versions in answer.json()["entries"].items()}


def test_helms_index_has_the_charts_that_a_pull_would_get(nodes, hub):
    with Upstream() as second:
        virtual = Virtual(nodes, hub=hub, second=second)
        for member, name, version in ((virtual.apps, "a/shop", "1.2"), (virtual.base, "a/shop", "9.0.0"),
                                      (virtual.apps, "a/shop", "v2"), (virtual.base, "a-b/shop", "3.0.0")):
            push_chart(nodes, 1, f"{member}/{name}", version)
        manifest = virtual.get("a/shop/manifests/v2").body
        assert nodes.put_manifest(1, f"{virtual.apps}/a/shop", "4711", manifest).status == 201  # A build number.
        ours, other = [f"{virtual.name}/a/shop:{tag}" for tag in ("v2", "1.2")], [f"{virtual.name}/a-b/shop:3.0.0"]
        hub.forget()
        assert charts(nodes, virtual.name) == {"a/shop": ours, "a-b/shop": other}
        assert charts(nodes, f"{virtual.name}/a") == charts(nodes, f"{virtual.name}/a/shop") == {"shop": ours}
        assert hub.count() == 0
    reader = new_user(nodes, f"reader-{virtual.name}", ["pull"], f"{virtual.base}/**")
    assert charts(nodes, virtual.name, auth=reader) == {"shop": other}
    command.run(nodes, "image", "quarantine", caisson.digest_of(manifest), "--reason", "a backdoor")
    assert charts(nodes, f"{virtual.name}/a") == {"shop": ours[1:]}
    virtual.put(claims={virtual.base: ["a/**"]})
    assert charts(nodes, f"{virtual.name}/a", auth=reader) == {"shop": [f"{virtual.name}/a/shop:9.0.0"]}


def test_helms_index_has_the_cached_charts_that_a_remote_serves(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    remote = virtual.remotes["hub"]

    def charts_with(**settings):
        assert nodes.call(1, f"/api/v1/remotes/{remote}", "PUT", {"upstream": hub.url, **settings}).status == 200
        return charts(nodes, virtual.name)

    push_chart(nodes, 1, f"source-{remote}", "5.0.0")
    manifest = nodes.call(1, f"/v2/source-{remote}/manifests/5.0.0")
    hub.add_manifest("library/shop", manifest.body, "5.0.0")
    assert charts(nodes, virtual.name) == {}
    virtual.digest("library/shop", "5.0.0")
    cached = {"library/shop": [f"{virtual.name}/library/shop:5.0.0"]}  # Not by its title, which anybody can choose.
    wait_until(lambda: charts(nodes, virtual.name) == cached, 10, "the chart is cached")
    assert charts_with(direct=False) == charts_with(direct=True, deny=["library/shop"]) == {}
    assert charts_with(preset="docker-hub", deny=[]) == cached
    assert charts(nodes, f"{remote}/library") == {"shop": [f"{remote}/library/shop:5.0.0"]}
    drop = {"digest": manifest.json()["layers"][0]["digest"]}
    assert nodes.call(1, f"/api/v1/remotes/{remote}/drops", "POST", drop).status == 204
    assert charts(nodes, virtual.name) == {}


def test_a_remotes_chart_cannot_take_the_name_of_a_local_one(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    push_chart(nodes, 1, f"{virtual.apps}/a/team/shop", "1.0.0")
    manifest = virtual.get("a/team/shop/manifests/1.0.0").body
    hub.add_manifest("a/shop", manifest.replace(b'"1.0.0"', b'"9.0.0"'), "9.0.0")
    virtual.digest("a/shop", "9.0.0")
    wait_until(lambda: "a/shop" in charts(nodes, virtual.name), 10, "the chart is cached")
    assert charts(nodes, f"{virtual.name}/a") == {"shop": [f"{virtual.name}/a/team/shop:1.0.0"]}
    # The name stays taken while the local chart is not offered.
    reader = new_user(nodes, f"reader-{virtual.name}", ["pull"], f"{virtual.remotes['hub']}/**")
    assert charts(nodes, f"{virtual.name}/a", auth=reader) == {}
    hub.mood.fail = 503
    command.run(nodes, "repository", "rename", f"{virtual.apps}/a/team/shop", f"{virtual.apps}/a/new/shop")
    assert charts(nodes, f"{virtual.name}/a") == {}
    # Nor can a local chart take the remote's path as its title.
    posing = json.loads(manifest)
    posing["annotations"]["org.opencontainers.image.title"] = "a/shop"
    virtual.put(claims={virtual.apps: ["a/new/*"]})
    assert nodes.put_manifest(1, f"{virtual.apps}/a/new/shop", "1.0.0", json.dumps(posing).encode()).status == 201
    assert charts(nodes, virtual.name)["a/shop"] == [f"{virtual.name}/a/shop:9.0.0"]


def test_helms_index_asks_the_remotes_about_promoted_charts(nodes, hub):
    virtual, team = Virtual(nodes, hub=hub), put_pipeline(nodes, two_stages(new_name()))
    virtual.put(members=["test", virtual.remotes["hub"]], push=None)
    ours = [f"chart{number}" for number in range(9)]  # More than are asked for at a time.
    for name in (*ours, "theirs"):
        push_chart(nodes, 1, f"dev/{team}/{name}", "1.0.0-rc.1")
    nodes.push_image(1, f"dev/{team}/image", "1.0.0-rc.1", team)
    hub.push(f"{team}/theirs", "1.0")
    items = [{"repo": f"dev/{team}/{name}", "tag": "1.0.0-rc.1", "tags": ["1.0.0"]}
             for name in (*ours, "theirs", "image")]
    answer = nodes.call(1, "/api/v1/promotions", "POST", {"pipeline": team, "to": "test", "wait": 20, "items": items})
    assert answer.json()["state"] == "committed", answer
    stranger = new_user(nodes, f"stranger-{team}", ["pull"], "other/**")
    assert charts(nodes, virtual.name, auth=stranger) == {} and hub.count() == 0
    assert charts(nodes, f"{virtual.name}/{team}") == {name: [f"{virtual.name}/{team}/{name}:1.0.0"] for name in ours}
    assert virtual.explain(f"{team}/theirs", 1)["member"] == virtual.remotes["hub"]
    assert virtual.explain(f"{team}/image", 1)["state"] == "unsure"


@pytest.mark.slow
def test_helms_index_goes_on_without_a_silent_remote(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    push_chart(nodes, 1, f"{virtual.apps}/a/shop", "1.0.0")
    push_chart(nodes, 1, f"{virtual.apps}/old/shop", "2.0.0")
    command.run(nodes, "repository", "rename", f"{virtual.apps}/old/shop", f"{virtual.apps}/b/shop", "--for", "1d")
    hub.mood.fail = "hang"
    assert charts(nodes, virtual.name) == {"shop": [f"{virtual.name}/a/shop:1.0.0"]}
    virtual.put(claims={virtual.apps: ["b/**"]})
    assert charts(nodes, virtual.name).keys() == {"a/shop", "b/shop"}  # Without the alias.


def test_helms_index_has_what_a_limited_key_may_pull(nodes):
    virtual = Virtual(nodes)
    for name in ("a", "b"):
        push_chart(nodes, 1, f"{virtual.apps}/{name}/shop", "1.0.0")
    owner = new_user(nodes, f"owner-{virtual.name}", ["pull"], f"{virtual.apps}/**")
    made = new_key(nodes, owner, "deploy", limits=[{"repositories": f"{virtual.apps}/a/*", "actions": ["pull"]}])
    key = (made["username"], made["password"])
    for folder in (virtual.name, virtual.apps):
        assert charts(nodes, folder, auth=key) == {"shop": [f"{folder}/a/shop:1.0.0"]}
    (only,) = nodes.call(1, "/helm/index.yaml", auth=key).json()["entries"]["shop"]
    assert only["urls"][0].endswith(f"/{virtual.apps}/a/shop:1.0.0")
    listed = nodes.call(1, "/api/v1/repositories", auth=key).body.decode()
    assert f"{virtual.apps}/a/shop" in listed and f"{virtual.apps}/b/shop" not in listed


def test_helms_index_has_no_tag_that_contradicts_the_chart(nodes):
    virtual = Virtual(nodes)
    push_chart(nodes, 1, f"{virtual.apps}/shop", "1.2.3-rc.1+b5")
    manifest = virtual.get("shop/manifests/1.2.3-rc.1_b5").body
    for tag in ("v1.2.3", "1.2.4", "2026.1.15"):
        assert nodes.put_manifest(1, f"{virtual.apps}/shop", tag, manifest).status == 201
    listed = [f"{virtual.name}/shop:{tag}" for tag in ("v1.2.3", "1.2.3-rc.1_b5")]
    assert charts(nodes, virtual.name) == {"shop": listed}


def test_an_outage_gives_no_name_to_the_next_remote(nodes, hub):
    with Upstream() as second:
        theirs = second.push("library/nginx", "1.0", [b"not that nginx"])
        only = second.push("only/there", "1.0")
        virtual = Virtual(nodes, hub=hub, second=second)
        hub.mood.fail = 503
        answer = virtual.get("library/nginx/manifests/1.0")
        assert answer.status == 503 and virtual.remotes["hub"] in answer.error()[1], answer
        assert int(answer.headers["Retry-After"]) >= 1
        hub.mood = Mood()
        wait_until(lambda: virtual.get("library/nginx/manifests/1.0", 2).status == 200, 20, "the first is back")
        assert virtual.digest("library/nginx") != theirs
        assert virtual.digest("only/there") == only
        assert virtual.explain("only/there")["member"] == virtual.remotes["second"]
        hub.push("only/there", "1.0", [b"published later"])
        assert virtual.digest("only/there", node=3) == only
        assert virtual.get("nobody/has/this/manifests/1.0").status == 404


def test_names_are_listed_once_and_by_pages(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    for member, name in ((virtual.apps, "b"), (virtual.base, "b"), (virtual.base, "a/c"), (virtual.apps, "d")):
        nodes.push_image(1, f"{member}/{name}", "1.0", name)
    virtual.digest("library/nginx")
    expected = [f"{virtual.name}/{name}" for name in ("a/c", "b", "d", "library/nginx")]
    assert wait_until(lambda: len(virtual.get("_catalog", 2).json()["repositories"]) == 4, 10, "the image is kept")
    assert virtual.get("_catalog", 3).json()["repositories"] == expected
    first = virtual.get("_catalog?n=2", 2)
    assert first.json()["repositories"] == expected[:2]
    target = first.headers["Link"].split(">")[0].lstrip("<")
    assert nodes.call(3, target).json()["repositories"] == expected[2:]
    assert nodes.call(1, "/v2/nobody/_catalog").status == 404


# --- dependency confusion -----------------------------------------------------------------------------------------

def test_a_push_replaces_nothing_from_outside(nodes, hub):
    """Also names that nobody has pulled yet, and pulled images while their registry is down."""
    virtual = Virtual(nodes, hub=hub)
    message = refused(nodes, f"{virtual.apps}/library/nginx", 2)
    assert f"{virtual.name}/library/nginx is taken" in message and "--add-claim" in message
    expected = virtual.digest("library/nginx")
    hub.mood.fail = "hang"
    refused(nodes, f"{virtual.apps}/library/nginx", 3)
    refused(nodes, f"{virtual.name}/library/nginx", 3)
    assert virtual.digest("library/nginx", node=3) == expected
    hub.mood = Mood()
    virtual.put(claims={virtual.apps: ["library/nginx"]})
    ours = nodes.push_image(1, f"{virtual.name}/library/nginx", "1.0", "ours now")
    assert virtual.digest("library/nginx", node=2) == ours
    assert nodes.call(1, f"/v2/{virtual.apps}/library/nginx/manifests/1.0").status == 200


def test_the_outside_replaces_nothing_of_ours(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    ours = nodes.push_image(1, f"{virtual.apps}/acme/secret-tool", "1.0", "ours")
    hub.push("acme/secret-tool", "1.0", [b"evil"])
    hub.push("acme/secret-tool", "99.0", [b"evil"])
    # The remote's own name makes no difference.
    assert nodes.call(2, f"/v2/{virtual.remotes['hub']}/acme/secret-tool/manifests/99.0").status == 200
    for node in (1, 2, 3):
        assert virtual.digest("acme/secret-tool", node=node) == ours
        assert virtual.get("acme/secret-tool/manifests/99.0", node).status == 404
    deleted = nodes.call(1, f"/v2/{virtual.apps}/acme/secret-tool/manifests/{ours}", "DELETE")
    assert deleted.status == 202, deleted
    assert virtual.get("acme/secret-tool/manifests/1.0", 2).status == 404
    assert virtual.explain("acme/secret-tool")["member"] == virtual.apps


@pytest.mark.slow
def test_without_the_remotes_word_a_new_name_is_pushed_and_not_served(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    hub.mood.fail = "hang"
    begin = time.monotonic()
    pushed = nodes.push_image(1, f"{virtual.apps}/new/tool", "1.0", "new")
    caisson.expect_within(begin, 4.5 * BUSY)
    assert nodes.call(2, f"/v2/{virtual.apps}/new/tool/manifests/1.0").status == 200
    answer = virtual.get("new/tool/manifests/1.0", 2)
    assert answer.status == 503 and virtual.remotes["hub"] in answer.error()[1], answer
    assert virtual.explain("new/tool")["state"] == "unsure"
    hub.mood = Mood()
    assert wait_until(lambda: virtual.get("new/tool/manifests/1.0").status == 200, 30, "the remote answers")
    assert virtual.digest("new/tool", node=3) == pushed
    assert virtual.explain("new/tool")["state"] == "decided"


def test_an_administrator_decides_while_a_remote_is_silent(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    hub.mood.fail = 503
    pushed = nodes.push_image(1, f"{virtual.apps}/our/tool", "1.0", "our")
    assert virtual.get("our/tool/manifests/1.0").status == 503
    command.run(nodes, "virtual", "update", virtual.name, "--add-claim", f"{virtual.apps}=our/tool")
    assert virtual.digest("our/tool", node=3) == pushed


# --- pushes and rights --------------------------------------------------------------------------------------------

def test_pushes_reach_the_member_for_them(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    pushed = nodes.push_image(3, f"{virtual.name}/team/app", "1.0", "through")
    assert nodes.call(1, f"/v2/{virtual.apps}/team/app/manifests/1.0").headers["Docker-Content-Digest"] == pushed
    layer = caisson.digest_of(nodes.image("through")[1])
    mounted = virtual.get(f"team/other/blobs/uploads/?mount={layer}&from={virtual.name}/team/app", 2, "POST", body=b"")
    assert mounted.status == 201 and mounted.headers["Location"].startswith(f"/v2/{virtual.name}/team/other/"), mounted
    nodes.push_image(1, f"{virtual.base}/tools", "1.0", "base")
    assert f"{virtual.base}/tools" in refused(nodes, f"{virtual.name}/tools")
    virtual.put(push=None)
    assert "does not accept pushes" in refused(nodes, f"{virtual.name}/team/app")


def test_deletions_reach_only_the_member_for_pushes(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    image = nodes.push_image(1, f"{virtual.name}/app", "1.0", "first")
    for tag in "2.0", "3.0":
        nodes.push_image(1, f"{virtual.apps}/app", tag, "other")
    nodes.push_image(1, f"{virtual.base}/os", "1.0", "base")
    virtual.digest("library/nginx")
    mover = new_user(nodes, f"mover-{virtual.name}", ["pull", "add", "retag"], f"{virtual.apps}/**")
    cleaner = new_user(nodes, f"cleaner-{virtual.name}", ["pull", "delete"], f"{virtual.apps}/**")
    for path, who, status in (("app/manifests/1.0", mover, 403), ("app/manifests/1.0", cleaner, 202),
                              (f"app/manifests/{image}", mover, 403), (f"app/manifests/{image}", cleaner, 202),
                              ("absent/manifests/1.0", cleaner, 404),
                              ("os/manifests/1.0", True, 403), ("library/nginx/manifests/1.0", True, 403)):
        assert virtual.get(path, 2, "DELETE", auth=who).status == status, (path, who)
    for actions, status in ("pull,push", 401), ("delete", 202):
        token = token_of(nodes, 1, cleaner, f"repository:{virtual.name}/app:{actions}")
        assert ask_by_token(nodes, 3, token, f"/v2/{virtual.name}/app/manifests/2.0", "DELETE").status == status
    virtual.put(push=None)
    answer = virtual.get("app/manifests/3.0", 1, "DELETE")
    assert answer.status == 403 and f"{virtual.apps}/app" in answer.error()[1], answer
    assert nodes.call(3, f"/v2/{virtual.apps}/app/tags/list").json()["tags"] == ["3.0"]


def test_the_virtual_grants_nothing(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    nodes.push_image(1, f"{virtual.apps}/secret", "1.0", "secret")
    user = (f"guest-{virtual.name}", "long enough")
    answer = nodes.call(1, f"/api/v1/users/{user[0]}", "PUT", {
        "password": user[1], "bindings": [{"repositories": f"{virtual.name}/**", "actions": ["pull", "push"]},
                                          {"repositories": f"{virtual.remotes['hub']}/**", "actions": ["pull"]}]})
    assert answer.status in (200, 201), answer
    assert virtual.get("library/nginx/manifests/1.0", 2, auth=user).status == 200
    hidden, unknown = (virtual.get(f"{name}/manifests/1.0", 2, auth=user) for name in ("secret", "unknown"))
    assert hidden.status == unknown.status == 404, (hidden, unknown)
    assert virtual.get("mine/blobs/uploads/", 2, "POST", body=b"", auth=user).status == 403
    explained = nodes.call(1, f"/api/v1/virtuals/{virtual.name}/explain?repository=secret", auth=user)
    assert explained.status == 404, explained


def test_a_promotion_finds_the_image_behind_the_name(nodes):
    name = new_pipeline(nodes, [])
    nodes.push_image(1, f"dev/{name}/web", "1.0", name)
    virtual = f"virtual-{name}"
    command.run(nodes, "virtual", "create", virtual, "--member", "dev")
    out = command.run(nodes, "promote", f"{virtual}/{name}/web:1.0", "--to", "test")
    assert f"dev/{name}/web" in out, out
    assert nodes.call(2, f"/v2/test/{name}/web/manifests/1.0").status == 200


# --- settings -----------------------------------------------------------------------------------------------------

def test_names_exclude_each_other(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    remote = virtual.remotes["hub"]
    nodes.push_image(1, f"{virtual.apps}/x", "1.0", "x")
    body = {"members": [virtual.base]}
    assert nodes.call(1, f"/api/v1/virtuals/{remote}", "PUT", body).status == 409
    assert nodes.call(1, f"/api/v1/virtuals/{virtual.apps}", "PUT", body).status == 409
    assert nodes.call(1, f"/api/v1/remotes/{virtual.name}", "PUT", {"upstream": hub.url}).status == 409
    answer = nodes.call(1, f"/api/v1/remotes/{remote}", "DELETE")
    assert answer.status == 409 and virtual.name in answer.error()[1], answer


def test_the_command_line(nodes, hub):
    virtual = Virtual(nodes, hub=hub)
    apps, base, remote = virtual.apps, virtual.base, virtual.remotes["hub"]
    name = f"cli{virtual.name}"
    assert "--member" in command.run(nodes, "virtual", "create", name, code=64)
    out = command.run(nodes, "virtual", "create", name, "--member", apps, "--member", remote,
                      "--claim", f"{apps}=acme/**", "--push", apps)
    assert f"members: {apps}" in out and f"members: {remote}" in out
    command.run(nodes, "virtual", "update", name, "--add-claim", f"{apps}=tools/*",
                "--member", apps, "--member", base, "--member", remote)
    shown = command.run(nodes, "virtual", "show", name)
    assert f"{apps} claims acme/**" in shown and f"{apps} claims tools/*" in shown, shown
    assert name in command.run(nodes, "virtual", "list")
    virtual.digest("library/nginx")
    out = command.run(nodes, "virtual", "why", f"{name}/library/nginx")
    assert f"{name}/library/nginx is {remote}/library/nginx" in out, out
    assert "acme" in command.run(nodes, "virtual", "why", f"{name}/acme/web")
    command.run(nodes, "virtual", "update", name, "--unset", f"claim={apps}")
    assert "claims" not in command.run(nodes, "virtual", "show", name)
    assert "Deleted" in command.run(nodes, "virtual", "delete", name)
    assert "there is no virtual" in command.run(nodes, "virtual", "show", name, code=1)
