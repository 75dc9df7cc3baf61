"""The search takes what people type: parts of tags, capitals, several words and wildcards."""
import uuid

import command
from accounts import new_user
from api import get_json


def found_tags(cluster, text, *login):
    answer = get_json(cluster, 1, "search?q=" + text.replace(" ", "%20"), *login)
    return [f"{one['repository'].rsplit('/')[-1]}:{one['tag']}" for one in answer["tags"]]


def test_parts_words_capitals_and_wildcards(cluster):
    top, commit = "s" + uuid.uuid4().hex[:8], "3fa9c1e" + uuid.uuid4().hex + "0"
    digest = cluster.push_image(1, f"{top}/checkout", "2.4.1", top)
    for name, tag in (("checkout", f"main-{commit[:10]}-17"), ("checkout", "v2.4.1-RC1"), ("pay-out", "2.4.1")):
        cluster.push_image(1, f"{top}/{name}", tag, top + name + tag)

    for text in (commit[:7], commit[:10].upper(), commit, f"checkout {commit[:8]}", "main-*-17"):
        assert found_tags(cluster, text) == [f"checkout:main-{commit[:10]}-17"], text
    for text in ("checkout 2.4.1", " 2.4.1  Checkout ", "CHECKOUT:2.4.1", "check* 2.*.1", f"{top}/checkout:4.1"):
        assert found_tags(cluster, text) == ["checkout:2.4.1", "checkout:v2.4.1-RC1"], text
    assert found_tags(cluster, "rc1") == ["checkout:v2.4.1-RC1"]
    assert found_tags(cluster, "2.4.1") == ["checkout:2.4.1", "pay-out:2.4.1", "checkout:v2.4.1-RC1"]
    assert found_tags(cluster, "checkout 9.9") == []
    for text, name in (("check*", "checkout"), ("pay-*", "pay-out"), (f"{top}%20PAY", "pay-out")):
        assert get_json(cluster, 1, f"search?q={text}")["repositories"] == [f"{top}/{name}"], text
    for text, digests in ((digest.upper(), [digest]), (f"checkout%20{digest[7:19]}", [digest]),
                          (f"pay%20{digest[7:19]}", [])):
        assert [one["digest"] for one in get_json(cluster, 1, f"search?q={text}")["images"]] == digests, text
    assert f"{top}/checkout" in command.run(cluster, "search", "checkout 2.4.1", node=1)
    assert "wildcards" not in command.run(cluster, "search", "nothing*", node=1)

    assert [one["name"] for one in get_json(cluster, 1, "repositories?q=check*t")["repositories"]] == [
        f"{top}/checkout"]
    reader = new_user(cluster, "ann" + top, ["pull"], f"{top}/pay-out")
    assert found_tags(cluster, "4.1", reader) == ["pay-out:2.4.1"]


def test_a_pattern_of_vulnerabilities_is_refused_even_if_a_tag_matches(cluster):
    cluster.push_image(1, "search/fixes", "fix-CVE-2026-7", "fix")
    for text in ("CVE-2026-*", "ALAS2-2026-*", "%20%20%20"):
        assert cluster.call(1, f"/api/v1/search?q={text}").status == 400, text


def test_a_digest_is_not_looked_up_in_scan_results(cluster):
    for text, is_looked_up in (("sha256:0123abcd", False), ("0123456789ab", False), ("1096727", True)):
        assert ("coverage" in get_json(cluster, 1, f"search?q={text}")) == is_looked_up, text
