#ifndef PROMOTION_POLICY_REPORTERS_H
#define PROMOTION_POLICY_REPORTERS_H

#include "base/bytes.h"

#include <jansson.h>

/* Whose checks the status gates of a pipeline accept, now or in an earlier document. */

struct policy_record;

/* reporters: a name or a list of names, as a gate has them; may be NULL. */
bool reporters_include(const json_t *reporters, struct bytes reporter);
/* How many gates accept this check from this reporter. If the document has a stage with the given
 * name, only the gates of that stage count. */
size_t reporters_count_gates(const struct policy_record *policy, struct bytes stage,
                             struct bytes context, struct bytes reporter);
/* True if the enforced gates of several stages require the check. pipeline: a document, which need
 * not be valid. */
bool reporters_check_is_repeated(const json_t *pipeline, struct bytes context);

#endif
