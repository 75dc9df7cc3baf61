"""People come and go. What an administrator began before being removed must not take effect after it."""
import base64
import contextlib
import http.client
import json

from .actor import Actor, operation

PASSWORD = "a password for one week"


class People(Actor):
    pause = 1  # Hashing passwords is expensive.

    def __init__(self, week):
        super().__init__(week, "people")
        self.intruders = []  # Accounts that must never exist.

    def settings(self, rng):
        return {"group": [{"name": f"g{rng.randrange(5)}", "members": ["admin"]}]}

    @operation(1)
    def remove_during_a_request(self):
        name, intruder = f"admin-{self.n}", f"intruder-{self.n}"
        account = {"password": PASSWORD, "bindings": [{"actions": ["admin"], "repositories": "**"}]}
        self.week.api("PUT", f"users/{name}", account)
        body = json.dumps(account).encode()
        login = base64.b64encode(f"{name}:{PASSWORD}".encode()).decode()
        port = self.week.cluster.base_port + self.week.some_node()
        self.intruders.append(intruder)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as connection:
            with contextlib.suppress(OSError):  # The node may be down.
                connection.request("PUT", f"/api/v1/users/{intruder}", body[:1], {
                    "Authorization": f"Basic {login}", "Content-Type": "application/json", "Content-Length": len(body)})
            self.week.ask("GET", "/api/v1/users", auth=(name, PASSWORD))  # Time for that login.
            self.week.api("DELETE", f"users/{name}", if_repeated=[404])
            with contextlib.suppress(OSError, http.client.HTTPException):
                connection.send(body[1:])
                assert (status := connection.getresponse().status) >= 400, f"{name} was removed, and got {status}"
        self.check(None)

    def check(self, node):
        names = {user["name"] for user in self.week.api("GET", "users", node=node)["users"]}
        assert not names & set(self.intruders), names
