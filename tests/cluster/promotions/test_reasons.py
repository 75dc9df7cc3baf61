"""Programs get codes and values, and what people wrote is shown as they wrote it."""
import concurrent.futures
import json
import os
import re

import pytest

import caisson
import command
import receiver
from api import API, NODES, put_json
from pipelines import ask, new_name, new_pipeline, stages


def detail(answer):
    return answer.json()["errors"][0]["detail"]


def test_the_program_and_the_documents_list_the_same_reasons(cluster):
    listed = re.findall(r"^ +X\((\w+)\)", (caisson.ROOT / "base/reason_code.h").read_text(), re.M)
    assert listed == re.findall(r"^\| `(\w+)` \|", (caisson.ROOT / "docs/reference/errors.md").read_text(), re.M)
    assert listed == cluster.call(1, f"{API}/openapi.json").json()["components"]["schemas"]["ErrorReason"]["enum"]
    used = {code for path in (caisson.ROOT / "node").rglob("*.c")
            for code in re.findall(r'(?:exchange_fail_as|response_refuse)\([^";]*"([A-Z_]+)"', path.read_text())}
    assert "CROSS_SITE" in used and used <= set(listed)


def test_every_node_gives_the_same_reason(cluster):
    name = new_pipeline(cluster)
    web = f"dev/{name}/web"
    digest = cluster.push_image(1, web, "1", name)
    command.run(cluster, "image", "quarantine", digest, "--block-pull", "--reason", "has a backdoor")
    for reason, code, method, path, body in [
            ("ROUTE_UNKNOWN", "NOT_FOUND", "GET", f"{API}/nothing", None),
            ("NOT_FOUND", "NOT_FOUND", "DELETE", f"{API}/groups/{name}", None),
            ("FIELD_UNKNOWN", "INVALID", "PUT", f"{API}/leases", {"colour": "blue"}),
            ("MANIFEST_UNKNOWN", "MANIFEST_UNKNOWN", "GET", f"/v2/{web}/manifests/2", None),
            ("DIGEST_INVALID", "DIGEST_INVALID", "GET", f"/v2/{web}/blobs/sha256:0", None),
            ("REFERENCED", "DENIED", "DELETE", f"/v2/{web}/blobs/{caisson.digest_of(cluster.image(name)[1])}", None),
            ("QUARANTINED", "DENIED", "GET", f"/v2/{web}/manifests/1", None),
            ("PROMOTION_ONLY", "DENIED", "PUT", f"/v2/test/{name}/web/manifests/1", {})]:
        for node in NODES:
            answer = cluster.call(node, path, method, body)
            assert (answer.error()[0], detail(answer)["reason"]) == (code, reason), answer
    assert set(detail(cluster.call(1, f"/v2/{web}/manifests/1"))) == {"hint", "request", "reason"}


@pytest.mark.parametrize("error, is_earlier", [
    ({"message": "in other words", "detail": {"reason": "ROUTE_UNKNOWN"}}, True),
    ({"message": "there is nothing at this path"}, False),
    ({"message": "there is nothing at this path", "detail": {"reason": "NOT_FOUND"}}, False)])
def test_a_command_reads_the_reason_and_not_the_sentence(run, error, is_earlier):
    with receiver.Receiver(receiver.Answer(404, json.dumps({"errors": [error]}).encode())) as server:
        done = run("image", "quarantine", caisson.digest_of(b""), "--reason", "bad",
                   "--dry-run", "--server", server.url)
    assert server.requests and done.returncode == 1, done
    assert ("runs a version that is too old" in done.stderr) == is_earlier, done


def test_only_the_remedy_gets_a_new_spelling(cluster):
    words = "moving the caisson environment; then run: caisson freeze lift now"
    name = new_pipeline(cluster)
    cluster.push_image(1, f"dev/{name}/web", "1", name)
    command.run(cluster, "stage", "freeze", "test", "--pipeline", name, "--reason", words)
    body = {"pipeline": name, "to": "test", "reason": words, "items": [{"repo": f"dev/{name}/web", "tag": "1"}]}
    stopped = put_json(cluster, 1, f"{API}/promotions", body, "POST")
    promotion = detail(stopped)
    assert promotion["reason"] == words and words in stopped.error()[1], stopped
    [gate] = [gate for gate in promotion["gates"] if gate.get("code") == "FROZEN"]
    assert "caisson hold delete" in gate["fix"] and "remedy" not in gate
    shown = command.run(cluster, "promote", f"dev/{name}/web:1", "--to", "test", code=2)
    assert words in shown and gate["fix"] in shown, shown
    assert ask(cluster, 1, new_name(), "dev", "test", "1").error()[1].endswith("`caisson apply -f FILE`")


def test_the_short_text_of_a_nested_gate_names_its_check(cluster):
    parts = [{"id": one, "type": "status", "contexts": [{"name": f"check {one}", "reporter": "ci"}]} for one in "ab"]
    name = new_pipeline(cluster, test={"gates": [{"id": "either", "type": "any", "gates": parts}]})
    cluster.push_image(1, f"dev/{name}/web", "1", name)
    gates = ask(cluster, 1, name, "dev", "test", "1", wait=0).json()["gates"]
    assert [gate["short"] for gate in gates if gate["id"] == "either"] == ["check a has not reported"]


@pytest.mark.slow
def test_errors_name_every_field_of_a_gate_as_files_do(cluster):
    name = new_name()

    def refusal(gate):
        document = stages(name, [{"id": "repos", **gate}])
        answer = put_json(cluster, 1, f"{API}/pipelines/{name}?dry_run=1", document)
        return answer.error()[1] if answer.status != 200 else ""

    sources = "".join(path.read_text() for path in (caisson.ROOT / "promotion/gates").glob("*.c"))
    said = []
    for kind in re.findall(r'struct gate_kind \w+ = \{\s*\.name = "([^"]+)"', sources):
        fields = re.search(r"allowed here: ([^;]*)", refusal({"type": kind, "colour": 1}))[1]
        said += [fields, refusal({"type": kind})]
        said += [refusal({"type": kind, field: value}) for field in fields.split(", ") for value in (-1, "?", [1])]
    assert any("gate repos: max_age" in text for text in said)
    assert [text for text in said if re.search(r"\b[a-z]+[A-Z][a-z]", text)] == []


def test_the_openapi_document_is_converted_once(fresh_cluster):
    node = fresh_cluster(nodes=1)

    def cpu_ticks():
        with open(f"/proc/{node.pid(1)}/stat") as stat:
            return sum(map(int, stat.read().split()[13:15]))

    def get(_):
        return node.call(1, f"{API}/openapi.json", auth=None).body

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        [document] = set(pool.map(get, range(8)))
    assert "paths" in json.loads(document)
    before = cpu_ticks()
    assert set(map(get, range(40))) == {document}
    assert (cpu_ticks() - before) / os.sysconf("SC_CLK_TCK") < 40 * 0.02  # A conversion takes about 0.06 s.
