#include "promotion/evidence/advisories.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

constexpr unsigned ID_MAX = 64;
/* The limit for a set as text. It has no control characters, so escapes at most double its size. */
constexpr size_t TEXT_MAX = (size_t)ADVISORIES_MAX * 2 *
                            (ID_MAX + ADVISORY_TITLE_MAX + ADVISORY_URL_MAX + 32);
constexpr unsigned VALUES_MAX = 16 * ADVISORIES_MAX;

/* The length of the printable ASCII without spaces at the start, but at most max + 1. */
static size_t word_size(const char *text, size_t max)
{
    size_t n = 0;

    while (n <= max && text[n] > ' ' && text[n] <= '~') {
        n++;
    }
    return n;
}

/* NULL: there is none. */
static json_t *title_json(const char *text)
{
    char title[ADVISORY_TITLE_MAX + 1];
    size_t size = text != NULL ? strnlen(text, sizeof title) : 0;

    if (size == 0) {
        return NULL;
    }
    letters_copy(title, sizeof title, text, size);
    for (char *at = title; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ') {
            *at = ' ';
        }
    }
    if (size > ADVISORY_TITLE_MAX) {
        letters_mark_cut(title, strlen(title) + 1);
    }
    return json_string(title);
}

/* NULL: there is none. A part of a link would lead to another page. */
static json_t *url_json(const char *text)
{
    static const char scheme[] = "https://";
    size_t size;

    if (text == NULL || strncmp(text, scheme, strlen(scheme)) != 0) {
        return NULL;
    }
    size = word_size(text, ADVISORY_URL_MAX);
    return size > strlen(scheme) && size <= ADVISORY_URL_MAX &&
                   (text[size] == '\0' || text[size] == ' ')
               ? json_stringn(text, size)
               : NULL;
}

/* NULL: there is none. Scores have one decimal place. */
static json_t *score_json(double score)
{
    return score >= 0.1 && score <= 10 ? json_real((int)(score * 10 + 0.5) / 10.0) : NULL;
}

void advisories_add(json_t *set, const char *id, const struct advisory *advisory)
{
    size_t size = word_size(id, ID_MAX);
    json_t *entry;

    if (size > ID_MAX || id[size] != '\0' || json_object_size(set) >= ADVISORIES_MAX ||
        json_object_get(set, id) != NULL) {
        return;
    }
    entry = json_pack("{s:o*, s:o*, s:o*}", "title", title_json(advisory->title), "score",
                      score_json(advisory->score), "url", url_json(advisory->url));
    if (json_object_size(entry) > 0) {
        json_object_set(set, id, entry);
    }
    json_decref(entry);
}

static void add_all(json_t *set, json_t *other)
{
    const json_t *entry;
    const char *id;

    json_object_foreach(other, id, entry)
    {
        advisories_add(
            set, id,
            &(struct advisory){.title = json_member_string(entry, "title"),
                               .url = json_member_string(entry, "url"),
                               .score = json_number_value(json_object_get(entry, "score"))});
    }
}

json_t *advisories_pack(const json_t *set)
{
    struct buffer text;
    uint8_t *compressed;
    json_t *packed;
    uLongf size;

    if (json_object_size(set) == 0) {
        return NULL;
    }
    buffer_init(&text, 2 * TEXT_MAX); /* It takes the base64, too. */
    json_write(&text, set);
    size = compressBound(text.size);
    compressed = memory_alloc(size);
    CHECK(compress(compressed, &size, text.data, text.size) == Z_OK);
    buffer_clear(&text);
    base64_encode(bytes_of(compressed, size), &text);
    packed = json_of_text(buffer_view(&text));
    free(compressed);
    buffer_release(&text);
    return packed;
}

void advisories_unpack(json_t *set, const json_t *packed)
{
    struct buffer compressed;
    uLongf size = TEXT_MAX;
    uint8_t *text;
    json_t *other;

    if (!json_is_string(packed)) {
        return;
    }
    text = memory_alloc(size);
    buffer_init(&compressed, TEXT_MAX);
    if (base64_decode(json_bytes(packed), BASE64_STANDARD, &compressed) == OK &&
        uncompress(text, &size, compressed.data, compressed.size) == Z_OK &&
        json_parse_foreign(bytes_of(text, size), TEXT_MAX, VALUES_MAX, &other, NULL) == OK) {
        add_all(set, other);
        json_decref(other);
    }
    buffer_release(&compressed);
    free(text);
}
