#ifndef NODE_ACCESS_DIRECTORY_LIBRARY_H
#define NODE_ACCESS_DIRECTORY_LIBRARY_H

#include "base/error.h"

#include <lber.h>
#include <ldap.h>
#include <openldap.h>

/* OpenLDAP's client library, loaded at the first lookup. Its file name and symbol versions differ
 * between releases of Debian, so linking it would tie the program to one release. libcurl has
 * already loaded it anyway. */

#define LDAP_FUNCTIONS(X)                                                                          \
    X(ber_sockbuf_add_io)                                                                          \
    X(ber_sockbuf_ctrl)                                                                            \
    X(ldap_controls_free)                                                                          \
    X(ldap_err2string)                                                                             \
    X(ldap_extended_operation)                                                                     \
    X(ldap_first_entry)                                                                            \
    X(ldap_get_dn)                                                                                 \
    X(ldap_get_option)                                                                             \
    X(ldap_get_values_len)                                                                         \
    X(ldap_init_fd)                                                                                \
    X(ldap_memfree)                                                                                \
    X(ldap_msgfree)                                                                                \
    X(ldap_next_entry)                                                                             \
    X(ldap_parse_passwordpolicy_control)                                                           \
    X(ldap_parse_result)                                                                           \
    X(ldap_result)                                                                                 \
    X(ldap_sasl_bind)                                                                              \
    X(ldap_search_ext)                                                                             \
    X(ldap_set_option)                                                                             \
    X(ldap_unbind_ext_s)                                                                           \
    X(ldap_value_free_len)

struct ldap_library {
#define X(name) typeof(name) *(name);
    LDAP_FUNCTIONS(X)
#undef X
};

/* Call it before the first thread starts. Ignores settings in the environment and in users' files
 * (.ldaprc), which could switch off the check of certificates. */
void ldap_library_setup(void);

/* For the static program, before it starts a thread: ldap_library() fails, and says what to do. */
void ldap_library_refuse(void);
/* Returns the same table each time; any thread may call it. NULL, with the reason in why, if this
 * machine has no such library. */
const struct ldap_library *ldap_library(struct reason *why);

#endif
