"""Requests to the management API that tests of many subjects make."""
import base64
import json
import urllib.parse

from caisson import expect

API = "/api/v1"
NODES = (1, 2, 3)


def put_json(cluster, node, path, document, method="PUT", headers=None, auth=True):
    return cluster.call(node, path, method, json.dumps(document).encode(),
                        {"Content-Type": "application/json", **(headers or {})}, auth=auth)


def get_json(cluster, node, path, auth=True, status=200):
    answer = cluster.call(node, f"{API}/{path}", auth=auth)
    assert answer.status == status, answer
    return answer.json()


def pages(cluster, path, key, auth=True):
    """Returns all entries, with each page from the next node."""
    entries, last, node = [], "", 0
    while last is not None:
        answer = get_json(cluster, 1 + node % 3, f"{path}&last={urllib.parse.quote(last)}", auth)
        entries += answer[key]
        last, node = answer["last"], node + 1
        assert node < 100
    return entries


def expect_json(answer):
    expect(answer, 200)
    return answer.json()


def next_event(answer):
    """Returns (kind, data) of the next event; skips comments."""
    kind = data = None
    while True:
        line = answer.readline().decode().rstrip("\n")
        if line.startswith("event: "):
            kind = line[7:]
        elif line.startswith("data: "):
            data = line[6:]
        elif line == "" and kind is not None:
            return kind, data


def change(cluster, method, path, body=None, node=1, **more):
    answer = cluster.call(node, path, method, body, **more)
    assert answer.status < 300, answer
    return answer


def basic(login):
    return {"Authorization": "Basic " + base64.b64encode(":".join(login).encode()).decode()}
