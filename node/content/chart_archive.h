#ifndef NODE_CONTENT_CHART_ARCHIVE_H
#define NODE_CONTENT_CHART_ARCHIVE_H

#include "base/bytes.h"
#include "base/error.h"

/* Reads the files of a Helm chart, which is a tar archive compressed with gzip. The archive may be
 * any bytes. It is read as a stream in memory, which takes too long for the event loop. */

struct chart_archive;

/* The bytes are borrowed until it is closed. *room is the number of bytes that may still be
 * unpacked; it goes down as they are, so that nested archives can share it. */
struct chart_archive *chart_archive_open(struct bytes packed, size_t *room);
void chart_archive_close(struct chart_archive *archive);

/* Both functions return ERROR_INVALID if the archive is damaged, and ERROR_TOO_LARGE if the room is
 * used up. */

/* Moves to the next file, or returns ERROR_NOT_FOUND at the end. The path is valid until the next
 * call, and begins below the chart's own folder, as in "Chart.yaml". The size is in bytes. */
enum error chart_archive_next(struct chart_archive *archive, const char **path, uint64_t *size);
/* Appends the first max bytes of the current file to out, which must have room for them. */
enum error chart_archive_read(struct chart_archive *archive, size_t max, struct buffer *out);

/* Appends the first max bytes of the first file in any tar archive, which may also be plain. The
 * errors are the same, and ERROR_NOT_FOUND if it has no file. */
enum error archive_read_first_file(struct bytes content, size_t max, struct buffer *out);

#endif
