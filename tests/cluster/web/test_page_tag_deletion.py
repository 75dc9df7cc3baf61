"""Selecting, deleting and restoring many tags in a real browser."""
import uuid

import pytest

import caisson
from accounts import new_user
from api import get_json
from browser import PHONE, axe

pytestmark = pytest.mark.long

# The first deletion is carried out but loses its response, and the third never reaches the node.
LOSE_RESPONSES = """
const send = fetch;
let n = 0;
window.fetch = async (url, options) => {
    const turn = options.method === 'DELETE' && ++n;
    const answer = turn !== 3 && await send(url, options);
    if (turn === 1 || turn === 3) throw new TypeError('Failed to fetch');
    return answer;
};"""


def fill(cluster, n):
    """Returns the name of a repository with n images, whose tags are t00, t01 and so on."""
    name = f"many/{uuid.uuid4().hex}"
    for i in range(n):
        cluster.push_image(1, name, f"t{i:02}", f"{name}{i}")
    return name


def tags_of(cluster, name):
    return [one["tag"] for one in get_json(cluster, 1, f"repositories/{name}/tags?order=name")["tags"]]


def delete_selected(page):
    page.press("main button", "Delete selected tags")
    page.press("dialog button.main", "Delete tags")
    page.until_gone("dialog")


def test_a_selection_outlasts_pages_and_an_empty_page_gives_way(cluster, open_browser):
    name = fill(cluster, 104)
    page = open_browser(cluster.url(1), size=PHONE).log_in(cluster.admin)
    page.go(f"#/repository/{name}?order=name", "th", "t00")
    page.press("input[aria-label='Select t00']")
    page.press("input[aria-label='Select t01']")
    page.fill("q", "nothing")
    page.until("main p", "No tag matches")
    page.press(".selected-tags button[aria-label='Unselect t01']")
    page.until(".selected-tags", "1 tag selected")
    page.script("location.hash = arguments[0]", f"#/repository/{name}?order=name")
    page.until("input[aria-label='Select t00']:checked")
    for tag in ("t50", "t99"):
        page.press(".after a", "More")
        page.until("th", tag)
    page.press("label", "Select all tags")
    assert page.text(".selected-tags div").replace("×", "").split() == ["t00", "t96", "t97", "t98", "t99"]
    assert not page.problems(axe())
    delete_selected(page)
    page.until("th", "t95")
    assert "t01" not in page.texts(".tag .breakable") and not page.text(".selected-tags")
    assert len(tags_of(cluster, name)) == 99

    page.press("input[aria-label='Select t95']")
    page.go("#/images")
    page.go(f"#/repository/{name}", "tbody th")
    assert not page.text(".selected-tags")


def test_a_deletion_goes_on_after_lost_responses(cluster, open_browser):
    name = fill(cluster, 4)
    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go(f"#/repository/{name}?order=name", "th", "t00")
    for tag in ("t00", "t01", "t02"):
        page.press(f"input[aria-label='Select {tag}']")
    page.script(LOSE_RESPONSES)
    delete_selected(page)
    page.until("#notice", "Deleted 3 tags")
    assert tags_of(cluster, name) == ["t03"]


def test_a_restored_repository_leaves_the_list(cluster, open_browser):
    names = [fill(cluster, 1) for _ in range(2)]
    for name in names:
        caisson.expect(cluster.call(1, f"/api/v1/repositories/{name}/content", "DELETE"), 200)
    first = get_json(cluster, 1, "deleted-repositories?n=1")
    second = get_json(cluster, 1, f"deleted-repositories?n=1&last={first['last']}")
    assert [one["name"] for one in second["repositories"] + first["repositories"]] == names
    reader = new_user(cluster, "ann" + uuid.uuid4().hex[:8], ["pull"], names[1])
    assert get_json(cluster, 1, "deleted-repositories", reader)["repositories"] == first["repositories"]

    page = open_browser(cluster.url(1)).log_in(cluster.admin)
    page.go("#/deleted", "th", names[0])
    page.press("th a", names[0])
    page.press("main button", "Restore all")
    page.until("dialog", "t00")
    page.press("dialog button.main")
    page.until_gone("dialog")
    page.go("#/deleted", "th", names[1])
    assert names[0] not in page.text("main")
