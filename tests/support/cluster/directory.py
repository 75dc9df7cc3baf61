"""A directory for pages of the manual: directory.py openldap
samba ADDRESS NAME... It writes ldap-password and corp-ca.pem into the working directory, prints `ready`, and
runs until it is stopped."""
import pathlib
import shutil
import signal
import sys

import caisson  # noqa: F401 (it adds tests/support/programs to the path)


def main():
    kind, address, *names = sys.argv[1:]
    if kind == "openldap":
        from slapd import Slapd as Server  # pylint: disable=import-outside-toplevel
    else:
        from samba import Samba as Server  # pylint: disable=import-outside-toplevel
    with Server(address=address, names=names) as server:
        pathlib.Path("ldap-password").write_text(server.reader[1] + "\n")
        shutil.copy(server.ca, "corp-ca.pem")
        print("ready", flush=True)
        signal.sigwait({signal.SIGTERM, signal.SIGINT})


if __name__ == "__main__":
    main()
