"""An issuer of tokens for scripts: its own keys, made with openssl, and a server on loopback that publishes them.
Unlike a real issuer, it signs any claims."""
import base64
import http.server
import json
import subprocess
import threading
import time
import urllib.parse


def encoded(data):
    if not isinstance(data, bytes):
        data = json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*arguments, **more):
    return subprocess.run(["openssl", *map(str, arguments)], check=True, capture_output=True, **more).stdout


class Key:
    """kind: RS256, PS256 or ES256."""

    def __init__(self, place, kid, kind="RS256"):
        self.kid, self.kind = kid, kind
        self.path = place / f"{kid}.pem"
        option = "ec_paramgen_curve:P-256" if kind == "ES256" else "rsa_keygen_bits:2048"
        openssl("genpkey", "-algorithm", "EC" if kind == "ES256" else "RSA", "-pkeyopt", option, "-out", self.path)

    def public(self):
        jwk = {"kid": self.kid, "use": "sig", "alg": self.kind}
        if self.kind == "ES256":
            point = openssl("pkey", "-in", self.path, "-pubout", "-outform", "DER")[-64:]
            return {**jwk, "kty": "EC", "crv": "P-256", "x": encoded(point[:32]), "y": encoded(point[32:])}
        modulus = openssl("rsa", "-in", self.path, "-noout", "-modulus").decode().strip().removeprefix("Modulus=")
        return {**jwk, "kty": "RSA", "n": encoded(bytes.fromhex(modulus)), "e": "AQAB"}

    def sign(self, message):
        pss = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:-1"] if self.kind == "PS256" else []
        signature = openssl("dgst", "-sha256", *pss, "-sign", self.path, input=message)
        if self.kind != "ES256":
            return signature
        size = signature[3]  # DER: 30 n 02 size r 02 size s
        r, s = signature[4:4 + size], signature[6 + size:]
        return b"".join(number.lstrip(b"\0").rjust(32, b"\0") for number in (r, s))

    def token(self, claims, **header):
        head = {"alg": self.kind, "typ": "JWT", "kid": self.kid, **header}
        message = f"{encoded(head)}.{encoded(claims)}"
        return f"{message}.{encoded(self.sign(message.encode()))}"


class Issuer:
    """Publishes its keys: a list that the test may change. asked: the number of requests for them. document:
    further members of its discovery document. answers: (status, body) by path, for other addresses in that
    document, or a function that makes them from the headers and the form."""

    def __init__(self, keys):
        self.keys, self.asked, self.is_silent = list(keys), 0, False
        self.document, self.answers = {}, {}
        issuer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self, form=None):
                if issuer.is_silent:
                    self.close_connection = True
                    return
                status = 200
                answer = issuer.answers.get(self.path.partition("?")[0])
                if answer is not None:
                    status, body = answer(self.headers, form) if callable(answer) else answer
                elif self.path == "/keys":
                    issuer.asked += 1
                    body = {"keys": [key.public() for key in issuer.keys]}
                else:
                    body = {"issuer": issuer.url, "jwks_uri": issuer.url + "/keys", **issuer.document}
                text = json.dumps(body).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def do_POST(self):
                self.do_GET(dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode())))

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def claims(self, **more):
        """Returns the claims of a GitHub job, with these changes; None removes one."""
        now = int(time.time())
        given = {"iss": self.url, "aud": "caisson", "iat": now, "nbf": now, "exp": now + 300,
                 "sub": "repo:org/app:ref:refs/heads/main", "repository": "org/app", "repository_id": "456",
                 "repository_owner_id": "123", "ref": "refs/heads/main", "run_id": "789", "sha": "c" * 40,
                 "actor_id": "583231", **more}
        return {name: value for name, value in given.items() if value is not None}

    def close(self):
        self.server.shutdown()
        self.server.server_close()
