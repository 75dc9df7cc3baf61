#include "node/scans/wishes.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/lifecycle/watch.h"
#include "promotion/record/promotion.h"
#include "promotion/scans/scan_wanted.h"
#include "store/catalog/changes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

struct reading {
    struct scan_wishes *wishes;
    uint64_t hash; /* The hash of the promotion's key. */
    scan_wanted_visit visit;
    void *data;
};

static void set_bit(uint64_t *words, uint64_t hash)
{
    words[hash / 64 % WISHES_WORDS] |= (uint64_t)1 << hash % 64;
}

static bool has_bit(const uint64_t *words, uint64_t hash)
{
    return (words[hash / 64 % WISHES_WORDS] >> hash % 64 & 1) != 0;
}

void scan_wishes_doubt_all(struct scan_wishes *wishes)
{
    memset(wishes->next, 0xff, sizeof wishes->next);
    wishes->is_due = true;
}

void scan_wishes_note(struct scan_wishes *wishes, const struct change *change)
{
    if (change->table == TABLE_PROMOTIONS) {
        set_bit(wishes->next, change->key);
        wishes->is_due = true;
    } else if (change->table == TABLE_PIPELINES) {
        scan_wishes_doubt_all(wishes);
    }
}

static void wanted_cb(void *data, const struct scan_wanted *wanted)
{
    const struct reading *reading = data;

    set_bit(reading->wishes->next, reading->hash);
    reading->visit(reading->data, wanted);
}

void scan_wishes_step(struct scan_wishes *wishes, struct catalog_txn *txn, uint64_t now_ms,
                      scan_wanted_visit visit, void *data)
{
    struct reading reading = {.wishes = wishes, .visit = visit, .data = data};
    struct promotion_range range = {.is_open = true};
    struct promotion promotion;
    size_t n_images = 0;
    struct bytes id;

    if (!wishes->is_running) {
        memcpy(wishes->current, wishes->next, sizeof wishes->current);
        memset(wishes->next, 0, sizeof wishes->next);
        wishes->last[0] = '\0';
        wishes->is_running = true;
        wishes->is_due = false;
    }
    range.last = bytes_of_string(wishes->last);
    PROMOTION_FOR_EACH (id, txn, &range) {
        reading.hash = promotion_change_key(id);
        if (!has_bit(wishes->current, reading.hash) || promotion_load(txn, id, &promotion) != OK) {
            continue;
        }
        scan_wanted_of(txn, &promotion, now_ms, wanted_cb, &reading);
        wishes->n_read++;
        n_images += promotion.n_items;
        promotion_destroy(&promotion);
        if (n_images >= WISHES_STEP_IMAGES) {
            snprintf(wishes->last, sizeof wishes->last, BYTES_FMT, BYTES_ARG(id));
            return;
        }
    }
    wishes->is_running = false;
}
