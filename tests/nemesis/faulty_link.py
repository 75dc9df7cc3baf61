"""TCP relays on loopback that break, slow or hold large answers, or refuse one process. TLS passes through them."""
import contextlib
import re
import socket
import struct
import subprocess
import threading
import time

LARGE = 256 * 1024  # A fault begins once a connection has brought this much since the fault was set.
RATES = {"is slow": 2 << 20, "crawls": 8000}  # Bytes a second. Even at the latter, records of TLS arrive.


def process_at(port):
    """Returns the id of the process that has a connection from this port, or None."""
    listed = subprocess.run(["ss", "-Htnp", f"sport = :{port}"], capture_output=True, text=True, check=True)
    found = re.search(r"pid=(\d+),", listed.stdout)
    return found and int(found[1])


def reset(connection):
    with contextlib.suppress(OSError):
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        connection.shutdown(socket.SHUT_RDWR)
    connection.close()


class Links:
    """Relays that share their faults. hits: for each connection that a fault has met, the process that asked."""

    def __init__(self):
        self.fault, self.refused, self.hits = None, None, []
        self.round, self.lock, self.listeners, self.connections = 0, threading.Lock(), [], {}

    def add(self, behind, address=("127.0.0.1", 0), is_faulty=True):
        """Starts a relay to a port of 127.0.0.1, and returns its own port."""
        self.listeners.append(socket.create_server(address, backlog=128))
        threading.Thread(target=self._accept, args=(self.listeners[-1], behind, is_faulty), daemon=True).start()
        return self.listeners[-1].getsockname()[1]

    def spoil(self, fault):
        """The next large answer "breaks", "is slow", "crawls", or "holds" until heal()."""
        self.hits, self.round, self.fault = [], self.round + 1, fault

    def refuse(self, pid, port=None):
        """Ends the connections of this process, and refuses its new ones. port: only of that relay."""
        self.hits, self.refused = [], (pid, port)
        for client, (source, relay) in list(self.connections.items()):
            if self._is_refused(source, relay):
                reset(client)

    def heal(self):
        self.fault, self.refused, self.round = None, None, self.round + 1

    def close(self):
        self.heal()
        for one in [*self.listeners, *list(self.connections)]:
            reset(one)

    def _is_refused(self, source, relay):
        """Returns the id of the process if it is."""
        pid, port = self.refused or (None, None)
        return pid is not None and port in (None, relay) and process_at(source) == pid and pid

    def _accept(self, listener, behind, is_faulty):
        with contextlib.suppress(OSError):
            while True:
                client, (_, source) = listener.accept()
                threading.Thread(target=self._relay, args=(client, source, behind, is_faulty), daemon=True).start()

    def _relay(self, client, source, behind, is_faulty):
        with contextlib.suppress(OSError), client:
            if is_faulty:
                self.connections[client] = (source, client.getsockname()[1])
                if pid := self._is_refused(*self.connections[client]):
                    self.hits.append(pid)
                    reset(client)
                    return
            with socket.create_connection(("127.0.0.1", behind)) as server:
                for end in (client, server):
                    end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._pipe, args=(client, server, None), daemon=True).start()
                self._pipe(server, client, source if is_faulty else None)
        self.connections.pop(client, None)

    def _pipe(self, sender, receiver, source):
        moved, counted_in = 0, self.round
        with contextlib.suppress(OSError):
            while piece := sender.recv(32768):
                moved, counted_in = (moved if counted_in == self.round else 0) + len(piece), self.round
                if source is not None and moved > LARGE:
                    self._misbehave(sender, receiver, source, piece)
                else:
                    receiver.sendall(piece)
        with contextlib.suppress(OSError):
            receiver.shutdown(socket.SHUT_RDWR)

    def _misbehave(self, sender, receiver, source, piece):
        with self.lock:
            fault, self.fault, begun_in = self.fault, None, self.round
        if fault is not None:
            self.hits.append(process_at(source))
        if fault == "breaks":
            raise ConnectionResetError
        while fault is not None and self.round == begun_in:
            if fault in RATES:
                piece = piece or sender.recv(32768)
                if not piece:
                    return
                receiver.sendall(piece[:RATES[fault] // 100])
                piece = piece[RATES[fault] // 100:]
            time.sleep(0.01)
        receiver.sendall(piece)
