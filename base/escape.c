#include "base/escape.h"

#include "base/assert.h"
#include "base/bytes.h"

#include <curl/curl.h>
#include <limits.h>
#include <string.h>

constexpr size_t PIECE_MAX = 4096; /* libcurl refuses very long texts. */

void escape_form(struct buffer *out, struct bytes text)
{
    for (; text.size > 0; text = bytes_slice(text, PIECE_MAX, SIZE_MAX)) {
        char *escaped = curl_easy_escape(NULL, (const char *)text.data,
                                         (int)bytes_slice(text, 0, PIECE_MAX).size);

        CHECK(escaped != NULL);
        buffer_append_string(out, escaped);
        explicit_bzero(escaped, strlen(escaped)); /* It may be a secret. */
        curl_free(escaped);
    }
}

void escape_append(struct buffer *out, struct bytes text)
{
    for (ptrdiff_t slash; (slash = bytes_find(text, '/')) >= 0;) {
        escape_form(out, bytes_slice(text, 0, (size_t)slash));
        buffer_append_byte(out, '/');
        text = bytes_slice(text, (size_t)slash + 1, SIZE_MAX);
    }
    escape_form(out, text);
}

void escape_parameter(struct buffer *query, const char *key, const char *value)
{
    if (value != NULL) {
        buffer_print(query, "&%s=", key);
        escape_append(query, bytes_of_string(value));
    }
}

size_t escape_undo(char *text, size_t size)
{
    char *plain;
    int n = 0;

    for (size_t i = 0; i < size; i++) {
        text[i] = (char)(text[i] == '+' ? ' ' : text[i]);
    }
    CHECK(size <= INT_MAX);
    plain = curl_easy_unescape(NULL, text, (int)size, &n);
    CHECK(plain != NULL);
    memcpy(text, plain, (size_t)n + 1);
    explicit_bzero(plain, (size_t)n);
    curl_free(plain);
    return (size_t)n;
}
