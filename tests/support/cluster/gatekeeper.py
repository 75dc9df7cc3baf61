"""A server on loopback that answers webhook gates, and pipelines that ask it."""
import http.server
import json
import threading

from caisson import wait_until
from pipelines import new_name, put_pipeline, two_stages

SECRET = b"a secret of thirty-two bytes....."


class Gatekeeper:
    """A server whose answers a test sets: `behave` gets the handler and the parsed request."""

    def __init__(self):
        self.seen, self.behave = [], None
        keeper = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                question = json.loads(body)
                keeper.seen.append((dict(self.headers), body, question))
                keeper.behave(self, question)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}/gate?key=hidden"

    def close(self):
        self.server.shutdown()
        self.server.server_close()


def answer(handler, status=200, body=None, headers=()):
    text = json.dumps(body or {}).encode()
    handler.send_response(status)
    for name, value in headers:
        handler.send_header(name, value)
    handler.send_header("Content-Length", str(len(text)))
    handler.end_headers()
    handler.wfile.write(text)


def approve(handler, _question):
    answer(handler, 200, {"decision": "approve", "reason": "change 7 is open"})


def webhook_pipeline(cluster, url, **more):
    name = new_name()
    gate = {"id": "change", "type": "webhook", "url": url, "secret": "ci-hook", "timeout": "10s",
            "retries": 1, "backoff": "50ms", **more}
    put_pipeline(cluster, two_stages(name, [gate]))
    cluster.push_image(1, f"dev/{name}/web", "1.0", name)
    return name


def gate_of(promotion):
    return next(gate for gate in promotion["gates"] if gate["id"] == "change")


def wait_code(cluster, node, answer, code, seconds=20):
    path = answer.headers["Location"]
    return wait_until(lambda: (gate := gate_of(cluster.call(node, path).json())).get("code") == code
                      and gate, seconds, code)
