"""Debian's Samba as the controller of an Active Directory, at a loopback address of its own, LDAP only.

    with Samba() as server:    # server.url, server.ca, server.reader

The domain corp.example.com is made once and kept in build/tools; each Samba() starts with a copy of it. Run as a
program this file makes it: scripts/test --long does so while others compile.

People, each with the password "Secret-NAME-1": alice (in Backend, which is in Developers), bob (Operators is his
primary group), carol (disabled), dave (his account has ended), erin (must change her password), frank. Three wrong
passwords lock an account for a minute."""
import base64
import fcntl
import hashlib
import os
import pathlib
import random
import shutil
import subprocess
import sys

import ldap_server

PROGRAM = "/usr/sbin/samba"
TOOLS = pathlib.Path(__file__).resolve().parents[3] / "build" / "tools"
BASE = "DC=corp,DC=example,DC=com"
PEOPLE = "OU=People," + BASE
GROUPS = "OU=Groups," + BASE
ADMINISTRATOR = "Secret-administrator-1"
# The default configuration has file shares and runs programs; this one has neither.
CONFIGURATION = """[global]
netbios name = DC1
realm = CORP.EXAMPLE.COM
workgroup = CORP
server role = active directory domain controller
server services = ldap
interfaces = {address}/8
bind interfaces only = yes
private dir = {place}/private
state directory = {place}/state
cache directory = {place}/cache
lock directory = {place}
binddns dir = {place}/bind-dns
pid directory = {place}
ncalrpc dir = {place}/ncalrpc
ntp signd socket directory = {place}/ntp
winbindd socket directory = {place}/winbind
log file = {place}/log.samba
tls keyfile = {place}/server.key
tls certfile = {place}/server.pem
tls cafile = {place}/ca.pem
ldb:nosync = true
"""


def password(name):
    return f"Secret-{name}-1"


def person(name, first, last, *more):
    """Returns an entry as LDIF; more: further lines."""
    secret = base64.b64encode(f'"{password(name)}"'.encode("utf-16-le")).decode()
    return "\n".join([rf"dn: CN={last}\, {first},{PEOPLE}", "objectClass: user", f"sAMAccountName: {name}",
                      f"userPrincipalName: {name}@corp.example.com", f"displayName: {first} {last}",
                      f"mail: {name}@example.com", f"unicodePwd:: {secret}",
                      *(more or ["userAccountControl: 512"])]) + "\n"


def group(name, *members):
    """Returns an entry as LDIF; members are DNs."""
    return f"dn: CN={name},{GROUPS}\nobjectClass: group\nsAMAccountName: {name}\n" + "".join(
        f"member: {member}\n" for member in members)


def replace(entry, attribute, value):
    """Returns a change as LDIF."""
    return f"dn: {entry}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n"


def entries():
    yield from (f"dn: {place}\nobjectClass: organizationalUnit\n" for place in (PEOPLE, GROUPS))
    yield person("svc-caisson", "Service", "Caisson")
    yield person("alice", "Alice", "Able")
    yield person("bob", "Bob", "Baker")
    yield person("carol", "Carol", "Carter", "userAccountControl: 514")
    yield person("dave", "Dave", "Dodd", "userAccountControl: 512", "accountExpires: 132539328000000000")
    yield person("erin", "Erin", "Ede", "userAccountControl: 512", "pwdLastSet: 0")
    yield person("frank", "Frank", "Fox")
    yield group("Backend", rf"CN=Able\, Alice,{PEOPLE}")
    yield group("Developers", f"CN=Backend,{GROUPS}")
    yield group("Operators", rf"CN=Baker\, Bob,{PEOPLE}")
    minute = -60 * 10 ** 7  # In units of 100 ns.
    yield replace(BASE, "lockoutDuration", minute)
    yield replace(BASE, "lockOutObservationWindow", minute)
    yield replace(BASE, "lockoutThreshold", 3)


class Samba(ldap_server.LdapServer):
    base = BASE
    admin = ("administrator@corp.example.com", ADMINISTRATOR)
    reader = ("svc-caisson@corp.example.com", password("svc-caisson"))

    def __init__(self, domain=None, address=None, names=()):
        """address: must be unique; default: one of loopback. names: additional ones in the certificate."""
        domain = domain or made_domain()
        super().__init__()
        shutil.copytree(domain, self.directory, dirs_exist_ok=True)
        # The ports are fixed, so each server has its own address among 16 million.
        self.address = address or ".".join(map(str, (127, *(random.randrange(1, 255) for _ in range(3)))))
        self.url = f"ldaps://{self.address}"
        self.plain_url = f"ldap://{self.address}"
        ldap_server.make_certificates(self.directory, f"IP:{self.address}", "DNS:dc1.corp.example.com",
                                      *(f"DNS:{name}" for name in names))
        (self.directory / "server.key").chmod(0o600)  # Samba requires this.
        (self.directory / "smb.conf").write_text(CONFIGURATION.format(place=self.directory, address=self.address))

    def start(self):
        self.run([PROGRAM, "--interactive", "--model=single", "--configfile=smb.conf"], (self.address, 636), 60)


def make_domain(place):
    """Provisions the domain and fills it."""
    done = subprocess.run(
        ["samba-tool", "domain", "provision", f"--targetdir={place}", "--server-role=dc", "--dns-backend=NONE",
         "--realm=CORP.EXAMPLE.COM", "--domain=CORP", "--host-name=dc1", "--host-ip=127.0.0.1",
         f"--adminpass={ADMINISTRATOR}", "--option=interfaces=lo", "--option=bind interfaces only=yes",
         "--option=ldb:nosync=true"], capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, done.stderr[-2000:]
    with Samba(place) as server:
        server.change("\n".join(entries()))
        number = server.search("(cn=Operators)", "primaryGroupToken")[1].split(": ")[1]
        server.change(replace(rf"CN=Baker\, Bob,{PEOPLE}", "primaryGroupID", number))
        server.stop()
        for kept in ("private", "state"):
            shutil.rmtree(place / kept)
            shutil.copytree(server.directory / kept, place / kept, ignore=shutil.ignore_patterns("ldapi"))  # Sockets.


def made_domain():
    """Returns the directory with the domain; the first caller creates it."""
    if not os.path.exists(PROGRAM) or shutil.which("samba-tool") is None:
        raise ldap_server.CannotRun("Samba's domain controller is not installed (scripts/setup --long does it)")
    if os.geteuid() != 0:
        raise ldap_server.CannotRun("Samba's domain controller runs as root only")
    version = subprocess.run([PROGRAM, "--version"], capture_output=True, check=True, timeout=60).stdout
    name = hashlib.sha256(version + pathlib.Path(__file__).read_bytes()).hexdigest()[:12]
    place = TOOLS / f"domain-{name}"
    new = TOOLS / "domain.new"
    TOOLS.mkdir(parents=True, exist_ok=True)
    with open(TOOLS / ".domain.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A second caller waits for the first.
        if not place.exists():
            for old in TOOLS.glob("domain*"):  # Of other versions, and of an interrupted run.
                shutil.rmtree(old)
            make_domain(new)
            new.rename(place)
    return place


if __name__ == "__main__":
    sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))
    try:
        print(made_domain())
    except ldap_server.CannotRun as why:
        print(why)
