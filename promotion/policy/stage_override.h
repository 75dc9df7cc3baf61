#ifndef PROMOTION_POLICY_STAGE_OVERRIDE_H
#define PROMOTION_POLICY_STAGE_OVERRIDE_H

#include "base/error.h"

#include <jansson.h>

/* The people who can override the gates of a stage together, and the time limit
 * (promotion/holds/override.h). */

struct stage;

/* Parse a stage's "override": {"group" or "users", "min": 2 or more, "ttl": at most "24h", default
 * "1h", "freezes": from LEVEL_8 on}. object may be NULL: no overrides. ERROR_INVALID with a
 * sentence. */
enum error stage_override_parse(const json_t *object, const json_t *document, unsigned level,
                                struct stage *out, struct reason *why);

#endif
