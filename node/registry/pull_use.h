#ifndef NODE_REGISTRY_PULL_USE_H
#define NODE_REGISTRY_PULL_USE_H

/* Which requests for a manifest count as a use of the image (node/remotes/uses.h). Those that only
 * copy or examine it must not, or a nightly job would keep every image for ever. */

struct catalog_txn;
struct exchange;

/* False for this program's commands, such as export and import, and for scanners
 * (store/catalog/scans/scanners.h). */
bool pull_is_use(const struct exchange *exchange, struct catalog_txn *txn);
/* A use gets the content of a manifest: count it for the statistics, if it is the one request of a
 * pull that fetches the image itself, rather than its index or a tag of attachments. */
void pull_count(struct exchange *exchange, const char *media_type);

#endif
