#include "base/plain_text.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/turn.h"

#define MARK BYTES_LITERAL("\xef\xbb\xbf")

struct encoding {
    size_t width; /* The size of a code unit, in bytes. */
    bool is_big_endian;
};

static uint32_t unit_at(struct bytes text, size_t at, struct encoding encoding)
{
    uint32_t unit = 0;

    for (size_t i = 0; i < encoding.width; i++) {
        unit = unit << 8 | text.data[at + (encoding.is_big_endian ? i : encoding.width - 1 - i)];
    }
    return unit;
}

/* By its mark, or else by the zeros in most of its units, which are ASCII. */
static bool is_in(struct bytes text, struct encoding encoding)
{
    size_t n_ascii = 0;

    if (text.size % encoding.width != 0) {
        return false;
    }
    for (size_t at = 0; at < text.size; at += encoding.width) {
        n_ascii += unit_at(text, at, encoding) < 0x80;
    }
    return unit_at(text, 0, encoding) == 0xfeff || n_ascii > text.size / encoding.width / 2;
}

static void append_utf8(struct buffer *out, uint32_t code)
{
    static const uint8_t first[] = {0, 0xc0, 0xe0, 0xf0};
    unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;

    buffer_append_byte(out, (uint8_t)(first[more] | code >> 6 * more));
    while (more > 0) {
        more--;
        buffer_append_byte(out, (uint8_t)(0x80 | (code >> 6 * more & 0x3f)));
    }
}

/* False: it is no text in this encoding. */
static bool convert(struct bytes text, struct encoding encoding, struct buffer *out)
{
    for (size_t at = 0; at < text.size; at += encoding.width) {
        uint32_t code = unit_at(text, at, encoding);
        uint32_t next = encoding.width == 2 && at + 2 < text.size ? unit_at(text, at + 2, encoding)
                                                                  : 0;

        if (code >> 10 == 0xd800 >> 10 && next >> 10 == 0xdc00 >> 10) {
            code = 0x10000 + ((code & 0x3ff) << 10 | (next & 0x3ff));
            at += 2;
        }
        if (code == 0 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) {
            return false;
        }
        append_utf8(out, code);
    }
    return buffer_status(out) == OK;
}

static void to_utf8(struct buffer *text)
{
    static const struct encoding encodings[] = {{4, false}, {4, true}, {2, false}, {2, true}};
    bool is_done = false;

    for (size_t i = 0; i < sizeof encodings / sizeof encodings[0] && !is_done; i++) {
        struct buffer other;

        if (!is_in(buffer_view(text), encodings[i])) {
            continue;
        }
        buffer_init(&other, text->limit);
        /* Growing would leave copies. */
        buffer_reserve(&other, 2 * text->size < text->limit ? 2 * text->size : text->limit);
        is_done = convert(buffer_view(text), encodings[i], &other);
        if (is_done) {
            struct buffer old = *text;

            *text = other;
            other = old;
        }
        memory_wipe(other.data, other.size);
        buffer_release(&other);
    }
}

void plain_text_decode(struct buffer *text)
{
    size_t size = 0;

    if (bytes_find(buffer_view(text), '\0') >= 0) {
        to_utf8(text);
    }
    for (size_t at = 0; at < text->size;) {
        if ((size == 0 || text->data[size - 1] == '\n') &&
            bytes_starts_with(bytes_of(text->data + at, text->size - at), MARK)) {
            at += MARK.size;
        } else {
            text->data[size++] = text->data[at++];
        }
    }
    if (size < text->size) {
        memory_wipe(text->data + size, text->size - size);
        buffer_set_size(text, size);
    }
}

enum error plain_text_read(const char *directory, const char *name, size_t limit,
                           struct buffer *out, struct reason *why)
{
    enum error error;

    PRE(!turn_is_on_loop());
    error = durable_read(directory, name, limit, out, why);
    if (error == OK) {
        plain_text_decode(out);
    }
    return error;
}

enum error plain_text(struct bytes *text, struct reason *why)
{
    if (bytes_starts_with(*text, MARK)) {
        *text = bytes_slice(*text, MARK.size, text->size);
    }
    /* Without a mark, UTF-16 shows by the zeros of its ASCII letters. */
    if (bytes_starts_with(*text, BYTES_LITERAL("\xff\xfe")) ||
        bytes_starts_with(*text, BYTES_LITERAL("\xfe\xff")) || bytes_find(*text, '\0') >= 0) {
        return fail(why, ERROR_INVALID,
                    "this is not UTF-8 text (it may be UTF-16): save it as UTF-8");
    }
    return OK;
}

enum error plain_text_line(struct bytes *text, struct reason *why)
{
    enum error error = plain_text(text, why);
    ptrdiff_t end = bytes_find(*text, '\n');

    if (end >= 0) {
        text->size = (size_t)end;
    }
    if (bytes_ends_with(*text, BYTES_LITERAL("\r"))) {
        text->size--;
    }
    return error;
}
