#ifndef NODE_CORE_FILES_SYSTEM_CAS_H
#define NODE_CORE_FILES_SYSTEM_CAS_H

#include "node/core/files/ca_store.h"

/* The CAs that outgoing TLS trusts by default: a bundle, and a directory with hashed names, where
 * Debian, Alpine, Fedora or SUSE has them. The static program runs on any of these systems. They
 * are looked up for each use, usually with two system calls, so that a running node notices when
 * CAs are installed or removed. Any thread but a serving loop may call these functions. */

enum system_cas_user {
    CAS_FOR_NODE,    /* The environment does not count: a node has its configuration. */
    CAS_FOR_COMMAND, /* SSL_CERT_FILE replaces the bundle, and SSL_CERT_DIR the directory. */
};

/* The paths in the result are static, or belong to the environment. */
struct ca_source system_cas_find(enum system_cas_user user);
/* OpenSSL finds a certificate in a directory only by a name such as 5ad8a5d6.0. */
bool system_cas_is_hashed_name(const char *name);
/* For a command that could not verify a certificate, and named no CA file: a static sentence that
 * says what to do if CAs are missing on this machine, and otherwise NULL. */
const char *system_cas_missing(void);

#endif
