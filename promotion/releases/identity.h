#ifndef PROMOTION_RELEASES_IDENTITY_H
#define PROMOTION_RELEASES_IDENTITY_H

#include "promotion/releases/ledger.h"

/* Decides which release an image with some tags is. A digest cannot tell, because a job that runs
 * again may build a new digest, and a revert an old one. So a release is known by its names:
 *
 *   1. all versions and commit IDs among the tags, or else
 *   2. the last ones that the image got in its source, or else
 *   3. the tags with a digit, or else
 *   4. its digest.
 *
 * These rules run in apply, so a change to them needs a feature level. */

/* Is the tag a channel whatever its history? That is so if the stage declares it, if it has no
 * digit, or if the ledger has its list. */
bool identity_is_channel(struct ledger *ledger, struct bytes tag);

/* Adds to the set of words the tags that name the image in a repository: its last version or
 * commit ID, or both if it has one of each. */
void identity_find_tags(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                        const struct digest *digest, struct buffer *out);
/* The same for the item's source. With wants_any, an image without such a tag has the names of its
 * release there, or else its last tag with a digit. */
void identity_find_source_tags(const struct ledger *ledger, const struct promotion_item *item,
                               bool wants_any, struct buffer *out);

/* Returns a new release with the names, version and variant that these tags (a set of words) give
 * the image. A tag such as 1.2 is no name if the image is also 1.2.4, here or in `source`. The
 * caller passes the release to ledger_add() or ledger_release_free(). */
struct ledger_release *identity_read(struct ledger *ledger, const struct digest *digest,
                                     struct bytes tags, struct bytes source);
/* Is the tag a spelling of one of the release's names? */
bool identity_has_tag(const struct ledger_release *release, struct bytes tag);
/* Does it have a name of this kind (enum name_kind)? */
bool identity_has_kind(const struct ledger_release *release, char kind);

/* The recorded release that the new one repeats, or gives a further name. NULL: there is none. */
struct ledger_release *identity_find_known(struct ledger *ledger, const struct ledger_release *new);
/* Gives the known release the names of the new one, and frees that. */
void identity_merge(struct ledger_release *known, struct ledger_release *new);

/* When the earliest stage got this tag, or else another one with its commit ID. 0: none has. */
uint64_t identity_arrival_ms(const struct ledger *ledger, struct bytes tag);
/* Sets the two times of arrival of a new release. otherwise_ms stands in for what no stage has. */
void identity_set_arrival(struct ledger *ledger, struct ledger_release *new, struct bytes tags,
                          uint64_t otherwise_ms);

/* The withdrawn release that has one of the new one's names, unless another release with that name
 * is not withdrawn. NULL: there is none. *is_by_label: only the new one's label says so. */
struct ledger_release *identity_find_withdrawn(struct ledger *ledger,
                                               const struct ledger_release *new, bool *is_by_label);

/* Negative, 0 or positive if a is lower than b, the same, or higher. Versions decide, or else the
 * order of arrival. */
int identity_compare(const struct ledger_release *a, const struct ledger_release *b);
/* Is a higher than b by their versions? */
bool identity_exceeds(const struct ledger_release *a, const struct ledger_release *b);

/* Writes the name for messages: its version, or else its first name. */
void identity_describe(const struct ledger_release *release, char out[TAG_MAX_SIZE + 1]);

#endif
