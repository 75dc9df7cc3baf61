"""Pauses, wipes, restarts, a cluster of one node, open access: actions of an operator on nodes."""
import concurrent.futures
import contextlib
import signal
import subprocess
import time

import pytest

import caisson


def test_members_stand_in_the_order_of_joining(cluster):
    # A new push gets its third copy a moment after the answer.
    status = caisson.wait_until(lambda: (now := cluster.status(2))["can_lose_a_node"]["yes"] and
                                now["under_replicated"] == 0 and now, 30, "a leader, and three copies")
    assert sorted(member["name"] for member in status["members"]) == ["node-1", "node-2", "node-3"]
    assert len([m for m in status["members"] if m["role"] == "leader"]) == 1


def test_a_paused_leader_is_replaced_and_follows_when_it_wakes(cluster):
    leader = cluster.leader()
    other = leader % 3 + 1
    cluster.pause(leader)
    try:
        digest = caisson.wait_until(
            lambda: cluster.push_image(other, "pause/app", "while", "while"), 30, "a write")
        new = caisson.wait_until(
            lambda: (cluster.status(other)["leader"] or None), 20, "another leader")
        assert new
    finally:
        cluster.resume(leader)
    cluster.wait_ready()
    answer = cluster.call(leader, "/v2/pause/app/manifests/while", "HEAD",
                          headers={"Accept": caisson.MANIFEST})
    assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == digest


@pytest.mark.slow
def test_a_node_is_ready_when_it_has_caught_up(fresh_cluster):
    """Hearing the leader is not enough: until then, its knowledge of copies and members is
    outdated."""
    cluster = fresh_cluster()
    cluster.push_image(1, "behind/app", "one", "one")
    back = cluster.leader() % 3 + 1
    alive = [node for node in (1, 2, 3) if node != back]
    cluster.kill(back)
    wanted = cluster.status(alive[0])["node"]["commit_index"] + 2500

    def write(client):
        manifest, node = cluster.image("one")[2], alive[client % 2]
        while cluster.status(node)["node"]["commit_index"] < wanted:
            for i in range(100):
                assert cluster.put_manifest(node, "behind/app", f"t{client}x{i}",
                                            manifest).status == 201
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(write, range(4)))
        restart = pool.submit(cluster.restart, back)
        behind = 0
        while not cluster.is_ready(back):
            with contextlib.suppress(OSError):
                # The node would catch up while it checks a password.
                text = cluster.call(back, "/metrics", auth=None).body.decode()
                public = dict(line.rsplit(" ", 1) for line in text.splitlines())
                if int(public["caisson_raft_applied_index"]) < wanted - 1500:
                    assert public["caisson_can_lose_a_node"] == "0", text
                    behind += 1
        assert cluster.status(back)["node"]["applied_index"] > wanted - 1500
        restart.result()
    assert behind > 0


@pytest.mark.slow
def test_without_a_quorum_nothing_is_decided(fresh_cluster):
    cluster = fresh_cluster()
    digest = cluster.push_image(1, "quorum/app", "one", "one")
    cluster.kill(2)
    cluster.kill(3)
    caisson.wait_until(lambda: not cluster.is_ready(1), 20, "node 1 says that it is not ready")
    manifest = cluster.image("one")[2]
    answer = cluster.put_manifest(1, "quorum/app", "two", manifest)
    assert answer.status == 503 and "Retry-After" in answer.headers, answer
    assert cluster.call(1, "/healthz", auth=None).status == 200
    assert not cluster.status(1)["can_lose_a_node"]["yes"]
    # Reads by digest need no round.
    assert cluster.call(1, f"/v2/quorum/app/manifests/{digest}").status == 200
    cluster.start()
    assert cluster.put_manifest(1, "quorum/app", "two", manifest).status == 201


def test_a_wiped_node_comes_back_as_a_new_member_with_all_content(fresh_cluster):
    cluster = fresh_cluster()
    digest = cluster.push_image(1, "wipe/app", "one", "one")
    before = {member["name"]: member["id"] for member in cluster.status()["members"]}
    cluster.kill(2)
    cluster.wipe(2)
    cluster.restart(2)
    cluster.wait_ready()

    def whole():
        status = cluster.status(2)
        after = {member["name"]: member["id"] for member in status["members"]}
        roles = {member["name"]: member["role"] for member in status["members"]}
        return (set(after) == set(before) and after["node-2"] != before["node-2"]
                and roles["node-2"] != "learner" and status["can_lose_a_node"]["yes"])
    caisson.wait_until(whole, 60, f"node 2 is whole again\n{cluster.logs()}")
    assert cluster.call(2, f"/v2/wipe/app/manifests/{digest}").status == 200
    name = caisson.digest_of(cluster.image("one")[1])[7:]
    caisson.wait_until(
        lambda: (cluster.data_dir(2) / "blobs" / "sha256" / name[:2] / name).exists(), 60,
        "the layer is copied back")


def test_serve_without_configuration_is_a_registry_on_loopback(binary, tmp_path):
    port = caisson.free_base_port(1)
    url = f"http://127.0.0.1:{port}"
    process = subprocess.Popen([binary, "serve", "--listen", f"127.0.0.1:{port}"], cwd=tmp_path,
                               stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    try:
        admin = ("admin", process.stdout.readline().split("Admin password (shown once): ")[1].strip())
        caisson.wait_until(lambda: caisson.request(url + "/readyz").status == 200, 20, "ready")
        assert caisson.request(url + "/v2/a/b/blobs/uploads/", "POST", b"").status == 401
        answer = caisson.request(url + "/v2/a/b/blobs/uploads/", "POST", b"", auth=admin)
        assert answer.status == 202, answer
        data = b"content"
        answer = caisson.request(f"{url}{answer.headers['Location']}?digest="
                                 f"{caisson.digest_of(data)}", "PUT", data, auth=admin)
        assert answer.status == 201, answer
    finally:
        process.send_signal(signal.SIGTERM)
        assert process.wait(60) == 0
    assert (tmp_path / "caisson-data" / "node.json").exists()
    # And once more, unchanged.
    process = subprocess.Popen([binary, "serve", "--listen", f"127.0.0.1:{port}"], cwd=tmp_path,
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        caisson.wait_until(lambda: caisson.request(url + "/readyz").status == 200, 20, "ready")
        found = caisson.request(f"{url}/v2/a/b/blobs/{caisson.digest_of(data)}", auth=admin)
        assert found.status == 200 and found.body == data
    finally:
        process.terminate()
        process.wait(60)


def test_users_made_at_one_node_log_in_at_the_next(cluster):
    body = {"password": "correct horse", "bindings": [{"repositories": "team/**",
                                                       "actions": ["pull", "push"]}]}
    name = f"user{time.monotonic_ns()}"
    assert cluster.call(1, f"/api/v1/users/{name}", "PUT", body).status == 201
    login = (name, "correct horse")
    assert cluster.push_image(2, "team/app", "one", "u", auth=login)
    start = cluster.call(3, "/v2/other/app/blobs/uploads/", "POST", b"", auth=login)
    assert start.status == 403, start
    assert cluster.call(2, "/api/v1/users", auth=login).status == 403
    changed = cluster.call(2, f"/api/v1/users/{name}/password", "PUT",
                           {"password": "battery staple"}, auth=login)
    assert changed.status == 204, changed
    caisson.wait_until(lambda: cluster.call(3, "/v2/team/app/manifests/one",
                                            auth=login).status == 401, 5, "the old one is refused")
    login = (name, "battery staple")
    caisson.wait_until(lambda: cluster.call(3, "/v2/team/app/manifests/one",
                                            auth=login).status == 200, 5, "the new one works")
    assert cluster.call(3, f"/api/v1/users/{name}", "DELETE").status == 204
    caisson.wait_until(lambda: cluster.call(1, "/v2/team/app/manifests/one",
                                            auth=login).status == 401, 5, "the user is gone")


@pytest.mark.slow
def test_users_passwords_and_rights_hold_at_every_node_at_once(cluster):
    """If one node has acknowledged something, a node that has not caught up must not refuse it."""
    for number in range(6):
        name = f"fresh{number}x{time.monotonic_ns()}"
        for password, rights in ((f"first password {number}", []),
                                 (f"second password {number}",
                                  [{"repositories": "fresh/**", "actions": ["pull"]}])):
            body = {"password": password, "bindings": rights}
            made = cluster.call(1, f"/api/v1/users/{name}", "PUT", body)
            assert made.status in (200, 201), made
            for node in (2, 3):
                answer = cluster.call(node, "/v2/", auth=(name, password))
                assert answer.status == 200, (number, node, answer)
        body = {"bindings": [{"repositories": "other/**", "actions": ["pull", "push"]}]}
        assert cluster.call(1, f"/api/v1/users/{name}", "PUT", body).status == 200
        for node in (2, 3):
            start = cluster.call(node, "/v2/other/app/blobs/uploads/", "POST", b"",
                                 auth=(name, password))
            assert start.status == 202, (number, node, start)


def test_a_follower_says_only_what_it_knows(cluster):
    """It knows the address for its own clients and its own log index; of the other nodes only
    the address."""
    cluster.leader()
    for node in (1, 2, 3):
        status = cluster.status(node)
        leads = f"node-{node}" in [m["name"] for m in status["members"] if m["role"] == "leader"]
        for member in status["members"]:
            number = int(member["name"].rsplit("-", 1)[1])
            assert member["address"] == cluster.url(number).removeprefix("http://")
            assert member.get("url") == (cluster.url(node) if number == node else None)
            assert ("stored_index" in member) == (leads or node == number)
