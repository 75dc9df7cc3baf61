"""A proxy that counts the round trips for which a client waits one after the other."""
import selectors
import socket
import threading

QUIET = 0.03  # Seconds without traffic after which the client is taken to be waiting.


class _Link:
    def __init__(self, client, server):
        self.client, self.server = client, server
        self.held = b""  # From the server.
        self.is_new, self.has_asked, self.is_over = True, False, False


class Distance:
    """Holds back all answers until the client has nothing more to ask, and then delivers them together. That is one
    round trip, however fast the machine is. A new connection takes one more, as the handshake of TCP does.

    Use it in a `with` block. `port` leads to the given port of this machine."""

    def __init__(self, port):
        self.connections = self.round_trips = 0
        self.sent = b""  # By clients.
        self._target, self._links, self._is_open = port, [], True
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        self._selector = selectors.DefaultSelector()
        self._selector.register(self._listener, selectors.EVENT_READ)
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._is_open = False
        self._thread.join()
        for link in list(self._links):
            self._drop(link)
        self._selector.close()
        self._listener.close()

    def reset(self):
        self.connections, self.round_trips, self.sent = 0, 0, b""

    def _run(self):
        while self._is_open:
            events = self._selector.select(QUIET)
            for key, _ in events:
                if key.data is None:
                    self._accept()
                elif key.data in self._links:
                    self._read(key.data, key.fileobj)
            if not events and all(link.held or link.is_over or not link.has_asked for link in self._links):
                self._deliver()

    def _accept(self):
        link = _Link(self._listener.accept()[0], socket.create_connection(("127.0.0.1", self._target)))
        self._links.append(link)
        self.connections += 1
        for end in (link.client, link.server):
            self._selector.register(end, selectors.EVENT_READ, link)

    def _read(self, link, end):
        try:
            data = end.recv(1 << 20)
        except ConnectionError:
            data = b""
        if end is link.server:
            link.held += data
            link.is_over = not data
            if link.is_over:
                self._selector.unregister(end)
        elif data:
            link.has_asked = True
            self.sent += data
            link.server.sendall(data)
        else:
            self._drop(link)

    def _deliver(self):
        self.round_trips += any(link.has_asked or link.is_new for link in self._links)
        for link in list(self._links):
            if link.is_new:
                link.is_new = False
                continue
            link.client.sendall(link.held)
            link.held, link.has_asked = b"", False
            if link.is_over:
                self._drop(link)

    def _drop(self, link):
        self._links.remove(link)
        for end in (link.client, link.server):
            if end in self._selector.get_map():
                self._selector.unregister(end)
            end.close()
