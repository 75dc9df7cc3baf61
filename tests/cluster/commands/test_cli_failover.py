"""The command line goes on at another member with the same login, and gives that login to nobody else."""
import contextlib
import hashlib
import hmac
import http.server
import json
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import threading
import time

import pytest

import caisson
from accounts import new_key
from client_programs import Person
from connections import dead
from restores import _restored  # noqa: F401 (a fixture)
from tls_node import make_certificate
from versions import wait_announced

PROOF = "/api/v1/cluster/proof"
NAME = "registry.localhost"  # libcurl resolves it to this machine.


@pytest.fixture(name="log_in")
def _log_in():
    home = pathlib.Path(tempfile.mkdtemp(prefix="c", suffix="c"))

    def log_in(cluster, server, *options):
        person = Person(home, cluster.admin)
        person.log_in(server, *options)
        return person

    yield log_in
    shutil.rmtree(home, ignore_errors=True)


@contextlib.contextmanager
def stand_in(port, answer, certificates=None, hosts=None):
    """Serves answer(method, path, headers, body) -> (status, body), or None to hang up. Yields its port, and the
    requests as (method, path, Authorization). Their Host headers are appended to hosts."""
    seen = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def serve(self):
            seen.append((self.command, self.path, self.headers["Authorization"]))
            if hosts is not None:
                hosts.append(self.headers["Host"])
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            headers = {name: self.headers[name] for name in ("Authorization", "Content-Type") if self.headers[name]}
            if given := answer(self.command, self.path, headers, body):
                self.send_response(given[0])
                self.send_header("Content-Length", str(len(given[1])))
                self.end_headers()
                self.wfile.write(given[1])

        do_GET = do_POST = do_PUT = serve

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler) as server:
        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates / "certificate.pem", certificates / "key.pem")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1], seen
        finally:
            server.shutdown()


def relay_to(cluster, node):
    def answer(method, path, headers, body):
        given = caisson.request(cluster.url(node) + path, method, body or None, headers)
        return given.status, given.body
    return answer


def test_another_member_answers(fresh_cluster, log_in):
    cluster = fresh_cluster()
    person = log_in(cluster, cluster.url(1))
    assert person.call(caisson.BINARY, "user", "list").returncode == 0
    for server in (cluster.url(2), cluster.url(3).removeprefix("http://")):
        assert "admin" in person.must(caisson.BINARY, "user", "list", "--server", server)
    cluster.push_image(1, "app", "1", "one")
    cluster.kill(1)
    cluster.wait_ready([2, 3])
    done = person.call(caisson.BINARY, "group", "create", "team")
    assert done.returncode == 0 and f"{cluster.url(1)} does not respond; using http://127.0.0.1:" in done.stderr, done
    assert "team" in person.must(caisson.BINARY, "group", "list", CAISSON_URL=cluster.url(1))
    person.must(caisson.BINARY, "image", "export", "app:1", "--to", person.home / "exported")
    assert person.call(caisson.BINARY, "group", "list", "--server", cluster.url(1)).returncode == 5
    assert person.call(caisson.BINARY, "health").returncode == 5, "it is about one node"


@pytest.mark.slow
def test_former_address_of_a_member_gets_no_login(fresh_cluster, log_in):
    cluster = fresh_cluster()
    person = log_in(cluster, cluster.url(1))
    cluster.kill(2)
    cluster.wait_ready([1, 3])
    with stand_in(cluster.base_port + 2, relay_to(cluster, 3)) as (_, seen):
        done = person.call(caisson.BINARY, "user", "list", "--server", cluster.url(2))
        assert done.returncode == 1 and "cannot prove that it is still in the cluster" in done.stderr, done
    forged = json.dumps({"address": cluster.url(2).removeprefix("http://"), "members": [], "proof": "0" * 64}).encode()
    cluster.kill(1)
    with stand_in(cluster.base_port + 2, lambda *_: (200, forged)) as (_, seen_too):
        assert person.call(caisson.BINARY, "user", "list").returncode == 5
    for requests in (seen, seen_too):
        assert any(path.startswith(PROOF) for _, path, _ in requests) and not any(login for _, _, login in requests)


@pytest.mark.slow
def test_restored_cluster_is_no_member(fresh_cluster, log_in, restored, tmp_path):
    """The stand-in is the login's server. The login is told that the restored node has a member's address."""
    cluster = fresh_cluster(nodes=1)
    wait_announced(cluster)
    behind = [relay_to(cluster, 1)]
    with stand_in(0, lambda *asked: behind[0](*asked)) as (port, _):
        person = log_in(cluster, f"http://127.0.0.1:{port}")
        person.must(caisson.BINARY, "backup", "create", tmp_path / "place", "--server", cluster.url(1))
        new = restored(tmp_path / "place", tmp_path / "data")
        new.serve()
        path = next(person.home.rglob("login.json"))

        def remember(*without):
            state = json.loads(path.read_text())
            facts = state["hosts"][state["last"]]
            facts["members"] = [new.url(1).removeprefix("http://")]
            for name in without:
                del facts[name]
            path.write_text(json.dumps(state))

        remember()
        behind[0] = lambda *_: None
        for options in ((), ("--server", new.url(1))):
            done = person.call(caisson.BINARY, "group", "create", "team", *options)
            assert done.returncode != 0 and f"skipping {new.url(1)}: it is not in the cluster" in done.stderr, done
        # The login's own server is now in the restored cluster, so the login is for that one.
        behind[0] = relay_to(new, 1)
        assert "team" not in person.must(caisson.BINARY, "group", "list", "--server", new.url(1))
        person.must(caisson.BINARY, "group", "create", "team")
    assert "team" in person.must(caisson.BINARY, "group", "list")
    remember("cluster")  # As an earlier version saved it.
    assert "team" in person.must(caisson.BINARY, "group", "list")


def test_node_that_is_not_ready_is_passed_over(cluster, log_in):
    relay = relay_to(cluster, 1)
    with stand_in(0, lambda *asked: (503, b"") if asked[1] == "/readyz" else relay(*asked)) as (port, _):
        done = log_in(cluster, f"http://127.0.0.1:{port}").call(caisson.BINARY, "group", "create", "elsewhere")
    assert done.returncode == 0 and "is not ready; using" in done.stderr, done


def test_node_fails_during_a_command(cluster, log_in):
    """It is ready, gets the request, and fails: a read goes on elsewhere, and a change does not."""
    relay, state = relay_to(cluster, 1), {"fails_at": None, "is_dead": False}

    def answer(method, path, headers, body):
        state["is_dead"] |= method == state["fails_at"] and "Authorization" in headers
        return None if state["is_dead"] else relay(method, path, headers, body)

    with stand_in(0, answer) as (port, _):
        person = log_in(cluster, f"http://127.0.0.1:{port}")
        state.update(fails_at="POST")
        done = person.call(caisson.BINARY, "join-token", "create")
        assert done.returncode != 0 or not state["is_dead"], done  # A busy node may be passed over beforehand.
        state.update(fails_at="GET", is_dead=False)
        done = person.call(caisson.BINARY, "user", "list")
        assert done.returncode == 0 and "instead" in done.stderr, done


def test_no_downgrade_from_https(cluster, log_in, tmp_path):
    make_certificate(tmp_path, "proxy")
    with stand_in(0, relay_to(cluster, 1), tmp_path) as (port, _):
        person = log_in(cluster, f"https://127.0.0.1:{port}", "--ca-file", tmp_path / "certificate.pem")
    assert cluster.url(2).removeprefix("http://") in next(person.home.rglob("login.json")).read_text()
    assert person.call(caisson.BINARY, "user", "list").returncode == 5
    assert "401" in person.call(caisson.BINARY, "user", "list", "--server", cluster.url(2)).stderr


@pytest.mark.parametrize("valid_for, is_member, is_trusted, is_accepted", [
    (f"DNS:{NAME}", True, True, True),
    ("IP:127.0.0.1", True, True, True),
    (f"DNS:{NAME}", False, True, False),
    (f"DNS:{NAME}", True, False, False),
    ("DNS:other.localhost", True, True, False)])
def test_certificate_of_a_node(tmp_path, valid_for, is_member, is_trusted, is_accepted):
    """The login's key has expired, so the command sends a password."""
    person, hosts = Person(tmp_path, None), []
    for folder in (tmp_path, tmp_path / "run"):
        make_certificate(folder, "node", valid_for)

    def answer(*_):
        return 200, b'{"users": []}'

    with stand_in(0, answer, tmp_path, hosts) as (port, seen):
        login = {"server": f"https://{NAME}:1", "members": [f"127.0.0.1:{port if is_member else 1}"],
                 "ca_file": str(tmp_path / ("" if is_trusted else "run") / "certificate.pem")}
        (tmp_path / "caisson").mkdir()
        (tmp_path / "caisson" / "login.json").write_text(json.dumps({"hosts": {f"{NAME}:1": login}}))
        done = person.call(caisson.BINARY, "user", "list", "--server", f"https://127.0.0.1:{port}", "--user", "admin",
                           *(() if is_member else ("--ca-file", login["ca_file"])),
                           CAISSON_PASSWORD="secret", XDG_STATE_HOME=str(tmp_path))
    assert (done.returncode == 0, len(seen)) == (is_accepted, int(is_accepted)), done
    assert hosts == [f"127.0.0.1:{port}"] * is_accepted and (is_accepted or "certificate" in done.stderr)


def test_ca_file_as_windows_saves_it(run, tmp_path):
    make_certificate(tmp_path, "node", "IP:127.0.0.1")
    text, saved = (tmp_path / "certificate.pem").read_text().replace("\n", "\r\n"), tmp_path / "saved.pem"
    with stand_in(0, lambda *_: (200, b'{"users": []}'), tmp_path) as (port, _):
        for content, is_whole in ((text.encode("utf-8-sig"), True), (text.encode("utf-16"), True),
                                  (text.encode("utf-16")[:-1], False)):
            saved.write_bytes(content)
            done = run("user", "list", "--server", f"https://127.0.0.1:{port}", "--ca-file", saved)
            assert done.returncode == (0 if is_whole else 64), done
            assert is_whole or f"CAs cannot be read: {saved} is damaged" in done.stderr, done
        saved.write_bytes(ssl.PEM_cert_to_DER_cert(text))
        (tmp_path / "password").write_text("password")
        server = ("--server", f"https://127.0.0.1:{port}")
        request = {"kind": "CredentialProviderRequest", "apiVersion": "credentialprovider.kubelet.k8s.io/v1",
                   "image": "registry.example/app", "serviceAccountToken": "a.b.c"}
        for words in (("health", *server), ("credential-provider", *server),
                      ("login", server[1], "--user", "ann", "--password-file", tmp_path / "password")):
            done = run(*words, "--ca-file", saved, input=json.dumps(request), env={"HOME": str(tmp_path)})
            assert done.returncode == 64 and f"{saved} is damaged" in done.stderr, done


@contextlib.contextmanager
def nodes_with_one_name(folder, password):
    """Three nodes whose certificate has only NAME. Yields their processes and client ports."""
    base, nodes, token = caisson.free_base_port(3), [], None
    make_certificate(folder, NAME, f"DNS:{NAME}")
    (folder / "password").write_text(password)
    try:
        for i in (1, 2, 3):
            keys = {"name": f"node-{i}", "data_dir": folder / f"node-{i}", "listen": f"127.0.0.1:{base + i}",
                    "raft_listen": f"127.0.0.1:{base + 100 + i}", "data_listen": f"127.0.0.1:{base + 200 + i}"}
            how = (("join", "--peer", f"127.0.0.1:{base + 201}") if token else
                   ("init", "--admin-password-file", folder / "password"))
            said = subprocess.check_output([caisson.BINARY, "cluster", *how, *(
                word for key, value in keys.items() for word in ("--" + key.replace("_", "-"), value))],
                input=token, text=True)
            token = token or re.search(r"caisson-join-\S+", said)[0]
            keys.update(tls=f"{{certificate: {folder}/certificate.pem, key: {folder}/key.pem}}",
                        log_segment_size="1MiB", notice_seconds=0)
            (folder / f"{i}.yaml").write_text("".join(f"{key}: {value}\n" for key, value in keys.items()))
            nodes.append(subprocess.Popen([caisson.BINARY, "serve", "--config", folder / f"{i}.yaml"]))
            subprocess.run([caisson.BINARY, "health", "--config", folder / f"{i}.yaml", "--wait", "60s"], check=True)
        yield nodes, [base + i for i in (1, 2, 3)]
    finally:
        for node in nodes:
            node.kill()
            node.wait()


@pytest.fixture(name="folder")
def _folder():
    """Like tmp_path, but where other clusters keep their files. If the disk of tmp_path is nearly full or slow, the
    first line of `status` warns of that instead."""
    with tempfile.TemporaryDirectory(prefix="caisson-test.", dir=caisson.CLUSTERS) as path:
        yield pathlib.Path(path)


@pytest.mark.slow
def test_nodes_with_one_name_and_one_certificate(cluster, folder):
    person, program = Person(folder, ("admin", "password-of-admin")), caisson.BINARY
    cluster.push_image(1, "one-name", "1", "one")
    source = {"CAISSON_URL": cluster.url(1), "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]}
    person.must(program, "image", "export", "one-name:1", "--to", folder / "image", **source)
    (folder / "signer").write_text(person.must(program, "signing-key", "show", "--all", **source))
    with nodes_with_one_name(folder, person.login[1]) as (nodes, ports):
        person.log_in(f"https://{NAME}:{ports[0]}", "--ca-file", folder / "certificate.pem")
        third = ("--server", f"https://127.0.0.1:{ports[2]}")
        assert "PASSED" in person.must(program, "drill", "run", "--hold", "1s", "--calm", "500ms", *third)
        said = person.call(program, "doctor", "--config", folder / "2.yaml", "--user", "admin",
                           "--password-file", folder / "password").stdout
        assert "configuration" in said and "does not respond" not in said and "untrusted" not in said, said
        nodes[0].kill()
        done = person.call(program, "image", "import", folder / "image", "--trust", folder / "signer")
        assert done.returncode == 0 and "using https://127.0.0.1:" in done.stderr, done
        person.must(program, "backup", "create", folder / "backup", *third)

        def restart(i):
            nodes[i - 1].kill()
            nodes[i - 1].wait()
            nodes[i - 1] = subprocess.Popen([program, "serve", "--config", folder / f"{i}.yaml"])

        by_name = ("--server", f"https://{NAME}:{ports[2]}", "--ca-file", folder / "certificate.pem",
                   "--user", "admin", "--password-file", folder / "password")
        without_tls = re.sub(r"tls: .*\n", "", (folder / "1.yaml").read_text())
        other = folder / "other"
        other.mkdir()
        make_certificate(other, "other", "DNS:other")
        for tls, warning in ((f"tls: {{certificate: {other}/certificate.pem, key: {other}/key.pem}}\n",
                              f"Warning: clients of {by_name[1]} cannot use node-1"),
                             ("", "Warning: node-1 has no TLS certificate")):
            (folder / "1.yaml").write_text(without_tls + tls)
            restart(1)
            caisson.wait_until(lambda text=warning: (status := person.call(program, "status", *by_name)).returncode == 0
                               and status.stdout.startswith(text), 60, warning)
        said = person.call(program, "doctor", *by_name).stdout
        assert re.findall(r"cannot use (\S+):", said) == ["node-1"], said
        with subprocess.Popen([program, "drill", "run", *third], env=person.environment, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True) as drill:
            said = next((line for line in drill.stdout if "node-1 does not list" in line), "")
            drill.kill()  # It would wait for half a minute.
        assert "the same certificate as the others" in said, said
        done = person.call(program, "user", "list", *third, XDG_RUNTIME_DIR=str(folder))  # The key is gone.
        assert f"run: caisson login https://{NAME}:{ports[0]}" in done.stderr, done

        for node in nodes[:2]:
            node.kill()
            node.wait()
        admin = (*third, "--user", "admin", "--password-file", folder / "password")
        caisson.wait_until(lambda: "--keep-content" in person.call(program, "status", *admin).stdout, 30, "no quorum")

        # The cluster is restored on the first machine, and the third one starts with its old data.
        shutil.rmtree(folder / "node-1")
        person.must(program, "backup", "restore", folder / "backup", "--data-dir", folder / "node-1", "--name",
                    "node-1", *(word for offset, option in enumerate(("--listen", "--raft-listen", "--data-listen"))
                                for word in (option, f"127.0.0.1:{ports[0] + 100 * offset}")))
        restart(1)
        restart(3)
        advice = "node-3 is stranded: an unrelated cluster runs at the address of node-1. This node may have the only"
        caisson.wait_until(lambda: advice in person.call(program, "health", "--config", folder / "3.yaml").stderr, 60,
                           "the old node says why it is not ready")
        caisson.wait_until(lambda: f"WARNING: {advice}" in person.call(program, "status", *admin).stdout, 60, advice)
        said = person.call(program, "doctor", *admin).stdout
        assert re.findall(r"^(\w+) .* not checked", said, re.M) == ["skipped"] * 3, said
    with dead(ports[0]), dead(ports[1]), dead(ports[2]):
        began = time.monotonic()
        done = person.call(program, "status")
        # The search waits in case the link is slow. The limit is 6 seconds, and one more for a busy machine.
        assert done.returncode == 5 and 5.5 < time.monotonic() - began < 7, done
        done = person.call(program, "backup", "create", folder / "backup", *admin)
        assert done.returncode == 5 and "does not respond" in done.stderr and time.monotonic() - began < 14, done


def test_proof_needs_a_key(cluster):
    key = hashlib.sha256(new_key(cluster, cluster.admin, "proof")["password"].encode()).hexdigest()

    def ask(prefix, nonce="1" * 64):
        return cluster.call(3, f"{PROOF}?key={prefix}&nonce={nonce}", auth=None)

    assert ask(key[:16]).json()["address"] == cluster.url(3).removeprefix("http://")
    assert ask(key[:16]).json()["proof"] != ask(key[:16], "2" * 64).json()["proof"]
    given = ask(key[:16]).json()
    for field, version, ids in (("proof", 1, []), ("cluster_proof", 2, [cluster.status()["cluster"]])):
        parts = [f"caisson-member-proof-{version}", "1" * 64, *ids, given["address"], *given["members"], ""]
        assert given[field] == hmac.new(bytes.fromhex(key), "\0".join(parts).encode(), "sha256").hexdigest()
    assert [ask("0" * 16).status, ask(key[:2]).status, ask("").status, ask(key[:16], "").status] == [404, 400, 400, 400]
