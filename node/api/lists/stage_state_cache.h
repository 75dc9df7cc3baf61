#ifndef NODE_API_LISTS_STAGE_STATE_CACHE_H
#define NODE_API_LISTS_STAGE_STATE_CACHE_H

#include "base/bytes.h"

#include <jansson.h>

/* Caches small values that were computed from reports of scanners, so that the state of a stage and
 * the difference between two stages do not require opening every report again. A key is the SHA-256
 * of all inputs, so no entry gets stale; the inputs of different kinds of values must never be the
 * same text. All threads share the cache (base/cache.h). */

struct digest;
struct image_report;

/* The key for a JSON array of inputs, which this takes. */
void stage_cache_key(json_t *inputs_taken, struct digest *out);
/* All that a value may depend on of a report that has findings, as a new input. */
json_t *stage_cache_report(const struct image_report *report);

/* Appends the value to out. Returns false if it is not cached. */
bool stage_cache_find(const struct digest *key, struct buffer *out);
/* Copies the value, unless there is no room. */
void stage_cache_add(const struct digest *key, struct bytes value);

#endif
