#include "node/api/lists/scan_parse.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/evidence/scan_blobs.h"

#include <string.h>

/* jansson reads one character at a time through a callback, and copies each string twice. That was
 * most of the time of a list over hundreds of images. This parser accepts only a small part of
 * JSON: no spaces, escapes or bytes beyond ASCII, and only small natural numbers. Any other text,
 * whether it is valid or not, is left to jansson. */

constexpr unsigned DEPTH_MAX = 8;
constexpr unsigned DIGITS_MAX = 9;

struct input {
    const char *at, *end;
};

static bool take(struct input *in, char c)
{
    if (in->at == in->end || *in->at != c) {
        return false;
    }
    in->at++;
    return true;
}

static bool take_word(struct input *in, const char *word)
{
    size_t size = strlen(word);

    if ((size_t)(in->end - in->at) < size || memcmp(in->at, word, size) != 0) {
        return false;
    }
    in->at += size;
    return true;
}

/* After the opening quote. Returns the start of the text, or NULL. */
static const char *take_text(struct input *in, size_t *size)
{
    const char *start = in->at, *at = start;

    while (at < in->end && *at >= ' ' && *at <= '~' && *at != '"' && *at != '\\') {
        at++;
    }
    in->at = at;
    *size = (size_t)(at - start);
    return take(in, '"') ? start : NULL;
}

static json_t *take_number(struct input *in)
{
    json_int_t value = 0;
    unsigned n = 0;

    if (take(in, '0')) {
        return json_integer(0);
    }
    for (; n < DIGITS_MAX && in->at < in->end && *in->at >= '0' && *in->at <= '9'; n++) {
        value = 10 * value + (*in->at++ - '0');
    }
    return n > 0 ? json_integer(value) : NULL;
}

static json_t *take_value(struct input *in, unsigned depth);

/* Adds one element to a list, or one member to an object. */
static bool take_part(struct input *in, json_t *whole, unsigned depth)
{
    size_t n = json_object_size(whole), size = 0;
    const char *key;

    if (json_is_array(whole)) {
        return json_array_append_new(whole, take_value(in, depth)) == 0;
    }
    key = take(in, '"') ? take_text(in, &size) : NULL;
    return key != NULL && take(in, ':') &&
           json_object_setn_new_nocheck(whole, key, size, take_value(in, depth)) == 0 &&
           json_object_size(whole) > n; /* The key is not a duplicate. */
}

/* After the opening bracket. */
static json_t *take_parts(struct input *in, json_t *whole_taken, char closing, unsigned depth)
{
    if (take(in, closing)) {
        return whole_taken;
    }
    while (depth < DEPTH_MAX && take_part(in, whole_taken, depth + 1)) {
        if (take(in, closing)) {
            return whole_taken;
        }
        if (!take(in, ',')) {
            break;
        }
    }
    json_decref(whole_taken);
    return NULL;
}

static json_t *take_value(struct input *in, unsigned depth)
{
    if (take(in, '"')) {
        size_t size;
        const char *text = take_text(in, &size);

        return text != NULL ? json_stringn_nocheck(text, size) : NULL;
    }
    return take(in, '[')            ? take_parts(in, json_array(), ']', depth)
           : take(in, '{')          ? take_parts(in, json_object(), '}', depth)
           : take_word(in, "true")  ? json_true()
           : take_word(in, "false") ? json_false()
           : take_word(in, "null")  ? json_null()
                                    : take_number(in);
}

json_t *scan_parse(struct bytes text)
{
    json_t *value = NULL;

    if (text.size > 0 && text.size <= SCAN_BLOB_MAX) {
        struct input in = {(const char *)text.data, (const char *)text.data + text.size};

        value = take_value(&in, 0);
        if (json_is_object(value) && in.at == in.end) {
            return value;
        }
        json_decref(value);
    }
    return scan_findings_parse(text, &value) == OK ? value : NULL;
}
