"""The list of repositories: folders, orders, kinds and descriptions, and what it shows without a login."""
import contextlib
import json
import urllib.parse

import pytest

import caisson
from accounts import new_user
from api import API, get_json, pages, put_json
from artifacts import fill_folder, push_described


@contextlib.contextmanager
def public(cluster, pattern):
    grants, path = [{"actions": ["pull"], "repositories": pattern}], f"{API}/access/subjects/anonymous"
    assert put_json(cluster, 1, path, {"grant": grants}, "POST").status == 200
    try:
        yield
    finally:
        assert put_json(cluster, 1, path, {"revoke": grants}, "POST").status == 200


@pytest.fixture(name="top")
def fixture_top(cluster):
    return fill_folder(cluster)


def rows(cluster, top, query, auth=True):
    """The names below top, one from each page; those of folders end with a slash."""
    names, last = [], ""
    while last is not None:
        page = get_json(cluster, 1 + len(names) % 3, f"repositories?{query}&n=1&last={urllib.parse.quote(last)}", auth)
        (name,) = [one["name"] + "/" for one in page.get("folders", [])] + [one["name"] for one in page["repositories"]]
        names.append(name.removeprefix(top + "/"))
        last = page["last"]
        assert len(names) < 10
    return " ".join(names)


def test_folders_come_first_in_every_order(cluster, top):
    for query, wanted in (("", "team/ web/ api web"), ("reverse=true", "web/ team/ web api"),
                          ("order=size", "team/ web/ api web"), ("order=newest", "web/ team/ api web"),
                          ("order=tags&reverse=true", "web/ team/ web api"), ("order=pulls", "team/ web/ api web"),
                          ("kind=chart", "team/ web/"), ("kind=image", "team/ web"), ("kind=artifact", "api")):
        assert rows(cluster, top, f"folder={top}&{query}") == wanted, query
    assert rows(cluster, top, f"q={top}&order=size&reverse=true") == "web team/x/a team/x/b api web/docs"
    assert rows(cluster, top, f"folder={top}/web/") == "web/docs"
    assert get_json(cluster, 1, f"repositories?folder={top[:-1]}") == {"repositories": [], "last": None, "folders": []}
    for wrong in ("folder=A", "folder=a//", "kind=x", "order=x", "reverse=1", "order=size&last=x"):
        get_json(cluster, 1, f"repositories?{wrong}", status=400)


def test_a_folder_sums_up_only_what_the_caller_may_pull(cluster, top):
    a, b = pages(cluster, f"repositories?folder={top}/team/x", "repositories")
    assert get_json(cluster, 2, f"repositories?folder={top}")["folders"][0] == {
        "name": f"{top}/team", "common": f"{top}/team/x", "repositories": 2, "tags": 2,
        "bytes": a["bytes"] + b["bytes"], "pushed": b["newest"]["since"], "pulls": 0, "pulled": None}
    reader = new_user(cluster, "ann" + top, ["pull"], f"{top}/team/x/a")
    (seen,) = get_json(cluster, 3, f"repositories?folder=/&q={top}", reader)["folders"]
    assert (seen["name"], seen["common"], seen["repositories"], seen["bytes"]) == (top, f"{top}/team/x", 1, a["bytes"])


def test_a_description_comes_from_the_newest_image_and_is_cut(cluster, top):
    def described():
        (entry,) = get_json(cluster, 2, f"repositories?repositories={top}/web")["repositories"]
        return entry["kind"], entry["description"]

    assert described() == ("image", "All about web")
    part = push_described(cluster, f"{top}/web", "part", caisson.CONFIG, "a" + "\u00e4" * 500)
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": [part]}).encode()
    assert cluster.call(1, f"/v2/{top}/web/manifests/whole", "PUT", index,
                        headers={"Content-Type": caisson.INDEX}).status == 201
    assert described() == ("image", "a" + "\u00e4" * 99 + "...")


def test_a_page_reads_only_so_many_annotations(cluster, top):
    for i in range(18):
        push_described(cluster, f"{top}/long{i}", "1", caisson.CONFIG, "x" * 120_000)
    found = get_json(cluster, 1, f"repositories?q={top}")["repositories"]
    assert [one["description"] for one in found[:19]] == ["All about api"] + [None] * 18
    assert get_json(cluster, 1, f"repositories?q={top}/long0")["repositories"][0]["description"] == "x" * 200 + "..."


def test_without_a_login_there_is_what_is_public_and_no_name(cluster, top):
    with public(cluster, f"{top}/team/**"):
        assert rows(cluster, top, f"folder={top}", None) == "team/"
        found = get_json(cluster, 2, f"repositories?q={top}", None)["repositories"]
        assert [(one["name"], one["newest"]["by"]) for one in found] == [(f"{top}/team/x/{x}", "") for x in "ab"]
        for path in ("repositories?pipeline=a&stage=b", f"repositories/{top}/web/tags", f"search?q={top}", "pipelines"):
            get_json(cluster, 1, path, None, 401)
    assert get_json(cluster, 1, f"repositories/{top}/team/x/a/tags")["tags"][0]["by"] == cluster.admin[0]
    after = cluster.call(1, f"{API}/repositories?q={top}", auth=None)  # Other tests may have made something public.
    assert after.status == 401 or after.json()["repositories"] == []
