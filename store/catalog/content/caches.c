/* Cache repositories.
 *   TABLE_CACHES  pattern -> since_ms */

#include "store/catalog/content/caches.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <string.h>

/* --- reading ---------------------------------------------------------------------------------- */

bool cache_next(struct table_cursor *cursor, struct bytes *glob, uint64_t *since_ms)
{
    if (!table_cursor_next_rest(cursor, glob)) {
        return false;
    }
    *since_ms = number_read(TABLE_CACHES, cursor->value);
    return true;
}

bool catalog_has_cache(struct catalog_txn *txn, struct bytes glob)
{
    struct bytes value;

    return glob.size > 0 && glob.size <= NAME_MAX_SIZE &&
           table_get(txn, TABLE_CACHES, glob, &value) == OK;
}

static bool has_pattern(struct catalog_txn *txn, struct bytes repository)
{
    TABLE_FOR_EACH (row, txn, TABLE_CACHES) {
        if (repository_glob_match(row.key, repository)) {
            return true;
        }
    }
    return false;
}

bool catalog_is_cache(struct catalog_txn *txn, struct bytes repository)
{
    struct write_rule rule;

    if (repository.size == 0 || table_count(txn, TABLE_CACHES) == 0 ||
        !has_pattern(txn, repository)) {
        return false;
    }
    catalog_write_rule(txn, repository, &rule);
    return rule.mode == WRITE_OPEN && rule.pipeline.size == 0;
}

bool cache_check_quota(struct catalog_txn *txn, struct bytes glob, uint64_t max_bytes,
                       struct outcome *outcome)
{
    if (max_bytes != QUOTA_NONE || !catalog_has_cache(txn, glob)) {
        return true;
    }
    (void)outcome_fail(outcome, ERROR_BUSY,
                       BYTES_FMT " is a cache, which requires a size limit: set another size, or "
                                 "remove the cache (caisson cache %s)",
                       BYTES_ARG(glob),
                       catalog_level(txn) >= LEVEL_GUARANTEES ? "delete" : "remove");
    return false;
}

/* --- existing content ------------------------------------------------------------------------- */

/* An existing manifest of a new cache. */
struct present {
    uint8_t name[NAME_MAX_SIZE]; /* Of its repository. */
    size_t name_size;
    struct digest digest;
    uint64_t since_ms;
};

#define LIST_SIZE (CACHE_BEGIN_MAX * sizeof(struct present))

/* Append the repository's manifests to a list of struct present. False: with them it would have
 * more than CACHE_BEGIN_MAX, and is full. */
static bool list_manifests(struct catalog_txn *txn, struct bytes repository, struct buffer *list)
{
    struct present present = {.name_size = repository.size};
    struct manifest_record manifest;
    struct digest digest;

    CHECK(repository.size <= sizeof present.name);
    memcpy(present.name, repository.data, repository.size);
    MANIFEST_FOR_EACH (digest, manifest, txn, repository) {
        if (list->size == LIST_SIZE) {
            return false;
        }
        present.digest = digest;
        present.since_ms = manifest.since_ms;
        buffer_append(list, bytes_of(&present, sizeof present));
    }
    return true;
}

/* Put such a list into the order of evictions. */
static void enqueue(struct catalog_txn *txn, const struct buffer *list)
{
    for (size_t at = 0; at < list->size; at += sizeof(struct present)) {
        struct present present;

        memcpy(&present, list->data + at, sizeof present);
        pull_enqueue(txn, bytes_of(present.name, present.name_size), &present.digest,
                     present.since_ms);
    }
}

bool caches_enqueue(struct catalog_txn *txn, struct bytes glob)
{
    struct bytes repository;
    struct buffer list;

    buffer_init(&list, LIST_SIZE);
    REPOSITORY_FOR_EACH (repository, txn, BYTES_NONE) {
        if (repository_glob_match(glob, repository) && catalog_is_cache(txn, repository) &&
            !list_manifests(txn, repository, &list)) {
            buffer_release(&list);
            return false;
        }
    }
    enqueue(txn, &list);
    buffer_release(&list);
    return true;
}

/* --- repositories that a pipeline releases ---------------------------------------------------- */

void caches_note_held(struct catalog_txn *txn, struct buffer *held)
{
    struct bytes repository;

    buffer_init(held, (size_t)1 << 40); /* Names, each with a NUL. */
    if (table_count(txn, TABLE_CACHES) == 0) {
        return;
    }
    REPOSITORY_FOR_EACH (repository, txn, BYTES_NONE) {
        if (has_pattern(txn, repository) && !catalog_is_cache(txn, repository)) {
            buffer_append(held, repository);
            buffer_append_byte(held, '\0');
        }
    }
}

void caches_take_freed(struct catalog_txn *txn, struct buffer *held)
{
    struct bytes rest = buffer_view(held);
    struct buffer list;

    buffer_init(&list, LIST_SIZE);
    while (rest.size > 0) {
        struct bytes repository = key_take_name(&rest);

        if (catalog_is_cache(txn, repository) && !list_manifests(txn, repository, &list)) {
            break;
        }
    }
    enqueue(txn, &list);
    buffer_release(&list);
    buffer_release(held);
}
