#ifndef NODE_CORE_CLIENT_TLS_H
#define NODE_CORE_CLIENT_TLS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/sha256.h"

#include <stdint.h>

/* The node's certificate for clients, as currently stored in its files. */

struct config;
struct tls_context;

/* *out is NULL if the configuration has no certificate. */
enum error client_tls_open(const struct config *config, struct tls_context **out,
                           struct reason *why);

/* Is it expired, not valid yet, or about to expire? why has the problem and the solution. context
 * NULL: there is no certificate. */
bool client_tls_has_validity_problem(const struct config *config, struct tls_context *context,
                                     struct reason *why);

/* What a node remembers of the two files: digests of their content, which tell a change however it
 * was made. Times and inodes do not, with links that move and copies that keep their dates. */
struct client_tls_files {
    uint8_t in_use[SHA256_SIZE], last_seen[SHA256_SIZE];
};

enum client_tls_when {
    CLIENT_TLS_NOW,
    /* Only if the files are not those in use, and are as they were at the last call: whoever writes
     * them has finished. Until then the result is OK, with *out NULL. Since nobody has said that
     * the files are ready, a chain with a damaged end is refused. */
    CLIENT_TLS_SETTLED,
};

constexpr size_t CLIENT_TLS_PEM_MAX = 1024 * 1024;

/* The content of the two files. The key is read only if the certificate could be. */
struct client_tls_pair {
    struct buffer certificate, key;
    enum error error; /* The result of the last read. */
    struct reason why;
};

/* client_tls_open() for a node that uses present (NULL: none), and will use *out instead. An
 * expired certificate does not replace a valid one. */
enum error client_tls_take(const struct config *config, const struct client_tls_pair *pair,
                           struct tls_context *present, struct client_tls_files *files,
                           enum client_tls_when when, struct tls_context **out, struct reason *why);
/* client_tls_open() for a node that starts, and has to remember the files. */
enum error client_tls_start(const struct config *config, struct client_tls_files *files,
                            struct tls_context **out, struct reason *why);
/* Wipes the key, and leaves the pair zeroed. */
void client_tls_pair_release(struct client_tls_pair *pair);

#endif
