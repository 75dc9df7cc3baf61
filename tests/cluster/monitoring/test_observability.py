"""The reports of a node about itself and the others are well-formed, documented and true."""
import json
import re
import subprocess

import pytest

import caisson
from accounts import new_user
from command import admin_env, environment
from connections import on_peer_port
from metrics_format import parse_metrics

VERSION = r"caisson (\S+)(?: \(commit (.*)\))?(?: - development version)?\n"


def test_metrics_keep_the_format_and_are_documented(cluster):
    cluster.push_image(1, "metrics/app", "one", "metrics")
    documented = dict(re.findall(r"^\| `(\w+)` \| (\w+) \|",
                                 (caisson.ROOT / "docs/reference/metrics.md").read_text(), re.M))
    for node in (1, 2, 3):
        answer = cluster.call(node, "/metrics")
        assert answer.headers["Content-Type"].startswith("text/plain; version=0.0.4")
        families = parse_metrics(answer.body.decode())
        assert {name: kind for name, (kind, _) in families.items()} == documented
        syncs = families["caisson_raft_fsync_seconds"][1]
        assert next(v for n, _, v in syncs if n.endswith("_count")) > 0
        pulled = {labels: value for _, labels, value in families["caisson_http_requests_total"][1]}
        assert node != 1 or pulled['{kind="push_manifest",code="201"}'] >= 1
        members = {labels for _, labels, _ in families["caisson_member_up"][1]}
        assert members == {f'{{member="node-{i}"}}' for i in (1, 2, 3)}


def test_metrics_can_need_a_login(fresh_cluster, run):
    cluster = fresh_cluster(nodes=1, extra="metrics_login: true\nrequests_per_user: 20\n")
    added = run("robot", "create", "prometheus", "--person", "admin", "--for", "1d", env=admin_env(cluster, 1))
    assert added.returncode == 0, added
    robot = ("prometheus", added.stdout.strip())
    for path in ("/metrics", "/api/v1/cluster"):
        for login in (None, ("prometheus", "cai_" + "0" * 72)):
            assert cluster.call(1, path, auth=login).status == 401
        assert cluster.call(1, path, "HEAD", auth=None).status == 401
        assert {cluster.call(1, path, auth=robot).status for _ in range(60)} == {200}, "never limited"
        answer = on_peer_port(cluster, 1, f"GET {path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".encode())
        assert answer.startswith(b"HTTP/1.1 403"), answer[:300]
    assert [cluster.call(1, path, auth=None).status for path in ("/healthz", "/readyz")] == [200] * 2
    assert "node-1" in run("cluster", "status", env=admin_env(cluster, 1)).stdout
    done = run("doctor", "--server", cluster.url(1))
    assert done.stdout.startswith(f"Incomplete: the cluster at {cluster.url(1)} was not checked"), done
    assert done.returncode == 1 and "Log in with --user" in done.stdout and "\nskipped  node:" in done.stdout, done


@pytest.mark.slow
def test_doctor_notes_the_open_steps_of_the_checklist(fresh_cluster, run, tmp_path):
    cluster = fresh_cluster(nodes=3, extra=f"cli_dir: {tmp_path}\n")
    admin = admin_env(cluster, 1)

    def notes(*options, **named):
        findings = json.loads(run("doctor", "-o", "json", *options, **named).stdout)["findings"]
        assert {one["level"] for one in findings if one.get("is_note")} == {"good"}
        return {one["about"] for one in findings if one.get("is_note")}

    public = {"tls", "backup", "download"}
    assert notes(env=admin) == public | {"users", "pipelines", "retention", "drill"}
    assert re.search(r"^note +retention: ", run("doctor", env=admin).stdout, re.M)
    assert "retention" not in run("doctor", "-q", env=admin).stdout

    (tmp_path / "caisson-linux-arm64").write_text("a program")
    assert run("retention", "create", "builds", "--repositories", "dev/**", "--keep-newest", "5",
               env=admin).returncode == 0
    assert notes(env=admin) == {"tls", "backup", "users", "pipelines", "drill"}
    assert notes(env=environment(cluster, new_user(cluster, "reader", ["pull"], "a"), 1)) == {"tls", "backup"}


def test_metrics_name_the_build(cluster, run):
    version, commit = re.fullmatch(VERSION, run("--version").stdout).groups("")
    families = parse_metrics(cluster.call(1, "/metrics").body.decode())
    level = cluster.status(1)["level"]
    labels = f'{{version="{version}",commit="{commit}",feature_level="{level}"}}'
    assert families["caisson_build_info"][1] == [("caisson_build_info", labels, 1)]


def test_status_names_the_build_of_each_node(cluster, binary):
    """The commit that --version names, if it is known; the version has its own field."""
    def ask(*arguments):
        return subprocess.run([binary, *arguments], capture_output=True, text=True, timeout=20,
                              check=False, env=admin_env(cluster, 1)).stdout
    version, commit = re.fullmatch(VERSION, ask("--version")).groups()
    members = caisson.wait_until(lambda: all("version" in member for member in
                                             cluster.status(1)["members"]) and
                                 cluster.status(1)["members"], 20, "all members are announced")
    for member in members:
        assert (member["version"], member.get("build")) == (version, commit)
    table = ask("cluster", "status", "--server", cluster.url(1)).splitlines()
    assert "BUILD" in table[1] and all((commit or "-") in line for line in table[2:5])


def test_each_node_tells_how_far_every_member_is(cluster):
    index = int(cluster.put_manifest(1, "told/app", "one", push(cluster, "told/app")).headers[
        "X-Raft-Index"])

    def told():
        for node in (1, 2, 3):
            status = cluster.status(node)
            for member in status["members"]:
                if member.get("applied_index", 0) < index or member["commit_index"] < index:
                    return False
                # All nodes share one clock, so only delays and elections cause a difference.
                if member["term"] != status["term"] or abs(member["clock_skew_ms"]) > 2000:
                    return False
                assert 0 < member["free_bytes"] <= member["total_bytes"] and member["log_bytes"] > 0
                assert ("round_trip_us" in member) == (member["name"] != f"node-{node}")
                assert member["version"] and member["level"] == status["level"]
        return True
    caisson.wait_until(told, 20, "all members tell")


def test_the_applied_index_counts_the_empty_entry_of_a_new_leader(cluster):
    def advances_without_a_change():
        index, state_hash = max(cluster.states())
        cluster.make_leader(cluster.leader() % 3 + 1)
        cluster.wait_same_state()
        return cluster.states() == {(index + 1, state_hash)}
    caisson.wait_until(advances_without_a_change, 20, "an election is the only entry, and all nodes count it")


def push(cluster, repository):
    config, layer, manifest = cluster.image(repository)
    cluster.push_blob(1, repository, config)
    cluster.push_blob(1, repository, layer)
    return manifest


def test_status_is_readable_and_ends_with_the_verdict(cluster, binary):
    caisson.wait_until(lambda: cluster.status(1)["can_lose_a_node"]["yes"], 30, "all is well")
    done = subprocess.run([binary, "cluster", "status", "--server", cluster.url(1)],
                          capture_output=True, text=True, timeout=20, env=admin_env(cluster, 1))
    lines = done.stdout.splitlines()
    assert done.returncode == 0 and lines[-1].startswith("You can take any one node down: "), done
    assert lines[0].startswith(("Healthy.", "Warning: ")), done  # The machine may be slow, or its disk full.
    # A developer's uncommitted changes add a note to the column BUILD, which no release has.
    assert max(len(line.replace(", modified", "")) for line in lines) <= 120, done.stdout
    assert sum("node-" in line and " yes " in line for line in lines) == 3, done.stdout
    told = lines[lines.index(next(line for line in lines if "ROUND TRIP" in line)):][1:4]
    assert [re.match(r"node-\d +(-|\d+\.\d\d ms) +[+-]\d+ ms +[\d.]+ [KMG]iB +[\d.]+ (B|[KM]iB)", line)[1] == "-"
            for line in told].count(True) == 1, done.stdout  # The answering node.
    done = subprocess.run([binary, "cluster", "status", "--server", cluster.url(1), "-o", "json"],
                          capture_output=True, text=True, timeout=20, env=admin_env(cluster, 1))
    assert len(json.loads(done.stdout)["members"]) == 3


def test_a_dead_node_shows_in_the_verdict_with_its_name(cluster, binary):
    node = cluster.leader() % 3 + 1
    other = node % 3 + 1
    cluster.kill(node)
    caisson.wait_until(
        lambda: f"node-{node} is not reachable" in cluster.status(other)["can_lose_a_node"]["why"],
        20, "the reason names it")
    done = subprocess.run([binary, "cluster", "status", "--server", cluster.url(other)],
                          capture_output=True, text=True, timeout=20, env=admin_env(cluster, 1))
    assert done.returncode == 1 and f"node-{node} is not reachable" in done.stdout, done
    assert done.stdout.startswith(f"UNHEALTHY: node-{node} is not reachable"), done
    done = subprocess.run([binary, "cluster", "status", "--server", cluster.url(other), "-o", "json"],
                          capture_output=True, text=True, timeout=20, env=admin_env(cluster, 1))
    assert done.returncode == 1 and not json.loads(done.stdout)["can_lose_a_node"]["yes"], done
    families = parse_metrics(cluster.call(other, "/metrics").body.decode())
    assert ("caisson_member_up", f'{{member="node-{node}"}}', 0.0) in \
        families["caisson_member_up"][1]
    cluster.start()


def whole_lines(cluster, node):
    """The last line may still be incomplete."""
    return map(json.loads, cluster.log(node).rpartition("\n")[0].splitlines())


def lines_of(cluster, node, request):
    """Returns the node's log lines about a client's request."""
    return [line["msg"] for line in whole_lines(cluster, node) if line.get("request") == request]


def test_a_request_id_goes_along_from_node_to_node(fresh_cluster):
    cluster = fresh_cluster(extra="log_level: debug\n")
    blob = b"traced".ljust(caisson.COPIED)
    start = cluster.call(1, "/v2/trace/app/blobs/uploads/", "POST", b"",
                         {"X-Request-Id": "my.trace_1-a"})
    assert start.headers["X-Request-Id"] == "my.trace_1-a"
    # A node that does not own the upload forwards the request, with the same id.
    end = cluster.call(2, start.headers["Location"] + f"?digest={caisson.digest_of(blob)}", "PUT",
                       blob, {"X-Request-Id": "my.trace_2"})
    assert end.status == 201 and end.headers["X-Request-Id"] == "my.trace_2"
    for node in (1, 2, 3):  # Node 3 applied the entry. A node may write its log lines after the answer.
        caisson.wait_until(lambda n=node: lines_of(cluster, n, "my.trace_2"), 10,
                           f"node {node} logs the request\n{cluster.logs()}")
    # Also from the thread that reads the disk: the request during which a bad copy was found.
    cluster.wait_copies(1)  # Otherwise node 3 could be the first to read it.
    name = caisson.digest_of(blob).split(":")[1]
    (cluster.data_dir(1) / "blobs" / "sha256" / name[:2] / name).write_bytes(blob.upper())
    found = cluster.call(1, f"/v2/trace/app/blobs/{caisson.digest_of(blob)}",
                         headers={"X-Request-Id": "my.trace_3"})
    assert found.body == blob
    assert any("is damaged" in line for line in lines_of(cluster, 1, "my.trace_3")), cluster.logs()
    for wrong in ("", "with space", "x" * 65, "new\\nline", "\"quoted\""):
        answer = cluster.call(1, "/v2/", headers={"X-Request-Id": wrong})
        assert re.fullmatch("[0-9a-f]{16}", answer.headers["X-Request-Id"]), wrong
    for line in whole_lines(cluster, 1):
        assert {"ts", "level", "node", "msg"} <= line.keys()


def test_one_id_stands_in_the_logs_of_all_nodes(fresh_cluster):
    """The leader decides about a request to a follower, and every node applies it."""
    cluster = fresh_cluster(extra="log_level: debug\n")
    follower = cluster.leader() % 3 + 1

    def ask(request, path, method, body, media_type="application/json"):
        answer = cluster.call(follower, path, method, body,
                              {"X-Request-Id": request, "Content-Type": media_type})
        assert answer.status in (200, 201, 202), answer
        return answer

    def all_say(request, *words):
        for node in (1, 2, 3):
            caisson.wait_until(
                lambda n=node: all(any(word in line for line in lines_of(cluster, n, request))
                                   for word in words),
                20, f"node {node} says {words} for {request}\n{cluster.logs()}")

    stages = [{"name": "dev", "repos": "dev/*", "write": "open"},
              {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev"}]
    ask("pipeline", "/api/v1/pipelines/traced", "PUT", {"pipeline": "traced", "stages": stages})
    manifest = push(cluster, "dev/app")
    ask("a-push", "/v2/dev/app/manifests/one", "PUT", manifest, caisson.MANIFEST)
    all_say("a-push", "manifest.put by admin: done")
    item = {"repo": "dev/app", "tag": "one"}
    ask("a-promotion", "/api/v1/promotions", "POST",
        {"pipeline": "traced", "to": "prod", "wait": 20, "items": [item]})
    all_say("a-promotion", "promotion.create by admin: done")
    ask("a-proof", "/api/v1/proofs", "POST", {"repository": "dev/app", "tag": "one"})
    all_say("a-proof", "proof.ask by admin: done", " blobs of this node read", "proof.answer by")
