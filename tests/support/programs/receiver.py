"""A receiver of webhooks on loopback, with every bad habit that receivers have. Standard library only.

    with Receiver() as receiver:                  # receiver.url; any path below it works, too
        receiver.behave = 503                     # see Receiver
        first, second = receiver.wait(2)          # each a Request
        assert first.json["type"] == "caisson.image.tagged" and first.is_signed_by(b"secret")

Nodes reach it only with `webhook_networks: [127.0.0.0/8]`."""
import base64
import contextlib
import dataclasses
import hashlib
import hmac
import http.server
import json
import socket
import threading
import time


@dataclasses.dataclass
class Request:
    path: str
    headers: object  # Names in any case.
    body: bytes
    port: int        # The sender's: the same for all requests of one connection.
    time: float      # Of its arrival, by time.time().

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def id(self):
        return self.headers["webhook-id"]

    def is_signed_by(self, key):
        """As Standard Webhooks define it."""
        signed = f"{self.id}.{self.headers['webhook-timestamp']}.".encode() + self.body
        wanted = "v1," + base64.b64encode(hmac.digest(key, signed, hashlib.sha256)).decode()
        return wanted in self.headers.get("webhook-signature", "").split()


@dataclasses.dataclass
class Answer:
    status: int = 200
    body: bytes = b""
    headers: dict = dataclasses.field(default_factory=dict)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.server.receiver.connections.add(self.connection)
        with contextlib.suppress(OSError):  # Senders hang up, or are killed.
            super().handle()
        self.server.receiver.connections.discard(self.connection)

    def do_POST(self):
        receiver, size = self.server.receiver, int(self.headers["Content-Length"])
        request = Request(self.path, self.headers, self.rfile.read(size), self.client_address[1], time.time())
        behave = receiver.behave if len(request.body) == size else "close"
        answer = behave(request) if callable(behave) else behave
        with receiver.changed:
            receiver.requests += [request] * (len(request.body) == size)
            receiver.changed.notify_all()
        if answer == "hang":
            self.rfile.read(1)  # Until either side closes.
        if answer == "nonsense":
            self.wfile.write(b"\x00\xff220 this is no HTTP\r\n\r\n")
        if isinstance(answer, str):
            self.close_connection = True
        else:
            self.answer(Answer(answer) if isinstance(answer, int) else answer)

    def answer(self, answer):
        self.send_response(answer.status)
        for name, value in {"Content-Length": len(answer.body), **answer.headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(answer.body)

    def log_message(self, *_):
        pass


class Receiver:
    """`behave` can be changed at any time: a status, an Answer, "hang", "close", "nonsense", or a function that gets
    the Request and returns one of these. `requests` has all that came, whatever the answer was."""

    def __init__(self, behave=200, port=0):
        self.behave, self.requests, self.connections = behave, [], set()
        self.changed = threading.Condition()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.server.receiver = self
        self.port = self.server.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def wait(self, wanted, seconds=60):
        """The requests, once there are this many, or once this function likes the list of them."""
        check = wanted if callable(wanted) else lambda requests: len(requests) >= wanted
        with self.changed:
            assert self.changed.wait_for(lambda: check(self.requests), seconds), \
                f"{len(self.requests)} requests came; the last: {self.requests[-3:]}"
            return list(self.requests)

    def first_seen(self):
        """The requests without those that repeat an id."""
        firsts = {}
        for request in list(self.requests):
            firsts.setdefault(request.id, request)
        return list(firsts.values())

    def hang_up(self):
        """Close all connections, also those that hang."""
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def close(self):
        self.server.shutdown()
        self.server.server_close()
        self.hang_up()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
