#ifndef PROMOTION_SCAN_NEWS_H
#define PROMOTION_SCAN_NEWS_H

#include <stdbool.h>

/* Telling people what the registry's scanners found while nobody was asking.
 *
 * A result that names a vulnerability which the one before did not, in an image that has a tag in a
 * stage, writes "vulnerability.found" into the audit trail: once for the vulnerability and the
 * stage, however many images have it (scan.record, here). An image's first result is no news, or a
 * new scanner would report all that was ever known. */

struct catalog_txn;
struct evaluation;
struct promotion;

/* True if a scan blocks the promotion, in a pipeline with one of the registry's scanners, and its
 * record does not say so yet. A commit is then refused, which writes "promotion.refused" once.
 * evaluation: from evaluate_stored(). */
bool scan_refusal_is_due(struct catalog_txn *txn, const struct promotion *promotion,
                         const struct evaluation *evaluation);

#endif
