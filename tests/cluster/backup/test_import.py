"""`caisson image import` copies another registry exactly, digest by digest, whatever kind of registry it is and
whatever happens meanwhile."""
import concurrent.futures
import itertools
import json
import os
import subprocess
import threading
import time

import pytest

import caisson
import command
import zot
from caches import pages
from caisson import digest_of, wait_until
from docker_registry import PROGRAM, DockerRegistry
from importing import Client, check_content, digest, import_json
from upstream import DOCKER_MANIFEST, Upstream, descriptor

numbers = itertools.count(1)
MIB = 1024 * 1024


@pytest.fixture
def into():
    """Returns a prefix for each test."""
    return f"moved/{next(numbers)}"


@pytest.fixture
def hub():
    with Upstream() as made:
        yield made


def sign(client, repository, seed):
    """Pushes a manifest whose subject is the image of this seed; returns its digest."""
    config, layer, manifest = client.image(f"signature of {seed}")
    for blob in (config, layer):
        client.push_blob(1, repository, blob)
    signature = json.dumps({**json.loads(manifest), "artifactType": "application/vnd.example.signature",
                            "subject": descriptor(client.image(seed)[2], caisson.MANIFEST)}).encode()
    assert client.put_manifest(1, repository, digest_of(signature), signature).status == 201
    return digest_of(signature)


# --- real sources ---------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.skipif(PROGRAM is None, reason="docker-registry is not installed")
def test_docker_registry_over_http_and_from_its_disk(cluster, into):
    with DockerRegistry() as registry:
        client = Client(registry.url)
        pushed = {("shop/web", "1.0"): client.push("shop/web", "1.0", "a"),
                  ("shop/web", "Latest_2"): client.push("shop/web", "Latest_2", "b"),
                  ("shop/deep/er/api", "1.0"): client.push("shop/deep/er/api", "1.0", "a"),
                  ("base", "1"): client.push("base", "1", "c")}
        children = [(name, client.push("shop/web", f"only-{name}", name), len(client.image(name)[2]))
                    for name in ("amd64", "arm64")]
        pushed["shop/web", "all"] = client.push_index("shop/web", "all", children)
        signature = "sha256-" + pushed["shop/web", "1.0"].removeprefix("sha256:") + ".sig"
        pushed["shop/web", signature] = client.push("shop/web", signature, "signature")

        first = import_json(cluster, registry.url, "--into", into, "--map", "shop/**=team/**")
        assert (first["copied"], first["failed"]) == (8, 0), first
        for (repository, tag), wanted in pushed.items():
            here = f"{into}/{repository.replace('shop/', 'team/')}"
            assert digest(cluster, here, tag) == wanted, (here, tag)
            check_content(cluster, here, tag)
        assert all(row["source_digest"] == row["digest"] for row in first["tags"])

        again = import_json(cluster, registry.url, "--into", into, "--map", "shop/**=team/**")
        assert (again["copied"], again["same"], again["bytes"]) == (0, 8, 0), again

        # From the disk, under other names: the cluster has the content already, so nothing is sent again.
        for directory in (registry.directory / "data", registry.directory / "data/docker/registry/v2"):
            disk = import_json(cluster, directory, "--into", f"{into}/{len(str(directory))}")
            assert (disk["copied"], disk["failed"], disk["bytes"]) == (8, 0, 0), disk
            assert {row["digest"] for row in disk["tags"]} == {row["digest"] for row in first["tags"]}


@pytest.fixture(params=[pytest.param("docker-registry", marks=pytest.mark.long),
                        pytest.param("zot", marks=pytest.mark.long), "another Caisson"])
def old(request, fresh_cluster):
    """A client of a registry that accepts pushes from everybody. zot is a mock if it is not installed."""
    if request.param == "another Caisson":
        yield Client(fresh_cluster(nodes=1, is_open=True).url(1))
        return
    if request.param == "docker-registry" and PROGRAM is None:
        pytest.skip("docker-registry is not installed")
    kind = DockerRegistry if request.param == "docker-registry" else zot.Zot if zot.find() else zot.LikeZot
    with kind() as registry:
        if kind is zot.LikeZot:
            registry.mood.page = 3
        yield Client(registry.url)


def push_until(client, is_over, pushed):
    """Pushes images and signatures, and moves tags."""
    while not is_over.is_set():
        n = len(pushed)
        repository = f"app-{n % 6}"
        client.push(repository, ("latest", f"v{n}")[n % 2], n)
        sign(client, repository, n)
        pushed.append(repository)


def images(client, below=""):
    """Returns the digest of each tag, and those of the manifests that refer to it."""
    found = {}
    for name in pages(client, "/v2/_catalog?n=1000" + (f"&last={below}" if below else ""), key="repositories"):
        for tag in pages(client, f"/v2/{name}/tags/list") if name.startswith(below) else ():
            image = client.call(1, f"/v2/{name}/manifests/{tag}", "HEAD", headers={"Accept": caisson.MANIFEST})
            referrers = client.call(1, f"/v2/{name}/referrers/{image.headers['Docker-Content-Digest']}")
            found[name.removeprefix(below), tag] = image.headers["Docker-Content-Digest"], sorted(
                one["digest"] for one in (referrers.json()["manifests"] if referrers.status == 200 else ()))
    return found


def test_people_push_meanwhile(cluster, old, into):
    """People push there until the switch. The last run, after they have stopped, finds everything."""
    is_over, pushed = threading.Event(), []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        pushing = pool.submit(push_until, old, is_over, pushed)
        try:
            wait_until(lambda: pushed or pushing.done(), 10, "the first push")
            while len(pushed) < 20 and not pushing.done():
                import_json(cluster, old.url, "--into", into)
        finally:
            is_over.set()
        pushing.result()
    last = import_json(cluster, old.url, "--into", into)
    there = images(old)
    assert images(cluster, into + "/") == there
    assert {(row["source_repository"], row["tag"]): row["digest"] for row in last["tags"]} == {
        name: image for name, (image, _) in there.items()}


def answers(client):
    """Returns the answers that an import receives: statuses, links, digests and lists."""
    for n in range(5):
        client.push("team/app", f"v{n}", n)
        client.push(f"other-{n}", "1", n)
    sign(client, "team/app", 0)
    image, none = digest_of(client.image(0)[2]), digest_of(b"none")
    lists = [f"/v2/{path}" for path in (
        "_catalog", "_catalog?n=2", "_catalog?n=2&last=other-3", "_catalog?n=9", "team/app/tags/list",
        "team/app/tags/list?n=2", "team/app/tags/list?n=2&last=v2", "team/app/tags/list?n=2&last=gone",
        "none/tags/list", f"team/app/referrers/{image}", f"team/app/referrers/{none}", f"none/referrers/{none}")]
    for path in lists:
        answer = client.call(1, path)
        body = answer.json() if answer.status == 200 else None
        yield path, answer.status, answer.headers["Link"], body
    for path in (f"team/app/manifests/{reference}" for reference in ("v0", image, "gone", none)):
        for method in ("GET", "HEAD"):
            answer = client.call(1, f"/v2/{path}", method)
            yield path, method, answer.status, answer.headers["Docker-Content-Digest"], answer.headers["Content-Type"]
    layer = digest_of(client.image(0)[1])
    for headers in ({}, {"Range": "bytes=10-"}, {"Range": "bytes=10-19"}):
        answer = client.call(1, f"/v2/team/app/blobs/{layer}", headers=headers)
        yield headers, answer.status, answer.headers["Content-Range"], answer.body
    yield client.put_manifest(1, "team/app", "docker", client.image(0)[2], DOCKER_MANIFEST).status


@pytest.mark.long
@pytest.mark.skipif(zot.find() is None, reason="zot is not installed (`scripts/bench --get zot` builds it, in minutes)")
def test_the_mock_of_zot_answers_as_zot_does():
    with zot.Zot() as real, zot.LikeZot() as mock:
        for wanted, got in zip(answers(Client(real.url)), answers(Client(mock.url)), strict=True):
            assert got == wanted


@pytest.mark.long
def test_a_list_whose_tags_are_deleted_meanwhile(cluster, into):
    """In older versions of zot, a deleted tag has no next page."""
    with zot.LikeZot() as registry:
        client = Client(registry.url)
        for tag in "abcd":
            client.push("app", tag, tag)
        assert import_json(cluster, registry.url, "--into", into)["copied"] == 4
        client.push("app", "e", "e")
        registry.mood.page, registry.short_lived, registry.needs_last = 2, {"b"}, True
        last = import_json(cluster, registry.url, "--into", into)
        assert {row["tag"]: row["state"] for row in last["tags"]} == {
            "a": "same", "c": "same", "d": "same", "e": "copied"}


def test_a_registry_that_forgets_an_image_when_its_tag_moves(cluster, into):
    """Like zot. Images that came from there are still replaced, and images that were pushed here are not."""
    with zot.LikeZot() as registry:
        client = Client(registry.url)
        for tag in ("ours", "theirs"):
            client.push("app", tag, f"old {tag}")
        assert import_json(cluster, registry.url, "--into", into)["copied"] == 2
        ours = cluster.push_image(1, f"{into}/app", "ours", "pushed here")
        client.push("app", "ours", "new there")
        theirs = client.push("app", "theirs", "new")
        last = import_json(cluster, registry.url, "--into", into, code=4)
        assert {row["tag"]: row["state"] for row in last["tags"]} == {"ours": "kept", "theirs": "copied"}
        assert (digest(cluster, f"{into}/app", "ours"), digest(cluster, f"{into}/app", "theirs")) == (ours, theirs)


def test_another_caisson_with_what_is_attached(cluster, fresh_cluster, into):
    source = fresh_cluster(nodes=1)
    root = source.push_image(1, "dev/app", "1.0", "image")
    password = source.dir / "password"
    password.write_text(source.admin[1] + "\n")
    login = ("--source-user", "admin", "--source-password-file", password)
    assert "login" in import_json(cluster, source.url(1), "--into", into, code=1)

    assert import_json(cluster, source.url(1), "--into", into, *login)["copied"] == 1
    assert digest(cluster, f"{into}/dev/app", "1.0") == root
    signature = sign(source, "dev/app", "image")  # Signed after the image was imported.
    assert import_json(cluster, source.url(1), "--into", into, *login)["same"] == 1
    referrers = cluster.call(2, f"/v2/{into}/dev/app/referrers/{root}").json()["manifests"]
    assert [one["digest"] for one in referrers] == [signature]
    check_content(cluster, f"{into}/dev/app", signature)


def test_one_odd_answer_does_not_cost_the_signatures_of_others(cluster, hub, into):
    images = [hub.push("app", str(n), [b"%d" % n]) for n in range(4)]
    signatures = [hub.push("app", layers=[b"signature %d" % n], subject=image) for n, image in enumerate(images)]
    hub.unlisted = {images[0]}
    assert import_json(cluster, hub.url, "--into", into)["copied"] == 4
    for image, signature in list(zip(images, signatures))[1:]:
        listed = cluster.call(2, f"/v2/{into}/app/referrers/{image}").json()["manifests"]
        assert [one["digest"] for one in listed] == [signature], image

    hub.mood.referrers = 403
    shut = import_json(cluster, hub.url, "--into", into, code=1)
    assert shut["failed"] == 4 and "403" in shut["tags"][0]["reason"], shut
    hub.mood.referrers, hub.unlisted = 404, set()  # It has no referrers API: its signatures have tags.
    assert import_json(cluster, hub.url, "--into", into)["same"] == 4


# --- names --------------------------------------------------------------------------------------------------------


def test_two_names_that_would_become_one(cluster, hub, into):
    for name in ("a/app", "b/app", "c/other"):
        hub.push(name, "1", [name.encode()])
    said = import_json(cluster, hub.url, "--into", into, "--map", "a/*=x/*", "--map", "b/*=x/*", code=4)
    assert f"would both become {into}/x/app" in said and "a/app" in said and "b/app" in said, said
    said = import_json(cluster, hub.url, "--into", into, "--map", "b/*=y/*", "--map", "a=x", code=1)
    assert "--map 'a=x' matches no repository" in said, said
    assert digest(cluster, f"{into}/c/other", "1") is None
    assert import_json(cluster, hub.url, "--into", into, "--repositories", "a/**", "--map", "a/*=x/*",
                       "--map", "b/*=x/*")["copied"] == 1
    assert digest(cluster, f"{into}/x/app", "1") and digest(cluster, f"{into}/c/other", "1") is None
    assert {row["repository"] for row in import_json(cluster, hub.url, "--into", into, "--dry-run")["tags"]} == {
        f"{into}/{name}" for name in ("a/app", "b/app", "c/other")}
    assert digest(cluster, f"{into}/c/other", "1") is None
    said = import_json(cluster, hub.url, "--map", "a/*", code=64)
    assert "FROM=TO" in said


def test_a_newer_image_here_stays(cluster, hub, into):
    old = hub.push("app", "1", [b"old"])
    assert import_json(cluster, hub.url, "--into", into)["copied"] == 1
    newer = hub.push("app", "1", [b"newer there"])
    assert import_json(cluster, hub.url, "--into", into)["copied"] == 1, "the source had what was here"
    own = cluster.push_image(1, f"{into}/app", "1", "pushed here")
    hub.push("app", "2", [b"new there"])  # After an import that copied something, there is another round.
    kept = import_json(cluster, hub.url, "--into", into, code=4)
    assert (kept["kept"], kept["copied"]) == (1, 1), kept
    assert (kept["tags"][0]["digest"], kept["tags"][0]["source_digest"]) == (own, newer)
    assert digest(cluster, f"{into}/app", "1") == own != old
    assert import_json(cluster, hub.url, "--into", into, "--force")["copied"] == 1
    assert digest(cluster, f"{into}/app", "1") == newer


# --- behaviour of registries ----------------------------------------------------------------------


@pytest.mark.slow
def test_tokens_pages_limits_and_cuts(cluster, hub, into, tmp_path):
    """The import waits for all temporary failures, and resumes interrupted transfers."""
    large = os.urandom(9 * MIB)
    for n in range(5):
        hub.push(f"team/app{n}", "1", [b"%d" % n])
        hub.push(f"team/app{n}", "2", [b"%d" % n, b"more"])
    hub.mood.login, hub.mood.user, hub.mood.page = "token", "moving:secret", 2
    (tmp_path / "password").write_text("secret\n")
    login = ("--source-user", "moving", "--source-password-file", tmp_path / "password")
    limit = threading.Timer(0.3, lambda: setattr(hub.mood, "fail", None))
    hub.mood.fail, hub.mood.retry_after = {"manifest": 429}, 1
    limit.start()
    got = import_json(cluster, hub.url + "/team", "--into", into, *login)
    assert (got["copied"], got["failed"]) == (10, 0), got

    wanted = hub.push("team/large", "1", [large])
    hub.mood.cuts, hub.mood.has_cdn = 3, True
    hub.forget()
    assert import_json(cluster, hub.url + "/team", "--into", into, *login)["failed"] == 0
    assert digest(cluster, f"{into}/team/large", "1") == wanted
    check_content(cluster, f"{into}/team/large", "1")
    assert hub.sent() < 1.8 * len(large), "the rest was asked for, not all of it again"
    (tmp_path / "password").write_text("wrong\n")
    assert "refuses" in import_json(cluster, hub.url, "--into", into, *login, code=1)


def test_an_import_that_was_ended_goes_on(cluster, hub, into):
    """Nobody sees an incomplete image, and received content is not sent again."""
    first, second = hub.push("a", "1", [b"small"]), hub.push("b", "1", [os.urandom(9 * MIB), b"small"])
    hub.mood.rate = 2 * MIB
    with subprocess.Popen([caisson.BINARY, "image", "import", hub.url, "--into", into],
                          env=command.environment(cluster),
                          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        wait_until(lambda: digest(cluster, f"{into}/a", "1") and hub.sent() > MIB, 20, "a part has come")
        process.kill()
    assert digest(cluster, f"{into}/a", "1") == first and digest(cluster, f"{into}/b", "1") is None
    hub.mood.rate = 0
    got = import_json(cluster, hub.url, "--into", into)
    assert (got["same"], got["copied"], got["failed"]) == (1, 1, 0), got
    assert digest(cluster, f"{into}/b", "1") == second
    check_content(cluster, f"{into}/b", "1")


def test_damage_there_does_not_come_along(cluster, hub, into):
    good, bad = hub.push("good", "1", [b"good"]), hub.push("bad", "1", [b"a damaged layer" * 100])
    blobs = hub.repositories["bad"].blobs
    layer = next(name for name, blob in blobs.items() if blob.startswith(b"a damaged"))
    blobs[layer] = blobs[layer].replace(b"a", b"b")
    got = import_json(cluster, hub.url, "--into", into, code=1)
    assert (got["copied"], got["failed"]) == (1, 1), got
    assert digest(cluster, f"{into}/good", "1") == good and digest(cluster, f"{into}/bad", "1") is None
    assert "digest" in next(row["reason"] for row in got["tags"] if row["state"] == "failed").lower()
    blobs[layer] = blobs[layer].replace(b"b", b"a")
    assert import_json(cluster, hub.url, "--into", into)["copied"] == 1
    assert digest(cluster, f"{into}/bad", "1") == bad


def test_what_is_no_name_for_a_tag_is_reported(cluster, hub, into):
    hub.push("app", "../1", [b"odd"])
    good = hub.push("app", "1", [b"good"])
    got = import_json(cluster, hub.url, "--into", into, code=1)
    assert (got["copied"], got["failed"]) == (1, 1), got
    assert "not a valid tag name" in next(row["reason"] for row in got["tags"] if row["state"] == "failed")
    assert digest(cluster, f"{into}/app", "1") == good


def test_a_registry_that_does_not_list_its_repositories(cluster, hub, into):
    """test_products.py has those with an API of their own."""
    hub.mood.catalog = 401
    hub.push("shop/web", "1")
    shut = import_json(cluster, hub.url, "--into", into, code=1)
    assert "does not list its repositories" in shut, shut
    assert import_json(cluster, hub.url + "/shop/web", "--into", into)["copied"] == 1


# --- stages and access --------------------------------------------------------------------------------------------

PIPELINE = """kind: pipeline
name: {name}
stages:
  - {{name: dev, repositories: {name}/dev/*, write: open}}
  - {{name: prod, repositories: {name}/prod/*, write: promotion-only, from: dev}}
"""


def test_a_promotion_only_stage_is_filled_by_an_import(cluster, hub, tmp_path):
    name = f"moved{next(numbers)}"
    (tmp_path / "pipeline.yaml").write_text(PIPELINE.format(name=name))
    command.run(cluster, "apply", "-f", str(tmp_path / "pipeline.yaml"))
    one, two = hub.push("web", "1", [b"one"]), hub.push("web", "2", [b"two"])
    refused = import_json(cluster, hub.url, "--into", f"{name}/prod", code=1)
    assert refused["failed"] == 2 and digest(cluster, f"{name}/prod/web", "1") is None

    import_json(cluster, hub.url, "--into", f"{name}/dev", "--as-release")
    assert digest(cluster, f"{name}/dev/web", "1") == one

    hub.push("web", f"sha256-{'0' * 64}.sig", [b"signs an image that is no more"])
    got = import_json(cluster, hub.url, "--into", f"{name}/prod", "--as-release")
    assert {row["repository"] for row in got["tags"]} == {f"{name}/prod/web"}
    assert (digest(cluster, f"{name}/prod/web", "1"), digest(cluster, f"{name}/prod/web", "2")) == (one, two)
    check_content(cluster, f"{name}/prod/web", "2")
    assert digest(cluster, f"caisson-import/{name}/prod/web", "1") is None
    entries = json.loads(command.run(cluster, "audit", "list", "--action", "stage.imported", "-o", "json"))["entries"]
    assert [entry["actor"] for entry in entries if entry["details"]["repository"] == f"{name}/prod/web"] == ["admin"]
    listed = cluster.call(1, f"/api/v1/promotions?pipeline={name}").json()["promotions"]
    assert [(one["kind"], one["state"], one["revision"]) for one in listed] == [("import", "committed", 1)]

    # Like after a run that was interrupted before it removed its temporary repository.
    assert cluster.push_image(1, f"caisson-import/{name}/prod/web", "1", "left behind")
    again = import_json(cluster, hub.url, "--into", f"{name}/prod", "--as-release")
    assert (again["same"], again["copied"], again["bytes"]) == (3, 0, 0), again
    assert digest(cluster, f"caisson-import/{name}/prod/web", "1") is None
    pushed = cluster.put_manifest(1, f"{name}/prod/web", "3", cluster.image("x")[2])
    assert pushed.status in (403, 409), pushed


@pytest.fixture
def harbor():
    with Upstream(product="harbor") as made:
        yield made


def test_what_people_may_do_in_harbor(cluster, harbor, run, tmp_path):
    name = f"h{next(numbers)}"
    project = f"/api/v2.0/projects/{name}"

    def robots(query, _headers):
        own = "Level=project,ProjectID=7" in query["q"][0]
        access = [{"resource": "repository", "action": action} for action in ("pull", "push")]
        if not own:
            return [{"name": f"robot${name}.all", "expires_at": -1, "permissions": [
                {"kind": "project", "namespace": "*", "access": access}]}]
        return [{"name": f"robot${name}+{who}", "expires_at": end, "permissions": [
            {"kind": "project", "namespace": name, "access": access}]}
            for who, end in (("ci", int(time.time()) + 86400), ("expired", 1600000000))]

    harbor.apis = {
        "/api/v2.0/projects": [{"name": name, "project_id": 7, "metadata": {"public": "true"}}],
        project + "/members": [{"entity_name": f"{name}.anna", "entity_type": "u", "role_id": 2},
                               {"entity_name": "cn=ops,dc=example", "entity_type": "g", "role_id": 1}],
        "/api/v2.0/robots": robots,
        "/api/v2.0/quotas": [{"ref": {"name": name}, "hard": {"storage": 5000000000}}],
    }
    (tmp_path / "password").write_text(harbor.password)

    def import_users(*options):
        done = run("user", "import", "--from", harbor.url, "--into", "old", "--source-user", harbor.user, "-o", "json",
                   "--source-password-file", tmp_path / "password", *options, env=command.environment(cluster))
        assert done.returncode == 1 and "the group cn=ops,dc=example was skipped" in done.stderr, done
        return json.loads(done.stdout)

    rows = import_users("--dry-run")
    assert {(row["kind"], row["name"], *row.get("grants", ())) for row in rows} == {
        ("anonymous", "anonymous", f"pull:old/{name}/**"),
        ("user", f"{name}.anna", f"pull,add,retag,attach:old/{name}/**"),
        ("group", "cn=ops,dc=example", f"pull,push:old/{name}/**"),
        ("robot", f"{name}-ci", f"pull,add,retag,attach:old/{name}/**"),
        ("robot", f"{name}.all", f"pull,add,retag,attach:old/{name}/**"),
        ("quota", f"old/{name}/**")}
    assert cluster.call(1, f"/api/v1/access/subjects/{name}.anna").status == 404, "nothing was made yet"

    made = {row["name"]: row for row in import_users("--yes")}
    for who, key in ((f"{name}.anna", "password"), (f"{name}-ci", "key")):
        login = (who, made[who][key])
        assert cluster.push_image(1, f"old/{name}/app", who, who, auth=login)
        assert cluster.call(1, "/v2/elsewhere/tags/list", auth=login).status in (403, 404)
    quotas = cluster.call(1, "/api/v1/quotas").json()["quotas"]
    assert any((row["repositories"], row["max_bytes"]) == (f"old/{name}/**", 5000000000) for row in quotas)


# --- size ---------------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_memory_does_not_grow_with_the_image(cluster, hub, into):
    hub.push("large", "1", [os.urandom(96 * MIB), os.urandom(64 * MIB)])
    peak = 0
    with subprocess.Popen([caisson.BINARY, "image", "import", hub.url, "--into", into],
                          env=command.environment(cluster), stdout=subprocess.DEVNULL) as process:
        while process.poll() is None:
            peak = max(peak, caisson.peak_memory(process.pid))
            time.sleep(0.02)
    assert process.returncode == 0
    assert 0 < peak < 64 * MIB, peak
    assert digest(cluster, f"{into}/large", "1") is not None
