"""Who is asked before a decision about something that has replaced an earlier proposal, and what approvers are told."""
import contextlib
import json

import pytest

import caisson
import command
from accounts import new_user
from api import put_json
from pipelines import PROMOTIONS, as_file, new_approver, new_name, put_pipeline, two_stages
from terminal import Terminal


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    with contextlib.closing(caisson.Cluster(nodes=1)) as cluster:
        caisson.wait_until(lambda: cluster.status(1)["level"] >= 9, 60, "feature level 9")
        yield cluster


@pytest.fixture(scope="module")
def ann(node):
    return new_approver(node, "ann", "**")


def cli(node, *arguments, **more):
    return command.run(node, *arguments, node=1, **more)


def at_terminal(node, user, *arguments, answer=None, code=0):
    """Without an answer, the command must end without a question."""
    with Terminal(*arguments, env=command.environment(node, user, 1)) as terminal:
        if answer is not None:
            terminal.expect("[y/N]")
            terminal.answer(answer)
        return terminal.wait(code)


def reviewed_pipeline(node, needed=2, **more):
    gate = {"id": "review", "type": "approvals", "rules": [{"min": needed}]}
    return put_pipeline(node, two_stages(new_name(), [gate], **more))


def request(node, name, tag, content):
    node.push_image(1, f"dev/{name}/web", tag, name + content)
    return json.loads(cli(node, "promote", f"dev/{name}/web:{tag}", "-o", "json", code=3))["id"]


def approvals(node, promotion):
    return len(node.call(1, f"{PROMOTIONS}/{promotion}").json()["approvals"])


def test_a_vote_on_a_replaced_change_is_confirmed_at_a_terminal(node, ann):
    document = {**two_stages(new_name()), "changes": {"users": ["ann", "ben"], "min": 2}}
    name = put_pipeline(node, document)
    path, approve = f"/api/v1/pipelines/{name}", ("pipeline", "approve", name)

    def propose(member):
        return put_json(node, 1, path, {**document, "groups": {"g": [member]}}).json()["revision"]

    def agreed():
        return node.call(1, f"{path}/change").json()["agreed"]

    propose("one")
    at_terminal(node, ann, *approve, code=3)
    revision = propose("two")
    assert f"caisson pipeline approve {name} --revision {revision}" in cli(node, "pipeline", "show", name, "--pending")
    assert "two" in at_terminal(node, ann, *approve, answer="n", code=1)
    at_terminal(node, ann, *approve, "--all", answer="n", code=1)
    at_terminal(node, ann, "pipeline", "reject", name, answer="n", code=1)
    assert agreed() == 0
    at_terminal(node, ann, *approve, answer="y", code=3)
    assert agreed() == 1
    for options in (["--revision", revision], ["--yes"], ["-q"], ["-o", "json"]):
        at_terminal(node, ann, *approve, *options, code=3)
    cli(node, *approve, auth=ann, code=3)


@pytest.mark.slow
@pytest.mark.parametrize("settings, first_tag, ending, is_asked", [
    ({"supersede": "supersede-pending"}, "latest", None, True),
    ({}, "latest", None, True),
    ({}, "latest", "reject", True),
    ({}, "1.0", "cancel", True),
    ({}, "1.0", None, False),
    ({}, "1.0", "reject", False),
    ({}, "latest", "approve", False),
])
def test_an_approval_by_image_is_confirmed_if_it_replaced_another(node, ann, settings, first_tag, ending, is_asked):
    name = reviewed_pipeline(node, needed=1, **settings)
    first = request(node, name, first_tag, "seen")
    if ending is not None:
        cli(node, "promotion", ending, first, auth=ann)
    second = request(node, name, "latest", "unseen")
    if is_asked:
        assert first in at_terminal(node, ann, "approve", f"dev/{name}/web:latest", answer="n", code=1)
        assert approvals(node, second) == 0
    at_terminal(node, ann, "approve", f"dev/{name}/web:latest", answer="y" if is_asked else None)
    assert approvals(node, second) == 1


@pytest.mark.slow
def test_scripts_and_those_who_name_the_promotion_are_not_asked(node, ann):
    name = reviewed_pipeline(node)
    request(node, name, "latest", "seen")
    second, image = request(node, name, "latest", "unseen"), f"dev/{name}/web:latest"
    plan = node.call(1, f"{PROMOTIONS}/{second}").json()["plan_hash"]
    for arguments in ([second], [second[:20]], [image, "--plan", plan], [image, "--yes"], [image, "--dry-run"],
                      [image, "-q"]):
        at_terminal(node, ann, "promotion", "approve", *arguments)
    cli(node, "approve", image, auth=ann)


@pytest.mark.slow
def test_an_approval_by_image_is_confirmed_if_the_plan_has_changed(node, ann):
    name = reviewed_pipeline(node)
    promotion = request(node, name, "1.0", "one")
    document = node.call(1, f"/api/v1/pipelines/{name}").json()
    document["stages"][1]["gates"][0]["rules"] = [{"min": 3}]
    put_pipeline(node, document)
    caisson.wait_until(lambda: node.call(1, f"{PROMOTIONS}/{promotion}").json()["plan_number"] == 2, 30, "a new plan")
    assert "has changed" in at_terminal(node, ann, "approve", f"dev/{name}/web:1.0", answer="n", code=1)


@pytest.mark.slow
def test_approvers_and_events_are_told_what_is_withdrawn(node, ann):
    name = reviewed_pipeline(node, needed=1)
    web, api = f"test/{name}/web", f"test/{name}/api"
    for service, version in (("web", "15.0.0"), ("web", "1.0.0"), ("api", "2.0.0"), ("api", "1.0.0")):
        node.push_image(1, f"dev/{name}/{service}", version, name + service + version)
        cli(node, "approve", cli(node, "promote", f"dev/{name}/{service}:{version}", "-q", code=3).split()[0], auth=ann)
    body = {"pipeline": name, "to": "test", "kind": "rollback", "withdraw": [
        {"repo": web, "tag": "15.0.0", "delete_tags": ["15.0.0"]}, {"repo": api, "tag": "2.0.0"}]}
    promotion = put_json(node, 1, PROMOTIONS, body, "POST").json()["id"]
    shown = cli(node, "approve", promotion, auth=ann)

    def committed(*options, auth=None):
        lines = cli(node, "event", "list", "--events", "promotion.committed", *options, "-o", "json", auth=auth)
        found = [json.loads(line) for line in lines.splitlines() if line.startswith("{")]
        return [event["data"] for event in found if event["subject"] == promotion]

    def names(data):
        return [[(one["repository"], one.get("version") or one.get("tag")) for one in data[key]]
                for key in ("images", "withdrawn", "deleted_tags")]

    whole, = committed("--repositories", api)
    assert names(whole) == [[(api, "1.0.0"), (web, "1.0.0")], [(api, "2.0.0"), (web, "15.0.0")], [(web, "15.0.0")]]
    assert committed("--repositories", f"dev/{name}/*") == []
    reader = new_user(node, "reader" + name, ["pull"], api)
    part, = committed(auth=reader)
    assert names(part) == [[(api, "1.0.0")], [(api, "2.0.0")], []] and web not in json.dumps(part)
    assert committed("--repositories", web, auth=reader) == []
    assert f"{name}/web 15.0.0" in cli(node, "event", "list", "--events", "*.committed", "--repositories", api)
    assert all(words in shown for words in ("withdraw", web, "15.0.0", api, "2.0.0")), shown


@pytest.mark.parametrize("changes, refused", [({"users": ["ann"]}, True), ({"users": ["ann"], "min": 1}, False),
                                              ({"users": ["ann", "ben"]}, False)])
def test_lint_refuses_a_vote_that_a_cluster_refuses(run, tmp_path, changes, refused):
    file = tmp_path / "shop.json"
    file.write_text(json.dumps({**as_file(two_stages("shop")), "changes": changes}))
    done = run("config", "lint", "-f", file)
    assert (done.returncode, "changes can never pass" in done.stderr) == (64 * refused, refused), done
