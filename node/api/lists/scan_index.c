#include "node/api/lists/scan_index.h"

#include "base/cache.h"
#include "base/grow.h"
#include "base/text/package_url.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned TRIGRAM_BITS = 13;

/* The value for a report. */
struct words {
    /* For parts of names: the bit of each three consecutive letters in a name is set. */
    uint8_t trigrams[(1u << TRIGRAM_BITS) / 8];
    size_t n;
    uint32_t hashes[]; /* The hashes of its IDs and names, in ascending order. */
};

/* This search index for `--cve` and `--package` takes the free part of the memory for caches.
 * Reports that do not fit are read again for each search. */
static struct cache_kind reports = {.limit = CACHE_BUDGET,
                                    .reserve = 4 * CACHE_MIB,
                                    .idle_ms = (uint64_t)10 * 60 * 1000,
                                    .n_buckets = 16384};

/* --- words ------------------------------------------------------------------------------------ */

constexpr uint32_t HASH_START = 2166136261u;

/* A step of FNV-1a, without regard to letter case. */
static uint32_t hash_step(uint32_t hash, char c)
{
    return (uint32_t)((uint64_t)(hash ^ ((uint8_t)c | 0x20u)) * 16777619u);
}

static uint32_t hash_of_id(const char *id)
{
    uint32_t hash = HASH_START;

    for (; *id != '\0'; id++) {
        hash = hash_step(hash, *id);
    }
    return hash;
}

/* Names that match may differ in their group, namespace, case and punctuation, so only the letters
 * and digits of the last part count. The start differs from that of IDs. */
static uint32_t hash_of_name_start(const char *name, const char *end)
{
    uint32_t hash = ~HASH_START;

    for (; name != end; name++) {
        char letter = (char)(*name | 0x20);

        if (*name == '/' || *name == ':') {
            hash = ~HASH_START;
        } else if ((letter >= 'a' && letter <= 'z') || (*name >= '0' && *name <= '9')) {
            hash = hash_step(hash, *name);
        }
    }
    return hash;
}

static uint32_t hash_of_name(const char *name)
{
    return hash_of_name_start(name, strchr(name, '\0'));
}

/* No query matches a package URL that cannot be read. */
static uint32_t hash_of_url(const char *purl)
{
    struct package_url url;

    return package_url_read(purl, &url) ? hash_of_name(url.name) : 0;
}

/* The number of the bit for the three letters at this place. */
static uint32_t trigram_at(const char *at)
{
    return hash_step(hash_step(hash_step(HASH_START, at[0]), at[1]), at[2]) % (1u << TRIGRAM_BITS);
}

static int compare_hashes(const void *left, const void *right)
{
    uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return (a > b) - (a < b);
}

struct hashes {
    uint32_t *all;
    size_t n, room;
};

static void add_hash(struct hashes *hashes, uint32_t hash)
{
    /* The findings of one ID follow each other, and a package URL mostly repeats the name. */
    if (hashes->n == 0 || hashes->all[hashes->n - 1] != hash) {
        hashes->all = array_grow(hashes->all, hashes->n, &hashes->room, sizeof hash);
        hashes->all[hashes->n++] = hash;
    }
}

static void add_package(const struct scan_package *package, struct hashes *hashes,
                        struct words *head)
{
    add_hash(hashes, hash_of_name(package->name));
    SCAN_TEXT_FOR_EACH (purl, package->purls) {
        add_hash(hashes, hash_of_url(purl));
    }
    for (size_t i = 0, size = strlen(package->name); i + 3 <= size; i++) {
        uint32_t bit = trigram_at(package->name + i);

        head->trigrams[bit / 8] |= (uint8_t)(1u << bit % 8);
    }
}

/* Returns the value for a report. The caller releases it. */
static struct words *words_make(const struct scan_report *report)
{
    struct words head = {.n = 0}, *words;
    struct hashes hashes = {};

    add_hash(&hashes, 0); /* The array is never NULL. */
    for (size_t i = 0; i < report->n_findings; i++) {
        SCAN_TEXT_FOR_EACH (id, report->findings[i].ids) {
            add_hash(&hashes, hash_of_id(id));
        }
    }
    for (size_t i = 0; i < report->n_packages; i++) {
        add_package(&report->packages[i], &hashes, &head);
    }
    qsort(hashes.all, hashes.n, sizeof *hashes.all, compare_hashes);
    for (size_t i = 0; i < hashes.n; i++) {
        if (head.n == 0 || hashes.all[i] != hashes.all[head.n - 1]) {
            hashes.all[head.n++] = hashes.all[i];
        }
    }
    words = cache_value_new(sizeof head + head.n * sizeof *hashes.all, NULL);
    *words = head;
    memcpy(words->hashes, hashes.all, head.n * sizeof *hashes.all);
    free(hashes.all);
    return words;
}

static bool has_hash(const struct words *words, uint32_t hash)
{
    return bsearch(&hash, words->hashes, words->n, sizeof hash, compare_hashes) != NULL;
}

static bool has_trigrams(const struct words *words, const char *text)
{
    for (size_t i = 0, size = strlen(text); i + 3 <= size; i++) {
        uint32_t bit = trigram_at(text + i);

        if ((words->trigrams[bit / 8] & 1u << bit % 8) == 0) {
            return false;
        }
    }
    return true;
}

static bool may_have_package(const struct words *words, const struct scan_query *query)
{
    if (scan_query_has_url(query)) {
        return has_hash(words, hash_of_url(query->package));
    }
    /* Any "@" may be that of NAME@VERSION. */
    for (const char *at = strchr(query->package, '@'); at != NULL; at = strchr(at + 1, '@')) {
        if (has_hash(words, hash_of_name_start(query->package, at))) {
            return true;
        }
    }
    return has_hash(words, hash_of_name(query->package)) ||
           (query->is_part && has_trigrams(words, query->package));
}

/* --- the index -------------------------------------------------------------------------------- */

void scan_index_add(const struct digest *digest, const struct scan_report *report)
{
    void *words = cache_find(cache_shared(&reports), cache_key_of_digest(digest));

    if (words == NULL && !report->is_partial) {
        words = words_make(report);
        cache_add(cache_shared(&reports), cache_key_of_digest(digest), words, 0);
    }
    cache_value_release(words);
}

enum scan_presence scan_index_find(const struct digest *digest, const struct scan_query *query)
{
    void *words = cache_find(cache_shared(&reports), cache_key_of_digest(digest));
    bool has_all;

    if (words == NULL) {
        return SCAN_UNKNOWN;
    }
    has_all = (query->id[0] == '\0' || has_hash(words, hash_of_id(query->id))) &&
              (query->package[0] == '\0' || may_have_package(words, query));
    cache_value_release(words);
    return has_all ? SCAN_PRESENT : SCAN_ABSENT;
}
