#ifndef STORE_CATALOG_SHARED_VIEW_H
#define STORE_CATALOG_SHARED_VIEW_H

/* Lets several readers on one thread see the same state, although each calls catalog_read() for
 * itself: the functions that resolve a name, check the rights on it, and look up its tag. */

struct catalog;
struct catalog_txn;

/* Until shared_view_end(), every catalog_read() on this thread sees the catalog as it is now. Calls
 * may be nested; the outermost counts. Do not wait in between, and end all reads before. */
void shared_view_begin(struct catalog *catalog);
void shared_view_end(void);

/* --- for catalog_read.c ----------------------------------------------------------------------- */

/* False: this thread shares no view of the catalog. */
bool shared_view_lend(const struct catalog *catalog, struct catalog_txn *out);
/* False: the transaction was not lent. */
bool shared_view_take_back(const struct catalog_txn *txn);

#endif
