#ifndef NODE_SCANS_BLOB_SAVE_H
#define NODE_SCANS_BLOB_SAVE_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/content/replicate.h"
#include "store/catalog/scans/scan_commands.h"

#include <jansson.h>

/* Makes the blobs of a scan result (promotion/evidence/scan_blobs.h), and stores them on as many
 * members as an acknowledgement needs. Nothing is sent if another image has the same blob. */

struct scan_save;
struct worker;

/* Errors are those of replicate_cb. */
typedef void (*scan_save_cb)(struct scan_save *save, enum error error, const struct reason *why);

/* All zero: nothing is prepared. It must not be moved. */
struct scan_save {
    struct buffer summary;
    struct scan_blobs
        blobs; /* For the command; their claims are set by the time of the callback. */
    /* Private. */
    struct worker *worker;
    struct buffer findings, names;
    struct replicate findings_copies, names_copies;
    scan_save_cb cb;
};

/* Make the summary and the blobs. The arguments are borrowed for the call. Any thread, and slow for
 * a large result. ERROR_TOO_LARGE. Release the save in any case. */
enum error scan_save_prepare(struct scan_save *save, const json_t *details, struct bytes installed);
/* The callback runs on the worker's loop, never before this returns. */
void scan_save_start(struct worker *worker, struct scan_save *save, scan_save_cb cb);
void scan_save_release(struct scan_save *save);

#endif
