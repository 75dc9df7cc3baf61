#ifndef NODE_CLUSTER_KINSHIP_H
#define NODE_CLUSTER_KINSHIP_H

#include <jansson.h>
#include <stddef.h>

/* Decides how nodes whose certificates a member does not trust are related to its cluster. Such a
 * certificate alone says nothing about the data: it may belong to an empty cluster on rebuilt
 * machines, while the member has the only copy of the registry. All advice to give up a member's
 * state for that of the others rests on this answer. */

enum kinship {
    KINSHIP_UNKNOWN,   /* None of them has answered. */
    KINSHIP_UNRELATED, /* They show no descent. This includes a cluster restored from a backup. */
    KINSHIP_SAME,      /* They have the member's cluster id, and have replaced the CA. */
    KINSHIP_SUCCESSOR, /* They have a notice signed by its CA (node/cluster/fence_notice.h). */
};

/* directory and cluster are the member's, and peers are data addresses. Blocks for some seconds for
 * each peer that is silent. Unless notice is NULL, it gets the facts of a successor's notice, which
 * the caller owns, or else NULL. */
enum kinship kinship_ask(const char *directory, const char *cluster, const char (*peers)[80],
                         size_t n_peers, json_t **notice);

#endif
