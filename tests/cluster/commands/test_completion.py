"""Real shells complete the names in a registry. tests/cluster/install/test_install.py has the fixed words."""
import contextlib
import http.server
import json
import socket
import subprocess
import threading
import time

import pytest

import caisson
import command
from accounts import new_user
from api import API, change
from pipelines import PROMOTIONS, put_pipeline, stages, two_stages
from terminal import SCRIPTS, SHELLS, Terminal, completer


@pytest.fixture(name="node", scope="module")
def _node(binary):  # pylint: disable=unused-argument
    with contextlib.closing(caisson.Cluster(nodes=1)) as node:
        node.ann = new_user(node, "ann", ["pull", "approve"], "*/shop/**")
        new_user(node, "anton", [])
        change(node, "PUT", f"{API}/robots/builder", {"person": "ann"})
        change(node, "PUT", f"{API}/groups/leads", {"members": ["ann"]})
        put_pipeline(node, two_stages("shop", [{"id": "review", "type": "approvals", "rules": [{"min": 1}]}]))
        put_pipeline(node, stages("pay", []))
        for image in "dev/shop/web:1.0", "dev/shop/web:1.1", "dev/shop/web:latest", "dev/shop/api:1", "dev/pay/api:1":
            node.push_image(1, *image.split(":"), image)
        node.waiting, node.done = (
            node.call(1, PROMOTIONS, "POST", {"pipeline": name, "to": "test", "wait": wait,
                                              "items": [{"repo": f"dev/{name}/api", "tag": "1"}]}).json()["id"]
            for name, wait in (("shop", 0), ("pay", 20)))
        yield node


@pytest.fixture(name="complete", scope="module", params=SHELLS)
def _complete(request, node, tmp_path_factory):
    home = tmp_path_factory.mktemp("home")
    script = home / "share" / SCRIPTS[request.param]
    script.parent.mkdir(parents=True)
    script.write_bytes(subprocess.check_output([caisson.BINARY, "completion", request.param]))
    (home / "bin").mkdir()
    (home / "bin/caisson").symlink_to(caisson.BINARY)
    login = {key: value for key, value in command.environment(node, node=1).items() if key.startswith("CAISSON_")}
    with completer(request.param, home, home, **login) as complete:
        yield complete


@pytest.mark.parametrize("line, offered", [
    ("tag list d", "dev/"),
    ("tag list dev/", "dev/pay/ dev/shop/"),
    ("tag list dev/shop/", "dev/shop/api dev/shop/web"),
    ("promote dev/shop/api:1 dev/shop/w", "dev/shop/web:"),
    ("image show dev/shop/web:l", "dev/shop/web:latest"),
    ("tag create dev/shop/web:new --image dev/shop/web:la", "dev/shop/web:latest"),
    ("stage freeze --reason 'a b' pr", "prod"),
    ("stage diff --pipeline shop dev ", "dev test"),
    ("promote dev/shop/web:1.0 --to te", "test"),
    ("stage show --pipeline ", "pay shop"),
    ("stage show --pipeline=s", "--pipeline=shop"),
    ("pipeline show p", "pay"),
    ("user show an", "ann anton"),
    ("robot rotate ", "builder"),
    ("access grant group:", "group:leads"),
    ("approve ", "{node.waiting}"),
    ("promotion show ", "{node.waiting} {node.done}"),
    ("stage lockfile prod --format ku", "kustomize"),
])
def test_a_shell_completes_names(node, complete, line, offered):
    assert set(complete(f"caisson {line}")) == set(offered.format(node=node).split())


def names(environment, *words):
    done = subprocess.run([caisson.BINARY, "help", "--complete", *words], env=environment, capture_output=True,
                          text=True, timeout=60, check=False)
    assert done.stderr == "" and done.returncode == (0 if done.stdout else 1), done
    return [line.partition("\t")[0] for line in done.stdout.splitlines()]


def test_only_what_fits_and_may_be_seen_is_offered(node, tmp_path):
    admin = command.environment(node, node=1)
    assert sorted(names(admin, "image", "show", "dev/shop/web:1")) == ["dev/shop/web:1.0", "dev/shop/web:1.1"]
    assert names(admin, "stage", "show", "pr") == ["prod"] and names(admin, "access", "why", "ant") == ["anton"]
    assert names(admin, "access", "why", "pull", "d") == names(admin, "access", "list", "d") == ["dev/"]
    assert names(admin, "rollback", "dev/pay/") == ["dev/pay/api:"]
    for words in ("user", "create", "an"), ("user", "show", "ann", "an"), ("tag", "list", "dev/&n=1"), ("nix", ""), ():
        assert names(admin, *words) == []
    (tmp_path / "password").write_text(node.ann[1])
    as_ann = "-u", "ann", f"--password-file={tmp_path}/password"
    assert names(admin, "tag", "list", *as_ann, "dev/") == ["dev/shop/"]
    assert names(admin, "user", "show", *as_ann, "ant") == []


def test_webhooks_and_holds_are_offered(node):
    admin = command.environment(node, node=1)
    change(node, "PUT", f"{API}/webhooks/chat", {"url": "https://receiver.invalid", "paused": True})
    assert names(admin, "webhook", "test", "c") == ["chat"] and names(admin, "webhook", "create", "c") == []
    command.run(node, "stage", "freeze", "prod", "--pipeline", "pay", "--reason", "holidays", node=1)
    [hold] = names(admin, "hold", "delete", "")
    command.run(node, "hold", "delete", hold, node=1)
    assert names(admin, "hold", "show", "") == []


def test_it_never_asks_for_a_password(node):
    environment = command.environment(node, node=1)
    del environment["CAISSON_PASSWORD"]
    for more in [], ["--password-file", "-"]:
        with Terminal("help", "--complete", "tag", "list", *more, "", env=environment) as terminal:
            assert terminal.wait(1) == ""


def test_a_server_that_does_not_answer_is_given_up(node):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        server, began = f"http://127.0.0.1:{silent.getsockname()[1]}", time.monotonic()
        assert names(command.environment(node, node=1), "tag", "list", "--server", server, "") == []
        caisson.expect_within(began, 10)


def test_names_that_a_shell_would_interpret_are_left_out(node):
    class Users(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # pylint: disable=invalid-name
            users = ["ann", "a b", "a$(id)", "a\nb", "a\x1b[2J", "a*", "-a", "~a"]
            body = json.dumps({"users": [{"name": name} for name in users]}).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.HTTPServer(("127.0.0.1", 0), Users) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        assert names(command.environment(node, node=1), "user", "show", "--server", url, "") == ["ann"]
