#ifndef NODE_CLUSTER_JOIN_H
#define NODE_CLUSTER_JOIN_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Joins a node to a cluster. The node creates a key and connects to a member without a client
 * certificate. It checks the cluster's CA against the digest in its token, and sends this
 * request:
 *   POST /internal/v1/join {"secret", "csr", "name", "raft_address", "data_address",
 *                           "client_address", "level"}
 *   201 {"cluster", "member", "certificate", "ca"}, and perhaps a "warning" to log, and
 *       "tls_hosts" if the member has an operator's certificate for clients. From 0.12 on, it
 *       also has "plain_http", "tls_names" and "client_bridges", as in node/cluster/files.h
 * A witness uses /internal/v1/join/witness instead, because an older member would ignore a new
 * field. For the same reason, a node with labels uses /internal/v1/join/labels, and adds "labels"
 * (node/cluster/label_json.h) and "witness".
 *
 * The new member starts as a learner, and gets any vote once it has caught up. It replaces any
 * member of the same name, which is how a wiped node returns under a new member id. If the
 * response is lost or the node restarts, the node repeats the request
 * (node/cluster/join_request.h). Until the new member has run, a repeated request gets the same
 * member id and does not count as another use of the token. */

struct blocking;
struct buffer;
struct cluster_files;
struct config;
struct tls_expected;

struct join_options {
    /* The first of these three that is not NULL is used. With the shared secret, the node first
     * requests a token from each peer (node/cluster/discovery.h), and skips a peer that provides
     * none. */
    const char *token, *secret, *secret_file;
    /* With the shared secret, join only the cluster with this id. NULL allows any cluster that
     * knows the secret. */
    const char *cluster;
    const char (*peers)[80]; /* The data addresses of members, which are tried in turn. */
    size_t n_peers;
    uint64_t timeout_ms; /* For the whole join, with all peers and rounds. */
    bool is_witness;
    /* The new member serves its clients as the one that admits it does, except for what this
     * configuration states (NULL: nothing), and unless its identity asks for plain HTTP. */
    const struct config *config;
    /* Unless this is NULL, the hosts in the member's certificate for clients are appended to it, as
     * tls_chain_hosts() lists them. */
    struct buffer *tls_hosts;
};

/* Joins a cluster, and blocks until that is done. This is the new node's side, and
 * node/api/cluster/join.c is the member's side. On entry, files must contain the directory, any
 * labels, and the identity's name and addresses. Afterwards files is open and locked. Call
 * cluster_files_release() even after one of these errors:
 * - ERROR_BUSY: another process is joining or running in the directory.
 * - ERROR_UNAVAILABLE: no peer responded, or none knew the shared secret.
 * - ERROR_DENIED: the token is wrong, used up or expired. */
enum error join_cluster(struct cluster_files *files, const struct join_options *options,
                        struct reason *why);

/* Makes the request accept only a member's certificate from the CA that expected pins. Call this
 * after blocking_begin(). expected is borrowed until the request has run. */
void join_trust_only_members(struct blocking *http, struct tls_expected *expected);

#endif
