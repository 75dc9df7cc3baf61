"""Debian's OpenLDAP server on loopback, with people, groups in groups, and a reader.

    with Slapd() as server:    # server.url, server.ca, server.reader

People: alice, bob, carol, and `o,brien (x)*`; a password is the uid and "-secret" (o,brien's: "obrien-secret").
Groups: backend (alice) in developers; loop-a (bob) and loop-b, which contain each other."""
import os

import caisson
import ldap_server

PROGRAM = "/usr/sbin/slapd"
BASE = "dc=example,dc=com"
PEOPLE = "ou=people," + BASE
GROUPS = "ou=groups," + BASE
CONFIGURATION = """include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload ppolicy
TLSCACertificateFile {place}/ca.pem
TLSCertificateFile {place}/server.pem
TLSCertificateKeyFile {place}/server.key
sizelimit unlimited
{options}
database mdb
suffix {base}
rootdn cn=admin,{base}
rootpw admin-secret
directory {place}/db
maxsize 1073741824
dbnosync
index objectClass,uid,cn,mail,member,uniqueMember,entryUUID eq
access to attrs=userPassword by anonymous auth by * none
{hidden}
access to * by dn.exact="cn=reader,ou=services,{base}" read by * none
"""
POLICY = """overlay ppolicy
ppolicy_default cn=default,ou=policies,{base}
"""
POLICY_ENTRY = """
dn: ou=policies,{base}
objectClass: organizationalUnit
ou: policies

dn: cn=default,ou=policies,{base}
objectClass: device
objectClass: pwdPolicy
cn: default
pwdAttribute: userPassword
pwdLockout: TRUE
pwdMaxFailure: 5
pwdLockoutDuration: 0
"""


def hiding(attributes, level="none", entry=None):
    where = f'dn.exact="{entry}" ' if entry else ""
    return f"access to {where}attrs={','.join(attributes)} by * {level}" if attributes else ""


def unit(name):
    return f"dn: ou={name},{BASE}\nobjectClass: organizationalUnit\nou: {name}\n"


def person(uid, first, last, password=None, dn_uid=None):
    """Returns an entry as LDIF. dn_uid: the uid as it appears in a DN."""
    return (f"dn: uid={dn_uid or uid},{PEOPLE}\nobjectClass: inetOrgPerson\nuid: {uid}\ncn: {first} {last}\n"
            f"sn: {last}\nmail: {first.lower()}@example.com\nuserPassword: {password or uid + '-secret'}\n")


def group(name, *members):
    """Returns an entry as LDIF; members are DNs."""
    return f"dn: cn={name},{GROUPS}\nobjectClass: groupOfNames\ncn: {name}\n" + "".join(
        f"member: {member}\n" for member in members)


def tree():
    """The parents of people and groups, and the reader."""
    yield f"dn: {BASE}\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n"
    yield from map(unit, ("people", "groups", "services"))
    yield (f"dn: cn=reader,ou=services,{BASE}\nobjectClass: device\nobjectClass: simpleSecurityObject\ncn: reader\n"
           "userPassword: reader-secret\n")


def entries(people):
    yield from tree()
    yield person("alice", "Alice", "Able")
    yield person("bob", "Bob", "Baker")
    yield person("carol", "Carol", "Carter")
    yield person("o,brien (x)*", "Odd", "O'Brien", "obrien-secret", r"o\2Cbrien (x)*")
    for number in range(people):
        yield person(f"user{number:05}", f"User{number:05}", "Many")


class Slapd(ldap_server.LdapServer):
    """policy: 5 wrong passwords lock an account permanently. people: the number of additional people, user00000
    and so on, with similar passwords. options: lines for slapd.conf, such as `allow bind_anon_dn`. hidden:
    attributes that the reader may not see. address: must be unique; the server then uses the standard ports.
    names: additional ones in the certificate."""
    base = BASE
    admin = ("cn=admin," + BASE, "admin-secret")
    reader = ("cn=reader,ou=services," + BASE, "reader-secret")
    # Parts of slapd.conf: before the database, and after it.
    before = "moduleload memberof\n"
    after = "overlay memberof\nmemberof-group-oc groupOfNames\n"

    def __init__(self, policy=False, people=0, options="", address=None, names=(), hidden=()):
        if not os.path.exists(PROGRAM):
            raise ldap_server.CannotRun("slapd is not installed (scripts/setup --tests does it)")
        super().__init__()
        self.has_policy = policy
        self.people = people
        self.options = options
        self.hidden = hiding(hidden)
        self.base_port = caisson.free_base_port(2) if address is None else None
        ports = (389, 636) if address else (self.base_port + 1, self.base_port + 2)
        self.place = (address or "127.0.0.1", ports[1])
        self.names = [f"IP:{self.place[0]}", "DNS:localhost", *(f"DNS:{name}" for name in names)]
        self.plain_url = f"ldap://{self.place[0]}:{ports[0]}"  # For StartTLS.
        self.url = f"ldaps://{self.place[0]}:{ports[1]}"

    def start(self):
        is_new = not (self.directory / "db").exists()
        if is_new:
            self.prepare()
        # -d keeps it in the foreground.
        self.run([PROGRAM, "-d", "0", "-f", "slapd.conf", "-h", f"{self.plain_url} {self.url}"], self.place, 60)
        if is_new:  # `memberOf` is only generated for entries that are added to a running server.
            self.change("\n".join(self.groups()))

    def entries(self):
        """The initial entries, as LDIF."""
        return entries(self.people)

    def groups(self):
        """The entries that are added later."""
        return [group("backend", f"uid=alice,{PEOPLE}"), group("developers", f"cn=backend,{GROUPS}"),
                group("loop-a", f"cn=loop-b,{GROUPS}", f"uid=bob,{PEOPLE}"), group("loop-b", f"cn=loop-a,{GROUPS}")]

    def configure(self):
        text = CONFIGURATION + self.after + (POLICY if self.has_policy else "")
        (self.directory / "slapd.conf").write_text(text.format(place=self.directory, base=BASE, hidden=self.hidden,
                                                               options=self.before + self.options))

    def prepare(self):
        (self.directory / "db").mkdir()
        ldap_server.make_certificates(self.directory, *self.names)
        self.configure()
        data = "\n".join(self.entries()) + (POLICY_ENTRY.format(base=BASE) if self.has_policy else "")
        done = ldap_server.finish([PROGRAM, "-T", "add", "-q", "-f", "slapd.conf"], self.directory, data)
        assert done.returncode == 0, done

    def hide(self, *attributes, level="none", entry=None):
        """Starts the server again, and from then on nobody may see exactly these attributes. With the level
        "search", filters on them still work. entry: hide them only there."""
        self.stop()
        self.hidden = hiding(attributes, level, entry)
        self.configure()
        self.start()

    def close(self):
        super().close()
        caisson.release_base_port(self.base_port)
