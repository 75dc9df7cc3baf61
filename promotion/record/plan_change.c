#include "promotion/record/plan_change.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/record/closure.h"
#include "promotion/record/promotion.h"
#include "promotion/wording/message.h"
#include "store/catalog/content/manifests.h"

void plan_change_describe(struct catalog_txn *txn, const struct promotion *promotion,
                          uint64_t since_ms, char *text, size_t size)
{
    message_write(text, size,
                  MESSAGE(promotion_is(promotion, KIND_AUTOMATIC) ? SAY_ITEMS_CHANGED
                                                                  : SAY_ATTACHMENT_REMOVED));
    for (size_t i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (size_t k = 0; k < item->closure.n; k++) {
            const struct closure_entry *entry = &item->closure.entries[k];
            struct manifest_record manifest;

            if ((entry->roles & (CLOSURE_REFERRER | CLOSURE_ATTACHMENT)) == 0 ||
                catalog_manifest(txn, item->source, &entry->digest, &manifest) != OK ||
                manifest.since_ms <= since_ms) {
                continue;
            }
            since_ms = manifest.since_ms;
            message_write(text, size,
                          MESSAGE(SAY_ATTACHED_BY, &entry->digest, item->source, manifest.pusher));
        }
    }
}
