#ifndef CLI_TRANSFER_LAYOUT_WRITER_H
#define CLI_TRANSFER_LAYOUT_WRITER_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "cli/transfer/layout_files.h"

#include <stdint.h>

/* Writes an image layout, as a tar archive or into a directory. Until it is complete, an archive is
 * named "<name>.part", and a directory keeps its old index.json. The next attempt continues with
 * the files of an interrupted one. */

struct digest_set;
struct layout_writer;
struct source_stream;

/* location is a directory if it is one or ends with '/'; it must then be empty or hold an earlier
 * export. wanted: the blobs of the new layout, kept by the caller; other existing blobs are removed
 * at the end. ERROR_BUSY: another process writes there. */
enum error layout_writer_open(const char *location, const struct digest_set *wanted,
                              struct layout_writer **out, struct reason *why);
/* Keeps the written files for the next attempt. */
void layout_writer_close(struct layout_writer *writer);
/* Was the blob written already, now or by an earlier attempt? */
bool layout_writer_has(const struct layout_writer *writer, const struct digest *digest,
                       uint64_t size);
/* Free bytes of the file system. */
uint64_t layout_writer_room(const struct layout_writer *writer);
/* Write a blob from a stream. ERROR_DIGEST: the content does not match; ERROR_FULL. After any
 * error, nothing of the blob remains. */
enum error layout_writer_take(struct layout_writer *writer, const struct digest *digest,
                              uint64_t size, struct source_stream *stream, struct reason *why);
/* Like layout_writer_take(), for content that is in memory. */
enum error layout_writer_put(struct layout_writer *writer, const struct digest *digest,
                             struct bytes content, struct reason *why);
/* Add the other files, except empty ones, then make the layout durable and visible. */
enum error layout_writer_finish(struct layout_writer *writer,
                                const struct bytes files[LAYOUT_NAMES], struct reason *why);

#endif
