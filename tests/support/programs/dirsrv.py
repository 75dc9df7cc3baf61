"""The real 389 Directory Server of Debian 13, and Debian's slapd in place of FreeIPA, which is built on it.

    with Real389() as server:    # Or FreeIpa().

People: alice, bob, carol, dave; a password is the uid and "-secret". All are in backend, which is in
developers. The entries for slapd contain the attributes that real servers generate, such as ids and `memberOf`."""
import secrets
import uuid

import caisson
import debian_13
import ldap_server
import slapd

UIDS = ("alice", "bob", "carol", "dave")
# With the numbers of the servers' own schemas. There, most of these attributes are operational, which slapd does not
# accept from a file. defaultNamingContext has no number: this one is reserved for examples (RFC 5612).
SCHEMA = """attributetype ( 2.16.840.1.113730.3.1.542 NAME 'nsUniqueId'
    EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 SINGLE-VALUE )
attributetype ( 2.16.840.1.113730.3.1.610 NAME 'nsAccountLock'
    EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )
attributetype ( 2.16.840.1.113730.3.8.3.1 NAME 'ipaUniqueID'
    EQUALITY caseIgnoreMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.15 )
attributetype ( 2.16.840.1.113719.1.301.4.6.1 NAME 'krbPrincipalExpiration'
    EQUALITY generalizedTimeMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.24 SINGLE-VALUE )
attributetype ( 1.2.840.113556.1.2.102 NAME 'memberOf'
    EQUALITY distinguishedNameMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.12 )
attributetype ( 1.3.6.1.4.1.32473.1.1 NAME 'defaultNamingContext'
    EQUALITY distinguishedNameMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.12 SINGLE-VALUE )
objectclass ( 2.16.840.1.113730.3.2.333 NAME 'nsPerson'
    SUP top STRUCTURAL MUST ( displayName $ cn ) MAY ( userPassword $ description $ mail ) )
"""
ROOT_DSE = f"""dn:
vendorName: 389 Project
vendorVersion: 389-Directory/2.4.5 B2024.017.0000
defaultNamingContext: {slapd.BASE}
"""


class DirectoryServer(slapd.Slapd):
    """slapd with the root DSE and attributes of 389 Directory Server, on which FreeIpa builds."""
    before = "include vendor.schema\nrootDSE root-dse.ldif\n"
    after = ""
    people_at = slapd.PEOPLE
    groups_at = slapd.GROUPS
    n_groups = 2  # For each person.

    def prepare(self):
        (self.directory / "vendor.schema").write_text(SCHEMA)
        (self.directory / "root-dse.ldif").write_text(ROOT_DSE)
        super().prepare()

    def entry(self, uid):
        return f"uid={uid},{self.people_at}"

    def group(self, name):
        return f"cn={name},{self.groups_at}"

    def person(self, uid, password=None):
        """Returns an entry as LDIF, with a new id."""
        number = "-".join(secrets.token_hex(4) for _ in range(4))
        return (f"dn: {self.entry(uid)}\nobjectClass: nsPerson\nobjectClass: extensibleObject\nuid: {uid}\ncn: {uid}\n"
                f"displayName: {uid}\nuserPassword: {password or uid + '-secret'}\nnsUniqueId: {number}\n")

    def entries(self):
        yield from slapd.tree()
        yield from map(self.person, UIDS)

    def groups(self):
        members = "".join(f"member: {self.entry(uid)}\n" for uid in UIDS)
        yield f"dn: {self.group('backend')}\nobjectClass: groupOfNames\ncn: backend\n{members}"
        yield (f"dn: {self.group('developers')}\nobjectClass: groupOfUniqueNames\ncn: developers\n"
               f"uniqueMember: {self.group('backend')}\n")


class FreeIpa(DirectoryServer):
    """FreeIPA: `memberOf` lists all groups of a person, and rules. There is a second tree with a second entry of
    alice, for old clients."""
    before = "moduleload back_null\n" + DirectoryServer.before
    after = "database null\nsuffix o=ipaca\n"
    people_at = "cn=users,cn=accounts," + slapd.BASE
    groups_at = "cn=groups,cn=accounts," + slapd.BASE
    n_groups = 4

    def person(self, uid, password=None):
        groups = (*map(self.group, ("ipausers", "backend", "developers")),
                  f"ipaUniqueID={uuid.uuid4()},cn=hbac,{slapd.BASE}")
        return (f"dn: {self.entry(uid)}\nobjectClass: inetOrgPerson\nobjectClass: extensibleObject\nuid: {uid}\n"
                f"cn: {uid}\nsn: {uid}\nuserPassword: {password or uid + '-secret'}\nipaUniqueID: {uuid.uuid4()}\n" +
                "".join(f"memberOf: {group}\n" for group in groups))

    def entries(self):
        yield from slapd.tree()
        for name, above in (("accounts", ""), ("users", "cn=accounts,"), ("groups", "cn=accounts,"), ("compat", "")):
            yield f"dn: cn={name},{above}{slapd.BASE}\nobjectClass: device\ncn: {name}\n"
        yield from map(self.person, UIDS)
        yield (f"dn: uid=alice,cn=compat,{slapd.BASE}\nobjectClass: device\nobjectClass: extensibleObject\n"
               "uid: alice\ncn: alice\n")


class Real389(ldap_server.LdapServer):
    """As `dscreate` sets it up: with its own CA, its default ACIs, and without the plug-in for `memberOf`. Raises
    debian_13.CannotRun."""
    base = slapd.BASE
    admin = ("cn=Directory Manager", "admin-secret")
    reader = ("cn=reader,ou=services," + slapd.BASE, "reader-secret")
    people_at = slapd.PEOPLE
    groups_at = slapd.GROUPS
    entry, group = DirectoryServer.entry, DirectoryServer.group

    def __init__(self):
        self.machine = debian_13.Machine()
        super().__init__()
        self.base_port = caisson.free_base_port(2)
        self.url = f"ldaps://localhost:{self.base_port + 2}"

    def person(self, uid, password=None):
        """Returns an entry as LDIF, with the classes that `dsidm` gives a person."""
        return (f"dn: {self.entry(uid)}\nobjectClass: nsPerson\nobjectClass: nsAccount\nobjectClass: nsOrgPerson\n"
                f"objectClass: posixAccount\nuid: {uid}\ncn: {uid}\ndisplayName: {uid}\nuidNumber: 1000\n"
                f"gidNumber: 1000\nhomeDirectory: /home/{uid}\nuserPassword: {password or uid + '-secret'}\n")

    def start(self):
        # dscreate has no setting for the address, and would listen on all.
        for setting in ("nsslapd-listenhost", "nsslapd-securelistenhost"):
            self.machine.run("sed", "-i", f"/^nsslapd-port:/a {setting}: 127.0.0.1",
                             "/usr/share/dirsrv/data/template-dse.ldif")
        answers = self.machine.shared / "answers.inf"
        answers.write_text("[general]\nfull_machine_name = localhost\nsystemd = False\nselinux = False\n"
                           "strict_host_checking = False\n"
                           f"[slapd]\ninstance_name = test\nroot_password = {self.admin[1]}\n"
                           f"port = {self.base_port + 1}\nsecure_port = {self.base_port + 2}\n"
                           f"[backend-userroot]\nsuffix = {self.base}\nsample_entries = yes\n")
        self.machine.run("dscreate", "from-file", answers, timeout=400)
        self.ca.write_text(self.machine.run("cat", "/etc/dirsrv/slapd-test/ca.crt").stdout)
        reader = (f"dn: {self.reader[0]}\nobjectClass: applicationProcess\nobjectClass: nsAccount\ncn: reader\n"
                  f"userPassword: {self.reader[1]}\n")
        groups = (slapd.group("backend", *map(self.entry, UIDS)), slapd.group("developers", self.group("backend")))
        self.change("\n".join((reader, *map(self.person, UIDS), *groups)))

    def ldap(self, program, *arguments, login=None, text=None):
        """Without TLS, since OpenLDAP's tools would look for this machine's name in a certificate for localhost."""
        user, password = login or self.admin
        return self.machine.run(program, "-x", "-H", f"ldap://127.0.0.1:{self.base_port + 1}", "-D", user, "-w",
                                password, *arguments, input=text, check=False)

    def replace(self, entry, **values):
        """Sets these attributes. `_` in a name stands for `-`."""
        parts = ["replace: {0}\n{0}: {1}\n".format(name.replace("_", "-"), value) for name, value in values.items()]
        self.change(f"dn: {entry}\nchangetype: modify\n" + "-\n".join(parts))

    def close(self):
        self.machine.close()
        super().close()
        caisson.release_base_port(self.base_port)
