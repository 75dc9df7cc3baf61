#ifndef NODE_CLUSTER_RESTORE_H
#define NODE_CLUSTER_RESTORE_H

#include "base/error.h"
#include "node/cluster/files.h"
#include "node/cluster/join_token.h"
#include "node/core/control/command_tables.h"

#include <stddef.h>
#include <stdint.h>

/* Makes the first node of a new cluster from the state of another one:
 *
 *   begin --> the caller adds the content to blobs --> finish --> release
 *
 * The new cluster has its own id, certificate authority and addresses, so that the two clusters can
 * never connect. Blocking; contacts no node. Until the end, the directory has a mark
 * (RESTORING_FILE): an interrupted restore can be repeated, and keeps the content that it already
 * has. */

struct blob_store;
struct catalog;

struct cluster_restore {
    struct cluster_files files; /* In: directory and the identity's name and addresses. */
    const char *admin_password; /* New password of the user 'admin'; NULL: unchanged. */
    uint64_t token_ttl_ms;      /* 0: it does not expire. */
    char token[JOIN_TOKEN_MAX]; /* Out: for more nodes. */
    size_t paused_webhooks;     /* Out: those that the restore has paused. */
    bool has_bucket;            /* Out. */
    uint64_t bytes_in_bucket;   /* Out: of the content that blobs lacks, and that has an object. */
    /* Valid between begin and finish. */
    struct catalog *catalog;  /* The state, which lists the content. */
    struct blob_store *blobs; /* The new node's blob store. */
    /* Private. */
    const struct command_row *rows[COMMAND_ROWS_MAX];
    uint64_t term;
};

/* A snapshot in the format of store/catalog/machine/catalog_snapshot.h. read returns 0 bytes at the
 * end. */
struct restore_state {
    uint64_t index; /* The index of the last log entry in the snapshot. */
    enum error (*read)(void *data, void *out, size_t size, size_t *n);
    void *data;
};

/* Is the directory vacant, or from an earlier try? Changes nothing; errors as below. */
enum error cluster_restore_check_directory(const char *directory, struct reason *why);
/* The rest of *restore must be zeros, and files initialized. ERROR_EXISTS: the directory has a
 * node; ERROR_FOREIGN: it has other files; ERROR_BUSY; ERROR_CORRUPT: the state is damaged;
 * ERROR_UNSUPPORTED: a newer program wrote it. */
enum error cluster_restore_begin(struct cluster_restore *restore, const struct restore_state *state,
                                 struct reason *why);
/* *n_missing: content in the state that blobs lacks, except content that was only cached or has an
 * object in the bucket. files is open and locked afterwards. */
enum error cluster_restore_finish(struct cluster_restore *restore, uint64_t *n_missing,
                                  struct reason *why);
/* Call in any case, at any point. */
void cluster_restore_release(struct cluster_restore *restore);

#endif
