#ifndef NODE_CLUSTER_RECOVER_H
#define NODE_CLUSTER_RECOVER_H

#include "base/error.h"
#include "node/cluster/join_token.h"

#include <jansson.h>
#include <stdint.h>

/* If a cluster has permanently lost its majority, one of its members becomes the first of a new
 * cluster, with the state and the content that it has. Offline and blocking.
 *
 * The new cluster has its own id, CA and keys, so that no member of the old one can ever connect to
 * it, whatever else recovers or returns. The member keeps its id and name, and thus its content
 * according to the catalog. Users, rights, images and promotions stay.
 *
 * The report is stored in recovered.json:
 *
 *   {"node", "from", "cluster"   names and cluster ids
 *    "last_term", "last_index", "last_time"
 *                                the last entry kept; time null: unknown. Of two members,
 *                                the one with the higher term has more, then the higher index
 *    "committed_index"           entries up to here were known to be committed
 *    "damage", "lost_index"      unreadable parts of the log, and its last entry;
 *                                null: nothing is damaged
 *    "doubtful": [{"index", "time", "actor", "command", "object"}]
 *                                changes that other members may not have confirmed; they stay
 *    "before", "given_up_index", "given_up": [like "doubtful"]
 *                                the first entry that was not to be applied, the last one that
 *                                was left out (null: none), and their changes; absent without
 *                                `before`
 *    "paused_webhooks"           how many the recovery has paused
 *    "bytes_in_bucket"           content that is only there; absent without a bucket
 *    "lost_blobs", "images"      content that only others had: see node/http/handler/lost.h}
 *
 * Except in a take-over, it also has the fields of node/cluster/recover_survey.h, and the recovery
 * fails with ERROR_CONFLICT if that survey refuses it. */

struct cluster_recovery {
    const char *directory;
    const char *host;      /* The new address of this machine for others; NULL: unchanged. */
    uint64_t token_ttl_ms; /* 0: it does not expire. */
    uint64_t before;       /* Give up this entry of the log and all later ones; 0: none. */
    bool is_check;         /* Only report, and change nothing. */
    bool is_forced;        /* Go on although another member has more, or hears a leader. */
    /* The plan of a take-over (node/cluster/take_over_plan.h), or NULL. It provides the id and the
     * CA, the members of this one's site stay, and there is no join token. */
    const json_t *plan;
    /* Out. */
    struct reason refusal;      /* After a check: why the recovery would be refused, or "". */
    json_t *report;             /* The caller releases it; NULL after an error. */
    char token[JOIN_TOKEN_MAX]; /* For other nodes; "" after a check, and if is_continued. */
    bool is_continued; /* An earlier recovery was interrupted near its end, and is now complete. */
};

/* ERROR_NOT_FOUND: no member lives there, it never was in a cluster, or it no longer has the state
 * before recovery->before. ERROR_BUSY: a process uses the directory. ERROR_EXISTS: it needs no
 * recovery, since it is the only member. ERROR_DENIED: the cluster had removed it.
 * ERROR_UNSUPPORTED: a newer version ran here. ERROR_CORRUPT: nothing can be read. ERROR_FULL.
 * After an error the directory is unchanged, or the next call continues from there. */
enum error cluster_recover(struct cluster_recovery *recovery, struct reason *why);

/* Reads the report of the directory's last recovery. The caller owns *out. ERROR_NOT_FOUND: there
 * was no recovery. */
enum error cluster_recovery_report_read(const char *directory, json_t **out, struct reason *why);

/* For the other members in a take-over, once the founder has recovered: the member keeps its id,
 * name and blobs, and begins in the plan's cluster with an empty log. The caller has locked the
 * directory. After an error the directory is unchanged, or recovery_is_interrupted(). */
enum error cluster_follow_recovery(const char *directory, const json_t *plan, struct reason *why);

#endif
