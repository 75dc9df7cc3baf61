"""Robots: a key is a login on every node, can be replaced without a gap, and expires."""
import concurrent.futures
import re
import time

import pytest

from accounts import new_user, statuses
from api import NODES
from caisson import wait_until
from command import admin_env


@pytest.fixture(name="person", scope="module")
def _person(_shared_cluster):
    return new_user(_shared_cluster, "robots-person", ["pull", "push"], "robots/**")


def key_of(cluster, run, *arguments):
    """Returns the output of `caisson robot ARGUMENTS`, which must be only the key."""
    done = run("robot", *arguments, env=admin_env(cluster, 2))
    assert done.returncode == 0, done
    assert re.fullmatch("cai_[0-9a-f]{72}\n", done.stdout), done.stdout
    return done.stdout.strip()


def test_a_key_is_a_login(cluster, run, person):
    key = key_of(cluster, run, "create", "robot-ci", "--person", person[0], "--for", "90d",
                 "--grant", "pull,push:robots/**")
    cluster.push_image(2, "robots/app", "1.0", "robots", ("robot-ci", key))
    assert statuses(cluster, ("robot-ci", key), "/v2/robots/app/tags/list") == [200] * 3
    assert statuses(cluster, ("robot-ci", key), "/v2/other/app/tags/list") == [403] * 3
    assert statuses(cluster, ("robot-ci", key), "/token?scope=repository:robots/app:pull") == [200] * 3
    wrong = key[:-1] + ("0" if key[-1] != "0" else "1")
    for login in ((person[0], key), ("robot-ci", wrong), ("robot-ci", "cai_" + "0" * 72), ("nobody", key)):
        assert statuses(cluster, login) == [401] * 3, login
    renamed = cluster.call(1, "/api/v1/robots/robot-cd", "PUT", {"name": "robot-ci", "person": person[0]})
    assert renamed.status == 400 and "names cannot be changed" in renamed.error()[1], renamed
    again = run("robot", "create", "robot-ci", "--person", person[0], env=admin_env(cluster, 2))
    assert again.returncode == 4 and "already" in again.stderr and not again.stdout, again
    assert person[0] in run("robot", "list", env=admin_env(cluster, 2)).stdout
    subjects = [cluster.call(3, f"/api/v1/access/subjects/{name}").json() for name in (person[0], "robot-ci")]
    assert [one["has_password"] for one in subjects] == [True, False]
    # Grants change like those of users; a password would be a login that never expires.
    changed = cluster.call(2, "/api/v1/users/robot-ci", "PUT", {"bindings": []})
    assert changed.status == 200, changed
    assert cluster.call(1, "/api/v1/users/robot-ci", "PUT", {"password": "a long password"}).status == 400
    assert run("robot", "delete", "robot-ci", env=admin_env(cluster, 2)).returncode == 0
    assert statuses(cluster, ("robot-ci", key)) == [401] * 3


def test_rotated_under_load_then_ended(cluster, run, person):
    """Programs that switch to the new key as soon as they see it are never refused."""
    keys = [key_of(cluster, run, "create", "robot-turn", "--person", person[0], "--grant", "pull:robots/**")]
    seen, until = [], time.monotonic() + 60

    def work(node):
        while len(keys) < 4 and time.monotonic() < until:
            seen.append(cluster.call(node, "/v2/", auth=("robot-turn", keys[-1])).status)

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        jobs = [pool.submit(work, node) for node in NODES * 2]
        for _ in range(3):
            before = len(seen)
            wait_until(lambda count=before: len(seen) > count + 20, 30, "requests with the key")
            keys.append(key_of(cluster, run, "rotate", "robot-turn", "--overlap", "24h"))
        for job in jobs:
            job.result()
    assert set(seen) == {200}, "a valid key was refused"
    assert statuses(cluster, ("robot-turn", keys[0])) == [200] * 3
    refused = run("robot", "rotate", "robot-turn", "--for", "0", env=admin_env(cluster, 2))
    assert refused.returncode == 64 and "expires" in refused.stderr and not refused.stdout, refused
    refused = cluster.call(3, "/api/v1/robots/robot-turn/keys", "POST", {"expires": "3651d"})
    assert refused.status == 400 and "at most ten years" in refused.error()[1], refused
    keys.append(key_of(cluster, run, "rotate", "robot-turn", "--overlap", "1s"))
    wait_until(lambda: statuses(cluster, ("robot-turn", keys[0])) == [401] * 3, 10, "the end of the overlap")
    last = key_of(cluster, run, "rotate", "robot-turn", "--overlap", "0")
    assert statuses(cluster, ("robot-turn", last)) == [200] * 3
    for key in keys:
        assert statuses(cluster, ("robot-turn", key)) == [401] * 3
    for node in NODES:
        log = cluster.log(node)
        assert re.search(rf"robot-turn was refused: the key {keys[0][:12]}\.\.\. expired on 20\d\d-", log)
        assert not any(key in log for key in keys + [last]), "a key is in the log"
