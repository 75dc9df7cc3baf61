#ifndef NODE_SCANS_BLOB_SAVE_H
#define NODE_SCANS_BLOB_SAVE_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/replicate.h"
#include "store/catalog/scans/scan_blob.h"

/* Stores a report (promotion/reports/scan_report.h) on as many members as an
 * acknowledgement needs. Nothing is sent if another image has the same blob. */

struct scan_save;
struct worker;

/* Errors are those of replicate_cb. */
typedef void (*scan_save_cb)(struct scan_save *save, enum error error, const struct reason *why);

/* It must not be moved, since the blob's claim points into it. It needs no release. */
struct scan_save {
    void *data;            /* The caller's. */
    struct scan_blob blob; /* For the command; it is complete by the time of the callback. */
    /* Private. */
    struct replicate copies;
    scan_save_cb cb;
};

/* digest: the SHA-256 of the content, which has at most SCAN_REPORT_MAX bytes, and is borrowed
 * until the callback. That runs on the worker's loop, never before this returns. */
void scan_save_start(struct worker *worker, struct scan_save *save, const struct digest *digest,
                     struct bytes content, scan_save_cb cb);

#endif
