#ifndef PROMOTION_EVALUATION_RELEASE_CHECK_H
#define PROMOTION_EVALUATION_RELEASE_CHECK_H

/* The check "releases". A promotion is superseded if a release changed after its user decided: it
 * would bring back an image that was withdrawn since the request, or set a tag that was rolled back
 * in its source, or it is a rollback whose preview was out of date at its request. */

struct buffer;
struct catalog_txn;
struct gate_outcome;
struct pipeline;
struct promotion;
struct promotion_item;
struct stage;

/* Returns true, with a failed outcome, if the planned promotion can no longer commit. */
bool release_check_fails(struct catalog_txn *txn, const struct promotion *promotion,
                         struct gate_outcome *out);
/* Returns true, with a failed outcome, for a rollback that would undo a later withdrawal or leave
 * no release, or that forward_only refuses by now. It stays open, because the bad release is still
 * there. Below LEVEL_11, release_check_fails() ends such a rollback. It also returns true for
 * the rebuild of a release that an open rollback would withdraw. */
bool release_check_blocks(struct catalog_txn *txn, const struct stage *stage,
                          const struct promotion *promotion, struct gate_outcome *out);

/* Would this item of an open promotion of the pipeline stop if its image were withdrawn in the
 * stage? That is so in its target and in the target's sources. Then this appends the item's
 * repository in the stage to out. */
bool release_check_depends_on(const struct pipeline *pipeline, const struct stage *stage,
                              const struct promotion *promotion, const struct promotion_item *item,
                              struct buffer *out);

#endif
