"""Runs nginx or HAProxy in front of a node."""
import contextlib
import pathlib
import shutil
import socket
import subprocess
import tempfile

import caisson

PROXIES = {"nginx": "/usr/sbin/nginx", "haproxy": "/usr/sbin/haproxy"}
NGINX = """daemon off; master_process off; pid {dir}/pid; error_log {dir}/error.log;
events {{ worker_connections 256; }}
http {{
  access_log {dir}/access.log; client_max_body_size 0; ignore_invalid_headers off;
  client_body_temp_path {dir}/t1; proxy_temp_path {dir}/t2; fastcgi_temp_path {dir}/t3;
  uwsgi_temp_path {dir}/t4; scgi_temp_path {dir}/t5;
  upstream node {{ server 127.0.0.1:{node}; keepalive 1; }}
  server {{
    listen 127.0.0.1:{port};
    location / {{ proxy_pass http://node; proxy_http_version 1.1; proxy_set_header Connection "";
                  proxy_set_header Host localhost; proxy_request_buffering off; proxy_read_timeout 60s; }}
  }}
}}
"""
HAPROXY = """defaults
  mode http
  timeout connect 60s
  timeout client 60s
  timeout server 60s
  http-reuse always
  option accept-invalid-http-request
listen caisson
  bind 127.0.0.1:{port}
  http-request add-header X-Proxy-Saw %[path]
  server node 127.0.0.1:{node}
"""


@contextlib.contextmanager
def proxy(name, node_port, config=None):
    """Yields the port of a proxy in front of node_port."""
    port = caisson.free_base_port(1) + 1
    directory = pathlib.Path(tempfile.mkdtemp(prefix="caisson-proxy."))
    path = directory / "config"
    config = config or {"nginx": NGINX, "haproxy": HAPROXY}[name]
    path.write_text(config.format(dir=directory, port=port, node=node_port))
    command = [PROXIES[name]] + (["-c", path, "-p", directory, "-e", directory / "error.log"]
                                 if name == "nginx" else ["-db", "-f", path])
    with open(directory / "out", "wb") as out:
        process = subprocess.Popen(command, stdout=out, stderr=out)
    try:
        caisson.wait_until(lambda: socket.create_connection(("127.0.0.1", port), 1).close() or True,
                           20, f"{name} listens: {(directory / 'out').read_text()}")
        yield port
    finally:
        process.kill()
        process.wait()
        shutil.rmtree(directory, ignore_errors=True)
        caisson.release_base_port(port - 1)
