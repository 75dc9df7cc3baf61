#ifndef NODE_CLUSTER_DISCOVERY_H
#define NODE_CLUSTER_DISCOVERY_H

#include "base/error.h"
#include "node/cluster/join_token.h"
#include "node/cluster/shared_secret.h"

/* How an empty node learns what lives at another node's data address, without trusting it yet
 * (docs/decisions/0068-kubernetes.md). Blocking.
 *   GET /internal/v1/discovery[?nonce=HEX]
 *   200 {"state": "member", "name", "cluster", "ca": SHA-256 of its DER, "proof"}
 *   200 {"state": "empty" or "stopped", "name"}, from node/cluster/placeholder.h
 * Only the proof can be trusted, and what it covers (node/cluster/shared_secret.h). */

#define DISCOVERY_PATH "/internal/v1/discovery"
constexpr int DISCOVERY_NONCE_SIZE = 32;
#define DISCOVERY_PORT_ADVICE                                                                      \
    "check that this is the node's data address (port 5200 by default), not its address for "      \
    "clients"

struct blocking;

enum peer_state {
    PEER_SILENT, /* No usable answer: it may have anything on its disk. */
    PEER_EMPTY,  /* It says that it has no node (node/cluster/placeholder.h). */
    PEER_MEMBER,
};

struct discovered {
    enum peer_state state;
    char name[64];    /* Unless silent. */
    char cluster[33]; /* The id of the cluster, if the peer is a member. */
    /* The member knows the shared secret, and token joins its cluster. The caller wipes it. */
    bool is_proven;
    char token[JOIN_TOKEN_MAX];
    struct reason why; /* Why it is silent, or not proven. */
};

/* Ask the node at address ("host:port"); takes a few seconds at most. secret NULL: ask for no
 * proof. */
void discovery_ask(const char *address, const char *secret, struct discovered *out);
/* Its second half: judge the body of the answer to this nonce (in hex). Pure. */
void discovery_judge(struct bytes answer, const char *nonce, const char *secret,
                     struct discovered *out);

/* Fill why with the reason that a request to a data address got no response. Returns
 * ERROR_UNAVAILABLE. */
enum error discovery_fail(const struct blocking *http, struct reason *why);

#endif
