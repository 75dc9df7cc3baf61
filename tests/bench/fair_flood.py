"""Requests on many connections at once, by one thread."""
import collections
import contextlib
import http.client
import io
import re
import select
import socket
import struct
import time

import caisson

LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)
DRAIN_SECONDS = 60


class Link:
    """A connection with one request outstanding. number: that of its script. place: that of the request in it."""

    def __init__(self, port, number, place):
        self.number, self.place = number, place
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.head, self.status, self.left, self.body = b"", None, None, []

    def send(self, request):
        self.head, self.status, self.left, self.body = b"", None, None, []
        self.socket.sendall(request)

    def take(self):
        """Reads what has arrived. Returns whether the answer is complete; raises OSError if it never will be."""
        data = self.socket.recv(1 << 18)
        if not data:
            raise OSError("the node closed the connection")
        if self.status is None:
            self.head, end, data = (self.head + data).partition(b"\r\n\r\n")
            if not end:
                return False
            self.status, length = int(self.head.split()[1]), LENGTH.search(self.head)
            if b"chunked" not in self.head:
                self.left = int(length[1]) if length else 0
        self.body.append(data)
        if self.left is None:
            return b"".join(self.body[-5:]).endswith(b"\r\n0\r\n\r\n")
        self.left -= len(data)
        return self.left == 0

    def answer(self):
        headers = http.client.parse_headers(io.BytesIO(self.head.partition(b"\r\n")[2]))
        return caisson.Answer(self.status, headers, b"".join(self.body))

    def reset(self):
        """Unlike an orderly close, this tells the node that nobody reads the answer."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()


class Flood:
    """scripts: for each connection, the requests that it sends in turn. `statuses` counts the answers to the last
    request of the scripts, including those that have only begun. `successes` has one such answer below 400 for each
    script that got any, by its number, and if possible with a body."""

    def __init__(self, port, scripts):
        self.port, self.scripts = port, scripts
        self.statuses, self.successes, self.links, self.poll = collections.Counter(), {}, {}, select.poll()

    def _count(self, link, status):
        if link.place == len(self.scripts[link.number]) - 1:
            self.statuses[status] += 1
            kept = self.successes.get(link.number)
            if status != "cut" and status < 400 and link.left in (0, None) and (kept is None or not kept.body):
                self.successes[link.number] = link.answer()

    def _open(self, number, place):
        link = Link(self.port, number, place)
        self.links[link.socket.fileno()] = link
        self.poll.register(link.socket, select.POLLIN)
        with contextlib.suppress(OSError):  # The next read reports it.
            link.send(self.scripts[number][place])

    def _close(self, link):
        self.poll.unregister(link.socket)
        del self.links[link.socket.fileno()]
        link.reset()

    def _serve(self, link, repeats):
        following = (link.place + 1) % len(self.scripts[link.number])
        try:
            if not link.take():
                return
            self._count(link, link.status)
            if repeats and b"connection: close" not in link.head.lower():
                link.place = following
                link.send(self.scripts[link.number][following])
                return
        except OSError:
            self._count(link, "cut")
        self._close(link)
        if repeats:
            self._open(link.number, following)

    def _run_until(self, end, repeats):
        while self.links and time.monotonic() < end:
            for number, _ in self.poll.poll(20):
                self._serve(self.links[number], repeats)

    def run(self, seconds, drains):
        """drains: afterwards, wait for the outstanding answers, so that no change is still under way. With 0
        seconds, each connection sends one request."""
        end = time.monotonic() + seconds
        try:
            for number, script in enumerate(self.scripts):
                self._open(number, number % len(script))
            self._run_until(end, True)
            if drains:
                self._run_until(end + DRAIN_SECONDS, False)
        finally:
            for link in list(self.links.values()):
                if link.status:
                    self._count(link, link.status)
                self._close(link)
        return self
