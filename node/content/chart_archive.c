#include "node/content/chart_archive.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/content/tar_reader.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define ZLIB_CONST
#include <zlib.h>

constexpr int GZIP_WINDOW_BITS = 16 + MAX_WBITS;

struct chart_archive {
    z_stream stream;
    int state;   /* The last result of inflate(). */
    uint64_t at; /* Bytes that were unpacked. */
    size_t *room;
    struct tar_reader *tar;
    struct buffer path;
};

/* A tar_source. Damage is reported only when the bytes before it have been used. */
static enum error unpack(void *data, void *out, size_t size, uint64_t offset, size_t *n,
                         struct reason *)
{
    struct chart_archive *archive = data;
    z_stream *stream = &archive->stream;

    while (archive->at <= offset) {
        size_t most = archive->at < offset && offset - archive->at < size
                          ? (size_t)(offset - archive->at)
                          : size;

        if (archive->state == Z_STREAM_END && stream->avail_in == 0) {
            *n = 0;
            return archive->at == offset ? OK : ERROR_INVALID;
        }
        if (archive->state == Z_STREAM_END) { /* Another member follows. */
            archive->state = inflateReset(stream);
        }
        if (archive->state != Z_OK || *archive->room == 0) {
            return archive->state != Z_OK ? ERROR_INVALID : ERROR_TOO_LARGE;
        }
        most = most < *archive->room ? most : *archive->room;
        stream->next_out = out;
        stream->avail_out = (uInt)most;
        archive->state = inflate(stream, Z_NO_FLUSH);
        *n = most - stream->avail_out;
        *archive->room -= *n;
        archive->at += *n;
    }
    return OK;
}

struct chart_archive *chart_archive_open(struct bytes packed, size_t *room)
{
    struct chart_archive *archive = memory_zero(sizeof *archive);

    archive->stream.next_in = packed.data;
    archive->stream.avail_in = (uInt)packed.size;
    archive->room = room;
    archive->tar = tar_reader_open(unpack, archive, NULL);
    buffer_init(&archive->path, PATH_MAX);
    CHECK(inflateInit2(&archive->stream, GZIP_WINDOW_BITS) == Z_OK);
    return archive;
}

void chart_archive_close(struct chart_archive *archive)
{
    tar_reader_close(archive->tar);
    buffer_release(&archive->path);
    inflateEnd(&archive->stream);
    free(archive);
}

static enum error chart_error(enum error error)
{
    return error == ERROR_CORRUPT || error == ERROR_UNSUPPORTED ? ERROR_INVALID : error;
}

enum error chart_archive_read(struct chart_archive *archive, size_t max, struct buffer *out)
{
    return chart_error(tar_reader_content(archive->tar, max, out));
}

/* A tar_source. */
static enum error copy_plain(void *content, void *out, size_t size, uint64_t offset, size_t *n,
                             struct reason *)
{
    const struct bytes part = bytes_slice(*(struct bytes *)content, offset, offset + size);

    *n = part.size;
    if (part.size > 0) {
        memcpy(out, part.data, part.size);
    }
    return OK;
}

enum error archive_read_first_file(struct bytes content, size_t max, struct buffer *out)
{
    size_t room = 2 * max; /* Also for the headers, and for folders. */
    struct chart_archive *packed = bytes_starts_with(content, BYTES_LITERAL("\x1f\x8b"))
                                       ? chart_archive_open(content, &room)
                                       : NULL;
    struct tar_reader *tar = packed != NULL ? packed->tar
                                            : tar_reader_open(copy_plain, &content, NULL);
    struct tar_entry entry;
    enum error error;

    do {
        error = tar_reader_next(tar, &entry);
    } while (error == OK && entry.kind != TAR_FILE);
    error = error != OK ? error : tar_reader_content(tar, max, out);
    if (packed != NULL) {
        chart_archive_close(packed);
    } else {
        tar_reader_close(tar);
    }
    return chart_error(error);
}

/* As Helm does, this drops the first part of the path, cleans the rest, and takes a backslash for a
 * slash. It refuses "..", which no tool writes into a chart. */
static enum error clean_path(const char *path, struct buffer *out)
{
    const char *at = path + strcspn(path, strchr(path, '\\') != NULL ? "\\" : "/");

    buffer_clear(out);
    while (*at != '\0') {
        struct bytes part = bytes_of(at + 1, strcspn(at + 1, "/\\"));

        if (bytes_equal_string(part, "..")) {
            return ERROR_INVALID;
        }
        if (part.size > 0 && !bytes_equal_string(part, ".")) {
            buffer_append_string(out, out->size > 0 ? "/" : "");
            buffer_append(out, part);
        }
        at += 1 + part.size;
    }
    return strlen(path) < PATH_MAX ? OK : ERROR_INVALID;
}

enum error chart_archive_next(struct chart_archive *archive, const char **path, uint64_t *size)
{
    struct tar_entry entry;
    enum error error;

    do {
        error = tar_reader_next(archive->tar, &entry);
        error = error != OK ? chart_error(error) : clean_path(entry.path, &archive->path);
    } while (error == OK && (entry.kind != TAR_FILE || archive->path.size == 0));
    if (error == OK) {
        *path = buffer_string(&archive->path);
        *size = entry.size;
    }
    return error;
}
