#ifndef BASE_CAPPED_H
#define BASE_CAPPED_H

#include <stdckdint.h>
#include <stdint.h>

/* Returns a + b, or UINT64_MAX if that does not fit. Use it for sizes that somebody else states,
 * such as those in a manifest: a sum that wrapped around would pass every limit. */
static inline uint64_t capped_add(uint64_t a, uint64_t b)
{
    uint64_t sum;

    return ckd_add(&sum, a, b) ? UINT64_MAX : sum;
}

#endif
