#ifndef PROMOTION_GATES_DENIALS_H
#define PROMOTION_GATES_DENIALS_H

#include "base/error.h"

#include <jansson.h>

/* Entries of deny, denyPackages and denyLicenses that can never match. Such an entry seems to
 * protect a stage, and does not. Used in apply: a change needs a level. */

struct pipeline;

/* Returns a list of {"stage", "gate", "key", "entry", "remedy"} for these entries, by the rules of
 * a feature level. The caller owns it. The remedy is a clause. */
json_t *denials_find_futile(const struct pipeline *pipeline, unsigned level);
/* True for an entry of that list that is an id with spaces around it. It does match from LEVEL_8
 * on.
 */
bool denial_is_spaced(const json_t *futile);

/* ERROR_INVALID with a sentence if the pipeline has such an entry. in_force is the stored pipeline
 * of that name, or NULL. Its entries are accepted, so that it can be applied again. */
enum error denials_check(const struct pipeline *pipeline, const struct pipeline *in_force,
                         unsigned level, struct reason *why);

#endif
