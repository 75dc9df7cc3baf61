"""`caisson scanner`, and scanners in files of settings."""
import json
import uuid

import pytest
import yaml

import caisson
from command import run
from scan_worker import Key

API = "/api/v1"


@pytest.fixture(name="name")
def _name(cluster):
    caisson.wait_until(lambda: cluster.status()["level"] >= 7, 60, "the cluster knows all commands")
    name = f"scanner-{uuid.uuid4().hex[:8]}"
    yield name
    for kind in ("scanners", "robots", "users"):
        cluster.call(1, f"{API}/{kind}/{name}", "DELETE")


def create(cluster, name, *options, code=0):
    return run(cluster, "scanner", "create", name, "--tool", "trivy", "--database", f"{name}/db:2",
               "--repositories", f"{name}/**", *map(str, options), code=code)


def login_of(path):
    file = yaml.safe_load(path.read_text())
    return file["scanner"], file["password"]


def settings(cluster, name, auth=True):
    return cluster.call(3, f"{API}/scanners/{name}", auth=auth)


def test_one_command_makes_the_scanner_its_robot_and_the_file(cluster, name, tmp_path):
    path = tmp_path / "scanners" / "trivy.yaml"
    assert "Would create the robot" in create(cluster, name, "--worker-file", path, "--dry-run")
    assert not path.parent.exists() and cluster.call(1, f"{API}/robots/{name}").status == 404
    assert f"caisson scan worker --config {path}" in create(cluster, name, "--worker-file", path)
    assert path.stat().st_mode & 0o777 == 0o600
    auth = login_of(path)
    shown = settings(cluster, name, auth).json()
    assert shown == {"name": name, "tool": "trivy", "key": shown["key"], "repositories": [f"{name}/**"],
                     "database": f"{name}/db:2", "database_max_age": "3d"}
    robot = cluster.call(1, f"{API}/robots/{name}").json()
    assert (robot["person"], robot["bindings"]) == ("admin", [{"repositories": f"{name}/db", "actions": ["pull"]}])
    for call in (("scanners/another",), ("scanners",), (f"scanners/{name}", "PUT", shown)):
        assert cluster.call(1, f"{API}/{call[0]}", *call[1:], auth=auth).status == 403

    # Only what is named changes, and the robot follows the database.
    assert "may now pull" in run(cluster, "scanner", "update", name, "--database", f"{name}/other:1")
    assert settings(cluster, name).json() == {**shown, "database": f"{name}/other:1"}
    assert cluster.call(2, f"/v2/{name}/other/tags/list", auth=auth).status == 404
    assert f"{name}/other:1" in run(cluster, "scanner", "list")
    assert "through a remote" in run(cluster, "scanner", "update", name, "--database", "db.example/db:2", "--dry-run")

    # A new file ends both secrets of the old one, and never overwrites it.
    for dry in ([], ["--dry-run"]):
        assert "exists" in run(cluster, "scanner", "update", name, "--worker-file", str(path), *dry, code=1)
    run(cluster, "scanner", "update", name, "--worker-file", str(tmp_path / "new.yaml"))
    assert settings(cluster, name, auth).status == 401
    assert settings(cluster, name, login_of(tmp_path / "new.yaml")).json()["key"] != shown["key"]

    assert f"All results of {name} will be deleted" in run(cluster, "scanner", "delete", name)
    entries = cluster.call(1, f"{API}/audit/entries?object={name}").json()["entries"]
    assert sorted(entry["action"] for entry in entries if entry["action"].startswith("scanner.")) == [
        "scanner.added", "scanner.changed", "scanner.changed", "scanner.removed"]


def test_a_robot_that_exists_keeps_its_keys_and_rights(cluster, name, tmp_path):
    key = run(cluster, "robot", "create", name, "--person", "admin", "--grant", "pull:dev/**").split()[0]
    run(cluster, "scanner", "create", name)
    run(cluster, "scanner", "update", name, "--tool", "grype", "--database", f"{name}/db:6",
        "--worker-file", str(tmp_path / "file"))
    for auth in ((name, key), login_of(tmp_path / "file")):
        assert settings(cluster, name, auth).json()["repositories"] == ["**"]
    assert len(cluster.call(1, f"{API}/robots/{name}").json()["bindings"]) == 2


def test_nothing_is_made_if_a_part_is_refused(cluster, name, tmp_path):
    path = tmp_path / "file"
    (tmp_path / "key").write_text("no key")
    for options, code, text in (([], 64, "--worker-file is required"),
                                (["--key-file", tmp_path / "key"], 64, "public Ed25519 key"),
                                (["--worker-file", path, "--key-file", path], 64, "not both"),
                                (["--worker-file", tmp_path / "key" / "file"], 1, "cannot write"),
                                (["--worker-file", path, "--for", "soon"], 64, "expires"),
                                (["--worker-file", path, "--database-max-age", "0"], 64, "database_max_age")):
        assert text in create(cluster, name, *options, code=code)
    assert "--tool is required" in run(cluster, "scanner", "create", name, "--worker-file", str(path), code=64)
    assert cluster.call(1, f"{API}/robots/{name}").status == 404
    assert cluster.call(1, f"{API}/users/{name}", "PUT", {"password": "a long password"}).status == 201
    assert "is a user" in create(cluster, name, "--worker-file", path, code=4)
    assert settings(cluster, name).status == 404 and not path.exists()


def test_a_file_of_settings_shows_what_was_changed_by_hand(cluster, name, tmp_path):
    path, pem = tmp_path / "scanner.yaml", Key().pem
    document = {"kind": "scanner", "name": name, "tool": "grype", "database": "scan/db:6", "repositories": name,
                "key": pem.replace("\n", "\r\n"), "database_max_age": "72h"}
    path.write_text(json.dumps({**document, "database": "scan/db"}))
    assert "REPOSITORY:TAG" in run(cluster, "config", "lint", "-f", str(path), code=64)
    path.write_text(json.dumps(document))
    run(cluster, "apply", "-f", str(path))
    assert settings(cluster, name).json()["key"] == pem
    run(cluster, "config", "diff", "-f", str(path))
    run(cluster, "scanner", "update", name, "--add-repositories", f"{name}/more")
    assert f"{name}/more" in run(cluster, "config", "diff", "-f", str(path), code=1)
