#ifndef CLI_TRANSFER_LAYOUT_GAPS_H
#define CLI_TRANSFER_LAYOUT_GAPS_H

#include "base/digest_set.h"
#include "base/error.h"

#include <jansson.h>

/* Indexes of which a layout has only some platforms. `docker save` and `ctr images export` write
 * the whole index of an image, but only the platforms that were pulled; `caisson image export
 * --platform` does the same.
 *
 * A registry refuses such an index, so each gets a substitute: the only manifest that is there, or
 * a new index of those that are there. The same layout always gives the same substitutes. */

struct layout;

struct layout_gaps {
    struct digest_set absent; /* Manifests that are missing, or came without their content. */
    json_t *partial; /* Digest of an index: {"substitute": descriptor, "lacks": "linux/arm64"}. */
    json_t *made;    /* Digest of a new index: its text. */
};

/* Fill in layout->gaps. platforms: those that its signed list names, or NULL; a signed layout may
 * lack only others. ERROR_CORRUPT: it lacks one of these, or a manifest is damaged. */
enum error layout_gaps_find(struct layout *layout, const json_t *platforms, struct reason *why);
void layout_gaps_release(struct layout_gaps *gaps);

#endif
