"""`caisson lease sync`, the action `lease`, and where an image runs."""
import http.server
import json
import random
import re
import ssl
import subprocess
import threading
import uuid

import pytest

import caches
import caisson
import command
from accounts import new_user
from caisson import digest_of, expect, wait_until
from tls_node import make_certificate

INDEX = "application/vnd.oci.image.index.v1+json"
HOST = "registry.example"
UNKNOWN = "sha256:" + "0" * 64


def pod(image, image_id="", phase="Running", kind="containers"):
    return {"kind": "Pod",
            "metadata": {"namespace": "shop", "name": "web-0", "annotations": {"by": "Zo\u00eb \U0001d11e"}},
            "spec": {"containers": [], kind: [{"name": "c", "image": image}]},
            "status": {"phase": phase, kind[:-1] + "Statuses": [{"name": "c", "imageID": image_id}]}}


class Site:
    """A namespace of its own, and a job that may only lease there."""

    def __init__(self, cluster, folder):
        self.cluster, self.file, self.name = cluster, folder / "pods.json", "l" + uuid.uuid4().hex[:8]
        self.web = f"{self.name}/web"
        self.at = f"{HOST}/{self.web}"
        self.job = new_user(cluster, self.name, ["lease"], f"{self.name}*/**")

    def push(self, tag, repository=None):
        return self.cluster.push_image(1, repository or self.web, tag, self.name + tag)

    def run(self, pods, *options, encoding="utf-8", **more):
        self.file.write_text(json.dumps({"items": pods, "kind": "List"}, ensure_ascii=False), encoding=encoding)
        return command.run(self.cluster, "lease", "sync", "-f", str(self.file), *options, **{"auth": self.job, **more})

    def sync(self, pods, *options, **more):
        output = self.run(pods, "--registry", HOST, "-o", "json", *options, **more)
        return json.JSONDecoder().raw_decode(output)[0]

    def leases(self, repository=None):
        answer = self.cluster.call(3, f"/api/v1/leases?repository={repository or self.web}").json()
        return {one["digest"]: one["until"] for one in answer["leases"]}


@pytest.fixture(name="site")
def site_fixture(cluster, tmp_path):
    return Site(cluster, tmp_path)


def results(answer):
    return [one["result"] for one in answer["leases"]]


def test_every_form_of_name_and_id(site, cluster):
    tags = "containerd docker other config bare init debug pending latest pinned foreign".split()
    of = {tag: site.push(tag) for tag in tags + ["ended", "moved"]}
    config = {tag: digest_of(cluster.image(site.name + tag)[0]) for tag in tags}
    moved = f"{site.at}:moved"
    pods = [pod(moved, f"{site.at}@{of['containerd']}"),
            pod(moved, f"docker-pullable://{site.at}@{of['docker']}"),
            pod(moved, f"elsewhere.example/x@{of['other']}"),
            pod(moved, f"docker://{config['config']}"),
            pod(moved, config["bare"][7:]),
            pod(moved, f"{site.at}@{of['init']}", kind="initContainers"),
            pod(moved, f"{site.at}@{of['debug']}", kind="ephemeralContainers"),
            pod(f"{site.at}:pending", phase="Pending"),
            pod(f"{HOST}:443/{site.web}"),
            pod(f"{moved}@{of['pinned']}"),
            pod(f"{site.at}:foreign", f"elsewhere.example/x@{UNKNOWN}"),
            pod(f"{site.at}:ended", f"{site.at}@{of['ended']}", phase="Succeeded"),
            pod(f"{site.at}:typo", phase="Pending"),
            pod("nginx", f"docker.io/library/nginx@{UNKNOWN}")]
    assert results(site.sync(pods, "--dry-run")) == ["taken"] * len(tags) and not site.leases()
    answer = site.sync(pods, encoding="utf-16")
    assert set(site.leases()) == {of[tag] for tag in tags}
    assert (answer["ended_pods"], answer["other_registries"]) == (1, {"docker.io": 1})
    assert [one["image"] for one in answer["left_out"]] == [f"{site.at}:typo"]


def test_only_leases_that_are_half_over_are_renewed(site, cluster):
    digest = site.push("1")
    pods = [pod(f"{cluster.url(2).removeprefix('http://')}/{site.web}:1")]
    assert "Leases of kubernetes for 1 pod: 1 created" in site.run(pods)
    first = site.leases()
    for lifetime in ("1h", "5d"):
        assert "1 unchanged" in site.run(pods, "--for", lifetime) and site.leases() == first
    assert "1 renewed" in site.run(pods, "--for", "7d") and site.leases()[digest] > first[digest]
    assert site.run(pods, "-q") == f"{site.web}@{digest}\n"


def test_what_fails_is_said_and_the_rest_is_leased(site, cluster):
    digest = site.push("1")
    good = pod(f"{site.at}:1")
    answer = site.sync([pod(f"{site.at}:1", f"{site.at}@{UNKNOWN}"), good], code=1)
    assert answer["failed"][0]["pod"] == "shop/web-0" and list(site.leases()) == [digest]
    assert results(site.sync([pod(f"{HOST}/not/mine:1"), good], code=2)) == ["unchanged"]
    assert "nothing was leased" in site.run([pod(f"{site.at}:typo")], "--registry", HOST, code=1)
    assert "kubectl" in site.run([], code=1)
    assert "--registry" in site.run([good], code=1)
    for option in (("--for", "ever"), ("--holder", "revision/x"), ("--registry", "a/b")):
        site.run([good], *option, code=64)
    site.file.write_text(json.dumps({"items": [good, good]})[:-9])
    assert "1 created" in command.run(cluster, "lease", "sync", "-f", str(site.file), "--registry", HOST,
                                      "--holder", "b", code=64)


def test_the_action_lease_takes_no_protection_away(site, cluster):
    digest = site.push("1")
    image = (f"{site.web}@{digest}", "--holder", "eu")

    def put(lifetime, auth):
        body = {"repository": site.web, "digest": digest, "holder": "eu", "for": lifetime}
        return cluster.call(1, "/api/v1/leases", "PUT", body, auth=auth).status

    assert [put(lifetime, site.job) for lifetime in ("2d", "3d", "1d")] == [200, 200, 403]
    path = f"/api/v1/leases?repository={site.web}&digest={digest}&holder=eu"
    expect(cluster.call(1, path, "DELETE", auth=site.job), 403)
    expect(cluster.call(1, f"/v2/{site.web}/manifests/1", auth=site.job), 403)
    for action, may in (("push", True), ("approve", True), ("add", False)):
        user = new_user(cluster, site.name + action, ["pull", action], site.web)
        assert put("1h", user) == (200 if may else 403)
        answer = cluster.call(1, f"/api/v1/access/explain?user={user[0]}&action=lease&repository={site.web}")
        assert answer.json()["allowed"] == may
    command.run(cluster, "lease", "delete", *image)
    command.run(cluster, "access", "deny", site.name + "push", f"lease:{site.web}")
    assert put("1h", (site.name + "push", f"a long password of {site.name}push")) == 403


@pytest.mark.slow
def test_a_silent_holder_keeps_its_leases_and_is_reported(fresh_cluster, tmp_path):
    cluster = fresh_cluster(nodes=1)
    site = Site(cluster, tmp_path)
    runs, stops = site.push("runs"), site.push("stops")
    good, other = pod(f"{site.at}:runs"), new_user(cluster, "other", ["lease"], "**")

    def leases():
        return {one["digest"]: one["overdue"] for one in cluster.call(1, "/api/v1/leases").json()["leases"]}

    def silent():
        return re.search(r"(?m)^caisson_lease_holders_silent (\d+)", cluster.call(1, "/metrics").body.decode())[1]

    def lease(*words, **more):
        return command.run(cluster, "lease", *words, node=1, **more)

    site.sync([good, pod(f"{site.at}:stops")], "--for", "2s", node=1)
    wait_until(lambda: silent() == "1", 30, "the silence")
    assert leases() == {runs: True, stops: True} and "(next sync)" in lease("list")
    assert f"lease forget kubernetes --account {site.name}" in " ".join(
        command.run(cluster, "doctor", node=1, code=1).split())

    # None of these shows that the second image has stopped.
    site.run([], node=1, code=1)
    site.sync([good], "--dry-run", node=1)
    site.sync([good, pod(f"{site.at}:runs", f"{site.at}@{UNKNOWN}")], node=1, code=1)
    site.file.write_text(json.dumps({"items": [good], "kind": "List", "metadata": {"continue": "more"}}))
    assert "one page" in lease("sync", "-f", str(site.file), "--registry", HOST, auth=site.job, code=1)
    site.sync([good], node=1, auth=other)
    assert leases() == {runs: False, stops: True}

    site.sync([good], node=1)
    assert leases() == {runs: False} and silent() == "0"
    expect(cluster.call(1, "/api/v1/lease-holders?holder=kubernetes&account=other", "DELETE", auth=site.job), 403)
    expect(cluster.call(1, "/api/v1/lease-holders?holder=kubernetes", "DELETE"), 409)
    lease("forget", "kubernetes", "--account", "other")
    assert runs[:19] in lease("forget", "kubernetes", "--dry-run") and leases() == {runs: False}
    assert lease("list", "--holders", "-q") == "kubernetes\n"
    lease("forget", "kubernetes")
    assert not leases() and not lease("list", "--holders", "-q")
    trail = command.run(cluster, "audit", "list", "--action", "lease-holder.removed", node=1)
    assert trail.count("lease-holder.removed") == 2


def test_a_sync_takes_over_a_lease_without_changing_its_end(site, cluster):
    digest = site.push("1")
    body = {"repository": site.web, "digest": digest, "holder": "eu", "for": "60h"}
    until = cluster.call(1, "/api/v1/leases", "PUT", body).json()["until"]
    answer = cluster.call(1, "/api/v1/leases", "PUT", body | {"for": "3d", "sync": True}, auth=site.job).json()
    [listed] = cluster.call(1, f"/api/v1/leases?repository={site.web}").json()["leases"]
    assert (answer["result"], answer["until"], listed["until"], listed["synced"]) == ("unchanged", until, until, True)


def test_old_and_virtual_names(site, cluster):
    old, second = site.push("1", f"{site.name}/old"), site.push("2", f"{site.name}b/app")
    first = site.push("3", f"{site.name}a/app")
    expect(cluster.call(1, "/api/v1/renames", "POST", {"from": f"{site.name}/old", "to": site.web, "alias_for": "1d"}),
           200)
    virtual = f"/api/v1/virtuals/{site.name}v"
    expect(cluster.call(1, virtual, "PUT", {"members": [f"{site.name}a", f"{site.name}b"]}), 200)
    try:
        app = f"{HOST}/{site.name}v/app"
        site.sync([pod(f"{HOST}/{site.name}/old:1"), pod(f"{app}:3"), pod(f"{app}@{second}")])
    finally:
        cluster.call(1, virtual, "DELETE")
        command.run(cluster, "alias", "delete", f"{site.name}/old")
    assert [list(site.leases(site.name + name)) for name in ("/web", "a/app", "b/app")] == [[old], [first], [second]]


def test_retention_and_expiry_keep_an_index_whose_platform_runs(site, cluster):
    platform = site.push("arm")
    index = json.dumps({"schemaVersion": 2, "mediaType": INDEX, "manifests": [
        {"mediaType": caisson.MANIFEST, "digest": platform, "size": len(cluster.image(site.name + "arm")[2]),
         "platform": {"os": "linux", "architecture": "arm64"}}]}).encode()
    expect(cluster.put_manifest(1, site.web, "multi", index, INDEX), 201)
    for tag in ("ends", "old", "new"):
        site.push(tag)
    command.run(cluster, "tag", "expire", f"{site.web}:ends", "--for", "1d")
    site.sync([pod(f"{site.at}:multi", f"{site.at}@{platform}"), pod(f"{site.at}:ends")], "--holder", "cluster/eu")
    assert "ends" not in command.run(cluster, "tag", "list", site.web, "--expiring", "-q")
    assert "runs in cluster/eu" in command.run(cluster, "image", "show", f"{site.web}:multi")
    rule = f"/api/v1/retention/{site.name}"
    expect(cluster.call(1, rule, "PUT", {"repositories": [site.web], "keep": {"newest": 1}}), 200)
    try:
        command.run(cluster, "retention", "run")
    finally:
        cluster.call(1, rule, "DELETE")
    assert cluster.call(1, f"/v2/{site.web}/tags/list").json()["tags"] == ["arm", "ends", "multi", "new"]


@pytest.mark.slow
def test_eviction_and_collection_keep_what_runs(fresh_cluster, hub, tmp_path):
    cluster = fresh_cluster(nodes=1, extra="remote_networks: [127.0.0.1]\n")
    site, remote = Site(cluster, tmp_path), caches.Remote(cluster, hub, preset="docker-hub", serves=[], fresh="1h")
    layers = [random.Random(i).randbytes(400_000) for i in range(3)]

    def pull(i):
        hub.push(caches.APP, f"{i}", [layers[i]])
        digest = remote.digest(f"{i}")
        assert remote.blob(layers[i]).body == layers[i]
        return digest

    def is_here(repository, digest):
        return digest in command.run(cluster, "image", "list", repository, "-q", node=1)

    cached, runs, idle = pull(0), site.push("runs"), site.push("idle")
    wait_until(lambda: is_here(f"{remote.name}/{caches.APP}", cached), 60, "the cached image")
    answer = site.sync([pod("app:0"), pod("docker.io/library/app:9", UNKNOWN), pod(f"{site.at}:runs")],
                       "--registry", f"docker.io={remote.name}", node=1, auth=None)
    assert [one["digest"] for one in answer["leases"]] == [cached, runs] and len(answer["left_out"]) == 1
    expect(cluster.call(1, "/api/v1/quotas", "PUT", {"repositories": f"{remote.name}/**", "max_bytes": 1_000_000}), 200)
    pull(1)
    pull(2)
    wait_until(lambda: remote.api("").json()["state"]["bytes"] <= 1_000_000, 60, "room within the quota")
    hub.forget()
    assert remote.blob(layers[0]).body == layers[0] and hub.count("blob") == 0

    for tag in ("runs", "idle"):
        expect(cluster.call(1, f"/v2/{site.web}/manifests/{tag}", "DELETE"), 202)
    for option in ("--lease", "--untagged"):
        command.run(cluster, "gc", "update", option, "1s", "--force", node=1)
    wait_until(lambda: command.run(cluster, "gc", "run", node=1) and not is_here(site.web, idle), 60, "the collection")
    assert is_here(site.web, runs)


def test_kubernetes_is_asked_again_after_a_passing_failure(binary, tmp_path):
    """The errors are `Status` objects, as in "API Conventions" of kubernetes/community."""
    replies = [(403, "pods is forbidden"), (429, "too many requests"), (500, "etcdserver: leader changed")]

    class Api(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            status, message = replies.pop()
            body = json.dumps({"kind": "Status", "message": message, "code": status}).encode()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    make_certificate(tmp_path, "api")
    for name, text in (("ca.crt", (tmp_path / "certificate.pem").read_text()), ("token", "t"), ("namespace", "n")):
        (tmp_path / name).write_text(text)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "certificate.pem", tmp_path / "key.pem")
    account = "/var/run/secrets/kubernetes.io/serviceaccount"
    mount = f'mount -t tmpfs none /run && mkdir -p {account} && mount --bind "$0" {account} || exit 100; exec "$@"'
    with http.server.HTTPServer(("127.0.0.1", 0), Api) as api:
        api.socket = context.wrap_socket(api.socket, server_side=True)
        threading.Thread(target=api.serve_forever, args=(0.05,), daemon=True).start()
        done = subprocess.run(["unshare", "--mount", "--map-root-user", "sh", "-c", mount, tmp_path, binary, "lease",
                               "sync", "--in-cluster", "--registry", HOST,
                               "--server", f"http://127.0.0.1:{api.server_port}"],
                              env={"PATH": "/usr/bin:/bin", "KUBERNETES_SERVICE_HOST": "127.0.0.1",
                                   "KUBERNETES_SERVICE_PORT": str(api.server_port)},
                              capture_output=True, text=True, timeout=60, check=False)
        api.shutdown()
    if done.returncode == 100 or "unshare" in done.stderr:
        pytest.skip("mount namespaces are not allowed here")
    assert "Kubernetes responded with status 500: etcdserver: leader changed; retrying" in done.stderr, done
    assert done.returncode == 2 and "403: pods is forbidden" in done.stderr, done
