#ifndef NODE_SCANS_NEED_H
#define NODE_SCANS_NEED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Determines which images need a vulnerability scan, and why, from the catalog and the timestamp
 * of the scanner's database. Every image is scanned once. An image in use is scanned again for
 * each newer database, and when its package list is outdated. Any image is matched again if its
 * result awaits the upgrade (scan_awaits_upgrade()). */

struct catalog_txn;
struct scan_record;
struct scanner_record;

constexpr uint64_t SCAN_NEW_MS = 24 * 3600 * 1000;
constexpr uint64_t SCAN_PULLED_MS = (uint64_t)30 * 24 * 3600 * 1000;

/* The reasons for a scan, with the most urgent first. */
enum scan_reason {
    SCAN_REASON_PROMOTION,  /* A gate waits for the result. */
    SCAN_REASON_REQUEST,    /* A user requested the scan. */
    SCAN_REASON_NEW,        /* Never scanned, and here for less than SCAN_NEW_MS. */
    SCAN_REASON_PRODUCTION, /* Tagged in a pipeline's last stage, or leased. */
    SCAN_REASON_STAGE,      /* Tagged in an earlier stage. */
    SCAN_REASON_PULLED,     /* Pulled within SCAN_PULLED_MS. */
    SCAN_REASON_OLD,        /* Never scanned or not upgraded, and no reason above applies. */
    SCAN_REASON_FAILED,     /* Not queued. Its last scan failed, and none is due. */
    SCAN_REASON_N
};

const char *scan_reason_name(enum scan_reason reason);

/* An image that runs on one platform. All fields are borrowed. */
struct scan_image {
    struct bytes repository;
    const struct digest *digest;
    const char *platform; /* "" if unknown. */
};

struct scan_need {
    struct scan_image image;
    enum scan_reason reason;
    bool has_result;
    bool is_upgrade;           /* The scan replaces a result that awaits the upgrade. */
    uint64_t database_from_ms; /* The scan needs a database from this time or later. */
    bool needs_gaps;           /* The scan needs a worker that records gaps. */
};

/* The scanner and the point in time for which needs are determined. */
struct scan_context {
    struct catalog_txn *txn;
    uint64_t now_ms;
    const struct scanner_record *scanner;
    /* The timestamp of the newest database among its workers, or 0 if unknown. */
    uint64_t database_ms;
    bool records_gaps; /* One of its workers records gaps (promotion/reports/scan_gaps.h). */
};

/* Calls visit for the manifest if it is a runnable image. For an index, calls visit for the
 * runnable images that this registry has. Returns ERROR_TOO_LARGE if some were skipped, and why
 * then names the limit. */
enum error scan_images_each(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest,
                            void (*visit)(void *data, const struct scan_image *image), void *data,
                            struct reason *why);

/* Fills out from the scan record of the image, and returns true if the image needs a scan for
 * this reason. For SCAN_REASON_PROMOTION and SCAN_REASON_REQUEST, it always returns true. */
bool scan_need_for(const struct scan_context *context, const struct scan_image *image,
                   enum scan_reason reason, struct scan_need *out);

/* Returns the scan reason for tagged images of this repository. That is SCAN_REASON_PRODUCTION in
 * each final stage, SCAN_REASON_STAGE in other stages, and SCAN_REASON_OLD outside of stages. */
enum scan_reason scan_reason_of_tags(struct catalog_txn *txn, struct bytes repository);

/* Calls visit for the needs of a manifest's images, except for needs that come from promotions
 * and requests. The scanner must cover the repository. Returns the number of manifests that were
 * looked up. */
size_t scan_needs_each(const struct scan_context *context, struct bytes repository,
                       enum scan_reason of_tags, const struct digest *digest,
                       void (*visit)(void *data, const struct scan_need *need), void *data);

/* Returns true if the record's result has no list of gaps, as is the case for results from
 * earlier versions. */
bool scan_lacks_gaps(const struct scan_record *row);
/* Returns true if the package list must be created again, because the scanner's key, database or
 * Java index was replaced after the record's result. A newer Java index matters only for a
 * result with unidentified archives. */
bool scan_list_is_outdated(const struct scanner_record *scanner, const struct scan_record *row);

/* Returns the time of the record's last result or failure. */
uint64_t scan_tried_ms(const struct scan_record *row);

#endif
