"""Plain sockets and TLS, for tests that need more control over a connection than an HTTP client gives."""
import base64
import contextlib
import http.client
import re
import socket
import ssl
import subprocess
import threading

import caisson


def on_peer_port(cluster, node, text, member=None):
    """member: the number of the node whose certificate is presented."""
    context = ssl.create_default_context()
    if member:
        context.load_cert_chain(*(cluster.dir / f"node-{member}" / "tls" / name for name in ("node.crt", "node.key")))
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    out = b""
    with socket.create_connection(("127.0.0.1", cluster.base_port + 200 + node), 60) as sock:
        with context.wrap_socket(sock) as tls:
            tls.sendall(text)
            while piece := tls.recv(65536):
                out += piece
    return out


@contextlib.contextmanager
def silent():
    """A server that accepts connections, and never answers."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        kept = []

        def accept():
            with contextlib.suppress(OSError):
                while True:
                    kept.append(listener.accept()[0])

        thread = threading.Thread(target=accept, daemon=True)
        thread.start()
        yield f"127.0.0.1:{listener.getsockname()[1]}"
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()
        for one in kept:
            one.close()


@contextlib.contextmanager
def dead(port):
    """A port that drops packets, as the kernel does while the queue of a listener is full."""
    with socket.create_server(("127.0.0.1", port), backlog=0), socket.create_connection(("127.0.0.1", port)):
        yield


class Client:
    """A connection that sends head and body separately, and reads answers."""

    def __init__(self, cluster, node, receive_buffer=None):
        self.host = f"127.0.0.1:{cluster.base_port + node}"
        self.login = base64.b64encode(":".join(cluster.admin).encode()).decode()
        self.sock = socket.socket()
        if receive_buffer:
            self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
        self.sock.settimeout(60)
        self.sock.connect(("127.0.0.1", cluster.base_port + node))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.sock.close()

    def head(self, method, target, login=True, **headers):
        lines = [f"{method} {target} HTTP/1.1", f"Host: {self.host}"]
        if login:
            lines.append(f"Authorization: Basic {self.login}")
        lines += [f"{name.replace('_', '-')}: {value}" for name, value in headers.items()]
        self.sock.sendall(("\r\n".join(lines) + "\r\n\r\n").encode())

    def send(self, data):
        """Returns True if everything was accepted; a server that refuses may stop reading."""
        try:
            self.sock.sendall(data)
            return True
        except OSError:
            return False

    def answer(self, method="PUT"):
        response = http.client.HTTPResponse(self.sock, method=method)
        response.begin()
        return caisson.Answer(response.status, response.headers, response.read())

    def interim(self):
        """Reads the next head, and not a byte more: the answer before the final one."""
        got = b""
        while not got.endswith(b"\r\n\r\n"):
            piece = self.sock.recv(1)
            assert piece, got
            got += piece
        return got

    def is_at_end(self):
        return self.sock.recv(1) == b""


def in_line(cluster: caisson.Cluster, limit: str, node: int = 1) -> int:
    """Returns the number of requests that wait because the limit is reached."""
    metrics = cluster.call(node, "/metrics").body.decode()
    (count,) = re.findall(rf'^caisson_http_waiting_requests{{limit="{limit}"}} (\d+)$', metrics, re.M)
    return int(count)


def make_server_certificate(directory, name):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-keyout", directory / "key.pem", "-out", directory / "crt.pem", "-days", "2", "-subj",
                    f"/CN={name}", "-addext", f"subjectAltName={name}"], check=True, capture_output=True)
