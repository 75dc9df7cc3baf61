#include "node/content/tar_reader.h"

#include "base/assert.h"
#include "base/memory.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* For all headers of one entry. libarchive would keep a sparse file's map of any size in memory. */
constexpr unsigned HEADERS_MAX = 64 * 1024 + 2 * TAR_BLOCK;
/* libarchive's time for an access control list grows with the square of its length. */
constexpr int ACL_MAX = 100;

struct tar_reader {
    struct archive *archive;
    tar_source source;
    void *data;
    struct reason *why;
    enum error error; /* Why supply() failed. */
    uint64_t at;      /* The offset of the next read. */
    uint64_t limit;   /* No read goes beyond this offset. */
    uint64_t next;    /* The offset of the next entry's first header. */
    uint8_t piece[8 * TAR_BLOCK];
};

size_t tar_padding(uint64_t size)
{
    return (size_t)(-size % TAR_BLOCK);
}

static la_ssize_t supply(struct archive *, void *data, const void **out)
{
    struct tar_reader *in = data;
    size_t n = 0;

    in->error = in->at < in->limit
                    ? in->source(in->data, in->piece, sizeof in->piece, in->at, &n, in->why)
                    : fail(in->why, ERROR_UNSUPPORTED,
                           "the extended header at byte %" PRIu64 " exceeds 64 KiB", in->next);
    in->at += n;
    *out = in->piece;
    return in->error == OK ? (la_ssize_t)n : ARCHIVE_FATAL;
}

static la_int64_t skip(struct archive *, void *data, la_int64_t size)
{
    struct tar_reader *in = data;

    in->at += (uint64_t)size;
    return size;
}

struct tar_reader *tar_reader_open(tar_source source, void *data, struct reason *why)
{
    struct tar_reader *in = memory_alloc(sizeof *in);

    *in = (struct tar_reader){
        .archive = archive_read_new(), .source = source, .data = data, .why = why};
    CHECK(in->archive != NULL && archive_read_support_format_tar(in->archive) == ARCHIVE_OK);
    return in;
}

void tar_reader_close(struct tar_reader *reader)
{
    archive_read_free(reader->archive);
    free(reader);
}

static uint64_t position(const struct tar_reader *in)
{
    return (uint64_t)archive_filter_bytes(in->archive, 0);
}

static enum error damaged(const struct tar_reader *in)
{
    return in->error != OK ? in->error
                           : fail(in->why, ERROR_CORRUPT,
                                  "it is damaged or truncated near byte %" PRIu64, position(in));
}

static enum error describe(struct tar_reader *in, struct archive_entry *entry,
                           struct tar_entry *out)
{
    const char *hard = archive_entry_hardlink(entry);
    const char *link = hard != NULL ? hard : archive_entry_symlink(entry);
    unsigned type = archive_entry_filetype(entry);

    out->kind = hard != NULL || type == AE_IFLNK ? TAR_LINK
                : type == AE_IFREG               ? TAR_FILE
                : type == AE_IFDIR               ? TAR_DIRECTORY
                                                 : TAR_OTHER;
    out->path = archive_entry_pathname(entry);
    out->link = link != NULL && strlen(link) < 100 ? link : "";
    out->offset = position(in);
    out->size = out->kind == TAR_LINK ? 0 : (uint64_t)archive_entry_size(entry);
    if (out->path == NULL || out->size >= (uint64_t)1 << 60) {
        return damaged(in);
    }
    if (archive_entry_sparse_count(entry) > 0) {
        return fail(in->why, ERROR_UNSUPPORTED,
                    "it has sparse files: create the archive without --sparse");
    }
    if (archive_entry_acl_count(entry, ARCHIVE_ENTRY_ACL_TYPE_POSIX1E |
                                           ARCHIVE_ENTRY_ACL_TYPE_NFS4) > ACL_MAX) {
        return fail(in->why, ERROR_UNSUPPORTED,
                    "a file has more than %d ACL entries: create the archive without --acls",
                    ACL_MAX);
    }
    in->next = out->offset + out->size + tar_padding(out->size);
    in->limit = in->next + HEADERS_MAX;
    return OK;
}

enum error tar_reader_next(struct tar_reader *reader, struct tar_entry *out)
{
    struct archive *archive = reader->archive;
    struct archive_entry *entry;
    int result;

    if (reader->next == 0) {
        reader->limit = HEADERS_MAX;
        if (archive_read_open2(archive, reader, NULL, supply, skip, NULL) != ARCHIVE_OK) {
            return reader->error != OK
                       ? reader->error
                       : fail(reader->why, ERROR_UNSUPPORTED, "it is not a tar archive");
        }
    } else if (archive_read_data_skip(archive) != ARCHIVE_OK || position(reader) != reader->next) {
        /* If an entry does not take its stated size, as with a link that has content, Helm and the
         * container engines would find other entries after it than libarchive does. */
        return damaged(reader);
    }
    result = archive_read_next_header(archive, &entry);
    if (result == ARCHIVE_EOF) {
        out->size = position(reader) - reader->next;
        return ERROR_NOT_FOUND;
    }
    /* EILSEQ: a name does not fit the locale, and libarchive has kept its bytes. */
    return result == ARCHIVE_OK || (result == ARCHIVE_WARN && archive_errno(archive) == EILSEQ)
               ? describe(reader, entry, out)
               : damaged(reader);
}

enum error tar_reader_content(struct tar_reader *reader, size_t max, struct buffer *out)
{
    uint8_t piece[sizeof reader->piece];
    la_ssize_t n = 1;

    for (; max > 0 && n > 0; max -= (size_t)n) {
        n = archive_read_data(reader->archive, piece, max < sizeof piece ? max : sizeof piece);
        if (n < 0) {
            return damaged(reader);
        }
        buffer_append(out, bytes_of(piece, (size_t)n));
    }
    return OK;
}
