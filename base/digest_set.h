#ifndef BASE_DIGEST_SET_H
#define BASE_DIGEST_SET_H

#include "base/digest.h"

#include <stddef.h>
#include <stdint.h>

/* A set of digests for walks over many images; uses at most 96 bytes for each. All zeros are an
 * empty set. */

struct digest_set {
    /* Private. */
    uint8_t (*slots)[32];
    size_t n, capacity;
    uint64_t seed;
};

/* False: the set had it already. */
bool digest_set_add(struct digest_set *set, const struct digest *digest);
bool digest_set_has(const struct digest_set *set, const struct digest *digest);
void digest_set_release(struct digest_set *set);

#endif
