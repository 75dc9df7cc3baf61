#ifndef NODE_API_LISTS_FIX_SEARCH_H
#define NODE_API_LISTS_FIX_SEARCH_H

#include "base/digest.h"
#include "node/api/version_tags.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* Which release fixes a vulnerability of an image: the first later one that is known to be without
 * it. It is looked for among the newest images of the same repository, then among those of each
 * earlier stage, as far as the caller may pull them. Later means a higher version of the same
 * variant or, without versions, a later arrival. A release does not count if it is withdrawn in its
 * repository or in the image's. */

struct fix_search;
struct pipeline;
struct scan_source;
struct scan_witness;
struct stage;

/* The vulnerable image. All is borrowed until fix_search_close(). */
struct fix_search_image {
    struct tags_view in;
    struct digest digest;            /* The digest of the image's index, if it has one. */
    const struct pipeline *pipeline; /* NULL: none. */
    const struct stage *stage;       /* NULL likewise. */
    struct scan_source *source;
    uint64_t now_ms;
};

struct fix_search *fix_search_open(const struct fix_search_image *image);
void fix_search_close(struct fix_search *search);
/* {"repository", "tag", "digest", "stage"}, or null. The caller owns it. */
json_t *fix_search_json(struct fix_search *search, const char *id,
                        const struct scan_witness *witness);
/* The work so far, as in promotion/scans/image_scan.h. */
size_t fix_search_cost(const struct fix_search *search);

#endif
