#ifndef PROMOTION_LIFECYCLE_RELEASE_COUNT_H
#define PROMOTION_LIFECYCLE_RELEASE_COUNT_H

/* A pipeline's figures in store/catalog/statistics/statistics.h. A release is a promotion into a
 * last stage: one from which no other takes images. Its lead time begins when the newest of its
 * images came into the first stage, or into the earliest one that still has it. */

struct command_context;
struct pipeline;
struct promotion;

/* In apply: count a promotion that is being committed, if it is a release or the rollback of a last
 * stage. */
void release_count(const struct command_context *context, const struct pipeline *pipeline,
                   const struct promotion *promotion);

#endif
