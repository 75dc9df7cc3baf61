"""Advice of the command line works as printed, and no command reports success after a failure."""
import functools
import json
import os
import shlex

import pytest

from pipelines import as_file, new_approver, new_pipeline, stages


@pytest.fixture
def cli(cluster, run):
    """The command line, as the administrator."""
    return functools.partial(run, env={**os.environ, "CAISSON_URL": cluster.url(2), "CAISSON_USER": cluster.admin[0],
                                       "CAISSON_PASSWORD": cluster.admin[1]})


def advised(gates, gate):
    """The command that a gate in `why` advises, as words, without the program's name."""
    fix = next(one["fix"] for one in gates if one["id"] == gate)
    return shlex.split(fix[fix.index("caisson "):])[1:]


def test_what_why_says_can_be_pasted(cluster, cli, tmp_path):
    gates = [{"id": "e2e", "type": "status", "contexts": [{"name": "e2e all", "reporter": cluster.admin[0]}]}]
    gates.append({"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]})
    name = new_pipeline(cluster, gates)
    image = f"test/{name}/web:1.0"
    # At the node that took the pipeline: one that is behind begins the upload, and refuses it at its end.
    pushed = cluster.call(1, f"/v2/test/{name}/web/blobs/uploads/", "POST")
    assert pushed.json()["errors"][0]["detail"]["command"] == f"caisson promote dev/{name}/web:TAG --to test", pushed
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    early = cli("promote", image, "--to", "prod")
    assert early.returncode == 1 and "promote it to stage test first" in early.stderr, early
    assert cli("promote", f"dev/{name}/web:1.0", "--to", "test", "--wait", "20s").returncode == 0

    person = new_approver(cluster, "ann" + name, f"prod/{name}/**")
    tried = cli("promote", image, "--to", "prod", "--dry-run")
    assert tried.returncode == 3 and "caisson approve" not in tried.stdout, tried
    asked = cli("promote", image, "--to", "prod", "-o", "json")
    assert asked.returncode == 3, asked
    promotion = json.loads(asked.stdout)
    done = cli(*advised(promotion["gates"], "e2e"))
    assert done.returncode == 0 and "success" in done.stdout, done
    (tmp_path / "pw").write_text(person[1])
    done = cli(*advised(promotion["gates"], "4eyes"), "--user", person[0], "--password-file", tmp_path / "pw")
    assert done.returncode == 0 and "committed as revision 1" in done.stdout, done
    assert cli("why", promotion["id"]).returncode == 0


def test_no_command_says_done_when_nothing_was(cluster, cli, tmp_path):
    name = new_pipeline(cluster)
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    ask = ("promote", f"dev/{name}/web:1.0", "--to", "test", "--wait", "20s", "--idempotency-key")
    first, again, other = (cli(*ask, name + key) for key in ("a", "a", "b"))
    assert first.returncode == again.returncode == other.returncode == 0, (first, again, other)
    note = "no new promotion was requested"
    assert note not in first.stderr and note in again.stderr, again
    assert "no tag moved" in other.stdout and "no tag moved" not in first.stdout, other

    document = tmp_path / "pipeline.json"
    document.write_text(json.dumps(as_file({**stages(name, []), "groups": {"managers": ["nobody-" + name]}})))
    changed, same = (cli("apply", "-f", document) for _ in range(2))
    assert "already" not in changed.stdout and "nobody-" + name in changed.stderr, changed
    assert same.returncode == 0 and "already" in same.stdout, same

    lock = ("stage", "lockfile", "test", "--pipeline", name, "--format", "env", "--tag")
    assert cli(*lock, "1.0").returncode == 0
    for missing in cli(*lock, "stable"), cli(*lock, "stable", "--strict"):
        assert (missing.returncode, missing.stdout) == (1, ""), missing
        assert f"test/{name}/web has no tag stable" in missing.stderr, missing
    beyond = cli("stage", "show", "prod", "--pipeline", name, "--revision", 1)
    assert "no revision yet" in beyond.stderr, beyond

    unknown = cli("stage", "freeze", "prdo", "--reason", "test")
    assert unknown.returncode == 1 and 'no pipeline has a stage "prdo"' in unknown.stderr, unknown
    assert cli("promotion", "list", "--state", "opne").returncode == 64
    assert cli("promotion", "list", "--pipeline", "no-" + name).returncode == 1
    held = cli("stage", "freeze", "prod", "--pipeline", name, "--reason", "test", "-o", "json")
    hold = json.loads(held.stdout)["id"]
    assert cli("hold", "delete", hold).returncode == 0


def test_people_see_what_a_change_of_a_pipeline_changes(cluster, cli, tmp_path):
    name = new_pipeline(cluster)
    ann = new_approver(cluster, "ann" + name, "**")
    document = {**stages(name, [{"id": "soak", "type": "soak", "min": "1h"}]),
                "changes": {"users": [ann[0]], "min": 1}}
    path = tmp_path / "pipeline.json"
    for soak in ("1h", "1s"):
        document["stages"][2]["gates"][0]["min"] = soak
        path.write_text(json.dumps(as_file(document)))
        done = cli("apply", "-f", path)
    assert done.returncode == 3, done
    assert f"caisson pipeline show {name} --pending" in cli("pipeline", "list").stderr
    shown = cli("pipeline", "show", name, "--pending")
    assert shown.returncode == 0, shown
    rows = [line.split() for line in shown.stdout.splitlines()]
    place = "stages[prod].gates[soak].min:"
    assert [row for row in rows if row[:1] in (["-"], ["+"])] == [["-", place, "1h"], ["+", place, "1s"]], rows
    (tmp_path / "pw").write_text(ann[1])
    agreed = cli("pipeline", "approve", name, "--user", ann[0], "--password-file", tmp_path / "pw")
    assert agreed.returncode == 0 and "in force" in agreed.stdout, agreed
