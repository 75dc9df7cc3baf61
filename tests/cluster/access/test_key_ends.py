"""Keys that end soon are shown in time, refused keys say why, and lists show rights that come through groups."""
import contextlib
import re

import pytest

import caisson
from command import admin_env


@pytest.fixture(name="cluster", scope="module")
def _cluster(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        yield cluster


def robot_key(cluster, name, expires):
    made = cluster.call(1, f"/api/v1/robots/{name}", "PUT", {"person": "admin", "expires": expires})
    return made.json()["key"]


def rows(cluster, run, noun):
    done = run(noun, "list", env=admin_env(cluster, 1))
    assert done.returncode == 0, done
    return [" ".join(line.split()) for line in done.stdout.splitlines()]


def test_keys_that_end_soon(cluster, run):
    def ending():
        return re.findall(r'caisson_keys_ending\{owner="(\w+)"\} (\d+)', cluster.call(1, "/metrics").body.decode())

    def marked(noun):
        return [row.split()[0] for row in rows(cluster, run, noun) if "ends soon" in row]

    robot_key(cluster, "later", "15d")
    robot_key(cluster, "sooner", "13d")
    for name, expires in (("login", "12h"), ("laptop", "2d"), ("desk", "4d")):
        assert cluster.call(1, "/api/v1/access/keys", "POST", {"name": name, "expires": expires}).status == 201
    assert (marked("robot"), marked("key")) == (["sooner"], ["admin@laptop"])
    assert ending() == [("person", "1"), ("robot", "1")]
    found = run("doctor", env=admin_env(cluster, 1)).stdout
    assert "robot rotate sooner" in " ".join(found.split()) and "admin@laptop" in found, found
    # Neither the key that is being replaced counts, nor a short one that has just replaced it.
    assert cluster.call(1, "/api/v1/robots/sooner/keys", "POST", {}).status == 201
    assert marked("robot") == [] and ending() == [("person", "1"), ("robot", "0")]


def test_a_refused_key_says_why_only_to_its_holder(cluster, run):
    def doctor():
        return " ".join(run("doctor", env=admin_env(cluster, 1)).stdout.split())

    def refusal(*login):
        answer = cluster.call(1, "/v2/", auth=login)
        return answer.error()[1] if answer.status == 401 else ""

    key = robot_key(cluster, "brief", "1s")
    caisson.wait_until(lambda: refusal("brief", key), 60, "the end of the key")
    assert re.search("expired on 20.*expired.*robot rotate", refusal("brief", key))
    assert "another user" in refusal("admin", key) and "brief" not in refusal("admin", key)
    assert "has expired, starting with the key of the robot brief" in doctor()
    assert 'caisson_keys_ending{owner="robot"} 0' not in cluster.call(1, "/metrics").body.decode()
    assert cluster.call(1, "/api/v1/robots/brief", "DELETE").status in (200, 204)
    assert "has expired" not in doctor()
    assert "revoked" in refusal("brief", key)
    assert refusal("brief", key) == refusal("admin", key) == refusal("nobody", key)


def test_lists_show_rights_through_groups(cluster, run):
    cluster.call(1, "/api/v1/users/ann", "PUT", {"password": "long enough"})
    assert "ann nothing - - - never" in rows(cluster, run, "user")
    cluster.call(1, "/api/v1/groups/web", "PUT", {"members": ["ann"]})
    cluster.call(1, "/api/v1/groups/all", "PUT", {
        "members": ["group:web"], "bindings": [{"repositories": "**", "actions": ["pull"]}],
        "deny": [{"repositories": "vault/**", "actions": ["pull"]}]})
    assert [row for row in rows(cluster, run, "user") if row.startswith("ann ")] == [
        "ann pull ** - group:all never", "ann not pull vault/** - group:all never"]
    assert "web 1 0, and 1 inherited" in rows(cluster, run, "group")
