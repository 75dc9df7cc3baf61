#ifndef NODE_API_REMOVALS_H
#define NODE_API_REMOVALS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Taking something out of a setting never makes it allow more. Files, the web UI and PUT requests
 * all replace whole settings, so the rule stands here, where the new setting meets the stored one.
 * `absent` in the tables of node/api/forms/form_kinds.c says what each field means without a value.
 */

struct form_kind;

/* Add to wanted the members of FORM_ABSENT_KEPT that it omits. ERROR_INVALID: it empties or omits a
 * member of FORM_ABSENT_ALL that restricts the stored setting, and unset does not name it.
 * stored: NULL for a new setting. unset: names of members, separated by commas; "claims.NAME" is
 * one entry. Objects inside wanted are replaced, never changed. */
enum error removals_settle(const struct form_kind *kind, const json_t *stored, json_t *wanted,
                           struct bytes unset, struct reason *why);

/* Does a PUT of this kind need removals_settle()? Accounts and groups do not: they are too many to
 * list for each request, and their own PUT keeps what it omits. */
bool removals_concern(const struct form_kind *kind);

#endif
