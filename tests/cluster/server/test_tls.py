"""TLS for clients over real sockets: versions, a certificate whose files change, the wrong protocol on
either kind of port, and clients that stall."""
import json
import re
import signal
import ssl
import subprocess

import pytest

import alerts
import caisson
from tls_node import get, make_certificate, push, running

pytestmark = pytest.mark.filterwarnings("ignore:ssl.TLSVersion:DeprecationWarning")

# `openssl ca` needs these to sign for a time in the past.
CA = """[ca]
default_ca=one
[one]
database=index
serial=serial
new_certs_dir=.
default_md=sha256
policy=any
[any]
commonName=supplied
"""


def make_expired(directory):
    """Creates a matching pair of files that has expired."""
    def openssl(*arguments):
        subprocess.run(["openssl", *arguments], cwd=directory, check=True, capture_output=True)
    (directory / "ca.cnf").write_text(CA)
    (directory / "index").write_text("")
    openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=late",
            "-keyout", "key.pem", "-out", "request.pem")
    openssl("ca", "-batch", "-config", "ca.cnf", "-selfsign", "-rand_serial", "-notext", "-keyfile", "key.pem",
            "-in", "request.pem", "-startdate", "20200101000000Z", "-enddate", "20200201000000Z",
            "-out", "certificate.pem")


def read_all(connection):
    data = b""
    while True:
        piece = connection.recv(65536)
        if not piece:
            return data
        data += piece


def test_versions_and_a_blob(tmp_path, binary):
    data = bytes(range(256)) * 20_000 + b"end"
    with running(tmp_path, binary) as node:
        with node.connect(ssl.TLSVersion.TLSv1_3) as connection:
            assert connection.version() == "TLSv1.3"
            digest = push(connection, data)
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            with node.connect(version) as connection:
                assert get(connection, f"/v2/tls/app/blobs/{digest}")[1] == data
                assert get(connection, f"/v2/tls/app/blobs/{digest}")[1] == data
        for version in (ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1):
            with pytest.raises((ssl.SSLError, ConnectionError)):
                node.connect(version)


def test_a_renewed_certificate(tmp_path, binary):
    with running(tmp_path, binary) as node:
        with node.connect() as old:
            assert old.getpeercert(binary_form=True) == node.certificate
            second = make_certificate(tmp_path, "second")
            node.process.send_signal(signal.SIGHUP)
            node.wait_for_log("SIGHUP: new client connections now use the certificate in")
            with node.connect() as connection:
                assert connection.getpeercert(binary_form=True) == second
            assert get(old)[0].startswith(b"HTTP/1.1 200 ")  # Stays open with the certificate that it was shown.
            # A key that does not match, and a missing certificate: reported, and nothing changes.
            key = (tmp_path / "key.pem").read_bytes()
            make_certificate(tmp_path, "third")
            (tmp_path / "key.pem").write_bytes(key)
            for broken in (None, b"no certificate"):
                if broken is not None:
                    (tmp_path / "certificate.pem").write_bytes(broken)
                since = len(node.log.read_text())
                node.process.send_signal(signal.SIGHUP)
                node.wait_for_log("SIGHUP: the old TLS certificate remains in use", since)
                assert str(tmp_path / "certificate.pem") in node.log.read_text()[since:]
                with node.connect() as connection:
                    assert connection.getpeercert(binary_form=True) == second
                    assert get(connection)[0].startswith(b"HTTP/1.1 200 ")


@pytest.mark.slow
def test_changed_files_need_no_signal(tmp_path, binary):
    def shown():
        with node.connect() as connection:
            return connection.getpeercert(binary_form=True)

    def ask(path):
        with node.connect() as connection:
            return get(connection, path)[1].decode()

    def link(name, target):
        (tmp_path / "next").symlink_to(target)
        (tmp_path / "next").replace(tmp_path / name)

    made = {}
    for name in ("second", "third"):
        (tmp_path / name).mkdir()
        made[name] = make_certificate(tmp_path / name, name)
    with running(tmp_path, binary) as node:
        # One file after the other, as by hand or by certbot.
        link("..data", "second")
        link("certificate.pem", "..data/certificate.pem")
        caisson.wait_until(lambda: "\ncaisson_certificate_files_refused 1" in ask("/metrics"), 60, "it is refused")
        assert "n cannot load its current tls.certificate" in ask("/api/v1/cluster")
        assert json.loads(ask("/api/v1/cluster"))["warning_codes"] == ["certificate"]
        assert shown() == node.certificate
        caisson.let_pass(1.2)  # For another try, which is not logged.
        link("key.pem", "..data/key.pem")
        caisson.wait_until(lambda: shown() == made["second"], 60, "the second certificate")
        assert json.loads(ask("/api/v1/cluster"))["warnings"] == []
        assert node.log.read_text().count("the private key does not match the certificate") == 1
        # As Kubernetes updates a secret, but the chain is only half there.
        leaf, issuer = ((tmp_path / name / "certificate.pem").read_text() for name in ("third", "second"))
        (tmp_path / "third" / "certificate.pem").write_text(leaf + issuer[:200])
        link("..data", "third")
        caisson.wait_until(lambda: "certificate chain" in node.log.read_text(), 60, "the chain is refused")
        assert shown() == made["second"]
        (tmp_path / "third" / "certificate.pem").write_text(leaf + issuer + "Ordered by the web team.\n")
        caisson.wait_until(lambda: shown() == made["third"], 60, "the third certificate")
        # A signal does not force a damaged chain on the node.
        (tmp_path / "third" / "certificate.pem").write_text(leaf + issuer[:200])
        node.process.send_signal(signal.SIGHUP)
        node.wait_for_log("the old TLS certificate remains in use")


def test_an_intermediate_certificate_that_expires_first_is_reported(tmp_path, binary):
    issuer = tmp_path / "issuer"
    issuer.mkdir()
    make_expired(issuer)
    with running(tmp_path, binary) as node:
        node.process.terminate()
        assert node.process.wait(60) == 0
        leaf = subprocess.check_output(["openssl", "req", "-x509", "-key", tmp_path / "key.pem", "-subj", "/CN=leaf",
                                        "-config", "/dev/null",
                                        "-CA", issuer / "certificate.pem", "-CAkey", issuer / "key.pem"])
        (tmp_path / "certificate.pem").write_bytes(leaf + (issuer / "certificate.pem").read_bytes())
        node.launch(binary)

        def is_reported():
            with node.connect() as connection:
                return re.search(rb'certificate_expiry_seconds{.*kind="clients".*} -', get(connection, "/metrics")[1])
        caisson.wait_until(is_reported, 30, "the metric is negative")
        done = subprocess.run([binary, "doctor", "--config", tmp_path / "node.yaml"], check=False,
                              capture_output=True, text=True, timeout=60)
        assert "expired at 2020-02-01" in done.stdout, done


@pytest.mark.long
def test_an_expired_certificate_is_never_taken_in_silence(tmp_path, binary):
    with running(tmp_path, binary) as node:
        make_expired(tmp_path)
        node.process.send_signal(signal.SIGHUP)
        node.wait_for_log("the old TLS certificate remains in use")
        assert "expired at 2020-02-01" in node.log.read_text()
        with node.connect() as connection:
            assert connection.getpeercert(binary_form=True) == node.certificate
        checked = subprocess.run([binary, "serve", "--check", "--config", tmp_path / "node.yaml"], check=False,
                                 capture_output=True, text=True, timeout=60)
        assert checked.returncode == 0 and "expired at 2020-02-01" in checked.stderr, checked
        # A starting node has no other certificate, so it serves with this one, and reports it everywhere.
        node.process.terminate()
        assert node.process.wait(60) == 0
        node.launch(binary)
        assert "clients reject it" in node.log.read_text()

        def warns():
            with node.connect() as connection:
                status = json.loads(get(connection, "/api/v1/cluster")[1])
            return any("expired at 2020-02-01" in text for text in status["warnings"])
        caisson.wait_until(warns, 30, f"the cluster's status warns\n{node.log.read_text()}")
        with node.connect() as connection:
            metrics = get(connection, "/metrics")[1].decode()
        assert 'caisson_certificate_expiry_seconds{member="n",kind="clients"} -' in metrics
        assert alerts.fires("CaissonCertificateEnds", {}, alerts.samples_of(metrics))
        # A valid certificate ends that.
        fresh = make_certificate(tmp_path, "fresh")
        node.process.send_signal(signal.SIGHUP)
        node.wait_for_log("now use the certificate in")
        with node.connect() as connection:
            assert connection.getpeercert(binary_form=True) == fresh
        caisson.wait_until(lambda: not warns(), 30, "nothing to warn of")


def test_a_hangup_while_a_node_starts_is_done_later(fresh_cluster, tmp_path, binary):
    """The certificate is renewed while the node waits to join."""
    cluster = fresh_cluster(nodes=1)
    token = cluster.call(1, "/api/v1/join-tokens", "POST", {"uses": 1}).json()["token"]
    port, log = caisson.free_base_port(1) + 1, tmp_path / "log"
    (tmp_path / "data").mkdir()
    (tmp_path / "node.yaml").write_text(
        f"name: second\ndata_dir: {tmp_path}/data\nlisten: 127.0.0.1:{port}\n"
        f"raft_listen: 127.0.0.1:{port + 100}\ndata_listen: 127.0.0.1:{port + 200}\n"
        f"join:\n  token: {token}\n  peers: ['127.0.0.1:{cluster.base_port + 201}']\n")
    cluster.pause(1)
    with open(log, "wb") as out, subprocess.Popen(
            [binary, "serve", "--config", str(tmp_path / "node.yaml")], stdout=out,
            stderr=out) as process:
        try:
            caisson.wait_until(lambda: "joining" in log.read_text(), 20, "it waits to join")
            process.send_signal(signal.SIGHUP)
            caisson.let_pass(0.2)
            assert process.poll() is None
            cluster.resume(1)
            caisson.wait_until(lambda: "SIGHUP: no setting has changed" in log.read_text(), 60,
                               f"it starts, and looks\n{log.read_text()}")
        finally:
            process.kill()


def test_plain_http_on_a_tls_port(tmp_path, binary):
    with running(tmp_path, binary) as node:
        with node.raw() as connection:
            connection.sendall(b"GET /v2/ HTTP/1.1\r\nHost: localhost\r\n\r\n" + b"x" * 100_000)
            answer = read_all(connection)
        assert answer.startswith(b"HTTP/1.1 400 ") and b"https://" in answer
        head, body = answer.split(b"\r\n\r\n", 1)
        assert f"Content-Length: {len(body)}\r\n".encode() in head
        node.wait_for_log("came with plain HTTP")
        with node.connect() as connection:
            assert get(connection)[0].startswith(b"HTTP/1.1 200 ")


def test_tls_on_a_plain_port(tmp_path, binary):
    with running(tmp_path, binary, has_tls=False) as node:
        with pytest.raises(ssl.SSLError):
            node.connect()
        node.wait_for_log("came with TLS")
        with node.raw() as connection:
            connection.sendall(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03")
            assert read_all(connection).startswith(b"HTTP/1.1 400 ")
        node.process.send_signal(signal.SIGHUP)
        node.wait_for_log("no setting has changed")
        with node.raw() as connection:
            assert get(connection)[0].startswith(b"HTTP/1.1 200 ")
        done = subprocess.run([binary, "cluster", "status", "--server",
                               f"https://127.0.0.1:{node.port}"], capture_output=True, text=True)
        assert "use http://" in done.stderr, done


def test_a_client_that_stalls_gets_it_all_later(tmp_path, binary):
    data = bytes(range(256)) * 40_000
    with running(tmp_path, binary) as node:
        with node.connect() as connection:
            digest = push(connection, data)
        stalled = [node.connect() for _ in range(20)]
        for connection in stalled:
            connection.sendall(f"GET /v2/tls/app/blobs/{digest} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        caisson.let_pass(0.3)
        with node.connect() as connection:  # The stop does not wait for them.
            assert get(connection, f"/v2/tls/app/blobs/{digest}")[1] == data
        for connection in stalled[:5]:
            received = bytearray()
            while b"\r\n\r\n" not in received:
                received += connection.recv(65536)
            del received[:received.index(b"\r\n\r\n") + 4]
            while len(received) < len(data):
                piece = connection.recv(1 << 20)
                assert piece
                received += piece
            assert received == data
        for connection in stalled:
            connection.close()
