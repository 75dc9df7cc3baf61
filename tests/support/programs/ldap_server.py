"""Common parts of tests with real directory servers: certificates for the servers, and Debian's ldap-utils."""
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time


class CannotRun(Exception):
    """Why the server is not available here."""


def finish(command, place, text=None):
    """Runs a program in the directory place, with text as its input. Returns the finished process."""
    return subprocess.run(command, cwd=place, input=text, capture_output=True, text=True, check=False, timeout=300)


def make_certificates(place, *names):
    """Creates a CA and a server's certificate for these names ("IP:127.0.0.1"): ca.pem, server.pem, server.key."""
    def openssl(*arguments):
        done = finish(["openssl", *arguments], place)
        assert done.returncode == 0, done

    key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
    openssl("req", "-x509", *key, "-days", "30", "-subj", "/CN=Test CA", "-keyout", "ca.key", "-out", "ca.pem",
            "-addext", "keyUsage=critical,keyCertSign,cRLSign")
    openssl("req", "-new", *key, "-subj", "/CN=directory", "-keyout", "server.key", "-out", "server.csr")
    (pathlib.Path(place) / "names").write_text(f"subjectAltName={','.join(names)}\n")
    openssl("x509", "-req", "-in", "server.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-days", "30",
            "-extfile", "names", "-out", "server.pem")


class LdapServer:
    """A context manager. Subclasses set `url`, `base`, `admin` (DN, password), and define start() and stop()."""
    url = base = ""
    admin = ("", "")

    def __init__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="directory-test."))
        self.ca = self.directory / "ca.pem"
        self.process = None

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *exception):
        self.close()

    def start(self):
        """Also works after stop(): with the same data, at the same address."""
        raise NotImplementedError

    def run(self, command, address, seconds):
        """Starts the server, and waits until it accepts connections at address."""
        with open(self.directory / "log", "ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.PIPE,
                                            cwd=self.directory, start_new_session=True)
        end = time.monotonic() + seconds
        while True:
            try:
                socket.create_connection(address, timeout=1).close()
                return
            except OSError:
                if time.monotonic() > end or self.process.poll() is not None:
                    text = (self.directory / "log").read_text(errors="replace")[-2000:]
                    raise RuntimeError(f"{command[0]} does not start: {text}") from None
                time.sleep(0.05)

    def stop(self):
        """Ends the server, so that requests get no answer."""
        if self.process is not None:
            self.process.terminate()
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()
            self.process = None

    def close(self):
        self.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def ldap(self, program, *arguments, login=None, text=None):
        """Runs ldapsearch, ldapadd and so on, as the administrator or as login (DN, password). Returns the
        finished process."""
        user, password = login or self.admin
        environment = {**os.environ, "LDAPTLS_CACERT": str(self.ca), "LDAPTLS_REQCERT": "demand"}
        return subprocess.run([program, "-x", "-H", self.url, "-D", user, "-w", password, *arguments], input=text,
                              capture_output=True, text=True, check=False, timeout=60, env=environment)

    def change(self, ldif):
        """Adds entries, or applies records with a `changetype`."""
        done = self.ldap("ldapmodify", "-a", text=ldif)
        assert done.returncode == 0, done

    def search(self, query, *attributes, entry=None):
        """Returns the lines of the answer, unwrapped and without comments. entry: the DN of the only entry to
        read."""
        where = ("-b", self.base) if entry is None else ("-b", entry, "-s", "base")
        done = self.ldap("ldapsearch", "-LLL", "-o", "ldif-wrap=no", *where, query, *attributes)
        assert done.returncode == 0, done
        return [line for line in done.stdout.splitlines() if line and not line.startswith("#")]
