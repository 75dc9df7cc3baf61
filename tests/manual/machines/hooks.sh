# ci.sh with one receiver behind all the hosts in the recipes for webhooks. The folder that the page runs in is the
# nodes' webhook_secrets. For the sandbox of manual.py.
# shellcheck shell=bash
mkdir -p /tmp/hooks
umask 077
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=receiver \
    -addext "subjectAltName=$(printf 'DNS:%s.example,' deploy chat updater flux kargo gitlab)DNS:api.github.com" \
    -keyout /tmp/hooks/key -out /tmp/hooks/crt 2>/dev/null
export settings=$'webhook_secrets: /tmp/machines/work\nwebhook_networks: [127.0.0.9]\nwebhook_ca: /tmp/hooks/crt'
mkdir -p /tmp/machines/work
# shellcheck source=tests/manual/machines/ci.sh
. tests/manual/machines/ci.sh
printf '127.0.0.9 %s.example\n' deploy chat updater flux kargo gitlab >>"$machines/hosts"
echo '127.0.0.9 api.github.com' >>"$machines/hosts"

PYTHONPATH=$checkout/tests/support/programs python3 - <<'END' >/tmp/hooks/log 2>&1 &
import http.server
import pathlib
import pickle
import ssl
from receiver import Request


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = Request(self.path, self.headers, self.rfile.read(int(self.headers["Content-Length"])), 0, 0)
        pathlib.Path("/tmp/hooks/new").write_bytes(pickle.dumps(request))
        pathlib.Path("/tmp/hooks/new").rename("/tmp/hooks/" + self.headers["Host"])
        self.send_response(204)
        self.end_headers()


server, tls = http.server.HTTPServer(("127.0.0.9", 443), Handler), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("/tmp/hooks/crt", "/tmp/hooks/key")
server.socket = tls.wrap_socket(server.socket, server_side=True)
pathlib.Path("/tmp/hooks/ready").touch()
server.serve_forever()
END

soon() { # COMMAND...
    for _ in {1..600}; do
        ! "$@" 2>/dev/null || return 0
        sleep 0.1
    done
    "$@"
}
soon test -e /tmp/hooks/ready

# Waits until this Python expression holds for the last `request` to a host, with the names of event_readers.py.
received() { # HOST EXPRESSION
    soon env "PYTHONPATH=$checkout/tests/support/programs:$PWD" python3 -c "
import pickle
from event_readers import *
request = pickle.load(open('/tmp/hooks/$1', 'rb'))
def secret(name): return open(name).read().strip()
assert $2, request"
}

# Takes docker.io's nginx:1.27 as far as prod's approval.
request_release() { # VERSION
    skopeo copy -q --dest-creds "admin:$CAISSON_PASSWORD" docker://nginx:1.27 "docker://registry.example/dev/shop/web:$1"
    caisson check create "dev/shop/web:$1" --context e2e --state success --user ci --password-file "$machines/ci.pw"
    caisson promote "dev/shop/web:$1" --to test --wait 1m
    fails 3 caisson promote "test/shop/web:$1" --to prod
}
