#ifndef NODE_BUCKET_PUT_H
#define NODE_BUCKET_PUT_H

#include <stdint.h>

/* A larger blob is sent in parts, and has an object with its chunk sums. */
#define PUT_PART_SIZE ((uint64_t)64 * 1024 * 1024)

#endif
