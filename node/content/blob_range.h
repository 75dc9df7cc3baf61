#ifndef NODE_CONTENT_BLOB_RANGE_H
#define NODE_CONTENT_BLOB_RANGE_H

#include "base/bytes.h"
#include "base/error.h"

/* Parses the headers for byte ranges and entity tags. Pure. */

struct blob_range {
    uint64_t first, length;
    bool is_partial;
};

/* Parse a Range header with one range. OK: out is the range, or the whole if the header has no
 * usable one. ERROR_RANGE: 416. */
enum error blob_range_read(struct bytes header, uint64_t size, struct blob_range *out);
/* Parse a Range header with several ranges. out gets the satisfiable ones in their order. *n is 0
 * if the answer must be the whole: a range is malformed, there are more than max, or together they
 * are longer than the content. ERROR_RANGE: none is satisfiable. */
enum error blob_ranges_read(struct bytes header, uint64_t size, struct blob_range *out, size_t max,
                            size_t *n);
/* Does an If-None-Match or If-Match list contain the digest (quoted, bare, weak, or "*")? */
bool etag_list_names(struct bytes header, const char *digest);
/* Is this If-Range the digest, as one strong tag? For a list, "*", a weak or bare tag or a date,
 * the client gets the whole content (RFC 9110, 13.1.5). */
bool etag_is_exactly(struct bytes header, const char *digest);

#endif
