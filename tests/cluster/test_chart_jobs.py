"""The chart's values for jobs and a bucket, rendered. tests/nemesis/kubernetes_jobs.py runs them."""
import json
import os
import re
import sys

import pytest

import caisson
from helm_chart import CHART, EVERYTHING, TEXT, call, config_of, must, parse, pod_of, render, tools
from helm_chart import _tools  # noqa: F401 (a fixture)

pytestmark = pytest.mark.long
BUCKET = {"url": "s3://images/prod", "endpoint": "https://127.0.0.1:9", "region": "1", "existingSecret": "1"}
PATTERN = {"kind": "replication", "name": "prod/**", "store": "both"}
JOBS = {
    "settings": {"documents": [{"kind": "quota", "name": "dev/**", "max_bytes": 50_000_000_000}], "prune": True,
                 "filesSecret": "no", "existingSecret": "true"},
    "bucket": {**BUCKET, "store": "bucket", "settings": {"path_style": False}, "caConfigMap": "off"},
    "backup": {"enabled": True, "withoutBucket": True, "rate": "50MB", "storageClass": "1"},
    "leaseSync": {"enabled": True},
    "scanWorkers": {"enabled": True, "image": "tools/worker:1", "existingSecret": "1", "nodeSelector": {"a": "1"}},
}


def steps(objects):
    pod = objects["Job", "caisson-settings"]["spec"]["template"]["spec"]
    return {one["name"]: one["args"] for one in pod["initContainers"] + pod["containers"]}


def files(objects):
    return {name: parse(text) for name, text in objects["ConfigMap", "caisson-settings"]["data"].items()}


def test_chart_jobs__fit_the_schemas_and_are_no_nodes(tmp_path):
    values = {**EVERYTHING, **JOBS, "recovery": {}}
    added = [one for key, one in render(values).items() if key not in render(EVERYTHING)]
    (tmp_path / "all.yaml").write_text("\n---\n".join(map(json.dumps, added)))
    said = must(sys.executable, "-m", "kubernetes_validate", "--strict", tmp_path / "all.yaml",
                env={**os.environ, "PYTHONPATH": str(tools()[1])})
    assert said.count(" passed for resource ") == len(added) == 10, said
    assert set(re.findall(r'component": "(.*?)"', json.dumps(added))) == {
        "settings", "backup", "lease-sync", "scan-worker"}
    longest = render(values, "r" * 53)
    assert all(len(name) <= {"CronJob": 52, "Job": 63}.get(kind, 253) for kind, name in longest)


def test_chart_jobs__rest_during_a_recovery():
    objects = render({**EVERYTHING, **JOBS})
    assert objects["CronJob", "caisson-backup"]["spec"]["suspend"] and ("Job", "caisson-settings") not in objects


def test_chart_jobs__apply_takes_the_documents(tmp_path, run):
    page = (caisson.ROOT / "docs" / "install" / "kubernetes-jobs.md").read_text()
    examples = [parse(text)[0] for text in re.findall(r"```yaml\n(.*?)```", page, re.S)]
    for values in (JOBS | {"leaseSync": {}}, *examples):
        for text in render(values).get(("ConfigMap", "caisson-settings"), {"data": {}})["data"].values():
            (tmp_path / "settings.yaml").write_text(text)
            done = run("config", "lint", "-f", tmp_path / "settings.yaml")
            assert done.returncode == 0, done.stderr
    document = {"kind": "group", "name": TEXT}
    assert files(render({"settings": {"documents": [document]}})) == {"settings.yaml": [document]}


def test_chart_jobs__only_the_kinds_of_the_users_documents_are_pruned():
    assert not [kind for kind, _ in render({"settings": {"prune": True}}) if "Job" in kind]
    assert "--prune" not in steps(render({"settings": {"documents": [PATTERN]}}))["apply"]
    objects = render(JOBS | {"leaseSync": {}})
    assert [name for name, words in steps(objects).items() if "--prune" in words] == ["apply"]
    assert [one["kind"] for one in files(objects)["settings.yaml"]] == ["quota"]
    # Among other rules for replication, it would be pruned unless it is in their file.
    objects = render({"bucket": JOBS["bucket"], "settings": {"documents": [PATTERN], "prune": True}})
    assert files(objects)["settings.yaml"] == [PATTERN, {"kind": "replication", "store": "bucket"}]


def test_chart_jobs__a_wrong_password_ends_the_job_at_once(cluster, run, monkeypatch):
    """Or Helm would wait for its timeout, and then name no reason."""
    objects = render({"settings": {"documents": [PATTERN]}})
    monkeypatch.setenv("CAISSON_PASSWORD", "not the password")
    code = run(*steps(objects)["login"], "--server", cluster.url(1), "--user", "nobody").returncode
    assert {"action": "FailJob", "onExitCodes": {"containerName": "login", "operator": "In", "values": [code]}} in \
        objects["Job", "caisson-settings"]["spec"]["podFailurePolicy"]["rules"]


def test_chart_jobs__a_role_takes_no_secret():
    objects = render({"bucket": {**BUCKET, "existingSecret": "", "role": "web-identity", "cache": "50GiB"}})
    [config] = parse(config_of(objects))
    assert {key: value for key, value in config.items() if "bucket" in key} == {
        "bucket_role": "web-identity", "bucket_cache": "50GiB"}
    assert pod_of(objects)["spec"]["volumes"] == pod_of(render({}))["spec"]["volumes"]


@pytest.mark.parametrize("values, words", [
    ({"bucket": {"store": "both"}}, "needs all of"),
    ({"bucket": {**BUCKET, "existingSecret": ""}}, "need a key or a role"),
    ({"bucket": {**BUCKET, "role": "instance"}}, "either a key or a role"),
    ({"bucket": BUCKET, "config": {"bucket_credentials": "/key"}}, "config.bucket_credentials is also set"),
    ({"bucket": BUCKET, "settings": {"documents": [{"kind": "bucket"}]}}, "and so has bucket.url"),
    ({"bucket": JOBS["bucket"], "settings": {"documents": [{"kind": "replication"}]}}, "move bucket.store"),
    ({"settings": {"documents": [{"name": "web"}]}}, "kind"),
    ({"backup": {"keep": 0}}, "/backup/keep"),
    ({"leaseSync": {"enabled": True}}, "set leaseSync.registries"),
    ({"scanWorkers": {"enabled": True}}, "needs scanWorkers.image"),
], ids=lambda value: value if isinstance(value, str) else "")
def test_chart_jobs__refuses(values, words):
    done = call("helm", "template", "caisson", CHART, "-f", "-", text=json.dumps(values))
    assert done.returncode != 0 and words in done.stderr, done.stderr
