#ifndef PROMOTION_RELEASES_RELEASE_TAGS_H
#define PROMOTION_RELEASES_RELEASE_TAGS_H

#include "base/bytes.h"
#include "base/digest.h"

/* Questions of views about the tags that releases have today. Tags that these functions return are
 * borrowed from the transaction. */

struct catalog_txn;
struct releases;
struct stage;

/* A tag that points to the image: its name, or else the tag that it got last. Empty: it has none.
 */
struct bytes release_tag_of(const struct releases *releases, const struct digest *digest);

/* Is the image a current release of the stage's repository? */
bool release_is_current(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                        const struct digest *digest);

/* Writes the channels that point to the image, in alphabetical order, and returns their number.
 * Unlike releases_open(), this reads only the image's own tags. The stage may be NULL. */
size_t release_channels_of(struct catalog_txn *txn, const struct stage *stage,
                           struct bytes repository, const struct digest *digest, struct bytes *out,
                           size_t max);

/* Finds the highest version that is not withdrawn, which tools such as Flux deploy even if it was
 * replaced. That is the leader, or a higher final version of its variant and scheme among the 1,000
 * newest tags. If the leader has no version, the search starts from the newest final version.
 * Returns false if there is none. */
bool releases_find_highest(struct releases *releases, struct digest *out);

#endif
