#ifndef PROMOTION_EVALUATION_LINK_H
#define PROMOTION_EVALUATION_LINK_H

#include "base/error.h"

#include <stdint.h>

/* The one way into a stage's repositories, which are closed to pushes: for promotions of every
 * kind, and for imports. Gates, overrides and votes are decided before; the checks here hold
 * whatever they say, except that a promotion can be exempt from a freeze. */

struct catalog_txn;
struct command_context;
struct promotion;
struct stage;

/* May the planned items enter the stage at now_ms? ERROR_GATE: a freeze or a quarantine stops them;
 * otherwise the errors of stage_tags_check() and read_only_refuse(). Below LEVEL_7, all
 * may. */
enum error stage_admit(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion *promotion, uint64_t now_ms, struct reason *why);

/* In apply: if stage_admit() allows it, link everything that belongs to the items, then set the
 * tags that make it visible. Their time in the stage begins now. Delete the tags of the items that
 * leave, and record the releases. */
enum error stage_enter(const struct command_context *context, const struct stage *stage,
                       const struct promotion *promotion, struct reason *why);

#endif
