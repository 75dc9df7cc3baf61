#ifndef CLI_TRANSFER_TAR_H
#define CLI_TRANSFER_TAR_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/tar_reader.h"

#include <stdint.h>

/* tar archives, read in place: an entry is the offset and the size of its content in the file.
 * Nothing is unpacked, so a path cannot cause harm. */

constexpr unsigned TAR_PATH_MAX = 1000;

/* The path has no leading "./", and the content lies inside the file. An error ends the reading. */
typedef enum error (*tar_visit)(void *data, const struct tar_entry *entry, struct reason *why);

/* Visit all entries, in order. ERROR_UNSUPPORTED: not a tar archive, or one with sparse
 * files; ERROR_INVALID: a path that is absolute or has ".."; ERROR_CORRUPT: damaged or truncated,
 * even between two entries. */
enum error tar_read(int descriptor, tar_visit visit, void *data, struct reason *why);
/* The same for a layer of an image. As container engines do, it ignores a slash at the start of a
 * path, and does not require the marker at the end. */
enum error tar_read_layer(int descriptor, tar_visit visit, void *data, struct reason *why);
/* Does the file begin with the header of an entry? ERROR_UNSUPPORTED. */
enum error tar_check_start(int descriptor, struct reason *why);

/* Append the header of a file. Its content follows, then tar_padding() zeros. */
void tar_header(struct buffer *out, const char *path, uint64_t size);
/* Append the end of an archive. */
void tar_end(struct buffer *out);

#endif
