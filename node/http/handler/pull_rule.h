#ifndef NODE_HTTP_HANDLER_PULL_RULE_H
#define NODE_HTTP_HANDLER_PULL_RULE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"

/* The way to content, for pulls, views, gates, remotes and exports. Knowing a digest gives no right
 * to its content, and neither does a manifest that names it: the repository must have it, and no
 * quarantine may block it. scripts/check-layers lists the files of upkeep, which go by digest
 * alone. Callers judge the right to the repository. */

struct catalog_txn;
struct worker;

enum pullable_kind { PULLABLE_BLOB, PULLABLE_MANIFEST };

/* Content that may be read. Only pullable_find() makes one. */
struct pullable {
    struct digest digest;
    union {
        struct blob_record blob;         /* With only those holders that are still members. */
        struct manifest_record manifest; /* Borrowed from the transaction. */
    };
};

/* Find a blob or a manifest of the repository, as up to date as txn. why may be NULL.
 *
 * ERROR_REPOSITORY_UNKNOWN, ERROR_BLOB_UNKNOWN, ERROR_MANIFEST_UNKNOWN: the repository does not
 * have it, whether or not others do; or it is a cache that lost the only copy, so that it must be
 * pushed again. Only the latter writes to why.
 * ERROR_DENIED with a sentence: a quarantine with block-pull names it, or something that the
 * manifest refers to. For a remote this includes content that has not been fetched yet. */
enum error pullable_find(struct worker *worker, struct catalog_txn *txn, struct bytes repository,
                         enum pullable_kind kind, const struct digest *digest, struct pullable *out,
                         struct reason *why);

#endif
