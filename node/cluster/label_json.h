#ifndef NODE_CLUSTER_LABEL_JSON_H
#define NODE_CLUSTER_LABEL_JSON_H

#include "base/error.h"

#include <jansson.h>

/* The labels of a member in requests: {"site": "main", "zone": "a", "weight": 4, "votes": false}. A
 * field that is absent keeps its label, and the zone "" removes the zone. */

struct label_change;

/* The caller owns the result. */
json_t *label_change_json(const struct label_change *change);
/* Returns ERROR_INVALID for anything but an object with some of these fields and valid values. */
enum error label_change_read(const json_t *object, struct label_change *out, struct reason *why);

#endif
