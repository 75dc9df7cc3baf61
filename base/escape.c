#include "base/escape.h"

#include "base/bytes.h"

#include <ctype.h>

/* kept: the one character besides letters, digits and ".-_" that stays as it is. */
static void escape(struct buffer *out, struct bytes text, char kept)
{
    for (size_t i = 0; i < text.size; i++) {
        int c = text.data[i];

        if (isalnum(c) || c == '.' || c == kept || c == '-' || c == '_') {
            buffer_append_byte(out, (uint8_t)c);
        } else {
            buffer_print(out, "%%%02X", (unsigned)c);
        }
    }
}

void escape_append(struct buffer *out, struct bytes text)
{
    escape(out, text, '/');
}

void escape_form(struct buffer *out, struct bytes text)
{
    escape(out, text, '~');
}

void escape_parameter(struct buffer *query, const char *key, const char *value)
{
    if (value != NULL) {
        buffer_print(query, "&%s=", key);
        escape_append(query, bytes_of_string(value));
    }
}
