#include "node/api/lists/scan_index.h"

#include "base/cache.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned TRIGRAM_BITS = 13;

/* The value for a blob. */
struct words {
    /* For parts of names: the bit of each three consecutive letters in a word is set. */
    uint8_t trigrams[(1u << TRIGRAM_BITS) / 8];
    size_t n;
    uint32_t hashes[]; /* The hashes of its words, in ascending order. */
};

/* This search index for `--cve` and `--package` takes the free part of the memory for caches.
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

/* Take the next word. False: none is left. */
static bool take_word(struct bytes *rest, struct bytes *word)
{
    size_t i = 0, start;

    while (i < rest->size && is_separator(rest->data[i])) {
        i++;
    }
    start = i;
    while (i < rest->size && !is_separator(rest->data[i])) {
        i++;
    }
    *word = bytes_slice(*rest, start, i - start);
    *rest = bytes_slice(*rest, i, rest->size);
    return i > start;
}

/* FNV-1a, without regard to letter case. */
static uint32_t hash_of(struct bytes text)
{
    uint32_t hash = 2166136261u;

    for (size_t i = 0; i < text.size; i++) {
        hash = (uint32_t)((uint64_t)(hash ^ (text.data[i] | 0x20u)) * 16777619u);
    }
    return hash;
}

/* The number of the bit for the three letters at this place. */
static uint32_t trigram_at(struct bytes word, size_t at)
{
    return hash_of(bytes_slice(word, at, 3)) % (1u << TRIGRAM_BITS);
}

static int compare_hashes(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return (a > b) - (a < b);
}

/* Returns the value for a blob with this content. The caller releases it. */
static struct words *words_make(struct bytes content)
{
    size_t room = 1024, n = 0;
    uint32_t *hashes = memory_alloc_array(room, sizeof *hashes);
    struct words head = {.n = 0}, *words;
    struct bytes word;

    while (take_word(&content, &word)) {
        if (word.size > SCAN_QUERY_MAX) {
            continue; /* No query matches it. The packed advisories would set every bit. */
        }
        if (n == room) {
            room *= 2;
            hashes = memory_resize_array(hashes, room, sizeof *hashes);
        }
        hashes[n++] = hash_of(word);
        for (size_t i = 0; i + 3 <= word.size; i++) {
            uint32_t bit = trigram_at(word, i);

            head.trigrams[bit / 8] |= (uint8_t)(1u << bit % 8);
        }
    }
    qsort(hashes, n, sizeof *hashes, compare_hashes);
    for (size_t i = 0; i < n; i++) {
        if (head.n == 0 || hashes[i] != hashes[head.n - 1]) {
            hashes[head.n++] = hashes[i];
        }
    }
    words = cache_value_new(sizeof head + head.n * sizeof *hashes, NULL);
    *words = head;
    memcpy(words->hashes, hashes, head.n * sizeof *hashes);
    free(hashes);
    return words;
}

static bool has_words(const struct words *words, struct bytes text)
{
    struct bytes word;

    while (take_word(&text, &word)) {
        uint32_t hash = hash_of(word);

        if (bsearch(&hash, words->hashes, words->n, sizeof hash, compare_hashes) == NULL) {
            return false;
        }
    }
    return true;
}

static bool has_trigrams(const struct words *words, struct bytes text)
{
    struct bytes word;

    while (take_word(&text, &word)) {
        for (size_t i = 0; i + 3 <= word.size; i++) {
            uint32_t bit = trigram_at(word, i);

            if ((words->trigrams[bit / 8] & 1u << bit % 8) == 0) {
                return false;
            }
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
    struct bytes package = scan_query_short_package(query);
    bool has_all;

    if (words == NULL) {
        return SCAN_UNKNOWN;
    }
    has_all = has_words(words, bytes_of_string(query->id)) &&
              (query->is_part ? has_trigrams(words, package) : has_words(words, package));
    cache_value_release(words);
    return has_all ? SCAN_PRESENT : SCAN_ABSENT;
}
