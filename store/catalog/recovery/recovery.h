#ifndef STORE_CATALOG_RECOVERY_RECOVERY_H
#define STORE_CATALOG_RECOVERY_RECOVERY_H

#include "base/bytes.h"
#include "store/catalog/command.h"
#include "store/catalog/members.h"

/* The state of a cluster that has lost its majority becomes that of a new one with one member.
 *
 * The command is never in a log. `caisson cluster recover` applies it to a catalog that no node
 * uses, and the new cluster begins with a snapshot of the result. So its row is not in
 * catalog_commands, and it needs no feature level: a newer program can recover a cluster that was
 * lost before an upgrade. */

struct recovery {
    struct cluster_record cluster; /* The new one. */
    struct member_record first;    /* Its member, which may keep its id. */
    /* A join token for the others: SHA-256 of its secret, or empty. Tokens of the old cluster are
     * removed. */
    struct bytes token_sha256;
    uint64_t token_expires_ms;
    /* For the audit trail: entries up to this index were known to be committed. */
    uint64_t committed;
    /* In a take-over, the other members of the first one's site stay, so pushes need as many copies
     * as before, and webhooks are not paused. */
    bool is_take_over;
    struct bytes actor; /* The administrator who asked for the take-over, or empty. */
    /* The notice for the old members (store/catalog/recovery/fence.h), or empty. A take-over sends
     * it to all of them. A recovery sends it only to those in to_fence, since the others are lost.
     */
    struct bytes notice;
    uint64_t to_fence[MEMBERS_MAX];
    size_t n_to_fence;
};

extern const struct command_row recovery_command;

/* ERROR_NOT_FOUND: the state has no cluster. ERROR_DENIED: the member had left it. */
void command_cluster_recover(struct buffer *out, const struct command_id *id,
                             const struct recovery *recovery);

#endif
