#include "node/content/blob_parts.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/content/blob_range.h"
#include "node/http/response.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

constexpr int HEAD_MAX = 256;

struct blob_parts {
    uint64_t size; /* The size of the whole blob, in bytes. */
    char boundary[33];
    size_t n, next;
    struct blob_range ranges[BLOB_PARTS_MAX];
};

enum error blob_parts_read(struct bytes header, uint64_t size, struct blob_range *range,
                           struct blob_parts **out)
{
    struct blob_parts *parts = memory_zero(sizeof *parts);
    enum error error = blob_ranges_read(header, size, parts->ranges, BLOB_PARTS_MAX, &parts->n);

    *range = parts->n == 1 ? parts->ranges[0] : (struct blob_range){0, size, false};
    if (parts->n < 2) {
        free(parts);
        *out = NULL;
        return error;
    }
    parts->size = size;
    random_hex(parts->boundary, 16);
    *out = parts;
    return OK;
}

static struct bytes part_head(const struct blob_parts *parts, size_t i, char text[HEAD_MAX])
{
    const struct blob_range *range = &parts->ranges[i];
    int n = i == parts->n
                ? snprintf(text, HEAD_MAX, "\r\n--%s--\r\n", parts->boundary)
                : snprintf(text, HEAD_MAX,
                           "\r\n--%s\r\nContent-Type: application/octet-stream\r\n"
                           "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n\r\n",
                           parts->boundary, range->first, range->first + range->length - 1,
                           parts->size);

    CHECK(n > 0 && n < HEAD_MAX);
    return bytes_of(text, (size_t)n);
}

uint64_t blob_parts_length(const struct blob_parts *parts)
{
    char text[HEAD_MAX];
    uint64_t length = 0;

    for (size_t i = 0; i <= parts->n; i++) {
        length += part_head(parts, i, text).size + (i < parts->n ? parts->ranges[i].length : 0);
    }
    return length;
}

void blob_parts_begin(const struct blob_parts *parts, struct exchange *exchange, const char *type)
{
    char text[HEAD_MAX];

    snprintf(text, sizeof text, "multipart/byteranges; boundary=%s", parts->boundary);
    exchange_start(exchange, 206, type != NULL ? type : text, (int64_t)blob_parts_length(parts));
}

bool blob_parts_next(struct blob_parts *parts, struct exchange *exchange, uint64_t *offset,
                     uint64_t *length)
{
    char text[HEAD_MAX];

    PRE(parts->next <= parts->n);
    exchange_write(exchange, part_head(parts, parts->next, text));
    if (parts->next == parts->n) {
        return false;
    }
    *offset = parts->ranges[parts->next].first;
    *length = parts->ranges[parts->next].length;
    parts->next++;
    return true;
}

void blob_parts_free(struct blob_parts *parts)
{
    free(parts);
}
