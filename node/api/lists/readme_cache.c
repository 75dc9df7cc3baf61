#include "node/api/lists/readme_cache.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "node/api/lists/chart_readme.h"
#include "node/api/lists/markdown.h"
#include "node/api/lists/markdown_process.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define RESULT_MAX  README_CACHE_BYTES /* The limits of markdown.h keep a result far smaller. */
#define ENTRIES_MAX 256u               /* So few that a list can be searched. */

struct entry {
    struct list link;
    struct digest digest;
    enum readme_kind kind;
    struct reason chart_problem;
    size_t size;
    uint8_t json[];
};

static struct {
    pthread_mutex_t lock;
    struct list entries; /* The least recently used is first. */
    size_t n, bytes;
} cache = {.lock = PTHREAD_MUTEX_INITIALIZER, .entries = {&cache.entries, &cache.entries}};

bool readme_cache_find(const struct digest *digest, enum readme_kind kind, struct readme *out)
{
    bool is_found = false;

    CHECK(pthread_mutex_lock(&cache.lock) == 0);
    LIST_FOR_EACH (link, &cache.entries) {
        const struct entry *entry = container_of(link, struct entry, link);

        if (entry->kind == kind && digest_equal(&entry->digest, digest)) {
            list_remove(link);
            list_append(&cache.entries, link);
            buffer_init(&out->json, RESULT_MAX);
            buffer_append(&out->json, bytes_of(entry->json, entry->size));
            out->chart_problem = entry->chart_problem;
            is_found = true;
            break;
        }
    }
    CHECK(pthread_mutex_unlock(&cache.lock) == 0);
    return is_found;
}

static void cache_add(const struct digest *digest, enum readme_kind kind,
                      const struct readme *readme)
{
    struct entry *entry = memory_alloc(sizeof *entry + readme->json.size);

    entry->digest = *digest;
    entry->kind = kind;
    entry->chart_problem = readme->chart_problem;
    entry->size = readme->json.size;
    memcpy(entry->json, buffer_string(&readme->json), entry->size);
    CHECK(pthread_mutex_lock(&cache.lock) == 0);
    cache.n++;
    cache.bytes += entry->size;
    LIST_FOR_EACH (link, &cache.entries) {
        struct entry *oldest = container_of(link, struct entry, link);

        if (cache.n <= ENTRIES_MAX && cache.bytes <= README_CACHE_BYTES) {
            break;
        }
        list_remove(link);
        cache.n--;
        cache.bytes -= oldest->size;
        free(oldest);
    }
    list_append(&cache.entries, &entry->link);
    CHECK(pthread_mutex_unlock(&cache.lock) == 0);
}

/* Returns false if a later attempt may give a better result. */
static bool write_document(struct bytes text, bool is_plain, struct buffer *out)
{
    enum error error = OK;
    struct reason why;
    json_t *document;

    if (is_plain) {
        document = markdown_json(text, true);
    } else {
        error = markdown_parse_apart(text, &document, &why);
    }
    if (error != OK) {
        json_object_set_new(document, "markdown_problem", json_string(why.text));
    }
    json_write(out, document);
    json_decref(document);
    return error != ERROR_UNAVAILABLE;
}

void readme_make(const struct digest *digest, enum readme_kind kind, struct bytes content,
                 struct readme *out)
{
    bool is_plain = kind == README_PLAIN, is_lasting = true;
    char name[DIGEST_TEXT_MAX];
    enum error error = OK;
    struct buffer text;

    digest_format(digest, name);
    LOG_DEBUG("reading the README in %s", name);
    out->chart_problem.text[0] = '\0';
    buffer_init(&out->json, RESULT_MAX);
    buffer_init(&text, 2 * README_FILE_MAX); /* UTF-16 may grow as UTF-8. */
    if (kind == README_CHART) {
        error = chart_readme_read(content, README_FILE_MAX, &text, &is_plain, &out->chart_problem);
    } else {
        buffer_append(&text, content);
    }
    if (error == OK) {
        plain_text_decode(&text);
        is_lasting = write_document(buffer_view(&text), is_plain, &out->json);
    }
    buffer_release(&text);
    if (is_lasting) {
        cache_add(digest, kind, out);
    }
}
