"""The chart's values for jobs and a bucket, rendered. tests/nemesis/kubernetes_jobs.py runs them."""
import json
import os
import re
import sys

import pytest

import caisson
from helm_chart import CHART, EVERYTHING, ID, TEXT, call, config_of, must, parse, pod_of, render
from helm_chart import _tools  # noqa: F401 (a fixture)

pytestmark = pytest.mark.long
BUCKET = {"url": "s3://images/prod", "endpoint": "https://127.0.0.1:9", "region": "1", "existingSecret": "1"}
NO_BACKUP = {"backup": {"enabled": False}}
WATCHED = {"metrics": {"serviceMonitor": {"enabled": True}}}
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


def checks(objects):
    """The jobs that check the membership."""
    return [one for (kind, name), one in objects.items() if kind == "Job" and "-check-" in name]


def files(objects):
    return {name: parse(text) for name, text in objects["ConfigMap", "caisson-settings"]["data"].items()}


def test_chart_jobs__fit_the_schemas_and_are_no_nodes(tmp_path):
    values = {**EVERYTHING, **JOBS, "recovery": {}}
    added = [one for key, one in render(values).items() if key not in render(EVERYTHING | NO_BACKUP)]
    (tmp_path / "all.yaml").write_text("\n---\n".join(map(json.dumps, added)))
    said = must(sys.executable, "-m", "kubernetes_validate", "--strict", tmp_path / "all.yaml")
    assert said.count(" passed for resource ") == len(added) == 11, said
    assert set(re.findall(r'component": "(.*?)"', json.dumps(added))) == {
        "member-check", "settings", "backup", "lease-sync", "scan-worker"}
    longest = render(values, "r" * 53)
    assert all(len(name) <= {"CronJob": 52, "Job": 63}.get(kind, 253) for kind, name in longest)


def test_chart_jobs__rest_during_a_recovery():
    objects = render({**EVERYTHING, **JOBS})
    assert objects["CronJob", "caisson-backup"]["spec"]["suspend"] and ("Job", "caisson-settings") not in objects


def test_chart_jobs__rest_while_the_registry_is_stopped():
    objects = render({**JOBS, "ingress": {"host": "registry.example"}, "replicaCount": 0})
    assert objects["StatefulSet", "caisson"]["spec"]["replicas"] == 0
    assert [one["spec"].get("suspend") for (kind, _), one in objects.items() if kind == "CronJob"] == [True, True]
    assert not [key for key, one in objects.items() if "helm.sh/hook" in one["metadata"].get("annotations", {})]


def test_chart_jobs__their_pods_get_labels_and_annotations():
    objects = render({**EVERYTHING, **JOBS, "recovery": {}})
    pods = [one["spec"].get("jobTemplate", one)["spec"]["template"]["metadata"]
            for (kind, _), one in objects.items() if "Job" in kind]
    assert [(pod["labels"]["mesh"], pod["labels"]["owner"], pod["annotations"]["text"]) for pod in pods] == [
        ("false", "1", TEXT)] * 5
    assert [pod["labels"]["app.kubernetes.io/component"] for pod in pods if len(pod["annotations"]) > 1] == [
        "member-check"]


def test_chart_jobs__the_check_gets_no_sidecar_unless_the_values_ask_for_one():
    def asked(values):
        [pod] = [one["spec"]["template"]["metadata"] for one in checks(render(values))]
        return pod["labels"]["sidecar.istio.io/inject"], pod["annotations"]["linkerd.io/inject"]

    assert asked({}) == ("false", "disabled")
    assert asked({"jobs": {"podLabels": {"sidecar.istio.io/inject": "true"},
                           "podAnnotations": {"linkerd.io/inject": "enabled"}}}) == ("true", "enabled")


def test_chart_jobs__a_second_schedule_leaves_out_the_bucket():
    objects = render({"backup": {"enabled": True, "timeoutSeconds": 60, "second": {"schedule": "47 * * * *"}}})
    found = []
    for name in ("caisson-backup", "caisson-backup-2"):
        cron = objects["CronJob", name]["spec"]
        job = cron["jobTemplate"]["spec"]
        found.append((cron["schedule"], job["activeDeadlineSeconds"], job["template"]["spec"]["containers"][0]["args"]))
    command = ["backup", "create", "/backup", "--yes"]
    assert found == [("17 2 * * *", 60, [*command, "--keep=14"]),
                     ("47 * * * *", 60, [*command, "--keep=48", "--without-bucket"])]


def test_chart_jobs__the_bucket_is_encrypted_only_if_asked():
    [plain], [encrypted] = (files(render({"bucket": {**BUCKET, **more}}))["bucket.yaml"]
                            for more in ({}, {"encryption": "aws:kms", "kmsKey": "alias/images"}))
    assert sorted(plain) == ["endpoint", "kind", "name", "region"]
    assert encrypted == {**plain, "encryption": "aws:kms", "kms_key": "alias/images"}


def test_chart_jobs__the_check_needs_nothing_that_the_first_sync_lacks():
    [job] = checks(render(EVERYTHING))
    pod = job["spec"]["template"]["spec"]
    [present, ca], [_, _, _, password] = pod["volumes"], pod["containers"][0]["env"]
    needed = [one for source in present["projected"]["sources"] for one in source.values()]
    assert all(one["optional"] for one in (*needed, ca["secret"], password["valueFrom"]["secretKeyRef"]))
    assert "serviceAccountName" not in pod
    assert not checks(render({"memberCheck": {"enabled": False}}))


def test_chart_jobs__the_check_lets_no_member_lose_its_pod(fresh_cluster, run, tmp_path):
    """The members are node-1 to node-3, so they need five pods."""
    def check(counts, values=None, name="node", cluster_id=None):
        """Goes through revisions with these numbers of pods. Returns how the check before the last one ends."""
        folder = tmp_path / os.urandom(4).hex()
        folder.mkdir()
        if cluster_id:
            (folder / "cluster-id").write_text(cluster_id)
        for count in counts[:-1]:
            for (kind, _), one in render({"replicaCount": count}).items():
                for file, text in one["data"].items() if kind == "ConfigMap" else ():
                    (folder / file).write_text(text)
        objects = render({"fullnameOverride": name, "replicaCount": counts[-1], **(values or {})})
        [container] = [one["spec"]["template"]["spec"]["containers"][0] for one in checks(objects)]
        args = [one.replace("/etc/caisson", str(folder)) for one in container["args"]]
        return run(*args, "--server", cluster.url(1), "--wait=0",
                   env={**os.environ, "CAISSON_USER": cluster.admin[0], "CAISSON_PASSWORD": cluster.admin[1]})

    def codes(*histories, **more):
        return [check(counts, **more).returncode for counts in histories]

    cluster = fresh_cluster()
    ours = cluster.status(1)["cluster"]
    assert codes([5, 5], [3, 5], [5, 3], [3, 3]) == [0, 0, 2, 2]
    assert "would have no pod: node-3. " in check([5, 3]).stderr
    assert codes([5, 3], name="other") == [5]
    assert codes([5, 1], values={"recovery": {"of": ours}}) == [0]
    assert codes([5, 1], values={"recovery": {"of": ID}}) == [2]
    assert codes([5, 5], values={"voters": 5}) == [0]
    refused = check([5, 5], {"voters": 3})
    assert refused.returncode == 2 and "first run `caisson node update node-3 --votes no`. " in refused.stderr

    cluster.kill(2)
    cluster.kill(3)
    caisson.wait_until(lambda: not cluster.status(1)["has_quorum"], 30, "no majority")
    assert codes([3, 3], [5, 3]) == [0, 5]
    assert codes([5, 1], values={"recovery": {"of": ID}}) == [5]

    cluster.kill(1)
    assert codes([3], [3, 3], [1, 3], [3, 0, 3], [3, 1], [3, 0, 1]) == [0, 0, 0, 0, 5, 5]
    assert [codes([3, 1], values={"recovery": {"of": of}}, cluster_id=ours) for of in (ours, ID)] == [[0], [5]]


@pytest.mark.parametrize("before, after, code", [
    ("join: {peers: [a, b, c]}", {}, 2),  # The chart of 0.11.
    ("join: {peers: [a, b, c]}", {"plainHttp": True}, 0),
    ("join: {peers: [a, b, c]}", {"plainHttp": False}, 0),
    ("join: {peers: [a, b, c]}", {"existingSecret": "ours"}, 0),
    ({"plainHttp": True}, {}, 2), ({"existingSecret": "ours"}, {}, 0), ({}, {}, 0), (None, {}, 0)])
def test_chart_jobs__the_check_lets_no_release_leave_plain_http_unasked(run, tmp_path, before, after, code):
    if before is not None:
        (tmp_path / "caisson.yaml").write_text(
            before if isinstance(before, str) else config_of(render({"tls": before})))
    [job] = checks(render({"tls": after}))
    [container] = job["spec"]["template"]["spec"]["containers"]
    args = [one.replace("/etc/caisson", str(tmp_path)) for one in container["args"]]
    port = caisson.free_base_port()
    try:
        done = run(*args, "--server", f"http://127.0.0.1:{port + 1}")
    finally:
        caisson.release_base_port(port)
    assert done.returncode == code and ("tls.plainHttp=true" in done.stderr) == bool(code), done.stderr


def test_chart_jobs__backups_are_made_unless_they_are_turned_off(cluster, run, tmp_path):
    objects = render({})
    claim = objects["PersistentVolumeClaim", "caisson-backup"]
    assert claim["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
    pod = objects["CronJob", "caisson-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    assert pod["volumes"][0]["persistentVolumeClaim"] == {"claimName": "caisson-backup"}
    done = run(*(tmp_path if word == "/backup" else word for word in pod["containers"][0]["args"]), env={
        **os.environ, "CAISSON_URL": cluster.url(1), "CAISSON_USER": "admin", "CAISSON_PASSWORD": cluster.admin[1]})
    assert done.returncode == 0 and run("backup", "verify", tmp_path).returncode == 0, done.stderr
    assert not [name for _, name in render(NO_BACKUP) if "backup" in name or "claim" in name]


def test_chart_jobs__prometheus_gets_a_robot_unless_it_has_a_login():
    def secrets(objects):
        [scrape] = objects["ServiceMonitor", "caisson"]["spec"]["endpoints"]
        return {one["name"] for one in scrape["basicAuth"].values()}

    objects = render(WATCHED)
    assert secrets(objects) == {"caisson-prometheus"}
    assert objects["CronJob", "caisson-prometheus"]["spec"]["jobTemplate"]["spec"]["template"] == objects[
        "Job", "caisson-prometheus"]["spec"]["template"]
    own = render({"metrics": {"serviceMonitor": {"enabled": True, "loginSecret": "ours"}}})
    assert secrets(own) == {"ours"} and not [name for _, name in own if "prometheus" in name]

    robots = [{"kind": "robot", "name": name, "person": "admin"} for name in "ab"]
    pruned = files(render(WATCHED | {"settings": {"documents": robots, "prune": True}}))["settings.yaml"]
    assert [one["name"] for one in pruned] == ["a", "b", "helm-prometheus"]
    assert files(render(WATCHED | {"settings": {"documents": [PATTERN], "prune": True}}))["settings.yaml"] == [PATTERN]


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
    assert render({"settings": {"prune": True}}) == render({})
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
    ({"bucket": {"store": "both"}}, "a bucket requires bucket.url"),
    ({"bucket": {**BUCKET, "existingSecret": ""}}, "need a key or a role"),
    ({"bucket": {**BUCKET, "role": "instance"}}, "either a key or a role"),
    ({"bucket": BUCKET, "config": {"bucket_credentials": "/key"}}, "config.bucket_credentials is also set"),
    ({"bucket": BUCKET, "settings": {"documents": [{"kind": "bucket"}]}}, "and bucket.url define a bucket"),
    ({"bucket": JOBS["bucket"], "settings": {"documents": [{"kind": "replication"}]}}, "move bucket.store"),
    ({"settings": {"documents": [{"name": "web"}]}}, "kind"),
    ({"backup": {"keep": 0}}, "/backup/keep"),
    ({"backup": {**JOBS["backup"], "second": {"schedule": "0 * * * *"}}}, "remove backup.withoutBucket"),
    ({"leaseSync": {"enabled": True}}, "set leaseSync.registries"),
    ({"scanWorkers": {"enabled": True}}, "requires scanWorkers.image"),
], ids=lambda value: value if isinstance(value, str) else "")
def test_chart_jobs__refuses(values, words):
    done = call("helm", "template", "caisson", CHART, "-f", "-", text=json.dumps(values))
    assert done.returncode != 0 and words in done.stderr, done.stderr
