#ifndef NODE_REMOTES_MIRRORS_KNOWN_H
#define NODE_REMOTES_MIRRORS_KNOWN_H

#include "base/bytes.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* The current settings of a mirror and its remote in the catalog, for checks that take long. */

struct mirror_settings;
struct mirrored_tag;
struct remote_settings;
struct worker;

/* The settings as returned by known_settings(); NULL, with a sentence, if it has none. */
const struct remote_settings *known_mirror_remote(struct worker *worker, struct bytes name,
                                                  struct reason *why);
/* What is left of the mirror's budget; 0, with a sentence, if that is nothing, or if the registry
 * allows so few more pulls that they are reserved for users. */
uint64_t known_pulls_left(struct worker *worker, const struct mirror_settings *settings,
                          uint64_t left, struct reason *why);
/* True if the mirror exists, with the settings of this revision. */
bool known_mirror_is(struct worker *worker, const char *name, uint64_t revision);
/* True if the mirror's platforms have left nothing of these tags but empty indexes. */
bool known_lacks_platforms(struct worker *worker, const struct mirror_settings *settings,
                           const char *repository, const struct mirrored_tag *tags, size_t n);

#endif
