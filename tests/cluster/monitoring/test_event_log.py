"""The event log for its readers: pages, streams, rights, and `caisson event list`."""
import contextlib
import json
import subprocess
import urllib.request
import uuid

import pytest

import caisson
import command
from accounts import grant, new_user
from api import basic, change

LOG = "/api/v1/event-log"
INDEX = "application/vnd.oci.image.index.v1+json"


@pytest.fixture(name="name")
def _name():
    return "v" + uuid.uuid4().hex[:8]


def now(cluster):
    return change(cluster, "GET", f"{LOG}?after=now").json()["last"]


def read(cluster, after, query="", **more):
    events = []
    while True:
        page = change(cluster, "GET", f"{LOG}?after={after}&{query}", **more).json()
        events += page["events"]
        after = page["last"]
        if not page["more"]:
            return events


def short(events):
    return [(event["type"].removeprefix("caisson."), event["subject"]) for event in events]


@contextlib.contextmanager
def watching(cluster, node, query, login=None, headers=None):
    """Yields an iterator over the stream's messages that have data, each a dict of its fields."""
    def messages(lines):
        fields = {}
        for line in map(bytes.decode, lines):
            if line != "\n":
                key, _, fields[key] = line.rstrip("\n").partition(": ")
                continue
            if "data" in fields:
                yield fields
            fields = {}

    request = urllib.request.Request(f"{cluster.url(node)}{LOG}?watch=1&{query}",
                                     headers={**basic(login or cluster.admin), **(headers or {})})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as stream:
        yield messages(stream)


def subject(stream):
    return json.loads(next(stream)["data"])["subject"]


def test_a_push_of_an_index_with_signatures_is_one_event(cluster, name):
    start, repository = now(cluster), f"{name}/app"
    manifest = cluster.image(name)[2]
    platform = cluster.push_image(1, repository, caisson.digest_of(manifest), name)
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": platform, "size": len(manifest)}]}).encode()
    for node in (1, 2):
        assert cluster.put_manifest(node, repository, "1.0", index, INDEX).status == 201
    cluster.push_image(1, repository, platform.replace(":", "-") + ".sig", "signature")
    assert cluster.put_manifest(1, repository, "2.0", cluster.image("without blobs")[2]).status == 400
    command.run(cluster, "tag", "delete", f"{repository}:1.0", "--dry-run")
    event, = read(cluster, start, f"repositories={name}/**")
    assert short([event]) == [("image.tagged", f"{repository}:1.0")]
    assert event["data"]["digest"] == caisson.digest_of(index) and event["data"]["actor"] == cluster.admin[0]
    for node in (2, 3):
        assert [one["id"] for one in read(cluster, start, f"repositories={name}/**", node=node)] == [event["id"]]

    command.run(cluster, "repository", "delete", repository, "--yes")
    assert short(read(cluster, event["id"], f"repositories={name}/**&events=image.*,repository.*&limit=1")) == [
        ("image.untagged", f"{repository}:1.0"), ("repository.removed", repository)]
    total = [line for line in cluster.call(1, "/metrics").body.decode().splitlines()
             if line.startswith("caisson_events_total ")]
    assert int(total[0].split()[1]) > int(event["id"].split("-")[1])


def test_a_release_set_that_is_half_visible_and_its_rollback(cluster, name):
    change(cluster, "PUT", f"/api/v1/pipelines/{name}", {"stages": [
        {"name": "dev", "repos": f"{name}/dev/*", "write": "open"},
        {"name": "prod", "repos": f"{name}/prod/*", "write": "promotion-only", "from": "dev"}]})
    reader = new_user(cluster, name, ["pull"], f"{name}/prod/web")
    stranger = new_user(cluster, name + "x", ["pull"], "elsewhere/**")
    digests = []
    for seed in "ab":
        start = now(cluster)
        digests += [cluster.push_image(1, f"{name}/dev/{one}", "main", one + seed) for one in ("web", "secret")]
        done = change(cluster, "POST", "/api/v1/promotions", {"pipeline": name, "to": "prod", "wait": 30, "items": [
            {"repo": f"{name}/dev/{one}", "tag": "main"} for one in ("web", "secret")]}).json()
    events = read(cluster, start, auth=reader)
    assert short(events) == [("promotion.requested", done["id"]), ("image.tagged", f"{name}/prod/web:main"),
                             ("promotion.committed", done["id"])]
    assert "secret" not in json.dumps(events) and digests[3] not in json.dumps(events)
    assert events[1]["data"]["promotion"] == done["id"] and events[1]["data"]["previous"] == digests[0]
    assert read(cluster, start, f"repositories={name}/*/secret", auth=reader) == []
    assert read(cluster, start, auth=stranger) == []
    whole, = read(cluster, start, f"events=promotion.committed&repositories={name}/**")
    assert len(whole["data"]["images"]) == 2 and whole["data"]["stage"] == "prod"

    command.run(cluster, "rollback", f"{name}/prod/web", "--reason", "broken", "--wait", "30s", "--yes")
    back, = read(cluster, whole["id"], "events=image.tagged", auth=reader)
    assert back["data"]["digest"] == digests[0]


def test_a_stream_follows_the_rights_and_ends_with_the_login(cluster, name):
    login = new_user(cluster, name, ["pull"], f"{name}/a", f"{name}/b")
    with watching(cluster, 2, "after=now", login) as stream:
        cluster.push_image(1, f"{name}/a", "1", name)
        first = next(stream)
        assert json.loads(first["data"])["id"] == first["id"]
        grant(cluster, name, "revoke", ["pull"], f"{name}/a")
        cluster.push_image(1, f"{name}/a", "2", name)
        cluster.push_image(1, f"{name}/b", "3", name)
        assert subject(stream) == f"{name}/b:3"
        change(cluster, "DELETE", f"/api/v1/users/{name}")
        cluster.push_image(1, f"{name}/b", "4", name)
        assert list(stream) == [{"event": "end", "data": "closed"}]
    with watching(cluster, 3, f"after=now&repositories={name}/*", headers={"Last-Event-ID": first["id"]}) as stream:
        assert [subject(stream) for _ in range(3)] == [f"{name}/a:2", f"{name}/b:3", f"{name}/b:4"]


def test_a_cursor_ahead_waits_and_a_foreign_one_is_gone(cluster, name):
    identity, number = now(cluster).split("-")
    ahead = f"{identity}-{int(number) + 1}"
    with watching(cluster, 2, f"after={ahead}&repositories={name}") as stream:
        cluster.push_image(1, name + "x", "1", name)
        cluster.push_image(1, name, "2", name)
        assert subject(stream) == f"{name}:2"
    for watch in "01":
        assert cluster.call(1, f"{LOG}?watch={watch}&after={'0' * 32}-1").status == 410
    for query in ("after=7", "limit=0", "limit=1001", "events=image.taged", "events=,", "repositories=Dev",
                  "events=" + "*," * 65, "repositories=" + ("a" * 200 + ",") * 30):
        assert cluster.call(1, f"{LOG}?{query}").status == 400, query
    assert cluster.call(1, LOG, auth=None).status == 401
    assert "another cluster" in command.run(cluster, "event", "list", "--follow", "--after", "0" * 32 + "-1", code=1)
    assert "image.tagged?" in command.run(cluster, "event", "list", "--events", "image.taged", code=64)


@pytest.mark.slow
def test_follow_survives_the_death_of_its_node_the_leader(fresh_cluster):
    """More events than one page has, too."""
    cluster = fresh_cluster()
    leader = cluster.leader()
    other, manifest = leader % 3 + 1, cluster.image("a")[2]
    cluster.push_image(other, "app", "first", "a")
    tags = ["first"]

    def push(count):
        for _ in range(count):
            more = [f"t{len(tags) + i}" for i in range(50)]
            target = caisson.digest_of(manifest) + "?" + "&".join(f"tag={tag}" for tag in more)
            caisson.wait_until(lambda to=target: cluster.put_manifest(other, "app", to, manifest).status == 201,
                               60, "a push")
            tags.extend(more)

    def lines():
        return printed.read_text().split("\n")[:-1]

    printed, arguments = cluster.dir / "printed", ["event", "list", "--events", "image.tagged", "-o", "json"]
    push(21)
    with printed.open("w") as out, subprocess.Popen([caisson.BINARY, *arguments, "--follow"], stdout=out,
                                                    env=command.environment(cluster, node=leader)) as follower:
        try:
            caisson.wait_until(lines, 60, "the first events")
            push(2)
            cluster.kill(leader)
            push(2)
            cluster.restart(leader)
            push(2)
            caisson.wait_until(lambda: len(lines()) >= len(tags), 120, "all events")
        finally:
            follower.kill()
    events = [json.loads(line) for line in lines()]
    assert [event["data"]["tag"] for event in events] == tags
    listed = command.run(cluster, *arguments, "--after", events[0]["id"], node=other).splitlines()
    assert [json.loads(line)["id"] for line in listed] == [event["id"] for event in events[1:]]
    assert f"app:{tags[-1]}" in command.run(cluster, "event", "list", "--after", events[-2]["id"], node=other)
    with watching(cluster, other, "events=image.tagged") as stream:
        assert [next(stream)["id"] for _ in events] == [event["id"] for event in events]
