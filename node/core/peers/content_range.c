#include "node/core/peers/content_range.h"

#include "base/bytes.h"

#include <string.h>
#include <strings.h>

bool content_range_read(const char *value, struct content_range *out)
{
    struct bytes text = bytes_of_string(value), size;
    ptrdiff_t dash, slash;
    uint64_t first, last, whole;

    if (strncasecmp(value, "bytes ", 6) != 0) {
        return false;
    }
    text = bytes_slice(text, 6, text.size);
    dash = bytes_find(text, '-');
    slash = bytes_find(text, '/');
    if (dash < 0 || slash < dash) {
        return false;
    }
    size = bytes_slice(text, (size_t)slash + 1, text.size);
    if (bytes_to_uint(bytes_slice(text, 0, (size_t)dash), &first) != OK ||
        bytes_to_uint(bytes_slice(text, (size_t)dash + 1, (size_t)(slash - dash - 1)), &last) !=
            OK ||
        last < first) {
        return false;
    }
    out->first = first;
    out->size = -1;
    if (bytes_equal_string(size, "*")) {
        return true;
    }
    if (bytes_to_uint(size, &whole) != OK || whole <= last || whole > INT64_MAX) {
        return false;
    }
    out->size = (int64_t)whole;
    return true;
}
