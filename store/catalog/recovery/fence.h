#ifndef STORE_CATALOG_RECOVERY_FENCE_H
#define STORE_CATALOG_RECOVERY_FENCE_H

#include "base/bytes.h"
#include "store/catalog/members.h"

/* What a cluster that began with a take-over still owes the members of the old cluster: a notice
 * that ends their service there (docs/decisions/0076-take-over.md). The record belongs to one
 * cluster id, so a cluster that is restored from a backup does not inherit it. One that fences this
 * one's members, after a take-over or a recovery, does. */

struct command_id;

constexpr unsigned FENCE_NOTICE_MAX = 64 * 1024;
constexpr int FENCE_TARGETS_MAX = 4 * MEMBERS_MAX;

struct fence_target {
    uint64_t id; /* In the old cluster. */
    struct bytes name, data_address;
    struct bytes notice; /* The notice of the take-over from this target's cluster. */
};

struct fence_record {
    struct bytes cluster; /* The id of the new cluster. */
    struct bytes site;    /* The site that took over. */
    struct bytes notice;  /* The catalog does not read it. */
    /* The members that are not known to have their notice, or whose report may still come
     * (store/catalog/recovery/old_nodes.h). Those of earlier take-overs are first. */
    struct fence_target targets[FENCE_TARGETS_MAX];
    size_t n_targets;
};

/* Returns false unless this cluster began with a take-over or a recovery. out is borrowed from the
 * transaction.
 */
bool catalog_fence(struct catalog_txn *txn, struct fence_record *out);

bool catalog_is_fence_target(struct catalog_txn *txn, uint64_t id);
/* In apply: removes all targets with this id, if there are any. */
void fence_remove(struct catalog_txn *txn, uint64_t id);

/* Removes the first target with this id, because it has left the old cluster, or because an
 * administrator says that it is gone for good (is_forgotten). The result has ERROR_NOT_FOUND if it
 * is no target. */
void command_fence_end(struct buffer *out, const struct command_id *id, struct bytes actor,
                       uint64_t target, bool is_forgotten);

/* For the recovery, before any member leaves: all members but the founder become targets. The
 * targets of the old cluster stay, and the oldest of them give way beyond FENCE_TARGETS_MAX. */
void fence_begin(struct catalog_txn *txn, struct bytes cluster, uint64_t founder,
                 struct bytes notice);

#endif
