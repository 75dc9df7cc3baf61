"""Something breaks, and who looks reads the cause in the first line of `caisson cluster status`, `caisson doctor`, or
the client's error. Who does not look gets an alert. One cluster suffers all of it, one after the other."""
import collections
import contextlib
import pathlib
import re
import subprocess
import tempfile

import pytest

import alerts
import caisson
import clocks
import command
import disks
import fault_io
import harness
from artifacts import damage
from clients import Layout, need
from connections import silent
from tls_node import running
from upstream import Mood, Upstream

pytestmark = pytest.mark.long
VICTIM = 3  # Others are asked.
MIB = 1 << 20
EXTRA = "free_space_mark: 4MiB\nremote_networks: [127.0.0.1]\naccess_networks: [127.0.0.1]\n"
ANN = ("ann", "a long password")


@pytest.fixture(name="cluster", scope="module")
def _cluster(tmp_path_factory):
    """cluster.disk is the victim's own; None: this machine has no such disks."""
    preloaded = fault_io.built_in(tmp_path_factory.mktemp("preloaded"))
    with contextlib.ExitStack() as stack:
        disk = None if disks.lacks() else stack.enter_context(disks.Disk(1000))
        made = stack.enter_context(contextlib.closing(harness.Nodes(
            extra=EXTRA, places={VICTIM: disk.path} if disk else None, environment={"LD_PRELOAD": str(preloaded)})))
        made.disk = disk
        yield made


def put(cluster, path, body):
    answer = cluster.call(1, f"/api/v1/{path}", "PUT", body)
    assert answer.status in (200, 201), answer


def delete(cluster, path):
    answer = cluster.call(1, f"/api/v1/{path}", "DELETE")
    assert answer.status in (200, 204), answer


# --- what breaks: each gives further arguments for the command that tells it -----------------------------------------


@contextlib.contextmanager
def slow_disk(cluster):
    fault_io.control(cluster.faults_path(VICTIM)).sync_us = 600_000
    for number in range(4):
        cluster.push_image(1, "slow/app", f"{number}", f"slow {number}")
    yield []
    fault_io.control(cluster.faults_path(VICTIM)).disarm()
    cluster.restart(VICTIM)  # It remembers its last syncs.
    cluster.wait_voters()


@contextlib.contextmanager
def nearly_full_disk(cluster):
    if cluster.disk is None:
        pytest.skip(disks.lacks())
    cluster.disk.fill(leave=25 * MIB)
    yield []
    cluster.disk.free()


@contextlib.contextmanager
def wrong_clock(cluster):
    if clocks.faketime() is None:
        pytest.skip("libfaketime (Debian's faketime) is not installed")
    cluster.restart(VICTIM, **clocks.preload(), FAKETIME="+1h")
    yield []
    cluster.restart(VICTIM)
    cluster.wait_voters()


@contextlib.contextmanager
def cut_off(cluster):
    cluster.pause(VICTIM)
    yield []
    cluster.resume(VICTIM)
    cluster.wait_voters()


@contextlib.contextmanager
def wrong_certificate(_):
    """It is for 127.0.0.1."""
    with tempfile.TemporaryDirectory() as place, running(pathlib.Path(place), caisson.BINARY) as node:
        yield ["--server", f"https://localhost:{node.port}", "--ca-file", f"{place}/certificate.pem"]


@contextlib.contextmanager
def silent_directory(cluster):
    with silent() as address:
        put(cluster, "directories/corp", {"url": f"ldaps://{address}", "user": "cn=reader", "password": "secret",
                                          "base": "dc=example"})
        yield []
        delete(cluster, "directories/corp")


@contextlib.contextmanager
def refusing_upstream(cluster):
    with Upstream() as hub:
        put(cluster, "remotes/hub", {"upstream": hub.url})
        hub.mood = Mood(fail=401)
        assert cluster.call(1, "/v2/hub/library/app/manifests/1.0").status == 503
        yield []
        delete(cluster, "remotes/hub")


@contextlib.contextmanager
def lost_copies(cluster):
    blob = b"lost " * 1000
    digest = cluster.push_blob(1, "lost/app", blob)
    cluster.wait_copies(seconds=60)
    for node in cluster.all():
        damage(cluster, node, digest)
    for node in cluster.all():
        with contextlib.suppress(OSError):  # Some answers are cut.
            assert cluster.call(node, f"/v2/lost/app/blobs/{digest}").status >= 500
    yield []
    cluster.push_blob(1, "lost/app", blob)
    caisson.wait_until(lambda: cluster.status()["repair"]["lost_blobs"] == 0, 60, "nothing is lost")


@contextlib.contextmanager
def pushing(cluster, login):
    """What skopeo needs for a push to team/app:two."""
    with tempfile.TemporaryDirectory() as place:
        layout = Layout(pathlib.Path(place) / "layout")
        yield ["--dest-creds", ":".join(login), f"oci:{layout.path}:one",
               f"docker://{cluster.url(2).removeprefix('http://')}/team/app:two"]


@contextlib.contextmanager
def full_quota(cluster):
    cluster.push_image(1, "team/app", "one", "quota")
    put(cluster, "quotas", {"repositories": "team/**", "max_tags": 1})
    with pushing(cluster, cluster.admin) as arguments:
        yield arguments
    delete(cluster, "quotas?repositories=team/**")


@contextlib.contextmanager
def no_right_to_push(cluster):
    put(cluster, "users/ann", {"password": ANN[1], "bindings": [{"repositories": "team/**", "actions": ["pull"]}]})
    with pushing(cluster, ANN) as arguments:
        yield arguments


STATUS, DOCTOR = (caisson.BINARY, "cluster", "status"), (caisson.BINARY, "doctor")
PUSH = ("skopeo", "--insecure-policy", "copy", "--dest-tls-verify=false")

# What breaks, who tells it, the cause as they name it, and the alert if no other test causes it.
FAULTS = {
    "a slow disk": (slow_disk, STATUS, r"the disk of node-\d is slow", "CaissonSlowLog"),
    "a disk that is nearly full": (nearly_full_disk, STATUS, "the disk of node-3 is nearly full",
                                   "CaissonDiskNearlyFull"),
    "a clock that is off": (wrong_clock, STATUS, r"the clock of node-3 is 3[56]\d\d s ahead", "CaissonClockOff"),
    "a node that is cut off": (cut_off, DOCTOR, "node-3 is not reachable", None),
    "a wrong certificate": (wrong_certificate, STATUS, "use a name from its certificate", None),
    "a directory that hangs": (silent_directory, DOCTOR, "the directory corp: .*does not respond",
                               "CaissonDirectorySilent"),
    "an upstream that refuses": (refusing_upstream, STATUS, "the registry behind hub: the upstream refuses", None),
    "a lost copy": (lost_copies, STATUS, "1 blob has no intact copy on any node", "CaissonContentLost"),
    "a full quota": (full_quota, PUSH, r"the quota of team/\*\* is 1 tags, and it is used up", None),
    "a user without rights": (no_right_to_push, PUSH, "ann may not push to team/app", None),
}


@pytest.mark.parametrize("name", FAULTS)
def test_the_first_line_names_the_cause(cluster, name):
    fault, program, cause, alert = FAULTS[name]
    need(str(program[0]))
    before, said = alerts.metrics(cluster), collections.deque(maxlen=1)

    def names_it(arguments=()):
        done = subprocess.run([*program, *arguments], env=command.environment(cluster), capture_output=True, text=True,
                              timeout=120, check=False)
        said.append(done.stderr + done.stdout)
        return re.search(cause, said[0].partition("\n")[0])

    if program != PUSH:
        caisson.wait_until(lambda: not names_it(), 30, said)  # The fault before may have been the same node's.
    with fault(cluster) as arguments:
        caisson.wait_until(lambda: names_it(arguments), 30, said)
        # The doctor also says what to do.
        assert program != DOCTOR or re.search(r"^ERROR .*\n {9}\S", said[0], re.M), said
        if alert is not None:
            # The directory is only asked when somebody logs in.
            alerts.wait_fires(alert, cluster, before, lambda: cluster.call(1, "/v2/", auth=("eve", "a wrong password")))
