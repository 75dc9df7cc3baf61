"""Candidates: the same images are the same candidate in every stage; and the gates for checklists and base images."""
import threading

from api import put_json
from command import admin_env
from pipelines import new_name

API = "/api/v1"


def test_a_release_set_is_followed_through_its_stages(cluster, run):
    name = new_name()
    made = put_json(cluster, 1, f"{API}/pipelines/{name}", {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "test", "repos": f"test/{name}/*", "write": "promotion-only", "from": "dev"},
        {"name": "prod", "repos": f"prod/{name}/*", "write": "promotion-only", "from": "test",
         "gates": [{"id": "ticket", "type": "checklist", "questions": [
             {"id": "ticket", "text": "which change is it?", "answer": "CHG-#"}]}]}]})
    assert made.status == 200, made
    images = [f"dev/{name}/{part}:1.0" for part in ("api", "web")]
    for part in ("api", "web"):
        cluster.push_image(1, f"dev/{name}/{part}", "1.0", name + part)
    body = {"pipeline": name, "name": "first", "items": [
        {"repo": image.split(":")[0], "tag": "1.0"} for image in reversed(images)]}
    candidate = put_json(cluster, 2, f"{API}/candidates", body, "POST")
    assert candidate.status == 201, candidate
    candidate = candidate.json()["id"]
    done = run("promote", *images, "--to", "test", "--wait", "20s", env=admin_env(cluster, 3))
    assert done.returncode == 0, (done.stdout, done.stderr)
    listed = cluster.call(2, f"{API}/candidates?pipeline={name}").json()["candidates"]
    assert [(one["id"], one["name"]) for one in listed] == [(candidate, "first")], listed
    assert [stage["name"] for stage in listed[0]["stages"] if stage["is_complete"]] == ["dev", "test"]

    common = ("promote", "--candidate", candidate, "--pipeline", name, "--to", "prod")
    for answer in ((), ("--answer", "ticket=soon")):
        refused = run(*common, *answer, env=admin_env(cluster, 1))
        assert refused.returncode == 2, refused.stdout
        assert "which change is it?" in refused.stdout and "--answer ticket=CHG-#" in refused.stdout
    done = run(*common, "--answer", "ticket=CHG-1042", "--wait", "20s", env=admin_env(cluster, 1))
    assert done.returncode == 0, (done.stdout, done.stderr)
    shown = run("candidate", "show", candidate, "--pipeline", name, env=admin_env(cluster, 3))
    assert f"prod/{name}/web" in shown.stdout and "1.0" in shown.stdout, shown.stdout
    assert "dev, test, prod" in run("candidate", "list", "--pipeline", name, env=admin_env(cluster, 2)).stdout


def test_bad_candidates_are_told_what_is_wrong(cluster):
    name = new_name()
    for body, word in (({}, "items"), ({"pipeline": name, "items": [{"repo": "dev/x/y", "tag": "1"}]},
                                       "tag"), ({"items": [], "pipeline": name}, "items"),
                       ({"items": [{"repo": "a", "of": 1}], "pipeline": name}, "of")):
        answer = put_json(cluster, 1, f"{API}/candidates", body, "POST")
        assert answer.status in (400, 404) and word in str(answer.json()), (body, answer)
    assert cluster.call(1, f"{API}/candidates").status == 400
    assert cluster.call(1, f"{API}/candidates?pipeline={name}").status == 404


def test_readers_of_the_lock_never_see_half_a_release_set(cluster):
    """Two separate pulls may happen before and after a commit; the lock file is one consistent view."""
    name, rounds = new_name(), 12
    made = put_json(cluster, 1, f"{API}/pipelines/{name}", {"pipeline": name, "stages": [
        {"name": "dev", "repos": f"dev/{name}/*", "write": "open"},
        {"name": "test", "repos": f"test/{name}/*", "write": "promotion-only", "from": "dev"}]})
    assert made.status == 200, made
    sets = {}
    for number in range(rounds):
        for part in ("api", "web"):
            digest = cluster.push_image(1, f"dev/{name}/{part}", f"{number}", f"{name}{part}{number}")
            sets[digest] = number
    seen, wrong, stop = set(), [], threading.Event()

    def read(node):
        while not stop.is_set():
            images = cluster.call(node, f"{API}/environments/test/lock?pipeline={name}&tag=stable"
                                  ).json()["images"]
            numbers = [sets[image["digest"]] for image in images]
            seen.update(numbers)
            if len(numbers) not in (0, 2) or len(set(numbers)) > 1:
                wrong.append(numbers)

    readers = [threading.Thread(target=read, args=[node]) for node in (1, 2, 3)]
    for reader in readers:
        reader.start()
    try:
        for number in range(rounds):
            body = {"pipeline": name, "to": "test", "wait": 20, "items": [
                {"repo": f"dev/{name}/{part}", "tag": f"{number}", "tags": ["stable"]}
                for part in ("api", "web")]}
            done = put_json(cluster, number % 3 + 1, f"{API}/promotions", body, "POST")
            assert done.status == 200, done
    finally:
        stop.set()
        for reader in readers:
            reader.join()
    assert not wrong, wrong
    assert len(seen) > rounds // 2, seen
