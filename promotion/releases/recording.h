#ifndef PROMOTION_RELEASES_RECORDING_H
#define PROMOTION_RELEASES_RECORDING_H

#include "promotion/releases/ledger.h"
#include "promotion/releases/releases.h"

/* Records in apply what a commit or an import does to the releases of one repository. The caller
 * sets and deletes the repository's tags between the two calls. Below LEVEL_9, and for a
 * sync, both do nothing. */

struct release_recording {
    /* Private. */
    const struct command_context *context;
    const struct promotion *promotion;
    struct releases releases;
    struct ledger ledger;
    bool is_active, has_ledger, has_changed, is_follow_up;
};

/* context->promotion must be the promotion's id. All arguments are borrowed until the end. */
void release_recording_begin(const struct command_context *context, const struct stage *stage,
                             const struct promotion *promotion, struct bytes repository,
                             struct release_recording *out);
void release_recording_end(struct release_recording *recording);

#endif
