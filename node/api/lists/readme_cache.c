#include "node/api/lists/readme_cache.h"

#include "base/cache.h"
#include "base/json.h"
#include "base/log.h"
#include "base/plain_text.h"
#include "node/api/lists/chart_files.h"
#include "node/api/lists/front_matter.h"
#include "node/api/lists/markdown.h"
#include "node/api/lists/markdown_process.h"
#include "node/content/chart_archive.h"

#include <string.h>

constexpr size_t RESULT_MAX =
    README_CACHE_BYTES; /* The limits of markdown.h keep a result far smaller. */

struct cached {
    struct reason problem;
    size_t size;
    uint8_t json[];
};

static struct cache_kind readmes = {
    .limit = README_CACHE_BYTES, .reserve = CACHE_MIB, .n_buckets = 256};

/* The key borrows name. */
static struct cache_key key_of(const struct digest *digest, enum readme_kind kind,
                               uint8_t name[1 + DIGEST_RAW_MAX])
{
    name[0] = (uint8_t)kind;
    memcpy(name + 1, digest->raw, digest->size);
    return (struct cache_key){.name = bytes_of(name, 1u + digest->size)};
}

bool readme_cache_find(const struct digest *digest, enum readme_kind kind, struct readme *out)
{
    uint8_t name[1 + DIGEST_RAW_MAX];
    struct cached *cached = cache_find(cache_shared(&readmes), key_of(digest, kind, name));

    if (cached == NULL) {
        return false;
    }
    buffer_init(&out->json, RESULT_MAX);
    buffer_append(&out->json, bytes_of(cached->json, cached->size));
    out->problem = cached->problem;
    cache_value_release(cached);
    return true;
}

static void keep(const struct digest *digest, enum readme_kind kind, const struct readme *readme)
{
    struct cached *cached = cache_value_new(sizeof *cached + readme->json.size, NULL);
    uint8_t name[1 + DIGEST_RAW_MAX];

    cached->problem = readme->problem;
    cached->size = readme->json.size;
    memcpy(cached->json, buffer_string(&readme->json), cached->size);
    cache_add(cache_shared(&readmes), key_of(digest, kind, name), cached, 0);
    cache_value_release(cached);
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
        json_t *licenses = front_matter_licenses(front_matter_take(&text));

        error = markdown_parse_apart(text, &document, &why);
        json_object_update_new(document, json_pack("{s:o*}", "licenses", licenses));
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
    out->problem.text[0] = '\0';
    buffer_init(&out->json, RESULT_MAX);
    buffer_init(&text, 2 * README_FILE_MAX); /* UTF-16 may grow as UTF-8. */
    if (kind == README_CHART) {
        error = chart_readme_read(content, README_FILE_MAX, &text, &is_plain, &out->problem);
    } else if (kind == README_ARCHIVE) {
        error = archive_read_first_file(content, README_FILE_MAX, &text);
        if (error != OK) {
            reason_set(&out->problem, "its layer is not a tar archive, either plain or with gzip");
        }
    } else {
        buffer_append(&text, content);
    }
    if (error == OK) {
        plain_text_decode(&text);
        is_lasting = write_document(buffer_view(&text), is_plain, &out->json);
    }
    buffer_release(&text);
    /* Nothing is cached if the parser's child process could not start or was killed early. */
    if (is_lasting) {
        keep(digest, kind, out);
    }
}
