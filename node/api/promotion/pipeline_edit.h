#ifndef NODE_API_PROMOTION_PIPELINE_EDIT_H
#define NODE_API_PROMOTION_PIPELINE_EDIT_H

#include "base/bytes.h"
#include "node/core/route.h"

#include <jansson.h>

/* Pipelines as text, for editors.
 *
 *   GET  /api/v1/pipelines?yaml=NAME    the text, and its "base"
 *   POST /api/v1/pipelines              {"yaml", "name", "base"}; without a base, it creates one
 *
 * A refusal has the line of the text that it is about. A dry run also has the lint's findings with
 * their lines, the text as it would be stored, and the effect on open promotions. */

struct api_call;
struct policy_record;

extern const struct route routes_pipeline_edit[];

/* Adds "yaml", "base", "may_change" and perhaps "why_not" to a pipeline's entry in the list. */
void pipeline_edit_describe(const struct api_call *call, const struct policy_record *policy,
                            json_t *entry);
/* May the caller create pipelines? */
bool pipeline_edit_may_create(const struct api_call *call);

#endif
