#ifndef NODE_REMOTES_UPSTREAM_TAG_PAGE_H
#define NODE_REMOTES_UPSTREAM_TAG_PAGE_H

#include "base/bytes.h"
#include "store/catalog/name.h"

#include <stdint.h>

/* Finds the tags in a page, {"tags": ["a", "b"], ...}, while it arrives, in constant memory. Some
 * registries send all tags in one page, and Google's also describes every manifest. Only the
 * nesting of the JSON is checked. Pure. */

/* Begin with zeros. */
struct tag_page {
    bool takes_any; /* Visit strings that are no valid tags too, long ones by their start. */
    uint64_t depth;
    char text[6 * TAG_MAX_SIZE + 2]; /* The last string as it was written, with its quotes. */
    size_t size;                     /* More than the text has room for: too long. */
    bool in_string, is_escaped;
    bool is_after_key; /* "tags": was the last thing read. */
    bool in_tags, has_tags;
    bool has_ended, is_broken;
};

/* Read the next piece, and visit each valid tag in it. The tag is borrowed for the call. */
void tag_page_read(struct tag_page *page, struct bytes piece,
                   void (*visit)(void *data, struct bytes tag), void *data);
/* Were the pieces a whole object, whose member "tags" is a list or null? */
bool tag_page_is_whole(const struct tag_page *page);

#endif
