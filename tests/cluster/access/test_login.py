"""`caisson login`: one login for all clients, through the credential helper or in docker's own file."""
import concurrent.futures
import contextlib
import fcntl
import json
import subprocess

import pytest

import caisson
import rights
import conda_tool
import go_tool
from accounts import key_names
from api import NODES
from client_programs import _person  # noqa: F401 (a fixture)
from client_programs import tool
from clients import ImageLayout, Layout, host, need, tar_of
from terminal import Terminal

PASSWORD_ASKED = "Password: "


def test_login_and_logout(cluster, person):
    server = host(cluster, 1)
    person.config.parent.mkdir()
    before = {"auths": {"other.example": {"auth": "b3RoZXI6eA=="}}, "detachKeys": "ctrl-q", "number": 1.5}
    real = person.home / "dotfiles.json"  # Some people keep such files elsewhere.
    real.write_text(json.dumps(before))
    person.config.symlink_to(real)
    said = person.log_in(server, "--name", "desk")
    assert f"logged in at {server} as {person.login[0]} until 20" in said
    assert json.loads(real.read_text()) == {**before, "credHelpers": {server: "caisson"}}
    assert person.config.is_symlink() and "cai_" not in real.read_text()
    login = json.loads(person.helper("get", server + "\n").stdout)
    assert login["ServerURL"] == server and login["Username"] == person.login[0]
    key = (login["Username"], login["Secret"])
    assert key[1] != person.login[1] and key_names(cluster, person.login) == [f"{person.login[0]}@desk"]
    assert [cluster.call(node, "/v2/", auth=key).status for node in NODES] == [200] * 3
    assert json.loads(person.helper("list").stdout) == {server: person.login[0]}
    own = person.must(caisson.BINARY, "key", "list", "--server", cluster.url(1))
    assert f"{person.login[0]}@desk" in own, "our own commands are logged in, too"
    for path in person.home.rglob("keys.json"):
        assert path.stat().st_mode & 0o77 == 0 and path.parent.stat().st_mode & 0o77 == 0
    person.must(caisson.BINARY, "logout", server)
    assert json.loads(real.read_text()) == {**before, "credHelpers": {}}
    assert [cluster.call(node, "/v2/", auth=key).status for node in NODES] == [401] * 3
    gone = person.helper("get", server)
    assert gone.returncode == 1 and gone.stdout == "credentials not found in native keychain\n"


def test_stored_in_dockers_file(cluster, person):
    server = host(cluster, 2)
    person.log_in("http://" + server, "--store", "--for", "1h")
    kept = json.loads(person.config.read_text())
    assert list(kept["auths"]) == [server] and person.config.stat().st_mode & 0o77 == 0
    person.must(caisson.BINARY, "logout", server)
    assert key_names(cluster, person.login) == [] and json.loads(person.config.read_text())["auths"] == {}


def test_logins_at_once_are_all_kept(cluster, person):
    """All of them change the same two files."""
    servers = [name + host(cluster, node).removeprefix("127.0.0.1") for node in NODES
               for name in ("127.0.0.1", "localhost")]
    with concurrent.futures.ThreadPoolExecutor(len(servers)) as pool:
        list(pool.map(lambda server: person.log_in("http://" + server, "--name", server.replace(":", "-")), servers))
    assert json.loads(person.config.read_text())["credHelpers"] == dict.fromkeys(servers, "caisson")
    more = [f"registry-{number}.example" for number in range(12)]
    with concurrent.futures.ThreadPoolExecutor(len(more)) as pool:
        stored = list(pool.map(lambda name: person.helper("store", json.dumps(
            {"ServerURL": name, "Username": "somebody", "Secret": "x"})).returncode, more))
    assert stored == [0] * len(more)
    assert set(json.loads(person.helper("list").stdout)) == {*servers, *more}
    with concurrent.futures.ThreadPoolExecutor(len(more)) as pool:
        list(pool.map(lambda name: person.helper("erase", name), more))
    assert set(json.loads(person.helper("list").stdout)) == set(servers)


@pytest.mark.long
def test_a_lock_that_nobody_gives_back_is_told(cluster, person):
    """A login that was stopped halfway (SIGSTOP) delays the others only for seconds."""
    person.config.parent.mkdir()
    with open(person.config.parent / "config.json.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        done = person.call(caisson.BINARY, "login", host(cluster, 1), "--user", person.login[0], "--password-stdin",
                           text=person.login[1])
    assert done.returncode == 1 and "another login is changing" in done.stderr, done
    person.log_in(host(cluster, 1))


def test_what_is_refused(cluster, person):
    server = host(cluster, 1)
    wrong = person.call(caisson.BINARY, "login", server, "--user", person.login[0], "--password-stdin", text="wrong")
    assert wrong.returncode == 1 and "401" in wrong.stderr and not person.config.exists()
    person.config.parent.mkdir()
    for content, word in (("{broken", "was not changed"), ('{"credsStore": "desktop"}', "--store")):
        person.config.write_text(content)
        done = person.call(caisson.BINARY, "login", server, "--user", person.login[0], "--store", "--password-stdin",
                           text=person.login[1])
        assert done.returncode == 1 and word in done.stderr and person.config.read_text() == content
    assert person.helper("store", "no json").returncode == 1
    assert person.helper("fetch").returncode == 64


def test_the_terminal_is_asked_and_shows_no_password(cluster, person):
    with Terminal("login", host(cluster, 1), env=person.environment) as terminal:
        for question, answer in (("User: ", person.login[0]), (PASSWORD_ASKED, "x\x7f" + person.login[1])):
            terminal.expect(question)
            terminal.answer(answer)
        assert "logged in" in terminal.wait()
    assert person.login[1] not in terminal.text


def with_docker(person, image):
    return person.call(need("docker"), "manifest", "inspect", "--insecure", image)


def with_skopeo(person, image):
    return person.call(need("skopeo"), "inspect", "--tls-verify=false", f"docker://{image}")


def with_podman(person, image):
    return person.call(need("podman"), "--storage-driver", "vfs", "--root", person.home / "root", "--runroot",
                       person.home / "runroot", "pull", "--tls-verify=false", f"docker://{image}")


def with_oras(person, image):
    return person.call(tool(go_tool.install, go_tool.ORAS), "manifest", "fetch", "--plain-http", image)


def with_crane(person, image):
    return person.call(tool(go_tool.install, go_tool.CRANE), "manifest", "--insecure", image)


def with_helm(person, image):
    """There is no chart, which helm reports only with a valid login."""
    done = person.call(tool(conda_tool.install, conda_tool.HELM), "show", "chart", "--plain-http",
                       "oci://" + image.rpartition(":")[0], "--version", "1.0.0")
    done.returncode = 0 if "not found" in done.stderr and "credential" not in done.stderr else 1
    return done


@pytest.mark.long
@pytest.mark.parametrize("client", (with_docker, with_skopeo, with_podman, with_oras, with_crane, with_helm))
def test_clients_take_the_login(cluster, person, client):
    server = host(cluster, 3)
    image = f"{server}/login/app:v1"
    person.log_in(server)
    if cluster.call(3, "/v2/login/app/manifests/v1").status != 200:
        layout = Layout(person.home / "layout")
        person.must(need("skopeo"), "--policy", person.home / "policy.json", "copy", "--all", "--dest-tls-verify=false",
                    f"oci:{layout.path}:all", f"docker://{image}")
    done = client(person, image)
    assert done.returncode == 0, (done.stdout, done.stderr)
    person.must(caisson.BINARY, "logout", server)
    assert client(person, image).returncode != 0


# --- pushes -----------------------------------------------------------------------------------------

@contextlib.contextmanager
def docker_daemon(person):
    """A daemon with its own root and socket, which does not change the machine's network."""
    rights.need_namespaces()
    program, place, address = need("dockerd"), person.home / "docker", f"unix://{person.home}/docker/s"
    place.mkdir()
    (place / "settings.json").write_text("{}")
    with open(place / "log", "wb") as log:
        daemon = subprocess.Popen(
            [program, "--config-file", place / "settings.json", "--host", address, "--pidfile", place / "pid",
             "--data-root", place / "data", "--exec-root", place / "exec", "--storage-driver", "vfs", "--bridge",
             "none", "--iptables=false", "--ip6tables=false", "--ip-forward=false", "--ip-masq=false"],
            stdout=log, stderr=log, env=person.environment)
    try:
        caisson.wait_until(lambda: person.call("docker", "version", DOCKER_HOST=address).returncode == 0, 60, "dockerd")
        yield address
    finally:
        daemon.terminate()
        daemon.wait(60)


def push_with_docker(person, _layout, image):
    """Both through the daemon and with the command line alone."""
    files = person.home / "files.tar"
    files.write_bytes(tar_of({"name": b"docker"}))
    with docker_daemon(person) as address:
        person.must(need("docker"), "import", files, image, DOCKER_HOST=address)
        pushed = person.call("docker", "push", image, DOCKER_HOST=address)
    if pushed.returncode == 0:
        person.must("docker", "manifest", "create", "--insecure", image + "-list", image)
        pushed = person.call("docker", "manifest", "push", "--insecure", image + "-list")
    return pushed


def push_with_skopeo(person, layout, image):
    return person.call(need("skopeo"), "--policy", person.home / "policy.json", "copy", "--dest-tls-verify=false",
                       f"oci:{layout}:one", f"docker://{image}")


def push_with_podman(person, layout, image):
    podman = [need("podman"), "--storage-driver", "vfs", "--root", person.home / "root", "--runroot",
              person.home / "runroot"]
    found = person.must(*podman, "pull", "--quiet", f"oci:{layout}:one").strip()
    return person.call(*podman, "push", "--tls-verify=false", found, f"docker://{image}")


def push_with_oras(person, layout, image):
    return person.call(tool(go_tool.install, go_tool.ORAS), "cp", "--from-oci-layout", "--to-plain-http",
                       f"{layout}:one", image)


def push_with_crane(person, layout, image):
    return person.call(tool(go_tool.install, go_tool.CRANE), "push", "--insecure", layout, image)


@pytest.mark.long
@pytest.mark.parametrize("push", (push_with_docker, push_with_skopeo, push_with_podman, push_with_oras,
                                  push_with_crane))
def test_clients_push_by_the_login(cluster, person, push):
    """All of them use the credential helper: no file that they read contains a password."""
    server, tag = host(cluster, 2), push.__name__.rpartition("_")[2]
    layout = ImageLayout(person.home / "layout")
    layout.name("one", layout.add_image([tar_of({"name": tag.encode()})]))
    person.log_in(server)
    done = push(person, layout.path, f"{server}/login/pushed:{tag}")
    assert done.returncode == 0, (done.stdout, done.stderr)
    assert cluster.call(3, f"/v2/login/pushed/manifests/{tag}").status == 200
    assert "cai_" not in person.config.read_text() and "auths" not in json.loads(person.config.read_text())
    person.must(caisson.BINARY, "logout", server)
    assert push_with_skopeo(person, layout.path, f"{server}/login/pushed:{tag}").returncode != 0
