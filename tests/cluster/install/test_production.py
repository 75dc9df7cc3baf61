"""Builds the cluster of the production checklist, and operates it with the commands of the manual.

The machines are those of production.sh. The tests run in the order of this file, and each continues with the cluster
that the one before has left. With -k, a page runs right after the checklist, but the outage needs the pages on
monitoring and Jenkins."""
import pytest

import caisson
import manual
import rights
from workstation import open_workstation, output_or_skip

pytestmark = [pytest.mark.long, rights.needs_namespaces]

CHECKLIST, *GUIDES = manual.PRODUCTION
BEFORE_THE_OUTAGE = GUIDES.index("docs/operate/backup.md")
LAST_OPEN_PACKAGE = "27f0624ffa45c00db1964fdcf6b2985bc07f7e53"  # Its configuration has `open: loopback`.


@pytest.fixture(scope="module")
def workstation(tmp_path_factory):
    with open_workstation(tmp_path_factory.mktemp("production"), "buildah") as opened:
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
