"""Lists of the OCI distribution API on any node: pages, names that are prefixes of others,
referrers."""
import json

import caisson
from place import NODES


def test_tags_by_pages(place):
    place.blob()
    tags = sorted(["a", "A", "0", "_", "a.b", "a-b", "aa", "Z.9", "z" * 128, "v1.10", "v1.9"])
    for tag in tags:
        assert place.put(tag, place.manifest()).status == 201
    for n in (1, 2, 3, len(tags) - 1, len(tags), len(tags) + 1, 99999999):
        pages = place.pages(f"tags/list?n={n}", "tags")
        assert sum(pages, []) == tags, (n, pages)
        assert all(len(page) == min(n, len(tags)) for page in pages[:-1])
        assert len(pages) == -(-len(tags) // n), "no empty last page"
    for last in ["", "0", "a", "a.", "zz", "~", "Y"] + tags:
        got = place.ask("GET", f"tags/list?last={last}").json()
        assert got == {"name": place.name, "tags": [tag for tag in tags if tag > last]}, last
    nothing = place.ask("GET", "tags/list?n=0")
    assert nothing.json()["tags"] == [] and nothing.headers["Link"] is None
    assert nothing.headers["Content-Type"] == "application/json"
    for n in ("-1", "x", "1.5", "", "%20"):
        assert place.ask("GET", f"tags/list?n={n}").status == 400, n
    assert place.ask("HEAD", "tags/list").headers["Content-Length"] == \
        place.ask("GET", "tags/list").headers["Content-Length"]


def test_a_repository_without_tags_lists_none_and_one_never_seen_is_unknown(place):
    assert place.ask("GET", "tags/list").error()[0] == "NAME_UNKNOWN"
    place.blob()
    assert place.ask("GET", "tags/list").json()["tags"] == []
    assert place.put("only", place.manifest()).status == 201
    assert place.ask("DELETE", "manifests/only").status == 202
    for node in NODES:
        assert place.ask("GET", "tags/list", node=node).json()["tags"] == []


def test_repositories_by_pages_and_names_that_begin_others(place):
    """A name that is a prefix of another, with or without a slash, shares nothing with it."""
    names = [place.name + end for end in ("", "-x", "/a", "/a/b", "/ab", "/manifests", "/tags/list",
                                          "/blobs/uploads", "/referrers", "0")]
    for name in names:
        place.blob(name=name)
        assert place.put("t", place.manifest(annotations={"of": name}), name=name).status == 201
    for name in names:
        assert place.ask("GET", "tags/list", name=name).json() == {"name": name, "tags": ["t"]}
        got = place.ask("GET", "manifests/t", name=name)
        assert got.json()["annotations"] == {"of": name}, got
    for n in (1, 3, 1000):
        pages = place.pages(f"/v2/_catalog?n={n}&last={place.name[:-1]}", "repositories")
        listed = sum(pages, [])
        assert listed == sorted(listed) and len(set(listed)) == len(listed)
        assert [name for name in listed if name.startswith(place.name)] == sorted(names), n
    assert place.ask("DELETE", "manifests/t").status == 202
    for name in names[1:]:
        assert place.ask("HEAD", "manifests/t", name=name).status == 200, name


def test_referrers_by_pages_and_by_type(place):
    """The size of pages is limited in bytes, so the annotations are large; subjects need not
    exist."""
    place.blob()
    subject = {"mediaType": caisson.MANIFEST, "digest": caisson.digest_of(place.name.encode()),
               "size": 7}
    wanted = {}
    for i in range(22):
        kind = "application/x+a" if i % 2 else "application/x+b"
        manifest = place.manifest(subject=subject, artifactType=kind,
                                  annotations={"i": str(i), "fill": "f" * 120_000})
        answer = place.put(caisson.digest_of(manifest), manifest)
        assert answer.status == 201 and answer.headers["OCI-Subject"] == subject["digest"], answer
        wanted[caisson.digest_of(manifest)] = kind, len(manifest), str(i)
    path = f"referrers/{subject['digest']}"
    for query, kinds in (("", None), ("?artifactType=application/x%2Ba", ["application/x+a"]),
                         ("?artifactType=application/x+b", ["application/x+b"]),
                         ("?artifactType=application/x%2Ba&artifactType=application/x%2Bb", None),
                         ("?artifactType=none/such", [])):
        pages = place.pages(path + query, "manifests")
        assert len(pages) > 1 or kinds == [], "more than a page has room for"
        got = {entry["digest"]: (entry["artifactType"], entry["size"], entry["annotations"]["i"])
               for entry in sum(pages, [])}
        assert len(got) == len(sum(pages, []))
        assert got == {digest: facts for digest, facts in wanted.items()
                       if kinds is None or facts[0] in kinds}, query
    first = place.ask("GET", path + "?artifactType=application/x%2Ba")
    assert first.headers["OCI-Filters-Applied"] == "artifactType"
    assert first.headers["Content-Type"] == caisson.INDEX
    assert place.ask("GET", path).headers["OCI-Filters-Applied"] is None
    for digest in wanted:
        assert place.ask("DELETE", f"manifests/{digest}").status == 202
    for node in NODES:
        assert place.ask("GET", path, node=node).json() == {
            "schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": []}


def test_fallback_tags_of_referrers_are_tags_like_others(place):
    place.blob()
    names = [f"sha256-{'a' * 64}", f"sha256-{'a' * 64}.sig", f"sha256-{'a' * 64}.att",
             "b" * 64, f"sha512-{'c' * 64}", "1.2.3_build"]
    index = json.dumps({"schemaVersion": 2, "mediaType": caisson.INDEX, "manifests": []}).encode()
    for name in names:
        assert place.put(name, index).status == 201, name
        assert place.ask("GET", f"manifests/{name}").body == index
    assert place.ask("GET", "tags/list").json()["tags"] == sorted(names)
    assert place.ask("DELETE", f"manifests/{caisson.digest_of(index)}").status == 202
    assert place.ask("GET", "tags/list").json()["tags"] == []
