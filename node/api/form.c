#include "node/api/form.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/escape.h"

#include <stdlib.h>
#include <string.h>

static bool decode(struct bytes text, struct buffer *out)
{
    char *copy = bytes_to_string(text);

    buffer_append(out, bytes_of(copy, escape_undo(copy, text.size)));
    explicit_bzero(copy, text.size); /* It may be a password. */
    free(copy);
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
