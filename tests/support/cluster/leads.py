"""A team that runs itself: two leads, a developer, and a pipeline whose stage prod needs the approval of a lead."""
from accounts import new_user
from api import API, change
from pipelines import PROMOTIONS, new_name, put_pipeline


def bindings(actions, *patterns):
    return [{"actions": actions.split(","), "repositories": pattern} for pattern in patterns]


class Team:
    """prod: more settings for that stage."""

    def __init__(self, cluster, name=None, **prod):
        self.cluster, self.name = cluster, name or new_name()
        self.pattern, self.dev, self.prod = f"*/{self.name}/**", f"dev/{self.name}/web", f"prod/{self.name}/web"
        self.ann, self.bob, self.developer = (
            new_user(cluster, f"{self.name}-{person}", []) for person in ("ann", "bob", "dev"))
        self.set_leads(self.ann[0], self.bob[0])
        leads = [f"group:{self.name}-leads"]
        changes = {"users": leads, "min": 2}
        self.pipeline = {"pipeline": self.name, "owner": self.pattern, "changes": changes, "stages": [
            {"name": "dev", "repos": f"dev/{self.name}/*", "write": "open"},
            {"name": "prod", "repos": f"prod/{self.name}/*", "write": "promotion-only", "from": "dev", **prod,
             "gates": [{"id": "review", "type": "approvals", "rules": [{"users": leads, "min": 1}]}]}]}
        put_pipeline(cluster, self.pipeline)

    def set_leads(self, *members):
        change(self.cluster, "PUT", f"{API}/groups/{self.name}-leads",
               {"members": members, "bindings": bindings("admin", self.pattern)})

    def new_robot(self, auth, name="ci", **more):
        """Returns the login of a robot that can push to dev, and belongs to the developer."""
        robot = {"person": self.developer[0], "bindings": bindings("pull,push", f"dev/{self.name}/**"), **more}
        made = change(self.cluster, "PUT", f"{API}/robots/{self.name}-{name}", robot, auth=auth).json()
        return made["name"], made["key"]

    def rotate(self, robot, auth, **body):
        return robot[0], change(self.cluster, "POST", f"{API}/robots/{robot[0]}/keys", body, auth=auth).json()["key"]

    def push(self, tag, auth):
        return self.cluster.push_image(1, self.dev, tag, f"{self.name} {tag}", auth)

    def request(self, tag, auth):
        return self.cluster.call(1, PROMOTIONS, "POST", {
            "pipeline": self.name, "to": "prod", "items": [{"repo": self.dev, "tag": tag}]}, auth=auth)

    def approve(self, promotion, auth):
        """promotion: its document."""
        return self.cluster.call(1, f"{PROMOTIONS}/{promotion['id']}/approvals", "POST",
                                 {"decision": "approve", "plan_hash": promotion["plan_hash"]}, auth=auth)
