#ifndef NODE_CONTENT_BUILD_TIME_H
#define NODE_CONTENT_BUILD_TIME_H

#include "base/bytes.h"
#include "node/content/manifest_load.h"

#include <stdint.h>

/* Finds the time when an image was built, as it says itself: the latest credible one of the
 * annotations "org.opencontainers.image.created" and its config's "created". Labels and the
 * config's history do not count, because they are inherited from base images. */

struct manifest;
struct worker;

struct build_time {
    void *data;       /* The owner's. */
    uint64_t time_ms; /* The result, since 1970; 0: it names none, or cannot be read. */
    /* Private. */
    uint64_t now_ms;
    struct manifest_load load;
    void (*cb)(struct build_time *request);
};

/* The manifest is borrowed for the call. cb may be called before this returns. */
void build_time_find(struct worker *worker, struct build_time *request, struct bytes repository,
                     const struct manifest *manifest, void (*cb)(struct build_time *request));

/* Can an image be from this time? Not from the future, and not from the fixed dates of reproducible
 * builds, such as 1970 (ko, Jib, Nix) and 1980 (buildpacks). */
bool build_time_is_credible(uint64_t time_ms, uint64_t now_ms);

#endif
