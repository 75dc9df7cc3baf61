"""A webhook that has an owner tells nothing about other teams, and each of many teams can have one."""
import json

import pytest

import caisson
import command
from api import API, change, get_json
from leads import Team
from pipelines import PROMOTIONS, put_pipeline
from receiver import Receiver
from versions import wait_announced

FORMATS = ("cloudevents", "json", "slack", "teams", "docker-registry")


@pytest.fixture(scope="module")
def shop(binary):
    cluster = caisson.Cluster(nodes=1, extra="webhook_networks: [127.0.0.1/32]\n")
    yield Team(cluster, "shop")
    cluster.close()


def heard(receiver, path):
    return " ".join(request.body.decode() for request in list(receiver.requests) if request.path == "/" + path)


def test_no_format_tells_of_other_teams(shop):
    cluster = shop.cluster
    put_pipeline(cluster, {"pipeline": "shared", "stages": [
        {"name": "lab", "repos": "lab/**", "write": "open"},
        {"name": "live", "repos": "live/**", "write": "promotion-only", "from": "lab"}]})
    with Receiver() as receiver:
        for name in FORMATS:
            change(cluster, "PUT", f"{API}/webhooks/{name}", auth=shop.ann, body={
                "url": f"{receiver.url}/{name}", "format": name, "repositories": [shop.pattern],
                "events": ["image.*" if name == "docker-registry" else "*"]})
            assert change(cluster, "POST", f"{API}/webhooks/{name}/test", auth=shop.ann).json()["delivered"]
        change(cluster, "PUT", f"{API}/webhooks/all", {"url": receiver.url + "/all", "repositories": [shop.pattern]})

        hidden = cluster.push_image(1, "lab/pay/ledger", "1", "ledger")
        cluster.push_image(1, "lab/shop/web", "1", "web")
        change(cluster, "POST", PROMOTIONS, {
            "pipeline": "shared", "to": "live", "reason": "for the ledger", "wait": 20,
            "items": [{"repo": repository, "tag": "1"} for repository in ("lab/pay/ledger", "lab/shop/web")]})
        for name, pattern in (("wide", "live/**"), ("narrow", "live/shop/web")):
            change(cluster, "PUT", f"{API}/exceptions/{name}", {
                "vulnerability": "CVE-2026-1111", "repositories": pattern, "until": "2099-01-31T00:00:00Z",
                "reason": f"a {name} exception"})
        cluster.push_image(1, "lab/shop/web", "thelast", "last")
        receiver.wait(lambda _: all("thelast" in heard(receiver, name) for name in (*FORMATS, "all")))

    secrets = ("ledger", hidden[7:19], "a wide exception")
    assert all(secret in heard(receiver, "all") for secret in secrets), "a webhook of the cluster gets everything"
    for name in FORMATS:
        assert not [secret for secret in secrets if secret in heard(receiver, name)], heard(receiver, name)
        assert name == "docker-registry" or "a narrow exception" in heard(receiver, name)
    events = {one.json["type"]: one.json["data"] for one in receiver.requests if one.path == "/cloudevents"}
    assert [image["repository"] for image in events["caisson.promotion.committed"]["images"]] == ["live/shop/web"]


def test_a_lead_gets_no_named_secret(shop):
    cluster, path, own = shop.cluster, f"{API}/webhooks/signed", {"repositories": [shop.pattern], "owner": shop.pattern}
    with Receiver() as receiver:
        for secret in ({"url": receiver.url, "secret": "token"}, {"url_secret": "chat"}):
            refused = cluster.call(1, path, "PUT", own | secret, auth=shop.ann)
            assert refused.status == 403 and "secret" in refused.error()[1], refused
        get_json(cluster, 1, "webhooks/signed", status=404)
        signed = own | {"url": receiver.url, "secret": "token", "paused": True}
        change(cluster, "PUT", path, signed)
        assert cluster.call(1, path, "PUT", signed | {"url": receiver.url + "/mine"}, auth=shop.ann).status == 403


def test_it_stays_within_the_listed_networks(fresh_cluster):
    team = Team(fresh_cluster(nodes=1))
    with Receiver() as receiver:
        change(team.cluster, "PUT", f"{API}/webhooks/inside", {"url": receiver.url, "repositories": [team.pattern]},
               auth=team.ann)
        tested = change(team.cluster, "POST", f"{API}/webhooks/inside/test", auth=team.ann).json()
        assert not tested["delivered"] and "webhook_networks" in tested["error"] and not receiver.requests


def test_hundreds_of_teams_have_a_webhook_and_a_retention_rule(fresh_cluster, tmp_path):
    cluster, teams = fresh_cluster(nodes=1, extra="webhook_networks: [127.0.0.1/32]\n"), range(500)
    wait_announced(cluster)
    with Receiver() as receiver:
        owned = [{"name": f"t{i:03}", "owner": f"*/t{i}/**", "repositories": [f"*/t{i}/**"]} for i in teams]
        documents = [one | {"kind": "retention", "keep": {"newest": 1}} for one in owned] + [
            one | {"kind": "webhook", "url": f"{receiver.url}/{i}", "events": ["image.*"]}
            for i, one in enumerate(owned)]
        (tmp_path / "teams.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
        command.run(cluster, "apply", "-f", str(tmp_path / "teams.yaml"), node=1)
        # So many events take more than one turn of the sender.
        busy = teams[::25]
        for i in (*busy, teams[-1]):
            cluster.push_image(1, f"dev/t{i}/web", "old", "old")
        cluster.push_image(1, f"dev/t{teams[-1]}/web", "new", "new")
        receiver.wait(len(busy) + 2)
        assert {(one.path, one.json["data"]["repository"]) for one in receiver.requests} == {
            (f"/{i}", f"dev/t{i}/web") for i in (*busy, teams[-1])}
        caisson.wait_until(lambda: get_json(cluster, 1, "webhooks/t499")["state"]["waiting"] == 0, 30,
                           "the progress is stored")
    assert b'deliveries_total{webhook="t499",result="delivered"} 2' in cluster.call(1, "/metrics").body
    command.run(cluster, "retention", "run", "--yes", node=1)
    assert cluster.call(1, "/v2/dev/t499/web/tags/list").json()["tags"] == ["new"]
