#include "node/http/handler/pull_rule.h"

#include "base/reason_code.h"
#include "node/core/log_time.h"
#include "promotion/holds/holds.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/remotes/remotes.h"

#include <string.h>

/* manifest: its record; NULL for a blob. */
static enum error quarantine_check(struct worker *worker, struct catalog_txn *txn,
                                   struct bytes repository, const struct digest *digest,
                                   const struct manifest_record *manifest, struct reason *why)
{
    char text[DIGEST_TEXT_MAX];
    struct hold hold;

    if (hold_allows_pull(txn, repository, digest, manifest, agreed_time_ms(worker), &hold)) {
        return OK;
    }
    digest_format(&hold.digest, text);
    reason_set(why, "%s is quarantined: %.*s; ask an admin, or pull another image", text,
               hold.reason.size > 200 ? 200 : (int)hold.reason.size,
               (const char *)hold.reason.data);
    reason_set_code(why, REASON_QUARANTINED);
    return ERROR_DENIED;
}

static void keep_live_holders(struct catalog_txn *txn, struct blob_record *blob)
{
    uint64_t live[HOLDERS_MAX];

    blob->n_holders = catalog_live_holders(txn, blob, live);
    memcpy(blob->holders, live, blob->n_holders * sizeof live[0]);
}

/* Clients push again what they do not find. A remote fetches it again by itself. */
static bool is_lost_by_cache(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest)
{
    struct blob_record blob;

    return catalog_is_cache(txn, repository) && catalog_blob(txn, digest, &blob) == OK &&
           blob.is_replaceable && catalog_blob_is_lost(txn, &blob);
}

enum error pullable_find(struct worker *worker, struct catalog_txn *txn, struct bytes repository,
                         enum pullable_kind kind, const struct digest *digest, struct pullable *out,
                         struct reason *why)
{
    bool is_manifest = kind == PULLABLE_MANIFEST;
    enum error error = is_manifest ? catalog_manifest(txn, repository, digest, &out->manifest)
                                   : catalog_linked_blob(txn, repository, digest, &out->blob);

    if (error != OK) {
        return remote_of_repository(txn, repository, NULL) &&
                       quarantine_check(worker, txn, repository, digest, NULL, why) != OK
                   ? ERROR_DENIED
                   : error;
    }
    error =
        quarantine_check(worker, txn, repository, digest, is_manifest ? &out->manifest : NULL, why);
    if (error != OK) {
        return error;
    }
    if (is_lost_by_cache(txn, repository, digest)) {
        return fail(why, is_manifest ? ERROR_MANIFEST_UNKNOWN : ERROR_BLOB_UNKNOWN,
                    "the only copy of this %s was lost", is_manifest ? "manifest" : "blob");
    }
    if (!is_manifest) {
        keep_live_holders(txn, &out->blob);
    }
    out->digest = *digest;
    return OK;
}
