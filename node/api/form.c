#include "node/api/form.h"

#include "base/bytes.h"
#include "base/error.h"

#include <ctype.h>

static unsigned digit_of(uint8_t c)
{
    return isdigit(c) ? c - (unsigned)'0' : (unsigned)(tolower(c) - 'a') + 10;
}

static bool decode(struct bytes text, struct buffer *out)
{
    size_t from = out->size;

    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i] == '+' ? ' ' : text.data[i];

        if (c == '%') {
            if (i + 2 >= text.size || !isxdigit(text.data[i + 1]) || !isxdigit(text.data[i + 2])) {
                buffer_set_size(out, from);
                return false;
            }
            c = (uint8_t)(digit_of(text.data[i + 1]) << 4 | digit_of(text.data[i + 2]));
            i += 2;
        }
        buffer_append(out, bytes_of(&c, 1));
    }
    return buffer_status(out) == OK;
}

bool form_value(struct bytes form, const char *key, size_t i, struct buffer *out)
{
    while (form.size > 0) {
        ptrdiff_t end = bytes_find(form, '&'), equals;
        struct bytes pair = bytes_slice(form, 0, end < 0 ? form.size : (size_t)end);

        equals = bytes_find(pair, '=');
        if (equals >= 0 && bytes_equal_string(bytes_slice(pair, 0, (size_t)equals), key) &&
            i-- == 0) {
            return decode(bytes_slice(pair, (size_t)equals + 1, pair.size), out);
        }
        form = bytes_slice(form, end < 0 ? form.size : (size_t)end + 1, form.size);
    }
    return false;
}
