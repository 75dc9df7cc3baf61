"""Random people take random offers in a pipeline. Every offered action succeeds or waits, no other one would succeed,
and the board, the stage's page and the image's page say the same."""
import random
import urllib.parse

import pytest

import caisson
import command
from releases import login

STAGES = ("dev", "test", "prod")
SERVICES = ("api", "web")
ROLES = {
    "developer": [("pull", "**"), ("push", "dev/**")],
    "manager": [("pull", "**"), ("promote", "test/**"), ("approve", "prod/**")],
    "second": [("pull,approve", "prod/**")],
    "blind": [("pull,promote", "dev/**"), ("pull,promote", "test/**")],
    "lead": [("pull", "**"), ("admin", "*/*/web")],
    "auditor": [("pull,audit", "**")],
    "admin": None,
}
VERSIONS = ["1.0.0", "1.0.1", "1.1.0", "1.2.0", "1.2.1", "2.0.0", "2.1.0", "3.0.0", "latest", "0a1b2c3"]
# The request of such an action succeeds too, but changes nothing.
NEEDLESS = ("ARRIVED", "REQUESTED")


@pytest.fixture(scope="module")
def node(binary):
    cluster = caisson.Cluster(nodes=1)
    try:
        for name, grants in ROLES.items():
            if grants is not None:
                user = {"password": login(name)[1], "bindings": [
                    {"actions": actions.split(","), "repositories": pattern} for actions, pattern in grants]}
                caisson.expect(cluster.call(1, f"/api/v1/users/{name}", "PUT", user), 201)
        yield cluster
    finally:
        cluster.close()


class World:
    """A pipeline of its own for one seed."""

    def __init__(self, cluster, name, seed):
        self.cluster, self.name, self.random = cluster, name, random.Random(seed)
        self.taken = set()
        pick = self.random.choice
        self.do("admin", "PUT", f"/pipelines/{name}", {"pipeline": name, "forwardOnly": seed % 3 != 2, "stages": [
            {"name": "dev", "repos": f"dev/{name}/*"},
            {"name": "test", "repos": f"test/{name}/*", **pick([{}, {"tags": {"version": "semver"}}])},
            {"name": "prod", "repos": f"prod/{name}/*", "channel": "stable",
             "supersede": pick(["supersede-pending", "fail"]),
             "gates": [{"id": "review", "type": "approvals", "rules": [{"users": ["manager", "second"], "min": 1}]}]}]})

    def call(self, role, method, path, body=None):
        return self.cluster.call(1, "/api/v1" + path, method, body, auth=True if role == "admin" else login(role))

    def do(self, role, method, path, body=None):
        answer = self.call(role, method, path, body)
        assert answer.status < 300, (role, method, path, body, answer)
        return answer.json() if answer.body else None

    def get(self, role, path, **query):
        return self.do(role, "GET", f"{path}?{urllib.parse.urlencode(query)}")

    def settle(self):
        """Waits until no promotion is about to commit or close by itself."""
        def is_quiet():
            found = self.get("admin", "/promotions", pipeline=self.name, state="open")["promotions"]
            return all(one["state"] in ("awaiting_approval", "blocked") or
                       any(gate.get("code") == "STAGE_MISSING" for gate in one["gates"]) for one in found)
        caisson.wait_until(is_quiet, 20, "the promotions rest")

    # --- what happens besides the offers ---

    def push(self):
        self.cluster.push_image(1, f"dev/{self.name}/{self.random.choice(SERVICES)}", self.random.choice(VERSIONS),
                                f"{self.name} {self.random.random()}")

    def decide(self):
        for one in self.get("second", "/promotions", pipeline=self.name, state="open")["promotions"][:2]:
            if "approve" in one["you"]["may"]:
                self.call("second", "POST", f"/promotions/{one['id']}/approvals",
                          {"decision": self.random.choices(["approve", "reject"], [5, 1])[0]})

    def hold(self):
        holds = [one for one in self.get("admin", "/holds")["holds"] if one["reason"] == self.name]
        for one in holds:
            self.do("admin", "DELETE", f"/holds/{one['id']}")
        if not holds:
            scope = self.random.choice([{"stage": "prod"}, {"repositories": f"dev/{self.name}/web"},
                                        {"repositories": f"test/{self.name}/*"}])
            self.do("admin", "POST", "/holds", {"reason": self.name, "pipeline": self.name, **scope})

    # --- the offers ---

    def situations(self, role):
        """Those of the three pages must agree. Returns the ones of the stages' pages."""
        board = self.get(role, "/board", pipeline=self.name)
        cells = {cell["repository"]: cell.get("situation") for row in board["images"] for cell in row["cells"] if cell}
        found = []
        for number, stage in enumerate(STAGES):
            listed = self.get(role, "/repositories", pipeline=self.name, stage=stage)
            assert listed["stage"] == board["stages"][number]
            found += [row["situation"] for row in listed["repositories"] if "situation" in row]
        for one in found:
            assert self.get(role, f"/digests/{one['digest']}", repository=one["repository"])["situation"] == one
            promotions = [action for action in one["actions"] if action["action"] == "promote"]
            assert cells[one["repository"]] == {**one, "actions": promotions}
        return found

    def request_of(self, situation, action):
        """The request that the pages send."""
        image = {"repo": situation["repository"], "digest": situation["digest"]}
        common = {"pipeline": self.name, "to": action["to"], "reason": f"{self.random.random()}"}
        if action["action"] in ("promote", "retag"):
            return {**common, "items": [{"repo": situation["repository"], "tag": situation["tag"]}]}
        if action["action"] == "rollback":
            return {**common, "kind": "rollback", "hold": "repository", "items": [],
                    "withdraw": [{**image, "release": action["release"]}]}
        return {**common, "kind": "rollback", "withdraw": [image]}

    def take(self, role, situation, action):
        if action["action"] == "quarantine":
            self.do(role, "POST", "/quarantines", {"digest": situation["digest"], "reason": self.name})
            return
        answer = self.call(role, "POST", "/promotions", self.request_of(situation, action))
        context = role, situation, action, answer
        if answer.status in (200, 202):
            assert "delay" not in action or action["action"] == "retag", context  # That may change nothing.
        else:
            assert "delay" in action and answer.error()[0] == "FROZEN", context
            assert answer.json()["errors"][0]["detail"]["state"] == "blocked", context

    def check_unavailable(self, role, situation, action):
        assert action["why_not"]
        if action["action"] == "quarantine":
            return
        answer = self.call(role, "POST", "/promotions", {**self.request_of(situation, action), "dry_run": True})
        # A pipeline without forward_only takes a withdrawn release again, but nobody is invited to that.
        assert answer.status >= 400 or any(gate["result"] in ("fail", "warn") or gate.get("code") == "STAGE_MISSING"
                                           for gate in answer.json()["gates"]), (role, situation, action, answer)

    def step(self):
        self.random.choices([self.push, self.decide, self.hold], [5, 5, 1])[0]()
        self.settle()
        role = self.random.choice([*ROLES, "admin", "lead", "manager"])
        pairs = [(one, action) for one in self.situations(role) for action in one["actions"]
                 if action["action"] != "delete_tags"]
        offered = [(one, action) for one, action in pairs if "code" not in action]
        assert not offered or role != "auditor"
        for one, action in pairs:
            self.taken.add(action.get("code"))
            if action.get("code", NEEDLESS[0]) not in NEEDLESS:
                self.check_unavailable(role, one, action)
        if offered:
            weights = {"promote": 30, "rollback": 4, "withdraw": 2, "retag": 1, "quarantine": 0.2}
            one, action = self.random.choices(offered, [weights[action["action"]] for _, action in offered])[0]
            self.take(role, one, action)
            self.taken.add(action["action"])
            self.settle()


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.long) for seed in range(2, 8))])
def test_every_offered_action_succeeds_or_waits(node, seed):
    world = World(node, f"random{seed}", seed)
    for _ in range(60 if seed == 1 else 150):
        world.step()
    assert {"promote", "ARRIVED", "DENIED", "FIRST_RELEASE"} <= world.taken


def shown(page, css):
    """What an element says of promotions: the stages of its links that request one, and the stated obstacles."""
    return page.script("""
        const offers = [...document.querySelectorAll(arguments[0])];
        return offers.map((one) => one.querySelector('a.ask')?.getAttribute('href') ??
            one.innerText.replace(/ \\w+ ago/, ''))""", f"{css} .offer[data-to]")


@pytest.mark.slow
def test_the_three_pages_agree(node, open_browser):
    world = World(node, "pages", 3)
    page, n_links = None, 0
    for number, role in enumerate(ROLES):
        for _ in range(12):
            world.step()
        node.push_image(1, "dev/pages/web", f"4.{number}.0", role)  # The steps leave few offers.
        page = open_browser(node.url(1)) if page is None else page.begin(node.url(1))
        page.log_in(node.admin if role == "admin" else login(role))
        situations = world.situations(role)
        for one in situations[:1] + world.random.sample(situations[1:], min(2, len(situations[1:]))):
            service, actions = one["repository"].split("/")[-1], [
                action for action in one["actions"]
                if action["action"] == "promote" and (action.get("code") != "DENIED" or "warning" in action)]
            page.go(f"#/image/{one['repository']}@{one['digest']}", "main h2", "Contents")
            on_image, back = shown(page, "main"), page.texts(".offer.back")
            page.go(f"#/stage/pages/{one['stage']}?q={service}", "tbody th", service)
            assert (shown(page, "main"), page.texts(".offer.back")) == (on_image, back), role
            assert [text.startswith("#/ask/") for text in on_image] == ["code" not in action for action in actions]
            if actions and actions[0].get("code") not in (*NEEDLESS, "WITHDRAWN"):  # The cells themselves show these.
                page.go(f"#/board/pages?q={service}", ".board th", service)
                assert shown(page, f".board td[data-head={actions[0]['to']}]") == on_image, role
            n_links += sum("code" not in action for action in actions)
    assert n_links > 0


def test_the_command_line_says_the_same(node):
    world = World(node, "line", 1)
    node.push_image(1, "dev/line/web", "1.0.0", "line")
    world.do("admin", "POST", "/holds", {"pipeline": "line", "stage": "test", "reason": "stocktaking"})

    def lines(auth):
        return command.run(node, "image", "show", "dev/line/web:1.0.0", auth=auth, node=1)

    assert "promote to test: possible, but it would wait: " in lines(None)
    assert "promote to test: you need the permission promote on dev/line/web" in lines(login("auditor"))
