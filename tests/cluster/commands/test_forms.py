"""Every option, field and key takes the same forms of sizes, durations and times."""
import json
import subprocess

import pytest

import command
from caisson import Cluster, wait_until

SIZES = {"500GB": 500 * 10**9, "2 GiB": 2 << 30, "4096kB": 4096000, "3000000": 3000000}
DURATIONS = {"2w": "14d", "1d12h": "36h", "1200000ms": "20m"}  # And how settings show them.


@pytest.fixture(scope="module")
def node(binary):
    assert binary
    cluster = Cluster(nodes=1, extra="remote_networks: [127.0.0.1]\nscrub_rate: 20 MB\nquarantine_days: 2w\n")
    wait_until(lambda: cluster.status(1)["level"] >= 7, 30, "the node announced its level")
    yield cluster
    cluster.close()


def run(node, *arguments, code=0):
    return command.run(node, *arguments, code=code, node=1)


def call(node, method, path, body=None):
    answer = node.call(1, f"/api/v1/{path}", method, body)
    assert answer.status in (200, 201, 202, 204), answer
    return answer.json() if answer.status != 204 else None


def setting(node, kind, key, value):
    return next(one for one in call(node, "GET", "config")["settings"][kind] if one.get(key) == value)


def put_pipeline(node, name, gate):
    call(node, "PUT", f"pipelines/{name}", {"stages": [
        {"name": "dev", "repos": f"{name}-dev/*", "write": "open"},
        {"name": "prod", "repos": f"{name}-prod/*", "write": "promotion-only", "from": "dev",
         "gates": [{"id": "gate", **gate}]}]})


@pytest.mark.parametrize("text", SIZES)
def test_sizes(node, tmp_path, text):
    name = f"s{SIZES[text]}"
    run(node, "quota", "create", f"{name}-quota-option/**", "--bytes", text)
    run(node, "cache", "create", f"{name}-cache-option/**", "--bytes", text)
    for kind in "quota", "cache":
        call(node, "PUT", f"{kind}s", {"repositories": f"{name}-{kind}-field/**", "max_bytes": text})
        (tmp_path / f"{kind}s.yaml").write_text(f"{{kind: {kind}, name: {name}-{kind}-file/**, max_bytes: {text}}}")
    run(node, "apply", "-f", str(tmp_path))
    run(node, "config", "diff", "-f", str(tmp_path))
    quotas = call(node, "GET", "quotas")["quotas"]
    assert [one["max_bytes"] for one in quotas if one["repositories"].startswith(name + "-")] == [SIZES[text]] * 6
    call(node, "PUT", f"remotes/{name}", {"upstream": "http://127.0.0.1:9", "serves": [], "keep": {"bytes": text}})
    assert setting(node, "remotes", "name", name)["keep"]["bytes"] == SIZES[text]
    run(node, "scrub", "run", "--rate", text)
    call(node, "POST", "scrub", {"bytes_per_second": text})
    put_pipeline(node, name, {"type": "size", "maxImage": text})


@pytest.mark.parametrize("text", DURATIONS)
def test_durations(node, text):
    name = f"d{text}"
    run(node, "gc", "update", "--untagged", text, "--repositories", f"{name}/**", "--force")
    assert setting(node, "untagged", "repositories", f"{name}/**")["kept"] == DURATIONS[text]
    call(node, "PUT", f"remotes/r{name}", {"upstream": "http://127.0.0.1:9", "serves": [], "fresh": text})
    assert setting(node, "remotes", "name", f"r{name}")["fresh"] == DURATIONS[text]
    run(node, "join-token", "create", "--for", text)
    call(node, "POST", "join-tokens", {"ttl_ms": text})
    put_pipeline(node, name, {"type": "soak", "min": text})
    run(node, "stage", "freeze", "prod", "--pipeline", name, "--for", text, "--reason", "a test")


@pytest.mark.parametrize("wait, is_valid", [(30, True), ("30s", True), ("1m", True), ("2m", False), ("soon", False)])
def test_seconds_to_wait(node, wait, is_valid):
    body = {"pipeline": "none", "to": "prod", "items": [{"repo": "none/web", "tag": "1"}], "wait": wait}
    for answer in (node.call(1, "/api/v1/promotions", "POST", body),
                   node.call(1, f"/api/v1/promotions/{'0' * 26}?wait={wait}")):
        assert ("wait must be" in answer.error()[1]) != is_valid, answer


def test_a_directory_is_stored_in_forms_that_older_members_read(node):
    call(node, "PUT", "directories/corp", {"url": "ldaps://127.0.0.1:9", "base": "dc=corp", "offline": "1w",
                                           "recheck": "90s"})
    stored = setting(node, "directories", "name", "corp")
    call(node, "DELETE", "directories/corp")
    assert (stored["offline"], stored["recheck"]) == ("7d", "90s")


@pytest.mark.parametrize("text", ["1w2d", "2020-01-01T01:00:00+01:00"])
def test_past_times(node, text):
    call(node, "PUT", "quotas", {"repositories": "past/**", "max_tags": len(text)})
    assert "past/**" in run(node, "audit", "list", "--since", text)
    assert "past/**" in json.dumps(call(node, "GET", f"audit/entries?since={text}&n=1000"))
    call(node, "GET", f"deleted?repository=past/web&since={text}")
    run(node, "tag", "list", "past/web", "--deleted", "--since", text)


@pytest.mark.parametrize("line, is_valid", [
    ("drain_seconds: 2m", True), ("drain_seconds: 120", True), ("drain_seconds: 1500ms", False),
    ("drain_seconds: 2h", False), ("workers: 2s", False), ("log_segment_size: 8MB", True),
    ("log_segment_size: 8M", False)])
def test_keys_of_the_configuration(binary, tmp_path, line, is_valid):
    file = tmp_path / "caisson.yaml"
    file.write_text(f"data_dir: {tmp_path}\nlisten: 127.0.0.1:0\n{line}\nunknown: 1\n")
    said = subprocess.run([binary, "serve", "--config", file, "--check"], capture_output=True, text=True, timeout=60,
                          check=False).stderr
    # The first bad line is reported.
    assert ("unknown" if is_valid else line.split(":")[0]) in said and ("must be" in said) != is_valid, said
