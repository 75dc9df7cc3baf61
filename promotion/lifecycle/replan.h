#ifndef PROMOTION_LIFECYCLE_REPLAN_H
#define PROMOTION_LIFECYCLE_REPLAN_H

#include "base/bytes.h"
#include "store/catalog/name.h"

/* Changing the items of an open promotion. It gets a new plan, which needs approvals of
 * its own. These functions run in apply, from LEVEL_9 on. */

struct catalog_txn;
struct command_context;
struct pipeline;
struct promotion;
struct promotion_item;
struct stage;

/* Store a loaded promotion whose items the caller has changed and planned again. code and text tell
 * the audit trail why. */
void replan_save(const struct command_context *context, const struct pipeline *pipeline,
                 struct promotion *promotion, const char *code, const char *text);

/* Record that an automatic promotion leaves out a tag of a source repository, so that users can
 * find out why an image is missing. */
void audit_left_out(const struct command_context *context, struct bytes pipeline,
                    struct bytes stage, struct bytes repository, struct bytes tag, const char *code,
                    const char *text);

#endif
