#ifndef NODE_ACCESS_DIRECTORY_LDAP_LINK_H
#define NODE_ACCESS_DIRECTORY_LDAP_LINK_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/peers/socket.h"

#include <stddef.h>

/* One connection to an LDAP server, for one thread. libldap speaks the protocol; sockets, TLS and
 * time are ours, because libldap's own TLS would wait for a silent server for ever. */

struct ldap_link;

enum ldap_safety {
    LDAP_STARTTLS, /* ldap:// */
    LDAP_TLS,      /* ldaps:// */
    LDAP_PLAIN     /* Only within this machine. */
};

struct ldap_server {
    char host[256];
    unsigned port;
    enum ldap_safety safety;
};

/* ca: as for server_trust_open(). deadline limits everything that the connection does.
 * ERROR_DENIED: the address is not allowed. ERROR_TIMEOUT, ERROR_UNAVAILABLE, ERROR_UNSUPPORTED (no
 * libldap here). */
enum error ldap_link_open(const struct ldap_server *server, struct bytes ca,
                          const struct outbound_rules *rules, const struct deadline *deadline,
                          struct ldap_link **out, struct reason *why);
/* Call it even after a failure. link may be NULL. */
void ldap_link_close(struct ldap_link *link);
/* Set a new deadline for the next requests. */
void ldap_link_until(struct ldap_link *link, uint64_t until_ms);

/* The server's answer to a name and a password. */
struct bind_answer {
    int code;       /* LDAP_SUCCESS, LDAP_INVALID_CREDENTIALS... */
    char text[256]; /* Its message; may be "". */
    /* A control says that the password is temporary or has expired. The code may still be
     * LDAP_SUCCESS, so that the person can change the password. */
    bool must_change;
};
/* OK: it answered, be it yes or no. The password must not be empty unless the name is, too. */
enum error ldap_link_bind(struct ldap_link *link, const char *name, struct bytes password,
                          struct bind_answer *answer, struct reason *why);

struct ldap_entry;
struct ldap_search {
    const char *base;
    bool is_one; /* Only the entry base itself; otherwise everything below it, too. */
    const char *filter;
    const char *const *attributes; /* Ends with NULL. */
    int entries_max;               /* 0: no limit. */
};
typedef void (*ldap_visit)(void *data, const struct ldap_entry *entry);
/* Visit the entries found. ERROR_NOT_FOUND: there is no such base. ERROR_TOO_LARGE: there are more
 * entries than entries_max, or than the server returns. ERROR_DENIED: the server refuses. After
 * ERROR_TIMEOUT and ERROR_UNAVAILABLE the connection is of no use. */
enum error ldap_link_search(struct ldap_link *link, const struct ldap_search *search,
                            ldap_visit visit, void *data, struct reason *why);

/* Does the entry dn match the filter? One that does not exist, or is hidden, does not. Errors: the
 * others of ldap_link_search(). */
enum error ldap_link_matches(struct ldap_link *link, const char *dn, const char *filter, bool *out,
                             struct reason *why);

/* The entry's name; false if it does not fit. */
bool entry_name(const struct ldap_entry *entry, char *out, size_t size);
/* Visit an attribute's values while visit returns true. Returns their number. */
typedef bool (*value_visit)(void *data, struct bytes value);
size_t entry_values(const struct ldap_entry *entry, const char *attribute, value_visit visit,
                    void *data);
/* The first value as text; false if there is none, it does not fit, or has a NUL. */
bool entry_text(const struct ldap_entry *entry, const char *attribute, char *out, size_t size);
/* Does the attribute have this value, in upper or lower case? */
bool entry_has(const struct ldap_entry *entry, const char *attribute, const char *value);

/* Append a text to a filter, escaped so that it stands for itself. */
void filter_escape(struct buffer *out, struct bytes text);
/* The same for any bytes: "\xx\xx". */
void filter_escape_all(struct buffer *out, struct bytes value);

#endif
