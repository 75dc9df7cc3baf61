"""The least that a server can do for a push, as a limit beside Caisson's: it discards the bytes, or hashes, writes and
syncs so many copies of each blob. It has no log, no catalog, and no network between its copies."""
import concurrent.futures
import contextlib
import hashlib
import http.server
import os
import socket
import tempfile
import threading

import peers

PIECE = 1 << 18
TLS_HELLO = b"\x16"


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        """crane tries TLS first, and loses 300 ms unless that gets an answer."""
        with contextlib.suppress(ConnectionError):
            if self.connection.recv(1, socket.MSG_PEEK) == TLS_HELLO:
                self.connection.recv(1 << 16)
                self.wfile.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
            else:
                super().handle()

    def log_message(self, *_):
        pass

    def answer(self, status):
        self.send_response(status)
        self.send_header("Location", "/upload")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def lengths(self):
        """Yields those of the body's chunks; the caller reads each."""
        if "Content-Length" in self.headers:
            yield int(self.headers["Content-Length"])
            return
        while length := int(self.rfile.readline(), 16):
            yield length
            self.rfile.readline()
        self.rfile.readline()

    def pieces(self):
        """Yields the body in large pieces, so that Python costs little. Each is valid until the next."""
        piece, used = memoryview(bytearray(PIECE)), 0
        for left in self.lengths():
            while left:
                got = self.rfile.readinto(piece[used:used + left])
                if not got:
                    raise ConnectionError("the client hung up")
                left, used = left - got, used + got
                if used == PIECE:
                    yield piece
                    used = 0
        yield piece[:used]

    def do_GET(self):
        self.answer(200)

    def do_HEAD(self):
        self.answer(200 if self.path.rpartition("/")[2] in self.server.known else 404)

    def do_POST(self):
        self.answer(202)

    def do_PATCH(self):
        copies = [(tempfile.mkstemp(dir=self.server.directory)[0], hashlib.sha256()) for _ in range(self.server.copies)]
        for piece in self.pieces():
            for file, hasher in copies:
                hasher.update(piece)
                os.write(file, piece)
        list(self.server.syncers.map(os.fdatasync, [file for file, _ in copies]))
        for file, _ in copies:
            os.close(file)
        self.answer(202)

    def do_PUT(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.known.add(self.path.partition("digest=")[2].replace("%3A", ":"))
        self.answer(201)


class Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 64


@contextlib.contextmanager
def running(name, copies):
    """Its Server, in threads of this process."""
    with tempfile.TemporaryDirectory(prefix="caisson-peer.") as at, Listener(("127.0.0.1", 0), Handler) as listener, \
            concurrent.futures.ThreadPoolExecutor(16) as syncers:
        listener.directory, listener.copies, listener.syncers, listener.known = at, copies, syncers, set()
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        try:
            yield peers.Server(name, listener.server_address, [])
        finally:
            listener.shutdown()
