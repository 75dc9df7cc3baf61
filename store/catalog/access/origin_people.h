#ifndef STORE_CATALOG_ACCESS_ORIGIN_PEOPLE_H
#define STORE_CATALOG_ACCESS_ORIGIN_PEOPLE_H

#include "base/bytes.h"
#include "store/catalog/origins.h"

/* These functions connect an origin with the accounts of the people behind it. */

struct catalog_txn;
struct command_context;

/* In apply: the origin to record for what the actor does now. It is borrowed from the command and
 * the transaction. */
struct image_origin origin_of_action(const struct command_context *context);
/* The user who is now linked to the starter's id, or empty. Borrowed from the transaction. */
struct bytes origin_linked_starter(struct catalog_txn *txn, const struct image_origin *origin);

#endif
