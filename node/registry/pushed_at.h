#ifndef NODE_REGISTRY_PUSHED_AT_H
#define NODE_REGISTRY_PUSHED_AT_H

#include "node/content/build_time.h"
#include "store/catalog/content/tags.h"

/* The header with which a copy says when its tags were first pushed, in a PUT of a manifest:
 *
 *   Caisson-Pushed: 2026-11-23T18:00:00Z | unknown [; restored]
 *
 * For a time that is unknown or not credible, the image's own counts. The result is the tags' date
 * (store/catalog/content/tags.h), which "restored" makes loose. */

#define PUSHED_HEADER   "Caisson-Pushed"
#define PUSHED_UNKNOWN  "unknown"
#define PUSHED_RESTORED "; restored"

struct exchange;
struct manifest;

struct pushed_at {
    struct tag_date date; /* The result; without the header, none. */
    /* Private. */
    struct build_time built;
    void (*cb)(struct pushed_at *pushed);
};

/* Read the header into *out, which starts as zeros. False: an error was answered. */
bool pushed_at_read(struct exchange *exchange, struct pushed_at *out);
/* Complete the date, once the repository has the manifest's content. cb may be called before this
 * returns, and is without the header. */
void pushed_at_settle(struct exchange *exchange, struct pushed_at *pushed,
                      const struct manifest *manifest, void (*cb)(struct pushed_at *pushed));

#endif
