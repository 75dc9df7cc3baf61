"""Backups of a running cluster, and their restore: as a new cluster at other addresses, or partly into the old
one."""
import concurrent.futures
import itertools
import json
import os
import shutil
import signal
import subprocess
import time

import pytest

import caisson
from artifacts import attach, contents
from command import environment
from restores import _restored  # noqa: F401 (a fixture)
from restores import blob_file
from versions import wait_announced

numbers = itertools.count()
API = "/api/v1"
PASSWORD = "a password of the backup"


@pytest.fixture(name="cluster", scope="module")
def _cluster(binary):  # pylint: disable=unused-argument
    """Only for these tests, because others lose content on purpose."""
    cluster = caisson.Cluster()
    wait_announced(cluster)
    yield cluster
    cluster.close()


@pytest.fixture(name="fresh")
def _fresh(fresh_cluster):
    """fresh_cluster(), ready for a backup."""
    def make(**arguments):
        cluster = fresh_cluster(**arguments)
        wait_announced(cluster)
        return cluster
    return make


@pytest.fixture(name="repository")
def _repository(cluster):
    """Two tags, one of them with a referrer."""
    name = f"backup/{os.getpid()}-{next(numbers)}"
    digest = cluster.push_image(1, name, "1.0", name)
    attach(cluster, 2, name, digest, len(cluster.image(name)[2]))
    cluster.push_image(3, name, "2.0", name + "second")
    return name


@pytest.fixture(name="at")
def _at(run):
    """at(cluster, "backup", ...): runs the command line there, checks the exit code, and returns the output."""
    def call(cluster, *arguments, code=0, node=1, **more):
        done = run(*arguments, env={**environment(cluster, node=node), **more})
        assert done.returncode == code, done
        return done.stdout + done.stderr
    return call


def document(text):
    """Returns the JSON at the start of the text; rclone may print something after it."""
    return json.JSONDecoder().raw_decode(text)[0]


def copy(at, cluster, place, *options, **more):
    return document(at(cluster, "backup", "create", place, "-o", "json", *options, **more))


def last_use(cluster, name):
    return next(user["last_used"] for user in cluster.call(1, f"{API}/users").json()["users"] if user["name"] == name)


# --- a new cluster ---

def test_everything_comes_back_at_other_addresses(cluster, repository, at, restored, tmp_path):
    place, name = tmp_path / "place", f"user-{os.getpid()}-{next(numbers)}"
    user = {"password": PASSWORD, "bindings": [{"repositories": "backup/**", "actions": ["pull"]}]}
    assert cluster.call(1, f"{API}/users/{name}", "PUT", user).status == 201
    assert cluster.call(1, f"{API}/groups/{name}", "PUT", {"owner": "backup/**"}).status < 300
    assert cluster.call(1, "/v2/", auth=(name, PASSWORD)).status == 200
    used = caisson.wait_until(lambda: last_use(cluster, name), 30, "the use is recorded")
    before = contents(cluster, repository)
    copy(at, cluster, place)
    assert cluster.call(2, f"/v2/{repository}/manifests/{before['1.0'][0]}", "DELETE").status == 202
    assert "is good" in at(cluster, "backup", "verify", place)

    new = restored(place, tmp_path / "data")
    assert new.done.returncode == 0, new.done
    new.serve()
    new.admin = cluster.admin
    assert contents(new, repository) == before
    assert new.call(1, f"{API}/groups/{name}").json()["owner"] == "backup/**"
    assert last_use(new, name) == used
    config, layer, _ = cluster.image(repository)
    for content in (config, layer):
        answer = new.call(1, f"/v2/{repository}/blobs/{caisson.digest_of(content)}")
        assert answer.status == 200 and answer.body == content
    new.admin = (name, PASSWORD)
    assert new.call(1, f"/v2/{repository}/tags/list").status == 200
    assert new.call(1, f"{API}/users").status == 403
    # It is a different cluster, which knows no old address, and accepts pushes and nodes.
    new.admin = cluster.admin
    status = new.call(1, f"{API}/cluster").json()
    assert status["cluster"] != cluster.status()["cluster"]
    assert [member["name"] for member in status["members"]] == ["restored-1"]
    assert status["under_replicated"] == 0, status
    entries = new.call(1, f"{API}/audit/entries?action=cluster.restored").json()["entries"]
    assert [entry["details"] for entry in entries] == [{"from": cluster.status()["cluster"]}]
    new.push_image(1, repository, "3.0", "new")
    second = tmp_path / "second"
    new.join(second)
    caisson.wait_until(lambda: blob_file(second, caisson.digest_of(layer)).exists(), 60,
                       "the second node copies the content")
    assert contents(new, repository).keys() == {"1.0", "2.0", "3.0"}
    log = (tmp_path / "data.log").read_text(errors="replace")
    for node in (1, 2, 3):
        for offset in (100, 200):
            assert f":{cluster.base_port + offset + node}" not in log, "it looks for the old nodes"


@pytest.mark.long
def test_old_tags_wait_for_a_person(fresh, at, restored, tmp_path):
    cluster = fresh(nodes=1)
    cluster.push_image(1, "dev/a", "1.0", "x")
    cluster.push_image(1, "dev/a", "2.0", "y")
    at(cluster, "tag", "expire", "dev/a:1.0", "--for", "40s")
    copy(at, cluster, tmp_path / "place")
    caisson.wait_until(lambda: "1.0" not in contents(cluster, "dev/a"), 100, "the tag ends in the old cluster")
    new = restored(tmp_path / "place", tmp_path / "data")
    assert "retention rules do not remove tags" in new.done.stdout
    new.serve()
    new.admin = cluster.admin
    caisson.let_pass(8)
    assert contents(new, "dev/a").keys() == {"1.0", "2.0"}
    settings = {"CAISSON_URL": new.urls[0]}
    assert "was restored" in at(cluster, "retention", "why", "dev/a:1.0", **settings)
    at(cluster, "retention", "run", **settings)
    assert contents(new, "dev/a").keys() == {"2.0"}


def test_a_forgotten_password_is_set_anew(cluster, at, restored, tmp_path):
    secret = tmp_path / "secret"
    secret.write_text(PASSWORD + "\n")
    copy(at, cluster, tmp_path / "place")
    new = restored(tmp_path / "place", tmp_path / "data", "--admin-password-file", secret)
    # A directory with a node in it stays unchanged.
    again = restored(tmp_path / "place", tmp_path / "data")
    assert again.done.returncode == 4 and "empty directory" in again.done.stderr, again.done
    new.serve()
    new.admin = cluster.admin
    assert new.call(1, f"{API}/users").status == 401
    new.admin = ("admin", PASSWORD)
    assert new.call(1, f"{API}/users").status == 200


# --- copied content ---

def test_only_what_is_new_is_copied(cluster, repository, at, tmp_path):
    place = tmp_path / "place"
    first = copy(at, cluster, place)
    assert first["copied_blobs"] == first["blobs"] > 0 and first["missing"] == []
    again = copy(at, cluster, place)
    assert again["copied_blobs"] == 0 and again["blobs"] == first["blobs"]
    cluster.push_image(1, repository, "3.0", repository + "third")
    third = copy(at, cluster, place)
    assert third["copied_blobs"] == 3
    for content in cluster.image(repository + "third"):
        assert blob_file(place, caisson.digest_of(content)).read_bytes() == content
    assert at(cluster, "backup", "list", place).count("Z") >= 3
    assert "PASSWORD" in (place / "README").read_text().upper()
    assert (place / "moments").stat().st_mode & 0o077 == 0, "others can read the hashes of passwords"


def test_old_backups_go_with_what_only_they_had(fresh, at, tmp_path):
    cluster, place = fresh(nodes=1, extra="collect_interval_ms: 25\n"), tmp_path / "place"
    assert cluster.call(1, f"{API}/gc/settings", "PUT", {"lease": "1s", "force": True}).status == 200
    old = cluster.push_image(1, "dev/a", "1.0", "old")
    cluster.push_image(1, "dev/a", "2.0", "new")
    copy(at, cluster, place)
    assert cluster.call(1, f"/v2/dev/a/manifests/{old}", "DELETE").status == 202
    layer = caisson.digest_of(cluster.image("old")[1])
    cluster.end_undo()
    caisson.wait_until(lambda: cluster.call(1, f"/v2/dev/a/blobs/{layer}").status == 404, 60, "the layer is collected")
    copy(at, cluster, place)
    assert blob_file(place, layer).exists()
    copy(at, cluster, place, "--keep", "1")
    assert not blob_file(place, layer).exists()
    assert blob_file(place, caisson.digest_of(cluster.image("new")[1])).exists()
    assert len(document(at(cluster, "backup", "list", place, "-o", "json"))) == 1
    assert "is good" in at(cluster, "backup", "verify", place)


def test_a_damaged_state_does_not_keep_old_backups(cluster, at, tmp_path):
    place = tmp_path / "place"
    for _ in range(2):
        copy(at, cluster, place)
    max(place.glob("moments/*.state")).write_bytes(b"")
    copy(at, cluster, place, "--keep", "2")
    assert len(document(at(cluster, "backup", "list", place, "-o", "json"))) == 2
    # If its list is damaged, too, nobody knows which content it needs.
    for ending in ("state", "blobs"):
        max(place.glob(f"moments/*.{ending}")).write_bytes(b"")
    assert "is damaged" in at(cluster, "backup", "create", place, "--keep", "2", code=1)


@pytest.mark.long
def test_rclone_takes_it_anywhere(cluster, repository, at, restored, tmp_path):
    if shutil.which("rclone") is None:
        pytest.skip("rclone is not installed")
    (tmp_path / "remote").mkdir()
    place, settings = f"rclone::local:{tmp_path}/remote", {"RCLONE_CONFIG": str(tmp_path / "none.conf")}
    first = copy(at, cluster, place, **settings)
    assert first["copied_blobs"] == first["blobs"] >= 6
    assert copy(at, cluster, place, "--keep", "1", **settings)["copied_blobs"] == 0
    assert "is good" in at(cluster, "backup", "verify", place, **settings)
    assert at(cluster, "backup", "list", place, **settings).count("Z") >= 1
    new = restored(place, tmp_path / "data")
    assert new.done.returncode == 0, new.done
    new.serve()
    new.admin = cluster.admin
    assert contents(new, repository) == contents(cluster, repository)


@pytest.mark.long
def test_several_may_copy_into_a_bucket(cluster, at, tmp_path):
    if shutil.which("rclone") is None:
        pytest.skip("rclone is not installed")
    remote = tmp_path / "remote"
    remote.mkdir()
    place, settings = f"rclone::local:{remote}", {"RCLONE_CONFIG": str(tmp_path / "none.conf")}
    copy(at, cluster, place, **settings)
    assert not list(remote.glob("partial/*"))
    # Somebody else is copying, or did so last month.
    now = int(time.time() * 1000)
    other, old = remote / "partial" / f"copy-{now}-1", remote / "partial" / f"copy-{now - 30 * 86400_000}-2"
    other.parent.mkdir(exist_ok=True)
    for note in (other, old):
        note.write_text("x")
    said = at(cluster, "backup", "create", place, "--keep", "1", **settings)
    assert "older backups were not removed" in said and len(list(remote.glob("moments/*.json"))) == 2
    assert list(remote.glob("partial/*")) == [other]
    newest = max(remote.glob("moments/*.json")).stem
    assert "is running there" in at(cluster, "backup", "delete", place, "--backup", newest, code=1, **settings)
    assert len(list(remote.glob("moments/*.json"))) == 2
    # Somebody else removes old backups.
    other.rename(remote / "partial" / f"remove-{now}-1")
    assert "is running there" in at(cluster, "backup", "create", place, code=1, **settings)
    shutil.rmtree(remote / "partial")
    copy(at, cluster, place, "--keep", "1", **settings)
    last, = remote.glob("moments/*.json")
    assert "No backup is left" in at(cluster, "backup", "delete", place, "--backup", last.stem, **settings)
    assert [path.name for path in remote.rglob("*") if path.is_file()] == ["README"]


# --- events during a backup ---

@pytest.mark.long
def test_content_that_is_deleted_meanwhile_is_still_there(fresh):
    cluster = fresh(extra="collect_interval_ms: 25\n")
    assert cluster.call(1, f"{API}/gc/settings", "PUT", {"lease": "1s", "force": True}).status == 200
    digest = cluster.push_image(1, "dev/a", "1.0", "x")
    layer = caisson.digest_of(cluster.image("x")[1])
    backup = f"{API}/backups/test"
    assert cluster.call(1, f"{backup}/state").status == 404, "nothing keeps its content"
    assert cluster.call(1, backup, "PUT", {"for": "1h"}).status == 204
    assert cluster.call(2, f"{backup}/state").status == 200
    assert cluster.call(3, f"/v2/dev/a/manifests/{digest}", "DELETE").status == 202
    cluster.end_undo()
    caisson.let_pass(5)
    for node, wanted in ((1, digest), (2, layer)):
        answer = cluster.call(node, f"{backup}/blobs/{wanted}")
        assert answer.status == 200 and caisson.digest_of(answer.body) == wanted
    assert cluster.status()["collection"]["why"] == "a backup is running"
    assert cluster.call(2, backup, "DELETE").status == 204
    caisson.wait_until(lambda: cluster.call(1, f"{backup}/blobs/{layer}").status == 404, 120, "the layer is collected")


@pytest.mark.long
def test_the_leader_dies_meanwhile(fresh, at, tmp_path):
    cluster, place = fresh(), tmp_path / "place"
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda i: cluster.push_image(1 + i % 3, f"dev/a{i}", "1.0", i), range(80)))
    leader = cluster.leader()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        done = pool.submit(copy, at, cluster, place, node=leader % 3 + 1)
        caisson.wait_until(lambda: done.done() or list(place.glob("blobs/sha256/*/*")), 60, "it copies")
        cluster.signal(leader, signal.SIGKILL)
        result = done.result(300)
    assert result["missing"] == [] and result["blobs"] >= 240
    assert "is good" in at(cluster, "backup", "verify", place)


@pytest.mark.long
def test_a_backup_waits_for_a_node_that_is_starting(fresh, at, tmp_path):
    cluster = fresh(nodes=1)
    cluster.kill(1)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        backup = pool.submit(at, cluster, "backup", "create", tmp_path / "place")
        caisson.let_pass(0.5)
        cluster.restart(1)
        backup.result()
    at(cluster, "backup", "verify", tmp_path / "place")


@pytest.mark.long
def test_a_dead_node_costs_its_time_once(fresh, at, tmp_path):
    """Once, not once for each item that only it has."""
    cluster, place = fresh(), tmp_path / "place"
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda i: cluster.push_image(1, f"dev/a{i}", "1.0", i), range(40)))
    for node in (1, 2, 3):
        cluster.wait_copies(node, seconds=60)
    dead = cluster.leader() % 3 + 1
    living = [node for node in (1, 2, 3) if node != dead]
    cluster.pause(dead)
    lost = [caisson.digest_of(cluster.image(i)[1]) for i in range(40)]
    for node, digest in itertools.product(living, lost):
        blob_file(cluster.data_dir(node), digest).unlink(missing_ok=True)
    began = time.monotonic()
    said = at(cluster, "backup", "create", place, "--keep", "1", "-o", "json", code=1, node=living[0])
    caisson.expect_within(began, 20 * caisson.BUSY)
    result = document(said)
    assert set(result["missing"]) == set(lost) and result["unreachable"] == 40, result
    assert result["copied_blobs"] == result["blobs"] - 40
    assert at(cluster, "backup", "verify", place, code=1).count("missing: sha256:") == 40
    cluster.resume(dead)
    assert copy(at, cluster, place)["copied_blobs"] == 40


def test_only_good_copies_are_counted(fresh, at, tmp_path):
    """The damage becomes visible after most of the content was sent."""
    cluster = fresh(nodes=1)
    config, layer, manifest = cluster.image("large", 5_000_000)
    for content in (config, layer):
        cluster.push_blob(1, "dev/a", content)
    assert cluster.put_manifest(1, "dev/a", "1.0", manifest).status == 201
    with blob_file(cluster.data_dir(1), caisson.digest_of(layer)).open("r+b") as file:
        file.seek(4_900_000)
        file.write(b"damaged")
    result = document(at(cluster, "backup", "create", tmp_path / "place", "-o", "json", code=1))
    assert result["missing"] == [caisson.digest_of(layer)]
    assert result["copied_bytes"] == result["bytes"] - len(layer) == len(config) + len(manifest)


@pytest.mark.long
def test_an_interrupted_backup_goes_on(fresh, at, tmp_path):
    cluster, place, temporary = fresh(nodes=1), tmp_path / "place", tmp_path / "temporary"
    temporary.mkdir()
    for i in range(60):
        cluster.push_image(1, "dev/a", f"{i}", i)
    with subprocess.Popen([caisson.BINARY, "backup", "create", place], stdout=subprocess.DEVNULL,
                          env={**environment(cluster, node=1), "TMPDIR": str(temporary)}) as process:
        caisson.wait_until(lambda: process.poll() is not None or len(list(place.glob("blobs/sha256/*/*"))) > 5, 60,
                           "it copies")
        process.kill()
    caisson.wait_until(lambda: not list(temporary.iterdir()), 20, "what it had unpacked is removed")
    there = len(list(place.glob("blobs/sha256/*/*")))
    result = copy(at, cluster, place)
    assert result["copied_blobs"] == result["blobs"] - there
    assert not list(place.glob("partial/draft-*"))


def full_disk(binary, cluster, size, *arguments):
    """Runs the command with $PLACE on a small disk."""
    script = 'mount -t tmpfs -o size="$1" tmpfs "$PLACE"; shift; TMPDIR=$TEMPORARY "$@"'
    place, temporary = arguments[0], arguments[0].parent / "temporary"
    place.mkdir()
    temporary.mkdir(exist_ok=True)
    done = subprocess.run(["unshare", "--mount", "--map-root-user", "bash", "-c", script, "-", size, binary,
                           *map(str, arguments[1:])], capture_output=True, text=True, timeout=120, check=False,
                          env={**environment(cluster, node=1), "PLACE": str(place), "TEMPORARY": str(temporary)})
    if "unshare" in done.stderr or "mount:" in done.stderr:
        pytest.skip("mount namespaces are not allowed here")
    return done


def test_a_disk_that_fills_up_is_named(cluster, at, binary, tmp_path):
    cluster.push_blob(1, "dev/a", os.urandom(3 << 20))
    place = tmp_path / "small"
    done = full_disk(binary, cluster, "2m", place, "backup", "create", place)
    assert done.returncode == 1 and "No space left" in done.stderr, done
    copy(at, cluster, tmp_path / "place")
    data = tmp_path / "data"
    done = full_disk(binary, cluster, "64m", data, "backup", "restore", tmp_path / "place", "--data-dir", data,
                     "--name", "x")
    assert done.returncode == 1 and ("the disk has only" in done.stderr or "No space left" in done.stderr), done


# --- damage ---

def test_damaged_content_is_found_and_copied_again(fresh, at, restored, tmp_path):
    cluster, place = fresh(nodes=1), tmp_path / "place"
    cluster.push_image(1, "dev/a", "1.0", "x")
    copy(at, cluster, place)
    config, layer, _ = (caisson.digest_of(content) for content in cluster.image("x"))
    content = bytearray(blob_file(place, layer).read_bytes())
    content[100] ^= 1
    blob_file(place, layer).write_bytes(content)
    # The restore reports it, and restores everything else.
    new = restored(place, tmp_path / "data")
    assert new.done.returncode == 1 and layer in new.done.stderr, new.done
    new.serve()
    new.admin = cluster.admin
    assert new.call(1, f"/v2/dev/a/blobs/{config}").status == 200
    assert new.call(1, f"/v2/dev/a/blobs/{layer}").status != 200

    # So does a restore into a cluster that lacks this content.
    into = ("image", "import", "--from-backup", place, "--repositories", "dev/a", "--server", new.urls[0])
    assert f"{layer} is damaged in the backup" in at(cluster, *into, code=1)

    said = at(cluster, "backup", "verify", place, code=1)
    assert f"damaged: {layer}" in said and config not in said
    blob_file(place, config).unlink()
    said = at(cluster, "backup", "verify", place, code=1)
    assert f"missing: {layer}" in said and f"missing: {config}" in said
    assert copy(at, cluster, place)["copied_blobs"] == 2
    assert "is good" in at(cluster, "backup", "verify", place)
    # The image and its tag exist; the missing content is restored.
    assert "has it again: 1 blob" in at(cluster, *into)
    assert new.call(1, f"/v2/dev/a/blobs/{layer}").status == 200


def test_a_damaged_state_makes_no_cluster(cluster, repository, at, restored, tmp_path):
    place, data = tmp_path / "place", tmp_path / "data"
    copy(at, cluster, place)
    path, = place.glob("moments/*.state")
    good = path.read_bytes()
    in_a_record = good.replace(repository.encode(), repository.upper().encode(), 1)
    in_a_tables_name = good.replace(b"\x92\x01\xa4tags", b"\x92\x01\xa4tagr")
    assert good not in (in_a_record, in_a_tables_name)
    for bad in (None, b"", good[:len(good) // 3], in_a_record, in_a_tables_name):
        path.unlink(missing_ok=True)
        if bad is not None:
            path.write_bytes(bad)
        new = restored(place, data)
        assert new.done.returncode == 1 and "choose an earlier one with --backup" in new.done.stderr, new.done
        assert not (data / "node.json").exists()
        assert "is damaged" in at(cluster, "backup", "verify", place, code=1)
    # A backup with a damaged description does not hide the others, and can still be restored.
    about, = place.glob("moments/*.json")
    about.write_text("{")
    copy(at, cluster, place)
    said = at(cluster, "backup", "list", place, code=1)
    assert f"{about.name} is damaged" in said and said.count("iB ") == 1, said
    path.write_bytes(good)
    # The directory can be used for a good backup.
    again = restored(place, data, "--backup", about.stem)
    assert again.done.returncode == 0, again.done
    again.serve()
    again.admin = cluster.admin
    assert contents(again, repository) == contents(cluster, repository)


# --- into a running cluster ---

def test_images_come_back_into_a_running_cluster(cluster, repository, at, tmp_path):
    place, before = tmp_path / "place", contents(cluster, repository)
    copy(at, cluster, place)
    for digest, _ in before.values():
        assert cluster.call(1, f"/v2/{repository}/manifests/{digest}", "DELETE").status == 202
    at(cluster, "image", "import", "--from-backup", place, "--repositories", f"{repository}:1.0")
    assert contents(cluster, repository) == {"1.0": before["1.0"]}
    entries = cluster.call(1, f"{API}/audit/entries?action=images.restored").json()["entries"]
    assert entries[-1]["after"] == {"repositories": [repository]}
    # Images pushed since then stay, unless --force is given.
    other = cluster.push_image(2, repository, "2.0", repository + "other")
    at(cluster, "image", "import", "--from-backup", place, "--repositories", repository, code=4)
    assert contents(cluster, repository)["2.0"][0] == other
    at(cluster, "image", "import", "--from-backup", place, "--repositories", repository, "--force")
    assert contents(cluster, repository) == before
    at(cluster, "image", "import", "--from-backup", place, "--repositories", repository, "--into", "again")
    assert contents(cluster, f"again/{repository}") == before
    for name in ("none/here", f"{repository}:none"):
        assert "has no tag in" in at(cluster, "image", "import", "--from-backup", place, "--repositories", name, code=1)


def test_a_stage_gets_the_images_of_a_backup(cluster, repository, at, tmp_path):
    name = f"stage-{repository.replace('/', '-')}"
    stages = [{"name": "dev", "repositories": f"{name}/dev/**", "write": "open"},
              {"name": "prod", "repositories": f"{name}/prod/**", "write": "promotion-only", "from": "dev"}]
    (tmp_path / "pipeline.json").write_text(json.dumps({"kind": "pipeline", "name": name, "stages": stages}))
    at(cluster, "apply", "-f", tmp_path / "pipeline.json")
    cluster.push_image(1, repository, "2.0", repository + "moved on")
    copy(at, cluster, tmp_path / "place")
    restore = ("image", "import", "--from-backup", tmp_path / "place", "--repositories", repository,
               "--into", f"{name}/prod")
    at(cluster, *restore, code=1)
    at(cluster, *restore, "--as-release")
    assert contents(cluster, f"{name}/prod/{repository}") == contents(cluster, repository)

    # After the first promotion, a release takes the way that the message and the manual describe.
    cluster.push_image(1, f"{name}/dev/{repository}", "2.5", repository + "promoted")
    at(cluster, "promote", f"{name}/dev/{repository}:2.5", "--wait", "30s")
    cluster.push_image(1, repository, "3.0", repository + "later")
    copy(at, cluster, tmp_path / "place")
    assert "first stage with --map" in at(cluster, *restore, "--as-release", code=1)
    at(cluster, "image", "import", "--from-backup", tmp_path / "place", "--repositories", f"{repository}:3.0", "--map",
       f"**={name}/dev/**")
    at(cluster, "promote", f"{name}/dev/{repository}:3.0", "--wait", "30s")
    assert contents(cluster, f"{name}/prod/{repository}")["3.0"][0] == contents(cluster, repository)["3.0"][0]


# --- refusals ---

def test_refusals_say_what_helps(cluster, at, run, tmp_path):
    name = f"reader-{os.getpid()}-{next(numbers)}"
    user = {"password": PASSWORD, "bindings": [{"repositories": "**", "actions": ["pull", "push"]}]}
    assert cluster.call(1, f"{API}/users/{name}", "PUT", user).status == 201
    denied = run("backup", "create", tmp_path / "place", env=environment(cluster, (name, PASSWORD), node=1))
    assert denied.returncode == 2, denied
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "letter.txt").write_text("x")
    assert "other files" in at(cluster, "backup", "create", tmp_path / "other", code=1)
    for arguments, words in ((("create",), "one backup location"), (("restore", tmp_path), "--data-dir"),
                             (("create", "rclone:x"), "REMOTE"),
                             (("create", tmp_path, "--keep", "0"), "--keep"),
                             (("create", tmp_path, "--rate", "fast"), "--rate")):
        done = run("backup", *arguments, env=environment(cluster, node=1))
        assert done.returncode != 0 and words in done.stderr, done
    assert "no complete backup" in at(cluster, "backup", "verify", tmp_path, code=1)
    assert "no such directory" in at(cluster, "backup", "verify", tmp_path / "none", code=1)
