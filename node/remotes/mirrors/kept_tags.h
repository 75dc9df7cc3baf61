#ifndef NODE_REMOTES_MIRRORS_KEPT_TAGS_H
#define NODE_REMOTES_MIRRORS_KEPT_TAGS_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>

/* A sync's memory of the last completely fetched image of each tag, in a JSON object. */

struct mirrored_tag;
struct tag_choice;

/* algorithm 0: none. */
struct digest kept_digest(const json_t *kept, struct bytes tag);
/* algorithm 0: request the tag again. */
void remember_digest(json_t *kept, struct bytes tag, const struct digest *digest);
/* List the chosen tags with their images; choice NULL: all that are remembered. out has room for
 * MIRROR_TAGS_MAX, and borrows the names. Returns their number. */
size_t kept_list(json_t *kept, const struct tag_choice *choice, struct mirrored_tag *out);
/* The same, followed by as many of the other remembered tags as fit: they stay until their
 * successors are here. Returns 0 if all chosen tags are remembered already. */
size_t kept_list_with_new(json_t *kept, const struct tag_choice *choice, struct mirrored_tag *out);

#endif
