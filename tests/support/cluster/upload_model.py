"""Generated requests for uploads, each at any node, and a model that says what they must be answered."""
import concurrent.futures
import dataclasses
import random
import signal

import caisson
from place import NODES, OCTETS

SIZES = (2, 700, 70_000, 1_200_000)  # The last one does not stay in memory, and is copied while it arrives.


@dataclasses.dataclass
class Upload:
    origin: int  # The node of its POST.
    owner: int
    first: str  # The first Location.
    latest: str
    data: bytes = b""
    state: str = "open"  # Or finished, cancelled, or lost if its owner has forgotten it.
    is_orphan: bool = False  # It was empty when its origin crashed, and no node has begun it again.


class Model:
    def __init__(self, cluster, repository, seed):
        self.cluster, self.repository, self.random = cluster, repository, random.Random(seed)
        self.uploads, self.dead, self.crashed, self.steps = [], None, None, [f"seed {seed}"]
        self.members = {node: caisson.wait_until(lambda node=node: self.movable_id(node), 20, "uploads can move")[:16]
                        for node in NODES}

    def movable_id(self, node):
        headers = self.cluster.call(node, f"/v2/{self.repository}/blobs/uploads/", "POST", b"").headers
        self.cluster.call(node, headers["Location"], "DELETE")
        return headers["Docker-Upload-UUID"].endswith("0") and headers["Docker-Upload-UUID"]

    def nodes(self):
        return [node for node in NODES if node != self.dead]

    def check(self, is_right, answer):
        assert is_right, "\n".join([self.steps[0], *self.steps[-12:], repr(answer)])

    def send(self, node, method, target, body=None, start=None):
        headers = dict(OCTETS)
        if start is not None:
            headers["Content-Range"] = f"{start}-{start + len(body) - 1}"
        return self.cluster.call(node, target, method, body, headers)

    def chunk(self):
        return self.random.randbytes(self.random.choices(SIZES, (3, 3, 3, 1))[0])

    # --- requests ---

    def post(self, node=None):
        node = node or self.random.choice(self.nodes())
        answer = self.send(node, "POST", f"/v2/{self.repository}/blobs/uploads/", b"")
        self.check(answer.status == 202 and answer.headers["Docker-Upload-UUID"][:16] == self.members[node], answer)
        self.uploads.append(Upload(node, node, answer.headers["Location"], answer.headers["Location"]))
        return self.uploads[-1]

    def note_progress(self, upload, answer):
        upload.latest = answer.headers["Location"]
        self.check(answer.headers["Range"] == f"0-{max(len(upload.data) - 1, 0)}", answer.headers)
        self.check(answer.headers["Docker-Upload-UUID"][:16] == self.members[upload.owner], answer.headers)

    def request(self, upload, kind):
        """Sends a request to any node, with the first or the latest Location."""
        node, location = self.random.choice(self.nodes()), self.random.choice((upload.first, upload.latest))
        is_empty = upload.state == "open" and not upload.data
        is_orphan = upload.is_orphan
        state = "lost" if upload.owner == self.dead and not is_orphan else upload.state
        body = self.chunk() if kind in ("patch", "gap") or (kind == "put" and self.random.random() < .6) else b""
        start = len(upload.data) if body and self.random.random() < .5 else None
        if kind == "gap":  # The first chunk again, or one from too far ahead.
            start = 0 if upload.data and self.random.random() < .7 else len(upload.data) + 1
        if state == "finished" and kind == "put":
            body, start = b"", None
        if state == "lost" and upload.origin == self.crashed and location == upload.first and not start:
            return  # No node can tell this from a request for an upload that is still empty.
        self.steps.append(f"{kind} of {len(body)} from {start} at {node}, {self.dead} is dead: {location}, {state}, "
                          f"{len(upload.data)} bytes at {upload.owner}")
        digest = caisson.digest_of(upload.data + body)
        method = {"gap": "PATCH"}.get(kind, kind.upper())
        answer = self.send(node, method, location + (f"?digest={digest}" if kind == "put" else ""),
                           body if method in ("PATCH", "PUT") else None, start)
        if (state != "open" and (state, kind) != ("finished", "put")) or (is_orphan and kind == "gap"):
            self.check(answer.status == 404 and answer.error()[0] == "BLOB_UPLOAD_UNKNOWN", answer)
            return
        self.check(answer.status == {"patch": 202, "gap": 416, "put": 201, "get": 204, "delete": 204}[kind], answer)
        upload.is_orphan = False
        if is_orphan or (is_empty and body and kind != "gap" and upload.owner == upload.origin):
            upload.owner = node
        upload.data += body if kind != "gap" else b""
        if kind == "put":
            upload.state = "finished"
            self.check(answer.headers["Location"] == f"/v2/{self.repository}/blobs/{digest}", answer.headers)
            got = self.send(self.random.choice(self.nodes()), "GET", answer.headers["Location"])
            self.check(got.status == 200 and got.body == upload.data, got.status)
        elif kind == "delete":
            upload.state = "cancelled"
        else:
            self.note_progress(upload, answer)

    def race(self, upload):
        """Sends a different first chunk to each node at once. At most one of them may be accepted."""
        chunks = {node: self.random.randbytes(700) for node in self.nodes()}
        self.steps.append(f"race for {upload.first}, {self.dead} is dead")
        with concurrent.futures.ThreadPoolExecutor(len(chunks)) as pool:
            answers = dict(zip(chunks, pool.map(lambda node: self.send(node, "PATCH", upload.first, chunks[node], 0),
                                                chunks)))
        winners = [node for node, answer in answers.items() if answer.status == 202]
        self.check(len(winners) == 1 or (not winners and upload.is_orphan), answers)
        self.check({answer.status for answer in answers.values()} <= {202, 404, 409, 416}, answers)
        for node in winners:
            upload.owner, upload.data, upload.is_orphan = node, chunks[node], False
            self.note_progress(upload, answers[node])

    def misuse(self, upload, stranger):
        """An id is of no use with another login, in another repository, or with a changed digit."""
        at = len(upload.first) - self.random.randint(2, 32)
        changed = upload.first[:at] + ("1" if upload.first[at] == "0" else "0") + upload.first[at + 1:]
        for target, auth in ((upload.first, stranger), (changed, True),
                             (upload.first.replace("/blobs/", "/other/blobs/"), True)):
            answer = self.cluster.call(self.random.choice(self.nodes()), target, "PATCH", b"x", OCTETS, auth)
            self.check(answer.status == 404, (target, answer))

    def run(self, steps, stranger):
        for _ in range(steps):
            if len(self.uploads) < 3 or self.random.random() < .15:
                self.post()
            upload = self.random.choice(self.uploads[-20:])
            kind = self.random.choices(("patch", "gap", "get", "put", "delete", "race", "misuse"),
                                       (6, 2, 2, 2, 1, 2, 1))[0]
            if kind == "misuse":
                self.misuse(upload, stranger)
            elif kind != "race":
                self.request(upload, kind)
            elif upload.state == "open" and not upload.data and upload.owner == upload.origin:
                self.race(upload)
        listed = self.cluster.call(self.nodes()[0], "/api/v1/uploads").json()["uploads"]
        self.check(sorted((one["node"], one["bytes"]) for one in listed if one["repository"] == self.repository) ==
                   sorted((f"node-{one.owner}", len(one.data)) for one in self.uploads
                          if one.state == "open" and one.owner != self.dead and not one.is_orphan), listed)

    # --- nodes ---

    def kill(self, node):
        for _ in range(8):
            self.post(node)
        for _ in range(5):  # run() chooses among the last uploads, so it leaves these for send_to_orphans().
            self.post(node)
            self.uploads.insert(0, self.uploads.pop())
        self.cluster.kill(node)
        self.dead = self.crashed = node
        for upload in self.uploads:
            upload.is_orphan = upload.state == "open" and not upload.data and upload.owner == upload.origin == node
        caisson.wait_until(lambda: self.send(self.nodes()[0], "POST", f"/v2/{self.repository}/blobs/uploads/?digest="
                                             + caisson.digest_of(b"up"), b"up").status == 201, 30, "a leader")

    def revive(self):
        self.cluster.restart(self.dead)
        self.cluster.wait_ready()
        self.forget(self.dead, ("open", "finished", "cancelled"))
        self.dead = None

    def send_to_orphans(self):
        orphans = [upload for upload in self.uploads if upload.is_orphan]
        self.check(orphans, "no upload is left whose first byte comes after the return of its origin")
        for upload in orphans:
            self.request(upload, "patch")

    def restart(self, node):
        self.cluster.signal(node, signal.SIGTERM)
        assert self.cluster.wait_exit(node) == 0
        self.cluster.restart(node)
        self.cluster.wait_ready()
        self.forget(node, ("cancelled",))

    def forget(self, node, states):
        for upload in self.uploads:
            if upload.owner == node and upload.state in states and not upload.is_orphan:
                upload.state = "lost"
