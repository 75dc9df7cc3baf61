#include "node/api/retention/preview.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/owner_rights.h"
#include "node/http/exchange.h"
#include "promotion/retention/retention_plan.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* Digests to count in one repository, since they are in memory together. */
constexpr unsigned COUNTED_MAX = 1000000;
/* The most examples of unranked tags that stay, and of those that are deleted. */
constexpr unsigned EXAMPLES_MAX = 10;
/* While a transaction is open, every write makes the file of the catalog grow. */
constexpr unsigned PREVIEW_READ_MS = 20;

/* --- size ------------------------------------------------------------------------------------- */

struct loss {
    struct digest digest;
    uint64_t size;
};

struct losses {
    struct loss *items;
    size_t n, capacity;
};

struct search {
    struct preview *preview;
    struct catalog_txn *txn;
    struct retention_plan plan;
    uint8_t name[NAME_MAX_SIZE]; /* The repository of the fields below. */
    size_t name_size;
    struct losses tags;  /* The digest of each removed tag. */
    struct losses parts; /* Content of removed manifests. */
    json_t *last_row;    /* The position of the last row. */
    bool is_full;        /* A tag did not fit on the page. */
};

static void loss_add(struct search *search, struct losses *losses, const struct digest *digest,
                     uint64_t size)
{
    if (losses->n == COUNTED_MAX) {
        search->preview->is_counted = false;
        return;
    }
    losses->items = array_grow(losses->items, losses->n, &losses->capacity, sizeof *losses->items);
    losses->items[losses->n++] = (struct loss){*digest, size};
}

static int by_digest(const void *a, const void *b)
{
    const struct loss *x = a, *y = b;

    if (x->digest.algorithm != y->digest.algorithm) {
        return x->digest.algorithm < y->digest.algorithm ? -1 : 1;
    }
    return memcmp(x->digest.raw, y->digest.raw, x->digest.size);
}

/* Call visit for each distinct digest of the list, with its number of occurrences. Empties the
 * list. */
static void each_loss(struct search *search, struct losses *losses,
                      void (*visit)(struct search *search, const struct loss *loss, uint64_t times))
{
    size_t first = 0;

    if (losses->n > 0) {
        qsort(losses->items, losses->n, sizeof *losses->items, by_digest);
    }
    for (size_t i = 1; i <= losses->n; i++) {
        if (i == losses->n || by_digest(&losses->items[i], &losses->items[first]) != 0) {
            visit(search, &losses->items[first], i - first);
            first = i;
        }
    }
    losses->n = 0;
}

static struct bytes repository_of(const struct search *search)
{
    return bytes_of(search->name, search->name_size);
}

static uint64_t tags_of(struct search *search, const struct digest *digest)
{
    struct bytes tag;
    uint64_t n = 0;

    TAG_OF_FOR_EACH (tag, search->txn, repository_of(search), digest) {
        n++;
    }
    return n;
}

static void add_parts(struct search *search, const struct digest *digest)
{
    struct image_cursor cursor;
    struct reference part;

    image_cursor_open(&cursor, search->txn, repository_of(search), digest, 0);
    while (image_cursor_next(&cursor)) {
        /* A platform stays if another index refers to it, or a tag. */
        if (cursor.depth > 0 &&
            (reference_count(search->txn, repository_of(search), &cursor.at->digest) > 1 ||
             tags_of(search, &cursor.at->digest) > 0)) {
            image_cursor_skip(&cursor);
            continue;
        }
        REFERENCE_FOR_EACH (part, &cursor.at->record) {
            loss_add(search, &search->parts, &part.digest, part.size);
        }
    }
    if (image_cursor_close(&cursor, NULL) != OK) {
        search->preview->is_counted = false;
    }
}

/* A manifest is removed with the last of its tags. */
static void visit_tagged(struct search *search, const struct loss *loss, uint64_t times)
{
    struct manifest_record manifest;

    if (tags_of(search, &loss->digest) == times &&
        reference_count(search->txn, repository_of(search), &loss->digest) == 0 &&
        catalog_manifest(search->txn, repository_of(search), &loss->digest, &manifest) == OK) {
        search->preview->bytes +=
            catalog_lasting_uses(search->txn, &loss->digest) == 1 ? manifest.size : 0;
        add_parts(search, &loss->digest);
    }
}

/* Content is removed with the last manifest that refers to it, unless another repository has it. */
static void visit_part(struct search *search, const struct loss *loss, uint64_t times)
{
    if (reference_count(search->txn, repository_of(search), &loss->digest) == times &&
        catalog_lasting_uses(search->txn, &loss->digest) == 1) {
        search->preview->bytes += loss->size;
    }
}

static void count_bytes(struct search *search)
{
    each_loss(search, &search->tags, visit_tagged);
    each_loss(search, &search->parts, visit_part);
}

/* --- the search ------------------------------------------------------------------------------- */

static void enter_repository(struct search *search)
{
    const struct retention_plan *plan = &search->plan;

    if (!bytes_equal(repository_of(search), bytes_of(plan->repository, plan->repository_size))) {
        count_bytes(search);
        memcpy(search->name, plan->repository, plan->repository_size);
        search->name_size = plan->repository_size;
    }
}

static bool is_first_page(const struct preview *preview)
{
    return preview->after.repository.size == 0;
}

static bool is_at_draft(const struct search *search)
{
    return search->plan.draft != NULL &&
           bytes_equal_string(search->plan.draft->name, search->plan.rule);
}

static void add_row(struct search *search, struct bytes tag)
{
    struct preview *preview = search->preview;

    json_array_append_new(preview->rows,
                          json_pack("{s:o, s:o, s:s}", "repository",
                                    json_of_text(repository_of(search)), "tag", json_of_text(tag),
                                    "retention", search->plan.rule));
    if (json_array_size(preview->rows) == preview->rows_max) {
        search->last_row = list_position_json(
            &(struct list_position){search->plan.next_rule, repository_of(search), tag});
    }
}

static bool tag_visit(void *data, struct bytes tag, const struct digest *digest)
{
    struct search *search = data;
    struct preview *preview = search->preview;

    enter_repository(search);
    search->is_full = json_array_size(preview->rows) == preview->rows_max;
    if (!search->is_full) {
        add_row(search, tag);
    }
    if (search->is_full && !is_first_page(preview)) {
        return false;
    }
    preview->tags++;
    preview->tags_of_draft += is_at_draft(search);
    loss_add(search, &search->tags, digest, 0);
    return true;
}

static void unranked_cb(void *data, struct bytes tag, bool goes)
{
    struct search *search = data;
    struct preview *preview = search->preview;

    if (goes && !search->is_full) {
        json_object_set_new(json_array_get(preview->rows, json_array_size(preview->rows) - 1),
                            "is_unranked", json_true());
    }
    if (preview->draft != NULL && !is_at_draft(search)) {
        return;
    }
    enter_repository(search);
    preview->unranked++;
    preview->unranked_removed += goes;
    if ((goes ? preview->unranked_removed : preview->unranked - preview->unranked_removed) <=
        EXAMPLES_MAX) {
        json_array_append_new(preview->examples,
                              json_pack("{s:o, s:o, s:b}", "repository",
                                        json_of_text(repository_of(search)), "tag",
                                        json_of_text(tag), "stays", !goes));
    }
}

static bool covers_cb(void *data, struct bytes repository)
{
    const struct search *search = data;
    struct access_view view;

    if (search->preview->viewer == NULL) {
        return true;
    }
    exchange_view_access(search->preview->viewer, search->txn, &view);
    return owner_may_read(&view, repository);
}

void preview_run(struct catalog *catalog, struct preview *preview)
{
    const struct list_position *after = &preview->after;
    struct search *search = memory_zero(sizeof *search);
    struct catalog_txn txn;
    uint64_t begun_ms = clock_monotonic_ms();
    bool has_more = true;

    preview->rows = json_array();
    preview->examples = json_array();
    preview->is_counted = is_first_page(preview);
    search->preview = preview;
    search->plan.repositories_max = 50;
    search->txn = &txn;
    search->plan.draft = preview->draft;
    search->plan.drafts = preview->together.n > 0 || preview->draft == NULL
                              ? preview->together
                              : (struct retention_drafts){preview->draft, 1};
    search->plan.unranked_cb = unranked_cb;
    search->plan.covers_cb = covers_cb;
    if (!is_first_page(preview)) {
        retention_plan_seek(&search->plan, after->repository, after->number, after->name);
    }
    catalog_read(catalog, &txn);
    while (has_more && (is_first_page(preview) || !search->is_full)) {
        has_more = retention_plan_next(&txn, preview->now_ms, preview->only, &search->plan,
                                       tag_visit, search);
        if (clock_monotonic_ms() - begun_ms >= PREVIEW_READ_MS) {
            catalog_read_end(&txn);
            catalog_read(catalog, &txn);
            begun_ms = clock_monotonic_ms();
        }
    }
    count_bytes(search);
    catalog_read_end(&txn);
    preview->last = search->is_full && search->last_row != NULL ? json_incref(search->last_row)
                                                                : json_null();
    json_decref(search->last_row);
    retention_plan_release(&search->plan);
    free(search->tags.items);
    free(search->parts.items);
    free(search);
}

void preview_release(struct preview *preview)
{
    json_decref(preview->rows);
    json_decref(preview->last);
    json_decref(preview->examples);
}
