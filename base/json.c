#include "base/json.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/error.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Depth and an upper bound of the number of values, by one pass over the bytes outside of strings.
 */
static enum error json_scan(struct bytes text, size_t n, struct reason *why)
{
    size_t depth = 0, tokens = 0, i;
    bool in_string = false;

    for (i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];

        if (in_string) {
            if (c == '\\') {
                i++;
            } else if (c == '"') {
                in_string = false;
            }
            continue;
        }
        switch (c) {
        case '"':
            in_string = true;
            break;
        case '{':
        case '[':
            tokens++;
            if (++depth > JSON_DEPTH_MAX) {
                return fail(why, ERROR_INVALID, "JSON is nested deeper than %d levels",
                            JSON_DEPTH_MAX);
            }
            break;
        case '}':
        case ']':
            depth -= depth > 0;
            break;
        case ',':
        case ':':
            tokens++;
            break;
        default:
            break;
        }
    }
    if (tokens > n) {
        return fail(why, ERROR_TOO_LARGE, "JSON has more than %zu values", n);
    }
    return OK;
}

/* --- valid JSON that jansson refuses ---------------------------------------------------------- */

/* jansson gets the text in pieces, with replacements for the bytes that it refuses, so that lines
 * and columns stay the same. Nothing else changes. A repaired copy would double the memory.
 * Stored manifests, evidence and commands of the log have such bytes, and must stay readable. */
struct repair_state {
    struct bytes text;
    size_t n_given, n_searched;
    bool in_string; /* At n_searched. */
    /* The next replacement: from start to end, the word and then spaces. */
    size_t start, end;
    const char *word;
};

static void replace(struct repair_state *in, size_t start, size_t size, const char *word)
{
    in->start = start;
    in->end = start + size;
    in->word = word;
}

/* The code unit of "\u00e4" at the start of text; 0x10000: there is none. */
static unsigned code_unit(struct bytes text)
{
    char digits[5] = "";
    unsigned code = 0x10000;

    if (text.size >= 6 && text.data[0] == '\\' && text.data[1] == 'u') {
        memcpy(digits, text.data + 2, 4);
        if (strspn(digits, "0123456789abcdefABCDEF") == 4) {
            code = (unsigned)strtoul(digits, NULL, 16);
        }
    }
    return code;
}

/* Repair the escape at i; returns the position after it. */
static size_t repair_escape(struct repair_state *in, size_t i)
{
    unsigned code = code_unit(bytes_slice(in->text, i, in->text.size));

    if (code == 0x10000) {
        return i + 2;
    }
    if (code >= 0xd800 && code < 0xdc00) {
        unsigned next = code_unit(bytes_slice(in->text, i + 6, in->text.size));

        if (next >= 0xdc00 && next < 0xe000) {
            return i + 12;
        }
    }
    if (code == 0 || (code >= 0xd800 && code < 0xe000)) {
        replace(in, i + 2, 4, "fffd");
    }
    return i + 6;
}

static size_t skip_digits(struct bytes text, size_t i)
{
    while (i < text.size && text.data[i] >= '0' && text.data[i] <= '9') {
        i++;
    }
    return i;
}

static bool has_at(struct bytes text, size_t i, char a, char b)
{
    return i < text.size && (text.data[i] == (uint8_t)a || text.data[i] == (uint8_t)b);
}

/* The position after the number whose first digit is at i; i: there is no number. */
static size_t number_end(struct bytes text, size_t i)
{
    size_t end = skip_digits(text, i), start;

    if (text.data[i] == '0' && end > i + 1) {
        return i;
    }
    if (has_at(text, end, '.', '.')) {
        start = end + 1;
        end = skip_digits(text, start);
        if (end == start) {
            return i;
        }
    }
    if (has_at(text, end, 'e', 'E')) {
        start = end + 1 + has_at(text, end + 1, '+', '-');
        end = skip_digits(text, start);
        if (end == start) {
            return i;
        }
    }
    return end;
}

static bool is_beyond_doubles(struct bytes number)
{
    char *text;
    bool is_beyond;

    if (number.size <= 308 && bytes_find(number, 'e') < 0 && bytes_find(number, 'E') < 0) {
        return false;
    }
    text = bytes_to_string(number);
    is_beyond = isinf(strtod(text, NULL)) != 0;
    free(text);
    return is_beyond;
}

/* A number too large for a double becomes 1e308. In an integer of more than 64 bits, an exponent
 * replaces the last digits. Returns the position after the number at i. */
static size_t repair_number(struct repair_state *in, size_t i)
{
    static const char most[] = "9223372036854775807", least[] = "9223372036854775808";
    const size_t size = sizeof most - 1;
    bool is_negative = i > 0 && in->text.data[i - 1] == '-';
    size_t end = number_end(in->text, i);
    struct bytes number = bytes_slice(in->text, i, end - i);

    if (end == i) {
        return skip_digits(in->text, i);
    }
    if (is_beyond_doubles(number)) {
        replace(in, i, number.size, "1e308");
    } else if (skip_digits(in->text, i) == end &&
               (number.size > size ||
                (number.size == size &&
                 memcmp(number.data, is_negative ? least : most, size) > 0))) {
        replace(in, end - 2, 2, "e2");
    }
    return end;
}

/* Without a further replacement, an empty one is at the end of the text. */
static void find_replacement(struct repair_state *in)
{
    size_t i = in->n_searched;

    replace(in, in->text.size, 0, "");
    while (i < in->text.size && in->start == in->end) {
        uint8_t c = in->text.data[i];

        if (in->in_string && c == '\\') {
            i = repair_escape(in, i);
        } else if (!in->in_string && c >= '0' && c <= '9') {
            i = repair_number(in, i);
        } else {
            in->in_string ^= c == '"';
            i++;
        }
    }
    in->n_searched = i;
}

static size_t give_piece(void *out, size_t size, void *data)
{
    struct repair_state *in = data;
    struct bytes piece;

    if (in->n_given == in->end) {
        find_replacement(in);
    }
    if (in->n_given < in->start) {
        piece = bytes_slice(in->text, in->n_given, in->start - in->n_given);
    } else if (in->n_given < in->start + strlen(in->word)) {
        piece = bytes_of_string(in->word + (in->n_given - in->start));
    } else {
        piece = bytes_of(" ", in->n_given < in->end);
    }
    piece = bytes_slice(piece, 0, size);
    memcpy(out, piece.data, piece.size);
    in->n_given += piece.size;
    return piece.size;
}

/* --- reading ---------------------------------------------------------------------------------- */

enum error json_parse_foreign(struct bytes text, size_t limit, size_t n, json_t **out,
                              struct reason *why)
{
    struct repair_state in = {.word = NULL};
    json_error_t details;
    enum error error;

    *out = NULL;
    if (text.size > limit) {
        return fail(why, ERROR_TOO_LARGE, "JSON of %zu bytes is over the limit of %zu", text.size,
                    limit);
    }
    in.text = bytes_slice(text, bytes_starts_with(text, BYTES_LITERAL("\xef\xbb\xbf")) ? 3 : 0,
                          text.size);
    if (in.text.size == 0) {
        return fail(why, ERROR_INVALID, "JSON is expected here, and there is nothing");
    }
    error = json_scan(in.text, n, why);
    if (error != OK) {
        return error;
    }
    *out = json_load_callback(give_piece, &in, JSON_REJECT_DUPLICATES, &details);
    if (*out == NULL && bytes_find(text, '\0') >= 0) {
        return fail(why, ERROR_INVALID, "JSON has to be in UTF-8, and this is UTF-16 or binary");
    }
    return *out != NULL ? OK
                        : fail(why, ERROR_INVALID, "not valid JSON: %s at line %d, column %d",
                               details.text, details.line, details.column);
}

enum error json_parse(struct bytes text, size_t limit, json_t **out, struct reason *why)
{
    return json_parse_foreign(text, limit, JSON_TOKENS_MAX, out, why);
}

/* --- writing ---------------------------------------------------------------------------------- */

void json_escape(struct buffer *out, struct bytes text)
{
    size_t start = 0;

    buffer_append_byte(out, '"');
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '"' || text.data[i] == '\\') {
            controls_escape(out, bytes_slice(text, start, i - start));
            buffer_append_byte(out, '\\');
            start = i;
        }
    }
    controls_escape(out, bytes_slice(text, start, text.size));
    buffer_append_byte(out, '"');
}

static int json_write_chunk(const char *data, size_t size, void *out)
{
    buffer_append(out, bytes_of(data, size));
    return 0;
}

void json_write(struct buffer *out, const json_t *value)
{
    PRE(value != NULL);
    CHECK(json_dump_callback(value, json_write_chunk, out,
                             JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY) == 0);
}

const char *json_member_string(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

struct bytes json_member_bytes(const json_t *object, const char *key)
{
    return json_bytes(json_object_get(object, key));
}

struct bytes json_bytes(const json_t *value)
{
    return json_is_string(value) ? bytes_of(json_string_value(value), json_string_length(value))
                                 : BYTES_NONE;
}

bool json_list_has(const json_t *list, struct bytes text)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);

        if (json_is_string(item) && bytes_equal(json_bytes(item), text)) {
            return true;
        }
    }
    return false;
}

int64_t json_member_int(const json_t *object, const char *key, int64_t fallback)
{
    const json_t *value = json_object_get(object, key);

    return json_is_integer(value) ? json_integer_value(value) : fallback;
}

json_t *json_of_text(struct bytes text)
{
    json_t *value = json_stringn(text.size > 0 ? (const char *)text.data : "", text.size);
    size_t cut;

    /* Sentences are cut to fit, perhaps within a character of up to four bytes. */
    for (cut = 1; value == NULL && cut < 4 && cut < text.size; cut++) {
        value = json_stringn((const char *)text.data, text.size - cut);
    }
    return value != NULL ? value : json_null();
}

json_t *json_of_text_or_null(struct bytes text)
{
    return text.size > 0 ? json_of_text(text) : json_null();
}

json_t *json_of_time(uint64_t ms)
{
    char text[CLOCK_TEXT_MAX];

    if (ms == 0) {
        return json_null();
    }
    clock_format(ms, text);
    return json_string(text);
}
