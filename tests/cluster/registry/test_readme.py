"""A repository's README and the history of a tag, in the API."""
import uuid
from concurrent.futures import ThreadPoolExecutor

import caisson
from artifacts import push_artifact

API = "/api/v1/repositories"
DESCRIPTION = "org.opencontainers.image.description"


def get(cluster, path):
    answer = cluster.call(2, f"{API}/{path}")
    caisson.expect(answer, 200)
    return answer.json()


def test_an_attached_readme_comes_before_the_description_and_outlasts_pushes(cluster):
    name = f"readme/{uuid.uuid4().hex}"
    assert cluster.call(1, f"{API}/{name}/readme").status == 404
    cluster.push_image(1, name, "0", name)
    assert get(cluster, f"{name}/readme") == {"source": None, "text": "", "tree": [], "is_cut": False}
    image = push_artifact(cluster, name, b"1", caisson.CONFIG, "1", annotations={DESCRIPTION: "The shop"})
    assert get(cluster, f"{name}/readme")["text"] == "The shop"
    push_artifact(cluster, name, b"# plain", artifactType="text/plain", subject=image)
    assert get(cluster, f"{name}/readme")["tree"] == [{"element": "pre", "children": ["# plain"]}]
    push_artifact(cluster, name, b"old", artifactType="text/markdown", subject=image)
    attached = push_artifact(cluster, name, "# Café".encode("utf-16"), artifactType="text/markdown", subject=image)
    push_artifact(cluster, name, b"a log", artifactType="text/plain", subject=image)
    push_artifact(cluster, name, b"2", caisson.CONFIG, "2", annotations={DESCRIPTION: "The new shop"})
    assert get(cluster, f"{name}/readme") == {
        "source": {"tag": "1", "digest": image["digest"], "attachment": attached["digest"]}, "text": "# Café",
        "tree": [{"element": "heading", "level": 1, "children": ["Café"]}], "is_cut": False}
    assert cluster.call(1, f"{API}/{name}/readme", auth=None).status == 401


def test_a_readme_beyond_the_limits_says_why(cluster):
    name = f"readme/{uuid.uuid4().hex}"
    image = push_artifact(cluster, name, b"1", caisson.CONFIG, "1", annotations={DESCRIPTION: "The shop"})
    push_artifact(cluster, name, b"a" * (2**20 + 1), artifactType="text/markdown", subject=image)
    found = get(cluster, f"{name}/readme")
    assert found["text"] == "The shop"
    assert found["attachment_problem"] == "the README that is attached to 1 is larger than the limit of 1 MiB"

    nested = "[" * 32000 + "]" * 32000 + "\n\n[a]: /b\n"
    push_artifact(cluster, name, nested.encode(), artifactType="text/markdown", subject=image)
    with ThreadPoolExecutor(8) as pool:
        first, *others = pool.map(lambda _: get(cluster, f"{name}/readme"), range(8))
    assert first["text"] == nested and "attachment_problem" not in first and others == [first] * 7
    # md4c 0.4.8 exceeds the limit on CPU time, and later versions parse the text at once.
    if first["tree"] == [{"element": "pre", "children": [nested]}]:
        assert "more than 1 s of CPU time" in first["markdown_problem"]
    else:
        assert first["tree"] == [{"element": "p", "children": [nested[:64000]]}] and "markdown_problem" not in first


def test_the_history_of_a_deleted_tag_comes_in_pages(cluster):
    name = f"history/{uuid.uuid4().hex}"
    digests = [cluster.push_image(1, name, "latest", f"{name}{number}") for number in range(3)]
    caisson.expect(cluster.call(1, f"{API}/{name}/tags?tag=latest", "DELETE"), 204)
    first = get(cluster, f"{name}/tags?tag=latest&history=true&n=2")
    rest = get(cluster, f"{name}/tags?tag=latest&history=true&n=2&last={first['last']}")
    history = first["history"] + rest["history"]
    assert rest["last"] is None and [one["digest"] for one in history] == digests[::-1]
    assert [one["deleted_by"] for one in history] == [cluster.admin[0], None, None]
    assert cluster.call(1, f"{API}/{name}/tags?history=true").status == 400
