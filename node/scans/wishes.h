#ifndef NODE_SCANS_WISHES_H
#define NODE_SCANS_WISHES_H

#include "promotion/record/promotion.h"
#include "promotion/scans/scan_wanted.h"

#include <stdint.h>

/* Finds the scans that open promotions wait for, in passes of short steps. A pass visits all such
 * scans, the oldest promotion first. It reads only the promotions that have changed or that waited
 * for a scan in the last pass, unless it was asked to read all of them. */

struct catalog_txn;
struct change;

/* A step begins no further promotion after this many images. */
constexpr unsigned WISHES_STEP_IMAGES = 16;
constexpr unsigned WISHES_WORDS = 256;

/* Start with all zeros. */
struct scan_wishes {
    bool is_running; /* A pass needs another step. */
    bool is_due;     /* Something has changed since the last pass began. */
    uint64_t n_read; /* Promotions that were read so far. */
    /* Private. The promotions to read in this pass and in the next, as one bit for each hash of a
     * key. A collision costs only one more read. */
    uint64_t current[WISHES_WORDS], next[WISHES_WORDS];
    char last[PROMOTION_ID_SIZE + 1];
};

/* Call this for each change of the catalog. */
void scan_wishes_note(struct scan_wishes *wishes, const struct change *change);
/* Makes a pass due that reads all promotions. */
void scan_wishes_doubt_all(struct scan_wishes *wishes);
/* Begins a pass if none is running, and takes one step. The view must have all noted changes. */
void scan_wishes_step(struct scan_wishes *wishes, struct catalog_txn *txn, uint64_t now_ms,
                      scan_wanted_visit visit, void *data);

#endif
