"""With default settings, a second person is another person, and a place in a pipeline belongs to an account."""
import json

import pytest

import caisson
import command
from pipelines import as_file, new_approver, new_name, put_pipeline, two_stages


@pytest.fixture(name="node", scope="module")
def _node(binary):
    assert binary
    node = caisson.Cluster(nodes=1)
    yield node
    node.close()


def run(node, *arguments, **options):
    return command.run(node, *arguments, node=1, **options)


def approvals(gate, *users):
    return {"id": gate, "type": "approvals", "rules": [{"users": [name for name, _ in users]}]}


def request(node, name, gates):
    """Returns an image whose promotion waits at these gates."""
    put_pipeline(node, two_stages(name, gates))
    node.push_image(1, f"dev/{name}/web", "1.0.0", name)
    run(node, "promote", f"dev/{name}/web:1.0.0", "--to", "test", code=3)
    return f"dev/{name}/web:1.0.0"


def test_two_gates_need_two_people(node):
    name = new_name()
    ann, ben, cy = (new_approver(node, who + name, "**") for who in ("ann", "ben", "cy"))
    image = request(node, name, [approvals("operations", ann, cy), approvals("security", ann, ben)])
    run(node, "approve", image, auth=ann)
    why = run(node, "why", image, code=3)
    assert "counts only once" in why and ben[0] in why and cy[0] in why, why
    run(node, "approve", image, auth=ben)
    run(node, "promote", image, "--to", "test", "--wait", "20s")


def test_a_new_account_needs_to_be_reinstated(node):
    name = new_name()
    image = request(node, name, [approvals("review", new_approver(node, name, "**"))])
    run(node, "user", "delete", name, "--yes")
    successor = new_approver(node, name, "**")
    assert f"caisson user reinstate {name}" in run(node, "approve", image, auth=successor, code=2)
    assert f"caisson user reinstate {name}" in run(node, "why", image, code=3)
    assert f"caisson user reinstate {name}" in run(node, "doctor", code=1)
    run(node, "user", "reinstate", name, auth=successor, code=2)
    run(node, "user", "reinstate", name, "--dry-run")
    run(node, "approve", image, auth=successor, code=2)
    run(node, "user", "reinstate", name)
    run(node, "approve", image, auth=successor)
    run(node, "promote", image, "--to", "test", "--wait", "20s")


def test_apply_refuses_a_vote_that_can_never_pass(node, tmp_path):
    file = tmp_path / "shop.json"
    file.write_text(json.dumps({**as_file(two_stages(new_name())), "changes": {"users": ["admin"]}}))
    assert "set min: 1" in run(node, "apply", "-f", file, "--yes", code=64)
