"""Years pass, by the clocks of the nodes: certificates between them are renewed, and the CA, whoever is away meanwhile.
If one clock alone jumps, that is no year. Days are enough for what is late to cause its alert."""
import datetime
import subprocess
import time

import pytest

import alerts
import caisson
import ldap_server
import slapd
import workload
from clocks import clock, faketime, set_days, skew_of, step
from command import environment
from ldap_logins import log_in, map_group, put_directory
from upstream import Mood, Upstream
from versions import wait_announced

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(faketime() is None, reason="libfaketime (Debian's faketime) is not installed")]
# A machine that stands still for a moment makes no election.
CALM = "election_timeout_ms: 10000"


def set_years(path, years):
    set_days(path, years * 365)


def years_left(cluster, node, name):
    """How many years from now, by this machine's clock, a node's certificate for the others ends."""
    for member in cluster.status(node)["members"]:
        if member["name"] == f"node-{name}" and "certificates" in member:
            ends = datetime.datetime.fromisoformat(member["certificates"]["peers"].rstrip("Z"))
            now = datetime.datetime.now(datetime.timezone.utc).replace(tzinfo=None)
            return (ends - now).days / 365
    return 0


def wait_renewed(cluster, nodes, years):
    """These nodes have certificates that were made after so many years."""
    def check():
        return all(years_left(cluster, nodes[0], node) > years + 4.5 for node in nodes)
    caisson.wait_until(check, 60, f"{nodes} have new certificates after {years} years\n{cluster.logs()}")


def test_years__pass_while_one_node_is_away(nodes, tmp_path):
    path = tmp_path / "clock"
    set_years(path, 0)
    cluster = nodes(extra=CALM, environment=clock(path))
    work = workload.Workload(cluster)
    wait_renewed(cluster, [1, 2, 3], 0)

    def replaced(node):
        return cluster.call(node, "/api/v1/audit/entries?action=ca.replaced").json()["entries"]

    for number, years in enumerate((3, 6, 9, 12)):
        away = number % 3 + 1
        others = [node for node in cluster.all() if node != away]
        assert cluster.stop(away) == 0, cluster.logs()
        set_years(path, years)
        wait_renewed(cluster, others, years)
        for node in others:
            assert work.push_image(node), f"after {years} years\n{cluster.logs()}"
        # At half of its ten years the CA follows, too.
        caisson.wait_until(lambda n=others[0], often=years // 6: len(replaced(n)) >= often, 30,
                           f"the CA is replaced after {years} years\n{cluster.logs()}")
        caisson.wait_until(lambda n=others[0], a=away: any(
            f"node-{a} should have renewed" in text for text in cluster.status(n)["warnings"]), 30,
            f"node {away} is missed")
        cluster.launch(away)
        cluster.wait_answering(away)
        cluster.wait_voters()
        wait_renewed(cluster, [1, 2, 3], years)
        assert work.push_image(away), f"after {years} years\n{cluster.logs()}"
        caisson.wait_until(lambda: not cluster.status(1)["warnings"], 30, "nobody is missed")
    assert all(entry["actor"].startswith("node/") for entry in replaced(1)), replaced(1)
    # All are off until even the CA's time is over.
    for node in cluster.all():
        assert cluster.stop(node) == 0, cluster.logs()
    set_years(path, 30)
    cluster.start()
    wait_renewed(cluster, [1, 2, 3], 30)
    for node in cluster.all():
        assert work.push_image(node), cluster.logs()
    work.check()
    assert len(cluster.state_hashes()) == 1


@pytest.mark.parametrize("is_true", [True, False], ids=["years_pass", "its_clock_is_wrong"])
def test_years__a_node_without_a_quorum_is_accepted_again(nodes, tmp_path, is_true):
    """Its clock jumps past the end of its certificate, and nobody can tell it whether that is the true time."""
    own, others = tmp_path / "own-clock", tmp_path / "other-clocks"
    set_years(own, 0)
    set_years(others, 0)
    cluster = nodes(environment=clock(own))
    # It reports its certificate only after it has learned the cluster's time.
    wait_renewed(cluster, [1, 2, 3], 0)
    cluster.kill(2)
    cluster.kill(3)
    caisson.wait_until(lambda: not cluster.status(1)["has_quorum"], 30, "node 1 has no quorum")
    since = len(cluster.log(1))
    set_years(own, 6)
    caisson.wait_until(lambda: "has a new peer certificate" in cluster.log(1)[since:], 30, "node 1 renews alone")
    years = 6 if is_true else 0
    set_years(others, years)
    cluster.launch(2, **clock(others))
    caisson.wait_until(lambda: cluster.status(1)["has_quorum"], 30, "nodes 1 and 2 accept each other")
    assert workload.Workload(cluster).push_image(1), cluster.logs()
    cluster.launch(3, **clock(others))
    cluster.wait_answering(3)
    caisson.wait_until(lambda: years + 4.5 < years_left(cluster, 3, 1) < years + 5.1, 30,
                       "the certificate of node 1 is dated by the cluster's time")


def test_years__one_clock_alone_is_wrong(nodes):
    cluster = nodes(extra=CALM)
    work = workload.Workload(cluster)
    for node in cluster.all():
        step(cluster, node, "+0")
        cluster.restart(node, **clock(cluster.dir / f"clock-{node}"))
    cluster.wait_voters()
    wait_renewed(cluster, [1, 2, 3], 0)
    before = years_left(cluster, 1, 2)
    step(cluster, 2, "+2190d")
    caisson.wait_until(lambda: skew_of(cluster, 2, 1) > 100_000_000, 30, "node 2 is six years ahead")
    # It goes by the others' clocks: a node that has to connect anew gets in touch with it.
    cluster.restart(3, **clock(cluster.dir / "clock-3"))
    cluster.wait_voters()
    for node in cluster.all():
        assert work.push_image(node), cluster.logs()
    assert abs(years_left(cluster, 1, 2) - before) < 0.1, "no year has passed"
    # Started like this, it cannot know better. It says so, and the others go on.
    cluster.kill(2)
    since = len(cluster.log(2))
    cluster.launch(2, **clock(cluster.dir / "clock-2"))
    caisson.wait_until(lambda: "is a clock wrong?" in cluster.log(2)[since:], 60, f"it says why\n{cluster.logs()}")
    assert work.push_image(1) and work.push_image(3), cluster.logs()
    step(cluster, 2, "+0")
    cluster.wait_voters()
    assert work.push_image(2), cluster.logs()
    caisson.wait_until(lambda: 4.5 < years_left(cluster, 1, 2) < 5.1, 30,
                       f"the certificate that it made by the wrong clock is replaced\n{cluster.logs()}")
    work.check()
    assert len(cluster.state_hashes()) == 1


@pytest.fixture(name="directory")
def _directory():
    try:
        with slapd.Slapd() as server:
            yield server
    except ldap_server.CannotRun as why:
        pytest.skip(str(why))


def test_days__what_is_late_causes_its_alert(nodes, tmp_path, directory):
    """A mirror whose registry fails, a directory that is down, content that nobody needs, and the last backup."""
    days, path = 30, tmp_path / "clock"
    set_days(path, 0)
    cluster = nodes(1, extra=f"{CALM}\nremote_networks: [127.0.0.1]\naccess_networks: [127.0.0.1]",
                    environment=clock(path))
    wait_announced(cluster)
    with Upstream() as hub:
        hub.mood = Mood(fail=503)
        assert cluster.call(1, "/api/v1/remotes/hub", "PUT", {"upstream": hub.url}).status == 200
        assert cluster.call(1, "/api/v1/mirrors/base", "PUT", {
            "remote": "hub", "repositories": ["library/app"], "every": "5s"}).status == 200
        put_directory(cluster, "corp", directory)
        map_group(cluster, "developers", "corp", f"cn=developers,{slapd.GROUPS}", ["pull"], "dev/**")
        assert log_in(cluster, ("alice", "alice-secret")).status == 200
        directory.stop()

        def is_silent():
            return cluster.call(1, "/api/v1/directories").json()["directories"][0]["state"] != "answers"
        caisson.wait_until(is_silent, 60, "its people cannot be looked up")
        cluster.push_blob(1, "late/app", b"nobody needs it")
        done = subprocess.run([caisson.BINARY, "backup", "create", tmp_path / "backup"], check=False,
                              env=environment(cluster, node=1), capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done
        set_days(path, days)
        for alert in ("CaissonMirrorLate", "CaissonDirectoryNotRead", "CaissonCollectionLate", "CaissonBackupOld"):
            alerts.wait_fires(alert, cluster, {}, now=time.time() + days * 86400)
