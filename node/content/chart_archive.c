#include "node/content/chart_archive.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/tar_block.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ZLIB_CONST
#include <zlib.h>

constexpr int GZIP_WINDOW_BITS = 16 + MAX_WBITS;
constexpr unsigned EXTENSION_MAX = 4096; /* Bytes that are read of an extended header. */

struct chart_archive {
    z_stream stream;
    size_t *room;
    uint64_t left, padding; /* The unread bytes of the current entry, and those after it. */
    char path[EXTENSION_MAX + 1];
    bool has_long_path; /* An extended header has set the path of the next entry. */
};

struct chart_archive *chart_archive_open(struct bytes packed, size_t *room)
{
    struct chart_archive *archive = memory_zero(sizeof *archive);

    archive->stream.next_in = packed.data;
    archive->stream.avail_in = (uInt)packed.size;
    archive->room = room;
    CHECK(inflateInit2(&archive->stream, GZIP_WINDOW_BITS) == Z_OK);
    return archive;
}

void chart_archive_close(struct chart_archive *archive)
{
    inflateEnd(&archive->stream);
    free(archive);
}

/* Unpack exactly size bytes, which must not exceed UINT_MAX. */
static enum error unpack(struct chart_archive *archive, void *out, size_t size)
{
    z_stream *stream = &archive->stream;
    int result;

    if (size > *archive->room) {
        return ERROR_TOO_LARGE;
    }
    *archive->room -= size;
    stream->next_out = out;
    stream->avail_out = (uInt)size;
    /* All input is available, so one call fills the output unless the archive ends or is bad. */
    result = inflate(stream, Z_NO_FLUSH);
    return (result == Z_OK || result == Z_STREAM_END) && stream->avail_out == 0 ? OK
                                                                                : ERROR_INVALID;
}

/* Unpack size bytes and append them to out. If out is NULL, they are skipped. */
static enum error unpack_content(struct chart_archive *archive, uint64_t size, struct buffer *out)
{
    uint8_t piece[32 * TAR_BLOCK];
    enum error error = OK;

    while (size > 0 && error == OK) {
        size_t n = size < sizeof piece ? (size_t)size : sizeof piece;

        error = unpack(archive, piece, n);
        if (error == OK && out != NULL) {
            buffer_append(out, bytes_of(piece, n));
        }
        size -= n;
    }
    return error;
}

enum error chart_archive_read(struct chart_archive *archive, size_t max, struct buffer *out)
{
    uint64_t n = archive->left < max ? archive->left : max;

    archive->left -= n;
    return unpack_content(archive, n, out);
}

/* The type 'L' is a long name of GNU tar, and 'x' has records such as "30 path=NAME\n". */
static enum error read_long_path(struct chart_archive *archive, uint8_t type)
{
    struct buffer text;
    const char *path;
    enum error error;

    buffer_init(&text, EXTENSION_MAX + 1);
    error = chart_archive_read(archive, EXTENSION_MAX, &text);
    path = type == 'L' ? buffer_string(&text) : strstr(buffer_string(&text), " path=");
    if (error == OK && path != NULL) {
        path += type == 'L' ? 0 : strlen(" path=");
        snprintf(archive->path, sizeof archive->path, "%.*s", (int)strcspn(path, "\n"), path);
        archive->has_long_path = true;
    }
    buffer_release(&text);
    return error;
}

static enum error read_header(struct chart_archive *archive, uint8_t header[TAR_BLOCK])
{
    enum error error = unpack_content(archive, archive->left + archive->padding, NULL);

    error = error != OK ? error : unpack(archive, header, TAR_BLOCK);
    if (error != OK) {
        return error;
    }
    if (tar_block_is_end(header)) {
        return ERROR_NOT_FOUND;
    }
    if (!tar_block_size(header, &archive->left)) {
        return ERROR_INVALID;
    }
    archive->padding = -archive->left % TAR_BLOCK;
    return OK;
}

enum error chart_archive_next(struct chart_archive *archive, const char **path, uint64_t *size)
{
    uint8_t header[TAR_BLOCK];
    enum error error;

    while ((error = read_header(archive, header)) == OK) {
        uint8_t type = tar_block_type(header);
        const char *slash;

        if (type == 'x' || type == 'L') {
            error = read_long_path(archive, type);
            if (error != OK) {
                break;
            }
            continue;
        }
        if (!archive->has_long_path) {
            tar_block_path(header, archive->path);
        }
        archive->has_long_path = false;
        slash = strchr(archive->path, '/');
        if (slash != NULL && (type == '0' || type == '\0')) {
            *path = slash + 1;
            *size = archive->left;
            break;
        }
    }
    return error;
}
