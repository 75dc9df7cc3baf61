#ifndef STORE_CATALOG_RECOVERY_OLD_NODES_H
#define STORE_CATALOG_RECOVERY_OLD_NODES_H

#include "base/bytes.h"
#include "store/catalog/recovery/fence.h"

/* What the members of an old cluster have reported about the changes that this cluster lacks
 * (docs/decisions/0076-take-over.md). There are records from LEVEL_9 on. Unlike the fence,
 * they pass to a cluster that is recovered or restored from this one, which lacks the same changes.
 * All texts are borrowed from the transaction. */

constexpr int OLD_NODES_MAX = FENCE_TARGETS_MAX;
constexpr unsigned OLD_NODE_SUMMARY_MAX = 64 * 1024;

/* These numbers are stored. */
enum old_node_state : uint8_t {
    OLD_NODE_SILENT = 0,   /* It is fenced, and has sent no report so far. */
    OLD_NODE_FAILED = 1,   /* It is fenced, and could not make a report. */
    OLD_NODE_REPLACED = 2, /* A member of this cluster runs at its address, and has no report. */
    OLD_NODE_DAMAGED = 3,  /* It has reported what it could read of a damaged log. */
    OLD_NODE_REPORTED = 4,
};

struct old_node {
    uint64_t id; /* In the old cluster. */
    struct bytes name;
    enum old_node_state state;
    bool is_forgotten; /* An administrator has dealt with its changes. */
    /* The other fields are empty without a report. */
    struct bytes from;               /* The id of the old cluster. */
    uint64_t term, index, committed; /* The end of its log. */
    uint64_t n_changes;
    struct bytes fingerprint; /* Reports with the same changes have the same one. */
    /* JSON that the catalog does not read (node/cluster/fork_summary.h). It is dropped when the
     * node is forgotten. */
    struct bytes summary;
};

/* Returns false if there is no record for this id. */
bool catalog_old_node(struct catalog_txn *txn, uint64_t id, struct old_node *out);
/* Reads the nodes that need an administrator, with the longest log first, and returns their number.
 * These are all that are not forgotten, except those that have reported no change. */
size_t catalog_open_old_nodes(struct catalog_txn *txn, struct old_node out[OLD_NODES_MAX]);

bool old_node_has_report(const struct old_node *node);
/* Does the report of node include every acknowledged change in that of other? It is false unless
 * both reports are complete. */
bool old_node_covers(const struct old_node *node, const struct old_node *other);

/* Stores the node's record, and ends the attempts to fence it unless a report may still come. If a
 * forgotten node covers it, it is forgotten at once. The result has ERROR_EXISTS if the node has
 * reported before, ERROR_NOT_FOUND if it neither has a report nor is a target of the fence, and
 * ERROR_TOO_LARGE if OLD_NODES_MAX others need an administrator. */
void command_old_node_report(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct old_node *node);
/* Forgets the node and all that it covers. The result has ERROR_NOT_FOUND unless the node needs an
 * administrator. */
void command_old_node_forget(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t node);

#endif
