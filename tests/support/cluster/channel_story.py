"""A pipeline without gates whose one service gets releases on channels, and loses them again."""
from api import get_json, put_json
from pipelines import PROMOTIONS, new_name, put_pipeline, two_stages


class ChannelStory:
    def __init__(self, cluster, service="web", **stage):
        """stage: more settings for the stage test, which has the channels."""
        self.cluster, self.name, self.digests = cluster, new_name(), {}
        self.source, self.target = f"dev/{self.name}/{service}", f"test/{self.name}/{service}"
        put_pipeline(cluster, two_stages(self.name, **stage))

    def _request(self, **body):
        answer = put_json(self.cluster, 1, PROMOTIONS, {"pipeline": self.name, "to": "test", **body}, "POST")
        assert answer.status < 300 and (body.get("dry_run") or answer.json()["state"] == "committed"), answer
        return answer.json()

    def release(self, version, *channels):
        self.digests[version] = self.cluster.push_image(1, self.source, version, self.name + version)
        self._request(wait=20, items=[{"repo": self.source, "tag": version, "tags": [version, *channels]}])

    def withdraw(self, version, delete_tags=(), reason="a test", dry_run=False):
        """Returns the rollback, or its dry run."""
        return self._request(kind="rollback", reason=reason, **({"dry_run": True} if dry_run else {"wait": 20}),
                             withdraw=[{"repo": self.target, "digest": self.digests[version],
                                        "delete_tags": list(delete_tags)}])

    def channels(self, query=""):
        """Returns the channels by their names."""
        answer = get_json(self.cluster, 1, f"channels?repository={self.target}{query}")
        return {one["name"]: one for one in answer["channels"]}
