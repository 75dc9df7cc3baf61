"""Server-sent events about a promotion: one for each change, and then the end."""
import base64
import http.client
import json
import urllib.parse

from api import next_event, put_json
from pipelines import PROMOTIONS, ask, new_approver, new_pipeline


def follow(cluster, node, path, auth=None):
    """Returns the connection and its answer, to be read as it arrives."""
    parts = urllib.parse.urlsplit(cluster.url(node))
    connection = http.client.HTTPConnection(parts.hostname, parts.port, timeout=60)
    token = base64.b64encode(":".join(auth or cluster.admin).encode()).decode()
    connection.request("GET", path + "?watch=1", headers={"Authorization": "Basic " + token})
    return connection, connection.getresponse()


def test_events_tell_each_change_at_every_node(cluster):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 2}]}])
    people = [new_approver(cluster, person + name, f"prod/{name}/**") for person in ("ann", "ben")]
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 2, name, "dev", "test", "1.0").status == 200
    path = f"{PROMOTIONS}/{ask(cluster, 1, name, 'test', 'prod', '1.0', wait=0).json()['id']}"
    follows = [follow(cluster, node, path) for node in (1, 2, 3)]
    try:
        for _, answer in follows:
            assert answer.status == 200 and answer.headers["Content-Type"] == "text/event-stream"
            kind, data = next_event(answer)
            assert kind == "promotion" and json.loads(data)["state"] != "committed", data
        for person in people:
            done = put_json(cluster, 3, path + "/approvals", {"decision": "approve"}, "POST",
                            auth=person)
            assert done.status in (200, 202), done
        for _, answer in follows:
            seen = []
            kind, data = next_event(answer)
            while kind == "promotion":
                seen.append(json.loads(data))
                kind, data = next_event(answer)
            assert (kind, data) == ("end", "closed")
            assert seen[-1]["state"] == "committed" and answer.read() == b"", seen
    finally:
        for connection, _ in follows:
            connection.close()
    assert cluster.call(1, f"{PROMOTIONS}/01KAEXAMP1E0000000000000AB?watch=1").status == 404
    closed, answer = follow(cluster, 2, path)
    assert next_event(answer)[0] == "promotion" and next_event(answer) == ("end", "closed")
    closed.close()
    assert cluster.call(2, path + "?watch=1", "HEAD").status == 200


def test_it_ends_with_the_right_to_see_it(cluster):
    name = new_pipeline(cluster, [{"id": "4eyes", "type": "approvals", "rules": [{"min": 2}]}])
    person = new_approver(cluster, "eve" + name, f"prod/{name}/**")
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    assert ask(cluster, 2, name, "dev", "test", "1.0").status == 200
    path = f"{PROMOTIONS}/{ask(cluster, 1, name, 'test', 'prod', '1.0', wait=0).json()['id']}"
    connection, answer = follow(cluster, 3, path, person)
    try:
        assert next_event(answer)[0] == "promotion"
        assert cluster.call(1, f"/api/v1/users/{person[0]}", "DELETE").status == 204
        comments = 0  # There is one every ten seconds, the first perhaps before the right had ended.
        while (line := answer.readline()) != b"event: end\n":
            comments += line.startswith(b": ")
            assert line and comments < 2, "it goes on"
    finally:
        connection.close()
