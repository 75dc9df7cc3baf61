#ifndef PROMOTION_RECORD_KEPT_SCANS_H
#define PROMOTION_RECORD_KEPT_SCANS_H

#include "base/bytes.h"
#include "base/digest.h"

#include <jansson.h>
#include <stddef.h>

/* The scan evidence of a committed promotion (promotion/gates/scan_evidence.h), for its receipts:
 * {"scans": [entry, ...], "scans_omitted": n}. It lasts as long as the promotion's record, and
 * keeps the blobs of findings that it names. Entries with exceptions or refusals come first, so
 * that they are the last to be left out for their size. */

struct catalog_txn;

/* In apply, once for a promotion. The entries are borrowed; without any, nothing is stored. The
 * blobs that they name must exist. */
void kept_scans_save(struct catalog_txn *txn, struct bytes id, const json_t *entries);
/* In apply. */
void kept_scans_delete(struct catalog_txn *txn, struct bytes id);
/* The caller owns it. NULL: the promotion has none. */
json_t *kept_scans_load(struct catalog_txn *txn, struct bytes id);

/* A new object whose keys are the digests of all findings in the list of entries. Each value is one
 * entry that names them. */
json_t *kept_scans_findings(const json_t *entries);

struct kept_search {
    bool (*is_wanted)(const void *data, const struct digest *findings);
    const void *data;
    size_t max; /* The search ends with the promotion that makes the list this long. */
};
/* The receipts that keep wanted findings, oldest first, as a new list of {"promotion", "findings",
 * "repository", "digest"}. The last two name one image with these findings. *is_complete is set to
 * false if a limit ends the search, and otherwise left as it is. */
json_t *kept_scans_search(struct catalog_txn *txn, const struct kept_search *search,
                          bool *is_complete);

/* Does a report in it have these findings? */
bool kept_scans_name(const json_t *kept, const struct digest *findings);

/* One manifest of a promoted image. The root stands for all its platforms. */
struct scanned_part {
    struct bytes repository;
    const struct digest *root, *digest;
};
/* Set "scans" and "scans_omitted" in the object, with at most limit bytes of the entries about the
 * part (NULL: of all). Does nothing if kept is NULL. */
void kept_scans_show(const json_t *kept, const struct scanned_part *part, size_t limit,
                     json_t *object);

#endif
