#ifndef NODE_CONTENT_TAR_READER_H
#define NODE_CONTENT_TAR_READER_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Reads a plain tar archive, which may be any bytes, with libarchive. Rare forms may be read
 * differently by its versions, so apply must not depend on this. Callers unpack with zlib or
 * libzstd: libarchive does not check the CRC of gzip, and unpacks nested layers of compression. */

constexpr unsigned TAR_BLOCK = 512;

enum tar_kind { TAR_FILE, TAR_DIRECTORY, TAR_LINK, TAR_OTHER };

/* The strings are valid until the next entry is read. */
struct tar_entry {
    enum tar_kind kind;
    const char *path;
    const char *link;      /* The target of a link; "" if it has 100 bytes or more. */
    uint64_t offset, size; /* The content, in bytes. The archive may end before it does. */
};

/* Reads up to size bytes at an offset, which is never before the end of the last read. *n is 0 at
 * the end of the archive. */
typedef enum error (*tar_source)(void *data, void *out, size_t size, uint64_t offset, size_t *n,
                                 struct reason *why);

struct tar_reader;

/* Nothing is read yet. why may be NULL; it gets the reasons of all later failures. */
struct tar_reader *tar_reader_open(tar_source source, void *data, struct reason *why);
void tar_reader_close(struct tar_reader *reader);

/* Moves to the next entry. Returns ERROR_NOT_FOUND at the end, ERROR_UNSUPPORTED if it is no tar
 * archive, has sparse files or has oversized headers, ERROR_CORRUPT, or the source's error. After
 * any of these, the reader can only be closed. At the end, out->size is 0 if the end-of-archive
 * marker is missing. */
enum error tar_reader_next(struct tar_reader *reader, struct tar_entry *out);
/* Appends the first max bytes of the entry's content to out, which must have room for them. */
enum error tar_reader_content(struct tar_reader *reader, size_t max, struct buffer *out);

/* The number of padding bytes up to the next block. */
size_t tar_padding(uint64_t size);

#endif
