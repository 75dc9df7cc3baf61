#ifndef TESTS_LIB_SCRIPTED_LDAP_H
#define TESTS_LIB_SCRIPTED_LDAP_H

/* An LDAP server on 127.0.0.1, in a thread of the test. It checks passwords and evaluates filters
 * on the entries that the test gives it, and fails on request. */

#include "node/access/directory/directories.h"
#include "node/access/directory/ldap_link.h"
#include "tests/lib/access_fixture.h"

#include <time.h>

#define READER_DN       "cn=reader,dc=x"
#define READER_PASSWORD "reader's secret"

/* The start of an entry that is a person on any kind of server. The password is "NAME's secret". */
#define PERSON_DN(name) "uid=" name ",ou=people,dc=x"
#define PERSON(name)                                                                               \
    PERSON_DN(name)                                                                                \
    "|objectClass=person|objectClass=user|objectCategory=person|uid=" name "|sAMAccountName=" name \
    "|entryUUID=id-" name "|objectGUID=id-" name "|userPassword=" name "'s secret"
/* The start of a group. Members follow as MEMBER(dn). */
#define GROUP_DN(name) "cn=" name ",ou=groups,dc=x"
#define GROUP(name)    GROUP_DN(name) "|objectClass=groupOfNames"
#define MEMBER(dn)     "|member=" dn

/* The root entries of the kinds of servers. */
#define ROOT_OPENLDAP "|objectClass=OpenLDAProotDSE|namingContexts=dc=x"
#define ROOT_PPOLICY  ROOT_OPENLDAP "|supportedControl=1.3.6.1.4.1.42.2.27.8.5.1"
#define ROOT_389      "|objectClass=top|vendorName=389 Project|namingContexts=dc=x"
#define ROOT_AD                                                                                    \
    "|objectClass=top|supportedCapabilities=1.2.840.113556.1.4.800|defaultNamingContext=dc=x"      \
    "|configurationNamingContext=cn=configuration,dc=x"

/* The control, in BER, by which a server says that a password has expired. */
#define CONTROL_EXPIRED                                                                            \
    "\x30\x19\x04\x17"                                                                             \
    "2.16.840.1.113730.3.4.4"

struct ldap_fault {
    const char *trigger; /* Only requests that contain this text are affected; NULL: all. */
    uint64_t skip_ms;    /* The clock skips ahead when such a request arrives. */
    bool hangs_up;       /* The connection is closed instead of an answer. */
    bool is_mute;        /* There is no answer. */
    int code;            /* Unless 0, this is the result, without any entry. */
    const char *text;    /* The message of the result. */
    struct bytes controls;
    size_t size_limit; /* The most entries that a search returns; 0: all. */
    size_t n_repeats;  /* Each entry is sent this many more times. */
};

/* What a server has received. */
struct ldap_counts {
    unsigned connections, searches, reader_binds, person_binds;
};

struct scripted_ldap;
struct x509_pair;

struct scripted_ldap *scripted_ldap_open(void);
void scripted_ldap_close(struct scripted_ldap *server);
unsigned scripted_ldap_port(const struct scripted_ldap *server);

/* Adds an entry, or replaces the one with its name: "DN|attribute=value|attribute=value". The
 * search account may not read an attribute that begins with '?', and may neither read nor search by
 * one that begins with '-'. The root entry has an empty DN. */
[[gnu::format(printf, 2, 3)]]
void scripted_ldap_put(struct scripted_ldap *server, const char *format, ...);
/* Replaces all entries by those of a list that ends with NULL, and ends the fault. */
void scripted_ldap_load(struct scripted_ldap *server, const char *const *entries);
#define LDAP_LOAD(server, ...) scripted_ldap_load(server, (const char *const[]){__VA_ARGS__, NULL})

/* Replaces the fault. Its texts are borrowed. */
void scripted_ldap_fail(struct scripted_ldap *server, struct ldap_fault fault);
#define LDAP_FAIL(server, ...) scripted_ldap_fail(server, (struct ldap_fault){__VA_ARGS__})
#define LDAP_RECOVER(server)   LDAP_FAIL(server, .code = 0)

/* Offers TLS with this certificate, at once or after StartTLS. */
void scripted_ldap_use_tls(struct scripted_ldap *server, const struct x509_pair *pair,
                           enum ldap_safety safety);
/* Returns the counts since the last call. */
struct ldap_counts scripted_ldap_counts(struct scripted_ldap *server);

/* For a test's own clock_gettime(). The time of day is always 2027-01-15T08:00:00Z, and the
 * monotonic clock moves only by clock_skip(). */
int still_clock_gettime(clockid_t id, struct timespec *out);
void clock_skip(uint64_t ms);
/* Runs a loop until a callback sets the flag. The clock skips ahead to each of its timers. */
void clock_run(uv_loop_t *loop, const bool *is_done);

/* Creates or replaces a directory in the catalog, whose servers are these one or two. password is
 * that of READER_DN; NULL: searches are anonymous. */
void ldap_put_directory(struct access_fixture *fixture, const char *name, const char *password,
                        const struct scripted_ldap *first, const struct scripted_ldap *second);
/* Creates or replaces a group in the catalog, and maps this group of a directory to it. */
void ldap_map_group(struct access_fixture *fixture, const char *group, const char *directory,
                    const char *dn);

#endif
