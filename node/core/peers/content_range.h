#ifndef NODE_CORE_PEERS_CONTENT_RANGE_H
#define NODE_CORE_PEERS_CONTENT_RANGE_H

#include <stdint.h>

/* Parses the range of content in an answer with status 206 (RFC 9110, 14.4). Pure. */

struct content_range {
    uint64_t first;
    int64_t size; /* The size of the whole content; -1: unknown. */
};

/* Read "bytes 100-199/5000"; the size may be a star. False: another form, or several ranges. */
bool content_range_read(const char *value, struct content_range *out);

#endif
