"""How `doctor` and `drill show` present the responses of a mock node."""
import http.server
import json
import os
import threading

import pytest

from terminal import Terminal

ANSWERS = {
    "/api/v1/cluster": {"leader": "node-1", "members": [{"name": "node-1", "reachable": True}], "problems": []},
    "/api/v1/directories": {"directories": [{"name": "corp", "state": "answers"}]},
    "/api/v1/access/failures": {"failures": [
        {"source": source, "kind": "silent", "time": "2026-01-01T00:00:00Z", "reason": "timeout", "is_over": False}
        for source in ("corp", "sso")]},
    "/api/v1/drills/latest": {"id": "1", "report": {"passed": False, "why": ["node-2 was not mended after pause"]}},
}


class Node(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200 if self.path in ANSWERS else 404)
        self.end_headers()
        self.wfile.write(json.dumps(ANSWERS.get(self.path, {})).encode())

    do_POST = do_GET

    def log_message(self, *_):
        pass


@pytest.fixture
def env(tmp_path):
    with http.server.HTTPServer(("127.0.0.1", 0), Node) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield {"PATH": os.environ["PATH"], "HOME": str(tmp_path),
               "CAISSON_URL": f"http://127.0.0.1:{server.server_port}"}
        server.shutdown()
        thread.join()


def test_doctor_advises_the_test_that_fits_the_source_of_a_failure(run, env):
    text = run("doctor", env=env).stdout
    assert "caisson directory test corp USER" in text and "issuer test corp" not in text, text
    assert "caisson issuer test sso " in text, text


def test_doctor_shows_warning_at_a_terminal_and_the_released_level_to_programs(run, env):
    with Terminal("doctor", env=env) as terminal:
        assert "\nwarning  logins: " in terminal.wait(1)
    assert "\nsoon  logins: " in run("doctor", env=env).stdout
    findings = json.loads(run("doctor", "-o", "json", env=env).stdout)["findings"]
    assert {finding["level"] for finding in findings if finding["about"] == "logins"} == {"soon"}


def test_the_reason_of_a_drill_is_reworded_only_for_display(run, env):
    for output, word in (("text", "repaired"), ("html", "repaired"), ("json", "mended")):
        assert f"node-2 was not {word} after pause" in run("drill", "show", "latest", "-o", output, env=env).stdout
