"""A small HTTP proxy on loopback, like those at the border of a company's network. It looks names up in a table,
and records its requests. Uses only the standard library."""
import base64
import http.client
import http.server
import select
import socket
import ssl
import threading
import urllib.parse


class ForwardProxy:
    """names: host -> (address, port); requests for other hosts get 502. login: the required "user:password". seen:
    (method, target, headers) of each request. With tls, the files of a certificate and its key, it speaks HTTPS."""

    def __init__(self, names, login=None, tls=None):
        self.names, self.login, self.seen = names, login, []
        proxy = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def may_pass(self):
                proxy.seen.append((self.command, self.path, dict(self.headers)))
                wanted = proxy.login and "Basic " + base64.b64encode(proxy.login.encode()).decode()
                if wanted and self.headers["Proxy-Authorization"] != wanted:
                    self.refuse(407, [("Proxy-Authenticate", 'Basic realm="office"')])
                    return False
                return True

            def refuse(self, status, headers=()):
                self.send_response(status)
                for name, value in [*headers, ("Content-Length", "0"), ("Connection", "close")]:
                    self.send_header(name, value)
                self.end_headers()
                self.close_connection = True

            def do_CONNECT(self):
                target = proxy.names.get(self.path.rsplit(":", 1)[0])
                if not self.may_pass():
                    return
                if target is None:
                    self.refuse(502)
                    return
                with socket.create_connection(target, timeout=60) as there:
                    self.send_response(200)
                    self.end_headers()
                    pair = {self.connection: there, there: self.connection}
                    while True:
                        for one in select.select(list(pair), [], [], 60)[0]:
                            data = one.recv(65536)
                            if not data:
                                self.close_connection = True
                                return
                            pair[one].sendall(data)

            def forward(self):
                url = urllib.parse.urlsplit(self.path)
                target = proxy.names.get(url.hostname)
                body = self.rfile.read(int(self.headers["Content-Length"] or 0))
                if not self.may_pass():
                    return
                if target is None:
                    self.refuse(502)
                    return
                there = http.client.HTTPConnection(*target, timeout=60)
                there.request(self.command, url.path + ("?" + url.query if url.query else ""), body,
                              {name: value for name, value in self.headers.items()
                               if not name.lower().startswith("proxy-")})
                answer = there.getresponse()
                text = answer.read()
                self.send_response(answer.status)
                for name, value in answer.getheaders():
                    if name.lower() not in ("transfer-encoding", "content-length", "connection"):
                        self.send_header(name, value)
                self.send_header("Content-Length", answer.getheader("Content-Length") if self.command == "HEAD"
                                 else str(len(text)))
                self.end_headers()
                self.wfile.write(text)
                there.close()

            do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = forward

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.address = f"127.0.0.1:{self.server.server_address[1]}"

    def close(self):
        self.server.shutdown()
        self.server.server_close()
