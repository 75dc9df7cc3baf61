#ifndef NODE_DOWNLOAD_WRONG_H
#define NODE_DOWNLOAD_WRONG_H

#include "base/digest.h"

#include <stdint.h>

/* Digests for which an upstream recently sent wrong content. Clients whose download was cut at the
 * end request the rest by range, and would combine a good end with a bad beginning: they must start
 * again. Pure. */

constexpr unsigned WRONG_MS = 10000;
constexpr unsigned WRONG_MAX = 64;
constexpr unsigned WRONG_TRIES = 2; /* Downloads allowed within WRONG_MS before a pause. */

struct wrong_digests {
    /* Private. */
    struct {
        struct digest digest;
        uint64_t until_ms;
        unsigned times;
    } items[WRONG_MAX];
};

void wrong_note(struct wrong_digests *wrong, const struct digest *digest, uint64_t now_ms);
/* May a client get the content from offset on now? */
bool wrong_allows(const struct wrong_digests *wrong, const struct digest *digest, uint64_t offset,
                  uint64_t now_ms);

#endif
