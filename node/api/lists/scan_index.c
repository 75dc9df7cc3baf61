#include "node/api/lists/scan_index.h"

#include "base/cache.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

/* The value for a blob is an array of uint32_t with the hashes of its words, in ascending order.
 * This search index for `--cve` and `--package` takes the free part of the memory for caches.
 * Results that do not fit are read again for each search. */
static struct cache_kind blobs = {.limit = CACHE_BUDGET,
                                  .reserve = 4 * CACHE_MIB,
                                  .idle_ms = (uint64_t)10 * 60 * 1000,
                                  .n_buckets = 16384};

/* --- words ------------------------------------------------------------------------------------ */

/* These include all that can stand next to an id or a name in either kind of blob. */
static bool is_separator(uint8_t c)
{
    return c <= ' ' || c == '"' || c == '\\' || c == '@' || c == ':' || c == ',';
}

/* Take the next word, and hash it (FNV-1a) without regard to letter case. False: none is left. */
static bool take_word(struct bytes *rest, uint32_t *hash)
{
    size_t i = 0, start;

    while (i < rest->size && is_separator(rest->data[i])) {
        i++;
    }
    *hash = 2166136261u;
    for (start = i; i < rest->size && !is_separator(rest->data[i]); i++) {
        *hash = (uint32_t)((uint64_t)(*hash ^ (rest->data[i] | 0x20u)) * 16777619u);
    }
    *rest = bytes_slice(*rest, i, rest->size);
    return i > start;
}

static int compare_hashes(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return (a > b) - (a < b);
}

/* Returns the value for a blob with this content. The caller releases it. */
static void *words_make(struct bytes content)
{
    size_t n = 0, n_distinct = 0, room = 1024;
    uint32_t *hashes = memory_alloc(room * sizeof *hashes), hash;
    void *words;

    while (take_word(&content, &hash)) {
        if (n == room) {
            room *= 2;
            hashes = memory_resize(hashes, room * sizeof *hashes);
        }
        hashes[n++] = hash;
    }
    qsort(hashes, n, sizeof hash, compare_hashes);
    for (size_t i = 0; i < n; i++) {
        if (n_distinct == 0 || hashes[i] != hashes[n_distinct - 1]) {
            hashes[n_distinct++] = hashes[i];
        }
    }
    words = cache_value_copy(bytes_of(hashes, n_distinct * sizeof *hashes));
    free(hashes);
    return words;
}

static bool has_words(const void *words, struct bytes text)
{
    uint32_t hash;
    size_t n = cache_value_bytes(words).size / sizeof hash;

    while (take_word(&text, &hash)) {
        if (bsearch(&hash, words, n, sizeof hash, compare_hashes) == NULL) {
            return false;
        }
    }
    return true;
}

/* A word that is missing proves nothing if the blob is cut, or spells words with escapes. */
static bool has_all_words(struct bytes content)
{
    return !scan_text_is_truncated(content) &&
           memmem(content.data, content.size, "\\u", 2) == NULL && !scan_installed_is_cut(content);
}

/* --- the index -------------------------------------------------------------------------------- */

void scan_index_add(const struct digest *blob, struct bytes content)
{
    void *words = cache_find(cache_shared(&blobs), cache_key_of_digest(blob));

    if (words == NULL && content.size > 0 && has_all_words(content)) {
        words = words_make(content);
        cache_add(cache_shared(&blobs), cache_key_of_digest(blob), words, 0);
    }
    cache_value_release(words);
}

enum scan_presence scan_index_find(const struct digest *blob, const struct scan_query *query)
{
    void *words = cache_find(cache_shared(&blobs), cache_key_of_digest(blob));
    bool has_all;

    if (words == NULL) {
        return SCAN_UNKNOWN;
    }
    has_all = has_words(words, bytes_of_string(query->id)) &&
              has_words(words, scan_query_short_package(query));
    cache_value_release(words);
    return has_all ? SCAN_PRESENT : SCAN_ABSENT;
}
