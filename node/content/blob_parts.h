#ifndef NODE_CONTENT_BLOB_PARTS_H
#define NODE_CONTENT_BLOB_PARTS_H

#include "base/bytes.h"
#include "base/error.h"

/* Several ranges of one blob in one answer (multipart/byteranges, RFC 9110, 14.6), for clients that
 * take single files out of a layer (zstd:chunked, eStargz). Together they are never longer than the
 * blob, so that no answer costs more than the whole. */

struct blob_parts;
struct blob_range;
struct exchange;

constexpr int BLOB_PARTS_MAX = 1024;

/* Parse a Range header with a comma. out: the parts; NULL: answer range, a single part or the
 * whole. ERROR_RANGE: 416. */
enum error blob_parts_read(struct bytes header, uint64_t size, struct blob_range *range,
                           struct blob_parts **out);
/* The length of the answer's body, the same on every node. */
uint64_t blob_parts_length(const struct blob_parts *parts);
/* Start the answer, once the headers are set. type: the content type of a forwarded holder's
 * answer, or NULL. */
void blob_parts_begin(const struct blob_parts *parts, struct exchange *exchange, const char *type);
/* Write the separator before the next part, and return its range; false: the end of the answer was
 * written. */
bool blob_parts_next(struct blob_parts *parts, struct exchange *exchange, uint64_t *offset,
                     uint64_t *length);
/* Does nothing for NULL. */
void blob_parts_free(struct blob_parts *parts);

#endif
