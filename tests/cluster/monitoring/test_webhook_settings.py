"""Webhooks as settings: their commands and files, their secret URLs, and what a restore or a recovery does to them."""
import json
import subprocess

import pytest
import yaml

import caisson
import command
from pipelines import new_approver

WEBHOOKS = "/api/v1/webhooks"
HOST = "http://127.0.0.1:9"
URL, HIDDEN = f"{HOST}/services/s3cret", f"{HOST}/ (hidden)"


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    made = caisson.Cluster(nodes=1)
    yield made
    made.close()


def run(node, line, *more, **options):
    """No command ever prints the secret part of a URL."""
    said = command.run(node, *line.split(), *map(str, more), node=1, **options)
    assert "s3cret" not in said
    return said


def show(node, name):
    return json.loads(run(node, f"webhook show {name} -o json"))


def test_the_verbs(node):
    create = f"webhook create argo --url {URL} --events image.*,promotion.* --repositories prod/** --paused yes"
    assert HIDDEN in run(node, f"{create} --dry-run")
    run(node, "webhook show argo", code=1)
    run(node, f"{create} --secret argo --secret-header X-Webhook-Secret --registry registry.example:5000")
    run(node, create, code=4)
    for repository in ("prod/a", "dev/a", "prod/b"):
        node.push_image(1, repository, "1", "a")
    assert "2 events, from" in run(node, "webhook list")
    assert "Nothing changed" in run(node, "webhook update argo --paused yes")
    run(node, "webhook update argo --remove-events promotion.* --unset secret-header --format docker-registry")
    shown = show(node, "argo")
    state = shown.pop("state")
    assert shown == {"name": "argo", "url": HIDDEN, "format": "docker-registry", "events": ["image.*"], "paused": True,
                     "repositories": ["prod/**"], "registry": "registry.example:5000", "secret": "argo"}
    assert (state["condition"], state["waiting"], state["recovered"]) == ("paused", 2, False)

    run(node, f"webhook resend argo --after {state['newest']} --dry-run")
    assert state["cursor"] in run(node, "webhook show argo")
    run(node, f"webhook resend argo --after {state['newest']}")
    assert show(node, "argo")["state"]["waiting"] == 0
    run(node, f"webhook resend argo --after {state['cursor']}")
    assert show(node, "argo")["state"]["waiting"] == 2
    run(node, "webhook resend argo --after now")
    assert show(node, "argo")["state"]["waiting"] == 0
    assert "yet" in run(node, f"webhook resend argo --after {state['newest']}000", code=64)
    assert "cluster" in run(node, f"webhook resend argo --after {'0' * 32}-1", code=4)

    run(node, "webhook update argo --url-secret argo-url")
    assert "url" not in show(node, "argo") and "in the file argo-url" in run(node, "webhook show argo")
    run(node, "webhook delete argo")
    assert "webhook.resent" in run(node, "audit list --action webhook.resent -o json")
    assert "s3cret" not in node.log(1)


def test_mistakes_are_named(node):
    assert "image.tagged" in run(node, f"webhook create wrong --url {URL} --events image.taged", code=64)
    assert "send nothing" in run(node, f"webhook create wrong --url {URL} --format docker-registry --events member.*",
                                 code=64)
    assert "teams" in run(node, f"webhook create wrong --url {URL} --format discord", code=64)
    assert "address such as" in run(node, "webhook create wrong --url hooks.example/s3cret", code=64)
    assert "--url-secret" in run(node, "webhook create wrong", code=64)
    assert "--after is required" in run(node, "webhook resend wrong", code=64)
    assert node.call(1, WEBHOOKS, auth=new_approver(node, "reader", "**")).status == 403


def test_files_round_trip_without_the_url(node, tmp_path):
    file = tmp_path / "chat.yaml"

    def write(**members):
        file.write_text(yaml.safe_dump({"kind": "webhook", "name": "chat", "format": "slack", **members}))
    write(url=URL, events=["promotion.comitted"])
    assert "promotion.committed" in run(node, "config lint", file, code=64)
    write(url=HIDDEN)
    run(node, "config lint", file)
    assert "whole URL" in run(node, "apply -f", file, code=64)
    write(url=URL, paused=True)
    run(node, "apply -f", file)
    run(node, "config export --to", tmp_path / "export")
    exported = "".join(path.read_text() for path in (tmp_path / "export").rglob("*.yaml"))
    assert HIDDEN in exported and "s3cret" not in exported
    run(node, "config diff -f", tmp_path / "export")

    write(url=HIDDEN, events=["promotion.*"])
    run(node, "apply -f", file)
    write(url=URL, events=["promotion.*"])
    run(node, "config diff -f", file)  # So the URL is still whole, and a file that is silent on a pause leaves it.
    write(url=URL + "2", events=["promotion.*"])
    assert f"{HOST}/ (new)" in run(node, "apply -f", file)
    assert "whole_url" in run(node, "audit list --action webhook.changed -o json")
    write(url="http://127.0.0.1:10/ (hidden)", events=["promotion.*"])
    assert "whole URL" in run(node, "apply -f", file, code=64)
    run(node, "webhook delete chat")


@pytest.mark.parametrize("way", ["restore", "recover"])
def test_a_new_cluster_from_an_old_state_has_paused_webhooks(fresh_cluster, tmp_path, way):
    # It may not connect to loopback, so the event waits. A node that is alone refuses a recovery.
    node = fresh_cluster(nodes=1 if way == "restore" else 3)
    run(node, f"webhook create argo --url {URL} --events image.*")
    run(node, f"webhook create idle --url {URL} --paused yes")
    node.push_image(1, "dev/a", "1", "a")
    line = ["cluster", "recover"]
    if way == "restore":
        run(node, "backup create", tmp_path / "place")
        line = ["backup", "restore", tmp_path / "place", "--name", "node-1", "--plain-http"]
        for offset, option in ((1, "--listen"), (101, "--raft-listen"), (201, "--data-listen")):
            line += [option, f"127.0.0.1:{node.base_port + offset}"]
    node.wait_same_state()
    for member in range(1, 2 if way == "restore" else 4):
        node.kill(member)
    data = tmp_path / "data" if way == "restore" else node.data_dir(1)
    done = subprocess.run([caisson.BINARY, *line, "--data-dir", data], capture_output=True, text=True, timeout=120,
                          check=True)
    assert "1 webhook is paused" in done.stdout
    with subprocess.Popen([caisson.BINARY, "serve", "--data-dir", data, "--listen", f"127.0.0.1:{node.base_port + 1}"],
                          stderr=subprocess.DEVNULL) as server:
        try:
            caisson.wait_until(lambda: node.is_ready(1), 60, "the new cluster is ready")
            state = show(node, "argo")["state"]
            assert (state["condition"], state["recovered"], state["waiting"]) == ("paused", True, 1)
            assert not show(node, "idle")["state"]["recovered"]
            assert "argo is paused, because the cluster was restored" in run(node, "doctor", code=1)
            assert "webhook resend argo --after" in run(node, "webhook update argo --paused no")
            assert not show(node, "argo")["state"]["recovered"]
        finally:
            server.terminate()
