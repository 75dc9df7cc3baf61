#ifndef NODE_API_FORMS_ZONE_RULES_H
#define NODE_API_FORMS_ZONE_RULES_H

#include "base/error.h"

#include <jansson.h>

/* Add the missing "tzRule" to each window gate with a "tz" in a pipeline's document, from this
 * machine's time zones, and its "tzExceptions" if the cluster's feature level has them.
 * pipeline_parse() reports malformed parts later. ERROR_INVALID with a sentence: this machine does
 * not know the time zone. */
enum error zone_rules_add(json_t *document, unsigned level, struct reason *why);
/* Appends a sentence for each gate whose "tzRule" is not that of its "tz" on this machine. The rule
 * decides, so somebody who changes only the time zone in an export changes nothing. */
void zone_rules_warn(const json_t *document, json_t *warnings);

#endif
