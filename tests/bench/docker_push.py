"""Pushes of blobs as docker sends them: POST, one PATCH in chunks of 32 KiB, PUT. A plain socket and few system
calls, so that the client costs next to nothing; the digest is known before the clock starts."""
import hashlib
import os
import socket
import struct
import time
import urllib.parse

CHUNK = 32 * 1024
CHUNKS_A_CALL = 64
WAIT = struct.pack("ll", 120, 0)  # Seconds that the kernel waits for the other side.


class Client:
    """One kept connection to a registry that lets anybody write. trust: an ssl.SSLContext, if it speaks TLS."""

    def __init__(self, address, repository="bench/app", trust=None):
        self.address, self.repository, self.has_tls = address, repository, trust is not None
        self.socket = socket.create_connection(address, 30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if trust:
            self.socket = trust.wrap_socket(self.socket, server_hostname=address[0])
            return
        self.socket.settimeout(None)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, WAIT)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, WAIT)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def _head(self, method, target, *headers):
        return "\r\n".join([f"{method} {target} HTTP/1.1", f"Host: {self.address[0]}:{self.address[1]}", *headers,
                            "", ""]).encode()

    def _send(self, pieces):
        if self.has_tls:
            self.socket.sendall(b"".join(pieces))
            return
        sent = self.socket.sendmsg(pieces)
        if sent != sum(len(piece) for piece in pieces):
            raise TimeoutError(f"{self.address}: takes nothing for {struct.unpack('ll', WAIT)[0]} s")

    def _answer(self, wanted):
        """The headers, by lower name."""
        got = b""
        while b"\r\n\r\n" not in got:
            piece = self.socket.recv(65536)
            if not piece:
                raise ConnectionError(f"{self.address} hung up: {got[:300]}")
            got += piece
        head, body = got.split(b"\r\n\r\n", 1)
        status, *lines = head.decode().split("\r\n")
        headers = {name.lower(): value.strip() for name, value in (line.split(":", 1) for line in lines)}
        while len(body) < int(headers.get("content-length", 0)):
            body += self.socket.recv(65536)
        if int(status.split()[1]) != wanted:
            raise ConnectionError(f"{self.address}: {wanted} wanted, got {status} {body[:300]}")
        return headers

    def _place(self, headers, query=""):
        parts = urllib.parse.urlsplit(headers["location"])
        return f"{parts.path}?" + "&".join(part for part in (parts.query, query) if part)

    def _begin_upload(self):
        self._send([self._head("POST", f"/v2/{self.repository}/blobs/uploads/", "Content-Length: 0")])
        return self._place(self._answer(202))

    def push(self, data, digest, post_at=None):
        """Seconds from the first byte of the POST to the 201. post_at: another Client, which sends the POST."""
        begun = time.perf_counter()
        place = (post_at or self)._begin_upload()
        self._send([self._head("PATCH", place, "Transfer-Encoding: chunked",
                               "Content-Type: application/octet-stream")])
        view, pieces = memoryview(data), []
        for at in range(0, len(data), CHUNK):
            piece = view[at:at + CHUNK]
            pieces += [b"%x\r\n" % len(piece), piece, b"\r\n"]
            if len(pieces) >= 3 * CHUNKS_A_CALL:
                self._send(pieces)
                pieces = []
        self._send([*pieces, b"0\r\n\r\n"])
        place = self._place(self._answer(202), f"digest={digest}")
        self._send([self._head("PUT", place, "Content-Length: 0")])
        self._answer(201)
        return time.perf_counter() - begun


def fresh(size):
    """(data, digest) that no registry has."""
    data = os.urandom(size)
    return data, "sha256:" + hashlib.sha256(data).hexdigest()
