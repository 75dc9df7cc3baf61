"""Reads whose time grows with the registry run on background threads."""
import concurrent.futures
import contextlib
import select
import signal
import socket
import struct
import subprocess

import pytest

import caisson
import command
from accounts import grant
from artifacts import push_chart
from connections import Client


def test_a_list_is_whole_on_both_sides_of_the_size_that_moves_it_to_the_background(cluster):
    name, (_, _, manifest) = "long-reads/tags", cluster.image("many")
    tags = [f"t{i:04}" for i in range(1100)]
    digest = cluster.push_image(1, name, tags[0], "many")
    for first in range(0, len(tags), 100):
        query = "&".join(f"tag={tag}" for tag in tags[first:first + 100])
        caisson.expect(cluster.put_manifest(1, name, f"{digest}?{query}", manifest), 201)

    assert cluster.call(1, f"/v2/{name}/tags/list").json() == {"name": name, "tags": tags}
    for n in (999, 1000, 1001):
        page = cluster.call(1, f"/v2/{name}/tags/list?n={n}")
        assert page.json()["tags"] == tags[:n] and f"last={tags[n - 1]}&n={n}>" in page.headers["Link"], n


@pytest.mark.slow
def test_referrers_are_whole_on_both_sides_of_the_number_that_moves_them_to_the_background(place):
    place.blob()
    subject = {"mediaType": caisson.MANIFEST, "digest": caisson.digest_of(b"many"), "size": 4}
    manifests = [place.manifest(subject=subject, annotations={"i": str(i)}) for i in range(1001)]

    def push(manifest):
        caisson.expect(place.put(caisson.digest_of(manifest), manifest), 201)
        return caisson.digest_of(manifest)

    def listed(query=""):
        index = place.ask("GET", f"referrers/{subject['digest']}{query}").json()
        return [entry["digest"] for entry in index["manifests"]]

    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        digests = sorted(pool.map(push, manifests[1:]))
    assert listed() == digests
    digests = sorted(digests + [push(manifests[0])])
    assert listed() == digests
    assert listed(f"?last={digests[9]}") == digests[10:]


def test_helms_index_lists_the_first_chart_of_a_repository_that_it_knew_without_one(cluster):
    def versions():
        entries = cluster.call(1, "/helm/long-reads/index.yaml").json()["entries"]
        return [chart["version"] for chart in entries.get("shop", [])]

    cluster.push_image(1, "long-reads/shop", "1.0.0", "not a chart")
    assert versions() == []
    push_chart(cluster, 1, "long-reads/shop", "1.0.0")  # The number of tags remains the same.
    assert versions() == ["1.0.0"]


@pytest.mark.long
def test_long_views_survive_disconnects_renames_a_full_queue_and_a_stop(failpoints, fresh_cluster, debug_binary):
    cluster = fresh_cluster(nodes=1, extra="log_level: debug\n")
    grant(cluster, "anonymous", "grant", ["pull"], "public/**")
    for name in ("public/kept", "public/hidden"):
        cluster.push_image(1, name, "1", name)
    clients = contextlib.ExitStack()

    def send(path, login=False):
        client = clients.enter_context(Client(cluster, 1))
        client.head("GET", f"/api/v1/{path}", login)
        return client

    def wait_for_log(text, action):
        before = cluster.log(1).count(text)
        result = action()
        caisson.wait_until(lambda: cluster.log(1).count(text) > before, 30, f"the log has {text}")
        return result

    def block_visitors():
        """Visitors share one thread, so their further views wait behind the one that this returns."""
        failpoints.write_text("api.long_view errors\n")
        return wait_for_log("failpoint api.long_view", lambda: send("repositories"))

    with clients:
        running = block_visitors()
        kept, hidden, queued = (send(f"repositories/public/{name}/tags") for name in ("kept", "hidden", "kept"))
        assert cluster.call(1, "/v2/public/kept/manifests/1", auth=None).status == 200
        running.sock.close()
        queued.sock.close()
        for old, new in (("public/kept", "public/new"), ("public/hidden", "private/hidden")):
            caisson.expect(cluster.call(1, "/api/v1/renames", "POST", {"from": old, "to": new, "alias_for": "1d"}), 200)

        # One request more than an account may have in the queue.
        flood = wait_for_log("status=429", lambda: [send("usage", login=True) for _ in range(257)])
        listing = clients.enter_context(wait_for_log("status=429", lambda: subprocess.Popen(
            [debug_binary, "repository", "list"], env=command.environment(cluster, node=1), stdout=subprocess.PIPE,
            text=True)))
        failpoints.write_text("")
        assert sorted(client.answer("GET").status for client in flood) == [200] * 256 + [429]
        assert "public/new" in listing.communicate(timeout=60)[0] and listing.returncode == 0
        assert [tag["tag"] for tag in kept.answer("GET").json()["tags"]] == ["1"]
        assert hidden.answer("GET").status == 401

        waiting = [block_visitors(), send("repositories"), send("repositories")]
        assert cluster.call(1, "/v2/public/new/manifests/1", auth=None).status == 200
        wait_for_log(": stopping", lambda: cluster.signal(1, signal.SIGTERM))
        failpoints.write_text("")
        assert [client.answer("GET").status for client in waiting] == [200] * 3
        assert cluster.wait_exit(1) == 0


@pytest.mark.long
def test_a_full_queue_stops_no_write_and_refuses_no_helm_or_oci_client(failpoints, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="log_level: debug\n")
    grant(cluster, "anonymous", "grant", ["pull"], "charts/**")
    push_chart(cluster, 1, "charts/shop", "1.0.0")
    clients = contextlib.ExitStack()

    def send(path, n, login):
        sent = [clients.enter_context(Client(cluster, 1)) for _ in range(n)]
        for client in sent:
            client.head("GET", path, login)
        return sent

    def samples():
        lines = cluster.call(1, "/metrics").body.decode().splitlines()
        return {line.split('"')[1]: int(line.split()[1]) for line in lines
                if line.startswith(("caisson_background_waiting", "caisson_background_refused"))}

    with clients:
        clients.callback(failpoints.write_text, "")
        failpoints.write_text("api.long_view errors\n")
        flood = send("/api/v1/usage", 257, True)  # One more than an account may have in the queue.
        caisson.wait_until(lambda: "status=429" in cluster.log(1), 30, "the queue is full")
        blocker = send("/api/v1/repositories", 1, False)  # It takes the last thread.

        caisson.expect(cluster.call(1, "/api/v1/users/alice", "PUT", {"password": "a long password"}), 201)
        rule = {"repositories": ["dev/**"], "keep": {"newest": 3}}
        assert cluster.call(1, "/api/v1/retention/dev", "PUT", rule).json()["removes"] == 0
        caisson.expect(cluster.call(1, "/api/v1/config", "POST", {"settings": {}}), 200)

        patient = blocker + send("/helm/charts/index.yaml", 50, True)
        patient += send("/v2/charts/shop/_oci/tag-history/1.0.0?n=1000", 70, False)  # Visitors have 64 places.
        counts = {"reads": 256 - 2 + 50 + 70, "writes": 0, "memory": 0, "account": 1, "anonymous": 0, "node": 0}
        caisson.wait_until(lambda: samples() == counts, 30, "the metrics show the queue")
        failpoints.write_text("")
        assert [client.answer("GET").status for client in patient] == [200] * 121
        assert sorted(client.answer("GET").status for client in flood) == [200] * 256 + [429]


@pytest.mark.long
def test_a_request_that_has_waited_is_dropped_if_its_client_has_hung_up(failpoints, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="log_level: debug\n")
    grant(cluster, "anonymous", "grant", ["pull"], "public/**")
    with contextlib.ExitStack() as clients:
        def send(hangs_up):
            client = clients.enter_context(Client(cluster, 1))
            client.head("GET", "/api/v1/repositories", False)
            if hangs_up:
                client.sock.shutdown(socket.SHUT_WR)
            return client

        assert send(hangs_up=True).answer("GET").status == 200
        clients.callback(failpoints.write_text, "")
        failpoints.write_text("api.long_view errors\n")
        running = send(hangs_up=True)
        caisson.wait_until(lambda: "failpoint api.long_view" in cluster.log(1), 30, "the view runs")
        waiting = [send(hangs_up=True), send(hangs_up=False)]
        caisson.wait_until(lambda: b'{queue="reads"} 2' in cluster.call(1, "/metrics").body, 30, "both wait")
        caisson.let_pass(1)
        failpoints.write_text("")
        assert [client.answer("GET").status for client in (running, *waiting)] == [200, 429, 200]
        assert b"\ncaisson_background_dropped_jobs_total 1\n" in cluster.call(1, "/metrics").body


@pytest.mark.long
def test_a_view_that_needs_the_nodes_address_survives_the_loss_of_its_connection(failpoints, fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="log_level: debug\n")
    push_chart(cluster, 1, "charts/shop", "1.0.0")
    failpoints.write_text("api.long_view errors\n")
    try:
        with Client(cluster, 1) as client:
            client.host = "my_registry"  # The index cannot use this host in its URLs.
            client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # Close with a reset.
            client.head("GET", "/helm/charts/index.yaml")
            caisson.wait_until(lambda: "failpoint api.long_view" in cluster.log(1), 30, "the view runs")
            before = cluster.log(1).count("a connection was closed")
        caisson.wait_until(lambda: cluster.log(1).count("a connection was closed") > before, 30, "the reset is seen")
    finally:
        failpoints.write_text("")
    cluster.signal(1, signal.SIGTERM)  # The stop waits for the view.
    assert cluster.wait_exit(1) == 0


@pytest.mark.long
def test_a_stopping_node_tells_the_requests_in_line_that_it_stops(failpoints, fresh_cluster):
    cluster = fresh_cluster(nodes=1)
    with contextlib.ExitStack() as clients:
        clients.callback(failpoints.write_text, "")
        failpoints.write_text("api.long_view errors\n")
        flood = [clients.enter_context(Client(cluster, 1)) for _ in range(257)]
        for client in flood:
            client.head("GET", "/api/v1/usage", True)
        caisson.wait_until(lambda: 'caisson_http_waiting_requests{limit="long_reads"} 1' in
                           cluster.call(1, "/metrics").body.decode(), 15, "one request waits in line")
        cluster.signal(1, signal.SIGTERM)
        (refused,), _, _ = select.select([client.sock for client in flood], [], [], 15)
        answer = next(client for client in flood if client.sock is refused).answer("GET")
        assert answer.status == 503 and b"this node is stopping" in answer.body
