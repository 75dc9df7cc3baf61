#ifndef NODE_CONTENT_REMOVAL_CHECK_H
#define NODE_CONTENT_REMOVAL_CHECK_H

#include "base/error.h"

#include <stdint.h>

/* Before a member is removed: confirms the other copies of all that it holds
 * (node/content/confirmation.h). On any worker. */

struct worker;

struct removal_check_options {
    struct worker *worker;
    uint64_t member;
    bool is_down; /* The member cannot be reached. */
    /* A stamp. Content that was pushed later is left out, because its push has just verified it. */
    uint64_t until_ms;
    /* Asked before each blob. False: the check ends with ERROR_CANCELED. */
    bool (*is_wanted)(void *data);
    /* Always comes, never before removal_check_start() returns. ERROR_BUSY: some content would be
     * at risk; why counts it, and names an example. */
    void (*cb)(void *data, enum error error, const struct reason *why);
    void *data;
};

void removal_check_start(const struct removal_check_options *options);

#endif
