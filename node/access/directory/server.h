#ifndef NODE_ACCESS_DIRECTORY_SERVER_H
#define NODE_ACCESS_DIRECTORY_SERVER_H

#include "base/error.h"

/* The kind of a directory, which decides how to find people and groups there. The server tells its
 * kind itself; filters are never tried out, since a wrong one may succeed and find nothing. */

struct directory_settings;
struct ldap_link;

enum directory_kind {
    DIRECTORY_OPENLDAP, /* And all servers of unknown kind. */
    DIRECTORY_389,      /* 389ds, FreeIPA. */
    DIRECTORY_AD        /* Active Directory, Samba. */
};

constexpr unsigned DN_MAX = 1024;

struct directory_traits {
    enum directory_kind kind;
    char base[DN_MAX]; /* The people are below it. */
    char group_base[DN_MAX];
    const char *login_attribute, *user_filter; /* Borrowed from the settings. */
    bool has_ppolicy;                          /* OpenLDAP with the overlay that locks accounts. */
    /* The server is an Active Directory global catalog, whose entries lack accountExpires. */
    bool is_global_catalog;
    /* The names of an Active Directory's domain: "corp.example.com", "CORP". "": not known. */
    char domain[256], short_domain[32];
};

/* "Active Directory". */
const char *directory_kind_text(enum directory_kind kind);
/* ERROR_INVALID: the settings have no base, and the server has several, or names none. */
enum error directory_recognise(struct ldap_link *link, const struct directory_settings *settings,
                               struct directory_traits *out, struct reason *why);

#endif
