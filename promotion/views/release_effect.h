#ifndef PROMOTION_VIEWS_RELEASE_EFFECT_H
#define PROMOTION_VIEWS_RELEASE_EFFECT_H

#include "base/bytes.h"

#include <jansson.h>

/* Says what a promotion does to the releases of one repository, such as "1.5.0 replaces 1.4.0". The
 * rules go by the spelling of versions, so people must be able to see a wrong guess. This is not
 * part of the plan's hash, because it changes with every other commit in the repository. */

struct catalog_txn;
struct pipeline;
struct promotion;

/* The schema ReleaseEffect of docs/openapi.yaml, which the caller owns. For an open promotion or a
 * dry run, it describes a commit now. For a committed one, it describes what was recorded.
 * Returns NULL for a sync, for other closed promotions, and if no change is recorded. *pipeline is
 * loaded if it is needed, as by repository_stage(): start with NULL, and release the last. */
json_t *release_effect_json(struct catalog_txn *txn, const struct promotion *promotion,
                            struct bytes repository, struct pipeline **pipeline);
/* A release of many services names all of them, although it changes only a few. Returns true if the
 * promotion has several images, and moves no tag in this repository. It reads nothing. */
bool release_effect_may_be_none(const struct promotion *promotion, struct bytes repository);
/* The same, if no release changes either: an image that keeps its tags may become current again.
 * effect: the result of release_effect_json() for this repository, or NULL if it gave none. */
bool release_effect_is_none(const struct promotion *promotion, struct bytes repository,
                            const json_t *effect);

#endif
