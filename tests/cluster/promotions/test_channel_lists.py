"""The lists of a repository's channels and withdrawals, and the channels in the dry run of a rollback."""
import caisson
from accounts import new_user
from api import get_json
from channel_story import ChannelStory


def names(releases):
    return [one["name"] for one in releases]


def predicted(story, version, **more):
    (effect,) = story.withdraw(version, dry_run=True, **more)["releases"]
    return {one["name"]: one["after"] and (one["after"]["name"], one["after"]["is_withdrawn"])
            for one in effect["channels"]}


def test_channels_before_and_after_a_rollback(cluster):
    story = ChannelStory(cluster, channel="stable")
    story.release("1.4.0")
    story.release("1.5.0", "stable", "latest")
    story.release("1.4.1")
    story.release("2.0.0-rc.1", "canary")
    assert predicted(story, "1.5.0") == {"stable": ("1.4.1", False), "latest": ("1.4.1", False),
                                         "canary": ("2.0.0-rc.1", False)}
    rollback = story.withdraw("1.5.0", reason="incident 1042")

    channels = story.channels()
    assert list(channels)[0] == "stable" and [one["is_main"] for one in channels.values()] == [True, False, False]
    assert {name: one["head"]["name"] for name, one in channels.items()} == {
        "stable": "1.4.1", "latest": "1.4.1", "canary": "2.0.0-rc.1"}
    assert all(one["serves"] == one["head"]["digest"] for one in channels.values())
    assert [(one["name"], one["is_head"], "withdrawal" in one) for one in channels["stable"]["releases"]] == [
        ("1.5.0", False, True), ("1.4.1", True, False), ("1.4.0", False, False)]
    (withdrawn,) = get_json(cluster, 2, f"withdrawals?repository={story.target}")["releases"]
    assert withdrawn["withdrawal"] == {"time": withdrawn["withdrawal"]["time"], "promotion": rollback["id"],
                                       "requester": "admin", "reason": "incident 1042"}
    (featured,) = get_json(cluster, 1, f"repositories/{story.target}/tags?featured=true")["tags"]
    assert featured["tag"] == "1.4.1"

    first = story.channels("&n=2")["stable"]
    rest = story.channels(f"&n=2&channel=stable&last={first['last']}")["stable"]
    assert (names(first["releases"]), names(rest["releases"]), rest["last"]) == (["1.5.0", "1.4.1"], ["1.4.0"], None)
    story.withdraw("1.4.1")
    first = get_json(cluster, 1, f"withdrawals?repository={story.target}&n=1")
    rest = get_json(cluster, 1, f"withdrawals?repository={story.target}&n=1&last={first['last']}")
    assert (names(first["releases"]), names(rest["releases"]), rest["last"]) == (["1.4.1"], ["1.5.0"], None)


def test_a_main_channel_without_a_tag_and_a_channel_without_another_release(cluster):
    story = ChannelStory(cluster)
    story.release("2.0.0")
    story.release("1.0.0", "legacy")
    assert predicted(story, "1.0.0") == {"-": ("2.0.0", False), "legacy": ("1.0.0", True)}
    assert predicted(story, "1.0.0", delete_tags=["1.0.0", "legacy"]) == {"-": ("2.0.0", False), "legacy": None}
    story.withdraw("1.0.0")
    channels = story.channels()
    assert (channels["-"]["head"]["name"], channels["-"]["serves"]) == ("2.0.0", None)
    assert (channels["legacy"]["head"], channels["legacy"]["serves"]) == (None, story.digests["1.0.0"])
    assert list(story.channels("&channel=-")) == ["-"]


def test_refusals(cluster):
    story = ChannelStory(cluster, channel="stable")
    story.release("1.0.0")
    cluster.push_image(1, "outside/web", "1", "outside")
    stranger = new_user(cluster, "ann" + story.name, ["pull"], "outside/**")
    for route in ("channels", "withdrawals"):
        caisson.expect(cluster.call(1, f"/api/v1/{route}?repository={story.target}", auth=stranger), 403)
        for query, status in (("", 400), ("outside/web", 404), (story.target + "x", 404),
                              (story.target + "&last=x", 400), (story.target + "&channel=stable&last=7", 400)):
            caisson.expect(cluster.call(1, f"/api/v1/{route}?repository={query}"), status)
    for channel in ("none", "no%20tag", "x" * 200):
        caisson.expect(cluster.call(1, f"/api/v1/channels?repository={story.target}&channel={channel}"), 404)
