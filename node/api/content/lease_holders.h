#ifndef NODE_API_CONTENT_LEASE_HOLDERS_H
#define NODE_API_CONTENT_LEASE_HOLDERS_H

#include "base/error.h"

/* Holders that sync their leases (store/catalog/content/lease_holders.h). */

struct api_call;

/* The step of POST /api/v1/lease-syncs: {"holder", "started_ms"}. */
enum error lease_sync_finish(struct api_call *call);
/* The step of GET /api/v1/lease-holders. */
enum error lease_holders_list(struct api_call *call);
/* The step of DELETE /api/v1/lease-holders?holder=&account=. */
enum error lease_holder_forget(struct api_call *call);

#endif
