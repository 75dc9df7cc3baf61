"""Builds the cluster of the production checklist, and operates it with the commands of the manual.

The machines are those of production.sh. The tests run in the order of this file, and each continues with the cluster
that the one before has left. With -k, a page runs right after the checklist, but the outage needs the pages on
monitoring and Jenkins."""
import contextlib
import os
import re
import shutil
import subprocess

import pytest

import caisson
import crashes
import manual
import rights

pytestmark = [pytest.mark.long, rights.needs_namespaces]

CHECKLIST, *GUIDES = manual.PRODUCTION
BEFORE_THE_OUTAGE = GUIDES.index("docs/operate/backup.md")
LAST_OPEN_PACKAGE = "27f0624ffa45c00db1964fdcf6b2985bc07f7e53"  # Its configuration has `open: loopback`.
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


@pytest.fixture(scope="module")
def workstation(tmp_path_factory):
    for program in ("buildah", "iptables", "mkfs.ext4", "prometheus"):
        if not shutil.which(program):
            pytest.skip(f"{program} is not installed (scripts/setup --long)")
    if not os.access("/dev/loop-control", os.W_OK):
        pytest.skip("this machine has no loop devices for the data disks")
    place = tmp_path_factory.mktemp("production")
    output_or_skip(caisson.ROOT / "tests/package/boot", "/", place, "true")
    with contextlib.closing(Workstation(place)) as opened:
        opened.follow(CHECKLIST)
        yield opened


def test_only_root_needs_no_login(workstation):
    workstation.type("""
        only_root_needs_no_login 1 2 3
        on 2 'install -d -o caisson /tmp/nightly; runuser -u caisson -- caisson backup create /tmp/nightly'
        on 3 'caisson image export prod/shop/web:1.0 --to web.tar; caisson image import web.tar --dry-run --into copy'
        fails 1 on 1 'caisson user list --server https://registry.example:5000 --ca-file /etc/caisson/tls.crt 2>&1'
        grep 'not logged in' /tmp/printed
        fails 1 on 1 'caisson drill run 2>&1'
        grep 'needs a login, even with sudo' /tmp/printed""")


@pytest.mark.parametrize("page", GUIDES[:BEFORE_THE_OUTAGE])
def test_daily_work(workstation, page):
    workstation.follow(page)


@pytest.fixture
def outage(workstation):
    """Machine 3 drops all packets, and the resolver returns its address first."""
    workstation.type("""
        printf 'precedence ::ffff:10.0.0.3/128 100\\nprecedence ::/0 40\\n' >/etc/gai.conf
        [[ $(getent ahosts registry.example) == 10.0.0.3* ]]
        drop_packets 3""")
    yield workstation
    workstation.type("rm /etc/gai.conf; pass_packets 3; within 60 is_healthy")


def test_daily_work_while_a_machine_drops_all_packets(outage):
    outage.type((caisson.ROOT / "tests/manual/machines/production-outage.sh").read_text())


@pytest.mark.parametrize("page", GUIDES[BEFORE_THE_OUTAGE:])
def test_rare_work(workstation, page):
    if page.endswith("upgrades.md"):
        program = output_or_skip(caisson.ROOT / "tests/released/build-old", "previous")
        workstation.type(f"ln -s {program} /tmp/released")
    workstation.follow(page)
    workstation.type("only_root_needs_no_login $(running | head -n 1)")


def test_upgrade_of_open_nodes(workstation):
    program = output_or_skip(caisson.ROOT / "tests/released/build-old", LAST_OPEN_PACKAGE)
    workstation.type(f"package_release {program}")
    workstation.type((caisson.ROOT / "tests/manual/machines/production-open.sh").read_text())
