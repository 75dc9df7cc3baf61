"""Repositories with a retention rule that lasts for one test."""
import itertools
import json

import command
from api import API, expect_json

numbers = itertools.count(1)


class Retained:
    """The repositories of a test, and a rule for them, which is removed with it."""

    def __init__(self, cluster):
        self.cluster, self.name = cluster, f"retention{next(numbers)}"
        self.web = f"{self.name}/web"

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cluster.call(1, f"{API}/retention/{self.name}", "DELETE")

    def push(self, *tags, repository=None):
        return [self.cluster.push_image(1 + i % 3, repository or self.web, tag, f"{self.name}{tag}")
                for i, tag in enumerate(tags)]

    def put(self, keep, **more):
        """Sets the rule; returns the number of tags that it removes."""
        body = {"repositories": [f"{self.name}/**"], "keep": keep, **more}
        return expect_json(self.cluster.call(2, f"{API}/retention/{self.name}", "PUT", body))["removes"]

    def tags(self, node=3, repository=None):
        answer = self.cluster.call(node, f"/v2/{repository or self.web}/tags/list")
        return answer.json()["tags"] if answer.status == 200 else []

    def sweep(self):
        """Removes all tags that are due."""
        return json.loads(command.run(self.cluster, "retention", "run", "-o", "json"))
