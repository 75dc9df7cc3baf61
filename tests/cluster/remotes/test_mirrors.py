"""Container engines pull a registry's images through the cluster, with the settings that `caisson remote
mirror-config` prints. Everything runs in a network with nothing but loopback, because engines contact the real
registry if a mirror has no answer."""
import contextlib
import pathlib
import shutil
import tempfile

import pytest

import caisson
import docker_registry
from caches import APP, Remote, Upstream, pages
from caisson import Cluster, digest_of
from client_programs import Containerd, Docker
from clients import Client, tar_of
from stored import own_network

pytestmark = pytest.mark.long
NETWORKS = "remote_networks: [127.0.0.1]\n"
MIRROR = "127.0.0.1:4443"  # Free, because the test has its own network.
LAYER = tar_of({"hello": b"hello" * 1000})


class Office:
    """An open cluster, and the registry whose images it caches."""

    def __init__(self, hub, home):
        self.hub, self.home = hub, home
        self.cluster = Cluster(nodes=1, extra=f"{NETWORKS}mirror_listen: {MIRROR}\n", is_open=True)
        self.url = self.cluster.url(1)

    def remote(self, name, url, **settings):
        answer = self.cluster.call(1, f"/api/v1/remotes/{name}", "PUT", {"upstream": url, **settings}, auth=None)
        assert answer.status == 200, answer

    def config(self, run, engine):
        """Returns the engine's settings, as the command prints them."""
        done = run("remote", "client-config", engine, "--server", self.url)
        assert done.returncode == 0 and done.stderr == "", done
        return done.stdout

    def client(self, tool, run):
        home = pathlib.Path(tempfile.mkdtemp(dir=self.home))
        client = Client(tool, home, None)
        (home / "registries.conf").write_text(self.config(run, "podman"))
        client.environment["CONTAINERS_REGISTRIES_CONF"] = str(home / "registries.conf")  # For skopeo.
        return client


@pytest.fixture(scope="module")
def office(binary):
    assert binary
    with contextlib.ExitStack() as stack:
        try:
            stack.enter_context(own_network())
        except OSError as why:
            pytest.skip(f"this machine allows no network of its own: {why}")
        hub = stack.enter_context(Upstream())
        home = pathlib.Path(tempfile.mkdtemp(prefix="m."))  # podman needs a short path.
        stack.callback(shutil.rmtree, home, ignore_errors=True)
        made = Office(hub, home)
        stack.callback(made.cluster.close)
        made.remote("hub", hub.url, preset="docker-hub", serves=["docker.io"])
        yield made


def push(office, tag):
    """Pushes an image that nobody has pulled yet."""
    office.hub.mood.fail = None
    return office.hub.push(APP, tag, [LAYER, tar_of({"tag": tag.encode()})])


def test_skopeo_pulls_by_the_usual_name_and_in_an_outage(office, run):
    digest = push(office, "skopeo")
    skopeo = office.client("skopeo", run)
    name = f"docker://docker.io/{APP}:skopeo"
    for turn in range(2):
        copy = office.home / f"copy{turn}"
        skopeo.run("--registries-conf", skopeo.home / "registries.conf", "copy", "--preserve-digests", name,
                   f"oci:{copy}:app")
        assert digest[7:] in {path.name for path in (copy / "blobs" / "sha256").iterdir()}
        office.hub.mood.fail = "close"


def test_podman_pulls_by_the_usual_name(office, run):
    push(office, "podman")
    podman = office.client("podman", run)
    podman.run("pull", f"docker.io/{APP}:podman")
    assert "docker.io/library/app" in podman.run("images")
    assert office.hub.count("blob") > 0


def test_containerd_pulls_by_the_usual_name(office, run):
    digest = push(office, "containerd")
    hosts = office.home / "certs.d" / "_default"
    hosts.mkdir(parents=True)
    (hosts / "hosts.toml").write_text(office.config(run, "containerd"))
    place = office.home / "containerd"
    place.mkdir()
    with contextlib.closing(Containerd(place, ())) as containerd:
        for _ in range(2):
            name = f"docker.io/{APP}:containerd"
            containerd.ctr("images", "pull", "--hosts-dir", hosts.parent, "--snapshotter", "native", name)
            assert digest in containerd.ctr("images", "list")
            containerd.forget(name)
            office.hub.mood.fail = 503


def test_docker_pulls_by_the_usual_name_and_in_an_outage(office, run):
    digest = push(office, "docker")
    place = office.home / "docker"
    place.mkdir()
    with contextlib.closing(Docker(place, office.config(run, "docker"))) as docker:
        for _ in range(2):
            done = docker.call("pull", "app:docker")
            assert done.returncode == 0 and digest in done.stdout, done
            assert docker.call("rmi", "app:docker").returncode == 0
            office.hub.mood.fail = "hang"


def test_the_port_for_docker_has_images_of_remotes_and_nothing_else(office):
    push(office, "port-2")  # So that the list of tags has a second page.
    digest = push(office, "port")

    def get(path):
        return caisson.request(f"http://{MIRROR}{path}")

    assert get("/v2/").status == 200 and get("/readyz").status == 200
    assert get(f"/v2/{APP}/manifests/port").headers["Docker-Content-Digest"] == digest
    assert get("/v2/app/manifests/port?ns=docker.io").status == 200
    listed = get(f"/v2/{APP}/tags/list?n=1")
    assert listed.json()["name"] == APP and f"</v2/{APP}/tags/list?" in listed.headers["Link"]
    for path in ("/", "/api/v1/remotes", "/metrics", "/v2/_catalog", f"/v2/{APP}/manifests/port?ns=ghcr.io"):
        assert get(path).status == 404, path


def test_docker_registry_and_another_cluster_as_upstreams(office, run):
    if docker_registry.PROGRAM is None:
        pytest.skip("docker-registry is not installed (scripts/setup --long does)")
    push(office, "copied")
    skopeo = office.client("skopeo", run)
    with docker_registry.DockerRegistry() as theirs, \
            contextlib.closing(Cluster(nodes=1, extra=NETWORKS, is_open=True)) as other:
        for name, url in (("theirs", theirs.url), ("other", other.url(1))):
            skopeo.run("copy", "--src-tls-verify=false", "--dest-tls-verify=false", "--preserve-digests",
                       f"docker://{office.url.removeprefix('http://')}/hub/{APP}:copied",
                       f"docker://{url.removeprefix('http://')}/shop/web:1.0")
            office.remote(name, url)
            answer = office.cluster.call(1, f"/v2/{name}/shop/web/manifests/1.0", auth=None)
            assert answer.status == 200 and answer.headers["Docker-Content-Digest"] == digest_of(answer.body)
            layer = office.cluster.call(1, f"/v2/{name}/shop/web/blobs/{digest_of(LAYER)}", auth=None)
            assert layer.status == 200 and layer.body == LAYER
            listed = office.cluster.call(1, f"/v2/{name}/shop/web/tags/list", auth=None)
            assert listed.json()["tags"] == ["1.0"]


def test_a_mirror_by_host_and_by_name(fresh_cluster, hub):
    nodes = fresh_cluster(nodes=1, extra=NETWORKS)
    host = "mirrored.example"
    remote = Remote(nodes, hub, serves=[host])
    assert remote.api("").json()["state"]["anonymous"] is False
    for root in ("/mirror/v2/", f"/mirror/{remote.name}/v2/"):
        assert nodes.call(1, root, auth=None).status == 200
    path = f"/mirror/v2/{APP}/manifests/1.0?ns={host}"
    foreign = ("somebody-there", "their-password-there")
    for login in (None, foreign, nodes.admin):
        answer = nodes.call(1, path, auth=login)
        assert answer.status == 403 and "WWW-Authenticate" not in answer.headers, answer
    granted = nodes.call(1, "/api/v1/access/subjects/anonymous", "POST",
                         {"grant": [{"repositories": f"{remote.name}/**", "actions": ["pull"]}]})
    assert granted.status == 200, granted
    assert remote.api("").json()["state"]["anonymous"] is True
    for login in (None, foreign):
        for where in (path, f"/mirror/{remote.name}/v2/{APP}/manifests/1.0"):
            assert nodes.call(1, where, auth=login).status == 200
    layer = f"/mirror/v2/{APP}/blobs/{digest_of(b'a layer')}?ns={host}"
    assert nodes.call(1, layer, auth=None).body == b"a layer"
    assert nodes.call(1, layer.replace(host, "nobody.example"), auth=None).status == 404
    assert nodes.call(1, path, "PUT", b"{}", auth=None).status == 405
    hub.repository(APP).tags["2.0"] = hub.repository(APP).tags["1.0"]
    assert pages(nodes, f"/mirror/v2/{APP}/tags/list?ns={host}&n=1", None) == ["1.0", "2.0"]
    assert not any(word in nodes.log(1) for word in foreign)
