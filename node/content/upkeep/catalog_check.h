#ifndef NODE_CONTENT_UPKEEP_CATALOG_CHECK_H
#define NODE_CONTENT_UPKEEP_CATALOG_CHECK_H

/* Verifies this node's catalog in the background (store/catalog/table_walk.h), so that damage is
 * found within ten minutes even if the node takes no snapshot. Damage stops the process, and the
 * next start rebuilds the catalog. There is one for each node. Call all functions on worker 0. */

struct catalog_check;
struct worker;

/* worker is borrowed until the check is closed. */
struct catalog_check *catalog_check_open(struct worker *worker);
void catalog_check_close(struct catalog_check *check, void (*closed_cb)(void *data), void *data);

/* Begins a pass as soon as the current one, if any, has ended. */
void catalog_check_request(struct catalog_check *check);
/* True from a request until the end of the pass that it has caused. */
bool catalog_check_is_awaited(const struct catalog_check *check);

#endif
