"""The section `logins` of scripts/bench: what a login adds to a request, and whether many users make it slower."""
import base64
import contextlib
import json
import os
import statistics
import subprocess
import time

import caisson

LOAD = caisson.ROOT / "build" / "tests" / "bench_base_http_load"
COUNTS = (1_000, 10_000)
REQUESTS = 4000  # In one turn, a few tenths of a second: what else the machine does hits both kinds.
PASSWORDS = 5  # Logins for the first time with each count: a node remembers a password.
PULL = [{"repositories": "public/**", "actions": ["pull"]}]
# Nobody logs in with it: it only costs less than a password to store.
BCRYPT = "$2y$05$abcdefghijklmnopqrstuuRZKRUSLHpdsaKOLNPQGHYnmRbTqDRxa"


def basic(user, password):
    return "Authorization: Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def load(port, connections, requests, method, path, *more):
    result = json.loads(subprocess.run([str(LOAD), str(port), str(connections), f"{requests}x", method, path,
                                        *map(str, more)], check=True, text=True, capture_output=True).stdout)
    if result["failed"]:
        raise AssertionError(f"{result['failed']} answers of {result['bad_status']}")


class Registry:
    """One node with so many users, and an image that everybody may pull."""

    def __init__(self, users):
        self.cluster = caisson.Cluster(nodes=1)
        self.port = self.cluster.base_port + 1
        self.fill(users)
        self.cluster.push_image(1, "public/app", "1.0", "logins")
        image = self.cluster.call(1, "/v2/public/app/manifests/1.0")
        self.path = f"/v2/public/app/manifests/{image.headers['Docker-Content-Digest']}"
        caisson.expect(self.cluster.call(1, "/api/v1/access/subjects/anonymous", "POST", {"grant": PULL}), 200)
        robot = self.cluster.call(1, "/api/v1/robots/ci", "PUT", {"person": "admin", "bindings": PULL})
        key = robot.json()["key"]
        token = self.cluster.call(1, "/token?service=caisson&scope=repository:public/app:pull", auth=("ci", key))
        self.headers = {"anonymous": [], "a key": [basic("ci", key)],
                        "a token": [f"Authorization: Bearer {token.json()['token']}"]}

    def close(self):
        self.cluster.close()

    def fill(self, users):
        body = self.cluster.dir / "user.json"
        body.write_text(json.dumps({"password_hash": BCRYPT, "bindings": PULL}))
        load(self.port, 16, users, "PUT", "/api/v1/users/u%/password-hash", body, basic(*self.cluster.admin),
             "Content-Type: application/json")
        for i in range(PASSWORDS):
            caisson.expect(self.cluster.call(1, f"/api/v1/users/person-{i}", "PUT",
                                             {"password": f"a long password {i}", "bindings": PULL}), 201)

    def cpu_ns(self):
        """Of all the node's threads."""
        total = 0
        for thread in os.scandir(f"/proc/{self.cluster.pid(1)}/task"):
            with open(f"{thread.path}/schedstat", encoding="ascii") as file:
                total += int(file.read().split()[0])
        return total

    def cost(self, kind):
        """CPU of one request in microseconds."""
        before = self.cpu_ns()
        load(self.port, 4, REQUESTS, "GET", self.path, "-", *self.headers[kind])
        return (self.cpu_ns() - before) / REQUESTS / 1000

    def login_ms(self, i):
        begun = time.monotonic()
        caisson.expect(self.cluster.call(1, "/v2/", auth=(f"person-{i}", f"a long password {i}")), 200)
        return (time.monotonic() - begun) * 1000


def measure(registries, turns):
    """{users: [{kind: CPU of a request}, ...]}, in turns that go to and fro."""
    found = {users: [] for users in registries}
    for turn in range(turns + 1):
        for users, registry in registries.items():
            kinds = list(registry.headers)
            costs = {kind: registry.cost(kind) for kind in (reversed(kinds) if turn % 2 else kinds)}
            if turn > 0:  # The first one warms up.
                found[users].append(costs)
    return found


def beside_anonymous(costs, kind):
    """Microseconds, and the ratio with its quartiles."""
    low, middle, high = statistics.quantiles((turn[kind] / turn["anonymous"] for turn in costs), n=4)
    return f"{statistics.median(turn[kind] for turn in costs):.1f} | {middle:.2f} ({low:.2f} to {high:.2f})"


def bench_logins(options, say):
    say("## Logins")
    say()
    with contextlib.ExitStack() as stack:
        registries = {users: stack.enter_context(contextlib.closing(Registry(users))) for users in COUNTS}
        costs = measure(registries, 6 * options.turns)
        waits = {users: [] for users in COUNTS}
        for i in range(PASSWORDS):
            for users, registry in registries.items():
                waits[users].append(registry.login_ms(i))
    say(f"CPU of the node for one GET of a manifest, and the time of a first login with a password, which takes one "
        f"scrypt. Medians of {6 * options.turns} turns of {REQUESTS:,} requests, and of {PASSWORDS} logins; "
        f"{options.busy()}.")
    say()
    say("| users | anonymous, µs | with a key, µs | ratio (quartiles) | with a token, µs | ratio | password, ms |")
    say("|---|---|---|---|---|---|---|")
    for users, turns in costs.items():
        say(f"| {users:,} | {statistics.median(turn['anonymous'] for turn in turns):.1f} | "
            f"{beside_anonymous(turns, 'a key')} | {beside_anonymous(turns, 'a token')} | "
            f"{statistics.median(waits[users]):.0f} |")
    say()
