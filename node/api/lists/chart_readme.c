#include "node/api/lists/chart_readme.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/tar_block.h"

#include <string.h>
#include <strings.h>

#define ZLIB_CONST
#include <zlib.h>

#define GZIP_WINDOW_BITS (16 + MAX_WBITS)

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
    uint8_t piece[32 * TAR_BLOCK];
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

/* These are the names that `helm show readme` accepts, directly in the chart's folder. */
static bool is_readme(const uint8_t *header, bool *is_plain)
{
    uint8_t type = tar_block_type(header);
    char path[TAR_BLOCK_PATH_MAX + 1];
    const char *slash;

    tar_block_path(header, path);
    slash = strchr(path, '/');
    if (slash == NULL || (type != '0' && type != '\0')) {
        return false;
    }
    *is_plain = strcasecmp(slash, "/readme.txt") == 0 || strcasecmp(slash, "/readme") == 0;
    return *is_plain || strcasecmp(slash, "/readme.md") == 0;
}

/* Extended headers are skipped like files, because the path and the size of a README fit into an
 * ordinary one. */
static enum error find_readme(z_stream *stream, size_t max, struct buffer *out, bool *is_plain,
                              struct reason *why)
{
    for (;;) {
        uint8_t header[TAR_BLOCK];
        uint64_t size;
        enum error error = unpack(stream, header, sizeof header, why);

        if (error != OK) {
            return error;
        }
        if (tar_block_is_end(header)) {
            return ERROR_NOT_FOUND;
        }
        if (!tar_block_size(header, &size)) {
            return damaged(why);
        }
        if (is_readme(header, is_plain)) {
            return unpack_content(stream, size < max ? size : max, out, why);
        }
        error = unpack_content(stream, (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK, NULL, why);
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
