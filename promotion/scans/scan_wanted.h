#ifndef PROMOTION_SCANS_SCAN_WANTED_H
#define PROMOTION_SCANS_SCAN_WANTED_H

#include "base/bytes.h"
#include "base/digest.h"

#include <stdint.h>

/* The results of the registry's scanners that promotions wait for: those that a gate
 * "vulnerabilities" lacks, or finds too old. */

struct catalog_txn;
struct promotion;

/* All is borrowed for the call. */
struct scan_wanted {
    const char *gate; /* Its id in the stage. */
    struct bytes scanner, repository;
    const struct digest *digest; /* The digest of one platform's image, never of an index. */
    const char *platform;        /* "linux/arm64"; "": unknown. */
    uint64_t since_ms;           /* When the promotion was requested. */
    /* Only a result from a database of this time or later helps; 0: any. */
    uint64_t database_from_ms;
};

typedef void (*scan_wanted_visit)(void *data, const struct scan_wanted *wanted);

/* Visit those of a promotion, which need not be stored. One may come more than once. */
void scan_wanted_of(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                    scan_wanted_visit visit, void *data);

#endif
