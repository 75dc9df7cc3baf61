#ifndef NODE_CORE_PEERS_SYSTEM_CAS_H
#define NODE_CORE_PEERS_SYSTEM_CAS_H

#include <curl/curl.h>

/* The CAs that outgoing TLS trusts by default: a bundle, and a directory with hashed names, where
 * Debian, Alpine, Fedora or SUSE has them. The static program runs on any of these systems. They
 * are looked up for each request, usually with two system calls, so that a running node notices
 * when CAs are installed or removed. Any thread may call these functions. */

enum system_cas_user {
    CAS_FOR_NODE,    /* The environment does not count: a node has its configuration. */
    CAS_FOR_COMMAND, /* SSL_CERT_FILE replaces the bundle, and SSL_CERT_DIR the directory. */
};

/* Trust these CAs for the server and for an https:// proxy. Later options replace them. */
void system_cas_use(CURL *easy, enum system_cas_user user);

/* For a command whose request ended with this code, and that named no CA file: a static sentence
 * that says what to do if CAs are missing on this machine, and otherwise NULL. */
const char *system_cas_missing(CURLcode code);

#endif
