#ifndef CLI_PREPARE_DECISION_H
#define CLI_PREPARE_DECISION_H

#include "node/cluster/data_state.h"
#include "node/cluster/discovery.h"

#include <stddef.h>

/* What `caisson cluster prepare` does next, from what it sees (docs/decisions/0068-kubernetes.md).
 * Pure. No text is NULL; an id that is not set or not known is "". */

#define PREPARE_MANUAL " See docs/install/kubernetes-recovery.md"
/* In its place, if the way out is a value: a StatefulSet does not update pods that are not ready.
 */
#define PREPARE_NEW_VALUES " New values apply to a pod only after you delete it." PREPARE_MANUAL

/* The way out for a node that cannot join again by itself. */
#define PREPARE_NEW_VOLUME "To add this node again, delete its claim and this pod." PREPARE_MANUAL

enum volume_state {
    VOLUME_EMPTY,
    VOLUME_NODE,
    /* It has the first node of a cluster that was founded, recovered or restored here, but never
     * ran, and the secret may not name it yet. */
    VOLUME_NEW_NODE,
    VOLUME_DAMAGED,    /* It has a node whose id is lost; `serve` joins again. */
    VOLUME_RECOVERING, /* A recovery was interrupted after the old member had ended. */
    VOLUME_RESTORING,  /* A restore was interrupted. */
};

enum secret_state {
    SECRET_UNUSED,  /* No --kubernetes-secret. */
    SECRET_UNKNOWN, /* The API server is down, or denies. */
    SECRET_MISSING,
    SECRET_PRESENT,
};

struct prepare_facts {
    const char *name;
    bool is_first, may_found;                           /* --first is this node; --found. */
    const char *cluster_id, *recover_of, *recover_node; /* The options. */
    bool has_backup;

    enum volume_state volume;
    /* What the volume holds. */
    enum data_kind data;
    const char *finding;
    const char *volume_cluster;
    const char *replaces; /* The cluster that a new node's cluster replaces; "": it was founded. */

    enum secret_state secret;
    const char *secret_name, *secret_cluster;
    bool has_join_secret; /* In the secret; if that is unused, in the file. */

    const struct discovered *peers; /* Without this node. */
    const char (*addresses)[80];    /* The address of each peer. */
    size_t n_peers;
};

enum prepare_action {
    PREPARE_START, /* This and the next never depend on the peers. */
    PREPARE_STOP,
    PREPARE_WAIT,
    PREPARE_WRITE_SECRET, /* Let it name the volume's cluster, then start. */
    PREPARE_JOIN,
    PREPARE_FOUND,
    PREPARE_COMPARE, /* Report what a recovery from this volume would keep, then stop. */
    PREPARE_RECOVER,
    PREPARE_RESTORE,
};

struct prepare_decision {
    enum prepare_action action;
    const char *cluster; /* To join; borrowed from the facts. */
    char text[600];      /* What happens and why; for a stop or a wait, with the ways out. */
};

void prepare_decide(const struct prepare_facts *facts, struct prepare_decision *out);
/* True if this is the recovery's node, and its volume has a node of another cluster than the one to
 * replace. Either an earlier run has replaced it, or recover_of is wrong. */
bool prepare_has_nothing_to_replace(const struct prepare_facts *facts);
/* Does this peer admit new nodes to that cluster? */
bool prepare_peer_admits(const struct discovered *peer, const char *cluster);

#endif
