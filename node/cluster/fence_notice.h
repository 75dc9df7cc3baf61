#ifndef NODE_CLUSTER_FENCE_NOTICE_H
#define NODE_CLUSTER_FENCE_NOTICE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The notice that tells the members of a cluster that their standby site has taken over. It is
 * {"text", "signature"}, signed by the old cluster's CA, and it holds no secret. The text is JSON
 * with these facts:
 *
 *   {"from", "cluster"              the ids of the old and the new cluster
 *    "site", "address"              the site that took over, and its founder's address for clients
 *    "term", "index", "committed"   the end of the old log at the founder
 *    "stamp"                        that of its last command; a stored notice of 0.8 lacks it
 *    "ca"                           the old CAs, by which a sender knows the old members
 *    "bridges"                      lead to the signing CA, for a member that missed `ca rotate`;
 *                                   a stored notice of 0.9 lacks them
 *    "members": [{"id", "name", "address"}]   all but the founder, with their data addresses
 *    "recovery": {"before"}         only after a recovery; "members" then has only those that it
 *                                   has reached, so that they pass the notice to no others}
 *
 *   POST FENCE_PATH/<from>   delivers it; 200 means that the member has left the old cluster
 *   GET  FENCE_PATH/<from>   fetches it from a member of the new cluster
 *
 * The answer to the POST is {"state"}, which is "moving" or "fenced". Once a fenced member has
 * tried to make its report, the answer also has "summary" (node/cluster/fork_summary.h) or
 * "has_failed".
 *
 * The functions that take a directory or calls block. */

#define FENCE_PATH "/internal/v1/fence"
#define FENCE_FILE "fenced.json"

struct catalog_txn;
struct member_call;
struct node_identity;
struct surviving_state;

struct fence_recovery {
    const uint64_t *members; /* The ids of those to fence. */
    size_t n_members;
    uint64_t before; /* The first entry that was given up, or 0. */
};

/* Appends the notice. txn is the state of the old cluster, and founder has its new identity.
 * recovery is NULL for a take-over. */
enum error fence_notice_make(struct catalog_txn *txn, const struct node_identity *founder,
                             const struct surviving_state *log,
                             const struct fence_recovery *recovery, struct buffer *out,
                             struct reason *why);
/* Returns the facts, which the caller owns, or NULL if it is no notice. It checks no signature. */
json_t *fence_notice_facts(struct bytes notice);
bool fence_notice_is_of_recovery(struct bytes notice);
/* Checks a notice for the member of the cluster `from` in the directory. The caller owns *facts,
 * which is NULL after an error. Returns ERROR_INVALID if it is no notice, and ERROR_DENIED if it is
 * about another cluster, or if neither the member's CAs nor their successors signed it. */
enum error fence_notice_verify(const char *directory, const char *from, struct bytes notice,
                               json_t **facts, struct reason *why);
/* Reads the stored notice into out, which it initializes. Returns ERROR_NOT_FOUND if there is none
 * about the cluster `from`, and ERROR_CORRUPT if the file is damaged. */
enum error fence_notice_read(const char *directory, const char *from, struct buffer *out,
                             struct reason *why);
/* Like fence_notice_verify(), for the stored notice, or else for the first that one of the peers
 * has. peers are data addresses. Returns ERROR_NOT_FOUND if there is none. */
enum error fence_notice_find(const char *directory, const char *from, const char (*peers)[80],
                             size_t n_peers, json_t **facts, struct reason *why);
/* Delivers the notice to these members of the old cluster, and takes at most two seconds. Those
 * that have an answer afterwards have left that cluster. */
void fence_notice_send(struct bytes notice, struct member_call *calls, size_t n);

#endif
