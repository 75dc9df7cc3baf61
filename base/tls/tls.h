#ifndef BASE_TLS_TLS_H
#define BASE_TLS_TLS_H

#include "base/bytes.h"

/* TLS: contexts (keys and trust), sessions on memory buffers, and the cluster's own CA.
 *
 * Peers: TLS 1.3 only, mutual, the cluster's CA alone; a node's certificate names it in a SAN URI,
 * "caisson://<cluster id>/node/<node id in 16 hex digits>" (docs/decisions/). Clients: TLS 1.2 and
 * 1.3 with the operator's certificate. A context may be shared by sessions of all threads.
 *
 * Node certificates expire by the cluster's clock (base/tls/tls_clock.h); a CA of the cluster is
 * valid as long as its members trust it, whatever its own dates say. */

enum tls_role {
    TLS_PEER,       /* Both sides show a node certificate of our CA; both server and client use. */
    TLS_PEER_GREET, /* Server side: a client certificate is asked for, not demanded (join). */
    TLS_CLIENTS,    /* Server side for registry clients. */
};

/* PEM texts. certificate: with its intermediate certificates, if any. ca: the cluster's CAs, the
 * present one first; empty for TLS_CLIENTS. cluster: the id that SAN URIs must name. */
struct tls_options {
    enum tls_role role;
    struct bytes certificate, key, ca;
    const char *cluster;
};

/* The validity of a certificate, in seconds since 1970. */
struct tls_period {
    int64_t begins_s, ends_s;
};

/* The node that a connection must reach when libcurl runs its TLS (base/tls/tls_expect.h). */

struct tls_expected {
    char cluster[33];
    uint64_t node; /* 0: any node of the cluster. */
    /* For a joining node, which knows only this digest of the DER of the cluster's CA certificate:
     * trust the server's CA if it matches. Otherwise trust the CAs of the context. */
    bool is_pinned;
    uint8_t ca_sha256[32];
};

#endif
