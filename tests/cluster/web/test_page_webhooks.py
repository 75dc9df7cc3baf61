"""Webhooks on the web page, in a real browser, and in `caisson doctor`."""
import pytest

import command
from browser import axe
from pipelines import new_approver
from receiver import Receiver

pytestmark = pytest.mark.long


def test_administrators_see_how_far_behind_a_webhook_is_and_why(fresh_cluster, open_browser):
    cluster = fresh_cluster(nodes=1, extra="webhook_networks: [127.0.0.0/8]\n")

    def run(line, code=0):
        return command.run(cluster, *line.split(), code=code, node=1)
    with Receiver(503) as down, Receiver(lambda one: 400 if one.json["data"]["tag"] == "1" else 200) as picky:
        for name, receiver in (("down", down), ("picky", picky)):
            run(f"webhook create {name} --url {receiver.url}/s3cret --events image.tagged")
        run("webhook create idle --url-secret chat --events image.tagged --paused yes")
        for tag in "12":
            cluster.push_image(1, "dev/a", tag, tag)
        page = open_browser(cluster.url(1)).log_in(cluster.admin)
        page.go("#/settings?tab=webhook", "tbody tr", "idle the URL in the file chat paused 2 events, from")
        page.until("td .mark.bad", "503")
        page.until("tbody tr", f"picky {picky.url}/ (hidden) healthy nothing")
        page.until("td", "400")
        assert "s3cret" not in page.text("main") and not page.problems(axe())
        said = run("doctor", code=1)
        assert "down has failed for" in said and "picky skipped the event" in said
        assert "SKIPPED EVENT" in run("webhook show picky") and "503" in run("webhook test down", code=1)
        down.behave = 200
        assert "responded with 200" in run("webhook test down")

        page = open_browser(cluster.url(1)).log_in(new_approver(cluster, "reader", "**"))
        page.go("#/settings?tab=webhook", ".empty", "There is no quota")
        assert page.texts(".tabs a") == ["Quotas", "Exceptions", "Backups"] and not page.texts("main button")
