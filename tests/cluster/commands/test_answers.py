"""The command line against a server that answers wrongly: what cannot be read is an error, never an empty result."""
import json
import os
import subprocess
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

DIGEST = "sha256:" + "a" * 64
ID = "01KAEXAMP1E0000000000000AB"
READERS = [line.split() for line in f"""
audit list
candidate list --pipeline shop
cluster status
doctor
group list
hold list
image show {DIGEST}
pipeline list
promotion list
promotion receipt {ID}
promotion show {ID}
remote list
repository list --usage
retention list
retention run --dry-run
robot list
rollback prod --pipeline shop --to-revision 1
stage diff dev prod --pipeline shop
stage history prod --pipeline shop
stage lockfile prod --pipeline shop
stage lockfile prod --pipeline shop --format kustomize
stage show prod --pipeline shop
tag history dev/web:1
tag list --expiring
tag list dev/web
tag list dev/web --deleted
user list
""".strip().splitlines()]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        status, body, *missing = self.server.answer(query)
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body) + sum(missing)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.path += "?posted=yes"
        self.do_GET()

    def log_message(self, *_):
        pass


@pytest.fixture
def ask(binary, tmp_path):
    """ask(answer, "user", "list"): answer(query) gives the status, the body, and perhaps how many bytes it lacks."""
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    server.handle_error = lambda *_: None
    threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()

    def call(answer, *arguments, stdout=subprocess.PIPE):
        server.answer = answer
        return subprocess.run([binary, *arguments, "--server", f"http://127.0.0.1:{server.server_port}"],
                              env={"PATH": os.environ["PATH"], "HOME": str(tmp_path)}, stdout=stdout,
                              stderr=subprocess.PIPE, text=True, timeout=60, check=False)

    yield call
    server.shutdown()
    server.server_close()


@pytest.mark.parametrize("body", [b"<html>Please log in</html>", {"other": []}], ids=["html", "other"])
def test_no_command_takes_a_foreign_answer_for_an_empty_one(ask, body):
    for command in READERS:
        done = ask(lambda _: (200, body), *command)
        assert done.returncode == 1 and "cannot be read" in done.stdout + done.stderr, done


@pytest.mark.parametrize("answer", [
    (200, b""), (204, b""), (200, b'{"users": [{"name": "a"}'), (200, b'{"users": []}', 5), (200, []),
    (200, {"users": None}), (200, {"users": ["a"]}), (200, b'{"users": []}' + b" " * (17 << 20)),
    (200, {"users": [{"name": "a"}], "next": "a"}), (200, {"users": [], "next": ""}),
], ids="empty no-content open cut array null texts huge circle no-position".split())
def test_a_broken_list_is_an_error(ask, answer):
    done = ask(lambda _: answer, "user", "list")
    assert (done.returncode, done.stdout) == (1, "") and done.stderr, done


@pytest.mark.parametrize("poll, code", [(200, 3), (503, 5)])
def test_a_wait_does_not_present_an_outdated_state_as_current(ask, poll, code):
    waiting = {"id": ID, "state": "awaiting_approval", "items": [], "gates": []}
    done = ask(lambda query: (202 if "posted" in query else poll, waiting), "promote", "dev/web:1", "--pipeline",
               "shop", "--to", "prod", "--wait", "1s", "-q")
    assert (done.returncode, done.stdout.strip(), "last known state" in done.stderr) == (code, ID, code == 5), done


def test_a_list_is_printed_whole_or_not_at_all(ask):
    first = (200, {"users": [{"name": "a&b"}], "next": "a&b"})
    pages = {None: first, "a&b": (200, {"users": [{"name": "c", "groups": [0] * 200_000}]})}
    done = ask(lambda query: pages[query.get("after")], "user", "list", "-o", "json")
    assert json.loads(done.stdout) == {"users": first[1]["users"] + pages["a&b"][1]["users"]}
    for second, code in (((503, {}), 5), ((200, b"<html>"), 1)):
        pages["a&b"] = second
        done = ask(lambda query: pages[query.get("after")], "user", "list")
        assert (done.returncode, done.stdout) == (code, ""), done


def test_a_node_without_pages_does_not_repeat_the_list(ask):
    page = {"differences": [{"tag": "1"}]}
    done = ask(lambda query: (200, page if "last" in query else {**page, "last": "x"}),
               "stage", "diff", "dev", "prod", "--pipeline", "shop")
    assert done.returncode == 1 and "earlier version" in done.stderr, done


def test_output_that_cannot_be_written_is_an_error(ask):
    lock = {"is_complete": True, "images": [{"repository": "prod/web"}]}
    with open("/dev/full", "w", encoding="utf-8") as full:
        done = ask(lambda _: (200, lock), "stage", "lockfile", "prod", "--pipeline", "shop", stdout=full)
    assert done.returncode == 1 and "could not be written" in done.stderr, done


@pytest.mark.parametrize("noun, member, name", [
    ("hold", "holds", ID), ("quota", "quotas", "dev/**"), ("read-only", "read_only", "dev/**"),
    ("replication", "repositories", "dev/**"), ("exception", "exceptions", None)])
def test_a_list_that_the_server_cut_short_says_so(ask, noun, member, name):
    empty = {member: [], "copies": 3}
    for older_or_whole in ({}, {"is_complete": True}):
        assert ask(lambda _: (200, {**empty, **older_or_whole}), noun, "list").returncode == 0
    for words in (["list"], ["list", "-o", "json"], *([["show", name]] if name else [])):
        done = ask(lambda _: (200, {**empty, "is_complete": False}), noun, *words)
        assert done.returncode == 1 and "the list is incomplete" in done.stderr, done
