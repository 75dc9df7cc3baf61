#include "store/catalog/content/newest.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/grow.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* TABLE_TAG_ORDER: repository, time, tag -> (nothing).
 * TABLE_REPOSITORY_ORDER: time of its newest tag, repository -> (nothing). */

static struct table_key tag_key(struct bytes repository, uint64_t since_ms, struct bytes tag)
{
    struct table_key key = key_of_name(repository);

    table_key_add_uint(&key, since_ms);
    table_key_add(&key, tag);
    return key;
}

static struct table_key repository_key(uint64_t since_ms, struct bytes repository)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_uint(&key, since_ms);
    table_key_add(&key, repository);
    return key;
}

/* --- ordered tags ----------------------------------------------------------------------------- */

/* For both orders: after the cursor's prefix, a key is a time and a name. */
static bool place_next(struct table_cursor *cursor, struct newest_place *out)
{
    if (!table_cursor_next_rest(cursor, &out->name)) {
        return false;
    }
    out->since_ms = key_take_number(&out->name);
    return true;
}

static struct table_cursor ordered_tags(struct catalog_txn *txn, struct bytes repository,
                                        const struct newest_place *after)
{
    struct table_key key;

    if (after->since_ms > 0) {
        key = tag_key(repository, after->since_ms, after->name);
        return table_cursor_back(txn, TABLE_TAG_ORDER, table_key_view(&key), repository.size + 1);
    }
    key = key_of_names(repository, BYTES_NONE); /* Ends in the NUL. */
    return table_cursor_back_under(txn, TABLE_TAG_ORDER, table_key_view(&key));
}

/* The time of the repository's newest tag in the order; 0: it has none there. */
static uint64_t newest_time(struct catalog_txn *txn, struct bytes repository)
{
    struct newest_place place = {.since_ms = 0};
    SCOPED_CURSOR(cursor) = ordered_tags(txn, repository, &place);

    return place_next(&cursor, &place) ? place.since_ms : 0;
}

/* --- tags that are not in the order yet ------------------------------------------------------- */

/* Newest first; those of the same time in the order of a walk back through the keys. */
int newest_compare(const struct newest_place *a, const struct newest_place *b)
{
    if (a->since_ms != b->since_ms) {
        return a->since_ms > b->since_ms ? -1 : 1;
    }
    return bytes_compare(b->name, a->name);
}

static int compare_places(const void *one, const void *other)
{
    return newest_compare(one, other);
}

/* A repository created later has no such tags, unless they have dates. */
static bool is_older(struct catalog_txn *txn, struct bytes repository, uint64_t end_ms)
{
    struct repository_record record;

    return catalog_repository(txn, repository, &record) == OK &&
           (end_ms == 0 || record.created_ms <= end_ms || record.dated_ms > 0);
}

static void old_tags_sort(struct newest_tags *walk)
{
    struct tag_record record;
    size_t capacity = 0;
    struct bytes tag;

    if (!is_older(walk->txn, walk->repository, walk->end_ms)) {
        return;
    }
    TAG_RECORD_FOR_EACH (tag, record, walk->txn, walk->repository) {
        struct newest_place place = {tag_order_ms(&record), tag};

        if ((walk->end_ms > 0 && place.since_ms > walk->end_ms) ||
            (walk->after.since_ms > 0 && newest_compare(&walk->after, &place) >= 0)) {
            continue;
        }
        walk->old = array_grow(walk->old, walk->n_old, &capacity, sizeof *walk->old);
        walk->old[walk->n_old++] = place;
    }
    if (walk->n_old > 0) {
        qsort(walk->old, walk->n_old, sizeof *walk->old, compare_places);
    }
}

/* --- all tags --------------------------------------------------------------------------------- */

struct newest_tags newest_tags(struct catalog_txn *txn, struct bytes repository,
                               const struct newest_place *after)
{
    struct newest_tags walk = {
        .txn = txn, .repository = repository, .after = *after, .ordered = table_cursor_none()};

    if (repository_name_is_valid(repository) && after->name.size <= TAG_MAX_SIZE) {
        walk.end_ms = catalog_level_since(txn, LEVEL_6);
        walk.has_old = walk.end_ms == 0 || catalog_order_is_due(txn);
        if (walk.end_ms > 0) {
            walk.ordered = ordered_tags(txn, repository, after);
        }
    }
    return walk;
}

bool newest_tags_next(struct newest_tags *walk, struct newest_place *out)
{
    if (!walk->is_in_old) {
        if (place_next(&walk->ordered, out) && out->since_ms > (walk->has_old ? walk->end_ms : 0)) {
            return true;
        }
        walk->is_in_old = true;
        if (walk->has_old) {
            old_tags_sort(walk);
        }
    }
    if (walk->next_old == walk->n_old) {
        return false;
    }
    *out = walk->old[walk->next_old++];
    return true;
}

void newest_tags_close(struct newest_tags *walk)
{
    table_cursor_close(&walk->ordered);
    free(walk->old);
}

/* --- repositories ----------------------------------------------------------------------------- */

struct newest_repositories newest_repositories(struct catalog_txn *txn,
                                               const struct newest_place *after)
{
    struct newest_repositories walk = {table_cursor_none(), table_cursor_none()};

    if (after->name.size > NAME_MAX_SIZE) {
        return walk;
    }
    if (after->since_ms > 0 || after->name.size == 0) {
        struct table_key before =
            repository_key(after->since_ms > 0 ? after->since_ms : UINT64_MAX, after->name);

        walk.ordered = table_cursor_back(txn, TABLE_REPOSITORY_ORDER, table_key_view(&before), 0);
    }
    walk.by_name = repository_cursor(txn, after->since_ms > 0 ? BYTES_NONE : after->name);
    return walk;
}

bool newest_repositories_next(struct newest_repositories *walk, struct newest_place *out)
{
    if (place_next(&walk->ordered, out)) {
        return true;
    }
    out->since_ms = 0;
    while (repository_next(&walk->by_name, &out->name)) {
        if (newest_time(walk->by_name.txn, out->name) == 0) {
            return true;
        }
    }
    return false;
}

void newest_repositories_close(struct newest_repositories *walk)
{
    table_cursor_close(&walk->ordered);
    table_cursor_close(&walk->by_name);
}

/* --- changes ---------------------------------------------------------------------------------- */

/* Move the repository after a change of its newest tag's time; 0: there is none. */
static void move_repository(struct catalog_txn *txn, struct bytes repository, uint64_t from_ms,
                            uint64_t to_ms)
{
    struct table_key key;

    if (from_ms == to_ms) {
        return;
    }
    if (from_ms > 0) {
        enum error error;

        key = repository_key(from_ms, repository);
        error = table_delete(txn, TABLE_REPOSITORY_ORDER, table_key_view(&key));
        CHECK(error == OK);
    }
    if (to_ms > 0) {
        key = repository_key(to_ms, repository);
        table_put(txn, TABLE_REPOSITORY_ORDER, table_key_view(&key), BYTES_NONE);
    }
}

void newest_add(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                uint64_t since_ms)
{
    struct table_key key = tag_key(repository, since_ms, tag);
    uint64_t before_ms;

    if (replays_below(txn, LEVEL_6)) {
        return;
    }
    before_ms = newest_time(txn, repository);
    table_put(txn, TABLE_TAG_ORDER, table_key_view(&key), BYTES_NONE);
    move_repository(txn, repository, before_ms, since_ms > before_ms ? since_ms : before_ms);
}

void newest_remove(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                   uint64_t since_ms)
{
    struct table_key key = tag_key(repository, since_ms, tag);
    uint64_t before_ms;

    if (replays_below(txn, LEVEL_6)) {
        return;
    }
    before_ms = newest_time(txn, repository);
    if (table_delete(txn, TABLE_TAG_ORDER, table_key_view(&key)) == OK) {
        move_repository(txn, repository, before_ms, newest_time(txn, repository));
    }
}

void newest_rename(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    uint64_t since_ms = newest_time(txn, to);

    move_repository(txn, from, since_ms, 0);
    move_repository(txn, to, 0, since_ms);
}
