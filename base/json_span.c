#include "base/json_span.h"

#include "base/assert.h"
#include "base/json.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>
#include <unistr.h>

constexpr int KEY_MAX = 64;

/* 0 beyond the end. */
static uint8_t byte_at(struct bytes text, size_t i)
{
    return i < text.size ? text.data[i] : 0;
}

static size_t skip_space(struct bytes text, size_t i)
{
    for (uint8_t c; (c = byte_at(text, i)) == ' ' || c == '\n' || c == '\t' || c == '\r';) {
        i++;
    }
    return i;
}

/* --- checking --------------------------------------------------------------------------------- */

struct input {
    struct bytes text;
    size_t at;
    bool is_too_deep;
};

static bool take(struct input *in, uint8_t c)
{
    bool is_there = byte_at(in->text, in->at) == c;

    in->at += is_there;
    return is_there;
}

static bool take_after_space(struct input *in, uint8_t c)
{
    in->at = skip_space(in->text, in->at);
    return take(in, c);
}

static bool take_word(struct input *in, const char *word)
{
    bool is_there =
        bytes_starts_with(bytes_slice(in->text, in->at, SIZE_MAX), bytes_of_string(word));

    in->at += is_there ? strlen(word) : 0;
    return is_there;
}

static bool take_digits(struct input *in)
{
    size_t start = in->at;

    while (isdigit(byte_at(in->text, in->at))) {
        in->at++;
    }
    return in->at > start;
}

static bool take_number(struct input *in)
{
    (void)take(in, '-');
    if ((!take(in, '0') && !take_digits(in)) || (take(in, '.') && !take_digits(in))) {
        return false;
    }
    if (!take(in, 'e') && !take(in, 'E')) {
        return true;
    }
    (void)(take(in, '+') || take(in, '-'));
    return take_digits(in);
}

/* After the backslash. */
static bool take_escape(struct input *in)
{
    uint8_t c = byte_at(in->text, in->at++);

    for (size_t i = 0; c == 'u' && i < 4; i++) {
        if (!isxdigit(byte_at(in->text, in->at++))) {
            return false;
        }
    }
    return c != 0 && strchr("\"\\/bfnrtu", c) != NULL;
}

/* After the opening quote. */
static bool take_string(struct input *in)
{
    for (uint8_t c; (c = byte_at(in->text, in->at++)) != '"';) {
        if (c < ' ' || (c == '\\' && !take_escape(in))) {
            return false;
        }
    }
    return true;
}

static bool take_value(struct input *in, unsigned depth);

/* After the opening bracket. */
static bool take_parts(struct input *in, uint8_t closing, unsigned depth)
{
    if (depth == JSON_DEPTH_MAX) {
        in->is_too_deep = true;
        return false;
    }
    if (take_after_space(in, closing)) {
        return true;
    }
    do {
        if (closing == '}' &&
            !(take_after_space(in, '"') && take_string(in) && take_after_space(in, ':'))) {
            return false;
        }
        if (!take_value(in, depth + 1)) {
            return false;
        }
    } while (take_after_space(in, ','));
    return take(in, closing);
}

static bool take_value(struct input *in, unsigned depth)
{
    if (take_after_space(in, '"')) {
        return take_string(in);
    }
    if (take(in, '{')) {
        return take_parts(in, '}', depth);
    }
    if (take(in, '[')) {
        return take_parts(in, ']', depth);
    }
    return take_word(in, "true") || take_word(in, "false") || take_word(in, "null") ||
           take_number(in);
}

enum error json_span_check(struct bytes text, struct bytes *out, struct reason *why)
{
    struct input in = {.text = text};
    size_t start;
    bool is_valid;

    *out = BYTES_NONE;
    (void)take_word(&in, "\xef\xbb\xbf");
    start = in.at = skip_space(text, in.at);
    is_valid = (byte_at(text, start) == '{' || byte_at(text, start) == '[') && take_value(&in, 0);
    if (in.is_too_deep) {
        return fail(why, ERROR_INVALID, "JSON is nested deeper than %d levels", JSON_DEPTH_MAX);
    }
    if (!is_valid || skip_space(text, in.at) != text.size) {
        return fail(why, ERROR_INVALID, "not valid JSON near byte %zu", in.at);
    }
    *out = bytes_slice(text, start, in.at - start);
    return OK;
}

/* --- finding values --------------------------------------------------------------------------- */

/* The position after the string that starts at i. */
static size_t string_end(struct bytes text, size_t i)
{
    for (i++; i < text.size && text.data[i] != '"'; i++) {
        i += text.data[i] == '\\';
    }
    return i + 1;
}

/* The value or key after position i, at which its list or object begins, or the one before ends. */
static struct bytes part_after(struct bytes whole, size_t i)
{
    size_t start = skip_space(whole, skip_space(whole, i) + 1), depth = 0;

    for (i = start; i < whole.size;) {
        uint8_t c = whole.data[i];

        if (depth == 0 && (c == ',' || c == ':' || c == ']' || c == '}' || c <= ' ')) {
            break;
        }
        depth += c == '[' || c == '{';
        depth -= c == ']' || c == '}';
        i = c == '"' ? string_end(whole, i) : i + 1;
    }
    return bytes_slice(whole, start, i - start);
}

/* Moves *part to the next value or key. */
static bool advance(struct bytes whole, struct bytes *part)
{
    *part = part_after(whole, part->size > 0 ? (size_t)(part->data - whole.data) + part->size : 0);
    return part->size > 0;
}

bool json_span_next(struct bytes list, struct bytes *item)
{
    return byte_at(list, 0) == '[' && advance(list, item);
}

void json_span_members(struct bytes object, const char *const *keys, struct bytes *out)
{
    struct bytes part = BYTES_NONE;
    size_t n_missing = 0;

    while (keys[n_missing] != NULL) {
        out[n_missing++] = BYTES_NONE;
    }
    while (n_missing > 0 && byte_at(object, 0) == '{' && advance(object, &part)) {
        char memory[KEY_MAX];
        struct bytes key = json_span_text(part, memory, sizeof memory);

        CHECK(advance(object, &part));
        for (size_t i = 0; keys[i] != NULL; i++) {
            if (out[i].size == 0 && bytes_equal_string(key, keys[i])) {
                out[i] = part;
                n_missing--;
            }
        }
    }
}

struct bytes json_span_at(struct bytes value, const char *path)
{
    while (*path != '\0') {
        size_t size = strcspn(path, ".");
        char key[KEY_MAX] = "";

        PRE(size < sizeof key);
        memcpy(key, path, size);
        json_span_members(value, (const char *const[]){key, NULL}, &value);
        path += size + (path[size] == '.');
    }
    return value;
}

/* --- strings ---------------------------------------------------------------------------------- */

bool json_span_is_string(struct bytes value)
{
    return byte_at(value, 0) == '"';
}

/* The code unit of the escape "\u00e4" at i; 0: there is none. */
static unsigned code_unit(struct bytes text, size_t i)
{
    unsigned code = 0;

    if (byte_at(text, i) != '\\' || byte_at(text, i + 1) != 'u') {
        return 0;
    }
    for (size_t k = i + 2; k < i + 6; k++) {
        uint8_t c = byte_at(text, k);

        code = code << 4 | (unsigned)(isdigit(c) ? c - '0' : (c | 0x20) - 'a' + 10);
    }
    return code;
}

/* Returns the character of the escape at *i, and moves past it. As in base/json.h, NUL and halves
 * of surrogate pairs become U+FFFD. */
static unsigned read_escape(struct bytes text, size_t *i)
{
    static const char letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    unsigned code = code_unit(text, *i), next = code_unit(text, *i + 6);

    if (text.data[*i + 1] != 'u') {
        *i += 2;
        return (unsigned)meanings[strchr(letters, text.data[*i - 1]) - letters];
    }
    if (code >= 0xd800 && code < 0xdc00 && next >= 0xdc00 && next < 0xe000) {
        *i += 12;
        return 0x10000 + ((code - 0xd800) << 10) + (next - 0xdc00);
    }
    *i += 6;
    return code == 0 || (code >= 0xd800 && code < 0xe000) ? 0xfffd : code;
}

struct bytes json_span_text(struct bytes value, void *out, size_t size)
{
    uint8_t *text = out, character[4];
    size_t n = 0;

    if (!json_span_is_string(value)) {
        return BYTES_NONE;
    }
    for (size_t i = 1; i + 1 < value.size && n < size;) {
        size_t length;

        if (value.data[i] != '\\') {
            text[n++] = value.data[i++];
            continue;
        }
        length = (size_t)u8_uctomb(character, read_escape(value, &i), sizeof character);
        length = length < size - n ? length : size - n;
        memcpy(text + n, character, length);
        n += length;
    }
    return bytes_of(text, n);
}

/* --- the memory of trees ---------------------------------------------------------------------- */

/* What jansson 2.14 allocates for each part, in bytes, with the overhead of glibc's allocator. A
 * place includes its share of a table that has just doubled. */
constexpr unsigned OBJECT_SIZE = 224;
constexpr unsigned LIST_SIZE = 128;
constexpr unsigned SCALAR_SIZE = 80; /* A string; a number takes less. */
constexpr unsigned MEMBER_SIZE = 96;
constexpr unsigned PLACE_SIZE = 16;
/* The costliest text is {"":{"":...}}, with two values in five bytes, and [{},{}] with two in
 * three. */
constexpr unsigned PER_VALUE_MAX = (OBJECT_SIZE + MEMBER_SIZE) / 2;
constexpr unsigned PER_BYTE_MAX = (OBJECT_SIZE + PLACE_SIZE) / 3;

size_t json_tree_size(struct bytes text)
{
    size_t size = text.size;
    uint8_t last = 0; /* The last sign of structure. A scalar may follow it. */

    for (size_t i = 0; i < text.size;) {
        uint8_t c = text.data[i];

        if (c == '{' || c == '[') {
            size += c == '{' ? OBJECT_SIZE : LIST_SIZE;
        } else if (c == ':' || c == ',') {
            size += c == ':' ? MEMBER_SIZE : PLACE_SIZE;
        } else if (c != '}' && c != ']') {
            i = c == '"' ? string_end(text, i) : i + 1;
            last = c > ' ' ? '"' : last;
            continue;
        }
        size += last == '"' && c != ':' ? SCALAR_SIZE : 0;
        last = c;
        i++;
    }
    return size;
}

size_t json_tree_size_max(size_t size, size_t n)
{
    size_t by_size = size * PER_BYTE_MAX, by_values = n * PER_VALUE_MAX;

    return size + (by_size < by_values ? by_size : by_values);
}
