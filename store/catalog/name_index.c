#include "store/catalog/name_index.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned TRIGRAM_SIZE = 3;
constexpr unsigned BUCKET_BITS = 16;
constexpr unsigned BUCKETS_N = 1u << BUCKET_BITS;

struct name_index {
    struct buffer names; /* Each with a NUL after it. */
    /* Bucket b lists the names at offsets[starts[b]] up to, but without, offsets[ends[b]]. */
    uint32_t *offsets;
    uint32_t starts[BUCKETS_N], ends[BUCKETS_N];
};

/* Trigrams that share a bucket only make its list longer. */
static uint32_t bucket_of(const uint8_t *trigram)
{
    uint64_t number = (uint64_t)trigram[0] << 16 | (uint64_t)trigram[1] << 8 | trigram[2];

    return (uint32_t)(number * 2654435761u >> (32 - BUCKET_BITS)) & (BUCKETS_N - 1);
}

static struct bytes name_at(const struct name_index *index, size_t offset)
{
    return bytes_of_string((const char *)index->names.data + offset);
}

static void add_name(struct name_index *index, struct bytes name, uint32_t offset)
{
    for (size_t i = 0; i + TRIGRAM_SIZE <= name.size; i++) {
        uint32_t bucket = bucket_of(name.data + i), *end = &index->ends[bucket];

        if (*end == index->starts[bucket] || index->offsets[*end - 1] != offset) {
            index->offsets[(*end)++] = offset;
        }
    }
}

struct name_index *name_index_make(struct catalog_txn *txn, enum table table)
{
    struct name_index *index = memory_zero(sizeof *index);
    uint32_t n = 0;

    buffer_init(&index->names, UINT32_MAX);
    TABLE_FOR_EACH (row, txn, table) {
        buffer_append(&index->names, row.key);
        buffer_append_byte(&index->names, '\0');
        for (size_t i = 0; i + TRIGRAM_SIZE <= row.key.size; i++) {
            index->ends[bucket_of(row.key.data + i)]++; /* The size of the bucket, for now. */
        }
    }
    CHECK(buffer_status(&index->names) == OK);
    for (size_t bucket = 0; bucket < BUCKETS_N; bucket++) {
        index->starts[bucket] = n;
        n += index->ends[bucket];
        index->ends[bucket] = index->starts[bucket];
    }
    index->offsets = memory_zero_array((size_t)n + 1, sizeof *index->offsets);
    for (size_t offset = 0; offset < index->names.size;) {
        struct bytes name = name_at(index, offset);

        add_name(index, name, (uint32_t)offset);
        offset += name.size + 1;
    }
    return index;
}

void name_index_free(struct name_index *index)
{
    if (index != NULL) {
        buffer_release(&index->names);
        free(index->offsets);
        free(index);
    }
}

/* A name that matches has all trigrams of the glob, so the shortest of their lists is enough. */
bool name_index_find(const struct name_index *index, struct bytes glob, struct name_candidates *out)
{
    bool is_found = false;

    for (size_t i = 0; i + TRIGRAM_SIZE <= glob.size; i++) {
        uint32_t bucket = bucket_of(glob.data + i);
        size_t n = index->ends[bucket] - index->starts[bucket];

        if (bytes_find(bytes_of(glob.data + i, TRIGRAM_SIZE), '*') < 0 &&
            (!is_found || n < out->n)) {
            *out = (struct name_candidates){n, index, index->offsets + index->starts[bucket]};
            is_found = true;
        }
    }
    return is_found;
}

bool name_candidates_next(struct name_candidates *candidates, struct bytes *name)
{
    if (candidates->n == 0) {
        return false;
    }
    candidates->n--;
    *name = name_at(candidates->index, *candidates->offsets++);
    return true;
}
