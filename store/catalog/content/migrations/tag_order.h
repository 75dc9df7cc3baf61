#ifndef STORE_CATALOG_CONTENT_MIGRATIONS_TAG_ORDER_H
#define STORE_CATALOG_CONTENT_MIGRATIONS_TAG_ORDER_H

#include "base/bytes.h"

/* Adds the tags from before LEVEL_6 to the order by time (store/catalog/content/newest.h). */

struct catalog_txn;
struct command_context;
struct command_id;

/* The `upgrade` of the command's row. */
void tag_order_begin(const struct command_context *context, unsigned former_level);
/* Are there still tags to add to the order? Until there are none, the leader proposes tag.order. */
bool catalog_order_is_due(struct catalog_txn *txn);
void command_tag_order(struct buffer *out, const struct command_id *id, struct bytes actor);

#endif
