"""Bodies of the API: a member with the wrong type or an unknown name is refused by its name, and never treated as
missing. The table is docs/openapi.yaml itself."""
import copy
import json
import pathlib

import pytest

from api import put_json
from openapi import DIGEST, GOOD, PLACES, fill
from pipelines import ask, new_pipeline

API = "/api/v1"
INPUTS = {"string": [5, ["x"], {"x": "x"}, True], "integer": ["1", 1.5, [1], True],
          None: [["x"], {"x": "x"}, True],  # Text or a number.
          "boolean": ["true", 1, []], "array": ["x", {"x": "x"}, 5, True], "object": [["x"], "x", 5]}


def resolve(document, schema):
    while "$ref" in schema:
        schema = document["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]
    return schema


def wrong_values(schema):
    """The values that have none of the types that the schema allows."""
    is_text_or_list = [one.get("type") for one in schema.get("oneOf", [])] == ["string", "array"]
    return [5, [5], {"x": "x"}, True] if is_text_or_list else INPUTS[schema.get("type")]


def changed(value, path, new):
    """Returns a copy with a new value of the member at the path."""
    out = copy.deepcopy(value)
    inner = out
    for step in path[:-1]:
        inner = inner[step]
    inner[path[-1]] = new
    return out


def inner(value, path):
    for step in path:
        value = value[step]
    return value


def bad_bodies(document, schema, body, path=()):
    """Returns (name that the message must contain, body) for every possible error below the path."""
    schema = resolve(document, schema)
    if schema.get("type") == "array":
        for wrong in INPUTS[resolve(document, schema["items"])["type"]]:
            yield path[-1].removesuffix("s"), changed(body, (*path, 0), wrong)
        yield from bad_bodies(document, schema["items"], body, (*path, 0))
    for name, member in schema.get("properties", {}).items():
        if member.get("readOnly"):  # OpenAPI defines such a member only for responses.
            continue
        for wrong in wrong_values(resolve(document, member)):
            yield name, changed(body, (*path, name), wrong)
        yield f"did you mean {name}?", changed(body, (*path, name + "q"), 1)
        if name in inner(body, path):
            yield from bad_bodies(document, member, body, (*path, name))
    if "additionalProperties" in schema:
        for wrong in (5, ["x"], True):
            yield path[-1], changed(body, (*path, next(iter(inner(body, path)))), wrong)


def test_members_of_the_wrong_type_are_refused_by_name(cluster):
    document = cluster.call(1, f"{API}/openapi.json").json()
    assert put_json(cluster, 1, f"{API}/robots/{PLACES['robot']}", {"person": cluster.admin[0]}).status == 201
    seen, wrong = set(), []
    for pattern, methods in document["paths"].items():
        for method, call in methods.items():
            if method == "parameters" or "application/json" not in call.get("requestBody", {}).get("content", {}):
                continue
            schema = resolve(document, call["requestBody"]["content"]["application/json"]["schema"])
            if "properties" not in schema:  # Pipelines and drills: documents with their own tests.
                continue
            seen.add(call["operationId"])
            for name, body in bad_bodies(document, schema, GOOD[call["operationId"]]):
                answer = cluster.call(1 + len(wrong) % 3, fill(pattern, PLACES), method.upper(), body)
                if answer.status != 400 or name not in answer.error()[1]:
                    wrong.append((call["operationId"], name, json.dumps(body), answer))
    assert not wrong, "\n".join(map(str, wrong))
    assert seen == GOOD.keys()


def test_a_condition_or_scope_that_is_empty_is_none(cluster):
    """Sent if a shell variable is not set."""
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 1}]}])
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 1, name, "dev", "test", "1.0").status == 200
    one = f"{API}/promotions/{ask(cluster, 2, name, 'test', 'prod', '1.0', wait=0).json()['id']}"
    for plan in ("", None, [DIGEST]):
        for call, body in (("approvals", {"decision": "approve"}), ("overrides", {"gates": ["4eyes"], "reason": "x"})):
            answer = put_json(cluster, 3, f"{one}/{call}", {**body, "plan_hash": plan}, "POST")
            assert answer.status == 400 and "plan_hash" in answer.error()[1], (plan, answer)
    for scope in ({"repositories": ""}, {"stage": "", "pipeline": ""}, {"repositories": "Prod/**"}):
        answer = put_json(cluster, 1, f"{API}/holds", {**scope, "reason": "x", "for": "5m"}, "POST")
        assert answer.status == 400, (scope, answer)
    misspelt = put_json(cluster, 2, f"{API}/holds", {"stage": "prdo", "reason": "x"}, "POST")
    assert misspelt.status == 400 and 'no pipeline has a stage "prdo"' in misspelt.error()[1], misspelt
    assert cluster.call(2, f"{API}/holds").json()["holds"] == []
    everywhere = put_json(cluster, 3, f"{API}/holds", {"stage": "prod", "reason": "x", "for": "5m"}, "POST")
    assert everywhere.status == 201, everywhere
    assert cluster.call(1, f"{API}/holds/{everywhere.json()['id']}", "DELETE").status == 204


@pytest.mark.parametrize("query, name", [("promotions?state=commited", "committed"),
                                         ("leases?repository=dev/Web", "repository"), ("promotions?n=x", "n ")])
def test_a_filter_that_matches_nothing_is_refused(cluster, query, name):
    answer = cluster.call(1, f"{API}/{query}")
    assert answer.status == 400 and name in answer.error()[1], answer
    assert cluster.call(2, f"{API}/promotions?state=committed&n=1").status == 200


def test_what_clients_send_beside_it_is_taken(cluster):
    """null for omitted members, a user in the format of GET, and text that was cut within an emoji."""
    name = "documents-user"
    made = put_json(cluster, 1, f"{API}/users/{name}",
                    {"password": "long enough", "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]})
    assert made.status == 201, made
    shown = cluster.call(2, f"{API}/users/{name}").json()
    assert put_json(cluster, 3, f"{API}/users/{name}", shown).status == 200
    renamed = put_json(cluster, 3, f"{API}/users/{name}", {**shown, "name": "other"})
    assert renamed.status == 400 and "names cannot be changed" in renamed.error()[1], renamed
    assert cluster.call(1, f"{API}/users/{name}", "DELETE").status == 204
    quota = {"repositories": "nowhere/**", "max_bytes": 5000, "max_tags": None}
    assert put_json(cluster, 1, f"{API}/quotas", quota).json() == quota
    assert cluster.call(2, f"{API}/quotas?repositories=nowhere/**", "DELETE").status == 204
    body = b'\xef\xbb\xbf{"pipeline": null, "repositories": "nowhere/**", "reason": "incident \\ud83d", "for": "5m"}'
    held = cluster.call(2, f"{API}/holds", "POST", body, {"Content-Type": "application/json"})
    assert held.status == 201, held
    assert cluster.call(1, f"{API}/holds").json()["holds"][0]["reason"] == "incident \ufffd"
    assert cluster.call(1, f"{API}/holds/{held.json()['id']}", "DELETE").status == 204


KEYS = """keys:
  ci:
    pem: |
      -----BEGIN PUBLIC KEY-----
      MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEvS86ECLpGSvwqgvvvjG89a12VFP6
      qq5bXI4dTtiQXyO0rCkzjmzTBguMGp9c1zbp8NbOJQXLLTSoXk2dFZddpQ==
      -----END PUBLIC KEY-----
"""
PIPELINE = """kind: pipeline
name: shop
stages:
- {{name: dev, repositories: "dev/shop/*", write: open}}
- name: prod
  repositories: prod/shop/*
  write: promotion-only
  from: dev
  gates:
  - {{id: coverage, type: {gate}}}
"""


@pytest.mark.parametrize("text, words", [
    ("", "is empty"), ("# later\n", "is empty"),
    ("name: shop\nname: shop\n", "line 2"), ("---\n".join([PIPELINE.format(gate="soak, min: 1h")] * 2), "twice"),
    (PIPELINE.format(gate="size, max_images: 1GiB"), "did you mean max_image?")])
def test_files_that_are_refused(run, tmp_path, text, words):
    path = tmp_path / "shop.yaml"
    path.write_text(text)
    done = run("config", "lint", "-f", path)
    assert done.returncode == 64 and words in done.stderr, done


def test_a_pipeline_as_json_dumps_writes_it(run, tmp_path):
    question = {"id": "go", "text": "ship it? \U0001f680", "answer": "yes"}
    gate = {"id": "ask", "type": "checklist", "questions": [question]}
    pipeline = {"kind": "pipeline", "name": "shop", "stages": [
        {"name": "dev", "repositories": "dev/shop/*", "write": "open"},
        {"name": "prod", "repositories": "prod/shop/*", "write": "promotion-only", "from": "dev", "gates": [gate]}]}
    path = pathlib.Path(tmp_path / "shop.json")
    path.write_text(json.dumps(pipeline, indent=1))
    assert "\\ud83d" in path.read_text()
    done = run("config", "lint", "-f", path)
    assert done.returncode == 0, done


def test_a_condition_in_yaml_compares_numbers(run, tmp_path):
    """The gate's message shows the value's type: 0.75 is a number, and True is not."""
    path = tmp_path / "shop.yaml"
    gate = "attestation, predicate_type: 'https://x.example/y', conditions: [{{pointer: /a, op: '>=', value: {}}}]"
    for value, code in (("0.75", 0), ("-1", 0), ("1e3", 0), ("True", 64), ("~", 64), ("[1]", 64)):
        path.write_text(PIPELINE.format(gate=gate.format(value)) + KEYS)
        done = run("config", "lint", "-f", path)
        assert done.returncode == code, (value, done)
