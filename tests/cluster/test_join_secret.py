"""Nodes that share a secret (join.secret_file) join without a token, whatever has become of the cluster's CA and id."""
import contextlib
import http.client
import json
import os
import shutil
import ssl
import subprocess

import pytest

import caisson

SECRET = "8f3a1c77d2e94b60a5f1c0de4477aa19b3e6"
PASSWORD = "the first password"


class Nodes(caisson.Cluster):
    """Node 1 founds a cluster. The others begin empty, each with its own file of the secret."""

    def __init__(self, directory):  # pylint: disable=super-init-not-called
        self.nodes, self.dir, self.processes = 3, directory, {}
        self.base_port = caisson.free_base_port()
        self.urls = [f"http://127.0.0.1:{self.base_port + node}" for node in (1, 2, 3)]
        self.admin = ("admin", PASSWORD)
        (directory / "password").write_text(PASSWORD)
        for node in (1, 2, 3):
            self.secret(node).write_text(SECRET + "\n")
        self.must("cluster", "init", *self.place(1), "--admin-password-file", directory / "password")

    def secret(self, node):
        return self.dir / f"secret-{node}"

    def address(self, node, offset=200):
        return f"127.0.0.1:{self.base_port + offset + node}"

    def place(self, node):
        return ["--data-dir", self.data_dir(node), "--name", f"node-{node}", "--listen", self.address(node, 0),
                "--raft-listen", self.address(node, 100), "--data-listen", self.address(node)]

    def run(self, *arguments):
        return subprocess.run([caisson.BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=180,
                              env={**os.environ, "CAISSON_URL": self.url(1), "CAISSON_USER": "admin",
                                   "CAISSON_PASSWORD": PASSWORD})

    def must(self, *arguments):
        done = self.run(*arguments)
        assert done.returncode == 0, (done, self.logs())
        return done.stdout

    def configure(self, node, extra="", **join):
        path = self.dir / f"node-{node}.yaml"
        self.data_dir(node).mkdir(exist_ok=True)
        join = {"secret_file": str(self.secret(node)), "peers": [self.address(n) for n in (3, 2, 1)], **join}
        path.write_text(caisson.quick(
            f"name: node-{node}\ndata_dir: {self.data_dir(node)}\nlisten: {self.address(node, 0)}\nworkers: 1\n"
            f"raft_listen: {self.address(node, 100)}\ndata_listen: {self.address(node)}\n"
            f"join: {json.dumps(join)}\n{extra}"))
        return path

    def serve(self, node, extra="", env=None, **join):
        path = self.configure(node, extra, **join)
        with open(self.dir / f"node-{node}.log", "wb") as log:
            self.processes[node] = subprocess.Popen([caisson.BINARY, "serve", "--config", path], stdout=log,
                                                    stderr=log, env={**os.environ, **(env or {})})

    def log(self, node):
        return (self.dir / f"node-{node}.log").read_text(errors="replace")

    def kill(self, node):
        process = self.processes.pop(node)
        process.kill()
        process.wait(60)

    def wipe(self, node):
        self.kill(node)
        shutil.rmtree(self.data_dir(node))

    def identity(self, node):
        return json.loads((self.data_dir(node) / "node.json").read_text())

    def wait_voters(self, *nodes):
        self.wait_ready(nodes)
        wanted = {self.identity(node)["member"] for node in nodes}
        caisson.wait_until(
            lambda: all({m["id"] for m in self.status(node)["members"] if m["role"] != "learner"} == wanted
                        for node in nodes), 30, f"nodes {nodes} vote")

    def close(self):
        for node in list(self.processes):
            self.kill(node)
        caisson.release_base_port(self.base_port)


def ask(address, path, body=None):
    """A request over TLS by somebody who has no certificate, and checks none."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with contextlib.closing(http.client.HTTPSConnection(address, timeout=60, context=context)) as connection:
        connection.request("GET" if body is None else "POST", path, body and json.dumps(body))
        response = connection.getresponse()
        return caisson.Answer(response.status, response.headers, response.read())


@pytest.fixture(name="nodes")
def _nodes(binary, tmp_path):
    with contextlib.closing(Nodes(tmp_path)) as nodes:
        yield nodes


def test_empty_nodes_wait_join_and_come_back_under_another_ca(nodes):
    nodes.secret(2).write_bytes(b"\xef\xbb\xbf" + SECRET.encode() + b" \r\n")
    nodes.secret(3).write_text(SECRET + "\r\n", encoding="utf-16")
    nodes.serve(2)
    caisson.wait_until(lambda: nodes.call(2, "/healthz").status == 200, 20, "the empty node is alive")
    for path in ("/readyz", "/v2/", "/internal/v1/discovery"):
        answer = nodes.call(2, path)
        assert answer.status == 503 and "member" in answer.error()[1], answer
    assert ask(nodes.address(2), "/internal/v1/discovery").json() == {"state": "empty", "name": "node-2"}
    nodes.serve(1)
    nodes.serve(3, witness=True)
    nodes.wait_voters(1, 2, 3)
