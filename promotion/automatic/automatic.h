#ifndef PROMOTION_AUTOMATIC_AUTOMATIC_H
#define PROMOTION_AUTOMATIC_AUTOMATIC_H

#include "base/bytes.h"
#include "base/digest.h"

/* Automatic promotion: a stage with "auto": "newest" takes new images from the stage before it
 * without a request.
 *
 * Everything that one command sets in the stage before, such as a push with its tags or a promotion
 * of a whole set, is one change, identified by the time of its log entry, and becomes one
 * promotion. The stage stores the time of the last change taken, so each change is taken once,
 * across changes of leader and repeated proposals. Content from before "auto" was set is left
 * alone.
 *
 * The tags that the stage accepts, and that do not name the same image there already, make an
 * automatic promotion in the name of the user who pushed them. A signature, SBOM or other
 * attachment to an image that is already in the stage makes a sync. After a rollback of the stage,
 * automatic promotions wait until the hold is lifted (promotion/holds/holds.h). Images that a
 * rollback brings back in the stage before do not count as new, and images that are withdrawn in
 * either stage are left out.
 *
 * Most tools push the tags of one build in turn. So a change also takes the tags that its images
 * got in the next few seconds. For still later ones, see promotion/lifecycle/automatic_open.h. */

struct catalog_txn;
struct command_context;
struct command_id;
struct pipeline;

constexpr int AUTOMATIC_TRIGGERS_MAX = 400;

/* One part of a change in a repository: a tag, or (tag empty) an attachment to subject. */
struct automatic_trigger {
    struct bytes repository, tag;
    struct digest subject;
};

/* The time of the last change taken from the stage before; 0 if none was. */
uint64_t automatic_mark(struct catalog_txn *txn, struct bytes pipeline, struct bytes stage);
/* In apply, before pipeline replaces the policy in force: stages that become automatic, or get
 * other repositories, take only changes from now on. */
void automatic_begin(const struct command_context *context, const struct pipeline *pipeline);

/* The result is a promotion_result, with an empty id if it opened no new promotion. */
void command_promotion_automatic(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes promotion, struct bytes pipeline,
                                 struct bytes stage, uint64_t time_ms,
                                 const struct automatic_trigger *triggers, size_t n);

#endif
