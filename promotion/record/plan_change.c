#include "promotion/record/plan_change.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"

#include <stdio.h>

void plan_change_describe(struct catalog_txn *txn, const struct promotion *promotion,
                          uint64_t since_ms, char *text, size_t size)
{
    bool may_change_items = promotion_is(promotion, KIND_AUTOMATIC) && !replays_below(txn, LEVEL_9);

    snprintf(text, size, "%s",
             may_change_items ? "its images, tags or attachments have changed"
                              : "an attachment was removed or replaced");
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (size_t k = 0; k < item->closure.n; k++) {
            const struct closure_entry *entry = &item->closure.entries[k];
            struct manifest_record manifest;
            char digest[DIGEST_TEXT_MAX];

            if ((entry->roles & (CLOSURE_REFERRER | CLOSURE_ATTACHMENT)) == 0 ||
                catalog_manifest(txn, item->source, &entry->digest, &manifest) != OK ||
                manifest.since_ms <= since_ms) {
                continue;
            }
            since_ms = manifest.since_ms;
            digest_format(&entry->digest, digest);
            snprintf(text, size, "%.19s was attached in %.*s%s%.*s", digest,
                     BYTES_ARG(item->source), manifest.pusher.size > 0 ? " by " : "",
                     BYTES_ARG(manifest.pusher));
        }
    }
}
