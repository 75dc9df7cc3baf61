#include "promotion/record/item_tags.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/pack.h"
#include "base/text/words.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/tags.h"

#include <stdlib.h>
#include <string.h>

const struct promotion_tag *item_tag(const struct promotion_item *item, struct bytes name)
{
    for (size_t i = 0; i < item->n_tags; i++) {
        if (bytes_equal(item->tags[i].name, name)) {
            return &item->tags[i];
        }
    }
    return NULL;
}

bool item_add_tag(struct promotion_item *item, const struct promotion_tag *tag)
{
    size_t i;

    if (item->n_tags == PROMOTION_TAGS_MAX) {
        return false;
    }
    for (i = item->n_tags++; i > 0 && bytes_compare(item->tags[i - 1].name, tag->name) > 0; i--) {
        item->tags[i] = item->tags[i - 1];
    }
    item->tags[i] = *tag;
    return true;
}

void item_remove_tag(struct promotion_item *item, size_t index)
{
    PRE(index < item->n_tags);
    item->n_tags--;
    memmove(&item->tags[index], &item->tags[index + 1],
            (item->n_tags - index) * sizeof *item->tags);
}

struct digest item_tag_now(struct catalog_txn *txn, const struct promotion_item *item,
                           struct bytes tag)
{
    struct tag_record record;

    return catalog_tag(txn, item->target, tag, &record) == OK ? record.digest : (struct digest){};
}

void item_add_note(struct promotion *promotion, struct promotion_item *item, char mark,
                   struct bytes tag)
{
    struct buffer notes;

    if (words_have(item->notes, mark, tag)) {
        return;
    }
    buffer_init(&notes, WORDS_SIZE_MAX);
    buffer_append(&notes, item->notes);
    words_add(&notes, mark, tag);
    item->notes = promotion_keep(promotion, buffer_view(&notes));
    buffer_release(&notes);
}

static struct bytes first_tag(const struct promotion_item *item)
{
    return item->n_tags > 0 ? item->tags[0].name : BYTES_NONE;
}

static int compare_items(const void *a, const void *b)
{
    const struct promotion_item *x = a, *y = b;
    int order = bytes_compare(x->source, y->source);

    order = order != 0 ? order : memcmp(x->root.raw, y->root.raw, DIGEST_RAW_MAX);
    order = order != 0 ? order : bytes_compare(first_tag(x), first_tag(y));
    return order != 0 ? order : bytes_compare(x->notes, y->notes);
}

static int compare_tags(const void *a, const void *b)
{
    return bytes_compare(((const struct promotion_tag *)a)->name,
                         ((const struct promotion_tag *)b)->name);
}

void items_sort(struct promotion *promotion)
{
    size_t i;

    for (i = 0; i < promotion_size(promotion); i++) {
        struct promotion_item *item = &promotion->items[i];

        qsort(item->tags, item->n_tags, sizeof *item->tags, compare_tags);
    }
    qsort(promotion->items, promotion->n_items, sizeof *promotion->items, compare_items);
    qsort(promotion->items + promotion->n_items, promotion->n_leaving, sizeof *promotion->items,
          compare_items);
}

struct digest items_fingerprint(const struct promotion *promotion)
{
    struct digest fingerprint;
    struct buffer packed;

    buffer_init(&packed, PROMOTION_RECORD_MAX);
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        pack_digest(&packed, &item->root);
        pack_bool(&packed, item->keeps_release);
        for (size_t k = 0; k < item->n_tags; k++) {
            pack_string(&packed, item->tags[k].name);
            pack_digest(&packed, &item->tags[k].expect);
        }
    }
    digest_of(DIGEST_SHA256, buffer_view(&packed), &fingerprint);
    buffer_release(&packed);
    return fingerprint;
}

static size_t count_shared(const struct promotion_item *a, const struct promotion_item *b)
{
    size_t n = 0;

    for (size_t i = 0; i < b->n_tags; i++) {
        n += item_tag(a, b->tags[i].name) != NULL;
    }
    return n;
}

bool items_share_tag(const struct promotion_item *a, const struct promotion_item *b)
{
    return bytes_equal(a->target, b->target) && count_shared(a, b) > 0;
}

bool items_compete(const struct promotion_item *a, const struct promotion_item *b)
{
    return items_share_tag(a, b) && !digest_equal(&a->root, &b->root);
}

bool item_includes(const struct promotion_item *a, const struct promotion_item *b)
{
    return bytes_equal(a->target, b->target) && digest_equal(&a->root, &b->root) &&
           count_shared(a, b) == b->n_tags;
}
