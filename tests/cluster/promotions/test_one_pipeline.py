"""Requests about one pipeline go straight to it, and still find all of it."""
import re

from accounts import new_user
from api import get_json
from pipelines import new_name, new_pipeline, put_pipeline


def test_the_list_is_narrowed_by_name_and_by_repository(cluster):
    name, other = new_pipeline(cluster), new_pipeline(cluster)

    def listed(query, *login):
        return [one["name"] for one in get_json(cluster, 1, f"pipelines?{query}", *login)["pipelines"]]

    for query in (f"name={name}", f"repository=dev/{name}/web", f"repository=prod/{name}/web"):
        assert listed(query) == [name], query
        assert listed(query, new_user(cluster, new_name(), ["pull"], f"dev/{other}/**")) == [], query
    for query in ("name=none", "repository=none/web", "repository=Not..valid", f"name={other}&repository=dev/{name}/a"):
        assert listed(query) == [], query


def test_a_stage_has_its_repositories_and_not_their_neighbors(cluster):
    top = new_name()
    for name in ("a", "a-b/x", "a/x", "a/x/deep", "a/y", "a0/x", "on", "one", "one-more"):
        cluster.push_image(1, f"{top}/{name}", "1.0", top)
    for pattern, target, wanted in (("a/*", "to/*", ["a/x", "a/y"]), ("one", "two", ["one"])):
        name = put_pipeline(cluster, {"pipeline": new_name(), "stages": [
            {"name": "dev", "repos": f"{top}/{pattern}", "write": "open"},
            {"name": "prod", "repos": f"{top}/{target}", "write": "promotion-only", "from": "dev"}]})
        text = cluster.call(1, f"/api/v1/environments/dev?pipeline={name}").body.decode()
        assert sorted(set(re.findall(rf'"{top}/([^"*]+)"', text))) == wanted, text
