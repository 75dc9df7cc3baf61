"""How `doctor`, `status` and `drill show` present the responses of a mock node."""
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
        answer = ANSWERS.get(self.path.partition("?")[0], {"status": 404})
        self.send_response(answer.get("status", 200))
        self.send_header("Content-Type", "text/plain" if self.path.startswith("/cli/") else "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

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


def test_doctor_shows_warning_as_text_and_the_released_level_in_json(run, env):
    with Terminal("doctor", env=env) as terminal:
        assert "\nwarning  logins: " in terminal.wait(1)
    assert "\nwarning  logins: " in run("doctor", env=env).stdout
    findings = json.loads(run("doctor", "-o", "json", env=env).stdout)["findings"]
    assert {finding["level"] for finding in findings if finding["about"] == "logins"} == {"soon"}


def test_doctor_does_not_call_healthy_what_it_may_not_see(run, env, monkeypatch):
    monkeypatch.delitem(ANSWERS, "/api/v1/access/failures")
    assert run("doctor", env=env).stdout.startswith("Healthy.")
    monkeypatch.setitem(ANSWERS, "/api/v1/directories", {"status": 403})
    done = run("doctor", env=env)
    assert done.returncode == 0 and done.stdout.startswith("Incomplete: directories and remotes were not"), done
    assert json.loads(run("doctor", "-o", "json", env=env).stdout)["is_complete"] is False
    monkeypatch.setitem(ANSWERS, "/api/v1/cluster", {"members": [{"name": "node-1", "reachable": False}], "problems": [
        {"kind": "unreachable", "text": "node-1 is not reachable", "urgent": True}]})
    assert run("doctor", env=env).stdout.startswith("UNHEALTHY: node-1 is not reachable\n")


@pytest.mark.parametrize("path, answer, steps", [
    ("/api/v1/users", {"users": [{}, {}]}, {"users"}), ("/api/v1/directories", {"directories": [{}]}, {"users"}),
    ("/api/v1/issuers", {"issuers": [{}]}, {"users"}), ("/api/v1/pipelines", {"pipelines": [{}]}, {"pipelines"}),
    ("/api/v1/drills", {"drills": [{}]}, {"drill"}), ("/cli/linux-amd64.sha256", {}, {"download"}),
    ("/api/v1/users", {"status": 403}, {"users", "pipelines", "drill"})])
def test_doctor_drops_the_notes_of_steps_that_are_done_or_hidden(run, env, monkeypatch, path, answer, steps):
    def notes():
        findings = json.loads(run("doctor", "-o", "json", env=env).stdout)["findings"]
        return {one["about"] for one in findings if one.get("is_note")}

    monkeypatch.setitem(ANSWERS, "/api/v1/cluster", {"members": [{"name": "node-1", "address": "node-1:5000"}]})
    for name in ("users", "directories", "issuers", "pipelines", "drills"):
        monkeypatch.setitem(ANSWERS, f"/api/v1/{name}", {name: []})
    before = notes()
    monkeypatch.setitem(ANSWERS, path, answer)
    assert before - notes() == steps


@pytest.mark.slow
@pytest.mark.parametrize("leader, members, code", [
    (None, [], 5), ("1", [{"id": "1", "name": "node-1", "reachable": True}], 1)])
def test_a_node_that_is_joining_does_not_advise_a_recovery(run, env, monkeypatch, leader, members, code):
    """It has applied none of the log, or only the part before its own join."""
    monkeypatch.setitem(ANSWERS, "/api/v1/cluster", {
        "leader": leader, "has_quorum": leader is not None, "members": members, "node": {"id": "2", "name": "node-2"}})
    done = run("status", env=env)
    assert done.stdout.startswith("Warning: node-2 is still joining the cluster"), done
    assert done.returncode == code and "recover" not in done.stdout and "quorum" not in done.stdout, done


@pytest.mark.parametrize("reports, first_line", [
    (({"clients": "2030"}, {}), "Warning: node-2 has no TLS certificate for clients, although node-1 has one"),
    (({}, {"clients": "2030"}), "Warning: node-1 has no TLS certificate for clients, although node-2 has one"),
    (({"clients": "2030"}, {"clients": "2031"}), "Healthy."), (({"clients": "2030"}, None), "Healthy."),
    (({}, {}), "Healthy.")])
def test_status_warns_of_a_node_without_a_certificate_and_keeps_its_exit_code(run, env, monkeypatch, reports,
                                                                              first_line):
    members = [{"name": f"node-{i}", "reachable": True, **({} if report is None else {"certificates": report})}
               for i, report in enumerate(reports, 1)]
    monkeypatch.setitem(ANSWERS, "/api/v1/cluster", {
        "leader": "node-1", "members": members, "problems": [], "can_lose_a_node": {"yes": True}})
    done = run("status", env=env)
    assert done.returncode == 0 and done.stdout.startswith(first_line), done


def test_the_reason_of_a_drill_is_reworded_only_for_display(run, env):
    for output, word in (("text", "repaired"), ("html", "repaired"), ("json", "mended")):
        assert f"node-2 was not {word} after pause" in run("drill", "show", "latest", "-o", output, env=env).stdout


def test_the_steps_of_a_drill_fit_a_narrow_terminal(run, env, monkeypatch):
    step = {"kind": "kill-leader", "node": "node-1", "leader_before": "node-1", "leader_after": "node-2",
            "write_gap_ms": 412, "read_gap_ms": 7, "errors": 0, "observed": "killed"}
    monkeypatch.setitem(ANSWERS, "/api/v1/drills/latest", {"id": "1", "report": {"steps": [step]}})
    row = "kill-leader      node-1         node-1 -> node-2             412 ms       7 ms        0         0  killed"
    assert row in run("drill", "show", "latest", env=env).stdout.splitlines()
    with Terminal("drill", "show", "latest", env=env) as terminal:
        shown, = (line for line in terminal.wait().splitlines() if line.startswith("kill-leader"))
    assert len(shown) <= 80 and "412 ms" in shown and shown.endswith("killed"), shown
