#ifndef NODE_CONTENT_GRACE_KEEP_H
#define NODE_CONTENT_GRACE_KEEP_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/control/control.h"

/* Renews the grace period of content that is about to be collected, before a client relies on it.
 * This takes a round in the log, but only if no manifest keeps the content and less than a full
 * grace period is left: of many requests for one blob, one per half grace period. */

struct catalog_txn;
struct digest;
struct grace_keep;
struct worker;

typedef void (*grace_keep_cb)(struct grace_keep *keep);

struct grace_keep {
    void *data; /* The owner's. */
    /* OK: the content stays for another grace period. ERROR_BLOB_UNKNOWN: it was already collected.
     * Otherwise the log cannot be reached, and the outcome is unknown. */
    enum error status;
    /* Private. */
    struct control_propose propose;
    grace_keep_cb cb;
};

/* Does the grace period of a blob that the repository links need renewal? */
bool grace_is_short(struct worker *worker, struct catalog_txn *txn, struct bytes repository,
                    const struct digest *digest);
/* The same for a manifest of the repository: could it be collected within a grace period, or have
 * been collected without this node's knowledge? */
bool manifest_grace_is_short(struct worker *worker, struct catalog_txn *txn,
                             struct bytes repository, const struct digest *digest);
/* The same for content that is about to be pushed to the repository, and that other repositories
 * may have released. */
bool content_grace_is_short(struct worker *worker, struct bytes repository,
                            const struct digest *digest);
/* Remember that a HEAD request of this user has found the content, in case its image is deleted and
 * released (store/catalog/content/awaited.h). This writes nothing to the log. */
void grace_note_head(struct worker *worker, struct catalog_txn *txn, struct bytes user,
                     struct bytes repository, const struct digest *digest);
/* Renew the grace period (repository empty: the content's own). The callback is called from the
 * loop. */
void grace_keep_start(struct worker *worker, struct grace_keep *keep, struct bytes repository,
                      const struct digest *digest, grace_keep_cb cb);

#endif
