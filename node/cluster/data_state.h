#ifndef NODE_CLUSTER_DATA_STATE_H
#define NODE_CLUSTER_DATA_STATE_H

#include "base/error.h"
#include "node/cluster/files.h"
#include "raft/exclusion.h"

/* What a data directory holds, and what an operator can do about it. Every command that looks at a
 * data directory asks here, as the user that runs the node (docs/decisions/0025). The functions
 * block, change nothing, and need no lock, so the node may be running. */

enum data_kind {
    /* A new node may be created in these two. */
    DATA_EMPTY,    /* It is missing or empty, or was left by an interrupted init or join. */
    DATA_GIVEN_UP, /* It has the blobs of a former member (node/cluster/damaged_member.h). */
    /* These have no member. */
    DATA_UNMOUNTED,  /* It is empty, and /etc/fstab names a disk for it that is not mounted. */
    DATA_UNKNOWN,    /* It has other files than those of a node, or cannot be read. */
    DATA_RESTORING,  /* A restore was interrupted. */
    DATA_RECOVERING, /* A recovery was interrupted. */
    /* The others have a member, of which only the first can work (raft/exclusion.h). */
    DATA_MEMBER,
    DATA_DELETED,
    DATA_REVERTED,
    DATA_CLONED,
    DATA_DAMAGED,
    DATA_SHUT_OUT, /* This includes a member that was fenced (node/cluster/fence_notice.h). */
    DATA_CONTRADICTED,
    DATA_STRANDED,
};

struct data_state {
    const char *directory; /* Borrowed. */
    enum data_kind kind;
    /* It is OK only for DATA_MEMBER. ERROR_NOT_FOUND means that a new node may be created.
     * ERROR_CORRUPT means that the node may join again by itself, because no mistake of a person,
     * such as mixing the files of two nodes, can be the cause. */
    enum error error;
    struct reason finding; /* A sentence without advice. */
    bool is_provisional;   /* A start examines the cause again. */
    bool is_running;       /* A process uses the directory. */
    bool has_identity;     /* In DATA_GIVEN_UP, it is that of the former member. */
    struct node_identity identity;
};

void data_state_read(const char *directory, struct data_state *out);
/* Records an exclusion that the caller has learned, in *data_state only. */
void data_state_exclude(struct data_state *data_state, enum exclusion kind, const char *finding);

/* May a new node be created there? */
bool data_state_is_vacant(const struct data_state *data_state);
/* Does it have a member, usable or not? */
bool data_state_has_member(const struct data_state *data_state);

/* Writes what to do, with the exact command. config_file is the node's configuration file, or ""
 * if it has none. The advice is empty for DATA_MEMBER. */
void data_state_advise(const struct data_state *data_state, const char *config_file,
                       struct reason *out);
/* Writes how to keep the registry of a member whose cluster is lost. It begins with a verb in lower
 * case, and is part of every message that would otherwise lead to the loss of that member. */
void data_state_advise_recovery(const char *directory, struct reason *out);
/* Returns data_state->error, with the finding and the advice as its reason. */
enum error data_state_fail(const struct data_state *data_state, const char *config_file,
                           struct reason *why);
/* Returns OK if the directory is vacant, ERROR_EXISTS if it has a member, or else as above. */
enum error data_state_check_vacant(const struct data_state *data_state, const char *config_file,
                                   struct reason *why);

#endif
