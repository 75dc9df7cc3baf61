"""The command line goes on at another member with the same login, and gives that login to nobody else."""
import contextlib
import hashlib
import hmac
import http.server
import json
import pathlib
import shutil
import ssl
import tempfile
import threading

import pytest

import caisson
from accounts import new_key
from client_programs import Person
from restores import _restored  # noqa: F401 (a fixture)
from tls_node import make_certificate
from versions import wait_announced

PROOF = "/api/v1/cluster/proof"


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
def stand_in(port, answer, certificates=None):
    """Serves answer(method, path, headers, body) -> (status, body), or None to hang up. Yields its port, and the
    requests as (method, path, Authorization)."""
    seen = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def serve(self):
            seen.append((self.command, self.path, self.headers["Authorization"]))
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


@pytest.mark.slow
def test_node_of_an_earlier_version_is_a_member(cluster, log_in):
    """Its proof has no id of the cluster."""
    relay = relay_to(cluster, 1)

    def answer(method, path, headers, body):
        status, given = relay(method, path, headers, body)
        if path.startswith(PROOF):
            given = json.dumps({name: json.loads(given)[name] for name in ("address", "members", "proof")}).encode()
        return status, given

    with stand_in(0, answer) as (port, _):
        person = log_in(cluster, f"http://127.0.0.1:{port}")
    assert "admin" in person.must(caisson.BINARY, "user", "list")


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
