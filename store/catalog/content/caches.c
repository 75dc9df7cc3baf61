/* Cache repositories.
 *   TABLE_CACHES  pattern -> since_ms */

#include "store/catalog/content/caches.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pulls.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

#include <stdlib.h>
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

bool cache_pattern_matches(struct catalog_txn *txn, struct bytes repository)
{
    GLOB_ROW_FOR_EACH (row, txn, TABLE_CACHES, repository, BYTES_NONE) {
        return true;
    }
    return false;
}

bool catalog_is_cache(struct catalog_txn *txn, struct bytes repository)
{
    struct write_rule rule;

    if (repository.size == 0 || table_count(txn, TABLE_CACHES) == 0 ||
        !cache_pattern_matches(txn, repository)) {
        return false;
    }
    catalog_write_rule(txn, repository, &rule);
    return write_rule_allows_cache(&rule);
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
                       BYTES_ARG(glob), replays_below(txn, LEVEL_7) ? "remove" : "delete");
    return false;
}

/* --- existing content ------------------------------------------------------------------------- */

/* An existing manifest of a new cache. */
struct present {
    uint8_t name[NAME_MAX_SIZE]; /* The name of the manifest's repository. */
    size_t name_size;
    struct digest digest;
    uint64_t since_ms;
};

constexpr size_t LIST_SIZE = CACHE_BEGIN_MAX * sizeof(struct present);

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
    struct write_rules rules = write_rules_of(txn, glob);
    struct bytes repository;
    struct buffer list;
    bool has_room = true;

    buffer_init(&list, LIST_SIZE);
    REPOSITORY_FOR_EACH_MATCH (repository, txn, glob) {
        struct write_rule rule;

        write_rules_find(&rules, repository, &rule);
        if (write_rule_allows_cache(&rule) && !list_manifests(txn, repository, &list)) {
            has_room = false;
            break;
        }
    }
    write_rules_release(&rules);
    if (has_room) {
        enqueue(txn, &list);
    }
    buffer_release(&list);
    return has_room;
}

/* --- repositories that a pipeline releases ---------------------------------------------------- */

/* The list of leaving repositories is an array of these, each padded with NULs. */
struct padded_name {
    char text[NAME_MAX_SIZE + 1];
};

static bool matches_any(const struct bytes *patterns, size_t n, struct bytes repository)
{
    for (size_t i = 0; i < n; i++) {
        if (repository_glob_match(patterns[i], repository)) {
            return true;
        }
    }
    return false;
}

static bool is_among(const struct bytes *patterns, size_t n, struct bytes pattern)
{
    for (size_t i = 0; i < n; i++) {
        if (bytes_equal(patterns[i], pattern)) {
            return true;
        }
    }
    return false;
}

void caches_note_leaving(struct catalog_txn *txn, struct bytes pipeline,
                         const struct bytes *patterns, size_t n, struct buffer *leaving)
{
    struct bytes repository;
    struct stage_rule rule;

    buffer_init(leaving, (size_t)1 << 40);
    if (table_count(txn, TABLE_CACHES) == 0) {
        return;
    }
    STAGE_RULE_FOR_EACH_OF (rule, txn, pipeline) {
        if (is_among(patterns, n, rule.pattern)) {
            continue;
        }
        REPOSITORY_FOR_EACH_MATCH (repository, txn, rule.pattern) {
            if (!matches_any(patterns, n, repository) && cache_pattern_matches(txn, repository)) {
                struct padded_name name = {""};

                CHECK(repository.size < sizeof name.text);
                memcpy(name.text, repository.data, repository.size);
                buffer_append(leaving, bytes_of(&name, sizeof name));
            }
        }
    }
}

static int compare_names(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct padded_name));
}

/* The order of the names decides which images are beyond CACHE_BEGIN_MAX. */
void caches_take_freed(struct catalog_txn *txn, struct buffer *leaving)
{
    struct padded_name *names = (struct padded_name *)(void *)leaving->data;
    size_t n = leaving->size / sizeof *names;
    struct buffer list;

    if (n > 1) {
        qsort(names, n, sizeof *names, compare_names);
    }
    buffer_init(&list, LIST_SIZE);
    for (size_t i = 0; i < n; i++) {
        struct bytes repository = bytes_of_string(names[i].text);

        if ((i == 0 || compare_names(&names[i - 1], &names[i]) != 0) &&
            catalog_is_cache(txn, repository) && !list_manifests(txn, repository, &list)) {
            break;
        }
    }
    enqueue(txn, &list);
    buffer_release(&list);
    buffer_release(leaving);
}
