#ifndef NODE_API_PROMOTION_PREVIEW_H
#define NODE_API_PROMOTION_PREVIEW_H

#include <jansson.h>

/* What a requester has to know before a request, besides its plan and its gates. */

struct access_view;
struct catalog_txn;
struct pipeline;
struct promotion;

/* Adds "choices" and, if there are any, "open_sets" to the document of the dry run of a promotion,
 * which is neither a rollback nor a sync. */
void preview_add(struct catalog_txn *txn, const struct access_view *access,
                 const struct pipeline *pipeline, const struct promotion *promotion,
                 json_t *document);

#endif
