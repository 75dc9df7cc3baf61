#include "node/api/lists/chart_readme.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ZLIB_CONST
#include <zlib.h>

#define GZIP_WINDOW_BITS (16 + MAX_WBITS)
#define BLOCK            512u

/* POSIX, "ustar Interchange Format". Extended headers are skipped like files, because the path and
 * the size of a README fit into this one. */
struct header {
    char name[100], mode[8], owner[8], group[8], size[12], time[12], sum[8], type, link[100];
    char magic[6], version[2], names_and_device[80], prefix[155], padding[12];
};

_Static_assert(sizeof(struct header) == BLOCK, "a header is one block");

static enum error damaged(struct reason *why)
{
    return fail(why, ERROR_INVALID, "the chart is not a valid .tgz archive");
}

/* Unpack exactly size bytes, which must not exceed UINT_MAX. */
static enum error unpack(z_stream *stream, void *out, size_t size, struct reason *why)
{
    if (stream->total_out + size > CHART_UNPACKED_MAX) {
        return fail(why, ERROR_INVALID, "the first %zu MiB of the unpacked chart have no README",
                    CHART_UNPACKED_MAX >> 20);
    }
    stream->next_out = out;
    stream->avail_out = (uInt)size;
    /* All input is available, so one call fills the output unless the archive ends or is bad. */
    int result = inflate(stream, Z_NO_FLUSH);

    return (result == Z_OK || result == Z_STREAM_END) && stream->avail_out == 0 ? OK : damaged(why);
}

/* Unpack size bytes and append them to out. If out is NULL, they are skipped. */
static enum error unpack_content(z_stream *stream, uint64_t size, struct buffer *out,
                                 struct reason *why)
{
    uint8_t piece[32 * BLOCK];
    enum error error = OK;

    while (size > 0 && error == OK) {
        size_t n = size < sizeof piece ? (size_t)size : sizeof piece;

        error = unpack(stream, piece, n, why);
        if (error == OK && out != NULL) {
            buffer_append(out, bytes_of(piece, n));
        }
        size -= n;
    }
    return error;
}

static bool read_size(const struct header *header, uint64_t *out)
{
    char text[sizeof header->size + 1] = {0}, *end;

    memcpy(text, header->size, sizeof header->size);
    *out = strtoull(text, &end, 8);
    return end != text && (*end == '\0' || *end == ' ') && strchr(text, '-') == NULL;
}

/* These are the names that `helm show readme` accepts, directly in the chart's folder. */
static bool is_readme(const struct header *header, bool *is_plain)
{
    bool has_prefix = memcmp(header->magic, "ustar", 6) == 0 && header->prefix[0] != '\0';
    char path[sizeof header->prefix + sizeof header->name + 2];
    const char *slash;

    snprintf(path, sizeof path, "%.155s%s%.100s", has_prefix ? header->prefix : "",
             has_prefix ? "/" : "", header->name);
    slash = strchr(path, '/');
    if (slash == NULL || (header->type != '0' && header->type != '\0')) {
        return false;
    }
    *is_plain = strcasecmp(slash, "/readme.txt") == 0 || strcasecmp(slash, "/readme") == 0;
    return *is_plain || strcasecmp(slash, "/readme.md") == 0;
}

static enum error find_readme(z_stream *stream, size_t max, struct buffer *out, bool *is_plain,
                              struct reason *why)
{
    static const struct header end_mark;

    for (;;) {
        struct header header;
        uint64_t size;
        enum error error = unpack(stream, &header, sizeof header, why);

        if (error != OK) {
            return error;
        }
        if (memcmp(&header, &end_mark, sizeof header) == 0) {
            return ERROR_NOT_FOUND;
        }
        if (!read_size(&header, &size)) {
            return damaged(why);
        }
        if (is_readme(&header, is_plain)) {
            return unpack_content(stream, size < max ? size : max, out, why);
        }
        error = unpack_content(stream, (size + BLOCK - 1) / BLOCK * BLOCK, NULL, why);
        if (error != OK) {
            return error;
        }
    }
}

enum error chart_readme_read(struct bytes archive, size_t max, struct buffer *out, bool *is_plain,
                             struct reason *why)
{
    z_stream stream = {.next_in = archive.data, .avail_in = (uInt)archive.size};
    int result = inflateInit2(&stream, GZIP_WINDOW_BITS);
    enum error error;

    CHECK(result == Z_OK);
    error = find_readme(&stream, max, out, is_plain, why);
    inflateEnd(&stream);
    return error;
}
