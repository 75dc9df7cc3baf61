#ifndef PROMOTION_CHANGES_STAGE_RENAME_H
#define PROMOTION_CHANGES_STAGE_RENAME_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* What becomes of each stage when a pipeline gets a new document. A stage continues as the first of
 *
 *   1. the stage with the same pattern of repositories,
 *   2. the stage of the same name, if its pattern overlaps,
 *   3. the only other stage whose pattern overlaps, if that overlaps no other earlier stage, and
 *   4. the stage of the same name.
 *
 * If that stage has another name, it takes over the revisions, the holds and the open promotions.
 * Below LEVEL_9, a stage only continues under its name. */

struct catalog_txn;
struct command_context;
struct pipeline;

/* Returns ERROR_CONFLICT if a freeze or a quarantine would stop covering repositories because they
 * move to a stage of another name, and the hold cannot follow them. */
enum error stage_rename_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                              uint64_t now_ms, struct reason *why);

/* In apply, after the document was saved with this number. The work depends on the numbers of holds
 * and open promotions, but not on the length of the history. */
void stage_rename_apply(const struct command_context *context, const struct pipeline *pipeline,
                        uint64_t number);

/* For evaluating promotions under a document that is not in force, while the state still has them
 * and the holds under the earlier names: gives each renamed stage its earlier name back. The names
 * borrow from the result, which may be NULL. Release it after their last use. */
struct pipeline *stage_rename_undo(struct catalog_txn *txn, struct pipeline *proposed);

/* Appends a sentence for each thing that would not follow if this document came into force. */
void stage_rename_warn(struct catalog_txn *txn, const struct pipeline *pipeline, json_t *warnings);

#endif
