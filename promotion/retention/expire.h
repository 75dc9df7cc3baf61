#ifndef PROMOTION_RETENTION_EXPIRE_H
#define PROMOTION_RETENTION_EXPIRE_H

#include "base/bytes.h"

/* Garbage collection of manifests, with an audit record for each that arrived by promotion. */

struct command_id;
struct content_name;

/* Delete the manifests that were due at by_ms, skipping those that must stay after all. The
 * result's body is the number deleted. */
void command_manifest_expire(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t by_ms, const struct content_name *names, size_t n);

#endif
