#ifndef PROMOTION_RECORD_REFUSAL_H
#define PROMOTION_RECORD_REFUSAL_H

#include "base/bytes.h"

/* From LEVEL_11 on, the audit trail records a repeated refusal once. Two refusals are the same if
 * they have the same kind, actor, promotion and text, and the trail has no other news about the
 * promotion or its pipeline's policy between them. What the caller writes, such as a comment, makes
 * no difference, because a caller could vary it without end. */

struct catalog_txn;
struct promotion;

#define REFUSED_DECISION "promotion.decision-refused"
#define REFUSED_OVERRIDE "override.refused"

/* Does the audit trail already have this refusal? Only its newest records are searched, so a
 * refusal is recorded again after many others. */
bool refusal_is_recorded(struct catalog_txn *txn, const struct promotion *promotion,
                         const char *kind, struct bytes actor, const char *text);

#endif
