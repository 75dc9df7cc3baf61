#include "node/api/lists/versions.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cache.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "base/text/version.h"
#include "node/api/lists/page.h"
#include "promotion/record/attachment.h"
#include "store/catalog/content/migrations/tag_order.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* All workers share a cache of sorted lists. Nothing invalidates an entry: its version is the
 * repository's stamp, so a reader with another stamp sorts again and replaces it. */

/* This is enough for about two million tags. Longer lists are not stored. */
constexpr size_t KEPT_BYTES = 32 * CACHE_MIB;

static struct cache_kind lists = {
    .limit = KEPT_BYTES + CACHE_MIB, .reserve = CACHE_MIB, .n_buckets = 1024};

/* A value of the cache. The names follow the places, each after a byte with its size. */
struct versions {
    bool is_too_long; /* The list is empty for that reason. */
    size_t n;
    uint32_t places[]; /* The offsets of the names from the start of this struct, in order. */
};

/* --- order ------------------------------------------------------------------------------------ */

struct versioned {
    struct bytes tag; /* Borrowed, like the version's variant. */
    struct version version;
    bool has_version;
};

static struct versioned versioned_of(struct bytes tag)
{
    struct versioned versioned = {.tag = tag};

    versioned.has_version = version_parse(tag, &versioned.version);
    return versioned;
}

/* The highest version first. Equal versions, such as 1.0 and 1.0.0, are sorted by name. */
static int compare(const void *one, const void *other)
{
    const struct versioned *a = one, *b = other;
    int order = 0;

    if (a->has_version != b->has_version) {
        return a->has_version ? -1 : 1;
    }
    if (a->has_version) {
        order = version_compare(&b->version, &a->version);
    }
    return order != 0 ? order : bytes_compare(a->tag, b->tag);
}

int versions_compare(struct bytes a, struct bytes b)
{
    const struct versioned one = versioned_of(a), other = versioned_of(b);

    return compare(&one, &other);
}

/* --- reading ---------------------------------------------------------------------------------- */

static size_t listed_size(struct bytes tag)
{
    return 1 + tag.size + sizeof(uint32_t);
}

static void sort(struct versioned *list, size_t n)
{
    if (n > 0) {
        qsort(list, n, sizeof *list, compare);
    }
}

/* tags must be sorted. */
static struct versions *make(const struct versioned *list, size_t n)
{
    size_t size = sizeof(struct versions), place = size + n * sizeof(uint32_t);
    struct versions *versions;

    for (size_t i = 0; i < n; i++) {
        size += listed_size(list[i].tag);
    }
    CHECK(size <= UINT32_MAX);
    versions = cache_value_new(size, NULL);
    for (; versions->n < n; versions->n++) {
        struct bytes tag = list[versions->n].tag;
        uint8_t *name = (uint8_t *)versions + place;

        versions->places[versions->n] = (uint32_t)place;
        name[0] = (uint8_t)tag.size;
        memcpy(name + 1, tag.data, tag.size);
        place += 1 + tag.size;
    }
    POST(place == size);
    return versions;
}

static struct versions *read_all(struct catalog_txn *txn, struct bytes repository)
{
    size_t n = 0, capacity = 0, size = 0;
    struct versioned *list = NULL;
    struct versions *versions;
    struct bytes tag;

    TAG_FOR_EACH (tag, txn, repository, BYTES_NONE) {
        if (attachment_tag_is(tag)) {
            continue;
        }
        size += listed_size(tag);
        if (size > KEPT_BYTES) {
            n = 0;
            break;
        }
        list = array_grow(list, n, &capacity, sizeof *list);
        list[n++] = versioned_of(tag);
    }
    sort(list, n);
    versions = make(list, n);
    versions->is_too_long = size > KEPT_BYTES;
    free(list);
    return versions;
}

/* --- one page --------------------------------------------------------------------------------- */

struct selection {
    struct versioned *list; /* Twice the size of the page. */
    size_t n, n_page;
    /* The list begins with a complete page in order; tags after it can be ignored. */
    bool is_full;
};

/* Drop tags that cannot be on the page. */
static void cut(struct selection *selection)
{
    sort(selection->list, selection->n);
    selection->is_full = selection->n >= selection->n_page;
    selection->n = selection->is_full ? selection->n_page : selection->n;
}

struct versions *versions_select(struct catalog_txn *txn, struct bytes repository,
                                 struct bytes part, struct bytes after, size_t n)
{
    const struct versioned start = versioned_of(after);
    struct selection selection = {.n_page = n};
    struct versions *versions;
    struct bytes tag;

    PRE(n > 0);
    selection.list = memory_zero_array(2 * n, sizeof *selection.list);
    TAG_FOR_EACH (tag, txn, repository, BYTES_NONE) {
        const struct versioned one = versioned_of(tag);

        if (attachment_tag_is(tag) || !text_contains(tag, part) ||
            (after.size > 0 && compare(&one, &start) <= 0) ||
            (selection.is_full && compare(&one, &selection.list[n - 1]) > 0)) {
            continue;
        }
        selection.list[selection.n++] = one;
        if (selection.n == 2 * n) {
            cut(&selection);
        }
    }
    cut(&selection);
    versions = make(selection.list, selection.n);
    free(selection.list);
    return versions;
}

/* --- the interface ---------------------------------------------------------------------------- */

bool tags_stamp_read(struct catalog_txn *txn, struct bytes repository, struct tags_stamp *out)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct repository_record record;
    struct newest_place newest;
    struct usage usage;

    if (catalog_order_is_due(txn) || catalog_repository(txn, repository, &record) != OK) {
        return false; /* The newest tag cannot be looked up. */
    }
    catalog_usage(txn, repository, &usage);
    *out = (struct tags_stamp){.dated_ms = record.dated_ms,
                               .n_tags = usage.tags,
                               .created_ms = record.created_ms,
                               .bytes = usage.bytes - usage.unnamed};
    NEWEST_TAG_FOR_EACH (newest, txn, repository, &start) {
        out->newest_ms = newest.since_ms;
        break;
    }
    return true;
}

static struct versions *open_all(struct catalog_txn *txn, struct bytes repository)
{
    struct versions *versions;
    struct tags_stamp stamp;
    struct cache_key key;

    if (repository.size > NAME_MAX_SIZE || !tags_stamp_read(txn, repository, &stamp)) {
        return read_all(txn, repository);
    }
    key = (struct cache_key){.name = repository, .version = bytes_of(&stamp, sizeof stamp)};
    versions = cache_find(cache_shared(&lists), key);
    if (versions == NULL) {
        versions = read_all(txn, repository);
        cache_add(cache_shared(&lists), key, versions, 0);
    }
    return versions;
}

struct versions *versions_open(struct catalog_txn *txn, struct bytes repository)
{
    struct versions *versions = open_all(txn, repository);

    if (versions->is_too_long) {
        versions_close(versions);
        return NULL;
    }
    return versions;
}

static struct bytes name_at(const struct versions *versions, size_t i)
{
    const uint8_t *name = (const uint8_t *)versions + versions->places[i];

    return bytes_of(name + 1, name[0]);
}

size_t versions_after(const struct versions *versions, struct bytes after)
{
    const struct versioned place = versioned_of(after);
    size_t from = 0, to = after.size > 0 ? versions->n : 0;

    while (from < to) {
        size_t middle = from + (to - from) / 2;
        const struct versioned here = versioned_of(name_at(versions, middle));

        if (compare(&here, &place) <= 0) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from;
}

bool versions_at(const struct versions *versions, size_t place, struct bytes *tag)
{
    if (place >= versions->n) {
        return false;
    }
    *tag = name_at(versions, place);
    return true;
}

void versions_close(struct versions *versions)
{
    cache_value_release(versions);
}
