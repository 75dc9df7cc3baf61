#ifndef NODE_SCANS_BLOB_LOAD_H
#define NODE_SCANS_BLOB_LOAD_H

#include "node/content/manifest_load.h"

/* Loads the blob of a scan report (promotion/reports/scan_report.h) at any
 * node, without blocking its loop: from the worker's cache, this disk or another member. The bytes
 * are checked against the digest. */

struct digest;
struct worker;

/* digest: that of a report whose image the caller may see. No transaction
 * may be open. The caller keeps load until the callback, which runs on the worker's loop, possibly
 * before this returns, and borrows the content. ERROR_UNAVAILABLE: no member that answers has the
 * blob. */
void scan_blob_load(struct worker *worker, struct manifest_load *load, const struct digest *digest,
                    manifest_load_cb cb);

#endif
