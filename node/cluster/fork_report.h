#ifndef NODE_CLUSTER_FORK_REPORT_H
#define NODE_CLUSTER_FORK_REPORT_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/member_labels.h"

#include <jansson.h>

/* What a member of the old cluster knows that the cluster which took over does not. The member
 * makes this report when it is fenced, and again before it joins that cluster and gives up its log:
 *
 *   {"from", "cluster"   the ids of the old and the new cluster
 *    "node", "member"    the member's name and id
 *    "index"             the two logs are the same up to this entry
 *    "log": {"term", "index", "committed"}   the end of the member's log
 *    "damage"            the unreadable parts of the log, or null
 *    "audit": [...]      the later audit entries as the API shows them, oldest first
 *    "tags": [{"repository", "tag", "digest"}]   the tags that were set after that entry
 *    "images": [{"repository", "digest"}]        the later images and attachments without a tag
 *    "file"              where the report is saved
 *    "layout"            where the tags and images are kept (node/cluster/fork_images.h)
 *    "importable"        how many of them the layout lists
 *    "missing_files"     how many of their files the member lacks}
 *
 * The last three are absent without images, and the last four in a dry run. */

struct fork_report {
    const char *directory;   /* The data directory of a member whose log is not open. */
    const char (*peers)[80]; /* Members of the new cluster, to ask if the member has no notice. */
    size_t n_peers;
    bool is_locked;         /* The caller holds the lock of the directory. */
    bool is_dry_run;        /* Save neither the report nor its images. */
    bool is_second_attempt; /* Only fork_report_answer() sets it. */
    /* The results. */
    json_t *report;
    struct buffer summary, sealed; /* node/cluster/fork_summary.h */
    struct label_change labels;    /* Those that the member had. */
    bool is_witness;
};

/* Blocks. Returns ERROR_BUSY if a process uses the directory, and ERROR_NOT_FOUND if neither the
 * member nor a peer has a notice that the member's cluster was taken over. Call
 * fork_report_release() afterwards, also after an error. */
enum error fork_report_make(struct fork_report *fork, struct reason *why);
void fork_report_release(struct fork_report *fork);

/* Makes the report of a fenced member, whose directory the caller has locked, and logs the outcome.
 * Returns the member's answer to the notice (node/cluster/fence_notice.h), which the caller owns.
 * Blocks. */
json_t *fork_report_answer(const char *directory);

#endif
