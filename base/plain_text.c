#include "base/plain_text.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/turn.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <unistr.h>

#define MARK BYTES_LITERAL("\xef\xbb\xbf")

bool plain_text_is_utf16(struct bytes start)
{
    return bytes_starts_with(start, BYTES_LITERAL("\xff\xfe")) ||
           bytes_starts_with(start, BYTES_LITERAL("\xfe\xff"));
}

/* text has whole units, and stays as it is if they are damaged or the result would not fit. */
static void convert_utf16(struct buffer *text)
{
    const size_t n = text->size / 2, room = 3 * n; /* With less, the library would leave copies. */
    uint16_t *units = memory_alloc(2 * n);
    uint8_t *utf8 = memory_alloc(room);
    size_t size = room;

    memcpy(units, text->data, 2 * n);
    if (units[0] != 0xfeff) {
        swab(text->data, units, (ssize_t)(2 * n));
    }
    if (u16_to_u8(units, n, utf8, &size) != NULL && size <= text->limit) {
        memory_wipe(text->data, text->size);
        buffer_clear(text);
        buffer_append(text, bytes_of(utf8, size));
    }
    memory_wipe(units, 2 * n);
    memory_wipe(utf8, room);
    free(units);
    free(utf8);
}

void plain_text_decode(struct buffer *text)
{
    size_t size = 0;

    if (plain_text_is_utf16(buffer_view(text)) && text->size % 2 == 0 &&
        buffer_status(text) == OK) {
        convert_utf16(text);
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
    return plain_text_is_utf16(*text) || bytes_find(*text, '\0') >= 0
               ? fail(why, ERROR_INVALID, PLAIN_TEXT_REFUSAL)
               : OK;
}

struct bytes plain_text_take_line(struct bytes *text)
{
    struct bytes line = bytes_slice(*text, 0, 0);

    while (line.size < text->size && text->data[line.size] != '\n' &&
           text->data[line.size] != '\r') {
        line.size++;
    }
    *text = bytes_slice(*text, line.size, SIZE_MAX);
    *text = bytes_slice(*text, bytes_starts_with(*text, BYTES_LITERAL("\r\n")) ? 2 : 1, SIZE_MAX);
    return line;
}

enum error plain_text_line(struct bytes *text, struct reason *why)
{
    enum error error = plain_text(text, why);
    struct bytes rest = *text;

    *text = plain_text_take_line(&rest);
    return error;
}
