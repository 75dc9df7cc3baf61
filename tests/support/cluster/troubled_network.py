"""Name servers and gateways on loopback that fail as those of a company do. Port 53 and the mounts need root."""
import asyncio
import contextlib
import ipaddress
import random
import re
import socket
import struct
import threading

MOUNTS = 'mount --bind "$0" /etc/resolv.conf && mount --bind "$1" /etc/nsswitch.conf && shift && exec "$@"'


class NameServers:
    """Two of them. Every name has `address` and those in `more`, or does not exist if `address` is None. silent: the
    numbers of those that do not respond. asked: (number, name) of each query for an IPv4 address."""

    def __init__(self, directory):
        self.address, self.more, self.silent, self.asked, self.ports = "127.0.0.1", [], set(), [], []
        while len(self.ports) < 2:
            port = socket.socket(type=socket.SOCK_DGRAM)
            port.bind((f"127.{random.randint(64, 250)}.{random.randint(0, 250)}.{random.randint(1, 250)}", 53))
            threading.Thread(target=self.serve, args=(len(self.ports), port), daemon=True).start()
            self.ports.append(port)
        files = {"resolv.conf": "".join(f"nameserver {port.getsockname()[0]}\n" for port in self.ports),
                 "nsswitch.conf": "passwd: files\ngroup: files\nhosts: dns\n"}
        for name, text in files.items():
            (directory / name).write_text(text)
        # What a command begins with to ask these servers, as the same process.
        self.inside = ["unshare", "--mount", "sh", "-c", MOUNTS, *(str(directory / name) for name in files)]

    def serve(self, number, port):
        with contextlib.suppress(OSError):
            while True:
                query, asker = port.recvfrom(512)
                if not query:
                    return
                end = query.index(0, 12)
                is_for_ipv4, address = query[end + 2] == 1, self.address
                self.asked += [(number, re.sub("[\\x00-\\x1f]", ".", query[13:end].decode()))] * is_for_ipv4
                packed = [ipaddress.ip_address(one).packed for one in ([address, *self.more] if address else [])]
                records = [struct.pack(">HHHIH", 0xc00c, query[end + 2], 1, 1, len(one)) + one
                           for one in packed if len(one) == (4 if is_for_ipv4 else 16)]
                if number not in self.silent:
                    header = struct.pack(">5H", 0x8180 if address else 0x8183, 1, len(records), 0, 0)
                    port.sendto(query[:2] + header + query[12:end + 5] + b"".join(records), asker)

    def close(self):
        for port in self.ports:
            with contextlib.suppress(OSError):
                port.shutdown(socket.SHUT_RD)  # It wakes the thread, although it reports an error.
            port.close()


class Gateway:
    """Relays connections from one port of 127.0.0.1 and 127.0.0.2 to the port `behind`. With `tls`, a server context
    that the test may change, it ends TLS. arrivals: the address that each connection came to. hung: the
    addresses whose new connections pass nothing."""

    def __init__(self, tls):
        self.behind, self.tls_behind, self.arrivals, self.writers, self.forgotten = None, None, [], set(), set()
        self.hung = set()
        self.tasks = set()  # The loop itself holds only weak references.
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        self.servers = [self.run(asyncio.start_server(self.relay, "127.0.0.1", 0, ssl=tls))]
        self.port = self.servers[0].sockets[0].getsockname()[1]
        self.servers.append(self.run(asyncio.start_server(self.relay, "127.0.0.2", self.port, ssl=tls)))

    def run(self, work):
        return asyncio.run_coroutine_threadsafe(work, self.loop).result(30)

    async def pipe(self, reader, writer, client):
        with contextlib.suppress(OSError):
            while piece := await reader.read(65536):
                if client not in self.forgotten:
                    writer.write(piece)
                    await writer.drain()
        if client not in self.forgotten:
            writer.close()

    async def relay(self, reader, writer):
        self.tasks.add(asyncio.current_task())
        self.arrivals.append(writer.get_extra_info("sockname")[0])
        self.forgotten |= {writer} if self.arrivals[-1] in self.hung else set()
        there = await asyncio.open_connection("127.0.0.1", self.behind, ssl=self.tls_behind)
        self.writers |= {writer, there[1]}
        await asyncio.gather(self.pipe(reader, there[1], writer), self.pipe(there[0], writer, writer))

    def forget_connections(self):
        """The open connections pass nothing any more, as behind a firewall that has lost its state."""
        self.forgotten = set(self.writers)

    async def end(self, servers):
        for one in servers:
            one.close()
        for writer in self.writers:
            if not writer.is_closing():
                writer.transport.abort()
        await asyncio.gather(*self.tasks, return_exceptions=True)

    def hang_up(self):
        self.run(self.end([]))

    def refuse(self):
        self.run(self.end(self.servers))

    def close(self):
        self.refuse()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(30)
        self.loop.close()
