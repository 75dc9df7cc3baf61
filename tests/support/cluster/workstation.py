"""A workstation with machines that boot systemd, as tests/manual/machines/production.sh makes them."""
import contextlib
import os
import re
import shutil
import subprocess

import pytest

import caisson
import crashes
import manual

EXIT_SKIPPED = 77
# Runs each script that arrives on the standard input, and removes the machines when that is closed.
WORKSTATION = r"""
. tests/manual/machines/production.sh
prepare_workstation
while IFS= read -r -d '' commands; do
    (cd "$checkout" && timeout 600 bash -c "$commands" </dev/null)
    code=$?
    save_journal $(running)
    echo "@@ journal"
    cat /tmp/journal 2>/dev/null
    : >/tmp/journal
    echo "@@ ended with $code"
done
destroy $(running)
"""
KILLED_BY_A_FAULT = re.compile(r"Main process exited, code=\w+, status=\d+/(ABRT|BUS|FPE|ILL|SEGV|SYS|TRAP)")


class Workstation:
    def __init__(self, place):
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            manual.sandbox(place, ["nginx:1.27"], WORKSTATION), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, errors="replace", start_new_session=True)

    def run(self, parts):
        self.process.stdin.write(manual.script(parts) + "\0")
        self.process.stdin.flush()
        lines = []
        while (line := self.process.stdout.readline()) and not line.startswith("@@ ended with "):
            lines.append(line)
        printed, _, journal = "".join(lines).partition("@@ journal\n")
        crashes.check_output("the journal", journal)
        for found in KILLED_BY_A_FAULT.finditer(journal):
            crashes.add_finding(f"the journal: {found[0]}")
        if line != "@@ ended with 0\n":
            pytest.fail(f"{printed[-4000:]}{line}\nThe end of the journal:\n{journal[-3000:]}", pytrace=False)
        manual.check_output(parts, printed)

    def follow(self, page):
        self.run(manual.with_steps(caisson.ROOT / page)[0])

    def type(self, commands):
        self.run([manual.Block(0, "hidden", "", f". tests/manual/machines/production.sh\n{commands}")])

    def close(self):
        rest, _ = self.process.communicate(timeout=120)
        assert self.process.returncode == 0, rest


def output_or_skip(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=1100, check=False)
    if done.returncode == EXIT_SKIPPED:
        pytest.skip((done.stdout + done.stderr).splitlines()[-1])
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def open_workstation(place, *programs):
    """Returns a context manager. It skips the test if this machine lacks one of the programs, or cannot boot."""
    for program in ("iptables", "mkfs.ext4", "prometheus", *programs):
        if not shutil.which(program):
            pytest.skip(f"{program} is not installed (scripts/setup --long)")
    if not os.access("/dev/loop-control", os.W_OK):
        pytest.skip("this machine has no loop devices for the data disks")
    output_or_skip(caisson.ROOT / "tests/package/boot", "/", place, "true")
    return contextlib.closing(Workstation(place))
