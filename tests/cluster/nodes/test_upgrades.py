"""Nodes are restarted and upgraded while clients push: no push fails, and nothing acknowledged is lost."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import signal
import subprocess
import threading
import time

import pytest

import buckets
import caisson
import cold_content
import command
import ldap_logins
import reverse_proxies
import slapd
import versions
from api import change
from caches import Upstream
from sign_on import started
from tokens import Issuer, Key
from versions import _released  # noqa: F401 (a fixture)

PUSHES = int(os.environ.get("CAISSON_PUSHES", "200"))
CLIENTS = 4
REPOSITORY = "upgrades/app"
DATA = {"Content-Type": "application/octet-stream"}
# As in docs/install/load-balancers.md.
BALANCER = """defaults
  mode http
  timeout connect 10s
  timeout client 15m
  timeout server 15m
  option redispatch
  retries 3
listen caisson
  bind 127.0.0.1:{port}
  balance roundrobin
  http-reuse always
  option httpchk GET /readyz
  default-server check inter 1s fall 2 rise 1
"""


# --- clients ------------------------------------------------------------------------------------------------------

def any_node(cluster):
    """For clients that know all nodes, such as through a name with three addresses: each request goes to the next
    node, and nodes that refuse the connection are skipped."""
    turns = itertools.count()

    def call(path, method="GET", body=None, headers=None):
        first, refusal = next(turns), None
        for turn in range(first, first + 3):
            try:
                return cluster.call(turn % 3 + 1, path, method, body, headers)
            except ConnectionRefusedError as error:
                refusal = error
        raise refusal
    return call


@contextlib.contextmanager
def reached(cluster, way):
    """Returns a function that sends a request to the cluster."""
    if way == "every node":
        yield any_node(cluster)
        return
    if not pathlib.Path(reverse_proxies.PROXIES["haproxy"]).exists():
        pytest.skip("haproxy is not installed")
    servers = "".join(f"  server node-{node} 127.0.0.1:{cluster.base_port + node}\n" for node in (1, 2, 3))
    with reverse_proxies.proxy("haproxy", cluster.base_port + 1, BALANCER + servers) as port:
        def call(path, method="GET", body=None, headers=None):
            return caisson.request(f"http://127.0.0.1:{port}{path}", method, body, headers, cluster.admin)
        yield call


class Pushes:
    """Clients that push one image after the other until the end. seconds: how long each retries a failed push from
    the beginning; 0: not at all."""

    def __init__(self, cluster, call, seconds=0):
        self.cluster, self.call, self.seconds = cluster, call, seconds
        self.pushed, self.failed, self.is_over = {}, [], threading.Event()
        self.threads = [threading.Thread(target=self.work, args=(number,), daemon=True)
                        for number in range(CLIENTS)]
        for thread in self.threads:
            thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.is_over.set()
        for thread in self.threads:
            thread.join(120)

    def work(self, number):
        for turn in itertools.count():
            if self.is_over.is_set():
                return
            tag = f"{number}-{turn}"
            begin = time.monotonic()
            while True:
                try:
                    self.pushed[tag] = self.push(tag)
                    break
                except (OSError, AssertionError) as error:
                    if time.monotonic() - begin >= self.seconds:
                        self.failed.append(f"{time.strftime('%H:%M:%S')} {tag}: {error!r}")
                        break
                    time.sleep(0.2)

    def push(self, tag):
        config, layer, manifest = self.cluster.image(tag, 2_500_000 if tag.endswith("0") else 3000)
        for data in (config, layer):
            self.push_blob(data)
        put = self.call(f"/v2/{REPOSITORY}/manifests/{tag}", "PUT", manifest, {"Content-Type": caisson.MANIFEST})
        assert put.status == 201, put
        return caisson.digest_of(manifest)

    def push_blob(self, data):
        """In two pieces, so that a restart may happen in between."""
        half = len(data) // 2
        post = self.call(f"/v2/{REPOSITORY}/blobs/uploads/", "POST", b"")
        assert post.status == 202, post
        patch = self.call(post.headers["Location"], "PATCH", data[:half], {**DATA, "Content-Range": f"0-{half - 1}"})
        assert patch.status == 202, patch
        put = self.call(f"{patch.headers['Location']}?digest={caisson.digest_of(data)}", "PUT", data[half:], DATA)
        assert put.status == 201, put

    def wait_for(self, number):
        """Waits until this many more images were pushed."""
        wanted = len(self.pushed) + number
        caisson.wait_until(lambda: self.failed or len(self.pushed) >= wanted, 60,
                           f"{number} pushes\n{self.cluster.logs()}")
        self.check()

    def check(self):
        assert not self.failed, "\n".join([*self.failed[:20], self.cluster.logs(40)])

    def check_content(self):
        """Checks that every image is on every node, with its blobs."""
        for number, (tag, digest) in enumerate(sorted(self.pushed.items())):
            for node in (1, 2, 3):
                got = self.cluster.call(node, f"/v2/{REPOSITORY}/manifests/{tag}", headers={"Accept": caisson.MANIFEST})
                assert caisson.digest_of(got.body) == digest, (node, tag, got)
            layer = got.json()["layers"][0]["digest"]
            got = self.cluster.call(number % 3 + 1, f"/v2/{REPOSITORY}/blobs/{layer}")
            assert caisson.digest_of(got.body) == layer, (tag, got.status)


# --- one version after the other ----------------------------------------------------------------------------------

@pytest.mark.long
@pytest.mark.parametrize("way", ("every node", "balancer"))
def test_no_push_fails_during_an_upgrade(fresh_cluster, way):
    cluster = fresh_cluster(extra="notice_seconds: 2\n")
    caisson.wait_until(lambda: versions.own_level(cluster), 20, "all announce their level")
    with reached(cluster, way) as call, Pushes(cluster, call) as pushes:
        pushes.wait_for(10)
        leader = cluster.leader()
        for node in (leader % 3 + 1, leader, (leader + 1) % 3 + 1):  # The present leader is the second one.
            versions.run_version(cluster, node, versions.NEXT)
            caisson.wait_until(cluster.is_whole, 60, f"all nodes are members\n{cluster.logs()}")
            pushes.wait_for(10)
        pushes.wait_for(max(PUSHES - len(pushes.pushed), 0))
    pushes.check()
    caisson.wait_until(lambda: versions.own_level(cluster) == 1000, 20, "the level moves")
    cluster.wait_same_state()
    pushes.check_content()


@pytest.mark.long
def test_a_release_is_upgraded_and_half_of_the_way_taken_back(fresh_cluster, released):
    """Clients start a failed upload again, like docker.
    Nodes of this version lead the others, send them snapshots, and reach the same state."""
    with versions.binary(released):
        cluster = fresh_cluster(extra="snapshot_threshold: 64\nsnapshot_trailing: 16\n")
    with Pushes(cluster, any_node(cluster), seconds=60) as pushes:
        pushes.wait_for(20)
        second = cluster.leader()
        first, third = second % 3 + 1, (second + 1) % 3 + 1
        for node, program in ((first, caisson.BINARY), (second, caisson.BINARY), (second, released), (first, released),
                              (first, caisson.BINARY), (second, caisson.BINARY)):
            versions.run_version(cluster, node, program)
            pushes.wait_for(20)
        # The last old node returns late, with a snapshot of the new ones.
        cluster.kill(third)
        pushes.wait_for(60)
        versions.run_version(cluster, third, released)
        assert "restoring snapshot" in cluster.log(third), cluster.logs()
        caisson.wait_until(cluster.is_whole, 60, f"it is a member again\n{cluster.logs()}")
        pushes.wait_for(20)
        versions.run_version(cluster, third, caisson.BINARY)
        level = caisson.wait_until(lambda: versions.own_level(cluster), 20, "the level moves")
        assert level >= 12, level
        pushes.wait_for(20)
    pushes.check()
    cluster.wait_same_state()
    pushes.check_content()


@pytest.mark.long
def test_old_and_new_nodes_store_the_same_settings_of_a_site(fresh_cluster, released):
    with versions.binary(released):
        cluster = fresh_cluster()
    versions.wait_announced(cluster)
    for node in (1, 2, 3):
        versions.run_version(cluster, node, caisson.BINARY)
        for settings in ({"copies": 2}, {}):
            caisson.expect(cluster.call(node, "/api/v1/sites/main", "PUT", settings), 200)
            cluster.wait_same_state()


# --- one node -----------------------------------------------------------------------------------------------------

@pytest.mark.long
def test_content_is_evicted_and_promoted_at_each_step_of_an_upgrade(bucket, fresh_cluster, released):
    """New nodes ask for evidence about copies, which the old ones must be able to give."""
    with versions.binary(released):
        cluster = fresh_cluster(extra=bucket.node_keys + "bucket_cache: 1\n")
    versions.wait_announced(cluster)
    for arguments in (("bucket", "create", *bucket.arguments), ("replication", "update", "--store", "bucket")):
        assert buckets.run(cluster, *arguments, CAISSON=released).returncode == 0, cluster.logs()
    buckets.must(cluster, "replication", "create", "prod/**", "--store", "both")
    caisson.expect(cluster.call(1, "/api/v1/pipelines/shop", "PUT", {"stages": [
        {"name": "dev", "repos": "dev/*", "write": "open"},
        {"name": "prod", "repos": "prod/*", "write": "promotion-only", "from": "dev"}]}), 200)

    def push_and_evict(tag):
        config, layer, manifest = cluster.image(tag, 100 * cold_content.KIB)
        for part in (config, layer):
            cluster.push_blob(3, "dev/app", part)
        caisson.expect(cluster.put_manifest(3, "dev/app", tag, manifest), 201)
        cold_content.wait_cold(cluster, caisson.digest_of(layer))
        return caisson.digest_of(layer)

    early = push_and_evict("early")
    for node in (1, 2, 3):
        versions.run_version(cluster, node, caisson.BINARY)
        cluster.make_leader(node)
        layer = push_and_evict(str(node))
        buckets.must(cluster, "promote", f"dev/app:{node}", "--wait", "30s")
        assert all(cold_content.pull(cluster, reader, "prod/app", layer) for reader in (1, 2, 3))
    assert caisson.wait_until(lambda: versions.own_level(cluster), 20, "the level moves") >= 12
    for key in bucket.objects(early):
        bucket.delete(key)
    assert buckets.run(cluster, "promote", "dev/app:early", "--wait", "1s").returncode != 0
    assert cluster.call(1, "/v2/prod/app/manifests/early").status == 404
    cluster.wait_same_state()


def test_a_node_that_is_stopped_says_so_first_and_its_uploads_go_on(fresh_cluster):
    cluster = fresh_cluster(extra="notice_seconds: 6\n")
    node = cluster.leader()
    other = node % 3 + 1
    data = os.urandom(3_000_000)
    begun = cluster.call(node, f"/v2/{REPOSITORY}/blobs/uploads/", "POST", b"").headers
    assert cluster.call(node, begun["Location"], "PATCH", data[:2_000_000], DATA).status == 202

    cluster.signal(node, signal.SIGTERM)
    caisson.wait_until(lambda: caisson.request(cluster.url(node) + "/readyz").status == 503, 5, "it says so")
    assert caisson.request(cluster.url(node) + "/healthz").status == 200
    # It still serves clients. It forwards new uploads to other nodes, and closes connections after their answers.
    cluster.push_image(node, REPOSITORY, "late", "late")
    late = cluster.call(node, f"/v2/{REPOSITORY}/blobs/uploads/", "POST", b"").headers
    assert late["Docker-Upload-UUID"][:16] != begun["Docker-Upload-UUID"][:16], "a new upload at a node that stops"
    assert late["Connection"] == "close", late
    assert cluster.wait_exit(node) == 0, cluster.logs()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        waits = pool.submit(cluster.call, other, begun["Location"], "PATCH", data[2_000_000:2_500_000], DATA)
        caisson.let_pass(1)
        assert not waits.done(), waits.result()
        cluster.start()
        assert waits.result().status == 202, waits.result()
    assert cluster.call(other, begun["Location"]).headers["Range"] == "0-2499999"
    end = cluster.call(node, f"{begun['Location']}?digest={caisson.digest_of(data)}", "PUT", data[2_500_000:], DATA)
    assert end.status == 201, end
    for reader in (1, 2, 3):
        got = cluster.call(reader, f"/v2/{REPOSITORY}/blobs/{caisson.digest_of(data)}")
        assert got.status == 200 and got.body == data, (reader, got.status)


# --- the defaults of level 12 -------------------------------------------------------------------------------------

OLD_SETTINGS = """
{kind: retention, name: builds, repositories: "shop/**", keep: {newest: 3}}
---
{kind: retention, name: exact, repositories: shop/a, keep: {newest: 1}, undo: 1d}
---
{kind: retention, name: models, repositories: "ml/**", keep: {versions: 2}}
---
{kind: retention, name: releases, repositories: "**", tags: "v*", keep: all}
---
{kind: pipeline, name: site, stages: [{name: dev, repositories: site/dev/*, write: open},
 {name: test, repositories: site/test/*, write: promotion-only, from: dev, gates: [{id: soak, type: soak, min: 1h}]},
 {name: prod, repositories: site/prod/*, write: promotion-only, from: test,
  gates: [{id: size, type: size, max_image: 1GB}]}]}
---
{kind: pipeline, name: stated, forward_only: false, stages: [{name: dev, repositories: stated/dev/*, write: open},
 {name: prod, repositories: stated/prod/*, write: promotion-only, from: dev, tags: {version: semver}}]}
"""
CHANGED = {
    "cluster/deletion": {"undo", "expiry_labels"},
    "cluster/visibility": {"full_metrics", "cluster_totals", "pipelines", "names_of_people"},
    "retention/builds": {"tags_pulled_within_7d", "channels_of_kept_images", "undo"},
    "retention/exact": {"tags_pulled_within_7d", "channels_of_kept_images"},
    "retention/models": {"tags_pulled_within_7d", "channels_of_kept_images", "doubtful_versions", "undo"},
    "retention/releases": {"wins_over"},
    "untagged/dev/**": {"undo"}, "remote/hub": {"anonymous_pulls"}, "robot/prometheus": {"full_metrics"},
    "issuer/sso": {"recheck", "lapse"}, "directory/corp": {"lapse"},
    "pipeline/stated": {"prod.names_below"},
    "pipeline/site": {"prod.rollback.gates", "forward_only", "test.full_versions", "prod.full_versions",
                      "test.names_below", "prod.names_below"},
}


def set_up_every_affected_setting(cluster, upstream, issuer, directory):
    """Each has a twin whose meaning stays. Returns the login of Prometheus."""
    def says(*words, **more):
        return command.run(cluster, *words, node=1, **more)

    (cluster.dir / "settings.yaml").write_text(OLD_SETTINGS)
    says("apply", "-f", cluster.dir / "settings.yaml", "--yes")
    says("gc", "update", "--untagged", "30d", "--repositories", "dev/**", "--yes")
    says("gc", "update", "--untagged", "forever", "--repositories", "prod/**", "--yes")
    for name, login, granted in (("hub", ("--credentials", "hub"), "**"), ("open", (), "**"),
                                 ("named", ("--credentials", "hub"), "acme/**")):
        says("remote", "create", name, "--upstream", upstream.url, *login)
        says("access", "grant", "anonymous", f"pull:{name}/{granted}", "--yes")
    client = {"url": issuer.url, "client_id": "caisson", "client_secret": "s"}
    change(cluster, "PUT", "/api/v1/issuers/sso", client)
    change(cluster, "PUT", "/api/v1/issuers/stated", {**client, "client_id": "other", "recheck": "1h", "lapse": "9d"})
    ldap_logins.put_directory(cluster, "corp", directory)
    says("robot", "create", "ci", "--person", "admin", "--grant", "pull:dev/**")
    made = says("robot", "create", "prometheus", "--person", "admin", "-o", "json")
    return "prometheus", json.loads(made)["key"]


@pytest.mark.long
def test_new_defaults_delete_nothing_and_are_in_the_audit_trail(fresh_cluster, released, tmp_path):
    def tags():
        command.run(cluster, "retention", "run", "--yes", node=1)
        return {name: set(cluster.call(1, f"/v2/{name}/tags/list").json()["tags"]) for name in content}

    def entries():
        return cluster.call(1, "/api/v1/audit/entries?action=default.changed").json()["entries"]

    content = {"shop/a": "1 2 3 4 5", "shop/web": "a b c d e", "ml/llm": "1.0.0 1.1.0 1.2.0", "dev/web": "1 2"}
    (tmp_path / "hub").touch(0o600)
    (tmp_path / "hub").write_text("acme:token\n")
    with versions.binary(released):
        cluster = fresh_cluster(extra=f"{ldap_logins.EXTRA}remote_networks: [127.0.0.1]\n"
                                      f"remote_credentials: {tmp_path}\n")
    versions.wait_announced(cluster)
    digests = {(name, tag): cluster.push_image(1, name, tag, name + tag)
               for name, names in content.items() for tag in names.split()}
    with (Upstream() as upstream, started(slapd.Slapd) as directory,
          contextlib.closing(Issuer([Key(tmp_path, "one", "ES256")])) as issuer):
        prometheus = set_up_every_affected_setting(cluster, upstream, issuer, directory)
        kept = tags()
        assert kept["shop/a"] == {"3", "4", "5"} and kept["ml/llm"] == {"1.1.0", "1.2.0"}, "what 0.11 keeps"
        change(cluster, "DELETE", f"/v2/dev/web/manifests/{digests['dev/web', '1']}")
        kept["dev/web"].remove("1")
        call = any_node(cluster)
        with Pushes(cluster, call, seconds=60) as pushes:
            for node in (1, 2, 3):
                pushes.wait_for(10)
                versions.run_version(cluster, node, caisson.BINARY)
                pushes.wait_for(10)
                for tag, digest in list(pushes.pushed.items())[-9:]:
                    assert caisson.digest_of(call(f"/v2/{REPOSITORY}/manifests/{tag}").body) == digest
                assert tags() == kept
            caisson.wait_until(lambda: (versions.own_level(cluster) or 0) >= 12, 20, "the level moves")
            pushes.wait_for(10)
    pushes.check()
    assert tags() == kept
    assert {entry["object"]: set(entry["after"]) for entry in entries()} == CHANGED and len(entries()) == len(CHANGED)
    assert "undo from 3d to 7d" in command.run(cluster, "audit", "list", "--object", "retention/builds")
    for image in ("dev/web:1", "shop/web:a"):
        command.run(cluster, "tag", "restore", image, "--yes")
    assert b"\ncaisson_metrics_complete 1\n" in cluster.call(1, "/metrics", auth=prometheus).body
    cluster.wait_same_state()
    pushes.check_content()


# --- the releases of 0.11 -----------------------------------------------------------------------------------------

OLD_PIPELINES = """
{kind: pipeline, name: shop, stages: [{name: dev, repositories: dev/*, write: open},
 {name: prod, repositories: prod/*, write: promotion-only, from: dev},
 {name: world, repositories: world/*, write: promotion-only, from: prod,
  gates: [{id: people, type: approvals, rules: [{users: [ann, ben], min: 2}]}]}]}
"""


class OldShop:
    """A cluster of the previous release, which that release's command fills until upgrade()."""

    def __init__(self, fresh_cluster, released):
        with versions.binary(released):
            self.cluster = fresh_cluster()
        versions.wait_announced(self.cluster)
        self.program, self.digests = released, {}
        for user in ("ann", "ben"):
            change(self.cluster, "PUT", f"/api/v1/users/{user}", {"password": f"password of {user}"})
            self.run("access", "grant", user, "pull,approve:**", "--yes")
        (self.cluster.dir / "shop.yaml").write_text(OLD_PIPELINES)
        self.run("apply", "-f", self.cluster.dir / "shop.yaml", "--yes")

    def run(self, *words, code=0, user=None):
        done = subprocess.run([self.program, *words], capture_output=True, text=True, timeout=60, check=False,
                              env=command.environment(self.cluster, user and (user, f"password of {user}"), 1))
        assert code is None or done.returncode == code, (words, done)
        return done.stdout + done.stderr

    def release(self, service, version, *channels, code=0):
        self.digests[service, version] = self.cluster.push_image(1, f"dev/{service}", version, service + version)
        return self.run("promote", f"dev/{service}:{version}", *(f"--tag={tag}" for tag in (version, *channels)),
                        "--wait=20s", code=code)

    def listed(self, service):
        return self.cluster.call(1, f"/v2/prod/{service}/tags/list").json()["tags"]

    def serves(self, service, tag, stage="prod"):
        """Returns the version that the tag's image was built as."""
        got = self.cluster.call(1, f"/v2/{stage}/{service}/manifests/{tag}", headers={"Accept": caisson.MANIFEST})
        return next(version for (_, version), digest in self.digests.items() if digest == caisson.digest_of(got.body))

    def upgrade(self):
        """Checks that it moves no tag, and changes no list."""
        def tags():
            return {(service, tag): self.serves(service, tag)
                    for service in {service for service, _ in self.digests} for tag in self.listed(service)}

        before = tags()
        for node in (1, 2, 3):
            versions.run_version(self.cluster, node, caisson.BINARY)
        self.program = caisson.BINARY
        versions.wait_migrated(self.cluster)
        assert tags() == before

    def findings(self):
        """Returns the doctor's findings about withdrawals, by their first word."""
        found = json.loads(self.run("doctor", "-o", "json", code=None))["findings"]
        return {one["what"].split()[0]: one for one in found if one["about"] == "withdrawals"}


@pytest.mark.long
def test_releases_rollbacks_and_approvals_outlast_the_upgrade(fresh_cluster, released):
    shop = OldShop(fresh_cluster, released)
    for version in ("1.0.0", "1.1.0", "1.2.0"):
        shop.release("web", version, "stable")
    shop.run("rollback", "prod/web:1.2.0", "--yes", "--wait=20s")
    shop.release("web", "1.3.0", "stable")
    shop.run("promote", "prod/web:1.1.0", "--tag=1.1.0", "--tag=stable", code=3)
    waiting, = shop.cluster.call(1, "/api/v1/promotions?state=open").json()["promotions"]
    shop.run("approve", waiting["id"], "--yes", user="ann", code=None)
    path = f"/api/v1/promotions/{waiting['id']}"
    approvals = shop.cluster.call(1, path).json()["approvals"]
    assert len(approvals) == 1
    shop.upgrade()

    assert shop.cluster.call(1, path).json()["approvals"] == approvals
    shop.run("approve", waiting["id"], "--yes", user="ben")
    assert shop.cluster.call(1, f"{path}?wait=20").json()["state"] == "committed"
    assert shop.serves("web", "stable", "world") == "1.1.0"
    shop.run("rollback", "prod/web:1.3.0", "--yes", "--wait=20s")
    assert shop.serves("web", "stable") == "1.1.0"
    for tags in ((), ("--tag=stable",)):
        assert "1.2.0 was rolled back" in shop.run("promote", "dev/web:1.2.0", *tags, "--wait=20s", code=4)
    shop.run("rollback", "prod/web:1.1.0", "--yes", "--wait=20s")
    assert shop.serves("web", "stable") == "1.0.0"
    assert shop.listed("web") == ["1.0.0", "1.2.0", "stable"]
    shop.cluster.wait_same_state()


@pytest.mark.long
def test_the_doctor_names_earlier_withdrawals_and_its_commands_end_them(fresh_cluster, released):
    shop = OldShop(fresh_cluster, released)
    for service in ("bad", "fixed", "rebuilt", "typo", "served", "alone", "healthy"):
        shop.release(service, "1.0.0", "stable")
    for service in ("bad", "fixed", "rebuilt"):
        shop.release(service, "1.1.0", "stable")
        shop.run("rollback", f"prod/{service}:1.1.0", "--yes", "--wait=20s")
    shop.release("fixed", "1.2.0", "stable")
    shop.release("rebuilt", "1.1.0-r1", "stable")
    shop.release("typo", "15.0.0")
    shop.run("image", "withdraw", "prod/typo:15.0.0", "--yes", "--wait=20s")
    shop.release("typo", "1.5.0", "stable")
    for service, channel in (("served", "canary"), ("alone", "stable-2")):
        shop.release(service, "2.0.0", "stable", channel)
    shop.release("alone", "2.0.1", "stable-2")
    for service in ("served", "alone"):
        shop.run("rollback", "prod", f"--repository=prod/{service}", "--yes", "--wait=20s",
                 f"--to-revision={5 if service == 'served' else 6}")
    assert shop.serves("served", "canary") == "2.0.0"
    shop.upgrade()

    found = shop.findings()
    assert {name: one["level"] for name, one in found.items()} == {
        "prod/bad:1.1.0": "soon", "prod/typo:15.0.0": "soon", "prod/served:2.0.0": "soon", "prod/alone:2.0.1": "soon",
        "prod/alone:2.0.0": "soon", "prod/fixed:1.1.0": "good", "prod/rebuilt:1.1.0": "good"}
    assert found["prod/served:2.0.0"]["what"].endswith("still serve it: canary")
    for name, one in found.items():
        assert one["fix"].endswith(f"run: caisson image withdraw {name}")
        shop.run("image", "withdraw", name, "--yes", "--wait=20s", code=2 if name == "prod/alone:2.0.1" else 0)
    assert shop.serves("served", "canary") == "1.0.0" and shop.serves("bad", "1.1.0") == "1.1.0"
    assert {service: (shop.serves(service, "stable"), *shop.listed(service)) for service, _ in shop.digests} == {
        "bad": ("1.0.0", "1.0.0", "stable"), "fixed": ("1.2.0", "1.0.0", "1.2.0", "stable"),
        "rebuilt": ("1.1.0-r1", "1.0.0", "1.1.0-r1", "stable"), "typo": ("1.5.0", "1.0.0", "1.5.0", "stable"),
        "served": ("1.0.0", "1.0.0", "canary", "stable"), "alone": ("1.0.0", "1.0.0", "stable"),
        "healthy": ("1.0.0", "1.0.0", "stable")}
    # A channel without an earlier release needs a decision.
    left, = shop.findings().values()
    assert left["what"].endswith("still serve it: stable-2") and "--tag stable-2" in left["fix"]
    shop.run(*left["fix"].partition("run: caisson ")[2].split(), "--yes", "--wait=20s")
    assert not shop.findings()
