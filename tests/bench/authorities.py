"""HTTPS as in production: the servers of a benchmark have a certificate whose CA is one of the system's many."""
import pathlib

import rivals
from connections import make_server_certificate

SYSTEM = pathlib.Path("/etc/ssl/certs/ca-certificates.crt")


class Authorities:
    """tls has the files of a certificate for this machine and of its key. bundle has it after the system's CAs."""

    def __init__(self, directory):
        if not SYSTEM.exists():
            raise rivals.Missing("the package ca-certificates is not installed")
        make_server_certificate(directory, "DNS:localhost,IP:127.0.0.1")
        self.tls = directory / "crt.pem", directory / "key.pem"
        self.bundle = directory / "bundle.pem"
        self.bundle.write_text(SYSTEM.read_text() + self.tls[0].read_text())
        self.count = self.bundle.read_text().count("BEGIN CERTIFICATE")
