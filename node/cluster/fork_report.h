#ifndef NODE_CLUSTER_FORK_REPORT_H
#define NODE_CLUSTER_FORK_REPORT_H

#include "base/error.h"
#include "store/catalog/member_labels.h"

#include <jansson.h>

/* What a member of the old cluster knows that the cluster which took over does not. It is read
 * before the member joins that cluster and gives up its log:
 *
 *   {"from", "cluster"   the ids of the old and the new cluster
 *    "index"             the two logs are the same up to this entry
 *    "damage"            the unreadable parts of the log, or null
 *    "audit": [{"time", "actor", "action", "object", "details", "before", "after", "is_urgent"}]
 *                        oldest first; urgent ones may have taken a right or an image away
 *    "tags": [{"repository", "tag", "digest"}]   the tags that were set after that entry} */

struct fork_report {
    const char *directory;   /* Of a stopped member. */
    const char (*peers)[80]; /* Members of the new cluster, to ask if the member has no notice. */
    size_t n_peers;
    bool is_dry_run; /* Do not save the report. */
    /* The results. */
    json_t *report;             /* The caller releases it, also after an error. */
    char path[512];             /* Where it is saved. */
    struct label_change labels; /* Those that the member had. */
    bool is_witness;
};

/* Blocks. Returns ERROR_BUSY if a process uses the directory, and ERROR_NOT_FOUND if neither the
 * member nor a peer has a notice that the member's cluster was taken over. */
enum error fork_report_make(struct fork_report *fork, struct reason *why) MUST_USE;

#endif
