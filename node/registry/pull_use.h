#ifndef NODE_REGISTRY_PULL_USE_H
#define NODE_REGISTRY_PULL_USE_H

/* Which requests for a manifest count as a use of the image (node/remotes/uses.h). Those that only
 * copy or examine it must not, or a nightly job would keep every image for ever. */

struct catalog_txn;
struct digest;
struct exchange;

/* False for this program's commands, such as export and import, and for scanners
 * (store/catalog/scans/scanners.h). */
bool pull_is_use(const struct exchange *exchange, struct catalog_txn *txn);
/* A use gets the content of a manifest: count it for the statistics, if it is the request with
 * which a pull begins. So an index counts once, however many of its platforms follow. Call
 * it after the answer, which may put the request off. No transaction may be open. */
void pull_count(struct exchange *exchange, const struct digest *digest, const char *media_type);

#endif
