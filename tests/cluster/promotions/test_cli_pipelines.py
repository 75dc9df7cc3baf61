"""`caisson pipeline ...`"""
import json
import textwrap

import yaml

import command
from api import put_json
from pipelines import Guarded, as_file, new_pipeline
from terminal import Terminal


def test_a_deleted_pipeline_leaves_ordinary_repositories_and_its_history(cluster):
    name = new_pipeline(cluster)
    path = f"/api/v1/pipelines/{name}"
    document = cluster.call(1, path).json()
    document["stages"][1]["gates"] = [{"id": "soak", "type": "soak", "min": "24h"}]
    assert put_json(cluster, 1, path, document).status == 200
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    promotion = json.loads(command.run(cluster, "promote", f"dev/{name}/web:1.0", "--to", "test", "-o", "json", code=3))

    for scope, code in (({"pipeline": name}, 4), ({"stage": "prod", "repositories": f"prod/{name}/**"}, 4),
                        ({"repositories": f"other/{name}/**"}, 0)):
        hold = put_json(cluster, 1, "/api/v1/holds", {**scope, "reason": "audit"}, "POST").json()
        said = command.run(cluster, "pipeline", "delete", name, "--dry-run", code=code)
        assert (hold["id"] in said) == (code != 0)
        assert cluster.call(1, f"/api/v1/holds/{hold['id']}?reason=over", "DELETE").status < 300

    assert f"no gate will protect prod/{name}/" in command.run(cluster, "pipeline", "delete", name, "--dry-run")
    for answer, code in (("n", 1), ("y", 0)):
        assert cluster.call(3, path).status == 200
        with Terminal("pipeline", "delete", name, env=command.environment(cluster)) as terminal:
            terminal.expect("[y/N]")
            terminal.answer(answer)
            terminal.wait(code)
    assert cluster.call(3, path).status == 404
    assert cluster.call(3, f"/api/v1/promotions/{promotion['id']}").json()["state"] == "cancelled"
    cluster.push_image(1, f"prod/{name}/web", "direct", name)

    again = put_json(cluster, 1, f"/api/v1/dry-run/pipelines/{name}", document).json()
    assert [one["action"] for one in again["changes"]] == ["add"]
    assert put_json(cluster, 1, path, document).json()["number"] == 3
    assert command.run(cluster, "pipeline", "history", name, "-q").split() == ["3", "2", "1"]
    first = command.run(cluster, "pipeline", "show", name, "--number", "1", "-o", "yaml")
    assert first.startswith(f"kind: pipeline\nname: {name}\n") and "24h" not in first


def test_a_deletion_waits_for_the_people_of_the_pipeline(cluster):
    guarded = Guarded(cluster)
    assert "caisson pipeline approve" in command.run(cluster, "pipeline", "delete", guarded.name, code=3)
    assert "deletion of pipeline" in command.run(cluster, "pipeline", "show", guarded.name, "--pending")
    pending = ("pipeline", "show", guarded.name, "--pending", "-q")
    revision = command.run(cluster, *pending).strip()
    assert command.run(cluster, *pending, "--revision", revision[7:15]).strip() == revision
    command.run(cluster, "pipeline", "approve", guarded.name, "--revision", revision[:19], code=64)
    for person in guarded.people:
        command.run(cluster, "pipeline", "approve", guarded.name, "--dry-run", auth=person)
    assert cluster.call(3, guarded.path).status == 200
    guarded.both_approve()
    assert cluster.call(3, guarded.path).status == 404


def test_changes_of_a_scanner_wait_for_the_pipeline_that_relies_on_it(cluster, tmp_path):
    guarded = Guarded(cluster)
    name, file = f"scanner-{guarded.name}", tmp_path / "scanner.json"

    def settings(auth=True):
        return cluster.call(3, f"/api/v1/scanners/{name}", auth=auth)

    def login(worker_file):
        return name, yaml.safe_load((tmp_path / worker_file).read_text())["password"]

    command.run(cluster, "scanner", "create", name, "--tool", "trivy", "--database", f"{name}/db:2",
                "--repositories", f"{name}/**", "--worker-file", tmp_path / "old.yaml")
    assert put_json(cluster, 1, guarded.path, {**guarded.document, "keys": {"scan": {"scanner": name}}}).status == 202
    guarded.both_approve()
    before = settings().json()
    file.write_text(json.dumps({"kind": "scanner", **before, "repositories": ["nothing/**"]}))
    for change in (("apply", "-f", file), ("scanner", "update", name, "--tool", "grype"),
                   ("scanner", "delete", name),
                   ("scanner", "update", name, "--worker-file", tmp_path / "new.yaml")):
        assert f"caisson pipeline approve {guarded.name}" in command.run(cluster, *change, code=3)
        assert settings(login("old.yaml")).json() == before
    assert put_json(cluster, 1, f"/api/v1/scanners/{name}", before).status == 204
    assert f"scanner {name}" in guarded.both_approve()
    assert settings(login("new.yaml")).json()["key"] != before["key"]

    command.run(cluster, "robot", "delete", name)
    command.run(cluster, "scanner", "delete", name, code=3)
    assert settings().status == 200
    guarded.both_approve()
    assert settings().status == 404


def test_one_file_sets_up_a_guarded_pipeline_with_its_scanner(cluster, tmp_path):
    guarded, file = Guarded(cluster), tmp_path / "settings.yaml"
    name = f"new{guarded.name}"
    file.write_text(yaml.safe_dump_all([
        {"kind": "pipeline", "name": name, "changes": guarded.document["changes"], "keys": {"scan": {"scanner": name}},
         "stages": [{"name": "dev", "repositories": f"dev/{name}/*", "write": "open"}]},
        {"kind": "scanner", "name": name}]))
    command.run(cluster, "apply", "-f", file)
    command.run(cluster, "scanner", "delete", name, code=3)


def test_a_dry_run_of_apply_names_the_vote(cluster, tmp_path):
    guarded, file = Guarded(cluster), tmp_path / "pipeline.json"
    file.write_text(json.dumps({key: value for key, value in as_file(guarded.document).items() if key != "changes"}))
    assert f"would wait for approval by the approvers of pipeline {guarded.name}" in command.run(
        cluster, "apply", "-f", file, "--dry-run")


def test_the_file_in_the_help_creates_a_pipeline_once(cluster, tmp_path):
    shown = command.run(cluster, "pipeline", "create", "--help")
    text = textwrap.dedent(shown[shown.index("    kind:"):shown.index("Examples:")]).replace("shop", "from-help")
    file = tmp_path / "pipeline.yaml"
    file.write_text(text)
    command.run(cluster, "pipeline", "update", "-f", file, code=1)
    command.run(cluster, "pipeline", "create", "-f", file)
    file.write_text(text.replace("24h", "2h"))
    command.run(cluster, "pipeline", "create", "-f", file, code=4)
    assert "+ stages[prod].gates[soak].min: 2h" in command.run(cluster, "pipeline", "update", "from-help", "-f", file)
    command.run(cluster, "pipeline", "delete", "from-help")
