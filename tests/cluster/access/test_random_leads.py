"""The leads of three teams send random changes, by route and by file. None of them reads or changes anything of another
team, and none gets an image into prod alone. LEADS_SEED=N runs another sequence."""
import json
import os
import random
import re
import subprocess

import caisson
import command
from accounts import may_push
from api import API, change, get_json
from leads import Team, bindings
from pipelines import as_file
from receiver import Receiver

SEED, STEPS = int(os.environ.get("LEADS_SEED", 1)), 180
NAMES = ("shop", "pay", "data")
ROUTES = {"group": "groups", "robot": "robots", "webhook": "webhooks", "retention": "retention",
          "exception": "exceptions", "pipeline": "pipelines"}


def secret_of(name):
    """The first settings of a team contain this word. No request does."""
    return f"only{name}knows"


def setting(kind, pattern, actions, account, url):
    """Returns the body for the route."""
    return {"group": {"members": [account], "bindings": bindings(actions, pattern)},
            "robot": {"person": account, "bindings": bindings(actions, pattern)},
            "webhook": {"url": url, "repositories": [pattern]},
            "retention": {"repositories": [pattern], "keep": {"newest": 1000}},
            "exception": {"vulnerability": "CVE-2026-1111", "repositories": pattern, "reason": "not used",
                          "until": "2099-01-31T00:00:00Z"}}[kind]


def document(kind, name, body):
    """Returns the same for a file."""
    if kind == "pipeline":
        return as_file(body)
    grants = [f"{','.join(one['actions'])}:{one['repositories']}" for one in body.get("bindings", [])]
    return {"kind": kind, "name": name, **{key: body[key] for key in body if key != "bindings"},
            **({"grants": grants} if grants else {})}


class Company:
    def __init__(self, cluster, receiver, directory):
        self.cluster, self.receiver, self.file = cluster, receiver, directory / "settings.yaml"
        self.random = random.Random(SEED)
        self.teams = [Team(cluster, name) for name in NAMES]
        self.keys = {name: {} for name in NAMES}  # The logins of robots that each team's lead has received.
        self.accepted, self.n_images = set(), 0
        for team in self.teams:
            team.push("first", True)
            pattern = f"dev/{team.name}/{secret_of(team.name)}"
            for kind in ("group", "robot", "webhook", "retention"):
                body = setting(kind, pattern, "pull", team.developer[0], f"{receiver.url}/{secret_of(team.name)}")
                change(cluster, "PUT", f"{API}/{ROUTES[kind]}/{team.name}-first", body | {"owner": team.pattern})
        for kind in ("group", "robot", "webhook", "retention"):
            secret = secret_of("cluster")
            body = setting(kind, f"dev/{secret}/**", "pull", "admin", f"{receiver.url}/{secret}")
            change(cluster, "PUT", f"{API}/{ROUTES[kind]}/cluster-first", body)

    def settings(self):
        """Returns every setting by its list and name, with the names of a robot's keys."""
        robots = get_json(self.cluster, 1, "robots")["robots"]
        keys = {robot["name"]: [key["name"] for key in robot["keys"]] for robot in robots}
        return {(kind, name): one | {"keys": keys.get(name) if kind == "robots" else None}
                for kind, listed in get_json(self.cluster, 1, "config")["settings"].items()
                for one in listed
                for name in [one.get("name") or one.get("pipeline") or one.get(kind) or json.dumps(one)]}

    def either(self, own, *others):
        """Most choices are within the rules, so that a request has about one fault."""
        return own if self.random.random() < 0.8 else self.random.choice(others)

    def new_setting(self, team):
        pick, other = self.random.choice, self.random.choice([one for one in self.teams if one is not team])
        kind = pick(list(ROUTES))
        if kind == "pipeline":
            body = json.loads(json.dumps(self.either(team, other).pipeline))
            pick([body["stages"][1], body]).pop(pick(["gates", "changes", "owner"]), None)
            body["stages"][1]["repos"] = self.either(body["stages"][1]["repos"], f"live/{other.name}/*")
            return kind, body["pipeline"], body
        name = self.either(f"{team.name}-{pick(['a', 'b'])}", f"{other.name}-first", f"{other.name}-a", team.bob[0],
                           f"{team.name}-first", f"{team.name}-leads", f"{other.name}-leads", "cluster-first")
        pattern = self.either(pick([f"dev/{team.name}/**", team.pattern]), other.pattern, "**", "dev/**",
                              f"**/{team.name}/**", f"*/{team.name}*/**")
        account = self.either(team.developer[0], team.ann[0], other.developer[0], "admin")
        body = setting(kind, pattern, self.either("pull,push", "admin", "approve", "audit"), account,
                       f"{self.receiver.url}/{team.name}")
        return kind, name, body | self.either({}, {"owner": team.pattern}, {"owner": other.pattern}, {"owner": "**"})

    def by_route(self, team, auth):
        kind, name, body = self.new_setting(team)
        path = f"{API}/{ROUTES[kind]}/{name}"
        method, path, body = self.random.choice([("PUT", path, body)] * 5 + [
            ("DELETE", path, None), ("GET", path, None), ("GET", f"{API}/{ROUTES[kind]}", None),
            ("GET", f"{API}/config", None), ("POST", f"{API}/robots/{name}/keys", {"overlap": "0"})])
        answer = self.cluster.call(1, path, method, body, auth=auth)
        assert answer.status < 500, (method, path, body, answer)
        if answer.status == 201 and "key" in answer.json():
            self.keys[team.name][name] = (name, answer.json()["key"])
        return f"{method} {path} {body}", answer.body.decode()

    def by_file(self, team, auth):
        documents = [document(*self.new_setting(team)) for _ in range(self.random.choice([1, 1, 2]))]
        self.file.write_text("\n---\n".join(map(json.dumps, documents)))
        words = self.random.choice([("apply", "--yes")] * 2 + [("apply", "--yes", "--prune"), ("config", "diff")])
        done = subprocess.run([caisson.BINARY, *words, "-f", self.file], env=command.environment(self.cluster, auth, 1),
                              capture_output=True, text=True, timeout=60, check=False)
        return f"{words} {documents}", done.stdout + done.stderr

    def release_alone(self, team, auth):
        """The lead uses all of her logins, and agrees to a change that waits."""
        self.n_images += 1
        builder = auth if may_push(self.cluster, 1, auth, team.dev) else team.ann
        team.push(str(self.n_images), builder)
        answers = [team.request(str(self.n_images), builder)]
        vote = f"{API}/pipelines/{team.name}/change"
        decision = {"decision": "approve", "revision": self.cluster.call(1, vote).json().get("revision")}
        for login in (team.ann, *self.keys[team.name].values()):
            answers.append(self.cluster.call(1, vote, "POST", decision, auth=login))
            answers.append(team.approve(answers[0].json(), login))
        if builder != team.ann:
            self.accepted.add("a robot's build")
        return f"a release by {builder[0]}", " ".join(answer.body.decode() for answer in answers)

    def step(self, before):
        """Returns the settings after one action of one lead."""
        team = self.random.choice(self.teams)
        action = self.random.choice([self.by_route] * 6 + [self.by_file] * 3 + [self.release_alone])
        auth = self.random.choice(list(self.keys[team.name].values()) or [team.ann])
        request, output = action(team, auth if action == self.release_alone else self.either(team.ann, auth))
        after, story = self.settings(), (SEED, team.name, request, output)
        assert set(re.findall(r"only(\w+)knows", output)) <= {team.name}, story
        for key in before.keys() | after.keys():
            if before.get(key) != after.get(key):
                assert key[0] != "pipelines", story
                owners = {state[key].get("owner") for state in (before, after) if key in state}
                assert owners == {team.pattern}, (key, story)
                patterns = re.findall(r'"([^"]*\*\*[^"]*)"', json.dumps(after.get(key)))
                assert all(re.match(rf"(\*|dev)/{team.name}/", pattern) for pattern in patterns), (key, story)
                self.accepted |= {action.__name__, key[0]}
        return after

    def check_rights(self, team):
        for login in (team.ann, *self.keys[team.name].values()):
            for other in (one for one in self.teams if one is not team):
                pulled = self.cluster.call(1, f"/v2/{other.dev}/manifests/first", auth=login)
                assert pulled.status in (401, 403), login[0]
                assert not may_push(self.cluster, 1, login, other.dev), login[0]
        told = " ".join(one.body.decode() for one in list(self.receiver.requests) if one.path == "/" + team.name)
        assert set(re.findall(r'"(?:dev|prod)/(\w+)/', told)) <= {team.name}


def test_random_changes_stay_within_each_team(fresh_cluster, tmp_path):
    cluster = fresh_cluster(nodes=1, extra="webhook_networks: [127.0.0.1/32]\n")
    with Receiver() as receiver:
        company = Company(cluster, receiver, tmp_path)
        settings = company.settings()
        for step in range(1, STEPS + 1):
            settings = company.step(settings)
            for team in company.teams * (step % 20 == 0):
                company.check_rights(team)
    assert company.accepted >= {"by_route", "by_file", "groups", "robots", "webhooks", "retention", "a robot's build"}
    for team in company.teams:
        assert cluster.call(1, f"/v2/{team.prod}/tags/list").status == 404
        promotion = team.request("first", team.ann).json()  # With a second person, the way is open.
        assert team.approve(promotion, team.bob).status == 200
        assert get_json(cluster, 1, f"promotions/{promotion['id']}?wait=30")["state"] == "committed"
