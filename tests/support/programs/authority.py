"""A CA made with openssl, with certificates for signers, revocation lists, and a timestamp
authority on loopback."""
import http.server
import subprocess
import threading

# The extensions of each kind of certificate, as in openssl.cnf.
EXTENSIONS = """[root]
basicConstraints=critical,CA:TRUE
keyUsage=critical,keyCertSign,cRLSign
[signer]
basicConstraints=critical,CA:FALSE
keyUsage=critical,digitalSignature
extendedKeyUsage=codeSigning
subjectAltName=email:ci@acme.example
[tsa]
basicConstraints=critical,CA:FALSE
keyUsage=critical,digitalSignature
extendedKeyUsage=critical,timeStamping
[ca]
default_ca=ca_config
[ca_config]
database=index
default_md=sha256
default_crl_days=30
[tsa_config]
serial=tsa.serial
crypto_device=builtin
signer_digest=sha256
default_policy=1.2.3.4.1
digests=sha256,sha384,sha512
accuracy=secs:1
ess_cert_id_alg=sha256
"""


class Authority:
    """Creates the files NAME.key, NAME.pem, NAME.pub, and NAME.chain up to the root."""

    def __init__(self, place):
        self.place = place
        (place / "openssl.cnf").write_text(EXTENSIONS)
        (place / "tsa.serial").write_text("01\n")
        (place / "index").write_text("")
        self.make("root", days=3650)

    def openssl(self, *arguments, text_in=None):
        done = subprocess.run(["openssl", *arguments], cwd=self.place, capture_output=True,
                              input=text_in, check=False, timeout=60)
        assert done.returncode == 0, f"openssl {' '.join(arguments)}: {done.stderr.decode()}"
        return done.stdout

    def make(self, name, kind="EC", days=3650, section=None):
        """section: the kind of certificate; default: the one of this name."""
        options = ("ec_paramgen_curve:P-256",) if kind == "EC" else ("rsa_keygen_bits:3072",)
        self.openssl("genpkey", "-algorithm", kind, "-pkeyopt", *options, "-out", f"{name}.key")
        self.openssl("req", "-new", "-key", f"{name}.key", "-subj", f"/O=Acme/CN={name}", "-out",
                     f"{name}.csr")
        signed_by = ("-signkey", "root.key") if name == "root" else ("-CA", "root.pem", "-CAkey",
                                                                     "root.key")
        self.openssl("x509", "-req", "-in", f"{name}.csr", *signed_by, "-days", str(days),
                     "-extfile", "openssl.cnf", "-extensions", section or name, "-out",
                     f"{name}.pem")
        self.openssl("pkey", "-in", f"{name}.key", "-pubout", "-out", f"{name}.pub")
        (self.place / f"{name}.chain").write_text(self.pem(name) + self.pem("root"))

    def pem(self, name, kind="pem"):
        return (self.place / f"{name}.{kind}").read_text()

    def revoke(self, *names):
        """Returns a revocation list of these certificates, in PEM."""
        ca = ("ca", "-config", "openssl.cnf", "-keyfile", "root.key", "-cert", "root.pem")
        for name in names:
            self.openssl(*ca, "-revoke", f"{name}.pem")
        return self.openssl(*ca, "-gencrl").decode()

    def serve_timestamps(self):
        """Returns the address of a server that runs as long as this process."""
        self.make("tsa", "RSA")
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.handler())
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"http://127.0.0.1:{server.server_port}/"

    def handler(self):
        authority = self

        class Handler(http.server.BaseHTTPRequestHandler):
            """RFC 3161 over HTTP, one request at a time, because the serial number is in a file."""
            lock = threading.Lock()

            def do_POST(self):  # pylint: disable=invalid-name
                query = self.rfile.read(int(self.headers["Content-Length"]))
                with self.lock:
                    (authority.place / "query").write_bytes(query)
                    answer = authority.openssl(
                        "ts", "-reply", "-config", "openssl.cnf", "-section", "tsa_config",
                        "-queryfile", "query", "-signer", "tsa.pem", "-inkey", "tsa.key",
                        "-chain", "root.pem")
                self.send_response(200)
                self.send_header("Content-Type", "application/timestamp-reply")
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)

            def log_message(self, *arguments):  # pylint: disable=arguments-differ
                pass
        return Handler
