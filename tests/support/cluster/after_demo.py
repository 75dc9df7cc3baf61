"""Runs `scripts/demo --keep`, and then does what a new user does next: the README's example, the failure of a node, the
approval that waits, and the command that stops the cluster. It needs no privileges.

This is a program and not a test of pytest, because scripts/test runs the demo alone and never retries it:

    python3 tests/support/cluster/after_demo.py"""
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile

import caisson
import manual


class KeptDemo:
    """What the last lines of `scripts/demo --keep` tell the user."""

    def __init__(self, output):
        self.enter, self.kill, self.stop = re.findall(r"^    (\S.*)", output.partition("is still running")[2], re.M)
        login = re.search(r"Open (\S+)/ and log in as (\S+) with the password (\S+)", output)
        self.url, self.approver = login[1], (login[2], login[3])

    def call(self, path, *arguments):
        answer = caisson.request(f"{self.url}/{path}", *arguments, auth=self.approver)
        assert answer.status in (200, 202), answer
        return answer.json()

    def check(self, run_in_shell):
        """run_in_shell(SCRIPT) runs a bash script after the line that prepares the shell, and returns its output."""
        assert b"<html" in caisson.request(f"{self.url}/", headers={"Accept": "text/html"}).body
        assert not [name for name in self.call("v2/_catalog")["repositories"] if "ticker" in name]
        waiting, = self.call("api/v1/promotions?state=open")["promotions"]
        assert waiting["you"]["approval_finishes"], waiting

        parts, _ = manual.with_steps(caisson.ROOT / "README.md")
        manual.check_output(parts, run_in_shell(manual.script(parts)))

        run_in_shell(f"{self.kill}\ncaisson stage show prod")
        path = f"api/v1/promotions/{waiting['id']}"
        self.call(f"{path}/approvals", "POST", {"decision": "approve"})
        assert self.call(f"{path}?wait=30")["state"] == "committed"


def run_demo():
    """Shows the demo's output as it comes. Returns the exit code and that output."""
    output = ""
    with subprocess.Popen([caisson.ROOT / "scripts" / "demo", "--keep"], stdout=subprocess.PIPE, text=True) as demo:
        for line in demo.stdout:
            print(line, end="", flush=True)
            output += line
    return demo.returncode, output


def shell(script, environment=None):
    done = subprocess.run(["bash", "-ec", script], env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
    assert done.returncode == 0, done.stdout[-4000:]
    return done.stdout


def check_as_new_user(demo):
    with tempfile.TemporaryDirectory() as home:
        # The user's own registry must not get the example's commands, and the user's logins must not change.
        environment = {"PATH": os.defpath, "HOME": home, "XDG_RUNTIME_DIR": home, "CAISSON_URL": "not a URL",
                       "CAISSON_USER": "somebody", "CAISSON_CA_FILE": f"{home}/missing"}
        demo.check(lambda script: shell(f"{demo.enter}\n{script}", environment))
        written = {path.name for path in pathlib.Path(home).rglob("*")}
        assert not written & {"auth.json", "config.json", "caisson"}, written


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # So that the cluster is stopped.
    code, output = run_demo()
    # A demo that failed also leaves its cluster.
    stop = re.search(r"^    (.* stop --dir (.*?) && .*)", output, re.M)
    try:
        assert code == 0, f"scripts/demo exited with {code}"
        check_as_new_user(KeptDemo(output))
        directory = pathlib.Path(*shlex.split(stop[2]))
        nodes = [pathlib.Path("/proc", path.read_text().strip(), "cwd") for path in directory.glob("node-*.pid")]
        assert sorted(node.exists() for node in nodes) == [False, True, True], "only the killed node may have ended"
    finally:
        if stop:
            shell(stop[1])
    assert not directory.exists() and not any(node.exists() for node in nodes), "the cluster was not removed"
    print("The README's example put an image into prod.")


if __name__ == "__main__":
    main()
