#ifndef NODE_API_CONFIG_UNMATCHED_H
#define NODE_API_CONFIG_UNMATCHED_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The stored settings whose patterns are probably mistakes (node/api/pattern_matches.h), for
 * `caisson doctor`. */

struct api_call;

/* The view of GET /api/v1/unmatched-patterns. */
enum error unmatched_list(struct api_call *call);

/* A sentence for each quota, retention rule or other protective setting that applies to the
 * repository `from`, but not to `to`. The caller owns the list. */
json_t *settings_left_by_rename(struct api_call *call, struct bytes from, struct bytes to);

#endif
