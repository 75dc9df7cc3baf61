"""Real clients log in at every node, with tokens: a person with a password, and a robot with a key. Without a
login, they pull public images."""
import base64
import contextlib
import json
import pathlib
import shutil
import tempfile

import pytest

import caisson
import conda_tool
import go_tool
from accounts import new_user
from client_programs import Containerd, call, must, tool
from clients import Client, Layout, host, need

pytestmark = pytest.mark.long
NODES = (1, 2, 3)
WRONG = "not the password"


@pytest.fixture(name="place", scope="module")
def _place(binary):  # pylint: disable=unused-argument
    """A cluster whose nodes require tokens, with an image on each, and users who may pull it."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="c", suffix="c"))  # Paths of sockets must be short.
    with contextlib.closing(caisson.Cluster(extra="token_login: true\n")) as cluster:
        layout, home = Layout(path / "layout"), path / "first"
        home.mkdir()
        skopeo = Client("skopeo", home, cluster.admin)
        skopeo.log_in(cluster, 1)
        skopeo.run("copy", "--all", "--dest-tls-verify=false", f"oci:{layout.path}:all",
                   f"docker://{host(cluster, 1)}/logins/app:v1")
        person = new_user(cluster, "client-person", ["pull"], "logins/**")
        made = cluster.call(2, "/api/v1/robots/client-robot", "PUT",
                            {"person": person[0], "bindings": [{"repositories": "logins/**", "actions": ["pull"]}]})
        assert made.status == 201, made
        public = {"grant": [{"repositories": "public/**", "actions": ["pull"]}]}
        assert cluster.call(3, "/api/v1/access/subjects/anonymous", "POST", public).status == 200
        skopeo.run("copy", "--all", "--dest-tls-verify=false", f"oci:{layout.path}:all",
                   f"docker://{host(cluster, 1)}/public/app:v1")
        yield cluster, path, {"password": person, "key": ("client-robot", made.json()["key"])}
    shutil.rmtree(path, ignore_errors=True)


def with_client(name):
    """Logs in and pulls, like the skopeo family."""
    def pull(cluster, node, login, home):
        client = Client(name, home, login)
        done = client.try_run("login", "--tls-verify=false", "--username", login[0], "--password-stdin",
                              host(cluster, node), stdin=login[1])
        if done.returncode != 0:
            return done
        image = f"docker://{host(cluster, node)}/logins/app:v1"
        return client.try_run(*(("inspect",) if name == "skopeo" else ("pull",)), "--tls-verify=false", image)
    return pull


def with_ctr(cluster, node, login, home):
    with contextlib.closing(Containerd(home, login)) as containerd:
        return containerd.try_ctr("images", "pull", "--plain-http", "--user", containerd.user, "--snapshotter",
                                  "native", f"{host(cluster, node)}/logins/app:v1")


def with_oras(cluster, node, login, home):
    program = tool(go_tool.install, go_tool.ORAS)
    done = call(program, "login", "--plain-http", "--username", login[0], "--password-stdin", host(cluster, node),
                home=home, text_in=login[1])
    return done if done.returncode != 0 else call(
        program, "manifest", "fetch", "--plain-http", f"{host(cluster, node)}/logins/app:v1", home=home)


def with_crane(cluster, node, login, home):
    program = tool(go_tool.install, go_tool.CRANE)
    must(program, "auth", "login", "--username", login[0], "--password-stdin", host(cluster, node), home=home,
         text_in=login[1])  # It prints "logged in" with any password.
    return call(program, "manifest", "--insecure", f"{host(cluster, node)}/logins/app:v1", home=home)


def with_helm(cluster, node, login, home):
    return call(tool(conda_tool.install, conda_tool.HELM), "registry", "login", "--plain-http", "--username",
                login[0], "--password-stdin", host(cluster, node), home=home, text_in=login[1])


def with_docker(cluster, node, login, home):
    """Uses the command line alone, which contacts registries itself if there is no daemon. It stores a refresh
    token instead of the password, which must also work at the other nodes."""
    program = need("docker")
    config = home / ".docker" / "config.json"
    done = call("env", "DOCKER_HOST=unix:///nowhere", program, "login", "--username", login[0], "--password-stdin",
                host(cluster, node), home=home, text_in=login[1])
    if done.returncode != 0:
        return done
    kept = json.loads(config.read_text())["auths"][host(cluster, node)]
    assert ("identitytoken" in kept) == (not login[1].startswith("cai_")), kept.keys()
    config.write_text(json.dumps({"auths": {host(cluster, other): kept for other in NODES}}))
    for other in NODES:
        done = call("env", "DOCKER_HOST=unix:///nowhere", program, "manifest", "inspect", "--insecure",
                    f"{host(cluster, other)}/logins/app:v1", home=home)
        if done.returncode != 0:
            break
    return done


CLIENTS = {"skopeo": with_client("skopeo"), "podman": with_client("podman"), "buildah": with_client("buildah"),
           "ctr": with_ctr, "oras": with_oras, "crane": with_crane, "helm": with_helm, "docker": with_docker}


@pytest.mark.parametrize("kind", ("password", "key"))
@pytest.mark.parametrize("client", CLIENTS)
def test_clients_log_in(place, client, kind):
    cluster, path, logins = place
    for node in NODES:
        for login, is_right in ((logins[kind], True), ((logins[kind][0], WRONG), False)):
            home = path / f"{client[0]}{client[-1]}{kind[0]}{node}{is_right:d}"
            home.mkdir()
            done = CLIENTS[client](cluster, node, login, home)
            assert (done.returncode == 0) == is_right, (node, login[0], done.stdout, done.stderr)


def anonymous(client, home, image):
    """Returns a client's command to fetch an image without a login."""
    if client in ("skopeo", "podman"):
        verb = "inspect" if client == "skopeo" else "pull"
        return Client(client, home, None).try_run(verb, "--tls-verify=false", f"docker://{image}")
    if client == "ctr":
        with contextlib.closing(Containerd(home, ())) as containerd:
            return containerd.try_ctr("images", "pull", "--plain-http", "--snapshotter", "native", image)
    if client == "docker":
        return call("env", "DOCKER_HOST=unix:///nowhere", need("docker"), "manifest", "inspect", "--insecure", image,
                    home=home)
    if client == "oras":
        return call(tool(go_tool.install, go_tool.ORAS), "manifest", "fetch", "--plain-http", image, home=home)
    return call(tool(go_tool.install, go_tool.CRANE), "manifest", "--insecure", image, home=home)


@pytest.mark.parametrize("client", ("skopeo", "podman", "docker", "ctr", "oras", "crane"))
def test_clients_without_a_login(place, client):
    cluster, path, _ = place
    for node in NODES:
        for repository, is_public in (("public/app", True), ("logins/app", False), ("logins/absent", False)):
            home = path / f"{client[0]}{client[-1]}n{node}{repository[0]}{repository[-1]}"
            home.mkdir()
            done = anonymous(client, home, f"{host(cluster, node)}/{repository}:v1")
            assert (done.returncode == 0) == is_public, (node, repository, done.stdout, done.stderr)
            assert is_public or "not found" not in done.stderr.lower(), "this says what exists"


# --- refresh tokens, which docker stores instead of passwords -------------------------------------


def docker_config(cluster, login, refresh):
    """The file that `docker login` writes; other clients read it, too."""
    user = base64.b64encode(f"{login[0]}:".encode()).decode()
    return json.dumps({"auths": {host(cluster, node): {"auth": user, "identitytoken": refresh} for node in NODES}})


def with_refresh_token(client, home, config, image, refresh):
    """Returns a client's command to fetch an image with a login that another client stored."""
    if client == "ctr":
        with contextlib.closing(Containerd(home, ())) as containerd:
            return containerd.try_ctr("images", "pull", "--plain-http", "--refresh", refresh, "--snapshotter",
                                      "native", image)
    if client in ("skopeo", "podman", "buildah"):
        made = Client(client, home, None)
        made.auth.write_text(config)
        return made.try_run("inspect" if client == "skopeo" else "pull", "--tls-verify=false", f"docker://{image}")
    (home / ".docker").mkdir()
    (home / ".docker" / "config.json").write_text(config)
    return anonymous(client, home, image)


@pytest.mark.parametrize("client", ("skopeo", "podman", "buildah", "ctr", "oras", "crane"))
def test_clients_use_a_refresh_token(place, client):
    cluster, path, logins = place
    login = logins["password"]
    refresh = cluster.call(1, "/token?offline_token=true", auth=login).json()["refresh_token"]
    for node in NODES:
        for token, is_right in ((refresh, True), (refresh[:-4] + "AAAA", False)):
            home = path / f"{client[0]}{client[-1]}r{node}{is_right:d}"
            home.mkdir()
            done = with_refresh_token(client, home, docker_config(cluster, login, token),
                                      f"{host(cluster, node)}/logins/app:v1", token)
            assert (done.returncode == 0) == is_right, (node, is_right, done.stdout, done.stderr)


# --- charts -----------------------------------------------------------------------------------------------------------


def test_helm_pulls_with_and_without_a_login(place):
    cluster, path, logins = place
    program, home = tool(conda_tool.install, conda_tool.HELM), path / "charts"
    home.mkdir()

    def log_in(node, login, where):
        must(program, "registry", "login", "--plain-http", "--username", login[0], "--password-stdin",
             host(cluster, node), home=where, text_in=login[1])

    must(program, "create", home / "shop", home=home)
    must(program, "package", home / "shop", "--version", "1.0.0", "--destination", home, home=home)
    log_in(1, cluster.admin, home)
    for repository in ("public", "logins"):
        must(program, "push", "--plain-http", home / "shop-1.0.0.tgz",
             f"oci://{host(cluster, 1)}/{repository}/charts", home=home)
    for node in NODES:
        for kind, login in {**logins, "nobody": None}.items():
            own = path / f"h{kind[0]}{node}"
            own.mkdir()
            if login is not None:
                log_in(node, login, own)
            for repository in ("public", "logins"):
                done = call(program, "pull", "--plain-http", "--version", "1.0.0", "--destination", own,
                            f"oci://{host(cluster, node)}/{repository}/charts/shop", home=own)
                is_right = repository == "public" or login is not None
                assert (done.returncode == 0) == is_right, (node, kind, repository, done.stdout, done.stderr)
