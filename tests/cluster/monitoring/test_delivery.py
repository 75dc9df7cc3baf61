"""Events reach the receivers of webhooks: signed, in order and at least once, whatever the receivers and the leader
do. tests/unit/monitoring/node_sender.c has the pauses, and a receiver that is down for longer than the log lasts."""
import concurrent.futures
import contextlib
import datetime
import hmac
import itertools
import json
import subprocess
import uuid

import pytest

import alerts
import caisson
import command
import versions
from caisson import wait_until
from gatekeeper import webhook_pipeline
from pipelines import ask, new_approver
from receipts import Shop
from receiver import Answer, Receiver
from restores import Restored

API = "/api/v1/webhooks"
LOOPBACK = "webhook_networks: [127.0.0.0/8]\n"
SECRET = b"a secret, as it stands"
HIDDEN = "a-secret-path"


class Hook:
    """A webhook with its own receiver and repository."""

    def __init__(self, cluster, behave=200, **settings):
        self.cluster, self.name, self.receiver = cluster, "h" + uuid.uuid4().hex[:8], Receiver(behave)
        self.repository, self.path = f"hooks/{self.name}", f"{API}/{self.name}"
        self.settings = {"url": f"{self.receiver.url}/{HIDDEN}", "repositories": [self.repository]}
        self.digest = cluster.push_image(1, self.repository, "earlier", "hook")
        self.manifest = cluster.image("hook")[2]
        self.change(**settings)

    def change(self, **settings):
        self.settings = {key: value for key, value in {**self.settings, **settings}.items() if value is not None}
        caisson.expect(self.cluster.call(1, self.path, "PUT", self.settings), 200)

    def push(self, *tags, node=1):
        for tag in tags:
            caisson.expect(self.cluster.put_manifest(node, self.repository, tag, self.manifest), 201)
        return True

    def tags(self):
        """In the order in which they first came."""
        return [request.json["data"]["tag"] for request in self.receiver.first_seen()]

    def wait_tags(self, *tags):
        wait_until(lambda: len(self.tags()) >= len(tags), 30, f"{tags} come")
        assert self.tags() == list(tags)

    def state(self, is_wanted=lambda state: True):
        return wait_until(lambda: is_wanted(state := self.cluster.call(1, self.path).json()["state"]) and state, 30,
                          "the webhook's state")

    def test(self):
        answer = self.cluster.call(1, self.path + "/test", "POST")
        caisson.expect(answer, 200)
        return answer.json()

    def metric(self, name, more=""):
        return alerts.metrics(self.cluster)[1, f'caisson_webhook_{name}{{webhook="{self.name}"{more}}}'][1]


@pytest.fixture(name="node", scope="module")
def _node(tmp_path_factory, binary):  # pylint: disable=unused-argument
    secrets = tmp_path_factory.mktemp("secrets")
    (secrets / "ci-hook").write_bytes(SECRET + b"\n")
    (secrets / "shown").write_bytes(SECRET + b"\n")
    with contextlib.closing(caisson.Cluster(nodes=1, extra=f"{LOOPBACK}webhook_secrets: {secrets}\n")) as node:
        node.secrets = secrets
        yield node


@pytest.fixture(name="new_hook")
def _new_hook(node):
    made = []

    def make(behave=200, cluster=node, **settings):
        made.append(Hook(cluster, behave, **settings))
        return made[-1]

    yield make
    for hook in made:
        node.call(1, hook.path, "DELETE")
        hook.receiver.close()


def assert_no_secret(node, *more):
    for text in (node.log(1), node.call(1, "/metrics").body.decode(), *map(str, more)):
        assert HIDDEN not in text and SECRET.decode() not in text


# --- requests ---------------------------------------------------------------------------------------------------------

def test_events_come_signed_and_in_order_on_one_connection(node, new_hook):
    hook = new_hook(secret="shown", secret_header="X-Webhook-Secret", registry="registry.example")
    tags = [f"v{i}" for i in range(30)]
    hook.push(*tags)
    hook.wait_tags(*tags)
    requests = hook.receiver.requests
    for request in requests:
        assert request.path == "/" + HIDDEN and request.id == request.json["id"] and request.is_signed_by(SECRET)
        assert request.headers["X-Signature"] == "sha256=" + hmac.digest(SECRET, request.body, "sha256").hex()
        assert request.headers["X-Webhook-Secret"] == SECRET.decode()
        assert request.headers["Content-Type"] == "application/cloudevents+json"
        assert (request.json["data"]["registry"], request.json["data"]["digest"]) == ("registry.example", hook.digest)
    assert len(requests) == len(tags) and len({request.port for request in requests}) == 1
    assert hook.state(lambda state: state["waiting"] == 0)["cursor"] == requests[-1].id
    assert hook.metric("deliveries_total", ',result="delivered"') == len(tags)
    assert hook.metric("lag_seconds") == hook.metric("dropped_events_total") == 0

    caisson.expect(node.call(1, hook.path + "/resend", "POST", {"after": requests[-2].id}), 200)
    assert hook.receiver.wait(len(tags) + 1)[-1].body == requests[len(tags) - 1].body


@pytest.mark.slow
def test_files_of_secrets_are_read_for_each_attempt(node, new_hook):
    name = uuid.uuid4().hex
    hook = new_hook(url=None, url_secret=name)
    hook.push("1")
    assert name in hook.state(lambda state: state["error"])["error"]
    (node.secrets / name).write_text(f"ftp://127.0.0.1/{HIDDEN}\n")
    assert "an http or https URL" in (refused := hook.test())["error"] and refused["status"] is None
    (node.secrets / name).write_text(f"{hook.receiver.url}/{HIDDEN}\n")
    hook.wait_tags("1")
    assert "webhook-signature" not in hook.receiver.requests[0].headers

    (node.secrets / f"{name}-lines").write_text("one\r\nX-Other: two\n")
    hook.change(secret=f"{name}-lines", secret_header="Authorization")
    assert "must be one line" in hook.test()["error"]
    assert_no_secret(node, refused)


def test_the_secret_of_a_gate_is_not_sent_in_a_header(node, new_hook):
    hook = new_hook(secret="ci-hook")
    webhook_pipeline(node, hook.receiver.url)
    refused = node.call(1, hook.path, "PUT", {"url": hook.receiver.url, "repositories": [hook.repository],
                                              "secret": "ci-hook", "secret_header": "X-Key"})
    assert refused.status == 400 and "a gate signs" in refused.error()[1]


@pytest.mark.slow
def test_the_events_of_a_promotion_wait_for_its_receipts_but_not_for_ever(node, new_hook):
    shop = Shop(node)
    hook = new_hook(repositories=[f"test/{shop.name}/*"], events=["image.tagged"])
    shop.run("quota", "create", shop.receipts, "--tags", "1")  # So the receipts never come.
    assert ask(node, 1, shop.name, "dev", "test", "1.0").json()["state"] == "committed"
    request = hook.receiver.wait(1)[0]
    committed = datetime.datetime.fromisoformat(request.json["time"]).timestamp()
    assert int(request.headers["webhook-timestamp"]) >= int(committed) + 5
    assert shop.tags() != shop.wanted


@pytest.mark.parametrize("form", ("cloudevents", "docker-registry", "slack", "teams", "json"))
def test_a_test_is_sent_at_once_and_changes_nothing(new_hook, form):
    hook = new_hook(format=form, paused=True, secret="ci-hook")
    result = hook.test()
    assert result == {"delivered": True, "status": 200, "error": None, "milliseconds": result["milliseconds"]}
    hook.receiver.behave = Answer(400, f"Cannot POST /{HIDDEN}".encode())
    result = hook.test()
    assert (result["delivered"], result["status"], result["error"]) == (False, 400, "it responded with status 400")
    first, second = hook.receiver.wait(2)
    assert first.id != second.id and first.is_signed_by(SECRET)
    assert first.json == {"events": []} if form == "docker-registry" else hook.name.encode() in first.body
    assert hook.state()["skipped"] == []


def test_only_allowed_addresses_are_called_and_only_for_administrators(node, new_hook, cluster):
    hook = new_hook(url=node.url(1) + "/healthz")
    assert "a port of this cluster" in hook.test()["error"]
    assert node.call(1, hook.path + "/test", "POST", auth=new_approver(node, hook.name, "**")).status == 403
    assert node.call(1, f"{API}/none/test", "POST").status == 404
    unlisted = new_hook(cluster=cluster, paused=True)
    try:
        assert "webhook_networks" in unlisted.test()["error"] and not unlisted.receiver.requests
    finally:
        cluster.call(1, unlisted.path, "DELETE")


# --- bad receivers ----------------------------------------------------------------------------------------------------

@pytest.mark.slow
def test_failures_are_repeated_until_they_end(node, new_hook):
    cases = [(status, f"status {status}") for status in (401, 403, 404, 408, 410, 429, 500)] + [
        (Answer(302, headers={"Location": "/elsewhere"}), "redirects are not followed"),
        (Answer(503, bytes(10_000_000)), "status 503"), ("nonsense", ""), ("close", "")]
    hooks = {new_hook(behave): words for behave, words in cases}
    gone = new_hook()
    gone.receiver.close()
    for hook in (*hooks, gone):
        hook.push("1", "2")
    assert "connect" in gone.state(lambda state: state["error"])["error"]
    for hook, words in hooks.items():
        state = hook.state(lambda state: state["error"])
        assert words in state["error"] and state["waiting"] == 2 and state["skipped"] == [], state
        assert hook.tags() == ["1"] and hook.metric("deliveries_total", ',result="failed"') >= 1
        assert_no_secret(node, state)
    wait_until(lambda: gone.metric("lag_seconds") > 0, 10, "the lag grows")
    for hook in hooks:
        hook.receiver.behave = 204
    for hook in hooks:
        hook.wait_tags("1", "2")
        hook.state(lambda state: state["error"] is None and state["waiting"] == 0)
        assert {request.path for request in hook.receiver.requests} == {"/" + HIDDEN}


@pytest.mark.slow
def test_a_disliked_event_is_skipped_and_a_long_answer_is_an_answer(new_hook):
    answers = {"1": 400, "2": Answer(200, bytes(10_000_000)), "3": Answer(422, bytes(10_000_000)), "4": 200}
    hook = new_hook(lambda request: answers[request.json["data"]["tag"]])
    hook.push(*answers)
    state = hook.state(lambda state: state["waiting"] == 0)
    assert hook.tags() == list(answers) and state["error"] is None
    assert [tag for request in hook.receiver.requests if (tag := request.json["data"]["tag"]) in "24"] == ["2", "4"]
    assert len(state["skipped"]) == 2 and "status 400" in str(state) and "status 422" in str(state), state
    assert hook.metric("deliveries_total", ',result="skipped"') == 2


@pytest.mark.slow
def test_a_receiver_that_refuses_everything_fails_and_loses_nothing(new_hook):
    hook = new_hook(400)
    hook.push("1", "2", "3")
    hook.wait_tags("1", "2", "3")
    state = hook.state(lambda state: state["condition"] == "failing")
    assert (state["waiting"], state["skipped"]) == (3, []) and hook.metric("lag_seconds") > 0
    hook.change(url=hook.receiver.url + "/on", paused=True)
    hook.receiver.behave = 200
    hook.change(paused=False)
    assert hook.state(lambda state: state["waiting"] == 0)["skipped"] == []
    assert [one.json["data"]["tag"] for one in hook.receiver.requests if one.path == "/on"] == ["1", "2", "3"]


@pytest.mark.slow
def test_retry_after_is_obeyed_until_the_webhook_is_changed(new_hook):
    patient, witness = new_hook(Answer(429, headers={"Retry-After": 3600})), new_hook(429)
    patient.push("1")
    patient.state(lambda state: state["error"])
    witness.push("1")
    witness.receiver.wait(2)
    assert len(patient.receiver.requests) == 1
    patient.receiver.behave = 200
    patient.change(paused=True)
    patient.push("2")
    witness.receiver.behave = 200
    witness.change(registry="registry.example")
    witness.push("2")
    witness.wait_tags("1", "2")
    assert len(patient.receiver.requests) == 1
    patient.change(paused=False)
    patient.wait_tags("1", "2")


def test_receivers_that_hang_delay_nobody(node, new_hook):
    """There are more of them than the gates have slots."""
    sound = new_hook()
    hanging = [new_hook("hang", repositories=[sound.repository]) for _ in range(9)]
    sound.push("1", "2")
    for hook in hanging:
        hook.receiver.wait(1)
    sound.wait_tags("1", "2")
    with Receiver(Answer(200, b'{"decision": "approve"}')) as gate:
        assert ask(node, 1, webhook_pipeline(node, gate.url), "dev", "test", "1.0").json()["state"] == "committed"
    assert all(hook.tags() == ["1"] for hook in hanging)
    hanging[0].change(url=sound.receiver.url + "/moved")
    sound.receiver.wait(lambda requests: [request.path for request in requests].count("/moved") == 2)


@pytest.mark.long
def test_a_request_without_an_answer_ends_and_the_alert_fires(node, new_hook):
    hook = new_hook("hang")
    hook.push("1")
    assert "timed out" in hook.state(lambda state: state["error"])["error"]
    late = {key: (kind, value + 3600) for key, (kind, value) in alerts.metrics(node).items() if hook.name in key[1]}
    assert alerts.fires("CaissonWebhookLate", {}, late)
    assert not alerts.fires("CaissonWebhookLate", {}, alerts.metrics(node))
    hook.receiver.wait(2)
    node.restart(1)  # While the request hangs.
    hook.receiver.behave = 200
    hook.receiver.hang_up()
    node.wait_ready()
    hook.state(lambda state: state["waiting"] == 0 and state["error"] is None)


# --- the cluster ------------------------------------------------------------------------------------------------------

@contextlib.contextmanager
def follower_of_events(cluster, node, hook, place):
    """`caisson event list --follow`; yields a function that returns its events so far."""
    with open(place, "wb") as out, subprocess.Popen(
            [caisson.BINARY, "event", "list", "--follow", "--after", hook.state()["cursor"], "--repositories",
             hook.repository, "-o", "json"], env=command.environment(cluster, node=node), stdout=out) as process:
        try:
            yield lambda: [json.loads(line) for line in place.read_text().split("\n")[:-1]]
        finally:
            process.kill()


def push_somewhere(hook, tag, nodes):
    """A push that is repeated gives no second event."""
    turns = itertools.cycle(nodes)
    wait_until(lambda: hook.push(tag, node=next(turns)), 30, f"{tag} is pushed")


@pytest.mark.slow
@pytest.mark.parametrize("fault", ("kill", pytest.param("pause", marks=pytest.mark.long)))
def test_all_have_each_event_in_order_when_the_leader_fails(fresh_cluster, new_hook, tmp_path, fault):
    cluster = fresh_cluster(extra=LOOPBACK)
    hook = new_hook(cluster=cluster)
    behind = new_hook("hang", cluster, repositories=[hook.repository])
    leader = cluster.leader()
    others, tags = [node for node in (1, 2, 3) if node != leader], [f"v{i}" for i in range(200)]
    with contextlib.ExitStack() as stack:
        readers = [stack.enter_context(follower_of_events(cluster, node, hook, tmp_path / str(node)))
                   for node in (1, 2, 3)]
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(4))
        pushes = [pool.submit(push_somewhere, hook, tag, others) for tag in tags[:150]]
        hook.receiver.wait(30)
        wait_until(lambda: all(read() for read in readers), 20, "all readers have begun")
        getattr(cluster, fault)(leader)
        behind.receiver.behave = 200
        for push in pushes + [pool.submit(push_somewhere, hook, tag, others) for tag in tags[150:]]:
            push.result()
        wait_until(lambda: len(hook.tags()) == len(behind.tags()) == 200, 30, "the new leader sends all")
        (cluster.restart if fault == "kill" else cluster.resume)(leader)
        wait_until(lambda: all(len(read()) >= 200 for read in readers), 30, "all readers have all")
    ids = [event["id"] for event in readers[0]()]
    assert ids == sorted(set(ids), key=lambda cursor: int(cursor.split("-")[1]))
    assert sorted(event["data"]["tag"] for event in readers[0]()) == sorted(tags)
    for read in readers:
        assert [event["id"] for event in read()] == ids
    for receiver in (hook.receiver, behind.receiver):
        assert [request.id for request in receiver.first_seen()] == ids


@pytest.mark.long
def test_a_leader_without_a_quorum_stops_sending(fresh_cluster, new_hook):
    cluster = fresh_cluster(extra=LOOPBACK)
    hook, leader = new_hook("hang", cluster), cluster.leader()
    hook.push("1", "2")
    hook.receiver.wait(1)
    others = [node for node in (1, 2, 3) if node != leader]
    for node in others:
        cluster.pause(node)
    wait_until(lambda: not cluster.is_ready(leader), 30, "the leader has no quorum")
    caisson.let_pass(1)
    hook.receiver.behave = 200
    hook.receiver.hang_up()
    caisson.let_pass(4)
    assert hook.tags() == ["1"]
    for node in others:
        cluster.resume(node)
    hook.wait_tags("1", "2")


def test_a_restored_cluster_sends_nothing_by_itself(node, new_hook, run, tmp_path):
    hook = new_hook(503)
    hook.push("1")
    hook.receiver.wait(1)
    command.run(node, "backup", "create", tmp_path / "backup", node=1)
    caisson.expect(node.call(1, hook.path, "DELETE"), 204)
    with contextlib.closing(Restored(run, tmp_path / "backup", tmp_path / "data")) as restored:
        assert restored.done.returncode == 0, restored.done
        (tmp_path / "config.yaml").write_text(caisson.quick(LOOPBACK))
        hook.receiver.behave, hook.cluster, restored.admin = 200, restored, node.admin
        restored.serve(options=("--config", tmp_path / "config.yaml"))
        witness = new_hook(cluster=restored, repositories=[hook.repository])
        hook.push("2")
        witness.wait_tags("2")
        assert hook.state()["recovered"]
        assert len(hook.receiver.first_seen()) == 1  # Ids of the new cluster would differ.
        hook.change(paused=False)
        hook.wait_tags("1", "1", "2")


@pytest.mark.long
def test_no_event_is_lost_during_an_upgrade(fresh_cluster, new_hook):
    cluster = fresh_cluster(extra=LOOPBACK)
    hook = new_hook(cluster=cluster)
    for node in (1, 2, 3):
        versions.run_version(cluster, node, versions.NEXT)
        push_somewhere(hook, str(node), (1, 2, 3))
    hook.wait_tags("1", "2", "3")
    assert len(cluster.state_hashes()) == 1
