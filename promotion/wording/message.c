#include "promotion/wording/message.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A written clause is MARK_CLAUSE, its code, and for each value a mark, its length in decimal, a
 * colon and its bytes. Values therefore need no escapes, and nothing in them is ever read as a
 * code. The marks are the separators of ASCII. */
enum mark : char {
    MARK_NUMBER = '\x1c',
    MARK_MESSAGE = '\x1d',
    MARK_CLAUSE = '\x1e',
    MARK_TEXT = '\x1f',
};

/* One long text leaves room for the values after it. */
constexpr size_t TEXT_MAX = 2200;

static const char *const names[MESSAGE_CODES_N] = {
    [SAY_NOTHING] = "",
#define SENTENCE(code, sentence) [code] = #code,
#include "promotion/wording/sentences.def"
#undef SENTENCE
};

/* --- values ----------------------------------------------------------------------------------- */

struct message_value message_value_of_bytes(struct bytes text)
{
    ptrdiff_t nul = bytes_find(text, '\0');

    return (struct message_value){VALUE_TEXT,
                                  .text = nul >= 0 ? bytes_slice(text, 0, (size_t)nul) : text};
}

struct message_value message_value_of_string(const char *text)
{
    return (struct message_value){VALUE_TEXT, .text = bytes_of_string(text != NULL ? text : "")};
}

struct message_value message_value_of_digest(const struct digest *digest)
{
    return (struct message_value){VALUE_DIGEST, .digest = digest};
}

struct message_value message_value_of_clause(struct message clause)
{
    return (struct message_value){VALUE_CLAUSE, .clause = clause};
}

struct message_value message_value_of_number(uint64_t number)
{
    return (struct message_value){VALUE_NUMBER, .number = number};
}

struct message_value message_value_itself(struct message_value value)
{
    return value;
}

struct message_value message_quote(const char *written)
{
    return (struct message_value){VALUE_WRITTEN, .text = bytes_of_string(written)};
}

/* --- writing ---------------------------------------------------------------------------------- */

struct writer {
    size_t used;
    char text[MESSAGE_SIZE];
};

static void put(struct writer *out, struct bytes text)
{
    text = bytes_slice(text, 0, sizeof out->text - 1 - out->used);
    if (text.size > 0) {
        memcpy(out->text + out->used, text.data, text.size);
    }
    out->used += text.size;
}

static void put_marked(struct writer *out, enum mark mark, struct bytes value)
{
    char head[24];

    put(out, bytes_of(head, (size_t)snprintf(head, sizeof head, "%c%zu:", mark, value.size)));
    put(out, value);
}

static void put_number(struct writer *out, uint64_t number)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRIu64, number);
    put_marked(out, MARK_NUMBER, bytes_of_string(text));
}

static void put_text(struct writer *out, struct bytes text)
{
    char cut[TEXT_MAX] UNCLEARED;

    if (text.size >= sizeof cut) {
        snprintf(cut, sizeof cut, BYTES_FMT, BYTES_ARG(text));
        letters_mark_cut(cut, sizeof cut);
        text = bytes_of_string(cut);
    }
    put_marked(out, MARK_TEXT, text);
}

static void put_code(struct writer *out, struct bytes code)
{
    put(out, bytes_of(&(char){MARK_CLAUSE}, 1));
    put(out, code);
}

static void put_clause(struct writer *out, struct message clause);

static void put_value(struct writer *out, const struct message_value *value)
{
    char digest[DIGEST_TEXT_MAX] = "";
    struct writer inner UNCLEARED;

    switch (value->kind) {
    case VALUE_TEXT:
        put_text(out, value->text);
        break;
    case VALUE_NUMBER:
        put_number(out, value->number);
        break;
    case VALUE_DIGEST:
        if (value->digest->algorithm != 0) {
            digest_format(value->digest, digest);
        }
        put_marked(out, MARK_TEXT, bytes_of_string(digest));
        break;
    case VALUE_CLAUSE:
        inner.used = 0;
        put_clause(&inner, value->clause);
        put_marked(out, MARK_MESSAGE, bytes_of(inner.text, inner.used));
        break;
    case VALUE_WRITTEN:
        put_marked(out, message_is_written(value->text) ? MARK_MESSAGE : MARK_TEXT, value->text);
        break;
    case VALUE_END:
        IMPOSSIBLE("the end is no value");
    }
}

static void put_clause(struct writer *out, struct message clause)
{
    PRE(clause.code < MESSAGE_CODES_N);
    if (clause.code == SAY_NOTHING) {
        return;
    }
    put_code(out, bytes_of_string(names[clause.code]));
    for (size_t i = 0; clause.values != NULL && clause.values[i].kind != VALUE_END; i++) {
        put_value(out, &clause.values[i]);
    }
}

void message_write(char *out, size_t size, struct message clause)
{
    struct writer writer UNCLEARED;

    writer.used = 0;
    put_clause(&writer, clause);
    snprintf(out, size, "%.*s", (int)writer.used, writer.text);
}

void message_append(char *out, size_t size, struct message clause)
{
    size_t used = strlen(out);

    PRE(used == 0 || out[0] == MARK_CLAUSE);
    message_write(out + used, size - used, clause);
}

void message_append_written(char *out, size_t size, const char *written)
{
    size_t used = strlen(out);

    PRE((used == 0 || out[0] == MARK_CLAUSE) && (written[0] == '\0' || written[0] == MARK_CLAUSE));
    snprintf(out + used, size - used, "%s", written);
}

/* --- reading ---------------------------------------------------------------------------------- */

bool message_is_written(struct bytes text)
{
    return text.size > 0 && text.data[0] == MARK_CLAUSE;
}

/* Takes n bytes, or all that are left. */
static struct bytes take(struct bytes *rest, size_t n)
{
    struct bytes taken = bytes_slice(*rest, 0, n);

    *rest = bytes_slice(*rest, taken.size, rest->size);
    return taken;
}

/* Returns false if the value is incomplete. */
static bool take_value(struct bytes *rest, struct message_value *out)
{
    const uint8_t mark = take(rest, 1).data[0];
    const ptrdiff_t colon = bytes_find(*rest, ':');
    uint64_t size;
    struct bytes text;

    *out = (struct message_value){VALUE_TEXT};
    if (colon < 0 || bytes_to_uint(take(rest, (size_t)colon), &size) != OK) {
        return false;
    }
    (void)take(rest, 1);
    text = take(rest, size);
    if (mark != MARK_NUMBER) {
        *out =
            (struct message_value){mark == MARK_MESSAGE ? VALUE_WRITTEN : VALUE_TEXT, .text = text};
    } else if (text.size == size && bytes_to_uint(text, &out->number) == OK) {
        out->kind = VALUE_NUMBER;
    }
    return text.size == size;
}

bool message_next(struct bytes *rest, struct message_clause *out)
{
    size_t n = 1;

    if (!message_is_written(*rest)) {
        return false;
    }
    while (n < rest->size && rest->data[n] > MARK_TEXT) {
        n++;
    }
    *out = (struct message_clause){.code = bytes_slice(take(rest, n), 1, n)};
    while (rest->size > 0 && !message_is_written(*rest) && !out->is_cut) {
        if (out->n_values == MESSAGE_VALUES_MAX) {
            out->is_cut = true;
        } else {
            out->is_cut = !take_value(rest, &out->values[out->n_values]);
            out->n_values++;
        }
    }
    if (out->is_cut) {
        *rest = BYTES_NONE;
    }
    return true;
}

static bool find_within(struct bytes rest, const char *name, unsigned depth,
                        struct message_clause *out)
{
    struct message_clause clause;

    while (depth < MESSAGE_DEPTH_MAX && message_next(&rest, &clause)) {
        if (bytes_equal_string(clause.code, name)) {
            *out = clause;
            return true;
        }
        for (size_t i = 0; i < clause.n_values; i++) {
            if (clause.values[i].kind == VALUE_WRITTEN &&
                find_within(clause.values[i].text, name, depth + 1, out)) {
                return true;
            }
        }
    }
    return false;
}

bool message_find(struct bytes written, enum message_code code, struct message_clause *out)
{
    return find_within(written, names[code], 0, out);
}

enum message_code message_code_of(struct bytes name)
{
    for (enum message_code code = 1; code < MESSAGE_CODES_N; code++) {
        if (strncmp(names[code], (const char *)name.data, name.size) == 0 &&
            names[code][name.size] == '\0') {
            return code;
        }
    }
    return SAY_NOTHING;
}

/* --- documents -------------------------------------------------------------------------------- */

static json_t *list_of(struct bytes rest, unsigned depth)
{
    json_t *list = json_array();
    struct message_clause clause;

    while (depth < MESSAGE_DEPTH_MAX && message_next(&rest, &clause)) {
        json_t *entry = json_pack("[o]", json_of_text(clause.code));

        for (size_t i = 0; i < clause.n_values; i++) {
            const struct message_value *value = &clause.values[i];

            json_array_append_new(
                entry, value->kind == VALUE_NUMBER ? json_integer((json_int_t)value->number)
                       : value->kind == VALUE_TEXT ? json_of_text(value->text)
                                                   : list_of(value->text, depth + 1));
        }
        json_array_append_new(list, entry);
    }
    return list;
}

json_t *message_to_json(struct bytes written)
{
    return message_is_written(written) ? list_of(written, 0) : json_of_text(written);
}

static void put_list(struct writer *out, const json_t *list, unsigned depth)
{
    for (size_t i = 0; i < json_array_size(list) && depth < MESSAGE_DEPTH_MAX; i++) {
        const json_t *entry = json_array_get(list, i);

        put_code(out, json_bytes(json_array_get(entry, 0)));
        for (size_t k = 1; k < json_array_size(entry); k++) {
            const json_t *value = json_array_get(entry, k);
            struct writer inner UNCLEARED;

            inner.used = 0;
            if (json_is_integer(value)) {
                put_number(out, (uint64_t)json_integer_value(value));
            } else if (json_is_array(value)) {
                put_list(&inner, value, depth + 1);
                put_marked(out, MARK_MESSAGE, bytes_of(inner.text, inner.used));
            } else {
                put_marked(out, MARK_TEXT, json_bytes(value));
            }
        }
    }
}

void message_of_json(const json_t *list, char *out)
{
    struct writer writer UNCLEARED;

    writer.used = 0;
    put_list(&writer, list, 0);
    snprintf(out, MESSAGE_SIZE, "%.*s", (int)writer.used, writer.text);
}
